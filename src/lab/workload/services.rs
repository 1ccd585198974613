//! Users of supplementary services: consultation, transfer, conference, digits, deflection, forwarding.

use lyncpin_node::client::{Phase, RccUser};

use super::caller::Caller;
use super::tasks::Workload;
use crate::accounts::phone_of;
use crate::random::Rng;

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
