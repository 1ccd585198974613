//! Starts the sessions and trunk calls that this node owns and does not run: inherited from a failed node, or stopped
//! while there was no quorum. Young calls start first, then all with open work. The sessions of people who are idle or
//! simply talk can wait: the links [follow](super::standby) their phones, and a change starts such a session at once.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::future::{join, join_all};
use futures_util::stream::FuturesUnordered;
use lyncpin_core::failover::server_choice::Requester;
use lyncpin_core::session::input::Retire;
use lyncpin_protocol::id::{CALL_PREFIX, SessionId};
use tokio::time::Instant;
use tracing::{info, warn};

use super::standby;
use super::summaries::{Outline, SharedSummaries, Summaries, Summary};
use super::switchover::STALLED_AFTER;
use crate::actor::messages::{Lease, Phone, Purpose, SessionNotice};
use crate::actor::node::Node;
use crate::actor::node::call_service::{CallReader, CallStage};
use crate::actor::node::takeovers::{Lost, Takeover};
use crate::actor::{record, router};
use crate::runtime::{self, polls};
use crate::stall_timer::StallTimer;
use crate::store::{Incarnation, Notice, Peers, Records, Watch, Watched};

/// Sessions that start together. The next ones follow when these are served. So a session that starts at once,
/// because its user has sent a request, never waits behind more than these.
const AT_ONCE: usize = 16;
/// Time-out for one group of [`AT_ONCE`] sessions. A session that cannot be served, or a busy machine, must not
/// delay the next group.
const GROUP_TIMEOUT: Duration = Duration::from_millis(50);
/// Sessions that can wait leave the processor to the links' tables of phones for this long at most.
const FOLLOW_TIMEOUT: Duration = Duration::from_secs(10);
/// After this time a session counts as unable to start. The log already contains the reason.
const START_TIMEOUT: Duration = Duration::from_secs(30);
/// A takeover is recorded after this time, even if a link that keeps failing has never monitored all phones.
const MONITORS_TIMEOUT: Duration = Duration::from_secs(1_800);
const MONITORS_POLL: Duration = Duration::from_millis(20);
/// Interval between two checks of the lease, unless it is certain to last until the next [`RARE_LEASE_CHECK`].
const LEASE_CHECK_MS: u64 = 20;
const RARE_LEASE_CHECK: Duration = Duration::from_millis(100);

/// Why [`run`] has returned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stopped {
    /// The other node has taken the sessions over: the process must exit.
    Fenced,
    StoreClosed,
}

/// Handles the cluster's decisions about this node's sessions, and starts those that it inherits. Can be restarted at
/// any time, together with [`take_over_soon`]. `notices` may begin before this node has joined.
pub async fn run(node: &Arc<Node>, peers: &dyn Peers, notices: Watch) -> Stopped {
    let summaries = SharedSummaries::default();
    let notices = notices.only(|notice| !matches!(notice, Notice::Put { .. }));
    // Every choice in this file is biased, so that the simulator can repeat a run.
    tokio::select! {
        biased;
        never = take_over_always(node, peers, &summaries) => match never {},
        stopped = follow_cluster(node, peers, notices) => stopped,
        never = standby::follow_other_node(node, &summaries) => match never {},
    }
}

/// Requests the start of every session that this node owns and no actor serves. Returns at once: the caller
/// must handle the cluster's next notice, and a user's request must not wait for the sessions before it.
pub fn take_over_soon(node: &Node) {
    node.takeovers.request();
}

/// Starts sessions whenever [`take_over_soon`] requests it, one run at a time. Parallel runs would start too many
/// sessions together and count each session twice.
async fn take_over_always(node: &Arc<Node>, peers: &dyn Peers, summaries: &SharedSummaries) -> ! {
    let mut served = FuturesUnordered::new();
    loop {
        tokio::select! {
            biased;
            Some(()) = served.next() => {}
            () = node.takeovers.requested() => {
                let lost_nodes = node.takeovers.take_lost();
                let unserved: Arc<[SessionId]> = take_over_with(node, summaries.clone()).await.into();
                for lost in lost_nodes {
                    served.push(record_when_served(node, peers, lost, unserved.clone()));
                }
            }
        }
    }
}

