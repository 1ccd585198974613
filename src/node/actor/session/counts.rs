//! Counters and log lines of a session.

use std::sync::atomic::Ordering;

use lyncpin_core::attempts::Repeats;
use lyncpin_core::session::Session;
use lyncpin_core::session::effect::{EndReason, Note};
use lyncpin_core::session::input::Input;
use lyncpin_cti::LinkFailed;
use lyncpin_protocol::csta::{Outcome, Service};
use tracing::{debug, error, info, warn};

use super::SessionActor;
use crate::actor::node::refusals::{Attempt, RefusedPhone};
use crate::trace::masked;

impl SessionActor {
    /// Updates the node's calls.
    pub(super) fn count_calls(&mut self) {
        let Session { calls, pbx_call_ids, .. } = &self.session;
        let ids = calls.0.keys().map(|id| pbx_call_ids.get(id).unwrap_or(id).as_str());
        self.node.calls.replace(&mut self.calls, ids);
    }

    /// Updates the node's list of refused phones. Only a new refusal is logged, not each retry.
    pub(super) fn follow_refusal(&mut self) {
        let refused = RefusedPhone::of(&self.session);
        if refused.as_ref() == self.refused_phone.as_deref() {
            return;
        }
        if let Some(RefusedPhone { user, device, cause, .. }) = &refused {
            let (device, reason) = (masked(device), Note::MonitorFailed.name());
            warn!(session = %self.session.id, %user, device, reason, "the user's phone {cause}");
            self.node.record_refused_phone(&self.session, cause);
        }
        self.refused_phone = refused.map(|phone| self.node.refused_phones.add(phone));
    }

    pub(super) fn count(&mut self, input: &Input) {
        match input {
            Input::PbxEvent { .. } => {
                self.node.counters.events.fetch_add(1, Ordering::Relaxed);
            }
            Input::Completed { request_id, result } => {
                // Only services of the client are counted, not the session's own monitors and snapshots.
                if let Some(pending) =
                    self.session.pending_commands.iter().find(|pending| pending.request_id == *request_id)
                {
                    self.node.counters.count_service(pending.service.name(), outcome_name(result));
                    if let Some(link) = self.node.links.by_name(&self.session.link) {
                        link.services.count(pending.service.name(), result);
                    }
                    if matches!(pending.service, Service::MakeCall { .. }) {
                        self.count_attempt(result);
                    }
                }
            }
            Input::Response { message } => self.count_answer(message.status().unwrap_or_default()),
            Input::Undeliverable { .. } => self.count_undeliverable(),
            _ => {}
        }
    }

    fn count_attempt(&self, result: &Result<Outcome, LinkFailed>) {
        let attempts = &self.node.refusals.attempts;
        let call = Attempt::Call { link: self.session.link.clone() };
        let person = &self.session.appearance.sip;
        let cause = match result {
            Ok(Outcome::Failed(failure)) => failure.value().unwrap_or(failure.group()),
            Ok(_) => return attempts.succeeded(&call, person),
            Err(LinkFailed::TimedOut) => "no answer",
            // The status shows a link that is down.
            Err(LinkFailed::NotSent | LinkFailed::Lost) => return,
        };
        attempts.failed(call, person, cause, Repeats::Count, self.node.clock.now());
    }

    pub(super) fn note(&mut self, note: &Note) {
        if let Note::CommandFailed { service, error } = note {
            return self.node.record_failed_service(&self.session, service, error);
        }
        if let Note::SignedOut { phone, began } = note {
            return self.node.record_session_end(phone, *began, EndReason::SignedOut);
        }
        let name = note.name();
        if let Note::RefusedHere { service } = note {
            return self.node.counters.count_service(service, name);
        }
        self.node.counters.count("session", name);
        if let Note::NotTrusted { status } = note {
            let (person, cause) = (&self.session.appearance.sip, format!("status {status}"));
            self.node.refusals.attempts.failed(
                self.event_attempt(),
                person,
                &cause,
                Repeats::Count,
                self.node.clock.now(),
            );
        }
        match note {
            Note::NotTrusted { status } => error!(
                session = %self.session.id,
                status,
                "the front end does not trust this gateway: check that its host is a trusted application and its certificate name matches"
            ),
            Note::MonitorFailed if self.refused_phone.is_some() => {}
            Note::MonitorFailed | Note::SnapshotFailed | Note::OutboxOverflow => {
                let device = masked(&self.session.appearance.device);
                warn!(session = %self.session.id, device, reason = name);
            }
            Note::AnswersNoEvents => {
                let agent = self.session.client.as_ref().map(|client| client.dialog.user_agent.as_str());
                info!(session = %self.session.id, agent, "no answer to events; from now on each is sent at once");
            }
            Note::Resolved { service, resolution } => {
                info!(session = %self.session.id, service, verdict = resolution, "a command whose answer was lost is answered");
            }
            _ => debug!(session = %self.session.id, reason = name),
        }
    }
}

/// Stable name in the counters.
fn outcome_name(result: &Result<Outcome, LinkFailed>) -> &'static str {
    match result {
        Ok(Outcome::Failed(_)) => "refused",
        Ok(_) => "ok",
        Err(LinkFailed::NotSent) => "not_sent",
        Err(LinkFailed::Lost) => "lost",
        Err(LinkFailed::TimedOut) => "timed_out",
    }
}
