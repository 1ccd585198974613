//! The rows of all sources that concern the registry, and the ids by which they identify its people.
//!
//! A domain account identifies its person, and otherwise an entry's id identifies a listed person. Neither does so at
//! an address that also has another person's row.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_list::{ListedUser, Source};

use super::machine::{AddressRecord, FileRow, Marks, RegisteredPerson, State};
use super::review::AddressRecords;
use super::scope::Scope;
use crate::identity::{Description, Resemblances};
use crate::user_list::held_back::Mask;
use crate::user_list::source_rows::SourceRow;

/// The rows of all sources at one address.
#[derive(Default)]
pub(super) struct ListedRows {
    pub marks: Marks,
    pub description: Description,
    pub in_file: Vec<ListedUser>,
    /// Each row, with the id of its entry or domain account.
    each: Vec<(Option<String>, Description)>,
}

/// The rows at the registry's addresses, and at those to which its people may have moved.
#[derive(Default)]
pub(super) struct Listing {
    pub rows: BTreeMap<Address, ListedRows>,
    by_domain: BTreeMap<String, Address>,
    by_entry: BTreeMap<String, Address>,
}

impl Listing {
    /// Also reads the addresses that have the id of a known person, or share a fact with one of the `changed` people.
    pub fn read(scope: &Scope, mask: &Mask, records: &AddressRecords, changed: Option<&Resemblances>) -> Self {
        let mut listing = Self::default();
        if records.is_empty() {
            return listing;
        }
        let mut ids: BTreeSet<&String> = BTreeSet::new();
        for record in records.values() {
            ids.extend(&record.person.marks.entries);
            ids.extend(&record.person.marks.domain);
        }
        let mut further = BTreeSet::new();
        // Rows of the users file have no lasting ids.
        let in_file = changed.into_iter().flat_map(|_| scope.rows_from(Source::File));
        for row in scope.rows_from(Source::Manual).chain(in_file).chain(scope.rows_from(Source::ActiveDirectory)) {
            if ids.contains(&row.user.id) || changed.is_some_and(|people| !people.find(&row.description()).is_empty()) {
                further.insert(row.address());
            }
        }

        let mut accounts = BTreeMap::new();
        for row in scope.rows() {
            let address = row.address();
            let is_concerned = records.contains_key(&address) || further.contains(&address);
            if !is_concerned || mask.hides(row.source, &row.user.appearance.sip) {
                continue;
            }
            let description = row.description();
            let SourceRow { source, user, .. } = row;
            let rows = listing.rows.entry(address.clone()).or_default();
            rows.description.add(&description);
            let id = if source == Source::File { None } else { Some(user.id.clone()) };
            rows.each.push((id, description));
            match source {
                Source::Manual => {
                    rows.marks.entries.push(user.id.clone());
                    listing.by_entry.insert(user.id, address);
                }
                Source::ActiveDirectory => _ = accounts.insert(user.id, address),
                Source::File => {
                    let row = FileRow { name: user.person.name.clone(), device: user.appearance.device.clone() };
                    if rows.marks.in_file.as_ref().is_none_or(|first| row.device < first.device) {
                        rows.marks.in_file = Some(row);
                    }
                    // Both nodes must store the same order, although one reads the file and the other the store.
                    let place = rows.in_file.partition_point(|other| other.id < user.id);
                    rows.in_file.insert(place, user);
                }
            }
        }
        listing.place_accounts(&accounts, records);
        listing
    }

    /// Adds the domain accounts. `accounts`: the address of each, by objectGUID.
    ///
    /// While two people swap their addresses, both accounts have the same one. Then its holder keeps it, and the other
    /// person stays at the former address, so that neither counts as having left.
    fn place_accounts(&mut self, accounts: &BTreeMap<String, Address>, address_records: &AddressRecords) {
        let mut staying = Vec::new();
        let mut moving = Vec::new();
        for (address, record) in address_records {
            let Some(id) = &record.person.marks.domain else { continue };
            let Some(listed_at) = accounts.get(id) else { continue };
            if listed_at == address {
                staying.push((id, address));
            } else {
                moving.push((id, address));
            }
        }

        // Every node must choose the same one of several.
        for (id, address) in staying.into_iter().chain(accounts).chain(moving) {
            if self.domain_at(address).is_none() && !self.by_domain.contains_key(id) {
                self.rows.entry(address.clone()).or_default().marks.domain = Some(id.clone());
                self.by_domain.insert(id.clone(), address.clone());
            }
        }
    }

