//! Admits requests to the routes of the phone page.

use std::sync::Arc;

use axum::extract::{ConnectInfo, Request, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use lyncpin_core::people::access::{AccountStatus, Action, Credential, Denial, Role, decide};
use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_profile::{PhoneAccount, PhoneSignIn};
use lyncpin_http::auth::identity::{catch_up, hashed_token, token_naming, user_of_token};
use lyncpin_http::backend::ApiError;
use lyncpin_http::exchange::rate_limit::too_fast;
use lyncpin_http::exchange::{Caller, OPERATOR_HEADER, error_response};
use lyncpin_http::routes::table::{Access, Policies};
use lyncpin_node::clock::now_ms;
use lyncpin_node::runtime::spawn_task;
use lyncpin_people::accounts::phone_access::{error_code_for_page, error_code_for_token};
use lyncpin_people::accounts::phone_problem::{PhoneError, PhoneErrorCode, phone_error_response};
use lyncpin_people::registry::People;
use lyncpin_protocol::sip::transaction::fingerprint;

use super::PhoneState;
use super::command::{DEADLINE_HEADER, command_error_response};
use crate::PhonePage;
use crate::commands::PhoneCommandError;
use crate::tokens::{PERSONAL_PREFIX, SITE_PREFIX};

/// The checks before each request. A page of another site can neither send the token nor the header that signing in
/// requires.
pub(super) async fn guard(
    State((state, policies)): State<(Arc<PhoneState>, Arc<Policies>)>,
    ConnectInfo(Caller(from)): ConnectInfo<Caller>,
    mut request: Request,
    next: Next,
) -> Response {
    let access = policies.find(&request).map(|policy| policy.access);
    if !matches!(access, None | Some(Access::SignIn | Access::Token(_) | Access::Role(Role::User))) {
        return error_response(StatusCode::FORBIDDEN, "this requires a role at the admin page");
    }
    if let Ok(people) = state.backend().feature::<People>() {
        people.migration.wait().await;
        people.wait_for_registry().await;
    }
    if access == Some(Access::SignIn) {
        if let Some(refused) = too_fast(&state.rate_limit, from.ip()) {
            return refused;
        }
        if !request.headers().contains_key(OPERATOR_HEADER) {
            return error_response(StatusCode::FORBIDDEN, format!("signing in requires the header {OPERATOR_HEADER}"));
        }
        // In advance, because a second check of a password would count as another guess.
        if !request.method().is_safe() {
            catch_up(&*state.backend()).await;
        }
        return next.run(request).await;
    }
    let mut identified = identify(&state, request.headers(), access);
    if let Some(status) = identified.as_ref().err().map(|refused| refused.status()) {
        if let Some(refused) = too_fast(&state.rate_limit, from.ip()) {
            return refused;
        }
        if status == StatusCode::UNAUTHORIZED && request.headers().contains_key(header::AUTHORIZATION) {
            catch_up(&*state.backend()).await;
            identified = identify(&state, request.headers(), access);
        }
    }
    let bearer = match identified {
        Ok(bearer) => bearer,
        Err(refused) => return *refused,
    };
    if let Some(refused) = too_fast(&state.sign_in_rate_limit, fingerprint(bearer.id().as_bytes())) {
        return refused;
    }
    if let Bearer::SignIn(owner) = &bearer {
        request.extensions_mut().insert(owner.clone());
    }
    request.extensions_mut().insert(bearer);
    next.run(request).await
}

/// Err: the answer to a request that is not let in.
fn identify(state: &PhoneState, headers: &HeaderMap, access: Option<Access>) -> Result<Bearer, Box<Response>> {
    let Some(bearer) = Bearer::from_headers(headers).map(|bearer| bearer.at_present_address(state)) else {
        return Err(Box::new(phone_error_response(StatusCode::UNAUTHORIZED, PhoneErrorCode::SignedOut)));
    };
    let action = if let Some(Access::Token(scope)) = access { Action::CallApi(scope) } else { Action::UsePhone };
    Err(Box::new(match bearer.refusal(state, action) {
        Ok(None) => return Ok(bearer),
        Ok(Some(refusal @ PhoneErrorCode::TokenScope)) => phone_error_response(StatusCode::FORBIDDEN, refusal),
        Ok(Some(refusal)) => phone_error_response(StatusCode::UNAUTHORIZED, refusal),
        // For example, this node is starting. The page sends its command again.
        Err(_) if headers.contains_key(DEADLINE_HEADER) => command_error_response(PhoneCommandError::Late, true),
        Err(error) => error.into_response(),
    }))
}

/// The sender of a request: a page with its sign-in, or a program with a token.
#[derive(Clone)]
pub(super) enum Bearer {
    SignIn(Arc<Owner>),
    Personal { user: String, id: String },
    Site { id: String },
}

impl Bearer {
    /// The sender as the request claims it. [`Self::refusal`] checks the claim.
    pub fn from_headers(headers: &HeaderMap) -> Option<Self> {
        let token = headers.get(header::AUTHORIZATION)?.to_str().ok()?.strip_prefix("Bearer ")?;
        let id = hashed_token(token);
        Some(match user_of_token(PERSONAL_PREFIX, token) {
            Some(user) => Self::Personal { user, id },
            None if token.starts_with(SITE_PREFIX) => Self::Site { id },
            None => Self::SignIn(Arc::new(Owner { user: user_of(token)?, sign_in: id })),
        })
    }

    /// A token names the address that its person had when it was issued. This finds the person's present one.
    pub fn at_present_address(self, state: &PhoneState) -> Self {
        let (Some(user), Ok(page)) = (self.user(), state.page()) else { return self };
        let id = self.id().to_owned();
        let has_token = |user: &String| {
            let phone = page.record(user);
            phone.sign_in(&id, now_ms()).is_some() || phone.tokens.find(&id).is_some()
        };
        let present =
            page.people.registry.places(&Address::of(user)).skip(1).map(|address| address.sip()).find(has_token);
        match (present, self) {
            (Some(user), Self::SignIn(_)) => Self::SignIn(Arc::new(Owner { user, sign_in: id })),
            (Some(user), Self::Personal { .. }) => Self::Personal { user, id },
            (_, unmoved) => unmoved,
        }
    }

    /// The hash of its token.
    pub fn id(&self) -> &str {
        match self {
            Self::SignIn(owner) => &owner.sign_in,
            Self::Personal { id, .. } | Self::Site { id } => id,
        }
    }

    /// `None`: it acts for all people.
    pub fn user(&self) -> Option<&str> {
        match self {
            Self::SignIn(owner) => Some(&owner.user),
            Self::Personal { user, .. } => Some(user),
            Self::Site { .. } => None,
        }
    }

    /// Why it may not carry out `action` now. Err: the node cannot check it.
    pub fn refusal(&self, state: &PhoneState, action: Action) -> Result<Option<PhoneErrorCode>, ApiError> {
        let page = PhonePage::of(&*state.backend())?;
        let decision = match self {
            Self::SignIn(owner) => return state.refusal(owner, action),
            Self::Personal { user, id } => {
                let (phone, book) = (page.record(user), page.accounts.load()?);
                let access = page.access(&book, user, &phone);
                phone.tokens.find(id).map(|token| access.check_token(token, action))
            }
            Self::Site { id } => {
                let scope = page.site_tokens()?.find(id).map(|token| token.scope);
                scope.map(|scope| decide(Credential::Token(scope), AccountStatus::Valid, None, action))
            }
        };
        Ok(decision.unwrap_or(Err(Denial::Ended)).err().map(error_code_for_token))
    }
}

// The identity of the phone page's user. The token of a sign-in names the person, whose record has the sign-in.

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
    let token = token_naming(TOKEN_PREFIX, user)?;
    let id = hashed_token(&token);
    Some((token, id))
}

