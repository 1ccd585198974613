//! The actor of one call: steps its machine, commits its record, then executes the effects. Its state is a cache of the
//! record: a restart reads the record and resumes.

use std::sync::Arc;
use std::time::Duration;

use actix::{Actor, ActorContext, ActorFutureExt, Addr, AsyncContext, Context, Handler, SpawnHandle, WrapFuture};
use tracing::{debug, error, info};

use super::Trunk;
use super::load::Counted;
use super::sending::Undeliverable;
use crate::actor::messages::{SessionNotice, StopForSwitchover, StopOutcome};
use crate::actor::node::session_handle::{Inbound, MAILBOX_MAX, SessionMail};
use crate::actor::session::Supervised;
use crate::actor::{record, router};
use crate::id::{Moment, SessionId};
use crate::machine::input::FlowId;
use crate::machine::transaction::fingerprint;
use crate::machine::trunk::{self, Call, Effect, Input, Note, begins_call};
use crate::sip::Message;
use crate::store::settle::Expected;
use crate::store::{Claims, CommitRefused};
use crate::supervision::child::Order;

/// Shortest delay of the timer, so that a deadline that stays in the past cannot keep the thread busy.
const TIMER_MIN: Duration = Duration::from_millis(20);
/// Shortest interval between two resumptions for closed connections. A peer may close each connection after one exchange.
const RESUME_INTERVAL_MS: u64 = 5_000;

/// What an actor does first.
pub(super) enum Start {
    /// Executes the effects of the call's first step.
    New(Vec<Effect>),
    /// Continues the call from its record.
    Resume,
}

pub(super) struct CallActor {
    trunk: Arc<Trunk>,
    id: SessionId,
    call: Box<Call>,
    /// Version of the record this state is a cache of.
    version: u64,
    counted: Counted,
    start: Option<Start>,
    timer: Option<(Moment, SpawnHandle)>,
    /// The flow of the last message from Lync, and from the phone system.
    last_flows: [FlowId; 2],
    /// When a closed connection last made the call resume.
    resumed_at: Moment,
    /// `ctx.wait` holds back the mailbox, but not a timer that is due in the same turn.
    is_committing: bool,
    is_over: bool,
    supervised: Supervised,
}

/// A step whose record is being committed.
struct Step {
    effects: Vec<Effect>,
    /// Routed again if the commit fails.
    message: Option<(FlowId, Box<Message>)>,
}

impl Step {
    fn ends_call(&self) -> bool {
        matches!(self.effects.last(), Some(Effect::Ended(_)))
    }
}

impl CallActor {
    pub fn new(
        trunk: Arc<Trunk>,
        (call, version): (Box<Call>, u64),
        counted: Counted,
        start: Start,
        supervised: Supervised,
    ) -> Self {
        Self {
            trunk,
            id: SessionId::of_call(call.id()),
            call,
            version,
            counted,
            start: Some(start),
            timer: None,
            last_flows: [FlowId::GONE; 2],
            resumed_at: Moment::default(),
            is_committing: false,
            is_over: false,
            supervised,
        }
    }

    pub fn mail(addr: &Addr<Self>) -> SessionMail {
        SessionMail {
            inbound: addr.clone().recipient(),
            notices: addr.clone().recipient(),
            stop_for_switchover: addr.clone().recipient(),
        }
    }

    fn step(&mut self, input: Input, ctx: &mut Context<Self>) {
        if self.is_over {
            return;
        }
        let (print, message) = match &input {
            Input::Message { flow, message } => (fingerprint_of(message), Some((*flow, message.clone()))),
            _ => (0, None),
        };
        if let Some((flow, message)) = message.as_ref().filter(|_| self.supervised.parked.contains(&print)) {
            error!(call = %self.id, "a message that crashed this call three times is refused; please report it");
            return self.trunk.refuse(*flow, message, 500, None);
        }
        self.supervised.child.begin_input(print);
        #[cfg(test)]
        super::tests::panic_if_planted(&input);
        let other = message.as_ref().and_then(|(_, message)| self.trunk.replaced_by(message));
        let other = other.as_ref().filter(|other| other.id() != self.call.id());
        let (now, settings) = (self.trunk.node.clock.now(), self.trunk.settings());
        let effects =
            self.call.step(input, &trunk::Context { now, settings: &settings, peers: &self.trunk.load().peers, other });
        self.counted.update(&self.call);
        self.commit(Step { effects, message }, ctx);
    }

