//! Carries out the calls of this node.
//!
//! A call's record is written before the effects that follow from it are carried out. Meanwhile the call's next
//! messages wait. A panic in one call ends neither the others nor that call: it continues from its record.

use std::convert::Infallible;
use std::future::pending;
use std::io;
use std::iter::from_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::future::{BoxFuture, LocalBoxFuture};
use futures_util::stream::FuturesUnordered;
use tokio::sync::mpsc;
use tokio::time::{Instant, MissedTickBehavior, interval, sleep_until};
use tracing::{debug, error, info, warn};

use super::calls::{CallEntry, Calls, PREFIX, key};
use super::connections::{Connections, Event, Way, whose};
use super::lanes::Lanes;
use super::probes::Probes;
use super::serving_nodes;
use super::state::{PeerState, State};
use super::switchover::Switchover;
use super::{Request, Setup};
use crate::id::Moment;
use crate::machine::input::FlowId;
use crate::machine::trunk::{
    Begun, Call, Context, Effect, Input, Peers, Settings, begins_call, id_of, key_of, key_replaced, refusal, stray,
};
use crate::sip::Message;
use crate::store::{CommitRefused, Notice, Watch, Watched};
use crate::transport::{Accepted, Stream};

/// Messages of all connections that wait for the worker. Then the connections are not read.
const EVENTS_MAX: usize = 1_024;
/// Messages that wait for one call while its record is written. Further ones are dropped; their senders repeat them.
const WAITING_MAX: usize = 256;
/// Interval of everything that has no event of its own.
const LOOK: Duration = Duration::from_millis(100);
/// After as many looks without a message of a peer, no exchange is in progress.
const BUSY_LOOKS: u8 = 10;
/// Shortest interval between two looks at the deadlines.
const DUE_PAUSE: Duration = Duration::from_millis(20);
/// A node that has just started enters itself within this time. Until then its calls are not taken from it.
const ENTERS_WITHIN: Duration = Duration::from_secs(5);
/// After this many panics a call is given up.
const CRASHES_MAX: u8 = 3;

/// Handles the calls whose records belong to this node.
pub async fn run(setup: Setup) -> Infallible {
    let (mut accepted, mut requests) = (setup.accepted.lock().await, setup.requests.lock().await);
    if !(setup.others)().is_empty() {
        tokio::task::spawn_local(serving_nodes::enter(setup.records.clone(), setup.name.clone()));
    }
    Worker::new(&setup).run(&mut accepted, &mut requests).await
}

/// `is_last`: the change will not be tried again.
pub type Written = (Arc<str>, Result<u64, CommitRefused>, bool);

pub(super) struct Worker<'s> {
    pub setup: &'s Setup,
    pub settings: Settings,
    pub peers: Peers,
    pub calls: Calls,
    pub connections: Connections,
    pub lanes: Lanes,
    pub switchover: Switchover,
    pub probes: Probes,
    pub opening: FuturesUnordered<BoxFuture<'static, (Way, io::Result<Stream>)>>,
    pub storing: FuturesUnordered<LocalBoxFuture<'static, Written>>,
    events: mpsc::Receiver<Event>,
    notices: Watch,
    could_act: bool,
    /// See [`BUSY_LOOKS`].
    busy_looks: u8,
    /// When to look for calls of nodes that handle none.
    take_over_at: Option<Instant>,
}

impl<'s> Worker<'s> {
    fn new(setup: &'s Setup) -> Self {
        // Before anything is read, so that no change is missed.
        let notices = setup.records.store().watch();
        let (inbox, events) = mpsc::channel(EVENTS_MAX);
        let settings = Settings {
            trunk: setup.trunk.clone(),
            rules: (setup.rules)(),
            tcp: setup.tcp.clone(),
            tls: setup.tls.clone(),
        };
        Self {
            setup,
            settings,
            peers: Peers::default(),
            calls: Calls::default(),
            connections: Connections::new(setup.records.incarnation(), setup.reading, inbox, setup.tap.clone()),
            lanes: Lanes::default(),
            switchover: Switchover::default(),
            probes: Probes::new(&setup.trunk),
            opening: FuturesUnordered::new(),
            storing: FuturesUnordered::new(),
            events,
            notices,
            could_act: false,
            busy_looks: 0,
            take_over_at: Some(Instant::now() + ENTERS_WITHIN),
        }
    }

