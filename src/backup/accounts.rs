//! Adds the accounts of a backup to those that are here, by name and without their sign-ins.

use std::sync::Arc;

use parking_lot::Mutex;

use super::interrupted;
use crate::accounts::records::{SiteAccounts, right_of};
use crate::admin::{AccountBook, AccountStore, NotDone};
use crate::machine::restore::{Skip, Tally};
use crate::store::{Record, part_of};

pub(super) async fn restore(
    accounts: &SiteAccounts,
    saved: Option<Record>,
    is_removed: impl Fn(&str) -> bool + Send + Sync + 'static,
) -> Result<Tally, NotDone> {
    let mut tally = Tally::default();
    let Some(record) = saved else { return Ok(tally) };
    let Ok(saved) = part_of::<AccountBook, AccountBook>(&record) else {
        tally.skip(Skip::Unreadable, &record.key);
        return Ok(tally);
    };
    // The change may be repeated. Its last outcome counts.
    let outcome = Arc::new(Mutex::new(tally));
    let latest = outcome.clone();
    let change = move |book: &mut AccountBook| {
        *latest.lock() = merge(book, &saved, &is_removed);
        Ok(())
    };
    accounts.change(Box::new(change)).await.map_err(interrupted)?;
    Ok(outcome.lock().clone())
}

fn merge(book: &mut AccountBook, saved: &AccountBook, is_removed: impl Fn(&str) -> bool) -> Tally {
    let mut tally = Tally::default();
    for account in saved.accounts() {
        let added = match book.account(&account.name) {
            Some(present) if present == account => Err(Skip::Present),
            Some(_) => Err(Skip::Changed),
            None if is_removed(&right_of(account)) => Err(Skip::Removed),
            None => book.add(account.clone()).map_err(|_| Skip::Limit),
        };
        match added {
            Ok(()) => tally.restored += 1,
            Err(reason) => tally.skip(reason, &account.name),
        }
    }
    tally
}
