//! `POST /api/v1/people`: adds a person's entry and their account for the phone page in one request.
//!
//! These are two records. Both are checked before the first one is written, and a refused account removes the new entry
//! again. If the node fails between them, the same request completes the person.

use std::collections::BTreeSet;

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use lyncpin_core::people::access::Role;
use lyncpin_core::people::user_list::{ListedUser, Source};
use lyncpin_http::Refusal;
use lyncpin_http::auth::identity::Identity;
use lyncpin_http::backend::{ApiError, Backend};
use lyncpin_http::exchange::{AuditDetail, AuditTarget, JsonBody, RequestBody, error_response};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Failed, Refused};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::RouteTable;
use lyncpin_node::runtime::run_blocking;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::accounts::phone_user;
use crate::accounts::Accounts;
use crate::accounts::account_book::{Account, AccountBook, AccountRefusal, account_name};
use crate::accounts::local_password::hashed;
use crate::accounts::profile_owners::{Release, release_local};
use crate::accounts::records::SiteAccounts;
use crate::files::{complete_line, unused_address};
use crate::identity::Description;
use crate::registry::People;
use crate::user_list::feature::Users;
use crate::user_list::routes::list::{Invalid, dial_plan, field_problems, listed, manual_user, unfit};
use crate::user_list::source_rows::{self, SourceRow};
use crate::user_list::view::{EnteredUser, FieldProblemView};
use crate::user_list::{UserList, shared_phone};

pub(super) fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(add), Role::Operator, Audit::DetailedChange("added a person"));
}

/// Only `device`, and `name` or `user`, are required.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewPerson {
    #[serde(default)]
    name: String,
    /// The extension, or the phone's name in the phone system.
    device: String,
    system: Option<String>,
    /// Creates an account for the phone page. This needs the role administrator.
    #[serde(default)]
    password: String,
    /// The name of that account. Empty: the extension, or the mail address if another account has that name.
    #[serde(default)]
    account: String,
    /// The SIP address in Lync, or the log-on name in the domain. Empty: the node generates an address.
    #[serde(default)]
    user: String,
    /// The Line URI in Lync, or the phone's number. Empty: the extension.
    #[serde(default)]
    line: String,
    partition: Option<String>,
    #[serde(default)]
    department: String,
    #[serde(default)]
    title: String,
    #[serde(default)]
    mail: String,
    #[serde(default)]
    mobile: String,
}

impl RequestBody for NewPerson {
    const EXAMPLE: &str = r#"{"name": "Erin Ager", "device": "5105", "password": "..."}"#;
}

/// The result of adding a person.
#[derive(Serialize, ToSchema)]
struct AddedPerson {
    /// Of the entry in the user list.
    id: String,
    done: String,
    warnings: Vec<String>,
}

/// Add a person, with an account for the phone page if there is a password. The request can be repeated.
#[utoipa::path(
    post, path = "/api/v1/people", operation_id = "addPerson", tag = "Act",
    request_body(content = NewPerson, example = json!({"name": "Erin Ager", "device": "5105"})),
    responses(
        (status = 200, body = AddedPerson, description = "The person was added."),
        Refused,
        (status = 422, body = Invalid, description = "A field is wrong. Nothing was changed."),
        Failed,
    ),
)]
async fn add(
    State(state): Shared,
    Extension(identity): Extension<Identity>,
    JsonBody(new): JsonBody<NewPerson>,
) -> Result<Response, NotAdded> {
    let NewPerson { name, device, system, password, account, user, line, partition, department, title, mail, mobile } =
        new;
    if !password.is_empty() && identity.role < Role::Administrator {
        return Ok(error_response(
            StatusCode::FORBIDDEN,
            "a password creates an account; this requires the role administrator",
        ));
    }
    let backend = state.backend();
    let entry =
        EnteredUser { user, line, device, partition, system, is_licensed: true, name, department, title, mail, mobile };
    let node = backend.clone();
    let user = run_blocking(move || checked_user(&*node, entry)).await?;
    let account =
        if password.is_empty() { None } else { Some(checked_account(&*backend, &user, &account, password).await?) };
    let target = AuditTarget { user: user.appearance.sip.clone(), name: user.person.name.clone() };
    let added = store(&state, user, account).await?;
    Ok((Extension(target), Extension(AuditDetail(added.done.clone())), Json(added)).into_response())
}

/// Why a person was not added: invalid fields, or a change that was refused or failed.
enum NotAdded {
    Invalid(Vec<FieldProblemView>),
    Api(ApiError),
}

impl From<ApiError> for NotAdded {
    fn from(error: ApiError) -> Self {
        Self::Api(error)
    }
}

impl IntoResponse for NotAdded {
    fn into_response(self) -> Response {
        match self {
            Self::Invalid(fields) => unfit(fields),
            Self::Api(error) => error.into_response(),
        }
    }
}

fn field_problem(field: &str, message: impl Into<String>, hint: &str) -> FieldProblemView {
    FieldProblemView { field: field.to_owned(), message: message.into(), remedy: hint.to_owned() }
}

