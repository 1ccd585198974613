//! After a change of node: whether both sides still have the call, and can still reach the gateway.
//!
//! A peer may not notice for minutes that its connection has lost the other end. It keeps sending BYE, CANCEL and
//! responses into it. So the gateway asks in each dialog again and again, at growing intervals:
//!
//! | dialog | sign | action |
//! |---|---|---|
//! | up | the peer no longer has it | BYE to the other side |
//! | up | the peer has it, but its ACK does not arrive | continue without that ACK |
//! | early, caller | the caller no longer has any | CANCEL |
//! | early, called | the repeated INVITE gets no response, and the peer no longer has any | 480 to the caller |
//! | early, called | the repeated INVITE gets no response | CANCEL and BYE, then a new INVITE |
//!
//! The same happens after a planned switchover, so one doubtful response never ends a call.

use lyncpin_core::session::config::TIMER_F_MS;
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::{Message, StartLine};
use serde::{Deserialize, Serialize};

use super::attempt::Stage;
use super::leg::{Leg, State};
use super::sent::{RequestKind, Sent};
use super::setup::Origin;
use super::step::Step;
use super::{Call, Effect, Reason};

/// Linux gives up a connection whose data is not acknowledged after about this time.
const LASTS_MS: u64 = 16 * 60_000;
/// The interval is a quarter of the time since the change of node, within these limits.
const INTERVAL_MS_MIN: u64 = 2_000;
const INTERVAL_MS_MAX: u64 = 60_000;
const YOUNG_INTERVAL_MS_MAX: u64 = 4_000;
/// Each check is committed. So a node with many calls asks less often, and has time for new ones.
const CALLS_PER_SECOND_MAX: u64 = 200;
/// Delay of the check that confirms a denial.
const CONFIRMED_AFTER_MS: u64 = 1_000;
/// Denials in a row after which a dialog counts as gone.
const DENIALS_MAX: usize = 2;
/// A peer repeats its last response to a repeated INVITE at once (RFC 3261 §17.2.1).
const RESPONSE_TIMEOUT_MS: u64 = 4_000;
/// By then a 2xx has been sent five times, and the other side still waits for its own ACK.
const ACK_OVERDUE_MS: u64 = 8_000;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Checks {
    since: Timestamp,
    next_at: Timestamp,
    /// Our INVITE was repeated, and a response is due by then.
    response_due: Option<Timestamp>,
    /// One entry for each response in a row that denies a dialog: the leg, and whether it was early.
    denials: Vec<(u32, bool)>,
}

impl Checks {
    pub fn deadline(&self) -> Timestamp {
        self.response_due.map_or(self.next_at, |due| due.min(self.next_at))
    }

    fn is_gone(&self, leg: &Leg) -> bool {
        self.denials.iter().filter(|denial| **denial == (leg.no, leg.state == State::Early)).count() >= DENIALS_MAX
    }
}

impl Call {
    /// Whether the call is being set up, or a 2xx in it waits for its ACK.
    pub(crate) fn is_young(&self) -> bool {
        self.setup.is_some() || self.pending.iter().any(|pending| pending.is_success())
    }
}

impl Sent {
    fn is_check(&self) -> bool {
        self.kind == RequestKind::Unwanted && matches!(self.message.method(), Some("OPTIONS" | "UPDATE"))
    }
}

/// Whether a response means that the peer does not have the dialog. PJSIP, and so Asterisk, answers with this 500 for
/// up to 32 s after the end of a call.
fn is_denial(response: &Message) -> bool {
    match &response.start {
        StartLine::Response { status: 500, reason } => reason == "Unhandled by dialog usages",
        _ => response.status() == Some(481),
    }
}

