//! Signs an application in to Entra ID, for Microsoft Graph and for mail.

mod credential;
mod error;

use std::time::Duration;

use hyper::Method;
use lyncpin_proto::config::{EntraApplication, HttpUrl, Secret};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value;
use tokio::time::Instant;

pub use self::credential::signing_key;
pub use self::error::EntraError;
use crate::runtime::run_blocking;
use crate::transport::HttpClient;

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
    let mut form = run_blocking(move || credential::credential_fields(&signing, &endpoint)).await?;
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
