//! Where a phone may call: its context, and whether a number leads anywhere there.

use super::{Planned, Planner, is_plain, setting};
use crate::csta::Failure;
use crate::cti::asterisk::actions::{read, read_on};
use crate::cti::asterisk::channel::Channel;
use crate::cti::asterisk::modules::Module;
use crate::cti::asterisk::route::is_rejection;

/// FreePBX's context for numbers that nothing else matches.
const BAD_NUMBER: &str = "bad-number";
/// A rejection has its announcement within this many priorities.
const PRIORITIES_MAX: u32 = 8;

impl<'a> Planner<'a> {
    /// The context in which the phone dials.
    pub(super) fn context(&self, device: &str) -> Planned<&'a str> {
        self.link.context_for_all().map_or_else(|| self.endpoint_context(device), Ok)
    }

    pub fn endpoint_context(&self, device: &str) -> Planned<&'a str> {
        self.loaded(Module::Endpoint)?;
        if !is_plain(device) {
            return Err(Failure::invalid_device_id().into());
        }
        let [context] = self.ask([setting(device, "context")])?;
        if context.is_empty() { Err(Failure::invalid_device_id().into()) } else { Ok(context) }
    }

    /// The context that the phone's own key would use for this call: the one in `variable`, if that is set.
    pub(super) fn context_of_call(&self, channel: &Channel, variable: &str) -> Planned<&'a str> {
        let device = channel.device().ok_or_else(Failure::invalid_connection_id)?;
        let [context, _] = self.ask([read_on(&channel.id, variable), setting(device, "context")])?;
        if context.is_empty() || self.link.context_for_all().is_some() { self.context(device) } else { Ok(context) }
    }

    /// Whether the number exists in the context, for the caller ID of this channel or for all.
    pub(super) fn exists(&self, context: &str, number: &str, caller: Option<&Channel>) -> Planned<bool> {
        if !is_plain(number) {
            return Ok(false);
        }
        let function = format!("DIALPLAN_EXISTS({context},{number},1)");
        let [exists] = self.ask([caller.map_or_else(|| read(&function), |caller| read_on(&caller.id, &function))])?;
        Ok(exists == "1")
    }

    /// Whether a caller who is sent to this number is served there. Asterisk would drop or reject the caller otherwise.
    pub(super) fn leads_somewhere(&self, context: &str, number: &str, caller: Option<&Channel>) -> Planned<bool> {
        self.loaded(Module::DialPlan)?;
        if !self.exists(context, number, None)? {
            return self.exists(context, number, caller);
        }
        Ok(self.missing.contains(&Module::EvalExten) || !self.is_rejected(context, number)?)
    }

    /// Whether only a catch-all matches the number, which plays an announcement or a tone.
    ///
    /// The manager's rights show the arguments of each priority, but not its application or its pattern. A pattern
    /// with an open end also matches the number with letters after it, and gives the same arguments for it. The
    /// comparison ends at the first argument that could route the call, so little of a real extension is evaluated.
    fn is_rejected(&self, context: &str, number: &str) -> Planned<bool> {
        let longer = format!("{number}lyncpin");
        if !self.exists(context, &longer, None)? {
            return Ok(false);
        }
        let arguments =
            |context: &str, number: &str, priority| read(&format!("EVAL_EXTEN({context},{number},{priority})"));
        for priority in 1..=PRIORITIES_MAX {
            let [actual, other] =
                self.ask([arguments(context, number, priority), arguments(context, &longer, priority)])?;
            if actual != other.replace(&longer, number) {
                return Ok(false);
            }
            let is_time = actual.bytes().all(|byte| byte.is_ascii_digit()) && actual.len() <= 2 && actual == other;
            let is_remark = actual.contains([' ', '=']) && !actual.contains(['?', '@', ',']);
            if !is_time && !is_remark {
                let is_freepbx = self.exists(BAD_NUMBER, number, None)?;
                return Ok(is_rejection(actual)
                    || (is_freepbx && self.ask([arguments(BAD_NUMBER, number, priority)])? == [actual]));
            }
        }
        Ok(true)
    }
}
