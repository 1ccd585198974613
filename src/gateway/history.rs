//! The history of all nodes, and the task that follows sessions and other nodes for it.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::sleep;

use super::peer_requests::{PeerRequest, ask_all};
use super::refusals::remedy_of;
use crate::actor::node::Node;
use crate::admin::{HistoryEntryView, HistoryFiguresView, HistoryView, MissingNodeView, NodePointsView, TroubleView};
use crate::config::Config;
use crate::history::{Entry, History, Kind, Query, Span, now_ms};
use crate::store::cluster_node::ClusterNode;
use crate::supervision::child::Exit;
use crate::supervision::spec::ChildSpec;

/// Below `[node] data_dir`.
const FOLDER: &str = "history";
const LOOK: Duration = Duration::from_secs(5);
/// A node that has not answered this many times in a row is lost.
const SILENT_MAX: u32 = 2;
/// Both nodes notice the loss of a third one within this time.
const NOTICED_WITHIN_MS: u64 = 30_000;

/// Begins with the start of this node. `has_files`: false for the demo and for tests.
pub(super) fn open(config: &Config, has_files: bool) -> History {
    let history = History::open(&config.history, has_files.then(|| config.node.data_dir.join(FOLDER)));
    history.record(Entry::new(Kind::Node, format!("started, version {}", env!("CARGO_PKG_VERSION"))));
    history
}

pub(super) fn history_child(node: Arc<Node>) -> ChildSpec {
    ChildSpec::new("history", move |starter| {
        let node = node.clone();
        async move {
            starter.local_task(move |mut stop, _| async move {
                tokio::select! {
                    () = stop.stopped() => Exit::Normal,
                    never = follow(&node) => match never {},
                }
            });
            Ok(())
        }
    })
}

async fn follow(node: &Node) -> Infallible {
    let mut others = Others::default();
    loop {
        node.history.sample(node.routes.sessions_count());
        if let Some(pair) = &node.pair {
            let voters = pair.status().voters;
            for (id, status) in pair.peer_statuses().await {
                let Some(voter) = voters.get(&id) else { continue };
                // A voter may start and fail between two looks.
                if pair.was_connected_to(id) {
                    others.0.entry(id).or_default();
                }
                if let Some(entry) = others.update(id, &voter.name, status.is_some()) {
                    node.history.record(entry);
                }
            }
        }
        sleep(LOOK).await;
    }
}

/// For each voter that has answered once: how many times in a row it has not answered since.
#[derive(Default)]
struct Others(BTreeMap<u64, u32>);

impl Others {
    fn update(&mut self, id: u64, name: &str, is_answering: bool) -> Option<Entry> {
        if !is_answering {
            let silent = self.0.get_mut(&id)?;
            *silent = silent.saturating_add(1);
            return (*silent == SILENT_MAX).then(|| Entry::problem(Kind::Node, format!("{name} does not answer")));
        }
        let was_silent = self.0.insert(id, 0).is_some_and(|silent| silent >= SILENT_MAX);
        was_silent.then(|| Entry::new(Kind::Node, format!("{name} answers again")))
    }
}

pub(super) fn trouble(node: &Node) -> Option<TroubleView> {
    node.history.trouble().map(|says| TroubleView {
        what: "history".to_owned(),
        says,
        remedy:
            "make room on the disk of [node] data_dir, or let the service write there; the node retries automatically"
                .to_owned(),
    })
}

/// The node that a part belongs to, and the part.
type Parts<T> = Vec<(String, Result<T, String>)>;

fn missing(node: String, why: String) -> MissingNodeView {
    MissingNodeView { node, why }
}

/// The selected entries of every node that answers, without the users' present names. `own`: this node, if it serves
/// users.
pub(super) async fn history(pair: Option<&ClusterNode>, own: Option<(&str, &Arc<Node>)>, query: Query) -> HistoryView {
    let max = query.max;
    // One more shows whether there are more.
    let query = Query { max: max.saturating_add(1), ..query };
    let others = async {
        match pair {
            Some(pair) => ask_all(pair, &PeerRequest::History(query.clone())).await,
            None => Vec::new(),
        }
    };
    let here = async {
        let (name, node) = own?;
        let (node, query) = (node.clone(), query.clone());
        let selected = tokio::task::spawn_blocking(move || node.history.select(&query)).await;
        Some((name.to_owned(), selected.unwrap_or_else(|why| Err(why.to_string()))))
    };
    let (mut parts, here): (Parts<Vec<Entry>>, _) = tokio::join!(others, here);
    parts.extend(here);
    merged(parts, max)
}

