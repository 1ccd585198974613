//! Searches the entered contacts without decoding them. It takes about 120 bytes for each.

use std::sync::Arc;

use lyncpin_core::people::phone_book::{name_key, sort_key};
use lyncpin_core::sort_order::first_page;
use lyncpin_node::store::kinds::MANUAL_CONTACTS;
use lyncpin_node::store::{Parts, Record};
use parking_lot::{Mutex, MutexGuard};

use crate::phone_book::{ListedContact, contacts_in};
use crate::user_list::UserList;
use crate::user_list::records::stable_hash;

pub(crate) type EnteredContacts = Mutex<ContactIndex>;

/// Each record, with the summaries of its contacts in their order.
#[derive(Default)]
pub(crate) struct ContactIndex(Parts<(Record, Box<[Summary]>)>);

struct Summary {
    id: u64,
    /// The hash of the [`name_key`].
    name: u64,
    /// The [`sort_key`] of all texts. It begins with that of the name.
    words: Box<str>,
    name_bytes: usize,
    /// The significant digits of each number, with a blank between them.
    digits: Box<str>,
}

impl Summary {
    fn of(ListedContact { id, contact, .. }: &ListedContact) -> Self {
        let [name, words] = [&contact.person.name, &contact.person.texts().join(" ")].map(|text| sort_key(text));
        let digits = Vec::from_iter(contact.numbers.iter().map(|number| significant_digits(number)));
        Self {
            id: stable_hash(id),
            name: stable_hash(&name_key(&contact.person.name)),
            words: words.unwrap_or_default().into(),
            name_bytes: name.unwrap_or_default().len(),
            digits: digits.join(" ").into(),
        }
    }

    fn name_key(&self) -> &str {
        self.words.get(..self.name_bytes).unwrap_or_default()
    }
}

/// The digits of a text, without leading zeros.
fn significant_digits(text: &str) -> String {
    text.replace(|c: char| !c.is_ascii_digit(), "").trim_start_matches('0').to_owned()
}

impl UserList {
    /// Call it on a thread that serves no session.
    pub(crate) fn entered_contacts(&self) -> MutexGuard<'_, ContactIndex> {
        let mut index = self.entered_contacts.lock();
        let read = |record: &Record| Some((record.clone(), contacts_in(record).iter().map(Summary::of).collect()));
        index.0.refresh(self.records(), MANUAL_CONTACTS, read);
        index
    }
}

impl ContactIndex {
    pub(super) fn count(&self) -> usize {
        self.0.iter().map(|(_, (_, summaries))| summaries.len()).sum()
    }

    /// The contacts that have this id, each of these words, or these digits in a number: the first ones by name, and the
    /// number of all.
    pub(super) fn find(&self, search: &str, max: usize) -> (Vec<ListedContact>, usize) {
        let (id, words, digits) =
            (stable_hash(search), sort_key(search).unwrap_or_default(), significant_digits(search));
        let words = Vec::from_iter(words.split_whitespace());
        let is_number = !digits.is_empty() && !search.contains(char::is_alphabetic);
        let is_found = |one: &Summary| {
            one.id == id
                || words.iter().all(|word| one.words.contains(word))
                || (is_number && one.digits.contains(&digits))
        };
        self.first(is_found, max)
    }

    /// At least the contacts with this name.
    pub(super) fn named(&self, name: &str) -> Vec<ListedContact> {
        let name = stable_hash(&name_key(name));
        self.first(|one| one.name == name, usize::MAX).0
    }

    pub(super) fn has_id(&self, id: &str) -> bool {
        let id = stable_hash(id);
        self.0.iter().flat_map(|(_, (_, summaries))| summaries).any(|one| one.id == id)
    }

    fn first(&self, is_found: impl Fn(&Summary) -> bool, max: usize) -> (Vec<ListedContact>, usize) {
        let all =
            self.0.iter().flat_map(|(key, (_, summaries))| summaries.iter().enumerate().map(move |one| (key, one)));
        let found = all.filter(|(_, (_, one))| is_found(one)).map(|(key, (at, one))| (one.name_key(), key, at));
        let (page, total) = first_page(found, max);
        let decode = |(_, key, at): (_, &Arc<str>, usize)| contacts_in(&self.0.get(key)?.0).into_iter().nth(at);
        (page.into_iter().filter_map(decode).collect(), total)
    }
}
