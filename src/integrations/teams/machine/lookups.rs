//! Which account belongs to a SIP address. An address is looked up when a call needs it, and the result is cached.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use lyncpin_proto::id::Timestamp;

use super::request::ObjectId;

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
