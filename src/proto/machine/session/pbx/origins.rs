//! Translates the parties of one message of the PBX, each by its origin.
//!
//! Only the event that introduces a party shows its origin: Held does not show whether the party was dialled. So a party
//! that the call has already keeps its name. The record has the calls, so this also holds after a takeover.

use std::borrow::Cow;

use super::super::{Context, Session};
use crate::csta::{DeviceRef, EventBody};
use crate::machine::call::Call;
use crate::machine::device::is_same_device;
use crate::machine::dial_plan::Origin;
use crate::machine::number::Numbers;

/// The names that a client gets for the devices of one message.
pub(crate) struct Names<'s> {
    numbers: Numbers<'s>,
    line: &'s str,
    own_device: Cow<'s, str>,
    /// The calls that the message is about.
    calls: Vec<&'s Call>,
    /// The digits that the session has dialled for these calls. The PBX may report them without the outside line.
    placed: Vec<&'s str>,
    /// The devices that are translated already, with their names.
    given: Vec<(String, String)>,
}

impl Session {
    /// `calls`: the client's ids.
    pub(in crate::machine::session) fn names<'s>(&'s self, cx: Context<'s>, calls: &[String]) -> Names<'s> {
        let answered = self.pbx.placed.iter().filter(|(call, _)| calls.contains(call));
        let unanswered = self.asked.iter().filter_map(|pending| pending.number());
        Names {
            numbers: cx.rules.numbers(&self.link),
            line: &self.line,
            own_device: self.appearance.device_in_partition(),
            calls: calls.iter().filter_map(|call| self.calls.0.get(call)).collect(),
            placed: answered.map(|(_, digits)| digits.as_str()).chain(unanswered).collect(),
            given: Vec::new(),
        }
    }
}

impl<'s> Names<'s> {
    pub fn new(
        numbers: Numbers<'s>,
        line: &'s str,
        device: &'s str,
        calls: Vec<&'s Call>,
        placed: Vec<&'s str>,
    ) -> Self {
        Self { numbers, line, own_device: device.into(), calls, placed, given: Vec::new() }
    }

    /// Translates all devices of an event, also those of its connections.
    pub fn event(&mut self, event: &mut EventBody) {
        use EventBody as B;
        let mut of_texts = Origin::Dialled;
        match &*event {
            B::Originated { called: dialled, .. } | B::Diverted { new_destination: dialled, .. } => {
                self.introduce(dialled, Origin::Called);
            }
            _ if event.is_handed_on() => {}
            B::NetworkReached { calling, called, .. }
            | B::Delivered { calling, called, .. }
            | B::Offered { calling, called, .. }
            | B::Established { calling, called, .. }
            | B::Failed { calling, called, .. }
            | B::Queued { calling, called, .. } => {
                of_texts = self.origin_of_called(calling);
                self.introduce(calling, Origin::Caller);
                self.introduce(called, of_texts);
            }
            _ => {}
        }
        event.for_each_device_mut(|device| *device = self.device(std::mem::take(device), Origin::Unknown));
        event.for_each_device_text_mut(|text| *text = self.text(text, of_texts));
        event.for_each_connection_mut(|connection| {
            if !connection.device.is_empty() {
                connection.device = self.text(&connection.device, Origin::Unknown);
            }
        });
    }

    /// Names both ends of a call in a snapshot. After a transfer, `calling` can be a party that a colleague has dialled.
    pub fn introduce_snapshot(&mut self, calling: Option<&DeviceRef>, called: Option<&DeviceRef>) {
        let Some(calling) = calling.filter(|calling| **calling != DeviceRef::NotKnown) else { return };
        self.introduce(calling, Origin::Unknown);
        if let Some(called) = called {
            self.introduce(called, self.origin_of_called(calling));
        }
    }

    /// An outside caller's provider has reported the called number.
    fn origin_of_called(&self, calling: &DeviceRef) -> Origin {
        let is_inside = |device: &str| is_same_device(device, &self.own_device) || self.numbers.is_inside(device);
        if calling.as_device().is_some_and(is_inside) { Origin::Called } else { Origin::Caller }
    }

