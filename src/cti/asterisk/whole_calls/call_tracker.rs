//! One whole call: its parts, who has answered, and how it has ended.
//!
//! ```text
//! a part:  rings ──▶ answered ──▶ ends
//!            │ ▲
//!            ▼ │ the queue rings again
//!          waits ──▶ answered elsewhere, if another phone answers
//!            └─────▶ missed or declined, when the whole call ends
//! ```

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use lyncpin_core::call_records::call_journal::{CallFailure, CallResult};
use lyncpin_core::call_records::whole_call::{Answer, CallChange, CallNews, End, NamedParty, Part, WholeCall};
use lyncpin_core::numbers::party::unmarked;
use lyncpin_protocol::csta::LocalState;
use lyncpin_protocol::id::Timestamp;

use super::queries::Lending;
use super::{Member, party, party_at};
use crate::asterisk::channel::{Channel, ChannelId, Presentation, Stage};
use crate::asterisk::channels::{self, Channels};
use crate::asterisk::party::{is_clarified, is_extension, is_respelling};
use crate::asterisk::report::{cause, only_party, refusal_for};
use crate::asterisk::route::{ANSWERED_ELSEWHERE, CALL_REJECTED, USER_BUSY, is_refusal};
use crate::asterisk::view::{Leg, device_of, precedence, view_of};

/// A link that has missed the beginning of a call lets the other node report its end first.
const PARTIAL_END_MS: u64 = 1_000;
/// The same if it cannot know the result. The other node may still be busy with a failover.
const UNKNOWN_END_MS: u64 = 5_000;
/// The end of a call waits this long for the answer whether its caller may be shown.
const CALLER_TIMEOUT_MS: u64 = 2_000;

/// Derives one [`WholeCall`] from its channels, and keeps the last report so that only changes are reported.
#[derive(Debug)]
pub(super) struct CallTracker {
    call: WholeCall,
    reported: Option<WholeCall>,
    /// The live channels of its phones and lines.
    pub channels: BTreeSet<ChannelId>,
    /// Each `Linkedid` that they have had.
    pub links: Vec<Arc<str>>,
    pub due: Option<Timestamp>,
    /// Asterisk has been asked for the call's group, and has not answered yet.
    pub is_queried: bool,
    /// The extension of the dial plan at which it has last begun to dial. Empty: that is no number, as in a subroutine.
    pub extension: String,
    /// The group is a queue.
    pub has_queue: bool,
    /// The step of the dial plan at which the caller's own channel runs that queue. Empty: it has dialled at another since.
    pub queue_step: String,
    /// The last queue to which FreePBX has sent the caller. It may have refused the caller at once.
    pub last_queue: String,
    /// The caller has passed a ring group or a queue of FreePBX, which may have rung no phone.
    pub has_passed_group: bool,
    /// The queue whose list has shown the caller since the last answer.
    pub listed_in: String,
    /// Asterisk has answered a query for the call's group while the call lasted.
    pub is_group_read: bool,
    /// Several phones or lines were called at the same time.
    has_called_together: bool,
    /// That query was about the caller, and no person has answered since.
    pub is_waiting: bool,
    /// See [`WholeCall::sent_to`], which is only reported with the end.
    pub sent_to: String,
    /// See [`WholeCall::sent_by`].
    pub sent_by: String,
    /// See [`WholeCall::unanswered_at`].
    unanswered_at: BTreeSet<String>,
    parts: Vec<OpenPart>,
    /// The called legs that another party has been connected with.
    connected: BTreeSet<ChannelId>,
    /// Each leg with the devices that have had it as their party.
    met: BTreeSet<(ChannelId, String)>,
    /// The channel that has begun it, with its first name and the last of its [`Channel::spellings`].
    origin: Option<(ChannelId, NamedParty)>,
    origin_cause: u16,
    /// The call does not end before this time, unless [`Self::show_caller`] is called.
    awaits_caller_until: Option<Timestamp>,
    is_from_outside: bool,
    order: u64,
    last_answer: Option<Answer>,
    /// The channels and legs that it had at the last answer. Delayed events arrive at once, so their times show no order.
    before_answer: BTreeSet<ChannelId>,
    /// The channels that have rung while no called phone was off-hook.
    rung_in_time: BTreeSet<ChannelId>,
    last_hang_up: Timestamp,
    failure: Option<CallFailure>,
}

