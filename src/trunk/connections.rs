//! The flows with peers: those of this node, and those of other nodes over which calls here respond.

use std::collections::{BTreeMap, HashMap};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;

use actix::Recipient;
use bytes::Bytes;
use lyncpin_core::session::effect::NextHop;
use lyncpin_core::session::input::FlowId;
use lyncpin_node::actor::node::flows::{FlowHandle, Flows};
use lyncpin_node::store::Incarnation;
use lyncpin_protocol::sip::Message;
use parking_lot::Mutex;
use tokio::time::Instant;

use super::sending::Undeliverable;
use crate::sending::WrittenTo;

/// Messages that wait while one connection is being opened.
const WAITING_MAX: usize = 1_024;
/// Flows of other nodes that are known here.
const REMOTE_MAX: usize = 16_384;
/// Numbers of one flow from earlier modes that are still known.
const FORMER_IDS_MAX: usize = 4;
/// A flow's number begins with the incarnation of its node. So a record can name a flow of any node.
const INCARNATION_SHIFT: u32 = 40;
/// Marks the flows of the trunk; those of users have numbers without this bit.
const OF_TRUNK: u64 = 1 << 39;
/// The address of a stream in memory, or of a flow of another node.
pub(super) const NOWHERE: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::UNSPECIFIED), 0);

/// A message to a peer that waits for a connection.
pub(super) struct Waiting {
    pub message: Box<Message>,
    /// `None`: a response, or a request outside a call.
    pub call: Option<RequestingCall>,
}

/// The call that sends a request.
pub(super) struct RequestingCall {
    /// Informed if the request cannot be sent.
    pub actor: Recipient<Undeliverable>,
    pub flow: WrittenTo,
    /// The address that the peer's name stands for. `None`: the first one that accepts a connection.
    pub server: Option<IpAddr>,
}

/// The next hop of requests to a peer.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Target {
    pub peer: Arc<str>,
    pub hop: NextHop,
    /// One address of the host in `hop`.
    pub server: Option<IpAddr>,
}

/// The result of sending a message to a target.
pub(super) enum Sending {
    /// It is sent, or waits for a connection that is being opened.
    Done,
    /// It waits, and the caller must open a connection.
    MustOpen,
    /// Too many wait already.
    Refused(Waiting),
}

enum Leads {
    Flow(FlowId),
    Opening(Vec<Waiting>),
}

struct Local {
    peer: Arc<str>,
    handle: FlowHandle,
    is_accepted: bool,
    /// Another connection with the peer has broken, and nothing has arrived on this one since. The cause, such as a
    /// firewall that has restarted, may have broken both.
    is_doubted: bool,
    /// Its numbers in earlier modes, which records of calls may contain. The newest one comes first.
    former_ids: Vec<FlowId>,
}

impl Local {
    fn new(peer: Arc<str>, handle: FlowHandle, is_accepted: bool) -> Self {
        Self { peer, handle, is_accepted, is_doubted: false, former_ids: Vec::new() }
    }

    /// False: the flow has closed.
    fn send(&self, waiting: &Waiting) -> bool {
        let is_sent = self.handle.outgoing.push(waiting.message.to_bytes());
        if is_sent && let Some(call) = &waiting.call {
            call.flow.set(self.handle.id);
            self.handle.outgoing.set_used();
        }
        is_sent
    }
}

/// The connections of a trunk that has stopped, for the next one.
pub(super) struct Kept(Table);

struct Remote {
    peer: Arc<str>,
    /// The responses for it, while a task carries them to its node.
    queue: Option<FlowHandle>,
    used_at: Instant,
}

#[derive(Default)]
struct Table {
    local: BTreeMap<FlowId, Local>,
    remote: BTreeMap<FlowId, Remote>,
    targets: HashMap<Target, Leads>,
}

pub(super) struct Connections {
    incarnation: Incarnation,
    queues: Flows,
    table: Mutex<Table>,
}

