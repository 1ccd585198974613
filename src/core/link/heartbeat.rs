//! The timers of a link: heartbeats, the application session and time-outs, and whether the link still answers.

use lyncpin_protocol::id::Timestamp;

use super::{DownReason, Effect, Jitter, Link, LinkRequest, LinkTiming, ServiceKind, State};
use crate::session::effect::LinkFailed;

/// Heartbeat of one connection. Everything received counts as an answer, so a busy link sends no heartbeats. A frozen
/// PBX, whose kernel keeps the connection open, is detected after `(misses_max + 1) * interval_ms` of silence. Each
/// heartbeat has its whole interval, so a node that was frozen itself does not give up the PBX when it resumes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Heartbeat {
    interval_ms: u64,
    misses_max: u32,
    due: Timestamp,
    unanswered: u32,
    requested_at: Option<Timestamp>,
}

/// The action that the heartbeat's timer requires.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Beat {
    /// Nothing to do.
    Quiet,
    /// Send a heartbeat now.
    Send,
    /// Too many heartbeats were missed.
    Dead,
}

impl Heartbeat {
    pub(crate) fn new(interval_ms: u64, misses_max: u32, now: Timestamp) -> Self {
        let interval_ms = interval_ms.max(1);
        Self {
            interval_ms,
            misses_max: misses_max.max(1),
            due: now.after_ms(interval_ms),
            unanswered: 0,
            requested_at: None,
        }
    }

    pub(crate) fn received(&mut self, now: Timestamp) {
        self.due = now.after_ms(self.interval_ms);
        self.unanswered = 0;
    }

    /// A heartbeat was answered. Returns the round-trip time in ms, if one was open.
    pub(crate) fn answered(&mut self, now: Timestamp) -> Option<u64> {
        self.requested_at.take().map(|requested_at| now.ms_from(requested_at))
    }

    /// A request was sent for another reason than silence. Its round-trip time is measured too.
    pub(crate) fn sent(&mut self, now: Timestamp) {
        self.requested_at = Some(now);
    }

    pub(crate) fn beat(&mut self, now: Timestamp) -> Beat {
        if now < self.due {
            return Beat::Quiet;
        }
        if self.unanswered >= self.misses_max {
            return Beat::Dead;
        }
        self.unanswered += 1;
        self.requested_at = Some(now);
        self.due = now.after_ms(self.interval_ms);
        Beat::Send
    }

    pub(crate) fn deadline(&self) -> Timestamp {
        self.due
    }
}

// Whether a link that is up still answers. A pair needs this earlier than missed heartbeats end the connection.

/// The status sends no heartbeat on a link that has been idle for less than this.
const IDLE_MIN_MS: u64 = 2_500;
/// The status shows a link as silent if a heartbeat has had no answer for this time.
const OVERDUE_MS: u64 = 1_800;

/// The signs of life of a link that is up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Contact {
    /// The last message. `None`: this phone system answers no heartbeats, so an idle link shows nothing.
    pub received: Option<Timestamp>,
    /// The first heartbeat since the last message.
    pub unanswered_since: Option<Timestamp>,
}

impl Contact {
    pub fn misses_heartbeat(self, now: Timestamp) -> bool {
        self.received.is_some() && self.unanswered_since.is_some_and(|since| now.ms_from(since) >= OVERDUE_MS)
    }
}

impl Link {
    /// `None`: the link is not up.
    pub fn contact(&self) -> Option<Contact> {
        let State::Up { keep_alive, .. } = &self.state else { return None };
        let answers = self.quirks.answers_heartbeat;
        let expects_answer = answers || keep_alive.is_unresponsive;
        Some(Contact {
            received: answers.then_some(keep_alive.received_at),
            unanswered_since: if expects_answer { keep_alive.unanswered_since } else { None },
        })
    }

    /// Whether a service has timed out, and nothing was received since.
    pub fn is_unresponsive(&self) -> bool {
        matches!(&self.state, State::Up { keep_alive, .. } if keep_alive.is_unresponsive)
    }

    /// An additional heartbeat, unless one is unanswered. It does not count towards `heartbeat_misses_max`.
    pub fn probe(&mut self, now: Timestamp) -> Option<Effect> {
        let is_due = matches!(&self.state, State::Up { keep_alive, .. } if keep_alive.unanswered_since.is_none());
        if is_due { self.heartbeat(now) } else { None }
    }

    /// An early heartbeat for the status. Without an answer the link [is overdue](Self::is_overdue), but it is neither
    /// closed nor handed over any sooner.
    pub fn ping_if_idle(&mut self, now: Timestamp) -> Option<Effect> {
        let State::Up { keep_alive, .. } = &self.state else { return None };
        let is_idle = now.ms_from(keep_alive.received_at) >= IDLE_MIN_MS.max(self.timing.heartbeat_ms / 4);
        if is_idle && keep_alive.awaited_since.is_none() { self.ping(now) } else { None }
    }

    /// Whether the link is up, and the answer to a heartbeat is late.
    pub fn is_overdue(&self, now: Timestamp) -> bool {
        let State::Up { keep_alive, .. } = &self.state else { return false };
        let is_late = keep_alive.awaited_since.is_some_and(|since| now.ms_from(since) >= OVERDUE_MS);
        is_late && (self.quirks.answers_heartbeat || keep_alive.is_unresponsive)
    }

    /// Whether the link is in a back-off after a fault of the network. An early attempt then locks no account.
    pub fn may_retry_early(&self) -> bool {
        use DownReason::{Broken, ClosedByPbx, ConnectFailed, ConnectTimedOut, HeartbeatMissed};
        let Some(reason) = self.last_down_reason() else { return false };
        let is_network =
            matches!(reason, ConnectFailed(_) | ConnectTimedOut | ClosedByPbx | Broken(_) | HeartbeatMissed);
        is_network && self.next_try().is_some()
    }
}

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn three_missed_answers_are_a_failure_and_any_message_counts_as_one() {
        let mut heartbeat = Heartbeat::new(100, 3, Timestamp(0));
        assert_eq!(heartbeat.beat(Timestamp(99)), Beat::Quiet);
        for at in [100, 200, 300] {
            assert_eq!(heartbeat.beat(Timestamp(at)), Beat::Send);
        }
        assert_eq!(heartbeat.clone().beat(Timestamp(400)), Beat::Dead);
        heartbeat.received(Timestamp(399));
        assert_eq!(heartbeat.beat(Timestamp(400)), Beat::Quiet);
        assert_eq!(heartbeat.deadline(), Timestamp(499));
    }

    #[test]
    fn a_resumed_node_sends_a_heartbeat_before_it_fails_the_link() {
        let mut heartbeat = Heartbeat::new(100, 1, Timestamp(0));
        assert_eq!(heartbeat.beat(Timestamp(100)), Beat::Send);
        let mut heartbeat = Heartbeat::new(100, 1, Timestamp(0));
        assert_eq!(heartbeat.beat(Timestamp(9_000)), Beat::Send);
        assert_eq!(heartbeat.beat(Timestamp(9_000)), Beat::Quiet);
        assert_eq!(heartbeat.beat(Timestamp(9_100)), Beat::Dead);
    }

    #[test]
    fn a_busy_link_asks_nothing() {
        let mut heartbeat = Heartbeat::new(100, 3, Timestamp(0));
        for at in (0..10_000).step_by(99) {
            assert_eq!(heartbeat.beat(Timestamp(at)), Beat::Quiet);
            heartbeat.received(Timestamp(at));
        }
    }
}
