//! Runs in which the disks are slow.

use std::time::Duration;

use tokio::time::sleep;

use super::net::Conditions;
use super::plan::{ALL, DATA, Fault, Plan, Planned, Profile};
use super::random::Random;
use super::run::World;

impl Plan {
    /// For even seeds the disks are the only fault, for 15 s: no node may be fenced. For odd seeds they are slow
    /// during a power cut and the faults of [`Profile::Mixed`]: elections and takeovers must stay safe.
    pub(super) fn on_slow_disks(seed: u64) -> Self {
        let mut random = Random::new(seed ^ 0xd1_5c5);
        let mut plan = Self { profile: Profile::Disks, ..Self::of(seed, Profile::Mixed) };
        plan.disk_us = plan.disk_us.max(200);
        let only = random.one_in(3).then(|| *random.pick(&ALL));
        let (at_ms, sync_ms) = if seed.is_multiple_of(2) {
            let (late_permille, lost_permille) = (0, 0);
            plan.conditions = Conditions { late_permille, lost_permille, ..plan.conditions };
            plan.faults_until_ms = 16_500;
            let cut =
                |node| Planned { at_ms: random.within(1_500..9_000), lasts_ms: 10, fault: Fault::CutLog { node } };
            plan.faults = ALL.map(cut).to_vec();
            (1_500, random.within(300..1_000))
        } else {
            let fault = Fault::PowerCut { node: *random.pick(&DATA) };
            plan.faults.push(Planned { at_ms: random.within(1_500..2_500), lasts_ms: 600, fault });
            (random.within(0..1_500), random.within(60..500))
        };
        plan.faults.push(Planned { at_ms, lasts_ms: plan.faults_until_ms, fault: Fault::SlowDisks { only, sync_ms } });
        plan.faults.sort_by_key(|planned| planned.at_ms);
        plan
    }
}

impl World {
    pub(super) async fn slow_disks(&self, only: Option<u64>, sync_ms: u64, lasts: Duration) {
        let set = |delay| {
            let slow = ALL.into_iter().filter(|node| only.is_none_or(|only| only == *node));
            slow.for_each(|node| self.machine(node).borrow().disk.delay_syncs(delay));
        };
        set(Duration::from_millis(sync_ms));
        sleep(lasts).await;
        set(Duration::ZERO);
    }
}
