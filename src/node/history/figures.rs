//! Figures over time in three resolutions. Each has a fixed number of slots that are used again, so that a month
//! takes no more space than an hour.

use std::collections::BTreeSet;
use std::fs::{File, OpenOptions};
use std::io::{self, Read};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::Path;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Length of a slot in seconds, and number of slots.
const RINGS: [(u64, usize); 3] = [(60, 64), (600, 160), (3600, 752)];
pub(super) const SLOTS: usize = RINGS[0].1 + RINGS[1].1 + RINGS[2].1;

/// The time that a graph shows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Span {
    Hour,
    #[default]
    Day,
    Week,
    Month,
}

impl Span {
    /// The ring, its slots per point, and the number of points.
    fn shape(self) -> (usize, u64, u64) {
        match self {
            Self::Hour => (0, 1, 60),
            Self::Day => (1, 1, 144),
            Self::Week => (2, 1, 168),
            Self::Month => (2, 6, 120),
        }
    }

    pub fn length_ms(self) -> u64 {
        self.step_s() * self.shape().2 * 1_000
    }

    /// Length of one point in seconds.
    pub fn step_s(self) -> u64 {
        let (ring, slots, _) = self.shape();
        RINGS[ring].0 * slots
    }
}

/// The figures of one node for one step of a graph.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = HistoryPoint)]
pub struct Point {
    /// Its begin, in milliseconds since 1970.
    pub at_ms: u64,
    /// Sessions on average.
    pub sessions: u64,
    /// Calls that ended. One node counts those of the pair.
    pub calls: u64,
    /// Refused sign-ins.
    pub refusals: u64,
    /// Times that this node took over from one that had failed.
    pub takeovers: u64,
    /// Times that this node handed its sessions over as planned.
    pub switchovers: u64,
}

/// The counts of one slot.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Slot {
    /// Its begin, in seconds since 1970.
    pub at_s: u64,
    /// Time that was sampled, and the sessions multiplied by it.
    pub sampled_ms: u64,
    pub sessions_ms: u64,
    pub calls: u64,
    pub refusals: u64,
    pub takeovers: u64,
    pub switchovers: u64,
}

impl Slot {
    fn add(&mut self, other: &Self) {
        self.sampled_ms += other.sampled_ms;
        self.sessions_ms += other.sessions_ms;
        self.calls += other.calls;
        self.refusals += other.refusals;
        self.takeovers += other.takeovers;
        self.switchovers += other.switchovers;
    }
}

pub(super) struct Figures {
    /// The slots of all rings, one ring after the other.
    pub slots: Vec<Slot>,
    /// Slots that the file does not have yet.
    pub changed: BTreeSet<usize>,
}

impl Default for Figures {
    fn default() -> Self {
        Self { slots: vec![Slot::default(); SLOTS], changed: BTreeSet::new() }
    }
}

impl Figures {
    /// The slot of a ring that contains this second.
    pub fn place(ring: usize, at_s: u64) -> usize {
        let (step_s, slots) = RINGS[ring];
        let first: usize = RINGS[..ring].iter().map(|(_, slots)| slots).sum();
        first + (at_s / step_s % slots as u64) as usize
    }

    /// Whether a slot that was read from the file can be at this place.
    pub fn is_place_of(place: usize, at_s: u64) -> bool {
        (0..RINGS.len()).any(|ring| at_s.is_multiple_of(RINGS[ring].0) && Self::place(ring, at_s) == place)
    }

    fn slot(&mut self, ring: usize, at_s: u64) -> &mut Slot {
        let (place, step_s) = (Self::place(ring, at_s), RINGS[ring].0);
        let begin_s = at_s - at_s % step_s;
        self.changed.insert(place);
        let slot = &mut self.slots[place];
        if slot.at_s != begin_s {
            *slot = Slot { at_s: begin_s, ..Slot::default() };
        }
        slot
    }

    /// Counts something that happened now.
    pub fn count(&mut self, now_ms: u64, counted: &Slot) {
        for ring in 0..RINGS.len() {
            self.slot(ring, now_ms / 1000).add(counted);
        }
    }