    /// Whether the holder's domain account is no longer listed.
    pub fn lacks_account_of(&self, person: &RegisteredPerson) -> bool {
        person.marks.domain.as_ref().is_some_and(|id| !self.by_domain.contains_key(id))
    }

    /// Whether the entry or the domain account with this id is listed at this address.
    pub fn has_row_at(&self, address: &Address, id: &String) -> bool {
        self.rows.get(address).is_some_and(|rows| rows.each.iter().any(|(own, _)| own.as_ref() == Some(id)))
    }

    fn domain_at(&self, address: &Address) -> Option<&String> {
        self.rows.get(address)?.marks.domain.as_ref()
    }

    /// Whether the holder has certainly left.
    pub fn shows_end_of(&self, AddressRecord { address, person, .. }: &AddressRecord) -> bool {
        // Another domain account has replaced the holder's.
        if self.lacks_account_of(person) && self.domain_at(address).is_some() {
            return true;
        }
        let Marks { domain, in_file, .. } = &person.marks;
        let is_unknown = person.description.is_none() && in_file.is_none() && domain.is_none();
        person.state == State::Away && is_unknown && self.rows.contains_key(address)
    }

    /// The address that has the holder's domain account or edited entry, unless it also has another person's row.
    pub fn identify(&self, record: &AddressRecord, records: &AddressRecords) -> Option<&Address> {
        let AddressRecord { address, person, .. } = record;
        let of_account = person.marks.domain.as_ref().and_then(|id| self.by_domain.get(id));
        let found = of_account.or_else(|| self.address_of_entries(record))?;
        let rows = &self.rows[found];
        if found != address
            && let Some(other) = records.get(found)
            && rows.has_row_of(&other.person)
        {
            return None;
        }
        Some(found)
    }

    /// An entry identifies only a listed person, because a later one may get its id.
    fn address_of_entries(&self, AddressRecord { address, person, .. }: &AddressRecord) -> Option<&Address> {
        if person.state != State::Listed {
            return None;
        }
        let mut addresses = person.marks.entries.iter().filter_map(|id| self.by_entry.get(id));
        if let Some(own) = addresses.clone().find(|other| *other == address) {
            return Some(own);
        }
        // If another source still has a row here, the person does not move with an entry.
        if let Some(here) = self.rows.get(address)
            && here.marks.entries.len() < here.each.len()
        {
            return None;
        }
        addresses.next()
    }
}

impl ListedRows {
    /// The facts and the entries of the holder's own rows. A further row with an entirely different name is left out,
    /// because it may be a successor's, who must not become this person when the other rows are removed.
    pub fn own_part(
        &self,
        RegisteredPerson { marks, description, .. }: &RegisteredPerson,
    ) -> (Description, Vec<String>) {
        let mut own = Description::default();
        let mut entries = self.marks.entries.clone();
        for (id, row) in &self.each {
            let is_identified = marks.entries.iter().chain(&marks.domain).any(|own| Some(own) == id.as_ref());
            if !is_identified && description.as_ref().is_some_and(|known| known.has_entirely_other_name(row)) {
                entries.retain(|entry| Some(entry) != id.as_ref());
            } else {
                own.add(row);
            }
        }
        // An answer has given the person a new name.
        if own.phones.is_empty() {
            return (self.description.clone(), self.marks.entries.clone());
        }
        (own, entries)
    }

    /// Whether one of the rows is the unchanged row of a listed person without a domain account.
    fn has_row_of(&self, person: &RegisteredPerson) -> bool {
        if person.state != State::Listed || person.marks.domain.is_some() {
            return false;
        }
        let Some(before) = &person.description else { return false };
        self.each.iter().any(|(_, row)| before.is_repeated_by(row))
    }
}
