//! The listeners for SIP, the TLS engines, and the certificates in use.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use lyncpin_config::{Config, LastGood};
use lyncpin_node::clock::now_ms;
use lyncpin_node::supervision::spec::ChildSpec;
use lyncpin_node::transport::{
    CertificateFacts, ClientCertificates, ClientPurpose, Copies, KeptEngine, ListenOptions, Listener, NamePattern,
    RustlsEngine, TlsClient, TlsEngine, TlsError, TlsFiles, TlsOptions, TlsVersion,
};
use tracing::{error, info};

use super::StartError;
use crate::seconds_until;

/// TLS engines. `tls://` listeners request no client certificate, `mtls://` listeners require one.
#[derive(Default)]
pub struct Engines {
    plain: Option<Arc<KeptEngine>>,
    mutual: Option<Arc<KeptEngine>>,
}

impl Engines {
    /// `copies`: the last good certificate, for a start with broken files.
    pub fn new(config: &Config, copies: Option<&LastGood>) -> Result<Self, StartError> {
        let is_used = |security| config.sip.listen.iter().any(|address| address.security == security);
        let engine = |security, clients| if is_used(security) { tls_engine(config, clients, copies) } else { Ok(None) };
        let mutual = engine(lyncpin_config::Security::Mtls, ClientCertificates::Required)?;
        let plain = engine(lyncpin_config::Security::Tls, ClientCertificates::NotRequested)?;
        let has_none = mutual.is_none() && plain.is_none();
        // Connections to front ends may use TLS although we listen on plain TCP behind a load balancer.
        let plain = if has_none { tls_engine(config, ClientCertificates::NotRequested, copies)? } else { plain };
        Ok(Self { plain, mutual })
    }

    pub fn for_security(&self, security: lyncpin_config::Security) -> Option<Arc<dyn TlsEngine>> {
        match security {
            lyncpin_config::Security::Tcp => None,
            lyncpin_config::Security::Tls => self.plain.clone().map(shared),
            lyncpin_config::Security::Mtls => self.mutual.clone().map(shared),
        }
    }

    /// For connections to front ends. Both engines send our certificate if the front end requests it.
    pub fn client(&self) -> Option<Arc<dyn TlsEngine>> {
        self.first().map(shared)
    }

    /// An engine that reports on the certificate files. All engines use the same files.
    pub fn first(&self) -> Option<Arc<KeptEngine>> {
        self.mutual.clone().or_else(|| self.plain.clone())
    }

    pub fn all(&self) -> impl Iterator<Item = (&'static str, Arc<KeptEngine>)> + use<> {
        let mutual = self.mutual.clone().map(|engine| ("certificates-mtls", engine));
        mutual.into_iter().chain(self.plain.clone().map(|engine| ("certificates", engine)))
    }
}

fn shared(engine: Arc<KeptEngine>) -> Arc<dyn TlsEngine> {
    engine
}

/// Loads the certificates towards front ends, as a start does.
pub fn check_certificates(config: &Config) -> Result<(), StartError> {
    Engines::new(config, None).map(drop)
}

/// `None`: no certificate is configured.
fn tls_engine(
    config: &Config,
    clients: ClientCertificates,
    copies: Option<&LastGood>,
) -> Result<Option<Arc<KeptEngine>>, StartError> {
    let tls = &config.sip.tls;
    let (Some(certificate), Some(key)) = (&tls.cert, &tls.key) else { return Ok(None) };
    if tls.legacy && !cfg!(feature = "legacy-tls") {
        return Err(StartError::NoLegacyTls);
    }
    let authorities = tls.ca.clone().unwrap_or_else(|| certificate.clone());
    let files = TlsFiles { certificate: certificate.clone(), key: key.clone(), authorities };
    let mut options = TlsOptions::new(files.clone());
    options.clients = clients;
    options.client_purpose =
        if tls.require_client_eku { ClientPurpose::ClientAuth } else { ClientPurpose::ClientOrServerAuth };
    options.client_names_allowed =
        config.sip.peer_names.iter().filter_map(|name| name.as_str().parse::<NamePattern>().ok()).collect();
    options.version_min = match tls.min_version {
        lyncpin_config::TlsVersion::Tls10 => TlsVersion::Tls10,
        lyncpin_config::TlsVersion::Tls11 => TlsVersion::Tls11,
        lyncpin_config::TlsVersion::Tls12 => TlsVersion::Tls12,
        lyncpin_config::TlsVersion::Tls13 => TlsVersion::Tls13,
    };
    options.legacy_ciphers.clone_from(&tls.legacy_ciphers);
    options.weak_certificates = tls.weak_certificates;
    let is_legacy = tls.legacy;
    let make = move |files| {
        let options = TlsOptions { files, ..options.clone() };
        if is_legacy { legacy_engine(options) } else { rustls_engine(options) }
    };
    let copies = copies.map(|last_good| Copies { last_good: last_good.clone(), name: "sip" });
    Ok(Some(Arc::new(KeptEngine::new(files, copies, make)?)))
}

fn rustls_engine(options: TlsOptions) -> Result<Arc<dyn TlsEngine>, TlsError> {
    Ok(Arc::new(RustlsEngine::new(options)?))
}

#[cfg(feature = "legacy-tls")]
fn legacy_engine(options: TlsOptions) -> Result<Arc<dyn TlsEngine>, TlsError> {
    Ok(Arc::new(lyncpin_node::transport::LegacyEngine::new(options)?))
}

/// Never called: without OpenSSL, `tls_engine` has already returned an error.
#[cfg(not(feature = "legacy-tls"))]
fn legacy_engine(options: TlsOptions) -> Result<Arc<dyn TlsEngine>, TlsError> {
    rustls_engine(options)
}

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

/// Listens for SIP, and reloads the certificates of listeners and links.
pub async fn listen(
    config: &Config,
    address: &lyncpin_config::ListenAddress,
    tls: Option<Arc<dyn TlsEngine>>,
) -> Result<Listener, StartError> {
    let failed = |source| StartError::Listen { address: address.to_string(), source };
    let target = format!("{}:{}", address.host, address.port);
    let socket = lyncpin_cluster::dns::lookup_with_port(&target).await.map_err(failed)?.into_iter().next();
    let socket = socket.ok_or_else(|| failed(std::io::Error::from(std::io::ErrorKind::AddrNotAvailable)))?;
    let limits = &config.sip.limits;
    let options = ListenOptions {
        peers_allowed: config.sip.trusted_peers.clone(),
        balancers: config.sip.balancers.clone(),
        handshake_timeout_ms: u64::from(limits.handshake_timeout_s) * 1000,
        handshakes_pending_max: limits.handshakes_max,
        connections_per_peer_max: limits.flows_per_peer_max,
        connections_max: limits.flows_max,
        ..ListenOptions::new(socket)
    };
    Listener::bind(options, tls).await.map_err(failed)
}

/// A child that loads the certificates of `engine` again whenever their files change.
pub fn certificates_child(id: &'static str, config: &Config, engine: Arc<dyn TlsClient>) -> ChildSpec {
    let period = Duration::from_secs(config.sip.tls.reload_s.into());
    ChildSpec::task(id, engine, move |engine| async move {
        if period.is_zero() {
            return std::future::pending().await;
        }
        let report = |outcome: Result<(), TlsError>| match outcome {
            Ok(()) => info!("certificates reloaded; connections from now on use them"),
            Err(problem) => error!("the new certificates are rejected, the old ones stay in use: {problem}"),
        };
        lyncpin_node::transport::watch(engine, period, report).await;
    })
}
