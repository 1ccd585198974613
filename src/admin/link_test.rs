//! `POST /api/v1/links/{link}/test`: logs in to a phone system and tries a phone, without a call.

use axum::Json;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use serde::Deserialize;

use super::api::answer;
use super::json_body::{JsonBody, RequestBody};
use super::problem::problem;
use super::state::Shared;

const PHONE_CHARS_MAX: usize = 128;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct LinkTestRequest {
    /// As the phone system names it. Empty: only the login is tested.
    #[serde(default)]
    phone: String,
}

impl RequestBody for LinkTestRequest {
    const EXAMPLE: &str = r#"{"phone": "5101"}"#;
}

pub(super) async fn test(
    State(state): Shared,
    Path(link): Path<String>,
    JsonBody(LinkTestRequest { phone }): JsonBody<LinkTestRequest>,
) -> Response {
    let phone = phone.trim().to_owned();
    if phone.chars().count() > PHONE_CHARS_MAX || phone.chars().any(char::is_control) {
        return problem(StatusCode::BAD_REQUEST, "expected the name of a phone, as the phone system writes it");
    }
    match state.backend().test_link(link, Some(phone).filter(|phone| !phone.is_empty())).await {
        Ok(found) => Json(found).into_response(),
        Err(why) => answer(Err(why)),
    }
}
