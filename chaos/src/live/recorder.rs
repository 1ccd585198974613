//! Records the events of a run: one clock, one list.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Instant, SystemTime, UNIX_EPOCH};

use lyncpin_lab::client::{self, Direction, FlowId, RccUser, Tap};
use lyncpin_lab::workload::Results;
use lyncpin_protocol::sip::Message as SipMessage;
use parking_lot::Mutex;

pub use crate::history::convert::device_of;
use crate::history::convert::of_client;
use crate::history::{self, Done, Entry, EntryKind, Message, Phase};

/// Normal effects of a takeover: it skips numbers, and repeats messages that may not have arrived. The checks at
/// the end judge them. The progress line does not count them, because they would look like errors.
const OF_TAKEOVERS: [&str; 4] = ["CSeqGap", "CSeqRepeated", "CSeqBackwards", "AnswerRepeated"];

/// With more entries the run is invalid.
const ENTRIES_MAX: usize = 4_000_000;

pub struct Recorder {
    began: Instant,
    began_unix_us: u64,
    book: Mutex<Book>,
}

#[derive(Default)]
struct Book {
    entries: Vec<Entry>,
    lost: u64,
    counts: BTreeMap<&'static str, u64>,
}

impl Recorder {
    pub fn new() -> Arc<Self> {
        let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let (started_at, began_unix_us) = (Instant::now(), since.as_micros() as u64);
        Arc::new(Self { began: started_at, began_unix_us, book: Mutex::default() })
    }

    pub fn now_us(&self) -> u64 {
        self.began.elapsed().as_micros() as u64
    }

    pub fn at_us(&self, instant: Instant) -> u64 {
        instant.saturating_duration_since(self.began).as_micros() as u64
    }

    pub fn add(&self, kind: EntryKind) {
        self.add_at(self.now_us(), kind);
    }

    pub fn phase(&self, phase: Phase) {
        self.add(EntryKind::Phase { phase });
    }

    pub fn add_at(&self, at_us: u64, kind: EntryKind) {
        let mut book = self.book.lock();
        let count = match &kind {
            EntryKind::Operation(operation) => match operation.result {
                Done::Ok | Done::Failed(0, _) => "ok",
                Done::Failed(..) => "refused",
                Done::Unknown(_) => "unknown",
            },
            EntryKind::Event { .. } => "events",
            // By design while a node serves alone. The checks at the end judge that.
            EntryKind::Broke { rule, .. } if rule == "DialogDenied" => "lost dialogs",
            EntryKind::Broke { rule, .. } if !OF_TAKEOVERS.contains(&rule.as_str()) => "broken rules",
            EntryKind::Intruder { .. } => "intruders",
            _ => "",
        };
        *book.counts.entry(count).or_default() += 1;
        match book.entries.len() < ENTRIES_MAX {
            true => book.entries.push(Entry { at_us, kind }),
            false => book.lost += 1,
        }
    }

    /// One counter's value, for the progress line.
    pub fn count(&self, of: &'static str) -> u64 {
        self.book.lock().counts.get(of).copied().unwrap_or(0)
    }

    /// All entries so far, and how many were lost.
    pub fn take(&self) -> (Vec<Entry>, u64) {
        let mut book = self.book.lock();
        (std::mem::take(&mut book.entries), book.lost)
    }

    fn of_client(&self, unix_us: u64) -> u64 {
        unix_us.saturating_sub(self.began_unix_us)
    }
}

impl client::History for Recorder {
    fn note(&self, entry: client::Entry) {
        let Entry { at_us, kind } = of_client(entry, |unix_us| self.of_client(unix_us));
        self.add_at(at_us, kind);
    }
}

/// The clients record their requests themselves, see above.
impl Results for Recorder {
    fn signs_out(&self, user: &RccUser) {
        self.add(EntryKind::SignedOut { user: device_of(user.name()) });
    }

    fn signed_in(&self, user: &RccUser) {
        let (call_id, tag) = (user.call_id().to_string(), user.remote_tag().unwrap_or_default());
        self.add(EntryKind::SignedIn { user: device_of(user.name()), call_id, tag });
    }
}

/// Records the messages of one front end.
pub struct Wire {
    pub recorder: Arc<Recorder>,
    pub front_end: u64,
}

impl Tap for Wire {
    fn saw(&self, direction: Direction, flow: FlowId, message: &SipMessage) {
        if let Some(message) = Message::of(direction, self.front_end * 1_000_000 + flow.0, message) {
            self.recorder.add(EntryKind::Message(message));
        }
    }
}

/// The complete history, ready to be sealed.
pub fn seal(recorder: &Recorder, mut run: history::Run) -> history::History {
    let (entries, lost) = recorder.take();
    run.lost += lost;
    history::History::new(run, entries)
}
