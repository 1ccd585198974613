//! One input of a call: which dialog it concerns, and the rule that ends the other side.

use lyncpin_core::dialog::transaction::timeout_at;
use lyncpin_core::session::input::FlowId;
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::{Message, transaction};

use super::address::hop_over;
use super::leg::{Leg, State};
use super::pending::{Pending, Served, answer_to};
use super::secrets::StoredMessage;
use super::sent::{RequestKind, Sent};
use super::setup::Origin;
use super::{Call, Context, Effect, Input, Outgoing, Reason, code, stray};

/// The call, and what has been decided so far.
pub(super) struct Step<'s> {
    pub call: &'s mut Call,
    pub at: &'s Context<'s>,
    pub effects: Vec<Effect>,
}

impl Call {
    pub fn step(&mut self, input: Input, context: &Context<'_>) -> Vec<Effect> {
        let mut step = Step { call: self, at: context, effects: Vec::new() };
        match input {
            Input::Message { flow, message } if message.method().is_some() => step.request(flow, &message),
            Input::Message { message, .. } => step.response(&message),
            Input::Undeliverable { message } => step.undelivered(&message),
            Input::Tick => step.tick(),
            Input::Resume => step.resume(),
            Input::End => step.end(Reason::Closed),
        }
        let effects = step.finish();
        self.shrink_if_idle();
        effects
    }

    /// A call is idle for most of its time. Each vector would keep room for four elements.
    fn shrink_if_idle(&mut self) {
        if self.setup.is_none() && self.sent.is_empty() && self.pending.is_empty() {
            self.attempts.shrink_to_fit();
            self.legs.shrink_to_fit();
            self.sent.shrink_to_fit();
            self.pending.shrink_to_fit();
        }
    }
}

