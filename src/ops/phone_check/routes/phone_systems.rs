//! The phone systems, their extensions, and the test calls.

use axum::extract::{Path, Query, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use lyncpin_core::numbers::number::Source;
use lyncpin_core::people::access::Role;
use lyncpin_http::ApiError;
use lyncpin_http::exchange::{AuditDetail, JsonBody, RequestBody, error_response};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Executed, Failed, Refused};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::RouteTable;
use lyncpin_node::trace::masked;
use lyncpin_phone_page::routes::number::NumberSource;
use serde::Deserialize;
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::routes;

use super::link_test::{NO_PHONE, may_name_phone};
use crate::phone_check::PhoneCheck;
use crate::phone_check::caller_form::CallerTestView;
use crate::phone_check::phone_systems::{ExtensionView, PhoneSystemView, ServiceResultsView};

pub(super) fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(list), Role::Operator, Audit::None);
    table.add(routes!(services), Role::Viewer, Audit::None);
    table.add(routes!(extensions), Role::Operator, Audit::None);
    table.add(routes!(call), Role::Operator, Audit::DetailedChange("placed a test call over"));
    table.add(routes!(test_caller), Role::Administrator, Audit::DetailedChange("waited for a test call over"));
}

/// The phone systems that a user's entry can name.
#[utoipa::path(
    get, path = "/api/v1/systems", operation_id = "phoneSystems", tag = "Look",
    responses((status = 200, body = Vec<PhoneSystemView>, description = "The default one first."), Refused),
)]
async fn list(State(state): Shared) -> Result<Json<Vec<PhoneSystemView>>, ApiError> {
    Ok(Json(PhoneCheck::running(&*state.backend())?.list()))
}

/// How often the phone systems have done and refused each service of a client.
#[utoipa::path(
    get, path = "/api/v1/services", operation_id = "services", tag = "Look",
    responses((status = 200, body = Vec<ServiceResultsView>, description = "For each link of each node that answers."), Refused),
)]
async fn services(State(state): Shared) -> Result<Json<Vec<ServiceResultsView>>, ApiError> {
    Ok(Json(PhoneCheck::running(&*state.backend())?.services().await))
}

/// Log in to a phone system, and list its extensions. Only Asterisk and Genesys PureConnect can do that.
#[utoipa::path(
    get, path = "/api/v1/links/{link}/extensions", operation_id = "extensions", tag = "Look",
    params(("link" = String, Path)),
    responses((status = 200, body = Vec<ExtensionView>, description = "Sorted by number."), Refused, Failed),
)]
async fn extensions(State(state): Shared, Path(link): Path<String>) -> Result<Json<Vec<ExtensionView>>, ApiError> {
    PhoneCheck::running(&*state.backend())?.extensions(link).await.map(Json)
}

/// A phone, and the number that it calls as a test.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct TestCall {
    /// The calling phone, as the phone system names it.
    #[schema(example = "5101")]
    phone: String,
    /// As a user would type it. The dial plan translates it.
    #[schema(example = "5102")]
    number: String,
}

impl RequestBody for TestCall {
    const EXAMPLE: &str = r#"{"phone": "5101", "number": "5102"}"#;
}

/// The query of a test call.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct CallParameters {
    /// Who has written the number. Default: `program`.
    #[param(inline)]
    source: Option<NumberSource>,
}

/// Let a phone call a number. The call lasts until a person hangs up.
#[utoipa::path(
    post, path = "/api/v1/links/{link}/call", operation_id = "placeTestCall", tag = "Act",
    params(("link" = String, Path), CallParameters),
    request_body(content = TestCall),
    responses(Executed, Refused, Failed),
)]
async fn call(
    State(state): Shared,
    Path(link): Path<String>,
    Query(CallParameters { source }): Query<CallParameters>,
    JsonBody(call): JsonBody<TestCall>,
) -> Response {
    let source = source.map_or(Source::Program, Source::from);
    let phone = call.phone.trim().to_owned();
    if phone.is_empty() || !may_name_phone(&phone) {
        return error_response(StatusCode::BAD_REQUEST, NO_PHONE);
    }
    let detail = AuditDetail(format!("from {} to {}", masked(&phone), masked(&call.number)));
    let calling = async { PhoneCheck::running(&*state.backend())?.call(link, phone, call.number, source).await };
    (Extension(detail), calling.await).into_response()
}

/// An incoming call that the administrator is about to make.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct CallerTest {
    /// The phone that will ring, as the phone system names it.
    #[schema(example = "5101")]
    phone: String,
    /// The outside number that will call, in E.164 or national format.
    #[schema(example = "+491715550123")]
    number: String,
}

impl RequestBody for CallerTest {
    const EXAMPLE: &str = r#"{"phone": "5101", "number": "+491715550123"}"#;
}

/// Wait up to 50 s for a call from a known number, and find the form in which callers are reported.
#[utoipa::path(
    post, path = "/api/v1/links/{link}/caller-test", operation_id = "testCaller", tag = "Look",
    params(("link" = String, Path)),
    request_body(content = CallerTest),
    responses((status = 200, body = CallerTestView, description = "The phone has rung."), Refused, Failed),
)]
async fn test_caller(State(state): Shared, Path(link): Path<String>, JsonBody(test): JsonBody<CallerTest>) -> Response {
    let phone = test.phone.trim().to_owned();
    if phone.is_empty() || !may_name_phone(&phone) {
        return error_response(StatusCode::BAD_REQUEST, NO_PHONE);
    }
    let detail = Extension(AuditDetail(format!("at {}", masked(&phone))));
    let testing = async { PhoneCheck::running(&*state.backend())?.test_caller(&link, phone, &test.number).await };
    (detail, testing.await.map(Json)).into_response()
}
