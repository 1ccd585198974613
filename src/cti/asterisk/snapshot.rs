//! Snapshots of devices and calls, computed from the channels without a request to Asterisk.

use lyncpin_proto::csta::{CallInSnapshot, ConnectionId, DeviceRef, Failure, Outcome, PartyInSnapshot};
use lyncpin_proto::id::Moment;

use super::AsteriskDriver;
use super::originated::Purpose;
use super::view::{Legs, view};

impl AsteriskDriver {
    /// The calls as last reported to the device's monitors, so that the next event continues from there.
    fn legs_of(&self, device: &str, now: Moment) -> Legs {
        self.monitors.reported(device).cloned().unwrap_or_else(|| view(&self.channels, device, now).legs)
    }

    pub(super) fn snapshot_device(&self, device: &str, now: Moment) -> Outcome {
        let listed = |(id, leg): (String, super::view::Leg)| CallInSnapshot {
            connection: ConnectionId::new(id, device),
            states: std::iter::once(leg.call.local).chain(leg.call.parties.into_values()).collect(),
        };
        let calls = self.legs_of(device, now).into_iter().map(listed).collect();
        Outcome::SnapshotDevice { calls, service_xref: None }
    }

    pub(super) fn snapshot_call(&self, call: &ConnectionId, now: Moment) -> Outcome {
        let Some(leg) = self.legs_of(&call.device, now).remove(&call.call) else {
            return Outcome::Failed(Failure::invalid_call_id());
        };
        let local_party = std::iter::once((call.device.clone(), leg.call.local));
        let party = |(device, state): (String, _)| PartyInSnapshot {
            connection: ConnectionId::new(call.call.as_str(), device.as_str()),
            device: DeviceRef::Device(device),
            state: Some(state),
        };
        let intent = if let Some(Purpose::Call(intent)) = Purpose::of(&call.call) { Some(intent) } else { None };
        Outcome::SnapshotCall {
            parties: local_party.chain(leg.call.parties).map(party).collect(),
            calling: Some(leg.call.calling),
            called: Some(leg.call.called),
            correlator: intent.map(|intent| intent.bytes().map(|byte| format!("{byte:02x}")).collect()),
        }
    }
}
