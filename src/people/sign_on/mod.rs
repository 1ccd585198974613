//! Single sign-on by OpenID Connect, with the code flow and PKCE.
//!
//! ```text
//!  page ──begin──▶ node: a secret for this tab, and the provider's address
//!  page ─────────▶ provider ──code──▶ page
//!  page ──finish: secret, code──▶ any node ──code──▶ provider ──ID token──▶ node: Lyncpin's usual token
//! ```
//!
//! The provider is not asked again afterwards. Instead, a sign-in there gives access for `access_s`. A refresh token would
//! not show a leaver sooner: AD FS and Keycloak let it expire within hours, and refuse it then with the same error.

mod client;
mod error;
mod id_token;
pub mod routes;
mod signatures;
pub mod subjects;
pub mod trial;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use lyncpin_config::sign_on;
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_core::people::user_profile::Provided;
use lyncpin_http::auth::identity::random_text;
use lyncpin_http::exchange::RequestBody;
use lyncpin_http::feature::{Context, Feature};
use lyncpin_http::{ApiError, Backend, Failure};
use lyncpin_node::actor::node::Node;
use lyncpin_node::clock::now_ms;
use lyncpin_node::logging::AUDIT;
use lyncpin_node::supervision::spec::ChildSpec;
use parking_lot::Mutex;
use ring::digest::{SHA256, digest};
use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use tracing::info;
use utoipa::ToSchema;

use self::client::Client;
use self::error::SignOnError;
use self::id_token::Claims;
use self::subjects::{ProviderAccount, Subjects};
use crate::accounts::accepts_passwords;
use crate::accounts::phone_problem::{PageRefusal, PhoneError, PhoneErrorCode};
use crate::accounts::provider::registration;

const CHECK_INTERVAL: Duration = Duration::from_secs(20);
/// The delay before a retry, and the interval of checks during an outage.
const RETRY_DELAY: Duration = Duration::from_secs(3);

pub struct SignOn {
    client: Client,
    node: Arc<Node>,
    /// See [`registration`].
    pub registration: String,
    pub subjects: Subjects,
    /// Whether the last check of the provider has succeeded.
    is_up: AtomicBool,
    /// From the last check of the provider.
    outage: Mutex<Option<Alert>>,
    /// From the last sign-in, because only that shows whether the provider accepts the client secret.
    refusal: Mutex<Option<Alert>>,
}

/// How people can sign in.
#[derive(Serialize, ToSchema)]
pub struct WaysView {
    has_provider: bool,
    accepts_passwords: bool,
}

impl WaysView {
    pub fn of(node: &dyn Backend) -> Self {
        Self { has_provider: node.feature::<SignOn>().is_ok(), accepts_passwords: accepts_passwords(node) }
    }
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SignOnRequest {
    /// The page to which the browser returns. The provider accepts only one that is registered there.
    page: String,
}

impl RequestBody for SignOnRequest {
    const EXAMPLE: &str = r#"{"page": "https://phone.contoso.com/"}"#;
}

#[derive(Serialize, ToSchema)]
pub struct SignOnView {
    /// The browser signs in there.
    url: String,
    /// The tab keeps it until the browser returns.
    secret: String,
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SignOnReturn {
    page: String,
    secret: String,
    /// From the query of the returning browser, like `state`.
    code: String,
    state: String,
}

impl RequestBody for SignOnReturn {
    const EXAMPLE: &str = r#"{"page": "https://phone.contoso.com/", "secret": "...", "code": "...", "state": "..."}"#;
}

impl Feature for SignOn {
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        vec![ChildSpec::task("sign_on", self, Self::watch_provider)]
    }

    fn alerts(&self) -> Vec<Alert> {
        self.outage.lock().clone().or_else(|| self.refusal.lock().clone()).into_iter().collect()
    }
}

fn alert(error: &SignOnError) -> Alert {
    Alert::new(AlertKind::SignOn, format!("single sign-on fails: {error}"), error.remedy())
}

impl SignOn {
    /// `None`: it is off.
    pub fn new(context: &Context<'_>) -> Option<Self> {
        Some(Self {
            client: Client::new(&context.config.sign_on)?,
            node: context.node.clone(),
            registration: registration(&context.config.sign_on)?,
            subjects: Subjects::new(context.node.records.clone()),
            is_up: AtomicBool::new(false),
            outage: Mutex::default(),
            refusal: Mutex::default(),
        })
    }

    /// One failed check is no outage yet.
    async fn watch_provider(self: Arc<Self>) -> ! {
        let mut has_failed = false;
        loop {
            let error = self.client.refresh().await.err();
            *self.outage.lock() = error.as_ref().filter(|_| has_failed).map(alert);
            has_failed = error.is_some();
            self.is_up.store(!has_failed, Ordering::Relaxed);
            sleep(if has_failed { RETRY_DELAY } else { CHECK_INTERVAL }).await;
        }
    }

