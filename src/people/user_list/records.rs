//! The records of the list, as they are stored.

use std::collections::BTreeMap;

use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::people::user_list::{ListedUser, Source};
use lyncpin_node::store::RecordBody;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_protocol::sip::transaction::fingerprint;
use serde::{Deserialize, Serialize};

use crate::active_directory::LeftOutAccounts;

pub(super) const PREFIX: &str = RecordType::UserBucket.prefix();
pub(super) const MANUAL: &str = RecordType::ManualUser.prefix();
/// People of Active Directory without remote call control.
pub(crate) const CONTACTS: &str = "site/users/contacts/";
/// People of the contacts file.
pub(crate) const CONTACTS_FILE: &str = "site/users/contacts-file/";
/// The hashes by which an import recognises the people who have left.
pub(super) const LEAVERS: &str = "site/users/leavers/";
/// The same for the people who were blocked when an import removed them.
pub(super) const BLOCKED: &str = "site/users/blocked/";
/// Records of one source. With 200,000 users each has about 50, so a changed user costs about 10 kB.
const BUCKETS: u64 = 4096;

/// A user whom an administrator has entered.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ManualUser {
    pub user: ListedUser,
    /// Rises with each change. Unlike the record's version, it stays the same when another node takes the record.
    pub revision: u64,
    /// The node at which it was changed last.
    pub node: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub employee_id: Option<String>,
    /// See [`super::source_rows::SourceRow`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub is_exception: Option<bool>,
    /// See [`super::source_rows::SourceRow`].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_imported: bool,
}

impl RecordBody for ManualUser {
    const KIND: u8 = RecordType::ManualUser as u8;
}

/// Some users of a source that is read as a whole.
#[derive(Clone, Debug, Default, PartialEq, Hash, Serialize, Deserialize)]
pub struct Bucket {
    pub users: Vec<SourceUser>,
}

/// One user in a [`Bucket`].
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub struct SourceUser {
    pub user: ListedUser,
    /// See [`lyncpin_core::people::user_list::SourceEntry`].
    #[serde(default, skip_serializing_if = "is_zero")]
    pub rank: u32,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub employee_id: Option<String>,
}

impl RecordBody for Bucket {
    const KIND: u8 = RecordType::UserBucket as u8;
    const KEYS: &'static [&'static str] = &["/user/id"];
}

/// The members of a record that a sign-in needs. Names and departments are most of the memory.
#[derive(Deserialize)]
pub struct Outline {
    pub id: String,
    pub appearance: Appearance,
}

/// Reads only the outlines of a [`Bucket`].
#[derive(Deserialize)]
pub struct OutlineOfBucket {
    pub users: Vec<OutlineOfUser>,
}

/// Reads only the [`Outline`] and the rank of a [`SourceUser`]. A [`ManualUser`] has the rank 0.
#[derive(Deserialize)]
pub struct OutlineOfUser {
    pub user: Outline,
    #[serde(default)]
    pub rank: u32,
}

/// A source that is read as a whole.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Head {
    pub count: usize,
    /// See [`crate::files::digest`].
    pub digest: u64,
    pub read_at_ms: u64,
    /// The node that has read it.
    pub node: String,
    /// Whether all its users are written.
    pub is_whole: bool,
    /// Why it cannot be read now. The users above stay in use.
    #[serde(default)]
    pub trouble: Option<SourceTrouble>,
    /// The accounts of Active Directory that are left out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub left_out: Vec<LeftOutAccounts>,
    /// For Active Directory: facts that it does not show. Rights that depend on them are not granted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gaps: Vec<SourceTrouble>,
    /// For the users file: node → digest of the file it has. For the contacts file: of the text that is in use.
    #[serde(default)]
    pub files: BTreeMap<String, u64>,
    /// For the users file: digests of earlier lists, the latest last.
    #[serde(default)]
    pub former: Vec<u64>,
}

impl RecordBody for Head {
    const KIND: u8 = RecordType::UserSource as u8;
}

/// A problem with a source of users, and how an administrator fixes it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SourceTrouble {
    pub problem: String,
    pub remedy: String,
}

fn is_zero(rank: &u32) -> bool {
    *rank == 0
}

fn folder(source: Source) -> &'static str {
    match source {
        Source::Manual => "entered",
        Source::File => "file",
        Source::ActiveDirectory => "active-directory",
    }
}

pub(super) fn prefix(source: Source) -> String {
    format!("{PREFIX}{}/", folder(source))
}

/// The source whose rows a record has.
pub(super) fn source_of(key: &str) -> Option<Source> {
    let (name, _) = key.strip_prefix(PREFIX)?.split_once('/')?;
    [Source::Manual, Source::File, Source::ActiveDirectory].into_iter().find(|source| folder(*source) == name)
}

pub(super) fn head_key(source: Source) -> String {
    format!("{PREFIX}head/{}", folder(source))
}

/// The state of the contacts file. `read_at_ms`: when it was changed.
pub(crate) fn contacts_head_key() -> String {
    format!("{PREFIX}head/contacts-file")
}

pub(super) fn manual_key(id: &str) -> String {
    format!("{MANUAL}{id}")
}

/// The record that has the user with this id.
pub(super) fn bucket_key(source: Source, id: &str) -> String {
    bucket_of(&prefix(source), id)
}

/// All releases must compute the same.
pub(crate) fn bucket_of(prefix: &str, id: &str) -> String {
    format!("{prefix}{:03x}", stable_hash(id) % BUCKETS)
}

/// FNV-1a, with its upper half mixed into the lower one.
pub(crate) fn stable_hash(text: &str) -> u64 {
    let hash = fingerprint(text.as_bytes());
    hash ^ (hash >> 32)
}
