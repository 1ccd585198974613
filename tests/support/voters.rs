//! Two nodes and a witness as processes, over a simulated PBX in the test. Its methods panic if they fail.

use std::path::Path;
use std::time::Duration;

use lyncpin_lab::accounts::users_csv;
use lyncpin_lab::client::RccUser;
use lyncpin_lab::pair::{Addresses, Pair, Settings, configure, csta_links, log_of, name_of};
use lyncpin_lab::pbx::{Did, Entry, Occurrence, PbxLab, Reply, Request};
use lyncpin_lab::pbx_control::PbxControl;
use lyncpin_lab::process::Process;
use lyncpin_lab::views::{by_phone, difference};
use lyncpin_protocol::csta::Service;
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

use super::http::{self, Response};
use super::load::Load;
use super::pbx;
pub use super::pbx::FIRST;
pub use super::wait::PATIENCE;
use super::wait::{WAIT, accept_if, until};

pub const PROGRAM: &str = env!("CARGO_BIN_EXE_lyncpin");
/// Lines that do not help with a failed test.
const CHATTER: [&str; 3] = ["RaftCore", "session opened", "cannot reach the front end"];

/// Runs a test on this thread, together with the tasks that it starts.
pub fn run(test: impl Future<Output = ()>) {
    run_as(Load::Pair, test);
}

pub fn run_as(load: Load, test: impl Future<Output = ()>) {
    let _share = load.reserve();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    tokio::task::LocalSet::new().block_on(&runtime, test);
}

/// Prints the end of a log, because a test has failed.
pub fn print_tail(log: &Path) {
    let text = std::fs::read_to_string(log).unwrap_or_default();
    let is_news = |line: &&str| !CHATTER.iter().any(|words| line.contains(words));
    let tail: Vec<&str> = text.lines().filter(is_news).rev().take(50).collect();
    eprintln!("--- {}", log.display());
    tail.iter().rev().for_each(|line| eprintln!("{line}"));
}

/// The phone of the `n`-th user.
pub fn device(n: usize) -> String {
    (FIRST + n).to_string()
}

/// The simulated PBX. Outside numbers with +1206 answer, those with +1503 keep ringing.
pub struct Phones {
    pub pbx: PbxLab,
    control: PbxControl,
}

impl Phones {
    pub async fn start(count: usize) -> Self {
        let pbx = pbx::start(2, count, "+1503").await;
        let control = PbxControl::at(pbx.control_address().unwrap());
        Self { pbx, control }
    }

    /// The `[[cti]]` tables for it. It runs on the test's thread, so it may miss heartbeats while that is busy.
    pub fn links(&self) -> String {
        self.links_with("")
    }

    pub fn links_without_standby(&self) -> String {
        self.links_with("standby_monitors = false\n")
    }

    fn links_with(&self, keys: &str) -> String {
        csta_links(self.pbx.addresses(), &format!("heartbeat_misses_max = 10\nbackoff_min_ms = 20\n{keys}"))
    }

    pub async fn request(&self, request: Request) -> Reply {
        self.control.request(&request).await.unwrap()
    }

    /// Sends a line to the control port that is no [`Request`], such as one with habits.
    pub async fn control_line(&self, line: serde_json::Value) {
        let mut port = TcpStream::connect(self.pbx.control_address().unwrap()).await.unwrap();
        port.write_all(format!("{line}\n").as_bytes()).await.unwrap();
        BufReader::new(port).read_line(&mut String::new()).await.unwrap();
    }

    /// The history after this entry.
    pub async fn history(&self, after: u64) -> Vec<Entry> {
        self.control.history(after).await.unwrap()
    }

    /// Every number that was dialled, once for each time.
    pub async fn dialled(&self) -> Vec<String> {
        let number = |entry: Entry| match entry.kind {
            Occurrence::Service { service: Service::MakeCall { called, .. }, did: Did::Ok | Did::Call(_), .. } => {
                Some(called)
            }
            _ => None,
        };
        self.history(0).await.into_iter().filter_map(number).collect()
    }

    /// Waits until every user's calls match the PBX's. `users` begin with the first one.
    pub async fn views_are_true(&self, users: &[RccUser]) {
        let agree = async || {
            let phones = by_phone(self.control.calls().await.unwrap());
            let of_user = |(n, user)| difference(user, phones.get(&device(n)));
            accept_if(users.iter().enumerate().filter_map(of_user).collect(), Vec::is_empty)
        };
        WAIT.every_ms(20).at_most_s(120).until_async("no view differs from the PBX", agree).await;
    }
}

/// The processes. Those that end by themselves are restarted, as by a service manager.
pub struct Voters {
    pair: Pair,
    folder: TempDir,
}

