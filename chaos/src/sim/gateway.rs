//! The I/O of a simulated data node. It does with channels what `actor/` does with mailboxes and sockets, around
//! the same state machines, records and flows.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::LocalBoxFuture;
use lyncpin::actor::flow;
use lyncpin::actor::node::flows::{FlowOptions, Flows};
use lyncpin::actor::node::hops::Hops;
use lyncpin::actor::record;
use lyncpin::csta::{Features, Outcome, Service};
use lyncpin::id::{Moment, SessionId};
use lyncpin::machine::input::{FlowId, Input as SessionInput};
use lyncpin::machine::routing::{Input, Router, Sequence, SignInResult};
use lyncpin::machine::rules::Rules;
use lyncpin::machine::session::{Context, Session};
use lyncpin::sip::Message;
use lyncpin::store::{Notice, Records, Watched};
use lyncpin::trace::Tap;
use tokio::io::DuplexStream;
use tokio::sync::mpsc;
use tokio::task::spawn_local;
use tokio::time::{Instant, sleep};

use super::host::{self, Running};
use super::net::Net;
use super::pbx::{Asker, FromPbx, LinkSender, Pbx};
use super::random;
use super::relay::{self, FarFlows};
use super::router;
use super::serve::PeerHandler;
use super::session;
use super::story::{Story, tell};
use super::users::Hub;

/// Interval of the lease checks, as in the product's adoption.
const LOOK_MS: u64 = 20;

/// Shared by all data nodes of a run.
pub struct Common {
    pub rules: Arc<Rules>,
    pub net: Net,
    pub pbx: Pbx,
    pub story: Story,
    pub hub: Hub,
    pub began: Instant,
    /// The current incarnation of each machine that serves.
    pub nodes: Rc<RefCell<BTreeMap<u64, Rc<Node>>>>,
}

impl Common {
    pub fn now(&self) -> Moment {
        Moment(1_700_000_000_000 + u64::try_from(self.began.elapsed().as_millis()).unwrap_or_default())
    }
}

/// A message to a session.
#[allow(clippy::large_enum_variant, reason = "a run holds a handful of them")]
pub enum Mail {
    Input(Box<SessionInput>),
    Inbound {
        sequence: Sequence,
        flow: FlowId,
        message: Box<Message>,
    },
    /// A message of the session was sent over this flow, which had to be found first.
    Sent {
        flow: FlowId,
        is_request: bool,
    },
    FlowClosed(FlowId),
}

/// One incarnation of one data node.
pub struct Node {
    pub common: Rc<Common>,
    pub running: Rc<Running>,
    pub records: Records,
    pub flows: Arc<Flows>,
    pub router: RefCell<Router<mpsc::UnboundedSender<Mail>>>,
    sequence: Cell<u64>,
    pub far_flows: FarFlows,
    pub hops: Hops<SessionId>,
    /// Has no receiver.
    tap: Tap,
    /// The features of the PBX, once it has reported them.
    pub features: RefCell<Option<Arc<Features>>>,
    pub link: RefCell<Option<LinkSender>>,
    pub asks: RefCell<BTreeMap<u64, (SessionId, lyncpin::machine::service_request::ServiceId)>>,
    pub xrefs: RefCell<BTreeMap<String, SessionId>>,
    tickets: Cell<u64>,
    /// Sessions that are notified of changes of the link.
    pub bound: RefCell<BTreeSet<SessionId>>,
}

impl Node {
    pub fn may_act(&self) -> bool {
        self.running.life.may_act()
    }

