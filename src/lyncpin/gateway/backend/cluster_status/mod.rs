//! The status of the cluster: the reports of all voters, and whether a switchover or an upgrade may begin.
//!
//! Another node can take this node's users if it is ready, is not stopping, has a CTI link that is up, and is at most
//! [`LAG_MAX`] entries behind; [`links_suffice`] has the one exception. To take trunk calls, it needs only its lease and a
//! trunk, and must be neither draining nor stopping.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::read_to_string;
use std::sync::{LazyLock, Weak};
use std::time::{Duration, Instant};

use futures_util::future::BoxFuture;
use lyncpin_core::alert::Tag;
use lyncpin_http::feature::status::{PEER_WAIT, PublishedStatus, refresh};
use lyncpin_http::health::stop;
use lyncpin_http::{
    ApiError, Backend, ClusterView, Done, NodeView, Readiness, Refusal, RefusalView, SeenNode, ServiceView,
    TakeoverView, missing_links,
};
use lyncpin_node::actor::node::takeovers::Takeover;
use lyncpin_node::store::cluster_node::health::StoreFault;
use lyncpin_node::store::cluster_node::{ClusterNode, FEATURE_LEVEL, StatusSource};
use lyncpin_ops::node_status::NodeStatus;
use lyncpin_ops::restart_lock;
use lyncpin_ops::virtual_ip::VirtualIp;
use lyncpin_people::user_list::alerts::{correct_refusal_advice, users_differ};
use lyncpin_protocol::id::Timestamp;

use super::NodeBackend;
use super::store_alerts::store_alerts;

/// A voter further behind than this does not count as a spare.
const LAG_MAX: u64 = 10_000;
/// Refused sign-ins in one report to another node.
const REFUSALS_MAX: usize = 64;

pub(super) fn node_view(
    name: &str,
    started_at: Instant,
    pair: Option<&ClusterNode>,
    service: Option<ServiceView>,
) -> NodeView {
    NodeView {
        name: name.to_owned(),
        host: HOST_NAME.clone(),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        commit: env!("LYNCPIN_COMMIT").to_owned(),
        feature_level_max: FEATURE_LEVEL,
        uptime_s: started_at.elapsed().as_secs(),
        voter: pair.map(ClusterNode::status),
        service,
        alerts: Vec::new(),
    }
}

static HOST_NAME: LazyLock<Option<String>> = LazyLock::new(host_name);

/// The package's units hide the kernel's file.
fn host_name() -> Option<String> {
    let name = read_to_string("/proc/sys/kernel/hostname").or_else(|_| read_to_string("/etc/hostname")).ok()?;
    name.lines().map(str::trim).find(|line| !line.is_empty() && !line.starts_with('#')).map(str::to_owned)
}

pub(super) async fn cluster_view(pair: &ClusterNode, local_view: NodeView) -> ClusterView {
    let (name, epoch) = pair.cluster();
    let status = pair.status();
    let mut statuses: BTreeMap<u64, NodeView> = BTreeMap::new();
    for (id, bytes) in pair.peer_statuses().await {
        if let Some(bytes) = bytes
            && let Ok(view) = serde_json::from_slice(&bytes)
        {
            statuses.insert(id, view);
        }
    }
    statuses.insert(status.id, local_view);

    let newest = statuses.values().filter_map(|node| node.voter.as_ref()?.last).max().unwrap_or_default();
    let mut nodes: Vec<SeenNode> = Vec::new();
    for (id, voter) in &status.voters {
        let message = statuses.remove(id);
        let applied = message.as_ref().and_then(|node| node.voter.as_ref()).and_then(|voter| voter.applied);
        nodes.push(SeenNode {
            id: *id,
            name: voter.name.clone(),
            role: voter.role.to_string(),
            address: voter.address.clone(),
            lag: message.is_some().then(|| newest.saturating_sub(applied.unwrap_or_default())),
            status: message,
        });
    }
    // A voter that has lost its disk gets a new id. Sorted by name, it keeps its place.
    nodes.sort_by(|one, other| one.name.cmp(&other.name));

    let witness = nodes.iter().find(|node| node.role != "data").map(|node| node.name.as_str());
    let mut voters = nodes.iter().filter_map(|node| node.status.as_ref()?.voter.as_ref());
    let is_one_behind = voters.any(|other| pair.is_far_behind(other, &status));
    let mut faults = pair.store_faults();
    // A machine that catches up fills its line, which then seems longer.
    faults.retain(|fault| !(is_one_behind && matches!(fault, StoreFault::TooFar { .. })));
    let mut alerts = store_alerts(&faults, witness);
    let spare_failures = if alerts.is_empty() && !is_one_behind { spare_failures(&nodes, &status.voting) } else { 0 };
    alerts.extend(users_differ(&nodes));
    alerts.extend(restart_lock::alert(pair));
    let cluster = ClusterView {
        name,
        epoch,
        feature_level: status.feature_level,
        leader: status.leader,
        ready_for_switchover: Readiness::of(against_switchover(&nodes)),
        spare_failures,
        alerts,
        nodes,
        ..ClusterView::default()
    };
    ClusterView { ready_for_upgrade: stop::readiness(&cluster), drained: stop::stoppable_node(&cluster), ..cluster }
}

