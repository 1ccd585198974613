//! An index of the person registry by the provider's accounts, so that a sign-in reads only its own records.
//!
//! The store sends a notice before a change can be read. Each search first takes those notices, so it is never behind.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_config::sign_on::SignOn;
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::Records;
use lyncpin_node::store::changes::{Changed, Changes};
use lyncpin_protocol::sip::transaction::fingerprint;
use tokio::sync::Mutex;

use super::error::SignOnError;
use crate::accounts::phone_problem::PageRefusal;
use crate::active_directory::{DomainAccountStatus, DomainAccounts, NameKind, Person};
use crate::registry::machine::AddressRecord;
use crate::registry::records::{PREFIX, PersonRegistry};

pub struct Subjects(Arc<Mutex<Index>>);

struct Index {
    records: Records,
    changes: Changes,
    has_read: bool,
    /// By the hash of a subject: the records that name it, or once did.
    keys: BTreeMap<u64, Vec<Arc<str>>>,
    /// The keys of the records that could not be read.
    unreadable: BTreeSet<Arc<str>>,
}

impl Subjects {
    pub fn new(records: Records) -> Self {
        let (keys, unreadable) = Default::default();
        let index = Index { changes: records.follow(PREFIX), records, has_read: false, keys, unreadable };
        Self(Arc::new(Mutex::new(index)))
    }

    /// The records that bind or bar this account.
    pub async fn records(&self, subject: &str) -> Vec<AddressRecord> {
        let mut index = self.0.clone().lock_owned().await;
        let subject = subject.to_owned();
        run_blocking(move || {
            index.update();
            let keys = index.keys.get(&fingerprint(subject.as_bytes())).into_iter().flatten();
            keys.filter_map(|key| index.load(key))
                .filter(|one| one.is_bound_to(&subject) || one.bars(&subject))
                .collect()
        })
        .await
    }

    /// Whether an unreadable record may bind or bar this account. Call it after [`Self::records`].
    pub async fn may_be_hidden(&self, subject: &str) -> bool {
        let index = self.0.lock().await;
        let registry = PersonRegistry(index.records.clone());
        index.unreadable.iter().any(|key| registry.may_hide(key, subject))
    }
}

impl Index {
    fn update(&mut self) {
        let mut unread = self.has_read.then(BTreeSet::new);
        while let Some(changed) = self.changes.try_next() {
            match (changed, &mut unread) {
                (Changed::Put(key), Some(unread)) => _ = unread.insert(key),
                (Changed::All, unread) => *unread = None,
                _ => {}
            }
        }
        self.has_read = true;

        let all = || self.records.store().scan(PREFIX).into_iter().map(|record| record.key).collect();
        for key in unread.unwrap_or_else(all) {
            let Some(record) = self.load(&key) else {
                self.unreadable.insert(key);
                continue;
            };
            for subject in record.person.subject.iter().chain(&record.barred_subjects) {
                let keys = self.keys.entry(fingerprint(subject.as_bytes())).or_default();
                if !keys.contains(&key) {
                    keys.push(key.clone());
                }
            }
        }
    }

    fn load(&self, key: &str) -> Option<AddressRecord> {
        Some(self.records.load::<AddressRecord>(key).ok()??.value)
    }
}

/// Its names are in lower case.
pub struct ProviderAccount {
    /// The hash of its stable id.
    pub subject: String,
    /// The subject that it has with the preset for Entra ID if another one is chosen, and the other way round.
    pub other_subject: String,
    /// For logs and lists.
    pub shown: String,
    /// The value of the address claim.
    pub name: Result<String, SignOnError>,
    /// The SID of the same account in Active Directory.
    pub sid: Option<String>,
    /// It may be unverified, so it only serves to refuse a person with another one.
    pub mail: Option<String>,
}

pub fn name_kind(settings: &SignOn) -> NameKind {
    match settings.address_claim() {
        "upn" | "preferred_username" | "unique_name" => NameKind::LogOn,
        "email" | "mail" => NameKind::Mail,
        _ => NameKind::Unknown,
    }
}

/// The only one of these accounts. Err: there are several, or it may not be used.
pub fn usable(mut people: Vec<Person>) -> Result<Option<Person>, PageRefusal> {
    match people.as_slice() {
        [_, _, ..] => Err(PageRefusal::NotCertain),
        [Person { status: DomainAccountStatus::Hidden(_), .. }] => Err(PageRefusal::DomainRefuses),
        [person] if !person.status.is_usable() => Err(PageRefusal::AccountDisabled),
        _ => Ok(people.pop()),
    }
}

impl ProviderAccount {
    /// The same account in Active Directory. `bound`: its objectGUID at the last sign-in, which outranks a name.
    pub async fn in_domain(
        &self,
        domain: &DomainAccounts,
        settings: &SignOn,
        bound: Option<&String>,
    ) -> Result<Option<Person>, PageRefusal> {
        let found = match (&self.sid, bound, &self.name) {
            (Some(sid), ..) => domain.find_provided(NameKind::Sid, sid).await,
            (_, Some(id), _) => domain.look_up(std::slice::from_ref(id), &[]).await.map(|answer| answer.people),
            (.., Ok(name)) => domain.find_provided(name_kind(settings), name).await,
            (.., Err(_)) => Ok(Vec::new()),
        };
        match usable(found.map_err(|_| PageRefusal::DomainDown)?)? {
            None if bound.is_some() => Err(PageRefusal::AccountDisabled),
            person => Ok(person),
        }
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_core::people::person_id::Address;
    use lyncpin_node::store::{MemoryStore, Watch};

    use super::*;

    #[tokio::test]
    async fn a_search_has_every_change_of_the_other_node_even_after_lost_notices() {
        let store = Arc::new(MemoryStore::new());
        let registry = PersonRegistry(Records::join(store.clone(), "node1").await.unwrap());
        let bind = async |numbers: std::ops::Range<usize>, subject: &str| {
            let change = |record: &mut AddressRecord| {
                record.person.subject = Some(subject.to_owned());
                Ok::<_, !>(())
            };
            for some in Vec::from_iter(numbers.map(|n| Address::of(&format!("{n}@x")))).chunks(64) {
                registry.edit(some, change).await.unwrap();
            }
        };
        bind(0..1, "anna").await;
        let subjects = Subjects::new(Records::join(store, "node2").await.unwrap());
        let counts = async || (subjects.records("anna").await.len(), subjects.records("bert").await.len());
        assert_eq!(counts().await, (1, 0));
        bind(0..200, "bert").await;
        assert_eq!(counts().await, (0, 200));
        bind(1..2, "anna").await;
        bind(2..Watch::NOTICES_MAX + 3, "carl").await;
        assert_eq!(counts().await, (1, 1));
    }
}
