//! Log-in: from a new connection to a link in service.

use super::keep_alive::KeepAlive;
use super::{DownReason, Effect, Jitter, Link, LinkRequest, State, SystemStatus};
use crate::id::Timestamp;

impl Link {
    pub(super) fn connected(&mut self, generation: u64, now: Timestamp) -> Vec<Effect> {
        if generation != self.generation || !matches!(self.state, State::Connecting { .. }) {
            return vec![Effect::Disconnect { generation }];
        }
        let until = now.after_ms(self.timing.request_timeout_ms.max(1));
        self.state = State::Authenticating { until, is_in_service: false };
        vec![Effect::LinkRequest(LinkRequest::Login)]
    }

    /// The log-in timed out. A phone system that has reported on its own that it is in service needs no
    /// application session.
    pub(super) fn login_unanswered(&mut self, now: Timestamp, jitter: Jitter) -> Vec<Effect> {
        if matches!(self.state, State::Authenticating { is_in_service: true, .. }) {
            self.quirks.ignores_login = true;
            return self.come_up(KeepAlive::new(&self.timing, now), false, now);
        }
        self.lose(DownReason::LoginTimedOut, now, jitter)
    }

    pub(super) fn granted(&mut self, duration_ms: u64, resumed: bool, now: Timestamp) -> Vec<Effect> {
        self.quirks.ignores_login = false;
        self.rest.accepted();
        if !matches!(self.state, State::Authenticating { .. }) {
            // A late grant: the link already serves without a session.
            if let Some(keep_alive) = self.keep_alive_mut() {
                keep_alive.granted(duration_ms, now);
            }
            return Vec::new();
        }

        let mut keep_alive = KeepAlive::new(&self.timing, now);
        keep_alive.granted(duration_ms, now);
        keep_alive.heartbeat.sent(now);
        let mut effects = vec![Effect::LinkRequest(LinkRequest::QueryStatus)];
        if self.quirks.answers_status == Some(false) {
            effects.extend(self.come_up(keep_alive, resumed, now));
        } else {
            let next_query = now.after_ms(self.timing.heartbeat_ms.max(1));
            let until = Some(now.after_ms(self.status_timeout_ms()));
            self.state = State::Syncing { keep_alive, next_query, until, is_out_of_service: false, resumed };
        }
        effects
    }

    /// Time to wait for a status. It ends before missed heartbeats can end the connection.
    fn status_timeout_ms(&self) -> u64 {
        let heartbeats_ms = self.timing.heartbeat_ms.saturating_mul(self.timing.heartbeat_misses_max.into());
        self.timing.request_timeout_ms.min(heartbeats_ms).max(1)
    }

    /// No status was received in time. A granted session is enough to serve, unless the phone system has reported
    /// that it is out of service, or has answered such requests before. Then the link waits, and reports this once.
    pub(super) fn status_overdue(&mut self, now: Timestamp) -> Vec<Effect> {
        let State::Syncing { until, is_out_of_service, .. } = &mut self.state else { return Vec::new() };
        let reason = if *is_out_of_service {
            self.last_down_reason.clone().unwrap_or(DownReason::SystemNotInService)
        } else if self.quirks.answers_status == Some(true) {
            DownReason::StatusUnanswered
        } else {
            self.quirks.answers_status = Some(false);
            return self.synced(now);
        };
        *until = None;
        self.last_down_reason = Some(reason.clone());
        vec![Effect::Waiting { reason }]
    }

    pub(super) fn status(&mut self, status: SystemStatus, now: Timestamp, jitter: Jitter) -> Vec<Effect> {
        let serves = matches!(status, SystemStatus::Usable | SystemStatus::Lossy);
        match &mut self.state {
            State::Authenticating { is_in_service, .. } => {
                *is_in_service = serves;
                if serves && self.quirks.ignores_login {
                    return self.come_up(KeepAlive::new(&self.timing, now), false, now);
                }
                Vec::new()
            }
            State::Syncing { .. } if serves => self.synced(now),
            State::Syncing { is_out_of_service, .. } => {
                // The status is requested again with every heartbeat; the connection stays open.
                *is_out_of_service = true;
                self.last_down_reason = Some(status.down_reason());
                Vec::new()
            }
            State::Up { .. } if !serves => self.lose(status.down_reason(), now, jitter),
            State::Up { .. } | State::Draining { .. } if status == SystemStatus::Lossy => vec![Effect::EventsLost],
            _ => Vec::new(),
        }
    }

    fn synced(&mut self, now: Timestamp) -> Vec<Effect> {
        match std::mem::replace(&mut self.state, State::Down { next_try: None }) {
            State::Syncing { keep_alive, resumed, .. } => self.come_up(keep_alive, resumed, now),
            other => {
                self.state = other;
                Vec::new()
            }
        }
    }

    /// Every session now takes a snapshot, which shows what was lost in the meantime.
    fn come_up(&mut self, keep_alive: KeepAlive, resumed: bool, now: Timestamp) -> Vec<Effect> {
        self.state = State::Up { keep_alive, since: now };
        vec![Effect::Up { generation: self.generation, resumed }]
    }
}
