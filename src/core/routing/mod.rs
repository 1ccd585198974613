//! Routes SIP messages to their session, while it signs in, starts, runs, moves or ends. Each node has one
//! [`Router`] for them, and one for the calls of the trunk. It decides without I/O; its caller carries out the effects
//! and reports their results.
//!
//! ```text
//!  INVITE             committed            started           stopped
//! ────────▶ SigningIn ────────▶ Starting ────────▶ Here ─────────────▶ Starting
//!                                   ▲               │ switchover
//!                                   │ takeover      ▼
//!                                Remote ◀──── SwitchingOver            any ── record removed ──▶ Ended
//! ```

mod queue;
mod relayed;
mod sign_ins;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet, HashMap};

use bytes::Bytes;
use lyncpin_protocol::id::{SessionId, Timestamp};
use lyncpin_protocol::sip::Message;

use self::queue::{Outgoing, Queued, Queues};
use self::relayed::Relays;
pub use self::sign_ins::{Accepted, SignInResult, SignIns};
use crate::dialog::DialogKind;
use crate::dialog::refusal::TryLater;
use crate::session::config::TIMER_F_MS;
use crate::session::input::FlowId;

/// Messages queued for one session. The next ones are refused.
pub(crate) const QUEUED_MAX: usize = 64;
/// Longest time that a message waits for its session. Over UDP, the client would have sent it twice more by then.
const QUEUED_MAX_MS: u64 = 2_000;
/// Longest time that a message waits for its call. The call's peer does not repeat a refused BYE, and waits until Timer
/// F.
const CALL_QUEUED_MAX_MS: u64 = TIMER_F_MS;
/// After this time without a result, the task that should report it counts as lost.
const RESULT_MAX_MS: u64 = 10_000;
/// Length of a session id, which is our tag in the dialog.
const TAG_BYTES: usize = 16;

/// A message's place in the order of arrival. It stays the same when the message is queued again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Sequence(pub u64);

/// The messages and running sessions of one node. `H` is the handle of a session's actor.
#[derive(Debug)]
pub struct Router<H> {
    running: HashMap<SessionId, H>,
    /// (Call-ID, From tag) → session, for retransmitted INVITEs and for CANCEL: these do not have our tag.
    dialogs: HashMap<Box<str>, SessionId>,
    switching_over: BTreeSet<SessionId>,
    /// For sessions that have stopped and may start here again: the flow on which the dialog's last request was
    /// received. Responses to open requests need it.
    last_flows: BTreeMap<SessionId, FlowId>,
    queues: Queues,
    relays: Relays,
    pub sign_ins: SignIns,
}

impl<H> Default for Router<H> {
    fn default() -> Self {
        Self {
            running: HashMap::new(),
            dialogs: HashMap::new(),
            switching_over: BTreeSet::new(),
            last_flows: BTreeMap::new(),
            queues: Queues::default(),
            relays: Relays::default(),
            sign_ins: SignIns::default(),
        }
    }
}

impl<H: Clone> Router<H> {
    /// The actor of a message's session, if no earlier message of it is queued or relayed. Nearly all messages
    /// take this path.
    pub fn direct(&self, message: &Message) -> Option<&H> {
        let session = our_tag(message)?;
        let actor = self.running.get(session.as_str())?;
        if self.queues.has(&session) || self.relays.has(&session) {
            return None;
        }
        Some(actor)
    }

    /// Routes a message for which [`Router::direct`] has no actor.
    pub fn receive(
        &mut self,
        view: &dyn View,
        sequence: Sequence,
        flow: FlowId,
        message: Box<Message>,
    ) -> Vec<Effect<H>> {
        // Any node may receive a request of another kind of dialog, and its tag can look like a session's.
        let is_for_session = DialogKind::of(&message) == DialogKind::Session;
        if is_for_session && let Some(session) = self.session_of(&message) {
            return self.step(view, &session, Input::Received { sequence, flow, message });
        }
        if message.method().is_none() {
            return Vec::new();
        }
        if !view.may_act() {
            return vec![Effect::Refuse { flow, message, why: NotRouted::Later(TryLater::NoQuorum) }];
        }
        vec![Effect::OutOfDialog { flow, message }]
    }

