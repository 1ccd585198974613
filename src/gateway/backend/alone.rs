//! The administrators' view of a node that serves alone.

use crate::actor::node::Node;
use crate::admin::TroubleView;
use crate::alert_name::AlertName;
use crate::history::{Entry, Kind};

pub(super) fn alert(node: &Node) -> Option<TroubleView> {
    node.serves_alone.then(|| TroubleView {
        what: AlertName::ServesAlone.into(),
        says: "it has no quorum and serves alone: clients sign in again, sessions are not replicated, users and \
               accounts cannot be edited, and presence is not synchronised here"
            .to_owned(),
        remedy: "start the other voters, or fix the network to them; the node then rejoins by itself and keeps its \
                 sessions"
            .to_owned(),
    })
}

pub(crate) fn history_entry() -> Entry {
    Entry::problem(Kind::Node, "no quorum: this node serves alone")
}
