//! The course of a failover test, which the real clients judge.
//!
//! A page that does not arrive at the standby may have been closed. It counts only if it returns with the address.

use std::cmp::Reverse;
use std::collections::{BTreeSet, HashMap};
use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::future::try_join_all;
use lyncpin_core::dialog::Dialog;
use lyncpin_core::dialog::profile::is_former_page;
use lyncpin_core::session::Session;
use lyncpin_core::session::effect::NextHop;
use lyncpin_http::ApiError;
use lyncpin_http::feature::peers::{AdminRequest, FailoverTestStep, request_one};
use lyncpin_http::server::open_pages::{Page, open_pages};
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::record;
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::part_of;
use lyncpin_protocol::text::counted;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::io::AsyncReadExt;
use tokio::time::{Instant, sleep, timeout};

use super::access_paths::AccessPath;
use super::{FailoverTest, Failure, Roles};
use crate::setup::host_and_port;
use crate::virtual_ip::VirtualIp;

const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// For the next page, and for an answer of Lync. Users may be without service meanwhile.
const PATIENCE: Duration = Duration::from_secs(6);
/// A page that has failed several times tries less often. No user waits meanwhile.
const RETURN_PATIENCE: Duration = Duration::from_secs(15);
/// A front end connects only for a request. If it has sent one in each of these seconds, it is expected at the standby.
const BUSY_SECONDS: usize = 3;

impl FailoverTest {
    /// Carries out one step at this node. The answer is a `Result` of what the step returns.
    pub async fn answer(&self, step: FailoverTestStep) -> Value {
        match step {
            FailoverTestStep::ReachFrontEnds => json!(self.test_way_to_lync().await),
            FailoverTestStep::ListClients => json!(Ok::<_, ApiError>(self.observe_clients().await)),
            FailoverTestStep::MoveUsers { is_return } => json!(self.move_users(is_return).await),
        }
    }

    async fn test_way_to_lync(&self) -> Result<(), ApiError> {
        if reach_front_ends(&self.virtual_ip.node).await? > 0 {
            self.store_successes(&[AccessPath::ToLync]).await;
        }
        Ok(())
    }

    /// `judged`: the node that fails the failover test if this step fails.
    async fn request<T: DeserializeOwned>(
        &self,
        node: &str,
        step: FailoverTestStep,
        judged: &str,
    ) -> Result<T, Failure> {
        let answer: Result<Result<T, ApiError>, ApiError> = if node == self.name {
            serde_json::from_value(self.answer(step).await).map_err(ApiError::failed)
        } else {
            request_one(&self.virtual_ip.pair, node, &AdminRequest::FailoverTest(step)).await.map_err(ApiError::failed)
        };
        answer.flatten().map_err(|error| Failure::new(judged, error.to_string()))
    }

    async fn clients_at(&self, node: &str) -> Result<Clients, Failure> {
        self.request(node, FailoverTestStep::ListClients, node).await
    }

    /// Returns the longest wait of a user in milliseconds.
    pub(super) async fn conduct(&self, Roles { serving, standby }: &Roles) -> Result<u64, Failure> {
        // The move of an address resets connections, so the way back needs new ones too.
        for node in [standby, serving] {
            self.request::<()>(node, FailoverTestStep::ReachFrontEnds, node).await?;
        }

        let has_address = self.virtual_ip.address.is_some();
        let is_lync_busy = has_address && self.is_lync_busy_at(serving).await?;
        let before = self.clients_at(serving).await?;
        let mut missing = if has_address { before.pages } else { BTreeSet::new() };
        let there = self.serve_at_standby(serving, standby, &mut missing, is_lync_busy).await;
        let back = self.request::<u64>(standby, FailoverTestStep::MoveUsers { is_return: true }, serving).await;
        let waited_ms = there?.max(back?);

        // A missing page that returns now was open all the time, so it could not reach the standby.
        let mut closed = missing.clone();
        self.await_pages(serving, &mut closed, RETURN_PATIENCE).await;
        if let Some(Page { client, listener, .. }) = missing.difference(&closed).next() {
            let pages = counted(missing.len() - closed.len(), "page");
            let cause = format!(
                "{pages} could not reach it, such as from {client} to {listener}; check its firewall and routes"
            );
            let blocked_ways =
                missing.difference(&closed).filter_map(|page| self.access_paths.taken_by(page)).collect();
            return Err(Failure { blocked_ways, ..Failure::new(standby, cause) });
        }

        let results = self.stored().ways;
        for node in [standby, serving] {
            // Without an address, a failover test leads no client to that node.
            if has_address && let Some(cause) = results.cause_of_block(node) {
                return Err(Failure::new(
                    node,
                    format!("no client has tested the way that failed before, when {cause}"),
                ));
            }
        }
        Ok(waited_ms)
    }

    async fn is_lync_busy_at(&self, node: &str) -> Result<bool, Failure> {
        let mut before = self.clients_at(node).await?.lync_requests;
        for _ in 0..BUSY_SECONDS {
            sleep(Duration::from_secs(1)).await;
            let now = self.clients_at(node).await?.lync_requests;
            if now == before {
                return Ok(false);
            }
            before = now;
        }
        Ok(true)
    }

