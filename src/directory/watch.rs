//! Reloads the directory when its file changes, without a restart.

use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use arc_swap::ArcSwap;

use super::copy;
use super::file_users::FileUsers;
use super::load::{Loaded, load};
use super::seen_file::{Looked, SeenFile};
use crate::config::{Config, LastGood, Lines, Problem};
use crate::machine::directory::Directory;

/// Result of one check of the file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reload {
    Unchanged,
    /// The file has just changed. It is read when the next check finds it unchanged, so that no half-written
    /// file is used.
    Settling,
    Loaded {
        users: usize,
        warnings: Vec<Problem>,
    },
    /// The new file has faults. The present directory stays in use until the file is fixed.
    Kept {
        problems: Vec<Problem>,
    },
}

/// The rule of the warning that no copy can be written.
pub const NO_COPY: &str = "no_copy";
/// File name of the copy of the last valid users.
const COPY: &str = "users.csv";
/// For this time after a change, the other node may not have read its file yet.
const NEW: Duration = Duration::from_secs(30);

#[derive(Debug, Default)]
struct Seen {
    file: SeenFile,
    /// When the directory was last replaced while the node ran.
    replaced: Option<Instant>,
}

/// Users' count and digest, for the comparison between two nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UsersList {
    pub count: usize,
    /// Does not depend on the order of users.
    pub digest: u64,
    /// The list changed less than 30 s ago.
    pub is_new: bool,
}

/// Publishes the newest valid directory. Readers call [`DirectoryWatch::current`] for each sign-in or event
/// and never wait. An older directory stays in memory while a reader uses it.
#[derive(Debug)]
pub struct DirectoryWatch {
    current: ArcSwap<FileUsers>,
    digest: AtomicU64,
    /// Faults of the present file; empty if it is in use.
    problems: ArcSwap<Vec<Problem>>,
    copies: Option<LastGood>,
    config: Config,
    seen: Mutex<Seen>,
}

impl DirectoryWatch {
    /// Loads the directory for the first time. After an `Err` the gateway should not start.
    pub fn open(config: &Config, lines: &Lines) -> Result<(Self, Vec<Problem>), Vec<Problem>> {
        let seen = SeenFile::before_reading(config.users.file.as_deref());
        let Loaded { users, warnings } = load(config, lines)?;
        Ok((Self::of(config, seen, users, Vec::new()), warnings))
    }

    /// Like `open`, for a node that has a copy of its last valid users. If the file has faults, the node
    /// starts with that copy, returns the faults and keeps them in `problems`. An `Err` means that there is
    /// no copy either.
    pub fn begin(config: &Config, lines: &Lines, copies: LastGood) -> Result<(Self, Vec<Problem>), Vec<Problem>> {
        let seen = SeenFile::before_reading(config.users.file.as_deref());
        let (watch, mut reported) = match load(config, lines) {
            Ok(Loaded { users, warnings }) => (Self::of(config, seen, users, Vec::new()), warnings),
            Err(problems) => {
                let copy = copies.read(COPY).ok().and_then(|bytes| copy::read(&bytes));
                let Some(copy) = copy else { return Err(problems) };
                (Self::of(config, seen, copy, problems.clone()), problems)
            }
        };
        let (watch, problem) = watch.keeping(copies);
        reported.extend(problem);
        Ok((watch, reported))
    }

    /// Writes a copy of the users into this folder now and after each change. Returns a warning if that fails.
    pub fn keeping(mut self, copies: LastGood) -> (Self, Option<Problem>) {
        self.copies = Some(copies);
        let problem = self.keep_copy().err().map(|why| {
            Problem::warning(NO_COPY, "node.data_dir")
                .value(format!("{:?}", self.config.node.data_dir.display().to_string()))
                .allowed(format!("no copy of the users can be kept there for a start with a broken file: {why}"))
                .remedy("name a folder that the gateway can write to")
        });
        (self, problem)
    }

    fn of(config: &Config, file: SeenFile, users: FileUsers, problems: Vec<Problem>) -> Self {
        Self {
            digest: AtomicU64::new(copy::digest(users.directory.iter())),
            current: ArcSwap::from_pointee(users),
            problems: ArcSwap::from_pointee(problems),
            copies: None,
            config: config.clone(),
            seen: Mutex::new(Seen { file, replaced: None }),
        }
    }

    fn keep_copy(&self) -> io::Result<()> {
        match &self.copies {
            Some(copies) if self.problems.load().is_empty() => copies.keep(COPY, &copy::write(&self.users())),
            _ => Ok(()),
        }
    }

