//! Service requests of a session to its link, and how they fail.

use serde::{Deserialize, Serialize};

/// Identifies a service that a session requests from its link; unique within the session. The record holds it
/// while a client's service is open.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct RequestId(pub u64);

/// Why a service has no outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum LinkFailed {
    /// Definite: the link was down or full, and the PBX never received the service.
    #[error("the CTI link did not accept the service")]
    NotSent,
    /// Unresolved: the link was lost after sending; ask for a snapshot.
    #[error("the CTI link was lost before the PBX answered")]
    Lost,
    /// Unresolved: no answer by the deadline.
    #[error("the PBX did not answer in time")]
    TimedOut,
}
