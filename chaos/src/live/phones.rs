//! Measures what a call costs the gateway on a real Asterisk with a thousand phones, and whether a burst loses or
//! delays events. The same calls on a CSTA phone system serve as comparison.

use std::net::{IpAddr, SocketAddr, TcpStream};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitCode, Stdio};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use clap::Args;
use lyncpin_lab::accounts::{account, phone_of, users_csv};
use lyncpin_lab::client::{CallView, FrontEnd, FrontEndOptions, Phase, RccUser};
use lyncpin_lab::pbx::{DeviceRange, PbxLab, PbxOptions};
use lyncpin_lab::process::free_address;
use lyncpin_lab::workload::{CallFailure, Caller};
use serde::Serialize;
use tokio::task::JoinSet;

use super::LiveError;
use super::branch_office::Exchange;
use super::event_relay::EventRelay;
use super::site::Site;

/// Below a node's limit of connections from one address.
const FRONT_ENDS: usize = 10;
const SIGN_INS_AT_ONCE: usize = 50;
const SERVES_WITHIN: Duration = Duration::from_secs(60);
const PATIENCE: Duration = Duration::from_secs(60);
const FIRST: usize = 5_000;
const AMI_PORT: u16 = 5038;
const CSTA: &str = "csta";
/// Limit of phones whose calls make the burst. It must end before the time-outs of services.
const BURST_PHONES_MAX: usize = 800;

/// Measure calls on a real Asterisk, and the same calls on a CSTA phone system.
///
/// Exit status: 0 nothing was lost and no client was more than a second behind the phone system's events, 1 otherwise,
/// 2 it could not be measured.
#[derive(Args, Clone, Debug)]
pub struct Phones {
    #[arg(long, default_value_t = 1_000, value_parser = clap::value_parser!(u64).range(10..=3_000))]
    pub phones: u64,
    /// Number of calls that start at the same moment, in each round.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u64).range(1..=1_000))]
    pub calls: u64,
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u64).range(1..=1_000))]
    pub rounds: u64,
    #[arg(long)]
    pub json: bool,
    /// The product's program [default: beside this one].
    #[arg(long, value_name = "FILE")]
    pub program: Option<PathBuf>,
}

/// The results for one phone system.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Figures {
    pub phone_system: &'static str,
    pub calls: u64,
    /// Calls for which one of the clients missed a state.
    pub lost: u64,
    /// The gateway's processor time.
    pub cpu_us_per_call: u64,
    /// Time from Asterisk's event until the client shows the ringing phone. Only for Asterisk, like all that follow.
    pub late_ms_p50: u64,
    pub late_ms_max: u64,
    /// Time from the ringing of the phone itself until the client shows it, without the burst. It includes Asterisk's
    /// own delay.
    pub since_ringing_ms_p50: u64,
    pub since_ringing_ms_max: u64,
    /// Events in the busiest second of the burst.
    pub events_per_s_max: u64,
}

/// A real Asterisk, and the gateway's connection to it.
struct Observed {
    exchange: Exchange,
    relay: EventRelay,
}

/// Delays in ms until clients showed a ringing phone.
#[derive(Default)]
struct Delays {
    since_event: Vec<u64>,
    since_ringing: Vec<u64>,
}

struct Gateway {
    child: Child,
    sip: SocketAddr,
}

