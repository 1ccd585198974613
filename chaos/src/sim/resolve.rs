//! Finds out whether an unacknowledged commit succeeded, as the product does.

use std::rc::Rc;
use std::time::Duration;

use lyncpin::actor::record;
use lyncpin::actor::record::resolve::Expected;
use lyncpin::id::SessionId;
use lyncpin::machine::session::Session;
use tokio::time::{Instant, sleep};

use super::gateway::Node;

/// As in the product: the pause between two checks, and the time limit.
const PAUSE_MS: u64 = 20;
const PATIENCE_MS: u64 = 5_000;

/// Waits until the outcome is known and this node may act. Returns the record's version if the record is as expected
/// and belongs to this node.
pub async fn is_committed(node: &Rc<Node>, id: &SessionId, expected: Expected) -> Option<u64> {
    let (key, own) = (record::key(id), node.records.incarnation());
    let deadline = Instant::now() + Duration::from_millis(PATIENCE_MS);
    while Instant::now() < deadline {
        if node.records.store().catch_up().await.is_ok() {
            node.records.node_of(own)?;
            let found = node.records.load::<Session>(&key).ok()?;
            let version = expected.met_by(found.as_ref(), own)?;
            if node.may_act() {
                return Some(version);
            }
        }
        sleep(Duration::from_millis(PAUSE_MS)).await;
    }
    None
}
