//! Moves a running session to another link of its phone system.
//!
//! The former link may still be up, and its messages carry no sender. So the session drops every message of a link until
//! the former one has confirmed that it sends no more, and binds to the new one only then.

use std::sync::Arc;

use actix::{AsyncContext, Context, WrapFuture};
use lyncpin_core::failover::server_choice::Requester;
use lyncpin_core::session::command::Command;
use lyncpin_core::session::input::Input;
use lyncpin_core::session::{Session, outdate_message_lamp};
use lyncpin_protocol::csta::{Event, EventBody, Failure, Outcome, Service};
use lyncpin_protocol::id::Timestamp;
use tracing::debug;

use super::SessionActor;
use crate::actor::messages::{SessionNotice, Unbind};
use crate::actor::node::links::LinkEntry;
use crate::actor::node::phone_links;

/// Why a session keeps its link although another one may be better.
///
/// ```text
/// Free ── a command names its server ─▶ ForRequest ── it is sent or refused ─▶ ForCall ── no call, or no server ─▶ Free
/// ```
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stay {
    Free,
    ForRequest,
    /// The session may have the call before its link reports it.
    ForCall,
}

pub(super) fn move_to(session: &mut Session, link: &LinkEntry) {
    debug!(session = %session.id, was = %session.link, link = %link.name, "the session moves to another link of its phone system");
    session.move_to(link.name.clone());
    session.monitor_refusal = None;
    if link.is_separate_server() {
        outdate_message_lamp(session);
    }
}

impl SessionActor {
    /// Enters the session's phone and link in the node's table, which finds the sessions that must move.
    pub(super) fn note_link_in_use(&mut self) {
        let links = &self.node.links;
        self.link_in_use = None;
        if let Some(link) = links.by_name(&self.session.link)
            && links.system_of(link).has_choice()
        {
            let device = self.node.session_config.load().device_id(&self.session.appearance);
            self.link_in_use = Some(links.system_of(link).add_session(&device, self.session.id.clone(), link.position));
        }
    }

    pub(super) fn is_between_links(&self) -> bool {
        self.link.is_none() && self.link_in_use.is_some()
    }

    /// Handles a message of the link. The client learns that a server declines its phone only if no other one is better.
    pub(super) fn on_link_input(&mut self, input: Input, ctx: &mut Context<Self>) {
        if self.link_in_use.is_some() && !self.is_between_links() {
            match &input {
                Input::Completed { request_id, result: Ok(Outcome::Failed(failure)) } => {
                    self.is_move_due = true;
                    match self.server_for_repetition(failure) {
                        Some(other) if self.session.repeat_at_next_link(*request_id) => self.change_link(&other, ctx),
                        _ => {
                            self.move_if_due(ctx);
                        }
                    }
                }
                Input::PbxEvent { event: Event { body: EventBody::OutOfService { .. }, .. } } => {
                    self.is_move_due = true;
                    if self.awaits_results() {
                        self.withheld_outage = Some(Box::new(input));
                        return;
                    }
                    self.move_if_due(ctx);
                }
                // The phone may have had calls at another server, which this one has not reported.
                Input::PbxEvent { event: Event { body: EventBody::BackInService { .. }, .. } } => {
                    self.inputs.push_back(Input::Missed);
                    if self.withheld_outage.take().is_some() {
                        return;
                    }
                }
                Input::LinkDown => self.withheld_outage = None,
                _ => {}
            }
        }
        if !self.is_between_links() {
            self.step(input, ctx);
        }
    }

    fn awaits_results(&self) -> bool {
        self.session.pending_commands.iter().any(|pending| !pending.is_unresolved)
    }

    fn better_link(&self) -> Option<Arc<LinkEntry>> {
        phone_links::replacement(&self.node, &self.session.appearance, &self.session.link, Requester::Running).cloned()
    }

