use std::fs::{self, File};
use std::path::PathBuf;
use std::time::SystemTime;

use super::*;

struct Rig {
    _folder: tempfile::TempDir,
    path: PathBuf,
    watch: DirectoryWatch,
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
        let (watch, warnings) = DirectoryWatch::open(&config, &Lines::default()).expect("good");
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
    let Reload::Kept { problems } = rig.watch.look() else { panic!("kept") };
    assert_eq!((problems[0].rule, problems[0].line), ("sip_address", Some(2)));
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

#[tokio::test]
async fn the_watch_polls_the_file() {
    let mut rig = Rig::new();
    rig.watch.config.users.reload_s = 1;
    rig.write(TWO);
    let watch = Arc::new(rig.watch);
    tokio::time::pause();
    let running = tokio::spawn(watch.clone().run());
    while watch.current().len() != 2 {
        tokio::time::advance(Duration::from_secs(1)).await;
        tokio::task::yield_now().await;
    }
    running.abort();
}

#[tokio::test]
async fn without_a_file_there_is_nothing_to_watch() {
    let (watch, _) = DirectoryWatch::open(&Config::embedded(), &Lines::default()).expect("good");
    assert_eq!(watch.current().len(), 20);
    Arc::new(watch).run().await;
}

/// A file with a fault must not stop a node from starting if it has served before.
#[test]
fn a_start_with_a_broken_file_uses_the_last_good_users_and_reports_the_fault() {
    let folder = tempfile::tempdir().expect("folder");
    let mut config = Config::default();
    config.node.data_dir = folder.path().join("data");
    config.users.file = Some(folder.path().join("users.csv"));
    let write = |text: &str| fs::write(folder.path().join("users.csv"), text).expect("write");
    let begin = || DirectoryWatch::begin(&config, &Lines::default(), LastGood::of(&config));

    write(BROKEN);
    assert_eq!(begin().expect_err("there is no copy yet")[0].rule, "sip_address");
    write(TWO);
    let (watch, reported) = begin().expect("good");
    assert_eq!((reported, watch.problems().len()), (Vec::new(), 0));
    let good = watch.list();

    for broken in [Some(BROKEN), Some("sip,line,device\nx\n"), None] {
        match broken {
            Some(text) => write(text),
            None => fs::remove_file(folder.path().join("users.csv")).expect("remove"),
        }
        let (watch, reported) = begin().expect("the last good users");
        assert_eq!((watch.list(), &reported), (good, &*watch.problems()), "{broken:?}");
        assert!(reported[0].is_fault() && watch.current().appearance("sip:carol@contoso.com", None).is_ok());
        write(ONE);
        assert!(matches!(watch.reload(), Reload::Loaded { users: 1, .. }), "a good file is taken again");
        assert!(watch.problems().is_empty() && watch.list().is_new);
        write(TWO);
        assert!(matches!(watch.reload(), Reload::Loaded { users: 2, .. }));
    }
    write(ONE);
    assert_eq!(watch.reload(), Reload::Loaded { users: 1, warnings: Vec::new() });
    write(BROKEN);
    assert!(matches!(watch.reload(), Reload::Kept { .. }) && watch.problems()[0].line == Some(2));
    assert_eq!(begin().expect("a copy").0.list().count, 1, "what was taken while the node ran is the copy");
}

#[test]
fn a_node_that_cannot_write_its_copy_warns_and_starts() {
    let folder = tempfile::tempdir().expect("folder");
    let mut config = Config::embedded();
    config.node.data_dir = folder.path().join("file");
    fs::write(&config.node.data_dir, "").expect("write");
    let (watch, reported) = DirectoryWatch::begin(&config, &Lines::default(), LastGood::of(&config)).expect("good");
    assert_eq!((watch.current().len(), reported[0].rule, reported[0].is_fault()), (20, "no_copy", false));
}
