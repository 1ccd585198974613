//! The server transactions that a session stores: open requests, and responses kept for retransmissions (RFC 3261
//! §17.2). Calls and subscriptions share the timers and the order of CSeq numbers.

use std::collections::VecDeque;

use lyncpin_cluster::backoff::Backoff;
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::transaction::{self, RequestKey, fingerprint};
use lyncpin_protocol::sip::{Malformed, Message, Via};
use serde::{Deserialize, Serialize};

use crate::session::config::{T1_MS, T2_MS, TIMER_F_MS};
use crate::session::input::FlowId;

/// Most other flows kept for one open request.
const REPLY_PATHS_MAX: usize = 4;
/// Responses kept for retransmitted requests.
pub(crate) const ANSWERED_MAX: usize = 8;

/// An open request: what is needed to answer it later, on this node or after a takeover.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenRequest {
    /// The flow for the response. It is valid on this node only.
    #[serde(skip)]
    pub flow: FlowId,
    pub vias: Vec<String>,
    pub from: String,
    pub to: String,
    pub call_id: String,
    pub cseq: u32,
    pub method: String,
    /// Distinguishes a retransmission from another request with the same number.
    pub fingerprint: u64,
    /// The branch nearest to the client, as a fingerprint; 0 where no Via has one.
    #[serde(default)]
    pub branch: u64,
    /// The client has restarted its CSeq since, so the number no longer identifies this request.
    #[serde(default)]
    pub is_past: bool,
    /// Other flows on which the request was received, the latest last.
    #[serde(skip)]
    pub ways: Vec<ReplyPath>,
    /// The request is a query, which no record contains: see [`crate::session::OpenQueries`].
    #[serde(skip)]
    pub is_query: bool,
}

/// A flow, and the Via headers that the response needs there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplyPath {
    pub flow: FlowId,
    pub vias: Vec<String>,
}

impl OpenRequest {
    pub fn of(flow: FlowId, request: &Message) -> Result<Self, Malformed> {
        let cseq = request.headers.cseq()?;
        Ok(Self {
            flow,
            vias: request.headers.fields("Via").map(str::to_owned).collect(),
            from: request.headers.get("From").unwrap_or_default().to_owned(),
            to: request.headers.get("To").unwrap_or_default().to_owned(),
            call_id: request.headers.call_id()?.to_owned(),
            cseq: cseq.number,
            method: cseq.method,
            fingerprint: fingerprint(&request.body),
            branch: client_branch(request),
            is_past: false,
            ways: Vec::new(),
            is_query: false,
        })
    }

    /// The same request was received on another flow. A client repeats a request when its flow is lost. The
    /// copies may arrive in any order, so each is answered.
    pub(crate) fn on_retransmission(&mut self, later: &OpenRequest) {
        self.ways.retain(|way| way.flow != later.flow);
        let vias = std::mem::replace(&mut self.vias, later.vias.clone());
        let flow = std::mem::replace(&mut self.flow, later.flow);
        if flow != later.flow && flow != FlowId::GONE {
            self.ways.push(ReplyPath { flow, vias });
        }
        let many = self.ways.len().saturating_sub(REPLY_PATHS_MAX);
        self.ways.drain(..many);
    }

    /// Whether `later` is a retransmission of this request.
    pub(crate) fn is_repeated_by(&self, later: &OpenRequest) -> bool {
        self.id().is_repeated_by(later.id(), self.is_past)
    }

    fn id(&self) -> RequestKey<'_> {
        RequestKey { cseq: self.cseq, method: &self.method, body: self.fingerprint, branch: self.branch }
    }

    /// A final response without a body. A To without a tag gets one (RFC 3261 §8.2.6.2): the dialog's, or
    /// outside a dialog one that is computed from the request, so every node gives the same.
    pub fn response(&self, status: u16, reason: &str, tag: Option<&str>) -> Message {
        self.response_along(&[], status, reason, tag)
    }

    /// [`Self::response`], with the request's Record-Route.
    pub(crate) fn response_along(&self, routes: &[String], status: u16, reason: &str, tag: Option<&str>) -> Message {
        let tag = tag.map_or_else(|| transaction::stateless_tag(&self.call_id, &self.from, self.cseq), str::to_owned);
        let cseq = format!("{} {}", self.cseq, self.method);
        let others = [("From", &self.from), ("To", &self.to), ("Call-ID", &self.call_id), ("CSeq", &cseq)];
        let copied = self.vias.iter().map(|via| ("Via", via)).chain(others);
        transaction::response(status, reason, routes, copied.map(|(name, value)| (name, value.as_str())), Some(&tag))
    }
}

