//! Collects the observations of a run in one list, on the run's clock.

use std::sync::Arc;

use lyncpin_lab::client::{self, Direction, FlowId, Tap};
use lyncpin_protocol::sip;
use parking_lot::{Mutex, MutexGuard};
use tokio::time::Instant;

use crate::history::convert::of_client;
use crate::history::{Entry, EntryKind, Message, Phase};

/// Locked because a client may report from any thread. A run has one thread.
pub struct Notes {
    began: Instant,
    entries: Mutex<Vec<Entry>>,
}

impl Notes {
    pub fn new() -> Arc<Self> {
        Arc::new(Self { began: Instant::now(), entries: Mutex::default() })
    }

    pub fn now_us(&self) -> u64 {
        self.at_us(Instant::now())
    }

    pub fn add(&self, kind: EntryKind) {
        self.add_at(Instant::now(), kind);
    }

    pub fn add_at(&self, at: Instant, kind: EntryKind) {
        self.lock().push(Entry { at_us: self.at_us(at), kind });
    }

    pub fn phase(&self, phase: Phase) {
        self.add(EntryKind::Phase { phase });
    }

    /// Removes and returns all entries so far.
    pub fn take(&self) -> Vec<Entry> {
        std::mem::take(&mut *self.lock())
    }

    fn at_us(&self, at: Instant) -> u64 {
        u64::try_from(at.saturating_duration_since(self.began).as_micros()).unwrap_or(u64::MAX)
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Entry>> {
        self.entries.lock()
    }
}

impl client::History for Notes {
    fn note(&self, entry: client::Entry) {
        let ended_us = match &entry.kind {
            client::EntryKind::Operation(operation) => operation.end_us,
            client::EntryKind::Event { at_us, .. } | client::EntryKind::Violation { at_us, .. } => *at_us,
        };
        // The entry has ended just now. The client uses the real clock, so its times are shifted to the run's.
        let ahead_us = ended_us - self.now_us();
        let entry = of_client(entry, |us| us.saturating_sub(ahead_us));
        self.lock().push(entry);
    }
}

impl Tap for Notes {
    fn saw(&self, direction: Direction, flow: FlowId, message: &sip::Message) {
        if let Some(message) = Message::of(direction, flow.0, message) {
            self.add(EntryKind::Message(message));
        }
    }
}
