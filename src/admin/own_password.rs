//! `PUT /api/v1/me/password`: people change the password of their own account.

use std::time::Instant;

use axum::Extension;
use axum::extract::{ConnectInfo, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Deserialize;

use super::accounts::hashed;
use super::api::answer;
use super::backend::NotDone;
use super::identity::{Identity, Proof};
use super::json_body::{JsonBody, RequestBody};
use super::password::Access;
use super::problem::problem;
use super::state::{Caller, Shared};
use super::view::Done;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct OwnPassword {
    old: String,
    new: String,
}

impl RequestBody for OwnPassword {
    const EXAMPLE: &str = r#"{"old": "...", "new": "..."}"#;
}

/// The old password is checked, too: a page that was left open must not be enough.
pub(super) async fn change(
    State(state): Shared,
    ConnectInfo(Caller(from)): ConnectInfo<Caller>,
    Extension(Identity { name, proof, .. }): Extension<Identity>,
    JsonBody(OwnPassword { old, new }): JsonBody<OwnPassword>,
) -> Response {
    let Proof::SignIn(sign_in) = proof else {
        let why = match proof {
            Proof::Domain(_) => "this is a domain account; change its password as you do for Windows",
            _ => "this request was not signed in with name and password",
        };
        return problem(StatusCode::CONFLICT, why);
    };
    let account = match state.backend().accounts().and_then(|store| store.load()) {
        Ok(book) => book.account(&name).cloned(),
        Err(why) => return answer(Err(why)),
    };
    let hash = account.as_ref().map(|account| account.password.clone());
    match (state.passwords.check(from.ip(), Instant::now(), old, hash).await, account) {
        (Access::Granted, Some(account)) => {
            let changed = async {
                let hash = hashed(new).await?;
                let change =
                    move |book: &mut super::AccountBook| book.change_own_password(&sign_in, &account, hash.clone());
                state.backend().accounts()?.change(Box::new(change)).await?;
                Ok(Done::new("you have a new password; other pages must sign in again"))
            };
            answer(changed.await)
        }
        (Access::LockedOut, _) => {
            problem(StatusCode::TOO_MANY_REQUESTS, "too many wrong passwords; try again in a minute")
        }
        _ => answer(Err(NotDone::Refused("the old password is wrong".to_owned()))),
    }
}
