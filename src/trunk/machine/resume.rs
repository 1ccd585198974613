//! Time, lost connections, and the continuation on another node.

use lyncpin_core::session::config::TIMER_F_MS;
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::Message;
use lyncpin_protocol::sip::transaction::invite_key;

use super::attempt::{Stage, companion};
use super::checks::Checks;
use super::leg::{Leg, State};
use super::sent::RequestKind;
use super::step::Step;
use super::{Call, Context, Effect};

/// Pause before a request in a dialog is sent again if there was no connection.
const RETRY_MS: u64 = 2_000;
/// A peer responds to a repeated re-INVITE within 200 ms (RFC 3261 §17.2.1), unless it responds to the former node.
const RESPONSE_TIMEOUT_MS: u64 = 2_000;

impl Call {
    /// [`super::Input::Tick`] is due at this time.
    pub fn deadline(&self) -> Option<Timestamp> {
        let pending = self.pending.iter().flat_map(|pending| pending.again_at.into_iter().chain([pending.until]));
        let sent = self.sent.iter().flat_map(|sent| [sent.retry_at, sent.response_due, Some(sent.until)]).flatten();
        let attempts = self.attempts.iter().map(|attempt| attempt.until);
        let legs = self.legs.iter().filter(|leg| leg.state == State::Up).map(|leg| leg.timer.at);
        let checks = self.checks.as_ref().map(Checks::deadline);
        pending.chain(sent).chain(attempts).chain(legs).chain(checks).min().filter(|_| !self.is_over)
    }

    /// Whether this request of ours must be repeated if its connection closes.
    pub(crate) fn awaits(&self, request: &Message) -> bool {
        let is_its = |stored: &Message| stored.headers.get("Via") == request.headers.get("Via");
        let is_open = |stage: Stage| match request.method() {
            Some("CANCEL") => matches!(stage, Stage::GivenUp { .. }),
            _ => stage == Stage::Calling,
        };
        self.attempts.iter().any(|attempt| is_open(attempt.stage) && is_its(&attempt.invite))
            || self.sent.iter().any(|sent| !sent.is_refused && is_its(&sent.message))
    }

    /// Whether this request in a dialog is a copy of an earlier one, or out of order.
    pub(crate) fn has_received(&self, request: &Message) -> bool {
        let has_own_cseq = request.method().is_some_and(|method| !matches!(method, "ACK" | "CANCEL"));
        let Ok(cseq) = request.headers.cseq() else { return false };
        has_own_cseq && self.legs.iter().any(|leg| leg.owns(request) && !leg.is_next(cseq.number))
    }

    /// Whether this response is for the INVITE on which the call depends.
    pub(crate) fn depends_on(&self, response: &Message) -> bool {
        self.attempts.iter().any(|attempt| attempt.is_live() && invite_key(&attempt.invite) == invite_key(response))
    }

    /// Whether the call was refused, and the caller has not acknowledged that.
    pub(crate) fn has_unconfirmed_refusal(&self) -> bool {
        self.pending.iter().any(|pending| pending.leg.is_none() && pending.status() >= 300)
    }

    /// A step for a call that continues from its record, and has kept its connections. Only its last effects may be
    /// missing, so the peers are not asked whether they still have the call.
    pub(crate) fn repeat(&mut self, context: &Context<'_>) -> Vec<Effect> {
        let mut step = Step { call: self, at: context, effects: Vec::new() };
        step.repeat_open();
        for attempt in step.call.attempts.iter().filter(|attempt| attempt.stage == Stage::Calling) {
            step.effects.push(Effect::Request(attempt.outgoing(Message::clone(&attempt.invite), context.settings)));
        }
        step.finish()
    }
}

