//! Checks a domain account's password within the limit of wrong guesses, for both pages.

use lyncpin_admin::Role;
use lyncpin_admin::auth::guesses::{Guesser, Guesses};
use serde::{Deserialize, Serialize};

/// A domain account with the role that its groups give it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DomainRole {
    /// The account's objectGUID, which stays the same when it is renamed.
    pub account: String,
    pub role: Role,
}

/// A domain account whose password was right.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DomainSignIn {
    /// `grace@contoso.com`.
    pub name: String,
    pub domain: DomainRole,
}

/// Why a domain account does not sign in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DomainRefusal {
    /// The reason for the log. The person who tries to sign in does not see it.
    pub reason: String,
    /// No domain controller answers, so the password was not checked.
    pub is_down: bool,
}

/// The domain account that a typed name means, before its password is checked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FoundAccount {
    /// Its objectGUID.
    pub id: String,
    /// When its password was set, in milliseconds since 1970.
    pub password_set_ms: Option<u64>,
}

/// `find` looks the typed `name` up, and then `check` tries the password. Also returns the result of `find`. `None`: the
/// client is locked out.
pub(crate) async fn check_counted<T>(
    guesses: &Guesses,
    by: Guesser,
    name: &str,
    find: impl Future<Output = Result<Option<FoundAccount>, DomainRefusal>>,
    check: impl Future<Output = Result<T, DomainRefusal>>,
) -> Option<(Option<FoundAccount>, Result<T, DomainRefusal>)> {
    if guesses.is_locked_out(by) {
        return None;
    }
    let found = match find.await {
        Ok(found) => found,
        Err(unanswered) => return Some((None, Err(unanswered))),
    };
    let account = found.as_ref().map_or(name, |found| &found.id);
    // Counted before the answer: guesses sent together count one by one.
    if !guesses.count(by, account) {
        return None;
    }
    let checked = check.await;
    if !checked.as_ref().is_err_and(|refusal| !refusal.is_down) {
        guesses.refund(by, account);
    }
    Some((found, checked))
}
