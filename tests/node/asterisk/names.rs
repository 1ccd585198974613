//! People and places that only Asterisk has, in the company directory.

use super::gateway::Gateway;
use super::rig::{Wanted, block_on, link, user};
use crate::support::asterisk::{lab_command, numbers, shared, until_so};

#[test]
fn phones_without_a_user_are_found_by_the_caller_id_in_asterisk() {
    let Some(lab) = shared() else { return };
    block_on(async {
        let phones = numbers(2);
        lab_command(lab, &format!("phones {} {}", phones.start, phones.len()));
        // Only the first phone has a user.
        let tables = link("pbx", lab, Wanted { cti: "heartbeat_s = 1", ..Wanted::default() }) + &user(phones.start, "");
        let gateway = Gateway::start(&tables, "lab");
        for phone in phones {
            let name = format!("Phone {phone}");
            let found = || gateway.ask(&format!("/api/v1/directory?search=phone+{phone}"))["entries"].clone();
            let is_found = || found().as_array().is_some_and(|all| all.len() == 1 && all[0]["name"] == *name);
            until_so(|| format!("{name} is in the directory: {}", found()), is_found).await;
        }
    });
}
