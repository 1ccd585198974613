//! Lets rows of the users file or Active Directory wait if they give many guarded phones a further person.
//!
//! A newcomer who was in the list keeps the former phones. The rows wait until the answer, or until the source changes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_proto::machine::directory::Appearance;
use lyncpin_proto::machine::person_id::Address;
use lyncpin_proto::machine::user_list::{ListedUser, Source};
use lyncpin_users::UserList;
use lyncpin_users::identity::{Newcomers, Question};
use lyncpin_users::source_rows::{self, SourceRow};
use lyncpin_users::waiting::Mask;

use super::moves::Draft;
use super::questions::candidate_addresses;
use super::review::{AddressRecords, Context};

/// Adds the waiting rows to the `questions`. A person who already has one gets no second one.
///
/// `before`: the register before this review.
pub(super) fn hold_back(
    list: &UserList,
    context: &Context,
    before: &AddressRecords,
    draft: &Draft,
    questions: &mut Vec<Question>,
) {
    let held = held_questions(list, context, draft, questions);
    if held.is_empty() {
        return;
    }
    let mut rows: BTreeMap<Address, Vec<SourceRow>> =
        candidate_addresses(&held).map(|address| (address.clone(), Vec::new())).collect();
    for row in source_rows::all(list) {
        if let Some(own) = rows.get_mut(&row.address()) {
            own.push(row);
        }
    }

    let mut all: BTreeMap<Address, Question> = questions.drain(..).map(|one| (one.address.clone(), one)).collect();
    for question in held {
        let keeper = &question.address;
        let waiting =
            &mut all.entry(keeper.clone()).or_insert(Question { is_held_back: true, ..question.clone() }).rows;
        for (address, _) in &question.candidates {
            waiting.hidden.extend(rows[address].iter().map(|row| (row.source, address.clone())));
            let Some(SourceRow { source, user, .. }) = rows[address].first() else { continue };
            for appearance in former_entries(context, before, draft, keeper, address) {
                let person = user.person.clone();
                if *source == Source::File {
                    let id = format!("{} {} {}", appearance.sip, appearance.line, appearance.device_in_partition());
                    waiting.kept.push(ListedUser { id, appearance, person });
                } else {
                    waiting.kept_accounts.push(ListedUser { id: user.id.clone(), appearance, person });
                }
            }
        }
    }
    questions.extend(all.into_values());
}

/// The questions that were held back before, and the new ones if they are many.
fn held_questions(list: &UserList, context: &Context, draft: &Draft, others: &[Question]) -> Vec<Question> {
    let closes: BTreeMap<&Address, bool> = others.iter().map(|one| (&one.address, one.closes())).collect();
    let mut guarded = BTreeSet::new();
    for (address, record) in &draft.records {
        // A closed page shows no call, and a change of many people must not open it.
        if !record.holder.is_closed() && closes.get(address) != Some(&true) {
            guarded.extend(record.holder.guard.kept_phones().map(|phone| (phone, address.clone())));
        }
    }
    if guarded.is_empty() {
        return Vec::new();
    }
    let mut newcomers = Newcomers::new(guarded);
    for mut row in source_rows::masked(list, Arc::new(Mask::new(others))) {
        row.resolve_system(list);
        newcomers.add(row.source, &row.user);
    }

    let is_new = |phone: u64, keeper: &Address, other: &Address| {
        // These rows cannot be masked.
        if newcomers.source_of(other) == Some(Source::Entered) || closes.contains_key(other) {
            return false;
        }
        // An undo brings the earlier person back, who is not the newcomer's newcomer.
        if waits(context, other, keeper) && !waits(context, keeper, other) {
            return false;
        }
        let Some(record) = draft.records.get(other) else { return true };
        let (own, person) = (&draft.records[keeper].holder, &record.holder);
        // After an undo, a sharer waits again.
        let is_sharer = own.guard.shares(phone, &person.id) && !waits(context, keeper, other);
        !is_sharer && !person.has_left() && !own.colleagues.contains(&person.id)
    };

    let not_yet_waiting =
        newcomers.questions(|phone, keeper, other| is_new(phone, keeper, other) && !waits(context, keeper, other));
    let are_many = newcomers.holds_back(not_yet_waiting.len());
    newcomers
        .questions(|phone, keeper, other| is_new(phone, keeper, other) && (are_many || waits(context, keeper, other)))
}

/// Whether the stored question about `keeper` has the rows of this newcomer waiting.
fn waits(context: &Context, keeper: &Address, newcomer: &Address) -> bool {
    let Some(question) = context.asked.get(keeper) else { return false };
    !question.closes() && question.rows.hidden.iter().any(|(_, address)| address == newcomer)
}

/// The entries that a newcomer had before the change, except those at the phones of `keeper`.
fn former_entries(
    context: &Context,
    before: &AddressRecords,
    draft: &Draft,
    keeper: &Address,
    newcomer: &Address,
) -> Vec<Appearance> {
    let holder = before.get(newcomer).map(|record| &record.holder);
    let mut entries = Vec::new();
    if holder.is_some_and(|holder| holder.id != draft.records[newcomer].holder.id) {
        return entries;
    }
    if waits(context, keeper, newcomer) {
        let rows = &context.asked[keeper].rows;
        entries.extend(rows.kept.iter().chain(&rows.kept_accounts).map(|row| row.appearance.clone()));
    } else if let Some(list) = &context.last_list {
        entries.extend(list.appearances_of(newcomer.as_str()).map(Appearance::from));
    } else if let Some(holder) = holder {
        entries.extend(holder.file_rows.iter().map(|row| row.appearance.clone()));
    }
    let mut taken: BTreeSet<u64> = draft.records[keeper].holder.guard.kept_phones().collect();
    entries.retain(|entry| Address::of(&entry.sip) == *newcomer && taken.insert(entry.phone_hash()));
    entries
}
