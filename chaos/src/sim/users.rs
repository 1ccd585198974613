//! Simulated users with real clients, and the balancer between them and the nodes. What the users see is recorded.

use std::cell::Cell;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_core::people::user_index::Appearance;
use lyncpin_lab::client::{FLOWS_MAX, FrontEnd, FrontEndOptions, RccUser, Spread, Unanswered, UserOptions};
use lyncpin_protocol::csta::{ConnectionId, LocalState, Service};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, DuplexStream, duplex, split};
use tokio::sync::mpsc;
use tokio::task::spawn_local;
use tokio::time::sleep;

use super::notes::Notes;
use super::random;
use super::run_log::{RunLog, log_line};
use crate::history::EntryKind;

/// Flows that the balancer keeps open. The front end lets a node open the others.
const FLOWS: usize = 2;
pub(super) const PIPE_BYTES: usize = 64 * 1024;
/// After a node has closed its connection, its last messages may still be on their way to the front end.
const GONE_AFTER: Duration = Duration::from_millis(50);
/// Interval of the balancer's health checks.
const HEALTH_MS: u64 = 50;
/// After this many failed health checks in a row, a machine's connections are moved.
const ILL_MAX: u32 = 4;
/// Timer F (RFC 3261), shortened like all times in a run.
pub const ANSWER_TIMEOUT_MS: u64 = 6_000;

/// Attempts after a lost dialog. A run in which no node serves again must end, too.
const SIGN_INS_MAX: u32 = 50;

pub fn line(user: u64) -> String {
    format!("tel:+1425555{user:04};ext={user:04}", user = 5100 + user)
}

pub fn device(user: u64) -> String {
    format!("{}", 5100 + user)
}

pub fn sip(user: u64) -> String {
    format!("sip:user{}@contoso.com", device(user))
}

pub fn appearance(user: u64) -> Appearance {
    Appearance::new(sip(user), line(user), device(user))
}

/// Connections between the front end and the nodes. Clones share them.
#[derive(Clone)]
pub struct Hub(Rc<HubState>);

struct HubState {
    front_end: FrontEnd,
    /// Maximum delay on a connection.
    takes_us: Cell<u64>,
    flows: Cell<usize>,
    is_healed: Cell<bool>,
    pipes: mpsc::UnboundedSender<Pipe>,
}

/// A connection between the front end and a machine. It does not depend on any node's tasks.
struct Pipe {
    near: DuplexStream,
    far: DuplexStream,
    machine: u64,
}

/// How the balancer checks a machine and connects to it.
pub trait Machines {
    fn is_healthy(&self, machine: u64) -> bool;
    fn is_up(&self, machine: u64) -> bool;
    fn accept(&self, machine: u64, stream: DuplexStream);
}

impl Hub {
    /// `takes_us`: maximum delay on a connection.
    pub fn new(spread: Spread, takes_us: u64, notes: Arc<Notes>) -> (Self, impl FnOnce(Rc<dyn Machines>)) {
        let options = FrontEndOptions {
            spread,
            repeats_on_flow_loss: true,
            history: Some(notes.clone()),
            tap: Some(notes),
            // The identifiers are in the records, and change their compressed size and so the writes to the disk.
            id_seed: Some(0),
            ..FrontEndOptions::front_end("fe01.contoso.com")
        };
        let (pipes, mut waiting) = mpsc::unbounded_channel::<Pipe>();
        let (front_end, takes_us) = (FrontEnd::new(options), Cell::new(takes_us));
        let hub =
            Self(Rc::new(HubState { front_end, takes_us, flows: Cell::new(0), is_healed: Cell::new(false), pipes }));
        let own = hub.clone();
        let start = move |machines: Rc<dyn Machines>| {
            for turn in 0..FLOWS as u64 {
                spawn_local(own.clone().keep_flow(turn, machines.clone()));
            }
            spawn_local(async move {
                while let Some(pipe) = waiting.recv().await {
                    spawn_local(own.clone().carry(pipe, machines.clone()));
                }
            });
        };
        (hub, start)
    }

    pub fn user(&self, user: u64) -> RccUser {
        let mut options = UserOptions::new(sip(user), line(user), "sip:rccgw@rccgw.contoso.com");
        options.epid = format!("{user:010x}");
        options.answer_timeout = Duration::from_millis(ANSWER_TIMEOUT_MS);
        self.0.front_end.user(options)
    }

