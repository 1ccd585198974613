//! Byte-level transcripts against an AES as its documents and public clients describe it.

mod private;

use lyncpin_protocol::csta::{Event, LocalState, MonitorObject};

use super::PROTOCOL_BASE;
use super::*;
use crate::csta::app_session;
use crate::csta::frame::{self, FrameReader};

const NOW: Timestamp = Timestamp(0);

fn driver() -> DmccDriver {
    let address = "dmcc://gateway@aes".parse().unwrap();
    let link = Cti { address, switch_name: Some("CM1".into()), ..Cti::default() };
    let mut driver = DmccDriver::new(&link, &Secret::new("secret"));
    driver.connected();
    driver
}

/// (invoke id, document) of each frame.
fn cut(bytes: &[u8]) -> Vec<(u16, String)> {
    let frames = FrameReader::default().received(bytes).unwrap();
    frames.into_iter().map(|frame| (frame.invoke, String::from_utf8(frame.body).unwrap())).collect()
}

fn one(outputs: &[Output]) -> (u16, String) {
    let [frame] = written(outputs).try_into().expect("one frame");
    frame
}

fn written(outputs: &[Output]) -> Vec<(u16, String)> {
    cut(&outputs.iter().filter_map(bytes_of).collect::<Vec<_>>().concat())
}

fn bytes_of(output: &Output) -> Option<&[u8]> {
    match output {
        Output::Write(bytes) | Output::WriteToAct(bytes) | Output::WriteFor { bytes, .. } => Some(bytes),
        Output::Received(_)
        | Output::EventUnreadable { .. }
        | Output::Phones { .. }
        | Output::Advise(_)
        | Output::Centre(_) => None,
    }
}

fn reply(driver: &mut DmccDriver, invoke: u16, body: &str) -> Vec<Output> {
    driver.received(&frame::encode(invoke, body.as_bytes()).unwrap(), NOW).unwrap()
}

fn started(session_id: &str) -> String {
    let document = AppSession::Started {
        session_id: session_id.into(),
        protocol_version: format!("{PROTOCOL_BASE}ed3/priv5"),
        duration_s: 60,
    };
    String::from_utf8(app_session::write(&document)).unwrap()
}

fn refused() -> String {
    String::from_utf8(app_session::write(&AppSession::StartRefused(LoginRefusal::InvalidApplicationInfo))).unwrap()
}

fn granted() -> Output {
    Output::Received(Received::Granted { duration_ms: 60_000, resumed: false })
}

fn logged_in(session_id: &str) -> DmccDriver {
    let mut driver = driver();
    let (invoke, _) = one(&driver.send_own(LinkRequest::Login, NOW).unwrap());
    assert_eq!(reply(&mut driver, invoke, &started(session_id)).last(), Some(&granted()));
    driver
}

fn named(driver: &mut DmccDriver, device: &str, opaque: &str) {
    let make_call = Service::GetForwarding { device: device.into() };
    let (invoke, _) = one(&driver.send(InvokeId(999), &make_call, NOW).unwrap());
    let answer = format!("<GetThirdPartyDeviceIdResponse><device>{opaque}</device></GetThirdPartyDeviceIdResponse>");
    let (invoke, _) = written(&reply(driver, invoke, &answer)).remove(0);
    reply(driver, invoke, "<GetForwardingResponse><forwardingList/></GetForwardingResponse>");
}

#[test]
fn each_login_names_user_and_password_and_begins_a_new_session_without_device_ids() {
    let mut driver = logged_in("S1");
    named(&mut driver, "5101", "5101:CM1::0");
    driver.connected();
    let (invoke, login) = one(&driver.send_own(LinkRequest::Login, NOW).unwrap());
    assert!(login.contains("<avaya:userName>gateway</avaya:userName><avaya:password>secret</avaya:password>"));
    assert!(login.contains(">0</avaya:sessionCleanupDelay><avaya:sessionID/>"), "{login}");
    assert_eq!(reply(&mut driver, invoke, &started("S2")), [granted()]);
    let snapshot = Service::SnapshotDevice { device: "5101".into() };
    assert!(one(&driver.send(InvokeId(1), &snapshot, NOW).unwrap()).1.contains("<GetThirdPartyDeviceId "));
}

#[test]
fn a_refused_login_is_not_repeated() {
    let mut driver = driver();
    let (invoke, _) = one(&driver.send_own(LinkRequest::Login, NOW).unwrap());
    let refusal = Output::Received(Received::LoginRefused(LoginRefusal::InvalidApplicationInfo));
    assert_eq!(reply(&mut driver, invoke, &refused()), [refusal]);
}

