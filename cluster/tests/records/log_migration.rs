//! The log of an older version's store moves from sled to files.

use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use lyncpin_cluster::log::disk::{Disk, Write};
use lyncpin_cluster::log::files::{FileDisk, Syncs};
use lyncpin_cluster::log::identity::Identity;
use lyncpin_cluster::log::migration::{self, FILES_SINCE};
use lyncpin_cluster::log::sled::{SledDisk, Sync};
use lyncpin_cluster::log::store_folder::keep_feature_level;
use lyncpin_cluster::log::{Log, Mode, OpenError};
use lyncpin_cluster::raft::{Entry, LogId, SnapshotMeta, Vote};
use lyncpin_cluster::snapshot::{SnapshotImage, SnapshotStore};
use openraft::storage::{RaftLogReader, RaftLogStorage, RaftLogStorageExt};
use tempfile::TempDir;

use crate::rig::platter::Platter;
use crate::rig::{batch, copy, entries, fresh, fresh_in_sled, image, log_id, reopened};

#[derive(Debug, PartialEq)]
struct Content {
    entries: Vec<Entry>,
    vote: Option<Vote>,
    committed: Option<LogId>,
    purged: Option<LogId>,
    snapshot: Option<(SnapshotMeta, SnapshotImage)>,
}

/// Returns the contents of a store, and closes it.
async fn content(mut log: Log) -> Content {
    let content = Content {
        entries: entries(&log).await,
        vote: log.read_vote().await.unwrap(),
        committed: log.read_committed().await.unwrap(),
        purged: log.get_log_state().await.unwrap().last_purged_log_id,
        snapshot: log.snapshots().load().await.unwrap(),
    };
    log.close().await;
    content
}

async fn fill(log: &mut Log) {
    log.save_vote(&Vote::new_committed(1, 1)).await.unwrap();
    log.blocking_append((0..300).map(|n| batch(n, if n == 250 { 30_000 } else { 700 }))).await.unwrap();
    log.save_committed(Some(log_id(1, 290))).await.unwrap();
    let (meta, image) = image(200);
    log.snapshots().save(meta, image).await.unwrap();
    log.purge(log_id(1, 150)).await.unwrap();
}

/// The stopped store of a cluster whose feature level was never raised to that of the files.
async fn of_an_older_version() -> (TempDir, Identity, Content) {
    let folder = tempfile::tempdir().unwrap();
    let (identity, mut log) = fresh_in_sled(folder.path());
    fill(&mut log).await;
    let content = content(log).await;
    assert_eq!((content.entries.len(), content.committed), (149, Some(log_id(1, 290))));
    (folder, identity, content)
}

fn is_in_files(folder: &Path) -> bool {
    folder.join("records/log-1").is_file()
}

#[tokio::test]
async fn a_log_is_moved_at_the_first_start_that_the_feature_level_allows() {
    let (folder, identity, before) = of_an_older_version().await;
    assert_eq!(content(reopened(folder.path(), &identity).unwrap()).await, before);
    assert!(!is_in_files(folder.path()), "an older version can still be started");
    keep_feature_level(folder.path(), FILES_SINCE).unwrap();
    for _ in 0..2 {
        assert_eq!(content(reopened(folder.path(), &identity).unwrap()).await, before);
        assert!(is_in_files(folder.path()));
    }
    let mut log = reopened(folder.path(), &identity).unwrap();
    log.blocking_append((300..310).map(|n| batch(n, 700))).await.unwrap();
    let after = content(log).await;
    assert_eq!(after.entries.len(), 159);
    assert_eq!(content(reopened(folder.path(), &identity).unwrap()).await, after);
}

/// A disk whose process is killed at its n-th sync.
fn until_killed(platter: &Platter, left: &Arc<AtomicUsize>) -> Sync {
    let (sync, left) = (platter.sync(), left.clone());
    Box::new(move |file: &File| {
        let now = left.load(Ordering::Relaxed).checked_sub(1).ok_or_else(|| io::Error::other("killed"))?;
        left.store(now, Ordering::Relaxed);
        sync(file)
    })
}

