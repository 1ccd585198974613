//! The names that addresses have recently lost. A call or a session may end after its person was replaced or removed.

use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::phone_book::PhoneBook;

/// A name is dropped with the first change of the phone book after this time.
const AGE_MS_MAX: u64 = 24 * 3_600_000;

/// Each name with the time at which it ended, oldest first.
#[derive(Clone, Default)]
pub(super) struct FormerNames(Arc<BTreeMap<Address, Vec<(u64, String)>>>);

impl FormerNames {
    /// Adds the names of these users that end because one phone book replaces another.
    pub fn after(&self, users: impl Iterator<Item = String>, [before, now]: [&PhoneBook; 2], now_ms: u64) -> Self {
        let mut next = self.clone();
        let has_expired = |(until_ms, _): &(u64, String)| now_ms.saturating_sub(*until_ms) >= AGE_MS_MAX;
        if self.0.values().flatten().any(has_expired) {
            Arc::make_mut(&mut next.0).retain(|_, names| {
                names.retain(|name| !has_expired(name));
                !names.is_empty()
            });
        }
        for user in users {
            if let Some(name) = before.name_of(&user)
                && now.name_of(&user) != Some(name)
            {
                Arc::make_mut(&mut next.0).entry(Address::of(&user)).or_default().push((now_ms, name.to_owned()));
            }
        }
        next
    }

    /// `None`: the name has not changed since then.
    pub fn name_at(&self, user: &str, at_ms: u64) -> Option<&str> {
        let (_, name) = self.0.get(&Address::of(user))?.iter().find(|(until_ms, _)| at_ms < *until_ms)?;
        Some(name)
    }
}