#[test]
fn a_device_is_asked_for_once_and_the_services_wait() {
    let mut driver = logged_in("S1");
    let monitor = Service::MonitorStart { object: MonitorObject::Device("5101".into()), line: Some("tel:5101".into()) };
    let (invoke, query) = one(&driver.send(InvokeId(1), &monitor, NOW).unwrap());
    assert_eq!(
        query,
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?><GetThirdPartyDeviceId xmlns=\"http://www.avaya.com/csta\">\
         <switchName>CM1</switchName><extension>5101</extension><deviceInstance>0</deviceInstance>\
         </GetThirdPartyDeviceId>"
    );
    let snapshot = Service::SnapshotDevice { device: "5101".into() };
    assert_eq!(written(&driver.send(InvokeId(2), &snapshot, NOW).unwrap()), []);
    let answer = "<GetThirdPartyDeviceIdResponse><device typeOfNumber=\"other\" mediaClass=\"notKnown\">\
        5101:CM1:0.0.0.0:0</device></GetThirdPartyDeviceIdResponse>";
    let outputs = written(&reply(&mut driver, invoke, answer));
    let opaque = " typeOfNumber=\"other\" mediaClass=\"notKnown\">5101:CM1:0.0.0.0:0<";
    assert!(outputs[0].1.contains(&format!("<monitorObject><deviceObject{opaque}/deviceObject>")), "{}", outputs[0].1);
    assert!(!outputs[0].1.contains("tel:"), "the line is the client's business");
    assert!(outputs[1].1.contains(&format!("<snapshotObject{opaque}/snapshotObject>")), "{}", outputs[1].1);
    let xref = "<MonitorStartResponse><monitorCrossRefID>3</monitorCrossRefID></MonitorStartResponse>";
    let outcome = Outcome::MonitorStart { xref: "3".into(), existing_calls: None };
    assert_eq!(
        reply(&mut driver, outputs[0].0, xref),
        [Output::Received(Received::Answer { invoke_id: InvokeId(1), outcome })]
    );
}

#[test]
fn a_device_the_aes_refuses_fails_its_services_and_may_be_asked_again() {
    let mut driver = logged_in("S1");
    let snapshot = Service::SnapshotDevice { device: "77".into() };
    let (invoke, _) = one(&driver.send(InvokeId(1), &snapshot, NOW).unwrap());
    let failed = "<CSTAErrorCode><operation>invalidDeviceID</operation></CSTAErrorCode>";
    let outputs = reply(&mut driver, invoke, failed);
    assert!(matches!(
        &outputs[0],
        Output::Received(Received::Answer { invoke_id: InvokeId(1), outcome: Outcome::Failed(_) })
    ));
    assert_eq!(written(&driver.send(InvokeId(2), &snapshot, NOW).unwrap()).len(), 1);
}

#[test]
fn a_device_that_is_never_answered_does_not_block_the_next_question() {
    let mut driver = logged_in("S1");
    let snapshot = Service::SnapshotDevice { device: "77".into() };
    let (invoke, _) = one(&driver.send(InvokeId(1), &snapshot, NOW).unwrap());
    driver.abandon(InvokeId(1), NOW);
    let again = one(&driver.send(InvokeId(2), &snapshot, NOW).unwrap());
    assert_ne!(again.0, invoke);
    let late = "<GetThirdPartyDeviceIdResponse><device>77:CM1</device></GetThirdPartyDeviceIdResponse>";
    assert_eq!(reply(&mut driver, invoke, late), [Output::Received(Received::Noise)]);
}

#[test]
fn events_name_extensions_and_services_name_ids() {
    let mut driver = logged_in("S1");
    named(&mut driver, "5101", "5101:CM1:0.0.0.0:0");
    let event = "<EstablishedEvent><monitorCrossRefID>3</monitorCrossRefID>\
        <establishedConnection><callID>9</callID><deviceID>5101:CM1:0.0.0.0:0</deviceID></establishedConnection>\
        <answeringDevice><deviceIdentifier>5101:CM1:0.0.0.0:0</deviceIdentifier></answeringDevice>\
        <callingDevice><deviceIdentifier>5102:CM1:1.2.3.4:0</deviceIdentifier></callingDevice>\
        <calledDevice><deviceIdentifier>5101:CM1:0.0.0.0:0</deviceIdentifier></calledDevice>\
        <lastRedirectionDevice><notKnown/></lastRedirectionDevice>\
        <localConnectionInfo>connected</localConnectionInfo><cause>normal</cause></EstablishedEvent>";
    let [Output::Received(Received::Event(Event { xref, body }))] = &reply(&mut driver, 9999, event)[..] else {
        panic!("not an event")
    };
    let EventBody::Established { connection, answering, calling, local, .. } = body else { panic!("{body:?}") };
    assert_eq!((xref.as_str(), connection.device.as_str()), ("3", "5101"));
    assert_eq!((answering.as_device(), calling.as_device()), (Some("5101"), Some("5102")));
    assert_eq!(*local, Some(LocalState::Connected));
    let clear = Service::ClearConnection { connection: connection.clone(), reason: None };
    let (_, clear) = one(&driver.send(InvokeId(4), &clear, NOW).unwrap());
    let device = "<deviceID typeOfNumber=\"other\" mediaClass=\"notKnown\">5101:CM1:0.0.0.0:0</deviceID>";
    assert!(clear.contains(device), "{clear}");
}

