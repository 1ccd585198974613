//! `GET /api/v1/phone/call-events`: ringing, answered and ended calls as server-sent events, for programs.

use std::future::ready;
use std::sync::Arc;
use std::time::Duration;

use axum::Extension;
use axum::body::Body;
use axum::extract::{Query, State};
use axum::response::{ErrorResponse, Response};
use futures_util::StreamExt;
use futures_util::stream::{BoxStream, unfold};
use lyncpin_core::people::access::Action;
use lyncpin_core::people::api_token::TokenScope;
use lyncpin_http::exchange::stream::{Reader, StreamLimit, event_stream, too_many};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::table::{Access, RouteTable};
use lyncpin_node::calls::CallEventBody;
use serde::Deserialize;
use tokio::time::timeout;
use utoipa::IntoParams;
use utoipa_axum::routes;

use super::guard::Bearer;
use super::{PhoneState, Shared};

/// A comment is sent after this time without an event.
const SILENCE: Duration = Duration::from_secs(1);

pub(super) fn declare(table: &mut RouteTable<PhoneState>) {
    table.add(routes!(call_events), Access::Token(TokenScope::Events), Audit::None);
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct Parameters {
    /// The types of events, separated by commas: ringing, answered, changed, ended and completed. Default: ringing,
    /// answered and ended.
    #[param(nullable = false)]
    events: Option<String>,
}

struct Subscription {
    state: Arc<PhoneState>,
    bearer: Bearer,
    events: BoxStream<'static, (String, serde_json::Value)>,
}

impl Subscription {
    /// `None`: the token has ended, the reader is too slow, or the node stops.
    async fn next(mut self) -> Option<(Result<String, !>, Self)> {
        let text = match timeout(SILENCE, self.events.next()).await {
            Ok(event) => event.map(|(id, payload)| format!("id: {id}\ndata: {payload}\n\n"))?,
            Err(_) if self.state.time().is_some() => ": serving\n\n".to_owned(),
            Err(_) => ": not serving\n\n".to_owned(),
        };
        let refusal = self.bearer.refusal(&self.state, Action::CallApi(TokenScope::Events));
        (refusal == Ok(None)).then_some((Ok(text), self))
    }
}

/// Call events from now on, with a token of the scope events: those of its person, or all for a token of the site.
///
/// An event has the same id at both nodes. After a second without one, the comment `: serving` or `: not serving` is
/// sent. Events from before the request are not repeated.
#[utoipa::path(
    get, path = "/api/v1/phone/call-events", operation_id = "callEvents", tag = "Phone",
    params(Parameters),
    responses(
        (status = 200, body = CallEventBody, content_type = "text/event-stream", description = "A webhook's body."),
    ),
)]
async fn call_events(
    State(state): Shared,
    Extension(bearer): Extension<Bearer>,
    Extension(streams): Extension<Arc<StreamLimit>>,
    Query(wanted): Query<Parameters>,
) -> Result<Response, ErrorResponse> {
    let names = wanted.events.as_deref().unwrap_or("ringing,answered,ended").split(',');
    let types: Vec<String> = names.map(|name| format!("call.{name}")).collect();
    let reader = Reader::Person(bearer.user().unwrap_or(bearer.id()).to_lowercase());
    let open = streams.open(reader).map_err(|error| too_many(&error))?;
    let events = state
        .page()?
        .events_of(bearer.user())
        .filter(move |(_, payload)| ready(types.iter().any(|wanted| payload["type"] == **wanted)))
        .boxed();
    Ok(event_stream(Body::from_stream(unfold(Subscription { state, bearer, events }, Subscription::next)), open))
}
