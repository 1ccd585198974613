//! Turns a person's command into a service, and sends it to their session. That carries it out at most once, and not
//! after its deadline.

use std::time::Duration;

use axum::response::{IntoResponse, Response};
use lyncpin_config::Cti;
use lyncpin_core::numbers::number::Source;
use lyncpin_core::people::user_profile::{Choice, UserProfile};
use lyncpin_core::session::Session;
use lyncpin_core::session::command::{CommandId, CommandResult};
use lyncpin_core::session::shown::IMMEDIATE;
use lyncpin_cti::asterisk::Forbidden;
use lyncpin_http::Done;
use lyncpin_node::actor::watches::control::{ControlledPhone, Unreached};
use lyncpin_node::clock::now_ms;
use lyncpin_node::runtime::spawn_task;
use lyncpin_people::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use lyncpin_protocol::csta::{Failure, Service};
use lyncpin_protocol::id::Timestamp;
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

use crate::PhonePage;
use crate::dialling::send_pin;
use crate::view::PhoneCommand;

/// A command is sent to the phone system within this time, or never. The page reports it one second later.
pub(super) const SEND_TIMEOUT_MS: u64 = 9_000;
/// A command waits this long for the lease, which a node may lack for a moment after the other one has failed.
const ELECTION_MAX: Duration = Duration::from_millis(500);
const RETRY_AFTER: Duration = Duration::from_millis(100);
/// Longest number, address or digits in a command.
const TEXT_BYTES_MAX: usize = 256;
/// Ids in [`UserProfile::commands`]. A copy of a command arrives within seconds.
const COMMANDS_MAX: usize = 8;

/// A request that changes something at a person's phone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommandRequest {
    pub action: PhoneAction,
    /// The same in each copy of the request. Only one copy is carried out.
    pub id: Option<String>,
    /// `None`: the time counts from the request's arrival.
    pub deadline: Option<Timestamp>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PhoneAction {
    Command {
        command: PhoneCommand,
        /// Who has written its number.
        source: Source,
        /// The only ringing or parked call that it may fetch.
        call: Option<String>,
    },
    /// The front desk sends a command to the phone of the colleague with this address.
    Cover {
        colleague: String,
        command: PhoneCommand,
        source: Source,
    },
    Choose(Choice),
    /// A program dials. The person need not be signed in.
    Dial {
        number: String,
        key: Option<DialKey>,
    },
}

/// An `Idempotency-Key`, in a form that does not reveal the number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DialKey {
    /// The hash of the key.
    pub id: u64,
    /// The hash of key and number.
    pub request: u64,
}

/// One attempt to carry out a person's request.
#[derive(Clone, Copy)]
pub(super) struct Attempt<'a> {
    pub user: &'a str,
    pub id: &'a str,
    pub deadline: Timestamp,
}

impl Attempt<'_> {
    /// Notes the request in the person's record. False: a copy has done that already.
    pub(super) fn note_in(&self, profile: &mut UserProfile) -> bool {
        let is_first = !profile.commands.iter().any(|known| known == self.id);
        if is_first {
            profile.commands.truncate(COMMANDS_MAX - 1);
            profile.commands.insert(0, self.id.to_owned());
        }
        is_first
    }
}

/// Why a command has no success.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PhoneCommandError {
    #[error(transparent)]
    Phone(#[from] PhoneError),
    /// Definite for this copy.
    #[error("{}", PhoneErrorCode::Late.text())]
    Late,
    /// Unresolved. A copy with the same id may be sent.
    #[error("{}", PhoneErrorCode::NodeSilent.text())]
    Unanswered,
}

impl From<Unreached> for PhoneCommandError {
    fn from(_: Unreached) -> Self {
        Self::Unanswered
    }
}

impl From<PhoneCommandError> for PhoneError {
    fn from(error: PhoneCommandError) -> Self {
        match error {
            PhoneCommandError::Phone(error) => error,
            PhoneCommandError::Late => PhoneErrorCode::Late.failed(),
            PhoneCommandError::Unanswered => PhoneErrorCode::NodeSilent.failed(),
        }
    }
}

impl IntoResponse for PhoneCommandError {
    fn into_response(self) -> Response {
        PhoneError::from(self).into_response()
    }
}

