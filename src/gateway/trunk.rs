//! The trunk of a node: its listeners, the node's child that handles the calls, and what administrators see of it.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures_util::future::BoxFuture;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{Instant, sleep, timeout};

use super::listeners::listen;
use super::settings::flow_options;
use super::tls::Engines;
use super::{NodeBackend, Phones, StartError};
use crate::actor::node::Node;
use crate::admin::{TroubleView, TrunkPeerView, TrunkView};
use crate::config::{self, Config, LastGood};
use crate::machine::trunk::AnsweredInLync;
use crate::supervision::child::Exit;
use crate::supervision::spec::ChildSpec;
use crate::transport::{Accepted, ConnectOptions, Connector, KeptEngine, Listener};
use crate::trunk::{Moved, PeerMessage, REQUESTS_MAX, Reading, Request, Setup, TrunkState, connect, is_in_set_up, run};

/// Connections that wait for the child, which may be restarting.
const ACCEPTED_MAX: usize = 64;
/// The calls of a node move within this time, or stay.
const MOVED_WITHIN: Duration = Duration::from_secs(30);
/// Interval at which a node that is being stopped looks whether the last calls were answered.
const LOOK: Duration = Duration::from_millis(50);

/// The trunk as the rest of the node sees it.
#[derive(Clone)]
pub(super) struct Trunk(Arc<Shared>);

struct Shared {
    config: config::Trunk,
    /// Of the listeners and of connections to peers.
    engines: Engines,
    requests: mpsc::Sender<Request>,
    waiting: Arc<tokio::sync::Mutex<mpsc::Receiver<Request>>>,
    accepted: Arc<tokio::sync::Mutex<mpsc::Receiver<Accepted>>>,
    state: TrunkState,
    tcp: String,
    tls: String,
    /// Calls that have moved to another node before they were answered. Their answers may arrive here.
    in_set_up: Mutex<Vec<String>>,
}

/// The bound listeners of a trunk, and where their connections go.
pub(super) struct Listeners {
    listeners: Vec<Listener>,
    accepted: mpsc::Sender<Accepted>,
}

impl Listeners {
    /// Accepts connections until `closing` changes.
    pub fn accept(self, node: &Arc<Node>, closing: &watch::Sender<bool>) -> Vec<tokio::task::JoinHandle<()>> {
        let accept = |mut listener: Listener| {
            let (accepted, gate, mut closing) = (self.accepted.clone(), node.sip_gate(), closing.subscribe());
            tokio::spawn(async move {
                loop {
                    tokio::select! {
                        next = listener.accept() => {
                            let Some(Accepted { stream, peer }) = next else { return };
                            let next = Accepted { stream: stream.behind(gate.clone()), peer };
                            // Err: the node has ended.
                            let _ = accepted.send(next).await;
                        }
                        // Err: the gateway was dropped without a stop.
                        Ok(()) = closing.changed() => return listener.close().await,
                    }
                }
            })
        };
        self.listeners.into_iter().map(accept).collect()
    }
}

impl Trunk {
    /// Binds the listeners. `None`: there is no trunk.
    pub async fn open(config: &Config, copies: Option<&LastGood>) -> Result<Option<(Self, Listeners)>, StartError> {
        if !config.trunk.is_on() {
            return Ok(None);
        }
        let own = settings(config);
        // The copies belong to the certificate of [sip.tls].
        let engines = Engines::new(&own, copies.filter(|_| config.trunk.cert.is_none()))?;
        let (mut listeners, mut ports) = (Vec::new(), [None, None]);
        for address in &own.sip.listen {
            let listener = listen(&own, address, engines.of(address.security)).await?;
            ports[usize::from(address.security.is_secure())].get_or_insert(listener.address().port());
            listeners.push(listener);
        }
        let [tcp, tls] = ports.map(|port| port.map(|port| own.sip.sent_by(port)).unwrap_or_default());
        let (requests, waiting) = mpsc::channel(REQUESTS_MAX);
        let (accepting, accepted) = mpsc::channel(ACCEPTED_MAX);
        let shared = Shared {
            config: config.trunk.clone(),
            engines,
            requests,
            waiting: Arc::new(waiting.into()),
            accepted: Arc::new(accepted.into()),
            state: TrunkState::default(),
            tcp,
            tls,
            in_set_up: Mutex::default(),
        };
        Ok(Some((Self(Arc::new(shared)), Listeners { listeners, accepted: accepting })))
    }

