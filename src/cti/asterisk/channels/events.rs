//! Applies Asterisk's events to the channels.
//!
//! Each event returns a [`Change`] with the devices that were in the call before or after it. Asterisk sends events from
//! several threads, so one may overtake another, or name a channel that has already ended.

use std::collections::BTreeSet;
use std::sync::Arc;

use lyncpin_core::numbers::dial_plan::Origin;
use lyncpin_protocol::id::Timestamp;

use super::{BridgeKind, Channels};
use crate::asterisk::block::Block;
use crate::asterisk::channel::{Channel, ChannelId, Dial, DialState, Presentation, Stage, given, unescaped};
use crate::asterisk::dial_plan::CONTEXT;
use crate::asterisk::originated::Purpose;
use crate::asterisk::party::{number, passed_to_line};
use crate::asterisk::route::{NO_CIRCUIT, Progress, Route, USER_BUSY, is_refusal};
use crate::asterisk::stand_in::is_first_half;

/// Effect of an event on the calls.
#[derive(Debug, Default)]
pub struct Change {
    /// The channels that the event is about.
    pub channels: Vec<ChannelId>,
    /// Devices whose calls may have changed.
    pub devices: BTreeSet<Arc<str>>,
    /// More events of the same step follow at once. Only all of them together give a valid state.
    pub is_partial: bool,
    /// The channel that ended, and its cause (Q.850).
    pub ended: Option<(Channel, u16)>,
}

impl Channels {
    /// `None`: this kind of event changes no channel.
    pub fn apply(&mut self, event: &str, block: &Block, now: Timestamp) -> Option<Change> {
        let id = block.get("Uniqueid");
        let apply: fn(&mut Self, &str, &Block, Timestamp) = match event {
            "Newchannel" => |channels, _, block, _| channels.begin(block),
            "Hangup" => return Some(self.end(id, block.get("Cause").parse().unwrap_or(0))),
            "Newstate" | "NewCallerid" | "NewConnectedLine" => Self::describe,
            "DialBegin" => Self::on_dial_begin,
            "DialState" => Self::dial_progressed,
            "DialEnd" => Self::dial_ended,
            "BridgeEnter" => Self::entered,
            "BridgeLeave" => Self::left,
            "Hold" | "Unhold" => |channels, id, block, _| channels.set_held(id, block.get("Event") == "Hold"),
            "BlindTransfer" => Self::transferred,
            "AttendedTransfer" if block.get("DestType") == "App" => Self::handed_on,
            // A swap follows a consultation with the parking lot.
            "ParkedCall" | "ParkedCallSwap" => |channels, _, block, now| channels.set_parking_space(block, now),
            "OriginateResponse" => Self::originated,
            "SoftHangupRequest" => |channels, id, _, _| channels.note_ending(id),
            // It changes no channel, but is the only sign of a caller in a queue that rings no phone.
            "MusicOnHoldStart" => |_, _, _, _| {},
            _ => return None,
        };
        let ids = [id, block.get("DestUniqueid"), block.get("TransfereeUniqueid")];
        let mut change = self.change(&ids, |channels| apply(channels, id, block, now));
        change.is_partial = matches!(event, "BridgeLeave" | "SoftHangupRequest");
        Some(change)
    }

    /// Makes a change to these channels, and finds the devices around them before and after it.
    pub fn change(&mut self, ids: &[&str], apply: impl FnOnce(&mut Self)) -> Change {
        let mut devices = BTreeSet::new();
        for id in ids {
            self.add_devices_around(id, &mut devices);
        }
        apply(self);
        for id in ids {
            self.add_devices_around(id, &mut devices);
        }
        let channels = ids.iter().filter(|id| !id.is_empty()).map(|id| ChannelId::from(*id)).collect();
        Change { channels, devices, ..Change::default() }
    }

    pub(super) fn begin(&mut self, block: &Block) {
        let mut channel = Channel::begun(block);
        if channel.id.is_empty() || self.all.contains_key(&channel.id) {
            return;
        }
        if let Some(Purpose::Replaces(replaced)) = Purpose::of(block.get("Uniqueid")) {
            if let Some(replaced) = self.all.get(replaced) {
                channel.call = replaced.call.clone();
                channel.dialled = replaced.dialled.clone();
            }
        } else if let Some(sibling) = self.sibling_of(&channel) {
            channel.call = sibling.call.clone();
            channel.has_rung |= sibling.has_rung;
        }
        self.insert(channel);
    }

