//! Users whom administrators enter. Two administrators may work at different nodes: each sees the other's
//! changes, and no change is lost.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_config::Diagnostic;
use lyncpin_core::people::generated_address::is_generated;
use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_index::{Appearance, FIELD_BYTES_MAX, Fault, USERS_MAX, address_of_record, user_hash};
use lyncpin_core::people::user_list::{ListedUser, Source};
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::store::site::Edit;
use lyncpin_node::store::{CommitError, CommitRefused, Record, Records, part_of};

use super::records::{MANUAL, ManualUser, OutlineOfUser, manual_key, stable_hash};
use super::{Difference, FaultyUser, UserList, UserRefused, source_rows};
use crate::files::{unlinked_system, unused_address};
use crate::identity::Description;

pub const ID_BYTES_MAX: usize = 200;
/// Users in one change of an import: about 22 kB, which take 90 ms on the narrowest line to a witness.
pub(crate) const BATCH: usize = 64;
/// Users of an import that are prepared together.
pub(super) const PART: usize = 64 * BATCH;

/// The result of an import.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Imported {
    pub added: usize,
    pub changed: usize,
    pub removed: usize,
}

/// The employee ids that an import sets or removes, by the hash of the address.
pub(crate) type EmployeeIds = BTreeMap<u64, Option<String>>;

/// The id of this user after an import. A missing column deletes nothing.
fn employee_id_after(ids: &EmployeeIds, user: &ListedUser, stored: &Option<String>) -> Option<String> {
    if let Some(user) = user_hash(&user.appearance.sip)
        && let Some(imported) = ids.get(&user)
    {
        return imported.clone();
    }
    stored.clone()
}

/// The records that an import changes. Stored users are read one at a time.
struct ImportPlan {
    to_write: Vec<ListedUser>,
    to_remove: Vec<Arc<str>>,
    done: Imported,
}

impl ImportPlan {
    fn new(
        list: &UserList,
        mut users: Vec<ListedUser>,
        ids: &EmployeeIds,
        replaces: bool,
    ) -> Result<Self, UserRefused> {
        check_users(&users)?;
        give_ids(&mut users, list.records())?;
        users.sort_unstable_by(|one, other| one.id.cmp(&other.id));

        let (replaced, others) =
            if replaces { (list.records().store().scan(MANUAL), 0) } else { entries_of(list, &users) };
        if users.len() + others > USERS_MAX {
            return Err(UserRefused::TooMany);
        }
        let mut is_same = vec![false; users.len()];
        let mut to_remove = Vec::new();
        let mut done = Imported { added: users.len(), ..Imported::default() };
        for record in replaced {
            let ManualUser { user: stored, employee_id, .. } = part_of::<ManualUser, ManualUser>(&record)?;
            let Ok(at) = users.binary_search_by(|user| user.id.cmp(&stored.id)) else {
                to_remove.push(record.key);
                continue;
            };
            is_same[at] = users[at] == stored && employee_id_after(ids, &stored, &employee_id) == employee_id;
            done.added -= 1;
            done.changed += usize::from(!is_same[at]);
        }

        let mut is_same = is_same.into_iter();
        users.retain(|_| is_same.next() == Some(false));
        Ok(Self { to_write: users, done: Imported { removed: to_remove.len(), ..done }, to_remove })
    }
}

/// The records of the manual entries of these users, and the number of all other ones.
fn entries_of(list: &UserList, users: &[ListedUser]) -> (Vec<Record>, usize) {
    let mut index = list.index();
    let mut records = index.records_of(&users.iter().filter_map(|user| user_hash(&user.appearance.sip)).collect());
    records.retain(|record| record.key.starts_with(MANUAL));
    let others = index.catalogue().rows().iter().filter(|row| row.source == Source::Manual).count() - records.len();
    (records, others)
}

impl UserList {
    /// Enters a user (`expected` 0) or changes an entry. `expected` is the revision that the administrator saw.
    /// A new user needs no id. If the change names another person, that person gets an entry with a new id.
    pub async fn save(&self, user: ListedUser, expected: u64) -> Result<(), UserRefused> {
        if let Some(fault) = fault_of(&user) {
            return Err(UserRefused::Faulty(vec![FaultyUser { row: 1, sip: user.appearance.sip, fault }]));
        }
        if expected == 0 && self.in_use().counts.get(&Source::Manual) >= Some(&USERS_MAX) {
            return Err(UserRefused::TooMany);
        }
        if expected != 0 && self.is_typed_over(&user, expected).await? {
            return self.replace_by_successor(user, expected).await;
        }
        if !user.id.is_empty() || expected != 0 {
            return self.save_as(&user, expected).await;
        }
        loop {
            let user = ListedUser { id: self.new_id(&user)?, ..user.clone() };
            match self.save_as(&user, expected).await {
                // Another administrator was faster with this id, perhaps for another line.
                Err(UserRefused::Exists { .. }) => {}
                saved => return saved,
            }
        }
    }

