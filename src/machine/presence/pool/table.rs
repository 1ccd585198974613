//! The versions of what a person has published, from all of their devices.

use std::collections::BTreeMap;

use super::io::Choice;
use crate::machine::presence::LyncPresence;
use crate::machine::presence::document::{
    CONTAINERS, Categories, Category, ExpireType, Publication, State, StateKind, USER_STATE,
};

/// More values of one person are ignored.
const ENTRIES_MAX: usize = 500;
/// Here the server shows the person what others see.
const SELF: u32 = 2;

/// The values of the category `state`, by container and instance.
#[derive(Debug, Default)]
pub(super) struct Table {
    entries: BTreeMap<(u32, u32), Entry>,
}

#[derive(Debug)]
struct Entry {
    version: u32,
    /// `None`: only the version is known.
    state: Option<State>,
    published_at: String,
}

impl Table {
    /// Takes a notification. It holds all values of the containers that it names.
    pub fn replace(&mut self, categories: &Categories) {
        let states = || categories.all.iter().filter(|category| category.name == "state");
        for category in states() {
            match category.container {
                Some(container) => self.entries.retain(|(held, _), _| *held != container),
                None => self.entries.clear(),
            }
        }
        self.add(categories);
    }

    /// Takes the answer to a publication, which may name only what has changed.
    pub fn add(&mut self, categories: &Categories) {
        for category in categories.all.iter().filter(|category| category.name == "state") {
            let (Some(container), Some(instance)) = (category.container, category.instance) else { continue };
            let (state, published_at) = (category.state.clone(), category.published_at.clone());
            self.set((container, instance), Entry { version: category.version, state, published_at });
        }
    }

    /// An older version than the known one is ignored: answers and notifications can overtake each other.
    fn set(&mut self, key: (u32, u32), entry: Entry) {
        let is_old = self.entries.get(&key).is_some_and(|held| held.version > entry.version);
        if !is_old && (self.entries.len() < ENTRIES_MAX || self.entries.contains_key(&key)) {
            self.entries.insert(key, entry);
        }
    }

    /// The server has taken this publication.
    pub fn published(&mut self, publication: &Publication) {
        let key = (publication.container, publication.instance);
        if publication.expires_s == Some(0) {
            self.entries.remove(&key);
        } else {
            let (version, state) = (publication.version.saturating_add(1), publication.state.clone());
            self.set(key, Entry { version, state, published_at: String::new() });
        }
    }

    /// The server has another version than we sent. Its value is known if a notification has brought it meanwhile.
    pub fn correct(&mut self, publication: &Publication, version: u32) {
        let key = (publication.container, publication.instance);
        if self.entries.get(&key).is_none_or(|held| held.version != version) {
            self.entries.insert(key, Entry { version, state: None, published_at: String::new() });
        }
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
        let choice = |container: u32| {
            let Entry { state, published_at, .. } = self.entries.get(&(container, USER_STATE))?;
            let (presence, published_at) = (state.as_ref()?.presence.clone(), published_at.clone());
            Some(Choice { container, presence, published_at })
        };
        CONTAINERS.into_iter().filter_map(choice).collect()
    }

    /// Which of the `known` choices the server has lost. `whole`: everything that it has of the person.
    ///
    /// A choice stays until it is replaced or taken back, in all containers at once. It was taken back if the
    /// server still has something older.
    pub fn lost(&self, known: &[Choice], whole: &Categories) -> Vec<Choice> {
        let is_replaced = |choice: &Choice| {
            let state = self.state(choice.container, USER_STATE);
            state.is_some_and(|state| state.presence != choice.presence)
        };
        let is_older = |category: &Category| {
            category.expire_type == Some(ExpireType::Static)
                && !category.published_at.is_empty()
                && known.iter().any(|choice| category.published_at < choice.published_at)
        };
        let missing = known.iter().filter(|choice| self.version(choice.container, USER_STATE) == 0);
        let missing: Vec<Choice> = missing.cloned().collect();
        let is_taken_back = missing.len() == known.len() && whole.all.iter().any(is_older);
        if is_taken_back || known.iter().any(is_replaced) { Vec::new() } else { missing }
    }

    /// The person's presence as others see it.
    pub fn shown(&self) -> Option<&LyncPresence> {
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
