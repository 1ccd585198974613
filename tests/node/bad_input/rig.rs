//! The gateway under attack, and the users who must not notice it.

use std::cell::Cell;
use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;
use std::rc::Rc;
use std::time::Duration;

use lyncpin::cli::serve::Serve;
use lyncpin::gateway::{Gateway, Options, block_on};
use lyncpin_core::session::Session;
use lyncpin_http::{ApiError, Backend, Done, NodeCommand};
use lyncpin_lab::client::{FrontEnd, FrontEndOptions, RccUser, UserOptions};
use lyncpin_lab::embedded;
use lyncpin_lab::pbx::PbxLab;
use tempfile::TempDir;
use tokio::task::{JoinHandle, spawn_local};

use crate::support::gateway::{links_are_up, stop};
pub use crate::support::users::named_user as account;
use crate::support::users::{named_users, talk, with_front_ends};
pub use crate::support::wait::PATIENCE;
use crate::support::wait::until;

/// Maximum growth of memory during an attack. It is coarse, because the allocator may return memory late.
const GROWTH_BYTES_MAX: u64 = 64 * 1024 * 1024;
/// Set in the environment of a process that runs a single test.
const ALONE: &str = "LYNCPIN_TEST_ALONE";

/// A running gateway with six users on the phones 5101 to 5106.
pub struct Rig {
    pub gateway: Gateway,
    pbx: PbxLab,
    pub folder: TempDir,
    alice: RccUser,
    bob: RccUser,
    _front_end: FrontEnd,
}

/// The resources that must be the same after an attack.
#[derive(Debug, PartialEq, Eq)]
struct Resources {
    flows: usize,
    sessions: usize,
    records: usize,
}

pub fn line(extension: u16) -> String {
    format!("tel:+1425555{:04};ext={extension}", extension - 5000)
}

/// A configuration file; `sip` and `limits` are lines of these tables.
pub fn config_text(sip: &str, limits: &str) -> String {
    let listen = if sip.contains("listen") { "" } else { "listen = [\"tcp://127.0.0.1:0\"]\n" };
    let (sip, users) = (with_front_ends(sip), named_users(6));
    format!(
        "[sip]\n{listen}{sip}\n[sip.limits]\n{limits}\n[[cti]]\nname = \"lab\"\naddress = \"csta://127.0.0.1:8800\"\n\
         [lab]\nembedded_pbx = true\n{users}"
    )
}

/// Runs one test in an actix system, on two session threads. `sip` and `limits` are lines of the configuration.
pub fn run(sip: &str, limits: &str, test: impl AsyncFnOnce(&Rig)) {
    run_with(&config_text(sip, limits), two_threads(), test);
}

pub fn two_threads() -> Options {
    Options { arbiters: 2, ..Options::default() }
}

pub fn run_with(config: &str, options: Options, test: impl AsyncFnOnce(&Rig)) {
    run_in(config, options, |_| {}, test);
}

/// As `run_with`. FOLDER in the configuration is replaced by a new folder, which `prepare` may fill.
pub fn run_in(config: &str, options: Options, prepare: impl FnOnce(&Path), test: impl AsyncFnOnce(&Rig)) {
    if !is_alone_in_its_process() {
        return run_in_own_process();
    }
    block_on(async {
        let folder = tempfile::tempdir().unwrap();
        prepare(folder.path());
        let rig = Rig::start(config, options, folder).await;
        test(&rig).await;
        stop(rig.gateway, rig.pbx).await;
    });
}

fn is_alone_in_its_process() -> bool {
    std::env::var_os(ALONE).is_some()
}

/// Runs the current test in a new process, because the memory of the whole process is measured. A test therefore has one
/// run, and nothing after it.
fn run_in_own_process() {
    let thread = std::thread::current();
    let test = thread.name().expect("a test's thread has its name");
    let program = std::env::current_exe().unwrap();
    let run = Command::new(program).args([test, "--exact"]).env(ALONE, "1").output().unwrap();
    // Quoted, so that its totals are not taken for those of this program.
    let output = String::from_utf8_lossy(&[run.stdout, run.stderr].concat()).replace('\n', "\n> ");
    assert!(run.status.success() && output.contains(" 1 passed;"), "{output}");
}

impl Rig {
    async fn start(config: &str, options: Options, folder: TempDir) -> Self {
        let file = folder.path().join("lyncpin.toml");
        std::fs::write(&file, config.replace("FOLDER", folder.path().to_str().unwrap())).unwrap();
        let prepared =
            Serve { config: Some(file), ..Serve::default() }.prepare().unwrap_or_else(|report| panic!("{report}"));
        let mut config = prepared.config;
        config.cti.iter_mut().for_each(|link| link.address.port = 0);
        let pbx = embedded::start(&mut config).await.unwrap().expect("the configuration asks for it");
        let gateway = Gateway::start(config, prepared.users_file, options).await.unwrap();
        until("the links are up", || links_are_up(&gateway)).await;
        let front_end = FrontEnd::new(FrontEndOptions::direct());
        let (alice, bob) = (front_end.user(account(0)), front_end.user(account(1)));
        Self { gateway, pbx, folder, alice, bob, _front_end: front_end }
    }

