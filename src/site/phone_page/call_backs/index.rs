//! The call-backs of all teams, as this node has read them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_proto::machine::call_back::{CallBack, Owner};
use lyncpin_proto::machine::personal_phone::{MISSED_MAX, OPEN_CALL_BACKS_MAX};

/// Whether a call-back is open, when its call began, and the key of its record.
type Place = (bool, u64, Arc<str>);

#[derive(Default)]
pub(in crate::phone_page) struct TeamCallBacks {
    by_key: BTreeMap<Arc<str>, Arc<CallBack>>,
    by_owner: BTreeMap<Owner, BTreeSet<Place>>,
    /// The caller and the key of each open one.
    open: BTreeSet<(String, Arc<str>)>,
}

impl TeamCallBacks {
    /// `None`: the record is deleted. Returns those whose lists change.
    pub fn replace(&mut self, key: &Arc<str>, next: Option<CallBack>) -> Vec<Owner> {
        let place = |one: &CallBack| (one.settled_by.is_none(), one.call.started_ms, key.clone());
        let mut concerned = Vec::new();
        if let Some(before) = self.by_key.remove(key) {
            self.open.remove(&(before.call.number.clone(), key.clone()));
            for owner in &before.owed_by {
                self.by_owner.entry(owner.clone()).or_default().remove(&place(&before));
            }
            concerned.clone_from(&before.owed_by);
        }
        if let Some(next) = next {
            self.open.extend(next.settled_by.is_none().then(|| (next.call.number.clone(), key.clone())));
            for owner in &next.owed_by {
                self.by_owner.entry(owner.clone()).or_default().insert(place(&next));
            }
            concerned.clone_from(&next.owed_by);
            self.by_key.insert(key.clone(), Arc::new(next));
        }
        concerned
    }

    /// The newest open and settled ones of each owner, each once.
    pub fn of(&self, owners: &[Owner]) -> Vec<Arc<CallBack>> {
        let first_open: Place = (true, 0, "".into());
        let mut keys = BTreeSet::new();
        for places in owners.iter().filter_map(|owner| self.by_owner.get(owner)) {
            let open = places.range(&first_open..).rev().take(OPEN_CALL_BACKS_MAX);
            keys.extend(open.chain(places.range(..&first_open).rev().take(MISSED_MAX)).map(|(.., key)| key));
        }
        keys.into_iter().filter_map(|key| self.by_key.get(key).cloned()).collect()
    }

    /// When the call of this owner's newest open one began.
    pub fn newest_open_ms(&self, owner: &Owner) -> Option<u64> {
        let (is_open, started_ms, _) = self.by_owner.get(owner)?.last()?;
        is_open.then_some(*started_ms)
    }

    /// The open ones of this caller, with their keys.
    pub fn open_for(&self, number: &str) -> Vec<(Arc<str>, Arc<CallBack>)> {
        let open = self.open.range((number.to_owned(), "".into())..).take_while(|(other, _)| other == number);
        open.filter_map(|(_, key)| Some((key.clone(), self.by_key.get(key)?.clone()))).collect()
    }
}
