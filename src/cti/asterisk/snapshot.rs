//! Snapshots of devices and calls, computed from the channels.

use std::collections::BTreeMap;

use lyncpin_proto::csta::{CallInSnapshot, ConnectionId, DeviceRef, Failure, Outcome, PartyInSnapshot};
use lyncpin_proto::id::Timestamp;

use super::block::Action;
use super::originated::Purpose;
use super::view::{Legs, view};
use super::watch::query;
use super::{AsteriskDriver, InvokeId, Output, Received};

/// Prefix of the ActionID of the ping for which a snapshot waits.
pub const SNAPSHOT: &str = "snapshot";

/// A session concludes from a snapshot that an unanswered command was not carried out. But an Asterisk that only pauses
/// still carries it out. So after a time-out, snapshots wait for a ping, which Asterisk answers after all earlier actions.
#[derive(Debug, Default)]
pub struct Doubt {
    has_timed_out: bool,
    /// The device of each snapshot that waits.
    waiting: BTreeMap<InvokeId, String>,
}

impl Doubt {
    pub fn timed_out(&mut self, invoke_id: InvokeId) {
        self.has_timed_out = true;
        self.waiting.remove(&invoke_id);
    }
}

impl AsteriskDriver {
    /// The calls as last reported to the device's monitors, so that the next event continues from there.
    fn legs_of(&self, device: &str, now: Timestamp) -> Legs {
        self.monitors.reported(device).cloned().unwrap_or_else(|| view(&self.channels, device, now).legs)
    }

    /// Returns the answer, or the ping for which it waits.
    pub(super) fn begin_snapshot(&mut self, invoke_id: InvokeId, device: &str, now: Timestamp) -> Output {
        if self.doubt.has_timed_out {
            self.doubt.waiting.insert(invoke_id, device.to_owned());
            return query(Action::new("Ping"), SNAPSHOT, &invoke_id.0.to_string());
        }
        Output::Received(Received::Answer { invoke_id, outcome: self.snapshot_device(device, now) })
    }

    /// Asterisk has answered the ping of the snapshot with this invoke id. `None`: that snapshot has timed out.
    pub(super) fn confirm_snapshot(&mut self, invoke_id: &str, now: Timestamp) -> Option<Output> {
        let invoke_id = InvokeId(invoke_id.parse().ok()?);
        let device = self.doubt.waiting.remove(&invoke_id)?;
        self.doubt.has_timed_out = false;
        Some(self.begin_snapshot(invoke_id, &device, now))
    }

    pub(super) fn snapshot_device(&self, device: &str, now: Timestamp) -> Outcome {
        let listed = |(id, leg): (String, super::view::Leg)| CallInSnapshot {
            connection: ConnectionId::new(id, device),
            states: std::iter::once(leg.call.local).chain(leg.call.parties.into_values()).collect(),
        };
        let calls = self.legs_of(device, now).into_iter().map(listed).collect();
        Outcome::SnapshotDevice { calls, service_xref: None }
    }

    pub(super) fn snapshot_call(&self, call: &ConnectionId, now: Timestamp) -> Outcome {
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
