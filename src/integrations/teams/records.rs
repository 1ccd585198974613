//! The records with which another node continues.

use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_node::store::job::Roster;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::{Edit, EditError};
use lyncpin_node::store::{RecordBody, Records};
use lyncpin_proto::id::Timestamp;
use serde::{Deserialize, Serialize};

use super::machine::{Batch, Mark, ObjectId};

/// A seat for each node that can send.
pub(super) const ROSTER: Roster<{ RecordType::TeamsSeat as u8 }> = Roster { prefix: RecordType::TeamsSeat.prefix() };
/// The object id follows.
const MARKS: &str = RecordType::TeamsMark.prefix();
const PAUSE: &str = RecordType::TeamsPause.prefix();

impl RecordBody for Mark {
    const KIND: u8 = RecordType::TeamsMark as u8;
}

#[derive(PartialEq, Serialize, Deserialize)]
struct Pause {
    until: Timestamp,
}

impl RecordBody for Pause {
    const KIND: u8 = RecordType::TeamsPause as u8;
}

pub(super) fn stored_marks(records: &Records) -> Vec<(ObjectId, Mark)> {
    let all = records.load_all::<Mark>(MARKS).flatten();
    all.filter_map(|mark| Some((ObjectId::parse(mark.key.strip_prefix(MARKS)?)?, mark.value))).collect()
}

pub(super) fn stored_pause(records: &Records) -> Timestamp {
    records.load::<Pause>(PAUSE).ok().flatten().map(|pause| pause.value.until).unwrap_or_default()
}

pub(super) async fn save_marks(records: &Records, batch: &Batch) -> Result<(), EditError<!>> {
    if let Some(until) = batch.paused_until {
        records.edit::<Pause, !>(PAUSE, |_| Ok(Edit::Put(Pause { until }))).await?;
    }
    let marks: BTreeMap<Arc<str>, Option<&Mark>> =
        batch.marks.iter().map(|(id, mark)| (format!("{MARKS}{id}").into(), mark.as_ref())).collect();
    let keys: Vec<Arc<str>> = marks.keys().cloned().collect();
    records.edit_all(&keys, |key, _| Ok(marks[key].cloned().map_or(Edit::Remove, Edit::Put))).await
}
