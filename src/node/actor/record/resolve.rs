//! Finds out whether an unacknowledged commit of a session succeeded.

use std::sync::Arc;

use lyncpin_proto::id::SessionId;
use lyncpin_proto::machine::session::Session;

use crate::actor::node::Node;
pub use crate::store::settle::Expected;

/// Waits until the state of the record is known and this node may act. Returns the record's version if it is as
/// expected: the effects may then be executed.
pub async fn is_committed(node: Arc<Node>, id: SessionId, expected: Expected) -> Option<u64> {
    node.records.resolve::<Session>(&super::key(&id), &expected, || node.may_act()).await
}
