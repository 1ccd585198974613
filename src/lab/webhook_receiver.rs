//! A simulated receiver of webhooks. It is written from the specification, and shares no code with the sender.

use std::collections::VecDeque;
use std::io;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine};
use http_body_util::{BodyExt, Limited};
use hyper::body::Incoming;
use hyper::http::request::Parts;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, Response};
use hyper_util::rt::TokioIo;
use lyncpin_node::clock::seconds_until;
use parking_lot::Mutex;
use ring::hmac;
use serde_json::Value;
use tokio::net::TcpListener;
use tokio::task::JoinSet;

/// A signing secret for demonstrations and tests only.
pub const SECRET: &str = "whsec_bHluY3Bpbi10ZXN0LXZlY3Rvci0zMi1ieXRlcy1rZXk=";

const RECEIVED_MAX: usize = 100_000;
const VIOLATIONS_MAX: usize = 100;
const SHOWN_MAX: usize = 20;
const BODY_BYTES_MAX: usize = 20 * 1024;
const TOLERANCE_S: u64 = 300;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Behaviour {
    #[default]
    Working,
    /// Accepts an event at once, and answers after this time.
    Slow(Duration),
    /// Closes the connection without an answer.
    Down,
    /// Answers with this status.
    Refusing(u16),
}

/// An accepted request.
#[derive(Clone, Debug)]
pub struct Received {
    pub id: String,
    pub timestamp: String,
    pub signature: String,
    pub body: String,
    pub payload: Value,
}

#[derive(Debug, thiserror::Error)]
enum Violation {
    #[error("it is no POST of JSON to /hook")]
    Request,
    #[error("the id is missing or has a dot")]
    Id,
    #[error("the timestamp is missing or out of tolerance")]
    Timestamp,
    #[error("no signature matches")]
    Signature,
    #[error("the body lacks type, timestamp or data")]
    Body,
}

#[derive(Default)]
struct State {
    behaviour: Behaviour,
    received: VecDeque<Received>,
    violations: Vec<String>,
}

/// Serves until it is dropped. `GET /` lists the last events.
pub struct Receiver {
    address: SocketAddr,
    state: Arc<Mutex<State>>,
    _task: JoinSet<()>,
}

impl Receiver {
    pub async fn start(address: SocketAddr, secret: &str) -> io::Result<Self> {
        let key = BASE64_STANDARD.decode(secret.trim_start_matches("whsec_")).map_err(io::Error::other)?;
        let listener = TcpListener::bind(address).await?;
        let (address, state, mut task) = (listener.local_addr()?, Arc::<Mutex<State>>::default(), JoinSet::new());
        task.spawn(serve(listener, hmac::Key::new(hmac::HMAC_SHA256, &key), state.clone()));
        Ok(Self { address, state, _task: task })
    }

    pub fn address(&self) -> SocketAddr {
        self.address
    }

    pub fn url(&self) -> String {
        format!("http://{}/hook", self.address)
    }

    /// The settings for a receiver that was started with [`SECRET`]. Writes that into `folder`.
    pub fn settings(&self, folder: &Path) -> io::Result<String> {
        std::fs::write(folder.join("webhook-secret"), SECRET)?;
        let url = self.url();
        Ok(format!("[[webhooks.receivers]]\nname = \"crm\"\nurl = \"{url}\"\npassword_file = \"webhook-secret\"\n"))
    }

    pub fn set(&self, behaviour: Behaviour) {
        self.state.lock().behaviour = behaviour;
    }

    /// Oldest first, with repeats.
    pub fn received(&self) -> Vec<Received> {
        self.state.lock().received.clone().into()
    }

    /// Why requests broke the specification.
    pub fn violations(&self) -> Vec<String> {
        self.state.lock().violations.clone()
    }
}

async fn serve(listener: TcpListener, key: hmac::Key, state: Arc<Mutex<State>>) {
    let mut connections = JoinSet::new();
    while let Ok((stream, _)) = listener.accept().await {
        let (key, state) = (key.clone(), state.clone());
        let service = service_fn(move |request| answer(request, key.clone(), state.clone()));
        connections.spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service));
        while connections.try_join_next().is_some() {}
    }
}

/// `Err` closes the connection.
async fn answer(request: Request<Incoming>, key: hmac::Key, state: Arc<Mutex<State>>) -> io::Result<Response<String>> {
    let (head, body) = request.into_parts();
    if head.method == Method::GET {
        let page = Response::builder().header("content-type", "text/plain; charset=utf-8").header("refresh", "2");
        return page.body(state.lock().page()).map_err(io::Error::other);
    }
    let body = Limited::new(body, BODY_BYTES_MAX).collect().await.map_err(io::Error::other)?.to_bytes();
    let behaviour = state.lock().behaviour;
    let status = match behaviour {
        Behaviour::Down => return Err(io::ErrorKind::ConnectionAborted.into()),
        Behaviour::Refusing(status) => status,
        Behaviour::Working | Behaviour::Slow(_) => state.lock().note(verify(&head, &body, &key)),
    };
    if let Behaviour::Slow(delay) = behaviour {
        tokio::time::sleep(delay).await;
    }
    Response::builder().status(status).body(String::new()).map_err(io::Error::other)
}

fn verify(head: &Parts, body: &[u8], key: &hmac::Key) -> Result<Received, Violation> {
    let header = |name: &str| head.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or("").to_owned();
    let require = |holds: bool, violation: Violation| if holds { Ok(()) } else { Err(violation) };
    let [id, timestamp, signature] = ["webhook-id", "webhook-timestamp", "webhook-signature"].map(header);
    let is_json = header("content-type") == "application/json";
    require(head.method == Method::POST && head.uri.path() == "/hook" && is_json, Violation::Request)?;
    require(!id.is_empty() && !id.contains('.'), Violation::Id)?;
    require(timestamp.parse().is_ok_and(|at| seconds_until(at).unsigned_abs() <= TOLERANCE_S), Violation::Timestamp)?;
    let signed = [id.as_bytes(), timestamp.as_bytes(), body].join(&b'.');
    let mut tags = signature.split(' ').filter_map(|one| BASE64_STANDARD.decode(one.strip_prefix("v1,")?).ok());
    require(tags.any(|tag| hmac::verify(key, &signed, &tag).is_ok()), Violation::Signature)?;
    let payload: Value = serde_json::from_slice(body).unwrap_or_default();
    let is_event = payload["type"].is_string() && payload["timestamp"].is_string() && payload["data"].is_object();
    require(is_event, Violation::Body)?;
    Ok(Received { id, timestamp, signature, body: String::from_utf8_lossy(body).into_owned(), payload })
}

impl State {
    /// Returns the status of the answer.
    fn note(&mut self, verified: Result<Received, Violation>) -> u16 {
        match verified {
            Ok(received) => {
                if self.received.len() == RECEIVED_MAX {
                    self.received.pop_front();
                }
                self.received.push_back(received);
                204
            }
            Err(violation) => {
                self.violations.push(violation.to_string());
                self.violations.truncate(VIOLATIONS_MAX);
                401
            }
        }
    }

    fn page(&self) -> String {
        let title = format!("Simulated CRM. Webhooks with a valid signature: {}. Newest first:\n", self.received.len());
        let newest = self.received.iter().rev().take(SHOWN_MAX);
        newest.fold(title, |page, one| format!("{page}\nwebhook-id: {}\n{:#}\n", one.id, one.payload))
    }
}
