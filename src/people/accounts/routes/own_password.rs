//! `PUT /api/v1/me/password`: people change the password of their own account.

use axum::Extension;
use axum::extract::{ConnectInfo, State};
use axum::http::StatusCode;
use axum::response::ErrorResponse;
use lyncpin_core::people::access::Role;
use lyncpin_http::auth::guesses::{Guesser, Page};
use lyncpin_http::auth::identity::{Identity, Proof};
use lyncpin_http::auth::password::PasswordCheck;
use lyncpin_http::backend_slot::BackendSlot;
use lyncpin_http::exchange::{Caller, JsonBody, RequestBody, error_response};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Executed, Failed, Refused};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::RouteTable;
use lyncpin_http::view::Done;
use serde::Deserialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use crate::accounts::account_book::{Account, AccountBook};
use crate::accounts::local_password::hashed;
use crate::accounts::phone_problem::{PhoneErrorCode, locked_out, phone_error_response};
use crate::accounts::records::SiteAccounts;

pub(super) fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(change), Role::Viewer, Audit::Change("changed their own password"));
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OwnPassword {
    old: String,
    #[schema(min_length = 12)]
    new: String,
}

impl RequestBody for OwnPassword {
    const EXAMPLE: &str = r#"{"old": "...", "new": "..."}"#;
}

pub const CHANGED: &str = "you have a new password; other pages must sign in again, and your tokens have ended";

impl OwnPassword {
    /// Checks the old password, too: a page that was left open must not be enough. Returns the account as it was
    /// checked, and the hash of the new password. Err: the answer to the request.
    pub async fn check(self, slot: &BackendSlot, by: Guesser, name: &str) -> Result<(Account, String), ErrorResponse> {
        let book = SiteAccounts::of(&*slot.backend())?.load()?;
        let account = book.account(name);
        let hash = account.map(|account| account.password.clone());
        let checking = async {
            match (slot.guesses.check_local(by, name, hash, self.old).await, account) {
                (PasswordCheck::Granted, Some(account)) => Ok(account.clone()),
                (PasswordCheck::LockedOut, _) => Err(ErrorResponse::from(locked_out())),
                _ => Err(PhoneErrorCode::WrongOldPassword.refused().into()),
            }
        };
        // Both take equally long. A wrong old password is the more important answer.
        let (account, hash) = tokio::try_join!(checking, async { Ok(hashed(self.new).await) })?;
        Ok((account, hash?))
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
) -> Result<Done, ErrorResponse> {
    let sign_in = match proof {
        Proof::SignIn(sign_in) => sign_in,
        Proof::Domain(_) => {
            return Err(phone_error_response(StatusCode::CONFLICT, PhoneErrorCode::DomainPassword).into());
        }
        _ => {
            return Err(
                error_response(StatusCode::CONFLICT, "this request was not signed in with name and password").into()
            );
        }
    };
    let by = Guesser { from: from.ip(), page: Page::Admin };
    let (account, hash) = passwords.check(&state.slot(), by, &name).await?;
    let change = move |book: &mut AccountBook| book.change_own_password(&sign_in, &account, hash.clone());
    SiteAccounts::of(&*state.backend())?.change(change).await?;
    Ok(Done::new(CHANGED))
}
