//! One run of the test. It notes the results, and gives no command while a phone has a call of somebody else.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use lyncpin_core::session::shown::Phase;
use lyncpin_http::Trouble;
use tokio::time::{Instant, sleep};

use super::phone::{Call, EVENT_TIMEOUT, Phone, RENEW_EVERY};
use super::scenes::SCENES;
use super::{Acceptance, StepResult, StepView};
use crate::phone_check::function::{SEE, not_offered};

const HANG_UP_EVERY: Duration = Duration::from_secs(1);
/// Phones need a moment between two calls.
const PAUSE: Duration = Duration::from_millis(200);
const AGAIN: &str = "run it again when the three phones are free";

pub(super) struct Trial<'a> {
    pub test: &'a Acceptance,
    pub phones: [Phone; 3],
    /// A phone could not answer by command, and no person has picked it up.
    pub is_unattended: AtomicBool,
}

/// Why a scene does not continue.
pub(super) enum Break {
    /// A step has failed. The next scene may still work.
    Scene,
    Test(Trouble),
}

impl<'a> Trial<'a> {
    pub fn new(test: &'a Acceptance, phones: [Phone; 3]) -> Self {
        Self { test, phones, is_unattended: AtomicBool::new(false) }
    }

    /// `Err`: why it has ended early.
    pub async fn run(&self) -> Result<(), Trouble> {
        tokio::select! {
            ended = self.play_all() => ended,
            never = self.renew_loans() => never,
        }
    }

    async fn renew_loans(&self) -> ! {
        loop {
            sleep(RENEW_EVERY).await;
            for phone in &self.phones {
                // Err: the next renewal may succeed. If the loan ends, so does the test.
                let _ = phone.renew().await;
            }
        }
    }

    async fn play_all(&self) -> Result<(), Trouble> {
        for phone in &self.phones {
            phone.borrow().await.inspect_err(|trouble| self.note(SEE, StepResult::Fails, Some(trouble.clone())))?;
            check_free(phone).await?;
        }
        for scene in SCENES {
            for phone in &self.phones {
                phone.check_settings().await?;
            }
            let played = self.play(scene).await;
            let cleared = self.clear().await;
            if let Err(Break::Test(trouble)) = played {
                return Err(trouble);
            }
            cleared?;
            sleep(PAUSE).await;
        }
        Ok(())
    }

    /// Tries a service, and notes its result. `attempt` sends one command, and waits for its effect.
    pub async fn step<T>(&self, name: &str, attempt: impl Future<Output = Result<T, Trouble>>) -> Result<T, Break> {
        self.check_undisturbed().map_err(Break::Test)?;
        self.say(format!("trying: {name}"));
        match attempt.await {
            Ok(found) => {
                self.note(name, StepResult::Works, None);
                Ok(found)
            }
            Err(trouble) => {
                self.check_undisturbed().map_err(Break::Test)?;
                self.note(name, StepResult::Fails, Some(trouble));
                Err(Break::Scene)
            }
        }
    }

    /// Ends the scene if users cannot use the service.
    pub fn needs(&self, name: &str, is_offered: bool) -> Result<(), Break> {
        if is_offered {
            return Ok(());
        }
        self.note(name, StepResult::NotOffered, Some(not_offered()));
        Err(Break::Scene)
    }

    /// Several scenes use the same service. Its first failure stays.
    pub fn note(&self, name: &str, result: StepResult, trouble: Option<Trouble>) {
        let (steps, step) = (&mut self.test.view.lock().steps, StepView { name: name.to_owned(), result, trouble });
        match steps.iter_mut().find(|earlier| earlier.name == name) {
            Some(earlier) if earlier.result == StepResult::Works => *earlier = step,
            Some(_) => {}
            None => steps.push(step),
        }
    }

    pub fn has_failed(&self, name: &str) -> bool {
        self.test.view.lock().steps.iter().any(|step| step.name == name && step.result == StepResult::Fails)
    }

    pub fn say(&self, message: String) {
        self.test.view.lock().message = message;
    }

    /// A call belongs to the test if one of its commands has begun it, or if it is only with the test's other phones.
    pub fn is_own(&self, phone: &Phone, call: &Call) -> bool {
        let named = call.parties.iter().chain(&call.calling).map(String::as_str);
        let others = Vec::from_iter(named.filter(|number| !number.is_empty() && !phone.has_number(number)));
        let is_ours = |number: &&str| self.phones.iter().any(|phone| phone.has_number(number));
        let is_known = self.phones.iter().any(|phone| phone.own_calls.lock().contains(&call.id));
        let is_own = is_known || (!others.is_empty() && others.iter().all(is_ours));
        if is_own {
            phone.own_calls.lock().insert(call.id.clone());
        }
        is_own
    }

    fn check_undisturbed(&self) -> Result<(), Trouble> {
        if self.test.is_stopped.load(Ordering::Relaxed) {
            return Err(Trouble::new("it was stopped", AGAIN));
        }
        self.phones.iter().try_for_each(Phone::check_in_service)?;
        match self.phones.iter().find(|phone| !phone.calls().iter().all(|call| self.is_own(phone, call))) {
            Some(phone) => {
                Err(Trouble::new(format!("{} shows a call with a party outside the test", phone.name()), AGAIN))
            }
            None => Ok(()),
        }
    }

    /// Ends the test's calls. Active ones come first, because not every phone system can end the others.
    async fn clear(&self) -> Result<(), Trouble> {
        let until = Instant::now() + EVENT_TIMEOUT;
        let mut refusals = 0;
        loop {
            let all = self.phones.iter().flat_map(|phone| phone.calls().into_iter().map(move |call| (phone, call)));
            let mut own = Vec::from_iter(all.filter(|(phone, call)| self.is_own(phone, call)));
            own.sort_by_key(|(_, call)| call.is(Phase::Held) || call.is(Phase::Incoming));
            // After a refusal, the other end may be able to hang up.
            let Some((phone, Call { id, .. })) = own.iter().cycle().nth(refusals) else { break };
            if Instant::now() > until {
                return Err(Trouble::new(
                    format!("its call at {} does not end", phone.name()),
                    "hang up at that phone",
                ));
            }
            if phone.does(phone.hang_up(id)).await.is_err() {
                refusals += 1;
                self.say(format!("hang up at {}, if its call continues", phone.name()));
            }
            phone.until(HANG_UP_EVERY, |calls| calls.iter().all(|call| call.id != *id).then_some(())).await;
            sleep(PAUSE).await;
        }
        self.phones.iter().for_each(|phone| phone.own_calls.lock().clear());
        Ok(())
    }
}

async fn check_free(phone: &Phone) -> Result<(), Trouble> {
    phone.check_in_service()?;
    match phone.is_in_call().await {
        Ok(false) => Ok(()),
        Ok(true) => Err(Trouble::new(format!("{} is in a call", phone.name()), AGAIN)),
        Err(Trouble { cause, .. }) => Err(Trouble::new(
            format!("it is not known whether {} is in a call ({cause})", phone.name()),
            "allow the link's user the service SnapshotDevice",
        )),
    }
}
