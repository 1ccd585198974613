//! One call from start to end, between two or three users or to a number outside.

use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::Step;
use super::caller::{CallFailure, Caller};
use super::tasks::Workload;
use crate::accounts::phone_of;
use crate::client::{Call, CallView, Phase, RccUser};
use crate::random::Rng;

/// The steps of one call.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Plan {
    pub is_answered: bool,
    pub is_held: bool,
    pub is_transferred: bool,
    pub talk: Duration,
}

pub struct Players<'a> {
    pub caller: Caller<'a>,
    /// `None`: the number is outside.
    pub callee: Option<Caller<'a>>,
    /// Takes the call over when it is transferred.
    pub third: Option<Caller<'a>>,
}

impl Players<'_> {
    /// Plays the call, then checks that no user has a call left.
    pub(crate) async fn play(&self, number: &str, plan: &Plan) -> Result<(), CallFailure> {
        let result = match self.callee {
            Some(callee) => self.call_user(callee, number, plan).await,
            None => self.caller.call_outside(number, plan).await.map(drop),
        };
        let left = self.clear(result.is_err()).await;
        result.and(left)
    }

    async fn call_user(&self, callee: Caller<'_>, number: &str, plan: &Plan) -> Result<(), CallFailure> {
        let caller = self.caller;
        let (call, theirs) = caller.ring(callee, number).await?;
        if !plan.is_answered {
            caller.is_in(Phase::Ringing, &call, "DeliveredEvent").await?;
            return caller.hang_up(&call).await;
        }
        caller.connect(&call, callee, &theirs).await?;
        if plan.is_held {
            caller.hold(&call).await?;
            caller.is_in(Phase::Held, &call, "HeldEvent").await?;
            caller.retrieve(&call).await?;
            caller.is_in(Phase::Talking, &call, "RetrievedEvent").await?;
        }
        sleep(plan.talk).await;
        match self.third.filter(|_| plan.is_transferred) {
            Some(third) => self.transfer((callee, &theirs), third, &call).await,
            None => caller.hang_up(&call).await,
        }
    }

    /// `old`: the callee's call before the transfer.
    async fn transfer(
        &self,
        (callee, old): (Caller<'_>, &str),
        third: Caller<'_>,
        call: &str,
    ) -> Result<(), CallFailure> {
        self.caller.transfer(call, &third.user.line()).await?;
        self.caller.sees("TransferedEvent", |view| view.calls().is_empty().then_some(())).await?;
        let theirs = third.sees("DeliveredEvent", |view| view.in_phase(Phase::Alerting)).await?;
        third.answer(&theirs).await?;
        third.is_in(Phase::Talking, &theirs, "EstablishedEvent").await?;
        // Before its event, the callee's old call may still look active. If the session moved to another node
        // meanwhile, the client receives a new call instead.
        let is_new = |call: &Call| call.events.contains(&"TransferedEvent") || call.id != old;
        let moved = |view: &CallView| {
            view.calls().iter().find(|call| is_new(call) && call.phase() == Phase::Talking).map(|call| call.id.clone())
        };
        let left = callee.sees("TransferedEvent", moved).await?;
        callee.hang_up(&left).await
    }

    /// Waits until all calls have ended. After a failure it hangs up first. A call that stays is a ghost, or
    /// a command was lost.
    async fn clear(&self, hangs_up: bool) -> Result<(), CallFailure> {
        let mut result = Ok(());
        for player in [Some(self.caller), self.callee, self.third].into_iter().flatten() {
            if hangs_up {
                player.hang_up_all().await;
            }
            if let Err(left) = player.is_idle().await {
                result = Err(left);
            }
        }
        result
    }
}

impl Caller<'_> {
    /// Calls a number outside, and hangs up. Returns the call's id.
    pub(crate) async fn call_outside(&self, number: &str, plan: &Plan) -> Result<String, CallFailure> {
        let started = Instant::now();
        let call = self.make_call(number).await?;
        let moved = |view: &CallView| (!matches!(view.phase(&call)?, Phase::Initiated | Phase::Dialling)).then_some(());
        self.sees("DeliveredEvent", moved).await?;
        self.results.took(Step::RingOutside, started.elapsed());
        if plan.is_answered {
            self.is_in(Phase::Talking, &call, "EstablishedEvent").await?;
            sleep(plan.talk).await;
        }
        if plan.is_held {
            // The second command does not wait for the event of the first one.
            self.hold(&call).await?;
            self.retrieve(&call).await?;
        }
        self.hang_up(&call).await?;
        Ok(call)
    }

    /// A whole call to a number outside, for users of whom only the results count. Ends all calls that are left, such as
    /// one whose MakeCall was not answered.
    pub async fn call_once(&self, number: &str, is_held: bool) {
        let plan = Plan { is_answered: true, is_held, ..Plan::default() };
        if let Ok(call) = self.call_outside(number, &plan).await {
            // If the call stays, it is ended below.
            let _ = self.sees_end(&call).await;
        }
        self.clear().await;
    }

    /// Ends all calls that the user sees, and waits shortly for their end.
    pub async fn clear(&self) {
        self.hang_up_all().await;
        self.user.until(Duration::from_secs(1), |view| view.calls().is_empty().then_some(())).await;
    }
}

// Users of supplementary services: consultation, transfer, conference, digits, deflection, forwarding.

impl Workload {
    pub(super) async fn use_services(self, user: RccUser, mut rng: Rng) {
        let caller = self.caller(&user);
        while self.shift.goes_on() {
            match rng.between(0, 5) {
                0 => self.deflect(caller).await,
                1 => {
                    // A recorder of the messages has the outcome.
                    let _ = user.forward(Some(&self.number())).await;
                    let _ = user.forward(None).await;
                }
                _ => drop(self.consult(caller, &mut rng).await),
            }
            caller.clear().await;
            self.shift.pause(rng.between(20, 150)).await;
        }
        // A phone that stays forwarded does not ring any more.
        let _ = user.forward(None).await;
    }

    /// Makes a call and waits for the answer; `None`: it was not answered, or has ended.
    async fn call(&self, caller: Caller<'_>) -> Option<String> {
        let call = caller.make_call(&self.number()).await.ok()?;
        caller.is_in(Phase::Talking, &call, "EstablishedEvent").await.ok()?;
        Some(call)
    }

    async fn consult(&self, caller: Caller<'_>, rng: &mut Rng) -> Option<()> {
        let user = caller.user;
        let first = self.call(caller).await?;
        user.send_digits(&first, "12#").await.ok()?;
        if rng.percent(20) {
            return user.blind_transfer(&first, &self.number()).await.ok().map(drop);
        }
        let second = user.consult(&first, &self.number()).await.ok()?.call()?.call.clone();
        caller.is_in(Phase::Talking, &second, "EstablishedEvent").await.ok()?;
        let ended = match rng.between(0, 3) {
            0 => user.transfer(&first, &second).await,
            1 => user.conference(&first, &second).await,
            2 => user.reconnect(&second, &first).await,
            _ => {
                user.alternate(&first, &second).await.ok()?;
                user.reconnect(&first, &second).await
            }
        };
        ended.ok().map(drop)
    }

    /// Receives a call and deflects it.
    async fn deflect(&self, caller: Caller<'_>) {
        let phone = phone_of(caller.user);
        let Ok(call) = self.pbx.ring(&phone, "+14257770000").await else { return };
        if caller.is_in(Phase::Alerting, &call, "DeliveredEvent").await.is_ok() {
            let _ = caller.user.deflect(&call, &self.number()).await;
        }
        // If it still rings, end it here.
        self.pbx.hang_up(&phone, Some(&call)).await;
    }
}
