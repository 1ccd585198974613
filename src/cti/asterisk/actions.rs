//! Actions that several parts of the driver send.
//!
//! `Bridge`, `BridgeAdd` and `PickupChan` accept the beginning of a name or an id. They get the channel's name, which
//! ends in a counter of fixed width and so is not the beginning of another one.

use super::block::Action;
use super::channel::Channel;

pub const NORMAL_CLEARING: u16 = 16;

/// The variable that `MixMonitor` sets on the channel that it records. No other channel inherits it.
pub const RECORDING: &str = "MIXMONITOR_FILENAME";

pub const NO_EXTENSION: &str = "Extension does not exist.";
pub const NO_MODULE: &str = "Module not loaded";
/// Messages of refusals that answer [`look_up`] and [`check_module`].
pub const ANSWERS: [&str; 3] = [NO_EXTENSION, "Originate failed", NO_MODULE];

/// `cause`: Q.850.
pub fn hang_up(id: &str, cause: u16) -> Action {
    Action::new("Hangup").with("Channel", id).with("Cause", &cause.to_string())
}

/// Asks whether the context has an extension for this number and caller ID. If not, the answer is [`NO_EXTENSION`].
///
/// `Originate` looks the number up as for a phone's INVITE. It then fails without a channel, an event or a log line,
/// because the technology `Surrogate` cannot call. With an application, it does not run the extension `failed` either.
/// `DIALPLAN_EXISTS` is no alternative: with a number it evaluates an `eswitch` on a dummy channel, which can crash Asterisk.
pub fn look_up(context: &str, number: &str, caller_id: &str) -> Action {
    look_up_step(context, number, "1", caller_id)
}

/// Asks like [`look_up`] whether that extension has this step.
pub fn look_up_step(context: &str, number: &str, priority: &str, caller_id: &str) -> Action {
    let originate = Action::new("Originate").with("Channel", "Surrogate/lyncpin").with("Application", "NoOp");
    originate.with("Context", context).with("Exten", number).with("Priority", priority).with("CallerID", caller_id)
}

pub fn check_module(file: &str) -> Action {
    Action::new("ModuleCheck").with("Module", file)
}

/// Reads a function on a dummy channel, which has no technology. The function must not use its channel.
pub fn read(function: &str) -> Action {
    Action::new("Getvar").with("Variable", function)
}

/// `channel`: its name or its id. Asterisk finds a name in a hash table, but an id only by locking each channel in turn.
/// So a query that is asked in every call uses the name.
pub fn read_on(channel: &str, variable: &str) -> Action {
    Action::new("Getvar").with("Channel", channel).with("Variable", variable)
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
