//! `GET /api/v1/events`: sends the journal as server-sent events.

use std::sync::Arc;

use axum::Extension;
use axum::body::Body;
use axum::extract::{ConnectInfo, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use futures_util::StreamExt;
use lyncpin_core::people::access::Role;
use utoipa::openapi::{ObjectBuilder, Ref, RefOr, Schema, Type};
use utoipa::{PartialSchema, ToSchema};
use utoipa_axum::routes;

use super::audit::Audit;
use super::state::{AdminState, Shared};
use super::table::RouteTable;
use crate::auth::identity::Identity;
use crate::events::Event;
use crate::exchange::stream::{Reader, StreamLimit, event_stream, full, too_many};
use crate::exchange::{Caller, ErrorBody, error_response};

const LAST_EVENT_ID: &str = "last-event-id";

pub fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(events), Role::Viewer, Audit::None);
}

/// A stream of changes.
#[utoipa::path(
    get, path = "/api/v1/events", operation_id = "events", tag = "Look",
    params(
        (
            "Last-Event-ID" = Option<String>,
            Header,
            nullable = false,
            description = "Continue after this event. If that is impossible, a gap is reported first.",
        ),
    ),
    responses(
        (
            status = 200,
            body = inline(EventStream),
            content_type = "text/event-stream",
            description = "Server-sent events (WHATWG HTML): a line `id:`, a line `event:` with the kind, a line \
                `data:` with an Event as JSON; a comment when there was no event for three seconds.",
        ),
        (
            status = 503,
            body = ErrorBody,
            headers(("Retry-After" = u32, description = "Seconds.")),
            description = "64 readers follow already, or the node is stopping.",
        ),
    ),
)]
async fn events(
    State(state): Shared,
    ConnectInfo(Caller(from)): ConnectInfo<Caller>,
    Extension(identity): Extension<Identity>,
    Extension(streams): Extension<Arc<StreamLimit>>,
    headers: HeaderMap,
) -> Response {
    let is_person = identity.proof.sign_in().is_some();
    let open = match streams.open(if is_person { Reader::Person(identity.name) } else { Reader::Token(from.ip()) }) {
        Ok(open) => open,
        Err(error) if is_person => return too_many(&error),
        Err(error) => return full(too_many(&error)),
    };
    let last = headers.get(LAST_EVENT_ID).and_then(|id| id.to_str().ok());
    let node = state.backend().node();
    match state.journal.read(last, &Event::Hello { node: node.name, version: node.version }) {
        Ok(stream) => event_stream(Body::from_stream(stream.map(Ok::<_, !>)), open),
        Err(error) => full(error_response(StatusCode::SERVICE_UNAVAILABLE, error.to_string())),
    }
}

/// The schema of the stream: text whose data are events.
struct EventStream;

impl ToSchema for EventStream {}

impl PartialSchema for EventStream {
    fn schema() -> RefOr<Schema> {
        let text = ObjectBuilder::new().schema_type(Type::String).content_media_type("application/json");
        text.content_schema(Some(Ref::from_schema_name("Event"))).into()
    }
}
