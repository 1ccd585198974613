//! Adds the entered users of a backup to those that are here.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;

use super::entered::{BATCH, check_id, fault_of, nth_id, user_of};
use super::records::{ENTERED, EnteredUser, entered_key};
use super::{UserList, UserRefused};
use crate::machine::directory::{Appearance, USERS_MAX};
use crate::machine::restore::{Skip, Tally};
use crate::machine::transaction::fingerprint;
use crate::machine::user_list::ListedUser;
use crate::store::site::{Edit, EditError};
use crate::store::{CommitError, CommitRefused, Record, Records, part_of};

/// The right that an entry gives: this user controls this line at this phone.
fn right_of(entry: &Appearance) -> String {
    format!("user\n{}\n{}\n{}", user_of(&entry.sip).unwrap_or_default(), entry.line, phone_of(entry))
}

fn phone_of(entry: &Appearance) -> String {
    let (partition, system) = (entry.partition.as_deref(), entry.system.as_deref());
    format!("{}\n{}\n{}", entry.device, partition.unwrap_or_default(), system.unwrap_or_default()).to_lowercase()
}

impl UserList {
    /// Call it before these entries are replaced by others, or removed (`None`).
    pub(super) async fn note_replaced(
        &self,
        changes: impl IntoIterator<Item = (&Arc<str>, Option<&ListedUser>)>,
    ) -> Result<(), UserRefused> {
        self.records().store().catch_up().await.map_err(CommitRefused::from)?;
        let mut rights = Vec::new();
        for (key, next) in changes {
            let former = self.records().load::<EnteredUser>(key)?.map(|stored| right_of(&stored.value.user.appearance));
            rights.extend(former.filter(|former| next.is_none_or(|next| right_of(&next.appearance) != *former)));
        }
        self.records().note_removed(&rights, self.now_ms()).await.map_err(|why| match why {
            EditError::Rejected(never) => match never {},
            EditError::Unreadable(why) => why.into(),
            EditError::Store(why) => why.into(),
        })
    }

    /// Whether a record of a backup is one for [`Self::restore`].
    pub(crate) fn is_entered(key: &str) -> bool {
        key.starts_with(ENTERED)
    }

    /// Changes no entry that is here. `is_removed`: whether a right was removed after the backup. It may be repeated
    /// after an error.
    pub(crate) async fn restore(
        &self,
        saved: Vec<Record>,
        is_removed: impl Fn(&str) -> bool + Send + 'static,
    ) -> Result<Tally, UserRefused> {
        let records = self.records().clone();
        let planning = tokio::task::spawn_blocking(move || plan(&records, saved, is_removed));
        let (missing, tally) = planning.await.map_err(|_| CommitRefused::from(CommitError::Closed))??;
        let keys: Vec<Arc<str>> = missing.keys().cloned().collect();
        let decide = |key: &str, stored: Option<&EnteredUser>| match (missing.get(key), stored) {
            (Some(user), None) => Edit::Put(self.entry(user.clone(), 0)),
            _ => Edit::Keep,
        };
        self.edit_many(&keys, BATCH, decide).await?;
        Ok(tally)
    }
}

/// The entries to write, by key.
fn plan(
    records: &Records,
    saved: Vec<Record>,
    is_removed: impl Fn(&str) -> bool,
) -> Result<(BTreeMap<Arc<str>, ListedUser>, Tally), UserRefused> {
    let (mut tally, mut users) = (Tally::default(), Vec::new());
    for record in saved {
        match part_of::<EnteredUser, EnteredUser>(&record) {
            Ok(EnteredUser { user, .. }) if fault_of(&user).is_none() && check_id(&user.id).is_ok() => users.push(user),
            _ => tally.skip(Skip::Unreadable, record.key.trim_start_matches(ENTERED)),
        }
    }
    // With its licence: an entry whose licence was withdrawn has changed.
    let mark = |entry: &Appearance| (fingerprint(right_of(entry).as_bytes()), entry.licensed);
    let in_backup: HashSet<(u64, bool)> = users.iter().map(|user| mark(&user.appearance)).collect();
    let (mut present, mut ids) = (HashSet::new(), BTreeSet::new());
    let (mut changed_users, mut given_phones) = (HashSet::new(), HashSet::new());
    for stored in records.load_all::<EnteredUser>(ENTERED) {
        let ListedUser { id, appearance, .. } = stored?.value.user;
        ids.insert(id);
        present.insert(mark(&appearance));
        if !in_backup.contains(&mark(&appearance)) {
            changed_users.insert(user_of(&appearance.sip));
            given_phones.insert(phone_of(&appearance));
        }
    }
    let mut missing = BTreeMap::new();
    for mut user in users {
        let entry = &user.appearance;
        let skip = [
            (present.contains(&mark(entry)), Skip::Present),
            (changed_users.contains(&user_of(&entry.sip)), Skip::Changed),
            (is_removed(&right_of(entry)), Skip::Removed),
            (given_phones.contains(&phone_of(entry)), Skip::PhoneTaken),
            (ids.len() >= USERS_MAX, Skip::Limit),
        ];
        if let Some((_, why)) = skip.into_iter().find(|(applies, _)| *applies) {
            tally.skip(why, &format!("{} at {}", entry.sip, entry.device));
            continue;
        }
        let mut n = 0;
        while !ids.insert(user.id.clone()) {
            n += 1;
            user.id = nth_id(&user.appearance.sip, n);
        }
        tally.restored += 1;
        missing.insert(entered_key(&user.id).into(), user);
    }
    Ok((missing, tally))
}
