//! The TLS engines of the listeners and of connections to front ends.

use std::sync::Arc;

use lyncpin_node::transport::{
    ClientCertificates, ClientPurpose, Copies, KeptEngine, NamePattern, RustlsEngine, TlsEngine, TlsError, TlsFiles,
    TlsOptions, TlsVersion,
};
use lyncpin_proto::config::{self, Config, LastGood};

use super::start_error::StartError;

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
        let mutual = engine(config::Security::Mtls, ClientCertificates::Required)?;
        let plain = engine(config::Security::Tls, ClientCertificates::NotRequested)?;
        let has_none = mutual.is_none() && plain.is_none();
        // Connections to front ends may use TLS although we listen on plain TCP behind a load balancer.
        let plain = if has_none { tls_engine(config, ClientCertificates::NotRequested, copies)? } else { plain };
        Ok(Self { plain, mutual })
    }

    pub fn for_security(&self, security: config::Security) -> Option<Arc<dyn TlsEngine>> {
        match security {
            config::Security::Tcp => None,
            config::Security::Tls => self.plain.clone().map(shared),
            config::Security::Mtls => self.mutual.clone().map(shared),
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
        config::TlsVersion::Tls10 => TlsVersion::Tls10,
        config::TlsVersion::Tls11 => TlsVersion::Tls11,
        config::TlsVersion::Tls12 => TlsVersion::Tls12,
        config::TlsVersion::Tls13 => TlsVersion::Tls13,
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
