//! The calls that version 0.7 has kept during a question, because they might be meant for a successor.
//!
//! They were credited to the person in question, or to a placeholder if the phone had only a waiting row. When the
//! question has ended, the people who have come to the phone inherit them. The journals stay as they are.

use std::collections::BTreeSet;
use std::sync::Arc;

use lyncpin_core::call_records::call_back::{CallBack, Owner};
use lyncpin_core::people::person_id::{Address, PersonId};
use lyncpin_http::ApiError;
use lyncpin_node::calls::CALL_BACKS;
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::Records;
use lyncpin_node::store::site::Edit;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::registry::ADDRESS;
use super::{all_with_names, rewrite, strip, with_names};
use crate::identity::IdentityConflict;
use crate::registry::People;
use crate::registry::lync_access::people_at;
use crate::registry::machine::{AWAY_MS_MAX, AddressRecord};
use crate::registry::records::{PREFIX, key};
use crate::registry::undo::PassedCalls;

/// The member of an address's record that has them.
const MEMBER: &str = "kept_calls";

/// The calls of one phone that were credited to a person during a question.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct KeptCalls {
    /// Their period ends at `u64::MAX` while the question is open.
    #[serde(flatten)]
    calls: PassedCalls,
    /// The person's page was closed.
    #[serde(default)]
    is_watched: bool,
    /// The people who shared one of the person's phones before the question.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub sharers: Vec<PersonId>,
}

fn kept_in(record: &Value) -> Vec<KeptCalls> {
    Vec::deserialize(&record[MEMBER]).unwrap_or_default()
}

/// Whether the record of this address has calls of this person that a successor may still inherit.
pub(crate) fn keeps_calls_of(records: &Records, address: &Address, person: &PersonId) -> bool {
    let json = records.store().read(&key(address)).and_then(|record| with_names::<ADDRESS>(&record, &[MEMBER]));
    json.is_some_and(|json| kept_in(&json).iter().any(|kept| kept.calls.person == *person))
}

impl People {
    /// Passes on all kept calls, except those that one of the open `conflicts` concerns.
    pub(super) async fn pass_kept_calls(&self, conflicts: &[IdentityConflict]) -> Result<(), ApiError> {
        let (records, now_ms) = (self.registry.0.clone(), self.clock.now().0);
        for (record_key, json) in run_blocking(move || all_with_names::<ADDRESS>(&records, PREFIX, &[MEMBER])).await {
            if conflicts.iter().any(|conflict| key(&conflict.address) == record_key) {
                continue;
            }
            let mut all = kept_in(&json);
            for kept in &mut all {
                kept.calls.stay.until_ms = kept.calls.stay.until_ms.min(now_ms);
            }
            // A repetition must find the same period.
            self.store_kept_calls(&record_key, &all).await?;

            let mut remaining = Vec::new();
            for kept in all {
                let people = people_at(&self.list.in_use().user_index, &kept.calls.phone);
                if !people.is_empty() {
                    self.pass_to_newcomers(&kept, people).await?;
                } else if now_ms - kept.calls.stay.until_ms < AWAY_MS_MAX || !conflicts.is_empty() {
                    // A leaver is removed before the successor is added.
                    remaining.push(kept);
                }
            }
            self.store_kept_calls(&record_key, &remaining).await?;
        }
        Ok(())
    }

    async fn store_kept_calls(&self, key: &Arc<str>, kept: &[KeptCalls]) -> Result<(), ApiError> {
        let store = |_: &str, record: &mut Value| {
            if kept.is_empty() {
                strip(record, "", &[MEMBER]);
            } else {
                record[MEMBER] = json!(kept);
            }
        };
        rewrite::<ADDRESS>(&self.registry.0, std::slice::from_ref(key), store).await
    }

    /// `people`: all who have the phone now.
    async fn pass_to_newcomers(&self, kept: &KeptCalls, mut people: BTreeSet<Address>) -> Result<(), ApiError> {
        let own = self.registry.address_of(&kept.calls.person);
        if own.as_ref().is_some_and(|own| people.remove(own)) {
            people.retain(|other| kept.is_watched && !kept.sharers.contains(&self.registry.person_at(other)));
        }
        if people.is_empty() {
            return Ok(());
        }
        let successors =
            Vec::from_iter(people.iter().map(|successor| Owner::Person(self.registry.person_at(successor))));
        let note = |record: &mut AddressRecord| {
            let passed = &mut record.person.disputed.passed;
            if !passed.contains(&kept.calls) {
                passed.push(kept.calls.clone());
            }
            Ok::<_, !>(())
        };
        people.extend(own);
        self.registry.edit(&Vec::from_iter(people), note).await.map_err(ApiError::failed)?;
        self.request_review();
        self.pass_call_backs(&kept.calls, &successors).await
    }

    async fn pass_call_backs(&self, calls: &PassedCalls, successors: &[Owner]) -> Result<(), ApiError> {
        // The call-back of a whole call has no line, so only the journals show that it was for another phone.
        let (records, former, passed) = (self.registry.0.clone(), Owner::Person(calls.person.clone()), calls.clone());
        let owed = run_blocking(move || {
            let mut owed = Vec::from_iter(records.load_all::<CallBack>(CALL_BACKS).flatten());
            owed.retain(|one| one.value.owed_by.contains(&former) && passed.has_time_and_line_of(&one.value.call));
            if !owed.is_empty() && !passed.other_lines.is_empty() {
                let mut at_other_phones = super::call_backs::calls_at(&records, &passed.stay.address);
                at_other_phones.retain(|call| passed.other_lines.contains(&call.line));
                owed.retain(|one| at_other_phones.iter().all(|other| other.key != one.value.call.key));
            }
            owed
        });
        let pass = |stored: Option<&CallBack>| -> Result<Edit<CallBack>, !> {
            let Some(mut call_back) = stored.cloned() else { return Ok(Edit::Keep) };
            call_back.remove_people(|person| *person == calls.person);
            call_back.owed_by.retain(|owner| !successors.contains(owner));
            call_back.owed_by.extend_from_slice(successors);
            Ok(Edit::Put(call_back))
        };
        for stored in owed.await {
            self.registry.0.edit(&stored.key, pass).await.map_err(ApiError::failed)?;
        }
        Ok(())
    }
}
