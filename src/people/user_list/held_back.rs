//! Keeps the rows of a change that is held back out of the list until their question is answered.
//!
//! The rows of an import exist only in their question. The users file and Active Directory are stored as they were read,
//! so their question masks the new rows, and supplies the person's former ones.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_index::user_hash;
use lyncpin_core::people::user_list::{ListedUser, Source};
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::Edit;
use lyncpin_node::store::{RecordBody, Records};
use lyncpin_protocol::sip::transaction::fingerprint;

use super::manual_users::BATCH;
use super::source_rows::SourceRow;
use super::{UserList, UserRefused};
use crate::identity::IdentityConflict;

pub const CONFLICTS: &str = RecordType::IdentityConflict.prefix();
/// Questions in one commit. Each has the rows of several entries.
const CONFLICTS_BATCH: usize = 16;

impl RecordBody for IdentityConflict {
    const KIND: u8 = RecordType::IdentityConflict as u8;
}

/// The effect of the open questions on the users file and Active Directory.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Mask {
    hidden: BTreeSet<(Source, Address)>,
    /// Former rows of the users file.
    pub(crate) kept: Vec<ListedUser>,
}

impl Mask {
    pub fn new(conflicts: &[IdentityConflict]) -> Self {
        let mut mask = Self::default();
        for conflict in conflicts {
            let rows = &conflict.rows;
            mask.hidden.extend(rows.hidden.iter().cloned());
            mask.kept.extend_from_slice(&rows.kept);
        }
        mask
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.hidden.is_empty() && self.kept.is_empty()
    }

    pub(crate) fn kept_rows(&self) -> impl Iterator<Item = SourceRow> {
        self.kept.iter().map(|user| SourceRow::new(Source::File, user.clone(), None))
    }

    /// The hashes of the addresses whose rows it hides or keeps.
    pub(crate) fn users(&self) -> impl Iterator<Item = u64> {
        let hidden = self.hidden.iter().map(|(_, address)| address.as_str());
        hidden.chain(self.kept.iter().map(|user| user.appearance.sip.as_str())).filter_map(user_hash)
    }

    pub fn hides(&self, source: Source, sip: &str) -> bool {
        !self.hidden.is_empty() && self.hidden.contains(&(source, Address::of(sip)))
    }
}

fn key(conflict: &IdentityConflict) -> Arc<str> {
    let folder = if conflict.is_of_import() { "import" } else { "list" };
    format!("{CONFLICTS}{folder}/{:016x}", fingerprint(conflict.address.as_str().as_bytes())).into()
}

/// Reads every stored question.
pub fn conflicts(records: &Records) -> Vec<IdentityConflict> {
    records.load_all::<IdentityConflict>(CONFLICTS).flatten().map(|stored| stored.value).collect()
}

/// Stores those of the `next` questions that are not among the `former` ones.
pub async fn add_conflicts(
    list: &UserList,
    former: &[IdentityConflict],
    next: &[IdentityConflict],
) -> Result<(), UserRefused> {
    let (former, mut next) = (by_key(former), by_key(next));
    next.retain(|key, conflict| former.get(key) != Some(&*conflict));
    let keys: Vec<Arc<str>> = next.keys().cloned().collect();
    list.edit_many(&keys, CONFLICTS_BATCH, |key, _: Option<&IdentityConflict>| Edit::Put(next[key].clone())).await
}

/// Removes the `former` questions whose people have none among the `next` ones.
pub async fn remove_conflicts(
    list: &UserList,
    former: &[IdentityConflict],
    next: &[IdentityConflict],
) -> Result<(), UserRefused> {
    let next = by_key(next);
    let keys: Vec<Arc<str>> = former.iter().map(key).filter(|key| !next.contains_key(key)).collect();
    list.edit_many(&keys, BATCH, |_, _: Option<&IdentityConflict>| Edit::Remove).await
}

fn by_key(conflicts: &[IdentityConflict]) -> BTreeMap<Arc<str>, &IdentityConflict> {
    conflicts.iter().map(|conflict| (key(conflict), conflict)).collect()
}
