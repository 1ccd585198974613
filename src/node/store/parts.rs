//! Parts of all records with one prefix, for repeated searches. A record is decoded again only when it has changed.

use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::sync::Arc;

use serde::de::DeserializeOwned;

use super::{RecordBody, Records, part_of};

/// `P` names the members of `T` that are read.
pub struct Parts<T, P> {
    /// With the version of each record. `None`: it cannot be read.
    by_key: BTreeMap<Arc<str>, (u64, Option<P>)>,
    of: PhantomData<fn() -> T>,
}

impl<T, P> Default for Parts<T, P> {
    fn default() -> Self {
        Self { by_key: BTreeMap::new(), of: PhantomData }
    }
}

impl<T: RecordBody, P: DeserializeOwned> Parts<T, P> {
    /// Reads what has changed, and returns the number of records that were decoded.
    pub fn refresh(&mut self, records: &Records, prefix: &str) -> usize {
        let mut cached = std::mem::take(&mut self.by_key);
        let mut decoded = 0;
        for record in records.store().scan(prefix) {
            let part = match cached.remove(&record.key) {
                Some((seen, part)) if seen == record.version => part,
                _ => {
                    decoded += 1;
                    part_of::<T, P>(&record).ok()
                }
            };
            self.by_key.insert(record.key, (record.version, part));
        }
        decoded
    }

    pub fn iter(&self) -> impl Iterator<Item = &P> {
        self.by_key.values().filter_map(|(_, part)| part.as_ref())
    }
}

#[cfg(test)]
mod tests {
    use serde::{Deserialize, Serialize};

    use super::*;
    use crate::store::MemoryStore;

    #[derive(Serialize, Deserialize)]
    struct Whole {
        name: String,
        rest: u32,
    }

    impl RecordBody for Whole {
        const KIND: u8 = 201;
    }

    #[derive(Deserialize)]
    struct Name {
        name: String,
    }

    #[tokio::test]
    async fn only_records_that_have_changed_are_decoded_again() {
        let records = Records::join(Arc::new(MemoryStore::new()), "a").await.unwrap();
        let whole = |name: &str| Whole { name: name.into(), rest: 1 };
        let put = |key: &'static str, version: u64, name: &str| {
            records.commit(key, version, Default::default(), &whole(name))
        };
        let first = put("x/1", 0, "one").await.unwrap();
        put("x/2", 0, "two").await.unwrap();
        put("y/3", 0, "three").await.unwrap();
        let mut parts = Parts::<Whole, Name>::default();
        assert_eq!((parts.refresh(&records, "x/"), parts.refresh(&records, "x/")), (2, 0));
        let second = put("x/1", first, "uno").await.unwrap();
        assert_eq!(parts.refresh(&records, "x/"), 1);
        assert_eq!(parts.iter().map(|part| part.name.as_str()).collect::<Vec<_>>(), ["uno", "two"]);
        records.remove("x/1", second).await.unwrap();
        assert_eq!((parts.refresh(&records, "x/"), parts.iter().count()), (0, 1));
    }
}
