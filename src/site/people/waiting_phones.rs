//! Finds the phones of waiting rows. If the list lacks such a phone, its calls are credited to a placeholder.
//!
//! A placeholder is an address without a row or a person, so no page shows its calls. `kept_calls` passes them on.

use std::collections::BTreeMap;

use lyncpin_node::store::Records;
use lyncpin_proto::machine::directory::Appearance;
use lyncpin_proto::machine::person_id::Address;
use lyncpin_users::files::ImportedRow;
use lyncpin_users::identity::Question;
use lyncpin_users::{UserList, source_rows, waiting};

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
