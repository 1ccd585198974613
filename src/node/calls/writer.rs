//! Writes the reports of this node's links to the journals. A link never waits for it.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use lyncpin_cluster::backoff::Backoff;
use lyncpin_core::call_records::call_journal::{Journal, OpenCall};
use lyncpin_core::call_records::monitored_call::{Check, Draft, Ledger, LegReport, journal_of_call};
use lyncpin_core::people::user_index::Appearance;
use lyncpin_protocol::id::Timestamp;
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::sleep;
use tracing::warn;

use super::call_backs::take_call_back;
use super::{CallFeed, JOURNALS, PhoneCall, QueuedEvent, call_back_key};
use crate::store::site::{Edit, EditError};
use crate::store::{Change, CommitRefused};

/// The most updates that wait while the store is down.
const QUEUED_MAX: usize = 65_536;
/// Updates in one commit.
pub(super) const AT_ONCE: usize = 64;
const RETRY: Backoff = Backoff { first_ms: 20, ceiling_ms: 500 };

/// A reason to change a journal. Repeating it is harmless.
#[derive(Clone)]
pub(super) enum Update {
    /// A monitor reports this leg. Like a check, it may change the journals of all phones in its call.
    Leg(LegReport),
    Check(Check),
    /// The trunk reports the answer of the call that it has bound to this one.
    AnswerInLync {
        key: String,
        entry_id: String,
    },
    /// A driver reports this entry of a whole call.
    Merge(OpenCall),
    /// No link has this call any more. It is dated at this moment.
    Abandoned(OpenCall, Timestamp),
    /// Calls have become too old, or the site keeps less than it did.
    Tidy,
}

/// Why a commit was not attempted.
#[derive(Debug, thiserror::Error)]
enum Rejection {
    /// The caller decides again.
    #[error("another node has changed the journal")]
    Overtaken,
    #[error(transparent)]
    Unwritable(#[from] CommitRefused),
}

/// With the key of the journal.
pub(super) type KeyedUpdate = (Arc<str>, Update);

pub(super) fn journal_key(hash: u64) -> Arc<str> {
    format!("{JOURNALS}{hash:016x}").into()
}

/// Whether all updates are legs of phones without users, and touch no stored journal. They need no commit.
fn is_unrecorded(updates: &[KeyedUpdate], drafts: &BTreeMap<Arc<str>, Draft>) -> bool {
    let has_no_users = updates.iter().all(|(_, update)| matches!(update, Update::Leg(leg) if !leg.is_recorded()));
    has_no_users && drafts.values().all(|draft| draft.stored.is_none())
}

/// The keys of the journals that one commit edits. For a leg, only the drafts show these.
fn affected_journals(updates: &[KeyedUpdate], drafts: &BTreeMap<Arc<str>, Draft>) -> Vec<Arc<str>> {
    let mut keys: BTreeSet<Arc<str>> = drafts.keys().cloned().collect();
    for (key, update) in updates {
        if !matches!(update, Update::Leg(_)) {
            keys.insert(key.clone());
        }
    }
    keys.into_iter().collect()
}

/// The updates of journals that wait for the writer, oldest first.
#[derive(Default)]
pub struct Queue {
    updates: Mutex<VecDeque<KeyedUpdate>>,
    filled: Notify,
}

impl CallFeed {
    /// False: the queue is full.
    pub(super) fn queue_leg(&self, report: LegReport) -> bool {
        self.push(report.phone, Update::Leg(report))
    }

    /// Checks wait behind this node's reports, so that no call is decided without them. One round is queued at a time.
    pub(super) fn queue_checks(&self, checks: Vec<Check>) {
        if checks.is_empty() || self.queue.updates.lock().iter().any(|(_, update)| matches!(update, Update::Check(_))) {
            return;
        }
        for check in checks {
            self.push(journal_of_call(&check.key), Update::Check(check));
        }
    }

    /// The call of this entry was answered in Lync, so its phone has not missed it.
    pub fn answer_in_lync(&self, entry: &PhoneCall) {
        let update = Update::AnswerInLync { key: entry.key.clone(), entry_id: entry.id.clone() };
        self.push(journal_of_call(&entry.key), update);
    }

