//! The certificates in use, and when they expire.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use crate::admin::seconds_until;
use crate::config::Config;
use crate::transport::{CertificateFacts, KeptEngine};

/// The certificates of one process by purpose: `sip`, `cluster`, `phone_page`. The admin API reports its own.
pub(super) struct Certificates {
    /// Reloaded when its files change.
    sip: Option<Arc<KeptEngine>>,
    /// Reloaded on request only: its file, and its expiry in seconds since 1970.
    cluster: Option<(PathBuf, AtomicI64)>,
    /// Its listener reloads this file within seconds.
    phone_page: Option<PathBuf>,
}

impl Certificates {
    /// The configured certificates. One that cannot be read is left out: the part that uses it has reported
    /// that.
    pub(super) fn of(config: &Config, sip: Option<Arc<KeptEngine>>) -> Self {
        let cluster = config.cluster.tls.cert.as_ref().and_then(|path| {
            let facts = CertificateFacts::of_file(path).ok()?;
            Some((path.clone(), AtomicI64::new(facts.not_after_unix_s)))
        });
        Self { sip, cluster, phone_page: config.phone_page.cert.clone().filter(|_| config.phone_page.is_on()) }
    }

    /// Updates the expiry after the certificate between voters was reloaded.
    pub(super) fn cluster_reloaded(&self) {
        if let Some((path, not_after)) = &self.cluster
            && let Ok(facts) = CertificateFacts::of_file(path)
        {
            not_after.store(facts.not_after_unix_s, Ordering::Relaxed);
        }
    }

    /// The purpose of each certificate, and the seconds until it expires.
    pub(super) fn expiries(&self) -> Vec<(&'static str, i64)> {
        let sip = self.sip.iter().filter_map(|engine| Some(("sip", engine.facts()?.not_after_unix_s)));
        let cluster = self.cluster.iter().map(|(_, not_after)| ("cluster", not_after.load(Ordering::Relaxed)));
        let phone_page = self.phone_page.iter().filter_map(|path| CertificateFacts::of_file(path).ok());
        let all = sip.chain(cluster).chain(phone_page.map(|facts| ("phone_page", facts.not_after_unix_s)));
        all.map(|(what_for, at)| (what_for, seconds_until(at))).collect()
    }
}
