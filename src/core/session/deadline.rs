//! The header `Lyncpin-Deadline`: the time after which the service in a request must not be sent to the phone system.
//! A node sets it to [expire](crate::failover::outage) a request. The phone page of 0.9.0 sets it too, and sends it to
//! another node as the time that is left: `+4200`. Without it, a service may wait for its link for `info_timeout_ms`.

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

#[cfg(test)]
mod tests {
    use super::*;

    fn info() -> Message {
        let text = "INFO sip:gateway SIP/2.0\r\nVia: SIP/2.0/TCP a;branch=z9hG4bK1\r\nFrom: <sip:a>;tag=1\r\n\
            To: <sip:gateway>;tag=2\r\nCall-ID: a\r\nCSeq: 1 INFO\r\nMax-Forwards: 70\r\nContent-Length: 0\r\n\r\n";
        Message::parse(&text.into()).unwrap()
    }

    #[test]
    fn a_deadline_is_a_time_or_the_time_left_and_an_unreadable_one_is_none() {
        let unreadable = ["", "soon", "-1", "++1", "99999999999999999999999"].map(|value| (value, None));
        for (value, deadline) in [("900", Some(900)), ("+900", Some(1_000))].into_iter().chain(unreadable) {
            let mut request = info();
            request.headers.push(HEADER, value);
            assert_eq!(of(&request, Timestamp(100)), deadline.map(Timestamp), "{value:?}");
        }
    }
}
