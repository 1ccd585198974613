//! Moves a running session to another link of its phone system.
//!
//! The former link may still be up, and its messages carry no sender. So the session drops every message of a link until
//! the former one has confirmed that it sends no more, and binds to the new one only then.

use actix::{AsyncContext, Context, WrapFuture};
use lyncpin_proto::csta::{Event, EventBody, Outcome, Service};
use lyncpin_proto::machine::input::Input;
use lyncpin_proto::machine::server_choice::Seeker;
use lyncpin_proto::machine::session::{Session, outdate_message_lamp};
use tracing::debug;

use super::SessionActor;
use crate::actor::messages::{SessionNotice, Unbind};
use crate::actor::node::links::LinkEntry;
use crate::actor::node::phone_links;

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
            let device = self.node.rules.load().device_id(&self.session.appearance);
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
                Input::Settled { result: Ok(Outcome::Failed(_)), .. }
                | Input::PbxEvent { event: Event { body: EventBody::OutOfService { .. }, .. } } => {
                    self.is_move_due = true;
                    self.move_if_due(ctx);
                }
                // The phone may have had calls at another server, which this one has not reported.
                Input::PbxEvent { event: Event { body: EventBody::BackInService { .. }, .. } } => {
                    self.inputs.push_back(Input::Missed);
                }
                _ => {}
            }
        }
        if !self.is_between_links() {
            self.step(input, ctx);
        }
    }

    /// Returns whether the session has moved. It first waits for the results of its client's services, which only the
    /// present link can deliver.
    pub(super) fn move_if_due(&mut self, ctx: &mut Context<Self>) -> bool {
        if !self.is_move_due || self.session.asked.iter().any(|pending| !pending.is_unsettled) {
            return false;
        }
        self.is_move_due = false;
        let (phone, present) = (&self.session.appearance, &self.session.link);
        let Some(other) = phone_links::replacement(&self.node, phone, present, Seeker::Running) else { return false };

        // Commands wait for the new link, as they do after a lost one. The record gets its name with the next step.
        // A MonitorStart waits already, and would be granted at once without a link.
        let awaits_monitor = self.session.waiting.iter().any(|one| matches!(one.service, Service::MonitorStart { .. }));
        if !awaits_monitor && self.node.links.by_name(present).is_some_and(|link| !link.is_given_up()) {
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
        true
    }
}