#[test]
fn an_aes_is_asked_for_the_state_of_its_switch() {
    let mut driver = logged_in("S1");
    let (invoke, register) = one(&driver.send_own(LinkRequest::QueryStatus, NOW).unwrap());
    assert!(register.contains("<SystemRegister ") && register.contains("<avaya:switchName>CM1</avaya:switchName>"));
    let granted = "<SystemRegisterResponse><sysStatRegisterID>50001</sysStatRegisterID></SystemRegisterResponse>";
    let outputs = reply(&mut driver, invoke, granted);
    assert_eq!(outputs.last(), Some(&Output::Received(Received::Noise)), "a heartbeat, and not yet a status");
    let (invoke, query) = written(&outputs).remove(0);
    let expected = concat!(
        "<sysStatRegisterID>50001</sysStatRegisterID><extensions><privateData><private>",
        r#"<avaya:RequestSystemStatusPrivateData xmlns:avaya="http://www.avaya.com/csta"><avaya:getTlinkStatus>"#,
        "<avaya:switchName>CM1</avaya:switchName></avaya:getTlinkStatus></avaya:RequestSystemStatusPrivateData>",
        "</private></privateData></extensions></RequestSystemStatus>",
    );
    assert!(query.ends_with(expected), "{query}");
    let status = |word: &str| {
        format!("<RequestSystemStatusResponse><systemStatus>{word}</systemStatus></RequestSystemStatusResponse>")
    };
    assert_eq!(
        reply(&mut driver, invoke, &status("normal")),
        [Output::Received(Received::Status(SystemStatus::Usable))]
    );
    let (invoke, again) = one(&driver.send_own(LinkRequest::QueryStatus, NOW).unwrap());
    assert_eq!(again, query, "it registers once");
    assert_eq!(
        reply(&mut driver, invoke, &status("disabled")),
        [Output::Received(Received::Status(SystemStatus::SwitchLost))]
    );
    let report = "<SystemStatus><systemStatus>disabled</systemStatus></SystemStatus>";
    let lost = Received::StatusReport { invoke: 3, status: SystemStatus::SwitchLost };
    assert_eq!(reply(&mut driver, 3, report), [Output::Received(lost)]);
}

#[test]
fn an_aes_without_system_register_is_asked_all_the_same() {
    let mut driver = logged_in("S1");
    let (invoke, _) = one(&driver.send_own(LinkRequest::QueryStatus, NOW).unwrap());
    let failed = "<CSTAErrorCode><operation>serviceNotSupported</operation></CSTAErrorCode>";
    let (_, query) = written(&reply(&mut driver, invoke, failed)).remove(0);
    assert!(query.contains("<RequestSystemStatus ") && !query.contains("sysStatRegisterID"), "{query}");
    driver.connected();
    driver.send_own(LinkRequest::Login, NOW).unwrap();
    assert!(
        one(&driver.send_own(LinkRequest::QueryStatus, NOW).unwrap()).1.contains("<SystemRegister "),
        "a new connection registers"
    );
}

#[test]
fn a_parameter_the_aes_refuses_is_left_out_of_the_second_request() {
    let mut driver = logged_in("S1");
    named(&mut driver, "5101", "5101:CM1:0.0.0.0:0");
    named(&mut driver, "5102", "5102:CM1:0.0.0.0:0");
    let correlator = Some("3336".into());
    let call = Service::MakeCall { calling: "5101".into(), called: "5102".into(), auto_originate: None, correlator };
    let (invoke, first) = one(&driver.send(InvokeId(5), &call, NOW).unwrap());
    let failed = "<CSTAErrorCode><operation>invalidParameterValue</operation></CSTAErrorCode>";
    let outputs = reply(&mut driver, invoke, failed);
    assert!(matches!(outputs[0], Output::WriteFor { invoke_id: InvokeId(5), .. }), "{outputs:?}");
    let without = first.replace("<correlatorData><string>3336</string></correlatorData>", "");
    assert_eq!(written(&outputs).remove(0).1, without);
}
