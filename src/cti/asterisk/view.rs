//! The calls of one device, computed from the channels alone. So every node gets the same calls with the same
//! ids, however it learned of the channels.

use std::collections::BTreeMap;

use lyncpin_core::numbers::dial_plan::Origin;
use lyncpin_core::numbers::party::unmarked;
use lyncpin_core::session::call::{CALLS_MAX, Call, PARTIES_MAX};
use lyncpin_protocol::csta::{CallInSnapshot, ConnectionId, DeviceRef, Failure, LocalState, Outcome, PartyInSnapshot};
use lyncpin_protocol::id::Timestamp;

use super::block::Action;
use super::channel::{Channel, ChannelId, DialState, Presentation, Stage};
use super::channels::{Channels, End};
use super::originated::Purpose;
use super::party::{name_of, named, sent_to};
use super::route::Progress;
use super::watch::query;
use super::{AsteriskDriver, InvokeId, Output, Received};

/// A channel that has lost its neighbour usually ends or gets a new one within this time.
const MOVE_TIMEOUT_MS: u64 = 300;
/// Longest wait for an event or an answer that is certain to come.
const EVENT_TIMEOUT_MS: u64 = 2_000;
/// Stands for a party without a number where CSTA needs a device id.
pub const ANONYMOUS: &str = "anonymous";

/// One call as a device sees it.
#[derive(Clone, Debug, PartialEq)]
pub struct Leg {
    /// The device's own channel.
    pub local: ChannelId,
    pub call: Call,
    /// The channels of the other parties: those who talk, else those who ring.
    pub remote: Vec<ChannelId>,
    /// The call was answered before: a phone that rings now was added later.
    pub was_answered: bool,
    /// See [`Channel::is_renamed`].
    pub has_renamed_party: bool,
}

impl Leg {
    /// The call of this channel, without any party yet.
    pub fn new(channel: &Channel, state: LocalState) -> Self {
        Self {
            local: channel.id.clone(),
            call: Call::new(state),
            remote: Vec::new(),
            was_answered: false,
            has_renamed_party: false,
        }
    }
}

/// By call id.
pub type Legs = BTreeMap<String, Leg>;

/// The calls of a device.
#[derive(Debug, Default)]
pub struct View {
    pub legs: Legs,
    /// Asterisk is in the middle of a step. Unless an event completes it, the calls count from this moment on.
    pub settles_at: Option<Timestamp>,
}

pub fn view(channels: &Channels, device: &str, now: Timestamp) -> View {
    let mut viewer = Viewer { channels, device, now, settles_at: None };
    let mut by_call: BTreeMap<&str, &Channel> = BTreeMap::new();
    for channel in channels.of_device(device) {
        if !viewer.is_reported(channel) {
            continue;
        }
        if by_call.len() < CALLS_MAX || by_call.contains_key(&*channel.call) {
            let best = by_call.entry(&channel.call).or_insert(channel);
            if precedence(channel) > precedence(best) {
                *best = channel;
            }
        }
    }
    let legs = by_call.into_iter().map(|(id, channel)| (id.to_owned(), viewer.leg(channel))).collect();
    View { legs, settles_at: viewer.settles_at }
}

/// The call of one channel, which may also be an outside line. It has no leg until the call has reached it.
pub fn view_of(channels: &Channels, channel: &Channel, now: Timestamp) -> (Option<Leg>, Option<Timestamp>) {
    let mut viewer = Viewer { channels, device: device_of(channel), now, settles_at: None };
    let leg = if viewer.is_reported(channel) { Some(viewer.leg(channel)) } else { None };
    (leg, viewer.settles_at)
}

/// Whether a connection is connected or on hold.
pub fn is_up(state: LocalState) -> bool {
    matches!(state, LocalState::Connected | LocalState::Hold)
}

/// The endpoint, or for another channel driver the channel's name without its serial number.
pub fn device_of(channel: &Channel) -> &str {
    match channel.device() {
        Some(device) => device,
        None => channel.name.rsplit_once('-').map_or(&*channel.name, |(name, _)| name),
    }
}

/// Which channel represents a call that has several at the device.
pub fn precedence(channel: &Channel) -> (usize, bool, bool) {
    let replacements = if matches!(channel.purpose(), Some(Purpose::Replaces(_))) { channel.id.len() } else { 0 };
    (replacements, !channel.dial_is(DialState::Cancelled), channel.stage == Stage::Up)
}

/// Computes one device's calls, and until when further events may still change them.
struct Viewer<'a> {
    channels: &'a Channels,
    device: &'a str,
    now: Timestamp,
    settles_at: Option<Timestamp>,
}

