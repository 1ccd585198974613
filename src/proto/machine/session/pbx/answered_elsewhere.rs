//! If another phone answers a call that rings here, the call ends for the client.
//!
//! Some phone systems keep a bridged appearance at this phone after a pickup or coverage. Its monitor then receives the
//! other phone's Established, and no event of its own until the call ends. The client gets ConnectionCleared instead,
//! and nothing more of that call unless it returns to this phone. A call that finds the phone busy is hidden likewise.

use std::collections::VecDeque;

use crate::csta::{ConnectionId, DeviceRef, EventBody, LocalState};
use crate::machine::call::{CALLS_MAX, Calls, is_turned_away};
use crate::machine::call_journal::result::is_answered_elsewhere;
use crate::machine::device::is_address;

/// The calls that are hidden from the client, newest first.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct AnsweredElsewhere(VecDeque<(String, Reason)>);

#[derive(Clone, Copy, Debug, PartialEq)]
enum Reason {
    Answered,
    /// The call has no appearance here. So if a snapshot shows that it rings, it has returned.
    Busy,
}

impl AnsweredElsewhere {
    /// Whether another phone has answered this call.
    pub fn contains(&self, call: &str) -> bool {
        self.reason(call) == Some(Reason::Answered)
    }

    fn reason(&self, call: &str) -> Option<Reason> {
        self.0.iter().find(|(id, _)| id == call).map(|(_, reason)| *reason)
    }

    fn insert(&mut self, call: &str, reason: Reason) {
        self.0.retain(|(id, _)| id != call);
        self.0.truncate(CALLS_MAX - 1);
        self.0.push_front((call.to_owned(), reason));
    }

    /// Returns the event that the client gets for this translated one, if any.
    pub fn filter(&mut self, line: &str, calls: &Calls, event: EventBody) -> Option<EventBody> {
        let Some(connection) = event.connection() else { return Some(event) };
        let id = connection.call.clone();
        if is_turned_away(line, calls, &event) {
            self.insert(&id, Reason::Busy);
            return None;
        }
        if stops_ringing(line, calls, &event) {
            self.insert(&id, Reason::Answered);
            // A mailbox may have answered, so only the phone system's own cause may claim a pickup.
            let cause = event.cause().filter(|cause| is_answered_elsewhere(cause)).unwrap_or("normalClearing");
            return Some(EventBody::ConnectionCleared {
                connection: ConnectionId::new(id, line),
                releasing: DeviceRef::device(line),
                local: Some(LocalState::Null),
                cause: cause.to_owned(),
            });
        }

        let Some(reason) = self.reason(&id) else { return Some(event) };
        if calls.contains(&id) {
            return Some(event);
        }

        // The call is at another phone. It stays hidden, also under a new id, until it returns to this one.
        match &event {
            EventBody::Transferred { secondary, connections, .. }
            | EventBody::Conferenced { secondary, connections, .. } => {
                if secondary.as_ref().is_some_and(|old| calls.contains(&old.call)) {
                    return Some(event);
                }
                for new in connections.iter().filter_map(|item| item.new.as_ref()) {
                    self.insert(&new.call, reason);
                }
                None
            }
            EventBody::ServiceInitiated { .. }
            | EventBody::Originated { .. }
            | EventBody::Offered { .. }
            | EventBody::Delivered { .. }
            | EventBody::Established { .. }
                if connection.device == line =>
            {
                self.0.retain(|(other, _)| *other != id);
                Some(event)
            }
            _ => None,
        }
    }
}

/// Whether the event is another phone's answer to a call that rings here. A conference rings on when others answer.
fn stops_ringing(line: &str, calls: &Calls, event: &EventBody) -> bool {
    let EventBody::Established { connection, calling, local, cause, .. } = event else { return false };
    let Some(call) = calls.0.get(&connection.call) else { return false };
    if call.local != LocalState::Alerting || matches!(local, Some(LocalState::Connected | LocalState::Hold)) {
        return false;
    }

    let answering = connection.device.as_str();
    let callers = [calling.as_device(), call.calling.as_device()];
    // A phone also rings to prompt its user for an outgoing call.
    if answering == line
        || !is_address(answering)
        || callers.contains(&Some(answering))
        || callers.contains(&Some(line))
    {
        return false;
    }

    if matches!(cause.as_str(), "conference" | "singleStepConference") {
        return false;
    }

    // It is a conference too if the answering party talks already, or if several parties do.
    let mut talking = Vec::new();
    for (party, state) in &call.parties {
        if matches!(state, LocalState::Connected | LocalState::Hold) {
            talking.push(party.as_str());
        }
    }
    talking.len() <= 1 && !talking.contains(&answering)
}