/// A [`Part`] whose end has not been reported yet, with the facts that decide its result.
#[derive(Debug, Default)]
struct OpenPart {
    part: Part,
    reported: Option<Part>,
    /// The other party's leg.
    remote: Option<ChannelId>,
    /// A feature code is no call unless it leads to a person. The calls of a lent phone are not its user's.
    is_hidden: bool,
    /// The number that was passed to an outside line, or else the device.
    address: String,
    /// The caller ID of the phone's channel, while Asterisk has not answered whether it may be shown.
    unconfirmed_number: Option<Arc<str>>,
    /// When its last channel ended, with that channel's cause (Q.850).
    hung_up: Option<(Timestamp, u16)>,
    /// It has stopped ringing, and its result is open.
    is_waiting: bool,
    /// It has picked the call up, and so has not rung.
    has_fetched: bool,
    failure: Option<CallFailure>,
}

/// A device's leg with its channel. `None`: Asterisk is in the middle of a step, or a query is open.
type Legs<'a> = BTreeMap<&'a str, (&'a Channel, Option<Leg>)>;

impl OpenPart {
    fn end(&mut self, result: CallResult, now: Timestamp) {
        let at = self.hung_up.map_or(now, |(at, _)| at);
        let failure = if result == CallResult::Failed { self.failure } else { None };
        self.part.end = Some(End { at, result, failure });
    }

    fn is_declined(&self) -> bool {
        matches!(self.hung_up, Some((_, USER_BUSY | CALL_REJECTED)))
    }

    fn talks_to(&self, leg: &Leg, channels: &Channels) -> bool {
        self.is_party_among(&leg.remote, channels)
    }

    /// Whether one of these channels belongs to the part's other party.
    fn is_party_among<'a>(&self, ids: impl IntoIterator<Item = &'a ChannelId>, channels: &Channels) -> bool {
        let Some(remote) = &self.remote else { return false };
        for id in ids {
            if let Some(channel) = channels.get(id)
                && channel.call == *remote
            {
                return true;
            }
        }
        false
    }

    /// Another channel of the same phone that reaches this part's party. In a conference, one channel of the phone
    /// carries both of its calls.
    fn continuing_channel<'a>(&self, legs: &Legs<'a>, channels: &Channels) -> Option<&'a Channel> {
        let remote = self.remote.as_ref()?;
        for &(channel, _) in legs.values() {
            if device_of(channel) != self.part.device {
                continue;
            }
            if channels.far_ends(channel).parties().any(|other| other.call == *remote) {
                return Some(channel);
            }
        }
        None
    }

    /// Whether a phone was called, and not an outside line.
    fn is_called_phone(&self) -> bool {
        !self.part.is_outgoing && self.address == self.part.device
    }
}

impl CallTracker {
    pub fn new(id: &str, first: &Channel, channels: &Channels, order: u64, is_partial: bool, now: Timestamp) -> Self {
        let is_consultation =
            channels.of_device(device_of(first)).any(|other| other.call != first.call && other.stage == Stage::Up);
        let is_caller = first.dialled.is_some();
        let mut origin = None;
        if is_caller {
            origin = Some((first.id.clone(), party(&first.number, &first.caller_name, &first.first_name)));
        }
        Self {
            call: WholeCall { id: id.to_owned(), is_partial, is_consultation, started_at: now, ..WholeCall::default() },
            reported: None,
            channels: BTreeSet::new(),
            links: Vec::new(),
            due: None,
            is_queried: false,
            extension: String::new(),
            has_queue: false,
            queue_step: String::new(),
            last_queue: String::new(),
            has_passed_group: false,
            listed_in: String::new(),
            is_group_read: false,
            has_called_together: false,
            is_waiting: false,
            sent_to: String::new(),
            sent_by: String::new(),
            unanswered_at: BTreeSet::new(),
            parts: Vec::new(),
            connected: BTreeSet::new(),
            met: BTreeSet::new(),
            origin,
            origin_cause: 0,
            awaits_caller_until: None,
            is_from_outside: is_caller && first.purpose().is_none() && !is_extension(&first.number),
            order,
            last_answer: None,
            before_answer: BTreeSet::new(),
            rung_in_time: BTreeSet::new(),
            last_hang_up: now,
            failure: None,
        }
    }

    /// The call's rank. If two calls are joined, the lower one continues: the customer's, or else the older one.
    pub fn rank(&self) -> (bool, u64) {
        (!self.is_from_outside, self.order)
    }

    /// Whether it has called no phone or line.
    pub fn is_alone(&self) -> bool {
        self.origin.is_some() && self.channels.len() == 1 && self.call.devices.len() <= 1
    }

    pub fn is_caller(&self, channel: &str) -> bool {
        self.origin.as_ref().is_some_and(|(id, _)| **id == *channel)
    }

