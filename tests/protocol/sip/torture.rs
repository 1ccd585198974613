//! The classes of torture message that RFC 4475 and RFC 5118 describe: the treatment of each on a stream, and the
//! values that the parser reads from it.

use std::collections::BTreeSet;

use bytes::Bytes;
use lyncpin_protocol::sip::stream::{Frame, Framer, Limits, StreamFault};
use lyncpin_protocol::sip::{Malformed, Message, NameAddr, StartLine, Uri, Via};

use super::torture_messages::Handling::{self, Answered, Closed, Cut, Dropped, Framed, Waits};
use super::torture_messages::{
    Case, ESCAPED_CONTROLS, PASSWORD_MARKS, TOKEN_MARKS, UNUSUAL_REASON, USER_MARKS, WORD_MARKS, all, long, multipart,
    sdp,
};

fn frames(bytes: &[u8], piece: usize) -> (Vec<Frame>, Handling) {
    let mut framer = Framer::new(Limits::default());
    let mut frames = Vec::new();
    for piece in bytes.chunks(piece) {
        framer.push(piece);
        loop {
            match framer.next_frame() {
                Ok(Some(frame)) => frames.push(frame),
                Ok(None) => break,
                Err(error) => {
                    let status = error.reply().and_then(Message::status);
                    return (frames, status.map_or(Cut(error.fault), |status| Closed(status, error.fault)));
                }
            }
        }
    }
    (frames, Waits)
}

/// The result for the first message.
fn handling_of(bytes: &[u8]) -> Handling {
    let (whole, rest) = frames(bytes, bytes.len());
    assert_eq!(frames(bytes, 1), (whole.clone(), rest), "fed byte by byte");
    match whole.into_iter().next() {
        None => rest,
        Some(Frame::Message(_)) => Framed,
        Some(Frame::Malformed { error, reply: None }) => Dropped(error),
        Some(Frame::Malformed { error, reply: Some(reply) }) => Answered(reply.status().expect("a response"), error),
        Some(Frame::Ping) => panic!("no message begins with a ping"),
    }
}

fn bytes_of(name: &str) -> Bytes {
    all().into_iter().find(|case| case.name == name).expect("a case has this name").bytes
}

/// The message of this name, read as a datagram.
fn parsed(name: &str) -> Message {
    let message = Message::parse(&bytes_of(name)).expect("well-formed");
    message.check().expect("it has the required headers");
    message
}

fn request_uri(name: &str) -> Uri {
    Uri::parse(parsed(name).request_uri().expect("a request")).expect("readable")
}

fn contact(name: &str) -> NameAddr {
    parsed(name).headers.contact().expect("readable").expect("there")
}

fn vias(name: &str) -> Vec<Via> {
    parsed(name).headers.values("Via").map(|via| Via::parse(via).expect("Via")).collect()
}

#[test]
fn every_message_gets_its_verdict() {
    for Case { name, source, bytes, handling: expected } in all() {
        assert_eq!(handling_of(&bytes), expected, "{source}: {name}");
    }
}

#[test]
fn every_section_of_both_rfcs_has_a_message() {
    let cases = all();
    let chapters = [
        ("RFC 4475 §3.1.1", 13),
        ("RFC 4475 §3.1.2", 19),
        ("RFC 4475 §3.2", 1),
        ("RFC 4475 §3.3", 15),
        ("RFC 4475 §3.4", 1),
        ("RFC 5118 §4", 10),
    ];
    for (chapter, sections) in chapters {
        for section in (1..=sections).map(|section| format!("{chapter}.{section}")) {
            assert!(cases.iter().any(|case| case.source == section), "{section}");
        }
    }
    let names: BTreeSet<_> = cases.iter().map(|case| case.name).collect();
    assert_eq!(names.len(), cases.len(), "the names are unique");
}

#[test]
fn a_message_that_is_read_prints_its_own_bytes_unless_it_was_folded() {
    for Case { name, bytes, .. } in all().into_iter().filter(|case| case.handling == Framed) {
        let message = Message::parse(&bytes).expect("framed");
        let printed = message.to_bytes();
        assert_eq!(Message::parse(&printed).as_ref(), Ok(&message), "{name}");
        match name {
            "white-space" | "semicolon-in-user" => assert_ne!(printed, bytes, "{name} is folded"),
            "trailing-bytes" => assert_eq!(printed, bytes[..printed.len()], "the first of two"),
            _ => assert_eq!(printed, bytes, "{name}"),
        }
    }
}

