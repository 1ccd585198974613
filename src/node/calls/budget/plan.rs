//! Decides which past calls exceed the budget.
//!
//! Call-backs come first. The phones divide the rest by max-min fairness: each may use the same share, and a quiet phone
//! leaves its unused part to the others. So a flood of calls at some phones never empties another phone's list.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_proto::machine::call_back::CallBack;

use crate::calls::{CALL_BACKS, JOURNALS, earlier};
use crate::store::{Record, Records, part_of};

/// A plan frees a little more than necessary, so that the next calls need no further one.
const TARGET_PER_CENT: usize = 90;
/// The part of the budget that closed call-backs keep.
const CLOSED_PER_CENT: usize = 10;
/// Open call-backs beyond this part of the budget do not count, because they would leave no room for any list.
const OPEN_PER_CENT: usize = 50;

/// The records that count for the budget.
pub(super) struct PastCalls {
    /// The records of each phone: its journal, and then its earlier calls, newest first.
    phones: Vec<Vec<Record>>,
    call_backs: Vec<Record>,
}

/// The changes that bring the past calls within their budget.
#[derive(Debug, Default, PartialEq)]
pub(super) struct Plan {
    pub budget_bytes: usize,
    /// The most that one phone keeps.
    pub share_bytes: usize,
    /// The keys of the earlier calls to delete, with each phone's oldest first.
    pub earlier: Vec<Arc<str>>,
    /// The keys of the closed call-backs to delete.
    pub call_backs: Vec<Arc<str>>,
    /// The keys of the journals to shorten.
    pub journals: Vec<Arc<str>>,
}

impl PastCalls {
    pub fn read(records: &Records) -> Self {
        let store = records.store();
        let mut phones: BTreeMap<Arc<str>, Vec<Record>> = BTreeMap::new();
        for journal in store.scan(JOURNALS) {
            phones.insert(journal.key.clone(), vec![journal]);
        }
        for record in store.scan(earlier::PREFIX).into_iter().rev() {
            phones.entry(earlier::journal_key_for(&record.key)).or_default().push(record);
        }
        Self { phones: phones.into_values().collect(), call_backs: store.scan(CALL_BACKS) }
    }

    pub fn phones_count(&self) -> usize {
        self.phones.len()
    }

    /// Returns `None` if the calls fit.
    pub fn plan(&self, budget_bytes: usize) -> Option<Plan> {
        let phone_sizes: Vec<usize> = self.phones.iter().map(|records| total_bytes(records)).collect();
        let lists_bytes: usize = phone_sizes.iter().sum();
        let call_backs_bytes = total_bytes(&self.call_backs);
        // The usual case decodes no record.
        if lists_bytes + call_backs_bytes <= budget_bytes {
            return None;
        }
        let closed = self.closed_call_backs();
        let closed_bytes = total_bytes(&closed);
        let open_bytes = (call_backs_bytes - closed_bytes).min(budget_bytes * OPEN_PER_CENT / 100);
        if lists_bytes + closed_bytes + open_bytes <= budget_bytes {
            return None;
        }

        let closed_bytes = closed_bytes.min(budget_bytes * CLOSED_PER_CENT / 100);
        let share_bytes = fair_share(phone_sizes, budget_bytes * TARGET_PER_CENT / 100 - open_bytes - closed_bytes);
        let mut plan = Plan { budget_bytes, share_bytes, ..Plan::default() };
        for record in beyond(&closed, closed_bytes) {
            plan.call_backs.push(record.key.clone());
        }
        for records in &self.phones {
            for record in beyond(records, share_bytes).iter().rev() {
                let keys = if record.key.starts_with(JOURNALS) { &mut plan.journals } else { &mut plan.earlier };
                keys.push(record.key.clone());
            }
        }
        Some(plan)
    }

    /// Returns them newest first. An unreadable call-back counts as open.
    fn closed_call_backs(&self) -> Vec<Record> {
        let mut closed = Vec::new();
        for record in &self.call_backs {
            let Ok(call_back) = part_of::<CallBack, CallBack>(record) else { continue };
            if !call_back.is_pending() {
                closed.push((call_back.last_ms(), record.clone()));
            }
        }
        closed.sort_by_key(|(at_ms, _)| Reverse(*at_ms));
        closed.into_iter().map(|(_, record)| record).collect()
    }
}

pub(super) fn stored_bytes(record: &Record) -> usize {
    record.key.len() + record.body.len()
}

pub(super) fn total_bytes(records: &[Record]) -> usize {
    records.iter().map(stored_bytes).sum()
}

/// The records from the first one on that does not fit into `bytes_max`.
fn beyond(records: &[Record], bytes_max: usize) -> &[Record] {
    let mut bytes = 0;
    for (at, record) in records.iter().enumerate() {
        bytes += stored_bytes(record);
        if bytes > bytes_max {
            return &records[at..];
        }
    }
    &[]
}

/// The highest limit for each of the sizes with which their sum is at most `total`.
fn fair_share(mut sizes: Vec<usize>, total: usize) -> usize {
    sizes.sort_unstable();
    let mut left = total;
    for (at, size) in sizes.iter().enumerate() {
        let share = left / (sizes.len() - at);
        if *size > share {
            return share;
        }
        left -= size;
    }
    total
}
