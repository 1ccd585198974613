//! The driver's output for given bytes. Its services meet a real Asterisk in `tests/node/asterisk`.

mod availability;
mod early_response;
mod front_desk;
mod late_ringing;
mod replay;
mod restart;
mod site;
mod undoing;

use lyncpin_core::link::LoginRefusal;
use lyncpin_core::people::phone_book::NamedPhone;
use lyncpin_protocol::csta::{ConnectionId, DeviceRef, Event, EventBody, MonitorObject};

use self::site::Site;
use super::*;

const NOW: Timestamp = Timestamp(1_000_000);
const BANNER: &str = "Asterisk Call Manager/11.0.0\r\n";
const MODULES_CHECKED: &str = "Response: Success\nActionID: modules\nPing: Pong\n\n";

fn driver() -> AsteriskDriver {
    let link = Cti { address: "ami://lyncpin@pbx".parse().unwrap(), ..Cti::default() };
    let mut driver = AsteriskDriver::new(&link, &Secret::new("secret"));
    driver.connected();
    driver
}

fn written(outputs: &[Output]) -> String {
    let bytes = outputs.iter().filter_map(|output| match output {
        Output::Write(bytes) | Output::WriteToAct(bytes) | Output::WriteFor { bytes, .. } => Some(bytes.clone()),
        Output::Received(_)
        | Output::EventUnreadable { .. }
        | Output::Phones { .. }
        | Output::Advise(_)
        | Output::Centre(_) => None,
    });
    String::from_utf8(bytes.flatten().collect()).unwrap()
}

/// `text` has one field a line. An empty line ends a block.
fn receive(driver: &mut AsteriskDriver, text: &str) -> Vec<Output> {
    driver.received(text.replace('\n', "\r\n").as_bytes(), NOW).unwrap()
}

fn refused_rights(denied: &[&str]) -> Vec<Output> {
    let mut driver = driver();
    driver.send_own(LinkRequest::Login, NOW).unwrap();
    driver.received(BANNER.as_bytes(), NOW).unwrap();
    let tried =
        written(&receive(&mut driver, "Response: Success\nActionID: login\nMessage: Authentication accepted\n\n"));
    let mut outputs = Vec::new();
    for right in ["call", "originate", "system"] {
        assert!(tried.contains(&format!("ActionID: {right}\r\n")), "{tried}");
        let message = if denied.contains(&right) { "Permission denied" } else { "Channel not specified" };
        outputs.extend(receive(&mut driver, &format!("Response: Error\nActionID: {right}\nMessage: {message}\n\n")));
    }
    outputs
        .extend(receive(&mut driver, "Event: StatusComplete\nActionID: status\nEventList: Complete\nListItems: 0\n\n"));
    outputs.retain(|output| !matches!(output, Output::Write(_)));
    outputs.extend(receive(&mut driver, "Response: Success\nActionID: listed\nPing: Pong\n\n"));
    outputs
}

#[test]
fn a_login_asks_for_the_events_it_needs_and_tries_the_rights() {
    let mut driver = driver();
    let challenge = driver.send_own(LinkRequest::Login, NOW).unwrap();
    assert_eq!(written(&challenge), "Action: Challenge\r\nAuthType: MD5\r\nActionID: challenge\r\n\r\n");
    driver.received(BANNER.as_bytes(), NOW).unwrap();
    let login = receive(&mut driver, "Response: Success\nActionID: challenge\nChallenge: 840415273\n\n");
    // printf 840415273secret | md5sum
    let expected = "Action: Login\r\nAuthType: MD5\r\nUsername: lyncpin\r\nKey: 81c3ab5534a432bec402f6d988ee45b4\r\n\
                    Events: system,call\r\nActionID: login\r\n\r\n";
    assert_eq!(written(&login), expected);
    assert_eq!(refused_rights(&[]), [Output::Received(Received::Granted { duration_ms: 0, resumed: false })]);
}

