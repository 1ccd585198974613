//! The node's child that synchronises presence, and what administrators see of it.

use std::collections::BTreeSet;
use std::sync::{Arc, Weak};
use std::time::Duration;

use lyncpin_config::{Config, PresencePool};
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_cti::centre::CentreRequest;
use lyncpin_http::feature::tls::Engines;
use lyncpin_http::feature::{Context, Feature, StartError};
use lyncpin_http::metrics::Kind::{Counter, Gauge};
use lyncpin_http::metrics::list::counted;
use lyncpin_http::metrics::{Metric, Sample, Scrape};
use lyncpin_http::{PresencePoolView, PresenceView, ServiceView};
use lyncpin_node::actor::messages::ToCentre;
use lyncpin_node::actor::node::Node;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::supervision::child::{Exit, StopSignal};
use lyncpin_node::supervision::spec::ChildSpec;
use lyncpin_node::transport::{ConnectOptions, Connector, Gate, TlsClient, TlsEngine, TlsError, chain, watch};
use parking_lot::Mutex;
use tokio::sync::mpsc::{Receiver, Sender};
use tokio::time::{Instant, sleep};

use super::machine::pool::Delayed;
use crate::pool::{Control, PoolEvent, PoolRequest, connect};
use crate::{ConnectPool, RulesFile, Setup, domains_without_pool, run_until};

/// Pause before a pool's certificate is loaded again.
const CERTIFICATE_RETRY_DELAY: Duration = Duration::from_secs(5);
/// How often the list of users is checked for a change.
const DOMAINS_EVERY: Duration = Duration::from_secs(2);
/// Silence after which the kernel probes a front end. An idle connection carries the choices that people make in Lync.
const PROBE_AFTER_S: u64 = 2;

/// The synchronisation of a node that has Lync pools.
pub struct Presence {
    config: Arc<Config>,
    node: Arc<Node>,
    /// The TLS engine for pools without certificates of their own.
    engine: Option<Arc<dyn TlsEngine>>,
    rules: Arc<RulesFile>,
    state: PresenceState,
    control: Control,
}

impl Feature for Presence {
    /// The worker ends by itself at a stop, because it must first free its seat.
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        vec![ChildSpec::new("presence", move |starter| {
            starter.local_task(|stop, _| self.clone().run(stop));
            std::future::ready(Ok(()))
        })]
    }

    fn describe(&self, service: &mut ServiceView) {
        service.presence = Some(self.view());
    }

    fn alerts(&self) -> Vec<Alert> {
        let mut alerts = Vec::new();
        if let Some(first) = self.rules.diagnostics().first() {
            let place = [first.file.clone(), first.line.map(|line| format!("line {line}"))];
            let place: Vec<String> = place.into_iter().flatten().collect();
            let message = format!(
                "the rules of presence cannot be used, the last good ones stay in force: {}: {}",
                place.join(", "),
                first.allowed
            );
            let remedy = format!("{}; `lyncpin check-config` lists every fault", first.remedy);
            alerts.push(Alert::new(AlertKind::PresenceRules, message, remedy));
        }
        alerts.extend(self.state.get().pools.into_iter().flat_map(|pool| self.alerts_of(pool)));
        for (description, sentence, hint) in self.state.notices().lines() {
            alerts.push(Alert::new(description, sentence, hint));
        }
        alerts
    }
}

impl Presence {
    /// `None`: no pool is configured.
    pub fn new(context: &Context<'_>) -> Option<Self> {
        let Context { config, node, copies, engines, .. } = *context;
        config.presence.is_used().then(|| Self {
            config: Arc::new(config.clone()),
            node: node.clone(),
            engine: engines.client(),
            rules: Arc::new(RulesFile::open(&config.presence, copies.cloned())),
            state: PresenceState::default(),
            control: Control::default(),
        })
    }

    async fn run(self: Arc<Self>, mut stop: StopSignal) -> Exit {
        tokio::select! {
            () = run_until(setup(&self.config, &self.node, &self, self.engine.clone()), stop.stopped()) => Exit::Normal,
            never = Self::check_domains(&self.node, &self.config.presence.pools) => match never {},
            never = self.follow_rules() => match never {},
        }
    }

