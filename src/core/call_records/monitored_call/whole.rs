//! The stored call, which decides the result of each phone that has rung.
//!
//! | the phone has stopped ringing, and | its result |
//! |---|---|
//! | a colleague has answered since it began to ring | `answered_elsewhere`, with that colleague |
//! | the phone system reports that the call was taken, or the trunk that it was answered in Lync | `answered_elsewhere` |
//! | it rings again | none yet: the entry continues |
//! | the call is at another phone, or may be on its way to one | none yet |
//! | the call is over, and a client has rejected or deflected it | `declined` |
//! | the call is over, and a monitor has shown that the caller gave up | `missed` |
//! | the call has left the monitored phones in any other way | `unknown` |
//!
//! With the last three results, the caller may have spoken to no person, and is owed a call-back. A consultation makes
//! none. An outside caller who gives up on hold is owed one, too.
//!
//! No monitor shows a call between two phones, so its end is only assumed. If it returns later, it keeps its key, and
//! its [`CallBackDecision`] is revised.

use lyncpin_protocol::id::Timestamp;
use serde::{Deserialize, Serialize};

use super::leg::{Departure, OtherParty};
use super::part::Part;
use super::{LegReport, Observer, SKEW_MS};
use crate::call_records::call_journal::{CallResult, PhoneCall, Whole};
use crate::call_records::whole_call::NamedParty;
use crate::numbers::device::is_same_number;
use crate::numbers::dial_plan::is_uncertain;
use crate::numbers::tel::Tel;

/// A call that a group or a phone has sent on is expected at the next phone for this long.
const GAP_MS: u64 = 5_000;
/// An ended call is kept for this long, so that a slow link's reports are recognised.
const KEPT_MS: u64 = 60_000;
/// The same for a call that may still wait in a queue, or ring at phones without a monitor.
const RETURN_MS: u64 = 300_000;
/// The most parts of one call.
const PARTS_MAX: usize = 128;

/// What a call means for the call-backs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CallBackDecision {
    /// The party of `call` has rung the phones of `users` and has reached no person, or has given up on hold there.
    Lost { call: Box<PhoneCall>, users: Vec<String>, system: Option<String>, is_external: bool, is_revised: bool },
    /// The call was taken for lost, but this line has answered it since.
    Reached { key: String, by: String },
}

/// One whole call, assembled from the reports of the monitors at its phones.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct MonitoredCall {
    pub key: String,
    pub system: Option<String>,
    /// The phone system's ids, beginning with the first one.
    pub(super) ids: Vec<String>,
    /// In the order of their reports.
    pub(super) parts: Vec<Part>,
    /// When it was found to be over.
    pub(super) closed_at: Option<Timestamp>,
    /// Its `call.completed` is sent.
    pub(super) is_completed: bool,
    /// It has had the verdict [`CallBackDecision::Lost`].
    was_lost: bool,
    /// That is its last verdict.
    is_lost: bool,
}

impl MonitoredCall {
    pub(super) fn new(key: String, system: Option<String>) -> Self {
        Self { key, system, ..Self::default() }
    }

    /// When the call needs a [`super::Check`].
    pub fn deadline(&self) -> Option<Timestamp> {
        if let Some(at) = self.closed_at {
            return Some(at.after_ms(if self.may_return() { RETURN_MS } else { KEPT_MS }));
        }
        let missing = self.parts.iter().filter_map(Part::deadline);
        missing.chain(self.parts.iter().filter_map(taken_at)).chain(self.over_at()).min()
    }

    /// The links on whose reports it depends.
    pub fn observers(&self) -> Vec<Observer> {
        self.parts.iter().filter(|part| part.left.is_none()).flat_map(Part::observers).collect()
    }

    /// Whether the phone of this entry still rings.
    pub fn is_ringing(&self, entry_id: &str) -> bool {
        self.parts.iter().any(|part| part.entry.id == entry_id && part.is_unanswered() && part.left.is_none())
    }

    /// Since when no link has followed one of its parts.
    pub fn orphaned_at(&self) -> Option<Timestamp> {
        self.parts.iter().filter_map(|part| part.orphaned_at).min()
    }

