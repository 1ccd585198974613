//! Merges the records of all sources, and this node's own file, into one user list.
//!
//! If the file is the only source, its list is used as it is. After a small change, only the affected users are merged
//! again. All users are merged after a large change, after a change of the file, and while a question masks rows.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::people::user_list::{CONFLICTS_MAX, Conflict, ListedUser, Source, SourceEntry, merge};
use lyncpin_node::store::changes::Contents;
use lyncpin_node::store::{Record, Unreadable, part_of};

use super::file_source::{LocalFile, source_users, source_users_of};
use super::held_back::{self, CONFLICTS, Mask};
use super::index::{Index, user_in};
use super::list::{InUse, UserList};
use super::records::{Bucket, Head, ManualUser, OutlineOfBucket, OutlineOfUser, SourceUser, head_key, source_of};
use super::source_rows::{self, SourceRow};
use crate::files::{FileUsers, UserIndex, digest};

/// The sources of a list. If they are the same, so is the list.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Basis {
    /// The revision of the [index](super::index).
    pub revision: u64,
    /// The list is that of this node's file, whose entries have no places.
    is_file: bool,
    conflicts: Contents,
    pub mask: Arc<Mask>,
}

/// An entry as its source has it.
pub struct ListedEntry {
    pub source: Source,
    pub user: ListedUser,
    /// For a change of the entry; 0: it cannot be changed here.
    pub revision: u64,
}

impl From<SourceRow> for ListedEntry {
    fn from(SourceRow { source, user, revision, .. }: SourceRow) -> Self {
        Self { source, user, revision }
    }
}

impl UserList {
    /// The state of a source that is read as a whole. `None`: it was never read.
    pub fn head(&self, source: Source) -> Option<Head> {
        match self.records().load::<Head>(&head_key(source)) {
            Ok(head) => head.map(|loaded| loaded.value),
            Err(error) => {
                log_unreadable(&error);
                None
            }
        }
    }

    /// Whether the users of this node's file are those of the pair. They are read from the file then, as before
    /// there was a list for both nodes.
    pub(crate) fn counts(&self, file: &LocalFile) -> bool {
        file.is_newest() || self.head(Source::File).is_none_or(|head| head.digest == file.digest)
    }

    /// False: a source is being written, or this node's file is newer than the store, so the nodes may list other users.
    pub fn is_whole(&self) -> bool {
        let file = self.local_file();
        // A source that was never read has no users.
        if let Some(head) = self.head(Source::ActiveDirectory)
            && !head.is_whole
            && head.read_at_ms != 0
        {
            return false;
        }
        if !self.is_shared {
            return true;
        }
        let Some(head) = self.head(Source::File) else { return true };
        head.is_whole && (head.digest == file.digest || !self.counts(&file))
    }

    /// `None`: nothing has changed since `previous`.
    pub(super) fn build(&self, previous: &InUse) -> Option<InUse> {
        let conflicts = Contents::of(&self.records().store().scan(CONFLICTS));
        let mask = if conflicts == previous.basis.conflicts {
            previous.basis.mask.clone()
        } else {
            Arc::new(Mask::new(&held_back::conflicts(self.records())))
        };
        let mut index = self.index();
        let file = index.local_users();
        let is_file = file.is_some() && mask.is_empty() && index.records().next().is_none();
        let basis = Basis { revision: index.revision(), is_file, conflicts, mask };
        if basis == previous.basis {
            return None;
        }
        if let Some(file) = file.as_ref().filter(|_| is_file) {
            let counts = BTreeMap::from([(Source::File, file.user_index.len())]);
            return Some(InUse::new(file.user_index.clone(), counts, basis));
        }

        let is_comparable = basis.mask.is_empty() && previous.basis.mask.is_empty() && !previous.basis.is_file;
        if is_comparable && let Some(next) = self.updated(previous, &mut index) {
            return Some(InUse { basis, ..next });
        }
        let records = Vec::from_iter(index.records().cloned());
        drop(index);
        let next = self.merged(&records, file, &basis.mask)?;
        Some(InUse { basis, ..next })
    }

