//! The open flows of this node, and the messages queued for each.

use std::collections::{HashMap, VecDeque};
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll};

use bytes::Bytes;
use futures_util::task::AtomicWaker;

use crate::machine::effect::NextHop;
use crate::machine::input::FlowId;
use crate::sip::stream::Limits;
use crate::trace::Ends;

/// Time-out for a message, from its first byte to its last, unless configured otherwise.
pub const HEAD_TIMEOUT_MS: u64 = 10_000;
/// If more is queued for one flow, its peer reads slowly, and its requests are not read.
pub const WAITING_BYTES_MAX: usize = 1024 * 1024;
/// The same for a peer that reads nothing: it may read only after it has written all its requests.
pub(crate) const RESERVE_BYTES_MAX: usize = 32 * 1024 * 1024;
/// If more is queued, the flow is closed. Events and the answers to requests in progress cannot be held back.
const FLOW_BYTES_MAX: usize = 64 * 1024 * 1024;
/// The same for all flows together. It closes only flows with more than [`WAITING_BYTES_MAX`]. Reserves end at half of it.
const ALL_BYTES_MAX: usize = 256 * 1024 * 1024;
/// Memory for a queued message in addition to its bytes. An answer to a ping has only two bytes.
const ENTRY_BYTES: usize = 96;

/// Limits for reading a flow.
#[derive(Clone, Copy, Debug)]
pub struct FlowOptions {
    pub limits: Limits,
    pub head_timeout_ms: u64,
}

impl Default for FlowOptions {
    fn default() -> Self {
        Self { limits: Limits::default(), head_timeout_ms: HEAD_TIMEOUT_MS }
    }
}

/// Messages queued for one flow. Uses no heap memory while empty.
#[derive(Debug, Default)]
pub struct Outgoing {
    queue: Mutex<Queue>,
    waker: AtomicWaker,
    /// A session has sent a message here, not only the router.
    is_used: AtomicBool,
    /// Bytes queued for all flows of this node.
    all_bytes: Arc<AtomicUsize>,
}

/// The state of one flow's queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Backlog {
    pub bytes: usize,
    /// Final responses that were ever queued.
    pub answers: u64,
    /// Whether the queue may grow for a peer that reads nothing.
    pub has_reserve: bool,
}

#[derive(Debug, Default)]
struct Queue {
    messages: VecDeque<Bytes>,
    bytes: usize,
    answers: u64,
    is_closed: bool,
    /// Closed because the peer reads too slowly. The messages still queued are dropped.
    is_cut: bool,
}

impl Drop for Outgoing {
    fn drop(&mut self) {
        self.all_bytes.fetch_sub(self.lock().bytes, Ordering::Relaxed);
    }
}

impl Outgoing {
    /// False: the flow is closed, or has just been closed because its peer reads too slowly.
    pub fn push(&self, message: Bytes) -> bool {
        let mut queue = self.lock();
        if queue.is_closed {
            return false;
        }
        let bytes = message.len() + ENTRY_BYTES;
        let all_bytes = self.all_bytes.fetch_add(bytes, Ordering::Relaxed) + bytes;
        queue.bytes += bytes;
        queue.answers += u64::from(message.starts_with(b"SIP/2.0 ") && !message.starts_with(b"SIP/2.0 1"));
        if queue.bytes > FLOW_BYTES_MAX || (queue.bytes > WAITING_BYTES_MAX && all_bytes > ALL_BYTES_MAX) {
            self.all_bytes.fetch_sub(queue.bytes, Ordering::Relaxed);
            *queue = Queue { is_closed: true, is_cut: true, ..Queue::default() };
        } else {
            queue.messages.push_back(message);
        }
        let is_open = !queue.is_closed;
        drop(queue);
        self.waker.wake();
        is_open
    }

    /// Ends the flow after the queued messages have been written.
    pub fn close(&self) {
        self.lock().is_closed = true;
        self.waker.wake();
    }

    /// Whether the flow was closed because its peer reads too slowly.
    pub fn is_cut(&self) -> bool {
        self.lock().is_cut
    }

    pub(crate) fn backlog(&self) -> Backlog {
        let Queue { bytes, answers, .. } = *self.lock();
        let has_reserve = bytes < RESERVE_BYTES_MAX && self.all_bytes.load(Ordering::Relaxed) < ALL_BYTES_MAX / 2;
        Backlog { bytes, answers, has_reserve }
    }

    /// Wakes this task once, when a message is queued or the flow is closed.
    pub(crate) fn wake_on_change(&self, cx: &Context<'_>) {
        self.waker.register(cx.waker());
    }

    /// The next message. `None`: the flow must end.
    pub fn poll_next(&self, cx: &mut Context<'_>) -> Poll<Option<Bytes>> {
        self.wake_on_change(cx);
        let mut queue = self.lock();
        match queue.messages.pop_front() {
            Some(message) => {
                queue.bytes -= message.len() + ENTRY_BYTES;
                self.all_bytes.fetch_sub(message.len() + ENTRY_BYTES, Ordering::Relaxed);
                if queue.messages.is_empty() {
                    queue.messages = VecDeque::new();
                }
                Poll::Ready(Some(message))
            }
            None if queue.is_closed => Poll::Ready(None),
            None => Poll::Pending,
        }
    }

