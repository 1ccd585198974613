use lyncpin_protocol::id::SessionId;

use super::*;

/// Steps every 100 ms through phases of (quorum, duration). A phase without a quorum state is a freeze. Returns the time
/// of each change of mode.
fn changes(phases: &[(Option<bool>, u64)]) -> Vec<(u64, Mode)> {
    let (mut timer, mut now, mut changes) = (QuorumTimer::new(Timestamp(0)), 0, Vec::new());
    for (has_quorum, duration_ms) in phases {
        for at in (now..now + duration_ms).step_by(100) {
            let before = timer.mode();
            changes
                .extend(has_quorum.map(|has| (at, timer.step(has, Timestamp(at)))).filter(|(_, mode)| *mode != before));
        }
        now += duration_ms;
    }
    changes
}

#[test]
fn the_mode_follows_the_quorum() {
    use Mode::{Alone, Paired};
    let (quorum, none, frozen) = (|ms| (Some(true), ms), |ms| (Some(false), ms), |ms| (None, ms));
    let cases = [
        ("a start without a quorum", vec![none(9_000)], vec![(5_000, Alone)]),
        ("a lost quorum", vec![quorum(1_000), none(9_000)], vec![(6_000, Alone)]),
        ("short losses do not add up", vec![none(4_900), quorum(100), none(4_900), quorum(100)], vec![]),
        ("a freeze is no loss", vec![none(100), frozen(60_000), none(1_000), quorum(100)], vec![]),
        ("the quorum returns", vec![none(9_000), quorum(100)], vec![(5_000, Alone), (9_000, Paired)]),
        (
            "an unsteady quorum must last",
            vec![none(6_000), quorum(1_000), none(6_000), quorum(4_900), none(100), quorum(6_000)],
            vec![(5_000, Alone), (6_000, Paired), (12_000, Alone), (23_000, Paired)],
        ),
        (
            "it is steady again after a minute",
            vec![none(6_000), quorum(60_000), none(6_000), quorum(100)],
            vec![(5_000, Alone), (6_000, Paired), (71_000, Alone), (72_000, Paired)],
        ),
    ];
    for (name, phases, expected) in cases {
        assert_eq!(changes(&phases), expected, "{name}");
    }
}

#[test]
fn only_the_check_for_the_last_resort_passes() {
    for (method, uri, to_tag, is_ordinary) in [
        ("OPTIONS", "sip:health@rccgw.contoso.com", "", true),
        ("OPTIONS", "sip:192.0.2.31:5065;transport=tls", "", true),
        ("OPTIONS", "sip:last-resort.contoso.com", "", true),
        ("OPTIONS", "sip:last-resort@192.0.2.31:5065;transport=tls", "", false),
        ("OPTIONS", "sips:last-resort@rccgw.contoso.com", "", false),
        ("OPTIONS", "sip:rccgw.contoso.com", ";tag=1", false),
        ("INVITE", "sip:health@rccgw.contoso.com", "", false),
    ] {
        let mut request = Message::request(method, uri.to_owned());
        request.headers.push("To", format!("<sip:rccgw.contoso.com>{to_tag}"));
        assert_eq!(is_ordinary_health_check(&request), is_ordinary, "{method} {uri}{to_tag}");
    }
}

#[test]
fn each_record_is_treated_as_its_kind() {
    // Copied, taken, written, merged.
    for (key, expected) in [
        ("session/0a", [false, false, true, true]),
        ("trunk/0a", [true, false, true, true]),
        ("site/accounts/all", [true, true, true, true]),
        ("site/phones/alice@contoso.com", [true, true, true, true]),
        ("site/users/file/7", [true, true, true, false]),
        ("site/users/entered/7", [true, false, false, false]),
        ("site/presence/node", [true, false, false, false]),
        ("site/of-a-later-version", [true, false, false, false]),
    ] {
        let kind = RecordKind::of(key);
        assert_eq!([kind.is_copied(), kind.may_be_taken(), kind.may_be_written(), kind.is_merged()], expected, "{key}");
    }
}

#[test]
fn of_two_rivals_the_later_sign_in_stays() {
    let session = |id: &str, started_at, user: &str, computer: &str| Contender {
        id: SessionId::new(id),
        began: Timestamp(started_at),
        claims: vec![("station/5101".into(), user.into()), (format!("endpoint/{user}/{computer}"), id.into())],
    };
    let local = [session("local", 20, "alice", "desk")];
    let cases = [
        ("the client has signed in again", vec![session("old", 10, "alice", "desk")], vec!["old"]),
        ("and once more at the pair", vec![session("new", 30, "alice", "desk")], vec!["local"]),
        ("both", vec![session("old", 10, "alice", "desk"), session("new", 30, "alice", "desk")], vec!["local", "old"]),
        ("another computer of the user", vec![session("old", 10, "alice", "laptop")], vec![]),
        ("the former user of the desk", vec![session("old", 10, "bob", "desk")], vec!["old"]),
        ("the next user of the desk", vec![session("new", 30, "bob", "desk")], vec!["local"]),
        ("a tie", vec![session("other", 20, "alice", "desk")], vec!["local"]),
    ];
    for (name, replicated, expected) in cases {
        let expected: std::collections::BTreeSet<_> = expected.into_iter().map(SessionId::new).collect();
        assert_eq!(superseded(&local, &replicated), expected, "{name}");
        assert_eq!(superseded(&replicated, &local), expected, "{name}, seen from the other node");
    }
    let former = [SessionId::new("old")].into();
    let by_a_clock_ahead = in_order_of_log(&[session("old", 120_000, "alice", "desk")], &former);
    assert_eq!(superseded(&local, &by_a_clock_ahead), former);
}
