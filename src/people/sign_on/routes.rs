//! `/api/v1/sign-on`: signing in to the admin page through the provider.

use axum::Json;
use axum::extract::{ConnectInfo, State};
use lyncpin_http::auth::identity::new_token;
use lyncpin_http::exchange::{Caller, JsonBody};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Failed, Refused};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::{Access, RouteTable};
use lyncpin_http::{ApiError, Backend, Failure};
use lyncpin_node::clock::now_ms;
use lyncpin_node::logging::AUDIT;
use tracing::info;
use utoipa_axum::routes;

use super::{SignOn, SignOnRequest, SignOnReturn, SignOnView, WaysView};
use crate::accounts::Accounts;
use crate::accounts::account_book::{AccountBook, ProvidedAccount, SignIn};
use crate::accounts::phone_problem::{PageRefusal, PhoneError, PhoneErrorCode};
use crate::accounts::provider::terms;
use crate::accounts::records::SiteAccounts;
use crate::accounts::routes::sign_in::{SignedInView, run_detached};
use crate::registry::access::end_admin_sign_ins;

pub fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(ways), Access::SignIn, Audit::None);
    table.add(routes!(begin), Access::SignIn, Audit::None);
    table.add(routes!(finish), Access::SignIn, Audit::None);
}

/// How people can sign in to this page.
#[utoipa::path(
    get, path = "/api/v1/sign-on", operation_id = "signInWays", tag = "Account",
    responses((status = 200, body = WaysView, description = "The sign-in methods.")),
)]
async fn ways(State(state): Shared) -> Json<WaysView> {
    Json(WaysView::of(&*state.backend()))
}

/// Begin a sign-in through the provider of single sign-on.
#[utoipa::path(
    post, path = "/api/v1/sign-on", operation_id = "beginSignOn", tag = "Account",
    request_body = SignOnRequest,
    responses((status = 200, body = SignOnView, description = "Where the browser signs in."), Refused, Failed),
)]
async fn begin(
    State(state): Shared,
    JsonBody(request): JsonBody<SignOnRequest>,
) -> Result<Json<SignOnView>, PhoneError> {
    SignOn::begin(&*state.backend(), request).await.map(Json)
}

/// Finish that sign-in, at any node of the pair.
#[utoipa::path(
    put, path = "/api/v1/sign-on", operation_id = "finishSignOn", tag = "Account",
    request_body = SignOnReturn,
    responses((status = 200, body = SignedInView, description = "The token for further requests."), Refused, Failed),
)]
async fn finish(
    State(state): Shared,
    ConnectInfo(Caller(from)): ConnectInfo<Caller>,
    JsonBody(returned): JsonBody<SignOnReturn>,
) -> Result<Json<SignedInView>, PhoneError> {
    let signed_in = run_detached(async move { sign_in(&*state.backend(), returned).await }).await?;
    info!(target: AUDIT, operator = signed_in.name, role = %signed_in.role, peer = %from, "audit: an operator signed in");
    Ok(Json(signed_in))
}

async fn sign_in(node: &dyn Backend, returned: SignOnReturn) -> Result<SignedInView, PhoneError> {
    let sign_on = node.feature::<SignOn>()?;
    let settings = &sign_on.client.settings;
    let claims = sign_on.finish(returned, settings.roles_claim()).await?;
    let account = claims.account(settings);
    let role = match claims.role(settings) {
        Ok(role) => role,
        Err(error) => {
            end_admin_sign_ins(&*SiteAccounts::of(node)?, |earlier| earlier.subject() == Some(&account.subject))
                .await?;
            return Err(sign_on.refuse(&account.shown, &error));
        }
    };
    let (person, bound) = match &node.feature::<Accounts>()?.domain {
        Some(domain) => {
            let bound = bound_domain_account(&sign_on, &*SiteAccounts::of(node)?.load()?, &account.subject).await;
            (account.in_domain(&domain.sign_ins.accounts, settings, bound.as_ref()).await, bound)
        }
        None => (Ok(None), None),
    };
    // The sign-in then ends as soon as Active Directory reports the account as disabled or deleted.
    let unchecked = bound.filter(|_| matches!(person, Err(PageRefusal::DomainDown)));
    let person = match person {
        Err(refusal @ PageRefusal::AccountDisabled) => {
            sign_on.note_refusal(&account.shown, refusal, refusal.cause());
            return Err(PhoneErrorCode::SignOnFailed.refused_with(refusal.cause()));
        }
        // The role comes from the provider, and administrators are needed most while Active Directory is down.
        person => person.ok().flatten(),
    };
    let (token, id) = new_token().ok_or_else(|| ApiError::failed(Failure::NoRandomness))?;
    let mut sign_in = SignIn::of_provider(id, &account.shown, role, now_ms());
    sign_in.password_set_ms = person.as_ref().and_then(|person| person.password_set_ms);
    let domain = person.map(|person| person.account.id).or(unchecked);
    sign_in.provided = terms(settings).map(|terms| ProvidedAccount { terms, subject: account.subject, domain });
    let view = SignedInView { token, name: sign_in.name.clone(), role };
    let begin = move |book: &mut AccountBook| {
        book.begin_domain_sign_in(sign_in.clone());
        Ok(())
    };
    SiteAccounts::of(node)?.change(begin).await?;
    Ok(view)
}

/// The objectGUID that this account of the provider had at its last sign-in to the admin page, or else to the phone page.
async fn bound_domain_account(sign_on: &SignOn, book: &AccountBook, subject: &str) -> Option<String> {
    if let Some(binding) = book.bindings.iter().find(|binding| binding.subject == subject) {
        return Some(binding.domain.clone());
    }
    sign_on.subjects.records(subject).await.iter().find_map(|record| {
        let own = record.person.binding.as_ref().filter(|_| record.is_bound_to(subject));
        own.or_else(|| record.barred_bindings.get(subject))?.domain.clone()
    })
}
