//! Leads one run through its phases: sign-in, calm, faults, healing, convergence. Then the run is judged.

use std::collections::BTreeMap;
use std::io::{IsTerminal, Write};
use std::path::Path;
use std::time::{Duration, Instant};

use super::balancer::Make;
use super::browser::BrowserUser;
use super::inject::Injection;
use super::options::Live;
use super::page::{self, PageWay};
use super::page_user::PageUser;
use super::plan::{Plan, Step, Target, scenario};
use super::population::{Population, Way};
use super::recorder::{Recorder, seal};
use super::site::{Site, SiteOptions};
use super::stalls::Stalls;
use super::watch::Watch;
use super::workload::Workload;
use super::{LiveError, alone, observer, shell, upgrade, watched};
use crate::fault::Kind;
use crate::history::{Bounds, DIGEST_START, EntryKind, OPERATOR, Phase, Run, digest};
use crate::random::Rng;
use crate::run_result::{PRODUCT, RunResult, judge};

const TICK: Duration = Duration::from_millis(10);
const AGREE_WITHIN: Duration = Duration::from_secs(20);
const ACCOUNT_EVERY_US: u64 = 100_000;
/// Time limit of the nodes for the rest of a message.
const HEAD_S: u64 = 10;
/// The nodes' time limit for the rest of a message in scenarios with endless requests, which must be cut off before the
/// run is over.
const HURRIED_HEAD_S: u64 = 2;
/// Longer than the shortest loss that I29 judges.
const PROMISED_LOSS_MS: u64 = 7_000;

pub struct Conductor {
    site: Site,
    watch: Watch,
    under_way: Vec<Injection>,
    steps: Vec<Step>,
    faults: u32,
    rng: Rng,
    account_us: u64,
    printed_us: u64,
    is_quiet: bool,
    is_upgrade: bool,
    tests_promise: bool,
}

