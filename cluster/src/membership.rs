//! Membership changes: adding and removing voters, and new ids for them.
//!
//! A node's position in the configuration is its node number. Its voter id is `n * 65,536 + number`, with `n`
//! 0 at first. A node that lost its store rejoins under a new `n`, because it no longer has what it
//! promised under its former id.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::time::Duration;

use futures_util::future::join_all;
use openraft::async_runtime::WatchReceiver;
use openraft::errors::{ChangeMembershipError, ClientWriteError, RaftError};
use openraft::{ChangeMembers, Membership};
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};

use crate::apply::Raft;
use crate::peer::Links;
use crate::raft::Voter;
use crate::replica::Replica;
use crate::wire::{self, Kind};

const NODE_NUMBER_BITS: u32 = 16;
/// Catching up may include the transfer of a whole snapshot.
const CHANGE_MS: u64 = 120_000;
const IN_PROGRESS_MS: u64 = 5_000;
/// A running voter has answered by then.
const ALIVE_MS: u64 = 1_000;

/// The number of the node that votes under this id.
pub fn node_number(id: u64) -> u64 {
    id & ((1 << NODE_NUMBER_BITS) - 1)
}

/// A new random id for this node number. Below 2^48, so that every JSON reader accepts it.
pub fn fresh_id(node_number: u64) -> io::Result<u64> {
    let bits = getrandom::u32().map_err(|error| io::Error::other(error.to_string()))?;
    Ok(u64::from(bits.max(1)) << NODE_NUMBER_BITS | node_number)
}

