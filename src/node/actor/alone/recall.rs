//! Ends the replicated dialogs from a node that is alone, so that idle clients sign in again.
//!
//! A busy client gets 481 for its next request. An idle one sends none, and would miss its calls. But a node that is only
//! cut off must not end dialogs that the pair serves. So [`may_recall`] needs evidence first.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use lyncpin_core::failover::alone::{Evidence, may_recall};
use lyncpin_core::session::Session;
use lyncpin_core::session::effect::NextHop;
use lyncpin_protocol::id::{SessionId, Timestamp};
use tokio::time::sleep;
use tracing::{info, warn};

use crate::actor::flow::outbound::open_ahead;
use crate::actor::node::Node;
use crate::actor::node::routes::endpoint_key;
use crate::actor::record;
use crate::runtime::{self, spawn_local};
use crate::store::{Record, part_of};

/// Interval between two checks of the evidence. A balancer has followed a health check by then.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Each BYE causes a sign-in. This pause for each keeps them at 500 a second.
const PACE: Duration = Duration::from_millis(2);
/// While a connection opens, or its queue is full.
const WAIT: Duration = Duration::from_millis(50);
const RECONNECT_DELAY: Duration = Duration::from_secs(1);

struct Bye {
    session: SessionId,
    endpoint: Option<String>,
    message: Bytes,
}

/// `former`: the sessions from before this time alone. Returns when each has got its BYE.
pub(super) async fn run(node: &Arc<Node>, former: Vec<Record>, is_needed_for_quorum: bool) {
    until_certain(node, is_needed_for_quorum).await;
    let config = node.session_config.load_full();
    let writing = runtime::run_blocking(move || {
        let mut by_hop: BTreeMap<_, Vec<Bye>> = BTreeMap::new();
        for mut session in former.iter().filter_map(client_session) {
            let Some(client) = &mut session.client else { continue };
            let (message, NextHop { host, port, secure }) = client.bye_from_copy(&config);
            let bye = Bye { endpoint: endpoint_key(&session), session: session.id, message: message.to_bytes() };
            by_hop.entry((host, port, secure)).or_default().push(bye);
        }
        by_hop
    });
    let by_hop = writing.await;
    let sessions: usize = by_hop.values().map(Vec::len).sum();
    info!(sessions, "no other node serves the clients: ending their dialogs, so that they sign in again");
    let pace = PACE * by_hop.len() as u32;
    join_all(
        by_hop.into_iter().map(|((host, port, secure), byes)| send(node, NextHop { host, port, secure }, byes, pace)),
    )
    .await;
}

/// `None`: it has no Lync client.
fn client_session(stored: &Record) -> Option<Session> {
    if stored.key.starts_with(record::WATCHES) {
        return None;
    }
    part_of::<Session, Session>(stored).ok().filter(Session::is_lync)
}

async fn until_certain(node: &Node, is_needed_for_quorum: bool) {
    let mut checked = BTreeSet::new();
    let mut has_sign_in = false;
    loop {
        let was_ready = !node.links.are_awaited(node.clock.now());
        let before = node.flows.incoming();
        sleep(CHECK_INTERVAL).await;
        let local = node.records.store().scan(record::PREFIX);
        has_sign_in |=
            local.iter().any(|stored| checked.insert(stored.key.clone()) && client_session(stored).is_some());
        let evidence = Evidence {
            is_needed_for_quorum,
            has_balanced_connection: !before.is_disjoint(&node.flows.balanced()),
            has_sign_in: has_sign_in && !before.is_disjoint(&node.flows.incoming()),
        };
        if may_recall(evidence, was_ready) {
            return;
        }
    }
}

/// Sends over one connection to a front end, which is opened again as often as necessary.
async fn send(node: &Arc<Node>, hop: NextHop, byes: Vec<Bye>, pace: Duration) {
    let opening = node.clone();
    let to = hop.clone();
    let (still_needed, mut is_done) = tokio::sync::oneshot::channel::<()>();
    // A task of its own, because the new sessions use the connection, too.
    spawn_local(async move {
        let mut has_failed = false;
        while is_done.try_recv() == Err(tokio::sync::oneshot::error::TryRecvError::Empty) {
            if opening.flows.to_hop(&to).is_none()
                && let Err(error) = open_ahead(&opening, to.clone()).await
                && !std::mem::replace(&mut has_failed, true)
            {
                warn!(peer = %to.host, port = to.port, reason = %error, "cannot reach the front end; its idle clients see no calls");
            }
            sleep(RECONNECT_DELAY).await;
        }
    });
    for Bye { session, endpoint, message } in byes {
        let successor = |endpoint: &String| node.routes.older_at_endpoint(endpoint, &session, Timestamp(u64::MAX));
        while endpoint.as_ref().and_then(successor).is_none() {
            if node.flows.to_hop(&hop).is_some_and(|flow| node.flows.send(flow, message.clone())) {
                sleep(pace).await;
                break;
            }
            sleep(WAIT).await;
        }
    }
    drop(still_needed);
}
