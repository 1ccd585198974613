//! People's presence in Lync, read from the records of the synchronisation, for the phone book of any node.

use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_node::store::{Parts, Records, part_of};
use parking_lot::Mutex;
use serde::Deserialize;

use super::machine::LyncPresence;
use super::machine::sync::Sync;
use super::person::{PREFIX, PersonRecord, address_of};

#[derive(Default)]
pub struct LyncPresences(Mutex<Parts<Shown>>);

/// The members of a person's record that are read.
#[derive(Deserialize)]
struct Shown {
    sip: Arc<str>,
    sync: Sync,
}

impl LyncPresences {
    /// The presences that are known, by address: `alice@contoso.com` in lower case. Reads every record that has changed since
    /// the last call.
    pub fn all(&self, records: &Records) -> BTreeMap<Arc<str>, LyncPresence> {
        let mut people = self.0.lock();
        people.refresh(records, PREFIX, |record| part_of::<PersonRecord, Shown>(record).ok());
        let displayed =
            people.iter().filter_map(|(_, person)| Some((address_of(&person.sip)?, person.sync.shown()?.clone())));
        displayed.collect()
    }
}
