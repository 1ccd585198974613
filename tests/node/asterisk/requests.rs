//! The gateway sends Asterisk only the actions, functions and applications that its guide lists. Each of them was
//! checked in Asterisk's source. Most tests end with this check of their real traffic.

use std::process::Command;

use serde_json::json;

use super::rig::{Wanted, link, user, with};
use crate::support::asterisk::{lab, lab_command};
use crate::support::asterisk_lab::Lab;

pub fn assert_only_listed_requests(lab: &Lab) {
    let guide = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/reference/asterisk.md")).unwrap();
    let (_, section) = guide.split_once("## What Lyncpin asks of Asterisk").unwrap();
    let section = section.lines().take_while(|line| !line.starts_with('#'));
    let rows: Vec<&str> = section.filter(|line| line.starts_with('|')).collect();
    let relayed = lab_command(lab, "relayed");
    for (kind, beginning) in [("names", "|"), ("without_channel", "| functions without a channel")] {
        for name in relayed[kind].as_array().unwrap() {
            let quoted = format!("`{}`", name.as_str().unwrap());
            let is_listed = rows.iter().any(|row| row.starts_with(beginning) && row.contains(&quoted));
            assert!(is_listed, "the manual does not list {quoted} ({kind}). First read its source in Asterisk");
        }
    }
    assert_no_password_was_sent(lab);
}

fn assert_no_password_was_sent(lab: &Lab) {
    for login in lab_command(lab, "logins").as_array().unwrap() {
        let has_password = login.as_object().unwrap().values().any(|value| value == "lab");
        assert!(login["AuthType"] == "MD5" && !has_password, "{login}");
    }
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_link_logs_in_without_sending_its_password() {
    with("", async |site, [_]| {
        assert_ne!(lab_command(site.lab, "logins"), json!([]));
        assert_no_password_was_sent(site.lab);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn check_phones_sends_only_listed_requests_and_names_a_module_that_declined_to_load() {
    let lab = lab(&[]);
    lab_command(&lab, "stop");
    std::fs::remove_file(lab.folders[0].join("etc/pjsip_notify.conf")).unwrap();
    lab_command(&lab, "start");
    lab_command(&lab, "phone 5001");
    let folder = tempfile::tempdir().unwrap();
    let link = link("pbx", &lab, Wanted { is_relayed: true, ..Wanted::default() });
    let settings = ["[sip]\ntrusted_peers = [\"192.0.2.10\"]\n", &link, &user(5001, "")].concat();
    std::fs::write(folder.path().join("lyncpin.toml"), settings).unwrap();
    std::fs::write(folder.path().join("secret"), "lab").unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_lyncpin"));
    command.args(["check-phones", "lyncpin.toml", "--phone", "5001"]).current_dir(folder.path());
    let report = String::from_utf8(command.output().unwrap().stdout).unwrap();
    assert!(report.contains("pjsip_notify.conf"), "{report}");
    assert!(lab_command(&lab, "relayed")["names"].as_array().unwrap().contains(&"Originate".into()));
    assert_only_listed_requests(&lab);
}
