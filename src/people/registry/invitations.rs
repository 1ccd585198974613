//! Links with which people choose their own password. Each works once, and only its hash is stored.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_core::people::access::{AccountStatus, Action, Credential, PersonStatus, decide};
use lyncpin_core::people::generated_address::is_generated;
use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_list::{ListedUser, Source};
use lyncpin_http::auth::identity::{hashed_token, token_naming, user_of_token};
use lyncpin_http::{ApiError, Failure, Refusal, Role};
use lyncpin_node::clock::now_ms;
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::site::EditError;
use serde::Serialize;
use utoipa::ToSchema;

use super::People;
use super::machine::{AddressRecord, Invitation};
use crate::accounts::account_book::{Account, AccountBook, account_name};
use crate::accounts::phone_access::error_code_for_page;
use crate::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use crate::user_list::source_rows;

const TOKEN_PREFIX: &str = "lyncpin-invitation-";
const VALID_MS: u64 = 7 * 24 * 3_600_000;
/// Invitations in one commit.
const BATCH: usize = 256;

/// A link for choosing a password, and the person to send it to.
#[derive(Serialize, ToSchema)]
pub(super) struct InvitationView {
    /// The person's SIP address.
    pub user: String,
    pub name: String,
    pub mail: String,
    pub device: String,
    /// It is shown only once.
    pub link: String,
    pub expires_ms: u64,
}

/// Why no link is created.
#[derive(Debug, thiserror::Error)]
enum InvitationRefusal {
    #[error("passwords are turned off, so people need no invitation: they sign in with the company account")]
    PasswordsOff,
    #[error("this person may not sign in; tick May sign in first")]
    Blocked,
}

impl People {
    /// `user`: `None` for all people who may sign in, and have no account here, in Active Directory or at the provider of
    /// single sign-on. A person's earlier link stops working.
    pub(super) async fn invite(&self, user: Option<String>) -> Result<Vec<InvitationView>, ApiError> {
        let page = self.page_url.as_ref().ok_or(Refusal::PhonePageOff)?;
        if !self.accepts_passwords {
            return Err(ApiError::refused(InvitationRefusal::PasswordsOff));
        }
        self.prepare_change().await?;
        self.catch_up().await?;
        if let Some(user) = &user
            && PersonStatus::in_list(&self.list.in_use().user_index, user) == PersonStatus::Blocked
        {
            return Err(ApiError::refused(InvitationRefusal::Blocked));
        }
        let invited = self.invited(user.as_deref().map(Address::of)).await?;
        let book = self.accounts.load()?;
        let password = user.as_deref().and_then(|user| password_mark(&book, &Address::of(user)));
        if let Some(who) = user
            && invited.is_empty()
        {
            return Err(Refusal::UnknownUser { who }.into());
        }
        let expires_ms = now_ms() + VALID_MS;
        let mut ids = BTreeMap::new();
        let mut views = Vec::new();
        for (address, ListedUser { appearance, person, .. }) in invited {
            let token = token_naming(TOKEN_PREFIX, address.as_str()).ok_or(Failure::NoRandomness)?;
            ids.insert(address, hashed_token(&token));
            let link = format!("{page}#invitation={token}");
            views.push(InvitationView {
                user: appearance.sip,
                name: person.name,
                mail: person.mail,
                device: appearance.device,
                link,
                expires_ms,
            });
        }
        let store = |address_record: &mut AddressRecord| {
            let id = ids[&address_record.address].clone();
            address_record.person.invitation = Some(Invitation { id, expires_ms, password: password.clone() });
            Ok::<_, !>(())
        };
        for some in Vec::from_iter(ids.keys().cloned()).chunks(BATCH) {
            self.registry.edit(some, store).await.map_err(ApiError::failed)?;
        }
        self.note_change();
        Ok(views)
    }

    async fn invited(&self, only: Option<Address>) -> Result<BTreeMap<Address, ListedUser>, ApiError> {
        let book = self.accounts.load()?;
        let (list, registry) = (self.list.clone(), self.registry.clone());
        Ok(run_blocking(move || {
            let mut invited = BTreeMap::new();
            let mut have_account = BTreeSet::new();
            let rows = match &only {
                Some(address) => source_rows::masked_at(&list, address.as_str()),
                None => source_rows::masked(&list).collect(),
            };
            for row in rows.into_iter().filter(|row| row.user.appearance.licensed) {
                have_account.extend((row.source == Source::ActiveDirectory).then(|| row.address()));
                invited.entry(row.address()).or_insert(row.user);
            }
            if only.is_none() {
                have_account.extend(book.accounts().filter_map(|account| account.user.as_deref()).map(Address::of));
                have_account.extend(registry.all().filter(|one| one.person.subject.is_some()).map(|one| one.address));
                invited.retain(|address, _| !have_account.contains(address));
            }
            invited
        })
        .await)
    }

