//! Restores the call-backs that are missing here. An open one passes on if its owners do not return.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_core::call_records::call_back::CallBack;
use lyncpin_core::restore::{Skip, Tally};
use lyncpin_node::calls::{CallFeed, keep_call_back};
use lyncpin_node::store::site::{Edit, EditError};
use lyncpin_node::store::{Record, Records, part_of};

use super::people::SavedPeople;

/// Records in one change.
const BATCH: usize = 64;

/// The tally counts the open ones. A closed one is only a mark at its recent call.
pub(super) async fn restore(
    records: &Records,
    feed: &CallFeed,
    saved: Vec<Record>,
    people: &SavedPeople,
) -> Result<Tally, EditError<!>> {
    let mut tally = Tally::default();
    for some in saved.chunks(BATCH) {
        let mut kept: BTreeMap<Arc<str>, CallBack> = BTreeMap::new();
        for record in some {
            let Ok(mut call_back) = part_of::<CallBack, CallBack>(record) else {
                tally.skip(Skip::Unreadable, "");
                continue;
            };
            call_back.remove_people(|person| people.is_gone(person));
            call_back.pass_on();
            if !call_back.owed_by.is_empty() && keep_call_back(feed, &mut call_back) {
                kept.insert(record.key.clone(), call_back);
            }
        }
        let keys: Vec<Arc<str>> = kept.keys().cloned().collect();
        let mut present = BTreeSet::new();
        let decide = |key: &str, stored: Option<&CallBack>| {
            if stored.is_some() {
                present.insert(key.to_owned());
                return Ok(Edit::Keep);
            }
            Ok(Edit::Put(kept[key].clone()))
        };
        records.edit_all(&keys, decide).await?;
        for key in keys.iter().filter(|key| kept[*key].is_pending()) {
            if present.contains(&**key) {
                tally.skip(Skip::Present, "");
            } else {
                tally.restored += 1;
            }
        }
    }
    Ok(tally)
}
