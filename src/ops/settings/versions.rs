//! The versions in the record store. Each is a record that is created once, so two changes cannot get one number.

use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_config::site::Version;
use lyncpin_http::ApiError;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::{Edit, EditError};
use lyncpin_node::store::{Record, Records, part_of};

use super::SettingsFailure;

pub const PREFIX: &str = RecordType::SettingsVersion.prefix();
/// Older ones are removed.
const VERSIONS_MAX: usize = 50;

/// Oldest first.
pub fn all(records: &Records) -> Vec<Version> {
    records.store().scan(PREFIX).iter().filter_map(decode).collect()
}

pub(super) fn newest_record(records: &Records) -> Option<Record> {
    records.store().scan(PREFIX).pop()
}

pub(crate) fn decode(record: &Record) -> Option<Version> {
    part_of::<Version, Version>(record).ok()
}

/// False: another version has its number.
pub(crate) async fn append(records: &Records, version: &Version) -> Result<bool, ApiError> {
    append_all(records, std::slice::from_ref(version)).await
}

/// In one commit, so the nodes use only the last one.
pub(crate) async fn append_all(records: &Records, versions: &[Version]) -> Result<bool, ApiError> {
    let by_key: BTreeMap<Arc<str>, &Version> =
        versions.iter().map(|one| (format!("{PREFIX}{:012}", one.number).into(), one)).collect();
    let create =
        |key: &str, present: Option<&Version>| present.map_or(Ok(Edit::Put(by_key[key].clone())), |_| Err("it exists"));
    match records.edit_all(&Vec::from_iter(by_key.keys().cloned()), create).await {
        Ok(()) => {}
        Err(EditError::Rejected(_)) => return Ok(false),
        Err(error) => return Err(ApiError::failed(SettingsFailure::Unresolved(error.into()))),
    }
    let stored = records.store().scan(PREFIX);
    let oldest: Vec<_> = stored.iter().rev().skip(VERSIONS_MAX).map(|record| record.key.clone()).collect();
    if !oldest.is_empty() {
        // Err: the next change removes them.
        let _ = records.edit_all(&oldest, |_, _: Option<&Version>| Ok::<_, ()>(Edit::Remove)).await;
    }
    Ok(true)
}