/// One request to openraft. A change consists of several, in order.
#[derive(Clone)]
enum Step {
    Learn(u64, Voter),
    Vote(ChangeMembers<u64, Voter>),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Change {
    /// Adds a voter. The same entry removes a former voter of its node number. Refused while that one is running.
    /// If it votes already, only its address changes.
    Admit { id: u64, voter: Voter },
    /// Removes a voter permanently. Refused while it is running, and while too few of the others are.
    Remove { id: u64 },
}

/// Changes the membership: directly if this node leads, otherwise through the leader.
pub(crate) async fn change(replica: &Replica, links: &Links, change: Change) -> io::Result<()> {
    let started_at = Instant::now();
    loop {
        match replica.leader() {
            Some(leader) if leader == replica.id() => return lead(replica, links, change).await,
            Some(leader) => return send_request(links, leader, change).await,
            None if started_at.elapsed() < Duration::from_millis(IN_PROGRESS_MS) => {
                sleep(Duration::from_millis(10)).await
            }
            None => return Err(io::Error::new(io::ErrorKind::NotConnected, "there is no leader: a quorum is missing")),
        }
    }
}

async fn send_request(links: &Links, leader: u64, change: Change) -> io::Result<()> {
    let link =
        links.to(leader).ok_or_else(|| io::Error::other(format!("the leader, {leader}, has no known address")))?;
    let response = link.request(Kind::Membership, &wire::encode(&change), Duration::from_millis(CHANGE_MS)).await;
    response.map(drop).map_err(io::Error::other)
}

/// Carries out a change as leader.
pub(crate) async fn lead(replica: &Replica, links: &Links, change: Change) -> io::Result<()> {
    let raft = replica.raft();
    match change {
        Change::Admit { id, voter } => {
            if voters_of(replica).contains(&id) {
                return set_address(replica, id, voter.address).await;
            }
            refuse_if_taken(replica, links, id).await?;
            links.add_peer(id, &voter.address);
            commit(raft, Step::Learn(id, voter)).await?;
            has_caught_up(raft, id).await?;
            // Catching up took time: check the voters and the node number again. The lock excludes
            // other changes until the end.
            let _alone = replica.one_change().await;
            let previous = refuse_if_taken(replica, links, id).await?;
            let swap = [ChangeMembers::AddVoterIds([id].into()), without(replica, &previous)];
            commit(raft, Step::Vote(ChangeMembers::Batch(swap.into()))).await?;
            tracing::info!(node = id, replaces = ?previous, "a voter was added");
        }
        Change::Remove { id } => {
            let _alone = replica.one_change().await;
            refuse_if_needed(replica, links, id).await?;
            commit(raft, Step::Vote(without(replica, &[id].into()))).await?;
            tracing::info!(node = id, "a voter was removed");
        }
    }
    Ok(())
}

/// openraft warns that a wrong address can split a cluster. Here it cannot: each handshake checks the voter's id.
async fn set_address(replica: &Replica, id: u64, address: String) -> io::Result<()> {
    let _alone = replica.one_change().await;
    let Some(listed) = nodes_of(replica).remove(&id).filter(|listed| listed.address != address) else { return Ok(()) };
    let moved = Voter { address: address.clone(), ..listed };
    commit(replica.raft(), Step::Vote(ChangeMembers::SetNodes([(id, moved)].into()))).await?;
    tracing::info!(node = id, address, "a voter has a new address");
    Ok(())
}

/// Completes a change that was interrupted between its two entries: its leader failed, or lost its lease for a
/// moment. Until then every commit also needs a majority of the former voters, one of which is gone.
pub(crate) async fn finish(replica: &Replica) -> io::Result<()> {
    if is_finished(replica) {
        return Ok(());
    }
    // A change in progress holds this lock and completes itself.
    let _alone = replica.one_change().await;
    if is_finished(replica) {
        return Ok(());
    }
    let on_its_way = Step::Vote(ChangeMembers::AddVoterIds(BTreeSet::new()));
    commit(replica.raft(), on_its_way).await?;
    tracing::info!("an interrupted membership change was completed");
    Ok(())
}

pub(crate) fn is_finished(replica: &Replica) -> bool {
    let metrics = replica.raft().metrics();
    let metrics = metrics.borrow_watched();
    metrics.membership_config.membership().get_joint_config().len() <= 1
}

/// The change that removes these members. One that never voted is removed as a node, not as a voter.
fn without(replica: &Replica, ids: &BTreeSet<u64>) -> ChangeMembers<u64, Voter> {
    let (voters, learners) = ids.iter().partition(|id| voters_of(replica).contains(id));
    ChangeMembers::Batch(vec![ChangeMembers::RemoveVoters(voters), ChangeMembers::RemoveNodes(learners)])
}

/// Refuses to remove a running voter: the caller may have meant another one. Also refuses if the remaining voters
/// have no running majority.
async fn refuse_if_needed(replica: &Replica, links: &Links, id: u64) -> io::Result<()> {
    let refused = |reason: String| Err(io::Error::new(io::ErrorKind::InvalidInput, reason));
    if !nodes_of(replica).contains_key(&id) {
        return refused(format!("there is no voter {id}"));
    }
    let mut others = voters_of(replica);
    others.remove(&id);
    let alive = join_all(others.iter().map(|other| is_alive(replica, links, *other))).await;
    if alive.iter().filter(|is_up| **is_up).count() <= others.len() / 2 {
        return refused(format!(
            "without voter {id} too few voters would be running: first start or replace the others"
        ));
    }
    if is_alive(replica, links, id).await {
        return refused(format!("voter {id} is running: check the id, then drain and stop it first"));
    }
    Ok(())
}

/// The former members with this node number. Refused while one of them is running.
async fn refuse_if_taken(replica: &Replica, links: &Links, id: u64) -> io::Result<BTreeSet<u64>> {
    let is_former = |other: &u64| *other != id && node_number(*other) == node_number(id);
    let previous: BTreeSet<u64> = nodes_of(replica).into_keys().filter(is_former).collect();
    for previous in &previous {
        if is_alive(replica, links, *previous).await {
            let reason = format!("voter {previous} has the same node number and is running");
            return Err(io::Error::new(io::ErrorKind::AddrInUse, reason));
        }
    }
    Ok(previous)
}

/// Waits until the voter has the log. openraft counts a voter with a short log as caught up although it has
/// received nothing. Then every commit would need a voter that may be unreachable.
async fn has_caught_up(raft: &Raft, id: u64) -> io::Result<()> {
    let started_at = Instant::now();
    let mut goal = None;
    loop {
        {
            let metrics = raft.metrics();
            let metrics = metrics.borrow_watched();
            let Some(matched) = &metrics.replication else {
                return Err(io::Error::new(io::ErrorKind::NotConnected, "this node is no longer the leader"));
            };
            let goal = *goal.get_or_insert(metrics.last_log_index);
            let matched = matched.get(&id).and_then(|matched| Some(matched.as_ref()?.index));
            if matched >= goal {
                return Ok(());
            }
        }
        if started_at.elapsed() > Duration::from_millis(CHANGE_MS) {
            let reason = format!("node {id} has not caught up in {} s: can this node reach it?", CHANGE_MS / 1_000);
            return Err(io::Error::new(io::ErrorKind::TimedOut, reason));
        }
        sleep(Duration::from_millis(10)).await;
    }
}

/// Commits a change. Waits for a change in progress, such as the first one of a new cluster.
async fn commit(raft: &Raft, change: Step) -> io::Result<()> {
    let started_at = Instant::now();
    loop {
        let done = match change.clone() {
            Step::Learn(id, voter) => raft.add_learner(id, voter, false).await,
            Step::Vote(change) => raft.change_membership(change, false).await,
        };
        let refused = match done {
            Ok(_) => return Ok(()),
            Err(refused) => refused,
        };
        let is_busy = matches!(
            &refused,
            RaftError::APIError(ClientWriteError::ChangeMembershipError(
                ChangeMembershipError::InProgress(_) | ChangeMembershipError::UncommittedLeaderLog(_)
            ))
        );
        if !is_busy || started_at.elapsed() > Duration::from_millis(IN_PROGRESS_MS) {
            return Err(io::Error::other(refused));
        }
        sleep(Duration::from_millis(10)).await;
    }
}

pub(crate) fn voters_of(replica: &Replica) -> BTreeSet<u64> {
    let metrics = replica.raft().metrics();
    let metrics = metrics.borrow_watched();
    metrics.membership_config.voter_ids().collect()
}

/// Voters and learners.
pub(crate) fn nodes_of(replica: &Replica) -> BTreeMap<u64, Voter> {
    let metrics = replica.raft().metrics();
    let metrics = metrics.borrow_watched();
    metrics.membership_config.nodes().map(|(id, voter)| (*id, voter.clone())).collect()
}

/// The id under which the node of this name votes, or will vote.
pub(crate) fn named(replica: &Replica, name: &str) -> Option<u64> {
    let metrics = replica.raft().metrics();
    let metrics = metrics.borrow_watched();
    named_in(metrics.membership_config.membership(), name)
}

/// A node that rejoined under a new id may have left its former id behind: as a learner that never became a voter,
/// or among the former voters of an unfinished change. No node answers under that id.
fn named_in(membership: &Membership<u64, Voter>, name: &str) -> Option<u64> {
    let has_name = |id: &u64| membership.get_node(id).is_some_and(|voter| voter.name == name);
    let newest_first = membership.get_joint_config().iter().rev();
    newest_first.flat_map(|voters| voters.iter().rev()).copied().find(has_name).or_else(|| {
        let mut learners: Vec<u64> = membership.non_write_voter_ids().filter(has_name).collect();
        learners.sort_unstable();
        learners.pop()
    })
}

/// Sends a request. A process with the same address but another id refuses it.
async fn is_alive(replica: &Replica, links: &Links, id: u64) -> bool {
    let Some(link) = links.to(id) else { return id == replica.id() };
    link.request(Kind::Status, &[], Duration::from_millis(ALIVE_MS)).await.is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fresh_id_keeps_its_node_number_and_differs_each_time() {
        let ids: BTreeSet<u64> = (0..100).map(|_| fresh_id(255).unwrap()).collect();
        assert_eq!(ids.len(), 100);
        assert!(ids.iter().all(|id| node_number(*id) == 255 && *id > 65_535 && *id < 1 << 53));
        assert_eq!(node_number(3), 3);
    }

    #[test]
    fn a_node_is_found_under_the_id_it_votes_with_and_not_under_one_it_left_behind() {
        let membership = |configs: &[&[u64]], learners: &[u64]| {
            let named = |id: u64| {
                let voter = Voter { name: format!("node{}", node_number(id)), ..Voter::default() };
                (id, voter)
            };
            let configs: Vec<BTreeSet<u64>> = configs.iter().map(|ids| ids.iter().copied().collect()).collect();
            let all = configs.iter().flatten().chain(learners).copied();
            Membership::new(configs.clone(), all.map(named).collect::<BTreeMap<u64, Voter>>()).unwrap()
        };
        let fresh = (7 << NODE_NUMBER_BITS) | 1;
        let former_learner = (3 << NODE_NUMBER_BITS) | 1;
        let found = |membership: Membership<u64, Voter>| named_in(&membership, "node1");
        assert_eq!(found(membership(&[&[1, 2, 3]], &[])), Some(1));
        assert_eq!(found(membership(&[&[1, 2, 3]], &[fresh])), Some(1), "it does not vote yet");
        assert_eq!(found(membership(&[&[2, 3, fresh]], &[former_learner, 1])), Some(fresh));
        assert_eq!(
            found(membership(&[&[1, 2, 3], &[2, 3, fresh]], &[])),
            Some(fresh),
            "on its way from one to the other"
        );
        assert_eq!(found(membership(&[&[1, 2, 3, fresh]], &[])), Some(fresh));
        assert_eq!(found(membership(&[&[2, 3]], &[former_learner, fresh])), Some(fresh));
        assert_eq!(found(membership(&[&[2, 3]], &[])), None);
    }
}
