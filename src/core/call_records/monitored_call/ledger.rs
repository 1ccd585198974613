//! Applies the links' reports to the journals. All that one ledger changes must be committed together, and only if the
//! journals that it has read are still the same.
//!
//! A *leg* is one link's view of a call at one phone. A *part* combines all links' views of it, and has the *entry* for
//! that phone's recent calls. A *key* is Lyncpin's own id of the whole call, because a PBX changes and reuses its ids.
//!
//! | the journal of | has |
//! |---|---|
//! | an id of the phone system | the keys of the stored calls that have had this id |
//! | a key | that [`MonitoredCall`] |
//! | a phone | a copy of the entry of each of its parts |

use std::collections::BTreeMap;

use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::transaction::fingerprint;

use super::leg::{Departure, IDS_MAX};
use super::part::Part;
use super::{CallBackDecision, Check, LegReport, MonitoredCall};
use crate::call_records::call_journal::{CallEvent, Journal, OpenCall, PhoneCall};
use crate::numbers::device::is_same_number;

/// The most calls that are found by one id.
const REUSES_MAX: usize = 16;

/// The hash that names the journal of the whole call with this key.
pub fn journal_of_call(key: &str) -> u64 {
    fingerprint(key.as_bytes())
}

fn journal_of_id(system: Option<&str>, id: &str) -> u64 {
    fingerprint(format!("{id}\n{}\nid", system.unwrap_or_default()).as_bytes())
}

/// A journal that a ledger has read, with its changes.
#[derive(Clone, Debug, Default)]
pub struct Draft {
    pub stored: Option<Journal>,
    pub journal: Journal,
    pub events: Vec<CallEvent>,
    pub decisions: Vec<CallBackDecision>,
}

/// The changes of one commit.
pub struct Ledger<'a> {
    load: &'a dyn Fn(u64) -> Option<Journal>,
    drafts: BTreeMap<u64, Draft>,
}

impl<'a> Ledger<'a> {
    pub fn new(load: &'a dyn Fn(u64) -> Option<Journal>) -> Self {
        Self { load, drafts: BTreeMap::new() }
    }

    pub fn into_drafts(self) -> BTreeMap<u64, Draft> {
        self.drafts
    }

    /// Applies a report to its call. If the leg has gained the id of another stored call, the two may be joined.
    pub fn report(&mut self, report: &LegReport) {
        let mut calls = Vec::new();
        for id in &report.leg.ids {
            calls.extend(self.calls_with_id(report.system.as_deref(), id));
        }
        let written = Vec::from_iter(calls.iter().flat_map(entries));
        let Some(mut call) = self.enter(report, &calls) else { return };

        for id in &report.leg.ids {
            if call.ids.contains(id) || call.ids.len() >= IDS_MAX {
                continue;
            }
            let is_first = call.ids.is_empty();
            call.ids.push(id.clone());
            if is_first {
                continue;
            }
            let other = calls.iter().rfind(|other| other.ids.contains(id) && other.can_join(&call, report.at));
            if let Some(other) = other {
                call = self.join(call, other.clone(), report.at);
            }
        }
        self.store(call, &written, report.at);
    }

    /// Decides a call again after time has passed, or removes it if it is closed and has expired.
    pub fn check(&mut self, check: &Check) {
        let Some(mut call) = self.call(&check.key) else { return };
        if call.closed_at.is_some() && call.deadline().is_some_and(|at| at <= check.at) {
            return self.remove(&call);
        }
        let written = entries(&call);
        for part in &mut call.parts {
            part.check(check);
        }
        self.store(call, &written, check.at);
    }

    /// The call with this key was answered in Lync instead of at the phone of this entry.
    ///
    /// The trunk has chosen the entry from a copy of the journals that lacks the queued reports. If those show a second
    /// call that matches, the answer counts for neither.
    pub fn answer_in_lync(&mut self, key: &str, entry_id: &str, now: Timestamp) {
        let Some(mut call) = self.call(key) else { return };
        let written = entries(&call);
        let Some(part) = call.parts.iter_mut().rfind(|part| part.entry.id == entry_id) else { return };
        if self.has_second_call(part) {
            return;
        }
        part.answer_in_lync();
        self.store(call, &written, now);
    }

    /// Whether another call from the same number rings at the phone of this part.
    fn has_second_call(&mut self, part: &Part) -> bool {
        let open = self.draft(part.phone).journal.open.clone();
        for OpenCall { call: other, .. } in open {
            if other.id != part.entry.id
                && is_same_number(&other.number, &part.entry.number)
                && self.call(&other.key).is_some_and(|call| call.is_ringing(&other.id))
            {
                return true;
            }
        }
        false
    }

    /// Returns the leg's call, with the report applied. `calls`: those with one of its ids, oldest first.
    ///
    /// The report goes to the part that has this leg, or else another link's view of it. Otherwise it begins a part, in
    /// a known call or a new one. `None`: there is nothing to record.
    fn enter(&mut self, report: &LegReport, calls: &[MonitoredCall]) -> Option<MonitoredCall> {
        if let Some(call) = apply_to_matching_parts(report, calls, Part::has_leg) {
            return Some(call);
        }
        if let Some(call) = apply_to_matching_parts(report, calls, Part::is_seen_by) {
            return Some(call);
        }

        let leg = &report.leg;
        let known = call_for_new_part(report, calls);
        let is_gone = matches!(leg.departure, Some(Departure::Unseen | Departure::Unmonitored));
        if leg.is_bare || is_gone || (known.is_none() && !report.is_recorded()) {
            return None;
        }
        if report.is_inherited && self.has_ended(report) {
            return None;
        }

        let hash = fingerprint(format!("{}\n{}\n{}", leg.serial, report.observer.run, leg.started_at.0).as_bytes());
        let mut part = Part::new(format!("{:011x}{hash:016x}", leg.started_at.0), report);
        part.apply(report);

        let mut call = match known {
            Some(call) => call.clone(),
            None => MonitoredCall::new(format!("{hash:016x}"), report.system.clone()),
        };
        call.add(part);
        Some(call)
    }

