//! `/api/v1/contacts`.

use std::sync::Arc;

use axum::extract::{Path, Query, Request, State};
use axum::http::{StatusCode, header};
use axum::response::{ErrorResponse, IntoResponse, Response};
use axum::{Extension, Json};
use lyncpin_core::numbers::dial_plan::DialPlan;
use lyncpin_core::people::phone_book::{Contact, sort_key, uri_of_number};
use lyncpin_core::people::user_list::{PERSON_CHARS_MAX, Person};
use lyncpin_http::exchange::{ErrorBody, JsonBody, RequestBody, error_response};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Executed, Failed, Refused};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::RouteTable;
use lyncpin_http::{ApiError, Done, Role};
use lyncpin_node::store::kinds::MANUAL_CONTACTS;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::router::UtoipaMethodRouterExt;
use utoipa_axum::routes;

use super::import::ImportTerms;
use super::{ContactChanges, ContactRefused, Scope};
use crate::files::{NUMBERS_MAX, before_pin, visible};
use crate::phone_book::ListedContact;
use crate::user_list::feature::Users;
use crate::user_list::import::File;
use crate::user_list::import::queue::ImportQueue;
use crate::user_list::import::upload::Upload;
use crate::user_list::view::{ImportView, version_of};

const LISTED_MAX: usize = 1_000;
const LISTED_USUAL: usize = 50;

pub(crate) fn declare(table: &mut RouteTable<AdminState>, imports: Arc<ImportQueue>) {
    table.add(routes!(list), Role::Operator, Audit::None);
    table.add(routes!(export), Role::Operator, Audit::Download("exported the contacts"));
    table.add(routes!(export_workbook), Role::Operator, Audit::Download("exported the contacts"));
    table.add(routes!(add), Role::Operator, Audit::Change("added a contact"));
    table.add(routes!(edit), Role::Operator, Audit::Change("changed the contact"));
    table.add(routes!(remove), Role::Operator, Audit::Change("removed the contact"));
    table.add(routes!(import).layer(Extension(imports)), Role::Operator, Audit::Change("imported contacts"));
}

async fn read(state: &AdminState, respond: impl FnOnce(&Users) -> Response + Send + 'static) -> Response {
    match state.backend().feature::<Users>() {
        Ok(users) => state.scans.run(state.backend(), move |_| respond(&users)).await.into_response(),
        Err(error) => error.into_response(),
    }
}

async fn change<T: Send + 'static>(
    state: &AdminState,
    scope: Scope,
    decide: impl FnOnce(&mut ContactChanges) -> Result<T, ContactRefused> + Send + 'static,
) -> Result<T, ApiError> {
    state.backend().feature::<Users>()?.change_contacts(scope, decide).await
}

/// The query of a search among the entered contacts.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct Parameters {
    /// Parts of a name or company, the digits of a number, or an id.
    #[serde(default)]
    search: String,
    #[param(default = json!(LISTED_USUAL), maximum = 1_000)]
    limit: Option<usize>,
}

/// The outside contacts that were added or imported.
#[utoipa::path(
    get, path = "/api/v1/contacts", operation_id = "contacts", tag = "Look",
    params(Parameters),
    responses((status = 200, body = ContactsView, description = "The first of them."), Refused, Failed),
)]
async fn list(State(state): Shared, Query(Parameters { search, limit }): Query<Parameters>) -> Response {
    let max = limit.unwrap_or(LISTED_USUAL).min(LISTED_MAX);
    let find = move |users: &Users| {
        let (found, total) = users.list.entered_contacts().find(&search, max);
        ContactsView { total, ..ContactsView::of(found) }
    };
    read(&state, move |users| Json(find(users)).into_response()).await
}

/// All of those contacts as CSV, which an import reads again.
#[utoipa::path(
    get, path = "/api/v1/contacts.csv", operation_id = "exportContacts", tag = "Look",
    responses(
        (status = 200, body = String, content_type = "text/csv", description = "No cell is a formula."),
        Refused,
        Failed,
    ),
)]
async fn export(State(state): Shared) -> Response {
    let headers = [
        (header::CONTENT_TYPE, "text/csv; charset=utf-8"),
        (header::CONTENT_DISPOSITION, "attachment; filename=\"contacts.csv\""),
    ];
    read(&state, move |users| (headers, all(users).csv(&users.dial_plan())).into_response()).await
}

