//! The request for a restore, and its report.

use std::io;

use axum::body::Bytes;
use futures_util::stream::BoxStream;
use lyncpin_http::Done;
use lyncpin_http::view::schema::one_of;
use serde::{Deserialize, Serialize};
use utoipa::openapi::ObjectBuilder;
use utoipa::{IntoParams, ToSchema};

/// A backup file as it arrives.
pub type BackupParts = BoxStream<'static, io::Result<Bytes>>;

/// How a backup is restored.
#[derive(Clone, Copy, Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct RestoreTerms {
    /// Also restore accounts and entered users that were removed after the backup.
    #[serde(default)]
    #[param(default = false)]
    pub also_removed: bool,
    /// Only show the result, without the sessions. Nothing is changed.
    #[serde(default)]
    #[param(default = false)]
    pub dry_run: bool,
    /// The `base` of the preview. If the restore would now change something else, it is refused.
    pub base: Option<u64>,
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
    /// Changes by administrators that are back in the history.
    #[schema(required)]
    pub changes: usize,
    /// All that was added, except the settings: `2 accounts`, `310 recent calls`.
    #[schema(required)]
    pub restored: Vec<String>,
    /// The sections of the settings that were replaced by those of the backup.
    #[schema(required)]
    pub sections: Vec<String>,
    /// Identifies what a preview would change.
    #[schema(required)]
    pub base: u64,
    /// The ids of the recovery keys that the backup needs, and that this node lacks.
    #[schema(required)]
    pub missing_keys: Vec<String>,
    #[schema(required)]
    pub skipped: Vec<SkippedView>,
}

/// Things of one kind that were not restored for one reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SkippedView {
    /// `accounts`, `users`, `choices`, `sessions` or `records`.
    #[schema(schema_with = skipped_kind)]
    #[serde(rename = "what")]
    pub kind: String,
    /// A stable name: `present`, `changed`, `removed` ...
    #[schema(schema_with = skip_reason)]
    pub reason: String,
    pub count: usize,
    /// The first of them.
    pub names: Vec<String>,
    /// Their number and the first names, as in `1 account (anna)`.
    #[serde(default)]
    #[schema(required)]
    pub subject: String,
    /// All this in one sentence.
    #[serde(rename = "says")]
    pub message: String,
    /// They should have come back: the restore is incomplete.
    pub is_problem: bool,
}

fn skipped_kind() -> ObjectBuilder {
    one_of(&["accounts", "users", "choices", "sessions", "settings", "records"])
}

fn skip_reason() -> ObjectBuilder {
    one_of(&[
        "present",
        "changed",
        "removed",
        "phone_taken",
        "signed_in",
        "no_right",
        "ended",
        "limit",
        "no_key",
        "unreadable",
    ])
    .description(Some("A stable name."))
}
