//! The supervisor of a node's session actors.

use std::sync::Arc;

use lyncpin_proto::id::SessionId;
use tracing::{error, warn};

use super::start;
use crate::actor::node::Node;
use crate::supervision::dynamic::{DynamicEvent, DynamicSupervisor, Executor, Plan};

/// Creates the supervisor and registers it with the node, once. It restarts sessions only while it is run.
pub fn install_supervisor(node: &Arc<Node>, executors: Vec<Executor>) -> DynamicSupervisor<SessionId> {
    let (for_start, for_events) = (Arc::downgrade(node), Arc::downgrade(node));
    let mut plan = Plan::new(move |id: &SessionId, starter| match for_start.upgrade() {
        Some(node) => start::start(&node, id, starter),
        None => starter.ignore(),
    })
    .executors(executors)
    .on(move |event| {
        if let Some(node) = for_events.upgrade() {
            on_event(&node, event);
        }
    });
    plan.children_max = node.sessions_max;
    node.sessions.get_or_init(|| DynamicSupervisor::new(plan)).clone()
}

fn on_event(node: &Arc<Node>, event: &DynamicEvent<SessionId>) {
    match event {
        DynamicEvent::Exited { key, exit } => {
            node.counters.count("session", "died");
            error!(session = %key, ?exit, "a session actor has crashed; restarting it from its record");
        }
        DynamicEvent::GivenUp { key, exit } => {
            node.counters.count("session", "given_up");
            error!(session = %key, ?exit, "the session actor crashes repeatedly; its client must sign in again");
            start::give_up(node, key);
        }
        DynamicEvent::Parked { key, input } => {
            node.counters.count("session", "parked");
            error!(session = %key, input, "an input crashed the session three times and is refused from now on");
        }
        DynamicEvent::ExecutorHung { executor } => {
            error!(place = executor, "a session thread does not answer; restart the gateway, the peer takes over");
        }
        DynamicEvent::StillRunning { children } => warn!(children, "some sessions did not stop"),
    }
}