    pub fn current(&self) -> Arc<Directory> {
        self.current.load().directory.clone()
    }

    /// The present directory, and the people in it.
    pub fn users(&self) -> FileUsers {
        (**self.current.load()).clone()
    }

    /// Faults of the present file while an older directory is in use; empty if there are none.
    pub fn problems(&self) -> Arc<Vec<Problem>> {
        self.problems.load_full()
    }

    /// The folder of the last valid files; `None`: this node writes no copies.
    pub fn copies(&self) -> Option<&LastGood> {
        self.copies.as_ref()
    }

    /// When the file was changed last, in milliseconds since 1970. `None`: the configuration has users itself, or
    /// the time is unknown.
    pub fn modified_ms(&self) -> Option<u64> {
        let seen = self.seen.lock().unwrap_or_else(PoisonError::into_inner);
        seen.file.modified_ms().filter(|_| self.config.user.is_empty())
    }

    pub fn list(&self) -> UsersList {
        let replaced = self.seen.lock().unwrap_or_else(PoisonError::into_inner).replaced;
        UsersList {
            count: self.current.load().directory.len(),
            digest: self.digest.load(Ordering::Relaxed),
            is_new: replaced.is_some_and(|at| at.elapsed() < NEW),
        }
    }

    /// Checks the file once, and reads it if it has changed and is no longer being written. Blocks while it reads.
    pub fn look(&self) -> Reload {
        let mut seen = self.seen.lock().unwrap_or_else(PoisonError::into_inner);
        let looked = seen.file.look(self.config.users.file.as_deref(), || load(&self.config, &Lines::default()));
        self.take(&mut seen, looked)
    }

    /// Reads the file now, changed or not, because an administrator asked for it. Blocks while it reads.
    pub fn reload(&self) -> Reload {
        let mut seen = self.seen.lock().unwrap_or_else(PoisonError::into_inner);
        let looked = seen.file.read(self.config.users.file.as_deref(), || load(&self.config, &Lines::default()));
        self.take(&mut seen, looked)
    }

    fn take(&self, seen: &mut Seen, looked: Looked<Result<Loaded, Vec<Problem>>>) -> Reload {
        let loaded = match looked {
            Looked::Unchanged => return Reload::Unchanged,
            Looked::Settling => return Reload::Settling,
            Looked::Read(loaded) => loaded,
        };
        match loaded {
            Ok(Loaded { users: read, warnings }) => {
                let (users, digest) = (read.directory.len(), copy::digest(read.directory.iter()));
                self.current.store(Arc::new(read));
                self.problems.store(Arc::default());
                if self.digest.swap(digest, Ordering::Relaxed) != digest {
                    seen.replaced = Some(Instant::now());
                }
                if let Err(why) = self.keep_copy() {
                    tracing::warn!(reason = %why, "no copy of the users can be kept for a start with a broken file");
                }
                Reload::Loaded { users, warnings }
            }
            Err(problems) => {
                self.problems.store(Arc::new(problems.clone()));
                Reload::Kept { problems }
            }
        }
    }

    /// Checks the file every `[users] reload_s` until dropped. Returns at once if there is no file or
    /// `reload_s` is 0.
    pub async fn run(self: Arc<Self>) {
        let reload_s = self.config.users.reload_s;
        if reload_s == 0 || self.config.users.file.is_none() {
            return;
        }
        let mut ticks = tokio::time::interval(Duration::from_secs(reload_s.into()));
        ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        loop {
            ticks.tick().await;
            let watch = self.clone();
            // A panic while reading must not stop these checks. The old directory stays in use.
            if let Ok(reload) = tokio::task::spawn_blocking(move || watch.look()).await {
                record(&reload);
            }
        }
    }
}

/// Log lines name places and rules, never the telephone numbers found there.
fn record(reload: &Reload) {
    match reload {
        Reload::Unchanged | Reload::Settling => {}
        Reload::Loaded { users, warnings } => {
            tracing::info!(users, warnings = warnings.len(), "directory reloaded");
        }
        Reload::Kept { problems } => {
            let first = problems.first();
            tracing::error!(
                problems = problems.len(),
                file = first.and_then(|problem| problem.file.as_deref()),
                line = first.and_then(|problem| problem.line),
                key = first.map(|problem| problem.key.as_str()),
                rule = first.map(|problem| problem.rule),
                "the users file is broken and the directory stays as it was: run check-config and fix the file"
            );
        }
    }
}

#[cfg(test)]
#[path = "watch_tests.rs"]
mod tests;
