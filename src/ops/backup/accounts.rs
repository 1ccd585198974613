//! Adds the accounts of a backup to those that are here, by name and without their sign-ins.
//!
//! A present account is never overwritten, and a removed one stays removed. If an account's person does not return, an
//! account of the phone page is skipped, and an account of the admin page is restored without its phone.

use std::sync::Arc;

use lyncpin_core::people::person_id::{Address, PersonId};
use lyncpin_core::restore::{Skip, Tally};
use lyncpin_http::{ApiError, Role};
use lyncpin_people::accounts::account_book::{Account, AccountBook, AdminBinding};
use lyncpin_people::accounts::records::{SiteAccounts, further_key, right_of};
use lyncpin_people::registry::binding;
use parking_lot::Mutex;

use super::interrupted;
use super::people::SavedPeople;

/// Accounts in one change. They are sorted by their record, so a change has few records.
const BATCH: usize = 2_048;

/// An account of the backup, as far as it can be judged without the present ones.
struct Saved {
    account: Account,
    person: Option<PersonId>,
    objection: Option<Skip>,
}

/// Applies the module's rule to one account of the backup's `book`.
fn judge(account: &Account, book: &AccountBook, people: &SavedPeople, is_removed: bool) -> Saved {
    let named = book.person_of(&account.name).cloned();
    let mut saved = Saved { account: account.clone(), person: None, objection: is_removed.then_some(Skip::Removed) };
    let Some(user) = &account.user else { return Saved { person: named, ..saved } };
    let address = Address::of(user);
    let person = named.unwrap_or_else(|| people.person_at(&address));

    let is_left_out = people.is_left_out(&address);
    let reason = match people.address_of(&person) {
        Some(present) if present != address || !is_left_out => return Saved { person: Some(person), ..saved },
        None if !is_left_out => match people.returned_person(&address) {
            // The next review gives the account the person's new id.
            Ok(_) => return saved,
            Err(reason) => reason,
        },
        _ => Skip::NoPerson,
    };

    if account.role == Role::User {
        saved.objection.get_or_insert(reason);
    } else {
        // An account of the admin page returns without its phone.
        saved.account.user = None;
    }
    saved
}

/// The account of a removed person comes back only with that person.
pub(super) async fn restore(
    accounts: &SiteAccounts,
    book: &AccountBook,
    people: &SavedPeople,
    is_removed: impl Fn(&str) -> bool,
) -> Result<Tally, ApiError> {
    let mut saved = Vec::new();
    for account in book.sorted_accounts() {
        saved.push(judge(account, book, people, is_removed(&right_of(account))));
    }
    if saved.len() > BATCH {
        saved.sort_by_cached_key(|saved| further_key(&saved.account.name));
    }
    let bindings = book.bindings.iter().filter(|one| !is_removed(&binding::right_of(&one.subject)));
    restore_bindings(accounts, bindings.cloned().collect()).await.map_err(interrupted)?;

    let mut tally = Tally::default();
    while !saved.is_empty() {
        let some: Vec<Saved> = saved.drain(..saved.len().min(BATCH)).collect();
        // The change may be repeated. Its last outcome counts.
        let outcome = Arc::new(Mutex::new(Tally::default()));
        let latest = outcome.clone();
        let change = move |book: &mut AccountBook| {
            *latest.lock() = merge(book, &some, tally.clone());
            Ok(())
        };
        accounts.change(change).await.map_err(interrupted)?;
        tally = outcome.lock().clone();
    }
    Ok(tally)
}

/// The present bindings are newer, so they replace saved ones.
async fn restore_bindings(accounts: &SiteAccounts, saved: Vec<AdminBinding>) -> Result<(), ApiError> {
    if saved.is_empty() {
        return Ok(());
    }
    let change = move |book: &mut AccountBook| {
        for present in std::mem::replace(&mut book.bindings, saved.clone()) {
            book.bind(present);
        }
        Ok(())
    };
    accounts.change(change).await
}

fn merge(book: &mut AccountBook, saved: &[Saved], mut tally: Tally) -> Tally {
    for Saved { account, person, objection } in saved {
        let added = match book.account(&account.name) {
            Some(present) if present == account => Err(Skip::Present),
            Some(_) => Err(Skip::Changed),
            None => match objection {
                Some(reason) => Err(*reason),
                None => book.add(account.clone()).map_err(|_| Skip::Limit),
            },
        };
        match added {
            Ok(()) => {
                if let Some(person) = person {
                    book.name_person(&account.name, person.clone());
                }
                tally.restored += 1;
            }
            Err(reason) => tally.skip(reason, &account.name),
        }
    }
    tally
}
