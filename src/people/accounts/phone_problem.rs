//! The problems that the phone page and the sign-in forms show, each with a stable code for its translations.

use axum::Json;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use lyncpin_http::ApiError;
use lyncpin_http::exchange::ErrorBody;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::json;
use utoipa::ToSchema;

macro_rules! problems {
    ($($code:ident = $text:literal,)*) => {
        /// The stable name of a problem. Later versions may add names.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
        #[serde(rename_all = "snake_case")]
        #[schema(as = PhoneProblem)]
        pub enum PhoneErrorCode {
            $($code,)*
        }

        impl PhoneErrorCode {
            const ALL: &[Self] = &[$(Self::$code,)*];

            /// In English. `{}` stands for a detail.
            pub const fn text(self) -> &'static str {
                match self {
                    $(Self::$code => $text,)*
                }
            }
        }
    };
}

problems! {
    NoLicence = "you may not control your phone; please ask your administrator",
    NoPhone = "you have no phone here any more",
    PhoneNotChosen = "this person has several phones, and must first choose one on the phone page",
    PhoneTaken = "another person is signed in at this phone",
    PhoneInCall = "the other person is in a call; try again when it has ended",
    PhoneInLync = "the other person uses this phone in Lync, and must sign out there",
    SystemUnreachable = "the phone system cannot be reached now",
    PhoneNotFound = "phone {} was not found. Please tell your administrator",
    PhoneRefused = "the phone system refuses control of phone {}. Please tell your administrator",
    PhoneUnreachable = "your phone cannot be reached now",
    TooManyPhones = "too many phones are in use; try again later",
    NumberMissing = "enter a number or a name",
    NumberTooLong = "this is too long for a number",
    AmbiguousNumber = "this number is ambiguous; write it with a plus and its country code, or let your administrator set dial_plan.program_numbers",
    NoInternationalPrefix = "calls abroad need the setting \"International prefix\" (dial_plan.international_prefix); please ask your administrator",
    PartyUnavailable = "this party is busy, or does not want to be disturbed",
    InvalidNumber = "this number cannot be dialled",
    PhoneNotConnected = "the phone is not connected",
    CallEnded = "this call has ended",
    CallerOutOfReach = "this caller is at a server of the phone system at which your phone is not registered",
    InCallElsewhere = "this needs another server of the phone system; first end or park your present call",
    NotSupported = "your phone system cannot do this",
    Refused = "the phone system refuses this now",
    SideEffectForbidden = "the setting \"Allowed side effects\" forbids this; please ask your administrator",
    ForwardingForbidden = "the setting \"Contexts that may forward to outside numbers\" forbids this; please ask your administrator",
    TryAgain = "this could not be done now; try again",
    NoResponse = "the phone system did not answer; look at your phone",
    MaybeDialled = "this number may have been dialled; look at your phone",
    Late = "this could not be done in time, and will not be done later",
    NodeSilent = "the other node did not answer; look at your phone",
    NotYourPhone = "this phone is not one of yours",
    NotFrontDesk = "only the front desk may change this for a colleague",
    TargetNoColleague = "a colleague's calls can only be forwarded to another colleague",
    NotStored = "this cannot be stored now: {}",
    TooManyContacts = "you have named 200 numbers; remove a name first",
    NameTooLong = "a name has at most 64 characters",
    TextTooLong = "a text has at most 200 characters",
    TooManyFavourites = "the list of favourites is full; remove one first",
    Internal = "internal error; please report it to your administrator",
    WrongPassword = "name or password is wrong, or you have no phone here",
    NoPhoneYet = "you have no phone here yet; ask your telephony administrator for one",
    DirectoryDown = "passwords cannot be checked now, because Active Directory does not answer; try again later",
    LockedOut = "too many wrong passwords; try again in a minute",
    SignedOut = "you are not signed in here; sign in again",
    InDoubt = "your entry in the user list has changed; an administrator must confirm that it is still yours",
    WrongOldPassword = "the old password is wrong",
    WeakPassword = "a password has at least {}",
    DomainPassword = "this is a domain account; change its password as you do for Windows",
    PasswordsOff = "passwords are turned off here; use the company's sign-in",
    InvitationInvalid = "this invitation was used already, or has expired; ask your administrator for a new one",
    SignOnFailed = "the company's sign-in has failed: {}",
    ProviderDown = "the company's sign-in cannot be reached now; try again later",
    OtherAccount = "this phone belongs to another account; please tell your administrator",
    TokenName = "a token's name has 1 to 64 characters",
    TokenNameTaken = "there is a token with this name already",
    TooManyTokens = "there are too many tokens; revoke one first",
    TokenInvalid = "this token is unknown or revoked, its account has ended, or its person must sign in again",
    TokenScope = "this token does not permit this request",
    UnknownUser = "the user list has no person with this SIP address (`user`), or with this colleague's number",
    KeyReused = "this Idempotency-Key was used for another number",
    TooManyKeys = "this person has too many calls with an Idempotency-Key in one day; try again later",
}

