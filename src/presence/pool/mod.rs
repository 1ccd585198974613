//! The connection to a Lync pool, as its trusted application. Carries out what
//! [`machine::presence::pool`](crate::machine::presence::pool) decides.

mod connection;

use std::collections::VecDeque;
use std::future::pending;
use std::io;
use std::pin::Pin;
use std::time::Duration;

use tokio::sync::mpsc;
use tokio::time::sleep;
use tracing::{error, info, warn};

use self::connection::{Connection, Ended};
use crate::clock::Clock;
use crate::config::PresencePool;
use crate::machine::presence::pool::{Effect, Input, Pool, Settings};
use crate::transport::{Connector, Stream};

pub use crate::machine::presence::pool::{PoolEvent, PoolMemory, PoolRequest};

/// While more events wait for their receiver, nothing is read from the pool.
const EVENTS_WAITING_MAX: usize = 1_000;

type Connecting = Pin<Box<dyn Future<Output = io::Result<Stream>> + Send>>;

/// Serves a pool until the requests end or the events have no receiver. Then only the connection is closed:
/// registrations and published values stay for the node that takes over.
pub async fn connect(
    pool: &PresencePool,
    connector: Connector,
    mut requests: mpsc::Receiver<PoolRequest>,
    events: mpsc::Sender<PoolEvent>,
) {
    let mut link = Link::new(pool, connector);
    loop {
        let deadline = link.machine.deadline().map(|at| Duration::from_millis(at.ms_from(link.clock.now())));
        let input = tokio::select! {
            request = requests.recv() => match request {
                Some(request) => Input::Request(request),
                None => return,
            },
            permit = events.reserve(), if !link.events.is_empty() => {
                let Ok(permit) = permit else { return };
                if let Some(event) = link.events.pop_front() {
                    permit.send(event);
                }
                continue;
            }
            input = link.line.next(), if link.events.len() < EVENTS_WAITING_MAX => input,
            () = wait(deadline) => Input::Tick,
        };
        link.step(input);
    }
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
    clock: Clock,
    machine: Pool,
    line: Line,
    /// Events that their receiver has not taken.
    events: VecDeque<PoolEvent>,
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
        let lost = |why: String| Input::Lost { why };
        let (next, input) = match self {
            Self::Closed => pending().await,
            Self::Connecting(connecting) => match connecting.await {
                Ok(stream) => {
                    let connection = Connection::new(stream);
                    let input = Input::Connected { local: connection.local(), token: token() };
                    (Self::Open(Box::new(connection)), input)
                }
                Err(why) => (Self::Closed, lost(format!("cannot connect: {why}"))),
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
    fn new(pool: &'a PresencePool, connector: Connector) -> Self {
        let settings = Settings {
            name: pool.name.clone(),
            host: pool.address.host.clone(),
            is_secure: pool.address.secure,
            watcher: pool.watcher.clone(),
            product: format!("Lyncpin/{}", env!("CARGO_PKG_VERSION")),
        };
        let (machine, line) = (Pool::new(settings), Line::Closed);
        Self { pool, connector, clock: Clock::start(), machine, line, events: VecDeque::new() }
    }

    fn step(&mut self, input: Input) {
        for effect in self.machine.step(input, self.clock.now()) {
            match effect {
                Effect::Connect { turn } => self.line = Line::Connecting(self.open(turn)),
                Effect::Disconnect => self.line = Line::Closed,
                Effect::Send(message) => self.send(&message.to_bytes()),
                Effect::KeepAlive => self.send(b"\r\n\r\n"),
                Effect::Report(event) => {
                    self.log(&event);
                    self.events.push_back(event);
                }
            }
        }
    }

    fn open(&self, turn: usize) -> Connecting {
        let (connector, address) = (self.connector.clone(), self.pool.address.clone());
        Box::pin(async move { connector.connect_in_turn(&address.host, address.port, address.secure, turn).await })
    }

    fn send(&mut self, bytes: &[u8]) {
        if let Line::Open(connection) = &mut self.line {
            connection.send(bytes);
        }
    }

    fn log(&self, event: &PoolEvent) {
        let pool = &self.pool.name;
        match event {
            PoolEvent::Up => info!(%pool, "the Lync pool is connected"),
            PoolEvent::Down { why } => warn!(%pool, reason = %why, "the Lync pool is not connected"),
            PoolEvent::Refused { sip, why } => error!(%pool, %sip, reason = %why, "no presence for this person"),
            PoolEvent::Presence { .. }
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