pub(super) fn checked(text: &str) -> Result<&str, PhoneError> {
    match text.trim() {
        "" => Err(PhoneErrorCode::NumberMissing.refused()),
        text if text.len() > TEXT_BYTES_MAX => Err(PhoneErrorCode::NumberTooLong.refused()),
        text => Ok(text),
    }
}

impl PhonePage {
    pub(super) fn time_until(&self, deadline: Timestamp) -> Duration {
        Duration::from_millis(deadline.ms_from(self.node.clock.now()))
    }

    /// A client that sends deadlines repeats a late request, at whichever node. For any other client, this node does.
    pub(super) async fn submit(&self, user: &str, request: CommandRequest) -> Result<Done, PhoneCommandError> {
        let CommandRequest { action, id, deadline: given } = request;
        self.pages.touch(user);
        let now = self.node.clock.now();
        let arrived = if given.is_some() { now } else { self.freezes.lock().earliest_arrival(now) };
        let deadline = arrived.after_ms(SEND_TIMEOUT_MS).min(given.unwrap_or(Timestamp(u64::MAX)));
        let id = id.or_else(|| Some(format!("{:016x}", getrandom::u64().ok()?)));
        let id = id.ok_or_else(|| PhoneErrorCode::Internal.failed())?;

        let mut result = Err(PhoneCommandError::Late);
        while !self.time_until(deadline).is_zero() {
            if self.until_serving(ELECTION_MAX).await {
                result = self.carry_out(Attempt { user, id: &id, deadline }, &action).await;
            }
            if given.is_some() || result != Err(PhoneCommandError::Late) {
                break;
            }
            sleep(RETRY_AFTER).await;
        }
        let is_final = given.is_none() || (deadline > now && self.time_until(deadline).is_zero());
        if let Err(error) = &result
            && (is_final || matches!(error, PhoneCommandError::Phone(_)))
        {
            self.record_failure(user, &action, Some(&id), &error.clone().into());
        }
        result
    }

    async fn carry_out(&self, attempt: Attempt<'_>, action: &PhoneAction) -> Result<Done, PhoneCommandError> {
        let user = attempt.user;
        let (command, source, call) = match action {
            PhoneAction::Choose(choice) => return Ok(self.choose_phone(attempt, choice).await?),
            PhoneAction::Dial { number, key } => {
                return Ok(Done { pbx_id: self.dial(attempt, number, *key).await?, ..Done::new("dialled") });
            }
            PhoneAction::Cover { colleague, command, source } => {
                return self.cover(attempt, colleague, command, *source).await.map(|()| Done::new("done"));
            }
            PhoneAction::Command { command, source, call } => (command, *source, call.as_deref()),
        };
        match command {
            PhoneCommand::SeeMissed => self.change_once(attempt, |profile| profile.marks.seen_ms = now_ms()).await?,
            PhoneCommand::ClearRecent => self.change_once(attempt, |profile| profile.clear_recent(now_ms())).await?,
            PhoneCommand::AddFavourite { number } => {
                let favourite = self.names.to_sip(number).await;
                self.add_favourite(attempt, checked(&favourite)?).await?;
            }
            PhoneCommand::RemoveFavourite { number } => {
                let sip = self.names.to_sip(number).await;
                let remove =
                    |profile: &mut UserProfile| profile.favourites.retain(|one| one != number.trim() && *one != sip);
                self.change_once(attempt, remove).await?;
            }
            PhoneCommand::Refresh => self.read_settings(user).await,
            PhoneCommand::Forward { .. } | PhoneCommand::DoNotDisturb { .. } | PhoneCommand::AwayText { .. } => {
                self.change_absence(attempt, command, source, None).await?;
            }
            _ => _ = self.execute(attempt, command, source, call).await?,
        }
        Ok(Done::new("done"))
    }

    /// Changes the person's record, unless a copy of this request has done so.
    pub(super) async fn change_once(
        &self,
        attempt: Attempt<'_>,
        change: impl Fn(&mut UserProfile) + Sync,
    ) -> Result<(), PhoneError> {
        let change = |profile: &mut UserProfile| {
            if attempt.note_in(profile) {
                change(profile);
            }
        };
        self.change_record(attempt.user, change).await
    }

