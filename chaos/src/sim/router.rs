//! Executes what the product's routing decides, on a simulated node.

use std::collections::VecDeque;
use std::rc::Rc;

use lyncpin::actor::record;
use lyncpin::actor::record::resolve::Expected;
use lyncpin::id::{Moment, SessionId};
use lyncpin::machine::input::FlowId;
use lyncpin::machine::out_of_dialog::{Outside, SESSIONS_ONLY, outside};
use lyncpin::machine::refusal::TryLater;
use lyncpin::machine::routing::{Accepted, Effect, Input, NotRouted, Owner, Sequence, View};
use lyncpin::machine::sign_in::{SignIn, sign_in};
use lyncpin::machine::transaction::{OpenRequest, invite_key};
use lyncpin::sip::Message;
use lyncpin::store::{CommitRefused, Incarnation, Refusal};
use lyncpin_cluster::runtime;
use tokio::sync::mpsc::UnboundedSender;
use tokio::task::spawn_local;

use super::gateway::{Mail, Node};
use super::relay;
use super::resolve;
use super::story::tell;

impl View for Node {
    fn now(&self) -> Moment {
        self.common.now()
    }

    fn may_act(&self) -> bool {
        self.running.life.may_act()
    }

    fn has_peers(&self) -> bool {
        true
    }

    fn owner(&self, session: &SessionId) -> Owner {
        let key = record::key(session);
        match self.records.owner_of(&key) {
            Some(owner) if owner == self.records.incarnation() => Owner::ThisNode,
            Some(owner) => Owner::Node(owner.0),
            None => Owner::Nobody { has_ended: self.records.store().was_removed(&key) },
        }
    }

    fn is_running(&self, node: u64) -> bool {
        self.records.node_of(Incarnation(node)).is_some()
    }

    fn is_open(&self, flow: FlowId) -> bool {
        self.flows.peer_of(flow).is_some()
    }
}

/// Routes a message from a connection of a client or of another node.
pub fn receive(node: &Rc<Node>, flow: FlowId, message: Box<Message>) {
    let sequence = node.next_sequence();
    let is_request = message.method().is_some();
    let direct = (!is_request || View::may_act(&**node)).then(|| node.router.borrow().direct(&message).cloned());
    match direct.flatten() {
        Some(session) => {
            if let Err(message) = deliver(&session, sequence, flow, message) {
                returned(node, sequence, flow, message);
            }
        }
        None => returned(node, sequence, flow, message),
    }
}

/// Routes a message that its session has not handled, or that cannot be delivered directly.
pub fn returned(node: &Rc<Node>, sequence: Sequence, flow: FlowId, message: Box<Message>) {
    let effects = node.router.borrow_mut().receive(&**node, sequence, flow, message);
    execute(node, effects);
}

pub fn send_to(node: &Rc<Node>, session: &SessionId, flow: FlowId, message: Box<Message>) {
    step(node, session, Input::Received { sequence: node.next_sequence(), flow, message });
}

pub fn step(node: &Rc<Node>, session: &SessionId, input: Input) {
    let effects = node.router.borrow_mut().step(&**node, session, input);
    execute(node, effects);
}

pub fn moved_all(node: &Rc<Node>) {
    let effects = node.router.borrow_mut().moved_all(&**node);
    execute(node, effects);
}

pub fn tick(node: &Rc<Node>) {
    if !node.router.borrow().is_idle() {
        let effects = node.router.borrow_mut().tick(&**node);
        execute(node, effects);
    }
}

/// `Err`: the session has ended. Returns the message.
fn deliver(
    to: &UnboundedSender<Mail>,
    sequence: Sequence,
    flow: FlowId,
    message: Box<Message>,
) -> Result<(), Box<Message>> {
    to.send(Mail::Inbound { sequence, flow, message }).map_err(|refused| match refused.0 {
        Mail::Inbound { message, .. } => message,
        _ => unreachable!("it is what was sent"),
    })
}