    pub fn step(&mut self, view: &dyn View, session: &SessionId, input: Input) -> Vec<Effect<H>> {
        let mut effects = Vec::new();
        match input {
            Input::Received { sequence, flow, message } => {
                self.relays.received(session, flow, &message);
                self.push(session, Queued { sequence, flow, since: view.now(), message }, &mut effects);
            }
            Input::Delivered => drop(self.queues.finish(session)),
            Input::Undelivered { message } => {
                self.queues.undelivered(session, message);
                return effects;
            }
            Input::Relayed { sequence, node, is_taken } => {
                if !self.queues.is_relaying(session, sequence, node) {
                    // The session has moved in the meantime, and the message was routed again.
                    return effects;
                }
                self.relayed(session, is_taken);
                if !is_taken {
                    return effects;
                }
            }
            Input::Confirmed { is_current: true } => self.queues.confirmed(session),
            Input::Confirmed { is_current: false } => {
                drop(self.queues.finish(session));
                if let Some(first) = self.queues.pop(session) {
                    effects.push(first.refused(NotRouted::Later(TryLater::NoQuorum)));
                }
            }
            Input::Moved => {}
        }
        self.advance(view, session, &mut effects);
        effects
    }

    /// Tries again, and refuses messages that have waited too long. To be called every 20 ms or so until
    /// [`Router::is_idle`].
    pub fn tick(&mut self, view: &dyn View) -> Vec<Effect<H>> {
        let mut effects = Vec::new();
        if self.relays.is_sweep_due(view.now()) {
            self.route_again(view, &mut effects);
        }
        for session in self.queues.sessions() {
            self.advance(view, &session, &mut effects);
        }
        effects
    }

    /// Routes all waiting messages again: a node was fenced, or it is not known which sessions have moved.
    pub fn moved_all(&mut self, view: &dyn View) -> Vec<Effect<H>> {
        let mut effects = Vec::new();
        self.route_again(view, &mut effects);
        for session in self.queues.sessions() {
            self.advance(view, &session, &mut effects);
        }
        effects
    }

    /// Whether [`Router::tick`] has nothing to do.
    pub fn is_idle(&self) -> bool {
        self.queues.is_empty() && self.relays.is_empty()
    }

    /// Whether any session has a waiting message.
    pub fn has_queued(&self) -> bool {
        !self.queues.is_empty()
    }

    /// The number of sessions that have one.
    pub fn waiting_count(&self) -> usize {
        self.queues.sessions_count()
    }

    pub(crate) fn location(&self, view: &dyn View, session: &SessionId) -> Location<H> {
        if self.sign_ins.is_committing(session) {
            return Location::SigningIn;
        }
        if let Some(actor) = self.running.get(session) {
            return Location::Here(actor.clone());
        }
        match view.owner(session) {
            Owner::ThisNode if self.switching_over.contains(session) => Location::SwitchingOver,
            Owner::ThisNode => Location::Starting,
            Owner::Node(node) => Location::Remote { node },
            Owner::Unowned { has_ended } => Location::Ended { has_ended },
        }
    }

