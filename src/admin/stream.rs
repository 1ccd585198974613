//! Server-sent events (WHATWG HTML), and `GET /api/v1/events`, which sends the journal.

use std::convert::Infallible;
use std::sync::Arc;

use axum::Extension;
use axum::body::Body;
use axum::extract::{ConnectInfo, State};
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use futures_util::StreamExt;

use super::event::Event;
use super::identity::Identity;
use super::problem::problem;
use super::state::{Caller, Shared};
use super::stream_limit::{OpenStream, Reader, StreamLimit, TooManyStreams};

const LAST_EVENT_ID: &str = "last-event-id";

pub(super) async fn events(
    State(state): Shared,
    ConnectInfo(Caller(from)): ConnectInfo<Caller>,
    Extension(identity): Extension<Identity>,
    Extension(streams): Extension<Arc<StreamLimit>>,
    headers: HeaderMap,
) -> Response {
    let is_person = identity.proof.sign_in().is_some();
    let open = match streams.open(if is_person { Reader::Person(identity.name) } else { Reader::Token(from.ip()) }) {
        Ok(open) => open,
        Err(why) if is_person => return too_many(&why),
        Err(why) => return full(too_many(&why)),
    };
    let last = headers.get(LAST_EVENT_ID).and_then(|id| id.to_str().ok());
    let node = state.backend().node();
    match state.journal.read(last, &Event::Hello { node: node.name, version: node.version }) {
        Ok(stream) => event_stream(Body::from_stream(stream.map(Ok::<_, Infallible>)), open),
        Err(why) => full(problem(StatusCode::SERVICE_UNAVAILABLE, why.to_string())),
    }
}

/// The response that sends these events.
pub(super) fn event_stream(events: Body, open: OpenStream) -> Response {
    // Otherwise nginx and similar proxies would buffer the stream.
    let headers = [("content-type", "text/event-stream"), ("x-accel-buffering", "no")];
    holding((headers, events).into_response(), open)
}

/// The same response. `held` is dropped when its body ends, or its connection does.
pub(super) fn holding(response: Response, held: impl Send + 'static) -> Response {
    response.map(|body| {
        Body::from_stream(body.into_data_stream().inspect(move |_| {
            let _moved_here = &held;
        }))
    })
}

/// Answers 429 with the time after which to try again.
pub(super) fn too_many(why: &TooManyStreams) -> Response {
    try_later(StatusCode::TOO_MANY_REQUESTS, problem(StatusCode::TOO_MANY_REQUESTS, why.to_string()))
}

/// Answers 503 with the time after which to try again.
pub fn full(refused: Response) -> Response {
    try_later(StatusCode::SERVICE_UNAVAILABLE, refused)
}

fn try_later(status: StatusCode, refused: Response) -> Response {
    (status, [(header::RETRY_AFTER, HeaderValue::from_static("5"))], refused).into_response()
}
