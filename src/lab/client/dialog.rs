//! The client's side of its INVITE dialog: builds its requests, and checks the messages of the gateway.

use std::collections::VecDeque;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use lyncpin_protocol::sip::{Headers, Message};

use super::{UserOptions, Violation};

/// Content type of CSTA XML.
pub(super) const CONTENT_TYPE: &str = "application/csta+xml";
/// Limit of stored requests from the gateway, with which a repetition is recognised.
const REMEMBERED_MAX: usize = 16;
const ALLOW: &str = "INVITE, BYE, ACK, CANCEL, INFO, UPDATE, OPTIONS";

#[derive(Debug)]
pub(super) struct Dialog {
    pub call_id: Arc<str>,
    pub local_tag: String,
    pub remote_tag: Option<String>,
    pub remote_target: Option<String>,
    pub contact: String,
    /// At most 2^31 - 1 (RFC 3261 §12.2.1.1), which no dialog of a test reaches.
    local_cseq: u32,
    remote_cseq: Option<u32>,
    /// The last requests from the gateway, by CSeq, with a digest of each.
    remote_recent: VecDeque<(u32, u64)>,
    pub record_route: Arc<[String]>,
    /// Sent in an UPDATE that has no final answer yet.
    pub next_record_route: Option<Arc<[String]>>,
    pub session_expires_s: Option<u32>,
}

/// The data for the Via lines of a message.
pub(super) struct Path<'a> {
    pub transport: &'a str,
    pub front_end: Option<&'a str>,
    /// New for every transaction; the ACK of a refusal repeats its INVITE's.
    pub branch: &'a str,
}

/// Result of the CSeq check of an incoming request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CSeqOrder {
    Next,
    /// A repetition: answer it, do not apply it.
    Again,
    /// Too old, or an old number with new content: 500.
    Refused,
}

impl Dialog {
    pub fn new(options: &UserOptions, record_route: Arc<[String]>, ids: &Ids) -> Self {
        Self {
            call_id: ids.hex(16).into(),
            local_tag: ids.hex(5),
            remote_tag: None,
            remote_target: None,
            contact: options.product.contact(&options.user, &options.epid, &options.client_host),
            local_cseq: 0,
            remote_cseq: None,
            remote_recent: VecDeque::new(),
            record_route,
            next_record_route: None,
            session_expires_s: options.session_expires_s,
        }
    }

    pub fn has_sent(&self) -> bool {
        self.local_cseq > 0
    }

    /// A request with the next CSeq.
    pub fn request(&mut self, options: &UserOptions, path: &Path<'_>, method: &str, body: Vec<u8>) -> (u32, Message) {
        self.local_cseq += 1;
        let mut message = self.start(options, path, method, self.local_cseq);
        if matches!(method, "INVITE" | "UPDATE") {
            message.headers.push("Contact", self.contact.clone());
            let is_route_update = method == "UPDATE" && self.next_record_route.is_some();
            message
                .headers
                .push("Supported", if is_route_update { "timer, ms-dialog-route-set-update" } else { "timer" });
            if let Some(seconds) = self.session_expires_s {
                let refresher = if self.remote_tag.is_some() { ";refresher=uac" } else { "" };
                message.headers.push("Session-Expires", format!("{seconds}{refresher}"));
                message.headers.push("Min-SE", "90");
            }
            if self.remote_tag.is_none() {
                message.headers.push("Allow", ALLOW);
            }
        }
        if !body.is_empty() {
            message.headers.push("Content-Type", CONTENT_TYPE);
            message.headers.push("Content-Disposition", "signal;handling=required");
            message.body = body.into();
        }
        (self.local_cseq, message)
    }

    /// The ACK of a final answer to an INVITE: a transaction of its own for 2xx, on the INVITE's hop for the rest.
    pub fn ack(&self, options: &UserOptions, path: &Path<'_>, cseq: u32) -> Message {
        self.start(options, path, "ACK", cseq)
    }

