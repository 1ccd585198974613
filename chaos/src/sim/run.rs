//! One run: faults, repair, convergence, checks.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_cluster::raft::Timers;
use lyncpin_cluster::runtime;
use lyncpin_core::people::user_index::UserIndex;
use lyncpin_core::session::config::{OUT_OF_SERVICE_AFTER_MS, STATUS_GRACE_MS, SessionConfig};
use lyncpin_lab::client::Spread;
use lyncpin_protocol::csta::Features;
use serde::Serialize;
use tokio::io::DuplexStream;
use tokio::sync::mpsc;
use tokio::task::{LocalSet, spawn_local};
use tokio::time::{sleep, timeout};

use super::capacity::DIALLING_USERS;
use super::gateway::Gateways;
use super::host::{Machine, RESTART_MS, Setting};
use super::net::Net;
use super::notes::Notes;
use super::ops::{self, Client, Writers};
use super::pages::Page;
use super::pbx::Pbx;
use super::plan::{ALL, DATA, Plan, Profile};
use super::run_log::{RunLog, log_line};
use super::trunk::Trunks;
use super::users::{self, Hub, Machines, Numbers, Person};
use super::work_done::Did;
use super::{node_log, random};
use crate::check::{self, Breach};
use crate::history::{EntryKind, History, Phase, Run, StoreOp};

/// Interval of the store checks, in profiles that test the stores.
const LOOK_MS: u64 = 40;
/// Time limit for convergence after the faults.
pub const CONVERGENCE_MS: u64 = 10_000;
/// By then the far side of the last call has answered, and its user has received the events.
const LAST_EVENTS_MS: u64 = 500;
/// The name under which a violation of `Session::check_invariants` or `Link::check_invariants` is reported.
const STATE: &str = "state";

/// The result of a run.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Outcome {
    pub seed: u64,
    /// The broken invariants, and what was observed.
    pub violations: Vec<Violation>,
    pub did: Did,
    pub packets: u64,
    /// Steps of sessions and links after which their own invariants were checked.
    pub checked_steps: u64,
    /// Time from the end of the faults to convergence.
    pub converged_ms: Option<u64>,
    pub simulated_ms: u64,
    /// A hash that is equal for equal runs.
    pub print: u64,
    #[serde(skip)]
    #[serde(rename = "story")]
    pub run_log: Vec<String>,
    /// Kept only together with the log.
    #[serde(skip)]
    pub history: Option<History>,
}

/// A broken invariant, with the evidence.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Violation {
    /// The invariant's name in the list of invariants: `I14`.
    pub invariant: String,
    #[serde(rename = "what")]
    pub description: String,
}

/// Runs a plan from beginning to end, on this thread.
pub fn run(plan: &Plan, keeps_log: bool) -> Outcome {
    run_beside(plan, keeps_log, || {})
}

/// Like [`run`], and calls `at_start` before the first node starts. A test of the simulator breaks something there.
pub fn run_beside(plan: &Plan, keeps_log: bool, at_start: fn()) -> Outcome {
    runtime::seed(plan.seed.wrapping_mul(0x2545_f491_4f6c_dd1d).wrapping_add(1));
    let tokio = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
    let tokio = tokio.expect("a runtime without I/O needs nothing of the system");
    let tasks = LocalSet::new();
    let plan = Rc::new(plan.clone());
    tasks.block_on(&tokio, World::run(plan, keeps_log, at_start))
}

/// Everything in a run.
pub(super) struct World {
    pub plan: Rc<Plan>,
    pub run_log: RunLog,
    pub net: Net,
    pub pbx: Pbx,
    pub machines: Vec<Rc<RefCell<Machine>>>,
    pub notes: Arc<Notes>,
    pub people: Vec<Rc<Person>>,
    pub pages: Vec<Rc<Page>>,
    pub gateways: Rc<Gateways>,
    /// For each data node while it is alone: whether it passes the ordinary health check, and that for the last resort.
    pub health_alone: [Cell<[bool; 2]>; 2],
    /// Violations found during the run.
    found: RefCell<Vec<Violation>>,
    checked_steps: Cell<u64>,
}

