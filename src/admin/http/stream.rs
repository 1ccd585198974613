//! Server-sent events (WHATWG HTML), and the responses when a limit of streams is reached.

use std::time::Duration;

use axum::body::Body;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use futures_util::StreamExt;

use super::response::error_response;
use super::stream_limit::{OpenStream, TooManyStreams};

/// The response that sends these events.
pub fn event_stream(events: Body, open: OpenStream) -> Response {
    // Otherwise nginx and similar proxies would buffer the stream.
    let headers = [("content-type", "text/event-stream"), ("x-accel-buffering", "no")];
    holding((headers, events).into_response(), open)
}

/// Attaches `held` to a response. It is dropped when the body ends, or the connection does.
pub(crate) fn holding(response: Response, held: impl Send + 'static) -> Response {
    response.map(|body| {
        Body::from_stream(body.into_data_stream().inspect(move |_| {
            let _moved_here = &held;
        }))
    })
}

/// Answers 429 with the time after which to try again.
pub fn too_many(error: &TooManyStreams) -> Response {
    try_later(StatusCode::TOO_MANY_REQUESTS, error_response(StatusCode::TOO_MANY_REQUESTS, error.to_string()))
}

/// Answers 503 with the time after which to try again.
pub(crate) fn full(refused: Response) -> Response {
    try_later(StatusCode::SERVICE_UNAVAILABLE, refused)
}

fn try_later(status: StatusCode, refused: Response) -> Response {
    (status, [(header::RETRY_AFTER, HeaderValue::from_static("5"))], refused).into_response()
}

/// After this time without a line, a stream of JSON lines sends an empty one. This detects whether the client is still
/// connected.
pub const SILENCE_MAX: Duration = Duration::from_secs(5);
