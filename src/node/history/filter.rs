//! Decides which entries fit a query.

use std::cell::RefCell;
use std::collections::HashMap;

use lyncpin_proto::machine::phone_book::Search;
use memchr::memmem::Finder;

use super::entry::{Entry, Query};
use super::people::{Lookup, Tenure};

/// One search. It finds a name as the phone book does: by its words in any order, and without accents.
pub(super) struct Filter {
    pub query: Query,
    /// `None`: the text is an address.
    names: Option<Search>,
    people: RefCell<Lookup>,
    /// Whether a person fits who has had this address. Bounded by the users in the history.
    users: RefCell<HashMap<String, bool>>,
    like: Finder<'static>,
    user_member: Finder<'static>,
    user_name_member: Finder<'static>,
    name_member: Finder<'static>,
}

impl Filter {
    pub fn new(query: Query, people: Lookup) -> Self {
        let may_be_name = !query.like.contains('@');
        Self {
            names: may_be_name.then(|| Search::new(&query.like)),
            people: RefCell::new(people),
            users: RefCell::default(),
            like: Finder::new(&query.like).into_owned(),
            user_member: Finder::new(r#""user":""#),
            user_name_member: Finder::new(r#""user_name":""#),
            name_member: Finder::new(r#""name":""#),
            query,
        }
    }

    pub fn fits(&self, entry: &Entry) -> bool {
        let Query { like, kinds, since_ms, until_ms, .. } = &self.query;
        if !(*since_ms..=*until_ms).contains(&entry.at_ms) || !(kinds.is_empty() || kinds.contains(&entry.kind)) {
            return false;
        }
        let searched = [&entry.user, &entry.by, &entry.device];
        like.is_empty()
            || searched.iter().any(|text| text.to_lowercase().contains(like))
            || self.finds_name(&entry.user_name)
            || self.finds_name(&entry.name)
            || (self.finds_person_at(&entry.user)
                && self.people.borrow_mut().person_of(entry).is_some_and(|person| self.finds_person(&person)))
    }

    /// False only if the entry in this line of a file cannot fit. This is much faster than decoding the line.
    pub fn may_fit(&self, line: &[u8]) -> bool {
        // Escapes, and letters beyond ASCII, may be written differently in the file.
        if self.query.like.is_empty() || !line.is_ascii() || line.contains(&b'\\') {
            return true;
        }
        self.like.find(&line.to_ascii_lowercase()).is_some()
            || self.finds_name(member(line, &self.user_name_member))
            || self.finds_name(member(line, &self.name_member))
            || self.finds_person_at(member(line, &self.user_member))
    }

    fn finds_name(&self, name: &str) -> bool {
        self.names.as_ref().is_some_and(|names| names.finds_name(name))
    }

    fn finds_person(&self, person: &Tenure) -> bool {
        person.user.contains(&self.query.like) || self.finds_name(&person.name)
    }

    /// Whether a person fits who has had this address at any time.
    fn finds_person_at(&self, user: &str) -> bool {
        let mut users = self.users.borrow_mut();
        users.get(user).copied().unwrap_or_else(|| {
            let is_found = self.people.borrow_mut().tenures(user).iter().any(|person| self.finds_person(person));
            users.insert(user.to_owned(), is_found);
            is_found
        })
    }
}

/// The text of a member in a line without escapes. Empty: the line has no such member.
fn member<'l>(line: &'l [u8], key: &Finder<'_>) -> &'l str {
    let Some(at) = key.find(line) else { return "" };
    let text = line[at + key.needle().len()..].split(|byte| *byte == b'"').next().unwrap_or_default();
    str::from_utf8(text).unwrap_or_default()
}
