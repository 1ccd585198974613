//! `POST /api/v1/phone/number`: what a typed or pasted text would call.

use std::sync::Arc;

use axum::extract::State;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use lyncpin_admin::http::json_body::{JsonBody, RequestBody};
use lyncpin_admin::http::response::answer;
use lyncpin_admin::routes::audit::Audit;
use lyncpin_admin::routes::table::RouteTable;
use lyncpin_admin::view::role::Role;
use serde::Deserialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::identity::Owner;
use super::state::{PhoneState, Shared};
use crate::phone_page::target::ReadingView;

pub(super) fn declare(table: &mut RouteTable<PhoneState>) {
    table.add(routes!(read_number), Role::User, Audit::None);
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NumberRequest {
    /// As a person has typed or pasted it.
    text: String,
}

impl RequestBody for NumberRequest {
    const EXAMPLE: &str = r#"{"text": "Tel.: +49 69 5550 x12"}"#;
}

/// Show what a command with this text would call. It dials nothing.
///
/// The text is in the body because it may have a PIN, and proxies log addresses.
#[utoipa::path(
    post, path = "/api/v1/phone/number", operation_id = "readNumber", tag = "Phone",
    request_body(content = NumberRequest, example = json!({"text": "Tel.: +49 69 5550 x12"})),
    responses((status = 200, body = ReadingView, description = "Also if the text is no number.")),
)]
async fn read_number(
    State(state): Shared,
    Extension(owner): Extension<Arc<Owner>>,
    JsonBody(NumberRequest { text }): JsonBody<NumberRequest>,
) -> Response {
    match state.page() {
        Ok(phones) => Json(phones.reading_view(&owner.user, &phones.names.to_sip(&text).await)).into_response(),
        Err(error) => answer(Err(error)),
    }
}