    pub fn has_ended(&self) -> bool {
        self.call.end.is_some()
    }

    fn has_group(&self) -> bool {
        !self.call.group.is_empty()
    }

    pub fn set_queue(&mut self, name: &str) {
        name.clone_into(&mut self.call.group);
        self.has_queue = true;
    }

    /// The first group of a call counts.
    pub fn set_ring_group(&mut self, number: &str) {
        if !self.has_group() {
            number.clone_into(&mut self.call.group);
        }
    }

    /// After an answer, the dial plan's variable may still name a person who has been reached.
    pub fn set_called_extension(&mut self, extension: &str) {
        if self.call.answer.is_none() && !extension.is_empty() {
            extension.clone_into(&mut self.call.called_extension);
        }
    }

    /// The caller hangs up. If it is on hold and has no other party to talk to, it has waited for the phone that holds it.
    pub fn caller_hangs_up(&mut self, caller: &Channel, channels: &Channels) {
        let far_ends = channels.far_ends(caller);
        if far_ends.has_room || far_ends.parties().any(|party| !channels.is_holding(party)) {
            return;
        }
        let mut own = self.channels.iter().filter_map(|id| channels.get(id));
        if let Some(holder) = own.find(|channel| channel.call != caller.call && channels.is_holding(channel)) {
            device_of(holder).clone_into(&mut self.sent_to);
            device_of(holder).clone_into(&mut self.sent_by);
        }
    }

    pub fn transfer_caller(&mut self, number: &str) {
        number.clone_into(&mut self.sent_to);
        if let Some(answer) = &self.last_answer {
            self.sent_by.clone_from(&answer.by);
        }
    }

    pub fn park_caller(&mut self) {
        if let Some(answer) = &self.last_answer {
            self.sent_to.clone_from(&answer.by);
        }
    }

