//! Keys and values in append-only files, made for the log: each batch of writes is appended, then synced once.
//!
//! ```text
//!   log-1      "LYNCPIN-LOG 1\n" | batch 1 | batch 2 | ... | batch 4710
//!   log-4711   "LYNCPIN-LOG 1\n" | batch 4711 | ...        | zeros
//! ```
//!
//! Batches are numbered without gaps, and a file is named after its first one. So a damaged or missing batch is noticed
//! by the next one. Only the last batch has no next one. If it is not whole, a power cut has interrupted it, and it was
//! never acknowledged; or it was damaged, which the high-water mark shows.
//!
//! A file is removed when none of its values is needed any more, oldest first: a later one may have the deletion of a
//! key that an earlier one has.

use std::collections::BTreeSet;
use std::collections::btree_map::{BTreeMap, Entry};
use std::fs::{self, File, OpenOptions};
use std::io::{self, Read};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use parking_lot::{Mutex, MutexGuard};

use super::disk::{Disk, Visitor, Write};
use super::frame;
use super::sled::Sync;
use super::store_folder::OpenError;
use crate::mutant::{Mutant, mutant};

const PREFIX: &str = "log-";
const MAGIC: &[u8] = b"LYNCPIN-LOG 1\n";
/// A file of this size gets no further batch.
const FILE_BYTES: u64 = 8 * 1024 * 1024;
/// Zeros written ahead of the batches. Syncing a file that grows takes half as long again (measured).
const AHEAD_BYTES: u64 = 256 * 1024;
/// The zeros are written in pieces of this size. The kernel keeps a large piece as one page, and would write all of it
/// to the disk with every small batch in it (measured).
const PAGE_BYTES: u64 = 4096;
const ZEROS: [u8; PAGE_BYTES as usize] = [0; PAGE_BYTES as usize];
/// The oldest file does not stay for so few values: they are written again.
const FEW_VALUES: usize = 16;

pub struct FileDisk {
    folder: PathBuf,
    /// Begins every checksum, so that no batch of another store fits.
    seed: u32,
    syncs: Syncs,
    state: Mutex<State>,
}

/// The functions that sync a file and a folder. One function for both would need `fstat`, after which Linux gives the next
/// write a new time stamp. Its sync then takes half as long again (measured).
pub struct Syncs {
    pub file: Sync,
    /// After files were created or removed.
    pub folder: Sync,
}

struct State {
    /// The number of the next batch.
    next: u64,
    /// By the number of their first batch.
    files: BTreeMap<u64, LogFile>,
    places: BTreeMap<Vec<u8>, Location>,
}

struct LogFile {
    file: File,
    /// Where the next batch begins; 0: there is none yet.
    end: u64,
    /// The file's size, with the zeros after the last batch.
    size: u64,
    /// Number of values that are still needed.
    needed: usize,
}

/// Where a value is.
#[derive(Clone, Copy)]
struct Location {
    file: u64,
    at: u64,
    length: usize,
}

/// The files in a folder, by the number of their first batch.
fn files_in(folder: &Path) -> io::Result<BTreeSet<u64>> {
    let mut found = BTreeSet::new();
    for entry in fs::read_dir(folder)? {
        let name = entry?.file_name();
        found.extend(name.to_str().and_then(|name| name.strip_prefix(PREFIX)?.parse::<u64>().ok()));
    }
    Ok(found)
}

impl FileDisk {
    /// For a new log. Removes the files of an earlier one.
    pub(crate) fn create(folder: &Path, store_id: &str) -> Result<Self, OpenError> {
        Self::remove(folder)?;
        Self::open(folder, store_id)
    }

    /// Removes all files of a log. A power cut does not bring them back.
    pub(crate) fn remove(folder: &Path) -> io::Result<()> {
        files_in(folder)?.into_iter().try_for_each(|first| fs::remove_file(path(folder, first)))?;
        File::open(folder)?.sync_all()
    }

