//! Answers to requests that do not reach their session.

use lyncpin_proto::machine::input::FlowId;
use lyncpin_proto::machine::refusal::TryLater;
use lyncpin_proto::machine::routing::NotRouted;
use lyncpin_proto::machine::transaction::OpenRequest;
use lyncpin_proto::sip::{Message, reason_of};

use crate::actor::node::Node;

/// If the session may run again, the client's dialog must survive. If the session has ended, the answer is 481. If another
/// node may have carried out the service, it is 504: "try later" would state that nothing was done.
pub fn refuse(node: &Node, flow: FlowId, request: &Message, reason: NotRouted) {
    match reason {
        NotRouted::Later(TryLater::NoQuorum) => node.counters.count("sip", "no_quorum"),
        NotRouted::Later(TryLater::QueueFull) => node.counters.count("session", "mailbox_full"),
        _ => {}
    }
    answer(node, flow, request, |open| {
        let config = node.session_config.load();
        match reason {
            NotRouted::Later(_) if node.routes.is_unresolved(flow, request) => open.response(504, reason_of(504), None),
            NotRouted::Later(reason) => reason.response(&config, open),
            NotRouted::NoDialog { has_ended } => open.response_after_end(&config, has_ended),
        }
    });
}

/// For a request whose tag belongs to another dialog.
pub fn answer_481(node: &Node, flow: FlowId, request: &Message) {
    answer(node, flow, request, |open| open.response_481(&node.session_config.load()));
}

/// For a request that has crashed its session too often.
pub fn answer_500(node: &Node, flow: FlowId, request: &Message) {
    answer(node, flow, request, |open| open.response(500, reason_of(500), None));
}

fn answer(node: &Node, flow: FlowId, request: &Message, response: impl FnOnce(&OpenRequest) -> Message) {
    if matches!(request.method(), None | Some("ACK" | "BENOTIFY")) {
        return;
    }
    if let Ok(open) = OpenRequest::of(flow, request) {
        respond(node, flow, &response(&open));
    }
}

pub fn respond(node: &Node, flow: FlowId, response: &Message) {
    if node.routes.may_answer(node.clock.now(), flow, response) {
        node.flows.send(flow, response.to_bytes());
    }
}
