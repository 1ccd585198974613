//! Server-sent events (WHATWG HTML), and the limits of streams.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use futures_util::StreamExt;
use parking_lot::{Mutex, MutexGuard};

use super::error_response;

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

// Limits the event streams of each person, because a stream holds its connection for as long as the page is open.

/// Streams of one person at one listener.
const OF_PERSON_MAX: usize = 12;
/// Streams of one address that uses the configured token, which names no person.
const OF_TOKEN_MAX: usize = 32;

/// The reader of a stream.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Reader {
    /// By the name of the account, or by the SIP address.
    Person(String),
    Token(std::net::IpAddr),
}

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("you have {0} pages or event streams open here, which is the limit; close one of them")]
pub struct TooManyStreams(usize);

pub struct StreamLimit {
    connections_max: usize,
    open: Mutex<HashMap<Reader, usize>>,
}

/// Counts as one stream until it is dropped.
pub struct OpenStream(Arc<StreamLimit>, Reader);

impl StreamLimit {
    pub(crate) fn new(connections_max: usize) -> Arc<Self> {
        Arc::new(Self { connections_max, open: Mutex::default() })
    }

    /// At a small listener the limits are lower: a quarter of its connections, and half of them for the token.
    pub fn open(self: &Arc<Self>, reader: Reader) -> Result<OpenStream, TooManyStreams> {
        let streams_max = match reader {
            Reader::Person(_) => OF_PERSON_MAX.min(self.connections_max / 4),
            Reader::Token(_) => OF_TOKEN_MAX.min(self.connections_max / 2),
        };
        let mut open = self.counts();
        if open.get(&reader).is_some_and(|count| *count >= streams_max) {
            return Err(TooManyStreams(streams_max));
        }
        *open.entry(reader.clone()).or_default() += 1;
        Ok(OpenStream(self.clone(), reader))
    }

    fn counts(&self) -> MutexGuard<'_, HashMap<Reader, usize>> {
        self.open.lock()
    }
}

impl Drop for OpenStream {
    fn drop(&mut self) {
        let mut open = self.0.counts();
        match open.get_mut(&self.1) {
            Some(count) if *count > 1 => *count -= 1,
            _ => drop(open.remove(&self.1)),
        }
    }
}
