//! The loss of a server whose calls no other server shows, such as one of two Asterisks. Its phones return as soon as it
//! runs again, so the back-off of its link begins again each second.
//!
//! | the other node | what happens |
//! |---|---|
//! | still reaches that server, and all that this node reaches | it gets the sessions of the phone system, and cannot be drained |
//! | has lost it too | the server's calls no longer count as conversations, and end in the journals after [`GONE_AFTER_MS`] |

use std::sync::Arc;

use lyncpin_proto::machine::handover::Reachability;

use super::following::{Answer, FollowRequest};
use super::handover::record_later;
use super::lost_link::{move_followed, standby_node};
use super::reports::RESPONSE_TIMEOUT;
use crate::actor::node::Node;
use crate::actor::node::link_status::LinkCheck;
use crate::actor::node::links::LinkEntry;
use crate::actor::peer_request::{PeerRequest, call};

/// A server that is lost for this time has lost its calls. A site with a spare may not start it again for days.
const GONE_AFTER_MS: u64 = 30_000;

/// Must be repeated each second while the link is lost.
pub(super) async fn retry_or_fail_over(node: &Arc<Node>, lost: &LinkEntry) {
    lost.check_soon(LinkCheck::Retry);
    let (other, steady_links) = standby_with_links(node).await.unwrap_or_default();
    let is_reached = steady_links.contains(&lost.name);
    node.call_feed.other_node_reaches(&lost.name, is_reached);
    if !is_reached {
        let now = node.clock.now();
        if let Reachability::Lost { for_ms: for_ms @ GONE_AFTER_MS.. } = lost.observe(now) {
            node.call_feed.server_is_gone(&lost.name, &lost.system, for_ms);
        }
    } else if node.links.siblings(lost).all(|link| !link.is_up() || steady_links.contains(&link.name)) {
        let sessions = node.routes.ids_of(lost.system.as_deref());
        record_later(node, move_followed(node, &other, &sessions).await, &other);
    }
}

/// A separate server that the node `other` has lost, although this node reaches all that the other one does.
pub(super) async fn missed_by(node: &Node, other: &str) -> Option<String> {
    let separate =
        || node.links.iter().filter(|link| link.is_separate_server() && node.links.system_of(link).has_choice());
    separate().next()?;
    let Answer { steady_links, lost_links, .. } = request_links(node, other).await?;
    let missed = separate().find(|link| link.is_steady() && lost_links.contains(&link.name))?;
    let is_complete = node.links.siblings(missed).all(|link| link.is_up() || !steady_links.contains(&link.name));
    is_complete.then(|| missed.name.clone())
}

/// The name of the node that can take sessions now, and of its steady links.
async fn standby_with_links(node: &Node) -> Option<(String, Vec<String>)> {
    let other = standby_node(node).await?;
    let answer = request_links(node, &other).await?;
    Some((other, answer.steady_links))
}

async fn request_links(node: &Node, other: &str) -> Option<Answer> {
    let request = PeerRequest::Follow(FollowRequest::new(Vec::new(), true));
    call(node.peers.as_deref()?, other, &request, &[], RESPONSE_TIMEOUT).await.ok()
}
