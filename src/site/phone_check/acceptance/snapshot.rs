//! Compares the phone system's snapshot with its events. Sessions trust a snapshot after each interruption and during a
//! long call, so a wrong one would end or resume calls on users' screens.

use lyncpin_admin::Trouble;
use lyncpin_proto::csta::{Failure, LocalState, Outcome, Service};

use super::phone::Phone;
use super::trial::Trial;
use crate::phone_check::conversation::refusal_at;
use crate::phone_check::question::query_about;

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
