//! Causes and repairs the faults of a run.

use std::rc::Rc;
use std::time::Duration;

use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_cluster::wire::StopNotice;
use lyncpin_node::actor::failover::switchover;
use tokio::task::spawn_local;
use tokio::time::sleep;

use super::host::voter;
use super::pbx::Way;
use super::plan::{ALL, DATA, Fault, Planned, nodes};
use super::random;
use super::run::{CONVERGENCE_MS, World};
use super::run_log::log_line;
use crate::fault::Kind;
use crate::history::{EntryKind, FaultChange};

impl Fault {
    /// The fault's name in live runs, and the nodes it hits; `None`: it is not visible from outside.
    fn kind(self) -> Option<(Kind, Vec<u32>)> {
        let (kind, nodes) = match self {
            Self::Kill { node } => (Kind::Kill, vec![node]),
            Self::PowerCut { node } => (Kind::PowerCutOne, vec![node]),
            Self::Blackout => (Kind::PowerCutAll, ALL.to_vec()),
            Self::Pause { node } => (Kind::Pause, vec![node]),
            Self::CutOneWay { from, to } => (Kind::CutOneWay, vec![from, to]),
            Self::Isolate { node } => (Kind::Isolate, vec![node]),
            Self::LargeLost { node, outward: true, inward: true } => (Kind::LargeLost, vec![node]),
            Self::LargeLost { node, .. } => (Kind::LargeLostOneWay, vec![node]),
            Self::HungDisk { node } => (Kind::NeededDiskHangs, vec![node]),
            Self::Hold { from, to } => (Kind::HoldOld, vec![from, to]),
            Self::HoldLeader => (Kind::HoldOld, DATA.to_vec()),
            Self::LyingDisk { node } => (Kind::FsyncLies, vec![node]),
            Self::SlowDisks { only, .. } => (Kind::DiskSlow, only.map_or(ALL.to_vec(), |node| vec![node])),
            Self::LostDisk { node } => (Kind::Wipe, vec![node]),
            Self::Reverted { node } | Self::ReplacedReturns { node } => (Kind::Revert, vec![node]),
            Self::OthersReverted { .. } => (Kind::Revert, ALL.to_vec()),
            Self::Switchover => (Kind::Switchover, DATA.to_vec()),
            Self::LinkLost { node } => (Kind::LinkRefused, vec![node]),
            Self::LinkSilent { node } => (Kind::LinkSilent, vec![node]),
            Self::LinkFlaps { node } => (Kind::LinkFlaps, vec![node]),
            Self::LinksFlapInTurn { .. } => (Kind::LinksFlapInTurn, DATA.to_vec()),
            Self::ServerCloses { only, .. } => (Kind::ServerCloses, nodes(only)),
            Self::ServerSilent { only, .. } => (Kind::ServerSilent, nodes(only)),
            Self::ServerDoesNotServe { .. } => (Kind::ServerDoesNotServe, DATA.to_vec()),
            Self::PbxLimit { .. } => (Kind::PbxSlow, DATA.to_vec()),
            Self::PbxRestart { .. } => (Kind::PbxRestart, DATA.to_vec()),
            Self::CutLog { .. } | Self::Import { .. } | Self::LeaderMoves => return None,
        };
        Some((kind, nodes.into_iter().map(|node| node as u32).collect()))
    }
}

/// Delay of a stop notice.
const STOP_NOTICE_US: std::ops::Range<u64> = 500..4_000;
/// How many of a thousand killed processes exit without a stop notice, because the process that
/// watched them was killed, too.
const SILENT_PERMILLE: u64 = 250;

