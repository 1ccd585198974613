//! Many users at work. Each has one task until the shift ends.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use lyncpin_protocol::csta::Service;
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::caller::{Caller, talk};
use super::interruptions::send_request;
use super::{Results, Shift};
use crate::accounts::phone_of;
use crate::client::{Phase, RccUser};
use crate::pbx_control::PbxControl;
use crate::random::Rng;

/// The longest wait for an event.
pub const PATIENCE: Duration = Duration::from_secs(10);
/// Pause between two requests of a user who does nothing else.
const REQUEST_INTERVAL_MS: u64 = 15;
const SIGN_IN_DELAY: Duration = Duration::from_millis(200);

/// How many users have each task. The others only keep their sessions.
#[derive(Clone, Copy, Debug)]
pub struct Mix {
    /// Send one request after the other.
    pub asking: usize,
    /// Call numbers outside.
    pub callers: usize,
    /// Are called from outside.
    pub called: usize,
    /// Talk with each other all the time, in pairs.
    pub talkers: usize,
    /// Sign out and in again.
    pub churners: usize,
    /// Consult, transfer, confer, deflect and forward.
    pub switchers: usize,
}

impl Mix {
    /// The number of users with a task. They are the first ones.
    pub fn busy(self) -> usize {
        let Self { asking, callers, called, talkers, churners, switchers } = self;
        asking + callers + called + talkers + churners + switchers
    }
}

/// The shared state of all tasks.
#[derive(Clone)]
pub struct Workload {
    results: Arc<dyn Results>,
    pub(super) pbx: PbxControl,
    pub shift: Shift,
    numbers: Arc<AtomicU64>,
}

impl Workload {
    /// `ease`: factor for all pauses.
    pub fn new(results: Arc<dyn Results>, pbx: PbxControl, ease: u32) -> Self {
        Self { results, pbx, shift: Shift::new(ease), numbers: Arc::default() }
    }

    /// A number outside that no other call dials.
    pub fn number(&self) -> String {
        format!("tel:+1900{:07}", self.numbers.fetch_add(1, Ordering::Relaxed) + 1)
    }

    pub fn caller<'a>(&'a self, user: &'a RccUser) -> Caller<'a> {
        Caller { results: &*self.results, ..Caller::new(user, PATIENCE) }
    }

    /// Makes the calls of the talkers, then starts all other tasks. `seed`: for all random choices.
    pub async fn start(&self, users: &[RccUser], mix: Mix, seed: u64, tasks: &mut JoinSet<()>) {
        let mut rest = users.iter().cloned();
        let mut next = |count: usize| rest.by_ref().take(count).collect::<Vec<_>>();
        let (asking, callers, called) = (next(mix.asking), next(mix.callers), next(mix.called));
        let (talkers, churners, switchers) = (next(mix.talkers), next(mix.churners), next(mix.switchers));
        for [caller, callee] in talkers.as_chunks().0 {
            // A recorder of the messages has the failure.
            let _ = talk(caller, callee, PATIENCE).await;
        }
        let rng = |task: u64, n: usize| Rng::new(seed ^ (task + n as u64));
        for (n, user) in asking.into_iter().enumerate() {
            // One half requests data that the gateway has, the other half data that the PBX has.
            let service = match n % 2 {
                0 => Service::GetDoNotDisturb { device: user.line() },
                _ => Service::GetCstaFeatures { line: Some(user.line()) },
            };
            let shift = self.shift.clone();
            tasks.spawn(async move {
                send_request(user, service, [REQUEST_INTERVAL_MS; 2], shift).await;
            });
        }
        for (n, user) in callers.into_iter().enumerate() {
            tasks.spawn(self.clone().call_out(user, rng(0xca11, n)));
        }
        for (n, user) in called.into_iter().enumerate() {
            tasks.spawn(self.clone().be_called(user, rng(0xca11ed, n)));
        }
        for (n, user) in switchers.into_iter().enumerate() {
            tasks.spawn(self.clone().use_services(user, rng(0x5717c4, n)));
        }
        for user in churners {
            tasks.spawn(self.clone().churn(user));
        }
    }

    async fn call_out(self, user: RccUser, mut rng: Rng) {
        while self.shift.goes_on() {
            self.caller(&user).call_once(&self.number(), rng.percent(30)).await;
            self.shift.pause(rng.between(10, 120)).await;
        }
    }

    async fn be_called(self, user: RccUser, mut rng: Rng) {
        let (caller, phone) = (self.caller(&user), phone_of(&user));
        while self.shift.goes_on() {
            let from = format!("+1425777{:04}", rng.between(0, 9_999));
            if let Ok(call) = self.pbx.ring(&phone, &from).await {
                // The results have each failure.
                if caller.is_in(Phase::Alerting, &call, "DeliveredEvent").await.is_ok() {
                    let _ = caller.answer(&call).await;
                    sleep(Duration::from_millis(rng.between(20, 200))).await;
                }
                // Half of the calls end at the phone, half in the client.
                if rng.percent(50) {
                    let _ = caller.hang_up(&call).await;
                }
                self.pbx.hang_up(&phone, Some(&call)).await;
                let _ = caller.sees_end(&call).await;
            }
            self.shift.pause(rng.between(20, 150)).await;
        }
    }

    async fn churn(self, user: RccUser) {
        while self.shift.goes_on() {
            self.shift.pause(400).await;
            self.results.signs_out(&user);
            let _ = user.sign_out().await;
            while user.sign_in().await.is_err() {
                if !self.shift.goes_on() {
                    return;
                }
                sleep(SIGN_IN_DELAY).await;
            }
            self.results.signed_in(&user);
        }
    }
}
