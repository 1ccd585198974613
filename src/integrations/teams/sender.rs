//! Carries out the decisions of [`Statuses`] while this node is the chosen one, with its token and its records.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use lyncpin_cluster::backoff::Backoff;
use lyncpin_node::actor::node::Node;
use lyncpin_node::entra::Token;
use lyncpin_node::store::job::Roster;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::{Edit, EditError};
use lyncpin_node::store::{RecordBody, Records};
use lyncpin_protocol::id::Timestamp;
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;
use tokio::time::{Instant, interval, sleep, timeout_at};
use tracing::{debug, info};

use super::graph::{GraphClient, Step, outcome_of};
use super::health::Health;
use super::machine::{Action, Batch, Mark, ObjectId, Outcome, Statuses};

const BUSY_TICK: Duration = Duration::from_millis(50);
const IDLE_TICK: Duration = Duration::from_millis(250);
/// A user can leave a call without an event, such as when the phone gets another user.
const COMPARE_INTERVAL: Duration = Duration::from_secs(30);

struct Sender<'a> {
    client: &'a GraphClient,
    node: &'a Node,
    access: &'a Access,
    health: &'a Health,
}

/// `rate`: requests per second.
pub(super) async fn run(client: &GraphClient, node: &Node, access: &Access, health: &Health, rate: u32) {
    if node.records.store().catch_up().await.is_ok() {
        info!("this node now shows calls in Teams");
        Sender { client, node, access, health }.work(rate).await;
    }
}

impl Sender<'_> {
    async fn work(&self, rate: u32) {
        let Node { records: store, call_feed: feed, clock, .. } = self.node;
        let mut events = feed.subscribe();
        let mut reachability = feed.watch_reachability();
        let mut comparisons = interval(COMPARE_INTERVAL);
        let marks = stored_marks(store);
        let paused_until = stored_pause(store);
        let mut statuses = Statuses::resume(marks, paused_until, &feed.users_in_call(), rate, clock.now());
        let mut commits = FuturesUnordered::new();
        let mut requests = FuturesUnordered::new();
        while ROSTER.is_chosen(store) {
            if commits.is_empty() {
                commits.extend(statuses.unsaved().map(|batch| self.save(batch)));
            }
            while self.node.may_act()
                && let Some(token) = self.access.token()
                && let Some(request) = statuses.next_request(clock.now())
            {
                let user = statuses.user_of(&request.action);
                requests.push(async move { (self.send(&token, &request.action, &user).await, request) });
            }
            self.health.lag_ms.set(statuses.lag_ms(clock.now()));
            tokio::select! {
                Some((outcome, request)) = requests.next() => statuses.answered(request, outcome, clock.now()),
                Some(Some(batch)) = commits.next() => statuses.saved(batch, clock.now()),
                event = events.recv() => match event {
                    Ok(event) => {
                        for user in &event.call.users {
                            statuses.observe(user, feed.is_in_call(user), clock.now());
                        }
                    }
                    Err(_) => comparisons.reset_immediately(),
                },
                Ok(()) = reachability.changed() => comparisons.reset_immediately(),
                _ = comparisons.tick() => statuses.observe_all(&feed.users_in_call(), clock.now()),
                () = sleep(if statuses.is_idle() { IDLE_TICK } else { BUSY_TICK }) => {}
            }
        }
    }

    /// `None`: the batch may not be stored. The next one repeats it.
    async fn save(&self, batch: Batch) -> Option<Batch> {
        let Err(error) = save_marks(&self.node.records, &batch).await else { return Some(batch) };
        debug!(reason = %error, "changes for Teams wait for the store");
        sleep(IDLE_TICK).await;
        None
    }

    async fn send(&self, token: &Token, action: &Action, user: &str) -> Outcome {
        let step = if matches!(action, Action::Find(_)) { Step::Lookup } else { Step::Presence };
        let result = self.client.execute(token, action).await;
        if step == Step::Presence
            && let Err(error) = &result
            && error.status() == Some(403)
        {
            if self.health.note_forbidden(user, error, &self.node.counters) {
                self.access.renew();
            }
            return Outcome::Forbidden;
        }
        self.health.note(step, result.as_ref().err(), &self.node.counters);
        if matches!((action, &result), (Action::Set(_), Ok(Outcome::Done))) {
            self.health.note_allowed(user);
        }
        match &result {
            Ok(Outcome::NoAccount) => {
                info!(user, "Entra ID has no account with this address, so its calls are not shown in Teams");
                self.node.counters.count("teams", "no_account");
                self.health.note_account(user, false);
            }
            Ok(Outcome::Found(_)) => self.health.note_account(user, true),
            // A new token has the permissions that were granted since. And if this node has lost its route to
            // Microsoft, the sign-in fails, too, and the other node continues.
            Err(error) if error.status() == Some(401) || self.health.is_failing(step) => self.access.renew(),
            _ => {}
        }
        result.unwrap_or_else(|error| outcome_of(&error))
    }
}

