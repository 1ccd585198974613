//! One complete voter: store, listener, links, consensus, and the tasks that fence lost nodes and cut the log.

mod ending;
mod exclusion;
pub mod failure_detector;
mod housekeeping;
mod join;
mod opening;
pub mod watchdog;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use openraft::async_runtime::WatchReceiver;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::runtime::Handle;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;
use tokio::time::Instant;
use utoipa::ToSchema;

use self::exclusion::Note;
use self::opening::{ClusterListener, Discovered, Discovery, Opened, hello};
use crate::log::identity::Identity;
use crate::log::{Log, store_folder};
use crate::machine::{Command, Reply};
use crate::membership;
use crate::peer::{Acceptor, Links, Relay, Security, Service};
use crate::raft::{Role, Timers, Voter};
use crate::record::Incarnation;
use crate::replica::{Parts, Replica};
use crate::runtime::{ends_node_by_panic, spawn_task};
use crate::store::{CommitError, FencedStore};
use crate::wire::StopNotice;

/// The highest feature level that this version supports. Its features may be used only when [`Node::allows`] it.
pub const FEATURE_LEVEL: u32 = 5;
/// The feature level that every accepted voter supports. Its features need no check, and a leader raises a lower level to it.
const FEATURE_LEVEL_MIN: u32 = 4;
const STOP_NOTICES_MAX: usize = 64;
/// Pause between two requests to the same successor.
const HAND_OVER_AGAIN_MS: u64 = 50;
/// By then a successful election has finished.
const HAND_OVER_MS: u64 = 500;

pub struct NodeOptions {
    pub cluster_id: String,
    pub id: u64,
    pub name: String,
    pub role: Role,
    /// Address of this node's listener for the other voters.
    pub listen: SocketAddr,
    /// Every voter in the configuration, by node number, including this one.
    pub voters: BTreeMap<u64, Voter>,
    /// Further voters that the configuration does not list. A node with an empty store asks them, too. Unlike configured
    /// addresses, theirs never replace those in the membership.
    pub unlisted: BTreeMap<u64, Voter>,
    pub folder: PathBuf,
    pub security: Security,
    pub timers: Timers,
    /// A multi-thread runtime that only consensus uses.
    pub runtime: Handle,
    pub relay: Arc<dyn Relay>,
}

#[derive(Debug, thiserror::Error)]
pub enum StartError {
    #[error("{}", damaged_text(.reason, .aside))]
    Damaged { reason: String, aside: PathBuf },
    #[error(
        "the store in {} is of cluster {}, node {}; the configuration has cluster {cluster_id}, node {id}",
        .folder.display(), .found.cluster_id, .found.node_id
    )]
    Foreign { folder: PathBuf, found: Identity, cluster_id: String, id: u64 },
    #[error(
        "the cluster is at feature level {level} and this version ({}) understands {FEATURE_LEVEL} at most: install the version \
         that the other nodes run",
        env!("CARGO_PKG_VERSION")
    )]
    TooOld { level: u32 },
    #[error("the store in {} is open in another process", .folder.display())]
    InUse { folder: PathBuf },
    #[error("without TLS every voter must be on this machine; {address} is not")]
    PlainBeyondLoopback { address: String },
    #[error("the cluster listener {address} cannot be opened")]
    Listen { address: SocketAddr, source: io::Error },
    #[error("the voter cannot be started")]
    Io(#[from] io::Error),
}

fn damaged_text(reason: &str, aside: &Path) -> String {
    format!(
        "the record store is damaged ({reason}); it is kept in {} and this node does not vote. Look at its disk, then start it with \
         an empty data folder: the other nodes, or a backup, hold all that was acknowledged",
        aside.display()
    )
}

/// Clones are the same voter.
#[derive(Clone)]
pub struct Node(Arc<Inner>);

struct Inner {
    options: Fixed,
    local: Arc<LocalNode>,
    log: Log,
    links: Links,
    acceptor: Mutex<Option<Acceptor>>,
    address: SocketAddr,
    tasks: Mutex<Vec<JoinHandle<()>>>,
    exit_reason: watch::Sender<Option<String>>,
    folder: PathBuf,
    lost_backups: Vec<PathBuf>,
}

struct Fixed {
    id: u64,
    role: Role,
    identity: Identity,
}

