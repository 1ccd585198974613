//! The outside contacts that administrators add or import. They are stored for the pair, and a restore brings them back.
//!
//! A number is stored as it was written, so that it follows a corrected dial plan.

mod export;
pub(crate) mod file;
mod import;
pub(crate) mod routes;
pub(crate) mod search;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use lyncpin_core::numbers::dial_plan::DialPlan;
use lyncpin_core::people::phone_book::{Contact, Namesakes, contact_uri, name_key, uri_of_number};
use lyncpin_core::people::user_list::PERSON_CHARS_MAX;
use lyncpin_core::restore::{Skip, Tally};
use lyncpin_http::{ApiError, Refusal};
use lyncpin_node::memory_limit::NoRoom;
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::kinds::MANUAL_CONTACTS;
use lyncpin_node::store::site::Edit;
use lyncpin_node::store::{Record, part_of};

pub use self::routes::{ContactFields, ContactView, ContactsView};
use self::search::Others;
use crate::files::{FileContact, NUMBERS_MAX};
use crate::phone_book::{ContactBucket, ListedContact, contacts_in};
use crate::user_list::UserList;
use crate::user_list::feature::Users;
use crate::user_list::records::{bucket_of, stable_hash};
use crate::user_list::sources::BATCH;
use crate::user_list::view::version_of;

const CONTACTS_MAX: usize = 100_000;

/// Why contacts were not changed.
#[derive(Debug, thiserror::Error)]
enum ContactRefused {
    #[error("there would be more than {CONTACTS_MAX} contacts; remove some")]
    TooMany,
    #[error("{0}; import fewer contacts, or raise the limit")]
    NoRoom(#[from] NoRoom),
    #[error("there is no such contact; it may have been removed")]
    Unknown,
    #[error("another administrator has changed this contact in the meantime; open it again")]
    Outdated,
    #[error("the contacts have changed since the preview; read a new preview")]
    OutdatedPreview,
    #[error("a contact with this name and number exists; edit that one")]
    Exists,
    #[error("a contact needs a name or a company, and 1 to {NUMBERS_MAX} numbers")]
    Incomplete,
    #[error("a text of a contact has at most {PERSON_CHARS_MAX} characters")]
    TooLong,
    #[error("{number:?} cannot be dialled; write one number, such as +49 89 1234-5130")]
    NoNumber { number: String },
    #[error("a contact cannot have a PIN, because everybody can read the phone book; remove the keys after {number}")]
    HasPin { number: String },
    #[error("{message}; {remedy}")]
    File { message: String, remedy: String },
}

/// A stored contact with `tel:` URIs.
pub(crate) fn translated(contact: Contact, plan: &DialPlan) -> Contact {
    Contact { numbers: contact.numbers.iter().filter_map(|number| contact_uri(plan, number)).collect(), ..contact }
}

/// The text by which a removal is remembered for a restore.
fn right_of(id: &str) -> String {
    format!("contact {id}")
}

/// The stored contacts on which a change depends.
enum Scope {
    All,
    /// The one with this id.
    One(String),
    /// The one with this id, and those that this new form of it could repeat.
    Edited(String, Contact),
    /// Those that this new one could repeat.
    New(Contact),
    /// Those that these rows of a short file could change.
    Rows(Vec<FileContact>),
}

impl Scope {
    /// Returns at least these contacts. If contacts may be added, it also returns the others.
    fn read(&self, list: &UserList) -> (Vec<ListedContact>, Others) {
        let with_id = |id: &str| {
            let record = list.records().store().read(&bucket_of(MANUAL_CONTACTS, id));
            record.as_ref().map(contacts_in).unwrap_or_default()
        };
        match self {
            Self::One(id) => (with_id(id), Others::default()),
            Self::Edited(id, contact) => {
                ([with_id(id), list.entered_contacts().named(&contact.person.name)].concat(), Others::default())
            }
            Self::New(contact) => {
                let index = list.entered_contacts();
                let namesakes = index.named(&contact.person.name);
                let others = index.without(&namesakes);
                (namesakes, others)
            }
            Self::Rows(rows)
                if let index = list.entered_contacts()
                    && let Some(similar) = index.resembling(rows) =>
            {
                let others = index.without(&similar);
                (similar, others)
            }
            Self::Rows(_) | Self::All => (list.listed_contacts(MANUAL_CONTACTS).collect(), Others::default()),
        }
    }
}

fn id_from(text: &str) -> String {
    format!("{:016x}", stable_hash(text))
}

impl Users {
    /// Lets `decide` change the present contacts on a thread that may block, and stores the result. After a failure, a
    /// part of it may be stored; the same call completes it.
    async fn change_contacts<T: Send + 'static>(
        &self,
        scope: Scope,
        decide: impl FnOnce(&mut ContactChanges) -> Result<T, ContactRefused> + Send + 'static,
    ) -> Result<T, ApiError> {
        self.change_contacts_in(&self.list, scope, decide).await
    }

