//! Keeps the files of `lyncpin init` and `lyncpin join` current: the certificates, and the list of the machines.
//!
//! A node has the authority's key, and signs its own certificates. The witness sends its public key to the nodes.

use std::sync::Arc;
use std::time::Duration;

use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_config::{Config, PairFile};
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_http::ApiError;
use lyncpin_http::feature::peers::{AdminRequest, request_all};
use lyncpin_http::feature::tls::Certificates;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::store::cluster_node::ClusterNode;
use lyncpin_node::store::pair_clock::Date;
use parking_lot::Mutex;
use tokio::time::{Instant, sleep};
use tracing::{info, warn};

use crate::setup::authority::CertificateError;
use crate::setup::credentials::{Credentials, page_names};

/// Interval of the check of the membership, and of retries.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// After a clock was corrected, the certificates that it has issued are replaced within this time.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(60);
/// A failed renewal is an alert once a certificate has less time left.
const ALERT_DAYS: u64 = 90;

#[derive(Debug, thiserror::Error)]
enum RenewalError {
    #[error(transparent)]
    Certificate(#[from] CertificateError),
    #[error(transparent)]
    Io(#[from] std::io::Error),
    #[error("no node has signed the certificate")]
    NotSigned,
}

#[derive(Clone)]
pub struct Renewal {
    pair: ClusterNode,
    credentials: Credentials,
    number: u32,
    /// `None`: this is the witness.
    page_names: Option<Vec<String>>,
    certificates: Arc<Certificates>,
    alert: Arc<Mutex<Option<Alert>>>,
}

impl Renewal {
    /// `None`: the administrator provides the certificates.
    pub fn new(config: &Config, pair: Option<&ClusterNode>, certificates: &Arc<Certificates>) -> Option<Self> {
        let pair = pair?.clone();
        let credentials = Credentials::from_config(config)?;
        let page_names = (!config.is_witness()).then(|| page_names(config, &pair.own_address().to_string()));
        Some(Self {
            pair,
            credentials,
            number: config.node.id,
            page_names,
            certificates: certificates.clone(),
            alert: Arc::default(),
        })
    }

    pub fn alert(&self) -> Option<Alert> {
        self.alert.lock().clone()
    }

    pub async fn run(self) -> ! {
        let mut due_at = Instant::now();
        let mut has_failed = false;
        let mut kept = self.credentials.folder.machines().unwrap_or_default();
        loop {
            let machines = self.pair.machines();
            // Without a quorum, the addresses of `lyncpin set-address` may be newer than the membership's.
            if machines != kept && self.pair.is_listed() && self.pair.status().may_act {
                let keeping = self
                    .on_disk(move |this| Ok(this.credentials.folder.keep_machines(&machines).map(|()| machines)?));
                // Err: the disk fails, and the store reports that.
                kept = keeping.await.unwrap_or(kept);
            }
            if Instant::now() >= due_at && self.may_trust_clock() {
                let failure = self.renew().await.err();
                match &failure {
                    None => due_at = Instant::now() + RENEWAL_INTERVAL,
                    Some(reason) if !has_failed => warn!(%reason, "a certificate is not renewed yet; retrying"),
                    Some(_) => {}
                }
                has_failed = failure.is_some();
                let alert = failure.and_then(|reason| self.failure_alert(&reason));
                *self.alert.lock() = alert;
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// A certificate issued by a clock that is behind may already have expired for the others. So one that is not valid
    /// yet is replaced only if they confirm the clock. An expired one may be the reason why they do not answer.
    fn may_trust_clock(&self) -> bool {
        match self.pair.date() {
            Date::Confirmed => true,
            Date::Unconfirmed => !self.credentials.is_early(PairFile::VoterCertificate),
            Date::Contradicted => mutant(Mutant::WrongClockRenews),
        }
    }

    async fn renew(&self) -> Result<(), RenewalError> {
        if self.credentials.is_voter_due() {
            let certificate = self.sign(self.credentials.key()?.public_key_pem()).await?;
            let install = move |this: Self| {
                this.credentials.folder.write(PairFile::VoterCertificate, &certificate)?;
                Ok(this.pair.reload_certificates()?)
            };
            self.on_disk(install).await?;
            self.certificates.cluster_reloaded();
            info!("the certificate between the machines was renewed");
        }
        // The listeners of the pages watch this file.
        let Some(names) = self.page_names.clone() else { return Ok(()) };
        self.on_disk(move |this| Ok(this.credentials.renew_page(&names)?)).await
    }

    async fn sign(&self, public_key: String) -> Result<String, RenewalError> {
        if self.page_names.is_some() {
            return Ok(self.credentials.certify_voter(self.number, &public_key)?);
        }
        let answers = request_all::<Result<String, ApiError>>(&self.pair, &AdminRequest::Certify { public_key }).await;
        answers.into_iter().find_map(|(_, answer)| answer.ok()?.ok()).ok_or(RenewalError::NotSigned)
    }

    /// A write waits for the disk, which must not delay this thread.
    async fn on_disk<T: Send + 'static>(
        &self,
        write: impl FnOnce(Self) -> Result<T, RenewalError> + Send + 'static,
    ) -> Result<T, RenewalError> {
        let this = self.clone();
        spawn_blocking(move || write(this)).await.map_err(std::io::Error::other)?
    }

    fn failure_alert(&self, reason: &RenewalError) -> Option<Alert> {
        (self.credentials.days_left(PairFile::VoterCertificate, &[]) < ALERT_DAYS).then(|| {
            let message = format!("the certificate between the machines cannot be renewed: {reason}");
            let remedy = "check that a node runs; otherwise join this machine again: \
                          docs/operate/recovery.md#replacing-a-machine";
            Alert::new(AlertKind::VoterCertificate, message, remedy)
        })
    }
}