#[tokio::test]
async fn a_move_that_was_interrupted_at_any_step_is_finished_by_the_next_start() {
    let (old, identity, before) = of_an_older_version().await;
    for steps in 0.. {
        let killed = tempfile::tempdir().unwrap();
        copy(old.path(), killed.path());
        let records = killed.path().join("records");
        let (platter, left) = (Platter::under(&records), Arc::new(AtomicUsize::new(steps)));
        let sled = SledDisk::open_with(&records, until_killed(&platter, &left)).unwrap();
        platter.keep_all();
        let syncs = Syncs { file: until_killed(&platter, &left), folder: until_killed(&platter, &left) };
        let files = FileDisk::open_with(&records, &identity.store_id, syncs).unwrap();
        // In this order at a start.
        let copied = migration::copy(&sled, &files).and_then(|()| migration::switch(&sled));
        let is_done = copied.is_ok() && migration::clean(&sled).is_ok();
        drop((sled, files));
        let power_cut = tempfile::tempdir().unwrap();
        copy(old.path(), power_cut.path());
        fs::remove_dir_all(power_cut.path().join("records")).unwrap();
        copy(platter.cut().path(), &power_cut.path().join("records"));
        for (how, folder) in [("killed", &killed), ("power cut", &power_cut)] {
            keep_feature_level(folder.path(), FILES_SINCE).unwrap();
            let log =
                reopened(folder.path(), &identity).unwrap_or_else(|why| panic!("{how} after {steps} syncs: {why}"));
            assert!(content(log).await == before, "{how} after {steps} syncs");
            assert!(is_in_files(folder.path()), "{how} after {steps} syncs");
        }
        if is_done {
            assert!(steps >= 4, "the copy, its name, the switch, the remains: {steps}");
            return;
        }
    }
}

/// The part of a stopped store that an older version uses. sled releases its lock a moment after it was closed.
fn sled_in(folder: &Path) -> SledDisk {
    loop {
        match SledDisk::open(&folder.join("records")) {
            Err(OpenError::InUse) => std::thread::sleep(Duration::from_millis(10)),
            other => return other.unwrap(),
        }
    }
}

#[tokio::test]
async fn a_log_stays_in_sled_while_its_files_cannot_be_written() {
    let (folder, identity, before) = of_an_older_version().await;
    keep_feature_level(folder.path(), FILES_SINCE).unwrap();
    let in_the_way = folder.path().join("records/log-1");
    fs::create_dir(&in_the_way).unwrap();
    assert_eq!(content(reopened(folder.path(), &identity).unwrap()).await, before);
    fs::remove_dir(&in_the_way).unwrap();
    assert_eq!(content(reopened(folder.path(), &identity).unwrap()).await, before);
    assert!(is_in_files(folder.path()));
}

#[tokio::test]
async fn a_damaged_log_is_not_moved() {
    let (folder, identity, _) = of_an_older_version().await;
    let sled = sled_in(folder.path());
    let mut keys = Vec::new();
    sled.each(b"l", &mut |key, _| {
        keys.push(key.to_vec());
        Ok(())
    })
    .unwrap();
    sled.commit(&[Write::Delete(keys.swap_remove(keys.len() / 2))]).unwrap();
    drop(sled);
    keep_feature_level(folder.path(), FILES_SINCE).unwrap();
    assert!(matches!(reopened(folder.path(), &identity), Err(OpenError::Damaged(_))));
    assert!(!is_in_files(folder.path()));
}

#[tokio::test]
async fn an_older_version_does_not_vote_with_a_store_whose_log_was_moved() {
    let folder = tempfile::tempdir().unwrap();
    let (identity, mut log) = fresh(folder.path());
    fill(&mut log).await;
    log.close().await;
    drop(log);
    // An older version ignores the key with the location of the log.
    sled_in(folder.path()).commit(&[Write::Delete(b"f\0\0".to_vec())]).unwrap();
    assert!(matches!(reopened(folder.path(), &identity), Err(OpenError::Damaged(_))));
}

#[tokio::test]
async fn writes_of_an_older_version_to_an_unused_store_are_kept() {
    let folder = tempfile::tempdir().unwrap();
    let (identity, log) = fresh(folder.path());
    log.close().await;
    drop(log);
    let mut log = Log::open(Arc::new(sled_in(folder.path())), None, Mode::Thread).unwrap();
    fill(&mut log).await;
    let before = content(log).await;
    assert_eq!(content(reopened(folder.path(), &identity).unwrap()).await, before);
    keep_feature_level(folder.path(), FILES_SINCE).unwrap();
    assert_eq!(content(reopened(folder.path(), &identity).unwrap()).await, before);
    assert!(is_in_files(folder.path()));
}
