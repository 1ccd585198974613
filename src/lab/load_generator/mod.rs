//! `lyncpin lab office`: users who sign in, keep calls up, and place load and measure it on request of a control port.
//!
//! On a busy machine any request may fail. So a sign-in or a first call is repeated until it succeeds.

mod load;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use clap::Args;
use futures_util::future::join_all;
use futures_util::{StreamExt, stream};
use lyncpin_node::runtime::spawn_task;
use lyncpin_protocol::sip::Message;
use serde::{Deserialize, Serialize};
use tokio::net::TcpListener;
use tokio::sync::Mutex;

pub use self::load::name_of;
use self::load::{Load, Member};
use super::accounts::{account, phone_of};
use super::pbx_control::PbxControl;
use super::views::{PhoneCalls, by_phone, difference};
use super::workload::{CallFailure, blind_times_ms};
use super::{balancer, lines};
use crate::client::{Direction, FlowId, FrontEnd, FrontEndOptions, Phase, RccUser, SignInError, Tap};
use crate::workload::RequestCounts;

/// Limit of concurrent sign-ins, refreshes and calls.
const OPEN_MAX: usize = 512;
/// Limit of concurrent sign-ins that are repeated. The first ones may have failed because they were too many.
const REPEATED_MAX: usize = 16;
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// Limit of concurrent requests when all users send one. With more, some would wait longer than a client does.
const IN_FLIGHT_MAX: usize = 10_000;
/// Idle phones that ring in a drill.
const RINGING_MAX: usize = 100;
/// A call that rings an idle phone in a drill is ended after this time, even if its user has not seen it.
const RINGING_TIMEOUT: Duration = Duration::from_secs(25);
/// Interval of the check whether the nodes serve.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// Interval of the check for due refreshes.
const KEEP_EVERY: Duration = Duration::from_secs(1);

/// Simulated users that work on request of a control port, for `lyncpin up`.
#[derive(Args, Clone, Debug)]
pub struct LoadGeneratorOptions {
    /// Address of the load balancer.
    #[arg(long, value_name = "HOST:PORT")]
    pub gateway: SocketAddr,
    /// Address of a node; may be repeated. The users sign in when all nodes serve.
    #[arg(long = "node", value_name = "HOST:PORT")]
    pub nodes: Vec<SocketAddr>,
    /// Address of the PBX's control port.
    #[arg(long, value_name = "HOST:PORT")]
    pub pbx: SocketAddr,
    /// Address of this program's control port.
    #[arg(long, value_name = "HOST:PORT")]
    pub control: SocketAddr,
    /// Number of users.
    #[arg(long, value_name = "N")]
    pub users: usize,
    /// Extension of the first user.
    #[arg(long, value_name = "N")]
    pub first_extension: usize,
    /// Number of front ends; each has one connection for its users.
    #[arg(long, value_name = "N", default_value_t = 8, value_parser = clap::value_parser!(u8).range(1..=64))]
    pub front_ends: u8,
    /// Number of calls between the users.
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub calls: usize,
}

/// Why a step of the start must be repeated.
#[derive(Debug, thiserror::Error)]
enum StartError {
    #[error("a demo user cannot sign in: {0}")]
    SignIn(SignInError),
    #[error(transparent)]
    Pbx(io::Error),
    #[error("a demo call: {0}")]
    Call(CallFailure),
}

/// The simulated users, and the load that they place. Clones share them.
#[derive(Clone)]
struct LoadGenerator {
    members: Arc<[Member]>,
    pbx: PbxControl,
    traffic: Arc<TrafficCounter>,
    /// See [`LoadGeneratorStatus::is_open`].
    is_open: Arc<AtomicBool>,
    last_failure: Arc<parking_lot::Mutex<Option<StartError>>>,
    load: Arc<Mutex<Option<Load>>>,
    /// Users without a call who take no part in the last load.
    idle: Arc<Mutex<Vec<RccUser>>>,
}

