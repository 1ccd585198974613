//! Checks an ID token (OpenID Connect Core §3.1.3.7), and reads its claims.

use jsonwebtoken::errors::ErrorKind;
use jsonwebtoken::jwk::Jwk;
use jsonwebtoken::{Algorithm, DecodingKey, Validation, decode, decode_header};
use lyncpin_config::sign_on::{Provider, SignOn};
use lyncpin_http::Role;
use lyncpin_http::auth::identity::hashed_token;
use serde_json::Value;

use super::error::SignOnError;
use super::signatures;
use super::subjects::{ProviderAccount, name_kind};
use crate::active_directory::NameKind;

/// The clocks of provider and node may differ by this much.
pub(super) const CLOCK_SKEW_S: u64 = 180;

pub(super) struct Expected<'a> {
    pub issuer: &'a str,
    pub client_id: &'a str,
    pub nonce: &'a str,
}

pub(super) fn verify(token: &str, keys: &[Jwk], expected: &Expected<'_>) -> Result<Claims, SignOnError> {
    signatures::install();
    let header = decode_header(token).map_err(|_| SignOnError::Algorithm)?;
    if ![Algorithm::RS256, Algorithm::PS256, Algorithm::ES256].contains(&header.alg) {
        return Err(SignOnError::Algorithm);
    }
    let mut validation = Validation::new(header.alg);
    validation.set_issuer(&[expected.issuer]);
    validation.set_audience(&[expected.client_id]);
    validation.set_required_spec_claims(&["iss", "aud", "exp", "sub"]);
    validation.validate_nbf = true;
    validation.leeway = CLOCK_SKEW_S;
    let named = keys.iter().filter(|key| header.kid.is_none() || key.common.key_id == header.kid);
    let mut decoded =
        named.filter_map(|key| DecodingKey::from_jwk(key).ok()).map(|key| decode::<Value>(token, &key, &validation));
    let is_other_key = |kind: &ErrorKind| matches!(kind, ErrorKind::InvalidSignature | ErrorKind::InvalidAlgorithm);
    let signed = decoded.find(|result| !result.as_ref().is_err_and(|error| is_other_key(error.kind())));
    let claims = match signed.ok_or(SignOnError::Signature)? {
        Ok(token) => token.claims,
        Err(error) => {
            return Err(match error.kind() {
                ErrorKind::ExpiredSignature | ErrorKind::ImmatureSignature => SignOnError::Time,
                ErrorKind::InvalidIssuer => SignOnError::Claim { claim: "issuer" },
                ErrorKind::InvalidAudience => SignOnError::Claim { claim: "audience" },
                _ => SignOnError::Claim { claim: "issuer, audience, subject or time" },
            });
        }
    };
    if claims["nonce"] != expected.nonce {
        return Err(SignOnError::Claim { claim: "nonce" });
    }
    if claims.get("azp").is_some_and(|party| party != expected.client_id) {
        return Err(SignOnError::Claim { claim: "audience" });
    }
    Ok(Claims(claims))
}

/// False: the provider tells this name from another one that it equals here, as with a space at its end or the Kelvin sign.
fn is_plain(name: &str) -> bool {
    !name.is_empty() && name.trim() == name && name.to_lowercase().to_uppercase() == name.to_uppercase()
}

/// The provider's claims about an account.
#[derive(Debug)]
pub(crate) struct Claims(Value);

impl Claims {
    /// A name may have dots itself, as a URL does.
    pub(super) fn claim(&self, name: &str) -> Option<&Value> {
        self.0.get(name).or_else(|| name.split('.').try_fold(&self.0, |value, member| value.get(member)))
    }

    /// Adds the claims of the UserInfo endpoint that are missing, if they are about the same account.
    pub(super) fn complete(&mut self, user_info: Value) {
        if let (true, Value::Object(claims), Value::Object(more)) =
            (user_info["sub"] == self.0["sub"], &mut self.0, user_info)
        {
            for (name, value) in more {
                claims.entry(name).or_insert(value);
            }
        }
    }

    /// A hash of the account's stable id. At Entra ID, `sub` would change with Lyncpin's registration.
    fn subject(&self, provider: Provider) -> String {
        let [issuer, id] =
            if provider == Provider::Entra && self.0["oid"].is_string() { ["tid", "oid"] } else { ["iss", "sub"] };
        hashed_token(&format!("{}\n{}", self.0[issuer], self.0[id]))
    }