impl Step<'_> {
    pub fn tick(&mut self) {
        let now = self.now();
        self.confirmations_due(now);
        self.answers_due(now);
        self.checks_due();
        while let Some(at) = self.call.attempts.iter().position(|attempt| attempt.until <= now) {
            self.attempt_timed_out(at);
        }
        let is_due = |leg: &&Leg| leg.state == State::Up && leg.timer.at <= now;
        let due: Vec<(u32, bool)> =
            self.call.legs.iter().filter(is_due).map(|leg| (leg.no, leg.timer.is_ours)).collect();
        for (no, is_ours) in due {
            match is_ours {
                true => self.refresh(no),
                // RFC 4028 §10: the peer has not refreshed the session.
                false => self.timed_out(no),
            }
        }
    }

    /// Responses that wait for ACK or PRACK.
    fn confirmations_due(&mut self, now: Timestamp) {
        while let Some(at) = self.call.pending.iter().position(|pending| pending.until <= now) {
            let pending = self.call.pending.remove(at);
            if pending.is_final() && !pending.is_success() {
                continue;
            }
            let Some(no) = pending.leg else { continue };
            // The confirmation may have gone into a broken connection while the parties talk.
            if self.is_emergency() && self.leg(no).is_some_and(|leg| matches!(leg.state, State::Early | State::Up)) {
                self.timed_out(no);
                continue;
            }
            if !pending.is_final() && self.is_calling() {
                // RFC 3262 §3.
                self.give_up_attempts();
                self.refuse(504, None);
                continue;
            }
            // RFC 3261 §13.3.1.4: without an ACK the session ends.
            if let Some(leg) = self.leg(no).filter(|leg| matches!(leg.state, State::EndDue(_))) {
                leg.state = State::Up;
            }
            self.lose(no);
        }
        let due = self.call.pending.iter_mut().filter(|pending| pending.again_at.is_some_and(|at| at <= now));
        let again: Vec<Effect> = due.map(|pending| pending.again(now)).collect();
        self.effects.extend(again);
        if self.is_emergency() {
            // Without an ACK the called side would hang up.
            let is_late = |until: Timestamp| until <= now.after_ms(TIMER_F_MS / 2);
            let late = self.call.pending.iter().filter(|pending| pending.is_success() && is_late(pending.until));
            for (no, cseq) in late.filter_map(|pending| pending.source).collect::<Vec<_>>() {
                self.acknowledge(no, cseq, None);
            }
        }
    }

    /// Requests of ours in a dialog.
    fn answers_due(&mut self, now: Timestamp) {
        while let Some(at) = self.call.sent.iter().position(|sent| sent.until <= now) {
            let sent = self.call.sent.remove(at);
            match sent.kind {
                RequestKind::Bye | RequestKind::Notify | RequestKind::Unwanted => {}
                RequestKind::Refresh => self.timed_out(sent.leg),
                RequestKind::Join { by, .. } => {
                    self.transfer_failed(by, 408);
                    self.lose(sent.leg);
                }
                RequestKind::Relay { from, served } => {
                    // RFC 4320 §4.1: only an INVITE is answered 408.
                    if sent.message.method() == Some("INVITE") {
                        self.answer(from, &served, 408, None);
                    }
                    self.timed_out(sent.leg);
                }
            }
        }
        self.review_corrections();
        for at in 0..self.call.sent.len() {
            if self.call.sent[at].response_due.take_if(|due| *due <= now).is_some() {
                self.replace_unanswered_invite(at);
            }
        }
        let due: Vec<usize> = (0..self.call.sent.len())
            .filter(|at| self.call.sent[*at].retry_at.is_some_and(|retry_at| retry_at <= now))
            .collect();
        for at in due {
            self.call.sent[at].retry_at = None;
            self.send_again(at);
        }
    }

    /// There was no connection for a request of ours. A call in set-up goes to the next peer. A request in a dialog is
    /// sent again until its time is over. An ACK is sent again if the peer repeats its 2xx.
    pub fn undelivered(&mut self, message: &Message) {
        let retry_at = self.now().after_ms(RETRY_MS);
        let is_it = |candidate: &Message| {
            candidate.method() == message.method() && candidate.headers.get("Via") == message.headers.get("Via")
        };
        if let Some(at) = self.call.attempts.iter().position(|attempt| is_it(&attempt.invite)) {
            return self.attempt_undelivered(at);
        }
        if let Some(sent) = self.call.sent.iter_mut().find(|sent| is_it(&sent.message)) {
            sent.retry_at = Some(retry_at);
        }
    }

    /// Repeats what may be lost, and asks both sides whether they still have the call. Each peer recognises a repeated
    /// request by its branch.
    pub fn resume(&mut self) {
        self.repeat_acks();
        self.repeat_open();
        let due = self.now().after_ms(RESPONSE_TIMEOUT_MS);
        for sent in self.call.sent.iter_mut().filter(|sent| sent.is_invite() && !sent.is_refused) {
            sent.response_due = Some(due);
        }
        self.begin_checks();
    }

    /// A peer whose ACK was lost repeats its 2xx only to the former node, and then ends the call.
    fn repeat_acks(&mut self) {
        let legs = self.call.legs.iter().filter(|leg| leg.state == State::Up);
        let acks = legs.filter_map(|leg| Some((leg.peer.clone(), Message::clone(leg.ack.as_ref()?))));
        for (peer, ack) in acks.collect::<Vec<_>>() {
            self.send(&peer, ack);
        }
    }

    fn repeat_open(&mut self) {
        let now = self.now();
        let open = self.call.pending.iter_mut().filter(|pending| !pending.is_retired());
        self.effects.extend(open.map(|pending| pending.again(now)));
        self.repeat_cancels();
        for at in (0..self.call.sent.len()).filter(|at| !self.call.sent[*at].is_refused).collect::<Vec<_>>() {
            self.send_again(at);
            let sent = &self.call.sent[at];
            let cancelled = (sent.is_cancelled && sent.has_response).then(|| (sent.leg, sent.message.clone()));
            if let Some((no, invite)) = cancelled
                && let Some((peer, side)) = self.place_of(no)
            {
                self.send(&peer, companion(&invite, "CANCEL", None, side, self.at.settings));
            }
        }
    }
}
