//! The HTTP client behind a link: it carries out the driver's requests in the sessions that it has opened.

mod login;

use std::collections::HashMap;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use http_body_util::{BodyExt, Full};
use hyper::body::Bytes;
use hyper::header::{ACCEPT, ACCEPT_LANGUAGE, CONTENT_LENGTH, CONTENT_RANGE, CONTENT_TYPE, COOKIE, HeaderMap, RANGE};
use hyper::{Request as HttpRequest, StatusCode};
use lyncpin_cluster::runtime::{spawn_blocking, spawn_task};
use lyncpin_config::Cti;
use lyncpin_core::people::phone_book::NamedPhone;
use lyncpin_core::people::user_list::PERSON_CHARS_MAX;
use parking_lot::Mutex;
use serde_json::Value;
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncWrite, AsyncWriteExt, BufReader, DuplexStream, ReadBuf, split};
use tokio::sync::mpsc;
use tokio::task::{JoinHandle, JoinSet};

use self::login::{Logins, Refusals};
use super::accounts::Accounts;
use super::http::{Answer, Call, Http, NoAnswer};
use super::sse::{Event, EventReader};
use super::wire::{ACCOUNTS_FILE, Arrival, Method, Reply, Request, RequestTarget, written};
use crate::{BoxedStream, Connecting, Connector, CtiAddress};

/// Bytes between driver and client that wait to be read.
const PIPE_BYTES: usize = 256 * 1024;
/// Replies that wait to be written.
const REPLIES_MAX: usize = 1_024;
/// The part of a damaged message that is passed on.
const DAMAGED_BYTES_MAX: usize = 64 * 1024;

/// How often the accounts file is checked for a change.
const CHECK_EVERY: Duration = Duration::from_secs(2);

const LANGUAGE: &str = "en-US";
const JSON: &str = "application/vnd.inin.icws+JSON; charset=utf-8";
const TOKEN: &str = "ININ-ICWS-CSRF-Token";

/// Gives a link a stream to its own HTTP client, instead of a connection to the phone system.
pub struct HttpConnector {
    link: Cti,
    network: Arc<dyn Connector>,
    accounts: Arc<Accounts>,
    refusals: Arc<Refusals>,
}

impl HttpConnector {
    pub(crate) fn new(link: &Cti, network: Arc<dyn Connector>) -> Self {
        let accounts = Arc::new(Accounts::new(link.accounts_file.clone().unwrap_or_default(), link.accounts_encoding));
        Self { link: link.clone(), network, accounts, refusals: Arc::default() }
    }
}

impl Connector for HttpConnector {
    /// Always succeeds: the driver chooses the server, and learns whether it can be reached.
    fn connect(&self, address: &CtiAddress) -> Connecting {
        let response_timeout = Duration::from_millis(self.link.connect_timeout_ms.max(self.link.request_timeout_ms));
        let client = Arc::new(Client {
            http: Http::new(self.network.clone(), address.clone(), response_timeout),
            logins: Arc::new(Logins::new(
                self.network.clone(),
                address.clone(),
                response_timeout,
                self.refusals.clone(),
            )),
            link: self.link.clone(),
            accounts: self.accounts.clone(),
            sessions: Mutex::default(),
        });
        Box::pin(async move {
            let (ours, theirs) = tokio::io::duplex(PIPE_BYTES);
            let client = spawn_task(serve(theirs, client));
            Ok(Box::new(Pipe { stream: ours, client }) as BoxedStream)
        })
    }

    fn forget_refusals(&self) {
        self.refusals.forget();
    }
}

/// The link's end. If it is dropped, the client stops at once: another node may act by then.
struct Pipe {
    stream: DuplexStream,
    client: JoinHandle<()>,
}

impl Drop for Pipe {
    fn drop(&mut self) {
        self.client.abort();
    }
}

impl AsyncRead for Pipe {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(cx, buffer)
    }
}

impl AsyncWrite for Pipe {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

/// An open session.
struct Session {
    host: String,
    id: String,
    token: String,
    cookie: String,
}

/// By the request's `session`, with the id of the last log-in.
type Sessions = HashMap<String, (u64, Option<Arc<Session>>)>;

struct Client {
    http: Http,
    logins: Arc<Logins>,
    link: Cti,
    accounts: Arc<Accounts>,
    sessions: Mutex<Sessions>,
}

/// Runs until the link drops its end.
async fn serve(stream: DuplexStream, client: Arc<Client>) {
    let (reading, mut writing) = split(stream);
    let (replies, mut waiting) = mpsc::channel::<Reply>(REPLIES_MAX);
    let read = async {
        let mut lines = BufReader::new(reading).lines();
        let mut requests = JoinSet::new();
        loop {
            tokio::select! {
                line = lines.next_line() => {
                    let Ok(Some(line)) = line else { return };
                    let Ok(request) = serde_json::from_str::<Request>(&line) else { return };
                    // The session is chosen now: a later request may replace it.
                    let session = client.session_for(&request);
                    let (client, replies) = (client.clone(), replies.clone());
                    requests.spawn(async move { client.execute(request, session, &replies).await });
                }
                Some(_) = requests.join_next() => {}
            }
        }
    };
    let write = async {
        while let Some(reply) = waiting.recv().await {
            if writing.write_all(&written(&reply)).await.is_err() {
                return;
            }
        }
    };
    tokio::select! {
        () = read => {}
        () = write => {}
        () = client.check_accounts(&replies) => {}
    }
}

impl Client {
    /// Reports the state of the accounts file, and each change of it. Returns when the link has gone.
    async fn check_accounts(&self, replies: &mpsc::Sender<Reply>) {
        let mut reported = None;
        loop {
            let accounts = self.accounts.clone();
            let Ok(state) = spawn_blocking(move || accounts.version()).await else { return };
            let state = state.map_err(|fault| Arrival::Failed { why: fault.to_string() });
            if reported.as_ref() != Some(&state) {
                let arrival = state.clone().err().unwrap_or(Arrival::Alive);
                if replies.send(Reply { id: ACCOUNTS_FILE, arrival }).await.is_err() {
                    return;
                }
                reported = Some(state);
            }
            tokio::time::sleep(CHECK_EVERY).await;
        }
    }

