//! `PUT /api/v1/me/password`: people change the password of their own account.

use axum::Extension;
use axum::extract::{ConnectInfo, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Deserialize;

use super::account_book::{Account, AccountBook};
use super::accounts::hashed;
use super::api::answer;
use super::backend::NotDone;
use super::backend_slot::BackendSlot;
use super::guesses::{Guesser, Page, locked_out};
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

/// The answer to a domain account.
pub(super) const IS_OF_DOMAIN: &str = "this is a domain account; change its password as you do for Windows";
pub(super) const CHANGED: &str = "you have a new password; other pages must sign in again";

impl OwnPassword {
    /// Checks the old password, too: a page that was left open must not be enough. Returns the account as it was
    /// checked, and the hash of the new password. Err: the answer to the request.
    pub(super) async fn check(
        self,
        slot: &BackendSlot,
        by: Guesser,
        name: &str,
    ) -> Result<(Account, String), Response> {
        let refused = |why| answer(Err(why));
        let book = slot.backend().accounts().and_then(|store| store.load()).map_err(refused)?;
        let account = book.account(name);
        match (slot.guesses.check_local(by, name, account, self.old).await, account) {
            (Access::Granted, Some(account)) => Ok((account.clone(), hashed(self.new).await.map_err(refused)?)),
            (Access::LockedOut, _) => Err(locked_out()),
            _ => Err(refused(NotDone::Refused("the old password is wrong".to_owned()))),
        }
    }
}

pub(super) async fn change(
    State(state): Shared,
    ConnectInfo(Caller(from)): ConnectInfo<Caller>,
    Extension(Identity { name, proof, .. }): Extension<Identity>,
    JsonBody(passwords): JsonBody<OwnPassword>,
) -> Response {
    let sign_in = match proof {
        Proof::SignIn(sign_in) => sign_in,
        Proof::Domain(_) => return problem(StatusCode::CONFLICT, IS_OF_DOMAIN),
        _ => return problem(StatusCode::CONFLICT, "this request was not signed in with name and password"),
    };
    let by = Guesser { from: from.ip(), page: Page::Admin };
    let (account, hash) = match passwords.check(&state.slot(), by, &name).await {
        Ok(checked) => checked,
        Err(refused) => return refused,
    };
    let change = move |book: &mut AccountBook| book.change_own_password(&sign_in, &account, hash.clone());
    let changed = async { state.backend().accounts()?.change(Box::new(change)).await };
    answer(changed.await.map(|()| Done::new(CHANGED)))
}
