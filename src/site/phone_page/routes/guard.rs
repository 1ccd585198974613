//! Admits requests to the routes of the phone page.

use std::sync::Arc;

use axum::extract::{ConnectInfo, Request, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use lyncpin_admin::auth::identity::catch_up;
use lyncpin_admin::http::rate_limit::too_fast;
use lyncpin_admin::http::response::error_response;
use lyncpin_admin::http::{Caller, OPERATOR_HEADER};
use lyncpin_admin::routes::table::{Access, Policies};
use lyncpin_admin::view::role::Role;
use lyncpin_proto::machine::access::Action;
use lyncpin_proto::machine::transaction::fingerprint;

use super::bearer::Bearer;
use super::command::{DEADLINE_HEADER, command_error_response};
use super::state::PhoneState;
use crate::accounts::phone_problem::{PhoneErrorCode, phone_error_response};
use crate::people::People;
use crate::phone_page::phone_order::PhoneCommandError;

/// The checks before each request. A page of another site can neither send the token nor the header that signing in
/// requires.
pub(super) async fn guard(
    State((state, policies)): State<(Arc<PhoneState>, Arc<Policies>)>,
    ConnectInfo(Caller(from)): ConnectInfo<Caller>,
    mut request: Request,
    next: Next,
) -> Response {
    let access = policies.find(&request).map(|policy| policy.access);
    if !matches!(access, None | Some(Access::SignIn | Access::Token(_) | Access::Role(Role::User))) {
        return error_response(StatusCode::FORBIDDEN, "this requires a role at the admin page");
    }
    if let Ok(people) = state.backend().feature::<People>() {
        people.migration.wait().await;
        people.wait_for_registry().await;
    }
    if access == Some(Access::SignIn) {
        if let Some(refused) = too_fast(&state.rate_limit, from.ip()) {
            return refused;
        }
        if !request.headers().contains_key(OPERATOR_HEADER) {
            return error_response(StatusCode::FORBIDDEN, format!("signing in requires the header {OPERATOR_HEADER}"));
        }
        // In advance, because a second check of a password would count as another guess.
        if !request.method().is_safe() {
            catch_up(&*state.backend()).await;
        }
        return next.run(request).await;
    }
    let mut identified = identify(&state, request.headers(), access);
    if let Some(status) = identified.as_ref().err().map(|refused| refused.status()) {
        if let Some(refused) = too_fast(&state.rate_limit, from.ip()) {
            return refused;
        }
        if status == StatusCode::UNAUTHORIZED && request.headers().contains_key(header::AUTHORIZATION) {
            catch_up(&*state.backend()).await;
            identified = identify(&state, request.headers(), access);
        }
    }
    let bearer = match identified {
        Ok(bearer) => bearer,
        Err(refused) => return *refused,
    };
    if let Some(refused) = too_fast(&state.sign_in_rate_limit, fingerprint(bearer.id().as_bytes())) {
        return refused;
    }
    if let Bearer::SignIn(owner) = &bearer {
        request.extensions_mut().insert(owner.clone());
    }
    request.extensions_mut().insert(bearer);
    next.run(request).await
}

/// Err: the answer to a request that is not let in.
fn identify(state: &PhoneState, headers: &HeaderMap, access: Option<Access>) -> Result<Bearer, Box<Response>> {
    let Some(bearer) = Bearer::from_headers(headers).map(|bearer| bearer.at_present_address(state)) else {
        return Err(Box::new(phone_error_response(StatusCode::UNAUTHORIZED, PhoneErrorCode::SignedOut)));
    };
    let action = if let Some(Access::Token(scope)) = access { Action::CallApi(scope) } else { Action::UsePhone };
    Err(Box::new(match bearer.refusal(state, action) {
        Ok(None) => return Ok(bearer),
        Ok(Some(refusal @ PhoneErrorCode::TokenScope)) => phone_error_response(StatusCode::FORBIDDEN, refusal),
        Ok(Some(refusal)) => phone_error_response(StatusCode::UNAUTHORIZED, refusal),
        // For example, this node is starting. The page sends its command again.
        Err(_) if headers.contains_key(DEADLINE_HEADER) => command_error_response(PhoneCommandError::Late, true),
        Err(error) => error.into_response(),
    }))
}
