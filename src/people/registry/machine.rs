//! The records of the registry, and the states of a person.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_core::call_records::call_journal::PhoneCall;
use lyncpin_core::people::person_id::{Address, PersonId};
use lyncpin_core::people::user_list::ListedUser;
use serde::{Deserialize, Serialize};

use super::binding::Binding;
use super::undo::DisputedCalls;
use crate::identity::Description;

/// The account, calls and favourites of a missing person are kept for this long.
pub(crate) const AWAY_MS_MAX: u64 = 7 * 24 * 3_600_000;

/// Marks the substitute for an unreadable record. No person has this generation.
const UNKNOWN_GENERATION: u64 = u64::MAX;

/// The registry's entry for one address.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AddressRecord {
    pub address: Address,
    #[serde(rename = "holder")]
    pub person: RegisteredPerson,
    /// The generation of the latest id that began at this address.
    pub(super) generation: u64,
    /// Where former holders are now. Their tokens and ids still name this address.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub moved: Vec<(PersonId, Address)>,
    /// The provider's accounts of removed people who once had this address. They may still have it there.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub barred_subjects: Vec<String>,
    /// By subject. A subject may have none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub barred_bindings: BTreeMap<String, Binding>,
    /// The names in the settings whose person had this address, and was removed. They pass to no successor.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub ended_names: BTreeSet<String>,
}

/// The person who has an address now. These facts move with the person to a new address.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RegisteredPerson {
    pub id: PersonId,
    pub state: State,
    pub marks: Marks,
    /// Earlier calls of this address are another person's, unless they name this one.
    pub since_ms: u64,
    /// When the person has left the list. `None`: the person is listed, or never was.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub left_ms: Option<u64>,
    /// Oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former: Vec<AddressPeriod>,
    /// The hash of the person's account at the provider of single sign-on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub binding: Option<Binding>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub invitation: Option<Invitation>,
    #[serde(default, rename = "guard", skip_serializing_if = "DisputedCalls::is_empty")]
    pub disputed: DisputedCalls,
    /// The names under which the settings give this person a right. A name counts only if its id is this holder's.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub names_in_settings: BTreeMap<String, PersonId>,
    /// Similar people who are known to be others.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub colleagues: Vec<PersonId>,
    /// The ids that new addresses had before this person moved there.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub aliases: Vec<PersonId>,
    /// The person's last rows. `None`: the person was never listed, or only `marks` has facts about the rows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub description: Option<Description>,
    /// The person's last rows in the users file. They stay in use while newer ones wait.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub file_rows: Vec<ListedUser>,
    /// Since when the phone page is closed to this person, whose record is unreadable or not yet migrated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub closed_since_ms: Option<u64>,
}

/// A holder's relation to the user list.
///
/// ```text
///  Unchecked ──┐            ┌── the list lacks the person ─▶ Away ── a row has the key ──▶ Listed
///  Restored ───┼─▶ Listed ──┤                                 └── a week passes ──▶ a new id
///  Vacant ─────┘            └── is removed, or gets another address ──▶ a new id, Vacant
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum State {
    /// The id is that of the next person.
    Vacant,
    /// The address has been used, but not yet compared with the list.
    Unchecked,
    /// It comes from a backup, and its source may not be set up yet.
    Restored,
    Listed,
    /// A domain account may only be disabled, and a file may lack a row by mistake.
    Away,
}

/// The ids by which the sources of the list identify the person at an address.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Marks {
    /// The objectGUID.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub domain: Option<String>,
    /// The ids of entered lines. An entry keeps its id when its address is changed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub entries: Vec<String>,
    /// The first row in the users file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_file: Option<FileRow>,
}

/// The facts by which a person without a description is recognised in the users file.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct FileRow {
    pub name: String,
    pub device: String,
}

/// The time in which a person had a former address.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AddressPeriod {
    pub address: Address,
    pub from_ms: u64,
    pub until_ms: u64,
}

/// An unused link with which a person chooses a password for the phone page.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Invitation {
    /// The hash of its token.
    pub id: String,
    pub expires_ms: u64,
    /// Identifies the password that the person had then, if any. The invitation ends with it.
    pub password: Option<String>,
}

impl RegisteredPerson {
    fn new(address: &Address, generation: u64, state: State) -> Self {
        let id = PersonId { first_address: address.clone(), generation };
        Self {
            id,
            state,
            marks: Marks::default(),
            since_ms: 0,
            left_ms: None,
            former: Vec::new(),
            subject: None,
            binding: None,
            invitation: None,
            disputed: DisputedCalls::default(),
            names_in_settings: BTreeMap::new(),
            colleagues: Vec::new(),
            aliases: Vec::new(),
            description: None,
            file_rows: Vec::new(),
            closed_since_ms: None,
        }
    }

    /// Whether sign-ins and tokens are refused although the person may be listed, as they are for an unreadable record.
    pub(crate) fn is_closed(&self) -> bool {
        self.closed_since_ms.is_some() || self.disputed.has_left()
    }

