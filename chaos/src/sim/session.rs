//! Runs one session on one node, as the product's session actor does: step, commit, then the effects.

use std::collections::VecDeque;
use std::rc::Rc;
use std::time::Duration;

use lyncpin::actor::node::hops::Wanted;
use lyncpin::actor::record;
use lyncpin::actor::record::resolve::Expected;
use lyncpin::machine::effect::{Effect, NextHop};
use lyncpin::machine::input::{FlowId, Input};
use lyncpin::machine::service_request::LinkFailed;
use lyncpin::machine::session::{OpenQuestions, Session};
use lyncpin::mutant::{Mutant, mutant};
use lyncpin::sip::Message;
use tokio::sync::mpsc;
use tokio::task::spawn_local;
use tokio::time::{sleep, timeout};

use super::gateway::{Mail, Node};
use super::hops;
use super::resolve;
use super::router;
use super::story::tell;

/// Pause between two checks for a quorum, as in the product.
const REVIVE_PAUSE_MS: u64 = 50;

struct Carrier {
    node: Rc<Node>,
    session: Session,
    version: u64,
    heard_on: Option<FlowId>,
    /// The flow of the last message to the client.
    sent_on: Option<FlowId>,
    /// The flow of the last request to the client. The request is lost with that connection, even if another one has
    /// received a response since.
    requests_on: Option<FlowId>,
    inputs: VecDeque<Input>,
    at_work: Option<(FlowId, Box<Message>)>,
    open_questions: OpenQuestions,
}

pub async fn serve(
    node: Rc<Node>,
    session: Session,
    version: u64,
    heard_on: Option<FlowId>,
    first: Vec<Effect>,
    mut mail: mpsc::UnboundedReceiver<Mail>,
) {
    let mut carrier = Carrier {
        node,
        session,
        version,
        heard_on,
        sent_on: heard_on,
        requests_on: None,
        inputs: VecDeque::new(),
        at_work: None,
        open_questions: OpenQuestions::default(),
    };
    first.into_iter().for_each(|effect| carrier.carry_out(effect));
    let is_up = carrier.node.link.borrow().is_some();
    carrier.node.bound.borrow_mut().insert(carrier.session.id.clone());
    let features = carrier.node.features.borrow().clone();
    carrier.inputs.push_back(if is_up { Input::LinkUp { features } } else { Input::LinkDown });
    loop {
        let input = match carrier.inputs.pop_front() {
            Some(input) => input,
            None => {
                let wait = carrier.session.deadline().ms_from(carrier.node.common.now()).max(1);
                match timeout(Duration::from_millis(wait), mail.recv()).await {
                    Ok(Some(Mail::Input(input))) => match *input {
                        Input::Reachable if !carrier.session.is_held_back() => continue,
                        input => input,
                    },
                    Ok(Some(Mail::Inbound { flow, message, .. })) => match carrier.inbound(flow, message) {
                        Some(input) => input,
                        None => continue,
                    },
                    Ok(Some(Mail::Sent { flow, is_request })) => {
                        match is_request {
                            true => carrier.requested_over(flow),
                            false => carrier.note_sent(flow),
                        }
                        continue;
                    }
                    Ok(Some(Mail::FlowClosed(flow))) => {
                        if carrier.requests_on != Some(flow) || !carrier.session.has_unanswered() {
                            continue;
                        }
                        Input::FlowLost
                    }
                    Ok(None) => return,
                    Err(_) if carrier.has_moved() => Input::FlowLost,
                    Err(_) if carrier.session.deadline() <= carrier.node.common.now() => Input::Tick,
                    Err(_) => continue,
                }
            }
        };
        if !carrier.work_on(input).await {
            for (flow, request) in carrier.open_questions.take() {
                router::returned(&carrier.node, carrier.node.next_sequence(), flow, request);
            }
            // Messages that arrived meanwhile must not be lost with this task.
            while let Ok(left) = mail.try_recv() {
                if let Mail::Inbound { sequence, flow, message } = left {
                    router::returned(&carrier.node, sequence, flow, message);
                }
            }
            return;
        }
    }
}

