//! A pair of one build, with the phone system and the users in this process.

use std::cell::Cell;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use lyncpin::client::{FrontEnd, FrontEndOptions, RccUser};
use lyncpin::lab::accounts::{account, users_csv};
use lyncpin::lab::pair::{Addresses, Pair, Settings, WITNESS, configure, csta_links};
use lyncpin::lab::pbx::{DeviceRange, PbxLab, PbxOptions};
use tokio::time::sleep;

/// The longest wait for anything.
pub const PATIENCE: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// Extension of the first user.
const FIRST: usize = 100_001;
/// Limit of concurrent sign-ins.
const SIGN_INS_MAX: usize = 32;
/// Pause between two commands of a user. A session is handed over when it has no open command.
const PAUSE: Duration = Duration::from_millis(2);

#[derive(Clone)]
pub struct Build {
    pub name: &'static str,
    /// It is only measured for comparison.
    pub is_reference: bool,
    pub program: PathBuf,
    pub pace: String,
    pub folder: PathBuf,
}

pub struct Place {
    pub pair: Pair,
    pub users: Vec<RccUser>,
    front_end: FrontEnd,
    _pbx: PbxLab,
}

impl Place {
    /// Starts a pair whose node 1 leads and serves all users.
    pub async fn with_users(build: &Build, count: usize) -> Result<Self> {
        let place = Self::start(build, count, Addresses::free()?).await?;
        place.sign_in(&place.pair.addresses.sip[..1]).await?;
        Ok(place)
    }

    /// Starts a pair whose node 1 leads. The users are not signed in.
    pub async fn start(build: &Build, count: usize, addresses: Addresses) -> Result<Self> {
        let devices = vec![DeviceRange { first: FIRST.to_string(), count }];
        let pbx = PbxLab::start(PbxOptions { devices, ..PbxOptions::with_links(2) }).await?;
        let links = csta_links(pbx.addresses(), "");
        let settings = Settings {
            cluster: format!("pace = \"{}\"", build.pace),
            sip: "keepalive_s = 0".to_owned(),
            sections: Box::new(move |id| if id == WITNESS { String::new() } else { links.clone() }),
            ..Settings::default()
        };
        std::fs::create_dir_all(&build.folder)?;
        std::fs::write(build.folder.join("users.csv"), users_csv(FIRST..FIRST + count))?;
        configure(&build.folder, &addresses, &settings)?;
        let pair = Pair::start(&build.program, &build.folder, addresses)?;
        pair.until_both_serve(PATIENCE).await?;
        let options = FrontEndOptions { repeats_on_flow_loss: true, ..FrontEndOptions::front_end("fe01.contoso.com") };
        let front_end = FrontEnd::new(options);
        let users = (FIRST..FIRST + count).map(|extension| front_end.user(account(extension))).collect();
        let place = Self { pair, users, front_end, _pbx: pbx };
        place.until_ready().await?;
        place.switch_over(2).await?;
        Ok(place)
    }

    /// Signs all users in, over one connection to each of these nodes.
    pub async fn sign_in(&self, nodes: &[SocketAddr]) -> Result<()> {
        for node in nodes {
            self.front_end.keep_connected(vec![node.to_string()], 1);
        }
        until("the nodes accept connections", async || self.front_end.flows().len() == nodes.len()).await?;
        for some in self.users.chunks(SIGN_INS_MAX) {
            try_join_all(some.iter().map(RccUser::sign_in)).await?;
        }
        Ok(())
    }

    pub async fn until_ready(&self) -> Result<()> {
        let is_ready = async || {
            let mut ctl = tokio::process::Command::from(self.pair.ctl_command(1));
            let Ok(run) = ctl.args(["--json", "status"]).output().await else { return false };
            let status: serde_json::Value = serde_json::from_slice(&run.stdout).unwrap_or_default();
            status["cluster"]["ready_for_switchover"]["is_so"].as_bool() == Some(true)
        };
        until("the pair is ready for a switchover", is_ready).await
    }

    /// Moves the leadership and all sessions of this node to the other one.
    pub async fn switch_over(&self, from: u32) -> Result<()> {
        until("a switchover succeeds", async || self.pair.ctl(from, "switchover").await.is_ok()).await
    }

    /// A figure of each voter's process.
    pub fn of_voters(&self, figure: impl Fn(u32) -> Option<f64>) -> Result<Vec<f64>> {
        (1..=WITNESS).map(|id| self.pair.pid(id).and_then(&figure).context("a voter has exited")).collect()
    }
}

pub async fn until(what: &str, is_so: impl AsyncFn() -> bool) -> Result<()> {
    let began = Instant::now();
    while !is_so().await {
        ensure!(began.elapsed() < PATIENCE, "time-out while waiting until {what}");
        sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

pub fn ms_since(began: Instant) -> f64 {
    began.elapsed().as_secs_f64() * 1_000.0
}

/// Sends a command that changes the phone, so that an event follows. Returns the time until its answer, in ms.
pub async fn command(user: &RccUser, is_on: bool) -> Result<f64> {
    let began = Instant::now();
    let reply = user.set_do_not_disturb(is_on).await?;
    ensure!(reply.is_done(), "a command was refused: {:?}", reply.refusal());
    Ok(ms_since(began))
}

/// The users send one command after the other while this happens. Returns its result, and the times of each user.
pub async fn commands_during<T>(users: &[RccUser], happens: impl Future<Output = T>) -> Result<(T, Vec<Vec<f64>>)> {
    let is_over = Cell::new(false);
    let happens = async {
        let result = happens.await;
        is_over.set(true);
        result
    };
    let (result, times) = tokio::join!(happens, try_join_all(users.iter().map(|user| commands(user, &is_over))));
    Ok((result, times?))
}

async fn commands(user: &RccUser, is_over: &Cell<bool>) -> Result<Vec<f64>> {
    let mut times = Vec::new();
    while !is_over.get() {
        for is_on in [true, false] {
            times.push(command(user, is_on).await?);
            sleep(PAUSE).await;
        }
    }
    Ok(times)
}