    /// When the last phone has left. `None`: a phone still has the call.
    fn left_at(&self) -> Option<Timestamp> {
        let mut last = None;
        for part in &self.parts {
            last = last.max(Some(part.left_at()?));
        }
        last
    }

    fn over_at(&self) -> Option<Timestamp> {
        Some(self.left_at()?.after_ms(if self.may_return() { GAP_MS } else { 2 * SKEW_MS }))
    }

    /// Whether the caller may still be on the line, although the last phone has left.
    fn may_return(&self) -> bool {
        let Some(last) = self.parts.iter().max_by_key(|part| part.left_at()) else { return false };
        last.is_taken() || last.is_sent_on() || (self.is_unreached(last) && !last.is_direct)
    }

    /// Whether a leg with one of this call's ids is in this call. Phone systems reuse their ids.
    pub(super) fn includes(&self, report: &LegReport) -> bool {
        if let Some(left_at) = self.left_at() {
            return self.is_continued_by(report, left_at);
        }

        // These legs may not show the party that the other phones have.
        let leg = &report.leg;
        if leg.party.number.is_empty() || leg.is_partial || leg.is_handed_on {
            return true;
        }
        self.involves(&leg.party.number)
            || self.parts.iter().any(|part| is_same_number(&part.entry.number, &report.line))
    }

    fn involves(&self, party: &str) -> bool {
        self.parts.iter().any(|part| part.involves(party))
    }

    /// Whether a leg continues this call, although its last phone has left at `left_at`.
    fn is_continued_by(&self, report: &LegReport, left_at: Timestamp) -> bool {
        let leg = &report.leg;
        let party = &leg.party.number;
        let has_party = self.involves(party);
        let is_just_over = leg.started_at <= left_at.after_ms(SKEW_MS);

        let mut is_related = false;
        let mut is_transferred = false;
        for part in &self.parts {
            // Only the phones that have left last show where the call went.
            if part.had_left_before(left_at) {
                continue;
            }

            // The party that was left on the line has reached another phone, or a slow link reports that party's own phone.
            let own = &part.entry;
            let has_same_party = is_same_number(&own.number, party);
            let is_far_end = is_same_number(&own.line, party) || is_same_number(&own.number, &report.line);
            // A colleague who was added to a conference can send on the customer of another part.
            let has_sent_party = part.is_sent_on() && has_party && !leg.party.is_inside;
            is_related |= has_same_party || has_sent_party || (is_just_over && is_far_end);

            // At PureConnect, a blind transfer only ends the call at one phone and rings the next one.
            let is_other_phone = part.phone != report.phone;
            let has_moved = is_just_over && has_same_party && is_other_phone;
            // A caller whom this very phone has sent to its mailbox can only have dialled again.
            is_transferred |= has_moved || (part.is_sent_on() && (is_other_phone || own.answered_ms.is_some()));
        }
        if !is_related {
            return false;
        }

        let is_new_call = (leg.is_outgoing || leg.is_direct) && !leg.is_handed_on && leg.answered_at.is_none();
        let has_been_here = self.parts.iter().any(|part| part.phone == report.phone);
        if is_new_call && has_been_here && !is_transferred {
            return false;
        }
        let is_forwarded = !is_new_call && self.has_unreached_part();
        self.may_return() || is_forwarded || is_just_over
    }

    /// Whether the call has just stopped ringing at the phone of this leg, which a transfer has begun.
    pub(super) fn is_resumed_by(&self, report: &LegReport) -> bool {
        if !report.leg.is_handed_on {
            return false;
        }
        for part in &self.parts {
            let Some(left_at) = part.left_at() else { continue };
            if part.phone == report.phone && part.is_pending() && report.at <= left_at.after_ms(SKEW_MS) {
                return true;
            }
        }
        false
    }

    /// Whether a transfer or conference at this time, which names one of this call's ids, means this call.
    pub(super) fn can_join(&self, other: &Self, at: Timestamp) -> bool {
        let Some(left_at) = self.left_at() else { return true };
        if at <= left_at.after_ms(SKEW_MS) {
            return true;
        }
        let is_recent = self.may_return() || at <= left_at.after_ms(GAP_MS);
        is_recent && self.has_customer_of(other)
    }