    /// A channel on which the same call is being offered to another contact of the device.
    fn sibling_of(&self, channel: &Channel) -> Option<&Channel> {
        let is_offered = |one: &Channel| {
            one.dialled.is_none()
                && matches!(one.stage, Stage::Down | Stage::Ringing)
                && !one.dial_is(DialState::Cancelled)
                && one.linked == channel.linked
        };
        let device = channel.device()?;
        if !is_offered(channel) {
            return None;
        }
        self.of_device(device).find(|other| is_offered(other))
    }

    fn end(&mut self, id: &str, cause: u16) -> Change {
        if let Some(list) = &mut self.list {
            list.ended.insert(id.into());
        }
        let is_unanswered = self.get(id).is_some_and(|channel| channel.stage < Stage::Up);
        if is_unanswered
            && is_refusal(cause)
            && let Some(route) = self.callers_route_mut(id)
        {
            route.refusal = Some(cause);
        }
        // The caller's application may now announce the refusal.
        let caller = self.get(id).and_then(|channel| self.caller_of(channel)).map(|caller| caller.id.clone());
        let mut ended = None;
        let mut change = self.change(&[id], |channels| ended = channels.remove(id));
        change.channels.extend(caller);
        Change { is_partial: true, ended: ended.map(|channel| (channel, cause)), ..change }
    }

    /// Reads the fields that every event of a channel has.
    fn describe(&mut self, id: &str, block: &Block, now: Timestamp) {
        self.read_sent_presentation(id, block.get("ConnectedLineNum"), block, "ChanVariable");
        let Some(channel) = self.all.get_mut(id) else { return };
        let number = given(block.get("CallerIDNum"));
        if *channel.number != *number {
            channel.set_number(number);
            if channel.bridge.is_some() && channel.is_party() && block.get("Event") == "NewCallerid" {
                channel.rename();
            }
        }

        let fields = [
            (&mut channel.caller_name, "CallerIDName"),
            (&mut channel.connected, "ConnectedLineNum"),
            (&mut channel.connected_name, "ConnectedLineName"),
            (&mut channel.linked, "Linkedid"),
        ];
        for (current, field) in fields {
            let text = unescaped(given(block.get(field)));
            if **current != *text {
                *current = text.into();
            }
        }

        let stage = Stage::from_state(block.get("ChannelState"));
        if stage <= channel.stage {
            return;
        }
        let was_calling = std::mem::replace(&mut channel.stage, stage) == Stage::Calling;
        match (stage, &mut channel.route) {
            (Stage::Up, Some(route)) if was_calling => {
                route.reaches(Progress::Answered);
                channel.moved_at = Some(now);
            }
            (Stage::Up, None) => channel.moved_at = Some(now),
            (Stage::Busy, Some(route)) => route.fails(USER_BUSY),
            (Stage::Ringing, _) => self.rings(id),
            _ => {}
        }
    }

    /// Marks this channel as having rung, with the device's other channels of the same call and the caller's route.
    pub(super) fn rings(&mut self, id: &str) {
        let Some(channel) = self.get(id) else { return };
        let mut ringing = vec![channel.id.clone()];
        if let Some(device) = channel.device() {
            for sibling in self.of_device(device) {
                if sibling.call == channel.call {
                    ringing.push(sibling.id.clone());
                }
            }
        }
        for ringing_id in ringing {
            if let Some(channel) = self.all.get_mut(&ringing_id) {
                channel.has_rung = true;
            }
        }
        if let Some(route) = self.callers_route_mut(id) {
            route.reaches(Progress::Ringing);
        }
    }

