//! A call in set-up: which peer is asked, which phones ring, who answers.

use lyncpin_config::TrunkPeer;
use lyncpin_core::dialog::transaction::timeout_at;
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::{Message, Uri};
use serde::{Deserialize, Serialize};

use super::address::{called, caller, dialled_target, loop_mark, own_params, peer_at, peer_uri, subscriber};
use super::answered_elsewhere::answered_in_lync;
use super::attempt::{Attempt, Stage, Wanted, companion};
use super::code::{self, FailureAction};
use super::header::Crossing;
use super::identity::{self, Parties};
use super::leg::{Leg, State, Timer};
use super::pending::{Pending, Served};
use super::secrets::StoredMessage;
use super::step::Step;
use super::{Effect, Note, Reason, Side, emergency};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Setup {
    pub origin: Origin,
    /// The caller's INVITE, or one made from a REFER.
    pub invite: StoredMessage,
    /// The URI that is called; a redirection changes it.
    #[serde(rename = "asked")]
    pub requested_uri: String,
    /// The peers in whose form caller and called number are written.
    pub caller_at: (String, Side),
    pub called_as: (String, Side),
    /// Peers that have not been tried yet, in order.
    pub targets: Vec<String>,
    pub exact: Option<Exact>,
    pub rings_until: Timestamp,
    pub redirects: u8,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub referrer: Option<Referrer>,
}

/// The Referred-By of a REFER, as this peer has written it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Referrer {
    pub peer: (String, Side),
    pub value: String,
}

impl Referrer {
    /// Whether this peer gets it unchanged (RFC 3892 §2.2). Any other one needs the number in its own form.
    fn is_understood_by(&self, peer: &TrunkPeer) -> bool {
        self.peer.0 == peer.name || (self.peer.1 == Side::Lync && Side::from(peer.side) == Side::Lync)
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Origin {
    /// `tag`: ours in refusals. Each phone that rings has another one.
    Invite { served: Box<Served>, tag: String },
    /// Leg `by` asked to connect leg `with` with another party.
    Refer { by: u32, with: u32 },
}

/// One dialog of a peer that the new one replaces.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Exact {
    pub target: String,
    pub replaces: String,
}

impl Step<'_> {
    /// 100 Trying, before anything else can take time.
    pub fn trying(&mut self) {
        if let Some(Origin::Invite { served, .. }) = self.call.setup.as_ref().map(|setup| &setup.origin) {
            self.effects.push(served.respond(served.response(100, None, self.at.settings)));
        }
    }

    /// Asks the next peer. `failure`: the answer for the caller if there is none.
    pub fn try_next(&mut self, failure: u16) {
        loop {
            let Some(setup) = self.call.setup.as_mut() else { return };
            if setup.targets.is_empty() {
                return self.try_elsewhere(failure, None);
            }
            let name = setup.targets.remove(0);
            self.recognise_emergency();
            if let Some(invite) = self.invite(&name) {
                return self.call_peer(&name, invite);
            }
        }
    }

    /// The called address has failed. Calls the next Contact of a redirection, or refuses the call.
    fn try_elsewhere(&mut self, status: u16, because: Option<&Message>) {
        // RFC 3261 §21.6: a 6xx is final for every address.
        match status < 600 && self.take_alternative() {
            true => self.try_next(status),
            false => self.refuse(status, because),
        }
    }

    /// When to give up a peer that has not begun to ring. The short timeouts exist for failover. At the last peer the
    /// caller decides, once the peer has answered at all (RFC 3261 §17.1.1.2).
    fn failover_at(&self, peer: &str, stage: Stage, sent_at: Timestamp) -> Timestamp {
        let trunk = &self.at.settings.trunk;
        let has_other = !self.call.alternatives.is_empty() || self.next_server(peer).is_some();
        let last = self.call.setup.as_ref().filter(|setup| setup.targets.is_empty() && !has_other);
        match (last, stage) {
            (Some(_), Stage::Calling) if !self.is_emergency() => timeout_at(sent_at),
            (Some(setup), _) => setup.rings_until,
            (None, Stage::Calling) => sent_at.after_ms(trunk.trying_timeout_ms),
            (None, _) => sent_at.after_ms(trunk.answer_timeout_ms),
        }
    }

