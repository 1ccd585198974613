//! Asks for what no event reports about a call: whether a phone is lent, a caller's number withheld, and which queue,
//! ring group, extension or mailbox has the caller.

use std::collections::VecDeque;

use lyncpin_protocol::id::Timestamp;

use super::call_tracker::CallTracker;
use super::{Member, WholeCalls};
use crate::Output;
use crate::asterisk::actions::read_on;
use crate::asterisk::availability::is_refused_for_stop;
use crate::asterisk::block::{Action, Block};
use crate::asterisk::channel::{Channel, Presentation};
use crate::asterisk::channels::Channels;
use crate::asterisk::job::Answers;
use crate::asterisk::party::number;
use crate::asterisk::plan::{Planner, Stop, logged_in_user, setting};
use crate::asterisk::watch::query;

/// Prefixes of ActionIDs. The id of the channel follows.
const LENT: &str = "lent";
const CALLER: &str = "caller";
const QUEUE: &str = "queue";
const PLACE: &str = "place";
const TRUST: &str = "trust";

/// The variables that FreePBX leaves on a caller's channel. Events have them if `channelvars` names them.
pub const TRACES: [&str; 3] = [CALLED_EXTENSION, LAST_QUEUE, GROUP_CHANNEL];
/// The extension that FreePBX calls.
const CALLED_EXTENSION: &str = "EXTTOCALL";
const LAST_QUEUE: &str = "QUEUENUM";
/// The name of the channel that has entered a ring group, a queue or Follow Me.
pub const GROUP_CHANNEL: &str = "BLKVM_CHANNEL";
/// Those, and the variables that [`ring_group`] reads.
const VARIABLES: &str = "EXTTOCALL,QUEUENUM,BLKVM_CHANNEL,RingGroupMethod,NODEST,FMGRP";
/// No event shows that an answered caller moves on, as from a menu to a mailbox.
pub(super) const SEARCH_EVERY_MS: u64 = 500;

/// In FreePBX's device-and-user mode, another person may be logged in at a user's phone.
#[derive(Debug)]
pub(super) enum Lending {
    Queried { open: VecDeque<Action>, answers: Answers },
    Own,
    Lent,
}

impl Lending {
    pub fn is_open(&self) -> bool {
        matches!(self, Self::Queried { .. })
    }
}

/// The queries about a new channel.
pub(super) fn query_about(channel: &Channel, now: Timestamp, outputs: &mut Vec<Output>) -> (Lending, Presentation) {
    let mut lending = Lending::Own;
    if let Some(device) = channel.device() {
        outputs.push(query(logged_in_user(device), LENT, &channel.id));
        lending = Lending::Queried { open: [logged_in_user(device)].into(), answers: Answers::new() };
    }

    // A phone is shown with its line.
    if channel.dialled.is_none() || channel.purpose().is_some() || channel.device() == Some(&channel.number) {
        return (lending, Presentation::Unknown);
    }
    outputs.push(query(read_on(&channel.id, "CALLERID(num-pres)"), CALLER, &channel.id));
    (lending, Presentation::Requested(now))
}

/// A channel that has ended can no longer show whether its number is withheld. But only a line that is trusted with
/// `P-Asserted-Identity` passes on a withheld number.
pub(super) fn query_about_ended(
    channel: &Channel,
    member: &Member,
    tracker: &mut CallTracker,
    now: Timestamp,
) -> Option<Output> {
    let is_open = matches!(member.presentation, Presentation::Requested(_))
        && matches!(channel.presentation, Presentation::Unknown | Presentation::Requested(_));
    let line = channel.device()?;
    if !is_open || !tracker.await_caller(channel, now) {
        return None;
    }
    Some(query(setting(line, "trust_id_inbound"), TRUST, &member.call))
}

/// The ring group of FreePBX in which a channel dials, from its `Status`. Follow Me sets the first two variables, too.
fn ring_group(status: &Block) -> Option<&str> {
    let group = number(status.variable("NODEST"))?;
    if status.variable("RingGroupMethod").is_empty() || group == status.variable("FMGRP") {
        return None;
    }
    Some(group)
}

/// Reads the [`TRACES`] from an event or a `Status`.
pub(super) fn read_traces(tracker: &mut CallTracker, block: &Block) {
    tracker.set_called_extension(block.variable(CALLED_EXTENSION));
    if let Some(queue) = number(block.variable(LAST_QUEUE)) {
        queue.clone_into(&mut tracker.last_queue);
    }
    tracker.has_passed_group |= !block.variable(GROUP_CHANNEL).is_empty();
}

/// Where a channel is in the dial plan, from an event or a `Status`.
pub(super) fn step(block: &Block) -> String {
    ["Context", "Exten", "Priority"].map(|key| block.get(key)).join(",")
}

pub(super) fn query_place(tracker: &CallTracker, channels: &Channels) -> Option<Output> {
    let (caller, end) = tracker.unattended_caller(channels)?;
    Some(query(Action::new("Status").with("Channel", &end.name).with("Variables", VARIABLES), PLACE, &caller.id))
}

