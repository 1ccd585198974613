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
    let serves = |node: &&NodeView| {
        let may_act = node.voter.as_ref().is_none_or(|voter| voter.may_act);
        let service = node.service.as_ref();
        service.is_some_and(|service| service.is_ready || service.serves_alone || (service.is_draining && may_act))
    };
    let nodes: Vec<&NodeView> = site.0.nodes.iter().filter_map(|node| node.says.as_ref()).filter(serves).collect();
    let witnesses = site.0.nodes.iter().filter(|node| node.role != "data" && !nodes.is_empty());
    let witnesses: Vec<&NodeView> = witnesses.filter_map(|node| node.says.as_ref()).collect();
    let mut found = Vec::new();
    for (what, level_at_all) in STEPS {
        let fails = |node: &NodeView| has_trouble(node, what);
        // A node without users has no calls that could fail.
        let is_untried =
            |node: &NodeView| what == AlertName::CallsFail && node.service.iter().all(|own| own.sessions == 0);
        let fails_at_all = nodes.iter().all(|node| fails(node) || is_untried(node))
            || (what == AlertName::WayIn && is_unreached_from_outside(&nodes, &witnesses));
        let level = if fails_at_all { level_at_all } else { Warn };
        for node in nodes.iter().chain(&witnesses) {
            for TroubleView { says, remedy, .. } in node.troubles.iter().filter(|trouble| trouble.what == what) {
                let finding = Finding::new(level, format!("{}/{}", what.as_str(), node.name), says, remedy);
                found.push(Finding { node: Some(node.name.clone()), ..finding });
            }
        }
    }
    found
}

/// The node with the virtual IP reaches its own page also behind a closed firewall, so only the other machines count.
/// The failure of the other node alone may be its own fault, unless it finds a closed port.
fn is_unreached_from_outside(nodes: &[&NodeView], witnesses: &[&NodeView]) -> bool {
    let held_for_ms = |node: &NodeView| node.service.as_ref()?.way_in.as_ref()?.held_for_ms;
    let others = || nodes.iter().filter(|node| held_for_ms(node).is_none());
    let is_confirmed = witnesses.iter().any(|witness| has_trouble(witness, AlertName::WayIn))
        || others().any(|node| has_trouble(node, AlertName::PortClosed));
    is_confirmed && others().all(|node| has_trouble(node, AlertName::WayIn))
}
