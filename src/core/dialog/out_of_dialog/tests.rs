use std::sync::Arc;

use lyncpin_protocol::csta::Features;
use lyncpin_protocol::id::{SessionId, Timestamp};
use lyncpin_protocol::sip::StartLine;

use super::*;
use crate::dialog::refusal::{Refusal, TryLater};
use crate::dialog::sign_in::{SignIn, refuse, sign_in};
use crate::people::user_index::{Appearance, UserIndex};
use crate::session::{Context, config};

fn session_config() -> SessionConfig {
    let mut unlicensed = Appearance::new("sip:dave@contoso.com", "tel:+14255550404", "5404");
    unlicensed.licensed = false;
    let user_index = UserIndex::new([
        Appearance::new("sip:alice@contoso.com", "tel:+14255550101;ext=5101", "5101"),
        unlicensed,
        Appearance::new("sip:erin@contoso.com", "tel:+14255550505", "5505"),
        Appearance::new("sip:erin@contoso.com", "tel:+14255550506", "5506"),
    ])
    .expect("a good directory");
    SessionConfig {
        contact: "<sip:rccgw@rccgw.contoso.com:5065;transport=tls>".into(),
        sent_by: "rccgw.contoso.com:5065".into(),
        via_transport: "TLS",
        product: "Lyncpin".into(),
        session_expires_s: 1800,
        min_se_s: 90,
        session_grace_s: 60,
        idle_expires_s: config::IDLE_EXPIRES_S,
        keepalive_s: 60,
        event_wait_ms: 3_000,
        request_timeout_ms: 5_000,
        info_timeout_ms: config::INFO_TIMEOUT_MS,
        open_max: 16,
        systems: Default::default(),
        partitioned_systems: Default::default(),
        out_of_service_after_ms: config::OUT_OF_SERVICE_AFTER_MS,
        status_grace_ms: config::STATUS_GRACE_MS,
        cseq_tolerant: true,
        dial_plan: Default::default(),
        phone_context: "dialstring".into(),
        features: Arc::new(Features::standard()),
        switches: Vec::new(),
        user_index: Arc::new(user_index),
    }
}

/// A request as a front end sends it, with `changes` (`Header: value`, `Header: -` for none).
fn request(method: &str, uri: &str, changes: &[&str]) -> Message {
    let mut headers = vec![
        ("Via", "SIP/2.0/TLS 10.0.0.10:58201;branch=z9hG4bKa".to_owned()),
        ("Max-Forwards", "69".into()),
        ("From", "<sip:alice@contoso.com>;tag=9c41;epid=bd23".into()),
        ("To", "<sip:rccgw@rccgw.contoso.com>".into()),
        ("Call-ID", "c7a1".into()),
        ("CSeq", format!("1 {method}")),
    ];
    for change in changes {
        let (name, value) = change.split_once(": ").expect("Header: value");
        headers.retain(|(known, _)| *known != name);
        if value != "-" {
            headers.push((name, value.to_owned()));
        }
    }
    let mut message = Message::request(method, uri);
    for (name, value) in headers {
        message.headers.push(name, value);
    }
    message
}

const US: &str = "sip:rccgw@rccgw.contoso.com";
const TAGGED: &str = "To: <sip:rccgw@rccgw.contoso.com>;tag=unknown";

/// `200 Header: value` for a response, else the decision.
fn decided(request: &Message, is_draining: bool) -> String {
    match outside(&session_config(), FlowId(1), request, is_draining) {
        Outside::Ignore => "ignored".into(),
        Outside::SignIn(_) => "sign-in".into(),
        Outside::Cancel(_) => "cancel".into(),
        Outside::Answer(response) => {
            let mut text = format!("{}", response.status().unwrap_or_default());
            for name in ["Allow", "Accept", "Supported", "Retry-After", "Compression"] {
                if let Some(value) = response.headers.get(name) {
                    text.push_str(&format!(" {name}: {value}"));
                }
            }
            // A response returns along the Via headers of its request.
            assert_eq!(
                response.headers.fields("Via").collect::<Vec<_>>(),
                request.headers.fields("Via").collect::<Vec<_>>()
            );
            // RFC 3261 §8.2.6.2.
            assert!(response.headers.to().is_ok_and(|to| to.tag().is_some()), "{response:?}");
            assert_eq!(response.headers.get("Call-ID"), request.headers.get("Call-ID"));
            assert_eq!(response.headers.get("CSeq"), request.headers.get("CSeq"));
            assert!(matches!(response.start, StartLine::Response { .. }));
            text
        }
    }
}

