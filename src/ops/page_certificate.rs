//! One certificate for both pages of the whole pair, such as certbot renews.
//!
//! It is a record of its own and no setting, because a new version of the settings closes every connection. Its key is
//! encrypted like theirs, so the witness cannot read it. Clients that ask for another name, or for an address, still get
//! the node's own certificate.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::State;
use lyncpin_config::site::{SealedSecret, SettingsFolder};
use lyncpin_config::{Config, Host};
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_core::people::access::Role;
use lyncpin_core::restore::{Skip, Tally};
use lyncpin_http::exchange::{JsonBody, RequestBody};
use lyncpin_http::feature::{Alerts, Context, Feature};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Executed, Failed, Refused};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::RouteTable;
use lyncpin_http::{ApiError, Done, Figures, Refusal};
use lyncpin_node::clock::{seconds_until, utc};
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::Edit;
use lyncpin_node::store::{Record, RecordBody, Records, Unreadable, part_of};
use lyncpin_node::supervision::spec::ChildSpec;
use lyncpin_node::transport::{PreferredCertificate, ServerCertificate, TlsError, chain};
use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use utoipa::ToSchema;
use utoipa_axum::routes;

use crate::setup::feature::Setup;

pub const KEY: &str = RecordType::PageCertificate.prefix();
/// The label of its expiry in the metrics.
const USE: &str = "pages";
/// A certificate of 45 days is renewed with 15 left. So with less than this, a renewal has failed.
const RENEWAL_OVERDUE_S: i64 = 10 * 86_400;
/// The key may still be on its way from the other node.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// Why a request for a certificate is not carried out.
#[derive(Debug, thiserror::Error)]
enum CertificateRefusal {
    #[error("nothing was changed: {}", chain(.0))]
    Unreadable(TlsError),
    #[error("nothing was changed: the certificate is for {names}, but the pair's name (sip.fqdn) is {pair_name}")]
    OtherName { names: String, pair_name: Host },
    #[error("nothing was changed: the certificate has expired")]
    Expired,
    #[error("nothing was changed: the certificate does not allow server authentication")]
    NotForServers,
    #[error("nothing was changed: this node has no [node] data_dir")]
    NoDataDir,
    #[error("the key cannot be encrypted: {0}")]
    NotSealed(std::io::Error),
}

/// Why the stored certificate cannot be shown.
#[derive(Debug, thiserror::Error)]
enum ShowError {
    #[error("{0}")]
    Record(Unreadable),
    #[error("this node cannot decrypt its key")]
    Sealed,
    #[error("{}", chain(.0))]
    Tls(TlsError),
}

/// The replicated record: the certificate chain and its encrypted private key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Stored {
    /// PEM.
    chain: String,
    key: SealedSecret,
}

impl RecordBody for Stored {
    const KIND: u8 = RecordType::PageCertificate as u8;
}

/// The id of the recovery key that has encrypted this record's private key.
pub(crate) fn recovery_key_id(record: &Record) -> Option<String> {
    let stored = part_of::<Stored, serde_json::Value>(record).ok()?;
    Some(stored.pointer("/key/sealed/key")?.as_str()?.to_owned())
}

/// Stores the pair's certificate, and provides it to this node's HTTPS listeners.
pub struct PageCertificate {
    shown: PreferredCertificate,
    records: Records,
    serves_alone: bool,
    /// `None`: the node writes no files.
    keys: Option<SettingsFolder>,
    pair_name: Host,
    alerts: Arc<Alerts>,
}

impl Feature for PageCertificate {
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        vec![ChildSpec::task("page certificate", self, Self::follow)]
    }

    fn alerts(&self) -> Vec<Alert> {
        let Some(left_s) = self.left_s().filter(|left_s| *left_s < RENEWAL_OVERDUE_S) else { return Vec::new() };
        let (kind, when) = if left_s < 0 {
            (AlertKind::CertificateExpired, "has expired")
        } else {
            (AlertKind::CertificateExpires, "expires soon")
        };
        let message = format!("the installed certificate of the pages {when}");
        let remedy = "renew it, and run `lyncpin ctl certificate install`; with certbot, read its log";
        vec![Alert::new(kind, message, remedy).concerning(["page_certificate"])]
    }

    fn measure(&self, figures: &mut Figures) {
        figures.certificates.extend(self.left_s().map(|left_s| (USE, left_s)));
    }
}

