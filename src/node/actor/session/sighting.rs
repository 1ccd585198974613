//! A session's calls as its history shows them: direction, other party, and when they were answered.

use std::collections::BTreeMap;

use lyncpin_proto::csta::LocalState;
use lyncpin_proto::id::Moment;
use lyncpin_proto::machine::call::{Call, Calls};
use lyncpin_proto::machine::device::is_address;

/// A call that has not ended.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sighting {
    /// In this session.
    pub id: String,
    pub started_at: Moment,
    pub answered: Option<Moment>,
    /// The other party; of several the first. It is a trunk if no party has a number.
    pub with: String,
    /// The phone system's name for that party. Empty: it has sent none.
    pub name: String,
    pub is_outgoing: bool,
    has_had_several: bool,
}

impl Sighting {
    fn new(id: &str, call: &Call, local_devices: [&str; 2], started_at: Moment) -> Self {
        let is_outgoing = match call.calling.as_device() {
            Some(caller) => local_devices.contains(&caller),
            None => call.local != LocalState::Alerting,
        };
        Self { id: id.to_owned(), started_at, is_outgoing, ..Self::default() }
    }

    fn update(&mut self, call: &Call, now: Moment) {
        // An anonymous caller is not among the parties.
        let other_talks = !self.is_outgoing || call.parties.values().any(is_talking);
        if self.answered.is_none() && is_talking(&call.local) && other_talks {
            self.answered = Some(now);
        }
        self.has_had_several |= call.parties.values().filter(|state| is_talking(state)).count() > 1;
        self.update_party(call);
    }

    /// Only a transfer changes the party. One that leaves a conference, or a call that has gone to coverage, stays.
    fn update_party(&mut self, call: &Call) {
        if is_address(&self.with) && (self.has_had_several || call.parties.contains_key(&self.with)) {
            return;
        }
        let with_address = call.parties.keys().find(|party| is_address(party));
        let party = match with_address.or(call.parties.keys().next()) {
            Some(party) => Some(party.as_str()),
            None if self.is_outgoing && self.with.is_empty() => call.called.as_device(),
            None => None,
        };
        if let Some(with) = party
            && with != self.with
        {
            self.with = with.to_owned();
            self.name.clear();
        }
    }
}

fn is_talking(state: &LocalState) -> bool {
    matches!(state, LocalState::Connected | LocalState::Hold)
}

/// The open calls of one session. After a takeover or a restart they are found again in the session's record.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sightings(pub Vec<Sighting>);

impl Sightings {
    /// Returns the calls that have ended. `local_devices`: the names of the user's phone.
    pub fn update(
        &mut self,
        calls: &Calls,
        started_at: &BTreeMap<String, Moment>,
        local_devices: [&str; 2],
        now: Moment,
    ) -> Vec<Sighting> {
        for (id, call) in &calls.0 {
            if let Some(seen) = self.0.iter_mut().find(|seen| seen.id == *id) {
                seen.update(call, now);
                continue;
            }
            let mut seen = Sighting::new(id, call, local_devices, started_at.get(id).copied().unwrap_or(now));
            seen.update(call, now);
            self.0.push(seen);
        }
        let ended = self.0.extract_if(.., |seen| !calls.contains(&seen.id)).collect();
        self.0.shrink_to_fit();
        ended
    }
}
