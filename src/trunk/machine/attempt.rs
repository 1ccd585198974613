//! An INVITE of ours that asks one peer for a new dialog (RFC 3261 §13.2, §17.1.1).

use lyncpin_core::dialog::transaction::timeout_at;
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::{Message, NameAddr, Uri, transaction};
use serde::{Deserialize, Serialize};

use super::address::{LocalAddress, hop, loop_mark};
use super::digest::{self, Account};
use super::key::Names;
use super::secrets::StoredMessage;
use super::step::Step;
use super::{Context, Outgoing, Settings, Side, code, header, identity};

/// INVITEs of one call to one peer, each corrected as the last refusal demands.
const INVITES_MAX: u32 = 6;

/// ```text
/// Calling ──100──▶ Trying ──18x──▶ Ringing ──2xx──▶ Answered
///    └───────────────┴───────────────┴── given up ─▶ GivenUp
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Stage {
    Calling,
    Trying,
    Ringing,
    /// Other phones that answered at the same time may still send a 2xx (RFC 3261 §13.2.2.4).
    Answered,
    /// `is_cancelled`: CANCEL is sent. Before the first response this is not allowed (RFC 3261 §9.1).
    GivenUp {
        is_cancelled: bool,
    },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Attempt {
    pub peer: String,
    pub side: Side,
    pub invite: StoredMessage,
    pub sent_at: Timestamp,
    pub stage: Stage,
    /// When the next stage must be reached.
    pub until: Timestamp,
    /// Another phone has answered. The CANCEL carries this reason.
    pub is_answered_elsewhere: bool,
    /// The peer has sent 180 Ringing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_alerted: bool,
}

impl Attempt {
    pub fn is_live(&self) -> bool {
        matches!(self.stage, Stage::Calling | Stage::Trying | Stage::Ringing)
    }

    pub fn cseq(&self) -> u32 {
        self.invite.headers.cseq().map_or(1, |cseq| cseq.number)
    }

    pub fn outgoing(&self, message: Message, settings: &Settings) -> Outgoing {
        Outgoing { hop: hop(&message, &self.peer, settings), peer: self.peer.clone(), message }
    }

    /// The call is no longer wanted here. Returns the CANCEL, if it may be sent now.
    pub fn give_up(&mut self, now: Timestamp, settings: &Settings) -> Option<Message> {
        if !self.is_live() {
            return None;
        }
        let may_cancel = self.stage != Stage::Calling;
        self.stage = Stage::GivenUp { is_cancelled: may_cancel };
        self.until = timeout_at(now);
        may_cancel.then(|| self.cancel(settings))
    }

    /// The first response after the call was given up allows the CANCEL.
    pub fn cancel_late(&mut self, now: Timestamp, settings: &Settings) -> Option<Message> {
        if self.stage != (Stage::GivenUp { is_cancelled: false }) {
            return None;
        }
        self.stage = Stage::GivenUp { is_cancelled: true };
        self.until = timeout_at(now);
        Some(self.cancel(settings))
    }

    pub fn cancel(&self, settings: &Settings) -> Message {
        let mut cancel = companion(&self.invite, "CANCEL", None, self.side, settings);
        code::explain_cancel(&mut cancel, self.is_answered_elsewhere);
        cancel
    }

    /// The INVITE as a refusal demands it, with the same Call-ID, From and To and the next CSeq (RFC 3261 §8.1.3.5).
    /// `None`: the refusal is final.
    pub fn corrected(&self, refusal: &Message, names: &mut Names, context: &Context<'_>) -> Option<Message> {
        let mut invite = Message::clone(&self.invite);
        match refusal.status().filter(|_| self.cseq() < INVITES_MAX)? {
            401 | 407 => {}
            // The caller then gets no provisional response.
            420 if invite.headers.has_token("Require", "100rel") => {
                invite.headers.remove("Require");
            }
            // RFC 4028 §7.3.
            422 => {
                let (requested_s, _) = invite.headers.session_expires().ok().flatten()?;
                let min_s = refusal.headers.min_se().ok().flatten().filter(|min_s| *min_s > requested_s)?;
                invite.headers.set("Session-Expires", format!("{min_s};refresher=uas"));
                invite.headers.set("Min-SE", min_s.to_string());
            }
            _ => return None,
        }
        let (name, mark) = (names.name(), loop_mark(&Uri::parse(invite.request_uri()?).ok()?.user));
        invite.headers.set("Via", LocalAddress::towards(&self.peer, context.settings).via(&format!("{name}.{mark}")));
        invite.headers.set("CSeq", format!("{} INVITE", self.cseq() + 1));
        match Account::at(&self.peer, context) {
            Some(account) => account.sign(&invite, refusal, &name, true),
            None => (!digest::is_challenge(refusal)).then_some(invite),
        }
    }

    /// Whether the peer refuses the gateway itself, and so every call.
    pub fn is_distrusted(&self, refusal: &Message) -> bool {
        match refusal.status() {
            // The gateway is not in Lync's topology.
            Some(400) => refusal.headers.fields("ms-diagnostics").any(|text| text.split(';').next() == Some("10013")),
            // Many phone systems refuse a wrong password so. A barred number has a cause or an announcement.
            Some(403) => {
                digest::credentials_in(&self.invite).next().is_some()
                    && self.stage != Stage::Ringing
                    && code::cause_in(refusal).is_none()
            }
            _ => digest::is_challenge(refusal),
        }
    }

    /// Whether a phone has rung before this refusal. 183 alone may be the announcement that no line is free, unless the
    /// peer then reports that there was no answer.
    pub fn has_rung(&self, status: u16) -> bool {
        self.has_alerted || self.stage == Stage::Ringing && matches!(status, 408 | 504)
    }
}

/// The CANCEL of an INVITE (RFC 3261 §9.1), or the ACK to its refusal (§17.1.1.3), which has the To of the response.
pub(super) fn companion(invite: &Message, method: &str, to: Option<&str>, side: Side, settings: &Settings) -> Message {
    let mut message = transaction::cancel_or_ack(invite, method, to);
    header::sign(&mut message, side, settings);
    message
}

/// The parts that are the same in the INVITEs of one call to all peers.
pub(super) struct Wanted<'a> {
    /// The caller's INVITE, or one made from a REFER.
    pub invite: &'a Message,
    /// Request-URI for this peer.
    pub uri: String,
    /// From for this peer, without tag.
    pub caller: String,
    /// The way from the caller to this peer.
    pub crossing: header::Crossing<'a>,
    /// The dialog that the new one replaces.
    pub replaces: Option<&'a str>,
    pub loop_mark: String,
}

