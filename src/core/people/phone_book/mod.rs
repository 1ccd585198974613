//! The phone book: people with their numbers, found by any part of a name or number.

mod merge;
mod phones;
mod search;
mod sharers;
#[cfg(test)]
mod tests;
mod written_number;

use std::hash::{DefaultHasher, Hash, Hasher};

use serde::{Deserialize, Serialize};

pub use self::merge::{Namesakes, name_key};
use self::merge::{address_key, merge, number_key};
pub use self::phones::{NamedPhone, NamesOfUsers, find_users};
pub use self::search::Search;
use self::search::{Spelling, fold};
use self::sharers::{SHARERS_MAX, Sharer};
pub use self::written_number::{contact_uri, uri_of_number};
use super::text_rows::TextRows;
use super::user_index::user_hash;
use super::user_list::{ListedUser, Person};
use crate::numbers::tel::Tel;

/// A person in the phone book.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Contact {
    #[serde(default)]
    pub person: Person,
    /// Empty: no Lync user.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub sip: String,
    /// `tel:` URIs. The first one is that of the phone on the desk.
    #[serde(default)]
    pub numbers: Vec<String>,
    /// Names of phones. A search finds them, and they are not kept.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub phones: Vec<String>,
}

/// Immutable. 200,000 people take about 40 MB.
#[derive(Debug, Default)]
pub struct PhoneBook {
    /// Name, department, title, mail and SIP address, then the numbers. In order of names.
    people: TextRows,
    /// The text that a search reads, in the same order.
    folded: TextRows,
    /// Hashes of numbers and addresses, with the rows that have them. Sorted.
    keys: Box<[(u64, u32)]>,
    /// Hashes of the numbers that several contacts share, with their company or their names. Sorted.
    shared_names: Box<[(u64, Box<str>)]>,
    /// The rows with a SIP address, in order of departments and then of names.
    users: Box<[UserRow]>,
}

/// A person with a SIP address. [`PhoneBook::contact_at`] reads the rest.
#[derive(Clone, Copy, Debug)]
pub struct UserRow {
    row: u32,
    /// See [`user_hash`].
    pub hash: u64,
}

