//! Every channel of one Asterisk, and the links between them: bridges, Local pairs and dials.

mod events;
mod first_list;
mod graph;

use std::collections::HashMap;
use std::sync::Arc;

pub use self::events::Change;
use self::first_list::FirstList;
pub use self::first_list::VARIABLES;
pub use self::graph::End;
use super::block::Block;
use super::channel::{Channel, ChannelId, Kind, Stage};
use super::originated::{Purpose, hold_id};
use crate::asterisk::channel::{DialState, Presentation, given};

/// The purpose of a bridge, which decides whether its members are each other's parties.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum BridgeKind {
    #[default]
    Call,
    /// A conference room.
    Room,
    /// A parking lot. Its members are not connected with each other.
    Holding,
}

/// The channels that Asterisk has joined under one `BridgeUniqueid`.
#[derive(Debug, Default)]
struct Bridge {
    kind: BridgeKind,
    members: Vec<ChannelId>,
}

/// The live channels by their `Uniqueid`, with indexes for following a call from one to the next.
#[derive(Debug, Default)]
pub struct Channels {
    all: HashMap<ChannelId, Channel>,
    /// The halves of Local pairs, by name.
    locals: HashMap<Arc<str>, ChannelId>,
    bridges: HashMap<Arc<str>, Bridge>,
    /// The called channels of each calling one.
    dials: HashMap<ChannelId, Vec<ChannelId>>,
    /// By device, oldest first.
    of_device: HashMap<Arc<str>, Vec<ChannelId>>,
    pub parking_lots: super::parking_lots::ParkingLots,
    /// Set while the first list of channels is read.
    list: Option<FirstList>,
}

impl Channels {
    pub fn get(&self, id: &str) -> Option<&Channel> {
        self.all.get(id)
    }

    /// The endpoint of the channel with this id.
    pub fn device_at(&self, id: &str) -> Option<&Arc<str>> {
        self.get(id)?.device()
    }

    /// The caller must not change the channel's bridge or caller.
    pub fn get_mut(&mut self, id: &str) -> Option<&mut Channel> {
        self.all.get_mut(id)
    }

    /// In no order.
    pub fn all(&self) -> impl Iterator<Item = &Channel> {
        self.all.values()
    }

    /// The channels of a device, oldest first.
    pub fn of_device(&self, device: &str) -> impl Iterator<Item = &Channel> {
        self.listed(self.of_device.get(device))
    }

    /// The channels that this one calls, or has called a moment ago.
    pub fn called_by(&self, caller: &Channel) -> impl Iterator<Item = &Channel> {
        self.listed(self.dials.get(&caller.id))
    }

    pub fn caller_of(&self, called: &Channel) -> Option<&Channel> {
        self.all.get(called.dial.as_ref()?.by.as_ref()?)
    }

    pub fn other_half(&self, half: &Channel) -> Option<&Channel> {
        let Kind::Local(other) = &half.kind else { return None };
        self.all.get(self.locals.get(other)?)
    }

    pub fn bridge_kind(&self, channel: &Channel) -> Option<BridgeKind> {
        Some(self.bridges.get(channel.bridge.as_ref()?)?.kind)
    }

    /// The other channels in its bridge with which it is connected.
    pub fn bridged_with<'a>(&'a self, channel: &'a Channel) -> impl Iterator<Item = &'a Channel> {
        let mut members = None;
        if let Some(name) = &channel.bridge
            && let Some(bridge) = self.bridges.get(name)
            && bridge.kind != BridgeKind::Holding
        {
            members = Some(&bridge.members);
        }
        self.listed(members).filter(|other| other.id != channel.id)
    }

    /// The channel that exists while Asterisk holds the call for this one.
    pub fn hold_of(&self, channel: &Channel) -> Option<&Channel> {
        self.all.get(&*hold_id(&channel.id))
    }

    /// Whether its party has put the call on hold, at the phone or in the client.
    pub fn is_holding(&self, channel: &Channel) -> bool {
        channel.is_held || channel.is_hold_channel() || self.hold_of(channel).is_some()
    }

    /// Whether the device has a call on hold.
    pub fn has_held_call(&self, device: &str) -> bool {
        self.of_device(device).any(|channel| self.is_holding(channel))
    }

    /// Whether this is a call from the client that a phone with a held call has not accepted yet. If the phone refuses
    /// it, it is made again, so the client must not see it end.
    pub fn is_tentative(&self, channel: &Channel) -> bool {
        matches!(channel.purpose(), Some(Purpose::Call(_)))
            && channel.stage == Stage::Down
            && channel.device().is_some_and(|device| self.has_held_call(device))
    }

    fn listed<'a>(&'a self, ids: Option<&'a Vec<ChannelId>>) -> impl Iterator<Item = &'a Channel> {
        ids.into_iter().flatten().filter_map(|id| self.all.get(id))
    }

