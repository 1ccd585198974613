//! Routes each SIP message to its session, answers it, or signs the user in. [`routing`](lyncpin_core::routing)
//! decides. This module executes the effects and reports their results, also for the calls of the trunk.

pub mod relay;
pub mod sign_in;

use std::collections::VecDeque;
use std::future::Future;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use lyncpin_core::dialog::out_of_dialog::{Outside, outside};
use lyncpin_core::dialog::refusal::TryLater;
use lyncpin_core::dialog::transaction::OpenRequest;
use lyncpin_core::failover::alone::is_ordinary_health_check;
use lyncpin_core::failover::outage;
use lyncpin_core::routing::{Effect, Input, NotRouted, Owner, Sequence, View};
use lyncpin_core::session::input::FlowId;
use lyncpin_protocol::id::{SessionId, Timestamp};
use lyncpin_protocol::sip::{Message, reason_of};
use tokio::runtime::Handle;

use crate::actor::messages::SessionNotice;
use crate::actor::node::Node;
use crate::actor::node::call_service::Family;
use crate::actor::node::routes::Routes;
use crate::actor::node::session_handle::{NotTaken, SessionHandle};
use crate::actor::record;
use crate::actor::tasks::{self, has_panicked};
use crate::runtime::spawn_local;
use crate::store::{CommitError, Incarnation};

/// Interval between two attempts to deliver queued messages.
const TICK: Duration = Duration::from_millis(20);
/// The interval is one [`TICK`] longer for each multiple of this number of waiting sessions. An attempt visits all of
/// them under the router's lock, which they need to start. A session that has started gets its messages at once.
const WAITING_PER_TICK: usize = 512;

impl View for Node {
    fn now(&self) -> Timestamp {
        self.clock.now()
    }

    fn may_act(&self) -> bool {
        Node::may_act(self)
    }

    fn has_peers(&self) -> bool {
        self.peers.is_some()
    }

    fn owner(&self, session: &SessionId) -> Owner {
        let key = record::key(session);
        match self.records.owner_of(&key) {
            Some(owner) if owner == self.records.incarnation() => Owner::ThisNode,
            Some(owner) => Owner::Node(owner.0),
            None => Owner::Unowned { has_ended: self.records.store().was_removed(&key) },
        }
    }

    fn is_running(&self, node: u64) -> bool {
        self.records.node_of(Incarnation(node)).is_some()
    }

    fn is_open(&self, flow: FlowId) -> bool {
        self.flows.peer_of(flow).is_some() || self.trunk().is_some_and(|trunk| trunk.is_open(flow))
    }
}

/// Routes one message from a connection. Never waits.
pub(crate) fn receive(node: &Arc<Node>, flow: FlowId, mut message: Box<Message>) {
    let is_request = message.method().is_some();
    if is_request && (message.headers.cseq().is_err() || message.headers.call_id().is_err()) {
        // Without these headers an answer cannot be matched to the request.
        return;
    }

    outage::mark_arrival(&mut message, node.clock.now());
    let sequence = node.routes.next_sequence();
    // Without a quorum, a request within a dialog is queued. Another node may have executed a first copy, and a refusal
    // would mean that nothing was done. An initial INVITE is refused.
    if is_request && !node.may_act() {
        return returned(node, sequence, flow, message);
    }

    // The usual message goes straight to its running session, and needs only the read lock.
    let direct = node.routes.read().router.direct(&message).cloned();
    let Some(session) = direct else { return returned(node, sequence, flow, message) };
    match session.deliver(node, sequence, flow, message, returned) {
        Ok(()) => {}
        Err(NotTaken::Gone(message)) => returned(node, sequence, flow, message),
        Err(NotTaken::Full(message)) => refuse(node, flow, &message, NotRouted::Later(TryLater::QueueFull)),
    }
}

/// Routes a message that its session's actor has not handled, or that cannot be delivered directly.
pub(crate) fn returned(node: &Arc<Node>, sequence: Sequence, flow: FlowId, message: Box<Message>) {
    // Err: the node's threads are ending, and no session starts again.
    if Handle::try_current().is_ok() {
        let effects = node.routes.write().router.receive(&**node, sequence, flow, message);
        execute(node, Family::Sessions, effects);
    }
}

/// Routes a call's message that its actor has not handled. [`returned`] does this for a session.
fn returned_by_call(node: &Arc<Node>, sequence: Sequence, flow: FlowId, message: Box<Message>) {
    if let Some(trunk) = node.trunk()
        && Handle::try_current().is_ok()
    {
        trunk.route(sequence, flow, message);
    }
}

/// Routes a message to a known session or call.
pub fn send_to(node: &Arc<Node>, session: &SessionId, flow: FlowId, message: Box<Message>) {
    step(node, session, Input::Received { sequence: node.routes_of(session).next_sequence(), flow, message });
}

pub fn step(node: &Arc<Node>, session: &SessionId, input: Input) {
    let effects = node.routes_of(session).write().router.step(&**node, session, input);
    execute(node, Family::of(session), effects);
}

