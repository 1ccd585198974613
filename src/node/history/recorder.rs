//! Records entries and figures without waiting for the disk, and reads them.

use std::collections::VecDeque;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use lyncpin_config::{CallRecords, files};
use parking_lot::{Condvar, Mutex, MutexGuard};
use serde::Serialize;

use super::customers::{Customers, Row, rows_in};
use super::entry::{Entry, Filter, Kind, Query};
use super::figures::{self, Figures, Point, Slot, Span};
use super::index::Index;
use super::log::{self, Limits, Segment};
use super::people::{Lookup, People};
use super::restored;
use crate::calls::anonymous;
use crate::clock::{now_ms, wall_ms};

/// Below the folder of the history.
const METRICS_FOLDER: &str = "figures";
/// Entries that can wait for the disk. Then the oldest ones are lost.
const WAITING_MAX: usize = 16_384;
/// Entries that are written together.
const BATCH_MAX: usize = 256;
/// An entry is written at once, and those that follow together after this time. So a killed process loses little.
const WRITE_DELAY: Duration = Duration::from_millis(100);
/// Interval between two writes of figures, and after a failed write.
const WRITE_EVERY: Duration = Duration::from_secs(1);
/// Interval between two checks for files that are too old.
const PRUNE_EVERY: Duration = Duration::from_secs(3600);
/// Without a sample for this time, the node did not run.
const SAMPLE_MS_MAX: u64 = 15_000;
/// Time-out for the last write.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// Something that is counted for the graphs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Figure {
    Call,
    Refusal,
    Takeover,
    Switchover,
}

/// A line of the files.
#[derive(Serialize)]
#[serde(untagged)]
enum Line {
    Entry(Box<Entry>),
    Customer(Row),
}

impl Line {
    fn at_ms(&self) -> u64 {
        match self {
            Self::Entry(entry) => entry.at_ms,
            Self::Customer(row) => row.at_ms(),
        }
    }
}

/// The history of this node.
pub struct History {
    shared: Arc<Shared>,
    calls: CallRecords,
    people: OnceLock<Arc<dyn People>>,
}

/// The state that the handles of a history share with its writer.
struct Shared {
    /// `None`: everything stays in memory.
    folder: Option<PathBuf>,
    limits: Limits,
    inner: Mutex<Inner>,
    /// Locked during a search.
    index: Mutex<Index>,
    /// Wakes the writer for a new entry and for the last write, and then the caller that waits for the last write.
    wake: Condvar,
}

/// The part of a history that changes: the entries that are not yet written, the segments and the figures.
#[derive(Default)]
struct Inner {
    /// Oldest first. The first `being_written` of them are being written now.
    waiting: VecDeque<Arc<Line>>,
    being_written: usize,
    lost: u64,
    segments: Vec<Segment>,
    /// The rows of the files, and those that wait.
    customers: Customers,
    figures: Figures,
    sampled_ms: u64,
    repeats: Repeats,
    /// Why the last write failed.
    last_error: Option<String>,
    is_closed: bool,
    is_written: bool,
}

/// The history that earlier gateways have written.
struct Stored {
    segments: Vec<Segment>,
    figures: io::Result<Figures>,
}

impl Stored {
    fn read(folder: &Path) -> Self {
        match log::segments(folder) {
            Ok(segments) => Self { segments, figures: figures::read_file(&folder.join(METRICS_FOLDER)) },
            Err(error) => Self { segments: Vec::new(), figures: Err(error) },
        }
    }

    fn put_into(self, inner: &mut Inner) {
        inner.segments = self.segments;
        match self.figures {
            Ok(figures) => inner.figures = figures,
            Err(error) => inner.last_error = Some(error.to_string()),
        }
    }
}

impl Shared {
    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock()
    }
}

