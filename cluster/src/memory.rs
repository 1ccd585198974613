//! The store of a single node, or of one without the other voters: commands are applied at once, in memory.

use std::sync::Arc;

use crate::machine::{Command, Machine, Reply, Snapshot};
use crate::notices::Watch;
use crate::record::{Limit, Record, Refusal};
use crate::records::Records;
use crate::store::{FencedStore, Member, Pending};

/// A one-node cluster without a log. Clones share the records. After a restart it is empty, unless it is restored.
#[derive(Clone, Debug)]
pub struct MemoryStore(Arc<Records>);

impl MemoryStore {
    pub fn new() -> Self {
        Self(Arc::new(Records::new(Machine::default())))
    }

    /// Begins with these records.
    pub fn restore(snapshot: Snapshot) -> Self {
        Self(Arc::new(Records::new(Machine::restore(snapshot))))
    }

    pub fn snapshot(&self) -> Snapshot {
        self.0.machine().snapshot()
    }
}

impl Default for MemoryStore {
    fn default() -> Self {
        Self::new()
    }
}

impl FencedStore for MemoryStore {
    fn propose(&self, command: Command) -> Pending<Reply> {
        if let Command::Batch { changes } = &command
            && let Some(limit) = Limit::passed_by(changes)
        {
            return Pending::ready(Ok(Reply::Refused { change: 0, refusal: Refusal::TooLarge { limit } }));
        }
        Pending::ready(Ok(self.0.apply(command)))
    }

    fn catch_up(&self) -> Pending<()> {
        Pending::ready(Ok(()))
    }

    fn confirm(&self) -> Pending<()> {
        Pending::ready(Ok(()))
    }

    fn read(&self, key: &str) -> Option<Record> {
        self.0.read(key)
    }

    fn claimants(&self, claim: &str) -> Vec<Record> {
        self.0.claimants(claim)
    }

    fn was_removed(&self, key: &str) -> bool {
        self.0.was_removed(key)
    }

    fn scan(&self, prefix: &str) -> Vec<Record> {
        self.0.scan(prefix)
    }

    fn members(&self) -> Vec<Member> {
        self.0.members()
    }

    fn feature_level(&self) -> u32 {
        self.0.machine().feature_level()
    }

    fn watch(&self) -> Watch {
        self.0.watch()
    }
}

// A copy of the records that a node uses without the other voters.

/// Added to the incarnations of a copy. Connections are numbered by incarnation, and records of the copy may enter the
/// cluster later. So the cluster must never assign the same number.
const DETACHED_INCARNATIONS: u64 = 1 << 23;

impl Snapshot {
    /// The records whose keys are kept. No node is active, so each record has an owner that never returns.
    pub fn detached(mut self, is_kept: impl Fn(&str) -> bool) -> Self {
        self.incarnation += DETACHED_INCARNATIONS;
        self.live.clear();
        self.records.retain(|record| is_kept(&record.key));
        self
    }
}
