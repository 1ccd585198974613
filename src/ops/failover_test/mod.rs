//! A failover test: a switchover with the address, and the way back. This module plans it and keeps its result.
//!
//! No node is drained for it. A node yields the address only while its own half runs, so a lost node leaves nothing behind.

mod access_paths;
mod conduct;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use lyncpin_config::Cluster;
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_http::feature::{Context, Feature};
use lyncpin_http::view::WayView;
use lyncpin_http::{ApiError, ClusterView, Done, HealthStatus, NodeCommand, NodeView, Redundancy, ServiceView};
use lyncpin_node::history::{Entry, Kind};
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::{Edit, EditError};
use lyncpin_node::store::{Incarnation, RecordBody};
use lyncpin_node::supervision::spec::ChildSpec;
use lyncpin_node::transport::is_own_address;
use lyncpin_protocol::text::counted;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;
use tokio::time::{Instant, sleep};
use tracing::{debug, warn};
use utoipa::ToSchema;

use self::access_paths::{AccessPath, AccessPathResults, AccessPaths};
use self::conduct::Clients;
use crate::virtual_ip::VirtualIp;

const KEY: &str = RecordType::FailoverTest.prefix();
const HOUR_MS: u64 = 3_600_000;
/// A page that stays open for this long proves its way.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// A failover test whose result could not be stored blocks the next one for this long.
const LENGTH_MS_MAX: u64 = 5 * 60_000;
/// A running failover test renews its record, because a slow phone system can make it last longer.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(60);
/// Users may be without service meanwhile.
const TEST_TIMEOUT: Duration = Duration::from_secs(3);
const RETRY_DELAY: Duration = Duration::from_millis(50);
/// For the phone system to accept or refuse the monitors of the standby.
const SETTLE_TIME: Duration = Duration::from_secs(1);

/// The failover tests of the pair.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RehearsalView {
    pub is_running: bool,
    /// When the last successful one ended, in milliseconds since 1970.
    #[schema(required)]
    pub passed_at_ms: Option<u64>,
    /// The longest wait of a user in that one: for a page to arrive, or for the address and a session to move.
    pub waited_ms: u64,
    /// The ways that no client has proven yet, each with its nodes.
    #[serde(default)]
    #[schema(required)]
    pub untested: Vec<String>,
    /// Why the last one has not passed.
    #[schema(required)]
    pub failure: Option<String>,
}

/// An old record has `proven`, one proof for all ways. It is not read, because it does not show which way had worked.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Stored {
    began_at_ms: u64,
    renewed_at_ms: u64,
    /// The node that has begun a failover test and not ended it.
    running_at: Option<Incarnation>,
    passed_at_ms: Option<u64>,
    waited_ms: u64,
    failure: Option<Failure>,
    ways: AccessPathResults,
}

impl RecordBody for Stored {
    const KIND: u8 = RecordType::FailoverTest as u8;
}

/// Why a failover test has not passed.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Failure {
    /// The node that should have served.
    node: String,
    cause: String,
    /// The ways on which clients could not reach it. They are stored in [`AccessPathResults`].
    #[serde(skip)]
    blocked_ways: Vec<AccessPath>,
}

/// Why a failover test cannot begin.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
enum FailoverTestRefusal {
    #[error("a failover test is in progress")]
    Running,
    #[error("a failover test needs a pair that survives the loss of any one machine: {reason}")]
    NoPromise { reason: String },
    #[error("the nodes have different versions; complete the upgrade first")]
    Versions,
}

/// Why the users are not served by the node to which they were to move.
#[derive(Debug, thiserror::Error)]
enum MoveFailure {
    #[error("the other node has stopped")]
    Stopped,
    #[error("it did not accept {}", counted(*.count, "session"))]
    SessionsStayed { count: usize },
    /// A test of the way in, or the verdict, has found this problem.
    #[error("{message}")]
    Problem { message: String },
}

/// The names of the two nodes, by their role before the test.
#[derive(Debug, PartialEq, Eq)]
struct Roles {
    serving: String,
    standby: String,
}