impl History {
    /// `folder`: does not have to exist. `None`: the latest entries stay in memory, as for a demo.
    pub fn open(config: &lyncpin_config::History, folder: Option<PathBuf>) -> Self {
        let limits = Limits { days_max: config.days_max.into(), bytes_max: config.bytes_max as u64 };
        let folder = if limits.days_max > 0 { folder } else { None };
        let mut inner = Inner { is_closed: limits.days_max == 0, ..Inner::default() };
        let mut is_unread = false;
        if let Some(folder) = &folder {
            match files::attempt(folder, files::READ_TIMEOUT, |folder| Ok(Stored::read(folder))) {
                Ok(stored) => stored.put_into(&mut inner),
                Err(_) => is_unread = true,
            }
        }
        let shared = Arc::new(Shared {
            folder,
            limits,
            inner: Mutex::new(inner),
            index: Mutex::default(),
            wake: Condvar::new(),
        });
        if let Some(folder) = shared.folder.clone() {
            let writer = Writer { shared: shared.clone(), folder, pruned: None, metrics_written_at: None };
            let begun = std::thread::Builder::new().name("history".into()).spawn(move || writer.run(is_unread));
            if let Err(error) = begun {
                shared.lock().last_error = Some(format!("its thread cannot be started: {error}"));
            }
        }
        Self { shared, calls: config.calls, people: OnceLock::new() }
    }

    /// From now on, entries store their user's name, and a search follows people. Only the first call counts.
    pub fn set_people(&self, people: Arc<dyn People>) {
        self.people.get_or_init(|| people);
    }

    fn lookup(&self) -> Lookup {
        Lookup::new(self.people.get().cloned())
    }

    /// Gives each entry the present address and name of its person. If the person has left, the stored name stays.
    /// Reads a record for each user, so call it on a thread that may wait.
    pub fn follow_people(&self, entries: &mut [Entry]) {
        let mut lookup = self.lookup();
        for entry in entries {
            let Some(person) = lookup.person_of(entry) else { continue };
            entry.present_user = person.user;
            if !person.name.is_empty() {
                entry.user_name = person.name;
            }
        }
    }

    /// Returns at once, whatever the disk does.
    pub fn record(&self, entry: Entry) {
        self.add(Entry { at_ms: recording_ms(), ..entry });
    }

    /// Records as much of a call or a failed command as `[history] calls` allows. It has happened `ago_ms` ago.
    pub(super) fn record_call(&self, entry: Entry, ago_ms: u64) {
        let (number, name) = match self.calls {
            CallRecords::Off => return,
            CallRecords::Masked => (anonymous(&entry.number), String::new()),
            CallRecords::Full => (entry.number.trim_start_matches("tel:").to_owned(), entry.name),
        };
        self.add(Entry { at_ms: recording_ms().saturating_sub(ago_ms), number, name, ..entry });
    }

    fn add(&self, mut entry: Entry) {
        if let Some(people) = self.people.get()
            && !entry.user.is_empty()
            && entry.user_name.is_empty()
        {
            entry.user_name = people.name_at(&entry.user, entry.began_ms.unwrap_or(u64::MAX));
        }
        if !self.shared.lock().repeats.has(&entry) {
            self.push(Line::Entry(Box::new(entry)));
        }
    }

    pub(super) fn record_customer(&self, row: Row) {
        if self.has_calls() {
            self.shared.lock().customers.add(row.clone());
            self.push(Line::Customer(row));
        }
    }

    /// Whether the settings let it record calls.
    pub fn has_calls(&self) -> bool {
        self.calls != CallRecords::Off && self.shared.limits.days_max > 0
    }

    fn push(&self, line: Line) {
        let mut inner = self.shared.lock();
        if inner.is_closed {
            return;
        }
        if inner.waiting.len() >= WAITING_MAX {
            inner.waiting.pop_front();
            inner.being_written = inner.being_written.saturating_sub(1);
            inner.lost += 1;
        }
        inner.waiting.push_back(Arc::new(line));
        if inner.waiting.len() == 1 {
            self.shared.wake.notify_all();
        }
    }