    async fn run(
        mut self,
        accepted: &mut mpsc::Receiver<Accepted>,
        requests: &mut mpsc::Receiver<Request>,
    ) -> Infallible {
        let mut ticks = interval(LOOK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut looked = Instant::now();
        loop {
            let due = self.calls.next_due().map(|due| {
                let wait = Duration::from_millis(due.ms_from(self.setup.clock.now()));
                (Instant::now() + wait).max(looked + DUE_PAUSE)
            });
            let is_due = async {
                match due {
                    Some(due) => sleep_until(due).await,
                    None => pending().await,
                }
            };
            tokio::select! {
                Some(event) = self.events.recv() => self.happened(event),
                Some(accepted) = accepted.recv() => self.accepted(accepted),
                Some(request) = requests.recv() => self.requested(request),
                Some((id, done, is_last)) = self.storing.next(), if !self.storing.is_empty() => {
                    self.written(&id, done, is_last);
                    self.advance(&id);
                }
                Some((way, stream)) = self.opening.next(), if !self.opening.is_empty() => self.opened(way, stream),
                Some((lane, answer)) = self.lanes.next(), if self.lanes.is_asking() => self.answered(&lane, answer),
                Some(given) = self.switchover.next(), if self.switchover.is_asking() => self.given(given),
                noticed = self.notices.next() => match noticed {
                    Some(noticed) => self.noticed(noticed),
                    // The store has stopped, and the node with it.
                    None => pending().await,
                },
                () = is_due => {
                    looked = Instant::now();
                    let now = self.now();
                    let due: Vec<Arc<str>> = from_fn(|| self.calls.take_due(now)).collect();
                    due.iter().for_each(|id| self.input(id, Input::Tick));
                }
                _ = ticks.tick() => self.tick(),
            }
        }
    }

    pub fn now(&self) -> Moment {
        self.setup.clock.now()
    }

    pub fn may_act(&self) -> bool {
        (self.setup.may_act)()
    }

    fn accepted(&mut self, Accepted { stream, peer }: Accepted) {
        match whose(&self.setup.trunk.peers, &peer) {
            Some(known) => {
                let flow = self.connections.add(stream, &known.name, peer.address, peer.secure);
                debug!(peer = %known.name, flow = flow.0, "connection accepted");
            }
            None => {
                warn!(peer = %peer.address, "connection closed: this peer of the trunk must use TLS, see its address in [[trunk.peers]]");
                (self.setup.count)("peer_refused");
            }
        }
    }

    fn happened(&mut self, event: Event) {
        match event {
            Event::Closed { flow } => self.connections.closed(flow),
            Event::Message { flow, message } => {
                let Some(peer) = self.connections.peer_of(flow).cloned() else { return };
                if !self.probed(&message) {
                    if message.method() != Some("OPTIONS") {
                        self.busy_looks = BUSY_LOOKS;
                    }
                    self.received(flow, &peer, message);
                }
            }
        }
    }

    /// A message has arrived here, from a peer or through another node.
    pub fn received(&mut self, flow: FlowId, peer: &Arc<str>, message: Box<Message>) {
        if let Some(id) = key_of(&message).and_then(|key| self.calls.find(&key)) {
            self.input(&id, Input::Message { flow, message });
        } else if let Some(id) = self.begun_elsewhere(&message) {
            self.pass_on(id, flow, peer, message);
        } else if begins_call(&message) {
            match self.may_act() && !(self.setup.is_leaving)() {
                true => self.begin(flow, peer, message),
                false => self.pass_on_new(flow, peer, message),
            }
        } else if let Some(id) = id_of(&message).map(Arc::from) {
            self.pass_on(id, flow, peer, message);
        } else if message.method() == Some("CANCEL") {
            self.pass_on_new(flow, peer, message);
        } else {
            self.answer_stray(flow, peer, &message);
        }
    }

    pub fn answer_stray(&mut self, flow: FlowId, peer: &str, message: &Message) {
        let is_serving = self.may_act() && !(self.setup.is_leaving)();
        if let Some(response) = stray(message, is_serving, &self.settings) {
            self.respond(peer, flow, response);
        }
    }

    pub fn refuse(&mut self, flow: FlowId, peer: &str, request: &Message, status: u16, retry_after_s: Option<u32>) {
        if let Some(response) = refusal(request, status, retry_after_s, &self.settings) {
            (self.setup.count)("refused");
            self.respond(peer, flow, response);
        }
    }

    pub fn begin(&mut self, flow: FlowId, peer: &Arc<str>, invite: Box<Message>) {
        let Ok(number) = getrandom::u32() else { return self.refuse(flow, peer, &invite, 500, None) };
        let mark = key_of(&invite).map(|key| key.mark()).unwrap_or_default();
        let id: Arc<str> = format!("{mark}{number:08x}").into();
        for peer in &self.setup.trunk.peers {
            self.peers.set_calls(&peer.name, self.calls.of_peer(&peer.name));
        }
        let (now, other) = (self.now(), self.replaced_by(&invite));
        let context = Context { now, settings: &self.settings, peers: &self.peers, other: other.as_deref() };
        match catch_unwind(AssertUnwindSafe(|| Call::begin(&id, peer, flow, &invite, &context))) {
            Ok(Begun::Call { call, effects }) => {
                (self.setup.count)("begun");
                self.peers.began(now);
                let mut entry = CallEntry::new(call, 0);
                entry.invite = Some((flow, invite));
                self.calls.insert(id.clone(), entry);
                self.store(&id, effects);
                self.advance(&id);
            }
            Ok(Begun::Refused(response)) => {
                (self.setup.count)("refused");
                self.respond(peer, flow, *response);
            }
            Err(_) => {
                error!(call = %id, "a new call has caused a panic and is refused; please report this with the lines above");
                self.refuse(flow, peer, &invite, 500, None);
            }
        }
    }

    pub fn input(&mut self, id: &Arc<str>, input: Input) {
        let Some(entry) = self.calls.get_mut(id) else { return };
        if entry.waiting.len() >= WAITING_MAX {
            return (self.setup.count)("overflow");
        }
        entry.waiting.push_back(input);
        self.advance(id);
    }

    /// Handles what waits for a call, until its record must be written.
    pub fn advance(&mut self, id: &Arc<str>) {
        while self.may_act() {
            let Some(entry) = self.calls.get_mut(id).filter(|entry| entry.effects.is_none()) else { return };
            let Some(input) = entry.waiting.pop_front() else { return };
            if let Some(effects) = self.step(id, input) {
                self.store(id, effects);
            }
        }
    }

    /// The call with the dialog that this message wants to replace.
    fn replaced_by(&self, message: &Message) -> Option<Box<Call>> {
        let id = self.calls.find(&key_replaced(message)?)?;
        self.calls.get(&id).map(|entry| entry.call.clone())
    }

    /// `None`: the call is as it was before.
    fn step(&mut self, id: &Arc<str>, input: Input) -> Option<Vec<Effect>> {
        let other = match &input {
            Input::Message { message, .. } => self.replaced_by(message).filter(|other| other.id() != &**id),
            _ => None,
        };
        let context = Context {
            now: self.setup.clock.now(),
            settings: &self.settings,
            peers: &self.peers,
            other: other.as_deref(),
        };
        let entry = self.calls.get_mut(id)?;
        let stepped = catch_unwind(AssertUnwindSafe(|| entry.call.step(input, &context)));
        if stepped.is_err() {
            self.crashed(id);
        }
        self.calls.changed(id);
        stepped.ok()
    }

    /// The call may be half changed. Its record is not.
    fn crashed(&mut self, id: &Arc<str>) {
        (self.setup.count)("crashed");
        let stored = self.setup.records.load::<Call>(&key(id)).ok().flatten();
        let Some(entry) = self.calls.get_mut(id) else { return };
        entry.crashes += 1;
        match stored {
            Some(stored) if entry.crashes < CRASHES_MAX => {
                error!(call = %id, "a message has caused a panic and is ignored; please report this with the lines above");
                *entry.call = stored.value;
            }
            _ => {
                error!(call = %id, "a call crashes repeatedly and is given up; please report this with the lines above");
                let version = entry.version;
                self.calls.remove(id);
                let removing = self.setup.records.remove(&key(id), version);
                tokio::task::spawn_local(async move {
                    if let Err(why) = removing.await {
                        warn!(reason = %why, "the record of a call is not removed");
                    }
                });
            }
        }
    }

    fn noticed(&mut self, noticed: Watched) {
        let own = self.setup.records.incarnation();
        match noticed {
            Watched::Notice(Notice::Fenced { successor, .. }) => {
                self.repeat_invites();
                if successor == own {
                    self.resume_all();
                }
                self.take_over_at = Some(Instant::now() + ENTERS_WITHIN);
            }
            Watched::Notice(Notice::Joined { .. }) => {
                // A node that restarts quickly is not fenced.
                self.repeat_invites();
                self.take_over_at = Some(Instant::now() + ENTERS_WITHIN);
            }
            Watched::Notice(Notice::Replaced) | Watched::Missed(_) => {
                for id in self.calls.ids() {
                    let is_stored = self.calls.get(&id).is_some_and(|entry| entry.version > 0);
                    if is_stored && self.setup.records.owner_of(&key(&id)).is_some_and(|owner| owner != own) {
                        self.calls.remove(&id);
                    }
                }
                self.resume_all();
            }
            Watched::Notice(Notice::Taken { key, owner, .. }) if owner != own => {
                if let Some(id) = key.strip_prefix(PREFIX).map(Arc::from)
                    && let Some(entry) = self.calls.remove(&id)
                {
                    self.pass_on_waiting(&id, entry.waiting);
                }
            }
            Watched::Notice(_) => {}
        }
    }

    /// Continues the calls that this node owns and does not handle: those of a lost node.
    fn resume_all(&mut self) {
        let own = self.setup.records.incarnation();
        let mut resumed = 0;
        for loaded in self.setup.records.load_all::<Call>(PREFIX) {
            match loaded {
                Ok(loaded) if loaded.owner == own => {
                    let id: Arc<str> = loaded.key.strip_prefix(PREFIX).unwrap_or(&loaded.key).into();
                    if self.calls.get(&id).is_none() && !self.switchover.is_moving(&id) {
                        resumed += 1;
                        self.calls.insert(id.clone(), CallEntry::new(Box::new(loaded.value), loaded.version));
                        self.input(&id, Input::Resume);
                    }
                }
                Ok(_) => {}
                Err(why) => warn!(key = %why.key, reason = %why, "a call cannot be read and is not continued"),
            }
        }
        if resumed > 0 {
            info!(calls = resumed, "calls of the trunk taken over");
            for _ in 0..resumed {
                (self.setup.count)("taken_over");
            }
        }
    }

    /// Continues one call that this node owns, because a message has come for it. False: there is none.
    pub fn resume(&mut self, id: &Arc<str>) -> bool {
        if self.calls.get(id).is_none()
            && let Ok(Some(loaded)) = self.setup.records.load::<Call>(&key(id))
            && loaded.owner == self.setup.records.incarnation()
        {
            (self.setup.count)("taken_over");
            self.calls.insert(id.clone(), CallEntry::new(Box::new(loaded.value), loaded.version));
            self.input(id, Input::Resume);
        }
        self.calls.get(id).is_some()
    }

    fn tick(&mut self) {
        let can_act = self.may_act();
        if can_act && !self.could_act {
            self.resume_all();
            self.calls.ids().iter().for_each(|id| self.advance(id));
        }
        self.could_act = can_act;
        let rules = (self.setup.rules)();
        if !Arc::ptr_eq(&rules, &self.settings.rules) {
            self.settings.rules = rules;
        }
        if can_act && self.take_over_at.is_some_and(|at| at <= Instant::now()) {
            self.take_over_at = None;
            self.take_over_orphans();
        }
        self.probe();
        self.offer_calls();
        self.show();
        self.busy_looks = self.busy_looks.saturating_sub(1);
    }

    fn show(&self) {
        let peer = |name: &String| PeerState {
            name: name.clone(),
            is_up: self.peers.is_up(name),
            why: self.probes.why(name),
            calls: self.calls.of_peer(name),
        };
        let peers = self.setup.trunk.peers.iter().map(|known| peer(&known.name)).collect();
        self.setup.state.set(State { calls: self.calls.going_on(), peers, is_busy: self.busy_looks > 0 });
    }
}