/// Runs until the process ends.
pub async fn run(options: LoadGeneratorOptions) -> io::Result<()> {
    while !join_all(options.nodes.iter().map(|node| balancer::serves(*node))).await.iter().all(|serves| *serves) {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    // Otherwise the balancer may know only the second node yet, and divide the users of a drill.
    tokio::time::sleep(balancer::DETECTION).await;
    let generator = LoadGenerator::new(&options).await?;
    let control = TcpListener::bind(options.control).await?;
    spawn_task(generator.clone().open(options.calls));
    spawn_task(generator.clone().keep());
    loop {
        let (stream, _) = control.accept().await?;
        let generator = generator.clone();
        spawn_task(lines::serve(stream, move |line| answer(generator.clone(), line)));
    }
}

async fn answer(generator: LoadGenerator, line: Option<Vec<u8>>) -> Vec<u8> {
    fn written(answer: &Answer<impl Serialize>) -> Vec<u8> {
        let mut line = serde_json::to_vec(answer).expect("every answer is plain data");
        line.push(b'\n');
        line
    }
    match serde_json::from_slice(&line.unwrap_or_default()) {
        Ok(Request::Status) => written(&Ok(generator.status())),
        Ok(Request::Work(mix)) => written(&generator.work(mix).await),
        Ok(Request::RingIdle { after_ms }) => written(&generator.ring_idle(Duration::from_millis(after_ms)).await),
        Ok(Request::Rest) => written(&generator.rest().await),
        Ok(Request::RollCall) => written(&Ok(generator.roll_call().await)),
        Ok(Request::WrongViews { within_ms }) => {
            written(&generator.wrong_views(Duration::from_millis(within_ms)).await)
        }
        Err(error) => written(&Answer::<()>::Err(error.to_string())),
    }
}

/// Lets the user's phone ring until the client shows the call.
async fn ring(pbx: PbxControl, user: RccUser) -> io::Result<()> {
    let phone = phone_of(&user);
    let call = pbx.ring(&phone, "+12065550111").await?;
    user.until(RINGING_TIMEOUT, |view| view.in_phase(Phase::Alerting)).await;
    // Not a part of the measured time.
    spawn_task(async move { pbx.hang_up(&phone, Some(&call)).await });
    Ok(())
}

impl LoadGenerator {
    async fn new(options: &LoadGeneratorOptions) -> io::Result<Self> {
        let traffic = Arc::<TrafficCounter>::default();
        let mut front_ends = Vec::new();
        for n in 0..options.front_ends {
            // Nodes connect to this address if the front end's own connection is lost.
            let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
            let dress = FrontEndOptions {
                repeats_on_flow_loss: true,
                via: Some(format!("127.0.1.{}:58201", n % 250 + 1)),
                tap: Some(traffic.clone()),
                ..FrontEndOptions::listening(listener.local_addr()?)
            };
            let front_end = FrontEnd::new(dress);
            front_end.listen(listener);
            front_end.keep_connected(vec![options.gateway.to_string()], 1);
            front_ends.push(front_end);
        }
        let member = |n: usize| {
            let extension = options.first_extension + n;
            Member::new(front_ends[n % front_ends.len()].user(account(extension)), extension.to_string())
        };
        let members = (0..options.users).map(member).collect();
        Ok(Self {
            members,
            pbx: PbxControl::at(options.pbx),
            traffic,
            is_open: Arc::default(),
            last_failure: Arc::default(),
            load: Arc::default(),
            idle: Arc::default(),
        })
    }

    /// Signs the users in and places their calls. Afterwards it repeats each later sign-in that has failed.
    async fn open(self, calls: usize) {
        self.sign_in_the_rest(OPEN_MAX).await;
        while !self.members.iter().all(Member::has_signed_in) {
            tokio::time::sleep(RETRY_DELAY).await;
            self.sign_in_the_rest(REPEATED_MAX).await;
        }
        while let Err(error) = self.place_calls(calls).await {
            self.report(StartError::Pbx(error));
            tokio::time::sleep(RETRY_DELAY).await;
        }
        self.is_open.store(true, Ordering::Relaxed);
        loop {
            tokio::time::sleep(RETRY_DELAY).await;
            self.sign_in_the_rest(REPEATED_MAX).await;
        }
    }

    fn report(&self, error: StartError) {
        *self.last_failure.lock() = Some(error);
    }

    async fn sign_in_the_rest(&self, open_max: usize) {
        let rest: Vec<&Member> = self.members.iter().filter(|member| !member.has_signed_in()).collect();
        stream::iter(rest).for_each_concurrent(open_max, |member| self.sign_in(member)).await;
    }

    async fn sign_in(&self, member: &Member) {
        if let Err(error) = member.sign_in().await {
            self.report(StartError::SignIn(error));
        }
    }

    /// Places calls between pairs of users, spread over all users. If a call exists from before a restart of
    /// this process, it continues.
    async fn place_calls(&self, calls: usize) -> io::Result<()> {
        let talking = self.calls_at_pbx().await?;
        let pairs = self.members.len() / 2;
        let apart = (pairs / calls.max(1)).max(1);
        let chosen = self.members.as_chunks::<2>().0.iter().step_by(apart).take(calls);
        let free = chosen.filter(|two| two.iter().all(|member| !talking.contains_key(&member.device)));
        stream::iter(free).for_each_concurrent(OPEN_MAX, |[caller, callee]| self.place_call(caller, callee)).await;
        Ok(())
    }

    async fn place_call(&self, caller: &Member, callee: &Member) {
        while let Err(error) = caller.call(callee).await {
            self.report(StartError::Call(error));
            for member in [caller, callee] {
                // This replaces a lost session. The next attempt reports any other failure.
                let _ = member.refresh().await;
                // The failed attempt may have left a call.
                self.pbx.hang_up(&member.device, None).await;
            }
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }

    /// Refreshes each session in time.
    async fn keep(self) {
        loop {
            tokio::time::sleep(KEEP_EVERY).await;
            let due = self.members.iter().filter(|member| member.is_to_refresh());
            stream::iter(due)
                .for_each_concurrent(OPEN_MAX, |member| async {
                    // The roll call reports failures, too.
                    let _ = member.refresh().await;
                })
                .await;
        }
    }

    fn status(&self) -> LoadGeneratorStatus {
        let wire = self.traffic.counts();
        if self.is_open.load(Ordering::Relaxed) {
            let signed_in = self.members.iter().filter(|member| member.user.is_signed_in()).count();
            return LoadGeneratorStatus { signed_in, is_open: true, failed: None, wire };
        }
        // The status is polled often meanwhile, so this count locks no user.
        let signed_in = self.members.iter().filter(|member| member.has_signed_in()).count();
        let failed = self.last_failure.lock().as_ref().map(ToString::to_string);
        LoadGeneratorStatus { signed_in, is_open: false, failed, wire }
    }

    /// Users who give commands have no call. They come from the end of the list, and users who send requests
    /// from its start.
    async fn work(&self, mix: LoadMix) -> Answer<LoadMix> {
        let mut load = self.load.lock().await;
        if load.is_some() {
            return Err("they work already".to_owned());
        }
        let mut idle_users = self.idle.lock().await;
        let half = self.members.len() / 2;
        let asking: Vec<_> = self.members.iter().take(mix.asking.min(half)).map(|member| member.user.clone()).collect();
        let has_no_call = |member: &&Member| member.user.with_view(|view| view.calls().is_empty());
        let idle = self.members.iter().rev().filter(has_no_call);
        let working: Vec<_> =
            idle.take(mix.working.min(half)).map(|member| (member.user.clone(), member.device.clone())).collect();
        let others = self.members[asking.len()..].iter().rev().filter(has_no_call).skip(working.len());
        *idle_users = others.map(|member| member.user.clone()).collect();
        let begun = LoadMix { asking: asking.len(), working: working.len(), ..mix };
        *load = Some(Load::begin(asking, working, &self.pbx, mix));
        Ok(begun)
    }

    async fn ring_idle(&self, delay: Duration) -> Answer<Vec<u64>> {
        tokio::time::sleep(delay).await;
        let idle = std::mem::take(&mut *self.idle.lock().await);
        let pbx = self.pbx.clone();
        blind_times_ms(&idle, RINGING_MAX, move |user| ring(pbx.clone(), user)).await.map_err(|error| error.to_string())
    }

    async fn rest(&self) -> Answer<LoadResults> {
        match self.load.lock().await.take() {
            Some(load) => load.end().await.map_err(|error| error.to_string()),
            None => Err("no workload is running".to_owned()),
        }
    }

    async fn roll_call(&self) -> RollCall {
        let started_at = Instant::now();
        // The refreshes below report each failure.
        let users: Vec<_> = self.members.iter().map(|member| member.user.clone()).collect();
        let requests = stream::iter(users).map(|user| async move { user.options().await });
        requests.buffer_unordered(IN_FLIGHT_MAX).for_each(|_| async {}).await;
        let answered_ms = started_at.elapsed().as_millis() as u64;
        let reports = stream::iter(self.members.iter()).map(Member::loss_report).buffer_unordered(OPEN_MAX);
        let lost = reports.filter_map(std::future::ready).collect().await;
        RollCall { answered_ms, lost }
    }

    async fn calls_at_pbx(&self) -> io::Result<BTreeMap<String, PhoneCalls>> {
        Ok(by_phone(self.pbx.calls().await?))
    }

    /// Repeats the check until `within` has passed, because events may still be on their way.
    async fn wrong_views(&self, within: Duration) -> Answer<BTreeSet<String>> {
        let started_at = Instant::now();
        loop {
            let calls_at_pbx = self.calls_at_pbx().await.map_err(|error| error.to_string())?;
            let differs = |member: &Member| difference(&member.user, calls_at_pbx.get(&member.device));
            let wrong: BTreeSet<String> = self.members.iter().filter_map(differs).collect();
            if wrong.is_empty() || started_at.elapsed() > within {
                return Ok(wrong);
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }
}

/// A command or a query on the control port.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(tag = "op", rename_all = "snake_case", deny_unknown_fields)]
pub enum Request {
    /// Answered by [`LoadGeneratorStatus`].
    Status,
    /// Starts the load. Some users send one request after the other; others, who have no call, give commands.
    /// Answered by [`LoadMix`].
    Work(LoadMix),
    /// During the load, and after this delay, calls idle users who take no part in it. Answered by the time until each
    /// has seen the call, in ms.
    RingIdle { after_ms: u64 },
    /// Stops the load. Each user first waits for its open answer, or for the time-out. Answered by [`LoadResults`].
    Rest,
    /// A request in each dialog, then a refresh of it. Answered by [`RollCall`].
    RollCall,
    /// Users who still see other calls than the PBX has after this time. Answered by a text for each.
    WrongViews { within_ms: u64 },
}

/// The answer to every request. `Err`: the request cannot be executed now.
pub type Answer<T> = Result<T, String>;

/// The progress of the sign-ins, and the counters of the traffic.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct LoadGeneratorStatus {
    pub signed_in: usize,
    /// All have signed in, and their calls are placed.
    pub is_open: bool,
    /// Until then, the last failure of a sign-in or a call. It is repeated.
    pub failed: Option<String>,
    pub wire: Counted,
}

/// The number of users for each task: at most half of all users each.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct LoadMix {
    pub asking: usize,
    pub working: usize,
    /// Pause between a user's requests, or commands.
    pub pause_ms: u64,
    /// Below 10,000 and unique within a run, because it is a part of the dialled numbers, which identify commands.
    pub round: u32,
}

/// The requests that the users have sent, and their results.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct LoadResults {
    /// One entry for each user who sent requests.
    pub asked: Vec<RequestCounts>,
    /// Each command by its name, with the result that its user got.
    #[serde(rename = "told")]
    pub results: Vec<(String, CommandResult)>,
}

/// The result of a command, with the text of a refusal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CommandResult {
    Done,
    Refused(String),
    Unknown,
}

