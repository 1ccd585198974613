//! Incoming connections: accepts allowed peers, within one deadline and fixed limits.

use std::collections::VecDeque;
use std::future::pending;
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_cluster::backoff::Backoff;
use parking_lot::Mutex;
use socket2::{Domain, Protocol, SockRef, Socket, Type};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::task::{AbortHandle, Id, JoinError, JoinHandle, JoinSet};
use tokio::time::{Instant, sleep_until, timeout};

use super::proxy::{self, Announced};
use super::slot::{self, Slot, Slots};
use super::stream::tune;
use super::{Counters, Network, Peer, Refused, Secured, Stream, TlsEngine, TlsRefused, inherited};
use crate::runtime::spawn_task;

/// See [`expect_port_tests_from`].
static PORT_TESTER: Mutex<Option<IpAddr>> = Mutex::new(None);

/// The other node tests the ports of this one. A listener that does not trust it still resets its connections, but
/// neither logs nor counts them.
pub fn expect_port_tests_from(other_node: Option<IpAddr>) {
    *PORT_TESTER.lock() = other_node;
}

/// Addresses of load balancers that can change while a listener runs. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct Balancers(Arc<Mutex<Vec<IpAddr>>>);

impl Balancers {
    pub fn set(&self, addresses: &[IpAddr]) {
        *self.0.lock() = addresses.iter().map(IpAddr::to_canonical).collect();
    }

    fn contains(&self, address: IpAddr) -> bool {
        self.0.lock().contains(&address)
    }
}

/// The settings of one listener. Everything that a peer can use up has a limit here.
#[derive(Clone, Debug)]
pub struct ListenOptions {
    pub address: SocketAddr,
    /// Addresses that may connect. Behind a load balancer: addresses that it may announce. Default: only this
    /// machine.
    pub peers_allowed: Vec<Network>,
    /// Load balancers. Every connection from these addresses must begin with a PROXY header, version 2, and no
    /// other connection may. A connection that a balancer opens for itself (LOCAL, a health check) also needs
    /// its address in `peers_allowed`.
    pub balancers: Vec<IpAddr>,
    /// Load balancers whose connections may begin with a PROXY header, or not. They must be in `peers_allowed`
    /// themselves. Only for protocols whose first byte is not that of the header, such as HTTP and TLS.
    pub http_balancers: Balancers,
    /// Time-out from the accept to the end of the TLS handshake. Default: 10 s.
    pub handshake_timeout_ms: u64,
    /// Handshakes in progress at the same time. Default: 256.
    pub handshakes_pending_max: usize,
    /// If `handshakes_pending_max` is reached, a new connection displaces the oldest handshake once that is older
    /// than this. Until then, new connections wait in the kernel's backlog. Default: 1 s.
    pub handshake_grace_ms: u64,
    /// Connections of one address, including handshakes. A front end opens four; many users behind one address
    /// need more. Default: 256.
    pub connections_per_peer_max: usize,
    /// Connections in total. Default: 40,000.
    pub connections_max: usize,
    /// Silence after which the kernel checks whether the peer is still there. Default: 60 s.
    pub keepalive_s: u64,
    /// Connections in the kernel's backlog. Default: 1024.
    pub backlog_max: u32,
    /// Accepted connections that the application has not taken yet. When this queue is full, no more are
    /// accepted. Default: 64.
    pub accepted_queue_max: usize,
    /// File descriptors reserved for this listener, so that it can accept when the process has none left.
    /// Default: 0. In that case the listener leaves [some descriptors](super::RESERVE_MAX) to others instead.
    pub spare_descriptors: usize,
}

