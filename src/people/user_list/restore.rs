//! Adds the manual users of a backup to those that are here.
//!
//! Changes after the backup win. An entry is skipped if it was removed since then, or if its user or its phone has an
//! entry that the backup does not have.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_index::{Appearance, USERS_MAX};
use lyncpin_core::people::user_list::ListedUser;
use lyncpin_core::restore::{Skip, Tally};
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::store::site::{Edit, EditError};
use lyncpin_node::store::{CommitError, CommitRefused, Record, Records, part_of};
use lyncpin_protocol::sip::transaction::fingerprint;

use super::manual_users::{BATCH, PART, check_id, fault_of, nth_id, user_of};
use super::records::{MANUAL, ManualUser, Outline, OutlineOfUser, manual_key};
use super::{UserList, UserRefused};

/// The right that an entry gives: this user controls this line at this phone.
fn right_of(entry: &Appearance) -> String {
    format!("user\n{}\n{}\n{}", user_of(&entry.sip).unwrap_or_default(), entry.line, phone_of(entry))
}

fn phone_of(entry: &Appearance) -> String {
    let partition = entry.partition.as_deref();
    let system = entry.system.as_deref();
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
            let Some(stored) = self.records().load::<ManualUser>(key)? else { continue };
            let previous = right_of(&stored.value.user.appearance);
            if next.is_none_or(|next| right_of(&next.appearance) != previous) {
                rights.push(previous);
            }
        }
        self.records().note_removed(&rights, self.now_ms()).await.map_err(|reason| match reason {
            EditError::Rejected(never) => match never {},
            EditError::Unreadable(reason) => reason.into(),
            EditError::Store(reason) => reason.into(),
        })
    }

    /// Whether a record of a backup is one for [`Self::restore`].
    pub fn is_manual_user(key: &str) -> bool {
        key.starts_with(MANUAL)
    }

    /// The manual users after a restore, at most. `true`: it comes from the backup.
    pub fn manual_users_with<'s>(&'s self, saved: &'s [Record]) -> impl Iterator<Item = (ListedUser, bool)> + 's {
        let present = self.records().store().scan(MANUAL).into_iter().map(|record| (record, false));
        let missing = saved.iter().filter(|record| self.records().store().read(&record.key).is_none());
        let all = present.chain(missing.map(|record| (record.clone(), true)));
        all.filter_map(|(record, is_saved)| Some((part_of::<ManualUser, ManualUser>(&record).ok()?.user, is_saved)))
    }

    /// For each address with an entry in the backup: whether its person will be here after [`Self::restore`]. That is so
    /// if one of the entries is restored, or if an entry here has the address with the same phone or name.
    pub fn returning(
        &self,
        saved: &[Record],
        is_removed: impl Fn(&str) -> bool,
    ) -> Result<BTreeMap<Address, bool>, UserRefused> {
        let merge = Merge::new(self.records(), saved.to_vec(), is_removed)?;
        let mut returning = BTreeMap::new();
        let mut skipped_names = BTreeMap::new();
        for ManualUser { user, .. } in saved.iter().flat_map(part_of::<ManualUser, ManualUser>) {
            let address = Address::of(&user.appearance.sip);
            let returns = merge.objection(&user.appearance).is_none_or(|reason| reason == Skip::Present);
            if !returns && !user.person.name.is_empty() {
                skipped_names.insert(address.clone(), user.person.name);
            }
            *returning.entry(address).or_default() |= returns;
        }
        for entry in self.entries() {
            let address = Address::of(&entry.user.appearance.sip);
            if skipped_names.get(&address) == Some(&entry.user.person.name) {
                returning.insert(address, true);
            }
        }
        Ok(returning)
    }

    /// Changes no entry that is here. `is_removed`: whether a right was removed after the backup. It may be repeated
    /// after an error.
    pub async fn restore(
        &self,
        saved: Vec<Record>,
        is_removed: impl Fn(&str) -> bool + Send + 'static,
    ) -> Result<Tally, UserRefused> {
        let records = self.records().clone();
        let panicked = |_| CommitRefused::from(CommitError::Closed);
        let mut merge = spawn_blocking(move || Merge::new(&records, saved, is_removed)).await.map_err(panicked)??;
        // Merging a half-written list would only take memory beside it.
        let _no_merge = self.building.lock().await;
        while !merge.saved.as_slice().is_empty() {
            let missing;
            (missing, merge) = spawn_blocking(move || (merge.next_part(), merge)).await.map_err(panicked)?;
            let decide = |key: &str, stored: Option<&ManualUser>| match (missing.get(key), stored) {
                (Some(saved), None) => Edit::Put(self.entry(saved.user.clone(), Some(saved))),
                _ => Edit::Keep,
            };
            self.edit_many(&missing.keys().cloned().collect::<Vec<_>>(), BATCH, decide).await?;
        }
        Ok(merge.tally)
    }
}

