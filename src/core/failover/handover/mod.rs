//! Handover: when sessions leave a link, or a node, that cannot reach their phone system.
//!
//! One rule serves both: sessions leave what is lost, for what has answered since. They never move back by
//! themselves. Each node tracks the [`Reachability`] of each link, and of each whole phone system. While a phone system is lost
//! or unsteady, the node exchanges [`Report`]s with the other nodes.

use std::collections::BTreeMap;

use lyncpin_cluster::backoff::Backoff;
use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_protocol::id::Timestamp;
use serde::{Deserialize, Serialize};

use crate::link::Contact;

/// Sessions stay this long after a loss. A link that reconnects at once moves nothing.
const GRACE_MS: u64 = 1_000;
/// A link counts as silent if a heartbeat has had no answer for this time.
const SILENT_MS: u64 = 1_500;
/// A link whose sessions could move to another one sends a heartbeat after this time without a message. Together with
/// [`SILENT_MS`] it is shorter than the first hold-down, so an idle link whose answers are all late never takes sessions.
const IDLE_MS: u64 = 1_000;
/// Hold-down: after a loss, other links are preferred until this one has been back for this time. It doubles with each
/// further loss.
const HOLD: Backoff = Backoff { first_ms: 3_000, ceiling_ms: 60_000 };
/// Former losses do not count after this time without one.
const FORGOTTEN_MS: u64 = 120_000;
/// After its start, a node without any link is not ready for this time, whatever the other nodes report.
const FIRST_LINK_MS: u64 = 5_000;
/// After its start, a node that reaches some phone systems waits this long for the others.
const ALL_LINKS_MS: u64 = 30_000;

/// The name of a phone system; `None`: the default one.
pub type System = Option<String>;

/// How a node or a link reaches one phone system. All times are durations, so the nodes' clocks may differ.
///
/// ```text
///          a link is up and answers
///   Lost ───────────────────────────▶ Served (unsteady for `hold_ms`, then steady)
///     ▲                                 │
///     └── every link is down or silent ─┘
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Reachability {
    Lost {
        for_ms: u64,
    },
    Served {
        for_ms: u64,
        hold_ms: u64,
        /// Time since the last message of the phone system.
        idle_ms: u64,
    },
}

impl Reachability {
    pub fn is_served(self) -> bool {
        matches!(self, Self::Served { .. })
    }

    fn is_steady(self) -> bool {
        matches!(self, Self::Served { for_ms, hold_ms, .. } if for_ms >= hold_ms)
    }

    /// Whether sessions leave a link with this reach for one of its `siblings`, the other links to its phone system.
    /// `leave_after_ms`: `None` if the site wants them to stay.
    pub fn yields_to_any(self, siblings: &[Self], leave_after_ms: Option<u64>) -> bool {
        let (Self::Lost { for_ms }, Some(leave_after_ms)) = (self, leave_after_ms) else { return false };
        let has_successor = siblings.iter().any(|sibling| self.yields_to(*sibling));
        for_ms >= leave_after_ms && has_successor && !mutant(Mutant::LinkLossIgnored)
    }

    /// Whether a link must show that it answers: to keep its own sessions, or to get those of a lost sibling.
    pub fn needs_heartbeat(self, siblings: &[Self], leave_after_ms: Option<u64>) -> bool {
        let Self::Served { idle_ms, .. } = self else { return false };
        let is_awaited = siblings.iter().any(|sibling| matches!(sibling, Self::Lost { for_ms } if idle_ms >= *for_ms));
        is_awaited || (leave_after_ms.is_some() && idle_ms >= IDLE_MS)
    }

    /// Whether sessions move from a node or link with this reach to one with the reach `to`.
    fn yields_to(self, to: Self) -> bool {
        let (Self::Lost { for_ms: lost_ms }, Self::Served { for_ms, idle_ms, .. }) = (self, to) else {
            return false;
        };
        // If the phone system itself has failed, the other node may not have noticed yet.
        let has_answered_since = idle_ms < lost_ms;
        // An unsteady link that answers is better than none. The short wait keeps sessions from links that fail in turn.
        let is_better = to.is_steady() || for_ms >= HOLD.first_ms;
        lost_ms >= GRACE_MS && has_answered_since && (is_better || mutant(Mutant::HoldDownIgnored))
    }
}

