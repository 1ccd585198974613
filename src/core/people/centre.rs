//! People of a contact centre, as its driver reports them to presence.

use serde::{Deserialize, Serialize};

/// A person's status in the contact centre. At other phone systems a person has no status, only calls.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CentreStatus {
    /// The key that the rules use: `Available`, `At Lunch`. Empty: no contact centre has the person.
    pub id: String,
    /// The text that people see. It may be translated.
    pub text: String,
    /// Whether calls of a queue are delivered now.
    pub is_in_queue: bool,
    pub is_logged_in: bool,
    /// Whether the person's phone is in a call.
    pub is_on_phone: bool,
    /// Whether the status forwards the person's calls. It cannot be set again without its number.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_forwarding: bool,
    /// When the status was set, in the server's words and by its clock, so it is never compared with a time of ours. A
    /// `+` follows for each further change that was seen with the same time. Empty: not known.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub changed_at: String,
}

impl CentreStatus {
    /// Whether a status was set since `before`. The id does not show that if the person has returned to it.
    pub fn is_set_since(&self, before: &Self) -> bool {
        // A new connection reports the same time without any `+`.
        !before.changed_at.is_empty() && !before.changed_at.starts_with(&self.changed_at)
    }
}

/// How a person uses Lync.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum UserType {
    /// They telephone with Lync itself.
    EnterpriseVoice,
    /// They control their desk phone.
    #[default]
    Rcc,
    ImOnly,
}
