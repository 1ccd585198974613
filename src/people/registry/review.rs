//! Brings the registry up to date with the user list, and then the accounts and records that name its people.
//!
//! A *review* is one such update. The *registry* stores which person holds each SIP address.
//!
//! Each step can be repeated, and both nodes may do it at once. Data that names no person belongs to the present holder
//! of its address. Therefore it is given that holder's id before the holder leaves.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_core::people::person_id::{Address, PersonId};
use lyncpin_core::people::user_index::UserIndex;
use lyncpin_core::people::user_list::Source;
use lyncpin_core::people::user_profile::UserProfile;
use lyncpin_http::ApiError;
use lyncpin_node::actor::user_profile;
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::site::{Edit, EditError};
use lyncpin_protocol::sip::transaction::fingerprint;
use tracing::{error, info};

use super::People;
use super::access::Comeback;
use super::binding::Binding;
use super::conflicts::candidate_addresses;
use super::following::follow;
use super::leavers::missing_exceptions;
use super::machine::{AddressRecord, State};
use super::moves::{Decision, Draft};
use super::records::{PersonRegistry, key};
use super::yielding::Yielding;
use crate::accounts::account_book::AccountBook;
use crate::identity::{Extent, IdentityConflict, InheritedData, Kind, held_back};
use crate::user_list::held_back::{self, Mask};
use crate::user_list::source_rows::{self, SourceRow};
use crate::user_list::{UserList, api_error};

/// Records, or accounts, in one commit.
const BATCH: usize = 64;

/// The records of the registry in memory.
pub(crate) type AddressRecords = BTreeMap<Address, AddressRecord>;

/// A record has changed since it was read, so this commit stores nothing, and the review is repeated.
#[derive(Debug, thiserror::Error)]
#[error("the other node has changed the register of people meanwhile")]
pub(crate) struct Outdated;

/// The addresses at which a person has something to lose.
struct Survey {
    /// Includes the records that are not stored yet.
    address_records: AddressRecords,
    /// The addresses whose records are stored.
    stored: BTreeSet<Address>,
    page_users: PhonePageUsers,
}

/// The addresses of the people who have access to the phone page.
#[derive(Clone, Default)]
pub(super) struct PhonePageUsers(pub Arc<BTreeSet<Address>>);

impl PhonePageUsers {
    pub fn get(&self, record: &AddressRecord) -> InheritedData {
        if self.0.contains(&record.address) {
            return InheritedData::Access;
        }
        // At a site with only Lync, no person ever looks at recent calls.
        if record.person.state == State::Vacant || self.0.is_empty() {
            InheritedData::Nothing
        } else {
            InheritedData::Calls
        }
    }
}

/// The findings of this node's last review.
#[derive(Clone, Default)]
pub(super) struct LastReview {
    pub page_users: PhonePageUsers,
    pub held_back: Option<String>,
    /// `None`: there was no review since the start.
    list: Option<Arc<UserIndex>>,
    /// The addresses whose person was found since, but is not yet noted in the registry.
    pub claimed: BTreeSet<Address>,
    columns: Arc<Columns>,
}

/// The facts besides the registry and the rows on which a review depends.
pub(super) struct Context {
    pub page_users: PhonePageUsers,
    /// The kinds of the open questions, except those of imports, by the address of their person.
    pub conflict_kinds: BTreeMap<Address, Kind>,
    /// The change of the users file since the last review.
    pub file: Extent,
    pub last: LastReview,
    candidates: BTreeSet<Address>,
}

impl Context {
    /// Whether the rows of this address wait, or have come since the last review. `None`: it is not known.
    pub fn is_new(&self, address: &Address) -> Option<bool> {
        if self.candidates.contains(address) {
            return Some(true);
        }
        Some(self.last.list.as_ref()?.appearances_of(address.as_str()).next().is_none())
    }
}

