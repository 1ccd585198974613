//! The project's own samples of Remote Call Control traffic. Every message is printed again byte for byte, its
//! typed views match its text, and rsip agrees wherever it can read the message.

use std::fs;
use std::path::Path;

use bytes::Bytes;
use lyncpin_protocol::sip::{Message, NameAddr};
use rsip::headers::{ToTypedHeader, UntypedHeader};
use rsip::message::HeadersExt;

fn samples() -> Vec<(String, Bytes)> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/samples/rcc");
    let files = fs::read_dir(folder).expect("samples are there").map(|entry| entry.expect("readable").path());
    let mut samples: Vec<_> = files
        .map(|path| {
            let name = path.file_name().expect("a file").to_string_lossy().into_owned();
            (name, Bytes::from(fs::read(path).expect("readable")))
        })
        .collect();
    samples.sort();
    assert_eq!(samples.len(), 123);
    samples
}

fn parsed(bytes: &Bytes) -> Message {
    Message::parse(bytes).expect("well-formed")
}

#[test]
fn every_sample_prints_its_own_bytes() {
    for (name, bytes) in samples() {
        assert_eq!(parsed(&bytes).to_bytes(), bytes, "{name}");
    }
}

#[test]
fn every_sample_makes_sense_and_its_views_repeat_its_text() {
    for (name, bytes) in samples() {
        let message = parsed(&bytes);
        assert_eq!(message.check(), Ok(()), "{name}");
        let headers = &message.headers;
        assert_eq!(headers.content_length(), Ok(Some(message.body.len() as u32)), "{name}");
        let addresses = ["From", "To", "Contact", "Route", "Record-Route"];
        for value in addresses.iter().flat_map(|header| headers.values(header)) {
            let address = NameAddr::parse(value).unwrap_or_else(|error| panic!("{name}: {value}: {error}"));
            assert_eq!(address.text, value, "{name}");
            assert!(value.contains(&format!("<{}>", address.uri.text)), "{name}: {value}");
            let params = if address.params.is_empty() { String::new() } else { format!(";{}", address.params) };
            assert!(value.ends_with(&format!(">{params}")), "{name}: {value}");
            let uri_params =
                if address.uri.params.is_empty() { String::new() } else { format!(";{}", address.uri.params) };
            assert!(address.uri.text.ends_with(&uri_params), "{name}: {value}");
        }
        for value in headers.values("Via") {
            let via =
                lyncpin_protocol::sip::Via::parse(value).unwrap_or_else(|error| panic!("{name}: {value}: {error}"));
            assert!(value.starts_with(&format!("SIP/2.0/{} {}", via.transport, via.sent_by)), "{name}: {value}");
        }
    }
}

#[test]
fn the_sign_in_invite_is_read_as_documented() {
    let (_, bytes) = samples().swap_remove(0);
    let message = parsed(&bytes);
    let headers = &message.headers;
    assert_eq!((message.method(), message.request_uri()), (Some("INVITE"), Some("sip:rccgw@rccgw.contoso.com")));
    let from = headers.from().expect("From");
    assert_eq!((from.tag(), from.param("epid")), (Some("9c41d7e2b0"), Some("bd23d94254")));
    assert_eq!(headers.to().expect("To").tag(), None);
    assert_eq!(headers.call_id(), Ok("c7a1f0b2e4d94c6f8a35d1907be2c4aa"));
    assert_eq!(headers.cseq().map(|cseq| (cseq.number, cseq.method)), Ok((1, "INVITE".to_owned())));
    let contact = headers.contact().expect("readable").expect("there").uri;
    assert_eq!(contact.text, "sip:alice@contoso.com;opaque=user:epid:Qx3mZr0sG1eT5uVw7yAbCgAA;gruu");
    assert_eq!(
        (contact.param("opaque"), contact.param("gruu")),
        (Some("user:epid:Qx3mZr0sG1eT5uVw7yAbCgAA"), Some(""))
    );
    let route = NameAddr::parse(headers.get("Record-Route").expect("there")).expect("readable");
    assert_eq!(
        (route.uri.host.as_str(), route.uri.port, route.uri.param("lr")),
        ("fe01.contoso.com", Some(5061), Some(""))
    );
    assert_eq!(route.params, "tag=4E1B22C07D9A4F55B0C6E8A9D1F3A7B2");
    let via = headers.top_via().expect("Via");
    assert_eq!(via.transaction_branch(), Some("z9hG4bK6A0D3F13.5B7E9C21A4D80F36"));
    assert_eq!(via.param("branched"), Some("FALSE"));
    assert_eq!((headers.session_expires(), headers.min_se()), (Ok(Some((1800, None))), Ok(Some(90))));
    assert!(headers.has_token("Supported", "timer") && headers.has_token("Allow", "update"));
    assert!(headers.is_content_type("application/csta+xml"));
}

