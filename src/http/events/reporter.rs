//! Polls the node while there are readers, and reports changes to the journal.
//!
//! Nodes, links and refusals are polled and compared. Changes of sessions come from the store's notices: it
//! would take too long to read a hundred thousand records to find the one that changed.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;
use std::time::Duration;

use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::{Notice, Records, Watch, Watched};
use tokio::time::{Instant, MissedTickBehavior, interval};

use super::journal::Journal;
use super::{Event, NodeEvent};
use crate::backend::Backend;
use crate::backend_slot::BackendSlot;
use crate::view::{ClusterView, LinkView, SeenNode, SessionView, TakeoverView};

/// Interval between two polls of nodes, links and refusals.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Changed sessions are collected for this time. One that changes ten times is reported once.
const GATHER: Duration = Duration::from_millis(200);
/// Polling continues for this time without a reader, because a reader may reconnect.
const LINGER: Duration = Duration::from_secs(60);
/// Minimum interval between two load events of a node.
const LOAD_EVERY: Duration = Duration::from_secs(1);
/// Sessions reported one by one at a time. If there are more, only their number is reported.
const SESSIONS_MAX: usize = 128;
/// Sessions whose last state is kept, as two numbers each.
const CACHED_MAX: usize = 100_000;
/// Prefix of the keys of session records.
const SESSIONS: &str = RecordType::Session.prefix();

pub struct Reporter {
    slot: Arc<BackendSlot>,
    journal: Arc<Journal>,
    last_reported: Reported,
    changed: Changed,
}

/// The state that was last reported.
#[derive(Default)]
struct Reported {
    nodes: BTreeMap<u64, NodeEvent>,
    leader: Option<(Option<String>, u64)>,
    pair: Option<Event>,
    loads: BTreeMap<String, (Event, Instant)>,
    links: BTreeMap<String, LinkView>,
    /// The time of the newest refusal, and the number of refusals at that time.
    refused: Option<(u64, usize)>,
    takeover: Option<TakeoverView>,
    sessions: HashMap<String, Digest>,
    is_first_poll: bool,
}

/// Hashes of a session without its calls, and of its calls.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Digest {
    rest: u64,
    calls: u64,
}

impl Digest {
    fn from_session(session: &SessionView) -> Self {
        let digest = |hash: &dyn Fn(&mut DefaultHasher)| {
            let mut hasher = DefaultHasher::new();
            hash(&mut hasher);
            hasher.finish()
        };
        let rest = SessionView { calls: Vec::new(), ..session.clone() };
        Self { rest: digest(&|hasher| rest.hash(hasher)), calls: digest(&|hasher| session.calls.hash(hasher)) }
    }
}

/// Sessions that have changed since the last report.
#[derive(Default)]
struct Changed {
    ids: BTreeSet<String>,
    /// Changes in addition to those.
    uncounted: u64,
}

impl Changed {
    fn note(&mut self, watched: Watched) {
        match watched {
            Watched::Notice(Notice::Put { key, .. } | Notice::Deleted { key, .. } | Notice::Taken { key, .. }) => {
                let Some(id) = key.strip_prefix(SESSIONS) else { return };
                if self.ids.contains(id) {
                } else if self.ids.len() < SESSIONS_MAX {
                    self.ids.insert(id.to_owned());
                } else {
                    self.uncounted += 1;
                }
            }
            Watched::Notice(Notice::Fenced { moved, .. }) => self.uncounted += moved,
            Watched::Notice(Notice::Joined { inherited, .. }) => self.uncounted += inherited,
            Watched::Notice(Notice::Replaced) => self.uncounted += 1,
            Watched::Notice(Notice::Raised { .. }) => {}
            Watched::Missed(missed) => self.uncounted += missed,
        }
    }
}

/// Changes applied to the records from now on. `None`: this machine shows no sessions.
fn watch_records(backend: &dyn Backend) -> Option<Watch> {
    Some(backend.feature::<Records>().ok()?.store().watch().only(|notice| notice.concerns(SESSIONS)))
}

