//! Unusual and malformed messages: at least one for each class that RFC 4475 and RFC 5118 describe.
//!
//! Each message is one well-formed request with a few changes. A malformed message has only one fault, so that no
//! other fault can hide it. `tests/node/bad_input` sends the same messages to a running gateway.

use bytes::Bytes;
use lyncpin_protocol::sip::Malformed::{self, MethodMismatch, Missing, Repeated, StartLine};
use lyncpin_protocol::sip::stream::StreamFault;

use Handling::{Answered, Closed, Cut, Dropped, Framed, Waits};

/// The result of a message for the owner of a TCP or TLS flow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Handling {
    /// A message for the layers above.
    Framed,
    /// Rejected with this status. The flow stays open.
    Answered(u16, Malformed),
    /// Dropped: a response, or a request whose response could not be addressed. The flow stays open.
    Dropped(Malformed),
    /// Rejected with this status, then closed, because the end of the message is uncertain.
    Closed(u16, StreamFault),
    /// Closed without a response.
    Cut(StreamFault),
    /// Not complete yet. The flow's time-out ends it.
    Waits,
}

/// A message and its expected treatment.
pub struct Case {
    pub name: &'static str,
    /// The section that describes the class, such as `RFC 4475 §3.1.1.1`.
    pub source: String,
    pub bytes: Bytes,
    pub handling: Handling,
}

/// A row of the tables below: name, section, verdict, message.
type Row = (&'static str, &'static str, Handling, Draft);

/// Every message. The names are unique.
pub fn all() -> Vec<Case> {
    let tables = [
        (3261, other_syntax()),
        (4475, valid_syntax()),
        (4475, invalid_syntax()),
        (4475, unusual_meaning()),
        (5118, ipv6()),
    ];
    let mut cases = Vec::new();
    for (rfc, rows) in tables {
        for (name, section, handling, draft) in rows {
            cases.push(Case { name, source: format!("RFC {rfc} §{section}"), bytes: draft.bytes(name), handling });
        }
    }
    cases
}

/// The lines and the body of a message. Unlike `Message`, it can hold any fault.
struct Draft {
    start: String,
    fields: Vec<String>,
    body: Vec<u8>,
}

const GATEWAY: &str = "sip:rccgw@rccgw.contoso.com";

/// The request from which every message is derived. `{name}` becomes the name of the case, so that each message is a
/// transaction of its own.
fn request(method: &str, uri: &str) -> Draft {
    let fields = [
        "Via: SIP/2.0/TCP 127.0.0.66:58201;branch=z9hG4bK7C1E.{name};branched=FALSE",
        "Max-Forwards: 69",
        "From: <sip:mallory@contoso.com>;tag=5d20c8a1f3;epid=71be04c9d2",
        "To: <sip:rccgw@rccgw.contoso.com>",
        "Call-ID: 4be1d07a-{name}",
        &format!("CSeq: 12 {method}"),
        "Contact: <sip:mallory@contoso.com;opaque=user:epid:Vt8kLp2AAA;gruu>",
        "User-Agent: UCCAPI/4.0.7577.314 OC/4.0.7577.314 (Microsoft Lync 2010)",
        "Content-Length: 0",
    ];
    Draft { start: format!("{method} {uri} SIP/2.0"), fields: fields.map(str::to_owned).into(), body: Vec::new() }
}

fn options() -> Draft {
    request("OPTIONS", GATEWAY)
}

fn register() -> Draft {
    request("REGISTER", "sip:contoso.com")
}

fn invite() -> Draft {
    request("INVITE", GATEWAY).offer("IP4 10.0.0.50")
}

fn response(status_line: &str) -> Draft {
    options().start(status_line).without("Max-Forwards").set("To: <sip:rccgw@rccgw.contoso.com>;tag=gw1-08d3e6b4")
}

/// A session description with one audio stream. `address` is like `IP4 10.0.0.50`.
pub fn sdp(address: &str) -> String {
    format!("v=0\r\no=- 31 1 IN {address}\r\ns=session\r\nc=IN {address}\r\nt=0 0\r\nm=audio 50020 RTP/AVP 8 101\r\n")
}

impl Draft {
    fn start(mut self, line: &str) -> Self {
        self.start = line.to_owned();
        self
    }

    /// Adds a field after the others.
    fn with(mut self, field: &str) -> Self {
        self.fields.push(field.to_owned());
        self
    }

    fn without(mut self, name: &str) -> Self {
        self.fields.remove(self.position(name));
        self
    }

