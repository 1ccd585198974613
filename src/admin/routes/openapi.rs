//! Completes the OpenAPI 3.1 document, for programs and code generators. The routes provide its paths and schemas.

use std::collections::BTreeMap;

use utoipa::OpenApi as _;
use utoipa::openapi::extensions::Extensions;
use utoipa::openapi::path::{Parameter, ParameterBuilder, ParameterIn};
use utoipa::openapi::schema::{AdditionalProperties, Discriminator};
use utoipa::openapi::security::{HttpAuthScheme, HttpBuilder, SecurityScheme};
use utoipa::openapi::{Object, OpenApi, Ref, RefOr, Required, Schema, Type};

use super::responses;
use crate::events::event::Event;
use crate::http::OPERATOR_HEADER;
use crate::http::response::ErrorBody;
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
    components.responses = responses::shared_responses();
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
