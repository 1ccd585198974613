//! A link whose password is refused rests, so that its account is not locked.

use lyncpin::gateway::{Gateway, Options, block_on};
use lyncpin_http::{Backend, NodeCommand};
use lyncpin_lab::pbx::{PbxLab, PbxOptions};

use super::rig::Files;
use crate::support::gateway::links_are_up;
use crate::support::users::FRONT_ENDS;
use crate::support::wait::{accept_if, until, until_async};

/// Waits until each link has made this many attempts. Returns the time until the next one, and the trouble.
async fn after_attempts(gateway: &Gateway, attempts: u64) -> Vec<(u64, String)> {
    let have_tried = async || {
        let links = gateway.backend().links().await;
        accept_if(links, |links| links.iter().all(|link| link.generation >= attempts && link.next_try_in_ms.is_some()))
    };
    let links = until_async("the links try", have_tried).await;
    assert!(links.iter().all(|link| link.generation == attempts), "{links:?}");
    links.into_iter().filter_map(|link| link.next_try_in_ms.zip(link.last_error)).collect()
}

/// Two links have one account, and its password is wrong.
fn rests_until_the_administrator_acts(scheme: &str, keys: &str) {
    block_on(async {
        let mut options = PbxOptions::default();
        options.icws = options.links.clone();
        options.credentials = Some(("lyncpin".into(), "secret".into()));
        let pbx = PbxLab::start(options).await.unwrap();
        let address = if scheme == "icws" { pbx.icws_addresses()[0] } else { pbx.addresses()[0] };
        let files = Files::new();
        std::fs::write(files.path("password"), "wrong\n").unwrap();
        std::fs::write(files.path("accounts.csv"), "device,user,password\n").unwrap();
        let mut text = format!("[sip]\nlisten = [\"tcp://127.0.0.1:0\"]\n{FRONT_ENDS}");
        for host in ["127.0.0.1", "localhost"] {
            text += &format!(
                "[[cti]]\nname = \"{}\"\naddress = \"{scheme}://lyncpin@{host}:{}\"\n\
                 password_file = \"FOLDER/password\"\n{keys}\n",
                host.replace('.', "-"),
                address.port()
            );
        }
        let gateway = files.start_gateway(&text, Options::default()).await;

        for (next_try_in_ms, trouble) in after_attempts(&gateway, 1).await {
            assert!(next_try_in_ms > 30 * 60_000, "{next_try_in_ms} ms");
            assert!(trouble.starts_with("login refused") && trouble.contains("rests until 2"), "{trouble}");
        }
        // The account was corrected at the phone system, or so the administrator believes.
        gateway.backend().execute(NodeCommand::Reload).await.unwrap();
        after_attempts(&gateway, 2).await;
        std::fs::write(files.path("password"), "secret\n").unwrap();
        until("the new password is used", || links_are_up(&gateway)).await;
        gateway.stop().await;
        pbx.stop().await;
    });
}

#[test]
fn an_aes_gets_a_wrong_password_once() {
    rests_until_the_administrator_acts("dmcc", "switch_name = \"CM1\"");
}

#[test]
fn a_contact_centre_gets_a_wrong_password_once() {
    rests_until_the_administrator_acts("icws", "accounts_file = \"FOLDER/accounts.csv\"");
}
