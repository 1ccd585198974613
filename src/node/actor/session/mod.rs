//! The session actor: steps the session's machine, commits its record, then executes the effects. Its state is
//! a cache of the record: a restart drops the state, reads the record and resumes.
//!
//! No effect is executed without its record and the lease:
//!
//! | result of the commit | action |
//! |---|---|
//! | committed within the lease | execute the effects |
//! | failed or late, but the store then has the intended record | execute the effects |
//! | lost with the leader a moment ago, and the record is unchanged | commit again |
//! | any other | stop, and route the request again |
//!
//! A step that has nothing to record writes nothing, for example a client's *query* such as GetDoNotDisturb. It needs
//! only the lease, unless the machine asks for a confirmation that this node still owns the session.

mod answers;
mod commands;
mod counts;
mod handlers;
mod link_change;
mod mail;
pub mod start;

use std::collections::VecDeque;
use std::sync::Arc;

use actix::{Actor, ActorContext, ActorFutureExt, Addr, AsyncContext, Context, SpawnHandle, WrapFuture};
use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_cluster::runtime::check_in_simulation;
use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::session::command::{CommandId, CommandResult};
use lyncpin_core::session::effect::{Effect, EndReason};
use lyncpin_core::session::input::{FlowId, Input};
use lyncpin_core::session::{Batch, OpenQueries, Session};
use lyncpin_cti::{LinkFailed, RequestId};
use lyncpin_protocol::csta::Service;
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip;
use tokio::sync::mpsc;
use tracing::{error, info};

use self::answers::Answers;
use self::link_change::Stay;
use self::mail::Mail;
use super::node::refusals::RefusedPhone;
use super::record::Expected;
use crate::actor::messages::{Announce, Bind, HasCalls, Invoke, Recovered, Synchronise, Unbind};
use crate::actor::node::Node;
use crate::actor::node::links::{LinkMail, TableMail};
use crate::actor::node::live_calls::CallsOfOne;
use crate::actor::node::phone_links::LinkUse;
pub use crate::actor::node::session_handle::MAILBOX_MAX;
use crate::actor::node::session_handle::{LastFlows, SessionMail};
use crate::actor::{record, router};
use crate::store::{CommitError, CommitRefused};
use crate::supervision::child::ChildHandle;

const SEND_DELAY_MAX_MS: u64 = 2_000;
/// A commit that was lost with the leader is repeated if the next leader answers within this time.
const REPEAT_COMMIT_WITHIN_MS: u64 = 2_000;

/// Given to the actor by its supervisor.
pub struct Supervised {
    pub child: ChildHandle,
    /// Fingerprints of inputs that have crashed this session three times.
    pub parked: Arc<[u64]>,
}

/// One session on this node.
pub struct SessionActor {
    node: Arc<Node>,
    session: Session,
    /// Version of the record this state is a cache of.
    version: u64,
    last_flows: LastFlows,
    answers: Answers,
    /// Those who wait for the result of a command. If this actor exits, they repeat it.
    senders: Vec<(CommandId, mpsc::Sender<CommandResult>)>,
    link: Option<Arc<LinkMail>>,
    /// The link's table of phones, which queues the services that may wait.
    table: Option<Arc<TableMail>>,
    timer: Option<(Timestamp, SpawnHandle)>,
    /// Duration of the last commit that sent a request. Timers are this much later: the wait for the client's answer
    /// was measured from before the commit.
    send_delay_ms: u64,
    /// Duration of the last commit.
    commit_ms: u64,
    /// Inputs that effects have caused. They precede the mail.
    inputs: VecDeque<Input>,
    mail: VecDeque<Mail>,
    is_work_spawned: bool,
    /// The steps that are not yet being committed.
    batch: Batch,
    /// Needed in addition to `ctx.wait`, which does not hold back a timer that is due in the same turn as a
    /// message.
    is_committing: bool,
    /// The request of the last step, until its effects are executed. If its commit fails, the request is routed again.
    current_request: Option<(FlowId, Box<sip::Message>)>,
    /// Routed again if this actor exits.
    open_queries: OpenQueries,
    /// Effects to execute before the first input: the 200 after a sign-in, or the result of `resume` after a
    /// restart.
    first: Vec<Effect>,
    supervised: Supervised,
    is_over: bool,
    /// This session's calls in the node's count.
    calls: CallsOfOne,
    /// This session's entry in the node's list.
    refused_phone: Option<Arc<RefusedPhone>>,
    /// Set while an event cannot be sent. See `FrontEnds::report_unreached`.
    unreached: Option<Arc<tokio::time::Instant>>,
    /// A failover test waits for the answer to this session's next request.
    is_tester: bool,
    /// `None`: its phone system has only one link.
    link_in_use: Option<Arc<LinkUse>>,
    /// Another link may be better now.
    is_move_due: bool,
    /// The event that the phone is out of service, while the move waits. The client gets it only if the session stays.
    withheld_outage: Option<Box<Input>>,
    stay: Stay,
}

