//! Reloads the user list when its file changes, without a restart. A list that loses most people is held back.

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant, SystemTime};

use arc_swap::ArcSwap;
use lyncpin_config::{Config, Diagnostic, LastGood, Lines, files};
use lyncpin_core::people::user_index::UserIndex;
use lyncpin_node::memory_limit::Room;
use parking_lot::Mutex;

use super::load::{KEY, Loaded, load_after, load_within};
use super::skipped::ROWS_SKIPPED;
use super::status::today;
use super::{FileUsers, copy};
use crate::identity::Description;
use crate::user_list::leavers::Leavers;

/// Result of one check of the file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reload {
    Unchanged,
    /// The file has just changed. It is read when the next check finds it unchanged, so that no half-written
    /// file is used.
    Settling,
    Loaded {
        users: usize,
        warnings: Vec<Diagnostic>,
    },
    /// The new file has faults, or loses most users. The present user list stays in use until the file is fixed.
    Kept {
        diagnostics: Vec<Diagnostic>,
    },
}

/// The rule of the warning that no copy can be written.
pub const NO_COPY: &str = "no_copy";
/// File name of the copy of the last valid users.
const COPY: &str = "users.csv";
/// File name of the leavers in the last valid file.
const LEAVERS: &str = "users-leavers.json";
/// For this time after a change, the other node may not have read its file yet.
const NEW: Duration = Duration::from_secs(30);

/// The state of the file at the last check, and of a change that is held back.
#[derive(Debug, Default)]
struct Seen {
    file: SeenFile,
    /// Number of users in the file, if it is held back for their loss.
    held: Option<usize>,
    /// Number of users in the file that all nodes use, if that is another node's.
    shared: Option<usize>,
    /// The next read may lose most users.
    is_loss_accepted: bool,
    /// The date of the last check. On the next one, a date of leaving may have passed.
    date: String,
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

/// Publishes the newest valid user list. Readers call [`UsersFileWatch::current`] for each sign-in or event
/// and never wait. An older user list stays in memory while a reader uses it.
#[derive(Debug)]
pub struct UsersFileWatch {
    current: ArcSwap<FileUsers>,
    leavers: Mutex<Leavers>,
    digest: AtomicU64,
    /// Faults of the present file; empty if it is in use.
    diagnostics: ArcSwap<Vec<Diagnostic>>,
    /// The warning that names the skipped rows of the file in use.
    skipped: Mutex<Option<Diagnostic>>,
    copies: Option<LastGood>,
    config: Config,
    /// Locked while the file is read, so only the readers of the file use it.
    seen: Mutex<Seen>,
    /// When the user list was last replaced while the node ran.
    replaced: Mutex<Option<Instant>>,
    /// When the file that was read last was changed.
    modified: Mutex<Option<SystemTime>>,
}

impl UsersFileWatch {
    /// Loads the user list for the first time. After an `Err` the gateway should not start.
    pub fn open(config: &Config, lines: &Lines) -> Result<(Self, Vec<Diagnostic>), Vec<Diagnostic>> {
        let seen = SeenFile::before_reading(config.users.file.as_deref());
        let copies = LastGood::of(config);
        let Loaded { users, leavers, warnings } =
            load_after(config, lines, &|| read_copy(&copies).unwrap_or_default(), read_leavers(&copies))?;
        Ok((Self::new(config, seen, users, leavers, &warnings), warnings))
    }

    /// Like `open`, for a node that has a copy of its last valid users. If the file has faults, the node
    /// starts with that copy, returns the faults and keeps them in `diagnostics`. An `Err` means that there is
    /// no copy either.
    pub fn begin(config: &Config, lines: &Lines, copies: LastGood) -> Result<(Self, Vec<Diagnostic>), Vec<Diagnostic>> {
        let seen = SeenFile::before_reading(config.users.file.as_deref());
        let loaded = load_after(config, lines, &|| read_copy(&copies).unwrap_or_default(), read_leavers(&copies));
        let (users, leavers, mut reported) = match loaded {
            Ok(Loaded { users, leavers, warnings }) => (users, leavers, warnings),
            Err(diagnostics) => {
                (read_copy(&copies).ok_or_else(|| diagnostics.clone())?, read_leavers(&copies), diagnostics)
            }
        };
        let watch = Self::new(config, seen, users, leavers, &reported);
        let (watch, diagnostic) = watch.keeping(copies);
        reported.extend(diagnostic);
        Ok((watch, reported))
    }