/// The session's record has a new owner or was deleted.
pub fn moved(node: &Arc<Node>, session: &SessionId) {
    node.routes.moved.notify_waiters();
    if node.routes_of(session).has_queued() {
        step(node, session, Input::Moved);
    }
}

/// Reports that the records of many sessions, or of unknown ones, have a new owner or were deleted. See [`moved`].
pub fn moved_all(node: &Arc<Node>) {
    node.routes.moved.notify_waiters();
    for family in Family::ALL {
        let effects = node.routes_in(family).write().router.moved_all(&**node);
        execute(node, family, effects);
    }
}

/// Starts one session or call that this node owns. Has no effect if it runs or is starting.
pub fn start(node: &Arc<Node>, id: &SessionId) {
    if node.routes_of(id).sign_ins(|sign_ins| sign_ins.is_committing(id)) {
        return;
    }
    if Family::of(id) == Family::Calls {
        if let Some(trunk) = node.trunk() {
            trunk.start(id);
        }
        return;
    }

    let Some(sessions) = node.sessions.get() else { return };
    // Err: the session is already starting, or the node is full. The session's next request tries again.
    if let Err(problem) = sessions.start(id.clone()) {
        tracing::debug!(session = %id, reason = %problem, key = record::key(id), "session not started");
    }
}

/// A flow has closed: sessions that sent something over it may have to send it again.
pub(crate) fn flow_closed(node: &Node, flow: FlowId, is_broken: bool) {
    for session in node.routes.sent_over(flow) {
        session.notify(SessionNotice::FlowClosed { flow, is_broken });
    }
}

fn execute(node: &Arc<Node>, family: Family, effects: Vec<Effect<SessionHandle>>) {
    let route_again = match family {
        Family::Sessions => returned,
        Family::Calls => returned_by_call,
    };
    let mut effects = VecDeque::from(effects);
    while let Some(effect) = effects.pop_front() {
        match effect {
            Effect::Deliver { session, to, sequence, flow, message } => {
                let input = match to.deliver(node, sequence, flow, message, route_again) {
                    Ok(()) => Input::Delivered,
                    Err(NotTaken::Full(message) | NotTaken::Gone(message)) => Input::Undelivered { message },
                };
                effects.extend(node.routes_in(family).write().router.step(&**node, &session, input));
            }
            Effect::Start { session } => start(node, &session),
            Effect::Relay { session, sequence, node: owner, flow, text } => {
                let relaying = node.clone();
                let name = node.records.node_of(Incarnation(owner));
                report(node, session.clone(), "message to the owner of its session", async move {
                    let is_taken = match (name, family) {
                        (Some(name), Family::Sessions) => relay::relay_to(&relaying, &name, flow, &text).await,
                        (Some(name), Family::Calls) => relay::to_call(&relaying, &name, &session, flow, &text).await,
                        (None, _) => false,
                    };
                    Input::Relayed { sequence, node: owner, is_taken }
                });
            }
            Effect::Repeated => node.counters.count("relay", "again"),
            Effect::Confirm { session } => {
                let store = node.records.store().clone();
                report(node, session, "look for a session's record", async move {
                    Input::Confirmed { is_current: store.catch_up().await.is_ok() }
                });
            }
            Effect::OutOfDialog { flow, message } => match family {
                Family::Sessions => out_of_dialog(node, flow, message),
                Family::Calls => refuse_call(node, flow, message, NotRouted::NoDialog { has_ended: false }),
            },
            Effect::Refuse { flow, message, why: reason } => match family {
                Family::Sessions => refuse(node, flow, &message, reason),
                Family::Calls => refuse_call(node, flow, message, reason),
            },
        }
    }
    tick_until_idle(node, family);
}

fn refuse_call(node: &Node, flow: FlowId, message: Box<Message>, reason: NotRouted) {
    if let Some(trunk) = node.trunk() {
        trunk.not_routed(flow, message, reason);
    }
}

/// Runs a task, then steps with its result. If the task panics, [`routing`] stops waiting for the result after
/// a time-out.
fn report(
    node: &Arc<Node>,
    session: SessionId,
    name: &'static str,
    task: impl Future<Output = Input> + Send + 'static,
) {
    let node = node.clone();
    tasks::spawn(name, async move {
        let input = task.await;
        step(&node, &session, input);
    });
}

/// One task retries all queued messages and ends when there are none.
fn tick_until_idle(node: &Arc<Node>, family: Family) {
    let routes = node.routes_in(family);
    if is_idle(routes) || routes.is_ticking.swap(true, Ordering::AcqRel) {
        return;
    }
    let node = node.clone();
    tasks::spawn("timer of queued messages", async move {
        let routes = node.routes_in(family);
        loop {
            let ticks = 1 + routes.read().router.waiting_count() / WAITING_PER_TICK;
            tokio::time::sleep(TICK * ticks as u32).await;
            has_panicked("messages that wait", async {
                let effects = routes.write().router.tick(&*node);
                execute(&node, family, effects);
            })
            .await;
            if !is_idle(routes) {
                continue;
            }

            routes.is_ticking.store(false, Ordering::Release);
            // A message may have been queued since the check. Then this task continues, unless another one has started.
            if is_idle(routes) || routes.is_ticking.swap(true, Ordering::AcqRel) {
                return;
            }
        }
    });
}

