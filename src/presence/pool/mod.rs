//! The connections to a Lync pool, as its trusted application. Carries out what
//! [`machine::pool`](super::machine::pool) decides.

mod discovery;

use std::collections::{BTreeMap, VecDeque};
use std::future::{pending, poll_fn};
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::select_all;
use lyncpin_config::PresencePool;
use lyncpin_core::session::config::TIMER_F_MS;
use lyncpin_node::clock::Clock;
use lyncpin_node::transport::flow::{Closed, Event, Flow, FlowOptions, Outgoing};
use lyncpin_node::transport::{Connector, Stream};
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::Message;
use lyncpin_protocol::sip::stream::Limits;
use parking_lot::Mutex;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, MissedTickBehavior, interval, sleep};
use tracing::{error, info, warn};

use self::discovery::{Discovery, Trust};
use super::machine::pool::{Delayed, Effect, Effects, FrontEnd, FrontEnds, Input, Server, Settings, Topology};
pub use super::machine::pool::{PoolEvent, PoolMemory, PoolRequest};

/// While more events wait for their receiver, nothing is read from the pool.
const EVENTS_WAITING_MAX: usize = 1_000;
/// How often the people whose requests fail are counted, and how often the log names them.
const COUNT_EVERY: Duration = Duration::from_millis(500);
const WARN_EVERY: Duration = Duration::from_secs(300);

type Connecting = Pin<Box<dyn Future<Output = io::Result<Stream>> + Send>>;

/// Serves a pool until the requests end or the events have no receiver. Then only the connections are closed:
/// registrations and published values stay for the node that takes over. `all`: the configured pools.
pub async fn connect(
    all: &[PresencePool],
    pool: &PresencePool,
    connector: Connector,
    control: &Control,
    mut requests: mpsc::Receiver<PoolRequest>,
    events: mpsc::Sender<PoolEvent>,
) {
    let mut link = Link::new(all, pool, connector, control);
    let mut retries = control.retries();
    let mut counts = interval(COUNT_EVERY);
    counts.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        let is_reading = link.events.len() < EVENTS_WAITING_MAX;
        // While nothing is read, no server is to blame for a missing answer.
        let deadline = if is_reading { link.machine.deadline().map(|at| link.time_until(at)) } else { None };
        let effects = tokio::select! {
            request = requests.recv() => match request {
                Some(request) => link.machine.request(request, link.clock.now()),
                None => return,
            },
            permit = events.reserve(), if !link.events.is_empty() => {
                let Ok(permit) = permit else { return };
                if let Some(event) = link.events.pop_front() {
                    permit.send(event);
                }
                continue;
            }
            (at, input) = next_input(&mut link.lines), if is_reading => link.machine.step(&at, input, link.clock.now()),
            () = wait(deadline) => link.machine.tick(link.clock.now()),
            Ok(()) = retries.changed() => link.machine.retry(link.clock.now()),
            _ = counts.tick() => {
                link.report_delayed();
                continue;
            }
        };
        link.execute(effects);
    }
}

/// The next input of any connection. It can be dropped at any await without loss.
async fn next_input(lines: &mut [(FrontEnd, Line)]) -> (FrontEnd, Input) {
    if lines.is_empty() {
        return pending().await;
    }
    // A busy connection must not keep the others from being read.
    lines.rotate_left(1);
    select_all(lines.iter_mut().map(|(at, line)| Box::pin(async move { (at.clone(), line.next().await) }))).await.0
}

async fn wait(duration: Option<Duration>) {
    match duration {
        Some(duration) => sleep(duration).await,
        None => pending().await,
    }
}

struct Link<'a> {
    pool: &'a PresencePool,
    connector: Connector,
    /// `None`: the pool has an address.
    discovery: Option<Arc<Discovery>>,
    control: &'a Control,
    clock: Clock,
    machine: FrontEnds,
    lines: Vec<(FrontEnd, Line)>,
    /// Events that their receiver has not taken.
    events: VecDeque<PoolEvent>,
    warned_at: Option<Instant>,
}

/// The connection at its present stage.
enum Line {
    Closed,
    Connecting(Connecting),
    Open(Box<Connection>),
}