/// Returns the sessions that it has started.
pub async fn take_over(node: &Arc<Node>) -> Vec<SessionId> {
    take_over_with(node, SharedSummaries::default()).await
}

async fn take_over_with(node: &Arc<Node>, summaries: SharedSummaries) -> Vec<SessionId> {
    let _in_progress = node.takeovers.in_progress.lock().await;
    let started_at = Instant::now();
    let unserved = tokio::select! {
        biased;
        never = start_woken(node) => match never {},
        started = start_in_turn(node, summaries) => started,
    };

    let took = started_at.elapsed();
    let sessions = unserved.iter().filter(|id| id.call().is_none()).count();
    if sessions > 0 {
        info!(sessions, took_ms = took.as_millis(), "sessions taken over");
        node.counters.add("session", "taken_over", sessions as u64);
    }
    if unserved.len() > sessions {
        info!(calls = unserved.len() - sessions, "calls of the trunk taken over");
    }
    unserved
}

/// Starts the sessions whose calls have changed, ahead of their turn.
async fn start_woken(node: &Arc<Node>) -> ! {
    loop {
        let mut woken = node.takeovers.woken(AT_ONCE, |id| is_own(node, id)).await;
        woken.retain(|id| is_unserved(node, id));
        start_all(node, &woken).await;
    }
}

/// Returns the sessions that it has started.
async fn start_in_turn(node: &Arc<Node>, summaries: SharedSummaries) -> Vec<SessionId> {
    // On another thread, because this one also serves requests of users.
    let scanning = node.clone();
    let Unserved { urgent, phones, last } = runtime::run_blocking(move || find_unserved(&scanning, &summaries)).await;

    let starting = async {
        join(start_all(node, &urgent), start_by_link(node, &phones)).await;
        start_all(node, &last).await;
    };
    tokio::select! {
        biased;
        () = starting => {}
        never = keep_following(node, &phones) => match never {},
    }
    urgent.into_iter().chain(phones.into_iter().map(|phone| phone.session)).chain(last).collect()
}

fn find_unserved(node: &Node, summaries: &SharedSummaries) -> Unserved {
    let calls = node.trunk().map(|trunk| trunk.record_reader());
    let is_served = |id: &SessionId| node.routes_of(id).is_served(id);
    let mut found =
        unserved(&node.records, &mut summaries.lock(), calls, is_served, |id, outline| outline.phone(node, id));
    for phone in &mut found.phones {
        let system = node.links.system_of(node.links.at(phone.link));
        if let Some(link) = system.choose(&phone.device, Requester::Resumed(phone.link), phone.hash) {
            phone.link = link.position;
        }
    }
    found
}

/// Works on all links side by side, because a slow phone system must not delay the sessions of another one.
async fn start_by_link(node: &Arc<Node>, phones: &[Phone]) {
    let mut starting = Vec::new();
    for (at, _) in node.links.iter().enumerate() {
        let of_link = phones.iter().filter(|phone| phone.link == at).collect();
        starting.push(start_when_followed(node, of_link));
    }
    join_all(starting).await;
}

/// Starts the sessions of one link when it follows their phones, or after [`FOLLOW_TIMEOUT`].
async fn start_when_followed(node: &Arc<Node>, phones: Vec<&Phone>) {
    let (pending, mut answered) = tokio::sync::mpsc::channel(1);
    standby::follow(node, Purpose::Takeover, phones.iter().copied(), Some(pending));
    let _ = tokio::time::timeout(FOLLOW_TIMEOUT, answered.recv()).await;
    start_all(node, &Vec::from_iter(phones.iter().map(|phone| phone.session.clone()))).await;
}