    fn start(&self, options: &UserOptions, path: &Path<'_>, method: &str, cseq: u32) -> Message {
        let target = self.remote_target.as_deref().unwrap_or(&options.server);
        let mut message = Message::request(method, target);
        let headers = &mut message.headers;
        let adds_route = self.next_record_route.is_some() && method == "UPDATE";
        if self.remote_tag.is_none() && method == "INVITE" || adds_route {
            let values = self.next_record_route.as_ref().unwrap_or(&self.record_route);
            values.iter().for_each(|route| headers.push("Record-Route", route.clone()));
        }
        if let Some(front_end) = path.front_end {
            let Path { transport, branch, .. } = path;
            headers.push("Via", format!("SIP/2.0/{transport} {front_end};branch={branch};branched=FALSE"));
        }
        let client = &options.client_host;
        let port = client.rsplit(':').next().unwrap_or_default();
        let branch = if options.has_via_branch { format!(";branch={}c", path.branch) } else { String::new() };
        headers.push(
            "Via",
            format!("SIP/2.0/{} {client}{branch};ms-received-port={port};ms-received-cid=2A1F00", path.transport),
        );
        headers.push("Max-Forwards", if path.front_end.is_some() { "69" } else { "70" });
        headers.push("From", format!("<{}>;tag={};epid={}", options.user, self.local_tag, options.epid));
        headers.push(
            "To",
            match &self.remote_tag {
                Some(tag) => format!("<{}>;tag={tag}", options.server),
                None => format!("<{}>", options.server),
            },
        );
        headers.push("Call-ID", &*self.call_id);
        headers.push("CSeq", format!("{cseq} {method}"));
        headers.push("User-Agent", options.user_agent());
        message
    }

    /// Checks the tags of a response to one of our requests. Stores the gateway's tag from the first 2xx.
    pub fn check_response(&mut self, message: &Message, violations: &mut Vec<Violation>) {
        let is_success = message.status().is_some_and(|s| (200..300).contains(&s));
        if let Some(tag) = message.headers.from().ok().as_ref().and_then(|f| f.tag())
            && tag != self.local_tag
        {
            violations.push(Violation::LocalTagChanged { expected: self.local_tag.clone(), got: tag.to_owned() });
        }
        let to = message.headers.to().ok();
        let tag = to.as_ref().and_then(|t| t.tag()).unwrap_or_default();
        match &self.remote_tag {
            Some(existing) if existing != tag && (is_success || !tag.is_empty()) => {
                violations.push(Violation::RemoteTagChanged { expected: existing.clone(), got: tag.to_owned() });
            }
            None if is_success => self.remote_tag = Some(tag.to_owned()),
            _ => {}
        }
    }

    /// Checks the tags of an incoming request. Returns false if it does not belong to this dialog (481).
    pub fn owns(&self, headers: &Headers, violations: &mut Vec<Violation>) -> bool {
        let (Ok(from), Ok(to)) = (headers.from(), headers.to()) else { return false };
        let (remote, local) = (from.tag().unwrap_or_default(), to.tag().unwrap_or_default());
        if local != self.local_tag {
            violations.push(Violation::LocalTagChanged { expected: self.local_tag.clone(), got: local.to_owned() });
            return false;
        }
        // The gateway's tag is unknown before the answer to the INVITE. With several flows an event can
        // overtake that answer.
        match &self.remote_tag {
            Some(existing) if existing != remote => {
                violations.push(Violation::RemoteTagChanged { expected: existing.clone(), got: remote.to_owned() });
                false
            }
            _ => true,
        }
    }

    /// Compares the CSeq of an incoming request with the previous ones (RFC 3261 §12.2.2).
    pub fn order(&mut self, cseq: u32, message: &Message, violations: &mut Vec<Violation>) -> CSeqOrder {
        let digest = digest(message);
        let is_repeated = self.remote_recent.contains(&(cseq, digest));
        match self.remote_cseq {
            Some(last) if cseq < last && is_repeated => {
                violations.push(Violation::CSeqRepeated { cseq });
                return CSeqOrder::Refused;
            }
            Some(last) if cseq < last => {
                violations.push(Violation::CSeqBackwards { last, got: cseq });
                return CSeqOrder::Refused;
            }
            Some(last) if cseq == last && is_repeated => {
                violations.push(Violation::CSeqRepeated { cseq });
                return CSeqOrder::Again;
            }
            Some(last) if cseq == last => {
                violations.push(Violation::CSeqReused { cseq });
                return CSeqOrder::Refused;
            }
            Some(last) if cseq > last + 1 => {
                violations.push(Violation::CSeqGap { expected: last + 1, got: cseq });
            }
            _ => {}
        }
        self.remote_cseq = Some(cseq);
        if self.remote_recent.len() == REMEMBERED_MAX {
            self.remote_recent.pop_front();
        }
        self.remote_recent.push_back((cseq, digest));
        CSeqOrder::Next
    }