impl PageCertificate {
    pub fn new(context: &Context<'_>, shown: PreferredCertificate) -> Self {
        let config: &Config = context.config;
        Self {
            shown,
            records: context.node.records.clone(),
            serves_alone: context.node.serves_alone,
            keys: context.data_dir().map(SettingsFolder::of),
            pair_name: config.sip.fqdn.clone(),
            alerts: context.alerts.clone(),
        }
    }

    /// Both are PEM. This node shows the certificate when this returns, and the other one a moment later.
    async fn install(&self, chain_pem: String, key_pem: String) -> Result<Done, ApiError> {
        let certificate = ServerCertificate::from_pem(chain_pem.as_bytes(), key_pem.as_bytes());
        let certificate = certificate.map_err(|error| ApiError::refused(CertificateRefusal::Unreadable(error)))?;
        let facts = &certificate.facts;
        let names = if facts.names.is_empty() { "no name".to_owned() } else { facts.names.join(", ") };
        if !certificate.covers(self.pair_name.as_str()) {
            let pair_name = self.pair_name.clone();
            return Err(ApiError::refused(CertificateRefusal::OtherName { names, pair_name }));
        }
        if seconds_until(facts.not_after_unix_s) < 0 {
            return Err(ApiError::refused(CertificateRefusal::Expired));
        }
        if facts.purposes.is_present && !facts.purposes.server_auth {
            return Err(ApiError::refused(CertificateRefusal::NotForServers));
        }

        let Some(keys) = self.keys.clone() else { return Err(ApiError::refused(CertificateRefusal::NoDataDir)) };
        let key = run_blocking(move || keys.seal(key_pem.into_bytes())).await;
        let key = key.map_err(|error| ApiError::failed(CertificateRefusal::NotSealed(error)))?;
        self.store(Edit::Put(Stored { chain: certificate.chain_pem(), key })).await?;
        let until = utc(facts.not_after_unix_s.unsigned_abs() * 1_000);
        Ok(Done::new(format!("both pages now use the certificate for {names}, which is valid until {until} UTC")))
    }

    async fn remove(&self) -> Result<Done, ApiError> {
        self.store(Edit::Remove).await?;
        Ok(Done::new("both pages now use their own certificates"))
    }

    async fn store(&self, edit: Edit<Stored>) -> Result<(), ApiError> {
        if self.serves_alone {
            return Err(Refusal::ServesAlone.into());
        }
        let stored = self.records.edit(KEY, |_| Ok::<_, !>(edit.clone())).await;
        stored.map_err(ApiError::failed)?;
        self.show_stored().await.map_err(ApiError::failed)
    }

    /// Installs the certificate of a backup, unless this site has one or the saved one has expired.
    pub(crate) async fn restore(&self, record: &Record, is_preview: bool) -> Result<Tally, ApiError> {
        let saved = part_of::<Stored, Stored>(record).map_err(ApiError::failed)?;
        let key = self.keys.as_ref().and_then(|keys| keys.open(&saved.key));
        let certificate = key.map(|key| ServerCertificate::from_pem(saved.chain.as_bytes(), &key));
        let mut tally = Tally::default();
        if self.records.store().read(KEY).is_some() {
            return Ok(tally);
        }
        match certificate {
            None => tally.skip(Skip::NoKey, "of the pages"),
            Some(Ok(certificate)) if seconds_until(certificate.facts.not_after_unix_s) > 0 => {
                if !is_preview {
                    self.store(Edit::Put(saved)).await?;
                }
                tally.restored += 1;
            }
            Some(_) => tally.skip(Skip::Expired, "of the pages"),
        }
        Ok(tally)
    }