    /// The INVITE for a peer. `None`: it is no longer configured, or has no form for this number.
    pub fn invite(&mut self, name: &str) -> Option<Message> {
        let settings = self.at.settings;
        let setup = self.call.setup.as_ref()?;
        let peer = settings.trunk.peer(name)?;
        let (caller_at, called_as) = ((setup.caller_at.0.as_str(), setup.caller_at.1), &setup.called_as);
        let uri = match &setup.exact {
            Some(exact) => dialled_target(&exact.target, peer, settings),
            None => {
                let requested = Uri::parse(&setup.requested_uri).ok()?;
                let (user, from) = (subscriber(&requested), (called_as.0.as_str(), called_as.1));
                let number = emergency::number(&requested.user, settings).unwrap_or(user);
                peer_uri(&called(&number, from, peer, settings)?, peer)
                    + &Parties { from, to: peer, settings }.mailbox(&requested)
                    + &own_params(&requested, from, peer, settings)
            }
        };
        let crossing = Crossing::new(caller_at, (name, peer.side.into()), settings);
        let invite = setup.invite_for(peer, settings);
        if crossing.loses_media_of(&invite) {
            return None;
        }
        let wanted = Wanted {
            invite: &invite,
            loop_mark: loop_mark(&Uri::parse(&uri).ok()?.user),
            uri,
            caller: caller(identity::shown_from(&setup.invite), caller_at, peer, settings),
            crossing,
            replaces: setup.exact.as_ref().map(|exact| exact.replaces.as_str()),
        };
        let mut message = wanted.invite(name, Side::from(peer.side), &mut self.call.names, settings);
        if let Some(referrer) = setup.referrer.as_ref().filter(|referrer| referrer.is_understood_by(peer)) {
            message.headers.set("Referred-By", referrer.value.clone());
        }
        Some(message)
    }

    pub fn call_peer(&mut self, name: &str, invite: Message) {
        let settings = self.at.settings;
        let side = settings.trunk.peer(name).map_or(Side::Phones, |peer| Side::from(peer.side));
        let attempt = Attempt {
            peer: name.to_owned(),
            side,
            invite: StoredMessage::new(invite.clone()),
            sent_at: self.now(),
            stage: Stage::Calling,
            until: self.failover_at(name, Stage::Calling, self.now()),
            is_answered_elsewhere: false,
            has_alerted: false,
        };
        self.invite_is_reachable();
        self.effects.push(Effect::Request(attempt.outgoing(invite, settings)));
        self.call.attempts.push(attempt);
    }

    /// A response to the INVITE of an attempt (RFC 3261 §13.2.2).
    pub fn attempt_answered(&mut self, at: usize, message: &Message) {
        let (now, settings) = (self.now(), self.at.settings);
        let status = message.status().unwrap_or_default();
        let rings_until = self.call.setup.as_ref().map(|setup| setup.rings_until);
        let failover_at = self.failover_at(&self.call.attempts[at].peer, Stage::Trying, self.call.attempts[at].sent_at);
        if self.call.attempts[at].is_live() {
            self.invite_is_reachable();
        }
        let attempt = &mut self.call.attempts[at];
        match status {
            100..=199 => {
                if let Some(cancel) = attempt.cancel_late(now, settings) {
                    let outgoing = attempt.outgoing(cancel, settings);
                    return self.effects.push(Effect::Request(outgoing));
                }
                if !attempt.is_live() {
                    return;
                }
                if status > 100 {
                    attempt.stage = Stage::Ringing;
                    attempt.has_alerted |= status == 180;
                    attempt.until = rings_until.unwrap_or(now);
                    self.rings(at, message);
                } else if attempt.stage == Stage::Calling {
                    attempt.stage = Stage::Trying;
                    attempt.until = failover_at;
                }
            }
            200..=299 => self.picked_up(at, message),
            _ => {
                let attempt = self.call.attempts.remove(at);
                let ack = companion(&attempt.invite, "ACK", message.headers.get("To"), attempt.side, settings);
                self.effects.push(Effect::Request(attempt.outgoing(ack, settings)));
                if attempt.is_live() {
                    self.drop_early(&attempt);
                    self.failed(&attempt, message);
                }
            }
        }
    }

