//! One dialog of a call (RFC 3261 §12), in either role.

use lyncpin_core::dialog::session_timer::{Agreed, Refresher};
use lyncpin_core::dialog::transaction::{CSeqOrder, RemoteCSeq};
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::Message;
use lyncpin_protocol::sip::dialog::{self, DialogId, Request};
use serde::{Deserialize, Serialize};

use super::address::{LocalAddress, bare};
use super::key::Names;
use super::sdp::Described;
use super::secrets::StoredMessage;
use super::{Reason, Settings, Side, header};

/// ```text
/// Early ──2xx──▶ Up ──BYE──▶ Ending ──answer──▶ removed
///                 └─ without ACK ─▶ EndDue ──ACK──▶ Ending
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum State {
    Early,
    Up,
    /// To be ended when the peer has confirmed our 2xx: only then a callee may send BYE (RFC 3261 §15).
    EndDue(Reason),
    /// Our BYE is sent.
    Ending,
}

/// The side that sent an offer that has no answer yet (RFC 3264).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Offer {
    None,
    Ours,
    Theirs,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Leg {
    /// Names the leg inside its call.
    pub no: u32,
    pub peer: String,
    pub side: Side,
    pub call_id: String,
    pub local_tag: String,
    pub remote_tag: String,
    /// Our address and the peer's, without tags.
    pub local: String,
    pub remote: String,
    /// The peer's Contact: the Request-URI of our requests.
    pub target: String,
    pub routes: Vec<String>,
    pub local_cseq: u32,
    /// `None`: the peer has sent no request yet. Its first one may have the number 0.
    pub remote_cseq: Option<u32>,
    pub state: State,
    /// The leg that receives what this one sends.
    pub mate: Option<u32>,
    /// Methods and extensions of the peer, as its last Allow and Supported list them.
    pub allows: String,
    pub supports: String,
    pub offer: Offer,
    pub timer: Timer,
    /// CSeq of our INVITE whose 2xx still waits for our ACK.
    pub owes_ack: Option<u32>,
    /// The ACK to the peer's last 2xx. It is sent again if the 2xx is.
    pub ack: Option<StoredMessage>,
    /// Our last response to a request other than INVITE, for a repeated request.
    pub answered: Option<StoredMessage>,
    /// The last reliable provisional response (RFC 3262).
    pub rseq: u32,
    /// How many transfers the peer has asked for, and the CSeq of the last REFER.
    pub refers: (u32, u32),
    /// The peer wants no more reports on its last transfer.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unsubscribed: bool,
    /// The party at the peer withholds its number.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_withheld: bool,
    #[serde(default, skip_serializing_if = "Described::is_empty")]
    pub described: Described,
}

/// The session timer (RFC 4028). Without an agreement, the gateway refreshes the session in any case: so it notices a
/// peer that has lost the call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Timer {
    /// When to refresh, or when to end the call because the peer has not refreshed.
    pub at: Timestamp,
    pub interval_s: u32,
    pub is_ours: bool,
    pub is_agreed: bool,
}

impl Timer {
    pub fn new(agreed: Option<Agreed>, settings: &Settings, now: Timestamp) -> Self {
        let interval_s = agreed.unwrap_or(settings.local_timer()).interval_s;
        // As in a request of the peer, `uac` is the peer.
        let is_ours = agreed.is_none_or(|agreed| agreed.refresher == Refresher::Uas);
        let interval_ms = u64::from(interval_s) * 1000;
        // RFC 4028 §10: BYE is sent slightly before the session expires.
        let wait_ms = if is_ours { interval_ms / 2 } else { interval_ms - (interval_ms / 3).min(32_000) };
        Self { at: now.after_ms(wait_ms), interval_s, is_ours, is_agreed: agreed.is_some() }
    }

    pub fn agreed(&self) -> Option<Agreed> {
        let refresher = if self.is_ours { Refresher::Uas } else { Refresher::Uac };
        self.is_agreed.then_some(Agreed { interval_s: self.interval_s, refresher })
    }

