//! The journal of one phone: its open and its recent calls.
//!
//! Only links write it, and it derives the events from the changes of its entries. An entry comes from a driver that sees
//! whole calls ([`merge`]), or from the stored call in which the reports of monitors meet ([`super::monitored_call`]).

mod merge;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use lyncpin_protocol::id::{SessionId, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::call_back::CallBack;
use super::monitored_call::MonitoredCall;
use super::whole_call::NamedParty;
use crate::numbers::device::is_same_number;
use crate::people::person_id::{Address, PersonId};
use crate::session::call::{CALLS_MAX, replaced_id};

/// Ended calls in the journal of a phone, which is written for each event.
pub const RECENT_MAX: usize = 50;
/// Earlier calls are kept for this long, in records that are written once.
pub const WEEK_MS: u64 = 7 * 24 * 3_600_000;
/// Calls of one phone in those records.
pub const WEEK_CALLS_MAX: usize = 1_000;
/// Open entries of one phone. An entry also stays open while its call rings at other phones.
const OPEN_MAX: usize = 4 * CALLS_MAX;

/// A call at one phone. Times are milliseconds since 1970.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PhoneCall {
    /// The call's id, which is the same on every node. Each phone in a call has another one.
    pub id: String,
    /// SIP addresses. Several if the phone is shared.
    pub users: Vec<String>,
    /// Instead of `users`, if the phone is followed only for a client such as Lync: the users of those clients. Only the
    /// history has their call. In a whole call: those of all its phones.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub history_users: BTreeSet<String>,
    /// The people who had the addresses in `users` when the call began. Empty: none had, or it is not known.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub people: Vec<PersonId>,
    pub line: String,
    pub is_outgoing: bool,
    /// The other party: a `tel:` URI or a SIP address. Empty: not known.
    pub number: String,
    /// The digits with which this outgoing call has reached `number`, with their outside line. Empty: not known.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub dialled: String,
    /// `number` was translated by its origin. False: it [may be invented](crate::numbers::dial_plan::DialPlan::may_be_invented).
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_origin: bool,
    /// From the phone book, or else from the phone system. Empty: not known.
    pub name: String,
    /// The party with whom this phone has talked before a transfer replaced it by `number`. Empty: there is none.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub talked_first: String,
    /// The text that the phone system has put before the caller's name, such as `Sales`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub label: String,
    pub started_ms: u64,
    pub answered_ms: Option<u64>,
    pub ended_ms: Option<u64>,
    pub has_failed: bool,
    /// The key of the whole call, which is the same at all its phones. Empty: not known.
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
    /// See [`Part::is_rung_by_queue`](super::whole_call::Part::is_rung_by_queue).
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_rung_by_queue: bool,
    /// It was not answered, and the journal has decided about its call-back. Otherwise version 0.9.0 would add one.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_decided: bool,
    /// The last change of the other party or of the key.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub change: Option<PartyChange>,
    /// `Some`: this is a whole call, with the caller as its party. It is in no person's list.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub whole: Option<Whole>,
}

/// How often a call's party or key has changed, and when it did so last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartyChange {
    pub count: u32,
    pub at_ms: u64,
}

/// The members that only the entry of a whole call has.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Whole {
    /// All whose phones were in the call.
    pub users: BTreeSet<String>,
    /// The key of the call in which it continues.
    pub joined: String,
    /// The party outside the site, with a translated number. `None`: the call is internal.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub outside_party: Option<Box<NamedParty>>,
    /// It has ended, and an outside caller has not reached the person or team that they were last sent to.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_lost: bool,
    /// A team owes the caller this call-back. In an open call, that applies only if no link sees the end.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub call_back: Option<Box<CallBack>>,
}

impl PhoneCall {
    /// The end, or else the beginning.
    pub fn last_ms(&self) -> u64 {
        self.ended_ms.unwrap_or(self.started_ms)
    }

    /// Whether its phone's journal has this entry.
    pub(crate) fn is_recorded(&self) -> bool {
        !self.users.is_empty() || !self.history_users.is_empty()
    }