    /// The leg of a response to an attempt.
    fn leg_of(&mut self, at: usize, message: &Message) -> u32 {
        if let Some(leg) = self.call.legs.iter_mut().find(|leg| leg.owns(message)) {
            leg.learn(message);
            return leg.no;
        }
        let (no, now) = (self.call.names.number(), self.now());
        let attempt = &self.call.attempts[at];
        let leg = Leg::of_called(no, (&attempt.peer, attempt.side), &attempt.invite, message, now);
        self.call.legs.push(leg);
        no
    }

    /// The caller's dialog with one phone that rings or answers.
    fn peer_leg_of(&mut self, no: u32) -> Option<u32> {
        if let Some(peer_leg) = self.leg(no)?.mate {
            return Some(peer_leg);
        }
        let setup = self.call.setup.as_ref()?;
        let Origin::Invite { served, .. } = &setup.origin else { return None };
        let (peer_leg, tag) = (self.call.names.number(), self.call.names.name());
        let peer = (served.peer.as_str(), served.side);
        let leg = Leg { mate: Some(no), ..Leg::of_caller(peer_leg, peer, &setup.invite, tag, self.at.now) };
        self.call.legs.push(leg);
        self.leg(no)?.mate = Some(peer_leg);
        Some(peer_leg)
    }

    /// A phone rings, or sends an announcement. Each phone has a dialog of its own on both sides.
    fn rings(&mut self, at: usize, message: &Message) {
        let attempt = &self.call.attempts[at];
        let cseq = attempt.cseq();
        let call_id = attempt.invite.headers.call_id().unwrap_or_default().to_owned();
        let ringing = self.call.legs.iter().filter(|leg| leg.call_id == call_id).count();
        let is_known = self.call.legs.iter().any(|leg| leg.owns(message));
        if !is_known && ringing >= self.at.settings.trunk.early_dialogs_max {
            return self.effects.push(Effect::Note(Note::TooManyRing));
        }
        let no = self.leg_of(at, message);
        // RFC 3262 §3: a caller that requires reliable provisional responses gets no others.
        let is_reliable = |message: &Message| message.headers.has_token("Require", "100rel");
        if !is_reliable(message) && self.call.setup.as_ref().is_some_and(|setup| is_reliable(&setup.invite)) {
            return;
        }
        if let Some(peer_leg) = self.peer_leg_of(no)
            && let Some(Origin::Invite { served, .. }) = self.call.setup.as_ref().map(|setup| setup.origin.clone())
        {
            self.pass_back(peer_leg, &served, message, (no, cseq));
        }
    }

