//! Asks the links to follow phones whose sessions do not run here: during a takeover, and all the time if a link has
//! standby monitors. What a link does then is in `src/node/actor/link/phones`.
//!
//! Separate servers each get a standby monitor, because a call may arrive at any of them. In a cluster, a standby monitor is at another one than its session. So one monitor survives
//! the loss of a node or of a server. To change its server, a standby monitor is no longer renewed, and starts again
//! when it has stopped. So no phone needs a third monitor. If sessions of both nodes use a phone at the same server, they
//! first gather at one node, which leaves the other one with a standby monitor.
//!
//! A standby must not take the monitor that a user needs. So if a phone system reaches a limit of monitors at either
//! node, both end their standby monitors there. They do not try again, because each attempt could refuse a user.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_core::failover::server_choice::{Presence, Requester, Topology};
use lyncpin_protocol::id::SessionId;
use tokio::sync::mpsc;
use tracing::warn;

use super::following::{self, FollowRequest};
use super::lost_link;
use super::summaries::SharedSummaries;
use super::switchover::PHONES_PER_REQUEST_MAX;
use crate::actor::messages::{Follow, Phone, PhoneState, Purpose};
use crate::actor::node::Node;
use crate::actor::node::links::LinkEntry;
use crate::runtime;

/// Interval at which the subscriptions are repeated. A link keeps them three times as long.
pub(super) const RENEWAL: Duration = Duration::from_secs(3);
/// The phones are counted this long after a renewal, so that a few new sign-ins do not show in the status.
const COUNT_DELAY: Duration = Duration::from_millis(500);
/// The shortest interval between two reports of a limit to the other node.
const LIMIT_REPORT_GAP: Duration = Duration::from_millis(250);

/// Subscribes to these phones. `pending` is dropped when the phone systems have answered.
pub(super) fn follow<'a>(
    node: &Node,
    purpose: Purpose,
    phones: impl Iterator<Item = &'a Phone>,
    pending: Option<mpsc::Sender<!>>,
) {
    let mut by_link: Vec<Vec<_>> = node.links.iter().map(|_| Vec::new()).collect();
    for phone in phones {
        by_link[phone.link].push(phone.clone());
    }
    for (link, phones) in node.links.iter().zip(by_link) {
        let Some(mail) = link.table() else { continue };
        if !phones.is_empty() && (purpose != Purpose::Standby || link.has_standby_monitors()) {
            // Err: the link's mailbox is full. The next renewal tries again.
            let _ = mail.follow.try_send(Follow { purpose, phones, pending: pending.clone() });
        }
    }
}

/// The phone system has refused a monitor to this link because of a limit.
pub(crate) fn reach_limit(node: &Node, link: &LinkEntry) {
    end(node, link);
    if link.has_standby_ended() {
        node.links.limit_reached.notify_one();
    }
}

/// Ends the standby monitors at all servers of this link's phone system, which may share their licences.
pub(super) fn end(node: &Node, link: &LinkEntry) {
    for link in node.links.of_system(&link.system) {
        if link.end_standby() {
            warn!(link = %link.name, "standby monitors end: the phone system has reached a limit of monitors");
        }
    }
}

/// Follows the phone of each session of the other node, at the links that allow it.
pub(super) async fn follow_other_node(node: &Arc<Node>, summaries: &SharedSummaries) -> ! {
    tokio::select! {
        biased;
        never = renew_always(node, summaries) => never,
        never = report_limits(node) => never,
    }
}

/// The other node's standby may hold the last monitors without ever being refused one.
async fn report_limits(node: &Arc<Node>) -> ! {
    loop {
        node.links.limit_reached.notified().await;
        let ended = node.links.iter().filter(|link| link.has_standby_ended());
        let at_limit = ended.map(|link| link.name.clone()).collect();
        let request = FollowRequest { follow: Vec::new(), only_reports: true, at_limit };
        for other in node.peers.as_ref().map(|peers| peers.other_data_nodes()).unwrap_or_default() {
            // Err: the next refusal repeats the report.
            let _ = tokio::time::timeout(RENEWAL, following::send_request(node, &other, &request)).await;
        }
        tokio::time::sleep(LIMIT_REPORT_GAP).await;
    }
}

async fn renew_always(node: &Arc<Node>, summaries: &SharedSummaries) -> ! {
    loop {
        tokio::time::sleep(RENEWAL).await;
        let is_allowed = node.links.iter().any(|link| link.has_standby_monitors());
        let without_standby = if is_allowed && !node.is_draining() { renew(node, summaries).await } else { None };
        *node.links.without_standby.lock() = without_standby;
    }
}