impl Drop for Voters {
    fn drop(&mut self) {
        if std::thread::panicking() {
            for id in 1..=3 {
                // Its view of the cluster often explains the failure.
                let cluster = self.page(id, "/api/v1/cluster").map_or_else(|why| why.to_string(), |page| page.text);
                let state = self.pair.voter(id, |voter| voter.state());
                eprintln!("--- {}, {state:?}: {cluster}", name_of(id));
                print_tail(&self.log(id));
            }
        }
    }
}

impl Voters {
    /// The users file of `users` users.
    pub fn users_csv(users: usize) -> String {
        users_csv(FIRST..FIRST + users)
    }

    pub fn start(csv: &str, addresses: Addresses, settings: &Settings<'_>) -> Self {
        Self::start_build(Path::new(PROGRAM), csv, addresses, settings)
    }

    /// `program`: `lyncpin`, perhaps of another version.
    pub fn start_build(program: &Path, csv: &str, addresses: Addresses, settings: &Settings<'_>) -> Self {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("users.csv"), csv).unwrap();
        http::write_token(folder.path());
        configure(folder.path(), &addresses, settings).unwrap();
        let pair = Pair::start(program, folder.path(), addresses).unwrap();
        tokio::task::spawn_local(pair.keep_running());
        Self { pair, folder }
    }

    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    fn log(&self, id: u32) -> std::path::PathBuf {
        log_of(self.folder(), id)
    }

    /// How often the voter's log contains this text.
    pub fn count_logged(&self, id: u32, words: &str) -> usize {
        std::fs::read_to_string(self.log(id)).unwrap_or_default().matches(words).count()
    }

    /// The address at which a node listens for SIP.
    pub fn sip_address(&self, id: u32) -> std::net::SocketAddr {
        self.pair.addresses.sip[id as usize - 1]
    }

    pub fn admin_address(&self, id: u32) -> std::net::SocketAddr {
        self.pair.addresses.admin.unwrap()[id as usize - 1]
    }

    /// It blocks the thread, so it gives up on a frozen node soon.
    pub fn page(&self, id: u32, path: &str) -> Result<Response, ureq::Error> {
        http::Request::get(self.admin_address(id), path).timeout(Duration::from_secs(10)).send()
    }

    /// One sample of a node's metrics.
    pub fn metric(&self, id: u32, name: &str) -> f64 {
        let page = http::Request::get(self.admin_address(id), "/metrics").send().unwrap().text;
        let sample = page.lines().find_map(|line| line.strip_prefix(name)?.trim().parse().ok());
        sample.unwrap_or_else(|| panic!("no {name} in {page}"))
    }

    pub async fn until_alone(&self, id: u32) {
        let is_alone = |page: Response| page.status == 200 && page.text.ends_with("serves alone\n");
        until("the node serves alone", || self.page(id, "/readyz?last-resort").is_ok_and(is_alone)).await;
    }

    /// `lyncpin ctl` for one voter, without its arguments.
    pub fn ctl_command(&self, id: u32) -> std::process::Command {
        self.pair.ctl_command(id)
    }

    /// Runs `lyncpin ctl` for one voter. It must succeed.
    pub async fn execute(&self, id: u32, arguments: &str) {
        self.pair.ctl(id, arguments).await.unwrap();
    }

    pub fn spawn(&self, id: u32) {
        self.pair.voter(id, Process::start).unwrap();
    }

    /// For the voter's next starts.
    pub fn set_environment(&self, id: u32, environment: Vec<(String, String)>) {
        self.pair.voter(id, |voter| voter.launch.environment = environment);
    }

    /// Number of starts so far.
    pub fn starts(&self, id: u32) -> u32 {
        self.pair.voter(id, |voter| voter.starts)
    }

    /// Kills a voter with `kill -9`. It stays down until it is spawned.
    pub fn kill(&self, id: u32) {
        self.pair.kill(id).unwrap();
    }

    /// Stops a voter with SIGTERM, as a service manager does before an upgrade, and checks its exit status. It stays
    /// down until it is spawned.
    pub async fn end(&self, id: u32) {
        self.hold_down(id);
        self.signal(id, "TERM");
        until("it ends", || self.has_ended(id)).await;
        let status = self.pair.voter(id, Process::exit_status).unwrap();
        assert!(status.success(), "{}: {status}", name_of(id));
    }

    /// The id of a running voter's process.
    pub fn pid(&self, id: u32) -> u32 {
        self.pair.pid(id).unwrap()
    }

    pub fn has_ended(&self, id: u32) -> bool {
        self.pair.voter(id, Process::exit_status).is_some()
    }

    /// If the voter ends by itself, it stays down until it is spawned.
    pub fn hold_down(&self, id: u32) {
        self.pair.voter(id, |voter| voter.is_held_down = true);
    }

    /// Sends a signal by its name, such as `STOP`.
    pub fn signal(&self, id: u32, name: &str) {
        self.pair.signal(id, name).unwrap();
    }
}
