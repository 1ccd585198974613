//! The list in use on this node.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use arc_swap::ArcSwap;
use futures_util::future::join_all;
use lyncpin_config::Config;
use lyncpin_core::numbers::dial_plan::DialPlan;
use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_index::{AppearanceRef, user_hash};
use lyncpin_core::people::user_list::{Conflict, Source};
use lyncpin_node::clock::Clock;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::store::kinds::MANUAL_CONTACTS;
use lyncpin_node::store::site::Edit;
use lyncpin_node::store::{Notice, RecordBody, Records, Unreadable, Watched, job, part_of};
use parking_lot::Mutex;
use tokio::sync::Notify;

use super::UserRefused;
use super::builder::Basis;
use super::file_source::{FileRead, LocalFile};
use super::import::progress::Progress;
use super::index::Index;
use super::records::{Bucket, Outline, OutlineOfBucket, PREFIX, bucket_key, head_key};
use super::sources::Compared;
use crate::contacts::search::EnteredContacts;
use crate::files::{FileUsers, UserIndex, digest};
use crate::phone_book::BookSlot;
use crate::phone_book::phone_names::PhoneNames;

/// Changes that arrive within this time are merged together.
const BURST: Duration = Duration::from_millis(100);
/// Batches that a single node writes together. It has no log in which commands would wait, and it saves its whole file
/// after each write.
const SINGLE_NODE_BATCHES: usize = 64;
/// The other node has applied a change after this time.
const NEW: Duration = Duration::from_secs(30);

/// The users that all nodes share, as this node reads and changes them.
pub struct UserList {
    records: Records,
    pub(crate) config: Config,
    node: String,
    clock: Clock,
    /// Whether other nodes use the users file, too.
    pub(super) is_shared: bool,
    pub(crate) local_file: Mutex<LocalFile>,
    in_use: ArcSwap<InUse>,
    /// Locked while the list is merged, and while an import is written.
    pub(super) building: tokio::sync::Mutex<()>,
    /// Locked while a batch of [`Self::edit_many`] is written.
    batch_lock: tokio::sync::Mutex<()>,
    /// See [`Self::index`].
    pub(super) index: Mutex<Index>,
    pub(super) compared: Compared,
    /// This node's file has changed.
    pub(super) file_changed: Notify,
    pub(crate) book: BookSlot,
    pub(crate) entered_contacts: EnteredContacts,
    pub(crate) progress: Progress,
    pub(crate) phone_names: PhoneNames,
    /// For the numbers of entered contacts. The running node sets it.
    pub(crate) dial_plan: OnceLock<Arc<DialPlan>>,
}

/// The merged list.
#[derive(Debug)]
pub struct InUse {
    pub user_index: Arc<UserIndex>,
    /// See [`digest`].
    pub digest: u64,
    /// Entries in use.
    pub counts: BTreeMap<Source, usize>,
    /// The first entries that are not in use, by source and id, and the number of all.
    pub conflicts: Vec<Conflict>,
    pub conflicts_count: usize,
    pub(crate) basis: Basis,
    pub(crate) changed: Option<Instant>,
    /// Entries that were read to make this list.
    pub(crate) read: usize,
}

impl InUse {
    pub(crate) fn new(user_list: Arc<UserIndex>, counts: BTreeMap<Source, usize>, basis: Basis) -> Self {
        let digest = digest(user_list.iter());
        Self {
            user_index: user_list,
            digest,
            counts,
            conflicts: Vec::new(),
            conflicts_count: 0,
            basis,
            changed: None,
            read: 0,
        }
    }

    /// The source of an entry of the user list.
    pub fn source_of(&self, entry: &AppearanceRef<'_>) -> Source {
        // If there is one source only, its entries have no places.
        if self.counts.len() == 1
            && let Some(source) = self.counts.keys().next()
        {
            return *source;
        }
        let Some(user) = user_hash(entry.sip) else { return Source::File };
        match self.user_index.entries_of(user).find(|(_, other)| other == entry) {
            Some((place, _)) => Source::of_place(place),
            None => Source::File,
        }
    }

    /// Whether the list changed less than 30 s ago.
    pub(crate) fn is_new(&self) -> bool {
        self.changed.is_some_and(|at| at.elapsed() < NEW)
    }
}

