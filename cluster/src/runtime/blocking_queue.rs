//! Lets short blocking jobs share a thread.
//!
//! tokio starts a thread for each job that finds none idle, and each thread reserves megabytes. At a node's start,
//! every feature has such a job at the same moment. A limit of threads would let jobs that hang block all others.
//!
//! So jobs wait in a queue, and a worker runs one after another. While any job waits, one further worker stands by. It
//! joins in when the newest job has had its [`HEAD_START`]. A job that hangs therefore delays the next only by that time.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex, MutexGuard};
use tokio::runtime::Handle;

const HEAD_START: Duration = Duration::from_millis(2);

/// Work that may block. It must catch its own panics.
type Job = Box<dyn FnOnce() + Send>;

thread_local! {
    /// Only the workers own the queue, so a runtime that shuts down drops the waiting jobs.
    static QUEUE: RefCell<Weak<Queue>> = const { RefCell::new(Weak::new()) };
}

/// The jobs that one thread has given to one runtime.
struct Queue {
    runtime: Handle,
    state: Mutex<State>,
    emptied: Condvar,
}

/// The part of a [`Queue`] that its workers change.
#[derive(Default)]
struct State {
    waiting: VecDeque<Job>,
    /// A worker has been requested, and has not taken a job yet.
    has_standby: bool,
    /// When the newest job began. `None`: it has ended.
    running_since: Option<Instant>,
}

/// Runs a job on a blocking thread of `runtime`.
pub(super) fn push(runtime: &Handle, job: Job) {
    let queue = Queue::for_this_thread(runtime);
    let mut state = queue.state.lock();
    state.waiting.push_back(job);
    queue.ensure_standby(&mut state);
}

impl Queue {
    fn for_this_thread(runtime: &Handle) -> Arc<Self> {
        if let Some(queue) = QUEUE.with_borrow(Weak::upgrade)
            && queue.runtime.id() == runtime.id()
        {
            return queue;
        }
        let queue = Arc::new(Self { runtime: runtime.clone(), state: Mutex::default(), emptied: Condvar::new() });
        QUEUE.set(Arc::downgrade(&queue));
        queue
    }

    fn ensure_standby(self: &Arc<Self>, state: &mut State) {
        if state.has_standby || state.waiting.is_empty() {
            return;
        }
        let queue = self.clone();
        self.runtime.spawn_blocking(move || queue.work());
        state.has_standby = true;
    }

    fn work(self: Arc<Self>) {
        let mut state = self.state.lock();
        if let Some(began_at) = state.running_since {
            self.emptied.wait_until(&mut state, began_at + HEAD_START);
        }
        state.has_standby = false;

        while let Some(job) = state.waiting.pop_front() {
            self.ensure_standby(&mut state);
            let began_at = Instant::now();
            state.running_since = Some(began_at);
            MutexGuard::unlocked(&mut state, job);
            if state.running_since == Some(began_at) {
                state.running_since = None;
            }
        }
        // The next job will rely on the standby, which has no reason to wait any longer.
        self.emptied.notify_one();
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;

    use futures_util::future::try_join_all;

    use super::*;
    use crate::runtime::boxed::spawn_blocking;

    #[tokio::test]
    async fn jobs_that_hang_block_no_other_job() {
        let release = Arc::new(Barrier::new(21));
        let mut hanging = Vec::new();
        for _ in 0..20 {
            let release = release.clone();
            hanging.push(spawn_blocking(move || release.wait()));
        }
        assert_eq!(spawn_blocking(|| 7).await.unwrap(), 7);
        release.wait();
        try_join_all(hanging).await.unwrap();
    }

    #[tokio::test]
    async fn a_burst_of_jobs_requests_one_worker() {
        let queue = Queue::for_this_thread(&Handle::current());
        // This head start outlasts the test, however busy the machine is.
        queue.state.lock().running_since = Some(Instant::now() + Duration::from_secs(3600));
        let jobs: Vec<_> = (0..20).map(|n| spawn_blocking(move || n)).collect();
        let workers = Arc::strong_count(&queue) - 1;

        queue.state.lock().running_since = None;
        queue.emptied.notify_all();
        assert_eq!(try_join_all(jobs).await.unwrap(), (0..20).collect::<Vec<u32>>());
        assert_eq!(workers, 1);
    }

    #[tokio::test]
    async fn a_panic_reaches_only_its_own_caller() {
        let panicking = spawn_blocking::<()>(|| panic!("planted"));
        let next = spawn_blocking(|| 7);
        assert_eq!(panicking.await.unwrap_err().into_panic().downcast_ref::<&str>(), Some(&"planted"));
        assert_eq!(next.await.unwrap(), 7);
    }
}
