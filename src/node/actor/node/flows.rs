//! The open flows of this node.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use bytes::Bytes;
use lyncpin_core::dialog::transaction::client_branch;
use lyncpin_core::session::effect::NextHop;
use lyncpin_core::session::input::FlowId;
use lyncpin_protocol::sip::Message;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::oneshot;

use crate::trace::Ends;
pub use crate::transport::flow::{FlowOptions, HEAD_TIMEOUT_MS, Outgoing, WAITING_BYTES_MAX};

/// A flow as the rest of the node sees it.
#[derive(Clone, Debug)]
pub struct FlowHandle {
    pub id: FlowId,
    /// `None`: the flow belongs to another node or is in memory.
    pub local: Option<SocketAddr>,
    pub peer: SocketAddr,
    pub secure: bool,
    pub outgoing: Arc<Outgoing>,
}

impl FlowHandle {
    pub(crate) fn ends(&self) -> Ends {
        Ends { flow: self.id.0, local: self.local, peer: self.peer, is_secure: self.secure }
    }
}

/// All flows by id, and the flow that leads to each next hop.
#[derive(Debug, Default)]
pub struct Flows {
    next: AtomicU64,
    table: Mutex<Table>,
    all_bytes: Arc<AtomicUsize>,
}

/// The open flows by id, with indexes of those to next hops and of those through a load balancer.
#[derive(Debug, Default)]
struct Table {
    flows: HashMap<FlowId, FlowHandle>,
    hops: HashMap<NextHop, FlowId>,
    balanced: BTreeSet<FlowId>,
}

impl Table {
    fn accepted(&self) -> impl Iterator<Item = &FlowHandle> {
        self.flows.values().filter(|handle| handle.local.is_some() && !self.is_outbound(handle.id))
    }

    fn is_outbound(&self, id: FlowId) -> bool {
        self.hops.values().any(|flow| *flow == id)
    }
}

impl Flows {
    /// Numbers new flows from `first`. This way no number in a record of another incarnation is one of ours.
    pub fn starting_at(first: u64) -> Self {
        Self { next: AtomicU64::new(first), ..Self::default() }
    }

    /// The peer's address, and whether the flow is secure.
    pub(crate) fn peer_of(&self, id: FlowId) -> Option<(SocketAddr, bool)> {
        self.lock().flows.get(&id).map(|handle| (handle.peer, handle.secure))
    }

    /// `None`: it has closed.
    pub(crate) fn handle(&self, id: FlowId) -> Option<FlowHandle> {
        self.lock().flows.get(&id).cloned()
    }

    /// The flow's id, or [`FlowId::GONE`] if it has closed.
    pub(crate) fn if_open(&self, id: FlowId) -> FlowId {
        if self.lock().flows.contains_key(&id) { id } else { FlowId::GONE }
    }

    pub fn open(&self, local: Option<SocketAddr>, peer: SocketAddr, secure: bool) -> FlowHandle {
        let outgoing = Arc::new(Outgoing::counted_in(self.all_bytes.clone()));
        self.add(FlowHandle { id: FlowId::GONE, local, peer, secure, outgoing })
    }

    /// Adds a flow under the next number.
    pub fn add(&self, mut handle: FlowHandle) -> FlowHandle {
        handle.id = FlowId(self.next.fetch_add(1, Ordering::Relaxed) + 1);
        self.lock().flows.insert(handle.id, handle.clone());
        handle
    }

    /// Removes a closed flow. Its queued messages are lost. True: sessions have used it and must check what
    /// they sent.
    pub fn closed(&self, id: FlowId) -> bool {
        let mut table = self.lock();
        table.hops.retain(|_, flow| *flow != id);
        table.balanced.remove(&id);
        let Some(handle) = table.flows.remove(&id) else { return false };
        handle.outgoing.close();
        handle.outgoing.is_used()
    }

    /// Requests to this hop may use this flow from now on. False: it has closed.
    pub(crate) fn leads_to(&self, id: FlowId, hop: NextHop) -> bool {
        let mut table = self.lock();
        let is_there = table.flows.contains_key(&id);
        if is_there {
            table.hops.insert(hop, id);
        }
        is_there
    }

    pub(crate) fn to_hop(&self, hop: &NextHop) -> Option<FlowId> {
        self.lock().hops.get(hop).copied()
    }

    /// False: the flow has closed.
    pub fn send(&self, id: FlowId, message: Bytes) -> bool {
        let Some(handle) = self.lock().flows.get(&id).cloned() else { return false };
        handle.outgoing.set_used();
        handle.outgoing.push(message)
    }

    pub fn count(&self) -> usize {
        self.lock().flows.len()
    }

    /// Leaves out the flows of the phone page and of other nodes.
    pub fn count_sockets(&self) -> usize {
        self.lock().flows.values().filter(|handle| handle.local.is_some()).count()
    }

    /// Connections that clients and front ends have opened. Excludes flows of other nodes, which last as long
    /// as their node, and this node's own connections to front ends.
    pub fn accepted(&self) -> usize {
        self.lock().accepted().count()
    }

    /// Whether one of these connections has carried a message of a session. A test of the port carries none.
    pub fn is_used_by_a_client(&self) -> bool {
        self.lock().accepted().any(|handle| handle.outgoing.is_used())
    }

    /// The addresses that have opened these connections.
    pub fn accepted_from(&self) -> BTreeSet<IpAddr> {
        self.lock().accepted().map(|handle| handle.peer.ip()).collect()
    }

    pub(crate) fn set_balanced(&self, id: FlowId) {
        self.lock().balanced.insert(id);
    }

    /// The flows that this node has not opened itself.
    pub(crate) fn incoming(&self) -> BTreeSet<FlowId> {
        let table = self.lock();
        table.flows.keys().copied().filter(|id| !table.is_outbound(*id)).collect()
    }

    /// The connections that a load balancer has passed on with the PROXY protocol.
    pub(crate) fn balanced(&self) -> BTreeSet<FlowId> {
        self.lock().balanced.clone()
    }

    /// Ends every flow after its queued messages have been written.
    pub fn close_all(&self) {
        for handle in self.lock().flows.values() {
            handle.outgoing.close();
        }
    }

    fn lock(&self) -> MutexGuard<'_, Table> {
        self.table.lock()
    }
}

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
    fn a_flow_that_is_closed_is_gone_and_no_open_one_has_that_number() {
        let flows = Flows::default();
        let one = flows.open(None, SocketAddr::from(([127, 0, 0, 1], 5060)), false).id;
        assert_ne!(one, FlowId::GONE);
        assert_eq!(flows.if_open(one), one);
        flows.closed(one);
        assert_eq!(flows.if_open(one), FlowId::GONE);
    }

    /// A planned stop waits for these connections only. Regression: it also waited for the others, and always
    /// until its time-out.
    #[test]
    fn only_inbound_connections_count_as_clients() {
        let (flows, local, peer) =
            (Flows::default(), SocketAddr::from(([10, 0, 0, 1], 5060)), ([10, 0, 0, 9], 9).into());
        flows.open(None, peer, false);
        let hop_flow = flows.open(Some(local), peer, false).id;
        let front_end = flows.open(Some(local), peer, false).id;
        assert!(flows.leads_to(hop_flow, NextHop { host: "fe01".into(), port: 5061, secure: false }));
        assert_eq!((flows.count(), flows.accepted()), (3, 1));
        flows.closed(front_end);
        assert_eq!(flows.accepted(), 0);
    }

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
