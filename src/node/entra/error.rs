//! Why a request to Microsoft failed.

use lyncpin_proto::config::SecretError;
use serde_json::Value;

use crate::transport::{HttpError, HttpResponse, TlsError, chain};

const MESSAGE_CHARS_MAX: usize = 300;

/// After `Http`, and after a status from 500 on, the request may have taken effect.
#[derive(Debug, thiserror::Error)]
pub enum EntraError {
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

impl EntraError {
    /// Keeps the first line of the description. The others differ in each response.
    pub(super) fn refusal(HttpResponse { status, retry_after_ms, body, .. }: HttpResponse) -> Self {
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

    /// For a failed sign-in, if the error shows its cause. Microsoft may change its codes, so they only choose the advice.
    pub fn sign_in_remedy(&self) -> Option<&'static str> {
        let code = match self {
            Self::Secret(_) => return Some("enter the client secret again, or let the service read its file"),
            Self::File(_) => return Some("name PEM files; the key must fit the certificate, and have no passphrase"),
            Self::NotRsa => return Some("create a certificate with an RSA key, as docs/features/teams.md shows"),
            Self::Refused { message, .. } => message.split(':').next()?,
            _ => return None,
        };
        Some(match code {
            "AADSTS90002" | "AADSTS900023" => "copy the directory (tenant) ID of the registration to `tenant`",
            "AADSTS700016" => "copy the application (client) ID of the registration to `client_id`",
            "AADSTS7000215" => "enter the value of the client secret, not its ID",
            "AADSTS7000222" => "the client secret has expired: create a new one in Entra ID, and enter it",
            "AADSTS700027" => "upload the certificate to the registration, and check that it has not expired",
            "AADSTS700024" => "correct the clock of this machine",
            _ => return None,
        })
    }
}
