//! Faults of the links to the PBX, and the plan of [`Profile::Links`].

use std::time::Duration;

use tokio::time::{sleep, timeout};

use super::net::Conditions;
use super::pbx::{Route, Way};
use super::plan::{DATA, Fault, Plan, Planned, Profile, SERVERS, nodes};
use super::random::{self, Random};
use super::run::World;
use crate::fault::Kind;

impl Plan {
    /// One long fault of the links. In every third run, another fault hits a node while its sessions move.
    pub(super) fn without_a_link(seed: u64) -> Self {
        let mut random = Random::new(seed ^ 0x11_4c5);
        let (node, at_ms) = (*random.pick(&DATA), random.within(1_500..2_000));
        let (fault, lasts_ms, moves_after_ms) = match random.within(0..6) {
            0..=1 => (Fault::LinkLost { node }, 6_000, 950..1_250),
            2..=3 => (Fault::LinkSilent { node }, 16_000, 4_400..5_000),
            4 => (Fault::LinkFlaps { node }, 9_000, 950..1_250),
            _ => (Fault::LinksFlapInTurn { node }, 12_000, 950..1_250),
        };
        let mut faults = vec![Planned { at_ms, lasts_ms, fault }];
        if random.one_in(3) {
            let (hit, other) = (*random.pick(&DATA), 3 - node);
            let fault = *random.pick(&[
                Fault::Kill { node: hit },
                Fault::Pause { node: hit },
                Fault::Hold { from: hit, to: 3 - hit },
                Fault::Switchover,
                Fault::LinkLost { node: other },
                Fault::LinkSilent { node: other },
            ]);
            let at_ms = at_ms + random.within(moves_after_ms);
            faults.push(Planned { at_ms, lasts_ms: random.within(100..3_000), fault });
        }
        let (late_permille, late_us, lost_permille, twice_permille) = (0, 1..2, 0, 0);
        Self {
            profile: Profile::Links,
            conditions: Conditions { delay_us: 100..3_000, late_permille, late_us, lost_permille, twice_permille },
            faults,
            faults_until_ms: at_ms + lasts_ms + 100,
            pace_ms: random.within(60..150),
            pbx_ms: 1..random.within(3..80),
            leaves_permille: if random.one_in(2) { 50 } else { 0 },
            ..Self::of(seed, Profile::Lease)
        }
    }
}

impl World {
    /// The way from `node` to a PBX with one server is like this for a time.
    pub(super) async fn break_link(&self, node: u64, way: Way, lasts: Duration) {
        self.break_server(SERVERS[0], Some(node), way, lasts).await;
    }

    /// The way to `server` is like this for a time, from `only` this node or from both.
    pub(super) async fn break_server(&self, server: u64, only: Option<u64>, way: Way, lasts: Duration) {
        self.set_ways(server, only, way);
        sleep(lasts).await;
        self.set_ways(server, only, Way::Open);
    }

    fn set_ways(&self, server: u64, only: Option<u64>, way: Way) {
        for machine in nodes(only) {
            self.pbx.set_way(Route { machine, server }, way);
        }
    }

    pub(super) async fn flap(&self, kind: Kind, first: u64, lasts: Duration) {
        let (least_ms, most_ms) = kind.flap_ms();
        let pause = || Duration::from_millis(random::within(least_ms..most_ms));
        let flapping = async {
            loop {
                self.break_link(first, Way::Refused, pause()).await;
                match kind {
                    Kind::LinksFlapInTurn => self.break_link(3 - first, Way::Refused, pause()).await,
                    _ => sleep(pause()).await,
                }
            }
        };
        // Err: always, at the end of the fault.
        let _: Result<(), _> = timeout(lasts, flapping).await;
        self.set_ways(SERVERS[0], None, Way::Open);
    }
}