/// The changes that one review stores.
struct Outcome {
    draft: Draft,
    stored_conflicts: Vec<IdentityConflict>,
    conflicts: Vec<IdentityConflict>,
    /// The addresses of the people whose domain account has just left the list.
    leavers: Vec<Address>,
    columns: Arc<Columns>,
}

/// The next step of a review.
enum Step {
    /// Entries change first, and then the review begins again.
    Revise(Yielding),
    Store(Outcome),
}

/// Decides about all people. It only reads: call it on a thread that serves no session.
fn next_step(
    list: &UserList,
    registry: &PersonRegistry,
    survey: &Survey,
    last: LastReview,
    decisions: &BTreeMap<PersonId, Decision>,
    now_ms: u64,
) -> Step {
    let stored_conflicts = held_back::conflicts(&registry.0);
    let (mut of_imports, asked): (Vec<IdentityConflict>, Vec<IdentityConflict>) =
        stored_conflicts.iter().cloned().partition(IdentityConflict::is_of_import);
    let columns = if survey.page_users.0.is_empty() { Columns::default() } else { Columns::read(list) };
    let mut context = Context {
        page_users: survey.page_users.clone(),
        candidates: candidate_addresses(&asked).cloned().collect(),
        conflict_kinds: asked
            .iter()
            .filter(|one| one.is_held_back)
            .map(|one| (one.address.clone(), one.kind))
            .collect(),
        file: Extent { people_count: last.columns.people_count(), changed_count: last.columns.replaced_in(&columns) },
        last,
    };

    let mut draft = Draft { records: survey.address_records.clone(), linked: Vec::new(), now_ms };
    for (person, decision) in decisions {
        draft.prepare(person, decision);
        if let Decision::IsAt(address) = decision {
            context.last.claimed.insert(address.clone());
        }
    }
    let yielding = Yielding::find(list, &context, &draft);
    if !yielding.revisions.is_empty() {
        return Step::Revise(yielding);
    }

    let (mut conflicts, listing) = follow(list, &Mask::new(&yielding.conflicts), &context, decisions, &mut draft);
    let revisions = missing_exceptions(list, &mut draft);
    if !revisions.is_empty() {
        return Step::Revise(Yielding { revisions, ..Yielding::default() });
    }
    conflicts.extend(yielding.conflicts);
    // The sort is stable, so a person's first question stays.
    conflicts.sort_by(|one, other| one.address.cmp(&other.address));
    conflicts.dedup_by(|one, other| one.address == other.address);
    // The migration imports the rows that are not held back, and must find them again after an interruption.
    of_imports.retain(|conflict| !conflict.is_held_back || awaits_import(&draft, conflict));
    conflicts.extend(of_imports);

    let mut leavers = Vec::new();
    for AddressRecord { address, person: registered, .. } in draft.records.values() {
        // A domain account is disabled on purpose, whereas a file may lack a row by mistake.
        let was_listed = survey.address_records.get(address).is_none_or(|before| before.person.left_ms.is_none());
        if was_listed && registered.left_ms.is_some() && listing.lacks_account_of(registered) {
            leavers.push(address.clone());
        }
    }
    Step::Store(Outcome { draft, stored_conflicts, conflicts, leavers, columns: Arc::new(columns) })
}

/// False: an administrator has removed the person of an import's question, or has entered the waiting row by hand.
fn awaits_import(draft: &Draft, conflict: &IdentityConflict) -> bool {
    let Some(AddressRecord { person, .. }) = draft.records.get(&conflict.address) else { return true };
    if person.state == State::Restored {
        return true;
    }
    if person.state != State::Listed || person.marks.entries.is_empty() {
        return false;
    }
    let Some(own) = &person.description else { return true };
    let is_entered =
        conflict.candidates.iter().any(|(_, rows)| own.is_repeated_by(rows) && !conflict.before.is_repeated_by(rows));
    !is_entered
}

/// The addresses of the users whom the gateway's own accounts name.
pub(super) fn account_addresses(book: &AccountBook) -> impl Iterator<Item = Address> {
    book.accounts().iter().filter_map(|account| account.user.as_deref()).map(Address::of)
}

