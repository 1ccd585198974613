//! Finds the person of an entry. An address can pass to a successor, and a person can get a new name or address.

use std::collections::{HashMap, HashSet};
use std::ops::Range;
use std::sync::Arc;

use lyncpin_core::people::phone_book::Search;

use super::entry::Entry;
use crate::clock::from_wall_ms;

/// The user list and the person registry, as the history needs them. Times are those of the pair.
pub trait People: Send + Sync {
    /// The name that this address had at a recent time, or empty.
    fn name_at(&self, user: &str, at_ms: u64) -> String;

    /// The people who have or had this address, except those who have left.
    fn tenures(&self, user: &str) -> Vec<Tenure>;

    /// The hashes of at least those addresses at which a tenure has another address, or a name that this search finds.
    fn candidates(&self, names: Option<&Search>) -> HashSet<u64>;

    /// Whether one person cannot have had both names.
    fn are_different(&self, name: &str, other: &str) -> bool;
}

/// The time in which a person had an address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tenure {
    pub period_ms: Range<u64>,
    /// The person's present SIP address.
    pub user: String,
    /// The person's present name, or empty.
    pub name: String,
}

/// Finds the people of many entries, and reads each address once.
pub(super) struct Lookup {
    /// `None`: the node is still starting.
    people: Option<Arc<dyn People>>,
    /// Bounded by the users in the history.
    by_user: HashMap<String, Arc<[Tenure]>>,
}

impl Lookup {
    pub fn new(people: Option<Arc<dyn People>>) -> Self {
        Self { people, by_user: HashMap::new() }
    }

    /// See [`People::candidates`].
    pub fn candidates(&self, names: Option<&Search>) -> HashSet<u64> {
        self.people.as_ref().map(|people| people.candidates(names)).unwrap_or_default()
    }

    pub fn tenures(&mut self, user: &str) -> Arc<[Tenure]> {
        if let Some(known) = self.by_user.get(user) {
            return known.clone();
        }
        let found: Arc<[Tenure]> = match &self.people {
            Some(people) if !user.is_empty() => people.tenures(user).into(),
            _ => Arc::default(),
        };
        self.by_user.insert(user.to_owned(), found.clone());
        found
    }

    /// `None`: the entry has no user, or its person has left.
    pub fn person_of(&mut self, entry: &Entry) -> Option<Tenure> {
        let tenures = self.tenures(&entry.user);
        let people = self.people.as_ref()?;
        let at_ms = entry.began_ms.unwrap_or_else(|| from_wall_ms(entry.at_ms));
        // The register is updated shortly after the list, and has no record of a person without calls or access. So the
        // name decides before the time.
        let has_name = |one: &&Tenure| !one.name.is_empty() && one.name == entry.user_name;
        let is_in_time = |one: &&Tenure| one.period_ms.contains(&at_ms);
        let may_have_had_name = |one: &&Tenure| !people.are_different(&entry.user_name, &one.name);
        let mut in_time = tenures.iter().filter(is_in_time);
        let found = in_time.clone().find(has_name).or_else(|| tenures.iter().find(has_name));
        found.or_else(|| in_time.find(may_have_had_name)).cloned()
    }
}
