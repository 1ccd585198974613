//! The way in: one address that follows the node that can serve, and the tests of the pair's name and ports.
//!
//! ```text
//!   node, no privilege          agent, may change the network          the other machine
//!     Order, every 200 ms  ──▶  rank file ──▶ keepalived  ◀── VRRP ──▶  keepalived
//!     heartbeat, 100 ms    ──▶  resigns when the node is lost
//!     its problem, if any  ◀──  checks the address; resets connections after a move
//! ```
//!
//! The address is no fence. Only the lease decides who acts, so two holders cost time, but never a second call.

pub mod address_agent;
mod heartbeat;
pub mod name_test;
pub mod port_test;
pub mod protocol;
pub mod routes;

use std::io;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use lyncpin_cluster::dns;
use lyncpin_cluster::raft::Timers;
use lyncpin_cluster::runtime::polls;
use lyncpin_config::{Config, Machine};
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_http::feature::{Context, Feature};
use lyncpin_http::view::WayInView;
use lyncpin_http::{Backend, NotReady, ServiceView, health_checks};
use lyncpin_node::actor::node::Node;
use lyncpin_node::store::cluster_node::{ClusterNode, timers_of};
use lyncpin_node::store::job::Roster;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::supervision::spec::ChildSpec;
use lyncpin_node::transport::is_own_address;
use parking_lot::Mutex;
use tokio::time::{Instant, sleep};
use tracing::info;

use self::name_test::NameTest;
use self::port_test::{PortTest, UserPort};
use self::protocol::{AgentLink, HOLD_INTERVAL, HoldRequest, Placement, Rank, Request};

/// A registration for each node that has the virtual IP.
const HOLDERS: Roster<{ RecordType::AddressSeat as u8 }> = Roster { prefix: RecordType::AddressSeat.prefix() };
/// The other node needs less than a second to take the address.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(3);
/// An agent that restarts is no problem.
const AGENT_MISSING_AFTER: Duration = Duration::from_secs(2);
/// After a move, the former holder has the address again for a moment, in order to reset its connections. If that
/// counted, the new holder would give way, and reset its own.
const HOLDER_AFTER: Duration = Duration::from_secs(1);
const SECOND_HOLDER_INTERVAL: Duration = Duration::from_secs(5);

/// Why this machine cannot take the address.
#[derive(Debug, thiserror::Error)]
pub enum AgentError {
    #[error("lyncpin-address.service does not answer at {}: {error}", socket.display())]
    Silent { socket: PathBuf, error: io::Error },
    #[error("{problem}")]
    Reported { problem: String },
}

/// This node's side of the virtual IP. It reports the node's rank to the address agent.
pub struct VirtualIp {
    /// `None`: the pair has no address of its own.
    pub(crate) address: Option<IpAddr>,
    pub(crate) number: u32,
    timers: Timers,
    socket: PathBuf,
    pub(crate) node: Arc<Node>,
    pub(crate) pair: ClusterNode,
    pub(crate) backend: Weak<dyn Backend>,
    pub(crate) name_test: Arc<NameTest>,
    pub(crate) port_test: Option<Arc<PortTest>>,
    /// Why this node could not take the address.
    pub(crate) problem: Mutex<Option<AgentError>>,
    /// The agent's report of a foreign machine that has the address, too.
    second_holder: Mutex<Option<String>>,
    /// `None`: this node does not have the address.
    held_since: Mutex<Option<Instant>>,
    /// See [`HoldRequest::is_quiet`].
    is_quiet: AtomicBool,
    /// A drain or a failover test is in progress, so the other node must have the address.
    is_yielding: AtomicBool,
}

/// While it exists, the node leaves the address to the other one.
pub struct Yielded<'a>(&'a VirtualIp);

impl Yielded<'_> {
    pub fn has_moved(&self) -> bool {
        !self.0.address.is_some_and(is_own_address)
    }
}

impl Drop for Yielded<'_> {
    fn drop(&mut self) {
        self.0.is_yielding.store(false, Ordering::Relaxed);
    }
}

