//! `/api/v1/sign-in` and `/api/v1/me`: signing in with name and password.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::extract::{ConnectInfo, State};
use axum::http::StatusCode;
use axum::response::{ErrorResponse, IntoResponse, Response};
use axum::{Extension, Json};
use lyncpin_config::Secret;
use lyncpin_core::people::access::{AccountStatus, Action, Credential, Denial, Role, decide};
use lyncpin_http::Failure;
use lyncpin_http::auth::guesses::{Guesser, Page};
use lyncpin_http::auth::identity::{Identity, new_token, unauthorized};
use lyncpin_http::auth::password::PasswordCheck;
use lyncpin_http::backend::{ApiError, Backend};
use lyncpin_http::exchange::{Caller, JsonBody, RequestBody, error_response};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Failed, Refused};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::{Access, RouteTable};
use lyncpin_http::view::Done;
use lyncpin_http::view::schema::one_of;
use lyncpin_node::clock::now_ms;
use lyncpin_node::logging::AUDIT;
use lyncpin_node::runtime::spawn_task;
use serde::{Deserialize, Serialize};
use tracing::info;
use utoipa::ToSchema;
use utoipa::openapi::ObjectBuilder;
use utoipa_axum::routes;

use crate::accounts::account_book::{Account, AccountBook, AccountRefusal, SignIn};
use crate::accounts::domain_groups::{DomainGroups, DomainRefusal, DomainSignIn, check_counted};
use crate::accounts::local_password::check_local;
use crate::accounts::phone_problem::{PhoneError, PhoneErrorCode, locked_out};
use crate::accounts::records::SiteAccounts;
use crate::accounts::{Accounts, accepts_passwords};
use crate::registry::People;

/// With domain accounts, a refusal is answered after this time: an unknown name would be answered sooner than a wrong
/// password.
pub const REFUSED_AFTER: Duration = Duration::from_secs(1);

pub(super) fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(sign_in), Access::SignIn, Audit::None);
    table.add(routes!(sign_out), Role::Viewer, Audit::None);
    table.add(routes!(me), Role::Viewer, Audit::None);
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Credentials {
    pub name: String,
    pub password: String,
}

impl RequestBody for Credentials {
    const EXAMPLE: &str = r#"{"name": "grace", "password": "..."}"#;
}

/// A new sign-in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SignedInView {
    /// Sent as `Authorization: Bearer` with each request, to any node.
    pub token: String,
    pub name: String,
    pub role: Role,
}

/// Who sent this request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MeView {
    /// The account, or the value of the header lyncpin-operator.
    pub name: String,
    pub role: Role,
    /// `password`, `domain`, `provider` or `token`.
    #[schema(schema_with = proof)]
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

/// `None`: no group of the domain has a role here.
fn domain_of(node: &dyn Backend) -> Option<Arc<DomainGroups>> {
    node.feature::<Accounts>().ok()?.domain.clone().filter(|domain| domain.is_used())
}

async fn check(state: Arc<AdminState>, from: IpAddr, typed: String, password: String) -> Result<Checked, ApiError> {
    let by = Guesser { from, page: Page::Admin };
    let node = state.backend();
    let domain = domain_of(&*node);
    let local = check_local(&state.slot(), by, (&typed, &password), domain.is_some()).await?;
    let refused = |reason: String| Checked::Refused { reason, is_down: false };
    let checked = match (local, &domain) {
        (None, Some(domain)) => check_domain(&state, domain, by, &typed, Secret::new(password)).await,
        (Some((PasswordCheck::Granted, Some(account))), _) => match admit(&*node, &account).await? {
            Ok(()) => Checked::Account(account),
            Err(Denial::NotPermitted) => refused(format!("{} may only use the phone page", account.name)),
            Err(_) => refused(format!("the person of {} has left the user list, or may not sign in", account.name)),
        },
        (Some((PasswordCheck::LockedOut, _)), _) => Checked::LockedOut,
        // Unknown names are not logged: people type their password there by mistake.
        (Some((_, Some(account))), _) => refused(format!("{}: the password is wrong", account.name)),
        _ => refused("there is no such account".to_owned()),
    };
    // While the domain is down, every failure gets the same answer. Any other would show that the name is a local one.
    if let (Checked::Refused { is_down: false, .. } | Checked::LockedOut, Some(domain)) = (&checked, &domain)
        && let Err(DomainRefusal { reason, is_down }) = domain.sign_ins.find(&typed).await
    {
        return Ok(Checked::Refused { reason, is_down });
    }
    Ok(checked)
}

/// Whether a local account, whose password was right, may use the admin page.
async fn admit(node: &dyn Backend, account: &Account) -> Result<Result<(), Denial>, ApiError> {
    let people = node.feature::<People>()?;
    people.wait_for_registry().await;
    let person = people.person_of_account(&*SiteAccounts::of(node)?.load()?, account);
    Ok(decide(Credential::AdminPage(account.role), AccountStatus::Valid, person, Action::Read(Role::Viewer)))
}

async fn check_domain(state: &AdminState, domain: &DomainGroups, by: Guesser, name: &str, password: Secret) -> Checked {
    let find = domain.sign_ins.find(name);
    let check = domain.check(name, password);
    match check_counted(&state.slot().guesses, by, name, find, check).await {
        Some((found, Ok(signed_in))) => Checked::Domain(signed_in, found.and_then(|found| found.password_set_ms)),
        Some((_, Err(DomainRefusal { reason, is_down }))) => Checked::Refused { reason, is_down },
        None => Checked::LockedOut,
    }
}

