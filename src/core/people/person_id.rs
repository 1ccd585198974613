//! A person's identity, independent of the address that the person has now.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::appearance::address_of_record;

/// A SIP address as it is compared: `alice@contoso.com`. It can pass from one person to another.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Address(String);

impl Address {
    pub fn of(sip: &str) -> Self {
        let (user, host) = address_of_record(sip).unwrap_or_default();
        Self(format!("{user}@{host}").to_lowercase())
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    pub fn sip(&self) -> String {
        format!("sip:{}", self.0)
    }
}

/// Names one person, and is never used again. It stays the same when the person gets another address.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct PersonId {
    pub first_address: Address,
    /// Rises with each person who begins at that address. An address without a record has generation 0.
    pub generation: u64,
}

impl fmt::Display for PersonId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}#{}", self.first_address.0, self.generation)
    }
}
