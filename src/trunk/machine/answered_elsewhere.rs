//! A person whose Lync client and desk phone ring for the same call has one call, not two: if it is answered in Lync,
//! the desk phone has not missed it.

use lyncpin_proto::sip::{Message, NameAddr, Uri};

use super::step::Step;
use super::{AnsweredInLync, Effect, Side};

impl Step<'_> {
    /// The caller gives up, because another phone has answered. Those that still ring receive that reason.
    pub fn answered_elsewhere(&mut self) {
        for attempt in self.call.attempts.iter_mut().filter(|attempt| attempt.is_live()) {
            attempt.is_answered_elsewhere = true;
            if attempt.side == Side::Phones {
                self.effects.push(answered_in_lync(&attempt.peer, &attempt.invite));
            }
        }
    }
}

/// `invite`: the phone system's own INVITE, or ours to it.
pub(super) fn answered_in_lync(peer: &str, invite: &Message) -> Effect {
    let user = |uri: Uri| uri.user_name().to_owned();
    let called = invite.request_uri().and_then(|uri| Uri::parse(uri).ok()).map(user);
    let is_known = |from: &NameAddr| !super::identity::is_anonymous(&from.uri);
    let caller = invite.headers.from().ok().filter(is_known).map(|from| user(from.uri));
    Effect::AnsweredInLync(AnsweredInLync {
        peer: peer.to_owned(),
        called: called.unwrap_or_default(),
        caller: caller.unwrap_or_default(),
    })
}
