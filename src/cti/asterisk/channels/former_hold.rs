//! Calls that a node of an earlier release holds, so that they can be resumed after an upgrade.
//!
//! That release takes both channels out of their bridge. The other party is parked in the extension `hold` of the
//! run-time context, and the user's channel waits. Only their `Linkedid` connects them.

use lyncpin_proto::id::Moment;

use super::Channels;
use crate::asterisk::block::Block;
use crate::asterisk::channel::{Channel, Stage};
use crate::asterisk::dial_plan::CONTEXT;

impl Channels {
    pub(super) fn note_if_parked(&mut self, block: &Block) {
        if block.get("Context") == CONTEXT
            && block.get("Exten") == "hold"
            && let Some(parked) = self.all.get(block.get("Uniqueid")).filter(|parked| parked.bridge.is_none())
        {
            self.parked.insert(parked.id.clone());
        }
    }

    /// The channel enters a bridge. If it was parked, the one that waits for it is alone from now on.
    pub(super) fn unpark(&mut self, id: &str, now: Moment) {
        let waiting = self.get(id).and_then(|parked| self.held_with(parked)).map(|channel| channel.id.clone());
        if self.parked.remove(id)
            && let Some(channel) = waiting.and_then(|channel| self.all.get_mut(&channel))
        {
            channel.moved_at = Some(now);
        }
    }

    /// The channel that is parked for this one.
    pub fn parked_by(&self, channel: &Channel) -> Option<&Channel> {
        self.parked.iter().filter_map(|id| self.all.get(id)).find(|parked| waits_for(channel, parked))
    }

    /// The other end of such a call.
    pub(super) fn held_with(&self, channel: &Channel) -> Option<&Channel> {
        if !self.parked.contains(&channel.id) {
            return self.parked_by(channel);
        }
        self.all
            .values()
            .filter(|device_channel| waits_for(device_channel, channel))
            .min_by_key(|device_channel| &device_channel.id)
    }
}

fn waits_for(channel: &Channel, parked: &Channel) -> bool {
    channel.id != parked.id
        && channel.is_party()
        && channel.stage == Stage::Up
        && channel.bridge.is_none()
        && channel.linked == parked.linked
}
