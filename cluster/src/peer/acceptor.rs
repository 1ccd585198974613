//! The listener for other voters: authenticates each connection.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::io::BufReader;
use tokio::net::TcpListener;
use tokio::sync::{Semaphore, mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout};

use super::link::{Channel, OUTBOX_MAX, UNACKNOWLEDGED_MS, configure};
use super::security::{Security, Stream, node_name};
use super::service::{Answering, Service, write_all};
use crate::mutant::{Mutant, mutant};
use crate::runtime::{again_after_panic, spawn_task};
use crate::wire::{self, Hello, Kind};

/// Connections that have not identified themselves yet.
const STRANGERS_MAX: usize = 64;
const STRANGER_MS: u64 = 3_000;
const HELLO_BYTES_MAX: usize = 16 * 1024;
/// A rejected voter tries again several times a second. The log gets one line in this time.
const REJECTION_LOG_INTERVAL: Duration = Duration::from_secs(600);

pub struct Acceptor {
    address: SocketAddr,
    stop: watch::Sender<bool>,
    task: tokio::task::JoinHandle<()>,
}

impl Acceptor {
    /// Listens at once. Requests wait until `service` is set, because a voter is built after its listener.
    pub fn start(
        listener: TcpListener,
        security: Security,
        local: Hello,
        service: watch::Receiver<Option<Arc<Service>>>,
    ) -> io::Result<Self> {
        let address = listener.local_addr()?;
        let (stop, stopped) = watch::channel(false);
        let listener = Arc::new(listener);
        let strangers = Semaphore::new(STRANGERS_MAX);
        let shared = Arc::new(Shared { security, local, service, strangers, rejection_logged_at: Mutex::default() });
        let accepting = move || accept(listener.clone(), shared.clone(), stopped.clone());
        let task = spawn_task(again_after_panic("cluster listener", accepting));
        Ok(Self { address, stop, task })
    }

    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Closes the listener and every connection.
    pub async fn stop(self) {
        self.stop.send_replace(true);
        // Err: the task has panicked, so it has ended, too.
        let _ = self.task.await;
    }
}

struct Shared {
    security: Security,
    local: Hello,
    service: watch::Receiver<Option<Arc<Service>>>,
    strangers: Semaphore,
    rejection_logged_at: Mutex<Option<Instant>>,
}

async fn accept(listener: Arc<TcpListener>, shared: Arc<Shared>, mut stopped: watch::Receiver<bool>) {
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            _ = stopped.changed() => return connections.shutdown().await,
            Some(_) = connections.join_next() => {}
            accepted = listener.accept() => match accepted {
                Ok((socket, peer)) => {
                    let shared = shared.clone();
                    connections.spawn(async move {
                        if let Err(error) = shared.serve_connection(socket, peer).await {
                            tracing::debug!(%peer, %error, "a connection to the cluster listener ended");
                        }
                    });
                }
                Err(error) => {
                    tracing::error!(%error, "the cluster listener cannot accept; raise the limit of open files");
                    tokio::time::sleep(Duration::from_millis(50)).await;
                }
            }
        }
    }
}

impl Shared {
    async fn serve_connection(&self, socket: tokio::net::TcpStream, peer: SocketAddr) -> io::Result<()> {
        let Ok(place) = self.strangers.try_acquire() else {
            return Err(io::Error::other("too many connections have not identified themselves"));
        };
        configure(&socket, UNACKNOWLEDGED_MS)?;
        let introduced = timeout(Duration::from_millis(STRANGER_MS), self.handshake(socket, peer)).await;
        let (stream, hello) = introduced.map_err(|_| io::Error::from(io::ErrorKind::TimedOut))??;
        drop(place);
        self.serve(stream, &hello).await
    }

