//! One account in Teams: the status that it should have, and what is known about the status that it has.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use lyncpin_cluster::backoff::Backoff;
use lyncpin_protocol::id::Timestamp;
use serde::{Deserialize, Serialize};

use super::{ObjectId, Outcome};

/// The shortest expiry that Graph accepts.
pub(crate) const EXPIRY_MINUTES: u64 = 5;
const EXPIRY_MS: u64 = EXPIRY_MINUTES * 60_000;
const RENEWAL_MS: u64 = EXPIRY_MS - 60_000;
/// A request with an unknown result is assumed to take effect within this time, or never.
const LATE_MS: u64 = 30_000;
const BACKOFF: Backoff = Backoff { first_ms: 500, ceiling_ms: 60_000 };

/// The record of an account that may show "In a call".
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Mark {
    pub user: Arc<str>,
    /// `Some`: the status is set, and no request is sent before this time. `None`: one may be in flight.
    pub renew_at: Option<Timestamp>,
}

/// In the order of urgency: a wrong status is worse than a missing one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Task {
    Clear,
    Renew,
    Set,
}

#[derive(Debug, Default)]
pub(super) struct Account {
    /// Its SIP addresses that are in a call; nearly always one or none.
    pub callers: Vec<Arc<str>>,
    /// The newest record, which may not be stored yet.
    pub mark: Option<Mark>,
    /// Its place in the queues.
    pub queued: Option<(Task, Timestamp)>,
    is_in_flight: bool,
    /// Whether Graph last confirmed a set or a clear, and when that must be repeated.
    confirmed: Option<(bool, Timestamp)>,
    /// Until then, an earlier request may undo a confirmed one.
    doubt_until: Option<Timestamp>,
    /// From then on, no status is left.
    gone_at: Timestamp,
    failures: u32,
    retry_at: Timestamp,
}

impl Account {
    pub fn inherited(mark: Mark, now: Timestamp) -> Self {
        // The margin and the limit allow for the other node's clock.
        let renew_at = mark.renew_at.map(|at| at.min(now.after_ms(RENEWAL_MS)));
        Self {
            confirmed: renew_at.map(|at| (true, at)),
            doubt_until: renew_at.is_none_or(|at| at < now.after_ms(5_000)).then_some(now.after_ms(LATE_MS)),
            gone_at: now.after_ms(LATE_MS + EXPIRY_MS),
            mark: Some(mark),
            ..Self::default()
        }
    }

    /// Whether nothing is left to set or to clear.
    pub fn is_finished(&self, now: Timestamp) -> bool {
        self.callers.is_empty() && !self.is_in_flight && self.gone_at <= now
    }

    pub fn wanted_mark(&self, now: Timestamp) -> Option<Mark> {
        let user = self.callers.first().or(self.mark.as_ref().map(|mark| &mark.user))?.clone();
        let renew_at = match self.confirmed {
            Some((true, at)) if !self.callers.is_empty() && self.doubt_until.is_none() => Some(at),
            _ => None,
        };
        (!self.is_finished(now)).then_some(Mark { user, renew_at })
    }

    /// The next request, and its earliest time.
    pub fn next_task(&self, now: Timestamp) -> Option<(Task, Timestamp)> {
        let (task, at) = match (self.callers.is_empty(), self.confirmed) {
            (false, Some((true, at))) => (Task::Renew, at),
            (false, _) => (Task::Set, now),
            (true, Some((false, at))) => (Task::Clear, at),
            (true, _) => (Task::Clear, now),
        };
        (!self.is_in_flight).then_some((task, at.max(self.retry_at)))
    }

    pub fn sent(&mut self, task: Task) {
        self.is_in_flight = true;
        if task != Task::Renew {
            self.confirmed = None;
        }
    }

    pub fn answered(&mut self, was_set: bool, sent_at: Timestamp, outcome: Outcome, now: Timestamp) {
        self.is_in_flight = false;
        if was_set && matches!(outcome, Outcome::Done | Outcome::Failed { is_definite: false, .. }) {
            self.gone_at = now.after_ms(LATE_MS + EXPIRY_MS);
        }
        match outcome {
            Outcome::Done => {
                self.failures = 0;
                self.doubt_until.take_if(|until| *until <= sent_at);
                self.confirmed = Some((was_set, self.doubt_until.unwrap_or(sent_at.after_ms(RENEWAL_MS))));
                if !was_set && self.doubt_until.is_none() {
                    self.gone_at = now;
                }
            }
            Outcome::Failed { .. } | Outcome::Forbidden => {
                self.failures = self.failures.saturating_add(1);
                self.retry_at = now.after_ms(BACKOFF.delay_ms(self.failures));
                if matches!(outcome, Outcome::Failed { is_definite: false, .. }) {
                    self.doubt_until = Some(now.after_ms(LATE_MS));
                }
            }
            Outcome::Found(_) | Outcome::NoAccount => {}
        }
    }
}

// Which account belongs to a SIP address. An address is looked up when a call needs it, and the result is cached.

/// An address can pass to another person.
const FOUND_MS: u64 = 24 * 3_600_000;
const MISSING_MS: u64 = 3_600_000;

/// Holds each address at most once, and only those of recent calls.
#[derive(Debug, Default)]
pub(super) struct Lookups {
    entries: BTreeMap<Arc<str>, Entry>,
    queue: VecDeque<Arc<str>>,
    sweep_at: Timestamp,
}

#[derive(Debug)]
enum Entry {
    /// Queued or in flight.
    Open,
    Cached {
        account: Option<ObjectId>,
        until: Timestamp,
    },
}

impl Lookups {
    /// The cached account. If no result is cached, this queues a lookup.
    pub fn resolve(&mut self, user: &Arc<str>, now: Timestamp) -> Option<ObjectId> {
        match self.entries.get(user) {
            Some(Entry::Cached { account, until }) if *until > now => return *account,
            Some(Entry::Open) => {}
            _ => self.enqueue(user.clone()),
        }
        None
    }

    pub fn enqueue(&mut self, user: Arc<str>) {
        self.entries.insert(user.clone(), Entry::Open);
        self.queue.push_back(user);
    }

    pub fn pop(&mut self, is_needed: impl Fn(&str) -> bool) -> Option<Arc<str>> {
        loop {
            let user = self.queue.pop_front()?;
            if is_needed(&user) {
                return Some(user);
            }
            self.entries.remove(&user);
        }
    }

    pub fn cache(&mut self, user: Arc<str>, account: Option<ObjectId>, now: Timestamp) {
        if now >= self.sweep_at {
            self.entries.retain(|_, entry| !matches!(entry, Entry::Cached { until, .. } if *until <= now));
            self.sweep_at = now.after_ms(MISSING_MS);
        }
        let until = now.after_ms(if account.is_some() { FOUND_MS } else { MISSING_MS });
        self.entries.insert(user, Entry::Cached { account, until });
    }
}
