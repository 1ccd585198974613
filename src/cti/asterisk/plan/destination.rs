//! Where a phone may call: its context, and whether a number leads anywhere there.

use super::{Planned, Planner, is_plain, setting};
use crate::csta::Failure;
use crate::cti::asterisk::actions::{read, read_on};
use crate::cti::asterisk::channel::Channel;
use crate::cti::asterisk::modules::Module;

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

    /// Whether a caller who is sent to this number finds an extension. Asterisk would drop the caller otherwise.
    ///
    /// A catch-all counts as an extension. Only running it would show that it rejects the number.
    pub(super) fn leads_somewhere(&self, context: &str, number: &str, caller: Option<&Channel>) -> Planned<bool> {
        self.loaded(Module::DialPlan)?;
        Ok(self.exists(context, number, None)? || self.exists(context, number, caller)?)
    }
}
