//! Answering, holding, clearing, digits.
//!
//! A phone that supports commands gets a NOTIFY inside the call. For other phones Asterisk does the work. To
//! answer, it calls the phone a second time and connects that channel in place of the ringing one. To hold,
//! it takes both ends out of their bridge.

use std::sync::Arc;

use super::{Goal, Planner, Step, Steps, is_connected, picking_up, set};
use crate::csta::{ConnectionId, Failure, LocalState};
use crate::cti::asterisk::CONTEXT;
use crate::cti::asterisk::block::Action;
use crate::cti::asterisk::channel::{Channel, IN_PLACE_OF, MUSIC, SILENCE, Stage};
use crate::cti::asterisk::view::Leg;

/// Channel variable: the channel to connect with.
pub(super) const PEER: &str = "LYNCPIN_PEER";
pub(super) const CONNECT: &str = "connect";
/// Channel variable: the other end of a call that Asterisk holds. When one end hangs up, the dial plan also
/// ends the other. The driver does the same, because the context may be lost; but the driver may be
/// disconnected.
const HELD_WITH: &str = "LYNCPIN_HELD";
/// Duration of each digit. Asterisk reads the next action after it.
const DIGIT_MS: u64 = 100;
pub const DIGITS_MAX: usize = 32;

fn notify(channel: &Channel, event: &str) -> Step {
    let variable = format!("Event={event}");
    Step::Ask(Action::new("PJSIPNotify").with("Channel", &channel.id).with("Variable", &variable))
}

/// Writes an extension of the run-time context. A reload of the dial plan deletes that context, so it is
/// written before each use.
fn extension(name: &str, application: &str, data: &str) -> Action {
    let add =
        Action::new("DialplanExtensionAdd").with("Context", CONTEXT).with("Extension", name).with("Priority", "1");
    add.with("Application", application).with("ApplicationData", data).with("Replace", "yes")
}

/// Writes the extension that moves a channel into the bridge of the channel in its variable [`PEER`].
pub(super) fn adding() -> Step {
    Step::Ask(extension("add", "BridgeAdd", &format!("${{{PEER}}}")))
}

/// Writes the extension that connects a channel with the one in its variable [`PEER`]. Both end with the
/// call. After the action `Bridge` the caller would continue in the dial plan, for example to voicemail.
pub(super) fn connecting() -> Step {
    Step::Ask(extension(CONNECT, "Bridge", &format!("${{{PEER}}},x")))
}

pub(super) fn bridge(one: &Channel, other: &Channel) -> Step {
    Step::Ask(Action::new("Bridge").with("Channel1", &one.id).with("Channel2", &other.id))
}

/// Waits until both ends are in a bridge. Asterisk reports a call as answered a moment before that, and refuses
/// to transfer it until then. A call that rings or that Asterisk holds has no bridge.
pub(super) fn settled(own: &Channel, far: &Channel) -> Vec<Step> {
    if far.stage == Stage::Ringing || own.is_parked || far.is_parked {
        return Vec::new();
    }
    [own, far].map(|channel| Step::Until(Goal::Bridged(channel.id.clone()))).into()
}

pub fn hang_up(channel: &Channel) -> Action {
    Action::new("Hangup").with("Channel", &channel.id)
}

