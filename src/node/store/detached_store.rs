//! The store of a node of a pair while it serves alone: a copy of the replicated records, in memory.

use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_cluster::{Body, SITE, Snapshot};
use lyncpin_core::failover::alone::RecordKind;
use lyncpin_protocol::id::CALL_PREFIX;
use parking_lot::RwLock;

use super::{Change, Command, CommitError, FencedStore, Member, MemoryStore, Pending, Record, Reply, Watch};

/// No change reaches the replicated store. [`RecordKind`] decides which ones the copy accepts. The others fail as they
/// do without a quorum.
pub(crate) struct DetachedStore {
    memory: MemoryStore,
    /// The copied records that may be merged, before any change.
    originals: BTreeMap<Arc<str>, Record>,
    /// Read-locked during each change.
    is_closed: RwLock<bool>,
}

/// A record that was written while the node was alone.
#[derive(Clone, Debug)]
pub(crate) struct LocalRecord {
    pub record: Record,
    /// The replicated body that it replaces. `None`: the record is new.
    pub original: Option<Body>,
    /// The replicated record must be removed, too.
    pub is_removed: bool,
}

impl DetachedStore {
    /// `call_continues`: whether the node continues this call of the trunk.
    pub fn new(replicated: Snapshot, call_continues: fn(&Record) -> bool) -> Self {
        let memory = MemoryStore::restore(match mutant(Mutant::AloneContinuesDialogs) {
            false => replicated.detached(|key| RecordKind::of(key).is_copied()),
            true => replicated,
        });
        let merged = memory.scan(SITE).into_iter().filter(|record| RecordKind::of(&record.key).is_merged());
        let calls = memory.scan(CALL_PREFIX).into_iter().filter(call_continues);
        let originals = merged.chain(calls).map(|record| (record.key.clone(), record)).collect();
        Self { memory, originals, is_closed: RwLock::new(false) }
    }

    /// A copy that misses all further changes. Only for [`Mutant::MergesOldCopy`].
    pub fn outdated(&self) -> Self {
        let memory = MemoryStore::restore(self.memory.snapshot());
        Self { memory, originals: self.originals.clone(), is_closed: RwLock::new(false) }
    }

    /// Refuses all further changes, so no command is sent that the result lacks. Returns the records to merge.
    pub fn close(&self) -> Vec<LocalRecord> {
        *self.is_closed.write() = true;
        let members = self.memory.members();
        let is_local = |record: &Record| members.iter().any(|member| member.incarnation == record.owner);
        let records = self.memory.scan("").into_iter();
        let merged = records.filter(|record| is_local(record) && RecordKind::of(&record.key).is_merged());
        let original_of = |record: &Record| self.originals.get(&record.key).map(|original| original.body.clone());
        let local = merged.map(|record| LocalRecord { original: original_of(&record), record, is_removed: false });
        // A sign-in and its sign-out leave a record as it was.
        let changed = local.filter(|local| local.original.as_ref() != Some(&local.record.body));
        // Otherwise the pair would place an emergency call again that has ended here.
        let has_ended = |call: &&Record| call.key.starts_with(CALL_PREFIX) && self.memory.read(&call.key).is_none();
        let removal =
            |call: &Record| LocalRecord { record: call.clone(), original: original_of(call), is_removed: true };
        changed.chain(self.originals.values().filter(has_ended).map(removal)).collect()
    }

    fn is_allowed(&self, change: &Change) -> bool {
        let kind = RecordKind::of(change.key());
        match change {
            Change::Take { .. } => kind.may_be_taken() || self.originals.contains_key(change.key()),
            _ => kind.may_be_written(),
        }
    }

    fn if_open<T>(&self, work: impl FnOnce() -> Pending<T>) -> Pending<T> {
        let is_closed = self.is_closed.read();
        if *is_closed { Pending::ready(Err(CommitError::Closed)) } else { work() }
    }
}

impl FencedStore for DetachedStore {
    fn propose(&self, command: Command) -> Pending<Reply> {
        self.if_open(|| match &command {
            Command::Batch { changes } if !changes.iter().all(|change| self.is_allowed(change)) => {
                Pending::ready(Err(CommitError::NoQuorum))
            }
            _ => self.memory.propose(command),
        })
    }

    fn catch_up(&self) -> Pending<()> {
        self.if_open(|| self.memory.catch_up())
    }

    fn confirm(&self) -> Pending<()> {
        self.if_open(|| self.memory.confirm())
    }

    fn read(&self, key: &str) -> Option<Record> {
        self.memory.read(key)
    }

    fn claimants(&self, claim: &str) -> Vec<Record> {
        self.memory.claimants(claim)
    }

    fn was_removed(&self, key: &str) -> bool {
        self.memory.was_removed(key)
    }

    fn scan(&self, prefix: &str) -> Vec<Record> {
        self.memory.scan(prefix)
    }

    fn members(&self) -> Vec<Member> {
        self.memory.members()
    }

    fn feature_level(&self) -> u32 {
        self.memory.feature_level()
    }

    fn watch(&self) -> Watch {
        self.memory.watch()
    }
}

#[cfg(test)]
mod tests {
    use serde::{Deserialize, Serialize};

    use super::*;
    use crate::store::site::Edit;
    use crate::store::{Claims, RecordBody, Records};

    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Number(u32);

    impl RecordBody for Number {
        const KIND: u8 = 203;
    }

    async fn put(records: &Records, key: &str, number: u32) -> bool {
        records.edit(key, |_| Ok::<_, ()>(Edit::Put(Number(number)))).await.is_ok()
    }

    #[tokio::test]
    async fn only_new_sessions_new_calls_and_changed_sign_ins_are_merged() {
        let replicated = MemoryStore::new();
        let pair = Records::join(Arc::new(replicated.clone()), "node1").await.unwrap();
        for key in ["session/old", "trunk/old", "site/phones/a", "site/phones/b", "site/users/entered/a"] {
            assert!(put(&pair, key, 1).await);
        }
        let before = replicated.snapshot();
        let store = Arc::new(DetachedStore::new(before.clone(), |_| false));
        let alone = Records::join(store.clone(), "node1").await.unwrap();
        assert_eq!(store.read("session/old"), None);
        for key in ["trunk/old", "site/users/entered/a", "site/presence/node"] {
            assert!(!put(&alone, key, 2).await, "{key}");
        }
        for key in ["session/new", "trunk/new", "site/phones/a", "site/phones/b", "site/users/file/a"] {
            assert!(put(&alone, key, 2).await, "{key}");
        }
        assert!(put(&alone, "site/phones/b", 1).await);
        let merged: Vec<_> = store.close().into_iter().map(|local| local.record.key.to_string()).collect();
        assert_eq!(merged, ["session/new", "site/phones/a", "trunk/new"]);
        assert!(alone.commit("session/late", 0, Claims::default(), &Number(1)).await.is_err());
        assert_eq!(replicated.snapshot(), before);
    }
}