#[test]
fn each_request_outside_a_dialog_has_its_answer() {
    // RFC 3261 §8.2, §11.2, §12.2.2, §16.3; MS-SIPCOMP for NEGOTIATE.
    let allow = "405 Allow: INVITE, ACK, BYE, CANCEL, INFO, UPDATE, OPTIONS";
    let options = "200 Allow: INVITE, ACK, BYE, CANCEL, INFO, UPDATE, OPTIONS Accept: application/csta+xml \
                   Supported: timer, ms-dialog-route-set-update";
    let own_via = "Via: SIP/2.0/TLS rccgw.contoso.com:5065;branch=z9hG4bKus";
    let negotiate = ["Max-Forwards: 0", "Compression: LZ77-8K", "Via: SIP/2.0/TLS 10.0.0.10:58201"];
    let table: [(&str, &str, &[&str], &str); 31] = [
        ("INVITE", US, &[], "sign-in"),
        ("INVITE", "sips:rccgw@rccgw.contoso.com", &[], "sign-in"),
        ("INVITE", "tel:+14255550101", &[], "sign-in"),
        ("INVITE", "sip:rccgw@rccgw.contoso.com:5065;transport=tls;ms-opaque=7", &[], "sign-in"),
        ("INVITE", "http://rccgw.contoso.com", &[], "416"),
        ("INVITE", US, &["Max-Forwards: 0"], "sign-in"),
        ("INVITE", US, &[TAGGED], "481"),
        ("INFO", US, &[TAGGED], "481"),
        ("INFO", US, &[], "481"),
        ("UPDATE", US, &[TAGGED], "481"),
        ("BYE", US, &[TAGGED], "481"),
        ("OPTIONS", US, &[], options),
        ("OPTIONS", US, &[TAGGED], "481"),
        ("CANCEL", US, &[], "cancel"),
        ("NEGOTIATE", "sip:10.0.0.20:5061", &negotiate, allow),
        ("SERVICE", US, &[], allow),
        ("SUBSCRIBE", US, &[], allow),
        ("NOTIFY", US, &[TAGGED], allow),
        ("MESSAGE", US, &[], allow),
        ("REGISTER", US, &[], allow),
        ("REFER", US, &[], allow),
        ("PUBLISH", US, &[], allow),
        ("invite", US, &[], allow),
        ("ACK", US, &[], "ignored"),
        ("ACK", US, &[TAGGED], "ignored"),
        ("BENOTIFY", US, &[TAGGED], "ignored"),
        ("INVITE", US, &[own_via], "482"),
        ("INVITE", US, &["CSeq: 1 INFO"], "400"),
        ("INVITE", US, &["CSeq: one INVITE"], "ignored"),
        ("INVITE", US, &["Call-ID: -"], "ignored"),
        ("INVITE", US, &["From: nonsense <"], "400"),
    ];
    for (method, uri, changes, wanted) in table {
        assert_eq!(decided(&request(method, uri, changes), false), wanted, "{method} {uri} {changes:?}");
    }
}

#[test]
fn a_dialog_of_another_kind_goes_to_its_service_if_there_is_one() {
    let offer = ["Content-Type: application/sdp"];
    let own_via = "Via: SIP/2.0/TLS rccgw.contoso.com:5065;branch=z9hG4bKus";
    let table: [(&str, &[&str], &str); 9] = [
        ("NOTIFY", &[TAGGED], "405 "),
        ("BENOTIFY", &[TAGGED], "ignored"),
        ("INVITE", &offer, "sign-in"),
        ("ACK", &["To: <sip:rccgw@contoso.com>;tag=voice-1"], "ignored"),
        ("INVITE", &[], "sign-in"),
        ("INFO", &[TAGGED], "481"),
        ("NOTIFY", &[own_via], "482"),
        // Not even a faulty one is answered.
        ("BENOTIFY", &[own_via], "ignored"),
        ("BENOTIFY", &["From: nonsense <"], "ignored"),
    ];
    for (method, changes, expected) in table {
        let request = request(method, US, changes);
        assert!(decided(&request, false).starts_with(expected), "{method}");
    }
}

#[test]
fn a_draining_node_sends_balancers_away_and_answers_the_rest_as_ever() {
    assert_eq!(decided(&request("OPTIONS", US, &[]), true), "503 Retry-After: 60");
    assert_eq!(decided(&request("INFO", US, &[TAGGED]), true), "481");
    assert_eq!(decided(&request("ACK", US, &[]), true), "ignored");
    // Signed-in users continue. A 503 would stop their requests too (RFC 3261 §21.5.4).
    let open = OpenRequest::of(FlowId(1), &request("INVITE", US, &[])).expect("a good INVITE");
    let response = TryLater::NoMoreUsers.response(&session_config(), &open);
    assert_eq!((response.status(), response.headers.get("Retry-After")), (Some(480), Some("60")));
}

