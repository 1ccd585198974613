//! The requests to the provider: its discovery document and keys, and the exchange of a code.

use std::sync::Arc;
use std::time::{Duration, Instant};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use hyper::Method;
use jsonwebtoken::jwk::Jwk;
use lyncpin_config::sign_on::{Provider, SignOn};
use lyncpin_config::{HttpUrl, Secret, SecretError};
use lyncpin_node::entra::encoded;
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::transport::{HttpClient, Trust};
use parking_lot::Mutex;
use serde_json::Value;

use super::Pending;
use super::error::SignOnError;
use super::id_token::{self, Claims, Expected};

const TIMEOUT: Duration = Duration::from_secs(5);
/// An unknown key causes another read of the keys, at most this often.
const KEYS_READ_EVERY: Duration = Duration::from_secs(2);
const DISCOVERY: &str = "discovery document";
pub(super) const FORM: (&str, &str) = ("content-type", "application/x-www-form-urlencoded");

pub(super) struct Discovery {
    authorization: HttpUrl,
    pub token: HttpUrl,
    user_info: Option<HttpUrl>,
    /// The secret is sent in the form, because the provider offers no Basic authentication.
    wants_secret_in_form: bool,
    keys: Vec<Jwk>,
    /// Only the test uses it, because a provider may support more than it publishes.
    pub lack: Option<Lack>,
    /// By how much the provider's clock is known to be ahead of this machine's.
    pub clock_ahead_s: Option<u64>,
    read_at: Instant,
}

/// What a sign-in needs, and the provider's documents do not offer.
#[derive(Clone, Copy)]
pub(super) enum Lack {
    CodeFlow,
    SigningKey,
    /// A key and an algorithm for ID tokens that [`id_token::verify`] accepts.
    Algorithm,
}

impl Lack {
    fn find(document: &Value, keys: &Value) -> Option<Self> {
        let offers_code_flow = permits(&document["response_types_supported"], "code")
            && permits(&document["grant_types_supported"], "authorization_code");
        let signing_keys = Vec::from_iter(keys.as_array().into_iter().flatten().filter(|key| may_sign(key)));
        let has_known_key = signing_keys.iter().any(|key| key["kty"] == "RSA" || key["crv"] == "P-256");
        let algorithms = &document["id_token_signing_alg_values_supported"];
        let has_known_algorithm = ["RS256", "PS256", "ES256"].iter().any(|name| permits(algorithms, name));
        if !offers_code_flow {
            Some(Self::CodeFlow)
        } else if signing_keys.is_empty() {
            Some(Self::SigningKey)
        } else {
            (!has_known_key || !has_known_algorithm).then_some(Self::Algorithm)
        }
    }
}

pub(super) struct Client {
    pub settings: SignOn,
    pub issuer: HttpUrl,
    /// The last good one.
    discovery: Mutex<Option<Arc<Discovery>>>,
}

impl Client {
    /// `None`: single sign-on is off.
    pub fn new(settings: &SignOn) -> Option<Self> {
        Some(Self { issuer: settings.issuer.clone()?, settings: settings.clone(), discovery: Mutex::default() })
    }

    pub fn client_id(&self) -> &str {
        self.settings.client_id.as_deref().unwrap_or_default()
    }

    pub async fn secret(&self) -> Result<Secret, SecretError> {
        let source = self.settings.password().ok_or(SecretError::Empty)?;
        run_blocking(move || source.load()).await
    }

    pub fn http(&self) -> HttpClient {
        let trust = Trust::file_and_machine(self.settings.authorities.as_deref());
        HttpClient::new(trust, self.settings.proxy_keys().proxy(), TIMEOUT)
    }

    /// Returns the document, and by how much the provider's clock is ahead.
    async fn read(
        &self,
        resource: &'static str,
        url: &HttpUrl,
        headers: &[(&str, &str)],
    ) -> Result<(Value, Option<i64>), SignOnError> {
        let response = self.http().send(Method::GET, url, headers, Vec::new()).await?;
        match (response.status, serde_json::from_slice(&response.body)) {
            (200, Ok(document @ Value::Object(_))) => Ok((document, response.clock_ahead_s)),
            (200, _) => Err(SignOnError::Malformed { resource }),
            (status, _) => Err(SignOnError::Status { resource, status }),
        }
    }