    /// Writes a copy of the users into this folder now and after each change. Returns a warning if that fails.
    ///
    /// If the file has lost most users of the copy, the copy is used instead, and the fault is returned.
    pub fn keeping(mut self, copies: LastGood) -> (Self, Option<Diagnostic>) {
        let lost = self.loss_since(&copies);
        if lost.is_some() {
            self.leavers = Mutex::new(read_leavers(&copies));
        }
        self.copies = Some(copies);
        if let Some((loss, copy)) = lost {
            self.digest = AtomicU64::new(copy::digest(copy.user_index.iter()));
            self.current.store(Arc::new(copy));
            let fault = self.hold_back(&mut self.seen.lock(), loss);
            return (self, Some(fault));
        }
        let diagnostic = self.keep_copy().err().map(|reason| {
            Diagnostic::warning(NO_COPY, "node.data_dir")
                .value(format!("{:?}", self.config.node.data_dir.display().to_string()))
                .allowed(format!("no copy of the users can be kept there for a start with a broken file: {reason}"))
                .remedy("name a folder that the gateway can write to")
        });
        (self, diagnostic)
    }

    /// The fault for which a node with these copies holds the file back.
    pub fn loss_fault(&self, copies: &LastGood) -> Option<Diagnostic> {
        self.loss_since(copies).map(|(loss, _)| loss.fault(KEY, "users"))
    }

    /// The loss since the copy was written, and the copy. Removing `[users] file` is intent, not a loss.
    fn loss_since(&self, copies: &LastGood) -> Option<(Loss, FileUsers)> {
        let bytes = self.config.users.file.as_ref().and_then(|_| copies.read(COPY).ok())?;
        let after = self.current().len();
        // Each user has a line at least. Counting them keeps a start short.
        Loss::detect_in_users_file(memchr::memchr_iter(b'\n', &bytes).count(), after)?;
        let copy = copy::read(&bytes)?;
        Some((Loss::detect_in_users_file(copy.user_index.len(), after)?, copy))
    }

    fn hold_back(&self, seen: &mut Seen, loss: Loss) -> Diagnostic {
        let fault = loss.fault(KEY, "users");
        seen.held = Some(loss.after);
        self.diagnostics.store(Arc::new(vec![fault.clone()]));
        fault
    }

    /// An administrator has confirmed that the file may lose most users. It applies to the next read.
    pub(crate) fn accept_loss(&self) {
        self.seen.lock().is_loss_accepted = true;
    }

    /// Sets the number of users against which a loss is measured, if all nodes use the file of another node.
    pub(crate) fn expect(&self, shared: Option<usize>) {
        self.seen.lock().shared = shared;
    }

    fn loss(&self, seen: &Seen, after: usize) -> Option<Loss> {
        if seen.is_loss_accepted {
            return None;
        }
        Loss::detect_in_users_file(seen.shared.unwrap_or_else(|| self.current().len()), after)
    }

    /// `reported`: the warnings of a file that is in use, or the faults of one that is not.
    fn new(config: &Config, file: SeenFile, users: FileUsers, leavers: Leavers, reported: &[Diagnostic]) -> Self {
        Self {
            digest: AtomicU64::new(copy::digest(users.user_index.iter())),
            current: ArcSwap::from_pointee(users),
            leavers: Mutex::new(leavers),
            diagnostics: ArcSwap::from_pointee(
                reported.iter().filter(|diagnostic| diagnostic.is_fault()).cloned().collect(),
            ),
            skipped: Mutex::new(skipped_rows(reported)),
            copies: None,
            config: config.clone(),
            replaced: Mutex::default(),
            modified: Mutex::new(file.modified()),
            seen: Mutex::new(Seen { file, date: today(), ..Seen::default() }),
        }
    }

