//! The calls that this node handles: found by the keys of their dialogs, and woken at their deadlines.

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::sync::Arc;

use crate::id::Moment;
use crate::machine::input::FlowId;
use crate::machine::trunk::{Call, Effect, Input, Key};
use crate::sip::Message;
use crate::store::{RecordBody, Records};

/// Prefix of the keys of calls' records.
pub const PREFIX: &str = "trunk/";

impl RecordBody for Call {
    const KIND: u8 = 42;
}

pub fn key(id: &str) -> String {
    format!("{PREFIX}{id}")
}

/// One call at this node.
pub struct CallEntry {
    /// As it is stored, unless `effects` wait.
    pub call: Box<Call>,
    /// Of its record. 0: there is none yet.
    pub version: u64,
    /// Carried out when the record is written. `None`: it is not being written.
    pub effects: Option<Vec<Effect>>,
    /// Inputs that arrive meanwhile, in order.
    pub waiting: VecDeque<Input>,
    /// Answered 503 if the first record cannot be written.
    pub invite: Option<(FlowId, Box<Message>)>,
    /// How often it has caused a panic.
    pub crashes: u8,
    keys: Vec<Key>,
    due: Option<Moment>,
    peers: Vec<String>,
}

impl CallEntry {
    pub fn new(call: Box<Call>, version: u64) -> Self {
        Self {
            call,
            version,
            effects: None,
            waiting: VecDeque::new(),
            invite: None,
            crashes: 0,
            keys: Vec::new(),
            due: None,
            peers: Vec::new(),
        }
    }

    pub fn is_idle(&self) -> bool {
        self.effects.is_none() && self.waiting.is_empty()
    }
}

#[derive(Default)]
pub struct Calls {
    entries: HashMap<Arc<str>, CallEntry>,
    index: HashMap<Key, Arc<str>>,
    due: BTreeSet<(Moment, Arc<str>)>,
    /// Calls with each peer.
    counts: BTreeMap<String, usize>,
}

impl Calls {
    pub fn of_peer(&self, peer: &str) -> usize {
        self.counts.get(peer).copied().unwrap_or_default()
    }

    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Calls that have not ended at every side. See [`Call::has_ended`].
    pub fn going_on(&self) -> usize {
        self.entries.values().filter(|entry| !entry.peers.is_empty()).count()
    }

    pub fn get(&self, id: &str) -> Option<&CallEntry> {
        self.entries.get(id)
    }

    pub fn get_mut(&mut self, id: &str) -> Option<&mut CallEntry> {
        self.entries.get_mut(id)
    }

    pub fn ids(&self) -> Vec<Arc<str>> {
        self.entries.keys().cloned().collect()
    }

    pub fn find(&self, key: &Key) -> Option<Arc<str>> {
        self.index.get(key).cloned()
    }

    pub fn insert(&mut self, id: Arc<str>, entry: CallEntry) {
        self.entries.insert(id.clone(), entry);
        self.changed(&id);
    }

    /// The call has changed: its dialogs and its deadline may be others.
    pub fn changed(&mut self, id: &Arc<str>) {
        let Some(entry) = self.entries.get_mut(id) else { return };
        let keys = entry.call.keys();
        if keys != entry.keys {
            for old in entry.keys.iter().filter(|old| !keys.contains(old)) {
                self.index.remove(old);
            }
            self.index.extend(keys.iter().map(|key| (key.clone(), id.clone())));
            entry.keys = keys;
        }
        let due = entry.call.deadline();
        if due != entry.due {
            if let Some(old) = entry.due {
                self.due.remove(&(old, id.clone()));
            }
            self.due.extend(due.map(|due| (due, id.clone())));
            entry.due = due;
        }
        let peers = entry.call.peers();
        if entry.peers != peers {
            let peers: Vec<String> = peers.into_iter().map(str::to_owned).collect();
            count(&mut self.counts, &std::mem::replace(&mut entry.peers, peers), &entry.peers);
        }
    }

    pub fn remove(&mut self, id: &Arc<str>) -> Option<CallEntry> {
        let mut entry = self.entries.remove(id)?;
        for key in entry.keys.drain(..) {
            self.index.remove(&key);
        }
        if let Some(due) = entry.due.take() {
            self.due.remove(&(due, id.clone()));
        }
        count(&mut self.counts, &entry.peers, &[]);
        Some(entry)
    }

    pub fn next_due(&self) -> Option<Moment> {
        self.due.first().map(|(due, _)| *due)
    }

    /// A call whose deadline has passed. It is returned once for each deadline.
    pub fn take_due(&mut self, now: Moment) -> Option<Arc<str>> {
        if self.next_due()? > now {
            return None;
        }
        let (_, id) = self.due.pop_first()?;
        if let Some(entry) = self.entries.get_mut(&id) {
            entry.due = None;
        }
        Some(id)
    }
}

fn count(counts: &mut BTreeMap<String, usize>, before: &[String], now: &[String]) {
    for peer in now {
        *counts.entry(peer.clone()).or_default() += 1;
    }
    for peer in before {
        if let Some(calls) = counts.get_mut(peer) {
            *calls -= 1;
        }
    }
}

/// Whether this record is a call that a phone may still answer.
pub fn is_in_set_up(records: &Records, key: &str) -> bool {
    records.load::<Call>(key).ok().flatten().is_some_and(|loaded| loaded.value.is_in_set_up())
}
