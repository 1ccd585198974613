//! The trunk of a node: its listeners, its place among the node's parts, and what administrators see of it.

use std::sync::Arc;
use std::time::Duration;

use lyncpin_config::{Config, LastGood};
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_http::feature::tls::{Engines, listen};
use lyncpin_http::feature::{Context, Feature, StartError};
use lyncpin_http::metrics::Kind::{Counter, Gauge};
use lyncpin_http::metrics::list::counted;
use lyncpin_http::metrics::{Metric, Sample, Scrape};
use lyncpin_http::{ServiceView, TrunkPeerView, TrunkView};
use lyncpin_node::actor::node::Node;
use lyncpin_node::runtime::spawn_task;
use lyncpin_node::supervision::spec::ChildSpec;
use lyncpin_node::transport::{ConnectOptions, Connector, KeptEngine, Listener};
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

use crate::records::RecordKeys;
use crate::{Inheritance, Moved, Options, PeerState, connect, is_in_set_up};

/// The calls of a node move within this time, or stay.
const MOVE_TIMEOUT: Duration = Duration::from_secs(30);
/// Interval at which a node that is being stopped looks whether the last calls were answered.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The trunk as the rest of the node sees it.
pub struct Trunk {
    pub calls: Arc<crate::Trunk>,
    config: Arc<lyncpin_config::Trunk>,
    /// Calls that have moved to another node before they were answered. Their answers may arrive here.
    in_set_up: Arc<Mutex<Vec<String>>>,
    /// During a change of mode: the listeners, as they stop accepting.
    paused: Arc<Mutex<Option<Vec<Listener>>>>,
    endpoint: Endpoint,
}

/// The bound listeners of a trunk.
pub struct Listeners {
    listeners: Vec<Listener>,
    endpoint: Endpoint,
    /// The connections of the previous mode.
    inheritance: Option<Inheritance>,
}

/// The certificates and addresses by which the peers know this node.
#[derive(Clone)]
struct Endpoint {
    /// The TLS engines of the listeners and of connections to peers.
    engines: Arc<Engines>,
    tcp: String,
    tls: String,
}

impl Listeners {
    /// `None`: there is no trunk.
    pub async fn bind(config: &Config, copies: Option<&LastGood>) -> Result<Option<Self>, StartError> {
        if !config.trunk.is_on() {
            return Ok(None);
        }
        let trunk_settings = settings(config);
        // The copies belong to the certificate of [sip.tls].
        let copies = if config.trunk.cert.is_none() { copies } else { None };
        let engines = Engines::new(&trunk_settings, copies)?;
        let mut listeners = Vec::new();
        let mut ports = [None, None];
        for address in &trunk_settings.sip.listen {
            let listener = listen(&trunk_settings, address, engines.for_security(address.security)).await?;
            ports[usize::from(address.security.is_secure())].get_or_insert(listener.address().port());
            listeners.push(listener);
        }
        let [tcp, tls] = ports.map(|port| port.map(|port| trunk_settings.sip.sent_by(port)).unwrap_or_default());
        Ok(Some(Self { listeners, endpoint: Endpoint { engines: Arc::new(engines), tcp, tls }, inheritance: None }))
    }

    pub fn engines(&self) -> impl Iterator<Item = (&'static str, Arc<KeptEngine>)> {
        self.endpoint.engines.first().map(|engine| ("certificates-trunk", engine)).into_iter()
    }

    /// Continues the connections of the previous mode, and accepts new ones until `closing` changes.
    pub fn accept(self, trunk: &Trunk, closing: &watch::Sender<bool>) -> Vec<tokio::task::JoinHandle<()>> {
        if let Some(inheritance) = self.inheritance {
            trunk.calls.inherit(inheritance);
        }
        let mut tasks = Vec::new();
        for listener in self.listeners {
            tasks.push(spawn_task(run_listener(
                listener,
                trunk.calls.clone(),
                trunk.paused.clone(),
                closing.subscribe(),
            )));
        }
        tasks
    }
}

