//! Session descriptions (RFC 8866), as far as a gateway without media must read and change them.
//!
//! Any bytes are accepted. A line that is not changed keeps its bytes, and so do the other parts of a multipart body.

use std::borrow::Cow;
use std::ops::Range;

use bytes::Bytes;
use lyncpin_protocol::sip::Message;
use lyncpin_protocol::sip::multipart::parts;
use serde::{Deserialize, Serialize};

pub(super) const SDP_TYPE: &str = "application/sdp";

/// A multipart body that is nested deeper counts as one description.
const DEPTH_MAX: usize = 4;

/// Lines that contain a media key: RFC 8866 §5.12, RFC 4568, RFC 4567, MS-SDPEXT.
const KEYS: [&str; 4] = ["k=", "a=crypto:", "a=key-mgmt:", "a=cryptoscale:"];
/// Lines that offer or choose encryption as an alternative (RFC 5939). They need a key.
const ALTERNATIVES: [&str; 4] = ["a=tcap:", "a=acap:", "a=pcfg:", "a=acfg:"];
const DIRECTIONS: [&str; 4] = ["a=sendrecv", "a=sendonly", "a=recvonly", "a=inactive"];

/// One session description. Each character is one byte, so the text may have any encoding.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Description(String);

impl Description {
    /// The description in a message. Of several alternatives, the last one is preferred (RFC 2046 §5.1.4).
    pub fn of(message: &Message) -> Option<Self> {
        places(message).pop().map(|place| Self::read(&message.body[place]))
    }

    fn read(bytes: &[u8]) -> Self {
        Self(as_text(bytes).into_owned())
    }

    pub fn to_bytes(&self) -> Bytes {
        self.0.chars().map(|byte| u8::try_from(byte).unwrap_or(b'?')).collect()
    }

    /// Makes this description the whole body of a message.
    pub(crate) fn put_into(&self, message: &mut Message) {
        message.headers.set("Content-Type", SDP_TYPE);
        message.body = self.to_bytes();
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// With their line ends.
    fn lines(&self) -> impl Iterator<Item = &str> {
        self.0.split_inclusive('\n')
    }

    fn streams(&self) -> impl Iterator<Item = Stream<'_>> {
        self.lines().filter_map(Stream::read)
    }

    pub fn has_key(&self) -> bool {
        self.lines().any(is_key)
    }

    /// A stream that can only be encrypted is disabled, because it has no key any more (RFC 3264 §5.1).
    fn without_keys(&self) -> Option<Self> {
        let retained = self.lines().filter(|line| !is_key(line) && !begins(line, &ALTERNATIVES));
        let retained = retained.map(|line| match Stream::read(line).filter(Stream::is_encrypted) {
            Some(stream) => stream.disabled(),
            None => line.to_owned(),
        });
        self.has_key().then(|| Self(retained.collect()))
    }

    /// Whether its author wants to receive no media (RFC 3264 §8.4).
    pub(super) fn is_on_hold(&self) -> bool {
        self.lines().any(|line| begins(line, &["a=sendonly", "a=inactive", "c=IN IP4 0.0.0.0"]))
    }

    /// Returns this description with its media in both directions, which is the default.
    pub(super) fn resumed(&self) -> Self {
        Self(self.lines().filter(|line| !begins(line, &DIRECTIONS)).collect())
    }

    /// Returns this description with its media in no direction. This answers an offer of each direction (RFC 3264
    /// §6.1).
    pub(super) fn inactive(&self) -> Self {
        let mut text = String::new();
        let mut is_in_stream = false;
        for line in self.resumed().lines() {
            let is_stream = Stream::read(line).is_some();
            if is_stream && is_in_stream {
                text.push_str("a=inactive\r\n");
            }
            is_in_stream |= is_stream;
            text.push_str(line.trim_end_matches(['\r', '\n']));
            text.push_str("\r\n");
        }
        Self(text + "a=inactive\r\n")
    }

    /// Whether both have streams of the same kinds, in the same order.
    pub(super) fn has_streams_of(&self, other: &Self) -> bool {
        let kind = |stream: Stream<'_>| [stream.media, stream.profile].map(str::to_ascii_lowercase);
        self.streams().map(kind).eq(other.streams().map(kind))
    }

    /// Whether both have the same addresses, formats, keys and directions.
    pub(super) fn has_media_of(&self, other: &Self) -> bool {
        let matters = |line: &&str| begins(line, &["c=", "m="]) || begins(line, &DIRECTIONS[1..]) || is_key(line);
        self.lines().filter(matters).map(str::trim_end).eq(other.lines().filter(matters).map(str::trim_end))
    }

