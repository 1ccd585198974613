//! A command with its deadline. The deadline is a time of the node that carries the command out: the page receives
//! that node's time with the events, and adds the time that is left. So the browser's clock does not matter, and a
//! request that has waited in a socket is recognised as late.

use std::fmt;
use std::str::FromStr;

use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use serde::{Deserialize, Serialize};

use super::view::PhoneCommand;
use crate::admin::api::answer;
use crate::admin::backend::NotDone;
use crate::admin::problem::problem;
use crate::id::Moment;
use crate::machine::personal_phone::Choice;

pub(super) const ID_HEADER: &str = "lyncpin-command-id";
pub(super) const DEADLINE_HEADER: &str = "lyncpin-deadline";
const ID_BYTES_MAX: usize = 64;

/// A time on the clock of one node, written as `3f2a91c0.1766744589000`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeTime {
    /// Random, and new with each start of a node. Times of two clocks cannot be compared.
    pub clock: u32,
    pub at: Moment,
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
        Ok(Self { clock: u32::from_str_radix(clock, 16)?, at: Moment(ms.parse()?) })
    }
}

/// A request that changes something at a person's phone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PhoneOrder {
    pub action: PhoneAction,
    /// The same in each copy of one request. Only one copy is carried out.
    pub id: Option<String>,
    /// `None`: the time counts from the request's arrival.
    pub deadline: Option<NodeTime>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PhoneAction {
    Command(PhoneCommand),
    Choose(Choice),
}

/// Why an order has no success.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum OrderError {
    #[error(transparent)]
    NotDone(#[from] NotDone),
    /// Definite for this copy. Also if the deadline is a time of a node that no longer carries commands out.
    #[error("this could not be done in time, and will not be done later")]
    Late,
    /// Unsettled. A copy with the same id may be sent.
    #[error("the other node did not answer; look at your phone")]
    Unanswered,
}

/// The headers of an order are invalid.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum HeaderError {
    #[error("{ID_HEADER} must have 1 to {ID_BYTES_MAX} letters, digits and hyphens")]
    Id,
    #[error("{DEADLINE_HEADER} must be a time of /api/v1/phone/events, such as 3f2a91c0.1766744589000")]
    Deadline,
}

impl PhoneOrder {
    pub(super) fn read(action: PhoneAction, headers: &HeaderMap) -> Result<Self, HeaderError> {
        let text = |name| headers.get(name).map(|value| value.to_str().unwrap_or_default());
        let is_id = |id: &str| {
            (1..=ID_BYTES_MAX).contains(&id.len()) && id.bytes().all(|c| c.is_ascii_alphanumeric() || c == b'-')
        };
        let id = text(ID_HEADER).map(|id| is_id(id).then(|| id.to_owned()).ok_or(HeaderError::Id)).transpose()?;
        let deadline = text(DEADLINE_HEADER).map(str::parse).transpose().map_err(|_| HeaderError::Deadline)?;
        Ok(Self { action, id, deadline })
    }
}

impl OrderError {
    /// Only a client that sends deadlines receives the statuses after which it may send a copy.
    pub(super) fn response(self, has_deadline: bool) -> Response {
        let status = match self {
            Self::NotDone(why) => return answer(Err(why)),
            _ if !has_deadline => StatusCode::SERVICE_UNAVAILABLE,
            Self::Late => StatusCode::PRECONDITION_FAILED,
            Self::Unanswered => StatusCode::BAD_GATEWAY,
        };
        problem(status, self.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(name: &'static str, value: &str) -> Result<PhoneOrder, HeaderError> {
        let mut headers = HeaderMap::new();
        headers.insert(name, value.parse().unwrap());
        PhoneOrder::read(PhoneAction::Command(PhoneCommand::SeeMissed), &headers)
    }

    #[test]
    fn a_time_is_read_as_it_was_written() {
        let time = NodeTime { clock: 0xa1, at: Moment(u64::MAX) };
        assert_eq!(read(DEADLINE_HEADER, &time.to_string()).unwrap().deadline, Some(time));
    }

    #[test]
    fn an_invalid_header_is_refused_and_not_ignored() {
        for deadline in ["", "a1", "a1.", ".5", "a1.5.5", "a1.-5", "g.5", "123456789.5", "a1.5é"] {
            assert_eq!(read(DEADLINE_HEADER, deadline), Err(HeaderError::Deadline), "{deadline}");
        }
        for id in ["", "a b", "é", &"a".repeat(ID_BYTES_MAX + 1)] {
            assert_eq!(read(ID_HEADER, id), Err(HeaderError::Id), "{id}");
        }
    }
}
