//! A session that moves keeps its client's connection. The successor may be unable to open one to the front end.

use std::net::SocketAddr;
use std::sync::Arc;

use lyncpin_proto::id::SessionId;
use lyncpin_proto::machine::input::FlowId;
use serde::{Deserialize, Serialize};

use crate::actor::node::Node;
use crate::actor::peers::remote_flow;

/// A list of these follows `TakeAll`, in the place of a SIP message.
#[derive(Serialize, Deserialize)]
pub(in crate::actor) struct KeptFlow {
    pub session: SessionId,
    place: Place,
}

#[derive(Serialize, Deserialize)]
enum Place {
    Sender { flow: u64, peer: SocketAddr, secure: bool },
    Successor { flow: u64 },
}

impl KeptFlow {
    /// `None`: the flow has closed.
    pub(super) fn of(node: &Node, session: &SessionId, flow: FlowId, successor: &str) -> Option<Self> {
        let (peer, secure) = node.flows.peer_of(flow)?;
        let far = node.far_flows.lock().iter().find(|(_, handle)| handle.id == flow).map(|(far, _)| far.clone());
        let place = match far {
            Some((at, flow)) => (at == successor).then_some(Place::Successor { flow })?,
            None => {
                node.far_flows.relayed().insert(flow);
                Place::Sender { flow: flow.0, peer, secure }
            }
        };
        Some(Self { session: session.clone(), place })
    }

    /// At the successor, before the session starts. If it does not start, `Routes::forget_flow` must follow.
    pub fn adopt(&self, node: &Arc<Node>, sender: &str) {
        let handle = match self.place {
            Place::Sender { flow, peer, secure } => remote_flow(node, sender.to_owned(), flow, peer, secure),
            Place::Successor { flow } => node.flows.handle(FlowId(flow)),
        };
        if let Some(handle) = handle {
            node.routes.write().router.keep_flow(&self.session, handle.id);
        }
    }
}
