//! The accounts of the admin API in the record store.

use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_http::{ApiError, Backend, Refusal};
use lyncpin_node::clock::now_ms;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::{Edit, EditError};
use lyncpin_node::store::{Body, Record, Records, Unreadable, part_of};
use lyncpin_protocol::sip::transaction::fingerprint;
use parking_lot::Mutex;

use super::Accounts;
use super::account_book::{Account, AccountBook, AccountRefusal};

/// The key of the first record, and the prefix of the further ones.
pub const KEY: &str = RecordType::Accounts.prefix();
/// With 200,000 accounts, each has about 120 kB.
const FURTHER_RECORDS: u64 = 512;

/// The accounts, the same on every node of the site. A node that changes them owns the record from then on.
pub struct SiteAccounts {
    records: Records,
    /// Every request to the admin API needs the accounts.
    decoded: Mutex<Decoded>,
    is_sign_ins_only: bool,
    /// See [`super::provider::terms`].
    terms: Option<String>,
    /// The changes of one node wait for each other instead of conflicting.
    changing: tokio::sync::Mutex<()>,
}

#[derive(Default)]
struct Decoded {
    book: Arc<AccountBook>,
    parts: Parts,
    /// The version of the first record. Every change writes that record.
    version: u64,
}

impl SiteAccounts {
    pub fn new(records: Records) -> Self {
        Self {
            records,
            decoded: Mutex::default(),
            is_sign_ins_only: false,
            terms: None,
            changing: tokio::sync::Mutex::default(),
        }
    }

    /// For a node that serves alone: people can sign in and out. A changed account could be lost when it rejoins.
    pub(super) fn sign_ins_only(self, is_sign_ins_only: bool) -> Self {
        Self { is_sign_ins_only, ..self }
    }

    /// The loaded book has no sign-in through the provider that other settings have given.
    pub(super) fn with_terms(self, terms: Option<String>) -> Self {
        Self { terms, ..self }
    }

    /// Removes those sign-ins from the store, so that they do not return with the former settings.
    pub(super) async fn store_terms(&self) -> Result<(), ApiError> {
        self.records.store().catch_up().await.map_err(ApiError::failed)?;
        let first = self.records.load::<AccountBook>(KEY).map_err(ApiError::failed)?;
        if !first.is_some_and(|mut first| first.value.follow_terms(self.terms.as_deref())) {
            return Ok(());
        }
        let terms = self.terms.clone();
        let follow = move |book: &mut AccountBook| {
            book.follow_terms(terms.as_deref());
            Ok(())
        };
        self.change(follow).await
    }
}

/// The key of the further record for an account that does not fit into the first one.
pub fn further_key(name: &str) -> Arc<str> {
    format!("{KEY}/{:03x}", fingerprint(name.as_bytes()) % FURTHER_RECORDS).into()
}

/// The records of the accounts, by key.
#[derive(Clone, Default, PartialEq)]
pub struct Parts(BTreeMap<Arc<str>, (Body, Arc<AccountBook>)>);

impl Parts {
    pub fn read(records: &[Record]) -> Result<Self, Unreadable> {
        Self::default().after(records)
    }

    /// Decodes only the records that differ from these parts.
    fn after(&self, records: &[Record]) -> Result<Self, Unreadable> {
        let decode = |record: &Record| {
            let book = match self.0.get(&record.key) {
                Some((body, book)) if *body == record.body => book.clone(),
                _ => Arc::new(part_of::<AccountBook, AccountBook>(record)?),
            };
            Ok((record.key.clone(), (record.body.clone(), book)))
        };
        records.iter().map(decode).collect::<Result<_, _>>().map(Self)
    }

    fn get(&self, key: &str) -> Option<&Arc<AccountBook>> {
        self.0.get(key).map(|(_, book)| book)
    }

    pub fn joined(&self) -> AccountBook {
        let mut further = BTreeMap::from_iter(self.0.iter().map(|(key, (_, book))| (key.clone(), book.clone())));
        Arc::unwrap_or_clone(further.remove(KEY).unwrap_or_default()).join(further)
    }

