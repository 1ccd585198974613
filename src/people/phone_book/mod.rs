//! The phone book, made from the users, the contacts and the names at phone systems when it is needed.

pub mod phone_states;
pub(crate) mod routes;
pub mod view;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Instant;

use arc_swap::ArcSwap;
use lyncpin_core::numbers::dial_plan::DialPlan;
use lyncpin_core::people::phone_book::{Contact, NamedPhone, NamesOfUsers, PhoneBook, contact_uri, find_users};
use lyncpin_core::people::user_index::{USERS_MAX, UserIndex};
use lyncpin_node::clock::now_ms;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::store::changes::Contents;
use lyncpin_node::store::kinds::{MANUAL_CONTACTS, RecordType};
use lyncpin_node::store::{Record, RecordBody, part_of};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;

use crate::contacts::translated;
use crate::user_list::builder::{Basis, log_unreadable};
use crate::user_list::list::FormerNames;
use crate::user_list::records::{CONTACTS, CONTACTS_FILE, bucket_of};
use crate::user_list::{ListedEntry, UserList, UserRefused};

/// After it was made, the pause before the next time is this many times as long.
const DELAY_FACTOR: u32 = 10;
/// A phone book with more people takes seconds to make. Only the first request waits for that.
const LARGE: usize = 20_000;
/// If more records of entered contacts have changed, the book is made again.
const PATCHED_RECORDS_MAX: usize = 32;

#[derive(Default)]
pub(super) struct BookSlot {
    made: ArcSwap<Made>,
    /// Locked while one is made.
    making: Mutex<()>,
    changed: Notify,
}

/// The basis of a phone book: the state of the users, of the contacts that are read from a source, and of the phones' names.
type BookBasis = (Basis, Contents, u64);

#[derive(Default)]
struct Made {
    basis: BookBasis,
    /// The records of the entered contacts, in order of keys.
    entered: Vec<Record>,
    entered_count: usize,
    book: Arc<PhoneBook>,
    former_names: FormerNames,
}

/// The records of `one` that `other` lacks, or has with another body. Both are in order of keys.
fn differing<'r>(one: &'r [Record], other: &'r [Record]) -> impl Iterator<Item = &'r Record> {
    one.iter().filter(|record| {
        !other.binary_search_by_key(&&record.key, |same| &same.key).is_ok_and(|at| other[at].body == record.body)
    })
}

/// An unreadable record costs its own contacts only.
pub(super) fn contacts_in(record: &Record) -> Vec<ListedContact> {
    part_of::<ContactBucket, ContactBucket>(record).inspect_err(log_unreadable).unwrap_or_default().contacts
}

impl Made {
    /// The same with these entered contacts. `None`: the book must be made again.
    fn patched(&self, entered: &[Record], plan: &DialPlan) -> Option<Self> {
        let before = Vec::from_iter(differing(&self.entered, entered));
        let now = Vec::from_iter(differing(entered, &self.entered));
        if before.len() + now.len() > PATCHED_RECORDS_MAX {
            return None;
        }
        let [before, now] = [before, now].map(|records| Vec::from_iter(records.into_iter().flat_map(contacts_in)));
        let [removed, added] = [(&before, &now), (&now, &before)].map(|(one, other)| {
            let only = one.iter().filter(|listed| !other.contains(listed));
            Vec::from_iter(only.map(|listed| translated(listed.contact.clone(), plan)))
        });
        let is_same = removed.is_empty() && added.is_empty();
        Some(Self {
            basis: self.basis.clone(),
            entered: entered.to_vec(),
            entered_count: self.entered_count + added.len() - removed.len(),
            book: if is_same { self.book.clone() } else { Arc::new(self.book.patched(&removed, &added)?) },
            former_names: self.former_names.clone(),
        })
    }
}