impl Conductor {
    /// Makes one run. All its files are in `folder`, which no other run uses.
    pub async fn lead(live: &Live, name: &str, seed: u64, folder: &Path) -> Result<RunResult, LiveError> {
        let scenario = scenario(name).ok_or_else(|| LiveError::NoScenario(name.to_owned()))?;
        let plan = Plan::draw(scenario, seed, (live.faults_s * 1000).max(scenario.length_min_ms()));
        let serves_alone = scenario.serves_alone();
        std::fs::create_dir_all(folder)?;
        let folder = folder.canonicalize()?;
        let recorder = Recorder::new();
        let head_timeout_s = if plan.has(&[Kind::Slowloris]) { HURRIED_HEAD_S } else { HEAD_S };
        let has_world = live.inside.is_some();
        let balancer = match (scenario.has_address(), serves_alone) {
            (true, _) => Make::Address,
            (false, true) => Make::Example,
            (false, false) => live.balancer,
        };
        let options = SiteOptions {
            folder: folder.clone(),
            products: live.products(scenario)?,
            slack: live.slack.unwrap_or(Live::SLACK),
            users: live.users as usize,
            seed,
            balancer,
            has_witness: scenario.has_witness(),
            serves_alone,
            has_network: has_world,
            has_disks: has_world && shell::has("mkfs.xfs"),
            has_branch: scenario.has_branch(),
            has_presence: scenario.has_presence(),
            has_trunk: scenario.has_trunk(),
            has_one_trunk_address: scenario.has_one_trunk_address(),
            has_default_heartbeat: scenario.tests_handover(),
            has_names: scenario.has_names(),
            has_page: scenario.has_page(),
            watched_stretch: scenario.has_watches().then(|| plan.length_ms / scenario.length_min_ms()),
            needs_shim: plan.has(&[Kind::DiskSlow, Kind::DisksSlow, Kind::DisksCrawl, Kind::FsyncLies]),
            needs_clock: plan.has(&[Kind::ClockJump, Kind::ClockRate, Kind::ClockAtStart]),
            head_timeout_s,
        };
        let build = format!("{:016x}", digest(&std::fs::read(&options.products.own.program)?, DIGEST_START));
        let site = Site::start(options, recorder.clone()).await?;
        let mut conductor = Self {
            site,
            watch: Watch::default(),
            under_way: Vec::new(),
            steps: plan.steps.clone(),
            faults: 0,
            rng: Rng::new(seed ^ 0xfa17),
            account_us: 0,
            printed_us: 0,
            is_quiet: live.quiet,
            is_upgrade: scenario.needs_previous(),
            tests_promise: scenario.tests_promise(),
        };
        let way = Way { front: conductor.site.front(), balancer: conductor.site.balancer.address };
        let asterisk = conductor.site.asterisk.clone();
        let population = Population::new(live.users as usize, asterisk, way, recorder.clone()).await?;
        let mut workload = Workload::new(&population, live.ease, recorder.clone(), conductor.site.pbx_control()?);
        if scenario.has_sign_ins() {
            workload.add_sign_ins();
        }
        let slack = live.slack.unwrap_or(Live::SLACK);
        let mut options = options_of(&plan, conductor.site.balancer.name(), has_world);
        options.insert(PRODUCT.to_owned(), build);
        let run = Run {
            seed,
            scenario: name.to_owned(),
            replay: live.line(name, seed, slack, conductor.site.balancer.make()),
            options,
            probers: workload.probers(),
            slack,
            ease: live.ease,
            bounds: Bounds { endless_ms_max: (head_timeout_s + 2) * 1000, ..Bounds::default() },
            ..Run::default()
        };
        let calm = Duration::from_secs(live.calm_s);
        let stalls = Stalls::watch(recorder.clone())?;
        let result = conductor.phases(&plan, calm, &population, &mut workload).await;
        drop(stalls);
        conductor.site.read_pbx_history().await;
        population.branch.iter().try_for_each(|branch| branch.account())?;
        if let Some(lab) = &conductor.site.presence {
            lab.account(&recorder).await;
        }
        if let Some(lab) = &conductor.site.trunk {
            lab.account(&*recorder).await;
        }
        recorder.phase(Phase::Over);
        let mut run = run;
        run.lost = conductor.site.pbx_history.lost;
        let history = seal(&recorder, run);
        history.save(&mut std::io::BufWriter::new(std::fs::File::create(folder.join("history.jsonl"))?))?;
        result?;
        let run_result = judge(&history);
        std::fs::write(folder.join("report.html"), crate::report::html(&history, &run_result))?;
        let text = serde_json::to_string_pretty(&run_result).map_err(std::io::Error::from)?;
        std::fs::write(folder.join("verdict.json"), text)?;
        let text = format!("{run_result}\n  report: {}", folder.join("report.html").display());
        match (live.aside, live.quiet) {
            (false, _) => println!("{text}"),
            (true, false) => eprintln!("{text}"),
            // The caller reads the files of the run.
            (true, true) => {}
        }
        Ok(run_result)
    }

