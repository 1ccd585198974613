//! The actor of one call: steps its machine, commits its record, then executes the effects. Its state is a cache of the
//! record: a restart reads the record and resumes.

use std::sync::Arc;
use std::time::Duration;

use actix::{Actor, ActorContext, ActorFutureExt, Addr, AsyncContext, Context, Handler, SpawnHandle, WrapFuture};
use lyncpin_core::session::input::FlowId;
use lyncpin_node::actor::messages::{SessionNotice, StopForSwitchover, StopOutcome};
use lyncpin_node::actor::node::session_handle::{Inbound, MAILBOX_MAX, SessionMail};
use lyncpin_node::actor::session::Supervised;
use lyncpin_node::actor::{record, router};
use lyncpin_node::store::resolve::Expected;
use lyncpin_node::store::{Claims, CommitRefused, try_catch_up};
use lyncpin_node::supervision::child::SupervisorCommand;
use lyncpin_protocol::id::{SessionId, Timestamp};
use lyncpin_protocol::sip::Message;
use lyncpin_protocol::sip::transaction::fingerprint;
use tracing::{debug, error, info};

use super::Trunk;
use super::connections::RequestingCall;
use super::desk_calls::DeskCalls;
use super::load::Counted;
use super::machine::{self as trunk, Call, Effect, Input, Note, begins_call};
use super::sending::Undeliverable;
use crate::sending::{InFlight, Loss};

/// Shortest delay of the timer, so that a deadline that stays in the past cannot keep the thread busy.
const TIMER_MIN: Duration = Duration::from_millis(20);
/// Shortest interval between two resumptions for closed connections. A peer may close each connection after one exchange.
const RESUME_INTERVAL_MS: u64 = 5_000;
/// Shortest interval between two resumptions if a request has had no response.
const RETRY_INTERVAL_MS: u64 = 2_000;

/// The first action of a call's actor.
pub(super) enum Start {
    /// Executes the effects of the call's first step.
    New(Vec<Effect>),
    /// Continues the call from its record.
    Resume,
    /// Continues the call from its record after a change of mode, in which the call has kept its connections.
    Continue,
}

/// A call → itself: a resumption that had to wait is due.
#[derive(actix::Message)]
#[rtype(result = "()")]
struct ResumeDue;

/// One call of the trunk at the node that owns its record.
pub(super) struct CallActor {
    trunk: Arc<Trunk>,
    id: SessionId,
    call: Box<Call>,
    /// Version of the record this state is a cache of.
    version: u64,
    counted: Counted,
    start: Option<Start>,
    timer: Option<(Timestamp, SpawnHandle)>,
    /// The flow of the last message from Lync, and from the phone system.
    last_flows: [FlowId; 2],
    /// When a closed connection last made the call resume.
    resumed_at: Timestamp,
    is_resume_due: bool,
    in_flight: InFlight,
    desk_calls: DeskCalls,
    /// It has started with [`Start::Continue`].
    is_continued: bool,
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
            is_continued: matches!(start, Start::Continue),
            start: Some(start),
            timer: None,
            last_flows: [FlowId::GONE; 2],
            resumed_at: Timestamp::default(),
            is_resume_due: false,
            in_flight: InFlight::default(),
            desk_calls: DeskCalls::default(),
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
        if let Some((flow, message)) = message.as_ref()
            && self.supervised.parked.contains(&print)
        {
            error!(call = %self.id, "a message that crashed this call three times is refused; please report it");
            return self.trunk.refuse(*flow, message, 500, None);
        }
        self.supervised.child.begin_input(print);
        #[cfg(test)]
        super::tests::panic_if_planted(&input);

