//! The replicated store for a node that changes its mode.
//!
//! Consensus has a runtime of its own in the product. Here its tasks start in the caller's task set. They must not
//! end with a mode: a leader whose writers are dropped never commits a batch again.

use lyncpin_cluster::replica::Replica;
use lyncpin_node::store::{Command, CommitError, FencedStore, Member, Pending, Record, Reply, Watch};
use tokio::sync::{mpsc, oneshot};
use tokio::task::spawn_local;

type Proposal = (Command, oneshot::Sender<Result<Reply, CommitError>>);

pub struct LastingStore {
    replica: Replica,
    proposals: mpsc::UnboundedSender<Proposal>,
}

impl LastingStore {
    /// Call it on the task set of the machine. Every proposal starts there.
    pub fn new(replica: Replica) -> Self {
        let (proposals, mut waiting) = mpsc::unbounded_channel::<Proposal>();
        let proposer = replica.clone();
        spawn_local(async move {
            while let Some((command, reply)) = waiting.recv().await {
                let pending = proposer.propose(command);
                spawn_local(async move { reply.send(pending.await) });
            }
        });
        Self { replica, proposals }
    }
}

impl FencedStore for LastingStore {
    fn propose(&self, command: Command) -> Pending<Reply> {
        let (reply, replied) = oneshot::channel();
        // Err: the machine has stopped, and the reply is dropped.
        let _ = self.proposals.send((command, reply));
        Pending::waiting(async move { replied.await.unwrap_or(Err(CommitError::Lost)) })
    }

    fn catch_up(&self) -> Pending<()> {
        self.replica.catch_up()
    }

    fn confirm(&self) -> Pending<()> {
        self.replica.confirm()
    }

    fn read(&self, key: &str) -> Option<Record> {
        self.replica.read(key)
    }

    fn claimants(&self, claim: &str) -> Vec<Record> {
        self.replica.claimants(claim)
    }

    fn was_removed(&self, key: &str) -> bool {
        self.replica.was_removed(key)
    }

    fn scan(&self, prefix: &str) -> Vec<Record> {
        self.replica.scan(prefix)
    }

    fn members(&self) -> Vec<Member> {
        self.replica.members()
    }

    fn feature_level(&self) -> u32 {
        self.replica.feature_level()
    }

    fn watch(&self) -> Watch {
        self.replica.watch()
    }
}
