//! Reads from events whether a caller's number is withheld. Unlike `Getvar`, that works after the caller has hung up.
//!
//! Events have these values only if `channelvars` in manager.conf names them. `Newchannel` does not count, because
//! Asterisk may send it before it has applied the caller's privacy.

use super::Channels;
use crate::asterisk::block::Block;
use crate::asterisk::channel::{DialState, Presentation, given};

const OWN: &str = "CALLERID(num-pres)=";
const SENT: &str = "CONNECTEDLINE(num-pres)=";

/// Whether `channelvars` names both values. `event`: any event of a channel.
pub fn has_presentations(event: &Block) -> bool {
    reported(event, "ChanVariable", OWN).is_some() && reported(event, "ChanVariable", SENT).is_some()
}

fn reported(event: &Block, field: &str, prefix: &str) -> Option<Presentation> {
    for (key, text) in event.fields() {
        if key == field
            && let Some(value) = text.strip_prefix(prefix)
            && !value.is_empty()
        {
            return Some(Presentation::from_value(value));
        }
    }
    None
}

impl Channels {
    /// A party dials or hangs up, so the dial plan has decided on its own number.
    pub fn read_own_presentation(&mut self, event: &Block) {
        if let Some(channel) = self.all.get_mut(event.get("Uniqueid"))
            && channel.is_party()
            && !channel.is_called_line()
            && matches!(channel.presentation, Presentation::Unknown | Presentation::Requested(_))
            && let Some(presentation) = reported(event, "ChanVariable", OWN)
        {
            channel.presentation = presentation;
        }
    }

    /// Reads the presentation of the `number` that this event shows at the called phone `id`.
    pub(super) fn read_sent_presentation(&mut self, id: &str, number: &str, event: &Block, field: &str) {
        let Some(called) = self.all.get_mut(id) else { return };
        if !called.is_party() || called.is_called_line() || called.purpose().is_some() || given(number).is_empty() {
            return;
        }
        if let Some(dial) = &mut called.dial
            && dial.state == DialState::Pending
            && let Some(presentation) = reported(event, field, SENT)
        {
            dial.presentation = presentation;
        }
    }
}
