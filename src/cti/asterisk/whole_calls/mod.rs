//! Follows every call of an Asterisk, from its first channel to its last. It needs no monitor, so both nodes do it.
//!
//! ```text
//! events ─▶ channels ─▶ members: the phones and lines of each call ─▶ tracker: its parts and its result ─▶ news
//!                          └─▶ queries: is the phone lent, is the number withheld, where is the caller?
//! ```
//!
//! A channel begins in the call that its `Linkedid` names. Two calls become one when their channels are connected, as
//! after a pickup, a consultation or a conference. A conference room joins no calls.

mod call_tracker;
mod caller_name;
mod front_desk;
mod queries;

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use lyncpin_config::Cti;
use lyncpin_core::call_records::whole_call::{CallNews, NamedParty};
use lyncpin_protocol::id::Timestamp;

use self::call_tracker::CallTracker;
use self::caller_name::party;
pub use self::front_desk::FRONT_DESK;
use self::front_desk::{DeskReader, caller_at};
use self::queries::Lending;
pub use self::queries::{GROUP_CHANNEL, TRACES};
use super::Output;
use super::block::Block;
use super::channel::{Channel, ChannelId, Presentation};
use super::channels::{Change, Channels};
use super::originated::Purpose;
use super::party::{called_on_trunk, is_extension, is_feature_code};

/// The events of one step arrive within this time, and give one report.
const COLLECT_MS: u64 = 30;

type CallId = Arc<str>;

/// A phone or an outside line in a call.
#[derive(Debug)]
struct Member {
    call: CallId,
    since: Timestamp,
    lending: Lending,
    /// The presentation of the member's number when it began to call. The dial plan may still withhold it.
    presentation: Presentation,
    /// It has dialled a feature code or a parking space. `None`: its number is not known yet.
    is_fetching: Option<bool>,
    /// It has dialled, and was connected to a call that was waiting.
    has_fetched: bool,
    /// This is the last look at its channel.
    is_hanging_up: bool,
}

/// Assigns channels to their calls' trackers, and collects the trackers' reports.
#[derive(Debug, Default)]
pub struct WholeCalls {
    /// The channels have been listed on this connection.
    is_listed: bool,
    trackers: HashMap<CallId, CallTracker>,
    /// The call that each `Linkedid` leads to.
    by_link: HashMap<Arc<str>, CallId>,
    members: HashMap<ChannelId, Member>,
    due: BTreeSet<(Timestamp, CallId)>,
    calls_begun: u64,
    /// When to ask where the unattended callers are. `None`: there is no call.
    search_at: Option<Timestamp>,
    desk: DeskReader,
    news: Vec<CallNews>,
}

impl WholeCalls {
    pub fn take_news(&mut self) -> Vec<CallNews> {
        std::mem::take(&mut self.news)
    }

    /// The first list of channels is complete.
    pub fn listed(&mut self, link: &Cti, channels: &Channels, now: Timestamp, outputs: &mut Vec<Output>) {
        self.news.push(CallNews::Listed);
        let mut listed: Vec<&Channel> = channels.all().filter(|channel| channel.is_party()).collect();
        // Both nodes must take them in the same order. An id begins with the channel's time.
        listed.sort_by_key(|channel| &channel.id);
        for channel in listed {
            self.channel_changed(channel, channels, now, outputs);
        }
        self.is_listed = true;
        self.desk.begin(link, now, outputs);
    }

    pub fn changed(&mut self, change: &Change, channels: &Channels, now: Timestamp, outputs: &mut Vec<Output>) {
        if !self.is_listed {
            return;
        }
        self.desk.changed(change, channels, now);
        if let Some((channel, cause)) = &change.ended
            && let Some(member) = self.members.remove(&channel.id)
            && let Some(tracker) = self.trackers.get_mut(&member.call)
        {
            tracker.hung_up(channel, &member, *cause, now);
            outputs.extend(queries::query_about_ended(channel, &member, tracker, now));
            self.check_at(&member.call, now.after_ms(COLLECT_MS));
        }
        for channel in change.channels.iter().filter_map(|id| channels.get(id)) {
            if channel.is_party() {
                self.channel_changed(channel, channels, now, outputs);
            } else if let Some(call) = self.by_link.get(&channel.linked).cloned() {
                self.check_at(&call, now.after_ms(COLLECT_MS));
            }
        }
    }

    /// The next event ends a dial, a bridge or this channel. A call may be so short that it has not been checked yet.
    pub fn before_loss(&mut self, id: &str, is_hanging_up: bool, channels: &Channels, now: Timestamp) {
        let Some(member) = self.members.get_mut(id) else { return };
        member.is_hanging_up = is_hanging_up;
        let call = member.call.clone();
        let Some(tracker) = self.trackers.get(&call) else { return };
        if tracker.due.is_some() || is_hanging_up {
            self.check(call, channels, now);
        }
    }

