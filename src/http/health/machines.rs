//! Alerts about the machines: one is missing or accepts no users, or none is spare.
//!
//! A machine has at most one of them. The first that applies counts: it does not answer, is starting, serves alone, has
//! no quorum, is drained, or is not ready. The lack of a spare machine is reported only if nothing else is found here.

use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_protocol::text::listed;

use super::{Site, causes, stop};
use crate::view::{SeenNode, ServiceView};

/// `reported`: the alerts that may explain why a machine is out.
pub(super) fn alerts(site: Site<'_>, reported: &[Alert]) -> Vec<Alert> {
    let mut found = Vec::from_iter(outage(site));
    found.extend(site.0.nodes.iter().filter_map(|node| machine_alert(site, node, reported)));
    if found.is_empty() {
        found.extend(no_spare(site));
    }
    found
}

/// A remedy with the step that restores the quorum. That step is to fix the first known cause, unless a machine is
/// silent without one, and so may be switched off.
fn quorum_remedy(site: Site<'_>, reported: &[Alert], remedy: impl FnOnce(&str) -> String) -> String {
    let mut silent = site.0.nodes.iter().filter(|node| node.status.is_none());
    let is_explained = silent.all(|node| causes::find(reported, &AlertKind::NoAnswer.of(&node.name)).is_some());
    let Some(cause) = causes::find(reported, &AlertKind::NoQuorum.into()).filter(|_| is_explained) else {
        return remedy("start the missing machines, or check the network between them");
    };
    let step = format!("fix this first: {}", site.view(&reported[cause]));
    // After a loss of data, no machine rejoins by itself.
    if reported.iter().any(|alert| alert.is(AlertKind::LostData)) { step } else { remedy(&step) }
}

fn serves(service: &ServiceView) -> bool {
    service.is_ready || service.serves_alone
}

/// A single node's own alert states its outage.
fn outage(site: Site<'_>) -> Option<Alert> {
    if site.any(serves) || site.is_single() {
        return None;
    }
    let remedy = "fix the other problems; until then, sign-ins are refused";
    Some(Alert::new(AlertKind::NoService, "no node accepts users", remedy))
}

fn machine_alert(site: Site<'_>, node: &SeenNode, reported: &[Alert]) -> Option<Alert> {
    let name = node.label();
    let Some(report) = &node.status else { return Some(missing(site, node)) };
    let (kind, message, remedy) = match &report.service {
        Some(service) if service.is_starting => {
            let patience = "wait a moment. If this lasts, `lyncpin ctl status` on the other machines names the cause";
            let remedy = match &service.waits_for {
                Some(waits) => quorum_remedy(site, reported, |step| format!("{waits}: {step}")),
                None => patience.to_owned(),
            };
            (AlertKind::Starting, format!("{name} is starting"), remedy)
        }
        Some(service) if service.serves_alone => {
            let remedy =
                |step: &str| format!("{step}. Do not restart {name}: it rejoins by itself and keeps its sessions");
            (AlertKind::ServesAlone, format!("{name} serves alone"), quorum_remedy(site, reported, remedy))
        }
        _ if report.voter.as_ref().is_some_and(|voter| !voter.may_act) => {
            let is_behind = node.lag > Some(0) && site.any(|service| service.is_ready);
            let patience = "it lacks changes. Wait until it has caught up, which takes minutes over a narrow line";
            let remedy =
                |step: &str| if is_behind { format!("{patience}. Otherwise, {step}") } else { step.to_owned() };
            (AlertKind::NoQuorum, format!("{name} does not reach a quorum"), quorum_remedy(site, reported, remedy))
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
            (AlertKind::NotReady, format!("{name} accepts no users: {}", listed(&service.not_ready)), remedy.to_owned())
        }
        _ => return None,
    };
    Some(Alert { is_outage: !site.any(|service| service.is_ready), ..Alert::new(kind.of(&node.name), message, remedy) })
}

fn missing(site: Site<'_>, node: &SeenNode) -> Alert {
    let SeenNode { name, role, address, .. } = node;
    let serving = successors(site, name);
    let (unit, effect) = match role.as_str() {
        "data" if !serving.is_empty() => ("lyncpin", format!("{} has taken over. ", listed(&serving))),
        "data" => ("lyncpin", String::new()),
        _ => ("lyncpin-witness", String::new()),
    };
    let machine = node.label();
    let remedy = format!("{effect}Check that {machine} is running at {address}: `systemctl status {unit}`");
    Alert::new(AlertKind::NoAnswer.of(name), format!("{machine} does not answer"), remedy)
}

/// The nodes that have taken over from a missing one. There are none while it still leads, or while a node cannot
/// store. A node that serves alone has taken nothing over: the missing one may serve, too.
fn successors<'a>(site: Site<'a>, missing: &str) -> Vec<&'a str> {
    let still_leads = site.0.nodes.iter().any(|node| node.name == missing && site.0.leader == Some(node.id));
    if still_leads || site.0.alerts.iter().any(|alert| alert.is(AlertKind::CannotStore)) {
        return Vec::new();
    }
    site.nodes_where(|service| service.is_ready)
}

fn drained(site: Site<'_>, name: &str) -> Alert {
    let id = AlertKind::Drained.of(name);
    if let Some(view) = stop::stoppable_node(site.0) {
        let remedy = format!("do not stop {}. If you do not stop {name}, undrain it", view.served_by);
        return Alert::new(id, view.to_string(), remedy);
    }
    Alert::new(id, stop::judge(site.0, name).after_drain_of(name), "keep it running until that is fixed, or undrain it")
}

/// Two nodes without a witness never have a spare vote. They rely on serving alone.
pub(super) fn has_spare(site: Site<'_>) -> bool {
    let may_serve_alone = site.nodes_where(|service| service.may_serve_alone);
    site.0.spare_failures > 0 || (site.0.nodes.len() == 2 && may_serve_alone.len() == 2)
}

/// The alert that no machine is spare, for a site whose machines all work.
fn no_spare(site: Site<'_>) -> Option<Alert> {
    let add_one = "add one, as docs/install/pair.md describes";
    Some(match (site.0.nodes.len(), site.services().count()) {
        (1, _) => return None,
        (_, 1) => Alert::new(AlertKind::PairIncomplete, "there is no second node", add_one),
        _ if has_spare(site) => return None,
        (2, _) => Alert::new(AlertKind::PairIncomplete, "the pair has no witness", add_one),
        _ => Alert::new(AlertKind::NoSpare, "one machine is far behind the others", "wait until it has caught up"),
    })
}
