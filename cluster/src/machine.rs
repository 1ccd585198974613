//! The replicated state machine: the same commands in the same order produce the same records on every node.
//!
//! Pure: no clock, no randomness, no I/O; ordered collections only.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::mutant::{Mutant, mutant};
use crate::record::{Body, Change, Claims, Incarnation, Record, Refusal, SITE};

/// A command to the state machine: one entry of the log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Command {
    /// A node starts a new incarnation. Its former incarnation, if still active, is fenced, and the new one inherits
    /// its records. So a node that restarts before the others have fenced it continues with its own records.
    Join { node: Arc<str> },
    /// Ends an incarnation permanently and gives all its records to an active successor. Fencing a fenced incarnation
    /// moves nothing and is not refused, so a proposal with an unknown outcome may be repeated.
    Fence {
        incarnation: Incarnation,
        #[serde(rename = "heir")]
        successor: Incarnation,
    },
    /// Changes in order, all or none. Each change sees the ones before it.
    Batch { changes: Vec<Change> },
    /// From now on every node of the cluster understands this feature level. It never falls.
    Raise { level: u32 },
    /// Batches of several callers, one after the other. Each is applied or refused as if it were a command of its own.
    Group { batches: Vec<Vec<Change>> },
}

impl Command {
    /// Approximate size of its changes.
    pub(crate) fn bytes(&self) -> usize {
        match self {
            Self::Batch { changes } => changes.iter().map(Change::bytes).sum(),
            Self::Group { batches } => batches.iter().flatten().map(Change::bytes).sum(),
            Self::Join { .. } | Self::Fence { .. } | Self::Raise { .. } => 0,
        }
    }
}

/// The outcome of a command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reply {
    /// `inherited`: number of records taken over from the node's former incarnation.
    Joined {
        incarnation: Incarnation,
        inherited: u64,
    },
    Fenced {
        moved: u64,
    },
    /// The new version of each change, in the order of the changes. For a delete: the version of the deletion.
    Applied {
        versions: Vec<u64>,
    },
    /// The level that applies now.
    Raised {
        level: u32,
    },
    /// Nothing changed. `change`: index of the refused change in its batch, from 0.
    Refused {
        change: usize,
        refusal: Refusal,
    },
    /// The reply to each batch of a group, in order.
    Group {
        replies: Vec<Reply>,
    },
}

/// Records, claims and active incarnations.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Machine {
    /// The last version assigned.
    revision: u64,
    /// The last incarnation assigned. Every earlier one that is not in `live` is fenced.
    incarnation: u64,
    feature_level: u32,
    live: BTreeMap<Incarnation, Arc<str>>,
    records: BTreeMap<Arc<str>, Record>,
    /// (claim, key of a record that holds it). The claim's holder is in the record.
    claims: BTreeSet<(Arc<str>, Arc<str>)>,
    /// Size of the records.
    bytes: u64,
}

/// The stored form of a machine, without what can be computed. Records are in order of keys.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Snapshot {
    pub(crate) revision: u64,
    pub(crate) incarnation: u64,
    #[serde(default)]
    pub(crate) feature_level: u32,
    #[serde(rename = "living")]
    pub(crate) live: Vec<(Incarnation, Arc<str>)>,
    pub(crate) records: Vec<Record>,
}

impl Snapshot {
    pub fn feature_level(&self) -> u32 {
        self.feature_level
    }

    /// The records of the whole site alone. No node is active.
    pub fn of_site(mut self) -> Self {
        self.live.clear();
        self.records.retain(|record| record.key.starts_with(SITE));
        self
    }
}

impl Machine {
    pub fn apply(&mut self, command: Command) -> Reply {
        match command {
            Command::Join { node } => self.join(node),
            Command::Fence { incarnation, successor } => match self.fence(incarnation, successor) {
                Ok(moved) => Reply::Fenced { moved },
                Err(refusal) => Reply::Refused { change: 0, refusal },
            },
            Command::Batch { changes } => self.batch(changes),
            Command::Raise { level } => {
                self.feature_level = self.feature_level.max(level);
                Reply::Raised { level: self.feature_level }
            }
            Command::Group { batches } => {
                Reply::Group { replies: batches.into_iter().map(|changes| self.batch(changes)).collect() }
            }
        }
    }

    /// The feature level that every node understands.
    pub(crate) fn feature_level(&self) -> u32 {
        self.feature_level
    }

    pub fn read(&self, key: &str) -> Option<&Record> {
        self.records.get(key)
    }

    /// Records whose key begins with `prefix`, in order of keys.
    pub fn scan<'a>(&'a self, prefix: &'a str) -> impl Iterator<Item = &'a Record> {
        self.records
            .range::<str, _>((std::ops::Bound::Included(prefix), std::ops::Bound::Unbounded))
            .map(|(_, record)| record)
            .take_while(move |record| record.key.starts_with(prefix))
    }