    fn lock(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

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
    pub fn ends(&self) -> Ends {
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

#[derive(Debug, Default)]
struct Table {
    flows: HashMap<FlowId, FlowHandle>,
    hops: HashMap<NextHop, FlowId>,
}

impl Flows {
    /// Numbers new flows from `first`. This way no number in a record of another incarnation is one of ours.
    pub fn starting_at(first: u64) -> Self {
        Self { next: AtomicU64::new(first), ..Self::default() }
    }

    /// The peer's address, and whether the flow is secure.
    pub fn peer_of(&self, id: FlowId) -> Option<(SocketAddr, bool)> {
        self.lock().flows.get(&id).map(|handle| (handle.peer, handle.secure))
    }

    /// `None`: it has closed.
    pub fn handle(&self, id: FlowId) -> Option<FlowHandle> {
        self.lock().flows.get(&id).cloned()
    }

    /// The flow's id, or [`FlowId::GONE`] if it has closed.
    pub fn if_open(&self, id: FlowId) -> FlowId {
        match self.lock().flows.contains_key(&id) {
            true => id,
            false => FlowId::GONE,
        }
    }

    pub fn open(&self, local: Option<SocketAddr>, peer: SocketAddr, secure: bool) -> FlowHandle {
        let id = FlowId(self.next.fetch_add(1, Ordering::Relaxed) + 1);
        let (queue, waker, is_used) = Default::default();
        let outgoing = Arc::new(Outgoing { queue, waker, is_used, all_bytes: self.all_bytes.clone() });
        let handle = FlowHandle { id, local, peer, secure, outgoing };
        self.lock().flows.insert(id, handle.clone());
        handle
    }

    /// Removes a closed flow. Its queued messages are lost. True: sessions have used it and must check what
    /// they sent.
    pub fn closed(&self, id: FlowId) -> bool {
        let mut table = self.lock();
        table.hops.retain(|_, flow| *flow != id);
        let Some(handle) = table.flows.remove(&id) else { return false };
        handle.outgoing.close();
        handle.outgoing.is_used.load(Ordering::Relaxed)
    }

    /// Requests to this hop may use this flow from now on. False: it has closed.
    pub fn leads_to(&self, id: FlowId, hop: NextHop) -> bool {
        let mut table = self.lock();
        let is_there = table.flows.contains_key(&id);
        if is_there {
            table.hops.insert(hop, id);
        }
        is_there
    }

    pub fn to_hop(&self, hop: &NextHop) -> Option<FlowId> {
        self.lock().hops.get(hop).copied()
    }

    /// False: the flow has closed.
    pub fn send(&self, id: FlowId, message: Bytes) -> bool {
        let Some(handle) = self.lock().flows.get(&id).cloned() else { return false };
        handle.outgoing.is_used.store(true, Ordering::Relaxed);
        handle.outgoing.push(message)
    }

    pub fn count(&self) -> usize {
        self.lock().flows.len()
    }

    /// Connections that clients and front ends have opened. Excludes flows of other nodes, which last as long
    /// as their node, and this node's own connections to front ends.
    pub fn accepted(&self) -> usize {
        let table = self.lock();
        let is_own = |id: &FlowId| table.hops.values().any(|own| own == id);
        table.flows.values().filter(|handle| handle.local.is_some() && !is_own(&handle.id)).count()
    }

    /// Ends every flow after its queued messages have been written.
    pub fn close_all(&self) {
        for handle in self.lock().flows.values() {
            handle.outgoing.close();
        }
    }

    fn lock(&self) -> MutexGuard<'_, Table> {
        self.table.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn small_messages_count_with_what_they_cost_and_too_many_cut_the_flow() {
        // Regression: only the two bytes of each pong counted, so half a million entries were allowed.
        let outgoing = Outgoing::default();
        let pong = || Bytes::from_static(b"\r\n");
        let taken = (0..1_000_000).take_while(|_| outgoing.push(pong())).count();
        assert_eq!(taken, FLOW_BYTES_MAX / (2 + ENTRY_BYTES));
        assert!(outgoing.is_cut() && !outgoing.push(pong()));
        assert_eq!(outgoing.lock().messages.capacity(), 0);
    }

    #[test]
    fn all_queues_together_are_bounded_and_a_short_one_is_never_cut() {
        let (flows, mib) = (Flows::default(), Bytes::from(vec![0; WAITING_BYTES_MAX - ENTRY_BYTES]));
        let open = || flows.open(None, SocketAddr::from(([127, 0, 0, 1], 5060)), false);
        let full: Vec<FlowHandle> = (0..ALL_BYTES_MAX / FLOW_BYTES_MAX).map(|_| open()).collect();
        for flow in &full {
            assert!((0..FLOW_BYTES_MAX / WAITING_BYTES_MAX).all(|_| flow.outgoing.push(mib.clone())));
        }
        let last = open().outgoing;
        assert!(last.push(mib.clone()) && !last.backlog().has_reserve);
        assert!(!last.push(mib) && last.is_cut());
        full.into_iter().for_each(|flow| assert!(!flows.closed(flow.id)));
        assert_eq!(flows.all_bytes.load(Ordering::Relaxed), 0);
    }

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
        let own = flows.open(Some(local), peer, false).id;
        let front_end = flows.open(Some(local), peer, false).id;
        assert!(flows.leads_to(own, NextHop { host: "fe01".into(), port: 5061, secure: false }));
        assert_eq!((flows.count(), flows.accepted()), (3, 1));
        flows.closed(front_end);
        assert_eq!(flows.accepted(), 0);
    }

    #[test]
    fn sent_messages_free_their_queue_space() {
        let outgoing = Outgoing::default();
        let mut cx = Context::from_waker(std::task::Waker::noop());
        for _ in 0..10 {
            assert!(outgoing.push(Bytes::from(vec![0; WAITING_BYTES_MAX - ENTRY_BYTES])));
            assert!(matches!(outgoing.poll_next(&mut cx), Poll::Ready(Some(_))));
        }
        outgoing.close();
        assert!(!outgoing.is_cut() && matches!(outgoing.poll_next(&mut cx), Poll::Ready(None)));
    }
}
