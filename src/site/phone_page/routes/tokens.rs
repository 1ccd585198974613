//! `/api/v1/phone/tokens`: a person's own tokens for programs.

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use lyncpin_admin::http::json_body::JsonBody;
use lyncpin_admin::http::response::answer;
use lyncpin_admin::routes::audit::Audit;
use lyncpin_admin::routes::responses::Executed;
use lyncpin_admin::routes::table::RouteTable;
use lyncpin_admin::view::role::Role;
use lyncpin_node::logging::AUDIT;
use tracing::info;
use utoipa_axum::routes;

use super::identity::Owner;
use super::state::{PhoneState, Shared};
use crate::accounts::phone_holders::has_ended;
use crate::phone_page::api_token;
use crate::phone_page::token_view::{CreatedTokenView, NewToken, TokenView};

pub(super) fn declare(table: &mut RouteTable<PhoneState>) {
    table.add(routes!(list), Role::User, Audit::None);
    table.add(routes!(add), Role::User, Audit::None);
    table.add(routes!(revoke), Role::User, Audit::None);
}

/// The person's tokens.
#[utoipa::path(
    get, path = "/api/v1/phone/tokens", operation_id = "personalTokens", tag = "Phone",
    responses((status = 200, body = Vec<TokenView>, description = "Oldest first.")),
)]
async fn list(State(state): Shared, Extension(owner): Extension<Arc<Owner>>) -> Response {
    let node = state.backend();
    let tokens = node.phone().and_then(|backend| {
        let mut tokens = backend.load(&owner.user)?.tokens;
        let book = node.accounts()?.load()?;
        tokens.all.retain(|token| !has_ended(&book, &owner.user, token));
        Ok(tokens)
    });
    match tokens {
        Ok(tokens) => Json(tokens.all.into_iter().map(TokenView::from).collect::<Vec<_>>()).into_response(),
        Err(error) => answer(Err(error)),
    }
}

/// Create a token that dials from the person's phone, or reads its call events.
#[utoipa::path(
    post, path = "/api/v1/phone/tokens", operation_id = "addPersonalToken", tag = "Phone",
    request_body = NewToken,
    responses((status = 200, body = CreatedTokenView, description = "The token, which is shown only once.")),
)]
async fn add(
    State(state): Shared,
    Extension(owner): Extension<Arc<Owner>>,
    JsonBody(new): JsonBody<NewToken>,
) -> Response {
    let name = new.name.clone();
    let scope = new.scope.name();
    let issuing =
        async { api_token::issue(&*state.backend(), Some((owner.user.clone(), state.sign_in_of(&owner)?)), new).await };
    match issuing.await {
        Ok(created) => {
            info!(target: AUDIT, user = owner.user, name, scope, "audit: a person added a token");
            Json(created).into_response()
        }
        Err(error) => answer(Err(error)),
    }
}

/// Revoke a token. Its open streams end.
#[utoipa::path(
    delete, path = "/api/v1/phone/tokens/{id}", operation_id = "revokePersonalToken", tag = "Phone",
    params(("id" = String, Path, description = "As in the list.")),
    responses(Executed),
)]
async fn revoke(State(state): Shared, Extension(owner): Extension<Arc<Owner>>, Path(id): Path<String>) -> Response {
    let revoked = api_token::revoke(&*state.backend(), Some(owner.user.clone()), id).await;
    if let Ok(done) = &revoked {
        info!(target: AUDIT, user = owner.user, outcome = done.done, "audit: a person revoked a token");
    }
    answer(revoked)
}
