//! One certificate for both pages of the whole pair, such as certbot renews.
//!
//! It is a record of its own and no setting, because a new version of the settings closes every connection. Its key is
//! encrypted like theirs, so the witness cannot read it. Clients that ask for another name, or for an address, still get
//! the node's own certificate.

pub(crate) mod routes;

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::sleep;

use crate::admin::{Done, Figures, NotDone, TroubleView};
use crate::alert_name::AlertName;
use crate::clock::{seconds_until, utc};
use crate::config::site::{SealedSecret, SettingsFolder};
use crate::config::{Config, Host, PairFile, PairFolder};
use crate::feature::{Alerts, Context, Feature};
use crate::runtime::run_blocking;
use crate::store::kinds::RecordType;
use crate::store::site::Edit;
use crate::store::{RecordBody, Records};
use crate::supervision::spec::ChildSpec;
use crate::transport::{PreferredCertificate, ServerCertificate, chain};

const KEY: &str = RecordType::PageCertificate.prefix();
/// The label of its expiry in the metrics.
const USE: &str = "pages";
/// A certificate of 45 days is renewed with 15 left. So with less than this, a renewal has failed.
const RENEWAL_OVERDUE_S: i64 = 10 * 86_400;
/// The key may still be on its way from the other node.
const RETRY_DELAY: Duration = Duration::from_secs(1);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Stored {
    /// PEM.
    chain: String,
    key: SealedSecret,
}

impl RecordBody for Stored {
    const KIND: u8 = RecordType::PageCertificate as u8;
}

pub(crate) struct PageCertificate {
    shown: PreferredCertificate,
    records: Records,
    serves_alone: bool,
    /// `None`: the node writes no files.
    keys: Option<SettingsFolder>,
    /// `None`: the pair has no authority of its own.
    pair_folder: Option<PairFolder>,
    pair_name: Host,
    alerts: Arc<Alerts>,
}

impl Feature for PageCertificate {
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        vec![ChildSpec::task("page certificate", self, Self::follow)]
    }

    fn alerts(&self) -> Vec<TroubleView> {
        let Some(left_s) = self.left_s().filter(|left_s| *left_s < RENEWAL_OVERDUE_S) else { return Vec::new() };
        let (what, when) = if left_s < 0 {
            (AlertName::CertificateExpired, "has expired")
        } else {
            (AlertName::CertificateExpires, "expires soon")
        };
        vec![TroubleView {
            what: what.into(),
            says: format!("the installed certificate of the pages {when}"),
            remedy: "renew it, and run `lyncpin ctl certificate install`; with certbot, read its log".to_owned(),
        }]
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
            pair_folder: PairFolder::of(config),
            pair_name: config.sip.fqdn.clone(),
            alerts: context.alerts.clone(),
        }
    }

    /// Both are PEM. This node shows the certificate when this returns, and the other one a moment later.
    async fn install(&self, chain_pem: String, key_pem: String) -> Result<Done, NotDone> {
        let refused = |reason: String| NotDone::Refused(format!("nothing was changed: {reason}"));
        let certificate = ServerCertificate::from_pem(chain_pem.as_bytes(), key_pem.as_bytes());
        let certificate = certificate.map_err(|error| refused(chain(&error)))?;
        let facts = &certificate.facts;
        let names = if facts.names.is_empty() { "no name".to_owned() } else { facts.names.join(", ") };
        if !certificate.covers(self.pair_name.as_str()) {
            let name = &self.pair_name;
            return Err(refused(format!("the certificate is for {names}, but the pair's name (sip.fqdn) is {name}")));
        }
        if seconds_until(facts.not_after_unix_s) < 0 {
            return Err(refused("the certificate has expired".to_owned()));
        }
        if facts.purposes.is_present && !facts.purposes.server_auth {
            return Err(refused("the certificate does not allow server authentication".to_owned()));
        }
        let keys = self.keys.clone().ok_or_else(|| refused("this node has no [node] data_dir".to_owned()))?;
        let key = run_blocking(move || keys.seal(key_pem.into_bytes())).await;
        let key = key.map_err(|error| NotDone::Failed(format!("the key cannot be encrypted: {error}")))?;
        self.store(Edit::Put(Stored { chain: certificate.chain_pem(), key })).await?;
        let until = utc(facts.not_after_unix_s.unsigned_abs() * 1_000);
        Ok(Done::new(format!("both pages now use the certificate for {names}, which is valid until {until} UTC")))
    }

    async fn remove(&self) -> Result<Done, NotDone> {
        self.store(Edit::Remove).await?;
        Ok(Done::new("both pages now use their own certificates"))
    }

    async fn store(&self, edit: Edit<Stored>) -> Result<(), NotDone> {
        if self.serves_alone {
            return Err(NotDone::Refused("nothing was changed: this node serves alone; wait for a quorum".to_owned()));
        }
        let stored = self.records.edit(KEY, |_| Ok::<_, Infallible>(edit.clone())).await;
        stored.map_err(|error| NotDone::Failed(error.to_string()))?;
        self.show_stored().await.map_err(NotDone::Failed)
    }

    /// The certificate of the pair's own authority, as PEM.
    fn authority(&self) -> Result<String, NotDone> {
        let by_files =
            || NotDone::Refused("this node was set up by files, so it has no authority of its own".to_owned());
        let folder = self.pair_folder.as_ref().ok_or_else(by_files)?;
        folder.read(PairFile::Authority).map_err(|error| NotDone::Failed(error.to_string()))
    }

    fn left_s(&self) -> Option<i64> {
        Some(seconds_until(self.shown.current()?.facts.not_after_unix_s))
    }

    async fn follow(self: Arc<Self>) {
        let mut changes = self.records.follow(KEY);
        loop {
            let failure = self.show_stored().await.err();
            let has_failed = failure.is_some();
            let alert = failure.map(|reason| TroubleView {
                what: AlertName::PageCertificate.into(),
                says: format!("the installed certificate of the pages cannot be used: {reason}"),
                remedy: "start the other node, or run `lyncpin ctl certificate install` again".to_owned(),
            });
            self.alerts.set(AlertName::PageCertificate, alert);
            if has_failed {
                sleep(RETRY_DELAY).await;
            } else if changes.next().await.is_none() {
                return std::future::pending().await;
            }
        }
    }

    /// After a failure, the former certificate stays in use.
    async fn show_stored(&self) -> Result<(), String> {
        let Some(stored) = self.records.load::<Stored>(KEY).map_err(|error| error.to_string())? else {
            self.shown.set(None);
            return Ok(());
        };
        let Stored { chain: chain_pem, key } = stored.value;
        let keys = self.keys.clone();
        let key = run_blocking(move || keys?.open(&key)).await.ok_or("this node cannot decrypt its key")?;
        let certificate = ServerCertificate::from_pem(chain_pem.as_bytes(), &key).map_err(|error| chain(&error))?;
        self.shown.set(Some(certificate));
        Ok(())
    }
}
