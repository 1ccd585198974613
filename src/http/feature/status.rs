//! The published status of a machine's features. A reader gets a value, and never runs a feature's code.
//!
//! One thread collects the value: at intervals, and when a reader wants a fresh one. If a feature blocks that thread,
//! the last value stays, and an alert states that it is old. Consensus and users do not depend on that thread.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use lyncpin_config::files;
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_node::memory_limit::MemoryLimit;
use lyncpin_node::store::cluster_node::ClusterNode;
use serde::Deserialize;
use tokio::sync::watch;
use tokio::time::timeout;

use crate::{Backend, Figures, ServiceView};

/// The longest time between two collections.
const INTERVAL: Duration = Duration::from_secs(2);
/// An older value causes an alert.
const AGE_MAX: Duration = Duration::from_secs(10);
/// How long a reader on this machine waits for a fresh value.
pub const LOCAL_WAIT: Duration = Duration::from_millis(500);
/// How long the request of another machine waits. That machine allows 500 ms, including the round trip.
pub const PEER_WAIT: Duration = Duration::from_millis(100);

/// The part of a machine's status that comes from features or from files.
#[derive(Clone, Default)]
pub struct Report {
    /// Only the members that features fill in.
    pub service: ServiceView,
    pub alerts: Vec<Alert>,
    /// Only the members that features fill in.
    pub figures: Figures,
    pub memory_limit: Option<MemoryLimit>,
}

/// A report, and when its collection began.
type Dated = (Instant, Arc<Report>);

/// The latest [`Report`]. Its thread ends when this is dropped.
pub struct PublishedStatus {
    latest: watch::Sender<Dated>,
    wake: OnceLock<SyncSender<()>>,
}

impl Default for PublishedStatus {
    fn default() -> Self {
        Self { latest: watch::Sender::new((Instant::now(), Arc::default())), wake: OnceLock::new() }
    }
}

impl PublishedStatus {
    /// Publishes a first report, and starts the thread that publishes the further ones while `source` exists.
    pub fn start<S: Send + Sync + 'static>(&self, source: &Arc<S>, collect: fn(&S) -> Report) {
        self.latest.send_replace((Instant::now(), Arc::new(collect(source))));
        let (wake, woken) = sync_channel(1);
        self.wake.get_or_init(|| wake);
        let source = Arc::downgrade(source);
        let latest = self.latest.clone();
        let publishing = move || publish(&latest, &woken, &|| source.upgrade().map(|source| collect(&source)));
        if let Err(reason) = std::thread::Builder::new().name("status".into()).spawn(publishing) {
            tracing::error!(%reason, "the status of the features will not be updated; restart this machine's service");
        }
    }

    /// Returns at once.
    pub fn latest(&self) -> Report {
        let (collected_at, report) = self.latest.borrow().clone();
        let mut report = Arc::unwrap_or_clone(report);
        if collected_at.elapsed() > AGE_MAX {
            report.alerts.push(Alert::new(
                AlertKind::StatusStale,
                "a feature does not report its state, so parts of this status are out of date",
                "if this lasts, restart this machine's service and report it",
            ));
        }
        report
    }

    /// Requests a report that includes all changes so far, so that an administrator sees the effect of a command.
    pub async fn refresh(&self, wait_max: Duration) {
        let requested_at = Instant::now();
        let Some(wake) = self.wake.get() else { return };
        // Err: another reader has requested one already.
        let _ = wake.try_send(());
        let mut latest = self.latest.subscribe();
        // Err: the last report stays.
        let _ = timeout(wait_max, latest.wait_for(|(collected_at, _)| *collected_at >= requested_at)).await;
    }
}

/// Refreshes the published status of this backend. A node that is starting has none.
pub async fn refresh(backend: &(dyn Backend + 'static), wait_max: Duration) {
    if let Ok(status) = backend.feature::<PublishedStatus>() {
        status.refresh(wait_max).await;
    }
}

fn publish(latest: &watch::Sender<Dated>, woken: &Receiver<()>, collect: &dyn Fn() -> Option<Report>) {
    files::mark_serving_thread();
    while woken.recv_timeout(INTERVAL) != Err(RecvTimeoutError::Disconnected) {
        let began_at = Instant::now();
        // Err: the panic is in the log, and the last report stays.
        if let Ok(Some(report)) = catch_unwind(AssertUnwindSafe(collect)) {
            latest.send_replace((began_at, Arc::new(report)));
        }
    }
}

/// The limits that the other voters report. `None`: the node runs alone.
pub async fn memory_limits(pair: Option<&ClusterNode>) -> Option<Vec<MemoryLimit>> {
    #[derive(Deserialize)]
    struct Reported {
        memory_limit: Option<MemoryLimit>,
    }

    let statuses = pair?.peer_statuses().await.into_values().flatten();
    Some(statuses.filter_map(|status| serde_json::from_slice::<Reported>(&status).ok()?.memory_limit).collect())
}
