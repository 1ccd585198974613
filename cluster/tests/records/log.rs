//! The durable log: openraft's own conformance suite, power cuts and failures.

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::FutureExt;
use lyncpin_cluster::Machine;
use lyncpin_cluster::apply::Applier;
use lyncpin_cluster::log::disk::{Disk, MemoryDisk, Visitor, Write};
use lyncpin_cluster::log::sled::SledDisk;
use lyncpin_cluster::log::{Identity, Log, Mode};
use lyncpin_cluster::raft::{Types, Vote};
use lyncpin_cluster::records::Records;
use lyncpin_cluster::snapshot::SnapshotStore;
use openraft::StorageError;
use openraft::entry::RaftEntry;
use openraft::storage::{IOFlushed, RaftLogReader, RaftLogStorage, RaftLogStorageExt};
use openraft::testing::log::{StoreBuilder, Suite};
use openraft::type_config::TypeConfigExt;
use tempfile::TempDir;

use crate::rig::platter::Platter;
use crate::rig::{batch, disk_in, entries, fresh, fresh_in_sled, image, log_id, no_sync, reopened};

/// The store that this function creates.
struct OnDisk(fn(&Path) -> (Identity, Log));

impl StoreBuilder<Types, Log, Applier, TempDir> for OnDisk {
    async fn build(&self) -> Result<(TempDir, Log, Applier), StorageError<Types>> {
        let folder = tempfile::tempdir().unwrap();
        let (_, log) = self.0(folder.path());
        let applier = Applier::new(Arc::new(Records::new(Machine::default())), Arc::new(log.snapshots()));
        Ok((folder, log, applier))
    }
}

struct InMemory;

impl StoreBuilder<Types, Log, Applier> for InMemory {
    async fn build(&self) -> Result<((), Log, Applier), StorageError<Types>> {
        let log = Log::open(Arc::new(MemoryDisk::default()), None, Mode::Inline).unwrap();
        let applier = Applier::new(Arc::new(Records::new(Machine::default())), Arc::new(log.snapshots()));
        Ok(((), log, applier))
    }
}

#[tokio::test]
async fn the_log_in_files_conforms() {
    Suite::test_all(OnDisk(fresh)).await.unwrap();
}

#[tokio::test]
async fn the_log_in_sled_conforms() {
    Suite::test_all(OnDisk(fresh_in_sled)).await.unwrap();
}

#[tokio::test]
async fn the_log_in_memory_conforms() {
    Suite::test_all(InMemory).await.unwrap();
}

#[tokio::test]
async fn acknowledged_entries_survive_a_reopen() {
    let folder = tempfile::tempdir().unwrap();
    let (identity, mut log) = fresh(folder.path());
    let vote = Vote::new_committed(3, 2);
    log.save_vote(&vote).await.unwrap();
    // One value of several fragments, and many small ones.
    log.blocking_append((0..500).map(|n| batch(n, if n == 7 { 200_000 } else { 300 }))).await.unwrap();
    log.truncate_after(Some(log_id(1, 449))).await.unwrap();
    log.save_committed(Some(log_id(1, 300))).await.unwrap();
    let (meta, snapshot) = image(99);
    log.snapshots().save(meta, snapshot).await.unwrap();
    log.purge(log_id(1, 99)).await.unwrap();
    log.blocking_append((450..460).map(|n| batch(n, 10))).await.unwrap();
    let written = entries(&log).await;
    log.close().await;
    drop(log);
    let mut log = reopened(folder.path(), &identity).unwrap();
    assert_eq!(entries(&log).await, written);
    assert_eq!((written.len(), written[0].index(), written[359].index()), (360, 100, 459));
    assert_eq!(log.read_vote().await.unwrap(), Some(vote));
    assert_eq!(log.read_committed().await.unwrap(), Some(log_id(1, 300)));
    let state = log.get_log_state().await.unwrap();
    assert_eq!((state.last_purged_log_id, state.last_log_id), (Some(log_id(1, 99)), Some(log_id(1, 459))));
}

#[tokio::test]
async fn a_snapshot_takes_the_place_of_the_former_and_outlives_the_log() {
    let folder = tempfile::tempdir().unwrap();
    let (identity, log) = fresh(folder.path());
    let snapshots = log.snapshots();
    assert!(snapshots.load().await.unwrap().is_none());
    for records in [2_000, 10, 3_000] {
        let (meta, image) = image(records);
        snapshots.save(meta.clone(), image.clone()).await.unwrap();
        assert_eq!(snapshots.load().await.unwrap(), Some((meta, image)), "{records}");
    }
    log.close().await;
    drop((log, snapshots));
    let log = reopened(folder.path(), &identity).unwrap();
    assert_eq!(log.snapshots().load().await.unwrap(), Some(image(3_000)));
}

#[tokio::test]
async fn a_snapshot_is_saved_before_the_former_is_removed() {
    for is_interrupted in [false, true] {
        let disk = Arc::new(MemoryDisk::default());
        let log = Log::open(disk.clone(), None, Mode::Turns).unwrap();
        for (meta, image) in [image(1_000), image(1)] {
            let mut saving = log.snapshots().save(meta, image);
            while saving.as_mut().now_or_never().map(Result::unwrap).is_none() {
                log.write_waiting();
            }
        }
        assert!(disk.bytes() > 1_000_000);
        while !is_interrupted && !log.is_written() {
            log.write_waiting();
        }
        let log = if is_interrupted { Log::open(disk.clone(), None, Mode::Inline).unwrap() } else { log };
        assert!(disk.bytes() < 10_000);
        assert_eq!(log.snapshots().load().await.unwrap(), Some(image(1)));
    }
}

