//! `PUT /api/v1/phone/password`: people change the password of their account of the gateway on the phone page.

use std::sync::Arc;

use axum::Extension;
use axum::extract::{ConnectInfo, State};
use axum::http::StatusCode;
use axum::response::Response;
use tracing::info;

use super::holders::local_account;
use super::identity::Owner;
use super::state::{PhoneState, Shared};
use crate::admin::account_book::{Account, AccountBook};
use crate::admin::api::answer;
use crate::admin::backend::NotDone;
use crate::admin::guesses::{Guesser, Page};
use crate::admin::json_body::JsonBody;
use crate::admin::own_password::{CHANGED, IS_OF_DOMAIN, OwnPassword};
use crate::admin::problem::problem;
use crate::admin::sign_in::to_its_end;
use crate::admin::state::Caller;
use crate::admin::view::Done;
use crate::logging::AUDIT;
use crate::machine::personal_phone::{PersonalPhone, PhoneAccount};

pub(super) async fn change(
    State(state): Shared,
    ConnectInfo(Caller(from)): ConnectInfo<Caller>,
    Extension(owner): Extension<Arc<Owner>>,
    JsonBody(passwords): JsonBody<OwnPassword>,
) -> Response {
    let name = match state.account_of(&owner) {
        Ok(PhoneAccount::Local { name, .. }) => name,
        Ok(PhoneAccount::Domain(_)) => return problem(StatusCode::CONFLICT, IS_OF_DOMAIN),
        Err(why) => return answer(Err(why)),
    };
    let (account, hash) =
        match passwords.check(&state.slot, Guesser { from: from.ip(), page: Page::Phone }, &name).await {
            Ok(checked) => checked,
            Err(refused) => return refused,
        };
    let stored = to_its_end(async move {
        store(&state, &owner, account, hash).await?;
        info!(target: AUDIT, operator = name, peer = %from, "audit: a person changed the own password on the phone page");
        Ok(Done::new(CHANGED))
    });
    answer(stored.await)
}

/// This sign-in is valid after each step. All others of the account end with the second one.
async fn store(state: &PhoneState, owner: &Owner, checked: Account, hash: String) -> Result<(), NotDone> {
    let node = state.backend();
    let (backend, next) = (node.phone()?, local_account(&Account { password: hash.clone(), ..checked.clone() }));
    let announce = {
        let (id, next) = (owner.sign_in.clone(), next.clone());
        move |phone: &mut PersonalPhone| phone.change_sign_in(&id, |own| own.next_account = Some(next.clone()))
    };
    backend.change(owner.user.clone(), Box::new(announce)).await?;

    // No sign-in to the admin page has this id.
    let id = owner.sign_in.clone();
    let change = move |book: &mut AccountBook| book.change_own_password(&id, &checked, hash.clone());
    node.accounts()?.change(Box::new(change)).await?;

    let id = owner.sign_in.clone();
    let settle = move |phone: &mut PersonalPhone| {
        phone.change_sign_in(&id, |own| (own.account, own.next_account) = (next.clone(), None));
    };
    // Err: the password has changed all the same. Only a node of an older version asks for it again.
    let _ = backend.change(owner.user.clone(), Box::new(settle)).await;
    Ok(())
}
