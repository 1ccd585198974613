//! Stores the current snapshot.

use std::io;

use futures_util::future::BoxFuture;

use crate::raft::SnapshotMeta;
use crate::snapshot_format::SnapshotImage;
use crate::snapshot_transfer::SnapshotTransfer;

pub trait SnapshotStore: Send + Sync + 'static {
    /// Replaces the former snapshot. Resolves when it is durable.
    fn save(&self, meta: SnapshotMeta, image: SnapshotImage) -> BoxFuture<'static, io::Result<()>>;

    fn load(&self) -> BoxFuture<'static, io::Result<Option<(SnapshotMeta, SnapshotImage)>>>;

    /// Opens the snapshot for a transfer. Unlike `load`, it reads the chunks only when they are sent.
    fn open_transfer(&self) -> BoxFuture<'static, io::Result<Option<(SnapshotMeta, SnapshotTransfer)>>>;
}
