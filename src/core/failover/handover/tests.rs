//! Tables of the handover's decisions.

use super::*;

const OFFICE: System = None;
const STEADY: Reachability = served(60_000, 0, 0);
const UNSTEADY: Reachability = served(1_000, 6_000, 0);
const LOST: Reachability = lost(60_000);

const fn served(for_ms: u64, hold_ms: u64, idle_ms: u64) -> Reachability {
    Reachability::Served { for_ms, hold_ms, idle_ms }
}

const fn lost(for_ms: u64) -> Reachability {
    Reachability::Lost { for_ms }
}

fn plant() -> System {
    Some("plant".to_owned())
}

fn report(takes_users: bool, reaches: &[Reachability]) -> Report {
    Report { takes_users, systems: [OFFICE, plant()].into_iter().zip(reaches.iter().copied()).collect() }
}

/// A node with both phone systems that has started at 0.
fn node() -> Handover {
    Handover::new([OFFICE, plant()], Timestamp(0))
}

fn set_link(node: &mut Handover, system: &System, is_up: bool, at: u64) {
    node.observe(
        system,
        is_up.then_some(Contact { received: Some(Timestamp(at)), unanswered_since: None }),
        Timestamp(at),
    );
}

/// Both phone systems are up from 0. The office's link then goes down and up at these times.
fn node_with_changes(times: &[u64]) -> Handover {
    let mut node = node();
    set_link(&mut node, &OFFICE, true, 0);
    set_link(&mut node, &plant(), true, 0);
    times.iter().enumerate().for_each(|(n, at)| set_link(&mut node, &OFFICE, n % 2 == 1, *at));
    node
}

fn answer(node: &mut Handover, at: u64, report: Option<Report>) -> Vec<System> {
    node.set_reports(Timestamp(at), report.map(|report| ("node2".to_owned(), report)).into_iter().collect())
}

#[test]
fn sessions_move_only_to_a_node_that_is_known_to_serve() {
    for (case, own, other, moves) in [
        ("lost here, served there", lost(1_000), STEADY, true),
        ("the link may reconnect at once", lost(999), STEADY, false),
        ("lost at both", LOST, LOST, false),
        ("served at both", STEADY, STEADY, false),
        ("no move back from an unsteady link that is up", UNSTEADY, STEADY, false),
        ("the other node has received nothing since the loss", lost(2_000), served(60_000, 0, 2_000), false),
        ("it has received something since", lost(2_000), served(60_000, 0, 1_999), true),
        ("its link has come up for the first time", LOST, served(0, 0, 0), true),
        ("it has flapped, and is better than none", lost(1_000), served(3_000, 60_000, 0), true),
        ("its hold-down is over", lost(1_000), served(6_000, 6_000, 0), true),
        ("it flaps, but this link stays down", lost(60_000), served(3_000, 60_000, 0), true),
        ("it has only just returned", lost(60_000), served(2_999, 60_000, 0), false),
    ] {
        assert_eq!(own.yields_to(other), moves, "{case}");
    }
}

#[test]
fn only_the_sessions_of_the_lost_phone_system_move() {
    for (case, other, successor) in [
        ("it serves both", Some(report(true, &[STEADY, STEADY])), Some("node2")),
        ("it serves only this one", Some(report(true, &[STEADY, LOST])), Some("node2")),
        ("it serves only the other one", Some(report(true, &[LOST, STEADY])), None),
        ("it has no link to this one", Some(report(true, &[])), None),
        ("it is draining, full or without a quorum", Some(report(false, &[STEADY, STEADY])), None),
        ("it does not answer", None, None),
    ] {
        let mut node = node_with_changes(&[10_000]);
        answer(&mut node, 11_000, other);
        assert_eq!((node.successor(&OFFICE), node.successor(&plant())), (successor, None), "{case}");
    }
}

#[test]
fn a_report_from_before_the_loss_moves_nothing() {
    let mut node = node_with_changes(&[10_000]);
    answer(&mut node, 11_000, Some(report(true, &[STEADY])));
    set_link(&mut node, &OFFICE, true, 12_000);
    assert_eq!(node.successor(&OFFICE), None);
    set_link(&mut node, &OFFICE, false, 90_000);
    assert_eq!(node.successor(&OFFICE), None);
}

