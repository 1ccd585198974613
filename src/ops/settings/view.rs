//! The site's settings, and changes to them.

use lyncpin_config::Diagnostic;
use lyncpin_config::site::{KeyChange, Sections};
use lyncpin_http::Trouble;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The site's current settings, and their state on each node.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct SettingsView {
    /// The newest one. 0: nothing is stored.
    pub version: u64,
    /// As in the configuration file, with only the keys that are set. A password or file is `"stored:ID"`.
    #[schema(value_type = Object)]
    pub sections: Sections,
    /// Sections and keys that this node's file sets. They are read-only.
    pub in_file: Vec<String>,
    pub nodes: Vec<NodeSettingsView>,
    pub differences: Vec<DifferenceView>,
}

/// The version of the settings that one node uses.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct NodeSettingsView {
    pub name: String,
    /// The version in use. `None`: the node does not answer.
    #[schema(required)]
    pub version: Option<u64>,
    /// Why it does not use the newest version.
    #[schema(required)]
    pub error: Option<String>,
    /// While it hands its users over: the sessions that it still has.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub sessions_to_move: Option<usize>,
}

/// A key that has another value at another node. A missing value is the default.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DifferenceView {
    pub node: String,
    pub key: String,
    #[schema(required)]
    pub here: Option<String>,
    #[schema(required)]
    pub there: Option<String>,
}

/// New settings, and the version on which they are based.
#[derive(Clone, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SettingsChange {
    /// The version that was read. Later changes of other keys are kept.
    pub base: u64,
    /// Each replaces a section; `null` removes it. A new password or file is `{"text": ...}` or `{"base64": ...}`.
    #[schema(value_type = Object)]
    pub sections: Sections,
    #[serde(default)]
    pub comment: String,
    /// Store it although it would stop all links or lock everyone out.
    #[serde(default)]
    pub force: bool,
    /// The sections are those of this node's file, from which the caller removes them next.
    #[serde(default)]
    pub is_adoption: bool,
}

/// The result of a change: the changed keys, and any problems.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct SettingsChangedView {
    /// The version that has the change.
    pub version: u64,
    pub changes: Vec<KeyChange>,
    /// Warnings.
    pub problems: Vec<SettingProblemView>,
}

/// Nothing was stored.
#[derive(Debug, Serialize, ToSchema)]
pub struct SettingsRefusedView {
    /// All faults, as text.
    pub error: String,
    pub problems: Vec<SettingProblemView>,
}

/// A finding of `check-config`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct SettingProblemView {
    /// `fault` or `warning`.
    pub severity: String,
    /// Such as `cti[0].address`.
    pub key: String,
    pub rule: String,
    pub allowed: String,
    pub remedy: String,
}

impl From<Diagnostic> for SettingProblemView {
    fn from(diagnostic: Diagnostic) -> Self {
        let severity = if diagnostic.is_fault() { "fault" } else { "warning" }.to_owned();
        let Diagnostic { key, rule, allowed, remedy, .. } = diagnostic;
        Self { severity, key, rule: rule.to_owned(), allowed, remedy }
    }
}

/// One version in the history of the settings.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct SettingsVersionView {
    pub version: u64,
    pub author: String,
    pub at_ms: u64,
    pub comment: String,
    /// A node could not start with the version before. The comment has the reason.
    pub is_rollback: bool,
    pub changes: Vec<KeyChange>,
}

/// The changes that a restore of a version would make.
#[derive(Debug, Serialize, ToSchema)]
pub struct SettingsRestorePreview {
    /// The newest version. Send it with the restore.
    pub base: u64,
    /// From the newest version to the restored one.
    pub changes: Vec<KeyChange>,
}

/// The result of reading Active Directory once.
#[derive(Debug, Serialize, ToSchema)]
pub struct DirectoryTestView {
    pub users: usize,
    /// Accounts that cannot be users, such as disabled ones.
    pub left_out: usize,
    /// Members of `administrator_group`.
    pub administrators: usize,
    #[schema(required)]
    pub trouble: Option<Trouble>,
}
