//! Resolves a commit with an unknown result. Over TCP a peer sends its request only once. So the effects of a committed
//! record must not be lost because the leader failed, or because the lease expired before they were executed.

use std::time::Duration;

use serde::Serialize;
use tokio::time::{Instant, sleep};

use super::{CommitError, Incarnation, Loaded, RecordBody, Records};

/// Interval between two checks for a quorum or the lease.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// An actor that waits longer counts as hung.
const TIMEOUT: Duration = Duration::from_secs(5);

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
    pub fn written<T: Serialize>(body: &T) -> Self {
        // Err: a body is always JSON. If it were not, no record would be equal.
        Self::Written(serde_json::to_vec(body).unwrap_or_default())
    }

    /// The version of the record, if it is in this state and belongs to `this_node`.
    pub(crate) fn version_of<T: Serialize>(&self, found: Option<&Loaded<T>>, this_node: Incarnation) -> Option<u64> {
        match (self, found) {
            (Self::Removed, None) => Some(0),
            (Self::Written(body), Some(found)) if found.owner == this_node => {
                let is_equal = serde_json::to_vec(&found.value).is_ok_and(|found| found == *body);
                is_equal.then_some(found.version)
            }
            (Self::Unchanged(version), Some(found)) if found.owner == this_node => {
                (found.version == *version).then_some(found.version)
            }
            _ => None,
        }
    }
}

impl Records {
    /// Waits until the state of the record is known and `may_act` is true. Returns the record's version if it is as
    /// expected: the effects may then be executed. `None`: it differs, or is still unknown after 5 s. The caller then
    /// drops its state, and continues from the record.
    pub async fn resolve<T: RecordBody>(
        &self,
        key: &str,
        expected: &Expected,
        may_act: impl Fn() -> bool,
    ) -> Option<u64> {
        let (this_node, deadline) = (self.incarnation(), Instant::now() + TIMEOUT);
        while Instant::now() < deadline {
            match self.store().catch_up().await {
                Ok(()) => {
                    // Fenced: another node owns the record or has owned it.
                    self.node_of(this_node)?;
                    let found = self.load::<T>(key).ok()?;
                    let Some(version) = expected.version_of(found.as_ref(), this_node) else {
                        let found = found.map(|found| (found.owner, found.version));
                        tracing::debug!(key, ?found, "the record differs from the intended commit");
                        return None;
                    };
                    if may_act() {
                        return Some(version);
                    }
                }
                Err(CommitError::Closed) => return None,
                Err(_) => {}
            }
            sleep(POLL_INTERVAL).await;
        }
        None
    }
}
