//! A TCP load balancer in front of a pair. Each connection goes to a node that answers OPTIONS with 200, and
//! is closed when the node stops doing so. The check uses SIP, because a frozen process still accepts
//! connections.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use lyncpin_node::runtime::spawn_task;
use tokio::io::{AsyncReadExt, AsyncWriteExt, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinHandle;

/// Interval and time-out of the health checks.
const REQUEST_INTERVAL_MS: u64 = 50;
const ANSWER_MS: u64 = 250;
/// A change of a node's health is known after this time.
pub(super) const DETECTION: Duration = Duration::from_millis(REQUEST_INTERVAL_MS + ANSWER_MS);
/// How long a connection waits for a healthy node.
const NO_BACKEND_MS: u64 = 2_000;

pub struct Balancer {
    address: SocketAddr,
    nodes: Arc<[Backend]>,
    round_robin: Arc<RoundRobin>,
    tasks: Vec<JoinHandle<()>>,
}

/// Which node the next connection tries first.
#[derive(Default)]
struct RoundRobin {
    next: AtomicUsize,
    /// Always the first one, instead of one after the other.
    is_over: AtomicBool,
}

struct Backend {
    address: SocketAddr,
    is_well: watch::Sender<bool>,
}

impl Drop for Balancer {
    fn drop(&mut self) {
        self.tasks.iter().for_each(JoinHandle::abort);
    }
}

impl Balancer {
    pub async fn start(listen: SocketAddr, nodes: impl IntoIterator<Item = SocketAddr>) -> io::Result<Self> {
        let listener = TcpListener::bind(listen).await?;
        let address = listener.local_addr()?;
        let backend = |address| Backend { address, is_well: watch::Sender::new(false) };
        let nodes: Arc<[Backend]> = nodes.into_iter().map(backend).collect();
        let mut tasks: Vec<_> = (0..nodes.len()).map(|nth| spawn_task(check_health(nodes.clone(), nth))).collect();
        let turn = Arc::new(RoundRobin::default());
        tasks.push(spawn_task(accept(listener, nodes.clone(), turn.clone())));
        Ok(Self { address, nodes, round_robin: turn, tasks })
    }

    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// From now on, connections go to the first healthy node, instead of to all of them alternately.
    pub fn prefer_the_first(&self) {
        self.round_robin.is_over.store(true, Ordering::Relaxed);
    }

    /// Whether each node serves, in the order given.
    pub fn health(&self) -> Vec<bool> {
        self.nodes.iter().map(|node| *node.is_well.borrow()).collect()
    }
}

async fn check_health(nodes: Arc<[Backend]>, nth: usize) {
    loop {
        let is_well = serves(nodes[nth].address).await;
        nodes[nth].is_well.send_if_modified(|was| std::mem::replace(was, is_well) != is_well);
        tokio::time::sleep(Duration::from_millis(REQUEST_INTERVAL_MS)).await;
    }
}

/// Whether a node answers OPTIONS with 200 within `ANSWER_MS`.
pub async fn serves(address: SocketAddr) -> bool {
    passes(address, "health").await
}

/// Whether the node answers [`health_check`] with 200.
pub async fn passes(address: SocketAddr, user: &str) -> bool {
    answer_to(address, user).await == Some(true)
}

/// Whether the node passes the health check, like [`passes`]. `None`: the node has not answered.
pub async fn answer_to(address: SocketAddr, user: &str) -> Option<bool> {
    tokio::time::timeout(Duration::from_millis(ANSWER_MS), send_request(address, user)).await.ok()?.ok()
}

/// An OPTIONS for this user of the node.
pub fn health_check(user: &str) -> String {
    format!(
        "OPTIONS sip:{user}@localhost SIP/2.0\r\nVia: SIP/2.0/TCP 127.0.0.1;branch=z9hG4bKhealth\r\n\
         Max-Forwards: 70\r\nFrom: <sip:balancer@localhost>;tag=health\r\nTo: <sip:{user}@localhost>\r\n\
         Call-ID: health\r\nCSeq: 1 OPTIONS\r\nContent-Length: 0\r\n\r\n"
    )
}

async fn send_request(address: SocketAddr, user: &str) -> io::Result<bool> {
    let mut stream = TcpStream::connect(address).await?;
    stream.write_all(health_check(user).as_bytes()).await?;
    let mut answer = [0; 12];
    stream.read_exact(&mut answer).await?;
    Ok(&answer == b"SIP/2.0 200 ")
}

async fn accept(listener: TcpListener, nodes: Arc<[Backend]>, turn: Arc<RoundRobin>) {
    while let Ok((client, _)) = listener.accept().await {
        spawn_task(run_connection(client, nodes.clone(), turn.clone()));
    }
}

async fn run_connection(mut client: TcpStream, nodes: Arc<[Backend]>, turn: Arc<RoundRobin>) {
    let started_at = tokio::time::Instant::now();
    while started_at.elapsed() < Duration::from_millis(NO_BACKEND_MS) {
        let first = match turn.is_over.load(Ordering::Relaxed) {
            false => turn.next.fetch_add(1, Ordering::Relaxed),
            true => 0,
        };
        let in_turn = (0..nodes.len()).map(|n| &nodes[(first + n) % nodes.len()]);
        let Some(node) = in_turn.into_iter().find(|node| *node.is_well.borrow()) else {
            tokio::time::sleep(Duration::from_millis(5)).await;
            continue;
        };
        let mut is_well = node.is_well.subscribe();
        let Ok(mut server) = TcpStream::connect(node.address).await else {
            node.is_well.send_replace(false);
            continue;
        };
        // Fails if the client has disconnected.
        let _ = (client.set_nodelay(true), server.set_nodelay(true));
        tokio::select! {
            _ = copy_bidirectional(&mut client, &mut server) => {}
            _ = is_well.wait_for(|is_well| !*is_well) => {}
        }
        return;
    }
}
