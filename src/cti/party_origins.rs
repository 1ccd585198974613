//! Remembers whether an outside party has called or was dialled, if the PBX shows that only when the call begins.
//!
//! The dial plan needs this *origin*: in Munich, `030555012` is Berlin as a caller, but a local number if it was dialled.
//! A *mark* adds it to the device id, as in `030555012;phone-context=caller.invalid`.
//!
//! | message | its outside party |
//! |---|---|
//! | Originated | is marked as called |
//! | Delivered or Offered at the ringing phone | is marked as a caller, unless its call has it already, or the driver states another origin |
//! | the same, with a cause such as `transfer` | is marked as unknown, unless its call has it already |
//! | the same, with the cause `callPickup` | is remembered, and gets its mark with Established |
//! | Established, a transfer, a conference, an unpark or a snapshot, at any phone | gets the same mark again |
//! | any other | has no mark, because the session has named it already |
//!
//! The ends of a call in a later message prove nothing: after a transfer, a dialled party can be the calling end. So a
//! party has no mark if the driver has missed the beginning of its call. If the messages contradict each other, it is
//! marked as unknown. A redirection is no sign of a transfer, because forwarding and hunt groups redirect everyday callers.

use std::collections::VecDeque;
use std::fmt;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;

use lyncpin_core::link::Received;
use lyncpin_core::numbers::dial_plan::Origin;
use lyncpin_core::numbers::party::Party;
use lyncpin_protocol::csta::{DeviceRef, Event, EventBody, LocalState, Outcome};

use crate::Output;

/// An older party is forgotten, and is uncertain if it is then transferred.
const PARTIES_MAX: usize = 1_024;
/// A transferred call rings at its next phone at once, so few other calls end in between.
const DEPARTED_MAX: usize = 64;

/// Whether a device id is one outside party if it was dialled, and another one as a caller. Only these need a mark.
pub type IsAmbiguous = Arc<dyn Fn(&str) -> bool + Send + Sync>;

/// The origins of the outside parties in the running calls of one driver. They are kept across connections, as calls are.
#[derive(Default)]
pub struct PartyOrigins {
    /// `None`: the driver's user has not asked for marks. The function only reads, so drivers stay unwind-safe.
    is_ambiguous: Option<AssertUnwindSafe<IsAmbiguous>>,
    /// The newest first.
    seen: VecDeque<SeenParty>,
    /// Parties other than callers whose call has left a phone, or has arrived by a transfer whose beginning was not seen.
    /// The newest is first. If one appears again, it was either transferred or forwarded, or the PBX has reused the call id.
    departed: VecDeque<SeenParty>,
}

/// An outside party of a running call. Its digits alone may be another number in another call.
#[derive(Clone)]
struct SeenParty {
    call: String,
    digits: String,
    origin: Origin,
    /// The party is forgotten when the call ends at this monitor. `None`: at any one, because it was transferred.
    monitor: Option<String>,
}

impl PartyOrigins {
    pub fn new(is_ambiguous: IsAmbiguous) -> Self {
        Self { is_ambiguous: Some(AssertUnwindSafe(is_ambiguous)), ..Self::default() }
    }

    /// Marks the parties in a driver's outputs. Each output must pass once, and in order.
    pub fn mark(&mut self, outputs: &mut [Output]) {
        for output in outputs {
            match output {
                Output::Received(Received::Event(event)) => {
                    self.note_event(event);
                    self.mark_event(&mut event.body);
                }
                Output::Received(Received::Answer { outcome, .. }) => self.mark_snapshot(outcome),
                _ => {}
            }
        }
    }

    /// Notes the origin that the PBX states for the party of a ringing call. This must precede [`Self::mark`].
    pub(crate) fn note_origin(&mut self, event: &Event, origin: Origin) {
        let (Some(device), Some(call)) = (ringing_party(&event.body), event.body.call()) else { return };
        let is_seen = self.seen.iter().any(|party| party.call == call && party.digits == device);
        if origin != Origin::Caller && !is_seen {
            self.remember(Party { device, origin }, call, &event.xref);
        }
    }

