//! Session descriptions: the fuzzer's property over generated bodies, and what each change leaves as it is.

#[path = "../../fuzz/properties/sdp.rs"]
mod fuzzed;

use lyncpin_protocol::sip::Message;
use lyncpin_trunk::machine::sdp;
use proptest::prelude::*;

const KEYS: [&str; 6] = [
    "a=crypto:1 AES_CM_128_HMAC_SHA1_80 inline:KEY",
    "A=CRYPTO:2 AES_CM_128_HMAC_SHA1_32 inline:KEY|2^31",
    "a=cryptoscale:1 client AES_CM_128_HMAC_SHA1_80 inline:KEY",
    "a=acap:1 crypto:1 AES_CM_128_HMAC_SHA1_80 inline:KEY",
    "a=key-mgmt:mikey KEY",
    "k=clear:KEY",
];
const OTHERS: [&str; 7] = [
    "v=0",
    "o=- 3 9 IN IP4 192.0.2.7",
    "s=Müller",
    "c=IN IP4 192.0.2.7",
    "m=audio 4000 RTP/AVP 0",
    "a=sendonly",
    "a=fingerprint:sha-256 4A:AD",
];
/// Parts of multipart bodies, and lines that are damaged.
const ODD: [&str; 9] =
    ["--b", "--b--", "", "Content-Type: application/sdp", "Content-Length: 3", "o=a b", "m=", "m=a 1 SAVP", "\r"];

fn lines(choice: Vec<&'static str>) -> impl Strategy<Value = Vec<&'static str>> {
    prop::collection::vec(prop::sample::select(choice), 1..14)
}

fn text<'l>(lines: impl IntoIterator<Item = &'l &'l str>, end: &str) -> String {
    lines.into_iter().flat_map(|line| [*line, end]).collect()
}

/// An emergency call of Lync: alternative descriptions, and a location that must not change.
fn with_location(description: &str) -> String {
    let part = format!("Content-Type: application/sdp\r\nContent-Length: {}\r\n\r\n{description}", description.len());
    format!(
        "--b\r\nContent-Type: multipart/alternative; boundary=\"c\"\r\n\r\n--c\r\n{part}\r\n--c\r\n{part}\r\n--c--\r\n\
         --b\r\nContent-Type: application/pidf+xml\r\n\r\n<a>\r\nk=v</a>\r\n--b--\r\n"
    )
}

fn without_keys(content_type: &str, body: String) -> String {
    let mut message = Message::request("INVITE", "sip:a");
    message.headers.push("Content-Type", content_type);
    message.body = body.into();
    sdp::remove_keys(&mut message);
    String::from_utf8(message.body.to_vec()).expect("text stays text")
}

proptest! {
    #[test]
    fn keys_are_removed_and_nothing_else(
        lines in lines([&KEYS[..], &OTHERS].concat()),
        end in prop::sample::select(&["\r\n", "\n"][..]),
    ) {
        let received = text(&lines, end);
        let sent = text(lines.iter().filter(|line| !KEYS.contains(line)), end);
        prop_assert_eq!(without_keys("multipart/mixed;boundary=b", with_location(&received)), with_location(&sent));
        prop_assert_eq!(&without_keys("multipart/mixed;boundary=wrong", received.clone()), &sent);
        prop_assert_eq!(without_keys("Application/SDP", received), sent);
    }

    #[test]
    fn any_body_keeps_the_property_of_the_fuzzer(
        lines in lines([&KEYS[..2], &OTHERS, &ODD].concat()),
        noise in prop::collection::vec(any::<u8>(), 0..8),
    ) {
        let body = text(&lines, "\r\n");
        fuzzed::bodies(&[body.as_bytes(), &noise].concat());
        fuzzed::bodies(with_location(&body).as_bytes());
        fuzzed::bodies(format!("--b\r\n\r\n{body}\r\n--b--").as_bytes());
    }
}
