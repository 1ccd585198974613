//! Runs a trunk without a gateway, for programs that provide the store, the lease and the way to other nodes themselves.

use std::future::pending;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use lyncpin_node::actor::failover::takeover;
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::node::flows::FlowOptions;
use lyncpin_node::actor::node::links::Links;
use lyncpin_node::clock::Clock;
use lyncpin_node::runtime::spawn_local;
use lyncpin_node::store::peers::Peers;
use lyncpin_node::store::{Incarnation, Records};
use lyncpin_node::supervision::child::StopSignal;
use lyncpin_node::trace::Tap;
use lyncpin_node::transport::{Accepted, Stream};
use lyncpin_proto::config::{self, TrunkPeer};
use lyncpin_proto::machine::effect::NextHop;
use lyncpin_proto::machine::rules::Rules;
use lyncpin_proto::sip::stream::Limits;
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use super::machine::AnsweredInLync;
use super::{Answer, Moved, Options, PeerMessage, Trunk, TrunkState};

/// A suitable capacity for [`Setup::requests`].
pub const REQUESTS_MAX: usize = 1_024;
/// Interval at which the functions of a [`Setup`] are asked, and its state and counters are updated.
const POLL: Duration = Duration::from_millis(5);

/// Opens a connection to a server of a peer.
pub type Connect = Box<dyn Fn(TrunkPeer, NextHop) -> BoxFuture<'static, io::Result<Stream>>>;
/// Sends a message to another node, and returns its answer.
pub type Ask = Box<dyn Fn(&str, Vec<u8>) -> BoxFuture<'static, Result<Vec<u8>, String>>>;

/// A request to the trunk.
pub enum Request {
    /// Another node has sent this.
    PeerMessage { peer_message: PeerMessage, text: Bytes, answer: oneshot::Sender<Answer> },
    /// Gives all calls to this node, as planned.
    HandOver { successor: String, done: oneshot::Sender<Moved> },
}

/// Limits for the messages of a peer.
#[derive(Clone, Copy, Debug)]
pub struct Reading {
    pub limits: Limits,
    /// Time from the first byte of a message to its last.
    pub head_timeout: Duration,
}

/// The parts that the program provides.
pub struct Setup {
    /// The name of this node.
    pub name: String,
    pub records: Records,
    pub clock: Clock,
    pub tap: Arc<Tap>,
    pub trunk: config::Trunk,
    /// The present rules: user list and dial plan.
    pub rules: Box<dyn Fn() -> Arc<Rules>>,
    /// Host and port of our listeners, as peers see them. Empty: there is none.
    pub tcp: String,
    pub tls: String,
    pub reading: Reading,
    /// Connections of peers. Locked by [`run`].
    pub accepted: Arc<tokio::sync::Mutex<mpsc::Receiver<Accepted>>>,
    pub requests: Arc<tokio::sync::Mutex<mpsc::Receiver<Request>>>,
    pub connect: Connect,
    pub may_act: Box<dyn Fn() -> bool>,
    /// Whether new calls go to another node.
    pub is_leaving: Box<dyn Fn() -> bool>,
    /// The other nodes that may serve users.
    pub others: Box<dyn Fn() -> Vec<String>>,
    pub ask: Ask,
    /// Adds one to a counter.
    pub count: Box<dyn Fn(&'static str)>,
    /// Calls that were answered in Lync, for the missed calls of desk phones.
    pub answered_in_lync: Box<dyn Fn(AnsweredInLync)>,
    pub state: TrunkState,
}

type Job = Box<dyn FnOnce(&Setup) + Send>;

/// Reaches a [`Setup`] from any thread.
struct Bridge {
    name: String,
    jobs: mpsc::Sender<Job>,
    /// The last results of `may_act` and `others`.
    cluster: Mutex<(bool, Vec<String>)>,
}

impl Bridge {
    /// Runs a function of the setup. `None`: too many wait, or [`run`] was dropped.
    fn call<T: Send + 'static>(
        &self,
        job: impl FnOnce(&Setup) -> BoxFuture<'static, T> + Send + 'static,
    ) -> impl Future<Output = Option<T>> + 'static {
        let (sender, started) = oneshot::channel();
        // Err: `started` reports that.
        let _ = self.jobs.try_send(Box::new(move |setup| drop(sender.send(job(setup)))));
        async { Some(started.await.ok()?.await) }
    }
}

impl Peers for Bridge {
    fn own_name(&self) -> String {
        self.name.clone()
    }

    fn may_act(&self) -> bool {
        self.cluster.lock().0 && !self.jobs.is_closed()
    }

    fn other_data_nodes(&self) -> Vec<String> {
        self.cluster.lock().1.clone()
    }