    /// This channel's own party hangs up. Its bridge still stands.
    pub fn hangs_up(&mut self, id: &str, channels: &Channels) {
        if let Some(channel) = channels.get(id)
            && let Some(tracker) = self.tracker_of_caller(id)
        {
            tracker.caller_hangs_up(channel, channels);
        }
    }

    /// A phone has joined two of its calls. If the second one still rings or waits, no bridge shows that.
    pub fn transferred(&mut self, block: &Block, now: Timestamp) {
        let Some(held) = self.by_link.get(block.get("OrigTransfererLinkedid")).cloned() else { return };
        let Some(second) = self.by_link.get(block.get("SecondTransfererLinkedid")).cloned() else { return };
        if held != second && block.get("Result") == "Success" {
            let call = self.join(held, second, false, now);
            self.check_at(&call, now.after_ms(COLLECT_MS));
        }
    }

    /// Notes where an event sends a caller. If no phone rings there, nothing else shows whom the caller has missed.
    pub fn follow_caller(&mut self, block: &Block, link: &Cti, channels: &Channels, now: Timestamp) -> Option<Output> {
        match block.get("Event") {
            "BlindTransfer" if block.get("Result") == "Success" => {
                let transferee = channels.get(block.get("TransfereeUniqueid"))?;
                let tracker = self.tracker_of_caller(&caller_at(transferee, channels)?.id)?;
                let number = block.get("Extension");
                let mailbox = link.mailbox_code.as_ref().and_then(|code| number.strip_prefix(code.as_str()));
                // `ParkedCall` can overtake this event.
                if transferee.parking_space.is_none() {
                    tracker.transfer_caller(mailbox.filter(|mailbox| is_extension(mailbox)).unwrap_or(number));
                }
            }
            "ParkedCall" | "ParkedCallSwap" => {
                self.desk.show_soon(now);
                let parked = caller_at(channels.get(block.get("ParkeeUniqueid"))?, channels)?;
                self.tracker_of_caller(&parked.id)?.park_caller();
            }
            "Newstate" | "Hangup" => {
                let tracker = self.tracker_of_caller(block.get("Uniqueid"))?;
                queries::read_traces(tracker, block);
                return queries::query_place(tracker, channels);
            }
            "DialBegin" => {
                let tracker = self.tracker_of_caller(block.get("Uniqueid"))?;
                if tracker.queue_step != queries::step(block) {
                    tracker.queue_step.clear();
                }
            }
            _ => {}
        }
        None
    }

    /// The call that this channel has begun.
    fn tracker_of_caller(&mut self, id: &str) -> Option<&mut CallTracker> {
        self.trackers.get_mut(&self.members.get(id)?.call).filter(|tracker| tracker.is_caller(id))
    }

    fn channel_changed(&mut self, channel: &Channel, channels: &Channels, now: Timestamp, outputs: &mut Vec<Output>) {
        if !self.members.contains_key(&channel.id) {
            self.add(channel, channels, now, outputs);
        }
        let Some(member) = self.members.get_mut(&channel.id) else { return };
        if member.is_fetching.is_none()
            && let Some(dialled) = &channel.dialled
            && !dialled.is_empty()
        {
            member.is_fetching = Some(is_feature_code(dialled) || has_parked_call(dialled, channels));
        }
        if let Some(tracker) = self.trackers.get_mut(&member.call) {
            tracker.note_ringing(channel, channels);
        }
        let call = member.call.clone();
        self.check_at(&call, now.after_ms(COLLECT_MS));
    }

    fn add(&mut self, channel: &Channel, channels: &Channels, now: Timestamp, outputs: &mut Vec<Output>) {
        let replaced = match channel.purpose() {
            Some(Purpose::Replaces(replaced)) => self.members.get(replaced),
            _ => None,
        };
        let has_fetched = replaced.is_some_and(|replaced| replaced.has_fetched);
        let call = match replaced {
            Some(replaced) => replaced.call.clone(),
            None => self.by_link.get(&channel.linked).unwrap_or(&channel.linked).clone(),
        };

        self.search_at.get_or_insert(now.after_ms(queries::SEARCH_EVERY_MS));
        let tracker = self.trackers.entry(call.clone()).or_insert_with(|| {
            self.calls_begun += 1;
            CallTracker::new(&call, channel, channels, self.calls_begun, !self.is_listed, now)
        });
        tracker.channels.insert(channel.id.clone());
        if self.by_link.insert(channel.linked.clone(), call.clone()).is_none() {
            tracker.links.push(channel.linked.clone());
        }

        let (lending, presentation) = queries::query_about(channel, now, outputs);
        self.members.insert(
            channel.id.clone(),
            Member { call, since: now, lending, presentation, is_fetching: None, has_fetched, is_hanging_up: false },
        );
    }