/// Checks a password in a task of its own. If the client disconnects, the next guess must still wait for this one.
pub async fn run_detached<T: Send + 'static>(
    check: impl Future<Output = Result<T, impl Into<PhoneError> + Send + 'static>> + Send + 'static,
) -> Result<T, PhoneError> {
    spawn_task(check).await.map_err(|_| PhoneErrorCode::Internal.failed())?.map_err(Into::into)
}

/// Sign in with name and password, of an account here or in Active Directory.
#[utoipa::path(
    post, path = "/api/v1/sign-in", operation_id = "signIn", tag = "Account",
    request_body(content = Credentials, example = json!({"name": "grace", "password": "correct horse battery"})),
    responses(
        (status = 200, body = SignedInView, description = "The token for further requests to any node of the pair."),
        Refused,
        Failed,
    ),
)]
async fn sign_in(
    State(state): Shared,
    ConnectInfo(Caller(from)): ConnectInfo<Caller>,
    JsonBody(Credentials { name, password }): JsonBody<Credentials>,
) -> Result<Json<SignedInView>, ErrorResponse> {
    if !accepts_passwords(&*state.backend()) {
        return Err(ApiError::refused(AccountRefusal::PasswordsOff).into());
    }
    let started_at = Instant::now();
    let view = match run_detached(check(state.clone(), from.ip(), name, password)).await? {
        Checked::Account(account) => begin(&state, account).await?,
        Checked::Domain(signed_in, password_set_ms) => begin_domain(&state, signed_in, password_set_ms).await?,
        Checked::LockedOut => {
            info!(peer = %from, "locked out of the admin API for a minute: too many wrong passwords");
            return Err(locked_out().into());
        }
        Checked::Refused { reason, is_down } => {
            info!(target: AUDIT, reason, peer = %from, "audit: a sign-in was refused");
            return Err(refused(&state, started_at, is_down).await.into());
        }
    };
    info!(target: AUDIT, operator = view.name, role = %view.role, peer = %from, "audit: an operator signed in");
    Ok(Json(view))
}

/// Refuses a sign-in with the same answer after the same time, whichever account it was and whether there is one.
async fn refused(state: &AdminState, started_at: Instant, is_down: bool) -> Response {
    if domain_of(&*state.backend()).is_none() {
        return unauthorized("name or password is wrong");
    }
    tokio::time::sleep_until((started_at + REFUSED_AFTER).into()).await;
    unauthorized(if is_down {
        "domain accounts cannot sign in now, because Active Directory does not answer; with an account of the \
             gateway, name or password is wrong"
    } else {
        "name or password is wrong"
    })
}

async fn begin(state: &AdminState, account: Account) -> Result<SignedInView, ApiError> {
    let (token, id) = fresh_token()?;
    let Account { name, role, .. } = account.clone();
    let sign_in = SignIn::new(id, name.clone(), now_ms());
    let backend = state.backend();
    let store = SiteAccounts::of(&*backend)?;
    store.change(move |book| book.begin_sign_in(sign_in.clone(), &account)).await?;
    Ok(SignedInView { token, name, role })
}

async fn begin_domain(
    state: &AdminState,
    DomainSignIn { name, domain }: DomainSignIn,
    password_set_ms: Option<u64>,
) -> Result<SignedInView, ApiError> {
    let (token, id) = fresh_token()?;
    let role = domain.role;
    let mut sign_in = SignIn::of_domain(id, name.clone(), domain, now_ms());
    sign_in.password_set_ms = password_set_ms;
    let begin = move |book: &mut AccountBook| {
        book.begin_domain_sign_in(sign_in.clone());
        Ok(())
    };
    SiteAccounts::of(&*state.backend())?.change(begin).await?;
    Ok(SignedInView { token, name, role })
}

fn fresh_token() -> Result<(String, String), ApiError> {
    new_token().ok_or_else(|| ApiError::failed(Failure::NoRandomness))
}

/// End the sign-in that this request uses.
#[utoipa::path(
    delete, path = "/api/v1/sign-in", operation_id = "signOut", tag = "Account",
    responses((status = 200, body = Done, description = "It has ended."), Refused, Failed),
)]
async fn sign_out(State(state): Shared, Extension(identity): Extension<Identity>) -> Result<Done, ErrorResponse> {
    let Some(id) = identity.proof.sign_in().map(str::to_owned) else {
        return Err(
            error_response(StatusCode::CONFLICT, "this request was not signed in with name and password").into()
        );
    };
    SiteAccounts::of(&*state.backend())?.change(|book| book.end_sign_in(&id)).await?;
    Ok(Done::new("signed out"))
}

/// The sender of this request, and its role.
#[utoipa::path(
    get, path = "/api/v1/me", operation_id = "me", tag = "Account",
    responses((status = 200, body = MeView, description = "The account or the token."), Failed),
)]
async fn me(Extension(Identity { name, role, proof }): Extension<Identity>) -> Response {
    Json(MeView { name, role, proof: proof.name().to_owned() }).into_response()
}

fn proof() -> ObjectBuilder {
    one_of(&["password", "domain", "provider", "token"])
        .description(Some("Domain: an account of Active Directory. Provider: single sign-on."))
}
