//! Digits that a user presses in the client during a call.

use super::{Planner, Step, Steps};
use crate::csta::{ConnectionId, Failure, LocalState};
use crate::cti::asterisk::block::Action;
use crate::cti::asterisk::channels::End;

/// Duration of each digit.
const DIGIT_MS: u64 = 100;
const DIGITS_MAX: usize = 32;

impl Planner<'_> {
    /// Plays the digits to the other party. An application gets them as if the channel's party had pressed them.
    pub(super) fn digits(&self, call: &ConnectionId, characters: &str) -> Steps {
        let (leg, device_channel) = self.leg(call)?;
        if leg.call.local != LocalState::Connected {
            return Err(Failure::invalid_connection_state().into());
        }
        let is_digit = |c: char| c.is_ascii_digit() || matches!(c, '*' | '#' | 'A'..='D');
        if characters.is_empty() || characters.len() > DIGITS_MAX || !characters.chars().all(is_digit) {
            return Err(Failure::invalid_parameter_value().into());
        }
        let reach = self.channels.reach(device_channel);
        let (channel, is_received) = match reach.ends[..] {
            [End::Party(remote)] if !reach.has_room => (remote, false),
            [End::DialPlan(channel)] => (channel, true),
            _ => (device_channel, true),
        };
        let play = |digit: char| {
            let play =
                Action::new("PlayDTMF").with("Channel", &channel.id).with("Digit", digit.encode_utf8(&mut [0; 4]));
            let play = play.with("Duration", &DIGIT_MS.to_string());
            // Asterisk plays a digit to its end before it responds, but only queues a received one.
            match is_received {
                true => vec![Step::Send(vec![play.with("Receive", "true")]), Step::Pause(DIGIT_MS)],
                false => vec![Step::Send(vec![play])],
            }
        };
        Ok(characters.chars().flat_map(play).collect())
    }
}
