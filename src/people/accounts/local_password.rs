//! The passwords of local accounts: which are accepted, and whether a sign-in is meant for such an account or for Active Directory.
//!
//! Both pages have one field for the name, and a person may have both kinds of account. If a local password were sent to
//! Active Directory, it would count towards a lock-out there, and the sign-in would fail while the domain is down. So local
//! accounts come first:
//!
//! | the typed name is | the password is checked by |
//! |---|---|
//! | the name of a local account | that account alone |
//! | the mail address of a local account's person | that account; if it is not accepted, then by Active Directory |
//! | anything else | Active Directory; without one, it is refused like a wrong password |

use lyncpin_http::auth::guesses::{Guesser, Page};
use lyncpin_http::auth::password::{PasswordCheck, hash_of};
use lyncpin_http::backend_slot::BackendSlot;
use lyncpin_http::{ApiError, Failure};
use lyncpin_node::runtime::spawn_blocking;
use tokio::sync::Semaphore;

use super::Accounts;
use super::account_book::{Account, account_name};
use super::phone_problem::{PhoneError, PhoneErrorCode};
use super::records::SiteAccounts;

const PASSWORD_CHARS_MIN: usize = 12;
const PASSWORD_BYTES_MAX: usize = 1_024;

/// A hash takes a core and 19 MB, so one is made at a time.
static HASHING: Semaphore = Semaphore::const_new(1);

/// Checks a new password, and returns its hash. It runs off the thread that answers health checks,
/// because it is slow on purpose.
pub async fn hashed(password: String) -> Result<String, PhoneError> {
    if password.trim().chars().count() < PASSWORD_CHARS_MIN || password.len() > PASSWORD_BYTES_MAX {
        let limits = format!("{PASSWORD_CHARS_MIN} characters, and at most {PASSWORD_BYTES_MAX} bytes");
        return Err(PhoneErrorCode::WeakPassword.refused_with(&limits));
    }
    let turn = HASHING.acquire().await;
    let hashing = spawn_blocking(move || {
        let _turn = turn;
        hash_of(&password)
    });
    hashing.await.ok().flatten().ok_or_else(|| ApiError::failed(Failure::NoRandomness).into())
}

/// Returns the result of the check, with the local account that the name means, if any. `None`: the caller must ask Active
/// Directory.
pub async fn check_local(
    slot: &BackendSlot,
    by: Guesser,
    (typed, password): (&str, &str),
    has_domain: bool,
) -> Result<Option<(PasswordCheck, Option<Account>)>, ApiError> {
    let node = slot.backend();
    let book = SiteAccounts::of(&*node)?.load()?;
    // An invalid name counts as unknown. So does, at the phone page, an account without a phone. Otherwise every user could
    // guess the passwords of administrators there.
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