/// Renews the subscriptions of the sessions that have not started yet.
async fn keep_following(node: &Arc<Node>, phones: &[Phone]) -> ! {
    tokio::time::sleep(standby::RENEWAL).await;
    let mut phones = phones.to_vec();
    loop {
        let node = node.clone();
        phones = runtime::run_blocking(move || {
            phones.retain(|phone| is_unserved(&node, &phone.session));
            standby::follow(&node, Purpose::Takeover, phones.iter(), None);
            phones
        })
        .await;
        tokio::time::sleep(standby::RENEWAL).await;
    }
}

async fn start_all(node: &Arc<Node>, ids: &[SessionId]) {
    for group in ids.chunks(AT_ONCE) {
        for id in group {
            // Meanwhile a request or a call may have started the session, and a drain may have moved it.
            if is_unserved(node, id) {
                router::start(node, id);
            }
        }
        until_served(node, group, GROUP_TIMEOUT).await;
    }
}

fn is_own(node: &Node, id: &SessionId) -> bool {
    node.records.owner_of(&record::key(id)) == Some(node.records.incarnation())
}

fn is_unserved(node: &Node, id: &SessionId) -> bool {
    is_own(node, id) && !node.routes_of(id).is_served(id)
}

/// Records how long the users of a failed node were without service, or their phones without a monitor.
async fn record_when_served(node: &Node, peers: &dyn Peers, lost: Lost, unserved: Arc<[SessionId]>) {
    until_served(node, &unserved, START_TIMEOUT).await;
    let monitored_at = until_monitored(node).await;
    node.record_takeover(Takeover {
        at: node.clock.now(),
        is_planned: false,
        from: lost.name,
        to: peers.own_name(),
        moved: lost.moved,
        stayed: 0,
        gap: monitored_at.duration_since(lost.last_contact),
    });
}

/// Waits while the links catch up with their phones. Returns the last time at which one was not monitored.
async fn until_monitored(node: &Node) -> Instant {
    let started_at = Instant::now();
    let mut stall_timer = StallTimer::begin();
    let mut unmonitored_at = started_at;
    while stall_timer.stalled_for() < STALLED_AFTER && started_at.elapsed() < MONITORS_TIMEOUT {
        // The sleep comes first, because a session that has just started has not asked its link yet.
        tokio::time::sleep(MONITORS_POLL).await;
        match node.links.unmonitored_phones() {
            0 => break,
            left => stall_timer.observe(left),
        }
        unmonitored_at = Instant::now();
    }
    unmonitored_at
}

/// Sessions and calls that this node owns and no actor serves, in the order in which they start.
#[derive(Default)]
struct Unserved {
    urgent: Vec<SessionId>,
    /// Of the sessions that can wait, first those with a call.
    phones: Vec<Phone>,
    /// Sessions without a monitor, and calls that have ended.
    last: Vec<SessionId>,
}

/// `calls`: `None` at a node without a trunk, which leaves the calls to the other one.
fn unserved(
    records: &Records,
    summaries: &mut Summaries,
    calls: Option<CallReader>,
    is_served: impl Fn(&SessionId) -> bool,
    phone_of: impl Fn(&SessionId, &Outline) -> Option<Phone>,
) -> Unserved {
    let mut unserved = Unserved::default();
    let mut young = Vec::new();
    for stored in [CALL_PREFIX, record::PREFIX].into_iter().flat_map(|prefix| records.store().scan(prefix)) {
        // Decoding takes most of the time. After a start or a short loss of the lease, few records need it.
        if stored.owner != records.incarnation() {
            continue;
        }
        let Some(id) = record::id_of(&stored.key) else { continue };
        if is_served(&id) {
            continue;
        }

        let summary = if id.call().is_none() {
            summaries.take(&stored, |outline| phone_of(&id, outline))
        } else {
            let Some(calls) = calls else { continue };
            match (calls.stage)(&stored) {
                Ok(CallStage::Young) => {
                    young.push(id);
                    continue;
                }
                Ok(stage) => Ok(Summary { can_wait: stage == CallStage::Ended, phone: None }),
                Err(error) => Err(error),
            }
        };
        match summary {
            Ok(Summary { can_wait: false, .. }) => unserved.urgent.push(id),
            Ok(Summary { phone: Some(phone), .. }) => unserved.phones.push(phone),
            Ok(_) => unserved.last.push(id),
            Err(error) => {
                warn!(key = %error.key, reason = %error, "a session or call cannot be read and is not served")
            }
        }
    }

    unserved.phones.sort_by_key(|phone| phone.call.is_none());
    young.append(&mut unserved.urgent);
    Unserved { urgent: young, ..unserved }
}

