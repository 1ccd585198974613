//! The answer to an append, in the form that 0.9.0 sends and reads. openraft has changed its own form of it.

use openraft::raft::{AppendError, AppendResult};
use serde::{Deserialize, Serialize};

use crate::raft::{LogId, Types, Vote};

/// A follower's answer to an append or a heartbeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AppendAnswer {
    /// All entries of the request are durable.
    Success,
    /// The log is durable up to this entry.
    PartialSuccess(Option<LogId>),
    /// The follower lacks the entry before those of the request.
    Conflict,
    HigherVote(Vote),
}

impl AppendAnswer {
    pub(crate) fn of(result: AppendResult<Types>) -> Self {
        match result {
            Ok(_) => Self::Success,
            Err(AppendError::Conflict { .. }) => Self::Conflict,
            Err(AppendError::HigherVote(vote)) => Self::HigherVote(vote),
        }
    }

    /// `previous` and `last` are those of the request.
    pub fn into_result(self, previous: Option<LogId>, last: Option<LogId>) -> AppendResult<Types> {
        match (self, previous) {
            (Self::Success, _) => Ok(last),
            (Self::PartialSuccess(durable), _) => Ok(durable),
            (Self::Conflict, Some(log_id)) => Err(AppendError::Conflict { log_id, hint: None }),
            // No log conflicts with the empty one.
            (Self::Conflict, None) => Ok(None),
            (Self::HigherVote(vote), _) => Err(AppendError::HigherVote(vote)),
        }
    }
}

#[cfg(test)]
mod tests {
    use openraft::raft::VoteRequest;
    use serde_json::{Value, json};

    use super::*;
    use crate::wire::{decode, encode};

    /// Votes are sent in openraft's own form.
    #[test]
    fn a_hand_over_is_understood_between_versions() {
        let (leader, candidate) = (Vote::new_committed(5, 1), Vote::new(6, 2));
        let request: VoteRequest<Types> =
            VoteRequest { leadership_transfer_from: Some(leader), ..VoteRequest::new(candidate, None) };
        let mut message = json!({ "vote": candidate, "last_log_id": null, "leadership_transfer_from": leader });
        assert_eq!(decode::<Value>(&encode(&request)).unwrap(), message);

        // 0.9.0 adds this member.
        message["leadership_transfer"] = true.into();
        assert_eq!(decode::<VoteRequest<Types>>(&encode(&message)).unwrap(), request);
    }
}
