//! The phone book: people with their numbers, found by any part of a name or number.

mod merge;
mod patch;
mod phones;
mod search;
mod sharers;
mod table;
#[cfg(test)]
mod tests;
mod written_number;

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

pub use self::merge::{Namesakes, name_key};
use self::merge::{address_key, number_key};
use self::patch::Patch;
pub use self::patch::sharers_of;
pub use self::phones::{NamedPhone, NamesOfUsers, find_users};
pub use self::search::Search;
use self::search::{Spelling, fold};
use self::table::Table;
pub use self::written_number::{contact_uri, uri_of_number};
use super::user_index::user_hash;
use super::user_list::{ListedUser, Person};
use crate::numbers::tel::Tel;
use crate::sort_order::first_page;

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

/// The texts by which a list of people can be sorted. Each may be empty.
#[derive(Clone, Copy, Debug)]
pub struct Columns<'b> {
    pub name: &'b str,
    pub department: &'b str,
    pub sip: &'b str,
    /// The first one.
    pub number: &'b str,
}

/// Immutable. 200,000 people take about 45 MB.
#[derive(Debug, Default)]
pub struct PhoneBook {
    /// A [patched](Self::patched) book shares it with the former one.
    base: Arc<Table>,
    patch: Patch,
    /// The people with a SIP address, in order of departments and then of names.
    users: Arc<[UserRow]>,
}

/// A row of the base or of the patch.
type Row<'b> = (&'b Table, usize);

/// A person with a SIP address. [`PhoneBook::contact_at`] reads the rest.
#[derive(Clone, Copy, Debug)]
pub struct UserRow {
    /// The rows of the patch follow those of the base.
    row: u32,
    /// See [`user_hash`].
    pub hash: u64,
}

impl PhoneBook {
    /// Entries of the same person become one. If they differ, the first one counts.
    pub fn new(contacts: impl IntoIterator<Item = Contact>) -> Self {
        let base = Table::new(contacts);
        Self { users: base.users.clone(), base: Arc::new(base), patch: Patch::default() }
    }

    pub fn len(&self) -> usize {
        self.base.len() - self.patch.hidden.len() + self.patch.table.len()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The people whose names, departments, addresses or numbers have every word of `search`: at most `max`, and the
    /// number of all. Those with words that begin so come first, each in order of names.
    pub fn find(&self, search: &str, max: usize) -> (Vec<Contact>, usize) {
        let search = Search::new(search);
        let found = self.matches(&search);
        let with = |begins: bool| {
            let search = &search;
            found.iter().filter(move |(table, at)| search.finds_beginnings(table.folded.text(*at)) == begins)
        };
        (with(true).chain(with(false)).take(max).map(|(table, at)| table.contact(*at)).collect(), found.len())
    }

    /// Finds people like [`Self::find`], in the order of what `place` returns, then of names. `place` is called for
    /// each match.
    pub fn find_in_order<Place: Ord>(
        &self,
        search: &str,
        max: usize,
        place: impl Fn(Columns<'_>) -> Place,
    ) -> (Vec<Contact>, usize) {
        let found = self.matches(&Search::new(search));
        let (page, total) = first_page(found.iter().map(|(table, at)| place(table.columns(*at))).zip(0_usize..), max);
        (page.into_iter().map(|(_, nth)| found[nth]).map(|(table, at)| table.contact(at)).collect(), total)
    }

    /// The hashes of the users whom [`Self::find`] would find.
    pub fn users_like<'b>(&'b self, search: &'b Search) -> impl Iterator<Item = u64> {
        let is_found = |user: &&UserRow| {
            let (table, at) = self.row_at(**user);
            search.finds(table.folded.text(at))
        };
        self.users.iter().filter(is_found).map(|user| user.hash)
    }

    /// The name that belongs to a number or SIP address. If contacts share it, this is their company or their names.
    /// `None`: it is unknown, or several colleagues have it.
    pub fn name_of(&self, number_or_address: &str) -> Option<&str> {
        let key = number_key(number_or_address).or_else(|| address_key(number_or_address))?;
        let hash = hash_of(&key);
        let in_base = self.base.shared_name(hash).filter(|_| !self.patch.hides(hash));
        if let Some(name) = in_base.or_else(|| self.patch.table.shared_name(hash)) {
            return Some(name);
        }
        self.row_of(&key).map(|(table, at)| table.name(at)).filter(|name| !name.is_empty())
    }

    /// The person with this SIP address or number. `None`: it is unknown, or several people have it.
    pub fn contact_of(&self, address_or_number: &str) -> Option<Contact> {
        let mut keys = address_key(address_or_number).into_iter().chain(number_key(address_or_number));
        keys.find_map(|key| self.row_of(&key)).map(|(table, at)| table.contact(at))
    }

    /// The hashes of users who have this number. If more than two people have it, some may be missing.
    pub fn users_with(&self, number: &str) -> Vec<u64> {
        let Some(key) = number_key(number) else { return Vec::new() };
        let tables = [&*self.base, &self.patch.table].into_iter();
        let people = tables.flat_map(|table| table.rows_of(hash_of(&key)).map(|at| table.columns(at)));
        people.filter_map(|person| user_hash(person.sip)).collect()
    }

    /// The people with a SIP address: those of this department, of the following ones, and of the preceding ones.
    pub fn users_around(&self, department: &str) -> [&[UserRow]; 3] {
        let order = |user: &UserRow| self.contact_at(*user).person.department.as_str().cmp(department);
        let (preceding, rest) = self.users.split_at(self.users.partition_point(|user| order(user).is_lt()));
        let (own, following) = rest.split_at(rest.partition_point(|user| order(user).is_eq()));
        [own, following, preceding]
    }

    /// The hash of each person with a SIP address, and a key by which they are in order of names.
    pub fn user_places(&self) -> impl Iterator<Item = (u64, (usize, usize))> {
        self.users.iter().map(|UserRow { row, hash }| match (*row as usize).checked_sub(self.base.len()) {
            Some(at) => (*hash, (self.patch.places[at], at)),
            None => (*hash, (*row as usize, usize::MAX)),
        })
    }

    pub fn contact_at(&self, user: UserRow) -> Contact {
        let (table, at) = self.row_at(user);
        table.contact(at)
    }

    fn row_at(&self, UserRow { row, .. }: UserRow) -> Row<'_> {
        match (row as usize).checked_sub(self.base.len()) {
            Some(at) => (&self.patch.table, at),
            None => (&self.base, row as usize),
        }
    }

    fn row_of(&self, key: &str) -> Option<Row<'_>> {
        let (hash, Patch { hidden, table, .. }) = (hash_of(key), &self.patch);
        let in_base = self.base.row_of(hash).filter(|at| !hidden.contains(at));
        in_base.map(|at| (&*self.base, at)).or_else(|| Some((table, table.row_of(hash)?)))
    }

    /// In order of names.
    fn matches(&self, search: &Search) -> Vec<Row<'_>> {
        let Patch { hidden, table, places, .. } = &self.patch;
        let mut added = search.rows_in(&table.folded).into_iter().peekable();
        let mut rows = Vec::new();
        for at in search.rows_in(&self.base.folded).into_iter().filter(|at| !hidden.contains(at)) {
            while let Some(before) = added.next_if(|next| places[*next] <= at) {
                rows.push((table, before));
            }
            rows.push((&*self.base, at));
        }
        rows.extend(added.map(|at| (table, at)));
        rows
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
