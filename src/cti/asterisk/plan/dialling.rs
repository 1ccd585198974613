//! Calls from the client. Asterisk calls the user's phone first, and dials when it has picked up.
//!
//! Asterisk bills a call from the moment at which the channel in the dial plan is answered. If that is the phone's
//! channel, all ring time is billed. So the dial plan can run on a [`stand_in`], which is answered with the call.
//!
//! There the dial plan cannot read the phone's endpoint, and a site may bar calls by it. FreePBX identifies a phone by
//! its caller ID. A phone with a variable that the stand-in would lose keeps its own channel.

use lyncpin_config::DialChannel;
use lyncpin_protocol::csta::{ConnectionId, Failure, LocalState};

use super::{Goal, Planned, Planner, Step, is_plain, setting};
use crate::asterisk::actions::{NO_EXTENSION, NORMAL_CLEARING, hang_up, look_up, look_up_step, read, read_on};
use crate::asterisk::block::Action;
use crate::asterisk::channel::{Channel, Stage};
use crate::asterisk::dial_plan::{CONTEXT, NO_RECORD};
use crate::asterisk::examination::Module;
use crate::asterisk::originated::{Purpose, call_id};
use crate::asterisk::party::{caller_id, is_feature_code, is_short, number};
use crate::asterisk::refusal::Refusal;
use crate::asterisk::stand_in;

/// How long the user's own phone rings before the call is given up.
const PROMPT_MS: u64 = 20_000;
/// An endpoint with more lines of `set_var` counts as one whose variables would be lost.
const VARIABLES_MAX: usize = 6;

