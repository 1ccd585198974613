//! The versions of what a person has published, from all of their devices.

use std::collections::BTreeMap;

use super::io::Choice;
use crate::document::{
    CONTAINERS, Categories, Category, DND_STATE, ExpireType, Publication, State, StateKind, USER_STATE,
};
use crate::machine::LyncPresence;

/// More values of one person are ignored.
const ENTRIES_MAX: usize = 500;
/// Here the server shows the person what others see.
pub(super) const SELF: u32 = 2;

/// Lync 2010 and 2013 publish Busy and Do not disturb in this instance, for a day.
const TIMED_USER_STATE: u32 = 0x2400_0000;

/// Container and instance.
type Key = (u32, u32);

/// The values of the categories `state` and `dndState`.
#[derive(Debug, Default)]
pub(super) struct Table {
    entries: BTreeMap<Key, Entry>,
    dnd: BTreeMap<Key, Entry>,
}

#[derive(Debug)]
struct Entry {
    version: u32,
    /// `None`: only the version is known.
    state: Option<State>,
    published_at: String,
}

impl Table {
    fn entries_mut(&mut self, name: &str) -> Option<&mut BTreeMap<Key, Entry>> {
        match name {
            "state" => Some(&mut self.entries),
            DND_STATE => Some(&mut self.dnd),
            _ => None,
        }
    }

    /// Takes a notification. It holds all values of the categories and containers that it names.
    pub fn replace(&mut self, categories: &Categories) {
        for category in &categories.all {
            if let Some(entries) = self.entries_mut(&category.name) {
                entries.retain(|(held, _), _| category.container.is_some_and(|container| *held != container));
            }
        }
        self.add(categories);
    }

    /// Takes the answer to a publication, which may name only what has changed.
    pub fn add(&mut self, categories: &Categories) {
        for category in &categories.all {
            let (Some(container), Some(instance)) = (category.container, category.instance) else { continue };
            let state = category.state.clone();
            let published_at = category.published_at.clone();
            self.set(&category.name, (container, instance), Entry { version: category.version, state, published_at });
        }
    }

    /// An older version than the known one is ignored: answers and notifications can overtake each other.
    fn set(&mut self, category: &str, key: Key, entry: Entry) {
        let Some(entries) = self.entries_mut(category) else { return };
        let is_old = entries.get(&key).is_some_and(|held| held.version > entry.version);
        if !is_old && (entries.len() < ENTRIES_MAX || entries.contains_key(&key)) {
            entries.insert(key, entry);
        }
    }

    /// The server has taken this publication.
    pub fn published(&mut self, publication: &Publication) {
        let key = (publication.container, publication.instance);
        if publication.expires_s != Some(0) {
            let version = publication.version.saturating_add(1);
            let state = publication.state.clone();
            self.set(&publication.category, key, Entry { version, state, published_at: String::new() });
        } else if let Some(entries) = self.entries_mut(&publication.category) {
            entries.remove(&key);
        }
    }

    /// The server has another version than we sent. Its value is known if a notification has brought it meanwhile.
    pub fn correct(&mut self, publication: &Publication, version: u32) {
        let key = (publication.container, publication.instance);
        let Some(entries) = self.entries_mut(&publication.category) else { return };
        if entries.get(&key).is_none_or(|held| held.version != version) {
            entries.insert(key, Entry { version, state: None, published_at: String::new() });
        }
    }

    /// The version of a container's `dndState`, and whether it blocks calls. `None`: only the version is known.
    pub fn dnd(&self, container: u32) -> (u32, Option<bool>) {
        let Some(entry) = self.dnd.get(&(container, 0)).filter(|entry| entry.version > 0) else {
            return (0, Some(false));
        };
        (entry.version, entry.state.as_ref().map(|state| state.presence.availability > 0))
    }

    /// The instances beside [`USER_STATE`] that hold a choice.
    pub fn other_choices(&self, container: u32) -> impl Iterator<Item = u32> {
        self.user_states(container).map(|(instance, _)| instance).filter(|instance| *instance != USER_STATE)
    }

    fn user_states(&self, container: u32) -> impl Iterator<Item = (u32, &Entry)> {
        let entries = self.entries.range((container, 0)..=(container, u32::MAX));
        entries.map(|((_, instance), entry)| (*instance, entry)).filter(|(instance, entry)| match &entry.state {
            Some(state) => state.kind == StateKind::User,
            None => entry.version > 0 && *instance == TIMED_USER_STATE,
        })
    }

    /// The newest choice in a container, which hides the others. One without a time was published by us just now.
    pub fn choice(&self, container: u32) -> Option<Choice> {
        let entries = self.user_states(container).map(|(_, entry)| entry);
        let newest = entries.max_by_key(|entry| (entry.published_at.is_empty(), &entry.published_at))?;
        let presence = newest.state.as_ref()?.presence.clone();
        let published_at = newest.published_at.clone();
        Some(Choice { container, presence, published_at })
    }

    /// Whether a container has a choice, also one of which only the version is known.
    pub fn has_choice(&self, container: u32) -> bool {
        self.version(container, USER_STATE) > 0 || self.other_choices(container).next().is_some()
    }

    /// 0: nothing is published there.
    pub fn version(&self, container: u32, instance: u32) -> u32 {
        self.entries.get(&(container, instance)).map_or(0, |entry| entry.version)
    }

    pub fn state(&self, container: u32, instance: u32) -> Option<&State> {
        self.entries.get(&(container, instance))?.state.as_ref()
    }

    /// The presence chosen for the person.
    pub fn choices(&self) -> Vec<Choice> {
        CONTAINERS.into_iter().filter_map(|container| self.choice(container)).collect()
    }

    /// Which of the `remembered` choices the server has lost. `whole`: everything that it has of the person.
    ///
    /// A choice stays until it is replaced or taken back, in all containers at once. It was taken back if the
    /// server still has something older.
    pub fn lost(&self, remembered: &[Choice], whole: &Categories) -> Vec<Choice> {
        let is_replaced =
            |choice: &Choice| self.choice(choice.container).is_some_and(|held| held.presence != choice.presence);
        let is_older = |category: &Category| {
            category.expire_type == Some(ExpireType::Static)
                && !category.published_at.is_empty()
                && remembered.iter().any(|choice| category.published_at < choice.published_at)
        };
        let missing = remembered.iter().filter(|choice| !self.has_choice(choice.container));
        let missing: Vec<Choice> = missing.cloned().collect();
        let is_taken_back = missing.len() == remembered.len() && whole.all.iter().any(is_older);
        if is_taken_back || remembered.iter().any(is_replaced) { Vec::new() } else { missing }
    }

    /// The person's presence as others see it.
    pub fn aggregate(&self) -> Option<&LyncPresence> {
        let states = self.entries.range((SELF, 0)..=(SELF, u32::MAX)).filter_map(|(_, entry)| entry.state.as_ref());
        let mut aggregate = states.filter(|state| state.kind == StateKind::Aggregate);
        aggregate.next().map(|state| &state.presence)
    }

    /// Whether the person has a device other than this one.
    pub fn has_other_device(&self, device: u32) -> bool {
        let mut states = self.entries.range((SELF, 0)..=(SELF, u32::MAX));
        states.any(|((_, instance), entry)| {
            *instance != device && entry.state.as_ref().is_some_and(|state| state.kind == StateKind::Machine)
        })
    }
}
