//! The record of the turn, and every change of it.

use std::hash::{BuildHasher, RandomState};
use std::sync::LazyLock;

use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::{Edit, EditError};
use lyncpin_node::store::{FencedStore, RecordBody, Records, part_of};
use serde::{Deserialize, Serialize};

const KEY: &str = RecordType::SettingsTurn.prefix();

/// Differs after a restart. An incarnation would not do, because each gateway has a new one, and a witness has none.
pub(super) static THIS_PROCESS: LazyLock<u64> = LazyLock::new(|| RandomState::new().hash_one(std::process::id()));

/// The machine that has the turn.
#[derive(PartialEq, Serialize, Deserialize)]
struct Turn {
    node: String,
    /// `None`: the node replaces its gateway for new settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    stop: Option<PlannedStop>,
}

impl RecordBody for Turn {
    const KIND: u8 = RecordType::SettingsTurn as u8;
}

/// The process that is about to stop, and the end of its turn in the pair's time.
#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(super) struct PlannedStop {
    pub process: u64,
    pub until_ms: u64,
}

/// Why the turn is not free.
#[derive(Debug, thiserror::Error)]
pub(super) enum Taken {
    #[error("another machine has the turn to stop")]
    ForStop,
    #[error("{0} is applying new settings")]
    ForSettings(String),
}

impl Turn {
    /// Whether this node has the turn, and its restart is behind it.
    fn is_used_by(&self, node: &str) -> bool {
        self.node == node && self.stop.is_none_or(|stop| stop.process != *THIS_PROCESS)
    }

    /// A fenced node loses a turn for settings. It keeps one for a stop, because a reboot fences it, too.
    fn is_lost(&self, records: &Records) -> bool {
        self.stop.is_none() && !records.store().members().iter().any(|member| *member.node == *self.node)
    }
}

fn read(store: &dyn FencedStore) -> Option<Turn> {
    part_of::<Turn, Turn>(&store.read(KEY)?).ok()
}

/// The machine that has the turn to stop, according to this copy of the records.
pub(super) fn planned_stop(store: &dyn FencedStore) -> Option<(String, PlannedStop)> {
    let turn = read(store)?;
    Some((turn.node, turn.stop?))
}

/// False: the turn is taken, or there is no quorum.
pub(crate) async fn take_for_settings(records: &Records, node: &str) -> bool {
    let decide = |turn: Option<&Turn>| match turn {
        Some(turn) if !turn.is_used_by(node) && !turn.is_lost(records) => Err(()),
        _ => Ok(Edit::Put(Turn { node: node.to_owned(), stop: None })),
    };
    records.edit(KEY, decide).await.is_ok()
}

/// Takes or renews the turn. A renewal never shortens it, because an earlier command may rely on it.
pub(super) async fn take_for_stop(
    records: &Records,
    machine: &str,
    wanted: PlannedStop,
) -> Result<(), EditError<Taken>> {
    let decide = |turn: Option<&Turn>| {
        if let Some(turn) = turn {
            match turn.stop {
                None if !turn.is_lost(records) => return Err(Taken::ForSettings(turn.node.clone())),
                Some(_) if turn.node != machine => return Err(Taken::ForStop),
                Some(held) if held.process == wanted.process && held.until_ms >= wanted.until_ms => {
                    return Ok(Edit::Keep);
                }
                _ => {}
            }
        }
        Ok(Edit::Put(Turn { node: machine.to_owned(), stop: Some(wanted) }))
    };
    records.edit(KEY, decide).await
}

/// Ends the turn for a stop, if it is the one that is meant.
pub(super) async fn end_stop(
    records: &Records,
    is_meant: impl Fn(PlannedStop) -> bool,
) -> Result<(), EditError<Taken>> {
    let decide = |turn: Option<&Turn>| match turn {
        Some(Turn { stop: Some(stop), .. }) if is_meant(*stop) => Ok(Edit::Remove),
        _ => Ok(Edit::Keep),
    };
    records.edit(KEY, decide).await
}

/// Frees the turn if this node has used it. Call it regularly while the node serves.
pub(crate) async fn pass_on(records: &Records, node: &str) {
    let decide = |turn: Option<&Turn>| match turn {
        Some(turn) if turn.is_used_by(node) => Ok(Edit::Remove),
        _ => Err(()),
    };
    if read(records.store().as_ref()).is_some_and(|turn| turn.is_used_by(node)) {
        // Err: the next call tries again.
        let _ = records.edit(KEY, decide).await;
    }
}
