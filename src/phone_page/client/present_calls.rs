//! The calls that a phone has when its client signs in. Their events follow the answer to MonitorStart.

use std::time::Duration;

use tokio::time::timeout;

use crate::client::{CallView, RccUser, Reply};
use crate::csta::Outcome;

/// After this time the phone is used nevertheless, because a phone system may never report its calls.
const WAIT_MAX: Duration = Duration::from_secs(2);

/// Returns when the session's view has them. Until then a page would show an idle phone, and dialling would not hold the
/// present call.
pub(super) async fn until_in_view(session: &RccUser) {
    let snapshot = timeout(WAIT_MAX, session.snapshot_device()).await;
    let Ok(Ok(Reply { outcome: Outcome::SnapshotDevice { calls, .. }, .. })) = snapshot else { return };
    let has_all = |view: &CallView| {
        let mut ids = calls.iter().map(|call| call.connection.call.as_str());
        ids.all(|id| view.call(id).is_some() || view.has_ended(id)).then_some(())
    };
    session.until(WAIT_MAX, has_all).await;
}
