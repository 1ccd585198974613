//! The rules of a transaction over a reliable transport (RFC 3261 §17): which messages belong to it, and how its
//! responses, its CANCEL and its ACK are built.
//!
//! Sessions, calls and subscriptions each store their open transactions in their own form, and all use these rules.
//! The timers need the time, so they are in `lyncpin_core::dialog::transaction`.

use super::dialog::Request;
use super::{Headers, Message};

/// Begins every branch of RFC 3261 (§8.1.1.7).
const COOKIE: &str = "z9hG4bK";
/// Headers that a response copies from its request, in the order in which they are written (§8.2.6.2).
pub(super) const COPIED: [&str; 5] = ["Via", "From", "To", "Call-ID", "CSeq"];

/// The Via of a request of ours. `transport`: `TCP` or `TLS`. `id` must be unique to the transaction.
pub fn via(transport: &str, sent_by: &str, id: &str) -> String {
    format!("SIP/2.0/{transport} {sent_by};branch={COOKIE}{id}")
}

/// The branch of the top Via.
pub fn branch(message: &Message) -> Option<String> {
    message.headers.top_via().ok()?.branch
}

/// The `id` that [`via`] was given for a request of ours, read from that request or its response.
pub fn own_id(message: &Message) -> Option<String> {
    Some(branch(message)?.strip_prefix(COOKIE)?.to_owned())
}

/// Whether a response belongs to a request of ours, by branch and method (§17.1.3).
pub fn is_response_to(response: &Message, request: &Message) -> bool {
    response.headers.cseq().is_ok_and(|cseq| Some(cseq.method.as_str()) == request.method())
        && branch(response) == branch(request)
}

/// A key that an INVITE, its CANCEL and their responses share (§9.2, §17.2.3). It is made from the top Via, which all
/// have. If that has no valid branch, the headers that RFC 2543 compares are added.
pub fn invite_key(request: &Message) -> Option<u64> {
    let via = request.headers.top_via().ok()?;
    let key = match via.transaction_branch() {
        Some(branch) => format!("{}\n{branch}", via.sent_by),
        None => {
            let (from, call_id) = (request.headers.get("From")?, request.headers.call_id().ok()?);
            format!("{}\n{from}\n{call_id}\n{}", via.text, request.headers.cseq().ok()?.number)
        }
    };
    Some(fingerprint(key.as_bytes()))
}

/// Whether a request repeats or cancels the request that `response` answers, over the same path (§9.2, §17.2.3).
pub fn is_same_transaction(request: &Message, response: &Message) -> bool {
    let number = |message: &Message| message.headers.cseq().ok().map(|cseq| cseq.number);
    number(request) == number(response) && invite_key(request) == invite_key(response)
}

/// Identifies a request within its dialog, over any path. A peer that has lost its connection sends the request again
/// with the same CSeq and a new top Via (RFC 3263 §4.3).
#[derive(Clone, Copy, Debug)]
pub struct RequestKey<'a> {
    pub cseq: u32,
    pub method: &'a str,
    /// The [`fingerprint`] of the body. 0 for all requests, if the receiver stores none.
    pub body: u64,
    /// The fingerprint of the branch nearest to the sender. 0: not known.
    pub branch: u64,
}

impl RequestKey<'_> {
    /// `has_restarted`: the sender has restarted its CSeq since this request. The branch must then be the same too.
    pub fn is_repeated_by(self, later: RequestKey<'_>, has_restarted: bool) -> bool {
        let is_same = (self.cseq, self.method, self.body) == (later.cseq, later.method, later.body);
        is_same && (!has_restarted || (self.branch != 0 && self.branch == later.branch))
    }
}

/// Whether a request of the same dialog repeats the request that `response` answers. See [`RequestKey`].
pub fn is_repeated(request: &Message, response: &Message) -> bool {
    let (Ok(first), Ok(later)) = (response.headers.cseq(), request.headers.cseq()) else { return false };
    let [first, later] =
        [&first, &later].map(|cseq| RequestKey { cseq: cseq.number, method: &cseq.method, body: 0, branch: 0 });
    request.headers.call_id() == response.headers.call_id() && first.is_repeated_by(later, false)
}

/// The headers that a response copies, from its request or from another response to it.
pub fn copied(headers: &Headers) -> impl Iterator<Item = (&str, &str)> {
    COPIED.into_iter().flat_map(|name| headers.fields(name).map(move |value| (name, value)))
}

