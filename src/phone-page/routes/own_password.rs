//! `PUT /api/v1/phone/password`: people change the password of their account of the gateway on the phone page.

use std::sync::Arc;

use axum::Extension;
use axum::extract::{ConnectInfo, State};
use axum::response::ErrorResponse;
use lyncpin_core::people::access::Role;
use lyncpin_core::people::user_profile::{PhoneAccount, UserProfile};
use lyncpin_http::auth::guesses::{Guesser, Page};
use lyncpin_http::exchange::{Caller, JsonBody};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::Executed;
use lyncpin_http::routes::table::RouteTable;
use lyncpin_http::view::Done;
use lyncpin_node::logging::AUDIT;
use lyncpin_people::accounts::account_book::{Account, AccountBook};
use lyncpin_people::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use lyncpin_people::accounts::profile_owners::local_account;
use lyncpin_people::accounts::routes::own_password::{CHANGED, OwnPassword};
use lyncpin_people::accounts::routes::sign_in::run_detached;
use tracing::info;
use utoipa_axum::routes;

use super::guard::Owner;
use super::{PhoneState, Shared};

pub(super) fn declare(table: &mut RouteTable<PhoneState>) {
    table.add(routes!(change), Role::User, Audit::None);
}

/// Change the password of the person's Lyncpin account. Its other sign-ins and its tokens end.
#[utoipa::path(
    put, path = "/api/v1/phone/password", operation_id = "phoneChangePassword", tag = "Phone",
    request_body(
        content = OwnPassword,
        example = json!({"old": "correct horse battery", "new": "another long password"}),
    ),
    responses(Executed),
)]
async fn change(
    State(state): Shared,
    ConnectInfo(Caller(from)): ConnectInfo<Caller>,
    Extension(owner): Extension<Arc<Owner>>,
    JsonBody(passwords): JsonBody<OwnPassword>,
) -> Result<Done, ErrorResponse> {
    let PhoneAccount::Local { name, .. } = state.account_of(&owner)? else {
        return Err(PhoneErrorCode::DomainPassword.refused().into());
    };
    let (account, hash) = passwords.check(&state.slot, Guesser { from: from.ip(), page: Page::Phone }, &name).await?;
    let stored = run_detached(async move {
        store(&state, &owner, account, hash).await?;
        info!(target: AUDIT, operator = name, peer = %from, "audit: a person changed the own password on the phone page");
        Ok::<_, PhoneError>(Done::new(CHANGED))
    });
    Ok(stored.await?)
}

/// This sign-in is valid after each step. All others of the account, and its tokens, end with the second one.
async fn store(state: &PhoneState, owner: &Owner, checked: Account, hash: String) -> Result<(), PhoneError> {
    let next = local_account(&Account { password: hash.clone(), ..checked.clone() });
    let announce = {
        let id = owner.sign_in.clone();
        let next = next.clone();
        move |profile: &mut UserProfile| profile.change_sign_in(&id, |stored| stored.next_account = Some(next.clone()))
    };
    state.change(&owner.user, announce).await?;

    // No sign-in to the admin page has this id.
    let id = owner.sign_in.clone();
    let change = move |book: &mut AccountBook| book.change_own_password(&id, &checked, hash.clone());
    state.page()?.accounts.change(change).await?;

    let id = owner.sign_in.clone();
    let finish = move |profile: &mut UserProfile| {
        profile.change_sign_in(&id, |stored| {
            stored.account = next.clone();
            stored.next_account = None;
        });
    };
    // Err: the password has changed all the same.
    let _ = state.change(&owner.user, finish).await;
    Ok(())
}
