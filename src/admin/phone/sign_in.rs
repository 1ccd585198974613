//! `/api/v1/phone/sign-in`: signing in to the phone page, with a domain account or one of the gateway that names its
//! user.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Instant;

use axum::extract::{ConnectInfo, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use tracing::info;

use super::identity::{Owner, local_account, new_token};
use super::state::{PhoneState, Shared};
use super::view::PhoneSignedInView;
use crate::admin::account_book::account_name;
use crate::admin::api::answer;
use crate::admin::backend::NotDone;
use crate::admin::identity::now_ms;
use crate::admin::json_body::JsonBody;
use crate::admin::password::Access;
use crate::admin::problem::problem;
use crate::admin::sign_in::{Credentials, REFUSED_AFTER};
use crate::admin::state::Caller;
use crate::admin::view::Done;
use crate::config::Secret;
use crate::logging::AUDIT;
use crate::machine::personal_phone::{PhoneAccount, PhoneSignIn};

enum Checked {
    Right { user: String, account: PhoneAccount },
    Wrong { reason: String, is_down: bool },
    LockedOut,
}

impl PhoneState {
    async fn check(&self, from: IpAddr, typed: String, password: String) -> Result<Checked, NotDone> {
        let (now, guesser) = (Instant::now(), (from, typed.trim().to_lowercase()));
        if self.guesses.is_on(guesser.clone(), now) {
            return Ok(Checked::LockedOut);
        }
        // Counted before the answer: guesses sent together count one by one.
        self.guesses.failed(guesser.clone(), now);
        let checked = self.check_password(from, typed, password).await;
        if !matches!(checked, Ok(Checked::Wrong { is_down: false, .. } | Checked::LockedOut)) {
            self.guesses.take_back(guesser);
        }
        checked
    }

    async fn check_password(&self, from: IpAddr, typed: String, password: String) -> Result<Checked, NotDone> {
        let wrong = |reason: &str| Ok(Checked::Wrong { reason: reason.to_owned(), is_down: false });
        let node = self.backend();
        let backend = node.phone()?;
        let book = self.backend().accounts()?.load()?;
        // A name that no account can have is an unknown one.
        let account = account_name(&typed).ok().and_then(|name| book.account(&name).cloned());
        if account.is_none()
            && let Some(checked) = backend.check_domain_account(typed, Secret::new(password.as_str())).await
        {
            return Ok(match checked {
                Ok((account, user)) => Checked::Right { user, account: PhoneAccount::Domain(account) },
                Err(refusal) => Checked::Wrong { reason: refusal.reason, is_down: refusal.is_down },
            });
        }
        let hash = account.as_ref().map(|account| account.password.clone());
        match (self.passwords.check(from, Instant::now(), password, hash).await, account) {
            (Access::Granted, Some(account)) => match &account.user {
                Some(user) => Ok(Checked::Right { user: user.clone(), account: local_account(&account) }),
                None => wrong("this account names no user"),
            },
            (Access::LockedOut, _) => Ok(Checked::LockedOut),
            _ => wrong("name or password of an account of the gateway is wrong"),
        }
    }

    async fn begin(&self, user: String, account: PhoneAccount) -> Result<PhoneSignedInView, NotDone> {
        let (token, id) = new_token(&user).ok_or_else(|| NotDone::Failed("there is no randomness".to_owned()))?;
        let sign_in = PhoneSignIn::new(id, account, now_ms());
        self.backend().phone()?.change(user.clone(), Box::new(move |phone| phone.begin(sign_in.clone()))).await?;
        Ok(PhoneSignedInView { token, user })
    }
}

pub(super) async fn sign_in(
    State(state): Shared,
    ConnectInfo(Caller(from)): ConnectInfo<Caller>,
    JsonBody(Credentials { name, password }): JsonBody<Credentials>,
) -> Response {
    let began = Instant::now();
    let (user, account) = match state.check(from.ip(), name, password).await {
        Ok(Checked::Right { user, account }) => (user, account),
        Ok(Checked::LockedOut) => {
            return problem(StatusCode::TOO_MANY_REQUESTS, "too many wrong passwords; try again in a minute");
        }
        Ok(Checked::Wrong { reason, is_down }) => {
            info!(target: AUDIT, reason, peer = %from, "audit: a sign-in to the phone page was refused");
            if is_down {
                let why = "passwords cannot be checked now, because Active Directory does not answer; try again later";
                return problem(StatusCode::SERVICE_UNAVAILABLE, why);
            }
            tokio::time::sleep_until((began + REFUSED_AFTER).into()).await;
            return problem(StatusCode::UNAUTHORIZED, "name or password is wrong");
        }
        Err(why) => return answer(Err(why)),
    };
    let has_phone = state.backend().phone().is_ok_and(|backend| backend.has_phone(&user));
    if !has_phone {
        info!(target: AUDIT, user, peer = %from, "audit: a person without a phone tried to sign in to the phone page");
        return problem(StatusCode::FORBIDDEN, "you have no phone here yet; ask your telephony administrator for one");
    }
    match state.begin(user, account).await {
        Ok(view) => {
            info!(target: AUDIT, user = view.user, peer = %from, "audit: a person signed in to the phone page");
            Json(view).into_response()
        }
        Err(why) => answer(Err(why)),
    }
}

pub(super) async fn sign_out(State(state): Shared, Extension(owner): Extension<Arc<Owner>>) -> Response {
    let Owner { user, sign_in } = (*owner).clone();
    let ended = async {
        state.backend().phone()?.change(user, Box::new(move |phone| phone.end(|one| one.id == sign_in))).await
    };
    answer(ended.await.map(|()| Done::new("signed out")))
}
