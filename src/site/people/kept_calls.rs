//! Keeps the calls during a question for the people who get the phone.
//!
//! A waiting row has no person yet, so its phone's calls are credited to the person whom the question is about. If that
//! person loses the phone, by an answer or by any other change, the phone's next people inherit the calls of that time.
//!
//! ```text
//!  a question begins ──▶ kept ──┬── it ends, and no other person has replaced this one ──▶ the calls stay
//!                               └── only other people have the phone ────────────────────▶ they inherit the calls
//! ```

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::sync::Arc;

use lyncpin_admin::NotDone;
use lyncpin_node::calls::{CALL_BACKS, PhoneCall};
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::site::Edit;
use lyncpin_proto::machine::call_back::{CallBack, Owner};
use lyncpin_proto::machine::call_journal::WEEK_MS;
use lyncpin_proto::machine::directory::{Appearance, Directory};
use lyncpin_proto::machine::person_id::{Address, PersonId};
use lyncpin_users::{InUse, waiting};
use serde::{Deserialize, Serialize};

use super::People;
use super::guard::people_at;
use super::machine::{AddressRecord, Stay};
use super::register::Register;

/// The most periods that are kept for one person. The oldest one is dropped first.
const PASSED_MAX: usize = 16;
/// Records in one commit.
const BATCH: usize = 64;

/// The calls of one phone that were credited to a person during a question.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct KeptCalls {
    pub person: PersonId,
    /// It ends at `u64::MAX` while the person has the phone.
    pub stay: Stay,
    phone: Appearance,
    /// The lines of the person's other phones.
    other_lines: Vec<String>,
}

impl KeptCalls {
    /// Whether this entry of a journal is one of these calls.
    pub fn includes(&self, call: &PhoneCall) -> bool {
        call.people.contains(&self.person) && self.has_time_and_line_of(call)
    }

    fn has_time_and_line_of(&self, call: &PhoneCall) -> bool {
        (self.stay.from_ms..=self.stay.until_ms).contains(&call.started_ms) && !self.other_lines.contains(&call.line)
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
    fn steps(&self) -> Vec<Step> {
        let mut asked: BTreeSet<Address> =
            waiting::questions(&self.register.0).into_iter().map(|question| question.address).collect();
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
        for kept in all_kept {
            steps.extend(self.next_step(kept, &asked));
        }
        steps
    }

    fn phones_at(&self, address: &Address) -> Vec<Appearance> {
        self.list.appearances_of(address.as_str()).filter(|entry| entry.licensed).map(Appearance::from).collect()
    }

    fn not_yet_kept(&self, record: &AddressRecord) -> Vec<KeptCalls> {
        let phones = self.phones_at(&record.address);
        let mut missing = Vec::new();
        for phone in &phones {
            let is_other = |other: &&Appearance| other.phone_hash() != phone.phone_hash() && other.line != phone.line;
            let kept = KeptCalls {
                person: record.holder.id.clone(),
                stay: Stay { address: record.address.clone(), from_ms: self.now_ms, until_ms: u64::MAX },
                phone: phone.clone(),
                other_lines: phones.iter().filter(is_other).map(|other| other.line.clone()).collect(),
            };
            if !record.kept_calls.iter().any(|known| known.is_about_same_phone(&kept)) {
                missing.push(kept);
            }
        }
        missing
    }

    /// `asked`: the addresses of the people with an open question.
    fn next_step(&self, mut kept: KeptCalls, asked: &BTreeSet<Address>) -> Option<Step> {
        let address = self.register.address_of(&kept.person);
        let is_asked = address.as_ref().is_some_and(|address| asked.contains(address));
        let own_phones = address.map(|address| self.phones_at(&address)).unwrap_or_default();
        if own_phones.iter().any(|own| own.phone_hash() == kept.phone.phone_hash()) {
            if !is_asked {
                return Some(Step::Drop(kept));
            }
            let has_returned = kept.stay.until_ms != u64::MAX;
            kept.stay.until_ms = u64::MAX;
            return has_returned.then_some(Step::Keep(kept));
        }
        let has_just_lost_it = kept.stay.until_ms == u64::MAX;
        kept.stay.until_ms = kept.stay.until_ms.min(self.now_ms);
        let heirs = people_at(&self.list, &kept.phone);
        if !heirs.is_empty() {
            return Some(Step::Pass(kept, heirs));
        }
        if !own_phones.is_empty() || self.now_ms - kept.stay.until_ms > WEEK_MS {
            return Some(Step::Drop(kept));
        }
        // A leaver is removed before the successor is added.
        has_just_lost_it.then_some(Step::Keep(kept))
    }
}

impl Register {
    /// Whether this person was removed, and has no calls that a successor may still inherit.
    pub(crate) fn is_forgotten(&self, person: &PersonId) -> bool {
        for address in self.places(&person.first_address) {
            let record = self.address_record(&address);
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
        let steps = run_blocking(move || situation.steps()).await;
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
                Step::Keep(kept) => changes.push((kept, true)),
                Step::Drop(kept) => changes.push((kept, false)),
                Step::Pass(kept, heirs) => {
                    // A call that still rings gets its call-back later, so the next review passes the calls again.
                    let open = self.calls.open_of(kept.stay.address.as_str());
                    let is_ringing = open.iter().any(|call| call.answered_ms.is_none() && kept.includes(call));
                    self.pass_recent_calls(&kept, &heirs).await?;
                    let people = heirs.iter().map(|heir| self.register.person_at(heir)).collect();
                    self.pass_call_backs(&kept, people).await?;
                    self.request_review();
                    changes.push((kept, is_ringing));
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
            call_back.remove_people(|person| *person == kept.person);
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