    fn keep_copy(&self) -> io::Result<()> {
        match &self.copies {
            Some(copies) if self.diagnostics.load().is_empty() => {
                let leavers = self.leavers.lock().clone();
                if leavers != read_leavers(copies) {
                    copies.keep(LEAVERS, &serde_json::to_vec(&leavers)?)?;
                }
                copies.keep(COPY, &copy::write(&self.users()))
            }
            _ => Ok(()),
        }
    }

    pub fn current(&self) -> Arc<UserIndex> {
        self.current.load().user_index.clone()
    }

    /// Whether the file marks this person as having left.
    pub fn has_leaver(&self, person: &Description) -> bool {
        self.leavers.lock().has(person)
    }

    /// The present user list, and the people in it.
    pub fn users(&self) -> FileUsers {
        (**self.current.load()).clone()
    }

    /// Faults of the present file while an older user list is in use; empty if there are none.
    pub(crate) fn diagnostics(&self) -> Arc<Vec<Diagnostic>> {
        self.diagnostics.load_full()
    }

    /// The warning that names the skipped rows of the file in use.
    pub(crate) fn skipped(&self) -> Option<Diagnostic> {
        self.skipped.lock().clone()
    }

    /// The folder of the last valid files; `None`: this node writes no copies.
    pub fn copies(&self) -> Option<&LastGood> {
        self.copies.as_ref()
    }

    /// When the file was changed last, in milliseconds since 1970. `None`: the configuration has users itself, or
    /// the time is unknown.
    pub fn modified_ms(&self) -> Option<u64> {
        let modified_ms = self.modified.lock().and_then(pair_ms);
        if self.config.user.is_empty() { modified_ms } else { None }
    }

    pub(crate) fn list(&self) -> UsersList {
        let replaced = *self.replaced.lock();
        UsersList {
            count: self.current.load().user_index.len(),
            digest: self.digest.load(Ordering::Relaxed),
            is_new: replaced.is_some_and(|at| at.elapsed() < NEW),
        }
    }

    /// Checks the file once, and reads it if it has changed and is no longer being written. Blocks while it reads.
    pub(crate) fn look(&self) -> Reload {
        let mut seen = self.seen.lock();
        if seen.held.is_some_and(|after| self.loss(&seen, after).is_none()) {
            // The loss was accepted at another node.
            seen.file.forget();
        }
        let date = today();
        if seen.date != date {
            seen.date = date;
            seen.file.forget();
        }
        let polled = seen.file.poll(self.config.users.file.as_deref(), || self.load_next());
        self.take(&mut seen, polled)
    }

    /// Reads the file now, changed or not, because an administrator asked for it. Blocks while it reads.
    pub(crate) fn reload(&self) -> Reload {
        let mut seen = self.seen.lock();
        let polled = seen.file.read(self.config.users.file.as_deref(), || self.load_next());
        self.take(&mut seen, polled)
    }

    fn load_next(&self) -> Result<Loaded, Vec<Diagnostic>> {
        let (room, leavers) = (Room::now().replacing(self.current().len()), self.leavers.lock().clone());
        load_within(&self.config, &Lines::default(), room, &|| self.users(), leavers)
    }

