//! Shared by the tests of the log: entries, snapshots, and functions to open and copy a store.
// No test file uses everything here.
#![allow(dead_code)]

pub mod platter;

use std::fs::File;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_cluster::log::disk::{Disk, StoreDisk};
use lyncpin_cluster::log::files::{FileDisk, Syncs};
use lyncpin_cluster::log::identity::Identity;
use lyncpin_cluster::log::sled::{SledDisk, Sync};
use lyncpin_cluster::log::{Log, OpenError, store_folder};
use lyncpin_cluster::raft::{Entry, LogId, SnapshotMeta};
use lyncpin_cluster::snapshot::SnapshotImage;
use lyncpin_cluster::{Change, Claims, Command, Incarnation, Machine};
use openraft::EntryPayload;
use openraft::entry::RaftEntry;
use openraft::storage::RaftLogReader;

pub fn log_id(term: u64, index: u64) -> LogId {
    LogId::new(openraft::impls::leader_id_adv::LeaderId { term, node_id: 1 }, index)
}

pub fn put(key: u64, bytes: usize, fill: u64) -> Command {
    put_over(key, 0, bytes, fill)
}

/// Expects the record's version `expected`.
pub fn put_over(key: u64, expected: u64, bytes: usize, fill: u64) -> Command {
    let change = Change::Put {
        writer: Incarnation(1),
        key: format!("session/{key}").into(),
        expected,
        claims: Claims::default(),
        body: vec![fill as u8; bytes].into(),
    };
    Command::Batch { changes: vec![change] }
}

/// The entry at `index` in term 1: a record of `bytes` bytes.
pub fn batch(index: u64, bytes: usize) -> Entry {
    Entry::new(log_id(1, index), EntryPayload::Normal(put(index, bytes, index)))
}

pub fn fresh(folder: &Path) -> (Identity, Log) {
    let identity = Identity::fresh("c1", 0, 1).unwrap();
    let log = store_folder::create(folder, &identity).unwrap();
    (identity, log)
}

/// A store whose log is in sled, because its first file could not be created.
pub fn fresh_in_sled(folder: &Path) -> (Identity, Log) {
    let in_the_way = folder.join("records/log-1");
    std::fs::create_dir_all(&in_the_way).unwrap();
    let store = fresh(folder);
    std::fs::remove_dir(in_the_way).unwrap();
    store
}

pub fn no_sync() -> Sync {
    Box::new(|_: &File| Ok(()))
}

/// The disk of a store, with its log in files or in sled.
pub fn disk_in(folder: &Path, is_log_in_files: bool, sync: impl Fn() -> Sync) -> Result<Arc<dyn Disk>, OpenError> {
    let sled = SledDisk::open_with(folder, sync())?;
    if !is_log_in_files {
        return Ok(Arc::new(sled));
    }
    let files = FileDisk::open_with(folder, "a store", Syncs { file: sync(), folder: sync() })?;
    Ok(Arc::new(StoreDisk::new(Arc::new(sled), files)))
}

pub async fn entries(log: &Log) -> Vec<Entry> {
    log.clone().try_get_log_entries(..).await.unwrap()
}

/// Opens a store again. sled releases its lock on another thread, a moment after the last handle is dropped.
pub fn reopened(folder: &Path, identity: &Identity) -> Result<Log, OpenError> {
    for _ in 0..500 {
        match store_folder::open(folder, identity) {
            Err(OpenError::InUse) => {
                std::thread::sleep(Duration::from_millis(10));
            }
            other => return other,
        }
    }
    panic!("the store stays locked")
}

/// A snapshot of this many records of 1,000 bytes, up to the entry with the same index.
pub fn image(records: u64) -> (SnapshotMeta, SnapshotImage) {
    let mut machine = Machine::default();
    machine.apply(Command::Join { node: "a".into() });
    for n in 0..records {
        machine.apply(put(n, 1_000, n));
    }
    (
        SnapshotMeta { last_log_id: Some(log_id(1, records)), ..SnapshotMeta::default() },
        SnapshotImage::new(machine.snapshot()),
    )
}

pub fn copy(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).unwrap();
    for entry in std::fs::read_dir(from).unwrap().map(Result::unwrap) {
        let (path, next) = (entry.path(), to.join(entry.file_name()));
        if path.is_dir() { copy(&path, &next) } else { std::fs::copy(&path, &next).map(drop).unwrap() }
    }
}
