//! The receiving side of a [`switchover`](super::switchover): prepares sessions, then takes their records.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_proto::id::SessionId;
use lyncpin_proto::machine::session::Session;
use tokio::sync::mpsc;
use tracing::info;

use super::summaries::Outline;
use crate::actor::messages::Prepare;
use crate::actor::node::Node;
use crate::actor::node::call_service::Family;
use crate::actor::router::relay::{Offer, Taking};
use crate::actor::{record, router};
use crate::store::part_of;

/// The switchover waits this long for a slow phone system. Monitors that it grants later are still used.
const PREPARE_TIMEOUT: Duration = Duration::from_millis(500);

pub(super) fn has_room(node: &Node) -> bool {
    !node.is_draining() && node.may_act() && !node.is_full()
}

/// Starts the monitors of sessions that the other node still serves. Returns when the phone systems have answered.
pub async fn prepare(node: &Node, sessions: Vec<SessionId>) -> Taking {
    if !has_room(node) {
        return Taking::NotNow;
    }
    let (pending, mut answered) = mpsc::channel(1);
    for session in sessions {
        let record = node.records.store().read(&record::key(&session));
        let outline = record.and_then(|record| part_of::<Session, Outline>(&record).ok());
        let Some(Outline { link, appearance, .. }) = outline.filter(Outline::needs_monitor) else { continue };
        let link = node.links.instead_of(&link, appearance.system.as_deref()).or_else(|| node.links.by_name(&link));
        if let Some(link) = link.and_then(|entry| entry.mail()) {
            let device = node.rules.load().device_id(&appearance);
            // Err: the link's mailbox is full, and the session starts its own monitor.
            let _ = link.prepare.try_send(Prepare { session, device, pending: pending.clone() });
        }
    }
    drop(pending);
    let _ = tokio::time::timeout(PREPARE_TIMEOUT, answered.recv()).await;
    Taking::Taken
}

/// Takes sessions or calls that have stopped at the other node, with one entry of the log, and starts them.
pub async fn take(node: &Arc<Node>, offers: &[Offer]) -> Taking {
    let family = offers.first().map_or(Family::Sessions, |offer| Family::of(&offer.session));
    let has_room = match family {
        Family::Sessions => has_room(node),
        Family::Calls => !node.is_draining() && node.may_act(),
    };
    if !has_room {
        return Taking::NotNow;
    }
    let records = offers.iter().map(|offer| (record::key(&offer.session), offer.version));
    match node.records.take_all(records).await {
        Ok(_) => {
            node.counters.add(family.switchover_counters(), "taken", offers.len() as u64);
            offers.iter().for_each(|offer| router::start(node, &offer.session));
            Taking::Taken
        }
        // One record that has changed must not keep the others back.
        Err(refused) if refused.is_definite() && offers.len() > 1 => {
            let each = join_all(offers.chunks(1).map(|one| Box::pin(take(node, one)))).await;
            each.into_iter().find(|taking| *taking != Taking::Taken).unwrap_or(Taking::Taken)
        }
        Err(refused) => {
            info!(sessions = offers.len(), reason = %refused, "sessions of a switchover were not accepted");
            // If the outcome is unknown, they may belong to this node nevertheless.
            super::takeover::take_over_soon(node);
            Taking::NotMine
        }
    }
}