    fn take(&self, seen: &mut Seen, polled: PollOutcome<Result<Loaded, Vec<Diagnostic>>>) -> Reload {
        let loaded = match polled {
            PollOutcome::Unchanged => return Reload::Unchanged,
            PollOutcome::Settling => return Reload::Settling,
            PollOutcome::Read(loaded) => loaded,
        };
        let loss = loaded.as_ref().ok().and_then(|loaded| self.loss(seen, loaded.users.user_index.len()));
        *self.modified.lock() = seen.file.modified();
        seen.held = None;
        seen.is_loss_accepted = false;
        match loaded {
            Ok(Loaded { users: read, leavers, warnings }) => {
                let users = read.user_index.len();
                let digest = copy::digest(read.user_index.iter());
                if let Some(loss) = loss
                    && digest != self.digest.load(Ordering::Relaxed)
                {
                    return Reload::Kept { diagnostics: vec![self.hold_back(seen, loss)] };
                }
                self.current.store(Arc::new(read));
                *self.leavers.lock() = leavers;
                self.diagnostics.store(Arc::default());
                *self.skipped.lock() = skipped_rows(&warnings);
                if self.digest.swap(digest, Ordering::Relaxed) != digest {
                    *self.replaced.lock() = Some(Instant::now());
                }
                if let Err(error) = self.keep_copy() {
                    tracing::warn!(reason = %error, "no copy of the users can be kept for a start with a broken file");
                }
                Reload::Loaded { users, warnings }
            }
            Err(diagnostics) => {
                self.diagnostics.store(Arc::new(diagnostics.clone()));
                Reload::Kept { diagnostics }
            }
        }
    }
}

fn read_copy(copies: &LastGood) -> Option<FileUsers> {
    copy::read(&copies.read(COPY).ok()?)
}

fn read_leavers(copies: &LastGood) -> Leavers {
    copies.read(LEAVERS).ok().and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default()
}

fn skipped_rows(warnings: &[Diagnostic]) -> Option<Diagnostic> {
    warnings.iter().find(|warning| warning.rule == ROWS_SKIPPED).cloned()
}

// The rule for a source that loses most of its people. A failed export or a wrong filter is a likelier cause than
// intent, so the old list stays until the loss is confirmed: by a second read of Active Directory, or by an
// administrator for a file or an import.

/// A list with fewer people may shrink below half without confirmation.
const PEOPLE_MIN: usize = 20;

/// The rule of the fault that a file is held back.
pub(crate) const USERS_LOST: &str = "most_lost";

/// A new list has less than half of the people of the list in use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Loss {
    pub before: usize,
    pub after: usize,
}

impl Loss {
    pub fn detect(before: usize, after: usize) -> Option<Self> {
        (before >= PEOPLE_MIN && after * 2 < before).then_some(Self { before, after })
    }

    /// Like [`Self::detect`], but an emptied users file is a loss at a small site too, because it would close every phone
    /// page. Removing the only user is an ordinary edit.
    pub fn detect_in_users_file(before: usize, after: usize) -> Option<Self> {
        if before > 1 && after == 0 {
            return Some(Self { before, after });
        }
        Self::detect(before, after)
    }

    /// The fault of the file that the setting `key` names. `people`: what it lists, in the plural.
    pub fn fault(self, key: &str, people: &str) -> Diagnostic {
        let Self { before, after } = self;
        Diagnostic::fault(USERS_LOST, key)
            .allowed(format!("the file is held back, because it would leave {after} of {before} {people}"))
            .remedy("if an export has failed, repeat it; if the loss is meant, run `lyncpin users accept-loss`")
    }
}

/// Modification time and length of a file; `None` if there is no file.
type Stamp = Option<files::Stamp>;

/// A file that is checked from time to time.
#[derive(Debug, Default)]
pub(super) struct SeenFile {
    /// The file as last read, valid or not.
    read: Stamp,
    /// The file at the last check.
    last: Stamp,
}

/// Result of one check.
pub(super) enum PollOutcome<T> {
    Unchanged,
    /// The file has just changed. It is read when the next check finds it unchanged, so that no half-written file is
    /// used.
    Settling,
    Read(T),
}

impl SeenFile {
    /// The file as it is now, which the caller reads next.
    pub fn before_reading(path: Option<&Path>) -> Self {
        let now = file_stamp(path);
        Self { read: now, last: now }
    }

    /// Calls `read` if the file has changed and is no longer being written.
    pub fn poll<T>(&mut self, path: Option<&Path>, read: impl FnOnce() -> T) -> PollOutcome<T> {
        let now = file_stamp(path);
        let is_at_rest = std::mem::replace(&mut self.last, now) == now;
        if now == self.read {
            PollOutcome::Unchanged
        } else if is_at_rest {
            self.read_as(now, path, read)
        } else {
            PollOutcome::Settling
        }
    }

    /// The next check reads the file, even if it has not changed.
    pub fn forget(&mut self) {
        self.read = None;
    }

    /// Calls `read` now, whether the file has changed or not.
    pub fn read<T>(&mut self, path: Option<&Path>, read: impl FnOnce() -> T) -> PollOutcome<T> {
        let now = file_stamp(path);
        self.last = now;
        self.read_as(now, path, read)
    }

