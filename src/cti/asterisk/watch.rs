//! Follows up on channel events without a service: asks for what no event reports, and ends what is left over.

use std::collections::{BTreeSet, HashSet};

use lyncpin_protocol::id::Timestamp;

use super::actions::{NORMAL_CLEARING, hang_up, mute, read_on};
use super::block::{Action, Block};
use super::channel::{Channel, ChannelId, DialState, Presentation, Stage};
use super::channels::Change;
use super::hold_channel::{self, RECALL_AFTER_MS};
use super::originated::{Purpose, hold_id};
use super::{AsteriskDriver, Output};

/// Delay of the first check of a channel, so that the events of one step can arrive.
const FIRST_CHECK_MS: u64 = 50;
/// Interval between two queries for the application that a channel runs.
const CHECK_EVERY_MS: u64 = 200;
/// If a hold still exists this long after the phone has resumed the call, no node serves the phone.
const UNSERVED_AFTER_MS: u64 = 500;

/// Prefixes of ActionIDs. The id of the channel follows.
const OWN_NUMBER: &str = "own-number";
const SENT_NUMBER: &str = "sent-number";
const DIALLED: &str = "dialled";
const APPLICATION: &str = "application";
pub const HOLDER: &str = "holder";
/// ActionID of actions whose response is ignored.
pub const UNANSWERED: &str = "tidy";

/// The channels to check later. Each is either due or being asked about.
#[derive(Debug, Default)]
pub struct Checks {
    due: BTreeSet<(Timestamp, ChannelId)>,
    open: HashSet<ChannelId>,
}

impl Checks {
    fn add(&mut self, id: &ChannelId, at: Timestamp) {
        if self.open.insert(id.clone()) {
            self.due.insert((at, id.clone()));
        }
    }

    /// Adds a check like `add`, but replaces an earlier time.
    fn postpone(&mut self, id: &ChannelId, at: Timestamp) {
        self.due.retain(|(_, other)| other != id);
        self.open.remove(id);
        self.add(id, at);
    }

    pub fn deadline(&self) -> Option<Timestamp> {
        self.due.first().map(|(at, _)| *at)
    }
}

pub fn query(query: Action, kind: &str, id: &str) -> Output {
    Output::Write(query.written(&format!("{kind}/{id}")))
}

fn act(action: Action) -> Output {
    Output::WriteToAct(action.written(UNANSWERED))
}

/// Whether only its application can show that the call is answered or has failed.
fn is_progress_hidden(channel: &Channel) -> bool {
    let Some(route) = &channel.route else { return false };
    route.is_open() && channel.bridge.is_none() && (channel.stage == Stage::Up || route.refusal.is_some())
}

/// Whether this channel exists only because Asterisk holds a call for a phone.
fn is_hold(channel: &Channel) -> bool {
    matches!(channel.purpose(), Some(Purpose::Holds(_)))
}

impl AsteriskDriver {
    pub(super) fn follow_up(
        &mut self,
        event: &str,
        block: &Block,
        change: &Change,
        now: Timestamp,
        out: &mut Vec<Output>,
    ) {
        for id in &change.channels {
            if matches!(event, "DialBegin" | "DialEnd" | "BridgeEnter" | "AttendedTransfer")
                || self.channels.get(id).is_some_and(|channel| channel.is_renamed)
            {
                self.request_presentation(id, now, out);
            }
            if event == "DialEnd" && self.channels.get(id).is_some_and(Channel::lacks_dialled) {
                out.push(query(read_on(id, "LYNCPIN_DIALLED"), DIALLED, id));
            }
            self.check_later(id, now);
        }

        if let "Unhold" | "Hangup" = event {
            self.interruptions.on_resume(&change.devices, &self.channels);
        }
        match event {
            "BridgeLeave" | "Hangup" => self.check_holds_later(change, now),
            "Unhold" => self.on_unhold(block.get("Uniqueid"), now, out),
            "DialEnd" if block.get("Uniqueid").is_empty() => out.extend(self.stop_forward(block)),
            "BridgeEnter" => {
                if let Some(Purpose::Replaces(replaced)) = Purpose::of(block.get("Uniqueid"))
                    && self.channels.get(replaced).is_some_and(Channel::is_hold_channel)
                {
                    out.push(act(hang_up(replaced, NORMAL_CLEARING)));
                }
            }
            "ParkedCall" => self.stand_ins.on_parked(block, now),
            _ => {}
        }
        if let Some((ended, _)) = &change.ended {
            self.clean_up_after(ended, now, out);
        }
    }