#[test]
fn a_server_that_gives_no_challenge_gets_no_password() {
    for (response, refusal) in [
        ("Error\nMessage: Permission denied", LoginRefusal::Application("Permission denied".into())),
        ("Success", LoginRefusal::Unspecified),
        ("Success\nChallenge: ", LoginRefusal::Unspecified),
    ] {
        let mut driver = driver();
        driver.send_own(LinkRequest::Login, NOW).unwrap();
        driver.received(BANNER.as_bytes(), NOW).unwrap();
        let outputs = receive(&mut driver, &format!("Response: {response}\nActionID: challenge\n\n"));
        assert_eq!(outputs, [Output::Received(Received::LoginRefused(refusal))]);
    }
}

#[test]
fn a_missing_right_is_named() {
    let refusal = LoginRefusal::MissingRights("write = originate,system".into());
    assert_eq!(refused_rights(&["system", "originate"]), [Output::Received(Received::LoginRefused(refusal))]);
}

#[test]
fn a_wrong_secret_is_a_refused_login() {
    for (message, refusal) in [
        ("Authentication failed", LoginRefusal::InvalidApplicationInfo),
        ("Permission denied", LoginRefusal::Application("Permission denied".into())),
    ] {
        let mut driver = driver();
        driver.received(BANNER.as_bytes(), NOW).unwrap();
        let outputs = receive(&mut driver, &format!("Response: Error\nActionID: login\nMessage: {message}\n\n"));
        assert_eq!(outputs, [Output::Received(Received::LoginRefused(refusal))]);
    }
}

#[test]
fn an_asterisk_without_fully_booted_is_used_after_a_warning() {
    let mut driver = driver();
    driver.send_own(LinkRequest::Login, NOW).unwrap();
    driver.received(BANNER.as_bytes(), NOW).unwrap();
    driver.send_own(LinkRequest::QueryStatus, NOW).unwrap();
    assert_eq!(receive(&mut driver, "Response: Success\nActionID: ping\nPing: Pong\n\n"), []);
    let outputs = driver.tick(driver.deadline().unwrap()).unwrap();
    let [Output::Advise(advice), Output::Write(_)] = &outputs[..] else { panic!("{outputs:?}") };
    assert!(advice.contains("read = system,call"));
    assert_eq!(receive(&mut driver, MODULES_CHECKED), [Output::Received(Received::Status(SystemStatus::Usable))]);
    assert_eq!(driver.deadline(), None);
}

#[test]
fn an_asterisk_that_starts_again_is_waited_for() {
    let mut driver = driver();
    driver.send_own(LinkRequest::Login, NOW).unwrap();
    driver.received(BANNER.as_bytes(), NOW).unwrap();
    receive(&mut driver, &format!("Event: FullyBooted\nStatus: Fully Booted\n\n{MODULES_CHECKED}"));
    let pong = "Response: Success\nActionID: ping\nPing: Pong\n\n";
    let status = |status| vec![Output::Received(Received::Status(status))];
    assert_eq!(receive(&mut driver, pong), status(SystemStatus::Usable));
    assert_eq!(receive(&mut driver, "Event: Shutdown\nRestart: True\n\n"), status(SystemStatus::Unusable));
    driver.connected();
    driver.send_own(LinkRequest::Login, NOW).unwrap();
    driver.received(BANNER.as_bytes(), NOW).unwrap();
    assert_eq!(receive(&mut driver, pong), status(SystemStatus::Unusable));
    assert_eq!(driver.deadline(), None);
    assert!(written(&receive(&mut driver, "Event: FullyBooted\nStatus: Fully Booted\n\n")).contains("ModuleCheck"));
    assert_eq!(receive(&mut driver, MODULES_CHECKED), status(SystemStatus::Usable));
}

#[test]
fn another_server_than_an_asterisk_is_known_by_its_first_bytes() {
    assert!(driver().received(b"SSH-2.0-OpenSSH_9.2\r\n", NOW).is_err());
    assert!(driver().received(&[0; 8], NOW).is_err());
    assert!(driver().received(b"Asterisk Call", NOW).is_ok());
}

