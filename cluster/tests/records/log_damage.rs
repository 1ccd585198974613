//! A store that was damaged or replaced: opening it reports the damage, or all its content is correct.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use lyncpin_cluster::log::disk::{Disk, MemoryDisk, Write};
use lyncpin_cluster::log::identity::Identity;
use lyncpin_cluster::log::{Log, Mode, OpenError, store_folder};
use lyncpin_cluster::raft::{Entry, SnapshotMeta, Vote};
use lyncpin_cluster::snapshot::{SnapshotImage, SnapshotStore};
use openraft::EntryPayload;
use openraft::entry::RaftEntry;
use openraft::storage::{RaftLogReader, RaftLogStorage, RaftLogStorageExt};
use tempfile::TempDir;

use crate::rig::{batch, copy, entries, fresh, image, log_id, reopened};

/// A stopped store with a vote, a snapshot of 200 records, and the entries after 150.
struct Stopped {
    folder: TempDir,
    identity: Identity,
    written: Vec<Entry>,
    snapshot: (SnapshotMeta, SnapshotImage),
}

/// Writes the store's content. Returns the entries and the snapshot that it then has.
async fn live(log: &mut Log) -> (Vec<Entry>, (SnapshotMeta, SnapshotImage)) {
    log.save_vote(&Vote::new_committed(1, 1)).await.unwrap();
    log.blocking_append((0..300).map(|n| batch(n, if n == 250 { 30_000 } else { 700 }))).await.unwrap();
    let (meta, image) = image(200);
    log.snapshots().save(meta.clone(), image.clone()).await.unwrap();
    log.purge(log_id(1, 150)).await.unwrap();
    (entries(log).await, (meta, image))
}

impl Stopped {
    async fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let (identity, mut log) = fresh(folder.path());
        let (written, snapshot) = live(&mut log).await;
        log.close().await;
        drop(log);
        drop(reopened(folder.path(), &identity).unwrap());
        Self { folder, identity, written, snapshot }
    }

    fn copy(&self) -> TempDir {
        let copied = tempfile::tempdir().unwrap();
        copy(self.folder.path(), copied.path());
        copied
    }

    /// Every file and its length.
    fn files(&self) -> Vec<(PathBuf, u64)> {
        let root = self.folder.path();
        let in_folder = |folder: PathBuf| fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
        let files = in_folder(root.to_owned()).chain(in_folder(root.join("records"))).filter(|path| path.is_file());
        let mut files: Vec<_> = files
            .map(|path| (path.strip_prefix(root).unwrap().to_owned(), fs::metadata(&path).unwrap().len()))
            .collect();
        files.sort();
        files
    }

    /// Opens a damaged copy as a node does. `true`: the damage was reported, and a new store can replace it. `false`:
    /// all content is correct.
    async fn is_noticed(&self, folder: &Path, description: &str) -> bool {
        let opened = match Identity::read(folder) {
            Ok(found) => {
                assert_eq!(found.as_ref(), Some(&self.identity), "{description}");
                reopened(folder, &self.identity)
            }
            Err(error) => Err(error),
        };
        let mut log = match opened {
            Err(OpenError::Damaged(why)) => {
                assert!(!why.is_empty());
                store_folder::set_aside(folder).unwrap();
                assert_eq!(Identity::read(folder).unwrap(), None, "{description}");
                return true;
            }
            Err(error) => panic!("{description}: {error}"),
            Ok(log) => log,
        };
        assert_eq!(entries(&log).await, self.written, "{description}");
        assert_eq!(log.read_vote().await.unwrap(), Some(Vote::new_committed(1, 1)), "{description}");
        assert_eq!(log.snapshots().load().await.unwrap().as_ref(), Some(&self.snapshot), "{description}");
        false
    }
}

/// Pseudo-random numbers, the same in every run.
fn numbers(seed: u64) -> impl Iterator<Item = u64> {
    std::iter::successors(Some(seed), |last| {
        let x = last ^ last << 13;
        let x = x ^ x >> 7;
        Some(x ^ x << 17)
    })
    .skip(1)
}

