//! A part of each record with one prefix, for repeated searches. A record is read again only when it has changed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::changes::{Changed, Changes};
use super::{Body, Record, Records};

pub struct Parts<P> {
    /// `None`: nothing was read yet.
    changes: Option<Changes>,
    /// With the body of each record, because a takeover changes every version.
    by_key: BTreeMap<Arc<str>, (Body, Option<P>)>,
}

impl<P> Default for Parts<P> {
    fn default() -> Self {
        Self { changes: None, by_key: BTreeMap::new() }
    }
}

impl<P> Parts<P> {
    /// Passes each changed record to `read`. Returns the keys of the changed and the removed records, with their former
    /// parts. Call it on a thread that may block.
    pub fn refresh(
        &mut self,
        records: &Records,
        prefix: &'static str,
        mut read: impl FnMut(&Record) -> Option<P>,
    ) -> Vec<(Arc<str>, Option<P>)> {
        let (present, removed) = self.candidates(records, prefix);
        let mut former = Vec::new();
        for key in removed {
            former.extend(self.by_key.remove_entry(&key).map(|(key, (_, part))| (key, part)));
        }
        for record in present {
            match self.by_key.get_mut(&record.key) {
                // After a snapshot, the former body would be a second copy.
                Some((body, _)) if *body == record.body => *body = record.body,
                _ => {
                    let part = read(&record);
                    let replaced = self.by_key.insert(record.key.clone(), (record.body, part));
                    former.push((record.key, replaced.and_then(|(_, part)| part)));
                }
            }
        }
        former
    }

    /// The records that may have changed, and the keys of those that are gone.
    fn candidates(&mut self, records: &Records, prefix: &'static str) -> (Vec<Record>, Vec<Arc<str>>) {
        let mut keys = self.changes.as_ref().map(|_| BTreeSet::new());
        let changes = self.changes.get_or_insert_with(|| records.follow(prefix));
        while let Some(changed) = changes.try_next() {
            match (changed, &mut keys) {
                (Changed::Put(key) | Changed::Deleted(key), Some(keys)) => _ = keys.insert(key),
                _ => keys = None,
            }
        }
        let present = match &keys {
            Some(keys) => keys.iter().filter_map(|key| records.store().read(key)).collect(),
            None => records.store().scan(prefix),
        };
        // Both are in order of keys.
        let mut stored = present.iter().map(|record| &record.key).peekable();
        let is_removed = |key: &&Arc<str>| {
            while stored.next_if(|other| other < key).is_some() {}
            stored.next_if_eq(key).is_none()
        };
        let removed = match &keys {
            Some(keys) => keys.iter().filter(is_removed).cloned().collect(),
            None => self.by_key.keys().filter(is_removed).cloned().collect(),
        };
        (present, removed)
    }

    pub fn get(&self, key: &str) -> Option<&P> {
        self.by_key.get(key)?.1.as_ref()
    }

    /// In order of keys.
    pub fn iter(&self) -> impl Iterator<Item = (&Arc<str>, &P)> {
        self.by_key.iter().filter_map(|(key, (_, part))| Some((key, part.as_ref()?)))
    }
}

#[cfg(test)]
mod tests {
    use serde::{Deserialize, Serialize};

    use super::*;
    use crate::store::{MemoryStore, RecordBody, Watch, part_of};

    #[derive(Serialize, Deserialize)]
    struct Name {
        name: String,
    }

    impl RecordBody for Name {
        const KIND: u8 = 201;
    }

    /// The changes, as `key former present`.
    fn refresh(parts: &mut Parts<String>, records: &Records) -> Vec<String> {
        let former = parts.refresh(records, "x/", |record| Some(part_of::<Name, Name>(record).ok()?.name));
        let text = |part: Option<&String>| part.map_or("-", String::as_str).to_owned();
        former.iter().map(|(key, part)| format!("{key} {} {}", text(part.as_ref()), text(parts.get(key)))).collect()
    }

    #[tokio::test]
    async fn only_changed_records_are_read_again_also_after_missed_notices() {
        for other_changes in [0, Watch::NOTICES_MAX] {
            let records = Records::join(Arc::new(MemoryStore::new()), "a").await.unwrap();
            let put = |key: &str, version, name: &str| {
                records.commit(key, version, Default::default(), &Name { name: name.into() })
            };
            let versions = [put("x/1", 0, "one").await.unwrap(), put("x/2", 0, "two").await.unwrap()];
            put("x/3", 0, "three").await.unwrap();
            let mut parts = Parts::default();
            assert_eq!(refresh(&mut parts, &records), ["x/1 - one", "x/2 - two", "x/3 - three"]);

            put("x/1", versions[0], "uno").await.unwrap();
            records.remove("x/2", versions[1]).await.unwrap();
            for n in 0..other_changes {
                let key = format!("x/passing/{n}");
                records.remove(&key, put(&key, 0, "passing").await.unwrap()).await.unwrap();
            }
            assert_eq!(refresh(&mut parts, &records), ["x/2 two -", "x/1 one uno"]);
            assert_eq!(refresh(&mut parts, &records), [""; 0]);
        }
    }
}