fn monitor(device: &str) -> Service {
    Service::MonitorStart { object: MonitorObject::Device(device.into()), line: None }
}

fn answer(invoke_id: u64, outcome: Outcome) -> Output {
    Output::Received(Received::Answer { invoke_id: InvokeId(invoke_id), outcome })
}

/// An event of a call from 5101 to 5102.
fn event(name: &str, device: &str, state: &str, more: &str) -> String {
    let exten = if device == "5101" { "5102" } else { "s" };
    format!(
        "Event: {name}\nChannel: PJSIP/{device}-1\nChannelState: {state}\nCallerIDNum: {device}\n\
         Exten: {exten}\nUniqueid: {device}.1\nLinkedid: 5101.1\n{more}\n"
    )
}

/// 5102 has answered 5101, and neither is in a bridge yet.
fn answered_call() -> Site {
    let mut site = Site::new(NOW);
    site.receive(
        &[
            event("Newchannel", "5101", "4", ""),
            event("Newchannel", "5102", "0", ""),
            event("DialBegin", "5101", "4", "DestUniqueid: 5102.1\nDialString: 5102\n"),
            event("Newstate", "5102", "6", ""),
            event("DialEnd", "5101", "4", "DestUniqueid: 5102.1\nDialStatus: ANSWER\n"),
            event("Newstate", "5101", "6", ""),
        ]
        .concat(),
    );
    site.take_commands();
    site
}

fn enter_bridge(site: &mut Site, device: &str) {
    site.receive(&event("BridgeEnter", device, "6", "BridgeUniqueid: b1\n"));
}

#[test]
fn a_name_that_could_change_a_function_or_an_action_is_no_device() {
    for name in ["5101\r\n\r\nAction: Command", "5101,password", "5101)", ""] {
        let mut site = Site::new(NOW);
        site.actions.clear();
        assert_eq!(site.request(1, &monitor(name)), [answer(1, Outcome::Failed(Failure::invalid_device_id()))]);
        assert_eq!(site.actions, []);
    }
}

#[test]
fn a_call_answered_a_moment_ago_is_transferred_once_its_ends_are_joined() {
    let mut site = answered_call();
    site.request(
        1,
        &Service::SingleStepTransferCall { active: ConnectionId::new("5101.1", "5101"), to: "5103".into() },
    );
    enter_bridge(&mut site, "5102");
    assert_eq!(site.take_commands(), [""; 0]);
    enter_bridge(&mut site, "5101");
    assert_eq!(site.take_commands()[0], "BlindTransfer");
}

#[test]
fn a_hold_whose_channel_does_not_begin_leaves_the_phone_unmuted() {
    let mut site = answered_call();
    ["5101", "5102"].iter().for_each(|device| enter_bridge(&mut site, device));
    site.request(1, &Service::HoldCall { call: ConnectionId::new("5101.1", "5101") });
    assert!(site.take_commands().ends_with(&["MuteAudio".to_owned(), "Originate".to_owned()]));
    let outputs = site.wait_until(NOW.after_ms(4_000));
    assert_eq!(outputs.last(), Some(&answer(1, Outcome::Failed(Failure::device_out_of_service()))));
    assert_eq!(site.actions.last().map(|unmute| unmute.get("State")), Some("off"));
}

#[test]
fn only_the_node_that_serves_a_phone_unmutes_it_after_a_hold() {
    let mut site = answered_call();
    site.request(1, &monitor("5101"));
    let id = super::originated::hold_id("5101.1");
    let hold = format!("Channel: Local/hold@lyncpin-00000001;1\nChannelState: 0\nUniqueid: {id}\nLinkedid: {id}\n");
    for is_standby in [true, false] {
        site.driver.set_standby("1", is_standby);
        site.receive(&format!("Event: Newchannel\n{hold}\nEvent: Hangup\n{hold}Cause: 16\n\n"));
        assert_eq!(site.take_commands().contains(&"MuteAudio".to_owned()), !is_standby);
    }
}

