//! State machine of one CTI link: connect, log in, wait until the PBX is in service, serve, detect a loss, reconnect.

mod heartbeat;
mod io;
mod login;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_cluster::backoff::Backoff;
use lyncpin_protocol::csta::{Failure, Outcome, Service};
use lyncpin_protocol::id::Timestamp;

use crate::session::effect::LinkFailed;
use heartbeat::KeepAlive;
pub use heartbeat::{Beat, Contact, Heartbeat};
pub use io::{
    DownReason, Effect, Input, InvokeId, Jitter, LinkRequest, LinkState, LinkTiming, LoginRefusal, Received,
    SystemStatus, Unreadable,
};
pub use login::{LoginBackoff, is_about_password};

/// See [`Link::expect_quick_restarts`].
const QUICK_RETRY_MS: u64 = 500;
const QUICK_RETRIES_MAX: u32 = 120;

/// One CTI link.
///
/// ```text
///            next try          Connected           Granted            status usable
///   Down ─────────────▶ Connecting ───▶ Authenticating ───▶ Syncing ───────────────▶ Up
///    ▲ ▲                    │                 │                │                     │ Drain
///    │ └────────────────────┴─────────────────┴────────────────┴──── any failure ────┤
///    │                                                                               ▼
///    └─────────────── open services completed and logged out, or time-out ──────── Draining
/// ```
///
/// Each connection is one generation. Input of an earlier generation is dropped, because a PBX that was frozen
/// answers late. Nothing is queued: a service is sent at once or refused as `NotSent`.
#[derive(Debug)]
pub struct Link {
    /// The time-outs and limits. They never change.
    timing: LinkTiming,
    /// The place in the diagram, with its timers. A link that drains logs out as soon as `open` is empty.
    state: State,
    /// The number of the present or last connection. It only rises, and is 0 before the first.
    generation: u64,
    /// Attempts to connect since the link was last up for `backoff_max_ms`. The back-off grows with them.
    tries: u32,
    /// The log-in uses a password, so refused attempts may lock an account.
    has_password: bool,
    /// See [`Link::expect_quick_restarts`].
    has_quick_restarts: bool,
    /// The refusals of the password since it was last accepted.
    rest: LoginBackoff,
    /// Why the link last went down or waited. It is set during every back-off, and stays when the link is up again.
    last_down_reason: Option<DownReason>,
    /// The round-trip time of the last heartbeat. It is set only while the link is logged in.
    rtt_ms: Option<u64>,
    /// The services that were sent and have no result yet: at most `outstanding_max`, each with a deadline. It is empty
    /// unless the link is up or drains.
    open: OpenInvokes,
    /// What earlier connections have shown about the phone system.
    quirks: Quirks,
    /// Whether the phone system answers SnapshotCall.
    snapshot_support: SnapshotSupport,
}

/// The observed behaviour of the phone system. It is kept when the link reconnects, so that each detection
/// costs time only once.
#[derive(Clone, Copy, Debug, Default)]
struct Quirks {
    /// It serves without an application session: it reported its status and did not answer the log-in.
    ignores_login: bool,
    /// Whether it answers RequestSystemStatus; `None`: not known yet.
    answers_status: Option<bool>,
    /// It has answered a heartbeat, so a missing answer is a failure.
    answers_heartbeat: bool,
}

/// The states in the diagram of [`Link`], each with its timers.
#[derive(Debug)]
enum State {
    /// `None`: no attempt to connect.
    Down {
        next_try: Option<Timestamp>,
    },
    Connecting {
        until: Timestamp,
    },
    Authenticating {
        until: Timestamp,
        /// The system has reported that it is in service, before any answer to the log-in.
        is_in_service: bool,
    },
    /// The session is granted, and the status is not known yet.
    Syncing {
        keep_alive: KeepAlive,
        next_query: Timestamp,
        /// At this time the link serves without a status, or reports why it waits. `None`: it has reported that.
        until: Option<Timestamp>,
        /// The phone system has reported that it is out of service.
        is_out_of_service: bool,
        resumed: bool,
    },
    Up {
        keep_alive: KeepAlive,
        since: Timestamp,
    },
    Draining {
        keep_alive: KeepAlive,
        until: Timestamp,
        is_logging_out: bool,
    },
}

