//! One call between a Mediation Server and a phone system: a back-to-back user agent without media.
//!
//! ```text
//!            ┌──────────── Call ────────────┐
//! caller ────┤ leg ◀─ mates ─▶ leg          ├──── called
//!            │      early: one pair for each│
//!            │      phone that rings        │
//!            └──────────────────────────────┘
//! ```
//!
//! Each side has dialogs of its own. What one side sends is sent again on the other, with the headers and the body
//! that pass. An ACK or PRACK is passed on when it arrives, so each offer gets the answer of the other side.
//! [`Call::step`] accepts each input in every state. A changed record is committed before its effects are carried out.

mod address;
mod answered_elsewhere;
mod attempt;
mod begin;
mod checks;
mod code;
mod digest;
mod emergency;
mod end;
mod header;
mod identity;
mod key;
mod leg;
mod peers;
mod pending;
mod refresh;
mod relay;
mod resume;
pub mod sdp;
mod secrets;
mod sent;
mod setup;
mod step;
mod stray;
mod transfer;

use std::net::IpAddr;
use std::sync::Arc;

use lyncpin_config::TrunkSide;
use lyncpin_config::site::Sealed;
use lyncpin_core::dialog::session_timer::{Agreed, Refresher};
use lyncpin_core::session::config::SessionConfig;
use lyncpin_core::session::effect::NextHop;
use lyncpin_core::session::input::FlowId;
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::Message;
use serde::{Deserialize, Serialize};

pub use self::begin::Begun;
pub(crate) use self::emergency::begins_emergency_call;
pub use self::key::{Key, begins_call, id_of, key_of, key_replaced};
pub use self::peers::Peers;
pub use self::stray::{probe, refusal, stray};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Side {
    Lync,
    Phones,
}

impl Side {
    pub(crate) fn other(self) -> Self {
        match self {
            Self::Lync => Self::Phones,
            Self::Phones => Self::Lync,
        }
    }
}

impl From<TrunkSide> for Side {
    fn from(side: TrunkSide) -> Self {
        match side {
            TrunkSide::Lync => Self::Lync,
            TrunkSide::Phones => Self::Phones,
        }
    }
}

/// Settings that change only with the configuration.
#[derive(Clone, Debug)]
pub struct Settings {
    pub trunk: lyncpin_config::Trunk,
    pub session_config: Arc<SessionConfig>,
    /// Host and port of our Via and Contact towards peers without TLS: `gw.contoso.com:5066`.
    pub tcp: String,
    /// Host and port of our Via and Contact towards peers with TLS.
    pub tls: String,
}

impl Settings {
    /// The session timer that the gateway asks for and offers (RFC 4028).
    fn local_timer(&self) -> Agreed {
        let interval_s = self.trunk.session_expires_s.max(self.session_config.min_se_s);
        Agreed { interval_s, refresher: Refresher::Uac }
    }
}

#[derive(Clone, Copy, Debug)]
pub struct Context<'a> {
    pub now: Timestamp,
    pub settings: &'a Settings,
    pub peers: &'a Peers,
    /// The call that [`key_replaced`] leads to, if the message has such a key.
    pub other: Option<&'a Call>,
}

#[derive(Clone, Debug)]
pub enum Input {
    /// A request or response of this call.
    Message { flow: FlowId, message: Box<Message> },
    /// There is no connection for this request of ours.
    Undeliverable { message: Box<Message> },
    /// [`Call::deadline`] has passed.
    Tick,
    /// The call continues after a takeover, a switchover or a restart. Messages in both directions may be lost.
    Resume,
    /// End the call on both sides.
    End,
}

/// Effects are carried out in order, after the record is committed.
#[derive(Clone, Debug, PartialEq)]
pub enum Effect {
    /// A request: over an open connection to this hop or peer, or over a new one. If there is none,
    /// [`Input::Undeliverable`] follows.
    Request(Outgoing),
    /// A response: on this connection, or on another one with the peer if it is closed.
    Respond { peer: String, flow: FlowId, message: Message },
    /// Whether a peer accepted a call, for [`Peers::tried`].
    Tried { peer: String, is_good: bool },
    /// A call was answered in Lync. The desk phone of the same person, which may have rung too, has not missed it.
    AnsweredInLync(AnsweredInLync),
    /// A note for the log and the counters.
    Note(Note),
    /// The call has ended on both sides, and its record is deleted. No effect follows.
    Ended(Reason),
}

#[derive(Clone, Debug, PartialEq)]
pub struct Outgoing {
    pub peer: String,
    pub hop: NextHop,
    pub message: Message,
}

/// Both numbers are as the phone system writes them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AnsweredInLync {
    /// The phone system.
    pub peer: String,
    pub called: String,
    /// Empty: not known.
    pub caller: String,
}