    /// Checks that a request from the gateway goes to our Contact (Request-URI) through the front end (Route).
    pub fn check_way(&self, uri: &str, cseq: u32, headers: &Headers, violations: &mut Vec<Violation>) {
        let contact =
            self.contact.split_once('>').map_or(self.contact.as_str(), |(uri, _)| uri).trim_start_matches('<');
        if uri != contact {
            violations.push(Violation::WrongRequestUri { got: uri.to_owned() });
        }
        let routes: Vec<&str> = headers.values("Route").collect();
        let is = |expected: &Arc<[String]>| routes.iter().copied().eq(expected.iter().map(String::as_str));
        if !is(&self.record_route) && !self.next_record_route.as_ref().is_some_and(is) {
            violations.push(Violation::WrongRoute { cseq, got: routes.iter().map(|r| (*r).to_owned()).collect() });
        }
    }
}

/// An answer to a request from the gateway (RFC 3261 §8.2.6).
pub(super) fn answer(request: &Message, status: u16, reason: &str, user_agent: &str) -> Message {
    let mut message = Message::reply_to(request, status, reason);
    request.headers.fields("Record-Route").for_each(|value| message.headers.push("Record-Route", value));
    message.headers.push("User-Agent", user_agent);
    message
}

/// Whether a response asks to try again later: 503 always, 480 and 500 with Retry-After (RFC 3261 §20.33,
/// §21.4.18, §21.5).
pub(super) fn is_retryable(status: u16, has_retry_after: bool) -> bool {
    status == 503 || (has_retry_after && matches!(status, 480 | 500))
}

/// Whether a response asks to try again later, and nothing was done.
pub fn is_for_now(response: &Message) -> bool {
    let has_retry_after = response.headers.get("Retry-After").is_some();
    response.status().is_some_and(|status| is_retryable(status, has_retry_after))
}

/// Distinguishes two messages with the same CSeq.
pub(super) fn digest(message: &Message) -> u64 {
    let mut hasher = DefaultHasher::new();
    message.method().hash(&mut hasher);
    message.body.hash(&mut hasher);
    hasher.finish()
}

/// The source of one front end's identifiers.
pub(super) struct Ids {
    /// `None`: they come from the operating system.
    seed: Option<u64>,
    drawn: AtomicU64,
}

impl Ids {
    pub fn new(seed: Option<u64>) -> Self {
        Self { seed, drawn: AtomicU64::new(0) }
    }

    /// `bytes` random bytes in lower-case hex, at most 16.
    pub fn hex(&self, bytes: usize) -> String {
        let noise = [self.draw(), self.draw()].map(u64::to_le_bytes);
        noise.iter().flatten().take(bytes).map(|byte| format!("{byte:02x}")).collect()
    }

    fn draw(&self) -> u64 {
        let Some(seed) = self.seed else { return getrandom::u64().expect("the operating system gives random bytes") };
        let mut hasher = DefaultHasher::new();
        (seed, self.drawn.fetch_add(1, Ordering::Relaxed)).hash(&mut hasher);
        hasher.finish()
    }
}

#[cfg(test)]
mod tests {
    use super::Ids;

    #[test]
    fn only_a_seed_repeats_its_ids() {
        let two = |seed| {
            let ids = Ids::new(seed);
            [ids.hex(16), ids.hex(16)]
        };
        let [first, second] = two(Some(7));
        assert!(first.len() == 32 && first != second, "{first} {second}");
        assert_eq!(two(Some(7)), [first, second]);
        assert_ne!(two(Some(7)), two(Some(8)));
        assert_ne!(two(None), two(None));
    }
}