    /// Reads the 2xx to our INVITE or UPDATE. `uac` is the gateway here.
    pub fn of_response(response: &Message, settings: &Settings, now: Timestamp) -> Self {
        let agreed = response.headers.session_expires().ok().flatten().map(|(seconds, refresher)| {
            let is_theirs = refresher.as_deref() == Some(Refresher::Uas.name());
            let refresher = if is_theirs { Refresher::Uac } else { Refresher::Uas };
            Agreed { interval_s: seconds.clamp(settings.session_config.min_se_s, 24 * 3600), refresher }
        });
        Self::new(agreed, settings, now)
    }
}

impl Leg {
    /// The callee's side of the dialog that an INVITE asks for (RFC 3261 §12.1.1).
    pub fn of_caller(no: u32, peer: (&str, Side), invite: &Message, tag: String, now: Timestamp) -> Self {
        let text = |name: &str| bare(invite.headers.get(name).unwrap_or_default());
        let from = invite.headers.from().ok();
        let mut leg = Self {
            no,
            peer: peer.0.to_owned(),
            side: peer.1,
            call_id: invite.headers.call_id().unwrap_or_default().to_owned(),
            local_tag: tag,
            remote_tag: from.as_ref().and_then(|from| from.tag()).unwrap_or_default().to_owned(),
            local: text("To"),
            remote: text("From"),
            target: String::new(),
            routes: dialog::route_set(invite),
            local_cseq: 0,
            remote_cseq: invite.headers.cseq().ok().map(|cseq| cseq.number),
            state: State::Early,
            mate: None,
            allows: String::new(),
            supports: String::new(),
            offer: if invite.body.is_empty() { Offer::None } else { Offer::Theirs },
            timer: Timer { at: now, interval_s: 0, is_ours: false, is_agreed: false },
            owes_ack: None,
            ack: None,
            answered: None,
            rseq: 0,
            refers: (0, 0),
            is_unsubscribed: false,
            is_withheld: false,
            described: Described::default(),
        };
        leg.learn(invite);
        leg
    }

    /// The caller's side of the dialog that a response to our INVITE begins (RFC 3261 §12.1.2).
    pub fn of_called(no: u32, peer: (&str, Side), invite: &Message, response: &Message, now: Timestamp) -> Self {
        let text = |name: &str| bare(invite.headers.get(name).unwrap_or_default());
        let tag = |address: Result<lyncpin_protocol::sip::NameAddr, _>| {
            address.ok().and_then(|address| address.tag().map(str::to_owned)).unwrap_or_default()
        };
        let mut leg = Self {
            no,
            peer: peer.0.to_owned(),
            side: peer.1,
            call_id: invite.headers.call_id().unwrap_or_default().to_owned(),
            local_tag: tag(invite.headers.from()),
            remote_tag: tag(response.headers.to()),
            local: text("From"),
            remote: text("To"),
            target: invite.request_uri().unwrap_or_default().to_owned(),
            routes: dialog::route_set(response),
            local_cseq: invite.headers.cseq().map_or(1, |cseq| cseq.number),
            remote_cseq: None,
            state: State::Early,
            mate: None,
            allows: String::new(),
            supports: String::new(),
            offer: if invite.body.is_empty() { Offer::None } else { Offer::Ours },
            timer: Timer { at: now, interval_s: 0, is_ours: false, is_agreed: false },
            owes_ack: None,
            ack: None,
            answered: None,
            rseq: 0,
            refers: (0, 0),
            is_unsubscribed: false,
            is_withheld: false,
            described: Described::by(invite),
        };
        leg.learn(response);
        leg
    }

    /// Whether a request with this number is new and in order (RFC 3261 §12.2.2). Only the highest one is stored.
    pub fn is_next(&self, cseq: u32) -> bool {
        self.remote_cseq.is_none_or(|highest| RemoteCSeq::starting_at(highest).order(cseq) == CSeqOrder::Next)
    }

