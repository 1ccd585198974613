//! The restart lock: one machine at a time stops, or replaces its gateway for new settings.
//!
//! | a lock for | ends when |
//! |---|---|
//! | settings | the node serves again, or is fenced |
//! | preparing a stop | the command no longer renews it |
//! | a permitted stop | the machine's next process works, or an administrator cancels it |
//!
//! A reboot may follow its permission at any time, so time never passes that turn to another machine. Only the drain ends
//! by time. New settings then apply beside the lock, so that a forgotten one does not block them.
//!
//! Whether a stop is harmless is decided by [`lyncpin_http::health::stop`], also after a machine has not come back.

mod record;

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use axum::extract::State;
use lyncpin_cluster::runtime::polls;
use lyncpin_core::alert::{Alert, AlertKind, Labels};
use lyncpin_core::people::access::Role;
use lyncpin_http::exchange::{JsonBody, RequestBody};
use lyncpin_http::feature::peers::{AdminRequest, RestartLockRequest, request_all, request_one};
use lyncpin_http::feature::{Context, Feature};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Executed, Failed, Refused};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::RouteTable;
use lyncpin_http::{ApiError, Backend, Done, NodeCommand};
use lyncpin_node::clock::{now_ms, utc};
use lyncpin_node::history::{Entry, Kind};
use lyncpin_node::store::cluster_node::ClusterNode;
use lyncpin_node::store::site::EditError;
use lyncpin_node::store::{LocalVoter, Peers, Records};
use lyncpin_node::supervision::spec::ChildSpec;
use serde::Deserialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

pub use self::record::applying_settings;
use self::record::{PlannedStop, THIS_PROCESS, planned_stop};
pub(crate) use self::record::{pass_on, take_for_settings};

/// A load balancer needs this long to use a node again. Only then may the other node leave.
pub const BALANCER_DELAY: Duration = Duration::from_secs(3);
/// The longest time that a request can name.
pub const HOLD_MAX: Duration = Duration::from_secs(24 * 3_600);
/// The length of a lock that only a restart ends. It is stored as a time, a century.
const UNTIL_RESTART_S: u64 = 100 * 365 * 24 * 3_600;
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Why a request has not changed the lock.
#[derive(Debug, thiserror::Error)]
pub enum RestartLockError {
    #[error("no node answers")]
    NoNode,
    #[error("{0} has the turn, and is running; cancel it there")]
    OfRunningMachine(String),
    #[error("a turn lasts at least a second, and at most 24 hours")]
    Length,
}

/// One machine's access to the lock for a stop.
pub struct StopLock {
    pair: ClusterNode,
    /// `None`: this is the witness. It writes no records, so it sends its requests to a node.
    node: Option<(Records, Weak<dyn Backend>)>,
    /// This node's turn covers a drain, which the node must end afterwards.
    covers_drain: AtomicBool,
}

impl Feature for StopLock {
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        vec![ChildSpec::task("turn", self, Self::run)]
    }
}

impl StopLock {
    /// `None`: the node is single, or serves alone.
    pub fn new(context: &Context<'_>) -> Option<Self> {
        let node = Some((context.node.records.clone(), context.backend.clone()));
        Some(Self { pair: context.node.pair.clone()?, node, covers_drain: AtomicBool::new(false) })
    }

    pub fn for_witness(pair: ClusterNode) -> Self {
        Self { pair, node: None, covers_drain: AtomicBool::new(false) }
    }

    /// Whether a drain of this node belongs to its lock, and so ends with it.
    pub fn covers_drain(&self) -> bool {
        self.covers_drain.load(Ordering::Relaxed)
    }

