//! Brings the registry up to date with the user list, and then the accounts and records that name its people.
//!
//! A *review* is one such update. The *registry* stores which person holds each SIP address.
//!
//! Each step can be repeated, and both nodes may do it at once. A review has a [`Scope`]. It compares all addresses after
//! a start, once an hour, after a large change, and while a question is open.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use lyncpin_core::people::person_id::{Address, PersonId};
use lyncpin_core::people::user_index::UserIndex;
use lyncpin_http::ApiError;
use lyncpin_node::calls::CallFeed;
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::site::{Edit, EditError};
use tracing::error;

use super::access::Comeback;
use super::binding::Binding;
use super::columns::Columns;
use super::conflicts::candidate_addresses;
use super::following::follow;
use super::leavers::missing_exceptions;
use super::listing::Listing;
use super::machine::{AddressRecord, State};
use super::moves::{Decision, Draft};
use super::records::{PersonRegistry, key};
use super::scope::{Scope, Traces, Unplaced};
use super::tracker::{Round, Tracker, has_access};
use super::yielding::Yielding;
use super::{HOUR_MS, People};
use crate::accounts::account_book::AccountBook;
use crate::identity::{Description, Extent, IdentityConflict, InheritedData, Kind, held_back};
use crate::user_list::held_back::{self, Mask};
use crate::user_list::{UserList, api_error, source_rows};

/// Records, or accounts, in one commit.
pub(super) const BATCH: usize = 64;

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
    /// `found`: at least those of this scope.
    fn after(&self, scope: &Scope, found: BTreeSet<Address>) -> Self {
        let Some(addresses) = scope.addresses() else { return Self(Arc::new(found)) };
        let changed = addresses.iter().filter(|address| found.contains(address) != self.0.contains(address));
        let changed = BTreeSet::from_iter(changed.cloned());
        if changed.is_empty() { self.clone() } else { Self(Arc::new(&*self.0 ^ &changed)) }
    }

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
    pub unplaced: Arc<Unplaced>,
    /// The hour, and the number of requests to review all addresses. `None`: a question is open.
    occasion: Option<(u64, u64)>,
    /// The addresses that were compared since withdrawn access was last ended. `None`: all.
    pub compared: Option<BTreeSet<Address>>,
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
    unplaced: Arc<Unplaced>,
}

/// The next step of a review.
enum Step {
    /// Entries change first, and then the review begins again.
    Revise(Yielding),
    Store(Outcome),
}

/// The inputs of one attempt to review. It only reads: run it on a thread that serves no session.
struct Attempt {
    list: Arc<UserList>,
    registry: PersonRegistry,
    tracker: Arc<Tracker>,
    book: Arc<AccountBook>,
    calls: Arc<CallFeed>,
    last: LastReview,
    decisions: BTreeMap<PersonId, Decision>,
    occasion: (u64, u64),
    now_ms: u64,
}

impl Attempt {
    /// Returns the number of its round too. `None`: the list was changing meanwhile.
    fn run(self) -> Option<(u64, Scope, Survey, Step)> {
        let Round { number, due, rows } = self.tracker.begin(&self.list, &self.book, &self.calls);
        let all = || Scope::all(&self.list, &self.registry);
        if let Some(scope) =
            self.with_decided(due).and_then(|due| all().around(due, &self.last.unplaced, &self.tracker))
        {
            let (survey, step) = self.decide(&scope).filter(|_| self.list.index().revision() == rows)?;
            // Whether a change is held back depends on the whole list, and on whether the site uses the phone page.
            let has_questions = matches!(&step, Step::Store(one) if one.has_questions());
            if !has_questions && survey.page_users.0.is_empty() == self.last.page_users.0.is_empty() {
                return Some((number, scope, survey, step));
            }
        }
        let (survey, step) = self.decide(&all())?;
        Some((number, all(), survey, step))
    }

