//! Polls a condition until it holds, and fails the test if it never does.
//!
//! The patience only ends a broken test. The nodes of a failed test print their logs when they are dropped.

use std::fmt::{self, Display};
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};

pub const PATIENCE: Duration = Duration::from_secs(30);
/// The pause between two polls grows to this length.
const PAUSE_MAX: Duration = Duration::from_millis(200);
/// For a condition that is cheap to check.
pub const WAIT: Wait = Wait { patience: PATIENCE, interval: Duration::from_millis(5) };
/// For a condition that runs `lyncpin ctl`, which costs far more than a request to the API.
pub const WAIT_FOR_CTL: Wait = WAIT.every_ms(100).at_most_s(120);

/// [`Wait::until`] with the usual pace.
pub async fn until<P: Probe>(description: impl Display, probe: impl FnMut() -> P) -> P::Value {
    WAIT.until(description, probe).await
}

/// [`Wait::until_async`] with the usual pace.
pub async fn until_async<P: Probe>(description: impl Display, probe: impl AsyncFnMut() -> P) -> P::Value {
    WAIT.until_async(description, probe).await
}

/// How often to poll, and for how long.
///
/// The pauses grow, so that a long wait leaves the processor to the awaited work. Therefore await only a state that lasts.
/// The last poll begins after the patience has run out. So a machine that stalls does not fail the test.
#[derive(Clone, Copy)]
pub struct Wait {
    patience: Duration,
    interval: Duration,
}

impl Wait {
    /// Sets the shortest pause.
    pub const fn every_ms(self, ms: u64) -> Self {
        Self { interval: Duration::from_millis(ms), ..self }
    }

    pub const fn at_most_s(self, seconds: u64) -> Self {
        Self { patience: Duration::from_secs(seconds), ..self }
    }

    /// Returns the value of the first probe that succeeds. `description` names the awaited state.
    pub async fn until<P: Probe>(self, description: impl Display, mut probe: impl FnMut() -> P) -> P::Value {
        self.until_erased(&description, &mut probe).await
    }

    /// Compiled once for each type of result, and not for each caller.
    async fn until_erased<P: Probe>(self, description: &dyn Display, probe: &mut dyn FnMut() -> P) -> P::Value {
        self.until_async(description, async || probe()).await
    }

    /// As [`Self::until`], for a probe that awaits. Each probe has the whole patience.
    pub async fn until_async<P: Probe>(self, description: impl Display, mut probe: impl AsyncFnMut() -> P) -> P::Value {
        let began = Instant::now();
        loop {
            let is_last = began.elapsed() >= self.patience;
            let Ok(probed) = timeout(self.patience, probe()).await else { self.fail(&description, "the check hangs") };
            match probed.outcome() {
                Ok(value) => return value,
                Err(seen) if is_last => self.fail(&description, seen),
                Err(_) => sleep(self.pause_after(began.elapsed())).await,
            }
        }
    }

    /// As [`Self::until`], for a test without a runtime.
    pub fn block_until<P: Probe>(self, description: impl Display, mut probe: impl FnMut() -> P) -> P::Value {
        let began = Instant::now();
        loop {
            let is_last = began.elapsed() >= self.patience;
            match probe().outcome() {
                Ok(value) => return value,
                Err(seen) if is_last => self.fail(&description, seen),
                Err(_) => std::thread::sleep(self.pause_after(began.elapsed())),
            }
        }
    }

    fn pause_after(self, waited: Duration) -> Duration {
        (waited / 4).min(PAUSE_MAX).max(self.interval)
    }

    fn fail(self, description: &dyn Display, seen: impl Display) -> ! {
        panic!("not within {:?}: {description}\n{seen}", self.patience)
    }
}

/// The state that a failed poll observed. Not `anyhow`, which may capture a backtrace at each poll.
#[derive(Debug, Default, thiserror::Error)]
#[error("{0}")]
pub struct NotReady(String);

/// The result of one poll: `true`, `Some` or `Ok` ends the wait. The last `Err` is printed if the wait fails.
pub trait Probe {
    type Value;

    fn outcome(self) -> Result<Self::Value, NotReady>;
}

impl Probe for bool {
    type Value = ();

    fn outcome(self) -> Result<(), NotReady> {
        self.then_some(()).outcome()
    }
}

impl<T> Probe for Option<T> {
    type Value = T;

    fn outcome(self) -> Result<T, NotReady> {
        self.ok_or_else(NotReady::default)
    }
}

impl<T, E: Display> Probe for Result<T, E> {
    type Value = T;

    fn outcome(self) -> Result<T, NotReady> {
        self.map_err(|seen| NotReady(format!("last seen: {seen}")))
    }
}

/// A probe that yields the value if it is as wanted, and otherwise prints it on failure.
pub fn accept_if<T: fmt::Debug>(value: T, is_wanted: impl FnOnce(&T) -> bool) -> Result<T, NotReady> {
    if is_wanted(&value) { Ok(value) } else { Err(NotReady(format!("{value:?}"))) }
}

/// A description that is computed only if the wait fails.
pub struct Lazy<F>(pub F);

impl<F: Fn() -> String> Display for Lazy<F> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0())
    }
}