    fn send(&self, to: &str, message: Vec<u8>) -> BoxFuture<'static, Result<Vec<u8>, String>> {
        let to = to.to_owned();
        let asking = self.call(move |setup| (setup.ask)(&to, message));
        Box::pin(async { asking.await.ok_or("this node has stopped")? })
    }

    fn last_contact(&self, _: Incarnation) -> Option<Instant> {
        None
    }
}

/// Closes the connections when [`run`] is dropped.
struct Running(Arc<Trunk>);

impl Drop for Running {
    fn drop(&mut self) {
        self.0.connections.close_all();
    }
}

/// Handles the calls whose records belong to this node. Must run in a `LocalSet`.
pub async fn run(setup: Setup) -> ! {
    let (mut accepted, mut requests) = (setup.accepted.lock().await, setup.requests.lock().await);
    let (jobs, mut queued) = mpsc::channel(REQUESTS_MAX);
    let bridge = Arc::new(Bridge { name: setup.name.clone(), jobs, cluster: Mutex::default() });
    let Running(trunk) = &Running(install(&setup, &bridge));
    let (_until_dropped, stop) = StopSignal::new();
    spawn_local(trunk.clone().supervise(stop));
    let serving = async {
        let (mut polls, mut counted) = (tokio::time::interval(POLL), Vec::new());
        loop {
            tokio::select! {
                _ = polls.tick() => report(trunk, &setup, &mut counted),
                Some(job) = queued.recv() => job(&setup),
                Some(accepted) = accepted.recv() => drop(spawn_local(trunk.clone().accept(accepted))),
                Some(request) = requests.recv() => drop(spawn_local(answer(trunk.clone(), request))),
            }
            *bridge.cluster.lock() = ((setup.may_act)(), (setup.others)());
            trunk.node.is_draining.store((setup.is_leaving)(), std::sync::atomic::Ordering::Relaxed);
        }
    };
    let taking_over = async {
        takeover::take_over_soon(&trunk.node);
        takeover::run(&trunk.node, &*bridge, setup.records.store().watch()).await;
        pending().await
    };
    tokio::select! {
        biased;
        never = serving => never,
        never = taking_over => never,
        never = trunk.clone().keep_up() => never,
    }
}

fn install(setup: &Setup, bridge: &Arc<Bridge>) -> Arc<Trunk> {
    *bridge.cluster.lock() = ((setup.may_act)(), (setup.others)());
    let links = Links::new([(String::new(), None)]).expect("one link is allowed, and it is never started");
    let no_front_ends = Arc::new(|_| -> BoxFuture<'static, _> { Box::pin(pending()) });
    let head_timeout_ms = setup.reading.head_timeout.as_millis() as u64;
    let node = Arc::new(Node {
        tap: setup.tap.clone(),
        flow_options: FlowOptions { limits: setup.reading.limits, head_timeout_ms },
        peers: Some(bridge.clone()),
        ..Node::new((setup.rules)(), setup.clock, setup.records.clone(), links, no_front_ends)
    });
    let (connecting, answering) = (bridge.clone(), bridge.clone());
    let options = Options {
        config: setup.trunk.clone(),
        tcp: setup.tcp.clone(),
        tls: setup.tls.clone(),
        connect: Box::new(move |peer, hop| {
            let opening = connecting.call(|setup| (setup.connect)(peer, hop));
            Box::pin(async { opening.await.ok_or(io::ErrorKind::ConnectionAborted)? })
        }),
        answered_in_lync: Box::new(move |call| {
            drop(answering.jobs.try_send(Box::new(|setup| (setup.answered_in_lync)(call))))
        }),
    };
    Trunk::install(&node, options)
}

/// `counted`: the counters at the last report.
fn report(trunk: &Trunk, setup: &Setup, counted: &mut Vec<(&'static str, &'static str, u64)>) {
    trunk.node.rules.store((setup.rules)());
    setup.state.set(trunk.state());
    let before = std::mem::replace(counted, trunk.node.counters.snapshot());
    for &(group, name, count) in counted.iter().filter(|(group, ..)| *group == "trunk") {
        let reported =
            before.iter().find(|previous| (previous.0, previous.1) == (group, name)).map_or(0, |previous| previous.2);
        (reported..count).for_each(|_| (setup.count)(name));
    }
}

async fn answer(trunk: Arc<Trunk>, request: Request) {
    // Err: the sender does not wait any more.
    match request {
        Request::PeerMessage { peer_message, text, answer } => _ = answer.send(trunk.handle(peer_message, text).await),
        Request::HandOver { successor, done } => _ = done.send(trunk.hand_over(&successor).await),
    }
}