impl World {
    /// Runs one fault from start to end. `number`: its number in the history.
    pub(super) async fn run_fault(self: Rc<Self>, number: u32, planned: Planned) {
        sleep(Duration::from_millis(planned.at_ms)).await;
        let lasts = Duration::from_millis(planned.lasts_ms.min(self.plan.faults_until_ms - planned.at_ms));
        let fault = planned.fault;
        if let Some(node) = fault.stops().filter(|node| !self.machine(*node).borrow().is_up()) {
            return log_line!(self.run_log, "skipped, node {node} is down: {fault}");
        }
        log_line!(self.run_log, "FAULT {fault} for {} ms", lasts.as_millis());
        let note = |change| {
            if let Some((name, nodes)) = fault.kind() {
                self.notes.add(EntryKind::Fault { fault: number, name, nodes, change });
            }
        };
        note(FaultChange::Began);
        self.clone().break_and_repair(fault, lasts).await;
        note(FaultChange::Healed);
        // A switchover can outlast the healing. I4 counts from its end, so it needs a comparison after that.
        if self.run_log.now_ms() > self.plan.faults_until_ms {
            self.compare(Duration::from_millis(CONVERGENCE_MS)).await;
        }
    }

    async fn break_and_repair(self: Rc<Self>, fault: Fault, lasts: Duration) {
        match fault {
            Fault::Kill { node } => self.kill(node),
            Fault::PowerCut { node } => self.cut_power(node),
            Fault::Blackout => {
                for node in ALL {
                    self.cut_power(node);
                }
            }
            Fault::Pause { node } => self.machine(node).borrow().pause(true),
            Fault::CutOneWay { from, to } => self.net.cut(from, to),
            Fault::Isolate { node } => {
                for (from, to) in self.ways(node) {
                    self.net.cut(from, to);
                }
            }
            Fault::LargeLost { node, outward, inward } => {
                let ways = self.ways(node).filter(|(from, _)| if *from == node { outward } else { inward });
                for (from, to) in ways {
                    self.net.lose_large(from, to);
                }
            }
            Fault::HungDisk { node } => return self.slow_disks(Some(node), lasts.as_millis() as u64, lasts).await,
            Fault::Hold { from, to } => self.net.hold(from, to),
            Fault::LyingDisk { node } => {
                self.machine(node).borrow().disk.lie(true);
                sleep(lasts).await;
                self.cut_power(node);
            }
            Fault::SlowDisks { only, sync_ms } => return self.slow_disks(only, sync_ms, lasts).await,
            Fault::LostDisk { node } => {
                self.stop(node);
                self.machine(node).borrow_mut().replace_store();
            }
            Fault::Reverted { node } => return self.revert(&[node], None, lasts).await,
            Fault::OthersReverted { node, is_off } => {
                let others: Vec<u64> = ALL.into_iter().filter(|other| *other != node).collect();
                return self.revert(&others, is_off.then_some(node), lasts).await;
            }
            Fault::ReplacedReturns { node } => return self.return_after_replacement(node, lasts).await,
            Fault::HoldLeader => {
                // This fault is for a data node that leads, not for the witness.
                let Some(leader) = self.leader().filter(|leader| DATA.contains(leader)) else { return };
                self.net.hold(leader, 3 - leader);
                sleep(lasts).await;
                return self.net.release(leader, 3 - leader);
            }
            Fault::LinkLost { node } => return self.break_link(node, Way::Refused, lasts).await,
            Fault::LinkSilent { node } => return self.break_link(node, Way::Silent, lasts).await,
            Fault::LinkFlaps { node } => return self.flap(Kind::LinkFlaps, node, lasts).await,
            Fault::LinksFlapInTurn { node } => return self.flap(Kind::LinksFlapInTurn, node, lasts).await,
            Fault::ServerCloses { server, only } => return self.break_server(server, only, Way::Refused, lasts).await,
            Fault::ServerSilent { server, only } => return self.break_server(server, only, Way::Silent, lasts).await,
            Fault::ServerDoesNotServe { server, defect } => return self.pbx.impair(server, defect, lasts).await,
            Fault::PbxLimit { requests_per_s } => self.pbx.limit_requests(requests_per_s),
            Fault::PbxRestart { notice } => return self.pbx.restart(notice, lasts).await,
            Fault::Import { records } => return self.import(records).await,
            Fault::Switchover => return self.switch_over().await,
            Fault::LeaderMoves => {
                self.move_leadership().await;
                return;
            }
            Fault::CutLog { node } => {
                let asked = self.machine(node).borrow().request(|running| async move {
                    // Err: it has stopped.
                    let _ = running.replica.raft().trigger().snapshot().await;
                });
                asked.await;
                return;
            }
        }
        sleep(lasts).await;
        log_line!(self.run_log, "over: {fault}");
        match fault {
            Fault::Pause { node } => self.machine(node).borrow().pause(false),
            Fault::CutOneWay { from, to } => self.net.repair(from, to),
            Fault::Isolate { node } | Fault::LargeLost { node, .. } => {
                for (from, to) in self.ways(node) {
                    self.net.repair(from, to);
                }
            }
            Fault::Hold { from, to } => self.net.release(from, to),
            Fault::PbxLimit { .. } => self.pbx.end_limit(),
            Fault::Blackout => {
                for machine in &self.machines {
                    machine.borrow_mut().start();
                }
            }
            other => {
                if let Some(node) = other.stops() {
                    self.machine(node).borrow_mut().start();
                }
            }
        }
    }

