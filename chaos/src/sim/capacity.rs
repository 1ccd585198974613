//! The runs of [`Profile::Capacity`]: a PBX of limited speed needs seconds to monitor all phones, as a real one does at a
//! large site. A few users dial, and the others only get calls.

use std::rc::Rc;
use std::time::Duration;

use tokio::time::sleep;

use super::net::Conditions;
use super::pbx::RestartNotice;
use super::plan::{DATA, Fault, Plan, Planned, Profile};
use super::random::{self, Random};
use super::run::World;
use super::users::{Person, device};

/// The first users of a run give commands.
pub const DIALLING_USERS: u64 = 3;
/// By then all users have signed in, and the limit begins.
const CALM_AT_MS: u64 = 2_500;
/// Each fault is given the time for this many requests for each phone.
pub const REQUESTS_PER_PHONE: u64 = 3;
const CALLS_PER_S: u64 = 4;
/// The rate of every sixth run, at which some calls begin within the short pause of a moving session.
const RUSH_CALLS_PER_S: u64 = 40;
const RINGS_MS: std::ops::Range<u64> = 600..2_000;

impl Plan {
    /// Every second seed begins with a planned move, which I31 judges.
    pub(super) fn at_a_limited_pbx(seed: u64) -> Self {
        let mut random = Random::new(seed ^ 0xca9_ac17);
        let users = random.within(30..70);
        let requests_per_s = *random.pick(&[25, 25, 40, 40, 100, 200]);
        let recovery_ms = 1_000 + users * REQUESTS_PER_PHONE * 1_000 / u64::from(requests_per_s);
        let mut faults = Vec::new();
        let mut at_ms = CALM_AT_MS + random.within(500..2_500);
        for nth in 0..2 {
            let node = *random.pick(&DATA);
            let lasts_ms = random.within(100..1_500);
            let is_planned = nth == 0 && seed.is_multiple_of(2);
            let together = match random.within(0..8) {
                _ if is_planned => vec![Fault::Switchover],
                0..=1 => vec![Fault::Switchover],
                2..=4 => vec![Fault::PbxRestart { notice: *random.pick(&RestartNotice::ALL) }],
                5 => vec![Fault::Kill { node }],
                6 => vec![Fault::LinkLost { node }],
                _ => vec![Fault::LinkLost { node: 1 }, Fault::LinkLost { node: 2 }],
            };
            for fault in together {
                faults.push(Planned { at_ms, lasts_ms, fault });
            }
            // Sometimes the second fault interrupts the recovery from the first.
            at_ms += lasts_ms + if nth == 0 && random.one_in(3) { random.within(1..1_000) } else { recovery_ms };
        }
        let limit = Fault::PbxLimit { requests_per_s };
        faults.insert(0, Planned { at_ms: CALM_AT_MS, lasts_ms: at_ms - CALM_AT_MS, fault: limit });
        Self {
            profile: Profile::Capacity,
            conditions: Conditions {
                delay_us: 100..3_000,
                late_permille: 0,
                late_us: 1..2,
                lost_permille: 0,
                twice_permille: 0,
            },
            faults,
            faults_until_ms: at_ms + 100,
            pace_ms: 400,
            pbx_ms: 1..random.within(3..40),
            users,
            ..Self::of(seed, Profile::Lease)
        }
    }
}

impl World {
    /// Signs in, and gets calls without answering. The last one rings until the run ends, so I4 fails if the phone's
    /// monitor never returns.
    pub(super) async fn get_calls(self: Rc<Self>, person: Rc<Person>) {
        let until_ms = self.plan.faults_until_ms;
        let phone = device(person.number);
        while self.run_log.now_ms() < until_ms && !person.sign_in().await {}
        let calls_per_s = if self.plan.seed % 6 == 4 { RUSH_CALLS_PER_S } else { CALLS_PER_S };
        let mean_pause_ms = self.plan.users * 1_000 / calls_per_s;
        loop {
            let pause_ms = random::within(1..2 * mean_pause_ms);
            let rings_ms = random::within(RINGS_MS);
            if self.run_log.now_ms() + pause_ms + rings_ms >= until_ms {
                break;
            }
            sleep(Duration::from_millis(pause_ms)).await;
            self.pbx.ring(phone.clone());
            sleep(Duration::from_millis(rings_ms)).await;
            self.pbx.hang_up(phone.clone());
        }
        sleep(Duration::from_millis(until_ms.saturating_sub(self.run_log.now_ms()))).await;
        self.pbx.ring(phone);
    }
}
