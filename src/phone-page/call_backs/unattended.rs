//! An open call-back is unattended while none of its people can see it. The front desk then owes it too, and so does the
//! sender of a message.
//!
//! Each node works this out for itself, and stores nothing. So a person who returns finds the call-back as it was.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use lyncpin_cluster::runtime::polls;
use lyncpin_core::call_records::call_back::{CallBack, Owner};
use lyncpin_core::people::access::PersonStatus;
use lyncpin_core::people::person_id::{Address, PersonId};
use lyncpin_core::people::user_profile::UserProfile;
use lyncpin_node::actor::user_profile::PREFIX;
use lyncpin_node::calls::call_back_key;
use lyncpin_node::runtime::run_blocking;
use lyncpin_people::accounts::account_book::AccountBook;
use tokio::time::Instant;

use super::Teams;
use crate::PhonePage;

const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(30);
/// Within those limits, the pause after a search is this many times as long as the search.
const PAUSE_FACTOR: u32 = 50;

impl PhonePage {
    pub(super) fn can_open_page(&self, book: &AccountBook, user: &str) -> bool {
        self.person_status(user) == PersonStatus::Active && self.has_way_in(book, user, &self.record(user))
    }

    /// A person who is not known to have had the page may see missed calls in Lync or at the phone.
    fn can_see_call_backs(&self, book: &AccountBook, user: &str) -> bool {
        let record = self.record(user);
        let has_had_page = record.domain_owner().is_some()
            || record.provided.is_some()
            || record.accounts_used_since(0).next().is_some();
        self.person_status(user) == PersonStatus::Active && (!has_had_page || self.has_way_in(book, user, &record))
    }

    fn has_way_in(&self, book: &AccountBook, user: &str, record: &UserProfile) -> bool {
        self.has_access(book, user, record, 0)
            || book.accounts_of(user).into_iter().any(|account| book.phone_user(account).is_some())
    }

    /// Keeps the index's list of unattended call-backs current. Returns when the page is closed.
    pub(super) async fn follow_unattended(&self) {
        self.people.migration.wait().await;
        loop {
            let started_at = Instant::now();
            if let Ok(book) = self.accounts.load() {
                let Some(page) = self.itself.upgrade() else { return };
                let found = run_blocking(move || page.find_unattended(&book)).await;
                let owners = self.call_backs.lock().replace_unattended(found);
                self.show_changes(&owners);
            }
            polls::pause((started_at.elapsed() * PAUSE_FACTOR).clamp(PAUSE_MIN, PAUSE_MAX)).await;
        }
    }

    /// Returns the keys of their records. One that has been closed stays among them, so that it can be reopened. After a
    /// restart, only those that the front desk has closed are known.
    fn find_unattended(&self, book: &AccountBook) -> BTreeSet<Arc<str>> {
        let front_desk = self.people.rights.front_desk();
        let has_front_desk = !front_desk.is_empty();
        let addresses = front_desk.iter().map(|key| Address::of(key.trim_start_matches(PREFIX)));
        let at_front_desk = BTreeSet::from_iter(addresses.map(|address| self.people.registry.person_at(&address)));
        let was_taken_over = |one: &CallBack| {
            !one.owed_by.contains(&Owner::FrontDesk)
                && one.settler.as_ref().is_some_and(|by| at_front_desk.contains(by))
        };
        let former = self.call_backs.lock().unattended();
        let mut found = self.call_backs.lock().all();
        found.retain(|one| has_front_desk || one.message.is_some());
        found.retain(|one| one.is_pending() || was_taken_over(one) || former.contains(&call_back_key(&one.call)));
        if found.is_empty() {
            return BTreeSet::new();
        }

        let teams_with_access = |person: &PersonId| {
            let user = self.people.registry.address_of(person)?.sip();
            self.can_see_call_backs(book, &user).then(|| self.teams_of(&user))
        };
        let mut known: BTreeMap<PersonId, Option<Teams>> = BTreeMap::new();
        let mut attends = |owner: &Owner, call_back: &CallBack| match owner {
            Owner::Person(person) => {
                let teams = known.entry(person.clone()).or_insert_with(|| teams_with_access(person));
                teams.as_ref().is_some_and(|teams| teams.owe_as(owner, call_back))
            }
            Owner::Queue { .. } => true,
            // If it shares the call-back with people who cannot see it, its Done must close it.
            Owner::FrontDesk => call_back.owed_by.len() == 1,
        };
        found.retain(|one| !one.owed_by.iter().any(|owner| attends(owner, one)));
        found.iter().map(|one| call_back_key(&one.call)).collect()
    }

    pub(super) fn is_unattended(&self, call_back: &CallBack) -> bool {
        self.call_backs.lock().unattended().contains(&call_back_key(&call_back.call))
    }

    pub(super) fn is_left_to_front_desk(&self, call_back: &CallBack) -> bool {
        call_back.owed_by == [Owner::FrontDesk] || self.is_unattended(call_back)
    }
}
