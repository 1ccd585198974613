//! Starts the product's actors on a simulated data node, and connects them to the simulated network.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;
use std::ops::RangeInclusive;
use std::rc::{Rc, Weak};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use lyncpin_cluster::node::LocalNode;
use lyncpin_config::Cti;
use lyncpin_core::failover::alone::Mode;
use lyncpin_core::session::config::SessionConfig;
use lyncpin_node::actor::failover::handover;
use lyncpin_node::actor::failover::takeover::{self, Stopped};
use lyncpin_node::actor::node::links::Links;
use lyncpin_node::actor::node::{Connect, Node};
use lyncpin_node::actor::peers::PeerReceiver;
use lyncpin_node::actor::{flow, session};
use lyncpin_node::store::{Incarnation, PeerHandler, Peers, Records, Watch};
use lyncpin_node::supervision::child::StopSignal;
use lyncpin_node::supervision::dynamic::Executor;
use tokio::io::DuplexStream;
use tokio::sync::{mpsc, oneshot};
use tokio::task::{LocalSet, spawn_local};
use tokio::time::Instant;

use super::clocks::Clocks;
use super::host::{Running, voter};
use super::net::{Answer, Net, PeerRequest, machine_of};
use super::pbx::{Origin, Pbx, Route};
use super::plan::{DATA, Plan};
use super::trunk::Trunks;
use super::users::Hub;
use super::{alone, link, pages};

/// The data nodes of one run.
pub struct Gateways {
    session_config: Arc<SessionConfig>,
    /// One for each server of the PBX, in their order.
    links: Vec<Cti>,
    /// The numbers of the people at the phone page.
    pages: RangeInclusive<u64>,
    pub clocks: Rc<Clocks>,
    net: Net,
    pbx: Pbx,
    pub hub: Hub,
    /// `None`: the nodes have no trunk.
    pub(super) trunks: Option<Rc<Trunks>>,
    /// The current incarnation of each machine that serves.
    nodes: RefCell<BTreeMap<u64, Arc<Node>>>,
    /// The tasks of each machine's present mode, if its node may serve alone. They end with that mode.
    pub tasks: RefCell<BTreeMap<u64, Weak<LocalSet>>>,
}

impl Gateways {
    pub fn new(plan: &Plan, config: Arc<SessionConfig>, net: Net, pbx: Pbx, hub: Hub) -> Self {
        Self {
            links: plan.servers().iter().map(|server| link::config(plan, *server, config.request_timeout_ms)).collect(),
            session_config: config,
            pages: plan.page_numbers(),
            clocks: Rc::new(Clocks::new(plan.seed, net.clone())),
            net,
            pbx,
            hub,
            trunks: None,
            nodes: RefCell::default(),
            tasks: RefCell::default(),
        }
    }

    pub(super) fn with_trunks(self, trunks: Option<Rc<Trunks>>) -> Self {
        Self { trunks, ..self }
    }

    pub fn node(&self, machine: u64) -> Option<Arc<Node>> {
        self.nodes.borrow().get(&machine).cloned()
    }

    /// The machine's process has stopped.
    pub fn remove(&self, machine: u64) {
        self.nodes.borrow_mut().remove(&machine);
        if let Some(trunks) = &self.trunks {
            trunks.remove(machine);
        }
    }

    /// Serves on the machine's task set, from the node's join until its process must exit.
    pub async fn run(&self, running: &Running, mode: Mode, records: Records, notices: Watch) -> Stopped {
        let machine = running.machine;
        let incarnation = records.incarnation().0;
        let peers = Arc::new(SimulatedPeers { local: running.local.clone(), net: self.net.clone() });
        let links = Links::new(self.links.iter().map(|link| (link.name.clone(), None))).expect("two links are allowed");
        let alone = Node::new(
            self.session_config.clone(),
            self.clocks.at(machine).clock(),
            records,
            links,
            self.connect(machine, mode),
        );
        let node = Arc::new(alone::in_mode(mode, Node { peers: Some(peers.clone()), ..alone }));
        for (server, config) in (1..).zip(&self.links) {
            let origin = Origin { route: Route { machine, server }, incarnation };
            link::start(&node, self.pbx.port.clone(), origin, config.clone());
        }
        if mode == Mode::Paired {
            spawn_local(handover::run(node.clone()));
        }
        let (_until_exit, stop) = StopSignal::new();
        if let Some(trunks) = &self.trunks {
            trunks.start(machine, &node, stop.clone());
        }
        spawn_local(session::start::install_supervisor(&node, vec![Executor::Local]).run(stop));
        if !self.pages.is_empty() {
            pages::schedule_watches(&node, self.pages.clone());
        }
        self.nodes.borrow_mut().insert(machine, node.clone());
        if mode == Mode::Alone {
            return std::future::pending().await;
        }
        takeover::take_over_soon(&node);
        takeover::run(&node, &*peers, notices).await
    }