    /// Carries out a command at the phone, and returns the id of the call that it has begun.
    pub(super) async fn execute(
        &self,
        attempt: Attempt<'_>,
        command: &PhoneCommand,
        source: Source,
        call: Option<&str>,
    ) -> Result<Option<String>, PhoneCommandError> {
        let Attempt { user, id: text, deadline } = attempt;
        let id = CommandId::of(text);
        // A copy is not checked again, because the first one has changed the calls.
        if let Some(phone) = self.own_phone(user).ok().map(|phone| self.control(phone))
            && phone.session().is_ok_and(|session| session.knows(id))
        {
            let result_of =
                |session: &Session| if session.knows(id) { session.result_of(id) } else { Some(CommandResult::Late) };
            let result = phone.until(self.time_until(deadline), result_of).await.ok_or(Unreached)?;
            return self.outcome(&phone, result);
        }
        if self.record(user).commands.iter().any(|known| known == text) {
            return Err(PhoneErrorCode::MaybeDialled.failed().into());
        }

        if let (PhoneCommand::PickUp { number }, Some(call)) = (command, call)
            && !self.is_ringing_at(user, number, call)
        {
            return Err(PhoneErrorCode::CallEnded.refused().into());
        }
        let (command, pin) = self.read_command(user, command, source).await?;
        let command = self.as_dialled(user, &command)?;
        let server = self.server_for(user, &command, call).await?;
        let (phone, session) = self.usable_session(user, deadline).await?;
        if pin.is_some() && !session.offers(&self.node.session_config.load(), "generateDigits") {
            return Err(PhoneErrorCode::NotSupported.refused().into());
        }

        let mut services = services_for(&session, &command)?;
        let last = services.pop().ok_or_else(|| PhoneErrorCode::Internal.failed())?;
        let mut others = Ok(None);
        for service in services {
            let result = phone.send(CommandId::of(&format!("{text}/{service:?}")), service, deadline, None).await?;
            others = others.and(self.outcome(&phone, result));
        }
        // A copy may reach a node of 0.9.0, which looks for its id only in the person's record.
        let is_noted = matches!(last, Service::MakeCall { .. } | Service::ConsultationCall { .. })
            && self.former_clock.lock().is_some();
        if is_noted {
            self.change_record(user, |profile| _ = attempt.note_in(profile)).await?;
        }
        let result = phone.send(id, last, deadline, server).await?;
        if is_noted && matches!(result, CommandResult::Late | CommandResult::Busy) {
            self.change_record(user, |profile| profile.commands.retain(|known| known != text)).await?;
        }
        let begun = others.and(self.outcome(&phone, result))?;
        if let Some((call, pin)) = begun.clone().zip(pin) {
            spawn_task(send_pin(phone, text.to_owned(), call, pin));
        }
        Ok(begun)
    }

    /// The result of a command, for the person.
    pub(super) fn outcome(
        &self,
        phone: &ControlledPhone,
        result: CommandResult,
    ) -> Result<Option<String>, PhoneCommandError> {
        match result {
            CommandResult::Done { call } => Ok(call),
            CommandResult::Refused(failure) => {
                Err(problem_of(&failure, self.link_of(&phone.appearance)).refused().into())
            }
            CommandResult::Late | CommandResult::Busy => Err(PhoneCommandError::Late),
            CommandResult::Unknown => Err(PhoneErrorCode::NoResponse.failed().into()),
        }
    }
}

fn problem_of(failure: &Failure, link: Option<&Cti>) -> PhoneErrorCode {
    match link.and_then(|link| Forbidden::from_failure(link, failure)) {
        Some(Forbidden::SideEffects) => return PhoneErrorCode::SideEffectForbidden,
        Some(Forbidden::ForwardOutside) => return PhoneErrorCode::ForwardingForbidden,
        None => {}
    }
    match failure.value().unwrap_or_default() {
        "invalidCalledDeviceState" => PhoneErrorCode::PartyUnavailable,
        reason if reason.contains("Called") || reason.contains("estination") => PhoneErrorCode::InvalidNumber,
        reason if reason.contains("OutOfService") => PhoneErrorCode::PhoneNotConnected,
        "serviceNotSupported" | "requestIncompatibleWithDevice" => PhoneErrorCode::NotSupported,
        // The call exists, but it still rings, for example.
        reason if reason.ends_with("State") || reason.starts_with("requestIncompatible") => PhoneErrorCode::Refused,
        reason if reason.starts_with("noCall") || reason.contains("onnection") => PhoneErrorCode::CallEnded,
        _ => PhoneErrorCode::Refused,
    }
}

