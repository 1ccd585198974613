//! The times that users notice when their node is lost: of a command, of a new call, and of a call's end.

pub mod capacity;
mod crowd;
mod page;
pub mod pages;
mod requests;
mod site;

use anyhow::{Context, Result, ensure};

use self::site::{Samples, Site};
use super::place::{Build, Variant};
use super::table::{Goal, Table, percentile};

const PAGE_USERS: usize = 25;
/// From this size on, the time until all sessions answer has a goal.
const LARGE_SITE: usize = 100_000;

/// How the serving node is lost.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Fault {
    /// The machine sends nothing more, and closes no connection.
    Power,
    Kill,
    /// The process stands still, and its machine runs.
    Freeze,
}

/// The activity of the users at the time of the fault.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Load {
    Idle,
    /// A quarter of the users are in calls.
    Busy,
}

type Case = (Load, Fault);

const IDLE_KILL: Case = (Load::Idle, Fault::Kill);
const BUSY_KILL: Case = (Load::Busy, Fault::Kill);
const BUSY_POWER: Case = (Load::Busy, Fault::Power);
const BUSY_FREEZE: Case = (Load::Busy, Fault::Freeze);

/// The cases of one part.
pub struct Plan {
    has_address: bool,
    has_asterisk: bool,
    without_monitors: &'static [Case],
    with_monitors: &'static [Case],
}

pub const RECOMMENDED: Plan = Plan {
    has_address: true,
    has_asterisk: false,
    without_monitors: &[BUSY_POWER, BUSY_KILL, BUSY_FREEZE],
    with_monitors: &[IDLE_KILL, BUSY_KILL, BUSY_POWER],
};
pub const ONLY_KILLS: Plan =
    Plan { without_monitors: &[BUSY_KILL], with_monitors: &[IDLE_KILL, BUSY_KILL], ..RECOMMENDED };
pub const IDLE: Plan =
    Plan { has_address: false, has_asterisk: false, without_monitors: &[IDLE_KILL], with_monitors: &[IDLE_KILL] };
pub const ASTERISK: Plan = Plan { has_asterisk: true, without_monitors: &[], ..IDLE };

impl Plan {
    pub async fn measure(&self, builds: &[Build], users: usize, rounds: u32, table: &mut Table) -> Result<()> {
        ensure!(users > PAGE_USERS, "this part needs more than {PAGE_USERS} users");
        for (has_monitors, cases) in [(false, self.without_monitors), (true, self.with_monitors)] {
            let mut of_builds = Vec::new();
            for build in builds {
                of_builds.push(self.sample(build, users, has_monitors, cases, rounds).await.context(build.name)?);
            }
            let system = if self.has_asterisk { " at Asterisk" } else { "" };
            let site = format!("{users} users{system}{}", if has_monitors { ", standby monitors" } else { "" });
            let all_goal = if has_monitors && users >= LARGE_SITE { Goal::RatioAtMost(0.33) } else { Goal::None };
            for (at, case) in cases.iter().enumerate() {
                add_rows(&site, all_goal, *case, &Vec::from_iter(of_builds.iter().map(|all| &all[at])), table);
            }
            if cases.starts_with(&[IDLE_KILL, BUSY_KILL]) {
                let p99 = |samples: &Samples| percentile(samples.new_call.iter().copied(), 99);
                let times = of_builds.iter().map(|all| p99(&all[1]) / p99(&all[0]));
                table.add(&format!("{site}, kill: new call p99, busy against idle, times"), Goal::AtMost(2.0), times);
            }
        }
        Ok(())
    }

    /// The samples of each case, over all rounds.
    async fn sample(
        &self,
        build: &Build,
        users: usize,
        has_monitors: bool,
        cases: &[Case],
        rounds: u32,
    ) -> Result<Vec<Samples>> {
        let Self { has_address, has_asterisk, .. } = *self;
        let link_keys = link_keys(has_monitors);
        let variant = Variant { link_keys, has_asterisk, page_users: PAGE_USERS, has_address, ..Variant::default() };
        let mut running = None;
        let mut all = Vec::new();
        for &(load, fault) in cases {
            let mut samples = Samples::default();
            for round in 1..=rounds {
                eprintln!("  {}: {}, round {round} ...", build.name, name_of((load, fault)));
                let build =
                    Build { folder: build.folder.join(format!("{}-{round}", u8::from(has_monitors))), ..build.clone() };
                if has_asterisk {
                    // Each round gets a new site. The previous one stops first.
                    running = None;
                }
                let site = match running.take() {
                    Some(site) => site,
                    None => Site::start(&build, users, variant).await?,
                };
                running.insert(site).measure(load, fault, &mut samples).await?;
            }
            all.push(samples);
        }
        Ok(all)
    }
}

fn link_keys(has_monitors: bool) -> &'static str {
    if has_monitors { "standby_monitors = true\n" } else { "standby_monitors = false\n" }
}

fn name_of((load, fault): Case) -> String {
    let fault = match fault {
        Fault::Power => "power cut",
        Fault::Kill => "kill",
        Fault::Freeze => "freeze",
    };
    format!("{}, {fault}", if load == Load::Busy { "busy" } else { "idle" })
}

fn add_rows(site: &str, all_goal: Goal, case: Case, of_builds: &[&Samples], table: &mut Table) {
    let name = format!("{site}, {}", name_of(case));
    let mut add = |description: &str, per_cent, goal, of: fn(&Samples) -> &[f64]| {
        let count = of(of_builds[0]).len();
        if count > 0 {
            let values = of_builds.iter().map(|samples| percentile(of(samples).iter().copied(), per_cent));
            table.add(&format!("{name}: {description}, p{per_cent} of {count}, ms"), goal, values);
        }
    };
    add("the pair's address", 50, Goal::NOT_WORSE, |samples| &samples.address);
    add("command", 50, Goal::None, |samples| &samples.command);
    add("command", 99, Goal::None, |samples| &samples.command);
    add("new call", 50, Goal::None, |samples| &samples.new_call);
    add("new call", 99, Goal::NOT_WORSE, |samples| &samples.new_call);
    add("end of a call", 99, Goal::None, |samples| &samples.end_of_call);
    add("new call at the phone page", 100, Goal::None, |samples| &samples.new_call_at_page);
    add("all sessions have answered", 50, all_goal, |samples| &samples.all_answered);
    let repeated = of_builds.iter().map(|samples| f64::from(samples.repeated_commands.get()));
    table.add(&format!("{name}: commands that were refused and repeated"), Goal::None, repeated);
}
