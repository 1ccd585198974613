//! `/api/v1/phone/tokens`: a person's own tokens for programs.

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::{Extension, Json};
use lyncpin_core::people::access::Role;
use lyncpin_http::Done;
use lyncpin_http::exchange::JsonBody;
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::Executed;
use lyncpin_http::routes::table::RouteTable;
use lyncpin_node::logging::AUDIT;
use lyncpin_people::accounts::phone_problem::PhoneError;
use lyncpin_people::accounts::profile_owners::has_ended;
use tracing::info;
use utoipa_axum::routes;

use super::guard::Owner;
use super::{PhoneState, Shared};
use crate::tokens::{self, CreatedTokenView, NewToken, TokenView};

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
async fn list(
    State(state): Shared,
    Extension(owner): Extension<Arc<Owner>>,
) -> Result<Json<Vec<TokenView>>, PhoneError> {
    let page = state.page()?;
    let book = page.accounts.load()?;
    let tokens = page.record(&owner.user).tokens.all.into_iter();
    Ok(Json(tokens.filter(|token| !has_ended(&book, &owner.user, token)).map(TokenView::from).collect()))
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
) -> Result<Json<CreatedTokenView>, PhoneError> {
    let name = new.name.clone();
    let scope = new.scope.name();
    let created = tokens::issue(&*state.backend(), Some((owner.user.clone(), state.sign_in_of(&owner)?)), new).await?;
    info!(target: AUDIT, user = owner.user, name, scope, "audit: a person added a token");
    Ok(Json(created))
}

/// Revoke a token. Its open streams end.
#[utoipa::path(
    delete, path = "/api/v1/phone/tokens/{id}", operation_id = "revokePersonalToken", tag = "Phone",
    params(("id" = String, Path, description = "As in the list.")),
    responses(Executed),
)]
async fn revoke(
    State(state): Shared,
    Extension(owner): Extension<Arc<Owner>>,
    Path(id): Path<String>,
) -> Result<Done, PhoneError> {
    let done = tokens::revoke(&*state.backend(), Some(owner.user.clone()), id).await?;
    info!(target: AUDIT, user = owner.user, outcome = done.done, "audit: a person revoked a token");
    Ok(done)
}
