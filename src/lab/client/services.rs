//! One method for each service. A call is given by its call id. The device is always the user's own line, as
//! in real clients.

use std::time::Duration;

use lyncpin_protocol::csta::{ConnectionId, FORWARDING_TYPES, Failure, Outcome, Service};

use super::{RccUser, dialog};

type Answered = Result<Reply, Unanswered>;

impl RccUser {
    fn local_connection(&self, call: &str) -> ConnectionId {
        ConnectionId::new(call, self.line())
    }

    /// The desk phone places the call at once (`doNotPrompt`).
    pub async fn make_call(&self, to: &str) -> Answered {
        self.invoke(Service::MakeCall {
            calling: self.line(),
            called: to.to_owned(),
            auto_originate: Some("doNotPrompt".to_owned()),
            correlator: None,
        })
        .await
    }

    pub async fn answer(&self, call: &str) -> Answered {
        self.invoke(Service::AnswerCall { call: self.local_connection(call) }).await
    }

    /// ClearConnection: this user leaves the call.
    pub async fn hang_up(&self, call: &str) -> Answered {
        self.invoke(Service::ClearConnection { connection: self.local_connection(call), reason: None }).await
    }

    /// ClearCall: all parties leave the call.
    pub async fn clear_call(&self, call: &str) -> Answered {
        self.invoke(Service::ClearCall { call: self.local_connection(call) }).await
    }

    pub async fn hold(&self, call: &str) -> Answered {
        self.invoke(Service::HoldCall { call: self.local_connection(call) }).await
    }

    pub async fn retrieve(&self, call: &str) -> Answered {
        self.invoke(Service::RetrieveCall { call: self.local_connection(call) }).await
    }

    /// Swaps the two calls.
    pub async fn alternate(&self, held: &str, active: &str) -> Answered {
        self.invoke(Service::AlternateCall { held: self.local_connection(held), active: self.local_connection(active) })
            .await
    }

    /// Ends the active call and goes back to the held one.
    pub async fn reconnect(&self, active: &str, held: &str) -> Answered {
        self.invoke(Service::ReconnectCall { active: self.local_connection(active), held: self.local_connection(held) })
            .await
    }

    pub async fn consult(&self, call: &str, to: &str) -> Answered {
        self.invoke(Service::ConsultationCall {
            existing: self.local_connection(call),
            consulted: to.to_owned(),
            correlator: None,
        })
        .await
    }

    pub async fn transfer(&self, held: &str, active: &str) -> Answered {
        self.invoke(Service::TransferCall { held: self.local_connection(held), active: self.local_connection(active) })
            .await
    }

    pub async fn blind_transfer(&self, call: &str, to: &str) -> Answered {
        self.invoke(Service::SingleStepTransferCall { active: self.local_connection(call), to: to.to_owned() }).await
    }

    /// Sends a ringing call elsewhere.
    pub async fn deflect(&self, call: &str, to: &str) -> Answered {
        self.invoke(Service::DeflectCall { call: self.local_connection(call), to: to.to_owned() }).await
    }

    pub async fn conference(&self, held: &str, active: &str) -> Answered {
        self.invoke(Service::ConferenceCall {
            held: self.local_connection(held),
            active: self.local_connection(active),
        })
        .await
    }

    /// SingleStepConferenceCall.
    pub async fn join(&self, call: &str, device: &str) -> Answered {
        self.invoke(Service::SingleStepConferenceCall {
            active: self.local_connection(call),
            join: device.to_owned(),
            participation: None,
        })
        .await
    }

    pub async fn send_digits(&self, call: &str, characters: &str) -> Answered {
        self.invoke(Service::GenerateDigits {
            connection: self.local_connection(call),
            characters: characters.to_owned(),
        })
        .await
    }

