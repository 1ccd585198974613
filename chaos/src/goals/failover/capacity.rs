//! Faults and planned moves at a phone system of limited speed: what users notice, and how many requests it costs.
//!
//! All users are idle at one node. Each node has one link, or a link to each of two servers if one of these fails. From
//! the fault on, five callers a second let a phone ring for 15 s, and one user a second dials. Each case has a new pair,
//! and the limit begins after the sign-ins.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use clap::{Args, ValueEnum};
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use lyncpin_lab::accounts::phone_of;
use lyncpin_lab::client::{Phase, RccUser, Unanswered};
use lyncpin_lab::pair::WITNESS;
use lyncpin_lab::pbx::Request;
use lyncpin_lab::pbx::{limit_requests, stop_server};
use lyncpin_lab::process::Process;
use tokio::time::{interval, sleep, sleep_until, timeout};

use super::requests::Requests;
use super::site::{OUTSIDE, REPEAT_AFTER, Site, dial};
use super::{Load, link_keys};
use crate::goals::place::{Build, PATIENCE, Variant, ms_since, until};
use crate::goals::table::{Goal, Table, percentile};

const CALL_INTERVAL: Duration = Duration::from_millis(200);
const RINGS_FOR: Duration = Duration::from_secs(15);
const COMMAND_INTERVAL: Duration = Duration::from_secs(1);
/// Half of the users can be called, and none must get a second call while the first one rings.
const USERS_MIN: usize = 160;
/// Calls and commands begin for at least this long.
const LOAD_MIN: Duration = Duration::from_secs(5);
const EXIT_POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The simulated servers. The first one fails.
const SERVERS: [&str; 2] = ["pbx1", "pbx2"];
const SERVER_RESTART: Duration = Duration::from_secs(5);
const STATUS_POLL_INTERVAL: Duration = Duration::from_millis(500);
/// A setting without an effect on sessions.
const SETTING: &str = "[history]\ndays_max = 7\n";

/// The options of the part `capacity`.
#[derive(Args, Clone, Debug)]
pub struct Capacity {
    /// Speed of the phone system in `capacity`, and in two cases of `pages`.
    #[arg(long, default_value_t = 200, value_name = "N", value_parser = clap::value_parser!(u32).range(10..))]
    pub requests_per_s: u32,
    /// The faults of `capacity`.
    #[arg(long, value_enum, value_delimiter = ',', default_values_t = Fault::value_variants().to_vec())]
    faults: Vec<Fault>,
    /// Run `capacity` only with or only without them [default: those cases that have a goal]
    #[arg(long, value_name = "BOOL")]
    standby_monitors: Option<bool>,
}

/// What happens to the node that serves all users, to another machine, or to the phone system.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Fault {
    /// `lyncpin ctl drain`
    Drain,
    /// SIGTERM
    Stop,
    /// A setting is saved, so each node replaces its gateway in turn.
    Setting,
    /// `kill -9`
    Kill,
    /// `kill -9` of the node without users
    KillStandby,
    /// `kill -9` of the witness
    KillWitness,
    /// The phone system closes the links of both nodes once.
    Link,
    /// One of two servers closes its connections, and stays away.
    ServerCloses,
    /// One of two servers stops answering, as in a power cut.
    ServerSilent,
    /// Both servers are restarted in turn, each when the status allows it.
    ServersRestart,
}

impl Fault {
    fn is_planned(self) -> bool {
        matches!(self, Self::Drain | Self::Stop | Self::Setting)
    }

    fn moves_no_session(self) -> bool {
        matches!(self, Self::KillStandby | Self::KillWitness)
    }

    fn hits_a_server(self) -> bool {
        matches!(self, Self::ServerCloses | Self::ServerSilent | Self::ServersRestart)
    }

    /// The time within which every call must be shown. `None`: there is no such goal.
    fn shown_within_ms(self, has_monitors: bool) -> Option<f64> {
        match self {
            Self::Drain | Self::Stop | Self::Setting | Self::KillStandby | Self::KillWitness => Some(500.0),
            Self::ServerCloses if has_monitors => Some(1_500.0),
            Self::ServerSilent if has_monitors => Some(6_000.0),
            _ => None,
        }
    }
}