    pub async fn begin(node: &dyn Backend, request: SignOnRequest) -> Result<SignOnView, PhoneError> {
        let sign_on = node.feature::<Self>()?;
        if sign_on.outage.lock().is_some() {
            return Err(PhoneErrorCode::ProviderDown.failed());
        }
        let pending = Pending::new()?;
        let url = sign_on.client.authorization_url(&pending, &request.page).await;
        Ok(SignOnView { url: url.map_err(|error| PhoneError::from(&error))?, secret: pending.0 })
    }

    pub fn settings(&self) -> &sign_on::SignOn {
        &self.client.settings
    }

    pub fn access_ms(&self) -> u64 {
        u64::from(self.settings().access_s) * 1_000
    }

    pub(crate) fn is_recent(&self, proved_ms: u64) -> bool {
        now_ms().saturating_sub(proved_ms) < self.access_ms()
    }

    /// Whether this sign-in at the provider still gives access. Its time does not end while it cannot be repeated.
    pub fn confirms(&self, provided: &Provided) -> bool {
        let can_sign_in = self.is_up.load(Ordering::Relaxed) && self.refusal.lock().is_none();
        provided.registration == self.registration && (self.is_recent(provided.confirmed_ms) || !can_sign_in)
    }

    async fn finish(&self, returned: SignOnReturn, needed: &str) -> Result<Claims, PhoneError> {
        let SignOnReturn { page, secret, code, state } = returned;
        let redeemed =
            async { self.client.redeem(&code, &Pending::resume(secret, &state)?, &page, needed).await }.await;
        match &redeemed {
            Ok(_) => *self.refusal.lock() = None,
            Err(error) if error.is_about_client() => *self.refusal.lock() = Some(alert(error)),
            Err(_) => {}
        }
        redeemed.map_err(|error| self.refuse("", &error))
    }

    /// Finishes a sign-in to the phone page.
    pub async fn account(&self, returned: SignOnReturn) -> Result<ProviderAccount, PhoneError> {
        Ok(self.finish(returned, self.settings().address_claim()).await?.account(self.settings()))
    }

    /// Lists a refused sign-in, and returns the answer to it. `account`: empty if it is not known.
    pub fn refuse(&self, account: &str, error: &SignOnError) -> PhoneError {
        self.note_refusal(account, error.refusal(), &error.to_string());
        error.into()
    }

    pub fn note_refusal(&self, account: &str, refusal: PageRefusal, reason: &str) {
        info!(target: AUDIT, account, reason, "audit: a sign-in through the provider was refused");
        self.node.refusals.add_of_page(self.node.clock.now(), account, refusal.name(), "single sign-on");
    }
}

// A sign-in between its two requests.
//
// It is one random secret, which only the browser's tab stores. `state`, `nonce` and PKCE's verifier are hashes of it.
// So any node can finish the sign-in, and a code is useless without the tab that asked for it.

const VALID_MS: u64 = 10 * 60_000;

struct Pending(pub String);

fn hash(text: &str) -> String {
    URL_SAFE_NO_PAD.encode(digest(&SHA256, text.as_bytes()))
}

impl Pending {
    pub fn new() -> Result<Self, ApiError> {
        Ok(Self(format!("{}.{}", now_ms(), random_text().ok_or(Failure::NoRandomness)?)))
    }

    /// `state`: as the provider has returned it.
    pub fn resume(secret: String, state: &str) -> Result<Self, SignOnError> {
        let began_ms = secret.split_once('.').and_then(|(ms, _)| ms.parse::<u64>().ok());
        let pending = Self(secret);
        let is_current = began_ms.is_some_and(|began_ms| now_ms().abs_diff(began_ms) < VALID_MS);
        if is_current && pending.state() == state { Ok(pending) } else { Err(SignOnError::NotPending) }
    }

    pub fn state(&self) -> String {
        hash(&format!("state {}", self.0))
    }

    pub fn nonce(&self) -> String {
        hash(&format!("nonce {}", self.0))
    }

    pub fn verifier(&self) -> String {
        hash(&format!("verifier {}", self.0))
    }

    /// RFC 7636 §4.2.
    pub fn challenge(&self) -> String {
        hash(&self.verifier())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_recent_secret_with_its_own_state_is_resumed() {
        let [own, other] = [(); 2].map(|()| Pending::new().unwrap());
        let old = Pending(format!("{}.x", now_ms() - VALID_MS));
        let resumes = |secret: &Pending, state: &Pending| Pending::resume(secret.0.clone(), &state.state()).is_ok();
        assert_eq!([resumes(&own, &own), resumes(&own, &other), resumes(&old, &old)], [true, false, false]);
    }
}
