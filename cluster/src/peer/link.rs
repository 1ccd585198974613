//! The link to one other voter: reconnects as needed, and carries many requests at once.

use std::collections::HashMap;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures_util::future::BoxFuture;
use parking_lot::{Mutex, MutexGuard};
use socket2::{SockRef, TcpKeepalive};
use tokio::io::BufReader;
use tokio::net::TcpStream;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::dates::TlsFailure;
use super::inbound::Inbound;
use super::security::{Security, Stream};
use super::service::{Answering, write_all};
use crate::backoff::Backoff;
use crate::membership::node_number;
use crate::runtime::{again_after_panic, polls, spawn_task};
use crate::wire::{self, Frame, Hello, Kind};

const CONNECT_MS: u64 = 1_000;
/// The kernel repeats an unanswered SYN only after a second. A new attempt notices a repaired network sooner.
const CONNECT_TCP_MS: u64 = 300;
/// A connection is closed if the peer's kernel acknowledges nothing for this long. After an outage the kernel waits
/// longer before each retransmission, but a fenced node must learn of it at once.
pub(super) const UNACKNOWLEDGED_MS: u64 = 500;
/// A connection on which nothing is sent is probed after this time, and closed if the probe has no answer for as long.
const KEEPALIVE: Duration = Duration::from_secs(3);
const HELLO_BYTES_MAX: usize = 16 * 1024;
/// The pause after a failed attempt. Requests fail at once during the pause.
const RECONNECT: Backoff = Backoff { first_ms: 10, ceiling_ms: 100 };
/// Between two checks of an open connection. A request does not wait for the check, but connects at once.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// About two seconds: by then a restarting voter listens again.
const ONE_WAY_FAILURES: u32 = 20;

#[derive(Clone)]
pub struct LinkOptions {
    pub to: u64,
    /// host:port.
    pub address: String,
    pub security: Security,
    pub hello: Hello,
    /// Connections that the peer has opened, used while this link has none.
    pub inbound: Inbound,
    /// Receives the newer epoch if the cluster was recovered without this node.
    pub epochs: Option<watch::Sender<u64>>,
}

/// Clones are the same link.
#[derive(Clone)]
pub struct Link(Arc<Shared>);

struct Shared {
    options: LinkOptions,
    /// Tried in turn. Never empty.
    addresses: Mutex<Vec<String>>,
    connecting: tokio::sync::Mutex<Attempts>,
    channel: Mutex<Option<Channel>>,
    peer_hello: Mutex<Option<Hello>>,
    tls_failure: Mutex<Option<TlsFailure>>,
    /// The answer that has ended the last attempt to connect.
    mismatch: Mutex<Option<Hello>>,
    is_closed: watch::Sender<bool>,
    unacknowledged_ms: AtomicU64,
}

/// The failed attempts to connect since the last success.
#[derive(Default)]
struct Attempts {
    until: Option<Instant>,
    failures: u32,
}

impl Attempts {
    fn may_retry(&self) -> bool {
        self.until.is_none_or(|until| Instant::now() >= until)
    }
}

/// Why there is no response.
#[derive(Debug, thiserror::Error)]
pub enum RequestError {
    /// Definite: nothing was sent.
    #[error("node {to} cannot be reached: {why}")]
    NotSent { to: u64, why: String },
    /// The peer may have received the request.
    #[error("the connection to node {0} was lost")]
    Lost(u64),
    #[error("node {0} did not answer in time")]
    TimedOut(u64),
    /// The peer received the request and did not carry it out.
    #[error("node {to} refused: {why}")]
    Refused { to: u64, why: String },
}

impl Link {
    pub fn new(options: LinkOptions) -> Self {
        Self(Arc::new(Shared {
            addresses: Mutex::new(vec![options.address.clone()]),
            options,
            connecting: tokio::sync::Mutex::default(),
            channel: Mutex::default(),
            peer_hello: Mutex::default(),
            tls_failure: Mutex::default(),
            mismatch: Mutex::default(),
            is_closed: watch::Sender::new(false),
            unacknowledged_ms: AtomicU64::new(UNACKNOWLEDGED_MS),
        }))
    }

    pub(crate) fn to(&self) -> u64 {
        self.0.options.to
    }

    /// The next connection goes to one of these. The handshake rejects any other machine there.
    pub(super) fn set_addresses(&self, addresses: &[String]) {
        if !addresses.is_empty() {
            *self.0.addresses.lock() = addresses.to_vec();
        }
    }

    /// Replaces [`UNACKNOWLEDGED_MS`] for the next connections.
    pub(super) fn allow_unacknowledged_ms(&self, ms: u64) {
        self.0.unacknowledged_ms.store(ms, Ordering::Relaxed);
    }