    async fn follow_rules(&self) -> ! {
        let Some(period) = seconds(self.config.presence.reload_s) else { std::future::pending::<!>().await };
        loop {
            sleep(period).await;
            let config = self.rules.clone();
            // Err: it has panicked. The former rules stay in force.
            let _ = spawn_blocking(move || config.look()).await;
        }
    }

    /// Tries refused requests again.
    pub fn retry(&self) {
        self.control.retry();
    }

    fn view(&self) -> PresenceView {
        let state = self.state.get();
        let pools = state.pools.into_iter().map(|pool| PresencePoolView {
            name: pool.name,
            is_up: pool.is_up,
            why: pool.why,
            people: pool.people,
            refused: pool.refused,
        });
        PresenceView { works_here: state.works_here, people: state.people, pools: pools.collect() }
    }

    fn alerts_of(&self, pool: PoolState) -> Vec<Alert> {
        let name = &pool.name;
        let progress = self.control.progress(&pool.name);
        let down_reason = if pool.is_up { None } else { pool.why };
        let down = down_reason.map(|reason| {
            let wait_s = progress.next_attempt.map_or(0, |at| (at - Instant::now()).as_millis().div_ceil(1_000));
            let message = format!("the Lync pool {name} gets no presence: {reason}");
            let remedy = format!(
                "see docs/features/presence.md#if-it-does-not-work; the next attempt is in {wait_s} s, or at once \
                     after `lyncpin ctl reload`"
            );
            Alert::new(AlertKind::PresencePool, message, remedy)
        });
        let refused = pool.last_refusal.map(|reason| {
            let message = format!(
                "the Lync pool {name} accepts no presence for {}, the last one because {reason}",
                people(pool.refused)
            );
            let remedy =
                "remove that cause, then run `lyncpin ctl reload`; otherwise the next attempt is within an hour";
            Alert::new(AlertKind::PresencePerson, message, remedy)
        });
        let delayed = progress.delayed.map(|Delayed { count, sip, why: reason }| {
            let message = format!(
                "the presence of {} is delayed at the Lync pool {name}, that of {sip} because {reason}",
                people(count)
            );
            let remedy = "the node retries automatically; if this lasts, see the event log of the pool";
            Alert::new(AlertKind::PresenceDelayed, message, remedy)
        });
        [down, refused, delayed].into_iter().flatten().collect()
    }

    /// Logs the users without a pool whenever they change. A site may intend that, so it is no trouble of the status:
    /// a trouble forbids upgrades.
    async fn check_domains(node: &Node, pools: &[PresencePool]) -> ! {
        let mut checked = Weak::new();
        let mut logged = None;
        loop {
            let users = node.session_config.load().user_index.clone();
            let pools = pools.to_vec();
            if !Weak::ptr_eq(&checked, &Arc::downgrade(&users)) {
                checked = Arc::downgrade(&users);
                // Err: it has panicked.
                let found = spawn_blocking(move || domains_without_pool(&users, &pools)).await.unwrap_or_default();
                if let Some(new) = found.as_ref().filter(|new| logged.as_ref() != Some(*new)) {
                    tracing::warn!("{}; {}", new.allowed, new.remedy);
                }
                logged = found;
            }
            sleep(DOMAINS_EVERY).await;
        }
    }
}

fn people(count: usize) -> String {
    format!("{count} {}", if count == 1 { "person" } else { "people" })
}

fn setup(config: &Arc<Config>, node: &Arc<Node>, presence: &Presence, engine: Option<Arc<dyn TlsEngine>>) -> Setup {
    let centres = config.cti.iter().filter(|link| link.address.system.facts().is_contact_centre);
    let centres = centres.map(|link| config.system_of(link).map(Arc::from)).collect();
    let shared = || node.clone();
    let listing = shared();
    let asking = shared();
    let acting = shared();
    let leaving = shared();
    let counting = shared();
    Setup {
        records: node.records.clone(),
        clock: node.clock,
        pools: config.presence.pools.clone(),
        rules: presence.rules.clone(),
        board: node.centre.clone(),
        centres,
        user_index: Box::new(move || listing.session_config.load().user_index.clone()),
        send_to_centre: Box::new(move |system, request| {
            // Every link may report statuses. One that is up sets them.
            let is_for_all = request == CentreRequest::Follow;
            let links = asking.links.iter().filter(|entry| entry.system.as_deref() == system.as_deref());
            let links = links.filter(|entry| is_for_all || entry.is_up());
            for link_handle in links.take(if is_for_all { usize::MAX } else { 1 }).filter_map(|entry| entry.mail()) {
                // Err: the mailbox is full. A status that does not appear is set again.
                let _ = link_handle.centre.try_send(ToCentre(request.clone()));
            }
        }),
        connect: connect_pool(config.clone(), engine, node.gate(), presence.control.clone()),
        may_act: Box::new(move || acting.may_act()),
        is_leaving: Box::new(move || leaving.is_draining() && leaving.records.store().members().len() > 1),
        count: Box::new(move |direction| counting.counters.count("presence", direction)),
        state: presence.state.clone(),
    }
}

