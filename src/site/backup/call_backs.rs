//! Restores the open call-backs that are missing here, without the people who have been removed since.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_node::actor::node::Node;
use lyncpin_node::calls::{CALL_BACKS, keep_call_back};
use lyncpin_node::store::site::{Edit, EditError};
use lyncpin_node::store::{Record, part_of};
use lyncpin_proto::machine::call_back::CallBack;
use lyncpin_proto::machine::restore::{Skip, Tally};

use super::people::SavedPeople;

/// Records in one change.
const BATCH: usize = 64;

pub(super) async fn restore(node: &Node, saved: Vec<Record>, people: &SavedPeople) -> Result<Tally, EditError<!>> {
    let mut tally = Tally::default();
    for some in saved.chunks(BATCH) {
        let mut pending: BTreeMap<Arc<str>, CallBack> = BTreeMap::new();
        for record in some {
            let name = record.key.trim_start_matches(CALL_BACKS);
            let Ok(mut call_back) = part_of::<CallBack, CallBack>(record) else {
                tally.skip(Skip::Unreadable, name);
                continue;
            };
            call_back
                .remove_people(|person| people.address_of(person).is_none_or(|address| people.is_left_out(&address)));
            if call_back.is_pending()
                && !call_back.owed_by.is_empty()
                && keep_call_back(&node.call_feed, &mut call_back)
            {
                pending.insert(record.key.clone(), call_back);
            }
        }
        let keys: Vec<Arc<str>> = pending.keys().cloned().collect();
        let mut present = BTreeSet::new();
        let decide = |key: &str, stored: Option<&CallBack>| {
            if stored.is_some() {
                present.insert(key.to_owned());
                return Ok(Edit::Keep);
            }
            Ok(Edit::Put(pending[key].clone()))
        };
        node.records.edit_all(&keys, decide).await?;
        tally.restored += keys.len() - present.len();
        for key in present {
            tally.skip(Skip::Present, key.trim_start_matches(CALL_BACKS));
        }
    }
    Ok(tally)
}
