//! `/api/v1/tokens`: the site's tokens, for a CRM's server and for monitoring.

use axum::extract::{Path, State};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use lyncpin_core::people::access::Role;
use lyncpin_http::exchange::{AuditDetail, JsonBody};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Executed, Failed, Refused};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::RouteTable;
use lyncpin_http::{ApiError, Done};
use lyncpin_people::accounts::phone_problem::PhoneError;
use utoipa_axum::routes;

use super::tokens;
use crate::tokens::{CreatedTokenView, NewToken, TokenView};

pub fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(list), Role::Administrator, Audit::None);
    table.add(routes!(add), Role::Administrator, Audit::DetailedChange("added a token"));
    table.add(routes!(revoke), Role::Administrator, Audit::DetailedChange("revoked the token"));
}

/// The site's tokens. While the phone page is off, only those with the scope `read` are valid and listed.
#[utoipa::path(
    get, path = "/api/v1/tokens", operation_id = "siteTokens", tag = "Account",
    responses((status = 200, body = Vec<TokenView>, description = "Oldest first."), Failed),
)]
async fn list(State(state): Shared) -> Result<Json<Vec<TokenView>>, ApiError> {
    Ok(Json(tokens::of_site(&*state.backend())?.all.into_iter().map(TokenView::from).collect()))
}

/// Create a token that dials for any person, reads all call events, or reads this API as a viewer.
#[utoipa::path(
    post, path = "/api/v1/tokens", operation_id = "addSiteToken", tag = "Account",
    request_body = NewToken,
    responses((status = 200, body = CreatedTokenView, description = "The token, which is shown only once."), Refused, Failed),
)]
async fn add(State(state): Shared, JsonBody(new): JsonBody<NewToken>) -> Result<Response, PhoneError> {
    let detail = AuditDetail(format!("{}, with the scope {}", new.name.trim(), new.scope.name()));
    let created = tokens::issue(&*state.backend(), None, new).await?;
    Ok((Extension(detail), Json(created)).into_response())
}

/// Revoke a token. Its open streams end.
#[utoipa::path(
    delete, path = "/api/v1/tokens/{id}", operation_id = "revokeSiteToken", tag = "Account",
    params(("id" = String, Path, description = "As in the list.")),
    responses(Executed, Refused, Failed),
)]
async fn revoke(State(state): Shared, Path(id): Path<String>) -> Result<Done, PhoneError> {
    tokens::revoke(&*state.backend(), None, id).await
}