/// The message between two nodes, in both directions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// It has a quorum, and is neither draining nor full.
    pub takes_users: bool,
    pub systems: Vec<(System, Reachability)>,
}

impl Report {
    fn reachability(&self, system: &System) -> Option<Reachability> {
        self.systems.iter().find(|(candidate, _)| candidate == system).map(|(_, reachability)| *reachability)
    }

    pub(crate) fn serves(&self, system: &System) -> bool {
        self.takes_users && self.reachability(system).is_some_and(Reachability::is_served)
    }

    /// The phone systems whose sessions move from the node of this report to the node of `to`, if it takes users.
    pub fn yielded_to<'a>(&'a self, to: &'a Self) -> impl Iterator<Item = &'a System> {
        let yields = |(system, reachability): &&(System, Reachability)| {
            to.reachability(system).is_some_and(|to| reachability.yields_to(to))
        };
        self.systems.iter().filter(yields).map(|(system, _)| system)
    }

    /// The phone systems that `other` has lost and this node serves. True: this node has received nothing from it since
    /// that loss, so it must send a heartbeat.
    pub fn missed_by<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = (&'a System, bool)> {
        self.systems.iter().filter_map(|(system, reachability)| match (*reachability, other.reachability(system)?) {
            (Reachability::Served { idle_ms, .. }, Reachability::Lost { for_ms }) => Some((system, idle_ms >= for_ms)),
            _ => None,
        })
    }
}

/// Whether a link that is up has stopped answering.
pub fn is_silent(contact: Contact, now: Timestamp) -> bool {
    contact.unanswered_since.is_some_and(|since| now.ms_from(since) >= SILENT_MS)
}

/// The history of one link, or of all links to one phone system.
#[derive(Debug)]
pub struct Track {
    /// The last message over a link that answers. `None`: the phone system is lost.
    received: Option<Timestamp>,
    /// When it was last lost or found.
    since: Timestamp,
    /// Losses that are not forgotten yet.
    losses: u32,
    was_served: bool,
}

impl Track {
    /// No link is up yet.
    pub fn new(now: Timestamp) -> Self {
        Self { received: None, since: now, losses: 0, was_served: false }
    }

    /// `up`: the links that are up.
    pub fn observe(&mut self, up: impl IntoIterator<Item = Contact>, now: Timestamp) {
        let answering = up.into_iter().filter(|contact| !is_silent(*contact, now));
        let received = answering.map(|contact| contact.received.unwrap_or(now)).max();
        match (std::mem::replace(&mut self.received, received), received) {
            (Some(_), None) => {
                let previous = if now.ms_from(self.since) >= FORGOTTEN_MS { 0 } else { self.losses };
                (self.since, self.losses) = (now, previous.saturating_add(1));
            }
            (None, Some(_)) => (self.since, self.was_served) = (now, true),
            (Some(_), Some(_)) | (None, None) => {}
        }
    }

    /// Whether it has been lost, and its hold-down is not over.
    pub fn is_held_down(&self, now: Timestamp) -> bool {
        self.was_served && !self.reachability(now).is_steady()
    }

    pub fn reachability(&self, now: Timestamp) -> Reachability {
        let for_ms = now.ms_from(self.since);
        let Some(received) = self.received else { return Reachability::Lost { for_ms } };
        let hold_ms = if self.losses == 0 { 0 } else { HOLD.delay_ms(self.losses) };
        Reachability::Served { for_ms, hold_ms, idle_ms: now.ms_from(received) }
    }
}

/// One node's view of who reaches which phone system.
#[derive(Debug)]
pub struct Handover {
    started_at: Timestamp,
    local_tracks: BTreeMap<System, Track>,
    /// The last answer of each other node, and when it was requested. `None`: no node was asked yet.
    others: Option<BTreeMap<String, (Timestamp, Report)>>,
}

impl Handover {
    /// For a node that has just started: no link is up.
    pub fn new(systems: impl IntoIterator<Item = System>, now: Timestamp) -> Self {
        let lost = |system| (system, Track::new(now));
        Self { started_at: now, local_tracks: systems.into_iter().map(lost).collect(), others: None }
    }

