//! `lyncpin check-phones` at a real Asterisk.

use std::process::Command;

use super::rig::{Wanted, block_on, link, user};
use crate::support::asterisk::{lab, lab_command, numbers, shared};
use crate::support::asterisk_lab::Lab;
use crate::support::wait::until;

/// Returns whether everything needed works, and the report.
fn check(lab: &Lab, wanted: Wanted<'_>, phone: usize, arguments: &str) -> (bool, String) {
    let folder = tempfile::tempdir().unwrap();
    let settings = ["[sip]\ntrusted_peers = [\"192.0.2.10\"]\n", &link("pbx", lab, wanted), &user(phone, "")].concat();
    std::fs::write(folder.path().join("lyncpin.toml"), settings).unwrap();
    std::fs::write(folder.path().join("secret"), wanted.secret).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_lyncpin"));
    command.args(["check-phones", "lyncpin.toml", "--phone", &phone.to_string()]).args(arguments.split_whitespace());
    let output = command.current_dir(folder.path()).output().unwrap();
    let report = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap()).concat();
    (output.status.success(), report)
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_test_call_checks_each_function_of_a_phone() {
    let lab = shared();
    let phones = numbers(2);
    lab_command(lab, &format!("phones {} {}", phones.start, phones.len()));
    let (works, report) = check(lab, Wanted::default(), phones.start, &format!("--ring-from {}", phones.start + 1));
    let proven = "see calls, make calls, answer calls, end calls, hold calls, resume calls";
    assert!(works && report.lines().any(|line| line.contains("works") && line.contains(proven)), "{report}");
    let limits = ["clients cannot redirect a call from a queue", "clients cannot consult in a call from a queue"];
    assert!(limits.iter().all(|limit| report.contains(limit)) && !report.contains("billed"), "{report}");
    assert!(report.find(proven) < report.find("advice"), "the result comes first: {report}");
    let is_free = |phone: usize| lab.calls_of(&phone.to_string()).unwrap().is_empty();
    block_on(until("nothing is left of the call", || phones.clone().all(is_free)));
}

#[test]
#[ignore = "needs Asterisk and root"]
fn billed_ring_time_and_missing_channelvars_are_named() {
    let (_, report) = check(shared(), Wanted { is_freepbx: false, ..Wanted::default() }, numbers(1).start, "");
    assert!(report.contains("counts its ring time as billed time"), "{report}");
    assert!(report.contains("channelvars"), "{report}");
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_missing_permission_and_an_unknown_phone_are_named() {
    let lab = shared();
    let phone = numbers(1).start;
    let (works, report) = check(lab, Wanted { account: "without-originate", ..Wanted::default() }, phone, "");
    assert!(!works && report.contains("write = originate"), "{report}");
    let (works, report) = check(lab, Wanted::default(), phone, "--phone 5999");
    assert!(!works && report.contains("it has no phone 5999") && report.contains("chan_sip"), "{report}");
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_missing_read_right_and_an_event_filter_are_named() {
    let lab = shared();
    for (account, events) in
        [("without-call-events", "BridgeEnter, BridgeLeave, DialBegin"), ("filtered", "events Newchannel,")]
    {
        let (works, report) = check(lab, Wanted { account, ..Wanted::default() }, numbers(1).start, "");
        assert!(
            !works && report.contains(events) && report.contains("read = system,call and no eventfilter"),
            "{report}"
        );
    }
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_phone_that_is_not_registered_is_named() {
    let lab = shared();
    let (_, report) = check(lab, Wanted::default(), numbers(1).start, "");
    assert!(report.contains("missing  ring: the phone is out of service"), "{report}");
}

#[test]
#[ignore = "needs Asterisk and root"]
fn missing_modules_are_named() {
    let lab = lab(&["--numbers", "1"]);
    let modules = ["res_pjsip_notify", "res_manager_devicestate"];
    modules.iter().for_each(|module| drop(lab_command(&lab, &format!("unload {module}"))));
    let (_, report) = check(&lab, Wanted::default(), 5000, "");
    assert!(modules.iter().all(|module| report.contains(&format!("has not loaded the module {module}"))), "{report}");
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_context_that_widens_a_phones_rights_is_named() {
    let lab = shared();
    let (works, report) = check(lab, Wanted { cti: "dial_context = \"from-internal\"", ..Wanted::default() }, 4101, "");
    assert!(
        works && report.contains("phone 4101: dial_context widens its rights") && report.contains("lobby"),
        "{report}"
    );
}

#[test]
#[ignore = "needs Asterisk and root"]
fn what_a_phone_without_remote_control_changes_is_named() {
    let lab = shared();
    let phone = numbers(1).start;
    lab_command(lab, &format!("phone {phone} plain"));
    for (cti, can_answer) in [("side_effects = []", false), ("", true)] {
        let (works, report) = check(lab, Wanted { cti, ..Wanted::default() }, phone, "");
        assert!(works && report.contains("adds call records with NO ANSWER"), "{report}");
        assert_eq!(report.contains("missing  answer calls"), !can_answer, "{report}");
    }
}

#[test]
#[ignore = "needs Asterisk and root"]
fn the_test_asks_who_may_forward_until_the_site_has_decided_and_warns_of_the_local_channel() {
    let decided = "forward_outside = [\"none\"]\ndial_channel = \"local\"\nside_effects = [\"redirect\", \"transfer\"]";
    for cti in ["", decided] {
        let (_, report) = check(shared(), Wanted { cti, ..Wanted::default() }, numbers(1).start, "");
        assert_eq!(report.contains("who may forward calls to outside numbers"), cti.is_empty(), "{report}");
        assert_eq!(report.contains("To allow it, add"), cti.is_empty(), "{report}");
        assert!(report.contains("would pass such a bar"), "{report}");
    }
}