    pub fn address(&self) -> SocketAddr {
        self.gateway.addresses()[0]
    }

    pub fn pbx(&self) -> &PbxLab {
        &self.pbx
    }

    pub fn counted(&self, group: &'static str, name: &'static str) -> u64 {
        self.gateway.node().counters.value(group, name)
    }

    pub fn sessions_count(&self) -> usize {
        self.gateway.node().routes.sessions_count()
    }

    /// As `lyncpin ctl reload`.
    pub async fn reload(&self) -> Result<Done, ApiError> {
        self.gateway.backend().execute(NodeCommand::Reload).await
    }

    /// The record of the session with this tag of the gateway.
    pub fn record(&self, tag: &str) -> Session {
        self.gateway.node().records.load(&format!("session/{tag}")).unwrap().expect("the session's record").value
    }

    pub fn sessions_on(&self, link: &str) -> usize {
        let all = self.gateway.node().records.load_all::<Session>("session/");
        all.filter(|session| session.as_ref().unwrap().value.link == link).count()
    }

    pub fn flows_count(&self) -> usize {
        self.gateway.node().flows.count()
    }

    /// One of the rig's users, with a separate connection.
    pub async fn user(&self, at: usize) -> (FrontEnd, RccUser) {
        self.user_with(account(at)).await
    }

    pub async fn user_with(&self, options: UserOptions) -> (FrontEnd, RccUser) {
        let front_end = FrontEnd::new(FrontEndOptions::direct());
        front_end.connect(self.address()).await.unwrap();
        let user = front_end.user(options);
        (front_end, user)
    }

    fn holdings(&self) -> Resources {
        let node = self.gateway.node();
        Resources {
            flows: node.flows.count(),
            sessions: node.sessions.get().unwrap().children_count(),
            records: node.records.store().scan("session/").len(),
        }
    }

    /// Runs the attack while Alice and Bob call each other. Afterwards all resources must be as before.
    pub async fn under<T>(&self, attack: impl Future<Output = T>) -> T {
        self._front_end.connect(self.address()).await.unwrap();
        for user in [&self.alice, &self.bob] {
            user.sign_in().await.unwrap_or_else(|why| panic!("{} cannot sign in: {why}", user.name()));
        }
        let calls = Calls::begin(self.alice.clone(), self.bob.clone());
        calls.another(1).await;
        let (before, resident) = (self.holdings(), resident_bytes());
        let output = attack.await;
        let grown = resident_bytes().saturating_sub(resident);
        assert!(grown < GROWTH_BYTES_MAX, "the attack cost {} KiB of memory", grown / 1024);
        calls.another(2).await;
        calls.end().await;
        for user in [&self.alice, &self.bob] {
            assert_eq!(user.violations(), [], "{}", user.name());
            user.sign_out().await.unwrap();
        }
        let after = Resources { flows: before.flows, sessions: before.sessions - 2, records: before.records - 2 };
        until("the gateway holds what it held before", || self.holdings() == after).await;
        assert_eq!(self.counted("session", "died"), 0, "no session crashed");
        self._front_end.flows().into_iter().for_each(|flow| self._front_end.close(flow));
        output
    }
}

/// Two users who call each other until they are stopped.
struct Calls {
    rounds: Rc<Cell<u32>>,
    is_over: Rc<Cell<bool>>,
    task: JoinHandle<()>,
}

impl Calls {
    fn begin(alice: RccUser, bob: RccUser) -> Self {
        let (rounds, is_over) = (Rc::<Cell<u32>>::default(), Rc::<Cell<bool>>::default());
        let task = spawn_local({
            let (rounds, is_over) = (rounds.clone(), is_over.clone());
            async move {
                while !is_over.get() {
                    one_call(&alice, &bob).await;
                    alice.refresh().await.unwrap();
                    rounds.set(rounds.get() + 1);
                    tokio::time::sleep(Duration::from_millis(5)).await;
                }
            }
        });
        Self { rounds, is_over, task }
    }

    /// Waits until `count` more calls have started and ended.
    async fn another(&self, count: u32) {
        // One may be in progress.
        let wanted = self.rounds.get() + count + 1;
        until("the users' calls go on", || self.rounds.get() >= wanted || self.task.is_finished()).await;
        assert!(!self.task.is_finished(), "a user saw a failure: see above");
    }

    async fn end(self) {
        self.is_over.set(true);
        self.task.await.unwrap();
    }
}

/// One user places the call, the other answers, then the first hangs up.
pub async fn one_call(caller: &RccUser, callee: &RccUser) {
    let (call, _) = talk(caller, callee).await;
    assert!(caller.hang_up(&call).await.unwrap().is_done());
    for user in [caller, callee] {
        user.until(PATIENCE, |view| view.calls().is_empty().then_some(())).await.expect("the call ends");
    }
}

pub fn resident_bytes() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
    let kib = line.and_then(|line| line.split_whitespace().next()).and_then(|kib| kib.parse::<u64>().ok());
    kib.unwrap_or_default() * 1024
}