    /// The records that must change to store this book. An empty one is removed.
    pub fn changes(&self, mut book: AccountBook) -> BTreeMap<Arc<str>, Arc<AccountBook>> {
        let mut next = book.split();
        for key in self.0.keys().filter(|key| ***key != *KEY) {
            next.entry(key.clone()).or_default();
        }
        next.retain(|key, book| self.get(key) != Some(book));
        book.revision += u64::from(!next.is_empty());
        next.insert(KEY.into(), book.into());
        next
    }
}

#[derive(Debug, thiserror::Error)]
#[error("another node has changed them meanwhile")]
struct Outdated;

impl SiteAccounts {
    fn parts(&self) -> Result<Parts, ApiError> {
        self.load()?;
        Ok(self.decoded.lock().parts.clone())
    }

    /// Err: this machine has no accounts, or cannot read them yet.
    pub fn of(backend: &dyn Backend) -> Result<Arc<Self>, ApiError> {
        Ok(backend.feature_or::<Accounts>(Refusal::NoAccounts)?.local.clone())
    }

    /// The accounts as stored on this node. It needs no quorum.
    pub fn load(&self) -> Result<Arc<AccountBook>, ApiError> {
        let version = self.records.store().read(KEY).map_or(0, |record| record.version);
        let mut decoded = self.decoded.lock();
        if decoded.version != version {
            let parts = decoded.parts.after(&self.records.store().scan(KEY)).map_err(ApiError::failed)?;
            // A takeover changes the version too.
            if parts != decoded.parts {
                let mut book = parts.joined();
                book.follow_terms(self.terms.as_deref());
                decoded.book = Arc::new(book);
            }
            decoded.parts = parts;
            decoded.version = version;
        }
        Ok(decoded.book.clone())
    }

    /// Calls `change` again if another node has changed the accounts meanwhile. Err: nothing has changed, unless the
    /// reason calls the outcome uncertain.
    pub async fn change(&self, change: impl Fn(&mut AccountBook) -> Result<(), ApiError>) -> Result<(), ApiError> {
        let failed = |error| ApiError::failed(AccountRefusal::NotStored(error));
        let _one = self.changing.lock().await;
        loop {
            self.records.store().catch_up().await.map_err(|error| failed(error.into()))?;
            let parts = self.parts()?;
            let before = parts.joined();
            let mut book = before.clone();
            change(&mut book)?;
            let changed = book.changes_since(&before);
            if self.is_sign_ins_only && changed.iter().any(|one| book.account(&one.name) != before.account(&one.name)) {
                return Err(ApiError::failed(AccountRefusal::ServesAlone));
            }
            // A removal is noted before it is made, so that no restore undoes it.
            let gone = changed.into_iter().filter(|account| book.account(&account.name).is_none());
            let removed: Vec<String> = gone.map(right_of).collect();
            self.records.note_removed(&removed, now_ms()).await.map_err(|error| failed(error.into()))?;
            let next = parts.changes(book);
            let decide = |key: &str, stored: Option<&AccountBook>| match &next[key] {
                _ if stored != parts.get(key).map(Arc::as_ref) => Err(Outdated),
                book if key != KEY && book.accounts().next().is_none() => Ok(Edit::Remove),
                book => Ok(Edit::Put(AccountBook::clone(book))),
            };
            match self.records.edit_all(&Vec::from_iter(next.keys().cloned()), decide).await {
                Err(EditError::Rejected(Outdated)) => {}
                stored => return stored.map_err(|error| failed(error.into())),
            }
        }
    }
}

/// The right that an account gives, for [`lyncpin_node::store::removals`].
pub fn right_of(account: &Account) -> String {
    format!("account\n{}", account.name)
}

#[cfg(test)]
mod tests {
    use lyncpin_http::Role;
    use lyncpin_node::store::MemoryStore;

    use super::*;
    use crate::accounts::account_book::{Account, SignIn};

    fn account(name: String) -> Account {
        Account { name, role: Role::Administrator, password: "x".repeat(97), user: None }
    }

