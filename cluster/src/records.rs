//! One node's copy of the records: many readers, one writer, and notices of every change.

use std::collections::{HashSet, VecDeque};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::{RwLock, RwLockReadGuard};
use tokio::sync::Notify;

use crate::machine::{Command, Machine, Reply, Snapshot};
use crate::notices::{Notice, Subscribers, Watch};
use crate::record::{Change, Record};
use crate::store::Member;

#[derive(Debug)]
pub struct Records {
    machine: RwLock<Machine>,
    removed: RwLock<Removed>,
    subscribers: Subscribers,
    /// Index of the last applied entry.
    applied: AtomicU64,
    /// Wakes the tasks that wait for an entry, in the order in which they came.
    advanced: Notify,
}

impl Records {
    pub fn new(machine: Machine) -> Self {
        let (removed, applied, advanced) = (RwLock::default(), AtomicU64::new(0), Notify::new());
        Self { machine: RwLock::new(machine), removed, subscribers: Subscribers::default(), applied, advanced }
    }

    pub(crate) fn apply(&self, command: Command) -> Reply {
        if let Command::Group { batches } = command {
            // One at a time, so that notices and removals are those of each batch.
            let replies = batches.into_iter().map(|changes| self.apply(Command::Batch { changes })).collect();
            return Reply::Group { replies };
        }
        let removed = Removed::by(&command);
        // Notices are sent under the lock, so they are in log order.
        let mut machine = self.machine.write();
        let reply = self.apply_to(&mut machine, command);
        if !removed.is_empty() {
            // Still under the lock: a reader that no longer finds the record finds its removal.
            self.removed.write().note(removed, &reply);
        }
        reply
    }

    fn apply_to(&self, machine: &mut Machine, command: Command) -> Reply {
        if self.subscribers.is_empty() {
            return machine.apply(command);
        }
        let reply = machine.apply(command.clone());
        self.subscribers.send(&notices(command, &reply));
        reply
    }

    /// Replaces all records by another node's snapshot.
    pub(crate) fn install(&self, snapshot: Snapshot) {
        // Built before the lock is taken. The former records are dropped after it is released.
        let mut other = Machine::restore(snapshot);
        let mut machine = self.machine.write();
        std::mem::swap(&mut *machine, &mut other);
        self.subscribers.send(&[Notice::Replaced]);
    }

    /// Everything up to this entry can now be read.
    pub(crate) fn applied_up_to(&self, index: u64) {
        if self.applied.fetch_max(index, Ordering::AcqRel) < index {
            self.advanced.notify_waiters();
        }
    }

    /// Waits until this entry can be read.
    pub(crate) async fn applied(&self, index: u64) {
        loop {
            let mut advanced = pin!(self.advanced.notified());
            // Registered before the check, so an advance in between is not missed.
            advanced.as_mut().enable();
            if self.applied.load(Ordering::Acquire) >= index {
                return;
            }
            advanced.await;
        }
    }

    pub fn machine(&self) -> RwLockReadGuard<'_, Machine> {
        self.machine.read()
    }

    pub(crate) fn read(&self, key: &str) -> Option<Record> {
        self.machine().read(key).cloned()
    }

    pub(crate) fn claimants(&self, claim: &str) -> Vec<Record> {
        let machine = self.machine();
        machine.holders(&claim.into()).filter_map(|key| machine.read(key)).cloned().collect()
    }

    /// Returns `command` in fewer bytes, with deltas.
    pub(crate) fn shortened(&self, command: Command) -> Command {
        match command {
            Command::Batch { changes } => {
                let shortened = |change: Change| match self.read(change.key()) {
                    Some(record) => change.over(&record),
                    None => change,
                };
                Command::Batch { changes: changes.into_iter().map(shortened).collect() }
            }
            command => command,
        }
    }

    /// Whether this node has recently applied the removal of this key.
    pub(crate) fn was_removed(&self, key: &str) -> bool {
        self.removed.read().has(key)
    }

    pub(crate) fn scan(&self, prefix: &str) -> Vec<Record> {
        self.machine().scan(prefix).cloned().collect()
    }

    pub(crate) fn members(&self) -> Vec<Member> {
        self.machine().live().map(|(incarnation, node)| Member { incarnation, node: node.clone() }).collect()
    }

    pub(crate) fn watch(&self) -> Watch {
        // Under the lock: a subscription starts between two commands.
        let _machine = self.machine();
        self.subscribers.subscribe()
    }
}

/// The notices for a command and its reply; none for a refusal.
fn notices(command: Command, reply: &Reply) -> Vec<Notice> {
    match (command, reply) {
        (Command::Join { node }, Reply::Joined { incarnation, inherited }) => {
            vec![Notice::Joined { node, incarnation: *incarnation, inherited: *inherited }]
        }
        (Command::Fence { incarnation, successor }, Reply::Fenced { moved }) => {
            vec![Notice::Fenced { incarnation, successor, moved: *moved }]
        }
        (Command::Batch { changes }, Reply::Applied { versions }) => changes
            .into_iter()
            .zip(versions.iter().copied())
            .map(|(change, version)| match change {
                Change::Put { writer, key, .. } | Change::Amend { writer, key, .. } => {
                    Notice::Put { key, owner: writer, version }
                }
                Change::Delete { key, .. } => Notice::Deleted { key, version },
                Change::Take { writer, key, .. } => Notice::Taken { key, owner: writer, version },
            })
            .collect(),
        (Command::Raise { .. }, Reply::Raised { level }) => vec![Notice::Raised { level: *level }],
        _ => Vec::new(),
    }
}