pub(super) fn user_of(token: &str) -> Option<String> {
    user_of_token(TOKEN_PREFIX, token)
}

impl PhoneState {
    pub(super) fn sign_in_of(&self, owner: &Owner) -> Result<PhoneSignIn, PhoneError> {
        let phone = self.page()?.record(&owner.user);
        phone.sign_in(&owner.sign_in, now_ms()).cloned().ok_or_else(|| PhoneErrorCode::SignedOut.refused())
    }

    /// The account with which this person has signed in.
    pub(super) fn account_of(&self, owner: &Owner) -> Result<PhoneAccount, PhoneError> {
        Ok(self.sign_in_of(owner)?.account)
    }

    /// Why this sign-in may not carry out `action` now. Err: the node cannot check it.
    pub(super) fn refusal(&self, owner: &Owner, action: Action) -> Result<Option<PhoneErrorCode>, ApiError> {
        let page = PhonePage::of(&*self.backend())?;
        let now_ms = now_ms();
        let phone = page.record(&owner.user);
        let Some(sign_in) = phone.sign_in(&owner.sign_in, now_ms) else { return Ok(Some(PhoneErrorCode::SignedOut)) };
        let book = page.accounts.load()?;
        let access = page.access(&book, &owner.user, &phone);
        if let Err(denial) = access.check_sign_in(sign_in, action) {
            return Ok(Some(error_code_for_page(denial)));
        }
        if sign_in.is_use_due(now_ms) {
            let Owner { user, sign_in } = owner.clone();
            // Err: there is no quorum. The next request tries again.
            spawn_task(async move { page.change_record(&user, |phone| phone.use_sign_in(&sign_in, now_ms)).await });
        }
        Ok(None)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_names_its_user_and_is_random() {
        let user = "sip:zoë@contoso.com";
        let (one, id) = new_token(user).unwrap();
        let (other, _) = new_token(user).unwrap();
        assert_eq!(user_of(&one).as_deref(), Some(user));
        assert!(one != other && id == hashed_token(&one));
        for wrong in ["", "lyncpin-phone-", "lyncpin-phone-!.x", "lyncpin-sign-in-x"] {
            assert_eq!(user_of(wrong), None, "{wrong}");
        }
    }
}