fn connect_pool(config: Arc<Config>, shared: Option<Arc<dyn TlsEngine>>, gate: Gate, control: Control) -> ConnectPool {
    Box::new(move |pool, requests, events| {
        Box::pin(serve(config.clone(), shared.clone(), gate.clone(), control.clone(), pool, requests, events))
    })
}

async fn serve(
    config: Arc<Config>,
    shared: Option<Arc<dyn TlsEngine>>,
    gate: Gate,
    control: Control,
    pool: PresencePool,
    requests: Receiver<PoolRequest>,
    events: Sender<PoolEvent>,
) {
    let has_pool_tls = pool.cert.is_some() || pool.ca.is_some();
    let (engine, pool_tls) = if has_pool_tls && pool.is_secure() {
        loop {
            match engines(&config, &pool) {
                Ok(engines) => break (engines.client(), engines.first()),
                Err(reason) => {
                    let reason = format!("its certificates cannot be used: {}", chain(&reason));
                    // Err: the worker has ended, and with it this task.
                    let _ = events.send(PoolEvent::Down { why: reason }).await;
                    sleep(CERTIFICATE_RETRY_DELAY).await;
                }
            }
        }
    } else {
        (shared, None)
    };
    let renewing = async {
        match (pool_tls, seconds(config.sip.tls.reload_s)) {
            (Some(pool_tls), Some(period)) => {
                let pool_tls: Arc<dyn TlsClient> = pool_tls;
                let name = pool.name.clone();
                let report = move |outcome: Result<(), TlsError>| match outcome {
                    Ok(()) => tracing::info!(pool = name, "certificates reloaded; connections from now on use them"),
                    Err(reason) => tracing::error!(pool = name, "the new certificates are rejected: {reason}"),
                };
                watch(pool_tls, period, report).await;
            }
            _ => std::future::pending().await,
        }
    };
    let options = ConnectOptions { keepalive_s: PROBE_AFTER_S, ..ConnectOptions::default() };
    let connector = Connector::new(options, engine).behind(gate);
    tokio::select! {
        () = connect(&config.presence.pools, &pool, connector, &control, requests, events) => {}
        () = renewing => {}
    }
}

/// The engines for a pool with certificates of its own.
fn engines(config: &Config, pool: &PresencePool) -> Result<Engines, StartError> {
    let mut of_pool = Config { sip: config.sip.clone(), ..Config::default() };
    of_pool.sip.listen.clear();
    let tls = &mut of_pool.sip.tls;
    if pool.cert.is_some() {
        tls.cert = pool.cert.clone();
        tls.key = pool.key.clone();
    }
    tls.ca = pool.ca.clone().or(tls.ca.take());
    Engines::new(&of_pool, None)
}

/// Loads the certificates of every pool, as the connections do.
pub fn check_pool_certificates(config: &Config) -> Vec<(usize, StartError)> {
    let has_pool_tls = |pool: &PresencePool| pool.is_secure() && (pool.cert.is_some() || pool.ca.is_some());
    let pools = config.presence.pools.iter().enumerate().filter(|(_, pool)| has_pool_tls(pool));
    pools.filter_map(|(at, pool)| Some((at, engines(config, pool).err()?))).collect()
}

/// A period of the configuration; 0: never.
fn seconds(period_s: u32) -> Option<Duration> {
    (period_s > 0).then(|| Duration::from_secs(period_s.into()))
}

