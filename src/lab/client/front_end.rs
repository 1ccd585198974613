//! The connections of users: one for each user, or a few for the dialogs of many users, as on a Lync front end.

use std::collections::HashMap;
use std::io;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use lyncpin_node::runtime::spawn_task;
use lyncpin_protocol::sip::Message;
use parking_lot::{Mutex, MutexGuard};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream, ToSocketAddrs};
use tokio::sync::{Notify, mpsc};
use tokio::task::AbortHandle;
use tokio::time::{Instant, timeout};

use super::dialog::{self, Ids, Path};
use super::flow::{self, FlowEnd, Redial, Replies};
use super::history::{Entry, EntryKind, Origin};
use super::options::{Direction, FrontEndOptions, Spread};
use super::user::UserState;
use super::{RccUser, UserOptions};

/// A Lync front end opens at most this many connections to one server (`OutgoingTlsCount`).
pub const FLOWS_MAX: usize = 4;
/// Time-out of the TLS handshake. A frozen node accepts a connection and never answers.
const HANDSHAKE: Duration = Duration::from_secs(5);

/// Identifies one connection of a front end. Ids are not reused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct FlowId(pub u64);

/// Why a connection could not be added.
#[derive(Debug, thiserror::Error)]
pub enum ConnectError {
    #[error("the front end has {FLOWS_MAX} connections already")]
    TooMany,
    #[error("connection refused or broken: {0}")]
    Io(#[from] io::Error),
}

/// A handle. The connections stay open until the last handle and the last user are dropped.
#[derive(Clone)]
pub struct FrontEnd {
    shared: Arc<Shared>,
}

pub(super) struct Shared {
    pub options: FrontEndOptions,
    pub origin: Origin,
    pub ids: Ids,
    users: Mutex<HashMap<Arc<str>, Weak<UserState>>>,
    flows: Mutex<Vec<FlowSender>>,
    /// Shared with the redialling tasks, which must not keep the other fields in memory.
    flows_changed: Arc<Notify>,
    flows_seen: AtomicU64,
    flows_desired: AtomicUsize,
    turn: AtomicUsize,
    branches: AtomicU64,
    branch_salt: String,
    strays: AtomicU64,
    malformed: AtomicU64,
    lost: AtomicU64,
    /// Why the last connection failed or ended.
    last_error: Mutex<Option<String>>,
    listening: Mutex<Option<AbortHandle>>,
}

#[derive(Clone)]
pub(super) struct FlowSender {
    pub id: FlowId,
    pub queue: mpsc::Sender<Bytes>,
}

impl FrontEnd {
    pub fn new(options: FrontEndOptions) -> Self {
        let ids = Ids::new(options.id_seed);
        let shared = Shared {
            options,
            origin: Origin::now(),
            users: Mutex::default(),
            flows: Mutex::default(),
            flows_changed: Arc::default(),
            flows_seen: AtomicU64::new(0),
            flows_desired: AtomicUsize::new(0),
            turn: AtomicUsize::new(0),
            branches: AtomicU64::new(0),
            branch_salt: ids.hex(4),
            ids,
            strays: AtomicU64::new(0),
            malformed: AtomicU64::new(0),
            lost: AtomicU64::new(0),
            last_error: Mutex::default(),
            listening: Mutex::default(),
        };
        Self { shared: Arc::new(shared) }
    }

    /// A user of this front end, not signed in.
    pub fn user(&self, options: UserOptions) -> RccUser {
        RccUser::new(UserState::new(self.shared.clone(), options))
    }