#[test]
fn an_answer_keeps_the_tag_of_its_request_or_has_one_of_its_own() {
    // RFC 3261 §8.2.6.2.
    let answer = |request: &Message| match outside(&session_config(), FlowId(1), request, false) {
        Outside::Answer(response) => response.headers.get("To").unwrap_or_default().to_owned(),
        other => panic!("{other:?}"),
    };
    assert_eq!(answer(&request("INFO", US, &[TAGGED])), "<sip:rccgw@rccgw.contoso.com>;tag=unknown");
    for method in ["INFO", "MESSAGE"] {
        let tagged = answer(&request(method, US, &[]));
        assert!(tagged.starts_with("<sip:rccgw@rccgw.contoso.com>;tag="), "{tagged}");
        assert_eq!(tagged, answer(&request(method, US, &[])), "the same request gets the same tag");
    }
}

#[test]
fn each_refused_sign_in_has_its_stable_name_and_status() {
    let config = session_config();
    let cx = Context { config: &config, now: Timestamp(1) };
    let line = |line: &str| {
        format!(
            "<RequestSystemStatus xmlns=\"http://www.ecma-international.org/standards/ecma-323/csta/ed3\"><extensions>\
             <privateData><private><l:line xmlns:l=\"http://schemas.microsoft.com/Lcs/2005/04/RCCExtension\">{line}\
             </l:line></private></privateData></extensions></RequestSystemStatus>"
        )
    };
    let table = [
        ("sip:alice@contoso.com", "tel:+14255550101;ext=5101", None),
        ("sip:mallory@contoso.com", "tel:+14255550101;ext=5101", Some((Refusal::UserUnknown, 403))),
        ("sip:alice@contoso.com", "tel:+14255559999", Some((Refusal::LineUnknown, 404))),
        ("sip:alice@contoso.com", "no number at all", Some((Refusal::LineUnknown, 404))),
        ("sip:alice@contoso.com", "tel:+14255550505", Some((Refusal::LineNotAllowed, 403))),
        ("sip:dave@contoso.com", "tel:+14255550404", Some((Refusal::NoClientLicense, 403))),
        ("sip:erin@contoso.com", "", Some((Refusal::UserAmbiguous, 403))),
    ];
    for (user, line_uri, wanted) in table {
        let from = format!("From: <{user}>;tag=9c41;epid=bd23");
        let contact = format!("Contact: <{user};opaque=user:epid:Q;gruu>");
        let mut invite = request("INVITE", US, &[&from, &contact, "Content-Type: application/csta+xml"]);
        invite.body = line(line_uri).into();
        let open = OpenRequest::of(FlowId(1), &invite).expect("a good INVITE");
        match (
            sign_in(cx, SessionId::new("51e5"), FlowId(1), &invite, &open, |_| None, |_| Some("cm1".to_owned())),
            wanted,
        ) {
            (SignIn::Welcome { session, .. }, None) => assert_eq!(session.line, line_uri),
            (SignIn::Refused { response, refusal, user: who }, Some((wanted, status))) => {
                assert_eq!((refusal, response.status()), (Some(wanted), Some(status)), "{user} {line_uri}");
                assert_eq!(who, user);
                let warning = response.headers.get("Warning").unwrap_or_default();
                assert_eq!(warning, format!("399 rccgw.contoso.com \"{}\"", wanted.name()));
            }
            (other, wanted) => panic!("{user} {line_uri}: {other:?}, not {wanted:?}"),
        }
    }
    // Another user's claim on the station is found when the record is committed, after the decision.
    let open = OpenRequest::of(FlowId(1), &request("INVITE", US, &[])).expect("a good INVITE");
    let station = Refusal::StationInUseByAnotherUser;
    match refuse(cx, &open, station, "sip:bob@contoso.com".into()) {
        SignIn::Refused { response, refusal, .. } => {
            assert_eq!((response.status(), refusal), (Some(403), Some(station)));
            let warning = response.headers.get("Warning").unwrap_or_default();
            assert_eq!(warning, "399 rccgw.contoso.com \"station_in_use_by_another_user\"");
        }
        SignIn::Welcome { .. } => panic!("welcome after all"),
    }
}

/// RFC 4475 §3.3.2, §3.3.3, §3.3.5.
#[test]
fn options_with_an_unknown_scheme_or_extension_are_refused() {
    for uri in ["x-desk:5101", "iris.xpc://10.0.0.20:713"] {
        assert_eq!(decided(&request("OPTIONS", uri, &[]), false), "416");
    }
    assert_eq!(decided(&request("OPTIONS", US, &["Require: x-park"]), false), "420");
    assert!(decided(&request("OPTIONS", US, &["Require: timer"]), false).starts_with("200"));
}
