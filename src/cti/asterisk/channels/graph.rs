//! Follows a call from a channel to the other parties.
//!
//! ```text
//! trunk ═ Local;1 ─ Local;2 ═ phone       answered: ═ is a bridge, ─ a Local pair
//! trunk → Local;1 ─ Local;2 → phone       ringing:  → is a dial
//! ```
//!
//! `Linkedid` is no guide: it does not cross a Local pair after a transfer, and all legs of a ring group share it.

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;

use super::{BridgeKind, Channels};
use crate::asterisk::channel::{Channel, ChannelId, DialState};
use crate::asterisk::originated::Purpose;
use crate::asterisk::route::Destination;
use crate::asterisk::stand_in::is_first_half;

/// Most Local pairs between a caller and a called channel. Asterisk stops after 20 forwards.
const HOPS_MAX: usize = 32;

/// Where a call leads.
#[derive(Clone, Copy, Debug)]
pub enum End<'a> {
    /// A phone or an outside line.
    Party(&'a Channel),
    /// This channel is alone in the dial plan: it dials, waits, or talks to an application.
    DialPlan(&'a Channel),
}

/// The far ends that a channel reaches through bridges, Local pairs and dials.
#[derive(Debug, Default)]
pub struct FarEnds<'a> {
    pub ends: Vec<End<'a>>,
    /// The call passes through a conference room.
    pub has_room: bool,
}

impl<'a> FarEnds<'a> {
    pub fn parties(&self) -> impl Iterator<Item = &'a Channel> {
        self.ends.iter().filter_map(|end| if let End::Party(party) = end { Some(*party) } else { None })
    }
}

impl Channels {
    /// The ends of this channel's call. A ringing channel reaches its caller, but a caller does not reach ringing
    /// channels.
    pub fn far_ends<'a>(&'a self, device_channel: &'a Channel) -> FarEnds<'a> {
        let mut far_ends = FarEnds::default();
        let mut visited = HashSet::from([&*device_channel.id]);
        let mut open = vec![device_channel];
        while let Some(channel) = open.pop() {
            far_ends.has_room |= self.bridge_kind(channel) == Some(BridgeKind::Room);
            let mut neighbours = self.connected_with(channel).peekable();
            if neighbours.peek().is_none() {
                far_ends.ends.push(End::DialPlan(channel));
            }
            for neighbour in neighbours {
                if !visited.insert(&*neighbour.id) {
                    continue;
                }
                if neighbour.is_party() {
                    far_ends.ends.push(End::Party(neighbour));
                }
                if let Some(half) = self.other_half(neighbour)
                    && visited.insert(&*half.id)
                {
                    open.push(half);
                }
            }
        }
        far_ends
    }

    fn connected_with<'a>(&'a self, channel: &'a Channel) -> impl Iterator<Item = &'a Channel> {
        let bridged = self.bridged_with(channel).filter(|other| !matches!(other.purpose(), Some(Purpose::Holds(_))));
        let answered = self.called_by(channel).filter(|called| called.dial_is(DialState::Answered));
        bridged.chain(answered).chain(self.caller_of(channel))
    }

    /// The channel that the other party is bridged with. In an answered call from the client, that may be the Local
    /// channel on which the dial plan runs. Holds and transfers act on it, so its call record is as the phone's.
    pub fn stand_in<'a>(&'a self, device_channel: &'a Channel) -> &'a Channel {
        let mut bridged = self.bridged_with(device_channel);
        let (Some(device), Some(first_half), None) = (device_channel.device(), bridged.next(), bridged.next()) else {
            return device_channel;
        };
        if is_first_half(first_half, device) {
            self.other_half(first_half).unwrap_or(device_channel)
        } else {
            device_channel
        }
    }

    /// The stand-ins that are no longer connected with this device. Each is returned only once.
    pub fn take_left_stand_ins(&mut self, device: &str) -> Vec<ChannelId> {
        let mut ids = Vec::new();
        for id in self.locals.values() {
            let Some(half) = self.get(id) else { continue };
            if !is_first_half(half, device) || self.is_next_to_device(half, device) {
                continue;
            }
            if let Some(stand_in) = self.other_half(half)
                && !stand_in.is_released
            {
                ids.push(stand_in.id.clone());
            }
        }

        for id in &ids {
            if let Some(stand_in) = self.get_mut(id) {
                stand_in.is_released = true;
            }
        }
        ids
    }

