//! A request reaches a node that has not applied the last commits yet, as behind a balancer or after a failover.

mod pages;
mod trunk;

use std::sync::Arc;

use lyncpin_node::store::{Command, FencedStore, Member, MemoryStore, Pending, Record, Reply, Watch};
use parking_lot::Mutex;

use crate::admin::rig::NODE_THREAD;

/// A node's store. After [`Lagging::miss`] it returns old records, until the node catches up or commits.
///
/// The tasks of an `AdminRig`'s node get the committed records, so only a request can end the lag.
#[derive(Default)]
struct Lagging {
    committed: MemoryStore,
    old_copy: Mutex<Option<MemoryStore>>,
}

impl Lagging {
    fn new() -> Arc<Self> {
        Arc::default()
    }

    /// Makes a change. Afterwards the node's copy lacks it, as if the other node had made it.
    async fn miss<T>(&self, change: impl AsyncFnOnce() -> T) -> T {
        let before = MemoryStore::restore(self.committed.snapshot());
        let result = change().await;
        *self.old_copy.lock() = Some(before);
        result
    }

    fn end_lag(&self) {
        if !is_node_task() {
            *self.old_copy.lock() = None;
        }
    }

    fn is_behind(&self) -> bool {
        self.old_copy.lock().is_some()
    }
}

fn is_node_task() -> bool {
    std::thread::current().name() == Some(NODE_THREAD)
}

impl FencedStore for Lagging {
    fn propose(&self, command: Command) -> Pending<Reply> {
        self.end_lag();
        self.committed.propose(command)
    }
    fn catch_up(&self) -> Pending<()> {
        self.end_lag();
        self.committed.catch_up()
    }
    fn confirm(&self) -> Pending<()> {
        self.committed.confirm()
    }
    fn read(&self, key: &str) -> Option<Record> {
        self.old_copy.lock().as_ref().filter(|_| !is_node_task()).unwrap_or(&self.committed).read(key)
    }

    fn claimants(&self, claim: &str) -> Vec<Record> {
        self.old_copy.lock().as_ref().filter(|_| !is_node_task()).unwrap_or(&self.committed).claimants(claim)
    }
    fn was_removed(&self, key: &str) -> bool {
        self.committed.was_removed(key)
    }
    fn scan(&self, prefix: &str) -> Vec<Record> {
        self.old_copy.lock().as_ref().filter(|_| !is_node_task()).unwrap_or(&self.committed).scan(prefix)
    }
    fn members(&self) -> Vec<Member> {
        self.committed.members()
    }
    fn feature_level(&self) -> u32 {
        self.committed.feature_level()
    }
    fn watch(&self) -> Watch {
        self.committed.watch()
    }
}