    /// Reads the discovery document and the keys again.
    pub async fn refresh(&self) -> Result<(), SignOnError> {
        self.discover().await.map(drop)
    }

    pub async fn discover(&self) -> Result<Arc<Discovery>, SignOnError> {
        let url = format!("{}/.well-known/openid-configuration", self.issuer.as_str().trim_end_matches('/'));
        let malformed = |resource| SignOnError::Malformed { resource };
        let (document, ahead_s) = self.read(DISCOVERY, &url.parse().map_err(|_| malformed(DISCOVERY))?, &[]).await?;
        if document["issuer"] != self.issuer.as_str() {
            return Err(SignOnError::OtherIssuer { found: shown(&document["issuer"]) });
        }
        let address = |name: &str| {
            let url = document[name].as_str().and_then(|url| url.parse::<HttpUrl>().ok());
            url.filter(|url| url.is_secure() || self.issuer.is_loopback()).ok_or(malformed(DISCOVERY))
        };
        let (listed, _) = self.read("list of keys", &address("jwks_uri")?, &[]).await?;
        // A key of an unknown kind must not hide the others.
        let keys =
            listed["keys"].as_array().into_iter().flatten().filter_map(|key| serde_json::from_value(key.clone()).ok());
        let keys: Vec<Jwk> = keys.collect();
        if keys.is_empty() {
            return Err(malformed("list of keys"));
        }
        let methods = document["token_endpoint_auth_methods_supported"].as_array();
        let discovery = Arc::new(Discovery {
            authorization: address("authorization_endpoint")?,
            token: address("token_endpoint")?,
            user_info: address("userinfo_endpoint").ok(),
            wants_secret_in_form: methods.is_some_and(|methods| methods.iter().all(|one| one != "client_secret_basic")),
            keys,
            lack: Lack::find(&document, &listed["keys"]),
            // A cached document has an old date, so only a date in the future is certain.
            clock_ahead_s: ahead_s.and_then(|seconds| seconds.try_into().ok()),
            read_at: Instant::now(),
        });
        *self.discovery.lock() = Some(discovery.clone());
        Ok(discovery)
    }

    async fn discovery(&self) -> Result<Arc<Discovery>, SignOnError> {
        let known = self.discovery.lock().clone();
        match known {
            Some(known) => Ok(known),
            None => self.discover().await,
        }
    }

    /// Where the browser signs in.
    pub async fn authorization_url(&self, pending: &Pending, page: &str) -> Result<String, SignOnError> {
        let url = self.sign_in_url(&*self.discovery().await?, pending, page);
        // Otherwise AD FS leaves the claims of its rules, such as the roles, out of the ID token.
        Ok(if self.settings.provider == Provider::Adfs { url + "&response_mode=form_post" } else { url })
    }

    /// [`Self::authorization_url`], for an answer in the query of a redirect.
    pub fn sign_in_url(&self, discovery: &Discovery, pending: &Pending, page: &str) -> String {
        let query = encoded(&[
            ("response_type", "code".to_owned()),
            ("client_id", self.client_id().to_owned()),
            ("redirect_uri", page.to_owned()),
            ("scope", self.settings.scopes().to_owned()),
            ("state", pending.state()),
            ("nonce", pending.nonce()),
            ("code_challenge", pending.challenge()),
            ("code_challenge_method", "S256".to_owned()),
        ]);
        let endpoint = discovery.authorization.as_str();
        format!("{endpoint}{}{query}", if endpoint.contains('?') { '&' } else { '?' })
    }

