//! The rows of a phone book, with their indexes. It is made as a whole, and never changes.

use std::sync::Arc;

use super::merge::{address_key, merge};
use super::search::{Spelling, fold};
use super::sharers::{self, SHARERS_MAX, Sharer};
use super::{Columns, Contact, UserRow, hash_of};
use crate::numbers::tel::Tel;
use crate::people::generated_address::is_generated;
use crate::people::text_rows::TextRows;
use crate::people::user_index::user_hash;
use crate::people::user_list::Person;

#[derive(Debug, Default)]
pub(super) struct Table {
    /// Name, department, title, mail and SIP address, then the numbers. In order of names.
    people: TextRows,
    /// The text that a search reads, in the same order.
    pub folded: TextRows,
    /// Hashes of numbers and addresses, with the rows that have them. Sorted.
    keys: Box<[(u64, u32)]>,
    /// Hashes of the numbers that several contacts share, with their company or their names. Sorted.
    shared_names: Box<[(u64, Box<str>)]>,
    /// The rows with a SIP address, in order of departments and then of names.
    pub users: Arc<[UserRow]>,
    /// The [`links`] of all entries, before they were merged. Sorted.
    links: Box<[u64]>,
}

/// The hashes by which an entry can be merged with another one, or can share a caller with it. Each tells whether it is
/// only the main number before a colleague's extension. Such a hash is inverted, so that it is counted apart.
pub(super) fn links(contact: &Contact) -> Vec<(u64, bool)> {
    let mut links = Vec::from_iter(address_key(&contact.person.mail).map(|mail| (hash_of(&mail), false)));
    for Sharer { hash, is_behind, .. } in Sharer::all_of(contact, 0) {
        links.push(if is_behind && !contact.is_outside() { (!hash, true) } else { (hash, false) });
    }
    links.sort_unstable();
    links.dedup();
    links
}

pub(super) fn order_of(contact: &Contact) -> (String, String) {
    (fold(display_name(contact), Spelling::Plain), contact.sip.clone())
}

impl Table {
    pub fn new(contacts: impl IntoIterator<Item = Contact>) -> Self {
        let mut all_links = Vec::new();
        let note_links = |contact: &Contact| all_links.extend(links(contact).into_iter().map(|(link, _)| link));
        let mut people = merge(contacts.into_iter().inspect(note_links));
        people.sort_by_cached_key(order_of);
        all_links.sort_unstable();

        let mut table = Self { links: all_links.into(), ..Self::default() };
        let mut keys: Vec<Sharer> = Vec::new();
        for (row, contact) in (0_u32..).zip(&people) {
            let texts = contact.person.texts().into_iter().chain([contact.sip.as_str()]);
            table.people.push(texts.chain(contact.numbers.iter().map(String::as_str)));
            table.folded.push([folded(contact).as_str()]);
            keys.extend(Sharer::all_of(contact, row));
        }
        table.people.shrink_to_fit();
        table.folded.shrink_to_fit();

        keys.sort_unstable();
        keys.dedup_by_key(|sharer| (sharer.hash, sharer.row));
        table.index(&keys, &people);

        let user = |(row, contact): (u32, &Contact)| Some(UserRow { row, hash: user_hash(&contact.sip)? });
        let mut users = Vec::from_iter((0_u32..).zip(&people).filter_map(user));
        users.sort_by_key(|user| &people[user.row as usize].person.department);
        table.users = users.into();
        table
    }

    /// Decides whom each number or address names. `all` is sorted.
    fn index(&mut self, all: &[Sharer], people: &[Contact]) {
        let mut keys = Vec::new();
        let mut shared_names = Vec::new();
        for with_key in all.chunk_by(|one, other| one.hash == other.hash) {
            let hash = with_key[0].hash;
            let callers = sharers::callers(with_key, people);
            keys.extend(callers.iter().take(SHARERS_MAX).map(|caller| (hash, caller.row)));
            if let Some(company) = sharers::company(with_key, people) {
                shared_names.push((hash, Box::<str>::from(company)));
            } else if let Some(names) = sharers::names(&callers, people) {
                shared_names.push((hash, names.into_boxed_str()));
            }
        }
        self.keys = keys.into_boxed_slice();
        self.shared_names = shared_names.into_boxed_slice();
    }

