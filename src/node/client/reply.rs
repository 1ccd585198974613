//! The result of a service: its reply, or why there is none.

use std::time::Duration;

use lyncpin_proto::csta::{ConnectionId, Failure, Outcome};

use super::dialog;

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
