//! Finds out whether an unacknowledged commit succeeded. Over TCP a client sends its request only once. So the
//! answer of a committed record must not be lost because the leader failed, or because the lease expired before
//! it was sent.

use std::sync::Arc;
use std::time::Duration;

use crate::actor::node::Node;
use crate::id::SessionId;
use crate::machine::session::Session;
use crate::store::{CommitError, Incarnation, Loaded};

/// Interval between two checks for a quorum or the lease.
const PAUSE_MS: u64 = 20;
/// An actor that waits longer counts as hung. Its session starts again when there is a quorum.
const PATIENCE_MS: u64 = 5_000;

/// The state of the record in which the effects of a step may be executed.
#[derive(Debug)]
pub enum Expected {
    Removed,
    /// In serialized form: state that is not recorded makes no difference.
    Written(Vec<u8>),
    /// The step has not changed the record, which had this version.
    Unchanged(u64),
}

impl Expected {
    pub fn written(session: &Session) -> Self {
        // Err: a session is always JSON. If it were not, no record would be equal.
        Self::Written(serde_json::to_vec(session).unwrap_or_default())
    }

    /// The version of the record, if it is in this state and belongs to `own`.
    pub fn met_by(&self, found: Option<&Loaded<Session>>, own: Incarnation) -> Option<u64> {
        match (self, found) {
            (Self::Removed, None) => Some(0),
            (Self::Written(session), Some(found)) if found.owner == own => {
                let is_it = serde_json::to_vec(&found.value).is_ok_and(|found| found == *session);
                is_it.then_some(found.version)
            }
            (Self::Unchanged(version), Some(found)) if found.owner == own => {
                (found.version == *version).then_some(found.version)
            }
            _ => None,
        }
    }
}

/// Waits until the state of the record is known and this node may act. Returns the record's version if it is as
/// expected: the effects may then be executed.
pub async fn is_committed(node: Arc<Node>, id: SessionId, expected: Expected) -> Option<u64> {
    let key = super::key(&id);
    let own = node.records.incarnation();
    let deadline = tokio::time::Instant::now() + Duration::from_millis(PATIENCE_MS);
    while tokio::time::Instant::now() < deadline {
        match node.records.store().catch_up().await {
            Ok(()) => {
                // Fenced: another node owns the record or has owned it.
                node.records.node_of(own)?;
                let found = node.records.load::<Session>(&key).ok()?;
                let Some(version) = expected.met_by(found.as_ref(), own) else {
                    let found = found.map(|found| (found.owner, found.version));
                    tracing::debug!(session = %id, ?found, "the record differs from the intended commit");
                    return None;
                };
                if node.may_act() {
                    return Some(version);
                }
            }
            Err(CommitError::Closed) => return None,
            Err(_) => {}
        }
        tokio::time::sleep(Duration::from_millis(PAUSE_MS)).await;
    }
    None
}
