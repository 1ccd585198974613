//! Keeps for a week all that an answer has changed or removed, so that a wrong one can be undone. The calls that an
//! answer has moved are stored permanently.
//!
//! The person then has the former entries, accounts and tokens again, and the question is open. A person who has begun
//! with the waiting rows ends.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::BoxFuture;
use lyncpin_core::people::person_id::{Address, PersonId};
use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::people::user_profile::UserProfile;
use lyncpin_http::{ApiError, Done};
use lyncpin_node::calls::PhoneCall;
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::RecordBody;
use lyncpin_node::store::kinds::RecordType;
use serde::{Deserialize, Serialize};
use tracing::info;

use super::People;
use super::machine::{AWAY_MS_MAX, AddressPeriod, AddressRecord, State};
use super::moves::Decision;
use crate::accounts::account_book::Account;
use crate::identity::{Answer, AnsweredView, IdentityConflict, summary};
use crate::user_list::source_rows::SourceRow;
use crate::user_list::{api_error, held_back, write_records};

/// It is followed by the time of the request in hexadecimal, which is its id, and the number of the answer.
const PREFIX: &str = RecordType::Answered.prefix();
/// Records in one commit.
const BATCH: usize = 8;
/// Requests whose answers are offered.
const OFFERED_MAX: usize = 20;

/// One person before an answer.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Answered {
    request: AnsweredView,
    #[serde(rename = "question")]
    conflict: IdentityConflict,
    record: AddressRecord,
    entries: Vec<SourceRow>,
    /// `None`: the person has not ended.
    ended: Option<(Vec<Account>, UserProfile)>,
    /// The people who have begun with the waiting rows.
    newcomers: Vec<PersonId>,
}

impl RecordBody for Answered {
    const KIND: u8 = RecordType::Answered as u8;
}

/// Why an answer cannot be undone.
#[derive(Debug, thiserror::Error)]
enum UndoError {
    #[error("no answer of the last seven days has the id {id:?}")]
    Unknown { id: String },
    #[error("the entry of {person} has been removed or given to another person since; correct the list by hand")]
    Changed { person: String },
}

impl People {
    /// Runs `apply`, which changes the list for the answers to these `conflicts`, and keeps the state before it.
    pub(super) async fn around_answers(
        &self,
        conflicts: &[IdentityConflict],
        answered: &[(IdentityConflict, Answer)],
        apply: BoxFuture<'_, Result<(), ApiError>>,
    ) -> Result<(), ApiError> {
        if answered.is_empty() {
            return apply.await;
        }
        let asked: BTreeSet<PersonId> = conflicts.iter().map(|one| self.registry.person_at(&one.address)).collect();
        let saved = self.before_answers(answered).await?;
        apply.await?;

        let mut records = BTreeMap::new();
        for (number, mut one) in saved.into_iter().enumerate() {
            let people = one.conflict.candidates.iter().map(|(address, _)| self.registry.person_at(address));
            one.newcomers = people.filter(|person| !asked.contains(person)).collect();
            records.insert(format!("{PREFIX}{}/{number}", one.request.id).into(), Some(one));
        }
        write_records(&self.list, &records, BATCH).await.map_err(api_error)?;
        self.request_review();
        self.review().await
    }

    async fn before_answers(&self, answered: &[(IdentityConflict, Answer)]) -> Result<Vec<Answered>, ApiError> {
        let mut at_ms = self.clock.now().0;
        while self.registry.0.store().read(&format!("{PREFIX}{at_ms:012x}/0")).is_some() {
            at_ms += 1;
        }
        let request = AnsweredView { id: format!("{at_ms:012x}"), message: summary(answered), at_ms };
        let addresses: BTreeSet<Address> = answered.iter().map(|(conflict, _)| conflict.address.clone()).collect();
        let mut entries = self.entries_at(addresses).await;
        let mut accounts: BTreeMap<Address, Vec<Account>> = BTreeMap::new();
        for account in self.accounts.load()?.sorted_accounts() {
            if let Some(user) = &account.user {
                accounts.entry(Address::of(user)).or_default().push(account.clone());
            }
        }
        let mut saved = Vec::new();
        for (conflict, answer) in answered {
            let address = &conflict.address;
            info!(person = %self.registry.person_at(address), ?answer, "an administrator has answered who a person is");
            let mut ended = None;
            if *answer == Answer::Successor {
                ended = Some((accounts.remove(address).unwrap_or_default(), self.record_at(address)?));
            }
            saved.push(Answered {
                request: request.clone(),
                conflict: conflict.clone(),
                record: self.registry.address_record(address),
                entries: entries.remove(address).unwrap_or_default(),
                ended,
                newcomers: Vec::new(),
            });
        }
        Ok(saved)
    }