    /// Sends the session's first queued message, unless another one is being delivered.
    fn advance(&mut self, view: &dyn View, session: &SessionId, effects: &mut Vec<Effect<H>>) {
        self.give_up_result(view, session);
        let queued_max_ms = if session.call().is_some() { CALL_QUEUED_MAX_MS } else { QUEUED_MAX_MS };
        while let Some(since) = self.queues.first_since(session) {
            let is_late = since.after_ms(queued_max_ms) <= view.now();
            if !view.may_act() && !is_late {
                return;
            }
            match self.location(view, session) {
                _ if is_late => {
                    let reason = self.not_routed(view, session);
                    if let Some(first) = self.queues.pop(session) {
                        effects.push(first.refused(reason));
                    }
                }
                Location::SigningIn | Location::SwitchingOver => return,
                Location::Starting => return effects.push(Effect::Start { session: session.clone() }),
                Location::Here(to) => {
                    let Some(Queued { sequence, flow, message, .. }) = self.queues.deliver(session, view.now()) else {
                        return;
                    };
                    return effects.push(Effect::Deliver { session: session.clone(), to, sequence, flow, message });
                }
                Location::Remote { node } => {
                    if !view.is_running(node) {
                        return;
                    }
                    let Some(first) = self.queues.relay(session, node, view.now()) else { return };
                    self.relays.begin(session, first, node, view.now());
                    let Queued { sequence, flow, .. } = *first;
                    let text = first.message.to_bytes();
                    return effects.push(Effect::Relay { session: session.clone(), sequence, node, flow, text });
                }
                Location::Ended { has_ended: false } if view.has_peers() && !self.queues.is_confirmed(session) => {
                    // Another node may have committed this session just now.
                    self.queues.confirm(session, view.now());
                    return effects.push(Effect::Confirm { session: session.clone() });
                }
                Location::Ended { has_ended } => {
                    if let Some(first) = self.queues.pop(session) {
                        effects.extend(first.without_dialog(has_ended, view.has_peers()));
                    }
                }
            }
        }
    }

    /// Stops waiting for a result that will not come. A frozen node does not answer; if the session has a new
    /// owner, its messages continue at once.
    fn give_up_result(&mut self, view: &dyn View, session: &SessionId) {
        let Some((outgoing, since)) = self.queues.outgoing(session) else { return };
        let is_lost = since.after_ms(RESULT_MAX_MS) <= view.now();
        match outgoing {
            Outgoing::ToNode { node, .. } if is_lost || view.owner(session) != Owner::Node(*node) => {
                self.relayed(session, false);
            }
            _ if is_lost => drop(self.queues.finish(session)),
            _ => {}
        }
    }

    /// `is_taken`: the owner has received the last relayed message.
    fn relayed(&mut self, session: &SessionId, is_taken: bool) {
        let Some(relayed) = self.queues.finish(session) else { return };
        if is_taken {
            self.relays.taken(session, relayed);
        } else if !self.relays.is_answered(session, &relayed) {
            self.queues.put_back(session, relayed);
        }
    }

    /// Routes requests again whose owner has failed, or has not answered in time.
    fn route_again(&mut self, view: &dyn View, effects: &mut Vec<Effect<H>>) {
        for (session, queued) in self.relays.due(view) {
            effects.push(Effect::Repeated);
            self.push(&session, queued, effects);
        }
    }

    fn push(&mut self, session: &SessionId, queued: Queued, effects: &mut Vec<Effect<H>>) {
        if let Err((queued, reason)) = self.queues.push(session, queued) {
            effects.push(queued.refused(NotRouted::Later(reason)));
        }
    }

    fn not_routed(&self, view: &dyn View, session: &SessionId) -> NotRouted {
        if !view.may_act() {
            return NotRouted::Later(TryLater::NoQuorum);
        }
        match self.location(view, session) {
            Location::Remote { .. } => NotRouted::Later(TryLater::OwnerAway),
            Location::Ended { has_ended } => NotRouted::NoDialog { has_ended },
            _ => NotRouted::Later(TryLater::SessionAway),
        }
    }

    /// False if this request was already answered on this flow, either by an owner that has exited since, or
    /// because it was relayed twice.
    pub fn may_answer(&mut self, now: Timestamp, flow: FlowId, response: &Message) -> bool {
        self.relays.may_answer(now, flow, response)
    }

    /// Records a call's response like [`Router::may_answer`]. The response is sent in any case, because a 2xx is
    /// repeated on purpose.
    pub fn answered(&mut self, call: &SessionId, now: Timestamp, flow: FlowId, response: &Message) {
        self.relays.answered(call, now, flow, response);
    }

