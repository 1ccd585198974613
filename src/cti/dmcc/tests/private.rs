//! Exceptions, the states of switches, and the release of device ids, in the forms of Avaya's schemas.

use super::*;

const NOISE: Output = Output::Received(Received::Noise);

fn exception(class: &str, message: &str, code: &str) -> String {
    format!(
        "<CSTAException xmlns=\"http://www.avaya.com/csta\"><exceptionClass>ch.ecma.csta.errors.{class}</exceptionClass>\
         <message>{message}</message><stackTrace>at a.b.C</stackTrace>{code}</CSTAException>"
    )
}

fn status(root: &str, word: &str, links: &[(&str, &str)]) -> String {
    let link = |(switch, state): &(&str, &str)| {
        format!(
            "<switchTlinkStatus><switchName>{switch}</switchName><tlinkStatus>{state}</tlinkStatus></switchTlinkStatus>"
        )
    };
    let links: String = links.iter().map(link).collect();
    format!(
        "<{root}><systemStatus>{word}</systemStatus><extensions><privateData><private>\
         <{root}PrivateData>{links}</{root}PrivateData></private></privateData></extensions></{root}>"
    )
}

fn registered() -> DmccDriver {
    let mut driver = logged_in("S1");
    let (invoke, _) = one(&driver.send_own(LinkRequest::QueryStatus, NOW).unwrap());
    reply(
        &mut driver,
        invoke,
        "<SystemRegisterResponse><sysStatRegisterID>5</sysStatRegisterID></SystemRegisterResponse>",
    );
    driver
}

/// The ids that the driver releases when its time has come.
fn released(driver: &mut DmccDriver) -> Vec<String> {
    let outputs = driver.tick(driver.deadline().expect("a deadline")).unwrap();
    let id = |(_, body): (u16, String)| {
        let tree = Tree::parse(body.as_bytes()).unwrap();
        assert_eq!((tree.root().name(), tree.namespace()), ("ReleaseDeviceId", "http://www.avaya.com/csta"));
        tree.root().child("device").unwrap().token().into_owned()
    };
    written(&outputs).into_iter().map(id).collect()
}

#[test]
fn an_exception_refuses_its_service_and_is_logged() {
    let code = "<c:CSTAErrorCode xmlns:c=\"x\"><c:stateIncompatibility>invalidDeviceState</c:stateIncompatibility></c:CSTAErrorCode>";
    for (code, failure) in [(code, Failure::invalid_device_state()), ("", Failure::resource_generic())] {
        let mut driver = logged_in("S1");
        named(&mut driver, "5101", "5101:CM1::0");
        // Without a code, it must not be sent again without its correlator.
        let (calling, correlator) = ("5101".to_owned(), Some("3336".into()));
        let call = Service::MakeCall { called: calling.clone(), calling, auto_originate: None, correlator };
        let (invoke, _) = one(&driver.send(InvokeId(5), &call, NOW).unwrap());
        let refused = Received::Answer { invoke_id: InvokeId(5), outcome: Outcome::Failed(failure) };
        assert_eq!(reply(&mut driver, invoke, &exception("Oops", "off hook", code)), [Output::Received(refused)]);
        assert_eq!(driver.take_warnings(), ["the AES reports Oops: off hook"]);
    }
}

#[test]
fn an_exception_also_refuses_the_links_own_requests() {
    let mut driver = logged_in("S1");
    assert_eq!(reply(&mut driver, 9999, &exception("Oops", "", "")), [NOISE]);
    let (invoke, _) = one(&driver.send(InvokeId(1), &Service::SnapshotDevice { device: "77".into() }, NOW).unwrap());
    let refused = Received::Answer { invoke_id: InvokeId(1), outcome: Outcome::Failed(Failure::resource_generic()) };
    assert_eq!(reply(&mut driver, invoke, &exception("Oops", "", "")), [Output::Received(refused), NOISE]);
    let (invoke, _) = one(&driver.send_own(LinkRequest::ResetTimer, NOW).unwrap());
    assert_eq!(reply(&mut driver, invoke, &exception("Oops", "", "")), [Output::Received(Received::TimerRefused)]);
}