/// Starts failover tests, on request or weekly.
pub struct FailoverTest {
    virtual_ip: Arc<VirtualIp>,
    name: String,
    access_paths: AccessPaths,
    /// [`Clients::lync_requests`] at the last check.
    lync_requests: AtomicU64,
    /// Since Monday, in UTC.
    weekly_hour: Option<u32>,
    /// Set by [`FailoverTest::begin`], for the task.
    next: Mutex<Option<Roles>>,
    begun: Notify,
}

impl Feature for FailoverTest {
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        vec![ChildSpec::task("rehearsal", self, Self::run)]
    }

    /// Runs after [`VirtualIp`] has described the way in.
    fn describe(&self, service: &mut ServiceView) {
        let paths = self.way_views();
        if !paths.iter().all(WayView::is_proven) {
            service.way_in.get_or_insert_default().is_untested = true;
        }
        if let Some(access_path) = &mut service.way_in {
            access_path.ways = paths;
        }
    }

    fn alerts(&self) -> Vec<Alert> {
        let Some(Failure { node, cause, .. }) = self.stored().failure else { return Vec::new() };
        if node != self.name {
            return Vec::new();
        }
        let message = format!("it failed the last failover test: {cause}");
        let remedy = "fix that, and run `lyncpin ctl rehearse` again";
        vec![Alert::new(AlertKind::Rehearsal, message, remedy)]
    }
}

impl FailoverTest {
    pub fn new(context: &Context<'_>, virtual_ip: Arc<VirtualIp>) -> Self {
        let weekly_hour = context.config.pair_address.rehearsal_hour_of_week();
        let paths = AccessPaths::new(context.config, virtual_ip.pair.status().id);
        Self {
            virtual_ip,
            name: context.node_name(),
            access_paths: paths,
            lync_requests: AtomicU64::new(0),
            weekly_hour,
            next: Mutex::default(),
            begun: Notify::new(),
        }
    }

    pub(super) fn view(&self) -> RehearsalView {
        let stored = self.stored();
        let is_running = self.is_running(&stored);
        let failure = match stored.running_at {
            Some(_) if !is_running => {
                Some("the last failover test was interrupted, because its node stopped".to_owned())
            }
            _ => stored.failure.as_ref().map(Failure::text),
        };
        let untested = self.way_views().iter().filter_map(WayView::untested_text).collect();
        let Stored { passed_at_ms, waited_ms, .. } = stored;
        RehearsalView { is_running, passed_at_ms, waited_ms, untested, failure }
    }

    /// Returns before anything moves, because a move of the address resets the caller's connection. `unless_since_ms`:
    /// a failover test that began at this time or later counts as this one.
    pub(super) async fn begin(&self, unless_since_ms: u64) -> Result<Done, ApiError> {
        if self.is_running(&self.stored()) {
            return Err(ApiError::refused(FailoverTestRefusal::Running));
        }
        let roles = roles(&self.cluster().await).map_err(ApiError::refused)?;
        let records = &self.virtual_ip.node.records;
        let began_at_ms = self.now_ms();
        let claim = |stored: Option<&Stored>| {
            let stored = stored.cloned().unwrap_or_default();
            if self.is_running(&stored) || stored.began_at_ms >= unless_since_ms {
                return Err(FailoverTestRefusal::Running);
            }
            Ok(Edit::Put(Stored { began_at_ms, running_at: Some(records.incarnation()), ..stored }))
        };
        records.edit(KEY, claim).await.map_err(ApiError::refused)?;
        let done = Done::new(format!("users move to {}, and back to {}", roles.standby, roles.serving));
        *self.next.lock() = Some(roles);
        self.begun.notify_one();
        Ok(done)
    }

