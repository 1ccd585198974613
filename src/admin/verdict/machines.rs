//! Problems of the machines: one is missing or accepts no users, or none is spare.
//!
//! A machine has at most one finding. The first that applies counts: it does not answer, is starting, serves alone, has
//! no quorum, is drained, or is not ready. The lack of a spare machine is reported only if nothing else is found here.

use lyncpin_proto::alert_name::AlertName;
use lyncpin_proto::text::plural::listed;

use super::{Site, stop};
use crate::view::health::Finding;
use crate::view::health::Level::{Bad, Warn};
use crate::view::{SeenNode, ServiceView};

pub(super) const RESTORE_QUORUM: &str = "start the missing machines, or check the network between them";

pub(super) fn findings(site: Site<'_>) -> Vec<Finding> {
    let mut found = Vec::new();
    found.extend(outage(site));
    for node in &site.0.nodes {
        found.extend(machine_finding(site, node));
    }
    if found.is_empty() {
        found.extend(no_spare(site));
    }
    found
}

fn serves(service: &ServiceView) -> bool {
    service.is_ready || service.serves_alone
}

/// A single node's own finding states its outage.
fn outage(site: Site<'_>) -> Option<Finding> {
    if site.any(serves) || site.is_single() {
        return None;
    }
    let remedy = "fix the other problems; until then, sign-ins are refused";
    Some(Finding::new(Bad, "no_service", "no node accepts users", remedy))
}

fn machine_finding(site: Site<'_>, node: &SeenNode) -> Option<Finding> {
    let name = &node.name;
    let Some(report) = &node.says else { return Some(missing(site, node)) };
    let (kind, says, remedy) = match &report.service {
        Some(service) if service.is_starting => {
            let waits = service.waits_for.as_ref();
            let patience = "wait a moment. If this lasts, `lyncpin ctl status` on the other machines names the cause";
            let remedy = waits.map_or(patience.to_owned(), |waits| format!("{waits}: {RESTORE_QUORUM}"));
            ("starting", format!("{name} is starting"), remedy)
        }
        Some(service) if service.serves_alone => {
            let remedy =
                format!("{RESTORE_QUORUM}. Do not restart {name}: it rejoins by itself and keeps its sessions");
            ("serves_alone", format!("{name} serves alone"), remedy)
        }
        _ if report.voter.as_ref().is_some_and(|voter| !voter.may_act) => {
            let is_behind = node.lag > Some(0) && site.any(|service| service.is_ready);
            let patience = "it lacks changes. Wait until it has caught up, which takes minutes over a narrow line";
            let remedy =
                if is_behind { format!("{patience}. Otherwise, {RESTORE_QUORUM}") } else { RESTORE_QUORUM.to_owned() };
            ("no_quorum", format!("{} does not reach a quorum", node.label()), remedy)
        }
        Some(service) if stop::is_drained(service) && site.any(|other| other.is_ready) => {
            return Some(drained(site, name));
        }
        Some(service) if !service.is_ready => {
            let remedy = if service.is_draining {
                "wait until it is empty, or undrain it"
            } else {
                "see docs/operate/runbook.md#a-node-accepts-no-users"
            };
            ("not_ready", format!("{name} accepts no users: {}", listed(&service.not_ready)), remedy.to_owned())
        }
        _ => return None,
    };
    let level = if site.any(|service| service.is_ready) { Warn } else { Bad };
    Some(Finding::new(level, format!("{kind}/{name}"), says, remedy))
}

fn missing(site: Site<'_>, node: &SeenNode) -> Finding {
    let SeenNode { name, role, address, .. } = node;
    let serving = successors(site, name);
    let (unit, effect) = match role.as_str() {
        "data" if !serving.is_empty() => ("lyncpin", format!("{} has taken over. ", listed(&serving))),
        "data" => ("lyncpin", String::new()),
        _ => ("lyncpin-witness", String::new()),
    };
    let machine = node.label();
    let remedy = format!("{effect}Check that {machine} is running at {address}: `systemctl status {unit}`");
    Finding::new(Warn, format!("no_answer/{name}"), format!("{machine} does not answer"), remedy)
}

/// The nodes that have taken over from a missing one. There are none while it still leads, or while a node cannot
/// store. A node that serves alone has taken nothing over: the missing one may serve, too.
fn successors<'a>(site: Site<'a>, missing: &str) -> Vec<&'a str> {
    let still_leads = site.0.nodes.iter().any(|node| node.name == missing && site.0.leader == Some(node.id));
    if still_leads || site.0.troubles.iter().any(|trouble| trouble.what == AlertName::CannotStore) {
        return Vec::new();
    }
    site.nodes_where(|service| service.is_ready)
}

fn drained(site: Site<'_>, name: &str) -> Finding {
    let id = format!("drained/{name}");
    if let Some(view) = stop::stoppable_node(site.0) {
        let remedy = format!("do not stop {}. If you do not stop {name}, undrain it", view.served_by);
        return Finding::new(Warn, id, view.to_string(), remedy);
    }
    Finding::new(
        Warn,
        id,
        stop::judge(site.0, name).after_drain_of(name),
        "keep it running until that is fixed, or undrain it",
    )
}

/// Two nodes without a witness never have a spare vote. They rely on serving alone.
pub(super) fn has_spare(site: Site<'_>) -> bool {
    let may_serve_alone = site.nodes_where(|service| service.may_serve_alone);
    site.0.spare_failures > 0 || (site.0.nodes.len() == 2 && may_serve_alone.len() == 2)
}

/// The finding that no machine is spare, for a site whose machines all work.
fn no_spare(site: Site<'_>) -> Option<Finding> {
    let (says, remedy) = match (site.0.nodes.len(), site.services().count()) {
        (1, _) => return None,
        (_, 1) => ("there is no second node", "add one, as docs/install/pair.md describes"),
        _ if has_spare(site) => return None,
        (2, _) => ("the pair has no witness", "add one, as docs/install/pair.md describes"),
        _ => ("one machine is far behind the others", "wait until it has caught up"),
    };
    Some(Finding::new(Warn, "no_spare", says, remedy))
}
