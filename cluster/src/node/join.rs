//! Joins the membership, and keeps one link to each of its other voters.

use std::collections::BTreeMap;
use std::time::Duration;

use openraft::async_runtime::WatchReceiver;
use tokio::time::sleep;

use super::Node;
use super::opening::Discovery;
use crate::membership::Change;
use crate::raft::Voter;
use crate::runtime::polls;
use crate::wire::{self, Kind};

const RETRY_INTERVAL_MS: u64 = 200;
const ANNOUNCE_INTERVAL: Duration = Duration::from_millis(500);
/// Checks in a row, one each [`RETRY_INTERVAL_MS`], before an unfinished change is completed.
const UNFINISHED_POLLS: u32 = 5;
/// Catching up may include the transfer of a whole snapshot.
const TAKEN_IN_MS: u64 = 120_000;

/// Opens and closes links as the membership changes.
pub async fn watch(node: Node) {
    let mut previous = Default::default();
    let mut states = node.replica().raft().server_metrics();
    loop {
        let membership = states.borrow_watched().membership_config.clone();
        let named: BTreeMap<u64, Voter> = membership.nodes().map(|(id, voter)| (*id, voter.clone())).collect();
        if named != previous && !named.is_empty() {
            for (id, voter) in named.iter().filter(|(id, _)| **id != node.id()) {
                node.links().add_peer(*id, &voter.address);
            }
            node.links().keep_only(|id| named.contains_key(&id));
            previous = named;
        }
        if states.changed().await.is_err() {
            return;
        }
    }
}

/// Corrects this voter's address in the membership. Until then, the others use the connections that it opens.
pub(super) async fn announce_address(node: Node) {
    let Some(address) = node.links().address_to_announce() else { return };
    loop {
        polls::pause(ANNOUNCE_INTERVAL).await;
        let Some(listed) = node.voters().remove(&node.id()).filter(|listed| listed.address != address) else {
            continue;
        };
        if node.may_act() && crate::membership::voters_of(node.replica()).contains(&node.id()) {
            // Repeated after an error.
            let _ = node.add(node.id(), Voter { address: address.to_owned(), ..listed }).await;
        }
    }
}

/// While this node leads, completes membership changes that were interrupted half-way.
pub(super) async fn finish_changes(node: Node) {
    let mut looks = 0;
    loop {
        polls::pause(Duration::from_millis(RETRY_INTERVAL_MS)).await;
        let is_half_way = node.replica().is_leader() && !crate::membership::is_finished(node.replica());
        looks = if is_half_way { looks + 1 } else { 0 };
        if looks >= UNFINISHED_POLLS
            && let Err(error) = crate::membership::finish(node.replica()).await
        {
            tracing::debug!(why = %error, "a membership change is incomplete; retrying");
        }
    }
}

/// Asks the other voters until the membership lists this node as a voter.
pub(super) async fn request_membership(node: Node, discovery: Discovery, local_voter: Voter) {
    let request = wire::encode(&Change::Admit { id: node.id(), voter: local_voter });
    let mut last_logged = String::new();
    loop {
        for link in discovery.links() {
            if crate::membership::voters_of(node.replica()).contains(&node.id()) {
                tracing::info!(id = node.id(), "this node has joined and votes");
                return;
            }
            if let Err(reason) = link.request(Kind::Membership, &request, Duration::from_millis(TAKEN_IN_MS)).await {
                let reason = reason.to_string();
                if reason != last_logged {
                    tracing::info!(node = link.to(), why = reason, "not joined yet");
                    last_logged = reason;
                }
            }
        }
        sleep(Duration::from_millis(RETRY_INTERVAL_MS)).await;
    }
}

/// Continues an interrupted join after a restart: the voter that had added this node may be gone. A removed node is
/// not listed, and does not ask.
pub(super) async fn request_promotion(node: Node) {
    while !crate::membership::voters_of(node.replica()).contains(&node.id()) {
        sleep(Duration::from_millis(RETRY_INTERVAL_MS)).await;
        if let Some(local_voter) = node.voters().remove(&node.id()) {
            // Err: retried after a pause.
            let _ = node.add(node.id(), local_voter).await;
        }
    }
}