    fn introduce(&mut self, device: &DeviceRef, origin: Origin) {
        if let Some(device) = device.as_device() {
            self.text(device, origin);
        }
    }

    pub fn device(&mut self, device: DeviceRef, origin: Origin) -> DeviceRef {
        match device {
            DeviceRef::Device(name) => match self.text(&name, origin) {
                // `N<>`: a name without content.
                nothing if nothing.is_empty() => DeviceRef::NotKnown,
                shown => DeviceRef::Device(shown),
            },
            other => other,
        }
    }

    /// The session's line for its own device, and a tel URI for others. `origin` applies only to a new party.
    pub fn text(&mut self, device: &str, origin: Origin) -> String {
        if let Some((_, name)) = self.given.iter().find(|(given, _)| given == device) {
            return name.clone();
        }
        if is_same_device(device, &self.own_device) {
            return self.line.to_owned();
        }
        let name = self.numbers.shown_as_known(device, origin, |name| self.is_known(name));
        self.given.push((device.to_owned(), name.clone()));
        name
    }

    fn is_known(&self, name: &str) -> bool {
        let is_in = |call: &&Call| {
            call.parties.contains_key(name)
                || [&call.calling, &call.called].map(DeviceRef::as_device).contains(&Some(name))
        };
        self.calls.iter().any(is_in)
            || self.given.iter().any(|(_, given)| given == name)
            || self.placed.iter().any(|digits| self.numbers.shown_from(digits, Origin::Dialled) == name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::csta::{ConnectionId, LocalState, RedirectionRef};
    use crate::machine::call::Calls;
    use crate::machine::dial_plan::tests::{MUNICH, plan};
    use crate::machine::directory::Directory;

    const LINE: &str = "tel:+49891235101";

    fn established(answering: &str, calling: &str, called: &str) -> EventBody {
        EventBody::Established {
            connection: ConnectionId::new("1", answering),
            answering: DeviceRef::device(answering),
            calling: DeviceRef::device(calling),
            called: DeviceRef::device(called),
            last_redirection: RedirectionRef::NotRequired,
            local: Some(LocalState::Connected),
            cause: String::new(),
        }
    }

    fn held(party: &str) -> EventBody {
        let (connection, holding) = (ConnectionId::new("1", party), DeviceRef::device(party));
        EventBody::Held { connection, holding, local: None, cause: String::new() }
    }

    /// The other parties of the call after these events at 5101 in Munich. Only the calls pass from event to event.
    fn parties(placed: &[&str], events: impl IntoIterator<Item = EventBody>) -> Vec<String> {
        let (directory, plan) = (Directory::default(), plan(MUNICH));
        let numbers = Numbers { directory: &directory, plan: &plan, phone_context: "x", link: "", system: None };
        let mut view = Calls::default();
        for mut event in events {
            let (calls, placed) = (view.0.values().collect(), placed.to_vec());
            Names { numbers, line: LINE, own_device: "5101".into(), calls, placed, given: Vec::new() }
                .event(&mut event);
            view.apply(LINE, &event);
        }
        view.0["1"].parties.keys().cloned().collect()
    }

    #[test]
    fn the_same_digits_are_one_party_if_dialled_and_another_if_reported() {
        let digits = "030555012";
        assert_eq!(parties(&[], [established(digits, "5101", digits), held(digits)]), ["tel:+498930555012"]);
        assert_eq!(parties(&[], [established("5101", digits, "5101"), held(digits)]), ["tel:+4930555012"]);
    }

    #[test]
    fn a_called_party_keeps_its_name_however_the_pbx_writes_it_later() {
        for later in ["0030555012", "030555012", "+4930555012", "30555012;phone-context=national"] {
            let events = [established(later, "5101", "0030555012"), established(later, "5101", later), held(later)];
            assert_eq!(parties(&[], events), ["tel:+4930555012"], "{later}");
        }
    }

    #[test]
    fn a_number_that_the_session_has_dialled_is_recognised_without_its_outside_line() {
        let events = [established("030555012", "5101", "030555012")];
        assert_eq!(parties(&["0030555012"], events), ["tel:+4930555012"]);
    }
}
