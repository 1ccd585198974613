//! The exchange of [`Report`]s between the nodes: which of them reaches which phone system.

use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_proto::machine::handover::{Reach, Report};
use serde::{Deserialize, Serialize};
use tokio::time::timeout;

use super::successor::has_room;
use crate::actor::node::Node;
use crate::actor::node::link_status::LinkCheck;
use crate::actor::node::links::Links;

/// Begins every request. A node of an older version answers it with an error.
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
            let report = match timeout(RESPONSE_TIMEOUT, sent).await.ok()? {
                Ok(answer) => serde_json::from_slice(&answer).ok()?,
                Err(_) => of_older_version(node, &name).await?,
            };
            Some((name, report))
        }
    });
    join_all(requests).await.into_iter().flatten().collect()
}

/// The part of a voter's status that every version sends.
#[derive(Deserialize)]
struct Status {
    name: String,
    service: Service,
}

#[derive(Deserialize)]
struct Service {
    is_ready: bool,
    links: usize,
    links_up: usize,
    #[serde(default)]
    links_down: Vec<String>,
}

async fn of_older_version(node: &Node, name: &str) -> Option<Report> {
    let statuses = node.pair.as_ref()?.peer_statuses().await;
    let mut statuses = statuses.values().flatten().filter_map(|bytes| serde_json::from_slice::<Status>(bytes).ok());
    statuses.find(|status| status.name == name)?.service.report(&node.links)
}

impl Service {
    /// The status names no phone systems. `None`: its links are not the same as this node's.
    fn report(&self, links: &Links) -> Option<Report> {
        let is_down = |name: &String| self.links_up == 0 || self.links_down.contains(name);
        let up = links.iter().filter(|link| !is_down(&link.name)).count();
        if (links.iter().count(), up) != (self.links, self.links_up) {
            return None;
        }
        let reach = |system| match links.of_system(system).all(|link| is_down(&link.name)) {
            true => Reach::Lost { for_ms: u64::MAX },
            false => Reach::Served { for_ms: 0, hold_ms: 0, idle_ms: 0 },
        };
        let systems = links.systems().map(|system| (system.clone(), reach(system))).collect();
        Some(Report { takes_users: self.is_ready, systems })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::actor::router::relay::PeerMessage;

    #[test]
    fn the_status_of_an_older_version_counts_only_if_its_links_are_known() {
        let links = [("a1", None), ("a2", None), ("p1", Some("plant"))];
        let links = Links::new(links.map(|(name, system)| (name.to_owned(), system.map(str::to_owned)))).unwrap();
        for (count, links_up, down, served) in [
            (3, 3, &[][..], Some(vec![true, true])),
            (3, 2, &["a1"], Some(vec![true, true])),
            (3, 2, &["p1"], Some(vec![true, false])),
            (3, 0, &[], Some(vec![false, false])),
            (3, 2, &[], None),
            (3, 2, &["renamed"], None),
            (2, 2, &[], None),
        ] {
            let links_down = down.iter().map(ToString::to_string).collect();
            let report = Service { is_ready: true, links: count, links_up, links_down }.report(&links);
            let is_served = |(_, reach): &(_, Reach)| matches!(reach, Reach::Served { .. });
            assert_eq!(report.map(|report| report.systems.iter().map(is_served).collect()), served, "{down:?}");
        }
    }

    #[test]
    fn an_older_version_does_not_mistake_a_request_for_another_message() {
        let reach = Report { takes_users: true, systems: vec![(None, Reach::Lost { for_ms: 7 })] };
        let request = serde_json::to_string(&Request { reach }).unwrap() + "\n";
        assert_eq!(request, "{\"reach\":{\"takes_users\":true,\"systems\":[[null,{\"lost\":{\"for_ms\":7}}]]}}\n");
        assert!(request.as_bytes().starts_with(BEGIN) && PeerMessage::read(request.as_bytes()).is_err());
    }
}
