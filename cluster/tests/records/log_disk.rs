//! The disk space that the log uses, and which of its files a power cut can damage.

use std::fs;

use lyncpin_cluster::raft::{Entry, SnapshotMeta};
use lyncpin_cluster::snapshot::{SnapshotImage, SnapshotStore};
use lyncpin_cluster::{Command, Machine};
use openraft::EntryPayload;
use openraft::entry::RaftEntry;
use openraft::storage::{RaftLogStorage, RaftLogStorageExt};

use crate::rig::{self, batch, entries, fresh, image, log_id, reopened};

/// sled stores large values in separate files and does not sync them, so data there is not durable.
#[tokio::test]
async fn nothing_is_kept_outside_of_the_file_that_is_synced() {
    let folder = tempfile::tempdir().unwrap();
    let (_, mut log) = fresh(folder.path());
    let blobs = || fs::read_dir(folder.path().join("records/blobs")).unwrap().count();
    let mut outside = 0;
    for round in 0..4 {
        let (meta, image) = image(3_000 + round * 100);
        log.snapshots().save(meta, image).await.unwrap();
        outside += blobs();
        let first = round * 60;
        log.blocking_append((first..first + 60).map(|n| batch(n, if n % 20 == 7 { 200_000 } else { 6_000 })))
            .await
            .unwrap();
        outside += blobs();
        log.purge(log_id(1, first + 30)).await.unwrap();
    }
    assert_eq!(outside, 0);
    log.close().await;
}

/// Writes a day's volume: records of about 1 KB are changed one after the other. When the log is larger
/// than the records and than `log_bytes_min`, it is cut to a snapshot, as a node's housekeeping does.
/// Returns the disk use at each cut.
async fn day(records: u64, commits: u64, log_bytes_min: u64) -> Vec<u64> {
    let folder = tempfile::tempdir().unwrap();
    let (identity, mut log) = fresh(folder.path());
    let mut machine = Machine::default();
    machine.apply(Command::Join { node: "a".into() });
    let mut used = Vec::new();
    let mut index = 0;
    while index < commits {
        let change = |index: u64, machine: &mut Machine| {
            let key = index * 7_919 % records;
            let version = machine.read(&format!("session/{key}")).map_or(0, |record| record.version);
            let command = rig::put_over(key, version, 1_000, index);
            machine.apply(command.clone());
            Entry::new(log_id(1, index), EntryPayload::Normal(command))
        };
        let some: Vec<Entry> = (index..index + 256).map(|index| change(index, &mut machine)).collect();
        index += 256;
        log.blocking_append(some).await.unwrap();
        if log.log_bytes() > log_bytes_min.max(machine.bytes()) {
            let upto = log_id(1, index - 1);
            let meta = SnapshotMeta { last_log_id: Some(upto), ..SnapshotMeta::default() };
            log.snapshots().save(meta, SnapshotImage::new(machine.snapshot())).await.unwrap();
            log.purge(upto).await.unwrap();
            used.push(log.disk_bytes());
        }
    }
    log.close().await;
    drop(log);
    let log = reopened(folder.path(), &identity).unwrap();
    let (meta, image) = log.snapshots().load().await.unwrap().unwrap();
    let left = entries(&log).await;
    assert_eq!(left.len() as u64, index - 1 - meta.last_log_id.unwrap().index());
    let mut found = Machine::restore(image.snapshot().clone());
    for entry in left {
        let EntryPayload::Normal(command) = entry.payload else { panic!("only commands were written") };
        found.apply(command);
    }
    assert!(found == machine, "snapshot and log together are all that was written");
    used
}

#[tokio::test]
async fn disk_use_does_not_grow_with_the_amount_written() {
    let used = day(1_000, 60_000, 1 << 20).await;
    assert!(used.len() > 40, "cut often enough to show growth: {used:?}");
    let most = |some: &[u64]| some.iter().copied().max().unwrap();
    assert!(most(&used[30..]) <= most(&used[..10]) * 3 / 2, "{used:?}");
}
