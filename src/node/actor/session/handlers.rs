//! The messages a session actor handles.

use actix::{ActorContext, Context, Handler, ResponseFuture};
use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::session::effect::NextHop;
use lyncpin_core::session::input::{FlowId, Input};
use tokio::sync::oneshot;
use tracing::info;

use super::SessionActor;
use super::mail::Mail;
use crate::actor::messages::{FromLink, Prioritise, SessionNotice, StopForSwitchover, StopOutcome};
use crate::actor::node::hops::DeliveryStatus;
use crate::actor::node::phone_links;
use crate::actor::node::refusals::Attempt;
use crate::actor::node::session_handle::Inbound;
use crate::actor::{router, user_profile};
use crate::supervision::child::SupervisorCommand;
use crate::trace::masked;

impl Handler<SessionNotice> for SessionActor {
    type Result = ();

    fn handle(&mut self, notice: SessionNotice, ctx: &mut Self::Context) {
        self.receive(Mail::Notice(notice), ctx);
    }
}

impl SessionActor {
    pub(super) fn on_notice(&mut self, notice: SessionNotice, ctx: &mut Context<Self>) {
        match notice {
            SessionNotice::End(reason) => self.step(Input::Retire { why: reason }, ctx),
            SessionNotice::BindAgain { link } if *link == *self.session.link => self.bind(ctx),
            SessionNotice::LeaveLink { link } if *link == *self.session.link => self.is_move_due = true,
            SessionNotice::BindAgain { .. } | SessionNotice::LeaveLink { .. } => {}
            SessionNotice::PhoneChosen => self.phone_chosen(ctx),
            SessionNotice::FlowClosed { flow, is_broken } => self.flow_closed(flow, is_broken, ctx),
            SessionNotice::Command { command, arrived, reply } => self.on_command(command, arrived, reply, ctx),
            SessionNotice::Assign(assignment) => self.step(Input::Assign(assignment), ctx),
            SessionNotice::ReadSettings => self.step(Input::ReadSettings, ctx),
        }
    }
}

impl Handler<Inbound> for SessionActor {
    type Result = ();

    fn handle(&mut self, inbound: Inbound, ctx: &mut Self::Context) {
        self.receive(Mail::Sip(inbound), ctx);
    }
}

impl SessionActor {
    pub(super) fn on_sip(&mut self, mut inbound: Inbound, ctx: &mut Context<Self>) {
        let Some(mut message) = inbound.message.take() else { return };
        self.node.takeovers.outages.lock().expire(&mut message);
        let is_request = message.method().is_some();

        // If the message has waited for a restart of this session, its flow may have closed meanwhile.
        let mut flow = inbound.flow;
        if flow != self.last_flows.received() {
            flow = self.node.flows.if_open(flow);
        }

        let Some(client) = self.session.client.as_ref().filter(|client| client.dialog.owns(&message)) else {
            if is_request {
                router::answer_481(&self.node, flow, &message);
            }
            return;
        };
        let next_attempt = client.dialog.is_given_up_by(&message).then(|| message.clone());
        if is_request && flow != FlowId::GONE {
            // Requests only: an answer may arrive over a connection that the dialog no longer uses.
            self.received_over(flow);
        }

        let input = if is_request { Input::Request { flow, message } } else { Input::Response { message } };
        self.postpone_outage_report();
        self.step(input, ctx);
        self.hurry_if_user_waits();
        if let Some(invite) = next_attempt {
            // The INVITE has ended this session. Now it begins another one.
            router::send_to(&self.node, &self.session.id, flow, invite);
        }
    }

    /// Moves this session's phone to the front of the link's queue if a request waits. A sign-in keeps its place.
    pub(super) fn hurry_if_user_waits(&self) {
        if self.session.waiting.is_empty() || !self.session.wants_monitor() {
            return;
        }
        if let Some(mail) = &self.table {
            // Err: the link's mailbox is full. The session recovers in its turn.
            let _ = mail.hurry.try_send(Prioritise { session: self.session.id.clone() });
        }
    }
}

impl Handler<DeliveryStatus> for SessionActor {
    type Result = ();

    fn handle(&mut self, status: DeliveryStatus, ctx: &mut Self::Context) {
        self.receive(Mail::Delivery(status), ctx);
    }
}

impl Handler<StopForSwitchover> for SessionActor {
    type Result = ResponseFuture<StopOutcome>;

    fn handle(&mut self, stop: StopForSwitchover, ctx: &mut Self::Context) -> Self::Result {
        let (reply, outcome) = oneshot::channel();
        self.receive(Mail::Switchover(stop, reply), ctx);
        // Err: the actor has exited.
        Box::pin(async { outcome.await.unwrap_or(StopOutcome::Gone) })
    }
}

