//! Responses made from their request (RFC 3261 §8.2.6), even from one that cannot be parsed.

use super::header::is_named;
use super::text::has_stray_control;
use super::transaction::{self, COPIED};
use super::{Headers, Malformed, Message};

impl Message {
    /// A response with every Via, From, To, Call-ID and CSeq of the request, values verbatim (RFC 3261 §8.2.6.2). The
    /// caller adds a To tag ([`Headers::tag_to`]) and, in a dialog-forming answer, Record-Route. Never answer an ACK.
    pub fn reply_to(request: &Message, status: u16, reason: impl Into<String>) -> Self {
        transaction::response(status, reason, &[], transaction::copied(&request.headers), None)
    }
}

/// The response to a request that cannot be used, made from its readable lines. Of a repeated single-valued header,
/// the first is copied. `None`: one of the five is missing or unreadable, or the message is a response or an ACK.
///
/// `head` may be incomplete; only complete lines count.
pub(super) fn refusal(head: &[u8], status: u16, reason: String) -> Option<Box<Message>> {
    let mut lines = head.split_inclusive(|byte| *byte == b'\n').map_while(|line| line.strip_suffix(b"\r\n"));
    let start = lines.next()?;
    let is = |prefix: &[u8]| start.get(..prefix.len()).is_some_and(|found| found.eq_ignore_ascii_case(prefix));
    if is(b"SIP/") || start.starts_with(b"ACK ") {
        return None;
    }
    let mut found = Headers::default();
    let mut field: Vec<u8> = Vec::new();
    for line in lines.chain(std::iter::once(&b""[..])) {
        if line.starts_with(b" ") || line.starts_with(b"\t") {
            field.push(b' ');
            field.extend_from_slice(line.trim_ascii());
            continue;
        }
        take(&field, &mut found);
        field.clear();
        field.extend_from_slice(line);
    }
    let mut reply = Message::response(status, reason);
    for name in COPIED {
        let mut values = found.fields(name);
        reply.headers.push(name, values.next()?);
        if name == "Via" {
            values.for_each(|via| reply.headers.push(name, via));
        }
    }
    let tag = transaction::stateless_tag_of(&reply.headers);
    reply.headers.tag_to(&tag);
    Some(Box::new(reply))
}

/// Keeps a field that a response copies, if it is readable.
fn take(field: &[u8], found: &mut Headers) {
    let Ok(text) = std::str::from_utf8(field) else { return };
    let Some((name, _)) = text.split_once(':') else { return };
    let name = name.trim_end_matches([' ', '\t']);
    if COPIED.iter().any(|copied| is_named(name, copied)) && !has_stray_control(field) {
        // An invalid field is omitted like an unreadable one.
        let _: Result<(), Malformed> = found.append_line(text, 0);
    }
}

/// The reason phrase of a status (RFC 3261 §21, RFC 3262, 3265, 3329, 4028, MS-SIPRE), or the name of its class.
pub fn reason_of(status: u16) -> &'static str {
    match status {
        100 => "Trying",
        180 => "Ringing",
        181 => "Call Is Being Forwarded",
        182 => "Queued",
        183 => "Session Progress",
        200 => "OK",
        202 => "Accepted",
        300 => "Multiple Choices",
        301 => "Moved Permanently",
        302 => "Moved Temporarily",
        305 => "Use Proxy",
        380 => "Alternative Service",
        400 => "Bad Request",
        401 => "Unauthorized",
        402 => "Payment Required",
        403 => "Forbidden",
        404 => "Not Found",
        405 => "Method Not Allowed",
        406 => "Not Acceptable",
        407 => "Proxy Authentication Required",
        408 => "Request Timeout",
        410 => "Gone",
        413 => "Request Entity Too Large",
        414 => "Request-URI Too Long",
        415 => "Unsupported Media Type",
        416 => "Unsupported URI Scheme",
        420 => "Bad Extension",
        421 => "Extension Required",
        422 => "Session Interval Too Small",
        423 => "Interval Too Brief",
        430 => "Flow Failed",
        469 => "Bad Info Package",
        480 => "Temporarily Unavailable",
        481 => "Call/Transaction Does Not Exist",
        482 => "Loop Detected",
        483 => "Too Many Hops",
        484 => "Address Incomplete",
        485 => "Ambiguous",
        486 => "Busy Here",
        487 => "Request Terminated",
        488 => "Not Acceptable Here",
        489 => "Bad Event",
        491 => "Request Pending",
        493 => "Undecipherable",
        494 => "Security Agreement Required",
        500 => "Server Internal Error",
        501 => "Not Implemented",
        502 => "Bad Gateway",
        503 => "Service Unavailable",
        504 => "Server Time-out",
        505 => "Version Not Supported",
        513 => "Message Too Large",
        580 => "Precondition Failure",
        600 => "Busy Everywhere",
        603 => "Decline",
        604 => "Does Not Exist Anywhere",
        606 => "Not Acceptable",
        _ => match status / 100 {
            1 => "Provisional",
            2 => "Success",
            3 => "Redirection",
            4 => "Request Failure",
            5 => "Server Failure",
            _ => "Global Failure",
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HEAD: &str = "INFO sip:a SIP/2.0\r\nv: SIP/2.0/TCP a\r\n ;branch=1\r\nVIA: SIP/2.0/TCP b\r\nX: \u{1}\r\nf: <sip:b>;tag=1\r\n\
         t : sip:c\r\ni: x\r\nCSeq: 99999999999 INFO\r\n";

    #[test]
    fn a_reply_copies_every_via_and_the_four_others() {
        let mut request = Message::request("INFO", "sip:a");
        for (name, value) in
            [("t", "<sip:b>"), ("v", "V1, V2"), ("X", "y"), ("Via", "V3"), ("i", "id"), ("CSeq", "1 INFO"), ("f", "F")]
        {
            request.headers.push(name, value);
        }
        let reply = Message::reply_to(&request, 200, "OK");
        let copied: Vec<_> = reply.headers.iter().collect();
        let expected =
            [("Via", "V1, V2"), ("Via", "V3"), ("From", "F"), ("To", "<sip:b>"), ("Call-ID", "id"), ("CSeq", "1 INFO")];
        assert_eq!(copied, expected);
    }

    #[test]
    fn a_refusal_uses_the_readable_headers() {
        let reply = refusal(HEAD.as_bytes(), 400, "Bad Request".to_owned()).expect("all five are there");
        let copied: Vec<_> = reply.headers.iter().filter(|(name, _)| *name != "To").collect();
        let vias = [("Via", "SIP/2.0/TCP a ;branch=1"), ("Via", "SIP/2.0/TCP b")];
        assert_eq!(copied[..2], vias);
        assert_eq!(copied[2..], [("From", "<sip:b>;tag=1"), ("Call-ID", "x"), ("CSeq", "99999999999 INFO")]);
        assert!(reply.headers.get("To").is_some_and(|to| to.starts_with("sip:c;tag=") && to.len() == 30));
    }

    #[test]
    fn a_message_that_cannot_be_answered_gets_no_reply() {
        let refused = |head: &str| refusal(head.as_bytes(), 400, String::new()).is_none();
        assert!(refused(&HEAD.replace("INFO sip", "ACK sip")));
        assert!(refused(&HEAD.replace("INFO sip:a SIP/2.0", "SIP/2.0 200 OK")));
        assert!(refused(&HEAD.replace("i: x", "i: \u{2}")));
        assert!(refused(HEAD.trim_end()));
        assert!(refused(""));
    }
}