    fn read_as<T>(&mut self, now: Stamp, path: Option<&Path>, read: impl FnOnce() -> T) -> PollOutcome<T> {
        let content = read();
        let after = file_stamp(path);
        if after != now {
            self.last = after;
            return PollOutcome::Settling;
        }
        self.read = now;
        PollOutcome::Read(content)
    }

    /// When the file that was read last was changed.
    pub fn modified(&self) -> Option<SystemTime> {
        Some(self.read?.0)
    }
}

/// A file's time in milliseconds since 1970 of the pair's time.
pub(super) fn pair_ms(modified: SystemTime) -> Option<u64> {
    let since_epoch = modified.duration_since(SystemTime::UNIX_EPOCH).ok()?;
    u64::try_from(since_epoch.as_millis()).ok().map(lyncpin_node::clock::from_wall_ms)
}

fn file_stamp(file: Option<&Path>) -> Stamp {
    files::stamp(file?).ok()
}

#[cfg(test)]
mod tests {
    use std::fs::{self, File};
    use std::path::PathBuf;
    use std::time::SystemTime;

    use super::*;

    struct Rig {
        _folder: tempfile::TempDir,
        path: PathBuf,
        watch: UsersFileWatch,
        writes: u64,
    }

    const ONE: &str = "sip,line,device\nsip:bob@contoso.com,tel:2,5102\n";
    const TWO: &str = "sip,line,device\nsip:bob@contoso.com,tel:2,5102\nsip:carol@contoso.com,tel:3,5103\n";
    const BROKEN: &str = "sip,line,device\nbob,tel:2,5102\n";

    impl Rig {
        fn new() -> Self {
            let folder = tempfile::tempdir().expect("folder");
            let path = folder.path().join("users.csv");
            fs::write(&path, ONE).expect("write");
            let mut config = Config::default();
            config.users.file = Some(path.clone());
            let (watch, warnings) = UsersFileWatch::open(&config, &Lines::default()).expect("good");
            assert_eq!(warnings, []);
            Self { _folder: folder, path, watch, writes: 0 }
        }

        /// Gives each write a different modification time, whatever the resolution of the file system.
        fn write(&mut self, text: &str) {
            self.writes += 1;
            fs::write(&self.path, text).expect("write");
            let time = SystemTime::UNIX_EPOCH + Duration::from_secs(self.writes);
            File::options().write(true).open(&self.path).and_then(|file| file.set_modified(time)).expect("time");
        }

        fn users(&self) -> usize {
            self.watch.current().len()
        }
    }

    #[test]
    fn a_changed_file_is_taken_once_it_is_at_rest() {
        let mut rig = Rig::new();
        assert_eq!(rig.watch.look(), Reload::Unchanged);
        let held = rig.watch.current();
        rig.write(TWO);
        assert_eq!(rig.watch.look(), Reload::Settling);
        assert_eq!(rig.users(), 1);
        assert_eq!(rig.watch.look(), Reload::Loaded { users: 2, warnings: Vec::new() });
        assert_eq!((rig.users(), held.len()), (2, 1), "who holds the old directory keeps it");
        assert_eq!(rig.watch.look(), Reload::Unchanged);
    }

    #[test]
    fn a_file_that_is_still_being_written_is_not_taken() {
        let mut rig = Rig::new();
        for end in [20, 40, 60] {
            rig.write(&TWO[..end]);
            assert_eq!(rig.watch.look(), Reload::Settling);
        }
        rig.write(TWO);
        assert_eq!(rig.watch.look(), Reload::Settling);
        assert!(matches!(rig.watch.look(), Reload::Loaded { users: 2, .. }));
    }

