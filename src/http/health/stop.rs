//! Whether a machine may stop. The drain, the page, the status and `lyncpin ctl prepare-stop` all ask [`judge`].
//!
//! A machine may stop if all of this holds:
//!
//! 1. The other machines run, will keep running, and have a quorum without it.
//! 2. The other node can do for users what this one does.
//! 3. The machine would work again after its start.
//!
//! A problem that the stop does not make worse is no obstacle.

use lyncpin_core::alert::{Alert, AlertKind, Tag};

use super::{Site, access_paths, machines, phones};
use crate::view::{ClusterView, DrainedView, NodeView, Readiness, SeenNode, ServiceView};

/// The effect of stopping a machine now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Stop {
    Harmless,
    /// With every obstacle, in plain words.
    Harmful(Vec<String>),
    /// The site has no other machine. The stop ends its service, and waiting does not change that.
    OfOnlyMachine,
}

impl Stop {
    /// Words the judgement for a drained node.
    pub fn after_drain_of(&self, name: &str) -> String {
        match self {
            Self::Harmful(obstacles) => format!("{name} is drained, but must not be stopped: {}", obstacles.join("; ")),
            Self::Harmless | Self::OfOnlyMachine => format!("{name} is drained"),
        }
    }
}

/// Judges a stop of the machine with this name. A node must still be drained before it.
pub fn judge(cluster: &ClusterView, name: &str) -> Stop {
    let site = Site(cluster);
    let Some(machine) = cluster.nodes.iter().find(|machine| machine.name == name) else {
        return Stop::Harmful(vec![format!("{name} is not a member of the pair")]);
    };
    if site.is_single() {
        return Stop::OfOnlyMachine;
    }

    let mut obstacles = against_quorum(site, machine);
    if let Some(report) = &machine.status {
        obstacles.extend(against_users(site, machine, report));
    }
    obstacles.extend(alerts_where(machine, |alert| alert.has(Tag::LostByRestart)));
    if obstacles.is_empty() { Stop::Harmless } else { Stop::Harmful(obstacles) }
}

/// A pair is ready for an upgrade if any one of its machines may stop.
pub fn readiness(cluster: &ClusterView) -> Readiness {
    let mut reasons = Vec::new();
    for machine in &cluster.nodes {
        match judge(cluster, &machine.name) {
            Stop::Harmless => {}
            Stop::OfOnlyMachine => reasons.push("there is no other machine".to_owned()),
            Stop::Harmful(mut obstacles) => {
                obstacles.retain(|obstacle| !reasons.contains(obstacle));
                reasons.extend(obstacles);
            }
        }
    }
    Readiness::of(reasons)
}

/// The node that a drain has emptied, if it may stop.
pub fn stoppable_node(cluster: &ClusterView) -> Option<DrainedView> {
    let (name, _) = Site(cluster).services().find(|(_, service)| is_drained(service))?;
    let (other, _) = Site(cluster).services().find(|(other, _)| *other != name)?;
    if judge(cluster, name) != Stop::Harmless {
        return None;
    }
    Some(DrainedView { can_be_stopped: name.to_owned(), served_by: other.to_owned() })
}

pub(super) fn is_drained(service: &ServiceView) -> bool {
    let has_calls = service.trunk.as_ref().is_some_and(|trunk| trunk.calls > 0);
    service.is_draining && service.sessions == 0 && !has_calls && !service.is_stopping
}

/// The obstacles of rule 1.
fn against_quorum(site: Site<'_>, machine: &SeenNode) -> Vec<String> {
    let mut obstacles = Vec::new();
    for other in &site.0.nodes {
        if other.name != machine.name
            && let Some(absence) = absence(other)
        {
            obstacles.push(format!("{} {absence}", other.label()));
        }
    }

    let mut is_out_already = false;
    for alert in &site.0.alerts {
        if alert.is(AlertKind::WitnessCannotStore) && machine.is_witness() {
            is_out_already = true;
        } else if alert.has(Tag::EndangersQuorum) || (alert.is(AlertKind::Turn) && !alert.is_about(&machine.name)) {
            obstacles.push(alert.texts()[0].to_owned());
        }
    }

    // Any obstacle so far is the better explanation of a missing spare.
    if obstacles.is_empty() && machine.status.is_some() && !is_out_already && !machines::has_spare(site) {
        let cause = if site.0.nodes.len() == 2 { "there are only two machines" } else { "a machine has not caught up" };
        obstacles.push(format!("{cause}, so a stop {}", site.next_loss()));
    }

    for any in &site.0.nodes {
        obstacles.extend(alerts_where(any, |alert| alert.has(Tag::EndangersQuorum) || has_expired(alert, "cluster")));
    }
    obstacles
}

