//! A command with its deadline. The deadline is a time of the node that carries the command out: the page receives
//! that node's time with the events, and adds the time that is left. So the browser's clock does not matter, and a
//! request that has waited in a socket is recognised as late.

use std::fmt;
use std::str::FromStr;

use axum::response::{IntoResponse, Response};
use lyncpin_admin::ApiError;
use lyncpin_proto::id::Timestamp;
use lyncpin_proto::machine::personal_phone::Choice;
use serde::{Deserialize, Serialize};

use super::phone_view::PhoneCommand;
use crate::accounts::phone_problem::{PhoneError, PhoneErrorCode};

/// A time on the clock of one node, written as `3f2a91c0.1766744589000`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeTime {
    /// Random, and new with each start of a node. Times of two clocks cannot be compared.
    pub clock: u32,
    pub at: Timestamp,
}

impl fmt::Display for NodeTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:08x}.{}", self.clock, self.at.0)
    }
}

impl FromStr for NodeTime {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (clock, ms) = text.split_once('.').unwrap_or((text, ""));
        Ok(Self { clock: u32::from_str_radix(clock, 16)?, at: Timestamp(ms.parse()?) })
    }
}

/// A request that changes something at a person's phone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CommandRequest {
    pub action: PhoneAction,
    /// The request's id, which is the same in each of its copies. Only one copy is carried out.
    pub id: Option<String>,
    /// `None`: the time counts from the request's arrival.
    pub deadline: Option<NodeTime>,
    /// The only ringing or parked call that the command may fetch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub call: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PhoneAction {
    Command(PhoneCommand),
    Choose(Choice),
    /// A program dials. The person need not be signed in.
    Dial {
        number: String,
        key: Option<DialKey>,
    },
    /// Reads the phone's settings like [`PhoneCommand::Refresh`], when it is this phone's turn.
    Poll,
}

/// An `Idempotency-Key`, in a form that does not reveal the number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DialKey {
    /// The hash of the key.
    pub id: u64,
    /// The hash of key and number.
    pub request: u64,
}

/// Why a command has no success.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum PhoneCommandError {
    #[error(transparent)]
    #[serde(rename = "Problem")]
    Phone(#[from] PhoneError),
    /// A [`Self::Phone`] without a code.
    #[error(transparent)]
    #[serde(rename = "NotDone")]
    Api(#[from] ApiError),
    /// Definite for this copy. Also if the deadline is a time of a node that no longer carries commands out.
    #[error("{}", PhoneErrorCode::Late.text())]
    Late,
    /// Unresolved. A copy with the same id may be sent.
    #[error("{}", PhoneErrorCode::NodeSilent.text())]
    Unanswered,
}

impl From<PhoneCommandError> for PhoneError {
    fn from(error: PhoneCommandError) -> Self {
        match error {
            PhoneCommandError::Phone(error) => error,
            PhoneCommandError::Api(reason) => Self::from_text(reason),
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
