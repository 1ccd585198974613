//! The kinds of changes by which questions are grouped.
//!
//! A new mail domain and rows that share only the phone are recognised first. Any other change is named
//! after the one fact that differs. An entirely new name counts as several changes.

use serde::{Deserialize, Serialize};

use super::Description;

/// The difference between a person and the closest candidate. [`Kind::title`] describes each.
///
/// No new question has the kind `SharedPhone`, `Disabled`, `MixedRows` or `OtherPhone`, but stores and scripts name them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    Phone,
    SharedPhone,
    Disabled,
    SimilarName,
    Several,
    MixedRows,
    OtherPhone,
    NewPhone,
    Name,
    EmployeeId,
    Address,
    Mail,
    MailDomain,
}

impl Kind {
    pub(crate) fn of_change(before: &Description, now: &Description) -> Self {
        if before.shares_phone(now) && before.differs_only_in_domains(now) {
            return Self::MailDomain;
        }
        if before.shares_phone(now) && before.likeness(now) == 1 {
            return if before.has_similar_name(now) { Self::SimilarName } else { Self::Phone };
        }
        let differences = [
            (before.differs_in_name(now), Self::Name),
            (before.differs_in_address(now), Self::Address),
            (before.differs_in_mail(now), Self::Mail),
            (before.differs_in_employee_id(now), Self::EmployeeId),
            (!before.shares_phone(now), Self::NewPhone),
        ];
        match Vec::from_iter(differences.into_iter().filter(|(differs, _)| *differs))[..] {
            [(_, Self::Name)] if !before.has_similar_name(now) => Self::Several,
            [(_, only)] => only,
            _ => Self::Several,
        }
    }

    /// The name for scripts, such as `mail_domain`.
    pub(crate) fn word(self) -> String {
        serde_json::json!(self).as_str().unwrap_or_default().to_owned()
    }

    pub(super) fn from_word(word: &str) -> Option<Self> {
        serde_json::from_value(word.into()).ok()
    }

    /// `250 people have a new mail domain`
    pub(crate) fn title(self, count: usize) -> String {
        let change = match self {
            Self::Phone => "only the phone in common with a new row",
            Self::SharedPhone => "a further person at the phone",
            Self::Disabled => "an address in common with a disabled row of another name",
            Self::SimilarName => "only the phone and a part of the name in common with a new row",
            Self::Several => "an entirely new name, or several changes",
            Self::MixedRows => "rows that differ in name or mail address",
            Self::OtherPhone => "another phone in the users file or Active Directory",
            Self::NewPhone => "a new phone",
            Self::Name => "a changed name",
            Self::EmployeeId => "a new employee id",
            Self::Address => "a new SIP address",
            Self::Mail => "a new mail address",
            Self::MailDomain => "a new mail domain",
        };
        if count == 1 { format!("1 person has {change}") } else { format!("{count} people have {change}") }
    }
}