#[test]
fn a_refused_password_is_not_sent_again_for_the_old_session() {
    let mut driver = logged_in("S1");
    driver.connected();
    let (invoke, _) = one(&driver.send_own(LinkRequest::Login, NOW).unwrap());
    let refused = Received::LoginRefused(LoginRefusal::Application("Oops: Authentication failed".into()));
    let outputs = reply(&mut driver, invoke, &exception("Oops", "Authentication failed", ""));
    assert_eq!(outputs, [Output::Received(refused)]);
    driver.connected();
    assert!(one(&driver.send_own(LinkRequest::Login, NOW).unwrap()).1.contains("<avaya:sessionID/>"));
}

#[test]
fn the_status_is_that_of_the_link_to_our_switch() {
    use SystemStatus::{SwitchLost, Usable};
    for (word, links, expected) in [
        ("normal", &[("cm1", "tlinkDown")][..], SwitchLost),
        ("normal", &[("CM1", "tlinkUnavailable"), ("CM2", "tlinkUp")], SwitchLost),
        ("disabled", &[("CM2", "tlinkDown"), ("CM1", "tlinkUp")], Usable),
        ("initializing", &[("CM1", "tlinkUp")], SwitchLost),
        ("normal", &[("CM1", "tlinkUp")], Usable),
    ] {
        let mut driver = registered();
        let (invoke, _) = one(&driver.send_own(LinkRequest::QueryStatus, NOW).unwrap());
        let answer = reply(&mut driver, invoke, &status("RequestSystemStatusResponse", word, links));
        assert_eq!(answer, [Output::Received(Received::Status(expected))], "{links:?}");
        let report = reply(&mut driver, 3, &status("SystemStatus", word, links));
        assert_eq!(report, [Output::Received(Received::StatusReport { invoke: 3, status: expected })], "{links:?}");
    }
}

#[test]
fn a_report_about_another_switch_is_only_answered() {
    let outputs = reply(&mut registered(), 3, &status("SystemStatus", "disabled", &[("CM2", "tlinkDown")]));
    let (invoke, answer) = one(&outputs);
    assert_eq!((invoke, answer.contains("<SystemStatusResponse"), &outputs[1..]), (3, true, &[NOISE][..]));
}

#[test]
fn an_aborted_registration_is_made_again() {
    let mut driver = registered();
    reply(&mut driver, 9999, "<SystemRegisterAbort><sysStatRegisterID>5</sysStatRegisterID></SystemRegisterAbort>");
    assert!(one(&driver.send_own(LinkRequest::QueryStatus, NOW).unwrap()).1.contains("<SystemRegister "));
}

#[test]
fn an_id_is_released_when_no_monitor_and_no_service_needs_it() {
    let mut driver = logged_in("S1");
    for device in ["5101", "5102", "5103"] {
        named(&mut driver, device, &format!("{device}:CM1::0"));
    }
    let monitor = Service::MonitorStart { object: MonitorObject::Device("5101".into()), line: None };
    let (invoke, _) = one(&driver.send(InvokeId(1), &monitor, NOW).unwrap());
    reply(&mut driver, invoke, "<MonitorStartResponse><monitorCrossRefID>3</monitorCrossRefID></MonitorStartResponse>");
    driver.send(InvokeId(2), &Service::SnapshotDevice { device: "5102".into() }, NOW).unwrap();
    assert_eq!(released(&mut driver), ["5103:CM1::0"]);

    driver.abandon(InvokeId(2), NOW);
    assert_eq!(released(&mut driver), ["5102:CM1::0"]);
    reply(&mut driver, 9999, "<MonitorStop><monitorCrossRefID>3</monitorCrossRefID></MonitorStop>");
    assert_eq!(released(&mut driver), ["5101:CM1::0"]);
    assert!(one(&driver.send(InvokeId(3), &monitor, NOW).unwrap()).1.contains("<GetThirdPartyDeviceId "));
}

#[test]
fn only_a_missing_subscription_names_the_setting_of_a_sip_station() {
    let failures =
        [Failure::subscribed_generic(), Failure::trunk_limit_exceeded(), Failure::invalid_connection_state()];
    let remedies = failures.map(|failure| station_remedy(&failure).unwrap_or_default());
    assert_eq!(remedies.map(|remedy| remedy.contains("3PCC")), [true, false, false]);
}
