//! A machine of `lyncpin init` or `lyncpin join`: a folder, and a loopback address of its own.

use std::fs;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::process::ExitStatus;

use lyncpin_lab::process::free_address;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::layouts::part::Part;
use crate::support::http::Request;
use crate::support::voters::PROGRAM;
use crate::support::wait::{WAIT, Wait, accept_if};

pub const POLL: Wait = WAIT.every_ms(100).at_most_s(120);

/// The ports are fixed, so the address is made from a port number that no other test has.
pub fn unused_address() -> IpAddr {
    let [high, low] = free_address().unwrap().port().to_be_bytes();
    IpAddr::from([127, high, low, 1])
}

/// The tokens in the output of a command.
pub fn tokens_in(output: &str) -> Vec<String> {
    output.lines().filter_map(|line| line.trim().strip_prefix("lyncpin join ")).map(str::to_owned).collect()
}

/// A command has exited with an error.
#[derive(Debug, thiserror::Error)]
#[error("{status}: {stderr}")]
pub struct CommandError {
    status: ExitStatus,
    pub stderr: String,
}

/// Returns the output.
pub async fn lyncpin(arguments: &[&str], more: &[&str]) -> Result<String, CommandError> {
    let output = tokio::process::Command::new(PROGRAM).args(arguments).args(more).output().await.unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    if output.status.success() {
        Ok(text(output.stdout))
    } else {
        Err(CommandError { status: output.status, stderr: text(output.stderr) })
    }
}

pub struct Machine {
    pub address: IpAddr,
    service: Option<Part>,
    folder: TempDir,
}

impl Machine {
    pub fn new() -> Self {
        Self { address: unused_address(), service: None, folder: tempfile::tempdir().unwrap() }
    }

    /// Runs `init` or `join` with the test as service manager. Returns the command's output, too.
    pub async fn set_up(command: &[&str]) -> (Self, String) {
        let mut machine = Self::new();
        machine.start_set_up(command).await;
        let output = machine.run(command).await.unwrap();
        (machine, output)
    }

    /// Lets the command write its files, and starts the service. Its repetition completes the set-up.
    pub async fn start_set_up(&mut self, command: &[&str]) {
        self.run(&[command, &["--no-start"]].concat()).await.unwrap();
        // For a busy machine. The others inherit it from the first.
        let config = fs::read_to_string(self.config()).unwrap();
        fs::write(self.config(), config.replace("pace = \"default\"", "pace = \"wan\"")).unwrap();
        self.start();
        self.until("/api/v1/node", |_| true).await;
    }

    /// Runs `init` or `join`.
    pub async fn run(&self, command: &[&str]) -> Result<String, CommandError> {
        lyncpin(command, &["--dir", self.folder.path().to_str().unwrap(), "--address", &self.address.to_string()]).await
    }

    pub async fn set_address(&self, addresses: &[&str]) -> Result<String, CommandError> {
        lyncpin(&["set-address", "--dir", self.folder.path().to_str().unwrap()], addresses).await
    }

    /// Runs a command that takes `--config`.
    pub async fn try_to_operate(&self, command: &[&str]) -> Result<String, CommandError> {
        lyncpin(command, &["--config", self.config().to_str().unwrap()]).await
    }

    /// Repeats it until it succeeds.
    pub async fn operate(&self, command: &[&str]) -> String {
        POLL.until_async(command.join(" "), async || self.try_to_operate(command).await).await
    }

    pub async fn token(&self, role: &str, length: &str) -> String {
        tokens_in(&self.operate(&["ctl", "join-token", role, "--for", length]).await).remove(0)
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    pub fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap()
    }

    /// The log of the running service.
    pub fn log(&self) -> String {
        fs::read_to_string(self.service.as_ref().expect("it was started").folder().join("log")).unwrap()
    }

    pub fn config(&self) -> PathBuf {
        Some(self.path("witness.toml")).filter(|path| path.exists()).unwrap_or_else(|| self.path("lyncpin.toml"))
    }

    pub fn start(&mut self) {
        self.start_in(Vec::new());
    }

    pub fn start_in(&mut self, environment: Vec<(String, String)>) {
        let config = self.config();
        let command = if config.ends_with("witness.toml") { "witness" } else { "serve" };
        let arguments = [command, "--until-input-ends", "--config", config.to_str().unwrap()].map(str::to_owned);
        self.service = Some(Part::start_in(environment, PROGRAM, tempfile::tempdir().unwrap(), |_| arguments.to_vec()));
    }

    pub fn kill(&mut self) {
        if let Some(service) = self.service.take() {
            service.kill();
        }
    }

    /// Waits until the process has exited, because the other machines have rejected its store. A replaced machine that
    /// learns of it before it tries to join keeps running instead, as it would after its restart.
    pub async fn until_excluded(&mut self) {
        self.service.as_ref().expect("it was started").stop_restarting();
        let has_exited = || std::net::TcpStream::connect((self.address, 8481)).is_err();
        let note = || serde_json::from_slice::<Value>(&fs::read(self.path("data/excluded.json")).ok()?).ok();
        let is_replaced = |note: Value| note["exclusion"]["fate"] == "replaced";
        POLL.until("it exits", || note().is_some_and(|note| is_replaced(note) || has_exited())).await;
        self.kill();
    }

    /// Waits until a route of the admin API answers as wanted.
    pub async fn until(&self, path: &str, is_wanted: impl Fn(&Value) -> bool) -> Value {
        self.insist("GET", path, &Value::Null, is_wanted).await
    }

    /// Waits until the three machines vote.
    pub async fn until_redundant(&self) -> Value {
        let is_ready = |node: &&Value| node["says"]["service"]["is_ready"] == true;
        let ready = |cluster: &Value| cluster["nodes"].as_array().unwrap().iter().filter(is_ready).count();
        self.until("/api/v1/cluster", |cluster| cluster["spare_failures"] == 1 && ready(cluster) == 2).await
    }

    /// Stores sections of the site's settings, and waits until all nodes use them.
    pub async fn configure(&self, sections: Value) {
        const PATH: &str = "/api/v1/settings";
        let present = self.until(PATH, |settings| settings["version"] != 0).await;
        let change = json!({ "base": present["version"], "sections": sections });
        let saved = self.insist("POST", PATH, &change, |_| true).await;
        let uses_it = |node: &Value| node["version"] == saved["version"];
        self.until(PATH, |settings| settings["nodes"].as_array().unwrap().iter().all(uses_it)).await;
    }

    pub(super) async fn insist(
        &self,
        method: &str,
        path: &str,
        body: &Value,
        is_wanted: impl Fn(&Value) -> bool,
    ) -> Value {
        let attempt = async || {
            let request = Request::new(SocketAddr::new(self.address, 8481), method, path).operator("test");
            let response = request.token(&self.read("admin-token")).json(body).send_async().await?;
            anyhow::Ok(accept_if(response.status_and_json(), |(status, body)| *status == 200 && is_wanted(body))?.1)
        };
        POLL.until_async(format!("{method} {path} at {}", self.address), attempt).await
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        self.kill();
    }
}
