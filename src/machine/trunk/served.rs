//! A request of a peer that the gateway has to answer, on this node or after a takeover.

use serde::{Deserialize, Serialize};

use super::leg::Timer;
use super::stored_message::StoredMessage;
use super::{Effect, Settings, Side, header};
use crate::machine::input::FlowId;
use crate::sip::{Message, reason_of};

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
        let branch = |message: &Message| message.headers.top_via().ok().map(|via| (via.sent_by, via.branch));
        request.headers.cseq().is_ok_and(|cseq| cseq.number == self.cseq()) && branch(&self.reply) == branch(request)
    }

    /// Whether a request of the same dialog is this one again, perhaps with another branch.
    pub fn is_same(&self, request: &Message) -> bool {
        request.headers.get("CSeq") == self.reply.headers.get("CSeq")
    }

    /// The response goes where the request came from last.
    pub fn comes_again(&mut self, flow: FlowId, request: &Message) {
        (self.flow, self.reply) = (flow, StoredMessage::new(answer_to(request, &self.reply)));
    }

    /// `tag`: ours in this dialog; `None` for 100 Trying.
    pub fn response(&self, status: u16, tag: Option<&str>, settings: &Settings) -> Message {
        let mut response = Message::response(status, reason_of(status));
        if (101..300).contains(&status) && matches!(self.method().as_str(), "INVITE" | "UPDATE") {
            for route in &self.record_routes {
                response.headers.push("Record-Route", route);
            }
        }
        for (name, value) in self.reply.headers.iter().filter(|(name, _)| *name != "Content-Length") {
            response.headers.push(name, value);
        }
        if let Some(tag) = tag {
            response.headers.tag_to(tag);
        }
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

/// The response to the same request with another branch.
pub(super) fn answer_to(request: &Message, response: &Message) -> Message {
    let mut answer = response.clone();
    answer.headers.remove("Via");
    let vias: Vec<&str> = request.headers.fields("Via").collect();
    vias.iter().rev().for_each(|via| answer.headers.insert_first("Via", via));
    answer
}
