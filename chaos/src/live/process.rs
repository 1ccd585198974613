//! The programs of the voters, and what their processes use.

use std::fs;
use std::path::PathBuf;
use std::process::ExitStatus;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

pub use lyncpin_lab::process::Process;
use lyncpin_lab::process::{Launch, state_in, state_of};

use super::LiveError;
use super::shell;
use crate::usage::{memory_bytes, number};

/// Without enough processor time, a node alternately runs and is stopped for these times.
pub const RUNS_MS: u64 = 20;
pub const STANDS_MS: u64 = 80;
/// A voter that ends by itself stays down for this time, as with the units in `deploy/systemd`. Observers must see that
/// it is down, and the PBX's history is read before the next start, because services are assigned to the process that
/// runs when they are read.
const RESTART_AFTER: Duration = Duration::from_millis(300);

/// The program of the voters, with the arguments before its command.
#[derive(Clone, Debug)]
pub struct Product {
    pub program: PathBuf,
    pub arguments: Vec<String>,
    pub environment: Vec<(String, String)>,
}

/// Which of a run's two programs a voter uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Version {
    /// `--previous`: all voters start with it.
    Previous,
    /// The program under test.
    Own,
}

/// Both programs. Without `previous`, every voter uses `own` from the start.
#[derive(Clone, Debug)]
pub struct Products {
    pub own: Product,
    pub previous: Option<Product>,
}

impl Products {
    pub(crate) fn first(&self) -> (Version, &Product) {
        match &self.previous {
            Some(previous) => (Version::Previous, previous),
            None => (Version::Own, &self.own),
        }
    }

    pub(crate) fn of(&self, version: Version) -> Result<&Product, LiveError> {
        match version {
            Version::Own => Ok(&self.own),
            Version::Previous => {
                self.previous.as_ref().ok_or(LiveError::Unavailable("an upgrade: --previous names the program before"))
            }
        }
    }
}

/// How a voter is started, until it is upgraded.
#[derive(Clone, Debug)]
pub struct Voter {
    pub product: Product,
    pub version: Version,
    /// `serve` or `witness`.
    pub part: &'static str,
    pub config: PathBuf,
    pub log: PathBuf,
    /// `None`: the namespace of this process.
    pub namespace: Option<String>,
    /// Environment variables for preloaded libraries.
    pub environment: Vec<(String, String)>,
}

impl Voter {
    pub fn launch(&self) -> Launch {
        let mut launch = Self::command(&self.product, self.namespace.as_deref());
        launch.arguments.extend([self.part.to_owned(), "--config".to_owned(), self.config.display().to_string()]);
        let environment = [self.environment.clone(), launch.environment].concat();
        Launch { environment, log: self.log.clone(), restart_after: RESTART_AFTER, ..launch }
    }

    /// The product in a network namespace, still without its subcommand.
    pub fn command(product: &Product, namespace: Option<&str>) -> Launch {
        let entered = namespace.iter().flat_map(|name| ["nsenter".to_owned(), format!("--net=/run/netns/{name}")]);
        let mut line = entered.chain([product.program.display().to_string()]).chain(product.arguments.iter().cloned());
        let program = line.next().unwrap_or_default().into();
        Launch { program, arguments: line.collect(), environment: product.environment.clone(), ..Launch::default() }
    }
}

/// For the history: how a killed process has ended.
pub fn ended_how(status: Option<ExitStatus>) -> String {
    status.map_or_else(|| "it was not running".to_owned(), |status| status.to_string())
}

/// Whether the process still runs. A hung disk can keep a process that has already ended.
pub fn is_there(process: &Process) -> bool {
    process.state().is_some_and(|state| state != 'Z')
}

/// Whether a thread of the process is in the kernel's uninterruptible sleep, as on a hung disk.
pub fn waits_for_disk(pid: u32) -> bool {
    let tasks = fs::read_dir(format!("/proc/{pid}/task"));
    tasks.into_iter().flatten().flatten().any(|task| state_in(&task.path().join("stat")) == Some('D'))
}

/// Resident bytes, open files, threads.
pub fn uses(pid: u32) -> Option<(u64, u64, u64)> {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
    let files = fs::read_dir(format!("/proc/{pid}/fd")).ok()?.count() as u64;
    Some((number(&status, "VmRSS:")? * 1024, files, number(&status, "Threads:")?))
}

/// A limit at the current use of the process: of open files (`nofile`), or of writable memory (`data`).
pub fn tight_limit(pid: u32, description: &str) -> Option<u64> {
    if description == "nofile" {
        return uses(pid).map(|(_, files, _)| files + 1);
    }
    memory_bytes(pid, "VmData:")
}

/// Stops a process most of the time, until this is dropped. Counts how often it was found stopped.
pub async fn starve(pid: u32, stood: Arc<AtomicU64>) {
    loop {
        for (signal, ms) in [("STOP", STANDS_MS), ("CONT", RUNS_MS)] {
            // Err: the process is gone.
            let _ = shell::run(&format!("kill -{signal} {pid}"));
            tokio::time::sleep(Duration::from_millis(ms)).await;
            stood.fetch_add(u64::from(state_of(pid) == Some('T')), Ordering::Relaxed);
        }
    }
}
