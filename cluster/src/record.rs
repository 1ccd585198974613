//! The contract of the record store: records, changes, and the reasons for refusing a change.
//!
//! Invariants for every command, in any order:
//!
//! 1. A record has one owner, an active incarnation. Only the owner puts or deletes the record.
//! 2. Every change raises a record's version, also across delete and re-creation: a version permanently names one
//!    content. A change that expects another version is refused.
//! 3. A claim has one holder. Records that hold the same claim name the same holder.
//! 4. A fenced incarnation owns nothing and never changes anything again.
//! 5. A batch is applied completely or not at all.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use serde::de::{SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::compression::Delta;

/// Records under this prefix belong to the whole site: users and accounts. Every node reads them where they are, and
/// takes them before it changes them. So no node has to serve them when their owner is lost.
pub const SITE: &str = "site/";

/// A node's membership from one `Join` to the next, or until it is fenced. Numbers rise and are never reused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Incarnation(pub u64);

impl fmt::Display for Incarnation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// A stored record. Clones share its bytes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    pub key: Arc<str>,
    pub owner: Incarnation,
    /// From one counter of the whole store; at least 1.
    pub version: u64,
    pub claims: Claims,
    pub body: Body,
}

/// One change. `expected` is the version that the writer has read; 0: the record must not exist.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Change {
    /// Creates the record for the writer, or replaces claims and body of the writer's own record.
    Put { writer: Incarnation, key: Arc<str>, expected: u64, claims: Claims, body: Body },
    /// Replaces the writer's own record, like `Put`. The body is a delta to that of the expected version, and claims
    /// are sent only if they changed.
    Amend { writer: Incarnation, key: Arc<str>, expected: u64, claims: Option<Claims>, body: Delta },
    /// Removes the writer's own record and its claims.
    Delete { writer: Incarnation, key: Arc<str>, expected: u64 },
    /// Makes the writer the owner of a record, whichever node owned it; claims and body stay. The state machine does
    /// not check the old owner: the caller must not take records from a healthy owner.
    Take { writer: Incarnation, key: Arc<str>, expected: u64 },
}

impl Change {
    pub fn key(&self) -> &Arc<str> {
        match self {
            Self::Put { key, .. } | Self::Amend { key, .. } | Self::Delete { key, .. } | Self::Take { key, .. } => key,
        }
    }

    pub fn writer(&self) -> Incarnation {
        match self {
            Self::Put { writer, .. }
            | Self::Amend { writer, .. }
            | Self::Delete { writer, .. }
            | Self::Take { writer, .. } => *writer,
        }
    }

    /// Approximate size in the log.
    pub(crate) fn bytes(&self) -> usize {
        let text = |claims: &Claims| claims.iter().map(|claim| claim.name.len() + claim.holder.len()).sum::<usize>();
        let content = match self {
            Self::Put { claims, body, .. } => text(claims) + body.len(),
            Self::Amend { claims, body, .. } => claims.as_ref().map_or(0, text) + body.bytes(),
            Self::Delete { .. } | Self::Take { .. } => 0,
        };
        64 + self.key().len() + content
    }

    /// Returns this change in fewer bytes, if it can be expressed as a delta to `record`.
    pub fn over(self, record: &Record) -> Self {
        let Self::Put { writer, key, expected, claims, body } = self else { return self };
        let delta = (record.version == expected).then(|| Delta::between(&record.body, &body)).flatten();
        match delta {
            Some(body) => {
                let claims = (record.claims != claims).then_some(claims);
                Self::Amend { writer, key, expected, claims, body }
            }
            None => Self::Put { writer, key, expected, claims, body },
        }
    }
}

/// Why a command changed nothing. This is a regular outcome, not a failure of the store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// The incarnation is fenced, or was never assigned. The node stops acting and joins again.
    #[error("incarnation {incarnation} is fenced")]
    Fenced { incarnation: Incarnation },
    /// Another active incarnation owns the record. The writer drops its copy and relays to the owner.
    #[error("the record belongs to incarnation {owner}")]
    NotOwner { owner: Incarnation },
    /// The record has another version; 0: there is no record. The writer reads again and decides again.
    #[error("the record is at version {version}")]
    Stale { version: u64 },
    /// Another holder has the claim; `holder_key` is the first record, in order of keys, that holds it.
    #[error("{claim} is held by {holder}")]
    Claimed { claim: Arc<str>, holder: Arc<str>, holder_key: Arc<str> },
    /// The incarnation has not been assigned yet. A fence now would have no effect on it later.
    #[error("incarnation {incarnation} was never granted")]
    NotGranted { incarnation: Incarnation },
    /// An incarnation cannot be its own successor.
    #[error("incarnation {incarnation} cannot inherit from itself")]
    #[serde(rename = "SelfHeir")]
    OwnSuccessor { incarnation: Incarnation },
    /// A limit of the store is exceeded. Checked before the command enters the log.
    #[error("{limit:?} passed")]
    TooLarge { limit: Limit },
}

