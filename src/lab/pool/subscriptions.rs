//! Subscriptions of clients, and the notifications that they get.

use std::collections::BTreeSet;

use lyncpin_presence::document::{PRESENCE, ROAMING_SELF};
use lyncpin_protocol::sip::{Message, NameAddr};

/// The subject of a client's subscription.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Topic {
    /// The person's own data.
    RoamingSelf,
    /// The presence of these people, in lower case.
    Presence(BTreeSet<String>),
    /// The person's contact list. It never changes.
    Contacts,
}

/// One dialog.
pub(super) struct Subscription {
    pub topic: Topic,
    /// The connection that the client subscribed on.
    pub flow: u64,
    /// The subscriber, in lower case.
    pub person: String,
    /// The subscriber's endpoint.
    pub endpoint: String,
    target: String,
    /// From of our requests, with our tag.
    from: String,
    /// To of our requests, with the client's tag.
    to: String,
    cseq: u32,
    /// The client takes notifications without answering them.
    is_quiet: bool,
}

impl Subscription {
    /// `answer`: our 200, with our tag.
    pub fn new(request: &Message, answer: &Message, flow: u64, topic: Topic) -> Option<Self> {
        let from = request.headers.from().ok()?;
        let contact = request.headers.contact().ok().flatten()?;
        Some(Self {
            topic,
            flow,
            person: from.uri.text.to_ascii_lowercase(),
            endpoint: from.param("epid").unwrap_or_default().to_owned(),
            target: contact.uri.text,
            from: answer.headers.get("To")?.to_owned(),
            to: from.text,
            cseq: 0,
            is_quiet: request.headers.has_token("Supported", "ms-benotify"),
        })
    }

    /// A notification with this body.
    pub fn notify(&mut self, call_id: &str, content_type: &str, body: Vec<u8>) -> Message {
        let method = if self.is_quiet { "BENOTIFY" } else { "NOTIFY" };
        self.cseq += 1;
        let mut request = Message::request(method, &self.target);
        let headers = &mut request.headers;
        headers.push("Via", format!("SIP/2.0/TCP pool;branch=z9hG4bK{call_id}.{}", self.cseq));
        headers.push("Max-Forwards", "70");
        headers.push("From", &self.from);
        headers.push("To", &self.to);
        headers.push("Call-ID", call_id);
        headers.push("CSeq", format!("{} {method}", self.cseq));
        headers.push("Event", if matches!(self.topic, Topic::Presence(_)) { PRESENCE } else { ROAMING_SELF });
        headers.push("subscription-state", "active;expires=28800");
        headers.push("Content-Type", content_type);
        request.body = body.into();
        request
    }

    /// Whether this is a later request of the same dialog, with both tags.
    pub fn continues(&self, request: &Message) -> bool {
        let tag = |text: &str| NameAddr::parse(text).ok().and_then(|address| address.tag().map(str::to_owned));
        let (from, to) = (request.headers.get("From").and_then(tag), request.headers.get("To").and_then(tag));
        from == tag(&self.to) && to == tag(&self.from)
    }
}
