//! Two data nodes and a witness in one process, over loopback TCP, each with its own store.
// No test file uses everything here.
#![allow(dead_code)]

pub mod simulated;
pub mod wire;

use std::collections::BTreeMap;
use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::Duration;

use futures_util::future::{BoxFuture, join_all};
use lyncpin_cluster::node::{Node, NodeOptions, StartError};
use lyncpin_cluster::peer::{Relay, Security};
use lyncpin_cluster::raft::{Role, Timers, Voter};
use lyncpin_cluster::{Change, Claims, Command, CommitError, FencedStore, Incarnation, Refusal, Reply};
use openraft::Instant as _;
use openraft::async_runtime::WatchReceiver;
use tempfile::TempDir;
use tokio::time::{sleep, timeout};

use self::wire::Wire;

pub const PATIENCE: Duration = Duration::from_secs(30);

pub struct Echo(pub u64);

impl Relay for Echo {
    fn handle(&self, from: u64, body: Vec<u8>) -> BoxFuture<'static, Result<Vec<u8>, String>> {
        let own = self.0;
        Box::pin(async move { Ok([format!("{from}>{own}:").as_bytes(), &body].concat()) })
    }
    fn status(&self) -> BoxFuture<'static, Vec<u8>> {
        Box::pin(async { b"{}".to_vec() })
    }
}

/// Voters 1 and 2 are data nodes, 3 is the witness.
pub struct Lab {
    pub folders: BTreeMap<u64, TempDir>,
    pub voters: BTreeMap<u64, Voter>,
    pub nodes: BTreeMap<u64, Node>,
    /// By (connecting voter, listening voter). Without one, voters connect directly.
    pub wires: BTreeMap<(u64, u64), Wire>,
    pub timers: Timers,
    /// Timers of node 1, if they differ.
    pub timers_of_first: Option<Timers>,
}

/// A free address below the ports of outgoing connections. One of those could otherwise take the port before the
/// voter starts, or between two starts.
pub fn free_address() -> SocketAddr {
    static NEXT: AtomicU16 = AtomicU16::new(0);
    let begin = std::process::id().wrapping_mul(40_503);
    let address = || {
        let nth = begin.wrapping_add(NEXT.fetch_add(1, Ordering::Relaxed).into());
        // Below the ports of the gateway's tests, which may run at the same time.
        SocketAddr::from(([127, 0, 0, 1], 9_216 + (nth % 1_024) as u16))
    };
    std::iter::repeat_with(address).find(|address| TcpListener::bind(address).is_ok()).unwrap()
}

fn name(id: u64) -> String {
    ["", "a", "b", "w"][id as usize % 4].to_owned()
}

pub fn voter(id: u64) -> Voter {
    let role = if id == 3 { Role::Witness } else { Role::Data };
    Voter { name: name(id), address: free_address().to_string(), role }
}

/// Writes a record of 300 bytes. Returns its version.
pub async fn put(node: &Node, writer: Incarnation, key: &str, expected: u64) -> Result<u64, Refusal> {
    let change =
        Change::Put { writer, key: key.into(), expected, claims: Claims::default(), body: vec![7; 300].into() };
    let settling = async {
        loop {
            match node.replica().propose(Command::Batch { changes: vec![change.clone()] }).await {
                Ok(Reply::Applied { versions }) => return Ok(versions[0]),
                Ok(Reply::Refused { refusal, .. }) => return Err(refusal),
                // The leader has changed meanwhile. Only the record shows whether it was written.
                Err(CommitError::Lost) => {}
                other => panic!("{other:?}"),
            }
            while node.replica().catch_up().await.is_err() {
                tokio::task::yield_now().await;
            }
            if let Some(record) = node.replica().read(key).filter(|one| one.owner == writer && one.version > expected) {
                return Ok(record.version);
            }
        }
    };
    tokio::time::timeout(PATIENCE, settling).await.expect("it is settled")
}

impl Lab {
    pub async fn start() -> Self {
        Self::prepared().started().await
    }

    pub fn prepared() -> Self {
        let voters: BTreeMap<u64, Voter> = (1..=3).map(|id| (id, voter(id))).collect();
        let folders = (1..=3).map(|id| (id, tempfile::tempdir().unwrap())).collect();
        Self {
            folders,
            voters,
            nodes: BTreeMap::new(),
            wires: BTreeMap::new(),
            timers: Timers::DEFAULT,
            timers_of_first: None,
        }
    }

    /// Connects each voter to the others through wires of its own.
    pub async fn wired(mut self) -> Self {
        for from in 1..=3 {
            for to in (1..=3).filter(|to| *to != from) {
                let wire = Wire::new(self.voters[&to].address.parse().unwrap()).await;
                self.wires.insert((from, to), wire);
            }
        }
        self
    }