    /// Both directions between a node and each of the others.
    fn ways(&self, node: u64) -> impl Iterator<Item = (u64, u64)> + use<> {
        ALL.into_iter().filter(move |other| *other != node).flat_map(move |other| [(node, other), (other, node)])
    }

    /// Ends the process. Mostly its watcher reports that to the others; otherwise they wait for its lease to expire.
    fn kill(&self, node: u64) {
        let id = self.machine(node).borrow().id;
        let incarnation = self.machine(node).borrow().running().and_then(|running| running.incarnation.get());
        self.stop(node);
        if random::happens(SILENT_PERMILLE) {
            return log_line!(self.run_log, "node {node} exits without a stop notice");
        }
        for other in ALL.into_iter().filter(|other| *other != node) {
            if self.net.is_cut(node, other) || self.net.is_cut(other, node) {
                continue;
            }
            let Some(running) = self.machine(other).borrow().running() else { continue };
            let delay = Duration::from_micros(random::within(STOP_NOTICE_US));
            let stop_notices = running.stop_notices.clone();
            spawn_local(async move {
                sleep(delay).await;
                // Err: that node has stopped, too.
                let _ = stop_notices.try_send((id, StopNotice { incarnation }));
            });
        }
    }

    fn cut_power(&self, node: u64) {
        self.stop(node);
        let mut machine = self.machine(node).borrow_mut();
        let unsynced = machine.disk.unsynced();
        let lost = machine.disk.cut_power(random::within(0..unsynced as u64 + 1) as usize);
        machine.disk.lie(false);
        if lost > 0 && !mutant(Mutant::NoFsync) {
            log_line!(self.run_log, "node {node} lost {lost} acknowledged writes; it does not vote with that store");
            machine.replace_store();
        }
    }

    async fn switch_over(&self) {
        let Some((from, to)) = self.move_leadership().await else { return };
        let Some(node) = self.gateways.node(from) else { return };
        let trunk = self.gateways.trunks.as_ref().and_then(|trunks| trunks.of(from));
        let asked = self.machine(from).borrow().request(move |_| async move {
            // Err: there is no leader yet, and the sessions stay.
            let _ = node.records.store().catch_up().await;
            let moved = switchover::hand_over(&node, &voter(to).name, || true).await.moved;
            if let Some(trunk) = trunk {
                trunk.hand_over(&voter(to).name).await;
            }
            moved
        });
        let moved = asked.await;
        log_line!(self.run_log, "node {from} has switched over: {moved:?} sessions");
    }

    /// Returns the former leader and its successor.
    async fn move_leadership(&self) -> Option<(u64, u64)> {
        let leader = self.leader()?;
        let successor = if leader == 1 { 2 } else { 1 };
        let to = self.machine(successor).borrow().id;
        let asked = self.machine(leader).borrow().request(move |running| async move {
            // Err: it no longer leads.
            let _ = running.replica.raft().trigger().transfer_leader(to).await;
        });
        asked.await.map(|()| (leader, successor))
    }

    pub(super) fn heal(&self) {
        log_line!(self.run_log, "everything is healed");
        for from in ALL {
            for to in ALL {
                self.net.repair(from, to);
                self.net.release(from, to);
            }
        }
        self.net.stop_faults();
        self.pbx.stop_faults();
        self.gateways.hub.stop_faults();
        for machine in &self.machines {
            let mut machine = machine.borrow_mut();
            machine.disk.lie(false);
            machine.pause(false);
            machine.start();
        }
    }
}
