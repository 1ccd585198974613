//! Marks the parties of a phone system whose driver cannot, if the meaning of their digits depends on their origin.
//!
//! In CSTA, only the event that begins a call shows whether a party was called or has called. The link keeps that origin
//! for the phones to which the call is handed on, and for snapshots.

use std::collections::VecDeque;

use lyncpin_proto::csta::{DeviceRef, Event, EventBody, LocalState, Outcome};
use lyncpin_proto::machine::dial_plan::Origin;
use lyncpin_proto::machine::party::Party;

/// An older party is forgotten, and is uncertain if it is then handed on.
const PARTIES_MAX: usize = 1_024;

/// The origins of the outside parties in the running calls of one link.
pub(super) struct PartyOrigins {
    depends_on_origin: Box<dyn Fn(&str) -> bool + Send>,
    /// The newest first.
    seen: VecDeque<SeenParty>,
}

/// An outside party of a running call. Its digits alone may be another number in another call.
struct SeenParty {
    call: String,
    digits: String,
    origin: Origin,
    /// The party is forgotten when the call ends at this monitor. `None`: at any one, because it was handed on.
    monitor: Option<String>,
}

/// All ids that an event gives its call, before and after a transfer or conference.
fn calls_of(event: &mut EventBody) -> Vec<String> {
    event.connections_mut().into_iter().map(|connection| connection.call.clone()).collect()
}

impl PartyOrigins {
    pub fn new(depends_on_origin: impl Fn(&str) -> bool + Send + 'static) -> Self {
        Self { depends_on_origin: Box::new(depends_on_origin), seen: VecDeque::new() }
    }

    pub fn note_event(&mut self, event: &mut Event) {
        if event.body.is_handed_on() {
            self.hand_on(&mut event.body);
        }
        match &event.body {
            EventBody::Originated { called, .. } => self.note(event, called, Origin::Called),
            body if body.is_handed_on() => {}
            EventBody::Delivered { calling, local: Some(LocalState::Alerting), .. }
            | EventBody::Offered { calling, local: Some(LocalState::Alerting), .. } => {
                self.note(event, calling, Origin::Caller)
            }
            EventBody::CallCleared { call: connection, .. }
            | EventBody::ConnectionCleared { connection, local: Some(LocalState::Null) | None, .. } => {
                let is_elsewhere = |party: &SeenParty| party.monitor.as_ref().is_some_and(|xref| *xref != event.xref);
                self.seen.retain(|party| party.call != connection.call || is_elsewhere(party));
            }
            _ => {}
        }
    }

    pub fn mark_event(&self, event: &mut EventBody) {
        // After a pickup or an unpark, the party may first appear with the answer.
        let may_be_new = event.is_handed_on() || matches!(event, EventBody::Established { .. });
        if self.seen.is_empty() || !may_be_new {
            return;
        }
        let calls = calls_of(event);
        event.for_each_device_mut(|device| self.mark_device(device, &calls));
        event.for_each_connection_mut(|connection| self.mark(&mut connection.device, &calls));
    }

    pub fn mark_snapshot(&self, outcome: &mut Outcome) {
        let Outcome::SnapshotCall { parties, .. } = outcome else { return };
        let calls = Vec::from_iter(parties.iter().map(|party| party.connection.call.clone()));
        outcome.for_each_device_mut(|device| self.mark_device(device, &calls));
        outcome.for_each_connection_mut(|connection| self.mark(&mut connection.device, &calls));
    }

    fn note(&mut self, event: &Event, device: &DeviceRef, origin: Origin) {
        if let (Some(call), Some(digits)) = (event.body.call(), device.as_device())
            && (self.depends_on_origin)(digits)
        {
            let monitor = Some(event.xref.clone());
            self.seen.truncate(PARTIES_MAX - 1);
            self.seen.push_front(SeenParty { call: call.to_owned(), digits: digits.to_owned(), origin, monitor });
        }
    }