impl Carrier {
    fn inbound(&mut self, flow: FlowId, message: Box<Message>) -> Option<Input> {
        let is_request = message.method().is_some();
        if !self.session.dialog.owns(&message) {
            return None;
        }
        // As in the product's mailbox: the flow of a queued copy may have ended. Such a copy does not
        // change the session's flow.
        let flow = self.node.flows.if_open(flow);
        if is_request && flow != FlowId::GONE {
            self.heard_on = Some(flow);
            self.note_sent(flow);
        }
        Some(if is_request { Input::Request { flow, message } } else { Input::Response { message } })
    }

    /// Later messages use the same connection, unless events are in progress on another one.
    fn note_sent(&mut self, flow: FlowId) {
        let is_open = |flow: FlowId| self.node.flows.if_open(flow) != FlowId::GONE;
        if !self.session.is_in_series() || !self.sent_on.is_some_and(is_open) {
            self.sent_on = Some(flow);
        }
    }

    fn requested_over(&mut self, flow: FlowId) {
        self.sent_on = Some(flow);
        self.requests_on = Some(flow);
    }

    /// Whether the client has left the connection of an event that it does not answer. Later
    /// messages then use its new one.
    fn has_moved(&mut self) -> bool {
        let is_open = |flow: &FlowId| self.node.flows.if_open(*flow) != FlowId::GONE;
        let moved_to = self.heard_on.filter(is_open).filter(|flow| self.requests_on != Some(*flow));
        if moved_to.is_none() || !self.session.is_event_overdue(self.node.common.now()) {
            return false;
        }
        self.sent_on = moved_to;
        true
    }

    /// `false`: the session ends on this node.
    async fn work_on(&mut self, input: Input) -> bool {
        self.at_work = match &input {
            Input::Request { flow, message } => Some((*flow, message.clone())),
            _ => None,
        };
        let rules = self.node.common.rules.clone();
        let effects = self.session.step(self.node.cx(&rules), input);
        if self.session.needs_lease_only() && self.node.may_act() {
            self.carry_all_out(self.version, effects);
            return true;
        }
        let is_over = effects.iter().any(|effect| matches!(effect, Effect::End(_)));
        let commit = record::write(&self.node.records, &self.session, self.version, &effects);
        let (early, effects) =
            if mutant(Mutant::AnswerBeforeCommit) { (effects, Vec::new()) } else { (Vec::new(), effects) };
        early.into_iter().for_each(|effect| self.carry_out(effect));
        let reason = match commit.await {
            Ok(version) if self.node.may_act() => {
                self.carry_all_out(version, effects);
                return !is_over;
            }
            // As in a process that was frozen meanwhile.
            Ok(_) => "the lease has run out".to_owned(),
            Err(refused) => refused.to_string(),
        };
        let story = &self.node.common.story;
        tell!(story, "node {} is in doubt about {}: {reason}", self.node.running.machine, self.session.id);
        let expected = match is_over {
            true => Expected::Removed,
            false if self.session.is_to_be_recorded() => Expected::written(&self.session),
            false => Expected::Unchanged(self.version),
        };
        if let Some(version) = resolve::is_committed(&self.node, &self.session.id, expected).await {
            self.carry_all_out(version, effects);
            return !is_over;
        }
        tell!(story, "node {} stops {}", self.node.running.machine, self.session.id);
        self.leave();
        if let Some(heard_on) = self.heard_on {
            self.node.router.borrow_mut().keep_flow(&self.session.id, heard_on);
        }
        spawn_local(revive(self.node.clone(), self.session.id.clone(), self.at_work.take()));
        false
    }

    fn carry_all_out(&mut self, version: u64, effects: Vec<Effect>) {
        self.version = version;
        self.open_questions.update(&self.session, self.at_work.take());
        effects.into_iter().for_each(|effect| self.carry_out(effect));
    }

    fn leave(&self) {
        self.node.bound.borrow_mut().remove(&self.session.id);
        let dialog = (self.session.dialog.call_id.as_str(), self.session.dialog.remote_tag.as_str());
        self.node.router.borrow_mut().stopped(&self.session.id, dialog);
    }

