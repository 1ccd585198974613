//! Guards each phone against a leaver whose entry has stayed in the list.
//!
//! If a phone gains a person while another one with access to the phone page keeps it, the earlier person's access is
//! closed, also in Lync. An administrator gets a *question*: do they share the phone, or has the earlier person left?
//! Meanwhile the phone is watched, and its calls are credited to both people.
//! The guard reads the merged list and the waiting rows, so it does not matter which source has changed them.
//!
//! | the question ends because | the earlier person |
//! |---|---|
//! | they share the phone, or the newcomer leaves it | has access again, and gets the calls of that time |
//! | the earlier person loses the phone | never sees those calls |
//! | the earlier person has left, but a source still has the row | is removed, and that row opens no page |
//!
//! If many phones gain a person at once, their rows wait outside the list, so the guard closes no page.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::sync::Arc;

use lyncpin_admin::{AccountBook, AccountStore, NotDone};
use lyncpin_node::actor::personal_phone;
use lyncpin_node::calls::CallFeed;
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::site::EditError;
use lyncpin_proto::machine::directory::{Appearance, Directory};
use lyncpin_proto::machine::person_id::{Address, PersonId};
use lyncpin_users::InUse;
use lyncpin_users::identity::{Answer, Kind, Question, SHARERS_MAX};
use serde::{Deserialize, Serialize};

use super::People;
use super::kept_calls::KeptCalls;
use super::machine::{AddressRecord, Holder, State};
use super::register::Register;
use super::review::account_addresses;
use super::waiting_phones::Claims;

/// The most periods that are kept for one person. The oldest one is dropped first.
const WITHHELD_MAX: usize = 16;
/// Records in one commit.
const BATCH: usize = 64;

/// The other people at each of a person's phones, by [`Appearance::phone_hash`].
type Neighbours = BTreeMap<u64, BTreeSet<PersonId>>;

/// The guard's part of a person's record. Only a person with access to the phone page has phones here.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct PhoneGuard {
    phones: Vec<GuardedPhone>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    withheld: Vec<WithheldCalls>,
    /// The calls that this person has inherited with a phone, or has lost with one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) passed: Vec<KeptCalls>,
    /// A restore has brought the person back. An older backup does not show who shared a phone, so all are newcomers.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_returned: bool,
    /// The phones that this person has left, according to an answer, although a source still lists the person there.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) left_phones: BTreeSet<u64>,
    /// The people who share a phone according to an answer that is being carried out.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    admitted: Vec<Address>,
}

/// One of a person's phones, and the other people whom the list has there.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct GuardedPhone {
    hash: u64,
    /// They were there first, or an administrator has confirmed them.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    sharers: BTreeSet<PersonId>,
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    newcomers: BTreeSet<PersonId>,
    /// When the last question about this phone began.
    asked_ms: u64,
    /// The list lacks the person.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_missing: bool,
}

/// The calls during a question that has ended with the loss of the phone. They belong to its newcomers.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct WithheldCalls {
    from_ms: u64,
    until_ms: u64,
    newcomers: BTreeSet<PersonId>,
}

/// A record has changed since it was read, so this commit stores nothing, and the review is repeated.
#[derive(Debug, thiserror::Error)]
#[error("the other node has changed the person's record meanwhile")]
struct Outdated;

impl GuardedPhone {
    fn update(&mut self, others: BTreeSet<PersonId>, now_ms: u64) {
        // A team's phone accepts further people without a question.
        if self.sharers.len() >= SHARERS_MAX {
            self.sharers.clone_from(&others);
        }
        let was_asked = !self.newcomers.is_empty();
        self.newcomers = &others - &self.sharers;
        self.sharers = &others & &self.sharers;
        if !was_asked && !self.newcomers.is_empty() {
            self.asked_ms = now_ms;
        }
    }
}

impl PhoneGuard {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Whether a call that began at this time, and is credited to these people, is hidden from this person.
    pub fn withholds(&self, started_ms: u64, people: &[&PersonId]) -> bool {
        self.withheld.iter().any(|calls| {
            (calls.from_ms..=calls.until_ms).contains(&started_ms)
                && people.iter().any(|person| calls.newcomers.contains(*person))
        })
    }

