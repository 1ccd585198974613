//! Why a request to Microsoft failed, and what an administrator can do.

use serde_json::Value;

use crate::config::SecretError;
use crate::teams::machine::Outcome;
use crate::transport::{HttpError, HttpResponse, TlsError, chain};

const MESSAGE_CHARS_MAX: usize = 300;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    SignIn,
    Lookup,
    Presence,
}

/// [`GraphError::outcome`] states whether the request may have taken effect.
#[derive(Debug, thiserror::Error)]
pub(crate) enum GraphError {
    #[error("the client secret cannot be used: {}", chain(.0))]
    Secret(#[from] SecretError),
    #[error("{}", chain(.0))]
    File(#[from] TlsError),
    #[error("the certificate's key is not an RSA key")]
    NotRsa,
    #[error("the request's URL is too long")]
    TooLong,
    #[error(transparent)]
    Http(#[from] HttpError),
    #[error("status {status}: {message}")]
    Refused { status: u16, message: String, retry_after_ms: Option<u64> },
    #[error("the response is not the expected JSON")]
    Malformed,
}

impl GraphError {
    /// Keeps the first line of the description. The others differ in each response.
    pub(super) fn refusal(HttpResponse { status, retry_after_ms, body }: HttpResponse) -> Self {
        let body: Value = serde_json::from_slice(&body).unwrap_or_default();
        let texts = [&body["error_description"], &body["error"]["message"], &body["error"]["code"]];
        let text = texts.into_iter().filter_map(Value::as_str).find(|text| !text.is_empty()).unwrap_or("no details");
        let text = text.split(" Trace ID:").next().unwrap_or_default();
        let message = text.chars().take_while(|c| !c.is_control()).take(MESSAGE_CHARS_MAX).collect();
        Self::Refused { status, message, retry_after_ms: retry_after_ms.or((status == 429).then_some(1_000)) }
    }

    pub fn status(&self) -> Option<u16> {
        if let Self::Refused { status, .. } = self { Some(*status) } else { None }
    }

    pub fn retry_after_ms(&self) -> Option<u64> {
        if let Self::Refused { retry_after_ms, .. } = self { *retry_after_ms } else { None }
    }

    /// Even a failure to connect is not definite: it may follow an attempt on a reused connection.
    pub fn outcome(&self) -> Outcome {
        let is_definite = !matches!(self, Self::Http(_) | Self::Refused { status: 500.., .. });
        Outcome::Failed { is_definite, retry_after_ms: self.retry_after_ms() }
    }

    pub fn remedy(&self, step: Step) -> &'static str {
        match (self, step) {
            (Self::Secret(_), _) => "enter the client secret again, or let the service read its file",
            (Self::File(_), _) => "name PEM files in [teams]; the key must fit the certificate, and have no passphrase",
            (Self::NotRsa, _) => "create a certificate with an RSA key, as docs/features/teams.md shows",
            (Self::Http(HttpError::Tls(_)), _) => "if a proxy inspects TLS, name its authority in [teams] authorities",
            (Self::Http(_), _) => "allow HTTPS from this node to sign_in_url and graph_url, or set [teams] proxy",
            (Self::Refused { status: 429, .. }, _) => {
                "lower [teams] requests_per_second, and use the registration for this site only"
            }
            (Self::Refused { status: 500.., .. }, _) => "see the service health in the Microsoft 365 admin center",
            (Self::Refused { message, .. }, Step::SignIn) => sign_in_remedy(message),
            (Self::Refused { status: 401 | 403, .. }, Step::Lookup) => {
                "add the application permission User.Read.All, and grant admin consent"
            }
            (Self::Refused { status: 401 | 403, .. }, Step::Presence) => {
                "add the application permission Presence.ReadWrite.All, and grant admin consent; \
                 if only some people fail, check their licences for Teams"
            }
            (Self::Refused { status: 404, .. }, Step::Presence) => "check that the person has a licence for Teams",
            _ => "check sign_in_url, graph_url and proxy in [teams]",
        }
    }
}

/// Microsoft may change these codes, so they only choose the advice.
fn sign_in_remedy(message: &str) -> &'static str {
    match message.split(':').next().unwrap_or_default() {
        "AADSTS90002" | "AADSTS900023" => "copy the directory (tenant) ID of the registration to [teams] tenant",
        "AADSTS700016" => "copy the application (client) ID of the registration to [teams] client_id",
        "AADSTS7000215" => "enter the value of the client secret, not its ID",
        "AADSTS7000222" => "the client secret has expired: create a new one in Entra ID, and enter it",
        "AADSTS700027" => "upload the certificate to the registration, and check that it has not expired",
        "AADSTS700024" => "correct the clock of this machine",
        _ => "compare [teams] with the registration in Entra ID, as docs/features/teams.md describes",
    }
}