impl Planner<'_> {
    pub(super) fn answer(&self, call: &ConnectionId) -> Steps {
        let leg = self.leg(call)?;
        let own = self.own(&leg)?;
        let takes_talk_events = self.phones.takes_talk_events(&call.device);
        let answer = match leg.call.local {
            LocalState::Alerting => self.answer_for(&leg, own, &call.device)?,
            LocalState::Initiated if takes_talk_events => Vec::new(),
            LocalState::Initiated => return Err(Failure::request_incompatible_with_device()),
            _ => return Err(Failure::no_call_to_answer()),
        };
        let active = self.legs(&call.device).into_iter().find(|(id, leg)| *id != call.call && is_connected(leg));
        let mut steps = match active {
            Some((id, _)) => self.hold(&ConnectionId::new(id, call.device.as_str()))?,
            None => Vec::new(),
        };
        if takes_talk_events {
            steps.extend([notify(own, "talk"), Step::Obeyed(Goal::Up(own.id.clone()), answer)]);
        } else {
            steps.extend(answer);
        }
        Ok(steps)
    }

    /// Calls the phone a second time so that it answers by itself, and connects the caller to that channel.
    fn answer_for(&self, leg: &Leg, own: &Channel, device: &str) -> Steps {
        let caller = self.far(leg)?;
        let id: Arc<str> = format!("{IN_PLACE_OF}{}", own.id).into();
        let originate = Action::new("Originate")
            .with("Channel", &format!("PJSIP/{device}"))
            .with("Context", CONTEXT)
            .with("Exten", CONNECT)
            .with("Priority", "1")
            .with("Variable", &format!("{PEER}={}", caller.id))
            .with("CallerID", &format!("<{}>", caller.shown()))
            .with("Timeout", "3000")
            .with("Async", "true")
            .with("ChannelId", &id);
        Ok(vec![
            connecting(),
            Step::Ask(picking_up(originate)),
            Step::Until(Goal::Begun(id.clone())),
            Step::Until(Goal::Bridged(id)),
        ])
    }

    /// Holds the call before another one starts, unless it is held already.
    pub(super) fn hold_if_active(&self, call: &ConnectionId) -> Steps {
        if self.leg(call)?.call.local == LocalState::Hold { Ok(Vec::new()) } else { self.hold(call) }
    }

    pub(super) fn hold(&self, call: &ConnectionId) -> Steps {
        let leg = self.leg(call)?;
        if !is_connected(&leg) || leg.far.is_empty() {
            return Err(Failure::invalid_connection_state());
        }
        let own = self.own(&leg)?;
        if !self.phones.takes_talk_events(&call.device) {
            return self.hold_for(&leg, own);
        }
        let otherwise = self.hold_for(&leg, own).unwrap_or_default();
        Ok(vec![notify(own, "hold"), Step::Obeyed(Goal::Held(own.id.clone()), otherwise)])
    }

    fn hold_for(&self, leg: &Leg, own: &Channel) -> Steps {
        let far = self.far(leg)?;
        if far.stage == Stage::Ringing {
            return Err(Failure::invalid_connection_state());
        }
        let redirect = Action::new("Redirect")
            .with("Channel", &far.id)
            .with("Context", CONTEXT)
            .with("Exten", MUSIC)
            .with("Priority", "1")
            .with("ExtraChannel", &own.id)
            .with("ExtraContext", CONTEXT)
            .with("ExtraExten", SILENCE)
            .with("ExtraPriority", "1");
        let end_other = format!("$[${{LEN(${{{HELD_WITH}}})}} > 0]?SoftHangup(${{{HELD_WITH}}})");
        let mut steps = settled(own, far);
        steps.extend([
            Step::Ask(extension(MUSIC, "MusicOnHold", "")),
            Step::Ask(extension(SILENCE, "Wait", "86400")),
            Step::Ask(extension("h", "ExecIf", &end_other)),
            Step::Ask(set(&own.id, HELD_WITH, &far.name)),
            Step::Ask(set(&far.id, HELD_WITH, &own.name)),
            Step::Ask(redirect),
            Step::Until(Goal::Parked(far.id.clone())),
        ]);
        Ok(steps)
    }

    /// Separates both ends of a call that Asterisk holds: neither ends with the other any more.
    pub(super) fn part(&self, leg: &Leg) -> Vec<Step> {
        let far = leg.far.iter().filter_map(|far| self.channels.get(far)).filter(|far| far.is_parked);
        far.flat_map(|far| [set(&far.id, HELD_WITH, ""), set(&leg.own, HELD_WITH, "")]).map(Step::Try).collect()
    }

    pub(super) fn retrieve(&self, call: &ConnectionId) -> Steps {
        let leg = self.leg(call)?;
        if leg.call.local != LocalState::Hold {
            return Err(Failure::no_held_call());
        }
        let own = self.own(&leg)?;
        if own.is_held {
            // The phone itself holds the call, so only the phone can resume it.
            let takes_talk_events = self.phones.takes_talk_events(&call.device);
            let resume = vec![notify(own, "talk"), Step::Obeyed(Goal::Resumed(own.id.clone()), Vec::new())];
            return if takes_talk_events { Ok(resume) } else { Err(Failure::request_incompatible_with_device()) };
        }
        let far = self.far(&leg)?;
        let mut steps = self.part(&leg);
        steps.extend([bridge(far, own), Step::Until(Goal::Bridged(own.id.clone()))]);
        Ok(steps)
    }

    pub(super) fn clear(&self, call: &ConnectionId) -> Steps {
        let leg = self.leg(call)?;
        let own = self.own(&leg)?;
        // Cause 17 (busy): the caller's dial plan continues as if the phone had refused.
        let is_refusing = leg.call.local == LocalState::Alerting;
        let hang_up = hang_up(own).with("Cause", if is_refusing { "17" } else { "16" });
        Ok(vec![Step::Ask(hang_up), Step::Until(Goal::Ended(own.id.clone()))])
    }

    pub(super) fn clear_all(&self, call: &ConnectionId) -> Steps {
        let leg = self.leg(call)?;
        let own = self.own(&leg)?;
        let far = leg.far.iter().filter_map(|far| self.channels.get(far));
        let mut steps: Vec<Step> = far.map(|far| Step::Try(hang_up(far))).collect();
        steps.extend([Step::Try(hang_up(own)), Step::Until(Goal::Ended(own.id.clone()))]);
        Ok(steps)
    }

    /// Plays the digits to the other party. On the user's own channel, the user would hear them.
    pub(super) fn digits(&self, call: &ConnectionId, characters: &str) -> Steps {
        let leg = self.leg(call)?;
        if !is_connected(&leg) {
            return Err(Failure::invalid_connection_state());
        }
        let is_digit = |c: char| c.is_ascii_digit() || matches!(c, '*' | '#' | 'A'..='D');
        if characters.is_empty() || characters.len() > DIGITS_MAX || !characters.chars().all(is_digit) {
            return Err(Failure::invalid_parameter_value());
        }
        let far = self.far(&leg)?;
        let play = |digit: char| {
            let play = Action::new("PlayDTMF").with("Channel", &far.id).with("Digit", digit.encode_utf8(&mut [0; 4]));
            Step::Ask(play.with("Duration", &DIGIT_MS.to_string()))
        };
        Ok(characters.chars().map(play).collect())
    }
}
