//! `/api/v1/users`: the pair's user list. Entries of the users file and of Active Directory are read only.

use std::sync::Arc;

use axum::extract::{Path, Query, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use lyncpin_core::numbers::dial_plan::DialPlan;
use lyncpin_core::people::access::Role;
use lyncpin_core::people::generated_address::is_generated;
use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_list::{ListedUser, PERSON_CHARS_MAX, Person, Source};
use lyncpin_core::sort_order::SortOrder;
use lyncpin_http::auth::identity::Identity;
use lyncpin_http::backend::{ApiError, Backend};
use lyncpin_http::exchange::masking::{Search, is_hidden_id};
use lyncpin_http::exchange::{AuditTarget, ErrorBody, JsonBody, RequestBody, error_response};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::Failed;
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::RouteTable;
use lyncpin_node::runtime::run_blocking;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::routes;

use crate::files::{Appearance, complete_line, faults_of, visible};
use crate::identity::Description;
use crate::user_list::ListedEntry;
use crate::user_list::feature::Users;
use crate::user_list::source_rows::{self, SourceRow};
use crate::user_list::view::{
    EnteredUser, FieldProblemView, ListedUserView, UserColumn, UserSourceView, entry_of, users_csv,
};

/// Users in one answer. An export has all of them.
const USERS_MAX: usize = 200_000;
const USERS_USUAL: usize = 100;

pub(super) fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(list), Role::Viewer, Audit::None);
    table.add(routes!(sources), Role::Viewer, Audit::None);
    table.add(routes!(show), Role::Viewer, Audit::None);
    table.add(routes!(export), Role::Operator, Audit::Download("exported the users"));
    table.add(routes!(enter), Role::Operator, Audit::UserChange("entered a user"));
    table.add(routes!(change), Role::Operator, Audit::UserChange("changed a user"));
    table.add(routes!(remove), Role::Operator, Audit::UserChange("removed a user"));
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct Parameters {
    /// Part of an address, a name, a line or a device.
    #[serde(default)]
    #[param(default = "", example = "bob")]
    like: String,
    /// Only entries of this source.
    #[param(example = "entered")]
    source: Option<Source>,
    /// A column by which the list is sorted; -user: from its last value. Without it, the order is that of addresses.
    #[param(value_type = Option<String>, pattern = "^-?(user|line|device|source)$", example = "-line")]
    sort: Option<SortOrder<UserColumn>>,
    #[param(default = json!(USERS_USUAL), maximum = 200_000)]
    max: Option<usize>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = Users)]
struct UserList {
    /// The number of matches.
    total: usize,
    users: Vec<ListedUserView>,
}

/// The pair's user list.
#[utoipa::path(
    get, path = "/api/v1/users", operation_id = "users", tag = "Look",
    params(Parameters),
    responses((status = 200, body = UserList, description = "The first of them.")),
)]
async fn list(
    State(state): Shared,
    Extension(by): Extension<Identity>,
    Query(parameters): Query<Parameters>,
) -> Response {
    let max = parameters.max.unwrap_or(USERS_USUAL).min(USERS_MAX);
    let found = state.scans.run(state.backend(), move |backend| {
        let search = Search::new(&parameters.like, by.role);
        let found = backend
            .feature::<Users>()
            .map(|users| users.listed_users(&parameters.like, parameters.source, parameters.sort, search.limit(max)));
        let (users, total) = search.visible(found.unwrap_or_default(), &["user", "name", "line", "device"], max);
        // A long list is written here, off the thread that answers health checks. Err: never, every field can be
        // written.
        serde_json::to_vec(&UserList { total, users }).unwrap_or_default()
    });
    let found = once_in_use(&state, found.await).await;
    found.map(|json| ([(header::CONTENT_TYPE, "application/json")], json)).into_response()
}

/// All users as a table that a spreadsheet opens and an import reads again.
#[utoipa::path(
    get, path = "/api/v1/users.csv", operation_id = "exportUsers", tag = "Look",
    responses((status = 200, body = String, content_type = "text/csv", description = "No cell is a formula.")),
)]
async fn export(State(state): Shared) -> Response {
    let headers = [
        (header::CONTENT_TYPE, "text/csv; charset=utf-8"),
        (header::CONTENT_DISPOSITION, "attachment; filename=\"users.csv\""),
    ];
    let table = state.scans.run(state.backend(), |backend| users_csv(all_like(backend, "", None)));
    once_in_use(&state, table.await).await.map(|table| (headers, table)).into_response()
}