    /// Active incarnations and their nodes.
    pub fn live(&self) -> impl Iterator<Item = (Incarnation, &Arc<str>)> {
        self.live.iter().map(|(incarnation, node)| (*incarnation, node))
    }

    /// Whether this incarnation owns any record that a node must serve.
    pub(crate) fn owns(&self, incarnation: Incarnation) -> bool {
        self.records.values().any(|record| record.owner == incarnation && !record.key.starts_with(SITE))
    }

    pub(crate) fn is_live(&self, incarnation: Incarnation) -> bool {
        self.live.contains_key(&incarnation)
    }

    /// Keys of the records that hold a claim, in order.
    pub fn holders<'a>(&'a self, claim: &Arc<str>) -> impl Iterator<Item = &'a Arc<str>> + use<'a> {
        let claim = claim.clone();
        let from = (claim.clone(), Arc::default());
        self.claims.range(from..).take_while(move |(name, _)| *name == claim).map(|(_, key)| key)
    }

    pub fn records_count(&self) -> usize {
        self.records.len()
    }

    /// Approximate size of a snapshot.
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Cheap in memory: the bodies are shared with the machine.
    pub fn snapshot(&self) -> Snapshot {
        let kept = self.records.len() - usize::from(mutant(Mutant::SnapshotLosesLast) && !self.records.is_empty());
        Snapshot {
            revision: self.revision,
            incarnation: self.incarnation,
            feature_level: self.feature_level,
            live: self.live.iter().map(|(incarnation, node)| (*incarnation, node.clone())).collect(),
            records: self.records.values().take(kept).cloned().collect(),
        }
    }

    pub fn restore(snapshot: Snapshot) -> Self {
        let (mut claims, mut bytes) = (Vec::new(), 0);
        // A tree is built much faster from all its keys than by inserting each.
        let records = snapshot.records.into_iter().map(|mut record| {
            record.claims = record.claims.sharing(&record.key);
            claims.extend(record.claims.iter().map(|claim| (claim.name.clone(), record.key.clone())));
            bytes += size(&record);
            (record.key.clone(), record)
        });
        Self {
            revision: snapshot.revision,
            incarnation: snapshot.incarnation,
            feature_level: snapshot.feature_level,
            live: snapshot.live.into_iter().collect(),
            records: records.collect(),
            claims: claims.into_iter().collect(),
            bytes,
        }
    }

    fn join(&mut self, node: Arc<str>) -> Reply {
        let previous = self
            .live()
            .filter(|_| !mutant(Mutant::JoinLeavesFormer))
            .find(|(_, name)| **name == node)
            .map(|(incarnation, _)| incarnation);
        self.incarnation += 1;
        let incarnation = Incarnation(self.incarnation);
        self.live.insert(incarnation, node);
        let inherited = previous.map_or(0, |previous| self.pass_records(previous, incarnation));
        Reply::Joined { incarnation, inherited }
    }

    fn fence(&mut self, incarnation: Incarnation, successor: Incarnation) -> Result<u64, Refusal> {
        self.check_live(successor)?;
        if incarnation == successor {
            return Err(Refusal::OwnSuccessor { incarnation });
        }
        if incarnation.0 == 0 || incarnation.0 > self.incarnation {
            return Err(Refusal::NotGranted { incarnation });
        }
        Ok(self.pass_records(incarnation, successor))
    }

    /// Returns the number of records that the new owner must serve.
    fn pass_records(&mut self, from: Incarnation, to: Incarnation) -> u64 {
        self.live.remove(&from);
        if mutant(Mutant::RecordsDieWithOwner) {
            self.records.retain(|_, record| record.owner != from);
        }
        let mut moved = 0;
        for record in self.records.values_mut().filter(|record| record.owner == from) {
            self.revision += 1;
            record.owner = to;
            record.version = self.revision;
            moved += u64::from(!record.key.starts_with(SITE));
        }
        moved
    }

    fn batch(&mut self, changes: Vec<Change>) -> Reply {
        let revision = self.revision;
        let mut versions = Vec::with_capacity(changes.len());
        let mut undo: Vec<(Arc<str>, Option<Record>)> = Vec::new();
        let several = changes.len() > 1;
        for (index, change) in changes.into_iter().enumerate() {
            let key = change.key().clone();
            match self.change(change) {
                Ok(previous) => {
                    versions.push(self.revision);
                    if several {
                        undo.push((key, previous));
                    }
                }
                Err(refusal) => {
                    for (key, previous) in undo.into_iter().rev() {
                        self.remove(&key);
                        if let Some(record) = previous {
                            self.insert(record);
                        }
                    }
                    self.revision = revision;
                    return Reply::Refused { change: index, refusal };
                }
            }
        }
        Reply::Applied { versions }
    }

    /// Carries out one change completely or not at all. Returns the former record.
    fn change(&mut self, change: Change) -> Result<Option<Record>, Refusal> {
        match change {
            Change::Put { writer, key, expected, claims, body } => {
                self.check_writer(writer, &key, expected, true)?;
                self.put(writer, key, claims, body)
            }
            Change::Amend { writer, key, expected, claims, body } => {
                let record = self.check_writer(writer, &key, expected, true)?.ok_or(Refusal::Stale { version: 0 })?;
                // A version has one content, so only a delta made from another version cannot be applied.
                let body = body.onto(&record.body).ok_or(Refusal::Stale { version: record.version })?;
                let claims = claims.unwrap_or_else(|| record.claims.clone());
                self.put(writer, key, claims, body)
            }
            Change::Delete { writer, key, expected } => {
                self.check_writer(writer, &key, expected, true)?.ok_or(Refusal::Stale { version: 0 })?;
                self.revision += 1;
                Ok(self.remove(&key))
            }
            Change::Take { writer, key, expected } => {
                self.check_writer(writer, &key, expected, false)?;
                let revision = self.revision + 1;
                let record = self.records.get_mut(&key).ok_or(Refusal::Stale { version: 0 })?;
                let previous = record.clone();
                record.owner = writer;
                record.version = revision;
                self.revision = revision;
                Ok(Some(previous))
            }
        }
    }

    /// The caller has checked the writer.
    fn put(
        &mut self,
        writer: Incarnation,
        key: Arc<str>,
        claims: Claims,
        body: Body,
    ) -> Result<Option<Record>, Refusal> {
        let version = self.revision + u64::from(!mutant(Mutant::VersionReused));
        // Most puts change no claim: skip the check and keep the index.
        if let Some(record) = self.records.get_mut(&key).filter(|record| record.claims == claims) {
            let next = Record { version, body, ..record.clone() };
            self.bytes = self.bytes - size(record) + size(&next);
            self.revision = version;
            return Ok(Some(std::mem::replace(record, next)));
        }
        self.check_claims(&key, &claims)?;
        self.revision = version;
        let previous = self.remove(&key);
        self.insert(Record { key, owner: writer, version, claims, body });
        Ok(previous)
    }

    fn check_live(&self, incarnation: Incarnation) -> Result<(), Refusal> {
        let is_live = self.live.contains_key(&incarnation) || mutant(Mutant::NoFence);
        if is_live { Ok(()) } else { Err(Refusal::Fenced { incarnation }) }
    }

    /// Returns the present record.
    fn check_writer(
        &self,
        writer: Incarnation,
        key: &str,
        expected: u64,
        must_own: bool,
    ) -> Result<Option<&Record>, Refusal> {
        self.check_live(writer)?;
        let Some(record) = self.records.get(key) else {
            return if expected == 0 { Ok(None) } else { Err(Refusal::Stale { version: 0 }) };
        };
        if must_own && record.owner != writer && !mutant(Mutant::NoFence) {
            return Err(Refusal::NotOwner { owner: record.owner });
        }
        let is_expected = record.version == expected || mutant(Mutant::StaleVersionAccepted);
        if is_expected { Ok(Some(record)) } else { Err(Refusal::Stale { version: record.version }) }
    }

    fn check_claims(&self, key: &str, claims: &Claims) -> Result<(), Refusal> {
        for claim in claims.iter() {
            // All other records with this claim name the same holder: checking one is enough.
            let Some(other) = self.holders(&claim.name).find(|other| ***other != *key) else { continue };
            let holder = self.records.get(other).and_then(|record| record.claims.holder(&claim.name));
            let holder = holder.expect("a claim is listed only while its record holds it");
            if *holder != claim.holder {
                return Err(Refusal::Claimed {
                    claim: claim.name.clone(),
                    holder: holder.clone(),
                    holder_key: other.clone(),
                });
            }
        }
        Ok(())
    }

    fn insert(&mut self, mut record: Record) {
        record.claims = record.claims.sharing(&record.key);
        for claim in record.claims.iter() {
            self.claims.insert((claim.name.clone(), record.key.clone()));
        }
        self.bytes += size(&record);
        self.records.insert(record.key.clone(), record);
    }

    fn remove(&mut self, key: &Arc<str>) -> Option<Record> {
        let record = self.records.remove(key)?;
        self.bytes -= size(&record);
        for claim in record.claims.iter() {
            self.claims.remove(&(claim.name.clone(), key.clone()));
        }
        Some(record)
    }
}

fn size(record: &Record) -> u64 {
    (record.key.len() + record.body.len() + 64) as u64
}
