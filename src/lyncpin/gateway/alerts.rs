//! The problems of a machine that belong to no feature.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use lyncpin_config::Diagnostic;
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_http::AlertSource;
use lyncpin_http::feature::Alerts;
use lyncpin_http::feature::alerts::file_alert;
use lyncpin_node::store::cluster_node::ClusterNode;
use lyncpin_node::transport::{CertificateFacts, ClientPurpose, KeptEngine};
use lyncpin_protocol::text::counted;
use parking_lot::Mutex;

use super::file_checks::unanswered_alert;

/// The sources of a machine's own alerts, such as its certificates and the passwords of its CTI links.
#[derive(Default)]
pub(super) struct MachineAlerts {
    /// The alerts that tasks report, including the tasks of features.
    pub reported: Arc<Alerts>,
    /// CTI links whose password cannot be read, and the reason.
    links: Mutex<BTreeMap<String, String>>,
    /// Reports the problems of the admin API's own files.
    admin: OnceLock<AlertSource>,
    /// TLS towards front ends; `None`: no certificate is configured.
    sip: Option<Arc<KeptEngine>>,
    /// Whether the certificate of `sip` is also used as a client certificate.
    is_sip_client: bool,
}

impl MachineAlerts {
    /// `sip`: one engine of `[sip.tls]`. All of them use the same files.
    pub fn new(sip: Option<Arc<KeptEngine>>, is_sip_client: bool, pair: Option<&ClusterNode>) -> Self {
        let alerts = Self { sip, is_sip_client, ..Self::default() };
        alerts.reported.set(AlertKind::VoterCertificate, pair.and_then(voter_certificate_alert));
        alerts
    }

    /// Whether TLS towards front ends is refused until its files are fixed.
    pub fn has_no_certificate(&self) -> bool {
        self.sip.as_ref().is_some_and(|engine| engine.facts().is_none())
    }

    /// `None`: the password has been read.
    pub fn set_link_error(&self, name: &str, reason: Option<String>) {
        let mut links = self.links.lock();
        match reason {
            Some(reason) => links.insert(name.to_owned(), reason),
            None => links.remove(name),
        };
    }

    pub fn link_error(&self, name: &str) -> Option<String> {
        self.links.lock().get(name).cloned()
    }

    pub fn set_admin_alerts(&self, source: AlertSource) {
        // Err: it is set once.
        let _ = self.admin.set(source);
    }

    /// The alerts of the admin API. It may read files, so only the published status calls it.
    pub fn admin_alerts(&self) -> Vec<Alert> {
        self.admin.get().map(|source| source()).unwrap_or_default()
    }

    /// All other alerts. They are values in memory.
    pub fn all(&self) -> Vec<Alert> {
        let mut all = Vec::from_iter(self.sip_alert());
        if self.is_sip_client
            && let Some(engine) = &self.sip
            && let Some(facts) = engine.facts()
        {
            all.extend(client_purpose_alert(&facts));
        }
        all.extend(self.links.lock().iter().map(|(name, reason)| {
            let message = format!("CTI link {name} stays down, because its password cannot be read: {reason}");
            let remedy = "check that the service's user can read the file; the link comes up within seconds";
            Alert::new(AlertKind::LinkPassword, message, remedy)
        }));
        all.extend(self.reported.all());
        all.extend(unanswered_alert());
        all.extend(name_servers_alert());
        all
    }

    fn sip_alert(&self) -> Option<Alert> {
        let reason = self.sip.as_ref()?.failure()?;
        let state =
            if self.has_no_certificate() { "TLS connections are refused" } else { "the last good ones stay in use" };
        let message = format!("the certificate files of [sip.tls] cannot be used, {state}: {reason}");
        let remedy = "put a good certificate, its key and the authorities in place; they are loaded within seconds";
        Some(Alert::new(AlertKind::SipCertificate, message, remedy))
    }
}

/// For the certificate of `[sip.tls]`, if presence uses it. `None`: it may authenticate a client.
pub(crate) fn client_purpose_alert(facts: &CertificateFacts) -> Option<Alert> {
    let is_restricted = facts.purposes.is_present && !facts.purposes.allow_client(ClientPurpose::ClientAuth);
    if !is_restricted {
        return None;
    }
    let message =
        "the certificate of [sip.tls] does not allow client authentication, so a Lync pool may refuse presence";
    let remedy = "get one for server and client authentication from your company's authority";
    Some(Alert::new(AlertKind::CertificatePurpose, message, remedy))
}

fn name_servers_alert() -> Option<Alert> {
    let names = lyncpin_cluster::dns::stale_names();
    let named = match names.as_slice() {
        [] => return None,
        [one] => one.clone(),
        [first, others @ ..] => format!("{first} and {}", counted(others.len(), "other name")),
    };
    let message = format!("no name server answers for {named}; the last good addresses are in use");
    let remedy = "check the servers in /etc/resolv.conf. Do not restart this machine until then: it would lose these \
                  addresses";
    Some(Alert::new(AlertKind::NameServers, message, remedy))
}

/// Address-book rules that were not used at the start. They are read only then.
pub(super) fn address_book_alert(diagnostics: &[Diagnostic]) -> Option<Alert> {
    let message = "the address-book rules are rejected, the last good ones stay in use";
    let remedy = format!("{}; then drain this node and restart it", diagnostics.first()?.remedy);
    Some(Alert { remedy, ..file_alert(AlertKind::AddressBookRules, message, diagnostics)? })
}

fn voter_certificate_alert(pair: &ClusterNode) -> Option<Alert> {
    let reason = pair.certificate_failure()?;
    let message =
        format!("the certificate files of [cluster.tls] cannot be used, the last good ones stay in use: {reason}");
    let remedy = "put a good certificate, its key and the authority in place, then run `lyncpin ctl reload`";
    Some(Alert::new(AlertKind::VoterCertificate, message, remedy))
}