/// All of those contacts as a workbook, which opens in every country and which an import reads again.
#[utoipa::path(
    get, path = "/api/v1/contacts.xlsx", operation_id = "exportContactsWorkbook", tag = "Look",
    responses(
        (status = 200, body = inline(File), description = "Every cell is text.",
            content_type = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"),
        Refused,
        Failed,
    ),
)]
async fn export_workbook(State(state): Shared) -> Response {
    let headers = [
        (header::CONTENT_TYPE, "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"),
        (header::CONTENT_DISPOSITION, "attachment; filename=\"contacts.xlsx\""),
    ];
    let respond = move |users: &Users| match all(users).workbook(&users.dial_plan()) {
        Ok(file) => (headers, file).into_response(),
        Err(error) => ApiError::failed(error).into_response(),
    };
    read(&state, respond).await
}

fn all(users: &Users) -> ContactsView {
    ContactsView::of(users.list.listed_contacts(MANUAL_CONTACTS).collect())
}

/// Add a contact.
#[utoipa::path(
    post, path = "/api/v1/contacts", operation_id = "addContact", tag = "Act",
    request_body = ContactFields,
    responses(Executed, Refused, Failed),
)]
async fn add(State(state): Shared, JsonBody(fields): JsonBody<ContactFields>) -> Result<Done, ApiError> {
    let contact = fields.checked(&state.backend().feature::<Users>()?.dial_plan()).map_err(ApiError::refused)?;
    change(&state, Scope::New(contact.clone()), |contacts| contacts.add(contact)).await?;
    Ok(Done::new("the contact was added"))
}

/// The version that the administrator saw.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct Shown {
    /// As in the list. If the contact has changed since, nothing is changed, and the status is 409.
    version: Option<String>,
}

/// Change a contact.
#[utoipa::path(
    put, path = "/api/v1/contacts/{id}", operation_id = "changeContact", tag = "Act",
    params(("id" = String, Path, description = "As in the list."), Shown),
    request_body = ContactFields,
    responses(Executed, Refused, Failed),
)]
async fn edit(
    State(state): Shared,
    Path(id): Path<String>,
    Query(Shown { version }): Query<Shown>,
    JsonBody(fields): JsonBody<ContactFields>,
) -> Result<Done, ApiError> {
    let contact = fields.checked(&state.backend().feature::<Users>()?.dial_plan()).map_err(ApiError::refused)?;
    let scope = Scope::Edited(id.clone(), contact.clone());
    change(&state, scope, |contacts| contacts.replace(id, version, Some(contact))).await?;
    Ok(Done::new("the contact was changed"))
}

/// Remove a contact.
#[utoipa::path(
    delete, path = "/api/v1/contacts/{id}", operation_id = "removeContact", tag = "Act",
    params(("id" = String, Path, description = "As in the list."), Shown),
    responses(Executed, Refused, Failed),
)]
async fn remove(
    State(state): Shared,
    Path(id): Path<String>,
    Query(Shown { version }): Query<Shown>,
) -> Result<Done, ApiError> {
    change(&state, Scope::One(id.clone()), |contacts| contacts.replace(id, version, None)).await?;
    Ok(Done::new("the contact was removed"))
}

