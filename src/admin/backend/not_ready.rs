//! Why a machine accepts no users.

use std::fmt;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotReady {
    #[error("starting")]
    Starting,
    #[error("starting: {0}")]
    WaitsForVoters(MissingVoters),
    #[error("this machine was replaced or removed, and serves no users")]
    Replaced,
    #[error("no quorum")]
    NoQuorum,
    #[error("no leader")]
    NoLeader,
    /// The health check for the last resort ignores this reason.
    #[error("serves alone")]
    ServesAlone,
    /// During and after a drain.
    #[error("it is draining")]
    Draining,
    #[error("it waits for its CTI links")]
    WaitsForLinks,
    #[error("it has reached its limit of {sessions_max} sessions")]
    Full { sessions_max: usize },
    #[error("it has no file descriptor left for new connections; raise LimitNOFILE of its unit")]
    NoFileDescriptor,
    #[error("it has no certificate that can be used")]
    NoCertificate,
    #[error("a session thread does not answer")]
    SilentThread,
}

impl NotReady {
    /// The form in which the reasons reach a client or another node.
    pub fn texts(reasons: &[Self]) -> Vec<String> {
        reasons.iter().map(Self::to_string).collect()
    }
}

/// The voters that a starting node cannot reach.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MissingVoters {
    pub ids: Vec<u32>,
    /// The number of all voters.
    pub voters: usize,
}

impl fmt::Display for MissingVoters {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ids: Vec<String> = self.ids.iter().map(u32::to_string).collect();
        let missing = match ids.as_slice() {
            [one] => format!("voter {one} does not answer"),
            several => format!("voters {} do not answer", lyncpin_proto::text::plural::listed(several)),
        };
        if self.voters - self.ids.len() > self.voters / 2 {
            write!(f, "{missing}, and the first start of a pair needs all of them")
        } else {
            write!(f, "waits for a quorum; {missing}")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_starting_node_names_the_missing_voters() {
        let text =
            |ids: &[u32], voters| NotReady::WaitsForVoters(MissingVoters { ids: ids.to_vec(), voters }).to_string();
        assert_eq!(text(&[2, 3], 3), "starting: waits for a quorum; voters 2 and 3 do not answer");
        assert_eq!(text(&[3], 3), "starting: voter 3 does not answer, and the first start of a pair needs all of them");
        assert_eq!(text(&[2, 3, 4], 5), "starting: waits for a quorum; voters 2, 3 and 4 do not answer");
    }
}