    async fn take(&self, hold_s: u64, until_restart: bool) -> Result<Done, ApiError> {
        if !(1..=HOLD_MAX.as_secs()).contains(&hold_s) {
            return Err(ApiError::refused(RestartLockError::Length));
        }
        if let Some(cut) = find_cut(&self.pair).await {
            return Err(ApiError::Failed(cut.message));
        }
        let turn_s = if until_restart { UNTIL_RESTART_S } else { hold_s };
        self.request(RestartLockRequest::Take { process: *THIS_PROCESS, hold_s: turn_s, drain_s: Some(hold_s) })
            .await?;
        Ok(Done::new("this machine has the turn to stop"))
    }

    /// Ends the lock of this machine, or of one that does not answer.
    async fn cancel(&self, backend: &dyn Backend) -> Result<Done, ApiError> {
        let mut process = *THIS_PROCESS;
        if let Some((holder, stop)) = planned_stop(self.pair.replica()) {
            for machine in backend.cluster().await.unwrap_or_default().nodes {
                if machine.name == holder && holder != self.pair.name() && machine.status.is_some() {
                    return Err(ApiError::refused(RestartLockError::OfRunningMachine(machine.label().to_owned())));
                }
            }
            process = stop.process;
        }
        self.request(RestartLockRequest::End { process }).await?;
        Ok(Done::new("no machine has the turn to stop"))
    }

    async fn request(&self, request: RestartLockRequest) -> Result<(), ApiError> {
        if self.node.is_some() {
            return self.answer(&self.pair.name(), request).await;
        }
        for node in self.pair.other_data_nodes() {
            // Err: the next node is asked. Both requests can be repeated.
            if let Ok(answer) = request_one(&self.pair, &node, &AdminRequest::RestartLock(request)).await {
                return answer;
            }
        }
        Err(ApiError::failed(RestartLockError::NoNode))
    }

    /// Carries out a request of this node or of the witness.
    pub async fn answer(&self, machine: &str, request: RestartLockRequest) -> Result<(), ApiError> {
        let Some((records, _)) = &self.node else { return Err(ApiError::failed(RestartLockError::NoNode)) };
        let edited = match request {
            RestartLockRequest::Take { process, hold_s, drain_s } => {
                let after = |seconds: u64| now_ms().saturating_add(seconds.saturating_mul(1_000));
                let stop = PlannedStop { process, until_ms: after(hold_s), drain_until_ms: drain_s.map(after) };
                record::take_for_stop(records, machine, stop).await
            }
            RestartLockRequest::End { process } => record::end_stop(records, move |stop| stop.process == process).await,
        };
        match edited {
            Ok(()) => Ok(()),
            Err(EditError::Rejected(taken)) => Err(ApiError::refused(taken)),
            Err(error) => Err(ApiError::failed(error)),
        }
    }

    /// Ends turns that are over. If a change fails, the next round repeats it.
    pub async fn run(self: Arc<Self>) -> ! {
        loop {
            polls::pause(POLL_INTERVAL).await;
            match &self.node {
                Some((records, backend)) => {
                    self.end_if_expired(records).await;
                    self.undrain_if_over(backend).await;
                }
                None => self.end_if_restarted().await,
            }
        }
    }

    async fn end_if_expired(&self, records: &Records) {
        let has_expired = |stop: PlannedStop| stop.until_ms <= now_ms();
        if planned_stop(self.pair.replica()).is_some_and(|(_, stop)| has_expired(stop)) {
            let _ = record::end_stop(records, has_expired).await;
        }
    }

    async fn undrain_if_over(&self, backend: &Weak<dyn Backend>) {
        let stop = planned_stop(self.pair.replica());
        let is_covered = stop.is_some_and(|(_, stop)| stop.process == *THIS_PROCESS && !stop.is_overdue());
        let was_covered = self.covers_drain.swap(is_covered, Ordering::Relaxed);
        // Err: the process is being stopped.
        if was_covered
            && !is_covered
            && let Some(backend) = backend.upgrade()
            && backend.execute(NodeCommand::Undrain).await.is_ok()
        {
            backend.record(Entry::new(Kind::Node, "takes users, because no stop has followed its drain"));
        }
    }

