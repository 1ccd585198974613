//! Why a request for the settings has failed.

use lyncpin_admin::backend::ApiError;
use lyncpin_proto::config::Diagnostic;

#[derive(Debug, thiserror::Error)]
pub enum SettingsError {
    /// Definite: nothing was stored.
    #[error("the settings have faults")]
    Invalid(Vec<Diagnostic>),
    #[error(transparent)]
    Api(#[from] ApiError),
}

/// Why a request for the settings is refused, whatever it contains.
#[derive(Debug, thiserror::Error)]
pub(super) enum SettingsRefusal {
    #[error("this machine has no settings of the site; ask a node that serves users")]
    NoSettings,
    #[error("this node runs without a configuration file, so it has no settings")]
    NoFile,
    #[error("there is no version {number} of the settings")]
    NoSuchVersion { number: u64 },
    #[error("{name} serves no users")]
    NotANode { name: String },
}

/// Why a request for the settings has failed. It may work later.
#[derive(Debug, thiserror::Error)]
pub(super) enum SettingsFailure {
    #[error("nothing was changed: other changes are in progress; try again")]
    Contended,
    #[error("the settings may not be stored; try again: {0}")]
    Unresolved(Box<dyn std::error::Error + Send + Sync>),
    #[error("the test did not run: {0}")]
    TestNotRun(Box<dyn std::error::Error + Send + Sync>),
}
