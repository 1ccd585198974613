//! Cuts a byte stream into messages by Content-Length (RFC 3261 §18.3), with limits.
//!
//! If another parser could see the end of a message elsewhere, the stream is closed, so that no bytes can pass
//! as a different message.

use std::borrow::Cow;
use std::fmt;

use bytes::{Buf, Bytes, BytesMut};
use memchr::memchr;

use super::text::{is_blank, is_token_byte, number};
use super::{Malformed, Message, parse, reason_of, reply};

/// The next part of the stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Frame {
    /// A message that passed [`Message::check`]. Names in ISO 8859-1 were converted to UTF-8.
    Message(Box<Message>),
    /// A double CRLF between messages (RFC 5626 §3.5.1 ping): the flow answers a single CRLF. A single CRLF is skipped.
    Ping,
    /// A message that cannot be used but has a known end: the flow sends the reply, if there is one, and continues.
    Malformed { error: Malformed, reply: Option<Box<Message>> },
}

/// Limits of one flow; every one is named in the configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Start line and headers with the empty line.
    pub head_bytes_max: usize,
    pub headers_max: usize,
    pub body_bytes_max: usize,
}

impl Default for Limits {
    fn default() -> Self {
        Self { head_bytes_max: 32 * 1024, headers_max: 256, body_bytes_max: 64 * 1024 }
    }
}

/// Why the stream cannot continue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
pub enum StreamFault {
    /// A bare CR or LF, or a folded line that could be the header's end.
    #[error("a line does not end as SIP lines do")]
    LineEnd,
    /// The first line is not SIP: the peer uses another protocol, or the end of the last message was not where
    /// we expected it.
    #[error("not SIP")]
    NotSip,
    #[error("the header is longer than {max} bytes")]
    HeadTooLong { max: usize },
    /// Known from the header alone: no byte of the body has been buffered.
    #[error("the body is longer than {max} bytes")]
    BodyTooLong { max: usize },
    /// Not 1*DIGIT up to 2^31 - 1, or a header that another parser could read as Content-Length.
    #[error("Content-Length cannot be read")]
    Length,
    #[error("two Content-Lengths that differ")]
    LengthsDiffer,
    /// A Content-Type announces a body. Without one, a missing Content-Length is taken as 0, as most servers do.
    #[error("Content-Length is missing")]
    LengthMissing,
}

impl StreamFault {
    /// The status of [`FrameError::reply`]: RFC 3261 §21.4.1, §21.4.11, §21.5.7.
    pub fn status(self) -> u16 {
        match self {
            Self::HeadTooLong { .. } => 513,
            Self::BodyTooLong { .. } => 413,
            _ => 400,
        }
    }
}

/// The stream cannot continue: send the reply, if there is one, and close.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FrameError {
    pub fault: StreamFault,
    reply: Option<Box<Message>>,
}

impl FrameError {
    /// The 400, 413 or 513 to send before closing; `None` if the headers that it must copy are not readable.
    pub fn reply(&self) -> Option<&Message> {
        self.reply.as_deref()
    }
}

impl fmt::Display for FrameError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.fault.fmt(f)
    }
}

impl std::error::Error for FrameError {}

/// Splits received bytes into frames. It holds no memory while idle.
///
/// After every [`Framer::push`], call [`Framer::next_frame`] until it returns `None`. The buffer then holds
/// less than one message within the limits.
#[derive(Debug, Default)]
pub struct Framer {
    limits: Limits,
    /// Begins with the first byte of a message, or is empty.
    buffer: BytesMut,
    progress: Progress,
    closed: Option<FrameError>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Progress {
    /// Between messages. `of_ping`: how many bytes of a double CRLF were received and dropped.
    Between {
        of_ping: usize,
    },
    Head(HeadScan),
    /// The head is complete, the body is not.
    Body {
        head_bytes: usize,
        body_bytes: usize,
    },
}

/// Progress in a head: its complete lines end at `lines_end`, and there is no LF from there to `scanned`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct HeadScan {
    lines: usize,
    lines_end: usize,
    scanned: usize,
}

impl Default for Progress {
    fn default() -> Self {
        Self::Between { of_ping: 0 }
    }
}

impl Framer {
    pub fn new(limits: Limits) -> Self {
        Self { limits, ..Self::default() }
    }

    /// Adds received bytes. After an error they are dropped.
    pub fn push(&mut self, bytes: &[u8]) {
        if self.closed.is_none() {
            self.buffer.extend_from_slice(bytes);
        }
    }

    /// The next frame, if it is complete. After an `Err` the flow must be closed; `FrameError::reply` is the
    /// response to send before that, if there is one. Further calls return the same error.
    pub fn next_frame(&mut self) -> Result<Option<Frame>, FrameError> {
        if let Some(error) = &self.closed {
            return Err(error.clone());
        }
        let result = self.advance();
        if self.buffer.is_empty() {
            self.buffer = BytesMut::new();
        }
        result.map_err(|fault| {
            let error = FrameError { fault, reply: self.closing_response(fault) };
            self.buffer = BytesMut::new();
            self.progress = Progress::default();
            self.closed = Some(error.clone());
            error
        })
    }

