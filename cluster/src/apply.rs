//! openraft's interface to the replicated state machine.

use std::io;
use std::sync::Arc;

use futures_util::{Stream, StreamExt};
use openraft::EntryPayload;
use openraft::entry::RaftEntry;
use openraft::storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine};
use parking_lot::Mutex;

use crate::lineage::Lineage;
use crate::machine::{Machine, Reply};
use crate::raft::{LogId, Snapshot, SnapshotMeta, StoredMembership, Types};
use crate::records::Records;
use crate::snapshot::{SnapshotImage, SnapshotStore, SnapshotTransfer};

pub type Raft = openraft::Raft<Types, Applier>;

/// Applies committed entries. The records are in memory, snapshots on disk. At start openraft applies the
/// rest of the log again.
pub struct Applier {
    records: Arc<Records>,
    snapshots: Arc<dyn SnapshotStore>,
    applied: Option<LogId>,
    membership: StoredMembership,
    pub(crate) lineage: Arc<Mutex<Lineage>>,
}

/// A newly opened applier and its records.
pub struct Opened {
    pub applier: Applier,
    pub records: Arc<Records>,
}

impl Applier {
    pub fn new(records: Arc<Records>, snapshots: Arc<dyn SnapshotStore>) -> Self {
        Self { records, snapshots, applied: None, membership: StoredMembership::default(), lineage: Arc::default() }
    }

    /// Opens the stored snapshot directly: openraft would install it, which writes all of it again.
    pub async fn open(snapshots: Arc<dyn SnapshotStore>) -> io::Result<Opened> {
        let mut lineage = Lineage::default();
        let (applied, membership, machine) = match snapshots.load().await? {
            Some((meta, image)) => {
                let machine = Machine::restore(image.snapshot().clone());
                lineage = Lineage::at_snapshot(image.lineage(), &meta);
                (meta.last_log_id, meta.last_membership, machine)
            }
            None => (None, StoredMembership::default(), Machine::default()),
        };
        let records = Arc::new(Records::new(machine));
        records.applied_up_to(applied.map_or(0, |id| id.index()));
        let lineage = Arc::new(Mutex::new(lineage));
        let applier = Self { records: records.clone(), snapshots, applied, membership, lineage };
        Ok(Opened { applier, records })
    }
}

impl RaftStateMachine<Types> for Applier {
    type SnapshotData = SnapshotTransfer;
    type SnapshotBuilder = Builder;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembership), io::Error> {
        Ok((self.applied, self.membership.clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> Result<(), io::Error>
    where
        S: Stream<Item = Result<EntryResponder<Types>, io::Error>> + Unpin + Send,
    {
        while let Some(next) = entries.next().await {
            let (entry, responder) = next?;
            let id = entry.log_id();
            self.lineage.lock().advance(id);
            let reply = match entry.payload {
                EntryPayload::Normal(command) => self.records.apply(command),
                EntryPayload::Blank => Reply::Applied { versions: Vec::new() },
                EntryPayload::Membership(membership) => {
                    self.lineage.lock().set_members(&membership);
                    self.membership = StoredMembership::new(Some(id), membership);
                    Reply::Applied { versions: Vec::new() }
                }
            };
            self.applied = Some(id);
            self.records.applied_up_to(id.index());
            if let Some(responder) = responder {
                responder.send(reply);
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Builder {
        let lineage = self.lineage.lock().clone();
        Builder {
            image: SnapshotImage::with_lineage(self.records.machine().snapshot(), lineage),
            snapshots: self.snapshots.clone(),
            applied: self.applied,
            membership: self.membership.clone(),
        }
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMeta, transfer: SnapshotTransfer) -> Result<(), io::Error> {
        let image = transfer.open()?;
        // Durable first, visible after that.
        self.snapshots.save(meta.clone(), image.clone()).await?;
        self.records.install(image.snapshot().clone());
        *self.lineage.lock() = Lineage::at_snapshot(image.lineage(), meta);
        self.applied = meta.last_log_id;
        self.records.applied_up_to(meta.last_log_id.map_or(0, |id| id.index()));
        self.membership = meta.last_membership.clone();
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot>, io::Error> {
        Ok(self.snapshots.open_transfer().await?.map(|(meta, snapshot)| Snapshot { meta, snapshot }))
    }
}

/// The state machine at the moment the builder was requested. It is written while the machine continues.
pub struct Builder {
    image: SnapshotImage,
    snapshots: Arc<dyn SnapshotStore>,
    applied: Option<LogId>,
    membership: StoredMembership,
}

impl RaftSnapshotBuilder<Types> for Builder {
    type SnapshotData = SnapshotTransfer;

    async fn build_snapshot(&mut self) -> Result<Snapshot, io::Error> {
        let meta = SnapshotMeta { last_log_id: self.applied, last_membership: self.membership.clone() };
        self.snapshots.save(meta.clone(), self.image.clone()).await?;
        Ok(Snapshot { meta, snapshot: SnapshotTransfer::SnapshotImage(self.image.clone()) })
    }
}