    /// Whether lists, webhooks and event streams leave this call out.
    pub fn is_only_for_history(&self) -> bool {
        let has_users = !self.users.is_empty() || self.whole.as_ref().is_some_and(|whole| !whole.users.is_empty());
        !has_users && !self.history_users.is_empty()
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

    /// Call it before `number` is replaced by this party.
    pub(crate) fn keep_first_talk(&mut self, next_party: &str) {
        let has_talked = self.answered_ms.is_some() && self.whole.is_none();
        if has_talked && self.talked_first.is_empty() && !is_same_number(&self.number, next_party) {
            self.talked_first.clone_from(&self.number);
        }
    }

    pub fn changes(&self) -> u32 {
        self.change.map_or(0, |change| change.count)
    }

    /// The events that lead to this call from an earlier state of it. `None`: the call is new.
    pub fn events_since(&self, before: Option<&Self>) -> Vec<CallEvent> {
        let mut events = Vec::new();
        let has_ended = self.ended_ms.is_some();
        if self.whole.is_some() {
            if has_ended {
                events.push(CallEvent::of(Stage::Completed, self));
            }
            return events;
        }
        if before.is_none() && !self.has_not_rung {
            events.push(CallEvent::of(Stage::Ringing, self));
        }
        let is_answered = self.answered_ms.is_some() && before.is_none_or(|before| before.answered_ms.is_none());
        if is_answered {
            events.push(CallEvent::of(Stage::Answered, self));
        }
        // The other events name the new party themselves.
        if !is_answered && !has_ended && before.is_some_and(|before| before.changes() < self.changes()) {
            events.push(CallEvent::of(Stage::Changed, self));
        }
        if has_ended {
            events.push(CallEvent::of(Stage::Ended, self));
        }
        events
    }

    /// No link has seen the end.
    fn estimate_end(&mut self) {
        self.is_estimated = true;
        if self.answered_ms.is_none() && !self.has_failed {
            self.result = Some(CallResult::Unknown);
        }
    }
}

/// The step of a call that a [`CallEvent`] reports.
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

/// One step of a call, for webhooks and event streams.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CallEvent {
    pub stage: Stage,
    pub call: PhoneCall,
}

impl CallEvent {
    /// The call as it was at this stage.
    pub fn of(stage: Stage, call: &PhoneCall) -> Self {
        let mut call = call.clone();
        if stage < Stage::Answered {
            call.answered_ms = None;
        }
        if !matches!(stage, Stage::Ended | Stage::Completed) {
            call.ended_ms = None;
        }
        Self { stage, call }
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

/// An entry with what its writers need to find it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenCall {
    pub call: PhoneCall,
    pub pbx_id: String,
    /// Version 0.9.0 cannot read the entry without this member. It may be empty.
    #[serde(default)]
    pub seen_by: Vec<(SessionId, String)>,
    /// `Some`: a driver that sees whole calls reports it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<Source>,
    /// When it was moved to [`Journal::finished`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub finished_at: Option<Timestamp>,
}

/// Describes the link that has reported an entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Source {
    pub system: Option<String>,
    /// The link has come up during the call, so it may have another id for it.
    pub is_partial: bool,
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
    /// A restore has added calls since then, which `ended` does not count.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    has_restored: bool,
    pub open: Vec<OpenCall>,
    /// The calls that links have ended within the last minute, whatever the site's lists keep. They stop the second
    /// node's report, and complete the event streams.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub finished: Vec<OpenCall>,
    /// Version 0.9.0 writes it into every journal. As an unknown member, the store would preserve it permanently.
    #[serde(skip_serializing)]
    just_ended: Vec<serde_json::Value>,
    /// In the journal of a whole call: its state, if monitors report it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub monitored: Option<Box<MonitoredCall>>,
    /// In the journal of a phone system's id: the keys of the calls that have had it, oldest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub call_keys: Vec<String>,
}

impl Journal {
    /// An empty journal can be deleted.
    pub fn is_empty(&self) -> bool {
        let has_entries = !self.open.is_empty() || !self.recent.is_empty() || !self.finished.is_empty();
        !has_entries && self.monitored.is_none() && self.call_keys.is_empty()
    }

    /// Stores the present state of an entry. One that is neither new nor open has ended, and stays so.
    pub(crate) fn put(&mut self, mut open: OpenCall, is_new: bool, now: Timestamp) -> Vec<CallEvent> {
        let mut before = None;
        if let Some(at) = self.open.iter().position(|known| known.call.id == open.call.id) {
            let known = self.open.remove(at).call;
            open.call.people.clone_from(&known.people);
            open.call.answered_ms = known.answered_ms.or(open.call.answered_ms);
            before = Some(known);
        } else if !is_new || self.open.len() >= OPEN_MAX {
            return Vec::new();
        }

        let Some(ended_ms) = open.call.ended_ms else {
            let events = open.call.events_since(before.as_ref());
            self.open.push(open);
            return events;
        };
        self.finish(open, Timestamp(ended_ms), now).call.events_since(before.as_ref())
    }

    /// Ends a call that no link follows, unless one has reported it since.
    pub fn end_abandoned(&mut self, abandoned: &OpenCall, at: Timestamp, now: Timestamp) -> Option<CallEvent> {
        let index = self.open.iter().position(|open| open == abandoned)?;
        let mut open = self.open.remove(index);
        open.call.estimate_end();
        Some(if open.source.is_some() { self.finish(open, at, now) } else { self.end(open.call, at) })
    }

