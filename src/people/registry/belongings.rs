//! Lets the accounts and the phone page's records follow their people.
//!
//! Data that names no person belongs to the present holder of its address. Therefore it is given that holder's id before
//! the holder leaves.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_core::people::person_id::{Address, PersonId};
use lyncpin_core::people::user_profile::UserProfile;
use lyncpin_http::ApiError;
use lyncpin_node::actor::user_profile;
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::site::Edit;
use tracing::info;

use super::People;
use super::machine::State;
use super::records::PersonRegistry;
use super::review::{AddressRecords, BATCH};
use super::scope::Scope;
use super::tracker::address_in;
use crate::accounts::account_book::AccountBook;

/// Gives favourites their present addresses. An untraceable person keeps the last one.
fn follow_favourites(registry: &PersonRegistry, profile: &mut UserProfile) {
    let before = profile.clone();
    profile.follow_favourites(|person| match registry.address_of(person) {
        None if registry.is_untraceable(person) => before.address_of_favourite(person),
        address => address,
    });
}

impl People {
    /// Gives each account that names no person the id of the holder of its address.
    pub(super) async fn name_people_in_accounts(&self, scope: &Scope, before: &AddressRecords) -> Result<(), ApiError> {
        let book = self.accounts.load()?;
        let mut named = Vec::new();
        for account in scope.accounts(&book) {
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
        scope: &Arc<Scope>,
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

        let scope = scope.clone();
        let concerned = run_blocking(move || {
            let mut concerned: Vec<Address> = Vec::new();
            for (address, phone) in scope.profiles() {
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

    pub(super) async fn move_accounts(&self, scope: &Arc<Scope>) -> Result<(), ApiError> {
        let (registry, scope) = (self.registry.clone(), scope.clone());
        let book = self.accounts.load()?;
        let moves = run_blocking(move || {
            let mut moves: Vec<(String, PersonId, Option<Address>)> = Vec::new();
            for account in scope.accounts(&book) {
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
    pub(super) async fn move_records(&self, scope: &Arc<Scope>) -> Result<(), ApiError> {
        let (registry, scope) = (self.registry.clone(), scope.clone());
        let (arrivals, outdated) = run_blocking(move || {
            let mut arrivals = BTreeMap::new();
            let mut outdated = Vec::new();
            for (address, phone) in scope.profiles() {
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
                change(&address_in(key), &mut phone);
                Ok::<_, !>(if phone == UserProfile::default() { Edit::Remove } else { Edit::Put(phone) })
            };
            self.registry.0.edit_all(&keys, decide).await.map_err(ApiError::failed)?;
        }
        Ok(())
    }
}
