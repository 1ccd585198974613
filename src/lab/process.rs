//! A server in a process of its own. It can be killed, frozen and restarted.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Seek, SeekFrom};
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::ops::Range;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{self, UnixDatagram};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// Shortest time between two starts of a process that ends by itself.
const RESTART_DELAY: Duration = Duration::from_millis(300);

/// How a process is started, each time.
#[derive(Clone, Debug, Default)]
pub struct Launch {
    pub program: PathBuf,
    pub arguments: Vec<String>,
    pub environment: Vec<(String, String)>,
    /// Its output is appended to this file.
    pub log: PathBuf,
    /// How long it stays down after it has ended by itself, like `RestartSec` of systemd.
    pub restart_after: Duration,
}

/// Dropping it kills the process. This process holds the other end of its standard input, so with
/// `--until-input-ends` it also ends when this one is killed.
pub struct Process {
    pub launch: Launch,
    child: Option<Child>,
    exit_status: Option<ExitStatus>,
    started_at: Instant,
    ended: Instant,
    /// Number of starts so far.
    pub starts: u32,
    /// [`Process::restart_if_ended`] leaves it alone until the next [`Process::start`].
    pub is_held_down: bool,
}

impl Drop for Process {
    fn drop(&mut self) {
        // Fails if it has ended already.
        let _ = self.kill();
    }
}

impl Process {
    /// Does not start it yet.
    pub fn new(launch: Launch) -> Self {
        let now = Instant::now();
        Self { launch, child: None, exit_status: None, started_at: now, ended: now, starts: 0, is_held_down: false }
    }

    pub fn start(&mut self) -> io::Result<()> {
        let Launch { program, arguments, environment, log, .. } = &self.launch;
        let log = OpenOptions::new().create(true).append(true).open(log)?;
        let mut command = Command::new(program);
        command.args(arguments).envs(environment.iter().map(|(name, value)| (name, value)));
        self.child = Some(command.stdin(Stdio::piped()).stdout(log.try_clone()?).stderr(log).spawn()?);
        (self.exit_status, self.started_at, self.is_held_down) = (None, Instant::now(), false);
        self.starts += 1;
        Ok(())
    }

    /// `None`: it is not running.
    pub fn pid(&self) -> Option<u32> {
        self.child.as_ref().map(Child::id)
    }

    /// Kills the process with `kill -9` and waits for its end. It stays down until [`Process::start`].
    pub fn kill(&mut self) -> io::Result<Option<ExitStatus>> {
        self.is_held_down = true;
        if let Some(mut child) = self.child.take() {
            child.kill()?;
            (self.exit_status, self.ended) = (Some(child.wait()?), Instant::now());
        }
        Ok(self.exit_status)
    }

