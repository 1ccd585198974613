//! `/api/v1/users`: the pair's list of users. Entries of the users file and of Active Directory are read only.

use std::sync::Arc;

use axum::extract::{Path, Query, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Extension, Json, Router};
use serde::{Deserialize, Serialize};

use super::backend::{AdminCommand, Backend, NotDone};
use super::changes::AuditTarget;
use super::json_body::{JsonBody, RequestBody};
use super::problem::problem;
use super::state::{AdminState, Shared};
use super::user_import;
use super::view::users::{EnteredUser, FieldProblemView, ListedUserView, UserColumn};
use crate::directory::{Appearance, faults_of};
use crate::machine::order::Order;
use crate::machine::user_list::{ListedUser, PERSON_CHARS_MAX, Person, Source};

/// Users in one answer. An export has all of them.
const USERS_MAX: usize = 200_000;
const USERS_USUAL: usize = 100;

pub(super) fn routes() -> Router<Arc<AdminState>> {
    Router::new()
        .route("/api/v1/users", get(list).post(enter))
        .route("/api/v1/users/sources", get(sources))
        .route("/api/v1/users/import", post(user_import::import))
        .route("/api/v1/users/{id}", get(show).put(change).delete(remove))
}

#[derive(Deserialize)]
struct Parameters {
    #[serde(default)]
    like: String,
    source: Option<Source>,
    sort: Option<Order<UserColumn>>,
    max: Option<usize>,
}

#[derive(Serialize)]
struct UserList {
    total: usize,
    users: Vec<ListedUserView>,
}

async fn list(State(state): Shared, Query(wanted): Query<Parameters>) -> Response {
    let max = wanted.max.unwrap_or(USERS_USUAL).min(USERS_MAX);
    let found = state.scans.run(state.backend(), move |backend| {
        let (users, total) = backend.users(&wanted.like, wanted.source, wanted.sort, max);
        // A long list is written here, off the thread that answers health checks. Err: never, every field can be
        // written.
        serde_json::to_vec(&UserList { total, users }).unwrap_or_default()
    });
    match found.await {
        Ok(json) => ([(header::CONTENT_TYPE, "application/json")], json).into_response(),
        Err(unanswered) => unanswered.into_response(),
    }
}

async fn sources(State(state): Shared) -> Response {
    match state.scans.run(state.backend(), |backend| backend.user_sources()).await {
        Ok(sources) => Json(sources).into_response(),
        Err(unanswered) => unanswered.into_response(),
    }
}

async fn show(State(state): Shared, Path(id): Path<String>) -> Response {
    match current(&state, id).await {
        Some(user) => Json(user).into_response(),
        None => problem(StatusCode::NOT_FOUND, "there is no such user; it may have been removed"),
    }
}

async fn current(state: &AdminState, id: String) -> Option<ListedUserView> {
    state.scans.run(state.backend(), move |backend| backend.user(&id)).await.ok().flatten()
}

impl RequestBody for EnteredUser {
    const EXAMPLE: &str = r#"{"user": "sip:alice@contoso.com", "line": "tel:+14255550101;ext=5101", "device": "5101", "name": "Alice Ager"}"#;
}

/// The version that the administrator saw.
#[derive(Deserialize)]
struct Expected {
    version: u64,
}

#[derive(Serialize)]
struct SavedUser {
    id: String,
    done: String,
}

async fn enter(State(state): Shared, JsonBody(user): JsonBody<EnteredUser>) -> Response {
    // The node chooses the id.
    save(&state, String::new(), 0, user).await
}

async fn change(
    State(state): Shared,
    Path(id): Path<String>,
    Query(Expected { version }): Query<Expected>,
    JsonBody(user): JsonBody<EnteredUser>,
) -> Response {
    save(&state, id, version, user).await
}