    /// Adds a connected stream. Needs a tokio runtime.
    pub fn attach<S>(&self, stream: S) -> Result<FlowId, ConnectError>
    where
        S: AsyncRead + AsyncWrite + Send + Unpin + 'static,
    {
        let shared = &self.shared;
        let (queue, outgoing) = mpsc::channel(shared.options.queue_max.max(1));
        let id = FlowId(shared.flows_seen.fetch_add(1, Ordering::Relaxed) + 1);
        let negotiate = shared.options.negotiates.then(|| shared.negotiate());
        {
            let mut flows = shared.flows();
            if flows.len() >= FLOWS_MAX {
                return Err(ConnectError::TooMany);
            }
            flows.push(FlowSender { id, queue });
        }
        shared.flows_changed.notify_waiters();
        if let Some(message) = &negotiate {
            shared.tap(Direction::Out, id, message);
        }
        spawn_task(self.run_connection(id, stream, outgoing, negotiate));
        Ok(id)
    }

    fn run_connection<S>(
        &self,
        id: FlowId,
        stream: S,
        outgoing: mpsc::Receiver<Bytes>,
        negotiate: Option<Message>,
    ) -> impl Future<Output = ()> + Send + use<S>
    where
        S: AsyncRead + AsyncWrite + Send + Unpin + 'static,
    {
        let (limits, negotiate) = (self.shared.options.limits, negotiate.as_ref().map(Message::to_bytes));
        let weak = Arc::downgrade(&self.shared);
        async move {
            let receiver = weak.clone();
            let receive = move |message| receiver.upgrade().map(|s| s.receive(id, message)).unwrap_or_default();
            let end = flow::run_connection(stream, outgoing, limits, negotiate, receive).await;
            if let Some(shared) = weak.upgrade() {
                shared.flow_ended(id, &end);
            }
        }
    }

    /// Accepts connections from gateways until the front end is dropped. These connections carry only the
    /// gateways' requests and their answers.
    pub fn listen(&self, listener: TcpListener) {
        let weak = Arc::downgrade(&self.shared);
        let listening = spawn_task(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let Some(front_end) = weak.upgrade().map(|shared| FrontEnd { shared }) else { return };
                front_end.accept(stream);
            }
        });
        *self.shared.listening.lock() = Some(listening.abort_handle());
    }

    /// Serves one connection that a gateway has opened.
    pub fn accept<S>(&self, stream: S)
    where
        S: AsyncRead + AsyncWrite + Send + Unpin + 'static,
    {
        let id = FlowId(self.shared.flows_seen.fetch_add(1, Ordering::Relaxed) + 1);
        // The queue stays empty, and must stay open as long as the connection.
        let (speak, outgoing) = mpsc::channel(1);
        let carried = self.run_connection(id, stream, outgoing, None);
        spawn_task(async move {
            carried.await;
            drop(speak);
        });
    }

    pub async fn connect(&self, address: impl ToSocketAddrs) -> Result<FlowId, ConnectError> {
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        match &self.shared.options.secure {
            Some(secure) => self.attach(timeout(HANDSHAKE, secure(stream)).await.map_err(io::Error::from)??),
            None => self.attach(stream),
        }
    }

    /// Keeps `count` connections up until the front end is dropped. It tries one address after the other,
    /// with back-off.
    pub fn keep_connected(&self, addresses: Vec<String>, count: usize) {
        self.shared.flows_desired.fetch_add(count, Ordering::Relaxed);
        for nth in 0..count.min(FLOWS_MAX) {
            spawn_task(redial(Arc::downgrade(&self.shared), addresses.clone(), nth));
        }
    }

    /// Closes one connection after its queue has been sent. Its open requests get no answer.
    pub fn close(&self, flow: FlowId) {
        self.shared.flows().retain(|f| f.id != flow);
    }

    pub fn flows(&self) -> Vec<FlowId> {
        self.shared.flows().iter().map(|f| f.id).collect()
    }

    /// Number of messages that belonged to no user.
    pub fn strays(&self) -> u64 {
        self.shared.strays.load(Ordering::Relaxed)
    }

    /// Number of malformed messages after which the stream could continue.
    pub fn malformed(&self) -> u64 {
        self.shared.malformed.load(Ordering::Relaxed)
    }

    /// Number of connections that ended without being closed here.
    pub fn flows_lost(&self) -> u64 {
        self.shared.lost.load(Ordering::Relaxed)
    }

    /// Why the last connection failed, or ended without being closed here.
    pub fn trouble(&self) -> Option<String> {
        self.shared.last_error.lock().clone()
    }
}

