//! The messages a link actor handles.

use std::time::Duration;

use actix::prelude::*;
use lyncpin_core::alert::AlertKind;
use lyncpin_core::link::{DownReason, Input, InvokeId, LinkState};
use lyncpin_cti::centre::CentreRequest;
use lyncpin_cti::{LinkFailed, Output, RequestId};
use lyncpin_protocol::csta::{Failure, MonitorObject, Outcome, Service};
use lyncpin_protocol::id::SessionId;

use super::LinkActor;
use super::connection::{Arrived, Ended, Opened};
use super::phones::MonitorReason;
use crate::actor::messages::{
    Announce, Bind, EndStandby, Follow, FromLink, HasCalls, Invoke, Lease, PHONE_TEST, Phone, Prepare, Prioritise,
    Purpose, QueryPhones, QuerySessions, Recovered, Release, Synchronise, ToCentre, Unbind,
};
use crate::actor::node::link_status::{DrainLink, LinkStatus, QueryStatus, StartLink};
use crate::actor::node::links::LinkMail;
use crate::supervision::child::SupervisorCommand;

/// A reachable PBX answers within this time. The other node does not take over earlier.
const LAST_ANSWERS_MS: u64 = 25;

impl LinkActor {
    pub fn mail(addr: &Addr<Self>) -> LinkMail {
        LinkMail {
            bind: addr.clone().recipient(),
            prepare: addr.clone().recipient(),
            unbind: addr.clone().recipient(),
            invoke: addr.clone().recipient(),
            recovered: addr.clone().recipient(),
            has_calls: addr.clone().recipient(),
            status: addr.clone().recipient(),
            lease: addr.clone().recipient(),
            centre: addr.clone().recipient(),
        }
    }

    /// Whether the table takes requests of this session. Otherwise the session has sent them before the link was lost.
    fn is_up_for(&self, session: &SessionId) -> bool {
        self.machine.state() == LinkState::Up && self.sessions.is_notified_up(session)
    }

    fn subscribe(
        &mut self,
        session: &SessionId,
        request_id: RequestId,
        object: &MonitorObject,
        reason: MonitorReason,
        known_calls: &[String],
    ) {
        let result = match object {
            _ if !self.is_up_for(session) => Err(LinkFailed::NotSent),
            MonitorObject::Call(_) => Ok(Outcome::Failed(Failure::invalid_monitor_object())),
            MonitorObject::Device(device) => {
                let has_calls = self.sessions.of_mut(session).is_some_and(|bound| bound.has_calls);
                self.sessions.remove_unsubscribed(session);
                self.phones.replay_calls(session, device, known_calls);
                return self.phones.subscribe(session, request_id, device, reason, has_calls, self.clock.now());
            }
        };
        self.deliver(session, FromLink::Completed { request_id, result });
    }
}

impl Handler<Bind> for LinkActor {
    type Result = ();

    fn handle(&mut self, bind: Bind, ctx: &mut Self::Context) {
        let Bind { session, inbox, has_calls } = bind;
        self.sessions.bind(session.clone(), inbox, has_calls);
        self.note_calls(&session, has_calls);
        if self.machine.state() == LinkState::Up {
            self.notify_up(&session);
        } else {
            self.deliver(&session, FromLink::Down);
            if !self.phones.has_subscription(&session) {
                self.sessions.add_unsubscribed(session);
            }
        }
        self.after_step(ctx);
    }
}

impl Handler<Announce> for LinkActor {
    type Result = ();

    fn handle(&mut self, Announce { session, device }: Announce, ctx: &mut Self::Context) {
        if self.is_up_for(&session) {
            let has_calls = self.sessions.of_mut(&session).is_some_and(|bound| bound.has_calls);
            self.sessions.remove_unsubscribed(&session);
            self.phones.announce(&session, &device, has_calls, self.clock.now());
            self.after_step(ctx);
        }
    }
}

impl Handler<Unbind> for LinkActor {
    type Result = ();

    fn handle(&mut self, Unbind { session }: Unbind, ctx: &mut Self::Context) {
        // The session's requests stay open, but their results are no longer delivered.
        for pending in self.pending.values_mut() {
            if pending.session.as_ref() == Some(&session) {
                pending.request_id = None;
            }
        }
        self.stuck.remove(&session);
        self.note_calls(&session, false);
        self.sessions.unbind(&session);
        self.phones.leave(&session, self.clock.now());
        self.after_step(ctx);
    }
}

impl Handler<HasCalls> for LinkActor {
    type Result = ();

    fn handle(&mut self, HasCalls { session, has_calls }: HasCalls, ctx: &mut Self::Context) {
        if let Some(bound) = self.sessions.of_mut(&session) {
            bound.has_calls = has_calls;
            self.phones.set_has_calls(&session, has_calls, self.clock.now());
            self.note_calls(&session, has_calls);
            self.after_step(ctx);
        }
    }
}

impl Handler<Prioritise> for LinkActor {
    type Result = ();

