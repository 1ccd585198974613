//! Every channel of one Asterisk, kept up to date by its events.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use super::block::Block;
use super::channel::{Channel, IN_PLACE_OF, MUSIC, Stage, is_at, number};
use crate::id::Moment;

/// Effect of an event on the calls.
#[derive(Debug, Default)]
pub struct Change {
    /// Devices whose calls may have changed.
    pub devices: Vec<Arc<str>>,
    /// More events of the same step follow at once. Only all of them together give a valid state.
    pub is_partial: bool,
    /// The channel that ended, and its cause (Q.850).
    pub ended: Option<(Channel, u16)>,
}

/// Limit of `will_dial`. Beyond it, a number becomes known when the phone has picked up.
const WILL_DIAL_MAX: usize = 10_000;

#[derive(Debug, Default)]
pub struct Channels {
    all: HashMap<Arc<str>, Channel>,
    /// Channel ids by Linkedid.
    linked: HashMap<Arc<str>, Vec<Arc<str>>>,
    /// Channel ids by bridge.
    bridged: HashMap<Arc<str>, Vec<Arc<str>>>,
    /// Channel ids by device, oldest first.
    of_device: HashMap<Arc<str>, Vec<Arc<str>>>,
    /// The number that each requested channel will dial, by channel id. Removed when the channel begins.
    will_dial: HashMap<Arc<str>, Arc<str>>,
    /// Set while the first list of channels is read.
    list: Option<FirstList>,
}

#[derive(Debug, Default)]
struct FirstList {
    /// Channels that ended meanwhile and may still be on the list.
    ended: HashSet<Arc<str>>,
    /// Channels that another party has put on hold.
    on_hold: Vec<Arc<str>>,
}

impl Channels {
    /// The first list of channels follows.
    pub fn begin_list(&mut self) {
        self.list = Some(FirstList::default());
    }

    /// Returns the channels whose phones may hold the calls that are on hold. The list does not show it, so
    /// the caller must query each of them.
    pub fn end_list(&mut self) -> Vec<Arc<str>> {
        let on_hold = self.list.take().unwrap_or_default().on_hold;
        let holders = on_hold.iter().filter_map(|id| self.all.get(id)).flat_map(|held| {
            let may_hold = |other: &&Channel| other.id != held.id && other.stage == Stage::Up && other.is_sip();
            self.linked(&held.linked).filter(may_hold).map(|other| other.id.clone())
        });
        holders.collect::<BTreeSet<_>>().into_iter().collect()
    }

    /// The phone of this channel has put its call on hold.
    pub fn holds(&mut self, id: &str) {
        if let Some(channel) = self.all.get_mut(id) {
            channel.is_held = true;
        }
    }

    /// Stores the number that a requested channel will dial. The event `Newchannel` lacks it.
    pub fn will_dial(&mut self, id: &str, number: &str) {
        if self.will_dial.len() < WILL_DIAL_MAX {
            self.will_dial.insert(id.into(), number.into());
        }
    }

    /// Stores the dialled number from `OriginateResponse`, also if another node requested the channel.
    pub fn dials(&mut self, id: &str, number: &str) {
        self.will_dial.remove(id);
        if let Some(channel) = self.all.get_mut(id).filter(|channel| channel.dialled.as_deref() == Some("")) {
            channel.dialled = Some(number.into());
        }
    }

    pub fn get(&self, id: &str) -> Option<&Channel> {
        self.all.get(id)
    }

    /// Asterisk holds the call for this channel, because its phone cannot. The other end gets music on hold.
    pub fn is_silent(&self, one: &Channel) -> bool {
        one.is_apart && !one.is_parked && self.linked(&one.linked).any(|other| other.is_parked)
    }

    /// The other end of a call that Asterisk held, after this channel of it has ended.
    pub fn held_with(&self, ended: &Channel) -> Option<&Channel> {
        let is_left = |other: &&Channel| (ended.is_apart && other.is_parked) || (ended.was_parked && other.is_apart);
        self.linked(&ended.linked).find(is_left).filter(|_| ended.stage == Stage::Up)
    }

