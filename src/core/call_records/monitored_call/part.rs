//! One phone's share in a stored call. It combines the legs of all links that monitor the phone.
//!
//! * The first answer and the first end that a link has seen are final.
//! * Only a link that has had the part's present party can replace it. So a slow link never undoes a transfer.
//! * A link that has missed the end lets the others report it first.

use lyncpin_protocol::id::Timestamp;
use serde::{Deserialize, Serialize};

use super::leg::{Departure, OtherParty};
use super::{Check, LegReport, Observer, SKEW_MS};
use crate::call_records::call_journal::{CallResult, OpenCall, PartyChange, PhoneCall};
use crate::numbers::device::is_same_number;
use crate::numbers::dial_plan::is_uncertain;
use crate::session::call::replaced_id;

/// The most links that are remembered for one part.
const WITNESSES_MAX: usize = 8;

/// A link's leg that belongs to a part.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Witness {
    observer: Observer,
    serial: u64,
    /// The party and the id in its last report.
    party: String,
    id: String,
    /// It will send no further report.
    is_lost: bool,
}

/// One phone's share in a stored call, from the first report until its entry has a result.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Part {
    pub phone: u64,
    /// The entry for the phone's journal. It gets its end when its result is certain.
    pub entry: PhoneCall,
    /// The phone system's present id of the call.
    pub pbx_id: String,
    witnesses: Vec<Witness>,
    /// The first party and id, by which a late link's leg is recognised.
    pub first_party: String,
    first_id: String,
    pub is_party_colleague: bool,
    pub is_party_inside: bool,
    pub is_direct: bool,
    pub is_handed_on: bool,
    is_conference: bool,
    /// The phone has dialled during another call.
    pub is_consultation: bool,
    pub is_declined: bool,
    /// The phone has rung again, and a later part continues the entry.
    pub is_continued: bool,
    /// The caller has hung up while the phone rang.
    pub is_abandoned: bool,
    /// The party has hung up while this phone held the call.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_abandoned_on_hold: bool,
    /// The trunk's call that is bound to this part was answered.
    is_answered_in_lync: bool,
    /// When a link has found that the call is gone.
    missing_since: Option<Timestamp>,
    /// When its last witness was lost.
    pub orphaned_at: Option<Timestamp>,
    pub left: Option<(Timestamp, Departure)>,
}

impl Part {
    pub fn new(id: String, report: &LegReport) -> Self {
        let leg = &report.leg;
        let entry = PhoneCall {
            id,
            line: report.line.clone(),
            is_outgoing: leg.is_outgoing,
            has_origin: true,
            started_ms: leg.started_at.0,
            called: leg.called.clone(),
            is_estimated: leg.is_partial,
            has_not_rung: leg.has_not_rung,
            ..PhoneCall::default()
        };
        let mut part = Self {
            phone: report.phone,
            entry,
            pbx_id: leg.id.clone(),
            first_party: leg.party.number.clone(),
            first_id: leg.id.clone(),
            is_direct: leg.is_direct,
            is_consultation: leg.is_outgoing && leg.is_second_call,
            ..Self::default()
        };
        part.set_party(&leg.party, report.at);
        part
    }

    pub fn left_at(&self) -> Option<Timestamp> {
        self.left.as_ref().map(|(at, _)| *at)
    }

    /// Whether the call left this phone so long before `moment` that no delay between two links explains it.
    pub fn had_left_before(&self, moment: Timestamp) -> bool {
        let Some(left_at) = self.left_at() else { return false };
        left_at.after_ms(SKEW_MS) < moment
    }

    /// The call has left the phone because it was answered elsewhere.
    pub fn is_taken(&self) -> bool {
        matches!(self.departure(), Some(Departure::Taken(_)))
    }

    /// Whether this is an outgoing call of the phone with this line.
    pub fn is_call_from(&self, line: &str) -> bool {
        self.entry.is_outgoing && is_same_number(&self.entry.line, line)
    }

    pub fn departure(&self) -> Option<&Departure> {
        self.left.as_ref().map(|(_, departure)| departure)
    }

    pub fn is_sent_on(&self) -> bool {
        matches!(self.departure(), Some(Departure::Transferred | Departure::SentOn))
    }

    /// The phone rings or has rung, and has not answered.
    pub fn is_unanswered(&self) -> bool {
        !self.entry.is_outgoing && self.entry.answered_ms.is_none()
    }

    /// The entry may still change.
    pub fn is_pending(&self) -> bool {
        self.entry.ended_ms.is_none() && !self.is_continued
    }

    /// Whether this line or party is at one of the part's two ends.
    pub fn involves(&self, party: &str) -> bool {
        [&self.entry.line, &self.entry.number, &self.first_party].iter().any(|own| is_same_number(own, party))
    }

