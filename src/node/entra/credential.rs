//! How the application proves its identity: by a client secret, or by an assertion that it signs (RFC 7523 §2.2).

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use lyncpin_proto::config::{EntraApplication, SecretError};
use ring::digest::{SHA256, digest};
use serde_json::json;

use super::error::EntraError;
use crate::clock::since_epoch;
use crate::transport::SigningKey;

/// An assertion is valid this long before and after its creation. Entra ID allows ten minutes in all.
const CLOCK_SKEW_S: u64 = 300;

/// `None`: no certificate is configured. Reads files.
pub fn signing_key(application: &EntraApplication) -> Result<Option<SigningKey>, EntraError> {
    let (Some(cert), Some(key)) = (&application.cert, &application.key) else { return Ok(None) };
    SigningKey::read(cert, key)?.ok_or(EntraError::NotRsa).map(Some)
}

/// The form fields for one sign-in at `endpoint`. Reads the files each time, so a replaced one needs no restart.
pub(super) fn credential_fields(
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
