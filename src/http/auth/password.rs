//! Passwords and tokens stored as Argon2 hashes.

use std::sync::Arc;

use argon2::{Argon2, PasswordHasher, PasswordVerifier};
use lyncpin_node::runtime::spawn_blocking;
use tokio::sync::Semaphore;

/// Fits no password. Compared if a name is unknown, so that the answer takes the same time.
const DECOY: &str = "$argon2id$v=19$m=19456,t=2,p=1$AAAAAAAAAAAAAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PasswordCheck {
    Granted,
    /// 401: the token or password is missing or wrong.
    Denied,
    /// 429: too many wrong ones.
    LockedOut,
}

/// The hash of a token or password. `None`: the kernel provides no random numbers. Slow on purpose.
pub fn hash_of(secret: &str) -> Option<String> {
    Argon2::default().hash_password(secret.as_bytes()).ok().map(|hash| hash.to_string())
}

/// Compares secrets with their hashes, one at a time and off the thread that answers health checks. So guessing
/// uses one core at most.
pub struct PasswordChecker {
    permits: Arc<Semaphore>,
}

impl Default for PasswordChecker {
    fn default() -> Self {
        Self { permits: Arc::new(Semaphore::new(1)) }
    }
}

impl PasswordChecker {
    /// `count` is called when it is this secret's turn, and counts it as a wrong guess. False: the client is locked
    /// out. `hash`: `None` if the name is unknown.
    pub(crate) async fn check(
        &self,
        count: impl FnOnce() -> bool,
        secret: String,
        hash: Option<String>,
    ) -> PasswordCheck {
        let Ok(permit) = self.permits.clone().acquire_owned().await else { return PasswordCheck::Denied };
        if !count() {
            return PasswordCheck::LockedOut;
        }
        let compared = spawn_blocking(move || {
            // The turn lasts even if the client disconnects.
            let _permit = permit;
            Argon2::default().verify_password(secret.as_bytes(), hash.as_deref().unwrap_or(DECOY)).is_ok()
        });
        if compared.await.unwrap_or(false) { PasswordCheck::Granted } else { PasswordCheck::Denied }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_name_costs_as_much_as_a_wrong_password() {
        let cost = |hash: &str| hash.split('$').take(4).map(str::to_owned).collect::<Vec<_>>();
        assert_eq!(cost(DECOY), cost(&hash_of("a long password").unwrap()));
        assert!(argon2::PasswordHash::new(DECOY).unwrap().hash.is_some());
    }
}
