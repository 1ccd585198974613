//! Runs in which stores go back in time, or a replaced machine is switched on again.

use std::rc::Rc;
use std::time::Duration;

use lyncpin_cluster::voter_states::ExclusionReason;
use openraft::async_runtime::WatchReceiver;
use tokio::time::sleep;

use super::net::Conditions;
use super::plan::{ALL, DATA, Fault, Plan, Planned, Profile};
use super::random::Random;
use super::run::World;
use super::run_log::log_line;

/// By then the other voters have elected a leader and committed entries, or a new voter has joined.
const SETTLED: Duration = Duration::from_millis(2_000);
/// The simulated network has no refusals, only silence. So a former member waits three leases for the others' votes.
const UNANSWERED_START: Duration = Duration::from_millis(900);

impl Plan {
    /// One of four accidents, by the seed. Later one more machine is killed, which the pair must survive again.
    pub(super) fn with_a_revert(seed: u64) -> Self {
        let mut random = Random::new(seed ^ 0x7e_7e47);
        let mut plan = Self { profile: Profile::Reverts, faults_until_ms: 10_000, ..Self::of(seed, Profile::Mixed) };
        let node = *random.pick(&ALL);
        let fault = match seed % 4 {
            1 => Fault::Reverted { node },
            2 => Fault::OthersReverted { node, is_off: false },
            3 => Fault::OthersReverted { node, is_off: true },
            _ => Fault::ReplacedReturns { node },
        };
        // If the only current voter is not reached in time, the reverted ones continue without its entries.
        plan.conditions = Conditions { late_permille: 0, lost_permille: 0, ..plan.conditions };
        plan.faults = vec![
            Planned { at_ms: random.within(800..1_500), lasts_ms: random.within(800..1_500), fault },
            Planned { at_ms: 8_500, lasts_ms: 1_000, fault: Fault::Kill { node: *random.pick(&DATA) } },
        ];
        plan
    }

    /// Whether the cluster must lose acknowledged changes. Then it only has to become healthy, and to save them.
    pub(super) fn loses_changes(&self) -> bool {
        self.faults.iter().any(|planned| matches!(planned.fault, Fault::OthersReverted { is_off: true, .. }))
    }
}

impl World {
    /// Admits new voters also during the faults, as the nodes do.
    pub(super) async fn admit_voters(self: Rc<Self>) {
        while self.run_log.now_ms() < self.plan.faults_until_ms {
            sleep(Duration::from_millis(100)).await;
            self.replace_voters().await;
        }
    }

    /// Copies these stores, and puts the copies back after `lasts`. Meanwhile `off` is switched off.
    pub(super) async fn revert(&self, nodes: &[u64], off: Option<u64>, lasts: Duration) {
        let copies: Vec<_> = nodes.iter().map(|node| self.machine(*node).borrow().copy()).collect();
        sleep(lasts).await;
        // An entry that only the reverted voters have is lost, whatever they do.
        while off.is_none() && !self.is_kept_without(nodes) {
            sleep(Duration::from_millis(1)).await;
        }
        nodes.iter().copied().chain(off).for_each(|node| self.stop(node));
        for (node, copy) in nodes.iter().zip(copies) {
            log_line!(self.run_log, "the store of node {node} goes back in time");
            let mut machine = self.machine(*node).borrow_mut();
            machine.put_back(copy);
            machine.start();
        }
        let Some(off) = off else { return };
        sleep(SETTLED).await;
        self.machine(off).borrow_mut().start();
        sleep(SETTLED).await;
        if self.machine(off).borrow().exclusion_reason != Some(ExclusionReason::Diverged) {
            self.violates("I9", format!("node {off} had the only copy of committed entries, and has not saved it"));
        }
    }

    /// Whether another voter has every entry that these have applied.
    fn is_kept_without(&self, nodes: &[u64]) -> bool {
        let metrics = |node: &u64| {
            let running = self.machine(*node).borrow().running()?;
            Some(running.replica.raft().metrics().borrow_watched().clone())
        };
        let applied = nodes.iter().filter_map(metrics).filter_map(|of| Some(of.last_applied?.index)).max();
        ALL.iter().filter(|node| !nodes.contains(node)).filter_map(metrics).any(|of| of.last_log_index >= applied)
    }

    /// The network has one place for each node. So the new machine is off while the old one runs.
    pub(super) async fn return_after_replacement(&self, node: u64, lasts: Duration) {
        self.stop(node);
        let old = self.machine(node).borrow().copy();
        {
            let mut machine = self.machine(node).borrow_mut();
            machine.replace_store();
            machine.voter.address = format!("spare-{node}");
            machine.start();
        }
        sleep(SETTLED).await;
        self.stop(node);
        let new = self.machine(node).borrow().copy();
        log_line!(self.run_log, "the former node {node} is switched on");
        self.machine(node).borrow_mut().put_back(old);
        self.machine(node).borrow_mut().start();
        sleep(UNANSWERED_START + lasts).await;
        if self.machine(node).borrow().exclusion_reason != Some(ExclusionReason::Replaced) {
            self.violates("I5", format!("the former node {node} was replaced, and has not stopped"));
        }
        self.stop(node);
        self.machine(node).borrow_mut().put_back(new);
        self.machine(node).borrow_mut().start();
    }
}
