//! The gateway's own context in the dial plan, the channels that run in it, and the check of `dial_context`.
//!
//! Only channels that the gateway has opened enter this context. A reload of the dial plan deletes it, so each
//! extension is written before each use.

use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_protocol::id::Timestamp;

use super::Output;
use super::actions::read;
use super::block::Action;

pub const CONTEXT: &str = "lyncpin";
pub const NO_RECORD: &str = "CDR_PROP(disable)=1";
/// A forwarding in the phone's own menu leads into a context that does not exist.
pub const NO_FORWARDING: &str = "FORWARD_CONTEXT=lyncpin-no-forwarding";

/// Writes an extension. Each step is an application with its arguments.
pub fn extension(name: &str, steps: &[(&str, &str)]) -> Vec<Action> {
    let write = |(priority, (application, data)): (u32, &(&str, &str))| {
        let add = Action::new("DialplanExtensionAdd").with("Context", CONTEXT).with("Extension", name);
        let add = add.with("Priority", &priority.to_string()).with("Application", application);
        add.with("ApplicationData", data).with("Replace", "yes")
    };
    (1..).zip(steps).map(write).collect()
}

pub fn local_channel(extension: &str) -> String {
    format!("Local/{extension}@{CONTEXT}/n")
}

fn open(id: &str, extension: &str) -> Action {
    Action::new("Originate").with("Channel", &local_channel(extension)).with("Async", "true").with("ChannelId", id)
}

/// Opens a Local pair that carries no conversation and has no call record. Its first half runs `application`, its
/// second half the `steps`. Returns the actions that write the extension `name`, and the `Originate`.
pub fn local_pair(id: &str, application: (&str, &str), name: &str, steps: &[(&str, &str)]) -> (Vec<Action>, Action) {
    let originate = open(id, name).with("Application", application.0).with("Data", application.1);
    (extension(name, &[&[("Set", NO_RECORD)], steps].concat()), originate.with("Variable", NO_RECORD))
}

/// Lets an originated channel enter the bridge of the channel with this name. It runs an extension for that: a
/// channel that only runs an application is hung up if it is transferred later.
pub fn entering(originate: Action, channel: &str) -> (Vec<Action>, Action) {
    let originate = originate.with("Context", CONTEXT).with("Exten", "enter").with("Priority", "1");
    let writes = extension("enter", &[("BridgeAdd", "${LYNCPIN_HOST}")]);
    (writes, originate.with("Variable", &format!("LYNCPIN_HOST={channel}")))
}

/// Lets an originated channel take the channel with this name into a new bridge. That channel stays in its
/// application, and with the option `x` it does not continue in the dial plan when the call ends.
pub fn taking(originate: Action, channel: &str) -> (Vec<Action>, Action) {
    let originate = originate.with("Context", CONTEXT).with("Exten", "take").with("Priority", "1");
    let writes = extension("take", &[("Bridge", "${LYNCPIN_PEER},x")]);
    (writes, originate.with("Variable", &format!("LYNCPIN_PEER={channel}")))
}

/// Opens a Local pair with one half in the bridge of each channel. It has call records, because a later transfer can
/// send it to an outside line.
pub fn joining_pair(id: &str, host: &str, added: &str) -> (Vec<Action>, Action) {
    let (writes, originate) = entering(open(id, "join"), host);
    let writes = [writes, extension("join", &[("BridgeAdd", "${LYNCPIN_PEER}")])].concat();
    (writes, originate.with("Variable", &format!("_LYNCPIN_PEER={added}")))
}

// Checks regularly that the context in `dial_context` exists.
//
// With only a context, `DIALPLAN_EXISTS` is one look-up in a hash table, and evaluates nothing. `ShowDialPlan` is no
// alternative: it holds the lock of the whole dial plan while it sends, so every call would wait for a slow link.

/// ActionID of the query, and name of the fault.
pub const DIAL_CONTEXT: &str = AlertKind::DialContext.code();
pub const CONTEXT_REMEDY: &str = "correct dial_context, or remove it so that each phone dials in its own context";

const AGAIN_AFTER_MS: u64 = 10_000;

#[derive(Debug, Default)]
pub struct DialContext {
    /// `None`: there is nothing to check.
    name: Option<String>,
    due: Option<Timestamp>,
    is_missing: bool,
}

impl DialContext {
    /// `None`: each phone dials in its own context.
    pub fn new(name: Option<&str>) -> Self {
        // A comma would add an extension to the query, and Asterisk would evaluate the switches for it.
        let is_plain = |name: &&str| !name.is_empty() && name.chars().all(|c| c.is_alphanumeric() || "-_.".contains(c));
        Self { name: name.filter(is_plain).map(str::to_owned), ..Self::default() }
    }

    /// A new connection is open. The fault stays until Asterisk has answered again.
    pub fn reset(&mut self) {
        self.due = None;
    }

    /// Asterisk must have started, or it may not have read its dial plan yet.
    pub fn query(&self) -> Option<Output> {
        let action = read(&format!("DIALPLAN_EXISTS({})", self.name.as_deref()?));
        Some(Output::Write(action.written(DIAL_CONTEXT)))
    }

    /// Without `func_dialplan` the value is empty, and Asterisk logs an error. So that query is not repeated.
    pub fn answered(&mut self, value: &str, now: Timestamp) {
        self.is_missing = value == "0";
        self.due = (!value.is_empty()).then(|| now.after_ms(AGAIN_AFTER_MS));
    }

    /// Why no number can be dialled.
    pub fn fault(&self) -> Option<String> {
        let name = self.name.as_deref()?;
        self.is_missing.then(|| format!("no number can be dialled: the context {name:?} does not exist in Asterisk"))
    }

    pub fn centre_fault(&self) -> Option<Alert> {
        Some(Alert::new(AlertKind::DialContext, self.fault()?, CONTEXT_REMEDY))
    }

    pub fn deadline(&self) -> Option<Timestamp> {
        self.due
    }

    pub fn tick(&mut self, now: Timestamp) -> Option<Output> {
        self.due.take_if(|due| *due <= now)?;
        self.query()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_context_is_missing_only_while_asterisk_denies_it() {
        let mut context = DialContext::new(Some("office"));
        for (value, is_fault, is_queried_again) in [("0", true, true), ("1", false, true), ("", false, false)] {
            context.answered(value, Timestamp(0));
            assert_eq!(context.centre_fault().is_some(), is_fault, "{value:?}");
            assert_eq!(context.tick(Timestamp(AGAIN_AFTER_MS)).is_some(), is_queried_again, "{value:?}");
        }
    }

    #[test]
    fn the_question_never_has_an_extension() {
        for name in [None, Some(""), Some("office,100"), Some("${SHELL(id)}")] {
            assert!(DialContext::new(name).query().is_none(), "{name:?}");
        }
    }
}