    /// `store_id`: of the store that the files belong to.
    pub fn open(folder: &Path, store_id: &str) -> Result<Self, OpenError> {
        // fdatasync does not store new names.
        Self::open_with(folder, store_id, Syncs { file: Box::new(File::sync_data), folder: Box::new(File::sync_all) })
    }

    /// With other sync functions, for tests.
    pub fn open_with(folder: &Path, store_id: &str, syncs: Syncs) -> Result<Self, OpenError> {
        let seed = crc32fast::hash(store_id.as_bytes());
        let mut state = State { next: 1, files: BTreeMap::new(), places: BTreeMap::new() };
        let missing = |number: u64| OpenError::Damaged(format!("batch {number} of the log is damaged or missing"));
        let (mut last_batch, mut rest) = (Vec::new(), Vec::new());
        for first in files_in(folder)? {
            if !state.files.is_empty() && first != state.next {
                return Err(missing(state.next));
            }
            let file = OpenOptions::new().read(true).write(true).open(path(folder, first))?;
            (last_batch, rest) = state.read(first, file, seed)?;
        }
        if frame::is_any_in(&rest, seed, state.next) && !mutant(Mutant::DamageIgnored) {
            return Err(missing(state.next));
        }
        // It may not be on the disk: a process was killed before its sync, or the sync failed. After a failure the kernel
        // does not write the same bytes by itself again.
        if let Some((_, last)) = state.files.last_key_value() {
            last.file.write_all_at(&last_batch, last.end - last_batch.len() as u64)?;
            (syncs.file)(&last.file)?;
            (syncs.folder)(&File::open(folder)?)?;
        }
        Ok(Self { folder: folder.to_owned(), seed, syncs, state: Mutex::new(state) })
    }

