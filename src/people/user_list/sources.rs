//! Sources that are read as a whole. Only records whose users have changed are written.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash};
use std::sync::Arc;

use lyncpin_core::people::user_index::USERS_MAX;
use lyncpin_core::people::user_list::{ListedUser, Source};
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::store::site::Edit;
use lyncpin_node::store::{CommitError, CommitRefused, RecordBody, Records};
use parking_lot::Mutex;

use super::records::{Bucket, Head, SourceTrouble, SourceUser, bucket_key, head_key, prefix};
use super::{UserList, UserRefused, source_rows, write_records};
use crate::active_directory::LeftOutAccounts;
use crate::files::digest;

/// Records in one change: about 35 kB with 25,000 users.
pub(crate) const BATCH: usize = 16;

/// For each record that was as its source wanted it: the record's version, and a hash of what was wanted. If both are
/// the same, the record need not be decoded to compare it again.
pub(super) type Compared = Arc<Mutex<BTreeMap<Arc<str>, (u64, u64)>>>;

impl UserList {
    /// Replaces all users of a source that this node has read. Returns the number of records that changed. After an
    /// error some users may be new and others old; the next call continues.
    ///
    /// `left_out`: accounts of the source that are no users, for the administrators.
    pub async fn replace(
        &self,
        source: Source,
        users: Vec<ListedUser>,
        left_out: Vec<LeftOutAccounts>,
    ) -> Result<usize, UserRefused> {
        self.replace_with(source, users, Head { left_out, ..Head::default() }).await
    }

    /// Replaces the users of a source by those of `users` that it already has. It cannot be read as configured.
    pub(crate) async fn narrow(
        self: &Arc<Self>,
        source: Source,
        mut users: Vec<ListedUser>,
        problem: SourceTrouble,
    ) -> Result<usize, UserRefused> {
        self.records().store().catch_up().await.map_err(CommitRefused::from)?;
        let list = self.clone();
        let narrowing = spawn_blocking(move || {
            let of_source = source_rows::read_from(&list, source);
            let existing: BTreeSet<String> = of_source.map(|entry| entry.user.id).collect();
            users.retain(|user| existing.contains(&user.id));
            users
        });
        let users = narrowing.await.map_err(|_| CommitRefused::from(CommitError::Closed))?;
        self.replace_with(source, users, Head { trouble: Some(problem), ..self.head(source).unwrap_or_default() }).await
    }

    /// Replaces all users of a source like [`replace`](Self::replace). `notes`: the accounts that are left out, the
    /// gaps and the trouble.
    pub(crate) async fn replace_with(
        &self,
        source: Source,
        users: Vec<ListedUser>,
        notes: Head,
    ) -> Result<usize, UserRefused> {
        if users.len() > USERS_MAX {
            return Err(UserRefused::TooMany);
        }
        let count = users.len();
        let digest = digest(users.iter().map(|user| user.appearance.borrowed()));
        let users = move || users.into_iter().map(|user| SourceUser { user, rank: 0, employee_id: None }).collect();
        let changed = self.write_users(source, users).await?;
        let node = self.node().to_owned();
        let read_at_ms = self.now_ms();
        let head = Head { count, digest, read_at_ms, node, is_whole: true, ..notes };
        self.records().edit(&head_key(source), |_| Ok::<_, UserRefused>(Edit::Put(head.clone()))).await?;
        Ok(changed)
    }

    /// The source cannot be read now. Its users stay in use.
    pub(crate) async fn report_trouble(&self, source: Source, problem: SourceTrouble) -> Result<(), UserRefused> {
        let with_trouble = |head: Option<&Head>| {
            let head = head.cloned().unwrap_or_default();
            Ok::<_, UserRefused>(Edit::Put(Head { trouble: Some(problem.clone()), ..head }))
        };
        Ok(self.records().edit(&head_key(source), with_trouble).await?)
    }

    /// `users` is called on a thread that serves no session.
    pub(super) async fn write_users(
        &self,
        source: Source,
        users: impl FnOnce() -> Vec<SourceUser> + Send + 'static,
    ) -> Result<usize, UserRefused> {
        let divide = move || {
            let mut users = users();
            users.sort_unstable_by(|one, other| one.user.id.cmp(&other.user.id));
            let mut buckets: BTreeMap<Arc<str>, Bucket> = BTreeMap::new();
            for one in users {
                buckets.entry(bucket_key(source, &one.user.id).into()).or_default().users.push(one);
            }
            buckets
        };
        self.write_buckets(prefix(source), divide).await
    }

    /// Replaces all records with this prefix, and returns how many have changed. `buckets` may block.
    pub(crate) async fn write_buckets<B: RecordBody + PartialEq + Hash + Clone + Send + Sync + 'static>(
        &self,
        prefix: String,
        buckets: impl FnOnce() -> BTreeMap<Arc<str>, B> + Send + 'static,
    ) -> Result<usize, UserRefused> {
        // The compared records must not be older than the acknowledged ones.
        self.records().store().catch_up().await.map_err(CommitRefused::from)?;
        let records = self.records().clone();
        let compared = self.compared.clone();
        let comparing = spawn_blocking(move || changed(&records, &prefix, buckets(), &compared));
        let plan = comparing.await.map_err(|_| CommitRefused::from(CommitError::Closed))?;
        write_records(self, &plan, BATCH).await?;
        Ok(plan.len())
    }

    /// Notes in the head with this key that the file with this digest is written.
    pub(crate) async fn mark_whole(&self, key: &str, digest: u64) -> Result<(), UserRefused> {
        let finish = |head: Option<&Head>| {
            let Some(head) = head else { return Ok::<_, UserRefused>(Edit::Keep) };
            // If another file has replaced this one meanwhile, its node writes it again, over these records.
            Ok(Edit::Put(Head { is_whole: head.digest == digest, ..head.clone() }))
        };
        Ok(self.records().edit(key, finish).await?)
    }
}

/// The stored records with this prefix that differ from those wanted.
fn changed<B: RecordBody + PartialEq + Hash>(
    records: &Records,
    prefix: &str,
    mut buckets: BTreeMap<Arc<str>, B>,
    compared: &Compared,
) -> BTreeMap<Arc<str>, Option<B>> {
    let mut plan = BTreeMap::new();
    let mut compared = compared.lock();
    for record in records.store().scan(prefix) {
        let desired = buckets.remove(&record.key);
        let seen = (record.version, BuildHasherDefault::<DefaultHasher>::default().hash_one(&desired));
        if desired.is_some() && compared.get(&record.key) == Some(&seen) {
            continue;
        }
        let stored = records.load::<B>(&record.key).ok().flatten().map(|loaded| loaded.value);
        if desired.is_none() || desired != stored {
            compared.remove(&record.key);
            plan.insert(record.key, desired);
        } else {
            compared.insert(record.key, seen);
        }
    }
    plan.extend(buckets.into_iter().map(|(key, bucket)| (key, Some(bucket))));
    plan
}
