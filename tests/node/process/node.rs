//! A node's process, its files and its log.

use std::fs;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::{Child, Command, ExitStatus, Stdio};

use tempfile::TempDir;

use crate::support::http::Request;
use crate::support::memory::limit_memory;
use crate::support::voters::print_tail;
use crate::support::wait::WAIT;
use crate::support::{signal, voters::PROGRAM};

/// A node whose only link has no phone system. At level `debug` it logs each attempt.
pub struct Node {
    child: Child,
    folder: TempDir,
    admin: SocketAddr,
}

impl Drop for Node {
    fn drop(&mut self) {
        // Err: it has already ended.
        let _ = self.child.kill();
        let _ = self.child.wait();
        if std::thread::panicking() {
            print_tail(&self.log());
        }
    }
}

impl Node {
    pub fn start() -> Self {
        let (folder, admin) = Self::files(
            "[[user]]\nsip = \"sip:alice@contoso.com\"\nline = \"tel:+14255550101;ext=5101\"\ndevice = \"5101\"\n",
        );
        let log = fs::File::create(folder.path().join("node.log")).unwrap();
        let node = Self::spawn(folder, admin, log.into());
        node.until("it listens", || node.lines().iter().any(|line| line.contains("listening for operators")));
        node
    }

    /// A configuration that ends with `users`, and the address of its admin listener.
    pub fn files(users: &str) -> (TempDir, SocketAddr) {
        let folder = tempfile::tempdir().unwrap();
        let port = || lyncpin::lab::ports::free_address().unwrap();
        let (admin, nowhere) = (port(), port());
        let text = format!(
            "[admin]\nlisten = [\"tcp://{admin}\"]\n[sip]\nlisten = [\"tcp://127.0.0.1:0\"]\n[[cti]]\nname = \"cm1\"\n\
             address = \"csta://{nowhere}\"\nbackoff_min_ms = 20\nbackoff_max_ms = 50\n{users}"
        );
        fs::write(folder.path().join("node.toml"), text).unwrap();
        (folder, admin)
    }

    pub fn spawn(folder: TempDir, admin: SocketAddr, log: Stdio) -> Self {
        let child = Self::serve(Command::new(PROGRAM), &folder, log);
        Self { child, folder, admin }
    }

    fn serve(mut command: Command, folder: &TempDir, log: Stdio) -> Child {
        command.arg("serve").arg("--config").arg(folder.path().join("node.toml")).env_remove("LYNCPIN_LOG");
        command.stdout(Stdio::null()).stderr(log).spawn().unwrap()
    }

    /// Stops the node in order and starts it with a new log.
    pub fn restart(&mut self) {
        self.restart_as(Command::new(PROGRAM));
    }

    /// As [`Self::restart`], with the limit of [`Self::limit_memory`] from its start.
    pub fn restart_within(&mut self, mb: u64) {
        let mut command = Command::new("prlimit");
        command.arg(format!("--data={}", mb << 20)).arg(PROGRAM);
        self.restart_as(command);
    }

    pub fn restart_as(&mut self, command: Command) {
        self.signal("TERM");
        self.ended();
        let log = fs::File::create(self.log()).unwrap();
        self.child = Self::serve(command, &self.folder, log.into());
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    pub fn signal(&self, name: &str) {
        signal(self.child.id(), name);
    }

    /// `None`: it is still running.
    pub fn status(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().unwrap()
    }

    /// Waits until the process ends.
    pub fn ended(&mut self) -> ExitStatus {
        WAIT.every_ms(20).block_until("the node ends", || self.status())
    }

    fn log(&self) -> PathBuf {
        self.folder.path().join("node.log")
    }

    /// Complete lines only.
    pub fn lines(&self) -> Vec<String> {
        let text = fs::read_to_string(self.log()).unwrap_or_default();
        text.split_inclusive('\n').filter(|line| line.ends_with('\n')).map(str::to_owned).collect()
    }

    pub fn tries(&self) -> usize {
        self.lines().iter().filter(|line| line.contains("\"connecting\"")).count()
    }

    pub fn until(&self, what: &str, holds: impl Fn() -> bool) {
        WAIT.every_ms(20).block_until(what, holds);
    }

    /// Runs `lyncpin ctl`. Returns whether it succeeded, and its output and errors.
    pub fn ctl(&self, arguments: &[&str]) -> (bool, String) {
        self.run(&[&["ctl", "--admin", &format!("http://{}", self.admin)], arguments].concat())
    }

    /// The same for `lyncpin users`.
    pub fn users(&self, arguments: &[&str]) -> (bool, String) {
        self.run(&[&["users", "--admin", &format!("http://{}", self.admin)], arguments].concat())
    }

    /// The body of a successful answer of the admin API.
    pub fn get(&self, path: &str) -> String {
        let response = Request::get(self.admin, path).send().unwrap();
        assert_eq!(response.status, 200, "{path}: {}", response.text);
        response.text
    }

    /// The most memory that the process has held.
    pub fn peak_mb(&self) -> usize {
        let status = fs::read_to_string(format!("/proc/{}/status", self.child.id())).unwrap();
        let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).expect("the node runs");
        peak.trim_end_matches("kB").trim().parse::<usize>().unwrap() / 1024
    }

    /// Limits the memory that the process can allocate from now on.
    pub fn limit_memory(&self, mb: u64) {
        limit_memory(self.child.id(), mb << 20);
    }

    /// Runs `lyncpin` in the node's folder.
    pub fn run(&self, arguments: &[&str]) -> (bool, String) {
        let mut command = Command::new(PROGRAM);
        command.args(arguments).current_dir(self.folder.path()).env("USER", "olga");
        let run = command.output().unwrap();
        (run.status.success(), [run.stdout, run.stderr].map(|bytes| String::from_utf8(bytes).unwrap()).concat())
    }
}
