//! Services at the phone system: who has asked for each, and what its answer changes.

use std::sync::Arc;

use actix::prelude::*;
use lyncpin_config::PhoneSystem;
use lyncpin_core::link::{Input, InvokeId, LinkState, ServiceKind};
use lyncpin_cti::{LinkFailed, RequestId, dmcc};
use lyncpin_protocol::csta::{Outcome, Service};
use lyncpin_protocol::id::{SessionId, Timestamp};

use super::pace::Sent;
use super::phones::{Priority, Receipt, Request};
use super::{FLUSH_MS, LinkActor, outputs};
use crate::actor::messages::{Bind, FromLink, Invoke, Recovered};
use crate::actor::node::links::{LinkEntry, LinkMail};

/// Timed-out MonitorStarts whose answers are still read. Each keeps one of a CSTA connection's 9,998 invoke ids.
const LATE_MONITORS_MAX: usize = 1_024;

pub(super) type OnSent = Box<dyn Fn(InvokeId, &SessionId) + Send>;

/// An open [`Request`].
pub(super) struct Pending {
    /// `None` after it has been sent.
    pub service: Option<Service>,
    /// A service for a session needs the lease.
    pub session: Option<SessionId>,
    /// `None`: no session waits for the result.
    pub request_id: Option<RequestId>,
    receipt: Option<Receipt>,
    paced: Option<Sent>,
    subject: Subject,
    is_routine: bool,
}

/// The services whose failures the link reports.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Subject {
    Monitor,
    Snapshot,
    Call,
    Other,
}

impl LinkActor {
    /// `on_sent` is called for each service of a session that the driver accepts. The simulator's checks need the
    /// session, which the phone system does not see.
    pub fn on_sent(self, on_sent: OnSent) -> Self {
        Self { on_sent, ..self }
    }

    /// Sends a request now. `priority`: `None` if it has not waited in the queue. The caller must call `after_step`.
    pub(super) fn send_request(
        &mut self,
        request: Request,
        priority: Option<Priority>,
        timeout_ms: u64,
        ctx: &mut Context<Self>,
    ) {
        let Request { service, session, request_id, receipt } = request;
        self.last_invoke_id += 1;
        let invoke_id = InvokeId(self.last_invoke_id);
        let subject = match &service {
            Service::MonitorStart { .. } => Subject::Monitor,
            Service::SnapshotDevice { .. } => Subject::Snapshot,
            Service::MakeCall { .. } => Subject::Call,
            _ => Subject::Other,
        };
        if let Some(legs) = &mut self.legs {
            legs.sent(invoke_id, &service, session.as_ref(), &self.phones);
        }

        let kind = ServiceKind::of(&service);
        let paced = priority.map(|priority| self.pace.sent(invoke_id, priority, service.name(), self.clock.now()));
        let is_routine = priority.is_some_and(Priority::is_routine);
        let pending = Pending { service: Some(service), session, request_id, receipt, paced, subject, is_routine };
        self.pending.insert(invoke_id, pending);
        self.decide(Input::Request { invoke_id, kind, timeout_ms }, ctx);
    }

    /// Sends queued requests as far as the pace allows. Returns when to continue, unless an answer arrives earlier.
    pub(super) fn send_queued(&mut self, ctx: &mut Context<Self>) -> Option<Timestamp> {
        while self.machine.state() == LinkState::Up {
            let priority = self.phones.next_priority()?;
            let now = self.clock.now();
            // Half of `outstanding_max` is reserved for the users' commands.
            if priority != Priority::Command && self.pending.len() >= self.config.outstanding_max.div_ceil(2) {
                return None;
            }
            if let Some(until) = self.pace.wait_until(priority, now) {
                return Some(until);
            }
            // Without the lease, these phones may be the other node's by now.
            if !(self.may_act)() || !self.can_write() {
                return Some(now.after_ms(FLUSH_MS));
            }

            let Some(request) = self.phones.next_request(now) else { continue };
            // Only a session's own query may be dropped. The table needs a result for each of its requests.
            let has_left = request.session.as_ref().is_some_and(|session| !self.sessions.is_bound(session));
            if has_left && request.request_id.is_some() {
                continue;
            }
            self.send_request(request, Some(priority), self.config.request_timeout_ms, ctx);
        }
        None
    }

    pub(super) fn send(&mut self, invoke_id: InvokeId, now: Timestamp) -> Vec<Input> {
        let service = self.pending.get_mut(&invoke_id).and_then(|pending| pending.service.take());
        let service = match service {
            Some(service) if self.can_write() && self.may_serve(invoke_id) => service,
            _ => return vec![Input::NotTaken { invoke_id }],
        };

        let is_routine = self.pending.get(&invoke_id).is_some_and(|pending| pending.is_routine);
        let sent = match self.copies.get(&invoke_id) {
            Some(copy) => self.driver.send_copy(invoke_id, &service, &copy.extension, now),
            None if is_routine => self.driver.send_routine(invoke_id, &service, now),
            None => self.driver.send(invoke_id, &service, now),
        };
        match sent {
            Ok(outputs) => {
                if let Some(Pending { session: Some(session), .. }) = self.pending.get(&invoke_id) {
                    (self.on_sent)(invoke_id, session);
                    outputs::trace_sent(&self.tap, &self.config.name, session, service);
                }
                self.handle_outputs(outputs)
            }
            Err(error) => {
                tracing::warn!(link = %self.config.name, unsayable = %error, "service not sent");
                vec![Input::NotTaken { invoke_id }]
            }
        }
    }

