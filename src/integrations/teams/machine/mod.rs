//! Decides which requests make Microsoft Teams show who is "In a call".
//!
//! ```text
//! call answered → find the account → store its mark → set → renew every 4 minutes
//! call ended    →                    store its mark → clear → remove its mark
//! ```
//!
//! * An account has one wanted status and at most one request in flight. An outdated status is never sent.
//! * No request is sent until the account's [`Mark`] is stored. So a successor finds all that it must clear.
//! * Graph has no fencing: a request that timed out, or that of a former node, can arrive after a newer one. So the
//!   wanted status is sent again 30 s later. After that, the expiry or the next renewal corrects it.

mod account;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use lyncpin_cluster::backoff::Backoff;
use lyncpin_protocol::id::Timestamp;

use self::account::{Account, Lookups, Task};
pub(crate) use self::account::{EXPIRY_MINUTES, Mark};

/// Marks in one commit.
const BATCH_MAX: usize = 256;
/// Half the directory's quota in the smallest tenant. It is separate from the quota for presence.
const LOOKUPS_PER_SECOND_MAX: u32 = 85;
/// A longer `Retry-After` is taken for a mistake.
const PAUSE_MS_MAX: u64 = 3_600_000;

/// Changes to the store.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Batch {
    /// `None` removes a mark.
    pub marks: Vec<(ObjectId, Option<Mark>)>,
    /// The end of a `Retry-After`, which also binds a successor.
    pub paused_until: Option<Timestamp>,
}

/// The statuses of all people. Each table holds a person at most once, so the user list bounds it.
#[derive(Debug)]
pub(crate) struct Statuses {
    /// The users who are in a call, and their accounts as far as they are known.
    in_call: BTreeMap<Arc<str>, Option<ObjectId>>,
    lookups: Lookups,
    accounts: BTreeMap<ObjectId, Account>,
    /// One for each [`Task`], by earliest time.
    queues: [BTreeSet<(Timestamp, ObjectId)>; 3],
    unsaved: BTreeMap<ObjectId, Option<Mark>>,
    directory: Pace,
    presence: Pace,
    paused_until: Timestamp,
    saved_pause: Timestamp,
}

impl Statuses {
    /// Continues from what is stored.
    pub fn resume(
        marks: Vec<(ObjectId, Mark)>,
        paused_until: Timestamp,
        in_call: &[String],
        requests_per_second: u32,
        now: Timestamp,
    ) -> Self {
        let mut statuses = Self {
            in_call: BTreeMap::new(),
            lookups: Lookups::default(),
            accounts: BTreeMap::new(),
            queues: Default::default(),
            unsaved: BTreeMap::new(),
            directory: Pace::new(requests_per_second.min(LOOKUPS_PER_SECOND_MAX), now),
            presence: Pace::new(requests_per_second, now),
            paused_until: paused_until.min(now.after_ms(PAUSE_MS_MAX)),
            saved_pause: paused_until,
        };
        for (id, mark) in &marks {
            statuses.lookups.cache(mark.user.clone(), Some(*id), now);
            statuses.accounts.insert(*id, Account::inherited(mark.clone(), now));
        }
        statuses.observe_all(in_call, now);
        for (id, _) in marks {
            statuses.update(id, now, |_| {});
        }
        statuses
    }

    pub fn observe(&mut self, user: &str, is_in_call: bool, now: Timestamp) {
        if !is_in_call {
            if let Some(Some(id)) = self.in_call.remove(user) {
                self.update(id, now, |account| account.callers.retain(|caller| **caller != *user));
            }
        } else if !self.in_call.contains_key(user) {
            let user = Arc::from(user);
            let account = self.lookups.resolve(&user, now);
            self.attach(user, account, now);
        }
    }

    /// Exactly these users are in a call.
    pub fn observe_all(&mut self, in_call: &[String], now: Timestamp) {
        let mut ended = self.in_call.clone();
        for user in in_call {
            ended.remove(user.as_str());
            self.observe(user, true, now);
        }
        for user in ended.keys() {
            self.observe(user, false, now);
        }
    }

