//! Derives the [`Verdict`] from the reports of the nodes. The page, `lyncpin ctl` and mail all show this one result.
//!
//! It is a pure function of the views, so `lyncpin ctl` can judge them, too.
//! The findings are sorted by their level. The gravest one gives the verdict its level and its headline.

mod machines;
pub(super) mod phones;
mod reasons;
mod reverts;
mod runbook;
mod steps;
pub mod stop;
#[cfg(test)]
mod tests;
mod way_in;

use std::cmp::Reverse;

use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_proto::alert_name::AlertName;
use lyncpin_proto::text::plural::{counted, listed};

use super::backend::Backend;
use super::view::health::{Finding, Level, Verdict};
use super::view::{ClusterView, NodeView, Revert, SeenNode, ServiceView, TroubleView};

/// These alerts are no problems, so they only add a sentence to the summary.
const NOTES: [AlertName; 2] = [AlertName::CallListsShortened, AlertName::StandbyEnded];

impl Verdict {
    /// Asks all nodes for their reports.
    pub async fn ask(backend: &dyn Backend) -> Self {
        let cluster = backend.cluster().await;
        Self::new(&backend.node(), cluster.as_ref())
    }

    /// `cluster` is `None` if the node is single or starting.
    pub fn new(node: &NodeView, cluster: Option<&ClusterView>) -> Self {
        match cluster {
            Some(cluster) => Site(cluster).verdict(),
            None => Site(&cluster_of_one(node)).verdict(),
        }
    }
}

/// Whether the verdict knows no reason why the pair would not survive the loss of any one machine.
pub fn promises_survival(cluster: &ClusterView) -> bool {
    Site(cluster).outlook() == way_in::promise(Site(cluster))
}

fn cluster_of_one(node: &NodeView) -> ClusterView {
    let name = node.name.clone();
    let says = Some(node.clone());
    let local_node = SeenNode { id: 0, name, role: "data".to_owned(), address: String::new(), lag: Some(0), says };
    ClusterView { leader: Some(local_node.id), nodes: vec![local_node], ..ClusterView::default() }
}

/// The nodes that answer and are not witnesses, by name.
fn services(nodes: &[SeenNode]) -> impl Iterator<Item = (&str, &ServiceView)> {
    nodes.iter().filter_map(|node| Some((node.name.as_str(), node.says.as_ref()?.service.as_ref()?)))
}

fn has_trouble(node: &NodeView, what: AlertName) -> bool {
    node.troubles.iter().any(|trouble| trouble.what == what)
}

/// Returns `None` for serving alone and for failed steps, which have their own findings.
fn trouble_finding(node: Option<&String>, trouble: &TroubleView) -> Option<Finding> {
    let TroubleView { what, says, remedy } = trouble;
    if *what == AlertName::ServesAlone || steps::is_step(trouble) {
        return None;
    }
    let is_grave = *what == AlertName::CertificateExpired || *what == AlertName::CannotStore;
    let level = if is_grave { Level::Bad } else { Level::Warn };
    // The id does not name the node, because jobs such as presence take their troubles along when they move.
    Some(Finding { node: node.cloned(), ..Finding::new(level, what, says, remedy) })
}

/// All machines of an installation.
#[derive(Clone, Copy)]
struct Site<'a>(&'a ClusterView);

impl<'a> Site<'a> {
    fn verdict(self) -> Verdict {
        let mut problems = reverts::explain(self, machines::findings(self));
        problems.extend(phones::findings(self));
        problems.extend(steps::findings(self));
        problems.extend(way_in::findings(self));
        problems.extend(self.troubles());

        reasons::blame_clocks(&mut problems);
        reasons::explain(self, &mut problems);
        reasons::name_the_witness(self, &mut problems);
        runbook::add_entries(&mut problems);
        if mutant(Mutant::VerdictAlwaysWell) {
            problems.clear();
        }

        problems.sort_by_key(|problem| Reverse(problem.level));
        let sessions = self.services().map(|(_, service)| service.sessions).sum();
        Verdict {
            level: problems.first().map_or(Level::Ok, |gravest| gravest.level),
            headline: problems.first().map_or_else(|| "All is well".to_owned(), Finding::to_string),
            says: self.summary(sessions)
                + &way_in::holder_sentence(self)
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
        self.0.nodes.iter().filter_map(|node| node.says.as_ref())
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

    /// The problems that the nodes have worded themselves.
    fn troubles(self) -> Vec<Finding> {
        let mut found = Vec::new();
        for report in self.reports() {
            for trouble in &report.troubles {
                // `reverts` and `note_sentences` report these.
                if Revert::in_trouble(trouble).is_some() || NOTES.iter().any(|note| trouble.what == *note) {
                    continue;
                }
                found.extend(trouble_finding(Some(&report.name), trouble));
            }
        }
        for trouble in &self.0.troubles {
            found.extend(trouble_finding(None, trouble));
        }
        found
    }

    /// Each of [`NOTES`] that a node reports, once.
    fn note_sentences(self) -> String {
        let reported =
            |note: AlertName| self.reports().flat_map(|node| &node.troubles).find(|trouble| trouble.what == note);
        NOTES.into_iter().filter_map(reported).map(|trouble| format!(" {}.", trouble.says)).collect::<Vec<_>>().concat()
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
        if self.is_single() {
            "There is no other node: if this one fails, its users must sign in again.".to_owned()
        } else if self.0.spare_failures == 0 {
            format!("The loss of a machine {}.", self.next_loss())
        } else if self.nodes_where(|service| service.is_ready).len() < 2 {
            "No other node is ready to take over.".to_owned()
        } else if phones::depends_on_one_node(self)
            || phones::lacks_a_system(self)
            || !steps::findings(self).is_empty()
            || !way_in::findings(self).is_empty()
        {
            "After a failover, some users could not telephone.".to_owned()
        } else if self.reports().any(|node| has_trouble(node, AlertName::DiskFull)) {
            "A machine with a full disk may fail when it is needed.".to_owned()
        } else {
            way_in::promise(self)
        }
    }
}
