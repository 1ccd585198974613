//! How a call has ended. Recent calls, webhooks, event streams and the history have the same results.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The final state of a call, at one phone or as a whole.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum CallResult {
    Answered,
    /// An incoming call was not answered at any phone.
    Missed,
    Declined,
    AnsweredElsewhere,
    /// The called party has not answered.
    NoAnswer,
    Failed,
    /// It has left the monitored phones, or has ended while no node had a link. It may have been answered.
    Unknown,
}

/// Whether a call that stops ringing with this cause (ECMA-269, EventCause) was answered at another phone.
pub fn is_answered_elsewhere(cause: &str) -> bool {
    matches!(cause, "multipleAlerting" | "callPickup")
}

/// Why a call was not connected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum CallFailure {
    Busy,
    NoAnswer,
    Declined,
    InvalidNumber,
    NotAllowed,
    Congestion,
    Unreachable,
}

impl CallFailure {
    /// From the cause of the Failed event (ECMA-269, EventCause).
    pub fn from_cause(cause: &str) -> Self {
        match cause {
            "busy" | "busyOverflow" | "aCDBusy" => Self::Busy,
            "callNotAnswered" | "alertTimeExpired" | "timeout" => Self::NoAnswer,
            "doNotDisturb" | "blocked" => Self::Declined,
            "destNotObtainable" | "invalidNumberFormat" | "numberUnallocated" | "numberChanged" => Self::InvalidNumber,
            "invalidAccountCode" | "unauthorisedBearerService" | "lockout" => Self::NotAllowed,
            "trunksBusy" | "selectedTrunkBusy" | "networkCongestion" | "resourcesNotAvailable" => Self::Congestion,
            _ => Self::Unreachable,
        }
    }
}
