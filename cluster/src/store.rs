//! The gateway's access to the records, independent of the store behind it.
//!
//! The owner of a record reads it from its own node's memory, decides, and proposes a change with the version it
//! read. If that version is outdated, the change is refused (`Stale`); it never overwrites newer data.

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use serde::{Deserialize, Serialize};

use crate::machine::{Command, Reply};
use crate::mutant::{Mutant, mutant};
use crate::notices::Watch;
use crate::record::{Incarnation, Record};

/// The store as one node sees it. Object-safe, so the gateway's types do not depend on the implementation.
pub trait FencedStore: Send + Sync {
    /// Proposes a command. Resolves when it is committed and can be read on this node. The command is sent even if
    /// the returned value is dropped; then only the caller does not learn the outcome.
    fn propose(&self, command: Command) -> Pending<Reply>;

    /// Resolves when everything that any node committed before this call can be read here. `catch_up`, then `read`,
    /// is a linearizable read.
    fn catch_up(&self) -> Pending<()>;

    /// Resolves when this node is known not to have been fenced before this call, or when the fence can be read here.
    /// Cheaper than `catch_up`: a leader's lease is sufficient.
    fn confirm(&self) -> Pending<()>;

    /// Resolves when the commands that were applied before this call survive a crash, as far as this store keeps them.
    /// Only a store that writes some records later has to wait.
    fn save(&self) -> Pending<()> {
        Pending::ready(Ok(()))
    }

    /// This node's copy of a record.
    fn read(&self, key: &str) -> Option<Record>;

    /// This node's copies of the records that hold this claim, in order of keys. They have the same holder.
    fn claimants(&self, claim: &str) -> Vec<Record>;

    /// Whether this node has recently applied the removal of this key. A node that was offline may have missed it.
    fn was_removed(&self, key: &str) -> bool;

    /// This node's copies of all records whose key begins with `prefix`, in order of keys, at one moment.
    fn scan(&self, prefix: &str) -> Vec<Record>;

    /// The active incarnations: joined and not fenced.
    fn members(&self) -> Vec<Member>;

    /// The feature level that every node understands.
    fn feature_level(&self) -> u32;

    /// Notices of everything that is applied here from now on, in log order.
    fn watch(&self) -> Watch;
}

/// An active incarnation: joined and not fenced.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    pub incarnation: Incarnation,
    pub node: Arc<str>,
}

/// Why a command has no reply. A refusal is a reply, not an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum CommitError {
    /// Definite: there is no quorum, or it has no leader yet. The node answers 503 until there is one.
    #[error("no quorum accepts the command")]
    NoQuorum,
    /// Definite: too many commands are waiting. The caller answers 503 and keeps its state.
    #[error("too many commands are waiting")]
    Full,
    /// Definite: the store is shutting down.
    #[error("the store is closed")]
    Closed,
    /// Unresolved: the leader was lost before it replied. The caller catches up and reads the record.
    #[error("the leader was lost before it answered")]
    Lost,
    /// Unresolved: no reply in time. The caller catches up and reads the record.
    #[error("no answer in time")]
    TimedOut,
}

impl CommitError {
    /// Whether the command certainly was not applied and never will be.
    pub fn is_definite(self) -> bool {
        match self {
            Self::NoQuorum | Self::Full | Self::Closed => true,
            Self::Lost | Self::TimedOut => mutant(Mutant::LostIsDefinite),
        }
    }
}

/// A result that is pending or already available. If available, it costs neither a task nor an allocation.
#[must_use = "the command may have been refused"]
pub struct Pending<T>(State<T>);

enum State<T> {
    Ready(Option<Result<T, CommitError>>),
    Waiting(Pin<Box<dyn Future<Output = Result<T, CommitError>> + Send>>),
}

impl<T> Pending<T> {
    pub fn ready(result: Result<T, CommitError>) -> Self {
        Self(State::Ready(Some(result)))
    }

    pub fn waiting(future: impl Future<Output = Result<T, CommitError>> + Send + 'static) -> Self {
        Self(State::Waiting(Box::pin(future)))
    }

    /// The result if it was available from the start, without polling.
    pub fn now(self) -> Result<Result<T, CommitError>, Self> {
        match self.0 {
            State::Ready(Some(result)) => Ok(result),
            state => Err(Self(state)),
        }
    }
}

impl<T: Unpin> Future for Pending<T> {
    type Output = Result<T, CommitError>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        match &mut self.0 {
            State::Ready(result) => Poll::Ready(result.take().expect("a future is not polled after it is ready")),
            State::Waiting(future) => future.as_mut().poll(cx),
        }
    }
}
