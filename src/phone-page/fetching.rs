//! Finds the server at which a command must dial. A parked or ringing caller can be fetched only at the server that has
//! the call, and an agent can pause or log out only where the phone is a member.

use std::time::Duration;

use lyncpin_config::Cti;
use lyncpin_core::failover::server_choice::Presence;
use lyncpin_core::numbers::number::Numbers;
use lyncpin_node::actor::node::desks::{self, Desk};
use lyncpin_people::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use tokio::time::sleep;

use crate::PhonePage;
use crate::front_desk::{Agent, queue_names};
use crate::view::PhoneCommand;

/// A link reports a call this long after its phone has begun to ring, at most.
const REPORTED_WITHIN: Duration = Duration::from_millis(200);

impl PhonePage {
    /// The link through which a command must be sent. `None`: any link of the phone. `call`: the id from the row that the
    /// person has pressed.
    pub(super) async fn server_for(
        &self,
        user: &str,
        command: &PhoneCommand,
        call: Option<&str>,
    ) -> Result<Option<String>, PhoneError> {
        let (PhoneCommand::Call { number } | PhoneCommand::Consult { number, .. }) = command else { return Ok(None) };
        let mut server = self.server_of_number(user, number, call);
        if server == Err(PhoneErrorCode::CallEnded) && call.is_none() {
            sleep(REPORTED_WITHIN).await;
            server = self.server_of_number(user, number, call);
        }
        server.map_err(PhoneErrorCode::refused)
    }

    fn server_of_number(&self, user: &str, number: &str, call: Option<&str>) -> Result<Option<String>, PhoneErrorCode> {
        let Ok(phone) = self.own_phone(user) else { return Ok(None) };
        let Some(link) = self.link_of(&phone) else { return Ok(None) };
        let config = self.node.session_config.load();
        let numbers = config.numbers(&link.name);
        let Ok(digits) = numbers.dialled(number) else { return Ok(None) };
        let are_separate = desks::are_separate(&self.node, phone.system.as_deref());
        let desks = desks::of_phone(&self.node, &phone);

        let candidates = if let Some(colleague) = picked_up(link, numbers, &digits) {
            if !are_separate {
                return Ok(None);
            }
            ringing_at(&desks, colleague, call)
        } else {
            let has_caller = |desk: &&Desk<'_>| {
                let mut parked = desk.callers.parked.iter().filter(|(space, _)| *space == digits);
                parked.any(|(_, caller)| call.is_none_or(|call| call == self.parked_id(desk, caller)))
            };
            let with_caller = Vec::from_iter(desks.iter().filter(has_caller));
            if with_caller.is_empty() && call.is_none() {
                let agent = Agent { desks: &desks, link, numbers, device: &phone.device };
                let Some(with_member) = toggled_at(&agent, &digits) else { return Ok(None) };
                vec![with_member]
            } else {
                with_caller
            }
        };

        let chosen = candidates.into_iter().max_by_key(|desk| (desk.phone, desk.is_own));
        let chosen = chosen.ok_or(PhoneErrorCode::CallEnded)?;
        if !are_separate {
            return Ok(None);
        }
        match chosen.phone {
            Presence::InCall => {}
            _ if desks.iter().any(|desk| desk.phone == Presence::InCall) => {
                return Err(PhoneErrorCode::InCallElsewhere);
            }
            presence if presence < Presence::Unknown && !chosen.is_own => return Err(PhoneErrorCode::CallerOutOfReach),
            _ => {}
        }
        Ok(Some(chosen.link.name.clone()))
    }
}

/// The device of the colleague whose call these digits pick up.
fn picked_up<'a>(link: &Cti, numbers: Numbers<'a>, digits: &str) -> Option<&'a str> {
    let extension = digits.strip_prefix(link.pickup_code.as_deref()?)?;
    numbers.user_index.device_of_number(&numbers.shown(extension), numbers.system)
}

/// The servers through which a device rings. If one of them has `call`, the others are left out.
fn ringing_at<'d, 'a>(desks: &'d [Desk<'a>], device: &str, call: Option<&str>) -> Vec<&'d Desk<'a>> {
    let has_call = |desk: &Desk<'_>| desk.link.ringing.at(device).iter().any(|ringing| Some(ringing.as_str()) == call);
    let mut ringing = Vec::from_iter(desks.iter().filter(|desk| !desk.link.ringing.at(device).is_empty()));
    if desks.iter().any(has_call) {
        ringing.retain(|desk| has_call(desk));
    }
    ringing
}

/// The server whose state of the agent the page shows, if these digits are the code of one of the agent's queues.
fn toggled_at<'a>(agent: &Agent<'a>, digits: &str) -> Option<&'a Desk<'a>> {
    queue_names(agent.desks).into_iter().find_map(|name| {
        let (desk, queue, _) = agent.membership(name)?;
        let codes = [agent.log_in_number(queue), agent.pause_number(queue)];
        codes.iter().flatten().any(|code| code == digits).then_some(desk)
    })
}
