//! Tests regularly that the pair's address and name lead to a page, as they must for a browser.

use std::convert::Infallible;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use hyper::Method;
use parking_lot::Mutex;
use tokio::time::{Instant, sleep};

use super::other_node;
use crate::admin::TroubleView;
use crate::alert_name::AlertName;
use crate::config::{Config, HttpUrl, PairFile, PairFolder};
use crate::store::cluster_node::ClusterNode;
use crate::transport::{HttpClient, Trust};

const INTERVAL: Duration = Duration::from_secs(1);
const TIMEOUT: Duration = Duration::from_secs(2);
/// Longer than the address or a balancer needs to leave a failed node.
const FAILS_AFTER: Duration = Duration::from_secs(5);

pub(super) struct NameTest {
    /// The address first, because it is the cause if both fail.
    targets: Vec<Target>,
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

impl NameTest {
    pub fn new(config: &Config, pair: ClusterNode) -> Self {
        let address = config.pair_address.ip;
        let folder = PairFolder::of(config);
        let page = config.phone_page.listeners();
        let mut listeners =
            [&page, &config.admin].into_iter().flat_map(|server| server.listen.iter().map(move |one| (server, one)));
        let found = listeners.find(|(_, listener)| listener.security.is_secure());
        let target = |host: String, is_address, must_work| {
            let host = if host.contains(':') { format!("[{host}]") } else { host };
            let url = format!("https://{host}:{}/livez", found?.1.port).parse().ok()?;
            let state = State { must_work, worked_at: Instant::now(), failure: None, has_worked: false };
            Some(Target { url, is_address, state: Mutex::new(state) })
        };
        let mut targets = Vec::from_iter(address.and_then(|address| target(address.to_string(), true, true)));
        let name = config.sip.fqdn.as_str();
        let must_work = config.pair_address.test_name.or(address.map(|_| true));
        let is_address = address.is_some() && name.parse::<IpAddr>().ok() == address;
        if must_work.unwrap_or(folder.is_some()) && !is_address && name != "localhost" {
            targets.extend(target(name.to_owned(), false, must_work.is_some()));
        }
        let own_certificate = found.and_then(|(server, _)| server.cert.clone());
        let authority = folder.map(|folder| folder.path(PairFile::Authority)).or(own_certificate);
        let http = HttpClient::new(Trust::file_or_machine(authority.as_deref()), None, TIMEOUT);
        Self { targets, http, pair, number: config.node.id }
    }

    pub async fn run(self: Arc<Self>) -> Infallible {
        loop {
            join_all(self.targets.iter().map(|target| self.test(target))).await;
            sleep(INTERVAL).await;
        }
    }

    /// Whether the name leads to a page now.
    pub fn works(&self) -> bool {
        self.targets.iter().filter(|target| !target.is_address).any(|target| {
            let state = target.state.lock();
            state.has_worked && state.failure.is_none()
        })
    }

    pub fn alert(&self) -> Option<TroubleView> {
        self.targets.iter().find_map(|target| {
            let state = target.state.lock();
            let failure = state.failure.as_ref().filter(|_| state.must_work && state.worked_at.elapsed() > FAILS_AFTER)?;
            let remedy = if target.is_address {
                "check that a node has the address, and that the network lets it move: docs/install/address.md#if-it-fails"
            } else {
                "check the name in DNS, and the balancer if there is one; if only the nodes cannot use the name, \
                 set test_name = false in [pair_address]"
            };
            let says = format!("{} does not lead to the pair: {failure}", target.url.origin());
            Some(TroubleView { what: AlertName::WayIn.into(), says, remedy: remedy.to_owned() })
        })
    }

    async fn test(&self, target: &Target) {
        if !target.is_address && !self.has_shared_name(target.url.host()) {
            target.state.lock().worked_at = Instant::now();
            return;
        }
        // An open connection would hide that the name has changed, or that new connections are refused.
        let failure = match self.http.send(Method::GET, &target.url, &[("connection", "close")], Vec::new()).await {
            Ok(response) if response.status == 200 => None,
            Ok(response) => Some(format!("another server answers, with the status {}", response.status)),
            // Browsers may trust an authority that this machine does not have.
            Err(error) if error.is_about_certificate() => None,
            Err(error) => Some(error.to_string()),
        };
        let mut state = target.state.lock();
        match failure {
            None => *state = State { must_work: true, worked_at: Instant::now(), failure: None, has_worked: true },
            failure => state.failure = failure,
        }
    }

    /// The first node is used by its own address until the second one has joined.
    fn has_shared_name(&self, name: &str) -> bool {
        other_node(&self.pair, self.number).is_some()
            && self.pair.machines().iter().all(|machine| machine.host() != name)
    }
}