impl PhoneErrorCode {
    pub(crate) fn text_with(self, detail: &str) -> String {
        self.text().replace("{}", detail)
    }

    /// Only for the forms that have no code: `PhoneCommandError::Api`, and the stored result of a dial.
    pub fn from_text(text: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|problem| match problem.text().split_once("{}") {
            Some((before, after)) => text.starts_with(before) && text.ends_with(after),
            None => text == problem.text(),
        })
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("{reason}")]
pub struct PhoneError {
    pub reason: ApiError,
    /// `None`: the page shows the English reason.
    #[serde(default, deserialize_with = "known_code")]
    pub code: Option<PhoneErrorCode>,
}

/// A newer node may have codes that this one lacks.
fn known_code<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<PhoneErrorCode>, D::Error> {
    Ok(serde_json::from_value(serde_json::Value::deserialize(deserializer)?).ok())
}

impl From<ApiError> for PhoneError {
    fn from(reason: ApiError) -> Self {
        Self { reason, code: None }
    }
}

impl PhoneError {
    /// See [`PhoneErrorCode::from_text`].
    pub fn from_text(reason: ApiError) -> Self {
        Self { code: PhoneErrorCode::from_text(&reason.to_string()), reason }
    }
}

impl PhoneErrorCode {
    pub fn refused(self) -> PhoneError {
        self.because(ApiError::Refused(self.text().to_owned()))
    }

    pub fn failed(self) -> PhoneError {
        self.because(ApiError::Failed(self.text().to_owned()))
    }

    pub fn refused_with(self, detail: &str) -> PhoneError {
        self.because(ApiError::Refused(self.text_with(detail)))
    }

    /// A failure with this code, whose text has a detail.
    pub fn failed_with(self, detail: &str) -> PhoneError {
        self.because(ApiError::Failed(self.text_with(detail)))
    }

    /// This code for a reason that is already worded.
    pub fn because(self, reason: ApiError) -> PhoneError {
        PhoneError { reason, code: Some(self) }
    }
}

impl IntoResponse for PhoneError {
    fn into_response(self) -> Response {
        let problem = ErrorBody { error: self.reason.to_string(), code: self.code.map(|code| json!(code)) };
        (self.reason.status(), Json(problem)).into_response()
    }
}

/// An error response with the code by which the phone page translates it.
pub fn phone_error_response(status: StatusCode, code: PhoneErrorCode) -> Response {
    (status, code.refused()).into_response()
}

/// The answer to a client that is locked out.
pub fn locked_out() -> Response {
    phone_error_response(StatusCode::TOO_MANY_REQUESTS, PhoneErrorCode::LockedOut)
}

/// Why a sign-in to the phone page, or through the provider of single sign-on, was refused.
/// Administrators see the reason; the person who tried does not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PageRefusal {
    /// The typed name is not stored: it may be a password in the wrong field.
    AccountUnknown,
    WrongPassword,
    NoPhone,
    Blocked,
    AddressMoved,
    AccountDisabled,
    AccountLocked,
    PasswordExpired,
    DomainRefuses,
    DomainDown,
    OtherSubject,
    NotCertain,
    MailUnverified,
    NameMissing,
    NoRole,
    SignOnFailed,
}

