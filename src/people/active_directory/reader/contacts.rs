//! Reads the people for the phone book: accounts and contacts with a telephone number.

use std::time::Duration;

use lyncpin_core::people::phone_book::Contact;
use lyncpin_core::people::user_index::USERS_MAX;
use tokio::time::Instant;

use super::super::attributes::Field;
use super::super::entry::Entry;
use super::{Controller, PERSONS, Reader};
use crate::files::Loss;

/// After a read, the pause before the next one is this many times as long. Changes here are not urgent.
const DELAY_FACTOR: u32 = 50;
pub(super) const DELAY_MIN: Duration = Duration::from_secs(5 * 60);

/// The last read.
#[derive(Default)]
pub(super) struct Contacts {
    count: usize,
    is_in_doubt: bool,
    /// The number of the latest change then, and when the next read is due.
    pub read: Option<(u64, Instant)>,
}

impl<C: Controller> Reader<C> {
    /// All people with a telephone number. `None`: it is not wanted or not due, or it failed.
    pub async fn read_contacts(&mut self) -> Option<Vec<(String, Contact)>> {
        let state = self.cache.as_ref()?.state.clone();
        let now = Instant::now();
        let is_known = self.contacts.read;
        if !self.settings.all_people || is_known.is_some_and(|(usn, due)| usn == state.usn || now < due) {
            return None;
        }
        let attributes = &self.mapping.people.attributes;
        let phones =
            [Field::BusinessPhone, Field::MobilePhone].into_iter().flat_map(|field| attributes.names_for(field));
        let phones: String = phones.map(|attribute| format!("({attribute}=*)")).collect();
        let custom = self.custom_filter();
        let filter = format!("(&{PERSONS}{custom}(|{phones}))");
        let mapping = &self.mapping;
        let base = self.base(&state);
        let mut found = Vec::new();
        let mut take = |entry: Entry| {
            if found.len() < USERS_MAX {
                found.extend(
                    entry.guid().zip(mapping.contact(&entry)).map(|(guid, contact)| (guid.to_string(), contact)),
                );
            }
        };
        let read = self.controller.search(&base, &filter, &mapping.contact_attributes(), &mut take).await;
        let delay = ((Instant::now() - now) * DELAY_FACTOR).max(DELAY_MIN);
        self.contacts.read = Some((state.usn, Instant::now() + delay));
        if let Err(cause) = read {
            tracing::warn!(reason = %cause, "the phone book stays as it was: Active Directory cannot be read");
            // Any number differs, so that it is read again when it is due.
            self.contacts.read = Some((u64::MAX, Instant::now() + delay));
            return None;
        }
        let has_shrunk = Loss::detect(self.contacts.count, found.len()).is_some();
        if has_shrunk && !std::mem::replace(&mut self.contacts.is_in_doubt, true) {
            self.contacts.read = None;
            return None;
        }
        self.contacts.count = found.len();
        self.contacts.is_in_doubt = false;
        Some(found)
    }
}