impl UserList {
    /// Merges the list for the first time. `users`: those of this node's file. `is_shared`: other nodes use this file,
    /// too, if it is the newest.
    pub async fn open(
        records: Records,
        config: &Config,
        node: String,
        is_shared: bool,
        users: FileUsers,
        read: FileRead,
    ) -> Arc<Self> {
        let list = Self::unmerged(records, config, node, is_shared, &users);
        list.take_file(users, read).await;
        list
    }

    /// This list on a copy of its records, for the preview of a restore. It is never merged.
    pub fn on_copy(&self, copy: Records) -> Arc<Self> {
        let list = Self::unmerged(copy, &self.config, self.node.clone(), false, &FileUsers::default());
        list.in_use.store(self.in_use());
        list
    }

    fn unmerged(records: Records, config: &Config, node: String, is_shared: bool, users: &FileUsers) -> Arc<Self> {
        let file = LocalFile::new(users.clone());
        let nothing = InUse::new(users.user_index.clone(), BTreeMap::new(), Basis::default());
        Arc::new(Self {
            records,
            config: config.clone(),
            node,
            clock: Clock::start(),
            is_shared,
            local_file: Mutex::new(file),
            in_use: ArcSwap::from_pointee(nothing),
            building: Default::default(),
            batch_lock: Default::default(),
            index: Default::default(),
            compared: Default::default(),
            file_changed: Notify::new(),
            book: BookSlot::default(),
            entered_contacts: EnteredContacts::default(),
            progress: Progress::default(),
            phone_names: PhoneNames::default(),
            dial_plan: OnceLock::new(),
        })
    }

    pub fn in_use(&self) -> Arc<InUse> {
        self.in_use.load_full()
    }

    pub(crate) fn records(&self) -> &Records {
        &self.records
    }

    pub(crate) fn node(&self) -> &str {
        &self.node
    }

    pub(crate) fn now_ms(&self) -> u64 {
        self.clock.now().0
    }

    pub(crate) fn local_file(&self) -> LocalFile {
        self.local_file.lock().clone()
    }

    /// Whether the users of this node's file are in use.
    pub(crate) fn uses_own_file(&self) -> bool {
        self.counts(&self.local_file())
    }

    /// Whether this node reads Active Directory: the one that has run longest. While a node is being replaced,
    /// two may do so, or none.
    pub fn reads_active_directory(&self) -> bool {
        job::is_worker(&self.records)
    }

    /// Merges the list again, on a thread that serves no session. If nothing has changed, it costs little.
    pub async fn rebuild(self: &Arc<Self>) {
        let _one = self.building.lock().await;
        let list = self.clone();
        let built = spawn_blocking(move || list.build(&list.in_use())).await;
        match built {
            Ok(Some(mut next)) => {
                tracing::debug!(read = next.read, users = next.user_index.len(), "users merged");
                let previous = self.in_use();
                let is_first = previous.basis == Basis::default();
                next.changed =
                    if next.digest == previous.digest || is_first { previous.changed } else { Some(Instant::now()) };
                self.in_use.store(Arc::new(next));
            }
            Ok(None) => {}
            Err(error) => tracing::error!(reason = %error, "the users stay as they were: merging them failed"),
        }
        // The contacts may have changed, too.
        self.phone_book_changed();
    }

    /// Merges the list after each change, and then calls `publish`. Returns when the store is closed.
    pub(crate) async fn follow(self: &Arc<Self>, publish: impl Fn()) {
        let is_wanted = |notice: &Notice| notice.concerns(PREFIX) || notice.concerns(MANUAL_CONTACTS);
        let mut notices = self.records.store().watch().only(is_wanted);
        let changed = Notify::new();
        let head = head_key(Source::File);
        // For changes before this call.
        changed.notify_one();
        // Notices are read while the list is merged, because only some thousands are kept.
        let noticing = async {
            while let Some(noticed) = notices.next().await {
                if let Watched::Notice(Notice::Put { key, .. } | Notice::Deleted { key, .. }) = &noticed
                    && key.starts_with(MANUAL_CONTACTS)
                {
                    self.phone_book_changed();
                } else if is_of_users(&noticed) {
                    changed.notify_one();
                    let is_other_record =
                        matches!(&noticed, Watched::Notice(Notice::Put { key, .. }) if **key != *head);
                    if !is_other_record {
                        self.file_changed.notify_one();
                    }
                }
            }
        };
        let merging = async {
            loop {
                changed.notified().await;
                tokio::time::sleep(BURST).await;
                let started_at = Instant::now();
                self.rebuild().await;
                publish();
                // A large list is merged during a quarter of the time at most.
                tokio::time::sleep(3 * started_at.elapsed()).await;
            }
        };
        tokio::select! {
            () = noticing => {}
            () = merging => {}
        }
    }

