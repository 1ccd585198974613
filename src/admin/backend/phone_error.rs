//! A request of a person that was not carried out. The page shows the translation of its code.

use serde::{Deserialize, Deserializer, Serialize};

use super::NotDone;
use crate::view::phone_problem::PhoneProblem;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("{reason}")]
pub struct PhoneError {
    pub reason: NotDone,
    /// `None`: the page shows the English reason.
    #[serde(default, deserialize_with = "known_code")]
    pub code: Option<PhoneProblem>,
}

/// A newer node may have codes that this one lacks.
fn known_code<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<PhoneProblem>, D::Error> {
    Ok(serde_json::from_value(serde_json::Value::deserialize(deserializer)?).ok())
}

impl From<NotDone> for PhoneError {
    fn from(reason: NotDone) -> Self {
        Self { reason, code: None }
    }
}

impl PhoneError {
    /// See [`PhoneProblem::from_text`].
    pub fn from_text(reason: NotDone) -> Self {
        Self { code: PhoneProblem::from_text(&reason.to_string()), reason }
    }
}

impl PhoneProblem {
    pub fn refused(self) -> PhoneError {
        self.because(NotDone::Refused(self.text().to_owned()))
    }

    pub fn failed(self) -> PhoneError {
        self.because(NotDone::Failed(self.text().to_owned()))
    }

    pub fn refused_with(self, detail: &str) -> PhoneError {
        self.because(NotDone::Refused(self.text_with(detail)))
    }

    /// A failure with this code, whose text has a detail.
    pub fn failed_with(self, detail: &str) -> PhoneError {
        self.because(NotDone::Failed(self.text_with(detail)))
    }

    /// This code for a reason that is already worded.
    pub fn because(self, reason: NotDone) -> PhoneError {
        PhoneError { reason, code: Some(self) }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_reworded_reason_keeps_its_code_and_an_unknown_code_keeps_its_reason() {
        let read = |code| serde_json::from_value(json!({ "reason": { "Refused": "other words" }, "code": code })).ok();
        let reason = || NotDone::Refused("other words".to_owned());
        assert_eq!(read("call_ended"), Some(PhoneProblem::CallEnded.because(reason())));
        assert_eq!(read("of_a_later_version"), Some(PhoneError::from(reason())));
    }
}
