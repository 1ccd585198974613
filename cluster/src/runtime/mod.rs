//! Tasks and randomness: tokio and the operating system. In a simulation (feature `sim`) each thread
//! has a seed, and each node has a task set that can be stopped and dropped as a whole.

pub mod polls;
#[cfg(feature = "sim")]
mod sim;
#[cfg(feature = "sim")]
mod watch;

use std::any::Any;
use std::fmt::Display;
use std::panic::AssertUnwindSafe;
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
#[cfg(not(feature = "sim"))]
pub use openraft_rt_tokio::TokioRuntime as Turns;
use tokio::runtime::Handle;
use tokio::sync::watch::Sender;
use tokio::task::{JoinError, JoinHandle};

#[cfg(feature = "sim")]
pub use sim::{Seeded as Turns, chance, is_simulated, on_check, seed};

/// Spawns on `handle`; in a simulation, on the calling node's task set.
pub fn spawn_on(handle: &Handle, future: impl Future<Output = ()> + Send + 'static) {
    let future = future.boxed();
    #[cfg(feature = "sim")]
    if is_simulated() {
        tokio::task::spawn_local(future);
        return;
    }
    handle.spawn(future);
}

/// Spawns on the current runtime; in a simulation, on the calling node's task set.
pub fn spawn(future: BoxFuture<'static, ()>) {
    #[cfg(feature = "sim")]
    if is_simulated() {
        tokio::task::spawn_local(future);
        return;
    }
    tokio::spawn(future);
}

/// Runs long work on another thread. A simulation has only one, and its clock stands still meanwhile.
pub async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, JoinError> {
    #[cfg(feature = "sim")]
    if is_simulated() {
        return Ok(work());
    }
    spawn_blocking(work).await
}

/// 64 random bits. `None`: the kernel provides none.
pub fn random() -> Option<u64> {
    #[cfg(feature = "sim")]
    if is_simulated() {
        return Some(chance());
    }
    getrandom::u64().ok()
}

/// In a simulation, checks the invariants of a state machine and passes the result to the simulator. Without the
/// feature `sim`, the check is not compiled in.
pub fn check_in_simulation<E: Display>(kind: &str, name: impl Display, check: impl FnOnce() -> Result<(), E>) {
    #[cfg(feature = "sim")]
    if is_simulated() {
        sim::report(check().err().map(|invariant| format!("{kind} {name} violates: {invariant}")));
    }
    #[cfg(not(feature = "sim"))]
    let _ = (kind, name, check);
}

/// Pause before a task that panicked is restarted.
const RESTART_DELAY_MS: u64 = 100;

/// Restarts a task after a panic. The task must not depend on state in memory.
pub(crate) async fn again_after_panic<F: Future<Output = ()>>(name: &'static str, mut begin: impl FnMut() -> F) {
    while AssertUnwindSafe(async { begin().await }).catch_unwind().await.is_err() {
        tracing::error!(task = name, "a task has panicked and is restarted");
        tokio::time::sleep(Duration::from_millis(RESTART_DELAY_MS)).await;
    }
}

/// Makes the node exit if this task panics: `over` receives the reason. The service manager
/// then restarts the process.
pub(crate) async fn ends_node_by_panic(
    name: &'static str,
    over: Sender<Option<String>>,
    task: impl Future<Output = ()>,
) {
    if AssertUnwindSafe(task).catch_unwind().await.is_err() {
        over.send_replace(Some(format!("a part of the voter has panicked: {name}")));
    }
}

// Starts tasks in a box. tokio compiles about a hundred functions for each type of task, and all boxes of one output
// have the same type.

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

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_task_that_panics_begins_again_and_one_that_returns_does_not() {
        let starts = Cell::new(0);
        let task = || async {
            starts.set(starts.get() + 1);
            assert!(starts.get() == 3, "planted");
        };
        again_after_panic("test", task).await;
        assert_eq!(starts.get(), 3);
    }

    #[tokio::test]
    async fn a_panic_of_an_essential_task_ends_the_node_and_a_return_does_not() {
        let over = Sender::new(None);
        ends_node_by_panic("test", over.clone(), async {}).await;
        assert_eq!(*over.borrow(), None);
        ends_node_by_panic("test", over.clone(), async { panic!("planted") }).await;
        assert_eq!(over.borrow().as_deref(), Some("a part of the voter has panicked: test"));
    }
}