impl Feature for VirtualIp {
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        let mut children = vec![ChildSpec::task("name test", self.name_test.clone(), NameTest::run)];
        if let Some(test) = &self.port_test {
            children.push(ChildSpec::task("port test", test.clone(), PortTest::run));
        }
        if let Some(address) = self.address {
            children.push(ChildSpec::task("holders of the address", self.clone(), Self::follow_holders));
            children.push(ChildSpec::task("second holder", self.clone(), move |this| this.find_second_holder(address)));
            children.push(ChildSpec::task("heartbeat to the agent", self.clone(), Self::send_heartbeats));
            children.push(ChildSpec::task("pair address", self, move |this| this.send_hold_requests(address)));
        }
        children
    }

    fn alerts(&self) -> Vec<Alert> {
        let mut alerts = Vec::new();
        if let Some(problem) = &*self.problem.lock() {
            let message = format!("it cannot take the virtual IP: {problem}");
            let remedy = "see docs/install/address.md#if-it-fails";
            alerts.push(Alert::new(AlertKind::PairAddress, message, remedy));
        }
        if let Some(sentence) = self.second_holder.lock().clone() {
            let remedy = "give that machine another address, and exclude this one from DHCP";
            alerts.push(Alert::new(AlertKind::AddressInUse, sentence, remedy));
        }
        alerts.extend(self.name_test.alert());
        if let Some(test) = &self.port_test {
            alerts.extend(test.alerts());
        }
        alerts
    }

    fn describe(&self, service: &mut ServiceView) {
        let ms = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
        let checks = health_checks::seen();
        // A failover test chooses its roles by this, also right after the address has moved.
        if let Some(address) = self.address {
            self.note_holding(address);
        }
        service.tested_urls = self.name_test.urls();
        service.way_in = (self.address.is_some() || self.name_test.works()).then(|| WayInView {
            address: self.address.map(|address| address.to_string()),
            held_for_ms: self.held_since.lock().map(|since| ms(since.elapsed())),
            unchecked_for_ms: ms(checks.none_for),
            check_interval_ms: checks.interval.map(ms),
            ..WayInView::default()
        });
    }
}

impl VirtualIp {
    /// `None`: this is a single node.
    pub fn new(context: &Context<'_>) -> Option<Self> {
        let config: &Config = context.config;
        let pair = context.voter?.clone();
        Some(Self {
            address: config.pair_address.ip,
            number: config.node.id,
            timers: timers_of(config.cluster.pace),
            socket: config.node.address_socket.clone(),
            node: context.node.clone(),
            name_test: Arc::new(NameTest::new(config, pair.clone())),
            port_test: PortTest::new(config, pair.clone()).map(Arc::new),
            pair,
            backend: context.backend.clone(),
            problem: Mutex::default(),
            second_holder: Mutex::default(),
            held_since: Mutex::default(),
            is_quiet: AtomicBool::new(false),
            is_yielding: AtomicBool::new(false),
        })
    }

    /// The ports of this node that the other one must test.
    pub fn user_ports(&self) -> Vec<UserPort> {
        self.port_test.iter().flat_map(|test| test.own_ports.clone()).collect()
    }

    /// Tests the other node's ports once.
    pub(crate) async fn closed_port(&self) -> Option<String> {
        Some(self.port_test.as_ref()?.closed_ports().await.into_iter().next()?.message)
    }

    /// Whether the pair could begin to use this address.
    pub(crate) async fn examine(&self, address: IpAddr) -> Result<(), AgentError> {
        let request = Request::Examine(self.placement(address).await);
        let answer = async { AgentLink::open(&self.socket).await?.request(&request).await };
        match answer.await {
            Ok(None) => Ok(()),
            Ok(Some(problem)) => Err(AgentError::Reported { problem }),
            Err(error) => Err(self.silent(error)),
        }
    }

    fn silent(&self, error: io::Error) -> AgentError {
        AgentError::Silent { socket: self.socket.clone(), error }
    }

