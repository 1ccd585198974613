//! Steps of a user's way that fail at a node: the virtual IP, the pair's name, the phone page, a sign-in, a call.
//!
//! Each node tests these steps itself, and the ports of the other node. It reports a failure as a trouble.

use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_proto::alert_name::AlertName;

use super::{Site, has_trouble};
use crate::view::health::Finding;
use crate::view::health::Level::{self, Bad, Warn};
use crate::view::{NodeView, TroubleView};

/// The name of each trouble, and its level if all nodes that serve have it. People who are signed in can still
/// telephone while sign-ins fail.
const STEPS: [(AlertName, Level); 12] = [
    (AlertName::PairAddress, Bad),
    (AlertName::WayIn, Bad),
    (AlertName::AddressInUse, Warn),
    (AlertName::NameOfOneNode, Warn),
    (AlertName::EventsUndelivered, Warn),
    (AlertName::PortClosed, Warn),
    (AlertName::Rehearsal, Warn),
    (AlertName::PhonePage, Bad),
    (AlertName::DomainControllers, Warn),
    (AlertName::DialContext, Bad),
    (AlertName::SignInsFail, Warn),
    (AlertName::CallsFail, Bad),
];

pub(super) fn is_step(trouble: &TroubleView) -> bool {
    STEPS.iter().any(|(what, _)| trouble.what == *what)
}

/// Only for nodes that serve, or would after a drain, and for the witness while there is such a node. Any other node has
/// its own finding, which names the cause.
pub(super) fn findings(site: Site<'_>) -> Vec<Finding> {
    if mutant(Mutant::UserStepsIgnored) {
        return Vec::new();
    }
    let nodes: Vec<&NodeView> = site.reports().filter(|node| could_serve(node)).collect();
    if nodes.is_empty() {
        return Vec::new();
    }
    let witnesses = site.0.nodes.iter().filter(|node| node.role != "data");
    let witnesses: Vec<&NodeView> = witnesses.filter_map(|node| node.says.as_ref()).collect();

    let mut found = Vec::new();
    for (what, level_at_all) in STEPS {
        let level = if fails_everywhere(what, &nodes, &witnesses) { level_at_all } else { Warn };
        for node in nodes.iter().chain(&witnesses) {
            for TroubleView { says, remedy, .. } in node.troubles.iter().filter(|trouble| trouble.what == what) {
                let finding = Finding::new(level, format!("{}/{}", what.as_str(), node.name), says, remedy);
                found.push(Finding { node: Some(node.name.clone()), ..finding });
            }
        }
    }
    found
}

/// Whether the node serves, or would if its drain ended.
fn could_serve(node: &NodeView) -> bool {
    let Some(service) = &node.service else { return false };
    let may_act = node.voter.as_ref().is_none_or(|voter| voter.may_act);
    service.is_ready || service.serves_alone || (service.is_draining && may_act)
}

/// Whether no node shows that this step works.
fn fails_everywhere(step: AlertName, nodes: &[&NodeView], witnesses: &[&NodeView]) -> bool {
    if step == AlertName::WayIn && is_unreached_from_outside(nodes, witnesses) {
        return true;
    }
    for node in nodes {
        // A node without users has no calls that could fail.
        let is_untried = step == AlertName::CallsFail && node.service.iter().all(|service| service.sessions == 0);
        if !has_trouble(node, step) && !is_untried {
            return false;
        }
    }
    true
}

/// The node with the virtual IP reaches its own page also behind a closed firewall, so only the other machines count.
/// The failure of the other node alone may be its own fault, unless it finds a closed port.
fn is_unreached_from_outside(nodes: &[&NodeView], witnesses: &[&NodeView]) -> bool {
    let mut is_confirmed = witnesses.iter().any(|witness| has_trouble(witness, AlertName::WayIn));
    for node in nodes {
        if holds_virtual_ip(node) {
            continue;
        }
        if !has_trouble(node, AlertName::WayIn) {
            return false;
        }
        is_confirmed |= has_trouble(node, AlertName::PortClosed);
    }
    is_confirmed
}

fn holds_virtual_ip(node: &NodeView) -> bool {
    let Some(service) = &node.service else { return false };
    service.way_in.as_ref().is_some_and(|way_in| way_in.held_for_ms.is_some())
}
