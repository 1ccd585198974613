//! Applies [`decide`] to a request of the admin API, and again for as long as its answer is a stream.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, BodyDataStream};
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::Response;
use futures_util::StreamExt;
use futures_util::stream::unfold;
use lyncpin_proto::config::Secret;
use lyncpin_proto::machine::access::{AccountStatus, Action, Denial, decide};
use tokio::time::timeout;

use super::state::AdminState;
use super::table::Access;
use crate::auth::identity::{Identity, Proof, has_quorum, identify, is_still_valid, unauthorized};
use crate::http::response::error_response;
use crate::view::role::Role;

/// A silent stream is checked this often.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// A request that has been let in.
pub(super) struct Pass {
    state: Arc<AdminState>,
    pub identity: Identity,
    action: Action,
    /// The machine's token at the time of the request.
    secret: Option<Secret>,
}

impl Pass {
    /// Err: the answer to a request that is not let in.
    pub async fn issue(
        state: &Arc<AdminState>,
        from: IpAddr,
        headers: &HeaderMap,
        access: Access,
        is_changing: bool,
    ) -> Result<Self, Response> {
        let identity = identify(&*state.backend(), state.api.find_sign_in, &state.authenticator, from, headers).await?;
        let action = match access {
            Access::Role(least) if is_changing => Action::Change(least),
            Access::Role(least) => Action::Read(least),
            // The machine's token must not wait for a quorum that is lost.
            _ => Action::UseSecrets {
                has_quorum: identity.proof.sign_in().is_some() && has_quorum(&*state.backend()).await,
            },
        };
        let secret = if identity.proof == Proof::Token { state.authenticator.secret() } else { None };
        let pass = Self { state: state.clone(), identity, action, secret };
        match pass.check().await {
            Ok(()) => Ok(pass),
            Err(denial) => Err(pass.refusal(denial)),
        }
    }

    async fn check(&self) -> Result<(), Denial> {
        let Self { state, identity, action, secret } = self;
        let backend = state.backend();
        // A role from the domain or the provider depends on no person.
        let person = match identity.proof {
            Proof::SignIn(_) => (state.api.find_person)(&*backend, &identity.name).await,
            _ => None,
        };
        let is_valid = match identity.proof {
            Proof::Token => state.authenticator.secret() == *secret,
            _ => is_still_valid(&*backend, state.api.find_sign_in, identity),
        };
        decide(identity.credential(), AccountStatus::valid_if(is_valid), person, *action)
    }

    fn refusal(&self, denial: Denial) -> Response {
        let Identity { name, role, proof } = &self.identity;
        match (denial, self.action) {
            (Denial::Ended | Denial::Unconfirmed, _) => unauthorized("this sign-in has ended; sign in again"),
            (Denial::InDoubt | Denial::Missing | Denial::Blocked, _) => {
                unauthorized("this account's person has left the user list, or may not sign in")
            }
            (Denial::NoQuorum, _) => error_response(
                StatusCode::SERVICE_UNAVAILABLE,
                "this node has no quorum, so it cannot confirm your account; try again, or use the token of this node",
            ),
            (Denial::NotPermitted, Action::Change(_)) if matches!(proof, Proof::ReadToken(_)) => {
                error_response(StatusCode::FORBIDDEN, "this token may only read")
            }
            (Denial::NotPermitted, action) => {
                let least = match action {
                    Action::Read(least) | Action::Change(least) => least,
                    _ => Role::Administrator,
                };
                error_response(StatusCode::FORBIDDEN, format!("{name} is {role}; this requires the role {least}"))
            }
        }
    }

    /// Ends a stream of events or of a trace as soon as its request would be refused, or the account has another role.
    pub fn limit_stream(self, answer: Response) -> Response {
        let kind = answer.headers().get(header::CONTENT_TYPE).map(HeaderValue::as_bytes).unwrap_or_default();
        if kind != b"text/event-stream" && kind != b"application/x-ndjson" {
            return answer;
        }
        let next = |(pass, mut body): (Self, BodyDataStream)| async move {
            loop {
                let part = timeout(CHECK_INTERVAL, body.next()).await;
                pass.check().await.ok()?;
                if let Ok(part) = part {
                    return Some((part?, (pass, body)));
                }
            }
        };
        let (head, body) = answer.into_parts();
        Response::from_parts(head, Body::from_stream(unfold((self, body.into_data_stream()), next)))
    }
}
