//! The end of a call on each side (RFC 3261 §15).

use lyncpin_core::dialog::transaction::timeout_at;
use lyncpin_protocol::sip::Message;

use super::leg::{Leg, State};
use super::pending::Served;
use super::sent::RequestKind;
use super::step::Step;
use super::{Reason, code};

impl Step<'_> {
    /// The peer ends its dialog. [`Step::finish`] ends the other side.
    pub fn hung_up(&mut self, no: u32, served: &Served) {
        if let Some(cseq) = self.leg(no).and_then(|leg| leg.owes_ack) {
            // RFC 3261 §13.2.2.4: each 2xx gets one, and the other side's ACK comes too late.
            self.acknowledge(no, cseq, None);
        }
        self.answer(no, served, 200, None);
        let Some(leg) = self.leg(no) else { return };
        let (state, peer_leg) = (std::mem::replace(&mut leg.state, State::Ending), leg.mate.take());
        self.answer_open_requests(no);
        if state != State::Early {
            self.call.ended.get_or_insert(Reason::HungUp);
            return;
        }
        // A caller may end the dialog with one of the phones that ring. With the last one it gives up the call.
        if self.call.legs.iter().any(|leg| leg.state == State::Early && Some(leg.no) != peer_leg) {
            if let Some(peer_leg) = peer_leg {
                self.end_leg(peer_leg, Reason::HungUp);
            }
        } else {
            self.call.ended.get_or_insert(Reason::Cancelled);
            self.give_up_attempts();
            self.refuse(487, None);
        }
    }

    /// Ends the call on both sides.
    pub fn end(&mut self, reason: Reason) {
        self.call.ended.get_or_insert(reason);
        self.give_up_attempts();
        self.refuse(480, None);
        let up: Vec<u32> = self.call.legs.iter().filter(|leg| leg.state == State::Up).map(|leg| leg.no).collect();
        for no in up {
            self.end_leg(no, reason);
        }
    }

    /// The peer no longer answers, or no longer has the call.
    pub fn lose(&mut self, no: u32) {
        self.call.ended.get_or_insert(Reason::Lost);
        let names = &self.call.names;
        if self.call.legs.iter().any(|leg| leg.no == no && leg.state == State::Early && !leg.is_ours(names)) {
            self.give_up_attempts();
            return self.refuse(480, None);
        }
        self.end_leg(no, Reason::Lost);
    }

    /// Sends BYE, as soon as the peer may get one. Its own 2xx is confirmed before.
    pub fn end_leg(&mut self, no: u32, reason: Reason) {
        self.end_leg_after(no, reason, None);
    }

    /// `cause`: the leg that has hung up and its BYE, whose headers pass.
    pub fn end_leg_after(&mut self, no: u32, reason: Reason, cause: Option<(u32, &Message)>) {
        let settings = self.at.settings;
        let cause = cause.map(|(from, bye)| (self.crossing(Some(from), no), bye));
        let Some(leg) = self.leg(no) else { return };
        if !matches!(leg.state, State::Early | State::Up) {
            return;
        }
        if let Some(cseq) = leg.owes_ack {
            self.acknowledge(no, cseq, None);
        }
        let is_unconfirmed = self.call.pending.iter().any(|pending| pending.leg == Some(no) && pending.is_success());
        let names = &mut self.call.names;
        let Some(leg) = self.call.legs.iter_mut().find(|leg| leg.no == no) else { return };
        if leg.state == State::Early && !leg.is_ours(names) {
            // RFC 3261 §15: only a caller may send BYE so early. The final response to its INVITE ends the dialog.
            return self.drop_legs(|leg| leg.no == no);
        }
        leg.mate = None;
        if is_unconfirmed {
            leg.state = State::EndDue(reason);
            return;
        }
        leg.state = State::Ending;
        let mut bye = leg.request("BYE", names, settings);
        if let Some((crossing, cause)) = cause {
            crossing.pass(cause, &mut bye);
        }
        code::explain(&mut bye, if reason == Reason::Lost { 503 } else { 200 });
        self.answer_open_requests(no);
        self.send_request(no, bye, RequestKind::Bye);
    }

    /// Removes dialogs without another message to the peer.
    pub fn drop_legs(&mut self, is_dropped: impl Fn(&Leg) -> bool) {
        let dropped: Vec<u32> = self.call.legs.iter().filter(|leg| is_dropped(leg)).map(|leg| leg.no).collect();
        for no in dropped {
            self.answer_open_requests(no);
            self.call.legs.retain(|leg| leg.no != no);
        }
    }

    /// Answers the open requests that this leg has sent, and those that were passed on to it (RFC 3261 §15.1.2). The
    /// peer still answers ours.
    fn answer_open_requests(&mut self, no: u32) {
        let until = timeout_at(self.now());
        let mut open = Vec::new();
        for sent in &mut self.call.sent {
            let is_its = match &sent.kind {
                RequestKind::Relay { from, .. } => *from == no || sent.leg == no,
                RequestKind::Join { .. } => sent.leg == no,
                _ => false,
            };
            if is_its {
                (sent.until, sent.retry_at) = (sent.until.min(until), None);
                open.push(std::mem::replace(&mut sent.kind, RequestKind::Unwanted));
            }
        }
        for kind in open {
            match kind {
                RequestKind::Relay { from, served } => self.answer(from, &served, 487, None),
                RequestKind::Join { by, .. } => self.transfer_failed(by, 487),
                _ => {}
            }
        }
    }
}