    /// A 2xx. The first one wins; every other one is confirmed and ended (RFC 3261 §13.2.2.4).
    fn picked_up(&mut self, at: usize, message: &Message) {
        let now = self.now();
        let is_first = self.call.attempts[at].is_live();
        let cseq = self.call.attempts[at].cseq();
        let existing = self.call.legs.iter().find(|leg| leg.owns(message));
        if existing.is_some_and(|leg| leg.state != State::Early) {
            return self.acknowledge_again(message);
        }
        let no = self.leg_of(at, message);
        self.note_offer(no, !self.call.attempts[at].invite.body.is_empty(), message);
        let timer = Timer::of_response(message, self.at.settings, now);
        if let Some(leg) = self.leg(no) {
            (leg.state, leg.timer, leg.owes_ack) = (State::Up, timer, Some(cseq));
        }
        if !is_first {
            return self.end_leg(no, Reason::Cancelled);
        }
        let attempt = &mut self.call.attempts[at];
        (attempt.stage, attempt.until) = (Stage::Answered, timeout_at(now));
        let peer = attempt.peer.clone();
        self.effects.push(Effect::Tried { peer, is_good: true });
        let peer_leg = self.peer_leg_of(no);
        let Some(setup) = self.call.setup.take() else { return };
        // The others ring no longer. If one of them has answered at the same time, its 2xx follows.
        self.drop_legs(|leg| leg.state == State::Early && Some(leg.no) != peer_leg);
        match (setup.origin, peer_leg) {
            (Origin::Invite { served, .. }, Some(peer_leg)) => {
                if let Some(leg) = self.leg(peer_leg) {
                    leg.state = State::Up;
                }
                if served.side == Side::Phones {
                    self.effects.push(answered_in_lync(&served.peer, &setup.invite));
                }
                self.pass_back(peer_leg, &served, message, (no, cseq));
            }
            (Origin::Refer { by, with }, _) => self.join(by, with, no, message),
            (Origin::Invite { .. }, None) => {}
        }
    }

    /// A peer has refused the call, or sent it elsewhere.
    fn failed(&mut self, attempt: &Attempt, message: &Message) {
        let status = message.status().unwrap_or(500);
        let Some(has_next_peer) = self.call.setup.as_ref().map(|setup| !setup.targets.is_empty()) else { return };
        if let Some(invite) = attempt.corrected(message, &mut self.call.names, self.at) {
            return self.call_peer(&attempt.peer, invite);
        }
        if (300..400).contains(&status) && self.redirected(attempt, message) {
            return self.try_next(480);
        }
        let (is_distrusted, has_rung) = (attempt.is_distrusted(message), attempt.has_rung(status));
        let action = match code::failure_action(&self.at.settings.trunk, status, code::cause_in(message)) {
            FailureAction::Answer(400) if is_distrusted => FailureAction::TryNext,
            action => action,
        };
        let is_good = !is_distrusted && (action != FailureAction::TryNext || has_rung && status == 408);
        self.effects.push(Effect::Tried { peer: attempt.peer.clone(), is_good });
        if is_distrusted {
            self.effects.push(Effect::Note(Note::NotTrusted { peer: attempt.peer.clone(), status }));
        }
        let is_emergency = self.is_emergency();
        // A node that was cut off has passed on the caller's CANCEL, after this node had taken the call over.
        let is_cancelled = is_emergency && status == 487 && self.call.checks.is_some();
        match action {
            _ if is_cancelled => self.refuse(487, None),
            // After 503 Lync would ring the same phone through its next gateway.
            FailureAction::TryNext if has_rung && !is_emergency => self.try_elsewhere(480, None),
            FailureAction::TryNext => self.try_next_server(&attempt.peer),
            FailureAction::Answer(status) if is_emergency && has_next_peer && status < 600 => self.try_next(status),
            FailureAction::Answer(status) => self.try_elsewhere(status, Some(message)),
        }
    }

    /// The peers for an address that a peer of side `by` has named: the one with this host, else those of `side`.
    pub fn targets_of(&self, uri: &Uri, by: Side, side: Side) -> Vec<String> {
        let settings = self.at.settings;
        let named = peer_at(uri, settings);
        let is_emergency = self.is_emergency() || emergency::number(&uri.user, settings).is_some();
        // Our own address stands for the side that a peer reaches through us.
        let is_ours =
            [&settings.tcp, &settings.tls].iter().any(|local| !local.is_empty() && host_of(local) == uri.host);
        let side = match named {
            Some(peer) => Side::from(peer.side),
            None if is_ours => by.other(),
            None => side,
        };
        let mut targets = self.at.peers.order(side, &self.call.names.id, is_emergency, settings, self.now());
        if let Some(peer) = named
            && let Some(at) = targets.iter().position(|name| *name == peer.name)
        {
            targets[..=at].rotate_right(1);
        }
        targets
    }

