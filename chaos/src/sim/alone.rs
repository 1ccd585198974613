//! Runs in which a node without a quorum serves alone: their plans, a node's changes of mode, and the balancer's choice.

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_cluster::replica::Replica;
use lyncpin_core::failover::alone::{LAST_RESORT, Mode};
use lyncpin_core::session::Session;
use lyncpin_node::actor::alone::Modes;
use lyncpin_node::actor::failover::takeover::Stopped;
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::record;
use lyncpin_node::store::{Change, Claims, Command, CommitRefused, LocalVoter, Records, Reply};
use lyncpin_trunk::records::CALL_READER;
use tokio::io::{AsyncReadExt, AsyncWriteExt, duplex};
use tokio::task::LocalSet;
use tokio::time::{Instant, sleep, timeout};

use super::clocks::Clocks;
use super::gateway::Gateways;
use super::host::Running;
use super::lasting_store::LastingStore;
use super::net::Conditions;
use super::plan::{DATA, Fault, Plan, Planned, Profile};
use super::random::Random;
use super::run::{CONVERGENCE_MS, World};
use super::run_log::{RunLog, log_line};
use super::users::{Machines, Person, device};
use crate::history::{AloneSeen, CALLED_AFTER, EntryKind, SEEN_WITHIN, ServingMode, is_last_resort};

/// The last user of a run.
const IDLE_USER: u64 = 5;
const LOOK: Duration = Duration::from_millis(20);
/// A record that only a node with a quorum may write.
const MANUAL_USER: &str = "site/users/entered/simulated";
/// After the pair is whole, a superseded session has ended by then.
const SETTLED: Duration = Duration::from_secs(1);

impl Plan {
    /// The quorum is lost for long enough, and one data node always runs. Half of the runs end with the fault, so users
    /// are idle when the node rejoins.
    pub(super) fn without_a_quorum(seed: u64) -> Self {
        let mut random = Random::new(seed ^ 0xa1_04e);
        let (node, from) = (*random.pick(&DATA), random.within(1_000..2_000));
        let until = from + if random.one_in(4) { random.within(16_000..18_000) } else { random.within(5_000..10_000) };
        let during = |at_ms: u64, until: u64, fault| Planned { at_ms, lasts_ms: until - at_ms, fault };
        let (kill, isolate) = (|node| Fault::Kill { node }, |node| Fault::Isolate { node });
        let (lost, later) = (*random.pick(&[kill(node), isolate(node), Fault::Pause { node }]), random.within(0..900));
        let mut faults = match random.within(0..6) {
            0 => vec![during(from, until, isolate(node))],
            1 => vec![during(from, until, isolate(node)), during(from + later, until, isolate(3 - node))],
            // The last node starts without a quorum.
            2 => vec![
                during(from, until, kill(3)),
                during(from, until, kill(node)),
                during(from, from + 500, kill(3 - node)),
            ],
            // The quorum returns for a moment.
            3 => {
                let (back, end) = (until + random.within(50..1_500), until + random.within(7_000..9_000));
                vec![during(from, until, kill(3)), during(from, end, lost), during(back, end, kill(3))]
            }
            // The witness returns first, or the node.
            _ => vec![during(from, until + random.within(0..900), kill(3)), during(from + later, until + 450, lost)],
        };
        faults.sort_by_key(|planned| planned.at_ms);
        let end = faults.iter().map(|planned| planned.at_ms + planned.lasts_ms).max().unwrap_or(until);
        let conditions = Conditions {
            delay_us: 100..100 + random.within(1..80) * 100,
            late_permille: 0,
            late_us: 1..2,
            lost_permille: 0,
            twice_permille: if random.one_in(2) { random.within(1..60) } else { 0 },
        };
        Self {
            conditions,
            faults,
            faults_until_ms: end + if random.one_in(2) { 1 } else { random.within(500..2_000) },
            pace_ms: random.within(30..120),
            pbx_ms: 1..random.within(3..400),
            users: IDLE_USER,
            profile: Profile::Alone,
            seed,
            ..Self::of(seed, Profile::Mixed)
        }
    }
}