/// Accepts connections until `closing` changes. During a change of mode, the listener then stays open in `paused`.
async fn run_listener(
    mut listener: Listener,
    calls: Arc<crate::Trunk>,
    paused: Arc<Mutex<Option<Vec<Listener>>>>,
    mut closing: watch::Receiver<bool>,
) {
    loop {
        tokio::select! {
            next = listener.accept() => {
                let Some(accepted) = next else { return };
                spawn_task(calls.clone().accept(accepted));
            }
            // Err: the gateway was dropped without a stop.
            Ok(()) = closing.changed() => break,
        }
    }
    if let Some(kept) = paused.lock().as_mut() {
        return kept.push(listener);
    }
    listener.close().await;
}

impl Feature for Trunk {
    /// Probes the peers, and follows the changes in the cluster.
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        vec![ChildSpec::task("trunk", self.calls.clone(), crate::Trunk::keep_up)]
    }

    fn describe(&self, service: &mut ServiceView) {
        service.trunk = Some(self.view());
    }

    fn alerts(&self) -> Vec<Alert> {
        let mut alerts = Vec::new();
        for PeerState { name, is_up, why, .. } in self.calls.state().peers {
            if is_up {
                continue;
            }
            let reason = why.as_deref().unwrap_or("it does not answer OPTIONS");
            let message = format!("{name} gets no calls: {reason}");
            let remedy = "see docs/features/trunk.md#if-it-does-not-work; the node retries automatically";
            alerts.push(Alert::new(AlertKind::TrunkPeer, message, remedy));
        }
        for (peer, reason) in self.calls.distrusting_peers() {
            let remedy =
                "enter the gateway there as a trunk, or set the peer's password here; see docs/features/trunk.md";
            let message = format!("{peer} refuses the gateway's calls: {reason}");
            alerts.push(Alert::new(AlertKind::TrunkPeer, message, remedy));
        }
        alerts
    }
}

impl Trunk {
    /// Installs the trunk at the node. `may_serve_alone`: another trunk follows if the quorum is lost or returns.
    pub fn new(context: &Context<'_>, listeners: &Listeners, may_serve_alone: bool) -> Self {
        let Context { config, node, .. } = *context;
        let endpoint = listeners.endpoint.clone();
        let config = Arc::new(config.trunk.clone());
        let connector = Connector::new(ConnectOptions::default(), endpoint.engines.client());
        let for_pools = Some(connector.clone());
        let options = Options {
            config: lyncpin_config::Trunk::clone(&config),
            tcp: endpoint.tcp.clone(),
            tls: endpoint.tls.clone(),
            connect: Box::new(move |peer, hop| Box::pin(connect(connector.clone(), peer, hop))),
            answered_in_lync: Box::new(drop),
        };
        let calls = crate::Trunk::install_with(node, options, for_pools, RecordKeys::read(context), may_serve_alone);
        Self { calls, config, in_set_up: Arc::default(), paused: Arc::default(), endpoint }
    }

    /// Keeps the listeners and connections open while the gateway stops. [`Trunk::take_listeners`] follows the stop.
    pub fn pause(&self) {
        *self.paused.lock() = Some(Vec::new());
        self.calls.pause();
    }

    /// The listeners and connections, for the gateway of the next mode.
    pub fn take_listeners(&self) -> Listeners {
        let listeners = self.paused.lock().take().unwrap_or_default();
        Listeners { listeners, endpoint: self.endpoint.clone(), inheritance: Some(self.calls.bequeath()) }
    }

    /// Gives all calls to another node. Returns how many stay.
    pub async fn hand_over(&self, successor: &str) -> usize {
        match timeout(MOVE_TIMEOUT, self.calls.hand_over(successor)).await {
            Ok(Moved { stayed, in_set_up, .. }) => {
                self.in_set_up.lock().extend(in_set_up);
                stayed
            }
            Err(_) => self.calls.state().calls,
        }
    }