    /// The invitation of the person at this address, if it can still be used.
    pub(super) fn invitation_at(&self, address: &Address) -> Option<Invitation> {
        let invitation = self.registry.address_record(address).person.invitation?;
        let book = self.accounts.load().ok()?;
        if now_ms() >= invitation.expires_ms || invitation.password != password_mark(&book, address) {
            return None;
        }
        Some(invitation)
    }

    /// The address of the person whom this token invites now.
    pub fn invitee(&self, token: &str) -> Result<Address, PhoneError> {
        let Some(user) = user_of_token(TOKEN_PREFIX, token) else {
            return Err(PhoneErrorCode::InvitationInvalid.refused());
        };
        let id = hashed_token(token);
        // The person may have moved since the token was issued.
        for address in self.registry.places(&Address::of(&user)) {
            let Some(invitation) = self.invitation_at(&address) else { continue };
            if invitation.id != id {
                continue;
            }
            let person = self.registry.status(&self.list.in_use().user_index, &address);
            return match decide(Credential::Invitation, AccountStatus::Valid, Some(person), Action::ChoosePassword) {
                Ok(()) => Ok(address),
                Err(denial) => Err(error_code_for_page(denial).refused()),
            };
        }
        Err(PhoneErrorCode::InvitationInvalid.refused())
    }

    /// Uses an invitation up, and gives the person's account this hash of a password. Returns the account's name.
    pub async fn accept(&self, token: &str, password: String) -> Result<String, PhoneError> {
        if self.serves_alone {
            return Err(PhoneErrorCode::TryAgain.failed());
        }
        self.catch_up().await?;
        let address = self.invitee(token)?;
        let device =
            self.list.in_use().user_index.appearances_of(address.as_str()).next().map(|entry| entry.device.to_owned());
        let Some(device) = device else { return Err(PhoneErrorCode::NoPhone.refused()) };

        let id = hashed_token(token);
        let use_up = |address_record: &mut AddressRecord| {
            let used = address_record.person.invitation.take_if(|invitation| invitation.id == id);
            if used.is_none() {
                return Err(PhoneErrorCode::InvitationInvalid.refused());
            }
            Ok(())
        };
        match self.registry.edit(std::slice::from_ref(&address), use_up).await {
            Ok(()) => {}
            Err(EditError::Rejected(refusal)) => return Err(refusal),
            Err(error) => return Err(ApiError::failed(error).into()),
        }

        let user = address.clone();
        let set_password = move |book: &mut AccountBook| match own_account(book, &user) {
            Some(own) => book.change(&own.name, None, Some(password.clone())),
            None => {
                let name = free_name(book, &user, &device);
                book.add(Account { name, role: Role::User, password: password.clone(), user: Some(user.sip()) })
            }
        };
        self.accounts.change(set_password).await?;
        own_account(&*self.accounts.load()?, &address)
            .map(|own| own.name)
            .ok_or_else(|| PhoneErrorCode::NoPhone.refused())
    }
}

/// An invitation never sets the password of an account that may use the admin page.
fn own_account(book: &AccountBook, address: &Address) -> Option<Account> {
    book.accounts_of(address.as_str()).into_iter().find(|account| account.role == Role::User).cloned()
}

/// Identifies the person's present password. An invitation ends when this value changes.
fn password_mark(book: &AccountBook, address: &Address) -> Option<String> {
    own_account(book, address).map(|own| hashed_token(&own.password))
}

/// The name of a new account: the person's address, or else the extension. If it is taken, a number is appended.
fn free_name(book: &AccountBook, address: &Address, device: &str) -> String {
    let wanted = match account_name(address.as_str()) {
        Ok(name) if !is_generated(&name) => name,
        _ => account_name(device).unwrap_or_else(|_| "phone".to_owned()),
    };
    let mut name = wanted.clone();
    let mut suffix = 1_u32;
    while book.account(&name).is_some() {
        suffix += 1;
        name = format!("{wanted}-{suffix}");
    }
    name
}
