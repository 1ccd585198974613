//! How to start, restart and stop one child.

use std::collections::VecDeque;
use std::error::Error;
use std::future::Future;
use std::pin::Pin;
use std::time::Duration;

pub use lyncpin_cluster::backoff::Backoff;
use tokio::time::Instant;

use super::child::{Exit, Starter};

/// When a child is restarted after it has ended by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Restart {
    Permanent,
    /// Only after an abnormal exit.
    Transient,
    /// Never, not even with its siblings.
    Temporary,
}

/// Why a child did not start.
#[derive(Debug, thiserror::Error)]
pub enum StartFailed {
    #[error("its factory refused")]
    Because(#[source] Box<dyn Error + Send + Sync>),
    #[error("its factory panicked")]
    Panicked,
    #[error("its factory was not done in time")]
    TimedOut,
}

impl StartFailed {
    #[cfg(test)]
    pub(crate) fn because(error: impl Into<Box<dyn Error + Send + Sync>>) -> Self {
        Self::Because(error.into())
    }
}

pub(super) type Starting = Pin<Box<dyn Future<Output = Result<(), StartFailed>>>>;

/// The specification of a named child.
pub struct ChildSpec {
    pub(super) id: &'static str,
    pub(super) restart: Restart,
    pub(super) start_timeout_ms: u64,
    pub(super) stop_timeout_ms: u64,
    pub(super) probe_every_ms: Option<u64>,
    pub(super) factory: Box<dyn FnMut(Starter) -> Starting>,
}

impl ChildSpec {
    /// A permanent child. The factory starts it by a function of [`Starter`] and returns when the child is ready. It is
    /// called again for every restart.
    pub fn new<F, S>(id: &'static str, mut factory: F) -> Self
    where
        F: FnMut(Starter) -> S + 'static,
        S: Future<Output = Result<(), StartFailed>> + 'static,
    {
        Self {
            id,
            restart: Restart::Permanent,
            start_timeout_ms: 30_000,
            stop_timeout_ms: 5_000,
            probe_every_ms: None,
            factory: Box::new(move |starter| Box::pin(factory(starter))),
        }
    }

    /// A permanent child that runs `work` on a clone of `state`. The work is dropped when the child is stopped.
    pub fn task<S, W>(id: &'static str, state: S, work: impl Fn(S) -> W + 'static) -> Self
    where
        S: Clone + 'static,
        W: Future + 'static,
    {
        Self::new(id, move |starter| {
            let work = work(state.clone());
            starter.local_task(|mut stop, _| async move {
                tokio::select! {
                    () = stop.stopped() => {}
                    _ = work => {}
                }
                Exit::Normal
            });
            std::future::ready(Ok(()))
        })
    }

    pub fn restart(self, restart: Restart) -> Self {
        Self { restart, ..self }
    }

    #[cfg(test)]
    pub(crate) fn start_timeout_ms(self, start_timeout_ms: u64) -> Self {
        Self { start_timeout_ms, ..self }
    }

    /// If the child does not stop in time, it is killed.
    #[cfg(test)]
    pub(crate) fn stop_timeout_ms(self, stop_timeout_ms: u64) -> Self {
        Self { stop_timeout_ms, ..self }
    }

    /// The child's mailbox is probed this often; if one is unanswered when the next is due, the child hangs. Longer
    /// than the child's longest `ctx.wait`.
    pub fn probe_every_ms(self, probe_every_ms: u64) -> Self {
        Self { probe_every_ms: Some(probe_every_ms), ..self }
    }
}

/// OTP's `intensity` and `period`: at most `restarts_max` restarts within `period_ms`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Intensity {
    pub restarts_max: u32,
    pub period_ms: u64,
}

impl Default for Intensity {
    fn default() -> Self {
        Self { restarts_max: 5, period_ms: 10_000 }
    }
}

/// The restarts of the last period, at most `restarts_max`.
#[derive(Clone, Debug, Default)]
pub struct Window {
    restarts: VecDeque<Instant>,
}

impl Window {
    /// Counts a restart. Returns its number within the period, from 1. `None`: this is one restart too many.
    pub(crate) fn admit(&mut self, now: Instant, intensity: Intensity) -> Option<u32> {
        let period = Duration::from_millis(intensity.period_ms);
        while self.restarts.pop_front_if(|at| now.duration_since(*at) > period).is_some() {}
        let nth = u32::try_from(self.restarts.len()).ok()?.checked_add(1)?;
        if nth > intensity.restarts_max {
            return None;
        }
        self.restarts.push_back(now);
        Some(nth)
    }

    /// Whether the last restart was more than a period ago.
    pub(crate) fn is_quiet(&self, now: Instant, intensity: Intensity) -> bool {
        self.restarts.back().is_none_or(|at| now.duration_since(*at) > Duration::from_millis(intensity.period_ms))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TWICE_A_SECOND: Intensity = Intensity { restarts_max: 2, period_ms: 1000 };

    #[test]
    fn one_restart_more_than_the_intensity_within_the_period_is_too_many() {
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        let mut window = Window::default();
        assert_eq!(window.admit(at(0), TWICE_A_SECOND), Some(1));
        assert_eq!(window.admit(at(900), TWICE_A_SECOND), Some(2));
        assert_eq!(window.admit(at(1000), TWICE_A_SECOND), None);
    }

    #[test]
    fn the_period_slides() {
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        let mut window = Window::default();
        for (ms, nth) in [(0, Some(1)), (900, Some(2)), (1001, Some(2)), (1800, None), (1901, Some(2))] {
            assert_eq!(window.admit(at(ms), TWICE_A_SECOND), nth, "at {ms} ms");
        }
        assert!(!window.is_quiet(at(2901), TWICE_A_SECOND));
        assert!(window.is_quiet(at(2902), TWICE_A_SECOND));
    }
}
