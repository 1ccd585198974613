//! Answers from the session's own view: the client's snapshots, and refusals of commands for a call that does not exist.

use super::pbx::{Coverage, hide_trunk};
use super::{Context, Session, Waiting};
use crate::csta::{CallInSnapshot, ConnectionId, DeviceRef, Failure, LocalState, Outcome, PartyInSnapshot, Service};
use crate::machine::call::Call;
use crate::machine::effect::Effect;

impl Session {
    /// Whether this is a snapshot that is not sent to the PBX. No command waits behind it.
    pub(super) fn is_answered_from_view(&self, service: &Service) -> bool {
        matches!(service, Service::SnapshotDevice { .. } | Service::SnapshotCall { .. }) && !self.monitors.is_empty()
    }

    pub(super) fn serve_snapshot(&mut self, cx: Context<'_>, request: Waiting, effects: &mut Vec<Effect>) {
        let mut outcome = match self.coverage() {
            Coverage::Complete => self.snapshot(cx, &request.service),
            Coverage::Pending => return self.wait(cx, request, effects),
            Coverage::Failed => Outcome::Failed(Failure::resource_out_of_service()),
        };
        outcome.for_each_device_mut(|device| hide_trunk(&self.line, device));
        self.answer_service(cx, &request.open, &request.namespace, outcome, effects);
    }

    /// The coverage that a command depends on. A client can have a call's id from an earlier session.
    pub(super) fn coverage_for(&self, service: &Service) -> Coverage {
        let mut has_unknown_call = false;
        service
            .clone()
            .for_each_connection_mut(|connection| has_unknown_call |= !self.calls.contains(&connection.call));
        if has_unknown_call && !self.monitors.is_empty() { self.coverage() } else { Coverage::Complete }
    }

    /// Answers from the session's own view, which matches the events sent to the client. A PBX may promise a
    /// list and never send it.
    fn snapshot(&self, cx: Context<'_>, query: &Service) -> Outcome {
        match query {
            Service::SnapshotDevice { device } if !self.is_own(cx, device) => {
                Outcome::Failed(Failure::invalid_device_id())
            }
            Service::SnapshotCall { call } => match self.calls.0.get(&call.call) {
                Some(existing) => self.snapshot_of_call(&call.call, existing),
                None => Outcome::Failed(no_such_call(query)),
            },
            _ => self.snapshot_of_device(),
        }
    }

    /// Lists the phone's own connection first.
    fn snapshot_of_call(&self, id: &str, call: &Call) -> Outcome {
        let mut parties = vec![party_in_snapshot(id, &self.line, call.local)];
        for (device, state) in &call.parties {
            parties.push(party_in_snapshot(id, device, *state));
        }
        Outcome::SnapshotCall {
            parties,
            calling: Some(call.calling.clone()),
            called: Some(call.called.clone()),
            correlator: None,
        }
    }

    fn snapshot_of_device(&self) -> Outcome {
        let mut calls = Vec::new();
        for (id, call) in &self.calls.0 {
            let mut states = vec![call.local];
            states.extend(call.parties.values().copied());
            calls.push(CallInSnapshot { connection: ConnectionId::new(id.as_str(), self.line.as_str()), states });
        }
        Outcome::SnapshotDevice { calls, service_xref: None }
    }
}

fn party_in_snapshot(call: &str, device: &str, state: LocalState) -> PartyInSnapshot {
    PartyInSnapshot {
        device: DeviceRef::device(device),
        connection: ConnectionId::new(call, device),
        state: Some(state),
    }
}

/// The refusal when a service names a call this line does not have.
pub(super) fn no_such_call(service: &Service) -> Failure {
    match service {
        Service::AnswerCall { .. } | Service::DeflectCall { .. } => Failure::no_call_to_answer(),
        Service::ClearConnection { .. } => Failure::no_connection_to_clear(),
        Service::ClearCall { .. } => Failure::no_call_to_clear(),
        Service::RetrieveCall { .. } => Failure::no_held_call(),
        _ => Failure::invalid_connection_id(),
    }
}
