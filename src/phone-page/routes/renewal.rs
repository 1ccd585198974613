//! `/api/v1/phone/renewal`: an open page extends its sign-in. The token stays the same, so all its tabs continue.
//!
//! A renewal is due halfway between the last authentication and the end of the sign-in. It needs the provider of single
//! sign-on if the sign-in came from there, or if the site accepts no passwords.

use std::sync::Arc;

use axum::extract::State;
use axum::{Extension, Json};
use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_profile::{PhoneAccount, SIGN_IN_MAX_MS, UserProfile};
use lyncpin_http::exchange::{JsonBody, RequestBody};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Executed, Failed, Refused};
use lyncpin_http::routes::table::RouteTable;
use lyncpin_http::{Done, Role};
use lyncpin_node::clock::now_ms;
use lyncpin_node::logging::AUDIT;
use lyncpin_people::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use lyncpin_people::accounts::routes::sign_in::run_detached;
use lyncpin_people::active_directory::NameKind;
use lyncpin_people::sign_on::subjects::name_kind;
use lyncpin_people::sign_on::{SignOn, SignOnReturn};
use serde::{Deserialize, Serialize};
use tracing::info;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::guard::Owner;
use super::sign_in::end_local_passwords;
use super::{PhoneState, Shared};
use crate::PhonePage;

pub(super) fn declare(table: &mut RouteTable<PhoneState>) {
    table.add(routes!(term), Role::User, Audit::None);
    table.add(routes!(renew), Role::User, Audit::None);
}

/// Times are in milliseconds since 1970.
#[derive(Serialize, ToSchema)]
struct RenewalView {
    /// Half of the sign-in's time has passed then.
    due_ms: u64,
    ends_ms: u64,
    /// Only another sign-in at the provider of single sign-on renews it.
    needs_provider: bool,
    /// The name with which this person signs in at the provider, if it is known. A browser may have several accounts there.
    #[schema(required)]
    login_hint: Option<String>,
}

impl RenewalView {
    fn new(page: &PhonePage, owner: &Owner) -> Result<Self, PhoneError> {
        let phone = page.record(&owner.user);
        let sign_in = phone.sign_in(&owner.sign_in, now_ms()).ok_or_else(|| PhoneErrorCode::SignedOut.refused())?;
        let is_provided = sign_in.account == PhoneAccount::Provider;
        let mut proved_ms = sign_in.began_ms;
        let mut ends_ms = sign_in.began_ms + SIGN_IN_MAX_MS;
        let mut needs_provider = false;
        let mut hint = None;
        if let Some(sign_on) = &page.sign_on
            && (is_provided || !sign_on.settings().accepts_passwords())
        {
            if let Some(provided) = &phone.provided {
                proved_ms = proved_ms.max(provided.confirmed_ms);
            }
            ends_ms = ends_ms.min(proved_ms + sign_on.access_ms());
            needs_provider = true;
            hint = login_hint(page, sign_on, owner);
        }
        Ok(Self { due_ms: proved_ms.midpoint(ends_ms), ends_ms, needs_provider, login_hint: hint })
    }
}

/// A mail address is no hint, because the provider may know the account by another name.
fn login_hint(page: &PhonePage, sign_on: &SignOn, owner: &Owner) -> Option<String> {
    let binding = page.people.registry.address_record(&Address::of(&owner.user)).person.binding?;
    let is_log_on_name = matches!(name_kind(sign_on.settings()), NameKind::LogOn) && !binding.name.is_empty();
    (is_log_on_name && binding.registration == sign_on.registration).then_some(binding.name)
}

/// A request to extend a sign-in.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Renewal {
    /// The result of a sign-in that `POST /api/v1/phone/sign-on` has begun. It must be the same person's.
    sign_on: Option<SignOnReturn>,
}

impl RequestBody for Renewal {
    const EXAMPLE: &str = r#"{}, or {"sign_on": {"page": "...", "secret": "...", "code": "...", "state": "..."}}"#;
}

/// When the sign-in of this request ends, and how it is renewed.
#[utoipa::path(
    get, path = "/api/v1/phone/renewal", operation_id = "phoneRenewal", tag = "Phone",
    responses((status = 200, body = RenewalView, description = "Its times."), Refused, Failed),
)]
async fn term(State(state): Shared, Extension(owner): Extension<Arc<Owner>>) -> Result<Json<RenewalView>, PhoneError> {
    RenewalView::new(&*state.page()?, &owner).map(Json)
}

/// Renew that sign-in. Without the provider, this has no effect before it is due.
#[utoipa::path(
    put, path = "/api/v1/phone/renewal", operation_id = "renewPhoneSignIn", tag = "Phone",
    request_body(content = Renewal, example = json!({})),
    responses(Executed, Refused, Failed),
)]
async fn renew(
    State(state): Shared,
    Extension(owner): Extension<Arc<Owner>>,
    JsonBody(Renewal { sign_on }): JsonBody<Renewal>,
) -> Result<Done, PhoneError> {
    let renewing = async move {
        let page = state.page()?;
        match sign_on {
            Some(returned) => renew_through_provider(&page, &owner, returned).await,
            None => renew_with_account(&page, &owner).await,
        }
    };
    run_detached(renewing).await
}

/// Needs no password, because a change of the account or of its password would have ended the sign-in.
async fn renew_with_account(page: &PhonePage, owner: &Owner) -> Result<Done, PhoneError> {
    let RenewalView { due_ms, needs_provider, .. } = RenewalView::new(page, owner)?;
    if needs_provider {
        return Err(PhoneErrorCode::SignOnFailed.refused_with("only the provider renews this sign-in"));
    }
    // Otherwise each renewal would restart the time of grace for a domain account that cannot be checked.
    let now_ms = now_ms();
    if now_ms < due_ms {
        return Ok(Done::new("the renewal is not due yet"));
    }
    page.change_record(&owner.user, |phone| phone.change_sign_in(&owner.sign_in, |one| one.began_ms = now_ms)).await?;
    Ok(renewed(owner))
}

async fn renew_through_provider(page: &PhonePage, owner: &Owner, returned: SignOnReturn) -> Result<Done, PhoneError> {
    let sign_on = page.sign_on.as_ref().ok_or_else(|| PhoneErrorCode::SignOnFailed.refused_with("it is turned off"))?;
    let person = page.person_of(sign_on, returned).await?;
    // A colleague may have signed in to the provider at this browser.
    if Address::of(&person.user) != Address::of(&owner.user) {
        return Err(PhoneErrorCode::OtherAccount.refused());
    }
    let change = |profile: &mut UserProfile| {
        profile.confirm_provided(person.provided.clone());
        profile.change_sign_in(&owner.sign_in, |sign_in| {
            sign_in.account = PhoneAccount::Provider;
            sign_in.began_ms = person.provided.confirmed_ms;
            sign_in.password_set_ms = person.password_set_ms;
        });
        profile.release_all_local();
    };
    page.change_record(&owner.user, change).await?;
    end_local_passwords(&page.people, &owner.user).await;
    Ok(renewed(owner))
}

fn renewed(owner: &Owner) -> Done {
    info!(target: AUDIT, user = owner.user, "audit: a person renewed a sign-in to the phone page");
    Done::new("the sign-in is renewed")
}