    /// The requests that can be undone, the latest first.
    pub(super) fn recent_answers(&self) -> Vec<AnsweredView> {
        let records = &self.registry.0;
        let firsts = records.store().scan(PREFIX).into_iter().rev().filter(|record| record.key.ends_with("/0"));
        let loaded = firsts.take(OFFERED_MAX).filter_map(|record| records.load::<Answered>(&record.key).ok()?);
        loaded.map(|stored| stored.value.request).collect()
    }

    pub(super) async fn forget_old_answers(&self) -> Result<(), ApiError> {
        let oldest = format!("{PREFIX}{:012x}", self.clock.now().0.saturating_sub(AWAY_MS_MAX));
        self.forget_answers(|key| *key < *oldest).await
    }

    async fn forget_answers(&self, is_meant: impl Fn(&str) -> bool) -> Result<(), ApiError> {
        let stored = self.registry.0.store().scan(PREFIX).into_iter();
        let removals = stored.filter(|record| is_meant(&record.key)).map(|record| (record.key, None)).collect();
        write_records::<Answered>(&self.list, &removals, BATCH).await.map_err(api_error)
    }

    /// Undoes the answers of one request. It may be repeated after an error.
    pub(super) async fn undo(&self, id: &str) -> Result<Done, ApiError> {
        let (records, prefix) = (self.registry.0.clone(), format!("{PREFIX}{id}/"));
        let loading = run_blocking(move || records.load_all::<Answered>(&prefix).flatten().collect::<Vec<_>>());
        let saved: Vec<Answered> = loading.await.into_iter().map(|stored| stored.value).collect();
        let Some(first) = saved.first() else { return Err(ApiError::refused(UndoError::Unknown { id: id.into() })) };

        let mut decisions = BTreeMap::new();
        let mut vacated = BTreeSet::new();
        let mut conflicts = Vec::new();
        for Answered { conflict, record, newcomers, .. } in &saved {
            decisions.insert(record.person.id.clone(), Decision::Returns(Box::new(record.clone())));
            for person in newcomers {
                decisions.insert(person.clone(), Decision::HasLeft);
            }
            if conflict.is_of_import() {
                vacated.extend(
                    newcomers.iter().chain([&record.person.id]).filter_map(|one| self.registry.address_of(one)),
                );
            }
            conflicts.push(IdentityConflict { is_held_back: true, ..conflict.clone() });
        }
        self.check_undo(&saved, &decisions)?;

        {
            let _no_review = self.reviewed.lock().await;
            self.remove_entries(vacated, saved.iter().flat_map(|one| one.entries.clone()).collect()).await?;
            held_back::add_conflicts(&self.list, &[], &conflicts).await.map_err(api_error)?;
            self.decide(decisions).await?;
        }

        for one in &saved {
            self.return_access(one).await?;
        }
        self.list.rebuild().await;
        self.request_review();
        self.review().await?;
        self.forget_answers(|key| key.starts_with(&format!("{PREFIX}{id}/"))).await?;
        Ok(Done::new(format!("undid {}", first.request.message)))
    }

    /// Refuses to undo a later removal, or to take an address from a person whom the answers did not concern.
    fn check_undo(&self, saved: &[Answered], concerned: &BTreeMap<PersonId, Decision>) -> Result<(), ApiError> {
        for Answered { conflict, record, ended, .. } in saved {
            let present = self.registry.address_record(&record.address).person;
            let has_entries = self.list.in_use().user_index.appearances_of(record.address.as_str()).next().is_some();
            let has_kept_rows = present.state == State::Listed && present.description == record.person.description;
            let is_taken = has_entries && !has_kept_rows && !concerned.contains_key(&present.id);
            if is_taken || (ended.is_none() && self.registry.address_of(&record.person.id).is_none()) {
                return Err(ApiError::refused(UndoError::Changed { person: conflict.before.to_string() }));
            }
        }
        Ok(())
    }

    async fn return_access(&self, Answered { record, ended, .. }: &Answered) -> Result<(), ApiError> {
        let Some(address) = self.registry.address_of(&record.person.id) else { return Ok(()) };
        let Some((mut accounts, phone)) = ended.clone() else { return Ok(()) };
        for account in &mut accounts {
            account.user = Some(address.sip());
        }
        self.change_accounts(accounts, |book, account| {
            // Err: the name is another person's by now, or the book is full. An invitation then creates a new account.
            let _ = book.add(account.clone());
        })
        .await?;
        self.change_records(&[address], |_, stored| stored.clone_from(&phone)).await
    }
}

// The calls that an answer has taken from a person or has given to one, and the phones that the person has left.
//
// These facts decide access and privacy, and do not expire.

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
    pub fn withholds(&self, started_ms: u64, people: &[&PersonId]) -> bool {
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
