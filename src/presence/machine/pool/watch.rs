//! People who are only watched: one subscription for all of them, and one more for each other pool that they are at home
//! in (MS-PRES 3.4).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::Message;

use super::answer::Disposition;
use super::connection::{Connection, Owner, RequestKind, Timer};
use super::io::PoolEvent;
use super::person::Person;
use super::series::{Series, add_notification_extensions, expires_s};
use crate::document::{
    BATCH_TYPE, Batch, BatchAction, CATEGORIES_TYPE, Categories, Notification, PRESENCE, RELATED_TYPE, RLMI_TYPE,
    SubscriptionResult,
};
use crate::machine::LyncPresence;

/// Maximum number of people in one subscription.
const PEOPLE_MAX: usize = 1_000;
/// People added or removed with one request. It bounds the size of the answer.
const ADDED_MAX: usize = 100;
const RETRY_MS: u64 = 4_000;
/// Pause for a person whose part of the subscription the pool has ended.
const TERMINATED_MS: u64 = 10_000;
const REFUSED_MS: u64 = 3_600_000;
const SUBSCRIPTION_S: u64 = 3_600;
/// The person cannot be seen.
const OFFLINE: u32 = 18_500;

#[derive(Default)]
pub(super) struct Watch {
    people: BTreeMap<Arc<str>, Watched>,
    subscriptions: BTreeMap<Arc<str>, Subscription>,
}

struct Watched {
    sip: Arc<str>,
    /// Where the subscription is: our own address, a pool's, or the person's.
    at: Arc<str>,
    membership: Membership,
    reported: Option<LyncPresence>,
}

/// ```text
///  New ─▶ Asked ─▶ Active ─▶ Leaving ─▶ gone
///   ▲       │         │
///   └───────┴─────────┘ the subscription failed, or is elsewhere
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Membership {
    New,
    Requested,
    Active,
    Leaving,
}

#[derive(Default)]
struct Subscription {
    series: Option<Series>,
    /// One request at a time.
    is_open: bool,
    refresh_at: Option<Timestamp>,
    /// After trouble: no request until then.
    retry_at: Option<Timestamp>,
}

impl Watch {
    pub fn is_empty(&self) -> bool {
        self.people.is_empty()
    }

    /// False: there are too many.
    pub fn add(&mut self, sip: &Arc<str>, key: Arc<str>, home: &Arc<str>) -> bool {
        if self.people.len() >= PEOPLE_MAX && !self.people.contains_key(&key) {
            return false;
        }
        let new =
            || Watched { sip: Arc::clone(sip), at: Arc::clone(home), membership: Membership::New, reported: None };
        let watched = self.people.entry(key).or_insert_with(new);
        if watched.membership == Membership::Leaving {
            watched.membership = Membership::Active;
        }
        true
    }

    pub fn remove(&mut self, key: &str) {
        let is_known_to_pool = |watched: &Watched| watched.membership != Membership::New;
        match self.people.get_mut(key).filter(|watched| is_known_to_pool(watched)) {
            Some(watched) => watched.membership = Membership::Leaving,
            None => drop(self.people.remove(key)),
        }
    }

    /// The connection has ended, and all subscriptions with it.
    pub fn disconnected(&mut self, home: Option<&Arc<str>>, connection: &mut Connection) {
        for (at, _) in std::mem::take(&mut self.subscriptions) {
            connection.timers.set(Timer::Owner(Owner::Batch(at)), None);
        }
        self.people.retain(|_, watched| watched.membership != Membership::Leaving);
        for watched in self.people.values_mut() {
            watched.membership = Membership::New;
            watched.at = home.map_or_else(|| Arc::clone(&watched.at), Arc::clone);
        }
    }