    fn on_dial_begin(&mut self, id: &str, block: &Block, now: Timestamp) {
        self.describe(id, block, now);
        let called_id = block.get("DestUniqueid");
        let presented = given(block.get("DestConnectedLineNum"));
        let forwarded_by = self.all.get_mut(id).and_then(|caller| caller.follows_forwarding_of.take());
        let Some(called) = self.all.get_mut(called_id) else { return };
        let line_number = if called.is_party() { passed_to_line(block.get("DialString")) } else { None };
        match &mut called.dial {
            Some(dial) => {
                dial.state = DialState::Pending;
                dial.is_handed_on = true;
            }
            None => called.dial = Some(Dial { forwarded_by, ..Dial::new(line_number, DialState::Pending) }),
        }
        if !presented.is_empty() {
            called.connected = presented.into();
        }
        called.moved_at = Some(now);

        let has_rung = called.has_rung;
        let is_own_number = *called.number == *presented;
        self.read_sent_presentation(called_id, presented, block, "DestChanVariable");
        // The phone of a call from the client shows the number that it will call.
        self.set_dialled(called_id, if is_own_number { "" } else { presented });

        let Some(caller) = self.all.get_mut(id) else { return };
        match &mut caller.route {
            Some(route) if !route.is_over => route.dials(),
            route => {
                let digits = number(block.get("Exten")).or(line_number).or(number(block.get("DestCallerIDNum")));
                let route = route.insert(Route::transferred_to(digits.unwrap_or_default()));
                // No event has shown what was dialled before the outbound route.
                if digits.is_some() && digits == line_number {
                    route.origin = Origin::Written;
                }
            }
        }
        self.set_caller(called_id, Some(id.into()));
        if has_rung {
            self.rings(called_id);
        }
    }

    fn dial_progressed(&mut self, _: &str, block: &Block, _: Timestamp) {
        if matches!(block.get("DialStatus"), "RINGING" | "PROGRESS") {
            self.rings(block.get("DestUniqueid"));
        }
    }

    fn dial_ended(&mut self, id: &str, block: &Block, now: Timestamp) {
        let called_id = block.get("DestUniqueid");
        let status = block.get("DialStatus");
        let is_known = self.all.contains_key(id);
        if !block.get("Forward").is_empty()
            && let Some(caller) = self.all.get_mut(id)
        {
            caller.follows_forwarding_of = number(block.get("DestCallerIDNum")).map(Arc::from);
        }

        let call_of_caller = self.get(id).map(|caller| caller.linked.clone());
        let Some(called) = self.all.get_mut(called_id) else { return };
        // The first list finds no caller for a phone that was handed another call while it rang.
        if let Some(dial) = &mut called.dial
            && dial.by.is_none()
            && dial.state == DialState::Pending
        {
            dial.is_handed_on |= call_of_caller.is_some_and(|call| call != called.linked);
        }

        // A channel that picks up a call has no DialBegin.
        let dial = called.dial.get_or_insert_with(|| Dial::new(None, DialState::Pending));
        if status == "ANSWER" {
            called.stage = called.stage.max(Stage::Up);
            dial.state = if is_known { DialState::Answered } else { DialState::Over };
            if is_known {
                self.set_caller(called_id, Some(id.into()));
                self.answered(id, called_id, block.get("ConnectedLineNum"));
            }
        } else if dial.state == DialState::Pending && dial.by.as_deref().unwrap_or_default() == id {
            dial.state = DialState::Cancelled;
            called.moved_at = Some(now);
            if let Some(cause) = self.refusal_of_dial(called_id, status)
                && let Some(route) = self.route_mut(id)
            {
                route.refusal = Some(cause);
            }
        }
    }

    /// The cause (Q.850) of a dial that has ended with this `DialStatus`. `None`: it was not refused.
    fn refusal_of_dial(&self, called_id: &str, status: &str) -> Option<u16> {
        let reported = match status {
            "BUSY" => USER_BUSY,
            "CONGESTION" => NO_CIRCUIT,
            _ => return None,
        };
        let Some(half) = self.get(called_id).and_then(|called| self.other_half(called)) else { return Some(reported) };
        let line_refusal = half.route.as_ref().and_then(|route| route.refusal);
        if reported == USER_BUSY {
            // FreePBX also plays the busy tone after it has announced another refusal of the line.
            return Some(line_refusal.unwrap_or(USER_BUSY));
        }
        // A dial plan also reports a wrong number as congestion. Only a line's refusal shows that it is full.
        // Busy does not count, because `Congestion` also sets its channel to that state.
        line_refusal.filter(|cause| *cause != USER_BUSY)
    }