async fn save(state: &AdminState, id: String, expected: u64, user: EnteredUser) -> Response {
    let user = listed(id.clone(), user);
    let faults = field_problems(&user, &*state.backend());
    if !faults.is_empty() {
        return unfit(faults);
    }
    let appearance = user.appearance.clone();
    let concerned = Extension(AuditTarget(appearance.sip.clone()));
    match state.backend().execute(AdminCommand::SaveUser { user: Box::new(user), expected }).await {
        Ok(done) if id.is_empty() => {
            (concerned, Json(SavedUser { id: id_of(state, appearance).await, done: done.done })).into_response()
        }
        Ok(done) => (concerned, Json(SavedUser { id, done: done.done })).into_response(),
        Err(why) => not_done(state, id, why).await,
    }
}

async fn remove(
    State(state): Shared,
    Path(id): Path<String>,
    Query(Expected { version }): Query<Expected>,
) -> Response {
    let user = current(&state, id.clone()).await.map(|user| user.user).unwrap_or_default();
    match state.backend().execute(AdminCommand::RemoveUser { id: id.clone(), expected: version }).await {
        Ok(done) => (Extension(AuditTarget(user)), Json(SavedUser { id, done: done.done })).into_response(),
        Err(why) => not_done(&state, id, why).await,
    }
}

/// The entry as it is now. If its version is another one, another administrator has changed it.
#[derive(Serialize)]
struct Conflict {
    error: String,
    current: Option<ListedUserView>,
}

async fn not_done(state: &AdminState, id: String, why: NotDone) -> Response {
    match why {
        NotDone::Refused(error) => {
            (StatusCode::CONFLICT, Json(Conflict { error, current: current(state, id).await })).into_response()
        }
        NotDone::Failed(why) => problem(StatusCode::SERVICE_UNAVAILABLE, why),
    }
}

/// The id of a user that was just entered. Empty: an administrator has removed the user meanwhile.
async fn id_of(state: &AdminState, appearance: Appearance) -> String {
    let find = move |backend: &dyn Backend| {
        let (found, _) = backend.users(&appearance.sip, Some(Source::Entered), None, USERS_MAX);
        found.into_iter().map(entry_of).find(|user| user.appearance == appearance).map(|user| user.id)
    };
    state.scans.run(state.backend(), find).await.ok().flatten().unwrap_or_default()
}

/// Without blanks around the texts. An address may lack its `sip:`.
fn listed(id: String, entered: EnteredUser) -> ListedUser {
    let trimmed = |text: String| text.trim().to_owned();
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
    };
    ListedUser { id, appearance, person }
}

fn field_problems(user: &ListedUser, backend: &dyn Backend) -> Vec<FieldProblemView> {
    let unlinked = user.appearance.system.as_deref().and_then(|system| backend.unlinked_system(system));
    let faults = faults_of(&user.appearance).into_iter().chain(unlinked).map(|fault| FieldProblemView {
        field: if fault.key == "sip" { "user".to_owned() } else { fault.key },
        says: fault.allowed,
        remedy: fault.remedy,
    });
    let Person { name, department, title, mail } = &user.person;
    let texts = [("name", name), ("department", department), ("title", title), ("mail", mail)];
    let long = texts.into_iter().filter(|(_, text)| text.chars().count() > PERSON_CHARS_MAX);
    let long = long.map(|(field, _)| FieldProblemView {
        field: field.to_owned(),
        says: format!("the text has more than {PERSON_CHARS_MAX} characters"),
        remedy: "shorten it".to_owned(),
    });
    faults.chain(long).collect()
}

#[derive(Serialize)]
struct Invalid {
    error: String,
    fields: Vec<FieldProblemView>,
}

fn unfit(fields: Vec<FieldProblemView>) -> Response {
    let details: Vec<String> =
        fields.iter().map(|one| format!("{}: {}; {}", one.field, one.says, one.remedy)).collect();
    (StatusCode::UNPROCESSABLE_ENTITY, Json(Invalid { error: details.join(". "), fields })).into_response()
}

/// An entry as the list shows it, to compare it with others.
pub(super) fn entry_of(view: ListedUserView) -> ListedUser {
    let appearance = Appearance {
        sip: view.user,
        line: view.line,
        device: view.device,
        partition: view.partition,
        licensed: view.is_licensed,
        system: view.system,
    };
    let person = Person { name: view.name, department: view.department, title: view.title, mail: view.mail };
    ListedUser { id: view.id, appearance, person }
}