    /// Replaces the field of the same name.
    fn set(self, field: &str) -> Self {
        self.replace(field.split_once(':').expect("a field has a colon").0, field)
    }

    /// Replaces a field with one that may spell its name differently.
    fn replace(mut self, name: &str, field: &str) -> Self {
        let at = self.position(name);
        self.fields[at] = field.to_owned();
        self
    }

    fn position(&self, name: &str) -> usize {
        self.fields.iter().position(|field| field.starts_with(&format!("{name}:"))).expect("the draft has this field")
    }

    /// Sets the body with its type and its correct length.
    fn body(self, media_type: &str, body: impl AsRef<[u8]>) -> Self {
        let body = body.as_ref();
        let length = format!("Content-Length: {}", body.len());
        self.set(&length).with(&format!("Content-Type: {media_type}")).followed_by(body)
    }

    fn offer(self, address: &str) -> Self {
        self.body("application/sdp", sdp(address))
    }

    /// Adds bytes that Content-Length does not count.
    fn followed_by(mut self, bytes: impl AsRef<[u8]>) -> Self {
        self.body.extend_from_slice(bytes.as_ref());
        self
    }

    fn bytes(&self, name: &str) -> Bytes {
        let head = format!("{}\r\n{}\r\n\r\n", self.start, self.fields.join("\r\n")).replace("{name}", name);
        [head.as_bytes(), &self.body].concat().into()
    }
}

fn bad_value(name: &'static str) -> Handling {
    Answered(400, Malformed::Value { name })
}

/// Every character of a `token` that is neither a letter nor a digit (RFC 3261 §25.1).
pub const TOKEN_MARKS: &str = "-.!%*_+`'~";
/// The characters that a `word` allows in addition.
pub const WORD_MARKS: &str = r#"()<>:\"/[]?{}"#;
/// Every `mark` and every `user-unreserved` character.
pub const USER_MARKS: &str = "-_.!~*'()&=+$,;?/";
/// Every `mark`, and the other characters that a password may have without an escape.
pub const PASSWORD_MARKS: &str = "-_.!~*'()&=+$,";
/// A display name with control characters as `quoted-pair`s.
pub const ESCAPED_CONTROLS: &str = "\"Desk\\\0 \\\u{7}5101\\\u{1b}\\\u{7f}\"";
/// A reason phrase with reserved characters, an escape, a tab and letters beyond ASCII.
pub const UNUSUAL_REASON: &str = "Erledigt; Büro=3/4 & 100%25 (*)\t完了";
/// The value of every long field.
pub fn long() -> String {
    "0123456789abcdef".repeat(20)
}

/// A text part, and a part with every byte value and an empty line.
pub fn multipart() -> Vec<u8> {
    let text = b"--part\r\nContent-Type: text/plain\r\n\r\nCall 5101 back.\r\n";
    let head = b"--part\r\nContent-Type: application/octet-stream\r\nContent-Transfer-Encoding: binary\r\n\r\n";
    let binary: Vec<u8> = (0..=u8::MAX).rev().collect();
    [&text[..], head, &binary, b"\r\n\r\n\0\r\n--part--\r\n"].concat()
}

/// Blanks and folds wherever the grammar allows them, names in any case or compact, and leading zeros.
fn white_space() -> Draft {
    let last_via = "SIP/ 2.0 /UDP 10.0.0.50 ;  branch =z9hG4bK52A1";
    request("INVITE", "sip:rccgw@rccgw.contoso.com;ms-flag")
        .offer("IP4 10.0.0.50")
        .replace("Via", "vIA\t:\tSIP\r\n\t/ 2.0 /\r\n TCP\r\n  127.0.0.66:58201 ;branch\t= 7C1E")
        .replace("Max-Forwards", "max-forwards  :00069")
        .replace("From", "FROM :\t\"Mallory \\\"M\\\" \\\\\"\r\n <sip:mallory@contoso.com>\t;\r\n\ttag =\t5d20c8a1f3")
        .replace("To", "t\t:\r\n\tsip:rccgw@rccgw.contoso.com\t; tag= gw1-08d3e6b4")
        .replace("CSeq", "CSEQ:   012\r\n\t INVITE")
        .replace("Contact", "M :\"\\\"\"<sip:mallory@contoso.com>  ;isfocus ;expires\r\n =\r\n 600\t;q= 0.5")
        .replace("Content-Length", &format!("content-length \t:  0{}", sdp("IP4 10.0.0.50").len()))
        .with("ms-diagnostics:\t first line  \r\n \t second line\r\n third line")
        .with(&format!("V:SIP /2.0/ TLS \t fe01.contoso.com;branch=\r\n z9hG4bK52A0\r\n ,{last_via}"))
        .with("S:")
        .with("ms-separators: ,;,, ;;")
        .with("Route:\r\n\t<sip:fe01.contoso.com;ms-fe=fe01;ms-flag;lr>")
}