#[test]
fn values_are_read_through_blanks_and_folds() {
    // RFC 3261 §7.3.1; RFC 4475 §3.1.1.1, §3.1.1.6
    let message = parsed("white-space");
    let headers = &message.headers;
    assert_eq!(message.request_uri(), Some("sip:rccgw@rccgw.contoso.com;ms-flag"));
    assert_eq!(headers.to().expect("To").tag(), Some("gw1-08d3e6b4"));
    let from = headers.from().expect("From");
    assert_eq!((from.display.as_str(), from.tag()), (r#""Mallory \"M\" \\""#, Some("5d20c8a1f3")));
    assert_eq!((headers.max_forwards(), headers.cseq().expect("CSeq").number), (Ok(Some(69)), 12));
    let vias = vias("white-space");
    let read: Vec<_> =
        vias.iter().map(|via| (via.transport.as_str(), via.sent_by.as_str(), via.branch.as_deref())).collect();
    let expected = [
        ("TCP", "127.0.0.66:58201", Some("7C1E")),
        ("TLS", "fe01.contoso.com", Some("z9hG4bK52A0")),
        ("UDP", "10.0.0.50", Some("z9hG4bK52A1")),
    ];
    assert_eq!(read, expected);
    assert_eq!(headers.get("Subject"), Some(""));
    assert_eq!(headers.get("ms-diagnostics"), Some("first line second line third line"));
    assert_eq!(headers.get("ms-separators"), Some(",;,, ;;"));
    let contact = contact("white-space");
    assert_eq!(["expires", "isfocus", "q"].map(|name| contact.param(name)), [Some("600"), Some(""), Some("0.5")]);
    let route = NameAddr::parse(headers.get("Route").expect("there")).expect("readable");
    assert_eq!(["ms-fe", "ms-flag", "lr"].map(|name| route.uri.param(name)), [Some("fe01"), Some(""), Some("")]);
    assert_eq!(message.body, sdp("IP4 10.0.0.50"));
    assert_eq!(parsed("no-blank-after-name").headers.from().expect("From").display, "Mallory");
}

#[test]
fn every_allowed_character_is_kept() {
    // RFC 3261 §25.1; RFC 4475 §3.1.1.2
    let message = parsed("every-allowed-character");
    let headers = &message.headers;
    assert_eq!(message.method(), Some(format!("{TOKEN_MARKS}Park9").as_str()));
    let uri = request_uri("every-allowed-character");
    assert_eq!((uri.user, uri.host.as_str()), (format!("desk{USER_MARKS}:pin{PASSWORD_MARKS}"), "contoso.com"));
    let to = headers.to().expect("To");
    assert_eq!((to.display.as_str(), to.uri.user), (ESCAPED_CONTROLS, format!("desk{USER_MARKS}")));
    let from = headers.from().expect("From");
    assert_eq!((from.tag(), from.param(&format!("x{TOKEN_MARKS}"))), (Some(TOKEN_MARKS), Some("\"Zürich 東京\"")));
    assert_eq!(headers.call_id(), Ok(format!("{TOKEN_MARKS}{WORD_MARKS}@{WORD_MARKS}").as_str()));
    assert_eq!(headers.get(&format!("ms{TOKEN_MARKS}")), Some("\u{feff}Γραφείο"));
}

#[test]
fn escapes_are_decoded_only_to_compare_uris() {
    // RFC 3261 §19.1.4; RFC 4475 §3.1.1.3 to §3.1.1.5, §3.1.1.9
    assert_eq!(request_uri("escapes").address_of_record(), "tel%3A%2B14255550101%40pbx@rccgw.contoso.com");
    assert_eq!(parsed("escapes").headers.to().expect("To").uri.address_of_record(), "rccgw@rccgw.contoso.com");
    let uri = contact("escapes").uri;
    assert_eq!((uri.param("gruu"), uri.param("opaque")), (Some(""), Some("us%65r%2533")));

    let headers = parsed("escaped-nul").headers;
    assert_eq!(headers.to().expect("To").uri.address_of_record(), "mallory%00x@contoso.com");
    let contacts: Vec<_> = headers.values("Contact").collect();
    assert_eq!(contacts, ["<sip:desk%00@10.0.0.50>", "<sip:desk%00%00@10.0.0.50>"]);

    let message = parsed("percent-signs");
    assert_eq!(message.method(), Some("%49NFO"));
    assert_eq!(message.headers.to().expect("To").display, "\"100% %41\"");
    assert_eq!((message.headers.fields("Contact").count(), message.headers.get("%43ontact").is_some()), (2, true));

    let Uri { user, host, params, .. } = request_uri("semicolon-in-user");
    assert_eq!([user, host, params], ["5101;phone-context=pbx%40hq", "contoso.com", ""]);
    assert_eq!(parsed("semicolon-in-user").headers.values("Accept").count(), 4);
}

#[test]
fn any_transport_body_and_reason_is_kept() {
    // RFC 4475 §3.1.1.10 to §3.1.1.13
    let transports: Vec<_> = vias("transports").into_iter().map(|via| via.transport).collect();
    assert_eq!(transports, ["TCP", "TLS", "UDP", "SCTP", "X-PIPE"]);
    assert_eq!(parsed("binary-multipart").body, multipart());
    assert_eq!(parsed("unusual-reason").start, StartLine::Response { status: 200, reason: UNUSUAL_REASON.to_owned() });
    assert_eq!(parsed("empty-reason").start, StartLine::Response { status: 180, reason: String::new() });
}

#[test]
fn long_values_are_read_whole() {
    // RFC 4475 §3.1.1.7
    let Message { headers, body, .. } = parsed("long-values");
    let long = long();
    assert_eq!(headers.fields("Via").count(), 41);
    assert_eq!(headers.top_via().expect("Via").branch, Some(format!("z9hG4bK{long}")));
    let from = headers.from().expect("From");
    let read = [Some(from.uri.user.as_str()), from.tag(), headers.call_id().ok(), headers.get(&format!("ms-{long}"))];
    assert_eq!(read, [Some(long.as_str()); 4]);
    assert_eq!(body, sdp("IP4 10.0.0.50"));
}

#[test]
fn on_a_stream_trailing_bytes_are_the_next_message() {
    // RFC 3261 §18.3; RFC 4475 §3.1.1.8
    let (frames, end) = frames(&bytes_of("trailing-bytes"), 64);
    let [Frame::Message(first), Frame::Message(second)] = &frames[..] else { panic!("{frames:?}") };
    // A line of SDP follows the body of the second message, and cannot start a third.
    assert_eq!((first.method(), second.method(), end), (Some("REGISTER"), Some("INVITE"), Cut(StreamFault::NotSip)));
    assert_eq!(parsed("trailing-bytes"), **first);
}

#[test]
fn faults_in_optional_headers_show_in_their_own_view() {
    // RFC 4475 §3.1.2.1, §3.1.2.13, §3.2.1
    for name in ["empty-contact-params", "contact-needs-brackets"] {
        assert_eq!(parsed(name).headers.contact(), Err(Malformed::Value { name: "Contact" }), "{name}");
    }
    assert_eq!(vias("branch-is-only-the-cookie")[0].transaction_branch(), None);
}

#[test]
fn unusual_values_reach_the_layers_above() {
    // RFC 4475 §3.3.2 to §3.3.4, §3.3.10 to §3.3.14
    assert_eq!(["unknown-scheme", "atypical-scheme"].map(|name| request_uri(name).scheme), ["x-desk", "iris.xpc"]);
    let headers = parsed("other-schemes-in-headers").headers;
    let addresses = [headers.from().expect("From"), headers.to().expect("To"), contact("other-schemes-in-headers")];
    assert_eq!(addresses.map(|address| address.uri.scheme), ["mailto", "urn", "im"]);
    assert_eq!(parsed("broadcast-via").headers.fields("Via").count(), 2);
    assert_eq!(parsed("no-hops-left").headers.max_forwards(), Ok(Some(0)));
    let params = |name| [contact(name).params, contact(name).uri.params];
    assert_eq!(params("param-of-contact"), ["ms-flag", ""]);
    assert_eq!(params("param-of-uri"), ["", "ms-flag"]);
    assert_eq!(contact("header-in-contact").uri.headers(), Some("Subject=line%205101"));
}

#[test]
fn a_datagram_of_rfc_2543_needs_no_length_tag_or_max_forwards() {
    // RFC 4475 §3.4.1
    let Message { headers, body, .. } = parsed("rfc-2543");
    assert_eq!(body, sdp("IP4 10.0.0.50"));
    assert_eq!((headers.from().expect("From").tag(), headers.max_forwards()), (None, Ok(None)));
}

#[test]
fn ipv6_hosts_and_ports_are_distinguished() {
    // RFC 5118 §4.1, §4.3 to §4.5, §4.7, §4.9, §4.10
    for (name, host, port) in [
        ("ipv6-references", "[2001:db8:c0:5::20]", None),
        ("port-inside-brackets", "[2001:db8:c0:5::20:5065]", None),
        ("port-after-brackets", "[2001:db8:c0:5::20]", Some(5065)),
        ("three-colons", "[2001:db8:c0:::10.0.0.20]", None),
        ("two-colons", "[2001:db8:c0::10.0.0.20]", None),
    ] {
        let uri = request_uri(name);
        assert_eq!((uri.host.as_str(), uri.port), (host, port), "{name}");
    }
    assert_eq!(vias("received-without-brackets")[0].param("received"), Some("::1"));
    assert_eq!(vias("received-in-brackets")[0].param("received"), Some("[::1]"));
    let hops: Vec<_> = vias("both-families-in-vias").into_iter().map(|via| via.sent_by).collect();
    assert_eq!(hops, ["[::1]:58201", "10.0.0.10:5061", "[2001:db8:c0:7::50]"]);
    assert_eq!(contact("ipv6-references").uri.host, "[2001:db8:c0:7::50]");
    assert_eq!(contact("ipv4-mapped").uri.host, "[::ffff:10.0.0.50]");
}