/// Waits until each of these sessions runs here, or belongs to another node.
async fn until_served(node: &Node, ids: &[SessionId], within: Duration) {
    let started_at = Instant::now();
    for id in ids {
        let is_served_or_gone = || node.routes_of(id).session(id).is_some() || !is_own(node, id);
        if !node.routes.until(within.saturating_sub(started_at.elapsed()), is_served_or_gone).await {
            return;
        }
    }
}

/// Handles the store's notices and the changes of the lease.
async fn follow_cluster(node: &Arc<Node>, peers: &dyn Peers, mut notices: Watch) -> Stopped {
    let this_node = node.records.incarnation();
    let name = peers.own_name();
    let store = node.records.store();
    let is_member = || store.members().iter().any(|member| member.incarnation == this_node);
    if !is_member() {
        return Stopped::Fenced;
    }

    // A fenced node is no longer a member when the notice arrives, so names are kept here.
    let mut names: BTreeMap<Incarnation, Arc<str>> =
        store.members().into_iter().map(|member| (member.incarnation, member.node)).collect();
    for flow in node.far_flows.keep_only(|name| names.values().any(|member| **member == *name), &node.flows) {
        router::flow_closed(node, flow, true);
    }

    let mut lease_check = tokio::time::interval(Duration::from_millis(LEASE_CHECK_MS));
    let mut had_lease = None;
    loop {
        #[cfg(feature = "mutants")]
        planted::panic_if_planted();
        let watched = tokio::select! {
            biased;
            _ = lease_check.tick() => {
                check_lease(node, &mut had_lease);
                let later = polls::next(RARE_LEASE_CHECK);
                if had_lease == Some(true) && later < Instant::now() + peers.lease_remaining() {
                    lease_check.reset_at(later);
                }
                continue;
            }
            watched = notices.next() => watched,
        };

        match watched {
            None => return Stopped::StoreClosed,
            Some(Watched::Notice(notice)) if notice.ends(this_node, &name) => return Stopped::Fenced,
            Some(Watched::Notice(Notice::Fenced { incarnation, successor, moved })) => {
                router::moved_all(node);
                if successor == this_node {
                    let name = names.remove(&incarnation).map(|name| name.to_string());
                    let last_contact = peers.last_contact(incarnation).unwrap_or_else(Instant::now);
                    inherit(node, Lost { name, last_contact, moved: moved as usize });
                }
            }
            Some(Watched::Notice(Notice::Replaced) | Watched::Missed(_)) if !is_member() => return Stopped::Fenced,
            Some(Watched::Notice(Notice::Replaced) | Watched::Missed(_)) => {
                router::moved_all(node);
                take_over_soon(node);
            }
            Some(Watched::Notice(Notice::Taken { key, .. } | Notice::Deleted { key, .. })) => record_moved(node, &key),
            Some(Watched::Notice(Notice::Joined { node, incarnation, .. })) => {
                names.retain(|_, name| *name != node);
                names.insert(incarnation, node);
            }
            Some(_) => {}
        }
    }
}