/// The lowest branch of a request or its response, as a fingerprint: proxies add their own Via on top. Some clients send
/// none, which gives 0.
pub fn client_branch(message: &Message) -> u64 {
    let vias: Vec<&str> = message.headers.values("Via").collect();
    let branch = vias.iter().rev().find_map(|via| Some(Via::parse(via).ok()?.transaction_branch()?.to_owned()));
    branch.map_or(0, |branch| fingerprint(branch.as_bytes()))
}

/// A final response, kept for retransmissions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Answered {
    pub cseq: u32,
    pub method: String,
    pub fingerprint: u64,
    pub status: u16,
    pub body: AnswerBody,
    /// The request's `branch`, as in [`OpenRequest`].
    #[serde(default)]
    pub branch: u64,
    #[serde(default)]
    pub is_past: bool,
}

impl Answered {
    fn is_repeated_by(&self, later: &OpenRequest) -> bool {
        let id = RequestKey { cseq: self.cseq, method: &self.method, body: self.fingerprint, branch: self.branch };
        id.is_repeated_by(later.id(), self.is_past)
    }
}

/// The body of a response. One that can be generated again is not stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AnswerBody {
    None,
    /// `lacking`: features that the PBX was known to lack at that time ([`lyncpin_protocol::csta::Features::lacking`]).
    /// This may have changed since, but a retransmission must get the same response.
    Features {
        namespace: String,
        #[serde(default, skip_serializing_if = "String::is_empty")]
        lacking: String,
    },
    Xml(String),
}

/// A CSeq number, compared with those received before.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CSeqOrder {
    /// Higher than all before.
    Next,
    /// Lower than the highest, and new: requests on several flows may overtake each other.
    Late,
    /// Received before, or too low to check.
    Seen,
}

/// The client's CSeq numbers: the highest, and which of the 64 below it were received.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct RemoteCSeq {
    pub highest: u32,
    /// Bit n: `highest - 1 - n` was received.
    below: u64,
}

impl RemoteCSeq {
    pub fn starting_at(number: u32) -> Self {
        Self { highest: number, below: u64::MAX }
    }

    pub fn order(&self, number: u32) -> CSeqOrder {
        if number > self.highest {
            return CSeqOrder::Next;
        }
        match self.highest - number {
            0 => CSeqOrder::Seen,
            gap @ 1..=64 if self.below & (1 << (gap - 1)) == 0 => CSeqOrder::Late,
            _ => CSeqOrder::Seen,
        }
    }

    /// Whether this number is known to have been received.
    pub(crate) fn has_seen(&self, number: u32) -> bool {
        match self.highest.checked_sub(number) {
            Some(0) => true,
            Some(gap @ 1..=64) => self.below & (1 << (gap - 1)) != 0,
            _ => false,
        }
    }

    pub(crate) fn see(&mut self, number: u32) {
        if number > self.highest {
            let gap = number - self.highest;
            self.below = if gap >= 64 { 0 } else { (self.below << gap) | (1 << (gap - 1)) };
            if gap == 64 {
                self.below = 1 << 63;
            }
            self.highest = number;
        } else if let gap @ 1..=64 = self.highest - number {
            self.below |= 1 << (gap - 1);
        }
    }
}

/// The latest responses, the newest last.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct AnsweredRing(VecDeque<Answered>);

impl AnsweredRing {
    /// The response that this request has been given before.
    pub(crate) fn find(&self, later: &OpenRequest) -> Option<&Answered> {
        self.0.iter().rev().find(|answered| answered.is_repeated_by(later))
    }

    /// The client has restarted its CSeq.
    pub(crate) fn become_past(&mut self) {
        self.0.iter_mut().for_each(|answered| answered.is_past = true);
    }

    pub(crate) fn shrink(&mut self) {
        self.0.shrink_to_fit();
    }

    pub(crate) fn remember(&mut self, answer: Answered) {
        if self.0.len() == ANSWERED_MAX {
            self.0.pop_front();
        }
        self.0.push_back(answer);
    }
}

// The timers of a transaction over a reliable transport (RFC 3261 §17), for sessions, calls and subscriptions.

/// When a transaction that begins at this time is given up: Timer B, F or H.
pub fn timeout_at(start: Timestamp) -> Timestamp {
    start.after_ms(TIMER_F_MS)
}

/// The next time at which a response to an INVITE is sent, until its ACK or PRACK arrives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Retransmission {
    pub at: Timestamp,
    /// Between the last transmission and this one.
    pub interval_ms: u64,
}

impl Retransmission {
    /// For a response that is sent now for the first time.
    pub fn first(now: Timestamp) -> Self {
        Self { at: now.after_ms(T1_MS), interval_ms: T1_MS }
    }