    /// The channels of a device, oldest first.
    pub fn of_device(&self, device: &str) -> impl Iterator<Item = &Channel> {
        self.of_device.get(device).into_iter().flatten().filter_map(|id| self.all.get(id))
    }

    /// The channels of one call, inner ones included.
    pub fn linked(&self, linked: &str) -> impl Iterator<Item = &Channel> {
        self.linked.get(linked).into_iter().flatten().filter_map(|id| self.all.get(id))
    }

    /// Applies an event or a row of `Status`.
    pub fn apply(&mut self, event: &str, block: &Block, now: Moment) -> Change {
        let id = block.get("Uniqueid");
        match event {
            "Newchannel" | "Status" => return self.begin(block, now),
            "Hangup" => return self.end(id, block.get("Cause").parse().unwrap_or(0), now),
            _ => {}
        }
        let Some(before) = self.all.get(id).cloned() else { return Change::default() };
        let mut after = before.clone();
        if *block.get("Channel") != *after.name {
            after.name = block.get("Channel").into();
        }
        if *number(block.get("CallerIDNum")) != *after.number {
            after.number = number(block.get("CallerIDNum")).into();
        }
        let linked = block.get("Linkedid");
        if *linked != *after.linked && !(after.is_replacement() && *linked == *after.id) {
            after.linked = linked.into();
        }
        after.stage = after.stage.max(Stage::of(block.get("ChannelState")));
        match event {
            "Hold" => after.is_held = true,
            "Unhold" => after.is_held = false,
            "DialBegin" => after.refused = None,
            "BridgeEnter" => {
                after.bridge = Some(block.get("BridgeUniqueid").into());
                after.was_parked = false;
                after.is_apart = false;
                after.is_parked = false;
                after.refused = None;
            }
            "BridgeLeave" if after.bridge.as_deref() == Some(block.get("BridgeUniqueid")) => {
                after.bridge = None;
                after.is_apart = true;
            }
            "MusicOnHoldStart" if is_at(block, MUSIC) => (after.is_parked, after.was_parked) = (true, true),
            "MusicOnHoldStop" => after.is_parked = false,
            _ => {}
        }
        let is_joining = after.bridge != before.bridge || after.linked != before.linked;
        let has_moved = is_joining
            || after.stage != before.stage
            || after.is_held != before.is_held
            || after.is_parked != before.is_parked
            || after.refused != before.refused;
        if has_moved {
            after.since = now;
        }
        let has_changed = has_moved || after.number != before.number;
        let mut devices = if has_changed { self.affected_devices(&before) } else { Vec::new() };
        if is_joining {
            self.unlist(&before);
            self.list(&after);
        }
        let is_partial = (is_joining || after.is_parked != before.is_parked) && before.stage == Stage::Up;
        let joined = after.bridge.clone().filter(|_| event == "BridgeEnter");
        self.all.insert(after.id.clone(), after.clone());
        if let Some(bridge) = joined {
            self.join(&bridge, &after.linked);
        }
        if has_changed {
            devices.extend(self.affected_devices(&after));
        }
        Change { devices, is_partial, ended: None }
    }

    /// A channel that enters a bridge reports the oldest `Linkedid` in it. The others get the same one,
    /// without an event.
    fn join(&mut self, bridge: &str, linked: &Arc<str>) {
        for id in self.bridged.get(bridge).cloned().unwrap_or_default() {
            let Some(mut channel) = self.all.get(&id).filter(|channel| channel.linked != *linked).cloned() else {
                continue;
            };
            self.unlist(&channel);
            channel.linked = linked.clone();
            self.list(&channel);
            self.all.insert(id, channel);
        }
    }

