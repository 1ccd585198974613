//! Changes a few entries of a phone book without making its table again.

use std::collections::{BTreeMap, BTreeSet};

use super::merge::address_key;
use super::table::{Table, links, order_of};
use super::{Contact, PhoneBook, UserRow, hash_of};

/// The most entries that are added or removed without a new table.
const PATCH_MAX: usize = 128;

/// The changes since the base of a book was made.
#[derive(Debug, Default)]
pub(super) struct Patch {
    /// The removed rows of the base, and the number of their entries with each link.
    pub hidden: BTreeSet<usize>,
    hidden_links: BTreeMap<u64, usize>,
    /// The added entries, their table, and the place of each of its rows in the base.
    added: Vec<Contact>,
    pub table: Table,
    pub places: Vec<usize>,
}

impl Patch {
    /// Whether the entries of the base with this number or address are removed.
    pub fn hides(&self, key: u64) -> bool {
        self.hidden_links.contains_key(&key)
    }
}

/// The positions of those `others` that share a number or an address with a changed entry, directly or through further ones.
pub fn sharers_of<'c>(changed: impl Iterator<Item = &'c Contact>, others: &[Contact]) -> BTreeSet<usize> {
    let others = Vec::from_iter(others.iter().map(own_links));
    let mut known = BTreeSet::from_iter(changed.flat_map(own_links));
    let mut found = BTreeSet::new();
    while let Some(at) = (0..others.len()).find(|at| !found.contains(at) && !others[*at].is_disjoint(&known)) {
        known.extend(&others[at]);
        found.insert(at);
    }
    found
}

/// Without the main number before a colleague's extension.
fn own_links(contact: &Contact) -> BTreeSet<u64> {
    links(contact).into_iter().filter(|(_, is_main_number)| !is_main_number).map(|(link, _)| link).collect()
}

impl PhoneBook {
    /// This book after some entries have changed. Both sides also have all entries that share a number or an address with a
    /// changed one, in the order of their sources. `None`: make a new book, because they are many, or one is missing.
    pub fn patched(&self, removed: &[Contact], added: &[Contact]) -> Option<Self> {
        let Patch { hidden, hidden_links, added: contacts, .. } = &self.patch;
        if hidden.len() + contacts.len() + removed.len() + added.len() > PATCH_MAX || !self.are_apart(removed, added) {
            return None;
        }
        let (mut hidden, mut hidden_links, mut contacts) = (hidden.clone(), hidden_links.clone(), contacts.clone());
        let mut of_base = Vec::new();
        for contact in removed {
            match contacts.iter().position(|other| other == contact) {
                Some(at) => _ = contacts.remove(at),
                None => of_base.push(contact.clone()),
            }
        }
        for (link, _) in of_base.iter().flat_map(links) {
            *hidden_links.entry(link).or_default() += 1;
        }
        let former = Table::new(of_base);
        for person in (0..former.len()).map(|row| former.contact(row)) {
            hidden.insert(match address_key(&person.sip) {
                Some(address) => self.base.row_of(hash_of(&address))?,
                None => self.base.rows_equal_to(&person).find(|row| !hidden.contains(row))?,
            });
        }
        contacts.extend_from_slice(added);

        let table = Table::new(contacts.iter().cloned());
        let places = (0..table.len()).map(|row| self.base.place_of(&table.contact(row))).collect();
        let patch = Patch { hidden, hidden_links, added: contacts, table, places };
        let book = Self { base: self.base.clone(), patch, users: Default::default() };
        Some(Self { users: book.patched_users().into(), ..book })
    }

    /// Whether these entries have no effect on other people.
    fn are_apart(&self, removed: &[Contact], added: &[Contact]) -> bool {
        let mut leaving: BTreeMap<u64, usize> = BTreeMap::new();
        for (link, _) in removed.iter().flat_map(links) {
            *leaving.entry(link).or_default() += 1;
        }
        let staying = |link: u64| self.entries_with(link).checked_sub(leaving.get(&link).copied().unwrap_or_default());
        // A main number means the same while another colleague stays behind it.
        let is_apart = |(link, is_main_number): (u64, bool)| match (staying(link), staying(!link)) {
            (Some(0), Some(0)) => true,
            (Some(1..), Some(_)) => is_main_number,
            _ => false,
        };
        removed.iter().chain(added).flat_map(links).all(is_apart)
    }

    fn entries_with(&self, link: u64) -> usize {
        let hidden = self.patch.hidden_links.get(&link).copied().unwrap_or_default();
        self.base.entries_with(link).saturating_sub(hidden) + self.patch.table.entries_with(link)
    }

    fn patched_users(&self) -> Vec<UserRow> {
        let order = |user: &UserRow| {
            let contact = self.contact_at(*user);
            (contact.person.department.clone(), order_of(&contact))
        };
        let mut users = self.base.users.to_vec();
        users.retain(|user| !self.patch.hidden.contains(&(user.row as usize)));
        for user in self.patch.table.users.iter() {
            let user = UserRow { row: user.row + self.base.len() as u32, ..*user };
            let own = order(&user);
            users.insert(users.partition_point(|other| order(other) < own), user);
        }
        users
    }
}