impl ListenOptions {
    pub fn new(address: SocketAddr) -> Self {
        Self {
            address,
            peers_allowed: vec![
                "127.0.0.0/8".parse().expect("a network"),
                Network::from(IpAddr::V6(Ipv6Addr::LOCALHOST)),
            ],
            balancers: Vec::new(),
            http_balancers: Balancers::default(),
            handshake_timeout_ms: 10_000,
            handshakes_pending_max: 256,
            handshake_grace_ms: 1000,
            connections_per_peer_max: 256,
            connections_max: 40_000,
            keepalive_s: 60,
            backlog_max: 1024,
            accepted_queue_max: 64,
            spare_descriptors: 0,
        }
    }
}

impl Default for ListenOptions {
    /// Loopback, with a port that the system selects.
    fn default() -> Self {
        Self::new(SocketAddr::from((Ipv4Addr::LOCALHOST, 0)))
    }
}

/// A flow that has passed all checks.
#[derive(Debug)]
pub struct Accepted {
    pub stream: Stream,
    pub peer: Peer,
}

/// A bound address. A task of its own accepts connections until the listener is dropped.
#[derive(Debug)]
pub struct Listener {
    address: SocketAddr,
    ready: mpsc::Receiver<Accepted>,
    counters: Arc<Counters>,
    slots: Arc<Slots>,
    accepting: JoinHandle<()>,
}

impl Listener {
    /// Binds and starts accepting. With `tls`, every flow is TLS.
    pub async fn bind(options: ListenOptions, tls: Option<Arc<dyn TlsEngine>>) -> io::Result<Self> {
        Self::over(listen(&options, false)?, options, tls)
    }

    /// Binds a listener like [`Self::bind`], to an address that this machine has only at times.
    pub fn bind_ahead(options: ListenOptions, tls: Option<Arc<dyn TlsEngine>>) -> io::Result<Self> {
        Self::over(listen(&options, true)?, options, tls)
    }

    fn over(listener: TcpListener, options: ListenOptions, tls: Option<Arc<dyn TlsEngine>>) -> io::Result<Self> {
        let address = listener.local_addr()?;
        let counters = Arc::new(Counters::new());
        let slots = Slots::new(options.connections_max, options.connections_per_peer_max);
        let (ready_in, ready) = mpsc::channel(options.accepted_queue_max.max(1));
        let admission = Admission { options, tls, counters: Arc::clone(&counters), slots: Arc::clone(&slots) };
        let accepting = spawn_task(
            Acceptor {
                admission: Arc::new(admission),
                listener,
                handshakes: JoinSet::new(),
                waiting: VecDeque::new(),
                ready: ready_in,
                retry: None,
                failures: 0,
                spares: Vec::new(),
            }
            .run(),
        );
        Ok(Self { address, ready, counters, slots, accepting })
    }

    /// The address, with the port that the system selected.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// The next flow. `None`: the runtime is shutting down.
    pub async fn accept(&mut self) -> Option<Accepted> {
        self.ready.recv().await
    }

    /// Shared, so that it can be read while `accept` waits.
    pub fn counters(&self) -> Arc<Counters> {
        Arc::clone(&self.counters)
    }

    /// Open connections, including handshakes.
    pub fn connections(&self) -> usize {
        self.slots.taken()
    }

    /// Stops listening and aborts handshakes. Accepted flows stay open. When this returns, the port is free.
    pub async fn close(mut self) {
        self.accepting.abort();
        let _ = (&mut self.accepting).await;
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        self.accepting.abort();
    }
}

fn listen(options: &ListenOptions, may_be_absent: bool) -> io::Result<TcpListener> {
    if let Some(socket) = inherited::socket_for(options.address).transpose()? {
        socket.set_nonblocking(true)?;
        return TcpListener::from_std(socket);
    }
    let socket = Socket::new(Domain::for_address(options.address), Type::STREAM, Some(Protocol::TCP))?;
    // A restarted gateway can bind although connections of its former process linger.
    socket.set_reuse_address(true)?;
    socket.set_nonblocking(true)?;
    match options.address {
        SocketAddr::V4(_) if may_be_absent => socket.set_freebind_v4(true)?,
        SocketAddr::V6(_) if may_be_absent => socket.set_freebind_v6(true)?,
        _ => {}
    }
    socket.bind(&options.address.into())?;
    socket.listen(i32::try_from(options.backlog_max).unwrap_or(i32::MAX))?;
    TcpListener::from_std(socket.into())
}

