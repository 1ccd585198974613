//! The journal of one phone: its open and its recent calls.
//!
//! Sessions report their whole view, not events, and the journal derives the events. So a session that has moved to
//! another node repeats its view, and no call is entered twice. Two sessions report together while one replaces the other.
//!
//! ```text
//!  in a report ──▶ ringing ──▶ answered ──┬── missing in the report of a session that had it ──▶ ended
//!                     └───────────────────┴── in no session's record for some time ───────────▶ ended
//! ```
//!
//! If a driver follows whole calls, its links write the journals instead of the sessions: see [`merge`].

mod merge;
pub mod result;
pub mod sighting;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use self::result::{CallFailure, CallResult, is_answered_elsewhere};
use self::sighting::Sighting;
use super::call::{CALLS_MAX, replaced_id};
use super::call_back::CallBack;
use super::device::{address_or_empty, is_same_number};
use super::dial_plan::is_uncertain;
use super::person_id::{Address, PersonId};
use super::transaction::fingerprint;
use crate::id::{Moment, SessionId};

/// Ended calls in the journal of a phone, which is written for each event.
pub const RECENT_MAX: usize = 50;
/// Earlier calls are kept for this long, in records that are written once.
pub const WEEK_MS: u64 = 7 * 24 * 3_600_000;
/// Calls of one phone in those records.
pub const WEEK_CALLS_MAX: usize = 1_000;
/// Sessions whose last report is remembered.
const REPORTERS_MAX: usize = 3;
/// For this time, an ended call in another session's report is taken as outdated. Later it is a new call: a queue
/// offers one call several times, and phone systems reuse their ids.
const OUTDATED_MS: u64 = 10_000;

/// A call at one phone. Times are milliseconds since 1970.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PhoneCall {
    /// The call's id, which is the same on every node. Each phone in a call has another one.
    pub id: String,
    /// SIP addresses. Several if the phone is shared.
    pub users: Vec<String>,
    /// The people who had the addresses in `users` when the call began. Empty: an older version has written it, or none
    /// had.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub people: Vec<PersonId>,
    pub line: String,
    pub is_outgoing: bool,
    /// The other party: a `tel:` URI or a SIP address. Empty: not known.
    pub number: String,
    /// `number` was translated by its origin. False: version 0.5 or an older one has written the journal, and may have
    /// invented the number.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_origin: bool,
    /// From the phone book, or else from the phone system. Empty: not known.
    pub name: String,
    /// The text that the phone system has put before the caller's name, such as `Sales`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub label: String,
    pub started_ms: u64,
    pub answered_ms: Option<u64>,
    pub ended_ms: Option<u64>,
    pub has_failed: bool,
    /// The key of the whole call, which is the same at all its phones. Empty: the phone system has no whole calls.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub key: String,
    /// The phone system's id of the whole call, or else of this call.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub pbx_id: String,
    /// The id under which the phone's clients have the call.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub leg: String,
    /// The number that the caller has dialled.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub called: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub group: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub answered_by: String,
    /// `None`: see [`Self::result`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub result: Option<CallResult>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failure: Option<CallFailure>,
    /// The call began or ended while no node had a link, so its times are estimates.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_estimated: bool,
    /// It was for this phone, but went elsewhere or was refused at once.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_not_rung: bool,
    /// It was not answered, and the journal has decided about its call-back. False: version 0.6 may have ended it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_decided: bool,
    /// The last change of the other party or of the key.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub change: Option<PartyChange>,
    /// `Some`: this is a whole call, with the caller as its party. It is in no person's list.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub whole: Option<Whole>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartyChange {
    pub count: u32,
    pub at_ms: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Whole {
    /// All whose phones were in the call.
    pub users: BTreeSet<String>,
    /// The key of the call in which it continues.
    pub joined: String,
    /// It has ended, and a team owes the caller this call-back.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub call_back: Option<Box<CallBack>>,
}

impl PhoneCall {
    /// The end, or else the beginning.
    pub fn last_ms(&self) -> u64 {
        self.ended_ms.unwrap_or(self.started_ms)
    }

    /// The result of a call that has ended.
    pub fn result(&self) -> CallResult {
        match self {
            Self { answered_ms: Some(_), .. } => CallResult::Answered,
            Self { result: Some(result), .. } => *result,
            Self { is_outgoing: false, .. } => CallResult::Missed,
            Self { has_failed: true, .. } => CallResult::Failed,
            _ => CallResult::NoAnswer,
        }
    }