    /// Enters a call that a link reports. `phone`: `None` for a whole call, which has a journal of its own.
    pub(crate) fn merge(&self, phone: Option<&Appearance>, call: OpenCall) -> bool {
        let journal = match phone {
            Some(phone) => phone.phone_hash(),
            None => journal_of_call(&call.call.key),
        };
        self.push(journal, Update::Merge(call))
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
    pub fn continue_queue(&self, previous: &mut Arc<Queue>) {
        let mut unwritten = std::mem::take(&mut *previous.updates.lock());
        for (_, update) in &mut unwritten {
            if let Update::Leg(report) = update {
                report.is_inherited = true;
            }
        }
        self.queue.updates.lock().extend(unwritten);
        *previous = self.queue.clone();
    }

    pub async fn write_reports(&self) -> ! {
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
    async fn commit(&self, updates: &[KeyedUpdate]) -> Result<(), EditError<Rejection>> {
        let mut failures = 0_u32;
        loop {
            let drafts = self.draft(updates);
            if is_unrecorded(updates, &drafts) {
                return Ok(());
            }

            let keys = affected_journals(updates, &drafts);
            let decide = |key: &str, stored: Option<&Journal>, outbox: &mut Vec<Change>| {
                let own = updates.iter().filter(|(of, _)| **of == *key);
                self.decide(key, stored, drafts.get(key), own.map(|(_, update)| update), outbox)
            };
            match self.records.edit_with(&keys, decide).await {
                Ok(()) => {
                    for draft in drafts.values() {
                        self.revise_call_back(&draft.decisions).await;
                    }
                    return Ok(());
                }
                Err(EditError::Rejected(Rejection::Overtaken)) => continue,
                Err(EditError::Store(CommitRefused::Failed(_))) => failures = failures.saturating_add(1),
                Err(error) => return Err(error),
            }
            sleep(RETRY.delay(failures)).await;
        }
    }

    /// Applies the legs and checks to this node's copy of the journals. That shows which journals the commit needs.
    fn draft(&self, updates: &[KeyedUpdate]) -> BTreeMap<Arc<str>, Draft> {
        let load = |hash: u64| Some(self.records.load::<Journal>(&journal_key(hash)).ok()??.value);
        let mut ledger = Ledger::new(&load);
        for (_, update) in updates {
            match update {
                Update::Leg(report) => ledger.report(report),
                Update::Check(check) => ledger.check(check),
                Update::AnswerInLync { key, entry_id } => ledger.answer_in_lync(key, entry_id, self.clock.now()),
                _ => {}
            }
        }
        ledger.into_drafts().into_iter().map(|(hash, draft)| (journal_key(hash), draft)).collect()
    }

    /// Returns the new content of one journal. Its archived calls, call-back and webhooks are added to `outbox`.
    fn decide<'a>(
        &self,
        key: &str,
        stored: Option<&Journal>,
        draft: Option<&Draft>,
        updates: impl Iterator<Item = &'a Update>,
        outbox: &mut Vec<Change>,
    ) -> Result<Edit<Journal>, Rejection> {
        let (mut journal, mut events) = match draft {
            Some(draft) if draft.stored.as_ref() != stored => return Err(Rejection::Overtaken),
            Some(draft) => (draft.journal.clone(), draft.events.clone()),
            None => (stored.cloned().unwrap_or_default(), Vec::new()),
        };
        let now = self.clock.now();
        let mut call_back = draft.and_then(|draft| self.call_back_for(draft.decisions.first()?));
        for update in updates {
            match update {
                // The draft contains these already.
                Update::Leg(_) | Update::Check(_) | Update::AnswerInLync { .. } => {}
                Update::Merge(late) if journal.accept_late_end(late) => {
                    call_back = take_call_back(&mut late.call.clone())
                }
                Update::Merge(call) => events.extend(journal.merge(call, now)),
                Update::Abandoned(open, at) => events.extend(journal.end_abandoned(open, *at, now)),
                // A key without its stored call would keep this journal permanently.
                Update::Tidy => {
                    journal
                        .call_keys
                        .retain(|key| self.records.store().read(&journal_key(journal_of_call(key))).is_some());
                }
            }
        }

        journal.name_people(stored, |address| self.person_at.get()?(address));
        journal.forget_finished(now);
        if self.has_page {
            outbox.extend(self.archive(key, &mut journal)?);
        }
        journal.tidy(&|call| self.privacy.keep(call, now));

        for event in &mut events {
            call_back = take_call_back(&mut event.call).or(call_back);
        }
        if let Some(call_back) = call_back {
            outbox.extend(self.records.creation(&call_back_key(&call_back.call), &call_back)?);
        }
        if self.has_outbox {
            for event in events.into_iter().filter(|event| !event.call.is_only_for_history()) {
                let entered_ms = (event.call.is_estimated && event.call.ended_ms.is_some()).then_some(now.0);
                let queued = QueuedEvent { people: self.people_of(&event.call), entered_ms, ..QueuedEvent::new(event) };
                outbox.extend(self.records.creation(&queued.key(), &queued)?);
            }
        }
        Ok(if journal.is_empty() { Edit::Remove } else { Edit::Put(journal) })
    }
}