/// The record with this key has a new owner, or was deleted.
fn record_moved(node: &Arc<Node>, key: &str) {
    let Some(id) = record::id_of(key) else { return };
    // A node that rejoins removes the records of the sessions that its own supersede.
    if let Some(session) = node.routes.session(&id)
        && node.records.owner_of(key).is_none()
    {
        session.notify(SessionNotice::End(Retire::Superseded));
    }
    router::moved(node, &id);
}

/// This node is the successor of a fenced one.
fn inherit(node: &Node, lost: Lost) {
    if let Some(name) = &lost.name {
        for flow in node.far_flows.lost(name, &node.flows) {
            router::flow_closed(node, flow, true);
        }
    }
    if lost.moved > 0 {
        node.counters.count("takeover", "begun");
        node.takeovers.add_lost(lost);
        take_over_soon(node);
    }
}

/// Notifies the links if the lease was gained or lost since the last check.
fn check_lease(node: &Node, had_lease: &mut Option<bool>) {
    let has_lease = node.may_act();
    node.takeovers.outages.lock().observe(has_lease, node.clock.now());
    let before = had_lease.replace(has_lease);
    if before == Some(has_lease) {
        return;
    }
    for link in node.links.iter().filter_map(|entry| entry.mail()) {
        link.lease.do_send(if has_lease { Lease::Found } else { Lease::Over });
    }

    // A lease at the first check is the normal start, and no change to report.
    if has_lease && before.is_none() {
        return;
    }
    node.counters.count("quorum", if has_lease { "found" } else { "lost" });
    node.record_quorum(has_lease);
    if has_lease {
        info!("the quorum is back");
        // Sessions whose commit failed have stopped. Their records are intact.
        take_over_soon(node);
    } else {
        warn!("no quorum: this node does not act, and answers SIP with 503");
    }
}

/// Panics on purpose, to test that the task is restarted.
#[cfg(feature = "mutants")]
pub mod planted {
    use std::cell::Cell;

    thread_local! {
        /// Number of panics still to come on this thread.
        pub static PANICS: Cell<u32> = const { Cell::new(0) };
    }

    pub(super) fn panic_if_planted() {
        let left = PANICS.get();
        PANICS.set(left.saturating_sub(1));
        assert!(left == 0, "planted");
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_core::session::call::Call;
    use lyncpin_protocol::csta::LocalState;
    use serde_json::json;

    use super::*;
    use crate::actor::failover::summaries::tests::PartialRecord;
    use crate::store::{Claims, MemoryStore};

    #[tokio::test]
    async fn sessions_with_open_work_are_taken_over_first_and_then_those_with_a_call() {
        let [ringing, talking] = [LocalState::Alerting, LocalState::Connected].map(Call::new);
        let records = Records::join(Arc::new(MemoryStore::new()), "a").await.unwrap();
        for (id, calls, pending_commands, waiting) in [
            ("1", json!({}), json!([]), json!([])),
            ("2", json!({ "c1": ringing }), json!([]), json!([])),
            ("3", json!({ "c1": talking }), json!([]), json!([])),
            ("4", json!({}), json!([{}]), json!([])),
            ("5", json!({}), json!([]), json!([{}])),
            ("6", json!({ "c1": talking, "c2": talking }), json!([]), json!([])),
            ("served", json!({ "c2": ringing }), json!([]), json!([])),
        ] {
            let body = PartialRecord::new(calls, pending_commands, waiting);
            records.commit(&record::key(&SessionId::new(id)), 0, Claims::default(), &body).await.unwrap();
        }
        let is_served = |id: &SessionId| id.as_str() == "served";
        let phone_of = |id: &SessionId, outline: &Outline| Some(outline.phone_at(0, id, "5101".into()));
        let Unserved { urgent, phones, .. } = unserved(&records, &mut Summaries::default(), None, is_served, phone_of);
        assert_eq!(urgent, ["2", "4", "5", "6"].map(SessionId::new));
        let waiting = Vec::from_iter(phones.iter().map(|phone| (phone.session.as_str(), phone.call.as_deref())));
        assert_eq!(waiting, [("3", Some("77")), ("1", None)]);
    }
}