    /// Whether an outside party of this call is also in the other one.
    fn has_customer_of(&self, other: &Self) -> bool {
        for part in &self.parts {
            if !part.is_party_inside && other.parts.iter().any(|theirs| theirs.entry.number == part.entry.number) {
                return true;
            }
        }
        false
    }

    /// Of two joined calls, the lower one continues: the customer's, or else the older one.
    pub(super) fn rank(&self) -> (bool, Option<u64>) {
        let Some(first) = self.first() else { return (true, None) };
        let is_from_outside = !first.entry.is_outgoing && !first.is_party_inside;
        (!is_from_outside, Some(first.entry.started_ms))
    }

    /// The part with which the call began. A called phone may be reported before its caller's.
    fn first(&self) -> Option<&Part> {
        let first = self.parts.iter().min_by_key(|part| part.entry.started_ms)?;
        if first.entry.is_outgoing {
            return Some(first);
        }
        let caller = self.parts.iter().find(|part| part.is_call_from(&first.first_party));
        Some(caller.unwrap_or(first))
    }

    /// Adds a part. If its phone rings again, it continues that phone's pending entry.
    pub(super) fn add(&mut self, mut part: Part) {
        if self.parts.len() >= PARTS_MAX {
            let Some(oldest) = self.parts.iter().position(|part| part.is_continued) else { return };
            self.parts.remove(oldest);
        }

        for earlier in &mut self.parts {
            let awaits_result = earlier.is_pending() && earlier.left.is_some();
            if earlier.phone == part.phone && awaits_result && !part.entry.is_outgoing {
                earlier.is_continued = true;
                part.entry.id.clone_from(&earlier.entry.id);
                part.entry.started_ms = earlier.entry.started_ms;
                part.entry.change = earlier.entry.change;
            }
        }
        self.parts.push(part);
        self.closed_at = None;
    }

    /// Brings all pending entries up to date, and returns the call's verdict if it has a new one.
    pub(super) fn decide(&mut self, now: Timestamp) -> Option<CallBackDecision> {
        let is_over = self.over_at().is_some_and(|at| at <= now);
        self.decide_parts(is_over, now);
        self.next_decision(is_over, now)
    }

    /// Applies the table at the top of this file to each pending part.
    fn decide_parts(&mut self, is_over: bool, now: Timestamp) {
        let unreached = self.unreached_result();
        for at in 0..self.parts.len() {
            if !self.parts[at].is_pending() {
                continue;
            }
            if let Some(party) = self.better_party(&self.parts[at]) {
                self.parts[at].set_party(&party, now);
                self.parts[at].is_handed_on = true;
            }

            let answerer = self.answerer(&self.parts[at]).map(str::to_owned);
            let is_unreached = self.is_unreached(&self.parts[at]);
            let part = &mut self.parts[at];
            if part.left.is_none() {
                continue;
            }
            if answerer.is_some() || taken_at(part).is_some_and(|at| at <= now) {
                part.entry.answered_by = answerer.unwrap_or_default();
                part.close(CallResult::AnsweredElsewhere);
            } else if is_over && part.is_declined {
                part.close(CallResult::Declined);
            } else if is_over {
                part.close(if is_unreached { unreached } else { CallResult::AnsweredElsewhere });
            }
        }
    }

    /// Revises a lost call that has been answered since, or closes a call that is over.
    fn next_decision(&mut self, is_over: bool, now: Timestamp) -> Option<CallBackDecision> {
        let is_left = |part: &Part| (self.is_unreached(part) && part.left.is_some()) || self.has_left_on_hold(part);
        if self.is_lost && !self.parts.iter().any(is_left) {
            self.is_lost = false;
            let by = self.parts.iter().find_map(|part| self.answerer(part)).unwrap_or_default().to_owned();
            return Some(CallBackDecision::Reached { key: self.key.clone(), by });
        }

        if !is_over || self.closed_at.is_some() {
            return None;
        }
        self.closed_at = Some(now);
        let decision = self.loss()?;
        self.was_lost = true;
        self.is_lost = true;
        Some(decision)
    }

