//! The results of a run, collected from its callers.

use std::time::Duration;

use lyncpin_node::client::{RccUser, Reply, Unanswered};

/// Receives what callers do, in the order of their actions. Each method does nothing by default.
///
/// This is about calls. To record every request and event of a client, give its front end a
/// [`History`](lyncpin_node::client::History).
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
