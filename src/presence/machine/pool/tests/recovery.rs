//! Pauses, reports and the one subscription of an endpoint after a request has failed.

use super::publish::conflict;
use super::rig::{ALICE, Rig, categories, device, shown};
use crate::machine::pool::Pool;

const NOTHING: [&str; 0] = [];

fn failure(rig: &Rig) -> Option<&str> {
    rig.pool.people[ALICE].lasting_failure().map(|(_, reason)| reason)
}

fn method(rig: &Rig) -> Option<&str> {
    rig.open.front()?.method()
}

fn is_in_dialog(rig: &Rig) -> bool {
    rig.open[0].headers.to().is_ok_and(|to| to.tag().is_some())
}

fn publishing() -> Rig {
    let mut rig = Rig::signed_in(&[device(3_500)]);
    rig.publish(6_500, "");
    rig
}

#[test]
fn endless_conflicts_have_pauses_and_a_report() {
    let mut rig = publishing();
    for version in 1..=6 {
        assert_eq!(failure(&rig), None);
        if method(&rig) == Some("SUBSCRIBE") {
            rig.table(&[device(3_500)]);
        }
        conflict(&mut rig, &[(1, version)]);
    }
    for wait_ms in [1_000, 2_000, 4_000, 4_000] {
        assert!(failure(&rig).is_some_and(|why| why.contains("409")));
        assert_eq!(rig.publish(6_500, "newer"), NOTHING);
        assert_eq!(rig.until_next(), (wait_ms, vec!["SUBSCRIBE alice".to_owned()]));
        rig.table(&[device(3_500)]);
        assert_eq!(conflict(&mut rig, &[(1, 9)]), NOTHING);
    }
    rig.until_next();
    rig.table(&[device(3_500)]);
    assert_eq!(rig.answer(200), ["published alice 6500 newer"]);
    assert_eq!(failure(&rig), None);
}

#[test]
fn a_failed_publication_is_repeated_with_the_same_subscription() {
    for status in [480, 481, 488, 503, 504] {
        let mut rig = publishing();
        for (wait_ms, is_reported) in [(1_000, false), (2_000, false), (4_000, true), (4_000, true)] {
            assert_eq!(rig.answer(status), NOTHING);
            assert_eq!(failure(&rig).is_some(), is_reported, "{status}");
            assert_eq!(rig.until_next(), (wait_ms, vec!["REGISTER alice".to_owned()]), "{status}");
            assert_eq!(rig.answer(200), ["SUBSCRIBE alice"]);
            assert!(is_in_dialog(&rig), "{status}");
            rig.table(&[device(3_500)]);
        }
        assert_eq!(rig.answer(200), ["published alice 6500"]);
    }
}

fn refreshing() -> Rig {
    let mut rig = publishing();
    rig.answer(488);
    rig.until_next();
    rig.answer(200);
    rig
}

#[test]
fn a_subscription_that_the_pool_does_not_have_is_opened_at_once() {
    let mut rig = refreshing();
    assert_eq!(rig.answer(481), ["SUBSCRIBE alice"]);
    assert!(!is_in_dialog(&rig));
    assert_eq!(rig.answer(481), NOTHING, "a new one that fails has a pause");
}

#[test]
fn a_subscription_whose_route_fails_is_ended_before_the_next_one() {
    let mut rig = refreshing();
    assert_eq!(rig.answer(504), ["SUBSCRIBE alice"]);
    assert_eq!((is_in_dialog(&rig), rig.open[0].headers.get("Expires")), (true, Some("0")));
    assert_eq!(rig.answer(504), NOTHING);
    rig.until_next();
    rig.answer(200);
    assert!(!is_in_dialog(&rig));
}

#[test]
fn a_change_that_crosses_a_refresh_is_not_taken_for_the_whole_table() {
    let mut rig = refreshing();
    assert_eq!(rig.notify("BENOTIFY", &categories(&[shown(12_500, "")])), NOTHING);
}

#[test]
fn a_slow_server_gets_more_time_until_it_has_been_fast_for_a_while() {
    let mut rig = Rig::connected();
    rig.follow(ALICE);
    for patience_ms in [3_000, 6_000, 12_000] {
        let (waited_ms, output) = rig.until_next();
        assert_eq!((waited_ms, output[0].as_str()), (patience_ms, "disconnect"));
        rig.until_next();
        rig.connect();
    }
    assert_eq!(rig.pass(20_000), NOTHING);
    rig.answer(200);
    rig.table(&[]);
    rig.pass(450_000);
    rig.answer(200);
    rig.pass(450_000);
    assert_eq!(method(&rig), Some("REGISTER"));
    assert_eq!(rig.until_next().0, 3_000);
}

#[test]
fn a_retry_ends_each_pause() {
    for (status, next) in [(401, "connect 1"), (404, "REGISTER alice")] {
        let mut rig = Rig::connected();
        rig.follow(ALICE);
        rig.answer(status);
        let ((), effects) = rig.pool.stepping(rig.now, Pool::retry);
        let output: Vec<_> = effects.iter().filter_map(super::rig::line).chain(rig.pass(0)).collect();
        assert_eq!(output, [next]);
    }
}