#[test]
fn other_channel_drivers_and_voicemail_contexts_do_not_count_for_a_phone() {
    let mut site = Site::new(NOW);
    site.request(1, &monitor("5101"));
    let others = "Event: DeviceStateChange\nDevice: SIP/5101\nState: UNAVAILABLE\n\n\
                  Event: MessageWaiting\nMailbox: 5101@other\nNew: 1\n\n\
                  Event: Newchannel\nChannel: DAHDI/5101-1\nChannelState: 4\nExten: 5102\nUniqueid: 7\n\n";
    assert_eq!(site.receive(others), []);
    let state_changes = "Event: DeviceStateChange\nDevice: PJSIP/5101\nState: UNAVAILABLE\n\n\
               Event: MessageWaiting\nMailbox: 5101@default\nNew: 1\n\n";
    assert_eq!(site.receive(state_changes).len(), 2);
}

/// Answers the queries of the survey until it ends. `caller_ids`: of the phones in the list.
fn survey(driver: &mut AsteriskDriver, caller_ids: &[(&str, &str)], mut now: Timestamp) -> Vec<Output> {
    let mut outputs = driver.received(b"Event: Reload\r\n\r\n", now).unwrap();
    for _ in 0..20 {
        let request = written(&outputs);
        let answer = match request.split("PJSIP_ENDPOINT(").nth(1).and_then(|rest| rest.split(',').next()) {
            Some(phone) => {
                let caller_id = caller_ids.iter().find(|(candidate, _)| *candidate == phone).unwrap().1;
                format!("Response: Success\nActionID: survey\nValue: {caller_id}\n\n")
            }
            None => {
                assert_eq!(request, "Action: PJSIPShowEndpoints\r\nActionID: survey\r\n\r\n");
                let row = |(phone, _): &(&str, &str)| {
                    format!("Event: EndpointList\nActionID: survey\nObjectName: {phone}\n\n")
                };
                let rows: String = caller_ids.iter().map(row).collect();
                format!(
                    "Response: Success\nActionID: survey\nEventList: start\n\n{rows}\
                     Event: EndpointListComplete\nActionID: survey\n\n"
                )
            }
        };
        outputs = driver.received(answer.replace('\n', "\r\n").as_bytes(), now).unwrap();
        let Some(next) = driver.deadline() else { return outputs };
        now = next;
        outputs = driver.tick(now).unwrap();
    }
    panic!("the survey ends")
}

#[test]
fn a_caller_who_is_refused_at_once_is_shown_unless_the_line_may_pass_on_a_withheld_number() {
    for (is_trusted, shown) in [("false", "0301234567"), ("true", "")] {
        let mut site = Site::new(NOW);
        site.set("PJSIP_ENDPOINT(trunk,trust_id_inbound)", is_trusted);
        site.driver.follow_all_calls();
        site.receive("Event: StatusComplete\nActionID: status\n\n");
        let channel = "Channel: PJSIP/trunk-1\nChannelState: 4\nCallerIDNum: 0301234567\nExten: 5101\n\
                       Uniqueid: 1.1\nLinkedid: 1.1\n";
        site.receive(&format!("Event: Newchannel\n{channel}\nEvent: Hangup\n{channel}Cause: 17\n\n"));
        site.wait_until(NOW.after_ms(100));
        let Some(CallNews::Changed(last)) = site.driver.take_call_news().pop() else { panic!("no call is reported") };
        assert_eq!((last.call.caller.number.as_str(), last.call.end.is_some()), (shown, true));
    }
}

#[test]
fn the_site_can_switch_the_survey_off() {
    let mut site = Site::new(NOW);
    site.receive("Event: StatusComplete\nActionID: status\n\n");
    site.take_commands();
    site.wait_until(NOW.after_ms(4_000_000));
    site.receive("Event: Reload\n\n");
    assert_eq!(site.actions, []);
}