impl Drop for Gateway {
    fn drop(&mut self) {
        // Err: it has already ended.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Phones {
    pub(crate) fn run(&self) -> ExitCode {
        let runtime = match tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build() {
            Ok(runtime) => runtime,
            Err(error) => {
                eprintln!("chaos: {error}");
                return ExitCode::from(2);
            }
        };
        match runtime.block_on(self.measure()) {
            Ok(both) => {
                let is_good = both.iter().all(|figures| figures.lost == 0 && figures.late_ms_max <= 1_000);
                match self.json.then(|| serde_json::to_string_pretty(&both)) {
                    Some(Ok(text)) => println!("{text}"),
                    _ => both.iter().for_each(|figures| println!("{figures}")),
                }
                ExitCode::from(u8::from(!is_good))
            }
            Err(error) => {
                eprintln!("chaos: phones: {error}");
                ExitCode::from(2)
            }
        }
    }

    /// Each call needs two phones.
    fn calls_at_once(&self) -> u64 {
        self.calls.min(self.phones / 2)
    }

    fn numbers(&self) -> Range<usize> {
        FIRST..FIRST + self.phones as usize
    }

    async fn measure(&self) -> Result<[Figures; 2], LiveError> {
        let folder = std::env::temp_dir().join(format!("lyncpin-phones-{}", std::process::id()));
        std::fs::create_dir_all(&folder)?;
        let asterisk = self.on_asterisk(&folder).await;
        let csta = self.on_csta(&folder).await;
        std::fs::remove_dir_all(&folder)?;
        Ok([asterisk?, csta?])
    }

    pub(crate) async fn on_asterisk(&self, folder: &Path) -> Result<Figures, LiveError> {
        let exchange = Exchange::with_phones(folder, None, self.numbers())?;
        std::fs::write(folder.join("secret"), "lab\n")?;
        let host = exchange.host().parse::<IpAddr>().map_err(std::io::Error::other)?;
        let relay = EventRelay::start(SocketAddr::new(host, AMI_PORT))?;
        let link = format!("address = \"ami://lyncpin@{}\"\npassword_file = \"secret\"", relay.address);
        self.calls_on("asterisk", folder, &link, Some(&Observed { exchange, relay })).await
    }

    async fn on_csta(&self, folder: &Path) -> Result<Figures, LiveError> {
        let mut options = PbxOptions::with_links(1);
        options.devices = vec![DeviceRange { first: FIRST.to_string(), count: self.phones as usize }];
        options.model.ring_timeout_ms = None;
        let pbx = PbxLab::start(options).await?;
        let link = format!("address = \"csta://{}\"", pbx.addresses()[0]);
        self.calls_on(CSTA, folder, &link, None).await
    }

    async fn calls_on(
        &self,
        phone_system: &'static str,
        folder: &Path,
        link: &str,
        asterisk: Option<&Observed>,
    ) -> Result<Figures, LiveError> {
        let gateway = self.gateway(phone_system, folder, link).await?;
        let users = self.sign_in(gateway.sip).await?;
        let mut figures = Figures { phone_system, calls: self.rounds * self.calls_at_once(), ..Figures::default() };
        let (mut delays, before) = (Delays::default(), gateway.cpu_us()?);
        let (callers, others) = users.split_at(2 * self.calls_at_once() as usize);
        for _ in 0..self.rounds {
            self.round(callers, asterisk, &mut figures, &mut delays).await?;
        }
        figures.cpu_us_per_call = (gateway.cpu_us()? - before) / figures.calls;
        if let Some(asterisk) = asterisk {
            delays.since_event.extend(self.burst(callers, others, asterisk, &mut figures).await?);
        }
        figures.lost += count_without(&users, |view| view.calls().is_empty()).await;
        (figures.late_ms_p50, figures.late_ms_max) = median_and_max(delays.since_event);
        (figures.since_ringing_ms_p50, figures.since_ringing_ms_max) = median_and_max(delays.since_ringing);
        Ok(figures)
    }

    /// One more round, while the gateway receives the events of calls between all other phones as a burst.
    /// Returns the delays of all clients since the events.
    async fn burst(
        &self,
        callers: &[RccUser],
        others: &[RccUser],
        asterisk: &Observed,
        figures: &mut Figures,
    ) -> Result<Vec<u64>, LiveError> {
        let Observed { exchange, relay } = asterisk;
        // Two for each call.
        let others = &others[..others.len().min(BURST_PHONES_MAX) / 2 * 2];
        let first = self.numbers().start + callers.len();
        relay.hold();
        exchange.storm(first, others.len())?;
        let started_at = Instant::now();
        while !exchange.are_in_calls(first..first + others.len())? {
            if started_at.elapsed() > PATIENCE {
                return Err(LiveError::Unavailable("connect this number of calls"));
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        let mut called = JoinSet::new();
        for user in others.iter().skip(1).step_by(2) {
            called.spawn(shows_ringing(user.clone()));
        }
        relay.burst();
        let mut delays = Delays::default();
        self.round(callers, Some(asterisk), figures, &mut delays).await?;
        while let Some(done) = called.join_next().await {
            // None: this client is counted as lost below.
            if let Some(rang) = done.map_err(std::io::Error::other)? {
                delays.since_event.push(rang.ms_since_event(relay)?);
            }
        }
        figures.calls += self.calls_at_once() + others.len() as u64 / 2;
        figures.lost += count_without(others, |view| view.calls().len() == 1).await;
        figures.events_per_s_max = relay.events_per_s_max();
        exchange.end_storm()?;
        Ok(delays.since_event)
    }

    /// Starts all calls at the same moment.
    async fn round(
        &self,
        users: &[RccUser],
        asterisk: Option<&Observed>,
        figures: &mut Figures,
        delays: &mut Delays,
    ) -> Result<(), LiveError> {
        let mut calls = JoinSet::new();
        for [caller, callee] in users.as_chunks().0 {
            calls.spawn(one_call(caller.clone(), callee.clone()));
        }
        while let Some(done) = calls.join_next().await {
            match (done.map_err(std::io::Error::other)?, asterisk) {
                (Ok(rang), Some(Observed { exchange, relay })) => {
                    delays.since_event.push(rang.ms_since_event(relay)?);
                    let at_the_phone = exchange.rang_at(&rang.phone)?;
                    delays.since_ringing.push(rang.since_1970.saturating_sub(at_the_phone).as_millis() as u64);
                }
                (Ok(_), None) => {}
                (Err(_), _) => figures.lost += 1,
            }
        }
        Ok(())
    }

    async fn gateway(&self, name: &str, folder: &Path, link: &str) -> Result<Gateway, LiveError> {
        let sip = free_address()?;
        std::fs::write(folder.join("users.csv"), users_csv(self.numbers()))?;
        let config = folder.join(format!("{name}.toml"));
        let text = format!(
            "[admin]\nlisten = []\n[sip]\nlisten = [\"tcp://{sip}\"]\ntrusted_peers = [\"127.0.0.1\"]\n\
             [users]\nfile = \"users.csv\"\n[log]\nlevel = \"warn\"\n[[cti]]\nname = \"{name}\"\n{link}\n"
        );
        std::fs::write(&config, text)?;
        let log = std::fs::File::create(folder.join(format!("{name}.log")))?;
        let mut command = Command::new(Site::program(self.program.as_deref())?);
        command.arg("serve").arg("--config").arg(config).stdin(Stdio::null()).stdout(Stdio::null()).stderr(log);
        let gateway = Gateway { child: command.spawn()?, sip };
        let started_at = Instant::now();
        while TcpStream::connect(sip).is_err() {
            if started_at.elapsed() > SERVES_WITHIN {
                return Err(LiveError::NeverServed(SERVES_WITHIN.as_secs()));
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        Ok(gateway)
    }

    async fn sign_in(&self, gateway: SocketAddr) -> Result<Vec<RccUser>, LiveError> {
        let front_ends: Vec<FrontEnd> = (0..FRONT_ENDS)
            .map(|n| {
                let front_end = FrontEnd::new(FrontEndOptions::front_end(&format!("fe{n:02}.contoso.com")));
                front_end.keep_connected(vec![gateway.to_string()], 1);
                front_end
            })
            .collect();
        let user = |phone: usize| front_ends[phone % FRONT_ENDS].user(account(phone));
        let users: Vec<_> = self.numbers().map(user).collect();
        for some in users.chunks(SIGN_INS_AT_ONCE) {
            let mut tasks = JoinSet::new();
            for user in some {
                let user = user.clone();
                tasks.spawn(async move {
                    let started_at = Instant::now();
                    // The link may not be up yet.
                    loop {
                        match user.sign_in().await {
                            Ok(_) => return Ok(()),
                            Err(error) if started_at.elapsed() > SERVES_WITHIN => {
                                return Err(LiveError::SignIn { user: user.name().to_owned(), error });
                            }
                            Err(_) => tokio::time::sleep(Duration::from_millis(200)).await,
                        }
                    }
                });
            }
            while let Some(done) = tasks.join_next().await {
                done.map_err(std::io::Error::other)??;
            }
        }
        Ok(users)
    }
}

impl Gateway {
    fn cpu_us(&self) -> Result<u64, LiveError> {
        let used_s = crate::usage::processor_s(self.child.id());
        Ok((used_s.ok_or_else(|| std::io::Error::other("the gateway has exited"))? * 1e6) as u64)
    }
}

/// Number of clients that do not reach this state in time.
async fn count_without(users: &[RccUser], is_so: impl Fn(&CallView) -> bool) -> u64 {
    let deadline = Instant::now() + PATIENCE;
    let mut count = 0;
    for user in users {
        let left = deadline.saturating_duration_since(Instant::now());
        count += u64::from(user.until(left, |view| is_so(view).then_some(())).await.is_none());
    }
    count
}

fn median_and_max(mut delays: Vec<u64>) -> (u64, u64) {
    delays.sort_unstable();
    let nth = |n: usize| delays.get(n).copied().unwrap_or_default();
    (nth(delays.len() / 2), nth(delays.len().saturating_sub(1)))
}

/// The time at which a client showed that its phone rings.
struct Rang {
    phone: String,
    shown: Instant,
    since_1970: Duration,
}

impl Rang {
    fn now(user: &RccUser) -> Self {
        let since_1970 = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        Self { phone: phone_of(user), shown: Instant::now(), since_1970 }
    }

    fn ms_since_event(&self, relay: &EventRelay) -> Result<u64, LiveError> {
        Ok(self.shown.saturating_duration_since(relay.rang(&self.phone)?).as_millis() as u64)
    }
}

/// `None`: the client does not show it in time.
async fn shows_ringing(user: RccUser) -> Option<Rang> {
    user.until(PATIENCE, |view| view.in_phase(Phase::Alerting)).await?;
    Some(Rang::now(&user))
}

/// One call from MakeCall to its end. `Err`: one of the two clients missed a state.
async fn one_call(caller: RccUser, callee: RccUser) -> Result<Rang, CallFailure> {
    let [caller, callee] = [&caller, &callee].map(|user| Caller::new(user, PATIENCE));
    // The phone may ring before the caller has the answer to MakeCall.
    let rings = async {
        let theirs = callee.sees("DeliveredEvent", |view| view.in_phase(Phase::Alerting)).await?;
        Ok::<_, CallFailure>((theirs, Rang::now(callee.user)))
    };
    let number = callee.user.line();
    let (call, (theirs, rang)) = tokio::try_join!(caller.make_call(&number), rings)?;
    caller.connect(&call, callee, &theirs).await?;
    caller.hang_up(&call).await?;
    caller.is_idle().await?;
    callee.is_idle().await?;
    Ok(rang)
}

impl std::fmt::Display for Figures {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { phone_system, calls, lost, cpu_us_per_call, .. } = self;
        write!(
            f,
            "{phone_system:<9} {calls} calls, {lost} lost, {:.1} ms of processor time each",
            *cpu_us_per_call as f64 / 1e3
        )?;
        if *phone_system == CSTA {
            return Ok(());
        }
        let Self { late_ms_p50, late_ms_max, since_ringing_ms_p50, since_ringing_ms_max, events_per_s_max, .. } = self;
        write!(
            f,
            "; clients show a ringing phone {late_ms_p50} ms (p50) after Asterisk's event, {late_ms_max} ms at most, in a \
             burst of {events_per_s_max} events in a second; without the burst {since_ringing_ms_p50} ms (p50) after the \
             phone itself, {since_ringing_ms_max} ms at most"
        )
    }
}
