//! The content that our ACK to a 2xx must have, even if the other side contributes nothing (RFC 3261 §13.2.2.4).

use lyncpin_proto::sip::Message;

use super::leg::Offer;
use super::step::Step;
use super::{digest, sdp};

impl Step<'_> {
    /// If this 2xx has an offer, prepares the answer for a call that ends before the other side has answered it.
    pub fn note_offer(&mut self, no: u32, invite_has_offer: bool, response: &Message) {
        // After a reliable provisional response, the PRACK has carried the answer.
        let is_open = self.leg(no).is_some_and(|leg| leg.rseq == 0 || leg.offer == Offer::Theirs);
        let answer = (is_open && !invite_has_offer).then(|| sdp::rejection(response)).flatten();
        self.call.rejections.retain(|(leg, _)| *leg != no);
        self.call.rejections.extend(answer.map(|answer| (no, String::from_utf8_lossy(&answer).into_owned())));
    }

    /// Adds the credentials of the first INVITE, and an answer that rejects all streams if one is owed and missing.
    pub fn complete_ack(&mut self, no: u32, cseq: u32, ack: &mut Message) {
        let mut attempts = self.call.attempts.iter().filter(|attempt| attempt.cseq() == cseq);
        if let Some(attempt) = attempts.find(|attempt| attempt.invite.headers.call_id() == ack.headers.call_id()) {
            digest::credentials_in(&attempt.invite).for_each(|(name, value)| ack.headers.push(name, value));
        }
        let Some(at) = self.call.rejections.iter().position(|(leg, _)| *leg == no) else { return };
        let (_, answer) = self.call.rejections.remove(at);
        if ack.body.is_empty() {
            ack.headers.set("Content-Type", "application/sdp");
            ack.body = answer.into();
        }
    }
}
