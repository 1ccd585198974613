//! The loss of a node while all users have the phone page open.
//!
//! The pair has the virtual IP and standby monitors. The lost node leads, has the address and has all sessions. In the
//! moment of the fault, ten phones ring and ten other people dial. Each time counts from the fault.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use futures_util::future::{join_all, try_join_all};
use lyncpin_lab::pbx::{PbxLab, Reply, Request, limit_requests};
use lyncpin_lab::process::Process;
use serde_json::json;
use tokio::time::{Instant, sleep, sleep_until, timeout_at};

use super::crowd::{Crowd, until_usable};
use super::link_keys;
use super::requests::Requests;
use super::site::OUTSIDE;
use crate::goals::machines::Machines;
use crate::goals::place::{Build, PATIENCE, PhoneSystem, Place, Variant, until};
use crate::goals::table::{Goal, Table, percentile};
use crate::live::network::{self, PAIR};
use crate::live::page_script::Seen;

/// The people who are called, and as many who dial.
const PROBES: usize = 10;
/// A page may need two of the 4,096 connections that a node accepts by default.
const PAGES_MAX: usize = 2_000;
/// Then the caller gives up, and the phone system loses its limit.
const RINGS_FOR: Duration = Duration::from_secs(15);
const SETTLE: Duration = Duration::from_secs(4);
/// By then, each page has noticed the fault.
const NOTICED_WITHIN: Duration = Duration::from_secs(3);

#[derive(Clone, Copy, PartialEq, Eq)]
enum Fault {
    Kill,
    /// At a phone system of limited speed.
    KillWithLimit,
    Power,
}

/// Where the pages are open before the fault.
#[derive(Clone, Copy, PartialEq, Eq)]
enum OpenAt {
    /// At that node's own address.
    Survivor,
    /// At the virtual IP.
    LostNode,
}

const CASES: [(Fault, OpenAt); 6] = [
    (Fault::Kill, OpenAt::Survivor),
    (Fault::Kill, OpenAt::LostNode),
    (Fault::KillWithLimit, OpenAt::Survivor),
    (Fault::KillWithLimit, OpenAt::LostNode),
    (Fault::Power, OpenAt::Survivor),
    (Fault::Power, OpenAt::LostNode),
];

/// The result of one case at one build. Times are in ms.
struct Figures {
    /// Of the calls that were shown.
    calls: Vec<f64>,
    /// Of the commands that were done, and have reached the phone system.
    commands: Vec<f64>,
    commands_doubled: usize,
    /// For each page, the time until it had a node and a ready phone again. 0: it never lacked them.
    usable: Vec<f64>,
    /// The requests that name a phone whose page was not ready for a while.
    awaited_per_page: f64,
    requests_per_page: f64,
}

/// A running pair with its people.
struct Site {
    crowd: Crowd,
    place: Place,
}

/// If a build fails, its remaining cases are shown as failed.
pub async fn measure(builds: &[Build], pages: usize, requests_per_s: u32, table: &mut Table) -> Result<()> {
    ensure!((2 * PROBES..=PAGES_MAX).contains(&pages), "this part needs {} to {PAGES_MAX} users", 2 * PROBES);
    let (mut of_builds, mut failures) = (Vec::new(), Vec::new());
    for build in builds {
        let mut of_cases = Vec::new();
        if let Err(error) = run(build, pages, requests_per_s, &mut of_cases).await {
            failures.push(format!("{}: {error:#}", build.name));
        }
        of_builds.push(of_cases);
    }
    for (nth, case) in CASES.into_iter().enumerate() {
        let name = format!("{pages} pages, {}", name_of(case, requests_per_s));
        add_rows(&name, case.0, &Vec::from_iter(of_builds.iter().map(|of_cases| of_cases.get(nth))), table);
    }
    ensure!(failures.is_empty(), "{}", failures.join(" and "));
    Ok(())
}