pub(super) fn phone_records(registry: &PersonRegistry) -> impl Iterator<Item = (Address, UserProfile)> {
    let all = registry.0.load_all::<UserProfile>(user_profile::PREFIX).flatten();
    all.map(|stored| (Address::of(stored.key.trim_start_matches(user_profile::PREFIX)), stored.value))
}

/// Gives favourites their present addresses. An untraceable person keeps the last one.
fn follow_favourites(registry: &PersonRegistry, profile: &mut UserProfile) {
    let before = profile.clone();
    profile.follow_favourites(|person| match registry.address_of(person) {
        None if registry.is_untraceable(person) => before.address_of_favourite(person),
        address => address,
    });
}

/// Returns the record of an address, which may have a holder. Adds a vacant one only if there is none.
pub(super) fn add_vacant<'r>(address_records: &'r mut AddressRecords, address: &Address) -> &'r mut AddressRecord {
    address_records.entry(address.clone()).or_insert_with(|| AddressRecord::first(address.clone(), State::Vacant))
}

/// Adds the entry for an address that is in use, but has none. `domain`: the objectGUID of its holder, if known.
fn add_unchecked(address_records: &mut AddressRecords, address: Address, domain: Option<&str>) {
    address_records.entry(address.clone()).or_insert_with(|| {
        let mut record = AddressRecord::first(address, State::Unchecked);
        record.person.marks.domain = domain.map(str::to_owned);
        record
    });
}

impl Survey {
    fn new(registry: &PersonRegistry, book: &AccountBook, callers: &[String]) -> Self {
        let mut address_records: AddressRecords =
            registry.all().map(|address_record| (address_record.address.clone(), address_record)).collect();
        let stored: BTreeSet<Address> = address_records.keys().cloned().collect();

        let mut named: Vec<Address> = account_addresses(book).collect();
        let mut with_access: BTreeSet<Address> = named.iter().cloned().collect();
        for (address, phone) in phone_records(registry) {
            if phone != phone.clone().left_behind() {
                with_access.insert(address.clone());
            }
            add_unchecked(&mut address_records, address, phone.domain_owner());
            named.extend(phone.favourite_addresses().map(|(_, address)| address));
        }
        for user in callers {
            add_unchecked(&mut address_records, Address::of(user), None);
        }
        // An account may be added before its person.
        for address in named {
            add_vacant(&mut address_records, &address);
        }
        // An unreadable record cannot be replaced, and the attempt would stop the review of all other people.
        let count = address_records.len();
        address_records.retain(|address, _| stored.contains(address) || !registry.is_unreadable(address));
        if address_records.len() < count {
            error!(
                "a person's record is unreadable, so its address has no phone page; after a rollback, upgrade again"
            );
        }

        for AddressRecord { address, person, .. } in address_records.values() {
            if person.subject.is_some() || person.invitation.is_some() || !person.names_in_settings.is_empty() {
                with_access.insert(address.clone());
            }
        }
        Self { address_records, stored, page_users: PhonePageUsers(Arc::new(with_access)) }
    }
}

/// The address that represents a group of linked ones (union-find).
fn root<'a>(parents: &'a BTreeMap<Address, Address>, mut address: &'a Address) -> Address {
    while let Some(parent) = parents.get(address) {
        address = parent;
    }
    address.clone()
}

/// Divides the changed addresses into commits, and keeps linked ones together.
pub(crate) fn commits(changed: impl Iterator<Item = Address>, linked: Vec<(Address, Address)>) -> Vec<Vec<Address>> {
    let mut parents: BTreeMap<Address, Address> = BTreeMap::new();
    for (one, other) in linked {
        let one = root(&parents, &one);
        let other = root(&parents, &other);
        if one != other {
            parents.insert(one, other);
        }
    }
    let mut groups: BTreeMap<Address, Vec<Address>> = BTreeMap::new();
    for address in changed {
        groups.entry(root(&parents, &address)).or_default().push(address);
    }

    let mut commits: Vec<Vec<Address>> = Vec::new();
    for group in groups.into_values() {
        match commits.last_mut() {
            Some(last) if last.len() < BATCH => last.extend(group),
            _ => commits.push(group),
        }
    }
    commits
}