fn every_allowed_character() -> Draft {
    let params = format!("tag={TOKEN_MARKS};x{TOKEN_MARKS}=\"Zürich 東京\"");
    let uri = format!("sip:desk{USER_MARKS}:pin{PASSWORD_MARKS}@contoso.com");
    request(&format!("{TOKEN_MARKS}Park9"), &uri)
        .set(&format!("Via: SIP/2.0/TCP 127.0.0.66;branch=z9hG4bK{TOKEN_MARKS}"))
        .set("Max-Forwards: 255")
        .set(&format!("From: M{TOKEN_MARKS} {TOKEN_MARKS} <sip:mallory@contoso.com>;{params}"))
        .set(&format!("To: {ESCAPED_CONTROLS} <sip:desk{USER_MARKS}@contoso.com>"))
        .set(&format!("Call-ID: {TOKEN_MARKS}{WORD_MARKS}@{WORD_MARKS}"))
        .with(&format!("ms{TOKEN_MARKS}:\u{feff}Γραφείο"))
}

fn escapes() -> Draft {
    request("INVITE", "sip:tel%3A%2B14255550101%40pbx@rccgw.contoso.com")
        .offer("IP4 10.0.0.50")
        .set("From: <sip:front%20desk@contoso.com>;tag=5d20c8a1f3")
        .set("To: sip:r%63%63g%77@rccgw.contoso.com")
        .set("Contact: <sip:m%61llory@contoso.com;%67ru%75;%6Fpaque=us%65r%2533>")
}

/// Outside a URI, `%` is an ordinary character.
fn percent_signs() -> Draft {
    request("%49NFO", GATEWAY)
        .set("Via: SIP/2.0/TCP 127.0.0.66;branch=z9hG4bK%7g%")
        .set("To: \"100% %41\" <sip:rccgw@rccgw.contoso.com>")
        .with("%43ontact: <sip:second@contoso.com>")
        .with("Contact: <sip:third@contoso.com>")
}

/// Long names and values, and 41 Vias whose names have several spellings.
fn long_values() -> Draft {
    let long = long();
    let mut draft = invite()
        .set(&format!("Via: SIP/2.0/TCP 127.0.0.66;branch=z9hG4bK{long}"))
        .replace("From", &format!("f: sip:{long}@contoso.com;tag={long};x{long}={long}"))
        .set(&format!("To: \"{long}\"<sip:rccgw@rccgw.contoso.com:5065;x{long}={long}>"))
        .set(&format!("Call-ID: {long}"))
        .set(&format!("Contact: <sip:{long}@contoso.com>"))
        .with(&format!("ms-{long}: {long}"));
    for (hop, name) in (0..40).zip(["VIA", "v", "via ", "V\t", "Via"].into_iter().cycle()) {
        draft = draft.with(&format!("{name}: SIP/2.0/TLS fe{hop:02}.contoso.com"));
    }
    draft
}

fn transports() -> Draft {
    let via = |transport| format!("Via: SIP/2.0/{transport} fe01.contoso.com;branch=z9hG4bK{transport}");
    ["TLS", "UDP", "SCTP", "X-PIPE"].into_iter().fold(options(), |draft, transport| draft.with(&via(transport)))
}

