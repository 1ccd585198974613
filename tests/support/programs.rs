//! What some tests need beside Rust, a C compiler and the base system.
//!
//! Such a test has `#[ignore = "needs …"]`, so `cargo test` lists it as not run. `--include-ignored` runs it.

#![allow(dead_code, reason = "each test program needs its own part")]

use std::process::Command;
use std::sync::LazyLock;

use parking_lot::Mutex;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Program {
    Amtool,
    Asterisk,
    Baresip,
    Certbot,
    CiscoBridge,
    Dnsmasq,
    Faketime,
    Haproxy,
    Kamailio,
    MicrosoftSdk,
    MountNamespace,
    Openssl,
    Pkill,
    Promtool,
    Samba,
    Sipe,
    Sngrep,
    StandardWebhooks,
    SystemdAnalyze,
    Tinyproxy,
    Tshark,
    Xz,
}

impl Program {
    /// A shell command that succeeds if the program can be used, and how to get there on Debian.
    fn check_and_remedy(self) -> (&'static str, &'static str) {
        match self {
            Self::Amtool => ("command -v amtool", "apt-get install prometheus-alertmanager"),
            Self::Asterisk => (
                "python3 tests/asterisk/lab.py --installed",
                "run `tests/asterisk/lab.py --install` and the test as root",
            ),
            Self::Baresip => ("command -v baresip", "apt-get install baresip-core"),
            Self::Certbot => ("command -v certbot && command -v pebble", "apt-get install certbot pebble"),
            Self::CiscoBridge => {
                ("command -v java && test -f target/cisco/cucm-double.jar", "run `deploy/cisco/build.sh all`")
            }
            Self::Dnsmasq => ("test -x /usr/sbin/dnsmasq", "apt-get install dnsmasq-base"),
            Self::Faketime => ("ls /usr/lib/*/faketime/libfaketimeMT.so.1", "apt-get install libfaketime"),
            Self::Haproxy => ("command -v haproxy", "apt-get install haproxy, and add /usr/sbin to PATH"),
            Self::Kamailio => (
                "command -v kamailio && test -f /usr/lib/x86_64-linux-gnu/kamailio/modules/tls.so",
                "apt-get install kamailio kamailio-tls-modules, and add /usr/sbin to PATH",
            ),
            Self::MicrosoftSdk => ("test -x /var/tmp/lyncpin-graph-sdk/bin/python", "run `tests/teams/install`"),
            Self::MountNamespace => ("unshare --mount true", "run the test as root"),
            Self::Openssl => ("command -v openssl", "apt-get install openssl"),
            Self::Pkill => ("command -v pkill", "apt-get install procps"),
            Self::Promtool => ("command -v promtool", "apt-get install prometheus"),
            Self::Samba => (
                "for domain in 50 1300 plain forest; do tests/active_directory/lab --installed $domain || exit; done",
                "run `tests/active_directory/lab --install` and the test as root",
            ),
            Self::Sipe => (
                "test -d /var/tmp/lyncpin-sipe && test $(id -u) = 0",
                "run `tests/lync_pool/sipe.py --install` and the test as root",
            ),
            Self::Sngrep => ("command -v sngrep", "apt-get install sngrep"),
            Self::StandardWebhooks => ("test -d /var/tmp/lyncpin-webhooks", "run `tests/webhooks/install`"),
            Self::SystemdAnalyze => ("command -v systemd-analyze", "apt-get install systemd"),
            Self::Tinyproxy => ("command -v tinyproxy", "apt-get install tinyproxy-bin"),
            Self::Tshark => ("command -v tshark", "apt-get install tshark"),
            Self::Xz => ("command -v xz", "apt-get install xz-utils"),
        }
    }
}

/// Fails the test if the program cannot be used. Call it on the test's own thread.
///
/// It also fails a test that lacks `#[ignore]`. That test would pass in CI, and fail on a machine without the program.
pub fn require(program: Program) {
    static FOUND: Mutex<Vec<Program>> = Mutex::new(Vec::new());
    assert!(is_current_test_ignored(), "this test needs {program:?}: give it #[ignore = \"needs …\"]");
    let mut found = FOUND.lock();
    if !found.contains(&program) {
        let (check, remedy) = program.check_and_remedy();
        let checked = Command::new("sh").args(["-c", check]).current_dir(env!("CARGO_MANIFEST_DIR")).output().unwrap();
        assert!(checked.status.success(), "this test needs {program:?}: {remedy}");
        found.push(program);
    }
}

/// The test harness names each thread after its test, and lists the ignored tests on request.
fn is_current_test_ignored() -> bool {
    static IGNORED: LazyLock<String> = LazyLock::new(|| {
        let listed = Command::new(std::env::current_exe().unwrap()).args(["--list", "--ignored"]).output().unwrap();
        String::from_utf8(listed.stdout).unwrap()
    });
    let thread = std::thread::current();
    IGNORED.lines().filter_map(|line| line.strip_suffix(": test")).any(|test| Some(test) == thread.name())
}

/// The environment of a program whose wall clock is wrong, such as by `+2h`. Needs [`Program::Faketime`].
pub fn wrong_clock(offset: &str) -> Vec<(String, String)> {
    let folders = std::fs::read_dir("/usr/lib").unwrap().flatten();
    let mut libraries = folders.map(|folder| folder.path().join("faketime/libfaketimeMT.so.1"));
    let library = libraries.find(|library| library.exists()).unwrap().display().to_string();
    let variables = [("LD_PRELOAD", library.as_str()), ("FAKETIME", offset), ("DONT_FAKE_MONOTONIC", "1")];
    variables.map(|(name, value)| (name.to_owned(), value.to_owned())).into()
}