/// An invariant of [`Link`] that does not hold. The text states the invariant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LinkViolation {
    #[error("at most `outstanding_max` services are open")]
    TooManyOpen,
    #[error("each open service has one deadline, and each deadline an open service")]
    DeadlinesDiffer,
    #[error("services are open only while the link is up or drains")]
    OpenWithoutConnection,
    #[error("a link that drains logs out exactly when no service is open")]
    LogoutOutOfTurn,
    #[error("a back-off has a reason")]
    BackOffWithoutReason,
    #[error("only a link that is logged in has a round-trip time")]
    StaleRoundTrip,
}

impl Link {
    pub fn new(timing: LinkTiming) -> Self {
        Self {
            timing,
            state: State::Down { next_try: None },
            generation: 0,
            tries: 0,
            has_password: false,
            has_quick_restarts: false,
            rest: LoginBackoff::ALONE,
            last_down_reason: None,
            rtt_ms: None,
            open: OpenInvokes::default(),
            quirks: Quirks::default(),
            snapshot_support: SnapshotSupport::default(),
        }
    }

    /// The server restarts within seconds, and takes calls at once. So the back-off stays short for the first attempts to
    /// connect. It grows as usual if the server accepts the connection and the log-in fails.
    pub fn expect_quick_restarts(&mut self) {
        self.has_quick_restarts = true;
    }

    pub fn state(&self) -> LinkState {
        match self.state {
            State::Down { .. } => LinkState::Down,
            State::Connecting { .. } => LinkState::Connecting,
            State::Authenticating { .. } => LinkState::Authenticating,
            State::Syncing { .. } => LinkState::Syncing,
            State::Up { .. } => LinkState::Up,
            State::Draining { .. } => LinkState::Draining,
        }
    }

    /// Number of the present connection, from 1; 0 before the first.
    pub fn generation(&self) -> u64 {
        self.generation
    }

    /// Whether input from this connection is still valid.
    pub fn is_current(&self, generation: u64) -> bool {
        generation == self.generation && !matches!(self.state, State::Down { .. } | State::Connecting { .. })
    }

    pub fn last_down_reason(&self) -> Option<&DownReason> {
        self.last_down_reason.as_ref()
    }

    pub fn next_try(&self) -> Option<Timestamp> {
        match self.state {
            State::Down { next_try } => next_try,
            _ => None,
        }
    }

    pub fn outstanding(&self) -> usize {
        self.open.len()
    }

    pub fn heartbeat_rtt_ms(&self) -> Option<u64> {
        self.rtt_ms
    }

    /// When `step` must be called with `Tick`.
    pub fn deadline(&self) -> Option<Timestamp> {
        let of_state = match &self.state {
            State::Down { next_try } => *next_try,
            State::Connecting { until } | State::Authenticating { until, .. } => Some(*until),
            State::Syncing { keep_alive, next_query, until, .. } => {
                [Some(keep_alive.deadline()), Some(*next_query), *until].into_iter().flatten().min()
            }
            State::Up { keep_alive, .. } => Some(keep_alive.deadline()),
            State::Draining { keep_alive, until, .. } => Some(keep_alive.deadline().min(*until)),
        };
        [of_state, self.open.deadline()].into_iter().flatten().min()
    }

    /// Checks the relations between the fields that hold after every step. Returns the first violation.
    pub fn check_invariants(&self) -> Result<(), LinkViolation> {
        use LinkViolation as V;

        let is_idle = self.open.is_empty();
        let is_serving = matches!(self.state, State::Up { .. } | State::Draining { .. });
        let is_logged_in = is_serving || matches!(self.state, State::Syncing { .. });
        let is_logout_wrong = matches!(self.state, State::Draining { is_logging_out, .. } if is_logging_out != is_idle);
        let invariants = [
            (self.open.len() <= self.timing.outstanding_max, V::TooManyOpen),
            (self.open.has_all_deadlines(), V::DeadlinesDiffer),
            (is_serving || is_idle, V::OpenWithoutConnection),
            (!is_logout_wrong, V::LogoutOutOfTurn),
            (self.next_try().is_none() || self.last_down_reason.is_some(), V::BackOffWithoutReason),
            (is_logged_in || self.rtt_ms.is_none(), V::StaleRoundTrip),
        ];
        invariants.into_iter().find(|(holds, _)| !holds).map_or(Ok(()), |(_, violation)| Err(violation))
    }