/// Why a call ended; each is counted under its `name`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reason {
    HungUp,
    Cancelled,
    Refused,
    /// A side no longer answered, or no longer had the call.
    Lost,
    Closed,
}

impl Reason {
    pub fn name(self) -> &'static str {
        match self {
            Self::HungUp => "hung_up",
            Self::Cancelled => "cancelled",
            Self::Refused => "refused",
            Self::Lost => "lost",
            Self::Closed => "closed",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Note {
    /// Why a Lync server refused a request: its `ms-diagnostics` header.
    Diagnostics {
        peer: String,
        text: String,
    },
    /// The peer refuses the gateway itself: its password is missing or wrong, or it is not in Lync's topology (400). An
    /// administrator must act.
    NotTrusted {
        peer: String,
        status: u16,
    },
    /// More phones ring for this call than `early_dialogs_max`.
    TooManyRing,
    Transferred,
    TransferFailed {
        status: u16,
    },
}

impl Note {
    /// Stable name in counters and log lines.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Diagnostics { .. } => "diagnostics",
            Self::NotTrusted { .. } => "not_trusted",
            Self::TooManyRing => "too_many_ring",
            Self::Transferred => "transferred",
            Self::TransferFailed { .. } => "transfer_failed",
        }
    }
}

/// A call with all its dialogs: the replicated record.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Call {
    names: key::Names,
    began_at: Timestamp,
    /// The caller and the called party, as the caller's INVITE named them.
    caller: String,
    called: String,
    /// Keys of the caller's first INVITE.
    first_keys: Vec<Key>,
    /// The call is being set up or transferred.
    setup: Option<setup::Setup>,
    /// Our INVITEs that begin a dialog, and may still be answered.
    attempts: Vec<attempt::Attempt>,
    legs: Vec<leg::Leg>,
    /// Our other requests without a final response.
    sent: Vec<sent::Sent>,
    /// Our responses that wait for an ACK or PRACK.
    pending: Vec<pending::Pending>,
    /// Why the call ends.
    ended: Option<Reason>,
    is_over: bool,
    /// The call has changed its node within the last minutes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    checks: Option<checks::Checks>,
    /// An emergency call is exempt from the gateway's timers until then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    emergency_until: Option<Timestamp>,
    /// Addresses to call if the present one fails, the best one first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    alternatives: Vec<attempt::Alternative>,
    /// For each leg whose 2xx has an open offer: the answer to send if the other side gives none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    rejections: Vec<(u32, String)>,
    /// The Call-IDs of our INVITEs that went to another address of a peer's name than the usual one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    servers: Vec<(String, IpAddr)>,
    /// The call's secrets, while it is in the store: see [`Call::sealed`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    sealed: Option<Sealed>,
}

/// One row of a list of calls.
#[derive(Clone, Debug, PartialEq)]
pub struct View<'c> {
    pub caller: &'c str,
    pub called: &'c str,
    pub began_at: Timestamp,
    pub is_answered: bool,
}

impl Call {
    /// The first part of our tags, and the key of the record.
    pub(crate) fn id(&self) -> &str {
        &self.names.id
    }

    pub fn view(&self) -> View<'_> {
        let is_answered = self.legs.iter().any(|leg| leg.state == leg::State::Up);
        View { caller: &self.caller, called: &self.called, began_at: self.began_at, is_answered }
    }

    /// Whether a phone that was called may still answer.
    pub(crate) fn is_in_set_up(&self) -> bool {
        let is_open = |attempt: &attempt::Attempt| attempt.stage != attempt::Stage::Answered;
        !self.view().is_answered && self.attempts.iter().any(is_open)
    }

    /// Whether the call has ended at every side. If it was answered, its record stays for other phones that answer late
    /// (RFC 3261 §13.2.2.4).
    pub(crate) fn has_ended(&self) -> bool {
        self.peers().is_empty()
    }

    /// The side of the dialog that this message belongs to.
    pub(crate) fn side_of(&self, message: &Message) -> Option<Side> {
        self.legs.iter().find(|leg| leg.owns(message)).map(|leg| leg.side)
    }

    /// The peers that have this call, each once.
    pub(crate) fn peers(&self) -> Vec<&str> {
        let of_setup = self.setup.iter().map(|setup| setup.caller_at.0.as_str());
        let of_attempts = self.attempts.iter().filter(|attempt| attempt.is_live()).map(|attempt| attempt.peer.as_str());
        let mut peers: Vec<&str> =
            self.legs.iter().map(|leg| leg.peer.as_str()).chain(of_setup).chain(of_attempts).collect();
        peers.sort_unstable();
        peers.dedup();
        peers
    }
}
