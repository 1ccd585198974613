//! Why a request for the settings has failed.

use crate::admin::backend::NotDone;
use crate::config::Problem;

#[derive(Debug, thiserror::Error)]
pub enum SettingsError {
    /// Definite: nothing was stored.
    #[error("the settings have faults")]
    Invalid(Vec<Problem>),
    #[error(transparent)]
    NotDone(#[from] NotDone),
}