    fn respond(&mut self, flow: FlowId, message: &Message, others: &[(FlowId, Message)]) {
        let Node { flows, .. } = &*self.node;
        let say = |flow, message: &Message| self.node.may_answer(flow, message) && flows.send(flow, message.to_bytes());
        let is_said = others.iter().filter(|(flow, message)| say(*flow, message)).count() > 0;
        if !self.node.may_answer(flow, message) {
            return;
        }
        let bytes = message.to_bytes();
        let mut ways = [Some(flow), self.heard_on.filter(|_| !is_said)].into_iter().flatten();
        if let Some(flow) = ways.find(|flow| flows.send(*flow, bytes.clone())) {
            return self.note_sent(flow);
        }
        let hop = self.session.hops_of_answer(&self.node.common.rules, message).pop().filter(|_| !is_said);
        if let Some(hop) = hop {
            self.send_to(hop, None, message);
        }
    }

    fn send_to(&self, hop: NextHop, cseq: Option<u32>, message: &Message) {
        let (session, inbox) = (self.session.id.clone(), self.session.id.clone());
        hops::send(&self.node, hop, Wanted { session, cseq, message: message.to_bytes(), inbox, has_next: false });
    }

    fn carry_out(&mut self, effect: Effect) {
        match effect {
            Effect::Respond { flow, message, others } => self.respond(flow, &message, &others),
            Effect::Send { message, next_hop } => {
                let (story, session) = (&self.node.common.story, self.session.id.clone());
                let (bytes, cseq) = (message.to_bytes(), message.headers.cseq().map_or(0, |cseq| cseq.number));
                let mut ways = [self.sent_on, self.heard_on].into_iter().flatten();
                let sent = ways.find(|flow| self.node.flows.send(*flow, bytes.clone()));
                let is_sent = sent.is_some();
                tell!(story, "session {session} sends {} {cseq}: {is_sent}", message.method().unwrap_or_default());
                match sent {
                    Some(flow) => self.requested_over(flow),
                    None => self.send_to(next_hop, Some(cseq), &message),
                }
            }
            Effect::Invoke { ask, service, deadline } => {
                let is_late = deadline <= self.node.common.now();
                let link = self.node.link.borrow().clone().filter(|_| !is_late);
                let Some(link) = link else {
                    self.inputs.push_back(Input::Settled { ask, result: Err(LinkFailed::NotSent) });
                    return;
                };
                let ticket = self.node.ticket();
                self.node.asks.borrow_mut().insert(ticket, (self.session.id.clone(), ask));
                link.ask(ticket, self.session.id.as_str(), &self.session.appearance.device, service);
                let (node, wait) = (self.node.clone(), deadline.ms_from(self.node.common.now()));
                spawn_local(async move {
                    sleep(Duration::from_millis(wait)).await;
                    node.settled(ticket, Err(LinkFailed::TimedOut));
                });
            }
            Effect::End(reason) => {
                tell!(self.node.common.story, "session {} ends: {}", self.session.id, reason.name());
                self.open_questions = OpenQuestions::default();
                self.leave();
                self.node.xrefs.borrow_mut().retain(|_, session| *session != self.session.id);
            }
            Effect::Recovered | Effect::HasCalls(_) | Effect::PhoneChanged { .. } | Effect::Note(_) => {}
        }
    }
}

/// Waits until the state of the record is known, then restarts the session if this node still owns it. The request
/// in progress is routed again.
async fn revive(node: Rc<Node>, id: lyncpin::id::SessionId, at_work: Option<(FlowId, Box<Message>)>) {
    while node.records.store().catch_up().await == Err(lyncpin::store::CommitError::NoQuorum) {
        sleep(Duration::from_millis(REVIVE_PAUSE_MS)).await;
    }
    if !node.is_ours(&id) {
        node.router.borrow_mut().forget_flow(&id);
    }
    match at_work {
        Some((flow, message)) => router::send_to(&node, &id, flow, message),
        None => node.start(&id),
    }
}