/// Decides which peers may connect. All handshakes of a listener share it.
struct Admission {
    options: ListenOptions,
    tls: Option<Arc<dyn TlsEngine>>,
    counters: Arc<Counters>,
    slots: Arc<Slots>,
}

impl Admission {
    fn requires_header(&self, address: IpAddr) -> bool {
        self.options.balancers.iter().any(|balancer| balancer.to_canonical() == address)
    }

    fn is_balancer(&self, address: IpAddr) -> bool {
        self.requires_header(address) || (self.options.http_balancers.contains(address) && self.is_allowed(address))
    }

    fn is_allowed(&self, address: IpAddr) -> bool {
        self.options.peers_allowed.iter().any(|network| network.contains(address))
    }

    fn admit(&self, address: IpAddr) -> Result<Slot, Refused> {
        if self.is_allowed(address) { self.slots.take(address) } else { Err(Refused::PeerNotTrusted) }
    }

    /// Checks PROXY header, allow-list and TLS of one connection. `slot` is `None` if a load balancer will
    /// announce the client's address.
    async fn handshake(
        &self,
        mut socket: TcpStream,
        via: SocketAddr,
        slot: Option<Slot>,
    ) -> Result<Accepted, TlsRefused> {
        let (address, slot) = match slot {
            Some(slot) => (via, slot),
            None if !self.requires_header(via.ip()) && !begins_with_header(&socket).await? => {
                (via, self.admit(via.ip())?)
            }
            None => {
                let address = match proxy::read_header(&mut socket).await? {
                    Announced::Itself => via,
                    Announced::Source(address) => address,
                };
                (address, self.admit(address.ip())?)
            }
        };
        let Some(tls) = &self.tls else {
            let peer = Peer { address, via, names: Vec::new(), secure: false };
            return Ok(Accepted { stream: Stream::tcp(socket).holding(slot), peer });
        };
        detect_header(&socket).await?;
        let Secured { stream, names } = tls.accept(socket).await?;
        Ok(Accepted { stream: stream.holding(slot), peer: Peer { address, via, names, secure: true } })
    }

    fn refuse(&self, peer: SocketAddr, refused: &TlsRefused) {
        let reason = refused.reason;
        let is_log_due = self.counters.count(reason);
        if !is_log_due {
            return;
        }
        if reason == Refused::ClosedEarly {
            tracing::debug!(%peer, reason = reason.name(), "connection refused");
        } else if let Some(detail) = &refused.detail {
            tracing::warn!(%peer, reason = reason.name(), %detail, "connection refused");
        } else {
            tracing::warn!(%peer, reason = reason.name(), "connection refused");
        }
    }
}

async fn begins_with_header(socket: &TcpStream) -> Result<bool, Refused> {
    let mut first = [0];
    match socket.peek(&mut first).await {
        Ok(0) | Err(_) => Err(Refused::ClosedEarly),
        Ok(_) => Ok(proxy::SIGNATURE.starts_with(&first)),
    }
}

/// Detects a PROXY header before the handshake, which would only report invalid data. The header of a load
/// balancer has already been read. A second one is as wrong as one from any other peer.
async fn detect_header(socket: &TcpStream) -> Result<(), Refused> {
    let mut first = [0; proxy::SIGNATURE.len()];
    let seen = match socket.peek(&mut first).await {
        Ok(0) | Err(_) => return Err(Refused::ClosedEarly),
        Ok(seen) => &first[..seen],
    };
    // No TLS record starts with the first byte of either, so a part of the signature is enough.
    if proxy::SIGNATURE.starts_with(seen) || seen.starts_with(&proxy::VERSION_1) {
        return Err(Refused::ProxyHeaderUnexpected);
    }
    Ok(())
}