impl Drop for SessionActor {
    fn drop(&mut self) {
        self.node.calls.replace(&mut self.calls, std::iter::empty());
        // If a record is being written, it shows whether the request was handled. A query is in no record.
        let is_in_no_record = !self.session.is_to_be_recorded() || self.session.is_to_be_confirmed();
        let confirming = if self.is_committing && is_in_no_record { self.current_request.take() } else { None };
        for (flow, request) in self.open_queries.take().chain(confirming) {
            router::returned(&self.node, self.node.routes.next_sequence(), flow, request);
        }
    }
}

impl SessionActor {
    /// For a session just committed, or loaded from its record.
    pub(crate) fn new(
        node: Arc<Node>,
        session: Session,
        version: u64,
        last_flows: LastFlows,
        first: Vec<Effect>,
        supervised: Supervised,
    ) -> Self {
        let refused_phone = RefusedPhone::of(&session).map(|phone| node.refused_phones.add(phone));
        Self {
            node,
            session,
            version,
            last_flows,
            answers: Answers::default(),
            senders: Vec::new(),
            link: None,
            table: None,
            timer: None,
            send_delay_ms: 0,
            commit_ms: 0,
            inputs: VecDeque::new(),
            mail: VecDeque::new(),
            is_work_spawned: false,
            batch: Batch::default(),
            is_committing: false,
            current_request: None,
            open_queries: OpenQueries::default(),
            first,
            supervised,
            is_over: false,
            calls: CallsOfOne::default(),
            refused_phone,
            unreached: None,
            is_tester: false,
            link_in_use: None,
            is_move_due: false,
            withheld_outage: None,
            stay: Stay::Free,
        }
    }

    pub(crate) fn mail(addr: &Addr<Self>) -> SessionMail {
        SessionMail {
            inbound: addr.clone().recipient(),
            notices: addr.clone().recipient(),
            stop_for_switchover: addr.clone().recipient(),
        }
    }

    fn now(&self) -> Timestamp {
        self.node.clock.now()
    }

    /// Adds a step to the batch, and commits that if no further step may follow.
    fn step(&mut self, input: Input, ctx: &mut Context<Self>) {
        let fingerprint = input.fingerprint();
        if self.supervised.parked.contains(&fingerprint) {
            return self.refuse_input(&input);
        }

        self.supervised.child.begin_input(fingerprint);
        self.current_request = match &input {
            Input::Request { flow, message } => Some((*flow, message.clone())),
            _ => None,
        };
        self.count(&input);

        let is_timeout = matches!(input, Input::Tick | Input::Completed { result: Err(_), .. });
        let is_silent = is_timeout && self.is_link_silent();
        self.session.set_link_silent(is_silent);
        let config = self.node.session_config.load();
        let is_move_expected = self.node.links.expects_move(&self.session.link, config.info_timeout_ms, self.now());
        self.session.set_move_expected(is_move_expected || self.is_between_links());
        let cx = lyncpin_core::session::Context { config: &config, now: self.now() };
        self.batch.step(&mut self.session, cx, input, self.commit_ms);
        check_in_simulation("session", &self.session.id, || self.session.check_invariants(&self.batch.effects));
        if self.batch.is_closed() {
            self.commit(ctx);
        }
    }

