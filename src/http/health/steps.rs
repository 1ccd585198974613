//! Steps of a user's way that fail at a node: the virtual IP, the pair's name, the phone page, a sign-in, a call.
//!
//! Each node tests these steps itself, and the ports of the other node. It reports a failure as an alert.

use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_core::alert::{Alert, AlertKind, Tag};

use super::Site;
use crate::view::NodeView;

/// Only for nodes that serve, or would after a drain, and for the witness while there is such a node. Any other node has
/// its own alert, which names the cause.
pub(super) fn alerts(site: Site<'_>) -> Vec<Alert> {
    if mutant(Mutant::UserStepsIgnored) {
        return Vec::new();
    }
    let nodes: Vec<&NodeView> = site.reports().filter(|node| could_serve(node)).collect();
    if nodes.is_empty() {
        return Vec::new();
    }
    let witnesses = site.0.nodes.iter().filter(|node| node.role != "data");
    let witnesses: Vec<&NodeView> = witnesses.filter_map(|node| node.status.as_ref()).collect();

    let mut found = Vec::new();
    for node in nodes.iter().chain(&witnesses) {
        for alert in node.alerts.iter().filter(|alert| alert.has(Tag::UserStep)) {
            let (id, reporter) = (alert.id.kind.of(&node.name), Some(node.name.clone()));
            found.push(Alert {
                is_outage: fails_everywhere(id.kind, &nodes, &witnesses),
                id,
                reporter,
                ..alert.clone()
            });
        }
    }
    found.sort_by_key(|alert| alert.id.kind);
    found
}

/// Whether the node serves, or would if its drain ended.
fn could_serve(node: &NodeView) -> bool {
    let Some(service) = &node.service else { return false };
    let may_act = node.voter.as_ref().is_none_or(|voter| voter.may_act);
    service.is_ready || service.serves_alone || (service.is_draining && may_act)
}

/// Whether no node shows that this step works.
fn fails_everywhere(step: AlertKind, nodes: &[&NodeView], witnesses: &[&NodeView]) -> bool {
    if step == AlertKind::WayIn && is_unreached_from_outside(nodes, witnesses) {
        return true;
    }
    for node in nodes {
        // A node without users has no calls that could fail.
        let is_untried = step == AlertKind::CallsFail && node.service.iter().all(|service| service.sessions == 0);
        if !node.has_alert(step) && !is_untried {
            return false;
        }
    }
    true
}

/// The node with the virtual IP reaches its own page also behind a closed firewall, so only the other machines count.
/// The failure of the other node alone may be its own fault, unless it finds a closed port.
fn is_unreached_from_outside(nodes: &[&NodeView], witnesses: &[&NodeView]) -> bool {
    let mut is_confirmed = witnesses.iter().any(|witness| witness.has_alert(AlertKind::WayIn));
    for node in nodes {
        if holds_virtual_ip(node) {
            continue;
        }
        if !node.has_alert(AlertKind::WayIn) {
            return false;
        }
        is_confirmed |= node.has_alert(AlertKind::PortClosed);
    }
    is_confirmed
}

fn holds_virtual_ip(node: &NodeView) -> bool {
    let Some(service) = &node.service else { return false };
    service.way_in.as_ref().is_some_and(|access_path| access_path.held_for_ms.is_some())
}