/// A response (§8.2.6). `record_routes`: those of the request, if the response may begin a dialog (§12.1.1).
/// `tag` is added to a To that has none.
pub fn response<'a>(
    status: u16,
    reason: impl Into<String>,
    record_routes: &[String],
    copied: impl IntoIterator<Item = (&'a str, &'a str)>,
    tag: Option<&str>,
) -> Message {
    let mut response = Message::response(status, reason);
    for route in record_routes {
        response.headers.push("Record-Route", route);
    }
    for (name, value) in copied {
        response.headers.push(name, value);
    }
    if let Some(tag) = tag {
        response.headers.tag_to(tag);
    }
    response
}

/// Returns a copy of `response` for a repeated request, which has other Vias.
pub fn response_again(request: &Message, response: &Message) -> Message {
    let mut again = response.clone();
    again.headers.remove("Via");
    let vias: Vec<&str> = request.headers.fields("Via").collect();
    vias.iter().rev().for_each(|via| again.headers.insert_first("Via", via));
    again
}

/// The To tag of a response outside any dialog. Every node gives the same one to a repeated request and to its CANCEL
/// (§8.2.7, §9.2). It is longer than the id of a session or call, so it is never taken for one.
pub fn stateless_tag(call_id: &str, from: &str, cseq: u32) -> String {
    format!("none{:016x}", fingerprint(format!("{call_id}\n{from}\n{cseq}").as_bytes()))
}

/// [`stateless_tag`] for a request with these headers.
pub fn stateless_tag_of(headers: &Headers) -> String {
    let first = |name| headers.get(name).unwrap_or_default();
    stateless_tag(first("Call-ID"), first("From"), headers.cseq().map_or(0, |cseq| cseq.number))
}

/// The CANCEL of our INVITE (§9.1), or the ACK to its refusal (§17.1.1.3). `to`: for the ACK, that of the response.
pub fn cancel_or_ack(invite: &Message, method: &str, to: Option<&str>) -> Message {
    let first = |name| invite.headers.get(name).unwrap_or_default();
    let (from, to, call_id) = (first("From"), to.unwrap_or(first("To")), first("Call-ID"));
    let (target, cseq) =
        (invite.request_uri().unwrap_or_default(), invite.headers.cseq().map_or(1, |cseq| cseq.number));
    let mut message = Request { method, target, routes: &[], from, to, call_id, cseq }.build();
    // Copied as they are: the INVITE has the form that its first router needs.
    let routes: Vec<&str> = invite.headers.fields("Route").collect();
    routes.iter().rev().for_each(|route| message.headers.insert_first("Route", route));
    message.headers.insert_first("Via", first("Via"));
    message
}

/// FNV-1a. Records need a hash that is the same in all versions and on all nodes. A client that provokes a
/// collision only gets the recorded response to its own request.
pub fn fingerprint(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0xcbf2_9ce4_8422_2325, |hash, byte| (hash ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn invite(id: &str, cseq: u32) -> Message {
        let routes = ["<sip:strict>".to_owned(), "<sip:loose;lr>".to_owned()];
        let (method, target, from, to) = ("INVITE", "sip:b@phone", "<sip:a>;tag=1", "<sip:b>");
        let mut invite = Request { method, target, routes: &routes, from, to, call_id: "c", cseq }.build();
        invite.headers.insert_first("Via", via("TCP", "gateway", id));
        invite
    }

    #[test]
    fn a_cancel_takes_the_way_of_its_invite_and_has_its_own_response() {
        // RFC 3261 §9.1, §17.1.3.
        let invite = invite("1", 7);
        let cancel = cancel_or_ack(&invite, "CANCEL", None);
        let text = |message: &Message| String::from_utf8_lossy(&message.to_bytes()).into_owned();
        assert_eq!(text(&cancel), text(&invite).replace("INVITE", "CANCEL"));
        let cancelled = Message::reply_to(&cancel, 200, "OK");
        assert!(is_response_to(&cancelled, &cancel) && !is_response_to(&cancelled, &invite));
        assert!(is_same_transaction(&invite, &cancelled) && !is_repeated(&invite, &cancelled));
        assert_eq!(stateless_tag_of(&invite.headers), stateless_tag_of(&cancel.headers));
    }

    #[test]
    fn a_request_over_another_path_is_repeated_in_a_new_transaction() {
        // RFC 3263 §4.3.
        let (ringing, again) = (Message::reply_to(&invite("1", 7), 180, "Ringing"), invite("2", 7));
        assert!(is_repeated(&again, &ringing) && !is_same_transaction(&again, &ringing));
        assert!(!is_repeated(&invite("1", 8), &ringing));
        assert_eq!(own_id(&response_again(&again, &ringing)).as_deref(), Some("2"));
    }
}
