//! Holding and resuming. A phone with remote control gets a NOTIFY inside the call.
//!
//! For any other phone, Asterisk mutes its channel, and a Local channel joins the bridge and plays the music. No
//! channel leaves its application, so queue logs, call records and recordings continue as in a hold at the phone.
//! If Asterisk cannot mix the call's codec, the Local channel stays outside, and the other party hears silence.

use lyncpin_config::SideEffect;
use lyncpin_protocol::csta::{ConnectionId, DeviceRef, Failure, LocalState};

use super::answering::{notify, second_call};
use super::{Goal, Planned, Planner, Step, Steps, end, fallback, is_plain, setting};
use crate::asterisk::actions::{NORMAL_CLEARING, RECORDING, hang_up, mute, read_on};
use crate::asterisk::block::Action;
use crate::asterisk::channel::{Channel, ChannelId, Stage};
use crate::asterisk::channels::{BridgeKind, End};
use crate::asterisk::dial_plan::{entering, local_pair, taking};
use crate::asterisk::examination::Module;
use crate::asterisk::hold_channel;
use crate::asterisk::originated::{hold_id, second_half};
use crate::asterisk::refusal::Refusal;
use crate::asterisk::view::Leg;

const WAIT: (&str, &str) = ("Wait", "86400");

impl Planner<'_> {
    pub(super) fn hold(&self, call: &ConnectionId) -> Steps {
        let (leg, channel) = self.leg(call)?;
        if leg.call.local != LocalState::Connected || channel.stage != Stage::Up {
            return Err(Failure::invalid_connection_state().into());
        }
        self.settled(channel)?;
        let hold = if self.obeys(channel)? {
            let by_asterisk = fallback(self.hold_in_asterisk(channel, &call.device))?;
            vec![Step::Command(notify(channel, "hold"), Goal::Held(channel.id.clone()), by_asterisk)]
        } else {
            self.hold_in_asterisk(channel, &call.device)?
        };
        Ok([vec![Step::ResumeOnFailure(call.clone())], hold].concat())
    }

    /// The class of the music for the party that this channel holds. `None`: it gets no music.
    pub(super) fn music_for(&self, channel: &Channel, device: &str) -> Planned<Option<&str>> {
        let stand_in = self.channels.stand_in(channel);
        let far_ends = self.channels.far_ends(channel);
        // In a conference the others go on talking, and an application needs no music.
        let [End::Party(listener)] = far_ends.ends[..] else { return Ok(None) };
        let can_play = self.loaded(Module::BridgeAdd).and(self.loaded(Module::Music)).is_ok();
        if far_ends.has_room || !can_play || !self.can_mix(stand_in)? || stand_in.bridge.is_none() {
            return Ok(None);
        }
        let classes = self.query([read_on(&listener.id, "CHANNEL(musicclass)"), setting(device, "moh_suggest")])?;
        Ok(Some(classes.into_iter().find(|class| is_plain(class)).unwrap_or_default()))
    }

    fn hold_in_asterisk(&self, channel: &Channel, device: &str) -> Steps {
        self.loaded(Module::Mute)?;
        let id: ChannelId = hold_id(&channel.id).into();
        let stand_in = self.channels.stand_in(channel);
        let (writes, originate, goal) = if let Some(class) = self.music_for(channel, device)? {
            // `MusicOnHold` returns at once if the class has no music.
            let music = [("Answer", ""), ("MusicOnHold", "${LYNCPIN_MUSIC}"), WAIT];
            let (writes, originate) = local_pair(&id, ("BridgeAdd", &stand_in.name), "music", &music);
            // As the first party of each pair in the bridge, it takes their call records with it.
            let originate = originate.with("Variable", "CDR_PROP(party_a)=1");
            (writes, originate.with("Variable", &format!("_LYNCPIN_MUSIC={class}")), Goal::Bridged(id.clone()))
        } else {
            let (writes, originate) = local_pair(&id, WAIT, "quiet", &[("Answer", ""), WAIT]);
            (writes, originate, Goal::Up(id.clone()))
        };
        Ok(vec![
            Step::Send(writes),
            Step::OnFailure(vec![hang_up(&id, NORMAL_CLEARING), mute(&channel.id, false)]),
            Step::Send(vec![mute(&channel.id, true), originate]),
            Step::Until(Goal::Begun(id)),
            Step::Until(goal),
            Step::OnFailure(Vec::new()),
        ])
    }

    /// Ends the hold that Asterisk makes for this channel, if there is one.
    pub(super) fn release(&self, device_channel: &Channel) -> Vec<Step> {
        let Some(hold) = self.channels.hold_of(device_channel) else { return Vec::new() };
        vec![
            Step::Try(vec![hang_up(&hold.id, NORMAL_CLEARING), mute(&device_channel.id, false)]),
            // The next hold has the same ids.
            Step::Until(Goal::Ended(hold.id.clone())),
            Step::Until(Goal::Ended(second_half(&hold.id).into())),
        ]
    }

    /// `follows_clear`: the phone's other call ends first. Many phones then resume this one by themselves.
    pub(super) fn retrieve(&self, call: &ConnectionId, follows_clear: bool) -> Steps {
        let (leg, channel) = self.leg(call)?;
        if leg.call.local != LocalState::Hold {
            return Err(Failure::no_held_call().into());
        }
        if channel.is_hold_channel() {
            return self.return_to_phone(&leg, channel, &call.device, follows_clear);
        }
        let mut steps = self.release(channel);
        if !channel.is_held {
            return Ok(steps);
        }

        // The phone itself holds the call.
        let resumed = Goal::Resumed(channel.id.clone());
        let by_asterisk = fallback(self.replace_held(&leg, channel, &call.device))?;
        if self.obeys(channel)? {
            steps.push(Step::Command(notify(channel, "talk"), resumed, by_asterisk));
        } else if follows_clear {
            // The other call must not end unless this one can be resumed.
            steps.push(Step::AwaitPhone(resumed, Ok(by_asterisk?)));
        } else {
            steps.extend(by_asterisk?);
        }
        Ok(steps)
    }

    /// Only the phone can end its own hold. So a second call joins the bridge, and the held channel ends. If Asterisk
    /// cannot mix the three, the second call takes the other party into a new bridge.
    fn replace_held(&self, leg: &Leg, channel: &Channel, device: &str) -> Steps {
        self.allowed(SideEffect::Resume)?;
        self.replace(leg, channel, self.call_phone(device, Some(channel), true)?)
    }

    /// Puts the channel that this action opens in the place of the device's channel. A recording on that channel would
    /// end with it.
    pub(super) fn replace(&self, leg: &Leg, channel: &Channel, originate: Action) -> Steps {
        self.loaded(Module::BridgeAdd)?;
        if self.channels.bridge_kind(channel) != Some(BridgeKind::Call) {
            return Err(Failure::request_incompatible_with_connection().into());
        }
        if self.allowed(SideEffect::Transfer).is_err() && self.query([read_on(&channel.id, RECORDING)])? != [""] {
            return Err(Refusal::recording_would_end().into());
        }
        let presented = leg.call.parties.keys().next().cloned().map_or(DeviceRef::NotKnown, DeviceRef::Device);
        let originate = self.with_codecs_of(channel, originate)?;
        let (writes, originate) = match self.channels.bridged_with(channel).next() {
            _ if channel.is_hold_channel() => hold_channel::taking_from(channel, self.channels, originate),
            Some(peer) if !self.can_mix(channel)? => taking(originate, &peer.name),
            _ => entering(originate, &channel.name),
        };
        Ok([vec![Step::Send(writes)], second_call(originate, channel, &presented), end([channel], NORMAL_CLEARING)]
            .concat())
    }
}