    /// A caller from a line for whom no phone rings and no queue is known, and the channel that runs the dial plan for it.
    pub fn unattended_caller<'a>(&self, channels: &'a Channels) -> Option<(&'a Channel, &'a Channel)> {
        let caller = channels.get(&self.origin.as_ref()?.0)?;
        let is_phone = caller.purpose().is_some() || caller.device() == Some(&caller.number);
        if is_phone || (self.has_queue && self.is_waiting) {
            return None;
        }
        let [channels::End::DialPlan(end)] = channels.far_ends(caller).ends[..] else { return None };
        (end.bridge.is_none() && channels.ringing_for(end).is_empty()).then_some((caller, end))
    }

    pub fn devices_that_met(&self, channel: &Channel) -> Vec<String> {
        self.met.iter().filter(|(leg, _)| *leg == channel.call).map(|(_, device)| device.clone()).collect()
    }

    /// This channel has ended before Asterisk has answered for its presentation. False: it is no outside caller.
    pub fn await_caller(&mut self, channel: &Channel, now: Timestamp) -> bool {
        let is_caller = self.is_from_outside && self.is_caller(&channel.id);
        if is_caller {
            self.awaits_caller_until = Some(now.after_ms(CALLER_TIMEOUT_MS));
        }
        is_caller
    }

    pub fn show_caller(&mut self, is_allowed: bool) {
        self.awaits_caller_until = None;
        if !is_allowed {
            return;
        }
        let Some((_, caller)) = &self.origin else { return };
        for open in &mut self.parts {
            if !open.part.is_outgoing && open.part.other.number.is_empty() {
                open.part.other.clone_from(caller);
            }
        }
        if self.call.caller.number.is_empty() {
            self.call.caller.clone_from(caller);
        }
    }

    /// Notes the ringing at once, because the part begins only after Asterisk has answered the queries about it.
    pub fn note_ringing(&mut self, channel: &Channel, channels: &Channels) {
        self.call.has_called_line |= channel.is_called_line();
        let is_new = channel.stage == Stage::Ringing && !self.call.devices.contains(device_of(channel));
        if is_new && !self.has_phone_off_hook(channels) {
            self.rung_in_time.insert(channel.id.clone());
        }
    }

    /// Whether a called phone or line is off-hook.
    fn has_phone_off_hook(&self, channels: &Channels) -> bool {
        let mut own = self.channels.iter().filter_map(|id| channels.get(id));
        own.any(|channel| channel.dialled.is_none() && channel.stage == Stage::Up)
    }

    /// The last answer, if the channel or leg `id` has begun before it.
    fn answer_after(&self, id: &str, since: Timestamp) -> Option<&Answer> {
        self.last_answer.as_ref().filter(|answer| since < answer.at || self.before_answer.contains(id))
    }

    pub fn hung_up(&mut self, channel: &Channel, member: &Member, cause: u16, now: Timestamp) {
        let was_called = channel.dialled.is_none() && channel.purpose().is_none() && channel.stage < Stage::Up;
        let is_after_answer = self.answer_after(&channel.id, member.since).is_none();
        if was_called && is_after_answer && !matches!(member.lending, Lending::Lent) {
            self.unanswered_at.insert(device_of(channel).to_owned());
            // The caller's channel, this one, and a further one.
            self.has_called_together |= self.channels.len() > 2;
        }

        self.channels.remove(&channel.id);
        self.rung_in_time.remove(&channel.id);
        self.last_hang_up = now;
        if self.is_caller(&channel.id) {
            self.origin_cause = cause;
        }

        for at in 0..self.parts.len() {
            let open = &mut self.parts[at];
            if open.part.leg != *channel.call {
                continue;
            }
            open.hung_up = Some((now, cause));
            if open.part.is_outgoing && is_refusal(cause) {
                open.failure.get_or_insert(CallFailure::from_cause(self::cause(cause)));
            }
            // The answer and the end were one step.
            if !open.part.is_outgoing && channel.stage == Stage::Up {
                self.answer(at, now);
            }
        }
    }

    /// Takes over the channels and parts of another call. Returns the last report of that one.
    pub fn absorb(&mut self, other: &mut Self, now: Timestamp) -> Option<CallNews> {
        self.channels.append(&mut other.channels);
        self.links.append(&mut other.links);
        self.connected.append(&mut other.connected);
        self.met.append(&mut other.met);
        self.call.devices.extend(other.call.devices.iter().cloned());
        for mut open in other.parts.drain(..) {
            open.part.changes += 1;
            self.parts.push(open);
        }
        if self.call.answer.is_none()
            && let Some(answer) = &other.call.answer
        {
            self.call.answer = Some(Answer { at: now, by: answer.by.clone() });
        }

        // A call that was never reported needs no end.
        other.reported.as_ref()?;
        other.call.joined.clone_from(&self.call.id);
        other.call.end = Some(End { at: now, result: CallResult::AnsweredElsewhere, failure: None });
        other.report()
    }

    /// Compares the parts with the channels. Returns when to do that again, even without an event.
    pub fn update(
        &mut self,
        channels: &Channels,
        members: &HashMap<ChannelId, Member>,
        now: Timestamp,
    ) -> Option<Timestamp> {
        let (legs, mut again_at) = self.legs(channels, members, now);
        for (channel, _) in legs.values() {
            if is_connected(channel, channels) {
                self.connected.insert(channel.call.clone());
            }
            if !self.sent_by.is_empty() && channels.far_ends(channel).has_room {
                self.sent_by.clear();
            }
        }

        self.follow_ended_legs(&legs, channels, now);
        for (channel, leg) in legs.values() {
            if let (Some(leg), Some(member)) = (leg, members.get(&channel.id)) {
                self.follow_leg(channel, leg, member, channels, now);
            }
        }
        self.name_caller(channels, members);
        self.confirm_numbers();

        if self.channels.is_empty() {
            let ends_at = self.ends_at();
            if ends_at <= now {
                self.end();
            } else {
                again_at = Some(ends_at);
            }
        }
        self.end_waiting_parts(now);
        again_at
    }

    /// Whether an outside caller was sent to several phones, which have refused before their group could be read.
    fn is_refused_by_group(&self) -> bool {
        // A phone has its own number as its caller ID.
        let is_from_line = self.call.origin != self.call.origin_extension;
        let has_several = is_from_line && self.unanswered_at.len() > 1 && !self.call.has_called_line;
        has_several && (self.has_called_together || !self.is_group_read)
    }

    /// Names the queue or ring group that the caller has left before a query could find it.
    fn name_passed_group(&mut self) {
        if !self.listed_in.is_empty() && !(self.has_queue && self.is_waiting) {
            self.set_queue(&self.listed_in.clone());
            self.is_waiting = true;
        }
        if self.call.answer.is_some() || self.has_group() {
            return;
        }
        if !self.last_queue.is_empty() {
            self.set_queue(&self.last_queue.clone());
            self.is_waiting = true;
        } else if (self.has_passed_group || self.is_refused_by_group()) && self.call.called_extension.is_empty() {
            // FreePBX has erased the group's own number. Follow Me is no group, and has named its extension.
            self.call.group.clone_from(&self.call.called);
        }
    }

    fn end(&mut self) {
        self.name_passed_group();
        self.call.is_abandoned = self.has_queue && self.is_waiting;
        self.call.sent_to = std::mem::take(&mut self.sent_to);
        self.call.sent_by = std::mem::take(&mut self.sent_by);
        self.call.unanswered_at = std::mem::take(&mut self.unanswered_at);
        self.call.end = Some(End { at: self.last_hang_up, result: self.result(), failure: self.failure });
    }

    /// When a call without channels is reported as ended.
    fn ends_at(&self) -> Timestamp {
        let wait_ms = match self.result() {
            CallResult::Unknown => UNKNOWN_END_MS,
            _ if self.call.is_partial => PARTIAL_END_MS,
            _ => 0,
        };
        self.last_hang_up.after_ms(wait_ms).max(self.awaits_caller_until.unwrap_or_default())
    }

    /// The call's legs, and when the first unsettled one settles. Of a leg's channels, the reportable one with the
    /// highest [`precedence`] counts.
    fn legs<'a>(
        &self,
        channels: &'a Channels,
        members: &HashMap<ChannelId, Member>,
        now: Timestamp,
    ) -> (Legs<'a>, Option<Timestamp>) {
        let mut own: Vec<&Channel> = self.channels.iter().filter_map(|id| channels.get(id)).collect();
        own.sort_by_key(|channel| precedence(channel));
        let mut legs = Legs::new();
        let mut again_at = None;
        let is_answered = self.has_phone_off_hook(channels);
        for channel in own {
            let (leg, settles_at) = view_of(channels, channel, now);
            again_at = again_at.into_iter().chain(settles_at).min();
            let member = members.get(&channel.id);
            let leg = leg.filter(|leg| self.is_reportable(channel, leg, member, is_answered, settles_at));
            if leg.is_some() || !legs.contains_key(&*channel.call) {
                legs.insert(&channel.call, (channel, leg));
            }
        }
        (legs, again_at)
    }

    /// Whether this leg may begin or change a part now. `is_answered`: a called phone is off-hook.
    fn is_reportable(
        &self,
        channel: &Channel,
        leg: &Leg,
        member: Option<&Member>,
        is_answered: bool,
        settles_at: Option<Timestamp>,
    ) -> bool {
        if leg.call.local == LocalState::Initiated {
            return false;
        }
        let Some(member) = member else { return settles_at.is_none() };
        let is_late = is_answered && leg.call.local == LocalState::Alerting;
        if is_late && !self.has_part(channel) && self.has_lost(channel, member) {
            return false;
        }
        if settles_at.is_none() && !member.lending.is_open() {
            return true;
        }
        // A channel that is hanging up has no later chance to get a part.
        member.is_hanging_up && !self.has_part(channel)
    }

    fn has_part(&self, channel: &Channel) -> bool {
        self.parts.iter().any(|open| open.part.leg == *channel.call)
    }

    /// Whether a phone that begins to ring in an answered call is one of a group. Asterisk cancels the others only some
    /// time after the answer. Their ringing would be one more call, and a missed one.
    fn has_lost(&self, channel: &Channel, member: &Member) -> bool {
        if self.rung_in_time.contains(&channel.id) {
            return false;
        }
        member.is_hanging_up || self.answer_after(&channel.id, member.since).is_some()
    }

    fn follow_ended_legs(&mut self, legs: &Legs<'_>, channels: &Channels, now: Timestamp) {
        for open in &mut self.parts {
            if open.is_waiting || legs.contains_key(&*open.part.leg) {
                continue;
            }
            if open.part.answered_at.is_some()
                && let Some(channel) = open.continuing_channel(legs, channels)
            {
                open.part.leg = channel.call.to_string();
                open.hung_up = None;
            } else if open.part.answered_at.is_some() {
                open.end(CallResult::Answered, now);
            } else if open.part.is_outgoing {
                open.end(if open.failure.is_some() { CallResult::Failed } else { CallResult::NoAnswer }, now);
                self.failure = self.failure.or(open.failure);
            } else {
                open.is_waiting = true;
            }
        }
    }

    fn follow_leg(&mut self, channel: &Channel, leg: &Leg, member: &Member, channels: &Channels, now: Timestamp) {
        let is_outgoing = channel.dialled.is_some() && !member.has_fetched;
        let own = self.parts_of(channel, is_outgoing, now);
        let is_rung_by_queue = leg.call.local == LocalState::Alerting
            && !self.queue_step.is_empty()
            && channels.caller_of(channel).is_some_and(|caller| self.is_caller(&caller.id));
        for at in own.iter().copied() {
            let open = &mut self.parts[at];
            open.part.is_rung_by_queue = is_rung_by_queue;
            open.has_fetched = member.has_fetched;
            // The call that seemed outgoing has picked up an incoming one.
            if open.part.is_outgoing && member.has_fetched && own.len() == 1 && open.remote.is_none() {
                open.part.is_outgoing = false;
                open.part.answered_at = None;
                open.part.changes += 1;
            }
            let is_feature = is_outgoing && member.is_fetching == Some(true) && leg.remote.is_empty();
            open.is_hidden = open.reported.is_none() && (is_feature || matches!(member.lending, Lending::Lent));

            // The other party of a conference has left it.
            if own.len() > 1 && !open.talks_to(leg, channels) {
                open.end(CallResult::Answered, now);
                continue;
            }
            // In a consultation by key presses, the phone's one channel leaves its party waiting.
            let is_party_waiting = open.part.answered_at.is_some()
                && !open.talks_to(leg, channels)
                && open.is_party_among(&self.channels, channels);
            if !is_party_waiting {
                follow_party(open, channel, leg, channels);
                open.unconfirmed_number = unconfirmed_number(channel);
            }

            if leg.call.parties.values().any(|state| *state == LocalState::Fail) {
                open.failure = Some(CallFailure::from_cause(cause(refusal_for(channels, channel))));
            }
            if is_outgoing && self.call.origin.is_empty() {
                self.set_origin(channel, leg);
            }
            if leg.was_answered {
                self.answer(at, now);
            }
        }

        // A conference room has no part that could answer.
        if is_outgoing && leg.was_answered && self.call.answer.is_none() && channels.far_ends(channel).has_room {
            self.call.answer = Some(Answer { at: now, by: String::new() });
        }
        if !self.has_group() && !self.is_queried && self.ringing_phones() > 1 {
            self.call.group = self.number_of_group(channel, channels);
        }
    }

    /// Stores which device has begun the call, and which number it has called.
    fn set_origin(&mut self, channel: &Channel, leg: &Leg) {
        self.call.origin = device_of(channel).to_owned();
        self.call.called = unmarked(leg.call.called.as_device().unwrap_or_default()).to_owned();
        if let Some(caller_id) = channel.spellings.first()
            && is_extension(caller_id)
        {
            self.call.origin_extension = caller_id.to_string();
        }
    }

    fn ringing_phones(&self) -> usize {
        let called = self.parts.iter().filter(|open| open.is_called_phone() && !open.has_fetched);
        called.filter(|open| open.part.answered_at.is_none() && !open.is_waiting).count()
    }

    /// Several phones ring, and this channel is one of them. The number that an outside caller has dialled only leads to
    /// their group.
    fn number_of_group(&self, channel: &Channel, channels: &Channels) -> String {
        let Some(caller) = channels.first_caller(channel) else { return self.extension.clone() };
        let is_transferred = caller.route.as_ref().is_some_and(|route| route.is_transfer);
        if self.is_from_outside && !is_transferred {
            return self.extension.clone();
        }
        channels.number_dialled(caller).as_deref().unwrap_or(&self.extension).to_owned()
    }

    /// The indexes of the parts on this channel's leg. There is at least one afterwards.
    fn parts_of(&mut self, channel: &Channel, is_outgoing: bool, now: Timestamp) -> Vec<usize> {
        let leg = &*channel.call;
        let mut own = Vec::new();
        for (at, open) in self.parts.iter().enumerate() {
            if open.part.leg == leg && open.part.end.is_none() {
                own.push(at);
            }
        }
        if !own.is_empty() {
            return own;
        }

        let device = device_of(channel);
        let line_number = channel.dial.as_ref().and_then(|dial| dial.line_number.as_deref());
        let address = line_number.unwrap_or(device);
        // A phone that rings again continues its waiting part.
        let waiting = self.parts.iter().position(|open| open.is_waiting && open.address == address);
        let at = if !is_outgoing && let Some(at) = waiting {
            at
        } else {
            let part =
                Part { id: leg.to_owned(), device: device.to_owned(), is_outgoing, started_at: now, ..Part::default() };
            self.call.devices.insert(device.to_owned());
            self.parts.push(OpenPart { part, address: address.to_owned(), ..OpenPart::default() });
            self.parts.len() - 1
        };
        let open = &mut self.parts[at];
        leg.clone_into(&mut open.part.leg);
        open.is_waiting = false;
        open.hung_up = None;
        vec![at]
    }

    /// A called phone that is off-hook has not answered until its caller is connected: the dial plan may first ask for
    /// a key, which a mobile's mailbox never presses.
    fn answer(&mut self, at: usize, now: Timestamp) {
        let open = &mut self.parts[at];
        let has_caller = !open.part.is_outgoing && self.origin.is_some() && !self.call.is_partial;
        if open.part.answered_at.is_some() || (has_caller && !self.connected.contains(&*open.part.leg)) {
            return;
        }
        open.part.answered_at = Some(now);
        if open.part.is_outgoing {
            return;
        }

        let answer = Answer { at: now, by: open.address.clone() };
        if self.call.answer.is_none() {
            self.call.answer = Some(answer.clone());
        }
        self.last_answer = Some(answer);
        self.before_answer.clone_from(&self.channels);
        self.before_answer.extend(self.parts.iter().map(|open| ChannelId::from(open.part.leg.as_str())));

        // The caller has reached a person, so the earlier attempts no longer count as unanswered.
        self.is_waiting = false;
        self.listed_in.clear();
        self.sent_to.clear();
        self.sent_by.clear();
        self.unanswered_at.clear();
    }

    /// The dial plan may add the outside line to the caller ID, or remove the country code.
    fn follow_caller_id(&mut self, channels: &Channels) {
        let Some((id, caller)) = &mut self.origin else { return };
        let Some(channel) = channels.get(id) else { return };
        caller.is_as_arrived = channel.spellings.len() == 1;
        if let [_, .., last] = &channel.spellings[..]
            && !caller.number.is_empty()
        {
            caller.number = last.to_string();
        }
    }

    /// The caller is as the first called phone shows it. Until one rings, it is as the dial plan has spelled it.
    fn name_caller(&mut self, channels: &Channels, members: &HashMap<ChannelId, Member>) {
        self.follow_caller_id(channels);
        for open in &self.parts {
            let (caller, other) = (&self.call.caller, &open.part.other);
            if is_clarified(caller.origin, other.origin) && is_respelling(&caller.number, &other.number) {
                self.call.caller = other.clone();
                self.call.changes += 1;
            }
        }

        // A slow or new link may have missed what the first phone has shown. Then a later phone counts.
        let has_missed_caller = self.call.caller.number.is_empty() && (self.call.changes > 0 || self.call.is_partial);
        if has_missed_caller && let Some(caller) = self.shown_caller() {
            self.call.caller = caller;
        }

        let is_settled = self.call.is_partial && self.call.answer.is_some() && !self.call.caller.number.is_empty();
        if self.call.changes > 0 || is_settled {
            return;
        }
        // A part that has come from a joined consultation has changed, and may still show the colleague.
        let shows_caller = |open: &&OpenPart| open.is_called_phone() && open.part.changes == 0;
        if !self.call.is_partial
            && let Some(open) = self.parts.iter().find(shows_caller)
        {
            self.call.caller = open.part.other.clone();
            self.call.changes = 1;
        } else if let Some((id, caller)) = &self.origin
            && let Some(channel) = channels.get(id)
        {
            let is_shown = !party_at(channel, members.get(id)).number.is_empty();
            self.call.caller = if is_shown { caller.clone() } else { NamedParty::default() };
        }
    }

    /// A channel that has ended cannot be asked whether its caller ID may be shown. It may if another phone has shown it.
    fn confirm_numbers(&mut self) {
        let caller = &self.call.caller;
        if self.call.changes == 0 || caller.number.is_empty() {
            return;
        }
        for open in &mut self.parts {
            let lacks_caller = open.is_waiting && open.part.other.number.is_empty();
            if lacks_caller && open.unconfirmed_number.as_deref() == Some(caller.number.as_str()) {
                open.part.other.clone_from(caller);
            }
        }
    }

    /// The party of the call's first channel, if a called phone shows its number.
    fn shown_caller(&self) -> Option<NamedParty> {
        for open in &self.parts {
            let has_caller = open.remote.as_deref() == Some(self.call.id.as_str());
            if open.is_called_phone() && has_caller && !open.part.other.number.is_empty() {
                return Some(open.part.other.clone());
            }
        }
        None
    }

    fn result(&self) -> CallResult {
        if self.call.answer.is_some() {
            CallResult::Answered
        } else if self.call.is_partial {
            CallResult::Unknown
        } else if self.failure.is_some() {
            CallResult::Failed
        } else {
            CallResult::Missed
        }
    }

    fn end_waiting_parts(&mut self, now: Timestamp) {
        let has_group = self.has_group();
        let mut parts = std::mem::take(&mut self.parts);
        for open in parts.iter_mut().filter(|open| open.is_waiting) {
            if open.is_declined() && !has_group {
                open.end(CallResult::Declined, now);
            } else if let Some(answer) = self.answer_after(&open.part.leg, open.part.started_at) {
                open.part.answered_by.clone_from(&answer.by);
                open.end(CallResult::AnsweredElsewhere, now);
            } else if self.origin_cause == ANSWERED_ELSEWHERE {
                // A consultation that still rings gives way to the transferred caller.
                open.end(CallResult::AnsweredElsewhere, now);
            } else if self.call.end.is_some() {
                open.end(if open.is_declined() { CallResult::Declined } else { CallResult::Missed }, now);
            }
        }
        self.parts = parts;
    }

    /// See [`WholeCall::ringing`].
    fn ringing(&self) -> Vec<(String, NamedParty)> {
        let mut ringing = Vec::new();
        for OpenPart { part, is_hidden, .. } in &self.parts {
            let is_answered = part.answered_at.is_some() || self.answer_after(&part.leg, part.started_at).is_some();
            if !is_hidden && !part.is_outgoing && !is_answered {
                ringing.push((part.device.clone(), part.other.clone()));
            }
        }
        ringing
    }

    /// Returns the changes since the last report.
    pub fn report(&mut self) -> Option<CallNews> {
        // A phone may ring before its group is known.
        let has_new_group = self.reported.as_ref().is_some_and(|reported| reported.group != self.call.group);
        let mut parts = Vec::new();
        for open in &mut self.parts {
            let has_changed = has_new_group || open.reported.as_ref() != Some(&open.part);
            if open.is_hidden || !has_changed {
                continue;
            }
            if let Some(remote) = &open.remote {
                self.met.insert((remote.clone(), open.part.device.clone()));
            }
            open.reported = Some(open.part.clone());
            parts.push(open.part.clone());
        }
        self.parts.retain(|open| open.part.end.is_none());
        self.call.ringing = self.ringing();

        let is_new = self.reported.as_ref() != Some(&self.call);
        // A call's first report needs a part.
        if parts.is_empty() && !(is_new && self.reported.is_some()) {
            return None;
        }
        let was_decided = self.reported.as_ref().is_some_and(is_decided);
        self.reported = Some(self.call.clone());
        Some(CallNews::Changed(Box::new(CallChange {
            is_decided: is_decided(&self.call) && !was_decided,
            call: self.call.clone(),
            legs: self.parts.iter().map(|open| open.part.leg.clone()).collect(),
            parts,
            is_new,
        })))
    }
}