    /// A guest's name and mail address are chosen by another tenant.
    fn is_guest(&self, settings: &SignOn) -> bool {
        let is_foreign = self.0.get("idp").is_some_and(|idp| *idp != self.0["iss"]) || self.0["acct"] == 1;
        settings.provider == Provider::Entra && is_foreign
    }

    /// Err: why the account's name cannot be trusted.
    fn address(&self, settings: &SignOn) -> Result<&str, SignOnError> {
        let claim = settings.address_claim();
        let name = self.claim(claim).and_then(Value::as_str).filter(|name| !self.is_guest(settings) && is_plain(name));
        let name = name.ok_or_else(|| SignOnError::NoAddress { claim: claim.to_owned() })?;
        // The owner of an unverified address may have typed any. Some providers send this mark as text.
        let mark = &self.0["email_verified"];
        let is_verified = *mark == true || mark.as_str().is_some_and(|text| text.eq_ignore_ascii_case("true"));
        if claim == "email" && !mark.is_null() && !is_verified { Err(SignOnError::Unverified) } else { Ok(name) }
    }

    /// The account's name for the audit log and the refused sign-ins.
    fn name(&self, settings: &SignOn) -> String {
        let claimed = ["preferred_username", "email", "name"].into_iter().find_map(|claim| self.0[claim].as_str());
        let name = match (self.address(settings), claimed) {
            (Ok(name), _) => name.to_owned(),
            // With the mark, it is not mistaken for a colleague's.
            (Err(_), Some(claimed)) if self.is_guest(settings) => format!("guest {claimed}"),
            (Err(_), _) => self.0["sub"].as_str().unwrap_or_default().to_owned(),
        };
        name.chars().filter(|c| !c.is_control()).take(128).collect()
    }

    pub(super) fn account(&self, settings: &SignOn) -> ProviderAccount {
        let scheme = if name_kind(settings) == NameKind::Unknown { "sip:" } else { "" };
        let plain = |name: &str| name.to_lowercase().trim_start_matches(scheme).to_owned();
        // At most providers, `sid` is the id of a session.
        let mut sids = ["onprem_sid", "primarysid", "sid"].into_iter().filter_map(|claim| self.0[claim].as_str());
        ProviderAccount {
            subject: self.subject(settings.provider),
            other_subject: self.subject(if settings.provider == Provider::Entra {
                Provider::Other
            } else {
                Provider::Entra
            }),
            shown: self.name(settings),
            name: self.address(settings).map(plain),
            sid: sids.find(|sid| sid.starts_with("S-1-5-21-")).map(str::to_owned),
            mail: self.0["email"].as_str().filter(|_| !self.is_guest(settings)).map(plain),
        }
    }

    /// The highest one.
    pub(super) fn role(&self, settings: &SignOn) -> Result<Role, SignOnError> {
        let claim = settings.roles_claim();
        let values = match self.claim(claim) {
            Some(Value::Array(values)) => values.as_slice(),
            Some(value) => std::slice::from_ref(value),
            None if self.0["_claim_names"].get(claim).is_some() => return Err(SignOnError::TooManyGroups),
            None => &[],
        };
        let roles = [
            (&settings.administrator_role, Role::Administrator),
            (&settings.operator_role, Role::Operator),
            (&settings.viewer_role, Role::Viewer),
        ];
        let found = roles.into_iter().find(|(name, _)| !name.is_empty() && values.iter().any(|value| value == *name));
        found.map(|(_, role)| role).ok_or_else(|| SignOnError::NoRole { claim: claim.to_owned() })
    }
}

#[cfg(test)]
mod tests {
    use base64::Engine;
    use base64::engine::general_purpose::URL_SAFE_NO_PAD;
    use lyncpin_node::clock::now_ms;
    use ring::rand::SystemRandom;
    use ring::signature::{ECDSA_P256_SHA256_FIXED_SIGNING as ES256, EcdsaKeyPair, KeyPair};
    use serde_json::json;

    use super::*;

    const EXPECTED: Expected<'_> = Expected { issuer: "https://idp", client_id: "lyncpin", nonce: "n" };

    fn key() -> EcdsaKeyPair {
        let random = SystemRandom::new();
        EcdsaKeyPair::from_pkcs8(&ES256, EcdsaKeyPair::generate_pkcs8(&ES256, &random).unwrap().as_ref(), &random)
            .unwrap()
    }

