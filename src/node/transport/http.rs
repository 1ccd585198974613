//! The client for web services: HTTP/1.1, with TLS and through a proxy if configured. It follows no redirect.
//!
//! It reads the authorities and the proxy's password when it needs them, so a change needs no reload.

use std::io;
use std::time::Duration;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper::header::{DATE, HOST, HeaderName, LOCATION, PROXY_AUTHORIZATION, RETRY_AFTER, USER_AGENT};
use hyper::{Method, Request, StatusCode};
use hyper_util::rt::TokioIo;
use lyncpin_config::{HttpUrl, Proxy, SecretError};
use parking_lot::Mutex;
use rustls::pki_types::ServerName;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc2822;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout};
use tokio_rustls::TlsConnector;

use super::{Connector, Gate, TlsError, Trust, chain};
use crate::clock::seconds_until;
use crate::runtime::run_blocking;

const BODY_BYTES_MAX: usize = 1024 * 1024;
const IDLE_CONNECTIONS_MAX: usize = 64;
/// A firewall may forget an idle connection without closing it.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);

/// No response. The text never contains the URL's path or query.
#[derive(Debug, thiserror::Error)]
pub enum HttpError {
    /// Nothing was sent.
    #[error("the request is malformed: {0}")]
    Malformed(hyper::http::Error),
    /// Nothing was sent.
    #[error("cannot connect: {0}")]
    Connect(io::Error),
    /// Nothing was sent.
    #[error("cannot connect to the proxy: {0}")]
    Proxy(io::Error),
    /// Nothing was sent.
    #[error("the proxy answered {0}")]
    Tunnel(u16),
    /// Nothing was sent.
    #[error("the proxy demands a log-in, or has refused it (407); check proxy_user and proxy_password_file")]
    ProxyLogin,
    /// Nothing was sent.
    #[error("the proxy's password cannot be used: {}", chain(.0))]
    ProxyPassword(SecretError),
    /// Nothing was sent.
    #[error("{}", chain(.0))]
    Authorities(TlsError),
    /// Nothing was sent.
    #[error("TLS failed: {0}")]
    Tls(io::Error),
    /// The request may have taken effect.
    #[error("the connection broke: {}", chain(.0))]
    Broken(hyper::Error),
    /// The request may have taken effect.
    #[error("no answer within {0:?}")]
    TimedOut(Duration),
}