    fn list(&mut self, channel: &Channel) {
        self.linked.entry(channel.linked.clone()).or_default().push(channel.id.clone());
        if let Some(bridge) = &channel.bridge {
            self.bridged.entry(bridge.clone()).or_default().push(channel.id.clone());
        }
    }

    fn unlist(&mut self, channel: &Channel) {
        unlist(&mut self.linked, &channel.linked, &channel.id);
        if let Some(bridge) = &channel.bridge {
            unlist(&mut self.bridged, bridge, &channel.id);
        }
    }

    fn begin(&mut self, block: &Block, now: Moment) -> Change {
        let mut channel = Channel::begun(block, now);
        let has_ended = self.list.as_ref().is_some_and(|list| list.ended.contains(&channel.id));
        if channel.id.is_empty() || has_ended || self.all.contains_key(&channel.id) {
            return Change::default();
        }
        if let Some(number) = self.will_dial.remove(&channel.id) {
            channel.dialled = Some(number);
        }
        let replaced = channel.id.strip_prefix(IN_PLACE_OF).and_then(|old| self.all.get(old));
        if let Some(replaced) = replaced.filter(|_| channel.linked == channel.id) {
            channel.linked = replaced.linked.clone();
            channel.dialled = replaced.dialled.clone();
        }
        if let Some(list) = self.list.as_mut().filter(|_| block.variable("CHANNEL(onhold)") == "1") {
            list.on_hold.push(channel.id.clone());
        }
        let replacement = format!("{IN_PLACE_OF}{}", channel.id);
        channel.is_replaced = self.all.contains_key(&*replacement);
        if let Some(replaced) = self.all.get_mut(channel.call()) {
            replaced.is_replaced = true;
        }
        self.list(&channel);
        if let Some(device) = &channel.device {
            self.of_device.entry(device.clone()).or_default().push(channel.id.clone());
        }
        let devices = self.affected_devices(&channel);
        self.all.insert(channel.id.clone(), channel);
        Change { devices, ..Change::default() }
    }

    fn end(&mut self, id: &str, cause: u16, now: Moment) -> Change {
        if let Some(list) = &mut self.list {
            list.ended.insert(id.into());
        }
        let Some(channel) = self.all.remove(id) else { return Change::default() };
        let mut devices = self.affected_devices(&channel);
        self.unlist(&channel);
        if let Some(device) = &channel.device {
            unlist(&mut self.of_device, device, id);
        }
        // If a called party refuses without answering, the caller's view of the call changes.
        if channel.stage < Stage::Up && channel.dialled.is_none() && is_refusal(cause) {
            let caller =
                self.linked(&channel.linked).find(|other| other.dialled.is_some()).map(|other| other.id.clone());
            if let Some(caller) = caller.and_then(|id| self.all.get_mut(&id)) {
                caller.refused = Some((cause, now));
                devices.extend(caller.device.clone());
            }
        }
        Change { devices, is_partial: true, ended: Some((channel, cause)) }
    }

    /// The devices whose calls look different when this channel changes. Ringing phones do not see each other.
    fn affected_devices(&self, channel: &Channel) -> Vec<Arc<str>> {
        let is_quiet = |one: &Channel| matches!(one.stage, Stage::Down | Stage::Ringing);
        let others = self.linked(&channel.linked).filter(|other| !(is_quiet(channel) && is_quiet(other)));
        channel.device.iter().chain(others.filter_map(|other| other.device.as_ref())).cloned().collect()
    }
}

fn unlist(lists: &mut HashMap<Arc<str>, Vec<Arc<str>>>, key: &str, id: &str) {
    if let Some(list) = lists.get_mut(key) {
        list.retain(|listed| **listed != *id);
        if list.is_empty() {
            lists.remove(key);
        }
    }
}

/// Whether a called party or line refused. The other causes end a call that was given up or answered elsewhere.
pub fn is_refusal(cause: u16) -> bool {
    !matches!(cause, 0 | 16 | 26 | 31 | 127)
}