// Keeps a valid token for Graph.

const BACKOFF: Backoff = Backoff { first_ms: 500, ceiling_ms: 60_000 };
const RETRY_AFTER_MS_MAX: u64 = 900_000;

#[derive(Default)]
pub(super) struct Access {
    token: RefCell<Option<Rc<Token>>>,
    renewal: Notify,
}

impl Access {
    pub fn token(&self) -> Option<Rc<Token>> {
        self.token.borrow().clone().filter(|token| Instant::now() < token.expires_at)
    }

    /// Signs in again before the token is due, as soon as the back-off allows.
    pub fn renew(&self) {
        self.renewal.notify_one();
    }

    pub async fn keep(&self, client: &GraphClient, node: &Node, health: &Health) -> ! {
        // Each is counted in a row.
        let mut failures = 0;
        let mut early_renewals = 0;
        loop {
            while !node.may_act() {
                sleep(BACKOFF.delay(1)).await;
            }
            let result = client.sign_in().await;
            health.note(Step::SignIn, result.as_ref().err(), &node.counters);
            failures = if result.is_ok() { 0 } else { failures + 1 };
            match result {
                Ok(token) => {
                    let renew_at = token.renew_at;
                    self.token.replace(Some(Rc::new(token)));
                    sleep(BACKOFF.delay(early_renewals)).await;
                    let is_early = timeout_at(renew_at, self.renewal.notified()).await.is_ok();
                    early_renewals = if is_early { early_renewals + 1 } else { 0 };
                }
                Err(error) => {
                    let retry_after_ms = error.retry_after_ms().unwrap_or_default().min(RETRY_AFTER_MS_MAX);
                    sleep(Duration::from_millis(BACKOFF.delay_ms(failures).max(retry_after_ms))).await;
                }
            }
        }
    }
}

// The records with which another node continues.

/// A seat for each node that can send.
pub(super) const ROSTER: Roster<{ RecordType::TeamsSeat as u8 }> = Roster { prefix: RecordType::TeamsSeat.prefix() };
/// The object id follows.
const MARKS: &str = RecordType::TeamsMark.prefix();
const PAUSE: &str = RecordType::TeamsPause.prefix();

impl RecordBody for Mark {
    const KIND: u8 = RecordType::TeamsMark as u8;
}

#[derive(PartialEq, Serialize, Deserialize)]
struct Pause {
    until: Timestamp,
}

impl RecordBody for Pause {
    const KIND: u8 = RecordType::TeamsPause as u8;
}

pub(super) fn stored_marks(records: &Records) -> Vec<(ObjectId, Mark)> {
    let all = records.load_all::<Mark>(MARKS).flatten();
    all.filter_map(|mark| Some((ObjectId::parse(mark.key.strip_prefix(MARKS)?)?, mark.value))).collect()
}

pub(super) fn stored_pause(records: &Records) -> Timestamp {
    records.load::<Pause>(PAUSE).ok().flatten().map(|pause| pause.value.until).unwrap_or_default()
}

pub(super) async fn save_marks(records: &Records, batch: &Batch) -> Result<(), EditError<!>> {
    if let Some(until) = batch.paused_until {
        records.edit::<Pause, !>(PAUSE, |_| Ok(Edit::Put(Pause { until }))).await?;
    }
    let marks: BTreeMap<Arc<str>, Option<&Mark>> =
        batch.marks.iter().map(|(id, mark)| (format!("{MARKS}{id}").into(), mark.as_ref())).collect();
    let keys: Vec<Arc<str>> = marks.keys().cloned().collect();
    records.edit_all(&keys, |key, _| Ok(marks[key].cloned().map_or(Edit::Remove, Edit::Put))).await
}