fn is_decided(call: &WholeCall) -> bool {
    call.answer.is_some() || call.end.is_some()
}

/// A channel reaches its caller as soon as it is dialled, but the caller reaches it only after the dial has succeeded.
fn is_connected(channel: &Channel, channels: &Channels) -> bool {
    let far_ends = channels.far_ends(channel);
    far_ends.has_room || far_ends.parties().any(|other| channels.reaches_party(other, channel))
}

/// See [`OpenPart::unconfirmed_number`].
fn unconfirmed_number(channel: &Channel) -> Option<Arc<str>> {
    match channel.dial.as_ref()?.presentation {
        Presentation::Unknown | Presentation::Requested(_) => Some(channel.connected.clone()),
        Presentation::Allowed | Presentation::Withheld => None,
    }
}

/// A part keeps its party for as long as that one is in the call.
fn follow_party(open: &mut OpenPart, channel: &Channel, leg: &Leg, channels: &Channels) {
    if open.talks_to(leg, channels) && !open.part.other.number.is_empty() && !leg.has_renamed_party {
        return;
    }
    let remote = if let [remote] = &leg.remote[..] { channels.get(remote) } else { None };
    let other = match (only_party(leg), remote) {
        (Some((number, LocalState::Connected | LocalState::Hold)), Some(remote)) => {
            open.remote = Some(remote.call.clone());
            // After a transfer, a phone that still rings shows the former caller.
            let is_shown = channel.stage < Stage::Up
                && !channel.connected_name.is_empty()
                && *channel.connected == *unmarked(number);
            let name = if is_shown { &channel.connected_name } else { &remote.caller_name };
            party(number, if remote.is_called_line() { "" } else { name }, &remote.first_name)
        }
        (Some((number, _)), _) if is_clarified(open.part.other.origin, party(number, "", "").origin) => {
            party(number, "", "")
        }
        _ if !open.part.other.number.is_empty() => return,
        _ if open.part.is_outgoing => party(leg.call.called.as_device().unwrap_or_default(), "", ""),
        _ => party(leg.call.calling.as_device().unwrap_or_default(), &channel.connected_name, ""),
    };

    if other.number != open.part.other.number || is_clarified(open.part.other.origin, other.origin) {
        open.part.changes += u32::from(open.reported.is_some());
    }
    open.part.other = other;
}
