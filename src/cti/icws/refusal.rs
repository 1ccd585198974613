//! Why a user cannot control their phone, with the names that the contact centre's own Lync integration logs.

use lyncpin_core::link::is_about_password;
use lyncpin_protocol::csta::Failure;
use serde_json::Value;

/// The licence that a user or the station must have.
pub const CLIENT_LICENCE: &str = "I3_ACCESS_CLIENT";

/// `errorId` of a station that does not exist.
const NO_SUCH_STATION: &str = "-2147221496";

/// Longest text of the contact centre that is passed on, in characters.
const MESSAGE_CHARS_MAX: usize = 256;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// The accounts file has no row for the phone, or several.
    AccountNotFound,
    LogInRefused,
    StationNotFound,
    StationRefused,
    NoClientLicense,
    StationInUseByAnotherUser,
    UserOnAnotherStation,
}

/// The cause of a refusal, which begins with its name, and the remedy.
pub struct Advice {
    pub cause: &'static str,
    pub remedy: &'static str,
    /// Both, for the link's status and the log.
    pub line: &'static str,
}

macro_rules! advice {
    ($cause:literal, $remedy:literal) => {
        Advice { cause: $cause, remedy: $remedy, line: concat!($cause, "; ", $remedy) }
    };
}

impl Refusal {
    pub const ALL: [Self; 7] = [
        Self::AccountNotFound,
        Self::LogInRefused,
        Self::StationNotFound,
        Self::StationRefused,
        Self::NoClientLicense,
        Self::StationInUseByAnotherUser,
        Self::UserOnAnotherStation,
    ];

    pub fn name(self) -> &'static str {
        match self {
            Self::AccountNotFound => "Cs_AccountNotFound",
            Self::LogInRefused => "Cs_LogInRefused",
            Self::StationNotFound => "Cs_StationNotFound",
            Self::StationRefused => "Cs_StationRefused",
            Self::NoClientLicense => "Cs_NoClientLicense",
            Self::StationInUseByAnotherUser => "Cs_StationInUseByAnotherUser",
            Self::UserOnAnotherStation => "Cs_UserOnAnotherStation",
        }
    }

    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|refusal| refusal.name() == name)
    }

    pub fn advice(self) -> Advice {
        match self {
            Self::AccountNotFound => advice!(
                "Cs_AccountNotFound: a phone has no account, or several",
                "give it exactly one row in accounts_file"
            ),
            Self::LogInRefused => advice!(
                "Cs_LogInRefused: the contact centre does not accept a user's account",
                "correct user and password in accounts_file, or correct the account and run `lyncpin ctl reload`"
            ),
            Self::StationNotFound => advice!(
                "Cs_StationNotFound: the contact centre has no station of this name",
                "write its name into the column station of accounts_file"
            ),
            Self::StationRefused => advice!(
                "Cs_StationRefused: the contact centre does not let a user log on to their station",
                "look at the station in Interaction Administrator"
            ),
            Self::NoClientLicense => advice!(
                "Cs_NoClientLicense: a user has no client licence",
                "assign Client Access to the user or to the station in Interaction Administrator"
            ),
            Self::StationInUseByAnotherUser => advice!(
                "Cs_StationInUseByAnotherUser: another user is logged on to the station",
                "log that user off, or correct accounts_file"
            ),
            Self::UserOnAnotherStation => advice!(
                "Cs_UserOnAnotherStation: a user is logged on to another station, or was logged off",
                "log the user off there, or let them sign in again"
            ),
        }
    }

    pub fn failure(self) -> Failure {
        Failure::PrivateErrorCode(self.name().to_owned())
    }

    /// The answer to the log-on at a station.
    pub(crate) fn of_station(status: u16, body: &Value) -> Option<Self> {
        match status {
            200..300 => None,
            404 => Some(Self::StationNotFound),
            _ if body["errorId"].as_str() == Some(NO_SUCH_STATION) => Some(Self::StationNotFound),
            _ => Some(Self::StationRefused),
        }
    }

    /// The answer to the request for the client licence. It also shows who uses the station.
    pub(crate) fn of_licence(status: u16, body: &Value) -> Option<Self> {
        let results = body["licenseOperationResultList"].as_array();
        let result = results.and_then(|all| all.iter().find(|one| one["licenseName"].as_str() == Some(CLIENT_LICENCE)));
        let Some(result) = result.filter(|_| status < 300) else { return Some(Self::NoClientLicense) };
        match (result["isAvailable"].as_bool(), result["licenseStatus"].as_u64()) {
            (Some(true), _) => None,
            (_, Some(5)) => Some(Self::UserOnAnotherStation),
            (_, Some(6 | 7)) => Some(Self::StationInUseByAnotherUser),
            _ => Some(Self::NoClientLicense),
        }
    }
}

/// Whether the answer to a log-in rejects user or password: wrong, expired or locked.
pub fn is_about_account(status: u16, body: &Value) -> bool {
    let is_named = ["errorId", "message"].iter().filter_map(|member| body[member].as_str()).any(is_about_password);
    status == 401 || (400..500).contains(&status) && is_named
}

/// The contact centre's own words in a refusal, or else its status.
pub fn message_of(status: u16, body: &Value) -> String {
    words(&body["message"]).unwrap_or_else(|| format!("answers {status}"))
}

/// A text of the contact centre, cut to a length for logs.
pub fn words(text: &Value) -> Option<String> {
    text.as_str().filter(|text| !text.is_empty()).map(|text| text.chars().take(MESSAGE_CHARS_MAX).collect())
}
