//! Reads what has changed since the last read.
//!
//! A changed account has a new `uSNChanged`. Two events change no account that can be read: its deletion, and a move of
//! the container that it is in. There are two ways to notice them:
//!
//! * The ids of all accounts with remote call control are compared with the known ones.
//! * If the gateway's account may see deleted accounts, it asks for those, and for containers that have changed. The ids
//!   are then compared after a container has changed only.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use lyncpin_core::people::user_index::USERS_MAX;
use tokio::time::Instant;

use super::super::account::Account;
use super::super::cause::Cause;
use super::super::entry::{Entry, Guid};
use super::licenses::{LicensedGroup, grant};
use super::{Cache, Controller, PERSONS, Reader, State};
use crate::files::Loss;

/// If the ids are read in this time, that is done with each poll, so that a deletion is noticed within a minute.
const SHORT_CHECK: Duration = Duration::from_secs(20);
/// After a longer one, the pause before the next is this many times as long.
const CHECK_DELAY_FACTOR: u32 = 3;
/// Accounts in one question.
const ACCOUNTS_MAX: usize = 100;

/// The changes since the last read.
#[derive(Default)]
struct Changes {
    /// Accounts that are no longer wanted. Some may be unknown.
    gone: BTreeSet<Guid>,
    /// New accounts and changed ones. None of them is gone.
    present: BTreeMap<Guid, Account>,
    /// The group for licenses with all its members, if it has changed.
    group: Option<(LicensedGroup, BTreeSet<Guid>)>,
    /// The next [`Cache::next_check`]. `None`: missing accounts were not looked for.
    next_check: Option<Instant>,
}

impl<C: Controller> Reader<C> {
    /// Returns whether a user has changed. `None`: too many users have disappeared; read all accounts.
    pub(super) async fn changes(&mut self, cache: &mut Cache, state: State) -> Result<Option<bool>, Cause> {
        let mut changes = Changes::default();
        let Some(wanted) = self.wanted("") else { return Ok(cache.apply(changes, state)) };
        if state.usn != cache.state.usn {
            self.read_changed(cache, &state, &mut changes).await?;
        }
        if state.usn != cache.checked_usn {
            self.find_missing(cache, &state, &wanted, &mut changes).await?;
        }
        if state.usn != cache.state.usn || !changes.present.is_empty() {
            self.read_licenses(cache, &state, &wanted, &mut changes).await?;
        }
        // Not earlier: after an error, the next read begins where this one did.
        Ok(cache.apply(changes, state))
    }

    async fn read_changed(&mut self, cache: &Cache, state: &State, changes: &mut Changes) -> Result<(), Cause> {
        let since = since(cache.state.usn);
        // An account that has left `base`, or lost remote call control, no longer matches the filter for it.
        let all = format!("(&{PERSONS}{since})");
        let mut note = |entry: Entry| changes.gone.extend(entry.guid());
        self.controller.search(&state.root, &all, &["objectGUID"], &mut note).await?;
        if !changes.gone.is_empty() {
            self.read_accounts(state, &since, changes).await?;
        }
        Ok(())
    }

    /// Reads the wanted accounts that also fit `condition`.
    async fn read_accounts(&mut self, state: &State, condition: &str, changes: &mut Changes) -> Result<(), Cause> {
        let Some(wanted) = self.wanted(condition) else { return Ok(()) };
        let base = self.base(state);
        let mapping = &self.mapping;
        let mut take = |entry: Entry| {
            if let Some(guid) = entry.guid() {
                changes.gone.remove(&guid);
                changes.present.insert(guid, mapping.account(&entry, guid.to_string()));
            }
        };
        self.controller.search(&base, &wanted, &mapping.attributes(), &mut take).await
    }

    /// Reads all members if the group has changed, else which of the changed accounts are members.
    async fn read_licenses(
        &mut self,
        cache: &Cache,
        state: &State,
        wanted: &str,
        changes: &mut Changes,
    ) -> Result<(), Cause> {
        let group = self.licensed_group(state).await?;
        let base = self.base(state);
        if !group.is_as(&cache.group) {
            let members = self.members(&group, &base, wanted).await?;
            changes.group = Some((group, members));
            return Ok(());
        }
        let changed = Vec::from_iter(changes.present.keys().copied());
        let mut members = BTreeSet::new();
        for some in changed.chunks(ACCOUNTS_MAX) {
            members.extend(self.members(&group, &base, &any_of(some)).await?);
        }
        grant(&mut changes.present, &members);
        Ok(())
    }