    fn commit(&mut self, step: Step, ctx: &mut Context<Self>) {
        let (records, key) = (&self.trunk.node.records, record::key(&self.id));
        let commit = match step.ends_call() {
            true => records.remove(&key, self.version),
            false => records.commit(&key, self.version, Claims::default(), &*self.call),
        };
        self.is_committing = true;
        match commit.now() {
            Ok(result) => self.committed(result, step, ctx),
            Err(commit) => ctx.wait(commit.into_actor(self).map(|result, this, ctx| this.committed(result, step, ctx))),
        }
    }

    fn committed(&mut self, result: Result<u64, CommitRefused>, step: Step, ctx: &mut Context<Self>) {
        let (node, key) = (self.trunk.node.clone(), record::key(&self.id));
        if let Some(version) = result.ok().filter(|_| node.may_act()) {
            return self.execute(version, step.effects, ctx);
        }
        let expected = if step.ends_call() { Expected::Removed } else { Expected::written(&*self.call) };
        let settling = async move { node.records.settle::<Call>(&key, &expected, || node.may_act()).await };
        ctx.wait(settling.into_actor(self).map(|version, this, ctx| match version {
            Some(version) => this.execute(version, step.effects, ctx),
            None => {
                info!(call = %this.id, "record not committed; the call stops here");
                this.stop(ctx);
                router::resume(this.trunk.node.clone(), this.id.clone(), step.message);
            }
        }));
    }

    fn execute(&mut self, version: u64, effects: Vec<Effect>, ctx: &mut Context<Self>) {
        (self.version, self.is_committing) = (version, false);
        let mut diagnostics = None;
        for effect in effects {
            match effect {
                Effect::Request(outgoing) => self.trunk.request(outgoing, Some(ctx.address().recipient())),
                Effect::Respond { peer, flow, message } => self.trunk.respond(&peer, flow, &message),
                Effect::Tried { peer, is_good } => self.trunk.tried(&peer, is_good),
                Effect::AnsweredInLync(answered) => (self.trunk.options.answered_in_lync)(answered),
                Effect::Note(note) => {
                    debug!(call = %self.id, ?note, "call");
                    self.trunk.count(note.name());
                    match note {
                        Note::Diagnostics { text, .. } => diagnostics = Some(text),
                        Note::NotTrusted { peer, status } => {
                            self.trunk.is_distrusted(peer, status, diagnostics.as_deref())
                        }
                        _ => {}
                    }
                }
                Effect::Ended(reason) => {
                    debug!(call = %self.id, ?reason, "call ended");
                    self.trunk.count(reason.name());
                    self.stop(ctx);
                }
            }
        }
        self.supervised.child.end_input();
        self.arm(ctx);
    }

    /// The messages in the mailbox are routed again.
    fn stop(&mut self, ctx: &mut Context<Self>) {
        self.is_over = true;
        self.trunk.node.call_routes.remove(&self.id);
        ctx.stop();
    }

    /// One timer, for the earliest deadline. If it fires too early, it is only armed again.
    fn arm(&mut self, ctx: &mut Context<Self>) {
        let Some(deadline) = self.call.deadline().filter(|_| !self.is_over) else { return };
        if self.timer.is_some_and(|(armed, _)| armed <= deadline) {
            return;
        }
        let delay = Duration::from_millis(deadline.ms_from(self.trunk.node.clock.now())).max(TIMER_MIN);
        let handle = ctx.run_later(delay, |this, ctx| {
            this.timer = None;
            match this.call.deadline().is_some_and(|deadline| deadline <= this.trunk.node.clock.now()) {
                _ if this.is_committing => {}
                true => this.step(Input::Tick, ctx),
                false => this.arm(ctx),
            }
        });
        if let Some((_, later)) = self.timer.replace((deadline, handle)) {
            ctx.cancel_future(later);
        }
    }

