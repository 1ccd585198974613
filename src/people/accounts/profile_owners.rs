//! Ties the sign-ins of a person's record to their accounts. An address alone proves nothing: it can pass to another
//! person.

use lyncpin_core::people::api_token::ApiToken;
use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_index::user_hash;
use lyncpin_core::people::user_profile::{PhoneAccount, PhoneSignIn, UserProfile};
use lyncpin_http::auth::identity::hashed_token;
use lyncpin_http::backend::{ApiError, Backend};
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::user_profile::key;
use lyncpin_node::store::RecordBody;
use lyncpin_node::store::site::{Edit, EditError};
use tracing::warn;

use super::Accounts;
use super::account_book::{Account, AccountBook};
use super::phone_problem::{PhoneError, PhoneErrorCode};
use crate::registry::{People, PersonRegistry};
use crate::user_list::UserList;

/// Changes with the account's password.
pub fn local_account(account: &Account) -> PhoneAccount {
    PhoneAccount::Local { name: account.name.clone(), password: hashed_token(&account.password) }
}

/// The account of the gateway with this name, if it opens the phone page of this user.
fn account_naming<'b>(book: &'b AccountBook, name: &str, user: &str) -> Option<&'b Account> {
    book.account(name).filter(|account| book.phone_user(account).is_some_and(|own| user_hash(own) == user_hash(user)))
}

/// False: this account of the gateway was given the phone of a domain account, which no longer has the address.
pub fn is_with_its_person(users: &UserList, user: &str, profile: &UserProfile, name: &str) -> bool {
    profile.person_of_local(name).is_none_or(|person| users.may_be_address_of(user, person))
}

/// Whether a person's token has ended with its account of the gateway, or with that account's password.
pub fn has_ended(book: &AccountBook, user: &str, token: &ApiToken) -> bool {
    token.owner.as_ref().is_none_or(|owner| !is_current(book, user, &owner.account))
}

/// Whether an account of the gateway still names this user, and has this password.
pub(super) fn is_current(book: &AccountBook, user: &str, account: &PhoneAccount) -> bool {
    let PhoneAccount::Local { name, .. } = account else { return true };
    account_naming(book, name, user).is_some_and(|now| *account == local_account(now))
}

/// Adds a sign-in to the record of `user`, whose former owners leave it first. `person`: the domain account that the
/// user list has at this address.
pub fn begin(profile: &mut UserProfile, book: &AccountBook, user: &str, sign_in: PhoneSignIn, person: Option<&str>) {
    let previous = profile.local_owners().filter(|name| account_naming(book, name, user).is_none());
    for name in previous.map(str::to_owned).collect::<Vec<_>>() {
        profile.release_local(&name);
    }
    match &sign_in.account {
        PhoneAccount::Domain(id) => profile.assign_to_domain(id),
        PhoneAccount::Local { name, .. } => profile.assign_to_local(name, person),
        PhoneAccount::Provider => {}
    }
    let is_company_account = !matches!(sign_in.account, PhoneAccount::Local { .. });
    profile.begin(sign_in);
    if is_company_account {
        profile.release_all_local();
    }
}

/// When an account of the gateway leaves the record of its user.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Release {
    Always,
    /// If the record names it.
    IfOwner,
    /// If the address has passed to another domain account.
    IfMoved,
}

/// Removes an account of the gateway from the record of its user: its sign-ins, and with the last account the chosen
/// phone and the missed calls. If that fails, the next sign-in at the address does it.
pub(crate) async fn release_local(backend: &dyn Backend, account: &Account, when: Release) {
    let has_phone_page = backend.feature::<Accounts>().is_ok_and(|accounts| accounts.has_phone_page);
    let (Some(user), true) = (&account.user, has_phone_page) else { return };
    let releasing = async {
        let (node, people) = (backend.feature::<Node>()?, backend.feature::<People>()?);
        let profile = people.record_at(&Address::of(user))?;
        let name = account.name.as_str();
        let is_due = match when {
            Release::Always => true,
            Release::IfOwner => profile.local_owners().any(|owner| owner == name),
            Release::IfMoved => !is_with_its_person(&people.list, user, &profile, name),
        };
        if is_due {
            let release = |profile: &mut UserProfile| {
                profile.release_local(name);
                Ok(())
            };
            edit_phone(&node, &people.registry, user, &release).await?;
        }
        Ok::<_, PhoneError>(())
    };
    if let Err(error) = releasing.await {
        warn!(user, reason = %error, "the missed calls of a former account cannot be removed yet");
    }
}

/// Changes the record of the person who has this address now.
pub async fn edit_phone(
    node: &Node,
    registry: &PersonRegistry,
    user: &str,
    change: &(dyn Fn(&mut UserProfile) -> Result<(), PhoneError> + Sync),
) -> Result<(), PhoneError> {
    let address = Address::of(user);
    // Without its owner, the stored record would be replaced like that of a former one.
    registry.load(&address).map_err(ApiError::failed)?;
    let change = |profile: &mut UserProfile| {
        *profile = registry.own_record(&address, std::mem::take(profile));
        change(profile)?;
        profile.name_people(&address, |address| Some(registry.load(address).ok()?.person.id));
        Ok(())
    };
    edit(node, &key(user), &change).await
}

/// Changes a record, unless `change` refuses. An empty record is not stored.
pub async fn edit<T>(
    node: &Node,
    key: &str,
    change: &(dyn Fn(&mut T) -> Result<(), PhoneError> + Sync),
) -> Result<(), PhoneError>
where
    T: RecordBody + Clone + Default + PartialEq,
{
    let edit = |stored: Option<&T>| -> Result<Edit<T>, PhoneError> {
        let mut value = stored.cloned().unwrap_or_default();
        change(&mut value)?;
        Ok(if value == T::default() { Edit::Remove } else { Edit::Put(value) })
    };
    match node.records.edit(key, edit).await {
        Ok(()) => Ok(()),
        Err(EditError::Rejected(refusal)) => Err(refusal),
        Err(error) => Err(not_stored(error)),
    }
}

pub fn not_stored(reason: impl ToString) -> PhoneError {
    PhoneErrorCode::NotStored.failed_with(&reason.to_string())
}
