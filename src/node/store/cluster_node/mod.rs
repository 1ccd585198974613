//! This node as a member of the cluster: its voter, on its own runtime, and the messages between nodes.

pub mod certificates;
mod clocks;
pub mod health;
pub mod recovery;

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures_util::future::BoxFuture;
use lyncpin_cluster::backup;
use lyncpin_cluster::membership::{self, node_number};
pub use lyncpin_cluster::node::{FEATURE_LEVEL, Status};
use lyncpin_cluster::node::{Node, NodeOptions, StartError};
use lyncpin_cluster::peer::{Relay, Security};
use lyncpin_cluster::raft::{Role, Timers, Voter};
use lyncpin_cluster::replica::Replica;
use lyncpin_cluster::wire::Kind;
use lyncpin_config::{Cluster, Config, LastGood, Machine, Pace, VoterRole};
use parking_lot::Mutex;
use tokio::runtime::{Builder, Handle, Runtime};
use tokio::sync::watch;
use tokio::time::Instant;

use super::pair_clock::PairClock;
use super::{
    Command, CommitError, CommitRefused, FencedStore, Incarnation, LocalVoter, PeerHandler, Peers, Records, Reply,
    Watch,
};

/// Time-out of a status request: an unreachable node must not delay the administrator.
const STATUS_TIMEOUT_MS: u64 = 500;

/// Reports this node's status to the other nodes.
pub trait StatusSource: Send + Sync + 'static {
    /// The node's status, as JSON.
    fn status(&self) -> Vec<u8>;

    /// Runs before [`Self::status`]. Neither may block, because they run on a thread of consensus.
    fn refresh(&self) -> BoxFuture<'_, ()>;
}

