//! Signs an application in to Entra ID, for Microsoft Graph and for mail.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hyper::Method;
use lyncpin_config::{EntraApplication, HttpUrl, Secret, SecretError};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use ring::digest::{SHA256, digest};
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::clock::since_epoch;
use crate::runtime::run_blocking;
use crate::transport::{HttpClient, HttpError, HttpResponse, SigningKey, TlsError, chain};

const TOKEN_LIFETIME_S_MAX: u64 = 86_400;

pub struct Token {
    pub secret: Secret,
    /// After half its lifetime. The rest bridges an outage of the sign-in service.
    pub renew_at: Instant,
    pub expires_at: Instant,
}

/// The client credentials grant (RFC 6749 §4.4). `resource`: the origin of the service that the token is for.
pub async fn sign_in(http: &HttpClient, application: &EntraApplication, resource: &str) -> Result<Token, EntraError> {
    let url = format!("{}/{}/oauth2/v2.0/token", application.sign_in_url.origin(), application.tenant);
    let signing = application.clone();
    let endpoint = url.clone();
    let mut form = run_blocking(move || credential_fields(&signing, &endpoint)).await?;
    form.extend([
        ("grant_type", "client_credentials".to_owned()),
        ("client_id", application.client_id.clone()),
        ("scope", format!("{resource}/.default")),
    ]);
    let headers = [("content-type", "application/x-www-form-urlencoded")];
    let sent_at = Instant::now();
    let body = send(http, Method::POST, &url, &headers, encoded(&form)).await?;
    let (token, seconds) =
        body["access_token"].as_str().zip(body["expires_in"].as_u64()).ok_or(EntraError::Malformed)?;
    let lifetime = Duration::from_secs(seconds.min(TOKEN_LIFETIME_S_MAX));
    Ok(Token { secret: Secret::new(token), renew_at: sent_at + lifetime / 2, expires_at: sent_at + lifetime })
}

/// A request to one of Microsoft's services. A body that is not JSON is returned as null.
pub async fn send(
    http: &HttpClient,
    method: Method,
    url: &str,
    headers: &[(&str, &str)],
    body: String,
) -> Result<Value, EntraError> {
    let url: HttpUrl = url.parse().map_err(|_| EntraError::TooLong)?;
    let response = http.send(method, &url, headers, body.into_bytes()).await?;
    match response.status {
        200..300 => Ok(serde_json::from_slice(&response.body).unwrap_or_default()),
        _ => Err(EntraError::refusal(response)),
    }
}

/// A form or a query.
pub fn encoded(fields: &[(&str, String)]) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_');
    let pairs = fields.iter().map(|(name, value)| format!("{name}={}", utf8_percent_encode(value, RESERVED)));
    pairs.collect::<Vec<_>>().join("&")
}

// How the application proves its identity: by a client secret, or by an assertion that it signs (RFC 7523 §2.2).

/// An assertion is valid this long before and after its creation. Entra ID allows ten minutes in all.
const CLOCK_SKEW_S: u64 = 300;

/// `None`: no certificate is configured. Reads files.
pub fn signing_key(application: &EntraApplication) -> Result<Option<SigningKey>, EntraError> {
    let (Some(cert), Some(key)) = (&application.cert, &application.key) else { return Ok(None) };
    SigningKey::read(cert, key)?.ok_or(EntraError::NotRsa).map(Some)
}

/// The form fields for one sign-in at `endpoint`. Reads the files each time, so a replaced one needs no restart.
fn credential_fields(
    application: &EntraApplication,
    endpoint: &str,
) -> Result<Vec<(&'static str, String)>, EntraError> {
    let Some(key) = signing_key(application)? else {
        let secret = application.secret.as_ref().ok_or(SecretError::Empty)?.load()?;
        return Ok(vec![("client_secret", secret.reveal().to_owned())]);
    };
    let now = since_epoch();
    let thumbprint = URL_SAFE_NO_PAD.encode(digest(&SHA256, &key.certificate));
    let from_s = now.as_secs().saturating_sub(CLOCK_SKEW_S);
    let header = json!({ "alg": "PS256", "typ": "JWT", "x5t#S256": thumbprint });
    let claims = json!({
        "aud": endpoint, "iss": application.client_id, "sub": application.client_id,
        "jti": format!("{:x}{:016x}", now.as_nanos(), getrandom::u64().unwrap_or_default()),
        "nbf": from_s, "iat": from_s, "exp": now.as_secs() + CLOCK_SKEW_S,
    });
    let signed = [header, claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
    let signature = URL_SAFE_NO_PAD.encode(key.sign(signed.as_bytes())?);
    Ok(vec![
        ("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer".to_owned()),
        ("client_assertion", format!("{signed}.{signature}")),
    ])
}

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
    fn refusal(HttpResponse { status, retry_after_ms, body, .. }: HttpResponse) -> Self {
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
