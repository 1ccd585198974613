//! Runs requests that read every record one at a time, off the thread that answers health checks. So repeated
//! requests use one core at most.

use std::sync::Arc;

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use lyncpin_node::runtime::spawn_blocking;
use tokio::sync::Semaphore;

use super::error_response;
use crate::backend::Backend;

/// One permit: the running scan.
pub struct ScanQueue(Arc<Semaphore>);

impl Default for ScanQueue {
    fn default() -> Self {
        Self(Arc::new(Semaphore::new(1)))
    }
}

/// The scan panicked; the log has the details.
pub struct ScanFailed;

impl ScanQueue {
    /// Waits for the running scan, then runs this one. If the caller gives up, the next scan still waits until
    /// this one is done.
    pub async fn run<T: Send + 'static>(
        &self,
        backend: Arc<dyn Backend>,
        scan: impl FnOnce(&dyn Backend) -> T + Send + 'static,
    ) -> Result<T, ScanFailed> {
        let permit = self.0.clone().acquire_owned().await.map_err(|_| ScanFailed)?;
        let pending = spawn_blocking(move || {
            let _permit = permit;
            scan(&*backend)
        });
        pending.await.map_err(|_| ScanFailed)
    }
}

impl IntoResponse for ScanFailed {
    fn into_response(self) -> Response {
        error_response(
            StatusCode::INTERNAL_SERVER_ERROR,
            "the node could not look it up; please report the panic in its log",
        )
    }
}
