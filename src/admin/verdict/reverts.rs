//! Machines that were reverted or replaced. That is the true reason if they also seem silent or cut off.

use super::Site;
use crate::view::Revert;
use crate::view::health::Finding;
use crate::view::health::Level::{Bad, Warn};

/// Puts these findings before those of the `machines`, and removes the ones that they explain.
pub(super) fn explain(site: Site<'_>, mut machines: Vec<Finding>) -> Vec<Finding> {
    let mut found: Vec<Finding> = Vec::new();
    let reports = site.0.nodes.iter().filter_map(|node| node.says.as_ref());
    for trouble in reports.flat_map(|report| &report.troubles) {
        let Some((revert, name)) = Revert::in_trouble(trouble) else { continue };
        if revert.keeps_machine_out() {
            machines.retain(|finding| finding.id.split_once('/').is_none_or(|(_, subject)| subject != name));
        }
        let level = if revert.keeps_machine_out() && !site.any(|service| service.is_ready) { Bad } else { Warn };
        let finding = Finding::new(level, &trouble.what, &trouble.says, &trouble.remedy);
        // Several machines report the same problem.
        if found.iter().all(|known| (&known.says, &known.remedy) != (&finding.says, &finding.remedy)) {
            found.push(finding);
        }
    }
    found.extend(machines);
    found
}

#[cfg(test)]
mod tests {
    use crate::view::health::Verdict;
    use crate::view::{ClusterView, NodeView, Revert, SeenNode, ServiceView};

    /// Node 2 does not answer, and the other two report this about it.
    fn problems(revert: Revert) -> Vec<String> {
        let node = |id: u64| {
            let name = format!("node{id}");
            let service = (id == 1).then(|| ServiceView { is_ready: true, ..ServiceView::default() });
            let troubles = vec![revert.trouble("node2", String::new(), String::new())];
            let says = (id != 2).then(|| NodeView { name: name.clone(), service, troubles, ..NodeView::default() });
            SeenNode { id, name, role: "data".to_owned(), address: String::new(), lag: None, says }
        };
        let cluster = ClusterView { nodes: [1, 2, 3].map(node).into(), ..ClusterView::default() };
        let verdict = Verdict::new(&NodeView::default(), Some(&cluster));
        verdict.problems.into_iter().map(|problem| problem.id).filter(|id| id.ends_with("/node2")).collect()
    }

    #[test]
    fn older_data_is_named_once_and_explains_a_silent_machine() {
        assert_eq!(problems(Revert::OlderData), ["older_data/node2"]);
        assert_eq!(problems(Revert::Returned), ["replaced_is_running/node2", "no_answer/node2"]);
    }
}