/// One user's attempts to dial.
struct Command {
    /// The time until a MakeCall was done.
    done_ms: f64,
    /// The first attempt has failed.
    was_refused: bool,
    /// It has failed with 504: the node has sent it to the phone system, and has received no answer.
    was_unanswered: bool,
}

/// The result of one fault at one build.
struct Figures {
    /// For each call, the time in ms until its client showed it. `None`: the caller gave up first.
    calls: Vec<Option<f64>>,
    commands: Vec<Command>,
    /// The commands that were sent to a silent server. They must not be sent again, so they fail.
    unanswered: usize,
    /// The duration of a planned move.
    took_s: f64,
    followed_s: f64,
    requests_per_phone: f64,
    requests_per_idle_phone: f64,
}

impl Figures {
    fn hidden_calls(&self) -> f64 {
        self.calls.iter().filter(|ms| ms.is_none()).count() as f64
    }

    fn latest_call_ms(&self) -> f64 {
        percentile(self.calls.iter().flatten().copied(), 100)
    }

    fn refused_commands(&self) -> f64 {
        (self.commands.iter().filter(|command| command.was_refused).count() - self.unanswered) as f64
    }

    fn command_ms(&self, per_cent: usize) -> f64 {
        percentile(self.commands.iter().map(|command| command.done_ms), per_cent)
    }
}

impl Capacity {
    /// If a case fails, the others still run.
    pub async fn measure(&self, builds: &[Build], users: usize, table: &mut Table) -> Result<()> {
        ensure!(users >= USERS_MIN, "this part needs at least {USERS_MIN} users");
        let mut failures = Vec::new();
        for (nth, (fault, has_monitors)) in self.cases().into_iter().enumerate() {
            let monitors = if has_monitors { ", standby monitors" } else { "" };
            let value = fault.to_possible_value().context("a fault has no name")?;
            let name = format!("{users} users, {} requests/s{monitors}, {}", self.requests_per_s, value.get_name());
            let mut of_builds = Vec::new();
            for build in builds {
                eprintln!("  {}: {name} ...", build.name);
                let build = Build { folder: build.folder.join(nth.to_string()), ..build.clone() };
                let figures = self.run(&build, users, fault, has_monitors).await;
                if let Err(error) = &figures {
                    failures.push(format!("{}/{nth} ({name}): {error:#}", build.name));
                }
                of_builds.push(figures.ok());
            }
            add_rows(&name, fault, has_monitors, self.least_recovery(users), &of_builds, table);
        }
        ensure!(failures.is_empty(), "{}", failures.join(" and "));
        Ok(())
    }

    /// Each fault, and whether the links have standby monitors.
    fn cases(&self) -> Vec<(Fault, bool)> {
        let mut cases = Vec::new();
        for &fault in &self.faults {
            match self.standby_monitors {
                Some(has_monitors) => cases.push((fault, has_monitors)),
                None if fault.is_planned() => cases.push((fault, false)),
                None if fault.moves_no_session() => cases.push((fault, true)),
                None if matches!(fault, Fault::ServerSilent | Fault::ServersRestart) => cases.push((fault, true)),
                None => cases.extend([(fault, false), (fault, true)]),
            }
        }
        cases
    }

    /// The time for a monitor and a snapshot of each phone.
    fn least_recovery(&self, users: usize) -> Duration {
        Duration::from_secs(2 * users as u64) / self.requests_per_s
    }