    pub fn len(&self) -> usize {
        self.people.len()
    }

    pub fn entries_with(&self, link: u64) -> usize {
        self.links.partition_point(|other| *other <= link) - self.links.partition_point(|other| *other < link)
    }

    pub fn shared_name(&self, key: u64) -> Option<&str> {
        let at = self.shared_names.binary_search_by_key(&key, |(hash, _)| *hash).ok()?;
        Some(&self.shared_names[at].1)
    }

    /// At most [`SHARERS_MAX`].
    pub fn rows_of(&self, key: u64) -> impl Iterator<Item = usize> {
        let from = self.keys.partition_point(|(candidate, _)| *candidate < key);
        self.keys[from..].iter().take_while(move |(candidate, _)| *candidate == key).map(|(_, row)| *row as usize)
    }

    /// `None`: no row has this key, or several.
    pub fn row_of(&self, key: u64) -> Option<usize> {
        let mut rows = self.rows_of(key);
        rows.next().filter(|_| rows.next().is_none())
    }

    /// The number of rows that come before this contact.
    pub fn place_of(&self, contact: &Contact) -> usize {
        let (order, mut rows) = (order_of(contact), 0..self.len());
        while !rows.is_empty() {
            let middle = rows.start.midpoint(rows.end);
            rows = if order_of(&self.contact(middle)) <= order { middle + 1..rows.end } else { rows.start..middle };
        }
        rows.start
    }

    pub fn rows_equal_to(&self, contact: &Contact) -> impl Iterator<Item = usize> {
        let order = order_of(contact);
        let before = (0..self.place_of(contact)).rev().map(|row| (row, self.contact(row)));
        let namesakes = before.take_while(move |(_, other)| order_of(other) == order);
        namesakes.filter(move |(_, other)| other == contact).map(|(row, _)| row)
    }

    pub fn name(&self, row: usize) -> &str {
        self.people.fields(row).next().unwrap_or_default()
    }

    pub fn columns(&self, row: usize) -> Columns<'_> {
        let mut fields = self.people.fields(row);
        let [name, department, _title, _mail, sip, number] = std::array::from_fn(|_| fields.next().unwrap_or_default());
        Columns { name, department, sip, number }
    }

    pub fn contact(&self, row: usize) -> Contact {
        let mut fields = self.people.fields(row);
        let person = Person::of_texts(&mut fields);
        let sip = fields.next().unwrap_or_default().to_owned();
        Contact { person, sip, numbers: fields.map(str::to_owned).collect(), phones: Vec::new() }
    }
}

/// People without a name are listed by address or number.
fn display_name(contact: &Contact) -> &str {
    let texts = [&contact.person.name, &contact.sip, &contact.person.mail];
    let label = texts.into_iter().find(|text| !text.is_empty()).or(contact.numbers.first());
    label.map(|text| text.trim_start_matches("sip:")).unwrap_or_default()
}

/// All texts by which a person can be found, after a blank.
fn folded(contact: &Contact) -> String {
    let Person { name, department, title, mail, .. } = &contact.person;
    let sip = if is_generated(&contact.sip) { "" } else { contact.sip.trim_start_matches("sip:") };
    let mail = if mail.eq_ignore_ascii_case(sip) { "" } else { mail };
    let mut text = String::new();
    for part in [name, department, title, sip, mail].into_iter().filter(|part| !part.is_empty()) {
        let plain = fold(part, Spelling::Plain);
        text.push(' ');
        text.push_str(&plain);
        if part.is_ascii() {
            continue;
        }
        let long = fold(part, Spelling::Long);
        if long != plain {
            text.push(' ');
            text.push_str(&long);
        }
    }
    for number in contact.numbers.iter().filter_map(|number| Tel::parse(number).ok()) {
        for digits in std::iter::once(number.number).chain(number.ext) {
            text.push(' ');
            text.push_str(digits.trim_start_matches(['+', '0']));
        }
    }
    for phone in &contact.phones {
        let phone = fold(phone, Spelling::Plain);
        if !text.contains(&phone) {
            text.push(' ');
            text.push_str(&phone);
        }
    }
    text
}