    /// Whether another node may have carried out this service. Its refusal must then leave the result open.
    pub fn is_unresolved(&self, flow: FlowId, request: &Message) -> bool {
        request.method() == Some("INFO")
            && our_tag(request).is_some_and(|session| self.relays.is_unresolved(&session, flow, request))
    }

    /// The flow of this response's request, if that was relayed before its session moved here.
    pub fn flow_awaiting(&self, session: &SessionId, response: &Message) -> Option<FlowId> {
        self.relays.flow_awaiting(session, response)
    }

    /// Whether [`Router::may_answer`] needs to be asked.
    pub fn has_relayed(&self) -> bool {
        !self.relays.is_empty()
    }
}

/// The sessions that run here.
impl<H: Clone> Router<H> {
    /// The session of a message: by our tag, or, if the client does not have it yet, by Call-ID and the client's tag.
    pub fn session_of(&self, message: &Message) -> Option<SessionId> {
        if let Some(tag) = our_tag(message) {
            let is_id = tag.len() == TAG_BYTES && tag.bytes().all(|byte| byte.is_ascii_hexdigit());
            if !is_id && !self.running.contains_key(tag.as_str()) {
                return None;
            }
            return Some(SessionId::new(tag));
        }
        if !is_out_of_dialog(message) {
            return None;
        }
        let from = message.headers.from().ok()?;
        self.dialogs.get(dialog_key(message.headers.call_id().ok()?, from.tag()?).as_str()).cloned()
    }

    /// Adds a running session. [`Input::Moved`] follows when its actor accepts messages. If the session had
    /// stopped here, returns the flow on which the dialog's last request was received.
    pub fn started(&mut self, session: &SessionId, (call_id, tag): (&str, &str), actor: H) -> Option<FlowId> {
        self.running.insert(session.clone(), actor);
        self.dialogs.insert(dialog_key(call_id, tag).into(), session.clone());
        self.sign_ins.remove(session);
        self.last_flows.remove(session)
    }

    /// Adds a running call or watch. [`Router::remove`] removes it.
    pub fn started_without_dialog(&mut self, id: &SessionId, actor: H) {
        self.running.insert(id.clone(), actor);
    }

    pub fn stopped(&mut self, session: &SessionId, (call_id, tag): (&str, &str)) {
        self.running.remove(session);
        let dialog = dialog_key(call_id, tag);
        if self.dialogs.get(dialog.as_str()) == Some(session) {
            self.dialogs.remove(dialog.as_str());
        }
    }

    /// Keeps the last flow of a session that has stopped and may start here again; [`Router::started`] or
    /// [`Router::forget_flow`] follows.
    pub fn keep_flow(&mut self, session: &SessionId, flow: FlowId) {
        self.last_flows.insert(session.clone(), flow);
    }

    pub fn forget_flow(&mut self, session: &SessionId) {
        self.last_flows.remove(session);
    }

    /// A switchover of this session begins or ends. [`Input::Moved`] follows its end.
    pub fn switches_over(&mut self, session: &SessionId, is_under_way: bool) {
        if is_under_way {
            self.switching_over.insert(session.clone());
        } else {
            self.switching_over.remove(session);
        }
    }

    pub fn is_switching_over(&self, session: &SessionId) -> bool {
        self.switching_over.contains(session)
    }

    /// Removes a session whose record cannot be read.
    pub fn remove(&mut self, session: &SessionId) {
        self.running.remove(session);
        self.sign_ins.remove(session);
    }

    pub fn running(&self) -> &HashMap<SessionId, H> {
        &self.running
    }
}

impl Queued {
    fn refused<H>(self, reason: NotRouted) -> Effect<H> {
        Effect::Refuse { flow: self.flow, message: self.message, why: reason }
    }

    /// The dialog has ended or never existed. A response is dropped, because responses are not answered.
    fn without_dialog<H>(self, has_ended: bool, has_peers: bool) -> Option<Effect<H>> {
        self.message.method()?;
        // The INVITE after an ended session is a new sign-in.
        if is_out_of_dialog(&self.message) || !(has_ended || has_peers) {
            return Some(Effect::OutOfDialog { flow: self.flow, message: self.message });
        }
        Some(self.refused(NotRouted::NoDialog { has_ended }))
    }
}