    /// Sends what is due: people to add, people to remove, refreshes.
    pub fn proceed(&mut self, watcher: &Person, connection: &mut Connection) {
        if !watcher.is_ready() {
            return;
        }
        let is_waiting = |watched: &&Watched| matches!(watched.membership, Membership::New | Membership::Leaving);
        let places: BTreeSet<Arc<str>> =
            self.people.values().filter(is_waiting).map(|watched| Arc::clone(&watched.at)).collect();
        for at in places {
            self.change(&at, watcher, connection);
        }
        let is_due =
            |subscription: &Subscription| subscription.refresh_at.is_some_and(|refresh| refresh <= connection.now);
        let due: Vec<_> =
            self.subscriptions.iter().filter(|(_, held)| is_due(held)).map(|(at, _)| Arc::clone(at)).collect();
        for at in due {
            if self.people.values().any(|held| held.at == at) {
                self.send(&at, None, watcher, connection);
            } else {
                self.subscriptions.remove(&at);
            }
        }
    }

    fn change(&mut self, at: &Arc<str>, watcher: &Person, connection: &mut Connection) {
        let subscription = self.subscriptions.entry(Arc::clone(at)).or_default();
        if subscription.is_open || subscription.retry_at.is_some_and(|retry| retry > connection.now) {
            return;
        }
        if subscription.series.is_none() {
            // There is nothing to remove them from.
            self.people.retain(|_, held| held.at != *at || held.membership != Membership::Leaving);
        }
        let mut actions = Vec::new();
        for (from, to) in [(Membership::New, Membership::Requested), (Membership::Leaving, Membership::Leaving)] {
            let members = self.people.iter_mut().filter(|(_, held)| held.at == *at && held.membership == from);
            let members: Vec<_> = members.take(ADDED_MAX).collect();
            let people: Vec<_> = members.iter().map(|(_, watched)| watched.sip.to_string()).collect();
            members.into_iter().for_each(|(_, watched)| watched.membership = to);
            if !people.is_empty() {
                actions.push(BatchAction { subscribes: from == Membership::New, people });
            }
        }
        if actions.is_empty() {
            return;
        }
        // Removed at once: an answer would change nothing.
        let removed: BTreeSet<_> = actions.iter().filter(|action| !action.subscribes).flat_map(|a| &a.people).collect();
        let is_removed = |held: &Watched| removed.iter().any(|sip| **sip == *held.sip);
        self.people.retain(|_, held| held.membership != Membership::Leaving || !is_removed(held));
        self.send(at, Some(actions), watcher, connection);
    }

    /// Without actions, it is a refresh, which needs no list (RFC 4662 §4.1).
    fn send(
        &mut self,
        at: &Arc<str>,
        actions: Option<Vec<BatchAction>>,
        watcher: &Person,
        connection: &mut Connection,
    ) {
        let subscription = self.subscriptions.entry(Arc::clone(at)).or_default();
        if subscription.is_open {
            return;
        }
        let owner = Owner::Batch(Arc::clone(at));
        let (from, endpoint, contact) = watcher.identity(connection);
        let series = subscription.series.get_or_insert_with(|| connection.series(owner.clone()));
        let mut request = series.request("SUBSCRIBE", at, (from, endpoint), at);
        let headers = &mut request.headers;
        headers.push("Contact", format!("<{contact}>"));
        headers.push("Event", PRESENCE);
        headers.push("Accept", format!("{CATEGORIES_TYPE}, {RLMI_TYPE}, {RELATED_TYPE}"));
        headers.push("Require", "adhoclist, categoryList");
        headers.push("Supported", "eventlist");
        headers.push("Expires", SUBSCRIPTION_S.to_string());
        add_notification_extensions(&mut request, false);
        if let Some(actions) = actions {
            request.headers.push("Content-Type", BATCH_TYPE);
            request.body = Batch { watcher: from.to_owned(), actions }.write().into();
        }
        subscription.is_open = true;
        subscription.refresh_at = None;
        connection.send(request, owner, RequestKind::Subscribe);
    }

