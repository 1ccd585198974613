//! A node's nightly backups, and the report of a restore.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::Done;
use super::schema;

/// The backups that a node writes every night.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BackupView {
    pub folder: String,
    pub files: usize,
    /// When the newest was written, in milliseconds since 1970. `None`: there is none yet.
    #[schema(required)]
    pub newest_at_ms: Option<u64>,
}

/// The result of a restore. The numbers count what was added.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub struct RestoredView {
    #[serde(flatten)]
    pub done: Done,
    #[schema(required)]
    pub accounts: usize,
    /// Entries of entered users.
    #[schema(required)]
    pub users: usize,
    /// People whose chosen phone or missed calls are back.
    #[schema(required)]
    pub choices: usize,
    #[schema(required)]
    pub sessions: usize,
    #[schema(required)]
    pub skipped: Vec<SkippedView>,
}

/// Things of one kind that were not restored for one reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SkippedView {
    /// `accounts`, `users`, `choices`, `sessions` or `records`.
    #[schema(schema_with = schema::skipped_kind)]
    pub what: String,
    /// A stable name: `present`, `changed`, `removed` ...
    #[schema(schema_with = schema::skip_reason)]
    pub reason: String,
    pub count: usize,
    /// The first of them.
    pub names: Vec<String>,
    /// All this in one sentence.
    pub says: String,
    /// They should have come back: the restore is incomplete.
    pub is_problem: bool,
}