/// Why this node cannot start its voter or join the cluster.
#[derive(Debug, thiserror::Error)]
pub enum ClusterNodeError {
    #[error(transparent)]
    Start(#[from] StartError),
    #[error("the threads of the cluster cannot be started")]
    Threads(#[source] std::io::Error),
    #[error("the certificates of the voters cannot be used")]
    Certificates(#[source] std::io::Error),
    #[error("[cluster] names no voter with this node's id")]
    NotAVoter,
    #[error("the cluster does not accept this node")]
    Join(#[from] CommitError),
}

/// Clones are handles to the same node.
#[derive(Clone)]
pub struct ClusterNode(Arc<Shared>);

/// The running voter and its settings, which all clones of a `ClusterNode` share.
struct Shared {
    node: Node,
    handlers: Handlers,
    cluster: String,
    security: Security,
    /// The files of `security`, and how often they were reloaded.
    tls: certificates::Files,
    copies: LastGood,
    /// Why copies of the files are in use.
    trouble: Mutex<Option<String>>,
    reloads: AtomicUsize,
    clock: Arc<PairClock>,
    clock_task: tokio::task::JoinHandle<()>,
    threads: Threads,
}

/// Set once the node has started.
#[derive(Clone, Default)]
struct Handlers {
    peer_handler: Arc<Mutex<Option<Arc<dyn PeerHandler>>>>,
    status_source: Arc<Mutex<Option<Arc<dyn StatusSource>>>>,
}

/// Passes requests of the other voters to the gateway.
struct PeerRequests {
    handlers: Handlers,
    names: BTreeMap<u64, String>,
    clock: Arc<PairClock>,
}

impl Relay for PeerRequests {
    fn handle(&self, from: u64, body: Vec<u8>) -> BoxFuture<'static, Result<Vec<u8>, String>> {
        if body == clocks::REQUEST {
            let answer = serde_json::to_vec(&self.clock.reading()).map_err(|error| error.to_string());
            return Box::pin(async { answer });
        }
        let from = membership::node_number(from);
        let name = self.names.get(&from).cloned().unwrap_or_else(|| Cluster::voter_name(from as u32));
        let peer_handler = self.handlers.peer_handler.lock().clone();
        match peer_handler {
            Some(peer_handler) => peer_handler.handle(name, body),
            None => Box::pin(async { Err("this node is starting".to_owned()) }),
        }
    }

    fn status(&self) -> BoxFuture<'static, Vec<u8>> {
        let status_source = self.handlers.status_source.lock().clone();
        Box::pin(async move {
            let Some(source) = status_source else { return Vec::new() };
            source.refresh().await;
            source.status()
        })
    }
}

pub fn timers_of(pace: Pace) -> Timers {
    match pace {
        Pace::Default => Timers::DEFAULT,
        Pace::Lan => Timers::LAN,
        Pace::Wan => Timers::WAN,
    }
}

impl ClusterNode {
    /// Starts the voter that this node is in the configuration. The first start waits until all voters are
    /// running.
    pub async fn start(config: &Config) -> Result<Self, ClusterNodeError> {
        let local_voter =
            config.cluster.voter.iter().find(|voter| voter.id == config.node.id).ok_or(ClusterNodeError::NotAVoter)?;
        let tls = tls_files(&config.cluster);
        let copies = LastGood::of(config);
        certificates::until_key_answers(&tls).await;
        let (security, failure) = certificates::at_start(&tls, u64::from(local_voter.id), &copies)?;
        let listen = address(&local_voter.address).await?;
        let threads = Threads::start().map_err(ClusterNodeError::Threads)?;

        let voters: BTreeMap<u64, Voter> =
            config.cluster.voter.iter().map(|one| (u64::from(one.id), voter(one))).collect();
        let unlisted = config.unlisted_voters().map_err(StartError::from)?;
        let unlisted = unlisted.iter().map(|one| (u64::from(one.id), voter(one))).collect();
        let handlers = Handlers::default();
        let clock = clocks::start(&security);
        let names = voters.iter().map(|(id, voter)| (*id, voter.name.clone())).collect();
        let options = NodeOptions {
            cluster_id: config.cluster.name.clone(),
            id: u64::from(local_voter.id),
            name: Cluster::voter_name(local_voter.id),
            role: role(local_voter.role),
            listen,
            voters,
            unlisted,
            folder: config.node.data_dir.clone(),
            security: security.clone(),
            timers: timers_of(config.cluster.pace),
            runtime: threads.handle.clone(),
            relay: Arc::new(PeerRequests { handlers: handlers.clone(), names, clock: clock.clone() }),
        };

        let started = threads.handle.spawn(Node::start(options)).await;
        let node = started.map_err(|error| ClusterNodeError::Threads(io::Error::other(error)))??;
        let cluster = config.cluster.name.clone();
        let clock_task = threads.handle.spawn(clocks::follow(node.clone(), clock.clone(), config.is_witness()));
        Ok(Self(Arc::new(Shared {
            node,
            handlers,
            cluster,
            security,
            tls,
            copies,
            trouble: Mutex::new(failure),
            reloads: AtomicUsize::new(0),
            clock,
            clock_task,
            threads,
        })))
    }

    /// Joins with a new incarnation. Retries until the cluster accepts it: a quorum may still be starting.
    pub async fn join(&self) -> Result<Records, CommitRefused> {
        let store: Arc<dyn FencedStore> = Arc::new(self.0.node.replica().clone());
        let name = self.name();
        let mut failed = self.failed();
        loop {
            let joined = tokio::select! {
                biased;
                Ok(reason) = failed.wait_for(Option::is_some) => {
                    tracing::error!(reason = reason.as_deref(), "exiting");
                    return Err(CommitRefused::Failed(CommitError::Closed));
                }
                joined = Records::join(store.clone(), &name) => joined,
            };
            match joined {
                Ok(records) => {
                    self.0.node.set_incarnation(records.incarnation());
                    return Ok(records);
                }
                Err(CommitRefused::Failed(error)) if error != CommitError::Closed => {
                    tracing::info!(reason = %error, "waiting for a quorum of the cluster");
                    tokio::time::sleep(Duration::from_millis(100)).await;
                }
                Err(error) => return Err(error),
            }
        }
    }

    pub fn name(&self) -> String {
        Cluster::voter_name(u32::try_from(membership::node_number(self.0.node.id())).unwrap_or_default())
    }

    /// Receives the messages of the other nodes.
    pub fn set_peer_handler(&self, peer_handler: Arc<dyn PeerHandler>) {
        *self.0.handlers.peer_handler.lock() = Some(peer_handler);
    }

    /// Replaces the source of the status that other nodes can request.
    pub fn set_status_source(&self, status_source: Arc<dyn StatusSource>) {
        *self.0.handlers.status_source.lock() = Some(status_source);
    }

    /// The cluster's name and epoch.
    pub fn cluster(&self) -> (String, u64) {
        (self.0.cluster.clone(), self.0.node.identity().epoch)
    }

    /// Reads the certificates between voters again. `Err`: the former ones stay in use.
    pub fn reload_certificates(&self) -> io::Result<()> {
        self.0.security.reload()?;
        self.0.reloads.fetch_add(1, Ordering::Relaxed);
        certificates::keep(&self.0.tls, &self.0.copies);
        *self.0.trouble.lock() = None;
        Ok(())
    }

    /// Why copies of the last good certificates are in use. `None`: the files themselves are.
    pub fn certificate_failure(&self) -> Option<String> {
        self.0.trouble.lock().clone()
    }

    /// The status of every other voter; `None`: it did not answer.
    pub async fn peer_statuses(&self) -> BTreeMap<u64, Option<Vec<u8>>> {
        let local_id = self.0.node.id();
        let mut asking = Vec::new();
        for id in self.0.node.voters().into_keys() {
            if id != local_id {
                asking.push(async move { (id, self.peer_status(id).await) });
            }
        }
        futures_util::future::join_all(asking).await.into_iter().collect()
    }

    /// `None`: the voter does not answer, or has no status yet.
    async fn peer_status(&self, id: u64) -> Option<Vec<u8>> {
        let link = self.0.node.links().to(id)?;
        let asking = async move { link.request(Kind::Status, &[], Duration::from_millis(STATUS_TIMEOUT_MS)).await };
        match self.0.threads.handle.spawn(asking).await {
            Ok(Ok(status)) if !status.is_empty() => Some(status),
            _ => None,
        }
    }

    /// Adds a voter. It replaces the former voter of its node number.
    pub async fn add_voter(&self, id: u64, address: &str, is_witness: bool) -> io::Result<()> {
        let role = if is_witness { Role::Witness } else { Role::Data };
        let number = u32::try_from(membership::node_number(id)).unwrap_or_default();
        let voter = Voter { name: Cluster::voter_name(number), address: address.to_owned(), role };
        let node = self.0.node.clone();
        self.on_runtime(async move { node.add(id, voter).await }).await
    }

    /// Removes a voter permanently.
    pub async fn remove_voter(&self, id: u64) -> io::Result<()> {
        let node = self.0.node.clone();
        self.on_runtime(async move { node.remove(id).await }).await
    }

    /// Whether every node supports this feature level. Checked before anything newer is written or sent.
    pub fn allows(&self, level: u32) -> bool {
        self.0.node.allows(level)
    }

    /// Raises the feature level of the cluster. Returns the level in force.
    pub async fn raise(&self, level: u32) -> io::Result<u32> {
        match self.0.node.replica().propose(Command::Raise { level }).await.map_err(io::Error::other)? {
            Reply::Raised { level } => Ok(level),
            other => Err(io::Error::other(format!("it was answered {other:?}"))),
        }
    }

    async fn on_runtime<T: Send + 'static>(
        &self,
        work: impl Future<Output = io::Result<T>> + Send + 'static,
    ) -> io::Result<T> {
        self.0.threads.handle.spawn(work).await.map_err(io::Error::other)?
    }

    /// Transfers the leadership to the voter of this name, if this node is the leader.
    pub async fn transfer_leadership_to(&self, name: &str) {
        let node = self.0.node.clone();
        let Some(id) = node.named(name) else { return };
        if !node.replica().is_leader() {
            return;
        }
        // Err: it is not the leader any more.
        let _ = self.on_runtime(async move { node.hand_over(id).await }).await;
    }

    /// Whether this node has had a connection to this voter since it started.
    pub fn was_connected_to(&self, id: u64) -> bool {
        self.0.node.links().to(id).is_some_and(|link| link.peer_hello().is_some())
    }

    /// The name and the version of each voter that is rejected as too old.
    pub fn outdated_voters(&self) -> Vec<(String, String)> {
        let links = self.0.node.links();
        let others = self.0.node.voters().into_iter().filter(|(id, _)| *id != self.0.node.id());
        others.filter_map(|(id, voter)| Some((voter.name, links.to(id)?.outdated_version()?))).collect()
    }

    /// Whether a peer was lost within this time: it may be restarting.
    pub fn lost_peer_within(&self, time: Duration) -> bool {
        self.0.node.lost().is_some_and(|(_, received)| received.elapsed() < time)
    }

    /// Changes applied on this node from now on.
    pub fn watch(&self) -> Watch {
        self.0.node.replica().watch()
    }

    /// The name of the witness.
    pub fn witness(&self) -> Option<String> {
        self.status().voters.into_values().find(|voter| voter.role == Role::Witness).map(|voter| voter.name)
    }

    pub fn status(&self) -> Status {
        self.0.node.status()
    }

    /// Becomes `Some` with the reason if the store fails: the process must exit.
    pub fn failed(&self) -> watch::Receiver<Option<String>> {
        self.0.node.failed()
    }

    /// Hands the leadership over and stops the voter, its listener last.
    pub async fn stop(&self) {
        self.0.clock_task.abort();
        let node = self.0.node.clone();
        // Err: it panicked. That stops it, too.
        let _ = self.0.threads.handle.spawn(async move { node.stop().await }).await;
    }
}

impl Peers for ClusterNode {
    fn own_name(&self) -> String {
        self.name()
    }