    /// All addresses with their times, the present one last.
    pub(crate) fn stays(&self, present: &Address) -> impl Iterator<Item = AddressPeriod> {
        let present = AddressPeriod { address: present.clone(), from_ms: self.since_ms, until_ms: u64::MAX };
        self.former.iter().cloned().chain([present])
    }

    /// The periods whose journals may have this person's calls, including inherited ones.
    pub(crate) fn stays_with_calls(&self, present: &Address) -> impl Iterator<Item = AddressPeriod> {
        self.stays(present).chain(self.disputed.passed.iter().map(|passed| passed.stay.clone()))
    }

    /// Whether a call at this period's address is this person's. If the call names no person, its time decides.
    pub(crate) fn has_made(&self, call: &PhoneCall, stay: &AddressPeriod) -> bool {
        if self.disputed.withholds(call.started_ms, &Vec::from_iter(&call.people)) {
            return false;
        }
        if let Some(passed) = self.disputed.passed.iter().rfind(|passed| passed.includes(call)) {
            return passed.person != self.id;
        }
        match call.people.as_slice() {
            [] => (stay.from_ms..stay.until_ms).contains(&call.started_ms),
            people => people.iter().any(|person| self.has_id(person)),
        }
    }

    /// The person's last rows, as far as they are stored.
    pub fn describe(&self) -> Description {
        if let Some(description) = &self.description {
            return description.clone();
        }
        let address = self.former.last().map(|stay| stay.address.clone());
        let mut description = Description { address, ..Description::default() };
        if let Some(row) = &self.marks.in_file {
            if !row.name.is_empty() {
                description.names.push(row.name.clone());
            }
            description.phones.push(row.device.to_lowercase());
        }
        description
    }

    /// Whether a holder without a description has the rows with these marks. The stored name may be a part of the row's.
    pub(super) fn has_rows(&self, marks: &Marks) -> bool {
        let (Some(before), Some(now)) = (&self.marks.in_file, &marks.in_file) else {
            return self.state != State::Away;
        };
        if before.device != now.device {
            return !before.name.is_empty() && before.name == now.name;
        }
        let words: Vec<&str> = now.name.split_whitespace().collect();
        before.name.split_whitespace().all(|word| words.contains(&word))
    }

    pub fn has_id(&self, person: &PersonId) -> bool {
        self.id == *person || self.aliases.contains(person)
    }
}

impl AddressRecord {
    /// The entry for an address without a record.
    pub fn first(address: Address, state: State) -> Self {
        Self {
            person: RegisteredPerson::new(&address, 0, state),
            address,
            generation: 0,
            moved: Vec::new(),
            barred_subjects: Vec::new(),
            barred_bindings: BTreeMap::new(),
            ended_names: BTreeSet::new(),
        }
    }

    /// The substitute for an unreadable record. Its holder has no access and no calls.
    pub(super) fn unreadable(address: Address) -> Self {
        let person = RegisteredPerson {
            since_ms: u64::MAX,
            closed_since_ms: Some(0),
            ..RegisteredPerson::new(&address, UNKNOWN_GENERATION, State::Unchecked)
        };
        Self { person, generation: UNKNOWN_GENERATION, ..Self::first(address, State::Unchecked) }
    }

    /// Whether its first holder has never left.
    pub fn is_first(&self) -> bool {
        self.generation == 0 && self.person.id.first_address == self.address
    }

    /// The person who is credited with a call. `None`: the last person has left, and the id is that of the next one.
    pub fn present_person(self) -> Option<PersonId> {
        // The time of the call decides, when the record is readable again.
        if self.generation == UNKNOWN_GENERATION {
            return None;
        }
        (self.person.state != State::Vacant || self.generation == 0).then_some(self.person.id)
    }

    /// Returns the holder who leaves.
    pub(super) fn vacate(&mut self, now_ms: u64) -> RegisteredPerson {
        // With the time, ids also differ from those of a backup that is restored later.
        self.generation = now_ms.max(self.generation + 1);
        let next = RegisteredPerson {
            since_ms: now_ms,
            ..RegisteredPerson::new(&self.address, self.generation, State::Vacant)
        };
        std::mem::replace(&mut self.person, next)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_call_that_names_its_person_does_not_depend_on_a_clock() {
        let mut address_record = AddressRecord::first(Address::of("sip:desk@contoso.com"), State::Listed);
        let former = address_record.vacate(1_000);
        let stay = address_record.person.stays(&address_record.address).last().unwrap();
        let has_made = |people: &[&RegisteredPerson], started_ms| {
            let people = people.iter().map(|person| person.id.clone()).collect();
            address_record.person.has_made(&PhoneCall { people, started_ms, ..PhoneCall::default() }, &stay)
        };
        assert!(!has_made(&[&former], 2_000) && has_made(&[&address_record.person], 0));
        assert!(has_made(&[], 2_000) && !has_made(&[], 0));
    }
}
