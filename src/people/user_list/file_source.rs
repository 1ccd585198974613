//! The users file: if the nodes have different ones, both nodes use the newest.
//!
//! A file that changes while its node runs replaces the stored list only if that list is the file's predecessor, or
//! came from the same node. The node first stores the new digest, then writes the users, and then marks the list as
//! whole. If the node is lost in between, another node with the same file continues.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use lyncpin_core::people::user_index::{Appearance, address_of_record, user_hash};
use lyncpin_core::people::user_list::{ListedUser, Source};
use lyncpin_node::store::site::Edit;

use super::records::{Bucket, Head, SourceUser, head_key, prefix, stable_hash};
use super::{UserList, UserRefused};
use crate::files::{FileUsers, Loss, digest};

/// Earlier lists that are recognised at a start.
const PREVIOUS_MAX: usize = 16;
/// Pause after a failed attempt to write the users of the file.
const RETRY: Duration = Duration::from_secs(5);

/// When a node read its file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileRead {
    /// `modified_ms`: when the file was changed last. `None`: it has no file of its own, or the time is unknown.
    AtStart {
        modified_ms: Option<u64>,
    },
    WhileRunning,
}

/// The users of this node's file.
#[derive(Clone, Debug)]
pub(crate) struct LocalFile {
    pub users: FileUsers,
    /// See [`FileUsers::digest`].
    pub digest: u64,
    /// Digest of the entries without their names.
    entries_digest: u64,
    /// The digest of the stored list, if an earlier version has made it from this file.
    read_before_as: Option<u64>,
    /// The file is newer than the list of this digest (`None`: there was no list), and not written yet.
    replaces: Option<(Option<u64>, FileRead)>,
}

impl LocalFile {
    pub fn new(users: FileUsers) -> Self {
        Self {
            digest: users.digest(),
            entries_digest: digest(users.user_index.iter()),
            users,
            read_before_as: None,
            replaces: None,
        }
    }

    pub fn is_newest(&self) -> bool {
        self.replaces.is_some()
    }

    /// Whether this file replaces the list of all nodes. An old file at a start does not.
    fn is_newer(&self, head: Option<&Head>, node: &str, read: FileRead) -> bool {
        let Some(head) = head else { return true };
        // A stored list may lack the names. They are added to the same entries.
        let adds_names = self.digest != self.entries_digest && head.digest == self.entries_digest;
        // A new machine has no copy by which it could hold back a file that loses most users.
        let is_unconfirmed = matches!(read, FileRead::AtStart { modified_ms: Some(_) })
            && Loss::detect_in_users_file(head.count, self.users.user_index.len()).is_some();
        let is_read_again = self.read_before_as == Some(head.digest);
        adds_names || is_read_again || (is_newest(head, node, self.digest, read) && !is_unconfirmed)
    }
}

fn is_newest(head: &Head, node: &str, digest: u64, read: FileRead) -> bool {
    if head.digest == digest || head.files.get(node) == Some(&digest) {
        return false;
    }
    match read {
        FileRead::WhileRunning => true,
        FileRead::AtStart { modified_ms } => {
            !head.former.contains(&digest) && modified_ms.is_none_or(|modified_ms| modified_ms > head.read_at_ms)
        }
    }
}

impl UserList {
    /// This node has read a valid file. If it is the newest, this node uses it at once, and
    /// [`UserList::keep_file_published`] sends it to the others.
    pub async fn take_file(self: &Arc<Self>, users: FileUsers, read: FileRead) {
        let mut file = LocalFile::new(users);
        if self.is_shared {
            let head = self.head(Source::File);
            if read != FileRead::WhileRunning {
                file.read_before_as =
                    head.as_ref().filter(|head| self.is_read_again(&file, head)).map(|head| head.digest);
            }
            let is_newest = file.is_newer(head.as_ref(), self.node(), read);
            file.replaces = is_newest.then_some((head.map(|head| head.digest), read));
        }
        *self.local_file.lock() = file;
        self.rebuild().await;
        self.file_changed.notify_one();
    }