impl From<Refused> for TlsRefused {
    fn from(reason: Refused) -> Self {
        Self { reason, detail: None }
    }
}

const RETRY: Backoff = Backoff { first_ms: 10, ceiling_ms: 1_000 };

/// The task that accepts a listener's connections, and limits their concurrent handshakes.
struct Acceptor {
    admission: Arc<Admission>,
    listener: TcpListener,
    handshakes: JoinSet<Outcome>,
    /// Handshakes in progress, oldest first.
    waiting: VecDeque<Waiting>,
    ready: mpsc::Sender<Accepted>,
    /// No accepting before this time, because the system had no descriptor or no memory.
    retry: Option<Instant>,
    /// The number of consecutive failures of `accept`.
    failures: u32,
    /// One of these is closed when `accept` finds no other descriptor.
    spares: Vec<OwnedFd>,
}

/// A handshake in progress. It may be aborted to make room for a newer connection.
struct Waiting {
    id: Id,
    via: SocketAddr,
    since: Instant,
    abort: AbortHandle,
}

/// The result of one connection's handshake.
struct Outcome {
    via: SocketAddr,
    result: Result<Accepted, TlsRefused>,
}

impl Acceptor {
    async fn run(mut self) {
        self.keep_spares();
        loop {
            let opens_at = self.opens_at();
            let is_open = opens_at.is_none_or(|at| at <= Instant::now());
            tokio::select! {
                () = self.ready.closed() => return,
                Some(done) = self.handshakes.join_next_with_id() => {
                    if let Some(accepted) = self.complete(done)
                        && self.deliver(accepted).await.is_err()
                    {
                        return;
                    }
                }
                accepted = self.listener.accept(), if is_open => match accepted {
                    Ok((socket, via)) => {
                        self.failures = 0;
                        self.keep_spares();
                        if let Some(accepted) = self.begin(socket, via)
                            && self.deliver(accepted).await.is_err()
                        {
                            return;
                        }
                    }
                    Err(error) => self.back_off(&error),
                },
                () = sleep_or_never(opens_at), if !is_open => self.retry = None,
            }
        }
    }

    /// When accepting may continue. `None`: now.
    fn opens_at(&self) -> Option<Instant> {
        let grace = Duration::from_millis(self.admission.options.handshake_grace_ms);
        if !self.is_full() {
            return self.retry;
        }
        let displaceable = self.waiting.front().map(|oldest| oldest.since + grace);
        self.retry.max(displaceable)
    }

    /// Most errors of `accept` belong to a connection that has already closed. The others (no descriptor, no
    /// memory) pass when resources are released. An immediate retry would only waste CPU time.
    fn back_off(&mut self, error: &io::Error) {
        use io::ErrorKind::{ConnectionAborted, ConnectionReset, Interrupted};
        if matches!(error.kind(), ConnectionAborted | ConnectionReset | Interrupted) {
            return;
        }
        slot::turned_away();
        if self.spares.pop().is_some() {
            return;
        }
        self.admission.counters.count_accept_failed();
        if self.failures == 0 {
            tracing::error!(%error, "accept failed; raise the limit of open files");
        }
        self.failures = self.failures.saturating_add(1);
        self.retry = Some(Instant::now() + RETRY.delay(self.failures));
    }

    fn keep_spares(&mut self) {
        while self.spares.len() < self.admission.options.spare_descriptors
            && let Ok(spare) = slot::spare()
        {
            self.spares.push(spare);
        }
    }