    /// Runs a connection from the balancer until it closes.
    pub async fn accept(&self, machine: u64, stream: DuplexStream) {
        if let Some(node) = self.node(machine) {
            self.in_mode(machine, flow::accept(node, stream.into(), ([10, 0, 0, 9], 5060).into(), false)).await;
        }
    }

    /// Passes a message of another voter to the node. Returns its reply; empty while the node is starting.
    pub async fn receive(&self, to: u64, from: u64, message: Vec<u8>) -> Vec<u8> {
        let node = self.node(machine_of(to)).filter(|node| !node.serves_alone);
        let receiver = PeerReceiver(node.map(|node| Arc::downgrade(&node)).unwrap_or_default());
        let handling = receiver.handle(voter(machine_of(from)).name, message);
        self.in_mode(machine_of(to), handling).await.and_then(Result::ok).unwrap_or_default()
    }

    /// Runs work among the tasks of the machine's present mode. `None`: the mode has ended meanwhile.
    pub(super) async fn in_mode<T: 'static>(&self, machine: u64, work: impl Future<Output = T> + 'static) -> Option<T> {
        let tasks = self.tasks.borrow().get(&machine).and_then(Weak::upgrade);
        let Some(tasks) = tasks else { return Some(work.await) };
        let work = tasks.spawn_local(work);
        drop(tasks);
        work.await.ok()
    }

    /// Opens connections from this machine to the front end. A task does it, because the hub is not `Send`.
    fn connect(&self, machine: u64, mode: Mode) -> Connect {
        let (requests, mut waiting) = mpsc::unbounded_channel::<oneshot::Sender<Option<DuplexStream>>>();
        let hub = self.hub.clone();
        spawn_local(async move {
            while let Some(reply) = waiting.recv().await {
                let hub = hub.clone();
                spawn_local(async move { reply.send(hub.dial(machine, mode == Mode::Paired).await) });
            }
        });
        Arc::new(move |_| {
            let (reply, opened) = oneshot::channel();
            // Err: the node has stopped. The reply is dropped, which refuses the connection.
            let _ = requests.send(reply);
            Box::pin(async {
                opened.await.ok().flatten().map(Into::into).ok_or(io::ErrorKind::ConnectionRefused.into())
            })
        })
    }
}

/// Carries a node's requests to its peer over the simulated network.
struct SimulatedPeers {
    local: Arc<LocalNode>,
    net: Net,
}

impl Peers for SimulatedPeers {
    fn own_name(&self) -> String {
        self.local.name().to_owned()
    }

    fn may_act(&self) -> bool {
        self.local.may_act()
    }

    fn lease_remaining(&self) -> Duration {
        Duration::ZERO
    }

    fn other_data_nodes(&self) -> Vec<String> {
        DATA.into_iter().map(|machine| voter(machine).name).filter(|name| name != self.local.name()).collect()
    }

    fn send(&self, to: &str, message: Vec<u8>, timeout: Duration) -> BoxFuture<'static, Result<Vec<u8>, String>> {
        let net = self.net.clone();
        let own = self.local.replica().id();
        let to = self.local.named(to);
        Box::pin(async move {
            let to = to.ok_or("no such voter")?;
            match net.request(own, to, PeerRequest::PeerMessage(message), timeout).await {
                Ok(Answer::PeerMessage(reply)) => Ok(reply),
                _ => Err("no reply".to_owned()),
            }
        })
    }

    fn last_contact(&self, lost: Incarnation) -> Option<Instant> {
        let (incarnation, at) = self.local.lost()?;
        (incarnation == lost).then_some(at)
    }
}
