//! Collects the facts with which [`decide`] judges a sign-in or personal token of the phone page, at each use.
//!
//! The answers of a domain controller and of the provider reach it through the person's record.

use lyncpin_core::people::access::{AccountStatus, Action, Credential, Denial, PersonStatus, decide};
use lyncpin_core::people::api_token::ApiToken;
use lyncpin_core::people::user_profile::{PhoneAccount, PhoneSignIn, UserProfile};

use super::account_book::AccountBook;
use super::phone_problem::PhoneErrorCode;
use super::profile_owners::{is_current, is_with_its_person};
use crate::sign_on::SignOn;
use crate::user_list::UserList;

/// The sources of the facts about one person's credentials.
pub struct PhoneAccess<'a> {
    pub users: &'a UserList,
    /// `None`: single sign-on is off.
    pub sign_on: Option<&'a SignOn>,
    pub person: PersonStatus,
    pub book: &'a AccountBook,
    pub user: &'a str,
    /// The record of `user`.
    pub phone: &'a UserProfile,
}

impl PhoneAccess<'_> {
    pub fn check_sign_in(&self, sign_in: &PhoneSignIn, action: Action) -> Result<(), Denial> {
        let account = match &sign_in.next_account {
            Some(next) if is_current(self.book, self.user, next) => next,
            _ => &sign_in.account,
        };
        let status = self.account_status(account, sign_in.began_ms);
        decide(Credential::PhonePage, status, Some(self.person), action)
    }

    pub fn check_token(&self, token: &ApiToken, action: Action) -> Result<(), Denial> {
        let status = match &token.owner {
            None => AccountStatus::Ended,
            Some(owner) if owner.is_suspended => AccountStatus::Unconfirmed,
            Some(owner) => self.account_status(&owner.account, token.created_ms),
        };
        decide(Credential::Token(token.scope), status, Some(self.person), action)
    }

    /// The sign-ins that give access now.
    pub fn sign_ins(&self, now_ms: u64) -> impl Iterator<Item = &PhoneSignIn> {
        self.phone.sign_ins(now_ms).filter(|sign_in| self.check_sign_in(sign_in, Action::UsePhone).is_ok())
    }

    /// The tokens that work now, or will as soon as their account is confirmed again.
    pub fn tokens(&self) -> impl Iterator<Item = &ApiToken> {
        let decision = |token: &ApiToken| self.check_token(token, Action::CallApi(token.scope));
        self.phone.tokens.all.iter().filter(move |token| matches!(decision(token), Ok(()) | Err(Denial::Unconfirmed)))
    }

    fn account_status(&self, account: &PhoneAccount, issued_ms: u64) -> AccountStatus {
        let Self { users, sign_on, book, user, phone, .. } = *self;
        let is_own = match account {
            PhoneAccount::Domain(id) => users.may_be_address_of(user, id),
            PhoneAccount::Local { name, .. } => {
                is_current(book, user, account) && is_with_its_person(users, user, phone, name)
            }
            PhoneAccount::Provider => true,
        };
        // If passwords are turned off, only the provider can show that the person has not left.
        let is_trusted = |sign_on: &SignOn| sign_on.settings().accepts_passwords() || sign_on.is_recent(issued_ms);
        let is_proved = match account {
            PhoneAccount::Provider => self.is_confirmed(),
            _ => sign_on.is_none_or(is_trusted) || (phone.provided.is_some() && self.is_confirmed()),
        };
        match (is_own, is_proved) {
            (false, _) => AccountStatus::Ended,
            (true, false) => AccountStatus::Unconfirmed,
            (true, true) => AccountStatus::Valid,
        }
    }

    /// Whether the person's last sign-in at the provider still gives access at this address.
    fn is_confirmed(&self) -> bool {
        let Self { users, sign_on, user, phone, .. } = *self;
        let is_own = |id| users.may_be_address_of(user, id) && phone.domain_owner().is_none_or(|own| own == id);
        // `None`: an older version has made the sign-in.
        let provided = phone.provided.as_ref();
        sign_on.is_some_and(|sign_on| provided.is_none_or(|provided| sign_on.confirms(provided)))
            && provided.and_then(|one| one.domain.as_deref()).is_none_or(is_own)
    }
}

/// The answer to a page. After `InDoubt` or `NoPhone`, it keeps its sign-in and tries again.
pub fn error_code_for_page(denial: Denial) -> PhoneErrorCode {
    match denial {
        Denial::InDoubt => PhoneErrorCode::InDoubt,
        Denial::Missing => PhoneErrorCode::NoPhone,
        Denial::Blocked => PhoneErrorCode::NoLicence,
        Denial::Ended | Denial::Unconfirmed | Denial::NotPermitted | Denial::NoQuorum => PhoneErrorCode::SignedOut,
    }
}

/// The answer to a program.
pub fn error_code_for_token(denial: Denial) -> PhoneErrorCode {
    match denial {
        Denial::InDoubt => PhoneErrorCode::InDoubt,
        Denial::NotPermitted => PhoneErrorCode::TokenScope,
        _ => PhoneErrorCode::TokenInvalid,
    }
}
