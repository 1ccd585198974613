//! The phone book, made from the users, the contacts and the names at phone systems when it is needed.

mod former_names;
mod patching;
pub(crate) mod phone_names;
pub mod phone_states;
pub(crate) mod routes;
pub mod view;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use lyncpin_core::numbers::dial_plan::DialPlan;
use lyncpin_core::people::phone_book::{Contact, NamesOfUsers, PhoneBook, contact_uri};
use lyncpin_core::people::user_index::{USERS_MAX, UserIndex};
use lyncpin_core::people::user_list::ListedUser;
use lyncpin_node::clock::now_ms;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::store::changes::Contents;
use lyncpin_node::store::kinds::{MANUAL_CONTACTS, RecordType};
use lyncpin_node::store::{Record, RecordBody, part_of};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, sleep_until, timeout};

use self::former_names::FormerNames;
use crate::contacts::translated;
use crate::user_list::builder::{Basis, log_unreadable};
use crate::user_list::records::{CONTACTS, CONTACTS_FILE, bucket_of};
use crate::user_list::{InUse, UserList, UserRefused};

/// On average, the pause after it was made or patched is this many times as long as that.
const DELAY_FACTOR: u32 = 10;
/// After a quiet time, this much of those pauses is left out.
const CREDIT_MAX: Duration = Duration::from_secs(60);
/// An import changes many records. The book is made when none has changed for this long, or after [`SETTLING_MAX`].
const SETTLED_AFTER: Duration = Duration::from_millis(300);
const SETTLING_MAX: Duration = Duration::from_secs(10);
/// A phone book with more people takes seconds to make. Only the first request waits for that.
const LARGE: usize = 20_000;

#[derive(Default)]
pub(super) struct BookSlot {
    made: ArcSwap<Made>,
    /// Locked while one is made.
    making: Mutex<()>,
    changed: Notify,
}

/// A phone book, with the state of each source from which it was made.
#[derive(Default)]
struct Made {
    users: Basis,
    /// `None`: the book may have later rows than that list, so it cannot be patched.
    user_index: Option<Arc<UserIndex>>,
    /// The contacts that are read from a source, and the number of changes of the phones' names.
    others: (Contents, u64),
    /// The records of the entered contacts, in order of keys.
    entered: Vec<Record>,
    book: Arc<PhoneBook>,
    former_names: FormerNames,
}

/// An unreadable record costs its own contacts only.
pub(super) fn contacts_in(record: &Record) -> Vec<ListedContact> {
    part_of::<ContactBucket, ContactBucket>(record).inspect_err(log_unreadable).unwrap_or_default().contacts
}

fn contact_of_user(mut user: ListedUser, names: &NamesOfUsers, plan: &DialPlan) -> Contact {
    names.give(&mut user);
    let mobile = contact_uri(plan, &user.person.mobile);
    let mut contact = Contact::from(user);
    contact.numbers.extend(mobile);
    contact.numbers.dedup();
    contact
}

impl UserList {
    /// The phone book. If the list has changed, a small one is made again, and a large one soon. Call it on a
    /// thread that serves no session.
    pub fn phone_book(&self) -> Arc<PhoneBook> {
        let book = self.phone_book_at_hand();
        if book.len() > LARGE { book } else { self.make_phone_book(true).unwrap_or(book) }
    }

    /// Patches the book if only a few users or entered contacts have changed. `None`: it must read every record, and may not.
    pub(crate) fn make_phone_book(&self, may_read_all: bool) -> Option<Arc<PhoneBook>> {
        let _one = self.book.making.lock();
        let (in_use, store) = (self.in_use(), self.records().store());
        let from_sources = Contents::of(&[store.scan(CONTACTS), store.scan(CONTACTS_FILE)].concat());
        let (others, entered) = ((from_sources, self.phone_names.changes()), store.scan(MANUAL_CONTACTS));
        let plan = self.dial_plan.get().cloned().unwrap_or_default();
        let made = self.book.made.load();

        let patched = if made.others == others { self.patched_book(&made, &in_use, &entered, &plan) } else { None };
        let (book, former_names, is_exact) = match patched {
            Some((book, former_names)) => (book, former_names, made.user_index.is_some()),
            None if !may_read_all => return None,
            None => {
                let book = Arc::new(self.new_book(&in_use, &entered, &plan));
                let users =
                    made.book.users_around("").into_iter().flatten().map(|user| made.book.contact_at(*user).sip);
                let former_names = made.former_names.after(users, [&made.book, &book], now_ms());
                (book, former_names, self.index().revision() == in_use.basis.revision)
            }
        };
        let (users, user_index) = (in_use.basis.clone(), is_exact.then(|| in_use.user_index.clone()));
        self.book.made.store(Arc::new(Made { users, user_index, others, entered, book: book.clone(), former_names }));
        Some(book)
    }

    fn new_book(&self, in_use: &InUse, entered: &[Record], plan: &DialPlan) -> PhoneBook {
        let (names, phones) = self.phone_names.users_and_others(&in_use.user_index);
        let users = self.entries().map(|entry| contact_of_user(entry.user, &names, plan));
        // Of two names for a person, the first one counts.
        let manual = entered.iter().flat_map(contacts_in).map(|listed| translated(listed.contact, plan));
        let others = manual.chain(self.contacts(CONTACTS_FILE)).chain(phones).chain(self.contacts(CONTACTS));
        PhoneBook::new(users.chain(others))
    }

    /// Keeps it current, so that callers have names. That takes a tenth of the time at most. A patch does not wait for the
    /// pause after a whole book.
    pub(crate) async fn keep_phone_book(self: &Arc<Self>) {
        let mut pause = Duration::ZERO;
        loop {
            let started_at = Instant::now();
            self.update_phone_book(true).await;
            let made_at = Instant::now();
            pause += DELAY_FACTOR * (made_at - started_at);
            self.patch_phone_book().await;

            let settling = async { while timeout(SETTLED_AFTER, self.book.changed.notified()).await.is_ok() {} };
            // Err: the changes go on.
            let _ = timeout(SETTLING_MAX, settling).await;
            sleep_until(made_at + pause.saturating_sub(CREDIT_MAX)).await;
            pause = pause.saturating_sub(made_at.elapsed());
        }
    }

    /// Returns when a change needs a whole book.
    async fn patch_phone_book(self: &Arc<Self>) {
        loop {
            self.book.changed.notified().await;
            let started_at = Instant::now();
            if !self.update_phone_book(false).await {
                return;
            }
            sleep((DELAY_FACTOR * started_at.elapsed()).min(SETTLED_AFTER)).await;
        }
    }

    /// Also prepares the searches among users and contacts. Returns whether the book is current.
    async fn update_phone_book(self: &Arc<Self>, may_read_all: bool) -> bool {
        let list = self.clone();
        let making = spawn_blocking(move || {
            list.make_phone_book(may_read_all)?;
            list.index().catalogue();
            drop(list.entered_contacts());
            Some(())
        });
        let made = making.await;
        made.inspect_err(|error| tracing::error!(reason = %error, "the phone book stays as it was: making it failed"))
            .is_ok_and(|made| made.is_some())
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
