//! Whether a voter can store. Heartbeats do not prove that: they are small, and wait for no disk.
//!
//! A voter turns a partial failure into a cut of its connections. Leases, elections, fencing and serving alone then
//! work as after any cut. A cut is always safe, so a wrong judgement costs a takeover and no data.
//!
//! | failure | the voter exchanges no entries, heartbeats or votes with | until |
//! |---|---|---|
//! | its large messages do not reach a voter, and small ones do | that voter | a large one arrives |
//! | its disk hangs | any voter | a sync takes a normal time |
//! | its entries wait and none is applied, for any other reason | see [`Health::sends`] and [`Health::accepts`] | one is applied |
//!
//! `replica/probes.rs` takes the measurements.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::mutant::{Mutant, mutant};
use crate::record::Body;

/// Time limit of one probe, as of an append.
pub const PROBE_TIMEOUT: Duration = Duration::from_secs(2);
/// A leader's commits have stalled after this time. The slowest disks that count as working need 5 s for one.
pub(crate) const LEADER_STALLS: Duration = Duration::from_secs(9);
/// Later than its leader, which must give way first if it is the cause.
const FOLLOWER_STALLS: Duration = Duration::from_secs(11);
/// A stalled follower refuses appends for this long, then accepts them for as long. It outlasts every lease.
const REFUSAL_S: u64 = 2;
/// A voter that answers probes replaces its report within this time.
const REPORT_LASTS: Duration = Duration::from_secs(10);
/// A voter is reported as silent after this time without an answer.
const SILENT_AFTER: Duration = Duration::from_secs(4);

/// Why a voter cannot store, whichever other voter it reaches.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Obstacle {
    DiskHangs,
    /// A write has failed, as on a full disk.
    DiskFails,
    /// Entries wait, and none is applied.
    Stalled,
}

/// A voter's findings about its own health.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    pub obstacle: Option<Obstacle>,
    /// The voters that receive its small messages, but not its large ones.
    pub unreached: BTreeSet<u64>,
    /// The voters that receive none of its messages, although they answer the voter that shows this report.
    pub silent: BTreeSet<u64>,
    /// The voters that are too far away for its pace, each with the round trip.
    pub distant: BTreeMap<u64, Duration>,
}

/// A request that tests the way to another voter. Any answer proves that it has arrived, also a refusal.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Probe {
    pub(crate) report: Report,
    pub(crate) padding: Body,
}

impl Probe {
    /// Whether it fills a packet of any network.
    pub fn is_large(&self) -> bool {
        !self.padding.is_empty()
    }
}

/// One voter's findings, and the reports of the others.
#[derive(Debug, Default)]
pub(crate) struct Health {
    state: Mutex<State>,
    /// Follows `state`. It is read before each effect, so it takes no lock.
    has_obstacle: AtomicBool,
}

#[derive(Debug, Default)]
struct State {
    disk: Option<Obstacle>,
    is_stalled: bool,
    /// How long entries have waited under the present leader.
    waited: Duration,
    /// The voters that large messages do not reach, and whether small ones still do.
    lossy: BTreeMap<u64, bool>,
    /// Whether each other voter answers any probe, and since when that is so.
    answers: BTreeMap<u64, (bool, Instant)>,
    distant: BTreeMap<u64, Duration>,
    /// The last report of each other voter, and its arrival.
    reports: BTreeMap<u64, (Report, Instant)>,
    /// The voter whose node was last fenced for its silence, and until when it gets no heartbeats.
    paused: Option<(u64, Instant)>,
}

impl State {
    fn obstacle(&self) -> Option<Obstacle> {
        self.disk.or(self.is_stalled.then_some(Obstacle::Stalled))
    }

    fn set_answers(&mut self, voter: u64, answers: bool) {
        if self.answers.get(&voter).is_none_or(|(before, _)| *before != answers) {
            self.answers.insert(voter, (answers, Instant::now()));
        }
    }

    /// Whether this voter has answered for so long that every report from before its return is replaced.
    fn is_steady(&self, voter: u64) -> bool {
        self.answers.get(&voter).is_some_and(|(answers, since)| *answers && since.elapsed() >= REPORT_LASTS)
    }

    fn is_cut_from(&self, voter: u64) -> bool {
        self.disk.is_some() || self.lossy.contains_key(&voter)
    }
}

impl Health {
    pub fn can_store(&self) -> bool {
        !self.has_obstacle.load(Ordering::Acquire) || mutant(Mutant::HeartbeatsSuffice)
    }

    /// Whether this voter sends a message of consensus to that one. A stalled leader sends no heartbeats, so the
    /// others elect a new one. It still sends entries, because only a commit ends the stall.
    pub fn sends(&self, to: u64, is_heartbeat: bool) -> bool {
        let state = self.state.lock();
        let gives_way = is_heartbeat && state.waited >= LEADER_STALLS;
        let is_paused = is_heartbeat && state.paused.is_some_and(|(id, until)| id == to && Instant::now() < until);
        !(state.is_cut_from(to) || gives_way || is_paused) || mutant(Mutant::HeartbeatsSuffice)
    }

    /// Sends no heartbeats to this voter for a time.
    pub fn pause_heartbeats(&self, to: u64, pause: Duration) {
        self.state.lock().paused = Some((to, Instant::now() + pause));
    }

    /// Whether this voter answers a message of consensus from that one. A stalled follower refuses appends half of the
    /// time: its leader fences it, and it can still catch up.
    pub fn accepts(&self, from: u64, is_append: bool) -> bool {
        let state = self.state.lock();
        let stalled_for = state.waited.checked_sub(FOLLOWER_STALLS);
        let gives_way = is_append && stalled_for.is_some_and(|time| (time.as_secs() / REFUSAL_S).is_multiple_of(2));
        !(state.is_cut_from(from) || gives_way) || mutant(Mutant::HeartbeatsSuffice)
    }

