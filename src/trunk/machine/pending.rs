//! Responses to an INVITE that the peer has to confirm: with ACK (RFC 3261 §13.3.1.4, §17.2.1) or PRACK (RFC 3262 §3).

use lyncpin_proto::id::Timestamp;
use lyncpin_proto::machine::input::FlowId;
use lyncpin_proto::machine::transaction::{Retransmission, timeout_at};
use lyncpin_proto::sip::Message;
use serde::{Deserialize, Serialize};

use super::Effect;
use super::sent::RequestKind;
use super::step::Step;
use super::stored_message::StoredMessage;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Pending {
    /// Our leg with that peer; `None`: a refused call never had one, or the response [`Self::is_retired`].
    pub leg: Option<u32>,
    pub peer: String,
    pub flow: FlowId,
    pub message: StoredMessage,
    /// When to send it again. Failures are not sent again over a reliable transport.
    pub again_at: Option<Timestamp>,
    gap_ms: u64,
    /// Timer H: no confirmation will come any more.
    pub until: Timestamp,
    /// The leg and the CSeq of our own INVITE that this response answers. The confirmation is passed on there.
    pub source: Option<(u32, u32)>,
}

impl Pending {
    pub fn new(
        leg: Option<u32>,
        to: (&str, FlowId),
        message: Message,
        source: Option<(u32, u32)>,
        now: Timestamp,
    ) -> Self {
        let is_repeated = message.status().is_some_and(|status| status < 300);
        let retransmission = Retransmission::first(now);
        Self {
            leg,
            peer: to.0.to_owned(),
            flow: to.1,
            message: StoredMessage::new(message),
            again_at: is_repeated.then_some(retransmission.at),
            gap_ms: retransmission.interval_ms,
            until: timeout_at(now),
            source,
        }
    }

    pub fn status(&self) -> u16 {
        self.message.status().unwrap_or_default()
    }

    pub fn is_final(&self) -> bool {
        self.status() >= 200
    }

    pub fn is_success(&self) -> bool {
        (200..300).contains(&self.status())
    }

    /// A reliable provisional response that is no longer repeated. Its PRACK may still be on its way, and must be
    /// accepted (RFC 3262 §3): after 481 the caller would end the call.
    pub fn is_retired(&self) -> bool {
        !self.is_final() && self.leg.is_none()
    }

    pub fn retire(&mut self) {
        if !self.is_final() {
            (self.leg, self.again_at) = (None, None);
        }
    }

    /// Whether this ACK or PRACK confirms it.
    pub fn is_confirmed_by(&self, request: &Message) -> bool {
        let tag = |message: &Message| message.headers.to().ok().and_then(|to| to.tag().map(str::to_owned));
        let Ok(sent_cseq) = self.message.headers.cseq() else { return false };
        let is_named = match request.headers.get("RAck") {
            Some(rack) => {
                let mut parts = rack.split_ascii_whitespace();
                !self.is_final()
                    && parts.next() == self.message.headers.get("RSeq")
                    && parts.next().and_then(|number| number.parse().ok()) == Some(sent_cseq.number)
            }
            None => self.is_final() && request.headers.cseq().is_ok_and(|cseq| cseq.number == sent_cseq.number),
        };
        is_named && tag(&self.message) == tag(request)
    }

    /// Sends it again.
    pub fn again(&mut self, now: Timestamp) -> Effect {
        if self.again_at.is_some() {
            let next = Retransmission::next(self.status(), self.gap_ms, now);
            (self.again_at, self.gap_ms) = (Some(next.at), next.interval_ms);
        }
        Effect::Respond { peer: self.peer.clone(), flow: self.flow, message: Message::clone(&self.message) }
    }
}

impl Step<'_> {
    /// A PRACK for a retired response. True: its dialog has ended, and the PRACK is answered here.
    pub fn accepts_late_prack(&mut self, flow: FlowId, prack: &Message) -> bool {
        let is_its = |pending: &Pending| pending.is_retired() && pending.is_confirmed_by(prack);
        let Some(at) = self.call.pending.iter().position(is_its) else { return false };
        if let Some(leg) = self.call.legs.iter().find(|leg| leg.owns(prack) && leg.mate.is_some()) {
            // A PRACK that is out of order confirms nothing.
            let cseq = prack.headers.cseq().map_or(0, |cseq| cseq.number);
            self.call.pending[at].leg = leg.is_next(cseq).then_some(leg.no);
            return false;
        }
        self.call.pending.remove(at);
        self.stray_with(flow, prack, 200);
        true
    }

    /// The called side no longer waits for a PRACK that was right when we passed it on. True: its sender has got 200.
    pub fn absorbs_refused_prack(&mut self, at: usize, response: &Message) -> bool {
        let sent = &self.call.sent[at];
        let RequestKind::Relay { from, served } = &sent.kind else { return false };
        if response.status() != Some(481) || served.has_offer || sent.message.method() != Some("PRACK") {
            return false;
        }
        let (from, served) = (*from, served.clone());
        self.call.sent.remove(at);
        self.answer(from, &served, 200, None);
        true
    }
}
