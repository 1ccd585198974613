//! One phone of the test, as its client sees it.

use std::collections::BTreeSet;
use std::sync::OnceLock;
use std::time::Duration;

use lyncpin_config::Cti;
use lyncpin_core::numbers::tel::Tel;
use lyncpin_core::people::user_index::Appearance;
use lyncpin_http::Trouble;
use lyncpin_node::actor::link::query::query_about;
use lyncpin_node::client::{Call, CallView, Phase, RccUser, Reply, SignInError, Unanswered};
use lyncpin_protocol::csta::{Failure, Features, LocalState, Outcome, Service};
use parking_lot::Mutex;

use super::trial::Trial;
use crate::phone_check::conversation::refusal_at;

/// A person may have to lift a handset first.
pub(super) const EVENT_TIMEOUT: Duration = Duration::from_secs(20);

pub(super) struct Phone {
    pub client: RccUser,
    pub entry: Appearance,
    pub link: Cti,
    features: OnceLock<Features>,
    /// The ids of the test's calls in the present scene.
    pub own_calls: Mutex<BTreeSet<String>>,
}

impl Phone {
    pub fn new(client: RccUser, entry: Appearance, link: Cti) -> Self {
        Self { client, entry, link, features: OnceLock::new(), own_calls: Mutex::default() }
    }

    pub fn name(&self) -> &str {
        &self.entry.device
    }

    pub fn line(&self) -> &str {
        &self.entry.line
    }

    pub fn has_number(&self, number: &str) -> bool {
        matches!((Tel::parse(number), Tel::parse(self.line())), (Ok(one), Ok(other)) if one.is_same_line(&other))
    }

    /// `leaf`: a service, as GetCSTAFeatures names it.
    pub fn offers(&self, leaf: &str) -> bool {
        self.features.get().is_some_and(|features| features.offers(leaf))
    }

    pub async fn sign_in(&self) -> Result<(), Trouble> {
        let Trouble { cause, remedy, .. } = match self.client.sign_in().await {
            Ok(signed_in) => {
                self.features.get_or_init(|| signed_in.features);
                return Ok(());
            }
            Err(SignInError::Refused { failure, .. }) => refusal_at(&self.link, &failure, self.name()),
            Err(error) => Trouble::new(error.to_string(), "see `lyncpin ctl status` and `lyncpin ctl refusals`"),
        };
        Err(Trouble::new(format!("the user of {} cannot sign in ({cause})", self.name()), remedy))
    }

    pub async fn sign_out(&self) {
        if self.client.remote_tag().is_some() {
            // Err: the session expires by itself.
            let _ = self.client.sign_out().await;
        }
    }

    /// Sends a service. A call that it begins belongs to the test.
    pub async fn does(&self, service: impl Future<Output = Result<Reply, Unanswered>>) -> Result<Outcome, Trouble> {
        let reply = service.await.map_err(|error| Trouble::new(error.to_string(), "see `lyncpin ctl status`"))?;
        self.own_calls.lock().extend(reply.call().map(|connection| connection.call.clone()));
        match reply.outcome {
            Outcome::Failed(failure) => Err(refusal_at(&self.link, &failure, self.name())),
            outcome => Ok(outcome),
        }
    }

    /// `description` completes "no event shows that 5101 …".
    pub async fn shows<T>(&self, description: &str, find: impl FnMut(&CallView) -> Option<T>) -> Result<T, Trouble> {
        self.client.until(EVENT_TIMEOUT, find).await.ok_or_else(|| {
            Trouble::new(
                format!("the command was accepted, but no event shows that {} {description}", self.name()),
                "check that the phone allows remote control. If it has obeyed, record the link and report this",
            )
        })
    }

    /// Waits for exactly these calls, and returns their ids in the same order.
    pub async fn has<const N: usize>(&self, description: &str, phases: [Phase; N]) -> Result<[String; N], Trouble> {
        let find = |view: &CallView| {
            let ids = Vec::from_iter(phases.iter().filter_map(|phase| view.in_phase(*phase)));
            ids.try_into().ok().filter(|_| view.calls().len() == N)
        };
        self.shows(description, find).await
    }

    pub fn calls(&self) -> Vec<Call> {
        self.client.with_view(|view| view.calls().to_vec())
    }
}

// Compares the phone system's snapshot with its events. Sessions trust a snapshot after each interruption and during a
// long call, so a wrong one would end or resume calls on users' screens.

impl Trial<'_> {
    /// The events have shown that this phone has one call, and holds it.
    pub(super) async fn compare_snapshot(&self, phone: &Phone) -> Result<(), Trouble> {
        // A contact centre lists calls only at the link that has logged the user on, and in the form of its events.
        if phone.link.address.system.facts().is_contact_centre {
            return Ok(());
        }
        // The client cannot ask, because its session answers from the events.
        let snapshot = Service::SnapshotDevice { device: self.test.node.session_config.load().device_id(&phone.entry) };
        let Some(answer) = query_about(&self.test.node, &self.test.threads, &phone.entry, snapshot).await else {
            return Err(Trouble::new("the phone system does not answer SnapshotDevice", "check its load"));
        };
        let calls = match answer {
            Outcome::SnapshotDevice { calls, service_xref: None } => calls,
            Outcome::Failed(failure) if failure != Failure::service_not_supported() => {
                return Err(refusal_at(&phone.link, &failure, phone.name()));
            }
            // Without a list, sessions keep what the events have shown.
            _ => return Ok(()),
        };
        if calls.iter().any(|call| matches!(call.states.first(), None | Some(LocalState::Hold))) {
            return Ok(());
        }
        Err(Trouble::new(
            format!("{} holds a call, but the phone system's snapshot lists no held call", phone.name()),
            "clients would show wrong calls after a minute. Record the link, and report this",
        ))
    }
}