    fn may_act(&self) -> bool {
        self.0.node.may_act()
    }

    fn lease_remaining(&self) -> Duration {
        self.0.node.replica().lease().remaining()
    }

    fn other_data_nodes(&self) -> Vec<String> {
        let local_id = self.0.node.id();
        let mut names = Vec::new();
        for (id, voter) in self.0.node.voters() {
            if id != local_id && voter.role == Role::Data {
                names.push(voter.name);
            }
        }
        names
    }

    fn send(&self, to: &str, message: Vec<u8>, timeout: Duration) -> BoxFuture<'static, Result<Vec<u8>, String>> {
        let id = self.0.node.named(to);
        let link = id.and_then(|id| self.0.node.links().to(id));
        let runtime = self.0.threads.handle.clone();
        Box::pin(async move {
            let Some(link) = link else { return Err("it is not known".to_owned()) };
            let task = runtime.spawn(async move { link.request(Kind::Relay, &message, timeout).await });
            match task.await {
                Ok(answer) => answer.map_err(|error| error.to_string()),
                Err(error) => Err(error.to_string()),
            }
        })
    }

    fn last_contact(&self, lost: Incarnation) -> Option<Instant> {
        let (incarnation, at) = self.0.node.lost()?;
        if incarnation == lost { Some(at) } else { None }
    }
}

