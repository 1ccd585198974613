//! Where a phone may call: its context, and whether a number leads anywhere there.

use lyncpin_proto::csta::Failure;

use super::{Planned, Planner, is_plain, setting};
use crate::asterisk::actions::{NO_EXTENSION, look_up, look_up_step, read, read_on};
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
        let [context] = self.query([setting(device, "context")])?;
        if context.is_empty() { Err(Failure::invalid_device_id().into()) } else { Ok(context) }
    }

    /// The context that the phone's own key would use for this call: the one in `variable`, if that is set.
    pub(super) fn context_of_call(&self, channel: &Channel, variable: &str) -> Planned<&'a str> {
        let device = channel.device().ok_or_else(Failure::invalid_connection_id)?;
        let [context, _] = self.query([read_on(&channel.id, variable), setting(device, "context")])?;
        if context.is_empty() || self.link.context_for_all().is_some() { self.context(device) } else { Ok(context) }
    }

    /// Whether the context has an extension for the number, for the caller ID of this channel or for all. Asterisk
    /// drops a caller who is sent to any other number.
    ///
    /// A catch-all counts as an extension. Only running it would show that it rejects the number.
    pub(super) fn exists(&self, context: &str, called: &str, caller: Option<&Channel>) -> Planned<bool> {
        self.exists_for(context, called, caller.and_then(|caller| number(&caller.number)).unwrap_or_default())
    }

    /// Whether a caller can be sent to this number without being dropped.
    pub(super) fn takes_caller(&self, context: &str, called: &str, caller: &Channel) -> Planned<bool> {
        Ok(self.exists(context, called, Some(caller))? && !self.is_empty_space(context, called)?)
    }

    /// A site that does not park may still have Asterisk's sample lot, and use its numbers otherwise. Then a phone has
    /// that name, or the extension has a second step, which a space lacks.
    fn is_empty_space(&self, context: &str, number: &str) -> Planned<bool> {
        let is_taken = || self.channels.all().any(|parked| parked.parking_space.as_deref() == Some(number));
        if !self.channels.parking_lots.has_space(number) || is_taken() {
            return Ok(false);
        }
        let [of_phone, second_step] =
            self.query([setting(number, "context"), look_up_step(context, number, "2", "<>")])?;
        Ok(of_phone.is_empty() && (self.link.park_number.is_some() || second_step == NO_EXTENSION))
    }

    /// Whether the device's phone could dial this number.
    pub(super) fn may_dial(&self, device: &str, called: &str) -> Planned<bool> {
        let context = self.context(device)?;
        let [configured_id] = self.query([setting(device, "callerid")])?;
        self.exists_for(context, called, caller_id(configured_id).1.unwrap_or(device))
    }

    /// FreePBX's context for phones takes every number. Its context for transfers is the same without the catch-all.
    pub(super) fn may_forward_to(&self, device: &str, called: &str) -> Planned<bool> {
        if self.is_freepbx(device)? {
            let [context] = self.query([read("TRANSFER_CONTEXT")])?;
            if !context.is_empty() && !self.exists_for(context, called, device)? {
                return Ok(false);
            }
        }
        self.may_dial(device, called)
    }

    fn exists_for(&self, context: &str, called: &str, calling: &str) -> Planned<bool> {
        Ok(is_plain(called) && self.query([look_up(context, called, &format!("<{calling}>"))])? != [NO_EXTENSION])
    }
}