    /// Changes many records of the site, `batch` of them together.
    ///
    /// In a pair, users' commands share the log with these changes. A node writes one batch at a time, so that a command
    /// waits for one batch at most.
    pub(crate) async fn edit_many<T: RecordBody + PartialEq>(
        &self,
        keys: &[Arc<str>],
        batch: usize,
        decide: impl Fn(&str, Option<&T>) -> Edit<T> + Sync,
    ) -> Result<(), UserRefused> {
        let batches_at_once = if self.is_shared { 1 } else { SINGLE_NODE_BATCHES };
        for some in keys.chunks(batch * batches_at_once) {
            let _guard = self.batch_lock.lock().await;
            let mut writing = Vec::new();
            for keys in some.chunks(batch) {
                writing.push(self.records.edit_all(keys, |key, value| Ok::<_, UserRefused>(decide(key, value))));
            }
            for written in join_all(writing).await {
                written?;
            }
            self.progress.advance(some.len());
        }
        Ok(())
    }
}

/// Stores these records, or removes them (`None`), `batch` of them together.
pub async fn write_records<T: RecordBody + PartialEq + Clone + Sync>(
    list: &UserList,
    records: &BTreeMap<Arc<str>, Option<T>>,
    batch: usize,
) -> Result<(), UserRefused> {
    let keys = Vec::from_iter(records.keys().cloned());
    list.edit_many(&keys, batch, |key, _| records[key].clone().map_or(Edit::Remove, Edit::Put)).await
}

fn is_of_users(noticed: &Watched) -> bool {
    match noticed {
        Watched::Notice(Notice::Put { key, .. } | Notice::Deleted { key, .. }) => key.starts_with(PREFIX),
        // A lost node may have left its users file half written.
        Watched::Notice(Notice::Replaced | Notice::Fenced { .. }) | Watched::Missed(_) => true,
        Watched::Notice(_) => false,
    }
}

// Which account of Active Directory an address belongs to.

impl UserList {
    /// False: the list has this account at another address, or another account at this one. Reads one record.
    ///
    /// `account`: an objectGUID. An account that is not listed may have a manual user or one of the users file.
    pub fn may_be_address_of(&self, user: &str, account: &str) -> bool {
        let Ok(listed) = self.accounts_in(&bucket_key(Source::ActiveDirectory, account)) else { return false };
        match listed.into_iter().find(|listed| listed.id == account) {
            Some(listed) => user_hash(&listed.appearance.sip) == user_hash(user),
            None => {
                let in_use = self.in_use();
                let mut entries = in_use.user_index.appearances_of(user);
                entries.all(|entry| in_use.source_of(&entry) != Source::ActiveDirectory)
            }
        }
    }

    /// The objectGUID of the account that is listed with this address, also if another source overrules its entry.
    /// Call it on a thread that serves no session.
    pub fn account_of(&self, user: &str) -> Option<String> {
        let rows = self.index().rows_of(&BTreeSet::from([user_hash(user)?]));
        let mask = self.in_use().basis.mask.clone();
        let account = rows.into_iter().find(|row| row.source == Source::ActiveDirectory)?;
        (!mask.hides(account.source, user)).then_some(account.user.id)
    }

    /// The address at which the account with this objectGUID is listed.
    pub(crate) fn address_of_account(&self, account: &str) -> Option<Address> {
        let listed = self.accounts_in(&bucket_key(Source::ActiveDirectory, account)).ok()?;
        listed.iter().find(|listed| listed.id == account).map(|listed| Address::of(&listed.appearance.sip))
    }

    pub fn has_account(&self, account: &str) -> bool {
        self.address_of_account(account).is_some()
    }

    fn accounts_in(&self, key: &str) -> Result<Vec<Outline>, Unreadable> {
        let Some(record) = self.records().store().read(key) else { return Ok(Vec::new()) };
        Ok(part_of::<Bucket, OutlineOfBucket>(&record)?.users.into_iter().map(|one| one.user).collect())
    }
}
