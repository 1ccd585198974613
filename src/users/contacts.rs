//! People without remote call control, for the phone book. They are read as a whole, like the other sources.

use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_node::store::RecordBody;
use lyncpin_node::store::contents::Contents;
use lyncpin_node::store::kinds::{MANUAL_CONTACTS, RecordType};
use lyncpin_proto::machine::directory::USERS_MAX;
use lyncpin_proto::machine::phone_book::Contact;
use serde::{Deserialize, Serialize};

use super::records::{CONTACTS, CONTACTS_FILE, bucket_of};
use super::{UserList, UserRefused};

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

    /// The records of the contacts from all sources.
    pub(super) fn stored_contacts(&self) -> Contents {
        let records =
            [CONTACTS, CONTACTS_FILE, MANUAL_CONTACTS].map(|prefix| self.records().store().scan(prefix)).concat();
        Contents::of(&records)
    }

    /// Whether there are contacts of Active Directory.
    pub(crate) fn has_contacts(&self) -> bool {
        !self.records().store().scan(CONTACTS).is_empty()
    }

    pub(super) fn contacts(&self, prefix: &'static str) -> impl Iterator<Item = Contact> {
        self.listed_contacts(prefix).map(|listed| listed.contact)
    }

    pub(super) fn listed_contacts(&self, prefix: &'static str) -> impl Iterator<Item = ListedContact> {
        let buckets = self.records().load_all::<ContactBucket>(prefix);
        let buckets = buckets.filter_map(|bucket| bucket.inspect_err(super::builder::log_unreadable).ok());
        buckets.flat_map(|bucket| bucket.value.contacts)
    }
}