impl Connections {
    pub fn new(incarnation: Incarnation) -> Self {
        let queues = Flows::starting_at(incarnation.0 << INCARNATION_SHIFT | OF_TRUNK);
        Self { incarnation, queues, table: Mutex::default() }
    }

    /// Adds a connection that this peer has opened.
    pub fn accepted(&self, peer: &str, local: Option<SocketAddr>, remote: SocketAddr, is_secure: bool) -> FlowHandle {
        let handle = self.queues.open(local, remote, is_secure);
        self.table.lock().local.insert(handle.id, Local::new(peer.into(), handle.clone(), true));
        handle
    }

    /// Adds a connection that was opened to this target, and queues the messages that have waited for it.
    pub fn opened(&self, target: Target, local: Option<SocketAddr>, remote: SocketAddr) -> FlowHandle {
        let handle = self.queues.open(local, remote, target.hop.secure);
        let mut table = self.table.lock();
        let local = Local::new(target.peer.clone(), handle.clone(), false);
        if let Some(Leads::Opening(waiting)) = table.targets.insert(target, Leads::Flow(handle.id)) {
            waiting.iter().for_each(|one| _ = local.send(one));
        }
        table.local.insert(handle.id, local);
        handle
    }

    /// No connection could be opened. Returns the messages that have waited for it.
    pub fn not_opened(&self, target: &Target) -> Vec<Waiting> {
        match self.table.lock().targets.remove(target) {
            Some(Leads::Opening(waiting)) => waiting,
            _ => Vec::new(),
        }
    }

    pub fn closed(&self, flow: FlowId) {
        self.queues.closed(flow);
        let mut table = self.table.lock();
        table.local.remove(&flow);
        table.targets.retain(|_, leads| !matches!(leads, Leads::Flow(existing) if *existing == flow));
    }

    /// Whether requests to this peer avoid its present connections, and open a new one.
    pub fn set_doubted(&self, peer: &str, is_doubted: bool) {
        for local in self.table.lock().local.values_mut().filter(|local| *local.peer == *peer) {
            local.is_doubted = is_doubted;
        }
    }

    /// A message has arrived, so the flow works.
    pub fn received(&self, flow: FlowId) {
        if let Some(local) = self.table.lock().local.get_mut(&flow) {
            local.is_doubted = false;
        }
    }

    /// Ends every flow after its queued messages have been written.
    pub fn close_all(&self) {
        self.queues.close_all();
    }

    pub fn is_empty(&self) -> bool {
        self.table.lock().local.is_empty()
    }

    pub fn is_open(&self, flow: FlowId) -> bool {
        self.table.lock().local.contains_key(&flow)
    }

    /// The peer of a flow of any node. `None`: it has closed.
    pub fn peer_of(&self, flow: FlowId) -> Option<Arc<str>> {
        let table = self.table.lock();
        table.local.get(&flow).map(|local| &local.peer).or_else(|| Some(&table.remote.get(&flow)?.peer)).cloned()
    }

    /// False: this node has no such flow.
    pub fn send(&self, flow: FlowId, bytes: Bytes) -> bool {
        self.table.lock().local.get(&flow).is_some_and(|local| local.handle.outgoing.push(bytes))
    }

    /// Sends over the newest connection with a peer. False: there is none.
    pub fn send_to_peer(&self, peer: &str, waiting: &Waiting) -> bool {
        self.table.lock().send_over_newest(waiting, |local| *local.peer == *peer)
    }

    /// Sends over a connection that leads to the target. One that the peer has opened leads to its source port, and to
    /// `usual_port`, at which it listens (RFC 3261 §18.1.1).
    pub fn send_to(&self, target: &Target, usual_port: u16, waiting: Waiting) -> Sending {
        let address = target.hop.host.parse::<IpAddr>().ok();
        let leads_there = |local: &Local| {
            let is_port =
                local.handle.peer.port() == target.hop.port || (local.is_accepted && target.hop.port == usual_port);
            local.peer == target.peer && Some(local.handle.peer.ip().to_canonical()) == address && is_port
        };
        let table = &mut *self.table.lock();
        let is_sent = match table.targets.get_mut(target) {
            Some(Leads::Opening(others)) if others.len() >= WAITING_MAX => return Sending::Refused(waiting),
            Some(Leads::Opening(others)) => {
                others.push(waiting);
                return Sending::Done;
            }
            Some(Leads::Flow(flow)) => table.local.get(flow).is_some_and(|local| local.send(&waiting)),
            None => table.send_over_newest(&waiting, |local| leads_there(local) && !local.is_doubted),
        };
        if is_sent {
            return Sending::Done;
        }
        table.targets.insert(target.clone(), Leads::Opening(vec![waiting]));
        Sending::MustOpen
    }
}

