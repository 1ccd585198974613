//! Two calls at a phone that has call waiting off. A [`hold_channel`] has the held one.

use lyncpin_proto::config::SideEffect;
use lyncpin_proto::csta::{ConnectionId, LocalState};

use super::calls::end;
use super::{Planner, Step, Steps};
use crate::asterisk::actions::NORMAL_CLEARING;
use crate::asterisk::channel::{Channel, Stage};
use crate::asterisk::hold_channel;
use crate::asterisk::refusal::Refusal;
use crate::asterisk::view::Leg;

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