    async fn find_missing(
        &mut self,
        cache: &Cache,
        state: &State,
        wanted: &str,
        changes: &mut Changes,
    ) -> Result<(), Cause> {
        let since = since(cache.checked_usn);
        let started_at = Instant::now();
        // Each domain of a global catalogue has its own container of deleted objects, with its own rights.
        if !state.is_global_catalog() && self.controller.sees_deleted(&state.domain).await? {
            let deleted = self.controller.deleted(&state.domain, &since).await?;
            changes.present.retain(|guid, _| !deleted.contains(guid));
            changes.gone.extend(deleted);
            if !self.has_moved_container(state, &since).await? {
                changes.next_check = Some(cache.next_check);
                return Ok(());
            }
        }
        if cache.next_check > started_at {
            return Ok(());
        }
        self.compare_ids(cache, state, wanted, changes).await?;
        let took = started_at.elapsed();
        let is_short = took <= SHORT_CHECK;
        if !is_short && !std::mem::replace(&mut self.is_slow, true) {
            tracing::warn!(
                seconds = took.as_secs(),
                "a deletion in Active Directory is noticed after more than a minute: let the account see deleted \
                 accounts (docs/reference/active-directory.md#deleted-accounts)"
            );
        }
        changes.next_check = Some(Instant::now() + if is_short { Duration::ZERO } else { took * CHECK_DELAY_FACTOR });
        Ok(())
    }

    /// Whether accounts may have left `base`, or entered it, together with their container.
    async fn has_moved_container(&mut self, state: &State, since: &str) -> Result<bool, Cause> {
        let mut is_moved = false;
        if self.settings.base.is_some() {
            let containers = format!("(&(|(objectClass=organizationalUnit)(objectClass=container)){since})");
            let mut note = |_: Entry| is_moved = true;
            self.controller.search(&state.root, &containers, &["objectGUID"], &mut note).await?;
        }
        Ok(is_moved)
    }

    /// Compares the ids of all wanted accounts with the known ones, and reads accounts that are new among them.
    async fn compare_ids(
        &mut self,
        cache: &Cache,
        state: &State,
        wanted: &str,
        changes: &mut Changes,
    ) -> Result<(), Cause> {
        let base = self.base(state);
        let mut ids = BTreeSet::<Guid>::new();
        let mut note = |entry: Entry| {
            // The search goes on to its end, but stores no more.
            if ids.len() <= USERS_MAX {
                ids.extend(entry.guid());
            }
        };
        self.controller.search(&base, wanted, &["objectGUID"], &mut note).await?;
        if ids.len() > USERS_MAX {
            return Err(Cause::TooMany { max: USERS_MAX });
        }
        if ids.is_empty() {
            // Fails if no account is visible. Otherwise the next full read reports what is hidden.
            self.reason_if_empty(state).await?;
        }
        changes.present.retain(|guid, _| ids.contains(guid));
        changes.gone = cache.accounts.keys().filter(|guid| !ids.contains(*guid)).copied().collect();
        ids.retain(|guid| !cache.accounts.contains_key(guid) && !changes.present.contains_key(guid));
        let new: Vec<Guid> = ids.into_iter().collect();
        for some in new.chunks(ACCOUNTS_MAX) {
            self.read_accounts(state, &any_of(some), changes).await?;
        }
        Ok(())
    }
}

impl Cache {
    /// Returns whether a user has changed. `None`: too many would disappear, so nothing has changed yet.
    fn apply(&mut self, mut changes: Changes, state: State) -> Option<bool> {
        changes.gone.retain(|guid| self.accounts.contains_key(guid));
        let users = self.users();
        if Loss::detect(users, users.saturating_sub(changes.gone.len())).is_some() {
            return None;
        }
        let mut is_new = !changes.gone.is_empty();
        let was_empty = self.accounts.is_empty();
        if let Some((group, members)) = changes.group {
            grant(&mut changes.present, &members);
            is_new |= grant(&mut self.accounts, &members);
            self.group = group;
        }
        changes.gone.iter().for_each(|guid| {
            self.accounts.remove(guid);
        });
        for (guid, found) in changes.present {
            is_new |= self.accounts.get(&guid) != Some(&found);
            self.accounts.insert(guid, found);
        }
        // Only a full read finds or ends the gap that explains an empty list.
        if self.accounts.is_empty() != was_empty {
            self.full_due = Instant::now();
        }
        if let Some(next_check) = changes.next_check {
            self.checked_usn = state.usn;
            self.next_check = next_check;
        }
        self.state = state;
        Some(is_new)
    }
}

/// The condition for these accounts.
fn any_of(accounts: &[Guid]) -> String {
    format!("(|{})", accounts.iter().map(Guid::condition).collect::<String>())
}

/// The condition for changes after this one.
fn since(usn: u64) -> String {
    format!("(uSNChanged>={})", usn + 1)
}
