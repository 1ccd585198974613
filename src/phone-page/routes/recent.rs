//! The calls of the last week, the call-backs, and the names that a person gives to numbers.

use std::sync::Arc;

use axum::extract::{Query, State};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use lyncpin_http::exchange::{JsonBody, RequestBody};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Executed, Failed, Refused};
use lyncpin_http::routes::table::RouteTable;
use lyncpin_http::{Done, Role};
use lyncpin_people::accounts::phone_problem::PhoneError;
use serde::Deserialize;
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::routes;

use super::guard::Owner;
use super::{PhoneState, Shared};
use crate::call_backs::{CallBackRequest, RecipientView};
use crate::view::RecentCallView;

pub(super) fn declare(table: &mut RouteTable<PhoneState>) {
    table.add(routes!(week), Role::User, Audit::None);
    table.add(routes!(recipient), Role::User, Audit::None);
    table.add(routes!(ask_call_back), Role::User, Audit::None);
    table.add(routes!(settle), Role::User, Audit::None);
    table.add(routes!(settle_all), Role::User, Audit::None);
    table.add(routes!(reopen), Role::User, Audit::None);
    table.add(routes!(name_number), Role::User, Audit::None);
}

/// The person's recent calls, with up to 1,000 of the last week.
#[utoipa::path(
    get, path = "/api/v1/phone/recent", operation_id = "recentCalls", tag = "Phone",
    responses((status = 200, body = Vec<RecentCallView>, description = "Newest first.")),
)]
async fn week(State(state): Shared, Extension(owner): Extension<Arc<Owner>>) -> Result<Response, PhoneError> {
    let page = state.page()?;
    Ok(state.scans.run(state.backend(), move |_| Json(page.week_view(&owner.user))).await.into_response())
}

/// The colleague who would get a message.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct Colleague {
    /// The colleague's number.
    #[param(example = "5102")]
    number: String,
}

/// Show how a colleague would learn of a message.
#[utoipa::path(
    get, path = "/api/v1/phone/call-back", operation_id = "messageRecipient", tag = "Phone",
    params(Colleague),
    responses((status = 200, body = RecipientView, description = "Nothing is stored or sent."), Refused, Failed),
)]
async fn recipient(
    State(state): Shared,
    Extension(owner): Extension<Arc<Owner>>,
    Query(Colleague { number }): Query<Colleague>,
) -> Result<Json<RecipientView>, PhoneError> {
    state.page()?.recipient_view(&owner.user, &number).map(Json)
}

impl RequestBody for CallBackRequest {
    const EXAMPLE: &str = r#"{"call": "1", "number": "5102", "text": "About the offer"}"#;
}

/// Give a colleague a call-back for the other party of a call, which continues. The colleague may also get a mail.
#[utoipa::path(
    post, path = "/api/v1/phone/call-back", operation_id = "askCallBack", tag = "Phone",
    request_body = CallBackRequest,
    responses(Executed, Refused, Failed),
)]
async fn ask_call_back(
    State(state): Shared,
    Extension(owner): Extension<Arc<Owner>>,
    JsonBody(request): JsonBody<CallBackRequest>,
) -> Result<Done, PhoneError> {
    let phone = state.page()?.draw(&owner.user);
    state.page()?.request_call_back(&owner.user, &phone.calls, &request).await?;
    Ok(Done::new("done"))
}

/// Both members are those of a recent call.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct DoneRequest {
    number: String,
    at_ms: u64,
}

impl RequestBody for DoneRequest {
    const EXAMPLE: &str = r#"{"number": "tel:+4930555012", "at_ms": 1800000000000}"#;
}

/// Settle a message, or a missed call and the earlier ones of its caller, also for the person's teams.
#[utoipa::path(
    post, path = "/api/v1/phone/done", operation_id = "settleCallBack", tag = "Phone",
    request_body = DoneRequest,
    responses(Executed, Refused, Failed),
)]
async fn settle(
    State(state): Shared,
    Extension(owner): Extension<Arc<Owner>>,
    JsonBody(DoneRequest { number, at_ms }): JsonBody<DoneRequest>,
) -> Result<Done, PhoneError> {
    state.page()?.close_for_caller(&owner.user, &number, at_ms).await?;
    Ok(Done::new("done"))
}

/// Open a settled call-back again for its whole team, because the caller was not reached.
#[utoipa::path(
    post, path = "/api/v1/phone/not-reached", operation_id = "reopenCallBack", tag = "Phone",
    request_body = DoneRequest,
    responses(Executed, Refused, Failed),
)]
async fn reopen(
    State(state): Shared,
    Extension(owner): Extension<Arc<Owner>>,
    JsonBody(DoneRequest { number, at_ms }): JsonBody<DoneRequest>,
) -> Result<Done, PhoneError> {
    state.page()?.reopen_caller(&owner.user, &number, at_ms).await?;
    Ok(Done::new("done"))
}

/// A call that began after `at_ms` stays open, because the person has not seen it.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct DoneAllRequest {
    at_ms: u64,
}

impl RequestBody for DoneAllRequest {
    const EXAMPLE: &str = r#"{"at_ms": 1800000000000}"#;
}

/// Settle all call-backs that the person has only as the front desk.
#[utoipa::path(
    post, path = "/api/v1/phone/done-all", operation_id = "settleFrontDesk", tag = "Phone",
    request_body = DoneAllRequest,
    responses(Executed, Refused, Failed),
)]
async fn settle_all(
    State(state): Shared,
    Extension(owner): Extension<Arc<Owner>>,
    JsonBody(DoneAllRequest { at_ms }): JsonBody<DoneAllRequest>,
) -> Result<Done, PhoneError> {
    state.page()?.close_for_front_desk(&owner.user, at_ms).await?;
    Ok(Done::new("done"))
}

/// A number, and the name under which the person wants to see it.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NameRequest {
    /// A `tel:` URI, as a recent call has it.
    number: String,
    /// Empty: the name is removed.
    name: String,
}

impl RequestBody for NameRequest {
    const EXAMPLE: &str = r#"{"number": "tel:+4930555012", "name": "Anna Sommer"}"#;
}

/// Give a number a name that only this person sees.
#[utoipa::path(
    put, path = "/api/v1/phone/contact", operation_id = "nameNumber", tag = "Phone",
    request_body = NameRequest,
    responses(Executed, Refused, Failed),
)]
async fn name_number(
    State(state): Shared,
    Extension(owner): Extension<Arc<Owner>>,
    JsonBody(NameRequest { number, name }): JsonBody<NameRequest>,
) -> Result<Done, PhoneError> {
    state.page()?.name_number(&owner.user, &number, &name).await?;
    Ok(Done::new("done"))
}
