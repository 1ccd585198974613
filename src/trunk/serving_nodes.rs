//! Which nodes handle calls. A node of an older version, or without `[trunk]`, inherits the calls of a lost node like
//! all its records, and can do nothing with them. Another node then takes them.

use std::collections::BTreeSet;
use std::convert::Infallible;

use serde::{Deserialize, Serialize};

use crate::store::site::Edit;
use crate::store::{Incarnation, RecordBody, Records};

/// Prefix of the records, each with the name of its node.
pub const PREFIX: &str = "site/trunk/";

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct ServingNode {
    /// It handles calls as long as this incarnation is a member.
    incarnation: u64,
}

impl RecordBody for ServingNode {
    const KIND: u8 = 43;
}

/// Enters this node.
pub async fn enter(records: Records, name: String) {
    let own = ServingNode { incarnation: records.incarnation().0 };
    let put = |_: Option<&ServingNode>| Ok::<_, Infallible>(Edit::Put(own.clone()));
    if let Err(why) = records.edit(&format!("{PREFIX}{name}"), put).await {
        // The other nodes may take calls of this one. It then passes their messages on.
        tracing::warn!(reason = %why, "the other nodes were not informed that this one handles calls");
    }
}

pub fn all(records: &Records) -> BTreeSet<Incarnation> {
    let nodes = records.load_all::<ServingNode>(PREFIX).flatten();
    nodes.map(|node| Incarnation(node.value.incarnation)).chain([records.incarnation()]).collect()
}