/// The entries of a backup that are still to be compared, and the list that they join.
struct Merge<F> {
    saved: std::vec::IntoIter<Record>,
    is_removed: F,
    /// See [`mark`].
    present: HashSet<(u64, bool)>,
    /// Hashes of the ids in use.
    ids: HashSet<u64>,
    /// The users and phones of entries that are here and not in the backup. They are newer than the backup.
    changed_users: HashSet<Option<String>>,
    given_phones: HashSet<String>,
    tally: Tally,
}

/// Equal for entries with the same right and licence.
fn mark(entry: &Appearance) -> (u64, bool) {
    (fingerprint(right_of(entry).as_bytes()), entry.licensed)
}

/// `None`: the record is unreadable, or its entry has a fault.
fn valid_entry(record: &Record) -> Option<ManualUser> {
    let entry = part_of::<ManualUser, ManualUser>(record).ok()?;
    let is_valid = fault_of(&entry.user).is_none() && check_id(&entry.user.id).is_ok();
    is_valid.then_some(entry)
}

impl<F: Fn(&str) -> bool> Merge<F> {
    fn new(records: &Records, saved: Vec<Record>, is_removed: F) -> Result<Self, UserRefused> {
        let outlines = saved.iter().filter_map(|record| part_of::<ManualUser, OutlineOfUser>(record).ok());
        let in_backup: HashSet<(u64, bool)> = outlines.map(|saved| mark(&saved.user.appearance)).collect();
        let mut merge = Self {
            saved: saved.into_iter(),
            is_removed,
            present: HashSet::new(),
            ids: HashSet::new(),
            changed_users: HashSet::new(),
            given_phones: HashSet::new(),
            tally: Tally::default(),
        };

        for stored in records.load_partial::<ManualUser, OutlineOfUser>(MANUAL) {
            let Outline { id, appearance } = stored?.value.user;
            merge.ids.insert(fingerprint(id.as_bytes()));
            merge.present.insert(mark(&appearance));
            if !in_backup.contains(&mark(&appearance)) {
                merge.changed_users.insert(user_of(&appearance.sip));
                merge.given_phones.insert(phone_of(&appearance));
            }
        }
        Ok(merge)
    }

    /// The next entries to write, by key.
    fn next_part(&mut self) -> BTreeMap<Arc<str>, ManualUser> {
        let mut missing = BTreeMap::new();
        for record in self.saved.by_ref().take(PART).collect::<Vec<_>>() {
            let Some(mut saved) = valid_entry(&record) else {
                self.tally.skip(Skip::Unreadable, record.key.trim_start_matches(MANUAL));
                continue;
            };
            let user = &mut saved.user;
            if let Some(reason) = self.objection(&user.appearance) {
                self.tally.skip(reason, &format!("{} at {}", user.appearance.sip, user.appearance.device));
                continue;
            }

            // Another entry may have this id by now.
            let mut n = 0;
            while !self.ids.insert(fingerprint(user.id.as_bytes())) {
                n += 1;
                user.id = nth_id(&user.appearance.sip, n);
            }
            self.tally.restored += 1;
            missing.insert(manual_key(&saved.user.id).into(), saved);
        }
        missing
    }

    fn objection(&self, entry: &Appearance) -> Option<Skip> {
        let objections = [
            (self.present.contains(&mark(entry)), Skip::Present),
            (self.changed_users.contains(&user_of(&entry.sip)), Skip::Changed),
            ((self.is_removed)(&right_of(entry)), Skip::Removed),
            (self.given_phones.contains(&phone_of(entry)), Skip::PhoneTaken),
            (self.ids.len() >= USERS_MAX, Skip::Limit),
        ];
        objections.into_iter().find(|(applies, _)| *applies).map(|(_, reason)| reason)
    }
}
