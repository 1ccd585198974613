//! The cases that the random calls of `model` do not have.

mod model;
mod site;

use lyncpin_protocol::csta::{
    CallInSnapshot, ConnectionId, DeviceRef, EventBody, LocalState, Outcome, RedirectionRef, Service,
};

use self::site::*;
use crate::call_records::call_journal::Stage;
use crate::link::InvokeId;

const CUSTOMER: &str = "+4930555012";

fn send_request(site: &mut Site, node: u64, service: Service, outcome: Outcome) {
    site.at_tracker(node, "5101", |tracker, numbers, now| {
        tracker.sent(InvokeId(1), &service);
        tracker.answered(InvokeId(1), Some(&outcome), numbers, now);
    });
}

fn snapshot(site: &mut Site, node: u64, state: LocalState) {
    let calls = vec![CallInSnapshot { connection: ConnectionId::new("1", "5101"), states: vec![state] }];
    send_request(
        site,
        node,
        Service::SnapshotDevice { device: "5101".into() },
        Outcome::SnapshotDevice { calls, service_xref: None },
    );
}

fn ring(site: &mut Site, node: u64) {
    site.event(node, "5101", rings("1", "5101", CUSTOMER, "5101"));
}

fn hang_up(site: &mut Site, node: u64) {
    site.event(node, "5101", leaves("1", "5101", "callCancelled"));
}

/// Asserts the only record and the number of call-backs, after all timers.
fn assert_result(mut site: Site, result: &str, call_backs: usize) {
    site.wait(20_000);
    assert_eq!((site.records(), site.call_backs.len()), (vec![format!("5101 tel:{CUSTOMER} {result}")], call_backs));
}

#[test]
fn a_snapshot_continues_the_call_of_a_failed_node() {
    let mut site = Site::new();
    ring(&mut site, 0);
    site.kill(0);
    snapshot(&mut site, 1, LocalState::Connected);
    site.wait(60_000);
    assert!(site.records().is_empty());
    hang_up(&mut site, 1);
    assert_result(site, "Answered", 0);
}

#[test]
fn an_end_that_no_link_has_seen_is_unknown() {
    for is_node_lost in [false, true] {
        let mut site = Site::new();
        ring(&mut site, 0);
        if is_node_lost {
            site.kill(0);
        } else {
            snapshot(&mut site, 0, LocalState::Null);
        }
        assert_result(site, "Unknown", 1);
    }
}

#[test]
fn the_link_that_has_seen_the_end_decides() {
    let mut site = Site::new();
    ring(&mut site, 0);
    ring(&mut site, 1);
    snapshot(&mut site, 0, LocalState::Null);
    hang_up(&mut site, 1);
    assert_result(site, "Missed", 1);
}

#[test]
fn the_covering_phone_decides_but_no_other_member_of_a_group() {
    for (called, result) in [("5101", "Missed"), ("2000", "Unknown")] {
        let mut site = Site::new();
        for phone in ["5101", "5102"] {
            site.event(0, phone, rings("1", phone, CUSTOMER, called));
            site.wait(300);
        }
        snapshot(&mut site, 0, LocalState::Null);
        site.event(0, "5102", leaves("1", "5102", "callCancelled"));
        site.wait(20_000);
        assert_eq!(site.records(), ["5101", "5102"].map(|phone| format!("{phone} tel:{CUSTOMER} {result}")));
    }
}

#[test]
fn a_very_slow_link_repeats_no_call() {
    let mut site = Site::new();
    for node in [0, 1] {
        ring(&mut site, node);
        hang_up(&mut site, node);
        site.wait(30_000);
    }
    assert_result(site, "Missed", 1);
}

#[test]
fn a_caller_who_redials_under_the_same_id_makes_a_second_call() {
    let mut site = Site::new();
    for node in [0, 0, 1, 1] {
        ring(&mut site, node);
        hang_up(&mut site, node);
    }
    site.wait(6_000);
    assert_eq!((site.records().len(), site.calls_at(Stage::Completed).len()), (2, 2));
}

#[test]
fn a_call_is_declined_although_the_standby_reports_it_first() {
    let mut site = Site::new();
    ring(&mut site, 0);
    ring(&mut site, 1);
    let decline = Service::ClearConnection { connection: ConnectionId::new("1", "5101"), reason: None };
    send_request(&mut site, 0, decline, Outcome::ClearConnection);
    hang_up(&mut site, 1);
    hang_up(&mut site, 0);
    assert_result(site, "Declined", 1);
}