/// The refused sign-ins of all nodes that answer, newest first.
pub(crate) async fn refusals(pair: &ClusterNode, local_view: NodeView, refusals: Vec<RefusalView>) -> Vec<RefusalView> {
    let mut all = refusals;
    let mut nodes = Vec::new();
    for status in NodeStatus::of_others(pair).await {
        all.extend(status.refusals);
        nodes.push(status.node);
    }
    nodes.push(local_view);
    all.sort_by_key(|refusal| Reverse(refusal.at_ms));
    nodes.sort_by(|one, other| one.name.cmp(&other.name));
    let services = nodes.iter().filter_map(|node| Some((node.name.as_str(), node.service.as_ref()?)));
    correct_refusal_advice(&mut all, &services.collect::<Vec<_>>());
    all
}

/// How many voters may fail before the majority is lost. A voter that is being added does not count yet.
fn spare_failures(nodes: &[SeenNode], voting: &BTreeSet<u64>) -> usize {
    let alerts = nodes.iter().filter_map(|node| node.status.as_ref()).flat_map(|report| &report.alerts);
    let kept_out: BTreeSet<&str> =
        alerts.filter(|alert| alert.has(Tag::KeepsOut)).filter_map(|alert| alert.id.subject.as_deref()).collect();
    let mut healthy: usize = 0;
    for node in nodes {
        if voting.contains(&node.id) && has_caught_up(node) && !kept_out.contains(node.name.as_str()) {
            healthy += 1;
        }
    }
    let majority = voting.len() / 2 + 1;
    healthy.saturating_sub(majority)
}

fn has_caught_up(node: &SeenNode) -> bool {
    node.lag.is_some_and(|lag| lag <= LAG_MAX)
}

fn is_other_data_node(node: &SeenNode, local_name: &str) -> bool {
    node.role == "data" && node.name != local_name
}

fn service(node: &SeenNode) -> Option<&ServiceView> {
    node.status.as_ref()?.service.as_ref()
}

fn against_switchover(nodes: &[SeenNode]) -> Vec<String> {
    let mut reasons: Vec<String> = missing_links(nodes).into_iter().map(|missing| missing.message).collect();
    let data: Vec<&SeenNode> = nodes.iter().filter(|node| node.role == "data").collect();
    if data.len() < 2 {
        reasons.push("there is one node only that serves users".to_owned());
    }
    for node in data {
        if let Some(service) = service(node) {
            for reason in &service.not_ready {
                reasons.push(format!("{}: {reason}", node.name));
            }
            if service.links > 0 && service.links_up == 0 && !service.is_starting {
                reasons.push(format!("{} has no CTI link that is up", node.name));
            }
        } else {
            reasons.push(format!("{} does not answer", node.name));
        }
        if let Some(lag) = node.lag
            && lag > LAG_MAX
        {
            reasons.push(format!("{} is {lag} entries behind", node.name));
        }
    }
    reasons
}

/// Whether a successor's CTI links suffice. A node with a trunk and no link that is up has only calls to lose, so its
/// successor needs no link.
fn links_suffice(cluster: &ClusterView, local: &str, successor: &ServiceView) -> bool {
    let local = cluster.nodes.iter().find(|node| node.name == local).and_then(service);
    successor.links_up > 0 || local.is_some_and(|local| local.trunk.is_some() && local.links_up == 0)
}

/// The node that can take this one's trunk calls. It may be unable to take users.
pub(super) fn successor_for_calls(cluster: &ClusterView, local_name: &str) -> Option<String> {
    for node in &cluster.nodes {
        let Some(NodeView { voter: Some(voter), service: Some(service), .. }) = &node.status else { continue };
        let is_leaving = service.is_draining || service.is_stopping;
        if node.name != local_name && voter.may_act && service.trunk.is_some() && !is_leaving {
            return Some(node.name.clone());
        }
    }
    None
}

/// Why no other node can take this node's users.
#[derive(Debug, thiserror::Error)]
pub(super) enum NoSuccessorError {
    #[error("there is no other node that serves users")]
    NoOtherNode,
    /// With one reason for each other node.
    #[error("no other node can take the users: {}", reasons.join("; "))]
    NotReady { reasons: Vec<String> },
    #[error("no other node can take all users: {reason}")]
    NotForAll { reason: String },
}

