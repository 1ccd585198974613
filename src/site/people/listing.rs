//! The rows of all sources that concern the register, and the ids by which they identify its people.
//!
//! A domain account identifies its person, and otherwise an entry's id identifies a listed person. Neither does so at
//! an address that also has another person's row.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_proto::machine::person_id::Address;
use lyncpin_proto::machine::user_list::{ListedUser, Source};
use lyncpin_users::UserList;
use lyncpin_users::identity::{Description, Resemblances};
use lyncpin_users::source_rows::{self, SourceRow};
use lyncpin_users::waiting::Mask;

use super::machine::{AddressRecord, FileRow, Holder, Marks, State};
use super::review::AddressRecords;

/// The rows of all sources at one address.
#[derive(Default)]
pub(super) struct ListedRows {
    pub marks: Marks,
    pub description: Description,
    pub in_file: Vec<ListedUser>,
    /// Each row, with the id of its entry or domain account.
    each: Vec<(Option<String>, Description)>,
}

/// The rows at the register's addresses, and at those to which its people may have moved.
#[derive(Default)]
pub(super) struct Listing {
    pub rows: BTreeMap<Address, ListedRows>,
    by_domain: BTreeMap<String, Address>,
    by_entry: BTreeMap<String, Address>,
}

impl Listing {
    pub fn read(list: &UserList, mask: &Mask, records: &AddressRecords) -> Self {
        if records.is_empty() {
            return Self::default();
        }
        let mut ids: BTreeSet<&String> = BTreeSet::new();
        for record in records.values() {
            ids.extend(&record.holder.marks.entries);
            ids.extend(&record.holder.marks.domain);
        }
        // Rows of the users file have no lasting ids.
        let mut identified = BTreeSet::new();
        for row in source_rows::entered(list).chain(source_rows::read_from(list, Source::ActiveDirectory)) {
            if ids.contains(&row.user.id) {
                identified.insert(row.address());
            }
        }
        Self::at(list, mask, records, &identified)
    }

    /// Adds the addresses whose rows share a fact with one of these people.
    pub fn with_similar_rows(
        mut self,
        list: &UserList,
        mask: &Mask,
        records: &AddressRecords,
        people: &Resemblances,
    ) -> Self {
        let mut further = BTreeSet::new();
        for row in source_rows::all(list) {
            if people.find(&row.description()).is_empty() {
                continue;
            }
            let address = row.address();
            if !records.contains_key(&address) {
                further.insert(address);
            }
        }
        if !further.is_empty() {
            for (address, rows) in Self::at(list, mask, &AddressRecords::new(), &further).rows {
                self.rows.entry(address).or_insert(rows);
            }
        }
        self
    }

    fn at(list: &UserList, mask: &Mask, records: &AddressRecords, further: &BTreeSet<Address>) -> Self {
        let mut listing = Self::default();
        let mut accounts = BTreeMap::new();
        for row in source_rows::all(list) {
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
                Source::Entered => {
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
            let Some(id) = &record.holder.marks.domain else { continue };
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
    pub fn lacks_account_of(&self, holder: &Holder) -> bool {
        holder.marks.domain.as_ref().is_some_and(|id| !self.by_domain.contains_key(id))
    }

    fn domain_at(&self, address: &Address) -> Option<&String> {
        self.rows.get(address)?.marks.domain.as_ref()
    }

    /// Whether the holder has certainly left.
    pub fn shows_end_of(&self, AddressRecord { address, holder, .. }: &AddressRecord) -> bool {
        let here = self.rows.get(address);
        if holder.is_contested {
            // It is not known whose accounts and calls these are, so none of the people inherits them.
            let (Some(before), Some(here)) = (&holder.description, here) else { return true };
            let now = &here.description;
            return !before.has_names_and_mails_of(now) || !now.has_names_and_mails_of(before);
        }
        // Another domain account has replaced the holder's.
        if self.lacks_account_of(holder) && self.domain_at(address).is_some() {
            return true;
        }
        let Marks { domain, in_file, .. } = &holder.marks;
        let is_unknown = holder.description.is_none() && in_file.is_none() && domain.is_none();
        holder.state == State::Away && is_unknown && here.is_some()
    }

    /// The address that has the holder's domain account or edited entry, unless it also has another person's row.
    pub fn identify(&self, record: &AddressRecord, records: &AddressRecords) -> Option<&Address> {
        let AddressRecord { address, holder, .. } = record;
        let of_account = holder.marks.domain.as_ref().and_then(|id| self.by_domain.get(id));
        let found = of_account.or_else(|| self.address_of_entries(record))?;
        let rows = &self.rows[found];
        if holder.description.is_some() && rows.has_stranger(holder) {
            return None;
        }
        if found != address
            && let Some(other) = records.get(found)
            && rows.has_row_of(&other.holder)
        {
            return None;
        }
        Some(found)
    }

    /// An entry identifies only a listed person, because a later one may get its id.
    fn address_of_entries(&self, AddressRecord { address, holder, .. }: &AddressRecord) -> Option<&Address> {
        if holder.state != State::Listed {
            return None;
        }
        let mut addresses = holder.marks.entries.iter().filter_map(|id| self.by_entry.get(id));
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
    /// Domain accounts have ids, which keep them apart.
    pub fn may_be_several_people(&self) -> bool {
        self.description.is_mixed() && (self.marks.in_file.is_some() || !self.marks.entries.is_empty())
    }

    /// Whether a row has a name or mail address that is not known as this person's. An id proves only its own row.
    fn has_stranger(&self, Holder { state, marks, description, .. }: &Holder) -> bool {
        if !self.may_be_several_people() {
            return false;
        }
        let mut known = description.clone().unwrap_or_default();
        for (id, row) in &self.each {
            let Some(id) = id else { continue };
            let is_own_account = marks.domain.as_ref() == Some(id);
            let is_own_entry = *state == State::Listed && marks.entries.contains(id);
            if is_own_account || is_own_entry {
                known.add(row);
            }
        }
        !known.has_names_and_mails_of(&self.description)
    }

    /// Whether the holder's domain account, or one of the holder's entries, is among the rows.
    pub fn has_id_of(&self, Holder { marks, .. }: &Holder) -> bool {
        (marks.domain.is_some() && marks.domain == self.marks.domain)
            || marks.entries.iter().any(|id| self.marks.entries.contains(id))
    }

    /// Whether one of the rows is the unchanged row of a listed person without a domain account.
    fn has_row_of(&self, holder: &Holder) -> bool {
        if holder.state != State::Listed || holder.marks.domain.is_some() {
            return false;
        }
        let Some(before) = &holder.description else { return false };
        self.each.iter().any(|(_, row)| before.is_repeated_by(row))
    }
}
