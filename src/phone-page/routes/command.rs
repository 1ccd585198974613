//! Reads the id and the deadline of a command from its headers, and answers one that has failed.

use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use lyncpin_http::routes::openapi::{Responses, documented_error};
use lyncpin_people::accounts::phone_problem::{PhoneErrorCode, phone_error_response};
use utoipa::{IntoParams, IntoResponses};

use crate::commands::{CommandRequest, PhoneAction, PhoneCommandError};
use crate::deadline::NodeTime;

pub(crate) const ID_HEADER: &str = "lyncpin-command-id";
pub(crate) const DEADLINE_HEADER: &str = "lyncpin-deadline";
const ID_BYTES_MAX: usize = 64;

/// The headers of a command, for the OpenAPI document.
#[derive(IntoParams)]
#[into_params(parameter_in = Header)]
#[expect(dead_code, reason = "only the schema is used")]
pub(super) struct CommandHeaders {
    /// The last time from the events, plus the milliseconds that are left, at most 9000. After it, nothing is sent to
    /// the phone system. Default: 9 s after the request has arrived.
    #[param(rename = "lyncpin-deadline", nullable = false, pattern = "^[0-9a-f]{1,8}\\.[0-9]+$")]
    deadline: Option<String>,
    /// Random, and the same in each copy of this request. For 30 s, copies get the first one's result, at either node and
    /// also after a failover.
    #[param(rename = "lyncpin-command-id", nullable = false, pattern = "^[0-9A-Za-z-]{1,64}$")]
    id: Option<String>,
}

/// The statuses that only [`command_error_response`] has, for the OpenAPI document.
pub(super) struct CommandErrors;

impl IntoResponses for CommandErrors {
    fn responses() -> Responses {
        let late = "Only with a deadline: it has passed, or the phone takes no command now. This copy was not \
            carried out. Another one may be sent with a newer time.";
        let unanswered = "Only with a deadline: the other node did not answer, so the result is not known. A copy may \
            be sent.";
        Responses::from([
            ("412".into(), documented_error(late).into()),
            ("502".into(), documented_error(unanswered).into()),
        ])
    }
}

/// The headers of a command are invalid.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum HeaderError {
    #[error("{ID_HEADER} must have 1 to {ID_BYTES_MAX} letters, digits and hyphens")]
    Id,
    #[error("{DEADLINE_HEADER} must be a time of /api/v1/phone/events, such as 3f2a91c0.1766744589000")]
    Deadline,
}

pub(super) fn read_command(action: PhoneAction, headers: &HeaderMap) -> Result<CommandRequest, HeaderError> {
    let text = |name| headers.get(name).map(|value| value.to_str().unwrap_or_default());
    let id = text(ID_HEADER);
    if let Some(id) = id
        && !is_command_id(id)
    {
        return Err(HeaderError::Id);
    }
    let deadline = match text(DEADLINE_HEADER) {
        Some(deadline) => Some(deadline.parse::<NodeTime>().map_err(|_| HeaderError::Deadline)?.at),
        None => None,
    };
    Ok(CommandRequest { action, id: id.map(str::to_owned), deadline })
}

fn is_command_id(id: &str) -> bool {
    (1..=ID_BYTES_MAX).contains(&id.len()) && id.bytes().all(|c| c.is_ascii_alphanumeric() || c == b'-')
}

/// Only a client that sends deadlines receives the statuses after which it may send a copy.
pub(crate) fn command_error_response(error: PhoneCommandError, has_deadline: bool) -> Response {
    match error {
        PhoneCommandError::Late if has_deadline => {
            phone_error_response(StatusCode::PRECONDITION_FAILED, PhoneErrorCode::Late)
        }
        PhoneCommandError::Unanswered if has_deadline => {
            phone_error_response(StatusCode::BAD_GATEWAY, PhoneErrorCode::NodeSilent)
        }
        error => error.into_response(),
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_protocol::id::Timestamp;

    use super::*;

    fn read(name: &'static str, value: &str) -> Result<CommandRequest, HeaderError> {
        let mut headers = HeaderMap::new();
        headers.insert(name, value.as_bytes().try_into().unwrap());
        read_command(PhoneAction::Dial { number: "5102".to_owned(), key: None }, &headers)
    }

    #[test]
    fn a_time_is_read_as_it_was_written() {
        let time = NodeTime { clock: 0xa1, at: Timestamp(u64::MAX) };
        assert_eq!(read(DEADLINE_HEADER, &time.to_string()).unwrap().deadline, Some(time.at));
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
