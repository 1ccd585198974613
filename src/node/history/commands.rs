//! Records a user's command that has failed, with the error that the client got.

use lyncpin_core::session::Session;
use lyncpin_core::session::effect::CommandError;
use lyncpin_protocol::csta::{Failure, Service};

use super::entry::{Entry, Kind};
use crate::actor::node::Node;

/// Limit for a number that a client has sent.
const NUMBER_CHARS_MAX: usize = 64;

/// The purpose of a command, which is the same for all clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    Call,
    Answer,
    PickUp,
    End,
    Hold,
    Resume,
    Swap,
    Transfer,
    Conference,
    SendDigits,
    Forward,
    DoNotDisturb,
    MessageLamp,
    ChoosePhone,
}

impl Action {
    fn words(self) -> &'static str {
        match self {
            Self::Call => "place a call",
            Self::Answer => "answer a call",
            Self::PickUp => "pick up a call",
            Self::End => "end a call",
            Self::Hold => "hold a call",
            Self::Resume => "resume a call",
            Self::Swap => "swap two calls",
            Self::Transfer => "transfer a call",
            Self::Conference => "begin a conference",
            Self::SendDigits => "send digits",
            Self::Forward => "change the forwarding",
            Self::DoNotDisturb => "change do not disturb",
            Self::MessageLamp => "change the message lamp",
            Self::ChoosePhone => "choose a phone",
        }
    }

    /// The action of a service, and its target or an empty text. `None`: the service is no command.
    fn of(service: &Service) -> Option<(Self, &str)> {
        Some(match service {
            Service::MakeCall { called: to, .. } | Service::ConsultationCall { consulted: to, .. } => (Self::Call, to),
            Service::SingleStepTransferCall { to, .. } | Service::DeflectCall { to, .. } => (Self::Transfer, to),
            Service::SingleStepConferenceCall { join, .. } => (Self::Conference, join),
            Service::SetForwarding { to, .. } => (Self::Forward, to.as_deref().unwrap_or_default()),
            Service::AnswerCall { .. } => (Self::Answer, ""),
            Service::ClearConnection { .. } | Service::ClearCall { .. } => (Self::End, ""),
            Service::HoldCall { .. } => (Self::Hold, ""),
            Service::RetrieveCall { .. } | Service::ReconnectCall { .. } => (Self::Resume, ""),
            Service::AlternateCall { .. } => (Self::Swap, ""),
            Service::TransferCall { .. } => (Self::Transfer, ""),
            Service::ConferenceCall { .. } => (Self::Conference, ""),
            Service::GenerateDigits { .. } => (Self::SendDigits, ""),
            Service::SetDoNotDisturb { .. } => (Self::DoNotDisturb, ""),
            Service::SetMessageWaitingIndicator { .. } => (Self::MessageLamp, ""),
            _ => return None,
        })
    }
}

/// A command that was answered with an error.
pub struct FailedCommand<'a> {
    pub user: &'a str,
    pub device: &'a str,
    pub action: Action,
    /// Its target, without a PIN. Empty: it has none.
    pub number: &'a str,
    /// Where the user gave it, such as "in Lync".
    pub place: &'a str,
    pub error: &'a str,
    /// The error's stable name.
    pub code: &'a str,
    /// See [`Entry::id`].
    pub id: &'a str,
}

impl Node {
    pub fn record_failed_command(&self, command: &FailedCommand<'_>) {
        let FailedCommand { user, device, action, number, place, error, code, id } = *command;
        let entry = Entry {
            user: user.to_owned(),
            device: device.to_owned(),
            number: number.chars().take(NUMBER_CHARS_MAX).collect(),
            name: (self.name_of)(number),
            reason: code.to_owned(),
            id: id.to_owned(),
            ..Entry::problem(Kind::Call, format!("could not {} {place}: {error}", action.words()))
        };
        self.history.record_call(entry, 0);
    }

    pub(crate) fn record_failed_service(&self, session: &Session, service: &Service, error: &CommandError) {
        // The phone page may try again, and has errors of its own. It records the one that it shows.
        if !session.is_lync() {
            return;
        }
        let Some((action, target)) = Action::of(service) else { return };
        let (words, code) = match error {
            CommandError::Refused(failure) => (failure_words(failure), failure.value().unwrap_or(failure.group())),
            CommandError::TooManyOpen => ("too many commands were waiting", "too_many_open"),
            CommandError::Unanswered => ("the phone system did not answer in time", "no_response"),
        };
        self.record_failed_command(&FailedCommand {
            user: &session.appearance.sip,
            device: &session.appearance.device,
            action,
            // Keys after a pause may be a PIN.
            number: target.split(',').next().unwrap_or_default(),
            place: "in Lync",
            error: &format!("{words} ({code})"),
            code,
            id: "",
        });
    }
}

/// Lync words a failure itself, so this is its meaning (ECMA-269 clause 11).
fn failure_words(failure: &Failure) -> &'static str {
    let about_number = [
        Failure::invalid_called_device_id(),
        Failure::invalid_destination(),
        Failure::invalid_destination_device_id(),
        Failure::invalid_forwarding_destination(),
    ];
    if about_number.contains(failure) {
        "this number cannot be dialled"
    } else if *failure == Failure::resource_out_of_service() {
        "the phone system did not answer, or the phone is not connected"
    } else if *failure == Failure::service_not_supported() {
        "the phone system cannot do this"
    } else if failure.means_no_such_call() {
        "this call has ended"
    } else {
        "the phone system refused it"
    }
}