    #[tokio::test]
    async fn both_nodes_change_the_accounts_and_no_change_is_lost() {
        let store = Arc::new(MemoryStore::new());
        let one = SiteAccounts::new(Records::join(store.clone(), "node1").await.unwrap());
        let other = SiteAccounts::new(Records::join(store, "node2").await.unwrap());
        for n in 0..4 {
            let site = if n % 2 == 0 { &one } else { &other };
            site.change(move |book| book.add(account(format!("user{n}")))).await.unwrap();
        }
        assert_eq!(one.load().unwrap(), other.load().unwrap());
        assert_eq!(one.load().unwrap().accounts().count(), 4);
        let refused = one.change(|book| book.remove("nobody")).await;
        assert!(matches!(refused, Err(ApiError::Refused(_))), "{refused:?}");
    }

    #[tokio::test]
    async fn a_takeover_keeps_the_decoded_accounts() {
        let store = Arc::new(MemoryStore::new());
        let one = SiteAccounts::new(Records::join(store.clone(), "node1").await.unwrap());
        let other = SiteAccounts::new(Records::join(store, "node2").await.unwrap());
        one.change(|book| book.add(account("alice".to_owned()))).await.unwrap();
        let before = other.load().unwrap();
        other.records.fence(one.records.incarnation()).await.unwrap();
        assert!(Arc::ptr_eq(&before, &other.load().unwrap()));
    }

    #[tokio::test]
    async fn accounts_of_the_phone_page_continue_in_further_records() {
        let store = Arc::new(MemoryStore::new());
        let one = SiteAccounts::new(Records::join(store.clone(), "node1").await.unwrap());
        let other = SiteAccounts::new(Records::join(store, "node2").await.unwrap());
        let user = |n| Account { role: Role::User, ..account(format!("user{n:04}")) };
        one.change(move |book| (0..5_000).try_for_each(|n| book.add(user(n)))).await.unwrap();
        assert_eq!(other.load().unwrap().accounts().count(), 5_000);
        other.change(|book| book.remove("user4998")).await.unwrap();
        other.change(|book| book.change("user4999", Some(Role::Viewer), None)).await.unwrap();
        let all = one.load().unwrap();
        assert_eq!((all.accounts().count(), all.account("user4998")), (4_999, None));
        // The accounts of the admin page are all in this record.
        let first = one.records.load::<AccountBook>(KEY).unwrap().unwrap().value;
        assert_eq!((first.accounts().count(), first.account("user4999")), (201, all.account("user4999")));
    }

    #[test]
    fn a_change_of_one_account_concerns_only_its_record() {
        let user = |n| Account { role: Role::User, user: Some(format!("sip:u{n}@x.test")), ..account(format!("u{n}")) };
        let mut before = AccountBook::default();
        (0..1_000).try_for_each(|n| before.add(user(n))).unwrap();
        assert_eq!(before.accounts_of("U999@x.test"), [&user(999)]);

        let mut book = before.clone();
        book.change_user("u999", user(7).user).unwrap();
        let moved = Account { user: user(7).user, ..user(999) };
        assert_eq!(book.changes_since(&before), [&user(999), &moved]);
        assert_eq!((book.accounts_of("u7@x.test"), book.accounts_of("u999@x.test")), (vec![&user(7), &moved], vec![]));
        let (former, present) = (before.split(), book.split());
        assert_eq!(present.iter().filter(|(key, part)| !Arc::ptr_eq(part, &former[*key])).count(), 1);
    }

    #[tokio::test]
    async fn as_many_accounts_and_sign_ins_as_are_allowed_fit_into_the_record() {
        let site = SiteAccounts::new(Records::join(Arc::new(MemoryStore::new()), "node1").await.unwrap());
        let mut book = AccountBook::default();
        let name = |n: usize| format!("{n:x>64}");
        for n in 0.. {
            if book.add(account(name(n))).is_err() {
                break;
            }
        }
        for n in 0..10_000 {
            let account = book.accounts().nth(n % 200).unwrap().clone();
            let sign_in = SignIn::new(format!("{n:x>43}"), account.name.clone(), 1_700_000_000_000);
            book.begin_sign_in(sign_in, &account).unwrap();
        }
        let full = book.clone();
        site.change(move |book| {
            *book = full.clone();
            Ok(())
        })
        .await
        .unwrap();
        assert_eq!(*site.load().unwrap(), book);
    }
}
