//! A node's nightly backups, and the report of a restore.

use serde::{Deserialize, Serialize};

use super::Done;

/// The backups that a node writes every night.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupView {
    pub folder: String,
    pub files: usize,
    /// When the newest was written, in milliseconds since 1970. `None`: there is none yet.
    pub newest_at_ms: Option<u64>,
}

/// The result of a restore. The numbers count what was added.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RestoredView {
    #[serde(flatten)]
    pub done: Done,
    pub accounts: usize,
    /// Entries of entered users.
    pub users: usize,
    /// People whose chosen phone or missed calls are back.
    pub choices: usize,
    pub sessions: usize,
    pub skipped: Vec<SkippedView>,
}

/// Things of one kind that were not restored for one reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SkippedView {
    /// `accounts`, `users`, `choices`, `sessions` or `records`.
    pub what: String,
    /// A stable name: `present`, `changed`, `removed` ...
    pub reason: String,
    pub count: usize,
    /// The first of them.
    pub names: Vec<String>,
    /// All this in one sentence.
    pub says: String,
    /// They should have come back: the restore is incomplete.
    pub is_problem: bool,
}