/// Returns the number of phones that no other server serves for this node. `None`: no phone system has several.
async fn renew(node: &Arc<Node>, summaries: &SharedSummaries) -> Option<usize> {
    let (reading, summaries) = (node.clone(), summaries.clone());
    let mut round = runtime::run_blocking(move || {
        let mut summaries = summaries.lock();
        summaries.read_other_node(&reading);
        Round::begin(&reading, summaries.phones().cloned().collect())
    })
    .await;
    round.move_stopped(node).await;
    follow(node, Purpose::Standby, round.followed.iter(), None);

    node.links.spreading().next()?;
    gather(node, &round.to_gather).await;
    tokio::time::sleep(COUNT_DELAY).await;
    let states = states_of(node, &round.spread).await;
    let served = states.values().filter(|state| state.presence >= Presence::Served).count();
    Some(round.unspread + round.spread.len() - served)
}

/// Moves some of these sessions to the other node. Both nodes find the same phones, so only the second by name does it.
async fn gather(node: &Arc<Node>, sessions: &[SessionId]) {
    // A longer move would delay the next renewal.
    let Some(group) = sessions.chunks(PHONES_PER_REQUEST_MAX).next() else { return };
    if let Some(peers) = &node.peers
        && let Some(other) = lost_link::standby_node(node).await
        && other < peers.own_name()
    {
        lost_link::move_followed(node, &other, group).await;
    }
}

/// One renewal of the standby monitors.
#[derive(Default)]
struct Round {
    /// One for each session, at the link of its standby monitor.
    followed: Vec<Phone>,
    /// One for each phone whose standby monitor is at another server than its session. A phone that does not work at
    /// its session's server, such as an unplugged one, loses nothing by a restart. It counts neither here nor below.
    spread: Vec<Phone>,
    /// The phones for which that is still to come.
    unspread: usize,
    moving: Vec<Move>,
    /// Idle sessions of this node whose phones the other node uses at the same server.
    to_gather: Vec<SessionId>,
}

/// A phone whose standby monitor must change its link.
struct Move {
    /// Not empty.
    sessions: Vec<Phone>,
    from: usize,
    to: usize,
}

impl Round {
    /// `phones`: at the links of their sessions.
    fn begin(node: &Node, mut phones: Vec<Phone>) -> Self {
        // This groups the sessions of a phone, and lets the simulator repeat a run.
        phones.sort_unstable_by(|one, other| (one.hash, &one.session).cmp(&(other.hash, &other.session)));
        let mut round = Self::default();
        for sessions in phones.chunk_by(|one, other| one.hash == other.hash) {
            let Phone { link, hash, ref device, .. } = sessions[0];
            let system = node.links.system_of(node.links.at(link));
            if system.topology() == Topology::Separate {
                for server in &system.links {
                    round.follow_at(sessions, server.position);
                }
                continue;
            }
            if !node.links.is_spreading(node.links.at(link)) {
                round.follow_at(sessions, link);
                continue;
            }
            let monitor = system.last_link(device);
            let to = system
                .choose(device, Requester::Standby { session: link, monitor }, hash)
                .map_or(link, |to| to.position);
            match monitor {
                Some(from) if from != to => round.moving.push(Move { sessions: sessions.to_vec(), from, to }),
                _ => round.place(node, sessions, to),
            }
        }
        round
    }

    /// Moves the phones whose monitors at their former links have stopped.
    async fn move_stopped(&mut self, node: &Node) {
        let former = self.moving.iter().map(|moving| Phone { link: moving.from, ..moving.sessions[0].clone() });
        let former = Vec::from_iter(former);
        let states = states_of(node, &former).await;
        for Move { sessions, from, to } in std::mem::take(&mut self.moving) {
            let Some(state) = states.get(&sessions[0].hash) else {
                self.place(node, &sessions, to);
                continue;
            };
            if state.sessions.is_empty() {
                self.unspread += usize::from(!sessions[0].is_declined);
                continue;
            }
            // Sessions of this node keep that monitor running.
            self.place(node, &sessions, from);
            if from == sessions[0].link && !state.has_calls {
                self.to_gather.extend_from_slice(&state.sessions);
            }
        }
    }

    fn follow_at(&mut self, sessions: &[Phone], link: usize) {
        self.followed.extend(sessions.iter().map(|phone| Phone { link, ..phone.clone() }));
    }

    fn place(&mut self, node: &Node, sessions: &[Phone], link: usize) {
        node.links.system_of(node.links.at(link)).add_standby(&sessions[0].device, link);
        self.follow_at(sessions, link);
        if sessions[0].is_declined {
            return;
        }
        if link == sessions[0].link {
            self.unspread += 1;
        } else {
            self.spread.push(Phone { link, ..sessions[0].clone() });
        }
    }
}

/// The states of those phones that are in the tables of their links, by their hashes.
async fn states_of(node: &Node, phones: &[Phone]) -> HashMap<u64, PhoneState> {
    let mut found = HashMap::new();
    for (position, link) in node.links.iter().enumerate() {
        let of_link = Vec::from_iter(phones.iter().filter(|phone| phone.link == position));
        let devices = Vec::from_iter(of_link.iter().map(|phone| phone.device.clone()));
        let states = link.phone_states(devices).await;
        for (phone, state) in of_link.into_iter().zip(states) {
            if let Some(state) = state {
                found.insert(phone.hash, state);
            }
        }
    }
    found
}
