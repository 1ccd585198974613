//! Carries out the decisions of [`Statuses`] while this node is the chosen one.

use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use lyncpin_node::actor::node::Node;
use lyncpin_node::entra::Token;
use tokio::time::{interval, sleep};
use tracing::{debug, info};

use super::access::Access;
use super::graph::{GraphClient, Step, outcome_of};
use super::health::Health;
use super::machine::{Action, Batch, Outcome, Statuses};
use super::records::{self, ROSTER};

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
        let marks = records::stored_marks(store);
        let paused_until = records::stored_pause(store);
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
        let Err(error) = records::save_marks(&self.node.records, &batch).await else { return Some(batch) };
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