    /// Whether the call of this report is among the recent ones already. An inherited report may be that late.
    fn has_ended(&mut self, report: &LegReport) -> bool {
        let mut recent = self.draft(report.phone).journal.recent.iter();
        recent.any(|call| call.has_client_id(&report.leg.id) && call.last_ms() >= report.monitored_since.0)
    }

    /// Makes one call of two. The outside caller's continues, or else the older one. The other is completed, and its
    /// running parts change their key.
    fn join(&mut self, one: MonitoredCall, other: MonitoredCall, now: Timestamp) -> MonitoredCall {
        let (mut call, joined) = if one.rank() < other.rank() { (one, other) } else { (other, one) };
        if self.call(&joined.key).is_some() {
            self.remove(&joined);
            self.complete(&joined, &call.key, now);
        }

        for id in joined.ids {
            if !call.ids.contains(&id) {
                call.ids.push(id);
            }
        }
        for mut part in joined.parts {
            if part.is_pending() {
                part.count_change(now);
            }
            call.parts.push(part);
        }
        call.closed_at = None;
        call
    }

    /// Decides, and writes the call with its changed entries. `written`: the entries that the journals have.
    fn store(&mut self, mut call: MonitoredCall, written: &[PhoneCall], now: Timestamp) {
        let decision = call.decide(now);

        for part in &mut call.parts {
            if part.is_continued || !part.entry.is_recorded() || written.contains(&part.entry) {
                continue;
            }
            part.entry.key.clone_from(&call.key);
            part.entry.pbx_id = call.ids.first().cloned().unwrap_or_default();
            let is_new = written.iter().all(|entry| entry.id != part.entry.id);
            let draft = self.draft(part.phone);
            draft.events.extend(draft.journal.put(part.to_open_call(), is_new, now));
        }

        if call.closed_at.is_some() {
            self.complete(&call, "", now);
            call.is_completed = true;
        }

        self.index_by_ids(&call);
        let draft = self.draft(journal_of_call(&call.key));
        draft.decisions.extend(decision);
        draft.journal.monitored = Some(Box::new(call));
    }

    /// Lets later reports find the call by each of its ids. An id that is reused too often loses its oldest calls.
    fn index_by_ids(&mut self, call: &MonitoredCall) {
        for id in &call.ids {
            let keys = &mut self.draft(journal_of_id(call.system.as_deref(), id)).journal.call_keys;
            if !keys.contains(&call.key) {
                keys.push(call.key.clone());
                keys.drain(..keys.len().saturating_sub(REUSES_MAX));
            }
        }
    }

    /// Writes `call.completed` once. `joined`: the key of the call that continues this one, or empty.
    fn complete(&mut self, call: &MonitoredCall, joined: &str, now: Timestamp) {
        if !call.is_completed
            && let Some(entry) = call.completion(joined, now)
        {
            let draft = self.draft(journal_of_call(&call.key));
            draft.events.extend(draft.journal.put(OpenCall { call: entry, ..OpenCall::default() }, true, now));
        }
    }

    fn remove(&mut self, call: &MonitoredCall) {
        self.draft(journal_of_call(&call.key)).journal.monitored = None;
        for id in &call.ids {
            self.draft(journal_of_id(call.system.as_deref(), id)).journal.call_keys.retain(|key| *key != call.key);
        }
    }

    fn calls_with_id(&mut self, system: Option<&str>, id: &str) -> Vec<MonitoredCall> {
        let keys = self.draft(journal_of_id(system, id)).journal.call_keys.clone();
        keys.iter().filter_map(|key| self.call(key)).collect()
    }

    fn call(&mut self, key: &str) -> Option<MonitoredCall> {
        self.draft(journal_of_call(key)).journal.monitored.as_deref().cloned()
    }

    fn draft(&mut self, journal: u64) -> &mut Draft {
        let load = self.load;
        self.drafts.entry(journal).or_insert_with(|| {
            let stored = load(journal);
            Draft { journal: stored.clone().unwrap_or_default(), stored, ..Draft::default() }
        })
    }
}

/// Returns the first of `calls` that has a matching part, with the report applied.
fn apply_to_matching_parts(
    report: &LegReport,
    calls: &[MonitoredCall],
    is_match: fn(&Part, &LegReport) -> bool,
) -> Option<MonitoredCall> {
    for call in calls {
        let Some(first) = call.parts.iter().position(|part| is_match(part, report)) else { continue };
        let mut call = call.clone();
        call.parts[first].apply(report);

        // A snapshot shows a conference as one call, although the phone has a part for each party.
        if report.leg.is_partial {
            for part in &mut call.parts[first + 1..] {
                if is_match(part, report) {
                    part.apply(report);
                }
            }
        }
        return Some(call);
    }
    None
}

/// The call in which this leg begins a part: one that it resumes, or else the newest one that includes it.
fn call_for_new_part<'a>(report: &LegReport, calls: &'a [MonitoredCall]) -> Option<&'a MonitoredCall> {
    if let Some(resumed) = calls.iter().find(|call| call.is_resumed_by(report)) {
        return Some(resumed);
    }
    calls.iter().rfind(|call| call.includes(report))
}

/// The entries of a call that are in its phones' journals.
fn entries(call: &MonitoredCall) -> Vec<PhoneCall> {
    let recorded = call.parts.iter().filter(|part| part.entry.is_recorded());
    recorded.map(|part| part.entry.clone()).collect()
}
