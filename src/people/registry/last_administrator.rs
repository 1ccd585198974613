//! Keeps the last administrator from locking herself out.
//!
//! The rule binds only a request from a local account. With a machine's token, or a role from the domain or the provider,
//! the sender can still add an administrator afterwards.

use lyncpin_core::people::access::{AccountStatus, Action, Credential, decide};
use lyncpin_core::people::person_id::Address;
use lyncpin_http::auth::identity::{Identity, Proof};
use lyncpin_http::{ApiError, Role};

use super::People;
use crate::accounts::account_book::{Account, AccountBook, AccountRefusal};

impl People {
    /// Refuses a change after which no local account could sign in as an administrator.
    ///
    /// `book`: the accounts after the change. `loses_access`: whether the change removes or blocks the person at an address.
    pub(crate) fn keep_an_administrator(
        &self,
        sender: &Identity,
        book: &AccountBook,
        loses_access: impl Fn(&Address) -> bool,
    ) -> Result<(), ApiError> {
        if sender.role != Role::Administrator || !matches!(sender.proof, Proof::SignIn(_)) {
            return Ok(());
        }
        let stays = |account: &Account| {
            let person = self.person_of_account(book, account);
            decide(
                Credential::AdminPage(account.role),
                AccountStatus::Valid,
                person,
                Action::Change(Role::Administrator),
            )
            .is_ok()
                && !account.user.as_deref().is_some_and(|user| loses_access(&Address::of(user)))
        };
        if book.accounts().filter(|account| account.role == Role::Administrator).any(stays) {
            return Ok(());
        }
        Err(ApiError::refused(AccountRefusal::LastAdministrator { name: sender.name.clone() }))
    }
}
