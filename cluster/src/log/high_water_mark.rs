//! The high-water mark: the vote and the last entry that the store must contain, in a file beside it.
//!
//! sled opens a truncated or empty store without an error (measured). And if the last batch in the log's files is damaged,
//! it looks like one that a power cut has interrupted. A voter that trusted them would lose its vote and entries that it
//! had acknowledged.

use std::fs::{File, OpenOptions};
use std::io::{self, Read};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use super::store_folder::OpenError;
use crate::raft::{LogId, Vote};

const SLOT_BYTES: usize = 64;
const VERSION: u8 = 1;
/// Synced only now and then: if a power cut loses the newest mark, only damage of that moment is not detected.
const SYNC_EVERY: Duration = Duration::from_millis(100);
/// On a slow disk the pause is this many times the last sync. Otherwise every batch would wait for two syncs.
const DELAY_SYNCS: u32 = 20;

/// The highest state that the store has acknowledged.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct AcknowledgedState {
    /// Term and node of the vote.
    vote: Option<(u64, u64)>,
    /// The last entry: term and node it was proposed under, and index. With the index alone, an older copy of a log
    /// that was truncated and grew again would look newer.
    last: Option<(u64, u64, u64)>,
}

impl AcknowledgedState {
    pub(crate) fn of(vote: Option<Vote>, last: Option<LogId>) -> Self {
        Self {
            vote: vote.map(|vote| (vote.leader_id.term, vote.leader_id.node_id)),
            last: last.map(|id| (id.committed_leader_id().term, id.committed_leader_id().node_id, id.index())),
        }
    }

    pub(super) fn last_index(self) -> Option<u64> {
        self.last.map(|(_, _, index)| index)
    }
}

/// Two slots, written in turn: one of them is always whole.
#[derive(Debug)]
pub struct HighWaterMark(Mutex<State>);

#[derive(Debug)]
struct State {
    file: File,
    turn: u64,
    now: AcknowledgedState,
    next_sync: Instant,
}

impl HighWaterMark {
    /// For a new store, which has not acknowledged anything.
    pub(crate) fn create(path: &Path) -> io::Result<()> {
        let file = OpenOptions::new().write(true).create(true).truncate(true).open(path)?;
        file.write_all_at(
            &[encode(0, AcknowledgedState::default()), encode(1, AcknowledgedState::default())].concat(),
            0,
        )?;
        file.sync_all()
    }

    /// Damaged: neither slot can be read.
    pub(crate) fn open(path: &Path) -> Result<Self, OpenError> {
        let file = OpenOptions::new().read(true).write(true).open(path)?;
        let mut slots = Vec::new();
        (&file).take(2 * SLOT_BYTES as u64).read_to_end(&mut slots)?;
        match slots.as_chunks().0.iter().filter_map(decode).max_by_key(|(turn, _)| *turn) {
            Some((turn, now)) => {
                Ok(Self(Mutex::new(State { file, turn, now, next_sync: Instant::now() + SYNC_EVERY })))
            }
            None => Err(OpenError::Damaged("the mark file cannot be read".to_owned())),
        }
    }

    /// Whether the store contains everything that it has acknowledged.
    pub(crate) fn check(&self, vote: Option<Vote>, last: Option<LogId>) -> Result<(), OpenError> {
        let (promised, held) = (self.now(), AcknowledgedState::of(vote, last));
        if held.vote < promised.vote {
            return Err(OpenError::Damaged(format!("it voted {:?} and its store has {:?}", promised.vote, held.vote)));
        }
        if held.last < promised.last {
            return Err(OpenError::Damaged(format!(
                "it held entries up to {} and holds them up to {}",
                text(promised.last),
                text(held.last)
            )));
        }
        Ok(())
    }

    pub(crate) fn now(&self) -> AcknowledgedState {
        self.lock().now
    }

    /// Whether nothing was ever acknowledged.
    pub(crate) fn is_blank(&self) -> bool {
        self.now() == AcknowledgedState::default()
    }

    /// Call before a batch: the mark must not list entries or reserved terms that the batch removes.
    pub(crate) fn lower_to(&self, next: AcknowledgedState) -> io::Result<()> {
        let mut state = self.lock();
        let lowered = AcknowledgedState { vote: next.vote.min(state.now.vote), last: next.last.min(state.now.last) };
        if lowered == state.now {
            return Ok(());
        }
        state.write(lowered)?;
        state.sync()
    }

    /// Call after a batch.
    pub(crate) fn raise_to(&self, next: AcknowledgedState) -> io::Result<()> {
        let mut state = self.lock();
        if next != state.now {
            state.write(next)?;
        }
        if Instant::now() >= state.next_sync { state.sync() } else { Ok(()) }
    }

    pub(crate) fn sync(&self) -> io::Result<()> {
        self.lock().sync()
    }

    fn lock(&self) -> parking_lot::MutexGuard<'_, State> {
        self.0.lock()
    }
}

impl State {
    fn write(&mut self, next: AcknowledgedState) -> io::Result<()> {
        self.turn += 1;
        self.now = next;
        let at = (self.turn % 2) * SLOT_BYTES as u64;
        self.file.write_all_at(&encode(self.turn, next), at)
    }

    fn sync(&mut self) -> io::Result<()> {
        let started_at = Instant::now();
        self.file.sync_data()?;
        self.next_sync = started_at + SYNC_EVERY.max(started_at.elapsed() * DELAY_SYNCS);
        Ok(())
    }
}

fn text(last: Option<(u64, u64, u64)>) -> String {
    last.map_or_else(|| "none".to_owned(), |(term, _, index)| format!("{index} of term {term}"))
}

fn encode(turn: u64, acknowledged: AcknowledgedState) -> [u8; SLOT_BYTES] {
    let mut slot = [0; SLOT_BYTES];
    let (term, node) = acknowledged.vote.unwrap_or_default();
    slot[0] = VERSION;
    slot[1] = u8::from(acknowledged.vote.is_some());
    slot[2] = u8::from(acknowledged.last.is_some());
    let (last_term, last_node, index) = acknowledged.last.unwrap_or_default();
    for (at, value) in [turn, term, node, last_term, last_node, index].into_iter().enumerate() {
        slot[8 + at * 8..16 + at * 8].copy_from_slice(&value.to_be_bytes());
    }
    let sum = crc32fast::hash(&slot[..SLOT_BYTES - 4]);
    slot[SLOT_BYTES - 4..].copy_from_slice(&sum.to_be_bytes());
    slot
}

fn decode(slot: &[u8; SLOT_BYTES]) -> Option<(u64, AcknowledgedState)> {
    let (body, sum) = slot.split_at_checked(SLOT_BYTES - 4)?;
    if body[0] != VERSION || crc32fast::hash(body).to_be_bytes() != sum {
        return None;
    }
    let number = |at: usize| body[8 + at * 8..16 + at * 8].iter().fold(0, |all, byte| all << 8 | u64::from(*byte));
    let vote = (body[1] == 1).then(|| (number(1), number(2)));
    let last = (body[2] == 1).then(|| (number(3), number(4), number(5)));
    Some((number(0), AcknowledgedState { vote, last }))
}
