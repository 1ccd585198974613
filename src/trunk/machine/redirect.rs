//! Redirections of a call in set-up (RFC 3261 §8.1.3.4).

use lyncpin_proto::sip::{Message, NameAddr, Uri};
use serde::{Deserialize, Serialize};

use super::attempt::Attempt;
use super::step::Step;
use super::stored_message::StoredMessage;
use super::{Side, identity};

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
