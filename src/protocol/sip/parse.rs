//! Parses start line and headers (RFC 3261 §7).

use std::borrow::Cow;

use memchr::{memchr, memmem};

use super::header::HEADERS_BYTES_MAX;
use super::text::{has_stray_control, is_blank, is_token};
use super::{Headers, Message, StartLine};

/// Length of the head, its empty line included; `None` when the empty line is missing.
pub(super) fn head_bytes(bytes: &[u8]) -> Option<usize> {
    memmem::find(bytes, b"\r\n\r\n").map(|at| at + 4)
}

/// Reads a head that ends with its empty line.
pub(super) fn head(head: &[u8], headers_max: usize) -> Result<(StartLine, Headers), Malformed> {
    if head.len() > HEADERS_BYTES_MAX {
        return Err(Malformed::TooManyHeaders { max: headers_max });
    }
    let text = std::str::from_utf8(head).map_err(|_| Malformed::NotUtf8)?;
    let mut lines = Lines { rest: text, number: 0 };
    let (first, number) = lines.next().ok_or(Malformed::StartLine)??;
    if has_stray_control(first.as_bytes()) {
        return Err(Malformed::Control { line: number });
    }
    let start = start_line(first)?;
    let mut headers = Headers::with_capacity(text.len() - first.len());
    let mut unfolded = String::new();
    let mut lines = lines.peekable();
    while let Some(line) = lines.next() {
        let (line, number) = line?;
        if line.is_empty() {
            break;
        }
        if line.starts_with([' ', '\t']) {
            // This can only be a fold of the start line. The loop below reads all other folds.
            return Err(Malformed::LineEnd { line: number });
        }
        let mut whole = line;
        while let Some(Ok((next, next_number))) = lines.peek().copied() {
            if !next.starts_with([' ', '\t']) {
                break;
            }
            let more = next.trim_matches([' ', '\t']);
            if more.is_empty() {
                return Err(Malformed::LineEnd { line: next_number });
            }
            if unfolded.is_empty() {
                unfolded.push_str(line);
            }
            unfolded.truncate(unfolded.trim_end_matches([' ', '\t']).len());
            unfolded.push(' ');
            unfolded.push_str(more);
            lines.next();
        }
        if !unfolded.is_empty() {
            whole = &unfolded;
        }
        if headers.len() == headers_max {
            return Err(Malformed::TooManyHeaders { max: headers_max });
        }
        headers.append_line(whole, number)?;
        unfolded.clear();
    }
    Ok((start, headers))
}

/// Physical lines without their CRLF, counted from 1.
struct Lines<'a> {
    rest: &'a str,
    number: usize,
}

impl<'a> Iterator for Lines<'a> {
    type Item = Result<(&'a str, usize), Malformed>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.rest.is_empty() {
            return None;
        }
        self.number += 1;
        let bad = Malformed::LineEnd { line: self.number };
        let Some(feed) = memchr(b'\n', self.rest.as_bytes()) else {
            self.rest = "";
            return Some(Err(bad));
        };
        let (line, rest) = self.rest.split_at(feed + 1);
        self.rest = rest;
        let Some(line) = line.strip_suffix("\r\n").filter(|line| memchr(b'\r', line.as_bytes()).is_none()) else {
            return Some(Err(bad));
        };
        Some(Ok((line, self.number)))
    }
}

fn start_line(line: &str) -> Result<StartLine, Malformed> {
    let is_version = |text: &str| text.eq_ignore_ascii_case("SIP/2.0");
    if line.as_bytes().get(..4).is_some_and(|prefix| prefix.eq_ignore_ascii_case(b"SIP/")) {
        let (version, rest) = line.split_once(' ').ok_or(Malformed::StartLine)?;
        if !is_version(version) {
            return Err(Malformed::Version);
        }
        let (status, reason) = rest.split_once(' ').unwrap_or((rest, ""));
        if status.len() != 3 || !status.bytes().all(|byte| byte.is_ascii_digit()) {
            return Err(Malformed::StartLine);
        }
        let status = status.parse().map_err(|_| Malformed::StartLine)?;
        if !(100..700).contains(&status) {
            return Err(Malformed::StartLine);
        }
        return Ok(StartLine::Response { status, reason: reason.to_owned() });
    }
    let (method, rest) = line.split_once(' ').ok_or(Malformed::StartLine)?;
    let (uri, version) = rest.rsplit_once(' ').ok_or(Malformed::StartLine)?;
    let broken = |byte: u8| is_blank(byte) || byte < 0x20 || matches!(byte, 0x7f | b'<' | b'>' | b'"');
    if !is_token(method) || uri.is_empty() || uri.bytes().any(broken) {
        return Err(Malformed::StartLine);
    }
    if !is_version(version) {
        let is_sip = version.len() > 4 && version.as_bytes()[..4].eq_ignore_ascii_case(b"SIP/");
        return Err(if is_sip { Malformed::Version } else { Malformed::StartLine });
    }
    Ok(StartLine::Request { method: method.to_owned(), uri: uri.to_owned() })
}

// Heads that are not UTF-8. Many phone systems write names in ISO 8859-1, against RFC 3261 §7.

