//! Gives the phone system's messages of a recording to its driver.
//!
//! A recording begins in the middle of a connection. So no request is repeated, and each phone that appears counts as
//! monitored. Answers of CSTA are decoded; those of Asterisk and PureConnect mean nothing without their request.

use lyncpin_config::{Cti, Secret};
use lyncpin_core::link::Received;
use lyncpin_protocol::csta::{Payload, decode};
use lyncpin_protocol::id::Timestamp;

use super::{Entry, Kind};
use crate::asterisk::AsteriskDriver;
use crate::csta::CstaDriver;
use crate::csta::frame::{self, EVENT_ID};
use crate::dmcc::DmccDriver;
use crate::icws::IcwsDriver;
use crate::{Driver, LinkBroken, Output};

/// The driver's timers run this long after the last message.
const LAST_MS: u64 = 3_000;

#[derive(Debug, Default, PartialEq, Eq)]
pub struct Replayed {
    /// Each event and answer, with its line in the recording.
    pub read: Vec<String>,
    /// The same for each message that cannot be read.
    pub unreadable: Vec<String>,
}

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line} is no entry of a recording")]
pub struct NoRecording {
    line: usize,
}

enum Player {
    Asterisk(Box<AsteriskDriver>),
    Icws(Box<IcwsDriver>),
    Csta(Box<dyn Driver>),
}

impl Player {
    fn of(first: &Entry) -> Option<Self> {
        let (link, password) = (Cti::default(), Secret::new(""));
        Some(match first.text.split(' ').next()? {
            "ami" => Self::Asterisk(Box::new(AsteriskDriver::new(&link, &password))),
            "icws" => Self::Icws(Box::new(IcwsDriver::new(&link))),
            "dmcc" => Self::Csta(Box::new(DmccDriver::new(&link, &password))),
            "csta" => Self::Csta(Box::new(CstaDriver::new(&link))),
            _ => return None,
        })
    }

    fn receive(&mut self, Entry { ms, invoke, text, .. }: &Entry) -> Result<Vec<Output>, LinkBroken> {
        match self {
            Self::Asterisk(driver) => driver.replay(text.as_bytes(), Timestamp(*ms)),
            Self::Icws(driver) => driver.replay(text.as_bytes(), Timestamp(*ms)),
            Self::Csta(driver) => {
                let frame = frame::encode(invoke.unwrap_or(EVENT_ID).min(EVENT_ID), text.as_bytes());
                driver.received(&frame.map_err(crate::EncodeError::from)?, Timestamp(*ms))
            }
        }
    }
}

impl Replayed {
    fn note(&mut self, line: usize, outputs: Result<Vec<Output>, LinkBroken>) {
        self.unreadable.extend(outputs.as_ref().err().map(|broken| format!("line {line}: {broken}")));
        for output in outputs.unwrap_or_default() {
            match output {
                Output::Received(Received::Event(event)) => self.read.push(format!("line {line}: {:?}", event.body)),
                Output::EventUnreadable { error, .. } => self.unreadable.push(format!("line {line}: {}", error.why)),
                _ => {}
            }
        }
    }

    fn note_answer(&mut self, line: usize, document: &str) {
        match decode(document.as_bytes()).map(|document| document.payload) {
            Ok(Payload::Outcome(outcome)) => self.read.push(format!("line {line}: {outcome:?}")),
            Err(error) if error.as_bad_parameter().is_some_and(|(root, _)| root.ends_with("Response")) => {
                self.unreadable.push(format!("line {line}: {error}"));
            }
            _ => {}
        }
    }
}

pub fn replay(recording: &str) -> Result<Replayed, NoRecording> {
    let lines = (1..).zip(recording.trim_start_matches('\u{feff}').lines()).filter(|(_, text)| !text.trim().is_empty());
    let read =
        |(line, text)| serde_json::from_str::<Entry>(text).map(|entry| (line, entry)).map_err(|_| NoRecording { line });
    let entries = lines.map(read).collect::<Result<Vec<_>, _>>()?;
    let new_player = || entries.first().and_then(|(_, first)| Player::of(first)).ok_or(NoRecording { line: 1 });
    let (mut player, mut replayed) = (new_player()?, Replayed::default());
    for (line, entry) in &entries {
        match entry.kind {
            Kind::Connected => player = new_player()?,
            Kind::FromPbx => {
                replayed.note(*line, player.receive(entry));
                if entry.invoke.is_some() {
                    replayed.note_answer(*line, &entry.text);
                }
            }
            _ => {}
        }
    }
    if let (Player::Asterisk(driver), Some((line, last))) = (&mut player, entries.last()) {
        replayed.note(*line, driver.replay(&[], Timestamp(last.ms).after_ms(LAST_MS)));
    }
    Ok(replayed)
}
