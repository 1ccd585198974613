//! Requests to Graph and their outcomes, as values.

use std::fmt;
use std::sync::Arc;

use lyncpin_proto::id::Timestamp;

/// The GUID of an account in Entra ID. It is a number, so it is safe in a path and in a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ObjectId(pub(super) u128);

impl ObjectId {
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let id = Self(u128::from_str_radix(&text.replace('-', ""), 16).ok()?);
        id.to_string().eq_ignore_ascii_case(text).then_some(id)
    }
}

impl fmt::Display for ObjectId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hex = format!("{:032x}", self.0);
        write!(f, "{}-{}-{}-{}-{}", &hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..])
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Finds the account of this SIP address.
    Find(Arc<str>),
    Set(ObjectId),
    Clear(ObjectId),
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Request {
    pub action: Action,
    pub(super) sent_at: Timestamp,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The status is set, or is gone.
    Done,
    Found(ObjectId),
    NoAccount,
    /// Graph forbids the change for this account. That delays no other one.
    Forbidden,
    /// Unless it `is_definite`, the request may have taken effect, or may still do so.
    Failed {
        is_definite: bool,
        retry_after_ms: Option<u64>,
    },
}
