//! Flows between a client at one node and its session at another.

use std::collections::{BTreeMap, HashSet};

use lyncpin_proto::machine::input::FlowId;
use lyncpin_proto::machine::transaction::client_branch;
use lyncpin_proto::sip::Message;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::oneshot;

use super::flows::{FlowHandle, Flows};

/// Relayed sign-ins whose answers are awaited. Further ones are relayed, but not repeated.
const SIGN_INS_MAX: usize = 4_096;

/// Flows between a client at one node and its session at another.
#[derive(Default)]
pub struct FarFlows {
    /// Flows of other nodes, by node and number. Each is represented by a flow of this node.
    remote: Mutex<BTreeMap<(String, u64), FlowHandle>>,
    /// Flows of this node that other nodes have seen.
    relayed: Mutex<HashSet<FlowId>>,
    /// Relayed sign-ins without an answer, by flow and branch.
    sign_ins: Mutex<BTreeMap<(FlowId, u64), oneshot::Sender<()>>>,
}

impl FarFlows {
    pub(in crate::actor) fn lock(&self) -> MutexGuard<'_, BTreeMap<(String, u64), FlowHandle>> {
        self.remote.lock()
    }

    pub(in crate::actor) fn relayed(&self) -> MutexGuard<'_, HashSet<FlowId>> {
        self.relayed.lock()
    }

    /// The receiver is closed by [`FarFlows::forget_sign_in`], which must follow.
    pub(in crate::actor) fn await_sign_in(&self, flow: FlowId, invite: &Message) -> oneshot::Receiver<()> {
        let (sender, answered) = oneshot::channel();
        let mut sign_ins = self.sign_ins.lock();
        if sign_ins.len() < SIGN_INS_MAX {
            sign_ins.insert((flow, client_branch(invite)), sender);
        }
        answered
    }

    /// `message`: the INVITE or its response.
    pub(in crate::actor) fn forget_sign_in(&self, flow: FlowId, message: &Message) {
        let mut sign_ins = self.sign_ins.lock();
        if !sign_ins.is_empty() {
            sign_ins.remove(&(flow, client_branch(message)));
        }
    }

    /// Closes all flows of a failed node. Returns those that sessions here have used.
    pub(crate) fn lost(&self, name: &str, flows: &Flows) -> Vec<FlowId> {
        self.keep_only(|node| node != name, flows)
    }

    /// Closes all flows of the nodes for which `is_member` is false. Returns those that sessions here have
    /// used.
    pub(crate) fn keep_only(&self, is_member: impl Fn(&str) -> bool, flows: &Flows) -> Vec<FlowId> {
        let mut used = Vec::new();
        self.lock().retain(|(node, _), handle| {
            let is_kept = is_member(node);
            if !is_kept && flows.closed(handle.id) {
                used.push(handle.id);
            }
            is_kept
        });
        used
    }
}

#[cfg(test)]
mod tests {
    use std::net::SocketAddr;

    use bytes::Bytes;

    use super::*;

    #[test]
    fn only_the_flows_of_a_failed_node_are_closed() {
        let (flows, remote) = (Flows::default(), FarFlows::default());
        let open = |node: &str, number| {
            let handle = flows.open(None, SocketAddr::from(([127, 0, 0, 1], 5060)), false);
            remote.lock().insert((node.to_owned(), number), handle.clone());
            handle.id
        };
        let (dead, alive) = ([open("node1", 1), open("node1", 2)], open("node2", 1));
        assert!(flows.send(dead[1], Bytes::new()));
        assert_eq!(remote.lost("node1", &flows), [dead[1]], "a session has used it");
        assert_eq!(dead.map(|flow| flows.if_open(flow)), [FlowId::GONE; 2]);
        assert_eq!(flows.if_open(alive), alive);
        assert_eq!(remote.lock().len(), 1);
    }
}