fn merged(parts: Parts<Vec<Entry>>, max: usize) -> HistoryView {
    let mut view = HistoryView::default();
    for (node, part) in parts {
        match part {
            Ok(entries) => view.entries.extend(entries.into_iter().map(|entry| entry_view(&node, entry))),
            Err(why) => view.missing.push(missing(node, why)),
        }
    }
    view.entries.sort_by_key(|entry| Reverse(entry.at_ms));
    leave_out_the_second(&mut view.entries);
    view.has_more = view.entries.len() > max;
    view.entries.truncate(max);
    view
}

/// Both nodes record that the witness was lost, or is back. It is shown once.
fn leave_out_the_second(entries: &mut Vec<HistoryEntryView>) {
    let mut seen: Vec<(u64, String, String)> = Vec::new();
    entries.retain(|entry| {
        if entry.kind != Kind::Node {
            return true;
        }
        let is_known = seen.iter().rev().take(8).any(|(at_ms, node, says)| {
            *says == entry.says && *node != entry.node && at_ms.abs_diff(entry.at_ms) < NOTICED_WITHIN_MS
        });
        seen.push((entry.at_ms, entry.node.clone(), entry.says.clone()));
        // "started" is about the node itself.
        !is_known || !entry.says.contains(" answer")
    });
}

fn entry_view(node: &str, entry: Entry) -> HistoryEntryView {
    let Entry { at_ms, kind, is_problem, user, by, device, number, name, says, reason } = entry;
    let remedy = if kind == Kind::Refusal { remedy_of(&reason).to_owned() } else { String::new() };
    HistoryEntryView {
        at_ms,
        node: node.to_owned(),
        kind,
        is_problem,
        user,
        user_name: String::new(),
        by,
        device,
        number,
        name,
        says,
        reason,
        remedy,
    }
}

/// The figures of every node that answers, for a graph that ends now.
pub(super) async fn figures(
    pair: Option<&ClusterNode>,
    own: Option<(&str, &Arc<Node>)>,
    span: Span,
) -> HistoryFiguresView {
    let now_ms = now_ms();
    let mut parts = match pair {
        Some(pair) => ask_all(pair, &PeerRequest::Points { span, now_ms }).await,
        None => Vec::new(),
    };
    parts.extend(own.map(|(name, node)| (name.to_owned(), Ok(node.history.points(span, now_ms)))));
    parts.sort_by(|one, other| one.0.cmp(&other.0));
    let mut view = HistoryFiguresView { span, step_s: span.step_s(), nodes: Vec::new(), missing: Vec::new() };
    for (node, part) in parts {
        match part {
            Ok(points) => view.nodes.push(NodePointsView { node, points }),
            Err(why) => view.missing.push(missing(node, why)),
        }
    }
    view
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_is_lost_after_two_failed_polls_and_back_with_its_first_answer() {
        let mut others = Others::default();
        let looks = [false, false, true, false, true, false, false, false, true, true];
        let says = looks.map(|is_answering| others.update(3, "node3", is_answering).map(|entry| entry.says));
        let reported: Vec<(usize, String)> =
            says.into_iter().enumerate().filter_map(|(at, says)| Some((at, says?))).collect();
        assert_eq!(reported, [(6, "node3 does not answer".to_owned()), (8, "node3 answers again".to_owned())]);
    }

    #[test]
    fn the_parts_of_all_nodes_are_one_list_and_a_missing_one_is_named() {
        let entry = |at_ms: u64, kind: Kind, says: &str| Entry { at_ms, ..Entry::new(kind, says) };
        let one = vec![entry(9_000, Kind::Node, "node3 does not answer"), entry(5_000, Kind::Call, "called")];
        let other = vec![entry(8_000, Kind::Node, "node3 does not answer"), entry(6_000, Kind::Call, "called")];
        let silent = ("node4".to_owned(), Err("it does not answer".to_owned()));
        let parts =
            || vec![("node1".to_owned(), Ok(one.clone())), ("node2".to_owned(), Ok(other.clone())), silent.clone()];
        let all = merged(parts(), 3);
        let found: Vec<(&str, u64)> = all.entries.iter().map(|entry| (entry.node.as_str(), entry.at_ms)).collect();
        assert_eq!((found, all.has_more), (vec![("node1", 9_000), ("node2", 6_000), ("node1", 5_000)], false));
        assert_eq!(all.missing, [missing("node4".into(), "it does not answer".into())]);
        assert!(merged(parts(), 2).has_more);
    }

    #[test]
    fn a_refusal_has_its_remedy() {
        let entry = Entry { reason: "line_unknown".into(), ..Entry::problem(Kind::Refusal, "refused") };
        assert!(entry_view("node1", entry).remedy.contains("Line URI"));
    }
}