/// Appends many batches and cuts the power after each acknowledgement. Returns how many cuts lost something.
async fn losses(syncs: bool, is_log_in_files: bool) -> usize {
    let folder = tempfile::tempdir().unwrap();
    let platter = Platter::under(folder.path());
    let disk = disk_in(folder.path(), is_log_in_files, || if syncs { platter.sync() } else { no_sync() }).unwrap();
    platter.keep_all();
    let mut log = Log::open(disk, None, Mode::Thread).unwrap();
    let mut lost = 0;
    for round in 0..8 {
        log.save_vote(&Vote::new(round + 1, 1)).await.unwrap();
        log.blocking_append((round * 40..(round + 1) * 40).map(|n| batch(n, 900))).await.unwrap();
        let snapshot = image(400 + round);
        log.snapshots().save(snapshot.0.clone(), snapshot.1.clone()).await.unwrap();
        let after = platter.cut();
        let disk = disk_in(after.path(), is_log_in_files, no_sync);
        let kept = match disk.and_then(|disk| Log::open(disk, None, Mode::Inline)) {
            Ok(mut found) => {
                entries(&found).await == entries(&log).await
                    && found.read_vote().await.unwrap() == log.read_vote().await.unwrap()
                    && found.snapshots().load().await.is_ok_and(|found| found == Some(snapshot))
            }
            Err(_) => false,
        };
        lost += usize::from(!kept);
    }
    log.close().await;
    lost
}

#[tokio::test]
async fn a_power_cut_loses_no_acknowledged_entry() {
    assert_eq!(losses(true, true).await, 0);
    assert_eq!(losses(true, false).await, 0);
}

#[tokio::test]
async fn without_our_own_sync_a_power_cut_loses_everything() {
    // Proves that the test above works. Also sled's own flush does not reach the disk.
    assert_eq!(losses(false, true).await, 8);
    assert_eq!(losses(false, false).await, 8);
}

/// A disk whose sync fails while the flag is set.
struct Failing(SledDisk, Arc<AtomicBool>);

impl Disk for Failing {
    fn commit(&self, writes: &[Write]) -> io::Result<()> {
        if self.1.load(Ordering::Relaxed) { Err(io::Error::other("EIO")) } else { self.0.commit(writes) }
    }
    fn each(&self, prefix: &[u8], see: Visitor<'_>) -> io::Result<()> {
        self.0.each(prefix, see)
    }
    fn bytes(&self) -> u64 {
        self.0.bytes()
    }
}

#[tokio::test]
async fn after_a_failed_write_nothing_is_acknowledged_again() {
    let folder = tempfile::tempdir().unwrap();
    let fails = Arc::new(AtomicBool::new(false));
    let disk = Failing(SledDisk::open(folder.path()).unwrap(), fails.clone());
    let mut log = Log::open(Arc::new(disk), None, Mode::Thread).unwrap();
    log.save_vote(&Vote::new(1, 1)).await.unwrap();
    fails.store(true, Ordering::Relaxed);
    assert!(log.save_vote(&Vote::new(2, 1)).await.is_err());
    fails.store(false, Ordering::Relaxed);
    assert!(log.save_vote(&Vote::new(3, 1)).await.is_err(), "the disk may have lost what it failed to write");
    assert!(log.blocking_append([batch(0, 1)]).await.is_err());
    assert_eq!(log.failed().borrow().as_deref(), Some("EIO"));
}

/// A disk that does not finish a write while the flag is set.
struct Hanging(SledDisk, Arc<AtomicBool>);

impl Disk for Hanging {
    fn commit(&self, writes: &[Write]) -> io::Result<()> {
        while self.1.load(Ordering::Relaxed) {
            std::thread::sleep(Duration::from_millis(1));
        }
        self.0.commit(writes)
    }
    fn each(&self, prefix: &[u8], see: Visitor<'_>) -> io::Result<()> {
        self.0.each(prefix, see)
    }
    fn bytes(&self) -> u64 {
        self.0.bytes()
    }
}

#[tokio::test(start_paused = true)]
async fn a_disk_that_keeps_a_write_hangs_and_an_idle_one_does_not() {
    let folder = tempfile::tempdir().unwrap();
    let hangs = Arc::new(AtomicBool::new(true));
    let disk = Hanging(SledDisk::open(folder.path()).unwrap(), hangs.clone());
    let log = Log::open(Arc::new(disk), None, Mode::Thread).unwrap();
    assert!(tokio::time::timeout(Duration::from_secs(60), log.hangs()).await.is_err());
    let mut writer = log.clone();
    let asked = tokio::spawn(async move { writer.save_vote(&Vote::new(1, 1)).await });
    log.hangs().await;
    assert!(!asked.is_finished());
    hangs.store(false, Ordering::Relaxed);
    asked.await.unwrap().unwrap();
}

/// Callbacks must come in the order of the writes (openraft issue 1960).
#[tokio::test]
async fn callbacks_come_in_order() {
    let folder = tempfile::tempdir().unwrap();
    let (_, mut log) = fresh(folder.path());
    let mut receivers = Vec::new();
    for n in 0..200 {
        let (sender, receiver) = Types::oneshot();
        log.append([batch(n, 100)], IOFlushed::signal(sender)).await.unwrap();
        receivers.push(receiver);
    }
    for receiver in receivers {
        receiver.await.unwrap().unwrap();
    }
}