#[test]
fn phones_are_asked_for_their_names_one_after_the_other_and_again_after_an_hour() {
    let mut driver = driver();
    driver.received(BANNER.as_bytes(), NOW).unwrap();
    receive(&mut driver, "Response: Success\nActionID: listed\nPing: Pong\n\n");
    assert_eq!(driver.deadline(), None, "the users' monitors start first");
    let caller_ids = [
        ("5101", "\"Anna Beck\" <5101>"),
        ("5102", "<unknown>"),
        ("5103", "5103 <5103>"),
        ("desk-4", "Hans Ager <5104>"),
        ("trunk", "Contoso <+498912340>"),
    ];
    let named = |device: &str, name: &str, number: &str| NamedPhone {
        device: device.into(),
        name: name.into(),
        number: number.into(),
    };
    let (anna, hans) = (named("5101", "Anna Beck", "5101"), named("desk-4", "Hans Ager", "5104"));
    let later = NOW.after_ms(10_000);
    let outputs = survey(&mut driver, &caller_ids, later);
    assert_eq!(outputs, [Output::Phones { phones: vec![anna.clone(), hans.clone()], is_all: true }]);
    // A phone without a caller ID sends its own name.
    let call = |device: &str, id: u32, name: &str| {
        format!(
            "Event: Newchannel\nChannel: PJSIP/{device}-{id}\nChannelState: 4\nCallerIDNum: {device}\nCallerIDName: {name}\n\
             Exten: 5199\nUniqueid: {id}\nLinkedid: {id}\n\n"
        )
    };
    let phones = |outputs: Vec<Output>| {
        let phones = outputs.into_iter().filter(|output| matches!(output, Output::Phones { .. }));
        phones.collect::<Vec<_>>()
    };
    let eve = named("5102", "Eve Lang", "5102");
    let outputs = receive(&mut driver, &call("5102", 1, "Eve Lang"));
    assert_eq!(phones(outputs), [Output::Phones { phones: vec![eve.clone()], is_all: false }]);
    for (device, id, name) in [("5102", 2, "Eve Lang"), ("5101", 3, "Somebody"), ("trunk", 4, "The Board")] {
        assert_eq!(phones(receive(&mut driver, &call(device, id, name))), [], "{name}");
    }
    for id in 1..=4 {
        receive(&mut driver, &format!("Event: Hangup\nUniqueid: {id}\n\n"));
    }
    // Hans's phone is removed from Asterisk.
    let outputs = survey(&mut driver, &caller_ids[..3], NOW.after_ms(2 * 3_600_000));
    assert_eq!(phones(outputs), [Output::Phones { phones: vec![anna, eve], is_all: true }]);
}

#[test]
fn a_survey_that_is_refused_or_not_answered_ends() {
    let mut driver = driver();
    driver.received(BANNER.as_bytes(), NOW).unwrap();
    receive(&mut driver, "Response: Success\nActionID: listed\nPing: Pong\n\n");
    let request =
        |driver: &mut AsteriskDriver, now: Timestamp| written(&driver.received(b"Event: Reload\r\n\r\n", now).unwrap());
    assert_eq!(request(&mut driver, NOW), "");
    assert!(request(&mut driver, NOW.after_ms(10_000)).contains("PJSIPShowEndpoints"));
    assert_eq!(driver.tick(driver.deadline().unwrap()).unwrap(), []);
    assert_eq!(driver.deadline(), None);
    assert!(request(&mut driver, NOW.after_ms(4_000_000)).contains("PJSIPShowEndpoints"));
    let outputs = receive(&mut driver, "Response: Error\nActionID: survey\nMessage: No endpoints found\n\n");
    assert_eq!((outputs, driver.deadline()), (vec![Output::Phones { phones: vec![], is_all: true }], None));
}

