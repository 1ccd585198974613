//! Simulated callers: the steps of their calls, and the tasks of many users at the same time. `lyncpin lab users`,
//! `lab office`, the tests and `chaos` use them; they differ in the mix, and in what they do with the [`Results`].

mod call;
mod caller;
mod interruptions;
mod tasks;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

pub use call::{Plan, Players};
pub use caller::{CallFailure, Caller, talk};
pub use interruptions::{RequestCounts, blind_times_ms, send_request};
pub use tasks::{Mix, PATIENCE, Workload};
use tokio::time::sleep;

use crate::client::{RccUser, Reply, Unanswered};

/// Receives what callers do, in the order of their actions. Each method does nothing by default.
///
/// This is about calls. To record every request and event of a client, give its front end a
/// [`History`](crate::client::History).
pub trait Results: Send + Sync {
    /// A command has its answer, or gets none. `about`: the number dialled, or the call.
    fn answered(&self, _command: &'static str, _about: &str, _answer: &Result<Reply, Unanswered>) {}

    /// Time from a command until its effect was shown.
    fn took(&self, _step: Step, _time: Duration) {}

    /// A user still sees a call that has ended.
    fn left_over(&self) {}

    /// The next request of this user is a sign-out.
    fn signs_out(&self, _user: &RccUser) {}

    fn signed_in(&self, _user: &RccUser) {}
}

/// Discards the results, for callers that do not need them.
impl Results for () {}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// MakeCall, until the called user sees the call.
    Ring,
    /// MakeCall to a number outside, until the caller sees that it rings or is answered.
    RingOutside,
    /// AnswerCall, until the caller sees that the call is established.
    Answer,
}

/// Clones share the end.
#[derive(Clone)]
pub struct Shift {
    is_over: Arc<AtomicBool>,
    /// Factor for all pauses.
    ease: u32,
}

impl Shift {
    pub fn new(ease: u32) -> Self {
        Self { is_over: Arc::default(), ease }
    }

    pub fn end(&self) {
        self.is_over.store(true, Ordering::Relaxed);
    }

    pub fn goes_on(&self) -> bool {
        !self.is_over.load(Ordering::Relaxed)
    }

    /// Waits between two actions of a user.
    pub async fn pause(&self, ms: u64) {
        sleep(Duration::from_millis(ms) * self.ease).await;
    }
}