    /// Merges all entries. `file`: the users of this node's file, if they count.
    fn merged(&self, records: &[Record], file: Option<FileUsers>, mask: &Mask) -> Option<InUse> {
        let mut entries = Vec::from_iter(records.iter().flat_map(|record| self.entries_in(record)));
        entries.retain(|entry| !mask.hides(entry.source, &entry.appearance.sip));
        if let Some(file) = file {
            for row in source_users(file) {
                if !mask.hides(Source::File, &row.user.appearance.sip) {
                    entries.push(self.source_entry(Source::File, row));
                }
            }
        }
        for former in &mask.kept {
            entries.push(self.placed(Source::File, former.id.clone(), 0, former.appearance.clone()));
        }

        let read = entries.len();
        let merged = merge(entries);
        let mut counts = BTreeMap::new();
        for entry in &merged.entries {
            *counts.entry(entry.source).or_default() += 1;
        }
        match UserIndex::placed(merged.entries.into_iter().map(|entry| (entry.place(), entry.appearance))) {
            Ok(user_list) => {
                let conflicts = merged.conflicts;
                let conflicts_count = merged.conflicts_count;
                let next = InUse::new(Arc::new(user_list), counts, Basis::default());
                Some(InUse { conflicts, conflicts_count, read, ..next })
            }
            Err(faults) => {
                tracing::error!(faults = faults.len(), first = ?faults.first(), "the users stay as they were: a bug");
                None
            }
        }
    }

    /// Merges only the users whose entries have changed since `previous`. `None`: all must be merged.
    fn updated(&self, previous: &InUse, index: &mut Index) -> Option<InUse> {
        // Of many conflicts, only the first are known.
        if previous.conflicts.len() < previous.conflicts_count {
            return None;
        }
        let users: BTreeSet<u64> = index.changed_rows(previous.basis.revision)?.map(user_in).collect();
        let mut entries = Vec::from_iter(index.records_of(&users).iter().flat_map(|record| self.entries_in(record)));
        let read = entries.len();
        entries.retain(|entry| users.contains(&entry.user()));
        for row in index.local_users().iter().flat_map(|file| source_users_of(file, &users)) {
            entries.push(self.source_entry(Source::File, row));
        }
        let merged = merge(entries);

        // The digest is a sum over the entries, so it can be corrected like the counts.
        let mut counts = previous.counts.clone();
        let mut sum = previous.digest;
        for (place, entry) in users.iter().flat_map(|user| previous.user_index.entries_of(*user)) {
            let count = counts.entry(Source::of_place(place)).or_default();
            *count = count.saturating_sub(1);
            sum = sum.wrapping_sub(digest(std::iter::once(entry)));
        }
        for entry in &merged.entries {
            *counts.entry(entry.source).or_default() += 1;
            sum = sum.wrapping_add(digest(std::iter::once(entry.appearance.borrowed())));
        }
        counts.retain(|_, count| *count > 0);

        let entries = merged.entries.into_iter().map(|entry| (entry.place(), entry.appearance)).collect();
        let user_list = Arc::new(previous.user_index.patched(&users, entries)?);
        let retained = previous.conflicts.iter().filter(|conflict| !users.contains(&conflict.user)).cloned();
        let mut conflicts: Vec<Conflict> = retained.chain(merged.conflicts).collect();
        conflicts.sort_by(|one, other| (one.source, &one.id).cmp(&(other.source, &other.id)));
        let conflicts_count = conflicts.len();
        let basis = Basis::default();
        conflicts.truncate(CONFLICTS_MAX);
        Some(InUse {
            user_index: user_list,
            digest: sum,
            counts,
            conflicts,
            conflicts_count,
            basis,
            changed: None,
            read,
        })
    }

    /// The entries of a record, as far as a sign-in needs them. An unreadable record costs its own users only.
    fn entries_in(&self, record: &Record) -> Vec<SourceEntry> {
        let Some(source) = source_of(&record.key) else { return Vec::new() };
        let users = match source {
            Source::Manual => part_of::<ManualUser, OutlineOfUser>(record).map(|manual| vec![manual]),
            _ => part_of::<Bucket, OutlineOfBucket>(record).map(|bucket| bucket.users),
        };
        let users = users.inspect_err(log_unreadable).unwrap_or_default();
        let entry = |OutlineOfUser { user, rank }| self.placed(source, user.id, rank, user.appearance);
        users.into_iter().map(entry).collect()
    }

    fn source_entry(&self, source: Source, SourceUser { user, rank, .. }: SourceUser) -> SourceEntry {
        self.placed(source, user.id, rank, user.appearance)
    }

    fn placed(&self, source: Source, id: String, rank: u32, appearance: Appearance) -> SourceEntry {
        let system = self.config.system_named(appearance.system.as_deref());
        SourceEntry { source, id, rank, appearance: Appearance { system, ..appearance } }
    }

    /// Every entry of every source, also those that are overridden, but none that waits for an answer. Reads every
    /// record: call it on a thread that serves no session.
    pub fn entries(&self) -> impl Iterator<Item = ListedEntry> {
        source_rows::masked(self).map(ListedEntry::from)
    }
}

pub(crate) fn log_unreadable(cause: &Unreadable) {
    tracing::error!(key = %cause.key, reason = %cause, "users of a newer version are left out: install it on this node, too");
}
