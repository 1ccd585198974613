//! Creates a machine's token, and checks it in constant time or with its Argon2 hash. Also checks monitoring tokens.
//!
//! Each request reads the file, so a replaced token ends at once. While the file is unusable, no token is accepted.

use std::fs::DirBuilder;
use std::io;
use std::net::IpAddr;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

use argon2::{Params, PasswordHash};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use lyncpin_config::{Secret, SecretError, SecretSource, files, write_private};
use lyncpin_core::people::access::Role;
use lyncpin_core::people::api_token::Tokens;
use lyncpin_node::store::cluster_node::ClusterNode;
use lyncpin_node::store::kinds::READ_TOKENS_KEY;
use lyncpin_node::store::{FencedStore, LocalVoter, part_of};
use parking_lot::Mutex;

use super::identity::{Identity, Proof, random_text};
use super::lock_out::LockOut;
use super::password::{PasswordCheck, PasswordChecker};
use crate::backend::ApiError;
use crate::feature::Feature;

/// Writes a random token that only the file's owner can read, unless the file exists.
pub fn create_token_file(file: &Path) -> io::Result<()> {
    files::attempt(file, files::READ_TIMEOUT, |file| {
        if file.try_exists()? {
            return Ok(());
        }
        let token = random_text().ok_or_else(|| io::Error::other("the kernel provides no random numbers"))?;
        if let Some(folder) = file.parent() {
            DirBuilder::new().recursive(true).mode(0o700).create(folder)?;
        }
        write_private(file, format!("{token}\n").as_bytes())
    })
}

/// Why the configured token cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum TokenError {
    #[error(transparent)]
    Unreadable(#[from] SecretError),
    #[error("{0}")]
    InvalidHash(argon2::password_hash::Error),
    #[error("it has no salt or no hash; make one with `lyncpin ctl hash`")]
    IncompleteHash,
}

/// The content of `secret_file`.
pub(crate) enum StoredSecret {
    Token(Secret),
    Hash(String),
}

impl StoredSecret {
    fn read(source: &SecretSource) -> Result<Self, TokenError> {
        Self::of(source.load()?)
    }

    /// Err: the content looks like a hash but is not a valid one.
    pub fn of(secret: Secret) -> Result<Self, TokenError> {
        if !secret.reveal().starts_with("$argon2") {
            return Ok(Self::Token(secret));
        }
        let hash = PasswordHash::new(secret.reveal()).map_err(|error| TokenError::InvalidHash(error.into()))?;
        Params::try_from(&hash).map_err(TokenError::InvalidHash)?;
        if hash.salt.is_none() || hash.hash.is_none() {
            return Err(TokenError::IncompleteHash);
        }
        Ok(Self::Hash(secret.reveal().to_owned()))
    }
}

pub struct Authenticator {
    source: Option<SecretSource>,
    hashes: PasswordChecker,
    lock_out: LockOut,
    /// The last hash that a token matched, with that token: Argon2 is slow on purpose, and a page sends a request every
    /// second.
    cached: Mutex<Option<(String, Secret)>>,
    comparing: tokio::sync::Mutex<()>,
}

impl Authenticator {
    /// Without a source, no token is accepted.
    pub(crate) fn new(source: Option<SecretSource>) -> Self {
        let (hashes, lock_out) = Default::default();
        Self { source, hashes, lock_out, cached: Mutex::default(), comparing: Default::default() }
    }

    /// Why all requests are rejected. `None`: the secret can be used, or none is configured.
    pub(crate) fn failure(&self) -> Option<TokenError> {
        StoredSecret::read(self.source.as_ref()?).err()
    }

    /// The present content of the file, for noticing that it is replaced.
    pub(crate) fn secret(&self) -> Option<Secret> {
        self.source.as_ref()?.load().ok()
    }

