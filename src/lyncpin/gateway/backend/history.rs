//! Collects the history of all nodes.

use std::cmp::Reverse;
use std::collections::HashSet;

use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_http::Backend;
use lyncpin_http::feature::peers::{AdminRequest, request_all};
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::peer_request::RequestError;
use lyncpin_node::clock::wall_ms;
use lyncpin_node::history::{Entry, Kind, Query, Span};
use lyncpin_node::runtime::{run_blocking, spawn_blocking};
use lyncpin_node::store::cluster_node::ClusterNode;

use super::NodeBackend;
use super::refusals::hint_of;
use crate::gateway::routes::history::{
    HistoryEntryView, HistoryFiguresView, HistoryView, MissingNodeView, NodePointsView,
};

/// Both nodes notice the loss of a third one within this time.
const DUPLICATE_WINDOW_MS: u64 = 30_000;

pub(super) fn alert(node: &Node) -> Option<Alert> {
    node.history.failure().map(|message| {
        let remedy =
            "make room on the disk of [node] data_dir, or let the service write there; the node retries automatically";
        Alert::new(AlertKind::History, message, remedy)
    })
}

/// The node that a part belongs to, and the part.
type Parts<T> = Vec<(String, Result<T, RequestError>)>;

fn missing(node: String, error: &RequestError) -> MissingNodeView {
    MissingNodeView { node, why: error.to_string() }
}

/// The selected entries of every node that answers.
pub(crate) async fn collect_entries(backend: &dyn Backend, query: Query) -> HistoryView {
    let this_node = NodeBackend::of(backend);
    let max = query.max;
    // One more shows whether there are more.
    let query = Query { max: max.saturating_add(1), ..query };
    let others = async {
        match backend.feature::<ClusterNode>() {
            Ok(pair) => request_all(&pair, &AdminRequest::History(query.clone())).await,
            Err(_) => Vec::new(),
        }
    };
    let here = async {
        let NodeBackend { name, node, .. } = this_node?;
        let node = node.clone();
        let query = query.clone();
        let selected = spawn_blocking(move || node.history.select(&query)).await;
        let selected = selected.unwrap_or_else(|error| Err(error.to_string()));
        Some((name.to_owned(), selected.map_err(|error| RequestError::Failed(error.into()))))
    };
    let (mut parts, here): (Parts<Vec<Entry>>, _) = tokio::join!(others, here);
    parts.extend(here);
    let node = this_node.map(|own| own.node.clone());
    run_blocking(move || {
        if let Some(node) = node {
            for entries in parts.iter_mut().filter_map(|(_, part)| part.as_mut().ok()) {
                node.history.follow_people(entries);
            }
        }
        merged(parts, max)
    })
    .await
}

/// Each node records every call. The first one by name supplies its row, so that all nodes return the same list.
fn merged(mut parts: Parts<Vec<Entry>>, max: usize) -> HistoryView {
    let mut view = HistoryView::default();
    let mut seen = HashSet::new();
    let mut is_new = |entry: &Entry| entry.id.is_empty() || seen.insert((entry.id.clone(), entry.user.clone()));
    parts.sort_by(|one, other| one.0.cmp(&other.0));
    for (node, part) in parts {
        match part {
            Ok(entries) => {
                view.entries.extend(entries.into_iter().filter(&mut is_new).map(|entry| entry_view(&node, entry)));
            }
            Err(error) => view.missing.push(missing(node, &error)),
        }
    }
    view.entries.sort_by_key(|entry| Reverse(entry.at_ms));
    remove_duplicates(&mut view.entries);
    view.has_more = view.entries.len() > max;
    view.entries.truncate(max);
    view
}

/// Both nodes record that the witness was lost, or is back. It is shown once.
fn remove_duplicates(entries: &mut Vec<HistoryEntryView>) {
    let mut seen: Vec<(u64, String, String)> = Vec::new();
    entries.retain(|entry| {
        if entry.reason != Entry::MACHINE_CONTACT {
            return true;
        }
        let is_known = seen.iter().rev().take(8).any(|(at_ms, node, message)| {
            *message == entry.message && *node != entry.node && at_ms.abs_diff(entry.at_ms) < DUPLICATE_WINDOW_MS
        });
        seen.push((entry.at_ms, entry.node.clone(), entry.message.clone()));
        !is_known
    });
}

