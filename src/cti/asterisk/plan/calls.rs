//! Clearing.

use lyncpin_proto::csta::{ConnectionId, LocalState};

use super::{Goal, Planned, Planner, Step, Steps};
use crate::asterisk::actions::{NORMAL_CLEARING, hang_up, read_on};
use crate::asterisk::channel::Channel;
use crate::asterisk::dial_plan::local_pair;
use crate::asterisk::originated::{hang_up_id, is_join_of};
use crate::asterisk::route::USER_BUSY;

impl<'a> Planner<'a> {
    /// The channels of a call at its device. It may ring at several contacts.
    pub(super) fn channels_of(&self, call: &ConnectionId) -> impl Iterator<Item = &'a Channel> {
        self.channels.of_device(&call.device).filter(|channel| *channel.call == *call.call)
    }

    pub(super) fn clear(&self, call: &ConnectionId) -> Steps {
        let (leg, channel) = self.leg(call)?;
        if leg.call.local == LocalState::Alerting {
            // With the cause "busy", the caller's dial plan continues as if the phone had refused.
            return Ok(end(self.channels_of(call), USER_BUSY));
        }
        let steps = end(self.channels_of(call), NORMAL_CLEARING);
        if channel.dialled.is_some() || !self.is_queue_member(channel)? {
            return Ok(steps);
        }
        // A queue does not notice the action `Hangup`, and would log that the caller has hung up.
        let (writes, originate) = local_pair(
            &hang_up_id(&channel.id),
            ("SoftHangup", &channel.name),
            "brief",
            &[("Answer", ""), ("Wait", "2")],
        );
        Ok(vec![Step::Try(writes), Step::Command(originate, Goal::Ended(channel.id.clone()), Ok(steps))])
    }

    /// Whether a queue has called this channel directly, without a Local pair.
    pub(super) fn is_queue_member(&self, channel: &Channel) -> Planned<bool> {
        Ok(self.query([read_on(&channel.id, "CHANNEL(appname)")])? == ["AppQueue"])
    }

    /// Only the host of a conference ends it for all. In every other call the phone could only leave.
    pub(super) fn clear_all(&self, call: &ConnectionId) -> Steps {
        let (_, channel) = self.leg(call)?;
        let far_ends = self.channels.far_ends(channel);
        let is_host =
            !far_ends.has_room && self.channels.bridged_with(channel).any(|member| is_join_of(&channel.id, &member.id));
        let others = far_ends.parties().filter(|_| is_host).map(|party| hang_up(&party.id, NORMAL_CLEARING));
        Ok([vec![Step::Try(others.collect())], self.clear(call)?].concat())
    }
}

/// Hangs up these channels and waits for their ends. One that ends by itself meanwhile is no failure.
pub(super) fn end<'a>(channels: impl IntoIterator<Item = &'a Channel>, cause: u16) -> Vec<Step> {
    let ended = |channel: &Channel| (hang_up(&channel.id, cause), Step::Until(Goal::Ended(channel.id.clone())));
    let (actions, ends): (Vec<_>, Vec<_>) = channels.into_iter().map(ended).unzip();
    [vec![Step::Try(actions)], ends].concat()
}
