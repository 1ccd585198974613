//! Applies Asterisk's events to the channels.

use std::collections::BTreeSet;
use std::sync::Arc;

use lyncpin_proto::id::Moment;
use lyncpin_proto::machine::dial_plan::Origin;

use super::{BridgeKind, Channels};
use crate::asterisk::block::Block;
use crate::asterisk::channel::unescaped;
use crate::asterisk::channel::{Channel, ChannelId, Dial, DialState, Presentation, Stage, given};
use crate::asterisk::dial_plan::CONTEXT;
use crate::asterisk::number::{number, passed_to_line};
use crate::asterisk::originated::Purpose;
use crate::asterisk::route::{NO_CIRCUIT, Progress, Route, USER_BUSY, is_refusal};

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
    pub fn apply(&mut self, event: &str, block: &Block, now: Moment) -> Option<Change> {
        let id = block.get("Uniqueid");
        let apply: fn(&mut Self, &str, &Block, Moment) = match event {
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
            "SoftHangupRequest" => |channels, id, _, _| channels.is_ending(id),
            "MusicOnHoldStart" => |channels, _, block, _| channels.note_if_parked(block),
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
        ids.iter().for_each(|id| self.add_devices_around(id, &mut devices));
        apply(self);
        ids.iter().for_each(|id| self.add_devices_around(id, &mut devices));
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
                (channel.call, channel.dialled) = (replaced.call.clone(), replaced.dialled.clone());
            }
        } else if let Some(sibling) = self.sibling_of(&channel) {
            (channel.call, channel.has_rung) = (sibling.call.clone(), channel.has_rung || sibling.has_rung);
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
        self.of_device(channel.device().filter(|_| is_offered(channel))?).find(|other| is_offered(other))
    }

    fn end(&mut self, id: &str, cause: u16) -> Change {
        if let Some(list) = &mut self.list {
            list.ended.insert(id.into());
        }
        let refused = self.get(id).filter(|channel| channel.stage < Stage::Up && is_refusal(cause));
        let caller = refused.and_then(|refused| Some(self.caller_of(refused)?.id.clone()));
        if let Some(route) = caller.and_then(|caller| self.route_mut(&caller)) {
            route.refusal = Some(cause);
        }
        let mut ended = None;
        let change = self.change(&[id], |channels| ended = channels.remove(id));
        Change { is_partial: true, ended: ended.map(|channel| (channel, cause)), ..change }
    }

    /// Reads the fields that every event of a channel has.
    fn describe(&mut self, id: &str, block: &Block, now: Moment) {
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
        let stage = Stage::of(block.get("ChannelState"));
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

    pub(super) fn rings(&mut self, id: &str) {
        let Some(channel) = self.get(id) else { return };
        let caller = self.caller_of(channel).map(|caller| caller.id.clone());
        let siblings = channel.device().into_iter().flat_map(|device| self.of_device(device));
        let siblings = siblings.filter(|other| other.call == channel.call).map(|other| other.id.clone());
        for id in siblings.chain([channel.id.clone()]).collect::<Vec<_>>() {
            self.all.entry(id).and_modify(|sibling| sibling.has_rung = true);
        }
        if let Some(route) = caller.and_then(|caller| self.route_mut(&caller)) {
            route.reaches(Progress::Ringing);
        }
    }

    fn on_dial_begin(&mut self, id: &str, block: &Block, now: Moment) {
        self.describe(id, block, now);
        let (called_id, presented) = (block.get("DestUniqueid"), given(block.get("DestConnectedLineNum")));
        let forwarded_by = self.all.get_mut(id).and_then(|caller| caller.follows_forwarding_of.take());
        let Some(called) = self.all.get_mut(called_id) else { return };
        let line_number = passed_to_line(block.get("DialString")).filter(|_| called.is_party());
        match &mut called.dial {
            Some(dial) => (dial.state, dial.is_handed_on) = (DialState::Pending, true),
            None => called.dial = Some(Dial { forwarded_by, ..Dial::new(line_number, DialState::Pending) }),
        }
        if !presented.is_empty() {
            called.connected = presented.into();
        }
        called.moved_at = Some(now);
        let (has_rung, is_own_number) = (called.has_rung, *called.number == *presented);
        self.read_sent_presentation(called_id, presented, block, "DestChanVariable");
        // The phone of a call from the client shows the number that it will call.
        self.set_dialled(called_id, if is_own_number { "" } else { presented });
        let Some(caller) = self.all.get_mut(id) else { return };
        match &mut caller.route {
            Some(route) if !route.is_over => route.dials(),
            route => {
                let numbers = [number(block.get("Exten")), line_number, number(block.get("DestCallerIDNum"))];
                let digits = numbers.into_iter().flatten().next();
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

    fn dial_progressed(&mut self, _: &str, block: &Block, _: Moment) {
        if matches!(block.get("DialStatus"), "RINGING" | "PROGRESS") {
            self.rings(block.get("DestUniqueid"));
        }
    }

    fn dial_ended(&mut self, id: &str, block: &Block, now: Moment) {
        let (called_id, status) = (block.get("DestUniqueid"), block.get("DialStatus"));
        let is_known = self.all.contains_key(id);
        if let Some(caller) = self.all.get_mut(id).filter(|_| !block.get("Forward").is_empty()) {
            caller.follows_forwarding_of = number(block.get("DestCallerIDNum")).map(Arc::from);
        }
        let call_of_caller = self.get(id).map(|caller| caller.linked.clone());
        let Some(called) = self.all.get_mut(called_id) else { return };
        // The first list finds no caller for a phone that was handed another call while it rang.
        if let Some(dial) = called.dial.as_mut().filter(|dial| dial.by.is_none() && dial.state == DialState::Pending) {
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
            (dial.state, called.moved_at) = (DialState::Cancelled, Some(now));
            let cause = [("BUSY", USER_BUSY), ("CONGESTION", NO_CIRCUIT)].into_iter().find(|(name, _)| *name == status);
            let mut cause = cause.map(|(_, cause)| cause);
            // A dial plan also reports a wrong number as congestion. Only a line's refusal shows that it is full.
            if cause == Some(NO_CIRCUIT)
                && let Some(half) = self.get(called_id).and_then(|called| self.other_half(called))
            {
                // `Congestion` also sets its channel to the state busy.
                cause = half.route.as_ref().and_then(|route| route.refusal).filter(|cause| *cause != USER_BUSY);
            }
            // FreePBX also plays the busy tone after it has announced another refusal of the line.
            if cause == Some(USER_BUSY) {
                let half = self.get(called_id).and_then(|called| self.other_half(called));
                cause = half.and_then(|half| half.route.as_ref()?.refusal).or(cause);
            }
            if let (Some(route), Some(cause)) = (self.route_mut(id), cause) {
                route.refusal = Some(cause);
            }
        }
    }

    /// Keeps the numbers that both phones show at the answer. `presented`: the one at the caller's phone.
    fn answered(&mut self, caller_id: &str, called_id: &str, presented: &str) {
        let (Some(caller), Some(called)) = (self.get(caller_id), self.get(called_id)) else { return };
        let dialled_as = self.destination(caller);
        let is_phone = called.is_party() && !called.is_called_line() && called.dialled.is_none();
        let alias = number(presented).filter(|presented| is_phone && **presented != *caller.number).map(Arc::from);
        let is_withheld = called.dial.as_ref().is_some_and(|dial| dial.presentation == Presentation::Withheld);
        let first = self.first_caller(called).filter(|first| is_phone && first.is_party());
        let first = first.map(|first| (first.id.clone(), called.connected.clone()));
        if let Some((first, connected)) = first.and_then(|(id, connected)| Some((self.all.get_mut(&id)?, connected))) {
            first.alias = Some(connected).filter(|connected| !connected.is_empty());
            if is_withheld {
                first.presentation = Presentation::Withheld;
            }
        }
        if let Some(Channel { dial: Some(dial), alias: current, .. }) = self.all.get_mut(called_id) {
            (dial.dialled_as, *current) = (dialled_as, alias);
        }
        if let Some(route) = self.route_mut(caller_id) {
            route.reaches(Progress::Answered);
        }
        self.close_dials(called_id, false);
    }

    fn entered(&mut self, id: &str, block: &Block, now: Moment) {
        self.describe(id, block, now);
        self.unpark(id, now);
        self.set_bridge(id, Some((block.get("BridgeUniqueid"), BridgeKind::of(block))));
        let Some(channel) = self.all.get_mut(id) else { return };
        channel.moved_at = Some(now);
        if let Some(route) = &mut channel.route {
            route.reaches(Progress::Answered);
        }
        self.close_dials(id, false);
    }

    fn left(&mut self, id: &str, block: &Block, now: Moment) {
        let is_in = |channel: &&mut Channel| channel.bridge.as_deref() == Some(block.get("BridgeUniqueid"));
        let Some(channel) = self.all.get_mut(id).filter(is_in) else { return };
        channel.linked = block.get("Linkedid").into();
        // `ParkedCall` can overtake the event for the bridge that the caller was in before.
        if block.get("BridgeType") == "parking" {
            channel.parking_space = None;
        }
        if let Some(route) = channel.route.as_mut().filter(|route| !route.is_open()) {
            route.is_over = true;
        }
        let moved = self.get(id).into_iter().flat_map(|channel| self.bridged_with(channel).chain([channel]));
        for id in moved.map(|channel| channel.id.clone()).collect::<Vec<_>>() {
            self.all.entry(id).and_modify(|channel| channel.moved_at = Some(now));
        }
        self.set_bridge(id, None);
        self.close_dials(id, true);
    }

    /// An answered dial connects two channels until both are in bridges, or one has left its bridge.
    fn close_dials(&mut self, id: &str, has_left: bool) {
        let Some(channel) = self.get(id) else { return };
        let is_over = |called: &&Channel| {
            let are_bridged =
                || called.bridge.is_some() && self.caller_of(called).is_some_and(|by| by.bridge.is_some());
            called.dial_is(DialState::Answered) && (has_left || are_bridged())
        };
        let over: Vec<_> = self.called_by(channel).chain([channel]).filter(is_over).map(|one| one.id.clone()).collect();
        for called in over {
            self.set_caller(&called, None);
            if let Some(dial) = self.all.get_mut(&called).and_then(|called| called.dial.as_mut()) {
                dial.state = DialState::Over;
            }
        }
    }

    fn transferred(&mut self, _: &str, block: &Block, _: Moment) {
        // With several transferred parties, a Local channel takes the call and they stay in their bridge.
        let is_sent = block.get("Result") == "Success" && block.get("ReplaceUniqueid").is_empty();
        let Some(transferee) = self.all.get_mut(block.get("TransfereeUniqueid")).filter(|_| is_sent) else { return };
        let mut route = Route::transferred_to(number(block.get("Extension")).unwrap_or_default());
        // Another thread moves the transferred party, so it may have reached a parking lot before this event.
        if transferee.bridge.as_deref().is_some_and(|bridge| bridge != block.get("BridgeUniqueid")) {
            route.reaches(Progress::Answered);
        }
        transferee.route = Some(route);
    }

    /// A phone has joined a call to one that still rings. The transferred party replaces the phone in the dial plan, and
    /// no `DialBegin` shows that. The phone's channel may have ended before this event.
    fn handed_on(&mut self, _: &str, block: &Block, _: Moment) {
        let transferee = block.get("TransfereeUniqueid");
        if block.get("Result") != "Success" || self.get(transferee).is_none() {
            return;
        }
        for side in ["OrigTransferer", "SecondTransferer"] {
            let [id, linked] = ["Uniqueid", "Linkedid"].map(|field| block.get(&format!("{side}{field}")));
            let was_called = |channel: &&Channel| {
                let caller = channel.dial.as_ref().and_then(|dial| dial.by.as_deref());
                channel.dial_is(DialState::Pending) && caller.map_or(*channel.linked == *linked, |caller| caller == id)
            };
            let called: Vec<ChannelId> = self.all().filter(was_called).map(|channel| channel.id.clone()).collect();
            let number = self.get(id).and_then(|former| self.number_dialled(former)).unwrap_or_default();
            for called in called {
                self.set_caller(&called, Some(transferee.into()));
                if let Some(dial) = self.all.get_mut(&called).and_then(|called| called.dial.as_mut()) {
                    dial.is_handed_on = true;
                }
                self.all.entry(transferee.into()).and_modify(|one| one.route = Some(Route::transferred_to(&number)));
            }
        }
    }

    pub fn set_parking_space(&mut self, block: &Block, now: Moment) {
        if let Some(parked) = self.all.get_mut(block.get("ParkeeUniqueid")) {
            parked.parking_space = number(block.get("ParkingSpace")).map(Arc::from);
            let parked_ms = block.get("ParkingDuration").parse::<u64>().unwrap_or(0).saturating_mul(1_000);
            parked.moved_at.get_or_insert(Moment(now.0.saturating_sub(parked_ms)));
        }
    }

    pub fn set_held(&mut self, id: &str, is_held: bool) {
        if let Some(channel) = self.all.get_mut(id) {
            channel.is_held = is_held;
        }
    }

    /// Asterisk does not queue this event with those of the channel, so it can overtake any of them.
    fn originated(&mut self, id: &str, block: &Block, _: Moment) {
        // The extension for a stand-in is not the number.
        if block.get("Context") != CONTEXT {
            self.set_dialled(id, block.get("Exten"));
        }
    }

    /// Stores the number of a call from the client. `Newchannel` lacks it.
    pub fn set_dialled(&mut self, id: &str, text: &str) {
        let is_open = |channel: &&mut Channel| channel.lacks_dialled();
        if let Some(Channel { dialled, route: Some(route), .. }) = self.all.get_mut(id).filter(is_open) {
            route.number = text.into();
            *dialled = Some(text.into());
        }
    }

    /// The channel runs its `h` extension, which is no conversation.
    fn is_ending(&mut self, id: &str) {
        if let Some(channel) = self.all.get_mut(id) {
            channel.route.take_if(|route| route.is_over);
        }
    }

    pub fn route_mut(&mut self, id: &str) -> Option<&mut Route> {
        self.all.get_mut(id)?.route.as_mut()
    }
}
