//! How a voter uses its snapshot when it starts.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use futures_util::future::BoxFuture;
use lyncpin_cluster::apply::Applier;
use lyncpin_cluster::raft::SnapshotMeta;
use lyncpin_cluster::snapshot::{ChunkSource, SnapshotImage, SnapshotStore, SnapshotTransfer};
use openraft::storage::RaftStateMachine;

use crate::rig::image;

/// Counts loads and saves.
#[derive(Default)]
struct Counted {
    loads: AtomicUsize,
    saves: AtomicUsize,
}

impl SnapshotStore for Counted {
    fn save(&self, _: SnapshotMeta, _: SnapshotImage) -> BoxFuture<'static, io::Result<()>> {
        self.saves.fetch_add(1, Ordering::SeqCst);
        Box::pin(async { Ok(()) })
    }

    fn load(&self) -> BoxFuture<'static, io::Result<Option<(SnapshotMeta, SnapshotImage)>>> {
        self.loads.fetch_add(1, Ordering::SeqCst);
        Box::pin(async { Ok(Some(image(200))) })
    }

    fn open_transfer(&self) -> BoxFuture<'static, io::Result<Option<(SnapshotMeta, SnapshotTransfer)>>> {
        let (meta, _) = image(200);
        Box::pin(async { Ok(Some((meta, SnapshotTransfer::Stored(Arc::new(Untouched))))) })
    }
}

/// Chunks that must not be read.
struct Untouched;

impl ChunkSource for Untouched {
    fn chunk(&self, number: u32) -> io::Result<Option<Vec<u8>>> {
        panic!("chunk {number} is read although no voter receives the snapshot");
    }
}

/// Regression: a start wrote the whole snapshot again, with a sync for every 128 KiB, and read it three times.
#[tokio::test]
async fn a_start_reads_the_snapshot_once_and_writes_nothing() {
    let snapshots = Arc::new(Counted::default());
    let mut opened = Applier::open(snapshots.clone()).await.unwrap();
    let (meta, image) = image(200);
    // As openraft does at a start: it installs a snapshot that is newer than what is applied.
    let (applied, membership) = opened.applier.applied_state().await.unwrap();
    let current = opened.applier.get_current_snapshot().await.unwrap().unwrap();
    assert_eq!((applied, &membership), (meta.last_log_id, &meta.last_membership));
    assert_eq!(current.meta, meta);
    assert_eq!(opened.records.machine().snapshot(), *image.snapshot());
    assert_eq!((snapshots.loads.load(Ordering::SeqCst), snapshots.saves.load(Ordering::SeqCst)), (1, 0));
}