fn voter(one: &lyncpin_config::Voter) -> Voter {
    Voter { name: Cluster::voter_name(one.id), address: one.address.clone(), role: role(one.role) }
}

fn role(role: VoterRole) -> Role {
    match role {
        VoterRole::Data => Role::Data,
        VoterRole::Witness => Role::Witness,
    }
}

async fn address(text: &str) -> Result<SocketAddr, ClusterNodeError> {
    let found = lyncpin_cluster::dns::lookup_with_port(text).await.map_err(StartError::from)?.into_iter().next();
    found.ok_or_else(|| StartError::from(std::io::Error::other(format!("{text} has no address"))).into())
}

/// Certificate, key and authority.
fn tls_files(cluster: &Cluster) -> Option<[PathBuf; 3]> {
    let tls = &cluster.tls;
    Some([tls.cert.clone()?, tls.key.clone()?, tls.ca.clone()?])
}

impl ClusterNode {
    /// All records at one moment, in the format of a backup file.
    pub async fn backup(&self) -> Result<Vec<u8>, CommitError> {
        self.0.node.replica().catch_up().await?;
        Ok(backup::write(self.0.node.replica().records().machine().snapshot()))
    }
}

// The voter continues while the node changes between serving in the pair and serving alone.

impl ClusterNode {
    /// Rejects the messages of other nodes until the next [`ClusterNode::set_peer_handler`].
    pub fn clear_peer_handler(&self) {
        *self.0.handlers.peer_handler.lock() = None;
    }
}

impl LocalVoter for ClusterNode {
    fn name(&self) -> String {
        Self::name(self)
    }

    fn replica(&self) -> &Replica {
        self.0.node.replica()
    }

    async fn join(&self) -> Result<Records, CommitRefused> {
        Self::join(self).await
    }

    fn is_needed_for_quorum(&self) -> bool {
        self.0.node.voters().len() <= 2
    }

    async fn set_time(&self, records: &Records) -> i64 {
        self.adopt_time(records).await
    }

    fn keep_time(&self) {
        self.0.clock.leave();
    }
}

impl ClusterNode {
    /// In the order of their numbers. A machine that replaces another one is listed from when it votes.
    pub fn machines(&self) -> Vec<Machine> {
        let node = &self.0.node;
        let present = node.voters().into_iter().filter(|(id, voter)| node.named(&voter.name) == Some(*id));
        let by_number: BTreeMap<_, _> = present.map(|(id, voter)| (number_of(id), voter)).collect();
        by_number
            .into_iter()
            .map(|(number, voter)| Machine { number, address: voter.address, is_witness: voter.role == Role::Witness })
            .collect()
    }

    /// Includes this node's.
    pub async fn answering_numbers(&self) -> Vec<u32> {
        let others = self.peer_statuses().await.into_iter().filter_map(|(id, status)| status.map(|_| id));
        others.chain([self.0.node.id()]).map(number_of).collect()
    }

    /// False while a new machine catches up: the membership that it has may be an old one.
    pub fn is_listed(&self) -> bool {
        self.0.node.voters().contains_key(&self.0.node.id())
    }

    pub fn own_address(&self) -> IpAddr {
        self.0.node.address().ip()
    }
}

fn number_of(id: u64) -> u32 {
    u32::try_from(node_number(id)).unwrap_or_default()
}

// The threads for consensus, its disk and its network. Session threads never wait for them.

const COUNT: usize = 2;

/// Unlike a [`Runtime`], this may be dropped inside a task: by a failed start, or by one that a signal interrupts.
struct Threads {
    pub handle: Handle,
    runtime: Option<Runtime>,
}

impl Threads {
    pub fn start() -> io::Result<Self> {
        let runtime = Builder::new_multi_thread().worker_threads(COUNT).thread_name("cluster").enable_all().build()?;
        Ok(Self { handle: runtime.handle().clone(), runtime: Some(runtime) })
    }
}

impl Drop for Threads {
    fn drop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}