/// Where the users come from, and whether each source can be read.
#[utoipa::path(
    get, path = "/api/v1/users/sources", operation_id = "userSources", tag = "Look",
    responses((status = 200, body = Vec<UserSourceView>, description = "Every source in use.")),
)]
async fn sources(State(state): Shared) -> Response {
    let read =
        |backend: &dyn Backend| Json(backend.feature::<Users>().map(|users| users.sources()).unwrap_or_default());
    state.scans.run(state.backend(), read).await.into_response()
}

/// One entry of the list.
#[utoipa::path(
    get, path = "/api/v1/users/{id}", operation_id = "user", tag = "Look",
    params(("id" = String, Path, example = "5f0c27d1a3b94e66")),
    responses(
        (status = 200, body = ListedUserView, description = "The entry."),
        (status = 404, body = ErrorBody, description = "There is none with this id."),
    ),
)]
async fn show(State(state): Shared, Extension(by): Extension<Identity>, Path(id): Path<String>) -> Response {
    let is_guessed = by.role == Role::Viewer && is_hidden_id(&id);
    match once_in_use(&state, current(&state, id).await).await.filter(|_| !is_guessed) {
        Some(user) => Json(user).into_response(),
        None => error_response(StatusCode::NOT_FOUND, "there is no such user; it may have been removed"),
    }
}

/// Returns entries that were read from the store, when sign-ins use them. The list is merged a moment after a change.
async fn once_in_use<T>(state: &AdminState, entries: T) -> T {
    if let Ok(users) = state.backend().feature::<Users>() {
        users.catch_up().await;
    }
    entries
}

/// Call it as a scan. Empty at a witness, and at a node that is starting.
fn all_like(backend: &dyn Backend, like: &str, source: Option<Source>) -> Vec<ListedUserView> {
    backend.feature::<Users>().map(|users| users.listed_users(like, source, None, USERS_MAX).0).unwrap_or_default()
}

async fn current(state: &AdminState, id: String) -> Option<ListedUserView> {
    let find = move |backend: &dyn Backend| backend.feature::<Users>().ok()?.listed_user(&id);
    state.scans.run(state.backend(), find).await.ok().flatten()
}

fn example_user() -> serde_json::Value {
    serde_json::json!({
        "user": "sip:erin@contoso.com",
        "line": "tel:+14255550105;ext=5105",
        "device": "5105",
        "name": "Erin Ager",
        "department": "Sales",
    })
}

impl RequestBody for EnteredUser {
    const EXAMPLE: &str = r#"{"user": "sip:alice@contoso.com", "line": "tel:+14255550101;ext=5101", "device": "5101", "name": "Alice Ager"}"#;
}

/// The version that the administrator saw.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct Expected {
    /// The version that the change was made from.
    #[param(example = 3)]
    version: u64,
}

#[derive(Serialize, ToSchema)]
struct SavedUser {
    id: String,
    done: String,
}

/// Enter a user.
#[utoipa::path(
    post, path = "/api/v1/users", operation_id = "enterUser", tag = "Act",
    request_body(content = EnteredUser, example = json!(example_user())),
    responses(
        (status = 200, body = SavedUser, description = "The user was entered."),
        (status = 409, body = Conflict, description = "The entry has changed since, or its source does not allow it."),
        (status = 422, body = Invalid, description = "A field is wrong."),
        Failed,
    ),
)]
async fn enter(
    State(state): Shared,
    Extension(sender): Extension<Identity>,
    JsonBody(user): JsonBody<EnteredUser>,
) -> Response {
    // The node chooses the id.
    save(&state, &sender, String::new(), 0, user).await
}

/// Change an entered user.
///
/// An entirely other name, or a new name together with a new phone, is a successor. That person gets an entry with a new
/// id, and inherits no account or call.
#[utoipa::path(
    put, path = "/api/v1/users/{id}", operation_id = "changeUser", tag = "Act",
    params(("id" = String, Path, example = "5f0c27d1a3b94e66"), Expected),
    request_body(content = EnteredUser, example = json!(example_user())),
    responses(
        (status = 200, body = SavedUser, description = "The entry was changed."),
        (status = 409, body = Conflict, description = "The entry has changed since, or its source does not allow it."),
        (status = 422, body = Invalid, description = "A field is wrong."),
        Failed,
    ),
)]
async fn change(
    State(state): Shared,
    Extension(sender): Extension<Identity>,
    Path(id): Path<String>,
    Query(Expected { version }): Query<Expected>,
    JsonBody(user): JsonBody<EnteredUser>,
) -> Response {
    save(&state, &sender, id, version, user).await
}

