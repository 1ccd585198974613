//! A single node as a process, with its files and its log.

use std::fs;
use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};

use lyncpin_http::LinkView;
use lyncpin_lab::client::FrontEnd;
use lyncpin_lab::process::free_address;
use serde_json::Value;
use tempfile::TempDir;

use super::http::{self, Request, TOKEN};
use super::memory::limit_memory;
use super::signal;
use super::users::{FRONT_ENDS, front_end, named_users};
use super::voters::{PROGRAM, print_tail};
use super::wait::{WAIT, until};

/// Dropping it kills the process. If the test has failed, that also prints the end of the log.
pub struct Node {
    child: Option<Child>,
    folder: TempDir,
    pub admin: SocketAddr,
    pub sip: SocketAddr,
}

impl Drop for Node {
    fn drop(&mut self) {
        self.kill();
        if std::thread::panicking() {
            print_tail(&self.path("node.log"));
        }
    }
}

impl Node {
    /// Writes `node.toml`, with listeners for SIP and operators on free ports, and does not start the node yet.
    /// `settings` is the rest of that file. It may begin with further keys of `[admin]`.
    pub fn new(settings: &str) -> Self {
        let [sip, admin] = [(); 2].map(|()| free_address().unwrap());
        let text = format!(
            "[sip]\nlisten = [\"tcp://{sip}\"]\n{FRONT_ENDS}\
             [admin]\nsecret_file = \"admin-token\"\nlisten = [\"tcp://{admin}\"]\n{settings}"
        );
        let node = Self { child: None, folder: tempfile::tempdir().unwrap(), admin, sip };
        node.with_file("node.toml", text).with_file("admin-token", TOKEN)
    }

    /// As [`Self::new`], with a link that reaches no phone system. `settings` may begin with further keys of that link.
    pub fn without_phones(settings: &str) -> Self {
        let nowhere = free_address().unwrap();
        Self::new(&format!(
            "[[cti]]\nname = \"cm1\"\naddress = \"csta://{nowhere}\"\nbackoff_min_ms = 20\nbackoff_max_ms = 50\n{settings}"
        ))
    }

    /// A running node with one user and no phone system.
    pub fn with_one_user() -> Self {
        let node = Self::without_phones(&named_users(1)).start();
        node.until_logged("listening for operators");
        node
    }

    pub fn with_file(self, name: &str, bytes: impl AsRef<[u8]>) -> Self {
        fs::write(self.path(name), bytes).unwrap();
        self
    }

    /// Does not wait until it listens.
    pub fn start(mut self) -> Self {
        self.spawn();
        self
    }

    /// Starts a node that is not running, with a new log.
    pub fn spawn(&mut self) {
        self.spawn_as(Command::new(PROGRAM), self.new_log());
    }

