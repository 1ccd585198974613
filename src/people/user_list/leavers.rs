//! Remembers the people whom a table has marked as having left, so that a later row without a status gives no access back.
//!
//! Only hashes are kept. Those of imports are in the store, and those of the users file lie beside each node's copy of it.
//! A person is forgotten when a row marks the person as active, or when a whole list has no row of the person.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_config::Diagnostic;
use lyncpin_core::people::user_index::USERS_MAX;
use lyncpin_node::store::RecordBody;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_protocol::text::counted;
use serde::{Deserialize, Serialize};

use super::records::LEAVERS;
use super::{UserList, UserRefused};
use crate::identity::Description;

/// Each person has up to five.
const MARKS_MAX: usize = 5 * USERS_MAX;
/// The records among which the marks are divided.
const BUCKETS: u64 = 1024;
/// The name's hash in the marks of a row without a name.
const NAMELESS: u64 = 0;
/// These follow the hash of a name alone, and state whether the row had an id or an address.
const WITHOUT_KEYS: u64 = 1;
const WITH_KEYS: u64 = 2;

/// The hash of an id, address or phone, and that of the name beside it. So a successor has other marks.
type Mark = (u64, u64);

/// The people who have left, according to one source.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Leavers {
    marks: BTreeSet<Mark>,
}

impl RecordBody for Leavers {
    const KIND: u8 = RecordType::UserBucket as u8;
}

impl Leavers {
    pub(crate) fn is_empty(&self) -> bool {
        self.marks.is_empty()
    }

    pub fn has(&self, row: &Description) -> bool {
        !self.marks_of(row).is_empty()
    }

    /// Adds the `disabled` rows of a table, unless their people also have `enabled` ones.
    pub(crate) fn update(
        &mut self,
        disabled: impl Iterator<Item = Description>,
        enabled: impl Iterator<Item = Description>,
    ) {
        for row in disabled {
            if self.marks.len() < MARKS_MAX {
                self.add(&row);
            }
        }
        if self.is_empty() {
            return;
        }
        for row in enabled {
            for mark in self.marks_of(&row) {
                self.marks.remove(&mark);
            }
        }
    }

    fn add(&mut self, row: &Description) {
        let name = row.name_hash();
        self.marks.extend(row.key_hashes().map(|key| (key, name.unwrap_or(NAMELESS))));
        if let Some(name) = name {
            self.marks.extend(row.phone_hashes().map(|phone| (phone, name)));
            self.marks.insert((name, if row.key_hashes().next().is_some() { WITH_KEYS } else { WITHOUT_KEYS }));
        }
    }

    /// The marks that fit a row. A name alone counts only if the two rows cannot be compared by an id or an address.
    fn marks_of(&self, row: &Description) -> Vec<Mark> {
        let Some(name) = row.name_hash() else {
            return row.key_hashes().flat_map(|key| self.marks.range((key, 0)..=(key, u64::MAX))).copied().collect();
        };
        let mut marks = Vec::from_iter(row.key_hashes().flat_map(|key| [(key, name), (key, NAMELESS)]));
        if marks.is_empty() {
            marks.push((name, WITH_KEYS));
        }
        marks.push((name, WITHOUT_KEYS));
        marks.extend(row.phone_hashes().map(|phone| (phone, name)));
        marks.retain(|mark| self.marks.contains(mark));
        marks
    }
}

/// Warns of rows that are treated as disabled, because they state no status. `first`: the person of the first one.
pub(crate) fn still_out(rows: usize, first: &Description) -> Diagnostic {
    Diagnostic::warning("status_missing", "status")
        .value(counted(rows, "row"))
        .allowed(format!("people who were marked as having left stay without access; the first one is {first}"))
        .remedy("if they have returned, write `Active` in a column `Status`, or add them under Users")
}

impl UserList {
    /// The leavers of all imports. Call it on a thread that serves no session.
    pub fn leavers(&self) -> Leavers {
        self.marks_under(LEAVERS)
    }

    pub(crate) fn marks_under(&self, prefix: &'static str) -> Leavers {
        let buckets = self.records().load_all::<Leavers>(prefix).flatten();
        Leavers { marks: buckets.flat_map(|bucket| bucket.value.marks).collect() }
    }

    pub(crate) async fn store_marks(&self, prefix: &'static str, leavers: Leavers) -> Result<(), UserRefused> {
        let divide = move || {
            let mut buckets: BTreeMap<Arc<str>, Leavers> = BTreeMap::new();
            for mark in leavers.marks {
                buckets.entry(format!("{prefix}{:03x}", mark.0 % BUCKETS).into()).or_default().marks.insert(mark);
            }
            buckets
        };
        self.write_buckets(prefix.to_owned(), divide).await.map(drop)
    }
}