fn execute(node: &Rc<Node>, effects: Vec<Effect<UnboundedSender<Mail>>>) {
    let mut effects = VecDeque::from(effects);
    while let Some(effect) = effects.pop_front() {
        match effect {
            Effect::Deliver { session, to, sequence, flow, message } => {
                let input = match deliver(&to, sequence, flow, message) {
                    Ok(()) => Input::Delivered,
                    Err(message) => Input::Undelivered { message },
                };
                effects.extend(node.router.borrow_mut().step(&**node, &session, input));
            }
            Effect::Start { session } => node.start(&session),
            Effect::Relay { session, sequence, node: owner, flow, text } => {
                let node = node.clone();
                spawn_local(async move {
                    let name = node.records.node_of(Incarnation(owner));
                    let is_taken = match name {
                        Some(name) => relay::relay_to(&node, &name, flow, &text).await,
                        None => false,
                    };
                    step(&node, &session, Input::Relayed { sequence, node: owner, is_taken });
                });
            }
            Effect::Repeated => {}
            Effect::Confirm { session } => {
                let node = node.clone();
                spawn_local(async move {
                    let is_current = node.records.store().catch_up().await.is_ok();
                    step(&node, &session, Input::Confirmed { is_current });
                });
            }
            Effect::OutOfDialog { flow, message } => out_of_dialog(node, flow, message),
            Effect::Refuse { flow, message, why } => refuse(node, flow, &message, why),
        }
    }
}

fn refuse(node: &Node, flow: FlowId, request: &Message, why: NotRouted) {
    if matches!(request.method(), None | Some("ACK" | "BENOTIFY")) {
        return;
    }
    let Ok(open) = OpenRequest::of(flow, request) else { return };
    let response = match why {
        NotRouted::Later(why) => why.response(&node.common.rules, &open),
        NotRouted::NoDialog { has_ended } => open.response_after_end(&node.common.rules, has_ended),
    };
    if node.may_answer(flow, &response) {
        node.flows.send(flow, response.to_bytes());
    }
}

fn out_of_dialog(node: &Rc<Node>, flow: FlowId, request: Box<Message>) {
    let respond = |response: &Message| {
        node.flows.send(flow, response.to_bytes());
    };
    match outside(&node.common.rules, flow, &request, SESSIONS_ONLY) {
        // No simulated node has a service for other dialogs.
        Outside::Ignore | Outside::Serve(..) => {}
        Outside::Answer(response) => respond(&response),
        Outside::Cancel(open) => respond(&open.response_481(&node.common.rules)),
        Outside::SignIn(open) => arrive(node, flow, request, open),
    }
}

fn arrive(node: &Rc<Node>, flow: FlowId, invite: Box<Message>, open: OpenRequest) {
    let id = SessionId::new(format!("{:016x}", runtime::chance()));
    match sign_in(node.cx(&node.common.rules), id.clone(), flow, &invite, &open, |_| Some("cm1".to_owned())) {
        SignIn::Refused { response, .. } => drop(node.flows.send(flow, response.to_bytes())),
        SignIn::Welcome { session, effects } => {
            let commit = node.records.commit(&record::key(&id), 0, record::claims(&session), &*session);
            let node = node.clone();
            node.router.borrow_mut().sign_ins.begin(id.clone(), invite_key(&invite));
            spawn_local(async move {
                let mut done = commit.await;
                if done.as_ref().is_err_and(|why| !why.is_definite())
                    && let Some(version) = resolve::is_committed(&node, &id, Expected::written(&session)).await
                {
                    done = Ok(version);
                }
                if done.is_err() {
                    node.router.borrow_mut().sign_ins.remove(&id);
                }
                match done {
                    Ok(_) => {
                        let who = (&session.appearance.sip, node.running.machine);
                        tell!(node.common.story, "session {id} of {} begins at node {}", who.0, who.1);
                        let accepted = Accepted { flow, first: effects };
                        node.router.borrow_mut().sign_ins.committed(&id, accepted);
                        node.start(&id);
                    }
                    // The same INVITE was faster on another flow, perhaps of another node. It
                    // gets the recorded response.
                    Err(CommitRefused::Refused(Refusal::Claimed { claim, holder_key, .. }))
                        if !claim.starts_with("station/") =>
                    {
                        if let Some(id) = holder_key.strip_prefix("session/") {
                            send_to(&node, &SessionId::new(id), flow, invite);
                        }
                    }
                    Err(_) => refuse(&node, flow, &invite, NotRouted::Later(TryLater::NotCommitted)),
                }
            });
        }
    }
}
