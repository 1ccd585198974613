//! The file of the figures: one line of fixed length for each slot. A line lies within one sector of the disk, so a
//! power cut leaves the old one or the new one.

use std::fs::{File, OpenOptions};
use std::io::{self, Read};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::Path;

use super::figures::{Figures, SLOTS, Slot};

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