/// The voter of a simulated node.
struct Voter(Rc<Running>, Arc<LastingStore>, RunLog, Rc<Clocks>);

impl LocalVoter for Voter {
    fn name(&self) -> String {
        self.0.local.name().to_owned()
    }

    fn replica(&self) -> &Replica {
        &self.0.replica
    }

    async fn join(&self) -> Result<Records, CommitRefused> {
        self.0.join(self.1.clone(), &self.2).await
    }

    async fn set_time(&self, records: &Records) -> i64 {
        self.3.join(self.0.machine, records)
    }

    fn keep_time(&self) {
        self.3.at(self.0.machine).leave();
    }
}

/// Serves in one mode after the other, as `lyncpin serve` does, until the process must exit.
pub(super) async fn serve(running: &Rc<Running>, gateways: &Gateways, run_log: &RunLog) -> Stopped {
    let voter = Voter(
        running.clone(),
        Arc::new(LastingStore::new(running.replica.clone())),
        run_log.clone(),
        gateways.clocks.clone(),
    );
    let (machine, mut modes) = (running.machine, Modes::new(voter, gateways.clocks.right, CALL_READER));
    loop {
        let Ok((mode, records)) = modes.begin().await else { return Stopped::StoreClosed };
        log_line!(run_log, "node {machine} serves: {mode:?}");
        let (tasks, notices) = (Rc::new(LocalSet::new()), records.store().watch());
        gateways.tasks.borrow_mut().insert(machine, Rc::downgrade(&tasks));
        let until_over = async {
            let node = gateways.node(machine).expect("the gateway has been polled first");
            modes.serve(&node).await;
        };
        let serving = async {
            tokio::select! {
                biased;
                stopped = gateways.run(running, mode, records, notices) => Some(stopped),
                () = until_over => None,
            }
        };
        if let Some(stopped) = tasks.run_until(serving).await {
            return stopped;
        }
        gateways.remove(machine);
    }
}

impl World {
    fn mode(&self, machine: u64) -> ServingMode {
        match self.gateways.node(machine) {
            _ if self.machine(machine).borrow().is_paused() => ServingMode::Out,
            Some(node) if node.serves_alone => ServingMode::Alone,
            Some(node) if node.may_act() => ServingMode::Paired,
            _ => ServingMode::Out,
        }
    }

    /// Whether the balancer uses a node that is alone. It chooses as the example for HAProxy does.
    pub(super) fn is_used_alone(&self, machine: u64) -> bool {
        let passes = |machine: u64| match self.mode(machine) {
            ServingMode::Out => [false; 2],
            ServingMode::Paired => [true; 2],
            ServingMode::Alone => self.health_alone[machine as usize - 1].get(),
        };
        let ([ordinary, last_resort], other) = (passes(machine), passes(3 - machine));
        ordinary || (last_resort && !other[0] && (machine == 1 || !other[1]))
    }

    /// Records how a node serves. Each time that it is alone, sends it both health checks and a change of a record.
    pub(super) async fn observe(self: Rc<Self>, machine: u64) {
        let mut known = None;
        loop {
            let (node, mode) = (machine as u32, self.mode(machine));
            if known.replace(mode) != Some(mode) {
                self.notes.add(EntryKind::Alone(AloneSeen::Node { node, mode }));
                self.health_alone[machine as usize - 1].set([false; 2]);
                if let Some(alone) = self.gateways.node(machine).filter(|_| mode == ServingMode::Alone) {
                    let (key, was_accepted) = (MANUAL_USER.to_owned(), enters_user(&alone).await);
                    self.notes.add(EntryKind::Alone(AloneSeen::Edit { node, key, was_accepted }));
                    let passes = [self.passes(machine, "health").await, self.passes(machine, LAST_RESORT).await];
                    self.health_alone[machine as usize - 1].set(passes);
                    // The node may have rejoined between the observation and the check.
                    if self.gateways.node(machine).is_some_and(|now| Arc::ptr_eq(&now, &alone)) {
                        self.notes.add(EntryKind::Alone(AloneSeen::HealthCheck { node, has_passed: passes[0] }));
                    }
                }
            }
            sleep(LOOK).await;
        }
    }