    /// The pair's name may have changed since the installation.
    fn other_name(&self) -> Option<Alert> {
        let certificate = self.shown.current()?;
        let pair_name = &self.pair_name;
        if certificate.covers(pair_name.as_str()) {
            return None;
        }
        let names = certificate.facts.names.join(", ");
        let message = format!("the pages' certificate is for {names}, but the pair's name is {pair_name}");
        let remedy = "its renewal would be refused. Change the name back, or install a certificate with both names";
        Some(Alert::new(AlertKind::PageCertificate, message, remedy))
    }

    fn left_s(&self) -> Option<i64> {
        Some(seconds_until(self.shown.current()?.facts.not_after_unix_s))
    }

    async fn follow(self: Arc<Self>) {
        let mut changes = self.records.follow(KEY);
        loop {
            let failure = self.show_stored().await.err();
            let has_failed = failure.is_some();
            let alert = failure.map(|reason| {
                let message = format!("the installed certificate of the pages cannot be used: {reason}");
                let remedy = "start the other node, or run `lyncpin ctl certificate install` again";
                Alert::new(AlertKind::PageCertificate, message, remedy)
            });
            self.alerts.set(AlertKind::PageCertificate, alert.or_else(|| self.other_name()));
            if has_failed {
                sleep(RETRY_DELAY).await;
            } else if changes.next().await.is_none() {
                return std::future::pending().await;
            }
        }
    }

    /// After a failure, the former certificate stays in use.
    async fn show_stored(&self) -> Result<(), ShowError> {
        let Some(stored) = self.records.load::<Stored>(KEY).map_err(ShowError::Record)? else {
            self.shown.set(None);
            return Ok(());
        };
        let Stored { chain: chain_pem, key } = stored.value;
        let keys = self.keys.clone();
        let key = run_blocking(move || keys?.open(&key)).await.ok_or(ShowError::Sealed)?;
        let certificate = ServerCertificate::from_pem(chain_pem.as_bytes(), &key).map_err(ShowError::Tls)?;
        self.shown.set(Some(certificate));
        Ok(())
    }
}

pub fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(install), Role::Administrator, Audit::DetailedChange("installed a certificate for the pages"));
    table.add(routes!(remove), Role::Administrator, Audit::Change("removed the certificate of the pages"));
    table.add(routes!(authority), Role::Viewer, Audit::None);
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct CertificateRequest {
    /// The certificate and its intermediates, as PEM.
    cert: String,
    /// Its private key, as PEM.
    key: String,
}

impl RequestBody for CertificateRequest {
    const EXAMPLE: &str = r#"{"cert": "-----BEGIN CERTIFICATE-----…", "key": "-----BEGIN PRIVATE KEY-----…"}"#;
}

/// Install a certificate for both pages of the whole pair. No connection is closed.
#[utoipa::path(
    put, path = "/api/v1/certificate", operation_id = "installCertificate", tag = "Act",
    request_body(content = CertificateRequest),
    responses(Executed, Refused, Failed),
)]
async fn install(
    State(state): Shared,
    JsonBody(CertificateRequest { cert, key }): JsonBody<CertificateRequest>,
) -> Result<Done, ApiError> {
    state.backend().feature::<PageCertificate>()?.install(cert, key).await
}

/// Remove the installed certificate, so that the pages use their own ones.
#[utoipa::path(
    delete,
    path = "/api/v1/certificate",
    operation_id = "removeCertificate",
    tag = "Act",
    responses(Executed, Refused, Failed)
)]
async fn remove(State(state): Shared) -> Result<Done, ApiError> {
    state.backend().feature::<PageCertificate>()?.remove().await
}

/// The certificate of the pair's own authority, for browsers that are to trust it. It is valid only for the pair's
/// present names and addresses.
#[utoipa::path(
    get, path = "/api/v1/authority", operation_id = "authority", tag = "Look",
    responses(
        (status = 200, body = String, content_type = "text/plain", description = "The certificate, as PEM."),
        Refused, Failed,
    ),
)]
async fn authority(State(state): Shared) -> Result<String, ApiError> {
    state.backend().feature::<Setup>()?.authority_for_browsers()
}