    pub fn answered(&mut self, at: &Arc<str>, answer: &Message, connection: &mut Connection) {
        let Some(subscription) = self.subscriptions.get_mut(at) else { return };
        subscription.is_open = false;
        let members = self.people.values_mut().filter(|watched| watched.at == *at);
        let wait_ms = match Disposition::new(answer, &connection.settings.host) {
            Disposition::Done => {
                if let Some(series) = &mut subscription.series {
                    series.established_by(answer);
                }
                let expires_s = expires_s(answer).filter(|seconds| *seconds > 0).unwrap_or(SUBSCRIPTION_S);
                subscription.refresh_at = Some(connection.now.after_ms(expires_s.saturating_mul(750)));
                let requested = members.filter(|watched| watched.membership == Membership::Requested);
                requested.for_each(|watched| watched.membership = Membership::Active);
                self.set_timer(at, connection);
                return self.notified(answer, connection);
            }
            Disposition::Refused { reason } | Disposition::Elsewhere { reason, .. } => {
                connection.report(PoolEvent::Refused { sip: Arc::clone(at), why: reason });
                REFUSED_MS
            }
            Disposition::Later { after_ms, .. } => after_ms.unwrap_or(RETRY_MS),
            _ => RETRY_MS,
        };
        // All are subscribed to again, in a new dialog.
        let held = members.filter(|watched| watched.membership != Membership::Leaving);
        held.for_each(|watched| watched.membership = Membership::New);
        if let Some(series) = subscription.series.take() {
            connection.end(&series);
        }
        subscription.retry_at = Some(connection.now.after_ms(wait_ms));
        self.set_timer(at, connection);
    }

    fn set_timer(&self, at: &Arc<str>, connection: &mut Connection) {
        let times = self.subscriptions.get(at).map(|held| held.refresh_at.into_iter().chain(held.retry_at));
        connection.timers.set(Timer::Owner(Owner::Batch(Arc::clone(at))), times.and_then(Iterator::min));
    }

    /// Ends all pauses.
    pub fn retry(&mut self) {
        self.subscriptions.values_mut().for_each(|subscription| subscription.retry_at = None);
    }

    /// The deadline of this subscription has passed.
    pub fn due(&mut self, at: &Arc<str>, connection: &Connection) {
        if let Some(subscription) = self.subscriptions.get_mut(at) {
            subscription.retry_at = subscription.retry_at.filter(|retry| *retry > connection.now);
        }
    }

    /// A notification, or the first one inside an answer.
    pub fn notified(&mut self, message: &Message, connection: &mut Connection) {
        let Ok(notification) = Notification::read(message) else { return };
        for categories in &notification.people {
            if let Some(watched) = self.people.get_mut(categories.uri.to_ascii_lowercase().as_str()) {
                watched.take(categories, connection);
            }
        }
        for (uri, fate) in notification.subscriptions.people {
            let Some(watched) = self.people.get_mut(uri.to_ascii_lowercase().as_str()) else { continue };
            match fate {
                SubscriptionResult::Active => {}
                SubscriptionResult::Resubscribe { pool } => {
                    let at = pool.map_or_else(|| watched.sip.to_string(), |pool| format!("sip:{pool}"));
                    watched.at = Arc::from(at);
                    watched.membership = Membership::New;
                }
                SubscriptionResult::Terminated { .. } => {
                    watched.membership = Membership::New;
                    // Only this person waits: the others of the subscription are active.
                    let at = Arc::clone(&watched.at);
                    let subscription = self.subscriptions.entry(Arc::clone(&at)).or_default();
                    subscription.retry_at = Some(connection.now.after_ms(TERMINATED_MS));
                    self.set_timer(&at, connection);
                }
            }
        }
    }
}

impl Watched {
    fn take(&mut self, categories: &Categories, connection: &mut Connection) {
        let Some(category) = categories.all.iter().rfind(|category| category.name == "state") else { return };
        // An empty category: the person is no longer visible to us.
        let presence = category.state.as_ref().map(|state| state.presence.clone());
        let presence = presence.unwrap_or(LyncPresence { availability: OFFLINE, ..LyncPresence::default() });
        if self.reported.as_ref() != Some(&presence) {
            self.reported = Some(presence.clone());
            connection.report(PoolEvent::Presence { sip: Arc::clone(&self.sip), presence, is_own: false });
        }
    }
}
