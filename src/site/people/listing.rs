//! The part of the user list that concerns the register, and where it proves each person to be.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_proto::machine::person_id::Address;
use lyncpin_proto::machine::user_list::Source;
use lyncpin_users::identity::{Closest, Description, Resemblances};
use lyncpin_users::{ListedEntry, UserList};

use super::machine::{AddressRecord, FileRow, Holder, Marks, State};
use super::review::{AddressRecords, add_vacant};

/// The rows of all sources at one address.
#[derive(Default)]
pub(super) struct Rows {
    pub marks: Marks,
    pub description: Description,
    /// Only the rows of the entries that the address's holder had before. An administrator has made their changes.
    edited: Description,
    /// One of the rows is unchanged since the last review.
    has_unchanged: bool,
    /// Each row, with the id of its entry or domain account.
    each: Vec<(Option<String>, Description)>,
}

#[derive(Default)]
pub(super) struct Listing {
    pub rows: BTreeMap<Address, Rows>,
    by_domain: BTreeMap<String, Address>,
    by_entry: BTreeMap<String, Address>,
    /// For each address whose holder is missing: the addresses with similar rows.
    similar: BTreeMap<Address, Closest>,
}

/// What the list proves about the holder of an address.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Fate<'l> {
    Stays,
    /// The id of the domain account, or of an edited entry, is at another address or beside a stranger's row.
    MovesTo(&'l Address),
    Missing,
    Ends,
}

impl Listing {
    /// Adds the addresses to which people may have moved to `address_records`.
    pub fn read(list: &UserList, address_records: &mut AddressRecords) -> Self {
        let marks = address_records.values().map(|address_record| &address_record.holder.marks);
        let ids: BTreeSet<&String> = marks.flat_map(|marks| marks.entries.iter().chain(&marks.domain)).collect();
        let identified = list.entries().filter(|entry| entry.source != Source::File && ids.contains(&entry.user.id));
        for address in Vec::from_iter(identified.map(|entry| Address::of(&entry.user.appearance.sip))) {
            add_vacant(address_records, &address);
        }
        let listing = Self::at(list, address_records);
        let similar = listing.find_similar(list, address_records);
        let count = address_records.len();
        for address in similar.values().flat_map(Closest::addresses) {
            add_vacant(address_records, address);
        }
        let listing = if address_records.len() == count { listing } else { Self::at(list, address_records) };
        Self { similar, ..listing }
    }

    fn at(list: &UserList, address_records: &AddressRecords) -> Self {
        let mut listing = Self::default();
        let mut accounts = BTreeMap::new();
        for ListedEntry { source, user, .. } in list.entries() {
            let address = Address::of(&user.appearance.sip);
            let Some(AddressRecord { holder, .. }) = address_records.get(&address) else { continue };
            let rows = listing.rows.entry(address.clone()).or_default();
            let row = Description::from(&user);
            rows.description.add(&row);
            rows.each.push(((source != Source::File).then(|| user.id.clone()), row.clone()));
            rows.has_unchanged |= holder.description.as_ref().is_some_and(|before| before.is_repeated_by(&row));
            match source {
                Source::Entered => {
                    if holder.state == State::Listed && holder.marks.entries.contains(&user.id) {
                        rows.edited.add(&row);
                    }
                    rows.marks.entries.push(user.id.clone());
                    listing.by_entry.insert(user.id, address);
                }
                Source::ActiveDirectory => _ = accounts.insert(user.id, address),
                Source::File => {
                    let row = FileRow { name: user.person.name, device: user.appearance.device };
                    let both = rows.marks.in_file.take().into_iter().chain([row]);
                    rows.marks.in_file = both.min_by(|one, other| one.device.cmp(&other.device));
                }
            }
        }
        listing.place_accounts(&accounts, address_records);
        listing
    }

    /// Adds the domain accounts. `accounts`: the address of each, by objectGUID.
    ///
    /// While two people swap their addresses, both accounts have the same one. Then its holder keeps it, and the other
    /// person stays at the former address, so that neither counts as having left.
    fn place_accounts(&mut self, accounts: &BTreeMap<String, Address>, address_records: &AddressRecords) {
        let holders = address_records
            .iter()
            .filter_map(|(address, address_record)| Some((address_record.holder.marks.domain.as_ref()?, address)));
        let (staying, moving): (Vec<_>, Vec<_>) =
            holders.filter(|(id, _)| accounts.contains_key(*id)).partition(|(id, address)| accounts[*id] == **address);
        // Every node must choose the same one of several.
        for (id, address) in staying.into_iter().chain(accounts).chain(moving) {
            if self.domain_at(address).is_none() && !self.by_domain.contains_key(id) {
                self.rows.entry(address.clone()).or_default().marks.domain = Some(id.clone());
                self.by_domain.insert(id.clone(), address.clone());
            }
        }
    }

    fn find_similar(&self, list: &UserList, address_records: &AddressRecords) -> BTreeMap<Address, Closest> {
        let missing = address_records.values().filter(|address_record| self.fate(address_record) == Fate::Missing);
        let missing: Vec<(&AddressRecord, &Description)> =
            missing.filter_map(|one| Some((one, one.holder.description.as_ref()?))).collect();
        let mut similar: BTreeMap<Address, Closest> = BTreeMap::new();
        if missing.is_empty() {
            return similar;
        }
        let resemblances = Resemblances::new(missing.iter().map(|(_, before)| (*before).clone()).enumerate());
        for ListedEntry { user, .. } in list.entries() {
            let row = Description::from(&user);
            for (address_record, before) in resemblances.find(&row).into_iter().map(|at| missing[at]) {
                let closest = similar.entry(address_record.address.clone()).or_default();
                closest.offer(&Address::of(&user.appearance.sip), before.likeness(&row));
            }
        }
        similar
    }

