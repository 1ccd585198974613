//! The symmetric signature of Standard Webhooks.

use base64::prelude::{BASE64_STANDARD, Engine};
use lyncpin_proto::config::Secret;
use ring::hmac;

#[derive(Debug, thiserror::Error)]
#[error("a signing secret is \"whsec_\" and 24 to 64 random bytes in base64")]
pub struct MalformedSecret;

pub struct SigningKey(hmac::Key);

impl SigningKey {
    pub fn from_secret(secret: &Secret) -> Result<Self, MalformedSecret> {
        let bytes = secret.reveal().trim().strip_prefix("whsec_").and_then(|text| BASE64_STANDARD.decode(text).ok());
        let bytes = bytes.filter(|bytes| (24..=64).contains(&bytes.len())).ok_or(MalformedSecret)?;
        Ok(Self(hmac::Key::new(hmac::HMAC_SHA256, &bytes)))
    }

    /// One entry of the header `webhook-signature`.
    pub(crate) fn sign(&self, id: &str, unix_s: u64, body: &str) -> String {
        format!("v1,{}", BASE64_STANDARD.encode(hmac::sign(&self.0, format!("{id}.{unix_s}.{body}").as_bytes())))
    }
}
