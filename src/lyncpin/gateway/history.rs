//! This node's history, and the child that follows calls, sessions and other nodes for it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_config::Config;
use lyncpin_node::actor::node::Node;
use lyncpin_node::history::{Entry, History, Kind, follow_calls};
use tokio::time::sleep;

use super::restarts::start_entry;

/// Below `[node] data_dir`.
pub(super) const FOLDER: &str = "history";
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// A node that has not answered this many times in a row is lost.
const SILENT_MAX: u32 = 2;

/// Begins with the start of this node. `has_files`: false for the demo and for tests.
pub(super) fn open(config: &Config, has_files: bool) -> History {
    let history = History::open(&config.history, has_files.then(|| config.node.data_dir.join(FOLDER)));
    history.record(start_entry());
    history
}

pub(super) async fn follow(node: Arc<Node>) -> ! {
    tokio::select! {
        never = follow_calls(&node) => match never {},
        never = follow_nodes(&node) => match never {},
    }
}

async fn follow_nodes(node: &Node) -> ! {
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
        sleep(POLL_INTERVAL).await;
    }
}

/// For each voter that has answered once: how many times in a row it has not answered since.
#[derive(Default)]
struct Others(BTreeMap<u64, u32>);

impl Others {
    fn update(&mut self, id: u64, name: &str, is_answering: bool) -> Option<Entry> {
        let entry = |event| Entry {
            reason: Entry::MACHINE_CONTACT.into(),
            ..Entry::new(Kind::Node, format!("{name} {event}"))
        };
        if !is_answering {
            let silent = self.0.get_mut(&id)?;
            *silent = silent.saturating_add(1);
            return (*silent == SILENT_MAX).then(|| Entry { is_problem: true, ..entry("does not answer") });
        }
        let was_silent = self.0.insert(id, 0).is_some_and(|silent| silent >= SILENT_MAX);
        was_silent.then(|| entry("answers again"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_is_lost_after_two_failed_polls_and_back_with_its_first_answer() {
        let mut others = Others::default();
        let looks = [false, false, true, false, true, false, false, false, true, true];
        let message = looks.map(|is_answering| others.update(3, "node3", is_answering).map(|entry| entry.message));
        let reported: Vec<(usize, String)> =
            message.into_iter().enumerate().filter_map(|(at, message)| Some((at, message?))).collect();
        assert_eq!(reported, [(6, "node3 does not answer".to_owned()), (8, "node3 answers again".to_owned())]);
    }
}
