//! Digits that a user presses in the client during a call.

use lyncpin_proto::csta::{ConnectionId, Failure, LocalState};

use super::{Planner, Step, Steps};
use crate::asterisk::block::Action;

/// Duration of each digit.
const DIGIT_MS: u64 = 100;
const DIGITS_MAX: usize = 32;

impl Planner<'_> {
    /// Asterisk receives the digits on the user's own channel, as from the phone's keys. So they reach a prompt that
    /// runs before the call is connected. To send them on another channel is unsafe: `PlayDTMF` then calls the channel
    /// driver without a lock, also if the channel has just ended.
    pub(super) fn digits(&self, call: &ConnectionId, characters: &str) -> Steps {
        let (leg, channel) = self.leg(call)?;
        if leg.call.local != LocalState::Connected {
            return Err(Failure::invalid_connection_state().into());
        }
        let is_digit = |c: char| c.is_ascii_digit() || matches!(c, '*' | '#' | 'A'..='D');
        if characters.is_empty() || characters.len() > DIGITS_MAX || !characters.chars().all(is_digit) {
            return Err(Failure::invalid_parameter_value().into());
        }
        let play = |digit: char| {
            let play = Action::new("PlayDTMF").with("Channel", &channel.id).with("Digit", &digit.to_string());
            let play = play.with("Duration", &DIGIT_MS.to_string()).with("Receive", "true");
            // Asterisk only queues the digit.
            [Step::Send(vec![play]), Step::Pause(DIGIT_MS)]
        };
        Ok(characters.chars().flat_map(play).collect())
    }
}