    /// The links that still follow the part.
    pub fn observers(&self) -> impl Iterator<Item = Observer> {
        self.witnesses.iter().filter(|witness| !witness.is_lost).map(|witness| witness.observer)
    }

    pub fn deadline(&self) -> Option<Timestamp> {
        Some(self.missing_since?.after_ms(2 * SKEW_MS))
    }

    fn witness_of(&self, report: &LegReport) -> Option<usize> {
        self.witnesses.iter().position(|one| one.observer == report.observer && one.serial == report.leg.serial)
    }

    pub fn has_leg(&self, report: &LegReport) -> bool {
        self.witness_of(report).is_some()
    }

    /// Whether a leg that no part has yet is another link's view of this one.
    pub fn is_seen_by(&self, report: &LegReport) -> bool {
        let leg = &report.leg;
        let has_other_leg = self.observers().any(|observer| observer == report.observer);
        let was_over = self.left_at().is_some_and(|at| at < report.monitored_since);
        if self.phone != report.phone || has_other_leg || was_over {
            return false;
        }

        let has_same_id = leg.ids.contains(&self.pbx_id) || leg.ids.contains(&self.first_id);
        if leg.is_partial {
            if self.had_left_before(leg.started_at) {
                return false;
            }
            return has_same_id || self.witnesses.iter().all(|witness| witness.is_lost);
        }

        let is_running = self.left.is_none() && self.orphaned_at.is_none() && leg.id == self.pbx_id;
        // A link that has monitored the phone all the time must report this part before any later one.
        let is_due = has_same_id && report.monitored_since.0 <= self.entry.started_ms;
        is_running || is_due || self.involves(&leg.party.number)
    }

    pub fn apply(&mut self, report: &LegReport) {
        let leg = &report.leg;
        // Only the link that has sent the command knows this, and it may be the second one to report the end.
        self.is_declined |= leg.is_declined && leg.departure.is_some();
        self.is_abandoned |= leg.is_abandoned && leg.departure == Some(Departure::Cleared);
        self.is_abandoned_on_hold |= leg.is_abandoned_on_hold && leg.departure == Some(Departure::Cleared);

        // The second report of an end needs no commit.
        if self.left.is_some() && self.has_leg(report) {
            return;
        }
        let before = self.update_witness(report);
        if self.left.is_some() {
            return;
        }

        let is_only_witness = self.observers().all(|observer| observer == report.observer);
        if is_only_witness || before.as_ref().is_some_and(|before| before.id == self.pbx_id) {
            self.pbx_id.clone_from(&leg.id);
        }
        if self.has_better_party(report, before.as_ref(), is_only_witness) {
            self.set_party(&leg.party, report.at);
        }
        self.add_facts(report);

        match &leg.departure {
            None | Some(Departure::Unmonitored) => self.note_orphan(report.at),
            // This link has missed the end, which another one may still report.
            Some(Departure::Unseen) if !is_only_witness => self.missing_since = Some(report.at),
            Some(departure) => self.leave(report.at, departure.clone()),
        }
    }

    /// Stores the report as its link's last one, and returns the one before.
    fn update_witness(&mut self, report: &LegReport) -> Option<Witness> {
        let leg = &report.leg;
        let witness = Witness {
            observer: report.observer,
            serial: leg.serial,
            party: leg.party.number.clone(),
            id: leg.id.clone(),
            is_lost: leg.departure == Some(Departure::Unmonitored),
        };
        if let Some(at) = self.witness_of(report) {
            return Some(std::mem::replace(&mut self.witnesses[at], witness));
        }

        if self.witnesses.len() >= WITNESSES_MAX {
            self.witnesses.remove(0);
        }
        self.witnesses.push(witness);
        None
    }

    /// Whether the report's party replaces that of the entry. `before`: the same link's last report.
    fn has_better_party(&self, report: &LegReport, before: Option<&Witness>, is_only_witness: bool) -> bool {
        let leg = &report.leg;
        let own = &self.entry.number;
        let reported = &leg.party.number;
        // The same number can only add a name.
        if own == reported {
            return self.entry.name.is_empty();
        }
        // The link that has dialled the first party has the best reading of its digits.
        if leg.is_placed && leg.former_parties.is_empty() && self.first_party == *own {
            return true;
        }

        // Of two spellings of one number, an uncertain one gives way. Only a current link can change a certain one.
        let is_link_current = before.is_some_and(|before| is_same_number(&before.party, own));
        if is_same_number(own, reported) && (is_uncertain(own) || is_uncertain(reported) || !is_link_current) {
            return is_uncertain(own);
        }
        // A repeated report changes nothing.
        if before.is_some_and(|before| before.party == *reported) {
            return false;
        }
        if is_link_current {
            return true;
        }

        // This link did not have the present party, so it may be behind the others.
        if reported.is_empty() {
            return false;
        }
        if leg.is_partial && !leg.is_handed_on {
            // A snapshot shows a transfer that no link has seen, but not who was first in a conference.
            let is_conference = self.is_conference || leg.is_conference;
            return is_only_witness && !is_conference && self.entry.answered_ms.is_some();
        }
        is_only_witness || (own.is_empty() && leg.is_handed_on)
    }