fn valid_syntax() -> Vec<Row> {
    let escaped_nul = register()
        .set("From: <sip:mallory%00x@contoso.com>;tag=5d20c8a1f3")
        .set("To: <sip:mallory%00x@contoso.com>")
        .set("Contact: <sip:desk%00@10.0.0.50>")
        .with("Contact: <sip:desk%00%00@10.0.0.50>");
    // A datagram ends with its body. On a stream, the bytes after the body are the next message.
    let trailing = register().followed_by("\r\n").followed_by(invite().bytes("second")).followed_by("a=ptime:20\r\n");
    let semicolon = request("OPTIONS", "sip:5101;phone-context=pbx%40hq@contoso.com")
        .with("Accept: application/csta+xml,\r\n application/sdp , text/plain,\r\n\tmultipart/related");
    let binary = request("MESSAGE", GATEWAY).body("multipart/mixed;boundary=part", multipart());
    vec![
        ("white-space", "3.1.1.1", Framed, white_space()),
        ("every-allowed-character", "3.1.1.2", Framed, every_allowed_character()),
        ("escapes", "3.1.1.3", Framed, escapes()),
        ("escaped-nul", "3.1.1.4", Framed, escaped_nul),
        ("percent-signs", "3.1.1.5", Framed, percent_signs()),
        ("no-blank-after-name", "3.1.1.6", Framed, options().set("From: Mallory<sip:mallory@contoso.com>;tag=5d")),
        ("long-values", "3.1.1.7", Framed, long_values()),
        ("trailing-bytes", "3.1.1.8", Framed, trailing),
        ("semicolon-in-user", "3.1.1.9", Framed, semicolon),
        ("transports", "3.1.1.10", Framed, transports()),
        ("binary-multipart", "3.1.1.11", Framed, binary),
        ("unusual-reason", "3.1.1.12", Framed, response(&format!("SIP/2.0 200 {UNUSUAL_REASON}"))),
        ("empty-reason", "3.1.1.13", Framed, response("SIP/2.0 180 ")),
    ]
}

fn invalid_syntax() -> Vec<Row> {
    let bad_start = Answered(400, StartLine);
    let mismatch = Answered(400, MethodMismatch);
    let huge = "8".repeat(40);
    let huge_cseq = format!("CSeq: {huge} OPTIONS");
    let huge_expiry =
        register().with(&format!("Expires: {huge}")).set(&format!("Contact: <sip:mallory@contoso.com>;expires={huge}"));
    let unavailable = || response("SIP/2.0 503 Service Unavailable");
    let huge_retry = unavailable().with(&format!("Retry-After: {huge}")).with("Warning: 39900 fe01 \"Draining\"");
    let start = |line| invite().start(line);
    let other_version = options().start("OPTIONS sip:contoso.com SIP/2.1").set("Via: SIP/2.1/TCP 127.0.0.66");
    vec![
        ("empty-via-params", "3.1.2.1", bad_value("Via"), invite().set("Via: SIP/2.0/TCP 127.0.0.66;;;,,;")),
        // The gateway does not need the Contact of every request, so only `contact()` rejects it.
        ("empty-contact-params", "3.1.2.1", Framed, options().set("Contact: <sip:mallory@contoso.com>;;")),
        ("length-too-large", "3.1.2.2", Waits, invite().set("Content-Length: 4000")),
        ("negative-length", "3.1.2.3", Closed(400, StreamFault::Length), invite().set("Content-Length: -12")),
        ("huge-cseq", "3.1.2.4", bad_value("CSeq"), options().set(&huge_cseq)),
        ("huge-max-forwards", "3.1.2.4", bad_value("Max-Forwards"), options().set("Max-Forwards: 256")),
        // The parser does not read these numbers.
        ("huge-expiry", "3.1.2.4", Framed, huge_expiry),
        ("huge-retry-after", "3.1.2.5", Framed, huge_retry),
        ("huge-cseq-in-response", "3.1.2.5", Dropped(Malformed::Value { name: "CSeq" }), unavailable().set(&huge_cseq)),
        ("open-quote", "3.1.2.6", bad_value("To"), invite().set("To: \"Gateway <sip:rccgw@rccgw.contoso.com>")),
        ("uri-in-brackets", "3.1.2.7", bad_start, start("INVITE <sip:rccgw@rccgw.contoso.com> SIP/2.0")),
        ("blank-in-uri", "3.1.2.8", bad_start, start("INVITE sip:rccgw@rccgw.contoso.com ;transport=tcp SIP/2.0")),
        ("blanks-before-uri", "3.1.2.9", bad_start, start("INVITE   sip:rccgw@rccgw.contoso.com SIP/2.0")),
        ("blanks-after-uri", "3.1.2.9", bad_start, start("INVITE sip:rccgw@rccgw.contoso.com   SIP/2.0")),
        ("blank-after-version", "3.1.2.10", bad_start, start("INVITE sip:rccgw@rccgw.contoso.com SIP/2.0 ")),
        (
            "headers-in-request-uri",
            "3.1.2.11",
            Answered(400, Malformed::Uri),
            start("INVITE sip:rccgw@rccgw.contoso.com?Subject=line%205101 SIP/2.0"),
        ),
        // A receiver that does not use Date may ignore it.
        ("date-not-in-gmt", "3.1.2.12", Framed, invite().with("Date: Tue, 12 Mar 2013 09:41:07 CET")),
        ("contact-needs-brackets", "3.1.2.13", Framed, register().set("Contact: sip:desk@contoso.com?Subject=5101")),
        ("blank-after-bracket", "3.1.2.14", bad_value("To"), options().set("To: Gateway < sip:rccgw@contoso.com>")),
        ("blank-before-bracket", "3.1.2.14", bad_value("To"), options().set("To: Gateway <sip:rccgw@contoso.com >")),
        (
            "name-needs-quotes",
            "3.1.2.15",
            bad_value("From"),
            options().set("From: Sales, EU <sip:s@contoso.com>;tag=5d"),
        ),
        ("other-version", "3.1.2.16", Answered(505, Malformed::Version), other_version),
        ("other-method-in-cseq", "3.1.2.17", mismatch, options().set("CSeq: 12 INFO")),
        // 501 would be correct, too.
        ("unknown-method-not-in-cseq", "3.1.2.18", mismatch, start("PARK sip:rccgw@rccgw.contoso.com SIP/2.0")),
        // 2^32 + 200, which a 16-bit or 32-bit number would wrap to 200.
        ("huge-status", "3.1.2.19", Dropped(StartLine), response("SIP/2.0 4294967496 OK")),
    ]
}

