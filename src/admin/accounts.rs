//! `/api/v1/accounts`: who may sign in, and with which role.

use axum::Json;
use axum::extract::{Path, State};
use axum::response::{IntoResponse, Response};
use serde::{Deserialize, Serialize};

use super::account_book::{Account, AccountBook, account_name};
use super::api::answer;
use super::backend::NotDone;
use super::identity::now_ms;
use super::json_body::{JsonBody, RequestBody};
use super::password::hash_of;
use super::phone::{Release, release_local};
use super::role::Role;
use super::state::Shared;
use super::view::Done;
use crate::machine::directory::address_of_record;

const PASSWORD_CHARS_MIN: usize = 12;
const PASSWORD_BYTES_MAX: usize = 1_024;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccountView {
    pub name: String,
    pub role: Role,
    /// How often this account is signed in now.
    pub sign_ins: usize,
    /// The SIP address of the person whose phone it controls on the phone page.
    pub user: Option<String>,
}

/// A request to add an account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NewAccount {
    pub name: String,
    pub role: Role,
    pub password: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
}

impl RequestBody for NewAccount {
    const EXAMPLE: &str = r#"{"name": "grace", "role": "viewer", "password": "..."}, with the role user, viewer, operator or administrator"#;
}

/// A request to change an account. What is missing stays as it is.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AccountChange {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<Role>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password: Option<String>,
    /// Empty: the account controls no phone any more.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
}

impl RequestBody for AccountChange {
    const EXAMPLE: &str = r#"{"role": "operator"} or {"password": "..."}"#;
}

/// `None`: the text is empty.
fn phone_user(text: &str) -> Result<Option<String>, NotDone> {
    if text.trim().is_empty() {
        return Ok(None);
    }
    let why = || NotDone::Refused(format!("{text:?} is not a SIP address; write e.g. sip:alice@contoso.com"));
    let (user, host) = address_of_record(text).ok_or_else(why)?;
    Ok(Some(format!("sip:{user}@{host}")))
}

fn check_user(account: &Account) -> Result<(), NotDone> {
    let why = "an account with the role user needs the SIP address of its user: \"user\": \"sip:alice@contoso.com\"";
    if account.role == Role::User && account.user.is_none() { Err(NotDone::Refused(why.to_owned())) } else { Ok(()) }
}

/// Off the thread that answers health checks, because it is slow on purpose.
pub(super) async fn hashed(password: String) -> Result<String, NotDone> {
    if password.chars().count() < PASSWORD_CHARS_MIN || password.len() > PASSWORD_BYTES_MAX {
        let why =
            format!("a password has at least {PASSWORD_CHARS_MIN} characters, and at most {PASSWORD_BYTES_MAX} bytes");
        return Err(NotDone::Refused(why));
    }
    let hashing = tokio::task::spawn_blocking(move || hash_of(&password)).await;
    hashing.ok().flatten().ok_or_else(|| NotDone::Failed("there is no randomness".to_owned()))
}

pub(super) async fn list(State(state): Shared) -> Response {
    let loaded = match state.backend().accounts().and_then(|store| store.load()) {
        Ok(book) => book,
        Err(why) => return answer(Err(why)),
    };
    let now_ms = now_ms();
    let view = |account: &Account| AccountView {
        name: account.name.clone(),
        role: account.role,
        sign_ins: loaded.sign_ins_of(&account.name, now_ms),
        user: account.user.clone(),
    };
    Json(loaded.accounts().iter().map(view).collect::<Vec<_>>()).into_response()
}

pub(super) async fn add(State(state): Shared, JsonBody(new): JsonBody<NewAccount>) -> Response {
    let added = async {
        let backend = state.backend();
        let store = backend.accounts()?;
        let NewAccount { name, role, password, user } = new;
        let name = account_name(&name)?;
        let user = phone_user(&user.unwrap_or_default())?;
        let account = Account { name: name.clone(), role, password: hashed(password).await?, user };
        check_user(&account)?;
        let added = account.clone();
        store.change(Box::new(move |book| book.add(account.clone()))).await?;
        // A former account of this name may have been removed at a node of an older version.
        release_local(&*backend, &added, Release::IfHolder).await;
        Ok(Done::new(format!("{name} may sign in as {role}")))
    };
    answer(added.await)
}

pub(super) async fn change(
    State(state): Shared,
    Path(name): Path<String>,
    JsonBody(AccountChange { role, password, user }): JsonBody<AccountChange>,
) -> Response {
    let changed = async {
        let backend = state.backend();
        let store = backend.accounts()?;
        let name = account_name(&name)?;
        let details: Vec<String> = [
            role.map(|role| format!("{name} is {role}")),
            password.as_ref().map(|_| format!("{name} has a new password and must sign in again")),
            user.as_ref().map(|user| {
                if user.is_empty() {
                    format!("{name} controls no phone")
                } else {
                    format!("{name} controls the phone of {user}")
                }
            }),
        ]
        .into_iter()
        .flatten()
        .collect();
        let password = match password {
            Some(password) => Some(hashed(password).await?),
            None => None,
        };
        let user = user.as_deref().map(phone_user).transpose()?;
        let keeps_administrator = !state.authenticator.has_secret();
        // Also with the same address: the account then takes the phone of the person who has that address now.
        let former = store.load()?.account(&name).cloned().zip(user.clone());
        let change = move |book: &mut AccountBook| {
            book.change(&name, role, password.clone(), keeps_administrator)?;
            user.clone().map_or(Ok(()), |user| book.change_user(&name, user))?;
            book.account(&name).map_or(Ok(()), check_user)
        };
        store.change(Box::new(change)).await?;
        if let Some((former, user)) = former {
            release_local(&*backend, &former, if user == former.user { Release::IfMoved } else { Release::Always })
                .await;
        }
        Ok(Done::new(details.join("; ")))
    };
    answer(changed.await)
}

pub(super) async fn remove(State(state): Shared, Path(name): Path<String>) -> Response {
    let removed = async {
        let name = account_name(&name)?;
        let keeps_administrator = !state.authenticator.has_secret();
        let details = format!("{name} is removed and signed out");
        let backend = state.backend();
        let store = backend.accounts()?;
        let former = store.load()?.account(&name).cloned();
        store.change(Box::new(move |book| book.remove(&name, keeps_administrator))).await?;
        if let Some(former) = former {
            release_local(&*backend, &former, Release::Always).await;
        }
        Ok(Done::new(details))
    };
    answer(removed.await)
}
