//! A person whose Lync client and desk phone ring for the same call has one call, not two: if it is answered in Lync,
//! the desk phone has not missed it.

use lyncpin_protocol::sip::{Message, Uri};

use super::setup::Origin;
use super::step::Step;
use super::{AnsweredInLync, Call, Effect, Side};

impl Call {
    /// The parties of each unanswered INVITE from or to a phone system, as an answer in Lync would report them.
    pub(crate) fn ringing_parties(&self) -> Vec<AnsweredInLync> {
        let mut ringing = Vec::new();
        let Some(setup) = &self.setup else { return ringing };
        if let Origin::Invite { served, .. } = &setup.origin
            && served.side == Side::Phones
        {
            ringing.push(parties(&served.peer, &setup.invite));
        }
        for attempt in &self.attempts {
            if attempt.is_live() && attempt.side == Side::Phones {
                ringing.push(parties(&attempt.peer, &attempt.invite));
            }
        }
        ringing
    }
}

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
    Effect::AnsweredInLync(parties(peer, invite))
}

fn parties(peer: &str, invite: &Message) -> AnsweredInLync {
    let called = match invite.request_uri().map(Uri::parse) {
        Some(Ok(uri)) => uri.user_name().to_owned(),
        _ => String::new(),
    };
    let caller = match invite.headers.from() {
        Ok(from) if !super::identity::is_anonymous(&from.uri) => from.uri.user_name().to_owned(),
        _ => String::new(),
    };
    AnsweredInLync { peer: peer.to_owned(), called, caller }
}