    /// Whether this node's file was in use, and now gives the same entries with other details. After an upgrade, an
    /// unchanged file does so if the new version reads more of its columns. With a stated encoding, the entries may differ too.
    fn is_read_again(&self, file: &LocalFile, head: &Head) -> bool {
        let was_in_use = head.files.get(self.node()) == Some(&head.digest);
        if !was_in_use || head.digest == file.digest || head.former.contains(&file.digest) {
            return false;
        }
        if self.config.users.file_encoding.is_some() {
            return true;
        }
        let stored_entries = self
            .records()
            .load_all::<Bucket>(&prefix(Source::File))
            .flatten()
            .map(|bucket| digest(bucket.value.users.iter().map(|stored| stored.user.appearance.borrowed())))
            .fold(0, u64::wrapping_add);
        stored_entries == file.entries_digest
    }

    /// The node whose users file all nodes use, if this node has another one.
    pub fn newer_file(&self) -> Option<String> {
        self.head_of_newer_file().map(|head| head.node)
    }

    /// The number of users in that file.
    pub(crate) fn users_of_newer_file(&self) -> Option<usize> {
        self.head_of_newer_file().map(|head| head.count)
    }

    fn head_of_newer_file(&self) -> Option<Head> {
        let file = self.local_file();
        self.head(Source::File).filter(|head| !file.is_newest() && head.digest != file.digest)
    }

    /// Writes the users of this node's file into the store whenever they count. Never returns if the file is
    /// shared.
    pub(crate) async fn keep_file_published(&self) {
        if !self.is_shared {
            return;
        }
        loop {
            let written = self.publish_file().await;
            if let Err(error) = &written {
                tracing::info!(reason = %error, "the users file is not sent to the other node yet");
            }
            tokio::select! {
                () = self.file_changed.notified() => {}
                () = tokio::time::sleep(RETRY), if written.is_err() => {}
            }
        }
    }

    async fn publish_file(&self) -> Result<(), UserRefused> {
        let file = self.local_file();
        let mut is_to_write = false;
        let members = self.records().store().members();
        let mark = |head: Option<&Head>| {
            let mut next = head.cloned().unwrap_or_default();
            let is_newest = match file.replaces {
                None => false,
                // The other node's change may have been faster. A list of this node is one of its earlier files.
                Some((previous, FileRead::WhileRunning)) => {
                    previous == head.map(|head| head.digest) || head.is_some_and(|head| head.node == self.node())
                }
                Some((_, read @ FileRead::AtStart { .. })) => file.is_newer(head, self.node(), read),
            };
            if is_newest && (head.is_none() || next.digest != file.digest) {
                next.former.extend(head.map(|head| head.digest));
                next.former.retain(|previous| *previous != file.digest);
                next.former.drain(..next.former.len().saturating_sub(PREVIOUS_MAX));
                next.digest = file.digest;
                next.count = file.users.user_index.len();
                next.is_whole = false;
                next.node = self.node().to_owned();
                next.read_at_ms = self.now_ms();
            }
            next.files.insert(self.node().to_owned(), file.digest);
            // If the node that writes them is lost, another one with the same file continues.
            let is_ours = next.node == self.node() || members.iter().all(|member| *member.node != *next.node);
            is_to_write = next.digest == file.digest && !next.is_whole && is_ours;
            Ok::<_, UserRefused>(Edit::Put(next))
        };
        self.records().edit(&head_key(Source::File), mark).await?;
        if is_to_write {
            let users = file.users.clone();
            self.write_users(Source::File, move || source_users(users).collect()).await?;
            self.mark_whole(&head_key(Source::File), file.digest).await?;
        }
        let mut present = self.local_file.lock();
        if present.digest == file.digest {
            present.replaces = None;
        }
        Ok(())
    }
}

/// The entries of a users file. An id has the user's address, and changes neither with the line nor with the phone. No
/// other source has the same.
pub(super) fn source_users(users: FileUsers) -> impl Iterator<Item = SourceUser> {
    let mut of_user = BTreeMap::<u64, u32>::new();
    let mut of_device = BTreeMap::<u64, u32>::new();
    let next = |counts: &mut BTreeMap<u64, u32>, key: u64| {
        let count = counts.entry(key).or_default();
        *count += 1;
        *count - 1
    };
    // One entry at a time: all of them together take several times the memory of the user list.
    (0..users.user_index.len()).map(move |row| {
        let appearance = Appearance::from(users.user_index.view(row as u32));
        let n = next(&mut of_user, user_hash(&appearance.sip).unwrap_or_default());
        let id = nth_id(&appearance.sip, n as usize);
        let rank = next(&mut of_device, stable_hash(&appearance.device.to_ascii_lowercase()));
        SourceUser {
            user: ListedUser { id, appearance, person: users.people.get(row) },
            rank,
            employee_id: users.employee_id(row),
        }
    })
}