    /// Both nodes try in the weekly hour. The record lets only one of them begin.
    async fn run(self: Arc<Self>) -> ! {
        loop {
            tokio::select! {
                () = self.begun.notified() => {}
                () = sleep(POLL_INTERVAL) => {}
            }
            if let Some(hour) = self.weekly_hour
                && let Some(due_ms) = start_of(hour, self.now_ms())
                && self.stored().began_at_ms < due_ms
                && let Err(reason) = self.begin(due_ms).await
            {
                debug!(%reason, "the weekly failover test does not begin");
            }
            let next = self.next.lock().take();
            if let Some(roles) = next {
                let result = tokio::select! {
                    result = self.conduct(&roles) => result,
                    never = self.renew() => match never {},
                };
                self.record(&roles.standby, result).await;
            }
            self.observe_clients().await;
        }
    }

    async fn renew(&self) -> ! {
        loop {
            sleep(RENEWAL_INTERVAL).await;
            // Err: the next renewal tries again.
            let _ = self.change(|stored| stored.renewed_at_ms = self.now_ms()).await;
        }
    }

    /// `result`: the longest wait of a user in milliseconds.
    async fn record(&self, standby: &str, result: Result<u64, Failure>) {
        self.virtual_ip.node.history.record(match &result {
            Ok(waited_ms) => {
                Entry::new(Kind::Node, format!("{standby} passed a failover test; users waited at most {waited_ms} ms"))
            }
            Err(failure) => Entry::problem(Kind::Node, failure.text()),
        });
        let now_ms = self.now_ms();
        let end = |stored: &mut Stored| {
            stored.running_at = None;
            stored.failure = result.clone().err();
            match &result {
                Ok(waited_ms) => {
                    stored.passed_at_ms = Some(now_ms);
                    stored.waited_ms = *waited_ms;
                }
                Err(failure) => {
                    stored.ways.forget_successes(&failure.node);
                    for path in &failure.blocked_ways {
                        stored.ways.block(&failure.node, *path, &failure.cause);
                    }
                }
            }
        };
        if let Err(error) = self.change(end).await {
            warn!(reason = %error, "the result of a test of the failover is not stored");
        }
    }

    async fn change(&self, change: impl Fn(&mut Stored) + Send + Sync) -> Result<(), EditError<!>> {
        let edit = |stored: Option<&Stored>| {
            let mut stored = stored.cloned().unwrap_or_default();
            change(&mut stored);
            Ok(Edit::Put(stored))
        };
        self.virtual_ip.node.records.edit(KEY, edit).await
    }

    /// Lists the clients of this node, and stores the ways that they have taken.
    async fn observe_clients(&self) -> Clients {
        let clients = Clients::here(&self.virtual_ip);
        let has_new_requests =
            self.lync_requests.swap(clients.lync_requests, Ordering::Relaxed) < clients.lync_requests;
        let mut worked = Vec::new();
        // The clients of a node without the virtual IP have come on another way, or have already left.
        if self.virtual_ip.address.is_none_or(is_own_address) {
            worked.extend(clients.pages.iter().filter_map(|page| self.access_paths.taken_by(page)));
            if clients.is_reached_by_lync || has_new_requests {
                worked.push(AccessPath::FromLync);
            }
        }
        self.store_successes(&worked).await;
        clients
    }

    /// Commits only if a result changes.
    async fn store_successes(&self, worked: &[AccessPath]) {
        if !self.has_failover() || self.virtual_ip.node.serves_alone {
            return;
        }
        let before = self.stored().ways;
        let mut after = before.clone();
        self.access_paths.update(&mut after, worked);
        if after != before
            && let Err(error) = self.change(|stored| self.access_paths.update(&mut stored.ways, worked)).await
        {
            debug!(reason = %error, "the ways of this node's clients are not stored");
        }
    }

    fn has_failover(&self) -> bool {
        self.virtual_ip.pair.machines().len() >= 3
    }

    fn way_views(&self) -> Vec<WayView> {
        if !self.has_failover() {
            return Vec::new();
        }
        let nodes = self.virtual_ip.pair.machines().into_iter().filter(|machine| !machine.is_witness);
        let names: Vec<String> = nodes.map(|node| Cluster::voter_name(node.number)).collect();
        self.access_paths.views(self.stored().ways, &names)
    }

