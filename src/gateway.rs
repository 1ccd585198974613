//! The gateway: builds one data node from its configuration.
//!
//! Call [`Gateway::start`] inside an actix system or a tokio `LocalSet`. Sessions run on [`Options::arbiters`]
//! threads. If that is 0, they run on the calling thread, as in tests with a paused clock.

mod accounts;
mod active_directory;
mod backend;
mod certificates;
mod children;
mod cluster_status;
mod contacts;
mod conversation;
mod directory;
mod domain_groups;
mod drain;
mod history;
mod links;
mod listeners;
mod peer_requests;
mod phone_check;
mod phones;
mod presence;
mod refusals;
mod reload;
mod session_summary;
mod session_views;
mod settings;
mod starting;
#[cfg(test)]
mod tests;
mod tls;
mod trace_target;
mod troubles;
mod trunk;
mod users;
mod witness;
mod worker_threads;

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use futures_util::future::select_all;
use tokio::sync::watch;
use tracing::{error, info, warn};

pub use self::accounts::SiteAccounts;
pub use self::active_directory::active_directory;
use self::active_directory::active_directory_child;
pub use self::backend::NodeBackend;
use self::certificates::Certificates;
use self::children::{certificates_child, reload_child, takeover_child};
use self::cluster_status::NodeStatusSource;
use self::contacts::{Contacts, contacts_child};
pub use self::conversation::{Conversation, NotDone, Trouble};
use self::domain_groups::{DomainGroups, domain_groups_child};
use self::history::history_child;
use self::links::add_links;
pub use self::links::link_tls;
use self::listeners::{accept, listen, network};
use self::peer_requests::PeerRequests;
use self::phone_check::LinkTests;
pub use self::phone_check::check_link;
use self::phones::{InnerFrontEnd, Phones, phones_child};
pub use self::presence::check_pool_certificates;
use self::presence::{Presence, presence_child};
pub use self::settings::rules;
use self::settings::{collector, flow_options};
pub use self::starting::StartingBackend;
use self::tls::Engines;
pub use self::tls::check_certificates;
use self::troubles::{ADDRESS_BOOK_RULES, Troubles, VOTER_CERTIFICATE, of_address_book_rules, of_voter_certificate};
pub use self::trunk::check_trunk_certificates;
use self::trunk::{Trunk, trunk_child};
use self::users::user_list_child;
pub use self::witness::WitnessBackend;
use self::worker_threads::WorkerThreads;
use crate::actor::failover::takeover::take_over_soon;
use crate::actor::node::links::Links;
use crate::actor::node::{Connect, Node};
use crate::actor::peers::PeerReceiver;
use crate::actor::session;
use crate::clock::Clock;
use crate::config::{Cluster, Config, Problem};
use crate::cti::centre::CentreBoard;
use crate::directory::{DirectoryWatch, dial_plan_at_start};
use crate::store::CommitRefused;
use crate::store::cluster_node::ClusterNodeError;
use crate::store::peers::Peers;
use crate::supervision::child::StopSignal;
use crate::supervision::intensity::Intensity;
use crate::supervision::supervisor::{Ended, Strategy, Supervisor};
use crate::trace::Tap;
use crate::transport::{Accepted, Listener, Stream, TlsError};
use crate::users::{FileRead, UserList};

/// At shutdown: time-out for writing the last messages.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(2);

/// Below `[node] data_dir`: entered users and accounts of a node that runs alone.
const SITE_FILE: &str = "site";

const CHILD_STOP_TIMEOUT: Duration = Duration::from_secs(10);

/// At shutdown: time-out for handing the users over to the other node.
const HAND_OVER_TIMEOUT: Duration = Duration::from_secs(60);

