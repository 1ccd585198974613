//! `POST /api/v1/links/{link}/test`: logs in to a phone system and tries a phone, without a call.

use axum::Json;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::response::ErrorResponse;
use lyncpin_core::people::access::Role;
use lyncpin_http::exchange::{JsonBody, RequestBody, error_response};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Failed, Refused};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::RouteTable;
use lyncpin_http::{ApiError, Refusal};
use serde::Deserialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use crate::phone_check::PhoneCheck;
use crate::phone_check::phone_systems::LinkTestView;

const PHONE_CHARS_MAX: usize = 128;
pub const NO_PHONE: &str = "expected the name of a phone, as the phone system writes it";

pub(super) fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(test), Role::Operator, Audit::Change("tested a phone over"));
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = LinkTestWish)]
pub(super) struct LinkTestRequest {
    /// As the phone system names it. Empty: only the login is tested.
    #[serde(default)]
    phone: String,
}

impl RequestBody for LinkTestRequest {
    const EXAMPLE: &str = r#"{"phone": "5101"}"#;
}

pub(crate) fn may_name_phone(text: &str) -> bool {
    text.chars().count() <= PHONE_CHARS_MAX && !text.contains(char::is_control)
}

/// Log in to a phone system, and list what users can do with a phone. No phone rings.
#[utoipa::path(
    post, path = "/api/v1/links/{link}/test", operation_id = "testLink", tag = "Look",
    params(("link" = String, Path, example = "cm1")),
    request_body(content = LinkTestRequest, example = json!({"phone": "5101"})),
    responses(
        (
            status = 200,
            body = LinkTestView,
            description = "The result for each function, with a remedy for each failure.",
        ),
        Refused,
        Failed,
    ),
)]
async fn test(
    State(state): Shared,
    Path(link): Path<String>,
    JsonBody(LinkTestRequest { phone }): JsonBody<LinkTestRequest>,
) -> Result<Json<LinkTestView>, ErrorResponse> {
    let phone = phone.trim().to_owned();
    if !may_name_phone(&phone) {
        return Err(error_response(StatusCode::BAD_REQUEST, NO_PHONE).into());
    }
    let check = state
        .backend()
        .feature::<PhoneCheck>()
        .map_err(|_| ApiError::from(Refusal::NoSuchLink { link: link.clone() }))?;
    Ok(Json(check.link_tests.run(&link, Some(phone).filter(|phone| !phone.is_empty())).await?))
}
