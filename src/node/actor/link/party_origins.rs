//! Marks whether an outside party was called or has called, if the meaning of its digits depends on that.
//!
//! After a transfer, the events of the new phone do not show it, and a snapshot never does. But the link has seen the call
//! begin at the first phone, or its driver knows.

use std::collections::VecDeque;

use lyncpin_cti::Driver;
use lyncpin_proto::csta::{DeviceRef, Event, EventBody, LocalState, Outcome};
use lyncpin_proto::machine::dial_plan::{CALLED, CALLER};
use lyncpin_proto::machine::whole_call::CallNews;

/// An older party is forgotten, and is uncertain if it is then handed on.
const PARTIES_MAX: usize = 1_024;

pub(super) struct PartyOrigins {
    depends_on_origin: Box<dyn Fn(&str) -> bool + Send>,
    /// The newest first.
    seen: VecDeque<Party>,
}

/// An outside party of a running call. Its digits alone may be another number in another call.
struct Party {
    call: String,
    digits: String,
    context: &'static str,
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
            EventBody::Originated { called, .. } => self.note(event, called, CALLED),
            body if body.is_handed_on() => {}
            EventBody::Delivered { calling, local: Some(LocalState::Alerting), .. }
            | EventBody::Offered { calling, local: Some(LocalState::Alerting), .. } => {
                self.note(event, calling, CALLER)
            }
            EventBody::CallCleared { call: connection, .. }
            | EventBody::ConnectionCleared { connection, local: Some(LocalState::Null) | None, .. } => {
                let is_elsewhere = |party: &Party| party.monitor.as_ref().is_some_and(|xref| *xref != event.xref);
                self.seen.retain(|party| party.call != connection.call || is_elsewhere(party));
            }
            _ => {}
        }
    }

    pub fn mark_event(&self, event: &mut EventBody, driver: &dyn Driver) {
        let is_handed_on = event.is_handed_on();
        let calls = if is_handed_on { calls_of(event) } else { Vec::new() };
        // An outside caller's digits lead to a line too, if the phone also rings a mobile.
        let called = match event {
            EventBody::Delivered { called, .. } | EventBody::Established { called, .. } if !is_handed_on => {
                Some(called.clone())
            }
            _ => None,
        };
        event.for_each_device_mut(|device| {
            if called.as_ref() != Some(device)
                && let DeviceRef::Device(device) = device
            {
                self.mark(device, &calls, driver);
            }
        });
        event.for_each_connection_mut(|connection| self.mark(&mut connection.device, &calls, driver));
    }

    pub fn mark_snapshot(&self, outcome: &mut Outcome, driver: &dyn Driver) {
        let Outcome::SnapshotCall { parties, calling, called, .. } = outcome else { return };
        let called = called.as_ref().and_then(DeviceRef::as_device);
        let mark = |device: &mut String, calls: &[String]| {
            if Some(device.as_str()) != called {
                self.mark(device, calls, driver);
            }
        };
        if let Some(DeviceRef::Device(calling)) = calling {
            mark(calling, &Vec::from_iter(parties.iter().map(|party| party.connection.call.clone())));
        }
        for party in parties {
            mark(&mut party.connection.device, &[]);
            if let DeviceRef::Device(device) = &mut party.device {
                mark(device, &[]);
            }
        }
    }

    pub fn mark_news(&self, news: &mut CallNews, driver: &dyn Driver) {
        if let CallNews::Changed(change) = news {
            change.parts.iter_mut().for_each(|part| self.mark(&mut part.other.number, &[], driver));
        }
    }

    fn note(&mut self, event: &Event, device: &DeviceRef, context: &'static str) {
        if let (Some(call), Some(digits)) = (event.body.call(), device.as_device())
            && (self.depends_on_origin)(digits)
        {
            let monitor = Some(event.xref.clone());
            self.seen.truncate(PARTIES_MAX - 1);
            self.seen.push_front(Party { call: call.to_owned(), digits: digits.to_owned(), context, monitor });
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
    fn origin(&self, digits: &str, calls: &[String]) -> Option<&'static str> {
        let mut parties = self.seen.iter().filter(|party| calls.contains(&party.call) && party.digits == digits);
        let context = parties.next()?.context;
        parties.all(|party| party.context == context).then_some(context)
    }

    /// `calls`: the ids of the party's call. Empty: the message itself shows the origin.
    fn mark(&self, device: &mut String, calls: &[String], driver: &dyn Driver) {
        if !(self.depends_on_origin)(device) {
            return;
        }
        let context = match driver.has_dialled(device) {
            Some(has_dialled) => has_dialled.then_some(CALLED),
            None => self.origin(device, calls),
        };
        if let Some(context) = context {
            *device = format!("{device};phone-context={context}");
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
            (vec![("a", dialled("2")), ("b", ringing("3"))], Some(CALLED)),
            (vec![("a", ringing("1")), ("a", transferred("1", "2"))], Some(CALLER)),
            (vec![("a", ringing("1")), ("a", transferred("1", "2")), ("b", cleared("2"))], None),
            (vec![("a", ringing("1")), ("a", dialled("2")), ("a", transferred("1", "2"))], None),
            (vec![("a", ringing("2")), ("b", ringing("2")), ("b", cleared("2"))], Some(CALLER)),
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