    pub(crate) fn count(&self, figure: Figure, number: usize) {
        let mut slot = Slot::default();
        let counted = match figure {
            Figure::Call => &mut slot.calls,
            Figure::Refusal => &mut slot.refusals,
            Figure::Takeover => &mut slot.takeovers,
            Figure::Switchover => &mut slot.switchovers,
        };
        *counted = number as u64;
        self.shared.lock().figures.count(recording_ms(), &slot);
    }

    /// The present number of sessions. Called every few seconds.
    pub fn sample(&self, sessions: usize) {
        let now_ms = recording_ms();
        let mut inner = self.shared.lock();
        inner.customers.forget_until(now_ms.saturating_sub(self.shared.limits.days_max * log::DAY_MS));
        let from_ms = std::mem::replace(&mut inner.sampled_ms, now_ms);
        // The clock may have been set back, or the machine was suspended.
        if from_ms > 0 && from_ms < now_ms {
            inner.figures.sample(from_ms.max(now_ms.saturating_sub(SAMPLE_MS_MAX)), now_ms, sessions);
        }
    }

    /// The selected entries, newest first. Reads files, so call it on a thread that may wait. `Err`: a file cannot
    /// be read.
    pub fn select(&self, query: &Query) -> Result<Vec<Entry>, String> {
        let (waiting, segments): (Vec<Arc<Line>>, _) = {
            let inner = self.shared.lock();
            (inner.waiting.iter().cloned().collect(), inner.segments.clone())
        };
        let filter = Filter::new(query.clone(), self.lookup());
        let entries = waiting
            .iter()
            .rev()
            .filter_map(|line| if let Line::Entry(entry) = &**line { Some(&**entry) } else { None });
        let mut found: Vec<Entry> = entries.filter(|entry| filter.fits(entry)).take(query.max).cloned().collect();
        let Some(folder) = &self.shared.folder else { return Ok(found) };
        let shared = self.shared.clone();
        let select = move |folder: &Path| {
            shared.index.lock().select(&segments, &filter, &mut found)?;
            restored::select(folder, &filter, &mut found).map(|()| found)
        };
        files::attempt(folder, files::BULK_TIMEOUT, select)
            .map_err(|error| format!("its history cannot be read: {error}"))
    }

    pub fn customers(&self) -> Customers {
        self.shared.lock().customers.clone()
    }

    /// False: the history is off, or only in memory.
    pub fn has_files(&self) -> bool {
        self.shared.folder.is_some()
    }

    /// Adds entries of a backup, with their own times. Writes files, so call it on a thread that may wait.
    pub fn restore(&self, entries: Vec<Entry>) -> io::Result<()> {
        let Some(folder) = &self.shared.folder else { return Ok(()) };
        files::attempt(folder, files::BULK_TIMEOUT, move |folder| restored::add(folder, entries))
    }

    /// The points of a graph that ends at `now_ms`, oldest first.
    pub fn points(&self, span: Span, now_ms: u64) -> Vec<Point> {
        self.shared.lock().figures.points(span, now_ms)
    }

    /// Why entries are not written. They stay in memory as long as there is room.
    pub fn failure(&self) -> Option<String> {
        let inner = self.shared.lock();
        let reason = inner.last_error.as_ref()?;
        let lost = if inner.lost > 0 { format!(", lost: {}", inner.lost) } else { String::new() };
        Some(format!(
            "the history cannot be written: {reason}; entries that wait in memory: {}{lost}",
            inner.waiting.len()
        ))
    }

    /// Whether entries are not written yet.
    #[cfg(test)]
    pub(super) fn is_waiting(&self) -> bool {
        !self.shared.lock().waiting.is_empty()
    }

    /// Records that the node stops, and writes what waits. Later entries are ignored: they only show how the parts
    /// stop. May wait for the disk, but not longer than a second.
    pub fn close(&self) {
        self.record(Entry::new(Kind::Node, Entry::STOPPED));
        let mut inner = self.shared.lock();
        inner.is_closed = true;
        self.shared.wake.notify_all();
        if self.shared.folder.as_deref().is_some_and(|folder| !files::is_unanswered(folder)) {
            let is_open = |inner: &mut Inner| !inner.is_written;
            self.shared.wake.wait_while_for(&mut inner, is_open, CLOSE_TIMEOUT);
        }
    }
}