impl Machines for World {
    fn is_healthy(&self, machine: u64) -> bool {
        if self.gateways.node(machine).is_some_and(|node| node.serves_alone) {
            return self.is_used_alone(machine);
        }
        let host = self.machine(machine).borrow();
        let may_act = host.running().is_some_and(|running| running.replica.may_act());
        may_act
            && !host.is_paused()
            && self.gateways.node(machine).is_some_and(|node| !node.links.are_awaited(node.clock.now()))
    }

    fn is_up(&self, machine: u64) -> bool {
        self.machine(machine).borrow().is_up()
    }

    fn accept(&self, machine: u64, stream: DuplexStream) {
        let gateways = self.gateways.clone();
        drop(self.machine(machine).borrow().request(move |_| async move { gateways.accept(machine, stream).await }));
    }
}

impl World {
    async fn run(plan: Rc<Plan>, keeps_log: bool, at_start: fn()) -> Outcome {
        let run_log = RunLog::new(keeps_log);
        let notes = Notes::new();
        node_log::copy_to(&run_log);
        let net = Net::new(plan.conditions.clone());
        for (ends, speed) in &plan.lines {
            net.lay_line(*ends, *speed);
        }
        let (ended, restarts) = mpsc::unbounded_channel();
        let timers = if plan.lan_timers { Timers::LAN } else { Timers::DEFAULT };
        let phones = plan.users + plan.pages;
        let (pbx, work) =
            Pbx::new(&users::device(1), phones as usize, plan.pbx_ms.clone(), run_log.clone(), notes.clone());
        spawn_local(work);
        let spread = if random::happens(300) { Spread::ByMessage } else { Spread::ByUser };
        let (hub, start_hub) = Hub::new(spread, plan.front_us, notes.clone());
        let trunks = (plan.profile == Profile::Trunk).then(|| Rc::new(Trunks::new()));
        let gateways = Rc::new(
            Gateways::new(&plan, session_config(phones), net.clone(), pbx.clone(), hub.clone()).with_trunks(trunks),
        );
        if let Some((machine, ms)) = gateways.clocks.wrong {
            log_line!(run_log, "the clock of node {machine} is {ms} ms ahead");
        }

        let setting = Setting {
            net: net.clone(),
            run_log: run_log.clone(),
            timers,
            disk_us: plan.disk_us,
            serves_alone: plan.profile == Profile::Alone,
            ended,
            gateways: gateways.clone(),
        };
        let machines = ALL.iter().map(|number| Rc::new(RefCell::new(Machine::new(*number, setting.clone())))).collect();
        let numbers = Rc::new(Numbers::default());
        let mut people = Vec::new();
        for number in 1..=plan.users {
            people.push(Rc::new(Person {
                number,
                client: hub.user(number),
                numbers: numbers.clone(),
                leaves_permille: plan.leaves_permille,
                may_lose_dialog: plan.profile == Profile::Alone,
                notes: notes.clone(),
                run_log: run_log.clone(),
            }));
        }
        let pages = plan.page_numbers().map(|number| Rc::new(Page::new(number, numbers.clone()))).collect();

        let world = Rc::new(Self {
            plan,
            run_log,
            net,
            pbx,
            machines,
            notes,
            people,
            pages,
            gateways,
            health_alone: Default::default(),
            found: RefCell::default(),
            checked_steps: Cell::new(0),
        });
        let weak = Rc::downgrade(&world);
        runtime::on_check(move |violation| {
            if let Some(world) = weak.upgrade() {
                world.count_step(violation);
            }
        });
        at_start();
        world.clone().go(restarts, start_hub).await
    }

