//! The session as one peer has received it from the gateway (RFC 3264 §8).

use lyncpin_proto::sip::Message;
use serde::{Deserialize, Serialize};

use super::sdp::{self, Description};

/// The session descriptions that the gateway has sent in one dialog. A transfer changes their author, which the peer
/// must not notice. Empty after a takeover by a node that cannot decrypt them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Described {
    last: Description,
    /// The description that stays valid if `last` is an offer that the peer has not accepted.
    #[serde(default, skip_serializing_if = "Description::is_empty")]
    before_offer: Description,
}

impl Described {
    /// `invite`: ours, which begins the dialog.
    pub fn by(invite: &Message) -> Self {
        Self { last: Description::of(invite).unwrap_or_default(), ..Self::default() }
    }

    pub fn is_empty(&self) -> bool {
        self.last.is_empty()
    }

    pub fn has_key(&self) -> bool {
        self.last.has_key() || self.before_offer.has_key()
    }

    /// The peer's view of the other party.
    pub fn in_force(&self) -> Option<&Description> {
        [&self.before_offer, &self.last].into_iter().find(|description| !description.is_empty())
    }

    /// Gives an offer or answer the origin of this dialog, and stores it. Call it just before the message is sent.
    pub fn send(&mut self, message: &mut Message) {
        let is_info = || message.headers.cseq().is_ok_and(|cseq| cseq.method == "INFO");
        if message.body.is_empty() || is_info() || message.status().is_some_and(|status| status >= 300) {
            return;
        }
        if !self.is_empty() {
            sdp::continue_origin(message, &self.last);
        }
        let Some(description) = Description::of(message) else { return };
        let before = std::mem::replace(&mut self.last, description);
        match message.method() {
            Some("INVITE" | "UPDATE") if self.before_offer.is_empty() => self.before_offer = before,
            Some("INVITE" | "UPDATE") => {}
            _ => self.accepted(),
        }
    }

    /// The peer has answered our offer.
    pub fn accepted(&mut self) {
        self.before_offer = Description::default();
    }

    /// Puts the description that is in force into a message, if there is one.
    pub fn repeat(&mut self, message: &mut Message) {
        if let Some(description) = self.in_force() {
            description.put_into(message);
            self.send(message);
        }
    }
}