    fn is_link_silent(&self) -> bool {
        let Some(link) = self.node.links.by_name(&self.session.link) else { return false };
        link.misses_heartbeat(self.now())
    }

    /// Answers an input that has crashed this session three times with an error.
    fn refuse_input(&mut self, input: &Input) {
        self.node.counters.count("session", "input_parked");
        error!(
            session = %self.session.id,
            "an input that crashed this session three times is refused; please report it with the record lines before the crash"
        );
        match input {
            Input::Request { flow, message } => router::answer_500(&self.node, *flow, message),
            // A snapshot replaces the lost event.
            Input::PbxEvent { .. } => self.inputs.push_back(Input::Missed),
            Input::Command(command) => self.answer_command(command.id, &CommandResult::Unknown),
            _ => {}
        }
    }

    /// Commits the record and executes the batch's effects. If that takes time, it continues under `ctx.wait`.
    fn commit(&mut self, ctx: &mut Context<Self>) {
        let mut batch = std::mem::take(&mut self.batch);
        if self.session.needs_lease_only() && self.node.may_act() {
            return self.execute_all(self.version, batch, ctx);
        }

        let commit = record::write(&self.node.records, &self.session, self.version, &batch.effects);
        if mutant(Mutant::AnswerBeforeCommit) {
            for effect in batch.effects.drain(..) {
                self.execute(effect, ctx);
            }
        }
        let commit = match commit.now() {
            Ok(done) => return self.committed(done, batch, ctx),
            Err(pending) => pending,
        };

        self.is_committing = true;
        let started_at = self.now();
        ctx.wait(commit.into_actor(self).map(move |done, this, ctx| {
            this.note_commit_time(started_at, &batch);
            this.committed(done, batch, ctx);
            this.continue_after_commit(ctx);
        }));
    }

    fn note_commit_time(&mut self, started_at: Timestamp, batch: &Batch) {
        self.commit_ms = self.now().ms_from(started_at);
        if batch.effects.iter().any(|effect| matches!(effect, Effect::Send { .. })) {
            self.send_delay_ms = self.commit_ms.min(SEND_DELAY_MAX_MS);
        }
    }

    /// Acts on the result of a commit, by the table at the top of this file.
    fn committed(&mut self, done: Result<u64, CommitRefused>, batch: Batch, ctx: &mut Context<Self>) {
        let has_lost_leader = matches!(done, Err(CommitRefused::Failed(CommitError::Lost)));
        let reason = match done {
            Ok(version) if self.node.may_act() => return self.execute_all(version, batch, ctx),
            // For example, the process was frozen during the commit.
            Ok(_) => "the lease has run out".to_owned(),
            Err(refused) => refused.to_string(),
        };

        // The commit may have been applied nevertheless, so the stored record decides.
        let expected = self.expected_record(&batch);
        self.is_committing = true;
        let repeat_until = self.now().after_ms(REPEAT_COMMIT_WITHIN_MS);
        let lookup = record::is_committed(self.node.clone(), self.session.id.clone(), expected);
        ctx.wait(lookup.into_actor(self).map(move |committed_version, this, ctx| {
            match committed_version {
                Some(version) => this.execute_all(version, batch, ctx),
                // Every drain changes the leader, and a restart would lose the batch's events.
                None if has_lost_leader && this.now() < repeat_until && this.is_record_unchanged() => {
                    this.batch = batch;
                    this.commit(ctx);
                }
                None => this.stop_here(&reason, ctx),
            }
            this.continue_after_commit(ctx);
        }));
    }

