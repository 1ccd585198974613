//! Why a sign-in through the provider fails.

use lyncpin_config::SecretError;
use lyncpin_node::entra::EntraError;
use lyncpin_node::transport::HttpError;

use crate::accounts::phone_problem::{PageRefusal, PhoneError, PhoneErrorCode};

#[derive(Debug, thiserror::Error)]
pub enum SignOnError {
    #[error("the provider does not answer: {0}")]
    Unreachable(#[from] HttpError),
    #[error("the provider answers the request for its {resource} with status {status}")]
    Status { resource: &'static str, status: u16 },
    #[error("the provider's {resource} cannot be read, or names an address without TLS")]
    Malformed { resource: &'static str },
    #[error("the provider's issuer is {found}, which is not the configured one")]
    OtherIssuer { found: String },
    #[error("the client secret cannot be read: {0}")]
    Secret(#[from] SecretError),
    #[error("the provider refuses the client id or its secret, which may have expired ({reply})")]
    ClientRefused { reply: String },
    #[error("Entra ID issues no token for the client id and its secret: {0}")]
    Entra(#[from] EntraError),
    #[error("the provider refuses the client id, its secret, or this page as a redirect address ({reply})")]
    NotRegistered { reply: String },
    #[error("the provider refuses to begin a sign-in with the redirect address {page} ({reply})")]
    PageRefused { page: String, reply: String },
    #[error("the provider refuses the request for a token ({reply})")]
    RequestRefused { reply: String },
    #[error("the provider does not offer the code flow")]
    NoCodeFlow,
    #[error("the provider publishes no key for signatures, so no ID token can be verified")]
    NoSigningKey,
    #[error("the provider's clock is {seconds} s ahead of this node's")]
    Clock { seconds: u64 },
    #[error("the provider refuses the code ({reply}); it may have expired or been used")]
    CodeRefused { reply: String },
    #[error("it did not begin in this tab, or began more than ten minutes ago")]
    NotPending,
    #[error("the ID token is not signed with RS256, PS256 or ES256")]
    Algorithm,
    #[error("the ID token is not signed by a key of the provider")]
    Signature,
    #[error("the ID token has expired or is not valid yet; compare this node's clock with the provider's")]
    Time,
    #[error("the ID token has a wrong or no {claim}")]
    Claim { claim: &'static str },
    #[error("the account has no usable name in the claim {claim}, or is a guest")]
    NoAddress { claim: String },
    #[error("the account's mail address is not verified")]
    Unverified,
    #[error("the account has none of the roles for the admin page in the claim {claim}")]
    NoRole { claim: String },
    #[error("the account has too many groups for a token; use application roles instead")]
    TooManyGroups,
}

impl SignOnError {
    /// Whether all sign-ins fail until an administrator corrects Lyncpin's registration.
    pub fn is_about_client(&self) -> bool {
        matches!(self, Self::Secret(_) | Self::ClientRefused { .. })
    }

    fn is_outage(&self) -> bool {
        matches!(self, Self::Unreachable(_) | Self::Status { .. })
    }

    pub fn refusal(&self) -> PageRefusal {
        match self {
            Self::NoAddress { .. } => PageRefusal::NameMissing,
            Self::Unverified => PageRefusal::MailUnverified,
            Self::NoRole { .. } | Self::TooManyGroups => PageRefusal::NoRole,
            _ => PageRefusal::SignOnFailed,
        }
    }

    pub fn remedy(&self) -> &'static str {
        match self {
            Self::Secret(_) | Self::ClientRefused { .. } => {
                "compare the client id with the provider's, and enter a new client secret"
            }
            Self::Entra(error) => error.sign_in_remedy().unwrap_or("check the registration in Entra ID, and the proxy"),
            Self::NotRegistered { .. } => "compare all three with the registration at the provider",
            Self::PageRefused { .. } => {
                "register that address at the provider, and permit the client the code flow and its scopes"
            }
            Self::RequestRefused { .. } => "register the client as a web application with a secret and the code flow",
            Self::NoCodeFlow => "switch the authorization code flow on at the provider",
            Self::NoSigningKey => "give the provider a signing key for RS256, PS256 or ES256",
            Self::Algorithm => "let the provider sign ID tokens with one of these",
            Self::Clock { .. } => "let both machines get their time by NTP",
            Self::OtherIssuer { .. } => "enter the issuer exactly as the provider has it",
            _ => "check the issuer, the provider and the proxy. People who are signed in stay so",
        }
    }
}

impl From<&SignOnError> for PhoneError {
    fn from(error: &SignOnError) -> Self {
        if error.is_outage() {
            return PhoneErrorCode::ProviderDown.failed();
        }
        PhoneErrorCode::SignOnFailed.refused_with(&error.to_string())
    }
}
