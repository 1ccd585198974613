//! Requests of a peer that the gateway has to answer, and the responses that the peer has to confirm.

use lyncpin_core::dialog::transaction::{Retransmission, timeout_at};
use lyncpin_core::session::input::FlowId;
use lyncpin_protocol::id::Timestamp;
pub(super) use lyncpin_protocol::sip::transaction::response_again as answer_to;
use lyncpin_protocol::sip::{Message, reason_of, transaction};
use serde::{Deserialize, Serialize};

use super::leg::{Offer, Timer};
use super::secrets::StoredMessage;
use super::sent::RequestKind;
use super::step::Step;
use super::{Effect, Settings, Side, digest, header, sdp};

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
        is_named && self.message.headers.tag_of("To").ok().flatten() == request.headers.tag_of("To").ok().flatten()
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

// The content that our ACK to a 2xx must have, even if the other side contributes nothing (RFC 3261 §13.2.2.4).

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

/// A request of a peer that the gateway has to answer, on this node or after a takeover.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Served {
    pub peer: String,
    pub side: Side,
    pub flow: FlowId,
    /// The headers that every response copies.
    reply: StoredMessage,
    record_routes: Vec<String>,
    /// The request has a session description.
    pub has_offer: bool,
    /// The session timer that a 2xx agrees to, and whether the peer understands timers.
    pub timer: Option<(Timer, bool)>,
}

impl Served {
    pub fn new(peer: (&str, Side), flow: FlowId, request: &Message) -> Self {
        Self {
            peer: peer.0.to_owned(),
            side: peer.1,
            flow,
            reply: StoredMessage::new(Message::reply_to(request, 100, reason_of(100))),
            record_routes: request.headers.fields("Record-Route").map(str::to_owned).collect(),
            has_offer: !request.body.is_empty(),
            timer: None,
        }
    }

    pub fn method(&self) -> String {
        self.reply.headers.cseq().map(|cseq| cseq.method).unwrap_or_default()
    }

    pub fn cseq(&self) -> u32 {
        self.reply.headers.cseq().map_or(0, |cseq| cseq.number)
    }

    /// Whether a request is this one again, or cancels it (RFC 3261 §9.2, §17.2.3).
    pub fn is_named_by(&self, request: &Message) -> bool {
        transaction::is_same_transaction(request, &self.reply)
    }

    /// Whether a request of the same dialog is this one again, perhaps with another branch.
    pub fn is_same(&self, request: &Message) -> bool {
        transaction::is_repeated(request, &self.reply)
    }

    /// The response goes where the request came from last.
    pub fn on_retransmission(&mut self, flow: FlowId, request: &Message) {
        (self.flow, self.reply) = (flow, StoredMessage::new(answer_to(request, &self.reply)));
    }

    /// `tag`: ours in this dialog; `None` for 100 Trying.
    pub fn response(&self, status: u16, tag: Option<&str>, settings: &Settings) -> Message {
        let has_routes = (101..300).contains(&status) && matches!(self.method().as_str(), "INVITE" | "UPDATE");
        let routes = if has_routes { &self.record_routes[..] } else { &[] };
        let copied = transaction::copied(&self.reply.headers);
        let mut response = transaction::response(status, reason_of(status), routes, copied, tag);
        header::sign(&mut response, self.side, settings);
        if let Some((timer, is_understood)) = self.timer.filter(|_| (200..300).contains(&status)) {
            if is_understood {
                response.headers.push("Require", "timer");
            }
            // `uac` is the peer.
            let refresher = if timer.is_ours { "uas" } else { "uac" };
            response.headers.push("Session-Expires", format!("{};refresher={refresher}", timer.interval_s));
        }
        response
    }

    pub fn respond(&self, message: Message) -> Effect {
        Effect::Respond { peer: self.peer.clone(), flow: self.flow, message }
    }
}