#[test]
fn a_phone_system_is_lost_when_no_link_answers() {
    let link = |received, asked: Option<u64>| Contact { received, unanswered_since: asked.map(Timestamp) };
    let (silent, asked) = (link(Some(Timestamp(0)), Some(8_500)), link(Some(Timestamp(4_000)), Some(8_501)));
    for (case, up, reachability) in [
        ("no link is up", vec![], lost(0)),
        ("its only link is silent", vec![silent], lost(0)),
        ("the answer may still come", vec![asked], served(10_000, 0, 6_000)),
        ("one of two is silent", vec![silent, asked], served(10_000, 0, 6_000)),
        ("it answers no heartbeats at all", vec![link(None, None)], served(10_000, 0, 0)),
    ] {
        let mut node = node_with_changes(&[]);
        node.observe(&OFFICE, up, Timestamp(10_000));
        assert_eq!(node.report(true, Timestamp(10_000)).reachability(&OFFICE), Some(reachability), "{case}");
    }
}

#[test]
fn the_hold_down_doubles_with_each_loss_and_is_forgotten() {
    let hold_after =
        |times: &[u64]| match node_with_changes(times).report(true, Timestamp(u64::MAX)).reachability(&OFFICE) {
            Some(Reachability::Served { hold_ms, .. }) => hold_ms,
            other => panic!("{other:?}"),
        };
    let holds = [0, 1, 2, 3, 5, 6, 100].map(|losses| hold_after(&(1..=2 * losses).collect::<Vec<_>>()));
    assert_eq!(holds, [0, 3_000, 6_000, 12_000, 48_000, 60_000, 60_000]);
    assert_eq!(hold_after(&[1, 2, 3, 4, 120_003, 120_005]), 12_000);
    assert_eq!(hold_after(&[1, 2, 3, 4, 120_004, 120_005]), 3_000);
}

/// How often a session moves in ten minutes. `is_up`: whether the link of a node is up at a time.
fn moves(is_up: impl Fn(usize, u64) -> bool) -> usize {
    let mut nodes = [node_with_changes(&[]), node_with_changes(&[])];
    let (mut owner, mut moves) = (0, 0);
    for at in (250..600_000).step_by(250) {
        nodes.iter_mut().enumerate().for_each(|(n, node)| set_link(node, &OFFICE, is_up(n, at), at));
        let other = nodes[1 - owner].report(true, Timestamp(at));
        answer(&mut nodes[owner], at, Some(other));
        if nodes[owner].successor(&OFFICE).is_some() {
            (owner, moves) = (1 - owner, moves + 1);
        }
    }
    moves
}

#[test]
fn a_session_follows_links_that_flap_only_if_they_stay_up_for_seconds() {
    let one_flaps = |half_ms: u64| moves(|node, at| node == 1 || (at / half_ms) % 2 == 1);
    assert_eq!([500, 2_000, 20_000].map(one_flaps), [0, 1, 1]);
    let in_turn = |half_ms: u64| moves(|node, at| (at / half_ms) % 2 != node as u64);
    assert_eq!([500, 2_000, 5_000, 20_000].map(in_turn), [0, 1, 120, 30], "of 1,200, 300, 120 and 30 changes");
    let together = |half_ms: u64| moves(|_, at| (at / half_ms) % 2 == 1);
    assert_eq!([500, 2_000, 20_000].map(together), [0, 0, 0]);
}

#[test]
fn a_sign_in_goes_to_the_node_with_the_better_link() {
    let (steady, unsteady, lost): (&[u64], &[u64], &[u64]) = (&[], &[8_000, 9_000], &[9_999]);
    for (own, other, goes_to) in [
        (lost, Some(report(true, &[STEADY])), Some("node2")),
        (lost, Some(report(true, &[UNSTEADY])), Some("node2")),
        (lost, Some(report(true, &[LOST, STEADY])), None),
        (lost, Some(report(false, &[STEADY])), None),
        (lost, None, None),
        (unsteady, Some(report(true, &[STEADY])), Some("node2")),
        (unsteady, Some(report(true, &[UNSTEADY])), None),
        (steady, Some(report(true, &[STEADY])), None),
    ] {
        let mut node = node_with_changes(own);
        answer(&mut node, 10_000, other.clone());
        let both = [OFFICE, plant()].map(|system| node.node_for_sign_in(&system, Timestamp(10_000)));
        assert_eq!(both, [goes_to, None], "{own:?} {other:?}");
        assert_eq!(node.needs_reports(Timestamp(10_000)), own != steady);
    }
}

