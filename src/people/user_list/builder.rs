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
use super::index::Index;
use super::list::{InUse, UserList};
use super::records::{Bucket, Head, MANUAL, ManualUser, OutlineOfBucket, OutlineOfUser, SourceUser, head_key, prefix};
use super::source_rows::{self, SourceRow};
use crate::files::{UserIndex, digest};

/// Records, and users, that are merged by themselves after a change. If there are more, all users are merged.
const CHANGES_MAX: usize = 256;

/// The sources of a list. If they are the same, so is the list.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Basis {
    records: Contents,
    /// Digest of this node's file, and whether its users count.
    file: Option<(u64, bool)>,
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
        let node_file = self.local_file();
        let local_file_counts = self.counts(&node_file);
        let store = self.records().store();
        let mut records = [store.scan(MANUAL), store.scan(&prefix(Source::ActiveDirectory))].concat();
        let has_others = !records.is_empty();
        if !local_file_counts {
            records.extend(store.scan(&prefix(Source::File)));
        }

        let conflicts = Contents::of(&store.scan(CONFLICTS));
        let mask = if conflicts == previous.basis.conflicts {
            previous.basis.mask.clone()
        } else {
            Arc::new(Mask::new(&held_back::conflicts(self.records())))
        };
        let file = Some((node_file.digest, local_file_counts));
        let basis = Basis { records: Contents::of(&records), file, conflicts, mask };
        if basis == previous.basis {
            return None;
        }

        let mut index = self.index.lock();
        if local_file_counts && !has_others && basis.mask.is_empty() {
            index.clear();
            let user_list = node_file.users.user_index;
            let counts = BTreeMap::from([(Source::File, user_list.len())]);
            return Some(InUse::new(user_list, counts, basis));
        }

        let node_file = local_file_counts.then_some(&node_file);
        let is_unmasked = basis.mask.is_empty() && previous.basis.mask.is_empty();
        let is_comparable = is_unmasked && !index.is_empty() && basis.file == previous.basis.file;
        if is_comparable && let Some(next) = self.updated(previous, &records, node_file, &mut index) {
            return Some(InUse { basis, ..next });
        }
        let next = self.merged(&records, node_file, &basis.mask, &mut index)?;
        Some(InUse { basis, ..next })
    }

    /// Merges all entries. `file`: this node's file, if its users count.
    fn merged(&self, records: &[Record], file: Option<&LocalFile>, mask: &Mask, index: &mut Index) -> Option<InUse> {
        index.clear();
        let mut entries = Vec::new();
        for record in records {
            let mut in_record = self.entries_in(record);
            in_record.retain(|entry| !mask.hides(entry.source, &entry.appearance.sip));
            index.put(record, &in_record);
            entries.extend(in_record);
        }
        if let Some(file) = file {
            for row in source_users(file.users.clone()) {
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
                index.clear();
                tracing::error!(faults = faults.len(), first = ?faults.first(), "the users stay as they were: a bug");
                None
            }
        }
    }

    /// Merges only the users whose entries have changed since `previous`. `None`: all must be merged.
    fn updated(
        &self,
        previous: &InUse,
        records: &[Record],
        file: Option<&LocalFile>,
        index: &mut Index,
    ) -> Option<InUse> {
        let (changed, gone) = index.changes(records);
        // Of many conflicts, only the first are known.
        if changed.len() + gone.len() > CHANGES_MAX || previous.conflicts.len() < previous.conflicts_count {
            return None;
        }

        let mut users = BTreeSet::new();
        let mut known = BTreeMap::new();
        for record in changed {
            let entries = self.entries_in(record);
            users.extend(index.put(record, &entries));
            known.insert(record.key.clone(), entries);
        }
        for key in &gone {
            users.extend(index.remove(key));
        }
        if users.len() > CHANGES_MAX {
            return None;
        }

        // Other sources may have these users, too.
        for key in index.records_of(&users) {
            known.entry(key).or_insert_with_key(|key| self.stored_entries(key));
        }

        let read = known.values().map(Vec::len).sum();
        let mut entries = Vec::from_iter(known.into_values().flatten().filter(|entry| users.contains(&entry.user())));
        if let Some(file) = file {
            for row in source_users_of(&file.users, &users) {
                entries.push(self.source_entry(Source::File, row));
            }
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

    fn stored_entries(&self, key: &str) -> Vec<SourceEntry> {
        let Some(record) = self.records().store().read(key) else { return Vec::new() };
        self.entries_in(&record)
    }

    /// The entries of a record, as far as a sign-in needs them. An unreadable record costs its own users only.
    fn entries_in(&self, record: &Record) -> Vec<SourceEntry> {
        let source = match &*record.key {
            key if key.starts_with(MANUAL) => Source::Manual,
            key if key.starts_with(&prefix(Source::File)) => Source::File,
            _ => Source::ActiveDirectory,
        };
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
        source_rows::masked(self).map(|SourceRow { source, user, revision, .. }| ListedEntry { source, user, revision })
    }
}

pub(crate) fn log_unreadable(cause: &Unreadable) {
    tracing::error!(key = %cause.key, reason = %cause, "users of a newer version are left out: install it on this node, too");
}