    fn is_next_to_device(&self, channel: &Channel, device: &str) -> bool {
        self.connected_with(channel).filter_map(Channel::device).any(|other| **other == *device)
    }

    /// The phone's channel whose stand-in has this id.
    pub fn stood_in_for(&self, id: &str) -> Option<&Channel> {
        let first_half = self.other_half(self.get(id)?)?;
        self.bridged_with(first_half).find(|phone| *self.stand_in(phone).id == *id)
    }

    /// The phones and lines that this channel is calling, also through Local pairs.
    pub fn ringing_for<'a>(&'a self, caller: &'a Channel) -> Vec<&'a Channel> {
        let mut ringing = Vec::new();
        let mut open = vec![(caller, 0)];
        while let Some((caller, hops)) = open.pop() {
            for called in self.called_by(caller).filter(|called| called.dial_is(DialState::Pending)) {
                if hops < HOPS_MAX
                    && let Some(half) = self.other_half(called)
                {
                    open.push((half, hops + 1));
                } else if called.is_party() {
                    ringing.push(called);
                }
            }
        }
        ringing
    }

    /// The channel whose dial has led to this one. `None`: the call has been transferred since.
    pub fn first_caller<'a>(&'a self, mut called: &'a Channel) -> Option<&'a Channel> {
        for _ in 0..HOPS_MAX {
            if called.dial.as_ref().is_some_and(|dial| dial.is_handed_on) {
                return None;
            }
            let Some(caller) = self.caller_of(called) else { return Some(called) };
            let Some(half) = self.other_half(caller) else { return Some(caller) };
            if half.bridge.is_some() {
                return None;
            }
            called = half;
        }
        None
    }

    /// The number of the last phone that has redirected the call on its way to this channel.
    pub fn forwarded_by<'a>(&'a self, mut called: &'a Channel) -> Option<&'a str> {
        for _ in 0..HOPS_MAX {
            if let Some(number) = called.dial.as_ref()?.forwarded_by.as_deref() {
                return Some(number);
            }
            called = self.other_half(self.caller_of(called)?)?;
        }
        None
    }

    /// The number for which this channel is in the dial plan. Behind a Local pair, that is the number which the
    /// person has dialled, and not the one to which the dial plan has passed the call.
    pub fn destination(&self, channel: &Channel) -> Option<Destination> {
        let mut channel = self.get(&channel.id)?;
        for _ in 0..HOPS_MAX {
            let is_transfer = channel.route.as_ref().is_some_and(|route| route.is_transfer);
            if is_transfer {
                break;
            }
            let Some(half) = self.other_half(channel) else { break };
            if let Some(dial) = &half.dial
                && dial.dialled_as.is_some()
            {
                return dial.dialled_as.clone();
            }
            let Some(caller) = self.caller_of(half) else { break };
            channel = caller;
        }

        let route = channel.route.as_ref()?;
        if route.number.is_empty() {
            return None;
        }
        Some(Destination { digits: route.number.clone(), origin: route.origin })
    }

    /// The digits of [`Self::destination`].
    pub fn number_dialled(&self, channel: &Channel) -> Option<Arc<str>> {
        Some(self.destination(channel)?.digits)
    }

    /// Whether both are in one call, which may still ring at one of them.
    pub fn are_connected(&self, one: &Channel, other: &Channel) -> bool {
        self.reaches_party(one, other) || self.reaches_party(other, one)
    }

    /// Whether `to` is among the parties in the [`Self::far_ends`] of `from`.
    pub fn reaches_party(&self, from: &Channel, to: &Channel) -> bool {
        self.far_ends(from).parties().any(|party| party.id == to.id)
    }

    /// Adds the devices whose calls may look different when this channel changes.
    pub fn add_devices_around(&self, id: &str, devices: &mut BTreeSet<Arc<str>>) {
        let Some(channel) = self.get(id) else { return };
        let channel = match channel.purpose() {
            Some(Purpose::Holds(held)) => self.get(held).unwrap_or(channel),
            _ => channel,
        };
        devices.extend(channel.device().cloned());
        let mut visited = HashSet::from([&*channel.id]);
        let mut open = vec![channel];
        while let Some(channel) = open.pop() {
            for next in self.connected_with(channel).chain(self.called_by(channel)).chain(self.other_half(channel)) {
                if visited.insert(&*next.id) {
                    devices.extend(next.device().cloned());
                    if !next.is_party() {
                        open.push(next);
                    }
                }
            }
        }
    }
}
