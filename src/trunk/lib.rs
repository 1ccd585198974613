//! Calls between Lync's Mediation Servers and the phone systems, as one node carries them out.
//!
//! ```text
//! peer ─▶ flow ─▶ routing ─▶ actor::router ─▶ actor ─▶ machine ─▶ store ─▶ sending ─▶ flow ─▶ other peer
//!                    │             │                                          │
//!                  begin           └──▶ other node: has the call or flow ◀───┘
//! ```
//!
//! Each call is a supervised actor with a replicated record. The flows, the router, the takeover and the switchover are
//! those of the sessions, in [`lyncpin_node::actor`].

#![cfg_attr(not(test), deny(clippy::unwrap_used, clippy::disallowed_methods))]

mod actor;
mod addresses;
mod begin;
mod connections;
mod desk_calls;
mod earlier_calls;
pub mod feature;
mod load;
pub mod machine;
mod mode_change;
mod other_node;
pub mod records;
mod routing;
mod sending;
mod serving_nodes;
mod state;
mod supervisor;
mod switchover;
#[cfg(test)]
mod tests;
mod upkeep;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;

use arc_swap::ArcSwap;
use futures_util::future::BoxFuture;
use lyncpin_config::TrunkPeer;
use lyncpin_core::session::effect::NextHop;
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::node::call_service::CallService;
use lyncpin_node::supervision::dynamic::DynamicSupervisor;
use lyncpin_node::transport::{Connector, Stream};
use lyncpin_protocol::id::SessionId;
use parking_lot::{Mutex, RwLock};
use tokio::sync::Notify;
use tokio::time::Instant;

pub use self::addresses::connect;
use self::begin::Beginning;
use self::connections::Connections;
use self::load::Load;
use self::machine::{AnsweredInLync, Settings};
pub(crate) use self::mode_change::Inheritance;
use self::mode_change::ModeChange;
use self::other_node::Redirected;
use self::records::RecordKeys;
pub use self::state::{PeerState, State};
pub use self::switchover::{Moved, is_in_set_up};
use self::upkeep::Probes;

/// Prefix of the keys of calls' records.
pub(crate) const PREFIX: &str = lyncpin_protocol::id::CALL_PREFIX;

/// The trunk's settings, and its ways out of the node.
pub struct Options {
    pub config: lyncpin_config::Trunk,
    /// Host and port of our listeners, as peers see them. Empty: there is none.
    pub tcp: String,
    pub tls: String,
    /// Opens a connection to a server of a peer.
    pub connect: Box<dyn Fn(TrunkPeer, NextHop) -> BoxFuture<'static, io::Result<Stream>> + Send + Sync>,
    /// Receives the calls that were answered in Lync. The trunk itself reports them to the node's journal.
    pub answered_in_lync: Box<dyn Fn(AnsweredInLync) + Send + Sync>,
}

/// The state that the calls and connections of one node share. No lock here is held while the router is called.
pub struct Trunk {
    node: Arc<Node>,
    options: Options,
    /// Opens connections to chosen addresses of a peer's name. `None`: [`Options::connect`] chooses.
    connector: Option<Connector>,
    /// `None`: the records stay in this process, and are not encrypted.
    record_keys: Option<RecordKeys>,
    mode_change: ModeChange,
    settings: ArcSwap<Settings>,
    supervisor: DynamicSupervisor<SessionId>,
    connections: Connections,
    load: RwLock<Load>,
    probes: Mutex<Probes>,
    /// Calls from their INVITE until their actor starts.
    beginning: Mutex<BTreeMap<SessionId, Beginning>>,
    /// Calls whose actor is to be started.
    to_start: Mutex<BTreeSet<SessionId>>,
    start_requests: Notify,
    redirected: Mutex<Redirected>,
    /// When the lease was last found valid.
    lease_seen_at: Mutex<Instant>,
    /// When a peer last sent something other than OPTIONS.
    last_message: Mutex<Option<Instant>>,
}

impl Trunk {
    /// Creates the trunk and registers it with the node, once. [`Trunk::supervise`] and [`Trunk::keep_up`] must run.
    pub fn install(node: &Arc<Node>, options: Options) -> Arc<Self> {
        Self::install_with(node, options, None, None, false)
    }

    /// Installs the trunk like [`Trunk::install`], in a gateway. `may_serve_alone`: another trunk follows if the quorum
    /// is lost or returns.
    pub(crate) fn install_with(
        node: &Arc<Node>,
        options: Options,
        connector: Option<Connector>,
        record_keys: Option<RecordKeys>,
        may_serve_alone: bool,
    ) -> Arc<Self> {
        let tcp = options.tcp.clone();
        let tls = options.tls.clone();
        let settings =
            Settings { trunk: options.config.clone(), session_config: node.session_config.load_full(), tcp, tls };
        let trunk = Arc::new_cyclic(|trunk| Self {
            node: node.clone(),
            settings: ArcSwap::from_pointee(settings),
            supervisor: supervisor::new(trunk),
            connections: Connections::new(node.records.incarnation()),
            load: RwLock::default(),
            probes: Mutex::new(Probes::new(&options.config)),
            beginning: Mutex::default(),
            to_start: Mutex::default(),
            start_requests: Notify::new(),
            redirected: Mutex::default(),
            lease_seen_at: Mutex::new(Instant::now()),
            last_message: Mutex::default(),
            options,
            connector,
            record_keys,
            mode_change: ModeChange::new(may_serve_alone),
        });
        trunk.read_passwords(true);
        node.trunk.get_or_init(|| Arc::downgrade(&(trunk.clone() as Arc<dyn CallService>)));
        trunk
    }

    /// The settings with the node's present rules: user list and dial plan.
    fn settings(&self) -> Arc<Settings> {
        let settings = self.settings.load_full();
        let config = self.node.session_config.load_full();
        if Arc::ptr_eq(&settings.session_config, &config) {
            return settings;
        }
        let settings = Arc::new(Settings { session_config: config, ..Settings::clone(&settings) });
        self.settings.store(settings.clone());
        settings
    }

    /// Whether new calls may begin here.
    fn is_serving(&self) -> bool {
        self.node.may_act() && !self.node.is_draining()
    }

    fn count(&self, event: &'static str) {
        self.node.counters.count("trunk", event);
    }
}
