//! Records each call of a session in the history when it has ended.

use std::collections::BTreeMap;

use crate::actor::history_entries::{length, of_session};
use crate::actor::node::Node;
use crate::config::CallRecords;
use crate::csta::LocalState;
use crate::history::{Entry, Kind};
use crate::id::Moment;
use crate::machine::call::{Call, Calls};
use crate::machine::session::Session;
use crate::machine::tel::Tel;
use crate::trace::strictly_masked;

/// The calls that have not ended. After a takeover or a restart they are found again in the session's record.
#[derive(Debug, Default)]
pub struct CallLog(Vec<Live>);

#[derive(Debug)]
struct Live {
    id: String,
    started_at: Moment,
    answered: Option<Moment>,
    /// The other party; of several the first.
    with: String,
    is_outgoing: bool,
}

impl Live {
    fn new(id: &str, call: &Call, local_devices: [&str; 2], started_at: Moment) -> Self {
        let is_outgoing = match call.calling.as_device() {
            Some(caller) => local_devices.contains(&caller),
            None => call.local != LocalState::Alerting,
        };
        Self { id: id.to_owned(), started_at, answered: None, with: String::new(), is_outgoing }
    }

    fn update(&mut self, call: &Call, now: Moment) {
        let talks = |state: &LocalState| matches!(state, LocalState::Connected | LocalState::Hold);
        if self.answered.is_none() && talks(&call.local) && call.parties.values().any(talks) {
            self.answered = Some(now);
        }
        let called = call.called.as_device().filter(|_| self.is_outgoing && self.with.is_empty());
        if let Some(with) = call.parties.keys().next().map(String::as_str).or(called)
            && self.with != with
        {
            self.with = with.to_owned();
        }
    }

    /// `name_of`: the phone book.
    fn entry(self, records: CallRecords, name_of: &dyn Fn(&str) -> String, now: Moment) -> Entry {
        let message = match (self.is_outgoing, self.answered) {
            (true, Some(at)) => format!("called, talked for {}", length(now.ms_from(at))),
            (false, Some(at)) => format!("was called, talked for {}", length(now.ms_from(at))),
            (true, None) => format!("called, no answer for {}", length(now.ms_from(self.started_at))),
            (false, None) => format!("missed a call, it rang for {}", length(now.ms_from(self.started_at))),
        };
        let (number, name) = match records {
            CallRecords::Full => (self.with.trim_start_matches("tel:").to_owned(), name_of(&self.with)),
            _ => (anonymous(&self.with), String::new()),
        };
        Entry { number, name, ..Entry::new(Kind::Call, message) }
    }
}

/// The end of a number, which does not identify its owner. Empty if the party is no number: a phone may be named after its
/// user.
fn anonymous(party: &str) -> String {
    let number = Tel::of_device(party).map(|tel| Tel { phone_context: None, ..tel }.shown());
    number.map(|number| strictly_masked(number.trim_start_matches("tel:"))).unwrap_or_default()
}

impl CallLog {
    /// Compares with the session's present calls. Cheap while there are none.
    pub fn follow(&mut self, node: &Node, session: &Session) {
        if !(self.0.is_empty() && session.calls.is_empty()) {
            self.record(node, session, &session.calls);
        }
    }

    /// The session ends, and with it what is known of its calls.
    pub fn end(&mut self, node: &Node, session: &Session) {
        self.record(node, session, &Calls::default());
    }

    fn record(&mut self, node: &Node, session: &Session, calls: &Calls) {
        let records = node.history.calls();
        if records == CallRecords::Off {
            return;
        }
        let (local_devices, now) = ([session.line.as_str(), session.appearance.device.as_str()], node.clock.now());
        for ended in self.update(calls, &session.calls_began, local_devices, now) {
            node.history.record(of_session(session, ended.entry(records, &*node.name_of, now)));
        }
    }

