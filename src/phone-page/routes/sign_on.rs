//! `/api/v1/phone/sign-on`: signing in to the phone page through the provider of single sign-on.

use axum::Json;
use axum::extract::{ConnectInfo, State};
use axum::response::Response;
use lyncpin_core::people::user_profile::PhoneAccount;
use lyncpin_http::exchange::{Caller, JsonBody};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Failed, Refused};
use lyncpin_http::routes::table::{Access, RouteTable};
use lyncpin_people::accounts::phone_problem::PhoneError;
use lyncpin_people::accounts::routes::sign_in::run_detached;
use lyncpin_people::sign_on::{SignOn, SignOnRequest, SignOnReturn, SignOnView, WaysView};
use utoipa_axum::routes;

use super::sign_in::{Verified, admit};
use super::{PhoneState, Shared};
use crate::provided::ProvidedPerson;
use crate::view::PhoneSignedInView;

pub(super) fn declare(table: &mut RouteTable<PhoneState>) {
    table.add(routes!(ways), Access::SignIn, Audit::None);
    table.add(routes!(begin), Access::SignIn, Audit::None);
    table.add(routes!(finish), Access::SignIn, Audit::None);
}

/// How people can sign in to this page.
#[utoipa::path(
    get, path = "/api/v1/phone/sign-on", operation_id = "phoneSignInWays", tag = "Phone",
    responses((status = 200, body = WaysView, description = "The sign-in methods.")),
)]
async fn ways(State(state): Shared) -> Json<WaysView> {
    Json(WaysView::of(&*state.backend()))
}

/// Begin a sign-in through the provider of single sign-on.
#[utoipa::path(
    post, path = "/api/v1/phone/sign-on", operation_id = "beginPhoneSignOn", tag = "Phone",
    request_body = SignOnRequest,
    responses((status = 200, body = SignOnView, description = "Where the browser signs in."), Refused, Failed),
)]
async fn begin(
    State(state): Shared,
    JsonBody(request): JsonBody<SignOnRequest>,
) -> Result<Json<SignOnView>, PhoneError> {
    SignOn::begin(&*state.backend(), request).await.map(Json)
}

/// Finish that sign-in, at any node of the pair.
#[utoipa::path(
    put, path = "/api/v1/phone/sign-on", operation_id = "finishPhoneSignOn", tag = "Phone",
    request_body = SignOnReturn,
    responses((status = 200, body = PhoneSignedInView, description = "The token for further requests."), Refused, Failed),
)]
async fn finish(
    State(state): Shared,
    ConnectInfo(Caller(from)): ConnectInfo<Caller>,
    JsonBody(returned): JsonBody<SignOnReturn>,
) -> Result<Response, PhoneError> {
    let node = state.backend();
    let page = state.page();
    let finishing = async move {
        let sign_on = node.feature::<SignOn>()?;
        page?.person_of(&sign_on, returned).await
    };
    let ProvidedPerson { user, provided, password_set_ms } = run_detached(finishing).await?;
    let account = PhoneAccount::Provider;
    Ok(admit(&state, Verified { user, account, password_set_ms, provided: Some(provided) }, from).await)
}
