//! Remembers which rights were removed, so that a restored backup does not bring them back.
//!
//! A right is a text, such as the name of an account. Only its hash and the time of its last removal are stored. A
//! backup contains these records too. So a right was removed after a backup if the store has a later time than the file.

use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_protocol::sip::transaction::fingerprint;
use serde::{Deserialize, Serialize};

use super::kinds::RecordType;
use super::site::{Edit, EditError};
use super::{Record, RecordBody, Records, Unreadable, part_of};

pub const PREFIX: &str = RecordType::Removal.prefix();
/// Removals in each of 256 records. Of more, the oldest are forgotten.
const OF_BUCKET_MAX: usize = 2_048;
/// Records in one change: at most 600 kB.
const BATCH: usize = 8;

/// The hash of a right, and the time of its removal in milliseconds since 1970.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Bucket {
    removed: Vec<(u64, u64)>,
}

impl RecordBody for Bucket {
    const KIND: u8 = RecordType::Removal as u8;
}

/// The time of each removal, by the hash of the right.
#[derive(Debug, Default)]
pub struct Removals(BTreeMap<u64, u64>);

fn key_of(hash: u64) -> Arc<str> {
    format!("{PREFIX}{:02x}", hash.to_be_bytes().into_iter().fold(0, |all, byte| all ^ byte)).into()
}

impl Removals {
    /// From the records with [`PREFIX`] of a store or of a backup.
    pub fn from_records(records: &[Record]) -> Result<Self, Unreadable> {
        let mut all = Self::default();
        for record in records {
            all.0.extend(part_of::<Bucket, Bucket>(record)?.removed);
        }
        Ok(all)
    }

    /// Whether the right was removed later than `backup` has recorded.
    pub fn has_since(&self, backup: &Self, right: &str) -> bool {
        let hash = fingerprint(right.as_bytes());
        self.0.get(&hash) > backup.0.get(&hash)
    }
}

impl Records {
    /// Call it before the rights are removed. If the removal then fails, the note is harmless: a restore leaves present
    /// rights alone.
    pub async fn note_removed(&self, rights: &[String], now_ms: u64) -> Result<(), EditError<!>> {
        let removals = Removals(rights.iter().map(|right| (fingerprint(right.as_bytes()), now_ms)).collect());
        // The clock of another node may be ahead.
        self.write_removals(&removals, |stored, now_ms| now_ms.max(stored.saturating_add(1))).await
    }

    /// Adds those of a backup, for the case that an older backup is restored after it.
    pub async fn add_removals(&self, removals: &Removals) -> Result<(), EditError<!>> {
        self.write_removals(removals, u64::max).await
    }

    /// `later`: the time to store, from the stored one and the new one.
    async fn write_removals(&self, new: &Removals, later: fn(u64, u64) -> u64) -> Result<(), EditError<!>> {
        let mut by_key: BTreeMap<Arc<str>, Vec<(u64, u64)>> = BTreeMap::new();
        for (hash, at_ms) in &new.0 {
            by_key.entry(key_of(*hash)).or_default().push((*hash, *at_ms));
        }
        let add = |key: &str, stored: Option<&Bucket>| {
            let mut all: BTreeMap<u64, u64> = stored.iter().flat_map(|stored| stored.removed.iter().copied()).collect();
            for (hash, at_ms) in by_key.get(key).into_iter().flatten() {
                all.entry(*hash).and_modify(|stored_ms| *stored_ms = later(*stored_ms, *at_ms)).or_insert(*at_ms);
            }
            let mut removed: Vec<(u64, u64)> = all.into_iter().collect();
            removed.sort_by_key(|(_, at_ms)| *at_ms);
            removed.drain(..removed.len().saturating_sub(OF_BUCKET_MAX));
            Ok(Edit::Put(Bucket { removed }))
        };
        let keys: Vec<Arc<str>> = by_key.keys().cloned().collect();
        for some in keys.chunks(BATCH) {
            self.edit_all(some, add).await?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::MemoryStore;

    async fn store() -> Records {
        Records::join(Arc::new(MemoryStore::new()), "node1").await.unwrap()
    }

    fn removals(records: &Records) -> Removals {
        Removals::from_records(&records.store().scan(PREFIX)).unwrap()
    }

    #[tokio::test]
    async fn only_a_removal_after_the_backup_counts() {
        let records = store().await;
        let anna = ["anna".to_owned()];
        let oldest = removals(&records);
        records.note_removed(&anna, 9).await.unwrap();
        // Anna is added again before this backup.
        let newer = removals(&records);
        assert!(newer.has_since(&oldest, "anna") && !newer.has_since(&oldest, "bert"));
        let emptied = store().await;
        emptied.add_removals(&newer).await.unwrap();
        assert!(removals(&emptied).has_since(&oldest, "anna") && !removals(&emptied).has_since(&newer, "anna"));
        emptied.note_removed(&anna, 5).await.unwrap();
        assert!(removals(&emptied).has_since(&newer, "anna"), "also if the clock is behind");
    }

    #[tokio::test]
    async fn a_full_record_forgets_its_oldest_removals() {
        let records = store().await;
        // Equal bytes cancel out, so all these are in one record.
        let hashes = (0..=OF_BUCKET_MAX as u64).map(|n| n << 16 | n);
        records.add_removals(&Removals(hashes.map(|hash| (hash, hash)).collect())).await.unwrap();
        let kept = removals(&records).0;
        assert_eq!((kept.len(), kept.contains_key(&0)), (OF_BUCKET_MAX, false));
    }
}