async fn run(build: &Build, pages: usize, requests_per_s: u32, of_cases: &mut Vec<Figures>) -> Result<()> {
    let link_keys = link_keys(true);
    let variant = Variant { link_keys, has_one_link: true, page_users: pages, has_address: true, ..Variant::default() };
    eprintln!("  {}: {pages} people sign in ...", build.name);
    let place = Place::with_variant(build, 0, variant).await?;
    let mut site = Site { crowd: Crowd::sign_in(&place, &build.folder).await?, place };
    // After each fault, the survivor has the address and has run longest. The first case must begin like that, too.
    let mut lost = 3 - site.holder().await?;
    for (fault, open_at) in CASES {
        let name = name_of((fault, open_at), requests_per_s);
        eprintln!("  {}: {name} ...", build.name);
        lost = site.prepare(lost, open_at).await.with_context(|| format!("before {name}"))?;
        let limit = if fault == Fault::KillWithLimit { requests_per_s } else { 0 };
        of_cases.push(site.measure(fault, lost, limit).await.context(name)?);
    }
    Ok(())
}

impl Site {
    fn pbx(&self) -> Result<&PbxLab> {
        let PhoneSystem::Simulated(pbx) = &self.place.phone_system else { bail!("the phone system is a real one") };
        Ok(pbx)
    }

    fn machines(&self) -> Result<&Machines> {
        self.place.machines.as_ref().context("this site has no machines")
    }

    async fn holder(&self) -> Result<u32> {
        let machines = self.machines()?;
        until("one node has the address", async || machines.holder().is_some()).await?;
        machines.holder().context("the address has moved")
    }

    fn phone(&self, nth: usize) -> String {
        (self.place.page_users.start + nth).to_string()
    }

    /// Starts the lost node again, and opens all pages. Returns the other node, which is lost next.
    async fn prepare(&mut self, lost: u32, open_at: OpenAt) -> Result<u32> {
        let (node, pages) = (3 - lost, self.place.page_users.len());
        self.crowd.close().await;
        self.place.pair.kill(lost)?;
        self.machines()?.set_cable(lost, true)?;
        let has_all = async |place: &Place| {
            let links = place.ctl_json(node, &["links"]).await.unwrap_or_default();
            links[0]["sessions"].as_u64() >= Some(pages as u64)
        };
        until("the survivor has all sessions", async || has_all(&self.place).await).await?;
        self.place.pair.voter(lost, Process::start)?;
        self.place.until_ready().await?;
        self.place.switch_over(lost).await?;
        self.crowd.open_at(if open_at == OpenAt::LostNode { PAIR } else { network::node(lost) }).await?;

        let pbx = self.pbx()?;
        let is_monitored = async || matches!(pbx.control(Request::Stats).await, Reply::Stats(stats) if stats.flows == 2 && stats.monitors >= 2 * pages);
        until("both nodes monitor all phones", is_monitored).await?;
        sleep(SETTLE).await;
        until_usable(&self.crowd.pages).await?;
        ensure!(self.holder().await? == node && has_all(&self.place).await, "the address or the sessions have moved");
        Ok(node)
    }

    /// `requests_per_s`: 0 means no limit.
    async fn measure(&self, fault: Fault, node: u32, requests_per_s: u32) -> Result<Figures> {
        let (pbx, pages) = (self.pbx()?, &self.crowd.pages);
        // The probes wait in the crowd like all other pages, so they are spread over it.
        let probes = Vec::from_iter((0..2 * PROBES).map(|nth| nth * pages.len() / (2 * PROBES)));
        let [called, dialling] = [0, 1].map(|first| Vec::from_iter(probes.iter().copied().skip(first).step_by(2)));
        let mut requests = Requests::begin(pbx).await?;
        limit_requests(pbx, requests_per_s);

        if fault == Fault::Power {
            self.machines()?.set_cable(node, false)?;
        }
        let began = Instant::now();
        self.place.pair.signal(node, if fault == Fault::Power { "STOP" } else { "KILL" })?;
        let (calls, commands) = tokio::try_join!(
            try_join_all(called.iter().map(|nth| self.call(*nth))),
            try_join_all(dialling.iter().map(|nth| self.dial(*nth))),
        )?;
        sleep_until(began + NOTICED_WITHIN).await;
        // Err: the limit holds some pages up, and their times show it.
        let _ = timeout_at(began + RINGS_FOR, until_usable(pages)).await;
        limit_requests(pbx, 0);
        until_usable(pages).await?;
        requests.read().await?;

        let ms = |at: Instant| at.saturating_duration_since(began).as_secs_f64() * 1_000.0;
        let waiting = (0..pages.len()).filter(|nth| pages[*nth].seen().unready_at > Some(began));
        let awaited = requests.count_for(&BTreeSet::from_iter(waiting.map(|nth| self.phone(nth))));
        let dialled = Vec::from_iter(dialling.iter().map(|nth| requests.calls_from(&self.phone(*nth))));
        let done = commands.into_iter().zip(&dialled).filter_map(|(at, calls)| at.filter(|_| *calls > 0));
        let figures = Figures {
            calls: calls.into_iter().flatten().map(ms).collect(),
            commands: done.map(ms).collect(),
            commands_doubled: dialled.iter().filter(|calls| **calls > 1).count(),
            usable: pages.iter().map(|page| ms(page.seen().usable_since.unwrap_or_else(Instant::now))).collect(),
            awaited_per_page: awaited as f64 / pages.len() as f64,
            requests_per_page: requests.count() as f64 / pages.len() as f64,
        };
        let ends = join_all(probes.iter().map(|nth| self.hang_up(*nth))).await;
        ensure!(ends.iter().all(Option::is_some), "a page shows a call that has ended");
        Ok(figures)
    }