    /// Whether a message has begun and is not complete: the flow's header time-out runs.
    pub fn is_mid_message(&self) -> bool {
        !self.buffer.is_empty()
    }

    /// Whether nothing is buffered; an idle framer holds no heap memory.
    pub fn is_idle(&self) -> bool {
        self.buffer.is_empty()
    }

    /// Allocated size of the buffer, for metrics and for tests of its limit.
    pub fn buffer_bytes(&self) -> usize {
        self.buffer.capacity()
    }

    fn advance(&mut self) -> Result<Option<Frame>, StreamFault> {
        loop {
            match self.progress {
                Progress::Between { of_ping } => match self.skip_line_ends(of_ping)? {
                    Skipped::Ping => return Ok(Some(Frame::Ping)),
                    Skipped::All => return Ok(None),
                    Skipped::ToMessage => self.progress = Progress::Head(HeadScan::default()),
                },
                Progress::Head(scan) => match self.scan_head(scan)? {
                    Some(head_bytes) => {
                        let body_bytes = content_length(&self.buffer[..head_bytes], &self.limits)?;
                        self.progress = Progress::Body { head_bytes, body_bytes };
                    }
                    None => return Ok(None),
                },
                Progress::Body { head_bytes, body_bytes } => {
                    let total = head_bytes + body_bytes;
                    if self.buffer.len() < total {
                        return Ok(None);
                    }
                    let frame = self.cut(head_bytes, body_bytes);
                    self.buffer.advance(total);
                    self.progress = Progress::default();
                    return Ok(Some(frame));
                }
            }
        }
    }

    /// Drops CRLFs between messages. Of an incomplete double CRLF, only the number of bytes is kept.
    fn skip_line_ends(&mut self, mut of_ping: usize) -> Result<Skipped, StreamFault> {
        let mut taken = 0;
        let skipped = loop {
            let Some(&byte) = self.buffer.get(taken) else { break Skipped::All };
            if byte == b"\r\n\r\n"[of_ping] {
                taken += 1;
                of_ping += 1;
                if of_ping == 4 {
                    of_ping = 0;
                    break Skipped::Ping;
                }
            } else if of_ping % 2 == 1 || matches!(byte, b'\r' | b'\n') {
                return Err(StreamFault::LineEnd);
            } else if is_token_byte(byte) {
                break Skipped::ToMessage;
            } else {
                return Err(StreamFault::NotSip);
            }
        };
        self.buffer.advance(taken);
        self.progress = Progress::Between { of_ping };
        Ok(skipped)
    }

    /// Checks each new line once. Returns the length of the head when its empty line was received.
    fn scan_head(&mut self, mut scan: HeadScan) -> Result<Option<usize>, StreamFault> {
        let max = self.limits.head_bytes_max;
        let mut head_bytes = None;
        let mut fault = None;
        while let Some(feed) = memchr(b'\n', &self.buffer[scan.scanned..]) {
            let end = scan.scanned + feed + 1;
            if end > max {
                break;
            }
            let line = &self.buffer[scan.lines_end..end];
            fault = line_fault(line, scan.lines);
            if fault.is_some() {
                break;
            }
            let is_last = line == b"\r\n";
            scan = HeadScan { lines: scan.lines + 1, lines_end: end, scanned: end };
            if is_last {
                head_bytes = Some(end);
                break;
            }
        }
        if head_bytes.is_none() && fault.is_none() {
            scan.scanned = self.buffer.len();
            fault = (self.buffer.len() > max).then_some(StreamFault::HeadTooLong { max });
        }
        self.progress = Progress::Head(scan);
        fault.map_or(Ok(head_bytes), Err)
    }

    fn cut(&self, head_bytes: usize, body_bytes: usize) -> Frame {
        let head = &self.buffer[..head_bytes];
        let text = parse::latin1_to_utf8(head);
        let parsed = parse::head(text.as_bytes(), self.limits.headers_max).and_then(|(start, headers)| {
            // The body is copied, so that a stored message does not keep the flow's buffer in memory.
            let body = Bytes::copy_from_slice(&self.buffer[head_bytes..head_bytes + body_bytes]);
            let message = Message { start, headers, body };
            message.headers.content_length()?;
            message.check()?;
            if let Cow::Owned(_) = text {
                parse::check_identifiers(&message)?;
            }
            Ok(message)
        });
        match parsed {
            Ok(message) => Frame::Message(Box::new(message)),
            Err(error) => {
                let status = error.status();
                let reply = reply::refusal(head, status, format!("{}: {error}", reason_of(status)));
                Frame::Malformed { error, reply }
            }
        }
    }

    /// The response before closing, made from the complete lines of the head.
    fn closing_response(&self, fault: StreamFault) -> Option<Box<Message>> {
        let lines_end = match self.progress {
            Progress::Between { .. } => return None,
            Progress::Head(scan) => scan.lines_end,
            Progress::Body { head_bytes, .. } => head_bytes,
        };
        let status = fault.status();
        reply::refusal(&self.buffer[..lines_end], status, format!("{}: {fault}", reason_of(status)))
    }
}

