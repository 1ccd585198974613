//! `/api/v1/phone/holder`: who has a shared phone, and how the next shift takes it.

use std::sync::Arc;

use axum::extract::State;
use axum::{Extension, Json};
use lyncpin_core::people::user_profile::Choice;
use lyncpin_http::exchange::{JsonBody, RequestBody};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Executed, Failed, Refused};
use lyncpin_http::routes::table::RouteTable;
use lyncpin_http::{Done, Role};
use lyncpin_people::accounts::phone_problem::PhoneError;
use lyncpin_people::accounts::routes::sign_in::run_detached;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::guard::Owner;
use super::{PhoneState, Shared};
use crate::shared_phone;

pub(super) fn declare(table: &mut RouteTable<PhoneState>) {
    table.add(routes!(holder), Role::User, Audit::None);
    table.add(routes!(take), Role::User, Audit::None);
}

#[derive(Serialize, ToSchema)]
struct PhoneHolderView {
    /// From the phone book. Empty: it is not known, or no colleague is signed in.
    name: String,
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct WantedPhone {
    /// Another one of the person's phones, which can be chosen afterwards. Default: the present one.
    choice: Option<Choice>,
}

impl RequestBody for WantedPhone {
    const EXAMPLE: &str = "{}";
}

/// The colleague who is signed in at the person's shared phone.
#[utoipa::path(
    get, path = "/api/v1/phone/holder", operation_id = "phoneHolder", tag = "Phone",
    responses((status = 200, body = PhoneHolderView, description = "The colleague."), Refused, Failed),
)]
async fn holder(
    State(state): Shared,
    Extension(owner): Extension<Arc<Owner>>,
) -> Result<Json<PhoneHolderView>, PhoneError> {
    let page = state.page()?;
    let name = shared_phone::holder(&page, &owner.user).await.map(|holder| page.name_of(&holder));
    Ok(Json(PhoneHolderView { name: name.unwrap_or_default() }))
}

/// Take a shared phone, and sign its other people out. Refused during a call, and while one of them uses Lync.
#[utoipa::path(
    put, path = "/api/v1/phone/holder", operation_id = "takePhone", tag = "Phone",
    request_body(content = WantedPhone, example = json!({})),
    responses(Executed, Refused, Failed),
)]
async fn take(
    State(state): Shared,
    Extension(owner): Extension<Arc<Owner>>,
    JsonBody(WantedPhone { choice }): JsonBody<WantedPhone>,
) -> Result<Done, PhoneError> {
    let taking = async move {
        shared_phone::take(&*state.page()?, &owner.user, choice).await?;
        Ok::<_, PhoneError>(Done::new("the phone is free for you"))
    };
    run_detached(taking).await
}
