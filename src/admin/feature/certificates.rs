//! The certificates in use, and when they expire.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use lyncpin_node::clock::now_ms;
use lyncpin_node::transport::{CertificateFacts, KeptEngine};
use lyncpin_proto::config::Config;

use crate::seconds_until;

/// The certificates of `[sip.tls]` and `[cluster.tls]`. The admin server and the features report their own.
pub struct Certificates {
    /// Reloaded when its files change.
    sip: Option<Arc<KeptEngine>>,
    /// Reloaded on request only: its file, and its expiry in seconds since 1970.
    cluster: Option<(PathBuf, AtomicI64)>,
}

impl Certificates {
    /// The configured certificates. One that cannot be read is left out: the part that uses it has reported
    /// that.
    pub fn new(config: &Config, sip: Option<Arc<KeptEngine>>) -> Self {
        let cluster = config.cluster.tls.cert.as_ref().and_then(|path| {
            let facts = CertificateFacts::of_file(path).ok()?;
            Some((path.clone(), AtomicI64::new(facts.not_after_unix_s)))
        });
        Self { sip, cluster }
    }

    /// Updates the expiry after the certificate between voters was reloaded.
    pub fn cluster_reloaded(&self) {
        if let Some((path, not_after)) = &self.cluster
            && let Ok(facts) = CertificateFacts::of_file(path)
        {
            not_after.store(facts.not_after_unix_s, Ordering::Relaxed);
        }
    }

    /// The purpose of each certificate, and the seconds until it expires.
    pub fn expiries(&self) -> Vec<(&'static str, i64)> {
        let sip = self.sip.iter().filter_map(|engine| Some(("sip", engine.facts()?.not_after_unix_s)));
        let cluster = self.cluster.iter().map(|(_, not_after)| ("cluster", not_after.load(Ordering::Relaxed)));
        let by_wall_clock = |(purpose, at)| (purpose, seconds_until(at));
        // The voters do not judge it by this machine's clock alone.
        let cluster = cluster.map(|(purpose, at)| (purpose, at.saturating_sub((now_ms() / 1_000).cast_signed())));
        sip.map(by_wall_clock).chain(cluster).collect()
    }
}
