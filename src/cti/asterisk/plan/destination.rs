//! Where a phone may call: its context, and whether a number leads anywhere there.

use lyncpin_proto::csta::Failure;

use super::{Planned, Planner, is_plain, setting};
use crate::asterisk::actions::{NO_EXTENSION, look_up, read_on};
use crate::asterisk::channel::Channel;
use crate::asterisk::modules::Module;
use crate::asterisk::number::{caller_id, number};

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

    /// Whether the context has an extension for the number, for the caller ID of this channel or for all. Asterisk
    /// drops a caller who is sent to any other number.
    ///
    /// A catch-all counts as an extension. Only running it would show that it rejects the number.
    pub(super) fn exists(&self, context: &str, called: &str, caller: Option<&Channel>) -> Planned<bool> {
        self.exists_for(context, called, caller.and_then(|caller| number(&caller.number)).unwrap_or_default())
    }

    /// Whether the device's phone could dial this number.
    pub(super) fn may_dial(&self, device: &str, called: &str) -> Planned<bool> {
        let context = self.context(device)?;
        let [configured_id] = self.ask([setting(device, "callerid")])?;
        self.exists_for(context, called, caller_id(configured_id).1.unwrap_or(device))
    }

    fn exists_for(&self, context: &str, called: &str, calling: &str) -> Planned<bool> {
        Ok(is_plain(called) && self.ask([look_up(context, called, &format!("<{calling}>"))])? != [NO_EXTENSION])
    }
}
