//! Tests which faults this machine can produce, by trying each.

use std::ffi::OsString;
use std::io::{ErrorKind, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::{Command, ExitCode, Stdio};
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use clap::Args;

use super::disk::ImageStore;
use super::network::{self, Network};
use super::site::Site;
use super::switch::{Action, Match};
use super::{LiveError, preload, shell};

/// The delay of frames in the test.
const DELAY_MS: u64 = 300;

/// Test which faults this machine can produce.
///
/// Exit status 1: a fault that `chaos live --profile ci` needs does not work.
#[derive(Args, Clone, Debug)]
pub struct Doctor {
    #[arg(long, hide = true)]
    pub inside: bool,
}

/// A test, whether it must succeed, its result, and what to install if it fails.
struct Tried {
    description: &'static str,
    is_required: bool,
    result: Result<String, LiveError>,
    remedy: &'static str,
}

impl Doctor {
    pub(crate) fn run(&self) -> ExitCode {
        if !self.inside && Site::can_create_namespaces() {
            let arguments: [OsString; 2] = ["doctor".into(), "--inside".into()];
            return ExitCode::from(shell::in_namespaces(&arguments));
        }
        let runtime = match tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build() {
            Ok(runtime) => runtime,
            Err(error) => {
                eprintln!("chaos: {error}");
                return ExitCode::from(2);
            }
        };
        let _entered = runtime.enter();
        let folder = std::env::temp_dir().join(format!("lyncpin-doctor-{}", std::process::id()));
        let tried = self.try_all(&folder);
        // Err: it was never created, or has a mount that is removed with this namespace.
        let _ = std::fs::remove_dir_all(&folder);
        let mut is_healthy = true;
        for one in &tried {
            let (label, detail) = match &one.result {
                Ok(how) => ("works", how.clone()),
                Err(reason) if one.is_required => ("MISSING", format!("{reason}; {}", one.remedy)),
                Err(reason) => ("missing", format!("{reason}; {}", one.remedy)),
            };
            is_healthy &= one.result.is_ok() || !one.is_required;
            println!("{label:<9}{:<46}{detail}", one.description);
        }
        println!("\n{}", if is_healthy { "All that is required works." } else { "Something required is MISSING." });
        if is_healthy { ExitCode::SUCCESS } else { ExitCode::FAILURE }
    }

    fn try_all(&self, folder: &Path) -> Vec<Tried> {
        let mut tried = Vec::new();
        let mut add =
            |description, is_required, remedy, result| tried.push(Tried { description, is_required, remedy, result });
        add("kill, freeze and thaw a process", true, "a shell with kill(1) is needed", freeze());
        add(
            "the product's program",
            true,
            "cargo build -p lyncpin",
            Site::program(None).map(|p| p.display().to_string()),
        );
        let network = world(self.inside);
        add("partitions, delays, held packets", true, "root, /dev/net/tun, iproute2, util-linux", network);
        add("cut TCP connections", false, "iproute2, and a kernel with INET_DIAG_DESTROY", reset());
        match std::fs::create_dir_all(folder).map_err(LiveError::from).and_then(|()| disks(self.inside, folder)) {
            Ok(results) => results.into_iter().for_each(|(description, how)| add(description, true, "", Ok(how))),
            Err(error) => add("disk full, EIO, hang, power cut", true, "root, loop devices, xfsprogs", Err(error)),
        }
        add("fsync that lies or takes long", false, "a C compiler (cc)", shim(folder));
        let clock = preload::faketime().and_then(|library| clock(&library, folder));
        add("clock jumps and rates", false, "apt-get install libfaketime", clock);
        let limits = shell::run("prlimit --nofile").map(|_| "prlimit".to_owned());
        add("limits of files and memory", false, "util-linux", limits);
        let named = |program: &'static str| match shell::has(program) {
            true => Ok(program.to_owned()),
            false => Err(LiveError::Unavailable("it is not installed")),
        };
        add("a firewall that rejects voters", false, "apt-get install nftables", named("nft"));
        add(
            "HAProxy as the balancer",
            false,
            "apt-get install haproxy; the built-in one is used instead",
            named("haproxy"),
        );
        tried
    }
}

fn freeze() -> Result<String, LiveError> {
    let mut child = Command::new("sleep").arg("30").stdin(Stdio::null()).spawn()?;
    let pid = child.id();
    let state = || -> Option<char> {
        let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
        stat.rsplit(')').next()?.trim().chars().next()
    };
    let stopped = shell::run(&format!("kill -STOP {pid}")).map(|_| {
        std::thread::sleep(Duration::from_millis(20));
        state()
    });
    child.kill()?;
    let status = child.wait()?;
    match stopped? {
        Some('T') => Ok(format!("state T, then {status}")),
        _ => Err(LiveError::Unavailable("SIGSTOP did not stop a process")),
    }
}

/// Resets a connection of this process. Returns the error that its other end gets.
fn reset() -> Result<String, LiveError> {
    let listener = TcpListener::bind(("127.0.0.1", 0))?;
    let port = listener.local_addr()?.port();
    let mut stream = TcpStream::connect(("127.0.0.1", port))?;
    let _other_end = listener.accept()?;
    shell::run(&format!("ss -H -t -n -K dst 127.0.0.1 dport = :{port}"))?;
    stream.set_read_timeout(Some(Duration::from_millis(500)))?;
    match stream.read(&mut [0]) {
        Err(error) if !matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) => {
            Ok(format!("after ss -K: {error}"))
        }
        _ => Err(LiveError::Unavailable("ss -K: a connection stayed open")),
    }
}

