//! Typed records in the cluster's store. Only this module uses both the machines' state and the cluster crate.

pub mod backup;
pub mod changes;
pub mod cluster_node;
pub(crate) mod detached_store;
pub mod job;
pub mod kinds;
pub mod lone_store;
pub mod pair_clock;
mod parts;
pub mod removals;
pub mod resolve;
pub mod rewrite;
pub(crate) mod setting_changes;
pub mod site;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use futures_util::future::BoxFuture;
pub use lyncpin_cluster::Body;
use lyncpin_cluster::compression::{compress, expand};
use lyncpin_cluster::envelope;
pub(crate) use lyncpin_cluster::replica::PROPOSAL_MS;
use lyncpin_cluster::replica::Replica;
pub use lyncpin_cluster::{
    Change, Claims, Command, CommitError, EnvelopeError, FencedStore, Incarnation, Member, MemoryStore, Notice,
    Pending, Record, Refusal, Reply, Unknown, Watch, Watched,
};
use parking_lot::{Mutex, MutexGuard};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::Instant;

pub use parts::Parts;

/// Longer than an election with the default pace.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(1);

/// A type that can be a record's body. `KIND` is the type byte of its envelope. `kinds.rs` lists them.
pub trait RecordBody: Serialize + DeserializeOwned {
    const KIND: u8;
    /// JSON pointers to the fields that identify an element of a list and never change. If a newer release
    /// wrote unknown fields into an element, they are restored to the same element.
    const KEYS: &'static [&'static str] = &[];
    /// Text that most records of this type contain. If there is one, they are compressed. It must never change.
    const DICTIONARY: &'static [u8] = &[];
}

/// The records as one incarnation of this node writes them. Cloning is cheap.
#[derive(Clone)]
pub struct Records(Arc<Shared>);

/// The state that all clones of [`Records`] share.
struct Shared {
    store: Arc<dyn FencedStore>,
    incarnation: Incarnation,
    /// Fields that newer releases wrote into records that this node has loaded. Empty while all nodes run one
    /// release.
    unknown: Mutex<BTreeMap<Arc<str>, Unknown>>,
}

/// A record as it was read.
#[derive(Clone, Debug, PartialEq)]
pub struct Loaded<T> {
    pub key: Arc<str>,
    pub value: T,
    /// The next commit of this record must expect this version.
    pub version: u64,
    pub owner: Incarnation,
    pub claims: Claims,
}

/// A record whose body cannot be decoded. It stays unchanged, and the administrator sees its key.
#[derive(Debug, thiserror::Error)]
#[error("record {key} cannot be read")]
pub struct Unreadable {
    pub key: Arc<str>,
    #[source]
    pub why: EnvelopeError,
}

