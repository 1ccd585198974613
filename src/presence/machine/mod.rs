//! Presence: keeps a person's status in Lync and in the contact centre the same.
//!
//! ```text
//! contact centre, or the phone's calls ─▶ CentreStatus ─▶ rules ─▶ LyncPresence ─▶ Lync pool
//! Lync pool ─▶ LyncPresence ─▶ rules ─▶ id of a status ─▶ contact centre
//! ```

#[cfg(test)]
pub(crate) mod crash;
pub mod pool;
pub mod rules;
pub mod sync;

pub use lyncpin_core::people::centre::CentreStatus;
pub use lyncpin_core::people::lync_presence::LyncPresence;

pub use crate::document;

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