fn entry_view(node: &str, entry: Entry) -> HistoryEntryView {
    let Entry {
        at_ms, kind, is_problem, user, present_user, user_name, by, device, number, name, message, reason, ..
    } = entry;
    let remedy = if kind == Kind::Refusal { hint_of(&reason).to_owned() } else { String::new() };
    HistoryEntryView {
        at_ms,
        node: node.to_owned(),
        kind,
        is_problem,
        user,
        present_user,
        user_name,
        by,
        device,
        number,
        name,
        message,
        reason,
        remedy,
    }
}

/// The figures of every node that answers, for a graph that ends now.
pub(crate) async fn collect_figures(backend: &dyn Backend, span: Span) -> HistoryFiguresView {
    let now_ms = wall_ms();
    let mut parts = match backend.feature::<ClusterNode>() {
        Ok(pair) => request_all(&pair, &AdminRequest::Points { span, now_ms }).await,
        Err(_) => Vec::new(),
    };
    parts.extend(NodeBackend::of(backend).map(|own| (own.name.clone(), Ok(own.node.history.points(span, now_ms)))));
    parts.sort_by(|one, other| one.0.cmp(&other.0));
    let mut view = HistoryFiguresView { span, step_s: span.step_s(), nodes: Vec::new(), missing: Vec::new() };
    for (node, part) in parts {
        match part {
            Ok(points) => view.nodes.push(NodePointsView { node, points }),
            Err(error) => view.missing.push(missing(node, &error)),
        }
    }
    view
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_parts_of_all_nodes_are_one_list_and_a_missing_one_is_named() {
        let entry = |at_ms: u64, kind: Kind, message: &str| Entry { at_ms, ..Entry::new(kind, message) };
        let lost = |at_ms| Entry {
            reason: Entry::MACHINE_CONTACT.into(),
            ..entry(at_ms, Kind::Node, "node3 does not answer")
        };
        let one = vec![lost(9_000), entry(5_000, Kind::Call, "called")];
        let other = vec![lost(8_000), entry(6_000, Kind::Call, "called")];
        let silent = || ("node4".to_owned(), Err(RequestError::Failed("it does not answer".into())));
        let parts = || vec![("node1".to_owned(), Ok(one.clone())), ("node2".to_owned(), Ok(other.clone())), silent()];
        let all = merged(parts(), 3);
        let found: Vec<(&str, u64)> = all.entries.iter().map(|entry| (entry.node.as_str(), entry.at_ms)).collect();
        assert_eq!((found, all.has_more), (vec![("node1", 9_000), ("node2", 6_000), ("node1", 5_000)], false));
        assert_eq!(all.missing, [MissingNodeView { node: "node4".into(), why: "it does not answer".into() }]);
        assert!(merged(parts(), 2).has_more);
    }

    #[test]
    fn a_call_that_both_nodes_have_recorded_is_shown_once_for_each_user() {
        let call = |at_ms, id: &str, user: &str| Entry {
            at_ms,
            id: id.into(),
            user: user.into(),
            ..Entry::new(Kind::Call, "called")
        };
        let one = vec![call(5_000, "a", "alice"), call(5_000, "a", "bob")];
        let other = vec![call(7_000, "b", "alice"), call(5_002, "a", "alice"), call(5_002, "a", "bob")];
        let all = merged(vec![("node2".to_owned(), Ok(other)), ("node1".to_owned(), Ok(one))], 9);
        let found = Vec::from_iter(all.entries.iter().map(|entry| (entry.node.as_str(), entry.user.as_str())));
        assert_eq!(found, [("node2", "alice"), ("node1", "alice"), ("node1", "bob")]);
    }

    #[test]
    fn a_refusal_has_its_remedy() {
        let entry = Entry { reason: "line_unknown".into(), ..Entry::problem(Kind::Refusal, "refused") };
        assert!(entry_view("node1", entry).remedy.contains("Line URI"));
    }
}