impl<'a> Viewer<'a> {
    /// The view is not settled until `ms` after `since`.
    fn wait(&mut self, since: Option<Timestamp>, ms: u64) {
        let Some(since) = since else { return };
        let until = since.after_ms(ms);
        if until > self.now {
            self.settles_at = self.settles_at.max(Some(until));
        }
    }

    fn wait_for(&mut self, presentation: Presentation) {
        if let Presentation::Requested(at) = presentation {
            self.wait(Some(at), EVENT_TIMEOUT_MS);
        }
    }

    /// Whether the call has reached the phone. A replacement counts from the moment it is connected.
    fn is_reported(&mut self, channel: &Channel) -> bool {
        match channel.purpose() {
            Some(Purpose::Replaces(replaced)) if !channel.is_attached() && !channel.was_bridged => {
                let is_alone = channel.stage == Stage::Up && self.channels.get(replaced).is_none();
                if is_alone {
                    self.wait(channel.moved_at, EVENT_TIMEOUT_MS);
                }
                is_alone
            }
            _ if self.channels.is_tentative(channel) => false,
            _ => {
                channel.dialled.is_some() || channel.stage == Stage::Up || (channel.dial.is_some() && channel.has_rung)
            }
        }
    }

    fn leg(&mut self, channel: &'a Channel) -> Leg {
        let local = match channel.stage {
            Stage::Down | Stage::Ringing if channel.dialled.is_some() => LocalState::Initiated,
            Stage::Down | Stage::Ringing => LocalState::Alerting,
            Stage::Up if self.channels.is_holding(channel) => LocalState::Hold,
            Stage::Calling | Stage::Up | Stage::Busy => LocalState::Connected,
        };
        let mut leg = Leg::new(channel, local);
        if local == LocalState::Initiated {
            return leg;
        }
        if channel.dial_is(DialState::Cancelled) {
            self.wait(channel.moved_at, MOVE_TIMEOUT_MS);
        }

        let parties = self.parties(channel, &mut leg.remote);
        leg.has_renamed_party = leg.remote.iter().any(|id| self.channels.get(id).is_some_and(|party| party.is_renamed));
        let device = DeviceRef::device(self.device);
        (leg.call.calling, leg.call.called) = match (&channel.dialled, &parties[..]) {
            (Some(dialled), _) if **dialled == *self.device => (device.clone(), device),
            (Some(dialled), _) => (device, named(dialled, Origin::Called)),
            (None, [(caller, _)]) => (caller.clone(), device),
            (None, _) => (DeviceRef::NotKnown, device),
        };
        if channel.lacks_dialled() {
            self.wait(channel.moved_at, EVENT_TIMEOUT_MS);
        }

        for (name, state) in parties.into_iter().take(PARTIES_MAX) {
            leg.call.parties.insert(name.as_device().unwrap_or(ANONYMOUS).to_owned(), state);
        }
        // A caller's own connection is connected before the answer.
        let is_party_up = leg.call.parties.values().copied().any(is_up);
        leg.was_answered = is_up(local) && (channel.dialled.is_none() || is_party_up);
        leg
    }

    /// The other parties of a call. Their channels are added to `remote`.
    fn parties(&mut self, device_channel: &'a Channel, remote: &mut Vec<ChannelId>) -> Vec<(DeviceRef, LocalState)> {
        let ends = self.channels.far_ends(device_channel).ends;
        let is_alone = ends.len() == 1;
        let mut parties = Vec::new();
        for end in ends {
            match end {
                // Two calls of this device are being joined. One of its channels is about to end.
                End::Party(other) if other.device() == device_channel.device() && !is_alone => {
                    let joins = self.channels.bridged_with(device_channel).filter_map(|member| member.moved_at).max();
                    self.wait(joins, EVENT_TIMEOUT_MS);
                }
                End::Party(other) => {
                    remote.push(other.id.clone());
                    self.wait_for(other.presentation);
                    let state = if self.channels.is_holding(other) { LocalState::Hold } else { LocalState::Connected };
                    parties.push((name_of(device_channel, other), state));
                }
                End::DialPlan(channel) => {
                    remote.extend(self.channels.ringing_for(channel).iter().map(|ringing| ringing.id.clone()));
                    let Some((name, state)) = self.in_dial_plan(device_channel, channel) else { continue };
                    if is_alone || name.as_device().is_some() {
                        parties.push((name, state));
                    }
                }
            }
        }

        // While the phone rings, its caller is the number that Asterisk has sent to it.
        if device_channel.stage < Stage::Up
            && device_channel.dialled.is_none()
            && let Some(dial) = &device_channel.dial
        {
            self.wait_for(dial.presentation);
            if let Some(caller) = sent_to(self.channels, device_channel) {
                parties = vec![(caller, LocalState::Connected)];
            }
        }

        for (name, _) in &mut parties {
            if name.as_device().map(unmarked) == Some(self.device) {
                *name = DeviceRef::NotKnown;
            }
        }
        parties
    }

