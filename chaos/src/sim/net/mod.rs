//! The simulated network between nodes: packets are delayed, reordered, duplicated, lost, or held back
//! and released long after.

mod line;
mod links;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use lyncpin_cluster::health::Probe;
use lyncpin_cluster::machine::Command;
use lyncpin_cluster::raft::{Types, Vote};
use lyncpin_cluster::replica::Proposed;
use lyncpin_cluster::snapshot::SnapshotTransfer;
use lyncpin_cluster::store::CommitError;
use lyncpin_cluster::voter_states::VoterState;
use lyncpin_cluster::wire::{self, AppendAnswer};
use openraft::raft::{
    AppendEntriesRequest, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::type_config::alias::SnapshotOf;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{sleep, timeout};

use self::line::Line;
pub use self::line::LineSpeed;
pub use self::links::Links;
use super::random;

/// A lost packet of a stream is retransmitted: by Linux after 200 ms, and after twice that if it is lost again.
const SENT_AGAIN_US: std::ops::Range<u64> = 200_000..600_000;
const RESET_US: u64 = 500;

/// A request of one node to another.
#[derive(Clone)]
pub enum PeerRequest {
    Append(AppendEntriesRequest<Types>),
    /// An `Append` without entries. No other request waits for it.
    Heartbeat(AppendEntriesRequest<Types>),
    Vote(VoteRequest<Types>),
    PreVote(VoteRequest<Types>),
    Snapshot(Vote, SnapshotOf<Types, SnapshotTransfer>),
    TransferLeader(TransferLeaderRequest<Types>),
    Propose(Command),
    ReadIndex,
    Probe(Probe),
    VoterState(VoterState),
    /// A message between gateways.
    PeerMessage(Vec<u8>),
}

impl PeerRequest {
    /// Commands and gateway messages use a stream, which neither loses nor duplicates them.
    /// Consensus must tolerate both.
    fn is_streamed(&self) -> bool {
        matches!(self, Self::Propose(_) | Self::PeerMessage(_) | Self::ReadIndex | Self::Probe(_))
    }

    /// Whether it may need a full packet.
    fn is_large(&self) -> bool {
        match self {
            Self::Append(request) => !request.entries.is_empty(),
            Self::Probe(probe) => probe.is_large(),
            Self::Snapshot(..) | Self::Propose(_) | Self::PeerMessage(_) | Self::VoterState(_) => true,
            Self::Heartbeat(_) | Self::Vote(_) | Self::PreVote(_) | Self::TransferLeader(_) | Self::ReadIndex => false,
        }
    }

    /// Its size, if that may matter on a narrow line.
    fn bytes(&self) -> usize {
        match self {
            Self::Append(request) => wire::encode(request).len(),
            Self::Probe(probe) => wire::encode(probe).len(),
            Self::Propose(command) => wire::encode(command).len(),
            Self::Snapshot(_, snapshot) => snapshot.snapshot.chunks().flatten().map(|chunk| chunk.len()).sum(),
            Self::PeerMessage(message) => message.len(),
            _ => 0,
        }
    }

    /// Appends are retransmitted, too, because the next entries wait for them. If one were lost, nothing could be
    /// committed until its time-out of two seconds, and no fault would explain that.
    fn is_sent_again(&self) -> bool {
        self.is_streamed() || matches!(self, Self::Append(_))
    }
}

pub enum Answer {
    Append(AppendAnswer),
    Vote(VoteResponse<Types>),
    Snapshot(SnapshotResponse<Types>),
    TransferLeader(TransferLeaderResponse<Types>),
    Propose(Proposed),
    ReadIndex(Result<Option<u64>, CommitError>),
    Probe,
    VoterState(VoterState),
    PeerMessage(Vec<u8>),
}

/// Why there is no response.
#[derive(Debug, thiserror::Error)]
pub enum NoAnswer {
    #[error("the node there is gone")]
    Gone,
    #[error("no answer in time")]
    TimedOut,
    #[error("it was received and not executed")]
    Failed,
}

/// A request as it arrives.
pub struct Arrived {
    pub from: u64,
    pub request: PeerRequest,
    pub reply: Reply,
}

/// The task that waits for the response. It gets only the first one.
type ReplySlot = Arc<Mutex<Option<oneshot::Sender<Result<Answer, NoAnswer>>>>>;

fn complete(reply_slot: &ReplySlot, answer: Result<Answer, NoAnswer>) {
    if let Some(reply_slot) = reply_slot.lock().take() {
        // Err: the task no longer waits.
        let _ = reply_slot.send(answer);
    }
}

/// Sends the response back.
pub struct Reply {
    net: Net,
    from: u64,
    to: u64,
    is_sent_again: bool,
    reply_slot: ReplySlot,
}

impl Reply {
    pub(crate) fn send(self, answer: Answer) {
        let Self { net, from, to, is_sent_again, reply_slot } = self;
        net.carry(machine_of(from), machine_of(to), 0, is_sent_again, move || complete(&reply_slot, Ok(answer)));
    }
}

/// How the network behaves in this run.
#[derive(Clone, Debug)]
pub struct Conditions {
    pub delay_us: std::ops::Range<u64>,
    /// How many of a thousand packets take `late_us` instead.
    pub late_permille: u64,
    pub late_us: std::ops::Range<u64>,
    pub lost_permille: u64,
    pub twice_permille: u64,
}

/// The machine that a voter runs on. A voter with a new id stays on its machine.
pub(crate) fn machine_of(id: u64) -> u64 {
    id % 10
}

/// Clones share the network. Routes are between machines.
#[derive(Clone)]
pub struct Net(Arc<Mutex<State>>);

type Packet = Box<dyn FnOnce() + Send>;

struct State {
    conditions: Conditions,
    /// By machine: the id of the voter that listens there, and its queue.
    inboxes: BTreeMap<u64, (u64, mpsc::UnboundedSender<Arrived>)>,
    /// Routes (from, to) on which every packet is lost.
    cut: BTreeSet<(u64, u64)>,
    /// Routes between sites. The others have any bandwidth.
    lines: BTreeMap<(u64, u64), Line>,
    /// Routes on which large packets are lost.
    narrow: BTreeSet<(u64, u64)>,
    /// Routes on which packets are held back.
    held: BTreeMap<(u64, u64), Vec<Packet>>,
    /// Pending requests over streams: from, to, and the waiting task.
    asked: Vec<(u64, u64, ReplySlot)>,
    packets: u64,
}

impl Net {
    pub(crate) fn new(conditions: Conditions) -> Self {
        let (inboxes, cut, lines, narrow, held) = Default::default();
        Self(Arc::new(Mutex::new(State {
            conditions,
            inboxes,
            cut,
            lines,
            narrow,
            held,
            asked: Vec::new(),
            packets: 0,
        })))
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock()
    }

    /// Puts two machines at different sites.
    pub(crate) fn lay_line(&self, (one, other): (u64, u64), speed: LineSpeed) {
        self.lock().lines.extend([(one, other), (other, one)].map(|route| (route, Line::new(speed))));
    }

    pub(crate) fn packets(&self) -> u64 {
        self.lock().packets
    }

    /// Starts to listen for a node.
    pub(crate) fn open(&self, id: u64) -> mpsc::UnboundedReceiver<Arrived> {
        let (inbox, arriving) = mpsc::unbounded_channel();
        self.lock().inboxes.insert(machine_of(id), (id, inbox));
        arriving
    }

    /// Stops listening: the kernel refuses connections, and resets the streams.
    pub(crate) fn close(&self, machine: u64) {
        let asked = {
            let mut state = self.lock();
            state.inboxes.remove(&machine);
            state.asked.extract_if(.., |(_, to, _)| *to == machine).collect::<Vec<_>>()
        };
        for (from, _, reply_slot) in asked {
            self.after(RESET_US, machine, from, Box::new(move || complete(&reply_slot, Err(NoAnswer::Gone))));
        }
    }

    pub(crate) fn cut(&self, from: u64, to: u64) {
        self.lock().cut.insert((from, to));
    }

    pub(crate) fn lose_large(&self, from: u64, to: u64) {
        self.lock().narrow.insert((from, to));
    }

    pub(crate) fn repair(&self, from: u64, to: u64) {
        self.lock().narrow.remove(&(from, to));
        self.lock().cut.remove(&(from, to));
    }

    pub(crate) fn is_cut(&self, from: u64, to: u64) -> bool {
        self.lock().cut.contains(&(from, to))
    }

    pub(crate) fn hold(&self, from: u64, to: u64) {
        self.lock().held.entry((from, to)).or_default();
    }

    /// Delivers the packets held back, in an order that depends on the seed.
    pub(crate) fn release(&self, from: u64, to: u64) {
        let packets = self.lock().held.remove(&(from, to)).unwrap_or_default();
        for packet in packets {
            self.after(random::within(0..20_000), from, to, packet);
        }
    }

    pub(crate) fn stop_faults(&self) {
        let mut state = self.lock();
        state.conditions =
            Conditions { delay_us: 200..1_500, late_permille: 0, late_us: 1..2, lost_permille: 0, twice_permille: 0 };
    }

    /// Delivers a packet, loses it, or holds it back.
    fn carry(&self, from: u64, to: u64, bytes: usize, is_sent_again: bool, arrive: impl FnOnce() + Send + 'static) {
        let delay = {
            let mut state = self.lock();
            state.packets += 1;
            if let Some(held) = state.held.get_mut(&(from, to)) {
                held.push(Box::new(arrive));
                return;
            }
            let conditions = &state.conditions;
            let is_lost = random::happens(conditions.lost_permille);
            if state.cut.contains(&(from, to)) || is_lost && !is_sent_again {
                return;
            }
            let is_late = random::happens(conditions.late_permille);
            random::within(match (is_lost, is_late) {
                (true, _) => SENT_AGAIN_US,
                (false, true) => conditions.late_us.clone(),
                (false, false) => conditions.delay_us.clone(),
            })
        };
        let Some(line) = self.lock().lines.get(&(from, to)).cloned() else {
            return self.after(delay, from, to, Box::new(arrive));
        };
        let net = self.clone();
        tokio::spawn(async move {
            line.carry(bytes).await;
            net.after(delay, from, to, Box::new(arrive));
        });
    }

    fn after(&self, delay_us: u64, from: u64, to: u64, arrive: Packet) {
        let net = self.clone();
        tokio::spawn(async move {
            sleep(Duration::from_micros(delay_us)).await;
            if !net.is_cut(from, to) {
                arrive();
            }
        });
    }

    pub(crate) async fn request(
        &self,
        from: u64,
        to: u64,
        request: PeerRequest,
        within: Duration,
    ) -> Result<Answer, NoAnswer> {
        let (reply_slot, receiver) = oneshot::channel();
        let reply_slot = Arc::new(Mutex::new(Some(reply_slot)));
        let twice = random::happens(self.lock().conditions.twice_permille);
        if twice && !request.is_streamed() {
            self.put(from, to, request.clone(), reply_slot.clone());
        }
        if request.is_streamed() {
            let mut state = self.lock();
            let waits = |reply_slot: &ReplySlot| reply_slot.lock().is_some();
            state.asked.retain(|(_, _, reply_slot)| waits(reply_slot));
            state.asked.push((machine_of(from), machine_of(to), reply_slot.clone()));
        }
        // A clone stays here: a lost packet must cause a time-out, not an immediate error.
        self.put(from, to, request, reply_slot.clone());
        match timeout(within, receiver).await {
            Ok(answer) => answer.unwrap_or(Err(NoAnswer::Gone)),
            Err(_) => Err(NoAnswer::TimedOut),
        }
    }

    fn put(&self, from: u64, to: u64, request: PeerRequest, reply_slot: ReplySlot) {
        if request.is_large() && self.lock().narrow.contains(&(machine_of(from), machine_of(to))) {
            return;
        }
        let (net, is_sent_again) = (self.clone(), request.is_sent_again());
        let bytes = if self.lock().lines.is_empty() { 0 } else { request.bytes() };
        self.carry(machine_of(from), machine_of(to), bytes, is_sent_again, move || {
            // A request to a replaced voter must not reach the voter in its place.
            let inbox =
                net.lock().inboxes.get(&machine_of(to)).filter(|(id, _)| *id == to).map(|(_, inbox)| inbox.clone());
            let reply = Reply { net: net.clone(), from: to, to: from, is_sent_again, reply_slot: reply_slot.clone() };
            let is_taken = inbox.is_some_and(|inbox| inbox.send(Arrived { from, request, reply }).is_ok());
            if !is_taken {
                net.carry(machine_of(to), machine_of(from), 0, is_sent_again, move || {
                    complete(&reply_slot, Err(NoAnswer::Gone))
                });
            }
        });
    }

    /// The network as this node sees it.
    pub(crate) fn of(&self, id: u64) -> Links {
        Links { net: self.clone(), own: id }
    }
}
