//! Finds the rows of some users without reading all, and tells which rows have changed.
//!
//! Each changed row raises the *revision*. After a large change, or a change of this node's file, it is not known which
//! users are concerned, and the readers of the index read all rows.

mod catalogue;

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use lyncpin_core::people::user_index::user_hash;
use lyncpin_core::people::user_list::Source;
use lyncpin_node::store::{Parts, Record};
use parking_lot::MutexGuard;

pub(crate) use self::catalogue::{Catalogue, RowSummary};
use super::UserList;
use super::file_source::{file_rows_of, source_users};
use super::records::{PREFIX, source_of};
use super::source_rows::{SourceRow, rows_in};
use crate::files::FileUsers;

/// A change of more records, or of more users, is a large one.
const CHANGED_MAX: usize = 256;
/// Changed rows that are remembered.
const CHANGES_MAX: usize = 4 * CHANGED_MAX;

#[derive(Default)]
pub(crate) struct Index {
    stored: Parts<Record>,
    /// The digest of this node's file, and whether its users count instead of the stored ones.
    file: Option<(u64, bool)>,
    local: Option<FileUsers>,
    revision: u64,
    /// The last one has led to the present revision.
    changes: VecDeque<Change>,
    /// `None`: no reader has needed it since the last large change.
    catalogue: Option<Catalogue>,
}

/// An edited row is removed and added.
struct Change {
    row: SourceRow,
    is_added: bool,
}

/// The [`user_hash`] of a row. All rows without an address have 0.
pub(crate) fn user_in(row: &SourceRow) -> u64 {
    user_hash(&row.user.appearance.sip).unwrap_or_default()
}

impl UserList {
    /// The index, with all changes that this node has stored. Call it on a thread that serves no session.
    pub(crate) fn index(&self) -> MutexGuard<'_, Index> {
        let mut index = self.index.lock();
        let file = self.local_file();
        let is_local = self.counts(&file);
        let is_same_file = index.file.replace((file.digest, is_local)) == Some((file.digest, is_local));
        index.local = is_local.then_some(file.users);

        let keep = |record: &Record| source_of(&record.key).map(|_| record.clone());
        let mut changed = index.stored.refresh(self.records(), PREFIX, keep);
        changed.retain(|(key, _)| index.counts(key));
        if !is_same_file || index.note(changed).is_none() {
            index.revision += 1;
            index.changes.clear();
            index.catalogue = None;
        }
        index
    }
}

impl Index {
    fn counts(&self, key: &str) -> bool {
        source_of(key).is_some_and(|source| source != Source::File || self.local.is_none())
    }

    /// `changed`: each key with its former record. `None`: the change is a large one.
    fn note(&mut self, changed: Vec<(Arc<str>, Option<Record>)>) -> Option<()> {
        if changed.len() > CHANGED_MAX {
            return None;
        }
        let (mut users, mut keys) = (BTreeSet::new(), BTreeSet::new());
        for (key, former) in changed {
            let [before, now] =
                [former.as_ref(), self.stored.get(&key)].map(|one| one.map(rows_in).unwrap_or_default());
            for (one, other, is_added) in [(&before, &now, false), (&now, &before, true)] {
                for (row, _) in one.iter().filter(|ranked| !other.contains(ranked)) {
                    users.insert(user_hash(&row.user.appearance.sip)?);
                    self.changes.push_back(Change { row: row.clone(), is_added });
                    self.revision += 1;
                }
            }
            keys.insert(key);
        }
        if users.len() > CHANGED_MAX {
            return None;
        }
        self.changes.drain(..self.changes.len().saturating_sub(CHANGES_MAX));
        if let Some(mut catalogue) = self.catalogue.take_if(|_| !users.is_empty()) {
            keys.extend(catalogue.keys_of(&users));
            catalogue.remove(&users);
            catalogue.extend(self.rows_at(&keys, &users));
            self.catalogue = Some(catalogue);
        }
        Some(())
    }

    pub fn revision(&self) -> u64 {
        self.revision
    }

    fn changes_after(&self, revision: u64) -> Option<impl DoubleEndedIterator<Item = &Change>> {
        let count = self.revision.checked_sub(revision)? as usize;
        Some(self.changes.range(self.changes.len().checked_sub(count)?..))
    }

    /// The rows that were added or removed after this revision. `None`: any row may have been.
    pub fn changed_rows(&self, revision: u64) -> Option<impl Iterator<Item = &SourceRow>> {
        Some(self.changes_after(revision)?.map(|change| &change.row))
    }

    /// The records whose rows count.
    pub fn records(&self) -> impl Iterator<Item = &Record> {
        self.stored.iter().filter(|(key, _)| self.counts(key)).map(|(_, record)| record)
    }

    /// The users of this node's file, if they count.
    pub fn local_users(&self) -> Option<FileUsers> {
        self.local.clone()
    }

    pub fn catalogue(&mut self) -> &Catalogue {
        let catalogue = self.catalogue.take().unwrap_or_else(|| {
            let in_file = self.local_users().into_iter().flat_map(source_users);
            let in_file = in_file.map(|one| (None, SourceRow::new(Source::File, one.user, one.employee_id)));
            let mut catalogue = Catalogue::default();
            catalogue.extend(self.records().flat_map(keyed_rows).chain(in_file));
            catalogue
        });
        self.catalogue.insert(catalogue)
    }

    /// The records with rows of these users.
    pub fn records_of(&mut self, users: &BTreeSet<u64>) -> Vec<Record> {
        let keys = self.catalogue().keys_of(users);
        keys.iter().filter_map(|key| self.stored.get(key).cloned()).collect()
    }

    /// The rows of these users, in the order in which their sources count.
    pub fn rows_of(&mut self, users: &BTreeSet<u64>) -> Vec<SourceRow> {
        let keys = self.catalogue().keys_of(users);
        let mut rows = Vec::from_iter(self.rows_at(&keys, users).map(|(_, row)| row));
        rows.sort_by_key(|row| row.source);
        rows
    }

    /// The rows that these users had at a recent revision.
    pub fn former_rows_of(&mut self, users: &BTreeSet<u64>, revision: u64) -> Option<Vec<SourceRow>> {
        let mut rows = self.rows_of(users);
        for Change { row, is_added } in self.changes_after(revision)?.rev() {
            match is_added {
                _ if !users.contains(&user_in(row)) => {}
                true => _ = rows.remove(rows.iter().position(|other| other == row)?),
                false => rows.push(row.clone()),
            }
        }
        Some(rows)
    }

    fn rows_at<'i>(
        &'i self,
        keys: &'i BTreeSet<Arc<str>>,
        users: &'i BTreeSet<u64>,
    ) -> impl Iterator<Item = (Option<Arc<str>>, SourceRow)> {
        let stored = keys.iter().filter_map(|key| self.stored.get(key)).flat_map(keyed_rows);
        let in_file = self.local.iter().flat_map(|file| file_rows_of(file, users));
        let in_file = in_file.map(|(_, one)| (None, SourceRow::new(Source::File, one.user, one.employee_id)));
        stored.filter(|(_, row)| users.contains(&user_in(row))).chain(in_file)
    }
}

fn keyed_rows(record: &Record) -> impl Iterator<Item = (Option<Arc<str>>, SourceRow)> {
    rows_in(record).into_iter().map(|(row, _)| (Some(record.key.clone()), row))
}
