//! The way of an administrator who has an Active Directory and an Asterisk: settings, a check, a start, and people control
//! their phones. No user is entered by hand. `--nocapture` shows how long each step took.

use std::path::Path;
use std::process::Command;
use std::time::Instant;

use lyncpin_lab::accounts::line_of;

use super::rig::{Person, Wanted, block_on, done, link, start_gateway, talk};
use crate::active_directory::administrator::Administrator;
use crate::active_directory::lab;
use crate::support::asterisk::{lab_command, numbers, shared};
use crate::support::wait::{WAIT, until};

/// The output of `lyncpin check-directory`.
fn check_directory(settings: &str) -> String {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("lyncpin.toml"), settings).unwrap();
    let mut command = Command::new(Path::new(env!("CARGO_BIN_EXE_lyncpin")));
    let output = command.args(["check-directory", "--numbers", "--all"]).current_dir(folder.path()).output().unwrap();
    let report = String::from_utf8(output.stdout).unwrap();
    assert!(output.status.success(), "{report}{}", String::from_utf8_lossy(&output.stderr));
    report
}

/// The node may still read the domain when it already listens.
async fn sign_in(person: &Person<'_>) {
    let signs_in = async || person.sign_in().await;
    WAIT.every_ms(50).at_most_s(60).until_async(format!("{} signs in", person.name()), signs_in).await;
}

#[test]
#[ignore = "needs Asterisk, Samba and root"]
fn with_an_active_directory_and_an_asterisk_people_control_their_phones_without_being_entered() {
    let asterisk = shared();
    let domain = lab::Lab::start();
    block_on(async {
        let phones = numbers(2);
        lab_command(asterisk, &format!("phones {} {}", phones.start, phones.len()));
        let mut administrator = Administrator::of(&domain).await;
        for (user, phone) in (1..).zip(phones.clone()) {
            let address = format!("sip:user{phone}@contoso.com");
            administrator.set(user, "msRTCSIP-PrimaryUserAddress", &address).await;
            administrator.set(user, "msRTCSIP-Line", &line_of(phone)).await;
        }

        let began = Instant::now();
        let step = |description: &str| println!("{:>6.1} s  {description}", began.elapsed().as_secs_f64());
        let settings = link("pbx", asterisk, Wanted::default()) + &domain.settings("");
        let report = check_directory(&settings);
        assert!(phones.clone().all(|phone| report.contains(&line_of(phone))), "{report}");
        step("check-directory shows the users");
        let gateway = start_gateway(&settings, "lab");
        let front_end = gateway.front_end().await;
        until("the link is up", || gateway.is_up()).await;
        step("the node is connected to Asterisk");
        let [ann, bob] = [phones.start, phones.start + 1].map(|phone| Person::new(asterisk, phone, &front_end));
        sign_in(&ann).await;
        sign_in(&bob).await;
        step("two users are signed in");
        let (call, _) = talk(&ann, &bob).await;
        ann.phone_has(&["up"]).await;
        step("they talk, by clicks in Lync");
        done(ann.hang_up(&call).await);
        bob.phone_has(&[]).await;
    });
}