/// Tests the switch with one namespace: a message arrives, does not arrive after a cut, is late with a delay, and
/// arrives after a hold is released.
fn world(inside: bool) -> Result<String, LiveError> {
    if !inside {
        return Err(LiveError::Unavailable("namespaces and TAP devices"));
    }
    let network = Network::start(1, 1)?;
    let listener = TcpListener::bind((network::CLIENTS, 0))?;
    let port = listener.local_addr()?.port();
    let run_clock = |seconds: &str| {
        let line = format!("exec 3<>/dev/tcp/{}/{port} && echo hello >&3", network::CLIENTS);
        let mut command = Command::new("nsenter");
        command
            .arg(format!("--net=/run/netns/{}", network::namespace(1)))
            .args(["timeout", seconds, "bash", "-c", &line]);
        command.stderr(Stdio::null()).spawn()
    };
    let is_accepted =
        |seconds: &str| run_clock(seconds).and_then(|mut child| child.wait()).is_ok_and(|status| status.success());
    if !is_accepted("5") {
        return Err(LiveError::Unavailable("a frame through the switch: nothing came through"));
    }
    let mut received = String::new();
    listener.accept()?.0.read_to_string(&mut received)?;
    let with = |action| network.add(Match { from: Some(1), ..Match::default() }, action);
    let (rule, hits) = with(Action::Drop);
    let is_cut = !is_accepted("0.5");
    network.remove(rule);
    let dropped = hits.load(Ordering::Relaxed);
    if !is_cut || dropped == 0 {
        return Err(LiveError::Unavailable("a partition: frames went through a rule that drops them"));
    }
    let (rule, _) = with(Action::DelayMs(DELAY_MS, DELAY_MS));
    let started_at = Instant::now();
    let is_late = is_accepted("5") && started_at.elapsed() >= Duration::from_millis(DELAY_MS);
    network.remove(rule);
    if !is_late {
        return Err(LiveError::Unavailable("a delay: frames were not late"));
    }
    listener.accept()?;
    let (rule, _) = with(Action::Hold);
    let mut held = run_clock("5")?;
    std::thread::sleep(Duration::from_millis(DELAY_MS));
    let was_held = held.try_wait()?.is_none();
    network.remove(rule);
    match held.wait()?.success() && was_held {
        true => Ok(format!(
            "{:?} came through; {dropped} frames did not, others late, others when released",
            received.trim()
        )),
        false => Err(LiveError::Unavailable("held frames: they were not held, or not released")),
    }
}

fn disks(inside: bool, folder: &Path) -> Result<Vec<(&'static str, String)>, LiveError> {
    if !inside {
        return Err(LiveError::Unavailable("disks of our own"));
    }
    let cellar = ImageStore::make(folder)?;
    let point = folder.join("disk");
    let mut disk = cellar.disk(1, &point)?;
    let full = disk.fill()?;
    disk.free()?;
    let mut synced = std::fs::File::create(point.join("synced"))?;
    synced.write_all(b"kept")?;
    synced.sync_all()?;
    std::fs::File::open(&point)?.sync_all()?;
    std::fs::write(point.join("unsynced"), b"lost")?;
    let kept = disk.freeze_platter()?;
    drop(synced);
    disk.restore(kept)?;
    let (is_kept, is_lost) = (point.join("synced").exists(), !point.join("unsynced").exists());
    if !(is_kept && is_lost) {
        return Err(LiveError::Unavailable("a power cut: what was kept is not what was synced"));
    }
    disk.hang()?;
    disk.go_on()?;
    let failed = disk.fail()?;
    disk.repair()?;
    Ok(vec![
        ("disk full", full),
        ("power cut", "a synced file is kept, an unsynced one is lost".to_owned()),
        ("disk hangs", "fsfreeze".to_owned()),
        ("disk answers EIO", failed),
    ])
}

fn shim(folder: &Path) -> Result<String, LiveError> {
    std::fs::create_dir_all(folder)?;
    let library = preload::build_shim(folder)?;
    let order_file = folder.join("fsync-told");
    std::fs::write(&order_file, "eio")?;
    let output = Command::new("sync")
        .arg(folder.join("fsync.c"))
        .env("LD_PRELOAD", &library)
        .env("LYNCPIN_CHAOS_FSYNC", &order_file)
        .output()?;
    match output.status.success() {
        false => Ok("a preloaded fsync failed on request".to_owned()),
        true => Err(LiveError::Unavailable("a preloaded fsync: it was not used")),
    }
}

fn clock(library: &Path, folder: &Path) -> Result<String, LiveError> {
    let file = folder.join("clock-told");
    std::fs::write(&file, "+100000s")?;
    let request = |preload: Option<&Path>| -> Result<i64, LiveError> {
        let mut command = Command::new("date");
        command.arg("+%s");
        if let Some(library) = preload {
            command.env("LD_PRELOAD", library).env("FAKETIME_TIMESTAMP_FILE", &file);
        }
        let output = command.output()?;
        Ok(String::from_utf8_lossy(&output.stdout).trim().parse().unwrap_or(0))
    };
    let ahead = request(Some(library))? - request(None)?;
    match (99_000..101_000).contains(&ahead) {
        true => Ok(format!("a process was {ahead} s ahead")),
        false => Err(LiveError::Unavailable("a preloaded clock: it was not used")),
    }
}
