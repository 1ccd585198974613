//! Decides which entries fit a query.

use std::cell::RefCell;
use std::collections::HashMap;

use lyncpin_proto::machine::phone_book::Search;
use memchr::memmem::Finder;

use super::entry::{Entry, Query};
use crate::actor::node::NameOf;

/// One search. It finds a name as the phone book does: by its words in any order, and without accents.
pub(super) struct Filter {
    pub query: Query,
    /// `None`: the text is an address.
    names: Option<Search>,
    name_of: NameOf,
    /// Whether each user's present name fits. Bounded by the users in the history.
    users: RefCell<HashMap<String, bool>>,
    like: Finder<'static>,
    user_member: Finder<'static>,
    name_member: Finder<'static>,
}

impl Filter {
    pub fn new(query: Query, name_of: NameOf) -> Self {
        let may_be_name = !query.like.contains('@');
        Self {
            names: may_be_name.then(|| Search::new(&query.like)),
            name_of,
            users: RefCell::default(),
            like: Finder::new(&query.like).into_owned(),
            user_member: Finder::new(r#""user":""#),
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
            || self.shows_name(&entry.user, &entry.name)
    }

    /// False only if the entry in this line of a file cannot fit. This is much faster than decoding the line.
    pub fn may_fit(&self, line: &[u8]) -> bool {
        // Escapes, and letters beyond ASCII, may be written differently in the file.
        if self.query.like.is_empty() || !line.is_ascii() || line.contains(&b'\\') {
            return true;
        }
        self.like.find(&line.to_ascii_lowercase()).is_some()
            || self.shows_name(member(line, &self.user_member), member(line, &self.name_member))
    }

    /// Whether the user or the other party has the name.
    fn shows_name(&self, user: &str, party_name: &str) -> bool {
        let Some(names) = &self.names else { return false };
        let mut users = self.users.borrow_mut();
        let has_name = users.get(user).copied().unwrap_or_else(|| {
            let has_name = names.finds_name(&(self.name_of)(user));
            users.insert(user.to_owned(), has_name);
            has_name
        });
        has_name || names.finds_name(party_name)
    }
}

/// The text of a member in a line without escapes. Empty: the line has no such member.
fn member<'l>(line: &'l [u8], key: &Finder<'_>) -> &'l str {
    let Some(at) = key.find(line) else { return "" };
    let text = line[at + key.needle().len()..].split(|byte| *byte == b'"').next().unwrap_or_default();
    str::from_utf8(text).unwrap_or_default()
}