    async fn save_as(&self, user: &ListedUser, expected: u64) -> Result<(), UserRefused> {
        check_id(&user.id)?;
        let overrides = self.has_other_source(user);
        let decide = |stored: Option<&ManualUser>| match stored {
            Some(stored) if stored.user == *user => Ok(Edit::Keep),
            Some(stored) if stored.revision == expected => {
                let mut entry = self.entry(user.clone(), Some(stored));
                entry.is_imported &= stored.user.appearance.phone_hash() == user.appearance.phone_hash();
                Ok(Edit::Put(entry))
            }
            Some(stored) if expected == 0 => Err(exists(stored)),
            Some(stored) => Err(changed(stored, user)),
            None if expected == 0 => {
                Ok(Edit::Put(ManualUser { is_exception: Some(overrides), ..self.entry(user.clone(), None) }))
            }
            None => Err(UserRefused::Removed),
        };
        let key = manual_key(&user.id).into();
        if expected != 0 {
            self.note_replaced([(&key, Some(user))]).await?;
        }
        Ok(self.records().edit(&key, decide).await?)
    }

    /// Whether this change of an entry names another person. The stored employee id proves nothing, because no edit shows it.
    async fn is_typed_over(&self, user: &ListedUser, expected: u64) -> Result<bool, UserRefused> {
        check_id(&user.id)?;
        self.records().store().catch_up().await.map_err(CommitRefused::from)?;
        let Some(stored) = self.records().load::<ManualUser>(&manual_key(&user.id))? else { return Ok(false) };
        Ok(stored.value.revision == expected
            && Description::from(&stored.value.user).is_another_person_by_name(&user.into()))
    }

    /// Removes an entry and adds the successor's in one commit. An entry's id identifies its person, so it is not passed on.
    async fn replace_by_successor(&self, mut user: ListedUser, expected: u64) -> Result<(), UserRefused> {
        let former_key: Arc<str> = manual_key(&user.id).into();
        let former = self.records().load::<ManualUser>(&former_key)?.ok_or(UserRefused::Removed)?.value;
        // The former person's further phones have this address too.
        if is_generated(&user.appearance.sip) && user.appearance.sip == former.user.appearance.sip {
            user.appearance.sip = unused_address(&user.person.name, &user.appearance, &mut BTreeSet::new());
        }
        let mut count = 0;
        while self.records().store().read(&manual_key(&user.id)).is_some() {
            count += 1;
            user.id = nth_id(&user.appearance.sip, count);
        }

        self.note_replaced([(&former_key, Some(&user))]).await?;
        let decide = |key: &str, stored: Option<&ManualUser>| match (*key == *former_key, stored) {
            (true, Some(stored)) if stored.revision == expected => Ok(Edit::Remove),
            (true, Some(stored)) => Err(changed(stored, &user)),
            (true, None) => Err(UserRefused::Removed),
            (false, Some(stored)) => Err(exists(stored)),
            (false, None) => {
                Ok(Edit::Put(ManualUser { is_exception: former.is_exception, ..self.entry(user.clone(), None) }))
            }
        };
        let keys: [Arc<str>; 2] = [former_key.clone(), manual_key(&user.id).into()];
        Ok(self.records().edit_all(&keys, decide).await?)
    }

    /// Whether the users file or Active Directory applies to this user now.
    fn has_other_source(&self, user: &ListedUser) -> bool {
        let in_use = self.in_use();
        in_use.user_index.appearances_of(&user.appearance.sip).any(|row| in_use.source_of(&row) != Source::Manual)
    }

    /// Removes an entry. Removing it twice is no error.
    pub(crate) async fn remove(&self, id: &str, expected: u64) -> Result<(), UserRefused> {
        check_id(id)?;
        let decide = |stored: Option<&ManualUser>| match stored {
            Some(stored) if stored.revision != expected => {
                let node = stored.node.clone();
                let appearance = stored.user.appearance.clone();
                Err(UserRefused::ChangedBefore { node, line: appearance.line, device: appearance.device })
            }
            _ => Ok(Edit::Remove),
        };
        let key = manual_key(id).into();
        self.note_replaced([(&key, None)]).await?;
        Ok(self.records().edit(&key, decide).await?)
    }