    /// The party for a channel that dials, or that an application has answered: the number that was dialled.
    fn in_dial_plan(&mut self, device_channel: &Channel, channel: &Channel) -> Option<(DeviceRef, LocalState)> {
        let progress = channel.route.as_ref().map(|route| route.progress);
        if matches!(progress, None | Some(Progress::Answered)) {
            self.wait(channel.moved_at, MOVE_TIMEOUT_MS);
        }
        let state = match progress {
            // Another program has originated the call.
            None if device_channel.dialled.is_none()
                && channel.dial.as_ref().is_some_and(|dial| dial.dialled_as.is_none()) =>
            {
                return Some((sent_to(self.channels, device_channel).unwrap_or_default(), LocalState::Connected));
            }
            None | Some(Progress::Dialling) => return None,
            Some(Progress::Ringing) => LocalState::Alerting,
            Some(Progress::Answered) => LocalState::Connected,
            Some(Progress::Failed) => LocalState::Fail,
        };
        let Some(dialled) = self.channels.destination(channel) else { return Some((DeviceRef::NotKnown, state)) };
        Some((named(&dialled.digits, dialled.origin), state))
    }
}

/// Prefix of the ActionID of the ping for which a snapshot waits.
pub const SNAPSHOT: &str = "snapshot";

/// A session concludes from a snapshot that an unanswered command was not carried out. But an Asterisk that only pauses
/// still carries it out. So after a time-out, snapshots wait for a ping, which Asterisk answers after all earlier actions.
#[derive(Debug, Default)]
pub struct Doubt {
    has_timed_out: bool,
    /// The device of each snapshot that waits.
    waiting: BTreeMap<InvokeId, String>,
}

impl Doubt {
    pub fn timed_out(&mut self, invoke_id: InvokeId) {
        self.has_timed_out = true;
        self.waiting.remove(&invoke_id);
    }
}

impl AsteriskDriver {
    /// The calls as last reported to the device's monitors, so that the next event continues from there.
    fn legs_of(&self, device: &str, now: Timestamp) -> Legs {
        self.monitors.reported(device).cloned().unwrap_or_else(|| view(&self.channels, device, now).legs)
    }

    /// Returns the answer, or the ping for which it waits.
    pub(super) fn begin_snapshot(&mut self, invoke_id: InvokeId, device: &str, now: Timestamp) -> Output {
        if self.doubt.has_timed_out {
            self.doubt.waiting.insert(invoke_id, device.to_owned());
            return query(Action::new("Ping"), SNAPSHOT, &invoke_id.0.to_string());
        }
        Output::Received(Received::Answer { invoke_id, outcome: self.snapshot_device(device, now) })
    }

    /// Asterisk has answered the ping of the snapshot with this invoke id. `None`: that snapshot has timed out.
    pub(super) fn confirm_snapshot(&mut self, invoke_id: &str, now: Timestamp) -> Option<Output> {
        let invoke_id = InvokeId(invoke_id.parse().ok()?);
        let device = self.doubt.waiting.remove(&invoke_id)?;
        self.doubt.has_timed_out = false;
        Some(self.begin_snapshot(invoke_id, &device, now))
    }

    pub(super) fn snapshot_device(&self, device: &str, now: Timestamp) -> Outcome {
        let listed = |(id, leg): (String, Leg)| CallInSnapshot {
            connection: ConnectionId::new(id, device),
            states: std::iter::once(leg.call.local).chain(leg.call.parties.into_values()).collect(),
        };
        let calls = self.legs_of(device, now).into_iter().map(listed).collect();
        Outcome::SnapshotDevice { calls, service_xref: None }
    }

    pub(super) fn snapshot_call(&self, call: &ConnectionId, now: Timestamp) -> Outcome {
        let Some(leg) = self.legs_of(&call.device, now).remove(&call.call) else {
            return Outcome::Failed(Failure::invalid_call_id());
        };
        let local_party = std::iter::once((call.device.clone(), leg.call.local));
        let party = |(device, state): (String, _)| PartyInSnapshot {
            connection: ConnectionId::new(call.call.as_str(), device.as_str()),
            device: DeviceRef::Device(device),
            state: Some(state),
        };
        let intent = if let Some(Purpose::Call(intent)) = Purpose::of(&call.call) { Some(intent) } else { None };
        Outcome::SnapshotCall {
            parties: local_party.chain(leg.call.parties).map(party).collect(),
            calling: Some(leg.call.calling),
            called: Some(leg.call.called),
            correlator: intent.map(|intent| intent.bytes().map(|byte| format!("{byte:02x}")).collect()),
        }
    }
}