    /// Keeps the numbers that both phones show at the answer. `presented`: the one at the caller's phone.
    fn answered(&mut self, caller_id: &str, called_id: &str, presented: &str) {
        let (Some(caller), Some(called)) = (self.get(caller_id), self.get(called_id)) else { return };
        let dialled_as = self.destination(caller);
        let is_phone = called.is_party() && !called.is_called_line() && called.dialled.is_none();
        let alias = match number(presented) {
            Some(presented) if is_phone && *presented != *caller.number => Some(Arc::from(presented)),
            _ => None,
        };
        let is_withheld = called.dial.as_ref().is_some_and(|dial| dial.presentation == Presentation::Withheld);
        let connected = called.connected.clone();

        let first_id = self.first_caller(called).map(|first| first.id.clone());
        if is_phone
            && let Some(first_id) = first_id
            && let Some(first) = self.all.get_mut(&first_id)
            && first.is_party()
        {
            first.alias = if connected.is_empty() { None } else { Some(connected) };
            if is_withheld {
                first.presentation = Presentation::Withheld;
            }
        }

        if let Some(called) = self.all.get_mut(called_id)
            && let Some(dial) = &mut called.dial
        {
            dial.dialled_as = dialled_as;
            called.alias = alias;
        }
        if let Some(route) = self.route_mut(caller_id) {
            route.reaches(Progress::Answered);
        }
        self.close_dials(called_id, false);
    }

    fn entered(&mut self, id: &str, block: &Block, now: Timestamp) {
        self.describe(id, block, now);
        self.set_bridge(id, Some((block.get("BridgeUniqueid"), BridgeKind::from_block(block))));
        let Some(channel) = self.all.get_mut(id) else { return };
        channel.moved_at = Some(now);
        if let Some(route) = &mut channel.route {
            route.reaches(Progress::Answered);
        }
        self.close_dials(id, false);
    }

    fn left(&mut self, id: &str, block: &Block, now: Timestamp) {
        let Some(channel) = self.all.get_mut(id) else { return };
        if channel.bridge.as_deref() != Some(block.get("BridgeUniqueid")) {
            return;
        }
        channel.linked = block.get("Linkedid").into();
        // `ParkedCall` can overtake the event for the bridge that the caller was in before.
        if block.get("BridgeType") == "parking" {
            channel.parking_space = None;
        }
        if let Some(route) = &mut channel.route
            && !route.is_open()
        {
            route.is_over = true;
        }

        self.note_move_in_bridge(id, now);
        self.set_bridge(id, None);
        self.close_dials(id, true);
    }

    /// This channel and all others in its bridge lose a neighbour now.
    fn note_move_in_bridge(&mut self, id: &str, now: Timestamp) {
        let Some(channel) = self.get(id) else { return };
        let mut moved = vec![channel.id.clone()];
        moved.extend(self.bridged_with(channel).map(|other| other.id.clone()));
        for id in moved {
            if let Some(channel) = self.all.get_mut(&id) {
                channel.moved_at = Some(now);
            }
        }
    }

    /// An answered dial connects two channels until both are in bridges, or one has left its bridge.
    fn close_dials(&mut self, id: &str, has_left: bool) {
        let Some(channel) = self.get(id) else { return };
        let mut over = Vec::new();
        for called in self.called_by(channel).chain([channel]) {
            if !called.dial_is(DialState::Answered) {
                continue;
            }
            let is_caller_bridged = self.caller_of(called).is_some_and(|caller| caller.bridge.is_some());
            if has_left || (called.bridge.is_some() && is_caller_bridged) {
                over.push(called.id.clone());
            }
        }
        for called in over {
            self.set_caller(&called, None);
            if let Some(dial) = self.dial_mut(&called) {
                dial.state = DialState::Over;
            }
        }
    }

    fn transferred(&mut self, _: &str, block: &Block, _: Timestamp) {
        // With several transferred parties, a Local channel takes the call and they stay in their bridge.
        if block.get("Result") != "Success" || !block.get("ReplaceUniqueid").is_empty() {
            return;
        }
        let Some(transferee) = self.all.get_mut(block.get("TransfereeUniqueid")) else { return };
        let mut route = Route::transferred_to(number(block.get("Extension")).unwrap_or_default());
        // Another thread moves the transferred party, so it may have reached a parking lot before this event.
        if transferee.bridge.as_deref().is_some_and(|bridge| bridge != block.get("BridgeUniqueid")) {
            route.reaches(Progress::Answered);
        }
        transferee.route = Some(route);
    }

