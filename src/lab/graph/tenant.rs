//! A tenant's people, presence sessions and application, and Graph's quotas. Time is an argument, in milliseconds.

use std::collections::{BTreeMap, VecDeque};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::digest::{SHA256, digest};
use ring::signature::{RSA_PSS_2048_8192_SHA256, UnparsedPublicKey};
use serde_json::{Value, json};

use crate::random::Rng;

/// The requests that a tenant has received.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    pub requests: u64,
    pub lookups: u64,
    pub sets: u64,
    pub clears: u64,
    /// Sessions that were neither renewed nor cleared in time.
    pub expired: u64,
    /// Requests beyond a quota.
    pub throttled: u64,
    /// Requests that Microsoft's documents do not allow.
    pub violations: u64,
}

#[derive(Clone, Copy, Debug)]
pub enum Service {
    Directory,
    Presence,
}

impl Service {
    /// Requests, and the time in which they are counted. These are the lowest published limits. The directory allows
    /// 3,500 units, and a query for users costs two.
    fn quota(self) -> (usize, u64) {
        match self {
            Self::Directory => (1_750, 10_000),
            Self::Presence => (1_500, 30_000),
        }
    }
}

/// How a request is treated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    Served,
    Slow {
        ms: u64,
    },
    Throttled {
        retry_after_ms: u64,
    },
    /// 503, before or after the request took effect.
    Unavailable {
        takes_effect: bool,
    },
}

#[derive(Debug)]
pub struct Person {
    pub name: String,
    pub sip: String,
    pub principal_name: String,
    pub mail: String,
}

/// A person is identified by the position in `people`.
#[derive(Default)]
pub struct Tenant {
    pub people: Vec<Person>,
    /// The names of the people whose presence the application may not change.
    pub forbidden: Vec<String>,
    /// `Some`: one request in twenty has a mishap.
    pub mishaps: Option<Rng>,
    pub counts: Counts,
    /// Whether each session is "In a call", and when it expires.
    sessions: BTreeMap<usize, (bool, u64)>,
    /// The recent requests of each [`Service`].
    arrivals: [VecDeque<u64>; 2],
}

impl Tenant {
    /// Counts a request against its quota. A throttled request counts, too.
    pub fn admit(&mut self, service: Service, now: u64) -> Fate {
        let ((requests_max, window_ms), arrivals) = (service.quota(), &mut self.arrivals[service as usize]);
        self.counts.requests += 1;
        arrivals.push_back(now);
        if arrivals.len() > requests_max && arrivals.pop_front().is_some_and(|oldest| oldest + window_ms > now) {
            self.counts.throttled += 1;
            return Fate::Throttled { retry_after_ms: arrivals[0] + window_ms - now };
        }
        let Some(rng) = &mut self.mishaps else { return Fate::Served };
        match rng.between(0, 399) {
            0 => Fate::Throttled { retry_after_ms: rng.between(100, 1_128) },
            1..=4 => Fate::Unavailable { takes_effect: rng.percent(50) },
            5..20 => Fate::Slow { ms: rng.between(100, 1_000) },
            _ => Fate::Served,
        }
    }

    pub fn set(&mut self, person: usize, is_in_call: bool, lasts_ms: u64, now: u64) {
        self.counts.sets += 1;
        let former = self.sessions.insert(person, (is_in_call, now + lasts_ms));
        self.counts.expired += u64::from(former.is_some_and(|(_, until)| until <= now));
    }

    /// Returns whether the session existed.
    pub fn clear(&mut self, person: usize, now: u64) -> bool {
        self.counts.clears += 1;
        let Some((_, until)) = self.sessions.remove(&person) else { return false };
        self.counts.expired += u64::from(until <= now);
        until > now
    }

    pub(crate) fn expire(&mut self, now: u64) {
        let before = self.sessions.len();
        self.sessions.retain(|_, (_, until)| *until > now);
        self.counts.expired += (before - self.sessions.len()) as u64;
    }

    pub fn in_call(&mut self, now: u64) -> Vec<usize> {
        self.expire(now);
        self.sessions.iter().filter(|(_, (is_in_call, _))| *is_in_call).map(|(person, _)| *person).collect()
    }
}

// The application's registration in Entra ID: its credentials, permissions and tokens.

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_quota_slides_and_counts_throttled_requests() {
        let mut tenant = Tenant::default();
        assert!((0..1_500).all(|at| tenant.admit(Service::Presence, at) == Fate::Served));
        assert_eq!(tenant.admit(Service::Directory, 2_000), Fate::Served);
        assert_eq!(tenant.admit(Service::Presence, 27_873), Fate::Throttled { retry_after_ms: 2_128 });
        assert_eq!(tenant.admit(Service::Presence, 30_000), Fate::Throttled { retry_after_ms: 2 });
        assert_eq!(tenant.admit(Service::Presence, 30_002), Fate::Served);
    }
}
