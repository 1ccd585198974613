//! Finds the phones of waiting rows. If the list lacks such a phone, its calls are credited to a placeholder.
//!
//! A placeholder is an address without a row or a person, so no page shows its calls. `kept_calls` passes them on.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_node::store::Records;
use lyncpin_proto::machine::directory::Appearance;
use lyncpin_proto::machine::person_id::Address;
use lyncpin_users::files::ImportedRow;
use lyncpin_users::identity::{Description, Kind, Question};
use lyncpin_users::{UserList, source_rows, waiting};

use super::register::Register;

/// By [`Appearance::phone_hash`], each with the time at which its question began.
pub(super) type WaitingPhones = BTreeMap<u64, (Appearance, u64)>;

pub(super) fn placeholder(phone: &Appearance) -> Address {
    Address::of(&format!("phone.{:016x}@lyncpin.invalid", phone.phone_hash()))
}

fn phones_of(rows: &[ImportedRow], since_ms: u64) -> impl Iterator<Item = (Appearance, u64)> {
    rows.iter().filter(|row| !row.is_disabled).map(move |row| (row.user.appearance.clone(), since_ms))
}

/// Reads every row if a question is about the users file or Active Directory.
pub(super) fn waiting_phones(list: &UserList, records: &Records, questions: &[Question]) -> WaitingPhones {
    let mut phones = Vec::new();
    if let Some(question) = questions.iter().find(|question| question.is_held_back && question.is_of_import())
        && let Some(held) = waiting::held_import(records)
    {
        phones.extend(phones_of(&held.rows, question.since_ms));
    }
    let mut candidates: BTreeMap<Address, u64> = BTreeMap::new();
    for question in questions {
        if question.is_of_import() {
            phones.extend(phones_of(&question.rows.imported, question.since_ms));
        } else {
            candidates.extend(question.candidates.iter().map(|(address, _)| (address.clone(), question.since_ms)));
        }
    }
    if !candidates.is_empty() {
        for row in source_rows::all(list) {
            if let Some(since_ms) = candidates.get(&row.address()) {
                phones.push((row.user.appearance, *since_ms));
            }
        }
    }
    phones.retain(|(phone, _)| phone.licensed);
    phones.into_iter().map(|(phone, since_ms)| (phone.phone_hash(), (phone, since_ms))).collect()
}

/// The people who may have moved to another phone, according to their waiting rows.
#[derive(Default)]
pub(super) struct Claims {
    /// By the phone, as a [`Description`] names it.
    people: BTreeMap<String, BTreeSet<Address>>,
    /// The addresses that a question already covers.
    asked: BTreeSet<Address>,
}

impl Claims {
    pub fn read(register: &Register) -> Self {
        let mut claims = Self::default();
        for question in waiting::questions(&register.0) {
            if matches!(question.kind, Kind::SharedPhone | Kind::Disabled) {
                continue;
            }
            claims.asked.insert(question.address.clone());
            // An entry with another phone overrides the rows of the other source.
            let has_waiting_rows =
                question.is_of_import() || question.kind == Kind::OtherPhone || !question.rows.hidden.is_empty();
            if question.is_held_back || !has_waiting_rows {
                continue;
            }
            for (address, rows) in question.candidates {
                claims.asked.insert(address);
                for phone in rows.phones {
                    claims.people.entry(phone).or_default().insert(question.address.clone());
                }
            }
        }
        claims
    }

    /// The people who may have moved to this phone of the person at `address`.
    pub fn against(&self, address: &Address, phone: &Appearance) -> BTreeSet<Address> {
        if self.people.is_empty() || self.asked.contains(address) {
            return BTreeSet::new();
        }
        let phones = Description::new(phone, &Default::default()).phones;
        phones.first().and_then(|name| self.people.get(name)).cloned().unwrap_or_default()
    }
}