    /// Accepts every input in every state. The effects must be carried out in order.
    pub fn step(&mut self, input: Input, now: Timestamp, jitter: Jitter) -> Vec<Effect> {
        match input {
            Input::Start => self.start(now),
            Input::Drain => self.drain(now, jitter),
            Input::Connected { generation } => self.connected(generation, now),
            Input::Closed { generation, reason: error } => {
                if generation == self.generation && !matches!(self.state, State::Down { .. }) {
                    self.lose(error, now, jitter)
                } else {
                    Vec::new()
                }
            }
            Input::Received { generation, received } if self.is_current(generation) => {
                self.received(received, now, jitter)
            }
            Input::Received { .. } => Vec::new(),
            Input::Request { invoke_id, kind, timeout_ms } => self.request(invoke_id, kind, timeout_ms, now),
            Input::NotTaken { invoke_id } => self.complete(invoke_id, Err(LinkFailed::NotSent), now),
            Input::Tick => self.tick(now, jitter),
        }
    }

    fn start(&mut self, now: Timestamp) -> Vec<Effect> {
        match &mut self.state {
            // Also during a back-off or a rest: the sender of `Start` has seen a change.
            State::Down { .. } => {
                self.tries = 0;
                self.connect(now)
            }
            // Started again while draining: the connection is kept, unless the logout has been sent.
            State::Draining { is_logging_out: false, .. } => {
                let old = std::mem::replace(&mut self.state, State::Down { next_try: None });
                if let State::Draining { keep_alive, .. } = old {
                    self.state = State::Up { keep_alive, since: now };
                }
                Vec::new()
            }
            _ => Vec::new(),
        }
    }

    fn drain(&mut self, now: Timestamp, jitter: Jitter) -> Vec<Effect> {
        let old = std::mem::replace(&mut self.state, State::Down { next_try: None });
        match old {
            // Also during a back-off.
            State::Down { .. } => Vec::new(),
            State::Up { keep_alive, .. } => {
                let until = now.after_ms(self.timing.request_timeout_ms);
                self.state = State::Draining { keep_alive, until, is_logging_out: false };
                self.log_out_when_idle(now)
            }
            State::Draining { .. } => {
                self.state = old;
                Vec::new()
            }
            State::Connecting { .. } | State::Authenticating { .. } | State::Syncing { .. } => {
                self.state = old;
                let effects = self.lose(DownReason::Drained, now, jitter);
                self.state = State::Down { next_try: None };
                effects
            }
        }
    }

    fn connect(&mut self, now: Timestamp) -> Vec<Effect> {
        self.generation += 1;
        self.snapshot_support.new_generation();
        self.state = State::Connecting { until: now.after_ms(self.timing.connect_timeout_ms.max(1)) };
        vec![Effect::Connect { generation: self.generation }]
    }

    /// Takes the link down from any state: completes open services, reports the reason, begins the back-off.
    fn lose(&mut self, error: DownReason, now: Timestamp, jitter: Jitter) -> Vec<Effect> {
        let mut effects = vec![Effect::Disconnect { generation: self.generation }];
        for invoke_id in self.open.take_all() {
            effects.push(Effect::Complete { invoke_id, result: Err(LinkFailed::Lost) });
        }
        if matches!((&self.state, &error), (State::Syncing { .. }, DownReason::HeartbeatMissed)) {
            // After an update, the system may no longer answer RequestSystemStatus.
            self.quirks.answers_status = None;
        }

        // Only `backoff_max_ms` of service reset the back-off, so a link that flaps is not tried at full speed.
        if let State::Up { since, .. } = self.state
            && now.ms_from(since) >= self.timing.backoff_max_ms
        {
            self.tries = 0;
        }
        let is_draining = matches!(self.state, State::Draining { .. });
        let pause_ms =
            if self.may_lock_account(&error) { self.rest.refused() } else { jitter.spread(self.backoff_ms()) };
        let next_try = if is_draining { None } else { Some(now.after_ms(pause_ms)) };
        self.tries = self.tries.saturating_add(1);

        self.state = State::Down { next_try };
        self.last_down_reason = Some(error.clone());
        self.rtt_ms = None;
        effects.push(Effect::Down { reason: error });
        effects
    }

    /// Doubles with each attempt, up to `backoff_max_ms`. Jitter then shortens it.
    fn backoff_ms(&self) -> u64 {
        let first_ms = self.timing.backoff_min_ms.max(1);
        let mut ceiling_ms = self.timing.backoff_max_ms.max(1);
        let may_restart = matches!(self.state, State::Up { .. } | State::Connecting { .. });
        if self.has_quick_restarts && may_restart && self.tries < QUICK_RETRIES_MAX {
            ceiling_ms = ceiling_ms.min(QUICK_RETRY_MS.max(first_ms));
        }
        Backoff { first_ms, ceiling_ms }.delay_ms(self.tries.saturating_add(1))
    }

