//! The user list with which an import is compared: all of it, or for a few rows only the people whom they can concern.
//!
//! A row concerns the people who have its address, one of its facts, or its device in any partition and phone system. Of all
//! others, only the number can change a plan. So the same rules decide in both cases.

use std::collections::BTreeSet;
use std::sync::Arc;

use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_index::user_hash;
use lyncpin_core::people::user_list::Source;

use super::plan::key;
use crate::files::{Appearance, ImportedRow};
use crate::identity::{Description, InheritedData};
use crate::user_list::UserList;
use crate::user_list::source_rows::{self, SourceRow};
use crate::user_list::view::version_of;

/// A longer file is compared with the whole list. A shorter one needs no estimate of memory, so no text of the others.
const ROWS_MAX: usize = 256;
const CONCERNED_MAX: usize = 4 * ROWS_MAX;

/// The user list before an import.
pub struct PresentList {
    pub stored: Arc<UserList>,
    /// The stake of the person at an address.
    pub inherited_data_at: Box<dyn Fn(&Address) -> InheritedData + Send>,
    /// `None`: all entries.
    concerned: Option<Vec<SourceRow>>,
    pub(super) others: Others,
}

/// The people whom [`PresentList::entries`] leaves out.
#[derive(Default)]
pub(super) struct Others {
    /// The hashes of their addresses.
    pub users: Vec<u64>,
    pub manual_people: usize,
    pub manual_entries: usize,
}

impl PresentList {
    pub fn new(stored: Arc<UserList>, inherited_data_at: Box<dyn Fn(&Address) -> InheritedData + Send>) -> Self {
        Self { stored, inherited_data_at, concerned: None, others: Others::default() }
    }

    /// It changes with any entry, and is the same at both nodes.
    pub(super) fn version(list: &UserList) -> String {
        let rows = list.index().catalogue().digest();
        version_of([(rows, &list.in_use().basis.mask)])
    }

    /// Leaves out the people whom these rows cannot concern, unless the rows or the concerned people are many.
    pub(crate) fn narrow_to(&mut self, rows: &[ImportedRow]) {
        if rows.len() > ROWS_MAX {
            return;
        }
        let mut users = BTreeSet::from_iter(self.stored.in_use().basis.mask.users());
        let mut index = self.stored.index();
        let catalogue = index.catalogue();
        let mut devices = Vec::new();
        for row in rows {
            let described = Description { address: Some(Address::of(&row.user.appearance.sip)), ..row.describe() };
            users.extend(catalogue.resembling(&described, usize::MAX));
            users.extend([key(&row.user)].into_iter().chain(user_hash(&row.user.person.mail)));
            devices.extend([&row.user.appearance.device].into_iter().chain(&row.skipped_phone));
        }
        users.extend(catalogue.users_of_devices(&devices));
        if users.len() > CONCERNED_MAX {
            return;
        }

        for entries in catalogue.rows().chunk_by(|one, next| one.user == next.user) {
            if !users.contains(&entries[0].user) {
                let manual = entries.iter().filter(|entry| entry.source == Source::Manual).count();
                self.others.users.push(entries[0].user);
                self.others.manual_people += usize::from(manual > 0);
                self.others.manual_entries += manual;
            }
        }
        drop(index);
        self.concerned = Some(source_rows::masked_of(&self.stored, &users));
    }

    /// The sources of each user are in the order in which they count.
    pub(super) fn entries(&self) -> Box<dyn Iterator<Item = SourceRow> + '_> {
        match &self.concerned {
            Some(entries) => Box::new(entries.iter().cloned()),
            None => Box::new(source_rows::masked(&self.stored)),
        }
    }

    /// Like [`Appearance::phone_hash`], but also equal if only one entry names the default phone system.
    pub(super) fn phone_hash(&self, entry: &Appearance) -> u64 {
        Appearance { system: self.stored.config.system_named(entry.system.as_deref()), ..entry.clone() }.phone_hash()
    }

    pub(super) fn has_further_phone(&self, entry: &Appearance) -> bool {
        self.stored.in_use().user_index.appearances_of(&entry.sip).any(|other| other.device != entry.device)
    }
}