    /// Enters many users. The entries of a user replace all that the user had. `replaces`: entered users who are not
    /// among them are removed. It may be repeated after an error.
    pub(crate) async fn import(
        self: &Arc<Self>,
        users: Vec<ListedUser>,
        ids: Arc<EmployeeIds>,
        replaces: bool,
    ) -> Result<Imported, UserRefused> {
        let (list, planned_ids) = (self.clone(), ids.clone());
        let planning = spawn_blocking(move || ImportPlan::new(&list, users, &planned_ids, replaces));
        let ImportPlan { mut to_write, to_remove, done } =
            planning.await.map_err(|_| CommitRefused::from(CommitError::Closed))??;

        let keys: Vec<Arc<str>> = to_write.iter().map(|user| manual_key(&user.id).into()).collect();
        let removals = to_remove.iter().map(|key| (key, None));
        self.note_replaced(keys.iter().zip(to_write.iter().map(Some)).chain(removals).collect::<Vec<_>>()).await?;
        drop(keys);

        // Merging a half-written import would only take memory beside it.
        let _no_merge = self.building.lock().await;
        self.progress.begin_storing(to_write.len() + to_remove.len());
        // In parts, so that the memory of the written users is free for their records.
        while !to_write.is_empty() {
            let some = to_write.split_off(to_write.len().saturating_sub(PART));
            to_write.shrink_to_fit();
            let some: BTreeMap<Arc<str>, ListedUser> =
                some.into_iter().map(|user| (manual_key(&user.id).into(), user)).collect();
            let decide = |key: &str, stored: Option<&ManualUser>| {
                let mut entry = ManualUser { is_imported: true, ..self.entry(some[key].clone(), stored) };
                entry.employee_id = employee_id_after(&ids, &entry.user, &entry.employee_id);
                if self.has_other_source(&entry.user) {
                    entry.is_exception = None;
                }
                match stored {
                    Some(stored) if stored.user == entry.user && stored.employee_id == entry.employee_id => Edit::Keep,
                    _ => Edit::Put(entry),
                }
            };
            self.edit_many(&some.keys().cloned().collect::<Vec<_>>(), BATCH, decide).await?;
        }
        self.edit_many(&to_remove, BATCH, |_, _: Option<&ManualUser>| Edit::Remove).await?;
        Ok(done)
    }

    /// The address of a manual user.
    pub fn address_of_entry(&self, id: &str) -> Option<Address> {
        let Ok(Some(stored)) = self.records().load::<ManualUser>(&manual_key(id)) else { return None };
        Some(Address::of(&stored.value.user.appearance.sip))
    }

    /// The generated addresses of the people who have a name, one phone of their own, and no mail address. A row with
    /// that name and phone changes nothing else. It reads every entry: call it on a thread that serves no session.
    pub fn manual_without_address(&self) -> BTreeSet<String> {
        let in_use = self.in_use();
        let has_own_phone = |entry: &Appearance| {
            let system = self.config.system_named(entry.system.as_deref());
            in_use.user_index.appearances_of(&entry.sip).count() == 1
                && in_use.user_index.entries_of_device(&entry.device, system.as_deref()).count() == 1
        };
        let users = source_rows::manual_rows(self).map(|entry| entry.user);
        let users = users.filter(|ListedUser { appearance, person, .. }| {
            is_generated(&appearance.sip)
                && !person.name.is_empty()
                && person.mail.is_empty()
                && has_own_phone(appearance)
        });
        users.map(|user| user.appearance.sip).collect()
    }

    /// A warning if no link leads to this phone system.
    pub fn unlinked_system(&self, system: &str) -> Option<Diagnostic> {
        unlinked_system(&self.config, Some(system))
    }

    /// A revision is a time, so that an entry that was removed and added again gets a new one.
    pub(crate) fn entry(&self, user: ListedUser, previous: Option<&ManualUser>) -> ManualUser {
        ManualUser {
            user,
            revision: self.now_ms().max(previous.map_or(0, |previous| previous.revision) + 1),
            node: self.node().to_owned(),
            employee_id: previous.and_then(|previous| previous.employee_id.clone()),
            is_exception: previous.map_or(Some(false), |previous| previous.is_exception),
            is_imported: previous.is_some_and(|previous| previous.is_imported),
        }
    }

