//! The exchange of [`Report`]s between the nodes: which of them reaches which phone system.

use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_core::failover::handover::Report;

use super::switchover::has_room;
use crate::actor::node::Node;
use crate::actor::node::link_status::LinkCheck;
use crate::actor::peer_request::{PeerRequest, call};

/// A node that does not answer within this time takes no sessions.
pub(super) const RESPONSE_TIMEOUT: Duration = Duration::from_secs(1);

/// Without a handover, the node reports no phone system.
pub(super) fn local_report(node: &Node) -> Report {
    let (takes_users, now) = (has_room(node), node.clock.now());
    let report = node.links.handover(now, |handover| handover.report(takes_users, now));
    report.unwrap_or(Report { takes_users, systems: Vec::new() })
}

/// Answers with this node's report, and prepares its links for the sessions that the other node cannot serve.
pub(crate) fn answer(node: &Node, other: &Report) -> Report {
    let local_report = local_report(node);
    for (system, needs_heartbeat) in local_report.missed_by(other) {
        for link in node.links.of_system(system) {
            if !link.is_up() {
                // The sessions that arrive must not wait for this link.
                link.give_up();
            } else if needs_heartbeat {
                link.check_soon(LinkCheck::Probe);
            }
        }
    }
    local_report
}

/// The reports of the other nodes that answer, with their names.
pub(super) async fn of_others(node: &Node) -> Vec<(String, Report)> {
    let Some(peers) = node.peers.as_deref() else { return Vec::new() };
    let request = &PeerRequest::Reachability(local_report(node));
    let requests = peers.other_data_nodes().into_iter().map(|name| async move {
        let report = call(peers, &name, request, &[], RESPONSE_TIMEOUT).await.ok()?;
        Some((name, report))
    });
    join_all(requests).await.into_iter().flatten().collect()
}
