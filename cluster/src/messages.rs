//! Two messages of consensus in the form of every released version. openraft has changed its own form of them.

use openraft::raft::{AppendError, AppendResult, VoteRequest};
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

/// A request for a vote. If a leader has handed over, the voters grant it although that leader's lease is still valid.
#[derive(Serialize, Deserialize)]
pub(crate) struct Candidacy {
    vote: Vote,
    last_log_id: Option<LogId>,
    /// Versions before 0.5.0 send and read only this.
    #[serde(default)]
    leadership_transfer: bool,
    #[serde(default)]
    leadership_transfer_from: Option<Vote>,
}

impl Candidacy {
    pub fn of(request: VoteRequest<Types>) -> Self {
        let VoteRequest { vote, last_log_id, leadership_transfer_from } = request;
        Self { vote, last_log_id, leadership_transfer: leadership_transfer_from.is_some(), leadership_transfer_from }
    }

    /// `own`: the vote of the receiver. If the sender names no leader, it is the one of the term before.
    pub fn into_request(self, own: Vote) -> VoteRequest<Types> {
        let is_own_leader =
            self.leadership_transfer && own.leader_id.term.checked_add(1) == Some(self.vote.leader_id.term);
        let leadership_transfer_from = self.leadership_transfer_from.or(is_own_leader.then_some(own));
        VoteRequest { vote: self.vote, last_log_id: self.last_log_id, leadership_transfer_from }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::wire::{decode, encode};

    #[test]
    fn a_hand_over_is_understood_between_versions() {
        let (leader, candidate) = (Vote::new_committed(5, 1), Vote::new(6, 2));
        let request = VoteRequest { leadership_transfer_from: Some(leader), ..VoteRequest::new(candidate, None) };
        let sent: Value = decode(&encode(&Candidacy::of(request.clone()))).unwrap();
        assert_eq!(sent["leadership_transfer"], true);

        let older = encode(&json!({ "vote": candidate, "last_log_id": null, "leadership_transfer": true }));
        let received = |own| decode::<Candidacy>(&older).unwrap().into_request(own);
        assert_eq!(received(leader), request);
        assert_eq!(received(Vote::new_committed(6, 1)), VoteRequest::new(candidate, None), "a later leader");
    }
}