    /// The next changes to store. Store one batch at a time, and report a success to [`Self::saved`].
    pub fn unsaved(&self) -> Option<Batch> {
        let paused_until = (self.paused_until != self.saved_pause).then_some(self.paused_until);
        let marks = || self.unsaved.iter().take(BATCH_MAX).map(|(id, mark)| (*id, mark.clone())).collect();
        (paused_until.is_some() || !self.unsaved.is_empty()).then(|| Batch { marks: marks(), paused_until })
    }

    pub fn saved(&mut self, batch: Batch, now: Timestamp) {
        self.saved_pause = batch.paused_until.unwrap_or(self.saved_pause);
        for (id, mark) in batch.marks {
            if self.unsaved.get(&id) == Some(&mark) {
                self.unsaved.remove(&id);
                if mark.is_some() {
                    self.update(id, now, |_| {});
                }
            }
        }
    }

    /// A request that is due and within the limits. Send it at once, and return it to [`Self::answered`].
    pub fn next_request(&mut self, now: Timestamp) -> Option<Request> {
        if now < self.paused_until {
            return None;
        }
        let action = self.next_lookup(now).or_else(|| self.next_change(now))?;
        self.pace_of(&action).sent(now);
        Some(Request { action, sent_at: now })
    }

    pub fn answered(&mut self, Request { action, sent_at }: Request, outcome: Outcome, now: Timestamp) {
        self.pace_of(&action).answered(matches!(outcome, Outcome::Failed { .. }), sent_at, now);
        if let Outcome::Failed { retry_after_ms: Some(ms), .. } = outcome {
            self.paused_until = self.paused_until.max(now.after_ms(ms.min(PAUSE_MS_MAX)));
        }
        match (action, outcome) {
            (Action::Find(user), Outcome::Found(id)) => self.resolved(user, Some(id), now),
            (Action::Find(user), Outcome::Failed { .. }) => self.lookups.enqueue(user),
            (Action::Find(user), _) => self.resolved(user, None, now),
            (Action::Set(id), Outcome::NoAccount) => {
                let callers = self.update(id, now, |account| {
                    account.answered(true, sent_at, outcome, now);
                    std::mem::take(&mut account.callers)
                });
                callers.into_iter().for_each(|user| self.resolved(user, None, now));
            }
            (Action::Set(id), _) => self.update(id, now, |account| account.answered(true, sent_at, outcome, now)),
            (Action::Clear(id), _) => self.update(id, now, |account| account.answered(false, sent_at, outcome, now)),
        }
    }

    /// The SIP address that a request is for.
    pub fn user_of(&self, action: &Action) -> Arc<str> {
        match action {
            Action::Find(user) => user.clone(),
            Action::Set(id) | Action::Clear(id) => {
                self.accounts.get(id).and_then(|account| Some(account.mark.as_ref()?.user.clone())).unwrap_or_default()
            }
        }
    }

    /// Whether only a call can cause more work.
    pub fn is_idle(&self) -> bool {
        self.in_call.is_empty() && self.accounts.is_empty() && self.unsaved.is_empty()
    }

    /// For how long the oldest queued request has been due.
    pub fn lag_ms(&self, now: Timestamp) -> u64 {
        self.queues.iter().filter_map(BTreeSet::first).map(|(at, _)| now.ms_from(*at)).max().unwrap_or_default()
    }

    fn pace_of(&mut self, action: &Action) -> &mut Pace {
        if matches!(action, Action::Find(_)) { &mut self.directory } else { &mut self.presence }
    }

    fn next_lookup(&mut self, now: Timestamp) -> Option<Action> {
        if !self.directory.allows(now) {
            return None;
        }
        self.lookups.pop(|user| self.in_call.contains_key(user)).map(Action::Find)
    }

    fn next_change(&mut self, now: Timestamp) -> Option<Action> {
        while self.presence.allows(now) {
            let (_, id) = *self.queues.iter().filter_map(BTreeSet::first).find(|(at, _)| *at <= now)?;
            let action = self.update(id, now, |account| {
                let (task, _) = account.queued?;
                if account.is_finished(now) {
                    return None;
                }
                account.sent(task);
                Some(if task == Task::Clear { Action::Clear(id) } else { Action::Set(id) })
            });
            if action.is_some() {
                return action;
            }
        }
        None
    }