    /// Sets `forwardImmediate`, or ends it for `None`.
    pub async fn forward(&self, to: Option<&str>) -> Answered {
        self.invoke(Service::SetForwarding {
            device: self.line(),
            forwarding_type: FORWARDING_TYPES[0].to_owned(),
            activate: to.is_some(),
            to: to.map(str::to_owned),
        })
        .await
    }

    pub async fn forwarding(&self) -> Answered {
        self.invoke(Service::GetForwarding { device: self.line() }).await
    }

    pub async fn set_do_not_disturb(&self, on: bool) -> Answered {
        self.invoke(Service::SetDoNotDisturb { device: self.line(), on }).await
    }

    pub async fn do_not_disturb(&self) -> Answered {
        self.invoke(Service::GetDoNotDisturb { device: self.line() }).await
    }

    pub async fn snapshot_device(&self) -> Answered {
        self.invoke(Service::SnapshotDevice { device: self.line() }).await
    }

    pub async fn snapshot_call(&self, call: &str) -> Answered {
        self.invoke(Service::SnapshotCall { call: self.local_connection(call) }).await
    }

    #[cfg(test)]
    pub(crate) async fn set_message_waiting(&self, on: bool) -> Answered {
        self.invoke(Service::SetMessageWaitingIndicator { device: self.line(), on }).await
    }

    pub async fn message_waiting(&self) -> Answered {
        self.invoke(Service::GetMessageWaitingIndicator { device: self.line() }).await
    }
}

/// The answer to a service: done, or refused by the switch ([`Outcome::Failed`]); either is definite.
#[derive(Clone, Debug, PartialEq)]
pub struct Reply {
    pub outcome: Outcome,
    /// From sending the request to its final answer.
    pub took: Duration,
    pub cseq: u32,
}

impl Reply {
    pub fn refusal(&self) -> Option<&Failure> {
        match &self.outcome {
            Outcome::Failed(failure) => Some(failure),
            _ => None,
        }
    }

    pub fn is_done(&self) -> bool {
        self.refusal().is_none()
    }

    /// The call the outcome names.
    pub fn call(&self) -> Option<&ConnectionId> {
        match &self.outcome {
            Outcome::MakeCall { calling: call }
            | Outcome::ConsultationCall { initiated: call }
            | Outcome::TransferCall { transferred: call, .. }
            | Outcome::SingleStepTransferCall { transferred: call, .. }
            | Outcome::ConferenceCall { conference: call, .. }
            | Outcome::SingleStepConferenceCall { conferenced: call } => Some(call),
            _ => None,
        }
    }
}

/// A service without an outcome.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unanswered {
    #[error("SIP {status} {reason}")]
    Sip {
        status: u16,
        reason: String,
        retry_after_s: Option<u32>,
        /// An earlier copy of the request was sent on a connection that was lost.
        is_repeat: bool,
    },
    /// A 2xx without the expected outcome in its body.
    #[error("the answer's body is not the outcome")]
    BadBody,
    #[error("no answer in time")]
    TimedOut,
    #[error("the connection was lost before the answer")]
    FlowLost,
    #[error("no connection to send on")]
    NotSent,
    #[error("too many requests open")]
    Busy,
}

impl Unanswered {
    /// The gateway asks to try again later.
    pub fn is_for_now(&self) -> bool {
        matches!(self, Self::Sip { status, retry_after_s, .. } if dialog::is_retryable(*status, retry_after_s.is_some()))
    }

    /// Whether the service was certainly not carried out. After 408, 500 and 504 this is unknown. It is also
    /// unknown if a repetition gets "try again later", because that node has no information about the first
    /// copy.
    pub fn is_definite(&self) -> bool {
        match self {
            Self::Sip { is_repeat, .. } if self.is_for_now() => !is_repeat,
            Self::Sip { status, .. } => !matches!(status, 408 | 500 | 504),
            Self::NotSent | Self::Busy => true,
            Self::BadBody | Self::TimedOut | Self::FlowLost => false,
        }
    }
}
