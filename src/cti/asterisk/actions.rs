//! Actions that several parts of the driver send.
//!
//! `Bridge`, `BridgeAdd` and `PickupChan` accept the beginning of a name or an id. They get the channel's name, which
//! ends in a counter of fixed width and so is not the beginning of another one.

use super::block::Action;
use super::channel::Channel;

pub const NORMAL_CLEARING: u16 = 16;

/// `cause`: Q.850.
pub fn hang_up(id: &str, cause: u16) -> Action {
    Action::new("Hangup").with("Channel", id).with("Cause", &cause.to_string())
}

/// Reads a function that needs no channel.
pub fn read(function: &str) -> Action {
    Action::new("Getvar").with("Variable", function)
}

pub fn read_on(id: &str, variable: &str) -> Action {
    Action::new("Getvar").with("Channel", id).with("Variable", variable)
}

pub fn set_on(id: &str, variable: &str, value: &str) -> Action {
    Action::new("Setvar").with("Channel", id).with("Variable", variable).with("Value", value)
}

/// The function `DB` is closed to the manager interface.
pub fn read_database(family: &str, key: &str) -> Action {
    Action::new("DBGet").with("Family", family).with("Key", key)
}

/// Drops the channel's sound in both directions, before any recording gets it.
pub fn mute(id: &str, is_on: bool) -> Action {
    Action::new("MuteAudio")
        .with("Channel", id)
        .with("Direction", "all")
        .with("State", if is_on { "on" } else { "off" })
}

/// Moves two channels into a new bridge.
pub fn bridge(one: &Channel, other: &Channel) -> Action {
    Action::new("Bridge").with("Channel1", &one.name).with("Channel2", &other.name)
}
