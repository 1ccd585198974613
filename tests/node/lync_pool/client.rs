//! The product's connection to a simulated pool, and everything that it reports.

use std::net::SocketAddr;
use std::time::Duration;

use lyncpin_config::PresencePool;
use lyncpin_lab::pool::{PoolLab, PoolOptions};
use lyncpin_node::transport::{ConnectOptions, Connector};
use lyncpin_presence::machine::LyncPresence;
use lyncpin_presence::pool::{Control, PoolEvent, PoolMemory, PoolRequest, connect};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio::time::timeout;

use crate::support::wait::{WAIT, Wait};

pub const ALICE: &str = "sip:alice@contoso.com";
/// Only ends a broken test.
const PATIENCE: Duration = Duration::from_secs(60);
pub const WAIT_FOR_POOL: Wait = WAIT.at_most_s(PATIENCE.as_secs());

pub struct Client {
    pub requests: mpsc::Sender<PoolRequest>,
    events: mpsc::Receiver<PoolEvent>,
    pub memory: PoolMemory,
    task: JoinHandle<()>,
}

impl Drop for Client {
    fn drop(&mut self) {
        self.task.abort();
    }
}

pub fn presence(availability: u32, text: &str) -> LyncPresence {
    LyncPresence { availability, text: text.to_owned(), token: String::new() }
}

pub fn settings(address: SocketAddr) -> PresencePool {
    PresencePool {
        name: "lab".to_owned(),
        address: format!("tcp://{address}").parse().expect("an address"),
        watcher: Some("sip:lyncpin@contoso.com".to_owned()),
        ..PresencePool::default()
    }
}

pub async fn pool() -> PoolLab {
    PoolLab::start(PoolOptions::default()).await.expect("the pool starts")
}

impl Client {
    pub fn start(pool: &PoolLab) -> Self {
        let connector = Connector::new(ConnectOptions::default(), None);
        Self::with(settings(pool.addresses()[0]), connector)
    }

    pub fn with(settings: PresencePool, connector: Connector) -> Self {
        let (requests, receiver) = mpsc::channel(16);
        let (sender, events) = mpsc::channel(16);
        let task =
            tokio::spawn(
                async move { connect(&[], &settings, connector, &Control::default(), receiver, sender).await },
            );
        Self { requests, events, memory: PoolMemory::default(), task }
    }

    pub async fn request(&self, request: PoolRequest) {
        self.requests.send(request).await.expect("it runs");
    }

    pub async fn follow(&self, sip: &str) {
        self.request(PoolRequest::Follow { sip: sip.into(), memory: self.memory.clone() }).await;
    }

    pub async fn publish(&self, availability: u32, text: &str) {
        self.request(PoolRequest::Publish { sip: ALICE.into(), presence: presence(availability, text) }).await;
    }

    /// Waits for an event. The ones before it are dropped.
    pub async fn until(&mut self, wanted: impl Fn(&PoolEvent) -> bool) -> PoolEvent {
        let mut before = Vec::new();
        loop {
            let Ok(event) = timeout(PATIENCE, self.events.recv()).await else { panic!("only {before:?}") };
            let event = event.expect("the connection runs");
            if let PoolEvent::Remember { memory, .. } = &event {
                self.memory = memory.clone();
            }
            if wanted(&event) {
                return event;
            }
            before.push(event);
        }
    }

    pub async fn until_published(&mut self, availability: u32) {
        self.until(
            |event| matches!(event, PoolEvent::Published { presence, .. } if presence.availability == availability),
        )
        .await;
    }

    /// Waits for a presence. Returns whether it is ours.
    pub async fn until_shown(&mut self, wanted: &LyncPresence) -> bool {
        let event =
            self.until(|event| matches!(event, PoolEvent::Presence { presence, .. } if presence == wanted)).await;
        matches!(event, PoolEvent::Presence { is_own: true, .. })
    }
}
