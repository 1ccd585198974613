//! Which users each record has. After a change, only those are merged again.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use lyncpin_core::people::user_list::SourceEntry;
use lyncpin_node::store::Record;

/// Takes 16 bytes an entry.
#[derive(Default)]
pub(crate) struct Index(BTreeMap<Arc<str>, Seen>);

struct Seen {
    version: u64,
    /// The user and a hash of each entry. Sorted.
    entries: Box<[(u64, u64)]>,
}

impl Seen {
    fn has(&self, user: u64) -> bool {
        self.entries.binary_search_by_key(&user, |(one, _)| *one).is_ok()
    }
}

impl Index {
    /// The records that have changed since they were put here, and the keys of those that are gone.
    pub fn changes<'r>(&self, records: &'r [Record]) -> (Vec<&'r Record>, Vec<Arc<str>>) {
        let is_known = |record: &&Record| self.0.get(&record.key).is_some_and(|seen| seen.version == record.version);
        let changed = records.iter().filter(|record| !is_known(record)).collect();
        let all = self.0.len() + records.iter().filter(|record| !self.0.contains_key(&record.key)).count();
        if all == records.len() {
            return (changed, Vec::new());
        }
        let present: BTreeSet<&Arc<str>> = records.iter().map(|record| &record.key).collect();
        (changed, self.0.keys().filter(|key| !present.contains(key)).cloned().collect())
    }

    /// Notes the present entries of a record. Returns the users with other entries than before.
    pub fn put(&mut self, record: &Record, entries: &[SourceEntry]) -> BTreeSet<u64> {
        let mut present: Vec<(u64, u64)> = entries.iter().map(|entry| (entry.user(), fingerprint(entry))).collect();
        present.sort_unstable();
        let seen = Seen { version: record.version, entries: present.into() };
        let changed = |one: &Seen, other: &Seen| {
            let is_new = |entry: &&(u64, u64)| other.entries.binary_search(entry).is_err();
            one.entries.iter().filter(is_new).map(|(user, _)| *user).collect::<BTreeSet<u64>>()
        };
        let nothing = Seen { version: 0, entries: Box::default() };
        let previous = self.0.get(&record.key).unwrap_or(&nothing);
        let users = &changed(previous, &seen) | &changed(&seen, previous);
        self.0.insert(record.key.clone(), seen);
        users
    }

    /// Returns the users that the record had.
    pub fn remove(&mut self, key: &str) -> BTreeSet<u64> {
        self.0.remove(key).into_iter().flat_map(|seen| seen.entries).map(|(user, _)| user).collect()
    }

    /// The records with entries of any of these users.
    pub fn records_of(&self, users: &BTreeSet<u64>) -> BTreeSet<Arc<str>> {
        let having = self.0.iter().filter(|(_, seen)| users.iter().any(|user| seen.has(*user)));
        having.map(|(key, _)| key.clone()).collect()
    }

    /// The records with entries of this user, among those whose keys have this prefix.
    pub fn records_under(&self, prefix: &str, user: u64) -> Vec<Arc<str>> {
        let under = self.0.range(Arc::<str>::from(prefix)..).take_while(|(key, _)| key.starts_with(prefix));
        under.filter(|(_, seen)| seen.has(user)).map(|(key, _)| key.clone()).collect()
    }

    pub fn clear(&mut self) {
        self.0.clear();
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

fn fingerprint(entry: &SourceEntry) -> u64 {
    let mut hasher = DefaultHasher::new();
    let appearance = entry.appearance.borrowed();
    let texts = [&entry.id, appearance.sip, appearance.line, appearance.device];
    (texts, appearance.partition, appearance.system, appearance.licensed, entry.rank).hash(&mut hasher);
    hasher.finish()
}

#[cfg(test)]
mod tests {
    use lyncpin_core::people::user_index::{Appearance, user_hash};
    use lyncpin_core::people::user_list::Source;
    use lyncpin_node::store::Incarnation;

    use super::*;

    fn record(key: &str, version: u64) -> Record {
        Record { key: key.into(), owner: Incarnation(1), version, claims: Default::default(), body: Vec::new().into() }
    }

    fn entry(user: &str, device: &str) -> SourceEntry {
        let appearance = Appearance::new(format!("sip:{user}@contoso.com"), "tel:5101", device);
        SourceEntry { source: Source::ActiveDirectory, id: user.into(), rank: 0, appearance }
    }

    #[test]
    fn a_change_names_the_users_concerned_and_the_other_records_that_have_them() {
        let users = |names: &[&str]| {
            names.iter().filter_map(|name| user_hash(&format!("{name}@contoso.com"))).collect::<BTreeSet<u64>>()
        };
        let mut index = Index::default();
        let records = [record("a", 1), record("b", 2)];
        index.put(&records[0], &[entry("alice", "1"), entry("bob", "2")]);
        assert_eq!(index.put(&records[1], &[entry("alice", "3")]), users(&["alice"]));
        let (changed, gone) = index.changes(&records);
        assert_eq!((changed.len(), gone.len()), (0, 0));
        let next = [record("a", 3), record("c", 4)];
        let (changed, gone) = index.changes(&next);
        assert_eq!((changed, gone), (next.iter().collect(), vec!["b".into()]));
        assert_eq!(index.put(&next[0], &[entry("alice", "1"), entry("bob", "4")]), users(&["bob"]));
        assert_eq!(index.records_of(&users(&["alice"])), BTreeSet::from(["a", "b"].map(Arc::<str>::from)));
        assert_eq!(index.remove("b"), users(&["alice"]));
        assert_eq!(index.records_of(&users(&["carol"])).len(), 0);
    }
}