    fn check_at(&mut self, call: &CallId, at: Timestamp) {
        let Some(tracker) = self.trackers.get_mut(call) else { return };
        if tracker.due.is_none_or(|due| at < due) {
            tracker.due = Some(at);
            self.due.insert((at, call.clone()));
        }
    }

    pub fn deadline(&self) -> Option<Timestamp> {
        self.due.first().map(|(at, _)| *at).into_iter().chain(self.desk.deadline()).chain(self.search_at).min()
    }

    pub fn tick(&mut self, link: &Cti, channels: &Channels, now: Timestamp, outputs: &mut Vec<Output>) {
        while self.due.first().is_some_and(|(at, _)| *at <= now) {
            let Some((at, call)) = self.due.pop_first() else { break };
            let Some(tracker) = self.trackers.get_mut(&call) else { continue };
            // An entry stays in `due` after an earlier check has replaced it.
            if tracker.due == Some(at) {
                tracker.due = None;
                self.check(call, channels, now);
            }
        }
        self.search_callers(channels, now, outputs);
        self.read_front_desk(link, channels, now, outputs);
    }

    fn check(&mut self, mut call: CallId, channels: &Channels, now: Timestamp) {
        while let Some(other) = self.connected_call(&call, channels) {
            call = self.join(call, other, true, now);
        }
        let Some(tracker) = self.trackers.get_mut(&call) else { return };
        let again_at = tracker.update(channels, &self.members, now);
        self.news.extend(tracker.report());
        if tracker.has_ended() {
            self.remove(&call);
        } else if let Some(at) = again_at {
            self.check_at(&call, at);
        }
    }

    /// Another call that a channel of this one reaches, except through a conference room.
    fn connected_call(&self, call: &CallId, channels: &Channels) -> Option<CallId> {
        for id in &self.trackers.get(call)?.channels {
            let Some(channel) = channels.get(id) else { continue };
            let far_ends = channels.far_ends(channel);
            if far_ends.has_room {
                continue;
            }
            for party in far_ends.parties() {
                if let Some(member) = self.members.get(&party.id)
                    && member.call != *call
                {
                    return Some(member.call.clone());
                }
            }
        }
        None
    }

    /// Returns the call that continues. `may_be_pickup`: a call that has reached no party may have fetched the other one.
    fn join(&mut self, one: CallId, other: CallId, may_be_pickup: bool, now: Timestamp) -> CallId {
        let rank = |call: &CallId| self.trackers.get(call).map(CallTracker::rank);
        let (stays, ends) = if rank(&one) < rank(&other) { (one, other) } else { (other, one) };
        let Some(mut ended) = self.trackers.remove(&ends) else { return stays };
        for id in &ended.channels {
            if let Some(member) = self.members.get_mut(id) {
                member.call = stays.clone();
                member.has_fetched |= may_be_pickup && ended.is_alone();
            }
        }
        for link in &ended.links {
            self.by_link.insert(link.clone(), stays.clone());
        }
        if let Some(tracker) = self.trackers.get_mut(&stays) {
            self.news.extend(tracker.absorb(&mut ended, now));
        }
        stays
    }

    fn remove(&mut self, call: &CallId) {
        let Some(tracker) = self.trackers.remove(call) else { return };
        for link in tracker.links {
            self.by_link.remove(&link);
        }
    }

    /// The person at a channel, as other phones may show it.
    fn party_at(&self, channel: &Channel) -> NamedParty {
        party_at(channel, self.members.get(&channel.id))
    }
}

/// Whether a caller is parked under this number.
fn has_parked_call(number: &str, channels: &Channels) -> bool {
    is_extension(number) && channels.all().any(|channel| channel.parking_space.as_deref() == Some(number))
}

fn party_at(channel: &Channel, member: Option<&Member>) -> NamedParty {
    if let Some(called) = called_on_trunk(channel) {
        return party(called.as_device().unwrap_or_default(), "", "");
    }
    let known = [channel.presentation, member.map_or(Presentation::Unknown, |member| member.presentation)];
    if known.contains(&Presentation::Withheld) || !known.contains(&Presentation::Allowed) {
        return NamedParty::default();
    }
    let caller = party(channel.alias.as_deref().unwrap_or(&channel.number), &channel.caller_name, &channel.first_name);
    NamedParty {
        is_as_arrived: channel.alias.is_none() && channel.spellings.first() == Some(&channel.number),
        ..caller
    }
}
