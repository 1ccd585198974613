//! One HTTP request to a node's admin listener.
//!
//! The options override the node's configuration. The credentials are the first of these that is given: `--sign-in`,
//! `--token-file`, `LYNCPIN_TOKEN`, and the machine's token.

use std::fs::File;
use std::io::{self, BufRead, BufReader, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::time::Duration;

use clap::Args;
use lyncpin_config::{SecretError, SecretSource, load, pem};
use lyncpin_http::{NodeView, OPERATOR_HEADER};
use lyncpin_node::stall_timer::StallTimer;
use lyncpin_node::transport::is_about_certificate;
use lyncpin_people::accounts::routes::sign_in::SignedInView;
use lyncpin_protocol::text::counted;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};
use ureq::http::Response;
use ureq::tls::{PemItem, RootCerts};
use ureq::typestate::WithBody;
use ureq::{Agent, Body, RequestBuilder, SendBody};

use super::Failed;
use crate::cli::check_directory::UNREADABLE;
use crate::cli::installed::{configs, demo_config};
use crate::cli::{password, tls_config};

const DEFAULT: &str = "http://127.0.0.1:8480";
/// Time-out of a request. A new voter may need a whole snapshot.
const TIMEOUT: Duration = Duration::from_secs(180);
const PROGRESS_INTERVAL: Duration = Duration::from_secs(2);
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(1_800);
const ANSWER_BYTES_MAX: u64 = 2 * 1024 * 1024 * 1024;

/// The node that a command connects to, and the credentials for it.
#[derive(Clone, Debug, Default, Args)]
pub struct NodeOptions {
    /// Address of the node: its [admin] listen.
    #[arg(long, global = true, value_name = "URL", env = "LYNCPIN_ADMIN")]
    pub admin: Option<String>,
    /// Read the admin address, token and CA from a node's configuration file instead.
    #[arg(long, global = true, value_name = "FILE")]
    pub config: Option<PathBuf>,
    /// A file with the token [default: the environment variable LYNCPIN_TOKEN].
    #[arg(long, global = true, value_name = "FILE")]
    pub token_file: Option<PathBuf>,
    /// Sign in with this account instead of a token. Its password is read from the terminal or standard input.
    #[arg(long, global = true, value_name = "NAME", conflicts_with = "token_file")]
    pub sign_in: Option<String>,
    /// A PEM file with the certificate authority (CA) of the node's admin certificate.
    #[arg(long, global = true, value_name = "FILE")]
    pub ca: Option<PathBuf>,
}

/// The HTTP method of a request that changes something.
#[derive(Clone, Copy)]
pub enum Method {
    Post,
    Put,
    Delete,
}

/// A client of one node's admin API.
pub struct Call {
    agent: Agent,
    base: String,
    token: Option<String>,
    /// Whether the token is that of a sign-in, which ends with this value.
    is_signed_in: bool,
    /// Why the configured token could not be read.
    missing: Option<TokenError>,
    /// The node's configuration file. `None`: only its address is known.
    pub config_file: Option<PathBuf>,
}

impl Drop for Call {
    fn drop(&mut self) {
        if self.is_signed_in {
            // Err: the node no longer answers. There the sign-in ends by itself.
            let _ = self.send(Method::Delete, "/api/v1/sign-in", &[]);
        }
    }
}