    pub fn is_up(&self) -> bool {
        self.0.outbound().is_some()
    }

    /// The peer's last `Hello`.
    pub fn peer_hello(&self) -> Option<Hello> {
        self.0.peer_hello.lock().clone()
    }

    /// Why the last attempt to connect has failed, if TLS was the reason.
    pub fn tls_failure(&self) -> Option<TlsFailure> {
        self.0.tls_failure.lock().clone()
    }

    /// Whether the peer's machine has started with an empty store, and so answers under another id.
    pub fn has_lost_its_store(&self) -> bool {
        let LinkOptions { to, hello: local, .. } = &self.0.options;
        self.0.mismatch.lock().as_ref().is_some_and(|peer| {
            let is_same_machine = peer.cluster_id == local.cluster_id && node_number(peer.from) == node_number(*to);
            is_same_machine && peer.from != *to && peer.boot_nonce != 0
        })
    }

    /// The peer's version, if the last attempt to connect has found it too old.
    pub fn outdated_version(&self) -> Option<String> {
        let mismatch = self.0.mismatch.lock();
        let peer = mismatch.as_ref().filter(|peer| peer.cluster_id == self.0.options.hello.cluster_id)?;
        wire::is_outdated(&peer.version).then(|| peer.version.clone())
    }

    /// Reconnects whenever the connection is lost, until the link is closed or dropped.
    pub(crate) fn keep_up(&self) {
        let weak = Arc::downgrade(&self.0);
        let connecting = move || {
            let weak = weak.clone();
            async move {
                while let Some(shared) = weak.upgrade() {
                    if *shared.is_closed.borrow() {
                        return;
                    }
                    let is_connected = shared.connected().await.is_ok();
                    drop(shared);
                    let pause = if is_connected { polls::pause(CHECK_INTERVAL) } else { sleep(RECONNECT.delay(1)) };
                    pause.await;
                }
            }
        };
        spawn_task(again_after_panic("link to another voter", connecting));
    }

    /// Closes the connection. The next request, or `keep_up`, opens it again.
    pub(crate) fn hang_up(&self) {
        self.0.channel().take();
    }

    /// Closes the connection permanently. Requests in progress are lost, in both directions.
    pub(crate) fn close(&self) {
        self.0.is_closed.send_replace(true);
        self.0.channel().take();
    }

    pub async fn request(&self, kind: Kind, body: &[u8], within: Duration) -> Result<Vec<u8>, RequestError> {
        let to = self.to();
        let not_sent = |reason: String| RequestError::NotSent { to, why: reason };
        if body.len() > wire::FRAME_BYTES_MAX - 64 {
            return Err(not_sent(format!("{} bytes are too many", body.len())));
        }
        let deadline = Instant::now() + within;
        let channel = match timeout_at(deadline, self.0.any()).await {
            Ok(channel) => channel.map_err(|error| not_sent(error.to_string()))?,
            Err(_) => return Err(not_sent("no connection in time".to_owned())),
        };
        let answer = channel.request(to, kind, body, deadline).await?;
        match Kind::of(answer.kind) {
            Some(Kind::Answer) => Ok(answer.body),
            Some(Kind::Failed) => {
                Err(RequestError::Refused { to, why: String::from_utf8_lossy(&answer.body).into_owned() })
            }
            _ => Err(RequestError::Refused { to, why: "it does not support this request".to_owned() }),
        }
    }
}

