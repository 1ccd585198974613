//! Checks the token of `[admin] secret_file`, in constant time or with its Argon2 hash.

use std::net::IpAddr;
use std::sync::OnceLock;
use std::time::Instant;

use argon2::Params;
use argon2::password_hash::PasswordHash;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use parking_lot::Mutex;

use super::lock_out::LockOut;
use super::password::{Access, PasswordCheck};
use crate::config::{Secret, SecretSource};

/// The content of `secret_file`.
enum StoredSecret {
    Token(Secret),
    Hash(String),
    /// Unreadable when the node started. Each request tries again, and is rejected until the file can be read.
    Awaited {
        source: SecretSource,
        found: OnceLock<Box<StoredSecret>>,
    },
}

impl StoredSecret {
    /// Err: the content looks like a hash but is not a valid one.
    fn of(secret: Secret) -> Result<Self, String> {
        if !secret.reveal().starts_with("$argon2") {
            return Ok(Self::Token(secret));
        }
        let hash = PasswordHash::new(secret.reveal()).map_err(|why| why.to_string())?;
        Params::try_from(&hash).map_err(|why| why.to_string())?;
        if hash.salt.is_none() || hash.hash.is_none() {
            return Err("it has no salt or no hash; make one with `lyncpin ctl hash`".to_owned());
        }
        Ok(Self::Hash(secret.reveal().to_owned()))
    }

    /// Err: why all requests are rejected.
    fn found(&self) -> Result<&Self, String> {
        let Self::Awaited { source, found } = self else { return Ok(self) };
        if let Some(found) = found.get() {
            return Ok(found);
        }
        let secret = source.load().map_err(|why| why.to_string())?;
        let kept = Self::of(secret)?;
        Ok(found.get_or_init(|| Box::new(kept)))
    }
}

pub struct Authenticator {
    kept: Option<StoredSecret>,
    hashes: PasswordCheck,
    lock_out: LockOut,
    /// The last token that matched the hash: Argon2 is slow on purpose, and a page sends a request every
    /// second.
    known: Mutex<Option<Secret>>,
    comparing: tokio::sync::Mutex<()>,
}

impl Authenticator {
    /// Err: the secret looks like a hash but is not a valid one.
    pub fn new(secret: Option<Secret>) -> Result<Self, String> {
        Ok(Self::with(secret.map(StoredSecret::of).transpose()?))
    }

    /// For a secret that cannot be read yet.
    pub fn awaiting(source: SecretSource) -> Self {
        Self::with(Some(StoredSecret::Awaited { source, found: OnceLock::new() }))
    }

    fn with(kept: Option<StoredSecret>) -> Self {
        let (hashes, lock_out) = Default::default();
        Self { kept, hashes, lock_out, known: Mutex::default(), comparing: Default::default() }
    }

    /// Why all requests are rejected. `None`: the secret has been read, or none is configured.
    pub fn trouble(&self) -> Option<String> {
        self.kept.as_ref()?.found().err()
    }

    pub fn has_secret(&self) -> bool {
        self.kept.is_some()
    }

    /// `authorization`: the header as received. Programs send Bearer, browsers send Basic with any user name.
    pub async fn check(&self, from: IpAddr, authorization: Option<&str>, now: Instant) -> Access {
        let Some(kept) = &self.kept else { return Access::Granted };
        let Ok(kept) = kept.found() else { return Access::Denied };
        let lock_out = &self.lock_out;
        if lock_out.is_on(from, now) {
            return Access::LockedOut;
        }
        let Some(token) = authorization.and_then(token_of) else { return Access::Denied };
        let access = match kept {
            StoredSecret::Hash(hash) => self.check_hash(from, now, &token, hash).await,
            StoredSecret::Token(secret) if are_same(secret.reveal().as_bytes(), token.as_bytes()) => Access::Granted,
            StoredSecret::Token(_) | StoredSecret::Awaited { .. } => {
                lock_out.count(from, now);
                Access::Denied
            }
        };
        if access == Access::Granted {
            lock_out.forget(from);
        }
        access
    }

    async fn check_hash(&self, from: IpAddr, now: Instant, token: &str, hash: &str) -> Access {
        if self.is_known(token) {
            return Access::Granted;
        }
        // A page that is opened sends several requests at once: the first one compares for all.
        let _comparing = self.comparing.lock().await;
        if self.is_known(token) {
            return Access::Granted;
        }
        let access =
            self.hashes.check(|| self.lock_out.count(from, now), token.to_owned(), Some(hash.to_owned())).await;
        if access == Access::Granted {
            *self.known.lock() = Some(Secret::new(token));
        }
        access
    }

