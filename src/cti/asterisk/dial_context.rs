//! Checks regularly that the context in `dial_context` exists.
//!
//! With only a context, `DIALPLAN_EXISTS` is one look-up in a hash table, and evaluates nothing. `ShowDialPlan` is no
//! alternative: it holds the lock of the whole dial plan while it sends, so every call would wait for a slow link.

use lyncpin_proto::alert::{Alert, AlertKind};
use lyncpin_proto::id::Timestamp;

use super::Output;
use super::actions::read;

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
