//! `/api/v1/sign-in` and `/api/v1/me`: signing in with name and password.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::extract::{ConnectInfo, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use serde::{Deserialize, Serialize};
use tracing::info;

use super::account_book::{Account, AccountBook, SignIn, account_name};
use super::api::answer;
use super::backend::NotDone;
use super::domain_check::{DomainCheck, DomainRefusal, DomainSignIn};
use super::guesses::{Guesser, Page, locked_out};
use super::identity::{Identity, new_token, now_ms, unauthorized};
use super::json_body::{JsonBody, RequestBody};
use super::password::Access;
use super::problem::problem;
use super::role::Role;
use super::state::{AdminState, Caller, Shared};
use super::view::Done;
use crate::config::Secret;
use crate::logging::AUDIT;

/// With domain accounts, a refusal is answered after this time: an unknown name would be answered sooner than a wrong
/// password.
pub(super) const REFUSED_AFTER: Duration = Duration::from_secs(1);

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Credentials {
    pub name: String,
    pub password: String,
}

impl RequestBody for Credentials {
    const EXAMPLE: &str = r#"{"name": "grace", "password": "..."}"#;
}

/// A new sign-in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignedInView {
    /// Sent as `Authorization: Bearer` with each request, to any node.
    pub token: String,
    pub name: String,
    pub role: Role,
}

/// Who sent this request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MeView {
    pub name: String,
    pub role: Role,
    /// `password`, `domain`, `token`, or `nothing`: no token is configured, and the request comes from this machine.
    pub proof: String,
}

/// The result of checking a name and its password.
enum Checked {
    Account(Account),
    /// With the time at which its password was set.
    Domain(DomainSignIn, Option<u64>),
    /// `reason`: for the log. `is_down`: no domain controller has checked the password.
    Refused {
        reason: String,
        is_down: bool,
    },
    LockedOut,
}

/// Checks a name and its password. A local account comes before a domain account of the same name, so that it also
/// signs in while the domain is down.
async fn check(state: Arc<AdminState>, from: IpAddr, typed: String, password: String) -> Result<Checked, NotDone> {
    let by = Guesser { from, page: Page::Admin };
    let book = state.backend().accounts()?.load()?;
    // A name that no account can have is an unknown one.
    let account = account_name(&typed).ok().and_then(|name| book.account(&name).cloned());
    if account.is_none()
        && let Some(domain) = state.backend().domain()
    {
        return Ok(check_domain(&state, domain, by, typed, Secret::new(password)).await);
    }
    let refused = |reason: String| Checked::Refused { reason, is_down: false };
    Ok(match (state.slot().guesses.check_local(by, &typed, account.as_ref(), password).await, account) {
        (Access::Granted, Some(account)) if account.role == Role::User => {
            refused(format!("{} may only use the phone page", account.name))
        }
        (Access::Granted, Some(account)) => Checked::Account(account),
        (Access::LockedOut, _) => Checked::LockedOut,
        // Unknown names are not logged: people type their password there by mistake.
        (_, Some(account)) => refused(format!("{}: the password is wrong", account.name)),
        (_, None) => refused("there is no such account".to_owned()),
    })
}

async fn check_domain(
    state: &AdminState,
    domain: &dyn DomainCheck,
    by: Guesser,
    name: String,
    password: Secret,
) -> Checked {
    let (find, check) = (domain.find(name.clone()), domain.check(name.clone(), password));
    match state.slot().guesses.check_domain(by, &name, find, check).await {
        Some((found, Ok(signed_in))) => Checked::Domain(signed_in, found.and_then(|found| found.password_set_ms)),
        Some((_, Err(DomainRefusal { reason, is_down }))) => Checked::Refused { reason, is_down },
        None => Checked::LockedOut,
    }
}

/// Checks a password in a task of its own. If the client disconnects, the next guess must still wait for this one.
pub(super) async fn to_its_end<T: Send + 'static>(
    check: impl Future<Output = Result<T, NotDone>> + Send + 'static,
) -> Result<T, NotDone> {
    let failed = |_| Err(NotDone::Failed("internal error; please report it to your administrator".to_owned()));
    tokio::spawn(check).await.unwrap_or_else(failed)
}

