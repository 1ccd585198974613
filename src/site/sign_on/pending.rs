//! A sign-in between its two requests.
//!
//! It is one random secret, which only the browser's tab stores. `state`, `nonce` and PKCE's verifier are hashes of it.
//! So any node can finish the sign-in, and a code is useless without the tab that asked for it.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use lyncpin_admin::auth::identity::random_text;
use lyncpin_admin::{ApiError, Failure};
use lyncpin_node::clock::now_ms;
use ring::digest::{SHA256, digest};

use super::error::SignOnError;

const VALID_MS: u64 = 10 * 60_000;

pub(super) struct Pending(pub String);

fn hash(text: &str) -> String {
    URL_SAFE_NO_PAD.encode(digest(&SHA256, text.as_bytes()))
}

impl Pending {
    pub fn new() -> Result<Self, ApiError> {
        Ok(Self(format!("{}.{}", now_ms(), random_text().ok_or(Failure::NoRandomness)?)))
    }

    /// `state`: as the provider has returned it.
    pub fn resume(secret: String, state: &str) -> Result<Self, SignOnError> {
        let began_ms = secret.split_once('.').and_then(|(ms, _)| ms.parse::<u64>().ok());
        let pending = Self(secret);
        let is_current = began_ms.is_some_and(|began_ms| now_ms().abs_diff(began_ms) < VALID_MS);
        if is_current && pending.state() == state { Ok(pending) } else { Err(SignOnError::NotPending) }
    }

    pub fn state(&self) -> String {
        hash(&format!("state {}", self.0))
    }

    pub fn nonce(&self) -> String {
        hash(&format!("nonce {}", self.0))
    }

    pub fn verifier(&self) -> String {
        hash(&format!("verifier {}", self.0))
    }

    /// RFC 7636 §4.2.
    pub fn challenge(&self) -> String {
        hash(&self.verifier())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_recent_secret_with_its_own_state_is_resumed() {
        let [own, other] = [(); 2].map(|()| Pending::new().unwrap());
        let old = Pending(format!("{}.x", now_ms() - VALID_MS));
        let resumes = |secret: &Pending, state: &Pending| Pending::resume(secret.0.clone(), &state.state()).is_ok();
        assert_eq!([resumes(&own, &own), resumes(&own, &other), resumes(&old, &old)], [true, false, false]);
    }
}
