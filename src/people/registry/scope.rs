//! The addresses that one review compares: all, or those that are due with their *surroundings*.
//!
//! The surroundings of an address are the addresses that its record names, those with a row of its entries or of its domain
//! account, and those whose rows or missing people share a fact with it; and then their surroundings. No other address can
//! change the result, so the same rules decide in both cases.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_index::user_hash;
use lyncpin_core::people::user_list::Source;
use lyncpin_core::people::user_profile::UserProfile;
use lyncpin_node::actor::user_profile;
use lyncpin_node::calls::CallFeed;

use super::machine::AddressRecord;
use super::records::{PersonRegistry, key};
use super::tracker::{Tracker, address_in};
use crate::accounts::account_book::{Account, AccountBook};
use crate::identity::{Description, Resemblances, SHARING_MAX};
use crate::user_list::UserList;
use crate::user_list::source_rows::{self, SourceRow};

/// With more addresses, all are reviewed.
const ADDRESSES_MAX: usize = 1_024;

/// The people whom a row at another address may turn out to be, by their present addresses.
pub(super) type Unplaced = BTreeMap<Address, Traces>;

/// The facts by which a row leads to a person who is missing, or whose domain account is.
#[derive(Clone, PartialEq)]
pub(super) struct Traces {
    pub description: Description,
    pub account: Option<String>,
}

pub(crate) struct Scope {
    pub list: Arc<UserList>,
    registry: PersonRegistry,
    /// `None`: all addresses.
    part: Option<Part>,
}

#[derive(Default)]
struct Part {
    addresses: BTreeSet<Address>,
    rows: Vec<SourceRow>,
    /// The keys of the phone page's records at these addresses, and of those that have one of them as a favourite.
    profiles: BTreeSet<Arc<str>>,
}

type Boxed<'s, T> = Box<dyn Iterator<Item = T> + 's>;

impl Scope {
    pub fn all(list: &Arc<UserList>, registry: &PersonRegistry) -> Self {
        Self { list: list.clone(), registry: registry.clone(), part: None }
    }

    /// `None`: the surroundings are large, or one of their records is unreadable.
    pub(super) fn around(self, due: BTreeSet<Address>, unplaced: &Unplaced, tracker: &Tracker) -> Option<Self> {
        let unplaced = Vec::from_iter(unplaced);
        let missing = Resemblances::new(unplaced.iter().map(|(_, traces)| traces.description.clone()).enumerate());
        let (mut part, mut next) = (Part::default(), due);
        while !next.is_empty() {
            if part.addresses.len() + next.len() > ADDRESSES_MAX {
                return None;
            }
            let users = next.iter().map(|address| user_hash(address.as_str())).collect::<Option<_>>()?;
            let rows = self.list.index().rows_of(&users);
            let mut facts = Vec::from_iter(rows.iter().map(SourceRow::description));
            let mut found = BTreeSet::new();
            for address in &next {
                let record = self.registry.load(address).ok()?;
                facts.push(record.person.describe());
                found.extend(self.named_by(record));
            }
            for (address, Traces { account, .. }) in &unplaced {
                found
                    .extend(rows.iter().find(|row| Some(&row.user.id) == account.as_ref()).map(|_| (*address).clone()));
            }
            found.extend(facts.iter().flat_map(|one| missing.find(one)).map(|at| unplaced[at].0.clone()));

            let mut index = self.list.index();
            let similar: BTreeSet<u64> =
                facts.iter().flat_map(|one| index.catalogue().resembling(one, SHARING_MAX)).collect();
            found.extend(index.rows_of(&(&similar - &users)).iter().map(SourceRow::address));
            part.rows.extend(rows);
            part.addresses.append(&mut next);
            next = &found - &part.addresses;
        }
        part.profiles.extend(part.addresses.iter().map(|address| user_profile::key(address.as_str()).into()));
        part.profiles.extend(tracker.fans_of(&part.addresses));
        Some(Self { part: Some(part), ..self })
    }

    /// The addresses to which a record leads.
    fn named_by(&self, AddressRecord { person, moved, .. }: AddressRecord) -> Vec<Address> {
        let ids = person.aliases.into_iter().chain(person.colleagues).chain([person.id]);
        let mut addresses = Vec::from_iter(ids.map(|id| id.first_address));
        addresses.extend(person.former.into_iter().map(|period| period.address));
        addresses.extend(moved.into_iter().map(|(_, address)| address));
        addresses.extend(person.marks.entries.iter().filter_map(|id| self.list.address_of_entry(id)));
        addresses.extend(person.marks.domain.and_then(|id| self.list.address_of_account(&id)));
        addresses
    }

    /// `None`: all.
    pub(super) fn addresses(&self) -> Option<&BTreeSet<Address>> {
        self.part.as_ref().map(|part| &part.addresses)
    }

    pub(super) fn has(&self, address: &Address) -> bool {
        self.addresses().is_none_or(|addresses| addresses.contains(address))
    }

    /// In the order in which the sources count.
    pub(super) fn rows(&self) -> impl Iterator<Item = SourceRow> {
        [Source::Manual, Source::File, Source::ActiveDirectory].into_iter().flat_map(|source| self.rows_from(source))
    }

    pub(super) fn rows_from(&self, source: Source) -> Boxed<'_, SourceRow> {
        match &self.part {
            Some(part) => Box::new(part.rows.iter().filter(move |row| row.source == source).cloned()),
            None => Box::new(source_rows::read_from(&self.list, source)),
        }
    }

    /// The stored ones that can be read.
    pub(super) fn records(&self) -> Boxed<'_, AddressRecord> {
        let Some(addresses) = self.addresses() else { return Box::new(self.registry.all()) };
        Box::new(addresses.iter().filter_map(|address| Some(self.registry.0.load(&key(address)).ok()??.value)))
    }

    /// Also those at other addresses that have a favourite in this scope.
    pub(super) fn profiles(&self) -> Boxed<'_, (Address, UserProfile)> {
        let Some(part) = &self.part else { return Box::new(phone_records(&self.registry)) };
        Box::new(part.profiles.iter().filter_map(|key| Some((address_in(key), self.registry.0.load(key).ok()??.value))))
    }

    pub(super) fn accounts<'b>(&'b self, book: &'b AccountBook) -> Boxed<'b, &'b Account> {
        let Some(addresses) = self.addresses() else { return Box::new(book.accounts()) };
        Box::new(addresses.iter().flat_map(|address| book.accounts_of(address.as_str())))
    }

    /// The addresses that have had calls.
    pub(super) fn callers(&self, calls: &CallFeed) -> Vec<Address> {
        match self.addresses() {
            Some(addresses) => addresses.iter().filter(|address| calls.has_user(address.as_str())).cloned().collect(),
            None => calls.users().iter().map(|user| Address::of(user)).collect(),
        }
    }
}

/// Reads every record of the phone page.
pub(super) fn phone_records(registry: &PersonRegistry) -> impl Iterator<Item = (Address, UserProfile)> {
    let all = registry.0.load_all::<UserProfile>(user_profile::PREFIX).flatten();
    all.map(|stored| (address_in(&stored.key), stored.value))
}