impl PageRefusal {
    const ALL: [Self; 16] = [
        Self::AccountUnknown,
        Self::WrongPassword,
        Self::NoPhone,
        Self::Blocked,
        Self::AddressMoved,
        Self::AccountDisabled,
        Self::AccountLocked,
        Self::PasswordExpired,
        Self::DomainRefuses,
        Self::DomainDown,
        Self::OtherSubject,
        Self::NotCertain,
        Self::MailUnverified,
        Self::NameMissing,
        Self::NoRole,
        Self::SignOnFailed,
    ];

    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|refusal| refusal.name() == name)
    }

    /// The name in the API; it never changes.
    pub fn name(self) -> &'static str {
        match self {
            Self::AccountUnknown => "account_unknown",
            Self::WrongPassword => "wrong_password",
            Self::NoPhone => "no_phone",
            Self::Blocked => "blocked",
            Self::AddressMoved => "address_moved",
            Self::AccountDisabled => "account_disabled",
            Self::AccountLocked => "account_locked",
            Self::PasswordExpired => "password_expired",
            Self::DomainRefuses => "domain_refuses",
            Self::DomainDown => "domain_down",
            Self::OtherSubject => "other_subject",
            Self::NotCertain => "not_certain",
            Self::MailUnverified => "mail_unverified",
            Self::NameMissing => "name_missing",
            Self::NoRole => "no_role",
            Self::SignOnFailed => "sign_on_failed",
        }
    }

    pub fn cause(self) -> &'static str {
        match self {
            Self::AccountUnknown => "no account of the phone page has the name that was typed",
            Self::WrongPassword => "the password is wrong",
            Self::NoPhone => "the account has no phone in the user list",
            Self::Blocked => "this person may not sign in",
            Self::AddressMoved => "the account's address now belongs to another person",
            Self::AccountDisabled => "the account is disabled or has expired in Active Directory",
            Self::AccountLocked => "the domain account is locked, or one more wrong password would lock it",
            Self::PasswordExpired => "the domain password must be changed first",
            Self::DomainRefuses => "this domain account may not sign in here or now",
            Self::DomainDown => "Active Directory does not answer",
            Self::OtherSubject => {
                "this account at the provider of single sign-on is not the one of the person with its address"
            }
            Self::NotCertain => "this name at the provider fits several people, or may be a colleague's address",
            Self::MailUnverified => "the provider marks this mail address as unverified",
            Self::NameMissing => "the provider has sent no usable name for the account, or the account is a guest",
            Self::NoRole => "the provider has sent none of the roles for the admin page",
            Self::SignOnFailed => "the provider has refused the code, or its ID token is not valid",
        }
    }

    pub fn remedy(self) -> &'static str {
        match self {
            Self::AccountUnknown => "check the name, or set a password for the person under Users",
            Self::WrongPassword => "if the person has forgotten it, set a new one",
            Self::NoPhone => "add the person with this address, or correct the user of the account",
            Self::Blocked => "none if this is intended; otherwise tick May sign in, or correct the person's status",
            Self::AddressMoved => "set the user of the account again, or remove the account",
            Self::AccountDisabled => "enable it if this person still needs a phone",
            Self::AccountLocked => "unlock it in Active Directory, or wait until the domain does",
            Self::PasswordExpired => "let the person change it in Windows",
            Self::DomainRefuses => "look for the audit line with the reason in the log of this node",
            Self::DomainDown => "check the domain controllers",
            Self::OtherSubject => "if it is the same person, press Forget single sign-on on the person's card",
            Self::NotCertain => "give exactly one person this name as the mail address, or change the address claim",
            Self::MailUnverified => "verify it at the provider. At Keycloak, turn on Trust Email for the LDAP provider",
            Self::NameMissing => "a guest gets no phone. For others, compare the address claim and the scopes",
            Self::NoRole => "assign an application role at the provider, and compare the roles claim",
            Self::SignOnFailed => {
                "press Test the provider, and compare the clocks. The node's audit line has the reason"
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_text_leads_back_to_its_code() {
        for problem in PhoneErrorCode::ALL {
            assert_eq!(PhoneErrorCode::from_text(&problem.text_with("5101")), Some(*problem));
        }
    }

    #[test]
    fn a_reworded_reason_keeps_its_code_and_an_unknown_code_keeps_its_reason() {
        let read = |code| serde_json::from_value(json!({ "reason": { "Refused": "other words" }, "code": code })).ok();
        let reason = || ApiError::Refused("other words".to_owned());
        assert_eq!(read("call_ended"), Some(PhoneErrorCode::CallEnded.because(reason())));
        assert_eq!(read("of_a_later_version"), Some(PhoneError::from(reason())));
    }
}
