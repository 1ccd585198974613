//! The way back after a person's request has failed. Each repetition has a pause, and a lasting failure has a report.

use std::sync::Arc;

use super::{Person, Phase};
use crate::backoff::Backoff;
use crate::presence::machine::pool::answer::Verdict;
use crate::presence::machine::pool::connection::{Connection, RequestKind};
use crate::presence::machine::pool::io::{PoolEvent, PoolMemory};
use crate::sip::Message;

/// A server that needs longer pauses names them in `Retry-After`.
const RETRY: Backoff = Backoff { first_ms: 1_000, ceiling_ms: 4_000 };
/// An administrator must act first.
const REFUSED_MS: u64 = 3_600_000;
/// Failures in a row after which the status names the person.
const FAILURES_UNREPORTED_MAX: u32 = 2;
/// Conflicts in a row without a pause. The table is read again after half of them.
const CONFLICTS_MAX: u32 = 6;
/// A director, a pool and its home server need two.
const REDIRECTS_MAX: u32 = 4;

/// Failures since the last success of each kind.
#[derive(Default)]
pub(super) struct Failures {
    sign_ins: u32,
    publications: u32,
    redirects: u32,
    /// The reason of the last one. `None`: it was reported as a refusal.
    reason: Option<String>,
    /// Nothing is published until the table has been read again.
    pub is_paused: bool,
}

impl Failures {
    pub fn signed_in(&mut self) {
        (self.sign_ins, self.redirects, self.is_paused) = (0, 0, false);
    }

    pub fn published(&mut self) {
        self.publications = 0;
    }

    pub fn not_published(&mut self) {
        self.publications = self.publications.saturating_add(1);
    }

    fn in_a_row(&self) -> u32 {
        self.sign_ins.max(self.publications)
    }
}

impl Person {
    /// The person's address, and why their requests fail again and again. `None`: they do not.
    pub fn lasting_failure(&self) -> Option<(&Arc<str>, &str)> {
        let waits = self.phase != Phase::Ready || self.failures.is_paused;
        let is_lasting = waits && self.failures.in_a_row() > FAILURES_UNREPORTED_MAX;
        Some((&self.sip, self.failures.reason.as_deref().filter(|_| is_lasting)?))
    }

    /// Signs in again after a while. The subscription is refreshed then, because an endpoint may have only one.
    pub fn on_failure(&mut self, verdict: Verdict, connection: &mut Connection) {
        if !self.is_subscribed {
            self.drop_subscription(connection);
        }
        (self.register_at, self.subscribe_at) = (None, None);
        self.own.failed(false);
        self.failures.sign_ins = self.failures.sign_ins.saturating_add(1);
        self.failures.redirects = 0;
        let growing_ms = RETRY.delay_ms(self.failures.in_a_row());
        let (wait_ms, reason) = match verdict {
            Verdict::Elsewhere { host, reason } if !self.is_watcher => {
                self.own.memory = PoolMemory::default();
                connection.report(PoolEvent::Elsewhere { sip: Arc::clone(&self.sip), host, why: reason });
                (REFUSED_MS, None)
            }
            Verdict::Refused { reason } | Verdict::Elsewhere { reason, .. } => {
                self.end_subscription(connection);
                self.report_refused(reason, connection);
                (REFUSED_MS, None)
            }
            Verdict::Later { reason, after_ms } => (after_ms.unwrap_or(growing_ms).max(RETRY.first_ms), Some(reason)),
            Verdict::Lost { reason } | Verdict::NotTrusted { reason } => (growing_ms, Some(reason)),
            Verdict::Done | Verdict::Conflict | Verdict::Simpler => {
                (growing_ms, Some("the pool's answer does not fit the request".to_owned()))
            }
        };
        self.failures.reason = reason;
        self.enter(Phase::Waiting { until: connection.now.after_ms(wait_ms) }, connection);
    }

    /// The pool has ended the registration (MS-SIPREGE).
    pub fn unregistered(&mut self, notification: &Message, connection: &mut Connection) {
        if matches!(self.phase, Phase::Leaving | Phase::Gone) {
            return;
        }
        self.drop_subscription(connection);
        let is_rejected = memchr::memmem::find(&notification.body, b"event=rejected").is_some();
        let reason = "the pool has ended the registration".to_owned();
        let verdict = match is_rejected {
            true => Verdict::Refused { reason: format!("{reason}: the account is disabled for Lync. See Get-CsUser") },
            false => Verdict::Lost { reason },
        };
        self.on_failure(verdict, connection);
    }

    /// The refresh of the subscription has failed, because its dialog or its route is gone.
    pub(super) fn subscription_lost(&mut self, reason: String, answer: &Message, connection: &mut Connection) {
        if answer.status() == Some(481) && matches!(self.phase, Phase::Reading { .. }) {
            self.drop_subscription(connection);
            return self.read_table(connection);
        }
        self.end_subscription(connection);
        self.on_failure(Verdict::Lost { reason }, connection);
    }

    /// Ends a subscription that the pool may still have (RFC 6665 §4.1.2.3).
    pub(super) fn end_subscription(&mut self, connection: &mut Connection) {
        if self.is_subscribed {
            let mut request = self.subscribe_request(connection);
            request.headers.push("Expires", "0");
            connection.send(request, self.owner.clone(), RequestKind::Unsubscribe);
        }
        self.drop_subscription(connection);
    }

    /// Forgets a subscription that the pool does not have.
    pub(super) fn drop_subscription(&mut self, connection: &mut Connection) {
        (self.is_subscribed, self.is_refreshing) = (false, false);
        if let Some(subscription) = self.subscription.take() {
            connection.end(&subscription);
        }
    }

    /// Handles a conflict. True: there were too many, so the table is read again after a pause.
    pub(super) fn back_off_if_contested(&mut self, connection: &Connection) -> bool {
        self.failures.not_published();
        let Some(excess) = self.failures.publications.checked_sub(CONFLICTS_MAX) else { return false };
        self.own.failed(false);
        self.failures.is_paused = true;
        self.failures.reason = Some("the pool answers each publication with 409 and another version".to_owned());
        self.subscribe_at = Some(connection.now.after_ms(RETRY.delay_ms(excess + 1)));
        true
    }

    /// Counts a redirect. False: there were too many in a row, and the person waits here.
    pub fn may_follow_redirect(&mut self, to: &str, connection: &mut Connection) -> bool {
        self.failures.redirects += 1;
        let may_follow = self.failures.redirects <= REDIRECTS_MAX;
        if !may_follow {
            self.failures.sign_ins = self.failures.sign_ins.max(FAILURES_UNREPORTED_MAX);
            self.on_failure(
                Verdict::Lost { reason: format!("the front ends redirect in a circle, last to {to}") },
                connection,
            );
        }
        may_follow
    }

    /// The person leaves this connection for another one. `is_new_start`: not because of a redirect.
    pub fn detach(&mut self, is_new_start: bool, connection: &mut Connection) {
        self.end_subscription(connection);
        if let Some(registration) = &self.registration {
            connection.end(registration);
        }
        connection.signing_in.remove(&self.key());
        self.disconnected(connection);
        if is_new_start {
            self.failures.redirects = 0;
        }
    }

    /// Ends a pause: an administrator may have removed its cause.
    pub fn retry(&mut self, connection: &mut Connection) {
        if matches!(self.phase, Phase::Waiting { .. }) {
            self.enter(Phase::Queued, connection);
        }
    }
}
