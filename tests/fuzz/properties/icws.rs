//! The link to a contact centre: the messages of its HTTP client, and the stream of events.

use lyncpin_config::{Cti, PhoneSystem, Secret};
use lyncpin_core::link::{InvokeId, LinkRequest};
use lyncpin_cti::Output;
use lyncpin_cti::icws::sse::EventReader;
use lyncpin_protocol::csta::{ConnectionId, MonitorObject, Service};
use lyncpin_protocol::id::Timestamp;

use super::deliveries;

const NOW: Timestamp = Timestamp(1_000_000);

/// The events do not depend on how the bytes are split.
pub fn events(data: &[u8]) {
    let came = deliveries(data).map(|pieces| {
        let mut reader = EventReader::default();
        pieces.into_iter().map(|piece| reader.received(piece)).collect::<Result<Vec<_>, _>>().map(|all| all.concat())
    });
    assert!(came.iter().all(|other| *other == came[0]), "the pieces change what is read");
}

/// The result does not depend on how the bytes are split, and each timer is later than the one before.
pub fn conversation(data: &[u8]) {
    let mut link = Cti::lab();
    link.address.system = PhoneSystem::Icws;
    let came = deliveries(data).map(|pieces| {
        let mut driver = lyncpin_cti::driver(&link, &Secret::new("a password"));
        driver.connected();
        let mut came: Vec<Output> = driver.send_own(LinkRequest::Login, NOW).expect("a log-in can be written");
        let monitor =
            |device: &str| Service::MonitorStart { object: MonitorObject::Device(device.to_owned()), line: None };
        for (invoke_id, device) in [(1, "5101"), (2, "5102")] {
            came.extend(driver.send(InvokeId(invoke_id), &monitor(device), NOW).expect("a link takes a service"));
        }
        for piece in pieces {
            came.extend(driver.received(piece, NOW).ok()?);
        }
        let (held, active) = (ConnectionId::new("1001", "5101"), ConnectionId::new("1002", "5101"));
        let services = [
            Service::HoldCall { call: active.clone() },
            Service::TransferCall { held: held.clone(), active: active.clone() },
            Service::ConferenceCall { held, active },
            Service::SnapshotDevice { device: "5101".to_owned() },
        ];
        for (invoke_id, service) in (10..).zip(&services) {
            came.extend(driver.send(InvokeId(invoke_id), service, NOW).expect("a link takes a service"));
        }
        for _ in 0..20 {
            let Some(at) = driver.deadline() else { break };
            came.extend(driver.tick(at).expect("time breaks no link"));
            assert!(driver.deadline().is_none_or(|next| next > at), "the next deadline is later");
        }
        Some(came)
    });
    let [whole, others @ ..] = &came;
    assert!(others.iter().all(|other| other == whole), "the pieces change what is read");
}