    fn handle(&mut self, Prioritise { session }: Prioritise, ctx: &mut Self::Context) {
        if self.machine.state() == LinkState::Up {
            self.notify_up(&session);
            self.phones.hurry(&session, self.clock.now());
        } else if let Some(bound) = self.sessions.of_mut(&session) {
            bound.is_awaited = true;
            if !bound.is_notified_up {
                // The link was lost again before this session's turn.
                self.deliver(&session, FromLink::Down);
            }
        }
        self.after_step(ctx);
    }
}

impl Handler<Recovered> for LinkActor {
    type Result = ();

    fn handle(&mut self, Recovered { session }: Recovered, ctx: &mut Self::Context) {
        if self.is_up_for(&session) {
            self.sessions.remove_unsubscribed(&session);
        }
        self.phones.recovered(&session, self.clock.now());
        self.after_step(ctx);
    }
}

impl Handler<Invoke> for LinkActor {
    type Result = ();

    fn handle(&mut self, invoke: Invoke, ctx: &mut Self::Context) {
        let Invoke { session, request_id, service, deadline_ms } = invoke;
        if !self.sessions.is_bound(&session) {
            return tracing::debug!(link = %self.config.name, %session, "service of an unbound session dropped");
        }
        let now = self.clock.now();
        match service {
            Service::MonitorStart { object, .. } => {
                let reason = if session.as_str() == PHONE_TEST { MonitorReason::Test } else { MonitorReason::SignIn };
                self.subscribe(&session, request_id, &object, reason, &[]);
            }
            Service::MonitorStop { xref } => {
                self.phones.unsubscribe(&session, &xref, now);
                self.deliver(&session, FromLink::Completed { request_id, result: Ok(Outcome::MonitorStop) });
            }
            service => {
                // A missing monitor goes first, so that it reports what the service does.
                self.phones.hurry(&session, now);
                self.send_queued(ctx);
                let request = self.phones.pass(session, request_id, service, now);
                self.send_request(request, None, deadline_ms, ctx);
            }
        }
        self.after_step(ctx);
    }
}

impl Handler<Synchronise> for LinkActor {
    type Result = ();

    fn handle(&mut self, request: Synchronise, ctx: &mut Self::Context) {
        if let Service::MonitorStart { object, .. } = &request.service {
            let reason = if request.is_sign_in { MonitorReason::SignIn } else { MonitorReason::Recovery };
            self.subscribe(&request.session, request.request_id, object, reason, &request.known_calls);
        } else if self.is_up_for(&request.session) {
            self.phones.query(request);
        } else {
            self.deliver(
                &request.session,
                FromLink::Completed { request_id: request.request_id, result: Err(LinkFailed::NotSent) },
            );
        }
        self.after_step(ctx);
    }
}

impl Handler<QueryPhones> for LinkActor {
    type Result = MessageResult<QueryPhones>;

    fn handle(&mut self, QueryPhones(devices): QueryPhones, _: &mut Self::Context) -> Self::Result {
        MessageResult(devices.iter().map(|device| self.phones.state(device)).collect())
    }
}

impl Handler<QuerySessions> for LinkActor {
    type Result = MessageResult<QuerySessions>;

    fn handle(&mut self, _: QuerySessions, _: &mut Self::Context) -> Self::Result {
        MessageResult(self.sessions.in_order(|_, _| true))
    }
}

impl Handler<Release> for LinkActor {
    type Result = MessageResult<Release>;

    fn handle(&mut self, Release { device }: Release, _: &mut Self::Context) -> Self::Result {
        MessageResult(self.phones.release(&device))
    }
}

impl Handler<EndStandby> for LinkActor {
    type Result = ();

    fn handle(&mut self, _: EndStandby, ctx: &mut Self::Context) {
        self.phones.end_standby(self.clock.now());
        self.end_faults(|fault, _| fault.is(AlertKind::StandbyMonitors));
        self.after_step(ctx);
    }
}

impl Handler<Prepare> for LinkActor {
    type Result = ();

    fn handle(&mut self, Prepare { session, device, pending }: Prepare, ctx: &mut Self::Context) {
        let phones = vec![Phone { session, link: 0, hash: 0, device: device.into(), call: None, is_declined: false }];
        Handler::handle(self, Follow { purpose: Purpose::Switchover, phones, pending: Some(pending) }, ctx);
    }
}

impl Handler<Follow> for LinkActor {
    type Result = ();

    fn handle(&mut self, Follow { purpose, phones, mut pending }: Follow, ctx: &mut Self::Context) {
        // So few sessions start at once and ask for themselves. Waiting for the table would only delay them.
        let are_few = purpose == Purpose::Takeover && pending.is_some() && phones.len() <= self.config.recovery_window;
        if !self.may_follow_unasked() || are_few {
            return;
        }
        if self.machine.state() != LinkState::Up {
            // Dropping the sender ends the caller's wait for this link.
            pending = None;
        }

        let features = self.entry.as_ref().and_then(|entry| entry.features());
        self.phones.set_features(features.as_deref());
        let now = self.clock.now();
        for phone in phones {
            if !self.sessions.is_bound(&phone.session) {
                self.phones.expect(phone, purpose, pending.clone(), now);
            }
        }
        self.after_step(ctx);
    }
}

