//! Tells the status of a person, and ends the credentials of those who may no longer sign in.
//!
//! [`decide`] refuses such a credential at once. It is also removed here, so that it does not return with its person.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use lyncpin_core::people::access::{AccountStatus, Action, Credential, Denial, PersonStatus, decide};
use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_index::UserIndex;
use lyncpin_http::{ApiError, Role};
use lyncpin_node::clock::now_ms;
use lyncpin_node::runtime::run_blocking;
use tracing::info;

use super::access::{Comeback, end_admin_sign_ins};
use super::machine::{RegisteredPerson, State};
use super::records::PersonRegistry;
use super::review::LastReview;
use super::{Inputs, People};
use crate::accounts::account_book::{Account, AccountBook, SignIn};

impl RegisteredPerson {
    fn status(&self, in_list: PersonStatus) -> PersonStatus {
        // A row has returned, and no review has decided yet whose it is.
        let is_undecided = self.left_ms.is_some() && in_list != PersonStatus::Missing;
        if self.is_closed() || is_undecided { PersonStatus::InDoubt } else { in_list }
    }
}

impl PersonRegistry {
    /// The status of the person who has this address now.
    pub fn status(&self, list: &UserIndex, address: &Address) -> PersonStatus {
        self.address_record(address).person.status(PersonStatus::in_list(list, address.as_str()))
    }

    /// Whether the last person at this address has left it, and no other one has come.
    pub fn has_left(&self, address: &Address) -> bool {
        let record = self.address_record(address);
        let RegisteredPerson { state, left_ms, disputed, .. } = &record.person;
        left_ms.is_some()
            || disputed.has_left()
            || (*state == State::Vacant && !record.is_first() && record.moved.is_empty())
    }
}

impl People {
    /// The status of the person whom a local account names. `None`: it names no person who is or was listed.
    pub fn person_of_account(&self, book: &AccountBook, account: &Account) -> Option<PersonStatus> {
        let address = match book.person_of(&account.name) {
            None => Address::of(account.user.as_deref()?),
            Some(person) => match self.registry.address_of(person) {
                Some(address) => address,
                None if self.registry.is_untraceable(person) => return Some(PersonStatus::InDoubt),
                None => return Some(PersonStatus::Removed),
            },
        };
        let registered = self.registry.address_record(&address).person;
        match registered.status(PersonStatus::in_list(&self.list.in_use().user_index, address.as_str())) {
            // An account may be added before its person, or be restored before the person's source is set up.
            PersonStatus::Missing if registered.left_ms.is_none() => None,
            status => Some(status),
        }
    }

    /// Whether a sign-in to the admin page gives access now.
    pub(super) fn admits(&self, book: &AccountBook, sign_in: &SignIn, role: Role) -> Result<(), Denial> {
        let person = book.account_of(sign_in).and_then(|account| self.person_of_account(book, account));
        decide(Credential::AdminPage(role), AccountStatus::Valid, person, Action::Read(Role::Viewer))
    }

    /// Ends the sign-ins, tokens and invitations of the people whom the list blocks or marks as having left. Their
    /// passwords stay. A person who is only missing keeps the phone page, because a table may lack a row by mistake.
    ///
    /// A block counts only if the list is new, because one that this node has reviewed before may be outdated.
    pub(super) async fn end_withdrawn_access(&self, reviewed: &Inputs, now: &Inputs) -> Result<(), ApiError> {
        let is_new_list = !now.list.ptr_eq(&reviewed.list);
        let LastReview { page_users, compared, .. } = self.last_review.lock().clone();
        let concerned = compared.zip(now.users.changes_since(&reviewed.users)).map(|(mut addresses, changed)| {
            addresses.extend(changed.map(|entry| Address::of(entry.sip)));
            &addresses & &page_users.0
        });
        let (registry, list, file) = (self.registry.clone(), self.list.clone(), self.file.clone());
        let withdrawn = run_blocking(move || {
            let (in_use, leavers) = (list.in_use(), LazyCell::new(|| list.leavers()));
            let is_withdrawn = |address: &&Address| match PersonStatus::in_list(&in_use.user_index, address.as_str()) {
                PersonStatus::Blocked => {
                    is_new_list && registry.status(&in_use.user_index, address) == PersonStatus::Blocked
                }
                PersonStatus::Missing => {
                    let RegisteredPerson { left_ms, description, .. } = registry.address_record(address).person;
                    left_ms.and(description).is_some_and(|rows| leavers.has(&rows) || file.has_leaver(&rows))
                }
                _ => false,
            };
            Vec::from_iter(concerned.as_ref().unwrap_or(&page_users.0).iter().filter(is_withdrawn).cloned())
        });
        let mut with_access = Vec::new();
        for address in withdrawn.await {
            self.end_invitation(&address).await?;
            let phone = self.record_at(&address)?;
            if phone.sign_ins(now_ms()).next().is_some() || !phone.tokens.is_empty() {
                info!(user = address.as_str(), "this person may no longer sign in, so the sign-ins and tokens end");
                with_access.push(address);
            }
        }
        self.end_sign_ins_and_tokens(&with_access, |_| true, Comeback::Expected).await?;

        // The admin page forgets a refused sign-in, so none needs to rest.
        let book = self.accounts.load()?;
        let is_denied = |(sign_in, role): &(&SignIn, Role)| match self.admits(&book, sign_in, *role) {
            Err(Denial::Blocked) => is_new_list,
            decision => decision == Err(Denial::Missing),
        };
        let denied: BTreeSet<&str> =
            book.sign_ins(now_ms()).filter(is_denied).map(|(one, _)| one.id.as_str()).collect();
        end_admin_sign_ins(&self.accounts, |sign_in| denied.contains(sign_in.id.as_str())).await?;
        self.last_review.lock().compared = Some(BTreeSet::new());
        Ok(())
    }

    /// Ends the passwords and the invitation with which this person could open the phone page without the company
    /// account. Otherwise they would outlive that account.
    pub async fn end_local_passwords(&self, address: &Address) -> Result<(), ApiError> {
        self.end_invitation(address).await?;
        let book = self.accounts.load()?;
        let mut accounts = Vec::from_iter(book.accounts_of(address.as_str()).into_iter().cloned());
        accounts.retain(|account| book.phone_user(account).is_some());
        for account in &accounts {
            info!(
                account = account.name,
                "this password no longer opens the phone page: its person uses a company account"
            );
        }
        self.change_accounts(accounts, AccountBook::close_phone_page).await
    }

    pub(super) async fn end_invitation(&self, address: &Address) -> Result<(), ApiError> {
        if self.registry.address_record(address).person.invitation.is_none() {
            return Ok(());
        }
        self.change_address_record(address, |record| record.person.invitation = None).await
    }
}
