//! Schemas for the OpenAPI document that no type of this crate provides.

use std::collections::BTreeMap;

use utoipa::ToSchema;
use utoipa::openapi::{ObjectBuilder, Type};

// The two structs mirror types of the `cluster` crate. The tests compare responses with the document.

/// A voter, as reported by itself.
#[derive(ToSchema)]
#[expect(dead_code, reason = "only the schema is used")]
pub(super) struct Status {
    id: u64,
    name: String,
    #[schema(schema_with = voter_role)]
    role: String,
    #[schema(required)]
    leader: Option<u64>,
    term: u64,
    /// Its lease holds: it has contact with a quorum, or with the leader.
    may_act: bool,
    /// The number of its current start; `None`: a witness has none.
    #[schema(required)]
    incarnation: Option<u64>,
    #[schema(required)]
    applied: Option<u64>,
    #[schema(required)]
    last: Option<u64>,
    records: usize,
    log_bytes: u64,
    disk_bytes: u64,
    /// By id, including voters that are being added.
    voters: BTreeMap<String, Voter>,
    /// Whose vote counts.
    voting: Vec<u64>,
    feature_level: u32,
}

#[derive(ToSchema)]
#[expect(dead_code, reason = "only the schema is used")]
struct Voter {
    name: String,
    address: String,
    #[schema(schema_with = voter_role)]
    role: String,
}

/// A `String` that has one of these values.
fn one_of(values: &[&str]) -> ObjectBuilder {
    ObjectBuilder::new().schema_type(Type::String).enum_values(Some(values.iter().copied()))
}

pub(crate) fn skipped_kind() -> ObjectBuilder {
    one_of(&["accounts", "users", "choices", "sessions", "settings", "records"])
}

pub(crate) fn skip_reason() -> ObjectBuilder {
    one_of(&[
        "present",
        "changed",
        "removed",
        "phone_taken",
        "signed_in",
        "no_right",
        "ended",
        "limit",
        "no_key",
        "unreadable",
    ])
    .description(Some("A stable name."))
}

pub(crate) fn trunk_side() -> ObjectBuilder {
    one_of(&["lync", "phones"])
}

pub(crate) fn voter_role() -> ObjectBuilder {
    one_of(&["data", "witness"])
}

pub fn import_change() -> ObjectBuilder {
    one_of(&["new", "changed", "removed"])
}

pub fn proof() -> ObjectBuilder {
    one_of(&["password", "domain", "provider", "token", "nothing"]).description(Some(
        "Domain: an account of Active Directory. Provider: single sign-on. Nothing: no token is configured, and the request \
            comes from this machine.",
    ))
}

pub(crate) fn works() -> ObjectBuilder {
    one_of(&["yes", "offered", "unknown", "no"])
        .description(Some("yes: it was tried; offered: the phone system lists it; unknown: it lists nothing."))
}

/// `utoipa` would wrap an inline enum with a default in `allOf`.
pub(crate) fn span_parameter() -> ObjectBuilder {
    one_of(&["hour", "day", "week", "month"])
        .description(Some("The time until now."))
        .examples(["week"])
        .default(Some(serde_json::Value::from("day")))
}
