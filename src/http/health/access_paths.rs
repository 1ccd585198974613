//! Whether users are led to exactly the nodes that can serve them. Each node reports by itself if the way leads nowhere.

use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_protocol::text::listed;

use super::Site;
use crate::view::{WayInView, WayView};

/// During a move, both nodes may report the address.
const MOVE_MS_MAX: u64 = 3_000;
/// A node is unknown to the balancer if it has had no check for this long, and for several of the other node's intervals.
const UNCHECKED_MS_MAX: u64 = 6_000;
const MISSED_CHECKS_MAX: u64 = 4;
/// Requests that are further apart are a person's, not a balancer's.
const CHECK_INTERVAL_MS_MAX: u64 = 30_000;

fn ways(site: Site<'_>) -> impl Iterator<Item = (&str, &WayInView)> {
    site.services().filter_map(|(name, service)| Some((name, service.way_in.as_ref()?)))
}

/// The nodes that have had the virtual IP for at least this time, each with the address.
fn holders(site: Site<'_>, for_ms: u64) -> Vec<(&str, &str)> {
    let mut holders = Vec::new();
    for (name, way) in ways(site) {
        if let (Some(address), Some(held_for_ms)) = (&way.address, way.held_for_ms)
            && held_for_ms >= for_ms
        {
            holders.push((name, address.as_str()));
        }
    }
    holders
}

/// The summary's sentence about the node that has the virtual IP.
pub(super) fn holder_sentence(site: Site<'_>) -> String {
    match holders(site, 0)[..] {
        [(name, address)] => format!(" The address {address} is at {name}."),
        _ => String::new(),
    }
}

/// The summary's sentence about a pair without a known obstacle. It promises only the ways that clients have proven.
pub(super) fn promise(site: Site<'_>) -> String {
    let reports = ways(site).map(|(_, access_path)| access_path).filter(|access_path| access_path.is_untested);
    let Some(report) = reports.max_by_key(|access_path| access_path.ways.len()) else {
        return "The pair survives the loss of any one machine.".to_owned();
    };
    let untested: Vec<String> = report.ways.iter().filter_map(WayView::untested_text).collect();
    let proven: Vec<&str> = report.ways.iter().filter(|way| way.is_proven()).map(|way| way.name.as_str()).collect();
    let mut message = "The pair should survive the loss of any one machine, but its failover is untested".to_owned();
    if !untested.is_empty() {
        message += &format!(" for {}", listed(&untested));
    }
    message += ": run `lyncpin ctl rehearse`";
    if report.address.is_none() {
        // A failover test does not make a balancer move its connections.
        message += ", and drain each node in turn,";
    }
    message += " while people use it.";
    if !proven.is_empty() {
        message += &format!(" It is proven for {}.", listed(&proven));
    }
    message
}

/// The interval of a balancer's health checks at a node. `None`: there are no regular checks, or they have stopped.
fn balancer_interval_ms(way: &WayInView) -> Option<u64> {
    let interval_ms = way.check_interval_ms?;
    if interval_ms > CHECK_INTERVAL_MS_MAX || way.unchecked_for_ms > interval_ms * 2 + 1_000 {
        return None;
    }
    Some(interval_ms)
}

/// The nodes that get no health checks, although a balancer checks another node regularly.
fn unchecked_nodes(site: Site<'_>) -> Vec<&str> {
    let mut nodes: Vec<_> = ways(site).filter(|(_, way)| way.address.is_none()).collect();
    let Some(interval_ms) = nodes.iter().filter_map(|(_, way)| balancer_interval_ms(way)).max() else {
        return Vec::new();
    };
    let silence_ms = UNCHECKED_MS_MAX.max(interval_ms * MISSED_CHECKS_MAX);
    nodes.retain(|(_, way)| way.unchecked_for_ms > silence_ms);
    nodes.into_iter().map(|(name, _)| name).collect()
}

pub(super) fn alerts(site: Site<'_>) -> Vec<Alert> {
    let mut found = Vec::new();
    if let [(one, address), (other, same)] = holders(site, MOVE_MS_MAX)[..]
        && address == same
    {
        let message = format!("{} both have the address {address}, so connections break", listed(&[one, other]));
        let remedy =
            "unless a node reports why it cannot take the address, let VRRP (IP protocol 112) pass between them";
        found.push(Alert::new(AlertKind::AddressTwice, message, remedy));
    }
    for name in unchecked_nodes(site) {
        let message = format!("the balancer checks the other node, but not {name}, so it would lead no user there");
        let remedy = "give the balancer the present configuration: `lyncpin ctl balancer` prints it";
        found.push(Alert::new(AlertKind::NotBalanced.of(name), message, remedy));
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::{ClusterView, NodeView, SeenNode, ServiceView};

    fn ids(ways: [WayInView; 2]) -> Vec<String> {
        let node = |(id, way): (u64, WayInView)| {
            let service = Some(ServiceView { way_in: Some(way), ..ServiceView::default() });
            let message = Some(NodeView { service, ..NodeView::default() });
            SeenNode {
                id,
                name: format!("node{id}"),
                role: "data".into(),
                address: String::new(),
                lag: None,
                status: message,
            }
        };
        let cluster = ClusterView { nodes: (1..).zip(ways).map(node).collect(), ..ClusterView::default() };
        alerts(Site(&cluster)).into_iter().map(|alert| alert.id.to_string()).collect()
    }

    #[test]
    fn two_holders_are_reported_unless_the_address_is_moving() {
        let held = |held_for_ms| WayInView { address: Some("10.0.0.20".into()), held_for_ms, ..WayInView::default() };
        assert_eq!(ids([Some(60_000), Some(3_000)].map(held)), ["address_twice"]);
        assert_eq!(ids([Some(60_000), Some(200)].map(held)), [""; 0]);
        assert_eq!(ids([Some(60_000), None].map(held)), [""; 0]);
    }

    #[test]
    fn a_node_without_health_checks_is_reported_only_if_the_other_one_gets_them() {
        let checked = |(unchecked_for_ms, check_interval_ms)| WayInView {
            unchecked_for_ms,
            check_interval_ms,
            ..WayInView::default()
        };
        assert_eq!(ids([(100, Some(500)), (7_000, None)].map(checked)), ["not_balanced/node2"]);
        assert_eq!(ids([(100, Some(30_000)), (29_000, Some(30_000))].map(checked)), [""; 0]);
        assert_eq!(ids([(100, Some(600_000)), (900_000, None)].map(checked)), [""; 0]);
        assert_eq!(ids([(7_000, Some(500)), (7_000, Some(500))].map(checked)), [""; 0]);
    }
}
