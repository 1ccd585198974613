//! The names that addresses have recently lost. A call or a session may end after its person was replaced or removed.

use std::collections::BTreeMap;

use lyncpin_proto::machine::person_id::Address;
use lyncpin_proto::machine::phone_book::PhoneBook;

/// A name is dropped with the first change of the phone book after this time.
const AGE_MS_MAX: u64 = 24 * 3_600_000;

/// Each name with the time at which it ended, oldest first.
#[derive(Clone, Default)]
pub(super) struct FormerNames(BTreeMap<Address, Vec<(u64, String)>>);

impl FormerNames {
    /// Adds the names that end because one phone book replaces another.
    pub fn after(&self, before: &PhoneBook, now: &PhoneBook, now_ms: u64) -> Self {
        let mut all = self.0.clone();
        all.retain(|_, names| {
            names.retain(|(until_ms, _)| now_ms.saturating_sub(*until_ms) < AGE_MS_MAX);
            !names.is_empty()
        });
        for user in before.users_from("") {
            if let Some(name) = before.name_of(&user.sip)
                && now.name_of(&user.sip) != Some(name)
            {
                all.entry(Address::of(&user.sip)).or_default().push((now_ms, name.to_owned()));
            }
        }
        Self(all)
    }

    /// `None`: the name has not changed since then.
    pub fn name_at(&self, user: &str, at_ms: u64) -> Option<&str> {
        let (_, name) = self.0.get(&Address::of(user))?.iter().find(|(until_ms, _)| at_ms < *until_ms)?;
        Some(name)
    }
}