    /// One half of a failover test: gives the address and the users to the other node. Returns how long they waited, in
    /// milliseconds, or why that node does not serve them. On the way back, they move even if a test fails.
    async fn move_users(&self, is_return: bool) -> Result<u64, ApiError> {
        let access_path = &self.virtual_ip;
        let Some(backend) = access_path.backend.upgrade() else { return Err(ApiError::failed(MoveFailure::Stopped)) };
        let before = self.cluster().await;

        let started_at = Instant::now();
        let yielded = access_path.yield_address().await;
        let test_name = || async {
            let failure = access_path.name_test.test_all().await;
            // Otherwise this node has reached itself.
            if yielded.has_moved() { failure } else { Some("it does not take the virtual IP".to_owned()) }
        };
        let reached = until_passed(test_name).await.map_err(ApiError::failed);
        let address_ms = if access_path.address.is_some() { started_at.elapsed().as_millis() as u64 } else { 0 };
        if !is_return && let Err(error) = reached {
            return Err(error);
        }

        let done = backend.execute(NodeCommand::Switchover).await?;
        reached?;
        if done.stayed > 0 {
            return Err(ApiError::failed(MoveFailure::SessionsStayed { count: done.stayed }));
        }

        if !is_return {
            sleep(SETTLE_TIME).await;
            let now = self.cluster().await;
            if refused_phones(&now) > refused_phones(&before) {
                return Err(ApiError::failed(MoveFailure::Problem { message: new_problem(&before, &now) }));
            }
            let test_all = || async {
                let (name, ports, now) = tokio::join!(test_name(), access_path.closed_port(), self.cluster());
                let failure = name.or(ports);
                if failure.is_none() && Redundancy::of(&now) != Redundancy::Redundant {
                    return Some(new_problem(&before, &now));
                }
                failure
            };
            until_passed(test_all).await.map_err(ApiError::failed)?;
        }
        Ok(address_ms + done.pause_max_ms.unwrap_or_default())
    }

    /// Without the failure of the last failover test, which must not prevent the next one.
    async fn cluster(&self) -> ClusterView {
        let Some(backend) = self.virtual_ip.backend.upgrade() else { return ClusterView::default() };
        let mut cluster = backend.cluster().await.unwrap_or_default();
        for node in cluster.nodes.iter_mut().flat_map(|node| &mut node.status) {
            node.alerts.retain(|alert| !alert.is(AlertKind::Rehearsal));
        }
        cluster
    }

    fn stored(&self) -> Stored {
        self.virtual_ip.node.records.load(KEY).ok().flatten().map(|loaded| loaded.value).unwrap_or_default()
    }

    fn is_running(&self, stored: &Stored) -> bool {
        let node = stored.running_at.and_then(|incarnation| self.virtual_ip.node.records.node_of(incarnation));
        node.is_some() && self.now_ms().abs_diff(stored.began_at_ms.max(stored.renewed_at_ms)) < LENGTH_MS_MAX
    }

    fn now_ms(&self) -> u64 {
        self.virtual_ip.node.clock.now().0
    }
}

impl Failure {
    fn new(node: &str, cause: String) -> Self {
        Self { node: node.to_owned(), cause, blocked_ways: Vec::new() }
    }

    fn text(&self) -> String {
        format!("{} failed the failover test: {}", self.node, self.cause)
    }
}

/// Repeats a test, which returns its failure.
async fn until_passed<F: Future<Output = Option<String>>>(test: impl Fn() -> F) -> Result<(), MoveFailure> {
    let started_at = Instant::now();
    while let Some(message) = test().await {
        if started_at.elapsed() > TEST_TIMEOUT {
            return Err(MoveFailure::Problem { message });
        }
        sleep(RETRY_DELAY).await;
    }
    Ok(())
}

fn services(cluster: &ClusterView) -> impl Iterator<Item = (&String, &String, &ServiceView)> {
    cluster.nodes.iter().filter_map(|node| {
        let message = node.status.as_ref()?;
        Some((&node.name, &message.version, message.service.as_ref()?))
    })
}

fn health(cluster: &ClusterView) -> HealthStatus {
    HealthStatus::new(&NodeView::default(), Some(cluster))
}

