//! Log-in: from a new connection to a link in service, and the pause after a refused password.

use lyncpin_cluster::backoff::Backoff;
use lyncpin_protocol::id::Timestamp;

use super::heartbeat::KeepAlive;
use super::{DownReason, Effect, Jitter, Link, LinkRequest, LoginRefusal, State, SystemStatus};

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

// The rest after a refused password. Without it, the gateway would lock the account.
//
// Usual policies lock an account after five failures in 30 minutes, and both nodes use the same account.

/// A phone system that has just started may refuse a right password.
const SHORT_MS: u64 = 60_000;
/// Longer than the time for which failures are counted. It doubles with each refusal, because the nodes do not
/// rest at the same time, and some policies only start again after 30 minutes without any failure.
const LONG: Backoff = Backoff { first_ms: 35 * 60_000, ceiling_ms: 140 * 60_000 };

/// Parts of error texts about an account, in lower case.
const ABOUT_ACCOUNTS: [&str; 7] =
    ["authentic", "password", "credential", "locked", "notauthori", "not authori", "unauthori"];
/// Parts of error texts that show that the password could not be checked.
const ABOUT_SERVERS: [&str; 6] = ["unavailable", "not available", "not ready", "starting", "timed out", "timeout"];

/// The refusals of one account's password, counted by one of its users.
#[derive(Clone, Copy, Debug, Default)]
pub struct LoginBackoff {
    refusals: u32,
    /// No other link of the node uses the account, so a second failure on each node does not lock it.
    is_alone: bool,
}

impl LoginBackoff {
    pub(super) const ALONE: Self = Self { refusals: 0, is_alone: true };

    /// Counts a refusal. Returns the time until the same password may be tried again.
    pub fn refused(&mut self) -> u64 {
        self.refusals = self.refusals.saturating_add(1);
        let short_rests = u32::from(self.is_alone);
        if self.refusals <= short_rests {
            return SHORT_MS;
        }
        LONG.delay_ms(self.refusals - short_rests)
    }

    pub(super) fn accepted(&mut self) {
        self.refusals = 0;
    }
}

/// Whether a server's error text means that it has checked a user's name and password, and rejects them.
pub fn is_about_password(text: &str) -> bool {
    let text = text.to_ascii_lowercase();
    let has = |part: &&str| text.contains(part);
    ABOUT_ACCOUNTS.iter().any(has) && !ABOUT_SERVERS.iter().any(has)
}

impl Link {
    /// The link logs in with a password. `links`: those of this node that may use the same account, with this one.
    pub fn use_password(&mut self, links: usize) {
        self.has_password = true;
        self.rest.is_alone = links <= 1;
    }

    /// The end of the rest after a refused password. [`Input::Start`](super::Input::Start) ends it early.
    pub fn rests_until(&self) -> Option<Timestamp> {
        let State::Down { next_try } = self.state else { return None };
        let reason = self.last_down_reason.as_ref()?;
        if self.may_lock_account(reason) { next_try } else { None }
    }

    /// A link without a password may receive a text about somebody else's, such as that of the Cisco bridge.
    pub(super) fn may_lock_account(&self, error: &DownReason) -> bool {
        match error {
            DownReason::LoginRefused(LoginRefusal::InvalidApplicationInfo) => true,
            DownReason::LoginRefused(LoginRefusal::Application(text)) => self.has_password && is_about_password(text),
            _ => false,
        }
    }
}