impl Step<'_> {
    /// Repeats our open INVITE, and asks in each dialog for the first time.
    pub fn begin_checks(&mut self) {
        let now = self.now();
        let next_at = now.after_ms(self.interval_ms(0));
        self.call.checks = Some(Checks { since: now, next_at, response_due: None, denials: Vec::new() });
        self.repeat_invite();
        for no in self.call.legs.iter().map(|leg| leg.no).collect::<Vec<_>>() {
            if self.is_confirmed(no) && self.leg(no).is_some_and(|leg| !leg.is_refreshed_by_invite()) {
                self.refresh(no);
            } else if self.may_check(no) {
                self.check(no);
            }
        }
    }

    pub fn checks_due(&mut self) {
        let now = self.now();
        if self.call.checks.as_mut().and_then(|checks| checks.response_due.take_if(|due| *due <= now)).is_some() {
            self.invite_is_cut_off();
        }
        let Some(checks) = self.call.checks.as_ref().filter(|checks| checks.next_at <= now) else { return };
        let elapsed_ms = now.0.saturating_sub(checks.since.0);
        let next_at = now.after_ms(self.interval_ms(elapsed_ms));
        for no in self.call.legs.iter().map(|leg| leg.no).filter(|no| self.may_check(*no)).collect::<Vec<_>>() {
            self.check(no);
        }
        let checks = self.call.checks.take().filter(|_| elapsed_ms < LASTS_MS);
        self.call.checks = checks.map(|checks| Checks { next_at, ..checks });
    }

    fn interval_ms(&self, elapsed_ms: u64) -> u64 {
        // A full node asks less often than the time-out of an ACK allows.
        if self.call.is_young() {
            return (elapsed_ms / 4).clamp(INTERVAL_MS_MIN, YOUNG_INTERVAL_MS_MAX);
        }
        let round_ms = self.at.peers.calls(self.at.settings) as u64 * 1000 / CALLS_PER_SECOND_MAX;
        (elapsed_ms / 4).clamp(INTERVAL_MS_MIN, INTERVAL_MS_MAX).max(round_ms)
    }

    /// A peer that waits for our ACK is not asked, nor one that has not answered the last question.
    fn may_check(&self, no: u32) -> bool {
        let is_open = |leg: &Leg| matches!(leg.state, State::Early | State::Up) && leg.owes_ack.is_none();
        self.call.legs.iter().any(|leg| leg.no == no && is_open(leg) && !self.is_gone(leg))
            && !self
                .call
                .sent
                .iter()
                .any(|sent| sent.leg == no && (sent.is_check() || sent.kind == RequestKind::Refresh))
    }

    fn is_gone(&self, leg: &Leg) -> bool {
        self.call.checks.as_ref().is_some_and(|checks| checks.is_gone(leg))
    }

    /// Whether the called side (`is_ours`), or the caller, has denied each of its early dialogs.
    fn are_all_gone(&self, is_ours: bool) -> bool {
        let is_of_side = |leg: &&Leg| leg.state == State::Early && leg.is_ours(&self.call.names) == is_ours;
        let mut early = self.call.legs.iter().filter(is_of_side).peekable();
        early.peek().is_some() && early.all(|leg| self.is_gone(leg))
    }

    /// A final response to a request of ours. True: it answers a check, and needs nothing else.
    pub fn check_answered(&mut self, at: usize, response: &Message) -> bool {
        let sent = &self.call.sent[at];
        let (no, status) = (sent.leg, response.status().unwrap_or_default());
        // UPDATE is sent in confirmed dialogs only. There 481 is final (RFC 3261 §12.2.1.2), and 200 sets the timer.
        let is_ordinary = sent.message.method() == Some("UPDATE") && matches!(status, 200..=299 | 481);
        let is_consumed = sent.is_check() && !is_ordinary;
        let is_denied = is_denial(response) && (sent.is_check() || sent.kind == RequestKind::Refresh);
        if is_consumed {
            self.call.sent.remove(at);
        }
        if is_denied && is_consumed {
            self.denied(no);
        } else if let Some(checks) = self.call.checks.as_mut().filter(|_| !is_denied) {
            checks.denials.retain(|(leg, _)| *leg != no);
        }
        // Some peers, such as baresip, send each copy of an ACK to the node that got the first one.
        if is_consumed && (200..300).contains(&status) && self.is_ack_overdue(no) {
            self.assume_lost_acks(no);
        }
        is_consumed
    }

    fn is_ack_overdue(&self, no: u32) -> bool {
        let latest_timeout = self.now().after_ms(TIMER_F_MS - ACK_OVERDUE_MS);
        let mut pending = self.call.pending.iter().filter(|pending| pending.leg == Some(no));
        pending.any(|pending| pending.is_success() && pending.until <= latest_timeout)
    }

    fn denied(&mut self, no: u32) {
        let again_at = self.now().after_ms(CONFIRMED_AFTER_MS);
        if self.call.checks.is_none() && self.is_confirmed(no) {
            // No second check would follow.
            return self.lose(no);
        }
        let leg = self.call.legs.iter().find(|leg| leg.no == no);
        let Some((leg, checks)) = leg.zip(self.call.checks.as_mut()) else { return };
        let (is_early, is_ours) = (leg.state == State::Early, leg.is_ours(&self.call.names));
        checks.denials.push((no, is_early));
        if !checks.is_gone(leg) {
            checks.next_at = checks.next_at.min(again_at);
            // The response that began this dialog may have been lost with the node.
            if let Some(setup) = self.call.setup.as_ref().filter(|_| is_early && !is_ours) {
                self.rings_again(&Message::clone(&setup.invite));
            }
        } else if !is_early {
            self.lose(no);
        } else if is_ours && self.are_all_gone(true) {
            // Another phone may still answer. The response to the INVITE decides.
            self.repeat_invite();
        } else if !is_ours && self.are_all_gone(false) && !self.is_emergency() {
            self.lose(no);
        }
    }

    fn repeat_invite(&mut self) {
        let (due, settings) = (self.now().after_ms(RESPONSE_TIMEOUT_MS), self.at.settings);
        let attempt = self.call.attempts.iter_mut().find(|attempt| attempt.is_live());
        let checks = self.call.checks.as_mut().filter(|checks| checks.response_due.is_none());
        let Some((attempt, checks)) = attempt.zip(checks) else { return };
        checks.response_due = Some(due);
        // The time without a node is not the peer's fault.
        attempt.until = attempt.until.max(due);
        self.effects.push(Effect::Request(attempt.outgoing(Message::clone(&attempt.invite), settings)));
    }

    /// The responses to our open INVITE reach this node, or it is a new one.
    pub fn invite_is_reachable(&mut self) {
        if let Some(checks) = &mut self.call.checks {
            checks.response_due = None;
        }
    }

    /// The peer sends its responses into a connection that no longer exists, so its answer would never arrive.
    fn invite_is_cut_off(&mut self) {
        let (now, settings) = (self.now(), self.at.settings);
        let has_ended = self.are_all_gone(true) && !self.is_emergency();
        let Some(attempt) = self.call.attempts.iter_mut().find(|attempt| attempt.is_live()) else { return };
        // RFC 3261 §9.1 lets a CANCEL wait for a provisional response. Here that response may be what was lost.
        let cancel = attempt.give_up(now, settings).unwrap_or_else(|| attempt.cancel(settings));
        let peer = attempt.peer.clone();
        self.effects.push(Effect::Request(attempt.outgoing(cancel, settings)));
        // If the phone has answered meanwhile, only BYE ends its call.
        let is_called = |leg: &&Leg| leg.state == State::Early && leg.is_ours(&self.call.names) && !self.is_gone(leg);
        for no in self.call.legs.iter().filter(is_called).map(|leg| leg.no).collect::<Vec<_>>() {
            self.end_leg(no, Reason::Lost);
        }
        self.drop_legs(|leg| leg.state == State::Early);
        let Some(setup) = self.call.setup.as_mut() else { return };
        if !has_ended {
            setup.targets.insert(0, peer);
            return self.try_next(503);
        }
        if matches!(setup.origin, Origin::Invite { .. }) {
            self.call.ended.get_or_insert(Reason::Lost);
        }
        self.refuse(480, None);
    }

    /// Cancels again what was given up. The response that allows a CANCEL may have been lost with the node.
    pub fn repeat_cancels(&mut self) {
        let settings = self.at.settings;
        for attempt in self.call.attempts.iter().filter(|attempt| matches!(attempt.stage, Stage::GivenUp { .. })) {
            self.effects.push(Effect::Request(attempt.outgoing(attempt.cancel(settings), settings)));
        }
    }
}
