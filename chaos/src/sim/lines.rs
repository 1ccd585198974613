//! Runs with the witness at another site, behind any line that docs/install/sizing.md allows. The manual then promises
//! that the pair survives the loss of a node (I29), also with idle users, and after the witness has missed an import.

use std::rc::Rc;
use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_cluster::{Change, Claims, Command, FencedStore};
use lyncpin_protocol::csta::Service;
use tokio::time::{sleep, timeout};

use super::net::{Conditions, LineSpeed};
use super::plan::{DATA, Fault, Plan, Planned, Profile};
use super::random::Random;
use super::run::World;
use super::users::{Machines, Person};

/// By then the pair is founded, and its users have signed in.
const CALM_AT_MS: u64 = 2_000;
const IMPORT_MS: u64 = 2_000;
const IMPORT_KB: u64 = 800;
/// The witness must use a third of its line.
const CATCH_UP_FACTOR: u64 = 3;
const TAKEOVER_MS: u64 = 2_500;
/// For this long after the takeover, the other node must keep its lease.
const OBSERVED_MS: u64 = 1_000;
const LOOK_MS: u64 = 10;
const ANSWER_MS: u64 = 1_500;

impl Plan {
    pub(super) fn between_sites(seed: u64) -> Self {
        let mut random = Random::new(seed ^ 0x11_4e5);
        let mut far = || LineSpeed {
            round_trip_ms: random.within(5..120).min(100),
            kbit_per_s: *random.pick(&[2_000, 2_000, 10_000, 100_000]),
        };
        let mut lines = vec![((1, 3), far()), ((2, 3), far())];
        lines.push(((1, 2), LineSpeed { round_trip_ms: random.within(0..10), kbit_per_s: 100_000 }));
        let mut at_ms = CALM_AT_MS + random.within(0..500);
        let mut faults = Vec::new();
        if seed.is_multiple_of(3) {
            let import = Fault::Import { records: *random.pick(&[4, 50]) };
            faults.extend([Fault::Kill { node: 3 }, import].map(|fault| Planned { at_ms, lasts_ms: IMPORT_MS, fault }));
            let slowest = lines[0].1.kbit_per_s.min(lines[1].1.kbit_per_s);
            at_ms += IMPORT_MS + CALM_AT_MS + CATCH_UP_FACTOR * IMPORT_KB * 8_000 / slowest;
        }
        let lasts_ms = TAKEOVER_MS + OBSERVED_MS + ANSWER_MS;
        faults.push(Planned { at_ms, lasts_ms, fault: Fault::PowerCut { node: *random.pick(&DATA) } });
        let (late_permille, late_us, lost_permille, twice_permille) = (0, 1..2, 0, 0);
        Self {
            profile: Profile::Lines,
            conditions: Conditions { delay_us: 0..1, late_permille, late_us, lost_permille, twice_permille },
            lines,
            are_users_idle: seed % 4 != 1,
            faults,
            faults_until_ms: at_ms + lasts_ms,
            lan_timers: false,
            pace_ms: 100,
            pbx_ms: 1..20,
            ..Self::of(seed, Profile::Mixed)
        }
    }

    /// From then on, users and writers do nothing.
    pub(super) fn idle_from_ms(&self) -> u64 {
        if self.are_users_idle { CALM_AT_MS / 2 } else { self.faults_until_ms }
    }
}

impl World {
    /// Writes `IMPORT_KB` as this many records.
    pub(super) async fn import(&self, records: u64) {
        let writing = self.machine(1).borrow().request(move |running| async move {
            for number in 0..records {
                let (writer, key) = (running.incarnation.get()?, format!("import/{number}").into());
                let body = vec![7; (IMPORT_KB * 1_000 / records) as usize].into();
                let changes = vec![Change::Put { writer, key, expected: 0, claims: Claims::default(), body }];
                running.replica.propose(Command::Batch { changes }).await.ok()?;
            }
            Some(())
        });
        if writing.await.flatten().is_none() {
            self.violates("I29", "the import failed without the witness".to_owned());
        }
    }

    pub(super) async fn check_survival(self: Rc<Self>) {
        let Some(&Planned { at_ms, fault: Fault::PowerCut { node }, .. }) = self.plan.faults.last() else { return };
        sleep(Duration::from_millis(at_ms + TAKEOVER_MS)).await;
        for _ in 0..OBSERVED_MS / LOOK_MS {
            if !self.is_healthy(3 - node) {
                let ms = self.run_log.now_ms() - at_ms;
                return self.violates("I29", format!("{ms} ms after the loss of node {node}, the other is not ready"));
            }
            sleep(Duration::from_millis(LOOK_MS)).await;
        }
        let is_served = async |person: &Rc<Person>| {
            let command = person.client.invoke(Service::SetDoNotDisturb { device: person.client.line(), on: false });
            matches!(timeout(Duration::from_millis(ANSWER_MS), command).await, Ok(Ok(reply)) if reply.is_done())
        };
        if join_all(self.people.iter().map(is_served)).await.contains(&false) {
            self.violates("I29", format!("after the loss of node {node}, a user's command was not carried out"));
        }
    }
}
