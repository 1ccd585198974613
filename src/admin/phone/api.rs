//! Routes of the phone page.

use std::sync::Arc;

use axum::extract::{DefaultBodyLimit, Query, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post, put};
use axum::{Extension, Json, Router, middleware};
use serde::{Deserialize, Serialize};

use super::events::events;
use super::identity::{Owner, guard};
use super::order::{PhoneAction, PhoneOrder};
use super::own_password;
use super::sign_in::{me, sign_in, sign_out};
use super::state::{PhoneState, Shared};
use super::view::PhoneCommand;
use crate::admin::api::answer;
use crate::admin::backend::NotDone;
use crate::admin::json_body::{JsonBody, RequestBody};
use crate::admin::problem::problem;
use crate::admin::view::directory::DirectoryEntryView;
use crate::machine::personal_phone::Choice;

pub(super) const SIGN_IN: &str = "/api/v1/phone/sign-in";
const BODY_BYTES_MAX: usize = 16 * 1024;
/// People in one answer of the directory.
const FOUND_MAX: usize = 20;

pub fn routes(state: Arc<PhoneState>) -> Router {
    Router::new()
        .route("/api/v1/phone/sign-in", post(sign_in).delete(sign_out))
        .route("/api/v1/phone/me", get(me))
        .route("/api/v1/phone/password", put(own_password::change))
        .route("/api/v1/phone", get(phone))
        .route("/api/v1/phone/events", get(events))
        .route("/api/v1/phone/appearances", get(appearances))
        .route("/api/v1/phone/appearance", put(choose))
        .route("/api/v1/phone/command", post(command))
        .route("/api/v1/phone/directory", get(directory))
        .layer(DefaultBodyLimit::max(BODY_BYTES_MAX))
        .route_layer(middleware::from_fn_with_state(state.clone(), guard))
        .with_state(state)
}

async fn phone(State(state): Shared, Extension(owner): Extension<Arc<Owner>>) -> Response {
    match state.backend().phone().and_then(|backend| backend.watch(&owner.user)) {
        Ok(phone) => {
            let view = phone.borrow().clone();
            Json(&*view).into_response()
        }
        Err(why) => answer(Err(why)),
    }
}

async fn appearances(State(state): Shared, Extension(owner): Extension<Arc<Owner>>) -> Response {
    match state.backend().phone() {
        Ok(backend) => Json(backend.appearances(owner.user.clone()).await).into_response(),
        Err(why) => answer(Err(why)),
    }
}

impl RequestBody for Choice {
    const EXAMPLE: &str = r#"{"line": "tel:+14255550101;ext=5101", "device": "5101"}"#;
}

async fn choose(
    State(state): Shared,
    Extension(owner): Extension<Arc<Owner>>,
    headers: HeaderMap,
    JsonBody(choice): JsonBody<Choice>,
) -> Response {
    order(state, owner, &headers, PhoneAction::Choose(choice)).await
}

impl RequestBody for PhoneCommand {
    const EXAMPLE: &str = r#"{"do": "call", "number": "5102"}"#;
}

async fn command(
    State(state): Shared,
    Extension(owner): Extension<Arc<Owner>>,
    headers: HeaderMap,
    JsonBody(command): JsonBody<PhoneCommand>,
) -> Response {
    order(state, owner, &headers, PhoneAction::Command(command)).await
}

async fn order(state: Arc<PhoneState>, owner: Arc<Owner>, headers: &HeaderMap, action: PhoneAction) -> Response {
    let order = match PhoneOrder::read(action, headers) {
        Ok(order) => order,
        Err(why) => return problem(StatusCode::BAD_REQUEST, why.to_string()),
    };
    let has_deadline = order.deadline.is_some();
    // In a task of its own: if the page is closed, a command must not stop half-way.
    let done = tokio::spawn(async move { state.backend().phone()?.order(owner.user.clone(), order).await });
    match done.await {
        Ok(Ok(done)) => answer(Ok(done)),
        Ok(Err(why)) => why.response(has_deadline),
        Err(_) => answer(Err(NotDone::Failed("internal error; please report it to your administrator".to_owned()))),
    }
}

#[derive(Deserialize)]
struct Parameters {
    #[serde(default)]
    search: String,
}

#[derive(Serialize)]
struct Found {
    total: usize,
    entries: Vec<DirectoryEntryView>,
}

async fn directory(State(state): Shared, Query(Parameters { search }): Query<Parameters>) -> Response {
    let found = state.scans.run(state.backend(), move |backend| backend.directory(&search, None, FOUND_MAX)).await;
    match found {
        Ok((entries, total)) => Json(Found { total, entries }).into_response(),
        Err(unanswered) => unanswered.into_response(),
    }
}