impl PhoneBook {
    /// Entries of the same person become one. If they differ, the first one counts.
    pub fn new(contacts: impl IntoIterator<Item = Contact>) -> Self {
        let mut people = merge(contacts);
        people.sort_by_cached_key(|contact| (fold(display_name(contact), Spelling::Plain), contact.sip.clone()));

        let mut book = Self::default();
        let mut keys: Vec<Sharer> = Vec::new();
        for (row, contact) in (0_u32..).zip(&people) {
            let texts = contact.person.texts().into_iter().chain([contact.sip.as_str()]);
            book.people.push(texts.chain(contact.numbers.iter().map(String::as_str)));
            book.folded.push([folded(contact).as_str()]);
            keys.extend(Sharer::all_of(contact, row));
        }
        book.people.shrink_to_fit();
        book.folded.shrink_to_fit();

        keys.sort_unstable();
        keys.dedup_by_key(|sharer| (sharer.hash, sharer.row));
        book.index(&keys, &people);

        let user = |(row, contact): (u32, &Contact)| Some(UserRow { row, hash: user_hash(&contact.sip)? });
        book.users = (0_u32..).zip(&people).filter_map(user).collect();
        book.users.sort_by_key(|user| &people[user.row as usize].person.department);
        book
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

    pub fn is_empty(&self) -> bool {
        self.people.is_empty()
    }

    /// The people whose names, departments, addresses or numbers have every word of `search`: at most `max`, and the
    /// number of all. Those with words that begin so come first, each in order of names.
    pub fn find(&self, search: &str, max: usize) -> (Vec<Contact>, usize) {
        let search = Search::new(search);
        let mut first = Vec::new();
        let mut later = Vec::new();
        let mut total = 0;
        for row in 0..self.len() {
            let text = self.folded.text(row);
            if search.finds(text) {
                total += 1;
                let found = if search.finds_beginnings(text) { &mut first } else { &mut later };
                if found.len() < max {
                    found.push(row);
                }
            }
        }
        (first.into_iter().chain(later).take(max).map(|row| self.contact(row)).collect(), total)
    }

    /// Finds people like [`Self::find`], in the order of what `place` returns, then of names. `place` is called for
    /// each match.
    pub fn find_in_order<Place: Ord>(
        &self,
        search: &str,
        max: usize,
        place: impl Fn(&Contact) -> Place,
    ) -> (Vec<Contact>, usize) {
        let search = Search::new(search);
        let mut found = Vec::new();
        for row in 0..self.len() {
            if search.finds(self.folded.text(row)) {
                found.push((place(&self.contact(row)), row));
            }
        }
        found.sort_unstable();
        let total = found.len();
        (found.into_iter().take(max).map(|(_, row)| self.contact(row)).collect(), total)
    }

    /// The name that belongs to a number or SIP address. If contacts share it, this is their company or their names.
    /// `None`: it is unknown, or several colleagues have it.
    pub fn name_of(&self, number_or_address: &str) -> Option<&str> {
        let key = number_key(number_or_address).or_else(|| address_key(number_or_address))?;
        let hash = hash_of(&key);
        if let Ok(at) = self.shared_names.binary_search_by_key(&hash, |(hash, _)| *hash) {
            return Some(&self.shared_names[at].1);
        }
        self.people.fields(self.row_of(&key)?).next().filter(|name| !name.is_empty())
    }

    /// The person with this SIP address or number. `None`: it is unknown, or several people have it.
    pub fn contact_of(&self, address_or_number: &str) -> Option<Contact> {
        if let Some(address) = address_key(address_or_number)
            && let Some(row) = self.row_of(&address)
        {
            return Some(self.contact(row));
        }
        let row = self.row_of(&number_key(address_or_number)?)?;
        Some(self.contact(row))
    }

    /// The people with a SIP address: those of this department, of the following ones, and of the preceding ones.
    pub fn users_around(&self, department: &str) -> [&[UserRow]; 3] {
        let order = |user: &UserRow| self.contact_at(*user).person.department.as_str().cmp(department);
        let (preceding, rest) = self.users.split_at(self.users.partition_point(|user| order(user).is_lt()));
        let (own, following) = rest.split_at(rest.partition_point(|user| order(user).is_eq()));
        [own, following, preceding]
    }

    pub fn contact_at(&self, user: UserRow) -> Contact {
        self.contact(user.row as usize)
    }

    fn row_of(&self, key: &str) -> Option<usize> {
        let hash = hash_of(key);
        let from = self.keys.partition_point(|(candidate, _)| *candidate < hash);
        let mut rows = self.keys[from..].iter().take_while(|(candidate, _)| *candidate == hash);
        let (Some((_, row)), None) = (rows.next(), rows.next()) else { return None };
        Some(*row as usize)
    }

    fn contact(&self, row: usize) -> Contact {
        let mut fields = self.people.fields(row);
        let person = Person::of_texts(&mut fields);
        let sip = fields.next().unwrap_or_default().to_owned();
        Contact { person, sip, numbers: fields.map(str::to_owned).collect(), phones: Vec::new() }
    }
}

impl Contact {
    /// The person has no phone of this site.
    fn is_outside(&self) -> bool {
        self.sip.is_empty() && self.phones.is_empty()
    }

    /// Only its phone system names it.
    fn is_phone(&self) -> bool {
        !self.phones.is_empty() && self.sip.is_empty() && self.person.mail.is_empty()
    }
}

impl From<ListedUser> for Contact {
    fn from(user: ListedUser) -> Self {
        let line = Tel::parse(&user.appearance.line).ok();
        // The context is one of Lync, and so are all callers.
        let number = line.map(|line| Tel { phone_context: None, ..line }.shown());
        let phones = vec![user.appearance.device];
        Self { person: user.person, sip: user.appearance.sip, numbers: number.into_iter().collect(), phones }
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
    let sip = contact.sip.trim_start_matches("sip:");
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

/// A text as lists are sorted by it: without case, accents and punctuation. `None`: nothing is left.
pub fn sort_key(text: &str) -> Option<String> {
    Some(fold(text, Spelling::Plain)).filter(|key| !key.is_empty())
}

/// A hash of `key` that is the same in every process, because decisions have no randomness.
fn hash_of(key: &(impl Hash + ?Sized)) -> u64 {
    let mut hasher = DefaultHasher::new();
    key.hash(&mut hasher);
    hasher.finish()
}