    pub fn cx<'a>(&self, rules: &'a Rules) -> Context<'a> {
        Context { rules, now: self.common.now() }
    }

    pub fn tell(&self, session: &SessionId, mail: Mail) {
        if let Some(inbox) = self.router.borrow().running().get(session) {
            // Err: the session has just ended.
            let _ = inbox.send(mail);
        }
    }

    /// A connection has ended. Notifies all sessions, so that each can check what it sent there.
    pub fn flow_closed(&self, flow: FlowId) {
        if self.flows.closed(flow) {
            let mut sessions: Vec<SessionId> = self.router.borrow().running().keys().cloned().collect();
            // Sorted, so that each run of a seed has the same order.
            sessions.sort();
            sessions.iter().for_each(|session| self.tell(session, Mail::FlowClosed(flow)));
        }
    }

    pub fn is_ours(&self, id: &SessionId) -> bool {
        self.records.owner_of(&record::key(id)) == Some(self.records.incarnation())
    }

    /// A connection from the balancer.
    pub fn accept(self: &Rc<Self>, stream: DuplexStream) -> FlowId {
        let handle = self.flows.open(None, ([10, 0, 0, 9], 5060).into(), false);
        let (node, id) = (self.clone(), handle.id);
        spawn_local(async move {
            let take = |message| router::receive(&node, handle.id, message);
            flow::run(stream, &handle, FlowOptions::default(), &node.tap, take).await;
            relay::flow_closed(&node, handle.id);
        });
        id
    }

    pub fn next_sequence(&self) -> Sequence {
        self.sequence.set(self.sequence.get() + 1);
        Sequence(self.sequence.get())
    }

    /// Whether this is the first response to its request over this connection.
    pub fn may_answer(&self, flow: FlowId, response: &Message) -> bool {
        self.router.borrow_mut().may_answer(self.common.now(), flow, response)
    }

    /// Starts a session of this node from its record, unless it already runs.
    pub fn start(self: &Rc<Self>, id: &SessionId) {
        let is_started = {
            let router = self.router.borrow();
            router.sign_ins.is_committing(id) || router.running().contains_key(id)
        };
        if is_started {
            return;
        }
        let Ok(Some(loaded)) = self.records.load::<Session>(&record::key(id)) else { return };
        if loaded.owner != self.records.incarnation() {
            return;
        }
        let (mut value, version) = (loaded.value, loaded.version);
        value.is_offered(self.features.borrow().clone());
        let result = self.router.borrow_mut().sign_ins.result(id);
        let (inbox, mail) = mpsc::unbounded_channel();
        let dialog = (value.dialog.call_id.as_str(), value.dialog.remote_tag.as_str());
        let last_flow = self.router.borrow_mut().started(id, dialog, inbox);
        let (heard_on, first) = match result {
            Some(SignInResult::Accepted(accepted)) => (Some(accepted.flow), accepted.first),
            // Users of the simulation do not cancel a sign-in.
            Some(SignInResult::Cancelled(_)) | None => {
                tell!(self.common.story, "node {} serves {id} from its record", self.running.machine);
                (last_flow, value.resume(self.cx(&self.common.rules)))
            }
        };
        spawn_local(session::serve(self.clone(), value, version, heard_on, first, mail));
        router::step(self, id, Input::Moved);
    }

    /// Starts every session that this node owns and that does not run.
    fn adopt(self: &Rc<Self>) {
        let own = self.records.incarnation();
        let orphans: Vec<SessionId> = self
            .records
            .load_all::<Session>("session/")
            .flatten()
            .filter(|loaded| loaded.owner == own)
            .map(|loaded| loaded.value.id)
            .collect();
        orphans.iter().for_each(|id| self.start(id));
    }

    /// Watches the cluster for changes that concern this node's sessions.
    async fn attend(self: Rc<Self>) {
        let own = self.records.incarnation();
        let mut notices = self.records.store().watch();
        let mut look = tokio::time::interval(Duration::from_millis(LOOK_MS));
        let mut may_act = true;
        self.adopt();
        loop {
            tokio::select! {
                biased;
                noticed = notices.next() => match noticed {
                    Some(Watched::Notice(Notice::Fenced { heir, moved, .. })) => {
                        router::moved_all(&self);
                        if heir == own && moved > 0 {
                            self.adopt();
                        }
                    }
                    Some(Watched::Notice(Notice::Replaced) | Watched::Missed(_)) => {
                        router::moved_all(&self);
                        self.adopt();
                    }
                    Some(Watched::Notice(Notice::Taken { key, .. } | Notice::Deleted { key, .. })) => {
                        if let Some(id) = key.strip_prefix(record::PREFIX) {
                            router::step(&self, &SessionId::new(id), Input::Moved);
                        }
                    }
                    Some(_) => {}
                    None => return,
                },
                _ = look.tick() => {
                    router::tick(&self);
                    let now = self.may_act();
                    if now && !may_act {
                        self.adopt();
                    }
                    may_act = now;
                }
            }
        }
    }

    /// Keeps the link to the PBX up, and distributes the messages it receives.
    async fn attend_link(self: Rc<Self>) {
        let asker = Asker { machine: self.running.machine, life: self.records.incarnation().0 };
        let probe = format!("features@{}", asker.life);
        loop {
            let mut end = self.common.pbx.open(asker);
            *self.link.borrow_mut() = Some(end.sender());
            let features = self.features.borrow().clone();
            for session in self.bound.borrow().iter() {
                self.tell(session, Mail::Input(SessionInput::LinkUp { features: features.clone() }.into()));
            }
            end.sender().ask(self.ticket(), &probe, &probe, Service::GetCstaFeatures { line: None });
            while let Some(what) = end.back.recv().await {
                match what {
                    FromPbx::Outcome { outcome: Outcome::GetCstaFeatures { features }, .. } => {
                        *self.features.borrow_mut() = Some(Arc::new(features));
                    }
                    FromPbx::Outcome { ticket, outcome } => self.settled(ticket, Ok(outcome)),
                    FromPbx::Event(event) => {
                        let session = self.xrefs.borrow().get(&event.xref).cloned();
                        if let Some(session) = session {
                            self.tell(&session, Mail::Input(SessionInput::PbxEvent { event }.into()));
                        }
                    }
                    FromPbx::Closed => break,
                }
            }
            *self.link.borrow_mut() = None;
            self.xrefs.borrow_mut().clear();
            let lost: Vec<u64> = self.asks.borrow().keys().copied().collect();
            for ticket in lost {
                self.settled(ticket, Err(lyncpin::machine::service_request::LinkFailed::Lost));
            }
            for session in self.bound.borrow().iter() {
                self.tell(session, Mail::Input(SessionInput::LinkDown.into()));
            }
            sleep(Duration::from_millis(random::within(50..300))).await;
        }
    }

    pub fn ticket(&self) -> u64 {
        self.tickets.set(self.tickets.get() + 1);
        self.tickets.get()
    }

    pub fn settled(&self, ticket: u64, result: Result<Outcome, lyncpin::machine::service_request::LinkFailed>) {
        let Some((session, ask)) = self.asks.borrow_mut().remove(&ticket) else { return };
        if let Ok(Outcome::MonitorStart { xref, .. }) = &result {
            self.xrefs.borrow_mut().insert(xref.clone(), session.clone());
        }
        self.tell(&session, Mail::Input(SessionInput::Settled { ask, result }.into()));
    }
}