    fn note_event(&mut self, event: &mut Event) {
        if event.body.is_handed_on() {
            self.follow_transfer(&mut event.body);
            self.note_unseen_transfer(&event.body);
        } else if let Some(call) = ended_call(&event.body) {
            if matches!(event.body, EventBody::ConnectionCleared { .. }) {
                self.note_departure(call, &event.xref);
            }
            self.seen.retain(|party| !party.ends_with(call, &event.xref));
        }
        let Some(Party { device, mut origin }) = first_party(&event.body) else { return };
        let Some(call) = event.body.call() else { return };
        // A PBX may report a blind transfer as a new incoming call with the same id.
        if origin == Origin::Caller {
            origin = self.origin(device, &[call.to_owned()]).unwrap_or(origin);
        }
        self.remember(Party { device, origin }, call, &event.xref);
    }

    fn remember(&mut self, Party { device, origin }: Party<'_>, call: &str, xref: &str) {
        if self.needs_mark(device) {
            let monitor = Some(xref.to_owned());
            self.seen.truncate(PARTIES_MAX - 1);
            self.seen.push_front(SeenParty { call: call.to_owned(), digits: device.to_owned(), origin, monitor });
        }
    }

    fn needs_mark(&self, device: &str) -> bool {
        let Some(AssertUnwindSafe(is_ambiguous)) = &self.is_ambiguous else { return false };
        is_ambiguous(device)
    }

    /// If a transferred call is forwarded, its next event has another cause. Its party must not become a caller then.
    fn note_unseen_transfer(&mut self, event: &EventBody) {
        let (Some(device), Some(call)) = (ringing_party(event), event.call()) else { return };
        if self.needs_mark(device) && self.origin(device, &[call.to_owned()]).is_none() {
            let party =
                SeenParty { call: call.to_owned(), digits: device.to_owned(), origin: Origin::Unknown, monitor: None };
            self.departed.push_front(party);
            self.departed.truncate(DEPARTED_MAX);
        }
    }

    fn note_departure(&mut self, call: &str, xref: &str) {
        for party in &self.seen {
            if party.origin != Origin::Caller && party.ends_with(call, xref) {
                self.departed.push_front(party.clone());
            }
        }
        self.departed.truncate(DEPARTED_MAX);
    }

    fn follow_transfer(&mut self, event: &mut EventBody) {
        let calls = call_ids(event);
        for party in &mut self.seen {
            if !calls.contains(&party.call) {
                continue;
            }
            party.monitor = None;
            if let Some(call) = resulting_call(event) {
                call.clone_into(&mut party.call);
            }
        }
    }

    fn mark_event(&self, event: &mut EventBody) {
        if (self.seen.is_empty() && self.departed.is_empty()) || !may_introduce_party(event) {
            return;
        }
        let calls = call_ids(event);
        event.for_each_device_mut(|device| self.mark_device(device, &calls));
        event.for_each_connection_mut(|connection| self.mark_text(&mut connection.device, &calls));
    }

    fn mark_snapshot(&self, outcome: &mut Outcome) {
        let Outcome::SnapshotCall { parties, .. } = outcome else { return };
        let calls = Vec::from_iter(parties.iter().map(|party| party.connection.call.clone()));
        outcome.for_each_device_mut(|device| self.mark_device(device, &calls));
        outcome.for_each_connection_mut(|connection| self.mark_text(&mut connection.device, &calls));
    }

    fn mark_device(&self, device: &mut DeviceRef, calls: &[String]) {
        if let DeviceRef::Device(device) = device {
            self.mark_text(device, calls);
        }
    }

    /// `calls`: the ids of the party's call.
    fn mark_text(&self, device: &mut String, calls: &[String]) {
        if let Some(origin) = self.origin(device, calls) {
            *device = Party { device: device.as_str(), origin }.to_string();
        }
    }