/// Add the contacts of a file, or show what that would change.
///
/// A row with the name and a number of a stored contact, or a card with its `UID`, changes that contact.
/// In the result, `users` counts contacts.
#[utoipa::path(
    post, path = "/api/v1/contacts/import", operation_id = "importContacts", tag = "Act",
    params(ImportTerms),
    request_body(
        content = inline(File),
        content_type = "application/octet-stream",
        description = "A workbook, a table of any spreadsheet, or vCards.",
    ),
    responses(
        (status = 200, body = ImportView, description = "The changes that were made, or would be."),
        (status = 408, body = ErrorBody, description = "The file was cut off, or came too slowly."),
        Refused,
        (status = 413, body = ErrorBody, description = "The file is too long for [users] file_bytes_max, or for the memory."),
        Failed,
    ),
)]
async fn import(
    State(state): Shared,
    Extension(imports): Extension<Arc<ImportQueue>>,
    Query(mut terms): Query<ImportTerms>,
    request: Request,
) -> Result<Json<ImportView>, ErrorResponse> {
    let users = state.backend().feature::<Users>()?;
    let config = users.config.clone();
    let (bytes, permit) = imports.receive(request, &config.users).await?;
    let running = users.list.progress.begin();
    let upload = Upload::from_file(String::new(), bytes, terms.sheet.clone(), &config.users).await;
    let Upload { bytes, sheets, notes, .. } = upload?;
    terms.encoding = terms.encoding.filter(|_| sheets.is_empty());
    if terms.replace && terms.sheet.is_none() && sheets.len() > 1 {
        let reason = "the workbook has several sheets, and the contacts of the others would be removed; choose a sheet";
        return Err(error_response(StatusCode::CONFLICT, reason).into());
    }
    let scope = Scope::of_import(&bytes, &terms, &users.dial_plan());
    // The turn goes with the file: if the client leaves, the next import still waits until this memory is free.
    let (view, _permit) =
        change(&state, scope, move |contacts| Ok((contacts.import(bytes, &terms, &config)?, permit))).await?;
    drop(running);
    Ok(Json(ImportView { sheets, workbook: notes, ..view }))
}

/// The fields of a contact that an operator can edit.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ContactFields {
    pub name: String,
    pub company: String,
    pub title: String,
    pub mail: String,
    /// Up to eight, as people write them.
    pub numbers: Vec<String>,
}

impl RequestBody for ContactFields {
    const EXAMPLE: &str = r#"{"name": "Anna Sommer", "company": "Hafen GmbH", "numbers": ["+49 40 555012"]}"#;
}

/// A stored contact with its id.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ContactView {
    pub id: String,
    /// It changes with the contact.
    #[serde(default)]
    #[schema(required)]
    pub version: String,
    pub contact: ContactFields,
}

/// The first matching contacts by name, and the count of all matches.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ContactsView {
    /// The number of matches.
    pub total: usize,
    /// The first ones, in order of names.
    pub contacts: Vec<ContactView>,
}

impl ContactFields {
    pub(super) fn checked(self, plan: &DialPlan) -> Result<Contact, ContactRefused> {
        let texts = [self.name, self.company, self.title, self.mail];
        if texts.iter().chain(&self.numbers).any(|text| text.chars().count() > PERSON_CHARS_MAX) {
            return Err(ContactRefused::TooLong);
        }
        let [name, department, title, mail] =
            texts.map(|text| visible(&text).replace(char::is_control, " ").trim().to_owned());
        let name = if name.is_empty() { department.clone() } else { name };
        if name.is_empty() || !(1..=NUMBERS_MAX).contains(&self.numbers.len()) {
            return Err(ContactRefused::Incomplete);
        }
        let mut numbers = Vec::new();
        for number in self.numbers {
            if uri_of_number(plan, &number).is_none() {
                return Err(ContactRefused::NoNumber { number });
            }
            if let Some(number) = before_pin(&number) {
                return Err(ContactRefused::HasPin { number });
            }
            numbers.push(number.trim().to_owned());
        }
        let person = Person { name, department, title, mail, ..Person::default() };
        Ok(Contact { person, numbers, ..Contact::default() })
    }
}

impl ContactsView {
    pub(super) fn of(mut found: Vec<ListedContact>) -> Self {
        found.sort_by_cached_key(|listed| sort_key(&listed.contact.person.name));
        let total = found.len();
        let mut contacts = Vec::new();
        for ListedContact { id, contact, .. } in found {
            let version = version_of([&contact]);
            let Contact { person, numbers, .. } = contact;
            let Person { name, department: company, title, mail, .. } = person;
            contacts.push(ContactView { id, version, contact: ContactFields { name, company, title, mail, numbers } });
        }
        Self { total, contacts }
    }
}
