//! The receiving side of a [`switchover`](super::switchover): takes the records of the sessions.

use std::sync::Arc;

use futures_util::future::join_all;
use tracing::info;

use crate::actor::node::Node;
use crate::actor::node::call_service::Family;
use crate::actor::peer_request::{Offer, PeerReply};
use crate::actor::{record, router};

pub(super) fn has_room(node: &Node) -> bool {
    !node.is_draining() && node.may_act() && !node.is_full()
}

/// Takes sessions or calls that have stopped at the other node, with one entry of the log, and starts them.
pub async fn take_as_successor(node: &Arc<Node>, offers: &[Offer]) -> PeerReply {
    let family = offers.first().map_or(Family::Sessions, |offer| Family::of(&offer.session));
    let has_room = match family {
        Family::Sessions => has_room(node),
        Family::Calls => !node.is_draining() && node.may_act(),
    };
    if !has_room {
        return PeerReply::NotNow;
    }
    let records = offers.iter().map(|offer| (record::key(&offer.session), offer.version));
    match node.records.take_all(records).await {
        Ok(_) => {
            node.counters.add(family.switchover_counters(), "taken", offers.len() as u64);
            for offer in offers {
                router::start(node, &offer.session);
            }
            PeerReply::Taken
        }
        // One record that has changed must not keep the others back.
        Err(refused) if refused.is_definite() && offers.len() > 1 => {
            let each = join_all(offers.chunks(1).map(|one| Box::pin(take_as_successor(node, one)))).await;
            each.into_iter().find(|taking| *taking != PeerReply::Taken).unwrap_or(PeerReply::Taken)
        }
        Err(refused) => {
            info!(sessions = offers.len(), reason = %refused, "sessions of a switchover were not accepted");
            // If the outcome is unknown, they may belong to this node nevertheless.
            super::takeover::take_over_soon(node);
            PeerReply::NotMine
        }
    }
}
