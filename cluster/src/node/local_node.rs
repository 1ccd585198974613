//! This voter, for its own tasks: the replica, and the incarnation it has joined with.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::machine::{Command, Reply};
use crate::membership;
use crate::raft::Voter;
use crate::record::Incarnation;
use crate::replica::Replica;
use crate::store::{CommitError, FencedStore};

pub struct LocalNode {
    replica: Replica,
    /// The node's name in the configuration.
    name: String,
    incarnation: Mutex<Option<Incarnation>>,
    /// The last incarnation this node fenced, and when it last answered.
    lost: Mutex<Option<(Incarnation, Instant)>>,
}

impl LocalNode {
    pub fn new(replica: Replica, name: String) -> Self {
        Self { replica, name, incarnation: Mutex::default(), lost: Mutex::default() }
    }

    pub fn replica(&self) -> &Replica {
        &self.replica
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    /// Joins with a new incarnation, which inherits this node's records.
    pub async fn join(&self) -> Result<Incarnation, CommitError> {
        match self.replica.propose(Command::Join { node: self.name.as_str().into() }).await? {
            Reply::Joined { incarnation, .. } => {
                self.set_incarnation(incarnation);
                Ok(incarnation)
            }
            _ => Err(CommitError::Lost),
        }
    }

    /// The incarnation for which the failure detector fences others.
    pub fn set_incarnation(&self, incarnation: Incarnation) {
        *self.incarnation.lock() = Some(incarnation);
    }

    pub fn incarnation(&self) -> Option<Incarnation> {
        *self.incarnation.lock()
    }

    /// Whether this incarnation may carry out effects: its lease is valid, and it is not known to be fenced.
    pub fn may_act(&self) -> bool {
        let is_live = |local_incarnation| self.replica.records().machine().is_live(local_incarnation);
        self.replica.may_act() && self.incarnation().is_none_or(is_live)
    }

    /// This node is about to fence an incarnation that last answered at this time.
    pub(crate) fn set_lost(&self, incarnation: Incarnation, received: Instant) {
        *self.lost.lock() = Some((incarnation, received));
    }

    pub fn lost(&self) -> Option<(Incarnation, Instant)> {
        *self.lost.lock()
    }

    pub fn voters(&self) -> BTreeMap<u64, Voter> {
        membership::nodes_of(&self.replica)
    }

    /// The id under which the node of this name votes now, not one that it used before.
    pub fn named(&self, name: &str) -> Option<u64> {
        membership::named(&self.replica, name)
    }
}