    pub fn engines(&self) -> impl Iterator<Item = (&'static str, Arc<KeptEngine>)> {
        self.0.engines.first().map(|engine| ("certificates-trunk", engine)).into_iter()
    }

    /// Answers another node. `None`: the child does not answer.
    pub fn handle(&self, message: &[u8]) -> BoxFuture<'static, Result<Vec<u8>, String>> {
        let (read, requests) = (PeerMessage::read(message), self.0.requests.clone());
        Box::pin(async move {
            let (peer_message, text) = read?;
            let (answer, output) = oneshot::channel();
            let sent = requests.send(Request::PeerMessage { peer_message, text, answer }).await;
            sent.map_err(|_| "this node has stopped")?;
            let output = output.await.map_err(|_| "its trunk has just been restarted")?;
            serde_json::to_vec(&output).map_err(|why| why.to_string())
        })
    }

    /// Gives all calls to another node. Returns how many stay.
    pub async fn hand_over(&self, successor: &str) -> usize {
        let (done, moved) = oneshot::channel();
        let request = Request::HandOver { successor: successor.to_owned(), done };
        let moving = async {
            // Err: the node has stopped.
            let _ = self.0.requests.send(request).await;
            moved.await
        };
        match timeout(MOVED_WITHIN, moving).await {
            Ok(Ok(Moved { stayed, in_set_up, .. })) => {
                self.0.in_set_up.lock().unwrap_or_else(PoisonError::into_inner).extend(in_set_up);
                stayed
            }
            _ => self.0.state.get().calls,
        }
    }

    /// Waits until the calls that have moved are answered, and no peer is exchanging messages. Until then this node
    /// passes them on.
    pub async fn until_quiet(&self, node: &Node, within: Duration) {
        let began = Instant::now();
        let mut waiting = std::mem::take(&mut *self.0.in_set_up.lock().unwrap_or_else(PoisonError::into_inner));
        while began.elapsed() < within {
            waiting.retain(|key| is_in_set_up(&node.records, key));
            if waiting.is_empty() && !self.0.state.get().is_busy {
                return;
            }
            sleep(LOOK).await;
        }
    }

    fn view(&self) -> TrunkView {
        let (state, config) = (self.0.state.get(), &self.0.config);
        let peers = state.peers.into_iter().map(|peer| TrunkPeerView {
            side: config.peer(&peer.name).map(|known| known.side.keyword().to_owned()).unwrap_or_default(),
            name: peer.name,
            is_up: peer.is_up,
            why: peer.why,
            calls: peer.calls,
        });
        TrunkView { calls: state.calls, peers: peers.collect() }
    }

    fn troubles(&self) -> Vec<TroubleView> {
        let down = self.0.state.get().peers.into_iter().filter(|peer| !peer.is_up);
        let trouble = |peer: crate::trunk::PeerState| TroubleView {
            what: "trunk_peer".to_owned(),
            says: format!(
                "{} gets no calls: {}",
                peer.name,
                peer.why.unwrap_or_else(|| "it does not answer OPTIONS".to_owned())
            ),
            remedy: "see TRUNK.md, \"If it does not work\"; the node retries automatically".to_owned(),
        };
        down.map(trouble).collect()
    }
}

impl NodeBackend {
    pub(super) fn trunk_view(&self) -> Option<TrunkView> {
        self.trunk.as_ref().map(Trunk::view)
    }