/// Why a change was not made, or may not have been made.
#[derive(Debug, thiserror::Error)]
pub enum CommitRefused {
    /// The store's rules forbid the change. Nothing changed.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The store neither confirmed nor refused the change: see [`CommitError::is_definite`].
    #[error(transparent)]
    Failed(#[from] CommitError),
    /// The value cannot be serialized to JSON. Nothing changed. This is a bug in the value's type.
    #[error("the record cannot be written")]
    Unwritable(#[source] EnvelopeError),
}

impl CommitRefused {
    /// Whether the change was certainly not made. If that is uncertain: `catch_up`, load, decide again.
    pub fn is_definite(&self) -> bool {
        match self {
            Self::Refused(_) | Self::Unwritable(_) => true,
            Self::Failed(error) => error.is_definite(),
        }
    }
}

impl Records {
    /// Begins a new incarnation of this node. The former one is fenced, and its records belong to the new one.
    pub async fn join(store: Arc<dyn FencedStore>, node: &str) -> Result<Self, CommitRefused> {
        match store.propose(Command::Join { node: node.into() }).await? {
            Reply::Joined { incarnation, .. } => {
                Ok(Self(Arc::new(Shared { store, incarnation, unknown: Mutex::default() })))
            }
            other => Err(unexpected(other)),
        }
    }

    pub fn incarnation(&self) -> Incarnation {
        self.0.incarnation
    }

    pub fn store(&self) -> &Arc<dyn FencedStore> {
        &self.0.store
    }

    /// Creates (`expected` 0) or replaces a record of this node. Returns its new version. The value is
    /// serialized before this returns, so the future borrows nothing. An unchanged record is not written again
    /// and keeps its version.
    pub fn commit<T: RecordBody>(&self, key: &str, expected: u64, claims: Claims, value: &T) -> Commit {
        self.commit_unless_known(key, expected, claims, value).unwrap_or_else(|| Commit::known(expected))
    }

    /// Commits a record like [`Records::commit`], before an effect that does not change the record. If nothing is
    /// written, the store confirms that this node still owns the record. Otherwise a node that has not noticed that it
    /// was fenced would continue.
    pub fn commit_to_act<T: RecordBody>(&self, key: &str, expected: u64, claims: Claims, value: &T) -> Commit {
        self.commit_unless_known(key, expected, claims, value).unwrap_or_else(|| self.confirm(key, expected))
    }

    fn commit_unless_known<T: RecordBody>(
        &self,
        key: &str,
        expected: u64,
        claims: Claims,
        value: &T,
    ) -> Option<Commit> {
        let body = match self.body_of(key, value) {
            Ok(body) => body,
            Err(error) => return Some(Commit(Err(Some(CommitRefused::Unwritable(error))))),
        };
        if self.is_known(key, expected, &claims, &body) {
            return None;
        }
        let body = body.into();
        Some(self.propose(Change::Put { writer: self.0.incarnation, key: key.into(), expected, claims, body }))
    }

    pub(crate) fn body_of<T: RecordBody>(&self, key: &str, value: &T) -> Result<Vec<u8>, EnvelopeError> {
        // Copied, so that other threads do not wait for this one while it writes.
        let unknown = self.unknown().get(key).cloned().unwrap_or_default();
        let body = envelope::encode(T::KIND, value, &unknown)?;
        Ok(if T::DICTIONARY.is_empty() { body } else { compress(body, T::DICTIONARY) })
    }

    /// Confirms that this node still owns a record of this version, before an effect without a change. A leader does
    /// this without a message, any other node asks it.
    pub(crate) fn confirm(&self, key: &str, version: u64) -> Commit {
        let pending = match self.0.store.confirm().now() {
            Ok(Ok(())) => return Commit::known(version),
            Ok(Err(error)) => return Commit(Ok(Pending::ready(Err(error)))),
            Err(pending) => pending,
        };
        let records = self.clone();
        let key = key.to_owned();
        Commit(Ok(Pending::waiting(async move {
            pending.await?;
            let refusal = match records.0.store.read(&key) {
                Some(record) if record.owner != records.incarnation() => Refusal::NotOwner { owner: record.owner },
                Some(record) if record.version == version => return Ok(Reply::Applied { versions: vec![version] }),
                Some(record) => Refusal::Stale { version: record.version },
                None => Refusal::Stale { version: 0 },
            };
            Ok(Reply::Refused { change: 0, refusal })
        })))
    }

    /// Whether this node's copy already has exactly this content. Then a quorum has it, too.
    fn is_known(&self, key: &str, expected: u64, claims: &Claims, body: &[u8]) -> bool {
        let Some(record) = self.0.store.read(key) else { return false };
        record.version == expected
            && record.owner == self.0.incarnation
            && *record.body == *body
            && record.claims == *claims
    }

    /// Removes a record of this node and its claims.
    pub fn remove(&self, key: &str, expected: u64) -> Commit {
        self.unknown().remove(key);
        self.propose(Change::Delete { writer: self.0.incarnation, key: key.into(), expected })
    }

    /// Makes this node the owner of one record. Returns its new version. Load the record after that.
    pub fn take(&self, key: &str, expected: u64) -> Commit {
        self.propose(Change::Take { writer: self.0.incarnation, key: key.into(), expected })
    }

    /// Takes records like [`Records::take`]: all of these keys and versions, or none.
    pub async fn take_all(&self, records: impl Iterator<Item = (String, u64)>) -> Result<Vec<u64>, CommitRefused> {
        let mut changes = Vec::new();
        for (key, expected) in records {
            changes.push(Change::Take { writer: self.0.incarnation, key: key.into(), expected });
        }
        self.apply(changes).await
    }

    /// Fences another incarnation permanently. This one inherits its records. Returns their number.
    pub async fn fence(&self, dead: Incarnation) -> Result<u64, CommitRefused> {
        let command = Command::Fence { incarnation: dead, successor: self.0.incarnation };
        match self.0.store.propose(command).await? {
            Reply::Fenced { moved } => Ok(moved),
            other => Err(unexpected(other)),
        }
    }

    /// A record as this node has it, regardless of its owner.
    pub fn load<T: RecordBody>(&self, key: &str) -> Result<Option<Loaded<T>>, Unreadable> {
        self.0.store.read(key).map(|record| self.open(record)).transpose()
    }

    /// Every record with this prefix, in key order, regardless of its owner. An unreadable record does not hide the
    /// others.
    pub fn load_all<T: RecordBody>(&self, prefix: &str) -> impl Iterator<Item = Result<Loaded<T>, Unreadable>> {
        self.0.store.scan(prefix).into_iter().map(|record| self.open(record))
    }

    /// Loads every record with this prefix like `load_all`, but reads only those members of `T` that `G` names: faster
    /// for a scan of many records.
    pub fn load_partial<T: RecordBody, G: DeserializeOwned>(
        &self,
        prefix: &str,
    ) -> impl Iterator<Item = Result<Loaded<G>, Unreadable>> {
        self.0.store.scan(prefix).into_iter().map(|record| {
            let value = part_of::<T, G>(&record)?;
            let Record { key, owner, version, claims, .. } = record;
            Ok(Loaded { key, value, version, owner, claims })
        })
    }

    /// The owner of a record, in this node's copy.
    pub fn owner_of(&self, key: &str) -> Option<Incarnation> {
        self.0.store.read(key).map(|record| record.owner)
    }

    /// The node that runs as this incarnation.
    pub fn node_of(&self, incarnation: Incarnation) -> Option<Arc<str>> {
        self.0.store.members().into_iter().find(|member| member.incarnation == incarnation).map(|member| member.node)
    }

    fn open<T: RecordBody>(&self, record: Record) -> Result<Loaded<T>, Unreadable> {
        let Record { key, owner, version, claims, body } = record;
        match expand(&body, T::DICTIONARY).and_then(|body| envelope::decode::<T>(T::KIND, T::KEYS, &body)) {
            Ok((value, unknown)) => {
                // The next commit writes a newer release's fields back.
                if unknown.is_empty() {
                    self.unknown().remove(&key);
                } else {
                    self.unknown().insert(key.clone(), unknown);
                }
                Ok(Loaded { key, value, version, owner, claims })
            }
            Err(error) => Err(Unreadable { key, why: error }),
        }
    }

    pub fn propose(&self, change: Change) -> Commit {
        Commit(Ok(self.0.store.propose(Command::Batch { changes: vec![change] })))
    }

    async fn apply(&self, changes: Vec<Change>) -> Result<Vec<u64>, CommitRefused> {
        match self.store().propose(Command::Batch { changes }).await? {
            Reply::Applied { versions } => Ok(versions),
            other => Err(unexpected(other)),
        }
    }

    fn unknown(&self) -> MutexGuard<'_, BTreeMap<Arc<str>, Unknown>> {
        // Each lock covers one operation on the map, so a panic leaves the map intact.
        self.0.unknown.lock()
    }
}

/// Waits until this node has all committed records. Call it before a request is refused for a missing record, because
/// the other node may have committed that record a moment ago. It writes nothing, but asks a quorum: apply a rate limit
/// first.
pub async fn try_catch_up(store: Arc<dyn FencedStore>) {
    // Err: there is no quorum, and the present copy decides.
    let _ = tokio::time::timeout(CATCH_UP_TIMEOUT, store.catch_up()).await;
}

/// Reads only those members of `T` that `G` names.
pub fn part_of<T: RecordBody, G: DeserializeOwned>(record: &Record) -> Result<G, Unreadable> {
    let part = expand(&record.body, T::DICTIONARY).and_then(|body| envelope::decode_partial(T::KIND, &body));
    part.map_err(|error| Unreadable { key: record.key.clone(), why: error })
}

/// A change in progress. Resolves to the record's new version. Dropping it does not cancel the change.
#[must_use = "a change whose outcome is ignored may have been refused"]
pub struct Commit(Result<Pending<Reply>, Option<CommitRefused>>);

impl Commit {
    /// The record already has this version and the intended content.
    fn known(version: u64) -> Self {
        Self(Ok(Pending::ready(Ok(Reply::Applied { versions: vec![version] }))))
    }