async fn next(watch: &mut Option<Watch>) -> Watched {
    if let Some(following) = watch {
        match following.next().await {
            Some(watched) => return watched,
            // The store is closed: the node is stopping.
            None => *watch = None,
        }
    }
    std::future::pending().await
}

impl Reporter {
    pub fn new(slot: Arc<BackendSlot>, journal: Arc<Journal>) -> Self {
        Self { slot, journal, last_reported: Reported::default(), changed: Changed::default() }
    }

    /// Never returns. Drop the future to stop it.
    pub async fn run(mut self) {
        loop {
            self.journal.until_read().await;
            // Readers get the current state from the API. Only changes are reported.
            self.last_reported = Reported { is_first_poll: true, ..Reported::default() };
            self.changed = Changed::default();
            self.follow().await;
            self.journal.forget();
        }
    }

    /// Runs until there has been no reader for [`LINGER`].
    async fn follow(&mut self) {
        let mut watched_backend = Arc::downgrade(&self.slot.backend());
        let mut watch = watch_records(&*self.slot.backend());
        let mut poll = interval(POLL_INTERVAL);
        poll.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut gather = interval(GATHER);
        gather.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut read_last = Instant::now();
        loop {
            tokio::select! {
                watched = next(&mut watch) => self.changed.note(watched),
                _ = gather.tick() => self.publish_sessions(),
                _ = poll.tick() => {
                    // A node that has started, or has changed its mode, has other records now.
                    let backend = self.slot.backend();
                    if !watched_backend.ptr_eq(&Arc::downgrade(&backend)) {
                        watched_backend = Arc::downgrade(&backend);
                        watch = watch_records(&*backend);
                        self.changed.note(Watched::Notice(Notice::Replaced));
                    }
                    if self.journal.is_read() {
                        read_last = Instant::now();
                    } else if read_last.elapsed() > LINGER {
                        return;
                    }
                    self.poll().await;
                    self.last_reported.is_first_poll = false;
                }
            }
        }
    }

    fn publish_sessions(&mut self) {
        let Changed { ids, uncounted } = std::mem::take(&mut self.changed);
        if uncounted > 0 {
            self.last_reported.sessions.clear();
            return self.journal.publish(&Event::Sessions { changed: uncounted + ids.len() as u64 });
        }
        for id in ids {
            let Some(session) = self.slot.backend().session(&id) else {
                self.last_reported.sessions.remove(&id);
                self.journal.publish(&Event::SessionEnded { id });
                continue;
            };
            if self.last_reported.sessions.len() >= CACHED_MAX {
                self.last_reported.sessions.clear();
            }
            let now = Digest::from_session(&session);
            match self.last_reported.sessions.insert(id.clone(), now) {
                Some(was) if was == now => {}
                Some(was) if was.rest == now.rest => {
                    let SessionView { id, user, calls, .. } = session;
                    self.journal.publish(&Event::Calls { id, user, calls });
                }
                _ => self.journal.publish(&Event::Session { session }),
            }
        }
    }

    async fn poll(&mut self) {
        let local_view = self.slot.backend().node();
        match self.slot.backend().cluster().await {
            Some(cluster) => self.poll_cluster(&cluster),
            None => {
                let alone = SeenNode {
                    id: 0,
                    name: local_view.name.clone(),
                    role: "data".into(),
                    address: String::new(),
                    lag: None,
                    status: Some(local_view.clone()),
                };
                self.poll_node(&alone);
            }
        }
        for link in self.slot.backend().links().await {
            let plain = plain(&link);
            let was = self.last_reported.links.insert(link.name.clone(), plain.clone());
            if was.as_ref() != Some(&plain) {
                self.publish(Event::Link { node: local_view.name.clone(), link });
            }
        }
        self.poll_refusals();
    }

    fn publish(&self, event: Event) {
        if !self.last_reported.is_first_poll {
            self.journal.publish(&event);
        }
    }