    /// The state of the record if the commit of this batch was applied.
    fn expected_record(&self, batch: &Batch) -> Expected {
        if batch.effects.iter().any(|effect| matches!(effect, Effect::End(_))) {
            Expected::Removed
        } else if self.session.is_to_be_recorded() {
            Expected::written(&self.session)
        } else {
            Expected::Unchanged(self.version)
        }
    }

    /// Whether the record is still as it was before the commit. Both attempts expect that version, so only one applies.
    fn is_record_unchanged(&self) -> bool {
        let records = &self.node.records;
        let Some(stored) = records.store().read(&record::key(&self.session.id)) else { return false };
        stored.version == self.version && stored.owner == records.incarnation()
    }

    fn continue_after_commit(&mut self, ctx: &mut Context<Self>) {
        if !self.is_committing {
            self.arm(ctx);
            self.work_after_mailbox(ctx);
        }
    }

    fn execute_all(&mut self, version: u64, batch: Batch, ctx: &mut Context<Self>) {
        self.is_committing = false;
        self.version = version;
        self.open_queries.update(&self.session, self.current_request.take());
        self.follow_refusal();
        self.count_calls();
        for effect in batch.effects {
            self.execute(effect, ctx);
        }
        self.supervised.child.end_input();
    }

    /// Another node owns the record, or the record is not the intended one. No effect may be executed without
    /// its record.
    fn stop_here(&mut self, reason: &str, ctx: &mut Context<Self>) {
        info!(session = %self.session.id, reason, version = self.version, "record not committed; the session stops here");
        self.node.counters.count("session", "not_committed");
        self.is_over = true;
        // The route is removed, but the flow is kept for the answer to the open request.
        self.node.routes.rest(&self.session, self.last_flows.received());
        router::resume(self.node.clone(), self.session.id.clone(), self.current_request.take());
        ctx.stop();
    }

    fn execute(&mut self, effect: Effect, ctx: &mut Context<Self>) {
        match effect {
            Effect::Respond { flow, message, others } => self.respond(flow, &message, &others, ctx),
            Effect::Send { message, next_hop } => self.send(message, next_hop, ctx),
            Effect::Answer { id, result } => self.answer_command(id, &result),
            Effect::Invoke { request_id, service, deadline } => {
                if !self.invoke(request_id, service, deadline) {
                    self.inputs.push_back(Input::Completed { request_id, result: Err(LinkFailed::NotSent) });
                }
            }
            Effect::Recovered => {
                if let Some(link) = &self.link {
                    // Lost if the link's mailbox is full: a needless monitor then runs until the next recovery.
                    let _ = link.recovered.try_send(Recovered { session: self.session.id.clone() });
                }
            }
            Effect::HasCalls(has_calls) => {
                if let Some(link) = &self.link {
                    let _ = link.has_calls.try_send(HasCalls { session: self.session.id.clone(), has_calls });
                }
            }
            Effect::PhoneChanged { former: previous, former_link } => self.phone_changed(&previous, &former_link, ctx),
            Effect::Note(note) => self.note(&note),
            Effect::End(reason) => self.end(reason, ctx),
        }
    }

    /// Whether a service may wait in the link's queue. Those that only synchronise the session with its phone may.
    fn may_be_queued(&self, request_id: RequestId, service: &Service) -> bool {
        let Session { pending_commands, waiting, .. } = &self.session;
        // The session needs the service itself: the client has not requested it.
        let is_own = !pending_commands.iter().any(|pending| pending.request_id == request_id);
        let has_command = pending_commands.iter().any(|pending| !pending.reply_to.is_query());
        match service {
            Service::MonitorStart { .. } => self.session.wants_monitor(),
            Service::SnapshotDevice { .. } | Service::SnapshotCall { .. } => {
                is_own && !has_command && waiting.is_empty()
            }
            Service::GetDoNotDisturb { .. }
            | Service::GetForwarding { .. }
            | Service::GetMessageWaitingIndicator { .. }
            | Service::GetCstaFeatures { .. } => is_own,
            _ => false,
        }
    }