impl Line {
    /// The connection's next input for the machine. It can be dropped at any await without loss.
    async fn next(&mut self) -> Input {
        let lost = |reason: String| Input::Lost { why: reason };
        let (next, input) = match self {
            Self::Closed => pending().await,
            Self::Connecting(connecting) => match connecting.await {
                Ok(stream) => {
                    let connection = Connection::new(stream);
                    let input = Input::Connected { local: connection.local(), token: token() };
                    (Self::Open(Box::new(connection)), input)
                }
                Err(reason) => (Self::Closed, lost(format!("cannot connect: {reason}"))),
            },
            Self::Open(connection) => match connection.next().await {
                Ok(message) => return Input::Received(message),
                Err(ended) => (Self::Closed, lost(Ended::to_string(&ended))),
            },
        };
        *self = next;
        input
    }
}

impl<'a> Link<'a> {
    fn new(all: &[PresencePool], pool: &'a PresencePool, connector: Connector, control: &'a Control) -> Self {
        let settings = Settings {
            name: pool.name.clone(),
            host: if pool.has_address() { pool.address.host.clone() } else { pool.subject() },
            is_secure: pool.is_secure(),
            watcher: pool.watcher.clone(),
            product: format!("Lyncpin/{}", env!("CARGO_PKG_VERSION")),
        };
        let trust = Trust::from_config(pool);
        let others = all.iter().filter(|other| other.name != pool.name && other.has_address());
        let topology = Topology {
            address: pool.has_address().then(|| Server { host: pool.address.host.clone(), port: pool.address.port }),
            other_pools: others.map(|other| other.address.host.clone()).collect(),
            is_trusted: Box::new(move |host| trust.admits(host)),
        };
        control.update(&pool.name, |progress| *progress = Progress::default());
        let machine = FrontEnds::new(settings, topology);
        let clock = Clock::start();
        let discovery = (!pool.has_address()).then(|| Arc::new(Discovery::new(pool)));
        Self {
            pool,
            connector,
            discovery,
            control,
            clock,
            machine,
            lines: Vec::new(),
            events: VecDeque::new(),
            warned_at: None,
        }
    }

    fn time_until(&self, at: Timestamp) -> Duration {
        Duration::from_millis(at.ms_from(self.clock.now()))
    }

    fn execute(&mut self, effects: Effects) {
        for (at, effect) in effects {
            match effect {
                Effect::Connect { turn } => {
                    let line = Line::Connecting(self.open(&at, turn));
                    self.lines.retain(|(other, _)| *other != at);
                    self.lines.push((at, line));
                }
                Effect::Disconnect => self.lines.retain(|(other, _)| *other != at),
                Effect::Send(message) => self.send(&at, &message.to_bytes()),
                Effect::KeepAlive => self.send(&at, b"\r\n\r\n"),
                Effect::Report(event) => {
                    if let (PoolEvent::Up, Some(discovery)) = (&event, &self.discovery) {
                        discovery.served();
                    }
                    self.log(&event);
                    self.events.push_back(event);
                }
            }
        }
        let next_attempt = self.machine.next_attempt().map(|at| Instant::now() + self.time_until(at));
        self.control.update(&self.pool.name, |progress| progress.next_attempt = next_attempt);
    }

    /// With TLS, the server's certificate must have the name that is connected to.
    fn open(&self, at: &FrontEnd, turn: usize) -> Connecting {
        let connector = self.connector.clone();
        let is_secure = self.pool.is_secure();
        let (host, port) = match (at, self.discovery.clone()) {
            (FrontEnd::Home(server), _) => (server.host.clone(), server.port),
            (FrontEnd::First, None) => (self.pool.address.host.clone(), self.pool.address.port),
            (FrontEnd::First, Some(discovery)) => {
                return Box::pin(async move { discovery.connect(&connector, turn).await });
            }
        };
        Box::pin(async move { connector.connect_in_turn(&host, port, is_secure, turn).await })
    }

    fn send(&mut self, at: &FrontEnd, bytes: &[u8]) {
        if let Some((_, Line::Open(connection))) = self.lines.iter_mut().find(|(other, _)| other == at) {
            connection.send(bytes);
        }
    }

    fn report_delayed(&mut self) {
        let pool = &self.pool.name;
        let delayed = self.machine.delayed();
        if let Some(Delayed { count, sip, why: cause }) = &delayed
            && self.warned_at.is_none_or(|at| at.elapsed() >= WARN_EVERY)
        {
            warn!(%pool, %sip, count, reason = %cause, "the presence of some people is delayed");
            self.warned_at = Some(Instant::now());
        }
        self.control.update(pool, |progress| progress.delayed = delayed);
    }