impl Drop for History {
    fn drop(&mut self) {
        self.shared.lock().is_closed = true;
        self.shared.wake.notify_all();
    }
}

/// The thread that writes the files.
struct Writer {
    shared: Arc<Shared>,
    folder: PathBuf,
    pruned: Option<Instant>,
    metrics_written_at: Option<Instant>,
}

impl Writer {
    /// `is_unread`: the folder did not answer at the start.
    fn run(mut self, is_unread: bool) {
        let folder = self.folder.clone();
        if is_unread {
            let stored = files::watch(&folder, files::READ_TIMEOUT, || Stored::read(&folder));
            stored.put_into(&mut self.shared.lock());
        }
        files::watch(&folder, files::BULK_TIMEOUT, || self.read_customers());
        loop {
            let is_idle = |inner: &mut Inner| !inner.is_closed && inner.waiting.is_empty();
            self.wait(WRITE_EVERY, is_idle);
            let is_closed = self.shared.lock().is_closed;
            while files::watch(&folder, files::WRITE_TIMEOUT, || self.write()) {}
            if is_closed {
                self.shared.lock().is_written = true;
                self.shared.wake.notify_all();
                return;
            }
            files::watch(&folder, files::BULK_TIMEOUT, || self.update_index());
            let has_failed = self.shared.lock().last_error.is_some();
            self.wait(if has_failed { WRITE_EVERY } else { WRITE_DELAY }, |inner| !inner.is_closed);
        }
    }

    /// Reads one file at most, so that new entries do not wait for the old ones.
    fn update_index(&self) {
        let segments = self.shared.lock().segments.clone();
        if let Some(mut index) = self.shared.index.try_lock() {
            // Err: a search reads that file too, and reports it.
            let _ = index.follow(&segments);
        }
    }

    /// Newest first, so that the usual spans are complete soonest.
    fn read_customers(&self) {
        let segments = self.shared.lock().segments.clone();
        for segment in segments.iter().rev() {
            match log::read(segment) {
                Ok(text) => rows_in(&text).for_each(|row| self.shared.lock().customers.add(row)),
                Err(error) => {
                    tracing::warn!(file = %segment.path.display(), reason = %error, "its outside calls are not counted")
                }
            }
        }
    }

    /// Waits while this is true, but no longer than `most`.
    fn wait(&self, most: Duration, is_so: impl FnMut(&mut Inner) -> bool) {
        self.shared.wake.wait_while_for(&mut self.shared.lock(), is_so, most);
    }

