//! `POST /api/v1/phone/invitation`: an invited person chooses a password.

use axum::Json;
use axum::extract::{ConnectInfo, State};
use lyncpin_http::exchange::{Caller, JsonBody, RequestBody};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Failed, Refused};
use lyncpin_http::routes::table::{Access, RouteTable};
use lyncpin_node::logging::AUDIT;
use lyncpin_people::accounts::accepts_passwords;
use lyncpin_people::accounts::local_password::hashed;
use lyncpin_people::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use lyncpin_people::accounts::routes::sign_in::run_detached;
use lyncpin_people::registry::People;
use serde::{Deserialize, Serialize};
use tracing::info;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::{PhoneState, Shared};

pub(super) fn declare(table: &mut RouteTable<PhoneState>) {
    table.add(routes!(accept), Access::SignIn, Audit::None);
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Acceptance {
    /// From the link.
    token: String,
    password: String,
}

impl RequestBody for Acceptance {
    const EXAMPLE: &str = r#"{"token": "lyncpin-invitation-...", "password": "..."}"#;
}

#[derive(Serialize, ToSchema)]
struct AcceptedView {
    /// The name with which the person signs in.
    name: String,
}

/// Use an invitation to choose a password.
#[utoipa::path(
    post, path = "/api/v1/phone/invitation", operation_id = "acceptInvitation", tag = "Phone",
    request_body = Acceptance,
    responses((status = 200, body = AcceptedView, description = "The account has this password."), Refused, Failed),
)]
async fn accept(
    State(state): Shared,
    ConnectInfo(Caller(from)): ConnectInfo<Caller>,
    JsonBody(Acceptance { token, password }): JsonBody<Acceptance>,
) -> Result<Json<AcceptedView>, PhoneError> {
    let node = state.backend();
    let accepted = run_detached(async move {
        if !accepts_passwords(&*node) {
            return Err(PhoneErrorCode::PasswordsOff.refused());
        }
        let people = node.feature::<People>()?;
        // Before the hash, which is slow on purpose.
        people.invitee(&token)?;
        people.accept(&token, hashed(password).await?).await
    });
    let name = accepted.await?;
    info!(target: AUDIT, account = name, peer = %from, "audit: an invited person chose a password");
    Ok(Json(AcceptedView { name }))
}