#[tokio::test]
async fn a_flipped_bit_is_noticed_or_does_no_harm() {
    let stopped = Stopped::new().await;
    let files = stopped.files();
    let mut numbers = numbers(0x5eed);
    let mut number = || numbers.next().unwrap();
    let mut noticed = 0;
    let places = if std::env::var_os("LYNCPIN_LONG").is_some() { 1_000 } else { 200 };
    for n in 0..places {
        let copied = stopped.copy();
        // Three of four in the one large file, the others in each file in turn.
        let large = files.iter().max_by_key(|(_, length)| *length).unwrap();
        let (name, length) = if n % 4 == 0 { &files[n / 4 % files.len()] } else { large };
        let path = copied.path().join(name);
        let mut bytes = fs::read(&path).unwrap();
        if bytes.is_empty() {
            continue;
        }
        let at = usize::try_from(number() % length).unwrap();
        bytes[at] ^= 1 << (number() % 8);
        fs::write(&path, &bytes).unwrap();
        noticed += usize::from(stopped.is_noticed(copied.path(), &format!("byte {at} of {name:?}")).await);
    }
    println!("{noticed} of {places} noticed, {files:?}");
    assert!(noticed > places / 10, "only {noticed} of them hit anything");
}

#[tokio::test]
async fn a_file_cut_at_any_length_is_noticed_or_does_no_harm() {
    let stopped = Stopped::new().await;
    let mut numbers = numbers(0xc07);
    let mut noticed = 0;
    for (name, length) in stopped.files() {
        let some = if length > 10_000 { 150 } else { 10 };
        for cut in std::iter::once(0).chain(numbers.by_ref().take(some).map(|number| number % length.max(1))) {
            let copied = stopped.copy();
            fs::OpenOptions::new().write(true).open(copied.path().join(&name)).unwrap().set_len(cut).unwrap();
            noticed += usize::from(stopped.is_noticed(copied.path(), &format!("{name:?} cut at {cut}")).await);
        }
        let copied = stopped.copy();
        fs::remove_file(copied.path().join(&name)).unwrap();
        if name.ends_with("identity.json") || name.ends_with("mark") || name.ends_with("db") {
            assert!(stopped.is_noticed(copied.path(), &format!("{name:?} removed")).await, "{name:?}");
        } else {
            stopped.is_noticed(copied.path(), &format!("{name:?} removed")).await;
        }
    }
    println!("{noticed} noticed");
    assert!(noticed > 100, "only {noticed}");
}

#[tokio::test]
async fn an_emptied_exchanged_or_older_store_is_not_voted_with() {
    let stopped = Stopped::new().await;
    let damaged = |folder: &Path, identity: &Identity| matches!(reopened(folder, identity), Err(OpenError::Damaged(_)));
    let (folder, identity) = (&stopped.folder, stopped.identity.clone());
    let emptied = stopped.copy();
    fs::remove_dir_all(emptied.path().join("records")).unwrap();
    assert!(damaged(emptied.path(), &identity), "its files are gone");
    fs::create_dir(emptied.path().join("records")).unwrap();
    fs::write(emptied.path().join("records/db"), b"").unwrap();
    assert!(damaged(emptied.path(), &identity), "an empty file");
    let other = Stopped::new().await;
    let exchanged = stopped.copy();
    fs::remove_dir_all(exchanged.path().join("records")).unwrap();
    copy(&other.folder.path().join("records"), &exchanged.path().join("records"));
    assert!(damaged(exchanged.path(), &identity), "another node's store");
    // An older copy of its own store: the mark beside it is newer.
    let old = stopped.copy();
    let mut log = reopened(folder.path(), &identity).unwrap();
    // The log is not longer than the copy, but its last entries are another leader's.
    log.truncate_after(Some(log_id(1, 280))).await.unwrap();
    let blank = |index: u64| Entry::new(log_id(2, index), EntryPayload::Blank);
    log.blocking_append((281..300).map(blank)).await.unwrap();
    log.close().await;
    drop(log);
    drop(reopened(folder.path(), &identity).unwrap());
    fs::copy(folder.path().join("mark"), old.path().join("mark")).unwrap();
    assert!(damaged(old.path(), &identity), "an older copy");
    let aside = store_folder::set_aside(old.path()).unwrap();
    assert!(aside.join("records/db").exists() && Identity::read(old.path()).unwrap().is_none());
}

