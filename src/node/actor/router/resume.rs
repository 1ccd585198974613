//! Continues a session or call that stopped because its record could not be committed.

use std::sync::Arc;
use std::time::Duration;

use lyncpin_proto::id::SessionId;
use lyncpin_proto::machine::input::FlowId;
use lyncpin_proto::sip::Message;

use crate::actor::node::Node;
use crate::actor::tasks::has_panicked;
use crate::actor::{record, router};
use crate::runtime::spawn_local;
use crate::store::CommitError;

/// Interval between two checks for a quorum.
const QUORUM_POLL_MS: u64 = 50;

/// Waits until the state of the record is known, then starts the session if this node still owns it. The request that
/// it was handling is routed again to the current owner. If the record already contains the request, it counts as a
/// retransmission.
pub fn resume(node: Arc<Node>, id: SessionId, at_work: Option<(FlowId, Box<Message>)>) {
    spawn_local(async move {
        if has_panicked("session begins again", resume_when_known(&node, &id, at_work)).await {
            router::start(&node, &id);
        }
    });
}

async fn resume_when_known(node: &Arc<Node>, id: &SessionId, at_work: Option<(FlowId, Box<Message>)>) {
    // Meanwhile the router answers 503.
    while let Err(error @ (CommitError::NoQuorum | CommitError::Closed)) = node.records.store().catch_up().await {
        tokio::time::sleep(Duration::from_millis(QUORUM_POLL_MS)).await;
        // A closed store fails every commit at once. The pause keeps the session from restarting in a busy loop.
        if error == CommitError::Closed {
            break;
        }
    }
    let is_ours = node.records.owner_of(&record::key(id)) == Some(node.records.incarnation());
    if !is_ours {
        node.routes_of(id).forget_flow(id);
    }
    if let Some((flow, message)) = at_work {
        router::send_to(node, id, flow, message);
    } else if is_ours {
        router::start(node, id);
    }
}
