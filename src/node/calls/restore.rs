//! Adds the past calls of a backup to those that are here. Calls that were running at the time of the backup are left out.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use lyncpin_core::call_records::call_journal::Journal;
use lyncpin_core::restore::{Skip, Tally};
use lyncpin_protocol::sip::transaction::fingerprint;

use super::earlier::EarlierCalls;
use super::{CallFeed, JOURNALS, PhoneCall};
use crate::store::site::{Edit, EditError};
use crate::store::{Change, CommitRefused, Record, part_of};

/// Records in one change.
const BATCH: usize = 16;

/// Removes the people who do not return from a call. False: the call is left out.
type Admit<'a> = &'a (dyn Fn(&mut PhoneCall) -> bool + Sync);

/// The result so far. A call can be in two records, and a change may be repeated, so it has the hashes of their ids.
#[derive(Default)]
struct Progress {
    restored: HashSet<u64>,
    tally: Tally,
}

impl Progress {
    fn note(&mut self, call: &PhoneCall) {
        self.restored.insert(fingerprint(call.id.as_bytes()));
    }
}

impl CallFeed {
    /// `saved`: the journals and the earlier calls of a backup. This feed's privacy setting applies to them.
    pub async fn restore_calls(&self, saved: Vec<Record>, admit: Admit<'_>) -> Result<Tally, EditError<CommitRefused>> {
        let (journals, earlier): (Vec<Record>, Vec<Record>) =
            saved.into_iter().partition(|record| record.key.starts_with(JOURNALS));
        let mut progress = Progress::default();
        // The journals come first, because they skip the calls that are among a phone's earlier ones.
        for some in journals.chunks(BATCH) {
            self.restore_journals(some, admit, &mut progress).await?;
        }
        for some in earlier.chunks(BATCH) {
            self.restore_earlier(some, admit, &mut progress).await?;
        }
        Ok(Tally { restored: progress.restored.len(), ..progress.tally })
    }

    async fn restore_journals(
        &self,
        saved: &[Record],
        admit: Admit<'_>,
        progress: &mut Progress,
    ) -> Result<(), EditError<CommitRefused>> {
        let now = self.clock.now();
        let mut by_key: BTreeMap<Arc<str>, Vec<PhoneCall>> = BTreeMap::new();
        for record in saved {
            let Ok(mut calls) = part_of::<Journal, Journal>(record).map(|journal| journal.recent) else {
                progress.tally.skip(Skip::Unreadable, "");
                continue;
            };
            calls.retain_mut(|call| self.privacy.keep(call, now) && admit(call));
            if !calls.is_empty() {
                by_key.insert(record.key.clone(), calls);
            }
        }

        let keys: Vec<Arc<str>> = by_key.keys().cloned().collect();
        let decide = |key: &str, stored: Option<&Journal>, others: &mut Vec<Change>| -> Result<_, CommitRefused> {
            let mut journal = stored.cloned().unwrap_or_default();
            let earlier = self.earlier_calls(key);
            let present: HashSet<&str> = journal.recent.iter().chain(&earlier).map(|call| call.id.as_str()).collect();
            let mut missing = by_key[key].clone();
            missing.retain(|call| !present.contains(call.id.as_str()));
            if missing.is_empty() {
                return Ok(Edit::Keep);
            }

            journal.add_restored(missing.clone());
            let archived = self.archive(key, &mut journal)?;
            journal.tidy(&|_| true);
            for call in missing.iter().filter(|call| archived.is_some() || journal.recent.contains(call)) {
                progress.note(call);
            }
            others.extend(archived);
            Ok(Edit::Put(journal))
        };
        self.records.edit_with(&keys, decide).await
    }

    async fn restore_earlier(
        &self,
        saved: &[Record],
        admit: Admit<'_>,
        progress: &mut Progress,
    ) -> Result<(), EditError<CommitRefused>> {
        let mut missing: BTreeMap<Arc<str>, EarlierCalls> = BTreeMap::new();
        for record in saved.iter().filter(|record| self.records.store().read(&record.key).is_none()) {
            let Ok(EarlierCalls { mut calls }) = part_of::<EarlierCalls, EarlierCalls>(record) else {
                progress.tally.skip(Skip::Unreadable, "");
                continue;
            };
            calls.retain_mut(admit);
            if let Some(kept) = self.kept(calls) {
                kept.calls.iter().for_each(|call| progress.note(call));
                missing.insert(record.key.clone(), kept);
            }
        }

        let keys: Vec<Arc<str>> = missing.keys().cloned().collect();
        let decide = |key: &str, stored: Option<&EarlierCalls>| Ok(Edit::Put(stored.unwrap_or(&missing[key]).clone()));
        self.records.edit_all(&keys, decide).await
    }
}

#[cfg(test)]
mod tests {
    use std::ops::Range;

    use lyncpin_config::examine;
    use lyncpin_core::call_records::call_journal::OpenCall;

    use super::super::earlier;
    use super::super::writer::{Update, journal_key};
    use super::*;
    use crate::clock::Clock;
    use crate::store::{MemoryStore, Records};

    const USER: &str = "sip:a@x.test";

    async fn feed() -> Arc<CallFeed> {
        let records = Records::join(Arc::new(MemoryStore::new()), "node1").await.unwrap();
        let config = examine("[phone_page]\nlisten = ['tcp://127.0.0.1:8081']\n[calls]\nlist = 'full'").config;
        CallFeed::new(records, Clock::start(), &config)
    }

    async fn end_calls(feed: &CallFeed, numbers: Range<u64>) {
        for n in numbers {
            let (id, users, ended_ms) = (n.to_string(), vec![USER.to_owned()], Some(feed.clock.now().0));
            let call = PhoneCall { id, users, started_ms: n, ended_ms, ..PhoneCall::default() };
            let open = OpenCall { call, pbx_id: n.to_string(), ..OpenCall::default() };
            feed.write(&[(journal_key(1), Update::Merge(open))]).await;
        }
    }

    #[tokio::test]
    async fn each_call_returns_once_without_an_event_and_stays_for_its_week() {
        let lost = feed().await;
        end_calls(&lost, 0..80).await;
        let saved = [JOURNALS, earlier::PREFIX].map(|prefix| lost.records.store().scan(prefix)).concat();

        for since in [0, 30] {
            let feed = feed().await;
            end_calls(&feed, 80..80 + since).await;
            feed.read_all().await;
            let events = feed.subscribe();
            for count in [80, 0] {
                assert_eq!(feed.restore_calls(saved.clone(), &|_| true).await.unwrap().restored, count);
            }
            feed.read_all().await;
            assert!(events.is_empty());

            end_calls(&feed, 80 + since..200).await;
            let week = feed.of_last_week(USER, &[1]);
            assert_eq!(Vec::from_iter(week.iter().map(|call| call.started_ms)), Vec::from_iter((0..200).rev()));
        }
    }
}