    /// `up`: the links to this phone system that are up.
    pub fn observe(&mut self, system: &System, up: impl IntoIterator<Item = Contact>, now: Timestamp) {
        let Some(track) = self.local_tracks.get_mut(system) else { return };
        track.observe(up, now);
    }

    pub fn report(&self, takes_users: bool, now: Timestamp) -> Report {
        Report {
            takes_users,
            systems: self.local_tracks.iter().map(|(name, track)| (name.clone(), track.reachability(now))).collect(),
        }
    }

    /// Whether the other nodes must be asked. A healthy pair exchanges no reports.
    pub fn needs_reports(&self, now: Timestamp) -> bool {
        self.local_tracks.values().any(|track| !track.reachability(now).is_steady())
    }

    /// Replaces the reports of the other nodes. A node without an answer takes nothing.
    ///
    /// Returns the lost phone systems that have just returned at another node. Their links connect at once, so that a
    /// back-off moves no sessions after an outage of the phone system itself.
    pub fn set_reports(&mut self, requested_at: Timestamp, reports: Vec<(String, Report)>) -> Vec<System> {
        let previous = self.others.take().unwrap_or_default();
        let has_returned = |system: &System| {
            reports.iter().any(|(name, report)| {
                let before = previous.get(name).and_then(|(_, before)| before.reachability(system));
                matches!(
                    (before, report.reachability(system)),
                    (Some(Reachability::Lost { .. }), Some(Reachability::Served { .. }))
                )
            })
        };
        let lost = self.local_tracks.iter().filter(|(_, track)| track.received.is_none()).map(|(system, _)| system);
        let returned = lost.filter(|system| has_returned(system)).cloned().collect();
        self.others = Some(reports.into_iter().map(|(name, report)| (name, (requested_at, report))).collect());
        returned
    }

    fn others(&self) -> impl Iterator<Item = (&str, Timestamp, &Report)> {
        self.others.iter().flatten().map(|(name, (requested_at, report))| (name.as_str(), *requested_at, report))
    }

    /// The node that takes this node's sessions of a phone system. `None`: they stay.
    pub fn successor(&self, system: &System) -> Option<&str> {
        let track = self.local_tracks.get(system).filter(|_| !mutant(Mutant::LinkLossIgnored))?;
        let takes = |(_, requested_at, report): &(_, Timestamp, &Report)| {
            report.takes_users
                && report.reachability(system).is_some_and(|to| track.reachability(*requested_at).yields_to(to))
        };
        self.others().find(takes).map(|(name, ..)| name)
    }

    /// The node that signs in a new user of a phone system. `None`: this one.
    pub fn node_for_sign_in(&self, system: &System, now: Timestamp) -> Option<&str> {
        let rank = |reachability: Reachability| (reachability.is_served(), reachability.is_steady());
        let local_tracks = rank(self.local_tracks.get(system)?.reachability(now));
        let is_better = |report: &Report| {
            report.takes_users && report.reachability(system).is_some_and(|to| rank(to) > local_tracks)
        };
        self.others().find(|(_, _, report)| is_better(report)).map(|(name, ..)| name)
    }

    /// Whether the node has started and must not get connections yet.
    ///
    /// It waits only for a node that does not wait itself, so one of them is always reachable. A later loss does not
    /// count: the node then relays its requests, and the front ends keep their connections.
    pub fn awaits_links(&self, now: Timestamp) -> bool {
        let served = self.local_tracks.values().filter(|track| track.was_served).count();
        let age_ms = now.ms_from(self.started_at);
        let mut reports = self.others().map(|(_, _, report)| report);
        if served == self.local_tracks.len() {
            false
        } else if self.others.is_none() {
            true
        } else if served == 0 {
            age_ms < FIRST_LINK_MS || reports.any(|report| self.local_tracks.keys().any(|system| report.serves(system)))
        } else {
            age_ms < ALL_LINKS_MS && reports.any(|report| self.local_tracks.keys().all(|system| report.serves(system)))
        }
    }
}

#[cfg(test)]
mod tests;
