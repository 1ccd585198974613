//! Lets one node at a time replace its gateway, so that the other one serves meanwhile.

use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::Edit;
use lyncpin_node::store::{RecordBody, Records};
use serde::{Deserialize, Serialize};

const KEY: &str = RecordType::SettingsTurn.prefix();

/// By name, because the node has a new incarnation when it passes the turn on.
#[derive(PartialEq, Serialize, Deserialize)]
struct Turn {
    node: String,
}

impl RecordBody for Turn {
    const KIND: u8 = RecordType::SettingsTurn as u8;
}

pub(super) fn is_at(records: &Records, node: &str) -> bool {
    records.load::<Turn>(KEY).ok().flatten().is_some_and(|turn| turn.value.node == node)
}

/// False: another node has the turn, or there is no quorum. A fenced node loses the turn.
pub(super) async fn take(records: &Records, node: &str) -> bool {
    let is_member = |name: &str| records.store().members().iter().any(|member| *member.node == *name);
    let decide = |turn: Option<&Turn>| match turn {
        Some(turn) if turn.node != node && is_member(&turn.node) => Err(()),
        _ => Ok(Edit::Put(Turn { node: node.to_owned() })),
    };
    records.edit(KEY, decide).await.is_ok()
}

pub(super) async fn pass_on(records: &Records, node: &str) {
    let decide = |turn: Option<&Turn>| turn.filter(|turn| turn.node == node).map(|_| Edit::Remove).ok_or(());
    // Err: the caller tries again while the turn is at this node.
    let _ = records.edit(KEY, decide).await;
}