impl Node {
    /// Opens or creates the store, listens, and takes part in consensus. If the store is empty, this waits until the
    /// other voters have reported whether the cluster exists: only they record whether this node has voted before.
    pub fn start(mut options: NodeOptions) -> BoxFuture<'static, Result<Self, StartError>> {
        let configured = options.voters.iter().map(|(id, voter)| (*id, voter.address.clone())).collect();
        options.voters.append(&mut options.unlisted);
        // An `async fn` is compiled in each crate that awaits it. This one would take all of openraft there.
        Box::pin(Self::open_or_join(options, configured))
    }

    async fn open_or_join(mut options: NodeOptions, configured: BTreeMap<u64, String>) -> Result<Self, StartError> {
        // With certificates no names are resolved here: the name of a voter that is down may not resolve now.
        let plain = options.voters.values().filter(|_| matches!(options.security, Security::Loopback));
        for voter in plain {
            let found = tokio::net::lookup_host(&voter.address).await.map(Iterator::collect::<Vec<_>>);
            if !found.is_ok_and(|addresses| options.security.is_enough_for(&addresses)) {
                return Err(StartError::PlainBeyondLoopback { address: voter.address.clone() });
            }
        }
        refuse_if_too_old(store_folder::feature_level(&options.folder))?;
        let note = Note::read(&options.folder);
        if let Some(note) = &note {
            note.carry_out(&options.folder).await?;
            options.voters = note.voters().into_iter().chain(options.voters).collect();
        }
        let opened = opening::open(&options.folder, &options.cluster_id, options.id).await?;
        if !opened.is_blank {
            return Self::begin(options, configured, opened.log, opened.identity, None, StartMode::Resume).await;
        }
        let opened = match opened.identity.node_id == options.id {
            true => opened,
            // An interrupted start created it under a new id.
            false => {
                let damaged = opened.damaged.clone();
                let (log, identity) = opening::replace_unused(opened, &options.folder, options.id, 0).await?;
                Opened { log, identity, is_blank: true, damaged }
            }
        };
        let others: BTreeSet<u64> = options.voters.keys().copied().filter(|id| *id != options.id).collect();
        if let (true, Some((reason, aside))) = (others.is_empty(), &opened.damaged) {
            return Err(StartError::Damaged { reason: reason.clone(), aside: aside.clone() });
        }
        let boot_nonce = getrandom::u64().map_err(|error| io::Error::other(error.to_string()))?.max(1);
        let listener = ClusterListener::open(&options, &opened.identity, boot_nonce).await?;
        let links = Links::new(options.security.clone(), listener.hello.clone(), mpsc::channel(1).0);
        let discovery = Discovery::to(&links, &options.voters, options.id);
        match discovery.request(opened.damaged.is_some() || note.is_some()).await {
            Discovered::AllBlank { boot_nonces, understand } => {
                links.close();
                let mode = StartMode::Bootstrap { boot_nonces, feature_level: understand.min(FEATURE_LEVEL) };
                Self::begin(options, configured, opened.log, opened.identity, Some(listener), mode).await
            }
            Discovered::Exists { epoch, feature_level } => {
                refuse_if_too_old(feature_level)?;
                // Messages for the node's first id must not reach the node that now starts under a new one.
                listener.acceptor.stop().await;
                let id = membership::fresh_id(options.id)?;
                tracing::warn!(seat = options.id, id, "this node has no records and asks to join under a new id");
                let (log, identity) = opening::replace_unused(opened, &options.folder, id, epoch).await?;
                let listener = ClusterListener::open(&options, &identity, boot_nonce).await?;
                let links = Links::new(options.security.clone(), listener.hello.clone(), mpsc::channel(1).0);
                let discovery = Discovery::to(&links, &options.voters, options.id);
                Self::begin(options, configured, log, identity, Some(listener), StartMode::Join { discovery }).await
            }
        }
    }

    /// `listener`: of a node with an empty store. Any other node listens only after it has recovered its vote.
    async fn begin(
        options: NodeOptions,
        configured: BTreeMap<u64, String>,
        log: Log,
        identity: Identity,
        listener: Option<ClusterListener>,
        mode: StartMode,
    ) -> Result<Self, StartError> {
        let NodeOptions { role, timers, ref voters, .. } = options;
        let hello = listener.as_ref().map_or_else(|| hello(&options, &identity, 0), |listener| listener.hello.clone());
        let id = identity.node_id;
        let (stop_notice_sender, stop_notices) = mpsc::channel(STOP_NOTICES_MAX);
        let links = Links::with(options.security.clone(), hello, stop_notice_sender, configured);
        links.also_try(voters);
        if let StartMode::Bootstrap { .. } = &mode {
            for (other, voter) in voters.iter().filter(|(other, _)| **other != id) {
                links.add_peer(*other, &voter.address);
            }
        }
        let parts = Parts {
            id,
            role,
            timers,
            log: log.clone(),
            network: links.clone(),
            snapshots: Arc::new(log.snapshots()),
            peers: Arc::new(links.clone()),
            runtime: options.runtime.clone(),
        };
        let replica = Replica::build(parts).await?;
        if let Some(exclusion) = Note::read(&options.folder).as_ref().and_then(|note| note.about(&identity)) {
            tracing::error!("this machine was replaced or removed, and takes no part; switch it off");
            replica.exclude(exclusion.clone());
        }
        let ClusterListener { acceptor, service_sender, .. } = match listener {
            Some(listener) => listener,
            None => ClusterListener::open(&options, &identity, 0).await?,
        };
        let NodeOptions { name, voters, folder, relay, .. } = options;
        let address = acceptor.address();
        let begun_with = match &mode {
            StartMode::Bootstrap { boot_nonces, .. } => Some(boot_nonces.clone()),
            StartMode::Resume | StartMode::Join { .. } => None,
        };
        let service = Service { replica: replica.clone(), relay, links: links.clone(), begun_with };
        let service = Arc::new(service);
        links.inbound().answer_with(&service);
        service_sender.send_replace(Some(service));
        replica.run();
        let local_voter = voters.get(&membership::node_number(id)).cloned();
        if let StartMode::Bootstrap { feature_level, .. } = mode
            && voters.keys().next() == Some(&id)
        {
            replica.raft().initialize(voters).await.map_err(io::Error::other)?;
            // A new cluster has no older version to return to. Not awaited: the leader or an operator can raise it later.
            drop(replica.propose(Command::Raise { level: feature_level }));
        }
        let node = Self(Arc::new(Inner {
            options: Fixed { id, role, identity },
            local: Arc::new(LocalNode::new(replica, name)),
            log,
            links,
            acceptor: Mutex::new(Some(acceptor)),
            address,
            tasks: Mutex::default(),
            exit_reason: watch::Sender::new(None),
            lost_backups: exclusion::lost_backups(&folder),
            folder,
        }));
        node.start_background_tasks(stop_notices, service_sender);
        let asking = match (mode, local_voter) {
            (StartMode::Join { discovery }, Some(local_voter)) => {
                node.begin_task("joining the cluster", join::request_membership(node.clone(), discovery, local_voter))
            }
            _ => node.begin_task("asking to vote", join::request_promotion(node.clone())),
        };
        node.0.tasks.lock().push(asking);
        Ok(node)
    }

    fn start_background_tasks(
        &self,
        stop_notices: mpsc::Receiver<(u64, StopNotice)>,
        service: watch::Sender<Option<Arc<Service>>>,
    ) {
        let tasks = vec![
            self.begin_task("failure detector", failure_detector::watch(self.0.local.clone(), stop_notices)),
            self.begin_task("watchdog", watchdog::watch(self.0.local.clone())),
            self.begin_task("probes", self.replica().clone().watch_health(self.0.log.clone())),
            self.begin_task("standings", self.replica().clone().compare_voter_states()),
            self.begin_task("housekeeping", housekeeping::keep(self.clone())),
            self.begin_task("links", join::watch(self.clone())),
            self.begin_task("address", join::announce_address(self.clone())),
            self.begin_task("membership", join::finish_changes(self.clone())),
            self.begin_task("failure of the store", ending::end_when_it_must(self.clone())),
            // Keeps `service` alive: the listener answers requests while it exists.
            spawn_task(async move { service.closed().await }),
        ];
        *self.0.tasks.lock() = tasks;
    }

    /// The node cannot run without this task: if it panics, the node exits.
    fn begin_task(&self, name: &'static str, task: impl Future<Output = ()> + Send + 'static) -> JoinHandle<()> {
        spawn_task(ends_node_by_panic(name, self.0.exit_reason.clone(), task))
    }

    pub fn id(&self) -> u64 {
        self.0.options.id
    }

    pub fn address(&self) -> SocketAddr {
        self.0.address
    }

    pub fn replica(&self) -> &Replica {
        self.0.local.replica()
    }

    pub fn links(&self) -> &Links {
        &self.0.links
    }

    /// `Some` with the reason if this node must exit: its store failed, or the cluster continues without that store.
    pub fn failed(&self) -> watch::Receiver<Option<String>> {
        self.0.exit_reason.subscribe()
    }

    /// Joins with a new incarnation, which inherits this node's records.
    pub async fn join(&self) -> Result<Incarnation, CommitError> {
        self.0.local.join().await
    }

    /// The incarnation for which the failure detector fences others.
    pub fn set_incarnation(&self, incarnation: Incarnation) {
        self.0.local.set_incarnation(incarnation);
    }

    pub fn incarnation(&self) -> Option<Incarnation> {
        self.0.local.incarnation()
    }

    /// Whether every node of the cluster supports this feature level.
    pub fn allows(&self, level: u32) -> bool {
        level <= self.0.local.replica().records().machine().feature_level()
    }

    pub fn may_act(&self) -> bool {
        self.0.local.may_act()
    }

    /// The last incarnation this node fenced, and when it last answered.
    pub fn lost(&self) -> Option<(Incarnation, Instant)> {
        self.0.local.lost()
    }

    /// Hands the leadership to another voter, if this one has it, and waits until another one leads. The successor
    /// accepts only after it has flushed the whole log. Nothing is committed meanwhile, so the request is
    /// repeated until it succeeds.
    pub async fn hand_over(&self, to: u64) -> io::Result<()> {
        let replica = self.0.local.replica();
        let is_led_by_another = || replica.leader().is_some_and(|leader| leader != replica.id());
        let asking = async {
            while !is_led_by_another() {
                replica.raft().trigger().transfer_leader(to).await.map_err(io::Error::other)?;
                let sent_at = Instant::now();
                while !is_led_by_another() && sent_at.elapsed() < Duration::from_millis(HAND_OVER_AGAIN_MS) {
                    tokio::time::sleep(Duration::from_millis(1)).await;
                }
            }
            Ok(())
        };
        let result = tokio::time::timeout(Duration::from_millis(HAND_OVER_MS), asking).await;
        result.unwrap_or_else(|_| Err(io::Error::new(io::ErrorKind::TimedOut, format!("node {to} did not take over"))))
    }

    /// Adds a new voter, after it has caught up. It replaces another one of the same node number.
    pub async fn add(&self, id: u64, voter: Voter) -> io::Result<()> {
        membership::change(self.0.local.replica(), &self.0.links, membership::Change::Admit { id, voter }).await
    }

    /// Removes a voter permanently.
    pub async fn remove(&self, id: u64) -> io::Result<()> {
        membership::change(self.0.local.replica(), &self.0.links, membership::Change::Remove { id }).await
    }

    pub fn voters(&self) -> BTreeMap<u64, Voter> {
        membership::nodes_of(self.0.local.replica())
    }

    /// The id under which the node of this name votes now, not one that it used before.
    pub fn named(&self, name: &str) -> Option<u64> {
        self.0.local.named(name)
    }

    /// The cluster this store belongs to.
    pub fn identity(&self) -> &Identity {
        &self.0.options.identity
    }
}