    /// `None`: no such party was seen.
    fn origin(&self, digits: &str, calls: &[String]) -> Option<Origin> {
        let mut found = None;
        for party in &self.seen {
            if !party.matches(digits, calls) {
                continue;
            }
            if found.is_some() && found != Some(party.origin) {
                return Some(Origin::Unknown);
            }
            found = Some(party.origin);
        }
        if found.is_none() && self.departed.iter().any(|party| party.matches(digits, calls)) {
            return Some(Origin::Unknown);
        }
        found
    }
}

impl fmt::Debug for PartyOrigins {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("PartyOrigins").field("seen", &self.seen.len()).finish_non_exhaustive()
    }
}

impl SeenParty {
    fn matches(&self, digits: &str, calls: &[String]) -> bool {
        self.digits == digits && calls.contains(&self.call)
    }

    fn ends_with(&self, call: &str, xref: &str) -> bool {
        self.call == call && self.monitor.as_deref().is_none_or(|monitor| monitor == xref)
    }
}

/// The other party of the call that this event begins.
fn first_party(event: &EventBody) -> Option<Party<'_>> {
    match event {
        EventBody::Originated { called, .. } => Some(Party { device: called.as_device()?, origin: Origin::Called }),
        _ if event.is_handed_on() => None,
        _ => Some(Party { device: ringing_party(event)?, origin: Origin::Caller }),
    }
}

/// The party for which the monitored phone begins to ring.
fn ringing_party(event: &EventBody) -> Option<&str> {
    match event {
        EventBody::Delivered { calling, local: Some(LocalState::Alerting), .. }
        | EventBody::Offered { calling, local: Some(LocalState::Alerting), .. } => calling.as_device(),
        _ => None,
    }
}

/// Whether a phone may get a new party with this event. After a pickup or an unpark, it gets that with the answer.
fn may_introduce_party(event: &EventBody) -> bool {
    if event.is_handed_on() || matches!(event, EventBody::Established { .. }) {
        return true;
    }
    first_party(event).is_some() && event.cause() != Some("callPickup")
}

/// The call that has ended at the event's monitor.
fn ended_call(event: &EventBody) -> Option<&str> {
    match event {
        EventBody::CallCleared { .. } | EventBody::ConnectionCleared { local: Some(LocalState::Null) | None, .. } => {
            event.call()
        }
        _ => None,
    }
}

/// The call that continues after a transfer or conference, if the event names it.
fn resulting_call(event: &EventBody) -> Option<&str> {
    let (EventBody::Transferred { connections, .. } | EventBody::Conferenced { connections, .. }) = event else {
        return None;
    };
    for row in connections {
        if let Some(new) = &row.new
            && !new.call.is_empty()
        {
            return Some(&new.call);
        }
    }
    None
}

/// All ids that an event gives its call, before and after a transfer or conference.
fn call_ids(event: &mut EventBody) -> Vec<String> {
    event.connections_mut().into_iter().map(|connection| connection.call.clone()).collect()
}

#[cfg(test)]
mod tests {
    use lyncpin_config::{Cti, Secret};
    use lyncpin_protocol::csta::{self, ConnectionId, ConnectionListItem, ED3, Payload, RedirectionRef};
    use lyncpin_protocol::id::Timestamp;

    use super::*;
    use crate::Driver;
    use crate::csta::{CstaDriver, frame};
    use crate::dmcc::DmccDriver;

    const DIGITS: &str = "030555012";

    fn at(call: &str) -> ConnectionId {
        ConnectionId::new(call, "5101")
    }

    fn dialled(call: &str) -> EventBody {
        let [calling, called] = ["5101", DIGITS].map(DeviceRef::device);
        EventBody::Originated { connection: at(call), calling, called, local: None, cause: String::new() }
    }

    fn ringing(call: &str) -> EventBody {
        ringing_after("", call)
    }

