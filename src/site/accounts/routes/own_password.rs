//! `PUT /api/v1/me/password`: people change the password of their own account.

use axum::Extension;
use axum::extract::{ConnectInfo, State};
use axum::http::StatusCode;
use axum::response::Response;
use lyncpin_admin::auth::guesses::{Guesser, Page};
use lyncpin_admin::auth::identity::{Identity, Proof};
use lyncpin_admin::auth::password::Verdict;
use lyncpin_admin::backend_slot::BackendSlot;
use lyncpin_admin::http::Caller;
use lyncpin_admin::http::json_body::{JsonBody, RequestBody};
use lyncpin_admin::http::response::{answer, problem};
use lyncpin_admin::routes::audit::Audit;
use lyncpin_admin::routes::responses::{Executed, Failed, Refused};
use lyncpin_admin::routes::state::{AdminState, Shared};
use lyncpin_admin::routes::table::RouteTable;
use lyncpin_admin::view::Done;
use lyncpin_admin::view::role::Role;
use serde::Deserialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::accounts::hashed;
use crate::accounts::account_book::{Account, AccountBook};
use crate::accounts::phone_problem::{PhoneError, PhoneProblem, locked_out, phone_problem};

pub(super) fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(change), Role::Viewer, Audit::Change("changed their own password"));
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct OwnPassword {
    old: String,
    #[schema(min_length = 12)]
    new: String,
}

impl RequestBody for OwnPassword {
    const EXAMPLE: &str = r#"{"old": "...", "new": "..."}"#;
}

pub(crate) const CHANGED: &str = "you have a new password; other pages must sign in again, and your tokens have ended";

impl OwnPassword {
    /// Checks the old password, too: a page that was left open must not be enough. Returns the account as it was
    /// checked, and the hash of the new password. Err: the answer to the request.
    pub(crate) async fn check(
        self,
        slot: &BackendSlot,
        by: Guesser,
        name: &str,
    ) -> Result<(Account, String), Response> {
        let refused = |error: PhoneError| answer(Err(error));
        let book = slot.backend().accounts().and_then(|store| store.load()).map_err(|error| refused(error.into()))?;
        let account = book.account(name);
        match (slot.guesses.check_local(by, name, account, self.old).await, account) {
            (Verdict::Granted, Some(account)) => Ok((account.clone(), hashed(self.new).await.map_err(refused)?)),
            (Verdict::LockedOut, _) => Err(locked_out()),
            _ => Err(refused(PhoneProblem::WrongOldPassword.refused())),
        }
    }
}

/// Change the password of the account that sends this request. Its other sign-ins and its tokens end.
#[utoipa::path(
    put, path = "/api/v1/me/password", operation_id = "changeOwnPassword", tag = "Account",
    request_body = OwnPassword,
    responses(Executed, Refused, Failed),
)]
async fn change(
    State(state): Shared,
    ConnectInfo(Caller(from)): ConnectInfo<Caller>,
    Extension(Identity { name, proof, .. }): Extension<Identity>,
    JsonBody(passwords): JsonBody<OwnPassword>,
) -> Response {
    let sign_in = match proof {
        Proof::SignIn(sign_in) => sign_in,
        Proof::Domain(_) => return phone_problem(StatusCode::CONFLICT, PhoneProblem::DomainPassword),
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
