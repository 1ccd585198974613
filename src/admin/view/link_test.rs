//! The result of a test of a phone system.

use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::schema;

/// Why something does not work, and how to fix it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Trouble {
    pub cause: String,
    pub remedy: String,
}

impl Trouble {
    pub fn new(cause: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { cause: cause.into(), remedy: remedy.into() }
    }
}

impl fmt::Display for Trouble {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} -> {}", self.cause, self.remedy)
    }
}

/// The test of one link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LinkTestView {
    pub link: String,
    /// The phone system. `None`: the default one.
    #[schema(required)]
    pub system: Option<String>,
    pub address: String,
    /// Duration of the login; `None`: it failed.
    #[schema(required)]
    pub logged_in_ms: Option<u64>,
    #[schema(required)]
    pub trouble: Option<Trouble>,
    /// Settings that should be changed, although the link serves: one on each line.
    #[schema(required)]
    pub advice: Option<String>,
    pub phones: Vec<PhoneTestView>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PhoneTestView {
    pub phone: String,
    pub functions: Vec<FunctionView>,
}

/// Whether a function works, and how certain that is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Works {
    /// It was tried successfully.
    Yes,
    /// The phone system lists it as supported.
    Offered,
    /// The phone system does not list its services.
    Unknown,
    No,
}

/// Something that users do with their phone: "make calls".
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FunctionView {
    /// make calls, answer calls, ...
    pub name: String,
    #[schema(schema_with = schema::works)]
    pub works: Works,
    /// Without it, Lync cannot be used with this phone.
    pub is_needed: bool,
    #[schema(required)]
    pub trouble: Option<Trouble>,
}

impl FunctionView {
    pub fn is_possible(&self) -> bool {
        self.works != Works::No || !self.is_needed
    }
}