    /// The result if no monitor has shown an answer. Only the end of the last ringing counts, because some phone systems
    /// also clear the caller's connection at a phone from which the call moves on.
    fn unreached_result(&self) -> CallResult {
        let unreached =
            Vec::from_iter(self.parts.iter().filter(|part| self.is_unreached(part) && !self.has_left_unseen(part)));
        let Some(last) = unreached.iter().max_by_key(|part| part.left_at()) else { return CallResult::Unknown };
        if unreached.iter().any(|part| part.departure() == Some(&Departure::Unseen)) {
            return CallResult::Unknown;
        }

        for part in &self.parts {
            let Some((at, Departure::Cleared)) = &part.left else { continue };
            let is_caller = part.is_call_from(&last.entry.number);
            let has_given_up = part.is_abandoned || (is_caller && part.entry.answered_ms.is_none());
            if has_given_up && last.left_at() <= Some(at.after_ms(SKEW_MS)) {
                return CallResult::Missed;
            }
        }
        CallResult::Unknown
    }

    /// Whether a call for this phone has moved on to another one without an event. After coverage at Avaya, the phone
    /// keeps a bridged appearance, which a snapshot may lack.
    fn has_left_unseen(&self, part: &Part) -> bool {
        let has_later_phone =
            self.parts.iter().any(|other| other.entry.started_ms > part.entry.started_ms && other.is_unanswered());
        part.is_direct && part.departure() == Some(&Departure::Unseen) && has_later_phone
    }

    /// The party of a part, if another phone's monitor has shown more than its own.
    fn better_party(&self, part: &Part) -> Option<OtherParty> {
        let number = &part.entry.number;
        let others = self.parts.iter().filter(|other| other.phone != part.phone);
        if is_uncertain(number) {
            for other in others {
                if !is_uncertain(&other.entry.number) && is_same_number(&other.entry.number, number) {
                    return Some(other.party());
                }
            }
            return None;
        }

        // After a transfer, the party is that of the colleague's first call, and no longer the colleague.
        let colleagues = others.filter(|other| self.has_transferred_to(other, part));
        let first = colleagues.min_by_key(|other| other.entry.started_ms)?;
        if part.entry.is_outgoing || first.involves(&part.entry.line) || first.entry.answered_ms.is_none() {
            return None;
        }
        Some(first.party())
    }

    /// Whether `colleague`, at another phone, has called the phone of `part` and has transferred a party to it.
    fn has_transferred_to(&self, colleague: &Part, part: &Part) -> bool {
        if colleague.departure() != Some(&Departure::Transferred) {
            return false;
        }
        let number = &part.entry.number;
        let is_party = is_same_number(&colleague.entry.line, number)
            || (number.is_empty() && part.is_handed_on && part.involves(&colleague.entry.line));
        let is_back = self.parts.iter().any(|again| again.phone == colleague.phone && again.left.is_none());
        let is_in_time = part.left_at().is_none_or(|at| colleague.left_at() <= Some(at.after_ms(SKEW_MS)));
        is_party && is_in_time && !is_back
    }

    /// The line that has answered instead of this phone. A mailbox has no line in the user list.
    fn answerer<'a>(&'a self, part: &'a Part) -> Option<&'a str> {
        if let Some(Departure::Taken(line)) = part.departure()
            && !line.is_empty()
        {
            return Some(line);
        }

        // The first answer counts, and one at this phone only if no other phone has one.
        let mut answered = Vec::from_iter(self.parts.iter().filter(|other| other.entry.answered_ms.is_some()));
        answered.sort_by_key(|other| (other.phone == part.phone, other.entry.answered_ms));
        for other in answered {
            if !is_answered_after(other, part) {
                continue;
            }
            let is_caller = other.phone != part.phone && part.involves(&other.entry.line);
            if !is_caller && (!other.entry.is_outgoing || is_same_number(&other.entry.number, &part.entry.number)) {
                return Some(&other.entry.line);
            }

            // A colleague without a part is only seen from the caller's phone.
            let has_own_part = self.parts.iter().any(|own| is_same_number(&own.entry.line, &other.entry.number));
            if other.entry.is_outgoing && other.is_party_colleague && !has_own_part {
                return Some(&other.entry.number);
            }
        }
        None
    }

    fn has_unreached_part(&self) -> bool {
        self.parts.iter().any(|part| self.is_unreached(part))
    }