    /// Only for the witness. A node calls [`pass_on`] once it serves.
    async fn end_if_restarted(&self) {
        if let Some((holder, PlannedStop { process, .. })) = planned_stop(self.pair.replica())
            && holder == self.pair.name()
            && process != *THIS_PROCESS
        {
            let _ = self.request(RestartLockRequest::End { process }).await;
        }
    }
}

/// Shows in the status which machine has the lock to stop.
pub fn alert(pair: &ClusterNode) -> Option<Alert> {
    let (holder, stop) = planned_stop(pair.replica())?;
    let mut remedy = "other machines wait until it has restarted. Restart it, or run `lyncpin ctl prepare-stop \
                      --cancel` there; if it is down, run that on another machine"
        .to_owned();
    if !stop.is_overdue() {
        remedy += &format!(". New settings wait at most until {} UTC", utc(stop.drain_end_ms()));
    }
    let texts = |labels: Labels<'_>| [format!("{} has the turn to stop", labels.of(&holder)), remedy.clone()];
    Some(Alert::naming(AlertKind::Turn.of(&holder), pair.witness().as_deref(), texts))
}

// Tests whether the other machines reach each other now. The status shows a cut between them only after some seconds.

/// Lets each other node ask all machines. `None`: every request was answered.
pub async fn find_cut(pair: &ClusterNode) -> Option<Alert> {
    for (node, answer) in request_all::<Vec<String>>(pair, &AdminRequest::SilentMachines).await {
        let message = match answer {
            Ok(silent) if silent.is_empty() => continue,
            Ok(silent) => format!("there is no connection from {node} to {}", silent.join(" and ")),
            Err(_) => format!("{node} does not answer"),
        };
        let remedy = "check the network between the machines".to_owned();
        return Some(Alert::new(AlertKind::VotersApart, message, remedy));
    }
    None
}

/// Asks all other machines, and returns those that do not answer, as texts name them.
pub async fn silent_machines(pair: &ClusterNode) -> Vec<String> {
    let statuses = pair.peer_statuses().await;
    let mut silent = Vec::new();
    for (id, voter) in pair.status().voters {
        if statuses.get(&id).is_some_and(Option::is_none) {
            silent.push(if voter.role.to_string() == "witness" { "the witness".to_owned() } else { voter.name });
        }
    }
    silent
}

pub fn declare(table: &mut RouteTable<AdminState>) {
    // Renewals would fill the history. They are in the audit log.
    table.add(routes!(take_turn), Role::Operator, Audit::None);
    table.add(routes!(cancel_turn), Role::Operator, Audit::Change("cancelled the turn to stop"));
}

/// A request for the turn.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewTurn {
    /// The turn ends by itself after this many seconds, at most 86400.
    hold_s: u64,
    /// Keep the turn until this machine has restarted. After `hold_s`, only its drain ends, and new settings apply again.
    #[serde(default)]
    until_restart: bool,
}

impl RequestBody for NewTurn {
    const EXAMPLE: &str = r#"{"hold_s": 1800}"#;
}

/// Take or renew the pair's turn to stop, if the other machines reach each other. This is only one step of `lyncpin ctl prepare-stop`.
#[utoipa::path(
    post, path = "/api/v1/turn", operation_id = "takeTurn", tag = "Act",
    request_body = NewTurn,
    responses(Executed, Refused, Failed),
)]
async fn take_turn(State(state): Shared, JsonBody(request): JsonBody<NewTurn>) -> Result<Done, ApiError> {
    state.backend().feature::<StopLock>()?.take(request.hold_s, request.until_restart).await
}

/// End the turn of this machine, or of one that does not answer.
#[utoipa::path(
    delete,
    path = "/api/v1/turn",
    operation_id = "cancelTurn",
    tag = "Act",
    responses(Executed, Refused, Failed)
)]
async fn cancel_turn(State(state): Shared) -> Result<Done, ApiError> {
    let backend = state.backend();
    backend.feature::<StopLock>()?.cancel(&*backend).await
}
