//! The first INVITE of a call: refused at once, or the beginning of the record.

use lyncpin_core::dialog::session_timer::RequestedTimer;
use lyncpin_core::dialog::transaction::timeout_at;
use lyncpin_core::numbers::tel::Tel;
use lyncpin_core::session::input::FlowId;
use lyncpin_protocol::sip::{Message, Uri, dialog, transaction};

use super::address::{LocalAddress, is_loop};
use super::attempt::Stage;
use super::emergency::is_emergency;
use super::key::{Key, Names, Replaces};
use super::leg::{Leg, State, Timer};
use super::pending::{Served, answer_to};
use super::secrets::StoredMessage;
use super::setup::{Exact, Origin, Setup};
use super::step::Step;
use super::{Call, Context, Effect, Side, header, stray};

#[derive(Clone, Debug, PartialEq)]
pub enum Begun {
    Call {
        call: Box<Call>,
        effects: Vec<Effect>,
    },
    /// The response, for the connection of the INVITE. Nothing is stored.
    Refused(Box<Message>),
}

/// A status, and a header that explains it.
type Refusal = (u16, Option<(&'static str, String)>);

impl Call {
    /// `id`: [`Key::mark`] of the INVITE and a random part. It was never used before, and has no blanks. `from`: the
    /// peer that sent the INVITE.
    pub fn begin(id: &str, from: &str, flow: FlowId, invite: &Message, context: &Context<'_>) -> Begun {
        let settings = context.settings;
        let setup = match Setup::of(id, from, flow, invite, context) {
            Ok(setup) => setup,
            Err((status, more)) => {
                let response = stray::refusal(invite, status, None, settings);
                let mut response = response.unwrap_or_else(|| Message::reply_to(invite, status, ""));
                if let Some((name, value)) = more {
                    response.headers.push(name, value);
                }
                return Begun::Refused(Box::new(response));
            }
        };
        let mut names = Names::new(id);
        let (setup, tag) = setup.with_tag(names.name());
        let call_id = invite.headers.call_id().unwrap_or_default();
        let user =
            |uri: Option<String>| uri.and_then(|uri| Uri::parse(&uri).ok()).map(|uri| uri.user).unwrap_or_default();
        let mut call = Self {
            names,
            began_at: context.now,
            caller: user(invite.headers.from().ok().map(|from| from.uri.text)),
            called: user(invite.request_uri().map(str::to_owned)),
            first_keys: super::key_of(invite).into_iter().chain([Key::ours(call_id, &tag)]).collect(),
            setup: Some(setup),
            attempts: Vec::new(),
            legs: Vec::new(),
            sent: Vec::new(),
            pending: Vec::new(),
            ended: None,
            is_over: false,
            checks: None,
            emergency_until: None,
            alternatives: Vec::new(),
            rejections: Vec::new(),
            servers: Vec::new(),
            sealed: None,
        };
        let mut step = Step { call: &mut call, at: context, effects: Vec::new() };
        step.trying();
        step.try_next(503);
        let effects = step.finish();
        Begun::Call { call: Box::new(call), effects }
    }
}

impl Setup {
    fn of(id: &str, from: &str, flow: FlowId, invite: &Message, context: &Context<'_>) -> Result<Self, Refusal> {
        let Context { now, settings, peers, other } = *context;
        let peer = settings.trunk.peer(from).ok_or((403, None))?;
        let side = Side::from(peer.side);
        let has_tag = invite.headers.from().is_ok_and(|from| from.tag().is_some());
        if !has_tag || !matches!(invite.headers.contact(), Ok(Some(_))) {
            return Err((400, None));
        }
        if invite.headers.max_forwards() == Ok(Some(0)) {
            return Err((483, None));
        }
        if is_loop(invite, settings) {
            return Err((482, None));
        }
        if let Some(unknown) = header::unsupported(invite) {
            return Err((420, Some(("Unsupported", unknown))));
        }
        let config = &settings.session_config;
        let requested_timer = RequestedTimer::by(invite);
        if requested_timer.is_too_short(config) {
            return Err((422, Some(("Min-SE", config.min_se_s.to_string()))));
        }
        let uri = Uri::parse(invite.request_uri().unwrap_or_default()).map_err(|_| (400, None))?;
        let is_emergency = is_emergency(invite, &uri, settings);
        if !is_emergency && dialog::has_too_many_routes(invite) {
            return Err((400, Some(("Warning", "399 lyncpin \"Too many Record-Route values\"".to_owned()))));
        }
        if !is_emergency && !peers.admits(settings, now) {
            return Err((503, None));
        }
        let exact = match Replaces::of(invite) {
            // RFC 3891 §3: a dialog that does not exist cannot be replaced.
            Some(replaces) => Some(other.and_then(|call| call.beyond(&replaces)).ok_or((481, None))?),
            None if uri.user.is_empty() => return Err((484, None)),
            None if Tel::parse(&format!("tel:{}", uri.user)).is_err() => return Err((404, None)),
            None => None,
        };
        if exact.as_ref().is_some_and(|beyond| beyond.replaces.is_early_only && beyond.is_answered) {
            return Err((486, None));
        }
        let mut targets = match &exact {
            Some(beyond) => vec![beyond.peer.clone()],
            None => peers.order(side.other(), id, is_emergency, settings, now),
        };
        if targets.is_empty() {
            return Err((503, None));
        }
        // The gateway handles no media, so it cannot decrypt for a peer that gets no key.
        targets
            .retain(|name| !header::Crossing::new((from, side), (name, side.other()), settings).loses_media_of(invite));
        if targets.is_empty() {
            return Err((488, Some(header::no_encryption())));
        }
        let mut served = Served::new((from, side), flow, invite);
        let agreed = requested_timer.agree(Some(settings.local_timer()), config);
        served.timer = agreed.map(|agreed| (Timer::new(Some(agreed), settings, now), requested_timer.is_supported));
        Ok(Self {
            origin: Origin::Invite { served: Box::new(served), tag: String::new() },
            invite: StoredMessage::new(invite.clone()),
            requested_uri: uri.text,
            caller_at: (from.to_owned(), side),
            called_as: (from.to_owned(), side),
            targets,
            exact: exact.map(|beyond| Exact { target: beyond.target, replaces: beyond.replaces.value() }),
            rings_until: now.after_ms(u64::from(settings.trunk.ring_timeout_s) * 1000),
            redirects: 0,
            referrer: None,
        })
    }

    fn with_tag(mut self, name: String) -> (Self, String) {
        if let Origin::Invite { tag, .. } = &mut self.origin {
            tag.clone_from(&name);
        }
        (self, name)
    }
}

// The INVITE that began the call, sent again: the caller has lost its connection, perhaps with its node.

impl Step<'_> {
    /// The INVITE comes over another connection, with another branch (RFC 3263 §4.3). The caller gets what it may have
    /// missed. False: the connection is the same, so the caller has not lost it.
    pub fn begins_again(&mut self, flow: FlowId, invite: &Message) -> bool {
        let now = self.now();
        let mut is_again = false;
        if let Some(Origin::Invite { served, .. }) = self.call.setup.as_mut().map(|setup| &mut setup.origin)
            && served.flow != flow
            && served.is_same(invite)
        {
            served.on_retransmission(flow, invite);
            self.trying();
            is_again = true;
        }
        let is_its = |response: &Message| transaction::is_repeated(invite, response);
        let open = self.call.pending.iter_mut().filter(|pending| !pending.is_retired());
        for pending in open.filter(|pending| pending.flow != flow && is_its(&pending.message)) {
            (pending.flow, pending.message) = (flow, StoredMessage::new(answer_to(invite, &pending.message)));
            self.effects.push(pending.again(now));
            is_again = true;
        }
        if is_again {
            self.rings_again(invite);
        }
        is_again
    }

    /// 180 Ringing for each phone that rings. A reliable response was repeated already.
    pub fn rings_again(&mut self, invite: &Message) {
        let settings = self.at.settings;
        let Some(Origin::Invite { served, .. }) = self.call.setup.as_ref().map(|setup| setup.origin.clone()) else {
            return;
        };
        // RFC 3262 §3: this caller accepts only reliable ones.
        if invite.headers.has_token("Require", "100rel") {
            return;
        }
        let Call { legs, pending, .. } = &*self.call;
        let is_ringing = |leg: &&Leg| {
            leg.state == State::Early
                && invite.headers.call_id().is_ok_and(|call_id| call_id == leg.call_id)
                && pending.iter().all(|pending| pending.leg != Some(leg.no))
        };
        let ringing: Vec<(String, Option<u32>)> =
            legs.iter().filter(is_ringing).map(|leg| (leg.local_tag.clone(), leg.mate)).collect();
        for (tag, peer_leg) in ringing {
            let (allows, supports) = self.abilities_of(peer_leg);
            let mut response = served.response(180, Some(&tag), settings);
            response.headers.push("Contact", LocalAddress::towards(&served.peer, settings).contact());
            header::abilities(&mut response, &allows, &supports);
            self.effects.push(served.respond(response));
        }
    }
}

// A call whose route set is too long is refused. An emergency call is not: it keeps all its routes.

impl Step<'_> {
    /// Gives an attempt up before its response is handled, if that has too many routes. The peer then gets a CANCEL,
    /// or ACK and BYE along all its routes.
    pub fn check_route_set(&mut self, at: usize, response: &Message) {
        let begins_dialog = response.status().is_some_and(|status| (101..300).contains(&status));
        if begins_dialog
            && self.call.attempts[at].is_live()
            && dialog::has_too_many_routes(response)
            && !self.is_emergency()
        {
            let attempt = &mut self.call.attempts[at];
            (attempt.stage, attempt.until) = (Stage::GivenUp { is_cancelled: false }, timeout_at(self.at.now));
            self.refuse(502, None);
        }
    }
}