    fn hand_on(&mut self, event: &mut EventBody) {
        let calls = calls_of(event);
        let next = match event {
            EventBody::Transferred { connections, .. } | EventBody::Conferenced { connections, .. } => {
                connections.iter().filter_map(|row| row.new.as_ref()).find(|new| !new.call.is_empty())
            }
            _ => None,
        };
        for party in self.seen.iter_mut().filter(|party| calls.contains(&party.call)) {
            party.monitor = None;
            if let Some(next) = next {
                party.call.clone_from(&next.call);
            }
        }
    }

    /// `None`: no such party was seen, or one of each origin.
    fn origin(&self, digits: &str, calls: &[String]) -> Option<Origin> {
        let mut parties = self.seen.iter().filter(|party| calls.contains(&party.call) && party.digits == digits);
        let origin = parties.next()?.origin;
        parties.all(|party| party.origin == origin).then_some(origin)
    }

    fn mark_device(&self, device: &mut DeviceRef, calls: &[String]) {
        if let DeviceRef::Device(device) = device {
            self.mark(device, calls);
        }
    }

    /// `calls`: the ids of the party's call.
    fn mark(&self, device: &mut String, calls: &[String]) {
        if let Some(origin) = self.origin(device, calls) {
            *device = Party { device: device.as_str(), origin }.to_string();
        }
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_proto::csta::{ConnectionId, ConnectionListItem, RedirectionRef};

    use super::*;

    const DIGITS: &str = "030555012";

    fn at(call: &str) -> ConnectionId {
        ConnectionId::new(call, "5101")
    }

    fn dialled(call: &str) -> EventBody {
        let [calling, called] = ["5101", DIGITS].map(DeviceRef::device);
        EventBody::Originated { connection: at(call), calling, called, local: None, cause: String::new() }
    }

    fn ringing(call: &str) -> EventBody {
        EventBody::Delivered {
            connection: at(call),
            alerting: DeviceRef::default(),
            calling: DeviceRef::device(DIGITS),
            called: DeviceRef::default(),
            last_redirection: RedirectionRef::default(),
            local: Some(LocalState::Alerting),
            cause: String::new(),
        }
    }

    fn transferred(call: &str, next: &str) -> EventBody {
        EventBody::Transferred {
            primary: at(call),
            secondary: None,
            transferring: DeviceRef::default(),
            transferred_to: DeviceRef::default(),
            connections: vec![ConnectionListItem { new: Some(at(next)), ..ConnectionListItem::default() }],
            local: None,
            cause: String::new(),
        }
    }

    fn cleared(call: &str) -> EventBody {
        EventBody::CallCleared { call: at(call), cause: String::new() }
    }

    #[test]
    fn an_origin_belongs_to_one_call_follows_its_transfer_and_ends_with_it() {
        for (events, of_call_2) in [
            (vec![("a", dialled("1"))], None),
            (vec![("a", dialled("2")), ("b", ringing("3"))], Some(Origin::Called)),
            (vec![("a", ringing("1")), ("a", transferred("1", "2"))], Some(Origin::Caller)),
            (vec![("a", ringing("1")), ("a", transferred("1", "2")), ("b", cleared("2"))], None),
            (vec![("a", ringing("1")), ("a", dialled("2")), ("a", transferred("1", "2"))], None),
            (vec![("a", ringing("2")), ("b", ringing("2")), ("b", cleared("2"))], Some(Origin::Caller)),
            (vec![("a", dialled("2")), ("a", cleared("2"))], None),
        ] {
            let mut origins = PartyOrigins::new(|digits| digits == DIGITS);
            for (xref, body) in events.clone() {
                origins.note_event(&mut Event { xref: xref.to_owned(), body });
            }
            assert_eq!(origins.origin(DIGITS, &["2".to_owned()]), of_call_2, "{events:?}");
        }
    }
}
