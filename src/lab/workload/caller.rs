//! One user in a call. Each step sends a command, or waits for the effect of an event.

use std::time::Duration;

use tokio::time::Instant;

use super::{Results, Step};
use crate::client::{CallView, Phase, RccUser, Reply, Unanswered};

/// A step of a call that went wrong.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CallFailure {
    #[error("{service}: refused: {why}")]
    Refused { service: &'static str, why: String },
    #[error("{service}: {why}")]
    Unanswered { service: &'static str, why: Unanswered },
    #[error("no {event} at the {who}")]
    Missing { event: &'static str, who: &'static str },
    #[error("a call is left over at the {who}")]
    LeftOver { who: &'static str },
}

#[derive(Clone, Copy)]
pub struct Caller<'a> {
    pub user: &'a RccUser,
    /// The user's part in the call, for [`CallFailure`].
    pub who: &'static str,
    /// The longest wait for an event.
    pub patience: Duration,
    pub results: &'a dyn Results,
}

/// One user calls, the other one answers. Returns the call's id on either side when both see that they talk.
pub async fn talk(caller: &RccUser, callee: &RccUser, timeout: Duration) -> Result<(String, String), CallFailure> {
    let (caller, callee) = (Caller::new(caller, timeout), Caller { who: "callee", ..Caller::new(callee, timeout) });
    let (call, theirs) = caller.ring(callee, &callee.user.line()).await?;
    caller.connect(&call, callee, &theirs).await?;
    Ok((call, theirs))
}

impl<'a> Caller<'a> {
    pub fn new(user: &'a RccUser, timeout: Duration) -> Self {
        Self { user, who: "caller", patience: timeout, results: &() }
    }

    fn done(
        &self,
        command: &'static str,
        about: &str,
        answer: Result<Reply, Unanswered>,
    ) -> Result<Reply, CallFailure> {
        self.results.answered(command, about, &answer);
        let reply = answer.map_err(|error| CallFailure::Unanswered { service: command, why: error })?;
        match reply.refusal() {
            Some(failure) => Err(CallFailure::Refused { service: command, why: format!("{failure:?}") }),
            None => Ok(reply),
        }
    }

    /// Returns the call's id.
    pub async fn make_call(&self, number: &str) -> Result<String, CallFailure> {
        let reply = self.done("MakeCall", number, self.user.make_call(number).await)?;
        let call = reply.call().map(|call| call.call.clone());
        call.ok_or(CallFailure::Unanswered { service: "MakeCall", why: Unanswered::BadBody })
    }

    pub(crate) async fn answer(&self, call: &str) -> Result<(), CallFailure> {
        self.done("AnswerCall", call, self.user.answer(call).await).map(drop)
    }

    pub async fn hold(&self, call: &str) -> Result<(), CallFailure> {
        self.done("HoldCall", call, self.user.hold(call).await).map(drop)
    }

    pub(crate) async fn retrieve(&self, call: &str) -> Result<(), CallFailure> {
        self.done("RetrieveCall", call, self.user.retrieve(call).await).map(drop)
    }

    pub async fn hang_up(&self, call: &str) -> Result<(), CallFailure> {
        self.done("ClearConnection", call, self.user.hang_up(call).await).map(drop)
    }

    pub(crate) async fn transfer(&self, call: &str, to: &str) -> Result<(), CallFailure> {
        self.done("SingleStepTransferCall", call, self.user.blind_transfer(call, to).await).map(drop)
    }

    /// Waits for an event, by its effect on the user's calls.
    pub async fn sees<T>(
        &self,
        event: &'static str,
        inspect: impl FnMut(&CallView) -> Option<T>,
    ) -> Result<T, CallFailure> {
        self.user.until(self.patience, inspect).await.ok_or(CallFailure::Missing { event, who: self.who })
    }

    /// Waits until a call is in this phase. `Err`: also if it has ended.
    pub async fn is_in(&self, phase: Phase, call: &str, event: &'static str) -> Result<(), CallFailure> {
        let inspect = |view: &CallView| match view.phase(call) {
            Some(now) if now == phase => Some(true),
            _ => view.has_ended(call).then_some(false),
        };
        match self.sees(event, inspect).await? {
            true => Ok(()),
            false => Err(CallFailure::Missing { event, who: self.who }),
        }
    }

    /// Calls another user. Returns the call's id on either side when it rings there.
    pub async fn ring(&self, callee: Caller<'_>, number: &str) -> Result<(String, String), CallFailure> {
        let started = Instant::now();
        let call = self.make_call(number).await?;
        let theirs = callee.sees("DeliveredEvent", |view| view.in_phase(Phase::Alerting)).await?;
        self.results.took(Step::Ring, started.elapsed());
        Ok((call, theirs))
    }

    /// The other user answers. Returns when both see that they talk.
    pub async fn connect(&self, call: &str, callee: Caller<'_>, theirs: &str) -> Result<(), CallFailure> {
        let answered = Instant::now();
        callee.answer(theirs).await?;
        self.is_in(Phase::Talking, call, "EstablishedEvent").await?;
        self.results.took(Step::Answer, answered.elapsed());
        callee.is_in(Phase::Talking, theirs, "EstablishedEvent").await
    }

    /// Waits until the user sees that the call has ended.
    pub(crate) async fn sees_end(&self, call: &str) -> Result<(), CallFailure> {
        self.sees("ConnectionClearedEvent", |view| view.call(call).is_none().then_some(())).await
    }

    /// Ends all calls that the user sees.
    pub(crate) async fn hang_up_all(&self) {
        for call in self.user.with_view(|view| view.calls().iter().map(|call| call.id.clone()).collect::<Vec<_>>()) {
            // If this fails, the call is left over.
            let _ = self.user.hang_up(&call).await;
        }
    }

    /// Waits until the user sees no call.
    pub async fn is_idle(&self) -> Result<(), CallFailure> {
        let idle = self.user.until(self.patience, |view| view.calls().is_empty().then_some(())).await;
        idle.ok_or_else(|| {
            self.results.left_over();
            CallFailure::LeftOver { who: self.who }
        })
    }
}
