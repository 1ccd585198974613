//! Reads the register of older versions. No record is converted before its answer, so both versions can share a store.
//!
//! Version 0.6 has applied a doubtful row at once, as a new person, and noted that person as a candidate:
//!
//! ```text
//!  former person { candidates: [new person] } ──▶ a question without waiting rows
//!  "same person" ──▶ the new person counts as unchecked, so the former one can move to that address
//! ```
//!
//! Version 0.5 has noted only a row of the users file, and no description.

use lyncpin_proto::machine::person_id::Address;
use lyncpin_users::identity::{Description, Kind, Question};

use super::machine::{AddressRecord, Holder, Marks, State};
use super::moves::address_of;
use super::review::{AddressRecords, add_vacant};

/// The facts that any version has noted about a person.
pub(super) fn describe(holder: &Holder) -> Description {
    if let Some(description) = &holder.description {
        return description.clone();
    }
    let address = holder.former.last().map(|stay| stay.address.clone());
    let mut description = Description { address, ..Description::default() };
    if let Some(row) = &holder.marks.in_file {
        if !row.name.is_empty() {
            description.names.push(row.name.clone());
        }
        description.phones.push(row.device.to_lowercase());
    }
    description
}

/// Whether a holder without a description has the rows with these marks. Version 0.5 has read one column of a name.
pub(super) fn has_rows(holder: &Holder, marks: &Marks) -> bool {
    let (Some(before), Some(now)) = (&holder.marks.in_file, &marks.in_file) else {
        return holder.state != State::Away;
    };
    if before.device != now.device {
        return !before.name.is_empty() && before.name == now.name;
    }
    let words: Vec<&str> = now.name.split_whitespace().collect();
    before.name.split_whitespace().all(|word| words.contains(&word))
}

/// The question that version 0.6 has asked about this holder.
pub(super) fn question(records: &AddressRecords, record: &AddressRecord) -> Option<Question> {
    let before = describe(&record.holder);
    let mut candidates = Vec::new();
    for address in record.holder.candidates.iter().filter_map(|person| address_of(records, person)) {
        let rows = describe(&records[&address].holder);
        candidates.push((address, rows));
    }
    let kind = Kind::of_change(&before, &candidates.first()?.1);
    let is_listed = record.holder.state == State::Listed;
    Some(Question { is_listed, ..Question::new(record.address.clone(), before, candidates, kind) })
}

/// Prepares the answer that the person at `address` is the candidate at `other`.
pub(super) fn release_candidate(records: &mut AddressRecords, address: &Address, other: &Address) {
    let candidates = std::mem::take(&mut add_vacant(records, address).holder.candidates);
    let holder = &mut add_vacant(records, other).holder;
    if candidates.contains(&holder.id) {
        holder.state = State::Unchecked;
        holder.marks = Marks::default();
        holder.is_contested = false;
    }
}

/// Drops the candidates who were removed, or have turned out to be another known person.
pub(super) fn drop_lapsed_candidates(records: &mut AddressRecords) {
    let in_doubt = records.values().filter(|record| !record.holder.candidates.is_empty());
    for address in Vec::from_iter(in_doubt.map(|record| record.address.clone())) {
        let mut candidates = records[&address].holder.candidates.clone();
        candidates.retain(|candidate| {
            let Some(other) = address_of(records, candidate) else { return false };
            let holder = &records[&other].holder;
            other != address && holder.id == *candidate && holder.state != State::Vacant
        });
        add_vacant(records, &address).holder.candidates = candidates;
    }
}
