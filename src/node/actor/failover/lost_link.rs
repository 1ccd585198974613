//! Keeps phones under control when one of several servers of a phone system is lost or silent.
//!
//! Each session uses the link to one server. If that link fails, the session gets no events, although another server could
//! report its phone. So each link has a task that moves the link's sessions away.
//! [`handover`](lyncpin_core::failover::handover) decides when.
//!
//! A new monitor takes a request for each phone, and calls stay hidden until it is answered. So an existing monitor is preferred:
//!
//! | the other node | the session |
//! |---|---|
//! | has a [`standby`](super::standby) monitor of the phone | moves to that node, and needs no request if the phone is idle |
//! | has none | moves to another link of this node, and starts a monitor there |
//!
//! No other server shows the calls of a separate server, so its loss needs further steps.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_core::failover::handover::Reachability;
use lyncpin_protocol::id::SessionId;
use tokio::time::{sleep, timeout};
use tracing::warn;

use super::following::{self, Answer, FollowRequest, Following};
use super::handover::{CHECK_INTERVAL, RETRY_DELAY, record_later};
use super::reports::{self, RESPONSE_TIMEOUT};
use super::switchover::{PHONES_PER_REQUEST_MAX, Switchover};
use crate::actor::messages::{QuerySessions, SessionNotice};
use crate::actor::node::Node;
use crate::actor::node::link_status::LinkCheck;
use crate::actor::node::links::LinkEntry;
use crate::actor::peer_request::{PeerRequest, call};
use crate::runtime::polls;

/// Sessions that change their link together. The requests of many more would overflow the new link's mailbox.
pub(super) const AT_ONCE: usize = 256;
/// The pause between two such groups, and between two checks while the sessions wait for their move.
pub(super) const SHORT_PAUSE: Duration = Duration::from_millis(40);
/// The same group after the loss of a separate server. The others monitor every phone already, and a session with a call
/// or a request does not wait for its turn. So the rest moves slowly enough to delay no call.
const IDLE_AT_ONCE: usize = 32;

/// Checks the link at intervals, and moves its sessions when it is lost. It does nothing if the system has only one server.
pub(crate) async fn run(node: &Arc<Node>, link: &LinkEntry) -> ! {
    if node.links.siblings(link).next().is_none() {
        std::future::pending::<!>().await;
    }
    loop {
        let now = node.clock.now();
        let reachability = link.observe(now);
        let siblings = Vec::from_iter(node.links.siblings(link).map(|sibling| sibling.observe(now)));
        let leave_after_ms = link.leave_after_ms();
        if reachability.needs_heartbeat(&siblings, leave_after_ms) {
            link.check_soon(LinkCheck::Probe);
        }
        if reachability.yields_to_any(&siblings, leave_after_ms) && node.may_act() {
            leave(node, link).await;
        }

        if !reachability.is_served() && !link.is_given_up() && node.links.has_alternative(link, u64::MAX) {
            sleep(SHORT_PAUSE).await;
        } else {
            polls::pause(CHECK_INTERVAL).await;
        }
    }
}

/// Moves the link's sessions to the other node where possible, and the rest to another link. Call it again while the link is lost.
async fn leave(node: &Arc<Node>, link: &LinkEntry) {
    // A silent link is closed first, so that no command reaches its server after the session has moved.
    link.check(LinkCheck::CloseIfSilent).await;
    if link.observe(node.clock.now()).is_served() {
        return;
    }
    link.give_up();
    if link.is_separate_server() {
        retry_or_fail_over(node, link).await;
    }

    let sessions = sessions_of(node, link).await;
    if sessions.is_empty() {
        if link.is_separate_server() {
            sleep(RETRY_DELAY).await;
        }
        return;
    }
    warn!(link = %link.name, sessions = sessions.len(), "the link is lost: its sessions move to another server");
    if link.spreads_standby()
        && let Some(successor) = standby_node(node).await
    {
        let switchover = move_followed(node, &successor, &sessions).await;
        record_later(node, switchover, &successor);
    }

    // Sessions that have moved to the other node have no route here any more.
    for group in sessions.chunks(if link.is_separate_server() { IDLE_AT_ONCE } else { AT_ONCE }) {
        for session in group.iter().filter_map(|id| node.routes.session(id)) {
            session.notify(SessionNotice::LeaveLink { link: link.name.as_str().into() });
        }
        sleep(SHORT_PAUSE).await;
    }
    sleep(RETRY_DELAY).await;
}

