//! Searches the entered contacts without decoding them. It takes about 170 bytes for each.

use std::collections::BTreeSet;
use std::sync::Arc;

use lyncpin_core::people::phone_book::{Contact, name_key, sort_key};
use lyncpin_core::sort_order::first_page;
use lyncpin_node::store::kinds::MANUAL_CONTACTS;
use lyncpin_node::store::{Parts, Record};
use parking_lot::{Mutex, MutexGuard};

use crate::files::FileContact;
use crate::phone_book::{ListedContact, contacts_in};
use crate::user_list::UserList;
use crate::user_list::records::stable_hash;
use crate::user_list::view::digest_of;

/// Each decodes its whole record, so for more it is faster to read all.
const CONCERNED_MAX: usize = 1_024;
/// The last digits of a number, which it has with and without its country and area.
const LOCAL_DIGITS: usize = 6;

pub(crate) type EnteredContacts = Mutex<ContactIndex>;

#[derive(Default)]
pub(crate) struct ContactIndex(Parts<Part>);

struct Part {
    record: Record,
    /// In the order of the record's contacts.
    summaries: Box<[Summary]>,
    /// The digits and the mail addresses of all of them. So a search for sharers skips most records.
    links: Box<str>,
}

impl Part {
    fn of(record: &Record) -> Self {
        let contacts = contacts_in(record);
        let summaries: Box<[Summary]> = contacts.iter().map(Summary::of).collect();
        let mut links = Vec::from_iter(contacts.iter().filter_map(|listed| sort_key(&listed.contact.person.mail)));
        links.extend(summaries.iter().map(|one| one.digits.to_string()));
        Self { record: record.clone(), summaries, links: links.join(" ").into() }
    }
}

struct Summary {
    id: u64,
    uid: u64,
    digest: u64,
    /// The hash of the [`name_key`].
    name: u64,
    /// The [`sort_key`] of all texts. It begins with that of the name.
    words: Box<str>,
    name_bytes: usize,
    /// The significant digits of each number, with a blank between them.
    digits: Box<str>,
}

impl Summary {
    fn of(listed @ ListedContact { id, contact, uid }: &ListedContact) -> Self {
        let [name, words] = [&contact.person.name, &contact.person.texts().join(" ")].map(|text| sort_key(text));
        let digits = Vec::from_iter(contact.numbers.iter().map(|number| significant_digits(number)));
        Self {
            id: stable_hash(id),
            uid: stable_hash(uid),
            digest: digest_of(listed),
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

/// The contacts that a change does not read.
#[derive(Default)]
pub(super) struct Others {
    ids: Vec<u64>,
    /// The sum of their [`digest_of`].
    pub digest: u64,
}

impl Others {
    pub fn count(&self) -> usize {
        self.ids.len()
    }

    pub fn have_id(&self, id: &str) -> bool {
        self.ids.contains(&stable_hash(id))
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
        index.0.refresh(self.records(), MANUAL_CONTACTS, |record| Some(Part::of(record)));
        index
    }
}

impl ContactIndex {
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

    /// At least the contacts that have the name, the `UID` or a number of one of these rows. `None`: they are many.
    pub(super) fn resembling(&self, rows: &[FileContact]) -> Option<Vec<ListedContact>> {
        let names = BTreeSet::from_iter(rows.iter().map(|row| stable_hash(&name_key(&row.contact.person.name))));
        let uids = BTreeSet::from_iter(rows.iter().filter(|row| !row.uid.is_empty()).map(|row| stable_hash(&row.uid)));
        let numbers = rows.iter().flat_map(|row| &row.contact.numbers);
        let numbers = BTreeSet::from_iter(numbers.map(|number| significant_digits(number)));
        let is_found = |one: &Summary| {
            names.contains(&one.name)
                || uids.contains(&one.uid)
                || one.digits.split(' ').any(|digits| numbers.contains(digits))
        };
        let (found, total) = self.first(is_found, CONCERNED_MAX);
        (total <= CONCERNED_MAX).then_some(found)
    }

    /// At least the contacts that have a number or the mail address of one of these, whose numbers are URIs. `None`: they are
    /// more than `max`.
    pub(crate) fn sharing<'c>(
        &self,
        contacts: impl Iterator<Item = &'c Contact>,
        max: usize,
    ) -> Option<Vec<ListedContact>> {
        let (mut ends, mut mails) = (BTreeSet::new(), BTreeSet::new());
        for contact in contacts {
            for number in &contact.numbers {
                let digits = significant_digits(number.split(';').next().unwrap_or_default());
                ends.insert(digits[digits.len().saturating_sub(LOCAL_DIGITS)..].to_owned());
            }
            mails.extend(sort_key(&contact.person.mail));
        }
        let is_found = |one: &Summary| {
            ends.iter().any(|end| one.digits.contains(end)) || mails.iter().any(|mail| one.words.ends_with(mail))
        };
        let may_have = |part: &Part| ends.iter().chain(&mails).any(|link| part.links.contains(link));
        let (found, total) = self.first_in(may_have, is_found, max);
        (total <= max).then_some(found)
    }

    /// All contacts but these.
    pub(super) fn without(&self, contacts: &[ListedContact]) -> Others {
        let read = BTreeSet::from_iter(contacts.iter().map(|listed| stable_hash(&listed.id)));
        let mut others = Others::default();
        for one in self.0.iter().flat_map(|(_, part)| &part.summaries).filter(|one| !read.contains(&one.id)) {
            others.ids.push(one.id);
            others.digest = others.digest.wrapping_add(one.digest);
        }
        others
    }

    fn first(&self, is_found: impl Fn(&Summary) -> bool, max: usize) -> (Vec<ListedContact>, usize) {
        self.first_in(|_| true, is_found, max)
    }

    fn first_in(
        &self,
        may_have: impl Fn(&Part) -> bool,
        is_found: impl Fn(&Summary) -> bool,
        max: usize,
    ) -> (Vec<ListedContact>, usize) {
        let parts = self.0.iter().filter(|(_, part)| may_have(part));
        let all = parts.flat_map(|(key, part)| part.summaries.iter().enumerate().map(move |one| (key, one)));
        let found = all.filter(|(_, (_, one))| is_found(one)).map(|(key, (at, one))| (one.name_key(), key, at));
        let (page, total) = first_page(found, max);
        let decode = |(_, key, at): (_, &Arc<str>, usize)| contacts_in(&self.0.get(key)?.record).into_iter().nth(at);
        (page.into_iter().filter_map(decode).collect(), total)
    }
}