impl Call {
    pub fn new(node: &NodeOptions) -> Result<Self, Failed> {
        let mut token = std::env::var("LYNCPIN_TOKEN").ok();
        let mut missing = None;
        let mut base = node.admin.as_deref().map(with_scheme);
        let mut authority = node.ca.clone();

        // This node's token is not sent to the address of another node.
        let is_here = node.admin.is_none() && node.config.is_none();
        let here = if is_here { installed(&configs(), &mut missing) } else { None };
        let mut secret = None;
        let config_file = node.config.clone().or(here);
        if let Some(path) = &config_file {
            let checked = load(path);
            if node.config.is_some()
                && let Some(diagnostic) =
                    checked.diagnostics.iter().find(|diagnostic| UNREADABLE.contains(&diagnostic.rule))
            {
                return Err(Failed::Reason(format!("{}: {}", path.display(), diagnostic.allowed)));
            }
            secret = checked.config.admin.secret().or(checked.config.own_token_file().map(SecretSource::File));
            let admin = checked.config.admin;
            let Some(address) = admin.listen.first() else {
                let reason = format!("{}: [admin] listen is empty, so this node cannot be asked", path.display());
                return Err(Failed::Reason(reason));
            };
            let scheme = if address.security.is_secure() { "https" } else { "http" };
            base.get_or_insert_with(|| format!("{scheme}://{}:{}", reachable(&address.host.to_string()), address.port));
            if scheme == "https" {
                authority = authority.or(admin.cert);
            }
        } else if is_here && missing.is_none() {
            secret = demo_config().own_token_file().filter(|file| file.exists()).map(SecretSource::File);
        }
        if token.is_none()
            && node.token_file.is_none()
            && let Some(secret) = secret
        {
            match token_of(&secret) {
                Ok(found) => token = Some(found),
                Err(error) => missing = Some(error),
            }
        }
        if let Some(file) = &node.token_file {
            token =
                Some(token_of(&SecretSource::File(file.clone())).map_err(|error| Failed::Reason(error.to_string()))?);
        }

        let mut tls = tls_config();
        if let Some(path) = &authority {
            tls = tls.root_certs(read_authorities(path)?);
        }
        let config = Agent::config_builder()
            .tls_config(tls.build())
            .timeout_global(Some(TIMEOUT))
            .http_status_as_error(false)
            .proxy(None)
            .build();
        let base = base.unwrap_or_else(|| DEFAULT.to_owned()).trim_end_matches('/').to_owned();
        let mut call = Self { agent: config.into(), base, token, is_signed_in: false, missing, config_file };
        if let Some(name) = &node.sign_in {
            call.sign_in(name, &password::read(&format!("Password of {name}"))?)?;
        }
        Ok(call)
    }

    fn sign_in(&mut self, name: &str, password: &str) -> Result<(), Failed> {
        self.token = None;
        self.missing = None;
        let credentials = json!({ "name": name, "password": password }).to_string();
        let SignedInView { token, .. } =
            super::read(self.send(Method::Post, "/api/v1/sign-in", credentials.as_bytes())?)?;
        self.token = Some(token);
        self.is_signed_in = true;
        Ok(())
    }

    pub fn get(&self, path: &str) -> Result<Value, Failed> {
        self.get_if_any(path)?.ok_or_else(|| Failed::Reason(format!("{}{path} is not there", self.base)))
    }

    /// `None`: 404.
    pub fn get_if_any(&self, path: &str) -> Result<Option<Value>, Failed> {
        let mut response = self.fetch(path)?;
        match response.status().as_u16() {
            404 => Ok(None),
            _ => self.value(&mut response).map(Some),
        }
    }

    pub fn bytes(&self, path: &str) -> Result<Vec<u8>, Failed> {
        let mut response = self.fetch(path)?;
        if !response.status().is_success() {
            self.value(&mut response)?;
        }
        let body = response.body_mut().with_config().limit(ANSWER_BYTES_MAX).read_to_vec();
        body.map_err(|error| Failed::Reason(format!("the response was cut off: {error}")))
    }

    pub fn send(&self, method: Method, path: &str, body: &[u8]) -> Result<Value, Failed> {
        let url = format!("{}{path}", self.base);
        let sent = match method {
            Method::Post => self.as_operator(self.agent.post(&url)).send(body),
            Method::Put => self.as_operator(self.agent.put(&url)).send(body),
            Method::Delete => self.as_operator(self.agent.delete(&url)).call(),
        };
        self.value(&mut sent.map_err(|error| self.unreachable(&error))?)
    }

    fn post(&self, path: &str) -> RequestBuilder<WithBody> {
        self.as_operator(self.agent.post(format!("{}{path}", self.base)))
    }

    /// Adds the headers of a request that changes something: the operator's name, and the token. They are passed as
    /// bytes, because a header that is made from text must be ASCII.
    fn as_operator<B>(&self, request: RequestBuilder<B>) -> RequestBuilder<B> {
        let operator = std::env::var("USER").unwrap_or_else(|_| "lyncpin ctl".to_owned());
        self.with_token(request.header(OPERATOR_HEADER, operator.as_bytes()))
    }

    fn with_token<B>(&self, request: RequestBuilder<B>) -> RequestBuilder<B> {
        match &self.token {
            Some(token) => request.header("authorization", format!("Bearer {token}").as_bytes()),
            None => request,
        }
    }