    /// TLS, then a `Hello` from each side. The node id in the `Hello` must match the certificate.
    async fn handshake(&self, socket: tokio::net::TcpStream, peer: SocketAddr) -> io::Result<(Box<dyn Stream>, Hello)> {
        let (mut stream, names) = self.security.accept(socket).await?;
        let first = wire::read(&mut stream, HELLO_BYTES_MAX).await?.ok_or(io::ErrorKind::UnexpectedEof)?;
        if Kind::of(first.kind) != Some(Kind::Hello) {
            return Err(io::Error::new(io::ErrorKind::InvalidData, "it did not identify itself"));
        }
        let hello: Hello = wire::decode(&first.body)?;
        let is_named = names.as_ref().is_none_or(|names| names.contains(&node_name(hello.from)));
        let is_named = is_named || mutant(Mutant::NodeIdIgnored);
        let refusal = match is_named {
            false => Some(format!("its certificate is not node {}'s", hello.from)),
            true => hello.refused_by(&self.local),
        };
        let answer = Hello {
            to: hello.from,
            any: false,
            has_state: self.takes_part_without(hello.boot_nonce),
            feature_level: self.feature_level(),
            refusal: refusal.clone(),
            ..self.local.clone()
        };
        wire::write(&mut stream, &wire::frame(Kind::Hello, 0, &wire::encode(&answer))).await?;
        match refusal {
            None => Ok((stream, hello)),
            Some(reason) => {
                if self.is_rejection_due_for_log() {
                    tracing::warn!(%peer, node = hello.from, why = %reason, "a voter was rejected");
                }
                Err(io::Error::new(io::ErrorKind::PermissionDenied, reason))
            }
        }
    }

    fn is_rejection_due_for_log(&self) -> bool {
        let mut logged_at = self.rejection_logged_at.lock();
        let is_due = logged_at.is_none_or(|at| at.elapsed() > REJECTION_LOG_INTERVAL);
        if is_due {
            *logged_at = Some(Instant::now());
        }
        is_due
    }

    /// Whether this node already takes part, other than by founding the cluster with the node of this boot nonce.
    fn takes_part_without(&self, boot_nonce: u64) -> bool {
        let service = self.service.borrow();
        let begun = service.as_ref().map(|service| &service.begun_with);
        // Without a boot nonce, this node had a store when it started.
        self.local.boot_nonce == 0
            || begun.is_some_and(|begun| begun.as_ref().is_none_or(|begun| !begun.contains(&boot_nonce)))
    }

    /// May have risen since this node started.
    fn feature_level(&self) -> u32 {
        let service = self.service.borrow();
        let applied = service.as_ref().map(|service| service.replica.records().machine().feature_level());
        applied.unwrap_or_default().max(self.local.feature_level)
    }

    async fn serve(&self, stream: Box<dyn Stream>, hello: &Hello) -> io::Result<()> {
        let mut service = self.service.clone();
        let Ok(service) = service.wait_for(Option::is_some).await.map(|found| found.clone()) else { return Ok(()) };
        let Some(service) = service else { return Ok(()) };
        service.replica.lease().set_peer_lease(hello.from, Duration::from_millis(hello.lease_ms));
        let (reader, writer) = tokio::io::split(stream);
        let mut reader = BufReader::with_capacity(wire::READ_BYTES, reader);
        let (outbox, waiting) = mpsc::channel(OUTBOX_MAX);
        let mut answering = Answering::new(service.clone(), hello.from, hello.any, outbox.downgrade());
        let listed = hello.answers.then(|| service.links.inbound().list(hello.from, Channel::new(outbox.clone())));
        let reading = async {
            while let Some(frame) = wire::read(&mut reader, wire::FRAME_BYTES_MAX).await? {
                match &listed {
                    Some(listed) if frame.is_answer() => listed.answered(frame),
                    _ => answering.take(frame).await?,
                }
            }
            Ok(())
        };
        tokio::select! {
            ended = reading => ended,
            ended = write_all(writer, waiting) => ended,
        }
    }
}