/// Why the pair cannot rely on this machine. A drained node may be stopped at any moment.
fn absence(machine: &SeenNode) -> Option<&'static str> {
    let Some(report) = &machine.status else { return Some("does not answer") };
    match &report.service {
        Some(service) if service.is_stopping => Some("is being stopped"),
        Some(service) if service.is_starting => Some("is starting"),
        Some(service) if service.is_draining => Some("is drained"),
        Some(service) if service.serves_alone => Some("serves alone"),
        _ if report.voter.as_ref().is_some_and(|voter| !voter.may_act) => Some("does not reach a quorum"),
        _ => None,
    }
}

/// The obstacles of rule 2. A witness has none.
fn against_users(site: Site<'_>, machine: &SeenNode, node: &NodeView) -> Vec<String> {
    if node.service.is_none() {
        return Vec::new();
    }
    let others = Vec::from_iter(site.0.nodes.iter().filter(|other| other.role == "data" && other.name != node.name));
    if others.is_empty() {
        return vec!["there is no other node that serves users".to_owned()];
    }

    // Each node tests the ports of the other one.
    let mut obstacles = alerts_where(machine, |alert| alert.is(AlertKind::PortClosed));
    for other in others {
        // `against_quorum` reports an absent node.
        let (Some(successor), None) = (&other.status, absence(other)) else { continue };
        obstacles.extend(shortcomings(successor, node));
        obstacles.extend(alerts_where(other, |alert| is_worse_than_at(node, alert)));
        let not_balanced = AlertKind::NotBalanced.of(&other.name);
        obstacles.extend(
            access_paths::alerts(site).into_iter().find(|alert| alert.id == not_balanced).map(|one| one.message),
        );
    }
    obstacles
}

/// What users would lose by moving from this node to its successor.
fn shortcomings(successor: &NodeView, node: &NodeView) -> Vec<String> {
    let (Some(there), Some(here)) = (&successor.service, &node.service) else { return Vec::new() };
    let name = &successor.name;
    let mut found = Vec::from_iter(there.not_ready.iter().map(|reason| format!("{name}: {reason}")));
    // Sessions move only to a node with a link. The trunk's calls need none.
    if there.links > 0 && there.links_up == 0 && (here.links_up > 0 || here.trunk.is_none()) {
        found.push(format!("{name} has no CTI link that is up"));
    } else {
        for link in phones::links_only_at(here, there) {
            found.push(format!("{name} does not reach the phone system of {link}"));
        }
    }
    for peer in reached_peers(here) {
        if !reached_peers(there).contains(&peer) {
            found.push(format!("{name} does not reach {peer} on the trunk"));
        }
    }
    found
}

fn reached_peers(service: &ServiceView) -> Vec<&str> {
    let peers = service.trunk.iter().flat_map(|trunk| &trunk.peers);
    peers.filter(|peer| peer.is_up).map(|peer| peer.name.as_str()).collect()
}

/// Whether a successor's alert makes a move from `node` harmful. A problem that both nodes have does not get worse.
fn is_worse_than_at(node: &NodeView, alert: &Alert) -> bool {
    let is_new = |section| has_expired(alert, section) && !node.alerts.iter().any(|own| has_expired(own, section));
    (alert.has(Tag::WorseService) && !node.has_alert(alert.id.kind)) || is_new("sip") || is_new("phone_page")
}

/// A report that does not name the section may mean any certificate.
fn has_expired(alert: &Alert, section: &str) -> bool {
    alert.is(AlertKind::CertificateExpired) && (alert.concerns.is_empty() || alert.is_about(section))
}