    fn add_facts(&mut self, report: &LegReport) {
        let leg = &report.leg;
        let entry = &mut self.entry;
        if entry.users.is_empty() && report.is_recorded() {
            self.phone = report.phone;
            entry.users.clone_from(&report.users);
            entry.history_users.extend(report.history_users.iter().cloned());
        }
        if entry.dialled.is_empty() && entry.number == leg.party.number {
            entry.dialled.clone_from(&leg.party.dialled);
        }
        entry.leg = replaced_id(&self.pbx_id).unwrap_or_else(|| self.pbx_id.clone());
        self.is_handed_on |= leg.is_handed_on;
        self.is_conference |= leg.is_conference;

        // A caller's own connection is connected before the answer.
        if entry.answered_ms.is_some() || (leg.is_bare && entry.is_outgoing) {
            return;
        }
        if let Some(at) = leg.answered_at {
            entry.answered_ms = Some(at.0.max(entry.started_ms));
            entry.is_outgoing &= leg.is_outgoing || leg.is_partial;
            entry.failure = None;
        } else {
            entry.failure = entry.failure.or(leg.failure);
        }
        entry.has_failed = entry.failure.is_some();
    }

    pub fn party(&self) -> OtherParty {
        OtherParty {
            number: self.entry.number.clone(),
            name: self.entry.name.clone(),
            dialled: String::new(),
            is_colleague: self.is_party_colleague,
            is_inside: self.is_party_inside,
        }
    }

    pub fn set_party(&mut self, party: &OtherParty, now: Timestamp) {
        let is_dialling = self.entry.is_outgoing && self.entry.answered_ms.is_none();
        if !self.witnesses.is_empty() && !is_dialling && !is_same_number(&self.entry.number, &party.number) {
            self.count_change(now);
            self.entry.keep_first_talk(&party.number);
        }
        if self.entry.number != party.number {
            self.entry.dialled.clear();
        }
        self.entry.number.clone_from(&party.number);
        self.entry.name.clone_from(&party.name);
        self.is_party_colleague = party.is_colleague;
        self.is_party_inside = party.is_inside;
    }

    pub fn count_change(&mut self, now: Timestamp) {
        self.entry.change = Some(PartyChange { count: self.entry.changes() + 1, at_ms: now.0 });
    }

    pub fn check(&mut self, check: &Check) {
        if self.left.is_some() {
            return;
        }
        for witness in &mut self.witnesses {
            witness.is_lost |= check.lost.contains(&witness.observer);
        }
        self.note_orphan(check.at);
        if self.deadline().is_some_and(|at| at <= check.at) {
            self.leave(check.at, Departure::Unseen);
        } else if let Some(at) = self.orphaned_at
            && at <= check.searched_until
        {
            self.leave(at, Departure::Unseen);
        }
    }

    pub fn answer_in_lync(&mut self) {
        self.is_answered_in_lync = true;
        self.note_answer_in_lync();
    }

    /// The trunk may report the answer before the phone has stopped ringing, or after it.
    fn note_answer_in_lync(&mut self) {
        if let Some(at) = self.left_at()
            && self.is_answered_in_lync
            && self.is_unanswered()
        {
            self.left = Some((at, Departure::Taken(String::new())));
        }
    }

    fn note_orphan(&mut self, now: Timestamp) {
        if self.observers().next().is_some() {
            self.orphaned_at = None;
        } else {
            self.orphaned_at.get_or_insert(now);
        }
    }

    fn leave(&mut self, at: Timestamp, departure: Departure) {
        let is_unseen = departure == Departure::Unseen;
        self.entry.is_estimated |= is_unseen;
        self.left = Some((at, departure));
        self.note_answer_in_lync();
        self.missing_since = None;
        self.orphaned_at = None;

        // The result of a phone that has only rung depends on the other parts, so the whole call decides it.
        if self.is_unanswered() {
            return;
        }
        let result = self.entry.result();
        self.close(if is_unseen && result == CallResult::NoAnswer { CallResult::Unknown } else { result });
    }

    pub fn close(&mut self, result: CallResult) {
        self.entry.ended_ms = self.left_at().map(|at| at.0);
        self.entry.result = Some(result);
    }

    pub fn to_open_call(&self) -> OpenCall {
        OpenCall { call: self.entry.clone(), pbx_id: self.pbx_id.clone(), ..OpenCall::default() }
    }
}