// Two calls at a phone that has call waiting off. A [`hold_channel`] has the held one.

impl Planner<'_> {
    /// Gives the phone's calls to hold channels, so that it accepts another one.
    pub(super) fn free_line(&self, device: &str) -> Steps {
        if self.allowed(SideEffect::Resume).is_err() || !self.can_name_extension(device) {
            return Err(Refusal::no_second_call().into());
        }
        let mut steps = Vec::new();
        for channel in self.channels.of_device(device) {
            if channel.is_hold_channel() {
                let recall = hold_channel::ringing_recall(channel, self.channels);
                steps.extend(recall.map(|recall| end([recall], NORMAL_CLEARING)).unwrap_or_default());
            } else if channel.stage == Stage::Up {
                steps.extend(self.keep(channel, device)?);
            }
        }
        steps.push(Step::RepeatIfBusy);
        Ok(steps)
    }

    fn keep(&self, channel: &Channel, device: &str) -> Steps {
        let (leg, _) = self.leg(&ConnectionId::new(&*channel.call, device))?;
        if leg.call.parties.values().any(|state| *state == LocalState::Fail) {
            // Only the busy tone is left of this call.
            return Ok(end([channel], NORMAL_CLEARING));
        }
        self.may_leave(channel)?;
        let (writes, originate) = hold_channel::open(device, self.music_for(channel, device)?);
        let originate = originate.with("Variable", &format!("CALLERID(num)={}", channel.number));
        Ok([vec![Step::Send(writes)], self.replace(&leg, channel, originate)?].concat())
    }

    /// Resumes a kept call. `follows_clear`: the phone's other call ends first.
    pub(super) fn return_to_phone(&self, leg: &Leg, kept: &Channel, device: &str, follows_clear: bool) -> Steps {
        let free = if follows_clear { vec![Step::RepeatIfBusy] } else { self.free_line(device)? };
        Ok([free, self.replace(leg, kept, self.call_phone(device, self.in_use(device), true)?)?].concat())
    }
}
