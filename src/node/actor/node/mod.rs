//! State that all actors of one node share: connections, links, sessions and counts. It changes nothing by itself.

pub mod call_service;
pub mod desks;
pub mod flows;
pub mod gates;
pub mod hops;
pub mod link_status;
pub mod links;
pub mod live_calls;
pub mod phone_links;
pub mod recent_callers;
pub mod refusals;
pub mod routes;
pub mod session_handle;
pub mod takeovers;

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock, Weak};

use arc_swap::ArcSwap;
use futures_util::future::BoxFuture;
use lyncpin_core::session::config::SessionConfig;
use lyncpin_core::session::effect::NextHop;
use lyncpin_cti::centre::CentreBoard;
use lyncpin_protocol::id::SessionId;
use parking_lot::Mutex;
use tokio::sync::Notify;

use self::call_service::{CallService, Family};
use self::flows::{FarFlows, FlowOptions, Flows};
use self::hops::Hops;
use self::links::Links;
use self::live_calls::LiveCalls;
use self::recent_callers::RecentCallers;
use self::refusals::{Refusals, RefusedPhones};
use self::routes::Routes;
use self::takeovers::{LastTakeover, Takeovers};
use crate::actor::peers::FeatureService;
use crate::actor::watches::machine::Watches;
use crate::calls::CallFeed;
use crate::clock::Clock;
use crate::counters::Counters;
use crate::history::History;
use crate::store::cluster_node::ClusterNode;
use crate::store::{Peers, Records};
use crate::supervision::dynamic::DynamicSupervisor;
use crate::trace::Tap;
use crate::transport::Stream;

/// Bits for the flow numbers of one incarnation.
const FLOWS_BITS: u32 = 40;

/// Opens a flow to a next hop. Passed in, so that tests can connect flows in memory.
pub type Connect = Arc<dyn Fn(NextHop) -> BoxFuture<'static, std::io::Result<Stream>> + Send + Sync>;

/// Returns the name that a number or an address has in the phone book; empty if there is none. Never waits.
pub type NameOf = Arc<dyn Fn(&str) -> String + Send + Sync>;

/// The shared parts of one node. Every actor holds an `Arc` of it.
pub struct Node {
    pub session_config: ArcSwap<SessionConfig>,
    pub clock: Clock,
    pub records: Records,
    pub routes: Routes,
    /// A table of their own, so that no message from a client's listener can reach a call.
    pub call_routes: Routes,
    /// Not set: this node has no trunk.
    pub trunk: OnceLock<Weak<dyn CallService>>,
    /// Answers the other nodes' requests to the admin API and the phone page.
    pub features: OnceLock<Weak<dyn FeatureService>>,
    pub flows: Flows,
    pub hops: Hops,
    pub links: Links,
    pub counters: Counters,
    /// Copies messages to running traces.
    pub tap: Arc<Tap>,
    pub connect: Connect,
    pub flow_options: FlowOptions,
    pub sessions_max: usize,
    /// Set during a drain: new sign-ins are refused.
    pub is_draining: AtomicBool,
    /// If set, health checks are answered 503, so that load balancers stop using this node.
    pub is_red: AtomicBool,
    pub sessions: OnceLock<DynamicSupervisor<SessionId>>,
    /// The other nodes. `None`: this node runs alone.
    pub peers: Option<Arc<dyn Peers>>,
    /// This node's voter, for administration. The actors use only `peers`.
    pub pair: Option<ClusterNode>,
    /// It belongs to a pair without a quorum, and serves from its own copy of the records. It has no `peers`.
    pub serves_alone: bool,
    pub far_flows: FarFlows,
    pub refusals: Refusals,
    pub refused_phones: RefusedPhones,
    pub calls: LiveCalls,
    pub recent_callers: RecentCallers,
    pub call_feed: Arc<CallFeed>,
    pub last_takeover: LastTakeover,
    pub takeovers: Takeovers,
    /// The phone page enters who is signed in, and the scheduler everything else.
    pub watches: Mutex<Watches>,
    /// Begins the scheduler's next round at once, because a person waits for a phone.
    pub watches_are_due: Notify,
    pub history: History,
    pub name_of: NameOf,
    /// The contact centres' reports about people.
    pub centre: Arc<CentreBoard>,
}

impl Node {
    /// A node that runs alone, has no limit for sessions, and keeps no history and no traces.
    pub fn new(
        session_config: Arc<SessionConfig>,
        clock: Clock,
        records: Records,
        links: Links,
        connect: Connect,
    ) -> Self {
        let history = lyncpin_config::History { days_max: 0, ..lyncpin_config::History::default() };
        let config = lyncpin_config::Config { history, ..lyncpin_config::Config::default() };
        Self {
            session_config: ArcSwap::new(session_config),
            clock,
            flows: Flows::starting_at(records.incarnation().0 << FLOWS_BITS),
            call_feed: CallFeed::new(records.clone(), clock, &config),
            records,
            routes: Routes::default(),
            call_routes: Routes::default(),
            trunk: OnceLock::new(),
            features: OnceLock::new(),
            hops: Hops::default(),
            links,
            counters: Counters::default(),
            tap: Arc::new(Tap::new(0, None)),
            connect,
            flow_options: FlowOptions::default(),
            sessions_max: usize::MAX,
            is_draining: AtomicBool::new(false),
            is_red: AtomicBool::new(false),
            sessions: OnceLock::new(),
            peers: None,
            pair: None,
            serves_alone: false,
            far_flows: FarFlows::default(),
            refusals: Refusals::default(),
            refused_phones: RefusedPhones::default(),
            calls: LiveCalls::default(),
            recent_callers: RecentCallers::default(),
            last_takeover: LastTakeover::default(),
            takeovers: Takeovers::default(),
            watches: Mutex::default(),
            watches_are_due: Notify::new(),
            history: History::open(&config.history, None),
            name_of: Arc::new(|_| String::new()),
            centre: Arc::default(),
        }
    }

    pub(crate) fn trunk(&self) -> Option<Arc<dyn CallService>> {
        self.trunk.get()?.upgrade()
    }

    pub(crate) fn routes_in(&self, family: Family) -> &Routes {
        match family {
            Family::Sessions => &self.routes,
            Family::Calls => &self.call_routes,
        }
    }

    pub(crate) fn routes_of(&self, id: &SessionId) -> &Routes {
        self.routes_in(Family::of(id))
    }

    pub fn is_draining(&self) -> bool {
        self.is_draining.load(Ordering::Relaxed)
    }

    /// Whether this node may execute effects: no other node can have fenced it yet.
    pub fn may_act(&self) -> bool {
        self.peers.as_ref().is_none_or(|peers| peers.may_act())
    }

    /// Whether new sign-ins are refused. Users who are signed in stay connected.
    pub fn takes_no_more_users(&self) -> bool {
        self.is_draining() || self.is_full()
    }

    /// The name of the contact with a queue's or group's number, or else that number.
    pub fn name_of_group(&self, group: &str) -> String {
        let config = self.session_config.load();
        let mut names = self.links.iter().map(|link| (self.name_of)(&config.numbers(&link.name).shown(group)));
        names.find(|name| !name.is_empty()).unwrap_or_else(|| group.to_owned())
    }

    pub fn is_full(&self) -> bool {
        self.sessions.get().is_none_or(|sessions| sessions.children_count() >= self.sessions_max)
    }
}