/// The first file has the vote, the next ones follow each other, and the mark shows what the last one had.
#[tokio::test]
async fn every_missing_file_of_the_log_is_noticed() {
    let folder = tempfile::tempdir().unwrap();
    let (identity, mut log) = fresh(folder.path());
    log.save_vote(&Vote::new_committed(1, 1)).await.unwrap();
    for first in (0..400).step_by(20) {
        log.blocking_append((first..first + 20).map(|n| batch(n, 60_000))).await.unwrap();
    }
    log.close().await;
    drop(log);
    drop(reopened(folder.path(), &identity).unwrap());
    let is_of_log = |path: &PathBuf| path.file_name().unwrap().to_str().unwrap().starts_with("log-");
    let files = fs::read_dir(folder.path().join("records")).unwrap().map(|entry| entry.unwrap().path());
    let files: Vec<PathBuf> = files.filter(is_of_log).collect();
    assert!(files.len() >= 3, "{files:?}");
    for file in files {
        let aside = folder.path().join("aside");
        fs::rename(&file, &aside).unwrap();
        let opened = reopened(folder.path(), &identity);
        assert!(matches!(opened, Err(OpenError::Damaged(_))), "{file:?}");
        fs::rename(&aside, &file).unwrap();
    }
    let log = reopened(folder.path(), &identity).unwrap();
    assert_eq!(entries(&log).await.len(), 400);
}

/// All keys and values of a disk.
fn pairs(disk: &MemoryDisk) -> Vec<(Vec<u8>, Vec<u8>)> {
    let mut pairs = Vec::new();
    disk.each(b"", &mut |key, value| {
        pairs.push((key.to_vec(), value.to_vec()));
        Ok(())
    })
    .unwrap();
    pairs
}

/// sled's own checksums detect most damage to its files. This tests those of the log.
#[tokio::test]
async fn a_value_changed_lost_or_exchanged_beneath_the_log_is_noticed() {
    let disk = MemoryDisk::default();
    let mut log = Log::open(Arc::new(disk.clone()), None, Mode::Inline).unwrap();
    let (written, snapshot) = live(&mut log).await;
    let pairs = pairs(&disk);
    let mut numbers = numbers(0xd15c);
    for (at, (key, value)) in pairs.iter().enumerate() {
        let mut number = || usize::try_from(numbers.next().unwrap() >> 1).unwrap();
        let mut flipped = value.clone();
        flipped[number() % value.len()] ^= 1 << (number() % 8);
        let mut renamed = key.clone();
        renamed[number() % key.len()] ^= 1 << (number() % 8);
        let (other, of_other) = &pairs[number() % pairs.len()];
        let lost = Write::Delete(key.clone());
        for (description, writes) in [
            ("flipped", vec![Write::Put(key.clone(), flipped)]),
            ("cut", vec![Write::Put(key.clone(), value[..number() % value.len()].to_vec())]),
            ("renamed", vec![lost.clone(), Write::Put(renamed, value.clone())]),
            ("exchanged", vec![Write::Put(key.clone(), of_other.clone()), Write::Put(other.clone(), value.clone())]),
            ("lost", vec![lost]),
        ] {
            let damaged = MemoryDisk::default();
            damaged
                .commit(&pairs.iter().map(|(key, value)| Write::Put(key.clone(), value.clone())).collect::<Vec<_>>())
                .unwrap();
            damaged.commit(&writes).unwrap();
            let Ok(mut found) = Log::open(Arc::new(damaged), None, Mode::Inline) else { continue };
            let description = format!("{description}: key {at}, {key:?}");
            assert_eq!(found.snapshots().load().await.unwrap().as_ref(), Some(&snapshot), "{description}");
            // The end of the log and the vote may be missing: the mark detects that.
            let kept = entries(&found).await;
            assert_eq!(kept, written[..kept.len()], "{description}");
            assert!(kept.len() >= written.len() - 1, "{description}");
            let vote = found.read_vote().await.unwrap();
            assert!(vote.is_none() && key[0] == b'v' || vote == Some(Vote::new_committed(1, 1)), "{description}");
        }
    }
}