    /// Lets a person work or be idle. After a BYE the person signs in again, also when the work has ended.
    pub(super) async fn live_with_lost_dialogs(self: Rc<Self>, person: Rc<Person>) {
        let until_ms = self.plan.faults_until_ms;
        if person.number == IDLE_USER {
            self.notes.add(EntryKind::Alone(AloneSeen::Idle { user: device(IDLE_USER) }));
            tokio::task::spawn_local(self.clone().call_idle_user(person.clone()));
        } else {
            person.clone().live(until_ms, self.plan.pace_ms).await;
        }
        let mut may_end = false;
        while self.run_log.now_ms() < until_ms + CONVERGENCE_MS {
            sleep(5 * LOOK).await;
            if !person.client.is_signed_in() {
                person.sign_in().await;
            } else if may_end {
                return;
            }
            may_end =
                self.run_log.now_ms() >= until_ms && !DATA.map(|node| self.mode(node)).contains(&ServingMode::Alone);
        }
    }

    async fn call_idle_user(self: Rc<Self>, person: Rc<Person>) {
        let (mut since, mut before) = (Instant::now(), [ServingMode::Out; 2]);
        while since.elapsed() < CALLED_AFTER {
            sleep(LOOK).await;
            let now = DATA.map(|node| self.mode(node));
            // A node that stops serving alone begins a new outage for its users, even if the other node is alone, too.
            let has_left = std::iter::zip(before, now).any(|change| change == (ServingMode::Alone, ServingMode::Out));
            if has_left || !is_last_resort(now) {
                since = Instant::now();
            }
            before = now;
        }
        self.pbx.ring(device(IDLE_USER));
        let has_seen = person.client.until(SEEN_WITHIN, |view| view.calls().first().map(drop)).await.is_some();
        self.notes.add(EntryKind::Alone(AloneSeen::Called { user: device(IDLE_USER), has_seen }));
    }

    async fn passes(&self, machine: u64, user: &str) -> bool {
        let (mut near, far) = duplex(4_096);
        self.accept(machine, far);
        let asking = async {
            near.write_all(lyncpin_lab::balancer::health_check(user).as_bytes()).await?;
            let mut status = [0; 12];
            near.read_exact(&mut status).await.map(|_| &status == b"SIP/2.0 200 ")
        };
        matches!(timeout(Duration::from_millis(500), asking).await, Ok(Ok(true)))
    }

    /// Compares each client's dialog with the replicated sessions of its user.
    pub(super) async fn count_sessions(&self) {
        sleep(SETTLED).await;
        let Some(node) = self.gateways.node(DATA[0]) else { return };
        let stored: Vec<Session> = node.records.load_all(record::PREFIX).flatten().map(|loaded| loaded.value).collect();
        for person in &self.people {
            let (user, dialog) = (device(person.number), person.client.remote_tag().unwrap_or_default());
            let own = stored.iter().filter(|session| session.appearance.device == user);
            let sessions = own.map(|session| session.id.to_string()).collect();
            self.notes.add(EntryKind::Alone(AloneSeen::Sessions { user, dialog, sessions }));
        }
    }
}

async fn enters_user(node: &Arc<Node>) -> bool {
    let (writer, key, body) = (node.records.incarnation(), MANUAL_USER.into(), vec![0].into());
    let changes = vec![Change::Put { writer, key, expected: 0, claims: Claims::default(), body }];
    matches!(node.records.store().propose(Command::Batch { changes }).await, Ok(Reply::Applied { .. }))
}

/// The actors of a node that is alone have no other node.
pub(super) fn in_mode(mode: Mode, node: Node) -> Node {
    match mode {
        Mode::Paired => node,
        Mode::Alone => Node { peers: None, serves_alone: true, ..node },
    }
}