    /// Writes one batch, and holds no lock while it uses the disk. True: it has succeeded, and more entries wait.
    fn write(&mut self) -> bool {
        let (entries, mut segments) = {
            let mut inner = self.shared.lock();
            inner.being_written = inner.waiting.len().min(BATCH_MAX);
            let entries: Vec<Arc<Line>> = inner.waiting.iter().take(BATCH_MAX).cloned().collect();
            (entries, inner.segments.clone())
        };
        let written = self.append_or_prune(&entries, &mut segments);

        let (slots, changed) = {
            let mut inner = self.shared.lock();
            let is_deleted = |former: &&Segment| segments.first().is_none_or(|first| former.first_ms < first.first_ms);
            if let Some(last_ms) = inner.segments.iter().filter(is_deleted).map(|deleted| deleted.last_ms).max() {
                inner.customers.forget_until(last_ms);
            }
            inner.segments = segments;
            if written.is_ok() {
                let done = std::mem::take(&mut inner.being_written);
                inner.waiting.drain(..done);
            }
            let are_figures_due =
                inner.is_closed || self.metrics_written_at.is_none_or(|at| at.elapsed() >= WRITE_EVERY);
            let changed = if are_figures_due { std::mem::take(&mut inner.figures.changed) } else { Default::default() };
            (if changed.is_empty() { Vec::new() } else { inner.figures.slots.clone() }, changed)
        };
        let kept = if changed.is_empty() {
            Ok(())
        } else {
            self.metrics_written_at = Some(Instant::now());
            figures::write_file(&self.folder.join(METRICS_FOLDER), &slots, changed.iter().copied())
        };

        let mut inner = self.shared.lock();
        if kept.is_err() {
            inner.figures.changed.extend(changed);
        }
        let had_error = inner.last_error.is_some();
        // Without something to write, an earlier problem may still exist.
        if !entries.is_empty() || !slots.is_empty() || !had_error {
            inner.last_error = written.and(kept).err().map(|cause| cause.to_string());
        }
        let failure = inner.last_error.clone();
        let lost = inner.lost;
        let has_more = !inner.waiting.is_empty();
        if failure.is_none() {
            inner.lost = 0;
        }
        drop(inner);

        let is_done = failure.is_none();
        match failure {
            Some(cause) if !had_error => {
                tracing::error!(folder = %self.folder.display(), reason = %cause, "the history cannot be written: make room, or let the service write there");
            }
            None if had_error => tracing::info!(lost, "the history is written again"),
            _ => {}
        }
        is_done && has_more
    }

    /// Appends these entries to the files. Without entries, it deletes the files that are too old, if that is due.
    fn append_or_prune(&mut self, entries: &[Arc<Line>], segments: &mut Vec<Segment>) -> io::Result<()> {
        let is_due = self.pruned.is_none_or(|at| at.elapsed() >= PRUNE_EVERY);
        let written = match entries.iter().map(|line| line.at_ms()).max() {
            Some(newest_ms) => {
                let mut lines = Vec::new();
                for entry in entries {
                    // Err: never, every field can be written.
                    let _ = serde_json::to_writer(&mut lines, entry);
                    lines.push(b'\n');
                }
                log::append(&self.folder, segments, self.shared.limits, newest_ms.max(recording_ms()), &lines)
            }
            None if is_due => log::prune(segments, self.shared.limits, recording_ms(), 0),
            None => Ok(()),
        };
        if is_due {
            self.pruned = Some(Instant::now());
            // Err: the next round tries again.
            let _ = restored::prune(&self.folder, self.shared.limits, recording_ms());
        }
        written
    }
}

/// The wall clock's time, unless that is over a day ahead of the pair's. Such a time would expire the history.
fn recording_ms() -> u64 {
    let (wall_ms, pair_ms) = (wall_ms(), now_ms());
    if wall_ms > pair_ms.saturating_add(log::DAY_MS) { pair_ms } else { wall_ms }
}

/// A refusal of the same user for the same reason is recorded again after this time.
const REPEATED_MS: u64 = 600_000;
const KNOWN_MAX: usize = 512;

/// The latest recorded refusals, oldest first.
#[derive(Default)]
pub(super) struct Repeats(VecDeque<Entry>);

impl Repeats {
    /// Whether the entry adds nothing to one that was just recorded.
    pub fn has(&mut self, entry: &Entry) -> bool {
        if entry.kind != Kind::Refusal && entry.reason != Entry::PHONE_REFUSED {
            return false;
        }
        let is_over = |previous: &Entry| entry.at_ms.abs_diff(previous.at_ms) >= REPEATED_MS;
        while self.0.front().is_some_and(is_over) || self.0.len() >= KNOWN_MAX {
            self.0.pop_front();
        }
        let is_same = |previous: &Entry| {
            (&previous.user, &previous.user_name, &previous.reason, &previous.number, &previous.device)
                == (&entry.user, &entry.user_name, &entry.reason, &entry.number, &entry.device)
        };
        if self.0.iter().any(is_same) {
            return true;
        }
        self.0.push_back(entry.clone());
        false
    }
}
