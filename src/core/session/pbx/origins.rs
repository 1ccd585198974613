//! Translates the parties of one message of the PBX, each by its origin.
//!
//! A [`Party`] that its driver has marked has that origin. For any other one, its place in the message decides:
//!
//! | place | origin |
//! |---|---|
//! | anywhere in a transfer, a conference, a pickup or an unpark | unknown |
//! | the destination of Originated or Diverted | called |
//! | the calling end | caller |
//! | the called end, while this phone's own call is set up | called |
//! | the called end of a call to this phone | written, because a provider has reported it |
//! | any other called end | unknown if it has two readings, because the PBX may have swapped the ends |
//!
//! A party that the call has already keeps its name, because Held shows no origin, and a PBX may drop the outside line
//! in later events. The record has the calls, so this also holds after a takeover.

use std::borrow::Cow;

use lyncpin_protocol::csta::{DeviceRef, EventBody};

use super::super::{Context, Session};
use crate::numbers::device::{is_same_device, name_in};
use crate::numbers::dial_plan::Origin;
use crate::numbers::number::{Numbers, Source};
use crate::numbers::party::{Party, is_uncertain, uncertain, unmarked};
use crate::numbers::tel::Tel;
use crate::session::call::Call;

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
    pub(in crate::session) fn names<'s>(&'s self, cx: Context<'s>, calls: &[String]) -> Names<'s> {
        let answered = self.pbx.placed.iter().filter(|(call, _)| calls.contains(call));
        let unanswered = self.pending_commands.iter().filter_map(|pending| pending.number());
        Names {
            numbers: cx.config.numbers(&self.link),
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

    /// Translates all devices of an event, also those of its connections. Returns each other party for which the PBX has
    /// sent a display name, with that name.
    pub fn event(&mut self, event: &mut EventBody) -> Vec<(String, String)> {
        use EventBody as B;
        let mut of_texts = Origin::Dialled;
        match &*event {
            B::Originated { called: dialled, .. } | B::Diverted { new_destination: dialled, .. } => {
                self.introduce(dialled, Origin::Called);
            }
            _ if event.is_handed_on() || event.cause() == Some("callPickup") => {}
            B::NetworkReached { interface: subject, calling, called, .. }
            | B::Delivered { alerting: subject, calling, called, .. }
            | B::Offered { offered: subject, calling, called, .. }
            | B::Established { answering: subject, calling, called, .. }
            | B::Failed { failing: subject, calling, called, .. }
            | B::Queued { queue: subject, calling, called, .. } => {
                let has_destination = self.calls.iter().any(|call| call.called.as_device().is_some());
                let is_later_answer = has_destination && matches!(*event, B::Established { .. });
                of_texts = if self.is_own(calling) { Origin::Called } else { Origin::Written };
                let is_seen = if self.is_own(calling) { !is_later_answer } else { self.is_own(subject) };
                self.introduce(calling, Origin::Caller);
                if is_seen {
                    self.introduce(called, of_texts);
                } else {
                    self.introduce_unseen(called, of_texts);
                }
            }
            _ => {}
        }
        let mut display_names = Vec::new();
        event.for_each_device_mut(|device| {
            let display_name = device.as_device().and_then(name_in);
            *device = self.device(std::mem::take(device), Origin::Unknown);
            if let (Some(party), Some(display_name)) = (device.as_device(), display_name)
                && party != self.line
            {
                display_names.push((party.to_owned(), display_name));
            }
        });
        event.for_each_device_text_mut(|text| *text = self.text(text, of_texts));
        event.for_each_connection_mut(|connection| {
            if !connection.device.is_empty() {
                connection.device = self.text(&connection.device, Origin::Unknown);
            }
        });
        display_names
    }

    /// Names both ends of a call in a snapshot. After a transfer, `calling` can be a party that a colleague has dialled.
    pub fn introduce_snapshot(&mut self, calling: Option<&DeviceRef>, called: Option<&DeviceRef>) {
        let Some(calling) = calling.filter(|calling| **calling != DeviceRef::NotKnown) else { return };
        self.introduce(calling, Origin::Unknown);
        if let Some(called) = called {
            let usual = if self.is_own(calling) { Origin::Called } else { Origin::Written };
            self.introduce_unseen(called, usual);
        }
    }

    fn is_own(&self, device: &DeviceRef) -> bool {
        device.as_device().is_some_and(|device| is_same_device(device, &self.own_device))
    }

    /// Names a called end whose dialling this message does not show. `usual` applies if the origin makes no difference.
    fn introduce_unseen(&mut self, called: &DeviceRef, usual: Origin) {
        let Some(text) = called.as_device() else { return };
        let numbers = self.numbers;
        if !numbers.depends_on_origin(unmarked(text)) {
            self.text(text, usual);
            return;
        }
        let is_listed = numbers.user_index.device_of_number(&numbers.shown_from(text, usual), numbers.system).is_some();
        self.text(text, if is_listed { usual } else { Origin::Unknown });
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
        let name = self.name(device, origin);
        self.given.push((device.to_owned(), name.clone()));
        name
    }

    fn name(&self, text: &str, origin: Origin) -> String {
        let party = Party::parse(text, origin);
        let name = self.numbers.shown_from(party.device, party.origin);
        let Ok(tel) = Tel::of_device(party.device) else { return name };
        if tel.is_global() || tel.number.len() <= self.numbers.plan.settings().extension_digits {
            return name;
        }
        let present = self.present_parties();
        if present.is_empty() || present.contains(&name) {
            return name;
        }
        let is_marked = party.device != text;
        let readings = self.readings(party.device);
        for other in present {
            // The own outside number is another party than this phone, and a mark ends an uncertainty.
            if other == self.line || (is_marked && is_uncertain(&other)) {
                continue;
            }
            let has_same_digits =
                Tel::parse(&other).is_ok_and(|other| other.number == tel.number && other.ext == tel.ext);
            if has_same_digits || readings.contains(&other) {
                return other;
            }
        }
        name
    }

    /// All parties that these digits may mean.
    fn readings(&self, device: &str) -> Vec<String> {
        let found = Tel::of_device(device).and_then(|tel| self.numbers.readings(&uncertain(tel), Source::Person));
        let Ok(found) = found else { return Vec::new() };
        found.targets.into_iter().map(|target| target.shown).collect()
    }

    /// The names that the calls and this message have already, and those that the session has dialled.
    fn present_parties(&self) -> Vec<String> {
        let mut present = Vec::new();
        for call in &self.calls {
            present.extend(call.parties.keys().cloned());
            present.extend(call.calling.as_device().map(str::to_owned));
            present.extend(call.called.as_device().map(str::to_owned));
        }
        for (_, name) in &self.given {
            present.push(name.clone());
        }
        for digits in &self.placed {
            present.push(self.numbers.shown_from(digits, Origin::Dialled));
        }
        present
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_protocol::csta::{ConnectionId, LocalState, RedirectionRef};

    use super::*;
    use crate::numbers::dial_plan::tests::{MUNICH, plan};
    use crate::people::user_index::UserIndex;
    use crate::session::call::Calls;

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
        let (user_index, plan) = (UserIndex::default(), plan(MUNICH));
        let numbers = Numbers { user_index: &user_index, plan: &plan, phone_context: "x", link: "", system: None };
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
    fn an_unparked_caller_is_never_read_as_dialled() {
        let marked = Party { device: "030555012", origin: Origin::Caller }.to_string();
        for (party, expected) in
            [("030555012", "tel:030555012;phone-context=uncertain.invalid"), (marked.as_str(), "tel:+4930555012")]
        {
            for (calling, called, reason) in
                [("5101", party, "callPickup"), (party, "5101", "callPickup"), ("5101", party, "normal")]
            {
                let mut unparked = established(party, calling, called);
                if let EventBody::Established { cause, .. } = &mut unparked {
                    reason.clone_into(cause);
                }
                let mut found = parties(&[], [established("7000", "5101", "7000"), unparked, held("030555012")]);
                found.retain(|party| !party.contains("7000"));
                assert_eq!(found, [expected], "{calling} to {called}, {reason}");
            }
        }
    }

    #[test]
    fn a_number_that_the_session_has_dialled_is_recognised_without_its_outside_line() {
        let events = [established("030555012", "5101", "030555012")];
        assert_eq!(parties(&["0030555012"], events), ["tel:+4930555012"]);
    }
}
