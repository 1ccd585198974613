//! A process that is killed in the middle of its work: no acknowledged entry is lost, and no partial
//! write stays permanently.

use std::collections::BTreeSet;
use std::io::{self, BufRead, BufReader, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use lyncpin_cluster::log::disk::{Disk, MemoryDisk, Visitor, Write};
use lyncpin_cluster::log::identity::Identity;
use lyncpin_cluster::log::{Log, Mode, OpenError, store_folder};
use lyncpin_cluster::raft::{SnapshotMeta, Vote};
use lyncpin_cluster::snapshot::{SnapshotImage, SnapshotStore};
use openraft::entry::RaftEntry;
use openraft::storage::{RaftLogReader, RaftLogStorage, RaftLogStorageExt};

use crate::rig::{batch, entries, fresh, image, log_id, reopened};

/// Set in the child process of a test: the folder of the log.
const CHILD: &str = "LOG_CRASH_FOLDER";

/// The arguments with which this program runs the current test again.
fn same_test() -> [String; 3] {
    ["--exact", std::thread::current().name().unwrap(), "--nocapture"].map(str::to_owned)
}

/// In a child process, appends until the process ends, and prints what was acknowledged. Otherwise returns at once.
async fn append_if_child() {
    let Some(folder) = std::env::var_os(CHILD).map(PathBuf::from) else { return };
    let identity = Identity::read(&folder).unwrap().unwrap();
    let mut log = reopened(&folder, &identity).unwrap();
    let mut next = log.get_log_state().await.unwrap().last_log_id.map_or(0, |id| id.index() + 1);
    loop {
        let some = 1 + next % 64;
        log.blocking_append((next..next + some).map(|n| batch(n, if n % 200 == 7 { 40_000 } else { 300 })))
            .await
            .unwrap();
        next += some;
        let mut out = std::io::stdout();
        writeln!(out, "acknowledged {}", next - 1).unwrap();
        out.flush().unwrap();
    }
}

#[tokio::test]
async fn a_killed_process_loses_nothing_it_acknowledged() {
    append_if_child().await;
    let folder = tempfile::tempdir().unwrap();
    let (identity, log) = fresh(folder.path());
    log.close().await;
    drop(log);
    drop(reopened(folder.path(), &identity).unwrap());
    let mut before = None;
    for round in 0..12 {
        let mut child = Command::new(std::env::current_exe().unwrap())
            .args(same_test())
            .env(CHILD, folder.path())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut acknowledged = BufReader::new(child.stdout.take().unwrap())
            .lines()
            .map_while(Result::ok)
            .filter_map(|line| line.rsplit_once("acknowledged ")?.1.trim().parse::<u64>().ok());
        let mut last = acknowledged.nth(round).expect("the child writes");
        child.kill().unwrap();
        child.wait().unwrap();
        // Lines that were still in the pipe were acknowledged, too.
        last = acknowledged.last().unwrap_or(last);
        let log = reopened(folder.path(), &identity).unwrap();
        let found = entries(&log).await;
        assert!(found.len() as u64 > last, "round {round}: {last} was acknowledged, {} are there", found.len());
        assert!(Some(last) > before, "it went on where it was");
        before = Some(last);
        log.close().await;
    }
}

/// Runs the child with a limit of 4 MiB for each file: there the kernel refuses the rest of a write, as on a full disk.
/// Returns the last acknowledged entry.
fn append_until_full(folder: &Path) -> Option<u64> {
    // In units of 512 bytes. Without the trap, the signal SIGXFSZ would end the process.
    let child = Command::new("sh")
        .args(["-c", "trap '' XFSZ; ulimit -f 8192; exec \"$0\" \"$@\""])
        .arg(std::env::current_exe().unwrap())
        .args(same_test())
        .env(CHILD, folder)
        .output()
        .unwrap();
    let why = String::from_utf8_lossy(&child.stderr);
    assert!(!child.status.success() && why.contains("File too large"), "{why}");
    let acknowledged = String::from_utf8_lossy(&child.stdout);
    acknowledged.lines().filter_map(|line| line.rsplit_once("acknowledged ")?.1.trim().parse().ok()).next_back()
}

#[tokio::test]
async fn a_full_disk_loses_nothing_and_the_log_continues_when_there_is_room_again() {
    append_if_child().await;
    let folder = tempfile::tempdir().unwrap();
    let (identity, log) = fresh(folder.path());
    log.close().await;
    drop(log);
    drop(reopened(folder.path(), &identity).unwrap());
    let last = append_until_full(folder.path()).expect("there was room at first");
    // The store opens on the full disk, too.
    let last = append_until_full(folder.path()).unwrap_or(last);
    let mut log = reopened(folder.path(), &identity).unwrap();
    let found = entries(&log).await.len() as u64;
    assert!(last > 1_000 && found > last, "{last} was acknowledged, {found} are there");
    log.blocking_append([batch(found, 300)]).await.unwrap();
    log.close().await;
    drop(log);
    assert_eq!(entries(&reopened(folder.path(), &identity).unwrap()).await.len() as u64, found + 1);
}

/// A disk whose process ends at its n-th commit.
struct FailingAtCommit(MemoryDisk, AtomicUsize);

impl Disk for FailingAtCommit {
    fn commit(&self, writes: &[Write]) -> io::Result<()> {
        let left = self.1.load(Ordering::Relaxed).checked_sub(1).ok_or_else(|| io::Error::other("dead"))?;
        self.1.store(left, Ordering::Relaxed);
        self.0.commit(writes)
    }
    fn each(&self, prefix: &[u8], see: Visitor<'_>) -> io::Result<()> {
        self.0.each(prefix, see)
    }
    fn bytes(&self) -> u64 {
        self.0.bytes()
    }
}

/// Everything acknowledged before the disk failed.
#[derive(Clone, Debug, Default, PartialEq)]
struct Acknowledged {
    last: Option<u64>,
    snapshot: Option<(SnapshotMeta, SnapshotImage)>,
    vote: Option<Vote>,
}

async fn live(
    log: &mut Log,
    snapshots: &[(SnapshotMeta, SnapshotImage)],
    acknowledged: &mut Acknowledged,
) -> io::Result<()> {
    for (round, (meta, image)) in (1..).zip(snapshots) {
        let vote = Vote::new_committed(round, 1);
        log.save_vote(&vote).await?;
        acknowledged.vote = Some(vote);
        let next = acknowledged.last.map_or(0, |last| last + 1);
        let upto = meta.last_log_id.unwrap();
        for first in (next..upto.index() + 20).step_by(100) {
            let end = (first + 100).min(upto.index() + 20);
            log.blocking_append((first..end).map(|n| batch(n, if n % 90 == 7 { 15_000 } else { 50 }))).await?;
            acknowledged.last = Some(end - 1);
        }
        log.snapshots().save(meta.clone(), image.clone()).await?;
        acknowledged.snapshot = Some((meta.clone(), image.clone()));
        log.purge(upto).await?;
        // Entries of another leader replace the last ten.
        log.truncate_after(Some(log_id(1, upto.index() + 9))).await?;
        acknowledged.last = Some(upto.index() + 9);
    }
    Ok(())
}

#[tokio::test]
async fn a_crash_between_any_two_writes_leaves_a_clean_store() {
    let snapshots: Vec<_> = [300, 450, 700].map(image).into();
    let mut deaths = 0;
    for commits in 0.. {
        let disk = MemoryDisk::default();
        let failing = Arc::new(FailingAtCommit(disk.clone(), AtomicUsize::new(commits)));
        let mut acknowledged = Acknowledged::default();
        let mut log = Log::open(failing.clone(), None, Mode::Inline).unwrap();
        let end = live(&mut log, &snapshots, &mut acknowledged).await;
        let mut log = Log::open(Arc::new(disk.clone()), None, Mode::Inline)
            .unwrap_or_else(|why| panic!("crash at commit {commits}: {why}"));
        let state = log.get_log_state().await.unwrap();
        // The interrupted write may be there or not. A truncation that was not acknowledged may be done.
        let last = state.last_log_id.map(|id| id.index());
        assert!(
            last >= acknowledged.last
                || end.is_err() && last.is_some_and(|last| last + 10 == acknowledged.last.unwrap()),
            "{commits}"
        );
        assert!(log.read_vote().await.unwrap() >= acknowledged.vote, "{commits}");
        let found = log.snapshots().load().await.unwrap();
        assert!(
            found == acknowledged.snapshot || snapshots.iter().any(|newer| Some(newer) == found.as_ref()),
            "{commits}"
        );
        let (mut indexes, mut numbers) = (BTreeSet::new(), BTreeSet::new());
        disk.each(b"l", &mut |key, _| {
            indexes.insert(u64::from_be_bytes(key[1..9].try_into().unwrap()));
            Ok(())
        })
        .unwrap();
        disk.each(b"x", &mut |key, _| {
            numbers.insert(key[1..5].to_vec());
            Ok(())
        })
        .unwrap();
        let kept: BTreeSet<u64> = entries(&log).await.iter().map(|entry| entry.index()).collect();
        // Entries are stored in segments. After a purge, the segment with the first kept entry may still be there.
        let remains = indexes.iter().filter(|index| !kept.contains(index)).count();
        assert!(remains <= 1 && indexes.last() <= kept.last(), "crash at commit {commits}: {indexes:?} of {kept:?}");
        assert!(numbers.len() <= 1, "crash at commit {commits}: remains of snapshots {numbers:?}");
        if end.is_ok() {
            break;
        }
        deaths += 1;
    }
    assert!(deaths > 40, "{deaths}");
}

#[tokio::test]
async fn an_interrupted_creation_of_a_store_is_repeated() {
    // A node killed during its first start has acknowledged nothing: no operator is needed.
    for description in [&["mark"][..], &["mark", "records"][..]] {
        let folder = tempfile::tempdir().unwrap();
        let made = tempfile::tempdir().unwrap();
        let (_, log) = fresh(made.path());
        log.close().await;
        drop(log);
        for name in description {
            std::fs::rename(made.path().join(name), folder.path().join(name)).unwrap();
        }
        assert_eq!(Identity::read(folder.path()).unwrap(), None, "{description:?}");
        let (identity, log) = fresh(folder.path());
        log.close().await;
        drop(log);
        reopened(folder.path(), &identity).unwrap();
    }
    // A store with a vote but without an identity is damaged.
    let folder = tempfile::tempdir().unwrap();
    let (_, mut log) = fresh(folder.path());
    log.save_vote(&Vote::new(1, 1)).await.unwrap();
    log.close().await;
    std::fs::remove_file(folder.path().join("identity.json")).unwrap();
    assert!(matches!(Identity::read(folder.path()), Err(OpenError::Damaged(_))));
}

#[tokio::test]
async fn a_store_that_is_open_is_not_opened_again_and_is_not_taken_for_damaged() {
    let folder = tempfile::tempdir().unwrap();
    let (identity, log) = fresh(folder.path());
    assert!(matches!(store_folder::open(folder.path(), &identity), Err(OpenError::InUse)));
    assert!(matches!(store_folder::create(folder.path(), &identity), Err(OpenError::InUse)));
    log.close().await;
    drop(log);
    reopened(folder.path(), &identity).unwrap();
}
