//! The HTTP client of the tests. Only a test of the bytes or of the connection writes its requests by hand.

use std::net::SocketAddr;
use std::time::Duration;

use serde_json::Value;
use ureq::Agent;
use ureq::http::{self, HeaderMap};

const TIMEOUT: Duration = Duration::from_secs(60);

/// Calls the API with this token, which may be empty. Returns status and body.
pub async fn ask(at: SocketAddr, token: &str, method: &str, path: &str, body: Value) -> (u16, Value) {
    let request = Request::new(at, method, path).token(token).operator("test").json(&body);
    request.send_async().await.unwrap_or_else(|error| panic!("{method} {path}: {error}")).status_and_json()
}

/// One request, on a connection of its own.
pub struct Request {
    head: http::request::Builder,
    body: Option<Vec<u8>>,
    timeout: Duration,
}

/// A response with any status.
#[derive(Debug)]
pub struct Response {
    pub status: u16,
    pub headers: HeaderMap,
    pub text: String,
}

impl Request {
    pub fn new(at: SocketAddr, method: &str, path: &str) -> Self {
        let head = http::Request::builder().method(method).uri(format!("http://{at}{path}"));
        Self { head, body: None, timeout: TIMEOUT }
    }

    pub fn get(at: SocketAddr, path: &str) -> Self {
        Self::new(at, "GET", path)
    }

    pub fn header(self, name: &str, value: &str) -> Self {
        Self { head: self.head.header(name, value), ..self }
    }

    /// An empty token is not sent.
    pub fn token(self, token: &str) -> Self {
        if token.is_empty() { self } else { self.header("authorization", &format!("Bearer {token}")) }
    }

    /// The name for the audit log. The API requires it for each change.
    pub fn operator(self, name: &str) -> Self {
        self.header("lyncpin-operator", name)
    }

    pub fn json(self, body: &Value) -> Self {
        self.bytes(body.to_string().as_bytes())
    }

    pub fn bytes(self, body: &[u8]) -> Self {
        Self { body: Some(body.to_vec()), ..self }
    }

    /// For a node that may be frozen.
    pub fn timeout(self, timeout: Duration) -> Self {
        Self { timeout, ..self }
    }

    /// Blocks the thread. `Err`: there is no connection, or no whole response in time.
    pub fn send(self) -> Result<Response, ureq::Error> {
        let config = Agent::config_builder().http_status_as_error(false).proxy(None);
        let agent: Agent = config.timeout_global(Some(self.timeout)).build().into();
        let response = match self.body {
            Some(body) => agent.run(self.head.body(body)?),
            None => agent.run(self.head.body(())?),
        };
        let (head, mut body) = response?.into_parts();
        Ok(Response { status: head.status.as_u16(), headers: head.headers, text: body.read_to_string()? })
    }

    /// As [`Self::send`], while the simulated peers on the test's thread keep running.
    pub async fn send_async(self) -> Result<Response, ureq::Error> {
        tokio::task::spawn_blocking(move || self.send()).await.unwrap()
    }
}

impl Response {
    /// A body that is not JSON is returned as a string.
    pub fn status_and_json(self) -> (u16, Value) {
        (self.status, serde_json::from_str(&self.text).unwrap_or(Value::String(self.text)))
    }
}