/// Why the gateway did not start. Each text names what to check.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    #[error("cannot listen on {address}: is the port taken, or the address not this machine's?")]
    Listen {
        address: String,
        #[source]
        source: std::io::Error,
    },
    #[error("the certificates cannot be used")]
    Tls(#[from] TlsError),
    #[error("this build has no OpenSSL: build with --features legacy-tls, or set [sip.tls] legacy = false")]
    NoLegacyTls,
    #[error("the dial plan cannot be used: {}", first_of(.0))]
    DialPlan(Vec<Problem>),
    #[error(transparent)]
    ClusterNode(#[from] ClusterNodeError),
    #[error("the record store does not accept this node")]
    Store(#[from] CommitRefused),
    #[error("the thread that copies SIP for [trace] hep cannot be started")]
    Collector(#[source] std::io::Error),
    #[error("no [[cti]] link is configured, or more than eight")]
    Links(#[from] crate::machine::selection::LinkCountRefused),
    #[error("a part of the gateway does not start")]
    Part(#[from] crate::supervision::supervisor::SupervisorNotStarted),
}

fn first_of(problems: &[Problem]) -> String {
    problems.first().map(Problem::to_string).unwrap_or_default()
}

/// Settings that are not in the configuration file.
#[derive(Default)]
pub struct Options {
    /// Number of threads for sessions. 0: they run on the calling thread.
    pub arbiters: usize,
    /// Opens flows to front ends. Default: over the network.
    pub connect: Option<Connect>,
    /// Connects CTI links. Default: over the network.
    pub cti_connector: Option<Arc<dyn crate::cti::Connector>>,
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
    sessions: tokio::task::JoinHandle<Ended>,
    backend: Arc<NodeBackend>,
    linger: Duration,
}

/// Runs a future in an actix system of its own, which [`Gateway::start`] needs.
pub fn block_on<T>(future: impl Future<Output = T>) -> T {
    actix_rt::System::new().block_on(future)
}

impl Gateway {
    /// Starts everything the configuration names and returns when the listeners are bound.
    pub async fn start(config: Config, directory: Arc<DirectoryWatch>, options: Options) -> Result<Self, StartError> {
        let (plan, unused_rules) = dial_plan_at_start(&config, directory.copies()).map_err(StartError::DialPlan)?;
        let engines = Engines::new(&config, directory.copies())?;
        let mut listeners = Vec::new();
        for address in &config.sip.listen {
            listeners.push(listen(&config, address, engines.of(address.security)).await?);
        }
        let addresses: Vec<SocketAddr> = listeners.iter().map(Listener::address).collect();
        let (trunk, trunk_listeners) = Trunk::open(&config, directory.copies()).await?.unzip();
        let bound_port = addresses.first().map_or(5060, SocketAddr::port);
        let connect = options.connect.unwrap_or_else(|| network(engines.client()));
        // The demo and tests write no files.
        let site_file = directory.copies().map(|_| config.node.data_dir.join(SITE_FILE));
        let (pair, records, _speaks_until_another_does) = starting::join(&config, site_file).await?;
        let name = Cluster::voter_name(config.node.id);
        let read = FileRead::AtStart { modified_ms: directory.modified_ms() };
        let users =
            UserList::open(records.clone(), &config, name.clone(), pair.is_some(), directory.users(), read).await;
        let book = users.clone();
        let inner = InnerFrontEnd::new(&name);
        let connect = inner.reachable(&records, connect);
        let rules = Arc::new(rules(&config, users.in_use().directory.clone(), plan, bound_port));
        let links = Links::new(config.cti.iter().map(|link| (link.name.clone(), config.system_of(link))))?;
        let node = Arc::new(Node {
            tap: Arc::new(Tap::new(config.trace.traces_max, collector(&config)?)),
            flow_options: flow_options(&config),
            sessions_max: config.sip.sessions_max,
            peers: pair.clone().map(|pair| Arc::new(pair) as Arc<dyn Peers>),
            pair,
            history: history::open(&config, directory.copies().is_some()),
            name_of: Arc::new(move |whose: &str| {
                book.phone_book_at_hand().name_of(whose).unwrap_or_default().to_owned()
            }),
            centre: Arc::new(CentreBoard::new(config.presence.is_used())),
            ..Node::new(rules, Clock::start(), records, links, connect)
        });
        let threads = WorkerThreads::new(options.arbiters);
        let sessions = session::supervisor::install(&node, threads.executors());
        let dial_plan = node.rules.load().dial_plan.clone();
        let plan =
            Supervisor::new(Strategy::OneForOne).intensity(Intensity { restarts_max: 10, ..Intensity::default() });
        let certificates = Certificates::of(&config, engines.first());
        let troubles = Arc::new(Troubles::of(engines.first()));
        troubles.set_file(ADDRESS_BOOK_RULES, of_address_book_rules(&unused_rules));
        troubles.set_file(VOTER_CERTIFICATE, node.pair.as_ref().and_then(of_voter_certificate));
        let (mut plan, mut in_use) = add_links(plan, &config, options.cti_connector, &node, &troubles, &users);
        plan = plan.child(reload_child(&config, directory.clone(), node.clone(), users.clone()));
        plan = plan.child(user_list_child(node.clone(), users.clone()));
        plan = plan.child(history_child(node.clone()));
        let contacts = Contacts::new(&config, dial_plan.clone(), users.clone(), troubles.clone());
        plan = plan.child(contacts_child(&config, contacts.clone()));
        let accounts = Arc::new(SiteAccounts::new(node.records.clone()));
        let domain = DomainGroups::of(&config);
        plan = plan.child(domain_groups_child(&config, domain.clone(), users.clone(), accounts.clone()));
        let copies = directory.copies().cloned();
        plan = plan.child(active_directory_child(&config, users.clone(), copies, troubles.clone(), dial_plan));
        let phone_page = Phones::of(&config, &node, &threads, &users, inner.clone());
        plan = plan.child(phones_child(&config, node.clone(), inner, phone_page.clone()));
        let presence = Presence::of(&config, directory.copies());
        if let Some(presence) = presence.clone() {
            plan = plan.child(presence_child(&Arc::new(config.clone()), node.clone(), presence, engines.client()));
        }
        if let Some(trunk) = &trunk {
            plan = plan.child(trunk_child(&config, node.clone(), trunk, &name, phone_page.clone()));
        }
        for (child, engine) in engines.all().chain(trunk.iter().flat_map(Trunk::engines)) {
            in_use.push(engine.clone());
            plan = plan.child(certificates_child(child, &config, engine));
        }
        let backend = Arc::new(NodeBackend {
            node: node.clone(),
            arbiters: threads.arbiters.clone(),
            directory,
            users,
            contacts,
            engines: in_use,
            troubles,
            certificates,
            name,
            users_config: config.users.clone(),
            began: Instant::now(),
            drain_state: Default::default(),
            accounts,
            domain,
            phones: Default::default(),
            nearest: Default::default(),
            link_tests: LinkTests::of(&config),
            phone_page,
            presence,
            trunk,
        });
        let (report_exit, exit_reason) = watch::channel(None);
        if let Some(pair) = &node.pair {
            plan = plan.child(takeover_child(node.clone(), pair.clone(), report_exit));
        }
        let supervisor = plan.start().await?;
        if let Some(pair) = &node.pair {
            let receiver = PeerReceiver(Arc::downgrade(&node));
            pair.set_peer_handler(Arc::new(PeerRequests { receiver, backend: Arc::downgrade(&backend) }));
            pair.set_status_source(Arc::new(NodeStatusSource(Arc::downgrade(&backend))));
            take_over_soon(&node);
        }
        let closing = watch::channel(false).0;
        let mut accepting: Vec<_> = listeners
            .into_iter()
            .map(|listener| actix_rt::spawn(accept(listener, node.clone(), threads.clone(), closing.subscribe())))
            .collect();
        accepting.extend(trunk_listeners.into_iter().flat_map(|all| all.accept(&closing)));
        let linger = Duration::from_secs(u64::from(config.node.stop_linger_s));
        let (stop, signal) = StopSignal::new();
        let supervisor = actix_rt::spawn(supervisor.run(signal.clone()));
        let sessions = actix_rt::spawn(sessions.run(signal));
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
    pub fn attach(&self, stream: Stream, peer: crate::transport::Peer) {
        self.threads.serve(self.node.clone(), Accepted { stream, peer });
    }

    /// For the admin API.
    pub fn backend(&self) -> Arc<NodeBackend> {
        self.backend.clone()
    }

    /// Answers new sign-ins and OPTIONS with 503, so that the load balancer uses another node. Existing
    /// sessions continue.
    pub fn drain(&self) {
        self.node.is_draining.store(true, Ordering::Relaxed);
        self.node.is_red.store(true, Ordering::Relaxed);
    }

    /// Hands every session over to the other node, if that node can take them. Then waits until the front ends
    /// have moved their connections, at most `stop_linger_s`.
    async fn hand_over_users(&self) {
        if self.node.pair.is_none() || self.is_over() {
            return self.drain();
        }
        match tokio::time::timeout(HAND_OVER_TIMEOUT, self.backend.leave()).await {
            Ok(Ok(done)) => {
                info!(moved = done.moved, stayed = done.stayed, "users handed over");
                let began = Instant::now();
                if let Some(trunk) = &self.backend.trunk {
                    trunk.until_quiet(&self.node, self.linger).await;
                }
                // Requests that arrive meanwhile are relayed to the other node.
                while self.node.flows.accepted() > 0 && began.elapsed() < self.linger {
                    tokio::time::sleep(Duration::from_millis(10)).await;
                }
            }
            Ok(Err(why)) => {
                warn!(reason = %why, "users are not handed over; the other node takes them over when it can")
            }
            Err(_) => warn!("handing the users over takes too long; the other node takes the rest over"),
        }
        self.drain();
    }

    /// Resolves when a part of the gateway has failed permanently: the process must exit.
    pub async fn failed(&mut self) {
        let exit_reason = async {
            // Err: there is no cluster, so no reason will come.
            let reported = self.exit_reason.wait_for(Option::is_some).await.map(|why| why.clone());
            match reported {
                Ok(why) => {
                    error!(
                        reason = why.unwrap_or_default(),
                        "exiting: this node was fenced, or its store failed; restart it to rejoin"
                    )
                }
                Err(_) => std::future::pending().await,
            }
        };
        let listeners = async {
            match self.accepting.is_empty() {
                true => std::future::pending().await,
                false => drop(select_all(&mut self.accepting).await),
            }
        };
        // This includes a task that was cancelled or has panicked.
        let part = tokio::select! {
            _ = &mut self.supervisor => "links, users, certificates or takeover",
            _ = &mut self.sessions => "sessions",
            () = listeners => "a SIP listener",
            () = exit_reason => return,
        };
        error!(part, "exiting: a part of this node keeps failing; the lines above name the cause");
    }

    /// Whether this node must exit: its store failed, or another node has its sessions. Then there is nothing
    /// to hand over.
    pub fn is_over(&self) -> bool {
        self.exit_reason.borrow().is_some()
    }

    /// Stops everything, the sockets last.
    pub async fn stop(self) {
        self.hand_over_users().await;
        let node = self.node.clone();
        // Err: it panicked. The history lacks its end.
        let _ = tokio::task::spawn_blocking(move || node.history.close()).await;
        // Err: the supervisors have already ended.
        let _ = self.stop.send(true);
        ended(self.sessions).await;
        ended(self.supervisor).await;
        // Err: no listener is left.
        let _ = self.closing.send(true);
        for accepting in self.accepting {
            ended(accepting).await;
        }
        self.node.flows.close_all();
        let node = &self.node;
        let written = async {
            while node.flows.count() > 0 {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        // The threads end next. Messages that are not yet written are then lost.
        let _ = tokio::time::timeout(FLUSH_TIMEOUT, written).await;
        if let Some(pair) = &self.node.pair {
            pair.stop().await;
        }
        self.threads.stop();
    }
}

/// Waits until a part has ended that was asked to. A part that has failed ended earlier, and must not be awaited
/// again.
async fn ended<T>(part: tokio::task::JoinHandle<T>) {
    if !part.is_finished() {
        // Err: it does not end, or it panics. The process exits anyway.
        let _ = tokio::time::timeout(CHILD_STOP_TIMEOUT, part).await;
    }
}
