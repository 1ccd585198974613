//! The store of a node that runs alone: all records in memory, and those of the whole site also in a file.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;
use std::{fs, io};

use lyncpin_cluster::{SITE, backup};
use lyncpin_config::{files, write_private_with};
use tokio::runtime::Handle;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep, sleep_until};

use super::{Command, FencedStore, Member, MemoryStore, Pending, Record, Reply, Watch};
use crate::runtime::spawn_blocking;

/// Longest file that is read. The limits of users and accounts keep it far below.
const FILE_BYTES_MAX: u64 = 1024 * 1024 * 1024;

/// Records that change often, and are saved later unless their writer calls [`FencedStore::save`]. After a restart they
/// are compared with Lync and the phone systems.
const SAVED_LATER: [&str; 2] = ["site/presence/people/", "site/calls/"];
const SAVE_DELAY: Duration = Duration::from_secs(1);
/// After a late save, the next one waits this many times as long as it took.
const SAVE_DELAY_FACTOR: u32 = 20;
/// After a save that a writer has waited for, the next one waits this many times as long as it took.
const REQUESTED_SAVE_DELAY_FACTOR: u32 = 3;

/// Users, accounts and presence survive a restart; sessions do not.
pub struct LoneStore {
    memory: MemoryStore,
    file: Arc<SiteFile>,
    runtime: Handle,
}

/// The file has the format of a backup. It is replaced as a whole.
struct SiteFile {
    path: PathBuf,
    memory: MemoryStore,
    /// Changes to the records of the whole site since the start.
    changes: AtomicU64,
    /// How many of them the file has. Locked while it is written, so concurrent changes share one write.
    saved: Mutex<u64>,
    /// A task will save the changes that can wait.
    is_save_planned: AtomicBool,
    /// The last change that a requested save has covered, and the earliest time of the next such save.
    requested: Mutex<(u64, Instant)>,
}

impl LoneStore {
    /// Reads the file, if there is one. A damaged file is renamed, so that the node starts without it.
    /// Call it on the runtime that will write the file.
    pub fn open(path: &Path) -> Self {
        let memory = match read(path) {
            Ok(memory) => memory,
            Err(error) => {
                let aside = path.with_extension("damaged");
                // Err: the file cannot be renamed either. The next change replaces it.
                let _ = fs::rename(path, &aside);
                tracing::error!(
                    file = %path.display(), reason = %error, renamed_to = %aside.display(),
                    "entered users and accounts cannot be read: put the file back from a backup and restart"
                );
                MemoryStore::new()
            }
        };
        let file = SiteFile {
            path: path.to_owned(),
            memory: memory.clone(),
            changes: AtomicU64::new(0),
            saved: Mutex::new(0),
            is_save_planned: AtomicBool::new(false),
            requested: Mutex::new((0, Instant::now())),
        };
        Self { memory, file: Arc::new(file), runtime: Handle::current() }
    }
}

fn read(path: &Path) -> io::Result<MemoryStore> {
    match fs::metadata(path) {
        Ok(found) if found.len() > FILE_BYTES_MAX => return Err(io::ErrorKind::FileTooLarge.into()),
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(MemoryStore::new()),
        _ => {}
    }
    Ok(MemoryStore::restore(backup::read(&fs::read(path)?)?))
}

fn is_saved_later(key: &str) -> bool {
    SAVED_LATER.iter().any(|prefix| key.starts_with(prefix))
}

impl SiteFile {
    /// Returns when the file has this change.
    async fn save(self: Arc<Self>, change: u64) {
        let mut saved = self.saved.lock().await;
        if *saved >= change {
            return;
        }
        // Counted after they were applied, so the records that are read next contain them.
        let latest = self.changes.load(Ordering::Acquire);
        let file = self.clone();
        let written = spawn_blocking(move || files::watch(&file.path, files::BULK_TIMEOUT, || file.write()))
            .await
            .map_err(io::Error::other);
        match written.flatten() {
            Ok(()) => *saved = latest,
            Err(error) => tracing::error!(
                file = %self.path.display(), reason = %error,
                "the last change of users or accounts is lost at a restart: make room, or let the service write there"
            ),
        }
    }

    /// Returns when the file has this change. It pauses between saves, so that frequent changes of a large site share a
    /// write and do not occupy the disk.
    async fn save_soon(self: Arc<Self>, change: u64) {
        let mut requested = self.requested.lock().await;
        let (covered, next_at) = *requested;
        if covered >= change {
            return;
        }
        sleep_until(next_at).await;
        let started_at = Instant::now();
        let latest = self.changes.load(Ordering::SeqCst);
        self.clone().save(latest).await;
        *requested = (latest, Instant::now() + started_at.elapsed() * REQUESTED_SAVE_DELAY_FACTOR);
    }

    /// Saves from time to time, until no change is left.
    async fn save_later(self: Arc<Self>) {
        let mut delay = SAVE_DELAY;
        loop {
            sleep(delay).await;
            let started_at = Instant::now();
            let change = self.changes.load(Ordering::SeqCst);
            self.clone().save(change).await;
            delay = SAVE_DELAY.max(started_at.elapsed() * SAVE_DELAY_FACTOR);
            self.is_save_planned.store(false, Ordering::SeqCst);
            // After a change during the save, this task continues, unless another one has started.
            if self.changes.load(Ordering::SeqCst) == change || self.is_save_planned.swap(true, Ordering::SeqCst) {
                return;
            }
        }
    }