    fn received(&mut self, received: Received, now: Timestamp, jitter: Jitter) -> Vec<Effect> {
        let is_malformed = matches!(&received, Received::Unreadable { error, .. } if !error.is_well_formed);
        if !is_malformed && let Some(keep_alive) = self.keep_alive_mut() {
            keep_alive.received(now);
        }
        match received {
            Received::Granted { duration_ms, resumed } => self.granted(duration_ms, resumed, now),
            Received::LoginRefused(refusal) if matches!(self.state, State::Authenticating { .. }) => {
                self.lose(DownReason::LoginRefused(refusal), now, jitter)
            }
            Received::TimerReset { duration_ms } => {
                self.heartbeat_answered(now);
                if let Some(keep_alive) = self.keep_alive_mut() {
                    keep_alive.granted(duration_ms, now);
                }
                Vec::new()
            }
            Received::TimerRefused => self.lose(DownReason::SessionNotProlonged, now, jitter),
            Received::Terminated => self.lose(DownReason::SessionTerminated, now, jitter),
            Received::LoggedOut if matches!(self.state, State::Draining { is_logging_out: true, .. }) => {
                self.lose(DownReason::Drained, now, jitter)
            }
            Received::Status(status) => {
                self.heartbeat_answered(now);
                self.quirks.answers_status = Some(true);
                self.status(status, now, jitter)
            }
            Received::StatusReport { invoke, status } => {
                let mut effects = vec![Effect::LinkRequest(LinkRequest::AnswerStatus { invoke })];
                effects.extend(self.status(status, now, jitter));
                effects
            }
            Received::Answer { invoke_id, outcome } => self.complete(invoke_id, Ok(outcome), now),
            Received::Unreadable { invoke_id: None, .. } => Vec::new(),
            Received::Unreadable { invoke_id: Some(invoke_id), .. } => {
                // A query changes nothing, so it counts as refused. A command may have been carried out.
                let is_command = self.open.kind(invoke_id) == Some(ServiceKind::Command);
                let refused = Outcome::Failed(Failure::service_not_supported());
                self.complete(invoke_id, if is_command { Err(LinkFailed::TimedOut) } else { Ok(refused) }, now)
            }
            Received::Event(event) if matches!(self.state, State::Up { .. } | State::Draining { .. }) => {
                vec![Effect::Report(event)]
            }
            Received::Noise => {
                self.snapshot_support.maybe_late();
                Vec::new()
            }
            Received::LoginRefused(_) | Received::LoggedOut | Received::Event(_) => Vec::new(),
        }
    }

    fn request(&mut self, invoke_id: InvokeId, kind: ServiceKind, timeout_ms: u64, now: Timestamp) -> Vec<Effect> {
        let is_up = matches!(self.state, State::Up { .. });
        if !is_up || self.open.len() >= self.timing.outstanding_max {
            return vec![Effect::Complete { invoke_id, result: Err(LinkFailed::NotSent) }];
        }
        if kind == ServiceKind::CallSnapshot && self.snapshot_support.is_unsupported() {
            let result = Ok(Outcome::Failed(Failure::service_not_supported()));
            return vec![Effect::Complete { invoke_id, result }];
        }
        let timeout_ms = timeout_ms.min(self.timing.request_timeout_ms).max(1);
        self.open.put(invoke_id, kind, now.after_ms(timeout_ms));
        vec![Effect::Send { invoke_id }]
    }

    /// Completes a request that is still open. Any other was completed before.
    fn complete(&mut self, invoke_id: InvokeId, result: Result<Outcome, LinkFailed>, now: Timestamp) -> Vec<Effect> {
        let Some(kind) = self.open.take(invoke_id) else { return Vec::new() };
        if kind == ServiceKind::CallSnapshot && result.is_ok() {
            self.snapshot_support.note_answer();
        }
        let mut effects = vec![Effect::Complete { invoke_id, result }];
        effects.extend(self.log_out_when_idle(now));
        effects
    }

    fn log_out_when_idle(&mut self, now: Timestamp) -> Vec<Effect> {
        match &mut self.state {
            State::Draining { is_logging_out, until, .. } if !*is_logging_out && self.open.is_empty() => {
                *is_logging_out = true;
                *until = now.after_ms(self.timing.request_timeout_ms);
                vec![Effect::LinkRequest(LinkRequest::Logout)]
            }
            _ => Vec::new(),
        }
    }

