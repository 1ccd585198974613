//! Schemas for the OpenAPI document that no type of this crate provides.

use utoipa::openapi::{ObjectBuilder, Type};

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
    one_of(&["password", "domain", "provider", "token"])
        .description(Some("Domain: an account of Active Directory. Provider: single sign-on."))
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