    async fn run(&self, build: &Build, users: usize, fault: Fault, has_monitors: bool) -> Result<Figures> {
        let variant = Variant {
            link_keys: link_keys(has_monitors),
            has_one_link: !fault.hits_a_server(),
            has_default_heartbeat: fault.hits_a_server(),
            ..Variant::default()
        };
        let mut site = Site::start(build, users, variant).await?;
        let node = site.prepare(Load::Idle).await?;
        let mut idle = Vec::from_iter(0..users);
        let called = site.draw(&mut idle, users / 2);
        let dialling = site.draw(&mut idle, users / 4);
        let idle = BTreeSet::from_iter(site.draw(&mut idle, users).iter().map(phone_of));
        let mut requests = Requests::when_quiet(site.pbx()?).await?;
        let links = site.place.ctl_json(node, &["links"]).await?;
        let phones_hit = links[0]["sessions"].as_u64().context("the node has no link")? as usize;
        ensure!(phones_hit >= users / 3, "the first link has only {phones_hit} sessions");
        limit_requests(site.pbx()?, self.requests_per_s);

        let began = Instant::now();
        let is_over = Cell::new(false);
        let patience = PATIENCE + 10 * self.least_recovery(users);
        let causing = async {
            timeout(patience, cause(&site, build, fault, has_monitors, node))
                .await
                .context("the move does not end")??;
            let took_s = began.elapsed().as_secs_f64();
            sleep_until((began + self.least_recovery(users).max(LOAD_MIN)).into()).await;
            is_over.set(true);
            anyhow::Ok(took_s)
        };
        let commanding = async {
            if fault == Fault::Link {
                until("the link is back", async || is_link_back(&site, node).await).await?;
            }
            repeat(COMMAND_INTERVAL, &is_over, &dialling, async |user, at| command(&site, user, at).await).await
        };
        let calling = repeat(CALL_INTERVAL, &is_over, &called, async |user, at| call(&site, user, at).await);
        let (took_s, commands, calls) = tokio::try_join!(causing, commanding, calling)?;
        requests.read_until_quiet(patience).await?;
        let unanswered =
            commands.iter().filter(|command| command.was_unanswered && fault == Fault::ServerSilent).count();
        Ok(Figures {
            calls,
            commands,
            unanswered,
            took_s,
            followed_s: requests.followed_s(phones_hit),
            requests_per_phone: requests.count() as f64 / users as f64,
            requests_per_idle_phone: requests.count_for(&idle) as f64 / idle.len() as f64,
        })
    }
}

/// Returns when a planned move or the last restart has ended, and otherwise at once.
async fn cause(site: &Site, build: &Build, fault: Fault, has_monitors: bool, node: u32) -> Result<()> {
    let pair = &site.place.pair;
    match fault {
        Fault::Drain => _ = site.place.ctl_json(node, &["drain"]).await?,
        Fault::Stop => {
            pair.signal(node, "TERM")?;
            while pair.voter(node, Process::exit_status).is_none() {
                sleep(EXIT_POLL_INTERVAL).await;
            }
        }
        Fault::Setting => {
            let file = build.folder.join("site.toml");
            std::fs::write(&file, SETTING)?;
            site.place.ctl_json(node, &["config", "apply", &file.to_string_lossy()]).await?;
        }
        Fault::Kill => pair.signal(node, "KILL")?,
        Fault::KillStandby => pair.signal(if node == 1 { 2 } else { 1 }, "KILL")?,
        Fault::KillWitness => pair.signal(WITNESS, "KILL")?,
        Fault::Link => site.control(Request::Drop { link: SERVERS[0].to_owned() }).await?,
        Fault::ServerCloses => stop(site, SERVERS[0]).await?,
        Fault::ServerSilent => site.control(Request::Freeze { link: SERVERS[0].to_owned(), on: true }).await?,
        Fault::ServersRestart => {
            for server in SERVERS {
                while !may_restart_a_server(site, node, has_monitors && !build.is_reference).await {
                    sleep(STATUS_POLL_INTERVAL).await;
                }
                stop(site, server).await?;
                sleep(SERVER_RESTART).await;
                site.control(Request::Heal { link: None }).await?;
            }
        }
    }
    Ok(())
}

async fn stop(site: &Site, server: &str) -> Result<()> {
    for request in stop_server(server) {
        site.control(request).await?;
    }
    Ok(())
}

/// Unless the pair `spreads_monitors` over the servers, its status only shows that all is well again.
async fn may_restart_a_server(site: &Site, node: u32, spreads_monitors: bool) -> bool {
    let status = site.place.ctl_json(node, &["status"]).await.unwrap_or_default();
    if !spreads_monitors {
        return status["health"]["level"] == "ok";
    }
    status["health"]["says"].as_str().is_some_and(|message| message.contains("may be restarted"))
}

async fn is_link_back(site: &Site, node: u32) -> bool {
    let links = site.place.ctl_json(node, &["links"]).await.unwrap_or_default();
    links[0]["state"] == "up" && links[0]["generation"].as_u64() > Some(1)
}

