//! The phone book, made from the list of users when it is needed.

use std::sync::Arc;
use std::time::Instant;

use arc_swap::ArcSwap;
use lyncpin_node::clock::now_ms;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::store::contents::Contents;
use lyncpin_node::store::kinds::MANUAL_CONTACTS;
use lyncpin_proto::machine::phone_book::{Contact, PhoneBook, contact_uri};
use parking_lot::Mutex;
use tokio::sync::Notify;

use super::builder::Basis;
use super::entered_contacts::translated;
use super::former_names::FormerNames;
use super::records::{CONTACTS, CONTACTS_FILE};
use super::{ListedEntry, UserList};

/// After it was made, the pause before the next time is this many times as long.
const DELAY_FACTOR: u32 = 10;
/// A phone book with more people takes seconds to make. Only the first request waits for that.
const LARGE: usize = 20_000;

#[derive(Default)]
pub(super) struct BookSlot {
    made: ArcSwap<Made>,
    /// Locked while one is made.
    making: Mutex<()>,
    changed: Notify,
}

/// The basis of a phone book: the state of the users, of the contacts, and of the phones' names.
type BookBasis = (Basis, Contents, u64);

#[derive(Default)]
struct Made {
    basis: BookBasis,
    book: Arc<PhoneBook>,
    former_names: FormerNames,
}

impl UserList {
    /// The phone book. If the list has changed, a small one is made again, and a large one soon. Call it on a
    /// thread that serves no session.
    pub fn phone_book(&self) -> Arc<PhoneBook> {
        let book = self.phone_book_at_hand();
        if book.len() > LARGE { book } else { self.make_phone_book() }
    }

    /// Reads every record, if the list has changed.
    fn make_phone_book(&self) -> Arc<PhoneBook> {
        let _one = self.book.making.lock();
        let in_use = self.in_use();
        let basis = (in_use.basis.clone(), self.stored_contacts(), self.phone_names.changes());
        let made = self.book.made.load();
        if made.basis == basis {
            return made.book.clone();
        }
        let (names, phones) = self.phone_names.users_and_others(&in_use.user_index);
        let plan = self.dial_plan.get().cloned().unwrap_or_default();
        let users = self.entries().map(|ListedEntry { mut user, .. }| {
            names.give(&mut user);
            let mobile = contact_uri(&plan, &user.person.mobile);
            let mut contact = Contact::from(user);
            contact.numbers.extend(mobile);
            contact.numbers.dedup();
            contact
        });
        // Of two names for a person, the first one counts.
        let manual = self.contacts(MANUAL_CONTACTS).map(|contact| translated(contact, &plan));
        let others = manual.chain(self.contacts(CONTACTS_FILE)).chain(phones).chain(self.contacts(CONTACTS));
        let book = Arc::new(PhoneBook::new(users.chain(others)));
        let former_names = made.former_names.after(&made.book, &book, now_ms());
        self.book.made.store(Arc::new(Made { basis, book: book.clone(), former_names }));
        book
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