    fn insert(&mut self, channel: Channel) {
        match &channel.kind {
            Kind::Pjsip(device) => self.of_device.entry(device.clone()).or_default().push(channel.id.clone()),
            Kind::Local(_) => drop(self.locals.insert(channel.name.clone(), channel.id.clone())),
            Kind::Foreign | Kind::Inner => {}
        }
        self.all.insert(channel.id.clone(), channel);
    }

    fn remove(&mut self, id: &str) -> Option<Channel> {
        self.set_bridge(id, None);
        self.set_caller(id, None);
        for called in self.dials.get(id).cloned().unwrap_or_default() {
            self.set_caller(&called, None);
        }
        let channel = self.all.remove(id)?;
        self.locals.remove(&channel.name);
        if let Some(device) = channel.device() {
            unlist(&mut self.of_device, device, id);
        }
        Some(channel)
    }

    fn set_bridge(&mut self, id: &str, bridge: Option<(&str, BridgeKind)>) {
        let Some(channel) = self.all.get_mut(id) else { return };
        if let Some(old) = std::mem::replace(&mut channel.bridge, bridge.map(|(name, _)| name.into()))
            && let Some(left) = self.bridges.get_mut(&old)
        {
            left.members.retain(|member| **member != *id);
            if left.members.is_empty() {
                self.bridges.remove(&old);
            }
        }
        if let Some((name, kind)) = bridge {
            channel.was_bridged = true;
            let entered = self.bridges.entry(name.into()).or_default();
            entered.kind = kind;
            entered.members.push(channel.id.clone());
        }
    }

    fn set_caller(&mut self, id: &str, caller: Option<ChannelId>) {
        let Some(channel) = self.all.get_mut(id) else { return };
        let Some(dial) = &mut channel.dial else { return };
        if let Some(old) = std::mem::replace(&mut dial.by, caller.clone()) {
            unlist(&mut self.dials, &old, id);
        }
        if let Some(caller) = caller {
            self.dials.entry(caller).or_default().push(channel.id.clone());
        }
    }
}

impl BridgeKind {
    /// From an event that describes the bridge.
    fn from_block(block: &Block) -> Self {
        match (block.get("BridgeTechnology"), block.get("BridgeCreator")) {
            ("holding_bridge", _) => Self::Holding,
            (_, "ConfBridge") => Self::Room,
            _ => Self::Call,
        }
    }
}

fn unlist(lists: &mut HashMap<Arc<str>, Vec<ChannelId>>, key: &str, id: &str) {
    if let Some(list) = lists.get_mut(key) {
        list.retain(|listed| **listed != *id);
        if list.is_empty() {
            lists.remove(key);
        }
    }
}

// Reads from events whether a caller's number is withheld. Unlike `Getvar`, that works after the caller has hung up.
//
// Events have these values only if `channelvars` in manager.conf names them. `Newchannel` does not count, because
// Asterisk may send it before it has applied the caller's privacy.

const OWN: &str = "CALLERID(num-pres)=";
const SENT: &str = "CONNECTEDLINE(num-pres)=";

/// Whether `channelvars` names both values. `event`: any event of a channel.
pub fn has_presentations(event: &Block) -> bool {
    reported(event, "ChanVariable", OWN).is_some() && reported(event, "ChanVariable", SENT).is_some()
}

fn reported(event: &Block, field: &str, prefix: &str) -> Option<Presentation> {
    for (key, text) in event.fields() {
        if key == field
            && let Some(value) = text.strip_prefix(prefix)
            && !value.is_empty()
        {
            return Some(Presentation::from_value(value));
        }
    }
    None
}

impl Channels {
    /// A party dials or hangs up, so the dial plan has decided on its own number.
    pub fn read_own_presentation(&mut self, event: &Block) {
        if let Some(channel) = self.all.get_mut(event.get("Uniqueid"))
            && channel.is_party()
            && !channel.is_called_line()
            && matches!(channel.presentation, Presentation::Unknown | Presentation::Requested(_))
            && let Some(presentation) = reported(event, "ChanVariable", OWN)
        {
            channel.presentation = presentation;
        }
    }

    /// Reads the presentation of the `number` that this event shows at the called phone `id`.
    fn read_sent_presentation(&mut self, id: &str, number: &str, event: &Block, field: &str) {
        let Some(called) = self.all.get_mut(id) else { return };
        if !called.is_party() || called.is_called_line() || called.purpose().is_some() || given(number).is_empty() {
            return;
        }
        if let Some(dial) = &mut called.dial
            && dial.state == DialState::Pending
            && let Some(presentation) = reported(event, field, SENT)
        {
            dial.presentation = presentation;
        }
    }
}