impl People {
    /// False: a source of the list is being written, so nothing was compared, or the list must be compared again.
    ///
    /// It adds to `decisions` those that the next attempt needs.
    pub(super) async fn compare(&self, decisions: &mut BTreeMap<PersonId, Decision>) -> Result<bool, ApiError> {
        self.registry.0.store().catch_up().await.map_err(ApiError::failed)?;
        let (list, registry) = (self.list.clone(), self.registry.clone());
        let book = self.accounts.load()?;
        let callers = self.calls.users();
        let now_ms = self.clock.now().0;
        let last = self.last_review.lock().clone();
        let user_index = list.in_use().user_index.clone();
        let given = decisions.clone();
        let deciding = run_blocking(move || {
            // The registry is read before the list. So the list is never older than a change that the other node has noted.
            let survey = Survey::new(&registry, &book, &callers);
            let was_whole = list.is_whole();
            let step = next_step(&list, &registry, &survey, last, &given, now_ms);
            let is_idle = survey.address_records.is_empty()
                && matches!(&step, Step::Store(one) if one.conflicts == one.stored_conflicts);
            (is_idle || (was_whole && list.is_whole())).then_some((survey, step))
        });
        let (survey, outcome) = match deciding.await {
            None => return Ok(false),
            Some((survey, Step::Store(outcome))) => (survey, outcome),
            Some((_, Step::Revise(yielding))) => {
                source_rows::revise(&self.list, yielding.revisions).await.map_err(api_error)?;
                self.last_review.lock().claimed.extend(yielding.claimed);
                decisions.extend(yielding.decisions);
                return Ok(false);
            }
        };

        let Outcome { draft, stored_conflicts, conflicts, leavers, columns } = outcome;
        let page_users = survey.page_users.clone();
        // New rows are masked before the registry changes, and released only afterwards.
        held_back::add_conflicts(&self.list, &stored_conflicts, &conflicts).await.map_err(api_error)?;
        if !self.store_draft(survey, draft, leavers).await? {
            return Ok(false);
        }
        decisions.clear();
        held_back::remove_conflicts(&self.list, &stored_conflicts, &conflicts).await.map_err(api_error)?;
        if !conflicts.is_empty() || !stored_conflicts.is_empty() {
            self.list.rebuild().await;
        }

        *self.last_review.lock() = LastReview {
            page_users,
            held_back: held_back(&conflicts),
            list: Some(user_index),
            claimed: BTreeSet::new(),
            columns,
        };
        self.forget_old_answers().await?;
        Ok(true)
    }

    /// Stores the changed records, and updates the data that names their people. False: the other node was faster.
    async fn store_draft(&self, mut survey: Survey, draft: Draft, leavers: Vec<Address>) -> Result<bool, ApiError> {
        let Draft { records: mut next, linked, .. } = draft;
        let (registration, registry) = (self.registration.clone(), self.registry.clone());
        let (survey, next) = run_blocking(move || {
            for AddressRecord { address, person, .. } in next.values_mut() {
                if let Some(registration) = &registration
                    && person.subject.is_some()
                    && person.binding.is_none()
                {
                    person.binding = Some(Binding::of_older(address, registration));
                }
            }
            next.retain(|address, address_record| add_vacant(&mut survey.address_records, address) != address_record);
            // The commit would fail, and with it the changes of all other people.
            next.retain(|address, _| survey.stored.contains(address) || !registry.is_unreadable(address));
            (survey, next)
        })
        .await;

        self.name_people_in_accounts(&survey.address_records).await?;
        self.name_people_in_records(&survey.address_records, &next).await?;
        self.end_sign_ins_and_tokens(&leavers, |_| true, Comeback::Excluded).await?;

        for addresses in commits(next.keys().cloned(), linked) {
            let by_key: BTreeMap<Arc<str>, Address> = addresses.into_iter().map(|one| (key(&one), one)).collect();
            let decide = |key: &str, stored: Option<&AddressRecord>| {
                let address = &by_key[key];
                let read = if survey.stored.contains(address) { survey.address_records.get(address) } else { None };
                if stored == read { Ok(Edit::Put(next[address].clone())) } else { Err(Outdated) }
            };
            match self.registry.0.edit_all(&Vec::from_iter(by_key.keys().cloned()), decide).await {
                Ok(()) => {}
                Err(EditError::Rejected(Outdated)) => return Ok(false),
                Err(error) => return Err(ApiError::failed(error)),
            }
        }

        self.move_accounts().await?;
        self.move_records().await?;
        Ok(true)
    }