impl Step<'_> {
    pub fn now(&self) -> Timestamp {
        self.at.now
    }

    pub fn leg(&mut self, no: u32) -> Option<&mut Leg> {
        self.call.legs.iter_mut().find(|leg| leg.no == no)
    }

    fn request(&mut self, flow: FlowId, message: &Message) {
        if message.method() == Some("ACK") {
            return self.confirmed(message);
        }
        if message.method() == Some("PRACK") && self.accepts_late_prack(flow, message) {
            return;
        }
        let Some(leg) = self.call.legs.iter_mut().find(|leg| leg.owns(message)) else {
            return self.outside(flow, message);
        };
        let no = leg.no;
        let cseq = message.headers.cseq().map_or(0, |cseq| cseq.number);
        if message.method() == Some("CANCEL") {
            return self.cancels_request(no, flow, message);
        }
        if !leg.is_next(cseq) {
            return self.on_retransmission(no, flow, message);
        }
        leg.remote_cseq = Some(cseq);
        self.in_dialog(no, flow, message);
    }

    /// A request that was received before, or too late (RFC 3261 §12.2.2). If the peer has lost the connection, the
    /// request comes over another one, with the same CSeq and a new branch (RFC 3263 §4.3).
    fn on_retransmission(&mut self, no: u32, flow: FlowId, message: &Message) {
        let is_its = |response: &Message| transaction::is_repeated(message, response);
        for sent in &mut self.call.sent {
            if let RequestKind::Relay { from, served } = &mut sent.kind
                && *from == no
                && served.is_same(message)
            {
                return served.on_retransmission(flow, message);
            }
        }
        if let Some(pending) =
            self.call.pending.iter_mut().find(|pending| pending.leg == Some(no) && is_its(&pending.message))
        {
            (pending.flow, pending.message) = (flow, StoredMessage::new(answer_to(message, &pending.message)));
            let again = pending.again(self.at.now);
            return self.effects.push(again);
        }
        let Some(leg) = self.leg(no) else { return };
        let (peer, side) = (leg.peer.clone(), leg.side);
        let again = leg.answered.as_ref().filter(|answered| is_its(answered));
        let again = again.map(|answered| answer_to(message, answered));
        let served = Served::new((&peer, side), flow, message);
        match again {
            Some(message) => self.effects.push(served.respond(message)),
            None => self.answer(no, &served, 500, None),
        }
    }

    /// A request without our tag: the caller's INVITE again, or its CANCEL (RFC 3261 §9.2).
    fn outside(&mut self, flow: FlowId, message: &Message) {
        let setup = self.call.setup.as_ref();
        let first = setup.and_then(|setup| match &setup.origin {
            Origin::Invite { served, tag } if served.is_named_by(message) => Some((served.clone(), tag.clone())),
            _ => None,
        });
        let answered_as = self.call.answered_as(message);
        match (message.method(), first) {
            (Some("CANCEL"), Some((served, tag))) => {
                let cancel = Served::new((&served.peer, served.side), flow, message);
                let response = cancel.response(200, Some(&tag), self.at.settings);
                self.effects.push(cancel.respond(response));
                self.call.ended.get_or_insert(Reason::Cancelled);
                if code::is_answered_elsewhere(message) {
                    self.answered_elsewhere();
                }
                self.give_up_attempts();
                self.refuse(487, None);
            }
            (Some("INVITE"), Some(_)) => {}
            (Some("INVITE"), None) if answered_as.is_some() => {}
            // It crossed our final response, and has no effect. Both responses have the same tag.
            (Some("CANCEL"), None) if answered_as.is_some() => {
                let mut cancel = message.clone();
                cancel.headers.tag_to(&answered_as.unwrap_or_default());
                self.stray_with(flow, &cancel, 200);
            }
            (Some("INVITE"), None) if message.headers.to().is_ok_and(|to| to.tag().is_none()) => {
                if !self.begins_again(flow, message) {
                    // The same call over two ways (RFC 3261 §8.2.2.2).
                    self.stray_with(flow, message, 482);
                }
            }
            _ => self.stray_with(flow, message, 481),
        }
    }

    pub fn stray_with(&mut self, flow: FlowId, message: &Message, status: u16) {
        if let Some(response) = stray::refusal(message, status, None, self.at.settings) {
            self.effects.push(Effect::Respond { peer: String::new(), flow, message: response });
        }
    }

    fn response(&mut self, message: &Message) {
        let is_its = |request: &Message| transaction::is_response_to(message, request);
        let sent = self.call.sent.iter().position(|sent| !sent.is_refused && is_its(&sent.message));
        let attempt = self.call.attempts.iter().position(|attempt| is_its(&attempt.invite));
        if let Some(text) = message.headers.get("ms-diagnostics") {
            let of_leg = self.call.legs.iter().find(|leg| leg.owns(message)).map(|leg| leg.peer.clone());
            let of_attempt = attempt.map(|at| self.call.attempts[at].peer.clone());
            let (peer, text) = (of_leg.or(of_attempt).unwrap_or_default(), text.to_owned());
            self.effects.push(Effect::Note(super::Note::Diagnostics { peer, text }));
        }
        match (sent, attempt) {
            (Some(at), _) if message.status() < Some(200) => self.sent_answered(at, message),
            (Some(at), _) => self.sent_completed(at, message),
            (None, Some(at)) => {
                self.check_route_set(at, message);
                self.attempt_answered(at, message);
            }
            (None, None) => self.acknowledge_again(message),
        }
    }

    /// The final response to a request of ours in a dialog.
    fn sent_completed(&mut self, at: usize, message: &Message) {
        if self.answers_challenge(at, message)
            || self.lengthens_session(at, message)
            || self.check_answered(at, message)
            || self.absorbs_refused_prack(at, message)
        {
            return;
        }
        let sent = &self.call.sent[at];
        let (no, refresh) = (sent.leg, (sent.kind == RequestKind::Refresh).then(|| sent.message.clone()));
        if sent.is_invite() && message.status() < Some(300) {
            self.note_offer(no, !sent.message.body.is_empty(), message);
        }
        self.sent_answered(at, message);
        if let Some(request) = refresh {
            self.refresh_answered(no, &request, message);
        }
    }

    /// The peer sends its 2xx again, so our ACK was lost (RFC 3261 §13.2.2.4).
    pub fn acknowledge_again(&mut self, message: &Message) {
        let number = |message: &Message| message.headers.cseq().map_or(0, |cseq| cseq.number);
        let is_invite = message.headers.cseq().is_ok_and(|cseq| cseq.method == "INVITE");
        let is_success = is_invite && message.status().is_some_and(|status| (200..300).contains(&status));
        let Some(leg) = self.call.legs.iter().find(|leg| is_success && leg.owns(message)) else { return };
        let ack = match &leg.ack {
            Some(last) if number(last) == number(message) => Message::clone(last),
            // Only the ACK of the last INVITE is stored.
            Some(last) if number(last) > number(message) => {
                leg.request_as("ACK", number(message), &mut self.call.names, self.at.settings)
            }
            _ => return,
        };
        let peer = leg.peer.clone();
        self.send(&peer, ack);
    }

    pub fn send(&mut self, peer: &str, message: Message) {
        let route = self.call.legs.iter().find_map(|leg| leg.first_route_of(&message));
        let hop = hop_over(route.or(message.headers.values("Route").next()), &message, peer, self.at.settings);
        self.effects.push(Effect::Request(Outgoing { peer: peer.to_owned(), hop, message }));
    }

    /// Sends a request in a dialog, and keeps it until its final response.
    pub fn send_request(&mut self, no: u32, message: Message, kind: RequestKind) {
        let Some(leg) = self.leg(no) else { return };
        let peer = leg.peer.clone();
        let until = timeout_at(self.now());
        self.call.sent.push(Sent::new(no, StoredMessage::new(message.clone()), until, kind));
        self.send(&peer, message);
    }

    /// A final response of our own to a request in a dialog.
    pub fn answer(&mut self, no: u32, served: &Served, status: u16, more: Option<(&str, String)>) {
        let settings = self.at.settings;
        let Some(leg) = self.leg(no) else { return };
        let mut response = served.response(status, Some(&leg.local_tag), settings);
        if let Some((name, value)) = more {
            response.headers.push(name, value);
        }
        self.answer_with(no, served, response);
    }

    /// Sends a final response, and keeps it: an INVITE's until the ACK, another one for a repeated request.
    pub fn answer_with(&mut self, no: u32, served: &Served, response: Message) {
        let now = self.now();
        if served.method() == "INVITE" {
            let to = (served.peer.as_str(), served.flow);
            self.call.pending.push(Pending::new(Some(no), to, response.clone(), None, now));
        } else if let Some(leg) = self.leg(no) {
            leg.answered = Some(StoredMessage::new(response.clone()));
        }
        self.effects.push(served.respond(response));
    }

    /// A leg stays only as long as the leg that it is connected with, or while a transfer connects it with another one.
    /// So no side keeps a call that the other side has ended.
    pub fn finish(mut self) -> Vec<Effect> {
        if self.call.is_over {
            return self.effects;
        }
        self.drop_lost_transfer();
        while let Some(no) = self.alone() {
            let reason = self.call.ended.unwrap_or(Reason::HungUp);
            self.end_leg(no, reason);
        }
        let Call { legs, sent, pending, attempts, setup, checks, alternatives, rejections, .. } = &mut *self.call;
        if setup.is_none() {
            legs.retain(|leg| leg.state != State::Early);
            alternatives.clear();
        }
        // A dialog that has ended stays for the responses to our BYE and re-INVITE (RFC 3261 §15, §17.1.1.3).
        let is_owed = |no: u32| sent.iter().any(|sent| sent.leg == no && sent.is_owed());
        legs.retain(|leg| leg.state != State::Ending || is_owed(leg.no));
        let exists = |no: u32| legs.iter().any(|leg| leg.no == no);
        sent.retain(|sent| exists(sent.leg));
        rejections.retain(|(leg, _)| exists(*leg));
        let is_alive = setup.is_some() || legs.iter().any(|leg| leg.state == State::Up);
        pending.iter_mut().filter(|pending| !pending.leg.is_none_or(exists)).for_each(Pending::retire);
        pending.retain(|pending| pending.leg.is_none_or(exists) && (is_alive || !pending.is_retired()));
        checks.take_if(|_| !is_alive);
        if setup.is_none() && legs.is_empty() && attempts.is_empty() && pending.is_empty() {
            self.call.is_over = true;
            self.effects.push(Effect::Ended(self.call.ended.unwrap_or(Reason::HungUp)));
        }
        self.effects
    }

    fn alone(&self) -> Option<u32> {
        let legs = &self.call.legs;
        let is_up = |no: Option<u32>| legs.iter().any(|leg| Some(leg.no) == no && leg.state == State::Up);
        let mut alone =
            legs.iter().filter(|leg| leg.state == State::Up && !is_up(leg.mate) && !self.is_awaited(leg.no));
        alone.next().map(|leg| leg.no)
    }
}

impl Call {
    /// The tag of our final response to the INVITE that this request repeats or cancels, if it waits for its ACK.
    pub(super) fn answered_as(&self, request: &Message) -> Option<String> {
        let is_its =
            |pending: &&Pending| pending.is_final() && transaction::is_same_transaction(request, &pending.message);
        let answer = self.pending.iter().find(is_its)?;
        answer.message.headers.to().ok()?.tag().map(str::to_owned)
    }
}