impl SessionActor {
    pub(super) fn stop_for_switchover(&mut self, at_once: bool, ctx: &mut Context<Self>) -> StopOutcome {
        let awaits_outcome = self.session.pending_commands.iter().any(|pending| !pending.is_unresolved);
        if (awaits_outcome || self.waits_for_named_server()) && !at_once {
            return StopOutcome::Busy;
        }
        self.is_over = true;
        self.node.routes.leave(&self.session);
        self.unbind();
        ctx.stop();
        StopOutcome::At { version: self.version }
    }
}

impl Handler<FromLink> for SessionActor {
    type Result = ();

    fn handle(&mut self, message: FromLink, ctx: &mut Self::Context) {
        let input = match message {
            FromLink::Up { .. } => {
                let features = self.node.links.by_name(&self.session.link).and_then(|entry| entry.features());
                Input::LinkUp { features }
            }
            FromLink::Down => Input::LinkDown,
            FromLink::Completed { request_id, result } => Input::Completed { request_id, result },
            FromLink::Event(event) => Input::PbxEvent { event },
            FromLink::Missed => Input::Missed,
        };
        self.receive(Mail::FromLink(input), ctx);
    }
}

impl Handler<SupervisorCommand> for SessionActor {
    type Result = ();

    fn handle(&mut self, command: SupervisorCommand, ctx: &mut Self::Context) {
        match command {
            SupervisorCommand::Stop => self.receive(Mail::Stop, ctx),
            SupervisorCommand::Probe(_) => {}
        }
    }
}

// The user of a session has chosen another phone.

impl SessionActor {
    fn phone_chosen(&mut self, ctx: &mut Context<Self>) {
        if let Some((appearance, link)) = self.chosen_phone() {
            self.step(Input::Chosen { appearance: Box::new(appearance), link }, ctx);
        }
    }

    /// The chosen phone and a link to it. `None`: the session controls it already, or may not.
    fn chosen_phone(&self) -> Option<(Appearance, String)> {
        let present = &self.session.appearance;
        let choice = user_profile::choice(&self.node.records, &present.sip)?;
        let appearance = self.node.session_config.load().user_index.entry_of(&present.sip, &choice)?;
        if appearance == *present {
            return None;
        }
        let link = if appearance.system == present.system {
            self.session.link.clone()
        } else {
            phone_links::link_of(&self.node, &appearance)?.name.clone()
        };
        Some((appearance, link))
    }

    pub(super) fn phone_changed(&mut self, previous: &Appearance, former_link: &str, ctx: &mut Context<Self>) {
        let Appearance { sip, device, .. } = &self.session.appearance;
        info!(
            session = %self.session.id, user = %sip, device = %masked(device), link = %self.session.link,
            "the user has chosen another phone"
        );
        self.node.counters.count("session", "phone_chosen");
        self.node.tap.meets(&self.session.id, sip, device);
        self.node.routes.phone_changed(&self.session, previous);
        if self.session.link != former_link {
            self.unbind();
            self.bind(ctx);
        } else {
            self.note_link_in_use();
        }
    }
}

// Reports to the node whether a session's requests reach its front end.

impl SessionActor {
    /// `None`: it is a watch.
    fn front_end(&self) -> Option<NextHop> {
        Some(
            self.session.client.as_ref()?.dialog.next_hop(true, self.node.session_config.load().via_transport == "TLS"),
        )
    }

    pub(super) fn event_attempt(&self) -> Attempt {
        Attempt::Event { front_end: self.front_end().map(|hop| hop.host).unwrap_or_default() }
    }

    /// In a failover test, the next keep-alive is due at once. It takes the way of an event. So does that of a page of
    /// 0.9.0, which ends the session if that node has stopped.
    pub(super) fn test_front_end_if_wanted(&mut self) {
        let (now, is_lync) = (self.now(), self.session.is_lync());
        let is_secure = self.node.session_config.load().via_transport == "TLS";
        let Some(client) = self.session.client.as_mut().filter(|client| client.keepalive_at.is_some()) else { return };
        self.is_tester = is_lync && self.node.hops.front_ends.add_tester(|| client.dialog.next_hop(true, is_secure));
        if self.is_tester || !is_lync {
            client.hasten_keepalive(now);
        }
    }

    /// A client without a front end may simply have been switched off.
    pub(super) fn count_undeliverable(&mut self) {
        if self.session.is_lync() && self.session.client.iter().any(|client| !client.dialog.routes.is_empty()) {
            self.unreached = self.front_end().map(|hop| self.node.hops.front_ends.report_unreached(hop));
        }
    }

    pub(super) fn count_answer(&mut self, status: u16) {
        self.unreached = None;
        if status >= 200
            && std::mem::take(&mut self.is_tester)
            && let Some(hop) = self.front_end()
        {
            self.node.hops.front_ends.record_answer(&hop, status);
        }
        let attempts = &self.node.refusals.attempts;
        if status == 200 && attempts.has_refused_events() {
            attempts.clear(&self.event_attempt());
        }
    }
}