    /// Returns the calls that have ended. `local_devices`: the names of the user's phone.
    fn update(
        &mut self,
        calls: &Calls,
        started_at: &BTreeMap<String, Moment>,
        local_devices: [&str; 2],
        now: Moment,
    ) -> Vec<Live> {
        for (id, call) in &calls.0 {
            let existing = self.0.iter().position(|live| live.id == *id);
            let at = existing.unwrap_or_else(|| {
                self.0.push(Live::new(id, call, local_devices, started_at.get(id).copied().unwrap_or(now)));
                self.0.len() - 1
            });
            self.0[at].update(call, now);
        }
        let is_live = |live: &Live| calls.contains(&live.id);
        if self.0.iter().all(is_live) {
            return Vec::new();
        }
        let (live, ended) = std::mem::take(&mut self.0).into_iter().partition(is_live);
        self.0 = live;
        ended
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::csta::DeviceRef;

    const ALICE: &str = "tel:+14255550101;ext=5101";
    const BOB: &str = "tel:+14255550102;ext=5102";

    fn call(calling: &str, local: LocalState, party: LocalState) -> Call {
        let mut call = Call::new(local);
        call.calling = DeviceRef::Device(calling.to_owned());
        call.parties.insert(BOB.to_owned(), party);
        call
    }

    /// Runs through the states of one call, each for ten seconds, and returns its text, and the other party's
    /// number and name.
    fn recorded(records: CallRecords, states: &[Call]) -> (String, [String; 2]) {
        let (mut calls, mut log, mut now) = (Calls::default(), CallLog::default(), Moment(0));
        let mut update = |calls: &Calls, now: Moment| log.update(calls, &BTreeMap::new(), [ALICE, "5101"], now);
        for state in states {
            calls.0.insert("7".to_owned(), state.clone());
            assert!(update(&calls, now).is_empty(), "it goes on");
            now = now.after_ms(10_000);
        }
        calls.0.clear();
        let mut ended = update(&calls, now);
        assert!(ended.len() == 1 && update(&calls, now).is_empty(), "{ended:?}");
        let name_of = |number: &str| if number == BOB { "Bob".to_owned() } else { String::new() };
        let Entry { says, number, name, .. } = ended.remove(0).entry(records, &name_of, now);
        (says, [number, name])
    }

    #[test]
    fn a_call_is_recorded_once_with_its_direction_and_length() {
        use LocalState::{Alerting, Connected, Hold};
        let outgoing = |local, party| call(ALICE, local, party);
        let incoming = |local| call(BOB, local, Connected);
        let message = |states: &[Call]| recorded(CallRecords::Masked, states).0;
        let talked = [outgoing(Connected, Alerting), outgoing(Connected, Connected), outgoing(Hold, Connected)];
        assert_eq!(message(&talked), "called, talked for 20 s");
        assert_eq!(message(&talked[..1]), "called, no answer for 10 s");
        assert_eq!(message(&[incoming(Alerting), incoming(Connected)]), "was called, talked for 10 s");
        assert_eq!(message(&[incoming(Alerting)]), "missed a call, it rang for 10 s");
    }

    #[test]
    fn the_other_party_is_stored_as_the_configuration_allows() {
        let states = [call(BOB, LocalState::Alerting, LocalState::Connected)];
        assert_eq!(recorded(CallRecords::Masked, &states).1, ["+xxxxxxxxxxx;ext=xx02", ""]);
        assert_eq!(recorded(CallRecords::Full, &states).1, ["+14255550102;ext=5102", "Bob"]);
    }

    #[test]
    fn a_masked_party_cannot_be_recognised() {
        for (party, stored) in [
            ("tel:+14255550102", "+xxxxxxxxx02"),
            ("5102", "xx02"),
            ("N<5102>Bob Ager", "xx02"),
            ("sip:5102@contoso.com", "xx02"),
            ("sip:bob@contoso.com", ""),
            ("PJSIP/bob", ""),
        ] {
            assert_eq!(anonymous(party), stored, "{party}");
        }
    }
}