    /// Returns when the page showed the call. `None`: the caller gave up first.
    async fn call(&self, nth: usize) -> Result<Option<Instant>> {
        let reply =
            self.pbx()?.control(Request::Ring { device: self.phone(nth), from: Some(OUTSIDE.to_owned()) }).await;
        ensure!(reply.is_ok(), "a phone does not ring: {reply:?}");
        Ok(self.crowd.pages[nth].until(RINGS_FOR, |seen: &Seen| seen.is_ready() && seen.is_ringing()).await)
    }

    /// Returns when the command was done. `None`: the page reports a failure.
    async fn dial(&self, nth: usize) -> Result<Option<Instant>> {
        let (page, command) = (self.crowd.pages[nth].clone(), json!({ "do": "call", "number": OUTSIDE }));
        let dialling = async move { (page.command(&command).await == Some(200)).then(Instant::now) };
        Ok(self.crowd.thread.spawn(dialling).await?)
    }

    /// Ends all calls of a phone, and waits until its page shows that.
    async fn hang_up(&self, nth: usize) -> Option<Instant> {
        let pbx = self.pbx().ok()?;
        while pbx.control(Request::Hangup { device: self.phone(nth), call: None }).await.is_ok() {}
        self.crowd.pages[nth].until(PATIENCE, |seen| !seen.has_call()).await
    }
}

fn name_of((fault, open_at): (Fault, OpenAt), requests_per_s: u32) -> String {
    let fault = match fault {
        Fault::Kill => "kill".to_owned(),
        Fault::KillWithLimit => format!("kill, {requests_per_s} requests/s"),
        Fault::Power => "power cut".to_owned(),
    };
    format!("{fault}, open at the {}", if open_at == OpenAt::Survivor { "survivor" } else { "lost node" })
}

fn add_rows(name: &str, fault: Fault, of_builds: &[Option<&Figures>], table: &mut Table) {
    let mut add = |description: &str, goal: Goal, figure: fn(&Figures) -> f64| {
        table.add(&format!("{name}: {description}"), goal, of_builds.iter().map(|run| run.map_or(f64::NAN, figure)));
    };
    let (call_goal, command_goal) = match fault {
        Fault::Kill | Fault::KillWithLimit => (Goal::AtMost(500.0), Goal::AtMost(500.0)),
        Fault::Power => (Goal::AtMost(1_500.0), Goal::None),
    };
    let zero = Goal::AtMost(0.0);
    add("latest call shown, ms", call_goal, |run| percentile(run.calls.iter().copied(), 100));
    add("longest command, ms", command_goal, |run| percentile(run.commands.iter().copied(), 100));
    add("calls never shown", zero, |run| (PROBES - run.calls.len()) as f64);
    add("commands failed", zero, |run| (PROBES - run.commands.len()) as f64);
    add("commands carried out twice", zero, |run| run.commands_doubled as f64);
    add("requests that a page waits for, for each", zero, |run| run.awaited_per_page);
    add("call shown p50, ms", Goal::None, |run| percentile(run.calls.iter().copied(), 50));
    add("command p50, ms", Goal::None, |run| percentile(run.commands.iter().copied(), 50));
    add("all pages work again, ms", Goal::None, |run| percentile(run.usable.iter().copied(), 100));
    add("all requests, for each page", Goal::None, |run| run.requests_per_page);
}