/// Messages whose syntax is valid, and that test transactions and the layers above them.
fn unusual_meaning() -> Vec<Row> {
    let missing = |name| Dropped(Missing { name });
    let repeated = |name| Answered(400, Repeated { name });
    let other_schemes = register()
        .set("From: <mailto:mallory@contoso.com>;tag=5d20c8a1f3")
        .set("To: urn:x-desk:5101")
        .set("Contact: <im:mallory@contoso.com>");
    let extensions = options().with("Require: x-park, x-pickup").with("Proxy-Require: x-hunt, x-page");
    let broadcast = response("SIP/2.0 200 OK").with("Via: SIP/2.0/UDP 255.255.255.255:5060;branch=z9hG4bK52A0");
    let rfc_2543 = invite()
        .set("Via: SIP/2.0/UDP 127.0.0.66")
        .set("From: sip:+14255550199@pbx1.contoso.com;user=phone")
        .with("Record-Route: <sip:rccgw@contoso.com;maddr=127.0.0.66>")
        .without("Max-Forwards")
        .without("Contact")
        .without("Content-Length");
    vec![
        ("branch-is-only-the-cookie", "3.2.1", Framed, options().set("Via: SIP/2.0/TCP 127.0.0.66;branch=z9hG4bK")),
        // A 400 would be better, but a response without this header would not be a SIP message.
        ("no-call-id", "3.3.1", missing("Call-ID"), invite().without("Call-ID")),
        ("no-from", "3.3.1", missing("From"), invite().without("From")),
        ("no-to", "3.3.1", missing("To"), invite().without("To")),
        ("unknown-scheme", "3.3.2", Framed, request("OPTIONS", "x-desk:floor3-5101")),
        ("atypical-scheme", "3.3.3", Framed, request("OPTIONS", "iris.xpc://10.0.0.20:713")),
        ("other-schemes-in-headers", "3.3.4", Framed, other_schemes),
        ("unknown-extensions", "3.3.5", Framed, extensions),
        ("unknown-body-type", "3.3.6", Framed, request("INVITE", GATEWAY).body("application/x-desk", "line=5101\n")),
        ("unknown-authorization", "3.3.7", Framed, register().with("Authorization: Badge door=3, holder=\"mallory\"")),
        ("two-call-ids", "3.3.8", repeated("Call-ID"), invite().with("i: 90f2c6d5")),
        ("two-cseqs", "3.3.8", repeated("CSeq"), invite().with("CSeq: 13 INVITE")),
        ("two-froms", "3.3.8", repeated("From"), invite().with("From: <sip:trudy@contoso.com>;tag=e7")),
        ("two-tos", "3.3.8", repeated("To"), invite().with("To: <sip:trudy@contoso.com>")),
        ("two-max-forwards", "3.3.8", repeated("Max-Forwards"), invite().with("Max-Forwards: 68")),
        ("two-lengths", "3.3.9", Closed(400, StreamFault::LengthsDiffer), invite().with("Content-Length: 5")),
        ("broadcast-via", "3.3.10", Framed, broadcast),
        ("no-hops-left", "3.3.11", Framed, options().set("Max-Forwards: 0")),
        ("param-of-contact", "3.3.12", Framed, register().set("Contact: sip:5101@pbx1.contoso.com;ms-flag")),
        ("param-of-uri", "3.3.13", Framed, register().set("Contact: <sip:5101@pbx1.contoso.com;ms-flag>")),
        ("header-in-contact", "3.3.14", Framed, register().set("Contact: <sip:desk@contoso.com?Subject=line%205101>")),
        ("sdp-not-accepted", "3.3.15", Framed, invite().with("Accept: application/x-desk")),
        // Valid in a datagram. On a stream, the length of a body is required.
        ("rfc-2543", "3.4.1", Closed(400, StreamFault::LengthMissing), rfc_2543),
    ]
}

