//! Moves the sessions of a phone system that this node has lost to a node that reaches it.
//! [`handover`](lyncpin_core::failover::handover) decides, and a [`Switchover`] moves them.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_core::failover::handover::{Handover, System};
use tokio::sync::Notify;
use tokio::time::sleep;
use tracing::warn;

use super::switchover::Switchover;
use super::{lost_link, reports};
use crate::actor::node::Node;
use crate::actor::node::link_status::LinkCheck;
use crate::actor::tasks;
use crate::runtime::polls;

/// Interval between two checks of the links, and between two requests for reports.
pub(super) const CHECK_INTERVAL: Duration = Duration::from_millis(200);
/// Pause after the successor has refused sessions.
pub(super) const RETRY_DELAY: Duration = Duration::from_secs(1);

/// Runs until it is dropped, and can be restarted at any time. From this call on, the node is not ready without its
/// links.
pub fn run(node: Arc<Node>) -> impl Future<Output = !> {
    node.links.begin_handover(node.clock.now());
    async move {
        let reported = Notify::new();
        // Side by side: a long switchover must notice that its successor has lost the phone system, too.
        tokio::select! {
            biased;
            never = poll_reports(&node, &reported) => never,
            never = hand_over_always(&node, &reported) => never,
        }
    }
}

fn decide<T>(node: &Node, decide: impl FnOnce(&mut Handover) -> T) -> Option<T> {
    node.links.handover(node.clock.now(), decide)
}

async fn poll_reports(node: &Node, reported: &Notify) -> ! {
    loop {
        let requested_at = node.clock.now();
        let is_needed = decide(node, |handover| handover.needs_reports(requested_at)) == Some(true);
        let reports = if is_needed { reports::of_others(node).await } else { Vec::new() };
        let to_retry = decide(node, |handover| handover.set_reports(requested_at, reports));
        for system in to_retry.unwrap_or_default() {
            for link in node.links.of_system(&system) {
                link.check_soon(LinkCheck::Retry);
            }
        }
        if is_needed {
            reported.notify_one();
        }
        polls::pause(CHECK_INTERVAL).await;
    }
}

async fn hand_over_always(node: &Arc<Node>, reported: &Notify) -> ! {
    loop {
        reported.notified().await;
        for system in node.links.systems() {
            hand_over(node, system).await;
        }
    }
}

/// The node that should get the sessions of this phone system now. `None`: they stay, or this node has no lease.
fn current_successor(node: &Node, system: &System) -> Option<String> {
    let successor = decide(node, |handover| handover.successor(system).map(str::to_owned)).flatten()?;
    if !node.may_act() {
        return None;
    }
    Some(successor)
}

async fn hand_over(node: &Arc<Node>, system: &System) {
    let sessions = || node.routes.ids_of(system.as_deref());
    let Some(successor) = current_successor(node, system) else { return };
    if sessions().is_empty() {
        return;
    }
    warn!(
        system = name(system),
        heir = successor,
        "no CTI link reaches this phone system: its sessions are handed over"
    );

    // No command may reach the phone system after its session has moved.
    join_all(node.links.of_system(system).map(|link| link.check(LinkCheck::CloseIfSilent))).await;
    let is_wanted = || current_successor(node, system).as_ref() == Some(&successor);
    let mut switchover = Switchover::new(node, &successor);
    let are_all_accepted = switchover.move_at_once(sessions, &is_wanted).await;
    record_later(node, switchover, &successor);
    if !are_all_accepted {
        sleep(RETRY_DELAY).await;
    }
}

/// Records the result in the history when the moved phones are followed. Other sessions must not wait for that.
pub(super) fn record_later(node: &Arc<Node>, switchover: Switchover, successor: &str) {
    let Some(peers) = &node.peers else { return };
    let (node, from, to) = (node.clone(), peers.own_name(), successor.to_owned());
    tasks::spawn("result of a handover", async move {
        let all = switchover.finish().await;
        if all.moved > 0 {
            all.record(&node, from, &to);
        }
    });
}

/// Why this node must take users: another node would hand the sessions of a phone system over to it.
pub async fn needed_for(node: &Node) -> Option<String> {
    let others = reports::of_others(node).await;
    let local_report = reports::local_report(node);
    for (other, report) in &others {
        if let Some(system) = report.yielded_to(&local_report).next() {
            return Some(format!("{other} has no CTI link to the phone system \"{}\"", name(system)));
        }
        if let Some(link) = lost_link::missed_by(node, other).await {
            return Some(format!("{other} has lost the link {link}, whose calls no other link shows"));
        }
    }
    None
}

fn name(system: &System) -> &str {
    system.as_deref().unwrap_or("default")
}