    /// The outcome, if the store already has it, as a store on one node always does. Otherwise the change in
    /// progress.
    pub fn now(self) -> Result<Result<u64, CommitRefused>, Self> {
        match self.0 {
            Ok(pending) => match pending.now() {
                Ok(reply) => Ok(reply.map_err(CommitRefused::from).and_then(version_of)),
                Err(pending) => Err(Self(Ok(pending))),
            },
            Err(refused) => Ok(Err(refused.expect("a future is not polled after it is ready"))),
        }
    }
}

impl Future for Commit {
    type Output = Result<u64, CommitRefused>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        match &mut self.0 {
            Ok(pending) => Pin::new(pending).poll(cx).map(|reply| version_of(reply?)),
            Err(refused) => Poll::Ready(Err(refused.take().expect("a future is not polled after it is ready"))),
        }
    }
}

/// The new version of the only record in a change.
fn version_of(reply: Reply) -> Result<u64, CommitRefused> {
    match reply {
        Reply::Applied { versions } if versions.len() == 1 => Ok(versions[0]),
        other => Err(unexpected(other)),
    }
}

/// The error for an unexpected reply: a refusal, or the reply to another command, which no store sends.
fn unexpected(reply: Reply) -> CommitRefused {
    match reply {
        Reply::Refused { refusal, .. } => refusal.into(),
        Reply::Joined { .. }
        | Reply::Fenced { .. }
        | Reply::Applied { .. }
        | Reply::Raised { .. }
        | Reply::Group { .. } => CommitError::Lost.into(),
    }
}

