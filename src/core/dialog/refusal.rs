//! Reasons to refuse a sign-in or to postpone a valid request: two closed lists, with the response for each.

use std::fmt;

use lyncpin_protocol::sip::{Message, reason_of};

use super::transaction::OpenRequest;
use crate::session::config::SessionConfig;

/// A refused sign-in. A value, not an error: the session answers with [`Refusal::status`] and logs the name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Refusal {
    /// The user's entry for the line has `licensed = false`.
    NoClientLicense,
    /// A session of another user has claimed the station. Found when the record is committed, not in the user list.
    StationInUseByAnotherUser,
    /// No user has this line, or the line is no number.
    LineUnknown,
    /// The line belongs to other users, or to this one on another device or partition.
    LineNotAllowed,
    /// No entry names this address of record.
    UserUnknown,
    /// Several appearances fit: the line is on several devices and no `device=` or `partition=` chose one, or no line
    /// was named and the user has several.
    UserAmbiguous,
    /// The user's entry names a phone system that no link has.
    SystemUnknown,
}

impl Refusal {
    pub const ALL: [Self; 7] = [
        Self::NoClientLicense,
        Self::StationInUseByAnotherUser,
        Self::LineUnknown,
        Self::LineNotAllowed,
        Self::UserUnknown,
        Self::UserAmbiguous,
        Self::SystemUnknown,
    ];

    /// The refusals that depend on the user list alone.
    pub const OF_USER_LIST: [Self; 5] =
        [Self::UserUnknown, Self::LineUnknown, Self::LineNotAllowed, Self::NoClientLicense, Self::UserAmbiguous];

    /// The name for logs, counters and `ms-diagnostics`; it never changes.
    pub fn name(self) -> &'static str {
        match self {
            Self::NoClientLicense => "no_client_license",
            Self::StationInUseByAnotherUser => "station_in_use_by_another_user",
            Self::LineUnknown => "line_unknown",
            Self::LineNotAllowed => "line_not_allowed",
            Self::UserUnknown => "user_unknown",
            Self::UserAmbiguous => "user_ambiguous",
            Self::SystemUnknown => "system_unknown",
        }
    }

    /// Advice for the administrator.
    pub fn remedy(self) -> &'static str {
        match self {
            Self::NoClientLicense => {
                "none if this is intended; otherwise tick May sign in, or set licensed to true in the user's entry"
            }
            Self::StationInUseByAnotherUser => {
                "sign the other user off that phone, or give this one a phone of their own"
            }
            Self::LineUnknown => "give the line to a user here, or correct the Line URI of the account in Lync",
            Self::LineNotAllowed => "add this line and device to the user's entries here",
            Self::UserUnknown => {
                "add the user with line and phone: on the page, with `lyncpin users add`, or in Active Directory"
            }
            Self::UserAmbiguous => {
                "add ;device= or ;partition= to the Line URI in Lync, so that one of the entries is meant"
            }
            Self::SystemUnknown => {
                "write the system of a [[cti]] link in the user's entry, or nothing for the default one"
            }
        }
    }

    /// The SIP status of the refused INVITE: 404 if the line does not exist, else 403. After a 5xx, clients
    /// would stop permanently.
    pub(crate) fn status(self) -> u16 {
        match self {
            Self::LineUnknown => 404,
            _ => 403,
        }
    }
}

/// Why a valid request is not served now. The request has had no effect.
///
/// After a 503 with Retry-After, a front end sends this server no request of any user for that time (RFC 3261
/// §21.5.4). Only reasons that concern the whole node are answered this way. Within a dialog, 500 with Retry-After
/// means "later" and does not end it (§14.2, §21.5.1). For a sign-in, 480 means the same (§21.4.18).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TryLater {
    /// This node has no quorum: another one may have taken over its sessions.
    NoQuorum,
    /// The cluster did not commit a record.
    NotCommitted,
    /// The node's message queue is full.
    Overloaded,
    /// A health check of a node that is drained or full: new connections go elsewhere.
    NoConnections,
    /// This node is drained or full and accepts no more users. Signed-in users continue.
    NoMoreUsers,
    /// The node that owns the session does not answer, and another one will take its sessions over. A proxy
    /// that gets 503 tries that node. Without Retry-After, other users' requests continue.
    OwnerAway,
    /// The session is being restarted.
    SessionAway,
    /// The session's message queue is full.
    QueueFull,
    /// The dialog has the maximum number of open requests.
    TooManyOpen,
}

impl TryLater {
    #[cfg(test)]
    pub(crate) const ALL: [Self; 9] = [
        Self::NoQuorum,
        Self::NotCommitted,
        Self::Overloaded,
        Self::NoConnections,
        Self::NoMoreUsers,
        Self::OwnerAway,
        Self::SessionAway,
        Self::QueueFull,
        Self::TooManyOpen,
    ];

    /// The status, and Retry-After in seconds.
    pub(crate) fn status(self) -> (u16, Option<u32>) {
        match self {
            Self::NoQuorum | Self::Overloaded => (503, Some(1)),
            Self::NotCommitted => (503, Some(5)),
            Self::NoConnections => (503, Some(60)),
            Self::NoMoreUsers => (480, Some(60)),
            Self::OwnerAway => (503, None),
            Self::SessionAway | Self::QueueFull | Self::TooManyOpen => (500, Some(1)),
        }
    }

    pub fn response(self, config: &SessionConfig, open: &OpenRequest) -> Message {
        let (status, retry_after_s) = self.status();
        let mut response = open.response(status, reason_of(status), None);
        response.headers.push("Server", &config.product);
        if let Some(seconds) = retry_after_s {
            response.headers.push("Retry-After", seconds.to_string());
        }
        response
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_the_ones_counters_and_logs_are_read_by() {
        let names = Refusal::ALL.map(Refusal::name).join(" ");
        assert_eq!(
            names,
            "no_client_license station_in_use_by_another_user line_unknown line_not_allowed user_unknown user_ambiguous system_unknown"
        );
    }

    #[test]
    fn the_refusal_of_one_dialog_delays_no_other() {
        // RFC 3261 §21.5.4: 503 with Retry-After applies to the whole server.
        let of_the_node = [TryLater::NoQuorum, TryLater::NotCommitted, TryLater::Overloaded, TryLater::NoConnections];
        for reason in TryLater::ALL {
            let holds_back = matches!(reason.status(), (503, Some(_)));
            assert_eq!(holds_back, of_the_node.contains(&reason), "{reason:?}");
        }
        // RFC 3261 §12.2.1.2: these would end the dialog.
        assert!(TryLater::ALL.iter().all(|reason| !matches!(reason.status().0, 408 | 481)));
    }

    #[test]
    fn serialized_form_is_the_stable_name() {
        for refusal in Refusal::ALL {
            assert_eq!(serde_json::to_value(refusal).expect("plain enum"), refusal.name());
        }
    }

    #[test]
    fn unknown_line_is_404_and_everything_else_403() {
        assert_eq!(Refusal::ALL.map(Refusal::status), [403, 403, 404, 403, 403, 403, 403]);
    }
}
