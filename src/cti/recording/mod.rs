//! Recordings: the messages of a link as they were on the wire, with substitutes for all that is personal.
//!
//! A file has one [`Entry`] in each line. [`Recorder`] makes them from bytes, and [`replay`] gives them to a driver.

mod replay;
mod substitutes;
#[cfg(test)]
mod tests;

use lyncpin_config::{Cti, PhoneSystem};
use serde::{Deserialize, Serialize};

pub use self::replay::{Replayed, replay};
use self::substitutes::Substitutes;
use crate::csta::frame::{self, FrameReader};

pub const RECORDING_S_MAX: u64 = 600;
pub const RECORDING_BYTES_MAX: usize = 20_000_000;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// Since the beginning.
    pub ms: u64,
    pub kind: Kind,
    /// The invoke id in the header of a CSTA frame.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub invoke: Option<u16>,
    pub text: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    /// The first line, with the scheme of the link and Lyncpin's version.
    Begun,
    /// The link has a new connection.
    Connected,
    FromPbx,
    ToPbx,
    FromClient,
    ToClient,
    /// Bytes were no frame, and are left out.
    Skipped,
    /// The last line, with the reason.
    Ended,
}

impl Entry {
    pub fn new(ms: u64, kind: Kind, text: impl Into<String>) -> Self {
        Self { ms, kind, invoke: None, text: text.into() }
    }
}

/// Asks the Cisco connector for the events of its library. No request has this invoke id, so the answer is ignored.
pub fn request_for_library_events() -> Vec<u8> {
    frame::encode(0, b"<ReportLibraryEvents/>").expect("it is short")
}

/// Turns the bytes of one link and its clients into entries.
pub struct Recorder {
    scheme: &'static str,
    received: Unfinished,
    sent: Unfinished,
    substitutes: Substitutes,
}

/// The beginning of a message whose end has not arrived.
#[derive(Default)]
struct Unfinished {
    frames: FrameReader,
    lines: Vec<u8>,
}

impl Unfinished {
    /// The messages that these bytes complete.
    fn ending_with(&mut self, end: &str, bytes: &[u8]) -> Vec<String> {
        let searched = self.lines.len().saturating_sub(end.len());
        self.lines.extend_from_slice(bytes);
        let Some(last) = memchr::memmem::rfind(&self.lines[searched..], end.as_bytes()) else { return Vec::new() };
        let whole = Vec::from_iter(self.lines.drain(..searched + last + end.len()));
        String::from_utf8_lossy(&whole).split_inclusive(end).map(str::to_owned).collect()
    }
}

impl Recorder {
    pub fn new(link: &Cti) -> Self {
        let (received, sent, substitutes) = Default::default();
        Self { scheme: link.address.system.facts().scheme, received, sent, substitutes }
    }

    pub fn first_entry(&self) -> Entry {
        Entry::new(0, Kind::Begun, format!("{} {}", self.scheme, env!("CARGO_PKG_VERSION")))
    }

    /// A client's bytes are one message. Those of the link may be split in any way.
    pub fn record(&mut self, ms: u64, kind: Kind, bytes: &[u8]) -> Vec<Entry> {
        let Self { scheme, received, sent, substitutes } = self;
        let entry = |text: String| Entry::new(ms, kind, text);
        let unfinished = match kind {
            Kind::FromPbx => received,
            Kind::ToPbx => sent,
            Kind::FromClient | Kind::ToClient => {
                return vec![entry(substitutes.in_sip(&String::from_utf8_lossy(bytes)))];
            }
            _ => {
                (*received, *sent) = Default::default();
                return vec![entry(String::new())];
            }
        };
        if *scheme == PhoneSystem::Asterisk.facts().scheme {
            let blocks = unfinished.ending_with("\r\n\r\n", bytes);
            return blocks.iter().map(|block| entry(substitutes.in_headers(block))).collect();
        }
        if *scheme == PhoneSystem::Icws.facts().scheme {
            return unfinished.ending_with("\n", bytes).iter().map(|line| entry(substitutes.in_json(line))).collect();
        }
        let Ok(frames) = unfinished.frames.received(bytes) else {
            *unfinished = Unfinished::default();
            return vec![Entry::new(ms, Kind::Skipped, format!("{} bytes", bytes.len()))];
        };
        let mut document = |body: &[u8]| entry(substitutes.in_xml(&String::from_utf8_lossy(body)));
        frames.iter().map(|frame| Entry { invoke: Some(frame.invoke), ..document(&frame.body) }).collect()
    }
}