    /// The same for the records of this list, which may be [a copy](UserList::on_copy).
    async fn change_contacts_in<T: Send + 'static>(
        &self,
        target: &Arc<UserList>,
        scope: Scope,
        decide: impl FnOnce(&mut ContactChanges) -> Result<T, ContactRefused> + Send + 'static,
    ) -> Result<T, ApiError> {
        if self.node.serves_alone {
            return Err(Refusal::ServesAlone.into());
        }
        let records = target.records();
        records.store().catch_up().await.map_err(ApiError::failed)?;

        let (list, is_import) = (target.clone(), matches!(scope, Scope::All | Scope::Rows(_)));
        let plan = self.dial_plan();
        let deciding = run_blocking(move || {
            let mut changes = ContactChanges::new(scope.read(&list), plan);
            decide(&mut changes).map(|result| (result, changes.changed, changes.shown))
        });
        let (result, changed, shown) = deciding.await.map_err(ApiError::refused)?;

        let removed = Vec::from_iter(changed.iter().filter(|(_, next)| next.is_none()).map(|(id, _)| right_of(id)));
        records.note_removed(&removed, self.list.now_ms()).await.map_err(ApiError::failed)?;

        let mut by_key: BTreeMap<Arc<str>, BTreeMap<String, Option<ListedContact>>> = BTreeMap::new();
        for (id, next) in changed {
            by_key.entry(bucket_of(MANUAL_CONTACTS, &id).into()).or_default().insert(id, next);
        }
        if is_import {
            target.progress.begin_storing(by_key.len());
        }
        let is_outdated = AtomicBool::new(false);
        let apply = |key: &str, stored: Option<&ContactBucket>| {
            let mut bucket = stored.cloned().unwrap_or_default();
            for (id, next) in &by_key[key] {
                let present = bucket.contacts.iter().find(|listed| listed.id == *id);
                if shown.is_some() && present != shown.as_ref() && present != next.as_ref() {
                    is_outdated.store(true, Ordering::Relaxed);
                    return Edit::Keep;
                }
                bucket.contacts.retain(|listed| listed.id != *id);
                bucket.contacts.extend(next.clone());
            }
            if bucket.contacts.is_empty() { Edit::Remove } else { Edit::Put(bucket) }
        };
        target.edit_many(&Vec::from_iter(by_key.keys().cloned()), BATCH, apply).await.map_err(ApiError::failed)?;
        if is_outdated.into_inner() { Err(ApiError::refused(ContactRefused::Outdated)) } else { Ok(result) }
    }

    /// Adds the contacts of a backup that are missing, unless they were removed after it.
    pub async fn restore_contacts(
        &self,
        target: &Arc<UserList>,
        saved: Vec<Record>,
        is_removed: impl Fn(&str) -> bool + Send + 'static,
    ) -> Result<Tally, ApiError> {
        self.change_contacts_in(target, Scope::All, move |changes| {
            let mut tally = Tally::default();
            for record in saved {
                let Ok(bucket) = part_of::<ContactBucket, ContactBucket>(&record) else {
                    tally.skip(Skip::Unreadable, &record.key);
                    continue;
                };
                for listed in bucket.contacts {
                    let id = listed.id.clone();
                    let name = listed.contact.person.name.clone();
                    if changes.stored.contains_key(&id) || changes.find(&listed.contact).is_some() {
                        tally.skip(Skip::Present, &name);
                    } else if is_removed(&right_of(&id)) {
                        tally.skip(Skip::Removed, &name);
                    } else if changes.stored.len() + tally.restored >= CONTACTS_MAX {
                        tally.skip(Skip::Limit, &name);
                    } else {
                        changes.changed.insert(id, Some(listed));
                        tally.restored += 1;
                    }
                }
            }
            Ok(tally)
        })
        .await
    }
}

// Changes of the entered contacts. [`Namesakes`] decides whether an entry is one of them.

