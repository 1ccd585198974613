//! A supervisor for a few named children, by OTP's rules. For many children of one kind see [`super::dynamic`].
//!
//! `actix::Supervisor` restarts the same value, and not after a panic. Here a factory makes a new child for
//! every start, and a guard around the child reports its exit, whatever the cause.
//!
//! ```text
//! let supervisor = Supervisor::new(Strategy::OneForOne)
//!     .child(ChildSpec::new("listener", move |starter| async move {
//!         let socket = TcpListener::bind(address).await.map_err(StartFailed::because)?;
//!         starter.local_task(|mut stop, _| async move {
//!             tokio::select! {
//!                 () = accept(socket) => Exit::Failed,
//!                 () = stop.stopped() => Exit::Normal,
//!             }
//!         });
//!         Ok(())
//!     }))
//!     .start()
//!     .await?;
//! match supervisor.run(stop).await {
//!     Ended::Stopped => Ok(()),
//!     Ended::Escalated => Err(node_failed),   // exit the process: another node takes over
//! }
//! ```
//!
//! While a supervisor starts or stops a child, it handles no other exits. A child that blocks its thread cannot
//! be killed. The supervisor then escalates ([`SupervisorEvent::Hung`]), and the process must exit.

use std::sync::Arc;

use super::child::Exit;
use super::spec::{Backoff, ChildSpec, Intensity, StartFailed};

/// Which children restart together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Strategy {
    OneForOne,
    /// The child and those started after it.
    RestForOne,
    OneForAll,
}

/// A child did not start; those before it were stopped again.
#[derive(Debug, thiserror::Error)]
#[error("child {child} did not start")]
pub struct SupervisorNotStarted {
    pub child: &'static str,
    #[source]
    pub why: StartFailed,
}

/// An event that a supervisor reports for the administrator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SupervisorEvent {
    Started {
        child: &'static str,
    },
    Exited {
        child: &'static str,
        exit: Exit,
    },
    StartFailed {
        child: &'static str,
    },
    RestartIn {
        child: &'static str,
        delay_ms: u64,
    },
    /// On request; `was_killed`: it did not end in time.
    Stopped {
        child: &'static str,
        was_killed: bool,
    },
    /// It was killed and still runs, because its thread is blocked.
    Hung {
        child: &'static str,
    },
    /// Too many restarts, or a hung thread: everything is stopped and the supervisor ends.
    Escalated {
        child: &'static str,
    },
}

impl SupervisorEvent {
    pub(super) fn log(&self) {
        match self {
            Self::Started { child } => tracing::debug!(child, "child started"),
            Self::Stopped { child, was_killed } => tracing::debug!(child, was_killed, "child stopped"),
            Self::Exited { child, exit: Exit::Normal } => tracing::info!(child, "child ended"),
            Self::Exited { child, exit } => tracing::warn!(child, ?exit, "child failed"),
            Self::StartFailed { child } => tracing::warn!(child, "child did not start"),
            Self::RestartIn { child, delay_ms } => tracing::warn!(child, delay_ms, "child is restarted"),
            Self::Hung { child } => tracing::error!(child, "child blocks its thread: end this process"),
            Self::Escalated { child } => {
                tracing::error!(child, "giving up on a child that fails repeatedly; the warnings above name the cause")
            }
        }
    }
}

/// How a supervisor ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ended {
    Stopped,
    /// Too many restarts or a hung child. All children are stopped; the process should exit.
    Escalated,
}

/// A supervisor that has not started yet.
pub struct Supervisor {
    pub(super) strategy: Strategy,
    pub(super) intensity: Intensity,
    pub(super) backoff: Backoff,
    pub(super) specs: Vec<ChildSpec>,
    pub(super) on: Option<Arc<dyn Fn(SupervisorEvent) + Send + Sync>>,
}

impl Supervisor {
    pub fn new(strategy: Strategy) -> Self {
        Self { strategy, intensity: Intensity::default(), backoff: Backoff::default(), specs: Vec::new(), on: None }
    }

    pub fn intensity(self, intensity: Intensity) -> Self {
        Self { intensity, ..self }
    }

    #[cfg(test)]
    pub(crate) fn backoff(self, backoff: Backoff) -> Self {
        Self { backoff, ..self }
    }

    /// Children start in the order they are added, and stop in the reverse order.
    pub fn child(mut self, spec: ChildSpec) -> Self {
        self.specs.push(spec);
        self
    }

    /// Called for every event, in addition to the log.
    #[cfg(test)]
    pub(crate) fn on(self, on: impl Fn(SupervisorEvent) + Send + Sync + 'static) -> Self {
        Self { on: Some(Arc::new(on)), ..self }
    }
}
