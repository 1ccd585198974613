//! The registered people of one connection. A panic in one person's step removes only that person.

use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;

use super::Pool;
use super::connection::{Owner, Timer};
use super::io::PoolEvent;
use super::person::Person;

/// By address, in lower case.
#[derive(Default)]
pub(super) struct People {
    all: BTreeMap<Arc<str>, Person>,
    /// The person who was changed last in this step.
    stepping: Option<Arc<str>>,
}

impl People {
    /// From now on, a panic of this step counts as that person's.
    pub fn get_mut(&mut self, key: &Arc<str>) -> Option<&mut Person> {
        self.stepping = Some(Arc::clone(key));
        #[cfg(test)]
        crate::machine::crash::if_planted("pool", key);
        self.all.get_mut(key)
    }
}

impl Deref for People {
    type Target = BTreeMap<Arc<str>, Person>;

    fn deref(&self) -> &Self::Target {
        &self.all
    }
}

impl DerefMut for People {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.all
    }
}

impl Pool {
    /// Makes a change. After a panic the person is removed and reported, and the result is the default. Other panics
    /// pass, also those of the watcher, whose subscription serves many people.
    pub(super) fn isolating<T: Default>(&mut self, change: impl FnOnce(&mut Self) -> T) -> T {
        self.people.stepping = None;
        catch_unwind(AssertUnwindSafe(|| change(self))).unwrap_or_else(|panic| {
            let watcher = self.connection.settings.watcher.as_deref().unwrap_or_default();
            let key = self.people.stepping.take().filter(|key| !key.eq_ignore_ascii_case(watcher));
            let Some((key, person)) = key.and_then(|key| self.people.remove_entry(&key)) else { resume_unwind(panic) };
            self.connection.signing_in.remove(&key);
            self.connection.timers.set(Timer::Owner(Owner::Person(key)), None);
            let sip = person.identity(&self.connection).0.into();
            self.connection.report(PoolEvent::Crashed { sip });
            T::default()
        })
    }
}