    async fn phases(
        &mut self,
        plan: &Plan,
        calm: Duration,
        population: &Population,
        workload: &mut Workload,
    ) -> Result<(), LiveError> {
        let recorder = self.site.recorder.clone();
        recorder.phase(Phase::SignIn);
        if self.site.watched.is_some() {
            self.prepare_watched_phones().await?;
        }
        self.during("sign-in", population.sign_in()).await??;
        match self.site.addresses.serves_alone {
            true => workload.sign_in_again_after_481(self.site.addresses.pair.sip, &self.site.pbx_control()?),
            false => self.during("first calls", workload.start(plan.steps.len() as u64)).await?,
        }
        if let Some(lab) = &self.site.presence {
            workload.change_statuses(lab, self.rng.draw());
        }
        let keeps_quorum = !self.site.addresses.serves_alone;
        if let Some(trunk) = self.site.asterisk_trunk.clone() {
            let calls = self.during("calls of Asterisk", trunk.begin()).await??;
            workload.use_asterisk_calls(&trunk, calls, keeps_quorum);
            self.add_account(page::IN_BROWSER).await?;
            let folder = self.site.folder.clone();
            let person = self.during("sign-in in Chromium", BrowserUser::sign_in(&folder, recorder.clone())).await??;
            workload.use_browser(person);
        }
        // The simulated users of trunk and page expect a takeover, which is faster than a node begins to serve alone.
        if let Some(lab) = self.site.trunk.as_ref().filter(|_| keeps_quorum) {
            workload.use_trunk(lab, self.rng.draw());
        }
        if let Some(lab) = &self.site.watched {
            workload.use_watched_phones(lab, &self.site.pbx_control()?, self.rng.draw());
        } else if let Some(way) = self.site.page.as_ref().filter(|_| keeps_quorum).map(|lab| lab.way.clone()) {
            self.open_pages(way, workload).await?;
        }
        recorder.phase(Phase::Calm);
        self.during("calm", tokio::time::sleep(calm)).await?;
        recorder.phase(Phase::Faults);
        let mut begun_us = recorder.now_us();
        let text = format!("faults of {} s", plan.length_ms / 1000);
        while recorder.now_us() < begun_us + plan.length_ms * 1000 || self.has_to_replace() {
            self.tick(&text, Some(begun_us)).await?;
            if self.under_way.is_empty() && self.steps.first().is_some_and(|step| step.kind == Kind::Switchover) {
                begun_us += self.wait_for_standby().await?;
            }
        }
        for mut injection in std::mem::take(&mut self.under_way) {
            injection.heal(&mut self.site).await?;
            self.watch.healed(injection.fault);
        }
        recorder.phase(Phase::Healing);
        self.end_calls(workload, population).await?;
        self.until_agreed(population).await?;
        self.until_both_serve().await?;
        if self.site.addresses.serves_alone {
            alone::count_sessions(&self.site, &population.users)?;
        }
        recorder.phase(Phase::Convergence);
        if !self.watch.serves(1) && !self.watch.serves(2) {
            // No node can answer requests, and the history shows it.
            return Ok(());
        }
        self.during("all must work", workload.prove()).await?;
        self.until_agreed(population).await?;
        if let Some(lab) = self.site.watched.clone() {
            self.during("call lists, webhooks and Teams are read", lab.account()).await??;
        }
        self.until_both_serve().await
    }

    async fn add_account(&mut self, extension: usize) -> Result<(), LiveError> {
        let ctl = upgrade::ctl(&self.site, 1, &[])?;
        let adding = tokio::task::spawn_blocking(move || page::add_account(ctl, extension));
        self.during("accounts", adding).await?.map_err(std::io::Error::other)?
    }

    /// Adds the people's accounts, and waits for the watches. If one does not start, its calls are missing in the verdict.
    async fn prepare_watched_phones(&mut self) -> Result<(), LiveError> {
        for extension in watched::PHONES {
            self.add_account(extension).await?;
        }
        let deadline = Instant::now() + AGREE_WITHIN;
        for extension in watched::PHONES {
            while !self.site.pbx_history.is_served(extension) && Instant::now() < deadline {
                self.tick("the phones must be watched", None).await?;
            }
        }
        Ok(())
    }

    async fn open_pages(&mut self, way: PageWay, workload: &mut Workload) -> Result<(), LiveError> {
        let mut people = Vec::new();
        for extension in page::PEOPLE {
            self.add_account(extension).await?;
            let signing_in = PageUser::sign_in(way.clone(), extension, self.site.recorder.clone());
            let person = self.during("sign-in to the page", tokio::time::timeout(AGREE_WITHIN, signing_in)).await?;
            people.push(person.map_err(std::io::Error::from)?);
        }
        let lists = [1, 2].into_iter().map(|node| upgrade::ctl(&self.site, node, &["--json", "sessions"]));
        workload.use_page(people, lists.collect::<Result<_, _>>()?);
        Ok(())
    }

