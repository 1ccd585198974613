//! The rows as their sources have them, including those that wait for an answer.

use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_list::{ListedUser, Source};
use lyncpin_node::store::site::Edit;
use lyncpin_node::store::{Loaded, Unreadable};
use serde::{Deserialize, Serialize};

use super::builder::log_unreadable;
use super::file_source::source_users;
use super::manual_users::BATCH;
use super::records::{Bucket, MANUAL, ManualUser, manual_key, prefix};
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
    let kept = mask.kept.clone().into_iter().map(|user| SourceRow::new(Source::File, user, None));
    let read = read_from(list, Source::File).chain(read_from(list, Source::ActiveDirectory));
    let read = read.filter(move |row| !mask.hides(row.source, &row.user.appearance.sip));
    manual_rows(list).chain(kept).chain(read)
}

pub fn manual_rows(list: &UserList) -> impl Iterator<Item = SourceRow> {
    readable(list.records().load_partial::<ManualUser, ManualUser>(MANUAL)).map(|entry| {
        let ManualUser { user, revision, employee_id, is_exception, is_imported, .. } = entry;
        SourceRow { source: Source::Manual, user, revision, employee_id, is_exception, is_imported }
    })
}

/// The rows of the users file, or of Active Directory.
pub fn read_from(list: &UserList, source: Source) -> impl Iterator<Item = SourceRow> {
    // The rows come either from this node's file or from the store.
    let local_file = list.local_file();
    let is_local = source == Source::File && list.counts(&local_file);
    let file = is_local.then_some(local_file);
    let records = if is_local { Vec::new() } else { list.records().store().scan(&prefix(source)) };

    let buckets = records.into_iter().filter_map(move |record| list.records().load::<Bucket>(&record.key).transpose());
    let in_file = file.into_iter().flat_map(|file| source_users(file.users));
    let users = readable(buckets).flat_map(|bucket| bucket.users).chain(in_file);
    users.map(move |one| SourceRow::new(source, one.user, one.employee_id))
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

/// An unreadable record costs its own users only.
fn readable<T>(loaded: impl Iterator<Item = Result<Loaded<T>, Unreadable>>) -> impl Iterator<Item = T> {
    loaded.filter_map(|loaded| loaded.inspect_err(log_unreadable).ok()).map(|loaded| loaded.value)
}
