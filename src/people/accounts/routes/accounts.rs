//! `/api/v1/accounts`: who may sign in, and with which role.

use axum::extract::{Path, State};
use axum::{Extension, Json};
use lyncpin_core::people::access::Role;
use lyncpin_core::people::user_index::address_of_record;
use lyncpin_http::auth::identity::Identity;
use lyncpin_http::backend::ApiError;
use lyncpin_http::exchange::{JsonBody, RequestBody};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Executed, Failed, Refused};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::RouteTable;
use lyncpin_http::view::Done;
use lyncpin_node::clock::now_ms;
use lyncpin_node::runtime::run_blocking;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use crate::accounts::account_book::{Account, AccountBook, AccountRefusal, account_name};
use crate::accounts::local_password::hashed;
use crate::accounts::names::to_sip;
use crate::accounts::phone_problem::PhoneError;
use crate::accounts::profile_owners::{Release, release_local};
use crate::accounts::records::SiteAccounts;
use crate::registry::People;
use crate::user_list::feature::Users;
use crate::user_list::source_rows;

pub(super) fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(list), Role::Administrator, Audit::None);
    table.add(routes!(add), Role::Administrator, Audit::DetailedChange("added an account"));
    table.add(routes!(change), Role::Administrator, Audit::DetailedChange("changed the account"));
    table.add(routes!(remove), Role::Administrator, Audit::DetailedChange("removed the account"));
}

/// An account of the gateway, without its password.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AccountView {
    pub name: String,
    pub role: Role,
    /// How often this account is signed in now.
    pub sign_ins: usize,
    /// The SIP address of the person whose phone it controls on the phone page.
    #[schema(required)]
    pub user: Option<String>,
}

/// A request to add an account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewAccount {
    #[schema(max_length = 64)]
    pub name: String,
    pub role: Role,
    #[schema(min_length = 12)]
    pub password: String,
    /// The mail address or SIP address of the person whose phone it controls on the phone page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub user: Option<String>,
}

impl RequestBody for NewAccount {
    const EXAMPLE: &str = r#"{"name": "grace", "role": "viewer", "password": "..."}, with the role user, viewer, operator or administrator"#;
}

/// A request to change an account. What is missing stays as it is.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AccountChange {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Role)]
    pub role: Option<Role>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, min_length = 12)]
    pub password: Option<String>,
    /// Empty: the account controls no phone any more.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub user: Option<String>,
}

impl RequestBody for AccountChange {
    const EXAMPLE: &str = r#"{"role": "operator"} or {"password": "..."}"#;
}

/// `None`: the text is empty.
pub fn phone_user(text: &str) -> Result<Option<String>, ApiError> {
    if text.trim().is_empty() {
        return Ok(None);
    }
    let Some((user, host)) = address_of_record(text) else {
        return Err(ApiError::refused(AccountRefusal::BadAddress { text: text.to_owned() }));
    };
    Ok(Some(format!("sip:{user}@{host}")))
}

fn check_user(account: &Account) -> Result<(), ApiError> {
    if account.role == Role::User && account.user.is_none() {
        return Err(ApiError::refused(AccountRefusal::NoAddress));
    }
    Ok(())
}

/// A warning if the user list lacks this user. It is no fault: the user may be added later.
async fn unknown_user(state: &AdminState, user: Option<String>) -> Option<String> {
    let user = user?;
    let (list, address) = (state.backend().feature::<Users>().ok()?.list.clone(), user.clone());
    let is_listed = run_blocking(move || !source_rows::masked_at(&list, &address).is_empty()).await;
    if is_listed {
        return None;
    }
    Some(format!(". Warning: {user} is not in the user list, so the account has no phone. Correct or add that user"))
}

/// The accounts that may sign in, sorted by name.
#[utoipa::path(
    get, path = "/api/v1/accounts", operation_id = "accounts", tag = "Account",
    responses((status = 200, body = Vec<AccountView>, description = "Every account."), Refused, Failed),
)]
async fn list(State(state): Shared) -> Result<Json<Vec<AccountView>>, ApiError> {
    let loaded = SiteAccounts::of(&*state.backend())?.load()?;
    let now_ms = now_ms();
    let view = |account: &Account| AccountView {
        name: account.name.clone(),
        role: account.role,
        sign_ins: loaded.sign_ins_of(&account.name, now_ms),
        user: account.user.clone(),
    };
    Ok(Json(loaded.sorted_accounts().into_iter().map(view).collect()))
}