fn refuse_if_too_old(level: u32) -> Result<(), StartError> {
    if level > FEATURE_LEVEL { Err(StartError::TooOld { level }) } else { Ok(()) }
}

/// How a node starts to take part.
enum StartMode {
    /// It has a store.
    Resume,
    /// It founds a new cluster together with all other voters.
    Bootstrap { boot_nonces: BTreeSet<u64>, feature_level: u32 },
    /// The cluster exists, but this node is not a member.
    Join { discovery: Discovery },
}

/// This voter, for its own tasks: the replica, and the incarnation it has joined with.
pub struct LocalNode {
    replica: Replica,
    /// The node's name in the configuration.
    name: String,
    incarnation: Mutex<Option<Incarnation>>,
    /// The last incarnation this node fenced, and when it last answered.
    lost: Mutex<Option<(Incarnation, Instant)>>,
}

impl LocalNode {
    pub fn new(replica: Replica, name: String) -> Self {
        Self { replica, name, incarnation: Mutex::default(), lost: Mutex::default() }
    }

    pub fn replica(&self) -> &Replica {
        &self.replica
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    /// Joins with a new incarnation, which inherits this node's records.
    pub async fn join(&self) -> Result<Incarnation, CommitError> {
        match self.replica.propose(Command::Join { node: self.name.as_str().into() }).await? {
            Reply::Joined { incarnation, .. } => {
                self.set_incarnation(incarnation);
                Ok(incarnation)
            }
            _ => Err(CommitError::Lost),
        }
    }

    /// The incarnation for which the failure detector fences others.
    pub fn set_incarnation(&self, incarnation: Incarnation) {
        *self.incarnation.lock() = Some(incarnation);
    }

    pub fn incarnation(&self) -> Option<Incarnation> {
        *self.incarnation.lock()
    }

    /// Whether this incarnation may carry out effects: its lease is valid, and it is not known to be fenced.
    pub fn may_act(&self) -> bool {
        let is_live = |local_incarnation| self.replica.records().machine().is_live(local_incarnation);
        self.replica.may_act() && self.incarnation().is_none_or(is_live)
    }

    /// This node is about to fence an incarnation that last answered at this time.
    pub(crate) fn set_lost(&self, incarnation: Incarnation, received: Instant) {
        *self.lost.lock() = Some((incarnation, received));
    }

    pub fn lost(&self) -> Option<(Incarnation, Instant)> {
        *self.lost.lock()
    }

    pub fn voters(&self) -> BTreeMap<u64, Voter> {
        membership::nodes_of(&self.replica)
    }

    /// The id under which the node of this name votes now, not one that it used before.
    pub fn named(&self, name: &str) -> Option<u64> {
        membership::named(&self.replica, name)
    }
}

/// A line of 2 Mbit/s carries this in a second.
const MISSING_BYTES_MAX: u64 = 256 * 1024;

/// A voter, as reported by itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Status {
    pub id: u64,
    pub name: String,
    #[schema(inline)]
    pub role: Role,
    #[schema(required)]
    pub leader: Option<u64>,
    pub term: u64,
    /// Its lease holds: it has contact with a quorum, or with the leader.
    pub may_act: bool,
    /// The number of its current start; `None`: a witness has none.
    #[schema(required)]
    pub incarnation: Option<u64>,
    #[schema(required)]
    pub applied: Option<u64>,
    #[schema(required)]
    pub last: Option<u64>,
    pub records: usize,
    pub log_bytes: u64,
    pub disk_bytes: u64,
    /// By id, including voters that are being added.
    #[schema(value_type = BTreeMap<String, Voter>)]
    pub voters: BTreeMap<u64, Voter>,
    /// Whose vote counts.
    pub voting: BTreeSet<u64>,
    pub feature_level: u32,
}

