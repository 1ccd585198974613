//! Users whom administrators enter. Two administrators may work at different nodes: each learns what the other one
//! has changed, and no change is lost.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::records::{ENTERED, EnteredUser, entered_key, stable_hash};
use super::{Difference, FaultyUser, UserList, UserRefused};
use crate::machine::directory::{FIELD_BYTES_MAX, Fault, USERS_MAX, address_of_record};
use crate::machine::user_list::ListedUser;
use crate::store::Loaded;
use crate::store::site::Edit;

pub const ID_BYTES_MAX: usize = 200;
/// Users in one change of an import.
pub(super) const BATCH: usize = 256;

/// The result of an import.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Imported {
    pub added: usize,
    pub changed: usize,
    pub removed: usize,
}

impl UserList {
    /// Enters a user (`expected` 0) or changes an entry. `expected` is the revision that the administrator saw.
    /// A new user needs no id.
    pub async fn save(&self, user: ListedUser, expected: u64) -> Result<(), UserRefused> {
        if let Some(fault) = fault_of(&user) {
            return Err(UserRefused::Faulty(vec![FaultyUser { row: 1, sip: user.appearance.sip, fault }]));
        }
        if expected == 0 && self.records().store().scan(ENTERED).len() >= USERS_MAX {
            return Err(UserRefused::TooMany);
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
        let decide = |stored: Option<&EnteredUser>| match stored {
            Some(stored) if stored.user == *user => Ok(Edit::Keep),
            Some(stored) if stored.revision == expected => Ok(Edit::Put(self.entry(user.clone(), stored.revision))),
            Some(stored) if expected == 0 => Err(exists(stored)),
            Some(stored) => Err(changed(stored, user)),
            None if expected == 0 => Ok(Edit::Put(self.entry(user.clone(), 0))),
            None => Err(UserRefused::Removed),
        };
        let key = entered_key(&user.id).into();
        if expected != 0 {
            self.note_replaced([(&key, Some(user))]).await?;
        }
        Ok(self.records().edit(&key, decide).await?)
    }

    /// Removes an entry. Removing it twice is no error.
    pub async fn remove(&self, id: &str, expected: u64) -> Result<(), UserRefused> {
        check_id(id)?;
        let decide = |stored: Option<&EnteredUser>| match stored {
            Some(stored) if stored.revision != expected => {
                let (node, appearance) = (stored.node.clone(), stored.user.appearance.clone());
                Err(UserRefused::ChangedBefore { node, line: appearance.line, device: appearance.device })
            }
            _ => Ok(Edit::Remove),
        };
        let key = entered_key(id).into();
        self.note_replaced([(&key, None)]).await?;
        Ok(self.records().edit(&key, decide).await?)
    }

    /// Enters many users. The entries of a user replace all that the user had. `replaces`: entered users who are not
    /// among them are removed. It may be repeated after an error.
    pub async fn import(&self, users: Vec<ListedUser>, replaces: bool) -> Result<Imported, UserRefused> {
        let faulty = |(n, user): (usize, &ListedUser)| {
            Some(FaultyUser { row: n + 1, sip: user.appearance.sip.clone(), fault: fault_of(user)? })
        };
        let faulty: Vec<FaultyUser> = users.iter().enumerate().filter_map(faulty).collect();
        if !faulty.is_empty() {
            return Err(UserRefused::Faulty(faulty));
        }
        let stored: Vec<Loaded<EnteredUser>> = self.records().load_all(ENTERED).collect::<Result<_, _>>()?;
        let owners = stored.iter().map(|one| (one.value.user.id.clone(), user_of(&one.value.user.appearance.sip)));
        let mut wanted = with_ids(users, &owners.collect());
        let named: BTreeSet<String> = wanted.values().filter_map(|user| user_of(&user.appearance.sip)).collect();
        let mut plan: BTreeMap<Arc<str>, Option<ListedUser>> = BTreeMap::new();
        let (mut done, mut kept) = (Imported::default(), 0);
        for stored in stored {
            let is_named = user_of(&stored.value.user.appearance.sip).is_some_and(|user| named.contains(&user));
            match wanted.remove(&stored.value.user.id) {
                Some(user) if user == stored.value.user => kept += 1,
                Some(user) => {
                    done.changed += 1;
                    plan.insert(stored.key, Some(user));
                }
                None if replaces || is_named => {
                    done.removed += 1;
                    plan.insert(stored.key, None);
                }
                None => kept += 1,
            }
        }
        done.added = wanted.len();
        if kept + done.changed + done.added > USERS_MAX {
            return Err(UserRefused::TooMany);
        }
        self.note_replaced(plan.iter().map(|(key, user)| (key, user.as_ref())).collect::<Vec<_>>()).await?;
        plan.extend(wanted.into_iter().map(|(id, user)| (entered_key(&id).into(), Some(user))));
        let keys: Vec<Arc<str>> = plan.keys().cloned().collect();
        let decide = |key: &str, stored: Option<&EnteredUser>| match plan.get(key) {
            Some(Some(user)) if stored.is_some_and(|stored| stored.user == *user) => Edit::Keep,
            Some(Some(user)) => Edit::Put(self.entry(user.clone(), stored.map_or(0, |stored| stored.revision))),
            _ => Edit::Remove,
        };
        self.edit_many(&keys, BATCH, decide).await?;
        Ok(done)
    }

    /// A revision is a time, so that an entry that was removed and added again gets a new one.
    pub(super) fn entry(&self, user: ListedUser, former: u64) -> EnteredUser {
        EnteredUser { user, revision: self.now_ms().max(former + 1), node: self.node().to_owned() }
    }

    /// The next free id of this user: the same that another administrator would get at this time. `Err`: the user has
    /// this line at another phone already, or another line at this phone.
    fn new_id(&self, user: &ListedUser) -> Result<String, UserRefused> {
        let new = &user.appearance;
        let mut n = 0;
        loop {
            n += 1;
            let id = nth_id(&new.sip, n);
            let Some(stored) = self.records().load::<EnteredUser>(&entered_key(&id))? else { return Ok(id) };
            let known = &stored.value.user.appearance;
            // An entry whose address was changed keeps its id, so another user may have it.
            if user_of(&known.sip) != user_of(&new.sip) {
                continue;
            }
            if stored.value.user == (ListedUser { id: id.clone(), ..user.clone() }) {
                return Ok(id);
            }
            if known.line == new.line || known.device.eq_ignore_ascii_case(&new.device) {
                return Err(exists(&stored.value));
            }
        }
    }
}

fn exists(stored: &EnteredUser) -> UserRefused {
    let (node, appearance) = (stored.node.clone(), stored.user.appearance.clone());
    UserRefused::Exists { node, line: appearance.line, device: appearance.device }
}

fn changed(stored: &EnteredUser, sent: &ListedUser) -> UserRefused {
    UserRefused::Changed { node: stored.node.clone(), differences: Difference::between(&stored.user, sent) }
}

/// The user of an address, the same for each way to write it.
pub(super) fn user_of(sip: &str) -> Option<String> {
    address_of_record(sip).map(|(user, host)| format!("{user}@{host}").to_lowercase())
}

/// `alice@contoso.com`, then `alice@contoso.com#2`.
pub(super) fn nth_id(sip: &str, n: usize) -> String {
    let user = user_of(sip).unwrap_or_default();
    let user = if user.len() > ID_BYTES_MAX - 8 { format!("{:016x}", stable_hash(&user)) } else { user };
    if n == 1 { user } else { format!("{user}#{n}") }
}

/// By id. Entries without one get the next of their user that no other user has in `owners`.
fn with_ids(users: Vec<ListedUser>, owners: &BTreeMap<String, Option<String>>) -> BTreeMap<String, ListedUser> {
    let mut counts: BTreeMap<Option<String>, usize> = BTreeMap::new();
    let mut all = BTreeMap::new();
    let (known, new): (Vec<ListedUser>, Vec<ListedUser>) = users.into_iter().partition(|user| !user.id.is_empty());
    for mut user in known.into_iter().chain(new) {
        let own = user_of(&user.appearance.sip);
        let count = counts.entry(own.clone()).or_default();
        let is_taken = |id: &String| all.contains_key(id) || owners.get(id).is_some_and(|owner| *owner != own);
        while user.id.is_empty() || is_taken(&user.id) {
            *count += 1;
            user.id = nth_id(&user.appearance.sip, *count);
        }
        all.insert(user.id.clone(), user);
    }
    all
}

pub(super) fn check_id(id: &str) -> Result<(), UserRefused> {
    let is_good = (1..=ID_BYTES_MAX).contains(&id.len()) && !id.contains(char::is_control);
    if is_good { Ok(()) } else { Err(UserRefused::Id) }
}

pub(super) fn fault_of(user: &ListedUser) -> Option<Fault> {
    let person = &user.person;
    let fields = [
        ("name", &person.name),
        ("department", &person.department),
        ("title", &person.title),
        ("mail address", &person.mail),
    ];
    let too_long = fields.into_iter().find(|(_, text)| text.len() > FIELD_BYTES_MAX);
    let too_long = too_long.map(|(field, text)| Fault::TooLong { field, bytes: text.len() });
    user.appearance.faults().next().or(too_long)
}
