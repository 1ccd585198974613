//! The interface between signing in and Active Directory.

use futures_util::future::BoxFuture;
use lyncpin_proto::config::Secret;
use serde::{Deserialize, Serialize};

use crate::view::role::Role;

/// A domain account with the role that its groups give it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DomainRole {
    /// The account's objectGUID, which stays the same when it is renamed.
    pub account: String,
    pub role: Role,
}

/// A domain account whose password was right.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DomainSignIn {
    /// `grace@contoso.com`.
    pub name: String,
    pub domain: DomainRole,
}

/// Why a domain account does not sign in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DomainRefusal {
    /// The reason for the log. The person who tries to sign in does not see it.
    pub reason: String,
    /// No domain controller answers, so the password was not checked.
    pub is_down: bool,
}

/// The domain account that a typed name means, before its password is checked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FoundAccount {
    /// Its objectGUID.
    pub id: String,
    /// When its password was set, in milliseconds since 1970.
    pub password_set_ms: Option<u64>,
}

pub trait DomainCheck: Send + Sync {
    /// `None`: there is no such account, and wrong passwords are counted by the name. Err: the domain does not answer.
    fn find(&self, name: String) -> BoxFuture<'_, Result<Option<FoundAccount>, DomainRefusal>>;

    fn check(&self, name: String, password: Secret) -> BoxFuture<'_, Result<DomainSignIn, DomainRefusal>>;
}