async fn save(state: &AdminState, sender: &Identity, mut id: String, expected: u64, user: EnteredUser) -> Response {
    let mut user = listed(id.clone(), user);
    // The line of a Lync user is not guessed.
    if !user.appearance.line.is_empty() || is_generated(&user.appearance.sip) {
        complete_line(&mut user.appearance, &dial_plan(&*state.backend()));
    }
    let faults = field_problems(&user, &*state.backend());
    if !faults.is_empty() {
        return unfit(faults);
    }
    let before = if id.is_empty() { None } else { current(state, id.clone()).await.map(entry_of) };
    let (appearance, person) = (user.appearance.clone(), user.person.clone());
    let concerned = Extension(AuditTarget { user: appearance.sip.clone(), name: person.name.clone() });
    let saving = async {
        let users = Users::for_change(&*state.backend())?;
        check_own_entry(&users, sender, before.as_ref(), Some(&user))?;
        users.register().change_entry(None, Box::pin(users.save_user(user, expected))).await
    };
    match saving.await {
        Ok(done) => {
            if id.is_empty() {
                // It stays empty if an administrator has removed the user meanwhile.
                id = manual_user(state, appearance).await.map(|entry| entry.user.id).unwrap_or_default();
            } else if current(state, id.clone()).await.is_none() {
                id = successor(state, appearance.device, person).await.unwrap_or_default();
            }
            (concerned, Json(SavedUser { id, done: done.done })).into_response()
        }
        Err(reason) => refusal_response(state, id, reason).await,
    }
}

/// Remove an entered user.
#[utoipa::path(
    delete, path = "/api/v1/users/{id}", operation_id = "removeUser", tag = "Act",
    params(("id" = String, Path, example = "5f0c27d1a3b94e66"), Expected),
    responses(
        (status = 200, body = SavedUser, description = "The entry was removed."),
        (status = 409, body = Conflict, description = "The entry has changed since, or its source does not allow it."),
        Failed,
    ),
)]
async fn remove(
    State(state): Shared,
    Extension(sender): Extension<Identity>,
    Path(id): Path<String>,
    Query(Expected { version }): Query<Expected>,
) -> Response {
    let before = current(&state, id.clone()).await.map(entry_of);
    let removing = async {
        let users = Users::for_change(&*state.backend())?;
        check_own_entry(&users, &sender, before.as_ref(), None)?;
        users.register().change_entry(Some(&id), Box::pin(users.remove_user(id.clone(), version))).await
    };
    let removed = removing.await;
    let (user, name) = before.map(|user| (user.appearance.sip, user.person.name)).unwrap_or_default();
    match removed {
        Ok(done) => (Extension(AuditTarget { user, name }), Json(SavedUser { id, done: done.done })).into_response(),
        Err(reason) => refusal_response(&state, id, reason).await,
    }
}

/// The entry as it is now. If its version is another one, another administrator has changed it.
#[derive(Serialize, ToSchema)]
#[schema(as = UserConflict)]
struct Conflict {
    error: String,
    /// The entry as it is now. `None`: there is none.
    #[schema(required)]
    current: Option<ListedUserView>,
}

async fn refusal_response(state: &AdminState, id: String, reason: ApiError) -> Response {
    match reason {
        ApiError::Refused(error) => {
            (StatusCode::CONFLICT, Json(Conflict { error, current: current(state, id).await })).into_response()
        }
        ApiError::Failed(reason) => error_response(StatusCode::SERVICE_UNAVAILABLE, reason),
    }
}

pub async fn manual_user(state: &AdminState, appearance: Appearance) -> Option<ListedEntry> {
    let list = state.backend().feature::<Users>().ok()?.list.clone();
    let address = appearance.sip.clone();
    let is_meant = move |row: &SourceRow| row.source == Source::Manual && row.user.appearance == appearance;
    run_blocking(move || source_rows::masked_at(&list, &address).into_iter().find(is_meant).map(ListedEntry::from))
        .await
}