/// Whether a handshake failed because the peer's certificate was not accepted. An I/O error may wrap the cause.
pub fn is_about_certificate(error: &(dyn std::error::Error + 'static)) -> bool {
    match error.downcast_ref::<std::io::Error>().and_then(std::io::Error::get_ref) {
        Some(cause) => is_about_certificate(cause),
        None => matches!(error.downcast_ref(), Some(rustls::Error::InvalidCertificate(_))),
    }
}

#[derive(Debug)]
pub struct HttpResponse {
    pub status: u16,
    /// The delay of `Retry-After` as the server has sent it; the caller limits it.
    pub retry_after_ms: Option<u64>,
    /// The target of a redirect.
    pub location: Option<String>,
    /// By how much the server's `Date` is ahead of this machine's clock.
    pub clock_ahead_s: Option<i64>,
    /// Cut off at [`BODY_BYTES_MAX`].
    pub body: Bytes,
}

/// Opens a connection for each request in flight, and reuses it. The caller limits the number of requests.
pub struct HttpClient {
    connector: Connector,
    trust: Trust,
    proxy: Option<Proxy>,
    timeout: Duration,
    idle: Mutex<Vec<Idle>>,
}

struct Idle {
    origin: String,
    until: Instant,
    connection: Connection,
}

impl HttpClient {
    /// `timeout` covers a whole request.
    pub fn new(trust: Trust, proxy: Option<Proxy>, timeout: Duration) -> Self {
        Self { connector: Connector::default(), trust, proxy, timeout, idle: Mutex::default() }
    }

    /// Puts every connection behind this gate.
    pub fn behind(self, gate: Gate) -> Self {
        Self { connector: self.connector.behind(gate), ..self }
    }

    /// The request must be safe to repeat: if a reused connection breaks, it is sent again on a new one.
    pub async fn send(
        &self,
        method: Method,
        url: &HttpUrl,
        headers: &[(&str, &str)],
        body: Vec<u8>,
    ) -> Result<HttpResponse, HttpError> {
        // Without TLS, a proxy gets the request itself, with the whole URL (RFC 9112 §3.2.2).
        let proxy = self.proxy.as_ref().filter(|_| !url.is_secure());
        let origin = if proxy.is_some() { url.origin() } else { "" };
        let mut request = request(method, &format!("{origin}{}", url.target()), url.authority(), headers, body)?;
        if let Some(proxy) = proxy {
            log_in(&mut request, proxy).await?;
        }
        let response = async {
            if let Some(connection) = self.reuse(url)
                && let Ok(response) = self.exchange(connection, url, request.clone()).await
            {
                return Ok(response);
            }
            self.exchange(self.open(url).await?, url, request).await.map_err(HttpError::Broken)
        };
        match timeout(self.timeout, Box::pin(response)).await {
            Ok(Ok(response)) if proxy.is_some() && response.status == StatusCode::PROXY_AUTHENTICATION_REQUIRED => {
                Err(HttpError::ProxyLogin)
            }
            Ok(response) => response,
            Err(_) => Err(HttpError::TimedOut(self.timeout)),
        }
    }

    fn reuse(&self, url: &HttpUrl) -> Option<Connection> {
        let (mut idle, now) = (self.idle.lock(), Instant::now());
        idle.retain(|one| now < one.until && !one.connection.sender.is_closed());
        let newest = idle.iter().rposition(|one| one.origin == url.origin())?;
        Some(idle.remove(newest).connection)
    }

    async fn open(&self, url: &HttpUrl) -> Result<Connection, HttpError> {
        let mut stream: Box<dyn Duplex> = Box::new(match &self.proxy {
            Some(Proxy { url: proxy, .. }) => {
                self.connector.connect(proxy.host(), proxy.port(), false).await.map_err(HttpError::Proxy)?
            }
            None => self.connector.connect(url.host(), url.port(), false).await.map_err(HttpError::Connect)?,
        });
        if url.is_secure() {
            if let Some(proxy) = &self.proxy {
                stream = Connection::over(stream).await?.tunnel(proxy, url).await?;
            }
            let trust = self.trust.clone();
            let tls = run_blocking(move || trust.client_config()).await.map_err(HttpError::Authorities)?;
            let name = ServerName::try_from(url.host().to_owned()).map_err(io::Error::other).map_err(HttpError::Tls)?;
            stream = Box::new(TlsConnector::from(tls).connect(name, stream).await.map_err(HttpError::Tls)?);
        }
        Connection::over(stream).await
    }

    async fn exchange(
        &self,
        mut connection: Connection,
        url: &HttpUrl,
        request: Request<Full<Bytes>>,
    ) -> hyper::Result<HttpResponse> {
        connection.sender.ready().await?;
        let (head, mut incoming) = connection.sender.send_request(request).await?.into_parts();
        let mut body = Vec::new();
        while body.len() < BODY_BYTES_MAX
            && let Some(frame) = incoming.frame().await
        {
            body.extend_from_slice(&frame?.into_data().unwrap_or_default());
        }
        let mut idle = self.idle.lock();
        if body.len() < BODY_BYTES_MAX && idle.len() < IDLE_CONNECTIONS_MAX {
            idle.push(Idle { origin: url.origin().to_owned(), until: Instant::now() + IDLE_TIMEOUT, connection });
        }
        body.truncate(BODY_BYTES_MAX);
        let header = |name: HeaderName| head.headers.get(name)?.to_str().ok();
        let date = header(DATE).and_then(|date| OffsetDateTime::parse(date, &Rfc2822).ok());
        Ok(HttpResponse {
            status: head.status.as_u16(),
            retry_after_ms: header(RETRY_AFTER).and_then(retry_after_ms),
            location: header(LOCATION).map(str::to_owned),
            clock_ahead_s: date.map(|date| seconds_until(date.unix_timestamp())),
            body: body.into(),
        })
    }
}

trait Duplex: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Duplex for T {}

struct Connection {
    sender: SendRequest<Full<Bytes>>,
    /// Reads and writes until this value is dropped. The request in flight gets its error.
    _task: JoinSet<hyper::Result<()>>,
}

impl Connection {
    async fn over(stream: Box<dyn Duplex>) -> Result<Self, HttpError> {
        let (sender, connection) = handshake(TokioIo::new(stream)).await.map_err(HttpError::Broken)?;
        let mut task = JoinSet::new();
        task.spawn(connection.with_upgrades());
        Ok(Self { sender, _task: task })
    }

    /// Asks the proxy at the other end for a stream to the server (RFC 9110 §9.3.6).
    async fn tunnel(mut self, proxy: &Proxy, url: &HttpUrl) -> Result<Box<dyn Duplex>, HttpError> {
        let port = format!(":{}", url.port());
        let server = format!("{}{port}", url.authority().trim_end_matches(&port));
        let mut request = request(Method::CONNECT, &server, &server, &[], Vec::new())?;
        log_in(&mut request, proxy).await?;
        let response = self.sender.send_request(request).await.map_err(HttpError::Broken)?;
        // Tinyproxy answers a wrong password with 401.
        if matches!(response.status(), StatusCode::PROXY_AUTHENTICATION_REQUIRED | StatusCode::UNAUTHORIZED) {
            return Err(HttpError::ProxyLogin);
        }
        if !response.status().is_success() {
            return Err(HttpError::Tunnel(response.status().as_u16()));
        }
        Ok(Box::new(TokioIo::new(hyper::upgrade::on(response).await.map_err(HttpError::Broken)?)))
    }
}

fn request(
    method: Method,
    target: &str,
    host: &str,
    headers: &[(&str, &str)],
    body: Vec<u8>,
) -> Result<Request<Full<Bytes>>, HttpError> {
    let head = Request::builder().method(method).uri(target).header(HOST, host);
    let head = head.header(USER_AGENT, concat!("Lyncpin/", env!("CARGO_PKG_VERSION")));
    let head = headers.iter().fold(head, |head, (name, value)| head.header(*name, value.as_bytes()));
    head.body(Full::from(body)).map_err(HttpError::Malformed)
}

/// Adds the proxy's account, if it has one (RFC 7617).
async fn log_in(request: &mut Request<Full<Bytes>>, proxy: &Proxy) -> Result<(), HttpError> {
    let Some((user, password)) = proxy.login.clone() else { return Ok(()) };
    let password = run_blocking(move || password.load()).await.map_err(HttpError::ProxyPassword)?;
    let value = format!("Basic {}", BASE64_STANDARD.encode(format!("{user}:{}", password.reveal())));
    request.headers_mut().insert(PROXY_AUTHORIZATION, value.try_into().expect("base64 is a valid header"));
    Ok(())
}

/// Seconds or a date (RFC 9110 §10.2.3). Microsoft Graph also sends fractions.
fn retry_after_ms(value: &str) -> Option<u64> {
    let seconds = match OffsetDateTime::parse(value, &Rfc2822) {
        Ok(date) => seconds_until(date.unix_timestamp()).max(0) as f64,
        Err(_) => value.parse::<f64>().ok()?,
    };
    u64::try_from(Duration::try_from_secs_f64(seconds).ok()?.as_millis()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retry_after_is_seconds_or_a_date() {
        let values = ["7", "2.128", "Sun, 06 Nov 1994 08:49:37 GMT", "-1", "NaN", "1e99", "soon"];
        assert_eq!(values.map(retry_after_ms), [Some(7_000), Some(2_128), Some(0), None, None, None, None]);
        assert!(retry_after_ms("Fri, 31 Dec 9999 23:59:59 GMT") > Some(1_000_000));
    }
}