    fn is_known(&self, token: &str) -> bool {
        let known = self.known.lock();
        known.as_ref().is_some_and(|known| are_same(known.reveal().as_bytes(), token.as_bytes()))
    }
}

fn token_of(authorization: &str) -> Option<String> {
    let (scheme, rest) = authorization.split_once(' ')?;
    if scheme.eq_ignore_ascii_case("bearer") {
        return Some(rest.trim().to_owned());
    }
    if !scheme.eq_ignore_ascii_case("basic") {
        return None;
    }
    let decoded = String::from_utf8(STANDARD.decode(rest.trim()).ok()?).ok()?;
    decoded.split_once(':').map(|(_, token)| token.to_owned())
}

/// Compares in constant time: the duration reveals only the length.
fn are_same(one: &[u8], other: &[u8]) -> bool {
    one.len() == other.len() && one.iter().zip(other).fold(0, |wrong, (a, b)| wrong | (a ^ b)) == 0
}

#[cfg(test)]
mod tests {
    use super::super::lock_out::FAILURES_MAX;
    use super::super::password::hash_of;
    use super::*;

    const HERE: IpAddr = IpAddr::V4(std::net::Ipv4Addr::LOCALHOST);
    const THERE: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(10, 0, 0, 9));

    fn authenticator(secret: &str) -> Authenticator {
        Authenticator::new(Some(Secret::new(secret))).unwrap()
    }

    #[tokio::test]
    async fn only_the_token_is_granted_access_also_by_its_hash() {
        let hash = hash_of("correct horse").unwrap();
        assert!(hash.starts_with("$argon2id$"));
        for authenticator in [authenticator("correct horse"), authenticator(&hash)] {
            let now = Instant::now();
            let check = async |header: Option<&str>| authenticator.check(HERE, header, now).await;
            assert_eq!(check(Some("Bearer correct horse")).await, Access::Granted);
            assert_eq!(check(Some("bearer  correct horse ")).await, Access::Granted);
            let basic = format!("Basic {}", STANDARD.encode("me:correct horse"));
            assert_eq!(check(Some(&basic)).await, Access::Granted);
            for wrong in ["Bearer correct", "Bearer", "Basic !!", "Digest correct horse", "", "Bearer correct horsf"] {
                assert_eq!(check(Some(wrong)).await, Access::Denied, "{wrong}");
            }
            assert_eq!(check(None).await, Access::Denied);
            assert_eq!(check(Some(&format!("Bearer {hash}"))).await, Access::Denied, "the hash is not the token");
        }
        assert!(Authenticator::new(Some(Secret::new("$argon2id$broken"))).is_err());
    }

    #[tokio::test]
    async fn an_unreadable_token_rejects_all_requests_until_it_can_be_read() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("token");
        let authenticator = Authenticator::awaiting(SecretSource::File(file.clone()));
        let now = Instant::now();
        for header in [None, Some("Bearer "), Some("Bearer right")] {
            assert_eq!(authenticator.check(HERE, header, now).await, Access::Denied, "{header:?}");
        }
        assert!(authenticator.has_secret() && authenticator.trouble().is_some_and(|why| why.contains("token")));
        std::fs::write(&file, "right\n").unwrap();
        assert_eq!(authenticator.trouble(), None);
        assert_eq!(authenticator.check(HERE, Some("Bearer right"), now).await, Access::Granted);
        assert_eq!(authenticator.check(HERE, Some("Bearer wrong"), now).await, Access::Denied);
    }

    #[tokio::test]
    async fn wrong_tokens_lock_an_address_out_and_the_right_one_clears_them() {
        let authenticator = authenticator("right");
        let now = Instant::now();
        for round in 0..3 {
            for _ in 1..FAILURES_MAX {
                assert_eq!(authenticator.check(THERE, Some("Bearer wrong"), now).await, Access::Denied, "{round}");
            }
            assert_eq!(authenticator.check(THERE, Some("Bearer right"), now).await, Access::Granted);
        }
        for _ in 0..FAILURES_MAX {
            assert_eq!(authenticator.check(THERE, Some("Bearer wrong"), now).await, Access::Denied);
        }
        assert_eq!(authenticator.check(THERE, Some("Bearer right"), now).await, Access::LockedOut);
        assert_eq!(authenticator.check(HERE, Some("Bearer right"), now).await, Access::Granted);
    }
}