    /// The link that gets a refused command. With these failures, a separate server has not rung the phone or changed a
    /// setting, because it is shutting down or the phone has left it.
    fn server_for_repetition(&self, failure: &Failure) -> Option<Arc<LinkEntry>> {
        let failures = [Failure::resource_out_of_service(), Failure::calling_device_out_of_service()];
        let may_repeat = self.stay == Stay::Free && failures.contains(failure);
        self.better_link().filter(|other| other.is_separate_server() && may_repeat)
    }

    /// Returns whether the session has moved, or has a new input because it stays. It first waits for the results of its
    /// client's services, which only the present link can deliver.
    pub(super) fn move_if_due(&mut self, ctx: &mut Context<Self>) -> bool {
        self.review_stay();
        self.is_move_due |= self.is_user_waiting_at_lost_server();
        if !self.is_move_due || self.stay != Stay::Free || self.awaits_results() {
            return false;
        }
        self.is_move_due = false;
        if let Some(other) = self.better_link() {
            self.change_link(&other, ctx);
        } else if let Some(outage) = self.withheld_outage.take() {
            self.inputs.push_back(*outage);
        } else {
            return false;
        }
        true
    }

    /// Returns whether the session has moved to the server that a command names. If it cannot move, the command expires,
    /// so that no other server gets it.
    pub(super) fn move_to_named_server(&mut self, command: &mut Command, ctx: &mut Context<Self>) -> bool {
        let Some(name) = command.server.as_deref() else { return false };
        let Session { link, appearance, calls, pending_commands, waiting, .. } = &self.session;
        if name == link.as_str() {
            self.stay = Stay::ForRequest;
            return false;
        }

        let mut services =
            pending_commands.iter().map(|one| &one.service).chain(waiting.iter().map(|one| &one.service));
        let is_idle = calls.is_empty() && !services.any(Service::changes_world);
        let named = self.node.links.of_system(&appearance.system).find(|link| link.name == name).cloned();
        let Some(named) = named.filter(|link| is_idle && link.has_current_callers()) else {
            command.deadline = Timestamp(0);
            return false;
        };
        self.change_link(&named, ctx);
        true
    }

    fn is_user_waiting_at_lost_server(&self) -> bool {
        let is_lost = |link: &Arc<LinkEntry>| link.is_separate_server() && link.is_given_up();
        !self.session.waiting.is_empty() && self.node.links.by_name(&self.session.link).is_some_and(is_lost)
    }

    pub(super) fn waits_for_named_server(&self) -> bool {
        self.stay == Stay::ForRequest && !self.session.waiting.is_empty()
    }

    fn review_stay(&mut self) {
        if self.stay == Stay::Free || self.waits_for_named_server() {
            return;
        }
        let has_call = !self.session.calls.is_empty() || !self.session.pending_commands.is_empty();
        let has_server = self.node.links.by_name(&self.session.link).is_some_and(|link| link.has_current_callers());
        self.stay = if has_call && has_server { Stay::ForCall } else { Stay::Free };
    }

    fn change_link(&mut self, other: &LinkEntry, ctx: &mut Context<Self>) {
        self.is_move_due = false;
        self.withheld_outage = None;
        // Commands wait for the new link, as they do after a lost one. The record gets its name with the next step.
        // A MonitorStart waits already, and would be granted at once without a link.
        let awaits_monitor = self.session.waiting.iter().any(|one| matches!(one.service, Service::MonitorStart { .. }));
        if !awaits_monitor && self.node.links.by_name(&self.session.link).is_some_and(|link| !link.is_given_up()) {
            self.inputs.push_back(Input::LinkDown);
        }
        move_to(&mut self.session, other);
        self.table = None;
        let unbound = self.link.take().map(|link| link.unbind.send(Unbind { session: self.session.id.clone() }));
        let (own_address, link) = (ctx.address(), other.name.as_str().into());
        let binding = async move {
            if let Some(unbound) = unbound {
                // Err: the link's actor has exited.
                let _ = unbound.await;
            }
            own_address.do_send(SessionNotice::BindAgain { link });
        };
        ctx.spawn(binding.into_actor(self));
    }
}