impl Planner<'_> {
    /// Calls the device's phone, which dials when it picks up. The channel id is made from the service's
    /// correlator. Asterisk refuses a second channel with the same id, so no call is made twice.
    pub(super) fn dial(
        &self,
        device: &str,
        number: &str,
        correlator: Option<&str>,
        prompts: bool,
    ) -> Planned<(Vec<Step>, String)> {
        let (steps, id) = self.originate(device, number, correlator, prompts)?;
        if self.channels.has_held_call(device) { self.as_second_call(device, steps, id) } else { Ok((steps, id)) }
    }

    /// The steps for a phone that holds a call, and may have call waiting off.
    fn as_second_call(&self, device: &str, originate: Vec<Step>, id: String) -> Planned<(Vec<Step>, String)> {
        let mut steps = if self.takes_one_call { self.free_line(device)? } else { Vec::new() };
        steps.push(Step::OnFailure(vec![hang_up(&id, NORMAL_CLEARING)]));
        steps.extend(originate);
        steps.push(Step::Until(Goal::Accepted(id.as_str().into())));
        Ok((steps, id))
    }

    fn originate(
        &self,
        device: &str,
        number: &str,
        correlator: Option<&str>,
        prompts: bool,
    ) -> Planned<(Vec<Step>, String)> {
        let intent = correlator.and_then(text_of_hex).unwrap_or_else(|| format!("{}.{}", self.now.0, self.invoke_id.0));
        if let Some(made) = self.channels.of_device(device).find(|one| one.purpose() == Some(Purpose::Call(&intent))) {
            return Ok((Vec::new(), made.id.to_string()));
        }
        let id = call_id(&intent, self.conversation(device).filter(|_| self.is_code(number)));
        if !is_plain(number) {
            return Err(Failure::invalid_called_device_id().into());
        }
        let context = self.context(device)?;
        let [configured_id, pickup_code, _] =
            self.query([setting(device, "callerid"), read("FEATURE(pickupexten)"), setting(device, "aors")])?;
        if self.is_lent(device)? {
            return Err(Refusal::lent_phone().into());
        }
        let mut originate = self
            .call_phone(device, self.in_use(device), !prompts)?
            .with("Timeout", &PROMPT_MS.to_string())
            .with("ChannelId", &id)
            .with("Variable", &format!("LYNCPIN_DIALLED={number}"))
            .with("Variable", &format!("CALLERID(dnid)={number}"));
        let has_number = caller_id(configured_id).1.is_some();
        let exists = number == pickup_code || self.exists(context, number, None)?;
        if exists {
            // The channel keeps the endpoint's caller ID, and the phone shows the number that it will call.
            originate = originate.with("Variable", &format!("CONNECTEDLINE(num,i)={number}"));
            if !has_number {
                originate = originate.with("Variable", &format!("CALLERID(num)={device}"));
            }
        } else {
            // The number may exist for this caller alone. Asterisk checks that against this field.
            originate =
                originate.with("CallerID", &if has_number { configured_id.to_owned() } else { format!("<{device}>") });
        }
        // Many feature codes act on the phone's channel, and no event would name the phone's own number as dialled.
        let is_billed = !is_feature_code(number) && number != caller_id(configured_id).1.unwrap_or(device);
        let mut writes = Vec::new();
        if number == pickup_code {
            // The SIP driver handles this code before the dial plan.
            self.loaded(Module::Pickup)?;
            originate = originate.with("Application", "Pickup");
        } else if exists && is_billed && self.dials_on_local_channel(device)? && !self.may_be_emergency(number)? {
            writes = stand_in::extensions(device);
            originate = sent_to(originate, CONTEXT, stand_in::CALL)
                .with("Variable", NO_RECORD)
                .with("Variable", &format!("LYNCPIN_DEVICE={device}"))
                .with("Variable", &format!("_LYNCPIN_CONTEXT={context}"));
        } else {
            originate = sent_to(originate, context, number);
        }
        Ok((vec![Step::Send(writes), Step::Send(vec![originate]), Step::Until(Goal::Begun(id.as_str().into()))], id))
    }

    /// The call in which the user talks, or has talked until this service held it.
    fn conversation(&self, device: &str) -> Option<&str> {
        let talking =
            self.channels.of_device(device).find(|one| one.stage == Stage::Up && !self.channels.is_holding(one));
        self.held.last().map(|held| held.call.as_str()).or(talking.map(|talking| &*talking.call))
    }

    /// Whether the number starts a function of the phone system. To dial it is no request for a hold.
    fn is_code(&self, number: &str) -> bool {
        let link = self.link;
        let prefixes = [&link.pickup_code, &link.mailbox_code, &link.queue_log_in_code, &link.queue_pause_code];
        is_feature_code(number)
            || prefixes.into_iter().flatten().any(|code| number.starts_with(code))
            || [&link.own_mailbox_number, &link.park_number].into_iter().flatten().any(|code| code == number)
            || self.channels.all().any(|parked| parked.parking_space.as_deref() == Some(number))
    }

    /// Only the dial plan has the site's emergency numbers. So each short number counts that is not a colleague's.
    fn may_be_emergency(&self, number: &str) -> Planned<bool> {
        Ok(is_short(number) && !self.is_colleague(number)?)
    }

    /// Whether a Local channel without a call record can be named after the device.
    pub(super) fn can_name_extension(&self, device: &str) -> bool {
        !device.starts_with('_') && !device.contains('@') && self.loaded(Module::CallRecords).is_ok()
    }

    /// Whether the calls of this phone's client are billed from their answer.
    pub fn dials_on_local_channel(&self, device: &str) -> Planned<bool> {
        if !self.can_name_extension(device) {
            return Ok(false);
        }
        if self.link.dial_channel != DialChannel::Auto {
            return Ok(self.link.dial_channel == DialChannel::Local);
        }
        Ok(self.is_freepbx(device)? && !self.is_for_emergencies(device)? && self.stand_in_has_variables(device)?)
    }

    /// Whether a stand-in gets all variables of the endpoint's `set_var`. False if that is not certain.
    ///
    /// Only `PJSIPShowEndpoint` lists them as they are loaded, but together with the phone's password. A function finds
    /// each under its own name, and finds the field `set_var` only if there is none. So the names come from the file.
    fn stand_in_has_variables(&self, device: &str) -> Planned<bool> {
        if self.loaded(Module::Sorcery).is_err() {
            return Ok(false);
        }
        // Asterisk appends the separator to each value that it finds, and removes only the last character.
        if self.query([read(&format!("AST_SORCERY(res_pjsip,endpoint,{device},set_var,concat,--)"))])? == ["-"] {
            return Ok(true);
        }
        if self.loaded(Module::Config).is_err() {
            return Ok(false);
        }
        let line = |index| read(&format!("AST_CONFIG(pjsip.conf,{device},set_var,{index})"));
        let lines: [&str; VARIABLES_MAX + 1] = self.query(std::array::from_fn(line))?;
        // An endpoint from a database has no lines.
        let are_all = !lines[0].is_empty() && lines[VARIABLES_MAX].is_empty();
        Ok(are_all && lines.iter().all(|line| line.is_empty() || stand_in::gets_variable(line)))
    }

    /// Holds the call, and dials. If that fails, the first call is resumed.
    pub(super) fn consult(
        &self,
        existing: &ConnectionId,
        number: &str,
        correlator: Option<&str>,
    ) -> Planned<(Vec<Step>, String)> {
        let (leg, channel) = self.leg(existing)?;
        // Else the user would learn only after the consultation that the call cannot be transferred.
        if !self.is_code(number) && !self.may_be_emergency(number)? {
            self.may_leave(channel)?;
        }
        if !self.may_dial(&existing.device, number)? {
            return Err(Failure::invalid_called_device_id().into());
        }
        let hold = if leg.call.local == LocalState::Hold { Vec::new() } else { self.hold(existing)? };
        let (originate, id) = self.originate(&existing.device, number, correlator, false)?;
        let (dial, id) = self.as_second_call(&existing.device, originate, id)?;
        Ok(([hold, dial].concat(), id))
    }
}

fn sent_to(originate: Action, context: &str, number: &str) -> Action {
    originate.with("Context", context).with("Exten", number).with("Priority", "1")
}

/// Decodes the text in a correlator; `None` if it is not one of ours.
fn text_of_hex(hex: &str) -> Option<String> {
    let digits: Option<Vec<u8>> = hex.chars().map(|c| c.to_digit(16).map(|digit| digit as u8)).collect();
    let digits = digits.filter(|digits| !digits.is_empty() && digits.len() % 2 == 0)?;
    let text: String = digits.chunks(2).map(|pair| char::from(pair[0] << 4 | pair[1])).collect();
    text.chars().all(|c| c.is_ascii_alphanumeric() || c == '-').then_some(text)
}

// Where a phone may call: its context, and whether a number leads anywhere there.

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