    /// Decides here everything that needs no waiting, so that a refused peer costs no task.
    fn begin(&mut self, socket: TcpStream, via: SocketAddr) -> Option<Accepted> {
        let via = SocketAddr::new(via.ip().to_canonical(), via.port());
        if self.admission.options.spare_descriptors == 0 && slot::is_of_reserve(&socket) {
            slot::turned_away();
            self.turn_away(&socket, via, Refused::NoDescriptor);
            return None;
        }
        // Err: the peer has already closed the socket. The next read reports that.
        let _ = tune(&socket, self.admission.options.keepalive_s);

        // A load balancer's client is checked when the PROXY header has named it.
        let slot = if self.admission.is_balancer(via.ip()) {
            None
        } else {
            match self.admission.admit(via.ip()) {
                Ok(slot) => Some(slot),
                Err(reason) => {
                    self.turn_away(&socket, via, reason);
                    return None;
                }
            }
        };

        // Plain TCP without a PROXY header needs no handshake.
        if self.admission.tls.is_none()
            && let Some(slot) = slot
        {
            let peer = Peer { address: via, via, names: Vec::new(), secure: false };
            let stream = Stream::unproven(socket, Arc::clone(&self.admission.counters)).holding(slot);
            return Some(Accepted { stream, peer });
        }
        self.spawn_handshake(socket, via, slot);
        None
    }

    fn is_full(&self) -> bool {
        self.waiting.len() >= self.admission.options.handshakes_pending_max.max(1)
    }

    /// Runs a handshake within its time limit. If too many are in progress, it displaces the oldest one.
    fn spawn_handshake(&mut self, socket: TcpStream, via: SocketAddr, slot: Option<Slot>) {
        if self.is_full()
            && let Some(oldest) = self.waiting.pop_front()
        {
            oldest.abort.abort();
            self.admission.refuse(oldest.via, &Refused::HandshakeDisplaced.into());
        }

        let admission = Arc::clone(&self.admission);
        let deadline = Duration::from_millis(admission.options.handshake_timeout_ms);
        let abort = self.handshakes.spawn(async move {
            let result = timeout(deadline, admission.handshake(socket, via, slot)).await;
            Outcome { via, result: result.unwrap_or_else(|_| Err(Refused::HandshakeTimedOut.into())) }
        });
        self.waiting.push_back(Waiting { id: abort.id(), via, since: Instant::now(), abort });
    }

    fn turn_away(&self, socket: &TcpStream, via: SocketAddr, reason: Refused) {
        let is_port_test = reason == Refused::PeerNotTrusted && *PORT_TESTER.lock() == Some(via.ip());
        if !is_port_test {
            self.admission.refuse(via, &reason.into());
        }
        // A reset instead of a normal close: a flood of refused peers must not leave TIME_WAIT sockets here.
        let _ = SockRef::from(socket).set_linger(Some(Duration::ZERO));
    }

    fn complete(&mut self, done: Result<(Id, Outcome), JoinError>) -> Option<Accepted> {
        let id = match &done {
            Ok((id, _)) => *id,
            Err(error) => error.id(),
        };
        let place = self.waiting.iter().position(|waiting| waiting.id == id);
        // A displaced handshake has already been removed and counted, even if it ended at that very moment.
        let waiting = self.waiting.remove(place?)?;
        match done {
            Ok((_, Outcome { result: Ok(accepted), .. })) => Some(accepted),
            Ok((_, Outcome { via, result: Err(refused) })) => {
                self.admission.refuse(via, &refused);
                None
            }
            Err(panic) => {
                tracing::error!(peer = %waiting.via, error = %panic, "a handshake panicked; please report it");
                self.admission.refuse(waiting.via, &Refused::HandshakeFailed.into());
                None
            }
        }
    }

    async fn deliver(&self, accepted: Accepted) -> Result<(), mpsc::error::SendError<()>> {
        self.ready.reserve().await?.send(accepted);
        self.admission.counters.count_accepted();
        Ok(())
    }
}

async fn sleep_or_never(at: Option<Instant>) {
    match at {
        Some(at) => sleep_until(at).await,
        None => pending().await,
    }
}