/// The head in UTF-8. Each byte that is not UTF-8 is read as ISO 8859-1; a control character becomes U+FFFD.
pub(super) fn latin1_to_utf8(head: &[u8]) -> Cow<'_, str> {
    if let Ok(text) = std::str::from_utf8(head) {
        return Cow::Borrowed(text);
    }
    let printable = |byte: &u8| Some(char::from(*byte)).filter(|c| !c.is_control()).unwrap_or('\u{fffd}');
    head.utf8_chunks().flat_map(|chunk| chunk.valid().chars().chain(chunk.invalid().iter().map(printable))).collect()
}

/// Rejects a converted message if the conversion may have changed a value that the peer compares byte for byte.
pub(super) fn check_identifiers(message: &Message) -> Result<(), Malformed> {
    let headers = &message.headers;
    let (from, to) = (headers.from()?, headers.to()?);
    let identifiers = [message.request_uri(), headers.get("Call-ID"), from.tag(), to.tag()];
    let is_unchanged = identifiers.into_iter().flatten().chain(headers.fields("Via")).all(str::is_ascii);
    if is_unchanged { Ok(()) } else { Err(Malformed::NotUtf8) }
}

/// The message, or a part of it, is not valid SIP. The error never contains received text, so it can be logged
/// and sent back. The flow answers [`Malformed::status`] if possible; a malformed response is dropped (RFC 3261
/// §16.7, §18.1.2).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
pub enum Malformed {
    #[error("no empty line ends the header")]
    HeadUnended,
    /// Not `Method SP Request-URI SP SIP-Version` nor `SIP-Version SP 3DIGIT SP Reason` (RFC 3261 §7.1, §7.2).
    #[error("the start line is neither a request's nor a response's")]
    StartLine,
    #[error("the SIP version is not 2.0")]
    Version,
    /// A bare CR or LF, or a folded line that another parser could read as the end of the header.
    #[error("line {line} does not end as SIP lines do")]
    LineEnd { line: usize },
    /// No colon, an empty name, or a name that is not a token.
    #[error("line {line} has no header name")]
    HeaderName { line: usize },
    /// A control byte that is not escaped by a backslash (RFC 3261 §25.1, TEXT-UTF8char).
    #[error("line {line} holds a control character")]
    Control { line: usize },
    /// Text that is not UTF-8 cannot be compared, logged or copied reliably, so it is rejected (RFC 3261 §7).
    /// A flow converts it, unless it is in an identifier.
    #[error("the header is not UTF-8")]
    NotUtf8,
    #[error("more than {max} header fields")]
    TooManyHeaders { max: usize },
    #[error("the body is shorter than its Content-Length")]
    BodyShort,
    #[error("no {name}")]
    Missing { name: &'static str },
    #[error("more than one {name}")]
    Repeated { name: &'static str },
    #[error("{name} cannot be read")]
    Value { name: &'static str },
    /// RFC 3261 §8.2.2, §20.16: a request and its CSeq have the same method.
    #[error("the CSeq names another method")]
    MethodMismatch,
    #[error("not a URI")]
    Uri,
    #[error("not a name-addr or addr-spec")]
    NameAddr,
}

impl Malformed {
    /// The status to answer: 505 for another SIP version, else 400 (RFC 3261 §21.4.1, §21.5.6).
    pub fn status(self) -> u16 {
        match self {
            Self::Version => 505,
            _ => 400,
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::sip::Malformed;
    use crate::sip::stream::{Frame, Framer};

    /// The frame of a response in which `^` stands for these bytes.
    fn framed(text: &str, replacement: &str, bytes: &[u8]) -> Frame {
        let response = "SIP/2.0 200 OK\r\nVia: SIP/2.0/TCP a;branch=z9hG4bK1\r\nFrom: <sip:a>;tag=1\r\n\
                        To: \"Bob\" <sip:b>;tag=2\r\nCall-ID: c\r\nCSeq: 1 INVITE\r\nl: 0\r\n\r\n";
        let response = response.replace(text, replacement);
        let mut framer = Framer::default();
        framer.push(&response.split('^').map(str::as_bytes).collect::<Vec<_>>().join(bytes));
        framer.next_frame().expect("its end is known").expect("it is complete")
    }

    #[test]
    fn a_name_in_iso_8859_1_is_converted() {
        for (bytes, name) in [(&b"\xfc"[..], "Müller"), (b"\xc3\xa9\xfc", "Méüller"), (b"\x85", "M\u{fffd}ller")] {
            let Frame::Message(message) = framed("Bob", "M^ller", bytes) else { panic!("{name} is dropped") };
            assert_eq!(message.headers.get("To"), Some(format!("\"{name}\" <sip:b>;tag=2").as_str()));
        }
        assert!(matches!(framed("OK", "Gespr^ch", b"\xe4"), Frame::Message(_)));
    }

    #[test]
    fn an_identifier_is_never_converted() {
        for (text, replacement) in [("Call-ID: c", "Call-ID: ^"), ("tag=2", "tag=\"^\""), ("bK1", "bK1;x=\"^\"")] {
            let malformed = Frame::Malformed { error: Malformed::NotUtf8, reply: None };
            assert_eq!(framed(text, replacement, b"\xfc"), malformed, "{replacement}");
        }
    }
}
