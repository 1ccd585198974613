//! Connections that the test controls: a user's to a node, and those between the voters. Data at a closed gate can
//! be inspected. It is forwarded when the gate opens, or lost with the connection.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::atomic::{AtomicU8, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use lyncpin_lab::client::{Direction, FlowId, FrontEnd, FrontEndOptions, RccUser, Tap, UserOptions};
use lyncpin_protocol::sip::Message;
use lyncpin_protocol::sip::stream::{Frame, Framer, Limits};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

/// One direction of a connection.
pub struct Gate {
    open: watch::Sender<bool>,
    held: Mutex<Vec<u8>>,
    /// The bandwidth of each connection of a cable. 0: it has no limit.
    bits_per_s: AtomicU64,
}

impl Gate {
    fn new() -> Arc<Self> {
        Arc::new(Self { open: watch::Sender::new(true), held: Mutex::default(), bits_per_s: AtomicU64::new(0) })
    }

    pub fn shut(&self) {
        self.open.send_replace(false);
    }

    pub fn open(&self) {
        self.open.send_replace(true);
    }

    /// Data that has arrived at the gate and was not forwarded yet.
    pub fn held(&self) -> String {
        String::from_utf8_lossy(&self.held.lock().unwrap()).into_owned()
    }

    /// Forwards data until either end is gone.
    async fn pump(&self, mut from: impl AsyncRead + Unpin, mut to: impl AsyncWrite + Unpin) {
        let mut open = self.open.subscribe();
        self.held.lock().unwrap().clear();
        loop {
            if *open.borrow_and_update() {
                let bytes = std::mem::take(&mut *self.held.lock().unwrap());
                if !bytes.is_empty() && to.write_all(&bytes).await.is_err() {
                    return;
                }
            }
            let mut bytes = [0; 16 * 1024];
            tokio::select! {
                read = from.read(&mut bytes) => match read {
                    Ok(0) | Err(_) => return,
                    Ok(count) => self.held.lock().unwrap().extend(&bytes[..count]),
                },
                // This cannot fail: the gate is borrowed.
                _ = open.changed() => {}
            }
        }
    }
}

/// The message in a sign-in after which a gate closes.
#[derive(Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub enum Cue {
    Nothing = 0,
    /// The 200 to the INVITE has arrived: the ACK and the following requests wait at the gate.
    Welcomed = 1,
    /// The ACK was sent: from now on the node's messages wait at the gate.
    Acknowledged = 2,
}

/// Records every message of a user, and closes a gate at its cue.
struct Witness {
    to_node: Arc<Gate>,
    to_user: Arc<Gate>,
    cue: AtomicU8,
    seen: Mutex<Vec<(Direction, Message)>>,
}

impl Tap for Witness {
    fn saw(&self, direction: Direction, _: FlowId, message: &Message) {
        let cue = self.cue.load(Ordering::Relaxed);
        let is_welcome = message.status() == Some(200) && message.headers.cseq().is_ok_and(|c| c.method == "INVITE");
        if cue == Cue::Welcomed as u8 && is_welcome {
            self.to_node.shut();
        }
        if cue == Cue::Acknowledged as u8 && message.method() == Some("ACK") {
            self.to_user.shut();
        }
        self.seen.lock().unwrap().push((direction, message.clone()));
    }
}

/// A user with a separate connection, to the node that its balancer chooses.
pub struct Line {
    pub user: RccUser,
    pub front_end: FrontEnd,
    pub to_node: Arc<Gate>,
    pub to_user: Arc<Gate>,
    witness: Arc<Witness>,
    /// Incremented when the balancer ends the connection.
    moved: watch::Sender<u32>,
    target: Rc<Cell<u32>>,
}

impl Line {
    pub fn new(name: &str, options: UserOptions, target: Rc<Cell<u32>>) -> Rc<Self> {
        let (to_node, to_user) = (Gate::new(), Gate::new());
        let witness = Arc::new(Witness {
            to_node: to_node.clone(),
            to_user: to_user.clone(),
            cue: AtomicU8::new(Cue::Nothing as u8),
            seen: Mutex::default(),
        });
        let front_end = FrontEnd::new(FrontEndOptions {
            repeats_on_flow_loss: true,
            tap: Some(witness.clone()),
            ..FrontEndOptions::front_end(name)
        });
        let user = front_end.user(options);
        Rc::new(Self { user, front_end, to_node, to_user, witness, moved: watch::Sender::new(0), target })
    }

