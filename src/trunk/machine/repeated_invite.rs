//! The INVITE that began the call, sent again: the caller has lost its connection, perhaps with its node.

use lyncpin_proto::machine::input::FlowId;
use lyncpin_proto::sip::{Message, transaction};

use super::address::LocalAddress;
use super::leg::{Leg, State};
use super::served::answer_to;
use super::setup::Origin;
use super::step::Step;
use super::stored_message::StoredMessage;
use super::{Call, header};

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