pub(super) async fn sign_in(
    State(state): Shared,
    ConnectInfo(Caller(from)): ConnectInfo<Caller>,
    JsonBody(Credentials { name, password }): JsonBody<Credentials>,
) -> Response {
    let began = Instant::now();
    let checked = match to_its_end(check(state.clone(), from.ip(), name, password)).await {
        Ok(checked) => checked,
        Err(why) => return answer(Err(why)),
    };
    let begun = match checked {
        Checked::Account(account) => begin(&state, account).await,
        Checked::Domain(signed_in, password_set_ms) => begin_domain(&state, signed_in, password_set_ms).await,
        Checked::LockedOut => {
            info!(peer = %from, "locked out of the admin API for a minute: too many wrong passwords");
            return locked_out();
        }
        Checked::Refused { reason, is_down } => {
            info!(target: AUDIT, reason, peer = %from, "audit: a sign-in was refused");
            return refused(&state, began, is_down).await;
        }
    };
    match begun {
        Ok(view) => {
            info!(target: AUDIT, operator = view.name, role = %view.role, peer = %from, "audit: an operator signed in");
            Json(view).into_response()
        }
        Err(why) => answer(Err(why)),
    }
}

/// The same answer after the same time, whichever account it was and whether there is one. `is_down`: this
/// password was not checked, even if the domain has answered another question since.
async fn refused(state: &AdminState, began: Instant, is_down: bool) -> Response {
    let backend = state.backend();
    let Some(domain) = backend.domain() else { return unauthorized("name or password is wrong") };
    tokio::time::sleep_until((began + REFUSED_AFTER).into()).await;
    unauthorized(match is_down || domain.is_down() {
        true => {
            "domain accounts cannot sign in now, because Active Directory does not answer; with an account of the \
             gateway, name or password is wrong"
        }
        false => "name or password is wrong",
    })
}

async fn begin(state: &AdminState, account: Account) -> Result<SignedInView, NotDone> {
    let (token, id) = fresh_token()?;
    let Account { name, role, .. } = account.clone();
    let sign_in = SignIn::new(id, name.clone(), now_ms());
    let backend = state.backend();
    let store = backend.accounts()?;
    store.change(Box::new(move |book| book.begin_sign_in(sign_in.clone(), &account))).await?;
    Ok(SignedInView { token, name, role })
}

async fn begin_domain(
    state: &AdminState,
    DomainSignIn { name, domain }: DomainSignIn,
    password_set_ms: Option<u64>,
) -> Result<SignedInView, NotDone> {
    let (token, id) = fresh_token()?;
    let role = domain.role;
    let mut sign_in = SignIn::of_domain(id, name.clone(), domain, now_ms());
    sign_in.password_set_ms = password_set_ms;
    let begin = move |book: &mut AccountBook| {
        book.begin_domain_sign_in(sign_in.clone());
        Ok(())
    };
    state.backend().accounts()?.change(Box::new(begin)).await?;
    Ok(SignedInView { token, name, role })
}

fn fresh_token() -> Result<(String, String), NotDone> {
    new_token().ok_or_else(|| NotDone::Failed("there is no randomness".to_owned()))
}

pub(super) async fn sign_out(State(state): Shared, Extension(identity): Extension<Identity>) -> Response {
    let Some(id) = identity.proof.sign_in().map(str::to_owned) else {
        return problem(StatusCode::CONFLICT, "this request was not signed in with name and password");
    };
    let ended = async { state.backend().accounts()?.change(Box::new(move |book| book.end_sign_in(&id))).await };
    answer(ended.await.map(|()| Done::new("signed out")))
}

pub(super) async fn me(Extension(Identity { name, role, proof }): Extension<Identity>) -> Response {
    Json(MeView { name, role, proof: proof.name().to_owned() }).into_response()
}