    /// Sends a drain or a switchover, and shows its progress on standard error. The time-out begins again whenever
    /// further sessions have moved.
    pub fn move_users(&self, path: &str) -> Result<Value, Failed> {
        let request = self.post(path).config().timeout_global(None).build();
        let (sender, response) = mpsc::sync_channel(1);
        // Err: the command has given up.
        std::thread::spawn(move || drop(sender.send(request.send_empty())));
        let mut stall_timer = StallTimer::begin();
        while stall_timer.stalled_for() < TIMEOUT {
            if let Ok(sent) = response.recv_timeout(PROGRESS_INTERVAL) {
                return self.value(&mut sent.map_err(|error| self.unreachable(&error))?);
            }
            if let Ok(NodeView { name, service: Some(service), .. }) = self.get("/api/v1/node").and_then(super::read) {
                stall_timer.observe(service.sessions);
                // Err: the move does not depend on its display.
                let _ = writeln!(
                    io::stderr(),
                    "{} has {} left",
                    super::printable(&name),
                    counted(service.sessions, "session")
                );
            }
        }
        Err(Failed::Reason(format!("the node at {} makes no progress; see `lyncpin ctl status`", self.base)))
    }

    /// Sends a file or a pipe without holding it in memory. The node can refuse before the first byte.
    pub fn upload(&self, path: &str, mut file: File) -> Result<Value, Failed> {
        let request = self.post(path).header("expect", "100-continue");
        let request = request.config().timeout_global(None).timeout_connect(Some(TIMEOUT));
        let request =
            request.timeout_send_body(Some(UPLOAD_TIMEOUT)).timeout_recv_response(Some(UPLOAD_TIMEOUT)).build();
        let sent = if file.metadata().is_ok_and(|found| found.is_file()) {
            request.send(&file)
        } else {
            request.send(SendBody::from_reader(&mut file))
        };
        self.value(&mut sent.map_err(|error| self.unreachable(&error))?)
    }

    /// Sends a request whose response is an endless stream of lines.
    pub fn stream(&self, path: &str, body: &[u8]) -> Result<impl BufRead + use<>, Failed> {
        let request = self.post(path);
        let request = request.config().timeout_global(None).timeout_recv_response(Some(TIMEOUT)).build();
        let mut response = request.send(body).map_err(|error| self.unreachable(&error))?;
        if !response.status().is_success() {
            self.value(&mut response)?;
        }
        Ok(BufReader::new(response.into_body().into_with_config().limit(u64::MAX).reader()))
    }

    fn fetch(&self, path: &str) -> Result<Response<Body>, Failed> {
        let request = self.with_token(self.agent.get(format!("{}{path}", self.base)));
        request.call().map_err(|error| self.unreachable(&error))
    }

    fn unreachable(&self, error: &ureq::Error) -> Failed {
        let refused_certificate = match error {
            ureq::Error::Io(error) => is_about_certificate(error),
            ureq::Error::Rustls(error) => is_about_certificate(error),
            _ => false,
        };
        let error = match error {
            ureq::Error::Io(error) => error.to_string(),
            error => error.to_string(),
        };
        let advice = if refused_certificate {
            "Name its authority with --ca, and give --admin a name from its certificate. On the node itself, \
                 it is simpler to put tcp://127.0.0.1:8480 first in [admin] listen"
        } else {
            "Check that it is running: systemctl status lyncpin. On a witness, the service is lyncpin-witness. If it \
                 has another address or uses TLS, name its configuration with --config, or its address with --admin"
        };
        Failed::Reason(format!("the node at {} cannot be asked: {error}. {advice}", self.base))
    }

    fn value(&self, response: &mut Response<Body>) -> Result<Value, Failed> {
        let status = response.status();
        let text = response.body_mut().with_config().limit(ANSWER_BYTES_MAX).read_to_string();
        let text = text.map_err(|error| Failed::Reason(format!("the response was cut off: {error}")))?;
        let value: Option<Value> = serde_json::from_str(&text).ok();
        if status.is_success() {
            return value
                .ok_or_else(|| Failed::Reason(format!("{} does not answer as a Lyncpin node does", self.base)));
        }
        let reported = value.and_then(|value| value.get("error")?.as_str().map(str::to_owned)).unwrap_or(text);
        Err(Failed::Reason(match status.as_u16() {
            401 => {
                let missing = self.missing.as_ref().map(|error| format!(": {error}")).unwrap_or_default();
                format!(
                    "{reported}{missing}. Pass the token itself (--token-file FILE, or the environment variable LYNCPIN_TOKEN), or sign in with --sign-in NAME"
                )
            }
            _ => reported,
        }))
    }
}

/// Reads the certificates of a PEM file. Its other items are ignored.
fn read_authorities(path: &Path) -> Result<RootCerts, Failed> {
    let unreadable = |error: String| Failed::Reason(format!("{}: {error}", path.display()));
    let pem = std::fs::read(path).map(pem).map_err(|error| unreadable(error.to_string()))?;
    let mut roots = Vec::new();
    for item in ureq::tls::parse_pem(&pem) {
        match item {
            Ok(PemItem::Certificate(certificate)) => roots.push(certificate),
            Ok(_) => {}
            Err(error) => return Err(unreadable(error.to_string())),
        }
    }
    Ok(RootCerts::new_with_certs(&roots))
}