    /// The due addresses, and those that the decisions name. `None`: all must be compared.
    fn with_decided(&self, due: Option<BTreeSet<Address>>) -> Option<BTreeSet<Address>> {
        let mut due = due.filter(|_| self.last.occasion == Some(self.occasion))?;
        for (person, decision) in &self.decisions {
            due.insert(person.first_address.clone());
            match decision {
                Decision::IsAt(address) => due.extend([address.clone()]),
                Decision::IsNoneOf(addresses) => due.extend(addresses.iter().cloned()),
                Decision::HasLeft | Decision::HasLostEntry => {}
                Decision::Returns(_) => return None,
            }
        }
        Some(due)
    }

    fn decide(&self, scope: &Scope) -> Option<(Survey, Step)> {
        // The registry is read before the list. So the list is never older than a change that the other node has noted.
        let survey = Survey::new(self, scope);
        let was_whole = self.list.is_whole();
        let step = next_step(self, scope, &survey);
        let is_idle = survey.address_records.is_empty()
            && matches!(&step, Step::Store(one) if one.conflicts == one.stored_conflicts);
        (is_idle || (was_whole && self.list.is_whole())).then_some((survey, step))
    }
}

impl Outcome {
    fn has_questions(&self) -> bool {
        !self.conflicts.is_empty() || !self.stored_conflicts.is_empty()
    }
}

/// Decides about the people of a scope.
fn next_step(
    Attempt { list, registry, last, decisions, now_ms, .. }: &Attempt,
    scope: &Scope,
    survey: &Survey,
) -> Step {
    let stored_conflicts = held_back::conflicts(&registry.0);
    let (mut of_imports, asked): (Vec<IdentityConflict>, Vec<IdentityConflict>) =
        stored_conflicts.iter().cloned().partition(IdentityConflict::is_of_import);
    let (columns, changed_count) = if scope.addresses().is_some() {
        (last.columns.clone(), 0)
    } else {
        let columns = if survey.page_users.0.is_empty() { Columns::default() } else { Columns::read(list) };
        let changed_count = last.columns.replaced_in(&columns);
        (Arc::new(columns), changed_count)
    };
    let mut context = Context {
        page_users: survey.page_users.clone(),
        candidates: candidate_addresses(&asked).cloned().collect(),
        conflict_kinds: asked
            .iter()
            .filter(|one| one.is_held_back)
            .map(|one| (one.address.clone(), one.kind))
            .collect(),
        file: Extent { people_count: last.columns.people_count(), changed_count },
        last: last.clone(),
    };

    let mut draft = Draft { records: survey.address_records.clone(), linked: Vec::new(), now_ms: *now_ms };
    for (person, decision) in decisions {
        draft.prepare(person, decision);
        if let Decision::IsAt(address) = decision {
            context.last.claimed.insert(address.clone());
        }
    }
    let yielding = Yielding::find(scope, &context, &draft);
    if !yielding.revisions.is_empty() {
        return Step::Revise(yielding);
    }

    let (mut conflicts, listing) = follow(scope, &Mask::new(&yielding.conflicts), &context, decisions, &mut draft);
    let revisions = missing_exceptions(scope, &mut draft);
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
    let unplaced = unplaced_after(&last.unplaced, scope, &draft, &listing);
    Step::Store(Outcome { draft, stored_conflicts, conflicts, leavers, columns, unplaced })
}

