//! The blind time: idle phones ring in the first second after `kill -9`, and their clients do not show it yet.

use std::io;
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use lyncpin::client::{Phase, RccUser};
use lyncpin::lab::accounts::phone_of;
use lyncpin::lab::pair::Addresses;
use lyncpin::lab::pbx::Request;
use lyncpin::lab::workload::blind_times_ms;
use tokio::io::AsyncBufReadExt;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use super::place::{Build, PhoneSystem, Place, Variant, until};
use super::table::{Goal, Table, median, percentile};
use crate::live::page::{PageWay, add_account};

/// Calls in that second. A real Asterisk needs much of this machine for each.
const CALLS: usize = 200;
const CALLS_AT_ASTERISK: usize = 25;
const PAGE_USERS: usize = 25;
/// The first delay of the page's script before it connects again.
const PAGE_RETRY: Duration = Duration::from_millis(50);
/// Includes the time until a standby has started its monitors.
const SETTLE: Duration = Duration::from_secs(5);
const SETTLE_PER_USER: Duration = Duration::from_micros(100);
const SHOWN_TIMEOUT: Duration = Duration::from_secs(120);

/// One size of a site.
#[derive(Clone, Copy)]
pub struct Case {
    /// With those at the phone page.
    pub users: usize,
    pub has_asterisk: bool,
    pub rounds: u32,
    pub goal_ms: f64,
}

/// The figures of one takeover, in ms.
struct Round {
    lync_p99: f64,
    page_longest: f64,
}

pub async fn measure(builds: &[Build], case: Case, table: &mut Table) -> Result<()> {
    ensure!(case.users > PAGE_USERS, "this part needs more than {PAGE_USERS} users");
    let mut runs: Vec<_> = builds.iter().map(|build| (build, "")).collect();
    // Only this build has the key, and Asterisk does not need it.
    if !case.has_asterisk {
        runs.push((&builds[0], "standby_monitors = true\n"));
    }
    let mut rounds: Vec<Vec<Round>> = runs.iter().map(|_| Vec::new()).collect();
    for nth in 0..case.rounds {
        for (at, (&(build, link_keys), rounds)) in runs.iter().zip(&mut rounds).enumerate() {
            let build = Build { folder: build.folder.join(format!("{nth}-{at}")), ..build.clone() };
            let variant = Variant { link_keys, has_asterisk: case.has_asterisk, page_users: PAGE_USERS };
            let round = round(&build, case.users - PAGE_USERS, variant).await.with_context(|| build.name)?;
            eprintln!("  {} {}: {} ms; page {} ms", build.name, link_keys.trim(), round.lync_p99, round.page_longest);
            rounds.push(round);
        }
    }
    let site = format!("{} {}", case.users, if case.has_asterisk { "phones at Asterisk" } else { "users" });
    let mut add = |what: &str, goal: Goal, of: fn(&Round) -> f64| {
        let medians: Vec<f64> = rounds.iter().map(|rounds| median(rounds.iter().map(of))).collect();
        let (plain, with_key) = medians.split_at(builds.len());
        table.add(&format!("blind time, {site}: {what}, ms"), goal, plain.iter().copied());
        if !with_key.is_empty() {
            let values = with_key.iter().chain(plain.get(1)).copied();
            table.add(&format!("blind time, {site}, `standby_monitors`: {what}, ms"), goal, values);
        }
    };
    add("p99", Goal::AtMost(case.goal_ms), |round| round.lync_p99);
    add("longest at the phone page", Goal::None, |round| round.page_longest);
    Ok(())
}

async fn round(build: &Build, users: usize, variant: Variant) -> Result<Round> {
    let place = Place::start_variant(build, users, Addresses::free()?, variant).await?;
    place.sign_in(&place.pair.addresses.sip[..1]).await?;
    let mut pages = Vec::new();
    for extension in place.page_users.clone() {
        pages.push(open_page(&place, extension).await?);
    }
    sleep(SETTLE + SETTLE_PER_USER * users as u32).await;

    let pair = place.pair.clone();
    let killing = tokio::task::spawn_blocking(move || pair.kill(1));
    let calls = if variant.has_asterisk { CALLS_AT_ASTERISK } else { CALLS };
    let (lync, page) = tokio::try_join!(
        blind_times_ms(&place.users, calls, |user| call_client(&place.phone_system, user)),
        blind_times_ms(&pages, calls, |page| call_page(&place.phone_system, page)),
    )?;
    killing.await??;
    let of = |times: Vec<u64>, per_cent| percentile(times.into_iter().map(|ms| ms as f64), per_cent);
    Ok(Round { lync_p99: of(lync, 99), page_longest: of(page, 100) })
}

async fn ring(phone_system: &PhoneSystem, device: String) -> io::Result<()> {
    match phone_system {
        PhoneSystem::Simulated(pbx) => {
            let reply = pbx.control(Request::Ring { device, from: Some("+12065550111".to_owned()) }).await;
            if reply.is_ok() { Ok(()) } else { Err(io::Error::other(format!("a phone does not ring: {reply:?}"))) }
        }
        PhoneSystem::Asterisk(exchange) => {
            let exchange = exchange.clone();
            let dialling = tokio::task::spawn_blocking(move || exchange.ask(&format!("outside dial {device}")));
            dialling.await?.map(drop).map_err(io::Error::other)
        }
    }
}

async fn call_client(phone_system: &PhoneSystem, user: RccUser) -> io::Result<()> {
    ring(phone_system, phone_of(&user)).await?;
    let shown = user.until(SHOWN_TIMEOUT, |view| view.in_phase(Phase::Alerting)).await;
    shown.map(drop).ok_or_else(|| io::Error::other(format!("{} does not show a call", user.name())))
}

/// An open phone page.
#[derive(Clone)]
struct Page {
    extension: usize,
    /// The last state of the phone, as JSON.
    phone: watch::Receiver<String>,
}

async fn call_page(phone_system: &PhoneSystem, mut page: Page) -> io::Result<()> {
    ring(phone_system, page.extension.to_string()).await?;
    let shown = timeout(SHOWN_TIMEOUT, page.phone.wait_for(|phone| phone.contains("\"incoming\""))).await?;
    shown.map(drop).map_err(io::Error::other)
}

/// Opens the page at node 1. It continues at node 2 when that connection ends.
async fn open_page(place: &Place, extension: usize) -> Result<Page> {
    let mut ctl = place.pair.ctl_command(1);
    ctl.stdout(Stdio::null());
    add_account(ctl, extension)?;
    let authorization = place.pages[0].sign_in(extension).await.context("a person cannot sign in to the page")?;
    let (sender, phone) = watch::channel(String::new());
    let [first, second] = place.pages.clone();
    tokio::spawn(async move {
        let mut way = &first;
        while !sender.is_closed() {
            // Err: the node was killed, or does not serve this person yet.
            let _ = follow(way, &authorization, &sender).await;
            way = &second;
            sleep(PAGE_RETRY).await;
        }
    });
    until("a page shows its phone", async || phone.borrow().contains("\"ready\"")).await?;
    Ok(Page { extension, phone })
}

async fn follow(way: &PageWay, authorization: &str, phone: &watch::Sender<String>) -> io::Result<()> {
    let mut lines = way.send("GET /api/v1/phone/events", authorization, "").await?.1.lines();
    while let Some(line) = lines.next_line().await? {
        if line.starts_with("data: ") {
            phone.send_replace(line);
        }
    }
    Ok(())
}