        let other = message.as_ref().and_then(|(_, message)| self.trunk.replaced_by(message));
        let other = other.as_ref().filter(|other| other.id() != self.call.id());
        let now = self.trunk.node.clock.now();
        let settings = self.trunk.settings();
        let effects =
            self.call.step(input, &trunk::Context { now, settings: &settings, peers: &self.trunk.load().peers, other });
        self.counted.update(&self.call);
        self.commit(Step { effects, message }, ctx);
    }

    /// Other inputs wait as during a commit.
    fn step_after_catch_up(&mut self, input: Input, ctx: &mut Context<Self>) {
        self.is_committing = true;
        ctx.wait(try_catch_up(self.trunk.node.records.store().clone()).into_actor(self).map(|(), this, ctx| {
            this.is_committing = false;
            this.arm(ctx);
            this.step(input, ctx);
        }));
    }

    fn continue_call(&mut self, ctx: &mut Context<Self>) {
        let now = self.trunk.node.clock.now();
        let settings = self.trunk.settings();
        let effects = self.call.repeat(&trunk::Context {
            now,
            settings: &settings,
            peers: &self.trunk.load().peers,
            other: None,
        });
        self.commit(Step { effects, message: None }, ctx);
    }

    fn commit(&mut self, step: Step, ctx: &mut Context<Self>) {
        let records = &self.trunk.node.records;
        let key = record::key(&self.id);
        let commit = if step.ends_call() {
            records.remove(&key, self.version)
        } else {
            records.commit(&key, self.version, Claims::default(), &*self.trunk.record_of(&self.call))
        };
        self.is_committing = true;
        match commit.now() {
            Ok(result) => self.committed(result, step, ctx),
            Err(commit) => ctx.wait(commit.into_actor(self).map(|result, this, ctx| this.committed(result, step, ctx))),
        }
    }

    fn committed(&mut self, result: Result<u64, CommitRefused>, step: Step, ctx: &mut Context<Self>) {
        let node = self.trunk.node.clone();
        let key = record::key(&self.id);
        if let Ok(version) = result
            && node.may_act()
        {
            return self.execute(version, step.effects, ctx);
        }
        // The commit has failed, or the lease has run out. The stored record decides whether the effects are executed.
        let expected =
            if step.ends_call() { Expected::Removed } else { Expected::written(&self.trunk.record_of(&self.call)) };
        let settling = async move { node.records.resolve::<Call>(&key, &expected, || node.may_act()).await };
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
        self.version = version;
        self.is_committing = false;
        let mut diagnostics = None;
        for effect in effects {
            match effect {
                Effect::Request(outgoing) => {
                    let flow = self.in_flight.add(&outgoing);
                    let server = self.call.server_of(&outgoing.message);
                    self.trunk
                        .request(outgoing, Some(RequestingCall { actor: ctx.address().recipient(), flow, server }));
                }
                Effect::Respond { peer, flow, message } => self.trunk.respond(&peer, flow, &message),
                Effect::Tried { peer, is_good } => self.trunk.tried(&peer, is_good),
                Effect::AnsweredInLync(answered) => {
                    self.desk_calls.answer(&self.trunk, &answered);
                    (self.trunk.options.answered_in_lync)(answered);
                }
                Effect::Note(note) => self.note(note, &mut diagnostics),
                Effect::Ended(reason) => {
                    debug!(call = %self.id, ?reason, "call ended");
                    self.trunk.count(reason.name());
                    self.stop(ctx);
                }
            }
        }

        for parties in self.call.ringing_parties() {
            self.desk_calls.bind(&self.trunk, &parties);
        }
        self.in_flight.update(&self.call);
        self.supervised.child.end_input();
        self.arm(ctx);
    }

    /// `diagnostics`: the last such text of this step. It explains a refusal that follows.
    fn note(&self, note: Note, diagnostics: &mut Option<String>) {
        debug!(call = %self.id, ?note, "call");
        self.trunk.count(note.name());
        match note {
            Note::Diagnostics { text, .. } => *diagnostics = Some(text),
            Note::NotTrusted { peer, status } => self.trunk.is_distrusted(peer, status, diagnostics.as_deref()),
            _ => {}
        }
    }

    /// The messages in the mailbox are routed again.
    fn stop(&mut self, ctx: &mut Context<Self>) {
        self.is_over = true;
        self.trunk.node.call_routes.remove(&self.id);
        ctx.stop();
    }

    /// One timer, for the earliest deadline. If it fires too early, it is only armed again.
    fn arm(&mut self, ctx: &mut Context<Self>) {
        if self.is_over {
            return;
        }
        let Some(deadline) = self.call.deadline() else { return };
        if self.timer.is_some_and(|(armed, _)| armed <= deadline) {
            return;
        }
        let delay = Duration::from_millis(deadline.ms_from(self.trunk.node.clock.now())).max(TIMER_MIN);
        let handle = ctx.run_later(delay, Self::on_timer);
        if let Some((_, later)) = self.timer.replace((deadline, handle)) {
            ctx.cancel_future(later);
        }
    }

    fn on_timer(&mut self, ctx: &mut Context<Self>) {
        self.timer = None;
        if self.is_committing {
            // `execute` arms the timer again after the commit.
            return;
        }
        match self.call.deadline() {
            Some(deadline) if deadline <= self.trunk.node.clock.now() => self.step(Input::Tick, ctx),
            _ => self.arm(ctx),
        }
    }

    /// Messages may be lost with a connection, and a peer may keep sending over it. Resuming shows it another one.
    fn flow_closed(&mut self, flow: FlowId, ctx: &mut Context<Self>) {
        // A continued call may have used any flow in the previous mode.
        let was_used =
            self.last_flows.contains(&flow) || (self.is_continued && self.last_flows.contains(&FlowId::GONE));
        match self.in_flight.lost_with(flow) {
            Loss::Invite => self.resume(ctx),
            Loss::InviteAgain(message) => {
                self.step(Input::Undeliverable { message }, ctx);
                // Other requests may be lost, too.
                ctx.address().do_send(SessionNotice::FlowClosed { flow, is_broken: true });
            }
            Loss::Others => self.resume_within(RETRY_INTERVAL_MS, ctx),
            // No timer repeats a refusal, and without it the caller does not try its next gateway (RFC 3261 §18.2.2).
            Loss::Nothing if self.call.has_unconfirmed_refusal() => self.resume_within(RETRY_INTERVAL_MS, ctx),
            Loss::Nothing if !was_used || self.call.has_ended() => {}
            Loss::Nothing if self.call.is_in_set_up() => self.resume_within(RESUME_INTERVAL_MS, ctx),
            Loss::Nothing if self.ms_until_resume(RESUME_INTERVAL_MS) == 0 => self.resume(ctx),
            Loss::Nothing => {}
        }
    }

    /// The flows of another node have closed. `is_broken`: those of this node, too.
    fn other_flows_closed(&mut self, is_broken: bool, ctx: &mut Context<Self>) {
        let is_remote = |flow: &FlowId| self.trunk.connections.node_of(*flow).is_some();
        // A node that serves alone uses no flow of another one.
        let may_be_relayed = self.call.is_in_set_up() && !self.is_continued;
        let may_have_lost = is_broken || may_be_relayed || self.last_flows.iter().any(is_remote);
        if (may_have_lost && !self.call.has_ended()) || self.call.has_unconfirmed_refusal() {
            self.step(Input::Resume, ctx);
        }
    }

    fn ms_until_resume(&self, interval_ms: u64) -> u64 {
        self.resumed_at.after_ms(interval_ms).ms_from(self.trunk.node.clock.now())
    }

    /// Resumes as soon as this time has passed since the last resumption.
    fn resume_within(&mut self, interval_ms: u64, ctx: &mut Context<Self>) {
        let delay = Duration::from_millis(self.ms_until_resume(interval_ms));
        if delay.is_zero() {
            self.resume(ctx);
        } else if !self.is_resume_due {
            self.is_resume_due = true;
            // Through the mailbox, which waits for a commit.
            ctx.run_later(delay, |_, ctx| ctx.address().do_send(ResumeDue));
        }
    }

    fn resume(&mut self, ctx: &mut Context<Self>) {
        self.resumed_at = self.trunk.node.clock.now();
        self.is_resume_due = false;
        self.step(Input::Resume, ctx);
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
            Some(Start::New(effects)) => {
                let step = Step { effects, message: None };
                if step.ends_call() {
                    self.commit(step, ctx);
                } else {
                    self.execute(self.version, step.effects, ctx);
                }
            }
            Some(Start::Continue) => self.continue_call(ctx),
            _ => self.step(Input::Resume, ctx),
        }
        router::moved(&self.trunk.node, &self.id);
    }
}

