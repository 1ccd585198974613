//! Tasks and random numbers for the actors. In the simulator they run on the task set of their simulated node, and
//! depend only on the seed.

pub use lyncpin_cluster::runtime::{blocking, polls, random, spawn, spawn_blocking, spawn_local, spawn_task};

/// Runs long work on another thread. If it panics, the caller panics with the same payload.
pub async fn run_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    match blocking(work).await.map_err(tokio::task::JoinError::try_into_panic) {
        Ok(result) => result,
        Err(Ok(panic)) => std::panic::resume_unwind(panic),
        // The runtime is shutting down, and drops the caller next.
        Err(Err(_)) => std::future::pending().await,
    }
}