    /// Passes a service to the link. Returns false if it is not sent.
    fn invoke(&self, request_id: RequestId, service: Service, deadline: Timestamp) -> bool {
        let session = self.session.id.clone();
        let now = self.now();
        if self.may_be_queued(request_id, &service)
            && let Some(table) = &self.table
        {
            let is_sign_in = self.session.is_signing_in();
            let recorded = self.session.recorded_setting(&service);
            let Session { calls, pbx_call_ids, .. } = &self.session;
            let known_calls = calls.0.keys().map(|call| pbx_call_ids.get(call).unwrap_or(call).clone()).collect();
            let request = Synchronise { session, request_id, service, recorded, is_sign_in, known_calls };
            let is_taken = table.synchronise.try_send(request).is_ok();
            self.hurry_if_user_waits();
            return is_taken;
        }

        if now >= deadline {
            return false;
        }
        let Some(link) = &self.link else { return false };
        link.invoke.try_send(Invoke { session, request_id, service, deadline_ms: deadline.ms_from(now) }).is_ok()
    }

    fn bind(&mut self, ctx: &mut Context<Self>) {
        self.note_link_in_use();
        self.link = self.node.links.by_name(&self.session.link).and_then(|entry| entry.mail());
        self.table = self.node.links.by_name(&self.session.link).and_then(|entry| entry.table());
        match &self.link {
            // Ignores the mailbox's bound: sent once per start of either actor. Without it the session would
            // receive nothing from its link.
            Some(link) => link.bind.do_send(Bind {
                session: self.session.id.clone(),
                inbox: ctx.address().recipient(),
                has_calls: !self.session.calls.is_empty() || !self.session.pending_commands.is_empty(),
            }),
            // This link is no longer configured.
            None => self.inputs.push_back(Input::LinkDown),
        }
        if let Some(table) = &self.table
            && self.session.wants_monitor()
        {
            let device = self.node.session_config.load().device_id(&self.session.appearance);
            // Err: the link's mailbox is full. The phone then counts from its MonitorStart on.
            let _ = table.announce.try_send(Announce { session: self.session.id.clone(), device });
        }
    }

    /// Leaves the link, so that the PBX's monitor does not outlive the session there.
    fn unbind(&self) {
        if let Some(link) = &self.link {
            // Ignores the mailbox's bound: sent once per binding.
            link.unbind.do_send(Unbind { session: self.session.id.clone() });
        }
    }

    fn end(&mut self, reason: EndReason, ctx: &mut Context<Self>) {
        if self.session.is_lync() {
            info!(session = %self.session.id, user = %self.session.appearance.sip, reason = reason.name(), "session closed");
            self.node.counters.count("session_end", reason.name());
            self.node.record_session_end(&self.session.appearance, self.session.began, reason);
        }
        self.is_over = true;
        self.open_queries = OpenQueries::default();
        self.node.routes.leave(&self.session);
        self.unbind();
        ctx.stop();
    }

    /// If the link is up again before this session has recovered, delays the report of the outage to the client.
    fn postpone_outage_report(&mut self) {
        if self.node.links.by_name(&self.session.link).is_some_and(|entry| entry.is_up()) {
            let config = self.node.session_config.load();
            self.session.awaits_its_turn(lyncpin_core::session::Context { config: &config, now: self.now() });
        }
    }
}

impl Actor for SessionActor {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        ctx.set_mailbox_capacity(MAILBOX_MAX);
        let Appearance { sip, device, .. } = &self.session.appearance;
        // An open trace of this user or phone includes the session from now on.
        self.node.tap.meets(&self.session.id, sip, device);
        // These calls began earlier, perhaps at another node.
        self.count_calls();
        self.bind(ctx);
        for effect in std::mem::take(&mut self.first) {
            self.execute(effect, ctx);
        }

        self.work(ctx);
        router::moved(&self.node, &self.session.id);
    }
}