/// The node that can take this one's users.
pub(super) fn successor(cluster: &ClusterView, local_name: &str) -> Result<String, NoSuccessorError> {
    let mut reasons = Vec::new();
    for node in &cluster.nodes {
        if !is_other_data_node(node, local_name) {
            continue;
        }
        let name = &node.name;
        let Some(service) = service(node) else {
            reasons.push(format!("{name} does not answer"));
            continue;
        };
        let has_links = links_suffice(cluster, local_name, service);
        if service.is_ready && !service.is_stopping && has_links && has_caught_up(node) {
            return Ok(name.clone());
        }
        reasons.push(if service.is_stopping {
            format!("{name} is being stopped")
        } else if service.is_draining {
            format!("{name} is draining; end that first (`lyncpin ctl undrain` at {name}), or stop {name} instead")
        } else if !has_links && !service.is_starting {
            format!("{name} has no CTI link that is up")
        } else if service.is_ready && !has_caught_up(node) {
            format!("{name} has not yet received the latest changes")
        } else {
            format!("{name} is not ready: {}", service.not_ready.join(", "))
        });
    }
    Err(if reasons.is_empty() { NoSuccessorError::NoOtherNode } else { NoSuccessorError::NotReady { reasons } })
}

/// Whether a node that cannot take users now may take them in a moment: it answers, has a link to the PBX or is
/// starting, and is not drained. A drain there ends by itself when this node stops.
pub(super) fn may_have_successor_soon(cluster: &ClusterView, local_name: &str, is_stopping: bool) -> bool {
    for node in &cluster.nodes {
        let Some(service) = service(node) else { continue };
        let may_take = !service.is_stopping && (is_stopping || !service.is_draining);
        let has_links_soon = links_suffice(cluster, local_name, service) || service.is_starting;
        if is_other_data_node(node, local_name) && may_take && has_links_soon {
            return true;
        }
    }
    false
}

/// Raises the level to the highest one that all voters support. So each of them must answer.
pub(crate) async fn raise_feature_level(backend: &dyn Backend) -> Result<Done, ApiError> {
    let pair = backend.feature::<ClusterNode>()?;
    let cluster = cluster_view(&pair, backend.node()).await;
    let mut silent = Vec::new();
    let mut supported = Vec::new();
    for node in &cluster.nodes {
        match &node.status {
            Some(report) => supported.push(report.feature_level_max),
            None => silent.push(node.name.clone()),
        }
    }
    if !silent.is_empty() {
        return Err(Refusal::SilentVoters { names: silent }.into());
    }

    let common = supported.into_iter().min().unwrap_or_default();
    if pair.allows(common) {
        return Ok(Done::new(format!("the cluster is at feature level {} already", cluster.feature_level)));
    }
    let level = pair.raise(common).await.map_err(ApiError::failed)?;
    Ok(Done::new(format!("the cluster is at feature level {level}")))
}

/// Reports the status of a node to the others while its backend exists.
pub(crate) struct NodeStatusSource<D>(pub Weak<D>);

impl<D: Backend> StatusSource for NodeStatusSource<D> {
    fn refresh(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {
            if let Some(backend) = self.0.upgrade() {
                refresh(&*backend, PEER_WAIT).await;
            }
        })
    }

    fn status(&self) -> Vec<u8> {
        let Some(backend) = self.0.upgrade() else { return Vec::new() };
        let refusals = backend.refusals().into_iter().take(REFUSALS_MAX).collect();
        let node = backend.node();
        let published = (&*backend as &dyn Backend).feature::<PublishedStatus>();
        let memory_limit = published.ok().and_then(|status| status.latest().memory_limit);
        let virtual_ip = (&*backend as &dyn Backend).feature::<VirtualIp>();
        let user_ports = virtual_ip.map(|feature| feature.user_ports()).unwrap_or_default();
        // Err: never, every field can be written.
        serde_json::to_vec(&NodeStatus { node, refusals, memory_limit, user_ports }).unwrap_or_default()
    }
}

impl NodeBackend {
    /// Keeps the newest takeover that any node reports. The node that handed its sessions over may be stopped
    /// next.
    pub(super) fn remember_takeover(&self, cluster: &ClusterView) {
        let reported = cluster.nodes.iter().filter_map(|node| service(node)?.last_takeover.as_ref());
        let Some(newest) = reported.max_by_key(|reported| reported.at_ms) else { return };
        if self.node.last_takeover.last().is_some_and(|known| known.at.0 >= newest.at_ms) {
            return;
        }
        let TakeoverView { at_ms, is_planned, from, to, moved, stayed, gap_ms } = newest.clone();
        let at = Timestamp(at_ms);
        let gap = Duration::from_millis(gap_ms);
        self.node.last_takeover.was(Takeover { at, is_planned, from, to, moved, stayed, gap });
    }
}

pub(super) fn takeover_view(last: Takeover) -> TakeoverView {
    let Takeover { at, is_planned, from, to, moved, stayed, gap } = last;
    TakeoverView { at_ms: at.0, is_planned, from, to, moved, stayed, gap_ms: ms(gap) }
}

pub(super) fn ms(took: Duration) -> u64 {
    took.as_millis().try_into().unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests;