    /// Connects now, and again whenever the connection is lost.
    pub fn connect(self: &Rc<Self>, sip: BTreeMap<u32, SocketAddr>) {
        let line = self.clone();
        tokio::task::spawn_local(async move {
            let mut moved = line.moved.subscribe();
            loop {
                moved.mark_unchanged();
                if let Ok(node) = TcpStream::connect(sip[&line.target.get()]).await {
                    node.set_nodelay(true).unwrap();
                    let (ours, theirs) = tokio::io::duplex(1 << 20);
                    line.front_end.attach(theirs).expect("it has one connection");
                    let (from_node, into_node) = node.into_split();
                    let (from_user, into_user) = tokio::io::split(ours);
                    tokio::select! {
                        () = line.to_node.pump(from_user, into_node) => {}
                        () = line.to_user.pump(from_node, into_user) => {}
                        // This cannot fail: the line is borrowed.
                        _ = moved.changed() => {}
                    }
                    line.to_node.open();
                    line.to_user.open();
                    while !line.front_end.flows().is_empty() {
                        tokio::time::sleep(Duration::from_millis(1)).await;
                    }
                }
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        });
    }

    /// Ends the connection, as the balancer does.
    pub fn leave(&self) {
        self.moved.send_modify(|moved| *moved += 1);
    }

    pub fn cue(&self, cue: Cue) {
        self.witness.cue.store(cue as u8, Ordering::Relaxed);
    }

    pub fn seen_count(&self) -> usize {
        self.witness.seen.lock().unwrap().len()
    }

    /// The user's first request after this number of messages, and its final response.
    pub fn asked_since(&self, count: usize, method: &str) -> Option<(Message, Option<Message>)> {
        let seen = self.witness.seen.lock().unwrap();
        let is_asked = |(direction, message): &&(Direction, Message)| {
            *direction == Direction::Out && message.method() == Some(method)
        };
        let (_, request) = seen.iter().skip(count).find(is_asked)?;
        let answers = |(direction, message): &&(Direction, Message)| {
            *direction == Direction::In
                && message.status().is_some_and(|status| status >= 200)
                && message.headers.call_id().ok() == request.headers.call_id().ok()
                && message.headers.cseq() == request.headers.cseq()
        };
        let answer = seen.iter().skip(count).find(answers).map(|(_, answer)| answer.clone());
        Some((request.clone(), answer))
    }

    /// The number of final responses that the user has received to this request.
    pub fn answers_to(&self, request: &Message) -> usize {
        let is_its = |answer: &Message| {
            answer.status().is_some_and(|status| status >= 200)
                && answer.headers.call_id().ok() == request.headers.call_id().ok()
                && answer.headers.cseq() == request.headers.cseq()
        };
        let seen = self.witness.seen.lock().unwrap();
        seen.iter().filter(|(direction, message)| *direction == Direction::In && is_its(message)).count()
    }

    /// Statuses of the responses that the user has received.
    pub fn statuses(&self) -> Vec<u16> {
        let seen = self.witness.seen.lock().unwrap();
        seen.iter().filter(|(direction, _)| *direction == Direction::In).filter_map(|(_, m)| m.status()).collect()
    }
}

/// Sends a message to a node over a new connection, and returns the response. Responses to other
/// requests may arrive before it.
pub async fn exchange(address: SocketAddr, message: &Message) -> Message {
    let asked = message.headers.cseq().unwrap();
    let mut stream = TcpStream::connect(address).await.unwrap();
    stream.write_all(&message.to_bytes()).await.unwrap();
    let mut framer = Framer::new(Limits::default());
    loop {
        let mut bytes = Vec::new();
        let read = tokio::time::timeout(super::pair::PATIENCE, stream.read_buf(&mut bytes)).await;
        assert!(read.expect("an answer in time").expect("an answer") > 0, "the connection ended without an answer");
        framer.push(&bytes);
        while let Some(frame) = framer.next_frame().unwrap() {
            let Frame::Message(answer) = frame else { continue };
            if answer.status().is_some() && answer.headers.cseq().is_ok_and(|cseq| cseq == asked) {
                return *answer;
            }
        }
    }
}

/// The connections between the voters. If one is cut, data is held back and the connection stays open, as on a
/// network that loses packets. The data arrives after the repair.
#[derive(Clone)]
pub struct Cables(Rc<RefCell<BTreeMap<(u32, u32), Cable>>>);

/// The address at which the test listens for the other node, and the gate.
type Cable = (SocketAddr, Arc<Gate>);

impl Cables {
    /// Lays cables between all voters, and makes each voter reach the others through them.
    pub async fn between(addresses: &mut lyncpin_lab::pair::Addresses) -> Self {
        let cables = Self::lay(&(1..).zip(addresses.voters[0]).collect()).await;
        for (id, other) in (1..=3).flat_map(|id| (1..=3).map(move |other| (id, other))).filter(|(a, b)| a != b) {
            addresses.voters[id as usize - 1][other as usize - 1] = cables.address(id, other);
        }
        cables
    }

