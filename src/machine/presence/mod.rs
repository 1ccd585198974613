//! Presence: keeps a person's status in Lync and in the contact centre the same.
//!
//! ```text
//! contact centre, or the phone's calls ─▶ CentreStatus ─▶ rules ─▶ LyncPresence ─▶ Lync pool
//! Lync pool ─▶ LyncPresence ─▶ rules ─▶ id of a status ─▶ contact centre
//! ```

#[cfg(test)]
pub(crate) mod crash;
pub mod document;
pub mod pool;
pub mod rules;
pub mod sync;

use serde::{Deserialize, Serialize};

/// A person's presence in Lync. The availability is a number and not an enum, because each version of Lync
/// has its own values. A smaller one is more available.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LyncPresence {
    /// 0: the person has chosen nothing, and Lync shows what it finds out by itself.
    pub availability: u32,
    /// Custom text, such as "Available (In Queue)". Empty: Lync shows its own text.
    pub text: String,
    /// Activity token, such as `on-the-phone`. Lync ignores the custom text if there is one.
    pub token: String,
}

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
    fn is_set_since(&self, before: &Self) -> bool {
        // A new connection reports the same time without any `+`.
        !before.changed_at.is_empty() && !before.changed_at.starts_with(&self.changed_at)
    }
}

/// The cause of a presence that Lync shows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Origin {
    /// The person is only watched, and a subscription does not show the cause.
    #[default]
    Unknown,
    /// A choice was made or taken back.
    Choice,
    /// Lync has found it out: from the computer, the calendar, or a call that it carries.
    Automatic,
    /// The call that the gateway has published.
    OwnCall,
    /// The person runs no Lync client. They are offline, unless the gateway publishes a computer.
    NoClient,
}

/// The states of the gateway's endpoint for one person. They end with its registration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EndpointStates {
    /// The `phoneState`, while the person's phone is in a call.
    pub call: Option<LyncPresence>,
    /// Whether the gateway may publish a computer while the person runs no Lync client.
    pub is_present: bool,
}
