//! Keeps the calls during a question for the people who get the phone.
//!
//! A waiting row has no person yet, so its phone's calls are credited to the person whom the question is about. If that
//! person loses the phone, by an answer or by any other change, the phone's next people inherit the calls of that time.
//! A phone that only a waiting row has gets a placeholder instead, which loses it when the row no longer waits.
//!
//! ```text
//!  a question begins ──▶ kept ──┬── it ends, and no other person has replaced this one ──▶ the calls stay
//!                               └── only other people have the phone ────────────────────▶ they inherit the calls
//! ```

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::sync::Arc;

use lyncpin_admin::NotDone;
use lyncpin_node::actor::personal_phone::choice;
use lyncpin_node::calls::{CALL_BACKS, CallFeed, PhoneCall};
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::site::Edit;
use lyncpin_proto::machine::call_back::{CallBack, Owner};
use lyncpin_proto::machine::call_journal::WEEK_MS;
use lyncpin_proto::machine::directory::{Appearance, Directory};
use lyncpin_proto::machine::person_id::{Address, PersonId};
use lyncpin_proto::machine::personal_phone::own_phones;
use lyncpin_users::{InUse, UserList, waiting};
use serde::{Deserialize, Serialize};

use super::People;
use super::guard::people_at;
use super::machine::{AddressPeriod, AddressRecord, State};
use super::register::Register;
use super::waiting_phones::{WaitingPhones, placeholder, waiting_phones};

/// The most periods that are kept for one person. The oldest one is dropped first.
const PASSED_MAX: usize = 16;
/// Placeholders may outnumber the list's entries by this many. So all people can get new extensions at once, but a
/// wrong file cannot flood the PBX with monitors.
const EXTRA_PLACEHOLDERS_MAX: usize = 256;
/// The call-back of a missed call is stored within this time after its end.
const CALL_BACK_DELAY_MS: u64 = 10_000;
/// Records in one commit.
const BATCH: usize = 64;

/// The calls of one phone that were credited to a person during a question.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct KeptCalls {
    pub person: PersonId,
    /// It ends at `u64::MAX` while the person has the phone.
    pub stay: AddressPeriod,
    phone: Appearance,
    /// The lines of the person's other phones.
    other_lines: Vec<String>,
    /// No page may record the phone's calls. Its watch outlasts the question while one of them rings.
    #[serde(default)]
    is_watched: bool,
    /// The people who have inherited the calls. A late call-back is theirs, even if the phone has passed on again.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    heirs: Vec<PersonId>,
}

impl AddressRecord {
    /// The phones that are watched for the kept calls.
    pub(super) fn watched_phones(&self) -> Vec<Appearance> {
        self.kept_calls.iter().filter(|kept| kept.is_watched).map(|kept| kept.phone.clone()).collect()
    }
}

impl KeptCalls {
    /// Whether this entry of a journal is one of these calls.
    pub fn includes(&self, call: &PhoneCall) -> bool {
        call.people.contains(&self.person) && self.has_time_and_line_of(call)
    }

    fn has_time_and_line_of(&self, call: &PhoneCall) -> bool {
        (self.stay.from_ms..=self.stay.until_ms).contains(&call.started_ms) && !self.other_lines.contains(&call.line)
    }

    fn is_of_placeholder(&self) -> bool {
        self.stay.address == placeholder(&self.phone)
    }

    /// Whether one of these calls still rings, or has only just been missed.
    fn awaits_call_back(&self, feed: &CallFeed, now_ms: u64) -> bool {
        let user = self.stay.address.as_str();
        let mut calls = feed.open_of(user);
        calls.extend(feed.recent(user).into_iter().filter(|call| call.last_ms() + CALL_BACK_DELAY_MS > now_ms));
        calls.iter().any(|call| call.answered_ms.is_none() && self.includes(call))
    }

    fn is_about_same_phone(&self, other: &Self) -> bool {
        self.person == other.person && self.phone.phone_hash() == other.phone.phone_hash()
    }
}

