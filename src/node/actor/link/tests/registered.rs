//! Which phones are registered, for a user who chooses among them.

use std::sync::Arc;

use actix::Actor;
use lyncpin_protocol::csta::{DeviceRef, Event, EventBody, Failure, Outcome};
use lyncpin_protocol::id::SessionId;
use tokio::sync::oneshot;

use super::rig::{Rig, fast, in_stopped_time, monitor};
use crate::actor::link::LinkActor;
use crate::actor::link::phone_probe::PhoneProbe;

#[test]
fn a_phone_is_registered_unregistered_or_unknown() {
    in_stopped_time(async {
        let (rig, mut pbx) = Rig::up(fast()).await;
        let devices = ["5101", "5102", "5103", "5104"];
        let (answer, answered) = oneshot::channel();
        let (id, mail) = (SessionId::new("phones"), Arc::new(LinkActor::mail(&rig.link)));
        PhoneProbe::new(id, mail, devices.map(str::to_owned).to_vec(), answer).start();
        let monitoring = |xref: &str| Outcome::MonitorStart { xref: xref.into(), existing_calls: None };
        let outcomes = [
            monitoring("1"),
            monitoring("2"),
            Outcome::Failed(Failure::device_out_of_service()),
            Outcome::Failed(Failure::invalid_device_id()),
        ];
        for (device, outcome) in devices.into_iter().zip(outcomes) {
            let (invoke, service) = pbx.service().await;
            assert_eq!(service, monitor(device));
            pbx.outcome(invoke, outcome).await;
        }
        // Some phone systems monitor the phone and then report that it is not there.
        let body = EventBody::OutOfService { device: DeviceRef::device("5102"), cause: None };
        pbx.event(Event { xref: "2".into(), body }).await;
        let registered: Vec<(String, bool)> = answered.await.expect("an answer").into_iter().collect();
        let expected = [("5101", true), ("5102", false), ("5103", false)];
        assert_eq!(registered, expected.map(|(device, is)| (device.to_owned(), is)));
    });
}
