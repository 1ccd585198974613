//! Completes the OpenAPI 3.1 document, for programs and code generators. The routes provide its paths and schemas.

use std::collections::BTreeMap;

use utoipa::openapi::extensions::Extensions;
use utoipa::openapi::path::{Parameter, ParameterBuilder, ParameterIn};
use utoipa::openapi::schema::{AdditionalProperties, Discriminator};
use utoipa::openapi::security::{HttpAuthScheme, HttpBuilder, SecurityScheme};
use utoipa::openapi::{Content, Header, Object, OpenApi, Ref, RefOr, Required, Response, Schema, Type};
use utoipa::{IntoResponses, OpenApi as _};

use crate::events::Event;
use crate::exchange::{ErrorBody, OPERATOR_HEADER};
use crate::view::Done;

type Schemas = BTreeMap<String, RefOr<Schema>>;

#[derive(utoipa::OpenApi)]
#[openapi(
    info(
        title = "Lyncpin, the admin API",
        version = "1",
        description = "The listener of [admin]. A request that \
            changes something carries the operator's name and leaves an audit line in the log. Any route \
            may answer 503 if the port has reached connections_max, 408 if the body arrives too slowly, \
            and 400 to dry_run unless it has a preview. The member x-lyncpin-role of an operation is the \
            least role that may use it. Fields may be added: a program should ignore unknown ones.",
        license(name = "MIT OR Apache-2.0", identifier = "MIT OR Apache-2.0"),
    ),
    servers((url = "/", description = "The node this was read from.")),
    security(("token" = []), ("password" = []), ()),
    tags((name = "Look"), (name = "Act"), (name = "Account"), (name = "Phone"), (name = "Health"), (name = "Page")),
    components(schemas(Done, Event, ErrorBody))
)]
struct Root;

/// The whole document as JSON.
pub(super) fn document(parts: [OpenApi; 2]) -> String {
    let mut document = parts.into_iter().fold(Root::openapi(), OpenApi::merge_from);
    document.info.extensions = Some(keyword("summary", "Status and commands for the operators of a node."));
    let components = document.components.get_or_insert_default();
    components.responses = shared_responses();
    components.parameters.insert("Operator".into(), operator_header().into());
    for (name, scheme, description) in [
        ("token", HttpAuthScheme::Bearer, "The machine's token (see [admin] secret_file), or that of a sign-in."),
        ("password", HttpAuthScheme::Basic, "Any name, and the token as password."),
    ] {
        let scheme = HttpBuilder::new().scheme(scheme).description(Some(description)).build();
        components.add_security_scheme(name, SecurityScheme::Http(scheme));
    }
    flatten_structs(&mut components.schemas);
    name_events(&mut components.schemas);
    close_commands(&mut components.schemas);
    // The descriptions are doc comments. JSON has no `None`.
    document.to_pretty_json().expect("all keys are strings").replace("`None`", "`null`")
}

fn operator_header() -> Parameter {
    ParameterBuilder::new()
        .name(OPERATOR_HEADER)
        .parameter_in(ParameterIn::Header)
        .required(Required::True)
        .description(Some(
            "The operator's name, for the audit line; at most 64 characters are kept. With a sign-in, \
            the account's name is logged instead.",
        ))
        .schema(Some(Object::with_type(Type::String)))
        .build()
}

/// A keyword for which `utoipa` has no field.
fn keyword(name: &str, value: &str) -> Extensions {
    [(name, value)].into_iter().collect()
}

/// The members of a schema as one object. `utoipa` writes `allOf` for `#[serde(flatten)]` and for a tagged newtype.
fn flattened(schema: &RefOr<Schema>, schemas: &Schemas) -> Object {
    match schema {
        RefOr::T(Schema::Object(object)) => object.clone(),
        RefOr::T(Schema::AllOf(all)) => {
            let mut object = Object::new();
            for part in all.items.iter().map(|part| flattened(part, schemas)) {
                object.properties.extend(part.properties);
                object.required.extend(part.required);
            }
            object.description.clone_from(&all.description);
            object
        }
        RefOr::Ref(reference) => {
            let target = reference.ref_location.rsplit('/').next().and_then(|name| schemas.get(name));
            target.map(|target| flattened(target, schemas)).unwrap_or_default()
        }
        RefOr::T(_) => Object::new(),
    }
}

fn flatten_structs(schemas: &mut Schemas) {
    let composed = schemas.iter().filter(|(_, schema)| matches!(schema, RefOr::T(Schema::AllOf(_))));
    let flat: Schemas = composed.map(|(name, schema)| (name.clone(), flattened(schema, schemas).into())).collect();
    schemas.extend(flat);
}

/// Makes the tag of a variant a `const`, and returns its value. Generators would make an enum of each tag.
fn constant_tag(variant: &mut Object, tag: &str) -> Option<String> {
    let RefOr::T(Schema::Object(tag)) = variant.properties.get_mut(tag)? else { return None };
    let value = tag.enum_values.take()?.first()?.as_str()?.to_owned();
    tag.extensions = Some(keyword("const", &value));
    Some(value)
}

/// Gives each kind of event a schema of its own, which a discriminator needs: `session_ended` is `SessionEndedEvent`.
fn name_events(schemas: &mut Schemas) {
    let Some(RefOr::T(Schema::OneOf(mut events))) = schemas.remove("Event") else { return };
    let mut discriminator = Discriminator::new("kind");
    for variant in &mut events.items {
        let mut event = flattened(variant, schemas);
        let Some(kind) = constant_tag(&mut event, "kind") else { continue };
        let name: String = kind.split('_').map(|word| word[..1].to_uppercase() + &word[1..]).collect();
        let name = format!("{name}Event");
        let reference = Ref::from_schema_name(&name);
        discriminator.mapping.insert(kind, reference.ref_location.clone());
        *variant = RefOr::Ref(reference);
        schemas.insert(name, event.into());
    }
    events.discriminator = Some(discriminator);
    schemas.insert("Event".into(), RefOr::T(Schema::OneOf(events)));
}

/// `utoipa` ignores `deny_unknown_fields` on an enum.
fn close_commands(schemas: &mut Schemas) {
    let Some(RefOr::T(Schema::OneOf(commands))) = schemas.get_mut("PhoneCommand") else { return };
    for variant in &mut commands.items {
        let mut command = flattened(variant, &Schemas::new());
        constant_tag(&mut command, "do");
        command.additional_properties = Some(Box::new(AdditionalProperties::FreeForm(false)));
        *variant = command.into();
    }
}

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
        responses.insert("413".into(), documented_error("The body is too long.").into());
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