    /// The answer that rejects each stream of this offer (RFC 3264 §6).
    pub(crate) fn rejection(&self) -> Self {
        let head = "v=0\r\no=- 0 0 IN IP4 0.0.0.0\r\ns=-\r\nc=IN IP4 0.0.0.0\r\nt=0 0\r\n".to_owned();
        Self(self.streams().fold(head, |answer, stream| answer + &stream.disabled()))
    }

    pub fn origin(&self) -> Option<Origin<'_>> {
        self.lines().find(|line| is_origin(line)).and_then(Origin::read)
    }

    /// The origin of this description if it follows `last` in a dialog (RFC 3264 §8). `None`: its own one is right.
    fn origin_after<'d>(&'d self, last: &'d Self) -> Option<Origin<'d>> {
        let (local, before) = (self.origin()?, last.origin()?);
        if local.session == before.session && local.version > before.version {
            return None;
        }
        let is_content = |line: &&str| !is_origin(line);
        let is_changed = self.lines().filter(is_content).ne(last.lines().filter(is_content));
        let next = Origin { version: before.version.saturating_add(is_changed.into()), ..before };
        (next != local).then_some(next)
    }

    fn with_origin(&self, origin: &Origin<'_>) -> Self {
        let Origin { session: [name, id, network, family, address], version } = origin;
        let written = format!("o={name} {id} {version} {network} {family} {address}\r\n");
        Self(self.lines().map(|line| if is_origin(line) { &written } else { line }).collect())
    }
}

/// An `o=` line (RFC 8866 §5.2).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Origin<'d> {
    /// The other five fields.
    pub session: [&'d str; 5],
    pub version: u128,
}

impl<'d> Origin<'d> {
    fn read(line: &'d str) -> Option<Self> {
        let fields: Vec<&str> = line.strip_prefix("o=")?.split_ascii_whitespace().collect();
        let [name, id, version, network, family, address] = fields[..] else { return None };
        Some(Self { session: [name, id, network, family, address], version: version.parse().ok()? })
    }
}

/// An `m=` line (RFC 8866 §5.14).
struct Stream<'d> {
    media: &'d str,
    port: &'d str,
    profile: &'d str,
    formats: &'d str,
}

impl<'d> Stream<'d> {
    fn read(line: &'d str) -> Option<Self> {
        let mut fields = line.strip_prefix("m=")?.trim_ascii_end().splitn(4, ' ');
        let mut next = || fields.next().unwrap_or_default();
        Some(Self { media: next(), port: next(), profile: next(), formats: next() })
    }

    fn is_encrypted(&self) -> bool {
        self.profile.to_ascii_uppercase().contains("SAVP")
    }

    fn disabled(&self) -> String {
        format!("m={} 0 {} {}\r\n", self.media, self.profile, self.formats)
    }
}

/// One character for each byte.
pub(super) fn as_text(bytes: &[u8]) -> Cow<'_, str> {
    encoding_rs::mem::decode_latin1(bytes)
}

fn begins(line: &str, starts: &[&str]) -> bool {
    let line = line.trim_ascii_start().as_bytes();
    starts.iter().any(|start| line.get(..start.len()).is_some_and(|found| found.eq_ignore_ascii_case(start.as_bytes())))
}

fn is_origin(line: &str) -> bool {
    line.starts_with("o=")
}

fn is_key(line: &str) -> bool {
    // RFC 5939 §3.4.1: `a=acap:1 crypto:1 ...`.
    let is_wrapped =
        || line.split_ascii_whitespace().nth(1).is_some_and(|name| begins(name, &["crypto:", "key-mgmt:"]));
    begins(line, &KEYS) || begins(line, &["a=acap:"]) && is_wrapped()
}

/// Whether a body of any type has a media key, or is compressed and so cannot be examined.
pub(super) fn may_have_key(message: &Message) -> bool {
    let is_compressed = message.headers.get("Content-Encoding").is_some();
    !message.body.is_empty() && (is_compressed || Description::read(&message.body).has_key())
}

/// Whether the message offers media, and all of it encrypted (RFC 4568). A peer without the key cannot accept that.
pub fn is_only_encrypted(message: &Message) -> bool {
    let descriptions: Vec<Description> =
        places(message).into_iter().map(|place| Description::read(&message.body[place])).collect();
    let mut streams = descriptions.iter().flat_map(Description::streams).filter(|stream| stream.port != "0").peekable();
    streams.peek().is_some() && streams.all(|stream| stream.is_encrypted())
}

/// The answer that rejects each stream of the offer in a message. `None`: it has no offer.
pub fn rejection(offer: &Message) -> Option<Bytes> {
    Description::of(offer).map(|offer| offer.rejection().to_bytes())
}

/// Removes the media keys from each description in the body (RFC 4568 §8.3).
pub fn remove_keys(message: &mut Message) {
    edit(message, Description::without_keys);
}

