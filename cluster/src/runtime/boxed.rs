//! Starts tasks in a box. tokio compiles about a hundred functions for each type of task, and all boxes of one output
//! have the same type. These functions are for the crates of Lyncpin, and are not offered to other programs.

use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio::task::{JoinError, JoinHandle};

use super::blocking_queue;

type Output = Box<dyn Any + Send>;

/// Starts a task on the current runtime, also in a simulation.
pub fn spawn_task<T: Send + 'static>(task: impl Future<Output = T> + Send + 'static) -> JoinHandle<T> {
    tokio::spawn(task.boxed())
}

/// Starts a task on the current `LocalSet`.
pub fn spawn_local<T: 'static>(task: impl Future<Output = T> + 'static) -> JoinHandle<T> {
    tokio::task::spawn_local(task.boxed_local())
}

/// Starts `work` on another thread, whether or not the result is awaited. It may block for any time.
pub fn spawn_blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> impl Future<Output = Result<T, JoinError>> + Unpin {
    let running = start_blocking(Box::new(move || Box::new(work())));
    running.map(|output| Ok(*output?.downcast().expect("the work has returned this type")))
}

fn start_blocking(work: Box<dyn FnOnce() -> Output + Send>) -> BoxFuture<'static, Result<Output, JoinError>> {
    let runtime = Handle::current();
    let (sender, result) = oneshot::channel();
    let job = move || {
        // Err: the caller no longer waits.
        let _ = sender.send(catch_unwind(AssertUnwindSafe(work)));
    };
    blocking_queue::push(&runtime, Box::new(job));
    Box::pin(async move {
        match result.await {
            Ok(Ok(output)) => Ok(output),
            // Only tokio can make a `JoinError`.
            Ok(Err(panic)) => runtime.spawn_blocking(move || -> Output { resume_unwind(panic) }).await,
            // The runtime is shutting down, and drops the caller next.
            Err(_) => std::future::pending().await,
        }
    })
}
