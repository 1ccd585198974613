//! Writes each ended call of a session to the administrator's history.

use lyncpin_proto::config::CallRecords;
use lyncpin_proto::id::Moment;
use lyncpin_proto::machine::call::Calls;
use lyncpin_proto::machine::device::address_or_empty;
use lyncpin_proto::machine::session::Session;

use super::sighting::{Sighting, Sightings};
use crate::actor::history_entries::{length, of_session};
use crate::actor::node::Node;
use crate::calls::anonymous;
use crate::history::{Entry, Kind};

/// The running calls of one session.
#[derive(Debug, Default)]
pub struct CallLog {
    seen: Sightings,
}

impl CallLog {
    /// Compares with the session's calls. Cheap while there are none.
    pub fn follow(&mut self, node: &Node, session: &Session) {
        if !self.seen.0.is_empty() || !session.calls.is_empty() {
            self.record(node, session, &session.calls);
        }
    }

    /// The session ends, and with it what is known of its calls.
    pub fn end(&mut self, node: &Node, session: &Session) {
        self.record(node, session, &Calls::default());
    }

    fn record(&mut self, node: &Node, session: &Session, calls: &Calls) {
        let records = node.history.calls();
        if records == CallRecords::Off || session.is_watch() {
            return;
        }
        let local_devices = [session.line.as_str(), session.appearance.device.as_str()];
        let now = node.clock.now();
        let ended = self.seen.update(calls, &session.calls_began, local_devices, now);
        for seen in &mut self.seen.0 {
            if let Some(name) = session.name_of_party(&seen.with) {
                name.clone_into(&mut seen.name);
            }
        }
        for call in &ended {
            node.history.record(of_session(session, entry(call, records, &*node.name_of, now)));
        }
    }
}

/// The other party's name in the phone book `name_of`, or else at the phone system.
fn name(call: &Sighting, name_of: &dyn Fn(&str) -> String) -> String {
    let in_phone_book = name_of(&call.with);
    if in_phone_book.is_empty() { call.name.clone() } else { in_phone_book }
}

/// `name_of`: the phone book.
fn entry(call: &Sighting, records: CallRecords, name_of: &dyn Fn(&str) -> String, now: Moment) -> Entry {
    let message = match (call.is_outgoing, call.answered) {
        (true, Some(at)) => format!("called, talked for {}", length(now.ms_from(at))),
        (false, Some(at)) => format!("was called, talked for {}", length(now.ms_from(at))),
        (true, None) => format!("called, no answer for {}", length(now.ms_from(call.started_at))),
        (false, None) => format!("missed a call, it rang for {}", length(now.ms_from(call.started_at))),
    };
    let (number, name) = match records {
        CallRecords::Full => (address_or_empty(&call.with).trim_start_matches("tel:").to_owned(), name(call, name_of)),
        _ => (anonymous(&call.with), String::new()),
    };
    Entry { number, name, ..Entry::new(Kind::Call, message) }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use lyncpin_proto::csta::{DeviceRef, LocalState};
    use lyncpin_proto::machine::call::Call;

    use super::*;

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
        let mut calls = Calls::default();
        let mut log = Sightings::default();
        let mut now = Moment(0);
        let mut update = |calls: &Calls, now: Moment| log.update(calls, &BTreeMap::new(), [ALICE, "5101"], now);
        for state in states {
            calls.0.insert("7".to_owned(), state.clone());
            assert!(update(&calls, now).is_empty(), "it goes on");
            now = now.after_ms(10_000);
        }
        calls.0.clear();
        let ended = update(&calls, now);
        assert!(ended.len() == 1 && update(&calls, now).is_empty(), "{ended:?}");
        let name_of = |number: &str| if number == BOB { "Bob".to_owned() } else { String::new() };
        let Entry { says, number, name, .. } = entry(&ended[0], records, &name_of, now);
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
}