    /// Compares the noted phones with those that the list has now.
    fn update(&mut self, mut listed: Neighbours, now_ms: u64) {
        let is_missing = listed.is_empty();
        for mut phone in std::mem::take(&mut self.phones) {
            phone.is_missing = is_missing;
            if let Some(others) = listed.remove(&phone.hash) {
                phone.update(others, now_ms);
                self.phones.push(phone);
                continue;
            }
            // If the newcomer has moved along, the phone has only got another number.
            if let Some((&hash, _)) = listed.iter().find(|(_, others)| !others.is_disjoint(&phone.newcomers)) {
                phone.hash = hash;
                phone.update(listed.remove(&hash).unwrap_or_default(), now_ms);
                self.phones.push(phone);
                continue;
            }
            let newcomers = std::mem::take(&mut phone.newcomers);
            if !newcomers.is_empty() {
                self.withheld.push(WithheldCalls { from_ms: phone.asked_ms, until_ms: now_ms, newcomers });
            }
            // An outdated list or a restore may bring a leaver back to a phone that has a successor by then.
            if is_missing {
                self.phones.push(phone);
            }
        }
        for (hash, others) in listed {
            let mut phone = GuardedPhone { hash, ..GuardedPhone::default() };
            if self.has_returned {
                phone.update(others, now_ms);
            } else {
                phone.sharers = others;
            }
            self.phones.push(phone);
        }
        self.has_returned &= is_missing;
        self.withheld.drain(..self.withheld.len().saturating_sub(WITHHELD_MAX));
    }

    /// The same for a leaver. If the row moves or returns, all people at its phone are newcomers.
    fn update_leaver(&mut self, leaver: &PersonId, listed: Neighbours, now_ms: u64) {
        if !self.has_returned && listed.keys().any(|hash| self.left_phones.contains(hash)) {
            return;
        }
        self.has_returned = true;
        if listed.is_empty() {
            return;
        }
        self.left_phones.clear();
        // All calls that were credited to the row so far were the successor's.
        self.withheld.push(WithheldCalls { from_ms: 0, until_ms: now_ms, newcomers: BTreeSet::from([leaver.clone()]) });
        self.update(listed, now_ms);
    }

    /// The hashes of the phones that have newcomers.
    pub(super) fn phones_in_question(&self) -> BTreeSet<u64> {
        self.phones.iter().filter(|phone| !phone.newcomers.is_empty()).map(|phone| phone.hash).collect()
    }

    /// The hashes of the person's phones. A person who has only just returned has none.
    pub(super) fn kept_phones(&self) -> impl Iterator<Item = u64> {
        self.phones.iter().filter(|phone| !phone.is_missing && !self.has_returned).map(|phone| phone.hash)
    }

    pub(super) fn shares(&self, hash: u64, person: &PersonId) -> bool {
        for phone in &self.phones {
            let is_team_phone = phone.sharers.len() >= SHARERS_MAX;
            if phone.hash == hash && (is_team_phone || phone.sharers.contains(person)) {
                return true;
            }
        }
        false
    }

    fn newcomers(&self) -> BTreeSet<&PersonId> {
        self.phones.iter().flat_map(|phone| &phone.newcomers).collect()
    }

    /// Accepts these newcomers as people who share the phone.
    fn share_with(&mut self, people: &[PersonId]) {
        for phone in &mut self.phones {
            for person in people {
                phone.sharers.extend(phone.newcomers.take(person));
            }
        }
    }
}

impl Holder {
    /// Whether a further person at one of this person's phones raises a question.
    pub fn is_guarded(&self) -> bool {
        !self.guard.phones.is_empty()
    }

    /// The people who have come to this person's phones, and about whom an administrator must decide.
    pub fn newcomers(&self) -> Vec<PersonId> {
        self.guard.newcomers().into_iter().cloned().collect()
    }

    /// The hashes of the phones because of which the guard closes this person's access.
    pub(super) fn barred_phones(&self) -> BTreeSet<u64> {
        &self.guard.left_phones | &self.guard.phones_in_question()
    }

    /// Whether this holder is only the remaining row of a person who has left.
    pub(super) fn has_left(&self) -> bool {
        !self.guard.left_phones.is_empty()
    }
}

/// The changes of the register that one list requires.
#[derive(Default)]
struct Changes {
    /// Each holder as it was read, and its next guard.
    guards: BTreeMap<Address, (Holder, PhoneGuard)>,
    /// People at guarded phones who need a record, so that they keep their ids at a new address.
    unregistered: BTreeSet<Address>,
    claims: Claims,
}

impl Changes {
    fn find(register: &Register, list: &Directory, book: &AccountBook, feed: &CallFeed, now_ms: u64) -> Self {
        let with_account: BTreeSet<Address> = account_addresses(book).collect();
        let mut changes = Self { claims: Claims::read(register), ..Self::default() };
        for AddressRecord { address, holder, .. } in register.all() {
            if !matches!(holder.state, State::Listed | State::Away) {
                continue;
            }
            let has_access = with_account.contains(&address)
                || !holder.names_in_settings.is_empty()
                || holder.subject.is_some()
                || holder.invitation.is_some()
                || register.0.store().read(&personal_phone::key(address.as_str())).is_some();

            let mut guard = holder.guard.clone();
            guard.passed.retain(|calls| !feed.has_expired(calls.stay.until_ms));
            guard.withheld.retain(|calls| !feed.has_expired(calls.until_ms));
            if holder.has_left() {
                guard.update_leaver(&holder.id, changes.neighbours(register, list, &address), now_ms);
            } else if has_access || !holder.newcomers().is_empty() {
                // An undo or a restore brings an open question back before the account.
                guard.update(changes.neighbours(register, list, &address), now_ms);
                guard.share_with(&Vec::from_iter(holder.guard.admitted.iter().map(|other| register.person_at(other))));
            } else {
                guard.phones.clear();
            }
            if guard != holder.guard {
                changes.guards.insert(address, (holder, guard));
            }
        }
        changes
    }