// The other nodes, as the actors need them. The simulator provides them without a network.

/// This node's lease, and its way to the other nodes.
pub trait Peers: Send + Sync + 'static {
    fn own_name(&self) -> String;
    /// Whether this node may still execute effects: no other node can have fenced it yet.
    fn may_act(&self) -> bool;
    /// The time for which the lease certainly does not expire. Zero if that is not known.
    fn lease_remaining(&self) -> Duration;
    /// Names of the other nodes whose role is to serve users.
    fn other_data_nodes(&self) -> Vec<String>;
    /// Sends a message to the node of this name and returns its reply. `Err`: delivery is unknown.
    fn send(&self, to: &str, message: Vec<u8>, timeout: Duration) -> BoxFuture<'static, Result<Vec<u8>, String>>;
    /// When this incarnation last answered. `None`: another node fenced it.
    fn last_contact(&self, lost: Incarnation) -> Option<Instant>;
}

/// Answers the messages of other nodes.
pub trait PeerHandler: Send + Sync + 'static {
    /// `from`: the node's name.
    fn handle(&self, from: String, message: Vec<u8>) -> BoxFuture<'static, Result<Vec<u8>, String>>;
}

/// This node's voter, as a node that may serve alone needs it. The simulator provides one without sockets.
pub trait LocalVoter {
    /// The node's name in the records.
    fn name(&self) -> String;
    fn replica(&self) -> &Replica;
    /// Joins with a new incarnation. Retries until a quorum accepts it. `Err`: the store has failed.
    fn join(&self) -> impl Future<Output = Result<Records, CommitRefused>>;
    /// Whether the other voters cannot form a quorum without this one.
    fn is_needed_for_quorum(&self) -> bool {
        false
    }
    /// Takes over the pair's time, after a join and while no actor runs. Returns the size of the step in milliseconds.
    fn set_time(&self, _: &Records) -> impl Future<Output = i64> {
        async { 0 }
    }
    /// The node begins to serve alone, so its time is no longer that of the replicated records.
    fn keep_time(&self) {}
}
