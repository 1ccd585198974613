//! The person's phone: its state, the choice among several, commands, and the search in the phone book.

use std::sync::Arc;

use axum::extract::{Query, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use lyncpin_core::numbers::number::Source;
use lyncpin_core::people::access::Role;
use lyncpin_core::people::user_index::user_hash;
use lyncpin_core::people::user_profile::Choice;
use lyncpin_http::Done;
use lyncpin_http::exchange::{JsonBody, RequestBody, error_response};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::Executed;
use lyncpin_http::routes::table::RouteTable;
use lyncpin_node::runtime::spawn_task;
use lyncpin_people::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use lyncpin_people::phone_book::view::DirectoryEntryView;
use lyncpin_people::user_list::feature::Users;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::routes;

use super::command::{CommandErrors, CommandHeaders, command_error_response, read_command};
use super::guard::Owner;
use super::number::NumberSource;
use super::{PhoneState, Shared};
use crate::commands::PhoneAction;
use crate::people::Lists;
use crate::view::{AppearanceView, PeopleView, PhoneCommand, PhoneView};

/// People in one answer of the phone book.
const FOUND_MAX: usize = 20;

pub(super) fn declare(table: &mut RouteTable<PhoneState>) {
    table.add(routes!(phone), Role::User, Audit::None);
    table.add(routes!(appearances), Role::User, Audit::None);
    table.add(routes!(choose), Role::User, Audit::None);
    table.add(routes!(command), Role::User, Audit::None);
    table.add(routes!(people), Role::User, Audit::None);
    table.add(routes!(phone_book), Role::User, Audit::None);
}

#[derive(Deserialize)]
#[serde(transparent)]
struct ChosenPhone(Choice);

impl RequestBody for ChosenPhone {
    const EXAMPLE: &str = r#"{"line": "tel:+14255550101;ext=5101", "device": "5101"}"#;
}

impl RequestBody for PhoneCommand {
    const EXAMPLE: &str = r#"{"do": "call", "number": "5102"}"#;
}

/// The signed-in person's phone, with its calls.
#[utoipa::path(
    get, path = "/api/v1/phone", operation_id = "phone", tag = "Phone",
    responses((status = 200, body = PhoneView, description = "Its present state.")),
)]
async fn phone(State(state): Shared, Extension(owner): Extension<Arc<Owner>>) -> Result<Json<PhoneView>, PhoneError> {
    let page = state.page()?;
    page.pages.touch(&owner.user);
    Ok(Json(page.draw(&owner.user)))
}

/// The lines and phones that the person may control.
#[utoipa::path(
    get, path = "/api/v1/phone/appearances", operation_id = "appearances", tag = "Phone",
    responses((status = 200, body = Vec<AppearanceView>, description = "Every one of them.")),
)]
async fn appearances(
    State(state): Shared,
    Extension(owner): Extension<Arc<Owner>>,
) -> Result<Json<Vec<AppearanceView>>, PhoneError> {
    Ok(Json(state.page()?.appearances(&owner.user).await))
}

/// Control another phone. The person's sessions, also that of Lync, move to it.
#[utoipa::path(
    put, path = "/api/v1/phone/appearance", operation_id = "chooseAppearance", tag = "Phone",
    params(CommandHeaders),
    request_body(content = Choice, example = json!({"line": "tel:+14255550101;ext=5101", "device": "5101"})),
    responses(Executed, CommandErrors),
)]
async fn choose(
    State(state): Shared,
    Extension(owner): Extension<Arc<Owner>>,
    headers: HeaderMap,
    JsonBody(ChosenPhone(choice)): JsonBody<ChosenPhone>,
) -> Response {
    submit(state, owner.user.clone(), &headers, PhoneAction::Choose(choice), Done::into_response).await
}

/// The query parameters of a command.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct CommandParameters {
    /// With `pick_up`: the colleague's `ringing_call`. The command is refused unless that call still rings there.
    ringing_call: Option<String>,
    /// With `call` to a parking space: the `id` of the parked call. The command is refused unless that caller still waits
    /// there.
    parked_call: Option<String>,
    /// For the front desk, with `forward`, `do_not_disturb` or `away_text`: the `id` of the colleague whose phone it changes.
    /// Calls can only be forwarded to another colleague.
    colleague: Option<String>,
    /// Who has written the number. Default: `program`. If the person must choose among its readings, the command is
    /// refused with the code `ambiguous_number`.
    #[param(inline)]
    source: Option<NumberSource>,
}

