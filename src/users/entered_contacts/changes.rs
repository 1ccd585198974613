//! Changes of the entered contacts. [`Namesakes`] decides whether an entry is one of them.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use lyncpin_proto::machine::dial_plan::DialPlan;
use lyncpin_proto::machine::phone_book::{Contact, Namesakes, name_key, uri_of_number};

use super::{CONTACTS_MAX, ContactRefused};
use crate::contacts::ListedContact;
use crate::records::stable_hash;
use crate::view::version_of;

/// The stored contacts, and the changes of one request.
pub(super) struct ContactChanges {
    pub plan: Arc<DialPlan>,
    /// By id, before any change.
    pub stored: BTreeMap<String, ListedContact>,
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
pub(super) fn uris(contact: &Contact, plan: &DialPlan) -> Vec<String> {
    contact.numbers.iter().filter_map(|number| uri_of_number(plan, number)).collect()
}

impl ContactChanges {
    pub fn new(stored: impl Iterator<Item = ListedContact>, plan: Arc<DialPlan>) -> Self {
        let stored = BTreeMap::from_iter(stored.map(|listed| (listed.id.clone(), listed)));
        let mut by_name: HashMap<String, WithName> = HashMap::new();
        for (id, listed) in &stored {
            by_name.entry(name_key(&listed.contact.person.name)).or_default().ids.push(id.clone());
        }
        Self { plan, stored, changed: BTreeMap::new(), shown: None, by_name }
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
        let mut id = format!("{} {:?}", contact.person.name, contact.numbers);
        loop {
            id = format!("{:016x}", stable_hash(&id));
            if !self.stored.contains_key(&id) && !self.changed.contains_key(&id) {
                self.changed.insert(id.clone(), Some(ListedContact { id, contact, uid }));
                return;
            }
            id += &contact.person.mail;
        }
    }

    pub fn add(&mut self, contact: Contact) -> Result<(), ContactRefused> {
        if self.find(&contact).is_some() {
            return Err(ContactRefused::Exists);
        }
        if self.stored.len() >= CONTACTS_MAX {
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
        let stored = self.stored.get(&id).ok_or(ContactRefused::Unknown)?;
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
        let next = next.map(|contact| ListedContact { contact, ..stored.clone() });
        self.changed.insert(id, next);
        Ok(())
    }
}
