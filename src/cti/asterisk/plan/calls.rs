//! Dialling and clearing.

use super::{Goal, Planned, Planner, Step, Steps, is_plain, setting};
use crate::csta::{ConnectionId, Failure, LocalState};
use crate::cti::asterisk::actions::{NORMAL_CLEARING, hang_up, read_on};
use crate::cti::asterisk::channel::{Channel, Stage};
use crate::cti::asterisk::dial_plan::local_pair;
use crate::cti::asterisk::number::caller_id;
use crate::cti::asterisk::originated::{call_id, hang_up_id, is_join_of};
use crate::cti::asterisk::route::USER_BUSY;

/// How long the user's own phone rings before the call is given up.
const PROMPT_MS: u64 = 20_000;

impl<'a> Planner<'a> {
    /// Calls the device's phone, which dials when it picks up. The channel id is made from the service's
    /// correlator. Asterisk refuses a second channel with the same id, so no call is made twice.
    pub(super) fn dial(
        &self,
        device: &str,
        number: &str,
        correlator: Option<&str>,
        prompts: bool,
    ) -> Planned<(Vec<Step>, String)> {
        let id =
            call_id(&correlator.and_then(text_of_hex).unwrap_or_else(|| format!("{}.{}", self.now.0, self.ticket.0)));
        if self.channels.get(&id).is_some() {
            return Ok((Vec::new(), id));
        }
        if !is_plain(number) {
            return Err(Failure::invalid_called_device_id().into());
        }
        let [configured_id, ..] = self.ask(["callerid", "context", "aors"].map(|name| setting(device, name)))?;
        let context = self.context(device)?;
        let in_use = self.channels.of_device(device).filter(|channel| channel.stage == Stage::Up).last();
        let mut originate = self
            .call_phone(device, in_use, !prompts)?
            .with("Context", context)
            .with("Exten", number)
            .with("Priority", "1")
            .with("Timeout", &PROMPT_MS.to_string())
            .with("ChannelId", &id)
            .with("Variable", &format!("LYNCPIN_DIALLED={number}"));
        let has_number = caller_id(configured_id).1.is_some();
        if self.exists(context, number, None)? {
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
        Ok((vec![Step::Send(vec![originate]), Step::Until(Goal::Begun(id.as_str().into()))], id))
    }

    /// The channels of a call at its device. It may ring at several contacts.
    pub(super) fn channels_of(&self, call: &ConnectionId) -> impl Iterator<Item = &'a Channel> {
        self.channels.of_device(&call.device).filter(|channel| *channel.call == *call.call)
    }

    pub(super) fn clear(&self, call: &ConnectionId) -> Steps {
        let (leg, channel) = self.leg(call)?;
        if leg.call.local == LocalState::Alerting {
            // With the cause "busy", the caller's dial plan continues as if the phone had refused.
            return Ok(end(self.channels_of(call), USER_BUSY));
        }
        let steps = end(self.channels_of(call), NORMAL_CLEARING);
        if channel.dialled.is_some() || !self.is_queue_member(channel)? {
            return Ok(steps);
        }
        // A queue does not notice the action `Hangup`, and would log that the caller has hung up.
        let (writes, originate) = local_pair(
            &hang_up_id(&channel.id),
            ("SoftHangup", &channel.name),
            "brief",
            &[("Answer", ""), ("Wait", "2")],
        );
        Ok(vec![Step::Try(writes), Step::Command(originate, Goal::Ended(channel.id.clone()), Ok(steps))])
    }

    /// Whether a queue has called this channel directly, without a Local pair.
    pub(super) fn is_queue_member(&self, channel: &Channel) -> Planned<bool> {
        Ok(self.ask([read_on(&channel.id, "CHANNEL(appname)")])? == ["AppQueue"])
    }

    /// Only the host of a conference ends it for all. In every other call the phone could only leave.
    pub(super) fn clear_all(&self, call: &ConnectionId) -> Steps {
        let (_, channel) = self.leg(call)?;
        let reach = self.channels.reach(channel);
        let is_host =
            !reach.has_room && self.channels.bridged_with(channel).any(|member| is_join_of(&channel.id, &member.id));
        let others = reach.parties().filter(|_| is_host).map(|party| hang_up(&party.id, NORMAL_CLEARING));
        Ok([vec![Step::Try(others.collect())], self.clear(call)?].concat())
    }
}

/// Hangs up these channels and waits for their ends. One that ends by itself meanwhile is no failure.
pub(super) fn end<'a>(channels: impl IntoIterator<Item = &'a Channel>, cause: u16) -> Vec<Step> {
    let ended = |channel: &Channel| (hang_up(&channel.id, cause), Step::Until(Goal::Ended(channel.id.clone())));
    let (actions, ends): (Vec<_>, Vec<_>) = channels.into_iter().map(ended).unzip();
    [vec![Step::Try(actions)], ends].concat()
}

/// Decodes the text in a correlator; `None` if it is not one of ours.
fn text_of_hex(hex: &str) -> Option<String> {
    let digits: Option<Vec<u8>> = hex.chars().map(|c| c.to_digit(16).map(|digit| digit as u8)).collect();
    let digits = digits.filter(|digits| !digits.is_empty() && digits.len() % 2 == 0)?;
    let text: String = digits.chunks(2).map(|pair| char::from(pair[0] << 4 | pair[1])).collect();
    text.chars().all(|c| c.is_ascii_alphanumeric() || c == '-').then_some(text)
}
