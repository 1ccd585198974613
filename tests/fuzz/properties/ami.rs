//! The link to an Asterisk: its lines, and their effect on a driver with monitors and open services.

use lyncpin_config::{Cti, PhoneSystem, Secret};
use lyncpin_core::link::{InvokeId, LinkRequest};
use lyncpin_cti::Output;
use lyncpin_protocol::csta::{ConnectionId, MonitorObject, Service};
use lyncpin_protocol::id::Timestamp;

use super::deliveries;

const NOW: Timestamp = Timestamp(1_000_000);

/// The result does not depend on how the bytes are split, and everything pending ends after its time limit.
pub fn conversation(data: &[u8]) {
    let mut link = Cti::lab();
    link.address.system = PhoneSystem::Asterisk;
    link.astdb = "freepbx".parse().expect("a preset");
    let came = deliveries(data).map(|pieces| {
        let mut driver = lyncpin_cti::driver(&link, &Secret::new("a password"));
        driver.connected();
        let opened = [driver.send_own(LinkRequest::Login, NOW), driver.send_own(LinkRequest::QueryStatus, NOW)];
        assert!(opened.iter().all(Result::is_ok));
        let monitor =
            |device: &str| Service::MonitorStart { object: MonitorObject::Device(device.to_owned()), line: None };
        let call = Service::MakeCall {
            calling: "5101".to_owned(),
            called: "5102".to_owned(),
            auto_originate: None,
            correlator: Some("303132332d31".to_owned()),
        };
        let services = [monitor("5101"), monitor("5102"), call, Service::GetForwarding { device: "5101".to_owned() }];
        let mut came: Vec<Output> = Vec::new();
        for (invoke_id, service) in (1..).zip(&services) {
            came.extend(driver.send(InvokeId(invoke_id), service, NOW).expect("a link takes a service"));
        }
        for piece in pieces {
            came.extend(driver.received(piece, NOW).ok()?);
        }
        let call = ConnectionId::new("lyncpin-0123-1", "5101");
        for (invoke_id, service) in (10..).zip([Service::HoldCall { call: call.clone() }, Service::AnswerCall { call }])
        {
            came.extend(driver.send(InvokeId(invoke_id), &service, NOW).expect("a link takes a service"));
        }
        for _ in 0..1_000 {
            let Some(at) = driver.deadline() else { return Some(came) };
            came.extend(driver.tick(at).expect("time breaks no link"));
            assert!(driver.deadline().is_none_or(|next| next > at), "the next deadline is later");
        }
        panic!("time ends nothing");
    });
    let [whole, others @ ..] = &came;
    assert!(others.iter().all(|other| other == whole), "the pieces change what is read");
}
