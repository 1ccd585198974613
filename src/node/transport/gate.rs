//! Checks the node's lease where bytes leave the node.
//!
//! An actor checks the lease when it decides. Its bytes then wait in queues and in a TLS buffer. If the process is
//! frozen meanwhile, another node takes over, and the bytes are stale when the process continues. So a stream checks
//! again before each write, flush and shutdown. Without a lease it holds its bytes, like a network that is down:
//!
//! ```text
//!          lease expires              fenced, or no lease for HOLD_MAX
//! Passing ───────────────▶ Holding ───────────────────────────────────▶ Failed: the owner drops the stream
//!         ◀───────────────
//!          lease is back
//! ```
//!
//! No program can make the check and the write one step. A freeze between them lets one write per thread pass. The
//! stream then logs it and fails. The receivers limit the harm: clients drop a second answer and a repeated CSeq, and
//! the other node rejects the messages of a fenced node. A phone system does execute such a command, late but once.

use std::fmt;
use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::time::{Instant, Sleep, sleep};

/// Longer than an election on slow disks. A connection whose packets are lost fails after the same time.
const HOLD_MAX: Duration = Duration::from_secs(5);
/// Interval between two checks of the lease while bytes are held.
const CHECK_EVERY: Duration = Duration::from_millis(5);
/// A write that takes this long was interrupted: the socket never blocks.
const INTERRUPTED: Duration = Duration::from_millis(50);

/// The state of this node's lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LeaseState {
    Valid,
    /// It may be renewed.
    Expired,
    /// Another node has taken over.
    Fenced,
}

/// Why bytes were not sent. Definite, except for `Interrupted`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Withheld {
    #[error("this node has no lease")]
    Expired,
    #[error("this node was fenced")]
    Fenced,
    #[error("the lease expired during a write")]
    Interrupted,
}

impl From<Withheld> for io::Error {
    fn from(reason: Withheld) -> Self {
        Self::new(io::ErrorKind::ConnectionAborted, reason)
    }
}

type IsExempt = Arc<dyn Fn(&[u8]) -> bool + Send + Sync>;

/// Decides whether bytes may leave the node. Cloning is cheap.
#[derive(Clone)]
pub struct Gate {
    lease: Arc<dyn Fn() -> LeaseState + Send + Sync>,
    is_exempt: Option<IsExempt>,
}

impl fmt::Debug for Gate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Gate").field(&(self.lease)()).finish()
    }
}

impl Gate {
    pub(crate) fn new(lease: impl Fn() -> LeaseState + Send + Sync + 'static) -> Self {
        Self { lease: Arc::new(lease), is_exempt: None }
    }

    /// Lets these bytes pass without a lease, unless they would follow bytes that are held.
    pub(crate) fn except(self, is_exempt: impl Fn(&[u8]) -> bool + Send + Sync + 'static) -> Self {
        Self { is_exempt: Some(Arc::new(is_exempt)), ..self }
    }

    fn needs_lease(&self, bytes: &[u8]) -> bool {
        match &self.is_exempt {
            Some(is_exempt) => !is_exempt(bytes),
            None => true,
        }
    }

    /// Waits for the lease, before a message that does not leave through a [`Stream`](super::Stream) of its own.
    pub async fn pass_within(self, hold_max: Duration) -> Result<(), Withheld> {
        let mut guard = Guard { hold_max, ..Guard::new(self) };
        poll_fn(|context| guard.poll_lease(context)).await
    }
}

/// The gate of one stream.
#[derive(Debug)]
pub(super) struct Guard {
    gate: Gate,
    hold_max: Duration,
    /// Bytes that need the lease were offered since the last flush. A buffer may still have them.
    has_unsent: bool,
    /// Since when bytes are held, and the timer of the next check.
    holding: Option<(Instant, Pin<Box<Sleep>>)>,
    failed: Option<Withheld>,
}

impl Guard {
    pub fn new(gate: Gate) -> Self {
        Self { gate, hold_max: HOLD_MAX, has_unsent: false, holding: None, failed: None }
    }

    /// Calls `write` if these bytes may leave.
    pub fn poll_write<T>(
        &mut self,
        context: &mut Context<'_>,
        bytes: &[u8],
        write: impl FnOnce(&mut Context<'_>) -> Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        if !self.has_unsent {
            self.has_unsent = self.gate.needs_lease(bytes);
        }
        self.poll_send(context, write)
    }

    /// Calls `flush` if the buffered bytes may leave.
    pub fn poll_flush(
        &mut self,
        context: &mut Context<'_>,
        flush: impl FnOnce(&mut Context<'_>) -> Poll<io::Result<()>>,
    ) -> Poll<io::Result<()>> {
        ready!(self.poll_send(context, flush))?;
        self.has_unsent = false;
        Poll::Ready(Ok(()))
    }

    fn poll_send<T>(
        &mut self,
        context: &mut Context<'_>,
        send: impl FnOnce(&mut Context<'_>) -> Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        if !self.has_unsent {
            return send(context);
        }

        let checked = Instant::now();
        ready!(self.poll_lease(context))?;
        let sent = send(context);
        if checked.elapsed() >= INTERRUPTED && (self.gate.lease)() != LeaseState::Valid {
            tracing::warn!("this node stood still during a write, and its lease expired; the connection is closed");
            self.failed = Some(Withheld::Interrupted);
            return Poll::Ready(Err(Withheld::Interrupted.into()));
        }
        sent
    }

    fn poll_lease(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Withheld>> {
        loop {
            if let Some(reason) = self.failed {
                return Poll::Ready(Err(reason));
            }
            match (self.gate.lease)() {
                LeaseState::Valid => {
                    self.holding = None;
                    return Poll::Ready(Ok(()));
                }
                LeaseState::Fenced => self.failed = Some(Withheld::Fenced),
                LeaseState::Expired => {
                    let (since, timer) =
                        self.holding.get_or_insert_with(|| (Instant::now(), Box::pin(sleep(CHECK_EVERY))));
                    if since.elapsed() >= self.hold_max {
                        self.failed = Some(Withheld::Expired);
                    } else {
                        ready!(timer.as_mut().poll(context));
                        timer.as_mut().reset(Instant::now() + CHECK_EVERY);
                    }
                }
            }
        }
    }
}
