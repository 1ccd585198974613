//! Identifiers used in every layer.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize, Serializer};

/// Prefix of the keys of calls' records.
pub const CALL_PREFIX: &str = "trunk/";
/// Begins the id of a watch.
pub const WATCH_PREFIX: &str = "watch-";

/// Names one session: one SIP dialog controlling one line appearance. 16 hex digits, random, never used twice; it is
/// also our tag in the dialog and the key of the session's record.
#[derive(Clone, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct SessionId(Arc<str>);

impl SessionId {
    /// Whether the session has no client, and only watches a phone.
    pub fn is_watch(&self) -> bool {
        self.as_str().starts_with(WATCH_PREFIX)
    }

    pub fn new(text: impl Into<Arc<str>>) -> Self {
        Self(text.into())
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Names a call of the trunk, which is routed and moved like a session. It is the key of the call's record.
    pub fn of_call(call: &str) -> Self {
        Self::new(format!("{CALL_PREFIX}{call}"))
    }

    /// The inverse of [`SessionId::of_call`]. `None`: it names a session.
    pub fn call(&self) -> Option<&str> {
        self.0.strip_prefix(CALL_PREFIX)
    }
}

impl std::borrow::Borrow<str> for SessionId {
    fn borrow(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for SessionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Debug for SessionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// A point in time in milliseconds since the Unix epoch. Deadlines in records are in the pair's time, so that they mean
/// the same on the node that takes a record over.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Timestamp(#[serde(serialize_with = "as_u128")] pub u64);

/// The JSON is that of any number. But no other member of a record has this type, so `store::rewrite` finds every time.
fn as_u128<S: Serializer>(ms: &u64, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_u128(u128::from(*ms))
}

impl Timestamp {
    pub fn after_ms(self, ms: u64) -> Self {
        Self(self.0.saturating_add(ms))
    }

    /// How long until `self`, seen from `now`; 0 when it has passed.
    pub fn ms_from(self, now: Timestamp) -> u64 {
        self.0.saturating_sub(now.0)
    }
}