enum Skipped {
    Ping,
    All,
    ToMessage,
}

/// The fault of a line, which includes its LF. `lines_before`: the number of lines before it in the head.
fn line_fault(line: &[u8], lines_before: usize) -> Option<StreamFault> {
    let Some(content) = line.strip_suffix(b"\r\n").filter(|content| memchr(b'\r', content).is_none()) else {
        return Some(StreamFault::LineEnd);
    };
    let is_fold = content.first().is_some_and(|byte| is_blank(*byte));
    if lines_before == 0 {
        return (!could_start(content)).then_some(StreamFault::NotSip);
    }
    (is_fold && (lines_before == 1 || content.iter().all(|byte| is_blank(*byte)))).then_some(StreamFault::LineEnd)
}

/// Whether a line looks like a start line: `SIP/...` first, or a method first and `SIP/...` last. A line of a
/// body or header, read after a wrong Content-Length, does not.
fn could_start(line: &[u8]) -> bool {
    let is_version = |word: &[u8]| word.get(..4).is_some_and(|prefix| prefix.eq_ignore_ascii_case(b"SIP/"));
    let mut words = line.split(|byte| is_blank(*byte)).filter(|word| !word.is_empty());
    let first = words.next().unwrap_or_default();
    is_version(first) || (first.iter().copied().all(is_token_byte) && words.next_back().is_some_and(is_version))
}

// Finds the end of a message on a stream: reads Content-Length from the raw bytes, before all else (RFC 3261
// §18.3, §20.14).
//
// It is read apart from the other headers. A message with broken headers then still has a known end, and its
// flow can continue. A header that another parser could read as a Content-Length is rejected.

/// Length of the body, as announced by a complete head. The framer has checked that lines end in CRLF and that
/// no fold is blank.
pub(super) fn content_length(head: &[u8], limits: &Limits) -> Result<usize, StreamFault> {
    let mut declared = None;
    let mut has_type = false;
    let mut lines = Fields { rest: head };
    lines.next();
    for field in lines {
        let name_end =
            memchr(b':', field).unwrap_or_else(|| field.iter().position(|b| is_blank(*b)).unwrap_or(field.len()));
        let name = field[..name_end].trim_ascii_end();
        if folds(field).any(|fold| is_length(fold[..memchr(b':', fold).unwrap_or(0)].trim_ascii())) {
            return Err(StreamFault::Length);
        }
        if is_length(name) && field.get(name_end) == Some(&b':') {
            let value = std::str::from_utf8(&field[name_end + 1..]).map_err(|_| StreamFault::Length)?;
            let value = value.trim_matches([' ', '\t', '\r', '\n']);
            let bytes = number(value, i32::MAX as u32).ok_or(StreamFault::Length)? as usize;
            if declared.is_some_and(|declared| declared != bytes) {
                return Err(StreamFault::LengthsDiffer);
            }
            declared = Some(bytes);
        } else if name.eq_ignore_ascii_case(b"Content-Type") || name.eq_ignore_ascii_case(b"c") {
            has_type = true;
        } else if name.len() <= DISGUISE_BYTES_MAX && is_length_in_disguise(name) {
            return Err(StreamFault::Length);
        }
    }
    match declared {
        Some(bytes) if bytes > limits.body_bytes_max => Err(StreamFault::BodyTooLong { max: limits.body_bytes_max }),
        Some(bytes) => Ok(bytes),
        None if has_type => Err(StreamFault::LengthMissing),
        None => Ok(0),
    }
}

fn is_length(name: &[u8]) -> bool {
    name.eq_ignore_ascii_case(b"Content-Length") || name.eq_ignore_ascii_case(b"l")
}

fn is_length_in_disguise(name: &[u8]) -> bool {
    let plain = || name.iter().filter(|byte| is_token_byte(**byte)).map(u8::to_ascii_lowercase);
    plain().eq(*b"content-length") || plain().eq(*b"l")
}

/// The continuation lines of a field.
fn folds(field: &[u8]) -> impl Iterator<Item = &[u8]> {
    field.split_inclusive(|byte| *byte == b'\n').skip(1)
}

/// A longer name is not checked for a disguised Content-Length: no parser ignores that many bytes.
const DISGUISE_BYTES_MAX: usize = 64;

/// Header fields with their folds and the CRLFs between them.
struct Fields<'a> {
    rest: &'a [u8],
}

impl<'a> Iterator for Fields<'a> {
    type Item = &'a [u8];

    fn next(&mut self) -> Option<&'a [u8]> {
        let mut end = 0;
        loop {
            end += memchr(b'\n', &self.rest[end..])? + 1;
            if !self.rest.get(end).is_some_and(|byte| is_blank(*byte)) {
                break;
            }
        }
        let (field, rest) = self.rest.split_at(end);
        self.rest = rest;
        Some(field)
    }
}
