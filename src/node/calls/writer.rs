//! Writes the reports of this node's sessions to the journals. A session never waits for it.

use std::collections::{BTreeSet, VecDeque};
use std::convert::Infallible;
use std::sync::Arc;

use lyncpin_cluster::backoff::Backoff;
use lyncpin_proto::id::Moment;
use lyncpin_proto::machine::call_journal::{Journal, OpenCall, Report};
use lyncpin_proto::machine::directory::Appearance;
use lyncpin_proto::machine::transaction::fingerprint;
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::sleep;
use tracing::warn;

use super::{CALL_BACKS, CallFeed, JOURNALS, QueuedEvent};
use crate::store::site::{Edit, EditError};
use crate::store::{Change, CommitRefused};

/// Updates that wait. A session's report follows its commit, so only those of links arrive while the store is down.
const QUEUED_MAX: usize = 65_536;
/// Updates in one commit.
pub(super) const AT_ONCE: usize = 64;
const RETRY: Backoff = Backoff { first_ms: 20, ceiling_ms: 500 };

/// A reason to change a journal. Repeating it is harmless.
#[derive(Clone)]
pub(super) enum Update {
    Report(Report),
    /// A link reports this call.
    Merge(OpenCall),
    /// No session has had this call since then.
    Abandoned(OpenCall, Moment),
    /// Calls have become too old, or the site keeps less than it did.
    Tidy,
}

/// With the key of the journal.
pub(super) type KeyedUpdate = (Arc<str>, Update);

pub(super) fn journal_key(hash: u64) -> Arc<str> {
    format!("{JOURNALS}{hash:016x}").into()
}

#[derive(Default)]
pub struct Queue {
    updates: Mutex<VecDeque<KeyedUpdate>>,
    filled: Notify,
}

impl CallFeed {
    /// False: the queue is full.
    pub(crate) fn report(&self, phone: &Appearance, report: Report) -> bool {
        self.push(phone.phone_hash(), Update::Report(report))
    }

    /// Enters a call that a link reports. `phone`: `None` for a whole call, which has a journal of its own.
    pub(crate) fn merge(&self, phone: Option<&Appearance>, call: OpenCall) -> bool {
        let journal = phone.map_or_else(|| fingerprint(call.call.key.as_bytes()), Appearance::phone_hash);
        self.push(journal, Update::Merge(call))
    }

    /// The line with which version 0.5 has settled the missed call with this key. Empty: the site's lists are masked.
    #[doc(hidden)]
    pub fn settled_by(&self, key: &str) -> Option<String> {
        let mut journal = self.records.load::<Journal>(&journal_key(fingerprint(key.as_bytes()))).ok()??.value;
        Some(journal.recent.pop()?.answered_by)
    }

    fn push(&self, journal: u64, update: Update) -> bool {
        let mut updates = self.queue.updates.lock();
        let has_room = updates.len() < QUEUED_MAX;
        if has_room {
            updates.push_back((journal_key(journal), update));
            self.queue.filled.notify_one();
        }
        has_room
    }

    /// Takes over the updates that the node's previous gateway could not write, and leaves this feed's queue in their
    /// place. So a node that begins to serve alone stores the calls of the time without a quorum.
    #[doc(hidden)]
    pub fn continue_queue(&self, previous: &mut Arc<Queue>) {
        let unwritten = std::mem::take(&mut *previous.updates.lock());
        self.queue.updates.lock().extend(unwritten);
        *previous = self.queue.clone();
    }

    #[doc(hidden)]
    pub async fn write_reports(&self) -> Infallible {
        loop {
            // They stay in the queue until they are written, because this task may be aborted.
            let next: Vec<KeyedUpdate> = self.queue.updates.lock().iter().take(AT_ONCE).cloned().collect();
            if next.is_empty() {
                self.queue.filled.notified().await;
            } else {
                self.write(&next).await;
                let mut updates = self.queue.updates.lock();
                let written = next.len().min(updates.len());
                updates.drain(..written);
            }
            // A store in memory never waits.
            tokio::task::yield_now().await;
        }
    }

    /// A journal that cannot be written does not hold back the others.
    pub(super) async fn write(&self, updates: &[KeyedUpdate]) {
        if self.commit(updates).await.is_err() {
            for update in updates {
                if let Err(error) = self.commit(std::slice::from_ref(update)).await {
                    warn!(key = &*update.0, reason = %error, "a call cannot be entered in its phone's journal");
                }
            }
        }
    }

    /// Retries while there is no quorum.
    async fn commit(&self, updates: &[KeyedUpdate]) -> Result<(), EditError<CommitRefused>> {
        let keys = Vec::from_iter(updates.iter().map(|(key, _)| key.clone()).collect::<BTreeSet<_>>());
        let mut failures = 0_u32;
        loop {
            let decide = |key: &str, stored: Option<&Journal>, outbox: &mut Vec<Change>| {
                let own = updates.iter().filter(|(of, _)| **of == *key);
                self.decide(key, stored, own.map(|(_, update)| update), outbox)
            };
            match self.records.edit_with(&keys, decide).await {
                Err(EditError::Store(CommitRefused::Failed(_))) => failures = failures.saturating_add(1),
                done => return done,
            }
            sleep(RETRY.delay(failures)).await;
        }
    }

    fn decide<'a>(
        &self,
        key: &str,
        stored: Option<&Journal>,
        updates: impl Iterator<Item = &'a Update>,
        outbox: &mut Vec<Change>,
    ) -> Result<Edit<Journal>, CommitRefused> {
        let mut journal = stored.cloned().unwrap_or_default();
        let mut events = Vec::new();
        let mut may_remove = false;
        let now = self.clock.now();
        for update in updates {
            match update {
                Update::Report(report) => events.extend(journal.apply(report)),
                Update::Merge(call) => events.extend(journal.merge(call, now)),
                Update::Abandoned(open, since) => events.extend(journal.end_abandoned(open, *since)),
                Update::Tidy => may_remove = true,
            }
        }
        journal.name_people(stored, |address| self.person_at.get()?(address));
        journal.forget_finished(now);
        if self.has_page {
            outbox.extend(self.archive(key, &mut journal)?);
        }
        journal.tidy(&|call| self.privacy.keep(call, now));
        for call_back in events.iter_mut().filter_map(|event| event.call.whole.as_mut()?.call_back.take()) {
            outbox.extend(self.records.creation(&format!("{CALL_BACKS}{}", call_back.call.key), &*call_back)?);
        }
        if self.has_outbox {
            for event in events {
                let queued = QueuedEvent { event, done: Vec::new() };
                outbox.extend(self.records.creation(&queued.key(), &queued)?);
            }
        }
        let is_empty = journal.open.is_empty() && journal.recent.is_empty() && journal.finished.is_empty();
        Ok(if may_remove && is_empty { Edit::Remove } else { Edit::Put(journal) })
    }
}
