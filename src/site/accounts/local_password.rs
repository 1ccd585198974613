//! Checks a typed name and its password against the accounts of the gateway, for both pages.

use lyncpin_admin::ApiError;
use lyncpin_admin::auth::guesses::{Guesser, Page};
use lyncpin_admin::auth::password::PasswordCheck;
use lyncpin_admin::backend_slot::BackendSlot;

use super::Accounts;
use super::account_book::{Account, account_name};
use super::records::SiteAccounts;

/// Returns the verdict, with the account that has this name or whose person has this mail address. `None`: Active
/// Directory decides.
///
/// An account of the gateway comes first, so it also signs in while the domain is down, and its password never counts
/// towards a lock-out there. A mail address may mean a domain account as well.
pub(crate) async fn check_local(
    slot: &BackendSlot,
    by: Guesser,
    (typed, password): (&str, &str),
    has_domain: bool,
) -> Result<Option<(PasswordCheck, Option<Account>)>, ApiError> {
    let node = slot.backend();
    let book = SiteAccounts::of(&*node)?.load()?;
    // A name that no account can have is an unknown one. The passwords of administrators who name no user cannot be
    // guessed at the phone page.
    let named = account_name(typed).ok().and_then(|name| book.account(&name));
    let named = named.filter(|account| by.page == Page::Admin || book.phone_user(account).is_some());
    let may_be_of_domain = has_domain && named.is_none();
    let account = match (named, node.feature::<Accounts>()) {
        (None, Ok(accounts)) => accounts.names.account(&book, typed, by.page).await,
        _ => named.cloned(),
    };
    if may_be_of_domain && account.is_none() {
        return Ok(None);
    }
    // All names of an account share one limit of wrong passwords.
    let counted = account.as_ref().map_or(typed, |account| &account.name);
    let hash = account.as_ref().map(|account| account.password.clone());
    let check = slot.guesses.check_local(by, counted, hash, password.to_owned()).await;
    Ok((check == PasswordCheck::Granted || !may_be_of_domain).then_some((check, account)))
}
