//! The gateway: builds one data node from its configuration.
//!
//! Call [`Gateway::start`] inside an actix system or a tokio `LocalSet`. Sessions run on [`Options::arbiters`]
//! threads. If that is 0, they run on the calling thread, as in tests with a paused clock.

mod alerts;
pub mod api;
pub mod backend;
mod features;
pub(crate) mod file_checks;
mod history;
mod links;
mod listeners;
mod membership;
mod pages;
mod restarts;
pub mod routes;
mod stopping;
#[cfg(test)]
mod tests;

use std::net::SocketAddr;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::future::{OptionFuture, select_all};
use lyncpin_config::{Cluster, Config, WithoutQuorum};
use lyncpin_core::alert::AlertKind;
use lyncpin_core::failover::alone::Mode;
use lyncpin_cti::centre::CentreBoard;
pub use lyncpin_http::feature::StartError;
pub use lyncpin_http::feature::session_config::session_config;
pub use lyncpin_http::feature::tls::check_certificates;
use lyncpin_http::feature::tls::{Certificates, Engines, certificates_child, listen};
use lyncpin_http::feature::{Context, Feature};
use lyncpin_node::actor::failover::takeover::{take_over, take_over_soon};
pub use lyncpin_node::actor::link::connection::link_tls;
use lyncpin_node::actor::node::links::Links;
use lyncpin_node::actor::node::{Connect, Node};
use lyncpin_node::actor::peers::{FeatureService, PeerReceiver};
use lyncpin_node::actor::session;
use lyncpin_node::actor::worker_threads::WorkerThreads;
pub use lyncpin_node::actor::worker_threads::block_on;
use lyncpin_node::calls::{CallFeed, EventPerson};
use lyncpin_node::clock::Clock;
use lyncpin_node::runtime::spawn_local;
use lyncpin_node::store::{FencedStore, Peers};
use lyncpin_node::supervision::child::StopSignal;
use lyncpin_node::supervision::spec::{ChildSpec, Intensity};
use lyncpin_node::supervision::supervisor::{Ended, Strategy, Supervisor};
use lyncpin_node::trace::Tap;
use lyncpin_node::transport::{Accepted, Listener, Stream};
use lyncpin_people::files::{UsersFileWatch, dial_plan_at_start};
use lyncpin_people::user_list::{FileRead, UserList};
use tokio::sync::watch;
use tracing::error;

pub(crate) use self::alerts::client_purpose_alert;
use self::alerts::{MachineAlerts, address_book_alert};
pub use self::backend::NodeBackend;
use self::backend::cluster_status::NodeStatusSource;
pub use self::backend::starting::StartingBackend;
pub(crate) use self::backend::store_alerts::distance_remedy;
pub use self::backend::witness::WitnessBackend;
use self::features::{Features, Prepared};
use self::file_checks::FileChecks;
use self::links::add_links;
use self::listeners::{accept, admin_ports, collector, flow_options, network};
pub(crate) use self::membership::Membership;
use self::membership::takeover_child;

/// Below `[node] data_dir`: entered users and accounts of a node that runs alone.
const SITE_FILE: &str = "site";

/// Settings that are not in the configuration file.
#[derive(Default)]
pub struct Options {
    /// Number of threads for sessions. 0: they run on the calling thread.
    pub arbiters: usize,
    /// Opens flows to front ends. Default: over the network.
    pub connect: Option<Connect>,
    /// Connects CTI links. Default: over the network.
    pub cti_connector: Option<Arc<dyn lyncpin_cti::Connector>>,
    /// The records of a single node. Default: in its file, or in memory.
    pub store: Option<Arc<dyn FencedStore>>,
}

/// A running node.
pub struct Gateway {
    node: Arc<Node>,
    /// `Some` if this node must exit: it was fenced, or its store failed.
    exit_reason: watch::Receiver<Option<String>>,
    threads: WorkerThreads,
    addresses: Vec<SocketAddr>,
    stop: watch::Sender<bool>,
    /// Closes the listeners.
    closing: watch::Sender<bool>,
    accepting: Vec<tokio::task::JoinHandle<()>>,
    supervisor: tokio::task::JoinHandle<Ended>,
    /// The supervisors of sessions and calls.
    sessions: tokio::task::JoinHandle<Ended>,
    backend: Arc<NodeBackend>,
    linger: Duration,
}

impl Gateway {
    /// Starts everything the configuration names and returns when the listeners are bound. Without a quorum, this
    /// gateway serves no users: serving alone takes a second one, which `lyncpin serve` starts.
    pub async fn start(config: Config, users_file: Arc<UsersFileWatch>, options: Options) -> Result<Self, StartError> {
        let mut membership = Membership::new(WithoutQuorum::Stop);
        membership.lone_store.clone_from(&options.store);
        Self::start_as(&mut membership, config, users_file, options).await
    }

