//! The calls of the last week that have left the journal of a busy phone.
//!
//! Calls that leave a journal together share one record. It is removed when all its calls are older than a week, when
//! the site's rule for privacy keeps none of them, or when the phone has `RECORDS_MAX` newer records.

use std::collections::BTreeSet;
use std::sync::Arc;

use lyncpin_core::call_records::call_journal::{Journal, RECENT_MAX, WEEK_CALLS_MAX, WEEK_MS};
use lyncpin_protocol::id::Timestamp;
use serde::{Deserialize, Serialize};

use super::writer::AT_ONCE;
use super::{CallFeed, JOURNALS, PhoneCall};
use crate::runtime;
use crate::store::kinds::RecordType;
use crate::store::site::{Edit, EditError};
use crate::store::{Change, CommitRefused, RecordBody, part_of};

/// The prefix of the keys. A key continues with the phone, and the time at which the calls left its journal.
pub(super) const PREFIX: &str = RecordType::EarlierCalls.prefix();
/// Records of one phone.
const RECORDS_MAX: usize = WEEK_CALLS_MAX / RECENT_MAX;

/// The calls that have left a journal together, oldest first.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct EarlierCalls {
    pub calls: Vec<PhoneCall>,
}

impl RecordBody for EarlierCalls {
    const KIND: u8 = RecordType::EarlierCalls as u8;
    const KEYS: &'static [&'static str] = &["/id"];
    const DICTIONARY: &'static [u8] = Journal::DICTIONARY;
}

fn prefix_for(journal_key: &str) -> String {
    format!("{PREFIX}{}/", journal_key.trim_start_matches(JOURNALS))
}

/// The key of the journal that the calls in the record with this key have left.
pub(super) fn journal_key_for(key: &str) -> Arc<str> {
    let phone = key.rsplit('/').nth(1).unwrap_or_default();
    format!("{JOURNALS}{phone}").into()
}

impl CallFeed {
    /// The change that saves calls before they leave this journal.
    pub(super) fn archive(&self, key: &str, journal: &mut Journal) -> Result<Option<Change>, CommitRefused> {
        let now = self.clock.now();
        let Some(earlier) = journal.archive(now).and_then(|calls| self.kept(calls)) else { return Ok(None) };
        self.records.creation(&format!("{}{:015}-{}", prefix_for(key), now.0, journal.ended), &earlier)
    }

    /// The archived calls of a phone. Some of them may still be in the journal.
    pub(super) fn earlier_calls(&self, journal_key: &str) -> Vec<PhoneCall> {
        let records = self.records.store().scan(&prefix_for(journal_key));
        let mut calls = Vec::new();
        for record in records.iter().rev().take(RECORDS_MAX) {
            let Ok(earlier) = part_of::<EarlierCalls, EarlierCalls>(record) else { continue };
            if let Some(kept) = self.kept(earlier.calls) {
                calls.extend(kept.calls);
            }
        }
        calls
    }

    /// Applies the limits, and the site's rule for privacy.
    pub(super) async fn tidy_earlier(self: &Arc<Self>) -> Result<(), EditError<!>> {
        let feed = self.clone();
        let (untidy, surplus) = runtime::run_blocking(move || feed.untidy_earlier()).await;
        let decide = |key: &str, stored: Option<&EarlierCalls>| {
            if surplus.contains(key) {
                return Ok(Edit::Remove);
            }
            let kept = stored.and_then(|stored| self.kept(stored.calls.clone()));
            Ok(kept.map_or(Edit::Remove, Edit::Put))
        };
        for keys in untidy.chunks(AT_ONCE) {
            self.records.edit_all(keys, decide).await?;
        }
        Ok(())
    }

    /// The keys of the records that must change, and those of them beyond their phone's limit.
    fn untidy_earlier(&self) -> (Vec<Arc<str>>, BTreeSet<Arc<str>>) {
        let records = self.records.store().scan(PREFIX);
        let by_phone = records.chunk_by(|one, other| journal_key_for(&one.key) == journal_key_for(&other.key));
        let mut surplus: BTreeSet<Arc<str>> = BTreeSet::new();
        for of_phone in by_phone {
            for record in of_phone.iter().rev().skip(RECORDS_MAX) {
                surplus.insert(record.key.clone());
            }
        }
        let must_change = |earlier: EarlierCalls| self.kept(earlier.calls.clone()) != Some(earlier);
        let mut untidy = Vec::new();
        for record in &records {
            if surplus.contains(&record.key) || part_of::<EarlierCalls, EarlierCalls>(record).is_ok_and(must_change) {
                untidy.push(record.key.clone());
            }
        }
        (untidy, surplus)
    }

    /// `None`: no call may be kept, or all are older than a week.
    pub(super) fn kept(&self, mut calls: Vec<PhoneCall>) -> Option<EarlierCalls> {
        let now = self.clock.now();
        calls.retain_mut(|call| self.privacy.keep(call, now));
        calls.iter().any(|call| now.ms_from(Timestamp(call.last_ms())) < WEEK_MS).then_some(EarlierCalls { calls })
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_config::{CallRecords, examine};
    use lyncpin_core::call_records::call_journal::OpenCall;

    use super::super::writer::{Update, journal_key};
    use super::*;
    use crate::clock::Clock;
    use crate::store::{MemoryStore, Records};

    #[tokio::test]
    async fn a_week_of_calls_is_kept_within_the_limit_and_the_privacy_of_the_site() {
        let records = Records::join(Arc::new(MemoryStore::new()), "node1").await.unwrap();
        let feed_with = |list, ahead_ms| {
            let mut config = examine("[phone_page]\nlisten = [\"tcp://127.0.0.1:8081\"]").config;
            config.calls.list = Some(list);
            CallFeed::new(records.clone(), Clock::start().ahead(ahead_ms), &config)
        };
        let feed = feed_with(CallRecords::Full, 0);
        let now_ms = feed.clock.now().0;
        let ended = |n: u64| {
            let (users, number) = (vec!["sip:a@x.test".to_owned()], "tel:5102".to_owned());
            let (id, ended_ms) = (n.to_string(), Some(now_ms));
            let call = PhoneCall { id, users, number, started_ms: n, ended_ms, ..PhoneCall::default() };
            (journal_key(1), Update::Merge(OpenCall { call, pbx_id: n.to_string(), ..OpenCall::default() }))
        };
        for some in Vec::from_iter((0..1_300).map(ended)).chunks(17) {
            feed.write(some).await;
        }
        feed.tidy_earlier().await.unwrap();
        let week = feed.of_last_week("sip:a@x.test", &[1]);
        assert_eq!(Vec::from_iter(week.iter().map(|call| call.started_ms)), Vec::from_iter((300..1_300).rev()));
        assert_eq!(
            (records.store().scan(PREFIX).len(), feed.of_last_week("sip:b@x.test", &[1]).len()),
            (RECORDS_MAX, 0)
        );
        feed_with(CallRecords::Masked, 0).tidy_earlier().await.unwrap();
        assert_eq!(feed.earlier_calls(&journal_key(1))[0].number, "xx02");
        feed_with(CallRecords::Full, 2 * WEEK_MS).tidy_earlier().await.unwrap();
        assert_eq!(records.store().scan(PREFIX), []);
    }
}