    fn keep_alive_mut(&mut self) -> Option<&mut KeepAlive> {
        match &mut self.state {
            State::Syncing { keep_alive, .. } | State::Up { keep_alive, .. } | State::Draining { keep_alive, .. } => {
                Some(keep_alive)
            }
            State::Down { .. } | State::Connecting { .. } | State::Authenticating { .. } => None,
        }
    }
}

// Requests a PBX has not answered yet.

/// Invoke ids by deadline. Each invoke id is removed exactly once.
#[derive(Debug, Default)]
pub struct OpenInvokes {
    open: BTreeMap<InvokeId, (Timestamp, ServiceKind)>,
    order: BTreeSet<(Timestamp, InvokeId)>,
}

impl OpenInvokes {
    pub(crate) fn put(&mut self, invoke_id: InvokeId, kind: ServiceKind, deadline: Timestamp) {
        self.take(invoke_id);
        self.open.insert(invoke_id, (deadline, kind));
        self.order.insert((deadline, invoke_id));
    }

    /// `None`: it is no longer open.
    pub(crate) fn take(&mut self, invoke_id: InvokeId) -> Option<ServiceKind> {
        let (deadline, kind) = self.open.remove(&invoke_id)?;
        self.order.remove(&(deadline, invoke_id));
        Some(kind)
    }

    pub(crate) fn kind(&self, invoke_id: InvokeId) -> Option<ServiceKind> {
        self.open.get(&invoke_id).map(|(_, kind)| *kind)
    }

    /// Removes an expired invoke id, the one with the earliest deadline first.
    pub(crate) fn take_expired(&mut self, now: Timestamp) -> Option<(InvokeId, ServiceKind)> {
        let (deadline, invoke_id) = *self.order.first()?;
        if deadline > now {
            return None;
        }
        self.take(invoke_id).map(|kind| (invoke_id, kind))
    }

    /// All of them, oldest invoke id first.
    pub(crate) fn take_all(&mut self) -> Vec<InvokeId> {
        self.order.clear();
        std::mem::take(&mut self.open).into_keys().collect()
    }

    pub(crate) fn deadline(&self) -> Option<Timestamp> {
        self.order.first().map(|(deadline, _)| *deadline)
    }

    /// Whether `order` has exactly the open invoke ids, each with its deadline.
    fn has_all_deadlines(&self) -> bool {
        self.order.len() == self.open.len()
            && self.open.iter().all(|(invoke_id, (deadline, _))| self.order.contains(&(*deadline, *invoke_id)))
    }

    pub(crate) fn len(&self) -> usize {
        self.open.len()
    }

    pub fn is_empty(&self) -> bool {
        self.open.is_empty()
    }
}

// Detects phone systems that neither carry out nor refuse SnapshotCall.

/// How the link treats a service that is not answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServiceKind {
    /// It may change something. Without an answer, it may have been carried out.
    Command,
    /// It changes nothing and can be repeated.
    Query,
    /// SnapshotCall: useful, but optional. A phone system that leaves two unanswered gets no more on this connection.
    CallSnapshot,
}

impl ServiceKind {
    pub fn of(service: &Service) -> Self {
        match service {
            Service::SnapshotCall { .. } => Self::CallSnapshot,
            service if service.changes_world() => Self::Command,
            _ => Self::Query,
        }
    }
}

/// Missing answers after which the service counts as not supported.
const SILENCES_MAX: u32 = 2;

/// Counts unanswered SnapshotCalls. One counts only when the phone system answers a later heartbeat, because a
/// system that was frozen has not refused anything.
#[derive(Debug, Default)]
struct SnapshotSupport {
    /// The service was answered once, so it is supported.
    has_answered: bool,
    counted: u32,
    /// Unanswered requests that wait for a heartbeat's answer.
    suspected: u32,
}

impl SnapshotSupport {
    fn is_unsupported(&self) -> bool {
        !self.has_answered && self.counted >= SILENCES_MAX
    }

    fn note_answer(&mut self) {
        *self = Self { has_answered: true, ..Self::default() };
    }

    /// A request timed out. Returns whether a heartbeat is needed.
    fn note_time_out(&mut self) -> bool {
        self.suspected += 1;
        !self.has_answered
    }

    fn heartbeat_answered(&mut self) {
        self.counted = self.counted.saturating_add(std::mem::take(&mut self.suspected));
    }

    /// An unexpected message was received. It may be the late answer.
    fn maybe_late(&mut self) {
        self.suspected = 0;
    }

    /// The phone system may run another version now, so the service is tried once more.
    fn new_generation(&mut self) {
        self.suspected = 0;
        self.counted = self.counted.min(SILENCES_MAX - 1);
    }
}