async fn redial(shared: Weak<Shared>, addresses: Vec<String>, nth: usize) {
    let mut redial = Redial::FIRST;
    let mut turn = nth;
    while let Some(front_end) = shared.upgrade().map(|shared| FrontEnd { shared }) {
        let Some(address) = addresses.get(turn % addresses.len().max(1)) else { return };
        turn += 1;
        match front_end.connect(address).await {
            Ok(flow) => {
                let started_at = Instant::now();
                let flows_changed = front_end.shared.flows_changed.clone();
                drop(front_end);
                loop {
                    let changed = flows_changed.notified();
                    tokio::pin!(changed);
                    changed.as_mut().enable();
                    // Do not hold a strong reference while waiting: several of these tasks would keep the
                    // front end in memory.
                    let Some(is_up) = shared.upgrade().map(|s| s.flows().iter().any(|f| f.id == flow)) else { return };
                    if !is_up {
                        break;
                    }
                    changed.await;
                }
                let pause = redial.ended(started_at.elapsed());
                if !pause.is_zero() {
                    tokio::time::sleep(pause).await;
                }
            }
            Err(ConnectError::TooMany) => return,
            Err(error) => {
                front_end.shared.set_trouble(format!("{address}: {error}"));
                drop(front_end);
                tokio::time::sleep(redial.refused()).await;
            }
        }
    }
}

fn answer_stray(message: &Message) -> Option<Message> {
    match message.method()? {
        "ACK" | "BENOTIFY" => None,
        "OPTIONS" => Some(dialog::answer(message, 200, "OK", "RTC/5.0")),
        _ => Some(dialog::answer(message, 481, "Call Leg/Transaction Does Not Exist", "RTC/5.0")),
    }
}

impl Drop for Shared {
    fn drop(&mut self) {
        self.flows_changed.notify_waiters();
        if let Some(listening) = self.listening.get_mut() {
            listening.abort();
        }
    }
}