#[test]
fn a_started_node_waits_for_its_links_while_another_node_serves() {
    let (both, office) = (Some(report(true, &[STEADY, STEADY])), Some(report(true, &[STEADY, LOST])));
    for (case, links_up, at, other, waits) in [
        ("all its links are up", 2, 1, both.clone(), false),
        ("it has just started", 0, 4_999, None, true),
        ("the other node serves", 0, 999_000, both.clone(), true),
        ("the other node serves some users", 0, 999_000, office.clone(), true),
        ("the phone systems are down for both", 0, 5_000, Some(report(true, &[LOST, LOST])), false),
        ("the other node is draining", 0, 5_000, Some(report(false, &[STEADY, STEADY])), false),
        ("the other node does not answer", 0, 5_000, None, false),
        ("one log-in is slow", 1, 29_999, both.clone(), true),
        ("one phone system stays lost", 1, 30_000, both.clone(), false),
        ("one phone system is down for both", 1, 1, office, false),
        ("each node reaches one", 1, 1, Some(report(true, &[LOST, STEADY])), false),
    ] {
        let mut node = node();
        [OFFICE, plant()].iter().take(links_up).for_each(|system| set_link(&mut node, system, true, 1));
        assert_eq!(node.awaits_links(Timestamp(at)), links_up < 2, "{case}, before the first question");
        answer(&mut node, at, other);
        assert_eq!(node.awaits_links(Timestamp(at)), waits, "{case}");
    }
    let mut node = node_with_changes(&[1]);
    answer(&mut node, 2, both);
    assert!(!node.awaits_links(Timestamp(2)), "a later loss");
}

#[test]
fn links_connect_at_once_when_the_phone_system_returns_at_the_other_node() {
    let mut node = node_with_changes(&[1]);
    let reaches = [STEADY, LOST, UNSTEADY, UNSTEADY];
    let returned = reaches.map(|reachability| answer(&mut node, 2, Some(report(true, &[reachability, reachability]))));
    assert_eq!(returned, [vec![], vec![], vec![OFFICE], vec![]]);
}

#[test]
fn a_heartbeat_is_sent_until_the_phone_system_has_answered_after_the_loss() {
    let other = report(true, &[lost(500), STEADY]);
    for (own, missed) in [(served(9_000, 0, 500), Some(true)), (served(9_000, 0, 499), Some(false)), (LOST, None)] {
        let own = report(true, &[own, STEADY]);
        let expected: Vec<_> = missed.map(|needs_heartbeat| (&OFFICE, needs_heartbeat)).into_iter().collect();
        assert_eq!(own.missed_by(&other).collect::<Vec<_>>(), expected);
    }
}

#[test]
fn sessions_leave_a_link_only_for_one_that_has_answered_since() {
    for (case, own, siblings, leave_after_ms, moves) in [
        ("one of two others serves", lost(1_000), [LOST, STEADY], Some(1_000), true),
        ("the others flap or are lost", lost(1_000), [LOST, UNSTEADY], Some(1_000), false),
        ("the whole system may be slow", lost(1_000), [served(60_000, 0, 1_000); 2], Some(1_000), false),
        ("the site's time is not over", lost(29_999), [STEADY; 2], Some(30_000), false),
        ("the site's time is over", lost(30_000), [STEADY; 2], Some(30_000), true),
        ("the site wants them to stay", LOST, [STEADY; 2], None, false),
    ] {
        assert_eq!(own.yields_to_any(&siblings, leave_after_ms), moves, "{case}");
    }
}

#[test]
fn a_link_sends_a_heartbeat_if_it_is_idle_or_a_sibling_was_lost_after_its_last_message() {
    for (idle_ms, sibling, leave_after_ms, is_needed) in [
        (999, STEADY, Some(1_000), false),
        (1_000, STEADY, Some(1_000), true),
        (9_000, STEADY, None, false),
        (300, lost(200), None, true),
        (100, lost(200), Some(1_000), false),
    ] {
        assert_eq!(served(60_000, 0, idle_ms).needs_heartbeat(&[sibling], leave_after_ms), is_needed, "{idle_ms}");
    }
}
