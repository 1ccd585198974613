//! The channels that the gateway opens. Their ids state their purpose, so every node recognises them.

use lyncpin_protocol::sip::transaction::fingerprint;

const CALL: &str = "lyncpin-";
const REPLACEMENT: &str = "lyncpin-for-";
const HOLD: &str = "lyncpin-hold-";
const JOIN: &str = "lyncpin-join-";
const BRIEF: &str = "lyncpin-brief-";
/// Follows another channel's id. Asterisk refuses an id that is the beginning of one in use.
const END: char = '~';
/// Follows the text of a correlator, and precedes the fingerprint of the call that this one interrupts.
const INTERRUPTS: char = '_';
/// Asterisk appends this to the id of a Local channel for its second half.
const SECOND_HALF: &str = ";2";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose<'a> {
    /// A call from the client, with the text of its correlator. Asterisk calls the phone first.
    Call(&'a str),
    /// A second call to a phone, which takes the place of the channel with this id.
    Replaces(&'a str),
    /// Exists while Asterisk holds the call of the channel with this id, and plays the music.
    Holds(&'a str),
    /// Connects the bridges of two calls.
    Joins,
    /// The other half of such a Local channel, or one that ends in a moment.
    Other,
}

impl<'a> Purpose<'a> {
    /// `None`: the gateway has not opened this channel.
    pub fn of(id: &'a str) -> Option<Self> {
        let intent = id.strip_prefix(CALL)?;
        Some(if id.ends_with(SECOND_HALF) || id.starts_with(BRIEF) {
            Self::Other
        } else if let Some(replaced) = id.strip_prefix(REPLACEMENT) {
            let replaced = replaced.trim_suffix(END);
            Self::Replaces(if replaced.ends_with(END) { id.trim_suffix(END) } else { replaced })
        } else if let Some(held) = id.strip_prefix(HOLD) {
            Self::Holds(held.trim_suffix(END))
        } else if id.starts_with(JOIN) {
            Self::Joins
        } else {
            Self::Call(intent.split(INTERRUPTS).next().unwrap_or(intent))
        })
    }
}

/// `interrupted`: the call that is to be resumed when this one ends.
pub fn call_id(intent: &str, interrupted: Option<&str>) -> String {
    format!("{CALL}{intent}{}", interrupted.map(mark_of).unwrap_or_default())
}

pub fn interrupts(call: &str, interrupted: &str) -> bool {
    call.starts_with(CALL) && call.ends_with(&mark_of(interrupted))
}

/// It has a fixed length, because the interrupted call may have a mark too.
fn mark_of(interrupted: &str) -> String {
    format!("{INTERRUPTS}{:08x}", fingerprint(interrupted.as_bytes()) as u32)
}

/// A further replacement adds only one character, because Asterisk cuts an id after 149.
pub fn replacement_id(replaced: &str) -> String {
    format!("{REPLACEMENT}{}{END}", replaced.trim_prefix(REPLACEMENT))
}

pub fn hold_id(held: &str) -> String {
    format!("{HOLD}{held}{END}")
}

pub fn join_id(host: &str, added: &str) -> String {
    format!("{JOIN}{host}{END}{added}{END}")
}

pub fn is_join_of(host: &str, id: &str) -> bool {
    id.starts_with(&format!("{JOIN}{host}{END}"))
}

pub fn check_id(mark: u64) -> String {
    format!("{BRIEF}{mark}{END}")
}

pub fn hang_up_id(ended: &str) -> String {
    format!("{BRIEF}{ended}{END}")
}

pub fn second_half(id: &str) -> String {
    format!("{id}{SECOND_HALF}")
}

/// The id of the first channel in a chain of replacements.
pub fn original(id: &str) -> &str {
    id.trim_prefix(REPLACEMENT).trim_end_matches(END)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_replacement_names_the_channel_before_it() {
        for first in ["1767.42", "lyncpin-a1"] {
            let mut replaced = first.to_owned();
            for _ in 0..5 {
                let id = replacement_id(&replaced);
                assert_eq!((Purpose::of(&id), original(&id)), (Some(Purpose::Replaces(&replaced)), original(first)));
                replaced = id;
            }
        }
        assert_eq!(replacement_id(&replacement_id("1767.42")), "lyncpin-for-1767.42~~");
    }
}