    /// Whether the phone's clients have had the call under this id.
    pub fn has_client_id(&self, id: &str) -> bool {
        self.leg == id || self.pbx_id == id || replaced_id(&self.pbx_id).is_some_and(|replaced| replaced == id)
    }

    pub fn changes(&self) -> u32 {
        self.change.map_or(0, |change| change.count)
    }

    /// The events that lead to this call from an earlier state of it. `None`: the call is new.
    pub fn events_since(&self, before: Option<&Self>) -> Vec<CallEvent> {
        let is_answered = self.answered_ms.is_some() && before.is_none_or(|before| before.answered_ms.is_none());
        let has_ended = self.ended_ms.is_some();
        // The other events name the new party themselves.
        let has_changed = !is_answered && !has_ended && before.is_some_and(|before| before.changes() < self.changes());
        let stages = if self.whole.is_some() {
            vec![(Stage::Completed, has_ended)]
        } else {
            vec![
                (Stage::Ringing, before.is_none() && !self.has_not_rung),
                (Stage::Answered, is_answered),
                (Stage::Changed, has_changed),
                (Stage::Ended, has_ended),
            ]
        };
        stages.into_iter().filter(|(_, is_due)| *is_due).map(|(stage, _)| CallEvent::of(stage, self)).collect()
    }