/// Gives the body the origin of the `last` description in its dialog, with the next version if it differs.
pub fn continue_origin(message: &mut Message, last: &Description) {
    let Some(local) = Description::of(message) else { return };
    if let Some(origin) = local.origin_after(last) {
        edit(message, |description| Some(description.with_origin(&origin)));
    }
}

/// Replaces each description for which `change` returns another one.
fn edit(message: &mut Message, change: impl Fn(&Description) -> Option<Description>) {
    let mut body = Vec::new();
    let mut copied = 0;
    for place in places(message) {
        let Some(changed) = change(&Description::read(&message.body[place.clone()])) else { continue };
        let changed = changed.to_bytes();
        body.extend(with_length(&message.body[copied..place.start], changed.len()));
        body.extend_from_slice(&changed);
        copied = place.end;
    }
    if copied > 0 {
        body.extend_from_slice(&message.body[copied..]);
        message.body = body.into();
    }
}

/// Corrects the Content-Length of a part, if it has one. `before`: the bytes that end with the part's headers.
fn with_length(before: &[u8], length: usize) -> Bytes {
    let before = Description::read(before);
    let mut lines: Vec<&str> = before.lines().collect();
    let written;
    let mut head = lines.iter_mut().rev().take_while(|line| !line.starts_with("--"));
    if let Some(line) = head.find(|line| begins(line, &["Content-Length:"])) {
        // With another line end, the headers could end earlier, and what follows would pass unseen.
        written = format!("Content-Length: {length}{}", if line.ends_with("\r\n") { "\r\n" } else { "\n" });
        *line = &written;
    }
    Description(lines.concat()).to_bytes()
}

/// Where the body has descriptions, in order.
fn places(message: &Message) -> Vec<Range<usize>> {
    let mut found = Vec::new();
    find(message.headers.get("Content-Type").unwrap_or_default(), &message.body, 0, &mut found);
    let start = |part: &[u8]| part.as_ptr().addr() - message.body.as_ptr().addr();
    found.into_iter().map(|part| start(part)..start(part) + part.len()).collect()
}

/// A body without a type, or with parts that cannot be separated, counts as a description. So no key passes unseen.
fn find<'b>(content_type: &str, body: &'b [u8], depth: usize, found: &mut Vec<&'b [u8]>) {
    let is_multipart = begins(content_type, &["multipart/"]);
    if is_multipart
        && depth < DEPTH_MAX
        && let Some(parts) = parts(content_type, body)
    {
        parts.iter().for_each(|part| find(part.content_type, part.body, depth + 1, found));
    } else if !body.is_empty() && (is_multipart || content_type.is_empty() || is_description(content_type)) {
        found.push(body);
    }
}

fn is_description(content_type: &str) -> bool {
    begins(content_type, &[SDP_TYPE, "application/trickle-ice-sdpfrag"])
}

// The session as one peer has received it from the gateway (RFC 3264 §8).

/// The session descriptions that the gateway has sent in one dialog. A transfer changes their author, which the peer
/// must not notice. Empty after a takeover by a node that cannot decrypt them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Described {
    last: Description,
    /// The description that stays valid if `last` is an offer that the peer has not accepted.
    #[serde(default, skip_serializing_if = "Description::is_empty")]
    before_offer: Description,
}

impl Described {
    /// `invite`: ours, which begins the dialog.
    pub fn by(invite: &Message) -> Self {
        Self { last: Description::of(invite).unwrap_or_default(), ..Self::default() }
    }

    pub fn is_empty(&self) -> bool {
        self.last.is_empty()
    }

    pub fn has_key(&self) -> bool {
        self.last.has_key() || self.before_offer.has_key()
    }

    /// The peer's view of the other party.
    pub fn in_force(&self) -> Option<&Description> {
        [&self.before_offer, &self.last].into_iter().find(|description| !description.is_empty())
    }

    /// Gives an offer or answer the origin of this dialog, and stores it. Call it just before the message is sent.
    pub fn send(&mut self, message: &mut Message) {
        let is_info = || message.headers.cseq().is_ok_and(|cseq| cseq.method == "INFO");
        if message.body.is_empty() || is_info() || message.status().is_some_and(|status| status >= 300) {
            return;
        }
        if !self.is_empty() {
            continue_origin(message, &self.last);
        }
        let Some(description) = Description::of(message) else { return };
        let before = std::mem::replace(&mut self.last, description);
        match message.method() {
            Some("INVITE" | "UPDATE") if self.before_offer.is_empty() => self.before_offer = before,
            Some("INVITE" | "UPDATE") => {}
            _ => self.accepted(),
        }
    }

    /// The peer has answered our offer.
    pub fn accepted(&mut self) {
        self.before_offer = Description::default();
    }

    /// Puts the description that is in force into a message, if there is one.
    pub fn repeat(&mut self, message: &mut Message) {
        if let Some(description) = self.in_force() {
            description.put_into(message);
            self.send(message);
        }
    }
}