    /// A hold at one of the changed devices may have lost a party.
    fn check_holds_later(&mut self, change: &Change, now: Timestamp) {
        for device in &change.devices {
            for channel in self.channels.of_device(device) {
                if let Some(hold) = self.channels.hold_of(channel) {
                    self.checks.add(&hold.id, now.after_ms(FIRST_CHECK_MS));
                }
            }
        }
    }

    /// The phone's own key ends both holds. Ours outlasts its `Hold`, for which a bridge of three plays no music.
    fn on_unhold(&mut self, id: &str, now: Timestamp, out: &mut Vec<Output>) {
        let is_served = self.is_served(id);
        let Some(hold) = self.channels.get_mut(&hold_id(id)) else { return };
        hold.is_resumed = true;
        self.checks.postpone(&hold.id, now.after_ms(UNSERVED_AFTER_MS));
        if is_served {
            out.push(act(hang_up(&hold.name, NORMAL_CLEARING)));
        }
    }

    /// Ends what has existed only for a channel that has hung up.
    fn clean_up_after(&mut self, ended: &Channel, now: Timestamp, out: &mut Vec<Output>) {
        self.stand_ins.on_hangup(ended, now);
        self.interruptions.on_hangup(ended, &self.channels, now);

        // A kept call rings only after the phone has been idle for the whole time.
        if let Some(device) = ended.device() {
            for channel in self.channels.of_device(device) {
                if channel.is_hold_channel() {
                    self.checks.postpone(&channel.id, now.after_ms(RECALL_AFTER_MS));
                }
            }
        }

        if let Some(recall) = hold_channel::ringing_recall(ended, &self.channels) {
            out.push(act(hang_up(&recall.id, NORMAL_CLEARING)));
        }
        if let Some(hold) = self.channels.hold_of(ended) {
            out.push(act(hang_up(&hold.id, NORMAL_CLEARING)));
        }
        // Only the node that serves the phone does this. A late action of another one could undo the next hold.
        if let Some(Purpose::Holds(held)) = ended.purpose()
            && self.is_served(held)
        {
            out.push(act(mute(held, false)));
        }
    }

    /// Whether a session of this node monitors the device of the channel with this id.
    fn is_served(&self, id: &str) -> bool {
        self.channels.device_at(id).is_some_and(|device| self.monitors.is_served(device))
    }

    pub(super) fn check_later(&mut self, id: &ChannelId, now: Timestamp) {
        let Some(channel) = self.channels.get(id) else { return };
        if channel.is_hold_channel() {
            self.checks.add(id, now.after_ms(RECALL_AFTER_MS));
        } else if is_progress_hidden(channel) || is_hold(channel) {
            self.checks.add(id, now.after_ms(FIRST_CHECK_MS));
        }
    }

    /// Asks whether a party's number may be shown. For a ringing phone, it also asks about the number that it was sent.
    fn request_presentation(&mut self, id: &str, now: Timestamp, outputs: &mut Vec<Output>) {
        let Some(channel) = self.channels.get_mut(id) else { return };
        let is_prompt = matches!(channel.purpose(), Some(Purpose::Call(_))) && channel.stage < Stage::Up;
        if !channel.is_party() || channel.is_called_line() || is_prompt {
            return;
        }

        if channel.dialled.is_none()
            && let Some(dial) = &mut channel.dial
            && dial.state == DialState::Pending
            && dial.presentation == Presentation::Unknown
        {
            dial.presentation = Presentation::Requested(now);
            outputs.push(query(read_on(&channel.name, "CONNECTEDLINE(num-pres)"), SENT_NUMBER, id));
        }
        if channel.presentation == Presentation::Unknown {
            channel.presentation = Presentation::Requested(now);
            outputs.push(query(read_on(&channel.name, "CALLERID(num-pres)"), OWN_NUMBER, id));
        }
    }

