//! Keeps the last administrator from locking herself out.
//!
//! The rule binds only a request from a local account. With a machine's token, or a role from the domain or the provider,
//! the sender can still add an administrator afterwards.

use lyncpin_proto::machine::access::{AccountStatus, Action, Credential, decide};
use lyncpin_proto::machine::person_id::Address;

use super::identity::{Identity, Proof};
use crate::backend::account_book::{Account, AccountBook, AccountRefusal};
use crate::backend::{Backend, NotDone};
use crate::view::role::Role;

/// Refuses a change after which no local account could sign in as an administrator.
///
/// `book`: the accounts after the change. `loses_access`: whether the change removes or blocks the person at an address.
pub fn keep_an_administrator(
    backend: &dyn Backend,
    sender: &Identity,
    book: &AccountBook,
    loses_access: impl Fn(&Address) -> bool,
) -> Result<(), NotDone> {
    if sender.role != Role::Administrator || !matches!(sender.proof, Proof::SignIn(_)) {
        return Ok(());
    }
    let stays = |account: &Account| {
        let person = backend.person_of_account(book, account);
        decide(Credential::AdminPage(account.role), AccountStatus::Valid, person, Action::Change(Role::Administrator))
            .is_ok()
            && !account.user.as_deref().is_some_and(|user| loses_access(&Address::of(user)))
    };
    if book.accounts().iter().filter(|account| account.role == Role::Administrator).any(stays) {
        return Ok(());
    }
    Err(NotDone::refused(AccountRefusal::LastAdministrator { name: sender.name.clone() }))
}