    /// `voters`: the real address of each.
    pub async fn lay(voters: &BTreeMap<u32, SocketAddr>) -> Self {
        let cables = Self(Rc::default());
        for from in voters.keys() {
            for (to, address) in voters.iter().filter(|(to, _)| *to != from) {
                let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
                let gate = Gate::new();
                cables.0.borrow_mut().insert((*from, *to), (listener.local_addr().unwrap(), gate.clone()));
                tokio::task::spawn_local(carry(listener, *address, gate));
            }
        }
        cables
    }

    /// The address that node `from` uses for node `to`.
    pub fn address(&self, from: u32, to: u32) -> SocketAddr {
        self.0.borrow()[&(from, to)].0
    }

    pub fn cut(&self, node: u32) {
        self.0.borrow().iter().filter(|((a, b), _)| *a == node || *b == node).for_each(|(_, (_, gate))| gate.shut());
    }

    pub fn cut_between(&self, one: u32, other: u32) {
        for way in [(one, other), (other, one)] {
            self.0.borrow()[&way].1.shut();
        }
    }

    pub fn narrow(&self, node: u32, bits_per_s: u64) {
        for ((from, to), (_, gate)) in self.0.borrow().iter() {
            if *from == node || *to == node {
                gate.bits_per_s.store(bits_per_s, Ordering::Relaxed);
            }
        }
    }

    pub fn heal(&self) {
        self.0.borrow().values().for_each(|(_, gate)| gate.open());
    }
}

/// One gate for all connections of a cable, in both directions.
async fn carry(listener: TcpListener, to: SocketAddr, gate: Arc<Gate>) {
    while let Ok((near, _)) = listener.accept().await {
        let gate = gate.clone();
        tokio::task::spawn_local(async move {
            let mut open = gate.open.subscribe();
            // This cannot fail: the gate is held.
            let _ = open.wait_for(|is_open| *is_open).await;
            let Ok(far) = TcpStream::connect(to).await else { return };
            let _ = (near.set_nodelay(true), far.set_nodelay(true));
            let ((from_near, into_near), (from_far, into_far)) = (near.into_split(), far.into_split());
            tokio::select! {
                () = pass(from_near, into_far, &gate) => {}
                () = pass(from_far, into_near, &gate) => {}
            }
        });
    }
}

async fn pass(mut from: impl AsyncRead + Unpin, mut to: impl AsyncWrite + Unpin, gate: &Gate) {
    let mut open = gate.open.subscribe();
    let mut bytes = [0; 64 * 1024];
    while let Ok(count @ 1..) = from.read(&mut bytes).await {
        let _ = open.wait_for(|is_open| *is_open).await;
        if let Some(micros) = (count as u64 * 8_000_000).checked_div(gate.bits_per_s.load(Ordering::Relaxed)) {
            tokio::time::sleep(Duration::from_micros(micros)).await;
        }
        if to.write_all(&bytes[..count]).await.is_err() {
            return;
        }
    }
}