    fn neighbours(&mut self, register: &Register, list: &Directory, own: &Address) -> Neighbours {
        let mut neighbours = Neighbours::new();
        for entry in list.appearances_of(own.as_str()).filter(|entry| entry.licensed) {
            let phone = Appearance::from(entry);
            let others = neighbours.entry(phone.phone_hash()).or_default();
            for address in people_at(list, &phone).into_iter().chain(self.claims.against(own, &phone)) {
                if address == *own {
                    continue;
                }
                let holder = register.address_record(&address).holder;
                if holder.state == State::Vacant {
                    self.unregistered.insert(address);
                }
                if !holder.has_left() {
                    others.insert(holder.id);
                }
            }
        }
        neighbours
    }
}

/// The people who may use the phone of this entry.
pub(super) fn people_at(list: &Directory, phone: &Appearance) -> BTreeSet<Address> {
    let mut people = BTreeSet::new();
    for entry in list.entries_of_device(&phone.device, phone.system.as_deref()) {
        if entry.licensed && Appearance::from(entry).phone_hash() == phone.phone_hash() {
            people.insert(Address::of(entry.sip));
        }
        if people.len() > SHARERS_MAX {
            break;
        }
    }
    people
}

impl People {
    /// Asks and withdraws the questions that this list requires. False: it must be repeated.
    pub(super) async fn guard_phones(&self, list: &Arc<InUse>) -> Result<bool, NotDone> {
        let (register, directory) = (self.register.clone(), list.directory.clone());
        let book = self.accounts.load()?;
        let feed = self.calls.clone();
        let now_ms = self.clock.now().0;
        let Changes { guards, unregistered, .. } =
            run_blocking(move || Changes::find(&register, &directory, &book, &feed, now_ms)).await;
        if guards.is_empty() {
            return Ok(true);
        }
        if !self.is_newest(list).await {
            return Ok(false);
        }
        let store = |record: &mut AddressRecord| {
            let Some((read, guard)) = guards.get(&record.address) else { return Ok(()) };
            if record.holder != *read {
                return Err(Outdated);
            }
            record.holder.guard.clone_from(guard);
            Ok(())
        };
        let addresses: Vec<Address> = unregistered.iter().chain(guards.keys()).cloned().collect();
        for some in addresses.chunks(BATCH) {
            match self.register.edit(some, store).await {
                Ok(()) => {}
                Err(EditError::Rejected(Outdated)) => return Ok(false),
                Err(error) => return Err(NotDone::failed(error)),
            }
        }
        Ok(unregistered.is_empty())
    }

    /// False: the register may reflect a newer list, which the other node has merged first.
    pub(super) async fn is_newest(&self, list: &Arc<InUse>) -> bool {
        self.list.rebuild().await;
        Arc::ptr_eq(list, &self.list.in_use())
    }

    /// Notes the sharers among these answers before their rows apply, so that no page closes and no Lync session ends.
    pub(super) async fn admit_sharers(&self, answered: &[(Question, Answer)]) -> Result<(), NotDone> {
        let mut admitted: BTreeMap<Address, Vec<Address>> = BTreeMap::new();
        for (Question { address, candidates, kind, rows, .. }, answer) in answered {
            let has_waiting_rows = !rows.imported.is_empty() || !rows.hidden.is_empty();
            if *kind == Kind::SharedPhone
                && *answer == Answer::Colleague
                && has_waiting_rows
                && self.register.address_record(address).holder.is_guarded()
            {
                admitted.insert(address.clone(), candidates.iter().map(|(other, _)| other.clone()).collect());
            }
        }
        let admit = |record: &mut AddressRecord| {
            record.holder.guard.admitted.clone_from(&admitted[&record.address]);
            Ok::<_, Infallible>(())
        };
        for some in Vec::from_iter(admitted.keys().cloned()).chunks(BATCH) {
            self.register.edit(some, admit).await.map_err(NotDone::failed)?;
        }
        Ok(())
    }