    /// Whether the phone has rung, and no person has answered since.
    fn is_unreached(&self, part: &Part) -> bool {
        if !part.is_unanswered() || part.entry.result == Some(CallResult::AnsweredElsewhere) {
            return false;
        }
        if self.answerer(part).is_some() {
            return false;
        }

        // Another phone's monitor may have shown that the call was taken, without naming the colleague.
        for other in &self.parts {
            let Some((at, Departure::Taken(_))) = &other.left else { continue };
            if at.0 >= part.entry.started_ms && other.is_handed_on == part.is_handed_on {
                return false;
            }
        }
        true
    }

    /// Whether the outside caller of this part has given up on hold, and had no other phone to talk to.
    fn has_left_on_hold(&self, part: &Part) -> bool {
        let Some(left_at) = part.left_at() else { return false };
        let has_talked = |other: &Part| {
            let is_with_caller = other.entry.answered_ms.is_some() && other.involves(&part.entry.number);
            is_with_caller && !other.is_abandoned_on_hold && !other.is_sent_on() && !other.had_left_before(left_at)
        };
        let is_from_outside = !part.is_party_inside && (!part.entry.is_outgoing || part.is_handed_on);
        part.is_abandoned_on_hold && is_from_outside && !self.parts.iter().any(has_talked)
    }

    /// The verdict [`CallBackDecision::Lost`], if a caller is owed a call-back.
    fn loss(&self) -> Option<CallBackDecision> {
        let Some(held) = self.parts.iter().find(|part| self.has_left_on_hold(part)) else {
            return self.loss_by_ringing();
        };
        let PhoneCall { number, name, users, .. } = held.entry.clone();
        let call = Box::new(PhoneCall { number, name, result: Some(CallResult::Missed), ..self.outline()? });
        Some(CallBackDecision::Lost {
            call,
            users,
            system: self.system.clone(),
            is_external: true,
            is_revised: self.was_lost,
        })
    }

    /// The verdict for a caller whom no phone has answered. An outside caller ranks before a colleague.
    fn loss_by_ringing(&self) -> Option<CallBackDecision> {
        let unreached = Vec::from_iter(self.parts.iter().filter(|part| !part.is_continued && self.is_unreached(part)));
        let last = unreached.iter().max_by_key(|part| (!part.is_party_inside, part.left_at()))?;

        // An invitation to a conference may show the customer, who has talked all the time.
        if self.has_party_talked_throughout(last) {
            return None;
        }
        let is_colleague_declined = last.is_party_inside && unreached.iter().all(|part| part.is_declined);
        let is_consultation =
            self.parts.iter().any(|part| part.is_consultation && part.is_call_from(&last.entry.number));
        if is_colleague_declined || is_consultation {
            return None;
        }

        let mut users = Vec::new();
        for part in &unreached {
            if is_same_number(&part.entry.number, &last.entry.number) {
                users.extend(part.entry.users.iter().cloned());
            }
        }
        users.sort();
        users.dedup();

        let PhoneCall { number, name, .. } = last.entry.clone();
        let result = Some(self.unreached_result());
        let call = Box::new(PhoneCall { number, name, result, ..self.outline()? });
        let system = self.system.clone();
        Some(CallBackDecision::Lost {
            call,
            users,
            system,
            is_external: !last.is_party_inside,
            is_revised: self.was_lost,
        })
    }

    /// Whether the party of `rung` was in an answered call until that phone stopped ringing.
    fn has_party_talked_throughout(&self, rung: &Part) -> bool {
        for other in &self.parts {
            let has_talked = other.entry.answered_ms.is_some() && other.entry.number == rung.entry.number;
            let has_stayed = !other.is_sent_on() && other.left_at() >= rung.left_at();
            let is_seen = other.departure() != Some(&Departure::Unseen);
            if has_talked && has_stayed && is_seen {
                return true;
            }
        }
        false
    }

    /// The members that the whole call and its call-back have in common.
    fn outline(&self) -> Option<PhoneCall> {
        let first = &self.first()?.entry;
        Some(PhoneCall {
            id: self.key.clone(),
            key: self.key.clone(),
            pbx_id: self.ids.first()?.clone(),
            called: first.called.clone(),
            group: self.group(&first.called),
            has_origin: true,
            started_ms: first.started_ms,
            ended_ms: self.left_at().map(|at| at.0),
            is_estimated: self.parts.iter().any(|part| part.entry.is_estimated),
            ..PhoneCall::default()
        })
    }