impl Handler<Lease> for LinkActor {
    type Result = ();

    fn handle(&mut self, lease: Lease, ctx: &mut Self::Context) {
        match lease {
            Lease::Found => self.on_lease_found(ctx),
            Lease::Over => self.on_lease_lost(ctx),
        }
    }
}

impl LinkActor {
    fn on_lease_found(&mut self, ctx: &mut Context<Self>) {
        if self.machine.last_down_reason() == Some(&DownReason::CutOff) && self.machine.next_try().is_some() {
            // This node has closed the connection itself, so the PBX needs no back-off.
            self.step(Input::Start, ctx);
        }
        self.after_step(ctx);
    }

    /// A service that the PBX has not answered may still be on its way there. If it arrived after the other node
    /// has taken over, the PBX would execute a command that no node expects. So the connection is closed, and the
    /// kernel discards its unsent bytes.
    fn on_lease_lost(&self, ctx: &mut Context<Self>) {
        let generation = self.machine.generation();
        let mut open: Vec<InvokeId> = Vec::new();
        for (invoke_id, pending) in &self.pending {
            // A standby's requests are harmless, and it is about to need its monitors.
            if pending.session.is_some() {
                open.push(*invoke_id);
            }
        }

        ctx.run_later(Duration::from_millis(LAST_ANSWERS_MS), move |link, ctx| {
            if (link.may_act)() {
                return;
            }
            if open.iter().any(|invoke_id| link.pending.contains_key(invoke_id)) {
                link.step(Input::Closed { generation, reason: DownReason::CutOff }, ctx);
            }
            link.queued.set(false);
        });
    }
}

impl Handler<ToCentre> for LinkActor {
    type Result = ();

    fn handle(&mut self, ToCentre(request): ToCentre, ctx: &mut Self::Context) {
        if matches!(request, CentreRequest::SetStatus { .. }) && !self.may_command() {
            // Another node may already look after this person.
            return;
        }
        let mut outputs = self.driver.send_to_centre(request, self.clock.now());
        if !self.can_write() {
            outputs.retain(|output| matches!(output, Output::Centre(_)));
        }
        self.driven(Ok(outputs), ctx);
        self.after_step(ctx);
    }
}

impl Handler<QueryStatus> for LinkActor {
    type Result = LinkStatus;

    fn handle(&mut self, _: QueryStatus, _: &mut Self::Context) -> LinkStatus {
        let now = self.clock.now();
        LinkStatus {
            name: self.config.name.clone(),
            address: self.config.address_shown(),
            state: self.machine.state().name(),
            is_silent: self.machine.is_overdue(now),
            generation: self.machine.generation(),
            last_error: self.last_error(),
            remedy: self.machine.last_down_reason().map(DownReason::remedy),
            advice: self.advice,
            next_try_in_ms: self.machine.next_try().map(|next_try| next_try.ms_from(now)),
            sessions: self.sessions.len(),
            monitors: self.phones.monitors(),
            recovering: if self.has_served { self.unmonitored() } else { 0 },
            waiting: self.sessions.to_notify.len(),
            outstanding: self.machine.outstanding(),
            heartbeat_rtt_ms: self.machine.heartbeat_rtt_ms(),
            stray_events: self.stray_events,
            missed_events: self.missed_events,
            unreadable: self.last_unreadable.as_deref().map(str::to_owned),
        }
    }
}

impl Handler<DrainLink> for LinkActor {
    type Result = ();

    fn handle(&mut self, _: DrainLink, ctx: &mut Self::Context) {
        self.step(Input::Drain, ctx);
    }
}

impl Handler<StartLink> for LinkActor {
    type Result = ();

    fn handle(&mut self, _: StartLink, ctx: &mut Self::Context) {
        self.step(Input::Start, ctx);
    }
}

impl Handler<Opened> for LinkActor {
    type Result = ();

    fn handle(&mut self, Opened { generation }: Opened, ctx: &mut Self::Context) {
        self.step(Input::Connected { generation }, ctx);
    }
}

impl Handler<Arrived> for LinkActor {
    type Result = ();

    fn handle(&mut self, Arrived { generation, bytes }: Arrived, ctx: &mut Self::Context) {
        self.arrived(generation, &bytes, ctx);
    }
}

impl Handler<Ended> for LinkActor {
    type Result = ();

    fn handle(&mut self, Ended { generation, reason }: Ended, ctx: &mut Self::Context) {
        self.step(Input::Closed { generation, reason }, ctx);
    }
}

impl Handler<SupervisorCommand> for LinkActor {
    type Result = ();

    fn handle(&mut self, command: SupervisorCommand, ctx: &mut Self::Context) {
        match command {
            SupervisorCommand::Stop => ctx.stop(),
            SupervisorCommand::Probe(_) => {}
        }
    }
}