/// A change of mode.
impl Connections {
    pub fn take_all(&self) -> Kept {
        Kept(std::mem::take(&mut *self.table.lock()))
    }

    /// Adds a flow of the previous trunk. It gets a new number, by which other nodes find this incarnation.
    pub fn keep(&self, Kept(kept): &mut Kept, former_id: FlowId) -> Option<FlowHandle> {
        let mut local = kept.local.remove(&former_id)?;
        let handle = self.queues.add(local.handle.clone());
        local.handle = handle.clone();
        local.former_ids.insert(0, former_id);
        local.former_ids.truncate(FORMER_IDS_MAX);
        let mut table = self.table.lock();
        table.local.insert(handle.id, local);
        for (target, leads) in &kept.targets {
            if matches!(leads, Leads::Flow(flow) if *flow == former_id) {
                table.targets.insert(target.clone(), Leads::Flow(handle.id));
            }
        }
        Some(handle)
    }

    /// The number that a flow has in this mode.
    pub fn present_id(&self, flow: FlowId) -> FlowId {
        if self.node_of(flow).is_none() {
            return flow;
        }
        let table = self.table.lock();
        table.local.values().find(|local| local.former_ids.contains(&flow)).map_or(flow, |local| local.handle.id)
    }
}

/// The flows of other nodes.
impl Connections {
    /// The node that has or had this flow. `None`: this node.
    pub fn node_of(&self, flow: FlowId) -> Option<Incarnation> {
        let incarnation = Incarnation(flow.0 >> INCARNATION_SHIFT);
        (flow != FlowId::GONE && incarnation != self.incarnation).then_some(incarnation)
    }

    /// Notes the peer of another node's flow.
    pub fn remember(&self, flow: FlowId, peer: &str) {
        let mut table = self.table.lock();
        if let Some(remote) = table.remote.get_mut(&flow) {
            remote.used_at = Instant::now();
        } else if self.node_of(flow).is_some() && table.remote.len() < REMOTE_MAX {
            table.remote.insert(flow, Remote { peer: peer.into(), queue: None, used_at: Instant::now() });
        }
    }

    /// Queues a response for another node's flow. `Ok(Some)`: the queue is new, and the caller must carry its messages
    /// there. `Err`: too many flows are known.
    pub fn send_remote(&self, flow: FlowId, bytes: Bytes) -> Result<Option<FlowHandle>, Bytes> {
        let mut table = self.table.lock();
        let Some(remote) = table.remote.get_mut(&flow) else { return Err(bytes) };
        if remote.queue.as_ref().is_some_and(|queue| queue.outgoing.push(bytes.clone())) {
            return Ok(None);
        }
        let queue = remote.queue.insert(self.queues.open(None, NOWHERE, false));
        queue.outgoing.push(bytes);
        Ok(Some(queue.clone()))
    }

    /// Forgets the flows of other nodes that were not used since this time. Their nodes do not report closed ones.
    pub fn forget_remote(&self, unused_since: Instant) {
        self.table.lock().remote.retain(|_, remote| {
            let is_kept = remote.used_at >= unused_since;
            remote.queue.iter().filter(|_| !is_kept).for_each(|queue| queue.outgoing.close());
            is_kept
        });
    }
}

impl Table {
    fn send_over_newest(&self, waiting: &Waiting, is_meant: impl Fn(&Local) -> bool) -> bool {
        self.local.values().rev().any(|local| is_meant(local) && local.send(waiting))
    }
}
