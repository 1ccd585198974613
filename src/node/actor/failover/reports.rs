//! The exchange of [`Report`]s between the nodes: which of them reaches which phone system.

use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_proto::machine::handover::Report;
use serde::{Deserialize, Serialize};
use tokio::time::timeout;

use super::successor::has_room;
use crate::actor::node::Node;
use crate::actor::node::link_status::LinkCheck;

/// Begins every request.
pub(crate) const BEGIN: &[u8] = b"{\"reach\":";
/// A node that does not answer within this time takes no sessions.
pub(super) const RESPONSE_TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Serialize, Deserialize)]
struct Request {
    reach: Report,
}

/// Without a handover, the node reports no phone system.
pub(super) fn local_report(node: &Node) -> Report {
    let (takes_users, now) = (has_room(node), node.clock.now());
    let report = node.links.handover(now, |handover| handover.report(takes_users, now));
    report.unwrap_or(Report { takes_users, systems: Vec::new() })
}

/// Answers with this node's report, and prepares its links for the sessions that the other node cannot serve.
pub(crate) fn answer(node: &Node, request: &[u8]) -> serde_json::Result<Vec<u8>> {
    let Request { reach: other } = serde_json::from_slice(request)?;
    let local_report = local_report(node);
    for (system, needs_heartbeat) in local_report.missed_by(&other) {
        for link in node.links.of_system(system) {
            if !link.is_up() {
                // The sessions that arrive must not wait for this link.
                link.give_up();
            } else if needs_heartbeat {
                link.check_soon(LinkCheck::Probe);
            }
        }
    }
    serde_json::to_vec(&local_report)
}

/// The reports of the other nodes that answer, with their names.
pub(super) async fn of_others(node: &Node) -> Vec<(String, Report)> {
    let Some(peers) = &node.peers else { return Vec::new() };
    let Ok(mut request) = serde_json::to_vec(&Request { reach: local_report(node) }) else { return Vec::new() };
    request.push(b'\n');
    let requests = peers.other_data_nodes().into_iter().map(|name| {
        let sent = peers.send(&name, request.clone());
        async move {
            let answer = timeout(RESPONSE_TIMEOUT, sent).await.ok()?.ok()?;
            Some((name, serde_json::from_slice(&answer).ok()?))
        }
    });
    join_all(requests).await.into_iter().flatten().collect()
}

#[cfg(test)]
mod tests {
    use lyncpin_proto::machine::handover::Reach;

    use super::*;
    use crate::actor::router::relay::PeerMessage;

    #[test]
    fn a_request_keeps_its_form_and_is_no_message_of_a_session() {
        let reach = Report { takes_users: true, systems: vec![(None, Reach::Lost { for_ms: 7 })] };
        let request = serde_json::to_string(&Request { reach }).unwrap() + "\n";
        assert_eq!(request, "{\"reach\":{\"takes_users\":true,\"systems\":[[null,{\"lost\":{\"for_ms\":7}}]]}}\n");
        assert!(request.as_bytes().starts_with(BEGIN) && PeerMessage::read(request.as_bytes()).is_err());
    }
}
