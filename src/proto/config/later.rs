//! The keys that came after their section's type was released. In a file they stand in that section.
//!
//! A new field in a released type would break programs. `WebServices` is a part of `Config` that they cannot name, so it
//! carries the values.

use super::Config;
use super::dial_plan::LaterDialPlan;
use super::phone_page::LaterPhonePage;

/// The added keys, by section. A new field in a released type would break the code that constructs it.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct LaterKeys {
    pub dial_plan: LaterDialPlan,
    pub phone_page: LaterPhonePage,
}

impl Config {
    pub fn later(&self) -> &LaterKeys {
        &self.web_services.later
    }
}
