//! The invariants: each is a pure function from a history to a finding. None relies only on a node's own reports.

mod actors;
mod agreement;
pub(crate) mod alone;
mod bounds;
mod calls;
mod damage;
mod dialog;
mod durable;
mod events;
#[cfg(test)]
pub(crate) mod golden;
mod handover;
pub(crate) mod intruders;
mod linear;
mod live;
mod monitors;
mod notices;
pub(crate) mod page;
mod planned_moves;
pub(crate) mod presence;
mod queries;
mod recovery;
mod repeats;
mod servers;
mod sessions;
mod slow_disks;
pub(crate) mod trunk;
mod unchanged;
mod verdict;
pub(crate) mod watched;

pub(crate) use recovery::{EXAMPLE_BALANCER, PAIR_ADDRESS};
pub use recovery::{Recovery, recoveries};
use serde::{Deserialize, Serialize};

use crate::history::{EntryKind, History};

/// The result of checking one invariant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    /// `I1` to `I33`.
    pub id: String,
    pub title: String,
    /// Number of observations checked; 0: this run does not test the invariant.
    pub observed: usize,
    pub breaches: Vec<Breach>,
}

/// One violation, with the time of the entry that shows it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Breach {
    pub at_us: u64,
    #[serde(rename = "what")]
    pub description: String,
}

impl Breach {
    pub(crate) fn at(at_us: u64, description: impl Into<String>) -> Self {
        Self { at_us, description: description.into() }
    }
}

/// The number of observations, and the breaches among them.
pub(crate) type Checked = (usize, Vec<Breach>);

type Check = (&'static str, &'static str, fn(&History) -> Checked);

const CHECKS: &[Check] = &[
    ("I1", "a session once acknowledged is never denied, ended or restarted from scratch", sessions::check),
    ("I2", "a call is made once when answered ok, never when refused, at most once when unknown", calls::check),
    ("I3", "each event of the PBX reaches its monitor once and in order, or a later one covers it", events::check),
    ("I4", "no ghosts: 5 s after the last fault clients and operator see the PBX's calls", agreement::check),
    ("I5", "one owner acts on a session: a former owner never acts after the new one", actors::check),
    ("I6", "a dialog keeps its tags, and CSeq rises in each direction, none used for two things", dialog::check),
    ("I7", "a repeated command gets the same answer, and every question a true one", repeats::check),
    ("I8", "the longest pause of a user stays within the goal of the fault", recovery::check),
    ("I9", "after a power cut every acknowledged session and command is there again", durable::check),
    ("I10", "a damaged store never yields a wrong answer; its node sets itself aside and comes back", damage::check),
    ("I11", "memory, files, threads and logs stay bounded under flood, and users are still served", bounds::check),
    ("I12", "a peer without permission is refused, and receives no byte", intruders::check),
    ("I13", "with the faults gone every operation succeeds within 10 s, and both nodes serve", live::check),
    ("I14", "the record store is linearizable, each key for itself", linear::check),
    ("I15", "a fault shows within 5 s, and its end does", notices::check),
    ("I16", "contact centre and Lync show a person's last change within 5 s, and none comes back", presence::check),
    ("I17", "no call between Lync and the phone system is left at one side", trunk::no_call_is_left),
    ("I18", "such a call can be held, transferred and ended within 5 s, whatever fails", trunk::calls_stay_usable),
    ("I19", "no such call is placed twice", trunk::none_is_placed_twice),
    ("I20", "such a call in set-up may be lost with its node, not by a planned restart", trunk::no_set_up_is_lost),
    ("I21", "the node that reaches the PBX gets sessions and sign-ins in time, and none flaps", handover::check),
    ("I22", "the last node serves every user within 15 s", alone::users_are_served),
    ("I23", "a node that is alone is the last resort, and of two only one is used", alone::is_last_resort),
    ("I24", "a node that is alone continues no replicated dialog", alone::no_dialog_continues),
    ("I25", "a node that is alone changes no replicated record", alone::no_record_changes),
    ("I26", "when the quorum is back, each client has exactly one session", alone::each_has_one_session),
    ("I27", "the phone page has one session, leaves a lost node within 5 s, sends no command late", page::check),
    ("I28", "a watched call is listed once, ends at the receiver under one id, is cleared in Teams", watched::check),
    ("I29", "no outage of 20 s is \"All is well\", and a promised loss of a machine is survived", verdict::check),
    ("I30", "a call in which nothing has changed causes no event, whatever node or link fails", unchanged::check),
    ("I31", "a planned move hides no call: each is shown within 0.5 s, however slow the PBX is", planned_moves::check),
    ("I32", "every signed-in phone is monitored, or its node reports it as not monitored", monitors::check),
    ("I33", "if any server of the PBX serves a phone, that phone is followed in time", servers::check),
];

/// How long the machine itself was stalled between these two times. A stall is recorded at its end.
fn stalled_us(history: &History, from_us: u64, to_us: u64) -> u64 {
    let mut stalled_us = 0;
    for entry in &history.entries {
        let EntryKind::Stall { us } = &entry.kind else { continue };
        let start_us = entry.at_us.saturating_sub(*us).max(from_us);
        let end_us = entry.at_us.min(to_us);
        stalled_us += end_us.saturating_sub(start_us);
    }
    stalled_us
}

/// Checks all of them, in order.
pub fn all(history: &History) -> Vec<Finding> {
    let excused = alone::with_lost_dialogs_excused(history);
    let mut findings = Vec::new();
    for (id, title, check) in CHECKS {
        let (observed, mut breaches) = check(if alone::INVARIANTS.contains(id) { history } else { &excused });
        breaches.sort_by_key(|breach| breach.at_us);
        findings.push(Finding { id: (*id).to_owned(), title: (*title).to_owned(), observed, breaches });
    }
    findings
}
