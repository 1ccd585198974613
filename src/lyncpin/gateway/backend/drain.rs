//! Drain and planned switchover: moves users to the other node. A drain ends by itself if no other node serves.
//! So stopping the wrong machine leaves no user without service. New settings end no drain, because a drained node may be
//! stopped at any time: it starts its next gateway drained, and the other node replaces its own without a switchover.
//!
//! A drain finds a successor, and then moves the virtual IP, the leadership, the sessions and the trunk's calls, in this
//! order. The admin API's `/readyz` fails before the leadership moves, and SIP OPTIONS fails last.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use lyncpin_http::health::stop::{self, Stop};
use lyncpin_http::{
    ApiError, Backend, ClusterView, Done, DrainEndedView, DrainedView, NodeCommand, Refusal, SeenNode, ServiceView,
};
use lyncpin_node::actor::failover::handover;
use lyncpin_node::actor::failover::switchover::{HandedOver, Obstacle, Switchover};
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::tasks::has_panicked;
use lyncpin_node::runtime::spawn_task;
use lyncpin_node::store::cluster_node::ClusterNode;
use lyncpin_ops::restart_lock::{self, StopLock, applying_settings};
use lyncpin_protocol::text::counted;
use parking_lot::Mutex;
use tracing::warn;

use super::NodeBackend;
use super::cluster_status::{
    NoSuccessorError, cluster_view, may_have_successor_soon, ms, node_view, successor, successor_for_calls,
};

/// Rounds of a switchover. Sign-ins that were in progress when a drain began are handed over in the next round.
const ROUNDS_MAX: usize = 5;
const ROUND_INTERVAL: Duration = Duration::from_millis(100);
/// Time-out for finding a successor. A node that has just started, or briefly has no quorum, is ready by then.
/// So is a drained node that is needed again.
const SUCCESSOR_TIMEOUT: Duration = Duration::from_secs(3);
/// A node that was lost longer ago does not count as restarting.
const RESTART_MAX: Duration = Duration::from_secs(5);
const SUCCESSOR_POLL: Duration = Duration::from_millis(20);

/// Interval between two checks of the other nodes while this one is drained.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// A node that drains, starts or has no quorum may serve again within this time.
const TRANSIENT_MAX: Duration = Duration::from_secs(1);
/// A node that does not answer this one may still serve, as long as the cluster has not fenced it.
const SILENT_MAX: Duration = Duration::from_secs(5);
/// A node that replaces its gateway for new settings serves again within this time, also after a rollback.
const NEW_SETTINGS_MAX: Duration = Duration::from_secs(30);

/// Why a drain or switchover has left users at this node.
#[derive(Debug, thiserror::Error)]
enum Unfinished {
    #[error("{reason}; the calls of the trunk have moved to {successor}")]
    OnlyCallsMoved { reason: NoSuccessorError, successor: String },
    #[error("{reason}; the trunk still has {} here, too", counted(*stayed, "call"))]
    CallsStayed { reason: NoSuccessorError, stayed: usize },
    #[error("{successor} does not take the virtual IP, so nothing was moved; see docs/install/address.md#if-it-fails")]
    AddressStays { successor: String },
    #[error("the drain was cancelled after {} had moved; the others stay", counted(*moved, "session"))]
    Cancelled { moved: usize },
}

/// The state of a drain or switchover.
#[derive(Default)]
pub(crate) struct DrainState {
    /// Held while users are handed over or accepted again. Other commands wait, then handle what is left.
    in_progress: tokio::sync::Mutex<()>,
    /// How often an administrator has cancelled a drain.
    undrains: AtomicUsize,
    is_stopping: AtomicBool,
    /// The users move only because the node starts again with new settings.
    is_for_settings: AtomicBool,
    is_watched: AtomicBool,
    ended: Mutex<Option<DrainEndedView>>,
}

impl DrainState {
    /// Whether the process is being stopped.
    pub fn is_stopping(&self) -> bool {
        self.is_stopping.load(Ordering::Relaxed)
    }

    pub fn ended(&self) -> Option<DrainEndedView> {
        self.ended.lock().clone()
    }

    fn set_ended(&self, ended: Option<DrainEndedView>) {
        *self.ended.lock() = ended;
    }
}

