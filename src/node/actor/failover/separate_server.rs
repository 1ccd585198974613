//! The loss of a server whose calls no other server shows, such as one of two Asterisks. Its phones return as soon as it
//! runs again, so its link connects about once a second, without a back-off.
//!
//! | the other node | what happens |
//! |---|---|
//! | still reaches that server, and all that this node reaches | it gets the sessions of the phone system |
//! | has lost it too | the server's calls end in the journals after [`GONE_AFTER_MS`] |

use std::sync::Arc;

use lyncpin_proto::machine::handover::Reach;
use tokio::time::timeout;

use super::following::{self, Question};
use super::handover::record_later;
use super::lost_link::{move_followed, standby_node};
use super::reports::RESPONSE_TIMEOUT;
use crate::actor::node::Node;
use crate::actor::node::link_status::LinkCheck;
use crate::actor::node::links::LinkEntry;

/// A server that is lost for this time has lost its calls. A site with a spare may not start it again for days.
const GONE_AFTER_MS: u64 = 30_000;

/// Must be repeated each second while the link is lost.
pub(super) async fn make_up_for(node: &Arc<Node>, lost: &LinkEntry) {
    lost.check_soon(LinkCheck::Retry);
    let (other, steady_links) = steady_links_of_other_node(node).await.unwrap_or_default();
    if !steady_links.contains(&lost.name) {
        let now = node.clock.now();
        if let Reach::Lost { for_ms: for_ms @ GONE_AFTER_MS.. } = lost.observe(now) {
            node.call_feed.server_is_gone(&lost.name, &lost.system, for_ms);
        }
    } else if node.links.siblings(lost).all(|link| !link.is_up() || steady_links.contains(&link.name)) {
        let sessions = node.routes.ids_of(lost.system.as_deref());
        record_later(node, move_followed(node, &other, &sessions).await, &other);
    }
}

/// With its name. `None`: no node can take sessions now.
async fn steady_links_of_other_node(node: &Arc<Node>) -> Option<(String, Vec<String>)> {
    let other = standby_node(node).await?;
    let question = Question { follow: Vec::new(), only_reports: true };
    let answer = timeout(RESPONSE_TIMEOUT, following::ask(node, &other, &question)).await.ok()?.ok()?;
    Some((other, answer.steady_links))
}
