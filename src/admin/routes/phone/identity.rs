//! Who uses the phone page. The token of a sign-in names the person, whose record has the sign-in.

use std::sync::Arc;

use axum::extract::{ConnectInfo, Request, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::middleware::Next;
use axum::response::Response;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;

use super::order::DEADLINE_HEADER;
use super::state::PhoneState;
use crate::admin::auth::identity::{hashed_token, random_text};
use crate::admin::auth::phone_holders::may_control;
use crate::admin::backend::NotDone;
use crate::admin::backend::phone_order::OrderError;
use crate::admin::http::rate_limit::too_fast;
use crate::admin::http::response::{answer, problem};
use crate::admin::http::{Caller, OPERATOR_HEADER};
use crate::admin::routes::table::{Access, Policies};
use crate::admin::view::role::Role;
use crate::clock::now_ms;
use crate::machine::personal_phone::PhoneAccount;
use crate::machine::transaction::fingerprint;

const TOKEN_PREFIX: &str = "lyncpin-phone-";

/// The person who sends a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Owner {
    /// The SIP address.
    pub user: String,
    /// The id of the sign-in.
    pub sign_in: String,
}

/// A new token for this user, and the id of its sign-in. `None`: the kernel provides no random numbers.
pub(crate) fn new_token(user: &str) -> Option<(String, String)> {
    let token = format!("{TOKEN_PREFIX}{}.{}", URL_SAFE_NO_PAD.encode(user), random_text()?);
    let id = hashed_token(&token);
    Some((token, id))
}

fn user_of(token: &str) -> Option<String> {
    let (user, _) = token.strip_prefix(TOKEN_PREFIX)?.split_once('.')?;
    String::from_utf8(URL_SAFE_NO_PAD.decode(user).ok()?).ok()
}

impl PhoneState {
    /// The account with which this person has signed in.
    pub(super) fn account_of(&self, owner: &Owner) -> Result<PhoneAccount, NotDone> {
        let phone = self.backend().phone()?.load(&owner.user)?;
        let account = phone.sign_in(&owner.sign_in, now_ms()).map(|sign_in| sign_in.account.clone());
        account.ok_or_else(|| NotDone::Refused("this sign-in has ended; sign in again".to_owned()))
    }

    /// Whether this person is still signed in and has a phone. Err: the node cannot check it now.
    pub(super) fn is_valid(&self, owner: &Owner) -> Result<bool, NotDone> {
        let node = self.backend();
        let (backend, now_ms) = (node.phone()?, now_ms());
        let phone = backend.load(&owner.user)?;
        let Some(sign_in) = phone.sign_in(&owner.sign_in, now_ms) else { return Ok(false) };
        if !may_control(backend, &*node.accounts()?.load()?, &owner.user, &phone, sign_in) {
            return Ok(false);
        }
        if sign_in.is_use_due(now_ms) {
            let (backend, Owner { user, sign_in }) = (self.backend(), owner.clone());
            // Err: there is no quorum. The next request tries again.
            tokio::spawn(async move {
                backend.phone()?.change(user, Box::new(move |phone| phone.use_sign_in(&sign_in, now_ms))).await
            });
        }
        Ok(backend.has_phone(&owner.user))
    }

    /// Err: the answer to a request that is not let in.
    fn identify(&self, headers: &HeaderMap) -> Result<Owner, Box<Response>> {
        let ended = || Box::new(problem(StatusCode::UNAUTHORIZED, "you are not signed in here; sign in again"));
        let authorization = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok());
        let token = authorization.and_then(|value| value.strip_prefix("Bearer ")).ok_or_else(ended)?;
        let owner = Owner { user: user_of(token).ok_or_else(ended)?, sign_in: hashed_token(token) };
        match self.is_valid(&owner) {
            Ok(true) => Ok(owner),
            Ok(false) => Err(ended()),
            // For example, this node is starting. The page sends its command again.
            Err(_) if headers.contains_key(DEADLINE_HEADER) => Err(Box::new(OrderError::Late.response(true))),
            Err(error) => Err(Box::new(answer(Err(error)))),
        }
    }
}

/// The checks before each request. A page of another site can neither send the token nor the header that signing in
/// requires.
pub(super) async fn guard(
    State((state, policies)): State<(Arc<PhoneState>, Arc<Policies>)>,
    ConnectInfo(Caller(from)): ConnectInfo<Caller>,
    mut request: Request,
    next: Next,
) -> Response {
    let access = policies.of(&request).map(|policy| policy.access);
    if let Some(Access::Role(least)) = access
        && least > Role::User
    {
        return problem(StatusCode::FORBIDDEN, format!("this requires the role {least}"));
    }
    if access == Some(Access::SignIn) {
        if let Some(refused) = too_fast(&state.rate_limit, from.ip()) {
            return refused;
        }
        return match request.headers().contains_key(OPERATOR_HEADER) {
            true => next.run(request).await,
            false => problem(StatusCode::FORBIDDEN, format!("signing in requires the header {OPERATOR_HEADER}")),
        };
    }
    match state.identify(request.headers()) {
        Ok(owner) => {
            if let Some(refused) = too_fast(&state.sign_in_rate_limit, fingerprint(owner.sign_in.as_bytes())) {
                return refused;
            }
            request.extensions_mut().insert(Arc::new(owner));
            next.run(request).await
        }
        Err(refused) => too_fast(&state.rate_limit, from.ip()).unwrap_or(*refused),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_names_its_user_and_is_random() {
        let user = "sip:zoë@contoso.com";
        let ((one, id), (other, _)) = (new_token(user).unwrap(), new_token(user).unwrap());
        assert_eq!(user_of(&one).as_deref(), Some(user));
        assert!(one != other && id == hashed_token(&one));
        for wrong in ["", "lyncpin-phone-", "lyncpin-phone-!.x", "lyncpin-sign-in-x"] {
            assert_eq!(user_of(wrong), None, "{wrong}");
        }
    }
}