    /// For a response that is sent again now, after `interval_ms`. The interval doubles: for a final response up to T2
    /// (RFC 3261 §13.3.1.4), for a provisional one without a limit (RFC 3262 §3).
    pub fn next(status: u16, interval_ms: u64, now: Timestamp) -> Self {
        let ceiling_ms = if status >= 200 { T2_MS } else { u64::MAX };
        let interval_ms = Backoff { first_ms: T1_MS, ceiling_ms }.after_ms(interval_ms);
        Self { at: now.after_ms(interval_ms), interval_ms }
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_protocol::sip::transaction::invite_key;

    use std::iter::successors;

    use super::*;

    fn request(method: &str, via: &str, from_tag: &str, cseq: u32) -> Message {
        let mut request = Message::request(method, "sip:rccgw@contoso.com");
        request.headers.push("Via", via);
        request.headers.push("From", format!("<sip:alice@contoso.com>;tag={from_tag}"));
        request.headers.push("To", "<sip:rccgw@contoso.com>");
        request.headers.push("Call-ID", "c7a1");
        request.headers.push("CSeq", format!("{cseq} {method}"));
        request
    }

    #[test]
    fn a_cancel_names_its_invite_by_the_top_via() {
        // RFC 3261 §9.2, §17.2.3; without a branch as in RFC 2543.
        let key = |method: &str, via: &str, cseq| invite_key(&request(method, via, "a1", cseq)).expect("they are good");
        let (branch, other) = ("SIP/2.0/TLS fe01:5061;branch=z9hG4bK1", "SIP/2.0/TLS fe01:5061;branch=z9hG4bK2");
        assert_eq!(key("INVITE", branch, 1), key("CANCEL", branch, 1));
        assert_ne!(key("INVITE", branch, 1), key("CANCEL", other, 1));
        assert_ne!(key("INVITE", branch, 1), key("CANCEL", "SIP/2.0/TLS fe02:5061;branch=z9hG4bK1", 1));
        let none = "SIP/2.0/TLS 10.0.0.50:51063";
        assert_eq!(key("INVITE", none, 1), key("CANCEL", none, 1));
        assert_ne!(key("INVITE", none, 1), key("CANCEL", none, 2));
    }

    #[test]
    fn every_response_has_a_to_tag_and_the_same_request_the_same_one() {
        // RFC 3261 §8.2.6.2, §8.2.7, §9.2.
        let to = |method: &str, via: &str, cseq, tag| {
            let open = OpenRequest::of(FlowId(1), &request(method, via, "a1", cseq)).expect("a good request");
            open.response(481, "", tag).headers.to().expect("a good To").tag().map(str::to_owned)
        };
        let invite = to("INVITE", "SIP/2.0/TLS fe01", 1, None);
        assert!(invite.is_some());
        assert_eq!(invite, to("CANCEL", "SIP/2.0/TLS fe02", 1, None));
        assert_ne!(invite, to("INVITE", "SIP/2.0/TLS fe01", 2, None));
        assert_eq!(to("INVITE", "SIP/2.0/TLS fe01", 1, Some("ours")).as_deref(), Some("ours"));
    }

    #[test]
    fn cseq_numbers_may_come_in_any_near_order_but_never_twice() {
        // RFC 3261 §12.2.2, widened for dialogs spread over several connections.
        let mut seen = RemoteCSeq::starting_at(1);
        assert_eq!(seen.order(1), CSeqOrder::Seen);
        assert_eq!(seen.order(3), CSeqOrder::Next);
        seen.see(3);
        assert_eq!(seen.order(2), CSeqOrder::Late);
        seen.see(2);
        assert_eq!(seen.order(2), CSeqOrder::Seen);
        assert_eq!(seen.order(3), CSeqOrder::Seen);
        assert_eq!(seen.order(0), CSeqOrder::Seen);
        seen.see(67);
        assert_eq!(seen.order(3), CSeqOrder::Seen, "64 below the highest is the last one remembered");
        assert_eq!(seen.order(4), CSeqOrder::Late);
        assert_eq!(seen.order(66), CSeqOrder::Late);
        seen.see(500);
        assert_eq!(seen.order(67), CSeqOrder::Seen, "too far below to check");
        assert_eq!(seen.order(499), CSeqOrder::Late);
        assert!(seen.has_seen(500) && !seen.has_seen(499) && !seen.has_seen(501));
        assert!(!seen.has_seen(67), "it was, and that is no longer known");
    }

    fn times(status: u16) -> Vec<u64> {
        let next = |last: &Retransmission| Some(Retransmission::next(status, last.interval_ms, last.at));
        let all = successors(Some(Retransmission::first(Timestamp(0))), next);
        all.take_while(|one| one.at < timeout_at(Timestamp(0))).map(|one| one.at.0).collect()
    }

    #[test]
    fn only_a_final_response_has_a_longest_interval() {
        // RFC 3261 §13.3.1.4, RFC 3262 §3.
        assert_eq!(times(200), [500, 1_500, 3_500, 7_500, 11_500, 15_500, 19_500, 23_500, 27_500, 31_500]);
        assert_eq!(times(183), [500, 1_500, 3_500, 7_500, 15_500, 31_500]);
    }
}
