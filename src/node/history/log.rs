//! The files of the history: JSON lines, in a new file each day and whenever one is long.

use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::ops::Range;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use super::customers::rows_in;
use super::entry::Entry;
use crate::disk_space::require_space;

const EXTENSION: &str = "jsonl";
pub(super) const DAY_MS: u64 = 24 * 3600 * 1000;
/// An entry is written at most this long after its time.
pub(super) const LATE_MAX_MS: u64 = 3_600_000;
/// A file has at most this part of the whole space, so that little is lost with the oldest one.
const PARTS: u64 = 32;
const FILE_BYTES_MAX: u64 = 8 * 1024 * 1024;

/// One file. Its name is the time of its first entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Segment {
    pub path: PathBuf,
    pub first_ms: u64,
    pub last_ms: u64,
    /// Its complete lines. Bytes after them are the rest of a failed write.
    pub bytes: u64,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Limits {
    pub days_max: u64,
    pub bytes_max: u64,
}

pub(super) fn segment_path(folder: &Path, first_ms: u64) -> PathBuf {
    folder.join(format!("{first_ms:013}.{EXTENSION}"))
}

/// The files in a folder, oldest first. A folder that does not exist has none.
pub(super) fn segments(folder: &Path) -> io::Result<Vec<Segment>> {
    let files = match fs::read_dir(folder) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        files => files?,
    };
    let mut found = Vec::new();
    for file in files {
        let path = file?.path();
        let first_ms = path.file_stem().and_then(|stem| stem.to_str()?.parse::<u64>().ok());
        let Some(first_ms) = first_ms else { continue };
        if path.extension().is_none_or(|one| one != EXTENSION) {
            continue;
        }
        let bytes = fs::metadata(&path)?.len();
        found.push(Segment { path, first_ms, last_ms: first_ms, bytes });
    }
    found.sort_by_key(|segment| segment.first_ms);
    for at in 1..found.len() {
        found[at - 1].last_ms = found[at].first_ms;
    }
    if let Some(last) = found.last_mut() {
        // The last line may be torn by a power cut.
        let text = read(last)?;
        last.bytes = memchr::memrchr(b'\n', &text).map_or(0, |end| end as u64 + 1);
        let newest = entries(&text).next().map(|entry| entry.at_ms);
        last.last_ms = rows_in(&text).map(|row| row.at_ms()).chain(newest).max().unwrap_or(last.first_ms);
    }
    Ok(found)
}

pub(super) fn read(segment: &Segment) -> io::Result<Vec<u8>> {
    read_part(&segment.path, 0..segment.bytes)
}

/// Fewer bytes if the file ends earlier.
pub(super) fn read_part(path: &Path, bytes: Range<u64>) -> io::Result<Vec<u8>> {
    let (mut file, length) = (File::open(path)?, bytes.end - bytes.start);
    let mut text = Vec::with_capacity(length.min(FILE_BYTES_MAX) as usize);
    file.seek(SeekFrom::Start(bytes.start))?;
    file.take(length).read_to_end(&mut text)?;
    Ok(text)
}

/// The entries of a file, newest first. A damaged line is left out.
pub(super) fn entries(text: &[u8]) -> impl Iterator<Item = Entry> {
    lines_backwards(text).filter_map(|line| serde_json::from_slice(line).ok())
}

/// `memchr` finds the ends several times as fast as `rsplit`.
fn lines_backwards(text: &[u8]) -> impl Iterator<Item = &[u8]> {
    let mut end = text.len();
    let starts = memchr::memrchr_iter(b'\n', text).map(|at| at + 1).chain([0]);
    starts.map(move |start| &text[start..std::mem::replace(&mut end, start)])
}

/// Deletes files that are too old, and the oldest ones if there is no room for `more` bytes.
pub(super) fn prune(segments: &mut Vec<Segment>, limits: Limits, now_ms: u64, more: u64) -> io::Result<()> {
    let oldest_ms = now_ms.saturating_sub(limits.days_max * DAY_MS);
    while let Some(first) = segments.first() {
        let bytes: u64 = segments.iter().map(|segment| segment.bytes).sum();
        if first.last_ms >= oldest_ms && bytes + more <= limits.bytes_max {
            break;
        }
        match fs::remove_file(&first.path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => segments.remove(0),
        };
    }
    Ok(())
}

/// Appends whole lines, the newest of them written at `now_ms`. After an error, the files have either all of them or
/// none.
pub(super) fn append(
    folder: &Path,
    segments: &mut Vec<Segment>,
    limits: Limits,
    now_ms: u64,
    lines: &[u8],
) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(folder)?;
    let more = lines.len() as u64;
    prune(segments, limits, now_ms, more)?;
    require_space(folder, more)?;
    let bytes_max = (limits.bytes_max / PARTS).min(FILE_BYTES_MAX);
    let is_usable = |last: &Segment| last.bytes + more <= bytes_max && last.first_ms / DAY_MS == now_ms / DAY_MS;
    if !segments.last().is_some_and(is_usable) {
        let first_ms = segments.last().map_or(now_ms, |last| now_ms.max(last.first_ms + 1));
        let path = segment_path(folder, first_ms);
        segments.push(Segment { path, first_ms, last_ms: now_ms, bytes: 0 });
    }
    let Some(last) = segments.last_mut() else { return Ok(()) };
    let mut file = OpenOptions::new().write(true).create(true).truncate(false).mode(0o600).open(&last.path)?;
    last.bytes = last.bytes.min(file.metadata()?.len());
    file.set_len(last.bytes)?;
    file.seek(SeekFrom::Start(last.bytes))?;
    file.write_all(lines)?;
    last.bytes += more;
    last.last_ms = last.last_ms.max(now_ms);
    Ok(())
}