    /// Sends a signal by its name, such as `STOP`. After that one the process does nothing until `CONT`, but the
    /// kernel still accepts connections for it.
    pub fn signal(&self, name: &str) -> io::Result<()> {
        let Some(pid) = self.pid() else { return Ok(()) };
        // The shell's own `kill`: a small system has no such program.
        match Command::new("sh").args(["-c", r#"kill "-$0" "$1""#, name, &pid.to_string()]).status()?.success() {
            true => Ok(()),
            false => Err(io::Error::other(format!("SIG{name} was not sent to process {pid}"))),
        }
    }

    /// `None`: it is running, or was never started.
    pub fn exit_status(&mut self) -> Option<ExitStatus> {
        if let Some(child) = &mut self.child
            && let Ok(Some(status)) = child.try_wait()
        {
            (self.child, self.exit_status, self.ended) = (None, Some(status), Instant::now());
        }
        self.exit_status
    }

    /// Restarts the process if it has ended by itself, like a service manager. Returns whether it did.
    pub fn restart_if_ended(&mut self) -> io::Result<bool> {
        let is_due = !self.is_held_down
            && self.exit_status().is_some()
            && self.started_at.elapsed() >= RESTART_DELAY
            && self.ended.elapsed() >= self.launch.restart_after;
        if is_due {
            self.start()?;
        }
        Ok(is_due)
    }

    /// The kernel's letter for the state of the process: `T` is stopped.
    pub fn state(&self) -> Option<char> {
        state_of(self.pid()?)
    }

    /// Opens the log at its end, to read what the process writes from now on.
    pub fn follow(&self) -> io::Result<File> {
        let mut log = File::open(&self.launch.log)?;
        log.seek(SeekFrom::End(0))?;
        Ok(log)
    }
}

/// The kernel's letter for the state of any process.
pub fn state_of(pid: u32) -> Option<char> {
    state_in(Path::new(&format!("/proc/{pid}/stat")))
}

/// Reads the kernel's letter for the state from a process's or thread's file `stat`. See [`state_of`].
pub fn state_in(stat: &Path) -> Option<char> {
    fs::read_to_string(stat).ok()?.rsplit(')').next()?.trim().chars().next()
}

/// Below the ports that Linux uses for outgoing connections (`ip_local_port_range`). One of those could be
/// taken before the server starts or while it restarts.
const PORTS: Range<u16> = 10_240..32_768;
/// A process reserves this many ports at a time.
const BLOCK: u16 = 64;

/// Returns a loopback address that is free now. Never returns the same one twice, nor one that another running process
/// has got here.
///
/// # Errors
/// Every port is taken.
pub fn free_address() -> io::Result<SocketAddr> {
    static RESERVED: Mutex<Range<u16>> = Mutex::new(0..0);
    let mut reserved = RESERVED.lock();
    loop {
        let Some(port) = reserved.next() else {
            *reserved = reserve_block()?;
            continue;
        };
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        if TcpListener::bind(address).is_ok() {
            return Ok(address);
        }
    }
}

/// An abstract socket holds the reservation until this process exits. The search begins at a block that depends on the
/// process, because the servers of an earlier one may still be stopping.
fn reserve_block() -> io::Result<Range<u16>> {
    let mut blocks: Vec<u16> = PORTS.step_by(BLOCK.into()).collect();
    let begin = std::process::id() as usize % blocks.len();
    blocks.rotate_left(begin);
    for first in blocks {
        let name = net::SocketAddr::from_abstract_name(format!("lyncpin-ports-{first}"))?;
        if let Ok(reservation) = UnixDatagram::bind_addr(&name) {
            std::mem::forget(reservation);
            return Ok(first..first + BLOCK);
        }
    }
    Err(io::Error::new(io::ErrorKind::AddrInUse, format!("every port from {} to {} is taken", PORTS.start, PORTS.end)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shell(folder: &Path, script: &str) -> Process {
        let arguments = vec!["-c".to_owned(), script.to_owned()];
        Process::new(Launch { program: "sh".into(), arguments, log: folder.join("log"), ..Launch::default() })
    }

    fn until(mut is_so: impl FnMut() -> bool) {
        const POLLS_MAX: usize = 6_000;
        let poll = |_| {
            std::thread::sleep(Duration::from_millis(5));
            is_so()
        };
        assert!((0..POLLS_MAX).any(poll), "it does not happen");
    }

    #[test]
    fn a_process_that_ends_by_itself_is_restarted_and_a_killed_one_is_not() {
        let folder = tempfile::tempdir().unwrap();
        let mut process = shell(folder.path(), "exit 3");
        assert!(!process.restart_if_ended().unwrap(), "it was never started");
        process.start().unwrap();
        until(|| process.exit_status().is_some_and(|status| status.code() == Some(3)));
        until(|| process.restart_if_ended().unwrap());
        assert_eq!(process.starts, 2);
        process.kill().unwrap();
        std::thread::sleep(2 * RESTART_DELAY);
        assert!(!process.restart_if_ended().unwrap());
        process.start().unwrap();
        until(|| process.restart_if_ended().unwrap());
    }

    #[test]
    fn a_process_that_ended_by_itself_stays_down_as_long_as_wanted() {
        let folder = tempfile::tempdir().unwrap();
        let mut process = shell(folder.path(), "exit 3");
        process.launch.restart_after = Duration::from_secs(3_600);
        process.start().unwrap();
        until(|| process.exit_status().is_some() && process.started_at.elapsed() >= RESTART_DELAY);
        assert!(!process.restart_if_ended().unwrap());
        process.launch.restart_after = Duration::ZERO;
        assert!(process.restart_if_ended().unwrap());
    }

    #[test]
    fn a_frozen_process_continues_and_ends_with_its_input() {
        let folder = tempfile::tempdir().unwrap();
        let mut process = shell(folder.path(), "echo ready; read line; echo gone");
        process.start().unwrap();
        let log = || fs::read_to_string(folder.path().join("log")).unwrap();
        until(|| log() == "ready\n");
        process.signal("STOP").unwrap();
        until(|| process.state() == Some('T'));
        drop(process.child.as_mut().and_then(|child| child.stdin.take()));
        assert_eq!(process.exit_status(), None);
        process.signal("CONT").unwrap();
        until(|| process.exit_status().is_some());
        assert_eq!((log().as_str(), process.pid()), ("ready\ngone\n", None));
    }
}