#[test]
fn an_answer_in_lync_applies_to_its_key_in_either_order_and_after_any_time() {
    let mut site = Site::new();
    ring(&mut site, 0);
    site.answer_in_lync();
    site.wait(15_000);
    hang_up(&mut site, 0);
    assert_result(site, "AnsweredElsewhere", 0);

    // An ended entry is final, but its call-back is settled.
    for (delay_ms, result) in [(0, "AnsweredElsewhere"), (15_000, "Unknown")] {
        let mut site = Site::new();
        ring(&mut site, 0);
        site.event(0, "5101", leaves("1", "5101", ""));
        site.wait(delay_ms);
        site.answer_in_lync();
        assert_result(site, result, 0);
    }
}

#[test]
fn an_answer_in_lync_is_ignored_if_a_second_call_from_that_number_was_written_first() {
    for has_first_stopped in [false, true] {
        for (caller, result, call_backs) in [(CUSTOMER, "Unknown", 2), ("+4930555099", "AnsweredElsewhere", 1)] {
            let mut site = Site::new();
            ring(&mut site, 0);
            if has_first_stopped {
                site.event(0, "5101", leaves("1", "5101", ""));
            }
            site.event(0, "5101", rings("2", "5101", caller, "5101"));
            site.answer_in_lync();
            for id in ["1", "2"] {
                site.event(0, "5101", leaves(id, "5101", ""));
            }
            site.wait(20_000);
            let records = vec![format!("5101 tel:{CUSTOMER} {result}"), format!("5101 tel:{caller} Unknown")];
            assert_eq!((site.records(), site.call_backs.len()), (records, call_backs));
        }
    }
}

#[test]
fn a_call_is_missed_only_if_the_caller_is_seen_to_give_up() {
    const MOBILE: &str = "+491725550100";
    let mut released = leaves("1", "5101", "");
    if let EventBody::ConnectionCleared { releasing, .. } = &mut released {
        *releasing = DeviceRef::device(CUSTOMER);
    }
    let cases = [
        (vec![leaves("1", CUSTOMER, "")], "Missed"),
        (vec![released], "Missed"),
        (vec![], "Unknown"),
        (vec![leaves("1", MOBILE, "")], "Unknown"),
        (vec![leaves("1", CUSTOMER, ""), leaves("1", "5101", "callForwardNoAnswer")], "Unknown"),
        (vec![answers("1", MOBILE, CUSTOMER, "5101"), leaves("1", CUSTOMER, "")], "Unknown"),
    ];
    for (events, result) in cases {
        let mut site = Site::new();
        ring(&mut site, 0);
        for event in events {
            site.event(0, "5101", event);
        }
        site.event(0, "5101", leaves("1", "5101", "normalClearing"));
        site.wait(6_000);
        assert_eq!(format!("{:?}", site.calls_at(Stage::Completed)[0].result()), result);
        assert_result(site, result, 1);
    }
}

#[test]
fn the_monitor_of_a_calling_colleague_shows_that_the_call_was_missed() {
    let mut site = Site::new();
    site.event(1, "5102", dials("1", "5102", "5101"));
    site.event(0, "5101", rings("1", "5101", "5102", "5101"));
    site.event(0, "5101", leaves("1", "5101", ""));
    site.event(1, "5102", leaves("1", "5102", ""));
    site.wait(6_000);
    assert_eq!(site.records()[0], format!("5101 {} Missed", line("5102")));
}

#[test]
fn a_blind_transfer_without_its_event_is_one_call_in_either_order() {
    for turn in [0, 1] {
        let mut site = Site::new();
        site.event(0, "5101", rings("1", "5101", CUSTOMER, "2000"));
        site.event(0, "5102", answers("1", "5102", CUSTOMER, "2000"));
        hang_up(&mut site, 0);
        site.wait(100);
        let mut steps = [("5102", leaves("1", "5102", "")), ("5101", rings("1", "5101", CUSTOMER, "5101"))];
        steps.rotate_left(turn);
        for (phone, event) in steps {
            site.event(0, phone, event);
        }
        site.wait(2_000);
        hang_up(&mut site, 0);
        site.wait(6_000);
        assert_eq!((site.call_backs.len(), site.calls_at(Stage::Completed).len()), (1, 1));
    }
}

