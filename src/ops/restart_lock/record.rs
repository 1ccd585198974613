//! The record of the lock, and every change of it.

use std::hash::{BuildHasher, RandomState};
use std::sync::LazyLock;

use lyncpin_node::clock::now_ms;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::{Edit, EditError};
use lyncpin_node::store::{FencedStore, RecordBody, Records, part_of};
use serde::{Deserialize, Serialize};

const KEY: &str = RecordType::RestartLock.prefix();

/// Differs after a restart. An incarnation would not do, because each gateway has a new one, and a witness has none.
pub(super) static THIS_PROCESS: LazyLock<u64> = LazyLock::new(|| RandomState::new().hash_one(std::process::id()));

/// The machine that has the lock.
#[derive(PartialEq, Serialize, Deserialize)]
struct RestartLock {
    node: String,
    /// `None`: the node replaces its gateway for new settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    stop: Option<PlannedStop>,
    /// The node that replaces its gateway for new settings while the stop is overdue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    settings_node: Option<String>,
}

impl RecordBody for RestartLock {
    const KIND: u8 = RecordType::RestartLock as u8;
}

/// The process that is about to stop, and the end of its lock in the pair's time.
#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(super) struct PlannedStop {
    pub process: u64,
    pub until_ms: u64,
    /// `None`: the drain lasts as long as the lock.
    pub drain_until_ms: Option<u64>,
}

impl PlannedStop {
    pub fn drain_end_ms(self) -> u64 {
        self.drain_until_ms.unwrap_or(self.until_ms)
    }

    /// Whether the machine should have restarted by now.
    pub fn is_overdue(self) -> bool {
        self.drain_end_ms() <= now_ms()
    }
}

/// Why the lock is not free.
#[derive(Debug, thiserror::Error)]
pub(super) enum LockHeld {
    #[error("another machine has the turn to stop")]
    ForStop,
    #[error("{0} is applying new settings")]
    ForSettings(String),
}

/// The content of the record, by purpose.
#[derive(Clone, Default, PartialEq)]
struct Holders {
    stop: Option<(String, PlannedStop)>,
    settings: Option<String>,
}

impl Holders {
    fn from_record(lock: Option<&RestartLock>) -> Self {
        let Some(lock) = lock else { return Self::default() };
        match lock.stop {
            Some(stop) => Self { stop: Some((lock.node.clone(), stop)), settings: lock.settings_node.clone() },
            None => Self { stop: None, settings: Some(lock.node.clone()) },
        }
    }

    fn into_edit(self) -> Edit<RestartLock> {
        match (self.stop, self.settings) {
            (Some((node, stop)), settings_node) => Edit::Put(RestartLock { node, stop: Some(stop), settings_node }),
            (None, Some(node)) => Edit::Put(RestartLock { node, stop: None, settings_node: None }),
            (None, None) => Edit::Remove,
        }
    }

    /// Frees the locks of this node whose restart is behind it. Returns whether it had one.
    fn free_used(&mut self, node: &str) -> bool {
        let stop = self.stop.take_if(|(holder, stop)| holder == node && stop.process != *THIS_PROCESS);
        let settings = self.settings.take_if(|holder| holder == node);
        stop.is_some() || settings.is_some()
    }
}

fn read(store: &dyn FencedStore) -> Holders {
    let lock = store.read(KEY).and_then(|record| part_of::<RestartLock, RestartLock>(&record).ok());
    Holders::from_record(lock.as_ref())
}

async fn edit(
    records: &Records,
    change: impl Fn(&mut Holders) -> Result<(), LockHeld>,
) -> Result<(), EditError<LockHeld>> {
    let decide = |lock: Option<&RestartLock>| {
        let before = Holders::from_record(lock);
        let mut holders = before.clone();
        // A fenced node loses a lock for settings. It keeps one for a stop, because a reboot fences it, too.
        holders.settings.take_if(|node| !records.store().members().iter().any(|member| *member.node == **node));
        change(&mut holders)?;
        if holders == before { Ok(Edit::Keep) } else { Ok(holders.into_edit()) }
    };
    records.edit(KEY, decide).await
}

/// The machine that has the lock to stop, according to this copy of the records.
pub(super) fn planned_stop(store: &dyn FencedStore) -> Option<(String, PlannedStop)> {
    read(store).stop
}

/// The node that replaces its gateway for new settings, according to this copy of the records.
pub fn applying_settings(records: &Records) -> Option<String> {
    read(records.store().as_ref()).settings
}

/// False: the lock is taken, or there is no quorum.
pub(crate) async fn take_for_settings(records: &Records, node: &str) -> bool {
    let take = |holders: &mut Holders| {
        holders.free_used(node);
        if holders.stop.as_ref().is_some_and(|(_, stop)| !stop.is_overdue()) {
            return Err(LockHeld::ForStop);
        }
        if let Some(other) = &holders.settings {
            return Err(LockHeld::ForSettings(other.clone()));
        }
        holders.settings = Some(node.to_owned());
        Ok(())
    };
    edit(records, take).await.is_ok()
}

/// Takes or renews the lock. A renewal never shortens it, because an earlier command may rely on it.
pub(super) async fn take_for_stop(
    records: &Records,
    machine: &str,
    wanted: PlannedStop,
) -> Result<(), EditError<LockHeld>> {
    let take = |holders: &mut Holders| {
        if let Some(node) = &holders.settings {
            return Err(LockHeld::ForSettings(node.clone()));
        }
        let mut stop = wanted;
        match &holders.stop {
            Some((holder, _)) if holder != machine => return Err(LockHeld::ForStop),
            Some((_, held)) if held.process == wanted.process => {
                stop.until_ms = held.until_ms.max(wanted.until_ms);
                stop.drain_until_ms = Some(held.drain_end_ms().max(wanted.drain_end_ms()));
            }
            _ => {}
        }
        holders.stop = Some((machine.to_owned(), stop));
        Ok(())
    };
    edit(records, take).await
}

/// Ends the lock for a stop, if it is the one that is meant.
pub(super) async fn end_stop(
    records: &Records,
    is_meant: impl Fn(PlannedStop) -> bool,
) -> Result<(), EditError<LockHeld>> {
    let end = |holders: &mut Holders| {
        holders.stop.take_if(|(_, stop)| is_meant(*stop));
        Ok(())
    };
    edit(records, end).await
}

/// Frees the lock if this node has used it. Call it regularly while the node serves.
pub(crate) async fn pass_on(records: &Records, node: &str) {
    let free = |holders: &mut Holders| {
        holders.free_used(node);
        Ok(())
    };
    if read(records.store().as_ref()).free_used(node) {
        // Err: the next call tries again.
        let _ = edit(records, free).await;
    }
}