    /// The call has failed for good: the caller gets the final response, or the transfer ends.
    pub fn refuse(&mut self, status: u16, because: Option<&Message>) {
        let (now, settings) = (self.now(), self.at.settings);
        let Some(setup) = self.call.setup.take() else { return };
        match setup.origin {
            Origin::Refer { by, .. } => self.transfer_failed(by, status),
            Origin::Invite { served, tag } => {
                self.call.ended.get_or_insert(Reason::Refused);
                let mut response = served.response(status, Some(&tag), settings);
                if let Some(because) = because {
                    let called = ("", served.side.other());
                    Crossing::new(called, (&served.peer, served.side), settings).pass(because, &mut response);
                }
                code::explain(&mut response, status);
                let to = (served.peer.as_str(), served.flow);
                self.call.pending.push(Pending::new(None, to, response.clone(), None, now));
                self.effects.push(served.respond(response));
            }
        }
        self.drop_legs(|leg| leg.state == State::Early);
    }

    /// Cancels what still rings (RFC 3261 §9.1).
    pub fn give_up_attempts(&mut self) {
        let (now, settings) = (self.now(), self.at.settings);
        for attempt in &mut self.call.attempts {
            if let Some(cancel) = attempt.give_up(now, settings) {
                self.effects.push(Effect::Request(attempt.outgoing(cancel, settings)));
            }
        }
        self.drop_legs(|leg| leg.state == State::Early);
    }

    /// A peer took too long for its next response.
    pub fn attempt_timed_out(&mut self, at: usize) {
        let (now, settings) = (self.now(), self.at.settings);
        let attempt = &mut self.call.attempts[at];
        if !attempt.is_live() {
            self.call.attempts.remove(at);
            return;
        }
        let has_rung = attempt.stage == Stage::Ringing;
        let cancel = attempt.give_up(now, settings);
        let attempt = attempt.clone();
        if let Some(cancel) = cancel {
            self.effects.push(Effect::Request(attempt.outgoing(cancel, settings)));
        }
        self.drop_early(&attempt);
        if has_rung {
            return self.refuse(480, None);
        }
        self.effects.push(Effect::Tried { peer: attempt.peer.clone(), is_good: false });
        self.try_next_server(&attempt.peer);
    }

    /// There is no connection with a peer.
    pub fn attempt_undelivered(&mut self, at: usize) {
        match self.call.attempts[at].stage {
            Stage::Calling => {
                let attempt = self.call.attempts.remove(at);
                self.effects.push(Effect::Tried { peer: attempt.peer.clone(), is_good: false });
                match self.call.server_of(&attempt.invite) {
                    Some(_) => self.try_next_server(&attempt.peer),
                    // Each address was tried for the connection.
                    None => self.try_next(503),
                }
            }
            Stage::GivenUp { is_cancelled: false } => drop(self.call.attempts.remove(at)),
            // The peer has this INVITE. Only its repetition has failed, and the first connection may still work.
            _ => {}
        }
    }

    /// Removes the early dialogs of an attempt on both sides. They end with the final response, without BYE.
    fn drop_early(&mut self, attempt: &Attempt) {
        let call_id = attempt.invite.headers.call_id().unwrap_or_default().to_owned();
        let of_attempt = self.call.legs.iter().filter(|leg| leg.call_id == call_id);
        let numbers: Vec<Option<u32>> = of_attempt.flat_map(|leg| [Some(leg.no), leg.mate]).collect();
        self.drop_legs(|leg| leg.state == State::Early && numbers.contains(&Some(leg.no)));
    }

    pub fn is_calling(&self) -> bool {
        self.call.setup.is_some()
    }
}

fn host_of(local: &str) -> String {
    local.rsplit_once(':').map_or(local, |(host, _)| host).to_ascii_lowercase()
}
