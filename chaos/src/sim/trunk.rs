//! Runs in which people call between Lync and the phone system, through the product's trunk.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{BoxFuture, join_all};
use lyncpin_config::TrunkSide;
use lyncpin_lab::trunk::{Answering, PeerOptions, Sides, TrunkPeer};
use lyncpin_lab::workload::Shift;
use lyncpin_node::actor::node::Node;
use lyncpin_node::supervision::child::StopSignal;
use lyncpin_node::transport::{Accepted, Peer};
use lyncpin_trunk::{Options, Trunk};
use tokio::io::{DuplexStream, duplex, split};
use tokio::sync::{mpsc, oneshot};
use tokio::task::spawn_local;
use tokio::time::sleep;

use super::notes::Notes;
use super::plan::{DATA, Fault, Plan, Planned, Profile};
use super::random::Random;
use super::run::World;
use super::run_log::log_line;
use super::users::{Machines, PIPE_BYTES};
use crate::history::EntryKind;
use crate::random::Rng;
use crate::trunk::{CALLERS, Observer, TrunkCaller, TrunkLab};

/// Time from one fault to the next. People must be able to use their calls within 5 s, so faults do not overlap.
const FAULT_EVERY_MS: u64 = 3_500;
const FAULTS: u64 = 3;
/// Interval at which the peers check the health of the nodes.
const HEALTH_EVERY: Duration = Duration::from_millis(200);
const SIDES: [(TrunkSide, &str); 2] = [(TrunkSide::Lync, "med01"), (TrunkSide::Phones, "pbx1")];

impl Plan {
    pub(super) fn with_trunk_calls(seed: u64) -> Self {
        let mut random = Random::new(seed ^ 0x7256);
        let mut plan = Self { profile: Profile::Trunk, ..Self::of(seed, Profile::Mixed) };
        let planned = |nth| {
            let node = *random.pick(&DATA);
            let fault = match random.within(0..10) {
                0..=1 => Fault::Kill { node },
                2 => Fault::PowerCut { node },
                3..=4 => Fault::Pause { node },
                5 => Fault::Isolate { node },
                6 => Fault::Hold { from: node, to: 3 - node },
                7 => Fault::Blackout,
                _ => Fault::Switchover,
            };
            Planned {
                at_ms: nth * FAULT_EVERY_MS + random.within(1_500..2_500),
                lasts_ms: random.within(100..1_200),
                fault,
            }
        };
        plan.faults = (0..FAULTS).map(planned).collect();
        plan.faults_until_ms = FAULTS * FAULT_EVERY_MS + 500;
        plan
    }
}

/// A connection that a peer or a node wants to open. `side`: index in [`SIDES`].
struct Wanted {
    side: usize,
    machine: u64,
    is_from_node: bool,
    opened: oneshot::Sender<DuplexStream>,
}

/// Both peers, and the trunk of each node that serves.
pub(super) struct Trunks {
    lab: Arc<TrunkLab>,
    of_machine: RefCell<BTreeMap<u64, Arc<Trunk>>>,
    wanted: mpsc::UnboundedSender<Wanted>,
    to_open: RefCell<Option<mpsc::UnboundedReceiver<Wanted>>>,
}

fn node_address(machine: u64) -> SocketAddr {
    ([10, 0, 0, machine as u8], 5_066).into()
}

fn peer_address(side: usize) -> SocketAddr {
    ([10, 0, 1, side as u8 + 1], 5_060).into()
}

/// Asks the world for a connection. Its pipe must not depend on the tasks of a node.
fn open(
    world: &mpsc::UnboundedSender<Wanted>,
    side: usize,
    machine: u64,
    is_from_node: bool,
) -> BoxFuture<'static, Option<DuplexStream>> {
    let (opened, stream) = oneshot::channel();
    // Err: the run is over, and the connection is refused.
    let _ = world.send(Wanted { side, machine, is_from_node, opened });
    Box::pin(async { stream.await.ok() })
}

impl Trunks {
    pub fn new() -> Self {
        let ((wanted, to_open), gateways) = (mpsc::unbounded_channel(), DATA.map(node_address));
        let peer = |side: usize| {
            let (listen, is_lync, world) = (peer_address(side), SIDES[side].0 == TrunkSide::Lync, wanted.clone());
            let options = PeerOptions { listen, gateways: gateways.to_vec(), is_lync, answering: Answering::Rings };
            let machine = |gateway| if gateway == node_address(1) { 1 } else { 2 };
            TrunkPeer::in_memory(options, Box::new(move |gateway| open(&world, side, machine(gateway), false)))
        };
        let lab = Arc::new(TrunkLab::new(Sides::of(peer(0), peer(1), gateways)));
        Self { lab, of_machine: RefCell::default(), wanted, to_open: RefCell::new(Some(to_open)) }
    }