/// Whether a request belongs to no dialog, from its sender's point of view.
pub fn is_out_of_dialog(request: &Message) -> bool {
    matches!(request.method(), Some("INVITE" | "CANCEL")) && request.headers.to().is_ok_and(|to| to.tag().is_none())
}

/// Our tag is in the To of a request and in the From of a response.
fn our_tag(message: &Message) -> Option<String> {
    let ours = if message.method().is_none() { message.headers.from() } else { message.headers.to() };
    ours.ok()?.tag().map(str::to_owned)
}

fn dialog_key(call_id: &str, tag: &str) -> String {
    format!("{call_id}\n{tag}")
}

/// The state of the node at the time of a step.
pub trait View {
    fn now(&self) -> Timestamp;
    /// False without a quorum: another node may have taken over.
    fn may_act(&self) -> bool;
    /// Whether there are other nodes that may own sessions.
    fn has_peers(&self) -> bool;
    fn owner(&self, session: &SessionId) -> Owner;
    /// Whether this incarnation of a node has not been fenced.
    fn is_running(&self, node: u64) -> bool;
    fn is_open(&self, flow: FlowId) -> bool;
}

/// The owner of a session's record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Owner {
    ThisNode,
    /// By its incarnation.
    Node(u64),
    Unowned {
        /// The record was removed recently.
        has_ended: bool,
    },
}

/// Where a session is, as this node sees it. `H` is the handle of its actor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Location<H> {
    /// Its first record is being committed.
    SigningIn,
    /// This node owns it, and its actor does not run yet.
    Starting,
    Here(H),
    /// It has stopped here, and another node is about to become its owner.
    SwitchingOver,
    Remote {
        node: u64,
    },
    Ended {
        has_ended: bool,
    },
}

#[derive(Debug)]
pub enum Input {
    /// A message of this session was received, or returned by an actor that has exited.
    Received { sequence: Sequence, flow: FlowId, message: Box<Message> },
    /// The actor has accepted the message of [`Effect::Deliver`].
    Delivered,
    /// The actor has exited or its mailbox is full; [`Router::tick`] tries again.
    Undelivered { message: Box<Message> },
    /// The result of [`Effect::Relay`].
    Relayed { sequence: Sequence, node: u64, is_taken: bool },
    /// The result of [`Effect::Confirm`].
    Confirmed { is_current: bool },
    /// The session has started or stopped, or its record has another owner.
    Moved,
}

#[derive(Debug, PartialEq, Eq)]
pub enum Effect<H> {
    /// Put the message into the actor's mailbox: [`Input::Delivered`] or [`Input::Undelivered`] follows.
    Deliver {
        session: SessionId,
        to: H,
        sequence: Sequence,
        flow: FlowId,
        message: Box<Message>,
    },
    /// Start the session's actor from its record. This has no effect if it is starting already.
    Start {
        session: SessionId,
    },
    /// Send the message to the node that owns the session: [`Input::Relayed`] follows.
    Relay {
        session: SessionId,
        sequence: Sequence,
        node: u64,
        flow: FlowId,
        text: Bytes,
    },
    /// A relayed request had no answer and is routed again. For the counters.
    Repeated,
    /// Bring the records up to date with the leader's: [`Input::Confirmed`] follows.
    Confirm {
        session: SessionId,
    },
    /// The message belongs to no dialog: [`crate::dialog::out_of_dialog`] decides.
    OutOfDialog {
        flow: FlowId,
        message: Box<Message>,
    },
    Refuse {
        flow: FlowId,
        message: Box<Message>,
        why: NotRouted,
    },
}

/// Why a message has not reached its session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NotRouted {
    /// A temporary reason: the client's dialog continues.
    Later(TryLater),
    /// There is no such dialog.
    NoDialog { has_ended: bool },
}