    /// Whether a request or response belongs to this dialog (RFC 3261 §12).
    pub fn owns(&self, message: &Message) -> bool {
        DialogId { call_id: &self.call_id, local_tag: &self.local_tag, remote_tag: &self.remote_tag }.matches(message)
    }

    /// The first route of a request that this dialog has made. The request itself does not show a strict router.
    pub fn first_route_of(&self, request: &Message) -> Option<&str> {
        let route = self.routes.first()?;
        let is_match = request.headers.call_id() == Ok(self.call_id.as_str())
            && request.headers.to().is_ok_and(|to| to.tag().unwrap_or_default() == self.remote_tag);
        is_match.then_some(route.as_str())
    }

    /// Whether the gateway has begun the dialog, and made its Call-ID.
    pub fn is_ours(&self, names: &Names) -> bool {
        self.call_id.starts_with(&names.id)
    }

    /// Takes over the peer's Contact and its abilities from a message that may change them (RFC 3261 §12.2).
    pub fn learn(&mut self, message: &Message) {
        if let Ok(Some(target)) = dialog::remote_target(message) {
            self.target = target;
        }
        // The 2xx that confirms an early dialog sets its routes again (RFC 3261 §13.2.2.4).
        if self.state == State::Early
            && message.status().is_some_and(|status| (200..300).contains(&status))
            && message.headers.cseq().is_ok_and(|cseq| cseq.method == "INVITE")
        {
            self.routes = dialog::route_set(message);
        }
        self.is_withheld = super::identity::withholds(message).unwrap_or(self.is_withheld);
        if super::identity::withholds_name(message) {
            // A transfer calls its target in this name.
            self.remote = super::identity::nameless(&self.remote).to_owned();
        }
        for (name, stored) in [("Allow", &mut self.allows), ("Supported", &mut self.supports)] {
            let tokens: Vec<&str> = message.headers.values(name).collect();
            if !tokens.is_empty() {
                *stored = tokens.join(",").to_ascii_lowercase();
            }
        }
    }

    pub fn allows(&self, method: &str) -> bool {
        has(&self.allows, method)
    }

    pub fn supports(&self, extension: &str) -> bool {
        has(&self.supports, extension)
    }

    /// A request with a session description passes: it is an offer, or in a PRACK the answer to the open one.
    pub fn describes(&mut self, by: Offer) {
        self.offer = if self.offer == Offer::None { by } else { Offer::None };
    }

    /// A reliable response with a session description passes. `has_offer`: its request had one.
    pub fn answers(&mut self, by: Offer, has_offer: bool) {
        self.offer = match self.offer {
            Offer::None if !has_offer => by,
            open if open == by => by,
            _ => Offer::None,
        };
    }

    /// A request in this dialog, with the next CSeq (RFC 3261 §12.2.1.1).
    pub fn request(&mut self, method: &str, names: &mut Names, settings: &Settings) -> Message {
        self.local_cseq += 1;
        self.request_as(method, self.local_cseq, names, settings)
    }

    /// The ACK to a 2xx has the CSeq of the INVITE (RFC 3261 §13.2.2.4).
    pub fn request_as(&self, method: &str, cseq: u32, names: &mut Names, settings: &Settings) -> Message {
        let local_address = LocalAddress::towards(&self.peer, settings);
        let request = Request {
            method,
            target: &self.target,
            routes: &self.routes,
            from: &dialog::tagged(&self.local, &self.local_tag),
            to: &dialog::tagged(&self.remote, &self.remote_tag),
            call_id: &self.call_id,
            cseq,
        };
        let mut message = request.build();
        message.headers.insert_first("Via", local_address.via(&names.name()));
        if matches!(method, "INVITE" | "UPDATE" | "NOTIFY") {
            message.headers.push("Contact", local_address.contact());
        }
        header::sign(&mut message, self.side, settings);
        message
    }
}

/// Whether a comma-separated list in lower case contains the word.
pub(super) fn has(list: &str, word: &str) -> bool {
    list.split(',').any(|one| one.eq_ignore_ascii_case(word))
}
