//! Starts tasks in a box. tokio compiles about a hundred functions for each type of task, and all boxes of one output
//! have the same type.

use std::any::Any;

use futures_util::FutureExt;
use tokio::task::{JoinError, JoinHandle};

type Output = Box<dyn Any + Send>;

/// Starts a task on the current runtime, also in a simulation.
pub fn spawn_task<T: Send + 'static>(task: impl Future<Output = T> + Send + 'static) -> JoinHandle<T> {
    tokio::spawn(task.boxed())
}

/// Starts a task on the current `LocalSet`.
pub fn spawn_local<T: 'static>(task: impl Future<Output = T> + 'static) -> JoinHandle<T> {
    tokio::task::spawn_local(task.boxed_local())
}

/// Starts `work` on another thread at once. It continues if the result is dropped.
pub fn spawn_blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> impl Future<Output = Result<T, JoinError>> + Unpin {
    let running = start_blocking(Box::new(move || Box::new(work())));
    running.map(|output| Ok(*output?.downcast().expect("the work has returned this type")))
}

fn start_blocking(work: Box<dyn FnOnce() -> Output + Send>) -> JoinHandle<Output> {
    tokio::task::spawn_blocking(work)
}
