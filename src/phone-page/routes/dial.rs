//! `POST /api/v1/phone/dial`: a program places a call from a person's phone.

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use lyncpin_core::people::access::{AccountStatus, Action, Credential, Denial, decide};
use lyncpin_core::people::api_token::TokenScope;
use lyncpin_core::people::user_index::user_hash;
use lyncpin_http::Done;
use lyncpin_http::exchange::{JsonBody, RequestBody, error_response};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::table::{Access, RouteTable};
use lyncpin_node::logging::AUDIT;
use lyncpin_people::accounts::names::to_sip;
use lyncpin_people::accounts::phone_access::error_code_for_page;
use lyncpin_people::accounts::phone_problem::{PhoneErrorCode, phone_error_response};
use lyncpin_people::accounts::routes::accounts::phone_user;
use lyncpin_protocol::sip::transaction::fingerprint;
use serde::{Deserialize, Serialize};
use tracing::info;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::control::submit;
use super::guard::Bearer;
use super::{PhoneState, Shared};
use crate::commands::{DialKey, PhoneAction};

const KEY_BYTES_MAX: usize = 255;

pub(super) fn declare(table: &mut RouteTable<PhoneState>) {
    table.add(routes!(dial), Access::Token(TokenScope::Dial), Audit::None);
}

/// The number to call, and the user whose phone calls it.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct DialRequest {
    /// A number as people write it, or a colleague's mail or SIP address. Keys after commas are sent after the answer.
    number: String,
    /// The mail address or SIP address of the person whose phone dials. A token of the site requires it.
    user: Option<String>,
}

/// The result of placing a call.
#[derive(Serialize, ToSchema)]
struct DialledView {
    done: String,
    /// The same as in the first events of this call. Null: it is not known.
    #[schema(required)]
    pbx_id: Option<String>,
}

impl RequestBody for DialRequest {
    const EXAMPLE: &str = r#"{"number": "+14255550102", "user": "alice@contoso.com"}"#;
}

/// Place a call, with a token of the scope dial. A present call is held.
///
/// For 24 hours, a request with the same Idempotency-Key for the same person gets the first one's result, at either
/// node. If that result was lost with a node, it gets 503 with the code `maybe_dialled`. It never dials again.
#[utoipa::path(
    post, path = "/api/v1/phone/dial", operation_id = "dial", tag = "Phone",
    params(("Idempotency-Key" = Option<String>, Header, description = "Random, such as a UUID.", nullable = false)),
    request_body(content = DialRequest, example = json!({"number": "5102"})),
    responses((status = 200, body = DialledView, description = "The phone has dialled.")),
)]
async fn dial(
    State(state): Shared,
    Extension(bearer): Extension<Bearer>,
    headers: HeaderMap,
    JsonBody(DialRequest { number, user }): JsonBody<DialRequest>,
) -> Response {
    let key = headers.get("idempotency-key").map(|key| key.as_bytes());
    if key.is_some_and(|key| !(1..=KEY_BYTES_MAX).contains(&key.len())) {
        return error_response(
            StatusCode::BAD_REQUEST,
            format!("Idempotency-Key must have 1 to {KEY_BYTES_MAX} bytes"),
        );
    }
    let key = key.map(|key| DialKey { id: fingerprint(key), request: fingerprint(&[number.as_bytes(), key].concat()) });

    let user = match user {
        Some(user) => Some(to_sip(&*state.backend(), &user).await),
        None => None,
    };
    if let Some(own) = bearer.user()
        && let Some(named) = user.as_deref()
        && user_hash(own) != user_hash(named)
    {
        return phone_error_response(StatusCode::FORBIDDEN, PhoneErrorCode::TokenScope);
    }
    // A personal token dials for its own user. With any other token, the request must name the user.
    let user = match (bearer.user(), user) {
        (Some(own), _) => Some(own.to_owned()),
        (None, Some(named)) => phone_user(&named).unwrap_or_default(),
        (None, None) => None,
    };
    let Some(user) = user else { return PhoneErrorCode::UnknownUser.refused().into_response() };
    // The guard has not seen the person for whom a token of the site dials.
    let person = state.page().ok().map(|page| page.person_status(&user));
    let dial = TokenScope::Dial;
    match decide(Credential::Token(dial), AccountStatus::Valid, person, Action::CallApi(dial)) {
        Ok(()) => {}
        Err(Denial::Missing) => return PhoneErrorCode::UnknownUser.refused().into_response(),
        Err(denial) => {
            let error = error_code_for_page(denial).refused();
            if let Ok(page) = state.page() {
                page.record_failure(&user, &PhoneAction::Dial { number, key }, None, &error);
            }
            return error.into_response();
        }
    }

    info!(target: AUDIT, user, token = bearer.id(), "audit: a program requested a call");
    let dialled = |Done { done, pbx_id, .. }| Json(DialledView { done, pbx_id }).into_response();
    submit(state, user, &headers, PhoneAction::Dial { number, key }, dialled).await
}
