//! The address of a session's actor, and the flows that its dialog uses.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use actix::Recipient;
use actix::prelude::SendError;
use lyncpin_core::routing::Sequence;
use lyncpin_core::session::input::FlowId;
use lyncpin_protocol::sip::Message;

use crate::actor::messages::{SessionNotice, StopForSwitchover, StopOutcome};
use crate::actor::node::Node;

/// Messages that can wait for one session. Further ones are refused, and their senders try again.
pub const MAILBOX_MAX: usize = 64;

/// A session's actor and the number of SIP messages in its mailbox. They are counted here, because actix limits
/// a mailbox per sender and accepts one message from every new sender.
#[derive(Clone)]
pub struct SessionHandle {
    recipients: Arc<SessionMail>,
    permits: Permits,
    pub last_flows: LastFlows,
}

/// The addresses of a session's actor. New after each restart of the actor.
pub struct SessionMail {
    pub inbound: Recipient<Inbound>,
    pub notices: Recipient<SessionNotice>,
    pub stop_for_switchover: Recipient<StopForSwitchover>,
}

/// Routes a message that no actor has handled.
pub type RouteAgain = fn(&Arc<Node>, Sequence, FlowId, Box<Message>);

/// A SIP message of a session's dialog. If the actor exits before it handles the message, the message is routed
/// again: over TCP the client does not retransmit it.
#[derive(actix::Message)]
#[rtype(result = "()")]
pub struct Inbound {
    pub node: Arc<Node>,
    pub sequence: Sequence,
    pub flow: FlowId,
    /// `None`: the actor has taken it out.
    pub message: Option<Box<Message>>,
    pub permit: MailboxPermit,
    pub route_again: RouteAgain,
}

impl Drop for Inbound {
    fn drop(&mut self) {
        if let Some(message) = self.message.take() {
            (self.route_again)(&self.node, self.sequence, self.flow, message);
        }
    }
}

/// The flows that a dialog uses. They survive a restart of the session's actor, but not of this node.
#[derive(Clone, Debug, Default)]
pub struct LastFlows(Arc<DialogFlows>);

#[derive(Debug, Default)]
struct DialogFlows {
    /// The flow of the client's last request.
    received: AtomicU64,
    /// The flow of the last message to the client. The next message uses it too, so that the order is kept.
    sent: AtomicU64,
    /// The flow of our last request. If it closes, the request is lost, even if an answer has used another flow
    /// since.
    requested: AtomicU64,
}

impl LastFlows {
    pub(crate) fn set(&self, flow: FlowId) {
        self.0.received.store(flow.0, Ordering::Relaxed);
    }

    pub(crate) fn received(&self) -> FlowId {
        FlowId(self.0.received.load(Ordering::Relaxed))
    }

    pub(crate) fn set_sent(&self, flow: FlowId) {
        self.0.sent.store(flow.0, Ordering::Relaxed);
    }

    pub(crate) fn sent(&self) -> FlowId {
        FlowId(self.0.sent.load(Ordering::Relaxed))
    }

    pub(crate) fn set_requested(&self, flow: FlowId) {
        self.set_sent(flow);
        self.0.requested.store(flow.0, Ordering::Relaxed);
    }

    pub(crate) fn requested(&self) -> FlowId {
        FlowId(self.0.requested.load(Ordering::Relaxed))
    }

    pub(crate) fn have_sent_over(&self, flow: FlowId) -> bool {
        self.sent() == flow || self.requested() == flow
    }
}

/// Limits the SIP messages in a session's mailbox.
#[derive(Clone, Default)]
struct Permits(Arc<AtomicUsize>);

impl Permits {
    /// `None`: the mailbox is full.
    fn take(&self) -> Option<MailboxPermit> {
        // Created before the check: if the message is refused, dropping the permit reverts the count.
        let permit = MailboxPermit(self.0.clone());
        (self.0.fetch_add(1, Ordering::Relaxed) < MAILBOX_MAX).then_some(permit)
    }
}

/// One message's place in a session's mailbox. Released when the message is dropped, handled or not.
pub struct MailboxPermit(Arc<AtomicUsize>);

impl Drop for MailboxPermit {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::Relaxed);
    }
}

/// Why a message was not delivered. The message is returned.
#[derive(Debug)]
pub enum NotTaken {
    /// The mailbox is full: the client must try again.
    Full(Box<Message>),
    /// The actor has exited.
    Gone(Box<Message>),
}

impl SessionHandle {
    pub(crate) fn new(recipients: Arc<SessionMail>, last_flows: LastFlows) -> Self {
        Self { recipients, permits: Permits::default(), last_flows }
    }

    /// Puts a message of the dialog into the session's mailbox.
    pub(crate) fn deliver(
        &self,
        node: &Arc<Node>,
        sequence: Sequence,
        flow: FlowId,
        message: Box<Message>,
        route_again: RouteAgain,
    ) -> Result<(), NotTaken> {
        let Some(permit) = self.permits.take() else { return Err(NotTaken::Full(message)) };
        let inbound = Inbound { node: node.clone(), sequence, flow, message: Some(message), permit, route_again };
        let (mut refused, is_full) = match self.recipients.inbound.try_send(inbound) {
            Ok(()) => return Ok(()),
            Err(SendError::Full(refused)) => (refused, true),
            Err(SendError::Closed(refused)) => (refused, false),
        };
        // Taken out, so that dropping `refused` does not route the message again.
        let Some(message) = refused.message.take() else { return Ok(()) };
        Err(if is_full { NotTaken::Full(message) } else { NotTaken::Gone(message) })
    }

    pub fn notify(&self, notice: SessionNotice) {
        self.recipients.notices.do_send(notice);
    }

    /// Asks the session to stop for another node.
    pub(crate) async fn stop_for_switchover(&self, at_once: bool) -> StopOutcome {
        // Err: its actor has exited.
        self.recipients.stop_for_switchover.send(StopForSwitchover { at_once }).await.unwrap_or(StopOutcome::Gone)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_mailbox_takes_one_more_when_one_is_done() {
        let permits = Permits::default();
        let mut taken: Vec<_> = std::iter::from_fn(|| permits.take()).take(MAILBOX_MAX + 1).collect();
        assert_eq!(taken.len(), MAILBOX_MAX);
        assert!(permits.take().is_none(), "one that is refused holds none");
        taken.pop();
        taken.extend(permits.take());
        assert_eq!(taken.len(), MAILBOX_MAX);
        assert!(permits.take().is_none());
    }
}