/// The limits of a change. They are checked before the proposal, not in the state machine: two versions of this
/// crate with different limits would otherwise produce different records from the same log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Limit {
    ChangesMax,
    KeyBytesMax,
    BodyBytesMax,
    ClaimsMax,
    /// The size limit of a claim's name and of its holder.
    ClaimBytesMax,
}

impl Limit {
    pub const fn value(self) -> usize {
        match self {
            Self::ChangesMax => 1024,
            Self::KeyBytesMax => 256,
            Self::BodyBytesMax => 256 * 1024,
            Self::ClaimsMax => 64,
            Self::ClaimBytesMax => 512,
        }
    }

    /// The first limit that one of the changes exceeds.
    pub(crate) fn passed_by(changes: &[Change]) -> Option<Self> {
        let over = |size: usize, limit: Self| (size > limit.value()).then_some(limit);
        over(changes.len(), Self::ChangesMax).or_else(|| {
            changes.iter().find_map(|change| {
                let key = over(change.key().len(), Self::KeyBytesMax);
                let Change::Put { claims, body, .. } = change else { return key };
                let text = |claim: &Claim| over(claim.name.len().max(claim.holder.len()), Self::ClaimBytesMax);
                key.or_else(|| over(body.len(), Self::BodyBytesMax))
                    .or_else(|| over(claims.iter().len(), Self::ClaimsMax))
                    .or_else(|| claims.iter().find_map(text))
            })
        })
    }
}

/// A cluster-wide name and its holder. Several records may hold one claim if they name the same holder: one user at
/// several computers shares a station. If the holder is the record's own key, the claim is exclusive: a dialog id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Claim {
    pub name: Arc<str>,
    pub holder: Arc<str>,
}

/// A record's claims in order of names; each name occurs once.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "BTreeMap<Arc<str>, Arc<str>>", into = "BTreeMap<Arc<str>, Arc<str>>")]
pub struct Claims(Option<Arc<[Claim]>>);

impl Claims {
    /// (name, holder) pairs in any order. If a name occurs twice, the later pair counts.
    pub fn new<N: Into<Arc<str>>, H: Into<Arc<str>>>(claims: impl IntoIterator<Item = (N, H)>) -> Self {
        claims.into_iter().map(|(name, holder)| (name.into(), holder.into())).collect::<BTreeMap<_, _>>().into()
    }

    pub fn iter(&self) -> std::slice::Iter<'_, Claim> {
        self.0.as_deref().unwrap_or_default().iter()
    }

    /// Returns these claims with `key` shared by every holder of equal text. This saves one allocation for each.
    pub(crate) fn sharing(self, key: &Arc<str>) -> Self {
        if !self.iter().any(|claim| claim.holder == *key && !Arc::ptr_eq(&claim.holder, key)) {
            return self;
        }
        let share = |claim: &Claim| Claim {
            name: claim.name.clone(),
            holder: if claim.holder == *key { key.clone() } else { claim.holder.clone() },
        };
        Self(Some(self.iter().map(share).collect()))
    }

    pub fn holder(&self, name: &str) -> Option<&Arc<str>> {
        self.iter().find(|claim| *claim.name == *name).map(|claim| &claim.holder)
    }
}

impl From<BTreeMap<Arc<str>, Arc<str>>> for Claims {
    fn from(claims: BTreeMap<Arc<str>, Arc<str>>) -> Self {
        if claims.is_empty() {
            return Self(None);
        }
        Self(Some(claims.into_iter().map(|(name, holder)| Claim { name, holder }).collect()))
    }
}

impl From<Claims> for BTreeMap<Arc<str>, Arc<str>> {
    fn from(claims: Claims) -> Self {
        claims.iter().map(|claim| (claim.name.clone(), claim.holder.clone())).collect()
    }
}

/// Cloning shares the bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Body(Arc<[u8]>);

impl std::ops::Deref for Body {
    type Target = [u8];
    fn deref(&self) -> &[u8] {
        &self.0
    }
}

impl<B: Into<Arc<[u8]>>> From<B> for Body {
    fn from(bytes: B) -> Self {
        Self(bytes.into())
    }
}

impl Serialize for Body {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(self)
    }
}

impl<'de> Deserialize<'de> for Body {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Bytes;
        impl<'de> Visitor<'de> for Bytes {
            type Value = Body;
            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("bytes")
            }
            fn visit_bytes<E>(self, bytes: &[u8]) -> Result<Body, E> {
                Ok(bytes.into())
            }
            fn visit_byte_buf<E>(self, bytes: Vec<u8>) -> Result<Body, E> {
                Ok(bytes.into())
            }
            // serde_json writes bytes as a list of numbers.
            fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Body, A::Error> {
                let mut bytes = Vec::new();
                while let Some(byte) = list.next_element()? {
                    bytes.push(byte);
                }
                Ok(bytes.into())
            }
        }
        deserializer.deserialize_byte_buf(Bytes)
    }
}