    /// Starts a gateway like [`Gateway::start`], in the mode that the quorum allows.
    pub(crate) async fn start_as(
        membership: &mut Membership,
        config: Config,
        users_file: Arc<UsersFileWatch>,
        options: Options,
    ) -> Result<Self, StartError> {
        // The ports are bound first, so a taken one ends the start before this gateway joins the cluster.
        let (plan, unused_rules) = dial_plan_at_start(&config, users_file.copies()).map_err(StartError::DialPlan)?;
        let engines = Engines::new(&config, users_file.copies())?;
        let mut listeners = Vec::new();
        for address in &config.sip.listen {
            listeners.push(listen(&config, address, engines.for_security(address.security)).await?);
        }
        let addresses: Vec<SocketAddr> = listeners.iter().map(Listener::address).collect();
        let trunk_listeners = match membership.trunk.take() {
            Some(kept) => Some(kept),
            None => lyncpin_trunk::feature::Listeners::bind(&config, users_file.copies()).await?,
        };
        let bound_port = addresses.first().map_or(5060, SocketAddr::port);
        let connect = options.connect.unwrap_or_else(|| network(engines.client()));

        // The demo and tests write no files.
        let writes_files = users_file.copies().is_some();
        let site_file = writes_files.then(|| config.node.data_dir.join(SITE_FILE));
        let (mode, records) = membership.join(&config, site_file).await?;
        let pair = membership.pair().cloned();
        let serves_alone = mode == Mode::Alone;
        if !serves_alone && let Some(settings) = &membership.settings {
            settings.seed(&records).await;
        }
        let name = Cluster::voter_name(config.node.id);
        let read = FileRead::AtStart { modified_ms: users_file.modified_ms() };
        let users =
            UserList::open(records.clone(), &config, name.clone(), pair.is_some(), users_file.users(), read).await;

        let book = users.clone();
        let session_config = Arc::new(session_config(&config, users.in_use().user_index.clone(), plan, bound_port));
        let links = Links::new(config.cti.iter().map(|link| (link.name.clone(), config.system_of(link))))?;
        let call_feed = CallFeed::new(records.clone(), Clock::start(), &config);
        call_feed.describe.get_or_init(|| {
            let users = users.clone();
            Box::new(move |user: &str, line: &str| {
                EventPerson::new(user, line, &users.in_use().user_index, &users.phone_book_at_hand())
            })
        });
        call_feed.continue_queue(&mut membership.unwritten_calls);
        call_feed.read_all().await;
        let name_of =
            Arc::new(move |whose: &str| book.phone_book_at_hand().name_of(whose).unwrap_or_default().to_owned());
        let node = Arc::new(Node {
            call_feed,
            tap: Arc::new(Tap::new(config.trace.traces_max, collector(&config)?)),
            flow_options: flow_options(&config),
            sessions_max: config.sip.sessions_max,
            peers: if serves_alone { None } else { pair.clone().map(|pair| Arc::new(pair) as Arc<dyn Peers>) },
            pair,
            serves_alone,
            history: history::open(&config, writes_files),
            name_of,
            centre: Arc::new(CentreBoard::new(config.presence.is_used())),
            ..Node::new(session_config, Clock::start(), records, links, connect)
        });
        let is_drained = membership.is_drained && !serves_alone;
        backend::set_drained(&node, is_drained);
        let threads = WorkerThreads::new(options.arbiters);
        let sessions = session::start::install_supervisor(&node, threads.executors());

        let alerts =
            Arc::new(MachineAlerts::new(engines.first(), config.presence.uses_sip_certificate(), node.pair.as_ref()));
        alerts.reported.set(AlertKind::AddressBookRules, address_book_alert(&unused_rules));
        let plan =
            Supervisor::new(Strategy::OneForOne).intensity(Intensity { restarts_max: 10, ..Intensity::default() });
        let (mut plan, mut in_use) = add_links(plan, &config, options.cti_connector, &node, &alerts, &users);
        for (child, engine) in
            engines.all().chain(trunk_listeners.iter().flat_map(lyncpin_trunk::feature::Listeners::engines))
        {
            in_use.push(engine.clone());
            plan = plan.child(certificates_child(child, &config, engine));
        }

        // The features are parts of the backend, and also refer to it.
        let certificates = Arc::new(Certificates::new(&config, engines.first()));
        let backend = Arc::new_cyclic(|backend: &Weak<NodeBackend>| {
            let context = Context {
                config: &config,
                node: &node,
                copies: users_file.copies(),
                alerts: &alerts.reported,
                threads: &threads,
                engines: &engines,
                voter: membership.pair(),
                certificates: &certificates,
                backend: backend.clone(),
            };
            let prepared = Prepared {
                user_list: users,
                users_file: users_file.clone(),
                trunk_listeners: trunk_listeners.as_ref(),
                settings: membership.settings.clone(),
                page_certificate: membership.page_certificate.clone(),
                may_serve_alone: membership.may_serve_alone(),
            };
            NodeBackend {
                features: Features::new(&context, prepared),
                node: node.clone(),
                arbiters: threads.arbiters.clone(),
                engines: in_use,
                alerts: alerts.clone(),
                certificates: certificates.clone(),
                name,
                status: Arc::default(),
                started_at: membership.started_at(),
                may_serve_alone: membership.may_serve_alone(),
                admin_ports: admin_ports(&config),
                drain_state: Default::default(),
                nearest: Default::default(),
                link_report: Default::default(),
            }
        });
        backend.status.start(&backend, NodeBackend::report);

        if writes_files {
            let checks = FileChecks::new(&config, alerts.reported.clone());
            plan = plan.child(ChildSpec::task("file_checks", checks, FileChecks::run));
        }
        plan = plan.child(ChildSpec::task("history", node.clone(), history::follow));
        plan = plan.child(ChildSpec::task("restarts", (node.clone(), alerts.reported.clone()), restarts::report));
        plan = plan.child(ChildSpec::task("link_report", backend.clone(), NodeBackend::follow_links));
        for child in backend.features.iter().cloned().flat_map(Feature::children) {
            plan = plan.child(child);
        }
        let trunk = backend.features.trunk.clone();
        let (report_exit, mut exit_reason) = watch::channel(None);
        match &node.pair {
            Some(pair) if serves_alone => {
                exit_reason = pair.failed();
                node.history.record(backend::alone::history_entry());
            }
            Some(pair) => plan = plan.child(takeover_child(node.clone(), pair.clone(), report_exit)),
            None => {}
        }
        let supervisor = plan.start().await?;

        if let Some(pair) = &node.pair {
            pair.set_status_source(Arc::new(NodeStatusSource(Arc::downgrade(&backend))));
        }
        if let Some(pair) = &node.pair
            && !serves_alone
        {
            node.features.get_or_init(|| Arc::downgrade(&(backend.clone() as Arc<dyn FeatureService>)));
            pair.set_peer_handler(Arc::new(PeerReceiver(Arc::downgrade(&node))));
            take_over_soon(&node);
        }
        if node.pair.is_none() && membership.settings.is_some() {
            // The sessions of this process's previous gateway.
            let node = node.clone();
            spawn_local(async move { take_over(&node).await });
        }

        if is_drained {
            backend.watch_drain();
        }

        // The listeners accept connections only now, when the links and the features have started.
        let closing = watch::channel(false).0;
        let mut accepting = Vec::new();
        for listener in listeners {
            accepting.push(spawn_local(accept(listener, node.clone(), threads.clone(), closing.subscribe())));
        }
        if let Some(listeners) = trunk_listeners
            && let Some(trunk) = &trunk
        {
            accepting.extend(listeners.accept(trunk, &closing));
        }

        let linger = Duration::from_secs(u64::from(config.node.stop_linger_s));
        let (stop, signal) = StopSignal::new();
        let supervisor = spawn_local(supervisor.run(signal.clone()));
        let calls = OptionFuture::from(trunk.map(|trunk| trunk.calls.clone().supervise(signal.clone())));
        let sessions = spawn_local(async { tokio::join!(sessions.run(signal), calls).0 });
        Ok(Self {
            node,
            exit_reason,
            threads,
            addresses,
            stop,
            closing,
            accepting,
            supervisor,
            sessions,
            backend,
            linger,
        })
    }

