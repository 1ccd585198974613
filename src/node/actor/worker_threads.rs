//! The threads that run flows and sessions.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use actix_rt::{Arbiter, ArbiterHandle};
use lyncpin_config::files;
use tracing::error;

use super::flow;
use crate::actor::node::Node;
use crate::runtime::spawn_local;
use crate::supervision::dynamic::Executor;
use crate::transport::Accepted;

/// A pool of threads that get new work in round-robin order.
#[derive(Clone)]
pub struct WorkerThreads {
    pub arbiters: Arc<[ArbiterHandle]>,
    next: Arc<AtomicUsize>,
}

impl WorkerThreads {
    pub fn new(count: usize) -> Self {
        let arbiters: Arc<[ArbiterHandle]> = (0..count).map(|_| Arbiter::new().handle()).collect();
        for arbiter in arbiters.iter() {
            arbiter.spawn_fn(files::mark_serving_thread);
        }
        Self { arbiters, next: Arc::default() }
    }

    pub fn serve(&self, node: Arc<Node>, accepted: Accepted) {
        let Accepted { stream, peer } = accepted;
        let carry = move || {
            spawn_local(flow::accept(node, stream, peer.address, peer.secure));
        };
        if self.arbiters.is_empty() {
            return carry();
        }
        let at = self.next.fetch_add(1, Ordering::Relaxed) % self.arbiters.len();
        if !self.arbiters[at].spawn_fn(carry) {
            error!("a session thread is gone; restart the gateway");
        }
    }

    /// Returns a handle to these threads, for callers that run on other threads.
    pub fn for_others(&self) -> Self {
        if self.arbiters.is_empty() {
            Self { arbiters: Arbiter::try_current().into_iter().collect(), next: Arc::default() }
        } else {
            self.clone()
        }
    }

    /// The executors for sessions: the same threads as for flows, selected by session id.
    pub fn executors(&self) -> Vec<Executor> {
        let arbiters: Vec<Executor> = self.arbiters.iter().cloned().map(Executor::Arbiter).collect();
        if arbiters.is_empty() { vec![Executor::Local] } else { arbiters }
    }

    pub fn stop(&self) {
        for arbiter in self.arbiters.iter() {
            arbiter.stop();
        }
    }
}

/// Runs a future in an actix system of its own, which `Gateway::start` needs.
pub fn block_on<T>(future: impl Future<Output = T>) -> T {
    actix_rt::System::new().block_on(future)
}
