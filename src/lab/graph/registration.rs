//! The application's registration in Entra ID: its credentials, permissions and tokens.

use std::collections::{BTreeMap, VecDeque};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::digest::{SHA256, digest};
use ring::signature::{RSA_PSS_2048_8192_SHA256, UnparsedPublicKey};
use serde_json::{Value, json};

pub(super) const TENANT: &str = "contoso.onmicrosoft.com";
pub(super) const CLIENT_ID: &str = "00001111-aaaa-2222-bbbb-3333cccc4444";
/// It has characters that a form must encode.
pub(super) const SECRET: &str = "lab~secret+&=%41";
pub(super) const READ_USERS: &str = "User.Read.All";
pub(super) const WRITE_PRESENCE: &str = "Presence.ReadWrite.All";
const TOKENS_MAX: usize = 1_024;

pub(super) type Fields = BTreeMap<String, String>;
/// Status, OAuth error, AADSTS code and description.
type Rejection = (u16, &'static str, u32, &'static str);

pub(super) struct Registration {
    pub permissions: Vec<&'static str>,
    /// The certificate, as DER.
    pub certificate: Vec<u8>,
    pub token_lifetime_s: u64,
    pub tokens: VecDeque<Token>,
    pub issued: u64,
}

pub(super) struct Token {
    text: String,
    expires_ms: u64,
    /// A later consent does not change a token.
    permissions: Vec<&'static str>,
}

impl Registration {
    pub fn new() -> Self {
        let permissions = vec![READ_USERS, WRITE_PRESENCE];
        Self { permissions, certificate: Vec::new(), token_lifetime_s: 3_599, tokens: VecDeque::new(), issued: 0 }
    }

    /// `None`: the token is unknown or has expired.
    pub fn allows(&self, token: &str, permission: &str, now: u64) -> Option<bool> {
        let token = self.tokens.iter().find(|known| known.text == token && known.expires_ms > now)?;
        Some(token.permissions.contains(&permission))
    }

    /// The token endpoint, for the client credentials grant.
    pub fn sign_in(&mut self, origin: &str, tenant: &str, form: &Fields, now: u64) -> (u16, Value) {
        if let Some((status, error, code, text)) = self.rejection(origin, tenant, form, now) {
            let description = format!("AADSTS{code}: {text}\r\nTrace ID: {now}");
            return (status, json!({ "error": error, "error_description": description, "error_codes": [code] }));
        }
        self.issued += 1;
        let (text, expires_ms) = (format!("opaque-{}", self.issued), now + self.token_lifetime_s * 1_000);
        let body = json!({ "token_type": "Bearer", "expires_in": self.token_lifetime_s, "access_token": text });
        self.tokens.push_front(Token { text, expires_ms, permissions: self.permissions.clone() });
        self.tokens.truncate(TOKENS_MAX);
        (200, body)
    }

    fn rejection(&self, origin: &str, tenant: &str, form: &Fields, now: u64) -> Option<Rejection> {
        let field = |name: &str| form.get(name).map_or("", String::as_str);
        if tenant != TENANT {
            Some((400, "invalid_request", 90_002, "Tenant not found."))
        } else if field("grant_type") != "client_credentials" {
            Some((400, "unsupported_grant_type", 70_003, "The grant type is not supported."))
        } else if field("client_id") != CLIENT_ID {
            Some((400, "unauthorized_client", 700_016, "Application was not found in the directory."))
        } else if field("scope") != format!("{origin}/.default")
            && field("scope") != "https://outlook.office365.com/.default"
        {
            Some((400, "invalid_scope", 70_011, "The scope is not valid."))
        } else if field("client_assertion_type") == "urn:ietf:params:oauth:client-assertion-type:jwt-bearer" {
            let is_valid = self.is_valid(field("client_assertion"), &token_endpoint(origin), now) == Some(true);
            (!is_valid).then_some((401, "invalid_client", 700_027, "Client assertion failed signature validation."))
        } else {
            (field("client_secret") != SECRET).then_some((401, "invalid_client", 7_000_215, "Invalid client secret."))
        }
    }

    /// `None`: the assertion is malformed, or not signed with the registered certificate.
    fn is_valid(&self, assertion: &str, endpoint: &str, now: u64) -> Option<bool> {
        let decode = |part: &str| URL_SAFE_NO_PAD.decode(part.trim_end_matches('=')).ok();
        let read = |part: &str| serde_json::from_slice::<Value>(&decode(part)?).ok();
        let (signed, signature) = assertion.rsplit_once('.')?;
        let (_, certificate) = x509_parser::parse_x509_certificate(&self.certificate).ok()?;
        let key = UnparsedPublicKey::new(&RSA_PSS_2048_8192_SHA256, &*certificate.public_key().subject_public_key.data);
        key.verify(signed.as_bytes(), &decode(signature)?).ok()?;
        let (header, claims) = signed.split_once('.')?;
        let (header, claims, now_s) = (read(header)?, read(claims)?, (now / 1_000 + 1) as f64);
        Some(
            header["alg"] == "PS256"
                && decode(header["x5t#S256"].as_str()?)? == digest(&SHA256, &self.certificate).as_ref()
                && claims["aud"] == endpoint
                && claims["iss"] == CLIENT_ID
                && claims["sub"] == CLIENT_ID
                && claims["jti"].is_string()
                && claims["nbf"].as_f64().is_none_or(|from| from <= now_s)
                && (now_s..=now_s + 600.0).contains(&claims["exp"].as_f64()?),
        )
    }
}

pub(super) fn token_endpoint(origin: &str) -> String {
    format!("{origin}/{TENANT}/oauth2/v2.0/token")
}
