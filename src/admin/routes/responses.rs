//! Responses that many routes share, for the OpenAPI document.

use std::collections::BTreeMap;

use utoipa::IntoResponses;
use utoipa::openapi::{Content, Header, Object, Ref, RefOr, Response, Type};

/// By status, or by name.
pub type Responses = BTreeMap<String, RefOr<Response>>;

/// 200 with the result of a command.
pub struct Executed;

impl IntoResponses for Executed {
    fn responses() -> Responses {
        Responses::from([("200".into(), json_response("It was done.", "Done").into())])
    }
}

/// 409: the backend has returned `ApiError::Refused`.
pub struct Refused;

impl IntoResponses for Refused {
    fn responses() -> Responses {
        references(&[("409", "Refused")])
    }
}

/// 503: the backend has returned `ApiError::Failed`.
pub struct Failed;

impl IntoResponses for Failed {
    fn responses() -> Responses {
        references(&[("503", "Failed")])
    }
}

pub(super) fn guard_refusals() -> Responses {
    references(&[("401", "Unknown"), ("403", "Forbidden"), ("429", "LockedOut")])
}

pub(super) fn phone_guard_refusals() -> Responses {
    let mut responses = references(&[("409", "Refused"), ("429", "LockedOut"), ("503", "Failed")]);
    responses.insert("401".into(), documented_error("The token is not valid, or its sign-in has ended.").into());
    responses
}

/// A query is rejected with plain text. A JSON body, and `dry_run` in a query, are rejected with an `ErrorBody`.
pub(super) fn extractor_rejections(has_query: bool, has_json: bool) -> Responses {
    let mut responses = Responses::new();
    let mut invalid = Response::new("The request is invalid; the response names what was expected.");
    if has_query {
        invalid.content.extend(text_response("").content);
    }
    if has_json {
        responses.insert("413".into(), text_response("The body is too long.").into());
    }
    if has_query || has_json {
        invalid.content.extend(documented_error("").content);
        responses.insert("400".into(), invalid.into());
    }
    responses
}

/// The responses that the references of this file point to.
pub(super) fn shared_responses() -> Responses {
    let mut unknown = documented_error("The token is missing, wrong or expired, or name or password is wrong.");
    unknown.headers.insert("WWW-Authenticate".into(), Header::new(Object::with_type(Type::String)).into());
    let forbidden = documented_error(
        "The role does not allow it, the header lyncpin-operator is missing, or the API answers to \
            localhost and addresses only.",
    );
    let mut locked_out = documented_error(
        "Too many wrong tokens or passwords: try again in a minute. With Retry-After: too many \
            requests at once.",
    );
    let mut retry_after = Header::new(Object::with_type(Type::Integer));
    retry_after.description = Some("Seconds.".into());
    locked_out.headers.insert("Retry-After".into(), retry_after.into());
    let refused = documented_error("The request does not apply to this node now; see the reason.");
    let failed = documented_error("It may work later; the reason names the obstacle.");
    [
        ("Unknown", unknown),
        ("Forbidden", forbidden),
        ("LockedOut", locked_out),
        ("Refused", refused),
        ("Failed", failed),
    ]
    .map(|(name, response)| (name.to_owned(), response.into()))
    .into()
}

fn references(names: &[(&str, &str)]) -> Responses {
    names.iter().map(|&(status, name)| (status.to_owned(), RefOr::Ref(Ref::from_response_name(name)))).collect()
}

pub fn documented_error(description: &str) -> Response {
    json_response(description, "Problem")
}

pub fn json_response(description: &str, schema: &str) -> Response {
    let mut response = Response::new(description);
    response.content.insert("application/json".into(), Content::new(Some(Ref::from_schema_name(schema))).into());
    response
}

fn text_response(description: &str) -> Response {
    let mut response = Response::new(description);
    response.content.insert("text/plain".into(), Content::new(Some(Object::with_type(Type::String))).into());
    response
}