impl Handler<Inbound> for CallActor {
    type Result = ();

    fn handle(&mut self, mut inbound: Inbound, ctx: &mut Self::Context) {
        if self.is_over {
            // A message that is not taken out of `inbound` is routed again.
            return;
        }
        let Some(message) = inbound.message.take() else { return };
        let flow = inbound.flow;
        if begins_call(&message) && !self.call.claims(&message) {
            // The call has had its final response while this INVITE was queued.
            return self.trunk.receive(flow, message);
        }
        if (begins_call(&message) || self.call.has_received(&message)) && self.trunk.is_lost(flow) {
            // A takeover can reorder the copies of a request. The response belongs to the one that replaced this one.
            return;
        }

        if let Some(sender) = self.trunk.side_of(flow) {
            if self.call.side_of(&message).is_some_and(|side| side != sender) {
                return self.trunk.refuse(flow, &message, 403, None);
            }
            self.last_flows[sender as usize] = flow;
        }
        if message.method() == Some("REFER") && self.trunk.lacks_replaced_dialog(&message) {
            return self.step_after_catch_up(Input::Message { flow, message }, ctx);
        }
        self.step(Input::Message { flow, message }, ctx);
    }
}

impl Handler<Undeliverable> for CallActor {
    type Result = ();

    fn handle(&mut self, Undeliverable(message): Undeliverable, ctx: &mut Self::Context) {
        match message.method() {
            Some("CANCEL") if self.call.awaits(&message) => self.resume_within(RETRY_INTERVAL_MS, ctx),
            _ => self.step(Input::Undeliverable { message }, ctx),
        }
    }
}

impl Handler<ResumeDue> for CallActor {
    type Result = ();

    fn handle(&mut self, _: ResumeDue, ctx: &mut Self::Context) {
        if self.is_resume_due {
            self.resume(ctx);
        }
    }
}

impl Handler<SessionNotice> for CallActor {
    type Result = ();

    fn handle(&mut self, notice: SessionNotice, ctx: &mut Self::Context) {
        match notice {
            SessionNotice::FlowClosed { flow: FlowId::GONE, is_broken } => self.other_flows_closed(is_broken, ctx),
            SessionNotice::FlowClosed { flow, .. } => self.flow_closed(flow, ctx),
            _ => {}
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

impl Handler<SupervisorCommand> for CallActor {
    type Result = ();

    fn handle(&mut self, command: SupervisorCommand, ctx: &mut Self::Context) {
        match command {
            SupervisorCommand::Stop => {
                self.is_over = true;
                ctx.stop();
            }
            SupervisorCommand::Probe(_) => {}
        }
    }
}
