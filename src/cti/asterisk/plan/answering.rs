//! Answering. A phone with remote control gets a NOTIFY inside the call. Any other phone is called a second time, and
//! picks up its own ringing call as with a pickup key. So `Dial` and `Queue` get their answer, or a colleague was first.

use lyncpin_config::SideEffect;
use lyncpin_core::numbers::party::unmarked;
use lyncpin_protocol::csta::{ConnectionId, DeviceRef, Failure, LocalState};

use super::{Goal, Planner, Step, Steps, fallback};
use crate::asterisk::actions::{NORMAL_CLEARING, hang_up};
use crate::asterisk::block::Action;
use crate::asterisk::channel::{Channel, ChannelId, DialState, Presentation, Stage};
use crate::asterisk::examination::Module;
use crate::asterisk::job::STEP_TIMEOUT_MS;
use crate::asterisk::originated::replacement_id;
use crate::asterisk::party::number;
use crate::asterisk::view::{Leg, view};

/// `event`: `talk` answers a ringing call and resumes a held one, `hold` holds it.
pub(super) fn notify(channel: &Channel, event: &str) -> Action {
    Action::new("PJSIPNotify").with("Channel", &channel.id).with("Variable", &format!("Event={event}"))
}

impl Planner<'_> {
    pub(super) fn answer(&self, call: &ConnectionId) -> Steps {
        let (leg, _) = self.leg(call)?;
        let rings = |channel: &&Channel| channel.stage < Stage::Up && channel.dial_is(DialState::Pending);
        let ringing = self.preferred(self.channels_of(call).filter(rings).collect())?;
        let Some(device_channel) = ringing else { return Err(Failure::no_call_to_answer().into()) };

        let by_asterisk = match leg.call.local {
            LocalState::Alerting => fallback(self.pick_up(&leg, device_channel, &call.device))?,
            LocalState::Initiated => Err(Failure::request_incompatible_with_device().into()),
            _ => return Err(Failure::no_call_to_answer().into()),
        };
        let answer = if self.obeys(device_channel)? {
            vec![Step::Command(notify(device_channel, "talk"), Goal::Up(device_channel.id.clone()), by_asterisk)]
        } else {
            by_asterisk?
        };

        // The phone's active call is put on hold first.
        let mut steps = Vec::new();
        for (id, other) in view(self.channels, &call.device, self.now).legs {
            if other.call.local == LocalState::Connected {
                steps.extend(self.hold(&ConnectionId::new(id, call.device.as_str()))?);
            }
        }
        Ok([steps, answer].concat())
    }

    fn pick_up(&self, leg: &Leg, channel: &Channel, device: &str) -> Steps {
        self.allowed(SideEffect::Answer)?;
        self.loaded(Module::Pickup)?;
        let originate = self.with_codecs_of(channel, self.call_phone(device, Some(channel), true)?)?;
        Ok(second_call(
            originate.with("Application", "PickupChan").with("Data", &channel.name),
            channel,
            &leg.call.calling,
        ))
    }
}

/// Completes a call to the phone of `channel` that takes the place of that channel. `presented`: the other party.
pub(super) fn second_call(originate: Action, channel: &Channel, presented: &DeviceRef) -> Vec<Step> {
    let id: ChannelId = replacement_id(&channel.id).into();
    let mut originate = originate.with("Timeout", &STEP_TIMEOUT_MS.to_string()).with("ChannelId", &id);
    if let Some(number) = presented.as_device().map(unmarked).and_then(number) {
        originate = originate.with("Variable", &format!("CONNECTEDLINE(num,i)={number}"));
    }
    if channel.presentation == Presentation::Withheld {
        originate = originate.with("Variable", "CALLERID(num-pres)=prohib");
    }
    vec![
        Step::Send(vec![originate]),
        Step::OnFailure(vec![hang_up(&id, NORMAL_CLEARING)]),
        Step::Until(Goal::Begun(id.clone())),
        Step::Until(Goal::Replaced(id)),
        Step::OnFailure(Vec::new()),
    ]
}