    /// A phone has joined a call to one that still rings. The transferred party replaces the phone in the dial plan, and
    /// no `DialBegin` shows that. The phone's channel may have ended before this event.
    fn handed_on(&mut self, _: &str, block: &Block, _: Timestamp) {
        let transferee = block.get("TransfereeUniqueid");
        if block.get("Result") != "Success" || self.get(transferee).is_none() {
            return;
        }
        for side in ["OrigTransferer", "SecondTransferer"] {
            let id = block.get(&format!("{side}Uniqueid"));
            let linked = block.get(&format!("{side}Linkedid"));
            let called = self.still_dialled_by(id, linked);
            let number = self.get(id).and_then(|former| self.number_dialled(former)).unwrap_or_default();
            for called in called {
                self.set_caller(&called, Some(transferee.into()));
                if let Some(dial) = self.dial_mut(&called) {
                    dial.is_handed_on = true;
                }
                if let Some(transferee) = self.all.get_mut(transferee) {
                    transferee.route = Some(Route::transferred_to(&number));
                }
            }
        }
    }

    /// The channels with a pending dial from this caller. A dial without a known caller is matched by its `Linkedid`.
    fn still_dialled_by(&self, caller_id: &str, linked: &str) -> Vec<ChannelId> {
        let mut called = Vec::new();
        for channel in self.all() {
            let Some(dial) = &channel.dial else { continue };
            let is_from_caller = match dial.by.as_deref() {
                Some(by) => by == caller_id,
                None => *channel.linked == *linked,
            };
            if is_from_caller && dial.state == DialState::Pending {
                called.push(channel.id.clone());
            }
        }
        called
    }

    pub fn set_parking_space(&mut self, block: &Block, now: Timestamp) {
        if let Some(parked) = self.all.get_mut(block.get("ParkeeUniqueid")) {
            parked.parking_space = number(block.get("ParkingSpace")).map(Arc::from);
            let parked_ms = block.get("ParkingDuration").parse::<u64>().unwrap_or(0).saturating_mul(1_000);
            parked.moved_at.get_or_insert(Timestamp(now.0.saturating_sub(parked_ms)));
        }
    }

    /// Reads a channel's progress from its row of `Status`.
    pub fn follow_application(&mut self, id: &str, status: &Block, now: Timestamp) {
        let (application, data) = (status.get("Application"), status.get("Data"));
        let Some(Channel { route: Some(route), stage, .. }) = self.all.get_mut(id) else { return };
        if let Some(cause) = route.announced_refusal(application, data) {
            route.fails(cause);
            if let Some(route) = self.clients_route_mut(id) {
                route.fails(cause);
            }
        } else if *stage == Stage::Up {
            route.runs(application, data, now);
        }
    }

    /// The route of the phone's channel, if this Local channel dials for a client.
    fn clients_route_mut(&mut self, id: &str) -> Option<&mut Route> {
        let half = self.other_half(self.get(id)?)?;
        let phone = self.caller_of(half)?;
        if !is_first_half(half, phone.device()?) {
            return None;
        }
        let phone_id = phone.id.clone();
        self.route_mut(&phone_id)
    }

    pub fn set_held(&mut self, id: &str, is_held: bool) {
        if let Some(channel) = self.all.get_mut(id) {
            channel.is_held = is_held;
        }
    }

    /// Asterisk does not queue this event with those of the channel, so it can overtake any of them.
    fn originated(&mut self, id: &str, block: &Block, _: Timestamp) {
        // The extension for a stand-in is not the number.
        if block.get("Context") != CONTEXT {
            self.set_dialled(id, block.get("Exten"));
        }
    }

    /// Stores the number of a call from the client. `Newchannel` lacks it.
    pub fn set_dialled(&mut self, id: &str, text: &str) {
        let Some(channel) = self.all.get_mut(id) else { return };
        if channel.lacks_dialled()
            && let Some(route) = &mut channel.route
        {
            route.number = text.into();
            channel.dialled = Some(text.into());
        }
    }

    /// The channel runs its `h` extension, which is no conversation.
    fn note_ending(&mut self, id: &str) {
        if let Some(channel) = self.all.get_mut(id) {
            channel.route.take_if(|route| route.is_over);
        }
    }

    fn dial_mut(&mut self, id: &str) -> Option<&mut Dial> {
        self.all.get_mut(id)?.dial.as_mut()
    }

    pub fn route_mut(&mut self, id: &str) -> Option<&mut Route> {
        self.all.get_mut(id)?.route.as_mut()
    }

    /// The route of the channel that has dialled this one.
    fn callers_route_mut(&mut self, called_id: &str) -> Option<&mut Route> {
        let called = self.get(called_id)?;
        let caller_id = self.caller_of(called)?.id.clone();
        self.route_mut(&caller_id)
    }
}