    /// Gives each account that names no person the id of the holder of its address.
    async fn name_people_in_accounts(&self, before: &AddressRecords) -> Result<(), ApiError> {
        let book = self.accounts.load()?;
        let mut named = Vec::new();
        for account in book.accounts() {
            if book.person_of(&account.name).is_none()
                && let Some(user) = &account.user
                && let Some(record) = before.get(&Address::of(user))
                && matches!(record.person.state, State::Listed | State::Unchecked)
            {
                named.push((account.clone(), record.person.id.clone()));
            }
        }
        self.change_accounts(named, |book, (account, person)| {
            if book.account(&account.name).is_some_and(|present| present.user == account.user) {
                book.name_person(&account.name, person.clone());
            }
        })
        .await
    }

    /// Gives the phone page's records the ids of their people, if their holder or a favourite is about to leave.
    pub(crate) async fn name_people_in_records(
        &self,
        before: &AddressRecords,
        next: &AddressRecords,
    ) -> Result<(), ApiError> {
        let mut leaving: BTreeSet<Address> = BTreeSet::new();
        for (address, record) in next {
            let former = &before[address].person;
            if former.state != State::Vacant && former.id != record.person.id {
                leaving.insert(address.clone());
            }
        }
        if leaving.is_empty() {
            return Ok(());
        }

        let registry = self.registry.clone();
        let concerned = run_blocking(move || {
            let mut concerned: Vec<Address> = Vec::new();
            for (address, phone) in phone_records(&registry) {
                if leaving.contains(&address) || phone.favourite_addresses().any(|(_, other)| leaving.contains(&other))
                {
                    concerned.push(address);
                }
            }
            concerned
        });
        let person_at = |address: &Address| before.get(address).map(|address_record| address_record.person.id.clone());
        self.change_records(&concerned.await, |address, phone| phone.name_people(address, person_at)).await
    }

    async fn move_accounts(&self) -> Result<(), ApiError> {
        let registry = self.registry.clone();
        let book = self.accounts.load()?;
        let moves = run_blocking(move || {
            let mut moves: Vec<(String, PersonId, Option<Address>)> = Vec::new();
            for account in book.accounts() {
                let Some(person) = book.person_of(&account.name) else { continue };
                let address = registry.address_of(person);
                if address != account.user.as_deref().map(Address::of) && !registry.is_untraceable(person) {
                    if address.is_none() {
                        info!(account = account.name, "this account ends, because its person was removed");
                    }
                    moves.push((account.name.clone(), person.clone(), address));
                }
            }
            moves
        })
        .await;

        self.change_accounts(moves, |book, (name, person, address)| book.follow_person(name, person, address.as_ref()))
            .await
    }