fn alerts_where(machine: &SeenNode, is_meant: impl Fn(&Alert) -> bool) -> Vec<String> {
    let found = machine.status.iter().flat_map(|report| &report.alerts).filter(|alert| is_meant(alert));
    found.map(|alert| format!("{}: {}", machine.label(), alert.texts()[0])).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::health::tests::{pair, pair_with, with_alert};
    use crate::view::features::{TrunkPeerView, TrunkView};

    /// The ids of the machines that may stop.
    fn free(cluster: &ClusterView) -> Vec<u64> {
        let free = cluster.nodes.iter().filter(|machine| judge(cluster, &machine.name) == Stop::Harmless);
        free.map(|machine| machine.id).collect()
    }

    #[test]
    fn an_alert_of_node1_keeps_only_the_machines_running_whose_stop_it_makes_harmful() {
        for (alert, expected) in [
            ("certificate_expires", &[1, 2, 3][..]),
            ("users_file", &[1, 2, 3]),
            ("restart_needed", &[1, 2, 3]),
            ("of_a_later_version", &[1, 2, 3]),
            ("name_servers", &[2, 3]),
            ("port_closed", &[2, 3]),
            ("pair_address", &[1, 3]),
            ("disk_full", &[]),
        ] {
            assert_eq!(free(&with_alert(pair(), 1, alert, "")), expected, "{alert}");
        }
        let at_both = with_alert(with_alert(pair(), 1, "dial_context", ""), 2, "dial_context", "");
        assert_eq!(free(&at_both), [1, 2, 3]);
    }

    #[test]
    fn an_expired_certificate_counts_by_its_use() {
        for (section, expected) in [("admin", &[1, 2, 3][..]), ("sip", &[1, 3]), ("cluster", &[])] {
            let mut cluster = pair();
            cluster.nodes[0].status.as_mut().unwrap().alerts.extend(Alert::for_expiry((section, -9)));
            assert_eq!(free(&cluster), expected, "{section}");
        }
        assert_eq!(free(&with_alert(pair(), 1, "certificate_expired", "without its section")), [0; 0]);
    }

    #[test]
    fn the_only_node_that_reaches_a_phone_system_or_a_peer_keeps_running() {
        let down = |service: &mut ServiceView| service.links_down = vec!["pbx2".into()];
        assert_eq!(free(&pair_with(&[2], down)), [2, 3]);
        assert_eq!(free(&pair_with(&[1, 2], down)), [1, 2, 3]);
        assert_eq!(free(&pair_with(&[2], |service| service.link_states.as_mut().unwrap()[0].is_silent = true)), [2, 3]);
        let trunk = TrunkView { calls: 0, peers: vec![TrunkPeerView { is_up: true, ..TrunkPeerView::default() }] };
        assert_eq!(free(&pair_with(&[1], |service| service.trunk = Some(trunk.clone()))), [2, 3]);
    }

    #[test]
    fn no_machine_stops_beside_one_that_is_away_or_about_to_leave() {
        assert_eq!(free(&pair_with(&[2], |service| service.is_draining = true)), [2]);
        assert_eq!(free(&pair_with(&[2], |service| service.is_starting = true)), [2]);
        for (what, spare_failures) in [("turn/node3", 1), ("witness_cannot_store", 0)] {
            let alerts = vec![Alert::new(what.to_owned(), "", "")];
            assert_eq!(free(&ClusterView { alerts, spare_failures, ..pair() }), [3], "{what}");
        }
        let mut cluster = ClusterView { spare_failures: 0, ..pair() };
        assert_eq!(readiness(&cluster).reasons, ["a machine has not caught up, so a stop would stop the pair"]);
        cluster.nodes[2].status = None;
        assert_eq!(readiness(&cluster).reasons, ["the witness does not answer"]);
    }

    #[test]
    fn one_of_two_machines_may_stop_if_both_may_serve_alone() {
        for (ids, expected) in [(&[1][..], &[][..]), (&[1, 2], &[1, 2])] {
            let mut cluster = pair_with(ids, |service| service.may_serve_alone = true);
            cluster.spare_failures = 0;
            cluster.nodes.pop();
            assert_eq!(free(&cluster), expected);
            cluster.nodes.pop();
            assert_eq!(judge(&cluster, "node1"), Stop::OfOnlyMachine);
        }
    }
}