    /// Carries out the answer that the people at these addresses share their phones with their newcomers.
    pub async fn share_phones(&self, addresses: &[Address]) -> Result<(), NotDone> {
        let mut accepted: BTreeMap<Address, Vec<PersonId>> = BTreeMap::new();
        for address in addresses {
            let holder = self.register.address_record(address).holder;
            if !holder.guard.admitted.is_empty() {
                // Only the admitted people were asked about.
                let people = holder.guard.admitted.iter().map(|other| self.register.person_at(other));
                accepted.entry(address.clone()).or_default().extend(people);
                continue;
            }
            for newcomer in holder.newcomers() {
                // If a person has returned to a phone, each of the two is the other one's newcomer.
                if let Some(other) = self.register.address_of(&newcomer) {
                    accepted.entry(other).or_default().push(holder.id.clone());
                }
                accepted.entry(address.clone()).or_default().push(newcomer);
            }
        }
        let share = |record: &mut AddressRecord| {
            record.holder.guard.share_with(&accepted[&record.address]);
            record.holder.guard.admitted.clear();
            Ok::<_, Infallible>(())
        };
        for some in Vec::from_iter(accepted.keys().cloned()).chunks(BATCH) {
            self.register.edit(some, share).await.map_err(NotDone::failed)?;
        }
        // The calls of the question's time are no longer kept for a successor.
        self.request_review();
        self.review().await
    }

    /// Undoes [`Self::share_phones`], so that the question about these people is open again.
    pub async fn unshare_phones(&self, address: &Address, people: &[PersonId]) -> Result<(), NotDone> {
        let ask = |record: &mut AddressRecord| {
            for phone in &mut record.holder.guard.phones {
                for person in people {
                    phone.newcomers.extend(phone.sharers.take(person));
                }
            }
            Ok::<_, Infallible>(())
        };
        self.register.edit(std::slice::from_ref(address), ask).await.map_err(NotDone::failed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id(name: &str) -> PersonId {
        PersonId { first_address: Address::of(&format!("{name}@contoso.com")), generation: 0 }
    }

    fn at(phone: u64, others: &[&str]) -> Neighbours {
        Neighbours::from([(phone, others.iter().map(|name| id(name)).collect())])
    }

    /// Anna's record after these lists, of which the first is read at 0 ms, the second at 100 ms, and so on.
    fn anna_after(lists: &[Neighbours]) -> Holder {
        let mut anna = AddressRecord::first(id("anna").first_address, State::Listed).holder;
        for (step, list) in (0..).zip(lists) {
            anna.guard.update(list.clone(), step * 100);
        }
        anna
    }

    #[test]
    fn only_a_further_person_at_a_kept_phone_is_a_question() {
        for (case, lists, newcomer) in [
            ("a newcomer", vec![at(1, &[]), at(1, &["bert"])], Some("bert")),
            ("shared from the start", vec![at(1, &["bert"]), at(1, &["bert"])], None),
            ("a third person", vec![at(1, &["bert"]), at(1, &["bert", "carl"])], Some("carl")),
            ("new extensions", vec![at(1, &[]), at(1, &["bert"]), at(2, &["bert"])], Some("bert")),
            ("she is the newcomer", vec![at(1, &[]), at(2, &["bert"])], None),
            ("a corrected mistake", vec![at(1, &[]), at(1, &["bert"]), at(1, &[])], None),
            ("a former sharer returns", vec![at(1, &["bert"]), at(1, &[]), at(1, &["bert"])], Some("bert")),
            ("she returns to her successor", vec![at(1, &[]), Neighbours::new(), at(1, &["bert"])], Some("bert")),
        ] {
            assert_eq!(anna_after(&lists).newcomers(), Vec::from_iter(newcomer.map(id)), "{case}");
        }
    }

    #[test]
    fn a_leaver_from_an_older_backup_does_not_join_her_successor() {
        let mut anna = anna_after(&[]);
        anna.guard.has_returned = true;
        anna.guard.update(at(1, &["bert"]), 0);
        assert_eq!(anna.newcomers(), [id("bert")]);
    }

    #[test]
    fn a_confirmed_sharer_raises_no_further_question() {
        let mut anna = anna_after(&[at(1, &[]), at(1, &["bert", "carl"])]);
        anna.guard.share_with(&[id("bert")]);
        anna.guard.update(at(1, &["bert", "carl"]), 200);
        assert_eq!(anna.newcomers(), [id("carl")]);
    }

    #[test]
    fn the_calls_during_a_question_stay_with_the_phone() {
        let (anna, bert) = (id("anna"), id("bert"));
        let moved = anna_after(&[at(1, &[]), at(1, &["bert"]), at(1, &["bert"]), at(2, &[])]).guard;
        assert_eq!([50, 150, 350].map(|at_ms| moved.withholds(at_ms, &[&anna, &bert])), [false, true, false]);
        assert!(!moved.withholds(150, &[&anna]), "a call at her other phone");
        let stayed = anna_after(&[at(1, &[]), at(1, &["bert"]), at(1, &[])]).guard;
        assert!(!stayed.withholds(150, &[&anna, &bert]));
    }
}