/// Reads the answer to [`query_place`]. Returns the channel, if it waits in a queue.
fn read_place<'c>(
    tracker: &mut CallTracker,
    status: &Block,
    channels: &'c Channels,
    now: Timestamp,
) -> Option<&'c Channel> {
    read_traces(tracker, status);
    if let Some(group) = ring_group(status) {
        tracker.set_ring_group(group);
    }
    let (_, end) = tracker.unattended_caller(channels)?;
    let argument = status.get("Data").split([',', '@', '&']).next().unwrap_or_default();
    // A caller whose agent has just hung up is still in the application.
    let has_settled = end.moved_at.is_none_or(|at| at.after_ms(SEARCH_EVERY_MS) <= now);
    let application = status.get("Application").to_ascii_lowercase();
    if application == "queue" {
        tracker.queue_step = step(status);
    }
    match application.as_str() {
        "voicemail" => argument.clone_into(&mut tracker.sent_to),
        "background" | "waitexten" | "read" | "confbridge" | "meetme" => tracker.sent_by.clear(),
        "queue" if has_settled && status.get("BridgeID").is_empty() => {
            tracker.set_queue(argument);
            tracker.is_waiting = true;
            return Some(end);
        }
        _ => {}
    }
    None
}

impl WholeCalls {
    pub(super) fn search_callers(&mut self, channels: &Channels, now: Timestamp, outputs: &mut Vec<Output>) {
        if self.search_at.take_if(|at| *at <= now).is_some() && !self.trackers.is_empty() {
            self.search_at = Some(now.after_ms(SEARCH_EVERY_MS));
            outputs.extend(self.trackers.values().filter_map(|tracker| query_place(tracker, channels)));
        }
    }

    /// A channel dials, or plays music. Only its application shows whether a queue does that.
    pub fn query_queue(&mut self, channel: &Channel) -> Option<Output> {
        let tracker = self.trackers.get_mut(&self.members.get(&channel.id)?.call)?;
        if tracker.has_queue || tracker.is_queried || channel.bridge.is_some() {
            return None;
        }
        tracker.is_queried = true;
        tracker.is_waiting = tracker.is_caller(&channel.id);
        let status = Action::new("Status").with("Channel", &channel.id).with("Variables", VARIABLES);
        Some(query(status, QUEUE, &channel.id))
    }

    /// Handles an answer about the channel `id`. `site`: a planner without answers.
    pub fn answered(&mut self, kind: &str, id: &str, block: &Block, value: &str, site: Planner<'_>) -> Vec<Output> {
        if let (TRUST, Some(tracker)) = (kind, self.trackers.get_mut(id)) {
            tracker.show_caller(matches!(value, "false" | "no"));
            self.check_at(&id.into(), site.now.after_ms(super::COLLECT_MS));
        }

        if let (QUEUE, Some(channel)) = (kind, site.channels.get(id)) {
            self.list_in_queue(channel, block, site.channels, site.now);
        }

        let Some(member) = self.members.get_mut(id) else { return Vec::new() };
        let Some(channel) = site.channels.get(id) else { return Vec::new() };
        let (mut outputs, mut waiting) = (Vec::new(), None);
        let Planner { channels, now, .. } = site;
        match (kind, &mut member.lending) {
            (CALLER, _) if block.get("Response") != "Error" => member.presentation = Presentation::from_value(value),
            (PLACE, _) => {
                let Some(tracker) = self.trackers.get_mut(&member.call) else { return outputs };
                // Its music may begin only now, and then causes no further query.
                waiting = read_place(tracker, block, channels, now);
            }
            (QUEUE, _) => {
                let Some(tracker) = self.trackers.get_mut(&member.call) else { return outputs };
                tracker.is_queried = false;
                tracker.is_group_read |= block.get("Response") != "Error";
                tracker.set_called_extension(block.variable(CALLED_EXTENSION));
                if block.get("Application").eq_ignore_ascii_case("Queue") {
                    tracker.set_queue(block.get("Data").split(',').next().unwrap_or_default());
                    tracker.queue_step = step(block);
                } else if let Some(group) = ring_group(block) {
                    tracker.set_ring_group(group);
                }
                if !is_refused_for_stop(block) {
                    number(block.get("Exten")).unwrap_or_default().clone_into(&mut tracker.extension);
                }
            }
            (LENT, Lending::Queried { open, answers }) => {
                if let Some(next_query) = open.pop_front() {
                    answers.insert(next_query, value.to_owned());
                }
                let device = channel.device().map_or("", |device| device);
                // One answer is enough for nearly every phone.
                let is_own = answers.len() == 1 && (value.is_empty() || value == device);
                let is_lent = if is_own { Ok(false) } else { Planner { answers, ..site }.is_lent(device) };
                match is_lent {
                    Err(Stop::Query(_)) if !open.is_empty() => {}
                    Err(Stop::Query(queries)) => {
                        outputs.extend(queries.iter().map(|next_query| query(next_query.clone(), LENT, id)));
                        *open = queries.into();
                    }
                    Ok(true) => member.lending = Lending::Lent,
                    _ => member.lending = Lending::Own,
                }
            }
            _ => return outputs,
        }
        let call = member.call.clone();
        if let Some(waiting) = waiting {
            self.list_in_queue(waiting, block, channels, now);
        }
        self.check_at(&call, now.after_ms(super::COLLECT_MS));
        outputs
    }

    pub fn is_query(kind: &str) -> bool {
        [LENT, CALLER, QUEUE, PLACE, TRUST].contains(&kind)
    }
}
