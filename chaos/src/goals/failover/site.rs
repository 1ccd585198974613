//! A site whose serving node is lost again and again, and the times of its users in the second after each fault.

use std::cell::Cell;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use futures_util::future::try_join_all;
use futures_util::stream::{self, FuturesUnordered};
use futures_util::{StreamExt, TryStreamExt};
use lyncpin_lab::accounts::phone_of;
use lyncpin_lab::client::{Phase, RccUser};
use lyncpin_lab::pbx::{PbxLab, Request};
use lyncpin_lab::process::Process;
use lyncpin_lab::random::Rng;
use tokio::time::{interval, sleep, timeout};

use super::page::Page;
use super::{Fault, Load};
use crate::goals::place::{Build, PATIENCE, PhoneSystem, Place, Variant, ms_since, until};

/// Users who are drawn for each kind of time, at each fault. A real Asterisk needs much of this machine for a call.
const DRAWN: usize = 100;
const DRAWN_AT_ASTERISK: usize = 25;
/// They act one after the other within this time.
const SPAN: Duration = Duration::from_secs(1);
pub const OUTSIDE: &str = "+12065550111";
/// A user whose command is refused repeats it after this time.
pub const REPEAT_AFTER: Duration = Duration::from_millis(200);
const PROBE_INTERVAL: Duration = Duration::from_millis(20);
/// Includes the time until a standby has started its monitors.
const SETTLE: Duration = Duration::from_secs(4);
const SETTLE_PER_USER: Duration = Duration::from_micros(100);
const PREPARED_AT_ONCE: usize = 64;
const ASKING_AT_ONCE: usize = 256;

/// Each time is in ms.
#[derive(Default)]
pub struct Samples {
    /// From each fault until the phone page answers at the pair's address.
    pub address: Vec<f64>,
    /// From a user's first MakeCall until one is done.
    pub command: Vec<f64>,
    /// From the ringing of a phone until its client shows the call.
    pub new_call: Vec<f64>,
    pub new_call_at_page: Vec<f64>,
    /// From the end of a call until its client shows that.
    pub end_of_call: Vec<f64>,
    /// From each fault until every user has the answer to a query. They ask when the times above are taken.
    pub all_answered: Vec<f64>,
    pub repeated_commands: Cell<u32>,
}

/// A running pair with its users and their open phone pages.
pub struct Site {
    pub place: Place,
    pages: Vec<Page>,
    /// The node of the last fault.
    lost: Option<u32>,
    random: Rng,
}

impl Load {
    fn talks(self, nth_user: usize) -> bool {
        self == Self::Busy && nth_user.is_multiple_of(4)
    }
}

impl Site {
    /// `users`: with those at the phone page.
    pub async fn start(build: &Build, users: usize, variant: Variant) -> Result<Self> {
        let place = Place::with_variant(build, users - variant.page_users, variant).await?;
        let mut pages = Vec::new();
        for extension in place.page_users.clone() {
            pages.push(Page::open(&place, extension).await?);
        }
        Ok(Self { place, pages, lost: None, random: Rng::new(1) })
    }

    /// Causes one fault at the node that leads and has all users. With Asterisk, call it only once.
    pub async fn measure(&mut self, load: Load, fault: Fault, samples: &mut Samples) -> Result<()> {
        let node = self.prepare(load).await?;
        let (mut talking, mut idle): (Vec<_>, Vec<_>) = (0..self.place.users.len()).partition(|nth| load.talks(*nth));
        let is_simulated = matches!(self.place.phone_system, PhoneSystem::Simulated(_));
        let count = if is_simulated { DRAWN } else { DRAWN_AT_ASTERISK }.min(idle.len() / 2);
        let called = self.draw(&mut idle, count);
        let dialling = self.draw(&mut idle, if is_simulated { count } else { 0 });
        let ending = self.draw(&mut talking, count);

        self.cause(fault, node)?;
        let began = Instant::now();
        let (address, command, new_call, new_call_at_page, end_of_call) = tokio::try_join!(
            self.address_pause(),
            in_turn(&dialling, async |user| dial(user, &samples.repeated_commands).await),
            in_turn(&called, async |user| self.call(user).await),
            in_turn(&self.pages, async |page| {
                self.ring(page.extension.to_string()).await?;
                page.until_ringing_is(true).await
            }),
            in_turn(&ending, async |user| self.hang_up(user).await),
        )?;
        samples.address.extend(address);
        samples.command.extend(command);
        samples.new_call.extend(new_call);
        samples.new_call_at_page.extend(new_call_at_page);
        samples.end_of_call.extend(end_of_call);
        if is_simulated {
            stream::iter(&self.place.users).map(query).buffer_unordered(ASKING_AT_ONCE).try_collect::<()>().await?;
            samples.all_answered.push(ms_since(began));
        }
        Ok(())
    }

    /// Removes up to `count` users from these positions, at random.
    pub fn draw(&mut self, positions: &mut Vec<usize>, count: usize) -> Vec<RccUser> {
        let mut drawn = Vec::new();
        while drawn.len() < count && !positions.is_empty() {
            let nth = positions.swap_remove(self.random.draw() as usize % positions.len());
            drawn.push(self.place.users[nth].clone());
        }
        drawn
    }

    fn cause(&mut self, fault: Fault, node: u32) -> Result<()> {
        if fault == Fault::Power {
            self.place.machines.as_ref().context("this site has no cables")?.set_cable(node, false)?;
        }
        self.lost = Some(node);
        Ok(self.place.pair.signal(node, if fault == Fault::Kill { "KILL" } else { "STOP" })?)
    }

