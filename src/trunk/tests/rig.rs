//! Two nodes with one record store, a Mediation Server and a phone system, all in this process.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_lab::trunk::{Answering, PeerOptions, Phase, SeenCall, TrunkPeer};
use lyncpin_node::clock::Clock;
use lyncpin_node::store::{FencedStore, MemoryStore, Records};
use lyncpin_node::trace::Tap;
use lyncpin_node::transport::{Connector, ListenOptions, Listener};
use lyncpin_proto::config::{Config, check};
use lyncpin_proto::machine::directory::Directory;
use lyncpin_proto::sip::stream::Limits;
use lyncpin_users::files::dial_plan;
use tokio::sync::{mpsc, oneshot};
use tokio::task::{AbortHandle, LocalSet};

use super::super::{PREFIX, PeerMessage, REQUESTS_MAX, Reading, Request, Setup, TrunkState, connect, run};
use crate::machine::{AnsweredInLync, Call};

pub const PATIENCE: Duration = Duration::from_secs(30);

pub fn test<F: Future>(test: F) -> F::Output {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    LocalSet::new().block_on(&runtime, test)
}

pub async fn until(what: &str, mut is_so: impl FnMut() -> bool) {
    let polling = async {
        while !is_so() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::time::timeout(PATIENCE, polling).await.expect(what);
}

type Requests = Rc<RefCell<BTreeMap<String, mpsc::Sender<Request>>>>;

/// One node's part of the trunk.
pub struct Node {
    pub address: SocketAddr,
    pub records: Records,
    pub is_leaving: Rc<Cell<bool>>,
    pub may_act: Rc<Cell<bool>>,
    pub state: TrunkState,
    pub counts: Rc<RefCell<BTreeMap<&'static str, u64>>>,
    pub answered_in_lync: Rc<RefCell<Vec<AnsweredInLync>>>,
    name: String,
    requests: Requests,
    tasks: Vec<AbortHandle>,
}

impl Drop for Node {
    fn drop(&mut self) {
        self.requests.borrow_mut().remove(&self.name);
        self.tasks.iter().for_each(AbortHandle::abort);
    }
}

impl Node {
    pub async fn hand_over(&self, successor: &str) -> super::super::Moved {
        self.is_leaving.set(true);
        let (done, moved) = oneshot::channel();
        let requests = self.requests.borrow()[&self.name].clone();
        requests.send(Request::HandOver { successor: successor.to_owned(), done }).await.unwrap();
        moved.await.unwrap()
    }

    /// Records of calls, also of those that have ended.
    pub fn stored(&self) -> usize {
        self.records.store().scan(PREFIX).len()
    }

    /// Calls that have not ended at every side.
    pub fn calls(&self) -> usize {
        self.records.load_all::<Call>(PREFIX).flatten().filter(|call| !call.value.has_ended()).count()
    }
}

pub struct Site {
    pub store: Arc<dyn FencedStore>,
    pub nodes: Vec<Option<Node>>,
    pub lync: TrunkPeer,
    pub phones: TrunkPeer,
    pub config: Config,
    requests: Requests,
}

impl Site {
    /// `keys`: more lines of `[trunk]`.
    pub async fn start(keys: &str) -> Self {
        Self::start_with(keys, 0).await
    }

    /// `ahead_ms`: by how much the second node's clock is ahead of the first one's.
    pub async fn start_with(keys: &str, ahead_ms: u64) -> Self {
        let store: Arc<dyn FencedStore> = Arc::new(MemoryStore::new());
        let mut listeners = Vec::new();
        for _ in 0..2 {
            let options =
                ListenOptions { peers_allowed: vec!["127.0.0.0/8".parse().unwrap()], ..ListenOptions::default() };
            listeners.push(Listener::bind(options, None).await.unwrap());
        }
        let gateways: Vec<SocketAddr> = listeners.iter().map(Listener::address).collect();
        let peer = async |host: [u8; 4], is_lync| {
            let listen = (host, 0).into();
            let answering = Answering::Rings;
            TrunkPeer::start(PeerOptions { listen, gateways: gateways.clone(), is_lync, answering }).await.unwrap()
        };
        let lync = peer([127, 0, 0, 2], true).await;
        let phones = peer([127, 0, 0, 3], false).await;
        let config = check(&format!(
            "[trunk]\nlisten = [\"tcp://127.0.0.1:0\"]\n{keys}\n\
             [[trunk.peers]]\nname = \"med01\"\nside = \"lync\"\naddress = \"tcp://{}\"\n\
             [[trunk.peers]]\nname = \"pbx1\"\naddress = \"tcp://{}\"\n\
             [[cti]]\nname = \"cm1\"\naddress = \"csta://127.0.0.1:1\"\n",
            lync.address(),
            phones.address()
        ));
        let config = config.unwrap();
        let mut site = Self { store, nodes: Vec::new(), lync, phones, config, requests: Requests::default() };
        for (n, listener) in listeners.into_iter().enumerate() {
            let clock = Clock::start().ahead(n as u64 * ahead_ms);
            let node = site.node(&format!("node{}", n + 1), clock, listener).await;
            site.nodes.push(Some(node));
        }
        site
    }

    async fn node(&self, name: &str, clock: Clock, mut listener: Listener) -> Node {
        let records = Records::join(self.store.clone(), name).await.unwrap();
        let (requests, asked) = mpsc::channel(REQUESTS_MAX);
        self.requests.borrow_mut().insert(name.to_owned(), requests);
        let (accepting, accepted) = mpsc::channel(16);
        let address = listener.address();
        let accepting = tokio::task::spawn_local(async move {
            while let Some(next) = listener.accept().await {
                let _ = accepting.send(next).await;
            }
        });
        let rules = Arc::new(lyncpin_admin::feature::rules::rules(
            &self.config,
            Arc::new(Directory::default()),
            dial_plan(&self.config).unwrap(),
            0,
        ));
        let is_leaving = Rc::new(Cell::new(false));
        let may_act = Rc::new(Cell::new(true));
        let state = TrunkState::default();
        let counts = Rc::<RefCell<BTreeMap<&'static str, u64>>>::default();
        let answered_in_lync = Rc::<RefCell<Vec<AnsweredInLync>>>::default();
        let all = self.requests.clone();
        let own = name.to_owned();
        let others = move || all.borrow().keys().filter(|name| **name != own).cloned().collect();
        let all = self.requests.clone();
        let setup = Setup {
            name: name.to_owned(),
            records: records.clone(),
            clock,
            tap: Arc::new(Tap::new(0, None)),
            trunk: self.config.trunk.clone(),
            rules: Box::new(move || rules.clone()),
            tcp: address.to_string(),
            tls: String::new(),
            reading: Reading { limits: Limits::default(), head_timeout: Duration::from_secs(10) },
            accepted: Arc::new(accepted.into()),
            requests: Arc::new(asked.into()),
            connect: Box::new(|peer, hop| Box::pin(connect(Connector::default(), peer, hop))),
            may_act: Box::new({
                let may_act = may_act.clone();
                move || may_act.get()
            }),
            is_leaving: Box::new({
                let is_leaving = is_leaving.clone();
                move || is_leaving.get()
            }),
            others: Box::new(others),
            ask: Box::new(move |to, message| {
                let node = all.borrow().get(to).cloned();
                Box::pin(async move {
                    let (peer_message, text) = PeerMessage::read(&message)?;
                    let (answer, output) = oneshot::channel();
                    let node = node.ok_or("it does not answer")?;
                    node.send(Request::PeerMessage { peer_message, text, answer })
                        .await
                        .map_err(|error| error.to_string())?;
                    serde_json::to_vec(&output.await.map_err(|error| error.to_string())?)
                        .map_err(|error| error.to_string())
                })
            }),
            count: Box::new({
                let counts = counts.clone();
                move |what| *counts.borrow_mut().entry(what).or_default() += 1
            }),
            answered_in_lync: Box::new({
                let answered = answered_in_lync.clone();
                move |call| answered.borrow_mut().push(call)
            }),
            state: state.clone(),
        };
        let running = tokio::task::spawn_local(async move { match run(setup).await {} });
        let tasks = vec![accepting.abort_handle(), running.abort_handle()];
        let name = name.to_owned();
        let requests = self.requests.clone();
        Node { address, records, is_leaving, may_act, state, counts, answered_in_lync, name, requests, tasks }
    }

    pub fn at(&self, n: usize) -> &Node {
        self.nodes[n].as_ref().expect("it runs")
    }

    /// Kills a node. The other one gets its records.
    pub async fn lose(&mut self, n: usize) {
        let lost = self.nodes[n].take().expect("it runs").records.incarnation();
        self.at(1 - n).records.fence(lost).await.unwrap();
    }

    /// Waits until a peer sees its newest call in this phase, and returns it.
    pub async fn sees(&self, peer: &TrunkPeer, phase: Phase) -> SeenCall {
        let newest = || peer.calls().into_iter().next_back();
        until(&format!("{phase:?}"), || newest().is_some_and(|call| call.phase == phase)).await;
        newest().expect("it was there")
    }

    /// A Lync user calls a phone, which answers. Returns the call's id at either side.
    pub async fn talk(&self) -> (usize, usize) {
        let ours = self.lync.call("+14255550101", "+14255550199").await;
        let theirs = self.sees(&self.phones, Phase::Ringing).await.id;
        self.phones.answer(theirs, 200);
        self.sees(&self.lync, Phase::Talking).await;
        self.sees(&self.phones, Phase::Talking).await;
        // RFC 3261 §14.1: before that, another INVITE would be refused.
        until("the phone has the ACK", || self.phones.faults().is_empty()).await;
        (ours, theirs)
    }

    /// No call is left, and no peer has anything to complain about.
    pub async fn is_clean(&self) {
        let node = self.nodes.iter().flatten().next().expect("a node runs");
        until("no call is left", || node.calls() == 0).await;
        until("the last responses arrive", || self.lync.faults().is_empty() && self.phones.faults().is_empty()).await;
    }
}