    async fn go(
        self: Rc<Self>,
        restarts: mpsc::UnboundedReceiver<u64>,
        start_hub: impl FnOnce(Rc<dyn Machines>),
    ) -> Outcome {
        let plan = &self.plan;
        let until_ms = self.plan.faults_until_ms;
        for machine in &self.machines {
            machine.borrow_mut().start();
        }
        start_hub(self.clone());
        spawn_local(self.clone().restart(restarts));
        spawn_local(self.clone().look_at_monitors());
        if plan.profile == Profile::Stores {
            spawn_local(self.clone().look_at_stores());
        }
        if plan.profile == Profile::Alone {
            for machine in DATA {
                drop(spawn_local(self.clone().observe(machine)));
            }
        }
        if plan.profile == Profile::Reverts {
            spawn_local(self.clone().admit_voters());
        }
        if plan.profile == Profile::Lines {
            spawn_local(self.clone().check_survival());
        }
        if plan.servers().len() > 1 {
            spawn_local(self.clone().count_moves());
        }

        let mut workloads = Vec::new();
        let writers = Rc::new(Writers::default());
        for (machine, node) in self.machines[..DATA.len()].iter().cloned().zip(1..) {
            let client = Client {
                node,
                machine,
                writers: writers.clone(),
                notes: self.notes.clone(),
                run_log: self.run_log.clone(),
            };
            workloads.push(spawn_local(client.write_and_read(plan.clone(), plan.idle_from_ms() + 500)));
        }
        for person in &self.people {
            workloads.push(match plan.profile {
                Profile::Alone => spawn_local(self.clone().live_with_lost_dialogs(person.clone())),
                Profile::Capacity | Profile::Servers | Profile::Unserved if person.number > DIALLING_USERS => {
                    spawn_local(self.clone().get_calls(person.clone()))
                }
                _ => spawn_local(person.clone().live(plan.idle_from_ms(), plan.pace_ms)),
            });
        }
        for page in &self.pages {
            workloads.push(spawn_local(self.clone().use_page(page.clone())));
        }
        if let Some(trunks) = &self.gateways.trunks {
            workloads.push(spawn_local(self.clone().use_trunk(trunks.clone())));
        }
        for (number, planned) in (1..).zip(&plan.faults) {
            spawn_local(self.clone().run_fault(number, *planned));
        }
        sleep(Duration::from_millis(until_ms)).await;

        self.heal();
        self.notes.phase(Phase::Healing);
        let within = Duration::from_millis(CONVERGENCE_MS);
        let agreeing = spawn_local(self.clone().compare(within));
        let mut is_healthy = timeout(within, self.converge()).await.is_ok();
        let converged_ms = is_healthy.then(|| self.run_log.now_ms() - until_ms);
        for workload in workloads.into_iter().chain([agreeing]) {
            // Err: it panicked, and has reported that.
            let _ = workload.await;
        }
        if is_healthy && plan.profile == Profile::Alone {
            self.count_sessions().await;
        }

        self.notes.phase(Phase::Convergence);
        if is_healthy {
            let proofs = self.people.iter().cloned().map(|person| spawn_local(async move { person.prove().await }));
            let of_pages = self.pages.iter().map(|page| spawn_local(self.clone().prove_page(page.clone())));
            for proof in proofs.chain(of_pages).collect::<Vec<_>>() {
                let _ = proof.await;
            }
            sleep(Duration::from_millis(LAST_EVENTS_MS)).await;
            // The other nodes learn of the last acknowledged command with the next heartbeat.
            is_healthy = timeout(within, self.converge()).await.is_ok();
            self.clone().compare(within).await;
        }
        if is_healthy {
            self.read_everywhere();
        } else {
            log_line!(self.run_log, "{}", self.describe_faults());
        }
        for node in &DATA {
            self.notes.add(EntryKind::Health { node: *node as u32, serves: is_healthy });
        }

        let history = self.history();
        let mut violations = self.found.take();
        for finding in check::all(&history) {
            if plan.loses_changes() && finding.id != "I13" {
                continue;
            }
            for Breach { description: kind, .. } in finding.breaches {
                violations.push(Violation { invariant: finding.id.clone(), description: kind });
            }
        }
        for violation in &violations {
            log_line!(self.run_log, "VIOLATION {} {}", violation.invariant, violation.description);
        }
        Outcome {
            seed: plan.seed,
            did: Did::of(&history),
            packets: self.net.packets(),
            checked_steps: self.checked_steps.get(),
            converged_ms,
            simulated_ms: self.run_log.now_ms(),
            print: self.run_log.fingerprint(),
            run_log: self.run_log.lines(),
            history: self.run_log.is_kept().then_some(history),
            violations,
        }
    }