    /// The called number, if it has rung several phones and is none of theirs.
    fn group(&self, called: &str) -> String {
        let rung = Vec::from_iter(self.parts.iter().filter(|part| !part.entry.is_outgoing && !part.is_handed_on));
        let has_several = rung.iter().any(|part| part.phone != rung[0].phone);
        if !has_several || rung.iter().any(|part| part.is_direct) {
            return String::new();
        }
        Tel::parse(called).map(|tel| tel.number).unwrap_or_default()
    }

    /// The entry for `call.completed`. `joined`: the key of the call in which it continues, if any.
    pub(super) fn completion(&self, joined: &str, now: Timestamp) -> Option<PhoneCall> {
        let first = self.first()?;
        let mut call = self.outline()?;
        call.ended_ms.get_or_insert(now.0);

        call.is_outgoing = first.entry.is_outgoing || first.is_party_colleague;
        if first.entry.is_outgoing {
            call.number.clone_from(&first.entry.line);
        } else {
            call.number.clone_from(&first.entry.number);
            call.name.clone_from(&first.entry.name);
        }

        if let Some(Part { entry, .. }) = self.first_answered() {
            call.answered_ms = entry.answered_ms;
            call.answered_by.clone_from(if entry.is_outgoing { &entry.number } else { &entry.line });
        } else if let Some(taken) = self.parts.iter().find(|part| part.is_taken()) {
            call.answered_ms = taken.entry.ended_ms;
            call.answered_by.clone_from(&taken.entry.answered_by);
        }

        call.failure = first.entry.failure;
        call.result = Some(match first.entry.result() {
            _ if !joined.is_empty() => CallResult::AnsweredElsewhere,
            CallResult::Missed | CallResult::Declined | CallResult::Answered if call.is_outgoing => {
                CallResult::NoAnswer
            }
            CallResult::Declined => self.unreached_result(),
            result => result,
        });

        let users = self.parts.iter().flat_map(|part| &part.entry.users).cloned().collect();
        call.history_users = self.parts.iter().flat_map(|part| &part.entry.history_users).cloned().collect();
        let PhoneCall { number, name, .. } = first.entry.clone();
        let is_internal = first.is_party_inside || number.contains(['*', '#']);
        let outside_party = (!is_internal).then(|| Box::new(NamedParty { number, name, ..NamedParty::default() }));
        let is_lost = matches!(self.loss(), Some(CallBackDecision::Lost { is_external: true, .. }));
        call.whole = Some(Whole { users, joined: joined.to_owned(), outside_party, is_lost, call_back: None });
        Some(call)
    }

    /// The part with the first answer. If a phone has rung, only a colleague's answer counts, and not that of its mailbox.
    fn first_answered(&self) -> Option<&Part> {
        let is_unreached = self.has_unreached_part();
        let mut answered = Vec::new();
        for part in &self.parts {
            let may_be_mailbox = part.entry.is_outgoing && is_unreached && !part.is_sent_on();
            if part.entry.answered_ms.is_some() && !may_be_mailbox {
                answered.push(part);
            }
        }
        answered.into_iter().min_by_key(|part| part.entry.answered_ms)
    }
}

/// Whether `other` was answered after the phone of `rung` began to ring.
fn is_answered_after(other: &Part, rung: &Part) -> bool {
    let Some(answered_ms) = other.entry.answered_ms else { return false };
    // A slow link may report the ringing after a colleague's answer. But the answer of the person who has then sent
    // the call here must not count.
    let have_rung_together = other.entry.called == rung.entry.called && !rung.is_handed_on && !other.is_sent_on();
    let slack_ms = if have_rung_together { SKEW_MS } else { 0 };
    answered_ms + slack_ms > rung.entry.started_ms
}

/// When a part that was taken stops waiting for the report that names the colleague.
fn taken_at(part: &Part) -> Option<Timestamp> {
    match &part.left {
        Some((at, Departure::Taken(_))) if part.is_pending() => Some(at.after_ms(SKEW_MS)),
        _ => None,
    }
}
