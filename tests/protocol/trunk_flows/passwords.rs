//! Digest authentication beyond its transcripts: the keys, the record, and challenges of any form.

use proptest::prelude::*;

use super::rig::{CONFIG, Rig};
use super::run;

/// The gateway after pbx1 has answered its INVITE with this challenge.
fn challenged(challenge: &str) -> Rig {
    let mut rig = Rig::new("");
    let response = format!("pbx1 401 WWW-Authenticate: {challenge}");
    ["pbx1 password gw hunter2", "lync calls 5202 || offer", &response].iter().for_each(|input| run(&mut rig, input));
    rig
}

#[test]
fn a_record_has_no_password() {
    let rig = challenged("Digest realm=\"pbx\", nonce=\"n\"");
    let stored = format!("{} {:?}", serde_json::to_string(&rig.calls).expect("JSON"), rig.peers);
    assert!(stored.contains("Authorization") && !stored.contains("hunter2"), "{stored}");
}

#[test]
fn an_account_has_a_user_and_one_password() {
    for (keys, expected) in [
        ("user = \"gw\"\npassword_file = \"secret\"", &[][..]),
        ("user = \"gw\"\npassword_env = \"SECRET\"", &[]),
        ("user = \"gw\"", &["peer_account"]),
        ("password_env = \"SECRET\"", &["peer_account"]),
        ("user = \"gw\"\npassword_file = \"secret\"\npassword_env = \"SECRET\"", &["two_passwords"]),
        ("user = 'g\"w'\npassword_file = \"secret\"", &["form"]),
        ("password = \"hunter2\"", &["secret_in_file"]),
    ] {
        let diagnostics = lyncpin_config::examine(&format!("{CONFIG}{keys}\n")).diagnostics;
        let of_peer = diagnostics.iter().filter(|diagnostic| diagnostic.key.starts_with("trunk.peers[2]"));
        assert_eq!(of_peer.map(|diagnostic| diagnostic.rule).collect::<Vec<_>>(), expected, "{keys}");
    }
}

proptest! {
    #[test]
    fn any_challenge_is_answered_or_the_next_peer_gets_the_call(
        challenge in "(Digest|digest|Basic|ä)( ?,? ?(realm|nonce|opaque|qop|algorithm|stale|nc|) ?=?(\"[a-cä,= ]{0,3}\"|auth|MD5|255|[\"\\\\=ä]{0,2})){0,6}",
        is_complete in any::<bool>(),
    ) {
        let rig = challenged(&format!("{challenge}{}", if is_complete { ", realm=\"r\", nonce=\"n\"" } else { "" }));
        let invites = rig.transcript.lines().filter(|line| line.contains(": INVITE sip:")).count();
        prop_assert_eq!(invites, 2, "{}", rig.transcript);
    }
}
