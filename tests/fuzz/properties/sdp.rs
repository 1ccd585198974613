//! Session descriptions in the bodies of trunk calls.

use bytes::Bytes;
use lyncpin_presence::document::parts;
use lyncpin_protocol::sip::Message;
use lyncpin_trunk::machine::sdp::{self, Description};

const LAST: &str = "v=0\r\no=first 7 41 IN IP4 192.0.2.1\r\nm=audio 4000 RTP/AVP 0\r\n";

fn message(content_type: &str, body: &[u8]) -> Message {
    let mut message = Message::request("INVITE", "sip:a");
    message.headers.push("Content-Type", content_type);
    message.body = Bytes::copy_from_slice(body);
    message
}

/// Whether a multipart body cannot be separated, at any depth.
fn has_broken_parts(content_type: &str, body: &[u8]) -> bool {
    content_type.to_ascii_lowercase().starts_with("multipart/")
        && parts(content_type, body)
            .ok()
            .is_none_or(|parts| parts.iter().any(|part| has_broken_parts(part.content_type, part.body)))
}

/// The bytes are read as one description, and as a multipart body with the boundary `b`.
pub fn bodies(data: &[u8]) {
    for content_type in ["application/sdp", "multipart/mixed;boundary=b"] {
        let received = message(content_type, data);
        let _ = sdp::is_only_encrypted(&received);

        let mut sent = received.clone();
        sdp::remove_keys(&mut sent);
        assert!(Description::of(&sent).is_none_or(|description| !description.has_key()));

        if let Some(answer) = sdp::rejection(&received) {
            let mut streams = answer.split(|byte| *byte == b'\n').filter(|line| line.starts_with(b"m="));
            assert!(streams.all(|line| line.split(|byte| *byte == b' ').nth(1) == Some(b"0")));
        }

        let last = Description::of(&message("application/sdp", LAST.as_bytes())).expect("a description");
        let mut sent = received.clone();
        sdp::continue_origin(&mut sent, &last);
        if Description::of(&received).is_some_and(|own| own.origin().is_some()) {
            let (continued, before) = (Description::of(&sent), last.origin().expect("an origin"));
            if let Some(origin) = continued.as_ref().and_then(Description::origin) {
                assert!(origin.session == before.session && origin.version >= before.version);
            } else {
                // Broken parts count as one description. If the old origin broke them, the new one is a part's header.
                assert!(has_broken_parts(content_type, data));
                assert!(sent.body.split(|byte| *byte == b'\n').any(|line| line.starts_with(b"o=first 7 ")));
            }
        } else {
            assert_eq!(sent, received);
        }
    }
    let whole = message("application/sdp", data);
    assert_eq!(Description::of(&whole).map(|description| description.to_bytes()).unwrap_or_default(), data);
}
