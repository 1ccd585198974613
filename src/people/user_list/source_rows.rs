//! The rows as their sources have them, including those that wait for an answer.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_index::user_hash;
use lyncpin_core::people::user_list::{ListedUser, Source};
use lyncpin_node::store::site::Edit;
use lyncpin_node::store::{Record, part_of};
use serde::{Deserialize, Serialize};

use super::builder::log_unreadable;
use super::file_source::source_users;
use super::index::user_in;
use super::manual_users::BATCH;
use super::records::{Bucket, ManualUser, SourceUser, manual_key, prefix, source_of};
use super::{UserList, UserRefused};
use crate::identity::Description;

/// An entry, with the facts that only the comparison needs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SourceRow {
    pub source: Source,
    pub user: ListedUser,
    pub revision: u64,
    pub employee_id: Option<String>,
    /// Whether a manual user is meant to override the other sources. `None`: only while it differs from them.
    pub is_exception: Option<bool>,
    /// An import has given a manual user this phone, and no administrator has stated that it is shared.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_imported: bool,
}

impl SourceRow {
    pub(crate) fn new(source: Source, user: ListedUser, employee_id: Option<String>) -> Self {
        Self { source, user, revision: 0, employee_id, is_exception: None, is_imported: false }
    }

    pub fn address(&self) -> Address {
        Address::of(&self.user.appearance.sip)
    }

    pub fn description(&self) -> Description {
        Description { employee_id: self.employee_id.clone(), ..Description::from(&self.user) }
    }
}

/// Reads every record: call it on a thread that serves no session. The sources are in the order in which they count.
pub fn all(list: &UserList) -> impl Iterator<Item = SourceRow> {
    manual_rows(list).chain(read_from(list, Source::File)).chain(read_from(list, Source::ActiveDirectory))
}

/// The same without the rows that wait, and with the former ones that apply instead.
pub(crate) fn masked(list: &UserList) -> impl Iterator<Item = SourceRow> {
    let mask = list.in_use().basis.mask.clone();
    let kept = Vec::from_iter(mask.kept_rows());
    let read = read_from(list, Source::File).chain(read_from(list, Source::ActiveDirectory));
    let read = read.filter(move |row| !mask.hides(row.source, &row.user.appearance.sip));
    manual_rows(list).chain(kept).chain(read)
}

/// The part of [`masked`] that belongs to these users ([`user_in`]). Reads only their records.
pub(crate) fn masked_of(list: &UserList, users: &BTreeSet<u64>) -> Vec<SourceRow> {
    let mask = list.in_use().basis.mask.clone();
    let mut rows = Vec::from_iter(mask.kept_rows().filter(|row| users.contains(&user_in(row))));
    let stored = list.index().rows_of(users);
    rows.extend(stored.into_iter().filter(|row| !mask.hides(row.source, &row.user.appearance.sip)));
    rows.sort_by_key(|row| row.source);
    rows
}

/// The part of [`masked`] with this address.
pub(crate) fn masked_at(list: &UserList, address: &str) -> Vec<SourceRow> {
    masked_of(list, &BTreeSet::from_iter(user_hash(address)))
}

/// The part of [`masked`] whose users have a fact of this description.
pub(crate) fn resembling(list: &UserList, description: &Description) -> Vec<SourceRow> {
    let mut users = list.index().catalogue().resembling(description, usize::MAX);
    users.extend(description.address.as_ref().and_then(|address| user_hash(address.as_str())));
    let facts = Vec::from_iter(description.hashes());
    let is_similar = |row: &SourceRow| row.description().hashes().any(|fact| facts.contains(&fact));
    users.extend(list.in_use().basis.mask.kept_rows().filter(is_similar).map(|row| user_in(&row)));
    masked_of(list, &users)
}

pub fn manual_rows(list: &UserList) -> impl Iterator<Item = SourceRow> {
    read_from(list, Source::Manual)
}

/// The rows of one source.
pub fn read_from(list: &UserList, source: Source) -> impl Iterator<Item = SourceRow> + use<> {
    // The rows come either from this node's file or from the store.
    let local_file = list.local_file();
    let is_local = source == Source::File && list.counts(&local_file);
    let file = is_local.then_some(local_file);
    let records = if is_local { Vec::new() } else { list.records().store().scan(&prefix(source)) };

    let in_file = file.into_iter().flat_map(|file| source_users(file.users));
    let in_file = in_file.map(move |one| SourceRow::new(source, one.user, one.employee_id));
    records.into_iter().flat_map(|record| rows_in(&record)).map(|(row, _)| row).chain(in_file)
}

/// Each row of a record with its rank. An unreadable record costs its own users only.
pub(super) fn rows_in(record: &Record) -> Vec<(SourceRow, u32)> {
    let rows = match source_of(&record.key) {
        None => Ok(Vec::new()),
        Some(source @ Source::Manual) => part_of::<ManualUser, ManualUser>(record).map(|entry| {
            let ManualUser { user, revision, employee_id, is_exception, is_imported, .. } = entry;
            vec![(SourceRow { source, user, revision, employee_id, is_exception, is_imported }, 0)]
        }),
        Some(source) => part_of::<Bucket, Bucket>(record).map(|bucket| {
            let ranked = |SourceUser { user, rank, employee_id }| (SourceRow::new(source, user, employee_id), rank);
            bucket.users.into_iter().map(ranked).collect()
        }),
    };
    rows.inspect_err(log_unreadable).unwrap_or_default()
}

/// Writes the manual users with these ids, or removes them (`None`), and merges the list.
pub async fn revise(list: &Arc<UserList>, changes: Vec<(String, Option<SourceRow>)>) -> Result<(), UserRefused> {
    if changes.is_empty() {
        return Ok(());
    }
    let changes: BTreeMap<Arc<str>, Option<SourceRow>> =
        changes.into_iter().map(|(id, row)| (manual_key(&id).into(), row)).collect();
    let mut replaced = Vec::new();
    for (key, row) in &changes {
        replaced.push((key, row.as_ref().map(|row| &row.user)));
    }
    list.note_replaced(replaced).await?;
    let decide = |key: &str, stored: Option<&ManualUser>| match changes[key].clone() {
        Some(SourceRow { user, employee_id, is_exception, is_imported, .. }) => {
            Edit::Put(ManualUser { employee_id, is_exception, is_imported, ..list.entry(user, stored) })
        }
        None => Edit::Remove,
    };
    let keys: Vec<Arc<str>> = changes.keys().cloned().collect();
    list.edit_many(&keys, BATCH, decide).await?;
    list.rebuild().await;
    Ok(())
}