    fn published(key: &EcdsaKeyPair) -> Jwk {
        let [x, y] = [1..33, 33..65].map(|range| URL_SAFE_NO_PAD.encode(&key.public_key().as_ref()[range]));
        serde_json::from_value(json!({ "kty": "EC", "crv": "P-256", "kid": "k", "x": x, "y": y })).unwrap()
    }

    fn token(key: &EcdsaKeyPair, algorithm: &str, changes: &Value) -> String {
        let mut claims =
            json!({ "iss": "https://idp", "aud": "lyncpin", "sub": "1", "nonce": "n", "exp": now_ms() / 1_000 + 60 });
        claims.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
        let signed = [json!({ "alg": algorithm, "kid": "k" }), claims]
            .map(|part| URL_SAFE_NO_PAD.encode(part.to_string()))
            .join(".");
        format!("{signed}.{}", URL_SAFE_NO_PAD.encode(key.sign(&SystemRandom::new(), signed.as_bytes()).unwrap()))
    }

    #[test]
    fn only_a_current_token_of_the_provider_for_this_sign_in_is_accepted() {
        let [own, other] = [key(), key()];
        let outcome =
            |token: String| verify(&token, &[published(&own)], &EXPECTED).map(drop).map_err(|error| error.to_string());
        let now_s = now_ms() / 1_000;
        for changes in [json!({}), json!({ "aud": ["other", "lyncpin"] }), json!({ "exp": now_s - 60 })] {
            assert_eq!(outcome(token(&own, "ES256", &changes)), Ok(()), "{changes}");
        }
        for (changes, reason) in [
            (json!({ "iss": "https://idp/" }), "issuer"),
            (json!({ "aud": "other" }), "audience"),
            (json!({ "aud": ["other", "lyncpin"], "azp": "other" }), "audience"),
            (json!({ "nonce": "m" }), "nonce"),
            (json!({ "nonce": null }), "nonce"),
            (json!({ "sub": null }), "subject"),
            (json!({ "exp": "9999999999" }), "time"),
            (json!({ "exp": now_s - 600 }), "clock"),
            (json!({ "nbf": now_s + 600 }), "clock"),
        ] {
            assert!(outcome(token(&own, "ES256", &changes)).unwrap_err().contains(reason), "{changes}");
        }
        for (key, algorithm, expected) in [
            (&own, "none", SignOnError::Algorithm),
            (&own, "HS256", SignOnError::Algorithm),
            (&own, "RS256", SignOnError::Signature),
            (&other, "ES256", SignOnError::Signature),
        ] {
            assert_eq!(outcome(token(key, algorithm, &json!({}))), Err(expected.to_string()), "{algorithm}");
        }
    }

    #[test]
    fn each_preset_reads_the_claims_that_its_product_documents() {
        for (provider, claims) in [
            (Provider::Entra, json!({ "preferred_username": "a@b", "roles": ["lyncpin-viewer", "lyncpin-operator"] })),
            (Provider::Adfs, json!({ "upn": "a@b", "role": "lyncpin-operator" })),
            (Provider::Keycloak, json!({ "email": "a@b", "realm_access": { "roles": ["lyncpin-operator"] } })),
        ] {
            let settings = SignOn { provider, ..SignOn::default() };
            let claims = Claims(claims);
            assert_eq!(
                (claims.address(&settings).ok(), claims.role(&settings).ok()),
                (Some("a@b"), Some(Role::Operator))
            );
        }
        let unverified =
            Claims(json!({ "email": "a@b", "email_verified": false, "_claim_names": { "roles": "src1" } }));
        assert!(matches!(unverified.address(&SignOn::default()), Err(SignOnError::Unverified)));
        let guest = Claims(json!({ "preferred_username": "a@b", "iss": "own", "idp": "other" }));
        let guest = guest.account(&SignOn { provider: Provider::Entra, ..SignOn::default() });
        assert_eq!((guest.name.is_err(), guest.shown.as_str()), (true, "guest a@b"));
        for (mark, address) in [("False", None), ("true", Some("a@b"))] {
            let claims = Claims(json!({ "email": "a@b", "email_verified": mark }));
            assert_eq!(claims.address(&SignOn::default()).ok(), address);
        }
        assert!(matches!(unverified.role(&SignOn::default()), Err(SignOnError::TooManyGroups)));
    }
}
