//! The identity of a request's sender, and how it was proved.

use std::net::IpAddr;
use std::time::Instant;

use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use blake2::{Blake2s256, Digest};
use futures_util::future::BoxFuture;
use lyncpin_core::people::access::{Credential, PersonStatus, Role};
use lyncpin_core::people::api_token::TokenScope;
use lyncpin_node::store::try_catch_up;
use tracing::info;

use super::password::PasswordCheck;
use super::token::{Authenticator, READ_PREFIX, ReadTokens, token_of};
use crate::backend::{ApiError, Backend};
use crate::exchange::{OPERATOR_HEADER, error_response};

/// Begins every token of a sign-in, so that an expired one is not counted as a guess of the configured token.
const TOKEN_PREFIX: &str = "lyncpin-sign-in-";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    /// The name of the account or of the stored token, or the unproved name in the header.
    pub name: String,
    pub role: Role,
    pub proof: Proof,
}

impl Identity {
    pub(crate) fn credential(&self) -> Credential {
        match self.proof {
            Proof::SignIn(_) | Proof::Domain(_) | Proof::Provider(_) => Credential::AdminPage(self.role),
            Proof::ReadToken(_) => Credential::Token(TokenScope::Read),
            _ => Credential::MachineToken,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Proof {
    /// A sign-in with name and password, by its id.
    SignIn(String),
    /// A sign-in with a domain account, by its id.
    Domain(String),
    /// A sign-in through the provider of single sign-on, by its id.
    Provider(String),
    /// The token of `[admin] secret_file`.
    Token,
    /// A stored token that may only read, by its id.
    ReadToken(String),
}

impl Proof {
    pub fn name(&self) -> &'static str {
        match self {
            Self::SignIn(_) => "password",
            Self::Domain(_) => "domain",
            Self::Provider(_) => "provider",
            Self::Token | Self::ReadToken(_) => "token",
        }
    }

    /// The id of the sign-in, if there is one.
    pub fn sign_in(&self) -> Option<&str> {
        match self {
            Self::SignIn(id) | Self::Domain(id) | Self::Provider(id) => Some(id),
            Self::Token | Self::ReadToken(_) => None,
        }
    }
}

/// A new token and the id of its sign-in. `None`: the kernel provides no random numbers.
pub fn new_token() -> Option<(String, String)> {
    let token = format!("{TOKEN_PREFIX}{}", random_text()?);
    let id = hashed_token(&token);
    Some((token, id))
}

/// A random token that names its user. `None`: the kernel provides no random numbers.
pub fn token_naming(prefix: &str, user: &str) -> Option<String> {
    Some(format!("{prefix}{}.{}", URL_SAFE_NO_PAD.encode(user), random_text()?))
}

pub fn user_of_token(prefix: &str, token: &str) -> Option<String> {
    let (user, _) = token.strip_prefix(prefix)?.split_once('.')?;
    String::from_utf8(URL_SAFE_NO_PAD.decode(user).ok()?).ok()
}

/// 256 random bits.
pub fn random_text() -> Option<String> {
    let mut bits = [0; 32];
    getrandom::fill(&mut bits).ok()?;
    Some(URL_SAFE_NO_PAD.encode(bits))
}

/// The store contains only this hash. A token is random, so that a fast hash is enough.
pub fn hashed_token(token: &str) -> String {
    URL_SAFE_NO_PAD.encode(Blake2s256::digest(token))
}

/// The name in the header; it is not authenticated.
pub(crate) fn operator_of(headers: &HeaderMap) -> String {
    let operator = headers.get(OPERATOR_HEADER).map(|value| String::from_utf8_lossy(value.as_bytes()));
    operator.unwrap_or_default().chars().take(64).collect()
}

/// Finds a sign-in by its id. `None`: it has ended, or never existed. Err: this node cannot read the sign-ins yet.
pub type FindSignIn = fn(&dyn Backend, &str) -> Result<Option<Identity>, ApiError>;

/// The status of the person whom the local account with this name names. `None`: it depends on no person.
pub type FindPerson = for<'a> fn(&'a dyn Backend, &'a str) -> BoxFuture<'a, Option<PersonStatus>>;

/// Err: the answer to a request that is not let in.
pub(crate) async fn identify(
    backend: &dyn Backend,
    signed_in: FindSignIn,
    authenticator: &Authenticator,
    from: IpAddr,
    headers: &HeaderMap,
) -> Result<Identity, Response> {
    let authorization = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok());
    let bearer = authorization.and_then(|value| value.split_once(' ')).map(|(_, token)| token.trim());
    if let Some(token) = bearer.filter(|token| token.starts_with(TOKEN_PREFIX)) {
        let find = || signed_in(backend, &hashed_token(token));
        return required(backend, find, "this sign-in has ended; sign in again").await.map_err(refusal);
    }
    if let Some(token) = authorization.and_then(token_of).filter(|token| token.starts_with(READ_PREFIX)) {
        let find = || reader(backend, &hashed_token(&token));
        return required(backend, find, "this token is revoked or wrong").await.map_err(refusal);
    }
    match authenticator.check(from, authorization, Instant::now()).await {
        PasswordCheck::Granted => {
            Ok(Identity { name: operator_of(headers), role: Role::Administrator, proof: Proof::Token })
        }
        PasswordCheck::Denied => Err(unauthorized("the token is missing or wrong")),
        PasswordCheck::LockedOut => {
            info!(peer = %from, "locked out of the admin API for a minute: too many wrong tokens");
            Err(error_response(StatusCode::TOO_MANY_REQUESTS, "too many wrong tokens; try again in a minute"))
        }
    }
}

async fn required(
    backend: &dyn Backend,
    find: impl Fn() -> Result<Option<Identity>, ApiError>,
    if_missing: &str,
) -> Result<Identity, ApiError> {
    if let Some(identity) = find()? {
        return Ok(identity);
    }
    catch_up(backend).await;
    find()?.ok_or_else(|| ApiError::Refused(if_missing.to_owned()))
}

/// Waits for the accounts, sign-ins and tokens that the other node has just stored. See [`try_catch_up`].
pub async fn catch_up(backend: &dyn Backend) {
    // Each machine with a store has this feature, also a witness.
    let Ok(tokens) = backend.feature::<ReadTokens>() else { return };
    try_catch_up(tokens.0.clone()).await;
}

/// Whether this node has every change of the accounts that was made before this call.
pub(crate) async fn has_quorum(backend: &dyn Backend) -> bool {
    let Ok(tokens) = backend.feature::<ReadTokens>() else { return false };
    !backend.node().service.is_some_and(|service| service.serves_alone) && tokens.0.catch_up().await.is_ok()
}

fn refusal(reason: ApiError) -> Response {
    match reason {
        ApiError::Refused(reason) => unauthorized(&reason),
        // 503: a page that is signed in stays so while the node starts.
        ApiError::Failed(_) => reason.into_response(),
    }
}

fn reader(backend: &dyn Backend, id: &str) -> Result<Option<Identity>, ApiError> {
    backend.feature::<ReadTokens>()?.identity(id)
}

/// Whether the proof of an earlier request still gives the same name and role.
pub(crate) fn is_still_valid(backend: &dyn Backend, signed_in: FindSignIn, identity: &Identity) -> bool {
    let present = match &identity.proof {
        Proof::SignIn(id) | Proof::Domain(id) | Proof::Provider(id) => signed_in(backend, id),
        Proof::ReadToken(id) => reader(backend, id),
        Proof::Token => return true,
    };
    present.is_ok_and(|present| present.as_ref() == Some(identity))
}

pub fn unauthorized(reason: &str) -> Response {
    let mut refused = error_response(StatusCode::UNAUTHORIZED, reason);
    let challenge = HeaderValue::from_static("Basic realm=\"Lyncpin\", charset=\"UTF-8\"");
    refused.headers_mut().insert(header::WWW_AUTHENTICATE, challenge);
    refused
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_operator_s_name_keeps_its_accents() {
        let mut headers = HeaderMap::new();
        headers.insert(OPERATOR_HEADER, "Jörg Ärger".as_bytes().try_into().unwrap());
        assert_eq!(operator_of(&headers), "Jörg Ärger");
    }

    #[test]
    fn a_token_is_random_and_its_id_does_not_contain_it() {
        let ((one, id), (other, _)) = (new_token().unwrap(), new_token().unwrap());
        assert_ne!(one, other);
        assert_eq!(one.len(), TOKEN_PREFIX.len() + 43);
        assert_eq!(id, hashed_token(&one));
        assert!(!id.contains(&one[TOKEN_PREFIX.len()..]));
    }
}