impl Shared {
    fn channel(&self) -> MutexGuard<'_, Option<Channel>> {
        self.channel.lock()
    }

    /// This link's connection, if it is open.
    fn outbound(&self) -> Option<Channel> {
        self.channel().clone().filter(Channel::is_open)
    }

    /// This link's connection, otherwise the one that the peer has opened, otherwise a new one.
    async fn any(self: &Arc<Self>) -> io::Result<Channel> {
        if let Some(outbound) = self.outbound() {
            return Ok(outbound);
        }
        let inbound = self.options.inbound.from(self.options.to).filter(|_| !*self.is_closed.borrow());
        let Some(inbound) = inbound else { return self.connected().await };
        if self.connecting.try_lock().is_ok_and(|attempts| attempts.may_retry()) {
            let shared = self.clone();
            spawn_task(async move {
                // Err: the next request tries again.
                let _ = shared.connected().await;
            });
        }
        Ok(inbound)
    }

    /// This link's connection, opened if necessary.
    async fn connected(self: &Arc<Self>) -> io::Result<Channel> {
        if let Some(outbound) = self.outbound() {
            return Ok(outbound);
        }
        let mut attempts = self.connecting.lock().await;
        if let Some(outbound) = self.outbound() {
            return Ok(outbound);
        }
        if *self.is_closed.borrow() {
            return Err(io::Error::new(io::ErrorKind::NotConnected, "the link is closed"));
        }
        if !attempts.may_retry() {
            return Err(io::Error::new(io::ErrorKind::NotConnected, "the last attempt to connect has failed"));
        }
        let address = {
            let addresses = self.addresses.lock();
            addresses[attempts.failures as usize % addresses.len()].clone()
        };
        let connected = match crate::dns::lookup_with_port(&address).await {
            Ok(addresses) => timeout(Duration::from_millis(CONNECT_MS), self.connect(&addresses)).await,
            Err(error) => Ok(Err(error)),
        };
        let connected = connected.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()));
        self.note_tls_failure(connected.as_ref().err());
        if !connected.as_ref().is_err_and(|error| error.kind() == io::ErrorKind::PermissionDenied) {
            *self.mismatch.lock() = None;
        }
        match connected {
            Ok(channel) => {
                *attempts = Attempts::default();
                *self.channel() = Some(channel.clone());
                Ok(channel)
            }
            Err(error) => {
                if attempts.failures == ONE_WAY_FAILURES && self.options.inbound.from(self.options.to).is_some() {
                    tracing::warn!(
                        node = self.options.to, address, reason = %error,
                        "this voter can connect to this node, but not the other way round: open its cluster port in the firewall. \
                         Its own connection is used meanwhile"
                    );
                }
                attempts.failures = attempts.failures.saturating_add(1);
                attempts.until = Some(Instant::now() + RECONNECT.delay(attempts.failures));
                Err(error)
            }
        }
    }

    fn note_tls_failure(&self, error: Option<&io::Error>) {
        // A peer that rejects this node's certificate closes the connection, and the reset may overtake its alert.
        if error.is_some_and(|error| matches!(error.kind(), io::ErrorKind::ConnectionReset | io::ErrorKind::BrokenPipe))
        {
            return;
        }
        let failure = error.and_then(TlsFailure::from_io);
        let before = std::mem::replace(&mut *self.tls_failure.lock(), failure.clone());
        if let (None, Some(reason), Some(error)) = (before, failure, error) {
            tracing::warn!(node = self.options.to, %reason, %error, "TLS with another voter fails");
        }
    }

    async fn connect(&self, addresses: &[SocketAddr]) -> io::Result<Channel> {
        let connecting = TcpStream::connect(addresses);
        let socket = timeout(Duration::from_millis(CONNECT_TCP_MS), connecting).await??;
        configure(&socket, self.unacknowledged_ms.load(Ordering::Relaxed))?;
        let mut stream = self.options.security.connect(self.options.to, socket).await?;
        wire::write(&mut stream, &wire::frame(Kind::Hello, 0, &wire::encode(&self.options.hello))).await?;
        let answer = wire::read(&mut stream, HELLO_BYTES_MAX).await?.ok_or(io::ErrorKind::UnexpectedEof)?;
        let peer_hello: Hello = wire::decode(&answer.body)?;
        let refusal = peer_hello.refusal.clone().or_else(|| peer_hello.refused_by(&self.options.hello));
        if let Some(reason) = refusal {
            let local = &self.options.hello;
            if let Some(epochs) = self.options.epochs.as_ref().filter(|_| peer_hello.cluster_id == local.cluster_id) {
                epochs.send_if_modified(|newest| {
                    peer_hello.epoch > *newest && {
                        *newest = peer_hello.epoch;
                        true
                    }
                });
            }
            let former = self.mismatch.lock().replace(peer_hello);
            if former.is_none() {
                tracing::warn!(node = self.options.to, why = %reason, "the other voter does not match this node");
            }
            return Err(io::Error::new(io::ErrorKind::PermissionDenied, reason));
        }
        *self.peer_hello.lock() = Some(peer_hello);
        let (outbox, waiting) = mpsc::channel(OUTBOX_MAX);
        let (to, inbound) = (self.options.to, self.options.inbound.clone());
        let weak = outbox.downgrade();
        let channel = Channel::new(outbox);
        let is_closed = self.is_closed.subscribe();
        spawn_task(run_connection(to, stream, waiting, weak, channel.pending().clone(), inbound, is_closed));
        Ok(channel)
    }
}

/// For both ends of a connection. A peer that has lost its power or its line does not close it.
pub(super) fn configure(socket: &TcpStream, unacknowledged_ms: u64) -> io::Result<()> {
    socket.set_nodelay(true)?;
    let socket = SockRef::from(socket);
    socket.set_tcp_keepalive(&TcpKeepalive::new().with_time(KEEPALIVE).with_interval(KEEPALIVE))?;
    socket.set_tcp_user_timeout(Some(Duration::from_millis(unacknowledged_ms)))
}