    /// There were this many sessions from `from_ms` to `to_ms`.
    pub fn sample(&mut self, from_ms: u64, to_ms: u64, sessions: usize) {
        for (ring, (step_s, _)) in RINGS.iter().enumerate() {
            let mut at_ms = from_ms;
            while at_ms < to_ms {
                let end_ms = ((at_ms / (step_s * 1000) + 1) * step_s * 1000).min(to_ms);
                let sampled_ms = end_ms - at_ms;
                let part = Slot { sampled_ms, sessions_ms: sampled_ms * sessions as u64, ..Slot::default() };
                self.slot(ring, at_ms / 1000).add(&part);
                at_ms = end_ms;
            }
        }
    }

    /// The points of a graph that ends at `now_ms`, oldest first.
    pub fn points(&self, span: Span, now_ms: u64) -> Vec<Point> {
        let ((ring, slots, points), step_s) = (span.shape(), span.step_s());
        let newest_s = now_ms / 1000 / step_s * step_s;
        let begins = (0..points).rev().map(|back| newest_s.saturating_sub(back * step_s));
        begins.map(|begin_s| self.point(ring, slots, begin_s, now_ms)).collect()
    }

    fn point(&self, ring: usize, slots: u64, begin_s: u64, now_ms: u64) -> Point {
        let (step_s, mut all) = (RINGS[ring].0, Slot::default());
        for at_s in (0..slots).map(|slot| begin_s + slot * step_s) {
            let slot = &self.slots[Self::place(ring, at_s)];
            if slot.at_s == at_s {
                all.add(slot);
            }
        }
        let length_ms = slots * step_s * 1000;
        // Sessions of a node that ran for a part of the time count in proportion: the other node had them for the
        // rest. The time that has just begun is only as long as it was sampled.
        let is_over = begin_s * 1000 + length_ms <= now_ms;
        let length_ms = if is_over { length_ms } else { all.sampled_ms.max(1) };
        Point {
            at_ms: begin_s * 1000,
            sessions: (all.sessions_ms + length_ms / 2) / length_ms,
            calls: all.calls,
            refusals: all.refusals,
            takeovers: all.takeovers,
            switchovers: all.switchovers,
        }
    }
}

// The file of the figures: one line of fixed length for each slot. A line lies within one sector of the disk, so a
// power cut leaves the old one or the new one.

const LINE_BYTES: usize = 128;
const FILE_BYTES: usize = SLOTS * LINE_BYTES;

fn line(slot: &Slot) -> Vec<u8> {
    let Slot { at_s, sampled_ms, sessions_ms, calls, refusals, takeovers, switchovers } = slot;
    let text = format!("[{at_s},{sampled_ms},{sessions_ms},{calls},{refusals},{takeovers},{switchovers}]");
    let mut line = text.into_bytes();
    line.resize(LINE_BYTES - 1, b' ');
    line.push(b'\n');
    line
}

fn slot(line: &[u8]) -> Option<Slot> {
    let [at_s, sampled_ms, sessions_ms, calls, refusals, takeovers, switchovers] = serde_json::from_slice(line).ok()?;
    Some(Slot { at_s, sampled_ms, sessions_ms, calls, refusals, takeovers, switchovers })
}

/// Lines that cannot be read count as empty.
pub(super) fn read_file(path: &Path) -> io::Result<Figures> {
    let mut figures = Figures::default();
    let mut text = Vec::new();
    match File::open(path) {
        Ok(file) => file.take(FILE_BYTES as u64).read_to_end(&mut text)?,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(figures),
        Err(error) => return Err(error),
    };
    for (place, line) in text.chunks(LINE_BYTES).enumerate() {
        if let Some(slot) = slot(line).filter(|slot| Figures::is_place_of(place, slot.at_s)) {
            figures.slots[place] = slot;
        }
    }
    Ok(figures)
}

/// Writes the changed slots, or all of them if the file is not complete.
pub(super) fn write_file(path: &Path, slots: &[Slot], changed: impl IntoIterator<Item = usize>) -> io::Result<()> {
    let file = OpenOptions::new().write(true).create(true).truncate(false).mode(0o600).open(path)?;
    if file.metadata()?.len() != FILE_BYTES as u64 {
        file.set_len(0)?;
        return file.write_all_at(&slots.iter().flat_map(line).collect::<Vec<u8>>(), 0);
    }
    changed.into_iter().try_for_each(|place| file.write_all_at(&line(&slots[place]), (place * LINE_BYTES) as u64))
}