pub(in crate::gateway) fn set_drained(node: &Node, is_drained: bool) {
    node.is_draining.store(is_drained, Ordering::Relaxed);
    node.is_red.store(is_drained, Ordering::Relaxed);
}

impl NodeBackend {
    /// Hands the users over because the process is being stopped. This cannot be cancelled.
    pub(crate) async fn leave(&self) -> Result<Done, ApiError> {
        self.drain_state.is_stopping.store(true, Ordering::Relaxed);
        let _lock = self.drain_state.in_progress.lock().await;
        self.drain(|| true).await
    }

    /// Whether the next gateway must start drained. The drain of a turn to stop is over when new settings apply.
    pub(crate) fn has_lasting_drain(&self) -> bool {
        let stop_lock = (self as &dyn Backend).feature::<StopLock>();
        self.node.is_draining() && !stop_lock.is_ok_and(|stop_lock| stop_lock.covers_drain())
    }

    /// Whether an administrator has drained the other node.
    pub(crate) async fn is_other_node_drained(&self) -> bool {
        let Some(pair) = &self.node.pair else { return false };
        let cluster = cluster_view(pair, self.node()).await;
        let others = cluster.nodes.iter().filter(|node| node.name != self.name);
        let mut services = others.filter_map(|node| node.status.as_ref()?.service.as_ref());
        services.any(|service| service.is_draining && !service.is_stopping)
    }

    /// The coming [`Self::leave`] is a step of a change of settings, so it does not count as a failover.
    pub(crate) fn expect_new_settings(&self) {
        self.drain_state.is_for_settings.store(true, Ordering::Relaxed);
    }

    /// Executes an administrator's command for the users of this node.
    pub(super) async fn move_users(&self, command: NodeCommand) -> Result<Done, ApiError> {
        if matches!(command, NodeCommand::Undrain) && !self.drain_state.is_stopping() {
            // This ends a drain in progress and cancels those that wait.
            self.drain_state.undrains.fetch_add(1, Ordering::Relaxed);
        }
        let undrains = self.drain_state.undrains.load(Ordering::Relaxed);
        let is_wanted = || self.drain_state.undrains.load(Ordering::Relaxed) == undrains;
        let _lock = self.drain_state.in_progress.lock().await;
        if self.drain_state.is_stopping() {
            return Err(Refusal::IsStopping { node: self.name.clone() }.into());
        }

        match command {
            NodeCommand::Drain => {
                let done = self.drain(is_wanted).await?;
                self.drain_state.set_ended(None);
                self.watch_drain();
                Ok(done)
            }
            NodeCommand::Switchover => {
                let pair = self.pair()?;
                let successor = self.successor_or_move_calls(pair).await?;
                let (all, obstacle) = self.hand_over(pair, &successor, || true).await;
                let done = match obstacle {
                    Some(obstacle) => format!("{successor} has not taken all users: {obstacle}"),
                    None => format!("switched over to {successor}"),
                };
                Ok(summary(done, all))
            }
            _ => {
                set_drained(&self.node, false);
                self.drain_state.set_ended(None);
                Ok(Done::new("takes users again"))
            }
        }
    }