impl Shared {
    fn flows(&self) -> MutexGuard<'_, Vec<FlowSender>> {
        self.flows.lock()
    }

    fn users(&self) -> MutexGuard<'_, HashMap<Arc<str>, Weak<UserState>>> {
        self.users.lock()
    }

    pub fn register_user(&self, call_id: Arc<str>, state: &Arc<UserState>) {
        self.users().insert(call_id, Arc::downgrade(state));
    }

    pub fn forget(&self, call_id: &str) {
        self.users().remove(call_id);
    }

    pub fn note(&self, user: &Arc<str>, kind: impl FnOnce() -> EntryKind) {
        if let Some(history) = &self.options.history {
            history.note(Entry { user: user.clone(), kind: kind() });
        }
    }

    pub fn tap(&self, direction: Direction, flow: FlowId, message: &Message) {
        if let Some(tap) = &self.options.tap {
            tap.saw(direction, flow, message);
        }
    }

    pub fn branch(&self) -> String {
        let n = self.branches.fetch_add(1, Ordering::Relaxed);
        format!("z9hG4bK{}.{n:08x}", self.branch_salt)
    }

    pub fn path<'a>(&'a self, branch: &'a str) -> Path<'a> {
        Path { transport: self.options.transport, front_end: self.options.via.as_deref(), branch }
    }

    /// Whether messages arrive in the order in which they were sent. With several connections they may not.
    pub fn has_one_flow(&self) -> bool {
        self.flows().len() <= 1
    }

    pub fn has_flow(&self, id: FlowId) -> bool {
        self.flows().iter().any(|flow| flow.id == id)
    }

    /// The flow for a user's next message. Waits for one until `deadline`.
    pub async fn flow_for(&self, preferred: Option<FlowId>, deadline: Instant) -> Option<FlowSender> {
        loop {
            let changed = self.flows_changed.notified();
            tokio::pin!(changed);
            changed.as_mut().enable();
            if let Some(flow) = self.pick(preferred) {
                return Some(flow);
            }
            tokio::time::timeout_at(deadline, changed).await.ok()?;
        }
    }

    fn pick(&self, preferred: Option<FlowId>) -> Option<FlowSender> {
        let flows = self.flows();
        if self.options.spread == Spread::ByUser
            && let Some(flow) = flows.iter().find(|f| Some(f.id) == preferred)
        {
            return Some(flow.clone());
        }
        let turn = self.turn.fetch_add(1, Ordering::Relaxed);
        flows.get(turn % flows.len().max(1)).cloned()
    }

    fn negotiate(&self) -> Message {
        let host = self.options.via.as_deref().unwrap_or("127.0.0.50:51063");
        let mut message = Message::request("NEGOTIATE", "sip:127.0.0.1:5065");
        for (name, value) in [
            ("Via", format!("SIP/2.0/{} {host}", self.options.transport)),
            ("CSeq", "1 NEGOTIATE".to_owned()),
            ("Call-ID", self.ids.hex(16)),
            ("From", format!("<sip:fe01.contoso.com>;tag={}", self.ids.hex(16))),
            ("To", "<sip:rccgw.contoso.com>".to_owned()),
            ("Compression", "LZ77-8K".to_owned()),
            ("Max-Forwards", "0".to_owned()),
        ] {
            message.headers.push(name, value);
        }
        message
    }

    fn receive(&self, flow: FlowId, message: Option<Message>) -> Replies {
        let Some(message) = message else {
            self.malformed.fetch_add(1, Ordering::Relaxed);
            return Replies::default();
        };
        self.tap(Direction::In, flow, &message);
        if message.status().is_some() && message.headers.cseq().is_ok_and(|c| c.method == "NEGOTIATE") {
            // Any other answer leaves the connection uncompressed. After a 200 with Compression, a codec
            // would be necessary that this client lacks.
            let is_compressed = message.status() == Some(200) && message.headers.get("Compression").is_some();
            return Replies { messages: Vec::new(), opens_queue: !is_compressed };
        }
        let state = message.headers.call_id().ok().and_then(|id| self.users().get(id).and_then(Weak::upgrade));
        let Some(state) = state else {
            self.strays.fetch_add(1, Ordering::Relaxed);
            let messages: Vec<Message> = answer_stray(&message).into_iter().collect();
            messages.iter().for_each(|m| self.tap(Direction::Out, flow, m));
            return Replies { messages, opens_queue: false };
        };
        let reaction = state.receive(message, flow);
        let mut replies = reaction.replies;
        for send in reaction.sends {
            match self.pick(Some(flow)).filter(|f| f.id != flow) {
                Some(other) if other.queue.try_send(send.to_bytes()).is_ok() => {
                    self.tap(Direction::Out, other.id, &send);
                }
                _ => replies.push(send),
            }
        }
        replies.iter().for_each(|m| self.tap(Direction::Out, flow, m));
        Replies { messages: replies, opens_queue: false }
    }

    fn set_trouble(&self, reason: String) {
        *self.last_error.lock() = Some(reason);
    }

    fn flow_ended(&self, id: FlowId, end: &FlowEnd) {
        self.flows().retain(|f| f.id != id);
        if !matches!(end, FlowEnd::ClosedHere) {
            self.lost.fetch_add(1, Ordering::Relaxed);
            self.set_trouble(end.to_string());
            tracing::debug!(flow = id.0, %end, "connection to the gateway ended");
        }
        let mut users: Vec<Arc<UserState>> = self.users().values().filter_map(Weak::upgrade).collect();
        users.retain(|state| state.core().leave_flow(id));
        // In the order of names, so that a simulated run can be repeated exactly.
        users.sort_by(|one, other| one.name.cmp(&other.name));
        users.iter().for_each(|state| state.flow_lost(id));
        self.flows_changed.notify_waiters();
    }
}