/// A change of the kept calls at one address.
enum Step {
    Keep(KeptCalls),
    Drop(KeptCalls),
    /// The people at these addresses inherit them.
    Pass(KeptCalls, BTreeSet<Address>),
}

/// The facts from which the steps follow.
struct Situation {
    register: Register,
    list: Arc<Directory>,
    now_ms: u64,
}

impl Situation {
    /// Reads every record.
    fn steps(&self, sources: &UserList) -> Vec<Step> {
        let questions = waiting::questions(&self.register.0);
        let waiting = waiting_phones(sources, &self.register.0, &questions);
        let mut asked: BTreeSet<Address> = questions.into_iter().map(|question| question.address).collect();
        let mut steps = Vec::new();
        let mut all_kept = Vec::new();
        for record in self.register.all() {
            // The calls of contested rows may be either person's, so no person inherits them.
            if (record.holder.awaits_answer() || asked.contains(&record.address)) && !record.holder.is_contested {
                asked.insert(record.address.clone());
                steps.extend(self.not_yet_kept(&record).into_iter().map(Step::Keep));
            }
            all_kept.extend(record.kept_calls);
        }

        let placeholders_count = all_kept.iter().filter(|kept| kept.is_of_placeholder() && kept.is_watched).count();
        let room = (self.list.len() + EXTRA_PLACEHOLDERS_MAX).saturating_sub(placeholders_count);
        let new = waiting.values().filter_map(|(phone, since_ms)| self.new_placeholder(phone, *since_ms));
        steps.extend(new.take(room).map(Step::Keep));
        for kept in all_kept {
            steps.extend(self.next_step(kept, &asked, &waiting));
        }
        steps
    }

    /// `None`: the phone has a person or a placeholder. After an undo, `from_ms` includes the calls before the answer.
    fn new_placeholder(&self, phone: &Appearance, from_ms: u64) -> Option<KeptCalls> {
        if !people_at(&self.list, phone).is_empty() {
            return None;
        }
        let AddressRecord { address, holder, kept_calls, .. } = self.register.load(&placeholder(phone)).ok()?;
        if kept_calls.iter().any(|kept| kept.stay.until_ms == u64::MAX) {
            return None;
        }
        let from_ms = match kept_calls.iter().find(|kept| kept.heirs.is_empty()) {
            Some(earlier) => earlier.stay.from_ms,
            None => from_ms,
        };
        Some(KeptCalls {
            person: holder.id,
            phone: Appearance { sip: address.sip(), ..phone.clone() },
            stay: AddressPeriod { address, from_ms, until_ms: u64::MAX },
            other_lines: Vec::new(),
            is_watched: true,
            heirs: Vec::new(),
        })
    }

    fn phones_at(&self, address: &Address) -> Vec<Appearance> {
        self.list.appearances_of(address.as_str()).filter(|entry| entry.licensed).map(Appearance::from).collect()
    }

    fn not_yet_kept(&self, record: &AddressRecord) -> Vec<KeptCalls> {
        let phones = self.phones_at(&record.address);
        let user = record.address.as_str();
        let in_use = own_phones(&self.list, user, choice(&self.register.0, user).as_ref());
        let mut missing = Vec::new();
        for phone in &phones {
            let mut other_lines = Vec::new();
            for other in &phones {
                if other.phone_hash() != phone.phone_hash() && other.line != phone.line {
                    other_lines.push(other.line.clone());
                }
            }
            let kept = KeptCalls {
                person: record.holder.id.clone(),
                stay: AddressPeriod { address: record.address.clone(), from_ms: self.now_ms, until_ms: u64::MAX },
                phone: phone.clone(),
                other_lines,
                is_watched: record.holder.is_closed() && in_use.contains(phone),
                heirs: Vec::new(),
            };
            if !record.kept_calls.iter().any(|known| known.is_about_same_phone(&kept)) {
                missing.push(kept);
            }
        }
        missing
    }