/// Returns the sessions that use this link, those with calls first.
async fn sessions_of(node: &Node, link: &LinkEntry) -> Vec<SessionId> {
    let Some(table) = link.table() else { return Vec::new() };
    let mut sessions = table.sessions.send(QuerySessions).await.unwrap_or_default();
    // The link also lists its own probes, which have no route.
    sessions.retain(|id| node.routes.session(id).is_some());
    sessions
}

/// The other node, if sessions can move there now.
pub(super) async fn standby_node(node: &Node) -> Option<String> {
    // A drain can last for minutes, and these sessions cannot wait for its end.
    if node.routes.switchover.try_lock().is_err() {
        return None;
    }
    let (name, _) = reports::of_others(node).await.into_iter().find(|(_, report)| report.takes_users)?;
    Some(name)
}

/// Moves the sessions whose phones have a standby monitor at `successor`, those with calls first. The others stay.
pub(super) async fn move_followed(node: &Arc<Node>, successor: &str, sessions: &[SessionId]) -> Switchover {
    let mut followed = Vec::new();
    let mut with_calls = BTreeSet::new();
    for group in sessions.chunks(PHONES_PER_REQUEST_MAX) {
        let request = FollowRequest::new(group.to_vec(), true);
        let Ok(Ok(answer)) = timeout(RESPONSE_TIMEOUT, following::send_request(node, successor, &request)).await else {
            break;
        };
        for (session, state) in request.follow.into_iter().zip(answer.phones.unwrap_or_default()) {
            if state == Following::Followed {
                followed.push(session);
            }
        }
        with_calls.extend(answer.with_calls);
    }

    // Only the successor knows which phones have begun to ring since the loss.
    let (urgent, idle) = followed.into_iter().partition(|session| with_calls.contains(session));
    let is_wanted = || node.may_act() && node.is_member(successor);
    let mut switchover = Switchover::new(node, successor);
    if switchover.move_at_once(|| urgent, &is_wanted).await {
        switchover.move_at_once(|| idle, &is_wanted).await;
    }
    switchover
}

// The loss of a server whose calls no other server shows, such as one of two Asterisks. Its phones return as soon as it
// runs again, so the back-off of its link begins again each second.
//
// | the other node | what happens |
// |---|---|
// | still reaches that server, and all that this node reaches | it gets the sessions of the phone system, and cannot be drained |
// | has lost it too | the server's calls no longer count as conversations, and end in the journals after [`GONE_AFTER_MS`] |

/// A server that is lost for this time has lost its calls. A site with a spare may not start it again for days.
const GONE_AFTER_MS: u64 = 30_000;

/// Must be repeated each second while the link is lost.
pub(super) async fn retry_or_fail_over(node: &Arc<Node>, lost: &LinkEntry) {
    lost.check_soon(LinkCheck::Retry);
    let (other, steady_links) = standby_with_links(node).await.unwrap_or_default();
    let is_reached = steady_links.contains(&lost.name);
    node.call_feed.other_node_reaches(&lost.name, is_reached);
    if !is_reached {
        let now = node.clock.now();
        if let Reachability::Lost { for_ms: for_ms @ GONE_AFTER_MS.. } = lost.observe(now) {
            node.call_feed.server_is_gone(&lost.name, &lost.system, for_ms);
        }
    } else if node.links.siblings(lost).all(|link| !link.is_up() || steady_links.contains(&link.name)) {
        let sessions = node.routes.ids_of(lost.system.as_deref());
        record_later(node, move_followed(node, &other, &sessions).await, &other);
    }
}

/// A separate server that the node `other` has lost, although this node reaches all that the other one does.
pub(super) async fn missed_by(node: &Node, other: &str) -> Option<String> {
    let separate =
        || node.links.iter().filter(|link| link.is_separate_server() && node.links.system_of(link).has_choice());
    separate().next()?;
    let Answer { steady_links, lost_links, .. } = request_links(node, other).await?;
    let missed = separate().find(|link| link.is_steady() && lost_links.contains(&link.name))?;
    let is_complete = node.links.siblings(missed).all(|link| link.is_up() || !steady_links.contains(&link.name));
    is_complete.then(|| missed.name.clone())
}

/// The name of the node that can take sessions now, and of its steady links.
async fn standby_with_links(node: &Node) -> Option<(String, Vec<String>)> {
    let other = standby_node(node).await?;
    let answer = request_links(node, &other).await?;
    Some((other, answer.steady_links))
}

async fn request_links(node: &Node, other: &str) -> Option<Answer> {
    let request = PeerRequest::Follow(FollowRequest::new(Vec::new(), true));
    call(node.peers.as_deref()?, other, &request, &[], RESPONSE_TIMEOUT).await.ok()
}