    /// The session of a request. A user's log-in and a log-out end the former one for all later requests.
    fn session_for(&self, request: &Request) -> Option<Arc<Session>> {
        let mut sessions = self.sessions.lock();
        match &request.target {
            RequestTarget::LogIn { .. } if request.session.is_empty() => {
                sessions.entry(String::new()).or_default();
                None
            }
            RequestTarget::LogIn { .. } => {
                sessions.insert(request.session.clone(), (request.id, None));
                None
            }
            RequestTarget::Resource { method: Method::Delete, path, .. } if path == "/connection" => {
                sessions.remove(&request.session).and_then(|(_, session)| session)
            }
            _ => sessions.get(&request.session).and_then(|(_, session)| session.clone()),
        }
    }

    async fn execute(&self, request: Request, session: Option<Arc<Session>>, replies: &mpsc::Sender<Reply>) {
        let Request { id, session: name, target } = request;
        let arrival = match (target, session) {
            (RequestTarget::LogIn { host }, _) => self.log_in(id, &name, host).await,
            (RequestTarget::Accounts, _) => match self.accounts.people() {
                Ok(accounts) => Arrival::Accounts { accounts },
                Err(error) => Arrival::Failed { why: error.to_string() },
            },
            (_, None) => Arrival::Answer { status: StatusCode::UNAUTHORIZED.as_u16(), body: Value::Null },
            (RequestTarget::Resource { method, path, body }, Some(session)) => {
                let call = session.call(method, &path, &body, JSON);
                answered(self.http.call(&session.host, call).await)
            }
            (RequestTarget::Names, Some(session)) => self.names(&session).await,
            (RequestTarget::Listen, Some(session)) => self.listen(id, &session, replies).await,
        };
        // Err: the link has gone.
        let _ = replies.send(Reply { id, arrival }).await;
    }

    /// Passes on the session's messages. Returns when the stream has ended.
    async fn listen(&self, id: u64, session: &Session, replies: &mpsc::Sender<Reply>) -> Arrival {
        let call = session.call(Method::Get, "/messaging/messages", &Value::Null, "text/event-stream");
        let (response, _connection) = match self.http.stream(&session.host, call).await {
            Ok(streaming) => streaming,
            Err(reason) => return Arrival::Failed { why: reason.to_string() },
        };
        let kind = response.headers().get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok()).unwrap_or_default();
        let is_stream = response.status() == StatusCode::OK && kind.starts_with("text/event-stream");
        if !is_stream {
            let status = if response.status().is_success() { StatusCode::NOT_ACCEPTABLE } else { response.status() };
            return Arrival::Answer { status: status.as_u16(), body: Value::Null };
        }
        let arrival = Arrival::Answer { status: StatusCode::OK.as_u16(), body: Value::Null };
        let mut is_read = replies.send(Reply { id, arrival }).await.is_ok();
        let (mut body, mut events) = (response.into_body(), EventReader::default());
        let reason = loop {
            let bytes = match body.frame().await {
                Some(Ok(frame)) => frame.into_data().unwrap_or_default(),
                Some(Err(reason)) => break reason.to_string(),
                None => break "the stream of messages has ended".to_owned(),
            };
            let events = match events.received(&bytes) {
                Ok(events) => events,
                Err(reason) => break reason.to_string(),
            };
            for event in events {
                let arrival = match event {
                    Event::Data(text) if !text.trim().is_empty() => {
                        Arrival::Message { message: json_or_text(text.as_bytes()) }
                    }
                    Event::Data(_) | Event::Comment => Arrival::Alive,
                };
                is_read &= replies.send(Reply { id, arrival }).await.is_ok();
            }
            if !is_read {
                break "the link has gone".to_owned();
            }
        };
        Arrival::Failed { why: reason }
    }
}