    /// The next free id of this user: the same that another administrator would get at this time. `Err`: the user has
    /// this line at another phone already, or another line at this phone.
    fn new_id(&self, user: &ListedUser) -> Result<String, UserRefused> {
        let new = &user.appearance;
        let mut n = 0;
        loop {
            n += 1;
            let id = nth_id(&new.sip, n);
            let Some(stored) = self.records().load::<ManualUser>(&manual_key(&id))? else { return Ok(id) };
            let existing = &stored.value.user.appearance;
            // An entry whose address was changed keeps its id, so another user may have it.
            if user_of(&existing.sip) != user_of(&new.sip) {
                continue;
            }
            if stored.value.user == (ListedUser { id: id.clone(), ..user.clone() }) {
                return Ok(id);
            }
            if existing.line == new.line || existing.device.eq_ignore_ascii_case(&new.device) {
                return Err(exists(&stored.value));
            }
        }
    }
}

fn exists(stored: &ManualUser) -> UserRefused {
    let node = stored.node.clone();
    let appearance = stored.user.appearance.clone();
    UserRefused::Exists { node, line: appearance.line, device: appearance.device }
}

fn changed(stored: &ManualUser, sent: &ListedUser) -> UserRefused {
    UserRefused::Changed { node: stored.node.clone(), differences: Difference::between(&stored.user, sent) }
}

/// The user of an address, the same for each way to write it.
pub(crate) fn user_of(sip: &str) -> Option<String> {
    address_of_record(sip).map(|(user, host)| format!("{user}@{host}").to_lowercase())
}

/// `alice@contoso.com`, then `alice@contoso.com#2`.
pub(super) fn nth_id(sip: &str, n: usize) -> String {
    let user = user_of(sip).unwrap_or_default();
    let user = if user.len() > ID_BYTES_MAX - 8 { format!("{:016x}", stable_hash(&user)) } else { user };
    if n == 1 { user } else { format!("{user}#{n}") }
}

/// Gives each entry an id of its own. An entry keeps its id, unless another user has it.
fn give_ids(users: &mut [ListedUser], records: &Records) -> Result<(), UserRefused> {
    let is_of_another = |id: &str, user: Option<u64>| match records.store().read(&manual_key(id)) {
        Some(record) => {
            part_of::<ManualUser, OutlineOfUser>(&record).map(|stored| user_hash(&stored.user.appearance.sip) != user)
        }
        None => Ok(false),
    };
    let mut given = BTreeSet::new();
    let mut counts: BTreeMap<Option<u64>, usize> = BTreeMap::new();
    let (existing, new): (Vec<usize>, Vec<usize>) = (0..users.len()).partition(|at| !users[*at].id.is_empty());
    for at in existing.into_iter().chain(new) {
        let user = &mut users[at];
        let user_key = user_hash(&user.appearance.sip);
        let count = counts.entry(user_key).or_default();
        while user.id.is_empty() || is_of_another(&user.id, user_key)? || !given.insert(user.id.clone()) {
            *count += 1;
            user.id = nth_id(&user.appearance.sip, *count);
        }
    }
    Ok(())
}

pub(super) fn check_id(id: &str) -> Result<(), UserRefused> {
    let is_good = (1..=ID_BYTES_MAX).contains(&id.len()) && !id.contains(char::is_control);
    if is_good { Ok(()) } else { Err(UserRefused::Id) }
}

/// Refuses an import that has faulty users, and lists all of them.
fn check_users(users: &[ListedUser]) -> Result<(), UserRefused> {
    let mut faulty = Vec::new();
    for (at, user) in users.iter().enumerate() {
        if let Some(fault) = fault_of(user) {
            faulty.push(FaultyUser { row: at + 1, sip: user.appearance.sip.clone(), fault });
        }
    }
    if faulty.is_empty() { Ok(()) } else { Err(UserRefused::Faulty(faulty)) }
}

pub(super) fn fault_of(user: &ListedUser) -> Option<Fault> {
    if let Some(fault) = user.appearance.faults().next() {
        return Some(fault);
    }
    let mut fields = ["name", "department", "title", "mail address"].into_iter().zip(user.person.texts());
    let (field, text) = fields.find(|(_, text)| text.len() > FIELD_BYTES_MAX)?;
    Some(Fault::TooLong { field, bytes: text.len() })
}
