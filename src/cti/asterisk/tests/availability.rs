//! A server that stops or has just started, and a phone that has left it.

use lyncpin_config::AstDb;

use super::*;

const REFUSED_PING: &str = "Response: Error\nActionID: ping\nMessage: Asterisk is shutting down\n\n";
const PONG: &str = "Response: Success\nActionID: ping\nPing: Pong\n\n";
const PROMPT: &str = "Channel: PJSIP/5101-1\nChannelState: 0\nUniqueid: lyncpin-a\nLinkedid: lyncpin-a\n";
const EXPIRY: &str = "PJSIP_CONTACT(c1,expiration_time)";

/// The monitors that report their phones as out of service (false) or back (true).
fn service_changes(outputs: &[Output]) -> Vec<(&str, bool)> {
    let mut changes = Vec::new();
    for output in outputs {
        if let Output::Received(Received::Event(Event { xref, body })) = output {
            match body {
                EventBody::OutOfService { .. } => changes.push((xref.as_str(), false)),
                EventBody::BackInService { .. } => changes.push((xref.as_str(), true)),
                _ => {}
            }
        }
    }
    changes
}

fn faults(site: &mut Site) -> Option<Vec<&'static str>> {
    site.driver.take_changed_faults().map(|faults| faults.iter().map(|fault| fault.id.kind.code()).collect())
}

#[test]
fn a_server_that_stops_keeps_a_phone_until_its_call_ends() {
    let mut site = Site::new(NOW);
    site.request(1, &monitor("5101"));
    site.request(2, &monitor("5103"));
    site.receive(&event("Newchannel", "5101", "4", ""));
    assert_eq!(service_changes(&site.receive(REFUSED_PING)), [("2", false)]);
    assert_eq!(faults(&mut site), Some(vec!["server_stops"]));

    site.receive(&event("Hangup", "5101", "4", "Cause: 16\n"));
    assert_eq!(service_changes(&site.wait_until(NOW.after_ms(1_000))), [("1", false)]);
    assert_eq!(service_changes(&site.receive(PONG)), [("1", true), ("2", true)]);
    assert_eq!(faults(&mut site), Some(Vec::new()));
}

#[test]
fn a_monitor_that_begins_during_a_stop_is_granted_and_ends_if_the_stop_is_aborted() {
    let mut site = Site::new(NOW);
    site.driver.send(InvokeId(1), &monitor("5101"), NOW).unwrap();
    let outputs = site.receive(&REFUSED_PING.replace("ping", "1.1"));
    assert_eq!(outputs[0], answer(1, Outcome::MonitorStart { xref: "1".into(), existing_calls: None }));
    assert_eq!(service_changes(&outputs), [("1", false)]);
    let stopped = Output::Received(Received::Event(Event { xref: "1".into(), body: EventBody::MonitorStopped }));
    assert!(site.receive(PONG).contains(&stopped));
}

#[test]
fn a_forwarding_is_not_off_if_the_stop_refuses_its_deletion() {
    let mut site = Site::new(NOW);
    site.driver.link.astdb = AstDb::freepbx();
    site.refused_for_stop = Some("DBDel");
    let forwarding_type = FORWARDING_TYPES[0].into();
    let off = Service::SetForwarding { device: "5101".into(), forwarding_type, activate: false, to: None };
    assert_eq!(site.request(1, &off), [answer(1, Outcome::Failed(Failure::resource_out_of_service()))]);
}

#[test]
fn a_refusal_during_a_stop_is_no_list() {
    let mut site = Site::new(NOW);
    let (reply, mut rows) = mpsc::channel(1);
    site.driver.list = Some(RequestedList::new(ListOf::Queues, reply));
    site.driver.survey.begin(NOW);
    site.now = NOW.after_ms(10_000);
    site.refused_for_stop = Some("PJSIPShowEndpoints");
    assert_eq!(site.receive(&REFUSED_PING.replace("ping", REQUESTED_LIST)), []);
    assert!(site.take_commands().contains(&"PJSIPShowEndpoints".to_owned()));
    assert_eq!(rows.try_recv(), Err(mpsc::error::TryRecvError::Empty));

    let refusal = LoginRefusal::Application("Asterisk is shutting down".into());
    let outputs = site.receive(&REFUSED_PING.replace("ping", login::STATUS));
    assert_eq!(outputs, [Output::Received(Received::LoginRefused(refusal))]);
}

#[test]
fn only_an_unavailable_phone_at_a_server_that_has_just_started_is_checked() {
    for (uptime_s, state, is_checked) in
        [(3, "UNAVAILABLE", true), (3, "NOT_INUSE", false), (86_400, "UNAVAILABLE", false)]
    {
        let mut site = Site::new(NOW);
        site.receive(&format!("Event: FullyBooted\nUptime: {uptime_s}\n\n"));
        site.set("DEVICE_STATE(PJSIP/5101)", state);
        site.request(1, &monitor("5101"));
        assert_eq!(site.take_commands().contains(&"PJSIPQualify".to_owned()), is_checked, "{uptime_s} s, {state}");
    }
}

/// Asterisk has called 5101 for its client two seconds ago, and these channels have had a response.
fn unacknowledged_call(responders: &str) -> Site {
    let mut site = Site::new(NOW);
    site.driver.expect_other_servers();
    site.set("PJSIP_ENDPOINT(5101,aors)", "5101");
    site.set("PJSIP_AOR(5101,contact)", "c1");
    site.set(EXPIRY, "100");
    site.set("HANGUPCAUSE_KEYS()", responders);
    site.request(1, &monitor("5101"));
    let (calling, called, correlator) = ("5101".into(), "5102".into(), Some("61".into()));
    site.request(2, &Service::MakeCall { calling, called, auto_originate: None, correlator });
    site.take_commands();
    site.receive(&format!("Event: Newchannel\n{PROMPT}\n"));
    assert_eq!(site.wait_until(NOW.after_ms(2_000)), []);
    site
}

#[test]
fn a_call_to_a_silent_phone_is_refused_after_its_end_and_the_phone_is_back_when_it_registers() {
    let mut site = unacknowledged_call("");
    assert_eq!(site.take_commands(), ["Hangup"]);
    site.receive(&format!("Event: Hangup\n{PROMPT}Cause: 18\n\n"));
    let outputs = site.wait_until(NOW.after_ms(60_000));
    assert_eq!(service_changes(&outputs), [("1", false)]);
    assert_eq!(outputs.last(), Some(&answer(2, Outcome::Failed(Failure::calling_device_out_of_service()))));

    site.set(EXPIRY, "200");
    assert_eq!(service_changes(&site.wait_until(NOW.after_ms(70_000))), [("1", true)]);
    site.actions.clear();
    site.wait_until(NOW.after_ms(80_000));
    assert_eq!(site.actions, []);
}

#[test]
fn a_phone_that_has_only_sent_100_trying_keeps_its_call() {
    let mut site = unacknowledged_call("PJSIP/5101-1");
    let calling = ConnectionId::new("lyncpin-a", "5101");
    assert_eq!(site.wait_until(NOW.after_ms(3_000)), [answer(2, Outcome::MakeCall { calling })]);
    assert_eq!(site.take_commands(), [""; 0]);
}