    /// Abandons a service that has timed out. A MonitorStart stays open, because only its answer shows which monitor
    /// must be stopped. At a contact centre it is abandoned too, because it would log the user on.
    fn give_up(&mut self, invoke_id: InvokeId, subject: Subject, now: Timestamp) {
        if subject != Subject::Monitor || self.config.address.system.facts().is_contact_centre {
            return self.driver.abandon(invoke_id, now);
        }
        if self.late_monitors.len() >= LATE_MONITORS_MAX
            && let Some(oldest) = self.late_monitors.pop_front()
        {
            self.driver.abandon(oldest, now);
        }
        self.late_monitors.push_back(invoke_id);
    }

    /// Stops a monitor that was granted after its time-out.
    pub(super) fn stop_if_late(&mut self, invoke_id: InvokeId, outcome: &Outcome) {
        let Some(at) = self.late_monitors.iter().position(|late| *late == invoke_id) else { return };
        self.late_monitors.remove(at);
        if let Outcome::MonitorStart { xref, .. } = outcome {
            self.phones.stop_stray(xref.as_str().into());
        }
    }

    pub(super) fn complete(&mut self, invoke_id: InvokeId, result: Result<Outcome, LinkFailed>, now: Timestamp) {
        let Some(pending) = self.pending.remove(&invoke_id) else { return };
        if result == Err(LinkFailed::TimedOut) {
            self.give_up(invoke_id, pending.subject, now);
        }
        if let (Some(copy), Ok(outcome)) = (self.copies.remove(&invoke_id), &result) {
            // Err: the copier's connection has ended.
            let _ = copy.reply.send(outcome.clone());
        }
        if let Some(sent) = pending.paced {
            self.pace.completed(sent, result.as_ref().is_ok_and(|outcome| !outcome.is_failure()), now);
        }
        if let Some(receipt) = pending.receipt {
            self.phones.complete(receipt, &result, now);
        }
        if let Some(session) = &pending.session {
            outputs::trace_received(&self.tap, &self.config.name, session, &result);
            self.judge(session, pending.subject, &result, now);
        }

        self.execute_notices();
        if let Some(legs) = &mut self.legs {
            legs.answered(invoke_id, result.as_ref().ok(), &self.phones, now);
        }
        if let (Some(session), Some(request_id)) = (pending.session, pending.request_id) {
            self.deliver(&session, FromLink::Completed { request_id, result });
        }
    }

    fn judge(&mut self, session: &SessionId, subject: Subject, result: &Result<Outcome, LinkFailed>, now: Timestamp) {
        match (subject, result) {
            (Subject::Monitor, _) => self.judge_monitor_start(result, now),
            (Subject::Snapshot, Ok(outcome)) => self.judge_snapshot(session, outcome, now),
            (Subject::Call, Ok(Outcome::Failed(failure))) if self.config.address.system == PhoneSystem::Dmcc => {
                if let Some(remedy) = dmcc::station_remedy(failure) {
                    tracing::warn!(link = %self.config.name, %session, %failure, "a phone cannot dial; {remedy}");
                }
            }
            _ => {}
        }
    }
}

// Requests the features of its PBX whenever a link comes up. Sessions use them to answer GetCSTAFeatures.

/// If the PBX does not answer within this time, the standard set is used.
const ANSWER_TIMEOUT_MS: u64 = 2_000;
const ID_PREFIX: &str = "features@";

/// Whether this id names a [`FeatureProbe`] instead of a session.
pub(super) fn is_probe(id: &SessionId) -> bool {
    id.as_str().starts_with(ID_PREFIX)
}

/// Binds to its link as a session does, under a name that no session has.
pub struct FeatureProbe {
    entry: Arc<LinkEntry>,
    link_handle: Arc<LinkMail>,
}

impl FeatureProbe {
    /// Creates the probe for one run of the link's actor. It ends with that run.
    pub(crate) fn new(entry: Arc<LinkEntry>, link_handle: Arc<LinkMail>) -> Self {
        Self { entry, link_handle }
    }

    fn id(&self) -> SessionId {
        SessionId::new(format!("{ID_PREFIX}{}", self.entry.name))
    }
}

impl Actor for FeatureProbe {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        // Ignores the mailbox's bound: sent once per run of the link.
        self.link_handle.bind.do_send(Bind { session: self.id(), inbox: ctx.address().recipient(), has_calls: false });
    }
}

impl Handler<FromLink> for FeatureProbe {
    type Result = ();

    fn handle(&mut self, message: FromLink, _: &mut Self::Context) {
        match message {
            FromLink::Up { .. } => {
                let service = Service::GetCstaFeatures { line: None };
                let invoke =
                    Invoke { session: self.id(), request_id: RequestId(1), service, deadline_ms: ANSWER_TIMEOUT_MS };
                // If the link's mailbox is full, the request is repeated when the link comes up again.
                let _ = self.link_handle.invoke.try_send(invoke);
                let _ = self.link_handle.recovered.try_send(Recovered { session: self.id() });
            }
            FromLink::Completed { result: Ok(Outcome::GetCstaFeatures { features }), .. } => {
                self.entry.set_features(Some(Arc::new(features)));
            }
            // Refused or unanswered: the former features, or the standard set, stay in use.
            FromLink::Completed { .. } | FromLink::Down | FromLink::Event(_) | FromLink::Missed => {}
        }
    }
}
