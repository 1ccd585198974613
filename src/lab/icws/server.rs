//! The HTTP side: connections, and the stream of messages.

use std::net::SocketAddr;
use std::time::Duration;

use futures_util::stream::unfold;
use http_body_util::combinators::UnsyncBoxBody;
use http_body_util::{BodyExt, Full, Limited, StreamBody};
use hyper::body::{Bytes, Frame, Incoming};
use hyper::header::{ACCEPT, CONTENT_RANGE, CONTENT_TYPE, SET_COOKIE};
use hyper::server::conn::http1::Builder;
use hyper::service::service_fn;
use hyper::{Request, Response, StatusCode};
use hyper_util::rt::TokioIo;
use serde_json::Value;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::Centre;
use super::requests::{Answer, ApiRequest};

const BODY_BYTES_MAX: usize = 1024 * 1024;
/// Interval of comments in a stream without messages.
const PING: Duration = Duration::from_secs(5);

type Body = UnsyncBoxBody<Bytes, !>;

impl Centre {
    /// Serves one of the servers' addresses.
    pub(crate) async fn listen(self, at: usize, listener: TcpListener, mut is_stopping: watch::Receiver<bool>) {
        let mut is_down = self.0.servers[at].is_down.subscribe();
        let mut connections = JoinSet::new();
        loop {
            tokio::select! {
                _ = is_stopping.wait_for(|stopping| *stopping) => return,
                Ok(()) = is_down.changed() => connections.abort_all(),
                Some(_) = connections.join_next() => {}
                Ok((stream, peer)) = listener.accept() => {
                    if !*is_down.borrow() {
                        connections.spawn(self.clone().connected(at, stream, peer));
                    }
                }
            }
        }
    }

    async fn connected(self, at: usize, stream: TcpStream, peer: SocketAddr) {
        let _ = stream.set_nodelay(true);
        let service = service_fn(|request| {
            let centre = self.clone();
            async move { Ok::<_, !>(centre.respond(at, peer, request).await) }
        });
        // Err: the client has closed the connection.
        let _ = Builder::new().serve_connection(TokioIo::new(stream), service).await;
    }

    async fn respond(&self, at: usize, peer: SocketAddr, request: Request<Incoming>) -> Response<Body> {
        let (head, body) = request.into_parts();
        let Ok(body) = Limited::new(body, BODY_BYTES_MAX).collect().await else {
            return response(Answer::refused(400, "error.request.tooLarge", "the body is too large"));
        };
        let body = serde_json::from_slice(&body.to_bytes()).unwrap_or(Value::Null);
        let api_request =
            ApiRequest { server: at, peer, method: head.method, uri: head.uri, headers: head.headers, body };
        let streams = api_request.headers.get(ACCEPT).is_some_and(|accept| accept == "text/event-stream");
        let (answer, delay) = match self.answer(&api_request) {
            Ok(answer) if streams && api_request.uri.path().ends_with("/messaging/messages") => {
                return self.stream(api_request.session_id(), answer);
            }
            Ok(answer) if answer.cookie.is_some() => (answer, self.state().login_delay),
            Ok(answer) if answer.body.get("statusMessageList").is_some() => (answer, self.state().status_list_delay),
            Ok(answer) | Err(answer) => (answer, self.state().answer_delay),
        };
        if !delay.is_zero() {
            tokio::time::sleep(delay).await;
        }
        response(answer)
    }

    /// Sends the waiting messages, then each one as it occurs.
    fn stream(&self, session: &str, first: Answer) -> Response<Body> {
        let has_messages = {
            let mut state = self.state();
            let Some(session) = state.sessions.get_mut(session) else { return response(first) };
            session.streams += 1;
            session.has_messages.clone()
        };
        let waiting: Vec<Value> = first.body.as_array().cloned().unwrap_or_default();
        let (centre, session) = (self.clone(), session.to_owned());
        let messages = unfold((waiting, Open { centre, session }), move |(mut waiting, open)| {
            let has_messages = has_messages.clone();
            async move {
                while waiting.is_empty() {
                    let is_quiet = timeout(PING, has_messages.notified()).await.is_err();
                    waiting = open.take()?;
                    if waiting.is_empty() && is_quiet {
                        return Some((frame(":ping\n\n".to_owned()), (waiting, open)));
                    }
                }
                let text: String = waiting.drain(..).map(|message| format!("data: {message}\n\n")).collect();
                Some((frame(text), (waiting, open)))
            }
        });
        let built = Response::builder().header(CONTENT_TYPE, "text/event-stream");
        built.body(StreamBody::new(messages).boxed_unsync()).unwrap_or_default()
    }
}

fn frame(text: String) -> Result<Frame<Bytes>, !> {
    Ok(Frame::data(text.into()))
}

/// An open stream of messages.
struct Open {
    centre: Centre,
    session: String,
}

impl Open {
    /// `None`: the session has ended.
    fn take(&self) -> Option<Vec<Value>> {
        self.centre.state().sessions.get_mut(&self.session).map(|session| session.messages.drain(..).collect())
    }
}

impl Drop for Open {
    fn drop(&mut self) {
        if let Some(session) = self.centre.state().sessions.get_mut(&self.session) {
            session.streams -= 1;
        }
    }
}

fn response(answer: Answer) -> Response<Body> {
    let status = StatusCode::from_u16(answer.status).unwrap_or_default();
    let mut built = Response::builder().status(status).header(CONTENT_TYPE, "application/vnd.inin.icws+JSON");
    if let Some(cookie) = answer.cookie {
        built = built.header(SET_COOKIE, format!("{cookie}; Path=/icws; HttpOnly"));
    }
    if let Some(range) = answer.range {
        built = built.header(CONTENT_RANGE, range);
    }
    let body = if answer.body.is_null() { Bytes::new() } else { answer.body.to_string().into() };
    built.body(Full::new(body).boxed_unsync()).unwrap_or_default()
}