/// Send a command to the person's own phone. The front desk can send some to a colleague's.
#[utoipa::path(
    post, path = "/api/v1/phone/command", operation_id = "phoneCommand", tag = "Phone",
    params(CommandHeaders, CommandParameters),
    request_body(content = PhoneCommand, example = json!({"do": "call", "number": "5102"})),
    responses(Executed, CommandErrors),
)]
async fn command(
    State(state): Shared,
    Extension(owner): Extension<Arc<Owner>>,
    headers: HeaderMap,
    Query(CommandParameters { ringing_call, parked_call, colleague, source }): Query<CommandParameters>,
    JsonBody(command): JsonBody<PhoneCommand>,
) -> Response {
    let call = if matches!(command, PhoneCommand::PickUp { .. }) { ringing_call } else { parked_call };
    let source = source.map_or(Source::Program, Source::from);
    let action = match colleague {
        Some(colleague) => PhoneAction::Cover { colleague, command, source },
        None => PhoneAction::Command { command, source, call },
    };
    submit(state, owner.user.clone(), &headers, action, Done::into_response).await
}

/// `success` makes the answer if the action is carried out.
pub(super) async fn submit(
    state: Arc<PhoneState>,
    user: String,
    headers: &HeaderMap,
    action: PhoneAction,
    success: fn(Done) -> Response,
) -> Response {
    let request = match read_command(action, headers) {
        Ok(request) => request,
        Err(error) => return error_response(StatusCode::BAD_REQUEST, error.to_string()),
    };
    let has_deadline = request.deadline.is_some();
    // In a task of its own: if the page is closed, a command must not stop half-way.
    let done = spawn_task(async move { state.page()?.submit(&user, request).await });
    match done.await {
        Ok(Ok(done)) => success(done),
        Ok(Err(error)) => command_error_response(error, has_deadline),
        Err(_) => PhoneErrorCode::Internal.failed().into_response(),
    }
}

/// The person's favourites and colleagues, with the state of their phones.
#[utoipa::path(
    get, path = "/api/v1/phone/people", operation_id = "phonePeople", tag = "Phone",
    responses((status = 200, body = PeopleView, description = "Both lists.")),
)]
async fn people(State(state): Shared, Extension(owner): Extension<Arc<Owner>>) -> Result<Json<PeopleView>, PhoneError> {
    Ok(Json(Lists::default().changes(&*state.page()?, &owner.user).cloned().unwrap_or_default()))
}

/// The query of a search in the phone book.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct Parameters {
    #[serde(default)]
    #[param(example = "ager")]
    search: String,
}

/// The first matches in the phone book, and the count of all matches.
#[derive(Serialize, ToSchema)]
struct Found {
    total: usize,
    entries: Vec<DirectoryEntryView>,
}

/// Find colleagues and contacts by name, department or number.
#[utoipa::path(
    get, path = "/api/v1/phone/directory", operation_id = "phoneDirectory", tag = "Phone",
    params(Parameters),
    responses((status = 200, body = inline(Found), description = "At most 20 of them.")),
)]
async fn phone_book(
    State(state): Shared,
    Extension(owner): Extension<Arc<Owner>>,
    Query(Parameters { search }): Query<Parameters>,
) -> Response {
    let page = state.page();
    let finding = state.scans.run(state.backend(), move |backend| {
        let (own, own_total) =
            page.as_ref().map(|page| page.find_own_contacts(&owner.user, &search, FOUND_MAX)).unwrap_or_default();
        let (mut others, total) = backend
            .feature::<Users>()
            .map(|users| users.phone_book_entries(&search, None, FOUND_MAX))
            .unwrap_or_default();
        for entry in &mut others {
            entry.away_text = page.as_ref().map(|page| page.away_text(user_hash(&entry.user))).unwrap_or_default();
        }
        Json(Found { total: own_total + total, entries: own.into_iter().chain(others).take(FOUND_MAX).collect() })
    });
    finding.await.into_response()
}
