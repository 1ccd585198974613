//! The checks before each request: rate limit, sign-in, role, and protection against pages of other sites.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, BodyDataStream};
use axum::extract::{ConnectInfo, Request, State};
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::middleware::Next;
use axum::response::Response;
use futures_util::StreamExt;
use futures_util::stream::unfold;
use lyncpin_config::Secret;
use lyncpin_core::people::access::{AccountStatus, Action, Denial, Role, decide};
use lyncpin_node::history::Entry;
use lyncpin_node::logging::AUDIT;
use lyncpin_node::runtime::spawn_task;
use lyncpin_protocol::sip::transaction::fingerprint;
use tokio::time::timeout;
use tracing::info;

use super::state::AdminState;
use super::table::{Access, Policies, Policy};
use crate::auth::identity::{
    Identity, Proof, catch_up, has_quorum, hashed_token, identify, is_still_valid, unauthorized,
};
use crate::exchange::masking::masked_answer;
use crate::exchange::rate_limit::{Sender, too_fast};
use crate::exchange::{Caller, OPERATOR_HEADER, error_response};

/// The key of the rate limit. Behind a balancer all people have one address, so a signed-in person counts alone.
fn sender(state: &AdminState, from: IpAddr, headers: &HeaderMap) -> Sender {
    let token = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "));
    let person = token.and_then(|token| (state.api.find_sign_in)(&*state.backend(), &hashed_token(token)).ok()?);
    person.map_or(Sender::Address(from), |person| Sender::Person(fingerprint(person.name.as_bytes())))
}

pub async fn guard(
    State((state, policies)): State<(Arc<AdminState>, Arc<Policies>)>,
    ConnectInfo(Caller(from)): ConnectInfo<Caller>,
    mut request: Request,
    next: Next,
) -> Response {
    if let Some(refused) = too_fast(&state.rate_limit, sender(&state, from.ip(), request.headers())) {
        return refused;
    }
    let Policy { access, audit } = policies.find(&request).unwrap_or(Policy::UNDECLARED);
    let is_changing = !request.method().is_safe();
    let pass = match access {
        Access::Public | Access::SignIn => None,
        Access::Token(_) => return error_response(StatusCode::FORBIDDEN, "tokens for a CRM have no role here"),
        Access::Role(_) | Access::Secrets => {
            match Pass::issue(&state, from.ip(), request.headers(), access, is_changing).await {
                Ok(pass) => Some(pass),
                Err(refused) => return refused,
            }
        }
    };
    let headers = request.headers();
    // A page of another site can use a password that the browser remembers, but not the token of a sign-in.
    let is_signed_in = pass.as_ref().is_some_and(|pass| pass.identity.proof.sign_in().is_some());
    if is_changing && !is_signed_in && !headers.contains_key(OPERATOR_HEADER) {
        let reason =
            format!("a request that changes something carries the header {OPERATOR_HEADER} with the operator's name");
        return error_response(StatusCode::FORBIDDEN, reason);
    }
    // In advance, because a second check of a password would count as another guess.
    if access == Access::SignIn && is_changing {
        catch_up(&*state.backend()).await;
    }
    // Signing in writes audit lines of its own.
    let Some(pass) = pass else { return next.run(request).await };
    let identity = pass.identity.clone();
    request.extensions_mut().insert(identity.clone());
    if !is_changing {
        // The viewer's own name may have digits.
        let is_masked = identity.role == Role::Viewer && request.uri().path() != "/api/v1/me";
        let download = audit.download(&request);
        let answer = pass.limit_stream(next.run(request).await);
        if let Some(entry) = download.filter(|_| answer.status().is_success()) {
            let (operator, proof) = (identity.name, identity.proof.name());
            info!(target: AUDIT, operator, proof, peer = %from, change = entry.message, "audit: an operator downloaded a file");
            state.backend().record(Entry { by: operator, ..entry });
        }
        return if is_masked { masked_answer(answer).await } else { answer };
    }
    let (request, entry) = audit.change(request).await;
    let (backend, Identity { name: operator, proof, .. }) = (state.backend(), identity);
    let (proof, description) = (proof.name(), format!("{} {}", request.method(), request.uri().path()));
    // In a task of its own: if the client disconnects, a change must not stop half-way and leave users without
    // service.
    let change = spawn_task(async move {
        info!(target: AUDIT, operator, proof, peer = %from, what = description, "audit: an operator begins to change something");
        let response = next.run(request).await;
        let entry = entry.and_then(|entry| audit.with_outcome(entry, &response));
        let (status, change) = (response.status().as_u16(), entry.as_ref().map(|entry| entry.message.as_str()));
        info!(target: AUDIT, operator, proof, peer = %from, what = description, status, change, "audit: an operator changed something");
        if let Some(entry) = entry {
            backend.record(Entry { by: operator, ..entry });
        }
        response
    });
    let answer = change.await.unwrap_or_else(|_| {
        error_response(
            StatusCode::INTERNAL_SERVER_ERROR,
            "the request failed; please report the panic in the node's log",
        )
    });
    pass.limit_stream(answer)
}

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