    /// Moves the users, and waits for their clients. Returns the longest wait in milliseconds.
    async fn serve_at_standby(
        &self,
        serving: &str,
        standby: &str,
        missing: &mut BTreeSet<Page>,
        is_lync_busy: bool,
    ) -> Result<u64, Failure> {
        let requests = self.clients_at(standby).await?.lync_requests;
        let moving = self.request::<u64>(serving, FailoverTestStep::MoveUsers { is_return: false }, standby);
        let following = async { Ok(self.await_pages(standby, missing, PATIENCE).await) };
        let (moved_ms, followed) = tokio::try_join!(moving, following)?;
        let until = Instant::now() + PATIENCE;
        loop {
            let clients = self.clients_at(standby).await?;
            let failure = if is_lync_busy && clients.lync_requests == requests {
                let cause = "Lync was busy, but no request reached it; check its firewall and routes".to_owned();
                Failure { blocked_ways: vec![AccessPath::FromLync], ..Failure::new(standby, cause) }
            } else if let Some(cause) = clients.front_ends.iter().find_map(failure_of) {
                Failure::new(standby, cause)
            } else {
                return Ok(moved_ms.max(followed.as_millis() as u64));
            };
            if Instant::now() > until {
                return Err(failure);
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Removes the pages that arrive at this node, while further ones do. Returns the time until the last one.
    async fn await_pages(&self, node: &str, missing: &mut BTreeSet<Page>, patience: Duration) -> Duration {
        let started_at = Instant::now();
        let mut waited = Duration::ZERO;
        while !missing.is_empty() && started_at.elapsed() < waited + patience {
            sleep(POLL_INTERVAL).await;
            // Err: the node has failed, which the move reports.
            let pages = self.clients_at(node).await.unwrap_or_default().pages;
            if !missing.is_disjoint(&pages) {
                missing.retain(|page| !pages.contains(page));
                waited = started_at.elapsed();
            }
        }
        waited
    }
}

/// 481 is the answer of a client that has just signed out.
fn failure_of(FrontEnd { address, is_asked, status }: &FrontEnd) -> Option<String> {
    match status {
        Some(200..300 | 481) => None,
        Some(status) => Some(format!("the front end {address} answers its events with {status}")),
        None => is_asked.then(|| format!("the front end {address} does not answer its events")),
    }
}

/// Those with the most sessions are tested.
const FRONT_ENDS_MAX: usize = 64;
/// With TLS 1.3, a front end rejects a certificate only after the handshake has ended here.
const REJECTION_TIME: Duration = Duration::from_millis(300);

/// The clients at one node.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Clients {
    /// If the pair has an address, only those that have opened it.
    pub pages: BTreeSet<Page>,
    pub front_ends: Vec<FrontEnd>,
    /// A front end, or its balancer, has opened a connection to this node.
    pub is_reached_by_lync: bool,
    /// Since this node has started.
    pub lync_requests: u64,
}

/// A Lync front end, and its response if it was sent a request.
#[derive(Serialize, Deserialize)]
pub(super) struct FrontEnd {
    pub address: String,
    /// A session that has moved here has sent it a request.
    pub is_asked: bool,
    /// Its best answer.
    pub status: Option<u16>,
}

/// This node cannot connect to a front end, so the test moves no user.
#[derive(Debug, thiserror::Error)]
#[error("it cannot connect to the front end {address}, so Lync would show no calls: {error}. No user was moved")]
struct Unreachable {
    address: String,
    error: io::Error,
}

impl Clients {
    pub fn here(virtual_ip: &VirtualIp) -> Self {
        let mut pages = open_pages();
        pages.retain(|page| virtual_ip.address.is_none_or(|address| page.listener.ip() == address));
        let front_ends = virtual_ip.node.hops.front_ends.tests().into_iter().map(|(hop, test)| FrontEnd {
            address: host_and_port(&hop.host, hop.port),
            is_asked: test.testers > 0,
            status: test.status,
        });
        Self {
            pages,
            front_ends: front_ends.collect(),
            is_reached_by_lync: virtual_ip.node.flows.is_used_by_a_client(),
            lync_requests: virtual_ip.node.hops.front_ends.requests.load(Ordering::Relaxed),
        }
    }
}

/// Connects to the front ends of both nodes' sessions. Sessions that then move here test the way of their events.
/// Returns the number of front ends.
pub(super) async fn reach_front_ends(node: &Arc<Node>) -> Result<usize, ApiError> {
    let reading = node.clone();
    let hops = run_blocking(move || front_ends(&reading)).await;
    let reach = async |hop: NextHop| {
        let address = host_and_port(&hop.host, hop.port);
        connect(node, hop).await.map_err(|error| ApiError::failed(Unreachable { address, error }))
    };
    try_join_all(Vec::from_iter(hops.iter().cloned().map(reach))).await?;
    let count = hops.len();
    node.hops.front_ends.begin_tests(hops);
    Ok(count)
}

async fn connect(node: &Node, hop: NextHop) -> io::Result<()> {
    let mut stream = (node.connect)(hop).await?;
    match timeout(REJECTION_TIME, stream.read_u8()).await {
        Ok(Err(error)) => Err(error),
        // A front end that stays silent has accepted the connection.
        Ok(Ok(_)) | Err(_) => Ok(()),
    }
}

fn front_ends(node: &Node) -> Vec<NextHop> {
    #[derive(Deserialize)]
    struct WithDialog {
        dialog: Dialog,
    }
    let is_secure = node.session_config.load().via_transport == "TLS";
    let mut sessions: HashMap<NextHop, usize> = HashMap::new();
    for record in node.records.store().scan(record::PREFIX).iter().filter(|one| !one.key.starts_with(record::WATCHES)) {
        if let Ok(WithDialog { dialog }) = part_of::<Session, WithDialog>(record)
            && !is_former_page(&dialog.user_agent)
        {
            *sessions.entry(dialog.next_hop(true, is_secure)).or_default() += 1;
        }
    }
    let mut hops = Vec::from_iter(sessions);
    hops.sort_by_key(|(_, sessions)| Reverse(*sessions));
    hops.into_iter().take(FRONT_ENDS_MAX).map(|(hop, _)| hop).collect()
}