/// Data nodes of one run.
pub struct DataNodes(pub Rc<Common>);

struct PeerReceiver {
    common: Rc<Common>,
    machine: u64,
}

impl PeerHandler for PeerReceiver {
    fn heard(&self, from: u64, word: Vec<u8>) -> LocalBoxFuture<'static, Vec<u8>> {
        let node = self.common.nodes.borrow().get(&self.machine).cloned();
        Box::pin(async move { relay::hear(node, from, &word) })
    }
}

impl host::Gateway for DataNodes {
    fn ear(&self, machine: u64) -> Rc<dyn PeerHandler> {
        Rc::new(PeerReceiver { common: self.0.clone(), machine })
    }

    fn run(&self, running: Rc<Running>) -> LocalBoxFuture<'static, ()> {
        let common = self.0.clone();
        Box::pin(async move {
            let Some(records) = running.records.borrow().clone() else { return };
            let machine = running.machine;
            let node = Rc::new(Node {
                common: common.clone(),
                running,
                records,
                flows: Arc::default(),
                router: RefCell::default(),
                sequence: Cell::default(),
                far_flows: FarFlows::default(),
                hops: Hops::default(),
                tap: Tap::new(0, None),
                features: RefCell::default(),
                link: RefCell::default(),
                asks: RefCell::default(),
                xrefs: RefCell::default(),
                tickets: Cell::default(),
                bound: RefCell::default(),
            });
            common.nodes.borrow_mut().insert(machine, node.clone());
            spawn_local(node.clone().attend_link());
            node.attend().await;
        })
    }
}