    /// Waits until the calls that have moved are answered, and no peer is exchanging messages. Until then this node
    /// passes them on.
    pub async fn until_quiet(&self, node: &Node, time_max: Duration) {
        let started_at = Instant::now();
        let mut waiting = std::mem::take(&mut *self.in_set_up.lock());
        while started_at.elapsed() < time_max {
            waiting.retain(|key| is_in_set_up(&node.records, key));
            if waiting.is_empty() && !self.calls.state().is_busy {
                return;
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    fn view(&self) -> TrunkView {
        let state = self.calls.state();
        let config = &self.config;
        let peers = state.peers.into_iter().map(|peer| TrunkPeerView {
            side: config.peer(&peer.name).map(|configured| configured.side.keyword().to_owned()).unwrap_or_default(),
            name: peer.name,
            is_up: peer.is_up,
            why: peer.why,
            calls: peer.calls,
        });
        TrunkView { calls: state.calls, peers: peers.collect() }
    }
}

/// The settings for listeners and certificates, in the place where those for users are.
fn settings(config: &Config) -> Config {
    let trunk = &config.trunk;
    let names = trunk.peers.iter().filter(|peer| peer.address.secure).map(|peer| &peer.address.host);
    let sip = lyncpin_config::Sip {
        fqdn: trunk.fqdn.clone().unwrap_or_else(|| config.sip.fqdn.clone()),
        listen: trunk.listen.clone(),
        trusted_peers: trunk.peers.iter().flat_map(lyncpin_config::TrunkPeer::sources).collect(),
        peer_names: names.filter_map(|name| name.parse().ok()).collect(),
        balancers: Vec::new(),
        limits: config.sip.limits.clone(),
        tls: trunk.tls(&config.sip.tls),
        ..lyncpin_config::Sip::default()
    };
    Config { sip, ..Config::default() }
}

/// Loads the certificates of the trunk, as a start does.
pub fn check_trunk_certificates(config: &Config) -> Result<(), StartError> {
    if config.trunk.is_on() { Engines::new(&settings(config), None).map(drop) } else { Ok(()) }
}

pub const LIST: &[Metric] = &[
    Metric {
        name: "lyncpin_trunk_calls",
        kind: Gauge,
        help: "Calls between Lync and the phone systems that this node handles.",
        samples: |scrape| trunk_samples(scrape, |trunk| vec![Sample::new(trunk.calls as u64)]),
    },
    Metric {
        name: "lyncpin_trunk_peer_up",
        kind: Gauge,
        help: "1 if this node sends calls to the `peer`, a Mediation Server or phone system.",
        samples: |scrape| {
            let up = |peer: &TrunkPeerView| Sample::labelled("peer", &peer.name, peer.is_up.into());
            trunk_samples(scrape, |trunk| trunk.peers.iter().map(up).collect())
        },
    },
    Metric {
        name: "lyncpin_trunk_peer_calls",
        kind: Gauge,
        help: "Calls with the `peer`.",
        samples: |scrape| {
            let calls = |peer: &TrunkPeerView| Sample::labelled("peer", &peer.name, peer.calls as u64);
            trunk_samples(scrape, |trunk| trunk.peers.iter().map(calls).collect())
        },
    },
    Metric {
        name: "lyncpin_trunk_events_total",
        kind: Counter,
        help: "Events of the trunk's calls, by `event`, such as begun, refused and taken_over.",
        samples: |scrape| {
            trunk_samples(scrape, |_| counted(scrape, "trunk", "event", &["begun", "refused", "taken_over"]))
        },
    },
];

/// Samples of a node with a trunk.
fn trunk_samples(scrape: &Scrape, samples: impl Fn(&TrunkView) -> Vec<Sample>) -> Vec<Sample> {
    let trunk = scrape.node.service.as_ref().and_then(|service| service.trunk.as_ref());
    trunk.map(samples).unwrap_or_default()
}
