//! The header `Lyncpin-Deadline`: the time after which the service in a request must not be sent to the phone system.
//! The phone page sets it. Without it, a service may wait for its link for `info_timeout_ms`.
//!
//! The value is a time of the node that holds the request, in milliseconds. Between two nodes it is the time that is
//! left, as `+4200`, because their clocks may differ.

use std::borrow::Cow;

use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::Message;

const HEADER: &str = "Lyncpin-Deadline";

pub fn set(request: &mut Message, deadline: Timestamp) {
    request.headers.set(HEADER, deadline.0.to_string());
}

/// `None`: the request has no deadline, or an unreadable one.
pub fn of(request: &Message, now: Timestamp) -> Option<Timestamp> {
    let value = request.headers.get(HEADER)?;
    let ms = value.parse().ok()?;
    Some(if value.starts_with('+') { now.after_ms(ms) } else { Timestamp(ms) })
}

/// The text of a message as another node must receive it.
pub fn for_other_node(text: &[u8], now: Timestamp) -> Cow<'_, [u8]> {
    let rewritten = || {
        memchr::memmem::find(text, HEADER.as_bytes())?;
        let mut request = Message::parse(&bytes::Bytes::copy_from_slice(text)).ok()?;
        let left_ms = of(&request, now)?.ms_from(now);
        request.headers.set(HEADER, format!("+{left_ms}"));
        Some(request.to_bytes().to_vec())
    };
    rewritten().map_or(Cow::Borrowed(text), Cow::Owned)
}

/// Converts the deadline of a message from another node to this node's clock.
pub fn from_other_node(request: &mut Message, now: Timestamp) {
    if let Some(deadline) = of(request, now) {
        set(request, deadline);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn info() -> Message {
        let text = "INFO sip:gateway SIP/2.0\r\nVia: SIP/2.0/TCP a;branch=z9hG4bK1\r\nFrom: <sip:a>;tag=1\r\n\
            To: <sip:gateway>;tag=2\r\nCall-ID: a\r\nCSeq: 1 INFO\r\nMax-Forwards: 70\r\nContent-Length: 0\r\n\r\n";
        Message::parse(&text.into()).unwrap()
    }

    #[test]
    fn the_time_left_is_the_same_on_a_node_with_another_clock() {
        for (sent_at, left_ms) in [(96_000, 4_000), (100_000, 0), (170_000, 0)] {
            let mut request = info();
            set(&mut request, Timestamp(100_000));
            let text = request.to_bytes();
            let mut relayed = Message::parse(&for_other_node(&text, Timestamp(sent_at)).to_vec().into()).unwrap();
            from_other_node(&mut relayed, Timestamp(900_000));
            assert_eq!(of(&relayed, Timestamp(950_000)), Some(Timestamp(900_000 + left_ms)));
        }
    }

    #[test]
    fn a_missing_or_unreadable_deadline_changes_nothing() {
        for value in [None, Some(""), Some("soon"), Some("-1"), Some("++1"), Some("99999999999999999999999")] {
            let mut request = info();
            value.into_iter().for_each(|value| request.headers.push(HEADER, value));
            let text = request.to_bytes();
            assert_eq!(
                (of(&request, Timestamp(1)), &*for_other_node(&text, Timestamp(1))),
                (None, &*text),
                "{value:?}"
            );
        }
    }
}
