//! Damages the files of a stopped node's store, or puts older ones back.

use std::fs;
use std::io;
use std::path::Path;
use std::time::Duration;

use super::site::Site;
use super::{LiveError, config, shell};
use crate::fault::Kind;
use crate::random::Rng;

/// The age of the copy that a revert puts back.
const REVERTED_BY: Duration = Duration::from_secs(2);

/// Copies the store of a running node, as a snapshot of its machine does. Later the node restarts from that copy.
pub async fn revert(site: &mut Site, node: u32) -> Result<String, LiveError> {
    let data = config::data_dir(&site.folder, node);
    let (store, copy) = (data.join("store"), data.join("snapshot"));
    site.node(node)?.signal("STOP")?;
    let copied = shell::run(&format!("cp -a {} {}", store.display(), copy.display()));
    site.node(node)?.signal("CONT")?;
    copied?;
    tokio::time::sleep(REVERTED_BY).await;
    site.kill_node(node)?;
    fs::remove_dir_all(&store)?;
    fs::rename(copy, store)?;
    site.until_seen_down(node).await;
    site.start_node(node)?;
    Ok(format!("the store of node {node} went back by {} s", REVERTED_BY.as_secs()))
}

/// The length of a file without the zeros at its end, which the store writes ahead.
fn written(file: &Path) -> io::Result<usize> {
    Ok(fs::read(file)?.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1))
}

/// Damages the file of the store that has the newest records: the log's, or else the largest one. Removes
/// half of what was written to it, or flips one bit of that.
pub fn damage(store: &Path, kind: Kind, rng: &mut Rng) -> Result<String, LiveError> {
    let mut files = Vec::new();
    let mut folders = vec![store.to_owned()];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder)? {
            let entry = entry?;
            match entry.metadata()? {
                // The history is no part of the records, and may become larger.
                data if data.is_dir() && entry.file_name() == "history" => {}
                data if data.is_dir() => folders.push(entry.path()),
                _ => {
                    let is_log = entry.file_name().to_string_lossy().starts_with("log-");
                    files.push((is_log, written(&entry.path())?, entry.path()));
                }
            }
        }
    }
    let (_, bytes, file) = files.into_iter().max().ok_or(LiveError::Unavailable("damaging a store without files"))?;
    let mut content = fs::read(&file)?;
    let description = match kind {
        Kind::Truncate => {
            content.truncate(bytes / 2);
            format!("{} was cut from {bytes} to {} bytes", file.display(), content.len())
        }
        _ => {
            // Unused parts of the file are zero.
            let written: Vec<usize> = (0..content.len()).filter(|at| content[*at] != 0).collect();
            let at = rng.pick(&written).copied().ok_or(LiveError::Unavailable("damaging an empty store"))?;
            content[at] ^= 1 << rng.between(0, 7);
            format!("a bit of byte {at} of {} was flipped", file.display())
        }
    };
    fs::write(&file, content)?;
    Ok(description)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn damage_flips_one_bit_or_cuts_half_of_the_file() {
        let folder = std::env::temp_dir().join(format!("chaos-damage-{}", std::process::id()));
        fs::create_dir_all(folder.join("below")).expect("a folder");
        let file = folder.join("below").join("records");
        let before: Vec<u8> = (0..1_000_u32).map(|n| (n % 7) as u8).collect();
        fs::write(&file, &before).expect("written");
        damage(&folder, Kind::FlipByte, &mut Rng::new(5)).expect("damaged");
        let after = fs::read(&file).expect("read");
        let turned: u32 = before.iter().zip(&after).map(|(a, b)| (a ^ b).count_ones()).sum();
        assert_eq!((turned, after.len()), (1, 1_000));
        damage(&folder, Kind::Truncate, &mut Rng::new(5)).expect("damaged");
        assert_eq!(fs::read(&file).expect("read").len(), 500);
        fs::remove_dir_all(&folder).expect("ours");
    }
}