    /// Moves each record to its person's address, or removes it. Favourites follow their people.
    async fn move_records(&self) -> Result<(), ApiError> {
        let registry = self.registry.clone();
        let (arrivals, outdated) = run_blocking(move || {
            let mut arrivals = BTreeMap::new();
            let mut outdated = Vec::new();
            for (address, phone) in phone_records(&registry) {
                if registry.is_unreadable(&address)
                    || phone.person.as_ref().is_some_and(|person| registry.is_untraceable(person))
                {
                    continue;
                }
                let mut current = registry.own_record(&address, phone.clone());
                follow_favourites(&registry, &mut current);
                if current != phone {
                    outdated.push(address.clone());
                }
                if let Some(person) = &phone.person
                    && let Some(home) = registry.address_of(person)
                    && home != address
                {
                    arrivals.insert(home, phone);
                }
            }
            (arrivals, outdated)
        })
        .await;
        // The arrivals come first, so an interruption loses no record.
        let others = outdated.into_iter().filter(|address| !arrivals.contains_key(address));
        let addresses: Vec<Address> = arrivals.keys().cloned().chain(others).collect();
        self.change_records(&addresses, |address, phone| {
            match arrivals.get(address) {
                Some(arrival) if arrival.person != phone.person => *phone = arrival.clone(),
                _ => *phone = self.registry.own_record(address, std::mem::take(phone)),
            }
            follow_favourites(&self.registry, phone);
        })
        .await
    }

    pub(crate) async fn change_accounts<T: Clone + Send + Sync + 'static>(
        &self,
        changes: Vec<T>,
        apply: fn(&mut AccountBook, &T),
    ) -> Result<(), ApiError> {
        for some in changes.chunks(BATCH).map(<[T]>::to_vec).collect::<Vec<_>>() {
            let change = move |book: &mut AccountBook| {
                for one in &some {
                    apply(book, one);
                }
                Ok(())
            };
            self.accounts.change(change).await?;
        }
        Ok(())
    }

    pub(super) async fn change_records(
        &self,
        addresses: &[Address],
        change: impl Fn(&Address, &mut UserProfile) + Sync,
    ) -> Result<(), ApiError> {
        for some in addresses.chunks(BATCH) {
            let keys: Vec<Arc<str>> = some.iter().map(|address| user_profile::key(address.as_str()).into()).collect();
            let decide = |key: &str, stored: Option<&UserProfile>| {
                let mut phone = stored.cloned().unwrap_or_default();
                change(&Address::of(key.trim_start_matches(user_profile::PREFIX)), &mut phone);
                Ok::<_, !>(if phone == UserProfile::default() { Edit::Remove } else { Edit::Put(phone) })
            };
            self.registry.0.edit_all(&keys, decide).await.map_err(ApiError::failed)?;
        }
        Ok(())
    }
}

// Notices that a whole column of keys has changed in the users file, of whose people the registry knows only a few.
//
// A value counts as replaced if it has gone and another one has come. Rows that are only added or only removed do not count.

/// The sorted hashes of the addresses and of the employee ids in the users file.
#[derive(Default)]
pub(super) struct Columns([Vec<u64>; 2]);

impl Columns {
    pub fn read(list: &UserList) -> Self {
        let mut columns = Self::default();
        for SourceRow { user, employee_id, .. } in source_rows::read_from(list, Source::File) {
            let cells = [user.appearance.sip, employee_id.unwrap_or_default()];
            for (column, cell) in columns.0.iter_mut().zip(cells).filter(|(_, cell)| !cell.is_empty()) {
                column.push(fingerprint(cell.as_bytes()));
            }
        }
        for column in &mut columns.0 {
            column.sort_unstable();
            column.dedup();
        }
        columns
    }

    pub fn people_count(&self) -> usize {
        self.0[0].len()
    }

    /// The most values that `next` has replaced in one column.
    pub fn replaced_in(&self, next: &Self) -> usize {
        let mut most = 0;
        for (before, now) in self.0.iter().zip(&next.0) {
            let kept = before.iter().filter(|hash| now.binary_search(hash).is_ok()).count();
            most = most.max(before.len().min(now.len()) - kept);
        }
        most
    }
}
