//! The records with which another node continues.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::machine::{Batch, Mark, ObjectId};
use crate::id::Moment;
use crate::store::job::Roster;
use crate::store::site::{Edit, EditError};
use crate::store::{RecordBody, Records};

/// A seat for each node that can send.
pub(super) const ROSTER: Roster<90> = Roster { prefix: "site/calls/teams/nodes/" };
/// The object id follows.
const MARKS: &str = "site/calls/teams/marks/";
const PAUSE: &str = "site/calls/teams/pause";

impl RecordBody for Mark {
    const KIND: u8 = 91;
}

#[derive(PartialEq, Serialize, Deserialize)]
struct Pause {
    until: Moment,
}

impl RecordBody for Pause {
    const KIND: u8 = 92;
}

pub(super) fn marks(records: &Records) -> Vec<(ObjectId, Mark)> {
    let all = records.load_all::<Mark>(MARKS).flatten();
    all.filter_map(|mark| Some((ObjectId::parse(mark.key.strip_prefix(MARKS)?)?, mark.value))).collect()
}

pub(super) fn paused_until(records: &Records) -> Moment {
    records.load::<Pause>(PAUSE).ok().flatten().map(|pause| pause.value.until).unwrap_or_default()
}

pub(super) async fn save(records: &Records, batch: &Batch) -> Result<(), EditError<Infallible>> {
    if let Some(until) = batch.paused_until {
        records.edit::<Pause, Infallible>(PAUSE, |_| Ok(Edit::Put(Pause { until }))).await?;
    }
    let marks: BTreeMap<Arc<str>, Option<&Mark>> =
        batch.marks.iter().map(|(id, mark)| (format!("{MARKS}{id}").into(), mark.as_ref())).collect();
    let keys: Vec<Arc<str>> = marks.keys().cloned().collect();
    records.edit_all(&keys, |key, _| Ok(marks[key].cloned().map_or(Edit::Remove, Edit::Put))).await
}