/// Turns a refusal into a fault of this field.
fn at_field(field: &'static str, hint: &'static str) -> impl Fn(ApiError) -> NotAdded {
    move |error| match error {
        ApiError::Refused(message) => NotAdded::Invalid(vec![field_problem(field, message, hint)]),
        error => error.into(),
    }
}

fn checked_user(backend: &dyn Backend, entry: EnteredUser) -> Result<ListedUser, NotAdded> {
    let mut user = listed(String::new(), entry);
    let mut faults = Vec::new();
    if user.appearance.sip.is_empty() {
        if user.person.name.is_empty() {
            faults.push(field_problem("name", "the name is missing", "enter that of the person or the room"));
        }
        user.appearance.sip = address_for(&Users::for_change(backend)?.list, &user);
    }
    complete_line(&mut user.appearance, &dial_plan(backend));
    faults.extend(field_problems(&user, backend));
    // The missing phone may give the line too.
    if user.appearance.device.is_empty() && user.appearance.line.is_empty() {
        faults.retain(|fault| fault.field != "line");
    }
    if faults.is_empty() { Ok(user) } else { Err(NotAdded::Invalid(faults)) }
}

/// The address of the entered person who has the name of this entry, and its phone or mail address.
/// Any other person gets a new one.
fn address_for(list: &UserList, user: &ListedUser) -> String {
    let row = Description { address: None, ..user.into() };
    let mut proved = BTreeSet::new();
    for SourceRow { source, user: entry, .. } in source_rows::resembling(list, &row) {
        let before = Description::from(&entry);
        let is_same = before.shares_name(&row) && before.likeness(&row) > 1 && before.shared_key(&row).is_some();
        if source == Source::Manual && is_same {
            proved.insert(entry.appearance.sip);
        }
    }
    if proved.len() == 1
        && let Some(only) = proved.pop_first()
    {
        return only;
    }
    let mut taken = list.index().catalogue().rows().iter().map(|row| row.user).collect();
    unused_address(&user.person.name, &user.appearance, &mut taken)
}

async fn checked_account(
    backend: &dyn Backend,
    ListedUser { appearance: entry, person, .. }: &ListedUser,
    name: &str,
    password: String,
) -> Result<Account, NotAdded> {
    let mut trial = AccountBook::clone(&*SiteAccounts::of(backend)?.load()?);
    let user = phone_user(&entry.sip)?;
    let is_extension_taken = trial.account(&entry.device).is_some_and(|other| other.user != user);
    let usual = if is_extension_taken && !person.mail.is_empty() { &person.mail } else { &entry.device };
    let name = if name.trim().is_empty() { usual } else { name };
    let name = account_name(name).map_err(at_field("account", "enter another name"))?;
    let password =
        hashed(password).await.map_err(|error| error.reason).map_err(at_field("password", "enter another one"))?;
    let account = Account { name, role: Role::User, password, user };
    put(&mut trial, &account).map_err(at_field("account", "or add this person with another name or no password"))?;
    Ok(account)
}

/// A repeated request finds the account of the same person, and only sets its password.
fn put(book: &mut AccountBook, new: &Account) -> Result<(), ApiError> {
    if book.account(&new.name).is_some_and(|existing| existing.role == new.role && existing.user == new.user) {
        book.change(&new.name, None, Some(new.password.clone()))
    } else {
        book.add(new.clone())
    }
}

async fn store(state: &AdminState, user: ListedUser, account: Option<Account>) -> Result<AddedPerson, ApiError> {
    let backend = state.backend();
    let (users, people) = (Users::for_change(&*backend)?, backend.feature::<People>()?);
    let appearance = user.appearance.clone();
    let mut done = format!("{} was added", user.label());
    let (list, entry) = (users.list.clone(), appearance.clone());
    let mut warnings = Vec::from_iter(run_blocking(move || shared_phone(&list, entry)).await);
    let is_new = manual_user(state, appearance.clone()).await.is_none();
    people.around(users.save_user(user, 0)).await?;
    let (id, version) =
        manual_user(state, appearance).await.map(|saved| (saved.user.id, saved.revision)).unwrap_or_default();
    let Some(account) = account else { return Ok(AddedPerson { id, done, warnings }) };

    let incomplete = |error: ApiError| ApiError::failed(AccountRefusal::Incomplete(error));
    let new = account.clone();
    match SiteAccounts::of(&*backend)?.change(move |book| put(book, &new)).await {
        Ok(()) => release_local(&*backend, &account, Release::IfOwner).await,
        // Another administrator has taken the name since the check.
        Err(refusal @ ApiError::Refused(_)) => {
            if is_new {
                people.around_removal(&id, users.remove_user(id.clone(), version)).await.map_err(incomplete)?;
            }
            return Err(refusal);
        }
        Err(error) => return Err(incomplete(error)),
    }
    done.push_str(&format!(", and signs in to the phone page as {}", account.name));
    if !backend.feature::<Accounts>()?.has_phone_page {
        warnings.push(Refusal::PhonePageOff.to_string());
    }
    Ok(AddedPerson { id, done, warnings })
}