    /// A phone that forwards its calls has redirected the call from its own client. With `redirect_method = uri_core`,
    /// Asterisk has called the new address already.
    fn stop_forward(&self, block: &Block) -> Option<Output> {
        if !block.get("Forward").starts_with("PJSIP/") {
            return None;
        }
        let forwarder = self.channels.get(block.get("DestUniqueid"))?;
        let (Some(_), Some(device)) = (forwarder.purpose(), forwarder.device()) else { return None };

        let mut newest = None;
        for other in self.channels.of_device(device) {
            if other.purpose().is_none() && other.dial_is(DialState::Pending) && !other.is_attached() {
                newest = Some(other);
            }
        }
        Some(act(hang_up(&newest?.id, NORMAL_CLEARING)))
    }

    pub(super) fn check_channels(&mut self, now: Timestamp, outputs: &mut Vec<Output>) {
        outputs.extend(self.stand_ins.tick(&mut self.channels, now).into_iter().map(act));
        while self.checks.deadline().is_some_and(|at| at <= now) {
            let Some((_, id)) = self.checks.due.pop_first() else { return };
            match self.channels.get(&id) {
                // A phone that is not registered causes no event, so the check is repeated.
                Some(kept) if kept.is_hold_channel() => {
                    outputs.extend(hold_channel::recall(kept, &self.channels).into_iter().map(act));
                    self.checks.postpone(&id, now.after_ms(RECALL_AFTER_MS));
                    continue;
                }
                Some(channel) if is_progress_hidden(channel) => {
                    outputs.push(query(Action::new("Status").with("Channel", &channel.name), APPLICATION, &id));
                    continue;
                }
                // The next hold has the same id, but another name.
                Some(hold) if hold.is_resumed => {
                    outputs.push(act(hang_up(&hold.name, NORMAL_CLEARING)));
                    if let Some(Purpose::Holds(held)) = hold.purpose() {
                        outputs.push(act(mute(held, false)));
                    }
                }
                Some(hold) if self.is_left_over(hold) => outputs.push(act(hang_up(&id, NORMAL_CLEARING))),
                _ => {}
            }
            self.checks.open.remove(&id);
        }
    }

    /// Whether a hold has lost one of its parties. Its channel would keep the other one connected.
    fn is_left_over(&self, hold: &Channel) -> bool {
        let Some(Purpose::Holds(held)) = hold.purpose() else { return false };
        let Some(channel) = self.channels.get(held) else { return true };
        let channel = self.channels.stand_in(channel);
        hold.bridge.is_some() && (channel.bridge != hold.bridge || self.channels.bridged_with(channel).all(is_hold))
    }

    /// Handles an answer to a query about a channel. `None`: it is none, or it changes nothing.
    pub(super) fn channel_answered(&mut self, kind: &str, id: &str, block: &Block, now: Timestamp) -> Option<Change> {
        // The channel has ended meanwhile. If not, its number stays hidden.
        let is_error = block.get("Response") == "Error";
        let presentation = if is_error { Presentation::Unknown } else { Presentation::from_value(block.get("Value")) };
        let is_row = block.get("Event") == "Status";
        if kind == APPLICATION && (is_row || is_error) {
            self.checks.open.remove(id);
        }
        let change = self.channels.change(&[id], |channels| match (kind, channels.get_mut(id)) {
            (OWN_NUMBER, Some(channel)) if channel.presentation != Presentation::Withheld => {
                channel.presentation = presentation;
            }
            (SENT_NUMBER, Some(Channel { dial: Some(dial), .. })) => dial.presentation = presentation,
            (DIALLED, Some(_)) if !is_error => channels.set_dialled(id, block.get("Value")),
            (HOLDER, Some(channel)) => channel.is_held |= block.get("Value") == "1",
            (APPLICATION, Some(_)) if is_row => channels.follow_application(id, block, now),
            _ => {}
        });
        // While it dials, events report the progress.
        let channel = self.channels.get(id)?;
        let is_dialling = self.channels.called_by(channel).any(|called| called.dial_is(DialState::Pending));
        if kind == APPLICATION && is_row && is_progress_hidden(channel) && !is_dialling {
            self.checks.add(&channel.id, now.after_ms(CHECK_EVERY_MS));
        }
        Some(change)
    }
}
