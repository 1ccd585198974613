//! Tests regularly that the virtual IP and the pair's name lead to a page of this pair, as they must for a browser.
//!
//! The pair is recognised by its answer. The certificate cannot show it, because a balancer may have its own.
//!
//! The witness has no settings of the site, so it tests the URLs of the nodes. It may be in a network that is not meant
//! to reach them, and therefore reports only a URL that has worked before.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use hyper::Method;
use lyncpin_cluster::dns;
use lyncpin_config::{Cluster, Config, HttpUrl, PairFolder};
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_http::health_checks::{PAIR_QUERY, pair_answer};
use lyncpin_node::store::cluster_node::ClusterNode;
use lyncpin_node::transport::{HttpClient, Trust};
use parking_lot::Mutex;
use tokio::time::{Instant, sleep};

use super::other_node;
use crate::node_status::NodeStatus;
use crate::setup::host_and_port;

const INTERVAL: Duration = Duration::from_secs(1);
const TIMEOUT: Duration = Duration::from_secs(2);
/// Longer than the address or a balancer needs to leave a failed node.
const FAILS_AFTER: Duration = Duration::from_secs(5);
/// Between two requests of the witness for the nodes' URLs.
const FOLLOW_INTERVAL: Duration = Duration::from_secs(3);

pub struct NameTest {
    /// The address first, because it is the cause if both fail.
    targets: Mutex<Vec<Arc<Target>>>,
    /// The problem that the name resolves to the own address of one node only.
    of_one_node: Mutex<Option<String>>,
    is_witness: bool,
    http: HttpClient,
    pair: ClusterNode,
    number: u32,
}

struct Target {
    url: HttpUrl,
    is_address: bool,
    state: Mutex<State>,
}

struct State {
    /// A failure is reported only if this is set.
    must_work: bool,
    worked_at: Instant,
    /// The last failure since then.
    failure: Option<String>,
    has_worked: bool,
}

impl Target {
    fn new(url: &str, is_address: bool, must_work: bool) -> Option<Arc<Self>> {
        let state = State { must_work, worked_at: Instant::now(), failure: None, has_worked: false };
        Some(Arc::new(Self { url: format!("{url}?{PAIR_QUERY}").parse().ok()?, is_address, state: Mutex::new(state) }))
    }

    fn failure(&self) -> Option<String> {
        let state = self.state.lock();
        let failure = state.failure.as_ref().filter(|_| state.must_work)?;
        Some(format!("{} does not lead to the pair: {failure}", self.url.origin()))
    }
}

impl NameTest {
    pub fn new(config: &Config, pair: ClusterNode) -> Self {
        let address = config.pair_address.ip;
        let page = config.phone_page.listeners();
        let found = page.listen.iter().chain(&config.admin.listen).find(|listener| listener.security.is_secure());
        let target = |host: String, is_address, must_work| {
            let host = if host.contains(':') { format!("[{host}]") } else { host };
            Target::new(&format!("https://{host}:{}/livez", found?.port), is_address, must_work)
        };
        let mut targets = Vec::from_iter(address.and_then(|address| target(address.to_string(), true, true)));
        let name = config.sip.fqdn.as_str();
        let must_work = config.pair_address.test_name.or(address.map(|_| true));
        let is_address = address.is_some() && name.parse::<IpAddr>().ok() == address;
        if must_work.unwrap_or(PairFolder::of(config).is_some()) && !is_address && name != "localhost" {
            targets.extend(target(name.to_owned(), false, must_work.is_some()));
        }
        let http = HttpClient::new(Trust::any(), None, TIMEOUT);
        Self {
            targets: Mutex::new(targets),
            of_one_node: Mutex::default(),
            is_witness: config.is_witness(),
            http,
            pair,
            number: config.node.id,
        }
    }

    pub async fn run(self: Arc<Self>) -> ! {
        loop {
            self.test_all().await;
            sleep(INTERVAL).await;
        }
    }

    /// Tests each target once. Returns the first failure that counts.
    pub(crate) async fn test_all(&self) -> Option<String> {
        let targets = self.targets.lock().clone();
        join_all(targets.iter().map(|target| self.test(target))).await;
        let name =
            targets.iter().find(|target| !self.is_witness && !target.is_address && target.state.lock().must_work);
        let of_one_node = match name {
            Some(name) => self.leads_to_one_node(&name.url).await,
            None => None,
        };
        self.of_one_node.lock().clone_from(&of_one_node);
        of_one_node.or_else(|| targets.iter().find_map(|target| target.failure()))
    }

