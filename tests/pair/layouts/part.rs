//! Another program in front of the pair, started with the file of `deploy/`.

use std::cell::RefCell;
use std::fs;
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use lyncpin_lab::process::{Launch, Process};
use tempfile::TempDir;

use crate::support::voters::print_tail;

/// Interval of the check whether the program has ended.
const LOOK: Duration = Duration::from_millis(50);

/// A file of `deploy/` with its example values replaced. Each example value must occur in the file.
pub fn shipped(file: &str, replacements: &[(&str, String)]) -> String {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("deploy").join(file);
    let mut text = fs::read_to_string(&path).unwrap();
    for (example, real) in replacements {
        assert!(text.contains(example), "{file} has no {example:?}");
        text = text.replace(example, real);
    }
    assert!(!text.contains("192.0.2."), "an example address of {file} is left:\n{text}");
    text
}

/// The running program. Dropping this stops it. If it ends earlier, it is restarted, as by Debian's
/// units for these programs.
pub struct Part {
    process: Rc<RefCell<Process>>,
    manager: tokio::task::JoinHandle<()>,
    folder: TempDir,
}

impl Drop for Part {
    fn drop(&mut self) {
        self.manager.abort();
        let mut process = self.process.borrow_mut();
        // SIGTERM first, so that the program can end its own child processes.
        let _ = process.signal("TERM");
        for _ in 0..300 {
            if process.exit_status().is_some() {
                break;
            }
            std::thread::sleep(Duration::from_millis(10));
        }
        if std::thread::panicking() {
            print_tail(&self.folder.path().join("log"));
        }
    }
}

impl Part {
    /// `arguments` creates the arguments from the program's own folder.
    pub fn start(program: &str, folder: TempDir, arguments: impl Fn(&Path) -> Vec<String>) -> Self {
        Self::start_in(Vec::new(), program, folder, arguments)
    }

    pub fn start_in(
        environment: Vec<(String, String)>,
        program: &str,
        folder: TempDir,
        arguments: impl Fn(&Path) -> Vec<String>,
    ) -> Self {
        let (arguments, log) = (arguments(folder.path()), folder.path().join("log"));
        let mut process =
            Process::new(Launch { program: program.into(), arguments, environment, log, ..Launch::default() });
        process.start().unwrap();
        let process = Rc::new(RefCell::new(process));
        let managed = process.clone();
        let manager = tokio::task::spawn_local(async move {
            loop {
                tokio::time::sleep(LOOK).await;
                managed.borrow_mut().restart_if_ended().unwrap();
            }
        });
        Self { process, manager, folder }
    }

    /// It is no longer started again if it exits.
    pub fn stop_restarting(&self) {
        self.manager.abort();
    }

    /// Ends it without time to stop in order.
    pub fn kill(self) {
        self.process.borrow_mut().kill().unwrap();
    }

    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// The process that was started last. It may have child processes.
    pub fn pid(&self) -> Option<u32> {
        self.process.borrow().pid()
    }
}
