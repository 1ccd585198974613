//! Passes the commands of pages to a watch, and its answers to their senders.

use actix::Context;
use lyncpin_core::session::command::{Command, CommandId, CommandResult};
use lyncpin_core::session::input::Input;
use lyncpin_protocol::id::Timestamp;
use tokio::sync::mpsc;

use super::SessionActor;
use super::mail::Mail;
use crate::actor::messages::SessionNotice;

impl SessionActor {
    pub(super) fn on_command(
        &mut self,
        mut command: Box<Command>,
        arrived: Timestamp,
        reply: mpsc::Sender<CommandResult>,
        ctx: &mut Context<Self>,
    ) {
        if self.node.takeovers.outages.lock().has_expired(arrived) {
            command.deadline = arrived;
        }
        if !self.session.knows(command.id) && self.move_to_named_server(&mut command, ctx) {
            // The session must first learn that it has left its link.
            return self.mail.push_front(Mail::Notice(SessionNotice::Command { command, arrived, reply }));
        }
        self.senders.retain(|(_, other)| !other.is_closed());
        self.senders.push((command.id, reply));
        self.postpone_outage_report();
        self.step(Input::Command(command), ctx);
        self.hurry_if_user_waits();
    }

    pub(super) fn answer_command(&mut self, id: CommandId, result: &CommandResult) {
        for (_, reply) in self.senders.extract_if(.., |(other, _)| *other == id) {
            // Err: the sender no longer waits.
            let _ = reply.try_send(result.clone());
        }
        self.senders.shrink_to_fit();
    }
}
