//! HTTP requests to the servers of a contact centre, over a limited number of connections to each.

use std::collections::HashMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use http_body_util::{BodyExt, Full, Limited};
use hyper::body::{Bytes, Incoming};
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper::header::{HOST, HeaderMap};
use hyper::{Request, Response, StatusCode};
use hyper_util::rt::TokioIo;
use lyncpin_config::CtiAddress;
use parking_lot::Mutex;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::Connector;

/// Requests at the same time, and so connections, without the one for messages.
pub const REQUESTS_MAX: usize = 16;
/// Longest answer.
const BODY_BYTES_MAX: usize = 6 * 1024 * 1024;

pub type Call = Request<Full<Bytes>>;

/// No answer. The request may have taken effect.
#[derive(Debug, thiserror::Error)]
pub enum NoAnswer {
    #[error("cannot connect: {0}")]
    Connect(#[from] io::Error),
    #[error("the connection broke: {0}")]
    Broken(#[from] hyper::Error),
    #[error("no answer in time")]
    TimedOut,
    #[error("the answer cannot be used: {0}")]
    Body(Box<dyn std::error::Error + Send + Sync>),
}

#[derive(Debug)]
pub struct Answer {
    pub status: StatusCode,
    pub headers: HeaderMap,
    pub body: Bytes,
}

pub struct Http {
    network: Arc<dyn Connector>,
    /// The configured address. Other servers have the same port and the same TLS settings.
    address: CtiAddress,
    response_timeout: Duration,
    room: Semaphore,
    /// Connections without a request, by server.
    idle: Mutex<HashMap<String, Vec<SendRequest<Full<Bytes>>>>>,
    /// All connections. They end with this value, and discard what is not sent.
    tasks: Mutex<JoinSet<()>>,
}

impl Http {
    pub fn new(network: Arc<dyn Connector>, address: CtiAddress, response_timeout: Duration) -> Self {
        Self {
            network,
            address,
            response_timeout,
            room: Semaphore::new(REQUESTS_MAX),
            idle: Mutex::default(),
            tasks: Mutex::default(),
        }
    }

    async fn open(&self, host: &str) -> Result<SendRequest<Full<Bytes>>, NoAnswer> {
        let address = CtiAddress { host: host.to_owned(), ..self.address.clone() };
        let stream = self.network.connect(&address).await?;
        let (sender, connection) = handshake(TokioIo::new(stream)).await?;
        let mut tasks = self.tasks.lock();
        while tasks.try_join_next().is_some() {}
        tasks.spawn(async move {
            // Err: its request has got the same error.
            let _ = connection.await;
        });
        Ok(sender)
    }

    /// Names the server in a request (RFC 9110 §7.2).
    fn address(&self, host: &str, call: &mut Call) {
        let port = self.address.port;
        let authority = if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") };
        if let Ok(authority) = authority.parse() {
            call.headers_mut().insert(HOST, authority);
        }
    }

    /// Sends a request once, and returns the whole answer.
    pub async fn call(&self, host: &str, call: Call) -> Result<Answer, NoAnswer> {
        let Ok(_room) = self.room.acquire().await else { return Err(NoAnswer::TimedOut) };
        timeout(self.response_timeout, self.exchange(host, call)).await.unwrap_or(Err(NoAnswer::TimedOut))
    }

    async fn exchange(&self, host: &str, mut call: Call) -> Result<Answer, NoAnswer> {
        self.address(host, &mut call);
        loop {
            let idle = self.idle.lock().get_mut(host).and_then(Vec::pop);
            let is_new = idle.is_none();
            let mut sender = match idle {
                Some(sender) => sender,
                None => self.open(host).await?,
            };
            let response = match sender.try_send_request(call).await {
                Ok(response) => response,
                Err(mut fault) => match fault.take_message() {
                    // The server had closed the idle connection, so no part of the request was sent.
                    Some(unsent) if !is_new => {
                        call = unsent;
                        continue;
                    }
                    _ => return Err(fault.into_error().into()),
                },
            };
            let (head, body) = response.into_parts();
            let body = Limited::new(body, BODY_BYTES_MAX).collect().await.map_err(NoAnswer::Body)?.to_bytes();
            if sender.ready().await.is_ok() {
                self.idle.lock().entry(host.to_owned()).or_default().push(sender);
            }
            return Ok(Answer { status: head.status, headers: head.headers, body });
        }
    }

    /// Sends a request whose answer does not end, over a connection of its own.
    pub async fn stream(
        &self,
        host: &str,
        mut call: Call,
    ) -> Result<(Response<Incoming>, SendRequest<Full<Bytes>>), NoAnswer> {
        self.address(host, &mut call);
        let answer = async {
            let mut sender = self.open(host).await?;
            let response = sender.send_request(call).await?;
            Ok((response, sender))
        };
        timeout(self.response_timeout, answer).await.unwrap_or(Err(NoAnswer::TimedOut))
    }
}
