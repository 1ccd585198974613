//! The calls that an answer has taken from a person or has given to one, and the phones that the person has left.
//!
//! These facts decide access and privacy, and do not expire.

use lyncpin_node::calls::PhoneCall;
use lyncpin_proto::machine::directory::Appearance;
use lyncpin_proto::machine::person_id::PersonId;
use serde::{Deserialize, Serialize};

use super::machine::AddressPeriod;

/// The calls of one phone that were credited to a person during a question, and that a successor has inherited.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PassedCalls {
    pub person: PersonId,
    pub stay: AddressPeriod,
    pub phone: Appearance,
    /// The lines of the person's other phones.
    pub other_lines: Vec<String>,
}

/// The exceptions to the rule that a call belongs to the people whom it names.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct DisputedCalls {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    withheld: Vec<WithheldCalls>,
    /// The calls that this person has inherited with a phone, or has lost with one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub passed: Vec<PassedCalls>,
    /// The phones that this person has left, according to an answer, although a source still lists the person there.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) left_phones: Vec<u64>,
}

/// The calls of a period that name one of these people.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct WithheldCalls {
    from_ms: u64,
    until_ms: u64,
    newcomers: Vec<PersonId>,
}

impl PassedCalls {
    /// Whether this entry of a journal is one of these calls.
    pub(crate) fn includes(&self, call: &PhoneCall) -> bool {
        call.people.contains(&self.person) && self.has_time_and_line_of(call)
    }

    pub(crate) fn has_time_and_line_of(&self, call: &PhoneCall) -> bool {
        (self.stay.from_ms..=self.stay.until_ms).contains(&call.started_ms) && !self.other_lines.contains(&call.line)
    }
}

impl DisputedCalls {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Whether a call that began at this time, and is credited to these people, is hidden from this person.
    pub(crate) fn withholds(&self, started_ms: u64, people: &[&PersonId]) -> bool {
        self.withheld.iter().any(|calls| {
            (calls.from_ms..=calls.until_ms).contains(&started_ms)
                && people.iter().any(|person| calls.newcomers.contains(person))
        })
    }

    /// Whether an answer has marked this person as having left. See [`super::leavers`].
    pub(crate) fn has_left(&self) -> bool {
        !self.left_phones.is_empty()
    }

    /// Hides all calls that were credited to this person until now.
    pub(crate) fn withhold_calls_of(&mut self, person: PersonId, now_ms: u64) {
        self.withheld.push(WithheldCalls { from_ms: 0, until_ms: now_ms, newcomers: vec![person] });
    }
}