    fn ringing_after(cause: &str, call: &str) -> EventBody {
        EventBody::Delivered {
            connection: at(call),
            alerting: DeviceRef::default(),
            calling: DeviceRef::device(DIGITS),
            called: DeviceRef::default(),
            last_redirection: RedirectionRef::default(),
            local: Some(LocalState::Alerting),
            cause: cause.to_owned(),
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

    fn left(call: &str) -> EventBody {
        let (releasing, local) = (DeviceRef::default(), Some(LocalState::Null));
        EventBody::ConnectionCleared { connection: at(call), releasing, local, cause: String::new() }
    }

    fn cleared(call: &str) -> EventBody {
        EventBody::CallCleared { call: at(call), cause: String::new() }
    }

    /// The other party in the event that the driver makes of this one.
    fn reported_party(driver: &mut dyn Driver, body: EventBody) -> String {
        let document = csta::encode(&Payload::Event(Event { xref: "a".to_owned(), body }), ED3);
        let outputs = driver.received(&frame::encode(9999, &document).unwrap(), Timestamp(0)).unwrap();
        let [Output::Received(Received::Event(event))] = &outputs[..] else { panic!("{outputs:?}") };
        ringing_party(&event.body).unwrap_or_else(|| first_party(&event.body).unwrap().device).to_owned()
    }

    #[test]
    fn a_driver_marks_a_party_in_its_first_event_but_only_on_request() {
        let link = Cti::default();
        let drivers: [Box<dyn Driver>; 2] =
            [Box::new(CstaDriver::new(&link)), Box::new(DmccDriver::new(&link, &Secret::new("secret")))];
        for mut driver in drivers {
            assert_eq!(reported_party(&mut *driver, dialled("1")), DIGITS);
            driver.mark_parties(Arc::new(|digits: &str| digits == DIGITS));
            assert_eq!(reported_party(&mut *driver, dialled("2")), "030555012;phone-context=called.invalid");
            assert_eq!(reported_party(&mut *driver, ringing("3")), "030555012;phone-context=caller.invalid");
            for (cause, call, origin) in [
                ("transfer", "4", "unknown"),
                ("callForwardNoAnswer", "4", "unknown"),
                ("singleStepTransfer", "5", "unknown"),
                ("callForwardNoAnswer", "6", "caller"),
            ] {
                let party = reported_party(&mut *driver, ringing_after(cause, call));
                assert_eq!(party, format!("{DIGITS};phone-context={origin}.invalid"), "{cause}");
            }
        }
    }

    #[test]
    fn an_origin_belongs_to_one_call_follows_its_transfer_and_ends_with_it() {
        for (events, of_call_2) in [
            (vec![("a", dialled("1"))], None),
            (
                vec![("a", dialled("1")), ("b", ringing_after("transfer", "2")), ("a", transferred("1", "2"))],
                Some(Origin::Called),
            ),
            (vec![("a", dialled("2")), ("b", ringing("3"))], Some(Origin::Called)),
            (vec![("a", ringing("1")), ("a", transferred("1", "2"))], Some(Origin::Caller)),
            (vec![("a", ringing("1")), ("a", transferred("1", "2")), ("b", cleared("2"))], None),
            (vec![("a", ringing("1")), ("a", dialled("2")), ("a", transferred("1", "2"))], Some(Origin::Unknown)),
            (vec![("a", dialled("2")), ("a", transferred("2", "2")), ("b", ringing("2"))], Some(Origin::Called)),
            (vec![("a", dialled("2")), ("b", ringing("2")), ("a", left("2"))], Some(Origin::Called)),
            (vec![("a", dialled("2")), ("a", left("2")), ("b", ringing("2"))], Some(Origin::Unknown)),
            (vec![("a", dialled("2")), ("a", left("2")), ("a", dialled("2"))], Some(Origin::Called)),
            (vec![("a", ringing("2")), ("a", left("2")), ("b", ringing("2"))], Some(Origin::Caller)),
            (vec![("a", ringing("2")), ("b", ringing("2")), ("b", cleared("2"))], Some(Origin::Caller)),
            (vec![("a", dialled("2")), ("a", cleared("2"))], None),
        ] {
            let mut origins = PartyOrigins::new(Arc::new(|digits: &str| digits == DIGITS));
            for (xref, body) in events.clone() {
                origins.note_event(&mut Event { xref: xref.to_owned(), body });
            }
            assert_eq!(origins.origin(DIGITS, &["2".to_owned()]), of_call_2, "{events:?}");
        }
    }
}