/// The entries of a users file for some users only ([`user_hash`]), each with its row. They lack their ranks.
pub(super) fn file_rows_of<'f>(
    file: &'f FileUsers,
    users: &'f BTreeSet<u64>,
) -> impl Iterator<Item = (u32, SourceUser)> {
    users.iter().flat_map(|user| file.user_index.rows_of(*user).into_iter().enumerate()).map(|(n, row)| {
        let appearance = Appearance::from(file.user_index.view(row));
        let user = ListedUser { id: nth_id(&appearance.sip, n), appearance, person: file.people.get(row as usize) };
        (row, SourceUser { user, rank: 0, employee_id: file.employee_id(row as usize) })
    })
}

/// The same with their ranks.
pub(super) fn source_users_of(file: &FileUsers, users: &BTreeSet<u64>) -> Vec<SourceUser> {
    file_rows_of(file, users)
        .map(|(row, one)| SourceUser { rank: file.user_index.rank_of(row) as u32, ..one })
        .collect()
}

/// `file:alice@contoso.com`, then `file:alice@contoso.com#2`. `n`: from 0.
fn nth_id(sip: &str, n: usize) -> String {
    let (user, host) = address_of_record(sip).unwrap_or_default();
    let address = format!("file:{user}@{host}").to_lowercase();
    if n == 0 { address } else { format!("{address}#{}", n + 1) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::files::UserIndex;

    #[test]
    fn the_newest_file_counts_and_an_old_one_at_a_start_does_not() {
        let files = [("node1".to_owned(), 5), ("node2".to_owned(), 4)].into();
        let head = Head { digest: 5, read_at_ms: 100, files, former: vec![3, 4], ..Head::default() };
        let at_start = |modified_ms| FileRead::AtStart { modified_ms: Some(modified_ms) };
        let counts = |digest, read| is_newest(&head, "node2", digest, read);
        assert!(LocalFile::new(FileUsers::default()).is_newer(None, "node2", at_start(1)), "there is no other");
        assert!(!counts(5, FileRead::WhileRunning), "it has the same users");
        assert!(!counts(4, FileRead::WhileRunning), "the node has had this file before the newer one came");
        assert!(counts(3, FileRead::WhileRunning), "an administrator has put an old file back");
        assert!(!counts(3, at_start(200)), "a machine was set up again with an old file");
        assert!(counts(6, at_start(200)), "it was changed while the node was stopped");
        assert!(!counts(6, at_start(50)), "the other node's file was changed later");
    }

    #[test]
    fn entries_keep_their_ids_when_line_and_phone_change() {
        let entry = |sip: &str, device: &str| Appearance::new(sip, "tel:+14255550101", device);
        let of =
            |entries: Vec<Appearance>| Vec::from_iter(source_users(Arc::new(UserIndex::new(entries).unwrap()).into()));
        let users = of(vec![
            entry("sip:Alice@contoso.com", "5101"),
            entry("sip:alice@contoso.com", "5102"),
            entry("sip:bob@contoso.com", "5101"),
        ]);
        let seen: Vec<(&str, u32)> = users.iter().map(|one| (one.user.id.as_str(), one.rank)).collect();
        assert_eq!(seen, [("file:alice@contoso.com", 0), ("file:alice@contoso.com#2", 0), ("file:bob@contoso.com", 1)]);
        let hash = |name: &str| lyncpin_core::people::user_index::user_hash(&format!("{name}@contoso.com")).unwrap();
        let file = Arc::new(UserIndex::new(users.iter().map(|one| one.user.appearance.clone())).unwrap()).into();
        let mut some = source_users_of(&file, &["bob", "alice", "carol"].map(hash).into());
        some.sort_by(|one, other| one.user.id.cmp(&other.user.id));
        assert_eq!(some, users);
    }
}