    /// `authorization`: the header as received. Programs send Bearer, browsers send Basic with any user name.
    pub(crate) async fn check(&self, from: IpAddr, authorization: Option<&str>, now: Instant) -> PasswordCheck {
        let Some(Ok(stored)) = self.source.as_ref().map(StoredSecret::read) else { return PasswordCheck::Denied };
        let lock_out = &self.lock_out;
        if lock_out.is_on(from, now) {
            return PasswordCheck::LockedOut;
        }
        let Some(token) = authorization.and_then(token_of) else { return PasswordCheck::Denied };
        let check = match stored {
            StoredSecret::Hash(hash) => self.check_hash(from, now, &token, &hash).await,
            StoredSecret::Token(secret) if are_same(secret.reveal().as_bytes(), token.as_bytes()) => {
                PasswordCheck::Granted
            }
            StoredSecret::Token(_) => {
                lock_out.count(from, now);
                PasswordCheck::Denied
            }
        };
        if check == PasswordCheck::Granted {
            lock_out.forget(from);
        }
        check
    }

    async fn check_hash(&self, from: IpAddr, now: Instant, token: &str, hash: &str) -> PasswordCheck {
        if self.is_cached(token, hash) {
            return PasswordCheck::Granted;
        }
        // A page that is opened sends several requests at once: the first one compares for all.
        let _comparing = self.comparing.lock().await;
        if self.is_cached(token, hash) {
            return PasswordCheck::Granted;
        }
        let check = self.hashes.check(|| self.lock_out.count(from, now), token.to_owned(), Some(hash.to_owned())).await;
        if check == PasswordCheck::Granted {
            *self.cached.lock() = Some((hash.to_owned(), Secret::new(token)));
        }
        check
    }

    fn is_cached(&self, token: &str, hash: &str) -> bool {
        let cached = self.cached.lock();
        cached
            .as_ref()
            .is_some_and(|(matched, cached)| matched == hash && are_same(cached.reveal().as_bytes(), token.as_bytes()))
    }
}

