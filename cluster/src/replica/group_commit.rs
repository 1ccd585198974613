//! Group commit at the leader: changes of many callers share an entry of the log, and each caller gets its own reply.
//!
//! An entry costs every voter more than its content does. So while enough entries are being committed, further
//! batches wait. The next entry takes them all. With a near voter two are enough; a longer round trip needs more.

use std::collections::VecDeque;
use std::sync::Arc;

use openraft::errors::{ClientWriteError, RaftError};
use parking_lot::MutexGuard;
use tokio::sync::oneshot;

use super::{Proposed, Replica};
use crate::machine::{Command, Reply};
use crate::mutant::{Mutant, mutant};
use crate::raft::Role;
use crate::record::Change;
use crate::replication::Distance;
use crate::runtime;
use crate::store::CommitError;

/// An entry of this size takes no further batch. Heartbeats wait behind it on a narrow line.
const ENTRY_BYTES: usize = 16 * 1024;

/// Batches that wait for the next entry, in the order in which they came.
#[derive(Default)]
pub(super) struct Queue {
    waiting: VecDeque<Waiting>,
    /// Tasks that write entries until nothing waits.
    writers: usize,
    distance: Arc<Distance>,
}

struct Waiting {
    changes: Vec<Change>,
    caller: oneshot::Sender<Proposed>,
}

impl Queue {
    pub(super) fn new(distance: Arc<Distance>) -> Self {
        Self { distance, ..Self::default() }
    }

    /// Entries with groups in progress at once: one is stored while the others are sent.
    fn writers_max(&self) -> usize {
        self.distance.window() + 1
    }

    /// True: the caller must start another writer.
    fn push(&mut self, one: Waiting) -> bool {
        // While there is no quorum, the writers wait and callers give up. Their batches must not pile up.
        if self.waiting.len() == self.waiting.capacity() {
            self.waiting.retain(|one| !one.caller.is_closed());
            // Grows if more than half are left, so that the next push does not search all of them again.
            self.waiting.reserve(self.waiting.len());
        }
        self.waiting.push_back(one);
        let has_room = self.writers < self.writers_max();
        self.writers += usize::from(has_room);
        has_room
    }

    /// The batches of the next entry. Empty: nothing waits, or there are too many writers. The one that asks must end.
    fn next_group(&mut self) -> Vec<Waiting> {
        let (mut group, mut bytes) = (Vec::new(), 0);
        let is_needed = self.writers <= self.writers_max();
        while is_needed
            && bytes < ENTRY_BYTES
            && let Some(one) = self.waiting.pop_front()
        {
            // A caller that has given up decides by what it reads. Its changes must not follow after that.
            if !one.caller.is_closed() {
                bytes += one.changes.iter().map(Change::bytes).sum::<usize>();
                group.push(one);
            }
        }
        self.writers -= usize::from(group.is_empty());
        group
    }
}

impl Replica {
    /// Commits a command if this node leads. A witness accepts no changes of records.
    pub async fn propose_here(&self, command: Command) -> Proposed {
        match command {
            // It hands over when a data node has all of its log. Busy writers would always add to that.
            Command::Batch { .. } if self.0.role == Role::Witness => {
                Proposed::Elsewhere { leader: self.leader().filter(|leader| *leader != self.0.id) }
            }
            Command::Batch { changes } => self.write_together(changes).await,
            command => self.write(command).await,
        }
    }

    async fn write_together(&self, changes: Vec<Change>) -> Proposed {
        let (caller, reply) = oneshot::channel();
        let needs_writer = self.queue().push(Waiting { changes, caller });
        if needs_writer {
            let replica = self.clone();
            let writing = move || {
                let replica = replica.clone();
                async move { replica.write_waiting().await }
            };
            runtime::spawn_on(&self.0.runtime, runtime::again_after_panic("group commit", writing));
        }
        reply.await.unwrap_or(Proposed::Failed(CommitError::Lost))
    }

    /// Writes one entry after the other until nothing waits.
    async fn write_waiting(&self) {
        loop {
            let group = self.queue().next_group();
            if group.is_empty() {
                return;
            }
            let (batches, callers): (Vec<_>, Vec<_>) = group.into_iter().map(|one| (one.changes, one.caller)).unzip();
            let replies: Vec<Proposed> = match self.write(Command::Group { batches }).await {
                Proposed::Reply { reply: Reply::Group { mut replies }, index } => {
                    if mutant(Mutant::RepliesSwapped) {
                        replies.reverse();
                    }
                    replies.into_iter().map(|reply| Proposed::Reply { reply, index }).collect()
                }
                other => vec![other; callers.len()],
            };
            for (caller, reply) in callers.into_iter().zip(replies) {
                // Err: the caller has given up.
                let _ = caller.send(reply);
            }
        }
    }

    /// Appends an entry to the log. Returns when it is applied here.
    async fn write(&self, command: Command) -> Proposed {
        match self.0.raft.client_write(command).await {
            Ok(written) => Proposed::Reply { index: written.log_id.index(), reply: written.data },
            Err(RaftError::APIError(ClientWriteError::ForwardToLeader(forward))) => {
                Proposed::Elsewhere { leader: forward.leader_id.filter(|leader| *leader != self.0.id) }
            }
            // Another leader may still commit its entry.
            Err(RaftError::APIError(_)) => Proposed::Failed(CommitError::Lost),
            Err(RaftError::Fatal(_)) => Proposed::Failed(CommitError::Lost),
        }
    }

    fn queue(&self) -> MutexGuard<'_, Queue> {
        self.0.queue.lock()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::Incarnation;

    /// A batch of about this size, and the caller's end of its channel.
    fn waiting(key: usize, bytes: usize) -> (Waiting, oneshot::Receiver<Proposed>) {
        let (caller, reply) = oneshot::channel();
        let key = key.to_string().into();
        let body = vec![0; bytes].into();
        let change = Change::Put { writer: Incarnation(1), key, expected: 0, claims: Default::default(), body };
        (Waiting { changes: vec![change], caller }, reply)
    }

    fn keys(group: &[Waiting]) -> Vec<&str> {
        group.iter().map(|one| &**one.changes[0].key()).collect()
    }

    #[test]
    fn the_next_entry_takes_all_that_wait_up_to_its_size() {
        let mut queue = Queue::default();
        let mut callers = Vec::new();
        let mut push = |queue: &mut Queue, key, bytes| {
            let (one, reply) = waiting(key, bytes);
            callers.push(reply);
            queue.push(one)
        };
        assert!(push(&mut queue, 1, 10) && push(&mut queue, 2, 10), "each may start a writer");
        assert!(!push(&mut queue, 3, ENTRY_BYTES) && !push(&mut queue, 4, 10), "two are enough");
        assert_eq!(keys(&queue.next_group()), ["1", "2", "3"]);
        assert_eq!(keys(&queue.next_group()), ["4"]);
        assert!(queue.next_group().is_empty());
        assert!(push(&mut queue, 5, 10), "one writer has ended");
        assert!(!push(&mut queue, 6, 10));
    }

    #[test]
    fn changes_whose_caller_has_given_up_are_never_written() {
        let mut queue = Queue::default();
        let (first, _caller) = waiting(0, 10);
        queue.push(first);
        for key in 1..1_000 {
            let (one, gone) = waiting(key, 10);
            queue.push(one);
            drop(gone);
        }
        assert!(queue.waiting.len() < 20, "{} hold a place, although the first one still waits", queue.waiting.len());
        assert_eq!(keys(&queue.next_group()), ["0"]);
    }
}