impl Session {
    /// `accept`: the type of the answer.
    fn call(&self, method: Method, path: &str, body: &Value, accept: &'static str) -> Call {
        let mut call = request(method, &format!("/icws/{}{path}", self.id), body, accept);
        let headers = call.headers_mut();
        // A token or cookie that is no header value is left out, and the server refuses the request.
        for (name, value) in [(TOKEN, &self.token), (COOKIE.as_str(), &self.cookie)] {
            if let (Ok(name), Ok(value)) = (name.parse::<hyper::header::HeaderName>(), value.parse()) {
                headers.insert(name, value);
            }
        }
        call
    }
}

fn request(method: Method, path: &str, body: &Value, accept: &'static str) -> Call {
    let method = match method {
        Method::Get => hyper::Method::GET,
        Method::Put => hyper::Method::PUT,
        Method::Post => hyper::Method::POST,
        Method::Delete => hyper::Method::DELETE,
    };
    let bytes = if body.is_null() { Bytes::new() } else { body.to_string().into() };
    let mut built = HttpRequest::builder();
    if [hyper::Method::POST, hyper::Method::PUT].contains(&method) {
        // Also without a body (RFC 9110 §8.6). IIS, the usual proxy, answers 411 otherwise.
        built = built.header(CONTENT_LENGTH, bytes.len());
    }
    let built = built
        .method(method)
        .uri(path)
        .header(ACCEPT_LANGUAGE, LANGUAGE)
        .header(ACCEPT, accept)
        .header(CONTENT_TYPE, JSON)
        .body(Full::new(bytes));
    built.unwrap_or_default()
}

/// If messages are no JSON, the driver and a recording get the beginning of their text.
fn json_or_text(messages: &[u8]) -> Value {
    let beginning = &messages[..messages.len().min(DAMAGED_BYTES_MAX)];
    serde_json::from_slice(messages).unwrap_or_else(|_| String::from_utf8_lossy(beginning).into())
}

fn json_of(answer: &Answer) -> Value {
    // Only messages come as a list.
    if answer.body.starts_with(b"[") {
        return json_or_text(&answer.body);
    }
    serde_json::from_slice(&answer.body).unwrap_or_default()
}

fn answered(answer: Result<Answer, NoAnswer>) -> Arrival {
    match answer {
        Ok(answer) => Arrival::Answer { status: answer.status.as_u16(), body: json_of(&answer) },
        Err(error) => Arrival::Failed { why: error.to_string() },
    }
}

/// With this filter, the right to view the users is enough.
const USERS: &str = "/configuration/users?select=extension&rightsFilter=view";
/// The contact centre sends no more users in one answer.
const PAGE: usize = 200;
const USERS_MAX: usize = 20_000;

impl Client {
    /// The names of all users who have an extension.
    async fn names(&self, session: &Session) -> Arrival {
        let (mut first, mut phones) = (0, Vec::new());
        loop {
            let mut call = session.call(Method::Get, USERS, &Value::Null, JSON);
            if let Ok(range) = format!("items={first}-{}", first + PAGE - 1).parse() {
                call.headers_mut().insert(RANGE, range);
            }
            let answer = match self.http.call(&session.host, call).await {
                Ok(answer) if answer.status.is_success() => answer,
                other => return answered(other),
            };
            let body = json_of(&answer);
            let users = body["items"].as_array().map(Vec::as_slice).unwrap_or_default();
            phones.extend(users.iter().filter_map(named));
            first += users.len();
            if users.is_empty() || first >= total(&answer.headers).min(USERS_MAX) {
                return Arrival::Names { phones };
            }
        }
    }
}

/// Number of all users: `Content-Range: items 0-199/1050`. 0: this page is the only one.
fn total(headers: &HeaderMap) -> usize {
    let range = headers.get(CONTENT_RANGE).and_then(|range| range.to_str().ok());
    range.and_then(|range| range.rsplit('/').next()?.trim().parse().ok()).unwrap_or(0)
}

/// `None`: the user has no extension, or only the name of their account.
fn named(user: &Value) -> Option<NamedPhone> {
    let (account, extension) = (&user["configurationId"], user["extension"].as_str()?.trim());
    let name = account["displayName"].as_str()?.trim();
    let is_account = account["id"].as_str().is_some_and(|id| id.eq_ignore_ascii_case(name));
    if name.is_empty() || is_account || extension.is_empty() {
        return None;
    }
    let name = name.chars().take(PERSON_CHARS_MAX).collect();
    Some(NamedPhone { device: extension.to_owned(), name, number: extension.to_owned() })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_user_needs_an_extension_and_a_name_of_their_own() {
        let user = |id: &str, name: &str, extension: Value| {
            let user = json!({"configurationId": {"id": id, "displayName": name}, "extension": extension});
            named(&user).map(|phone| (phone.device, phone.name))
        };
        assert_eq!(user("ann", "Ann Beck ", "5101".into()), Some(("5101".into(), "Ann Beck".into())));
        for (id, name, extension) in
            [("ann", "Ann", "5101".into()), ("ann", "Ann Beck", Value::Null), ("ann", "", "5101".into())]
        {
            assert_eq!(user(id, name, extension), None, "{name:?}");
        }
    }
}