#[test]
fn a_late_link_repeats_no_call_whose_beginning_the_other_one_has_missed() {
    let mut site = Site::new();
    site.event(0, "5101", answers("1", "5101", CUSTOMER, "5101"));
    hang_up(&mut site, 0);
    site.wait(2_000);
    site.event(1, "5101", rings("1", "5101", "5102", "5101"));
    hang_up(&mut site, 1);
    assert_result(site, "Answered", 0);
}

#[test]
fn a_pickup_that_a_slow_link_reports_joins_the_ended_call() {
    let mut site = Site::new();
    ring(&mut site, 0);
    hang_up(&mut site, 0);
    site.wait(1_500);
    site.event(1, "5102", dials("2", "5102", "7100"));
    site.event(1, "5102", joins(&["2"], "1", "7100", "5102", &["5102", CUSTOMER]));
    assert_eq!(site.call_backs.len(), 1);
    site.event(1, "5102", answers("1", CUSTOMER, CUSTOMER, "5101"));
    assert!(site.call_backs.is_empty());
}

/// Sends these events a second apart. Returns the caller of each whole call, and the number of each call-back.
fn play(steps: Vec<(&str, EventBody)>) -> (Vec<String>, Vec<String>) {
    let mut site = Site::new();
    for (phone, event) in steps {
        site.event(0, phone, event);
        site.wait(1_000);
    }
    site.wait(6_000);
    let mut completed = site.calls_at(Stage::Completed);
    completed.retain(|call| call.whole.as_ref().unwrap().joined.is_empty());
    let callers = completed.iter().map(|call| call.number.clone()).collect();
    (callers, site.call_backs.values().map(|(number, _)| number.clone()).collect())
}

#[test]
fn an_unanswered_consultation_makes_no_call_back() {
    let steps = vec![
        ("5101", answers("1", "5101", CUSTOMER, "5101")),
        ("5101", dials("2", "5101", "5102")),
        ("5102", rings("2", "5102", "5101", "5102")),
        ("5101", leaves("2", "5101", "")),
        ("5102", leaves("2", "5102", "callCancelled")),
    ];
    assert_eq!(play(steps), (vec![line("5101")], Vec::new()));
}

#[test]
fn only_a_caller_who_gives_up_on_hold_is_owed_a_call_back() {
    let (connection, device, cause) = (ConnectionId::new("1", "5101"), DeviceRef::device("5101"), String::new());
    let held =
        EventBody::Held { connection: connection.clone(), holding: device.clone(), local: None, cause: cause.clone() };
    let retrieved = EventBody::Retrieved { connection, retrieving: device, local: None, cause };
    let gives_up = leaves("1", CUSTOMER, "");
    for (events, call_backs) in [
        (vec![held.clone(), gives_up.clone()], 1),
        (vec![held.clone(), leaves("1", "5101", "callCancelled")], 1),
        (vec![held.clone(), retrieved, gives_up.clone()], 0),
        (vec![held.clone(), leaves("1", CUSTOMER, "transfer")], 0),
        // Another phone of the line may have taken the call.
        (vec![held], 0),
        (vec![gives_up], 0),
    ] {
        let mut site = Site::new();
        for event in [answers("1", "5101", CUSTOMER, "5101")].into_iter().chain(events).chain([leaves("1", "5101", "")])
        {
            for node in [0, 1] {
                site.event(node, "5101", event.clone());
            }
            site.wait(1_000);
        }
        site.wait(120_000);
        assert_result(site, "Answered", call_backs);
    }
}

#[test]
fn a_pickup_without_dialling_is_recorded() {
    let mut site = Site::new();
    let (connection, device) = (ConnectionId::new("2", "5101"), DeviceRef::device("5101"));
    site.event(0, "5101", EventBody::ServiceInitiated { connection, device, local: None, cause: String::new() });
    site.event(0, "5101", joins(&["2"], "1", "5102", "5101", &["5101", CUSTOMER]));
    site.event(0, "5101", answers("1", CUSTOMER, CUSTOMER, "5102"));
    hang_up(&mut site, 0);
    assert!(!site.calls_at(Stage::Ended)[0].is_outgoing);
    assert_result(site, "Answered", 0);
}

#[test]
fn a_call_that_finds_the_phone_busy_is_missed_without_ringing() {
    let mut site = Site::new();
    let failed = EventBody::Failed {
        connection: ConnectionId::new("1", "5101"),
        failing: DeviceRef::device("5101"),
        calling: DeviceRef::device(CUSTOMER),
        called: DeviceRef::device("5101"),
        last_redirection: RedirectionRef::NotRequired,
        local: Some(LocalState::Fail),
        cause: "busy".to_owned(),
    };
    for node in [0, 1] {
        site.event(node, "5101", failed.clone());
    }
    assert!(site.calls_at(Stage::Ringing).is_empty());
    assert_result(site, "Missed", 1);
}