    /// `asked`: the addresses of the people with an open question.
    fn next_step(&self, mut kept: KeptCalls, asked: &BTreeSet<Address>, waiting: &WaitingPhones) -> Option<Step> {
        let has_waiting_row = waiting.contains_key(&kept.phone.phone_hash());
        if (kept.is_of_placeholder() && has_waiting_row) || self.register.is_untraceable(&kept.person) {
            return None;
        }
        let address = self.register.address_of(&kept.person);
        let is_asked = address.as_ref().is_some_and(|address| asked.contains(address));
        let own_phones = address.map(|address| self.phones_at(&address)).unwrap_or_default();
        if own_phones.iter().any(|own| own.phone_hash() == kept.phone.phone_hash()) {
            if !is_asked {
                return Some(Step::Drop(kept));
            }
            if kept.stay.until_ms == u64::MAX {
                return None;
            }
            // The person has got the phone back.
            kept.stay.until_ms = u64::MAX;
            kept.heirs.clear();
            return Some(Step::Keep(kept));
        }

        let has_just_lost_it = kept.stay.until_ms == u64::MAX;
        kept.stay.until_ms = kept.stay.until_ms.min(self.now_ms);
        let mut heirs = people_at(&self.list, &kept.phone);
        if heirs.iter().any(|heir| self.register.is_unreadable(heir)) {
            return None;
        }
        heirs.retain(|heir| !self.register.address_record(heir).holder.has_left());
        if !heirs.is_empty() {
            return Some(Step::Pass(kept, heirs));
        }
        let has_moved_on = !own_phones.is_empty() && !has_waiting_row;
        let has_expired = self.now_ms - kept.stay.until_ms > WEEK_MS;
        if has_moved_on || has_expired {
            return Some(Step::Drop(kept));
        }
        // A leaver is removed before the successor is added.
        (has_just_lost_it || kept.is_watched).then_some(Step::Keep(kept))
    }
}

impl Register {
    /// Whether this person was removed, and has no calls that a successor may still inherit.
    pub(crate) fn is_forgotten(&self, person: &PersonId) -> bool {
        for address in self.places(&person.first_address) {
            let Ok(record) = self.load(&address) else { return false };
            if record.holder.has_id(person) || record.kept_calls.iter().any(|kept| kept.person == *person) {
                return false;
            }
        }
        true
    }
}

impl People {
    /// Keeps and passes on the calls that this list requires. False: the review must be repeated.
    pub(super) async fn review_kept_calls(&self, list: &Arc<InUse>) -> Result<bool, NotDone> {
        let now_ms = self.clock.now().0;
        let situation = Situation { register: self.register.clone(), list: list.directory.clone(), now_ms };
        let sources = self.list.clone();
        let steps = run_blocking(move || situation.steps(&sources)).await;
        if steps.is_empty() {
            return Ok(true);
        }
        if !self.is_newest(list).await {
            return Ok(false);
        }
        // Each with whether it is still kept.
        let mut changes = Vec::new();
        for step in steps {
            match step {
                Step::Keep(mut kept) => {
                    if kept.is_watched && kept.stay.until_ms != u64::MAX {
                        kept.is_watched = kept.awaits_call_back(&self.calls, now_ms);
                        self.request_review();
                    }
                    changes.push((kept, true));
                }
                Step::Drop(kept) => changes.push((kept, false)),
                Step::Pass(mut kept, heirs) => {
                    // A call that still rings gets its call-back later, so the next review passes the calls again.
                    let stays_kept = kept.awaits_call_back(&self.calls, now_ms);
                    if kept.heirs.is_empty() {
                        self.pass_recent_calls(&kept, &heirs).await?;
                        kept.heirs = heirs.iter().map(|heir| self.register.person_at(heir)).collect();
                    }
                    self.pass_call_backs(&kept, kept.heirs.clone()).await?;
                    self.request_review();
                    changes.push((kept, stays_kept));
                }
            }
        }
        for some in changes.chunks(BATCH) {
            self.store_kept_calls(some).await?;
        }
        Ok(true)
    }