// Keys of recently removed records. Each node has its own short list. Use it only to choose a better response for
// a record that no longer exists.

/// Half a minute at 500 removals a second.
pub(crate) const REMOVED_MAX: usize = 16_384;

#[derive(Debug, Default)]
pub struct Removed {
    keys: HashSet<Arc<str>>,
    /// Oldest first.
    order: VecDeque<Arc<str>>,
}

impl Removed {
    pub(crate) fn has(&self, key: &str) -> bool {
        self.keys.contains(key)
    }

    /// `keys`: the keys that a command was to remove, from [`Removed::by`].
    pub(crate) fn note(&mut self, keys: Vec<Arc<str>>, reply: &Reply) {
        if !matches!(reply, Reply::Applied { .. }) {
            return;
        }
        for key in keys {
            if self.keys.insert(key.clone()) {
                self.order.push_back(key);
            }
        }
        let many = self.order.len().saturating_sub(REMOVED_MAX);
        for oldest in self.order.drain(..many) {
            self.keys.remove(&oldest);
        }
    }

    pub(crate) fn by(command: &Command) -> Vec<Arc<str>> {
        let Command::Batch { changes } = command else { return Vec::new() };
        let removed = |change: &Change| matches!(change, Change::Delete { .. }).then(|| change.key().clone());
        changes.iter().filter_map(removed).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::notices::Watched;
    use crate::record::{Claims, Incarnation, Refusal};

    #[tokio::test]
    async fn a_batch_that_is_refused_leaves_the_others_of_its_group_alone() {
        let records = Records::new(Machine::default());
        let writer = Incarnation(1);
        let put = |key: &str, expected| {
            let (claims, body) = (Claims::default(), vec![1].into());
            vec![Change::Put { writer, key: key.into(), expected, claims, body }]
        };
        records.apply(Command::Join { node: "a".into() });
        records.apply(Command::Join { node: "b".into() });
        records.apply(Command::Batch { changes: [put("given", 0), put("ended", 0)].concat() });
        let successor = Incarnation(2);
        let take = vec![Change::Take { writer: successor, key: "given".into(), expected: 1 }];
        let end = |expected| vec![Change::Delete { writer, key: "ended".into(), expected }];
        let mut watch = records.watch();
        // The writer has not seen yet that another node has taken one of its records.
        let batches = vec![take, put("given", 1), end(1), put("new", 0), end(2)];
        let refused = |refusal| Reply::Refused { change: 0, refusal };
        let applied = |version| Reply::Applied { versions: vec![version] };
        let replies = vec![
            applied(3),
            refused(Refusal::NotOwner { owner: successor }),
            refused(Refusal::Stale { version: 2 }),
            applied(4),
            applied(5),
        ];
        assert_eq!(records.apply(Command::Group { batches }), Reply::Group { replies });
        assert!(records.was_removed("ended") && !records.was_removed("given"));
        let reported = [
            Notice::Taken { key: "given".into(), owner: successor, version: 3 },
            Notice::Put { key: "new".into(), owner: writer, version: 4 },
            Notice::Deleted { key: "ended".into(), version: 5 },
        ];
        for notice in reported {
            assert_eq!(watch.next().await, Some(Watched::Notice(notice)));
        }
    }

    #[test]
    fn a_change_of_a_long_record_becomes_a_delta() {
        let records = Records::new(Machine::default());
        let put = |expected, body: Vec<u8>| {
            let (writer, key) = (Incarnation(1), "k".into());
            let change = Change::Put { writer, key, expected, claims: Claims::default(), body: body.into() };
            Command::Batch { changes: vec![change] }
        };
        records.apply(Command::Join { node: "a".into() });
        records.apply(put(0, vec![7; 3_000]));
        let next = put(1, [&[1; 10][..], &[7; 3_000]].concat());
        let Command::Batch { changes } = records.shortened(next) else { unreachable!("a batch stays one") };
        assert!(matches!(&changes[..], [Change::Amend { claims: None, .. }]), "{changes:?}");
        assert_eq!(records.apply(Command::Batch { changes }), Reply::Applied { versions: vec![2] });
        assert_eq!(records.read("k").map(|record| record.body.len()), Some(3_010));
    }

    #[test]
    fn the_last_removals_are_known_and_no_refused_ones() {
        let mut removed = Removed::default();
        let applied = Reply::Applied { versions: Vec::new() };
        for number in 0..=REMOVED_MAX {
            removed.note(vec![number.to_string().into()], &applied);
        }
        assert!(!removed.has("0") && removed.has("1") && removed.has(&REMOVED_MAX.to_string()));
        removed.note(vec!["refused".into()], &Reply::Raised { level: 1 });
        assert!(!removed.has("refused"));
        assert_eq!((removed.keys.len(), removed.order.len()), (REMOVED_MAX, REMOVED_MAX));
    }
}
