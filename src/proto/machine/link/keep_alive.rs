//! Timers of a link: heartbeats, the application session's timer, and time-outs.

use super::{Beat, DownReason, Effect, Heartbeat, Jitter, Link, LinkRequest, LinkTiming, ServiceKind, State};
use crate::id::Timestamp;
use crate::machine::service_request::LinkFailed;

/// Keep-alive state of a logged-in connection.
#[derive(Debug)]
pub(super) struct KeepAlive {
    pub(super) heartbeat: Heartbeat,
    /// When to extend the application session; `None`: it does not expire.
    reset_at: Option<Timestamp>,
    duration_ms: u64,
    /// A service other than SnapshotCall has timed out, and nothing was received since.
    pub(super) is_unresponsive: bool,
    pub(super) received_at: Timestamp,
    /// The first heartbeat since `received_at`.
    pub(super) unanswered_since: Option<Timestamp>,
    /// The time of the first heartbeat since `received_at`, including the heartbeats that only serve the status.
    pub(super) awaited_since: Option<Timestamp>,
}

impl KeepAlive {
    pub(super) fn new(timing: &LinkTiming, now: Timestamp) -> Self {
        let heartbeat = Heartbeat::new(timing.heartbeat_ms, timing.heartbeat_misses_max, now);
        Self {
            heartbeat,
            reset_at: None,
            duration_ms: 0,
            is_unresponsive: false,
            received_at: now,
            unanswered_since: None,
            awaited_since: None,
        }
    }

    /// Extends the session after half of the granted time, as other CSTA clients do (ECMA-354 does not specify it).
    pub(super) fn granted(&mut self, duration_ms: u64, now: Timestamp) {
        self.duration_ms = duration_ms;
        self.reset_at = (duration_ms > 0).then(|| now.after_ms((duration_ms / 2).max(1)));
    }

    pub(super) fn received(&mut self, now: Timestamp) {
        self.heartbeat.received(now);
        self.is_unresponsive = false;
        self.received_at = now;
        self.unanswered_since = None;
        self.awaited_since = None;
    }

    pub(super) fn deadline(&self) -> Timestamp {
        let heartbeat_at = self.heartbeat.deadline();
        heartbeat_at.min(self.reset_at.unwrap_or(heartbeat_at))
    }
}

impl Link {
    pub(super) fn tick(&mut self, now: Timestamp, jitter: Jitter) -> Vec<Effect> {
        let mut effects = self.expire(now);
        effects.extend(self.log_out_when_idle(now));
        match &mut self.state {
            State::Down { next_try: Some(next_try) } if *next_try <= now => effects.extend(self.connect(now)),
            State::Connecting { until } if *until <= now => {
                effects.extend(self.lose(DownReason::ConnectTimedOut, now, jitter));
            }
            State::Authenticating { until, .. } if *until <= now => effects.extend(self.login_unanswered(now, jitter)),
            State::Draining { until, .. } if *until <= now => {
                effects.extend(self.lose(DownReason::Drained, now, jitter));
            }
            State::Syncing { until: Some(until), .. } if *until <= now => {
                effects.extend(self.status_overdue(now));
                if matches!(self.state, State::Syncing { .. }) {
                    effects.extend(self.keep_alive(now, jitter));
                }
            }
            State::Down { .. } | State::Connecting { .. } | State::Authenticating { .. } => {}
            State::Syncing { .. } | State::Up { .. } | State::Draining { .. } => {
                effects.extend(self.keep_alive(now, jitter));
            }
        }
        effects
    }

    /// Completes every service that has timed out.
    fn expire(&mut self, now: Timestamp) -> Vec<Effect> {
        let mut effects = Vec::new();
        let mut wants_heartbeat = false;
        while let Some((invoke_id, kind)) = self.open.take_expired(now) {
            effects.push(Effect::Complete { invoke_id, result: Err(LinkFailed::TimedOut) });
            if kind == ServiceKind::CallSnapshot {
                wants_heartbeat |= self.snapshot_support.note_time_out();
            } else if let Some(keep_alive) = self.keep_alive_mut() {
                keep_alive.is_unresponsive = true;
            }
        }
        if wants_heartbeat {
            effects.extend(self.heartbeat(now));
        }
        effects
    }

    fn keep_alive(&mut self, now: Timestamp, jitter: Jitter) -> Vec<Effect> {
        let heartbeat_ms = self.timing.heartbeat_ms.max(1);
        let query_due = match &mut self.state {
            State::Syncing { next_query, .. } if *next_query <= now => {
                *next_query = now.after_ms(heartbeat_ms);
                true
            }
            _ => false,
        };

        let answers_heartbeat = self.quirks.answers_heartbeat;
        let Some(keep_alive) = self.keep_alive_mut() else { return Vec::new() };
        let mut effects = Vec::new();
        if let Some(reset_at) = keep_alive.reset_at
            && reset_at <= now
        {
            // Without an answer, the next attempt follows after another quarter of the duration, before the PBX
            // ends the session.
            keep_alive.reset_at = Some(now.after_ms((keep_alive.duration_ms / 4).max(1)));
            effects.push(Effect::LinkRequest(LinkRequest::ResetTimer));
        }

        match keep_alive.heartbeat.beat(now) {
            // A PBX that never answered a heartbeat only counts as failed if it leaves services unanswered too.
            Beat::Dead if answers_heartbeat || keep_alive.is_unresponsive => {
                return self.lose(DownReason::HeartbeatMissed, now, jitter);
            }
            Beat::Dead => {
                keep_alive.heartbeat.received(now);
                effects.extend(self.heartbeat(now));
            }
            Beat::Send => effects.extend(self.heartbeat(now)),
            Beat::Quiet if query_due => effects.extend(self.heartbeat(now)),
            Beat::Quiet => {}
        }
        effects
    }

    pub(super) fn heartbeat(&mut self, now: Timestamp) -> Option<Effect> {
        self.keep_alive_mut()?.unanswered_since.get_or_insert(now);
        self.ping(now)
    }

    /// A request that this phone system answers: for its status, or else for a longer session.
    pub(super) fn ping(&mut self, now: Timestamp) -> Option<Effect> {
        let hides_status = self.quirks.answers_status == Some(false);
        let keep_alive = self.keep_alive_mut()?;
        keep_alive.heartbeat.sent(now);
        keep_alive.awaited_since.get_or_insert(now);
        if hides_status && keep_alive.duration_ms > 0 {
            return Some(Effect::LinkRequest(LinkRequest::ResetTimer));
        }
        Some(Effect::LinkRequest(LinkRequest::QueryStatus))
    }

    pub(super) fn heartbeat_answered(&mut self, now: Timestamp) {
        self.quirks.answers_heartbeat = true;
        self.snapshot_support.heartbeat_answered();
        if let Some(keep_alive) = self.keep_alive_mut()
            && let Some(rtt_ms) = keep_alive.heartbeat.answered(now)
        {
            self.rtt_ms = Some(rtt_ms);
        }
    }
}