    /// Restarts processes that have ended by themselves.
    async fn restart(self: Rc<Self>, mut restarts: mpsc::UnboundedReceiver<u64>) {
        while let Some(number) = restarts.recv().await {
            let again = self.clone();
            again.stop(number);
            spawn_local(async move {
                sleep(Duration::from_millis(RESTART_MS)).await;
                again.machine(number).borrow_mut().start();
            });
        }
    }

    /// Checks the stores of nodes whose log was truncated. Ends with the run, or when a store differs from
    /// its node's log in memory.
    async fn look_at_stores(self: Rc<Self>) {
        loop {
            sleep(Duration::from_millis(LOOK_MS)).await;
            let mut cut = self.machines.iter().filter(|machine| machine.borrow_mut().was_cut());
            let forgotten = cut.find_map(|machine| machine.borrow().forgets());
            if let Some(description) = forgotten {
                return self.violates("I9", description);
            }
        }
    }

    /// Only the first violation is kept, because a broken state is found again after each later step.
    fn count_step(&self, violation: Option<String>) {
        self.checked_steps.update(|steps| steps + 1);
        if let Some(description) = violation
            && !self.found.borrow().iter().any(|earlier| earlier.invariant == STATE)
        {
            log_line!(self.run_log, "{description}");
            self.violates(STATE, description);
        }
    }

    pub(super) fn violates(&self, invariant: &str, description: String) {
        self.found.borrow_mut().push(Violation { invariant: invariant.to_owned(), description });
    }

    pub(super) fn machine(&self, number: u64) -> &Rc<RefCell<Machine>> {
        &self.machines[number as usize - 1]
    }

    /// Stops the node's process, and everything that it served.
    pub(super) fn stop(&self, number: u64) {
        if let Some(description) = self.machine(number).borrow().forgets() {
            self.violates("I9", description);
        }
        self.machine(number).borrow_mut().stop();
        self.gateways.remove(number);
    }

    /// Records every node's copy of the plain records. Called when all copies are equal.
    fn read_everywhere(&self) {
        for machine in &self.machines {
            let Some(running) = machine.borrow().running() else { continue };
            for key in ops::keys(&self.plan) {
                let node = running.machine as u32;
                let start_us = self.notes.now_us();
                let result = ops::seen_at(&running, &key);
                self.notes.add(EntryKind::Store { node, key, start_us, op: StoreOp::Read, result });
            }
        }
    }

    fn history(&self) -> History {
        let Plan { seed, profile, pages, .. } = *self.plan;
        let chosen = if pages > 0 { Profile::Pages } else { profile };
        let replay = format!("chaos story {seed} --profile {}", chosen.name());
        let run = Run {
            seed,
            scenario: profile.name().to_owned(),
            replay,
            is_simulated: true,
            has_standby_monitors: self.plan.has_standby_monitors(),
            monitoring_ms: self.plan.monitoring_ms(),
            ..Run::default()
        };
        History::new(run, self.notes.take())
    }
}

/// The configuration of a pair, with the times of a run.
fn session_config(phones: u64) -> Arc<SessionConfig> {
    let appearances = (1..=phones).map(users::appearance);
    Arc::new(SessionConfig {
        contact: "<sip:rccgw@rccgw.contoso.com:5065;transport=tls>".into(),
        sent_by: "rccgw.contoso.com:5065".into(),
        via_transport: "TLS",
        product: "Lyncpin".into(),
        session_expires_s: 1_800,
        min_se_s: 90,
        session_grace_s: 60,
        idle_expires_s: 90_000,
        keepalive_s: 60,
        event_wait_ms: 700,
        request_timeout_ms: 2_000,
        info_timeout_ms: 5_000,
        open_max: 32,
        systems: Default::default(),
        partitioned_systems: Default::default(),
        out_of_service_after_ms: OUT_OF_SERVICE_AFTER_MS,
        status_grace_ms: STATUS_GRACE_MS,
        cseq_tolerant: true,
        dial_plan: Default::default(),
        phone_context: "dialstring".into(),
        features: Arc::new(Features::standard()),
        switches: Vec::new(),
        user_index: Arc::new(UserIndex::new(appearances).expect("the entries are good")),
    })
}
