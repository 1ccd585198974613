//! The sender of a request: a page with its sign-in, or a program with a token.

use std::sync::Arc;

use axum::http::{HeaderMap, header};
use lyncpin_admin::auth::identity::{hashed_token, user_of_token};
use lyncpin_admin::backend::ApiError;
use lyncpin_node::clock::now_ms;
use lyncpin_proto::machine::access::{AccountStatus, Action, Credential, Denial, decide};
use lyncpin_proto::machine::person_id::Address;

use super::identity::{self, Owner};
use super::state::PhoneState;
use crate::accounts::phone_access::error_code_for_token;
use crate::accounts::phone_problem::PhoneErrorCode;
use crate::phone_page::PhonePage;
use crate::phone_page::api_token::{PERSONAL_PREFIX, SITE_PREFIX};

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
            None => Self::SignIn(Arc::new(Owner { user: identity::user_of(token)?, sign_in: id })),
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