/// One service, unless a forwarding is turned off: then one for each immediate forwarding that is on.
fn services_for(session: &Session, command: &PhoneCommand) -> Result<Vec<Service>, PhoneError> {
    let at = |call: &str| session.connection(call);
    let text = |text: &str| checked(text).map(str::to_owned);
    let forwarding = |forwarding_type: &str, to: Option<String>| Service::SetForwarding {
        device: session.line.clone(),
        forwarding_type: forwarding_type.to_owned(),
        activate: to.is_some(),
        to,
    };
    Ok(vec![match command {
        PhoneCommand::Call { number } => Service::MakeCall {
            calling: session.line.clone(),
            called: text(number)?,
            auto_originate: Some("doNotPrompt".to_owned()),
            correlator: None,
        },
        PhoneCommand::Answer { call } => Service::AnswerCall { call: at(call) },
        PhoneCommand::Hold { call } => Service::HoldCall { call: at(call) },
        PhoneCommand::Resume { call } => Service::RetrieveCall { call: at(call) },
        PhoneCommand::End { call } => Service::ClearConnection { connection: at(call), reason: None },
        PhoneCommand::Transfer { call, number } => {
            Service::SingleStepTransferCall { active: at(call), to: text(number)? }
        }
        PhoneCommand::Connect { held, active } => Service::TransferCall { held: at(held), active: at(active) },
        PhoneCommand::Digits { call, digits } => {
            Service::GenerateDigits { connection: at(call), characters: text(digits)? }
        }
        PhoneCommand::Forward { number: Some(number) } => forwarding(IMMEDIATE[0], Some(text(number)?)),
        PhoneCommand::Forward { number: None } => {
            let is_on = |one: &&str| session.control.iter().any(|control| control.forwardings.contains_key(*one));
            let mut types = Vec::from_iter(IMMEDIATE.into_iter().filter(is_on));
            if types.is_empty() {
                types.push(IMMEDIATE[0]);
            }
            return Ok(types.into_iter().map(|one| forwarding(one, None)).collect());
        }
        PhoneCommand::DoNotDisturb { is_on } => Service::SetDoNotDisturb { device: session.line.clone(), on: *is_on },
        PhoneCommand::Consult { call, number } => {
            Service::ConsultationCall { existing: at(call), consulted: text(number)?, correlator: None }
        }
        PhoneCommand::Conference { held, active } => Service::ConferenceCall { held: at(held), active: at(active) },
        PhoneCommand::Swap { held, active } => Service::AlternateCall { held: at(held), active: at(active) },
        PhoneCommand::Reconnect { held, active } => Service::ReconnectCall { active: at(active), held: at(held) },
        PhoneCommand::SeeMissed
        | PhoneCommand::ClearRecent
        | PhoneCommand::AddFavourite { .. }
        | PhoneCommand::RemoveFavourite { .. }
        | PhoneCommand::AwayText { .. }
        | PhoneCommand::PickUp { .. }
        | PhoneCommand::ToMailbox { .. }
        | PhoneCommand::Refresh => return Ok(Vec::new()),
    }])
}

#[cfg(test)]
mod tests {
    use lyncpin_core::people::user_index::Appearance;
    use lyncpin_core::session::control::Assignment;
    use lyncpin_protocol::id::Timestamp;

    use super::{PhoneCommand, Service, Session, services_for};

    #[test]
    fn ending_a_forwarding_names_the_immediate_types_that_are_on() {
        let signed_in = Assignment::SignedIn(Appearance::new("sip:anna@contoso.com", "tel:+14255550101", "5101"));
        let mut session = Session::watch(1, signed_in, "pbx".to_owned(), Timestamp(0)).unwrap();
        let stop = |session: &Session| services_for(session, &PhoneCommand::Forward { number: None }).unwrap();
        let off = |kind: &str| Service::SetForwarding {
            device: "tel:+14255550101".to_owned(),
            forwarding_type: kind.to_owned(),
            activate: false,
            to: None,
        };
        assert_eq!(stop(&session), [off("forwardImmediate")]);

        let are_on = ["forwardImmInt", "forwardImmExt", "forwardBusyExt"];
        session.control.as_mut().unwrap().forwardings = are_on.map(|kind| (kind.to_owned(), None)).into();
        assert_eq!(stop(&session), ["forwardImmExt", "forwardImmInt"].map(off));
    }
}
