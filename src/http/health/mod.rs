//! Derives the [`HealthStatus`] from the reports of the nodes. The page, `lyncpin ctl` and mail all show this one
//! result.
//!
//! It is a pure function of the views, so `lyncpin ctl` can judge them, too.
//! The alerts are sorted by their level. The gravest one gives the status its level and its headline.

mod access_paths;
mod causes;
mod machines;
pub(super) mod phones;
mod steps;
pub mod stop;
#[cfg(test)]
mod tests;

use std::cmp::Reverse;

use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_core::alert::{Alert, AlertKind, Severity, Tag};
use lyncpin_protocol::text::{counted, listed};

use super::backend::Backend;
use super::view::health::{AlertView, HealthStatus, Level};
use super::view::{ClusterView, NodeView, SeenNode, ServiceView};

impl HealthStatus {
    /// Asks all nodes for their reports.
    pub async fn request(backend: &dyn Backend) -> Self {
        let cluster = backend.cluster().await;
        Self::new(&backend.node(), cluster.as_ref())
    }

    /// `cluster` is `None` if the node is single or starting.
    pub fn new(node: &NodeView, cluster: Option<&ClusterView>) -> Self {
        match cluster {
            Some(cluster) => Site(cluster).health(),
            None => Site(&cluster_of_one(node)).health(),
        }
    }
}

/// What the loss of any one machine would do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Redundancy {
    SingleNode,
    NoSpareVoter,
    NoReadyStandby,
    /// Some users could not telephone after a failover.
    Partial,
    DiskFull,
    /// No reason is known why the pair would not survive it.
    Redundant,
}

impl Redundancy {
    pub fn of(cluster: &ClusterView) -> Self {
        let site = Site(cluster);
        if site.is_single() {
            Self::SingleNode
        } else if cluster.spare_failures == 0 {
            Self::NoSpareVoter
        } else if site.nodes_where(|service| service.is_ready).len() < 2 {
            Self::NoReadyStandby
        } else if phones::depends_on_one_node(site)
            || phones::lacks_a_system(site)
            || !steps::alerts(site).is_empty()
            || !access_paths::alerts(site).is_empty()
        {
            Self::Partial
        } else if site.reports().any(|node| node.has_alert(AlertKind::DiskFull)) {
            Self::DiskFull
        } else {
            Self::Redundant
        }
    }
}

fn cluster_of_one(node: &NodeView) -> ClusterView {
    let name = node.name.clone();
    let message = Some(node.clone());
    let local_node =
        SeenNode { id: 0, name, role: "data".to_owned(), address: String::new(), lag: Some(0), status: message };
    ClusterView { leader: Some(local_node.id), nodes: vec![local_node], ..ClusterView::default() }
}

/// The nodes that answer and are not witnesses, by name.
fn services(nodes: &[SeenNode]) -> impl Iterator<Item = (&str, &ServiceView)> {
    nodes.iter().filter_map(|node| Some((node.name.as_str(), node.status.as_ref()?.service.as_ref()?)))
}

fn level(alert: &Alert) -> Level {
    match alert.id.kind.severity() {
        Severity::Note => Level::Ok,
        Severity::CriticalInOutage if alert.is_outage => Level::Bad,
        Severity::Warning | Severity::CriticalInOutage => Level::Warn,
        Severity::Critical => Level::Bad,
    }
}

/// All machines of an installation.
#[derive(Clone, Copy)]
struct Site<'a>(&'a ClusterView);

impl<'a> Site<'a> {
    fn health(self) -> HealthStatus {
        let mut reported = self.reported();
        causes::blame_clocks(&mut reported);
        let of_machines = machines::alerts(self, &reported);
        let of_machines = causes::unexplained(&mut reported, of_machines);
        let (reverts, others) = reported.into_iter().partition(|alert| alert.has(Tag::Revert));
        let parts =
            [reverts, of_machines, phones::alerts(self), steps::alerts(self), access_paths::alerts(self), others];
        let mut alerts = parts.concat();
        if mutant(Mutant::VerdictAlwaysWell) {
            alerts.clear();
        }

        // Within a level, an outage and its causes come first, so that one of them is the headline.
        alerts.sort_by_key(|alert| {
            let is_first = alert.is(AlertKind::NoService) || AlertKind::NoQuorum.caused_by(alert.id.kind);
            Reverse((level(alert), is_first, alert.is(AlertKind::Clock) && alert.is_outage))
        });
        let problems = Vec::from_iter(alerts.iter().map(|alert| self.view(alert)));
        let sessions = self.services().map(|(_, service)| service.sessions).sum();
        HealthStatus {
            level: problems.first().map_or(Level::Ok, |gravest| gravest.level),
            headline: problems.first().map_or_else(|| "All is well".to_owned(), AlertView::to_string),
            message: self.summary(sessions)
                + &access_paths::holder_sentence(self)
                + &phones::restart_sentence(self)
                + &phones::servers_sentence(self)
                + &self.note_sentences(),
            problems,
            sessions,
            calls: self.calls(),
            node_to_upgrade: stop::stoppable_node(self.0).map(|node| node.can_be_stopped),
        }
    }