    /// Keeps the calls again that this record had before an answer. Call it before the undo removes the `successors`.
    pub(super) async fn take_calls_back(&self, before: &AddressRecord, successors: &[PersonId]) -> Result<(), NotDone> {
        for kept in before.kept_calls.iter().filter(|kept| kept.person == before.holder.id) {
            self.store_kept_calls(&[(kept.clone(), true)]).await?;
            for successor in successors {
                let inherited = KeptCalls { person: successor.clone(), ..kept.clone() };
                self.pass_call_backs(&inherited, vec![kept.person.clone()]).await?;
            }
        }
        Ok(())
    }

    async fn store_kept_calls(&self, changes: &[(KeptCalls, bool)]) -> Result<(), NotDone> {
        let store = |record: &mut AddressRecord| {
            for (kept, is_kept) in changes {
                if kept.stay.address != record.address {
                    continue;
                }
                if kept.is_of_placeholder() {
                    record.holder.state = State::Vacant;
                }
                record.kept_calls.retain(|known| !known.is_about_same_phone(kept));
                if *is_kept {
                    record.kept_calls.push(kept.clone());
                }
            }
            Ok::<_, Infallible>(())
        };
        let addresses: BTreeSet<Address> = changes.iter().map(|(kept, _)| kept.stay.address.clone()).collect();
        self.register.edit(&Vec::from_iter(addresses), store).await.map_err(NotDone::failed)
    }

    /// The journals stay as they are, and the records of both sides note whose calls these are.
    async fn pass_recent_calls(&self, kept: &KeptCalls, heirs: &BTreeSet<Address>) -> Result<(), NotDone> {
        let note = |record: &mut AddressRecord| {
            let passed = &mut record.holder.guard.passed;
            if !passed.contains(kept) {
                passed.push(kept.clone());
                passed.drain(..passed.len().saturating_sub(PASSED_MAX));
            }
            Ok::<_, Infallible>(())
        };
        let mut addresses = heirs.clone();
        addresses.extend(self.register.address_of(&kept.person));
        self.register.edit(&Vec::from_iter(addresses), note).await.map_err(NotDone::failed)
    }

    async fn pass_call_backs(&self, kept: &KeptCalls, heirs: Vec<PersonId>) -> Result<(), NotDone> {
        // The call-back of a whole call has no line, so only the journals show that it was for another phone.
        let mut at_other_phones = self.calls.recent(kept.stay.address.as_str());
        at_other_phones.retain(|call| kept.other_lines.contains(&call.line));
        let (records, wanted) = (self.register.0.clone(), kept.clone());
        let finding = run_blocking(move || {
            let former = Owner::Person(wanted.person.clone());
            let mut keys = Vec::new();
            for stored in records.load_all::<CallBack>(CALL_BACKS).flatten() {
                let CallBack { call, owed_by, .. } = &stored.value;
                if owed_by.contains(&former)
                    && wanted.has_time_and_line_of(call)
                    && at_other_phones.iter().all(|other| other.key != call.key)
                {
                    keys.push(stored.key);
                }
            }
            keys
        });
        let keys: Vec<Arc<str>> = finding.await;
        let owners: Vec<Owner> = heirs.into_iter().map(Owner::Person).collect();
        let pass = |_: &str, stored: Option<&CallBack>| -> Result<Edit<CallBack>, Infallible> {
            let Some(mut call_back) = stored.cloned() else { return Ok(Edit::Keep) };
            // A placeholder stays, so that it can pass the call-back on again after an undo.
            if !kept.is_of_placeholder() {
                call_back.remove_people(|person| *person == kept.person);
            }
            call_back.owed_by.retain(|owner| !owners.contains(owner));
            call_back.owed_by.extend_from_slice(&owners);
            Ok(Edit::Put(call_back))
        };
        for some in keys.chunks(BATCH) {
            self.register.0.edit_all(some, pass).await.map_err(NotDone::failed)?;
        }
        Ok(())
    }
}
