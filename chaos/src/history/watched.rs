//! Calls at watched phones. Each call has an outside `number` of its own, which identifies it everywhere.

use serde::{Deserialize, Serialize};

/// The numbers of these calls begin with it, and no others do.
pub const WATCHED_PREFIX: &str = "+1800";

/// The observations of the PBX, the phone page, the webhook receiver and Teams.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "seen", rename_all = "snake_case")]
pub enum WatchedSeen {
    /// PBX: a call has begun.
    Call { user: String, number: String },
    /// Phone page: the person signs in. From now on, the phone may have a session besides its watch.
    Visited { user: String },
    /// Phone page: one of the person's recent calls, at the end of the run.
    Listed { user: String, number: String },
    /// Receiver: it has accepted `call.ended` with this `webhook-id`.
    Ended { user: String, number: String, id: String },
    /// Teams: after this call and before the next one, the person was not "In a call". `was_shown`: during it, they were.
    Cleared { user: String, number: String, was_shown: bool },
    /// Receiver or Teams: a wrong request, or a status that was left behind.
    Complaint {
        #[serde(rename = "what")]
        description: String,
    },
}