/// The node with the virtual IP serves, or else the one with more sessions.
fn roles(cluster: &ClusterView) -> Result<Roles, FailoverTestRefusal> {
    let mut nodes = Vec::from_iter(services(cluster));
    nodes.sort_by_key(|(_, _, service)| (service.way_in.as_ref().and_then(|path| path.held_for_ms), service.sessions));
    if let [(standby, standby_version, _), (serving, serving_version, _)] = nodes[..] {
        if standby_version != serving_version {
            return Err(FailoverTestRefusal::Versions);
        }
        if Redundancy::of(cluster) == Redundancy::Redundant {
            return match cluster.ready_for_switchover.reasons.first() {
                Some(reason) => Err(FailoverTestRefusal::NoPromise { reason: reason.clone() }),
                None => Ok(Roles { serving: serving.clone(), standby: standby.clone() }),
            };
        }
    }
    let HealthStatus { problems, message, .. } = health(cluster);
    Err(FailoverTestRefusal::NoPromise { reason: problems.first().map_or(message, ToString::to_string) })
}

fn refused_phones(cluster: &ClusterView) -> usize {
    services(cluster).map(|(_, _, service)| service.refused_phones.count).sum()
}

fn new_problem(before: &ClusterView, now: &ClusterView) -> String {
    let known = health(before).problems;
    let HealthStatus { problems, message, .. } = health(now);
    problems.iter().find(|problem| !known.contains(problem)).map_or(message, ToString::to_string)
}

/// The start of the present hour, if it is this hour of the week.
fn start_of(hour_of_week: u32, now_ms: u64) -> Option<u64> {
    let hours = now_ms / HOUR_MS;
    // 1970 began on a Thursday.
    ((hours + 3 * 24) % (7 * 24) == u64::from(hour_of_week)).then_some(hours * HOUR_MS)
}

#[cfg(test)]
mod tests {
    use lyncpin_http::SeenNode;

    use super::*;

    #[test]
    fn the_weekly_hour_is_counted_from_monday() {
        // 2024-01-07 03:00 UTC, a Sunday.
        let sunday_ms = 1_704_596_400_000;
        let times = [sunday_ms - 1, sunday_ms + HOUR_MS - 1, sunday_ms + HOUR_MS, sunday_ms + 24 * HOUR_MS];
        assert_eq!(times.map(|now_ms| start_of(6 * 24 + 3, now_ms)), [None, Some(sunday_ms), None, None]);
    }

    #[test]
    fn the_record_of_version_0_6_keeps_its_result_and_proves_no_way() {
        let failure = serde_json::json!({ "node": "node2", "cause": "a firewall", "way": { "Page": { "port": 443 } } });
        let record = serde_json::json!({
            "began_at_ms": 9, "running_at": null, "passed_at_ms": 7, "waited_ms": 300, "untested": ["Lync"],
            "failure": failure, "blocked": failure, "proven": { "address": null, "nodes": [[1, "10.0.0.1:7400"]] },
        });
        let stored: Stored = serde_json::from_value(record).unwrap();
        assert_eq!((stored.passed_at_ms, stored.waited_ms, stored.ways), (Some(7), 300, AccessPathResults::default()));
        assert_eq!(stored.failure.unwrap().text(), "node2 failed the failover test: a firewall");
    }

    #[test]
    fn nodes_of_two_versions_do_not_rehearse() {
        let node = |(id, version): (u64, &str)| {
            let service = Some(ServiceView { is_ready: true, ..ServiceView::default() });
            let message = Some(NodeView { version: version.to_owned(), service, ..NodeView::default() });
            SeenNode {
                id,
                name: format!("node{id}"),
                role: "data".into(),
                address: String::new(),
                lag: Some(0),
                status: message,
            }
        };
        let nodes = (1..).zip(["0.10.0", "0.9.0"]).map(node).collect();
        let cluster = ClusterView { nodes, spare_failures: 1, ..ClusterView::default() };
        assert_eq!(roles(&cluster), Err(FailoverTestRefusal::Versions));
    }
}
