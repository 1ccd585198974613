//! Schemas for the OpenAPI document that no type of this crate provides.

use utoipa::openapi::{ObjectBuilder, Ref, Type};

/// A `String` that has one of these values.
pub fn one_of(values: &[&str]) -> ObjectBuilder {
    ObjectBuilder::new().schema_type(Type::String).enum_values(Some(values.iter().copied()))
}

pub(crate) fn trunk_side() -> ObjectBuilder {
    one_of(&["lync", "phones"])
}

pub(crate) fn voter_role() -> ObjectBuilder {
    one_of(&["data", "witness"])
}

/// The codes belong to the features, which add their schema to the document.
pub(crate) fn problem_code() -> Ref {
    let mut reference = Ref::from_schema_name("PhoneProblem");
    reference.description = "Only for the problems that the phone page shows.".to_owned();
    reference
}