/// Sends requests and receives responses until the connection ends; pending requests then fail. Also answers the
/// peer's requests. Boxed, because an answer may need to open a connection.
fn run_connection(
    to: u64,
    stream: Box<dyn Stream>,
    waiting: mpsc::Receiver<Vec<u8>>,
    outbox: mpsc::WeakSender<Vec<u8>>,
    pending: Arc<PendingRequests>,
    inbound: Inbound,
    mut is_closed: watch::Receiver<bool>,
) -> BoxFuture<'static, ()> {
    Box::pin(async move {
        let (reader, writer) = tokio::io::split(stream);
        let mut reader = BufReader::with_capacity(wire::READ_BYTES, reader);
        let reading = async {
            let mut answering = None;
            while let Some(frame) = wire::read(&mut reader, wire::FRAME_BYTES_MAX).await? {
                if frame.is_answer() {
                    pending.answered(frame);
                    continue;
                }
                let answering = match &mut answering {
                    Some(answering) => answering,
                    None => {
                        let service = inbound.service().await.ok_or(io::ErrorKind::NotConnected)?;
                        answering.insert(Answering::new(service, to, false, outbox.clone()))
                    }
                };
                answering.take(frame).await?;
            }
            Ok::<_, io::Error>(())
        };
        let carrying = async {
            tokio::select! {
                ended = reading => ended,
                ended = write_all(writer, waiting) => ended,
            }
        };
        // Each request in progress holds the outbox, so a peer whose requests overlap would keep the connection open.
        let ended = tokio::select! {
            biased;
            Ok(_) = is_closed.wait_for(|is_closed| *is_closed) => Ok(()),
            ended = carrying => ended,
        };
        pending.end();
        tracing::debug!(node = to, ?ended, "a connection to another voter has ended");
    })
}

/// Frames queued for a connection; beyond that it counts as down.
pub const OUTBOX_MAX: usize = 1_024;

/// Sends requests over one connection. Clones share it.
#[derive(Clone)]
pub struct Channel {
    outbox: mpsc::Sender<Vec<u8>>,
    pending: Arc<PendingRequests>,
}

/// Requests without a response yet.
pub struct PendingRequests {
    next_id: AtomicU64,
    /// `None`: the connection has ended.
    by_id: Mutex<Option<HashMap<u64, oneshot::Sender<Frame>>>>,
}

impl Channel {
    pub(crate) fn new(outbox: mpsc::Sender<Vec<u8>>) -> Self {
        let pending = PendingRequests { next_id: AtomicU64::new(1), by_id: Mutex::new(Some(HashMap::new())) };
        Self { outbox, pending: Arc::new(pending) }
    }

    pub(crate) fn pending(&self) -> &Arc<PendingRequests> {
        &self.pending
    }

    pub(crate) fn is_open(&self) -> bool {
        !self.outbox.is_closed()
    }

    pub(crate) fn is(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.pending, &other.pending)
    }

    /// The response as received. `to`: only for errors.
    pub async fn request(&self, to: u64, kind: Kind, body: &[u8], deadline: Instant) -> Result<Frame, RequestError> {
        let not_sent = |reason: &str| RequestError::NotSent { to, why: reason.to_owned() };
        let id = self.pending.next_id.fetch_add(1, Ordering::Relaxed);
        let (reply, receiver) = oneshot::channel();
        match &mut *self.pending.by_id() {
            Some(pending) => pending.insert(id, reply),
            None => return Err(not_sent("the connection was just lost")),
        };
        if self.outbox.try_send(wire::frame(kind, id, body)).is_err() {
            self.pending.forget(id);
            return Err(not_sent("the connection's queue is full"));
        }
        match timeout_at(deadline, receiver).await {
            Ok(Ok(frame)) => Ok(frame),
            Ok(Err(_)) => Err(RequestError::Lost(to)),
            Err(_) => {
                self.pending.forget(id);
                Err(RequestError::TimedOut(to))
            }
        }
    }
}

impl PendingRequests {
    fn by_id(&self) -> MutexGuard<'_, Option<HashMap<u64, oneshot::Sender<Frame>>>> {
        self.by_id.lock()
    }

    fn forget(&self, id: u64) -> Option<oneshot::Sender<Frame>> {
        self.by_id().as_mut()?.remove(&id)
    }

    /// Passes a response to the task that waits for it.
    pub(crate) fn answered(&self, frame: Frame) {
        if let Some(reply) = self.forget(frame.id) {
            // Err: the task no longer waits.
            let _ = reply.send(frame);
        }
    }

    /// The connection has ended: every pending request fails as lost.
    pub(crate) fn end(&self) {
        self.by_id().take();
    }
}
