//! Roles of accounts.

use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A role has all rights of the ones before it.
///
/// A user only has the phone page. A viewer sees everything with numbers masked. An operator also traces, drains,
/// switches over, reloads and changes users.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    User,
    Viewer,
    Operator,
    Administrator,
}

impl Role {
    pub const ALL: [Self; 4] = [Self::User, Self::Viewer, Self::Operator, Self::Administrator];

    pub fn name(self) -> &'static str {
        match self {
            Self::User => "user",
            Self::Viewer => "viewer",
            Self::Operator => "operator",
            Self::Administrator => "administrator",
        }
    }
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