    /// `command`: `lyncpin`, or a program that runs it.
    pub fn spawn_as(&mut self, mut command: Command, log: Stdio) {
        command.arg("serve").arg("--config").arg(self.path("node.toml")).env_remove("LYNCPIN_LOG");
        self.child = Some(command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log).spawn().unwrap());
    }

    fn new_log(&self) -> Stdio {
        fs::File::create(self.path("node.log")).unwrap().into()
    }

    /// Stops the node in order and starts it with a new log.
    pub fn restart(&mut self) {
        self.restart_as(Command::new(PROGRAM));
    }

    pub fn restart_as(&mut self, command: Command) {
        self.signal("TERM");
        self.ended();
        self.spawn_as(command, self.new_log());
    }

    /// Kills the process with `kill -9`, if it runs.
    pub fn kill(&mut self) {
        if let Some(mut child) = self.child.take() {
            // Err: it has already ended.
            let _ = (child.kill(), child.wait());
        }
    }

    fn pid(&self) -> u32 {
        self.child.as_ref().expect("it was started").id()
    }

    pub fn signal(&self, name: &str) {
        signal(self.pid(), name);
    }

    /// `None`: it is still running.
    pub fn status(&mut self) -> Option<ExitStatus> {
        self.child.as_mut().expect("it was started").try_wait().unwrap()
    }

    /// Blocks until the process ends.
    pub fn ended(&mut self) -> ExitStatus {
        WAIT.every_ms(20).block_until("the node ends", || self.status())
    }

    /// The most memory that the process has held.
    pub fn peak_bytes(&self) -> usize {
        let status = fs::read_to_string(format!("/proc/{}/status", self.pid())).unwrap();
        let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).expect("the node runs");
        peak.trim_end_matches("kB").trim().parse::<usize>().unwrap() * 1024
    }

    pub fn limit_memory(&self, bytes: usize) {
        limit_memory(self.pid(), bytes as u64);
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    pub fn log(&self) -> String {
        fs::read_to_string(self.path("node.log")).unwrap_or_default()
    }

    /// The complete lines of the log.
    pub fn lines(&self) -> Vec<String> {
        self.log().split_inclusive('\n').filter(|line| line.ends_with('\n')).map(str::to_owned).collect()
    }

    pub fn has_logged(&self, words: &str) -> bool {
        self.lines().iter().any(|line| line.contains(words))
    }

    /// Blocks the thread, and so every simulated peer on it.
    pub fn until(&self, description: &str, holds: impl Fn() -> bool) {
        WAIT.every_ms(20).block_until(description, holds);
    }

    pub fn until_logged(&self, words: &str) {
        self.until(&format!("the log has {words:?}"), || self.has_logged(words));
    }

    /// `lyncpin` in the node's folder, as the operator `olga`, who has the token.
    pub fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(PROGRAM);
        command.args(arguments).current_dir(self.folder.path()).env("USER", "olga").env("LYNCPIN_TOKEN", TOKEN);
        command
    }

    /// Runs [`Self::command`]. Returns whether it succeeded, and its output and errors.
    pub fn run(&self, arguments: &[&str]) -> (bool, String) {
        let run = self.command(arguments).output().unwrap();
        (run.status.success(), String::from_utf8([run.stdout, run.stderr].concat()).unwrap())
    }

    /// Runs `lyncpin ctl` for this node.
    pub fn ctl(&self, arguments: &[&str]) -> (bool, String) {
        self.run(&[&["ctl", "--admin", &format!("http://{}", self.admin)], arguments].concat())
    }

    /// Runs `lyncpin users` for this node.
    pub fn users(&self, arguments: &[&str]) -> (bool, String) {
        self.run(&[&["users", "--admin", &format!("http://{}", self.admin)], arguments].concat())
    }

    /// The body of a successful answer of the admin API.
    pub fn get(&self, path: &str) -> String {
        let response = Request::get(self.admin, path).send().unwrap();
        assert_eq!(response.status, 200, "{path}: {}", response.text);
        response.text
    }

    /// An answer of the admin API. `Null` while the node does not answer.
    pub fn json(&self, path: &str) -> Value {
        Request::get(self.admin, path).send().map_or(Value::Null, |response| response.status_and_json().1)
    }

    /// Calls the admin API. Returns status and body.
    pub async fn request(&self, method: &str, path: &str, body: Value) -> (u16, Value) {
        http::send_request(self.admin, "", method, path, body).await
    }

    /// As [`Self::request`], for a request that must succeed.
    pub async fn execute(&self, method: &str, path: &str, body: Value) -> Value {
        let (status, reply) = self.request(method, path, body).await;
        assert_eq!(status, 200, "{method} {path}: {reply}");
        reply
    }

    /// Empty while the node does not answer.
    pub fn links(&self) -> Vec<LinkView> {
        serde_json::from_value(self.json("/api/v1/links")).unwrap_or_default()
    }

    /// Whether the node answers, and all its links are up.
    pub fn is_up(&self) -> bool {
        let links = self.links();
        !links.is_empty() && links.iter().all(|link| link.state == "up")
    }

    /// Waits until the node listens for SIP, and connects a front end.
    pub async fn front_end(&self) -> FrontEnd {
        until("the node listens", || TcpStream::connect(self.sip).is_ok()).await;
        front_end(self.sip).await
    }
}

/// Runs `lyncpin certs` with these options, which writes authorities and certificates into the folder.
pub fn write_certificates(folder: &Path, options: &[&str]) {
    let made = Command::new(PROGRAM).arg("certs").arg("--dir").arg(folder).args(options).output().unwrap();
    assert!(made.status.success(), "{made:?}");
}