impl UserList {
    /// The phone book. If the list has changed, a small one is made again, and a large one soon. Call it on a
    /// thread that serves no session.
    pub fn phone_book(&self) -> Arc<PhoneBook> {
        let book = self.phone_book_at_hand();
        if book.len() > LARGE { book } else { self.make_phone_book() }
    }

    /// Reads every record, unless only a few entered contacts have changed.
    fn make_phone_book(&self) -> Arc<PhoneBook> {
        let _one = self.book.making.lock();
        let (in_use, store) = (self.in_use(), self.records().store());
        let from_sources = Contents::of(&[store.scan(CONTACTS), store.scan(CONTACTS_FILE)].concat());
        let basis = (in_use.basis.clone(), from_sources, self.phone_names.changes());
        let entered = store.scan(MANUAL_CONTACTS);
        let plan = self.dial_plan.get().cloned().unwrap_or_default();
        let made = self.book.made.load();
        if made.basis == basis {
            if made.entered == entered {
                return made.book.clone();
            }
            if let Some(next) = made.patched(&entered, &plan) {
                let book = next.book.clone();
                self.book.made.store(Arc::new(next));
                return book;
            }
        }

        let (names, phones) = self.phone_names.users_and_others(&in_use.user_index);
        let users = self.entries().map(|ListedEntry { mut user, .. }| {
            names.give(&mut user);
            let mobile = contact_uri(&plan, &user.person.mobile);
            let mut contact = Contact::from(user);
            contact.numbers.extend(mobile);
            contact.numbers.dedup();
            contact
        });
        // Of two names for a person, the first one counts.
        let mut entered_count = 0;
        let manual = entered.iter().flat_map(contacts_in).inspect(|_| entered_count += 1);
        let manual = manual.map(|listed| translated(listed.contact, &plan));
        let others = manual.chain(self.contacts(CONTACTS_FILE)).chain(phones).chain(self.contacts(CONTACTS));
        let book = Arc::new(PhoneBook::new(users.chain(others)));
        let former_names = made.former_names.after(&made.book, &book, now_ms());
        self.book.made.store(Arc::new(Made { basis, entered, entered_count, book: book.clone(), former_names }));
        book
    }

    /// The phone book with the entered contacts that are stored now, and their number. `None`: that would take long.
    pub(super) fn phone_book_with_all_entered(&self, plan: &DialPlan) -> Option<(Arc<PhoneBook>, usize)> {
        let made = self.book.made.load().patched(&self.records().store().scan(MANUAL_CONTACTS), plan)?;
        Some((made.book, made.entered_count))
    }

    /// Makes it after each change, so that callers have names. That takes a tenth of the time at most.
    pub(crate) async fn keep_phone_book(self: &Arc<Self>) {
        loop {
            let list = self.clone();
            let started_at = Instant::now();
            if let Err(error) = spawn_blocking(move || list.make_phone_book()).await {
                tracing::error!(reason = %error, "the phone book stays as it was: making it failed");
            }
            tokio::time::sleep(DELAY_FACTOR * started_at.elapsed()).await;
            self.book.changed.notified().await;
        }
    }

    /// The list or the contacts may have changed.
    pub(super) fn phone_book_changed(&self) {
        self.book.changed.notify_one();
    }

    /// The name that a user's address had at a recent time of the pair, or empty. Never waits.
    pub fn name_at(&self, user: &str, at_ms: u64) -> String {
        let made = self.book.made.load();
        made.former_names.name_at(user, at_ms).or_else(|| made.book.name_of(user)).unwrap_or_default().to_owned()
    }

    /// The phone book as it was made last. Never waits.
    pub fn phone_book_at_hand(&self) -> Arc<PhoneBook> {
        self.book.made.load().book.clone()
    }
}

// People without remote call control, for the phone book. They are read as a whole, like the other sources.

/// One record's share of the contacts, sorted by id.
#[derive(Clone, Debug, Default, PartialEq, Hash, Serialize, Deserialize)]
pub(super) struct ContactBucket {
    pub contacts: Vec<ListedContact>,
}