    /// No session or link has seen the end.
    fn estimate_end(&mut self) {
        self.is_estimated = true;
        if self.answered_ms.is_none() && !self.has_failed {
            self.result = Some(CallResult::Unknown);
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Stage {
    /// The call has begun: this phone rings, or has dialled.
    Ringing,
    Answered,
    Ended,
    /// The phone has another party, or is in another whole call.
    Changed,
    /// The whole call has ended.
    Completed,
}

impl Stage {
    pub fn name(self) -> &'static str {
        match self {
            Self::Ringing => "ringing",
            Self::Answered => "answered",
            Self::Ended => "ended",
            Self::Changed => "changed",
            Self::Completed => "completed",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CallEvent {
    pub stage: Stage,
    pub call: PhoneCall,
}

impl CallEvent {
    /// The call as it was at this stage.
    pub fn of(stage: Stage, call: &PhoneCall) -> Self {
        let answered_ms = call.answered_ms.filter(|_| stage >= Stage::Answered);
        let ended_ms = call.ended_ms.filter(|_| matches!(stage, Stage::Ended | Stage::Completed));
        Self { stage, call: PhoneCall { answered_ms, ended_ms, ..call.clone() } }
    }

    /// The event's id, which is the same on every node and in every attempt.
    pub fn id(&self) -> String {
        let id = format!("{}_{}", self.call.id, self.stage.name());
        if self.stage == Stage::Changed { format!("{id}_{}", self.call.changes()) } else { id }
    }

    /// Orders the events of one call, whose times may be equal or come from two clocks. Each event has the number of
    /// changes so far, and `Changed` is the first one with its number.
    pub fn place(&self) -> impl Ord + use<> {
        (self.call.changes(), self.stage != Stage::Changed, self.stage)
    }

    pub fn at_ms(&self) -> u64 {
        match (self.stage, self.call.change) {
            (Stage::Changed, Some(change)) => change.at_ms,
            _ => self.call.ended_ms.or(self.call.answered_ms).unwrap_or(self.call.started_ms),
        }
    }
}

/// All calls of one session, as its record has them.
#[derive(Clone, Debug)]
pub struct Report {
    pub session: SessionId,
    /// The version of the session's record, which orders the reports of two nodes, and a number that orders those of one.
    pub version: (u64, u64),
    pub at: Moment,
    pub users: Vec<String>,
    pub line: String,
    pub calls: Vec<ReportedCall>,
    /// For the calls that have just ended, by their ids in the session.
    pub endings: Vec<(String, Ending)>,
}

/// A session's information about the end of a call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ending {
    /// The cause of its Failed event, or else of its last one (ECMA-269, EventCause).
    Cause(String),
    /// It was missing in a snapshot.
    Unseen,
}

#[derive(Clone, Debug)]
pub struct ReportedCall {
    pub seen: Sighting,
    pub pbx_id: String,
    /// The name of the other party.
    pub name: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenCall {
    pub call: PhoneCall,
    pub pbx_id: String,
    /// The last sessions that have reported it, each with its id for the call.
    pub seen_by: Vec<(SessionId, String)>,
    /// `Some`: links report it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<Source>,
    /// When it was moved to [`Journal::finished`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub finished_at: Option<Moment>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Source {
    pub system: Option<String>,
    /// The link has come up during the call, so it may have another id for it.
    pub is_partial: bool,
}

/// A call that another session may still report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct JustEnded {
    pbx_id: String,
    by: SessionId,
    at: Moment,
}

/// The record of a phone.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Journal {
    /// Oldest first.
    pub recent: Vec<PhoneCall>,
    /// The users in `recent`, so that an index need not read it.
    pub users: BTreeSet<String>,
    /// Calls that have ever ended here.
    pub ended: u64,
    /// The value of `ended` at the last [`Self::archive`].
    #[serde(skip_serializing_if = "Option::is_none")]
    archived: Option<u64>,
    pub open: Vec<OpenCall>,
    /// The calls that links have ended within the last minute, whatever the site's lists keep. They stop the second
    /// node's report, and complete the event streams.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub finished: Vec<OpenCall>,
    just_ended: Vec<JustEnded>,
    /// The version of each session's last report.
    reporters: Vec<(SessionId, (u64, u64))>,
}

impl Journal {
    /// A repeated or overtaken report changes nothing.
    pub fn apply(&mut self, report: &Report) -> Vec<CallEvent> {
        let mut events = Vec::new();
        if self.reporters.iter().any(|(session, version)| *session == report.session && *version >= report.version) {
            return events;
        }
        remember(&mut self.reporters, &report.session, report.version);
        self.just_ended.retain(|ended| report.at.ms_from(ended.at) < OUTDATED_MS);
        let present: Vec<String> =
            report.calls.iter().filter_map(|call| self.enter(report, call, &mut events)).collect();
        let is_gone = |open: &mut OpenCall| {
            !present.contains(&open.call.id) && open.seen_by.iter().any(|(session, _)| *session == report.session)
        };
        for OpenCall { mut call, pbx_id, seen_by, .. } in self.open.extract_if(.., is_gone).collect::<Vec<_>>() {
            let ending = report.endings.iter().find(|(id, _)| seen_by.contains(&(report.session.clone(), id.clone())));
            match ending {
                Some((_, Ending::Unseen)) => call.estimate_end(),
                Some((_, Ending::Cause(cause))) if call.has_failed => {
                    call.failure = Some(CallFailure::from_cause(cause))
                }
                Some((_, Ending::Cause(cause))) if !call.is_outgoing && is_answered_elsewhere(cause) => {
                    call.result = Some(CallResult::AnsweredElsewhere);
                }
                _ => {}
            }
            self.just_ended.push(JustEnded { pbx_id, by: report.session.clone(), at: report.at });
            events.push(self.end(call, report.at));
        }
        keep_last(&mut self.just_ended, CALLS_MAX);
        events
    }

    /// Ends a call that no session follows, unless one has reported it since.
    pub fn end_abandoned(&mut self, abandoned: &OpenCall, at: Moment) -> Option<CallEvent> {
        let mut open = self.open.remove(self.open.iter().position(|open| open == abandoned)?);
        open.call.estimate_end();
        Some(if open.source.is_some() { self.finish(open, at, at) } else { self.end(open.call, at) })
    }

    /// Names the people of each call that is not in `before`.
    pub fn name_people(&mut self, before: Option<&Self>, person_at: impl Fn(&Address) -> Option<PersonId>) {
        let known = before.iter().flat_map(|before| before.open.iter().map(|open| &open.call).chain(&before.recent));
        let known: BTreeSet<&str> = known.map(|call| call.id.as_str()).collect();
        let calls = self.open.iter_mut().map(|open| &mut open.call).chain(&mut self.recent);
        for call in calls.filter(|call| !known.contains(call.id.as_str())) {
            call.people = call.users.iter().filter_map(|user| person_at(&Address::of(user))).collect();
        }
    }

    /// If the limit is about to remove a call of the last week, returns all calls that it has not returned before.
    pub fn archive(&mut self, now: Moment) -> Option<Vec<PhoneCall>> {
        let count = self.ended.saturating_sub(self.archived.unwrap_or(0)) as usize;
        let calls = &self.recent[self.recent.len().saturating_sub(count)..];
        calls.iter().rev().nth(RECENT_MAX).filter(|call| now.ms_from(Moment(call.last_ms())) < WEEK_MS)?;
        self.archived = Some(self.ended);
        Some(calls.to_vec())
    }

    /// Applies the limit, and the site's rule for privacy: `keep` may shorten a call, and returns false to delete it.
    pub fn tidy(&mut self, keep: &dyn Fn(&mut PhoneCall) -> bool) {
        keep_last(&mut self.recent, RECENT_MAX);
        self.recent.retain_mut(keep);
        self.users = self.recent.iter().flat_map(|call| &call.users).cloned().collect();
    }

    /// Returns the id of the call, if it is open.
    fn enter(&mut self, report: &Report, reported: &ReportedCall, events: &mut Vec<CallEvent>) -> Option<String> {
        let ReportedCall { seen, pbx_id, name } = reported;
        let witness = (report.session.clone(), seen.id.clone());
        let known = self.open.iter().position(|open| open.pbx_id == *pbx_id || open.seen_by.contains(&witness));
        let at = known.or_else(|| self.begin(report, reported))?;
        let open = &mut self.open[at];
        open.pbx_id.clone_from(pbx_id);
        remember(&mut open.seen_by, &report.session, witness.1);
        let call = &mut open.call;
        let before = known.map(|_| call.clone());
        let number = address_or_empty(&seen.with);
        // Only the session that has dialled may be certain of the number.
        let is_same_party = call.number == number
            || ((is_uncertain(number) || is_uncertain(&call.number)) && is_same_number(number, &call.number));
        if call.answered_ms.is_some() && !call.number.is_empty() && !seen.with.is_empty() && !is_same_party {
            call.change = Some(PartyChange { count: call.changes() + 1, at_ms: report.at.0 });
        }
        let knows_less = is_same_party && is_uncertain(number) && !is_uncertain(&call.number);
        if !seen.with.is_empty() && !knows_less && (call.number != number || call.name.is_empty()) {
            (call.number, call.name) = (number.to_owned(), name.clone());
        }
        if let (None, Some(answered)) = (call.answered_ms, seen.answered) {
            // The clocks of two nodes may differ.
            (call.answered_ms, call.has_failed) = (Some(answered.0.max(call.started_ms)), false);
        }
        call.has_failed |= seen.has_failed && call.answered_ms.is_none();
        events.extend(call.events_since(before.as_ref()));
        Some(call.id.clone())
    }

    /// Returns the place of the new call.
    fn begin(&mut self, report: &Report, ReportedCall { seen, pbx_id, .. }: &ReportedCall) -> Option<usize> {
        let is_outdated = self.just_ended.iter().any(|ended| ended.pbx_id == *pbx_id && ended.by != report.session);
        if is_outdated || seen.is_only_off_hook() || self.open.len() >= CALLS_MAX {
            return None;
        }
        let hash = fingerprint(format!("{}\n{}", seen.id, report.session).as_bytes());
        let call = PhoneCall {
            id: format!("{:011x}{hash:016x}", seen.started_at.0),
            users: report.users.clone(),
            line: report.line.clone(),
            is_outgoing: seen.is_outgoing,
            has_origin: true,
            started_ms: seen.started_at.0,
            pbx_id: pbx_id.clone(),
            ..PhoneCall::default()
        };
        self.open.push(OpenCall { call, pbx_id: pbx_id.clone(), ..OpenCall::default() });
        Some(self.open.len() - 1)
    }

    fn end(&mut self, mut call: PhoneCall, at: Moment) -> CallEvent {
        call.ended_ms = Some(at.0.max(call.answered_ms.unwrap_or(call.started_ms)));
        if call.whole.is_some() {
            return CallEvent { stage: Stage::Completed, call };
        }
        self.ended += 1;
        self.recent.push(call.clone());
        CallEvent { stage: Stage::Ended, call }
    }
}

fn remember<T>(by_session: &mut Vec<(SessionId, T)>, session: &SessionId, value: T) {
    by_session.retain(|(other, _)| other != session);
    by_session.push((session.clone(), value));
    keep_last(by_session, REPORTERS_MAX);
}

fn keep_last<T>(list: &mut Vec<T>, max: usize) {
    list.drain(..list.len().saturating_sub(max));
}