fn ipv6() -> Vec<Row> {
    let to = |host| request("OPTIONS", &format!("sip:rccgw@{host}")).set(&format!("To: <sip:rccgw@{host}>"));
    let via = |params| options().set(&format!("Via: SIP/2.0/TCP [::1];{params};branch=z9hG4bK{{name}}"));
    let references = request("REGISTER", "sip:[2001:db8:c0:5::20]")
        .set("Via: SIP/2.0/TCP [::1];branch=z9hG4bK{name}")
        .set("Contact: \"Desk\" <sip:mallory@[2001:DB8:C0:7::50]>");
    let in_sdp = request("INVITE", "sip:rccgw@[2001:db8:c0:5::20]").offer("IP6 2001:db8:c0:7::50");
    let mixed_vias = request("BYE", GATEWAY)
        .set("To: <sip:rccgw@rccgw.contoso.com>;tag=gw1-08d3e6b4")
        .set("Via: SIP/2.0/TCP [::1]:58201;branch=z9hG4bK{name}")
        .with("Via: SIP/2.0/TLS 10.0.0.10:5061;branch=z9hG4bK52A0")
        .with("Via: SIP/2.0/TLS [2001:db8:c0:7::50];received=10.0.0.50");
    let mixed_sdp = sdp("IP4 10.0.0.50") + "m=video 50040 RTP/AVP 121\r\nc=IN IP6 2001:db8:c0:7::50\r\n";
    let mapped = request("INVITE", GATEWAY)
        .offer("IP6 ::ffff:10.0.0.50")
        .set("Via: SIP/2.0/TCP [::ffff:127.0.0.66]:58201;branch=z9hG4bK{name}")
        .with("Via: SIP/2.0/TLS [::ffff:10.0.0.50]")
        .set("Contact: <sip:mallory@[::ffff:10.0.0.50]>");
    vec![
        ("ipv6-references", "4.1", Framed, references),
        ("ipv6-without-brackets", "4.2", Answered(400, Malformed::Uri), request("REGISTER", "sip:2001:db8:c0:5::20")),
        ("port-inside-brackets", "4.3", Framed, to("[2001:db8:c0:5::20:5065]")),
        ("port-after-brackets", "4.4", Framed, to("[2001:db8:c0:5::20]:5065")),
        ("received-in-brackets", "4.5", Framed, via("received=[::1]")),
        ("received-without-brackets", "4.5", Framed, via("received=::1")),
        ("ipv6-offer", "4.6", Framed, in_sdp),
        ("both-families-in-vias", "4.7", Framed, mixed_vias),
        ("both-families-in-offer", "4.8", Framed, request("INVITE", GATEWAY).body("application/sdp", mixed_sdp)),
        ("ipv4-mapped", "4.9", Framed, mapped),
        // The grammar of RFC 3261 allows the third colon by mistake, so a receiver must accept both forms.
        ("three-colons", "4.10", Framed, to("[2001:db8:c0:::10.0.0.20]")),
        ("two-colons", "4.10", Framed, to("[2001:db8:c0::10.0.0.20]")),
    ]
}

/// The base messages, and a fault for which RFC 4475 has no section.
fn other_syntax() -> Vec<Row> {
    vec![
        ("plain-request", "7.1", Framed, options()),
        ("plain-response", "7.2", Framed, response("SIP/2.0 200 OK")),
        ("plain-offer", "7.4", Framed, invite()),
        ("no-version", "7.1", Cut(StreamFault::NotSip), invite().start("INVITE sip:rccgw@rccgw.contoso.com")),
    ]
}