    /// Such a name answers every test, until that node fails.
    async fn leads_to_one_node(&self, url: &HttpUrl) -> Option<String> {
        other_node(&self.pair, self.number)?;
        let name = url.host();
        let of_name = dns::lookup_with_port(&host_and_port(name, 0)).await.ok()?;
        let mut reached = Vec::new();
        for node in self.pair.machines().into_iter().filter(|machine| !machine.is_witness) {
            let of_node = dns::lookup_with_port(&node.address).await.ok()?;
            let shared = of_node.iter().find(|own| of_name.iter().any(|address| address.ip() == own.ip()));
            reached.extend(shared.map(|own| (Cluster::voter_name(node.number), own.ip())));
        }
        let [(node, address)] = &reached[..] else { return None };
        Some(format!("the pair's name {name} leads to {address}, which only {node} has"))
    }

    /// At the witness: replaces the targets with those of the first node that serves.
    pub async fn follow_nodes(&self) -> ! {
        loop {
            let mut services =
                NodeStatus::of_others(&self.pair).await.into_iter().filter_map(|status| status.node.service);
            if let Some(service) = services.find(|service| service.is_ready) {
                let mut targets = self.targets.lock();
                let known = |url: &String| targets.iter().find(|target| target.url.to_string() == *url).cloned();
                let target = |url| known(url).or_else(|| Target::new(url, false, false));
                *targets = service.tested_urls.iter().filter_map(target).collect();
            }
            sleep(FOLLOW_INTERVAL).await;
        }
    }

    pub(crate) fn urls(&self) -> Vec<String> {
        self.targets.lock().iter().map(|target| target.url.to_string()).collect()
    }

    /// Whether the name leads to a page now.
    pub(crate) fn works(&self) -> bool {
        self.targets.lock().iter().filter(|target| !target.is_address).any(|target| {
            let state = target.state.lock();
            state.has_worked && state.failure.is_none()
        })
    }

    pub fn alert(&self) -> Option<Alert> {
        self.failed_target().or_else(|| {
            let remedy =
                "let the name resolve only to the virtual IP or the load balancer: docs/install/address.md".to_owned();
            Some(Alert::new(AlertKind::NameOfOneNode, self.of_one_node.lock().clone()?, remedy))
        })
    }

    fn failed_target(&self) -> Option<Alert> {
        self.targets.lock().iter().find_map(|target| {
            let message = target.failure().filter(|_| target.state.lock().worked_at.elapsed() > FAILS_AFTER)?;
            let remedy = if self.is_witness {
                "check the firewall of the node that serves, and the routers and DNS between the witness and the pair; if \
                 the witness is no longer meant to reach the pages, restart it"
            } else if target.is_address {
                "check that only a node has the address, its firewall, and that the network lets the address move: \
                 docs/install/address.md#if-it-fails"
            } else {
                "check the name in DNS, and the balancer if there is one; if only the nodes cannot use the name, \
                 set test_name = false in [pair_address]"
            };
            Some(Alert::new(AlertKind::WayIn, message, remedy))
        })
    }

    async fn test(&self, target: &Target) {
        if !target.is_address && !self.has_shared_name(target.url.host()) {
            target.state.lock().worked_at = Instant::now();
            return;
        }
        // An open connection would hide that the name has changed, or that new connections are refused.
        let failure = match self.http.send(Method::GET, &target.url, &[("connection", "close")], Vec::new()).await {
            Ok(response) if response.status == 200 && self.is_of_this_pair(&response.body) => None,
            Ok(response) => Some(format!("another server answers, with the status {}", response.status)),
            Err(error) => Some(error.to_string()),
        };
        let mut state = target.state.lock();
        match failure {
            None => *state = State { must_work: true, worked_at: Instant::now(), failure: None, has_worked: true },
            failure => state.failure = failure,
        }
    }

    fn is_of_this_pair(&self, answer: &[u8]) -> bool {
        answer == pair_answer(&self.pair.cluster().0).as_bytes()
    }

    /// The first node is used by its own address until the second one has joined.
    fn has_shared_name(&self, name: &str) -> bool {
        other_node(&self.pair, self.number).is_some()
            && self.pair.machines().iter().all(|machine| machine.host() != name)
    }
}