    /// Names the people of each call that is not in `before`.
    pub fn name_people(&mut self, before: Option<&Self>, person_at: impl Fn(&Address) -> Option<PersonId>) {
        let mut known: BTreeSet<&str> = BTreeSet::new();
        if let Some(before) = before {
            known.extend(before.open.iter().map(|open| open.call.id.as_str()));
            known.extend(before.recent.iter().map(|call| call.id.as_str()));
        }

        for call in self.open.iter_mut().map(|open| &mut open.call).chain(&mut self.recent) {
            if known.contains(call.id.as_str()) {
                continue;
            }
            call.people = call.users.iter().filter_map(|user| person_at(&Address::of(user))).collect();
        }
    }

    /// Adds ended calls of a backup. They cause no event.
    pub fn add_restored(&mut self, calls: Vec<PhoneCall>) {
        self.recent.extend(calls);
        self.recent.sort_by_key(PhoneCall::last_ms);
        self.has_restored = true;
    }

    /// If the limit is about to remove a call of the last week, returns all calls that it has not returned before.
    pub fn archive(&mut self, now: Timestamp) -> Option<Vec<PhoneCall>> {
        let count = self.ended.saturating_sub(self.archived.unwrap_or(0)) as usize;
        let first = if self.has_restored { 0 } else { self.recent.len().saturating_sub(count) };
        let calls = &self.recent[first..];
        let newest_over_limit = calls.iter().rev().nth(RECENT_MAX)?;
        if now.ms_from(Timestamp(newest_over_limit.last_ms())) >= WEEK_MS {
            return None;
        }
        self.archived = Some(self.ended);
        self.has_restored = false;
        Some(calls.to_vec())
    }

    /// Applies the limit, and the site's rule for privacy: `keep` may shorten a call, and returns false to delete it.
    pub fn tidy(&mut self, keep: &dyn Fn(&mut PhoneCall) -> bool) {
        keep_last(&mut self.recent, RECENT_MAX);
        self.recent.retain_mut(keep);
        self.name_users();
    }

    fn name_users(&mut self) {
        self.users = self.recent.iter().flat_map(|call| &call.users).cloned().collect();
    }

    fn end(&mut self, mut call: PhoneCall, at: Timestamp) -> CallEvent {
        call.ended_ms = Some(at.0.max(call.answered_ms.unwrap_or(call.started_ms)));
        if call.whole.is_some() {
            return CallEvent { stage: Stage::Completed, call };
        }
        call.is_decided = !call.key.is_empty() && !call.is_outgoing && call.answered_ms.is_none();
        if !call.is_only_for_history() {
            self.ended += 1;
            self.recent.push(call.clone());
        }
        CallEvent { stage: Stage::Ended, call }
    }
}

fn keep_last<T>(list: &mut Vec<T>, max: usize) {
    list.drain(..list.len().saturating_sub(max));
}

/// The final state of a call, at one phone or as a whole.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum CallResult {
    Answered,
    /// An incoming call was not answered at any phone.
    Missed,
    Declined,
    AnsweredElsewhere,
    /// The called party has not answered.
    NoAnswer,
    Failed,
    /// It has left the monitored phones, or has ended while no node had a link. It may have been answered.
    Unknown,
}

/// Whether a call that stops ringing with this cause (ECMA-269, EventCause) was answered at another phone.
pub fn is_answered_elsewhere(cause: &str) -> bool {
    matches!(cause, "multipleAlerting" | "callPickup")
}

/// Why a call was not connected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum CallFailure {
    Busy,
    NoAnswer,
    Declined,
    InvalidNumber,
    NotAllowed,
    Congestion,
    Unreachable,
}

impl CallFailure {
    /// From the cause of the Failed event (ECMA-269, EventCause).
    pub fn from_cause(cause: &str) -> Self {
        match cause {
            "busy" | "busyOverflow" | "aCDBusy" => Self::Busy,
            "callNotAnswered" | "alertTimeExpired" | "timeout" => Self::NoAnswer,
            "doNotDisturb" | "blocked" => Self::Declined,
            "destNotObtainable" | "invalidNumberFormat" | "numberUnallocated" | "numberChanged" => Self::InvalidNumber,
            "invalidAccountCode" | "unauthorisedBearerService" | "lockout" => Self::NotAllowed,
            "trunksBusy" | "selectedTrunkBusy" | "networkCongestion" | "resourcesNotAvailable" => Self::Congestion,
            _ => Self::Unreachable,
        }
    }
}