    /// The first step of a drain or a failover test: waits until the other node has taken the address, or should have.
    pub async fn yield_address(&self) -> Yielded<'_> {
        self.is_yielding.store(true, Ordering::Relaxed);
        let yielded = Yielded(self);
        let started_at = Instant::now();
        while !yielded.has_moved() && started_at.elapsed() < RELEASE_TIMEOUT {
            sleep(Duration::from_millis(20)).await;
        }
        yielded
    }

    async fn send_hold_requests(self: Arc<Self>, address: IpAddr) -> ! {
        let mut link = None;
        let mut answered_at = Instant::now();
        loop {
            let hold = Request::Hold(HoldRequest {
                placement: self.placement(address).await,
                rank: self.rank().await,
                is_quiet: self.is_quiet.load(Ordering::Relaxed),
            });
            let answer = async {
                let link = match &mut link {
                    Some(link) => link,
                    None => link.insert(AgentLink::open(&self.socket).await?),
                };
                link.request(&hold).await
            };
            match answer.await {
                Ok(problem) => {
                    answered_at = Instant::now();
                    *self.problem.lock() = problem.map(|problem| AgentError::Reported { problem });
                }
                Err(error) => {
                    link = None;
                    if answered_at.elapsed() > AGENT_MISSING_AFTER {
                        *self.problem.lock() = Some(self.silent(error));
                    }
                }
            }
            self.note_holding(address);
            polls::pause(HOLD_INTERVAL).await;
        }
    }

    async fn send_heartbeats(self: Arc<Self>) -> ! {
        let has_successor = Arc::<AtomicBool>::default();
        let reading = async {
            loop {
                // The store may be locked for long, and the heartbeat must not wait for it.
                has_successor.store(self.node.records.store().members().len() > 1, Ordering::Relaxed);
                polls::pause(HOLD_INTERVAL).await;
            }
        };
        tokio::select! {
            never = reading => never,
            never = heartbeat::run(self.socket.clone(), self.timers, has_successor.clone()) => never,
        }
    }

    /// If a network blocks VRRP, both nodes take the address. Clients already follow the later one, so it alone
    /// continues to announce it.
    async fn follow_holders(self: Arc<Self>) -> ! {
        let records = &self.node.records;
        let mut was_only_holder = false;
        loop {
            let is_held = self.held_since.lock().is_some_and(|since| since.elapsed() > HOLDER_AFTER);
            HOLDERS.stand(records, is_held).await;
            let has_other =
                HOLDERS.candidates(records).iter().any(|holder| holder.incarnation != records.incarnation());
            was_only_holder = is_held && (was_only_holder || !has_other);
            self.is_quiet.store(was_only_holder && has_other, Ordering::Relaxed);
            polls::pause(HOLD_INTERVAL).await;
        }
    }

    /// Only the holder can find it for certain, because the holder does not answer its own probe.
    async fn find_second_holder(self: Arc<Self>, address: IpAddr) -> ! {
        loop {
            polls::pause(SECOND_HOLDER_INTERVAL).await;
            let found = if is_own_address(address) {
                request_from_agent(&self.socket, Request::FindSecondHolder(self.placement(address).await)).await
            } else {
                None
            };
            *self.second_holder.lock() = found;
        }
    }

    fn note_holding(&self, address: IpAddr) {
        let is_held = is_own_address(address);
        let mut held_since = self.held_since.lock();
        if is_held != held_since.is_some() {
            info!("this node has {} the virtual IP {address}", if is_held { "taken" } else { "released" });
            *held_since = is_held.then(Instant::now);
        }
    }

    /// Follows the health check of a balancer.
    async fn rank(&self) -> Rank {
        if self.is_yielding.load(Ordering::Relaxed) {
            return Rank::NotReady;
        }
        let Some(backend) = self.backend.upgrade() else { return Rank::NotReady };
        let reasons = backend.not_ready().await;
        let is_first = || other_node(&self.pair, self.number).is_none_or(|other| self.number < other.number);
        match reasons.as_slice() {
            [] => Rank::Ready,
            [NotReady::ServesAlone] if is_first() => Rank::AloneAndFirst,
            [NotReady::ServesAlone] => Rank::Alone,
            _ => Rank::NotReady,
        }
    }

    async fn placement(&self, address: IpAddr) -> Placement {
        let found = match other_node(&self.pair, self.number) {
            Some(other) => dns::lookup_with_port(&other.address).await.unwrap_or_default(),
            None => Vec::new(),
        };
        let own = self.pair.own_address();
        let peer = found.iter().map(|peer| peer.ip()).min_by_key(|peer| peer.is_ipv4() != own.is_ipv4());
        Placement { address, own, peer }
    }
}

/// Why the address could not move to a new node, which is the `peer` of `placement`. A silent agent refuses no node.
pub(crate) async fn reason_against_peer(socket: &Path, placement: Placement) -> Option<String> {
    request_from_agent(socket, Request::CheckPeer(placement)).await
}

/// The problem that the agent reports. An agent that is silent, or too old for the request, reports none.
async fn request_from_agent(socket: &Path, request: Request) -> Option<String> {
    AgentLink::open(socket).await.ok()?.request(&request).await.ok()?
}

fn other_node(pair: &ClusterNode, own_number: u32) -> Option<Machine> {
    pair.machines().into_iter().find(|machine| !machine.is_witness && machine.number != own_number)
}