    fn write(&self) -> io::Result<()> {
        if let Some(folder) = self.path.parent() {
            fs::create_dir_all(folder)?;
        }
        write_private_with(&self.path, |file| backup::write_to(self.memory.snapshot().of_site(), file))
    }
}

impl FencedStore for LoneStore {
    fn propose(&self, command: Command) -> Pending<Reply> {
        let (is_of_site, can_wait) = match &command {
            Command::Batch { changes } => (
                changes.iter().any(|change| change.key().starts_with(SITE)),
                changes.iter().all(|change| is_saved_later(change.key())),
            ),
            _ => (false, false),
        };
        match self.memory.propose(command).now() {
            Ok(Ok(reply @ Reply::Applied { .. })) if can_wait => {
                self.file.changes.fetch_add(1, Ordering::SeqCst);
                if !self.file.is_save_planned.swap(true, Ordering::SeqCst) {
                    self.runtime.spawn(self.file.clone().save_later());
                }
                Pending::ready(Ok(reply))
            }
            Ok(Ok(reply @ Reply::Applied { .. })) if is_of_site => {
                let change = self.file.changes.fetch_add(1, Ordering::AcqRel) + 1;
                // A task, so that the file is written even if the caller no longer waits for the reply.
                let saving = self.runtime.spawn(self.file.clone().save(change));
                Pending::waiting(async move {
                    // Err: it panicked, and the record is changed nevertheless.
                    let _ = saving.await;
                    Ok(reply)
                })
            }
            Ok(reply) => Pending::ready(reply),
            Err(pending) => pending,
        }
    }

    fn catch_up(&self) -> Pending<()> {
        self.memory.catch_up()
    }

    fn confirm(&self) -> Pending<()> {
        self.memory.confirm()
    }

    fn save(&self) -> Pending<()> {
        let change = self.file.changes.load(Ordering::SeqCst);
        let saving = self.runtime.spawn(self.file.clone().save_soon(change));
        Pending::waiting(async move {
            // Err: it panicked, and the late save follows nevertheless.
            let _ = saving.await;
            Ok(())
        })
    }

    fn read(&self, key: &str) -> Option<Record> {
        self.memory.read(key)
    }

    fn claimants(&self, claim: &str) -> Vec<Record> {
        self.memory.claimants(claim)
    }

    fn was_removed(&self, key: &str) -> bool {
        self.memory.was_removed(key)
    }

    fn scan(&self, prefix: &str) -> Vec<Record> {
        self.memory.scan(prefix)
    }

    fn members(&self) -> Vec<Member> {
        self.memory.members()
    }

    fn feature_level(&self) -> u32 {
        self.memory.feature_level()
    }

    fn watch(&self) -> Watch {
        self.memory.watch()
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use serde::{Deserialize, Serialize};

    use super::*;
    use crate::store::site::Edit;
    use crate::store::{Claims, RecordBody, Records};

    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Name(String);

    impl RecordBody for Name {
        const KIND: u8 = 202;
    }

    async fn start(path: &Path) -> Records {
        Records::join(Arc::new(LoneStore::open(path)), "node1").await.unwrap()
    }

    async fn enter(records: &Records, key: &str, name: &str) {
        records.edit(key, |_| Ok::<_, ()>(Edit::Put(Name(name.into())))).await.unwrap();
    }

    #[tokio::test]
    async fn records_of_the_site_survive_a_restart_and_sessions_do_not() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("data/site");
        let first = start(&path).await;
        enter(&first, "site/users/1", "alice").await;
        first.commit("session/1", 0, Claims::default(), &Name("s".into())).await.unwrap();
        let some: Vec<String> = (0..50).map(|n| format!("site/users/more{n}")).collect();
        futures_util::future::join_all(some.iter().map(|key| enter(&first, key, "x"))).await;
        drop(first);
        let second = start(&path).await;
        assert_eq!(second.load::<Name>("site/users/1").unwrap().unwrap().value, Name("alice".into()));
        assert_eq!((second.store().scan(SITE).len(), second.store().scan("session/").len()), (51, 0));
        enter(&second, "site/users/1", "bob").await;
        let third = start(&path).await;
        assert_eq!(third.load::<Name>("site/users/1").unwrap().unwrap().value, Name("bob".into()));
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
    }

    #[tokio::test]
    async fn a_record_that_can_wait_is_saved_on_request() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("site");
        let (first, key) = (start(&path).await, "site/presence/people/alice");
        for status in ["Available", "At Lunch"] {
            enter(&first, key, status).await;
            first.store().save().await.unwrap();
            assert_eq!(start(&path).await.load::<Name>(key).unwrap().unwrap().value, Name(status.into()));
        }
    }

    #[tokio::test]
    async fn a_damaged_file_is_put_aside_and_the_node_starts() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("site");
        fs::write(&path, "not a backup").unwrap();
        enter(&start(&path).await, "site/users/1", "alice").await;
        assert_eq!(start(&path).await.store().scan(SITE).len(), 1);
        assert_eq!(fs::read(folder.path().join("site.damaged")).unwrap(), b"not a backup");
    }
}