impl Wanted<'_> {
    pub fn invite(&self, peer: &str, side: Side, names: &mut Names, settings: &Settings) -> Message {
        let local = LocalAddress::towards(peer, settings);
        let received = &self.invite.headers;
        let mut message = Message::request("INVITE", self.uri.as_str());
        message.headers.push("Via", local.via(&format!("{}.{}", names.name(), self.loop_mark)));
        let hops = received.max_forwards().ok().flatten().map_or(70, |hops| hops.saturating_sub(1));
        message.headers.push("Max-Forwards", hops.to_string());
        message.headers.push("From", format!("{};tag={}", self.caller, names.name()));
        message.headers.push("To", format!("<{}>", self.uri));
        message.headers.push("Call-ID", names.name());
        message.headers.push("CSeq", "1 INVITE");
        message.headers.push("Contact", local.contact());
        let list = |name: &'static str| received.values(name).collect::<Vec<_>>().join(",").to_ascii_lowercase();
        let extensions = format!("{},{}", list("Supported"), list("Require"));
        header::abilities(&mut message, &list("Allow"), &extensions);
        if received.has_token("Require", "100rel") {
            message.headers.push("Require", "100rel");
        }
        // The peer refreshes the session, because it may not support UPDATE.
        message.headers.push("Session-Expires", format!("{};refresher=uas", settings.local_timer().interval_s));
        message.headers.push("Min-SE", settings.session_config.min_se_s.to_string());
        if let Some(replaces) = self.replaces {
            message.headers.push("Replaces", replaces);
        }
        header::sign(&mut message, side, settings);
        self.crossing.pass(self.invite, &mut message);
        message
    }
}

// Redirections of a call in set-up (RFC 3261 §8.1.3.4).

/// Redirections of one call.
const REDIRECTS_MAX: u8 = 5;
/// Contacts that wait for their turn.
const ALTERNATIVES_MAX: usize = 8;

/// A Contact of a 3xx that has not been called yet.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Alternative {
    uri: String,
    /// The peer that named it.
    named_by: (String, Side),
}

impl Step<'_> {
    /// Puts the Contacts of a 3xx first among the alternatives, by falling `q`. False: it is not followed.
    pub fn redirected(&mut self, attempt: &Attempt, message: &Message) -> bool {
        let Some(setup) = self.call.setup.as_mut().filter(|setup| setup.redirects < REDIRECTS_MAX) else {
            return false;
        };
        let contacts = message.headers.values("Contact").filter_map(|value| NameAddr::parse(value).ok());
        let mut contacts: Vec<NameAddr> = contacts.filter(|contact| !contact.uri.user.is_empty()).collect();
        if contacts.is_empty() {
            return false;
        }
        setup.redirects += 1;
        setup.invite =
            StoredMessage::new(identity::redirected(&setup.invite, message, &attempt.peer, self.at.settings));
        let q = |contact: &NameAddr| contact.param("q").and_then(|q| q.parse::<f32>().ok()).unwrap_or(1.0);
        contacts.sort_by(|a, b| q(b).total_cmp(&q(a)));
        let named_by = (attempt.peer.clone(), attempt.side);
        let named =
            contacts.into_iter().map(|contact| Alternative { uri: contact.uri.text, named_by: named_by.clone() });
        self.call.alternatives.splice(..0, named);
        self.call.alternatives.truncate(ALTERNATIVES_MAX);
        self.take_alternative()
    }

    /// Makes the next alternative the called address. False: none is left. An address of another peer leads to that
    /// peer, each other one stays on the side that named it.
    pub fn take_alternative(&mut self) -> bool {
        if self.call.alternatives.is_empty() {
            return false;
        }
        let Alternative { uri, named_by } = self.call.alternatives.remove(0);
        let targets = Uri::parse(&uri).map(|uri| self.targets_of(&uri, named_by.1, named_by.1)).unwrap_or_default();
        let Some(setup) = self.call.setup.as_mut() else { return false };
        (setup.requested_uri, setup.called_as, setup.exact, setup.targets) = (uri, named_by, None, targets);
        true
    }
}