    /// Continues all other tasks of the run until `work` is done.
    async fn during<T>(&mut self, text: &str, work: impl Future<Output = T>) -> Result<T, LiveError> {
        tokio::pin!(work);
        loop {
            tokio::select! {
                biased;
                done = &mut work => return Ok(done),
                ticked = self.tick(text, None) => ticked?,
            }
        }
    }

    async fn tick(&mut self, text: &str, faults_begun_us: Option<u64>) -> Result<(), LiveError> {
        tokio::time::sleep(TICK).await;
        let now_us = self.site.recorder.now_us();
        self.site.restart_the_ended()?;
        self.watch.look(&self.site);
        if let Some(lab) = &self.site.trunk {
            lab.follow_health(&self.site.doctor.health());
        }
        if now_us - self.account_us >= ACCOUNT_EVERY_US {
            self.account_us = now_us;
            self.site.read_pbx_history().await;
        }
        if let Some(begun_us) = faults_begun_us {
            self.inject(now_us, begun_us).await?;
        }
        for injection in &mut self.under_way {
            injection.poll_fault(&mut self.site).await?;
        }
        self.print_progress(text, now_us);
        Ok(())
    }

    /// Whether a voter is being replaced, or others still need their new program. There is no time limit for all of them
    /// together.
    fn has_to_replace(&self) -> bool {
        self.under_way.iter().any(Injection::is_replacing) || (self.is_upgrade && !self.steps.is_empty())
    }

    async fn inject(&mut self, now_us: u64, begun_us: u64) -> Result<(), LiveError> {
        if let [fault] = &mut self.under_way[..]
            && self.tests_promise
            && fault.is_over(now_us)
            && self.watch.is_survival_promised()
        {
            fault.ends_us = now_us + PROMISED_LOSS_MS * 1000;
            self.steps
                .insert(0, Step { at_ms: 0, lasts_ms: PROMISED_LOSS_MS, kind: Kind::Kill, target: Target::Owner });
        }
        let (over, on): (Vec<_>, Vec<_>) =
            std::mem::take(&mut self.under_way).into_iter().partition(|injection| injection.is_over(now_us));
        self.under_way = on;
        for mut injection in over {
            injection.heal(&mut self.site).await?;
            self.watch.healed(injection.fault);
            if injection.is_replacing() {
                // No further voter is replaced then.
                self.steps.clear();
            }
        }
        while self.steps.first().is_some_and(|step| begun_us + step.at_ms * 1000 <= now_us)
            && !self.under_way.iter().any(Injection::is_replacing)
        {
            let step = self.steps.remove(0);
            self.faults += 1;
            let which = (self.faults, step.kind);
            let ends_us = now_us + step.lasts_ms * 1000;
            let injection = Injection::begin(&mut self.site, which, step.target, ends_us, &mut self.rng).await?;
            self.watch.expect(&self.site, injection.fault, injection.kind, &injection.nodes);
            self.under_way.push(injection);
        }
        Ok(())
    }

    /// Users start nothing new. The views are still compared, because a user may wait long for an
    /// event that never comes.
    async fn end_calls(&mut self, workload: &mut Workload, population: &Population) -> Result<(), LiveError> {
        let ending = workload.stop();
        tokio::pin!(ending);
        loop {
            tokio::select! {
                biased;
                () = &mut ending => return Ok(()),
                ticked = self.tick("the last calls end", None) => ticked?,
            }
            self.compare(population, false).await;
        }
    }

