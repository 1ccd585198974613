//! Pending requests on one connection, whichever side has opened it.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, timeout_at};

use super::link::RequestError;
use crate::wire::{self, Frame, Kind};

/// Frames queued for a connection; beyond that it counts as down.
pub const OUTBOX_MAX: usize = 1_024;

/// Sends requests over one connection. Clones share it.
#[derive(Clone)]
pub struct Channel {
    outbox: mpsc::Sender<Vec<u8>>,
    pending: Arc<PendingRequests>,
}

/// Requests without a response yet.
pub struct PendingRequests {
    next_id: AtomicU64,
    /// `None`: the connection has ended.
    by_id: Mutex<Option<HashMap<u64, oneshot::Sender<Frame>>>>,
}

impl Channel {
    pub(crate) fn new(outbox: mpsc::Sender<Vec<u8>>) -> Self {
        let pending = PendingRequests { next_id: AtomicU64::new(1), by_id: Mutex::new(Some(HashMap::new())) };
        Self { outbox, pending: Arc::new(pending) }
    }

    pub(crate) fn pending(&self) -> &Arc<PendingRequests> {
        &self.pending
    }

    pub(crate) fn is_open(&self) -> bool {
        !self.outbox.is_closed()
    }

    pub(crate) fn is(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.pending, &other.pending)
    }

    /// The response as received. `to`: only for errors.
    pub async fn request(&self, to: u64, kind: Kind, body: &[u8], deadline: Instant) -> Result<Frame, RequestError> {
        let not_sent = |reason: &str| RequestError::NotSent { to, why: reason.to_owned() };
        let id = self.pending.next_id.fetch_add(1, Ordering::Relaxed);
        let (reply, receiver) = oneshot::channel();
        match &mut *self.pending.by_id() {
            Some(pending) => pending.insert(id, reply),
            None => return Err(not_sent("the connection was just lost")),
        };
        if self.outbox.try_send(wire::frame(kind, id, body)).is_err() {
            self.pending.forget(id);
            return Err(not_sent("the connection's queue is full"));
        }
        match timeout_at(deadline, receiver).await {
            Ok(Ok(frame)) => Ok(frame),
            Ok(Err(_)) => Err(RequestError::Lost(to)),
            Err(_) => {
                self.pending.forget(id);
                Err(RequestError::TimedOut(to))
            }
        }
    }
}

impl PendingRequests {
    fn by_id(&self) -> MutexGuard<'_, Option<HashMap<u64, oneshot::Sender<Frame>>>> {
        self.by_id.lock()
    }

    fn forget(&self, id: u64) -> Option<oneshot::Sender<Frame>> {
        self.by_id().as_mut()?.remove(&id)
    }

    /// Passes a response to the task that waits for it.
    pub(crate) fn answered(&self, frame: Frame) {
        if let Some(reply) = self.forget(frame.id) {
            // Err: the task no longer waits.
            let _ = reply.send(frame);
        }
    }

    /// The connection has ended: every pending request fails as lost.
    pub(crate) fn end(&self) {
        self.by_id().take();
    }
}