    pub(super) fn trunk_troubles(&self) -> Vec<TroubleView> {
        self.trunk.as_ref().map(Trunk::troubles).unwrap_or_default()
    }
}

/// The settings for listeners and certificates, in the place where those for users are.
fn settings(config: &Config) -> Config {
    let trunk = &config.trunk;
    let names = trunk.peers.iter().filter(|peer| peer.address.secure).map(|peer| &peer.address.host);
    let sip = config::Sip {
        fqdn: trunk.fqdn.clone().unwrap_or_else(|| config.sip.fqdn.clone()),
        listen: trunk.listen.clone(),
        trusted_peers: trunk.peers.iter().flat_map(config::TrunkPeer::sources).collect(),
        peer_names: names.filter_map(|name| name.parse().ok()).collect(),
        balancers: Vec::new(),
        limits: config.sip.limits.clone(),
        tls: trunk.tls(&config.sip.tls),
        ..config::Sip::default()
    };
    Config { sip, ..Config::default() }
}

/// Loads the certificates of the trunk, as a start does.
pub fn check_trunk_certificates(config: &Config) -> Result<(), StartError> {
    match config.trunk.is_on() {
        true => Engines::new(&settings(config), None).map(drop),
        false => Ok(()),
    }
}

/// Handles the calls of this node. `phones`: the phone page, if it is on.
pub(super) fn trunk_child(
    config: &Config,
    node: Arc<Node>,
    trunk: &Trunk,
    name: &str,
    phones: Option<Arc<Phones>>,
) -> ChildSpec {
    let (config, trunk, name) = (config.clone(), trunk.clone(), name.to_owned());
    ChildSpec::new("trunk", move |starter| {
        let setup = setup(&config, &node, &trunk, &name, phones.clone());
        async move {
            starter.local_task(move |mut stop, _| async move {
                tokio::select! {
                    () = stop.stopped() => Exit::Normal,
                    never = run(setup) => match never {},
                }
            });
            Ok(())
        }
    })
}

fn setup(config: &Config, node: &Arc<Node>, trunk: &Trunk, name: &str, phones: Option<Arc<Phones>>) -> Setup {
    let shared = || node.clone();
    let (rules, acting, leaving, others, asking, counting) =
        (shared(), shared(), shared(), shared(), shared(), shared());
    let connector = Connector::new(ConnectOptions::default(), trunk.0.engines.client()).behind(node.sip_gate());
    let reading = flow_options(config);
    let peers = config.trunk.clone();
    let answered_in_lync = move |call: AnsweredInLync| {
        if let Some(phones) = phones.as_ref().filter(|_| peers.same_call_ms > 0) {
            let link = peers.peer(&call.peer).and_then(|peer| peer.link.as_deref()).unwrap_or(&call.peer);
            phones.answered_in_lync(link, &call.called, &call.caller, peers.same_call_ms);
        }
    };
    Setup {
        name: name.to_owned(),
        records: node.records.clone(),
        clock: node.clock,
        tap: node.tap.clone(),
        trunk: config.trunk.clone(),
        rules: Box::new(move || rules.rules.load_full()),
        tcp: trunk.0.tcp.clone(),
        tls: trunk.0.tls.clone(),
        reading: Reading { limits: reading.limits, head_timeout: Duration::from_millis(reading.head_timeout_ms) },
        accepted: trunk.0.accepted.clone(),
        requests: trunk.0.waiting.clone(),
        connect: Box::new(move |peer, hop| Box::pin(connect(connector.clone(), peer, hop))),
        may_act: Box::new(move || acting.may_act()),
        is_leaving: Box::new(move || leaving.is_draining()),
        others: Box::new(move || others.peers.as_ref().map(|peers| peers.other_data_nodes()).unwrap_or_default()),
        ask: Box::new(move |to, message| asking.send_to_peer(to, message)),
        count: Box::new(move |what| counting.counters.count("trunk", what)),
        answered_in_lync: Box::new(answered_in_lync),
        state: trunk.0.state.clone(),
    }
}