    /// Makes the pair whole, and gives it this load. Returns the node that serves.
    pub async fn prepare(&self, load: Load) -> Result<u32> {
        let Place { pair, users, machines, .. } = &self.place;
        if let Some(lost) = self.lost {
            pair.kill(lost)?;
            if let Some(machines) = machines {
                machines.set_cable(lost, true)?;
            }
            pair.voter(lost, Process::start)?;
            for page in &self.pages {
                self.control(Request::Hangup { device: page.extension.to_string(), call: None }).await?;
                page.until_ringing_is(false).await?;
            }
        }
        self.place.until_ready().await?;
        let serving = || match machines {
            Some(machines) => machines.holder(),
            None => Some(self.lost.map_or(1, |lost| 3 - lost)),
        };
        until("one node has the address", async || serving().is_some()).await?;
        let node = serving().context("the address has moved")?;
        self.place.switch_over(3 - node).await?;
        let has_all = async || pair.sessions(node).await.is_ok_and(|sessions| sessions as usize >= users.len());
        until("one node serves all users", has_all).await?;
        let preparing = stream::iter(users).enumerate().map(|(nth, user)| self.set_talking(user, load.talks(nth)));
        preparing.buffer_unordered(PREPARED_AT_ONCE).try_collect::<()>().await?;
        sleep(SETTLE + SETTLE_PER_USER * users.len() as u32).await;
        ensure!(serving() == Some(node) && has_all().await, "the address or the users have moved without a fault");
        Ok(node)
    }

    async fn set_talking(&self, user: &RccUser, talks: bool) -> Result<()> {
        match (user.with_view(|view| view.calls().len()), talks) {
            (0, true) => {
                self.call(user).await?;
                self.control(Request::Answer { device: Some(phone_of(user)), call: None }).await
            }
            (1, false) => self.hang_up(user).await,
            (0 | 1, _) => Ok(()),
            (calls, _) => bail!("{} has {calls} calls", user.name()),
        }
    }

    /// A new attempt does not wait for the earlier ones, whose packets may be lost.
    async fn address_pause(&self) -> Result<Option<f64>> {
        if self.place.machines.is_none() {
            return Ok(None);
        }
        let began = Instant::now();
        let mut ticks = interval(PROBE_INTERVAL);
        let mut attempts = FuturesUnordered::new();
        while began.elapsed() < PATIENCE {
            tokio::select! {
                _ = ticks.tick() => attempts.push(timeout(SPAN, self.place.pages[0].send("GET /readyz", "", ""))),
                Some(answer) = attempts.next() => if matches!(answer, Ok(Ok((200, _)))) {
                    return Ok(Some(ms_since(began)));
                }
            }
        }
        bail!("the pair's address does not answer again")
    }

    async fn call(&self, user: &RccUser) -> Result<()> {
        self.ring(phone_of(user)).await?;
        let shown = user.until(PATIENCE, |view| view.in_phase(Phase::Alerting)).await;
        shown.map(drop).with_context(|| format!("{} does not show a call", user.name()))
    }

    async fn hang_up(&self, user: &RccUser) -> Result<()> {
        self.control(Request::Hangup { device: phone_of(user), call: None }).await?;
        let shown = user.until(PATIENCE, |view| view.calls().is_empty().then_some(())).await;
        shown.with_context(|| format!("{} shows a call that has ended", user.name()))
    }

    pub async fn ring(&self, device: String) -> Result<()> {
        let PhoneSystem::Asterisk(exchange) = &self.place.phone_system else {
            return self.control(Request::Ring { device, from: Some(OUTSIDE.to_owned()) }).await;
        };
        let exchange = exchange.clone();
        tokio::task::spawn_blocking(move || exchange.request(&format!("outside dial {device}"))).await??;
        Ok(())
    }

    pub fn pbx(&self) -> Result<&PbxLab> {
        let PhoneSystem::Simulated(pbx) = &self.place.phone_system else { bail!("Asterisk's phones can only ring") };
        Ok(pbx)
    }

    pub async fn control(&self, request: Request) -> Result<()> {
        let reply = self.pbx()?.control(request.clone()).await;
        ensure!(reply.is_ok(), "the phone system refuses {request:?}: {reply:?}");
        Ok(())
    }
}

pub async fn dial(user: &RccUser, repeated: &Cell<u32>) -> Result<()> {
    let began = Instant::now();
    while !user.make_call(&format!("tel:{OUTSIDE}")).await.is_ok_and(|reply| reply.is_done()) {
        ensure!(began.elapsed() < PATIENCE, "{} cannot dial", user.name());
        repeated.set(repeated.get() + 1);
        sleep(REPEAT_AFTER).await;
    }
    Ok(())
}

async fn query(user: &RccUser) -> Result<()> {
    until("a user's query is answered", async || user.do_not_disturb().await.is_ok_and(|reply| reply.is_done())).await
}

/// Starts the actions evenly within [`SPAN`], and returns their times. Each counts from its planned start, so a busy
/// benchmark hides no delay.
async fn in_turn<T>(all: &[T], act: impl AsyncFn(&T) -> Result<()>) -> Result<Vec<f64>> {
    let first_at = Instant::now();
    let act = &act;
    try_join_all((0..).zip(all).map(|(nth, one)| async move {
        let planned_at = first_at + SPAN * nth / all.len() as u32;
        tokio::time::sleep_until(planned_at.into()).await;
        act(one).await.map(|()| ms_since(planned_at))
    }))
    .await
}