    /// The addresses of the listeners, in configured order.
    pub fn addresses(&self) -> &[SocketAddr] {
        &self.addresses
    }

    pub fn node(&self) -> &Arc<Node> {
        &self.node
    }

    /// Runs a connection that was opened elsewhere: in tests, in memory.
    pub fn attach(&self, stream: Stream, peer: lyncpin_node::transport::Peer) {
        self.threads.serve(self.node.clone(), Accepted { stream, peer });
    }

    /// The backend of the admin API.
    pub fn backend(&self) -> Arc<NodeBackend> {
        self.backend.clone()
    }

    /// Answers new sign-ins and OPTIONS with 503, so that the load balancer uses another node. Existing
    /// sessions continue.
    pub fn drain(&self) {
        backend::set_drained(&self.node, true);
    }

    /// Resolves when a part of the gateway has failed permanently: the process must exit.
    pub(crate) async fn failed(&mut self) {
        let exit_reason = async {
            // Err: there is no cluster, so no reason will come.
            let reported = self.exit_reason.wait_for(Option::is_some).await.map(|error| error.clone());
            match reported {
                Ok(error) => {
                    error!(
                        reason = error.unwrap_or_default(),
                        "exiting: this node was fenced, or its store failed; restart it to rejoin"
                    )
                }
                Err(_) => std::future::pending().await,
            }
        };
        let listeners = async {
            if self.accepting.is_empty() {
                std::future::pending().await
            } else {
                drop(select_all(&mut self.accepting).await);
            }
        };
        // This includes a task that was cancelled or has panicked.
        let part = tokio::select! {
            _ = &mut self.supervisor => "links, users, certificates or failover",
            _ = &mut self.sessions => "sessions",
            () = listeners => "a SIP listener",
            () = exit_reason => return,
        };
        error!(part, "exiting: a part of this node keeps failing; the lines above name the cause");
    }

    /// Whether this node must exit: its store failed, or another node has its sessions. Then there is nothing
    /// to hand over.
    pub(crate) fn is_over(&self) -> bool {
        self.exit_reason.borrow().is_some()
    }
}