#[test]
fn a_transfer_that_returns_to_the_first_phone_is_one_call() {
    let steps = vec![
        ("5101", answers("1", "5101", CUSTOMER, "5101")),
        ("5101", leaves("1", "5101", "transfer")),
        ("5102", rings("1", "5102", CUSTOMER, "5102")),
        ("5102", leaves("1", "5102", "callForwardNoAnswer")),
        ("5101", rings("1", "5101", CUSTOMER, "5101")),
        ("5101", answers("1", "5101", CUSTOMER, "5101")),
        ("5101", leaves("1", "5101", "")),
    ];
    assert_eq!(play(steps), (vec![format!("tel:{CUSTOMER}")], Vec::new()));
}

#[test]
fn a_customer_who_is_left_in_a_conference_and_then_lost_is_owed_the_call_back() {
    for is_transferred in [false, true] {
        let all = ["5101", "5102", CUSTOMER];
        let mut steps = vec![
            ("5101", answers("1", "5101", CUSTOMER, "5101")),
            ("5102", rings("2", "5102", "5101", "5102")),
            ("5102", joins(&["2"], "1", "5101", "5102", &all)),
            ("5101", leaves("1", "5101", "")),
        ];
        if is_transferred {
            steps.push(("5102", answers("1", "5102", "5101", "5102")));
            steps.push(("5102", leaves("1", "5102", "transfer")));
            steps.push(("5103", rings("1", "5103", CUSTOMER, "5103")));
            steps.push(("5103", leaves("1", "5103", "")));
        } else {
            steps.push(("5102", leaves("1", "5101", "")));
            steps.push(("5102", leaves("1", "5102", "")));
        }
        let customer = vec![format!("tel:{CUSTOMER}")];
        assert_eq!(play(steps), (customer.clone(), customer));
    }
}

#[test]
fn a_transfer_does_not_change_the_caller_of_an_internal_call() {
    let steps = vec![
        ("5102", answers("1", "5102", "5101", "5102")),
        ("5101", answers("1", "5102", "5101", "5102")),
        ("5102", joins(&["1"], "1", "5101", "5103", &["5102", "5103"])),
        ("5101", leaves("1", "5101", "transfer")),
        ("5102", leaves("1", "5102", "")),
    ];
    assert_eq!(play(steps).0, [line("5101")]);
}

#[test]
fn a_queue_that_offers_a_call_again_makes_one_entry() {
    let mut site = Site::new();
    for _ in 0..3 {
        site.event(0, "5101", rings("1", "5101", CUSTOMER, "2000"));
        hang_up(&mut site, 0);
        site.wait(2_000);
    }
    assert_result(site, "Missed", 1);
}

#[test]
fn an_answer_after_a_long_wait_settles_the_call_back() {
    let mut site = Site::new();
    site.event(0, "5101", rings("1", "5101", CUSTOMER, "2000"));
    hang_up(&mut site, 0);
    site.wait(60_000);
    site.event(1, "5102", rings("1", "5102", CUSTOMER, "2000"));
    assert_eq!(site.call_backs.len(), 1);
    site.event(1, "5102", answers("1", "5102", CUSTOMER, "2000"));
    site.event(1, "5102", leaves("1", "5102", ""));
    site.wait(6_000);
    assert_eq!((site.call_backs.len(), site.calls_at(Stage::Completed).len()), (0, 1));
}

#[test]
fn the_link_that_has_dialled_decides_how_the_digits_are_read() {
    for nodes in [[0, 1], [1, 0]] {
        let mut site = Site::new();
        let dial = Service::MakeCall {
            calling: "5101".into(),
            called: "0030555012".into(),
            auto_originate: None,
            correlator: None,
        };
        send_request(&mut site, 0, dial, Outcome::MakeCall { calling: ConnectionId::new("1", "5101") });
        for node in nodes {
            site.event(node, "5101", dials("1", "5101", "030555012"));
        }
        hang_up(&mut site, 1);
        site.wait(6_000);
        assert_eq!(site.calls_at(Stage::Ended)[0].dialled, "0030555012");
        assert_result(site, "NoAnswer", 0);
    }
}
