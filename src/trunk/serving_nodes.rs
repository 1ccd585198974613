//! Which nodes handle calls. A node without `[trunk]` inherits the calls of a lost node like
//! all its records, and can do nothing with them. Another node then takes them.

use std::collections::BTreeSet;

use lyncpin_node::store::job::Roster;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::{Incarnation, Records};

/// Each node has a seat with its name.
const ROSTER: Roster<{ RecordType::TrunkSeat as u8 }> = Roster { prefix: RecordType::TrunkSeat.prefix() };

/// Enters this node.
pub async fn enter(records: Records, name: String) {
    if let Err(error) = ROSTER.enter(&records, &name).await {
        // The other nodes may take calls of this one. It then passes their messages on.
        tracing::warn!(reason = %error, "the other nodes were not informed that this one handles calls");
    }
}

pub fn all(records: &Records) -> BTreeSet<Incarnation> {
    ROSTER.candidates(records).iter().map(|node| node.incarnation).chain([records.incarnation()]).collect()
}