/// The result of checking that every user still has a session.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct RollCall {
    /// Time until a request in every dialog was answered. All were sent at once.
    pub answered_ms: u64,
    /// Users who have not kept the dialog and monitor of their sign-in, with the reason.
    pub lost: Vec<String>,
}

// Counts messages on the users' connections that show a lost dialog.

#[derive(Debug, Default)]
pub struct TrafficCounter {
    sign_ins: AtomicUsize,
    re_invites: AtomicUsize,
    denials: AtomicUsize,
}

/// The counters so far.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counted {
    /// INVITEs that ask for a new dialog.
    pub sign_ins: usize,
    pub re_invites: usize,
    /// Responses with status 481, in either direction.
    pub denials: usize,
}

impl TrafficCounter {
    pub fn counts(&self) -> Counted {
        let read = |count: &AtomicUsize| count.load(Ordering::Relaxed);
        Counted { sign_ins: read(&self.sign_ins), re_invites: read(&self.re_invites), denials: read(&self.denials) }
    }
}

impl Tap for TrafficCounter {
    fn saw(&self, _: Direction, _: FlowId, message: &Message) {
        let is_in_dialog = || message.headers.get("To").is_some_and(|to| to.contains(";tag="));
        let count = match (message.method(), message.status()) {
            (Some("INVITE"), _) if is_in_dialog() => &self.re_invites,
            (Some("INVITE"), _) => &self.sign_ins,
            (_, Some(481)) => &self.denials,
            _ => return,
        };
        count.fetch_add(1, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invites_and_denials_are_distinguished() {
        let wire = TrafficCounter::default();
        let request = |method: &str, to: &str| {
            let mut message = Message::request(method, "sip:rccgw@localhost");
            message.headers.push("To", to);
            message
        };
        for message in [
            request("INVITE", "<sip:rccgw@localhost>"),
            request("INVITE", "<sip:rccgw@localhost>;tag=1"),
            request("INFO", "<sip:rccgw@localhost>;tag=1"),
            Message::response(481, "Call/Transaction Does Not Exist"),
            Message::response(200, "OK"),
        ] {
            wire.saw(Direction::Out, FlowId(1), &message);
        }
        assert_eq!(wire.counts(), Counted { sign_ins: 1, re_invites: 1, denials: 1 });
    }
}
