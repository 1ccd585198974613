//! The HTTP client of the tests. Only a test of the bytes or of the connection writes its requests by hand.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use lyncpin_config::Admin;
use serde_json::Value;
use ureq::Agent;
use ureq::http::{self, HeaderMap, header};

const TIMEOUT: Duration = Duration::from_secs(60);

/// The token of each machine whose file a test writes.
pub const TOKEN: &str = "a long enough token";

/// Writes [`TOKEN`] into the folder, as `admin-token`.
pub fn write_token(folder: &Path) -> PathBuf {
    let file = folder.join("admin-token");
    std::fs::write(&file, TOKEN).unwrap();
    file
}

/// An admin API on a free port, with [`TOKEN`] in this folder.
pub fn admin_settings(folder: &Path) -> Admin {
    let listen = vec!["tcp://127.0.0.1:0".parse().unwrap()];
    Admin { listen, secret_file: Some(write_token(folder)), ..Admin::default() }
}

/// Calls the API with this token. For an empty one, see [`Request`]. Returns status and body.
pub async fn send_request(at: SocketAddr, token: &str, method: &str, path: &str, body: Value) -> (u16, Value) {
    let request = Request::new(at, method, path).token(token).operator("test").json(&body);
    request.send_async().await.unwrap_or_else(|error| panic!("{method} {path}: {error}")).status_and_json()
}

/// One request, on a connection of its own. One for the admin API has [`TOKEN`], unless it gets another token or none.
pub struct Request {
    head: http::request::Builder,
    token: Option<String>,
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
        let is_of_phone_page = path.split(['/', '?']).nth(3) == Some("phone");
        let is_of_admin = path == "/metrics" || (path.starts_with("/api/") && !is_of_phone_page);
        Self { head, token: is_of_admin.then(|| TOKEN.to_owned()), body: None, timeout: TIMEOUT }
    }

    pub fn get(at: SocketAddr, path: &str) -> Self {
        Self::new(at, "GET", path)
    }

    pub fn header(self, name: &str, value: &str) -> Self {
        Self { head: self.head.header(name, value), ..self }
    }

    /// An empty token changes nothing.
    pub fn token(self, token: &str) -> Self {
        if token.is_empty() { self } else { Self { token: Some(token.to_owned()), ..self } }
    }

    pub fn without_token(self) -> Self {
        Self { token: None, ..self }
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
        let head = match self.token {
            Some(token) => self.head.header(header::AUTHORIZATION, format!("Bearer {token}")),
            None => self.head,
        };
        let response = match self.body {
            Some(body) => agent.run(head.body(body)?),
            None => agent.run(head.body(())?),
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