    fn services(self) -> impl Iterator<Item = (&'a str, &'a ServiceView)> {
        services(&self.0.nodes)
    }

    /// Only the journals show that sessions at two nodes have the same call.
    fn calls(self) -> usize {
        let in_journals = self.services().filter_map(|(_, service)| service.site_calls).max();
        in_journals.unwrap_or_else(|| self.services().map(|(_, service)| service.calls).sum())
    }

    fn nodes_where(self, is_so: impl Fn(&ServiceView) -> bool) -> Vec<&'a str> {
        self.services().filter(|(_, service)| is_so(service)).map(|(name, _)| name).collect()
    }

    fn any(self, is_so: impl Fn(&ServiceView) -> bool) -> bool {
        self.services().any(|(_, service)| is_so(service))
    }

    /// The reports of the machines that answer, including the witness.
    fn reports(self) -> impl Iterator<Item = &'a NodeView> {
        self.0.nodes.iter().filter_map(|node| node.status.as_ref())
    }

    fn is_single(self) -> bool {
        self.0.nodes.len() == 1
    }

    /// Describes the effect of losing a machine if none is spare.
    fn next_loss(self) -> &'static str {
        if self.any(|service| service.may_serve_alone) {
            "would leave a node to serve alone"
        } else {
            "would stop the pair"
        }
    }

    fn view(self, alert: &Alert) -> AlertView {
        let [message, remedy] = alert.texts();
        // The name of the witness is not shown.
        let witness = self.0.nodes.iter().find(|node| node.is_witness() && alert.reporter.as_ref() == Some(&node.name));
        AlertView {
            id: alert.id.to_string(),
            level: level(alert),
            node: alert.reporter.clone().filter(|_| witness.is_none()),
            message: witness.map_or_else(|| message.to_owned(), |witness| format!("{}: {message}", witness.label())),
            remedy: remedy.to_owned(),
            runbook: alert.id.kind.runbook().map(str::to_owned),
        }
    }

    /// The alerts that the machines have raised themselves. Their ids do not name the node, because jobs such as
    /// presence take their alerts along when they move.
    fn reported(self) -> Vec<Alert> {
        let is_outage = !self.any(|service| service.is_ready);
        let mut found: Vec<Alert> = Vec::new();
        for report in self.reports() {
            let of_others = found.len();
            for alert in &report.alerts {
                // Several machines report the same revert.
                let is_same = |known: &Alert| {
                    known.id == alert.id
                        || (known.is(alert.id.kind) && !alert.concerns.is_empty() && known.concerns == alert.concerns)
                };
                if !alert.has(Tag::Revert) {
                    found.push(Alert { reporter: Some(report.name.clone()), ..alert.clone() });
                } else if !found[..of_others].iter().any(is_same) {
                    found.push(Alert { is_outage, ..alert.clone() });
                }
            }
        }
        found.extend(self.0.alerts.iter().cloned());
        // `note_sentences`, `machines` and `steps` report these.
        found.retain(|alert| {
            level(alert) != Level::Ok && !alert.is(AlertKind::ServesAlone) && !alert.has(Tag::UserStep)
        });
        found
    }

    /// Each note that a node reports, once.
    fn note_sentences(self) -> String {
        let notes = AlertKind::ALL.iter().filter(|kind| kind.severity() == Severity::Note);
        let reported =
            notes.filter_map(|&kind| self.reports().flat_map(|node| &node.alerts).find(|note| note.is(kind)));
        reported.map(|note| format!(" {}.", note.message)).collect::<Vec<_>>().concat()
    }

    fn summary(self, sessions: usize) -> String {
        let sessions = counted(sessions, "session");
        let ready = self.nodes_where(|service| service.is_ready);
        if ready.is_empty() {
            return match self.nodes_where(|service| service.serves_alone).first() {
                Some(last) => {
                    format!("{last} serves {sessions} without a quorum. If it fails, its users must sign in again.")
                }
                // A machine that starts does not have the reports of the others yet.
                None if self.is_single() && self.any(|service| service.is_starting) => {
                    "Users cannot sign in at this machine yet.".to_owned()
                }
                None => "Users cannot sign in.".to_owned(),
            };
        }

        let busy = self.nodes_where(|service| service.sessions > 0);
        let serving = if busy.is_empty() { ready } else { busy };
        let serve = if serving.len() == 1 { "serves" } else { "serve" };
        format!("{} {serve} {sessions}. {}", listed(&serving), self.outlook())
    }

    fn outlook(self) -> String {
        match Redundancy::of(self.0) {
            Redundancy::SingleNode => "There is no other node: if this one fails, its users must sign in again.".into(),
            Redundancy::NoSpareVoter => format!("The loss of a machine {}.", self.next_loss()),
            Redundancy::NoReadyStandby => "No other node is ready to take over.".into(),
            Redundancy::Partial => "After a failover, some users could not telephone.".into(),
            Redundancy::DiskFull => "A machine with a full disk may fail when it is needed.".into(),
            Redundancy::Redundant => access_paths::promise(self),
        }
    }
}
