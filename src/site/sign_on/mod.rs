//! Single sign-on by OpenID Connect, with the code flow and PKCE.
//!
//! ```text
//!  page ──begin──▶ node: a secret for this tab, and the provider's address
//!  page ─────────▶ provider ──code──▶ page
//!  page ──finish: secret, code──▶ any node ──code──▶ provider ──ID token──▶ node: Lyncpin's usual token
//! ```
//!
//! The provider is not asked again afterwards, so its outage ends no sign-in.

mod client;
mod error;
mod id_token;
mod pending;
pub mod routes;
mod signatures;

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_admin::feature::{Context, Feature};
use lyncpin_admin::http::json_body::RequestBody;
use lyncpin_admin::{Backend, NotDone, PageRefusal, PhoneError, PhoneProblem, TroubleView};
use lyncpin_node::logging::AUDIT;
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::site::EditError;
use lyncpin_node::supervision::spec::ChildSpec;
use lyncpin_proto::alert_name::AlertName;
use lyncpin_proto::machine::person_id::Address;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use tracing::info;
use utoipa::ToSchema;

use self::client::Client;
use self::error::SignOnError;
use self::id_token::Claims;
use self::pending::Pending;
use crate::accounts::accepts_passwords;
use crate::people::People;
use crate::people::machine::AddressRecord;

const CHECK_INTERVAL: Duration = Duration::from_secs(20);
/// The delay before a retry, and the interval of checks during an outage.
const RETRY_DELAY: Duration = Duration::from_secs(3);

pub struct SignOn {
    client: Client,
    /// From the last check of the provider.
    outage: Mutex<Option<TroubleView>>,
    /// From the last sign-in, because only that shows whether the provider accepts the client secret.
    refusal: Mutex<Option<TroubleView>>,
}

/// How people can sign in.
#[derive(Serialize, ToSchema)]
pub(crate) struct WaysView {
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

    fn alerts(&self) -> Vec<TroubleView> {
        self.outage.lock().clone().or_else(|| self.refusal.lock().clone()).into_iter().collect()
    }
}

fn alert(error: &SignOnError) -> TroubleView {
    TroubleView {
        what: AlertName::SignOn.into(),
        says: format!("single sign-on fails: {error}"),
        remedy: error.remedy().to_owned(),
    }
}

impl SignOn {
    /// `None`: it is off.
    pub fn new(context: &Context<'_>) -> Option<Self> {
        Some(Self {
            client: Client::new(&context.config.sign_on)?,
            outage: Mutex::default(),
            refusal: Mutex::default(),
        })
    }

    /// One failed check is no outage yet.
    async fn watch_provider(self: Arc<Self>) -> Infallible {
        let mut has_failed = false;
        loop {
            let error = self.client.refresh().await.err();
            *self.outage.lock() = error.as_ref().filter(|_| has_failed).map(alert);
            has_failed = error.is_some();
            sleep(if has_failed { RETRY_DELAY } else { CHECK_INTERVAL }).await;
        }
    }

    pub async fn begin(node: &dyn Backend, request: SignOnRequest) -> Result<SignOnView, PhoneError> {
        let sign_on = node.feature::<Self>()?;
        if sign_on.outage.lock().is_some() {
            return Err(PhoneProblem::ProviderDown.failed());
        }
        let pending = Pending::new()?;
        Ok(SignOnView { url: sign_on.client.authorization_url(&pending, &request.page).await?, secret: pending.0 })
    }

    async fn finish(&self, returned: SignOnReturn, needed: &str) -> Result<Claims, SignOnError> {
        let SignOnReturn { page, secret, code, state } = returned;
        let redeemed =
            async { self.client.redeem(&code, &Pending::resume(secret, &state)?, &page, needed).await }.await;
        match &redeemed {
            Ok(_) => *self.refusal.lock() = None,
            Err(error) => {
                info!(target: AUDIT, reason = %error, "audit: a sign-in through the provider was refused");
                if error.is_about_client() {
                    *self.refusal.lock() = Some(alert(error));
                }
            }
        }
        redeemed
    }

    /// Finishes a sign-in to the phone page, and returns the SIP address of its person.
    pub async fn person(node: &dyn Backend, returned: SignOnReturn) -> Result<String, PhoneError> {
        let sign_on = node.feature::<Self>()?;
        let people = node.feature::<People>()?;
        let settings = &sign_on.client.settings;
        let claims = sign_on.finish(returned, settings.address_claim()).await?;
        let subject = claims.subject(settings.provider);
        let claimed = claims.address(settings).map(Address::of);
        people.catch_up().await?;
        let register = people.register.clone();
        let (bound, usual) = (Some(subject.clone()), claimed.clone());
        // All records are read only for an account that is new, or has another address at the provider.
        let known = run_blocking(move || {
            let is_bound = |address_record: &AddressRecord| address_record.holder.subject == bound;
            usual
                .map(|address| register.address_record(&address))
                .filter(is_bound)
                .or_else(|| register.all().find(is_bound))
        });
        match (known.await, claimed) {
            (Some(address_record), _) => Ok(address_record.address.sip()),
            (None, Some(address)) => bind(node, &people, address, &subject).await,
            (None, None) => Err(SignOnError::NoAddress { claim: settings.address_claim().to_owned() }.into()),
        }
    }
}

/// Binds the person at this address to an account that signs in for the first time. Returns the SIP address.
async fn bind(node: &dyn Backend, people: &People, address: Address, subject: &str) -> Result<String, PhoneError> {
    let page = node.phone()?;
    let user = address.sip();
    if !page.has_phone(&user) {
        page.note_refusal(&user, PageRefusal::NoPhone);
        return Err(PhoneProblem::NoPhoneYet.refused());
    }
    if page.serves_alone() {
        return Err(PhoneProblem::TryAgain.failed());
    }
    let bind = |address_record: &mut AddressRecord| {
        let is_barred = address_record.barred_subjects.iter().any(|barred| barred == subject);
        let is_own = !is_barred && address_record.holder.subject.get_or_insert_with(|| subject.to_owned()) == subject;
        is_own.then_some(()).ok_or_else(|| PhoneProblem::OtherAccount.refused())
    };
    match people.register.edit(&[address], bind).await {
        Ok(()) => Ok(user),
        Err(EditError::Rejected(refusal)) => {
            page.note_refusal(&user, PageRefusal::OtherSubject);
            Err(refusal)
        }
        Err(error) => Err(NotDone::failed(error).into()),
    }
}