pub const LIST: &[Metric] = &[
    Metric {
        name: "lyncpin_presence_people",
        kind: Gauge,
        help: "People whose presence this node synchronises.",
        samples: |scrape| presence_samples(scrape, |presence| vec![Sample::new(presence.people as u64)]),
    },
    Metric {
        name: "lyncpin_presence_pool_up",
        kind: Gauge,
        help: "1 if the Lync `pool` accepts presence. Only the node that synchronises presence reports it.",
        samples: |scrape| {
            let up = |pool: &PresencePoolView| Sample::labelled("pool", &pool.name, pool.is_up.into());
            presence_samples(scrape, |presence| presence.pools.iter().map(up).collect())
        },
    },
    Metric {
        name: "lyncpin_presence_refused_people",
        kind: Gauge,
        help: "People for whom the Lync `pool` accepts no presence.",
        samples: |scrape| {
            let refused = |pool: &PresencePoolView| Sample::labelled("pool", &pool.name, pool.refused as u64);
            presence_samples(scrape, |presence| presence.pools.iter().map(refused).collect())
        },
    },
    Metric {
        name: "lyncpin_presence_changes_total",
        kind: Counter,
        help: "Changes of presence that were sent, by `way`: to_lync or to_centre.",
        samples: |scrape| presence_samples(scrape, |_| counted(scrape, "presence", "way", &["to_lync", "to_centre"])),
    },
];

/// Samples of a node with Lync pools.
fn presence_samples(scrape: &Scrape, samples: impl Fn(&PresenceView) -> Vec<Sample>) -> Vec<Sample> {
    let presence = scrape.node.service.as_ref().and_then(|service| service.presence.as_ref());
    presence.map(samples).unwrap_or_default()
}

// People and rules that are left out, by name. The node's status shows them.

const NAMES_MAX: usize = 10;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Notices {
    /// People whose synchronisation has crashed too often.
    pub stopped: BTreeSet<Arc<str>>,
    /// Accounts of the contact centre whose phone is not in the list of users.
    pub unlisted: BTreeSet<Arc<str>>,
    /// Statuses in the rules that no contact centre has.
    pub unknown_statuses: BTreeSet<Arc<str>>,
}

impl Notices {
    /// The kind, the text and the remedy of each line.
    pub(crate) fn lines(&self) -> impl Iterator<Item = (AlertKind, String, &'static str)> {
        let all = [
            (
                AlertKind::PresencePerson,
                &self.stopped,
                "presence is stopped after repeated crashes for",
                "report this as a bug, with the log; a restart of the node or a change of the rules tries again",
            ),
            (
                AlertKind::PresencePerson,
                &self.unlisted,
                "presence is not synchronised for accounts whose phone is not in the list of users:",
                "add a user with this phone, or write \"no\" in the column presence of accounts_file",
            ),
            (
                AlertKind::PresenceRules,
                &self.unknown_statuses,
                "the rules of presence name statuses that the contact centre does not have:",
                "write each icStatus as in Interaction Administrator",
            ),
        ];
        all.into_iter().filter(|(_, names, ..)| !names.is_empty()).map(|(kind, names, text, hint)| {
            let listed: Vec<String> = names.iter().take(NAMES_MAX).map(|name| format!("\"{name}\"")).collect();
            let more = names.len() - listed.len();
            let more = if more > 0 { format!(" and {more} more") } else { String::new() };
            (kind, format!("{text} {}{more}", listed.join(", ")), hint)
        })
    }
}

/// The state of the synchronisation, as the page and `lyncpin ctl` show it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct State {
    /// Whether this node does the work.
    pub works_here: bool,
    /// People who are synchronised, if it does.
    pub people: usize,
    pub pools: Vec<PoolState>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PoolState {
    pub name: String,
    pub is_up: bool,
    /// Why it is down.
    pub why: Option<String>,
    pub people: usize,
    /// People for whom the pool accepts nothing, and the reason for the last one.
    pub refused: usize,
    pub last_refusal: Option<String>,
}

/// Clones share one state.
#[derive(Clone, Debug, Default)]
pub struct PresenceState(Arc<Mutex<(State, Notices)>>);

impl PresenceState {
    pub(crate) fn get(&self) -> State {
        self.0.lock().0.clone()
    }

    pub(crate) fn notices(&self) -> Notices {
        self.0.lock().1.clone()
    }

    pub(super) fn set(&self, state: State, notices: Notices) {
        *self.0.lock() = (state, notices);
    }
}