/// The stored contacts of a [`Scope`], and the changes of one request.
struct ContactChanges {
    pub plan: Arc<DialPlan>,
    /// By id, before any change.
    pub stored: BTreeMap<String, ListedContact>,
    others: Others,
    /// `None`: it is removed.
    pub changed: BTreeMap<String, Option<ListedContact>>,
    /// The contact that a form has shown. It must still be stored when the change is committed.
    pub shown: Option<ListedContact>,
    /// By [`name_key`].
    by_name: HashMap<String, WithName>,
}

/// The stored contacts with one name.
#[derive(Default)]
struct WithName {
    ids: Vec<String>,
    /// Kept only for a name of several contacts. Translating all numbers in advance would delay each single change.
    index: Option<Box<Namesakes>>,
}

/// The numbers of a contact as they are compared.
fn uris(contact: &Contact, plan: &DialPlan) -> Vec<String> {
    contact.numbers.iter().filter_map(|number| uri_of_number(plan, number)).collect()
}

impl ContactChanges {
    pub fn new((stored, others): (Vec<ListedContact>, Others), plan: Arc<DialPlan>) -> Self {
        let stored = BTreeMap::from_iter(stored.into_iter().map(|listed| (listed.id.clone(), listed)));
        let mut by_name: HashMap<String, WithName> = HashMap::new();
        for (id, listed) in &stored {
            by_name.entry(name_key(&listed.contact.person.name)).or_default().ids.push(id.clone());
        }
        Self { plan, stored, others, changed: BTreeMap::new(), shown: None, by_name }
    }

    /// The number of all contacts, before any change.
    pub fn count(&self) -> usize {
        self.stored.len() + self.others.count()
    }

    /// The id under which this contact is stored.
    pub fn find(&mut self, contact: &Contact) -> Option<String> {
        let WithName { ids, index } = self.by_name.get_mut(&name_key(&contact.person.name))?;
        if self.stored[&ids[0]].contact == *contact {
            return Some(ids[0].clone());
        }
        let namesakes = index.take().unwrap_or_else(|| {
            let mut namesakes = Namesakes::default();
            for (at, id) in ids.iter().enumerate() {
                let stored = &self.stored[id].contact;
                namesakes.insert(at, &stored.person, &uris(stored, &self.plan));
            }
            Box::new(namesakes)
        });
        let found = namesakes.find(&contact.person, &uris(contact, &self.plan));
        if ids.len() > 1 {
            *index = Some(namesakes);
        }
        Some(ids[found?].clone())
    }

    /// The id follows from the contact, so two nodes that add it at the same time store it once.
    pub fn insert(&mut self, contact: Contact, uid: String) {
        let mut id = id_from(&format!("{} {:?}", contact.person.name, contact.numbers));
        while self.stored.contains_key(&id) || self.changed.contains_key(&id) || self.others.have_id(&id) {
            id = id_from(&(id + &contact.person.mail));
        }
        self.changed.insert(id.clone(), Some(ListedContact { id, contact, uid }));
    }

    pub fn add(&mut self, contact: Contact) -> Result<(), ContactRefused> {
        if self.find(&contact).is_some() {
            return Err(ContactRefused::Exists);
        }
        if self.count() >= CONTACTS_MAX {
            return Err(ContactRefused::TooMany);
        }
        self.insert(contact, String::new());
        Ok(())
    }

    /// `next`: `None` removes it. `version`: the one from which the change was made; `None` accepts any.
    pub fn replace(
        &mut self,
        id: String,
        version: Option<String>,
        next: Option<Contact>,
    ) -> Result<(), ContactRefused> {
        let stored = self.stored.get(&id).cloned().ok_or(ContactRefused::Unknown)?;
        // A repeated request finds its own result, which is no conflict.
        if next.as_ref() == Some(&stored.contact) {
            return Ok(());
        }
        if let Some(version) = version {
            if version != version_of([&stored.contact]) {
                return Err(ContactRefused::Outdated);
            }
            self.shown = Some(stored.clone());
        }
        // Two contacts that were one before the change can still be edited.
        if let Some(other) = next.as_ref().and_then(|next| self.find(next)).filter(|other| *other != id)
            && self.find(&stored.contact) != Some(other)
        {
            return Err(ContactRefused::Exists);
        }
        let next = next.map(|contact| ListedContact { contact, ..stored });
        self.changed.insert(id, next);
        Ok(())
    }
}