    pub fn obstacle(&self) -> Option<Obstacle> {
        self.state.lock().obstacle()
    }

    pub fn set_disk(&self, obstacle: Option<Obstacle>) {
        self.change(|state| state.disk = obstacle);
    }

    /// Entries have waited for this long under the present leader. A stall lasts until [`Health::end_stall`].
    pub fn set_waited(&self, waited: Duration, is_leader: bool) {
        self.change(|state| {
            state.waited = waited;
            state.is_stalled |= waited >= if is_leader { LEADER_STALLS } else { FOLLOWER_STALLS };
        });
    }

    pub fn end_stall(&self) {
        self.change(|state| {
            state.waited = Duration::ZERO;
            state.is_stalled = false;
        });
    }

    fn change(&self, change: impl FnOnce(&mut State)) {
        let mut state = self.state.lock();
        let before = state.obstacle();
        change(&mut state);
        self.has_obstacle.store(state.obstacle().is_some(), Ordering::Release);
        match state.obstacle() {
            now if now == before => {}
            Some(reason) => tracing::error!(?reason, "this voter cannot store, and gives up its lease: see the status"),
            None => tracing::info!("this voter can store again"),
        }
    }

    pub fn is_lossy(&self, voter: u64) -> bool {
        self.state.lock().lossy.contains_key(&voter)
    }

    /// Small messages have reached this voter for some seconds, and no large one.
    pub fn set_lossy(&self, voter: u64) {
        let mut state = self.state.lock();
        state.set_answers(voter, true);
        if state.lossy.insert(voter, true).is_none() {
            tracing::error!(node = voter, "large packets to this voter are lost, so it is cut off: check the MTU");
        }
    }

    /// No message has reached this voter. Only its obstacle is kept: that may be why it has exited.
    pub fn set_silent(&self, voter: u64) {
        let mut state = self.state.lock();
        state.set_answers(voter, false);
        state.lossy.entry(voter).and_modify(|answers| *answers = false);
        state.reports.entry(voter).and_modify(|(report, _)| {
            report.unreached.clear();
            report.distant.clear();
        });
    }

    /// A large message has reached this voter.
    pub fn set_reached(&self, voter: u64) {
        let mut state = self.state.lock();
        state.set_answers(voter, true);
        if state.lossy.remove(&voter).is_some() {
            tracing::info!(node = voter, "large packets reach this voter again");
        }
        state.reports.retain(|from, (_, arrived)| *from != voter || arrived.elapsed() < REPORT_LASTS);
    }

    /// `None`: this voter is near enough, or does not answer.
    pub fn set_distant(&self, voter: u64, round_trip: Option<Duration>) {
        let distant = &mut self.state.lock().distant;
        distant.remove(&voter);
        distant.extend(round_trip.map(|time| (voter, time)));
    }

    /// Forgets the voters that are no longer members.
    pub fn keep_only(&self, voters: &BTreeSet<u64>) {
        let mut state = self.state.lock();
        state.lossy.retain(|voter, _| voters.contains(voter));
        state.distant.retain(|voter, _| voters.contains(voter));
        state.answers.retain(|voter, _| voters.contains(voter));
        state.reports.retain(|voter, _| voters.contains(voter));
    }

    /// The report for the other voters. Each removes the silent voters that do not answer it either.
    pub fn report(&self) -> Report {
        let state = self.state.lock();
        let unreached = state.lossy.iter().filter(|(_, answers)| **answers).map(|(voter, _)| *voter).collect();
        let silent = state.answers.iter().filter(|(_, (answers, since))| !answers && since.elapsed() >= SILENT_AFTER);
        let silent = silent.map(|(voter, _)| *voter).collect();
        Report { obstacle: state.obstacle(), unreached, silent, distant: state.distant.clone() }
    }

    pub fn receive(&self, from: u64, report: Report) {
        self.state.lock().reports.insert(from, (report, Instant::now()));
    }

    /// The report of this voter, which has the id `own`, and the last one of each other voter.
    pub fn reports(&self, own: u64) -> BTreeMap<u64, Report> {
        let mut reports = BTreeMap::from([(own, self.report())]);
        let state = self.state.lock();
        reports.extend(state.reports.iter().map(|(voter, (report, _))| (*voter, report.clone())));
        for (from, report) in &mut reports {
            report.silent.retain(|to| state.is_steady(*from) && state.is_steady(*to));
        }
        reports
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    /// The leader's messages arrive, so nothing else shows that its loss would leave no quorum.
    #[tokio::test(start_paused = true)]
    async fn a_leader_shows_followers_that_miss_each_other_but_not_one_that_is_down_or_just_back() {
        let (leader, follower) = (Health::default(), Health::default());
        let silent = || {
            leader.receive(2, follower.report());
            Vec::from_iter(leader.reports(1)[&2].silent.clone())
        };
        leader.set_reached(2);
        leader.set_reached(3);
        advance(REPORT_LASTS).await;
        follower.set_silent(3);
        assert_eq!(silent(), [0; 0], "one lost probe decides nothing");
        advance(SILENT_AFTER).await;
        follower.set_silent(3);
        assert_eq!(silent(), [3]);
        leader.set_silent(3);
        assert_eq!(silent(), [0; 0], "it is down");
        leader.set_reached(3);
        assert_eq!(silent(), [0; 0], "it is just back");
        advance(REPORT_LASTS).await;
        assert_eq!(silent(), [3]);
        follower.set_reached(3);
        assert_eq!(silent(), [0; 0]);
    }
}
