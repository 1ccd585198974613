//! Time, lost connections, and the continuation on another node.

use super::attempt::Stage;
use super::leg::{Leg, State, Timer};
use super::sent::Why;
use super::step::Step;
use super::{Call, Effect, header};
use crate::id::Moment;
use crate::machine::rules::TIMER_F_MS;
use crate::sip::Message;

/// Pause before a request in a dialog is sent again if there was no connection.
const RETRY_MS: u64 = 2_000;

impl Call {
    /// [`super::Input::Tick`] is due at this time.
    pub fn deadline(&self) -> Option<Moment> {
        let pending = self.pending.iter().flat_map(|pending| pending.again_at.into_iter().chain([pending.until]));
        let sent = self.sent.iter().flat_map(|sent| sent.retry_at.into_iter().chain([sent.until]));
        let attempts = self.attempts.iter().map(|attempt| attempt.until);
        let legs = self.legs.iter().filter(|leg| leg.state == State::Up).map(|leg| leg.timer.at);
        pending.chain(sent).chain(attempts).chain(legs).min().filter(|_| !self.is_over)
    }
}

impl Step<'_> {
    pub fn tick(&mut self) {
        let now = self.now();
        self.confirmations_due(now);
        self.answers_due(now);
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
                false => self.lose(no),
            }
        }
    }

    /// Responses that wait for ACK or PRACK.
    fn confirmations_due(&mut self, now: Moment) {
        while let Some(at) = self.call.pending.iter().position(|pending| pending.until <= now) {
            let pending = self.call.pending.remove(at);
            if pending.is_final() && !pending.is_success() {
                continue;
            }
            let Some(no) = pending.leg else { continue };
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
    }

    /// Requests of ours in a dialog.
    fn answers_due(&mut self, now: Moment) {
        while let Some(at) = self.call.sent.iter().position(|sent| sent.until <= now) {
            let sent = self.call.sent.remove(at);
            match sent.why {
                Why::Bye | Why::Notify | Why::Unwanted => {}
                Why::Refresh => self.lose(sent.leg),
                Why::Join { by, .. } => {
                    self.transfer_failed(by, 408);
                    self.lose(sent.leg);
                }
                Why::Relay { from, served } => {
                    // RFC 4320 §4.1: only an INVITE is answered 408.
                    if sent.message.method() == Some("INVITE") {
                        self.answer(from, &served, 408, None);
                    }
                    self.lose(sent.leg);
                }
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

    /// Refreshes the session (RFC 4028 §7.4), which also sends the peer our present Contact. A peer without UPDATE is
    /// only asked whether it still has the call.
    pub fn refresh(&mut self, no: u32) {
        let (now, settings) = (self.now(), self.at.settings);
        let mate = self.leg(no).and_then(|leg| leg.mate);
        let (allows, supports) = self.abilities_of(mate);
        let names = &mut self.call.names;
        let Some(leg) = self.call.legs.iter_mut().find(|leg| leg.no == no) else { return };
        let Timer { interval_s, is_ours, is_agreed, .. } = leg.timer;
        // Without Allow, a peer may accept any method (RFC 3261 §20.5).
        let has_update = leg.allows("UPDATE") || is_agreed && leg.allows.is_empty();
        let method = if has_update { "UPDATE" } else { "OPTIONS" };
        let mut message = leg.request(method, names, settings);
        if method == "UPDATE" {
            header::abilities(&mut message, &allows, &supports);
            if is_agreed {
                let refresher = if is_ours { "uac" } else { "uas" };
                message.headers.push("Session-Expires", format!("{interval_s};refresher={refresher}"));
                message.headers.push("Min-SE", settings.rules.min_se_s.to_string());
            }
        }
        if is_ours {
            // The response sets the next time.
            leg.timer.at = now.after_ms(2 * TIMER_F_MS);
        }
        self.ask(no, message, Why::Refresh);
    }

    /// There was no connection for a request of ours. A call in set-up goes to the next peer. A request in a dialog is
    /// sent again until its time is over. An ACK is sent again if the peer repeats its 2xx.
    pub fn undelivered(&mut self, message: &Message) {
        let retry_at = self.now().after_ms(RETRY_MS);
        let is_it =
            |own: &Message| own.method() == message.method() && own.headers.get("Via") == message.headers.get("Via");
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
        let (now, settings) = (self.now(), self.at.settings);
        let again: Vec<Effect> = self.call.pending.iter_mut().map(|pending| pending.again(now)).collect();
        self.effects.extend(again);
        for attempt in &self.call.attempts {
            let message = match attempt.stage {
                Stage::Answered | Stage::GivenUp { is_cancelled: false } => continue,
                Stage::GivenUp { is_cancelled: true } => attempt.cancel(settings),
                _ => Message::clone(&attempt.invite),
            };
            self.effects.push(Effect::Request(attempt.outgoing(message, settings)));
        }
        for at in (0..self.call.sent.len()).filter(|at| !self.call.sent[*at].is_refused).collect::<Vec<_>>() {
            self.send_again(at);
        }
        // A 2xx that waits for its ACK shows the same.
        let is_settled = |leg: &&Leg| leg.state == State::Up && leg.owes_ack.is_none();
        let up: Vec<u32> = self.call.legs.iter().filter(is_settled).map(|leg| leg.no).collect();
        for no in up {
            if self.call.pending.iter().all(|pending| pending.leg != Some(no)) {
                self.refresh(no);
            }
        }
    }
}