/// Add an account.
#[utoipa::path(
    post, path = "/api/v1/accounts", operation_id = "addAccount", tag = "Account",
    request_body(
        content = NewAccount,
        example = json!({"name": "ada", "role": "administrator", "password": "a long password"}),
    ),
    responses(Executed, Refused, Failed),
)]
async fn add(State(state): Shared, JsonBody(new): JsonBody<NewAccount>) -> Result<Done, PhoneError> {
    let backend = state.backend();
    let store = SiteAccounts::of(&*backend)?;
    let NewAccount { name, role, password, user } = new;
    let name = account_name(&name)?;
    let user = phone_user(&to_sip(&*backend, &user.unwrap_or_default()).await)?;
    let account = Account { name: name.clone(), role, password: hashed(password).await?, user };
    check_user(&account)?;
    let added = account.clone();
    store.change(move |book| book.add(account.clone())).await?;
    // A former account of this name may still be stored as a holder.
    release_local(&*backend, &added, Release::IfOwner).await;
    let warning = unknown_user(&state, added.user).await.unwrap_or_default();
    Ok(Done::new(format!("{name} may sign in as {role}{warning}")))
}

/// Change the role or the password of an account. A new password ends its sign-ins and tokens.
#[utoipa::path(
    put, path = "/api/v1/accounts/{name}", operation_id = "changeAccount", tag = "Account",
    params(("name" = String, Path, example = "grace")),
    request_body(content = AccountChange, example = json!({"role": "operator"})),
    responses(Executed, Refused, Failed),
)]
async fn change(
    State(state): Shared,
    Extension(sender): Extension<Identity>,
    Path(name): Path<String>,
    JsonBody(AccountChange { role, password, user }): JsonBody<AccountChange>,
) -> Result<Done, PhoneError> {
    let backend = state.backend();
    let store = SiteAccounts::of(&*backend)?;
    let name = account_name(&name)?;

    let mut details = Vec::new();
    if let Some(role) = role {
        details.push(format!("{name} is {role}"));
    }
    if password.is_some() {
        details.push(format!("{name} has a new password and must sign in again"));
    }
    match user.as_deref() {
        Some("") => details.push(format!("{name} controls no phone")),
        Some(user) => details.push(format!("{name} controls the phone of {user}")),
        None => {}
    }

    let password = match password {
        Some(password) => Some(hashed(password).await?),
        None => None,
    };
    let user = match user {
        Some(user) => Some(phone_user(&to_sip(&*backend, &user).await)?),
        None => None,
    };
    let warning = unknown_user(&state, user.clone().flatten()).await.unwrap_or_default();
    // Also with the same address: the account then takes the phone of the person who has that address now.
    let previous = store.load()?.account(&name).cloned().zip(user.clone());
    let people = backend.feature::<People>()?;
    let change = move |book: &mut AccountBook| {
        book.change(&name, role, password.clone())?;
        if let Some(user) = &user {
            book.change_user(&name, user.clone())?;
        }
        book.account(&name).map_or(Ok(()), check_user)?;
        people.keep_an_administrator(&sender, book, |_| false)
    };
    store.change(change).await?;
    if let Some((previous, user)) = previous {
        let release = if user == previous.user { Release::IfMoved } else { Release::Always };
        release_local(&*backend, &previous, release).await;
    }
    Ok(Done::new(details.join("; ") + warning.as_str()))
}

/// Remove an account and end its sign-ins.
#[utoipa::path(
    delete, path = "/api/v1/accounts/{name}", operation_id = "removeAccount", tag = "Account",
    params(("name" = String, Path, example = "linus")),
    responses(Executed, Refused, Failed),
)]
async fn remove(
    State(state): Shared,
    Extension(sender): Extension<Identity>,
    Path(name): Path<String>,
) -> Result<Done, ApiError> {
    let name = account_name(&name)?;
    let details = format!("{name} is removed and signed out");
    let backend = state.backend();
    let store = SiteAccounts::of(&*backend)?;
    let previous = store.load()?.account(&name).cloned();
    let people = backend.feature::<People>()?;
    let remove = move |book: &mut AccountBook| {
        book.remove(&name)?;
        people.keep_an_administrator(&sender, book, |_| false)
    };
    store.change(remove).await?;
    if let Some(previous) = previous {
        release_local(&*backend, &previous, Release::Always).await;
    }
    Ok(Done::new(details))
}
