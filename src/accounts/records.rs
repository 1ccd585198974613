//! The accounts of the admin API in the record store.

use std::sync::Arc;

use futures_util::future::BoxFuture;
use parking_lot::Mutex;

use crate::admin::backend::account_book::AccountRefusal;
use crate::admin::{Account, AccountBook, AccountStore, AccountsChange, NotDone};
use crate::clock::now_ms;
use crate::store::kinds::RecordType;
use crate::store::site::{Edit, EditError};
use crate::store::{RecordBody, Records};

pub(crate) const KEY: &str = RecordType::Accounts.prefix();

impl RecordBody for AccountBook {
    const KIND: u8 = RecordType::Accounts as u8;
    const KEYS: &'static [&'static str] = &["/id", "/name"];
}

/// The accounts, the same on every node of the site. A node that changes them owns the record from then on.
pub struct SiteAccounts {
    records: Records,
    /// The accounts as last decoded, and their version: every request to the admin API needs them.
    decoded: Mutex<(Arc<AccountBook>, u64)>,
    is_sign_ins_only: bool,
}

impl SiteAccounts {
    pub fn new(records: Records) -> Self {
        Self { records, decoded: Mutex::default(), is_sign_ins_only: false }
    }

    /// For a node that serves alone: people can sign in and out. A changed account could be lost when it rejoins.
    pub(super) fn sign_ins_only(self, is_sign_ins_only: bool) -> Self {
        Self { is_sign_ins_only, ..self }
    }
}

impl AccountStore for SiteAccounts {
    fn load(&self) -> Result<Arc<AccountBook>, NotDone> {
        let version = self.records.store().read(KEY).map_or(0, |record| record.version);
        let mut decoded = self.decoded.lock();
        if decoded.1 != version {
            let loaded = self.records.load::<AccountBook>(KEY).map_err(NotDone::failed)?;
            *decoded = loaded.map_or_else(Default::default, |loaded| (Arc::new(loaded.value), loaded.version));
        }
        Ok(decoded.0.clone())
    }

    fn change(&self, change: AccountsChange) -> BoxFuture<'_, Result<(), NotDone>> {
        Box::pin(async move {
            let failed = |error| NotDone::failed(AccountRefusal::NotStored(error));
            // A removal is noted before it is made, so that no restore undoes it.
            let mut noted: Vec<String> = Vec::new();
            loop {
                let mut removed: Vec<String> = Vec::new();
                let edit = |book: Option<&AccountBook>| {
                    let before = book.cloned().unwrap_or_default();
                    let mut book = before.clone();
                    change(&mut book)?;
                    if self.is_sign_ins_only && book.accounts() != before.accounts() {
                        return Err(NotDone::failed(AccountRefusal::ServesAlone));
                    }
                    let gone = before.accounts().iter().filter(|account| book.account(&account.name).is_none());
                    removed = gone.map(right_of).filter(|right| !noted.contains(right)).collect();
                    Ok(if removed.is_empty() { Edit::Put(book) } else { Edit::Keep })
                };
                self.records.edit(KEY, edit).await.map_err(|error| match error {
                    EditError::Rejected(error) => error,
                    error => failed(error.into()),
                })?;
                if removed.is_empty() {
                    return Ok(());
                }
                self.records.note_removed(&removed, now_ms()).await.map_err(|error| failed(error.into()))?;
                noted.extend(removed);
            }
        })
    }
}

/// The right that an account gives, for [`crate::store::removals`].
pub(crate) fn right_of(account: &Account) -> String {
    format!("account\n{}", account.name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::admin::{Account, Role, SignIn};
    use crate::store::MemoryStore;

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
            site.change(Box::new(move |book| book.add(account(format!("user{n}"))))).await.unwrap();
        }
        assert_eq!(one.load().unwrap(), other.load().unwrap());
        assert_eq!(one.load().unwrap().accounts().len(), 4);
        let refused = one.change(Box::new(|book| book.remove("nobody", true))).await;
        assert!(matches!(refused, Err(NotDone::Refused(_))), "{refused:?}");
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
            let account = book.accounts()[n % book.accounts().len()].clone();
            let sign_in = SignIn::new(format!("{n:x>43}"), account.name.clone(), 1_700_000_000_000);
            book.begin_sign_in(sign_in, &account).unwrap();
        }
        let full = book.clone();
        site.change(Box::new(move |book| {
            *book = full.clone();
            Ok(())
        }))
        .await
        .unwrap();
        assert_eq!(*site.load().unwrap(), book);
    }
}