    /// Starts the trunk of a node, on that node's task set.
    pub fn start(&self, machine: u64, node: &Arc<Node>, stop: StopSignal) {
        let peer = |(at, (side, name)): (usize, (TrunkSide, &str))| {
            let address = format!("tcp://{}", peer_address(at)).parse().expect("it is an address");
            lyncpin_config::TrunkPeer { name: name.to_owned(), side, address, ..lyncpin_config::TrunkPeer::default() }
        };
        let (peers, world) = (SIDES.into_iter().enumerate().map(peer).collect(), self.wanted.clone());
        let options = Options {
            config: lyncpin_config::Trunk { peers, ..lyncpin_config::Trunk::default() },
            tcp: "gw.contoso.com:5066".to_owned(),
            tls: String::new(),
            connect: Box::new(move |peer, _| {
                let opening = open(&world, usize::from(peer.side != TrunkSide::Lync), machine, true);
                Box::pin(async { opening.await.map(Into::into).ok_or(io::ErrorKind::ConnectionRefused.into()) })
            }),
            answered_in_lync: Box::new(drop),
        };
        let trunk = Trunk::install(node, options);
        spawn_local(trunk.clone().supervise(stop));
        spawn_local(trunk.clone().keep_up());
        self.of_machine.borrow_mut().insert(machine, trunk);
    }

    pub fn of(&self, machine: u64) -> Option<Arc<Trunk>> {
        self.of_machine.borrow().get(&machine).cloned()
    }

    pub fn remove(&self, machine: u64) {
        self.of_machine.borrow_mut().remove(&machine);
    }
}

impl World {
    /// People call each other until the faults end. Then the calls that are left are recorded.
    pub(super) async fn use_trunk(self: Rc<Self>, trunks: Rc<Trunks>) {
        spawn_local(self.clone().open_connections(trunks.clone()));
        let (world, lab) = (self.clone(), trunks.lab.clone());
        let is_healthy = move || DATA.map(|machine| world.is_healthy(machine));
        while is_healthy() != [true; 2] {
            sleep(HEALTH_EVERY).await;
        }
        spawn_local(async move {
            loop {
                lab.follow_health(&is_healthy());
                sleep(HEALTH_EVERY).await;
            }
        });
        let shift = Shift::new(1);
        let caller = |nth| {
            let (lab, recorder, rng) =
                (trunks.lab.clone(), self.notes.clone(), Rng::new(self.plan.seed << 8 | nth as u64));
            spawn_local(TrunkCaller { lab, nth, recorder, rng, shift: shift.clone() }.go_on())
        };
        let callers: Vec<_> = (0..CALLERS).step_by(2).map(caller).collect();
        sleep(Duration::from_millis(self.plan.faults_until_ms.saturating_sub(self.run_log.now_ms()))).await;
        shift.end();
        join_all(callers).await;
        trunks.lab.account(&*self.notes).await;
        for (name, side) in [("Lync", &trunks.lab.sides.lync), ("phone system", &trunks.lab.sides.phones)] {
            side.calls().iter().for_each(|call| log_line!(self.run_log, "{name}: {call:?}"));
        }
    }

    async fn open_connections(self: Rc<Self>, trunks: Rc<Trunks>) {
        let Some(mut to_open) = trunks.to_open.take() else { return };
        while let Some(Wanted { side, machine, is_from_node, opened }) = to_open.recv().await {
            let Some(trunk) = trunks.of(machine) else { continue };
            let ((at_peer, near), (far, at_node)) = (duplex(PIPE_BYTES), duplex(PIPE_BYTES));
            if is_from_node {
                let peer = [&trunks.lab.sides.lync, &trunks.lab.sides.phones][side];
                peer.attach(at_peer, SocketAddr::new(node_address(machine).ip(), 49_152));
                drop(opened.send(at_node));
            } else {
                let address = SocketAddr::new(peer_address(side).ip(), 49_152);
                let peer = Peer { address, via: address, names: Vec::new(), secure: false };
                let accepted = Accepted { stream: at_node.into(), peer };
                drop(self.machine(machine).borrow().request(move |_| trunk.accept(accepted)));
                drop(opened.send(at_peer));
            }
            spawn_local(self.clone().carry(near, far, machine));
        }
    }

    /// No balancer closes the connections of a node that is frozen or cut off.
    async fn carry(self: Rc<Self>, near: DuplexStream, far: DuplexStream, machine: u64) {
        let ((from_near, to_near), (from_far, to_far)) = (split(near), split(far));
        let (hub, is_up) = (&self.gateways.hub, || self.is_up(machine));
        tokio::select! {
            biased;
            () = hub.forward(from_far, to_near, is_up) => {}
            () = hub.forward(from_near, to_far, is_up) => {}
        }
    }
}

impl Observer for Notes {
    fn now_us(&self) -> u64 {
        self.now_us()
    }

    fn add(&self, kind: EntryKind) {
        self.add(kind);
    }
}