    fn poll_cluster(&mut self, cluster: &ClusterView) {
        for node in &cluster.nodes {
            self.poll_node(node);
        }
        let status = cluster.nodes.iter().filter_map(|node| node.status.as_ref()?.voter.as_ref());
        let term = status.map(|voter| voter.term).max().unwrap_or_default();
        let name_of = |id: u64| cluster.nodes.iter().find(|node| node.id == id).map(|node| node.name.clone());
        let leader = (cluster.leader.and_then(name_of), term);
        if self.last_reported.leader.as_ref() != Some(&leader) {
            self.last_reported.leader = Some(leader.clone());
            self.publish(Event::Leader { leader: leader.0, term });
        }
        let pair = Event::Pair {
            spare_failures: cluster.spare_failures,
            ready_for_switchover: cluster.ready_for_switchover.clone(),
            ready_for_upgrade: cluster.ready_for_upgrade.clone(),
        };
        if self.last_reported.pair.as_ref() != Some(&pair) {
            self.last_reported.pair = Some(pair.clone());
            self.publish(pair);
        }
    }

    fn poll_node(&mut self, node: &SeenNode) {
        let service = node.status.as_ref().and_then(|status| status.service.as_ref());
        let now = NodeEvent {
            node: node.name.clone(),
            role: node.role.clone(),
            is_answering: node.status.is_some(),
            version: node.status.as_ref().map(|status| status.version.clone()),
            may_act: node.status.as_ref().and_then(|status| Some(status.voter.as_ref()?.may_act)),
            is_ready: service.map(|service| service.is_ready),
            not_ready: service.map(|service| service.not_ready.clone()).unwrap_or_default(),
            is_draining: service.is_some_and(|service| service.is_draining),
        };
        if self.last_reported.nodes.get(&node.id) != Some(&now) {
            self.last_reported.nodes.insert(node.id, now.clone());
            self.publish(Event::Node(now));
        }
        let Some(service) = service else { return };
        let sessions = service.sessions;
        let calls = service.calls;
        let flows = service.flows;
        let load = Event::Load { node: node.name.clone(), sessions, calls, flows };
        let reported = self.last_reported.loads.get(&node.name);
        if reported.is_none_or(|(reported, at)| *reported != load && at.elapsed() >= LOAD_EVERY) {
            self.last_reported.loads.insert(node.name.clone(), (load.clone(), Instant::now()));
            self.publish(load);
        }
        let newest = self.last_reported.takeover.as_ref().map(|takeover| takeover.at_ms);
        if let Some(takeover) = &service.last_takeover
            && newest.is_none_or(|at_ms| takeover.at_ms > at_ms)
        {
            self.last_reported.takeover = Some(takeover.clone());
            self.publish(Event::Takeover { takeover: takeover.clone() });
        }
    }

    fn poll_refusals(&mut self) {
        let refusals = self.slot.backend().refusals();
        let (at_ms, count) = self.last_reported.refused.unwrap_or_default();
        let of_then = refusals.iter().filter(|refusal| refusal.at_ms == at_ms).count();
        let later = refusals.iter().filter(|refusal| refusal.at_ms > at_ms).count();
        // Newest first: of the refusals with the same time, the unreported ones come first.
        let new = later + of_then.saturating_sub(count);
        for refusal in refusals.iter().take(new).rev() {
            self.publish(Event::Refusal { refusal: refusal.clone() });
        }
        if let Some(newest) = refusals.first() {
            let same = refusals.iter().filter(|refusal| refusal.at_ms == newest.at_ms).count();
            self.last_reported.refused = Some((newest.at_ms, same));
        }
    }
}

/// Removes the values that change all the time.
fn plain(link: &LinkView) -> LinkView {
    LinkView {
        next_try_in_ms: None,
        sessions: 0,
        monitors: 0,
        recovering: 0,
        outstanding: 0,
        heartbeat_rtt_ms: None,
        unreadable: None,
        ..link.clone()
    }
}