    /// Keeps one of the balancer's connections open.
    async fn keep_flow(self, turn: u64, machines: Rc<dyn Machines>) {
        let mut next = turn;
        loop {
            next += 1;
            let machine = 1 + (next + random::within(0..2)) % 2;
            let Some(machine) = [machine, 3 - machine].into_iter().find(|machine| machines.is_healthy(*machine)) else {
                sleep(Duration::from_millis(HEALTH_MS)).await;
                continue;
            };
            let (client, near) = duplex(PIPE_BYTES);
            if self.0.front_end.attach(client).is_ok() {
                let (far, stream) = duplex(PIPE_BYTES);
                machines.accept(machine, stream);
                self.clone().carry(Pipe { near, far, machine }, machines.clone()).await;
            }
            sleep(Duration::from_millis(random::within(5..40))).await;
        }
    }

    /// Reduces the delay on connections to its minimum, and refuses no further connection.
    pub fn stop_faults(&self) {
        self.0.is_healed.set(true);
        self.0.takes_us.set(1);
    }

    /// Forwards data from one side to the other, with a delay. If the machine stops, half of the data on its way is
    /// lost, because its kernel resets the connection.
    pub(super) async fn forward(
        &self,
        mut from: impl AsyncRead + Unpin,
        mut to: impl AsyncWrite + Unpin,
        is_up: impl Fn() -> bool,
    ) {
        let mut piece = vec![0; PIPE_BYTES];
        while let Ok(length @ 1..) = from.read(&mut piece).await {
            sleep(Duration::from_micros(random::within(0..self.0.takes_us.get()))).await;
            if (!is_up() && random::happens(500)) || to.write_all(&piece[..length]).await.is_err() {
                break;
            }
        }
    }

    /// Returns when one side closes the connection, or when the machine behind it fails its health checks.
    async fn carry(self, pipe: Pipe, machines: Rc<dyn Machines>) {
        let Pipe { near, far, machine } = pipe;
        let ((from_near, to_near), (from_far, to_far)) = (split(near), split(far));
        self.0.flows.set(self.0.flows.get() + 1);
        let is_up = || machines.is_up(machine);
        let watching = async {
            let mut ill = 0;
            while ill < ILL_MAX {
                sleep(Duration::from_millis(HEALTH_MS)).await;
                ill = if machines.is_healthy(machine) { 0 } else { ill + 1 };
            }
        };
        tokio::select! {
            biased;
            // The node's last message is delivered before the end of its connection.
            () = self.forward(from_far, to_near, is_up) => {}
            () = async { self.forward(from_near, to_far, is_up).await; sleep(GONE_AFTER).await } => {}
            () = watching => {}
        }
        self.0.flows.set(self.0.flows.get() - 1);
    }

    /// Opens a connection from a machine to the front end. `is_shared`: the front end sends its own requests over it, too.
    /// It never does in a live run, and must not if the node is alone, because that bypasses the balancer's choice.
    pub async fn dial(&self, machine: u64, is_shared: bool) -> Option<DuplexStream> {
        sleep(Duration::from_micros(random::within(0..self.0.takes_us.get()))).await;
        // A real front end limits only the connections that it opens. So a refusal is a fault, and ends with the others.
        let is_full = self.0.flows.get() >= FLOWS_MAX;
        if is_full && !self.0.is_healed.get() {
            return None;
        }
        let (client, near) = duplex(PIPE_BYTES);
        if is_shared && !is_full {
            self.0.front_end.attach(client).ok()?;
        } else {
            self.0.front_end.accept(client);
        }
        let (far, stream) = duplex(PIPE_BYTES);
        // Err: the run is over.
        let _ = self.0.pipes.send(Pipe { near, far, machine });
        Some(stream)
    }
}

/// Numbers that are dialled by one call each. They identify the operation in the PBX's record.
#[derive(Default)]
pub struct Numbers(Cell<u64>);

impl Numbers {
    pub(super) fn next(&self) -> String {
        self.0.set(self.0.get() + 1);
        format!("+1900{:07}", self.0.get())
    }
}

