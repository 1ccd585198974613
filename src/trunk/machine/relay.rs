//! Requests and responses in a dialog that pass from one side to the other.

use lyncpin_core::dialog::session_timer::RequestedTimer;
use lyncpin_core::session::input::FlowId;
use lyncpin_protocol::sip::Message;

use super::address::LocalAddress;
use super::attempt::companion;
use super::leg::{Offer, State, Timer};
use super::pending::{Pending, Served};
use super::sdp::Description;
use super::secrets::StoredMessage;
use super::sent::{RequestKind, Sent};
use super::step::Step;
use super::{Effect, Reason, header};

impl Step<'_> {
    /// A new request of a dialog.
    pub fn in_dialog(&mut self, no: u32, flow: FlowId, message: &Message) {
        // A peer sends a re-INVITE only after our last final response (RFC 3261 §14.1).
        if message.method() == Some("INVITE") {
            self.assume_lost_acks(no);
        }
        let Some(leg) = self.leg(no) else { return };
        let served = Served::new((&leg.peer, leg.side), flow, message);
        let has_ended = leg.state == State::Ending;
        if let Some(unknown) = header::unsupported(message) {
            return self.answer(no, &served, 420, Some(("Unsupported", unknown)));
        }
        match message.method().unwrap_or_default() {
            method if has_ended && method != "BYE" => self.answer(no, &served, 481, None),
            "BYE" => self.passes_bye(no, &served, message),
            "INVITE" | "UPDATE" => self.changes_session(no, served, message),
            "PRACK" => self.confirms_ringing(no, served, message),
            "REFER" => self.transfer(no, &served, message),
            "SUBSCRIBE" => self.subscribes(no, &served, message),
            "INFO" => self.relay(no, served, message, None),
            "OPTIONS" => self.answers_options(no, &served),
            // RFC 6665 §4.1.3: there is no such subscription.
            "NOTIFY" => self.answer(no, &served, 481, None),
            _ => self.answer(no, &served, 405, Some(("Allow", header::METHODS.to_owned()))),
        }
    }

    /// The other side's BYE has the headers of this one, such as the cause.
    fn passes_bye(&mut self, no: u32, served: &Served, message: &Message) {
        let peer_leg = self.leg(no).and_then(|leg| leg.mate);
        self.hung_up(no, served);
        let is_up = |peer_leg: &u32| self.call.legs.iter().any(|leg| leg.no == *peer_leg && leg.state == State::Up);
        if let Some(peer_leg) = peer_leg.filter(|peer_leg| is_up(peer_leg) && !self.is_awaited(*peer_leg)) {
            self.end_leg_after(peer_leg, self.call.ended.unwrap_or(Reason::HungUp), Some((no, message)));
        }
    }

    fn answers_options(&mut self, no: u32, served: &Served) {
        let settings = self.at.settings;
        let Some((tag, peer_leg)) = self.leg(no).map(|leg| (leg.local_tag.clone(), leg.mate)) else { return };
        let (allows, supports) = self.abilities_of(peer_leg);
        let mut response = served.response(200, Some(&tag), settings);
        response.headers.push("Accept", "application/sdp");
        header::abilities(&mut response, &allows, &supports);
        self.answer_with(no, served, response);
    }

    /// A re-INVITE or UPDATE (RFC 3261 §14.2, RFC 3311 §5.2).
    fn changes_session(&mut self, no: u32, mut served: Served, message: &Message) {
        let (now, settings) = (self.now(), self.at.settings);
        let requested_timer = RequestedTimer::by(message);
        if requested_timer.is_too_short(&settings.session_config) {
            return self.answer(no, &served, 422, Some(("Min-SE", settings.session_config.min_se_s.to_string())));
        }
        let clash = self.clash(no, message);
        let Some(leg) = self.leg(no) else { return };
        let previous = leg.timer.agreed().unwrap_or(settings.local_timer());
        let agreed = requested_timer.agree(Some(previous), &settings.session_config);
        served.timer = agreed.map(|agreed| (Timer::new(Some(agreed), settings, now), requested_timer.is_supported));
        match clash {
            Some(491) => self.answer(no, &served, 491, None),
            Some(status) => {
                // A random time of up to 10 s (RFC 3261 §14.2).
                let wait_s = self.call.names.number() % 10;
                self.answer(no, &served, status, Some(("Retry-After", wait_s.to_string())));
            }
            None if message.method() == Some("UPDATE") && message.body.is_empty() => {
                leg.learn(message);
                self.refreshed(no, &served);
                self.pass_party(no, message);
            }
            None => {
                leg.learn(message);
                self.take_back(no, message);
                self.relay(no, served, message, None);
            }
        }
    }

    /// An UPDATE without a session description refreshes the session of this side only.
    fn refreshed(&mut self, no: u32, served: &Served) {
        let (now, settings) = (self.now(), self.at.settings);
        let Some(leg) = self.leg(no) else { return };
        leg.timer = served.timer.map_or_else(|| Timer::new(None, settings, now), |(timer, _)| timer);
        let (mut response, peer_leg) = (served.response(200, Some(&leg.local_tag), settings), leg.mate);
        response.headers.push("Contact", LocalAddress::towards(&served.peer, settings).contact());
        let (allows, supports) = self.abilities_of(peer_leg);
        header::abilities(&mut response, &allows, &supports);
        self.answer_with(no, served, response);
    }

    /// The status for a request that crosses another one: 491 if the open one is ours, 500 if it is the peer's.
    fn clash(&self, no: u32, message: &Message) -> Option<u16> {
        let leg = self.call.legs.iter().find(|leg| leg.no == no)?;
        let is_invite = message.method() == Some("INVITE");
        let (sent, pending) = (&self.call.sent, &self.call.pending);
        let is_theirs = |kind: &RequestKind| matches!(kind, RequestKind::Relay { from, served } if *from == no && served.method() == "INVITE");
        let is_open_invite = |sent: &Sent| sent.is_invite() && !sent.is_waiting_correction();
        if is_invite && (sent.iter().any(|sent| sent.leg == no && is_open_invite(sent)) || leg.owes_ack.is_some()) {
            return Some(491);
        }
        let is_open = sent.iter().any(|sent| is_theirs(&sent.kind))
            || pending.iter().any(|pending| pending.leg == Some(no) && pending.is_final())
            || leg.state == State::Early;
        if is_invite && is_open {
            return Some(500);
        }
        // A transfer connects the parties.
        let is_joining = sent.iter().any(|sent| matches!(sent.kind, RequestKind::Join { .. }));
        // RFC 3261 §14.1: the other dialog has a re-INVITE of the gateway's own.
        let is_match = |sent: &Sent| {
            Some(sent.leg) == leg.mate && is_open_invite(sent) && !matches!(sent.kind, RequestKind::Relay { .. })
        };
        if (is_joining || sent.iter().any(is_match)) && (is_invite || !message.body.is_empty()) {
            return Some(491);
        }
        match leg.offer {
            _ if message.body.is_empty() => None,
            Offer::None => None,
            Offer::Ours => Some(491),
            Offer::Theirs => Some(500),
        }
    }

    pub fn abilities_of(&mut self, peer_leg: Option<u32>) -> (String, String) {
        let peer_leg = peer_leg.and_then(|peer_leg| self.leg(peer_leg));
        peer_leg.map(|peer_leg| (peer_leg.allows.clone(), peer_leg.supports.clone())).unwrap_or_default()
    }

    /// Sends a request again on the other side. `rack`: for PRACK.
    fn relay(&mut self, no: u32, served: Served, message: &Message, rack: Option<String>) {
        let settings = self.at.settings;
        let method = message.method().unwrap_or_default().to_owned();
        let Some((peer_leg, local)) = self.leg(no).map(|leg| (leg.mate, (leg.allows.clone(), leg.supports.clone())))
        else {
            return;
        };
        let crossing = self.crossing(Some(no), peer_leg.unwrap_or_default());
        let names = &mut self.call.names;
        let peer_leg = self.call.legs.iter_mut().find(|leg| Some(leg.no) == peer_leg);
        let Some(peer_leg) = peer_leg.filter(|peer_leg| matches!(peer_leg.state, State::Early | State::Up)) else {
            return self.answers_alone(no, &served, message);
        };
        if matches!(method.as_str(), "INVITE" | "UPDATE") && crossing.loses_media_of(message) {
            return self.answer(no, &served, 488, Some(header::no_encryption()));
        }
        let mut forward = peer_leg.request(&method, names, settings);
        if matches!(method.as_str(), "INVITE" | "UPDATE") {
            header::abilities(&mut forward, &local.0, &local.1);
            if peer_leg.timer.is_agreed {
                let refresher = if peer_leg.timer.is_ours { "uac" } else { "uas" };
                forward.headers.push("Session-Expires", format!("{};refresher={refresher}", peer_leg.timer.interval_s));
                forward.headers.push("Min-SE", settings.session_config.min_se_s.to_string());
            }
        }
        if let Some(rack) = rack {
            forward.headers.push("RAck", rack);
        }
        crossing.pass(message, &mut forward);
        peer_leg.described.send(&mut forward);
        let to = peer_leg.no;
        if !message.body.is_empty() && method != "INFO" {
            peer_leg.describes(Offer::Ours);
            if let Some(leg) = self.leg(no) {
                leg.describes(Offer::Theirs);
            }
        }
        if method == "INVITE" {
            self.effects.push(served.respond(served.response(100, None, settings)));
        }
        self.send_request(to, forward, RequestKind::Relay { from: no, served: Box::new(served) });
    }

    /// A request of a party that waits for the target of a transfer, after the other party has hung up. The wait may
    /// take minutes, so the gateway answers itself, without media.
    fn answers_alone(&mut self, no: u32, served: &Served, message: &Message) {
        let (now, settings) = (self.now(), self.at.settings);
        let is_awaited = self.is_awaited(no);
        let Some(leg) = self.leg(no) else { return };
        if is_awaited && served.method() == "INFO" {
            return self.answer(no, served, 200, None);
        }
        let Some(local) = leg.described.in_force().filter(|_| is_awaited && served.method() != "PRACK") else {
            return self.answer(no, served, 491, None);
        };
        if Description::of(message).is_some_and(|offer| !offer.has_streams_of(local)) {
            return self.answer(no, served, 488, None);
        }
        let mut response = served.response(200, Some(&leg.local_tag), settings);
        response.headers.push("Contact", LocalAddress::towards(&served.peer, settings).contact());
        header::abilities(&mut response, "update", "");
        local.inactive().put_into(&mut response);
        leg.described.send(&mut response);
        leg.timer = Timer::new(served.timer.and_then(|(timer, _)| timer.agreed()), settings, now);
        self.answer_with(no, served, response);
    }

    /// PRACK (RFC 3262 §3).
    fn confirms_ringing(&mut self, no: u32, served: Served, message: &Message) {
        let is_its = |pending: &Pending| pending.leg == Some(no) && pending.is_confirmed_by(message);
        let Some(at) = self.call.pending.iter().position(is_its) else {
            return self.answer(no, &served, 481, None);
        };
        let pending = self.call.pending.remove(at);
        let rseq = pending.message.headers.get("RSeq").unwrap_or_default();
        let rack = pending.source.map(|(_, cseq)| format!("{rseq} {cseq} INVITE"));
        self.relay(no, served, message, rack);
    }

    /// CANCEL of a re-INVITE (RFC 3261 §9.2).
    pub fn cancels_request(&mut self, no: u32, flow: FlowId, message: &Message) {
        let settings = self.at.settings;
        let Some(leg) = self.leg(no) else { return };
        let (peer, side) = (leg.peer.clone(), leg.side);
        let cancel = Served::new((&peer, side), flow, message);
        let is_its = |kind: &RequestKind| matches!(kind, RequestKind::Relay { from, served } if *from == no && served.is_named_by(message));
        let Some(sent) = self.call.sent.iter_mut().find(|sent| sent.is_invite() && is_its(&sent.kind)) else {
            // It crossed our final response, and has no effect.
            let status = if self.call.answered_as(message).is_some() { 200 } else { 481 };
            return self.answer(no, &cancel, status, None);
        };
        sent.is_cancelled = true;
        let to = sent.leg;
        let invite = sent.has_response.then(|| Message::clone(&sent.message));
        self.answer(no, &cancel, 200, None);
        if let Some((invite, (peer, side))) = invite.zip(self.place_of(to)) {
            self.send(&peer, companion(&invite, "CANCEL", None, side, settings));
        }
    }

    /// Passes a response on to leg `to`, whose request it answers. `source`: the leg and CSeq of our own request.
    pub fn pass_back(&mut self, to: u32, served: &Served, message: &Message, source: (u32, u32)) {
        let (now, settings) = (self.now(), self.at.settings);
        let status = message.status().unwrap_or(500);
        let (is_success, method) = ((200..300).contains(&status), served.method());
        let is_reliable = status < 200 && message.headers.has_token("Require", "100rel");
        if is_reliable && !self.is_next_rseq(source.0, message) {
            return;
        }
        if !message.body.is_empty() && (is_reliable || is_success) && method != "INFO" {
            self.is_described(to, source.0, served.has_offer);
        } else if status >= 300 && served.has_offer {
            self.withdraws_offer(to, source.0);
        }
        let (allows, supports) = self.abilities_of(Some(source.0));
        let crossing = self.crossing(Some(source.0), to);
        let Some(leg) = self.leg(to) else { return };
        let mut response = served.response(status, Some(&leg.local_tag), settings);
        if status < 300 && matches!(method.as_str(), "INVITE" | "UPDATE") {
            response.headers.push("Contact", LocalAddress::towards(&leg.peer, settings).contact());
            header::abilities(&mut response, &allows, &supports);
            if is_success {
                // The session begins now, not with its request.
                leg.timer = Timer::new(served.timer.and_then(|(timer, _)| timer.agreed()), settings, now);
            }
        }
        crossing.pass(message, &mut response);
        leg.described.send(&mut response);
        if is_reliable {
            response.headers.push("Require", "100rel");
        } else {
            response.headers.remove("RSeq");
        }
        if method == "INVITE" && status >= 200 {
            // RFC 3262 §3: a final response ends the repetition of provisional ones, and their numbers.
            self.call.pending.iter_mut().filter(|pending| pending.leg == Some(to)).for_each(Pending::retire);
            self.leg(source.0).into_iter().for_each(|leg| leg.rseq = 0);
        }
        if method == "INVITE" && (is_reliable || status >= 200) {
            let source = (is_reliable || is_success).then_some(source);
            let place = (served.peer.as_str(), served.flow);
            self.call.pending.push(Pending::new(Some(to), place, response.clone(), source, now));
            self.effects.push(served.respond(response));
        } else if status >= 200 {
            self.answer_with(to, served, response);
        } else {
            self.effects.push(served.respond(response));
        }
    }

    /// Reliable provisional responses count up by one. Others are repeated, or come too early (RFC 3262 §4).
    fn is_next_rseq(&mut self, no: u32, message: &Message) -> bool {
        let number = message.headers.get("RSeq").and_then(|number| number.parse::<u32>().ok());
        let Some((leg, number)) = self.leg(no).zip(number) else { return false };
        let is_next = leg.rseq == 0 || leg.rseq.checked_add(1) == Some(number);
        if is_next {
            leg.rseq = number;
        }
        is_next
    }

    /// A reliable response has a session description: the answer to an offer, or an offer if there was none.
    fn is_described(&mut self, to: u32, from: u32, has_offer: bool) {
        for (no, offer) in [(to, Offer::Ours), (from, Offer::Theirs)] {
            if let Some(leg) = self.leg(no) {
                leg.answers(offer, has_offer);
                if no == from && has_offer {
                    leg.described.accepted();
                }
            }
        }
    }

    /// An offer that was refused no longer counts (RFC 3261 §14.1).
    fn withdraws_offer(&mut self, to: u32, from: u32) {
        for (no, offer) in [(to, Offer::Theirs), (from, Offer::Ours)] {
            if let Some(leg) = self.leg(no).filter(|leg| leg.offer == offer) {
                leg.offer = Offer::None;
            }
        }
    }

    /// An ACK: to a refusal it is the end of the transaction, to a 2xx it is passed on (RFC 3261 §13.2.2.4).
    pub fn confirmed(&mut self, ack: &Message) {
        let Some(at) = self.call.pending.iter().position(|pending| pending.is_confirmed_by(ack)) else { return };
        self.take_as_received(at, Some(ack));
    }

    /// The peer has received our last final response. So its ACK is late, or lost with its connection, and the call
    /// continues without it (RFC 5407 §3.1.4). An ACK that must carry an answer is still needed.
    pub fn assume_lost_acks(&mut self, no: u32) {
        let needs_answer = self.leg(no).is_some_and(|leg| leg.offer != Offer::None);
        let is_received = |pending: &Pending| {
            pending.leg == Some(no) && pending.is_final() && !(needs_answer && pending.is_success())
        };
        while let Some(at) = self.call.pending.iter().position(is_received) {
            self.take_as_received(at, None);
        }
    }

    /// The peer has received this pending final response.
    fn take_as_received(&mut self, at: usize, ack: Option<&Message>) {
        let pending = self.call.pending.remove(at);
        if !pending.is_success() {
            return;
        }
        if let Some((no, cseq)) = pending.source {
            self.acknowledge(no, cseq, ack);
        }
        let Some(leg) = pending.leg.and_then(|no| self.leg(no)) else { return };
        leg.offer = Offer::None;
        if let State::EndDue(reason) = leg.state {
            let no = leg.no;
            leg.state = State::Up;
            self.end_leg(no, reason);
        }
    }

    /// Confirms the peer's 2xx, with the other side's answer if there is one.
    pub fn acknowledge(&mut self, no: u32, cseq: u32, answer: Option<&Message>) {
        let settings = self.at.settings;
        let peer_leg = self.leg(no).and_then(|leg| leg.mate);
        let crossing = self.crossing(peer_leg, no);
        let names = &mut self.call.names;
        let Some(leg) = self.call.legs.iter_mut().find(|leg| leg.no == no) else { return };
        if leg.owes_ack != Some(cseq) {
            return;
        }
        let mut ack = leg.request_as("ACK", cseq, names, settings);
        match answer {
            Some(answer) if answer.method() == Some("ACK") => crossing.pass(answer, &mut ack),
            Some(answer) => crossing.pass_body(answer, &mut ack),
            None => {}
        }
        self.complete_ack(no, cseq, &mut ack);
        let Some(leg) = self.leg(no) else { return };
        leg.described.send(&mut ack);
        (leg.owes_ack, leg.offer) = (None, Offer::None);
        leg.ack = Some(StoredMessage::new(ack.clone()));
        let peer = leg.peer.clone();
        self.send(&peer, ack);
    }

    pub fn notes(&mut self, note: super::Note) {
        self.effects.push(Effect::Note(note));
    }
}
