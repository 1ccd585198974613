//! `/api/v1/phone/sign-in`: signing in to the phone page, with a domain account or one of the gateway that names its
//! user.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Instant;

use axum::extract::{ConnectInfo, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use tracing::{info, warn};

use super::holders::{begin, is_with_its_person, local_account};
use super::identity::{Owner, new_token};
use super::state::{PhoneState, Shared};
use super::view::PhoneSignedInView;
use crate::admin::account_book::account_name;
use crate::admin::api::answer;
use crate::admin::backend::NotDone;
use crate::admin::domain_check::DomainRefusal;
use crate::admin::guesses::{Guesser, Page, locked_out};
use crate::admin::identity::{Proof, now_ms};
use crate::admin::json_body::JsonBody;
use crate::admin::password::Access;
use crate::admin::problem::problem;
use crate::admin::role::Role;
use crate::admin::sign_in::{Credentials, MeView, REFUSED_AFTER, to_its_end};
use crate::admin::state::Caller;
use crate::admin::view::Done;
use crate::config::Secret;
use crate::logging::AUDIT;
use crate::machine::personal_phone::{PersonalPhone, PhoneAccount, PhoneSignIn};

/// The password of an account without a phone is not tried. So it gets the answer of a wrong one, which also does not
/// show that the account exists.
const WRONG: &str = "name or password is wrong, or you have no phone here";

struct Verified {
    user: String,
    account: PhoneAccount,
    /// Of a domain account.
    password_set_ms: Option<u64>,
}

enum Checked {
    Right(Verified),
    /// `reason`: for the log.
    Wrong {
        reason: String,
        is_down: bool,
    },
    LockedOut,
}

impl PhoneState {
    /// An account of the gateway comes before a domain account of the same name.
    async fn check(self: Arc<Self>, from: IpAddr, typed: String, password: String) -> Result<Checked, NotDone> {
        let (node, by) = (self.backend(), Guesser { from, page: Page::Phone });
        let (backend, book) = (node.phone()?, node.accounts()?.load()?);
        // A name that no account can have is an unknown one. The passwords of administrators who name no user cannot
        // be guessed from here.
        let account = account_name(&typed).ok().and_then(|name| book.account(&name));
        let account = account.filter(|account| account.user.is_some());
        if account.is_none() && backend.has_domain() {
            let find = backend.find_domain_account(typed.clone());
            let check = async {
                let checked = backend.check_domain_account(typed.clone(), Secret::new(password)).await;
                checked
                    .unwrap_or_else(|| Err(DomainRefusal { reason: "there is no such account".into(), is_down: false }))
            };
            return Ok(match self.slot.guesses.check_domain(by, &typed, find, check).await {
                Some((found, Ok((id, user)))) => {
                    let password_set_ms = found.and_then(|found| found.password_set_ms);
                    Checked::Right(Verified { user, account: PhoneAccount::Domain(id), password_set_ms })
                }
                Some((_, Err(DomainRefusal { reason, is_down }))) => Checked::Wrong { reason, is_down },
                None => Checked::LockedOut,
            });
        }
        let access = self.slot.guesses.check_local(by, &typed, account, password).await;
        Ok(match (access, account.and_then(|account| Some((account.user.clone()?, local_account(account))))) {
            (Access::Granted, Some((user, account))) => {
                Checked::Right(Verified { user, account, password_set_ms: None })
            }
            (Access::LockedOut, _) => Checked::LockedOut,
            _ => {
                let reason = "name or password of an account of the gateway is wrong, or it names no user".to_owned();
                Checked::Wrong { reason, is_down: false }
            }
        })
    }

    /// `None`: this person has no phone.
    async fn begin(&self, verified: Verified) -> Result<Option<PhoneSignedInView>, NotDone> {
        let (node, Verified { user, account, password_set_ms }) = (self.backend(), verified);
        let (backend, book) = (node.phone()?, node.accounts()?.load()?);
        if !backend.has_phone(&user) {
            return Ok(None);
        }
        let person = match &account {
            PhoneAccount::Local { name, .. } if !is_with_its_person(backend, &user, &backend.load(&user)?, name) => {
                warn!(
                    user,
                    account = name,
                    "this address has passed to another person; give the account its user again"
                );
                return Ok(None);
            }
            PhoneAccount::Local { .. } => backend.listed_account(user.clone()).await,
            PhoneAccount::Domain(_) => None,
        };
        let (token, id) = new_token(&user).ok_or_else(|| NotDone::Failed("there is no randomness".to_owned()))?;
        let mut sign_in = PhoneSignIn::new(id, account, now_ms());
        sign_in.password_set_ms = password_set_ms;
        let address = user.clone();
        let change = move |phone: &mut PersonalPhone| begin(phone, &book, &address, sign_in.clone(), person.as_deref());
        backend.change(user.clone(), Box::new(change)).await?;
        Ok(Some(PhoneSignedInView { token, user }))
    }
}

pub(super) async fn sign_in(
    State(state): Shared,
    ConnectInfo(Caller(from)): ConnectInfo<Caller>,
    JsonBody(Credentials { name, password }): JsonBody<Credentials>,
) -> Response {
    let began = Instant::now();
    let verified = match to_its_end(state.clone().check(from.ip(), name, password)).await {
        Ok(Checked::Right(verified)) => verified,
        Ok(Checked::LockedOut) => return locked_out(),
        Ok(Checked::Wrong { reason, is_down }) => {
            info!(target: AUDIT, reason, peer = %from, "audit: a sign-in to the phone page was refused");
            if is_down {
                let why = "passwords cannot be checked now, because Active Directory does not answer; try again later";
                return problem(StatusCode::SERVICE_UNAVAILABLE, why);
            }
            tokio::time::sleep_until((began + REFUSED_AFTER).into()).await;
            return problem(StatusCode::UNAUTHORIZED, WRONG);
        }
        Err(why) => return answer(Err(why)),
    };
    let user = verified.user.clone();
    match state.begin(verified).await {
        Ok(Some(view)) => {
            info!(target: AUDIT, user, peer = %from, "audit: a person signed in to the phone page");
            Json(view).into_response()
        }
        Ok(None) => {
            info!(target: AUDIT, user, peer = %from, "audit: a person without a phone tried to sign in to the phone page");
            problem(StatusCode::FORBIDDEN, "you have no phone here yet; ask your telephony administrator for one")
        }
        Err(why) => answer(Err(why)),
    }
}

/// The name is that of an account of the gateway, or else the SIP address.
pub(super) async fn me(State(state): Shared, Extension(owner): Extension<Arc<Owner>>) -> Response {
    let (name, proof) = match state.account_of(&owner) {
        Ok(PhoneAccount::Local { name, .. }) => (name, Proof::SignIn(owner.sign_in.clone())),
        Ok(PhoneAccount::Domain(_)) => (owner.user.clone(), Proof::Domain(owner.sign_in.clone())),
        Err(why) => return answer(Err(why)),
    };
    Json(MeView { name, role: Role::User, proof: proof.name().to_owned() }).into_response()
}

pub(super) async fn sign_out(State(state): Shared, Extension(owner): Extension<Arc<Owner>>) -> Response {
    let Owner { user, sign_in } = (*owner).clone();
    let ended = async {
        state.backend().phone()?.change(user, Box::new(move |phone| phone.end(|one| one.id == sign_in))).await
    };
    answer(ended.await.map(|()| Done::new("signed out")))
}