pub struct Person {
    pub number: u64,
    pub client: RccUser,
    pub numbers: Rc<Numbers>,
    /// How many of a thousand actions are sign-outs, as in the plan.
    pub leaves_permille: u64,
    /// Signs in again after a 481. Every second such user makes no calls, so no event ends a superseded session.
    pub may_lose_dialog: bool,
    pub notes: Arc<Notes>,
    pub run_log: RunLog,
}

impl Person {
    /// Signs in and makes calls until `until_ms`.
    pub async fn live(self: Rc<Self>, until_ms: u64, pace_ms: u64) {
        while self.run_log.now_ms() < until_ms {
            sleep(Duration::from_millis(random::within(5..pace_ms * 4))).await;
            if !self.client.is_signed_in() {
                self.sign_in().await;
                continue;
            }
            let calls: Vec<(String, LocalState)> =
                self.client.with_view(|view| view.calls().iter().map(|call| (call.id.clone(), call.local)).collect());
            match calls.first() {
                // Without sign-outs no random number is drawn for them, so that the other
                // profiles' runs do not change.
                _ if self.leaves_permille > 0 && random::happens(self.leaves_permille) => self.sign_out_and_in().await,
                _ if self.may_lose_dialog && self.number.is_multiple_of(2) => {
                    self.request(Service::GetDoNotDisturb { device: self.client.line() }, "").await;
                }
                None if random::happens(850) => self.make_call().await,
                Some((call, local)) => self.work_on(call, *local).await,
                None => {
                    let device = self.client.line();
                    let on = random::happens(500);
                    self.request(Service::SetDoNotDisturb { device: device.clone(), on }, "").await;
                    self.request(Service::GetDoNotDisturb { device }, "").await;
                }
            }
        }
    }

    pub async fn sign_in(&self) -> bool {
        let signed_in = self.client.sign_in().await;
        let result = signed_in.as_ref().map(|_| ()).map_err(ToString::to_string);
        log_line!(self.run_log, "user {} signs in: {result:?}", self.number);
        if signed_in.is_err() {
            sleep(Duration::from_millis(random::within(50..200))).await;
            return false;
        }
        let (call_id, tag) = (self.client.call_id().to_string(), self.client.remote_tag().unwrap_or_default());
        self.notes.add(EntryKind::SignedIn { user: device(self.number), call_id, tag });
        true
    }

    /// Signs in again after the sign-out: at the end every user's view is compared.
    async fn sign_out_and_in(&self) {
        self.notes.add(EntryKind::SignedOut { user: device(self.number) });
        let result = self.client.sign_out().await.map(|_| ()).map_err(|error| error.to_string());
        log_line!(self.run_log, "user {} signs out: {result:?}", self.number);
        sleep(Duration::from_millis(random::within(5..200))).await;
        while !self.sign_in().await {}
    }

    async fn make_call(&self) {
        let number = self.numbers.next();
        let called = format!("tel:{number}");
        let (calling, auto_originate) = (self.client.line(), Some("doNotPrompt".into()));
        self.request(Service::MakeCall { calling, called, auto_originate, correlator: None }, &number).await;
    }

    async fn work_on(&self, call: &str, local: LocalState) {
        let connection = ConnectionId::new(call, self.client.line());
        let service = match local {
            LocalState::Connected if random::happens(400) => Service::HoldCall { call: connection },
            LocalState::Hold if random::happens(600) => Service::RetrieveCall { call: connection },
            _ => Service::ClearConnection { connection, reason: None },
        };
        self.request(service, call).await;
    }

    /// Sends a service. The history records its outcome.
    async fn request(&self, service: Service, about: &str) {
        let name = service.name();
        let answer = self.client.invoke(service).await;
        let is_lost = self.may_lose_dialog && matches!(answer, Err(Unanswered::Sip { status: 481, .. }));
        let result = answer.map(|reply| reply.is_done()).map_err(|error| error.to_string());
        log_line!(self.run_log, "user {} asks {name} {about}: {result:?}", self.number);
        for _ in 0..if is_lost { SIGN_INS_MAX } else { 0 } {
            if self.sign_in().await {
                break;
            }
        }
    }

    /// Sends one more request after all repairs. It must succeed.
    pub async fn prove(&self) {
        if !self.client.is_signed_in() && !self.sign_in().await {
            return;
        }
        let device = self.client.line();
        self.request(Service::GetDoNotDisturb { device }, "").await;
    }
}
