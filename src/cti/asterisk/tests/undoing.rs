//! A service is done whole or refused whole, also if Asterisk is late.

use lyncpin_protocol::csta::{Failure, LocalState};

use super::*;
use crate::asterisk::view::view;

fn call() -> ConnectionId {
    ConnectionId::new("5101.1", "5101")
}

fn connected_call() -> Site {
    let mut site = answered_call();
    ["5101", "5102"].iter().for_each(|device| enter_bridge(&mut site, device));
    site.take_commands();
    site
}

#[test]
fn the_users_channel_ends_only_when_the_caller_is_parked() {
    let mut site = connected_call();
    site.request(1, &Service::SingleStepTransferCall { active: call(), to: "70".into() });
    site.receive(&event("BridgeLeave", "5102", "6", "BridgeUniqueid: b1\n"));
    assert_eq!(site.take_commands(), ["BlindTransfer"]);
    site.receive(&event("BridgeEnter", "5102", "6", "BridgeUniqueid: lot\nBridgeTechnology: holding_bridge\n"));
    assert_eq!(site.take_commands(), ["Hangup"]);
}

#[test]
fn a_consultation_that_times_out_resumes_the_caller() {
    let mut site = connected_call();
    site.set("PJSIP_HEADER(read,Allow-Events)", "talk, hold");
    site.request(1, &Service::ConsultationCall { existing: call(), consulted: "5103".into(), correlator: None });
    site.receive(&event("Hold", "5101", "6", ""));
    site.take_commands();
    site.driver.abandon(InvokeId(1), NOW);
    site.wait_until(NOW.after_ms(1));
    assert_eq!(site.actions.last().map(|notify| notify.get("Variable")), Some("Event=talk"));
    assert_eq!(site.receive(&event("Unhold", "5101", "6", "")), []);
    assert!(site.driver.jobs.is_empty());
}

/// Asterisk reports the failure of a consultation's call before any event of its channel. Returns that channel's id.
fn fail_consultation_early(site: &mut Site) -> String {
    site.set("PJSIP_HEADER(read,Allow-Events)", "talk, hold");
    site.request(1, &Service::ConsultationCall { existing: call(), consulted: "5103".into(), correlator: None });
    site.receive(&event("Hold", "5101", "6", ""));
    let originate = site.actions.last().unwrap();
    let [action, id] = ["ActionID", "ChannelId"].map(|field| originate.get(field).to_owned());
    assert_eq!(site.take_commands().last().unwrap(), "Originate");
    site.receive(&format!(
        "Event: OriginateResponse\nActionID: {action}\nResponse: Failure\nReason: 0\nUniqueid: {id}\n\n"
    ));
    id
}

#[test]
fn a_consultation_continues_if_its_failure_overtakes_the_events_of_a_busy_phone() {
    let mut site = connected_call();
    let id = fail_consultation_early(&mut site);
    let channel = format!("Channel: PJSIP/5101-2\nChannelState: 0\nUniqueid: {id}\nLinkedid: {id}\n");
    site.receive(&format!("Event: Newchannel\n{channel}\nEvent: Hangup\n{channel}Cause: 17\n\n"));
    let job = &site.driver.jobs[&InvokeId(1)];
    assert_eq!((&job.failure, job.busy_after.is_some()), (&None, true));
}

#[test]
fn a_consultation_whose_channel_never_begins_resumes_the_caller() {
    let mut site = connected_call();
    fail_consultation_early(&mut site);
    let mut outputs = site.wait_until(NOW.after_ms(job::STEP_TIMEOUT_MS + 1));
    outputs.extend(site.receive(&event("Unhold", "5101", "6", "")));
    assert_eq!(outputs, [answer(1, Outcome::Failed(Failure::calling_device_out_of_service()))]);
}

#[test]
fn a_caller_who_is_parked_before_the_transfers_event_is_not_shown_as_calling() {
    let mut site = connected_call();
    site.receive(&event("BridgeLeave", "5102", "6", "BridgeUniqueid: b1\n"));
    site.receive(&event("BridgeEnter", "5102", "6", "BridgeUniqueid: lot\nBridgeTechnology: holding_bridge\n"));
    site.receive(
        "Event: BlindTransfer\nResult: Success\nTransfereeUniqueid: 5102.1\nBridgeUniqueid: b1\nExtension: 70\n\n",
    );
    let legs = view(&site.driver.channels, "5102", NOW).legs;
    let parties: Vec<_> = legs.into_values().flat_map(|leg| leg.call.parties).collect();
    assert_eq!(parties, [("70".to_owned(), LocalState::Connected)]);
}