impl Node {
    /// Whether a commit could wait for seconds, if it needed the other voter. `own` must be read before `other`.
    pub fn is_far_behind(&self, other: &Status, own: &Status) -> bool {
        let missing = self.0.log.bytes_between(other.last.unwrap_or_default(), own.applied.unwrap_or_default());
        other.last < own.applied && missing.is_none_or(|bytes| bytes > MISSING_BYTES_MAX)
    }

    pub fn status(&self) -> Status {
        let replica = self.0.local.replica();
        let metrics = replica.raft().metrics();
        let metrics = metrics.borrow_watched().clone();
        // Separate statements: two read guards on one thread deadlock if a writer waits between them.
        let records = replica.records().machine().records_count();
        let feature_level = replica.records().machine().feature_level();
        Status {
            id: self.id(),
            name: self.0.local.name().to_owned(),
            role: self.0.options.role,
            leader: metrics.current_leader,
            term: metrics.current_term,
            may_act: self.may_act(),
            incarnation: self.incarnation().map(|incarnation| incarnation.0),
            applied: metrics.last_applied.map(|id| id.index()),
            last: metrics.last_log_index,
            records,
            log_bytes: self.0.log.log_bytes(),
            disk_bytes: self.0.log.disk_bytes(),
            voters: self.voters(),
            // Until a change is committed, the former voters must still agree.
            voting: metrics
                .committed_membership_config
                .membership()
                .get_joint_config()
                .first()
                .cloned()
                .unwrap_or_default(),
            feature_level,
        }
    }
}