    /// Starts the task that ends the drain when this node is needed again, unless it runs already.
    pub(in crate::gateway) fn watch_drain(&self) {
        if self.node.pair.is_none() || self.drain_state.is_watched.swap(true, Ordering::Relaxed) {
            return;
        }
        let node = self.node.clone();
        let drain_state = self.drain_state.clone();
        let name = self.name.clone();
        spawn_task(async move {
            let watching = || undrain_if_alone(node.clone(), drain_state.clone(), name.clone());
            while has_panicked("watch over a drained node", watching()).await {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        });
    }

    /// Returns the node that can take this one's users, like [`Self::successor`]. If the users must stay, the trunk's
    /// calls move all the same: they need no CTI link.
    async fn successor_or_move_calls(&self, pair: &ClusterNode) -> Result<String, ApiError> {
        let reason = match self.successor(pair).await {
            Ok(successor) => return Ok(successor),
            Err(reason) => reason,
        };
        let Some(trunk) = &self.features.trunk else { return Err(ApiError::refused(reason)) };
        let Some(successor) = successor_for_calls(&cluster_view(pair, self.node()).await, &self.name) else {
            return Err(ApiError::refused(reason));
        };

        if self.drain_state.is_stopping() {
            // New calls go to the other node, too.
            self.node.is_draining.store(true, Ordering::Relaxed);
        }
        Err(ApiError::refused(match trunk.hand_over(&successor).await {
            0 => Unfinished::OnlyCallsMoved { reason, successor },
            stayed => Unfinished::CallsStayed { reason, stayed },
        }))
    }

    /// Returns the node that can take this one's users. Waits if a node may be ready soon: without a switchover,
    /// the users of a stopped node have no service until its failure is detected.
    async fn successor(&self, pair: &ClusterNode) -> Result<String, NoSuccessorError> {
        let started_at = Instant::now();
        let is_stopping = self.drain_state.is_stopping();
        loop {
            let cluster = cluster_view(pair, self.node()).await;
            let error = match successor(&cluster, &self.name) {
                Ok(successor) if is_stopping => return Ok(successor),
                Ok(successor) => {
                    return match handover::needed_for(&self.node).await {
                        Some(reason) => Err(NoSuccessorError::NotForAll { reason }),
                        None => Ok(successor),
                    };
                }
                Err(error) => error,
            };

            if started_at.elapsed() >= SUCCESSOR_TIMEOUT {
                warn!(reason = %error, "the other node has not become ready in time");
                return Err(error);
            }
            if !may_have_successor_soon(&cluster, &self.name, is_stopping) && !pair.lost_peer_within(RESTART_MAX) {
                return Err(error);
            }
            tokio::time::sleep(SUCCESSOR_POLL).await;
        }
    }

    /// Moves the leadership to this other node, then every session. The other node takes each session by a commit, which
    /// is shorter at the leader.
    async fn hand_over(
        &self,
        pair: &ClusterNode,
        successor: &str,
        is_wanted: impl Fn() -> bool,
    ) -> (HandedOver, Option<Obstacle>) {
        // Only sessions that run can be handed over.
        drop(self.node.takeovers.in_progress.lock().await);
        pair.transfer_leadership_to(successor).await;
        // After a failed transfer there is no leader until the next election. No session is stopped before, because the
        // successor could not take it. Err: there is still no leader, and sessions that are not taken stay.
        let _ = self.node.records.store().catch_up().await;

        let mut switchover = Switchover::new(&self.node, successor);
        switchover.is_stopping = self.drain_state.is_stopping();
        for _ in 0..ROUNDS_MAX {
            switchover.move_when_followed(&is_wanted).await;
            if self.node.routes.sessions_count() == 0 || switchover.obstacle().is_some() || !is_wanted() {
                break;
            }
            // A successor that briefly had no quorum accepts the others in the next round.
            tokio::time::sleep(ROUND_INTERVAL).await;
        }
        let obstacle = switchover.obstacle();
        if self.drain_state.is_stopping() && matches!(obstacle, Some(Obstacle::Stalled | Obstacle::Refused)) {
            // A takeover would serve them no better.
            switchover.move_at_once(|| self.node.routes.ids(), &is_wanted).await;
        }
        let mut all = switchover.finish().await;

        if let Some(trunk) = &self.features.trunk
            && is_wanted()
        {
            all.stayed += trunk.hand_over(successor).await;
        }
        if is_wanted() {
            // The first transfer may have been refused, or the leadership may have returned since.
            pair.transfer_leadership_to(successor).await;
        }
        if all.stayed > 0 || !self.drain_state.is_for_settings.load(Ordering::Relaxed) {
            all.record(&self.node, self.name.clone(), successor);
        }
        (all, obstacle)
    }

    /// `is_wanted`: false if the drain was cancelled meanwhile.
    async fn drain(&self, is_wanted: impl Fn() -> bool) -> Result<Done, ApiError> {
        let node = &self.node;
        let name = &self.name;
        let Some(pair) = &node.pair else {
            set_drained(node, true);
            return Ok(Done::new(format!(
                "{name} takes no new users; there is no other node, so those it has sign in again after it was stopped"
            )));
        };

        // Meanwhile new sign-ins are still accepted here.
        let successor = self.successor_or_move_calls(pair).await?;
        let yielded = match &self.features.virtual_ip {
            Some(address) if is_wanted() => Some(address.yield_address().await),
            _ => None,
        };
        if !is_wanted() {
            return Err(ApiError::refused(Unfinished::Cancelled { moved: 0 }));
        }
        if yielded.as_ref().is_some_and(|yielded| !yielded.has_moved()) && !self.drain_state.is_stopping() {
            return Err(ApiError::refused(Unfinished::AddressStays { successor }));
        }

        node.is_draining.store(true, Ordering::Relaxed);
        let (all, obstacle) = self.hand_over(pair, &successor, &is_wanted).await;
        if !is_wanted() {
            return Err(ApiError::refused(Unfinished::Cancelled { moved: all.moved }));
        }
        // Only now, because a load balancer closes the connections of a node that fails its health check.
        node.is_red.store(true, Ordering::Relaxed);

        if all.stayed > 0 {
            let cause = obstacle.map(|obstacle| format!(". {successor} is not ready: {obstacle}")).unwrap_or_default();
            return Ok(summary(
                format!("{name} must not be stopped yet: sessions or calls that it still has: {}{cause}", all.stayed),
                all,
            ));
        }
        if self.drain_state.is_stopping() {
            return Ok(summary(format!("{name} is being stopped"), all));
        }
        let judged = self.judge_stop(pair).await;
        if judged != Stop::Harmless {
            return Ok(summary(judged.after_drain_of(name), all));
        }
        let drained = DrainedView { can_be_stopped: name.clone(), served_by: successor };
        Ok(Done { drained: Some(drained.clone()), ..summary(drained.to_string(), all) })
    }

    /// Judges a stop of this node. The leadership has just moved, so a machine may lack its lease for a moment.
    async fn judge_stop(&self, pair: &ClusterNode) -> Stop {
        let started_at = Instant::now();
        loop {
            let mut cluster = cluster_view(pair, self.node()).await;
            if cluster.spare_failures > 0 {
                cluster.alerts.extend(restart_lock::find_cut(pair).await);
            }
            let judged = stop::judge(&cluster, &self.name);
            if judged == Stop::Harmless || started_at.elapsed() >= TRANSIENT_MAX {
                return judged;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}

fn summary(done: String, all: HandedOver) -> Done {
    Done { done, moved: all.moved, stayed: all.stayed, pause_max_ms: Some(ms(all.pause_max)), ..Done::default() }
}

/// Watches a drained node until its drain ends. Ends the drain if no other node serves, or if only this one
/// reaches a phone system.
async fn undrain_if_alone(node: Arc<Node>, drain_state: Arc<DrainState>, name: String) {
    let Some(pair) = node.pair.clone() else { return };
    let started_at = Instant::now();
    let mut alone_since = None;
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        // Err: a command is in progress, perhaps the end of this drain.
        let Ok(_lock) = drain_state.in_progress.try_lock() else { continue };
        if !node.is_draining() || drain_state.is_stopping() {
            return drain_state.is_watched.store(false, Ordering::Relaxed);
        }
        if !node.may_act() {
            // This node may be the one that is cut off.
            alone_since = None;
            continue;
        }

        let local_view = node_view(&name, started_at, Some(&pair), None);
        let cluster = cluster_view(&pair, local_view).await;
        let members = node.records.store().members();
        let is_member = |name: &str| members.iter().any(|member| *member.node == *name);
        let is_restarting = applying_settings(&node.records).is_some_and(|applying| applying != name);
        let patience = if is_restarting { NEW_SETTINGS_MAX } else { Duration::ZERO };
        let needed = match no_other_node_serves(&cluster, &name, is_member) {
            None => handover::needed_for(&node).await.map(|reason| (reason, patience)),
            // The other node is fenced, or its process ends.
            Some((reason, Duration::ZERO)) => Some((reason, Duration::ZERO)),
            Some((reason, time_max)) => Some((reason, time_max.max(patience))),
        };
        let Some((reason, time_max)) = needed else {
            alone_since = None;
            continue;
        };

        let since = *alone_since.get_or_insert_with(Instant::now);
        if since.elapsed() >= time_max && !drain_state.is_stopping() {
            warn!(reason = %reason, "no other node serves: the drain of {name} has ended, and it takes users again");
            set_drained(&node, false);
            drain_state.set_ended(Some(DrainEndedView { at_ms: node.clock.now().0, why: reason }));
            return drain_state.is_watched.store(false, Ordering::Relaxed);
        }
    }
}

/// Why no other node serves users, and how long this must last before it counts. `None`: a node serves.
fn no_other_node_serves(
    cluster: &ClusterView,
    local_name: &str,
    is_member: impl Fn(&str) -> bool,
) -> Option<(String, Duration)> {
    let others = cluster.nodes.iter().filter(|node| node.role == "data" && node.name != local_name);
    let mut found = Vec::new();
    for SeenNode { name, status: message, .. } in others {
        let service = message.as_ref().and_then(|message| message.service.as_ref());
        let may_act = message.as_ref().and_then(|message| message.voter.as_ref()).is_none_or(|voter| voter.may_act);
        found.push(match service {
            None if is_member(name) => (format!("{name} does not answer"), SILENT_MAX),
            None => (format!("{name} does not answer"), Duration::ZERO),
            Some(ServiceView { is_stopping: true, .. }) => (format!("{name} is being stopped"), Duration::ZERO),
            Some(ServiceView { is_draining: true, .. }) => (format!("{name} is draining, too"), TRANSIENT_MAX),
            Some(ServiceView { is_starting: true, .. }) => (format!("{name} is starting"), TRANSIENT_MAX),
            Some(_) if !may_act => (format!("{name} has no quorum"), TRANSIENT_MAX),
            Some(_) => return None,
        });
    }

    let time_max = found.iter().map(|(_, time_max)| *time_max).max().unwrap_or_default();
    let reasons: Vec<String> = found.into_iter().map(|(reason, _)| reason).collect();
    Some((if reasons.is_empty() { "there is no other node".to_owned() } else { reasons.join(", ") }, time_max))
}

#[cfg(test)]
mod tests {
    use lyncpin_http::NodeView;

    use super::*;

    fn cluster(other: Option<ServiceView>) -> ClusterView {
        let node = |id: u64, role: &str, service: Option<ServiceView>| SeenNode {
            id,
            name: format!("node{id}"),
            role: role.to_owned(),
            address: String::new(),
            lag: Some(0),
            status: (role == "witness" || service.is_some()).then(|| NodeView {
                name: format!("node{id}"),
                service,
                ..NodeView::default()
            }),
        };
        let drained = ServiceView { is_draining: true, ..ServiceView::default() };
        let nodes = vec![node(1, "data", other), node(2, "data", Some(drained)), node(3, "witness", None)];
        ClusterView { nodes, ..ClusterView::default() }
    }

    #[test]
    fn a_drain_lasts_as_long_as_another_node_serves() {
        let full =
            ServiceView { not_ready: vec!["it has reached its limit of 9 sessions".into()], ..ServiceView::default() };
        let serving = ServiceView { is_ready: true, ..ServiceView::default() };
        for service in [serving, full] {
            assert_eq!(no_other_node_serves(&cluster(Some(service)), "node2", |_| true), None);
        }
    }

    #[test]
    fn a_drain_ends_at_once_when_the_other_node_is_stopped_or_fenced_and_later_when_that_may_pass() {
        let now = |is_member: bool, service: Option<ServiceView>| {
            no_other_node_serves(&cluster(service), "node2", |_| is_member).expect("no other node serves")
        };
        let is = |change: fn(&mut ServiceView)| {
            let mut service = ServiceView { is_ready: true, ..ServiceView::default() };
            change(&mut service);
            Some(service)
        };
        let stopping = is(|service| {
            service.is_stopping = true;
            service.is_draining = true;
        });
        assert_eq!(now(true, stopping), ("node1 is being stopped".into(), Duration::ZERO));
        assert_eq!(now(false, None), ("node1 does not answer".into(), Duration::ZERO));
        assert_eq!(
            now(true, None),
            ("node1 does not answer".into(), SILENT_MAX),
            "the line between the two may be cut"
        );
        assert_eq!(
            now(true, is(|service| service.is_draining = true)),
            ("node1 is draining, too".into(), TRANSIENT_MAX)
        );
        assert_eq!(now(true, is(|service| service.is_starting = true)).1, TRANSIENT_MAX);
    }
}
