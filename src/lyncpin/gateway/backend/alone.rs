//! The administrators' view of a node that serves alone.

use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_node::actor::node::Node;
use lyncpin_node::history::{Entry, Kind};

pub(super) fn alert(node: &Node) -> Option<Alert> {
    let message = "it has no quorum and serves alone: clients sign in again, sessions are not replicated, users and \
                   accounts cannot be edited, and presence is not synchronised here";
    let remedy = "start the other voters, or fix the network to them; the node then rejoins by itself and keeps its \
                  sessions";
    node.serves_alone.then(|| Alert::new(AlertKind::ServesAlone, message, remedy))
}

pub(crate) fn history_entry() -> Entry {
    Entry::problem(Kind::Node, "no quorum: this node serves alone")
}