    fn log(&self, event: &PoolEvent) {
        let pool = &self.pool.name;
        match event {
            PoolEvent::Up => info!(%pool, "the Lync pool is connected"),
            PoolEvent::Down { why: cause } => warn!(%pool, reason = %cause, "the Lync pool is not connected"),
            PoolEvent::Refused { sip, why: cause } => {
                error!(%pool, %sip, reason = %cause, "no presence for this person")
            }
            PoolEvent::Presence { .. }
            | PoolEvent::Crashed { .. }
            | PoolEvent::Origin { .. }
            | PoolEvent::Published { .. }
            | PoolEvent::Elsewhere { .. }
            | PoolEvent::Remember { .. } => {}
        }
    }
}

/// Makes Call-IDs and branches unique.
fn token() -> String {
    let mut bytes = [0; 8];
    // Err: the system has no random numbers. Call-IDs also contain our address.
    let _ = getrandom::fill(&mut bytes);
    format!("{:016x}", u64::from_be_bytes(bytes))
}

// One open connection to a pool: messages in both directions, and nothing else.

/// A notification about 1,000 people has some 600 kB. Servers accept bodies of up to 5,000 kB.
const LIMITS: Limits = Limits { head_bytes_max: 32 * 1024, headers_max: 256, body_bytes_max: 5_000 * 1024 };

/// Why a connection ended.
#[derive(Debug, thiserror::Error)]
enum Ended {
    #[error("the pool has closed the connection")]
    Closed,
    #[error("the connection has failed: {0}")]
    Failed(Closed),
}

struct Connection {
    flow: Flow<Stream>,
    outgoing: Arc<Outgoing>,
    local: String,
    /// The messages of one turn of the flow. It reads on only when they are taken.
    received: VecDeque<Box<Message>>,
    closed: Option<Closed>,
}

impl Connection {
    pub fn new(stream: Stream) -> Self {
        let local = stream.local_address().map_or_else(|| "localhost".to_owned(), |address| address.to_string());
        let outgoing = Arc::<Outgoing>::default();
        let peer = stream.remote_address();
        let flow =
            Flow::new(stream, outgoing.clone(), FlowOptions { limits: LIMITS, head_timeout_ms: TIMER_F_MS }, peer);
        Self { flow, outgoing, local, received: VecDeque::new(), closed: None }
    }

    /// Our `host:port`, for Via and Contact.
    pub fn local(&self) -> String {
        self.local.clone()
    }

    /// Sends when [`Self::next`] is polled.
    pub fn send(&mut self, bytes: &[u8]) {
        self.outgoing.push(Bytes::copy_from_slice(bytes));
    }

    /// The next message. Sends at the same time. It can be dropped at any await without loss.
    pub async fn next(&mut self) -> Result<Box<Message>, Ended> {
        poll_fn(|cx| {
            if self.received.is_empty() && self.closed.is_none() {
                let polled = self.flow.poll(cx, &mut |event| {
                    if let Event::Received(message) = event {
                        self.received.push_back(message);
                    }
                });
                if let Poll::Ready(closed) = polled {
                    self.closed = Some(closed);
                }
            }
            if let Some(message) = self.received.pop_front() {
                return Poll::Ready(Ok(message));
            }
            match self.closed.take() {
                Some(Closed::ByPeer) => Poll::Ready(Err(Ended::Closed)),
                Some(closed) => Poll::Ready(Err(Ended::Failed(closed))),
                None => Poll::Pending,
            }
        })
        .await
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Progress {
    /// When the connection that is down is tried again.
    pub next_attempt: Option<Instant>,
    pub delayed: Option<Delayed>,
}

/// Clones share one state.
#[derive(Clone, Debug, Default)]
pub struct Control {
    /// By the pool's name.
    progress: Arc<Mutex<BTreeMap<String, Progress>>>,
    retries: watch::Sender<()>,
}

impl Control {
    pub(crate) fn progress(&self, pool: &str) -> Progress {
        self.progress.lock().get(pool).cloned().unwrap_or_default()
    }

    /// Ends the pauses of all connections and people.
    pub(crate) fn retry(&self) {
        self.retries.send_replace(());
    }

    fn retries(&self) -> watch::Receiver<()> {
        self.retries.subscribe()
    }

    fn update(&self, pool: &str, change: impl FnOnce(&mut Progress)) {
        change(self.progress.lock().entry(pool.to_owned()).or_default());
    }
}