#[test]
fn every_request_of_the_samples_gets_a_reply_that_repeats_its_five_headers() {
    for (name, bytes) in samples() {
        let request = parsed(&bytes);
        if request.method().is_none() {
            continue;
        }
        let mut reply = Message::reply_to(&request, 200, "OK");
        reply.headers.tag_to("gw1");
        assert_eq!(parsed(&reply.to_bytes()).check(), Ok(()), "{name}");
        for header in ["Via", "From", "Call-ID", "CSeq"] {
            assert!(reply.headers.fields(header).eq(request.headers.fields(header)), "{name}: {header}");
        }
        let tag = request.headers.to().expect("To").tag().unwrap_or("gw1").to_owned();
        assert_eq!(reply.headers.to().expect("To").tag(), Some(tag.as_str()), "{name}");
    }
}

/// Where rsip 0.4 and this parser differ, and why.
#[derive(Debug, PartialEq, Eq)]
enum Difference {
    /// rsip supports fourteen methods and rejects all others.
    Method,
    /// rsip rejects a Request-URI with a colon in a parameter value. Every GRUU of Lync has one.
    ColonInParameter,
    /// rsip prints `transport=tls` in capitals; this parser keeps the original.
    Transport,
}

fn expected_difference(message: &Message) -> Option<Difference> {
    if message.headers.cseq().expect("CSeq").method == "NEGOTIATE" {
        return Some(Difference::Method);
    }
    match message.request_uri()? {
        uri if uri.contains("opaque=user:epid:") => Some(Difference::ColonInParameter),
        uri if uri.contains("transport=tls") => Some(Difference::Transport),
        _ => None,
    }
}

#[test]
fn rsip_agrees_on_every_sample_but_for_the_known_differences() {
    let mut agreed = 0;
    for (name, bytes) in samples() {
        let ours = parsed(&bytes);
        let expected = expected_difference(&ours);
        let Ok(theirs) = rsip::SipMessage::try_from(&bytes[..]) else {
            assert!(
                matches!(expected, Some(Difference::Method | Difference::ColonInParameter)),
                "{name}: {expected:?}"
            );
            continue;
        };
        match &theirs {
            rsip::SipMessage::Request(request) => {
                assert_eq!(Some(request.method.to_string().as_str()), ours.method(), "{name}");
                let uri = ours.request_uri().expect("a request too").to_owned();
                let (uri, printed) = match expected {
                    Some(Difference::Transport) => {
                        (uri.to_ascii_lowercase(), request.uri.to_string().to_ascii_lowercase())
                    }
                    _ => (uri, request.uri.to_string()),
                };
                assert_eq!(printed, uri, "{name}");
            }
            rsip::SipMessage::Response(response) => {
                assert_eq!(Some(response.status_code.code()), ours.status(), "{name}");
            }
        }
        if expected == Some(Difference::Method) {
            assert!(theirs.cseq_header().expect("CSeq").typed().is_err(), "{name}");
            continue;
        }
        assert_eq!(Ok(theirs.call_id_header().expect("Call-ID").value()), ours.headers.call_id(), "{name}");
        let cseq = theirs.cseq_header().expect("CSeq").typed().expect("readable");
        let our_cseq = ours.headers.cseq().expect("CSeq");
        assert_eq!((cseq.seq, cseq.method.to_string()), (our_cseq.number, our_cseq.method), "{name}");
        let tag = theirs.from_header().expect("From").tag().expect("readable").map(|tag| tag.value().to_owned());
        assert_eq!(tag.as_deref(), ours.headers.from().expect("From").tag(), "{name}");
        let tag = theirs.to_header().expect("To").tag().expect("readable").map(|tag| tag.value().to_owned());
        assert_eq!(tag.as_deref(), ours.headers.to().expect("To").tag(), "{name}");
        assert_eq!(theirs.body(), &ours.body, "{name}");
        agreed += 1;
    }
    // The others are Request-URIs with a GRUU, and the NEGOTIATE pair.
    assert_eq!(agreed, 89);
}
