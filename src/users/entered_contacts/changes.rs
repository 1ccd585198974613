//! Changes of the entered contacts. Two entries are one contact if they have the same name and share a number.

use std::cell::OnceCell;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use lyncpin_proto::machine::dial_plan::DialPlan;
use lyncpin_proto::machine::phone_book::{Contact, uri_of_number};

use super::{CONTACTS_MAX, ContactRefused};
use crate::contacts::ListedContact;
use crate::records::stable_hash;

pub(super) struct ContactChanges {
    pub plan: Arc<DialPlan>,
    /// By id, before any change.
    pub stored: BTreeMap<String, Contact>,
    /// `None`: it is removed.
    pub changed: BTreeMap<String, Option<Contact>>,
    /// By the name in lower case.
    namesakes: HashMap<String, Namesakes>,
}

#[derive(Default)]
struct Namesakes {
    ids: Vec<String>,
    /// The ids by `tel:` URI. Translating all contacts would delay each single change.
    by_number: OnceCell<HashMap<String, String>>,
}

impl ContactChanges {
    pub fn new(stored: impl Iterator<Item = ListedContact>, plan: Arc<DialPlan>) -> Self {
        let stored: BTreeMap<String, Contact> = stored.map(|listed| (listed.id, listed.contact)).collect();
        let mut namesakes: HashMap<String, Namesakes> = HashMap::new();
        for (id, contact) in &stored {
            namesakes.entry(contact.person.name.to_lowercase()).or_default().ids.push(id.clone());
        }
        Self { plan, stored, changed: BTreeMap::new(), namesakes }
    }

    pub fn uris(&self, contact: &Contact) -> impl Iterator<Item = String> {
        contact.numbers.iter().filter_map(|number| uri_of_number(&self.plan, number))
    }

    /// The id under which this contact is stored.
    pub fn find(&self, contact: &Contact) -> Option<&String> {
        let Namesakes { ids, by_number } = self.namesakes.get(&contact.person.name.to_lowercase())?;
        if let [only] = ids.as_slice()
            && self.stored[only].numbers == contact.numbers
        {
            return Some(only);
        }
        let by_number = by_number.get_or_init(|| {
            let numbered = ids.iter().flat_map(|id| self.uris(&self.stored[id]).enumerate().map(move |one| (one, id)));
            let mut all = Vec::from_iter(numbered);
            // Of two namesakes with a number, the one whose first number it is comes last, and so stays.
            all.sort();
            all.into_iter().rev().map(|((_, uri), id)| (uri, id.clone())).collect()
        });
        self.uris(contact).find_map(|uri| by_number.get(&uri))
    }

    /// The id follows from the contact, so two nodes that add it at the same time store it once.
    pub fn insert(&mut self, contact: Contact) {
        let mut id = format!("{} {:?}", contact.person.name, contact.numbers);
        loop {
            id = format!("{:016x}", stable_hash(&id));
            if !self.stored.contains_key(&id) && !self.changed.contains_key(&id) {
                self.changed.insert(id, Some(contact));
                return;
            }
        }
    }

    pub fn add(&mut self, contact: Contact) -> Result<(), ContactRefused> {
        if self.find(&contact).is_some() {
            return Err(ContactRefused::Exists);
        }
        if self.stored.len() >= CONTACTS_MAX {
            return Err(ContactRefused::TooMany);
        }
        self.insert(contact);
        Ok(())
    }

    /// `None` removes it.
    pub fn replace(&mut self, id: String, next: Option<Contact>) -> Result<(), ContactRefused> {
        self.stored.get(&id).ok_or(ContactRefused::Unknown)?;
        self.changed.insert(id, next);
        Ok(())
    }
}
