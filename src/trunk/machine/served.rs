//! A request of a peer that the gateway has to answer, on this node or after a takeover.

use lyncpin_proto::machine::input::FlowId;
pub(super) use lyncpin_proto::sip::transaction::response_again as answer_to;
use lyncpin_proto::sip::{Message, reason_of, transaction};
use serde::{Deserialize, Serialize};

use super::leg::Timer;
use super::stored_message::StoredMessage;
use super::{Effect, Settings, Side, header};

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