async fn call(site: &Site, user: &RccUser, planned_at: Instant) -> Result<Option<f64>> {
    site.ring(phone_of(user)).await?;
    let shown = user.until(RINGS_FOR, |view| view.in_phase(Phase::Alerting)).await;
    let shown_ms = shown.and(Some(ms_since(planned_at)));
    sleep_until((planned_at + RINGS_FOR).into()).await;
    site.control(Request::Hangup { device: phone_of(user), call: None }).await?;
    Ok(shown_ms)
}

async fn command(site: &Site, user: &RccUser, planned_at: Instant) -> Result<Command> {
    let first = user.make_call(&format!("tel:{OUTSIDE}")).await;
    let was_unanswered = matches!(first, Err(Unanswered::Sip { status: 504, .. }));
    let was_refused = !first.is_ok_and(|reply| reply.is_done());
    if was_refused {
        sleep(REPEAT_AFTER).await;
        dial(user, &Cell::new(0)).await?;
    }
    let done_ms = ms_since(planned_at);
    site.control(Request::Hangup { device: phone_of(user), call: None }).await?;
    Ok(Command { done_ms, was_refused, was_unanswered })
}

/// Starts an action of the next user at each interval, until `is_over`. Each action gets its planned start, so a busy
/// benchmark hides no delay.
async fn repeat<T>(
    every: Duration,
    is_over: &Cell<bool>,
    users: &[RccUser],
    act: impl AsyncFn(&RccUser, Instant) -> Result<T>,
) -> Result<Vec<T>> {
    let mut ticks = interval(every);
    let mut open = FuturesUnordered::new();
    let mut results = Vec::new();
    loop {
        tokio::select! {
            at = ticks.tick(), if !is_over.get() => {
                let nth = results.len() + open.len();
                open.push(act(&users[nth % users.len()], at.into_std()));
            }
            Some(result) = open.next() => results.push(result?),
            else => return Ok(results),
        }
    }
}

fn add_rows(
    name: &str,
    fault: Fault,
    has_monitors: bool,
    least_recovery: Duration,
    of_builds: &[Option<Figures>],
    table: &mut Table,
) {
    let mut add = |description: &str, goal: Goal, figure: fn(&Figures) -> f64| {
        let values = of_builds.iter().map(|figures| figures.as_ref().map_or(f64::NAN, figure));
        table.add(&format!("{name}: {description}"), goal, values);
    };
    let goal_if = |has_goal: bool, limit: f64| if has_goal { Goal::AtMost(limit) } else { Goal::None };
    let shown_within_ms = fault.shown_within_ms(has_monitors);
    let is_restart = fault == Fault::ServersRestart;
    let is_kill = fault == Fault::Kill;
    let standby_takes_over = is_kill && has_monitors;

    add("calls", Goal::None, |run| run.calls.len() as f64);
    add("calls never shown", goal_if(shown_within_ms.is_some() || is_restart, 0.0), Figures::hidden_calls);
    add("latest call shown, ms", shown_within_ms.map_or(Goal::None, Goal::AtMost), Figures::latest_call_ms);
    if fault.is_planned() || is_restart {
        add("the whole move, s", Goal::None, |run| run.took_s);
    } else if fault.hits_a_server() && !has_monitors {
        // The server had half of the phones.
        let goal = goal_if(fault == Fault::ServerCloses, least_recovery.as_secs_f64() / 2.0 + 2.0);
        add("its phones are followed again, s", goal, |run| run.followed_s);
    } else if !fault.hits_a_server() && !fault.moves_no_session() && !standby_takes_over {
        let a_tenth_more = (least_recovery.as_secs_f64() * 11.0).round() / 10.0;
        add("all phones are followed again, s", goal_if(!is_kill, a_tenth_more), |run| run.followed_s);
    }
    add("requests for each phone", Goal::None, |run| run.requests_per_phone);
    add("requests that name an idle phone, for each", goal_if(standby_takes_over, 0.0), |run| {
        run.requests_per_idle_phone
    });
    add("commands", Goal::None, |run| run.commands.len() as f64);
    if fault == Fault::ServerSilent {
        add("commands sent to the silent server", Goal::None, |run| run.unanswered as f64);
    }
    add("commands refused", goal_if(!is_kill, 0.0), Figures::refused_commands);
    add("command p50, ms", Goal::None, |run| run.command_ms(50));
    add("longest command, ms", goal_if(!fault.hits_a_server(), 200.0), |run| run.command_ms(100));
}