    /// Writes one batch, with the guarantees of [`Disk::commit`].
    pub(super) fn write<'a>(&self, writes: impl IntoIterator<Item = &'a Write>) -> io::Result<()> {
        let mut state = self.lock();
        let current = match state.files.last_key_value() {
            Some((first, last)) if last.end < FILE_BYTES => *first,
            _ => state.next,
        };
        let mut batch = frame::begin();
        state.few_of_the_oldest(current)?.iter().try_for_each(|write| frame::push(&mut batch, write))?;
        writes.into_iter().try_for_each(|write| frame::push(&mut batch, write))?;
        frame::seal(&mut batch, self.seed, state.next)?;
        let file = match state.files.entry(current) {
            Entry::Occupied(found) => found.into_mut(),
            Entry::Vacant(free) => free.insert(LogFile::create(&path(&self.folder, current))?),
        };
        let is_first = file.end == 0;
        let at = file.append(&batch)?;
        self.sync(&file.file)?;
        if is_first {
            self.sync_folder()?;
        }
        state.next += 1;
        state.note(current, at, &batch);
        while let Some((first, oldest)) = state.files.first_key_value()
            && oldest.needed == 0
            && *first != current
        {
            fs::remove_file(path(&self.folder, *first))?;
            // Each for itself: a power cut must not bring back a file without the next one.
            self.sync_folder()?;
            state.files.pop_first();
        }
        Ok(())
    }

    fn sync(&self, file: &File) -> io::Result<()> {
        if mutant(Mutant::NoFsync) { Ok(()) } else { (self.syncs.file)(file) }
    }

    fn sync_folder(&self) -> io::Result<()> {
        if mutant(Mutant::NoFsync) { Ok(()) } else { (self.syncs.folder)(&File::open(&self.folder)?) }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

fn path(folder: &Path, first: u64) -> PathBuf {
    folder.join(format!("{PREFIX}{first}"))
}

impl Disk for FileDisk {
    fn commit(&self, writes: &[Write]) -> io::Result<()> {
        self.write(writes)
    }

    fn each(&self, prefix: &[u8], see: Visitor<'_>) -> io::Result<()> {
        let state = self.lock();
        let mut found = state.places.range(prefix.to_vec()..).take_while(|(key, _)| key.starts_with(prefix));
        found.try_for_each(|(key, place)| see(key, &state.value(place)?))
    }

    fn bytes(&self) -> u64 {
        self.lock().files.values().map(|file| file.size).sum()
    }
}

impl State {
    /// Reads the batches of the next file. Returns the last whole one, and the bytes after it.
    fn read(&mut self, first: u64, file: File, seed: u32) -> io::Result<(Vec<u8>, Vec<u8>)> {
        let mut bytes = Vec::new();
        (&file).read_to_end(&mut bytes)?;
        self.next = first;
        self.files.insert(first, LogFile { file, end: 0, size: 0, needed: 0 });
        let (mut last, mut end) = (0, 0);
        let mut at = if bytes.starts_with(MAGIC) { MAGIC.len() } else { bytes.len() };
        while let Some(writes) = frame::open(&bytes[at..], seed, self.next) {
            let next = at + frame::HEAD_BYTES + writes.len();
            self.note(first, at as u64, &bytes[at..next]);
            self.next += 1;
            (last, at, end) = (at, next, next);
        }
        if let Some(file) = self.files.get_mut(&first) {
            // The first append cuts off what follows.
            (file.end, file.size) = (end as u64, end as u64);
        }
        let rest = bytes.split_off(end);
        Ok((bytes.split_off(last), rest))
    }

    /// Notes where the values of a batch are. `at`: where it begins in the file.
    fn note(&mut self, file: u64, at: u64, batch: &[u8]) {
        let at = at + frame::HEAD_BYTES as u64;
        for (key, value) in frame::keys(&batch[frame::HEAD_BYTES..]) {
            let place = value.map(|value| Location { file, at: at + value.start as u64, length: value.len() });
            let previous = match place {
                Some(place) => self.places.insert(key.to_vec(), place),
                None => self.places.remove(key),
            };
            if let Some(file) = previous.and_then(|previous| self.files.get_mut(&previous.file)) {
                file.needed -= 1;
            }
            if let Some(file) = place.and_then(|place| self.files.get_mut(&place.file)) {
                file.needed += 1;
            }
        }
    }

    /// The values that the oldest file still has, if they are few and it is not the current one.
    fn few_of_the_oldest(&self, current: u64) -> io::Result<Vec<Write>> {
        let oldest =
            self.files.first_key_value().filter(|(first, file)| **first != current && file.needed <= FEW_VALUES);
        let Some((oldest, _)) = oldest else { return Ok(Vec::new()) };
        let needed = self.places.iter().filter(|(_, place)| place.file == *oldest);
        needed.map(|(key, place)| Ok(Write::Put(key.clone(), self.value(place)?))).collect()
    }

    fn value(&self, place: &Location) -> io::Result<Vec<u8>> {
        let mut value = vec![0; place.length];
        if let Some(file) = self.files.get(&place.file) {
            file.file.read_exact_at(&mut value, place.at)?;
        }
        Ok(value)
    }
}

impl LogFile {
    fn create(path: &Path) -> io::Result<Self> {
        let file = OpenOptions::new().read(true).write(true).create(true).truncate(true).open(path)?;
        Ok(Self { file, end: 0, size: 0, needed: 0 })
    }

    /// Appends a batch without a sync. Returns where it begins.
    fn append(&mut self, batch: &[u8]) -> io::Result<u64> {
        let at = self.end.max(MAGIC.len() as u64);
        let end = at + batch.len() as u64;
        if end > self.size {
            self.grow(end + AHEAD_BYTES)?;
        }
        if self.end == 0 {
            self.file.write_all_at(MAGIC, 0)?;
        }
        self.file.write_all_at(batch, at)?;
        self.end = end;
        Ok(at)
    }

    fn grow(&mut self, size: u64) -> io::Result<()> {
        // Cuts off what an interrupted batch has left.
        self.file.set_len(self.size)?;
        while self.size < size {
            let piece = PAGE_BYTES - self.size % PAGE_BYTES;
            self.file.write_all_at(&ZEROS[..piece as usize], self.size)?;
            self.size += piece;
        }
        Ok(())
    }
}
