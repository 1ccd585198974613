//! Two nodes with one record store, a Mediation Server and a phone system, all in this process.

use std::collections::BTreeMap;
use std::future::pending;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::future::BoxFuture;
use lyncpin_config::{Config, check};
use lyncpin_http::feature::session_config::session_config;
use lyncpin_lab::trunk::{Answering, PeerOptions, Phase, SeenCall, TrunkPeer};
use lyncpin_node::actor::failover::takeover;
use lyncpin_node::actor::node::Node as Core;
use lyncpin_node::actor::node::links::Links;
use lyncpin_node::actor::peer_request::PeerRequest;
use lyncpin_node::clock::Clock;
use lyncpin_node::store::{FencedStore, Incarnation, MemoryStore, Peers, Records};
use lyncpin_node::supervision::child::StopSignal;
use lyncpin_node::transport::{Connector, ListenOptions, Listener};
use lyncpin_people::files::dial_plan;
use parking_lot::Mutex;
use tokio::task::{AbortHandle, LocalSet, spawn_local};
use tokio::time::Instant;

use crate::machine::{AnsweredInLync, Call};
use crate::{Moved, Options, PREFIX, Trunk, connect};

pub const PATIENCE: Duration = Duration::from_secs(30);

pub fn test<F: Future>(test: F) -> F::Output {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    LocalSet::new().block_on(&runtime, test)
}

pub async fn until(description: &str, mut is_so: impl FnMut() -> bool) {
    let polling = async {
        while !is_so() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::time::timeout(PATIENCE, polling).await.expect(description);
}

/// The trunks of the nodes that run, by name.
type Trunks = Arc<Mutex<BTreeMap<String, Arc<Trunk>>>>;

/// A node's lease, and its way to the other node.
struct Cluster {
    name: String,
    may_act: AtomicBool,
    trunks: Trunks,
}

impl Peers for Cluster {
    fn own_name(&self) -> String {
        self.name.clone()
    }

    fn may_act(&self) -> bool {
        self.may_act.load(Ordering::Relaxed)
    }

    fn lease_remaining(&self) -> Duration {
        Duration::ZERO
    }

    fn other_data_nodes(&self) -> Vec<String> {
        self.trunks.lock().keys().filter(|name| **name != self.name).cloned().collect()
    }

    fn send(&self, to: &str, message: Vec<u8>, _: Duration) -> BoxFuture<'static, Result<Vec<u8>, String>> {
        let trunk = self.trunks.lock().get(to).cloned();
        Box::pin(async move {
            let Ok((PeerRequest::Trunk(request), text)) = PeerRequest::decode(&message) else {
                return Err("it is not for the trunk".to_owned());
            };
            let answer = trunk.ok_or("it does not answer")?.handle(request, text).await;
            Ok(serde_json::to_vec(&answer).unwrap())
        })
    }

    fn last_contact(&self, _: Incarnation) -> Option<Instant> {
        None
    }
}

/// One node's part of the trunk.
pub struct Node {
    pub address: SocketAddr,
    pub records: Records,
    pub trunk: Arc<Trunk>,
    pub answered_in_lync: Arc<Mutex<Vec<AnsweredInLync>>>,
    cluster: Arc<Cluster>,
    tasks: Vec<AbortHandle>,
}

impl Drop for Node {
    fn drop(&mut self) {
        self.cluster.trunks.lock().remove(&self.cluster.name);
        self.lose_lease();
        self.tasks.iter().for_each(AbortHandle::abort);
        self.trunk.connections.close_all();
    }
}

impl Node {
    pub fn lose_lease(&self) {
        self.cluster.may_act.store(false, Ordering::Relaxed);
    }

    pub fn drain(&self) {
        self.trunk.node.is_draining.store(true, Ordering::Relaxed);
    }

    pub async fn hand_over(&self, successor: &str) -> Moved {
        self.drain();
        self.trunk.hand_over(successor).await
    }

    /// A counter of the trunk.
    pub fn count(&self, event: &str) -> u64 {
        let mut counters = self.trunk.node.counters.snapshot().into_iter();
        counters.find(|&(group, name, _)| (group, name) == ("trunk", event)).map_or(0, |(.., count)| count)
    }

    /// Records of calls, also of those that have ended.
    pub fn stored(&self) -> usize {
        self.records.store().scan(PREFIX).len()
    }

    /// Calls that have not ended at every side.
    pub fn calls(&self) -> usize {
        self.records.load_all::<Call>(PREFIX).flatten().filter(|call| !call.value.has_ended()).count()
    }
}

pub struct Site {
    pub store: Arc<dyn FencedStore>,
    pub nodes: Vec<Option<Node>>,
    pub lync: TrunkPeer,
    pub phones: TrunkPeer,
    pub config: Config,
    trunks: Trunks,
}

impl Site {
    /// `keys`: more lines of `[trunk]`.
    pub async fn start(keys: &str) -> Self {
        Self::start_with(keys, 0).await
    }