fn unplaced_after(former: &Unplaced, scope: &Scope, draft: &Draft, listing: &Listing) -> Arc<Unplaced> {
    let mut unplaced = former.clone();
    unplaced.retain(|address, _| !scope.has(address));
    for AddressRecord { address, person, .. } in draft.records.values() {
        let account = person.marks.domain.clone().filter(|id| !listing.has_row_at(address, id));
        let is_missing = !matches!(person.state, State::Vacant | State::Listed);
        if is_missing || account.is_some() {
            let description = if is_missing { person.describe() } else { Description::default() };
            unplaced.insert(address.clone(), Traces { description, account });
        }
    }
    Arc::new(unplaced)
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
    fn new(Attempt { registry, book, calls, last, .. }: &Attempt, scope: &Scope) -> Self {
        let mut address_records: AddressRecords =
            scope.records().map(|record| (record.address.clone(), record)).collect();
        let stored: BTreeSet<Address> = address_records.keys().cloned().collect();

        let mut named =
            Vec::from_iter(scope.accounts(book).filter_map(|account| account.user.as_deref()).map(Address::of));
        let mut with_access: BTreeSet<Address> = named.iter().cloned().collect();
        for (address, phone) in scope.profiles() {
            if has_access(&phone) {
                with_access.insert(address.clone());
            }
            add_unchecked(&mut address_records, address, phone.domain_owner());
            named.extend(phone.favourite_addresses().map(|(_, address)| address));
        }
        for address in scope.callers(calls) {
            add_unchecked(&mut address_records, address, None);
        }
        // An account may be added before its person.
        for address in named {
            add_vacant(&mut address_records, &address);
        }
        address_records.retain(|address, _| scope.has(address));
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
        Self { address_records, stored, page_users: last.page_users.after(scope, with_access) }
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
        let now_ms = self.clock.now().0;
        let occasion = (now_ms / HOUR_MS, self.whole_reviews.load(Ordering::Relaxed));
        let user_index = self.list.in_use().user_index.clone();
        let attempt = Attempt {
            list: self.list.clone(),
            registry: self.registry.clone(),
            tracker: self.tracker.clone(),
            book: self.accounts.load()?,
            calls: self.calls.clone(),
            last: self.last_review.lock().clone(),
            decisions: decisions.clone(),
            occasion,
            now_ms,
        };
        let (round, scope, survey, outcome) = match run_blocking(move || attempt.run()).await {
            None => return Ok(false),
            Some((round, scope, survey, Step::Store(outcome))) => (round, Arc::new(scope), survey, outcome),
            Some((.., Step::Revise(yielding))) => {
                source_rows::revise(&self.list, yielding.revisions).await.map_err(api_error)?;
                self.last_review.lock().claimed.extend(yielding.claimed);
                decisions.extend(yielding.decisions);
                return Ok(false);
            }
        };

        let has_questions = outcome.has_questions();
        let Outcome { draft, stored_conflicts, conflicts, leavers, columns, unplaced } = outcome;
        let page_users = survey.page_users.clone();
        // New rows are masked before the registry changes, and released only afterwards.
        held_back::add_conflicts(&self.list, &stored_conflicts, &conflicts).await.map_err(api_error)?;
        if !self.store_draft(&scope, survey, draft, leavers).await? {
            return Ok(false);
        }
        decisions.clear();
        held_back::remove_conflicts(&self.list, &stored_conflicts, &conflicts).await.map_err(api_error)?;
        if has_questions {
            self.list.rebuild().await;
        }

        {
            let mut last = self.last_review.lock();
            *last = LastReview {
                page_users,
                held_back: held_back(&conflicts),
                list: Some(user_index),
                claimed: BTreeSet::new(),
                columns,
                unplaced,
                occasion: conflicts.is_empty().then_some(occasion),
                compared: last.compared.as_ref().zip(scope.addresses()).map(|(earlier, now)| earlier | now),
            };
        }
        let tracker = self.tracker.clone();
        run_blocking(move || tracker.finish(round)).await;
        self.forget_old_answers().await?;
        Ok(true)
    }

    /// Stores the changed records, and updates the data that names their people. False: the other node was faster.
    async fn store_draft(
        &self,
        scope: &Arc<Scope>,
        mut survey: Survey,
        draft: Draft,
        leavers: Vec<Address>,
    ) -> Result<bool, ApiError> {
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

        self.name_people_in_accounts(scope, &survey.address_records).await?;
        self.name_people_in_records(scope, &survey.address_records, &next).await?;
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
                Err(EditError::Rejected(Outdated)) => {
                    // The scope may have lacked one of them.
                    let tracker = self.tracker.clone();
                    run_blocking(move || tracker.add_due(by_key.into_values())).await;
                    return Ok(false);
                }
                Err(error) => return Err(ApiError::failed(error)),
            }
        }

        self.move_accounts(scope).await?;
        self.move_records(scope).await?;
        Ok(true)
    }
}
