//! Answers a client that requests its calls.

use super::service::no_such_call;
use super::{Context, Session};
use crate::csta::{CallInSnapshot, ConnectionId, DeviceRef, Failure, LocalState, Outcome, PartyInSnapshot, Service};
use crate::machine::call::Call;

impl Session {
    /// Answers from the session's own view, which matches the events sent to the client. A PBX may promise a
    /// list and never send it.
    pub(super) fn snapshot(&self, cx: Context<'_>, question: &Service) -> Outcome {
        let local_connection = |id: &str| ConnectionId::new(id, self.line.as_str());
        match question {
            Service::SnapshotDevice { device } if !self.is_own(cx, device) => {
                Outcome::Failed(Failure::invalid_device_id())
            }
            Service::SnapshotCall { call } => {
                let Some(existing) = self.calls.0.get(&call.call) else {
                    return Outcome::Failed(no_such_call(question));
                };
                let party = |(device, state): (&String, &LocalState)| PartyInSnapshot {
                    device: DeviceRef::device(device.as_str()),
                    connection: ConnectionId::new(call.call.as_str(), device.as_str()),
                    state: Some(*state),
                };
                let line = (&self.line, &existing.local);
                Outcome::SnapshotCall {
                    parties: std::iter::once(line).chain(&existing.parties).map(party).collect(),
                    calling: Some(existing.calling.clone()),
                    called: Some(existing.called.clone()),
                    correlator: None,
                }
            }
            _ => {
                let states = |call: &Call| std::iter::once(call.local).chain(call.parties.values().copied()).collect();
                let listed = |(id, call): (&String, &Call)| CallInSnapshot {
                    connection: local_connection(id),
                    states: states(call),
                };
                Outcome::SnapshotDevice { calls: self.calls.0.iter().map(listed).collect(), service_xref: None }
            }
        }
    }
}