    /// Whether the holder's domain account is no longer listed.
    pub fn lacks_account_of(&self, holder: &Holder) -> bool {
        holder.marks.domain.as_ref().is_some_and(|id| !self.by_domain.contains_key(id))
    }

    fn domain_at(&self, address: &Address) -> Option<&String> {
        self.rows.get(address)?.marks.domain.as_ref()
    }

    /// The listed addresses at which the missing holder of this address may be. Another domain account is none of them.
    pub fn similar_to(&self, AddressRecord { address, holder, .. }: &AddressRecord) -> Vec<&Address> {
        let others =
            self.similar.get(address).into_iter().flat_map(Closest::addresses).filter(|other| *other != address);
        let listed = [address].into_iter().chain(others).filter_map(|one| self.rows.get_key_value(one));
        listed
            .filter(|(_, rows)| holder.marks.domain.is_none() || rows.marks.domain.is_none())
            .map(|(one, _)| one)
            .collect()
    }

    pub fn fate(&self, AddressRecord { address, holder, .. }: &AddressRecord) -> Fate<'_> {
        let Holder { state, marks, .. } = holder;
        let here = self.rows.get(address);
        if holder.is_contested {
            // It is not known whose accounts and calls these are, so none of the people inherits them.
            let both = holder.description.as_ref().zip(here);
            let is_unchanged = both.is_some_and(|(before, here)| before.is_proved_by(&here.description));
            return if is_unchanged { Fate::Stays } else { Fate::Ends };
        }
        let is_joined = || {
            holder.description.is_some() && !holder.awaits_rows && here.is_some_and(|here| here.has_stranger(holder))
        };
        match marks.domain.as_ref().map(|id| self.by_domain.get(id)) {
            Some(Some(present)) if present == address && !is_joined() => return Fate::Stays,
            Some(Some(elsewhere)) => return Fate::MovesTo(elsewhere),
            Some(None) if self.domain_at(address).is_some() => return Fate::Ends,
            _ => {}
        }
        let has_other_source = here.is_some_and(|here| here.marks.domain.is_some() || here.marks.in_file.is_some());
        let mut of_entries = marks.entries.iter().filter_map(|id| self.by_entry.get(id));
        if *state == State::Listed
            && !has_other_source
            && of_entries.clone().all(|other| other != address)
            && let Some(elsewhere) = of_entries.next()
        {
            return Fate::MovesTo(elsewhere);
        }
        match (state, here) {
            (State::Vacant, _) | (State::Restored, None) => Fate::Stays,
            (State::Away, Some(_)) if holder.description.is_none() && marks.in_file.is_none() => Fate::Ends,
            (_, Some(here)) if here.prove(holder) => Fate::Stays,
            _ => Fate::Missing,
        }
    }
}

impl Rows {
    /// Domain accounts have ids, which keep them apart.
    pub fn may_be_several_people(&self) -> bool {
        self.description.is_mixed() && (self.marks.in_file.is_some() || !self.marks.entries.is_empty())
    }

    /// Whether a row has a name or mail address that is not known as this person's. An id proves only its own row.
    fn has_stranger(&self, Holder { state, marks, description, .. }: &Holder) -> bool {
        if !self.may_be_several_people() {
            return false;
        }
        let is_own =
            |id: &String| marks.domain.as_ref() == Some(id) || (*state == State::Listed && marks.entries.contains(id));
        let mut known = description.clone().unwrap_or_default();
        for (_, row) in self.each.iter().filter(|(id, _)| id.as_ref().is_some_and(is_own)) {
            known.add(row);
        }
        !known.has_names_and_mails_of(&self.description)
    }

    /// Whether a person who moves here would get another person's row. `former`: the holder of this address so far.
    pub fn has_other_than(&self, mover: &Holder, former: &Holder) -> bool {
        (self.has_unchanged && former.marks.domain.is_none()) || self.has_stranger(mover)
    }

    /// Whether these rows at the holder's address are certainly the holder's.
    fn prove(&self, holder: &Holder) -> bool {
        let Some(mut before) = holder.description.clone() else { return self.continue_older(holder) };
        let now = &self.description;
        if before == *now || before.is_proved_by(now) {
            return true;
        }
        let is_only_entered = self.marks.in_file.is_none() && self.marks.domain.is_none();
        if is_only_entered && holder.awaits_rows {
            return true;
        }
        // It is not known whose entry has gone.
        if before.is_mixed() && holder.marks.entries.iter().any(|id| !self.marks.entries.contains(id)) {
            return false;
        }
        if is_only_entered {
            return self.edited == *now || self.edited.is_proved_by(now);
        }
        // Another source may add facts to an unchanged row, and a removed entry takes its facts along.
        let sources = |marks: &Marks| (marks.entries.is_empty(), marks.in_file.is_none(), marks.domain.is_none());
        let has_new_source = self.has_unchanged && !now.is_mixed() && sources(&self.marks) != sources(&holder.marks);
        let has_same_file_row = self.marks.in_file.is_some() && self.marks.in_file == holder.marks.in_file;
        before.add(&self.edited);
        has_new_source || (has_same_file_row && !holder.marks.entries.is_empty() && before.agrees_with(now))
    }

    /// An older version has noted only a row of the file, and has read no more than one column of its name.
    fn continue_older(&self, holder: &Holder) -> bool {
        match (&holder.marks.in_file, &self.marks.in_file) {
            (Some(before), Some(now)) if before.device == now.device => {
                before.name.split_whitespace().all(|word| now.name.split_whitespace().any(|other| other == word))
            }
            (Some(before), Some(now)) => !before.name.is_empty() && before.name == now.name,
            _ => holder.state != State::Away,
        }
    }
}