    /// `ahead_ms`: by how much the second node's clock is ahead of the first one's.
    pub async fn start_with(keys: &str, ahead_ms: u64) -> Self {
        let store: Arc<dyn FencedStore> = Arc::new(MemoryStore::new());
        let mut listeners = Vec::new();
        for _ in 0..2 {
            let options =
                ListenOptions { peers_allowed: vec!["127.0.0.0/8".parse().unwrap()], ..ListenOptions::default() };
            listeners.push(Listener::bind(options, None).await.unwrap());
        }
        let gateways: Vec<SocketAddr> = listeners.iter().map(Listener::address).collect();
        let peer = async |host: [u8; 4], is_lync| {
            let listen = (host, 0).into();
            let answering = Answering::Rings;
            TrunkPeer::start(PeerOptions { listen, gateways: gateways.clone(), is_lync, answering }).await.unwrap()
        };
        let lync = peer([127, 0, 0, 2], true).await;
        let phones = peer([127, 0, 0, 3], false).await;
        let config = check(&format!(
            "[trunk]\nlisten = [\"tcp://127.0.0.1:0\"]\n{keys}\n\
             [[trunk.peers]]\nname = \"med01\"\nside = \"lync\"\naddress = \"tcp://{}\"\n\
             [[trunk.peers]]\nname = \"pbx1\"\naddress = \"tcp://{}\"\n\
             [[cti]]\nname = \"cm1\"\naddress = \"csta://127.0.0.1:1\"\n",
            lync.address(),
            phones.address()
        ));
        let config = config.unwrap();
        let mut site = Self { store, nodes: Vec::new(), lync, phones, config, trunks: Trunks::default() };
        for (n, listener) in listeners.into_iter().enumerate() {
            let clock = Clock::start().ahead(n as u64 * ahead_ms);
            let node = site.node(&format!("node{}", n + 1), clock, listener).await;
            site.nodes.push(Some(node));
        }
        site
    }

    async fn node(&self, name: &str, clock: Clock, mut listener: Listener) -> Node {
        let records = Records::join(self.store.clone(), name).await.unwrap();
        let cluster = Arc::new(Cluster { name: name.to_owned(), may_act: true.into(), trunks: self.trunks.clone() });
        let config = Arc::new(session_config(&self.config, Arc::default(), dial_plan(&self.config).unwrap(), 0));
        let links = Links::new([(String::new(), None)]).unwrap();
        let no_front_ends = Arc::new(|_| -> BoxFuture<'static, _> { Box::pin(pending()) });
        let core = Core::new(config, clock, records.clone(), links, no_front_ends);
        let core = Arc::new(Core { peers: Some(cluster.clone()), ..core });
        let address = listener.address();
        let answered_in_lync = Arc::<Mutex<Vec<AnsweredInLync>>>::default();
        let answered = answered_in_lync.clone();
        let options = Options {
            config: self.config.trunk.clone(),
            tcp: address.to_string(),
            tls: String::new(),
            connect: Box::new(|peer, hop| Box::pin(connect(Connector::default(), peer, hop))),
            answered_in_lync: Box::new(move |call| answered.lock().push(call)),
        };
        let trunk = Trunk::install(&core, options);
        self.trunks.lock().insert(name.to_owned(), trunk.clone());

        let (until_dropped, stop) = StopSignal::new();
        spawn_local(trunk.clone().supervise(stop));
        let accepting = spawn_local({
            let trunk = trunk.clone();
            async move {
                let _until_dropped = until_dropped;
                while let Some(accepted) = listener.accept().await {
                    spawn_local(trunk.clone().accept(accepted));
                }
            }
        });
        let taking_over = spawn_local({
            let (cluster, changes) = (cluster.clone(), records.store().watch());
            async move {
                takeover::take_over_soon(&core);
                takeover::run(&core, &*cluster, changes).await;
            }
        });
        let upkeep = spawn_local(trunk.clone().keep_up());
        let tasks = vec![accepting.abort_handle(), taking_over.abort_handle(), upkeep.abort_handle()];
        Node { address, records, trunk, answered_in_lync, cluster, tasks }
    }

    pub fn at(&self, n: usize) -> &Node {
        self.nodes[n].as_ref().expect("it runs")
    }

    /// Kills a node. The other one gets its records.
    pub async fn lose(&mut self, n: usize) {
        let lost = self.nodes[n].take().expect("it runs").records.incarnation();
        self.at(1 - n).records.fence(lost).await.unwrap();
    }

    /// Waits until a peer sees its newest call in this phase, and returns it.
    pub async fn sees(&self, peer: &TrunkPeer, phase: Phase) -> SeenCall {
        let newest = || peer.calls().into_iter().next_back();
        until(&format!("{phase:?}"), || newest().is_some_and(|call| call.phase == phase)).await;
        newest().expect("it was there")
    }

    /// A Lync user calls a phone, which answers. Returns the call's id at either side.
    pub async fn talk(&self) -> (usize, usize) {
        let ours = self.lync.call("+14255550101", "+14255550199").await;
        let theirs = self.sees(&self.phones, Phase::Ringing).await.id;
        self.phones.answer(theirs, 200);
        self.sees(&self.lync, Phase::Talking).await;
        self.sees(&self.phones, Phase::Talking).await;
        // RFC 3261 §14.1: before that, another INVITE would be refused.
        until("the phone has the ACK", || self.phones.faults().is_empty()).await;
        (ours, theirs)
    }

    /// No call is left, and no peer has anything to complain about.
    pub async fn is_clean(&self) {
        let node = self.nodes.iter().flatten().next().expect("a node runs");
        until("no call is left", || node.calls() == 0).await;
        until("the last responses arrive", || self.lync.faults().is_empty() && self.phones.faults().is_empty()).await;
    }
}
