//! The phone book, as the API returns it.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A person in the phone book. Each text may be empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DirectoryEntryView {
    pub name: String,
    pub department: String,
    pub title: String,
    pub mail: String,
    /// The SIP address. Empty: no Lync user.
    pub user: String,
    /// `tel:` URIs. The first one is that of the phone on the desk.
    pub numbers: Vec<String>,
    #[serde(default)]
    #[schema(required)]
    pub state: PhoneState,
    /// `None`: it is not known. Only presences that the gateway synchronises are.
    #[serde(default)]
    #[schema(required)]
    pub presence: Option<ShownPresenceView>,
}

/// A person's presence in Lync.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ShownPresenceView {
    pub availability: Availability,
    /// Text of the person or the contact centre, such as "At Lunch". Empty: only the availability is shown.
    pub text: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Availability {
    Available,
    Busy,
    DoNotDisturb,
    BeRightBack,
    Away,
    Offline,
}

/// The columns by which the phone book can be sorted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DirectoryColumn {
    Name,
    Department,
    Number,
    State,
}

/// The state of a person's phone. The greatest counts if there are several.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PhoneState {
    /// No signed-in user controls it, and it is not watched.
    #[default]
    Unknown,
    /// It is not registered, or its phone system cannot be reached.
    NotConnected,
    Idle,
    /// All its calls are forwarded.
    Forwarded,
    DoNotDisturb,
    Ringing,
    InCall,
}