    /// Names the client once, either in the header or in the form (RFC 6749 §2.3.1). It uses a new connection: a request on
    /// a reused one might be repeated, and a code that is sent twice is revoked.
    pub async fn request_token(
        &self,
        discovery: &Discovery,
        secret: &Secret,
        mut form: Vec<(&'static str, String)>,
    ) -> Result<Value, SignOnError> {
        // Both are form-encoded first.
        let credentials =
            [self.client_id(), secret.reveal()].map(|text| encoded(&[("", text.to_owned())]).split_off(1));
        let basic = format!("Basic {}", STANDARD.encode(credentials.join(":")));
        let mut headers = vec![FORM];
        if discovery.wants_secret_in_form {
            form.extend([("client_id", self.client_id().to_owned()), ("client_secret", secret.reveal().to_owned())]);
        } else {
            headers.push(("authorization", &basic));
        }
        let response = self.http().send(Method::POST, &discovery.token, &headers, encoded(&form).into_bytes()).await?;
        let body: Value = serde_json::from_slice(&response.body).unwrap_or_default();
        let reply = described(response.status, &body);
        match (response.status, body["error"].as_str()) {
            (200, None) => Ok(body),
            // The second one is Glewlwyd's.
            (_, Some("invalid_grant" | "invalid_code")) => Err(SignOnError::CodeRefused { reply }),
            (401, _) | (_, Some("invalid_client")) => Err(SignOnError::ClientRefused { reply }),
            (_, Some("unauthorized_client")) => Err(SignOnError::NotRegistered { reply }),
            (200 | 400 | 403, _) => Err(SignOnError::RequestRefused { reply }),
            (status, _) => Err(SignOnError::Status { resource: "token", status }),
        }
    }

    /// Exchanges a code for the claims of its account. `needed`: a claim that is also looked for at the UserInfo endpoint.
    pub async fn redeem(&self, code: &str, pending: &Pending, page: &str, needed: &str) -> Result<Claims, SignOnError> {
        let discovery = self.discovery().await?;
        let tokens = self.request_token(&discovery, &self.secret().await?, code_form(code, pending, page)).await?;
        let token =
            tokens["id_token"].as_str().ok_or(SignOnError::Malformed { resource: "answer with the ID token" })?;
        let nonce = pending.nonce();
        let expected = Expected { issuer: self.issuer.as_str(), client_id: self.client_id(), nonce: &nonce };
        let mut claims = match id_token::verify(token, &discovery.keys, &expected) {
            Err(SignOnError::Signature) if discovery.read_at.elapsed() > KEYS_READ_EVERY => {
                id_token::verify(token, &self.discover().await?.keys, &expected)?
            }
            verified => verified?,
        };
        if let (None, Some(url), Some(access)) =
            (claims.claim(needed), &discovery.user_info, tokens["access_token"].as_str())
        {
            // Err: AD FS may refuse it. The claim then stays missing.
            let user_info = self.read("user info", url, &[("authorization", &format!("Bearer {access}"))]).await;
            claims.complete(user_info.unwrap_or_default().0);
        }
        Ok(claims)
    }
}

/// Whether an optional list is missing, or has this item.
fn permits(list: &Value, item: &str) -> bool {
    list.as_array().is_none_or(|items| items.iter().any(|one| one == item))
}

/// Whether no member of a key limits it to encryption (RFC 7517 §4.2 to 4.4).
fn may_sign(key: &Value) -> bool {
    let encrypts = key["alg"].as_str().is_some_and(|name| name.starts_with("RSA") || name.starts_with("ECDH"));
    key["use"] != "enc" && !encrypts && (permits(&key["key_ops"], "verify") || permits(&key["key_ops"], "sign"))
}

/// RFC 6749 §4.1.3, without the client's credentials.
pub(super) fn code_form(code: &str, pending: &Pending, page: &str) -> Vec<(&'static str, String)> {
    vec![
        ("grant_type", "authorization_code".to_owned()),
        ("code", code.to_owned()),
        ("redirect_uri", page.to_owned()),
        ("code_verifier", pending.verifier()),
    ]
}

/// The provider's error with its description (RFC 6749 §5.2), for a message.
pub(super) fn described(status: u16, reply: &Value) -> String {
    let texts = [&reply["error"], &reply["error_description"]].into_iter().filter(|text| text.is_string());
    let texts: Vec<String> = texts.map(shown).collect();
    if texts.is_empty() { format!("status {status}") } else { texts.join(": ") }
}

/// A text of the provider, for a message.
fn shown(text: &Value) -> String {
    text.as_str().unwrap_or("not stated").chars().filter(|c| !c.is_control()).take(200).collect()
}