    /// The voters with the addresses that this one uses for them.
    fn voters_of(&self, id: u64) -> BTreeMap<u64, Voter> {
        let mut voters = self.voters.clone();
        for ((_, to), wire) in self.wires.iter().filter(|((from, _), _)| *from == id) {
            voters.get_mut(to).unwrap().address = wire.address().to_string();
        }
        voters
    }

    /// Interrupts or restores both directions between two voters.
    pub fn cut(&self, one: u64, other: u64, is_cut: bool) {
        self.wires[&(one, other)].cut(is_cut);
        self.wires[&(other, one)].cut(is_cut);
    }

    /// Holds back the responses of the others to this voter.
    pub fn hold_answers(&self, id: u64, is_held: bool) {
        self.wires.iter().filter(|((from, _), _)| *from == id).for_each(|(_, wire)| wire.hold_answers(is_held));
    }

    pub async fn started(self) -> Self {
        let mut lab = self;
        // A new cluster needs all of them. If one cannot start, the others would wait for it permanently.
        let started = tokio::try_join!(lab.try_node(1), lab.try_node(2), lab.try_node(3));
        let (a, b, w) = started.expect("all three start");
        lab.nodes = [(1, a), (2, b), (3, w)].into();
        lab.leader().await;
        lab
    }

    pub async fn try_node(&self, id: u64) -> Result<Node, StartError> {
        let voter = &self.voters[&id];
        Node::start(NodeOptions {
            cluster_id: "contoso".into(),
            id,
            name: voter.name.clone(),
            role: voter.role,
            listen: voter.address.parse().unwrap(),
            voters: self.voters_of(id),
            unlisted: BTreeMap::new(),
            folder: self.folders[&id].path().to_owned(),
            security: Security::Loopback,
            timers: self.timers_of_first.filter(|_| id == 1).unwrap_or(self.timers),
            runtime: tokio::runtime::Handle::current(),
            relay: Arc::new(Echo(id)),
        })
        .await
    }

    pub async fn restart(&mut self, id: u64) {
        self.restart_together(&[id]).await;
    }

    pub async fn restart_together(&mut self, ids: &[u64]) {
        for (_, wire) in self.wires.iter_mut().filter(|((_, to), _)| ids.contains(to)) {
            wire.answer().await;
        }
        let started = join_all(ids.iter().map(|id| self.try_node(*id))).await;
        self.nodes.extend(ids.iter().copied().zip(started.into_iter().map(Result::unwrap)));
    }

    /// Number of voters as this node sees it; 0 during a change.
    pub fn votes(&self, id: u64) -> usize {
        let metrics = self.node(id).replica().raft().metrics();
        let metrics = metrics.borrow_watched();
        let configs = metrics.membership_config.membership().get_joint_config().clone();
        if configs.len() == 1 { configs[0].len() } else { 0 }
    }

    pub async fn crash(&mut self, id: u64) {
        let node = self.nodes.remove(&id).unwrap();
        self.wires.iter().filter(|((_, to), _)| *to == id).for_each(|(_, wire)| wire.refuse());
        node.halt().await;
    }

    /// An orderly stop, as by a service manager.
    pub async fn stop(&mut self, id: u64) {
        self.nodes.remove(&id).unwrap().stop().await;
    }

    pub fn node(&self, id: u64) -> &Node {
        &self.nodes[&id]
    }

    /// The number of a data node that leads and may act.
    pub async fn leader(&self) -> u64 {
        self.until("a data node leads", || {
            let leads =
                |(id, node): &(&u64, &Node)| **id != 3 && node.replica().is_leader() && node.replica().may_act();
            self.nodes.iter().find(leads).map(|(id, _)| *id)
        })
        .await
    }

    pub async fn until<T>(&self, description: &str, look: impl Fn() -> Option<T>) -> T {
        let found = async {
            loop {
                if let Some(found) = look() {
                    return found;
                }
                sleep(Duration::from_millis(1)).await;
            }
        };
        timeout(PATIENCE, found).await.unwrap_or_else(|_| {
            let states = self.nodes.values().map(|node| {
                let metrics = node.replica().raft().metrics();
                let ended = metrics.borrow_watched().running_state.clone();
                let acks = metrics.borrow_watched().heartbeat.clone();
                let acks = acks.map(|acks| acks.into_iter().map(|(id, at)| (id, at.map(|at| at.elapsed()))));
                let acks = acks.map(Iterator::collect::<Vec<_>>);
                (node.status(), node.failed().borrow().clone(), ended, acks)
            });
            panic!("{description}: {:#?}", states.collect::<Vec<_>>())
        })
    }

    pub async fn lead(&self, id: u64) {
        loop {
            let leader = self.leader().await;
            if leader == id {
                return;
            }
            // Err: the successor is not up to date yet.
            let _ = self.node(leader).hand_over(self.node(id).id()).await;
            sleep(Duration::from_millis(100)).await;
        }
    }
}