fn is_idle(routes: &Routes) -> bool {
    routes.read().router.is_idle()
}

/// Handles a request that belongs to no dialog here. If its connection has closed meanwhile, no answer is
/// needed.
fn out_of_dialog(node: &Arc<Node>, flow: FlowId, request: Box<Message>) {
    if node.serves_alone && is_ordinary_health_check(&request) {
        return refuse(node, flow, &request, NotRouted::Later(TryLater::NoQuorum));
    }
    let Some(flow) = node.flows.handle(flow) else { return };

    let is_red = node.is_red.load(Ordering::Relaxed) || node.links.are_awaited(node.clock.now());
    match outside(&node.session_config.load(), flow.id, &request, is_red) {
        Outside::Ignore => {}
        Outside::Answer(response) => {
            flow.outgoing.push(response.to_bytes());
        }
        Outside::Cancel(open) => sign_in::cancel(node, &flow, request, &open),
        Outside::SignIn(open) => sign_in::arrive(node, &flow, request, open),
    }
}

/// If the session may run again, the client's dialog must survive. If the session has ended, the answer is 481. If another
/// node may have carried out the service, it is 504: "try later" would state that nothing was done.
pub fn refuse(node: &Node, flow: FlowId, request: &Message, reason: NotRouted) {
    match reason {
        NotRouted::Later(TryLater::NoQuorum) => node.counters.count("sip", "no_quorum"),
        NotRouted::Later(TryLater::QueueFull) => node.counters.count("session", "mailbox_full"),
        _ => {}
    }
    answer(node, flow, request, |open| {
        let config = node.session_config.load();
        match reason {
            NotRouted::Later(_) if node.routes.is_unresolved(flow, request) => open.response(504, reason_of(504), None),
            NotRouted::Later(reason) => reason.response(&config, open),
            NotRouted::NoDialog { has_ended } => open.response_after_end(&config, has_ended),
        }
    });
}

/// For a request whose tag belongs to another dialog.
pub fn answer_481(node: &Node, flow: FlowId, request: &Message) {
    answer(node, flow, request, |open| open.response_481(&node.session_config.load()));
}

/// For a request that has crashed its session too often.
pub fn answer_500(node: &Node, flow: FlowId, request: &Message) {
    answer(node, flow, request, |open| open.response(500, reason_of(500), None));
}

fn answer(node: &Node, flow: FlowId, request: &Message, response: impl FnOnce(&OpenRequest) -> Message) {
    if matches!(request.method(), None | Some("ACK" | "BENOTIFY")) {
        return;
    }
    if let Ok(open) = OpenRequest::of(flow, request) {
        respond(node, flow, &response(&open));
    }
}

pub fn respond(node: &Node, flow: FlowId, response: &Message) {
    if node.routes.may_answer(node.clock.now(), flow, response) {
        node.flows.send(flow, response.to_bytes());
    }
}

// Continues a session or call that stopped because its record could not be committed.

/// Interval between two checks for a quorum.
const QUORUM_POLL_MS: u64 = 50;
/// Interval between two checks whether the supervisor has handled the exit of the former actor.
const EXIT_POLL_MS: u64 = 5;

/// Waits until the state of the record is known, then starts the session if this node still owns it. The request that
/// it was handling is routed again to the current owner. If the record already contains the request, it counts as a
/// retransmission.
pub fn resume(node: Arc<Node>, id: SessionId, at_work: Option<(FlowId, Box<Message>)>) {
    spawn_local(async move {
        if has_panicked("session begins again", resume_when_known(&node, &id, at_work)).await {
            start(&node, &id);
        }
    });
}

async fn resume_when_known(node: &Arc<Node>, id: &SessionId, at_work: Option<(FlowId, Box<Message>)>) {
    // Meanwhile the router answers 503.
    while let Err(error @ (CommitError::NoQuorum | CommitError::Closed)) = node.records.store().catch_up().await {
        tokio::time::sleep(Duration::from_millis(QUORUM_POLL_MS)).await;
        // A closed store fails every commit at once. The pause keeps the session from restarting in a busy loop.
        if error == CommitError::Closed {
            break;
        }
    }
    // A start has no effect while the supervisor still has the former actor. The session would then show no call until
    // its client's next request.
    while node.sessions.get().is_some_and(|sessions| sessions.has_child(id)) && node.routes.session(id).is_none() {
        tokio::time::sleep(Duration::from_millis(EXIT_POLL_MS)).await;
    }
    let is_ours = node.records.owner_of(&record::key(id)) == Some(node.records.incarnation());
    if !is_ours {
        node.routes_of(id).forget_flow(id);
    }
    if let Some((flow, message)) = at_work {
        send_to(node, id, flow, message);
    } else if is_ours {
        start(node, id);
    }
}