/// The configuration of the node that is installed here, if this user may read it.
fn installed(configs: &[PathBuf], missing: &mut Option<TokenError>) -> Option<PathBuf> {
    for path in configs {
        let Err(error) = File::open(path) else { return Some(path.clone()) };
        if error.kind() == ErrorKind::PermissionDenied && missing.is_none() {
            *missing = Some(TokenError::ConfigDenied { config: path.clone() });
        }
    }
    None
}

/// Why a configured token cannot be sent.
#[derive(Debug, thiserror::Error)]
enum TokenError {
    #[error(transparent)]
    Unreadable(#[from] SecretError),
    #[error("{location} has the hash of the token, not the token")]
    IsHash { location: String },
    #[error("{} has it, and you may not read that file: try sudo", .config.display())]
    ConfigDenied { config: PathBuf },
}

fn token_of(secret: &SecretSource) -> Result<String, TokenError> {
    let token = secret.load()?;
    let location = match secret {
        SecretSource::File(path) => path.display().to_string(),
        SecretSource::Environment(name) => name.clone(),
    };
    if token.reveal().starts_with("$argon2") {
        Err(TokenError::IsHash { location })
    } else {
        Ok(token.reveal().to_owned())
    }
}

/// Adds a missing scheme. From another machine, the admin API accepts TLS only.
fn with_scheme(address: &str) -> String {
    if address.contains("://") {
        return address.to_owned();
    }
    let is_here = ["127.", "localhost", "[::1]"].iter().any(|here| address.starts_with(here));
    if is_here { format!("http://{address}") } else { format!("https://{address}") }
}

/// The host for a URL. A node that listens on all addresses is reached over loopback.
fn reachable(host: &str) -> String {
    match host {
        "0.0.0.0" => "127.0.0.1".to_owned(),
        "::" => "[::1]".to_owned(),
        host if host.contains(':') => format!("[{host}]"),
        host => host.to_owned(),
    }
}

/// Percent-encodes a text for a query.
pub fn escaped(text: &str) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
    utf8_percent_encode(text, RESERVED).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_ipv6_host_gets_brackets() {
        assert_eq!(["::", "fd00::5", "10.0.0.5"].map(reachable), ["[::1]", "[fd00::5]", "10.0.0.5"]);
    }

    #[test]
    fn queries_are_escaped() {
        assert_eq!(escaped("tel:+1 425&max=0#ä"), "tel%3A%2B1%20425%26max%3D0%23%C3%A4");
    }

    #[test]
    fn a_hash_instead_of_a_token_is_reported() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("token");
        let secret = SecretSource::File(file.clone());
        std::fs::write(&file, "a long enough token\n").unwrap();
        assert_eq!(token_of(&secret).unwrap(), "a long enough token");
        std::fs::write(&file, lyncpin_http::hash_of("a long enough token").unwrap()).unwrap();
        let error = token_of(&secret).unwrap_err().to_string();
        assert!(error.contains("has the hash") && error.contains(&*file.to_string_lossy()), "{error}");
        std::fs::remove_file(&file).unwrap();
        assert!(token_of(&secret).unwrap_err().to_string().contains("cannot be read"));
    }

    #[test]
    fn the_configuration_that_is_installed_is_taken_by_itself() {
        let folder = tempfile::tempdir().unwrap();
        let configs = ["lyncpin.toml", "witness.toml"].map(|name| folder.path().join(name));
        let mut missing = None;
        assert_eq!(installed(&configs, &mut missing), None);
        std::fs::write(&configs[1], "").unwrap();
        assert_eq!(installed(&configs, &mut missing).as_ref(), Some(&configs[1]));
        std::fs::write(&configs[0], "").unwrap();
        assert_eq!(installed(&configs, &mut missing).as_ref(), Some(&configs[0]));
        assert!(missing.is_none());
    }

    #[test]
    fn an_address_without_a_scheme_gets_the_one_that_it_must_have() {
        let given = ["127.0.0.1:8480", "node1.contoso.com:8480", "http://[::1]:8480"].map(with_scheme);
        assert_eq!(given, ["http://127.0.0.1:8480", "https://node1.contoso.com:8480", "http://[::1]:8480"]);
    }

    #[test]
    fn a_node_that_listens_everywhere_is_asked_here() {
        assert_eq!(
            (reachable("0.0.0.0"), reachable("::"), reachable("10.0.0.1")),
            ("127.0.0.1".into(), "[::1]".into(), "10.0.0.1".into())
        );
    }
}