    #[test]
    fn a_broken_or_missing_file_keeps_the_directory_and_is_reported_once() {
        let mut rig = Rig::new();
        rig.write(BROKEN);
        assert_eq!(rig.watch.look(), Reload::Settling);
        let Reload::Kept { diagnostics } = rig.watch.look() else { panic!("kept") };
        assert_eq!((diagnostics[0].rule, diagnostics[0].line), ("sip_address", Some(2)));
        assert_eq!((rig.watch.look(), rig.users()), (Reload::Unchanged, 1));
        fs::remove_file(&rig.path).expect("remove");
        assert_eq!(rig.watch.look(), Reload::Settling);
        assert!(matches!(rig.watch.look(), Reload::Kept { .. }));
        assert_eq!((rig.watch.look(), rig.users()), (Reload::Unchanged, 1));
        rig.write(TWO);
        assert_eq!(rig.watch.look(), Reload::Settling);
        assert!(matches!(rig.watch.look(), Reload::Loaded { users: 2, .. }));
    }

    #[test]
    fn a_reload_command_reads_at_once() {
        let mut rig = Rig::new();
        rig.write(TWO);
        assert_eq!(rig.watch.reload(), Reload::Loaded { users: 2, warnings: Vec::new() });
        assert_eq!(rig.watch.look(), Reload::Unchanged);
    }

    #[test]
    fn without_a_file_there_is_nothing_to_watch() {
        let (watch, _) = UsersFileWatch::open(&Config::embedded(), &Lines::default()).expect("good");
        assert_eq!((watch.current().len(), watch.look()), (20, Reload::Unchanged));
    }

    /// A file with a fault must not stop a node from starting if it has served before.
    #[test]
    fn a_start_with_a_broken_file_uses_the_last_good_users_and_reports_the_fault() {
        let folder = tempfile::tempdir().expect("folder");
        let mut config = Config::default();
        config.node.data_dir = folder.path().join("data");
        config.users.file = Some(folder.path().join("users.csv"));
        let write = |text: &str| fs::write(folder.path().join("users.csv"), text).expect("write");
        let begin = || UsersFileWatch::begin(&config, &Lines::default(), LastGood::of(&config));

        write(BROKEN);
        assert_eq!(begin().expect_err("there is no copy yet")[0].rule, "sip_address");
        write(TWO);
        let (watch, reported) = begin().expect("good");
        assert_eq!((reported, watch.diagnostics().len()), (Vec::new(), 0));
        let good = watch.list();

        for broken in [Some(BROKEN), Some("sip,line,device\nx\n"), None] {
            match broken {
                Some(text) => write(text),
                None => fs::remove_file(folder.path().join("users.csv")).expect("remove"),
            }
            let (watch, reported) = begin().expect("the last good users");
            assert_eq!((watch.list(), &reported), (good, &*watch.diagnostics()), "{broken:?}");
            assert!(reported[0].is_fault() && watch.current().appearance("sip:carol@contoso.com", None).is_ok());
            write(ONE);
            assert!(matches!(watch.reload(), Reload::Loaded { users: 1, .. }), "a good file is taken again");
            assert!(watch.diagnostics().is_empty() && watch.list().is_new);
            write(TWO);
            assert!(matches!(watch.reload(), Reload::Loaded { users: 2, .. }));
        }
        write(ONE);
        assert_eq!(watch.reload(), Reload::Loaded { users: 1, warnings: Vec::new() });
        write(BROKEN);
        assert!(matches!(watch.reload(), Reload::Kept { .. }) && watch.diagnostics()[0].line == Some(2));
        assert_eq!(begin().expect("a copy").0.list().count, 1, "what was taken while the node ran is the copy");
    }

    #[test]
    fn a_node_that_cannot_write_its_copy_warns_and_starts() {
        let folder = tempfile::tempdir().expect("folder");
        let mut config = Config::embedded();
        config.node.data_dir = folder.path().join("file");
        fs::write(&config.node.data_dir, "").expect("write");
        let (watch, reported) = UsersFileWatch::begin(&config, &Lines::default(), LastGood::of(&config)).expect("good");
        assert_eq!((watch.current().len(), reported[0].rule, reported[0].is_fault()), (20, "no_copy", false));
    }

    #[test]
    fn less_than_half_of_twenty_or_more_is_a_loss() {
        let is_loss = [(20, 9), (20, 10), (19, 0), (101, 50), (20, 200)].map(|(a, b)| Loss::detect(a, b).is_some());
        assert_eq!(is_loss, [true, false, false, true, false]);
    }
}