    /// Compares all views with the PBX once. Returns whether they agree. The operator's view is read
    /// once the clients agree.
    async fn compare(&mut self, population: &Population, and_the_operator: bool) -> bool {
        let pbx_calls = self.site.pbx_calls().await;
        let mut differ = population.differences(&pbx_calls);
        if and_the_operator
            && differ.is_empty()
            && let Some(observers) = &self.site.observers
        {
            differ = observer::differences(observers.calls().await.as_ref(), &self.site.pbx_calls().await);
        }
        let is_agreed = differ.is_empty();
        self.site.recorder.add(EntryKind::Compared { users: population.users.len(), differ });
        is_agreed
    }

    /// Compares all views with the PBX until they are equal. Every result is recorded.
    async fn until_agreed(&mut self, population: &Population) -> Result<(), LiveError> {
        let deadline = Instant::now() + AGREE_WITHIN;
        loop {
            let is_agreed = self.compare(population, true).await;
            if is_agreed || Instant::now() > deadline {
                return Ok(());
            }
            self.during("views are compared", tokio::time::sleep(Duration::from_millis(50))).await?;
        }
    }

    async fn until_both_serve(&mut self) -> Result<(), LiveError> {
        let deadline = Instant::now() + AGREE_WITHIN;
        while !(self.watch.serves(1) && self.watch.serves(2)) && Instant::now() < deadline {
            self.tick("both nodes must serve", None).await?;
        }
        Ok(())
    }

    /// An administrator stops a node only while the other one serves. Returns how long this has delayed the plan, in
    /// microseconds.
    async fn wait_for_standby(&mut self) -> Result<u64, LiveError> {
        if self.watch.serves(1) && self.watch.serves(2) {
            return Ok(0);
        }
        let since_us = self.site.recorder.now_us();
        self.until_both_serve().await?;
        // If a node does not return, the plan continues, and the verdict shows it.
        Ok(if self.watch.serves(1) && self.watch.serves(2) { self.site.recorder.now_us() - since_us } else { 0 })
    }

    /// Prints the current step, the time and the findings so far.
    fn print_progress(&mut self, text: &str, now_us: u64) {
        let is_terminal = std::io::stderr().is_terminal();
        let every_us = if is_terminal { 200_000 } else { 2_000_000 };
        if self.is_quiet || now_us - self.printed_us < every_us {
            return;
        }
        self.printed_us = now_us;
        let recorder = &self.site.recorder;
        let faults: Vec<&str> = self.under_way.iter().map(|injection| injection.kind.text()).collect();
        let line = format!(
            "{:>6.1} s  {text}: {} ok, {} refused, {} unknown, {} events, {} dialogs lost, {} rules broken; nodes {}{}; {}",
            now_us as f64 / 1e6,
            recorder.count("ok"),
            recorder.count("refused"),
            recorder.count("unknown"),
            recorder.count("events"),
            recorder.count("lost dialogs"),
            recorder.count("broken rules"),
            if self.watch.serves(1) { "1" } else { "-" },
            if self.watch.serves(2) { "2" } else { "-" },
            if faults.is_empty() { "nothing is broken".to_owned() } else { faults.join(", ") },
        );
        match is_terminal {
            true => eprint!("\r{line:<150}"),
            false => eprintln!("{line}"),
        }
        // Err: standard error is closed.
        let _ = std::io::stderr().flush();
    }
}

fn options_of(plan: &Plan, balancer: &str, has_world: bool) -> BTreeMap<String, String> {
    let mut options: BTreeMap<String, String> = plan
        .steps
        .iter()
        .enumerate()
        .map(|(n, step)| {
            let description =
                format!("{:?} {:?} at {} ms for {} ms", step.kind, step.target, step.at_ms, step.lasts_ms);
            (format!("fault {}", n + 1), description)
        })
        .collect();
    options.insert("balancer".to_owned(), balancer.to_owned());
    if has_world {
        options.insert(OPERATOR.to_owned(), "metrics and API of both nodes".to_owned());
    }
    options.insert("network".to_owned(), if has_world { "namespaces" } else { "loopback" }.to_owned());
    options
}
