//! The data of the phone page, and what it can request.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::machine::personal_phone::Choice;

/// A person's phone and its calls.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PhoneView {
    /// The SIP address, which need not exist in Lync.
    pub user: String,
    /// Empty: not known.
    pub name: String,
    pub status: PhoneStatus,
    /// Why the phone cannot be controlled, for its user.
    #[schema(required)]
    pub problem: Option<String>,
    /// The line that is controlled: `tel:+14255550101;ext=5101`. Empty: none.
    pub line: String,
    /// The phone's name in the phone system.
    pub device: String,
    pub calls: Vec<PhoneCallView>,
    pub is_do_not_disturb: bool,
    /// Where calls are forwarded to.
    #[schema(required)]
    pub forwarded_to: Option<String>,
    /// The commands that the phone system supports: the names of `PhoneCommand`.
    pub can: Vec<String>,
    /// Newest first.
    pub missed: Vec<MissedCallView>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PhoneStatus {
    #[default]
    Connecting,
    Ready,
    /// The phone is not registered, or its phone system cannot be reached.
    OutOfService,
    /// The person has several phones and has not chosen one.
    NotChosen,
    Refused,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PhoneCallView {
    pub id: String,
    pub state: PhoneCallState,
    pub is_outgoing: bool,
    /// The other party: a `tel:` URI or what the phone system shows. Empty: not known.
    pub number: String,
    /// From the phone book. Empty: not known.
    pub name: String,
    /// Number of the other parties: more than one in a conference.
    pub others: usize,
    /// When this node first saw the call, in milliseconds since 1970.
    pub since_ms: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PhoneCallState {
    /// This phone rings.
    Incoming,
    Dialling,
    /// The other phone rings.
    Ringing,
    Talking,
    Held,
    Failed,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MissedCallView {
    pub number: String,
    pub name: String,
    pub at_ms: u64,
    pub is_seen: bool,
}

/// A line on a phone that the person may control.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AppearanceView {
    /// Sent back to choose it.
    pub choice: Choice,
    pub is_chosen: bool,
    /// `None`: the phone system does not report it.
    #[schema(required)]
    pub is_registered: Option<bool>,
}

/// A new sign-in to the phone page.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PhoneSignedInView {
    /// Sent as `Authorization: Bearer` with each request, to any node.
    pub token: String,
    /// The SIP address.
    pub user: String,
}

/// Something to do with the own phone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(tag = "do", rename_all = "snake_case", deny_unknown_fields)]
pub enum PhoneCommand {
    /// A number, or a colleague's SIP address. A present call is held.
    Call {
        number: String,
    },
    Answer {
        call: String,
    },
    Hold {
        call: String,
    },
    Resume {
        call: String,
    },
    End {
        call: String,
    },
    /// Sends a call to another number, whether it is answered already or not.
    Transfer {
        call: String,
        number: String,
    },
    /// Connects the other parties of two calls.
    Connect {
        held: String,
        active: String,
    },
    Digits {
        call: String,
        digits: String,
    },
    /// Without a number, calls ring here again.
    Forward {
        #[schema(required)]
        number: Option<String>,
    },
    DoNotDisturb {
        is_on: bool,
    },
    /// The missed calls have been looked at.
    SeeMissed,
}
