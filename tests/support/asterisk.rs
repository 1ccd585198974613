//! The Asterisk of a test: the one shared by most tests, or a separate one.

use std::path::Path;
use std::process::Command;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use super::asterisk_lab::Lab;
use super::programs::{Program, require};

pub const PATIENCE: Duration = Duration::from_secs(20);
/// Numbers for phones.
const NUMBERS: std::ops::Range<usize> = 5_000..5_400;

/// Separate nodes for a test.
pub fn lab(arguments: &[&str]) -> Lab {
    require(Program::Asterisk);
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/asterisk/lab.py");
    let log = tempfile::NamedTempFile::new().unwrap();
    Lab::start(Command::new("python3"), &script, arguments, log.path()).unwrap()
}

/// The node that most tests share. Each test has its own phones there, as on a busy site.
pub fn shared() -> &'static Lab {
    static SHARED: OnceLock<Lab> = OnceLock::new();
    require(Program::Asterisk);
    SHARED.get_or_init(|| lab(&[]))
}

/// Phones that no other test in this process uses.
pub fn numbers(count: usize) -> std::ops::Range<usize> {
    static NEXT: AtomicUsize = AtomicUsize::new(NUMBERS.start);
    let first = NEXT.fetch_add(count, Ordering::Relaxed);
    assert!(first + count <= NUMBERS.end, "more phones than numbers");
    first..first + count
}

pub fn lab_command(lab: &Lab, command: &str) -> serde_json::Value {
    lab.request(command).unwrap()
}