/// The id of the entry that has replaced an edited one. It may have another generated address than the request.
async fn successor(state: &AdminState, device: String, person: Person) -> Option<String> {
    let find = move |backend: &dyn Backend| {
        let found = all_like(backend, &device, Some(Source::Manual));
        found.into_iter().find(|user| user.device == device && user.name == person.name).map(|user| user.id)
    };
    state.scans.run(state.backend(), find).await.ok().flatten()
}

pub fn dial_plan(backend: &dyn Backend) -> Arc<DialPlan> {
    backend.feature::<Users>().map(|users| users.dial_plan()).unwrap_or_default()
}

/// Without blanks around the texts. An address may lack its `sip:`.
pub fn listed(id: String, entered: EnteredUser) -> ListedUser {
    let trimmed = |text: String| visible(&text).trim().to_owned();
    let or_none = |text: Option<String>| text.map(trimmed).filter(|text| !text.is_empty());
    let user = trimmed(entered.user);
    let is_bare = user.contains('@') && !user.contains(':');
    let appearance = Appearance {
        sip: if is_bare { format!("sip:{user}") } else { user },
        line: trimmed(entered.line),
        device: trimmed(entered.device),
        partition: or_none(entered.partition),
        licensed: entered.is_licensed,
        system: or_none(entered.system),
    };
    let person = Person {
        name: trimmed(entered.name),
        department: trimmed(entered.department),
        title: trimmed(entered.title),
        mail: trimmed(entered.mail),
        mobile: trimmed(entered.mobile),
    };
    ListedUser { id, appearance, person }
}

pub fn field_problems(user: &ListedUser, backend: &dyn Backend) -> Vec<FieldProblemView> {
    let system = user.appearance.system.as_deref();
    let unlinked = system.and_then(|system| backend.feature::<Users>().ok()?.list.unlinked_system(system));
    let faults = faults_of(&user.appearance).into_iter().chain(unlinked).map(|fault| FieldProblemView {
        field: if fault.key == "sip" { "user".to_owned() } else { fault.key },
        message: fault.allowed,
        remedy: fault.remedy,
    });
    let texts = ["name", "department", "title", "mail"].into_iter().zip(user.person.texts());
    let texts = texts.chain([("mobile", user.person.mobile.as_str())]);
    let long = texts.filter(|(_, text)| text.chars().count() > PERSON_CHARS_MAX);
    let long = long.map(|(field, _)| FieldProblemView {
        field: field.to_owned(),
        message: format!("the text has more than {PERSON_CHARS_MAX} characters"),
        remedy: "shorten it".to_owned(),
    });
    faults.chain(long).collect()
}

#[derive(Serialize, ToSchema)]
#[schema(as = UnfitUser)]
pub struct Invalid {
    error: String,
    fields: Vec<FieldProblemView>,
}

pub fn unfit(fields: Vec<FieldProblemView>) -> Response {
    let details: Vec<String> =
        fields.iter().map(|one| format!("{}: {}; {}", one.field, one.message, one.remedy)).collect();
    (StatusCode::UNPROCESSABLE_ENTITY, Json(Invalid { error: details.join(". "), fields })).into_response()
}

// Refuses a change of the user list by which the last administrator would remove or block her own person.

/// `before`: `None` if the entry is new. `after`: `None` if it is removed.
pub(super) fn check_own_entry(
    users: &Users,
    sender: &Identity,
    before: Option<&ListedUser>,
    after: Option<&ListedUser>,
) -> Result<(), ApiError> {
    let ends = match (before, after) {
        (Some(before), Some(after)) if Description::from(before).is_another_person_by_name(&after.into()) => {
            Some(before)
        }
        (_, Some(after)) if after.appearance.licensed => None,
        _ => before.or(after),
    };
    let Some(ending) = ends else { return Ok(()) };
    let list = users.list.in_use();
    let mut lines = list.user_index.appearances_of(&ending.appearance.sip);
    // A new entry overrides all lines of other sources.
    if before.is_some() && lines.any(|other| other.licensed && other.line != ending.appearance.line) {
        return Ok(());
    }
    users.register().check_administrators(sender, &|address| *address == Address::of(&ending.appearance.sip))
}