#[test]
fn a_phone_that_registers_while_its_monitor_begins_is_in_service() {
    let mut site = Site::new(NOW);
    let mut queries = site.driver.send(InvokeId(1), &monitor("5101"), NOW).unwrap();
    let actions = BlockReader::default().received([BANNER, &written(&queries)].concat().as_bytes()).unwrap();
    let state = actions.iter().find(|action| action.get("Variable").starts_with("DEVICE_STATE")).unwrap();
    let unavailable = format!("Response: Success\nActionID: {}\nValue: UNAVAILABLE\n\n", state.get("ActionID"));
    queries.extend(site.receive(&unavailable));
    queries.extend(site.receive("Event: DeviceStateChange\nDevice: PJSIP/5101\nState: NOT_INUSE\n\n"));
    let started = Outcome::MonitorStart { xref: "1".into(), existing_calls: None };
    assert_eq!(site.respond(queries), [answer(1, started)]);
}

#[test]
fn after_a_time_out_a_snapshot_waits_for_an_answer_of_asterisk() {
    let mut site = Site::new(NOW);
    let snapshot = Service::SnapshotDevice { device: "5101".into() };
    let no_calls = |invoke_id| answer(invoke_id, Outcome::SnapshotDevice { calls: Vec::new(), service_xref: None });
    site.driver.abandon(InvokeId(1), NOW);
    let ping = site.driver.send(InvokeId(2), &snapshot, NOW).unwrap();
    assert!(matches!(ping[..], [Output::Write(_)]), "{ping:?}");
    assert_eq!(site.respond(ping), [no_calls(2)]);
    assert_eq!(site.driver.send(InvokeId(3), &snapshot, NOW).unwrap(), [no_calls(3)]);
}

#[test]
fn each_monitor_of_a_phone_stops_by_itself() {
    let mut site = Site::new(NOW);
    for (invoke_id, xref) in [(1, "1"), (2, "2")] {
        let started = Outcome::MonitorStart { xref: xref.into(), existing_calls: None };
        assert_eq!(site.request(invoke_id, &monitor("5101")), [answer(invoke_id, started)]);
    }
    let stop = Service::MonitorStop { xref: "1".into() };
    assert_eq!(site.request(3, &stop), [answer(3, Outcome::MonitorStop)]);
    assert_eq!(site.request(4, &stop), [answer(4, Outcome::Failed(Failure::invalid_monitor_cross_ref_id()))]);
    let outputs = site.receive("Event: DeviceStateChange\nDevice: Custom:DND5101\nState: BUSY\n\n");
    let body = EventBody::DoNotDisturb { device: DeviceRef::device("5101"), on: true };
    assert_eq!(outputs, [Output::Received(Received::Event(Event { xref: "2".into(), body }))]);
}

#[test]
fn a_channel_whose_hangup_is_lost_ends_also_without_a_monitor() {
    for (answer, has_ended) in [
        ("Success\nValue: 7", false),
        ("Error\nMessage: Permission denied", false),
        ("Error\nMessage: No such channel", true),
    ] {
        let mut driver = driver();
        driver.received(BANNER.as_bytes(), NOW).unwrap();
        receive(&mut driver, "Event: Newchannel\nChannel: PJSIP/5101-1\nChannelState: 4\nExten: 5102\nUniqueid: 7\n\n");
        let outputs = driver.received(b"Event: Other\r\n\r\n", NOW.after_ms(45_000)).unwrap();
        assert!(written(&outputs).contains("Channel: PJSIP/5101-1\r\n"), "{outputs:?}");
        let outputs = receive(&mut driver, "Response: Error\nMessage: No such channel\nActionID: name-exists/7\n\n");
        assert!(written(&outputs).ends_with("ActionID: exists/7\r\n\r\n"), "{outputs:?}");
        receive(&mut driver, &format!("Response: {answer}\nActionID: exists/7\n\n"));
        assert!(driver.channels.get("7").is_some(), "its Hangup may still arrive");
        driver.tick(driver.deadline().unwrap_or(NOW)).unwrap();
        assert_eq!(driver.channels.get("7").is_none(), has_ended, "{answer}");
    }
}