    fn resolved(&mut self, user: Arc<str>, account: Option<ObjectId>, now: Timestamp) {
        self.lookups.cache(user.clone(), account, now);
        if self.in_call.contains_key(&user) {
            self.attach(user, account, now);
        }
    }

    fn attach(&mut self, user: Arc<str>, account: Option<ObjectId>, now: Timestamp) {
        self.in_call.insert(user.clone(), account);
        if let Some(id) = account {
            self.update(id, now, |account| account.callers.push(user));
        }
    }

    /// Changes an account, then derives its mark and its place in the queues.
    fn update<T>(&mut self, id: ObjectId, now: Timestamp, change: impl FnOnce(&mut Account) -> T) -> T {
        let account = self.accounts.entry(id).or_default();
        let result = change(account);
        if let Some((task, at)) = account.queued.take() {
            self.queues[task as usize].remove(&(at, id));
        }
        let mark = account.wanted_mark(now);
        if mark != account.mark {
            account.mark.clone_from(&mark);
            self.unsaved.insert(id, mark);
        }
        if account.mark.is_none() {
            self.accounts.remove(&id);
        } else if let Some((task, at)) = account.next_task(now)
            && !self.unsaved.contains_key(&id)
        {
            account.queued = Some((task, at));
            self.queues[task as usize].insert((at, id));
        }
        result
    }
}

/// A caller that is late may catch up on this much time.
const BURST_MS: u64 = 200;
const IN_FLIGHT_MAX: usize = 64;
const BACKOFF: Backoff = Backoff { first_ms: 100, ceiling_ms: 15_000 };

/// Spaces requests evenly. It starts without credit, so a successor need not know what was sent before.
#[derive(Debug)]
struct Pace {
    interval_us: u64,
    next_us: u64,
    in_flight: usize,
    /// In a row. Requests that were in flight together count once.
    failures: u32,
    failed_at: Timestamp,
}

impl Pace {
    pub fn new(per_second: u32, now: Timestamp) -> Self {
        let interval_us = 1_000_000_u64.div_ceil(per_second.max(1).into());
        Self { interval_us, next_us: now.0 * 1_000, in_flight: 0, failures: 0, failed_at: now }
    }

    pub fn allows(&self, now: Timestamp) -> bool {
        let backs_off = self.failures > 0 && now < self.failed_at.after_ms(BACKOFF.delay_ms(self.failures));
        !backs_off && self.in_flight < IN_FLIGHT_MAX && self.next_us <= now.0 * 1_000
    }

    pub fn sent(&mut self, now: Timestamp) {
        self.in_flight += 1;
        self.next_us = self.next_us.max(now.0.saturating_sub(BURST_MS) * 1_000) + self.interval_us;
    }

    pub fn answered(&mut self, has_failed: bool, sent_at: Timestamp, now: Timestamp) {
        self.in_flight -= 1;
        if !has_failed {
            self.failures = 0;
        } else if sent_at >= self.failed_at {
            self.failures = self.failures.saturating_add(1);
            self.failed_at = now;
        }
    }
}

/// The GUID of an account in Entra ID. It is a number, so it is safe in a path and in a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ObjectId(u128);

impl ObjectId {
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let id = Self(u128::from_str_radix(&text.replace('-', ""), 16).ok()?);
        id.to_string().eq_ignore_ascii_case(text).then_some(id)
    }
}

impl fmt::Display for ObjectId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hex = format!("{:032x}", self.0);
        write!(f, "{}-{}-{}-{}-{}", &hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..])
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Finds the account of this SIP address.
    Find(Arc<str>),
    Set(ObjectId),
    Clear(ObjectId),
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Request {
    pub action: Action,
    sent_at: Timestamp,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The status is set, or is gone.
    Done,
    Found(ObjectId),
    NoAccount,
    /// Graph forbids the change for this account. That delays no other one.
    Forbidden,
    /// Unless it `is_definite`, the request may have taken effect, or may still do so.
    Failed {
        is_definite: bool,
        retry_after_ms: Option<u64>,
    },
}