    /// Messages may be lost with a connection, and a peer may keep sending over it. Resuming shows it another one.
    /// [`FlowId::GONE`]: the flows of another node.
    fn flow_closed(&mut self, flow: FlowId, is_broken: bool, ctx: &mut Context<Self>) {
        let is_affected = match flow {
            FlowId::GONE => {
                let is_remote = |flow: &FlowId| self.trunk.connections.node_of(*flow).is_some();
                is_broken || self.call.is_in_set_up() || self.last_flows.iter().any(is_remote)
            }
            _ => {
                let now = self.trunk.node.clock.now();
                let is_due = self.last_flows.contains(&flow) && self.resumed_at.after_ms(RESUME_INTERVAL_MS) <= now;
                self.resumed_at = if is_due { now } else { self.resumed_at };
                is_due
            }
        };
        if is_affected && !self.call.has_ended() {
            self.step(Input::Resume, ctx);
        }
    }
}

/// Identifies a message that is received again, to count the crashes it causes.
fn fingerprint_of(message: &Message) -> u64 {
    let named = ["Call-ID", "CSeq"].map(|name| fingerprint(message.headers.get(name).unwrap_or_default().as_bytes()));
    named[0] ^ named[1].rotate_left(1) ^ u64::from(message.status().unwrap_or_default())
}

impl Actor for CallActor {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        ctx.set_mailbox_capacity(MAILBOX_MAX);
        match self.start.take() {
            Some(Start::New(effects)) => match (Step { effects, message: None }) {
                step if step.ends_call() => self.commit(step, ctx),
                step => self.execute(self.version, step.effects, ctx),
            },
            _ => self.step(Input::Resume, ctx),
        }
        router::moved(&self.trunk.node, &self.id);
    }
}

impl Handler<Inbound> for CallActor {
    type Result = ();

    fn handle(&mut self, mut inbound: Inbound, ctx: &mut Self::Context) {
        let Some(message) = inbound.message.take_if(|_| !self.is_over) else { return };
        let flow = inbound.flow;
        if begins_call(&message) && !self.call.claims(&message) {
            // The call has had its final response while this INVITE was queued.
            return self.trunk.receive(flow, message);
        }
        if let Some(sender) = self.trunk.side_of(flow) {
            if self.call.side_of(&message).is_some_and(|side| side != sender) {
                return self.trunk.refuse(flow, &message, 403, None);
            }
            self.last_flows[sender as usize] = flow;
        }
        self.step(Input::Message { flow, message }, ctx);
    }
}

impl Handler<Undeliverable> for CallActor {
    type Result = ();

    fn handle(&mut self, Undeliverable(message): Undeliverable, ctx: &mut Self::Context) {
        self.step(Input::Undeliverable { message }, ctx);
    }
}

impl Handler<SessionNotice> for CallActor {
    type Result = ();

    fn handle(&mut self, notice: SessionNotice, ctx: &mut Self::Context) {
        if let SessionNotice::FlowClosed { flow, is_broken } = notice {
            self.flow_closed(flow, is_broken, ctx);
        }
    }
}

impl Handler<StopForSwitchover> for CallActor {
    type Result = StopOutcome;

    fn handle(&mut self, _: StopForSwitchover, ctx: &mut Self::Context) -> StopOutcome {
        if self.is_over {
            return StopOutcome::Gone;
        }
        if self.is_committing {
            return StopOutcome::Busy;
        }
        self.stop(ctx);
        StopOutcome::At { version: self.version }
    }
}

impl Handler<Order> for CallActor {
    type Result = ();

    fn handle(&mut self, order: Order, ctx: &mut Self::Context) {
        match order {
            Order::Stop => {
                self.is_over = true;
                ctx.stop();
            }
            Order::Probe(_) => {}
        }
    }
}
