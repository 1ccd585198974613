//! The Asterisk of a test: the one shared by most tests, or a separate one.

use std::path::Path;
use std::process::Command;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use super::asterisk_lab::Lab;

pub const PATIENCE: Duration = Duration::from_secs(20);
const LOOK_EVERY: Duration = Duration::from_millis(5);
/// Numbers for phones.
const NUMBERS: std::ops::Range<usize> = 5_000..5_400;

/// Separate nodes for a test. `None`: Asterisk is not installed, and a message reports it.
pub fn lab(arguments: &[&str]) -> Option<Lab> {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/asterisk/lab.py");
    let is_installed = || {
        let asked = Command::new("python3").arg(&script).arg("--installed").output();
        asked.is_ok_and(|asked| asked.status.success())
    };
    if !is_installed() {
        let required = std::env::var_os("LYNCPIN_REQUIRE_PARTS").is_some();
        assert!(!required, "Asterisk is required and not installed: .ci/asterisk.sh installs it");
        eprintln!("\n*** NOT TESTED: Asterisk is not installed (as root: .ci/asterisk.sh) ***\n");
        return None;
    }
    let log = tempfile::NamedTempFile::new().unwrap();
    Some(Lab::start(Command::new("python3"), &script, arguments, log.path()).unwrap())
}

/// The node that most tests share. Each test has its own phones there, as on a busy site.
pub fn shared() -> Option<&'static Lab> {
    static SHARED: OnceLock<Option<Lab>> = OnceLock::new();
    SHARED.get_or_init(|| lab(&[])).as_ref()
}

/// Phones that no other test in this process uses.
pub fn numbers(count: usize) -> std::ops::Range<usize> {
    static NEXT: AtomicUsize = AtomicUsize::new(NUMBERS.start);
    let first = NEXT.fetch_add(count, Ordering::Relaxed);
    assert!(first + count <= NUMBERS.end, "more phones than numbers");
    first..first + count
}

pub fn lab_command(lab: &Lab, command: &str) -> serde_json::Value {
    lab.ask(command).unwrap()
}

/// Polls until the condition holds. `what`: the message if it does not.
pub async fn until_so(what: impl Fn() -> String, is_so: impl Fn() -> bool) {
    let waiting = async {
        while !is_so() {
            tokio::time::sleep(LOOK_EVERY).await;
        }
    };
    assert!(tokio::time::timeout(PATIENCE, waiting).await.is_ok(), "not within {PATIENCE:?}: {}", what());
}