pub(super) fn token_of(authorization: &str) -> Option<String> {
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

// The stored tokens for monitoring. Each machine checks them in its own copy of the records, so they need no quorum.

/// Begins each of these tokens, so that a revoked one is not counted as a guess of the configured token.
pub const READ_PREFIX: &str = "lyncpin-read-";

/// The only feature that a witness and a starting node have, too.
pub struct ReadTokens(pub(super) Arc<dyn FencedStore>);

impl Feature for ReadTokens {}

impl ReadTokens {
    pub fn new(store: Arc<dyn FencedStore>) -> Self {
        Self(store)
    }

    pub fn from_voter(voter: &ClusterNode) -> Self {
        Self(Arc::new(voter.replica().clone()))
    }

    pub fn is_empty(&self) -> bool {
        self.0.read(READ_TOKENS_KEY).is_none()
    }

    /// `None`: the token with this hash is revoked, or never existed.
    pub(crate) fn identity(&self, id: &str) -> Result<Option<Identity>, ApiError> {
        let Some(record) = self.0.read(READ_TOKENS_KEY) else { return Ok(None) };
        let tokens = part_of::<Tokens, Tokens>(&record).map_err(ApiError::failed)?;
        let proof = Proof::ReadToken(id.to_owned());
        Ok(tokens.find(id).map(|token| Identity { name: token.name.clone(), role: Role::Viewer, proof }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::auth::lock_out::FAILURES_MAX;
    use crate::auth::password::hash_of;

    const HERE: IpAddr = IpAddr::V4(std::net::Ipv4Addr::LOCALHOST);
    const THERE: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(10, 0, 0, 9));

    fn authenticator(secret: &str) -> (Authenticator, tempfile::NamedTempFile) {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, secret).unwrap();
        (Authenticator::new(Some(SecretSource::File(file.path().to_owned()))), file)
    }

    #[tokio::test]
    async fn a_replaced_token_applies_and_the_old_one_ends() {
        let hashed = ["old", "new"].map(|token| hash_of(token).unwrap());
        for [old, new] in [["old", "new"].map(str::to_owned), hashed] {
            let (authenticator, file) = authenticator(&old);
            let check = async |header| authenticator.check(HERE, Some(header), Instant::now()).await;
            assert_eq!(check("Bearer old").await, PasswordCheck::Granted);
            std::fs::write(&file, new).unwrap();
            assert_eq!(
                [check("Bearer old").await, check("Bearer new").await],
                [PasswordCheck::Denied, PasswordCheck::Granted]
            );
            drop(file);
            assert_eq!(check("Bearer new").await, PasswordCheck::Denied);
            assert!(authenticator.failure().is_some());
        }
    }

    #[tokio::test]
    async fn only_the_token_is_granted_access_also_by_its_hash() {
        let hash = hash_of("correct horse").unwrap();
        assert!(hash.starts_with("$argon2id$"));
        for (authenticator, _file) in [authenticator("correct horse"), authenticator(&hash)] {
            let now = Instant::now();
            let check = async |header: Option<&str>| authenticator.check(HERE, header, now).await;
            assert_eq!(check(Some("Bearer correct horse")).await, PasswordCheck::Granted);
            assert_eq!(check(Some("bearer  correct horse ")).await, PasswordCheck::Granted);
            let basic = format!("Basic {}", STANDARD.encode("me:correct horse"));
            assert_eq!(check(Some(&basic)).await, PasswordCheck::Granted);
            for wrong in ["Bearer correct", "Bearer", "Basic !!", "Digest correct horse", "", "Bearer correct horsf"] {
                assert_eq!(check(Some(wrong)).await, PasswordCheck::Denied, "{wrong}");
            }
            assert_eq!(check(None).await, PasswordCheck::Denied);
            assert_eq!(
                check(Some(&format!("Bearer {hash}"))).await,
                PasswordCheck::Denied,
                "the hash is not the token"
            );
        }
        assert!(StoredSecret::of(Secret::new("$argon2id$broken")).is_err());
    }

    #[tokio::test]
    async fn an_unreadable_token_rejects_all_requests_until_it_can_be_read() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("token");
        let authenticator = Authenticator::new(Some(SecretSource::File(file.clone())));
        let now = Instant::now();
        for header in [None, Some("Bearer "), Some("Bearer right")] {
            assert_eq!(authenticator.check(HERE, header, now).await, PasswordCheck::Denied, "{header:?}");
        }
        assert!(authenticator.failure().is_some_and(|error| error.to_string().contains("token")));
        std::fs::write(&file, "right\n").unwrap();
        assert!(authenticator.failure().is_none());
        assert_eq!(authenticator.check(HERE, Some("Bearer right"), now).await, PasswordCheck::Granted);
        assert_eq!(authenticator.check(HERE, Some("Bearer wrong"), now).await, PasswordCheck::Denied);
    }

    #[tokio::test]
    async fn without_a_source_no_token_is_accepted() {
        for header in [None, Some("Bearer "), Some("Bearer any")] {
            assert_eq!(Authenticator::new(None).check(HERE, header, Instant::now()).await, PasswordCheck::Denied);
        }
    }

    #[tokio::test]
    async fn wrong_tokens_lock_an_address_out_and_the_right_one_clears_them() {
        let (authenticator, _file) = authenticator("right");
        let now = Instant::now();
        for round in 0..3 {
            for _ in 1..FAILURES_MAX {
                assert_eq!(
                    authenticator.check(THERE, Some("Bearer wrong"), now).await,
                    PasswordCheck::Denied,
                    "{round}"
                );
            }
            assert_eq!(authenticator.check(THERE, Some("Bearer right"), now).await, PasswordCheck::Granted);
        }
        for _ in 0..FAILURES_MAX {
            assert_eq!(authenticator.check(THERE, Some("Bearer wrong"), now).await, PasswordCheck::Denied);
        }
        assert_eq!(authenticator.check(THERE, Some("Bearer right"), now).await, PasswordCheck::LockedOut);
        assert_eq!(authenticator.check(HERE, Some("Bearer right"), now).await, PasswordCheck::Granted);
    }
}