/// `id`: identifies the person in the source.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub(super) struct ListedContact {
    pub id: String,
    pub contact: Contact,
    /// The `UID` of the vCard from which it was imported. Empty: none.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub uid: String,
}

impl RecordBody for ContactBucket {
    const KIND: u8 = RecordType::ContactBucket as u8;
    const KEYS: &'static [&'static str] = &["/id"];
}

impl UserList {
    /// Replaces all contacts of Active Directory. Returns the number of records that changed. After an error some
    /// contacts may be new and others old; the next call continues.
    pub(crate) async fn replace_contacts(&self, contacts: Vec<(String, Contact)>) -> Result<usize, UserRefused> {
        self.write_contacts(CONTACTS, contacts).await
    }

    /// Replaces those of one source.
    pub(super) async fn write_contacts(
        &self,
        prefix: &'static str,
        mut contacts: Vec<(String, Contact)>,
    ) -> Result<usize, UserRefused> {
        if contacts.len() > USERS_MAX {
            return Err(UserRefused::TooMany);
        }
        let divide = move || {
            contacts.sort_unstable_by(|(one, _), (other, _)| one.cmp(other));
            let mut buckets: BTreeMap<Arc<str>, ContactBucket> = BTreeMap::new();
            for (id, contact) in contacts {
                let bucket = buckets.entry(bucket_of(prefix, &id).into()).or_default();
                bucket.contacts.push(ListedContact { id, contact, uid: String::new() });
            }
            buckets
        };
        self.write_buckets(prefix.to_owned(), divide).await
    }

    /// Whether there are contacts of Active Directory.
    pub(crate) fn has_contacts(&self) -> bool {
        !self.records().store().scan(CONTACTS).is_empty()
    }

    pub(super) fn contacts(&self, prefix: &'static str) -> impl Iterator<Item = Contact> {
        self.listed_contacts(prefix).map(|listed| listed.contact)
    }

    pub(super) fn listed_contacts(&self, prefix: &'static str) -> impl Iterator<Item = ListedContact> {
        self.records().store().scan(prefix).into_iter().flat_map(|record| contacts_in(&record))
    }
}

// The phones that phone systems name. Each node learns them over its own links.

/// By the name of the link.
#[derive(Debug, Default)]
pub(super) struct PhoneNames(Mutex<Cache>);

#[derive(Debug, Default)]
struct Cache {
    links: BTreeMap<String, OfLink>,
    /// How often something has changed.
    changes: u64,
}

#[derive(Debug, Default)]
struct OfLink {
    system: Option<String>,
    /// By device id.
    phones: BTreeMap<String, NamedPhone>,
}

impl PhoneNames {
    pub fn changes(&self) -> u64 {
        self.0.lock().changes
    }

    pub fn users_and_others(&self, user_list: &UserIndex) -> (NamesOfUsers, Vec<Contact>) {
        let cache = self.0.lock();
        let phones = cache
            .links
            .values()
            .flat_map(|link| link.phones.values().map(move |phone| (link.system.as_deref(), phone)));
        find_users(phones, user_list)
    }
}

impl UserList {
    /// The phone system behind a link names these phones. `is_all`: it names no others.
    pub fn name_phones(&self, link: &str, system: Option<String>, phones: Vec<NamedPhone>, is_all: bool) {
        let named = phones.into_iter().map(|phone| (phone.device.clone(), phone));
        let mut cache = self.phone_names.0.lock();
        let of_link = cache.links.entry(link.to_owned()).or_default();
        of_link.system = system;
        let mut is_news = false;
        if is_all {
            let all = named.collect();
            is_news = std::mem::replace(&mut of_link.phones, all) != of_link.phones;
        } else {
            for (device, phone) in named {
                let previous = of_link.phones.insert(device, phone.clone());
                is_news |= previous.as_ref() != Some(&phone);
            }
        }
        if is_news {
            cache.changes += 1;
            drop(cache);
            self.phone_book_changed();
        }
    }
}
